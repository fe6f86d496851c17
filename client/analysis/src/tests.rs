//! Tests the statistics on seeded, simulated election days.

use crate::analysis::Topic;
use crate::dataset::{
    Constituency, Identifications, ObserverCopy, SecondCount, Source, Station, StationRef, Status, untranslated,
};
use crate::desks::{BIN_MS, DeskActivity};
use crate::statistics::proportion;
use crate::territories::Finding;
use crate::whole_percentages::{find_chance, is_near_whole};
use crate::{Analysis, AnalysisError, Dataset, Options, Sample};
use std::collections::BTreeSet;
use tamga_ledger::ids::{Digest, ElectionId, KeyId};
use tamga_ledger::record::UnitId;
use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_words::Language;

/// 08:00 in Bishkek on 24 January 2027.
const OPENS_MS: u64 = 1_800_756_000_000;

struct Random(SeededEntropy);

impl Random {
    fn uniform(&self) -> f64 {
        (f64::from(u32::from_be_bytes(random_bytes(&self.0))) + 0.5) / 2_f64.powi(32)
    }

    fn normal(&self) -> f64 {
        (-2.0 * self.uniform().ln()).sqrt() * (std::f64::consts::TAU * self.uniform()).cos()
    }

    fn binomial(&self, trials: u64, chance: f64) -> u64 {
        let mean = trials as f64 * chance;
        ((mean + self.normal() * (mean * (1.0 - chance)).sqrt()).round() as u64).min(trials)
    }
}

/// Simulates an honest day with 40 stations in each district.
///
/// Every fifth district is a stronghold, where turnout and the leading candidate's share are both much higher. Turnout
/// and share are also positively correlated within each district. Hand counts differ a little from machine counts, and
/// some stations go offline.
fn honest_day(seed: u64, stations: usize) -> Dataset {
    let random = Random(SeededEntropy::new(seed));
    let districts = stations.div_ceil(40);
    let strength = |district: usize| 0.15 * random.normal() + if district % 5 == 4 { 1.2 } else { 0.0 };
    let strengths: Vec<f64> = (0..districts).map(strength).collect();
    let station = |index: usize| {
        let district = index / 40;
        let enthusiasm = random.normal();
        let voters = 150 + (2_600.0 * random.uniform()) as u64;
        let voted = random.binomial(voters, proportion(-0.5 + strengths[district] + 0.2 * enthusiasm));
        let support = strengths[district] + 0.08 * enthusiasm + 0.25 * random.normal();
        let leader = random.binomial(voted, proportion(support));
        let second = random.binomial(voted - leader, 0.7);
        let invalid = random.binomial(voted - leader - second, 0.1);
        let counts = vec![leader, second, voted - leader - second - invalid, invalid];
        let misread = if random.uniform() < 0.2 { random.binomial(leader, 0.002) } else { 0 };
        let machine = vec![leader - misread, second, counts[2], invalid + misread];
        let offline = if random.uniform() < 0.1 { (voted as f64 * 0.5 * random.uniform()) as u64 } else { 0 };
        Station {
            id: (index + 1).to_string(),
            constituency: Some(0),
            district: Some(district),
            status: Status::Counted,
            voters: Some(voters),
            voted: Some(voted),
            machine: Some(SecondCount { counts: machine, official: counts.clone(), unknown: Vec::new() }),
            counts,
            identifications: Some(Identifications { total: voted, offline, above_allowance: false }),
            ..Station::default()
        }
    };
    let candidates = [untranslated("Leader"), untranslated("Second")].into();
    Dataset {
        title: untranslated("Simulated day"),
        source: Source::Ledger { election: ElectionId([1; 32]), rehearsal: true, entries: 1, offline_allowance: 2_000 },
        constituencies: vec![Constituency { title: None, candidates, ballot_numbers: Vec::new(), charted: None }],
        territories: (1..=districts).map(|number| untranslated(&format!("District {number}"))).collect(),
        stations: (0..stations).map(station).collect(),
        desks: None,
        lacks_invalid_ballots: false,
    }
}

/// Simulates ballot stuffing for the leading candidate. `part` is the number of extra ballots as a fraction of the
/// roll.
fn stuff(station: &mut Station, part: f64) {
    let ballots = (station.voters.unwrap() as f64 * part) as u64;
    station.counts[0] += ballots;
    station.voted = Some(station.voted.unwrap() + ballots);
}

fn analyse(dataset: Dataset) -> Analysis {
    Analysis::new(dataset, &Options::default()).unwrap()
}

fn indexes<'a>(stations: impl IntoIterator<Item = &'a StationRef>) -> BTreeSet<usize> {
    stations.into_iter().map(|station| station.index).collect()
}

fn copy_all(dataset: &mut Dataset) {
    for station in &mut dataset.stations {
        let copy =
            SecondCount { counts: station.counts.clone(), official: station.counts.clone(), unknown: Vec::new() };
        station.copy = Some(ObserverCopy::Usable(copy));
    }
}

#[test]
fn honest_elections_flag_no_more_stations_than_expected_by_chance() {
    // Two standard deviations cover the error of so few simulated days.
    let is_chance = |alarms: u64, expected: f64| alarms as f64 <= expected + 2.0 * expected.sqrt();
    // Whole percentages allow one day in 100, which only all 340 days together can test.
    let mut excesses = 0;
    for (stations, days) in [(40, 200), (400, 100), (2_500, 40)] {
        let mut alarms = [0; 4];
        for seed in 0..days {
            let analysis = analyse(honest_day(seed, stations));
            assert!(analysis.turnout.as_ref().unwrap().compared * 10 >= stations * 9);
            let named = analysis.named_counts();
            assert_eq!(named[&Topic::Machine], 0);
            assert_eq!(analysis.territory_tests.is_some(), stations > 40);
            let raised = [
                named[&Topic::Turnout] > 0,
                named[&Topic::Offline] > 0,
                named[&Topic::Swaps] > 0,
                analysis.territory_tests.is_some_and(|part| !part.named.is_empty()),
            ];
            excesses += u64::from(analysis.whole_percentages.unwrap().is_excess);
            alarms.iter_mut().zip(raised).for_each(|(alarms, is_raised)| *alarms += u64::from(is_raised));
        }
        println!("{stations} stations, {days} days: {alarms:?} for turnout, offline work, swaps and territories");
        let expected = days as f64 / 20.0;
        assert!(alarms.iter().all(|count| is_chance(*count, expected)), "{stations} stations: {alarms:?} of {days}");
    }
    assert!(is_chance(excesses, 3.4), "{excesses} excesses of whole percentages");
}

/// Replaces a station's figures with ones that were worked out from a turnout and a share.
fn invent(station: &mut Station, turnout: f64, share: f64) {
    let voted = (station.voters.unwrap() as f64 * turnout).round() as u64;
    let leader = (voted as f64 * share).round() as u64;
    station.counts = vec![leader, voted - leader, 0, 0];
    station.voted = Some(voted);
}

#[test]
fn fabricated_districts_are_flagged_with_the_kind_of_manipulation() {
    let mut day = honest_day(6, 800);
    let random = Random(SeededEntropy::new(7));
    for (index, station) in day.stations.iter_mut().enumerate() {
        match index / 40 {
            1 => invent(station, 0.9 + 0.08 * random.uniform(), 0.6 + 0.3 * random.uniform()),
            2 => invent(station, 0.3 + 0.2 * random.uniform(), 0.617),
            3 => invent(station, 0.3 + (index % 20) as f64 / 100.0, 0.4 + 0.3 * random.uniform()),
            _ => {}
        }
    }
    let analysis = analyse(day);
    let named = &analysis.territory_tests.as_ref().unwrap().named;
    assert_eq!(named.iter().map(|one| one.territory.unwrap()).collect::<Vec<_>>(), [1, 2, 3]);
    assert!(matches!(named[0].findings[..], [Finding::HighTurnout { .. }]), "{named:?}");
    assert!(matches!(named[1].findings[..], [Finding::UniformShare { .. }]), "{named:?}");
    assert!(matches!(named[2].findings[..], [Finding::WholePercentages { .. }]), "{named:?}");
    assert!(analysis.to_text(Language::En).contains("District 3: Every station's share is closer to 61.7"));
}

#[test]
fn scattered_round_turnouts_are_detected_as_an_excess_of_whole_percentages() {
    let mut day = honest_day(1, 2_500);
    assert!(!analyse(day.clone()).whole_percentages.unwrap().is_excess);
    for station in day.stations.iter_mut().step_by(20) {
        let share = station.counts[0] as f64 / station.ballots() as f64;
        invent(station, 0.5, share);
    }
    let part = analyse(day).whole_percentages.unwrap();
    assert!(part.is_excess, "{part:?}");
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn probability_of_a_whole_percentage_agrees_with_exact_fractions() {
    let data = std::env::var_os("TAMGA_DATA").expect("TAMGA_DATA must name the folder of outside data");
    let file = std::path::Path::new(&data).join("oracles/integer-chance.csv");
    let text = std::fs::read_to_string(file).unwrap();
    assert!(text.lines().count() > 1);
    for row in text.lines().skip(1) {
        let cells: Vec<&str> = row.split(',').collect();
        let part = cells[0].parse().unwrap();
        let whole = cells[1].parse().unwrap();
        assert_eq!(is_near_whole(part, whole), cells[2] == "1", "{row}");
        assert!((find_chance(part, whole) - cells[3].parse::<f64>().unwrap()).abs() < 1e-8, "{row}");
    }
}

#[test]
fn community_that_prefers_the_runner_up_is_not_flagged_but_a_lone_swap_is() {
    let mut day = honest_day(9, 200);
    for (index, station) in (0_u64..).zip(&mut day.stations) {
        let leader = if index < 20 || index == 120 { 180 } else { 780 } + index * 7 % 40;
        station.counts = vec![leader, 1_000 - leader, 0, 0];
        station.district = None;
    }
    // Neighbours are found by their numbers, however the table is sorted.
    day.stations.sort_by_key(|station| station.counts[0]);
    let lone = day.stations.iter().position(|station| station.id == "121").unwrap();
    assert_eq!(indexes(analyse(day).swaps.unwrap().named.iter().map(|one| &one.station)), [lone].into());
}

#[test]
fn swapped_finalists_are_flagged_where_the_leader_is_far_ahead() {
    let mut day = honest_day(9, 2_000);
    // The first station of each stronghold, where the leader has about four fifths of the two candidates' votes.
    let swapped: BTreeSet<usize> = (160..2_000).step_by(200).collect();
    swapped.iter().for_each(|index| day.stations[*index].counts.swap(0, 1));
    let named = indexes(analyse(day).swaps.unwrap().named.iter().map(|one| &one.station));
    assert!(named.intersection(&swapped).count() >= 9 && named.difference(&swapped).count() <= 1, "{named:?}");
}

#[test]
fn planted_ballot_stuffing_stands_out() {
    for (part, found_percent_min) in [(0.1, 0), (0.2, 40), (0.3, 90)] {
        let mut planted = 0;
        let mut found = 0;
        let mut honest = 0;
        for seed in 0..4 {
            let mut day = honest_day(seed, 2_500);
            let stuffed: BTreeSet<usize> = (7..2_500).step_by(50).collect();
            stuffed.iter().for_each(|index| stuff(&mut day.stations[*index], part));
            let named = indexes(analyse(day).turnout.unwrap().named.iter().map(|one| &one.station));
            planted += stuffed.len();
            found += named.intersection(&stuffed).count();
            honest += named.difference(&stuffed).count();
        }
        println!("{part} of the roll stuffed: {found} of {planted} found, {honest} honest stations named");
        assert!(found * 100 >= planted * found_percent_min && honest * 20 <= found.max(20), "{part}");
    }
}

#[test]
fn stronghold_too_small_to_compare_is_not_flagged() {
    let mut day = honest_day(1, 400);
    day.territories.push(untranslated("Home valley"));
    for station in &mut day.stations[..5] {
        station.district = Some(10);
        stuff(station, 0.45);
    }
    let turnout = analyse(day).turnout.unwrap();
    assert_eq!((turnout.plotted, turnout.compared, turnout.named.len()), (400, 395, 0));
}

#[test]
fn moved_votes_and_offline_ballot_stuffing_are_flagged() {
    let mut day = honest_day(2, 400);
    let moved = &mut day.stations[3].machine.as_mut().unwrap().official;
    moved[0] += 60;
    moved[1] -= 60;
    stuff(&mut day.stations[9], 0.35);
    day.stations[9].identifications = Some(Identifications { total: 900, offline: 500, above_allowance: false });
    day.stations[11].identifications = Some(Identifications { total: 900, offline: 900, above_allowance: false });
    let analysis = analyse(day);
    let machine = analysis.machine.unwrap();
    assert_eq!(indexes(machine.named.iter().map(|one| &one.station)), [3].into());
    assert_eq!((machine.changes[0].label(), machine.changes[0].stations), ("≥ +50".to_owned(), 1));
    assert_eq!(indexes(analysis.offline.unwrap().named.iter().map(|one| &one.station)), [9].into());
}

#[test]
fn fast_desk_is_flagged_only_if_most_stations_stay_within_the_pace_limit() {
    let mut day = honest_day(3, 40);
    let mut desks = DeskActivity::default();
    let mut identify = |station, device, bin: u64, voters: u64| {
        for voter in 0..voters {
            desks.add(UnitId { station, unit: 1 }, KeyId([device; 16]), OPENS_MS + bin * BIN_MS + voter);
        }
    };
    for station in 1..=40 {
        (0..48).for_each(|bin| identify(station, 1, bin, 15));
    }
    identify(5, 1, 20, 31);
    identify(6, 1, 20, 30);
    // Two desks can serve twice as many voters as one.
    identify(7, 2, 20, 45);
    day.desks = Some(desks);
    let analysis = analyse(day.clone());
    let pace = analysis.desks.as_ref().unwrap();
    assert_eq!(pace.named.iter().map(|one| (&*one.station.id, one.peak)).collect::<Vec<_>>(), [("5", 46)]);
    assert_eq!((pace.bins.len(), pace.bins[20].median, pace.bins[20].desks), (48, 15.0, 41));
    assert!(analysis.to_html(Language::En).contains("in the 15 minutes from 13:00 on 24.01.2027: 46."));
    let strict = Analysis::new(day, &Options { desk_limit: 10, ..Options::default() }).unwrap().desks.unwrap();
    assert_eq!((strict.above_limit, strict.named.len()), (40, 0));
}

/// The figures are invented. The expected values were computed separately, from the formula that the National
/// Democratic Institute's Apollo uses.
#[test]
fn the_quick_count_agrees_with_the_oracle() {
    let votes = [212, 340, 95, 410, 188, 267, 150, 305];
    let ballots = [420, 610, 240, 700, 390, 455, 330, 580];
    let mut day = honest_day(0, 2_000);
    day.stations.iter_mut().for_each(|station| station.counts = vec![700, 0, 0, 0]);
    for ((station, votes), ballots) in day.stations.iter_mut().zip(votes).zip(ballots) {
        let copy =
            SecondCount { counts: vec![votes, ballots - votes, 0, 0], official: Vec::new(), unknown: Vec::new() };
        station.copy = Some(ObserverCopy::Usable(copy));
    }
    let count = analyse(day).quick_count.unwrap();
    let estimate = &count.constituencies[0].shares[0];
    assert!((estimate.share - 0.528_053_691).abs() < 1e-9, "{estimate:?}");
    assert!(((estimate.margin.unwrap() / 1.96).powi(2) - 0.000_384_314_243).abs() < 1e-12, "{estimate:?}");
}

#[test]
fn the_margin_covers_the_true_share_about_19_times_in_20() {
    let mut day = honest_day(4, 600);
    day.stations.iter_mut().for_each(|station| (station.voters, station.machine) = (None, None));
    copy_all(&mut day);
    let is_covered = |seed: &u64| {
        let sample = Sample::draw(day.station_ids(), 100, &SeededEntropy::new(*seed)).unwrap();
        let count = crate::quick_count::QuickCount::new(&day, Some(&sample)).unwrap().unwrap();
        assert_eq!((count.constituencies[0].stations, count.sample.unwrap().outside.len()), (100, 500));
        let estimate = &count.constituencies[0].shares[0];
        (estimate.share - estimate.official.unwrap()).abs() <= estimate.margin.unwrap()
    };
    let covered = (0..300).filter(is_covered).count();
    println!("covered in {covered} of 300 samples");
    assert!((273..=294).contains(&covered), "{covered}");
}

#[test]
fn a_sample_cannot_be_changed_after_its_commitment() {
    let ids = || (1..=50).map(|number| number.to_string()).collect();
    let draw = |seed| Sample::draw(ids(), 10, &SeededEntropy::new(seed)).unwrap();
    let sample = draw(1);
    let read = |bytes: &[u8], commitment: Option<&Digest>| Sample::from_bytes(bytes.to_vec(), commitment);
    assert_eq!(read(sample.as_bytes(), Some(&sample.commitment())).unwrap().drawn(), sample.drawn());
    let other = draw(2);
    let error = read(other.as_bytes(), Some(&sample.commitment())).unwrap_err();
    assert_eq!(error, AnalysisError::OtherCommitment { found: other.commitment() });
    let mut edited: serde_json::Value = serde_json::from_slice(sample.as_bytes()).unwrap();
    edited["drawn"] = other.drawn().into();
    assert_eq!(read(edited.to_string().as_bytes(), None).unwrap_err(), AnalysisError::SampleEdited);
    assert_eq!(read(b"[]", None).unwrap_err(), AnalysisError::NotASample);
    for size in [0, 1, 51] {
        let error = Sample::draw(ids(), size, &SeededEntropy::new(1)).unwrap_err();
        assert_eq!(error, AnalysisError::SampleSize { stations: 50 });
    }
}

#[test]
fn report_stays_small_when_thousands_of_stations_are_flagged() {
    let mut day = honest_day(5, 30_000);
    day.stations.iter_mut().step_by(10).for_each(|station| stuff(station, 0.4));
    day.stations.iter_mut().enumerate().for_each(|(index, station)| station.region = Some(index / 700));
    let analysis = analyse(day);
    assert!(analysis.named_counts()[&Topic::Turnout] > 2_000);
    let page = analysis.to_html(Language::Ky);
    assert!(page.len() < 300_000, "{}", page.len());
}
