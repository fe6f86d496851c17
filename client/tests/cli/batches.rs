//! Drafts a unit's batches on the command line, against a node that predicts the ledger's verdicts.

use super::{respond_with_file, serve};
use crate::prelude::*;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tamga_ledger::kinds::{BallotBatch, Content};
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_ledger::{codec, commitment};
use tamga_test_client::station_code;

/// The record about which a node was asked.
pub(super) fn record_in(question: &[u8]) -> Record {
    let question: Value = serde_json::from_slice(question).unwrap();
    codec::decode(&BASE64.decode(question["record"].as_str().unwrap()).unwrap(), RECORD_BYTES_MAX).unwrap()
}

/// Returns a node's answer about a draft, using the ledger's real rules.
fn answer(state: &State, time_ms: u64, question: &[u8]) -> Vec<u8> {
    let mut record = record_in(question);
    record.sequence = state.next_number(&record.author_key().unwrap()).unwrap();
    let verdict = state.review_draft(time_ms, &record.to_bytes()).unwrap().unwrap();
    let refusal = match &verdict {
        Verdict::Refused(refusal) => json!({ "code": refusal.number(), "name": refusal.slug() }),
        Verdict::Accepted(_) => Value::Null,
    };
    let flag = |flag: &tamga_ledger::verdict::Flag| json!({ "code": flag.code, "detail": flag.detail });
    let flags: Vec<Value> = verdict.flags().iter().map(flag).collect();
    json!({ "sequence": record.sequence, "refusal": refusal, "flags": flags }).to_string().into_bytes()
}

/// Starts a node that serves a copy and answers questions about drafts, unless its ledger is empty. The last question
/// is saved in a file next to the copy.
pub(super) fn node(copy: PathBuf, state: State, time_ms: u64) -> String {
    serve(move |path, question| {
        if !path.ends_with("/drafts") {
            return Some(respond_with_file(&copy.join(path)));
        }
        std::fs::write(copy.with_file_name("question"), question).unwrap();
        Some(if state.size().is_empty() { (503, Vec::new()) } else { (200, answer(&state, time_ms, question)) })
    })
}

/// A desk with the files of units, and the ledger that they report to. All units are open, and their voters have voted.
struct CountingDesk {
    world: World,
    desk: Desk,
}

impl CountingDesk {
    fn begin() -> Self {
        let mut world = World::newest().opened();
        let desk = Desk::new();
        world.save_copy(&desk.path("copy"));
        world.vote();
        desk.write("unit.seed", &"07".repeat(32));
        Self { world, desk }
    }

    fn part(&self, station: u32) -> Vec<u8> {
        self.desk.read(&format!("{station}.part"))
    }

    /// Drafts a batch for a station's unit from the cumulative counts.
    fn drafts(&self, station: u32, (number, last): (u32, bool), counts: &str) -> Ran {
        self.desk.write("counts.csv", counts);
        let node = node(self.desk.path("copy"), self.world.state.clone(), self.world.time_ms);
        let scanner = public_key(&key(&format!("scanner {station}")));
        let genesis = self.world.scribe.election();
        let code = station_code(station);
        let last = if last { "--last" } else { "" };
        self.desk.run(&format!(
            "--json record draft batch {node} --genesis {genesis} --by {scanner} --out batch.cbor --station {code} \
             --unit 1 --number {number} --counts counts.csv --seed unit.seed --part {station}.part {last}"
        ))
    }

    /// Drafts, signs and submits a batch of station 1, which must be accepted.
    fn record(&mut self, batch: (u32, bool), counts: &str) {
        self.drafts(1, batch, counts).ended_with(0);
        let draft = Draft::from_bytes(&self.desk.read("batch.cbor")).unwrap();
        self.world.accept(draft.sign(&[&key("scanner 1")]).unwrap());
    }
}

/// The connection dropped before the verdict arrived, and the command is repeated. A second record would count the
/// ballots twice, and the scanner's counts could never be opened, because no part opens the doubled commitments.
#[test]
fn a_batch_that_the_ledger_has_is_not_drafted_again() {
    let mut counting = CountingDesk::begin();
    let first = "1,1,2,0,0,0,0\n";
    counting.record((1, false), first);
    let part = counting.part(1);
    for is_lost in [false, true] {
        if is_lost {
            std::fs::remove_file(counting.desk.path("1.part")).unwrap();
        }
        let refused =
            counting.drafts(1, (1, false), first).failed_with("batch 1 of this unit is already in the ledger");
        assert!(refused.json()["error"].as_str().unwrap().ends_with("belong in batch 2"), "{refused:?}");
        assert_eq!(counting.part(1), part, "the part is there all the same");
    }

    let both = "1,1,2,0,0,0,0\n2,1,0,1,0,0,0\n";
    counting.record((2, true), both);
    counting.drafts(1, (2, true), both).failed_with("last batch is already in the ledger");
}

/// A batch's counts are lost, and it is drafted again without them. The node has the commitment to the right counts. A
/// second commitment with the same blinding would reveal how ballots were marked.
#[test]
fn node_never_receives_a_second_commitment_to_a_batch() {
    let mut counting = CountingDesk::begin();
    counting.record((1, false), "1,1,2,0,0,0,0\n");
    std::fs::remove_file(counting.desk.path("1.part")).unwrap();
    counting.drafts(1, (1, false), "").ended_with(2);
    let asked = record_in(&counting.desk.read("question"));
    let cells = Content::decode_as::<BallotBatch>(&asked).unwrap().cells;
    assert!(cells.iter().all(|cell| cell.commitment == commitment::sum(&[])), "{cells:?}");
}

/// The silent node may already have the batch in its ledger, as in the test above.
#[test]
fn no_batch_is_drafted_while_the_node_does_not_answer() {
    let mut counting = CountingDesk::begin();
    counting.world.state = State::empty();
    counting.drafts(1, (1, false), "1,1,2,0,0,0,0\n").failed_with("status 503");
    assert!(!counting.desk.path("batch.cbor").exists());
}

/// Using one seed for both the hall and the mobile box, or reusing the rehearsal's seed, reveals nothing.
#[test]
fn units_that_share_a_seed_get_different_blindings() {
    let counting = CountingDesk::begin();
    let blindings = [1, 4].map(|station| {
        counting.drafts(station, (1, true), "").ended_with(0);
        let part = Part::from_json(&counting.part(station)).unwrap();
        part.openings.iter().map(|opening| opening.blinding.reveal()).collect::<Vec<_>>()
    });
    assert_ne!(blindings[0], blindings[1]);
}

/// A unit that closed too early continues, and its new ballots follow the batch that was marked as the last.
#[test]
fn unit_closed_by_mistake_continues_its_batches() {
    let mut counting = CountingDesk::begin();
    counting.record((1, true), "1,1,2,0,0,0,0\n");
    let part = counting.part(1);
    let both = "1,1,2,0,0,0,0\n2,1,0,1,0,0,0\n";
    counting.drafts(1, (2, true), both).failed_with("last batch has already been created");
    assert_eq!(counting.part(1), part);
    for report in [close_phase(4, Counters::default(), None), phase(Phase::Resume)] {
        let report = counting.world.report(1, &report);
        assert!(counting.world.submit(report).is_accepted());
    }
    counting.record((2, true), both);

    // The part opens the sum of both batches.
    let opening = Part::from_json(&counting.part(1)).unwrap().openings.remove(0);
    assert_eq!(opening.counts.as_slice(), [2, 1, 0, 0, 0]);
    let world = &mut counting.world;
    world.time_ms = EMBARGO_MS;
    assert!(world.submit(world.report(1, &close_phase(4, Counters::default(), None))).is_accepted());
    world.accept(world.scribe.own_opening(&World::members(1).each_ref(), unit(1), &opening).unwrap());
}
