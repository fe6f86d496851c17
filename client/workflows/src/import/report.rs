//! The report of an import or its preview.

use super::export::ExportAccount;
use crate::RowProblem;
use crate::table::TableReading;
use serde::Serialize;
use tamga_ledger::ids::RecordId;
use tamga_ledger::state::State;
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
    /// Whether nothing is filed, until the user says whether a table with such places is only a part.
    pub may_be_partial: bool,
    /// The stations that have neither a row nor a protocol, although the user calls the table complete.
    pub without_row: Vec<String>,
    /// The stations that this import closes.
    pub closed: Vec<String>,
    /// The added stations that this import publishes for the first time, each with its spare.
    pub added: Vec<String>,
    /// The places whose scanner's counts are not filed, because they have no hand count yet.
    pub awaiting_hand_count: Vec<String>,
    /// The places whose scanner's counts are not filed, because the hand count has only a few ballots more or fewer.
    pub close_to_hand_count: Vec<String>,
    /// The places whose scanner's counts have waited on this computer, and follow their hand count now.
    pub kept_scanner_counts: Vec<String>,
    /// The places whose hand count stays in doubt until the scanner's counts that preceded it are published again.
    pub missing_scanner_counts: Vec<String>,
    /// The places that agree with this table, but stay in doubt because an earlier export differed.
    pub differed_earlier: Vec<String>,
    /// The rows of earlier exports that are neither stations of the ledger nor in this table.
    pub unfiled_earlier: Vec<String>,
    /// Whether the ledger records that its list of stations is complete, or would after this import.
    pub is_list_complete: bool,
    /// The latest record that says so.
    pub list_record: Option<RecordId>,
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
            may_be_partial: false,
            without_row: Vec::new(),
            closed: Vec::new(),
            added: Vec::new(),
            awaiting_hand_count: Vec::new(),
            close_to_hand_count: Vec::new(),
            kept_scanner_counts: Vec::new(),
            missing_scanner_counts: Vec::new(),
            differed_earlier: Vec::new(),
            unfiled_earlier: Vec::new(),
            is_list_complete: false,
            list_record: None,
            export,
            problems: Vec::new(),
            published: None,
        }
    }

    /// Turns the report into that of an import which files nothing, and asks whether the table is only a part.
    pub(super) fn into_question(self, state: &State) -> Self {
        let Self { reading, export, unchanged, waiting, vanished, problems, .. } = self;
        let is_list_complete = state.has_complete_lists();
        let list_record = state.list_completion();
        let blank = Self::new(reading, export);
        Self { unchanged, waiting, vanished, may_be_partial: true, problems, is_list_complete, list_record, ..blank }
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
            (
                language.say("Stations without a row; if they did not open, name them with --close-stations"),
                &self.without_row,
            ),
            (language.say("Closed, but in doubt until two organisations confirm their protocols"), &self.closed),
            (language.say("Withheld, because they have too few ballots"), &self.withheld),
            (language.say("Published earlier and still in force, but missing from this table"), &self.vanished),
            (
                language.say("Scanner counts that wait on this computer, and will be filed with the hand count"),
                &self.awaiting_hand_count,
            ),
            (language.say("Scanner counts that have waited, and now follow the hand count"), &self.kept_scanner_counts),
            (language.say("In doubt until the scanners' export is published again"), &self.missing_scanner_counts),
            (
                language
                    .say("Scanner counts that are withheld, because the hand count would reveal a few voters' choices"),
                &self.close_to_hand_count,
            ),
            (
                language.say("In doubt, because an earlier export differed; if this one is right, give a --reason"),
                &self.differed_earlier,
            ),
            (language.say("In an earlier export, but neither filed nor in this table"), &self.unfiled_earlier),
        ];
        for (title, places) in lists.into_iter().filter(|(_, places)| !places.is_empty()) {
            lines.push(format!("{title} ({}): {}", places.len(), listed(places)));
        }
        if self.may_be_partial {
            let question = language.say(
                "Nothing is filed, because the table lacks published rows. If it is only a part, use --partial. If it \
                 is the whole hand count, use --complete, which puts those stations in doubt.",
            );
            lines.push(question.to_owned());
            return lines;
        }
        let ballots = self.export.unfiled_ballots;
        lines.extend(
            (ballots > 0).then(|| say!(language, "Ballots in the rows that were not filed: {ballots}", ballots)),
        );
        lines.extend(self.describe_list(language));
        lines
    }

    /// Says whether the list of stations is complete, and what is left to do about it.
    fn describe_list(&self, language: Language) -> Vec<String> {
        if !self.is_list_complete {
            let advice = language.say(
                "Nobody wins until the list of stations is recorded as complete. Once no station is missing from it and \
                 every row names a known station, publish the hand counts with --complete.",
            );
            return vec![advice.to_owned()];
        }
        let state = match self.published {
            Some(_) => language.say("The list of stations is recorded as complete."),
            None => language.say("After this import, the list of stations is complete."),
        };
        let record = self.list_record.filter(|_| !self.unfiled_earlier.is_empty());
        let advice = record.map(|record| {
            say!(
                language,
                "If the earlier rows were no stations, two organisations confirm the list: tamga record draft act confirm \
                 --endorse {record}",
                record
            )
        });
        std::iter::once(state.to_owned()).chain(advice).collect()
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
