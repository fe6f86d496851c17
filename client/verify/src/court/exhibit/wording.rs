//! Words the outcome under each premise, with the sentences of `tamga results`.

use super::Exhibit;
use super::faults::describe_fault;
use super::outcome::{ContestOutcomes, ContestResult, Effect, Premise};
use crate::court::influence::is_exact;
use crate::report::is_single_office;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use tamga_labels::counting::national_seats;
use tamga_labels::names::candidate_name;
use tamga_labels::parallel::words::choice;
use tamga_labels::{abbreviate, number, outcome};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::CertainResult;
use tamga_words::{Language, say};

const STATIONS_LISTED_MAX: usize = 6;

/// The outcome of a constituency, or of a whole chamber, in words.
pub(super) struct OutcomeTable {
    pub(super) title: Option<String>,
    pub(super) rows: Vec<OutcomeRow>,
}

/// The outcome under one premise.
pub(super) struct OutcomeRow {
    pub(super) premise: String,
    pub(super) outcome: String,
    /// The seats that differ from the published ones. Empty if there is nothing to compare.
    pub(super) seats: String,
    /// Why the outcome is not settled, if it is not.
    pub(super) reasons: Vec<String>,
}

/// The seats of each candidate or list, by ballot position and name. `None` means that they are undecided.
type SeatHolders = BTreeMap<(u32, String), Option<u32>>;

/// One result's words and seats, before it is compared with the published one.
struct Description {
    outcome: String,
    seats: SeatHolders,
    is_in_doubt: bool,
    reasons: Vec<String>,
}

impl Exhibit<'_> {
    /// Describes the outcome under each premise as plain text.
    #[must_use]
    pub fn describe_outcomes(&self, language: Language) -> String {
        let mut text = format!("{}\n", self.headline(language));
        text.extend(self.list_impossibilities(language).iter().map(|line| format!("  {line}\n")));
        for table in self.tabulate_outcomes(language) {
            text.extend(table.title.map(|title| title + "\n"));
            for OutcomeRow { premise, outcome, seats, .. } in table.rows {
                let _ = writeln!(text, "  {premise}. {outcome}");
                if !seats.is_empty() {
                    let _ = writeln!(text, "    {}: {seats}", language.say("Seats that change"));
                }
            }
        }
        text.replace('\u{a0}', " ")
    }

    pub(super) fn headline(&self, language: Language) -> &'static str {
        match self.outcomes.effect {
            Effect::Impossible => {
                language.say("The paper figures are impossible, and elect nobody. Check how they were typed.")
            }
            Effect::Changes => language.say("If the paper figures are right, the outcome is different."),
            Effect::Undecided if self.outcomes.constituencies.iter().any(ContestOutcomes::depends_on_conflict) => {
                language.say("The papers contradict each other, and the outcome depends on which is right.")
            }
            Effect::Undecided => language.say("The paper figures and the ledger do not suffice to decide the outcome."),
            Effect::Unchanged => language.say("If the paper figures are right, the outcome stays the same."),
        }
    }

    /// Names each impossible paper, with the figures that show it.
    pub(super) fn list_impossibilities(&self, language: Language) -> Vec<String> {
        let definition = self.state.definition();
        let mut lines = Vec::new();
        for paper in self.papers.iter().filter(|paper| paper.is_impossible()) {
            let faults = paper.faults.iter().filter(|fault| fault.is_impossible());
            let faults: Vec<String> = faults.map(|one| describe_fault(one, definition, self.form, language)).collect();
            lines.push(format!("{}. {}", paper.name(definition, language), faults.join(" ")));
        }
        lines
    }

    /// Names each premise, in the order of a contest's results.
    pub(super) fn label_premises(&self, language: Language) -> Vec<String> {
        let has_omissions = self.papers.iter().any(|paper| paper.omission.is_some());
        let label = |premise: &Premise| match *premise {
            Premise::Published => language.say("As published").to_owned(),
            Premise::Papers if has_omissions => language.say("If only the other papers are right").to_owned(),
            Premise::Papers => language.say("If the paper figures are right").to_owned(),
            Premise::OnePaper(index) => {
                let paper = &self.papers[index];
                let copy = paper.copy.unwrap_or(1);
                say!(language, "If paper {copy} of station {station} is right", copy, station = &paper.station)
            }
            Premise::Annulled => {
                let stations = abbreviate(&self.outcomes.annulled_stations, STATIONS_LISTED_MAX, ", ");
                say!(language, "If the vote is annulled at: {stations}", stations)
            }
        };
        self.outcomes.premises.iter().map(label).collect()
    }

    /// Describes the whole chamber if lists are elected in several constituencies, and then each affected constituency.
    pub(super) fn tabulate_outcomes(&self, language: Language) -> Vec<OutcomeTable> {
        let definition = self.state.definition();
        let mut tables = Vec::new();
        let chambers = (0..self.outcomes.premises.len()).map(|column| self.describe_chamber(column, language));
        if let (Some(chambers), 2..) = (chambers.collect(), self.outcomes.constituencies.len()) {
            tables.push(self.tabulate(Some(language.say("All constituencies").to_owned()), chambers, language));
        }
        for (known, contest) in self.outcomes.affected(definition) {
            let described = contest.results().into_iter().map(|one| describe_result(definition, known, one, language));
            tables.push(self.tabulate(name_constituency(definition, known, language), described.collect(), language));
        }
        tables
    }

    fn tabulate(&self, title: Option<String>, described: Vec<Description>, language: Language) -> OutcomeTable {
        let published = described.first().map(|one| one.seats.clone()).unwrap_or_default();
        let mut rows = Vec::new();
        for (premise, one) in self.label_premises(language).into_iter().zip(described) {
            let seats = match one.is_in_doubt {
                _ if rows.is_empty() => String::new(),
                true => language.say("Not certain").to_owned(),
                false => describe_seat_changes(&published, &one.seats, language),
            };
            rows.push(OutcomeRow { premise, outcome: one.outcome, seats, reasons: one.reasons });
        }
        if self.outcomes.premises == [Premise::Published, Premise::Annulled] {
            let premise = language.say("If the paper figures are right").to_owned();
            let outcome = language.say("No outcome follows from these figures").to_owned();
            rows.insert(1, OutcomeRow { premise, outcome, seats: String::new(), reasons: Vec::new() });
        }
        OutcomeTable { title, rows }
    }

    /// Returns `None` unless lists are elected.
    fn describe_chamber(&self, column: usize, language: Language) -> Option<Description> {
        let contests = || self.outcomes.constituencies.iter().map(|one| (one.is_affected, one.results()[column]));
        let chamber = national_seats(self.state.definition(), contests().map(|(_, one)| &one.result))?;
        let mut seats = SeatHolders::new();
        for one in &chamber.lists {
            let own = seats.entry((0, candidate_name(one.list, language).into_owned())).or_default();
            *own = Some(own.unwrap_or(0).saturating_add(one.seats));
        }
        let is_in_doubt = contests().any(|(is_affected, one)| is_affected && one.is_in_doubt());
        Some(Description { outcome: chamber.headline(language), seats, is_in_doubt, reasons: Vec::new() })
    }
}

/// Returns a constituency's title, unless it is the whole election.
pub(super) fn name_constituency(definition: &Definition, known: &Constituency, language: Language) -> Option<String> {
    let is_whole = is_single_office(definition) || definition.constituencies().len() == 1;
    (!is_whole).then(|| language.select(&known.title.ky, &known.title.ru, &known.title.en).to_owned())
}

/// Formats the votes for a ballot position, as a range if some ballots' votes are unknown.
pub(super) fn format_votes(result: &CertainResult, place: usize, language: Language) -> String {
    let votes = result.counts.get(place).copied().unwrap_or(0);
    let fewest = number(votes.saturating_sub(result.bound.excess), language);
    let most = number(votes.saturating_add(result.bound.missing), language);
    if fewest == most { most } else { format!("{fewest}–{most}") }
}

/// Names the winners, and gives the range of votes of those whose seat is undecided.
fn describe_result(
    definition: &Definition,
    known: &Constituency,
    contest: &ContestResult,
    language: Language,
) -> Description {
    let result = &contest.result;
    let mut sentences = outcome::describe(definition, known, result, Some(&contest.evidence), language);
    let winners = outcome::describe_winners(definition, known, result, language).len();
    let mut reasons = sentences.split_off(winners.min(sentences.len()));
    if is_exact(result) && !contest.is_in_doubt() {
        reasons.clear();
    }
    if !is_exact(result) && !result.contenders.is_empty() {
        let range = |position: &u32| {
            let place = (*position as usize).saturating_sub(1);
            format!("{} {}", choice(definition, known.number, place, language), format_votes(result, place, language))
        };
        let ranges = result.contenders.iter().map(range).collect::<Vec<_>>().join("; ");
        sentences.push(format!("{}: {ranges}", language.say("Votes")));
    }
    let seats = list_seats(known, contest, language);
    Description { outcome: sentences.join(". "), seats, is_in_doubt: contest.is_in_doubt(), reasons }
}

fn list_seats(known: &Constituency, contest: &ContestResult, language: Language) -> SeatHolders {
    let result = &contest.result;
    let count = |position: u32| match result.allocation() {
        _ if contest.is_withheld() => None,
        Some(allocation) => allocation.lists.iter().find(|list| list.position == position).map(|list| list.seats),
        None if result.elected.iter().any(|one| one.position == position) => Some(1),
        None => (!result.contenders.contains(&position)).then_some(0),
    };
    let candidates = known.candidates.iter();
    candidates.map(|one| ((one.position, candidate_name(one, language).into_owned()), count(one.position))).collect()
}

fn describe_seat_changes(before: &SeatHolders, after: &SeatHolders, language: Language) -> String {
    let format =
        |seats: Option<&Option<u32>>| seats.unwrap_or(&Some(0)).map_or_else(|| "?".to_owned(), |n| n.to_string());
    let holders: BTreeSet<_> = before.keys().chain(after.keys()).collect();
    let figures = holders.into_iter().map(|holder| (&holder.1, format(before.get(holder)), format(after.get(holder))));
    let changes: Vec<String> = figures
        .filter(|(_, old, new)| old != new)
        .map(|(name, old, new)| format!("{name}: {old}\u{a0}→\u{a0}{new}"))
        .collect();
    if changes.is_empty() { language.say("No change").to_owned() } else { changes.join("; ") }
}
