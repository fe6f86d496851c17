//! The name of each figure, and its value by the simulator's own count. Shares are in hundredths of a per cent.

use super::board::type_votes;
use super::margins::{count_leaders_votes, find_margin};
use super::truth::{Place, Truth, divide};
use std::fmt;
use std::rc::Rc;
use tamga_election_simulator::{OwnBase, OwnUnit};
use tamga_ledger::state::UnitStatus;

/// The names that the first 40 seeds must all meet.
pub(super) const NAMES: &str = "votes station-votes remote-votes other-ballots protocol included share part-share base \
    majority half whole top-share most-votes rank running margin lead above-majority below-majority ballot-number \
    hidden-ballots votes-before annulled-ballots annulled-in-total annulled-stations recounted-stations \
    annulled-voters counted due roll voters local-voters remote-voters visitors turnout legal-voters legal-turnout \
    admitted admitted-turnout opened closed stations seats typed units-frozen units-drawn units-counted piles \
    piles-counted frozen-ballots draws discrepancies risk risk-limit stake contests-audited units-for-board \
    units-elsewhere";

/// A number that an output shows.
pub(super) struct Figure<'a> {
    pub(super) name: &'a str,
    pub(super) whose: &'a Whose,
    /// `None` is a dash or an empty cell.
    pub(super) shown: Option<u64>,
}

/// Whose figure it is. `ledger/support/labels/src/marks.rs` explains the parts.
#[derive(Debug, Clone, Default)]
pub(super) struct Whose {
    pub(super) contest: Option<u32>,
    pub(super) territory: Option<u32>,
    pub(super) station: Option<u32>,
    pub(super) unit: Option<u32>,
    pub(super) choice: Option<usize>,
    /// The choice with which a sentence compares `choice`.
    pub(super) rival: Option<usize>,
    pub(super) line: Option<usize>,
    pub(super) is_machine: bool,
    pub(super) part: Option<Part>,
    pub(super) table: Option<Rc<TableMarks>>,
}

/// The marks of the table that a figure is in.
#[derive(Debug)]
pub(super) struct TableMarks {
    pub(super) rows: Vec<Whose>,
    /// The choices that have a column.
    pub(super) columns: Vec<usize>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    Remote,
    Stations,
    Rest,
}

impl Whose {
    /// Adds the parts in the value of a `data-whose`.
    pub(super) fn add_marks(&mut self, marks: &str) {
        for mark in marks.split_terminator(' ') {
            match mark.split_once(':').unwrap() {
                ("contest", number) => self.contest = number.parse().ok(),
                ("territory", number) => self.territory = number.parse().ok(),
                ("station", number) => self.station = number.parse().ok(),
                ("unit", number) => self.unit = number.parse().ok(),
                ("choice", index) => self.choice = index.parse().ok(),
                ("line", index) => self.line = index.parse().ok(),
                ("count", basis) => self.is_machine = basis == "machine",
                ("part", "remote") => self.part = Some(Part::Remote),
                ("part", "stations") => self.part = Some(Part::Stations),
                ("part", "rest") => self.part = Some(Part::Rest),
                _ => panic!("unknown mark {mark}"),
            }
        }
    }

    pub(super) fn from_marks(marks: &str) -> Self {
        let mut whose = Self::default();
        whose.add_marks(marks);
        whose
    }
}

impl fmt::Display for Whose {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { contest, territory, station, unit, choice, line, is_machine, part, .. } = self;
        let places = [("contest", contest), ("territory", territory), ("station", station), ("unit", unit)];
        for (name, number) in places.into_iter().filter_map(|(name, number)| Some((name, (*number)?))) {
            write!(f, "{name}:{number} ")?;
        }
        let count = if *is_machine { "machine" } else { "hand" };
        write!(f, "choice:{choice:?} line:{line:?} part:{part:?} count:{count}")
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) enum RightValue {
    /// A dash also stands for 0, and for a share that does not exist.
    Exactly(u64),
    ExactlyOrDash(u64),
    /// The simulator only knows these limits.
    Between(u64, u64),
    /// The number is no figure, or comes from a method that the simulator does not repeat.
    Anything,
}

impl RightValue {
    pub(super) fn allows(self, shown: Option<u64>) -> bool {
        match self {
            Self::Exactly(value) => shown.unwrap_or(0) == value,
            Self::ExactlyOrDash(value) => shown.is_none_or(|shown| shown == value),
            Self::Between(fewest, most) => (fewest..=most).contains(&shown.unwrap_or(0)),
            Self::Anything => true,
        }
    }
}

/// Returns the right value of a figure.
pub(super) fn find(truth: &Truth<'_>, name: &str, whose: &Whose) -> RightValue {
    let place = Place { truth, whose };
    find_votes(place, name)
        .or_else(|| find_limit(place, name))
        .or_else(|| find_progress(place, name).or_else(|| find_effect(place, name)).map(RightValue::Exactly))
        .or_else(|| truth.audit.find(name, whose))
        .unwrap_or_else(|| panic!("the simulator cannot count the figure \"{name}\""))
}

/// Returns the figures that follow from the votes, and those of the ballot paper.
fn find_votes(place: Place<'_>, name: &str) -> Option<RightValue> {
    let Place { truth, whose } = place;
    let definition = truth.state().definition();
    let in_part = |part| Place { truth, whose: &Whose { part: Some(part), ..whose.clone() } }.votes();
    Some(RightValue::Exactly(match name {
        "votes" => place.votes(),
        "share" | "part-share" => {
            let choice = whose.choice.unwrap();
            let share = place.share(choice, if name == "share" { place.base() } else { place.base_within() });
            if choice + 1 == truth.count.positions {
                return Some(RightValue::ExactlyOrDash(share));
            }
            share
        }
        "station-votes" => in_part(Part::Stations),
        "remote-votes" => in_part(Part::Remote),
        "other-ballots" => place.sum_counts(|choice| !whose.table.as_ref().unwrap().columns.contains(&choice)),
        "protocol" => match whose.line {
            Some(index) => return Some(RightValue::ExactlyOrDash(place.sum_line(index))),
            None => place.votes(),
        },
        "hidden-ballots" => place.count_hidden(None),
        "hidden-cell" => place.count_hidden(whose.contest),
        "included" => place.is_included().into(),
        "base" => place.base(),
        "majority" => place.base() / 2 + 1,
        "half" => 5_000,
        "whole" => 10_000,
        "top-share" => divide(place.most_votes(), place.base()),
        "most-votes" => place.most_votes(),
        "rank" => 1 + place.list_running().iter().filter(|votes| **votes > place.votes()).count() as u64,
        "running" => place.list_running().len() as u64,
        "margin" => find_margin(place),
        "lead" => place.votes().wrapping_sub(place.totals()[whose.rival.unwrap()]),
        "above-majority" => count_leaders_votes(place).wrapping_sub(place.base() / 2 + 1),
        "below-majority" => (place.base() / 2 + 1).wrapping_sub(count_leaders_votes(place)),
        "ballot-number" => definition.ballot_number(whose.contest.unwrap(), whose.choice.unwrap() as u32 + 1).into(),
        "seats" => count_seats(place),
        "same-sex-max" => definition.seat_rule().unwrap().same_sex_max.into(),
        // The figures that were typed into an audit board's form.
        "typed" => match whose.choice {
            Some(choice) => type_votes(whose.contest.unwrap(), choice),
            None => (0..truth.count.positions).map(|choice| type_votes(1, choice)).sum(),
        },
        _ => return None,
    }))
}

fn count_seats(place: Place<'_>) -> u64 {
    let all = place.truth.state().definition().constituencies().iter();
    all.filter(|one| place.whose.contest.is_none_or(|own| own == one.number)).map(|one| u64::from(one.seats)).sum()
}

/// Returns the numbers of voters, stations and protocols.
fn find_progress(place: Place<'_>, name: &str) -> Option<u64> {
    let truth = place.truth;
    let count_halls = |is_counted: fn(UnitStatus) -> bool| {
        let status = |unit: &OwnUnit| truth.find_recorded(unit).map_or(UnitStatus::NotOpened, |one| one.status);
        place.count_units(|unit| unit.unit == 1 && is_counted(status(unit)))
    };
    Some(match name {
        "counted" => place.count_units(|unit| unit.hand.is_counted),
        "due" => place.count_units(|unit| place.filing(unit).is_due),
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
        "admitted" => place.admitted(),
        "admitted-turnout" => divide(place.admitted(), place.roll()),
        "stations" => place.count_stations(|unit| !truth.state().is_unused_spare(unit.station)),
        "opened" => count_halls(|status| status != UnitStatus::NotOpened),
        "closed" => count_halls(|status| status == UnitStatus::Closed),
        "contests" => truth.count.contests.len() as u64,
        _ => return None,
    })
}

/// Returns the figures that say what legal acts have done.
fn find_effect(place: Place<'_>, name: &str) -> Option<u64> {
    let count = place.truth.count;
    let is_void = |unit: &OwnUnit| {
        let contest = (unit.contest as usize).checked_sub(1).map(|index| &count.contests[index]);
        unit.is_annulled || contest.is_some_and(|contest| contest.is_annulled)
    };
    Some(match name {
        "annulled-stations" => place.count_stations(|unit| unit.is_annulled),
        "recounted-stations" => place.count_stations(|unit| unit.awaits_recount && !is_void(unit)),
        "annulled-ballots" => place.count_annulled_votes(),
        "votes-before" => place.votes() + place.count_annulled_votes(),
        "annulled-in-total" => place.contests().iter().map(|contest| contest.annulled_in_total).sum(),
        "annulled-voters" if count.base == OwnBase::Signatures => 0,
        "annulled-voters" => {
            place.all_units().filter(|unit| unit.is_annulled).map(|unit| place.count_own_voters(unit)).sum()
        }
        "contests-held" => count.contests.iter().filter(|contest| !contest.is_annulled).count() as u64,
        _ => return None,
    })
}

/// Returns the figures of which the simulator knows a limit at most.
fn find_limit(place: Place<'_>, name: &str) -> Option<RightValue> {
    let count = place.truth.count;
    let most = match name {
        // A scanner with too few ballots has reported without showing counts.
        "counted" if place.whose.is_machine => place.count_units(|unit| unit.machine.is_due),
        "earlier" | "earlier-turnout" => 10_000,
        "earlier-voters" => place.admitted(),
        "seats-won" => count_seats(place),
        "some-units" => count.units.len() as u64,
        "some-stations" => place.count_stations(|_| true),
        "some-contests" => count.contests.len() as u64,
        // The console's copy of the ledger may have one more entry.
        "entry" => place.truth.state().size().get() + 1,
        "code" | "recorded" | "bound" | "assessed" | "calculated" => return Some(RightValue::Anything),
        _ => return None,
    };
    Some(RightValue::Between(0, most))
}
