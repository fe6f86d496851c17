//! Finds the entries that a court bundle may need, in such a way that the source cannot omit one unnoticed.
//!
//! Without an audit cache, every entry is read and checked against the checkpoint. With one, its index says which
//! entries exist, and only the routine ones about the subject are fetched.

use super::make::{ITEMS_MAX, MakeError};
use crate::source::map_concurrently;
use crate::verify::{IndexedEntry, VerifiedSource, VerifyError, over_entries, over_indexed_entries};
use tamga_ledger::court::{BundleSelection, Subject};
use tamga_ledger::tree::TILE_WIDTH;

/// The number of entry bundles that are fetched between two reports of progress.
const BUNDLES_AT_ONCE: usize = 32;

/// Selects the entries for a bundle about `subject`. The caller must still prove that each is in the ledger.
pub(super) fn select_entries<'a>(
    ledger: &VerifiedSource<'_>,
    subject: &'a Subject,
    mut progress: impl FnMut(u64, u64),
) -> Result<BundleSelection<'a>, MakeError> {
    if ledger.index.get().is_some() {
        let (mut selection, routine) =
            over_indexed_entries(ledger, &mut progress, |entries| gather_indexed(entries, subject))??;
        // The index has no ids of routine records, so a record that it lacks may still exist.
        if selection.has_all_named() {
            let bundles: Vec<_> = routine.chunk_by(|one, next| bundle_of(one) == bundle_of(next)).collect();
            for (done, group) in (0..).step_by(BUNDLES_AT_ONCE).zip(bundles.chunks(BUNDLES_AT_ONCE)) {
                progress(done, bundles.len() as u64);
                let fetched = map_concurrently(group, |rows| fetch_routine(ledger, rows))?;
                fetched.into_iter().flatten().for_each(|(leaf, bytes)| selection.offer(leaf, bytes));
            }
            return Ok(selection);
        }
    }
    over_entries(ledger, progress, |entries| gather_entries(entries, subject))?
}

/// Collects the entries that the court bundle may need.
fn gather_entries<'a>(
    entries: &mut dyn Iterator<Item = (u64, Vec<u8>)>,
    subject: &'a Subject,
) -> Result<BundleSelection<'a>, MakeError> {
    let mut selection = BundleSelection::new(subject);
    for (leaf, bytes) in entries {
        selection.offer(leaf, bytes);
        if selection.count() > ITEMS_MAX {
            return Err(MakeError::TooMany);
        }
    }
    Ok(selection)
}

/// Like [`gather_entries`], but only lists the routine entries about the subject.
fn gather_indexed<'a>(
    entries: &mut dyn Iterator<Item = IndexedEntry>,
    subject: &'a Subject,
) -> Result<(BundleSelection<'a>, Vec<IndexedEntry>), MakeError> {
    let mut selection = BundleSelection::new(subject);
    let mut routine = Vec::new();
    for entry in entries {
        match entry {
            IndexedEntry::Whole(leaf, bytes) => selection.offer(leaf, bytes),
            IndexedEntry::Routine { scope, .. } if selection.includes_station_of(scope) => routine.push(entry),
            IndexedEntry::Routine { .. } => {}
        }
        if selection.count() + routine.len() > ITEMS_MAX {
            return Err(MakeError::TooMany);
        }
    }
    Ok((selection, routine))
}

const fn bundle_of(entry: &IndexedEntry) -> u64 {
    entry.leaf() / TILE_WIDTH
}

/// Fetches routine entries that share an entry bundle. Each must match its row of the index, or a source could have it
/// left out by serving an entry about another station.
fn fetch_routine(ledger: &VerifiedSource<'_>, rows: &[IndexedEntry]) -> Result<Vec<(u64, Vec<u8>)>, VerifyError> {
    let Some(first) = rows.first() else { return Ok(Vec::new()) };
    let bundle = ledger.files.entries(bundle_of(first), ledger.size())?;
    if let Some(fault) = bundle.fault {
        return Err(fault.into());
    }
    let take = |row: &IndexedEntry| {
        let bytes = bundle.entries.get((row.leaf() % TILE_WIDTH) as usize)?;
        (IndexedEntry::from((row.leaf(), bytes)) == *row).then(|| (row.leaf(), bytes.clone()))
    };
    rows.iter().map(take).collect::<Option<_>>().ok_or(VerifyError::OtherEntries(ledger.size()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::entry::{Entry, Payload};
    use tamga_ledger::hidden::{EncryptionKey, KeyProof};
    use tamga_ledger::ids::{ElectionId, Maybe, Nonce, PublicKey, Signature};
    use tamga_ledger::kinds::{
        Body as _, Holder, HolderClass, Holders, KeyGrant, KeyRegistration, KeyReplacement, Kind, ReplacementKey,
        RotationReason,
    };
    use tamga_ledger::record::{RECORD_FORMAT, Record, Scope, SignedRecord};
    use tamga_ledger::verdict::Verdict;

    const COMMISSION: u8 = 1;
    const NO_SIGNATURE: Signature = Signature([0; 64]);

    /// Builds an accepted entry with a dummy signature. The code under test does not verify signatures.
    fn entry(kind: Kind, scope: Scope, signer: u8, body: Vec<u8>) -> Vec<u8> {
        let record = Record {
            format: RECORD_FORMAT,
            election: ElectionId::ZERO,
            kind: kind as u16,
            kind_version: 1,
            scope,
            signers: vec![PublicKey([signer; 32]).id()],
            author: 0,
            sequence: 1,
            not_after_ms: 0,
            supersedes: Maybe(None),
            nonce: Nonce([0; 16]),
            body,
            confidential: Maybe(None),
        };
        let payload = Payload::Full(SignedRecord { record: record.to_bytes(), signatures: vec![NO_SIGNATURE] });
        Entry { time_ms: 1, verdict: Verdict::Accepted(Vec::new()), payload }.to_bytes()
    }

    fn registration(grantor: u8, key: u8, class: HolderClass) -> Vec<u8> {
        let grant = KeyGrant {
            key: PublicKey([key; 32]),
            class: class.code(),
            scope: Scope::Election,
            kinds: Vec::new(),
            valid_from_ms: 0,
            valid_until_ms: 1,
            possession: NO_SIGNATURE,
        };
        entry(Kind::Key, Scope::Election, grantor, KeyRegistration { grants: vec![grant] }.to_bytes())
    }

    fn appointment(key: u8) -> Vec<u8> {
        let holder = Holder {
            organisation: "court".to_owned(),
            signing_key: PublicKey([key; 32]),
            encryption_key: EncryptionKey([0; 32]),
            possession: NO_SIGNATURE,
            key_proof: KeyProof([0; 64]),
        };
        entry(Kind::Holders, Scope::Election, COMMISSION, Holders { threshold: 2, holders: vec![holder] }.to_bytes())
    }

    fn leaves_for_station_1(entries: Vec<Vec<u8>>) -> Vec<u64> {
        let gathered = gather_entries(&mut (1..).zip(entries), &Subject::Station(1)).unwrap();
        gathered.into_items(u64::MAX, false).map(|(_, item)| item.leaf.get()).collect()
    }

    #[test]
    fn a_bundle_has_the_territorial_key_that_registered_a_signer() {
        let entries = vec![
            registration(COMMISSION, 2, HolderClass::Territorial),
            registration(COMMISSION, 3, HolderClass::Territorial),
            registration(2, 4, HolderClass::Member),
            registration(3, 5, HolderClass::Member),
            entry(Kind::Statement, Scope::Station(1), 4, Vec::new()),
        ];
        assert_eq!(leaves_for_station_1(entries), [1, 3, 5]);
    }

    fn replacement(signer: u8, old: u8, new: u8) -> Vec<u8> {
        let key = ReplacementKey {
            old: PublicKey([old; 32]).id(),
            key: PublicKey([new; 32]),
            class: HolderClass::Member.code(),
            scope: Scope::Station(2),
            possession: NO_SIGNATURE,
        };
        entry(
            Kind::KeyReplacement,
            Scope::Station(2),
            signer,
            KeyReplacement { keys: vec![key], reason: RotationReason::Routine.code() }.to_bytes(),
        )
    }

    #[test]
    fn a_bundle_has_the_replacement_that_registered_a_signer_and_the_key_that_signed_it() {
        let entries = vec![
            registration(COMMISSION, 2, HolderClass::Member),
            registration(COMMISSION, 3, HolderClass::Member),
            replacement(2, 8, 4),
            replacement(3, 9, 5),
            entry(Kind::Statement, Scope::Station(1), 4, Vec::new()),
        ];
        assert_eq!(leaves_for_station_1(entries), [1, 3, 5]);
    }

    #[test]
    fn a_bundle_has_the_appointment_of_a_holder_who_complained() {
        let complaint = entry(Kind::ShareComplaint, Scope::Station(1), 3, Vec::new());
        assert_eq!(leaves_for_station_1(vec![appointment(2), appointment(3), complaint]), [2, 3]);
    }
}
