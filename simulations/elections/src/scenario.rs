//! The election of one seed: its law, its stations, and the party that is dishonest.

use crate::random::Random;
use crate::story::{AGAINST_ALL, Counts, INVALID};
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
/// The women on each ballot. One sex cannot take all of a constituency's seats.
pub(crate) const WOMEN: [u32; 2] = [2, 4];

/// An order of the candidates. Those who are not on the ballot are ignored.
pub(crate) type Order = [u32; 5];

/// The total against which a majority is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum MajorityOf {
    /// The signatures on the voter lists, which each protocol states on a line.
    Signatures,
    AllBallots,
    ValidBallots,
}

/// A counting rule that the definition names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Rule {
    Plurality,
    Majority,
    /// Only one seat is open to men.
    ReservedSeats,
    /// Position 1 needs more than half of the valid ballots, and half of the electorate must vote.
    Referendum,
    Lists(ListRule),
}

/// Closed lists, with a threshold of a fifth of the valid ballots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct ListRule {
    /// Whether seats go by D'Hondt's method, instead of by largest remainder.
    pub(crate) is_dhondt: bool,
    /// Whether the threshold applies to both constituencies together.
    pub(crate) is_national: bool,
    /// The most seats that one list may take in a constituency.
    pub(crate) cap: Option<u32>,
}

impl Rule {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Plurality => "plurality",
            Self::Majority => "majority",
            Self::ReservedSeats => "reserved-seats",
            Self::Referendum => "referendum",
            Self::Lists(_) => "closed-lists",
        }
    }

    pub(crate) const fn cap(self) -> Option<u32> {
        if let Self::Lists(rule) = self { rule.cap } else { None }
    }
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
    /// The majority's base in a presidential election. `None` is a parliamentary election in two constituencies.
    pub(crate) majority: Option<MajorityOf>,
    /// Whether this parliamentary election has five candidates for three seats, instead of three for two.
    pub(crate) is_large: bool,
    /// Whether this is the second round of a presidential election, in which the most votes win.
    pub(crate) is_second_round: bool,
    /// Whether a station without a constituency shows its counts.
    pub(crate) is_joined: bool,
    pub(crate) against_all_fails: bool,
    /// Whether the election fails if more than a third of the votes are annulled or struck.
    pub(crate) limits_cancelled: bool,
    /// The order that breaks ties, or `None` if lots do.
    pub(crate) filing_order: Option<Order>,
    /// The number of ordinary stations. The remaining ones serve only visitors.
    pub(crate) ordinary_stations: u32,
    /// The stations that also have a mobile box, which has no scanner.
    pub(crate) mobile_boxes: Vec<u32>,
    /// An ordinary station whose roll is not on the ledger, so that it serves its own voters on paper.
    pub(crate) without_roll: Option<u32>,
    /// A mobile box that enrols no computer, and that its station declares unused.
    pub(crate) spare_box: Option<UnitId>,
    /// Whether this is a ledger of protocols, which has no rolls and no station keys.
    pub(crate) is_publication: bool,
    pub(crate) rule: Option<Rule>,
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
            filing_order: random.chance(60).then_some([3, 5, 1, 2, 4]),
            ordinary_stations,
            mobile_boxes: (1..=2).filter(|_| random.chance(30)).collect(),
            is_large: false,
            is_second_round: false,
            without_roll: None,
            spare_box: None,
            is_publication: false,
            rule: None,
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

    pub(crate) fn generate_publication(random: &mut Random) -> Self {
        let lists = Rule::Lists(ListRule { is_dhondt: random.chance(50), is_national: random.chance(50), cap: None });
        let rules = [Rule::Plurality, Rule::Majority, Rule::ReservedSeats, Rule::Referendum, lists, lists, lists];
        let rule = random.chance(85).then(|| random.pick(&rules));
        let official = Self::generate(random);
        let majority = match rule {
            // A remote total has no signatures.
            None => official.majority.map(|_| MajorityOf::AllBallots),
            Some(Rule::Majority | Rule::Referendum) => Some(MajorityOf::ValidBallots),
            Some(_) => None,
        };
        Self {
            majority,
            is_large: majority.is_none() && random.chance(60),
            is_joined: false,
            ordinary_stations: if majority.is_some() { 3 } else { 4 },
            mobile_boxes: Vec::new(),
            is_publication: true,
            rule,
            party: random.pick(&[Party::Nobody, Party::Commission, Party::Commission, Party::Observer]),
            ..official
        }
    }

    /// Sometimes keeps each list from taking all the seats.
    pub(crate) fn draw_cap(&mut self, random: &mut Random) {
        let cap = random.chance(50).then(|| random.between(1, self.mandates().max(2) as u64 - 1) as u32);
        if let Some(Rule::Lists(rule)) = &mut self.rule {
            rule.cap = cap;
        }
    }

    /// Sometimes enlarges the election, or gives it a unit that earlier rules versions do not protect.
    pub(crate) fn vary(&mut self, random: &mut Random, rules: u32) {
        if self.majority.is_none() && random.chance(70) {
            self.is_large = true;
            self.ordinary_stations = 8;
        } else if rules >= 6 && self.party == Party::Commission && self.mobile_boxes.contains(&1) && random.chance(60) {
            self.spare_box = Some(UnitId { station: 1, unit: 2 });
        } else if rules >= 6 && random.chance(15) {
            self.without_roll = Some(2);
        }
    }

    pub(crate) fn to_second_round(&self) -> Self {
        Self { is_second_round: true, majority: Some(MajorityOf::AllBallots), ..self.clone() }
    }

    pub(crate) const fn candidates(&self) -> usize {
        match (self.is_second_round, self.is_large) {
            (true, _) => 2,
            (_, false) => 3,
            (_, true) => 5,
        }
    }

    /// Returns the number of seats in each constituency.
    pub(crate) const fn mandates(&self) -> usize {
        match (self.majority, self.is_large) {
            (Some(_), _) => 1,
            (_, false) => 2,
            (_, true) => 3,
        }
    }

    /// Returns the indexes into [`Counts`] that the ballot has.
    pub(crate) fn positions(&self) -> Vec<usize> {
        (0..self.candidates()).chain([AGAINST_ALL, INVALID]).collect()
    }

    /// Returns the counts as a record lists them.
    pub(crate) fn list_counts(&self, counts: &Counts) -> Vec<u64> {
        [&counts[..self.candidates()], &counts[AGAINST_ALL..]].concat()
    }

    /// Returns the order as a record lists it.
    pub(crate) fn list_order(&self, order: Order) -> Vec<u32> {
        order.into_iter().filter(|candidate| *candidate as usize <= self.candidates()).collect()
    }

    pub(crate) const fn constituencies(&self) -> u32 {
        if self.majority.is_some() { 1 } else { 2 }
    }

    pub(crate) const fn stations(&self) -> std::ops::RangeInclusive<u32> {
        let for_visitors = match (self.is_publication, self.is_large) {
            (true, _) => 0,
            (_, false) => 1,
            (_, true) => 4,
        };
        1..=self.ordinary_stations + for_visitors
    }

    pub(crate) fn units(&self) -> Vec<UnitId> {
        let units_of = |station| {
            (1..=1 + u32::from(self.mobile_boxes.contains(&station))).map(move |unit| UnitId { station, unit })
        };
        self.stations().flat_map(units_of).collect()
    }

    /// Returns the constituency of a station's own voters, or 0 for a station that serves only visitors.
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
            None => write!(f, "A parliamentary election in two constituencies of {} seats", self.mandates())?,
        }
        let for_visitors = self.stations().end() - self.ordinary_stations;
        write!(f, ", at {} stations and {for_visitors} for visitors.", self.ordinary_stations)?;
        if self.is_publication {
            write!(f, " The ledger holds only protocols.")?;
        }
        if let Some(rule) = self.rule {
            write!(f, " The counting rule is {rule:?}.")?;
        }
        if let Some(station) = self.without_roll {
            write!(f, " Station {station} has no roll.")?;
        }
        if let Some(unit) = self.spare_box {
            write!(f, " Unit {unit:?} is unused, and has no computer.")?;
        }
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
            Party::Board(unit) => write!(f, " The audit board of unit {unit:?} is dishonest."),
        }
    }
}
