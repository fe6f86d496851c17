//! An act or a complaint that is given twice.

use crate::prelude::*;

const ANNUL: &str = "act annul --station North/4 --number 12/3 --date 2025-12-05 --issuer central --document act.pdf";
const COURT: &str = "--number S-1 --date 2025-12-09 --issuer supreme --document act.pdf";
const COMPLAINT: &str = "case --by cec --station North/4 --state filed --document act.pdf";

/// The commission's computer, and a ledger in which everything has been counted.
struct Commission {
    world: World,
    desk: Desk,
}

impl Commission {
    fn new() -> Self {
        let mut world = World::newest().opened();
        world.vote_and_count();
        let desk = Desk::new();
        desk.write("act.pdf", "a decision");
        Self { world, desk }
    }

    /// Runs a command on a fresh copy of the ledger.
    fn run(&self, command: &str) -> Ran {
        let copy = format!("copy-{}", self.world.leaves.len());
        if !self.desk.path(&copy).exists() {
            self.world.save_copy(&self.desk.path(&copy));
        }
        self.desk.run(&format!("{command} {copy} --genesis {}", self.world.scribe.election()))
    }

    fn draft(&self, what: &str, out: &str) -> Ran {
        self.run(&format!("record draft {what} --out {out}"))
    }

    /// Signs a draft and adds it to the ledger.
    fn submit(&mut self, file: &str) -> RecordId {
        let draft = Draft::from_bytes(&self.desk.read(file)).unwrap();
        let id = draft.id();
        let verdict = self.world.submit(draft.sign(&[&key("cec/record")]).unwrap());
        assert!(verdict.is_accepted(), "{verdict}");
        id
    }

    fn record(&mut self, what: &str) -> RecordId {
        self.draft(what, "draft.cbor").ended_with(0);
        self.submit("draft.cbor")
    }

    fn is_annulled(&self) -> bool {
        self.world.state.legal().is_annulled(UnitId { station: 2, unit: 1 })
    }

    fn survivors(&self) -> Value {
        self.run("--json results").json()["surviving_copies"].take()
    }
}

#[test]
fn an_act_or_a_complaint_is_not_drafted_or_submitted_twice() {
    let _snapshot = snapshot!();
    let mut commission = Commission::new();
    let submit = format!("record submit --yes --key {}", commission.desk.keys("cec"));
    for what in [ANNUL, COMPLAINT] {
        // Two clerks draft the same record before either of them submits it.
        assert_eq!(commission.draft(what, "second.cbor").code, 0);
        let first = commission.record(what).to_string();
        for stopped in [commission.draft(what, "third.cbor"), commission.run(&format!("{submit} second.cbor"))] {
            assert!(stopped.snapshot(2).err.contains(&first));
        }
        assert!(!commission.desk.path("third.cbor").exists());
        // These pass the check, and fail only because a copy of the ledger cannot take records.
        for passing in ["draft.cbor", "second.cbor --allow-duplicate"] {
            let ran = commission.run(&format!("{submit} {passing}"));
            assert!(ran.err.contains("--node") && !ran.err.contains(&first), "{ran:?}");
        }
        // One decision may concern several stations.
        commission.record(&what.replace("--station North/4", "--station South/2"));
    }
    commission.desk.write("act.pdf", "the same decision, scanned again");
    assert_eq!(commission.draft(&ANNUL.replace("12/3", "№12/3"), "third.cbor").code, 2);
}

#[test]
fn a_cancellation_reaches_every_copy_of_an_act() {
    let _snapshot = snapshot!();
    let mut commission = Commission::new();
    let first = commission.record(ANNUL);
    commission.record(&format!("{ANNUL} --allow-duplicate"));
    snapshot::add(
        "A cancellation of two copies",
        commission.draft(&format!("act cancel {first} {COURT}"), "cancel.cbor").ended_with(0).err,
    );
    let cancellation = commission.submit("cancel.cbor");
    assert!(commission.is_annulled());
    commission.submit("cancel-2.cbor");
    assert!(!commission.is_annulled() && commission.survivors().is_null());

    // Reversing the court's decision reverses both of its records.
    commission.record(&format!("act cancel {cancellation} {}", COURT.replace("S-1", "S-2")));
    commission.submit("draft-2.cbor");
    assert!(commission.is_annulled() && commission.survivors().is_null());
}

#[test]
fn results_and_the_results_seal_point_out_a_surviving_copy() {
    let mut commission = Commission::new();
    let first = commission.record(ANNUL);
    let second = commission.record(&format!("{ANNUL} --allow-duplicate")).to_string();
    assert!(commission.survivors().is_null());
    let cancel = format!("act cancel {first} {COURT}");
    commission.record(&format!("{cancel} --allow-duplicate"));
    assert_eq!(commission.survivors()[0]["record"], second);
    let warning = format!("is still in force (record {second})");
    assert!(commission.run("results").out.contains(&warning));
    let seal = commission.draft("seal results --by cec --by university", "seal.cbor");
    assert!(seal.code == 2 && seal.err.contains(&warning), "{seal:?}");

    // Repeating the command drafts the one record that is missing, and after that nothing.
    commission.record(&cancel);
    assert!(!commission.is_annulled() && commission.survivors().is_null());
    assert_eq!(commission.draft(&cancel, "again.cbor").code, 2);
}
