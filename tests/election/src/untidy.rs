//! Makes a test election as untidy as a real one, so that a program which confuses two kinds of number fails.
//!
//! | station | code | territory | | position | ballot number | name |
//! |---|---|---|---|---|---|---|
//! | 1 | North/2 | Kemin, in Chui | | 1 | 2 | Асанов |
//! | 2 | North/4 | Chui | | 2 | 3 | Ким |
//! | 3 | South/2 | Naryn | | 3 | 7 | Ким, who withdraws |
//! | 4 | South/1 | Naryn | | 4 | 9 | as in the plan |
//! | 5, 6, 7 … | East-1/2, East-1/3, East-2/2 … | Naryn | | | | |
//!
//! A plan derives all this from its stations and candidates, and keeps whatever the test has set itself.

use crate::planned::legal_act;
use crate::{World, title};
use tamga_ledger::definition::{BallotNumbers, ExtraParts, StationLabel, Territory};
use tamga_ledger::kinds::{ActEffect, Constituency, Issuer};
use tamga_ledger::record::Scope;
use tamga_ledger::verdict::Verdict;

/// The first rules version that has labels. Plans under older versions are always plain.
const FIRST_RULES_VERSION: u32 = 6;
const NAMES: [&str; 3] = ["Асанов", "Ким", "Ким"];

/// The untidy features of a plan. Only switch one off if the test is about an election without it.
#[derive(Debug, Clone, Copy)]
pub struct Untidiness {
    /// Whether there are station codes, nested territories, ballot numbers with gaps, and two candidates with one name.
    pub has_labels: bool,
    /// The constituency and position of the candidate who withdraws. A constituency beyond the last means the last.
    pub withdrawn: Option<(u32, u32)>,
    /// Whether the last ordinary station has a mobile box, and station 4 has no scanner. This needs a roll.
    pub has_hand_counts: bool,
    /// The number of spare stations, which follow the others. Only a ledger of protocols reserves any.
    pub spares: u32,
}

impl Untidiness {
    pub const ALL: Self = Self { has_labels: true, withdrawn: Some((2, 3)), has_hand_counts: true, spares: 1 };
    pub const NONE: Self = Self { has_labels: false, withdrawn: None, has_hand_counts: false, spares: 0 };

    /// Returns the features that an election under these rules and with these parts can have.
    pub(crate) fn restrict(self, rules: u32, extra: &ExtraParts) -> Self {
        if rules < FIRST_RULES_VERSION {
            return Self::NONE;
        }
        let is_official = extra.parallel.is_none();
        Self {
            has_labels: self.has_labels,
            withdrawn: self.withdrawn.filter(|_| is_official && elects_people(extra)),
            has_hand_counts: self.has_hand_counts && is_official && extra.protocols_only.is_none(),
            spares: if extra.protocols_only.is_some() { self.spares } else { 0 },
        }
    }
}

/// Returns whether the ballot has candidates, as opposed to lists or answers, and reserves no seats.
fn elects_people(extra: &ExtraParts) -> bool {
    extra.counting_rules.iter().all(|rule| ["plurality", "majority"].contains(&rule.name.as_str()))
}

/// Returns a station's label. Its code is never its own number, but that of another station.
pub fn label_station(station: u32, electorate: u32) -> StationLabel {
    let (district, code) = match station {
        1 => ("North".to_owned(), 2),
        2 => ("North".to_owned(), 4),
        3 => ("South".to_owned(), 2),
        4 => ("South".to_owned(), 1),
        _ => (format!("East-{}", station.saturating_sub(3) / 2), 3 - station % 2),
    };
    StationLabel::new(station, district, code.to_string(), electorate)
}

/// Returns what people type and read for a station, such as `North/2`.
pub fn station_code(station: u32) -> String {
    let StationLabel { district, code, .. } = label_station(station, 0);
    format!("{district}/{code}")
}

/// Returns the number that the ballot prints beside the candidate at `position`.
pub const fn ballot_number(position: u32) -> u32 {
    if position <= 2 { position + 1 } else { 2 * position + 1 }
}

/// Adds the labels, territories and ballot numbers that `extra` lacks. Also names the first candidates, unless the test
/// has changed their Russian names from `placeholder`.
pub fn add_labels(
    extra: &mut ExtraParts,
    stations: &[(u32, u8, u32)],
    constituencies: &mut [Constituency],
    placeholder: fn(u32) -> String,
) {
    let stations: Vec<u32> = stations.iter().map(|(number, ..)| *number).collect();
    if extra.station_labels.is_empty() {
        extra.station_labels = stations.iter().map(|station| label_station(*station, 0)).collect();
    }
    if extra.territories.is_empty() {
        extra.territories = divide_into_territories(&stations);
    }
    if extra.ballot_numbers.is_empty() {
        let number_ballot = |one: &Constituency| {
            BallotNumbers::new(one.number, (1..=one.candidates.len() as u32).map(ballot_number).collect())
        };
        extra.ballot_numbers = constituencies.iter().map(number_ballot).collect();
    }
    if elects_people(extra) {
        for (candidate, name) in constituencies.iter_mut().flat_map(|one| one.candidates.iter_mut().zip(NAMES)) {
            if candidate.name_ru == placeholder(candidate.position) {
                name.clone_into(&mut candidate.name_ky);
                name.clone_into(&mut candidate.name_ru);
            }
        }
    }
}

/// Puts the first station into a district, the second directly into that district's region, and the rest into another
/// region.
fn divide_into_territories(stations: &[u32]) -> Vec<Territory> {
    let (north, south) = stations.split_at(stations.len().min(2));
    let mut territories = vec![
        Territory::new(1, 0, title("Chui"), north[1..].to_vec()),
        Territory::new(2, 1, title("Kemin"), north[..1].to_vec()),
    ];
    territories.extend((!south.is_empty()).then(|| Territory::new(3, 0, title("Naryn"), south.to_vec())));
    territories
}

impl World {
    /// Has a quorum record the withdrawal, unless the ballot is too short to have that position.
    pub(crate) fn record_withdrawal(&mut self, untidiness: Untidiness) {
        let Some((constituency, position)) = untidiness.withdrawn else { return };
        let all = self.state.definition().constituencies();
        let constituency = &all[all.len().min(constituency as usize) - 1];
        if position as usize <= constituency.candidates.len() {
            let scope = Scope::Constituency(constituency.number);
            let act = legal_act("W-1", Issuer::Candidate, ActEffect::Withdraw { position });
            assert_eq!(self.by_organisations(&[1, 2, 3], scope, &act), Verdict::Accepted(vec![]));
        }
    }
}
