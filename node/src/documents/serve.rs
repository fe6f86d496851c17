//! Lists documents, and reads their files for the public.
//!
//! The restrictions are checked on every read, because a correction or a takedown can come after the upload.

use bytes::Bytes;
use tamga_ledger::documents::{AccessToken, DocumentFilter, ListedDocument, MediaType, NamedDocument, Withheld};
use tamga_ledger::ids::Digest;
use tamga_ledger::state::State;

use super::Documents;

/// The reason why a reader does not get a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ReadRefusal {
    /// No published record names the file, or this node does not have it.
    Missing,
    /// This node cannot open its folder of documents.
    Unavailable,
    /// The file is encrypted, and the reader has not proved to be one of its parties.
    PartiesOnly,
    Withheld(Withheld),
}

impl Documents {
    /// Lists the documents that `select` takes from the state, with the status of their files on this node.
    pub(crate) fn list(&self, select: impl FnOnce(&State) -> Vec<NamedDocument>) -> Vec<ListedDocument> {
        let selected = select(&self.ledger.state.read());
        selected.iter().map(|named| self.describe(&self.ledger.state.read(), named)).collect()
    }

    /// Lists the documents of one station or record, unless that would mean waiting for a batch to be applied.
    pub(crate) fn try_list(&self, filter: DocumentFilter) -> Option<Vec<ListedDocument>> {
        let state = self.ledger.state.try_read()?;
        Some(state.select_documents(filter).into_iter().map(|named| self.describe(&state, named)).collect())
    }

    fn describe(&self, state: &State, named: &NamedDocument) -> ListedDocument {
        let files = self.files.get();
        let pages = files.map(|files| files.pages(&named.digest)).unwrap_or_default();
        state.list_document(named, &pages, |page| files.is_some_and(|files| files.has_page(page)))
    }

    /// Checks that a record below the leaf `published` allows a file to be served, and returns its type and size.
    pub(crate) async fn check_readable(&self, digest: Digest, published: u64) -> Result<(MediaType, u32), ReadRefusal> {
        if self.ledger.state.read().documents().is_empty() {
            return Err(ReadRefusal::Missing);
        }
        let files = self.files().await.map_err(|_| ReadRefusal::Unavailable)?;
        let state = self.ledger.state.read();
        if state.takedown(&digest).is_some() {
            return Err(ReadRefusal::Withheld(Withheld::TakenDown));
        }
        let is_withdrawn = state.documents_with_root(digest).any(|named| state.document_takedown(named).is_some());
        let mut refusal = if is_withdrawn { ReadRefusal::Withheld(Withheld::TakenDown) } else { ReadRefusal::Missing };
        for root in files.roots_of(digest) {
            let mut pages = files.pages(&root);
            // A page list may be served as soon as one of its pages may.
            pages.retain(|page| root == digest || page.digest == digest);
            for named in state.documents_with_root(root).take_while(|named| named.leaf < published) {
                for page in &pages {
                    match (state.check_page(named, page), files.describe(&digest)) {
                        (Ok(()), Some(file)) if root == digest || files.has_page(page) => return Ok(file),
                        (Ok(()), _) => {}
                        (Err(reason), _) => refusal = ReadRefusal::Withheld(reason),
                    }
                }
            }
        }
        Err(refusal)
    }

    /// Reads a file that [`check_readable`](Self::check_readable) has allowed. An encrypted one also needs the token of
    /// a party whose key has not been revoked.
    pub(crate) async fn read_public(&self, digest: Digest, access: Option<AccessToken>) -> Result<Bytes, ReadRefusal> {
        let file = self.read(digest).await.ok_or(ReadRefusal::Missing)?;
        let permits = |token: AccessToken| {
            let is_revoked = self.ledger.state.read().key(&token.key.id()).is_some_and(|key| key.revoked.is_some());
            !is_revoked && token.permits(self.context.trust.election_id(), &digest, &file)
        };
        if MediaType::from_start(&file) == MediaType::Encrypted && !access.is_some_and(permits) {
            return Err(ReadRefusal::PartiesOnly);
        }
        Ok(file)
    }
}
