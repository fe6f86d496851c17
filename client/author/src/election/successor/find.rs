//! Looks for the link to a correction without auditing the ledger.
//!
//! Every Statement that counts is proven against a cosigned checkpoint, so a source cannot invent a link. It can
//! withhold one, as it can by serving an old checkpoint.

use crate::registry::scan_accepted;
use std::ops::ControlFlow;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::KeyId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::record::Record;
use tamga_ledger::succession::{Link, find_proven_correction, is_about_correction};
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::{VerifiedSource, VerifyError, definition, prove_entry};

/// The kinds of record of which one is recorded soon after the polls open.
const POLLING_KINDS: [Kind; 4] = [Kind::Statement, Kind::StationPhase, Kind::Protocol, Kind::Countersign];

/// The correction that replaces a ledger, with the proof of its link.
#[derive(Debug, Clone)]
pub struct ProvenCorrection {
    /// The link.
    pub link: Link,
    /// The receipts of the organisations' Statements about corrections and their addresses, in leaf order.
    pub receipts: Vec<Receipt>,
}

/// Returns the correction that has replaced the ledger, if there is one.
///
/// A node lists its Statements, so only those are fetched. A copy or a mirror is read up to the opening hour.
///
/// # Errors
/// [`VerifyError`] if the source cannot be read, or a proof fails.
pub fn find_correction(opened: &VerifiedSource<'_>) -> Result<Option<ProvenCorrection>, VerifyError> {
    let has_lists = opened.files.source().leaves_of_kind(Kind::Statement, 0)?.is_some();
    let known = if has_lists { None } else { definition(opened)? };
    let is_over = |entry: &[u8]| {
        known.as_ref().is_some_and(|known| Entry::from_bytes(entry).is_ok_and(|one| !known.opens_after(one.time_ms)))
    };
    let record_keys = list_record_keys(opened);
    let mut proven = Vec::new();
    let visit = |leaf: LeafIndex, entry: Vec<u8>, record: &Record| {
        if is_over(&entry) {
            return Ok(ControlFlow::Break(()));
        }
        if is_about_correction(record) && record.author_key().is_some_and(|key| record_keys.contains(&key)) {
            proven.push((leaf.get(), prove_entry(opened, leaf, entry)?));
        }
        Ok(ControlFlow::Continue(()))
    };
    scan_accepted(opened, if has_lists { &POLLING_KINDS[..1] } else { &POLLING_KINDS }, 0, visit, |_, _| {})?;
    if proven.is_empty() {
        return Ok(None);
    }
    let Some(definition) = (if known.is_some() { known } else { definition(opened)? }) else { return Ok(None) };
    let entries = proven.iter().map(|(leaf, (_, verified))| (*leaf, verified.entry()));
    let link = find_proven_correction(&opened.trust, &definition, entries);
    Ok(link.map(|link| ProvenCorrection { link, receipts: proven.into_iter().map(|(_, (one, _))| one).collect() }))
}

/// Lists every record key that the organisations have had.
fn list_record_keys(opened: &VerifiedSource<'_>) -> Vec<KeyId> {
    let mut keys = Vec::new();
    for (_, organisation) in opened.trust.registry().organisations() {
        keys.push(organisation.record_key.id());
        keys.extend(organisation.retired.iter().map(|(record_key, ..)| record_key.id()));
    }
    keys
}
