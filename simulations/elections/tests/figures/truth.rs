//! The simulator's knowledge at one moment, and the sums that it takes over a part of the election.
//!
//! As in the simulator's own count, the ledger is only asked about the definition and about single units.

use super::audit::OwnAudit;
use super::expected::{Part, Whose};
use super::sentence::Name;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use tamga_election_simulator::{Moment, OwnBase, OwnContest, OwnCount, OwnFiling, OwnUnit};
use tamga_labels::names::candidate_name;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{ProtocolInForce, State, UnitState};
use tamga_test_election::World;
use tamga_words::Language;

/// The right answers at one moment of a story.
pub(super) struct Truth<'a> {
    /// The seed, the election and the point of its story.
    pub(super) name: &'a str,
    pub(super) ledger: &'a World,
    pub(super) count: &'a OwnCount,
    pub(super) audit: OwnAudit<'a>,
    pub(super) candidates: Vec<OwnCandidate>,
    /// The sums of counts that have been taken, by [`Place::key`].
    sums: RefCell<BTreeMap<u64, Rc<[u64]>>>,
}

pub(super) struct OwnCandidate {
    pub(super) contest: u32,
    pub(super) choice: usize,
    pub(super) name: String,
    pub(super) ballot_number: u32,
}

impl OwnCandidate {
    pub(super) fn is_called(&self, name: &Name) -> bool {
        self.name == name.text && name.number.is_none_or(|number| number == self.ballot_number)
    }
}

impl<'a> Truth<'a> {
    pub(super) fn new(moment: &'a Moment<'a>) -> Self {
        let state = &moment.ledger.state;
        let mut candidates = Vec::new();
        for contest in state.definition().constituencies() {
            candidates.extend(contest.candidates.iter().enumerate().map(|(choice, one)| OwnCandidate {
                contest: contest.number,
                choice,
                name: candidate_name(one, Language::En).into_owned(),
                ballot_number: state.definition().ballot_number(contest.number, one.position),
            }));
        }
        Self {
            name: &moment.name,
            ledger: moment.ledger,
            count: &moment.count,
            audit: OwnAudit::new(state, &moment.count),
            candidates,
            sums: RefCell::default(),
        }
    }

    pub(super) const fn state(&self) -> &'a State {
        &self.ledger.state
    }

    /// Returns what the ledger has recorded of one unit.
    pub(super) fn find_recorded(&self, unit: &OwnUnit) -> Option<&'a UnitState> {
        self.state().unit(UnitId { station: unit.station, unit: unit.unit })
    }

    pub(super) fn find_protocol(&self, unit: &OwnUnit, basis: Basis) -> Option<&'a ProtocolInForce> {
        self.find_recorded(unit)?.protocol(basis)
    }
}

/// Rounds half up, but only the whole is 100 %. Returns 0 if there is no such share.
pub(super) fn divide(part: u64, whole: u64) -> u64 {
    let most = if part == whole { 10_000 } else { 9_999 };
    if whole == 0 || part > whole { 0 } else { most.min((20_000 * part + whole) / (2 * whole)) }
}

/// The part of the count that a figure is about.
#[derive(Clone, Copy)]
pub(super) struct Place<'a> {
    pub(super) truth: &'a Truth<'a>,
    pub(super) whose: &'a Whose,
}

fn is_within(unit: &OwnUnit, whose: &Whose) -> bool {
    whose.station.is_none_or(|station| station == unit.station)
        && whose.unit.is_none_or(|number| number == unit.unit)
        && whose.territory.is_none_or(|territory| unit.territories.contains(&territory))
}

const fn names_place(whose: &Whose) -> bool {
    whose.territory.is_some() || whose.station.is_some()
}

impl<'a> Place<'a> {
    /// Returns the rows that a figure for the rest of its table leaves out.
    fn list_excluded(self) -> &'a [Whose] {
        match &self.whose.table {
            Some(table) if self.whose.part == Some(Part::Rest) => &table.rows,
            _ => &[],
        }
    }

    /// Iterates over the place's units, whichever constituency they show.
    pub(super) fn all_units(self) -> impl Iterator<Item = &'a OwnUnit> {
        let excluded = self.list_excluded();
        let is_excluded = move |unit: &OwnUnit| excluded.iter().any(|row| names_place(row) && is_within(unit, row));
        let units = self.truth.count.units.iter();
        units.filter(move |unit| is_within(unit, self.whose) && (excluded.is_empty() || !is_excluded(unit)))
    }

    pub(super) fn units(self) -> impl Iterator<Item = &'a OwnUnit> {
        self.all_units().filter(move |unit| self.whose.contest.is_none_or(|contest| contest == unit.contest))
    }

    pub(super) fn sum(self, figure: impl Fn(&OwnUnit) -> u64) -> u64 {
        self.units().map(figure).sum()
    }

    pub(super) fn count_units(self, is_counted: impl Fn(&OwnUnit) -> bool) -> u64 {
        self.sum(|unit| is_counted(unit).into())
    }

    /// Counts the stations that have a unit for which `is_counted` holds.
    pub(super) fn count_stations(self, is_counted: impl Fn(&OwnUnit) -> bool) -> u64 {
        let mut stations: Vec<u32> = self.units().filter(|unit| is_counted(unit)).map(|unit| unit.station).collect();
        stations.dedup();
        stations.len() as u64
    }

    pub(super) fn contests(self) -> &'a [OwnContest] {
        let all = &self.truth.count.contests[..];
        self.whose.contest.map_or(all, |number| &all[number as usize - 1..][..1])
    }

    pub(super) const fn filing(self, unit: &OwnUnit) -> &OwnFiling {
        if self.whose.is_machine { &unit.machine } else { &unit.hand }
    }

    /// Returns the lists of counts that the place adds up. A single unit's are shown even if no total includes them.
    fn list_counts(self) -> Vec<&'a [u64]> {
        let Whose { part, is_machine, .. } = *self.whose;
        let filings = self.units().map(|unit| self.filing(unit)).filter(|_| part != Some(Part::Remote));
        let shown = filings.filter(|filing| filing.is_counted || self.whose.unit.is_some());
        let has_remote = !names_place(self.whose)
            && part != Some(Part::Stations)
            && !self.list_excluded().iter().any(names_place)
            && (part != Some(Part::Rest) || self.list_excluded().iter().any(|row| row.choice.is_some()));
        let remote = self.contests().iter().filter(|_| has_remote);
        let remote = remote.map(|contest| if is_machine { &contest.remote_machine } else { &contest.remote_hand });
        shown.map(|filing| &filing.counts).chain(remote).map(Vec::as_slice).collect()
    }

    /// Identifies the units and the count that the place adds up. The rest of a table has no key.
    fn key(self) -> Option<u64> {
        let Whose { contest, territory, station, unit, is_machine, part, .. } = *self.whose;
        let part = match part {
            None => 0,
            Some(Part::Remote) => 1,
            Some(Part::Stations) => 2,
            Some(Part::Rest) => return None,
        };
        let byte = |number: Option<u32>| number.unwrap_or(0) as u8;
        let bytes = [byte(contest), byte(territory), byte(station), byte(unit), is_machine.into(), part, 0, 0];
        Some(u64::from_be_bytes(bytes))
    }

    /// Returns the place's votes for each choice.
    pub(super) fn totals(self) -> Rc<[u64]> {
        let add_up = || -> Rc<[u64]> {
            let lists = self.list_counts();
            let sum = |choice: usize| lists.iter().filter_map(|counts| counts.get(choice)).sum::<u64>();
            (0..self.truth.count.positions).map(sum).collect()
        };
        let Some(key) = self.key() else { return add_up() };
        Rc::clone(self.truth.sums.borrow_mut().entry(key).or_insert_with(add_up))
    }

    pub(super) fn sum_counts(self, is_wanted: impl Fn(usize) -> bool) -> u64 {
        self.totals().iter().enumerate().filter(|(choice, _)| is_wanted(*choice)).map(|(_, votes)| votes).sum()
    }

    pub(super) fn votes(self) -> u64 {
        match self.whose.choice {
            Some(choice) => self.totals()[choice],
            None => self.sum_counts(|choice| self.list_excluded().iter().all(|row| row.choice != Some(choice))),
        }
    }

    /// Returns whether the result has the hand counts of this unit, or this remote total.
    pub(super) fn is_included(self) -> bool {
        let is_counted = self.whose.unit.is_none() || self.units().all(|unit| unit.hand.is_counted);
        let has_counts = self.list_counts().iter().any(|counts| !counts.is_empty());
        is_counted && has_counts && !self.is_annulled()
    }

    fn is_annulled(self) -> bool {
        self.contests().iter().any(|contest| contest.is_annulled)
    }

    fn is_struck(self, choice: usize) -> bool {
        self.contests().iter().any(|contest| contest.struck.contains(&choice))
    }

    /// Returns the votes of the candidates who are not struck off.
    pub(super) fn list_running(self) -> Vec<u64> {
        let totals = self.totals();
        (0..totals.len() - 2).filter(|choice| !self.is_struck(*choice)).map(|choice| totals[choice]).collect()
    }

    pub(super) fn most_votes(self) -> u64 {
        self.list_running().into_iter().max().filter(|_| !self.is_annulled()).unwrap_or(0)
    }

    pub(super) fn share(self, choice: usize, base: u64) -> u64 {
        let count = self.truth.count;
        let is_invalid = choice + 1 == count.positions;
        let is_in_base = !self.is_struck(choice) && !(is_invalid && count.base == OwnBase::ValidVotes);
        // Only a base of signatures can be smaller than a candidate's votes.
        let is_possible = count.base != OwnBase::Signatures || self.list_running().iter().all(|votes| *votes <= base);
        if is_in_base && is_possible { divide(self.totals()[choice], base) } else { 0 }
    }

    /// Returns the base that the counts themselves give.
    pub(super) fn base_within(self) -> u64 {
        let count = self.truth.count;
        if count.base != OwnBase::ValidVotes {
            return self.totals().iter().sum();
        }
        if self.whose.contest.is_none() && count.contests.len() > 1 {
            let own = |number| Whose { contest: Some(number), ..self.whose.clone() };
            let numbers = 1..=count.contests.len() as u32;
            return numbers.map(|number| Place { truth: self.truth, whose: &own(number) }.base_within()).sum();
        }
        self.sum_counts(|choice| choice + 1 < count.positions && !self.is_struck(choice))
    }

    pub(super) fn base(self) -> u64 {
        if self.truth.count.base != OwnBase::Signatures || self.whose.is_machine || self.whose.station.is_some() {
            return self.base_within();
        }
        // A territory has no hidden ballots.
        let has_votes = |unit: &&OwnUnit| self.whose.territory.is_none() || !unit.hand.counts.is_empty();
        self.all_units().filter(|unit| unit.hand.is_counted).filter(has_votes).map(|unit| unit.signatures_in_base).sum()
    }

    pub(super) fn roll(self) -> u64 {
        self.sum(|unit| if unit.unit == 1 || self.whose.unit.is_some() { unit.roll } else { 0 })
    }

    /// Returns a constituency's voters wherever they voted, once that is public.
    pub(super) fn count_by_home(self) -> Option<u64> {
        let cell = self.whose.contest.filter(|_| !names_place(self.whose))? as usize - 1;
        self.all_units().map(|unit| Some(unit.voters_by_home.as_ref()?[cell])).sum()
    }

    pub(super) fn count_without_roll(self) -> u64 {
        self.sum(|unit| if unit.roll == 0 { unit.local_voters + unit.visitors } else { 0 })
    }

    /// Returns the voters that the site leads with.
    pub(super) fn voters(self) -> u64 {
        let identified = || self.sum(|unit| unit.local_voters + unit.visitors);
        let is_complete = || {
            let counted = self.count_units(|unit| unit.hand.is_counted);
            counted > 0 && counted == self.count_units(|unit| unit.hand.is_due)
        };
        match self.whose {
            Whose { unit: Some(_), .. } => identified(),
            Whose { station: Some(_), .. } => self.sum(|unit| unit.local_voters),
            _ if !self.truth.count.has_roll => self.legal_voters(),
            Whose { territory: Some(_), .. } if is_complete() && self.count_without_roll() == 0 => self.legal_voters(),
            Whose { territory: Some(_), .. } => identified() - self.count_without_roll(),
            _ => self.count_by_home().unwrap_or_else(identified),
        }
    }

    /// Returns the voters that the console leads with. A territory leaves out its stations without a roll.
    pub(super) fn admitted(self) -> u64 {
        if !self.truth.count.has_roll {
            return self.legal_voters();
        }
        let visitors = if self.whose.territory.is_some() { self.count_without_roll() } else { 0 };
        self.sum(|unit| unit.local_voters + unit.visitors) - visitors
    }

    /// Returns the voters as the election's definition counts them.
    pub(super) fn legal_voters(self) -> u64 {
        let count = self.truth.count;
        let if_counted = |unit: &OwnUnit, voters| if unit.hand.is_counted { voters } else { 0 };
        if !count.has_roll {
            let contests = self.contests().iter().filter(|_| !names_place(self.whose));
            let remote: u64 = contests.flat_map(|contest| &contest.remote_hand).sum();
            self.sum(|unit| if_counted(unit, unit.local_voters)) + remote
        } else if count.base == OwnBase::Signatures {
            self.all_units().map(|unit| if_counted(unit, unit.signatures_in_turnout)).sum()
        } else {
            self.all_units().map(|unit| self.count_own_voters(unit)).sum()
        }
    }

    /// Returns how many of a unit's identified voters the turnout of this constituency includes.
    pub(super) fn count_own_voters(self, unit: &OwnUnit) -> u64 {
        let Some(contest) = self.whose.contest.filter(|_| self.truth.count.contests.len() > 1) else {
            return unit.local_voters + unit.visitors;
        };
        match unit.voters_by_home.as_ref().filter(|_| !names_place(self.whose)) {
            Some(by_home) => by_home[contest as usize - 1],
            None if unit.contest == contest => unit.local_voters,
            None => 0,
        }
    }

    /// Returns the ballots in the hidden cells of the counted protocols, or of one unit's protocol.
    pub(super) fn count_hidden(self, contest: Option<u32>) -> u64 {
        let units = self.all_units().filter(|unit| unit.hand.is_counted || self.whose.unit.is_some());
        let cells = units.filter_map(|unit| self.truth.find_protocol(unit, Basis::Hand)).flat_map(|one| &one.cells);
        let own = cells.filter(|(number, _)| contest.is_none_or(|contest| contest == **number));
        own.map(|(_, (ballots, _))| u64::from(*ballots)).sum()
    }

    /// Adds up one line of the counted protocols, or returns that of one unit's protocol.
    pub(super) fn sum_line(self, index: usize) -> u64 {
        let units = self.units().filter(|unit| unit.hand.is_counted || self.whose.unit.is_some());
        units.filter_map(|unit| Some(self.truth.find_protocol(unit, Basis::Hand)?.lines.get(index)?.value)).sum()
    }

    /// Returns the votes that annulments of units have taken out of the totals.
    pub(super) fn count_annulled_votes(self) -> u64 {
        let basis = if self.whose.is_machine { Basis::Machine } else { Basis::Hand };
        let is_usable = |unit: &OwnUnit| self.truth.find_protocol(unit, basis).is_some_and(|one| !one.blocked);
        let annulled = self.units().filter(|unit| unit.is_annulled && is_usable(unit));
        let counts = annulled.flat_map(|unit| self.filing(unit).counts.iter().enumerate());
        counts.filter(|(choice, _)| self.whose.choice.is_none_or(|own| own == *choice)).map(|(_, votes)| votes).sum()
    }
}
