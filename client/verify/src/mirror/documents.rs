//! A mirror's public documents. A file can arrive at the source without a new entry, so the mirror notes what it lacks.

use super::{FileBatch, Mirror, MirrorError, SiteGenerator};
use crate::documents::{CopiedDocuments, DocumentFolder, FetchedFile, fetch_file};
use crate::source::Source;
use crate::verify::VerifyError;
use std::sync::PoisonError;
use tamga_ledger::ids::Digest;
use tamga_ledger::state::State;
use tamga_platform::stored::StoredFile;

/// The file in the work folder that lists the digests of the files that the source did not supply.
const UNAVAILABLE_FILE: &str = "unavailable-documents";

impl Mirror {
    /// Brings the documents in line with the audited `state`, and tells `site` which pages are there. A deferred
    /// update trusts the files that the last one saw, so a damaged file is only repaired by the next full update.
    pub(super) fn update_documents(
        &self,
        state: &State,
        source: &dyn Source,
        site: &mut dyn SiteGenerator,
        is_deferred: bool,
    ) -> Result<CopiedDocuments, MirrorError> {
        let batch = FileBatch::new(&self.disk, &self.folder);
        let mut last = self.last_documents.lock().unwrap_or_else(PoisonError::into_inner);
        if !is_deferred {
            last.clear();
        }
        // A failure leaves `last` empty, because it may have removed files.
        let known = std::mem::take(&mut *last);
        let folder = DocumentFolder::new(&batch, &self.folder, known);
        site.set_documents(folder.mirror(state, source).map_err(VerifyError::from)?);
        batch.commit()?;
        let mut copied = folder.finish();
        *last = std::mem::take(&mut copied.present);
        Ok(copied)
    }

    /// Notes the files that are still to come. Call this last, so that an interrupted update is repeated.
    pub(super) fn save_unavailable(&self, copied: &CopiedDocuments) -> Result<(), MirrorError> {
        let file = StoredFile::new(&*self.disk, self.work.join(UNAVAILABLE_FILE));
        Ok(file.write_derived_json(&copied.unavailable).map_err(VerifyError::Stored)?)
    }

    /// Returns whether the source may now have a file that it lacked at the last update.
    pub(super) fn has_new_documents(&self, source: &dyn Source) -> bool {
        // An update rebuilds a list that is damaged or has an earlier format.
        let list = StoredFile::new(&*self.disk, self.work.join(UNAVAILABLE_FILE));
        let Ok(digests) = list.read_json::<Vec<Digest>>() else { return true };
        let mut fetched = digests.iter().flatten().map_while(|digest| fetch_file(source, digest).ok());
        fetched.any(|file| matches!(file, FetchedFile::Intact(_)))
    }
}
