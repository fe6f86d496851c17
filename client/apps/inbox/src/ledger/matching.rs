//! Matches the inbox's stations and candidates to the ledger's. The two lists are typed by different people, and a vote
//! filed under the wrong candidate would accuse an honest station.

use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{Candidate, Form};
use tamga_ledger::record::UnitId;
use tamga_words::spelling::same_heading;

/// The reason why a unit's copy does not fit the ledger.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("mismatch")]
#[allow(missing_docs, reason = "the messages describe the variants")]
pub enum Mismatch {
    #[error("the ledger has no such station or unit")]
    UnknownUnit,
    #[error("the ledger has station {station} in this station's place; create the inbox from the ledger's definition")]
    OtherStation { station: String },
    #[error("the ballot has {inbox} candidates in the inbox and {ledger} on the ledger")]
    BallotLength { inbox: usize, ledger: usize },
    #[error("the ledger's candidate {name} matches no candidate in the inbox, or several")]
    Candidate { name: String },
}

/// For each of the ledger's ballot positions, the index of the inbox's count. It is empty if the ledger shows no counts
/// for the station.
type Positions = Vec<usize>;

/// Translates the inbox's counts into the ledger's ballot order.
pub(super) struct BallotMatcher<'a> {
    own: &'a Definition,
    ledger: &'a Definition,
    stations: StationIndex<'a>,
    /// The outcome for each pair of the inbox's and the ledger's constituency.
    ballots: BTreeMap<(u32, u32), Result<Positions, Mismatch>>,
}

impl<'a> BallotMatcher<'a> {
    pub(super) fn new(own: &'a Definition, ledger: &'a Definition) -> Self {
        Self { own, ledger, stations: StationIndex::new(ledger), ballots: BTreeMap::new() }
    }

    pub(super) fn find_positions(&mut self, unit: UnitId) -> Result<Positions, Mismatch> {
        if !self.ledger.has_unit(unit) {
            return Err(Mismatch::UnknownUnit);
        }
        // Records carry the number, so both lists must give it to the same code.
        let station = self.ledger.station_code(unit.station);
        let code = self.own.station_code(unit.station);
        if code != station && self.stations.find(&code) != Ok(unit.station) {
            return Err(Mismatch::OtherStation { station });
        }
        let own = self.own.shown_constituency(unit.station);
        let shown = self.ledger.shown_constituency(unit.station);
        let Some(ballot) = self.ledger.constituency(shown) else { return Ok(Vec::new()) };
        let candidates = self.own.constituency(own).map_or(&[][..], |own| &own.candidates);
        self.ballots.entry((own, shown)).or_insert_with(|| match_ballot(candidates, &ballot.candidates)).clone()
    }
}

/// Returns whether the ledger has the inbox's form. Another form may use the same line codes for other figures.
pub(super) fn has_form(ledger: &Definition, form: &Form) -> bool {
    let codes = |form: &Form| form.lines.iter().map(|line| line.code.clone()).collect::<Vec<_>>();
    ledger.form(&form.code, form.version).is_some_and(|known| codes(known) == codes(form))
}

/// Matches candidates by name. Namesakes can only be matched if both ballots have the same order.
fn match_ballot(own: &[Candidate], ledger: &[Candidate]) -> Result<Positions, Mismatch> {
    if own.len() != ledger.len() {
        return Err(Mismatch::BallotLength { inbox: own.len(), ledger: ledger.len() });
    }
    let has_same_order = own.iter().zip(ledger).all(|(one, other)| is_same_person(one, other));
    let mut taken = BTreeSet::new();
    let mut positions = Vec::new();
    for (position, candidate) in ledger.iter().enumerate() {
        let found: Vec<usize> = (0..own.len()).filter(|index| is_same_person(&own[*index], candidate)).collect();
        match found[..] {
            _ if has_same_order => positions.push(position),
            [index] if taken.insert(index) => positions.push(index),
            _ => return Err(Mismatch::Candidate { name: candidate.name_ru.clone() }),
        }
    }
    // "Against all" and the invalid ballots follow the candidates.
    positions.extend([own.len(), own.len() + 1]);
    Ok(positions)
}

/// Compares names in either language. One of them may lack its last words, such as the patronymic.
fn is_same_person(one: &Candidate, other: &Candidate) -> bool {
    let is_same = |one: &str, other: &str| {
        one.split_whitespace().map(same_heading).zip(other.split_whitespace().map(same_heading)).all(|(a, b)| a == b)
    };
    [&one.name_ky, &one.name_ru].iter().any(|name| is_same(name, &other.name_ky) || is_same(name, &other.name_ru))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inbox::read_plan;
    use crate::tests::codes::coded_files;
    use crate::tests::presidential_files;
    use tamga_ledger::kinds::Sex;

    fn match_names(own: &[&str], ledger: &[&str]) -> Result<Positions, Mismatch> {
        let ballot = |names: &[&str]| -> Vec<Candidate> {
            let candidate = |(name, position): (&&str, u32)| Candidate {
                position,
                name_ky: (*name).to_owned(),
                name_ru: (*name).to_owned(),
                sex: Sex::Male.code(),
            };
            names.iter().zip(1..).map(candidate).collect()
        };
        match_ballot(&ballot(own), &ballot(ledger))
    }

    #[test]
    fn copy_is_not_filed_under_a_number_that_the_ledger_gives_another_code() {
        let [own, ledger] = [presidential_files(), coded_files()].map(|files| read_plan(&files).unwrap());
        let mut matcher = BallotMatcher::new(own.definition(), ledger.definition());
        let mut find = |station| matcher.find_positions(UnitId { station, unit: 1 });
        assert_eq!(find(102), Err(Mismatch::OtherStation { station: "North/7".to_owned() }));
        assert!(find(103).is_ok());
    }

    #[test]
    fn candidates_are_matched_by_name_in_any_order() {
        let own = ["бекова айгул", "Исаков", "Асанов Азамат"];
        let ledger = ["Асанов Азамат Асанович", "Бекова Айгүл", "Исаков Данияр"];
        assert_eq!(match_names(&own, &ledger), Ok(vec![2, 0, 1, 3, 4]));
    }

    #[test]
    fn namesakes_match_only_in_the_same_order() {
        let ledger = ["Асанов Азамат", "Асанов Бакыт", "Бекова Айгүл"];
        assert_eq!(match_names(&["Асанов", "Асанов", "Бекова"], &ledger), Ok(vec![0, 1, 2, 3, 4]));
        let ambiguous = Err(Mismatch::Candidate { name: ledger[0].to_owned() });
        assert_eq!(match_names(&["Бекова", "Асанов", "Асанов"], &ledger), ambiguous);
    }

    #[test]
    fn another_ballot_is_rejected() {
        let ledger = ["Асанов Азамат", "Асанов Бакыт"];
        assert_eq!(match_names(&["Асанов"], &ledger), Err(Mismatch::BallotLength { inbox: 1, ledger: 2 }));
        let unmatched = Err(Mismatch::Candidate { name: ledger[1].to_owned() });
        assert_eq!(match_names(&["Асанов", "Бекова"], &ledger), unmatched);
    }
}
