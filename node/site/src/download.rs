//! Helps a server cache the tables: parses their file names, computes their entity tags, and compresses them.

use std::io::{self, BufRead, Read, Write as _};
use tamga_words::Language;

use flate2::Compression;
use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;
use tamga_labels::parallel::tables::NAMES as PARALLEL_NAMES;
use tamga_ledger::kinds::Kind;
use tamga_spreadsheets::Form;

use crate::{Site, parallel, tables};

/// The cache key of a downloadable table: everything that determines its content, except the ledger size.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TableFile {
    pub(crate) name: &'static str,
    pub(crate) form: Form,
    lang: Language,
    /// The number of definition records that the node has indexed so far. It affects a table's content, because the
    /// names of places and candidates come from the definition.
    definition_parts: usize,
}

impl TableFile {
    /// Parses a file name such as `stations.xlsx`. Returns `None` if the site has no such table.
    #[must_use]
    pub fn parse(site: &Site, lang: Language, file: &str) -> Option<Self> {
        let (name, ending) = file.rsplit_once('.')?;
        let names = if parallel::is_parallel(site) { &PARALLEL_NAMES[..] } else { &tables::NAMES[..] };
        let name = names.iter().copied().find(|known| *known == name)?;
        let definition_parts = site.record_index.now().kind(Kind::DefinitionPart).len();
        Some(Self { name, form: Form::of_ending(ending)?.for_language(lang), lang, definition_parts })
    }

    /// Returns the table's HTTP ETag for a given ledger size, without building the table.
    #[must_use]
    pub fn tag(&self, size: u64) -> String {
        let Self { name, form, lang, definition_parts } = self;
        format!("W/\"{name}.{}-{}-{size}-{definition_parts}\"", form.ending(), lang.code())
    }

    /// Whether the file is text, and therefore worth compressing.
    #[must_use]
    pub fn is_text(&self) -> bool {
        self.form != Form::Workbook
    }
}

/// Compresses a file with gzip.
///
/// # Errors
/// If the compressor fails.
pub fn gzip(plain: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(plain)?;
    encoder.finish()
}

/// Decompresses the output of [`gzip`] as it is read.
pub fn gunzip<R: BufRead + Send>(compressed: R) -> impl Read + Send {
    GzDecoder::new(compressed)
}
