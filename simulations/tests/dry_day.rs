//! Runs a whole election day without a cluster: each record goes straight to the rules, on one thread.
//!
//! This checks that the records are canonical and signed by the right keys, that none is flagged, that exactly the
//! expected ones are rejected, and that the tally equals the votes cast.

use tamga_ledger::kinds::Kind;
use tamga_simulations::dry::DryRun;
use tamga_simulations::truth::Truth;
use tamga_simulations::untidy::MOBILE_BOX;

/// The day is so small that most totals of hidden cells stay closed. `secrecy.rs` checks a day with more open ones.
#[test]
fn station_above_its_ceiling_is_confirmed_and_the_tally_matches_the_votes_cast() {
    let folder = tempfile::tempdir().unwrap();
    let mut dry = DryRun::new(2, 0.000_5, folder.path());
    dry.set_up();
    dry.vote();
    dry.count();
    assert_eq!(Truth::from_world(&dry.world).differences(&dry.world, &dry.measures, &dry.state), Vec::<String>::new());
    let flagged: u64 = dry.state.counts().by_kind.values().map(|counts| counts[1]).sum();
    assert_eq!(flagged, 0);
    assert_eq!(
        dry.state.counts().by_kind[&Kind::Protocol][0],
        u64::from(dry.world.population.size().stations()) + 2,
        "the mobile box and the spare file protocols too"
    );
    assert!(dry.state.unit(MOBILE_BOX).unwrap().identified() > 0);
    let confirmed = dry.state.definition().units().filter(|unit| dry.state.is_confirmed(*unit));
    assert_eq!(confirmed.map(|unit| unit.station).collect::<Vec<_>>(), [3]);
}
