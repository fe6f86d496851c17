//! Sums the machine counts on the command line, using a copy of the ledger.

use super::batches::node;
use crate::common::{counted, seed};
use crate::prelude::*;
use tamga_client::counting::BatchBuilder;
use tamga_ledger::commitment::Counts;

/// The machine of station 1 fails after its first batch, that of station 4 before it: the commission closes both units.
fn without_two_machines() -> (World, Vec<Part>) {
    let mut world = World::founded(0, Setting::version(2)).opened();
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
    assert!(parts[0].check(&world.state).is_err(), "another batch may come until voting is sealed");
    world.seal_voting();
    world.time_ms = EMBARGO_MS;
    (world, parts)
}

impl SavedLedger {
    fn with_parts(world: &World, parts: &[Part]) -> Self {
        let saved = Self::from_world(world);
        parts.iter().for_each(|part| saved.desk.write(&format!("{}.part", part.unit.station), &part.to_json()));
        saved
    }

    fn draft(&self, what: &str) -> Ran {
        self.desk.run(&format!("record draft {what} --genesis {} --out draft.cbor", self.genesis))
    }

    /// Drafts the national sum for constituency 1.
    fn draft_total(&self, parts: &str) -> Ran {
        self.draft(&format!("total {parts} copy --constituency 1 --basis machine"))
    }

    fn read_draft(&self) -> Draft {
        Draft::from_bytes(&self.desk.read("draft.cbor")).unwrap()
    }
}

const ALL_PARTS: &str = "1.part 2.part 3.part";

#[test]
fn units_with_a_failed_scanner_do_not_block_opening_the_totals() {
    let (mut world, parts) = without_two_machines();
    assert_eq!(parts[0].check(&world.state), Ok(2), "holders take the part");
    let commission = SavedLedger::with_parts(&world, &parts);
    let members = World::members(1);
    let [chair, secretary] = members.each_ref().map(public_key);
    commission
        .draft(&format!("opening copy --part 1.part --station 1 --unit 1 --by {chair} --by {secretary}"))
        .ended_with(0);
    world.accept(commission.read_draft().sign(&members.each_ref()).unwrap());
    commission.draft_total(ALL_PARTS).ended_with(0);
    world.accept(commission.read_draft().sign(&[&key("cec/record")]).unwrap());
}

/// The hand total includes the one ballot from station 4, whose machine failed, and the machine total does not. Their
/// difference reveals a vote.
#[test]
fn totals_that_together_reveal_a_single_ballot_give_a_warning() {
    let _snapshot = snapshot!();
    let (mut world, parts) = without_two_machines();
    let warnings = |world: &World| SavedLedger::with_parts(world, &parts).draft_total(ALL_PARTS).ended_with(0).err;
    let without_hand_counts = warnings(&world);
    for station in 1..=4 {
        let [chair, secretary] = World::members(station);
        let (body, _) = protocol(&world, station, Basis::Hand);
        let signed = world.scribe.protocol(&[&chair, &secretary], unit(station), &form(), &body, None).unwrap();
        assert!(world.submit(signed).is_accepted());
    }
    assert_ne!(warnings(&world), without_hand_counts);
    snapshot::add("Without hand counts", without_hand_counts);
    snapshot::add("With hand counts", warnings(&world));
}

/// Parts come from thousands of units, and each run audits the whole ledger first.
#[test]
fn all_parts_that_fail_to_open_are_reported_in_one_run() {
    let _snapshot = snapshot!();
    let (world, parts) = without_two_machines();
    let commission = SavedLedger::with_parts(&world, &parts);
    let mut other = parts[1].clone();
    other.openings[0].counts = Counts::new(vec![1, 0, 0, 0, 0]).unwrap();
    commission.desk.write("2.part", &other.to_json());
    commission.desk.write("3.part", "damaged");
    let refused = commission.draft_total("2.part 3.part").snapshot(2);
    assert!(refused.err.contains("2.part: ") && refused.err.contains("3.part: "), "{refused:?}");

    // The unit hands in its part again, while the first one is still there.
    commission.desk.write("2-again.part", &parts[1].to_json());
    commission.desk.write("3.part", &parts[2].to_json());
    commission.draft_total("2.part 2-again.part 3.part").ended_with(0);
}

/// A total waits for its signature while the ledger changes. The rejected total and the next one would differ by a few
/// ballots.
#[test]
fn a_total_that_the_ledger_would_now_reject_is_not_sent() {
    let _snapshot = snapshot!();
    let (mut world, parts) = without_two_machines();
    let drafter = SavedLedger::with_parts(&world, &parts);
    drafter.draft_total(ALL_PARTS).ended_with(0);
    let total = drafter.read_draft().sign(&[&key("cec/record")]).unwrap();
    let SavedLedger { desk, genesis } = drafter;
    std::fs::write(desk.path("total.record"), total.to_bytes()).unwrap();
    let submit = |world: &World| {
        let node = node(desk.path("copy"), world.state.clone(), world.time_ms);
        desk.run(&format!("record submit total.record {node} --genesis {genesis} --yes"))
    };
    // The mock node answers questions about drafts but accepts no records, so passing the check ends in this error.
    let sent = submit(&world);
    assert!(sent.err.contains("--node"), "{sent:?}");

    let annulment = LegalAct { final_act: 0, ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    let commission = key("cec/record");
    let act = world.scribe.legal_act(&[public_key(&commission)], Scope::Station(3), &annulment).unwrap();
    world.accept(act.with_sequence(total.signed.parse().unwrap().sequence + 1).unwrap().sign(&[&commission]).unwrap());
    submit(&world).snapshot(1);
    assert!(!world.submit(total).is_accepted());
}
