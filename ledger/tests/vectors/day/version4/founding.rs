//! From the genesis record to the Roll seal.

use crate::kit::audited::publish;
use crate::kit::remote::holder;
use crate::prelude::*;
use tamga_ledger::definition::{CarriedKey, CarriedKeys};
use tamga_ledger::kinds::RotationReason;

pub(super) const DAY_MS: u64 = 86_400_000;

/// The key of the commission of territory 1, which has stations 1 and 2.
pub fn territorial_key() -> SigningKey {
    key(800)
}

/// An observer's key that is carried over, and then revoked in the first round.
fn carried_key() -> SigningKey {
    key(801)
}

/// A key that the first round had revoked before its checkpoint.
fn revoked_key() -> SigningKey {
    key(802)
}

pub(super) fn run() -> Day {
    let (carried, revocation) = first_round();
    let plan = plan(carried);
    let mut day = Day::founded(plan.election());
    day.routine("the definition, keys and rolls", |world| *world = World::enrolled_4(&plan));
    keys(&mut day, &revocation);
    scanners(&mut day);
    holders(&mut day);
    day
}

fn plan(carried: CarriedKeys) -> Plan4 {
    let mut plan = Plan4::new();
    plan.founding.stations.extend((5..=13).map(|station| (station, 1, 0)));
    plan.mobile_boxes = vec![1];
    plan.choices().deadlines.result_ms = 2 * DAY_MS;
    plan.choices().deadlines.complaint_filing_ms = DAY_MS;
    plan.extra.territories = vec![
        Territory::new(1, 0, title("north"), vec![1, 2]),
        Territory::new(2, 0, title("south"), (3..=13).collect()),
    ];
    plan.extra.without_scanner = vec![unit(2)];
    plan.extra.carried_keys = Some(carried);
    plan
}

/// Returns the keys that a tiny first round hands over, and the proof that it then revoked one of them.
pub fn first_round() -> (CarriedKeys, CarriedRevocation) {
    let mut first = Day::begun(3);
    let grants = vec![first.world.grant(&carried_key(), HolderClass::Observer, Scope::Election, &[Kind::Case])];
    first.organisations("a key", &[1], Scope::Election, &KeyRegistration { grants }, &clean());
    let head = first.world.state.head();
    let mut carried =
        CarriedKeys::new(first.world.state.election_id(), head.size.get(), Digest(head.roots.blake3.to_bytes()));
    carried.keys =
        vec![CarriedKey::new(public(&carried_key()), HolderClass::Observer, Scope::Election, vec![Kind::Case as u16])];
    carried.revoked = vec![id(&revoked_key())];

    let revocation = KeyRevocation { keys: vec![id(&carried_key())], reason: RotationReason::ALL[0].code() };
    let leaf = first.organisations("its revocation", &[1], Scope::Election, &revocation, &clean());
    assert!(first.surprises.is_empty(), "{:#?}", first.surprises);
    let receipt = crate::notes::Publisher::new(&first).receipt(leaf, &publish(&first.trust(), &first.world, 3));
    let genesis = first.world.leaves[0].entry.clone();
    let history = History { steps: Vec::new() }.to_bytes();
    (carried, CarriedRevocation { revocation, genesis, history, receipt: receipt.to_bytes() })
}

fn keys(day: &mut Day, revocation: &CarriedRevocation) {
    let all = Scope::Election;
    let kinds = [Kind::Key, Kind::SummaryTable, Kind::Case, Kind::UnitSetup];
    let grants = vec![day.world.grant(&territorial_key(), HolderClass::Territorial, territory_scope(1), &kinds)];
    let territorial = KeyRegistration { grants };
    day.organisations("the commission alone grants a territorial key", &[1], all, &territorial, &refused(280));
    day.organisations("two organisations grant it", &[1, 2], all, &territorial, &clean());

    let signers = [&territorial_key(), &record_key(3)];
    for (what, station, due) in [("outside its territory", 3, refused(100)), ("in its territory", 2, clean())] {
        let grant =
            day.world.grant(&key(803), HolderClass::Device, Scope::Unit(unit(station)), &[Kind::Identification]);
        let what = format!("a territorial key grants a device's key {what}");
        day.record(&what, all, &signers, &KeyRegistration { grants: vec![grant] }, &due);
    }

    let grants = vec![day.world.grant(&revoked_key(), HolderClass::Observer, all, &[Kind::Case])];
    day.organisations("a key that the first round revoked", &[1], all, &KeyRegistration { grants }, &refused(281));
    let mut damaged = revocation.clone();
    damaged.receipt.pop();
    day.organisations("a revocation with a damaged receipt of the first round", &[4], all, &damaged, &refused(282));
    day.organisations("one organisation copies a revocation from the first round", &[4], all, revocation, &clean());
}

fn scanners(day: &mut Day) {
    let setup = |setup: Setup| UnitSetup { setup: setup.code() };
    let no_scanner = setup(Setup::NoScanner);
    day.organisations("a unit without a scanner", &[1], Scope::Unit(unit(13)), &no_scanner, &clean());
    day.members("members cannot declare that", 1, &no_scanner, &refused(100));
    let what = "a territorial key confirms a scanner";
    day.record(what, Scope::Unit(unit(1)), &[&territorial_key()], &setup(Setup::Scanner), &clean());
}

fn holders(day: &mut Day) {
    let all = Scope::Election;
    let named = day.world.holders_body(2, 3);
    day.seal_4("the Roll seal without holders", &[1], Stage::Roll, &refused(240));
    day.organisations("the commission alone names holders", &[1], all, &named, &refused(200));
    day.organisations("a holder's organisation has not signed", &[1, 2, 4], all, &named, &refused(202));
    let alone = Holders { threshold: 1, ..named.clone() };
    day.organisations("one holder could open a total", &[1, 2, 3], all, &alone, &refused(107));
    let mut borrowed = named.clone();
    borrowed.holders[2].key_proof = named.holders[1].key_proof;
    day.organisations("a holder shows another's proof of possession", &[1, 2, 3], all, &borrowed, &refused(121));
    day.organisations("two of three holders", &[1, 2, 3], all, &named, &clean());

    for number in [1, 2] {
        day.holder("a key test", number, &day.world.key_test(number), &clean());
    }
    day.holder("a holder reports another's key test", 3, &day.world.key_test(2), &clean());
    day.seal_4("the Roll seal before every key test", &[1], Stage::Roll, &refused(240));
    day.holder("the last key test", 3, &day.world.key_test(3), &clean());
    day.seal_4("the Roll seal", &[1], Stage::Roll, &clean());

    let more = day.world.holders_body(2, 4);
    day.organisations("other holders after the Roll seal", &[1, 2, 3, 4], all, &more, &refused(241));
    let revocation = KeyRevocation { keys: vec![id(&holder_key(1))], reason: RotationReason::ALL[0].code() };
    day.organisations("the commission alone revokes a holder's key", &[1], all, &revocation, &refused(200));
    day.holder("a proposal before the Voting seal", 1, &proposal(&[1]), &refused(248));
}

/// Replaces the signing key of holder 3, which may happen at any time.
pub(super) fn replace_holder_key(day: &mut Day) -> SigningKey {
    let new_key = key(804);
    let mut named = day.world.holders_body(2, 3);
    named.holders[2] = holder(&day.world.state.election_id(), 3, &new_key);
    day.organisations("a holder's lost signing key is replaced", &[1, 2, 3], Scope::Election, &named, &clean());
    new_key
}
