//! Sums the machine counts on the command line, using a copy of the ledger.

use super::batches::node;
use super::tamga;
use crate::common::mirror::StoreSource;
use crate::common::{CLOSES_MS, EMBARGO_MS, ORGANISATIONS, Setting, World, counted, form, key, protocol, seed, unit};
use tamga_client::author::{Draft, close_phase};
use tamga_client::counting::{BatchBuilder, Part};
use tamga_client::source::download;
use tamga_ledger::commitment::Counts;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{ActEffect, Basis, ClosureReason, Counters, Issuer, LegalAct};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_ledger::verdict::Verdict;
use tamga_platform::disk::OsDisk;
use tempfile::TempDir;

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

/// The commission's desk, with a copy of the ledger and the parts of units.
struct Desk {
    folder: TempDir,
    genesis: String,
}

impl Desk {
    fn new(world: &World, parts: &[Part]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let genesis = world.scribe.election().to_string();
        let source = StoreSource::new(world, world.checkpoint(&ORGANISATIONS));
        download(&source, &world.trust, &OsDisk, &folder.path().join("copy"), |_, _| {}).unwrap();
        let desk = Self { folder, genesis };
        for part in parts {
            std::fs::write(desk.file(&format!("{}.part", part.unit.station)), part.to_json().as_bytes()).unwrap();
        }
        desk
    }

    fn file(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    /// Returns whether a draft was written, and the program's output.
    fn asks(&self, what: &[&str]) -> (bool, String) {
        let out = self.file("draft.cbor");
        let ran = tamga(&[&["record", "draft"][..], what, &["--genesis", &self.genesis, "--out", &out]].concat());
        (ran.status.success(), String::from_utf8(ran.stderr).unwrap())
    }

    /// Returns a draft and the program's output.
    fn drafts(&self, what: &[&str]) -> (Draft, String) {
        let (is_made, output) = self.asks(what);
        assert!(is_made, "{output}");
        (Draft::from_bytes(&std::fs::read(self.file("draft.cbor")).unwrap()).unwrap(), output)
    }

    /// Drafts the national sum for constituency 1.
    fn sums(&self) -> (Draft, String) {
        let [copy, first, second, third] = ["copy", "1.part", "2.part", "3.part"].map(|name| self.file(name));
        self.drafts(&["total", &first, &second, &third, &copy, "--constituency", "1", "--basis", "machine"])
    }
}

#[test]
fn units_with_a_failed_scanner_do_not_block_opening_the_totals() {
    let (mut world, parts) = without_two_machines();
    assert_eq!(parts[0].check(&world.state), Ok(2), "holders take the part");
    let desk = Desk::new(&world, &parts);
    let members = World::members(1);
    let [chair, secretary] = [&members[0], &members[1]].map(|member| public_key(member).to_string());
    let copy = desk.file("copy");
    let part = desk.file("1.part");
    let own = ["opening", &copy, "--part", &part, "--station", "1", "--unit", "1", "--by", &chair, "--by", &secretary];
    let own = desk.drafts(&own).0.sign(&[&members[0], &members[1]]).unwrap();
    assert_eq!(world.submit(own), Verdict::Accepted(Vec::new()));
    let sum = desk.sums().0.sign(&[&key("cec/record")]).unwrap();
    assert_eq!(world.submit(sum), Verdict::Accepted(Vec::new()));
}

/// The hand total includes the one ballot from station 4, whose machine failed, and the machine total does not. Their
/// difference reveals a vote.
#[test]
fn totals_that_together_reveal_a_single_ballot_give_a_warning() {
    let (mut world, parts) = without_two_machines();
    assert!(!Desk::new(&world, &parts).sums().1.contains("Together, the totals"));
    for station in 1..=4 {
        let [chair, secretary] = World::members(station);
        let (body, _) = protocol(&world, station, Basis::Hand);
        let signed = world.scribe.protocol(&[&chair, &secretary], unit(station), &form(), &body, None).unwrap();
        assert!(world.submit(signed).is_accepted());
    }
    let (_, output) = Desk::new(&world, &parts).sums();
    let warning =
        "some ballots (1) are in only one of the two totals, machine or hand. Together, the totals would reveal";
    assert!(output.contains(warning), "{output}");
}

/// Parts come from thousands of units, and each run audits the whole ledger first.
#[test]
fn all_parts_that_fail_to_open_are_reported_in_one_run() {
    let (world, parts) = without_two_machines();
    let desk = Desk::new(&world, &parts);
    let [copy, second, again, third] = ["copy", "2.part", "2-again.part", "3.part"].map(|name| desk.file(name));
    let whole = std::fs::read(&second).unwrap();
    let mut other = parts[1].clone();
    other.openings[0].counts = Counts::new(vec![1, 0, 0, 0, 0]).unwrap();
    std::fs::write(&second, other.to_json().as_bytes()).unwrap();
    std::fs::write(&third, "damaged").unwrap();
    let sum = ["total", &copy, "--constituency", "1", "--basis", "machine"];
    let (is_made, output) = desk.asks(&[&sum[..1], &[&second, &third], &sum[1..]].concat());
    assert!(!is_made && output.contains("3.part: this is not a unit's part"), "{output}");
    assert!(output.contains("2.part: the file does not open the ledger's commitments for constituency 1"), "{output}");

    // The unit hands in its part again, while the first one is still there.
    std::fs::write(&again, whole).unwrap();
    std::fs::write(&third, parts[2].to_json().as_bytes()).unwrap();
    desk.drafts(&[&sum[..1], &[&second, &again, &third], &sum[1..]].concat());
}

/// A total waits for its signature while the ledger changes. The rejected total and the next one would differ by a few
/// ballots.
#[test]
fn a_total_that_the_ledger_would_now_reject_is_not_sent() {
    let (mut world, parts) = without_two_machines();
    let desk = Desk::new(&world, &parts);
    let (draft, _) = desk.sums();
    let total = draft.sign(&[&key("cec/record")]).unwrap();
    std::fs::write(desk.file("total.record"), total.to_bytes()).unwrap();
    let submit = |world: &World| {
        let node = node(desk.file("copy").into(), world.state.clone(), world.time_ms);
        tamga(&["record", "submit", &desk.file("total.record"), &node, "--genesis", &desk.genesis, "--yes"])
    };
    // The mock node answers questions about drafts but accepts no records, so passing the check ends in this error.
    let sent = submit(&world);
    assert!(String::from_utf8_lossy(&sent.stderr).contains("--node"), "{sent:?}");

    let annulment = LegalAct {
        number: "1".to_owned(),
        date: "2025-12-05".to_owned(),
        issuer: Issuer::Central as u8,
        issuer_number: 0,
        effect: ActEffect::Annul,
        effective_ms: 0,
        final_act: 0,
        document: Digest([3; 32]),
    };
    let commission = key("cec/record");
    let act = world.scribe.legal_act(&[public_key(&commission)], Scope::Station(3), &annulment).unwrap();
    world.accept(act.with_sequence(total.signed.parse().unwrap().sequence + 1).unwrap().sign(&[&commission]).unwrap());
    let held_back = submit(&world);
    let text = String::from_utf8(held_back.stdout).unwrap();
    assert_eq!(held_back.status.code(), Some(1), "{text}");
    assert!(text.contains("not sent: the ledger would reject the record"), "{text}");
    assert!(!world.submit(total).is_accepted());
}
