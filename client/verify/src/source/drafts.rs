//! Requests and responses for checking a draft record with a node, which returns a free sequence number and the
//! expected verdict.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use serde::{Deserialize, Serialize};
use tamga_ledger::ids::Digest;
use tamga_ledger::record::Record;
use tamga_words::Language;

/// A node's response to a draft record. It is only this node's prediction: the ledger judges the record when it is
/// submitted.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct DraftAnswer {
    /// The sequence number to use for the record, or for the first record of a series.
    pub sequence: u64,
    /// Why the ledger would reject the record now. `None` if it would not, or if the node does not predict rejections
    /// for this kind.
    pub refusal: Option<Objection>,
    /// The flags that the ledger would raise if the record were submitted now.
    #[serde(default, deserialize_with = "or_none")]
    pub flags: Vec<Objection>,
    /// The Merkle root over the admitted voters. A node returns it only for the commission's draft of the Voting seal,
    /// and only if the draft is otherwise complete.
    #[serde(default)]
    pub admitted_root: Option<Digest>,
}

/// A rejection or flag, as reported by a node.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize)]
pub struct Objection {
    /// The numeric code of the rejection or flag (docs/reference/RULES.md §15).
    pub code: u16,
    /// The machine-readable name of the rejection or flag.
    #[serde(default)]
    pub name: Option<String>,
    /// A description in English.
    #[serde(default)]
    pub text: Option<String>,
    /// The flag's detail value (docs/reference/RULES.md). `None` for a rejection.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<u64>,
}

fn or_none<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<Objection>, D::Error> {
    Ok(Option::deserialize(deserializer)?.unwrap_or_default())
}

/// A request for a node to check a draft record and assign it a sequence number.
#[derive(Debug, Clone, Copy)]
pub struct DraftQuestion<'a> {
    /// The record, without signatures.
    pub record: &'a Record,
    /// How many consecutive sequence numbers the author needs, including this record's. 0 if the record is already
    /// numbered.
    pub numbers: u32,
    /// A reservation for the sequence numbers, signed by one of the record's signers ([`tamga_ledger::reservation`]).
    /// It draws on a separate pool of numbers that unauthenticated callers cannot exhaust.
    pub reservation: Option<&'a [u8]>,
    /// The language in which the node should describe rejections and flags.
    pub language: Language,
}

impl DraftQuestion<'_> {
    /// Returns the path and the JSON body of the request. The path is relative to the node's URL.
    pub(super) fn to_request(self) -> Option<(String, serde_json::Value)> {
        let mut body = serde_json::json!({ "record": BASE64.encode(self.record.to_bytes()), "numbers": self.numbers });
        if let Some(signed) = self.reservation {
            body["reservation"] = BASE64.encode(signed).into();
        }
        Some((format!("api/v1/authors/{}/drafts", self.record.author_key()?), body))
    }
}
