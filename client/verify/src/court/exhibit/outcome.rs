//! The results as published, if the papers are right, and if their stations are annulled. The ledger's own tally
//! computes all three.

use super::paper::{ExaminedPaper, Finding};
use crate::court::influence::{has_same_outcome, is_exact};
use crate::report::is_single_office;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::assessment::terms;
use tamga_labels::counting::national_seats;
use tamga_labels::names::candidate_name;
use tamga_labels::outcome::describe_winners;
use tamga_labels::parallel::words::choice;
use tamga_labels::{abbreviate, number};
use tamga_ledger::assessment::Standing;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::record::Scope;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::tally::{CertainResult, supposed_results};
use tamga_words::{Language, say};

const STATIONS_LISTED_MAX: usize = 6;

/// The effect of the paper protocols on the outcome, if they are right.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Effect {
    /// Another outcome would be certain.
    Changes,
    /// The outcome would depend on ballots whose votes are unknown.
    Undecided,
    Unchanged,
}

/// One constituency's result under each supposition.
#[derive(Debug, Serialize)]
pub(super) struct ContestOutcomes {
    pub(super) published: CertainResult,
    pub(super) if_papers_right: CertainResult,
    pub(super) if_annulled: CertainResult,
    /// The published result's standing, given the ledger's other evidence.
    #[serde(skip)]
    standing: Standing,
    /// Whether a paper has ballots for the constituency, or a supposition changes its outcome.
    #[serde(skip)]
    is_affected: bool,
}

/// Every constituency's results.
#[derive(Debug, Serialize)]
pub(super) struct Outcomes {
    pub(super) effect: Effect,
    /// The codes of the stations that are supposed to be annulled: those whose papers do not agree, or else all.
    annulled_stations: Vec<String>,
    /// The constituencies, starting with those whose outcome the papers change.
    constituencies: Vec<ContestOutcomes>,
}

/// The outcome of a constituency, or of a whole chamber, in words.
pub(super) struct OutcomeTable {
    pub(super) title: Option<String>,
    /// The supposition, the outcome under it, and the seats that it changes.
    pub(super) rows: [[String; 3]; 3],
}

/// The seats of each candidate or list, by ballot position and name. `None` means that they are undecided.
type SeatHolders = BTreeMap<(u32, String), Option<u32>>;

impl ContestOutcomes {
    pub(super) const fn results(&self) -> [&CertainResult; 3] {
        [&self.published, &self.if_papers_right, &self.if_annulled]
    }

    fn is_changed(&self) -> bool {
        !has_same_outcome(&self.published, &self.if_papers_right)
    }
}

impl Outcomes {
    pub(super) fn new(papers: &[ExaminedPaper], state: &State) -> Self {
        let definition = state.definition();
        let legal = state.legal();
        let supposed: Vec<_> = papers.iter().filter_map(|paper| paper.supposed.clone()).collect();
        let all_agree = papers.iter().all(|paper| paper.finding == Finding::Agrees);
        let disputed = papers.iter().filter(|paper| all_agree || paper.finding != Finding::Agrees);
        let stations: BTreeSet<u32> = disputed.map(|paper| paper.unit.station).collect();
        let mut annulled = legal.clone();
        for unit in stations.iter().flat_map(|station| state.units_of(Scope::Station(*station))) {
            annulled.annulled_units.entry(unit).or_default();
        }
        let homes = papers.iter().map(|paper| definition.shown_constituency(paper.unit.station));
        let served: BTreeSet<u32> =
            homes.chain(supposed.iter().flat_map(|one| one.hidden_ballots.keys().copied())).collect();

        let published =
            supposed_results(state, &legal, &[]).into_iter().zip(Results::with_acts(state, legal.clone()).contests);
        let others =
            supposed_results(state, &legal, &supposed).into_iter().zip(supposed_results(state, &annulled, &[]));
        let mut constituencies = Vec::new();
        for ((published, assessed), (if_papers_right, if_annulled)) in published.zip(others) {
            let is_affected = served.contains(&published.constituency)
                || [&if_papers_right, &if_annulled].iter().any(|other| !has_same_outcome(&published, other));
            let standing = assessed.standing;
            constituencies.push(ContestOutcomes { published, if_papers_right, if_annulled, standing, is_affected });
        }
        constituencies.sort_by_key(|one| !one.is_changed());
        let is_open = |one: &ContestOutcomes| one.is_affected && !is_exact(&one.if_papers_right);
        let effect = if constituencies.iter().any(|one| one.is_changed() && !is_open(one)) {
            Effect::Changes
        } else if constituencies.iter().any(is_open) || papers.iter().any(|paper| paper.omission.is_some()) {
            Effect::Undecided
        } else {
            Effect::Unchanged
        };
        let annulled_stations = stations.iter().map(|station| definition.station_code(*station)).collect();
        Self { effect, annulled_stations, constituencies }
    }

    /// Iterates over the constituencies that the papers affect.
    pub(super) fn affected<'a>(
        &'a self,
        definition: &'a Definition,
    ) -> impl Iterator<Item = (&'a Constituency, &'a ContestOutcomes)> {
        let affected = self.constituencies.iter().filter(|one| one.is_affected);
        affected.filter_map(|one| Some((definition.constituency(one.published.constituency)?, one)))
    }

    pub(super) const fn headline(&self, language: Language) -> &'static str {
        match self.effect {
            Effect::Changes => language.say("If the paper figures are right, the outcome is different."),
            Effect::Undecided => language.say("The paper figures and the ledger do not suffice to decide the outcome."),
            Effect::Unchanged => language.say("If the paper figures are right, the outcome stays the same."),
        }
    }

    pub(super) fn label_suppositions(&self, language: Language) -> [String; 3] {
        let stations = abbreviate(&self.annulled_stations, STATIONS_LISTED_MAX, ", ");
        [
            language.say("As published").to_owned(),
            language.say("If the paper figures are right").to_owned(),
            say!(language, "If the vote is annulled at: {stations}", stations),
        ]
    }

    /// Describes the whole chamber if lists are elected in several constituencies, and then each affected constituency.
    pub(super) fn describe(&self, definition: &Definition, language: Language) -> Vec<OutcomeTable> {
        let tabulate = |title: Option<String>, [published, right, annulled]: [(String, SeatHolders); 3]| {
            let [first, second, third] = self.label_suppositions(language);
            let compare = |other: &SeatHolders| describe_seat_changes(&published.1, other, language);
            let right = [second, right.0, compare(&right.1)];
            let annulled = [third, annulled.0, compare(&annulled.1)];
            OutcomeTable { title, rows: [[first, published.0, String::new()], right, annulled] }
        };
        let mut tables = Vec::new();
        let chambers = [0, 1, 2].map(|column| {
            let chamber = national_seats(definition, self.constituencies.iter().map(|one| one.results()[column]))?;
            let mut seats = SeatHolders::new();
            for one in &chamber.lists {
                let own = seats.entry((0, candidate_name(one.list, language).into_owned())).or_default();
                *own = Some(own.unwrap_or(0).saturating_add(one.seats));
            }
            Some((chamber.headline(language), seats))
        });
        if let ([Some(published), Some(right), Some(annulled)], 2..) = (chambers, self.constituencies.len()) {
            tables.push(tabulate(Some(language.say("All constituencies").to_owned()), [published, right, annulled]));
        }
        for (known, contest) in self.affected(definition) {
            let mut described = contest.results().map(|result| {
                (describe_result(definition, known, result, language), list_seats(known, result, language))
            });
            described[0].0 = terms::mark(&described[0].0, contest.standing, language);
            tables.push(tabulate(name_constituency(definition, known, language), described));
        }
        tables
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
    result: &CertainResult,
    language: Language,
) -> String {
    let mut sentences = describe_winners(definition, known, result, language);
    if !is_exact(result) && !result.contenders.is_empty() {
        let range = |position: &u32| {
            let place = (*position as usize).saturating_sub(1);
            format!("{} {}", choice(definition, known.number, place, language), format_votes(result, place, language))
        };
        let ranges = result.contenders.iter().map(range).collect::<Vec<_>>().join("; ");
        sentences.push(format!("{}: {ranges}", language.say("Votes")));
    }
    sentences.join(". ")
}

fn list_seats(known: &Constituency, result: &CertainResult, language: Language) -> SeatHolders {
    let count = |position: u32| match result.allocation() {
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
