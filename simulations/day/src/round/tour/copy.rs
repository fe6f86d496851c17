//! Verifies the receipt of one protocol in a downloaded copy, then changes that protocol and audits the copy again.

use crate::error::RunResult;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{Basis, Body as _, Content, Protocol};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_ledger::tree::{LeafIndex, TILE_WIDTH, TileKind, TilePath};
use tamga_platform::disk::OsDisk;
use tamga_verify::source::{DirectorySource, Resource};
use tamga_verify::verify::{ProofBundle, VerifiedSource, audit, prove};

/// The results of verifying the receipt and of auditing the changed copy.
#[derive(Serialize)]
pub(super) struct CopyChecks {
    /// The station and the entry of the chosen protocol.
    pub(super) station: u32,
    pub(super) station_code: String,
    pub(super) leaf: u64,
    /// The entry that the receipt proves.
    pub(super) receipt_leaf: u64,
    pub(super) receipt_bytes: usize,
    pub(super) cosigners: usize,
    /// The first entry that the audit of the changed copy names.
    pub(super) refuted_at: Option<u64>,
}

/// Runs both checks on the first of `units` that shows its counts. The copy in `folder` is restored afterwards.
pub(super) fn prove_and_tamper(
    folder: &Path,
    state: &State,
    mut units: impl Iterator<Item = UnitId>,
) -> RunResult<CopyChecks> {
    let shown = units.find_map(|unit| {
        let protocol = state.unit(unit)?.protocol(Basis::Hand).filter(|protocol| !protocol.counts.is_empty())?;
        Some((unit.station, protocol.leaf))
    });
    let (station, leaf) = shown.ok_or("no station shows its counts")?;
    let election = state.election_id();
    let source = DirectorySource::new(Arc::new(OsDisk), folder);
    let opened = VerifiedSource::open(&source, &election)?;

    let (receipt, _) = prove(&opened, LeafIndex::new(leaf)?)?;
    let entry = receipt.entry.clone();
    let receipt = ProofBundle { genesis: opened.genesis.clone(), receipt, history: opened.history.clone() }.to_bytes();
    let verified = ProofBundle::from_bytes(&receipt)?.verify(&election)?;

    let tile = TilePath::in_tree(TileKind::Entries, leaf / TILE_WIDTH, opened.size()).ok_or("no such entry")?;
    let file = folder.join(Resource::Entries(tile).to_string());
    let original = std::fs::read(&file)?;
    let start = original.windows(entry.len()).position(|bytes| bytes == entry).ok_or("the copy lacks the entry")?;
    // In the file, each entry follows its length in two bytes.
    let changed = move_one_vote(&entry)?;
    let length = u16::try_from(changed.len())?.to_be_bytes();
    std::fs::write(&file, [&original[..start - 2], &length, &changed, &original[start + entry.len()..]].concat())?;
    let audited = audit(&VerifiedSource::open(&source, &election)?, |_, _| {});
    std::fs::write(&file, original)?;

    Ok(CopyChecks {
        station,
        station_code: state.definition().station_code(station),
        leaf,
        receipt_leaf: verified.leaf().get(),
        receipt_bytes: receipt.len(),
        cosigners: verified.checkpoint().organisations().len(),
        refuted_at: audited?.report.findings.iter().find_map(|finding| finding.leaf),
    })
}

/// Returns a protocol's entry in which one vote has moved to the next ballot position.
fn move_one_vote(entry: &[u8]) -> RunResult<Vec<u8>> {
    let mut entry = Entry::from_bytes(entry)?;
    let Payload::Full(signed) = &mut entry.payload else { return Err("the protocol's entry is a stub".into()) };
    let mut record = signed.parse()?;
    let mut protocol = Content::decode_as::<Protocol>(&record)?;
    let from = protocol.counts.iter().position(|votes| *votes > 0).ok_or("the protocol has no votes")?;
    let to = (from + 1) % protocol.counts.len();
    protocol.counts[from] -= 1;
    protocol.counts[to] += 1;
    record.body = protocol.to_bytes();
    signed.record = record.to_bytes();
    Ok(entry.to_bytes())
}
