//! Reads the election definition from a ledger's first entries. No audit is needed, because the genesis record lists
//! each part's digest.

use super::error::VerifyError;
use super::open::VerifiedSource;
use crate::source::bundle_count;
use std::collections::BTreeMap;
use tamga_ledger::definition::{Definition, part_digest};
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Body as _, Content, DefinitionPart};
use tamga_ledger::submission::record_of;

/// Returns the definition, or `None` if the source does not yet have a valid copy of every part that the genesis record
/// lists.
///
/// # Errors
/// Returns [`VerifyError`] if the entries cannot be read.
pub fn definition(ledger: &VerifiedSource<'_>) -> Result<Option<Definition>, VerifyError> {
    let due = &ledger.trust.election().parts;
    let mut found: BTreeMap<usize, DefinitionPart> = BTreeMap::new();
    let size = ledger.size();
    for index in 0..bundle_count(size) {
        let bundle = ledger.files.entries(index, size)?;
        for entry in &bundle.entries {
            let Some(part) = part_in(entry) else { continue };
            if let Some(place) = due.iter().position(|digest| *digest == part_digest(&part.to_bytes())) {
                found.insert(place, part);
            }
        }
        if found.len() == due.len() {
            let mut definition = Definition::default();
            let whole = found.values().all(|part| definition.add(part).is_ok());
            return Ok(whole.then_some(definition));
        }
        if let Some(fault) = bundle.loss() {
            return Err(fault.clone().into());
        }
    }
    Ok(None)
}

fn part_in(entry: &[u8]) -> Option<DefinitionPart> {
    let record = record_of(&Entry::from_bytes(entry).ok()?)?;
    Content::decode_as::<DefinitionPart>(&record).ok()
}
