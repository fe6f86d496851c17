//! Runs a whole election day without a cluster: each record goes straight to the rules, on one thread.
//!
//! This checks that the records are canonical and signed by the right keys, that none is flagged, that exactly the
//! expected ones are rejected, and that the tally equals the votes cast.

use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::kinds::Kind;
use tamga_simulations::dry::DryRun;
use tamga_simulations::truth::Truth;

fn check_version_3_day(seed: u64, scale: f64) {
    let folder = tempfile::tempdir().unwrap();
    let mut dry = DryRun::with_rules(3, seed, scale, folder.path());
    dry.set_up();
    dry.vote();
    dry.count();
    let differences = Truth::from_world(&dry.world).differences(&dry.world, &dry.measures, &dry.state);
    assert_eq!(differences, Vec::<String>::new());
    let flagged: u64 = dry.state.counts().by_kind.values().map(|counts| counts[1]).sum();
    assert_eq!(flagged, 0);
    assert_eq!(dry.state.counts().by_kind[&Kind::Protocol][0], u64::from(dry.world.population.size().stations()) * 2);
}

#[test]
fn every_record_of_a_small_day_is_accepted_and_the_tally_is_what_the_voters_cast() {
    check_version_3_day(1, 0.002);
}

#[test]
fn version_5_confirms_a_station_above_its_ceiling_and_the_tally_matches_the_votes_cast() {
    check_day_with_ceiling(5);
}

#[test]
fn newest_rules_confirm_a_station_above_its_ceiling_and_the_tally_matches_the_votes_cast() {
    check_day_with_ceiling(RULES_VERSION);
}

fn check_day_with_ceiling(rules: u32) {
    let folder = tempfile::tempdir().unwrap();
    let mut dry = DryRun::with_rules(rules, 2, 0.000_5, folder.path());
    dry.set_up();
    dry.vote();
    dry.count();
    assert_eq!(Truth::from_world(&dry.world).differences(&dry.world, &dry.measures, &dry.state), Vec::<String>::new());
    let confirmed = dry.state.definition().units().filter(|unit| dry.state.is_confirmed(*unit));
    assert_eq!(confirmed.map(|unit| unit.station).collect::<Vec<_>>(), [3]);
}

#[test]
fn a_day_so_small_that_remote_totals_stay_closed_still_adds_up() {
    check_version_3_day(2, 0.000_5);
}
