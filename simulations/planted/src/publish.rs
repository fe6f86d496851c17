//! Builds checkpoints with a chosen set of signatures, and the copy of the ledger that a node would serve.

use crate::day::Day;
use tamga_ledger::entry::Entry;
use tamga_ledger::history::History;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::tree::{Hash, InclusionProof, LeafIndex, TreeHash, TwinFrontier, TwinInclusionProof};
use tamga_test_election::audited::sign_checkpoint;
use tamga_test_election::copy::Copy;
use tamga_test_election::founding::{cosigner_name, standby_name};
use tamga_test_election::{cosigner_key, log_key, standby_key};

/// The signers of a checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Signers {
    /// All organisations sign, with the keys that were valid when the checkpoint was made.
    All,
    /// Only the commission's node signs the checkpoint.
    Commission,
    /// All organisations sign, but organisation 3 signs with the key of its lost node.
    LostKey,
}

/// Returns a signed checkpoint for the first `size` entries.
pub(crate) fn note(day: &Day, entries: &[Vec<u8>], size: u64, by: Signers) -> String {
    let mut frontier = TwinFrontier::new();
    for entry in &entries[..size as usize] {
        frontier.push_entry(entry).unwrap();
    }
    // The cosigners' clocks are correct, so they show the latest time of any entry.
    let readable = entries[..size as usize].iter().filter_map(|entry| Entry::from_bytes(entry).ok());
    let time_s = readable.map(|entry| entry.time_ms).max().unwrap() / 1_000 + 1;
    let spare = size > day.published[0] && by != Signers::LostKey;
    let organisations = if by == Signers::Commission { 1 } else { 3 };
    let cosigners = (1..=organisations).map(|number| match number {
        3 if spare => (standby_name(3), standby_key(3)),
        _ => (cosigner_name(number), cosigner_key(number)),
    });
    sign_checkpoint(&day.trust, &frontier.head(), cosigners, time_s, log_key(1))
}

/// Returns a day's ledger as honest nodes would publish it.
pub(crate) fn build_copy(day: &Day) -> Copy {
    let ledger = Copy::from_leaves(&day.world.leaves);
    let archive: Vec<_> =
        day.published.iter().map(|size| (*size, note(day, &ledger.entries, *size, Signers::All))).collect();
    let steps = day.world.state.nodes().leaves().into_iter().map(|leaf| {
        let (_, note) = archive.iter().find(|(size, _)| *size > leaf).unwrap();
        receipt(&ledger.entries, leaf, note)
    });
    Copy {
        note: archive.last().unwrap().1.clone(),
        history: History { steps: steps.collect() }.to_bytes(),
        archive,
        ..ledger
    }
}

fn receipt(entries: &[Vec<u8>], leaf: u64, note: &str) -> Receipt {
    let size = UnverifiedCheckpoint::from_bytes(note.as_bytes()).unwrap().claimed().size.get() as usize;
    let entries = &entries[..size];
    let at = leaf as usize;
    Receipt {
        leaf: LeafIndex::new(leaf).unwrap(),
        entry: entries[at].clone(),
        proof: TwinInclusionProof { sha256: path(entries, at), blake3: path(entries, at) },
        checkpoint: note.to_owned(),
    }
}

/// Computes an inclusion proof as in RFC 9162 §2.1.3.1.
fn path<H: TreeHash>(entries: &[Vec<u8>], leaf: usize) -> InclusionProof<H> {
    let mut row: Vec<Hash> = entries.iter().map(|entry| H::leaf(entry)).collect();
    let mut at = leaf;
    let mut path = Vec::new();
    while row.len() > 1 {
        path.extend(row.get(at ^ 1));
        row = row.chunks(2).map(|pair| if let [left, right] = pair { H::node(left, right) } else { pair[0] }).collect();
        at /= 2;
    }
    InclusionProof::new(path).unwrap()
}
