//! Gives a simulated election what real ones have and the shipped definitions lack, so that an output which confuses a
//! station's code with its number, or a ballot number with a position, shows it.

use std::collections::BTreeMap;
use tamga_author::author::DefinitionPlan;
use tamga_ledger::definition::{BallotNumbers, Definition, ExtraParts, StationLabel, Territory};
use tamga_ledger::kinds::{Constituency, Station};
use tamga_ledger::record::UnitId;

/// The only mobile box that is used. It has too few voters to show its counts.
pub const MOBILE_BOX: UnitId = UnitId { station: 2, unit: 2 };
/// A second box of the same station, which its members declare unused.
pub(crate) const UNUSED_BOX: UnitId = UnitId { unit: 3, ..MOBILE_BOX };
/// The number of voters, from the top of its station's roll, whom the mobile box would visit.
pub(crate) const HOUSEBOUND_VOTERS: u64 = 9;
/// The constituency that has two candidates with one name, and a candidate who withdraws.
pub(crate) const UNTIDY_CONSTITUENCY: u32 = 1;

/// A station has no scanner if its number is divisible by this value. Such a station counts its ballots only by hand.
const WITHOUT_SCANNER_EVERY: u32 = 12;
/// The buildings after which ordinary stations are named.
const BUILDINGS: [&str; 4] = ["Мектеп", "Маданият үйү", "Китепкана", "Спорт зал"];

/// Adds station codes, mobile boxes, a spare, ballot numbers and a namesake. `extra` must already have the territories.
pub(crate) fn make_untidy(plan: &mut DefinitionPlan, extra: &mut ExtraParts) {
    extra.station_labels = label_stations(&extra.territories);
    for station in &mut plan.stations {
        station.title = name_place(station);
        if station.number == MOBILE_BOX.station {
            station.units = vec![1, MOBILE_BOX.unit, UNUSED_BOX.unit];
        }
        if station.number.is_multiple_of(WITHOUT_SCANNER_EVERY) {
            extra.without_scanner.push(UnitId { station: station.number, unit: 1 });
        }
    }
    extra.without_scanner.extend([MOBILE_BOX, UNUSED_BOX]);
    add_spare(plan, extra);
    extra.without_scanner.sort_unstable();

    extra.ballot_numbers = plan.constituencies.iter().map(number_ballot).collect();
    plan.constituencies.iter_mut().filter(|one| one.number == UNTIDY_CONSTITUENCY).for_each(add_namesake);
}

/// Counts each territory's stations from 1, but skips a code that would equal the station's number.
fn label_stations(territories: &[Territory]) -> Vec<StationLabel> {
    let mut last_codes = BTreeMap::new();
    let mut labels = Vec::new();
    for territory in territories {
        let district = territory.title.ru.trim_end_matches(" район");
        let code: &mut u32 = last_codes.entry(district).or_default();
        for &station in &territory.stations {
            *code += if *code + 1 == station { 2 } else { 1 };
            labels.push(StationLabel::new(station, district.to_owned(), code.to_string(), 0));
        }
    }
    labels.sort_by_key(|label| label.station);
    labels
}

/// Returns a title without the shipped station's number, which people never see.
fn name_place(station: &Station) -> String {
    match station.title.split_once(" № ") {
        Some((kind, rest)) if station.constituency == 0 => kind.to_owned() + rest.trim_start_matches(char::is_numeric),
        _ => BUILDINGS[station.number as usize % BUILDINGS.len()].to_owned(),
    }
}

/// Appends a spare station beside the first one. It has neither a roll nor a scanner.
fn add_spare(plan: &mut DefinitionPlan, extra: &mut ExtraParts) {
    let Some(first) = plan.stations.first().cloned() else { return };
    let number = plan.stations.len() as u32 + 1;
    let code = format!("{}1", Definition::SPARE_PREFIX);
    for territory in extra.territories.iter_mut().filter(|territory| territory.stations.contains(&first.number)) {
        territory.stations.push(number);
    }
    plan.stations.push(Station { number, title: code.clone(), ..first });
    extra.station_labels.push(StationLabel::new(number, String::new(), code, 0));
    extra.without_scanner.push(UnitId { station: number, unit: 1 });
}

/// Numbers the candidates 2, 3, 5, 6, 8 and so on, as if others had withdrawn before the ballots were printed.
fn number_ballot(constituency: &Constituency) -> BallotNumbers {
    let numbers = constituency.candidates.iter().map(|candidate| candidate.position + candidate.position.div_ceil(2));
    BallotNumbers::new(constituency.number, numbers.collect())
}

/// Gives the first candidate's name to the last one of the same sex.
fn add_namesake(constituency: &mut Constituency) {
    let Some((first, others)) = constituency.candidates.split_first_mut() else { return };
    if let Some(namesake) = others.iter_mut().rfind(|other| other.sex == first.sex) {
        namesake.name_ky.clone_from(&first.name_ky);
        namesake.name_ru.clone_from(&first.name_ru);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blueprint::Blueprint;
    use crate::scale::Size;
    use crate::schedule::Schedule;
    use std::collections::BTreeSet;

    fn assert_untidy(definition: &Definition, size: &Size) {
        let (spare, labels) = definition.station_labels().split_last().unwrap();
        assert_eq!(labels.len(), size.stations() as usize);
        assert!(definition.is_spare(spare.station));
        let codes: Vec<u32> = labels.iter().map(|label| label.code.parse().unwrap()).collect();
        assert!(labels.iter().zip(&codes).all(|(label, code)| label.station != *code));
        assert!(codes.iter().all(|code| definition.station(*code).is_some()), "each code is another station's number");
        assert!(codes.iter().collect::<BTreeSet<_>>().len() < codes.len(), "codes repeat across districts");
        assert!(!labels.iter().any(|label| definition.stations()[&label.station].title.contains(char::is_numeric)));
        assert!(definition.territories().iter().any(|territory| !territory.is_region()));
        assert!(definition.has_unit(MOBILE_BOX) && !definition.has_scanner(MOBILE_BOX));

        let candidates = &definition.constituency(UNTIDY_CONSTITUENCY).unwrap().candidates;
        let numbers = candidates.iter().map(|one| definition.ballot_number(UNTIDY_CONSTITUENCY, one.position));
        assert_eq!(numbers.take(5).collect::<Vec<_>>(), [2, 3, 5, 6, 8]);
        assert_eq!(candidates.iter().filter(|one| one.name_ru == candidates[0].name_ru).count(), 2);
    }

    #[test]
    fn both_elections_are_untidy_at_any_scale() {
        for scale in [0.0005, 0.1, 1.0] {
            let size = Size::at(scale).unwrap();
            let schedule = Schedule::new(&size, 1_000, 500.0, 100);
            assert_untidy(&Blueprint::parliament(&size, &schedule).unwrap().definition, &size);
            assert_untidy(&Blueprint::president(&size, &schedule).unwrap().definition, &size);
        }
    }
}
