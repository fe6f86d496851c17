//! Adds up the table's own figures, so that the user sees whom the draft would elect before anybody signs it.

use super::ballots::Ballot;
use super::places::Places;
use crate::table::{Grid, Role};
use crate::{Notice, Problem};
use serde::Serialize;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use tamga_author::election::import::list_rows;
use tamga_ledger::definition::{AgainstAllRule, Base, Definition};
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::Outcome;
use tamga_ledger::tally::counting::{Rule, RuleCalculation, RuleOutcome, Totals};
use tamga_words::{Language, say};

/// The most lines that the contests take together, so that the summary fits a screen.
const LINES_MAX: usize = 14;

/// The totals of the table's figures in one constituency, and their outcome.
#[derive(Debug, Serialize)]
pub struct ContestPreview {
    pub constituency: u32,
    /// The votes by ballot position, then "against all", then the invalid ballots.
    pub counts: Vec<u64>,
    /// `None` if the table has no votes, or the outcome depends on more than this constituency's totals.
    pub outcome: Option<Outcome>,
    /// The positions that are elected, advance or get seats.
    pub named: Vec<u32>,
    /// The seats of each list that has any, by ballot position.
    pub seats: BTreeMap<u32, u32>,
}

/// Returns each constituency's counts, without the rows that the table puts in doubt.
pub(super) fn add_up_contests(grid: &mut Grid, places: &Places, ballots: &[Ballot]) -> Vec<Vec<u64>> {
    // A wrong total has its own notice, and says nothing against any one row.
    grid.doubts.retain(|doubt| !matches!(doubt.problem, Problem::WrongTotal { .. }));
    let doubts: Vec<u64> = grid.index_doubts().into_keys().collect();
    let others = [Role::AgainstAll, Role::Invalid].map(|role| grid.columns(&role));
    let mut counts: Vec<Vec<u64>> = ballots.iter().map(|ballot| vec![0; ballot.len() + others.len()]).collect();
    for (row, station) in
        grid.rows.iter().zip(&places.stations).filter(|(row, _)| doubts.binary_search(&row.line).is_err())
    {
        let votes = ballots[station.constituency].iter().map(|one| one.column.as_slice());
        for (count, columns) in
            counts[station.constituency].iter_mut().zip(votes.chain(others.iter().map(Vec::as_slice)))
        {
            *count += grid.sum(row, columns);
        }
    }
    grid.notices.extend((!doubts.is_empty()).then(|| Notice::RowsInDoubt { rows: list_rows(&doubts) }));
    counts
}

/// Returns the lead of the last of the `winners` over the next candidate.
pub(super) fn find_lead(counts: &[u64], winners: usize) -> u64 {
    let mut votes = counts[..counts.len() - 2].to_vec();
    votes.sort_unstable_by_key(|votes| Reverse(*votes));
    votes.get(winners.saturating_sub(1)).zip(votes.get(winners)).map_or(u64::MAX, |(last, next)| last - next)
}

fn apply_rule(definition: &Definition, constituency: &Constituency, counts: &[u64]) -> Option<RuleOutcome> {
    let choices = definition.choices();
    let (votes, others) = counts.split_at(constituency.candidates.len());
    let leading = votes.iter().copied().max().filter(|votes| *votes > 0)?;
    // Bare totals are counted without these two legal choices.
    let may_fail = choices.against_all != AgainstAllRule::Ignored && others[0] >= leading;
    if may_fail || definition.seat_rule().is_some_and(|rule| rule.same_sex_max > 0) {
        return None;
    }
    let base = if choices.majority_base == Base::ValidBallots { "valid-ballots" } else { "all-ballots" };
    let rule = match definition.counting_rule(constituency.number) {
        Some(rule) => Rule::parse(&rule.name, rule.parameters.iter().map(|(name, value)| (&**name, &**value))),
        None if definition.needs_majority() => Rule::parse("majority", [("base", base)]),
        None => Ok(Rule::Plurality),
    };
    let stations =
        definition.stations().keys().filter(|one| definition.shown_constituency(**one) == constituency.number);
    let electorate = stations.map(|station| definition.electorate(*station)).sum();
    let counted = rule.ok()?.count(constituency, &Totals { counts, electorate, ..Totals::default() });
    Some(counted).filter(|counted| !matches!(counted.outcome, Outcome::Undecided | Outcome::UnknownRule))
}

impl ContestPreview {
    pub(super) fn new(definition: &Definition, constituency: &Constituency, counts: Vec<u64>) -> Self {
        let counted = apply_rule(definition, constituency, &counts);
        let mut seats = BTreeMap::new();
        if let Some(RuleOutcome { calculation: RuleCalculation::ClosedLists(all), .. }) = &counted {
            seats.extend(all.lists.iter().filter(|list| list.seats > 0).map(|list| (list.position, list.seats)));
        }
        let chosen = counted.iter().flat_map(|counted| counted.elected.iter().chain(&counted.advancing));
        let named =
            if seats.is_empty() { chosen.map(|one| one.position).collect() } else { seats.keys().copied().collect() };
        Self {
            constituency: constituency.number,
            counts,
            outcome: counted.map(|counted| counted.outcome),
            named,
            seats,
        }
    }

    /// Returns a line with the outcome, and one for each pile from the largest down. A star marks whom it names.
    fn describe(&self, definition: &Definition, constituency: &Constituency, language: Language) -> Vec<String> {
        let title = &constituency.title;
        let mut head = format!("  {}", language.select(&title.ky, &title.ru, &title.en));
        head.extend(
            self.outcome.map(|outcome| format!(": {}", tamga_labels::causes::outcome(definition, outcome, language))),
        );
        let mut piles: Vec<_> = self.counts.iter().zip(&constituency.candidates).collect();
        piles.sort_by_key(|(votes, _)| Reverse(**votes));
        let piles = piles.into_iter().map(|(votes, one)| {
            let mark = if self.named.contains(&one.position) { '*' } else { ' ' };
            let seats = self.seats.get(&one.position).map(|seats| format!(" ({}: {seats})", language.say("seats")));
            let name = language.select(&one.name_ky, &one.name_ru, &one.name_ru);
            format!("  {votes:>10} {mark} {name}{}", seats.unwrap_or_default())
        });
        [head].into_iter().chain(piles).collect()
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
        lines.insert(0, language.say("The table's figures would give this result (* marks whom it names):").to_owned());
        lines
    }
}
