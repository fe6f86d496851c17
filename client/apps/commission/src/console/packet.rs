//! The bytes in which a queue item is stored, and in which it travels to other consoles.
//!
//! ```text
//! header, [ created ms, is discarded, drafts, signatures ], then optionally [ key forms, refusals, documents ]
//! ```
//!
//! Earlier versions ignore the second array. Only a packet for another console has documents.

use super::queue::{ITEM_BYTES_MAX, QueueError, QueueItem, digest_of};
use minicbor::bytes::ByteVec;
use std::sync::Arc;
use tamga_author::author::{DraftSet, Share};
use tamga_ledger::codec;
use tamga_ledger::documents::Document;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey, Signature};

const HEADER: &[u8] = b"tamga queue item v1\n";

type StoredItem = (u64, bool, ByteVec, Vec<(PublicKey, Vec<Signature>)>);
type Attachments = (ByteVec, Vec<ByteVec>, Vec<ByteVec>);

/// Returns whether `bytes` start like a packet.
pub(super) fn is_packet(bytes: &[u8]) -> bool {
    bytes.starts_with(HEADER)
}

/// Returns the id of the item in a packet, without verifying anything.
pub(super) fn read_id(bytes: &[u8]) -> Option<Digest> {
    decode(bytes).map(|((_, _, set, _), _)| digest_of(&set))
}

fn decode(bytes: &[u8]) -> Option<(StoredItem, Option<Attachments>)> {
    let content = bytes.strip_prefix(HEADER)?;
    let mut decoder = minicbor::Decoder::new(content);
    let item = decoder.decode().ok()?;
    let attachments = if decoder.position() < content.len() { Some(decoder.decode().ok()?) } else { None };
    Some((item, attachments))
}

impl QueueItem {
    /// Decodes a packet, and verifies its signatures. Returns the item and the documents that its drafts name.
    pub(super) fn from_packet(bytes: &[u8], election: &ElectionId) -> Result<(Self, Vec<Document>), QueueError> {
        let ((created_ms, is_discarded, set, signatures), attachments) =
            decode(bytes).ok_or(QueueError::UnknownFile)?;
        if set.len() + attachments.as_ref().map_or(0, |(forms, ..)| forms.len()) > ITEM_BYTES_MAX {
            return Err(QueueError::UnknownFile);
        }
        let set = DraftSet::from_bytes(&set).and_then(Result::ok).ok_or(QueueError::UnknownFile)?;
        let mut item = Self { is_discarded, ..Self::new(set, election, created_ms)? };
        for (key, signatures) in signatures {
            item.add_signatures(signatures.into_iter().map(|signature| Share { key, signature }).collect())?;
        }
        let Some((forms, refusals, documents)) = attachments else { return Ok((item, Vec::new())) };
        item.forms = Arc::new(serde_json::from_slice(&forms).map_err(|_| QueueError::UnknownFile)?);
        for refusal in refusals {
            item.add_refusal(&refusal, election)?;
        }
        let named = item.documents();
        let documents = documents.iter().filter_map(|packed| Document::from_bytes(packed).ok());
        Ok((item, documents.filter(|document| named.contains(&document.digest())).collect()))
    }

    /// Encodes the item without its documents.
    pub(super) fn to_bytes(&self) -> Vec<u8> {
        self.to_packet(&[], usize::MAX)
    }

    /// Encodes the item with those of `documents` that fit into `bytes_max`.
    pub(super) fn to_packet(&self, documents: &[Document], bytes_max: usize) -> Vec<u8> {
        let pack = |shares: &Vec<Share>| Some((shares.first()?.key, shares.iter().map(|one| one.signature).collect()));
        let signatures = self.signatures.values().filter_map(pack).collect();
        let stored: StoredItem = (self.created_ms, self.is_discarded, self.set.to_bytes().into(), signatures);
        let mut bytes = [HEADER, &codec::encode(&stored)].concat();
        if self.forms.is_empty() && self.refusals.is_empty() && documents.is_empty() {
            return bytes;
        }
        let forms = serde_json::to_vec(&*self.forms).unwrap_or_default();
        let refusals = self.refusals.values().map(|refusal| refusal.letter.clone().into()).collect();
        let mut attachments: Attachments = (forms.into(), refusals, Vec::new());
        let mut size = bytes.len() + codec::encode(&attachments).len();
        for packed in documents.iter().map(Document::to_bytes) {
            // CBOR needs at most 9 bytes for a length, both here and in the list's head.
            let grown = size + packed.len() + 18;
            if grown <= bytes_max {
                size = grown;
                attachments.2.push(packed.into());
            }
        }
        bytes.extend(codec::encode(&attachments));
        bytes
    }
}
