//! The report of an import or its preview.

use super::export::ExportAccount;
use crate::RowProblem;
use crate::table::TableReading;
use serde::Serialize;
use tamga_tables::read::listed;
use tamga_words::{Language, say};

/// The fate of every row. Stations are named by their codes, and constituencies by their numbers.
#[derive(Debug, Serialize)]
#[must_use]
pub struct ImportReport {
    #[serde(flatten)]
    pub reading: TableReading,
    pub new: usize,
    pub corrected: Vec<String>,
    pub unchanged: usize,
    /// The number of rows that have no figures yet.
    pub waiting: usize,
    /// The places among the new and corrected ones that have too few ballots to show.
    pub withheld: Vec<String>,
    /// The places that have published figures, but none in this table.
    pub vanished: Vec<String>,
    /// The added stations that this import publishes for the first time, each with its spare.
    pub added: Vec<String>,
    pub export: ExportAccount,
    pub problems: Vec<RowProblem>,
    /// The size of the audited checkpoint that covers the import, or `None` for a preview.
    pub published: Option<u64>,
}

impl ImportReport {
    pub(super) const fn new(reading: TableReading, export: ExportAccount) -> Self {
        Self {
            reading,
            new: 0,
            corrected: Vec::new(),
            unchanged: 0,
            waiting: 0,
            withheld: Vec::new(),
            vanished: Vec::new(),
            added: Vec::new(),
            export,
            problems: Vec::new(),
            published: None,
        }
    }

    /// Returns whether the ledger and the table agree after the import.
    #[must_use]
    pub const fn is_complete(&self) -> bool {
        self.problems.is_empty() && self.vanished.is_empty()
    }

    /// Returns one line for each row that was not filed, and for each list of places.
    #[must_use]
    pub fn describe_rows(&self, language: Language) -> Vec<String> {
        let mut lines = RowProblem::describe_all(&self.problems, language);
        let lists = [
            (language.say("Added stations"), &self.added),
            (language.say("Corrections"), &self.corrected),
            (language.say("Withheld, because they have too few ballots"), &self.withheld),
            (language.say("Published earlier and still in force, but missing from this table"), &self.vanished),
        ];
        for (title, places) in lists.into_iter().filter(|(_, places)| !places.is_empty()) {
            lines.push(format!("{title} ({}): {}", places.len(), listed(places)));
        }
        let ballots = self.export.unfiled_ballots;
        lines.extend(
            (ballots > 0).then(|| say!(language, "Ballots in the rows that were not filed: {ballots}", ballots)),
        );
        lines
    }

    /// Returns the number of rows of each kind, and says whether they are published.
    #[must_use]
    pub fn summarise(&self, language: Language) -> String {
        let Self { new, unchanged, waiting, .. } = self;
        let counts = say!(
            language,
            "New: {new}; corrected: {corrected}; unchanged: {unchanged}; no figures yet: {waiting}; \
             not filed: {failed}",
            new,
            corrected = self.corrected.len(),
            unchanged,
            waiting,
            failed = self.problems.len()
        );
        match self.published {
            Some(size) => say!(language, "{counts}. Published in the checkpoint of size {size}.", counts, size),
            None => say!(language, "{counts}. This is a preview: nothing was sent.", counts),
        }
    }
}
