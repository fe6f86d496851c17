//! Splits the election definition into parts that each fit in a record.

use super::RecordBuilder;
use super::error::AuthorError;
use ed25519_dalek::SigningKey;
use minicbor::{Decode, Encode};
use tamga_ledger::codec;
use tamga_ledger::definition::{Definition, DefinitionError, ExtraParts, part_digest};
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{
    Body as _, Code, Constituency, DefinitionPart, Form, MajorityRule, PartKind, SeatRule, Station,
};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;

/// The maximum size of the content of one definition record, in bytes. The rest of the record (its header, one signer
/// and the other fields) adds less than 1 KiB.
pub const PART_CONTENT_BYTES_MAX: usize = 55 * 1024;

/// The inputs for an election definition: constituencies, stations, forms and the seat rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DefinitionPlan {
    /// The constituencies, numbered consecutively from 1.
    pub constituencies: Vec<Constituency>,
    /// The polling stations, in any order.
    pub stations: Vec<Station>,
    /// The forms on which stations fill in their protocols.
    pub forms: Vec<Form>,
    /// The rule for allocating seats.
    pub seat_rule: SeatRule,
}

impl DefinitionPlan {
    /// Splits the definition into parts and validates them with the ledger's own rules. Returns the parts in order, and
    /// the assembled definition.
    ///
    /// # Errors
    /// Returns [`AuthorError::PartItem`] if a single item is too large for a part, and [`AuthorError::Definition`] if
    /// the definition is invalid.
    pub fn into_parts(self) -> Result<(Vec<DefinitionPart>, Definition), AuthorError> {
        self.into_all_parts(None, &ExtraParts::default())
    }

    /// Like [`into_parts`](Self::into_parts), with an optional majority rule and the parts of later rules versions.
    ///
    /// # Errors
    /// Fails in the same cases as [`into_parts`](Self::into_parts).
    pub fn into_all_parts(
        self,
        majority: Option<MajorityRule>,
        extra: &ExtraParts,
    ) -> Result<(Vec<DefinitionPart>, Definition), AuthorError> {
        let mut contents: Vec<(Code<PartKind>, Vec<u8>)> = Vec::new();
        let mut add =
            |kind: Code<PartKind>, lists: Vec<Vec<u8>>| contents.extend(lists.into_iter().map(|bytes| (kind, bytes)));
        add(PartKind::Constituencies.code(), split("constituency", self.constituencies)?);
        add(PartKind::Stations.code(), split("station", self.stations)?);
        add(PartKind::Forms.code(), split("form", self.forms)?);
        add(PartKind::SeatRule.code(), vec![codec::encode(&self.seat_rule)]);
        add(PartKind::MajorityRule.code(), majority.iter().map(codec::encode).collect());
        contents.extend(extra.to_parts(0).into_iter().map(|part| (part.part_kind, part.content)));
        let mut definition = Definition::default();
        let mut parts = Vec::with_capacity(contents.len());
        for ((part_kind, content), number) in contents.into_iter().zip(0..) {
            let part = DefinitionPart { part_kind, number, content };
            definition.add(&part)?;
            parts.push(part);
        }
        let last = parts.len().saturating_sub(1) as u32;
        definition.check_whole().map_err(|what| DefinitionError { part: last, what })?;
        Ok((parts, definition))
    }
}

/// Returns the digests of the definition parts, as the genesis record lists them.
pub(super) fn digests(parts: &[DefinitionPart]) -> Vec<Digest> {
    parts.iter().map(|part| part_digest(&part.to_bytes())).collect()
}

/// Splits `items` into encoded lists. Each list holds as many items as will fit in one definition record.
fn split<T: Encode<()> + for<'b> Decode<'b, ()>>(
    what: &'static str,
    items: Vec<T>,
) -> Result<Vec<Vec<u8>>, AuthorError> {
    // A CBOR array header takes at most 9 bytes.
    const HEAD: usize = 9;
    let mut lists = Vec::new();
    let mut list = Vec::new();
    let mut bytes = HEAD;
    for item in items {
        let size = codec::encode(&item).len();
        if HEAD + size > PART_CONTENT_BYTES_MAX {
            return Err(AuthorError::PartItem { what, bytes: size });
        }
        if bytes + size > PART_CONTENT_BYTES_MAX {
            lists.push(codec::encode(&std::mem::take(&mut list)));
            bytes = HEAD;
        }
        bytes += size;
        list.push(item);
    }
    if !list.is_empty() {
        lists.push(codec::encode(&list));
    }
    Ok(lists)
}

impl RecordBuilder {
    /// Builds the definition's records, in the order in which they must be submitted.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn definition(
        &self,
        commission: &SigningKey,
        parts: &[DefinitionPart],
    ) -> Result<Vec<Submission>, AuthorError> {
        parts.iter().map(|part| self.write(Scope::Election, &[commission], part)).collect()
    }
}
