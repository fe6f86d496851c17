//! The name of each figure, and its value by the simulator's own count. Shares are in hundredths of a per cent.

use std::fmt;
use tamga_election_simulator::{OwnBase, OwnContest, OwnCount, OwnFiling, OwnUnit};

/// Every name that [`find`] knows.
pub(super) const NAMES: &str = "votes station-votes remote-votes other-ballots annulled-in-total included share \
    part-share base majority half whole top-share most-votes rank running counted due roll voters local-voters \
    remote-voters visitors turnout legal-voters legal-turnout earlier opened stations units-frozen units-drawn \
    units-counted discrepancies margin risk risk-limit draws frozen-ballots";

/// A number that an output shows.
pub(super) struct Figure<'a> {
    pub(super) name: &'a str,
    pub(super) whose: &'a Whose,
    /// `None` is a dash or an empty cell.
    pub(super) shown: Option<u64>,
}

/// Whose figure it is. `node/site/src/marks.rs` explains the parts.
#[derive(Debug, Clone, Default)]
pub(super) struct Whose {
    pub(super) contest: Option<u32>,
    pub(super) territory: Option<u32>,
    pub(super) station: Option<u32>,
    pub(super) unit: Option<u32>,
    pub(super) choice: Option<usize>,
    pub(super) is_machine: bool,
    pub(super) part: Option<Part>,
    /// The marks of the rows of the figure's table.
    pub(super) rows: Vec<Self>,
    /// The choices that have a column in that table.
    pub(super) columns: Vec<usize>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Remote,
    Stations,
    Rest,
}

impl fmt::Display for Whose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { contest, territory, station, unit, choice, is_machine, part, .. } = self;
        let places = [("contest", contest), ("territory", territory), ("station", station), ("unit", unit)];
        for (name, number) in places.into_iter().filter_map(|(name, number)| Some((name, (*number)?))) {
            write!(f, "{name}:{number} ")?;
        }
        write!(f, "choice:{choice:?} part:{part:?} count:{}", if *is_machine { "machine" } else { "hand" })
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) enum RightValue {
    /// A dash also stands for 0, and for a share that does not exist.
    Exactly(u64),
    ExactlyOrDash(u64),
    /// The simulator only knows a limit.
    AtMost(u64),
    /// The figure comes from a method that other tests check.
    Anything,
}

impl RightValue {
    pub(super) fn allows(self, shown: Option<u64>) -> bool {
        match self {
            Self::Exactly(value) => shown.unwrap_or(0) == value,
            Self::ExactlyOrDash(value) => shown.is_none_or(|shown| shown == value),
            Self::AtMost(most) => shown.is_none_or(|shown| shown <= most),
            Self::Anything => true,
        }
    }
}

/// Returns the right value of a figure.
pub(super) fn find(count: &OwnCount, name: &str, whose: &Whose) -> RightValue {
    let place = Place { count, whose };
    let count_units = |is_counted: &dyn Fn(&OwnUnit) -> bool| place.sum(|unit| is_counted(unit).into());
    let in_part = |part| Place { count, whose: &Whose { part: Some(part), ..whose.clone() } }.votes();
    RightValue::Exactly(match name {
        "votes" => place.votes(),
        "station-votes" => in_part(Part::Stations),
        "remote-votes" => in_part(Part::Remote),
        "other-ballots" => place.sum_counts(|choice| !whose.columns.contains(&choice)),
        "annulled-in-total" => place.contests().map(|contest| contest.annulled_in_total).sum(),
        "included" => place.is_included().into(),
        "share" | "part-share" => {
            let choice = whose.choice.unwrap();
            let share = place.share(choice, if name == "share" { place.base() } else { place.base_within() });
            return if choice + 1 == count.positions {
                RightValue::ExactlyOrDash(share)
            } else {
                RightValue::Exactly(share)
            };
        }
        "base" => place.base(),
        "majority" => place.base() / 2 + 1,
        "half" => 5_000,
        "whole" => 10_000,
        "top-share" => divide(place.most_votes(), place.base()),
        "most-votes" => place.most_votes(),
        "rank" => 1 + place.list_running().filter(|votes| *votes > place.votes()).count() as u64,
        "running" => place.list_running().count() as u64,
        // A scanner with too few ballots has reported without showing counts.
        "counted" if whose.is_machine => return RightValue::AtMost(count_units(&|unit| unit.machine.is_due)),
        "counted" => count_units(&|unit| unit.hand.is_counted),
        "due" => count_units(&|unit| place.filing(unit).is_due),
        "roll" => place.roll(),
        "voters" => place.voters(),
        "local-voters" => place.sum(|unit| unit.local_voters),
        "remote-voters" => place
            .count_by_home()
            .map_or_else(|| place.sum(|unit| unit.visitors), |voters| voters - place.sum(|unit| unit.local_voters)),
        "visitors" => place.count_without_roll(),
        "turnout" => divide(place.voters(), place.roll()),
        "legal-voters" => place.legal_voters(),
        "legal-turnout" => divide(place.legal_voters(), place.roll()),
        "earlier" => return RightValue::AtMost(10_000),
        "opened" => return RightValue::AtMost(count_units(&|unit| unit.unit == 1)),
        "stations" => count_units(&|unit| unit.unit == 1),
        "units-frozen" | "units-drawn" => return RightValue::AtMost(count.units.len() as u64),
        "units-counted" | "discrepancies" => return RightValue::AtMost(count_units(&|unit| unit.is_audited)),
        "margin" | "risk" | "risk-limit" | "draws" | "frozen-ballots" => return RightValue::Anything,
        _ => panic!("the simulator cannot count the figure \"{name}\""),
    })
}

/// Rounds half up, but only the whole is 100 %. Returns 0 if there is no such share.
fn divide(part: u64, whole: u64) -> u64 {
    let most = if part == whole { 10_000 } else { 9_999 };
    if whole == 0 || part > whole { 0 } else { most.min((20_000 * part + whole) / (2 * whole)) }
}

/// The part of the count that a figure is about.
struct Place<'a> {
    count: &'a OwnCount,
    whose: &'a Whose,
}

fn is_within(unit: &OwnUnit, whose: &Whose) -> bool {
    whose.territory.is_none_or(|territory| unit.territories.contains(&territory))
        && whose.station.is_none_or(|station| station == unit.station)
        && whose.unit.is_none_or(|number| number == unit.unit)
}

const fn names_place(whose: &Whose) -> bool {
    whose.territory.is_some() || whose.station.is_some()
}

impl Place<'_> {
    /// Iterates over the rows that a figure for the rest of its table leaves out.
    fn excluded(&self) -> impl Iterator<Item = &Whose> {
        self.whose.rows.iter().filter(|_| self.whose.part == Some(Part::Rest))
    }

    /// Iterates over the place's units, whichever constituency they show.
    fn all_units(&self) -> impl Iterator<Item = &OwnUnit> {
        let is_excluded = |unit: &OwnUnit| self.excluded().any(|row| names_place(row) && is_within(unit, row));
        self.count.units.iter().filter(move |unit| is_within(unit, self.whose) && !is_excluded(unit))
    }

    fn units(&self) -> impl Iterator<Item = &OwnUnit> {
        self.all_units().filter(|unit| self.whose.contest.is_none_or(|contest| contest == unit.contest))
    }

    fn sum(&self, figure: impl Fn(&OwnUnit) -> u64) -> u64 {
        self.units().map(figure).sum()
    }

    fn contests(&self) -> impl Iterator<Item = &OwnContest> {
        let all = self.count.contests.iter().zip(1..);
        all.filter(|(_, number)| self.whose.contest.is_none_or(|own| own == *number)).map(|(contest, _)| contest)
    }

    const fn filing<'u>(&self, unit: &'u OwnUnit) -> &'u OwnFiling {
        if self.whose.is_machine { &unit.machine } else { &unit.hand }
    }

    /// Returns the lists of counts that the place adds up. A single unit's are shown even if no total includes them.
    fn list_counts(&self) -> Vec<&[u64]> {
        let Whose { part, is_machine, .. } = *self.whose;
        let filings = self.units().map(|unit| self.filing(unit)).filter(|_| part != Some(Part::Remote));
        let shown = filings.filter(|filing| filing.is_counted || self.whose.unit.is_some());
        let has_remote = !names_place(self.whose)
            && part != Some(Part::Stations)
            && !self.excluded().any(names_place)
            && (part != Some(Part::Rest) || self.excluded().any(|row| row.choice.is_some()));
        let remote = self.contests().filter(|_| has_remote);
        let remote = remote.map(|contest| if is_machine { &contest.remote_machine } else { &contest.remote_hand });
        shown.map(|filing| &filing.counts).chain(remote).map(Vec::as_slice).collect()
    }

    fn sum_counts(&self, is_wanted: impl Fn(usize) -> bool) -> u64 {
        let all = self.list_counts().into_iter().flat_map(|counts| counts.iter().enumerate());
        all.filter(|(choice, _)| is_wanted(*choice)).map(|(_, votes)| votes).sum()
    }

    fn votes(&self) -> u64 {
        let is_excluded = |choice| self.excluded().any(|row| row.choice == Some(choice));
        self.sum_counts(|choice| self.whose.choice.is_none_or(|own| own == choice) && !is_excluded(choice))
    }

    /// Returns whether the result has the hand counts of this unit, or this remote total.
    fn is_included(&self) -> bool {
        let is_counted = self.whose.unit.is_none() || self.units().all(|unit| unit.hand.is_counted);
        let has_counts = self.list_counts().iter().any(|counts| !counts.is_empty());
        is_counted && has_counts && !self.contests().any(|contest| contest.is_annulled)
    }

    fn is_struck(&self, choice: usize) -> bool {
        self.contests().any(|contest| contest.struck.contains(&choice))
    }

    /// Iterates over the votes of the candidates who are not struck off.
    fn list_running(&self) -> impl Iterator<Item = u64> {
        let running = (0..self.count.positions - 2).filter(|choice| !self.is_struck(*choice));
        running.map(|own| self.sum_counts(|choice| choice == own))
    }

    fn most_votes(&self) -> u64 {
        self.list_running().max().filter(|_| !self.contests().any(|contest| contest.is_annulled)).unwrap_or(0)
    }

    fn share(&self, choice: usize, base: u64) -> u64 {
        let is_invalid = choice + 1 == self.count.positions;
        let is_in_base = !self.is_struck(choice) && !(is_invalid && self.count.base == OwnBase::ValidVotes);
        let is_possible = self.list_running().all(|votes| votes <= base);
        if is_in_base && is_possible { divide(self.sum_counts(|other| other == choice), base) } else { 0 }
    }

    /// Returns the base that the counts themselves give.
    fn base_within(&self) -> u64 {
        let is_valid = |choice: usize| choice + 1 < self.count.positions && !self.is_struck(choice);
        self.sum_counts(|choice| self.count.base != OwnBase::ValidVotes || is_valid(choice))
    }

    fn base(&self) -> u64 {
        if self.count.base != OwnBase::Signatures || self.whose.is_machine || self.whose.station.is_some() {
            return self.base_within();
        }
        // A territory has no hidden ballots.
        let has_votes = |unit: &&OwnUnit| self.whose.territory.is_none() || !unit.hand.counts.is_empty();
        self.all_units().filter(|unit| unit.hand.is_counted).filter(has_votes).map(|unit| unit.signatures_in_base).sum()
    }

    fn roll(&self) -> u64 {
        self.sum(|unit| if unit.unit == 1 || self.whose.unit.is_some() { unit.roll } else { 0 })
    }

    /// Returns a constituency's voters wherever they voted, once that is public.
    fn count_by_home(&self) -> Option<u64> {
        let cell = self.whose.contest.filter(|_| !names_place(self.whose))? as usize - 1;
        self.all_units().map(|unit| Some(unit.voters_by_home.as_ref()?[cell])).sum()
    }

    fn count_without_roll(&self) -> u64 {
        self.sum(|unit| if unit.roll == 0 { unit.local_voters + unit.visitors } else { 0 })
    }

    /// Returns the voters that pages lead with.
    fn voters(&self) -> u64 {
        let identified = self.sum(|unit| unit.local_voters + unit.visitors);
        let counted = self.sum(|unit| unit.hand.is_counted.into());
        let is_complete = counted > 0 && counted == self.sum(|unit| unit.hand.is_due.into());
        match self.whose {
            Whose { unit: Some(_), .. } => identified,
            Whose { station: Some(_), .. } => self.sum(|unit| unit.local_voters),
            _ if !self.count.has_roll => self.legal_voters(),
            Whose { territory: Some(_), .. } if is_complete && self.count_without_roll() == 0 => self.legal_voters(),
            Whose { territory: Some(_), .. } => identified - self.count_without_roll(),
            _ => self.count_by_home().unwrap_or(identified),
        }
    }

    /// Returns the voters as the election's definition counts them.
    fn legal_voters(&self) -> u64 {
        let if_counted = |unit: &OwnUnit, voters| if unit.hand.is_counted { voters } else { 0 };
        if !self.count.has_roll {
            let remote = self.contests().filter(|_| !names_place(self.whose)).flat_map(|contest| &contest.remote_hand);
            self.sum(|unit| if_counted(unit, unit.local_voters)) + remote.sum::<u64>()
        } else if self.count.base == OwnBase::Signatures {
            self.all_units().map(|unit| if_counted(unit, unit.signatures_in_turnout)).sum()
        } else if self.count.contests.len() == 1 || self.whose.contest.is_none() {
            self.all_units().map(|unit| unit.local_voters + unit.visitors).sum()
        } else {
            self.count_by_home().unwrap_or_else(|| self.sum(|unit| unit.local_voters))
        }
    }
}
