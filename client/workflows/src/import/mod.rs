//! Compares a commission's export with the audited ledger, and files the rows that are new or have changed.
//!
//! The ledger is the only record of what has been filed, so an import can be repeated with any later export.
//!
//! | module | purpose |
//! |---|---|
//! | `layout` | matches the columns with the election's form and ballots |
//! | `places` | matches the rows with its stations or constituencies |
//! | `records` | decides what each row files |
//! | `report` | the fate of every row |

mod layout;
mod places;
mod records;
mod report;

pub use report::ImportReport;

use crate::filing::{DraftChecker, FilingSession};
use crate::table::{Grid, Mapping, TableInput};
use crate::{Notice, Progress, WorkflowError};
use layout::Layout;
use records::{RowChange, RowDrafter};
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_author::election::import::list_rows;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_ledger::sign::Signer;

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
}

impl ImportRequest {
    /// Creates a request for stations' protocols that corrects and confirms nothing.
    #[must_use]
    pub const fn new(table: TableInput, basis: Basis) -> Self {
        Self { table, basis, is_remote: false, reason: None, confirms_zeros: false, recounted: Vec::new() }
    }
}

/// The records that an import would file.
#[must_use]
pub struct ImportPlan {
    pub report: ImportReport,
    mapping: Mapping,
    drafts: Vec<Draft>,
    /// The row of each draft, and the name of its place.
    rows: Vec<(u64, String)>,
}

/// Works out what an export would file, without sending anything to a node.
pub fn plan_import(request: &ImportRequest, checker: &DraftChecker<'_>) -> Result<ImportPlan, WorkflowError> {
    let definition = checker.state.definition();
    let mut grid = Grid::read(&request.table)?;
    let layout = Layout::recognise(&mut grid, definition, request)?;
    let mut scopes = places::find_scopes(&grid, definition, request.is_remote)?;
    grid.remove_totals(&request.table, |line| scopes.get(&line).is_some_and(Result::is_err))?;
    let present: BTreeSet<Scope> = scopes.values().flatten().copied().collect();
    places::reject_repeats(&mut scopes, definition);
    let drafter = RowDrafter::new(request, checker, &layout)?;
    let report = ImportReport::new(grid.to_reading(), grid.problems.clone());
    let mut plan =
        ImportPlan { report, mapping: grid.to_mapping(&request.table.mapping), drafts: Vec::new(), rows: Vec::new() };
    let mut vanished: BTreeSet<Scope> = drafter.list_published().filter(|scope| !present.contains(scope)).collect();
    let mut zeros = Vec::new();
    for (row, scope) in grid.rows.iter().filter_map(|row| Some((row, scopes.remove(&row.line)?))) {
        match scope.and_then(|scope| Ok((scope, drafter.draft_row(&grid, row, scope)?))) {
            Err(problem) => plan.report.problems.push(problem.in_row(row.line)),
            Ok((scope, RowChange::Empty)) if drafter.find_published(scope).is_some() => vanished.extend([scope]),
            Ok((_, RowChange::Empty)) => plan.report.waiting += 1,
            Ok((_, RowChange::Unchanged)) => plan.report.unchanged += 1,
            Ok((scope, RowChange::Drafted { draft, is_zero, is_withheld })) => {
                zeros.extend(is_zero.then_some(row.line));
                plan.add(row.line, places::name_scope(definition, scope), *draft, is_withheld && !is_zero);
            }
        }
    }
    plan.report.reading.notices.extend((!zeros.is_empty()).then(|| Notice::Zeros { rows: list_rows(&zeros) }));
    plan.report.vanished = vanished.into_iter().map(|scope| places::name_scope(definition, scope)).collect();
    plan.report.problems.sort_by_key(|problem| problem.row);
    Ok(plan)
}

impl ImportPlan {
    fn add(&mut self, row: u64, name: String, draft: Draft, is_withheld: bool) {
        match draft.record().supersedes.0 {
            Some(_) => self.report.corrected.push(name.clone()),
            None => self.report.new += 1,
        }
        self.report.withheld.extend(is_withheld.then(|| name.clone()));
        self.rows.push((row, name));
        self.drafts.push(draft);
    }

    /// Saves the mapping, files the records, and waits for their publication.
    pub fn file(
        self,
        session: &mut FilingSession<'_>,
        signer: &dyn Signer,
        progress: Progress<'_>,
    ) -> Result<ImportReport, WorkflowError> {
        let Self { mut report, mapping, drafts, rows } = self;
        // A mapping under which no row could be read is probably wrong.
        if !drafts.is_empty() || report.unchanged > 0 {
            session.save_mapping(&mapping)?;
        }
        let mut rejected = BTreeSet::new();
        for (outcome, (row, name)) in session.file(drafts, signer, progress)?.into_iter().zip(&rows) {
            if let Err(problem) = outcome {
                rejected.insert(name);
                report.problems.push(problem.in_row(*row));
            }
        }
        report.corrected.retain(|name| !rejected.contains(name));
        report.withheld.retain(|name| !rejected.contains(name));
        report.new = rows.len() - rejected.len() - report.corrected.len();
        report.problems.sort_by_key(|problem| problem.row);
        report.published = Some(session.state().size().get());
        Ok(report)
    }
}
