//! Writes the result tables: CSV files for programs, and a workbook in each language.

use super::{FileBatch, Mirror, MirrorError};
use crate::report::sheet::LANGUAGES;
use crate::report::{Stamp, TableBuilder, WORKBOOK_FILE, remove_resolved_tables};
use crate::source::map_concurrently;
use crate::verify::{VerifiedSource, cited_checkpoint, result_views};
use tamga_ledger::state::State;
use tamga_spreadsheets::{Form, WriteError};
use tamga_words::Language;

impl Mirror {
    /// Adds the tables to `batch`, and returns the number of files.
    pub(super) fn write_tables(
        &self,
        ledger: &VerifiedSource<'_>,
        state: &State,
        batch: &FileBatch,
    ) -> Result<u64, MirrorError> {
        let checkpoint = cited_checkpoint(ledger, state)?;
        let head = checkpoint.checkpoint();
        let stamp = Stamp {
            election: self.pinned.to_string(),
            size: head.size.get(),
            sha256: head.roots.sha256.to_base64(),
            rehearsal: ledger.trust.election().real.is_false(),
        };
        let definition = state.definition();
        let (results, certain) = result_views(state);
        let builder = |language| TableBuilder::new(&results, &certain, definition, &stamp, language);
        let [ky, ru, en] = LANGUAGES.map(Some);
        let counts = map_concurrently(&[None, ky, ru, en], |workbook| match workbook {
            Some((language, code, _)) => write_workbook(&builder(*language), code, batch).map(|()| 1),
            None => self.write_plain_tables(&builder(Language::En), batch),
        })?;
        Ok(counts.iter().sum())
    }

    fn write_plain_tables(&self, builder: &TableBuilder<'_>, batch: &FileBatch) -> Result<u64, MirrorError> {
        let tables = builder.start_tables();
        let count = tables.len() as u64;
        let data = self.folder.join("data");
        remove_resolved_tables(&*self.disk, &data, &tables).map_err(self.disk_error(&data))?;
        for (name, table) in tables {
            let file = table.write_streaming(Form::Plain, builder.remaining_rows(name, Form::Plain));
            batch.add(&format!("data/{name}"), &file.map_err(describe_failure)?)?;
        }
        Ok(count)
    }
}

fn write_workbook(builder: &TableBuilder<'_>, folder: &str, batch: &FileBatch) -> Result<(), MirrorError> {
    batch.add(&format!("{folder}/{WORKBOOK_FILE}"), &builder.workbook().map_err(describe_failure)?)
}

fn describe_failure(error: WriteError) -> MirrorError {
    MirrorError::Tables(error.to_string())
}
