//! Adds up the seats of each list over constituencies.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::Serialize;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Constituency};
use tamga_ledger::tally::CertainResult;
use tamga_ledger::tally::counting::{Allocation, ListResult, RuleCalculation, list_key};
use tamga_words::{Language, say};

use super::{Step, mark_doubtful};
use crate::names::candidate_name;
use crate::number;
use crate::outcome::other_declaration_headline;

/// The seats of lists in one or more constituencies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Chamber<'a> {
    /// The number of seats, including vacant ones and those of annulled constituencies.
    pub seats: u32,
    /// Whether no seat depends on an uncounted ballot or a lot, and no quorum has declared another outcome.
    pub is_final: bool,
    /// Whether any of the results has doubts.
    pub has_doubts: bool,
    /// The lists, in descending order of seats and then of votes.
    pub lists: Vec<ListSeats<'a>>,
    /// The constituencies whose seats are disputed, each with the number of those seats.
    #[serde(skip)]
    disputed: Vec<(&'a Constituency, u32)>,
    /// Whether a quorum has declared another outcome in any of the constituencies.
    #[serde(skip)]
    has_other_declaration: bool,
}

/// One list's part of a [`Chamber`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ListSeats<'a> {
    /// The list, as it appears on its first ballot.
    pub list: &'a Candidate,
    /// Its votes, wherever it is in the running.
    pub votes: u64,
    /// Its seats, whether final or provisional.
    pub seats: u32,
    /// The fewest and the most seats that it can have, as far as that is proven.
    #[serde(skip)]
    range: (u32, u32),
}

/// Adds up the seats of lists with the same name. Returns `None` if none of `results` allocates seats to lists.
#[must_use]
pub fn national_seats<'a, 'r>(
    definition: &'a Definition,
    results: impl IntoIterator<Item = &'r CertainResult>,
) -> Option<Chamber<'a>> {
    let mut chamber = Chamber {
        seats: 0,
        is_final: true,
        has_doubts: false,
        lists: Vec::new(),
        disputed: Vec::new(),
        has_other_declaration: false,
    };
    let mut sums = BTreeMap::new();
    for result in results {
        let Some(RuleCalculation::ClosedLists(stated)) = &result.calculation else { continue };
        chamber.seats = chamber.seats.saturating_add(stated.seats);
        chamber.is_final &= result.is_decided() && result.allocation().is_none_or(|seats| seats.is_final);
        chamber.has_other_declaration |= result.other_declaration.is_some();
        chamber.is_final &= !chamber.has_other_declaration;
        chamber.has_doubts |= !result.doubts.is_empty();
        let Some(allocation) = result.allocation() else { continue };
        let constituency = definition.constituency(result.constituency)?;
        let ballot = &constituency.candidates;
        chamber.disputed.extend(allocation.open_seats.as_ref().map(|open| (constituency, open.seats)));
        let mut namesakes = BTreeMap::new();
        for (list, won) in ballot.iter().zip(&allocation.lists).filter(|(_, won)| !won.is_excluded) {
            // Two lists on one ballot stay apart, even if both are called "Independent".
            let namesake = *namesakes.entry(list_key(list)).and_modify(|seen| *seen += 1).or_insert(0_u32);
            let sum =
                sums.entry((list_key(list), namesake)).or_insert(ListSeats { list, votes: 0, seats: 0, range: (0, 0) });
            sum.votes = sum.votes.saturating_add(won.votes);
            sum.seats = sum.seats.saturating_add(won.seats);
            let (fewest, most) = bound_seats(allocation, won);
            sum.range = (sum.range.0.saturating_add(fewest), sum.range.1.saturating_add(most));
        }
    }
    chamber.lists.extend(sums.into_values());
    chamber.lists.sort_by_key(|one| (Reverse((one.seats, one.votes)), one.list.position));
    (!chamber.lists.is_empty()).then_some(chamber)
}

/// Returns the fewest and the most seats that a list can have in one constituency.
fn bound_seats(allocation: &Allocation, list: &ListResult) -> (u32, u32) {
    match &allocation.open_seats {
        _ if allocation.is_final => (list.seats, list.seats),
        Some(open) => {
            let own = open.seats_min.get((list.position as usize).saturating_sub(1)).copied().unwrap_or(0);
            (own, open.seats_min.iter().copied().fold(allocation.seats.saturating_add(own), u32::saturating_sub))
        }
        None => (0, allocation.seats),
    }
}

impl<'a> Chamber<'a> {
    /// Returns the list that is proven to have the most seats, although some seats are disputed.
    #[must_use]
    pub fn undisputed_leader(&self) -> Option<&ListSeats<'a>> {
        let (first, others) =
            self.lists.split_first().filter(|_| !self.disputed.is_empty() && !self.has_other_declaration)?;
        others.iter().all(|other| other.range.1 < first.range.0).then_some(first)
    }

    /// Iterates over the lists that have a seat.
    pub fn seated(&self) -> impl Iterator<Item = &ListSeats<'a>> {
        self.lists.iter().filter(|one| one.seats > 0)
    }

    /// Returns the number of seats that no list has.
    #[must_use]
    pub fn unfilled(&self) -> u32 {
        self.lists.iter().map(|one| one.seats).fold(self.seats, u32::saturating_sub)
    }

    /// Says in one line which list has the most seats. If a dispute cannot change that, says what it can change.
    #[must_use]
    pub fn headline(&self, language: Language) -> String {
        if self.has_other_declaration {
            return other_declaration_headline(language).to_owned();
        }
        if let Some(leader) = self.undisputed_leader() {
            let name = candidate_name(leader.list, language);
            let count = self.disputed.iter().map(|(_, seats)| *seats).fold(0, u32::saturating_add);
            let titles =
                self.disputed.iter().map(|(one, _)| language.select(&one.title.ky, &one.title.ru, &one.title.en));
            let places = titles.collect::<Vec<_>>().join(", ");
            return match count {
                1 => say!(language, "{name} has the most seats; one seat in {places} is disputed", name, places),
                _ => say!(
                    language,
                    "{name} has the most seats; disputed seats in {places}: {count}",
                    name,
                    places,
                    count
                ),
            };
        }
        let all = self.seats;
        let seats = self.lists.first().map_or(0, |first| first.seats);
        let largest: Vec<_> = self
            .seated()
            .filter(|one| one.seats == seats)
            .map(|one| candidate_name(one.list, language).into_owned())
            .collect();
        let outcome = match &largest[..] {
            [] => say!(language, "No list has a seat"),
            [name] => say!(language, "{name} has the most seats: {seats} of {all}", name, seats, all),
            _ => say!(
                language,
                "Level on seats, with {seats} of {all} each: {names}",
                seats,
                all,
                names = largest.join(", ")
            ),
        };
        match self.is_final {
            false => say!(language, "{outcome} (provisional)", outcome),
            true if self.has_doubts => mark_doubtful(&outcome, language),
            true => outcome,
        }
    }

    /// Lists the seats for a report.
    #[must_use]
    pub fn summary(&self, language: Language) -> Step {
        let row = |one: &ListSeats<'_>| {
            vec![candidate_name(one.list, language).into_owned(), number(one.votes, language), one.seats.to_string()]
        };
        let headings = [language.say_as("ballot", "List"), language.say("Votes"), language.say("Seats")];
        Step::with_table(self.describe_state(language), &headings, self.seated().map(row).collect())
    }

    /// Says whether the seats can still change, and how many are filled.
    #[must_use]
    pub fn describe_state(&self, language: Language) -> String {
        if self.has_other_declaration {
            return say!(language, "These are the calculated seats. A quorum has declared another outcome.");
        }
        if !self.is_final {
            return say!(
                language,
                "These seats are provisional until every ballot is counted, and every discrepancy and tie is resolved."
            );
        }
        say!(language, "Seats allocated: {seats} of {all}.", seats = self.seats - self.unfilled(), all = self.seats)
    }
}
