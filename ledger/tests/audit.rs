//! Tests that the audit finds every falsification in a small ledger, and reports the leaf at which it begins.

use crate::prelude::*;
use tamga_ledger::audit::{FINDINGS_MAX, Finding, Report};
use tamga_ledger::kinds::{AmendmentBasis, Code};
use tamga_ledger::tree::{Frontier, Hash, HashReader, LeafHashes, TwinInclusionProof, prove_inclusion};
use tamga_ledger::trust::TrustError;
use tamga_platform::disk::Disk;
use tamga_test_election::audited::audited;

struct Copy {
    trust: Trust,
    entries: Vec<Vec<u8>>,
    confidential: Vec<Vec<u8>>,
    hashes: Vec<LeafHashes>,
    note: String,
}

/// Returns the ledger of a short day, sealed and cosigned by all three organisations.
fn copy() -> Copy {
    let mut world = World::open_1();
    for number in 0..3 {
        assert!(world.identify(1, 1, voter(1, number)).is_accepted());
    }
    world.identify(3, 1, voter(1, 0));
    world.identify(2, 1, voter(1, 5));
    world.batch(1, 1, [[1, 1, 1, 0, 0], [0; 5]], true);
    for station in 1..=4 {
        if station != 1 {
            world.batch(station, 1, [[0; 5]; 2], true);
        }
        let n = if station == 1 { 3 } else { 0 };
        let counters = Counters { identified_local: n, slips: n, printed_own: n, scanned: n, ..Counters::default() };
        assert!(world.phase(station, Phase::Close, counters).is_accepted());
    }
    assert!(world.seal(Stage::Voting).is_accepted());
    let trust = Trust::from_submission(sign_genesis(&election_1()), None).unwrap();
    let note = publish(&trust, &world, 3);
    Copy {
        trust,
        entries: world.leaves.iter().map(|leaf| leaf.entry.clone()).collect(),
        confidential: world.leaves.iter().map(|leaf| leaf.confidential.clone()).collect(),
        hashes: world.leaves.iter().map(|leaf| LeafHashes::from_entry(&leaf.entry)).collect(),
        note,
    }
}

fn audit(copy: &Copy) -> Report {
    let mut auditor = Auditor::new(copy.trust.clone());
    auditor.checkpoint(copy.note.as_bytes());
    let empty = [];
    let hashes = copy.hashes.chunks(7).chain(std::iter::repeat(&empty[..]));
    let chunks = copy.entries.chunks(7).zip(copy.confidential.chunks(7)).zip(hashes);
    for ((entries, confidential), hashes) in chunks {
        auditor.add_with_hashes(entries, confidential, hashes);
    }
    auditor.finish().0
}

fn first_leaf(report: &Report) -> Option<u64> {
    report.findings.iter().find_map(|finding| finding.leaf)
}

#[test]
fn an_honest_copy_passes() {
    let copy = copy();
    let report = audit(&copy);
    assert!(report.ok, "{:#?}", report.findings);
    assert_eq!(
        (report.entries, report.checkpoints_confirmed, report.entries_unconfirmed),
        (copy.entries.len() as u64, 1, 0)
    );
    assert_eq!(report.verdicts_not_rederived, 0);
}

#[test]
fn every_flipped_byte_is_found_at_its_leaf() {
    let copy = copy();
    let mut honest = Auditor::new(copy.trust.clone());
    honest.checkpoint(copy.note.as_bytes());
    for (leaf, entry) in copy.entries.iter().enumerate() {
        let body = &copy.confidential[leaf..=leaf];
        let hash = &copy.hashes[leaf..=leaf];
        for at in 0..entry.len() {
            let mut flipped = entry.clone();
            flipped[at] ^= 1 << (at % 8);
            let mut auditor = honest.clone();
            auditor.add_with_hashes(&[flipped], body, hash);
            let first = auditor.findings().first().map(|finding| finding.leaf);
            assert_eq!(first, Some(Some(leaf as u64)), "leaf {leaf} byte {at}");
        }
        honest.add_with_hashes(std::slice::from_ref(entry), body, hash);
    }
    assert!(honest.finish().0.ok);
}

#[test]
fn every_flipped_byte_of_a_confidential_body_is_found_at_its_leaf() {
    let mut copy = copy();
    let leaf = copy.confidential.iter().position(|body| !body.is_empty()).unwrap();
    for at in 0..copy.confidential[leaf].len() {
        copy.confidential[leaf][at] ^= 1;
        assert_eq!(first_leaf(&audit(&copy)), Some(leaf as u64), "byte {at}");
        copy.confidential[leaf][at] ^= 1;
    }
}

/// After the retention period, a node's files lack the confidential bodies. The trees never hashed those.
#[test]
fn a_ledger_whose_confidential_bodies_were_erased_still_audits() {
    let mut copy = copy();
    let disk = Arc::new(MemDisk::default());
    let open = || Store::open(Arc::clone(&disk) as Arc<dyn Disk>, "ledger".as_ref(), Options::default()).unwrap().0;
    let class = ConfidentialClass::UntilVotingSeal as u8;
    let bodies = copy.confidential.iter().filter(|body| !body.is_empty()).count();
    assert!(bodies > 0);
    let entries = copy.entries.iter().zip(&copy.confidential);
    let entries: Vec<_> = entries.map(|(entry, confidential)| NewEntry { entry, confidential, class }).collect();
    let head = open().append(LogPosition::default(), &entries).unwrap();
    open().erase_confidential(class).unwrap();

    let store = open();
    assert_eq!(store.head(), head, "both trees stay as they are");
    assert_eq!(store.disk_bytes().confidential, 0);
    let leaves = (0..head.size.get()).map(|leaf| LeafIndex::new(leaf).unwrap());
    copy.entries = leaves.clone().map(|leaf| store.entry(leaf).unwrap()).collect();
    let kept = leaves.map(|leaf| store.confidential(leaf).unwrap());
    assert_eq!(kept.filter(|kept| *kept == Confidential::Erased { class }).count(), bodies);
    copy.confidential.fill(Vec::new());
    let report = audit(&copy);
    assert!(report.ok && report.findings.is_empty(), "{:#?}", report.findings);
}

#[test]
fn dropped_duplicated_swapped_and_cut_entries_are_found() {
    let good = copy();
    let n = good.entries.len();
    let with = |change: &dyn Fn(&mut Copy)| {
        let mut changed = copy();
        change(&mut changed);
        audit(&changed)
    };
    for leaf in 1..n {
        let report = with(&|copy| {
            copy.hashes.clear();
            copy.entries.remove(leaf);
            copy.confidential.remove(leaf);
        });
        assert!(!report.ok, "dropped {leaf}");
        let report = with(&|copy| {
            copy.hashes.clear();
            copy.entries.insert(leaf, good.entries[leaf].clone());
            copy.confidential.insert(leaf, good.confidential[leaf].clone());
        });
        assert!(report.findings.iter().any(|finding| finding.check == Check::Duplicate), "duplicated {leaf}");
        assert_eq!(first_leaf(&report), Some(leaf as u64 + 1));
        if leaf + 1 < n {
            let report = with(&|copy| {
                copy.hashes.clear();
                copy.entries.swap(leaf, leaf + 1);
                copy.confidential.swap(leaf, leaf + 1);
            });
            assert!(!report.ok, "swapped {leaf}");
        }
    }
    let report = with(&|copy| {
        copy.entries.truncate(n - 1);
    });
    assert!(report.findings.iter().any(|finding| finding.check == Check::EntriesMissing));
}

#[test]
fn a_checkpoint_without_the_quorum_or_with_another_root_is_refused() {
    let mut copy = copy();
    let world = World::open_1();
    copy.note = publish(&copy.trust, &world, 2);
    let report = audit(&copy);
    assert_eq!(
        report.findings.iter().map(|finding| finding.check).collect::<Vec<_>>(),
        [Check::CheckpointMissing, Check::NoCheckpoint]
    );
    assert!(!report.refutes());
    let mut other = World::open_1();
    other.identify(1, 1, voter(1, 9));
    copy.note = publish(&copy.trust, &other, 3);
    let report = audit(&copy);
    let size = other.state.head().size.get();
    assert!(
        report.findings.iter().any(|finding| finding.check == Check::RootDiffers && finding.leaf == Some(size - 1))
    );
}

/// A copy without its archive lacks thousands of checkpoints. That proves no misconduct, and must not hide findings
/// that do.
#[test]
fn flood_of_missing_files_does_not_hide_a_contradiction() {
    let copy = copy();
    let mut auditor = Auditor::new(copy.trust.clone());
    auditor.checkpoint(copy.note.as_bytes());
    auditor.add(&copy.entries, &copy.confidential);
    for leaf in 0..FINDINGS_MAX as u64 {
        auditor.report(Finding::new(Check::CheckpointMissing, Some(leaf), "it is not there".to_owned()));
    }
    assert!(!auditor.clone().finish().0.refutes());
    auditor.report(Finding::new(Check::RootDiffers, Some(0), "both roots differ".to_owned()));
    let report = auditor.finish().0;
    assert!(report.refutes(), "{:?}", report.checks);
    assert_eq!(report.findings_total, FINDINGS_MAX as u64 + 1);
}

#[test]
fn audit_reports_verdicts_that_withheld_bodies_leave_unchecked() {
    let mut copy = copy();
    copy.confidential.iter_mut().for_each(Vec::clear);
    let report = audit(&copy);
    assert_eq!(report.verdicts_not_rederived, 5);
    assert_eq!(report.findings, [], "an honest ledger");
}

/// Auditors of a public copy have no confidential bodies.
#[test]
fn an_honest_ledger_passes_without_bodies_whatever_mode_an_offline_device_states() {
    for (election, mode) in [(election_1(), 0), (election_1(), 1), (election_2(), 0), (election_2(), 1)] {
        let mut world = if election.rules_version == 1 { World::open_1() } else { World::open_2(&[1]) };
        assert!(world.phase(1, Phase::OfflineStart, Counters::default()).is_accepted());
        let Submission { signed, confidential } = world.identification_with(1, 1, voter(1, 0), 0, vec![]);
        let mut record = signed.parse().unwrap();
        let stated: Identification = codec::decode(&record.body, 1_024).unwrap();
        record.body = codec::encode(&Identification { mode: Code::from_number(mode), ..stated });
        let signed = record.sign(&[&device_key(1)]).unwrap();
        assert!(world.submit(&Submission { signed, confidential }).is_accepted());
        let counters = Counters { identified_local: 1, printed_own: 1, slips: 1, ..Counters::default() };
        assert!(world.phase(1, Phase::Close, counters).is_accepted());

        let report = audited(&election, &world, false);
        assert_eq!(report.findings, [], "mode {mode} under version {} of the rules", election.rules_version);
        assert_eq!(report.verdicts_not_rederived, 1);
    }
}

/// Version 1 lets the registry amend a roll during the vote. Striking off a voter is refused if they have voted, which
/// an auditor without confidential bodies cannot check.
#[test]
fn an_honest_refusal_to_strike_off_a_voter_passes_without_bodies() {
    let mut world = World::new_1();
    world.define();
    world.register_keys();
    assert!(world.roll(1).is_accepted());
    assert!(world.phase(1, Phase::Open, Counters::default()).is_accepted());
    assert!(world.identify(1, 1, voter(1, 0)).is_accepted());
    let removed = tag(voter(1, 0)).roll_leaf().0.to_vec();
    let added = Vec::new();
    let total = world.state.roll(1).unwrap().total() - 1;
    let body = RollAmendment {
        list_version: 1,
        basis: AmendmentBasis::Moved.code(),
        document: Maybe(None),
        removed,
        added,
        total,
    };
    let refused = Verdict::Refused(Refusal::AlreadyAdmitted);
    assert_eq!(world.record(Scope::Station(1), &[&registry_key()], &body), refused);
    for with_bodies in [true, false] {
        assert_eq!(audited(&election_1(), &world, with_bodies).findings, [], "with bodies: {with_bodies}");
    }
}

#[test]
fn trust_is_built_only_from_the_genesis_entry_with_the_pinned_digest() {
    let copy = copy();
    let pinned = *copy.trust.election_id();
    assert!(Trust::from_entry(&copy.entries[0], &pinned).is_ok());
    let mut other = pinned;
    other.0[0] ^= 1;
    assert!(matches!(Trust::from_entry(&copy.entries[0], &other), Err(TrustError::OtherElection { .. })));
    assert!(Trust::from_entry(&copy.entries[1], &pinned).is_err());
}

#[test]
fn receipt_verifies_only_for_its_own_entry() {
    let copy = copy();
    let leaves: Vec<LeafHashes> = copy.entries.iter().map(|entry| LeafHashes::from_entry(entry)).collect();
    fn reader<H: TreeHash>(hashes: Vec<Hash>) -> impl HashReader<Error = std::convert::Infallible> {
        move |level: u8, index: u64| {
            let mut tree = Frontier::<H>::new();
            let width = 1_usize << level;
            tree.extend(hashes[index as usize * width..(index as usize + 1) * width].iter().copied()).unwrap();
            Ok(tree.root())
        }
    }
    let size = copy.trust.verify_checkpoint(copy.note.as_bytes()).unwrap().checkpoint().size;
    let leaf = LeafIndex::new(9).unwrap();
    let proof = TwinInclusionProof {
        sha256: prove_inclusion(
            &mut reader::<tamga_ledger::tree::Sha256Tree>(leaves.iter().map(|leaf| leaf.sha256).collect()),
            leaf,
            size,
        )
        .unwrap(),
        blake3: prove_inclusion(&mut reader::<Blake3Tree>(leaves.iter().map(|leaf| leaf.blake3).collect()), leaf, size)
            .unwrap(),
    };
    let receipt = Receipt { leaf, entry: copy.entries[9].clone(), proof, checkpoint: copy.note.clone() };
    let bytes = receipt.to_bytes();
    let verified = Receipt::from_bytes(&bytes).unwrap().verify(&copy.trust).unwrap();
    assert_eq!((verified.leaf(), verified.checkpoint().organisations().len()), (leaf, 3));
    for at in 0..bytes.len() {
        let mut damaged = bytes.clone();
        damaged[at] ^= 4;
        // Only unneeded signatures and unused names could change unnoticed, and this receipt has none.
        assert!(Receipt::from_bytes(&damaged).and_then(|receipt| receipt.verify(&copy.trust)).is_err(), "byte {at}");
    }
}
