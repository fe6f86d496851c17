//! Finds a record by what people have: its id, or a paper protocol's short code or QR code.

use crate::support::audit_cache::attach_index;
use crate::support::error::{Failure, usage_error};
use crate::support::ledger::read_accepted_records;
use crate::support::options::AuditCacheOptions;
use crate::support::session::Session;
use std::str::FromStr;
use tamga_labels::paper::code_in;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::{ParseIdError, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::receipt::{Receipt, VerifiedReceipt};
use tamga_ledger::submission::record_of;
use tamga_ledger::summary::paper_code;
use tamga_ledger::tree::LeafIndex;
use tamga_verify::verify::{IndexedEntry, VerifiedSource, VerifyError, find_record, prove, prove_entry};

/// The way in which a user names a record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RecordName {
    Id(RecordId),
    /// A protocol's short code, in its printed form.
    PaperCode(String),
}

impl FromStr for RecordName {
    type Err = ParseIdError;

    fn from_str(text: &str) -> Result<Self, ParseIdError> {
        text.parse().map(Self::Id).or_else(|error| code_in(text).map(Self::PaperCode).ok_or(error))
    }
}

/// Returns the short code in a text that could also be a file's name or content. `proof.tamga` has ten letters too, so
/// only a link, the text of a QR code and a code with its hyphen or space count.
pub(super) fn find_paper_code(text: &str) -> Option<String> {
    let text = text.trim();
    let is_scanned = text.contains("://") || text.starts_with("TAMGA");
    let has_separator = text.chars().nth(5).is_some_and(|sign| !sign.is_alphanumeric());
    let is_typed = has_separator && !text.contains(['.', '/', '\\']);
    code_in(text).filter(|_| (is_scanned || is_typed) && !text.contains('\n'))
}

/// Finds a record in the ledger, and builds and verifies its receipt.
pub(super) fn prove_named(
    opened: &VerifiedSource<'_>,
    name: &RecordName,
    session: &Session,
) -> Result<(Receipt, VerifiedReceipt), Failure> {
    let is_wanted = |entry: &Entry| match name {
        RecordName::Id(id) => entry.record_id() == *id,
        RecordName::PaperCode(code) => {
            let is_protocol = || record_of(entry).is_some_and(|record| record.is_kind(Kind::Protocol));
            paper_code(&entry.record_id()) == *code && entry.verdict.is_accepted() && is_protocol()
        }
    };
    if let Some(proven) = prove_from_index(opened, session, is_wanted) {
        return Ok(proven);
    }
    let (asked, leaf) = match name {
        RecordName::Id(id) => {
            (*id, session.progress("searching bundles").run(|progress| find_record(opened, id, progress))?)
        }
        RecordName::PaperCode(code) => find_protocol(opened, code, session)?,
    };
    let (receipt, verified) = prove(opened, leaf)?;
    // The search read unverified entries, and the source may have served others since.
    match verified.record_id() {
        found if found == asked => Ok((receipt, verified)),
        found => Err(VerifyError::OtherRecord { leaf, found, asked }.into()),
    }
}

/// Looks among the entries that the last audit has kept whole, and proves the first that is wanted. Returns `None` if
/// the source lacks it, because it may be older than that audit, or contradict it.
fn prove_from_index(
    opened: &VerifiedSource<'_>,
    session: &Session,
    is_wanted: impl Fn(&Entry) -> bool,
) -> Option<(Receipt, VerifiedReceipt)> {
    let matches = |(_, bytes): &(u64, Vec<u8>)| Entry::from_bytes(bytes).is_ok_and(|entry| is_wanted(&entry));
    attach_index(&AuditCacheOptions::default(), opened, session);
    let (leaf, bytes) = opened.index.get()?.scan(|all| all.filter_map(IndexedEntry::into_whole).find(matches))??;
    prove_entry(opened, LeafIndex::new(leaf).ok()?, bytes).ok()
}

fn find_protocol(opened: &VerifiedSource<'_>, code: &str, session: &Session) -> Result<(RecordId, LeafIndex), Failure> {
    let protocols = read_accepted_records(opened, Kind::Protocol, session)?;
    let found = protocols.iter().find(|protocol| paper_code(&protocol.id) == code);
    found.and_then(|protocol| Some((protocol.id, LeafIndex::new(protocol.leaf).ok()?))).ok_or_else(|| {
        usage_error!(
            "cli.unknown_paper_code",
            "no accepted protocol with the code {code} was found: check the code, or try again once it is published",
            code
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn name_of_a_missing_file_is_not_taken_for_a_paper_code() {
        for text in ["proof.tamga", "receipt123", "P2DJZ-JACR0/receipt", "P2DJZ\nJACR0", "https://example.org/en/"] {
            assert_eq!(find_paper_code(text), None, "{text}");
        }
        for text in ["p2djz jacro", "https://example.org/p/P2DJZ-JACR0\n", "TAMGA2:14:P2DJZ-JACR0:1:1:33369"] {
            assert_eq!(find_paper_code(text).as_deref(), Some("P2DJZ-JACR0"), "{text}");
        }
    }
}
