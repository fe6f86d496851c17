//! Makes an election as untidy as a real one, so that an output which confuses two kinds of number shows it.

use crate::scenario::{MajorityOf, ROLL, Rule, Scenario};
use tamga_ledger::definition::{BallotNumbers, Base, StationLabel, Territory};
use tamga_ledger::kinds::Constituency;
use tamga_test_election::founding::title;
use tamga_test_election::planned::Plan4;

/// Adds nested territories, station codes that repeat in each district, and ballot numbers with gaps.
pub(crate) fn make_untidy(scenario: &Scenario, plan: &mut Plan4) {
    plan.extra.territories = vec![
        Territory::new(1, 0, title("North"), vec![1]),
        Territory::new(2, 1, title("Lakeside"), vec![2]),
        Territory::new(3, 0, title("South"), scenario.stations().skip(2).collect()),
    ];
    let electorate = if scenario.is_publication { ROLL } else { 0 };
    let label = |station| {
        let (district, code) = label_station(station);
        StationLabel::new(station, district, code, electorate)
    };
    plan.extra.station_labels = scenario.stations().map(label).collect();
    if scenario.rule != Some(Rule::Referendum) {
        let numbers = |number| BallotNumbers::new(number, [2, 3, 7, 8, 11][..scenario.candidates()].to_vec());
        plan.extra.ballot_numbers = (1..=scenario.constituencies()).map(numbers).collect();
    }
    if scenario.majority == Some(MajorityOf::Signatures) {
        plan.choices().turnout_base = Base::Line("1".to_owned());
    }
}

/// Names a constituency and its candidates. The first and the third have one name, unless they are lists, which a
/// national threshold tells apart by their names.
pub(crate) fn name_ballot(scenario: &Scenario, constituency: &mut Constituency) {
    constituency.title = title(&format!("Constituency {}", constituency.number));
    let third = if matches!(scenario.rule, Some(Rule::Lists(_))) { "Ким" } else { "Асанов" };
    for (candidate, name) in constituency.candidates.iter_mut().zip(["Асанов", "Бекова", third, "Осмонова", "Исаков"])
    {
        candidate.name_ky = name.to_owned();
        candidate.name_ru = name.to_owned();
    }
}

/// Returns a station's district and its code there.
pub(crate) fn label_station(station: u32) -> (String, String) {
    (format!("D{}", station.div_ceil(2)), (station % 2 + 1).to_string())
}

/// Returns the name by which people know a station.
pub(crate) fn name_station(station: u32) -> String {
    let (district, code) = label_station(station);
    format!("{district}/{code}")
}

/// Returns the territories that contain a station.
pub(crate) const fn list_territories(station: u32) -> &'static [u32] {
    match station {
        1 => &[1],
        2 => &[1, 2],
        _ => &[3],
    }
}
