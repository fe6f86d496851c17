//! Tests that the audit lists every step back in time, and reports a finding for those that the cosignatures
//! contradict.

use crate::prelude::kit::older_rules::election_under;
use crate::prelude::*;
use tamga_ledger::note::{Checkpoint, CosignerKey};
use tamga_ledger::time::StepBack;

const HOUR_MS: u64 = 3_600_000;
const NIGHT_MS: u64 = CLOSES_MS + 3 * HOUR_MS;

/// A ledger with two open stations, and its published checkpoints.
struct Story {
    world: World,
    trust: Trust,
    notes: Vec<String>,
}

impl Story {
    fn new() -> Self {
        let trust = Trust::from_submission(sign_genesis(&election_under(3)), None).unwrap();
        Self { world: World::open_under(3, &[1, 2]), trust, notes: Vec::new() }
    }

    /// Appends an entry with this time and returns its leaf.
    fn append_at(&mut self, time_ms: u64) -> u64 {
        self.world.time_ms = time_ms;
        self.world.phase(2, Phase::Balance, Counters::default());
        self.world.state.size().get() - 1
    }

    /// Publishes the ledger, cosigned at these times by the three organisations.
    fn publish(&mut self, clocks_ms: [u64; 3]) {
        let head = self.world.state.head();
        let origin = self.trust.origin().clone();
        let checkpoint = Checkpoint { origin: origin.clone(), size: head.size, roots: head.roots };
        let mut note = UnverifiedCheckpoint::new_unsigned(checkpoint).unwrap();
        for (number, time_ms) in (1..).zip(clocks_ms) {
            let name = KeyName::new(&founding::cosigner_name(number)).unwrap();
            let key = CosignerKey::new(name, cosigner_key(number)).unwrap();
            note.add(key.cosign(note.note(), time_ms / 1_000).unwrap()).unwrap();
        }
        note.add(LogKey::new(origin, log_key(1)).unwrap().sign(note.note())).unwrap();
        self.notes.push(note.note().to_string());
    }

    /// Returns the leaves that the audit finds backdated, and all steps back.
    fn audit(&self) -> (Vec<u64>, Vec<StepBack>) {
        let mut auditor = Auditor::new(self.trust.clone());
        for note in &self.notes {
            auditor.checkpoint(note.as_bytes()).unwrap();
        }
        let entries: Vec<_> = self.world.leaves.iter().map(|leaf| leaf.entry.clone()).collect();
        auditor.add(&entries, &[]);
        let (report, state) = auditor.finish();
        assert!(report.findings.iter().all(|finding| finding.check == Check::Backdated), "{:?}", report.findings);
        assert_eq!(report.refutes(), !report.findings.is_empty());
        assert_eq!(report.not_proven.contains(&NotProven::TimeSetBack), !state.steps_back().is_empty());
        (report.findings.iter().filter_map(|finding| finding.leaf).collect(), state.steps_back().to_vec())
    }
}

#[test]
fn voters_admitted_at_night_under_a_daytime_date_are_found() {
    // The lying leader's organisation may put any time into its own cosignatures.
    for liar_ms in [NIGHT_MS, CLOSES_MS - 60_000, NIGHT_MS + 24 * HOUR_MS] {
        let mut story = Story::new();
        let mut steps = Vec::new();
        for number in 0..3 {
            story.append_at(NIGHT_MS);
            story.publish([liar_ms, NIGHT_MS, NIGHT_MS]);
            story.world.time_ms = CLOSES_MS - 60_000;
            let leaf = story.world.state.size().get();
            steps.push(StepBack { leaf, from_ms: NIGHT_MS, to_ms: story.world.time_ms });
            assert_eq!(story.world.identify(1, 1, voter(1, number)), clean(), "the rules see nothing wrong");
        }
        story.append_at(NIGHT_MS);
        story.publish([liar_ms, NIGHT_MS, NIGHT_MS]);
        assert_eq!(story.audit(), (steps.iter().map(|step| step.leaf).collect(), steps));
    }
}

#[test]
fn a_corrected_clock_is_listed_and_accuses_nobody() {
    let ahead_ms = NOON_MS + 24 * HOUR_MS;
    let late_ms = NOON_MS + HOUR_MS;
    let cases = [
        ("the leader's clock was ahead", [ahead_ms, NOON_MS, NOON_MS], NOON_MS),
        ("all clocks were ahead", [ahead_ms; 3], NOON_MS),
        ("the leader's clock was ahead, and an outage delayed the cosignatures", [late_ms; 3], late_ms),
    ];
    for (what, before, after_ms) in cases {
        let mut story = Story::new();
        story.publish([NOON_MS; 3]);
        story.append_at(ahead_ms);
        story.publish(before);
        let leaf = story.append_at(NOON_MS + 2_000);
        story.publish([after_ms + 3_000; 3]);
        let step = StepBack { leaf, from_ms: ahead_ms, to_ms: NOON_MS + 2_000 };
        assert_eq!(story.audit(), (vec![], vec![step]), "{what}");
    }
}

/// A batch proposed before an outage is committed after it, and so follows a checkpoint that was cosigned in between.
#[test]
fn an_entry_that_was_committed_late_is_not_backdated() {
    let mut story = Story::new();
    story.publish([NOON_MS + HOUR_MS; 3]);
    story.append_at(NOON_MS + 5_000);
    story.publish([NOON_MS + HOUR_MS; 3]);
    assert_eq!(story.audit(), (vec![], vec![]));
}
