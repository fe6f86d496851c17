//! The interface for generating a mirror's pages.

use super::{MirrorError, PageWriter};
use crate::verify::VerifiedSource;
use tamga_ledger::documents::ListedDocument;
use tamga_ledger::state::State;
use tamga_ledger::tree::TreeSize;

/// A callback that writes one file, given its path relative to the mirror's root.
pub type Put<'a> = dyn FnMut(&str, &[u8]) -> Result<(), MirrorError> + 'a;

/// Generates a mirror's human-readable pages from audited data.
pub trait SiteGenerator {
    /// Chooses the checkpoints for which the site needs a snapshot of the ledger's state. Returns their sizes, taken
    /// from `published`, in ascending order.
    ///
    /// This is called before `ledger` is audited. `before` is the mirror's current size, or `None` for a new mirror.
    ///
    /// # Errors
    /// Fails if `ledger` cannot be read.
    fn moments(
        &mut self,
        ledger: &VerifiedSource<'_>,
        before: Option<TreeSize>,
        published: &[TreeSize],
    ) -> Result<Vec<TreeSize>, MirrorError> {
        let _ = (ledger, before, published);
        Ok(Vec::new())
    }

    /// Called with the audited state at each checkpoint size returned by the `moments` method.
    fn moment(&mut self, ledger: &VerifiedSource<'_>, state: &State) {
        let _ = (ledger, state);
    }

    /// Called before `write`, with every named document and the status of its pages on the mirror.
    fn set_documents(&mut self, documents: Vec<ListedDocument>) {
        let _ = documents;
    }

    /// Called before `write`, with whether the tables and the pages that list every station's votes may stay as they
    /// are. If so, a later update asks for them.
    fn defer_bulky_pages(&mut self, is_deferred: bool) {
        let _ = is_deferred;
    }

    /// Writes the mirror's pages and returns the number of pages. This is called after the files that they link to have
    /// been written.
    ///
    /// # Errors
    /// Fails if `put` fails or `ledger` cannot be read.
    fn write(&mut self, ledger: &VerifiedSource<'_>, state: &State, put: &mut Put<'_>) -> Result<u64, MirrorError>;

    /// Like [`write`](Self::write), for a generator that knows when its files have to be durable.
    ///
    /// # Errors
    /// Same as [`write`](Self::write).
    fn write_batched(
        &mut self,
        ledger: &VerifiedSource<'_>,
        state: &State,
        writer: &mut dyn PageWriter,
    ) -> Result<u64, MirrorError> {
        self.write(ledger, state, &mut |address, bytes| writer.put(address, bytes).and_then(|()| writer.flush()))
    }

    /// Called when a mirror update fails. Implementations must discard everything received since the last successful
    /// update, because that data may be incorrect.
    fn forget(&mut self) {}
}
