//! Compares a commission's export with the audited ledger, and files the rows that are new or have changed.
//!
//! The ledger is the only record of what has been filed, so an import can be repeated with any later export.
//!
//! | module | purpose |
//! |---|---|
//! | `layout` | matches the columns with the election's form and ballots |
//! | `places` | matches the rows with its stations or constituencies |
//! | `added` | gives added stations a spare each |
//! | `closing` | finds the stations without a row, and closes those that did not open |
//! | `records` | decides what each row files |
//! | `comparison` | compares the export with itself, the definition and the ledger's history |
//! | `plan` | holds back the rows in doubt, and accounts for every row |
//! | `claims` | lists the differences to record, and the earlier ones that the export answers |
//! | `waiting` | claims the scanners' rows until their hand count arrives, and then files them |
//! | `export`, `report` | the record of the export, and the fate of every row |

mod added;
mod claims;
mod closing;
mod comparison;
mod export;
mod layout;
mod places;
mod plan;
mod records;
mod report;
mod waiting;

pub use crate::filing::waiting_rows::WaitingRows;
pub use plan::plan_import;
pub use report::ImportReport;
pub use waiting::{WaitingRound, plan_waiting_rows};

use crate::filing::FilingSession;
use crate::table::{Mapping, TableInput};
use crate::{Notice, Progress, WorkflowError};
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_ledger::kinds::Basis;
use tamga_ledger::sign::Signer;
use tamga_message::ToMessage as _;
use waiting::list_missing_scanner_counts;

/// An export, and what its figures are.
#[derive(Debug, Clone)]
pub struct ImportRequest {
    pub table: TableInput,
    pub basis: Basis,
    /// Whether each row is a constituency's total of remote ballots.
    pub is_remote: bool,
    /// The code of the reason for corrections. Without one, changed rows are only listed.
    pub reason: Option<u32>,
    /// Whether a row of zeros means that nobody voted. Many exports show a station that has not reported in this way.
    pub confirms_zeros: bool,
    /// The stations whose ordered recount has left the figures as they were.
    pub recounted: Vec<String>,
    /// The stations to file under a spare, each as `NAME` or `NAME=SPARE`.
    pub added: Vec<String>,
    /// The stations without a row that did not open. They are closed if the export completes the list.
    pub closed: Vec<String>,
    pub completeness: Completeness,
}

/// The user's statement about the stations that an export does not list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Completeness {
    /// More stations may be added, so a candidate can only lead.
    Unknown,
    /// The export is only a part, so it says nothing about them.
    Partial,
    /// There are none. The ledger records that, and the unused spares are closed.
    Complete,
    /// The table is a rehearsal's whole election if it has results.
    WholeRehearsal,
}

impl Completeness {
    /// Combines the user's two answers. A table that is only a part completes nothing.
    #[must_use]
    pub const fn from_answers(is_complete: bool, is_partial: bool) -> Self {
        match (is_complete, is_partial) {
            (_, true) => Self::Partial,
            (true, false) => Self::Complete,
            (false, false) => Self::Unknown,
        }
    }

    /// Returns whether the user has called the export the whole election.
    const fn is_whole(self) -> bool {
        matches!(self, Self::Complete | Self::WholeRehearsal)
    }
}

impl ImportRequest {
    /// Creates a request for stations' protocols that corrects and confirms nothing.
    #[must_use]
    pub const fn new(table: TableInput, basis: Basis) -> Self {
        Self {
            table,
            basis,
            is_remote: false,
            reason: None,
            confirms_zeros: false,
            recounted: Vec::new(),
            added: Vec::new(),
            closed: Vec::new(),
            completeness: Completeness::Unknown,
        }
    }
}

/// The records that an import would file.
#[must_use]
pub struct ImportPlan {
    pub report: ImportReport,
    pub mapping: Mapping,
    /// The scanners' rows to keep. [`plan_waiting_rows`] files them once this plan's records are in the ledger.
    pub waiting: WaitingRows,
    /// The records that must precede those of the rows.
    before: Vec<Draft>,
    drafts: Vec<Draft>,
    /// The row of each draft, and the name of its place.
    rows: Vec<(u64, String)>,
    /// The records that must follow them.
    after: Vec<Draft>,
}

impl ImportPlan {
    const fn new(report: ImportReport, mapping: Mapping, waiting: WaitingRows) -> Self {
        Self { report, mapping, waiting, before: Vec::new(), drafts: Vec::new(), rows: Vec::new(), after: Vec::new() }
    }

    /// Lists the records in the order in which they would be filed.
    pub fn list_drafts(&self) -> impl Iterator<Item = &Draft> {
        self.before.iter().chain(&self.drafts).chain(&self.after)
    }

    /// Returns whether filing would record or keep anything.
    #[must_use]
    pub fn has_changes(&self) -> bool {
        let ImportReport { awaiting_hand_count, kept_scanner_counts, .. } = &self.report;
        self.list_drafts().next().is_some() || !awaiting_hand_count.is_empty() || !kept_scanner_counts.is_empty()
    }

    fn add(&mut self, row: u64, name: String, draft: Draft, is_withheld: bool) {
        match draft.record().supersedes.0 {
            Some(_) => self.report.corrected.push(name.clone()),
            None => self.report.new += 1,
        }
        self.report.withheld.extend(is_withheld.then(|| name.clone()));
        self.rows.push((row, name));
        self.drafts.push(draft);
    }

    /// Saves the mapping, files the records and the scanners' rows that follow them, and waits for their publication.
    pub fn file(
        self,
        filing: &mut FilingSession<'_>,
        signer: &dyn Signer,
        progress: Progress<'_>,
    ) -> Result<ImportReport, WorkflowError> {
        let Self { mut report, mapping, waiting, before, drafts, rows, after } = self;
        // A mapping under which no row could be read is probably wrong.
        if !drafts.is_empty() || report.unchanged > 0 || !report.awaiting_hand_count.is_empty() {
            filing.save_mapping(&mapping)?;
        }
        filing.save_waiting_rows(&waiting)?;
        let mut rejected = BTreeSet::new();
        let of_rows = before.len()..before.len() + drafts.len();
        let mut outcomes = filing.file_in_stages(vec![before, drafts, after], signer, progress)?;
        for (outcome, (row, name)) in outcomes.drain(of_rows).zip(&rows) {
            if let Err(problem) = outcome {
                rejected.insert(name);
                report.problems.push(problem.in_row(*row));
            }
        }
        let unrecorded = outcomes.into_iter().find_map(Result::err);
        report.reading.notices.extend(unrecorded.map(|problem| Notice::ExportNotRecorded(problem.to_message())));
        report.corrected.retain(|name| !rejected.contains(name));
        report.withheld.retain(|name| !rejected.contains(name));
        report.new = rows.len() - rejected.len() - report.corrected.len();
        report.problems.sort_by_key(|problem| problem.row);
        if waiting != WaitingRows::default() {
            file_waiting_rows(filing, signer, progress, &mut report)?;
        }
        report.missing_scanner_counts = list_missing_scanner_counts(filing.state(), |_| false, |_| false);
        report.is_list_complete = filing.state().has_complete_lists();
        report.list_record = filing.state().list_completion();
        report.published = Some(filing.state().size().get());
        Ok(report)
    }
}

/// Files each waiting row whose hand count is in the ledger. Every round files one version of a place's row.
fn file_waiting_rows(
    filing: &mut FilingSession<'_>,
    signer: &dyn Signer,
    progress: Progress<'_>,
    report: &mut ImportReport,
) -> Result<(), WorkflowError> {
    report.kept_scanner_counts.clear();
    loop {
        let round = plan_waiting_rows(&filing.checker(signer.public_key())?)?;
        let has_records = round.list_drafts().next().is_some();
        let WaitingRound { waiting, filed, withheld, rows, notes } = round;
        let outcomes =
            if has_records { filing.file_in_stages(vec![rows, notes], signer, progress)? } else { Vec::new() };
        filing.save_waiting_rows(&waiting)?;
        let is_last = filed.is_empty() || outcomes.iter().any(Result::is_err);
        let accepted = filed.into_iter().zip(&outcomes).filter(|(_, outcome)| outcome.is_ok()).map(|(name, _)| name);
        add_missing(&mut report.kept_scanner_counts, accepted);
        add_missing(&mut report.close_to_hand_count, withheld);
        let rejection = outcomes.into_iter().find_map(Result::err);
        report.reading.notices.extend(rejection.map(|problem| Notice::ExportNotRecorded(problem.to_message())));
        if is_last {
            return Ok(());
        }
    }
}

fn add_missing(list: &mut Vec<String>, names: impl IntoIterator<Item = String>) {
    let known: BTreeSet<String> = list.iter().cloned().collect();
    list.extend(names.into_iter().filter(|name| !known.contains(name)));
}
