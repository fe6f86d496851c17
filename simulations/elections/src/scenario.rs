//! The election of one seed: its law, its stations, and the party that is dishonest.

use crate::random::Random;
use std::fmt;
use tamga_ledger::record::UnitId;

/// The smallest number of ballots whose counts may be shown. All limits are small, so that stories reach them.
pub(crate) const CELL_MIN: u64 = 4;
/// The number of voters on each ordinary station's roll.
pub(crate) const ROLL: u32 = 14;
/// The offline allowance.
pub(crate) const ALLOWANCE: u32 = 2;
/// The ceiling on the voters of one unit.
pub(crate) const CEILING: u64 = 13;
pub(crate) const MEMBER_QUORUM: u32 = 2;

/// The total against which a majority is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum MajorityOf {
    /// The signatures on the voter lists, which each protocol states on a line.
    Signatures,
    AllBallots,
    ValidBallots,
}

/// The one party that signs whatever its keys allow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Party {
    Nobody,
    /// The commission with the registry. One other organisation cosigns unless it has a reason to refuse.
    Commission,
    Station(u32),
    /// Two of a station's five members, which is a member quorum.
    Minority(u32),
    Holder(u8),
    /// An observer organisation.
    Observer,
    /// The two organisations that count one unit for the paper audit.
    Board(UnitId),
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Scenario {
    /// The base of the majority in a presidential election. `None` is a parliamentary election, with two constituencies
    /// of two seats each.
    pub(crate) majority: Option<MajorityOf>,
    /// Whether a station without a constituency shows its counts.
    pub(crate) is_joined: bool,
    pub(crate) against_all_fails: bool,
    /// Whether the election fails if more than a third of the votes are annulled or struck.
    pub(crate) limits_cancelled: bool,
    /// The order that breaks ties, or `None` if lots do.
    pub(crate) filing_order: Option<[u32; 3]>,
    /// The number of ordinary stations. One more station serves only visitors.
    pub(crate) ordinary_stations: u32,
    /// The stations that also have a mobile box, which has no scanner.
    pub(crate) mobile_boxes: Vec<u32>,
    pub(crate) party: Party,
}

impl Scenario {
    pub(crate) fn generate(random: &mut Random) -> Self {
        use MajorityOf::{AllBallots, Signatures, ValidBallots};
        let majority = random.chance(70).then(|| random.pick(&[Signatures, Signatures, AllBallots, ValidBallots]));
        let ordinary_stations = random.between(if majority.is_some() { 2 } else { 4 }, 5) as u32;
        let mut scenario = Self {
            majority,
            is_joined: majority.is_some() && random.chance(85),
            against_all_fails: random.chance(30),
            limits_cancelled: random.chance(30),
            filing_order: random.chance(60).then_some([3, 1, 2]),
            ordinary_stations,
            mobile_boxes: (1..=2).filter(|_| random.chance(30)).collect(),
            party: Party::Nobody,
        };
        let station = random.between(1, ordinary_stations.into()) as u32;
        scenario.party = match random.pick_weighted(&[20, 30, 22, 9, 6, 4, 9]) {
            0 => Party::Nobody,
            1 => Party::Commission,
            2 => Party::Station(station),
            3 => Party::Minority(1),
            4 => Party::Holder(random.between(1, 3) as u8),
            5 => Party::Observer,
            _ => Party::Board(UnitId { station, unit: 1 }),
        };
        scenario
    }

    pub(crate) const fn constituencies(&self) -> u32 {
        if self.majority.is_some() { 1 } else { 2 }
    }

    pub(crate) const fn stations(&self) -> std::ops::RangeInclusive<u32> {
        1..=self.ordinary_stations + 1
    }

    pub(crate) fn units(&self) -> Vec<UnitId> {
        let units_of = |station| {
            (1..=1 + u32::from(self.mobile_boxes.contains(&station))).map(move |unit| UnitId { station, unit })
        };
        self.stations().flat_map(units_of).collect()
    }

    /// Returns the constituency of a station's own voters, or 0 for the station that serves only visitors.
    pub(crate) const fn constituency_of(&self, station: u32) -> u32 {
        if station > self.ordinary_stations { 0 } else { (station - 1) % self.constituencies() + 1 }
    }

    /// Returns the index of the cell that a station shows if it is large enough.
    pub(crate) fn shown_cell(&self, station: u32) -> Option<usize> {
        if self.is_joined { Some(0) } else { (self.constituency_of(station) as usize).checked_sub(1) }
    }

    /// Returns the number of seats on a station's commission.
    pub(crate) fn seats(&self, station: u32) -> u32 {
        if self.party == Party::Minority(station) { 5 } else { 3 }
    }

    /// Returns whether the dishonest party works at this station, and so knows its ballots.
    pub(crate) const fn has_insider(&self, station: u32) -> bool {
        matches!(self.party, Party::Station(own) | Party::Minority(own) if own == station)
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.majority {
            Some(MajorityOf::Signatures) => write!(f, "A presidential election with a majority of the signatures")?,
            Some(MajorityOf::AllBallots) => write!(f, "A presidential election with a majority of all ballots")?,
            Some(MajorityOf::ValidBallots) => write!(f, "A presidential election with a majority of valid ballots")?,
            None => write!(f, "A parliamentary election in two constituencies")?,
        }
        write!(f, ", at {} stations and one for visitors.", self.ordinary_stations)?;
        if self.against_all_fails {
            write!(f, " It fails if \"against all\" leads.")?;
        }
        if self.limits_cancelled {
            write!(f, " It fails if over a third of the votes are cancelled.")?;
        }
        match self.party {
            Party::Nobody => write!(f, " Everyone is honest."),
            Party::Commission => write!(f, " The commission is dishonest."),
            Party::Station(station) => write!(f, " Station {station} is dishonest."),
            Party::Minority(station) => write!(f, " Two of station {station}'s five members are dishonest."),
            Party::Holder(holder) => write!(f, " Holder {holder} is dishonest."),
            Party::Observer => write!(f, " An observer organisation is dishonest."),
            Party::Board(unit) => write!(f, " The audit board of unit {unit} is dishonest."),
        }
    }
}
