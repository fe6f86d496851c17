//! Opens machine counts on the command line, using a copy of the ledger.

use super::batches::node;
use crate::prelude::*;
use tamga_author::counting::{BatchBuilder, Opening};
use tamga_ledger::kinds::Code;
use tamga_test_client::day::{counted, seed};

/// The machine of station 1 fails after its first batch, that of station 4 before it: the commission closes both units.
fn without_two_machines(setting: Setting) -> (World, Vec<Part>) {
    let mut world = World::founded(0, setting).opened();
    world.vote();
    let mut parts = Vec::new();
    for station in 1..=3 {
        let complete = station != 1;
        let mut builder = BatchBuilder::new(seed(station), world.state.definition()).unwrap();
        let batch = builder.batch(&counted(station), complete).unwrap();
        let batch = world.scribe.ballot_batch(&key(&format!("scanner {station}")), unit(station), &batch).unwrap();
        world.accept(batch);
        let election = world.state.election_id();
        let openings = builder.openings();
        parts.push(Part { election, unit: unit(station), basis: Basis::Machine, batches: 1, complete, openings });
    }
    world.time_ms = CLOSES_MS;
    for station in 1..=4 {
        let closed = match station {
            2 | 3 => world.report(station, &close_phase(4, Counters::default(), None)),
            _ => world.scribe.unit_closure(&key("cec/record"), unit(station), ClosureReason::Equipment).unwrap(),
        };
        assert!(world.submit(closed).is_accepted());
    }
    world.close_added_units();
    assert!(!parts[0].is_whole(&world.state), "another batch may come until voting is sealed");
    world.seal_voting();
    world.time_ms = EMBARGO_MS;
    (world, parts)
}

#[test]
fn unit_with_a_failed_scanner_opens_the_batches_that_it_sent() {
    let (mut world, parts) = without_two_machines(Setting::NEWEST);
    let members = World::members(1);
    // Without a closing report, only the hand protocol shows that the scanner has all the ballots.
    let (hand, _) = protocol(&world, 1, Basis::Hand);
    let hand = world.scribe.protocol(&members.each_ref(), unit(1), &form(), &hand, None).unwrap();
    assert!(world.submit(hand).is_accepted());
    let saved = SavedLedger::from_world(&world);
    saved.desk.write("1.part", &parts[0].to_json());
    let [chair, secretary] = members.each_ref().map(public_key);
    let signers = format!("--by {chair} --by {secretary}");
    saved
        .run(&format!("record draft opening copy --part 1.part --station North/2 --unit 1 {signers} --out draft.cbor"))
        .ended_with(0);
    let draft = Draft::from_bytes(&saved.desk.read("draft.cbor")).unwrap();
    let verdict = world.submit(draft.sign(&members.each_ref()).unwrap());
    assert!(verdict.is_accepted(), "{verdict:?}");
}

/// A signed total of rules version 2 waits while the ledger changes. The rejected total and the next one would differ
/// by a few ballots.
#[test]
fn a_total_that_the_ledger_would_now_reject_is_not_sent() {
    let _snapshot = snapshot!();
    let (mut world, parts) = without_two_machines(Setting::version(2));
    let [one, other] = [1, 2].map(|index| parts[index].opening(1).unwrap().clone());
    let sum =
        Opening { counts: one.counts.add(&other.counts).unwrap(), blinding: one.blinding.add(&other.blinding), ..one };
    let total = world.scribe.write(Scope::Constituency(1), &[&key("cec/record")], &sum.body()).unwrap();
    let SavedLedger { desk, genesis } = SavedLedger::from_world(&world);
    std::fs::write(desk.path("total.record"), total.to_bytes()).unwrap();
    let submit = |world: &World| {
        let node = node(desk.path("copy"), world.state.clone(), world.time_ms);
        desk.run(&format!("record submit total.record {node} --genesis {genesis} --yes"))
    };
    // The mock node answers questions about drafts but accepts no records, so passing the check ends in this error.
    let sent = submit(&world);
    assert!(sent.err.contains("--node"), "{sent:?}");

    let annulment = LegalAct { final_act: Code::FALSE, ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    let commission = key("cec/record");
    let act = world.scribe.legal_act(&[public_key(&commission)], Scope::Station(3), &annulment).unwrap();
    world.accept(act.with_sequence(total.signed.parse().unwrap().sequence + 1).unwrap().sign(&[&commission]).unwrap());
    submit(&world).snapshot(1);
    assert!(!world.submit(total).is_accepted());
}
