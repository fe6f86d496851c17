//! Tallies the table's own figures as the ledger would, so that the user sees whom the draft would elect.

use super::ballots::Ballot;
use super::places::Places;
use crate::table::{Grid, Role};
use crate::{Notice, Problem, WorkflowError};
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_author::election::ElectionPlan;
use tamga_import::election::list_rows;
use tamga_labels::{causes, counting};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Basis, Constituency, LineValue};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{CertainResult, Outcome, SupposedProtocol, supposed_results};
use tamga_words::{Language, say};

/// The most lines that the contests take together, so that the summary fits a screen.
const LINES_MAX: usize = 14;

/// The totals of the table's figures in one constituency, and their outcome.
#[derive(Debug, Serialize)]
pub struct ContestPreview {
    pub constituency: u32,
    /// The votes by ballot position, then "against all", then the invalid ballots.
    pub counts: Vec<u64>,
    /// `None` if the table has no votes.
    pub outcome: Option<Outcome>,
    /// The positions that are elected, advance or get seats.
    pub named: Vec<u32>,
    /// The seats of each list that has any, by ballot position.
    pub seats: BTreeMap<u32, u32>,
    /// The most ballots that the tally lacks: remote ones, and those of stations that are withheld or have no figures.
    pub missing: u64,
    /// Whether the table has the invalid ballots. If not, their number is unknown, although `counts` has 0.
    pub has_invalid: bool,
    /// The result of a referendum, whose headline names the option that leads.
    #[serde(skip)]
    referendum: Option<CertainResult>,
}

/// One station's figures.
struct RowCounts {
    constituency: usize,
    lines: Vec<u64>,
    /// `None` if the row has no figures or only zeros, or the table puts it in doubt. An import holds such a row back.
    counts: Option<Vec<u64>>,
}

/// The table's figures, in the order of the stations.
pub(super) struct TableCounts {
    rows: Vec<RowCounts>,
    /// The number of piles on each constituency's ballot.
    widths: Vec<usize>,
}

/// An outcome with the positions that it names, and the lists' seats.
type Decision = (Outcome, Vec<u32>, BTreeMap<u32, u32>);

impl TableCounts {
    pub(super) fn read(grid: &mut Grid, places: &Places, ballots: &[Ballot]) -> Self {
        // A wrong total has its own notice, and says nothing against any one row.
        grid.doubts.retain(|doubt| !matches!(doubt.problem, Problem::WrongTotal { .. }));
        let doubts: Vec<u64> = grid.index_doubts().into_keys().collect();
        let others = [Role::AgainstAll, Role::Invalid].map(|role| grid.columns(&role));
        let lines = grid.select(Role::is_line);
        let piles = grid.select(Role::is_ballots);
        let mut rows = Vec::new();
        let mut zeros = Vec::new();
        for (row, station) in grid.rows.iter().zip(&places.stations) {
            let votes = ballots[station.constituency].iter().map(|one| one.column.as_slice());
            let counts = votes.chain(others.iter().map(Vec::as_slice)).map(|columns| grid.sum(row, columns));
            let has_ballots = grid.sum(row, &piles) > 0;
            zeros.extend((!has_ballots && piles.iter().any(|one| !row.is_blank(*one))).then_some(row.line));
            let is_counted = has_ballots && doubts.binary_search(&row.line).is_err();
            rows.push(RowCounts {
                constituency: station.constituency,
                lines: lines.iter().map(|column| grid.sum(row, &[*column])).collect(),
                counts: is_counted.then(|| counts.collect()),
            });
        }
        grid.notices.extend((!doubts.is_empty()).then(|| Notice::RowsInDoubt { rows: list_rows(&doubts) }));
        let has_result = rows.iter().any(|row| row.counts.is_some());
        grid.notices
            .extend((has_result && !zeros.is_empty()).then(|| Notice::UnreportedZeros { rows: list_rows(&zeros) }));
        Self { rows, widths: ballots.iter().map(|ballot| ballot.len() + others.len()).collect() }
    }

    /// Returns the sum of each pile in each constituency.
    pub(super) fn add_up(&self) -> Vec<Vec<u64>> {
        let mut totals: Vec<Vec<u64>> = self.widths.iter().map(|width| vec![0; *width]).collect();
        for row in &self.rows {
            let counts = row.counts.iter().flatten();
            totals[row.constituency].iter_mut().zip(counts).for_each(|(total, count)| *total += count);
        }
        totals
    }

    pub(super) fn has_against_all_ahead(&self) -> bool {
        let is_ahead = |counts: &Vec<u64>| match &counts[..] {
            [votes @ .., against, _] => *against > 0 && votes.iter().all(|votes| votes <= against),
            _ => false,
        };
        self.add_up().iter().any(is_ahead)
    }

    /// Tallies the rows as protocols. The spares are empty. If `is_whole`, so are the stations without figures, and no
    /// count is withheld.
    fn tally(&self, plan: &ElectionPlan, is_whole: bool) -> Result<Vec<CertainResult>, WorkflowError> {
        let state = plan.found_in_memory().map_err(|why| WorkflowError::from_other(why.as_str()))?;
        let definition = state.definition();
        let form = definition.forms().values().next().ok_or(WorkflowError::NotDefined)?;
        let legal = state.legal_at(definition.last_closing_ms());
        let mut protocols = Vec::new();
        for (index, station) in definition.stations().keys().copied().enumerate() {
            let row = self.rows.get(index);
            let home = definition.shown_constituency(station);
            let counts = match row.map(|row| &row.counts) {
                Some(Some(counts)) => counts.clone(),
                Some(None) if !is_whole => continue,
                _ => vec![0; definition.constituency(home).map_or(0, Constituency::positions)],
            };
            let values = row.into_iter().flat_map(|row| row.lines.iter().copied()).chain(std::iter::repeat(0));
            let lines = form.lines.iter().zip(values).map(|(line, value)| LineValue { code: line.code.clone(), value });
            let unit = UnitId { station, unit: 1 };
            let mut protocol =
                SupposedProtocol { unit, lines: lines.collect(), counts, hidden_ballots: BTreeMap::new() };
            let filed =
                || state.build_protocol(station, Basis::Hand, form, Vec::new(), protocol.counts.clone(), &legal);
            if !is_whole && filed().counts.is_empty() {
                let ballots = protocol.counts.drain(..).sum::<u64>();
                protocol.hidden_ballots.insert(home, u32::try_from(ballots).unwrap_or(u32::MAX));
            }
            protocols.push(protocol);
        }
        Ok(supposed_results(&state, &legal, &protocols))
    }

    /// Returns what each constituency decides if the table is the whole election.
    pub(super) fn tally_whole(&self, plan: &ElectionPlan) -> Result<Vec<Decision>, WorkflowError> {
        Ok(self.tally(plan, true)?.iter().map(read_decision).collect())
    }

    pub(super) fn preview(&self, plan: &ElectionPlan) -> Result<Vec<ContestPreview>, WorkflowError> {
        let has_invalid = !plan.definition().lacks_invalid_ballots();
        let preview = |(result, counts): (&CertainResult, Vec<u64>)| {
            let (outcome, named, seats) = read_decision(result);
            let outcome = counts.iter().any(|count| *count > 0).then_some(outcome);
            let missing = result.bound.missing;
            let referendum = matches!(outcome, Some(Outcome::Adopted | Outcome::Rejected)).then(|| result.clone());
            let constituency = result.constituency;
            ContestPreview { constituency, counts, outcome, named, seats, missing, has_invalid, referendum }
        };
        Ok(self.tally(plan, false)?.iter().zip(self.add_up()).map(preview).collect())
    }
}

fn read_decision(result: &CertainResult) -> Decision {
    let lists = result.allocation().into_iter().flat_map(|allocation| &allocation.lists);
    let seats: BTreeMap<u32, u32> =
        lists.filter(|list| list.seats > 0).map(|list| (list.position, list.seats)).collect();
    let chosen = result.elected.iter().chain(&result.advancing).map(|one| one.position);
    let named = result.winners().unwrap_or_else(|| chosen.collect());
    (result.outcome, named, seats)
}

impl ContestPreview {
    /// Returns a line with the outcome, and one for each pile from the largest down. A star marks whom it names.
    fn describe(&self, definition: &Definition, constituency: &Constituency, language: Language) -> Vec<String> {
        let title = &constituency.title;
        let mut head = format!("  {}", language.select(&title.ky, &title.ru, &title.en));
        let headline = self.referendum.as_ref().and_then(|result| counting::headline(definition, result, language));
        let general = self.outcome.map(|outcome| causes::outcome(definition, outcome, language));
        head.extend(headline.as_deref().or(general).map(|outcome| format!(": {outcome}")));
        let mut piles: Vec<_> = self.counts.iter().zip(&constituency.candidates).collect();
        piles.sort_by_key(|(votes, _)| Reverse(**votes));
        let piles = piles.into_iter().map(|(votes, one)| {
            let mark = if self.named.contains(&one.position) { '*' } else { ' ' };
            let seats = self.seats.get(&one.position).map(|seats| format!(" ({}: {seats})", language.say("seats")));
            let name = language.select(&one.name_ky, &one.name_ru, &one.name_ru);
            format!("  {votes:>10} {mark} {name}{}", seats.unwrap_or_default())
        });
        let is_open = matches!(self.outcome, Some(Outcome::Undecided | Outcome::MayFail));
        let reason = is_open.then(|| match self.missing {
            0 => language.say("    It depends on ballots that other constituencies lack.").to_owned(),
            ballots => say!(
                language,
                "    Ballots that could still change it: {ballots}. They are remote ones, or at stations that are \
                 withheld, in doubt or without figures.",
                ballots
            ),
        });
        [head].into_iter().chain(reason).chain(piles).collect()
    }

    /// Describes the contests, as far as a screen has room. It returns no lines for a table without votes.
    pub fn describe_all(all: &[Self], definition: &Definition, language: Language) -> Vec<String> {
        if all.iter().flat_map(|one| &one.counts).all(|count| *count == 0) {
            return Vec::new();
        }
        let contests = all.iter().zip(definition.constituencies());
        let mut lines: Vec<String> =
            contests.flat_map(|(one, constituency)| one.describe(definition, constituency, language)).collect();
        if lines.len() > LINES_MAX {
            let count = lines.drain(LINES_MAX - 1..).count();
            lines.push(say!(language, "  More lines, which --json lists: {count}", count));
        }
        if all.iter().any(|one| !one.has_invalid) {
            lines.push(language.say("The number of invalid ballots is unknown.").to_owned());
        }
        lines.insert(0, language.say("The table's figures would give this result (* marks whom it names):").to_owned());
        lines
    }
}
