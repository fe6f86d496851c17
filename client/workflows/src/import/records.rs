//! Decides whether a row is new, changed or already published, and drafts its record.

use super::ImportRequest;
use super::layout::Layout;
use crate::filing::DraftChecker;
use crate::filing::waiting_rows::{ScannerHold, WaitingRow, find_hold};
use crate::table::{Grid, GridRow, ScannerCounts};
use crate::{Problem, WorkflowError};
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_labels::stations::StationIndex;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Basis, Constituency, FormLine, LineValue};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::Legal;

/// The code of the reason "recount".
const RECOUNT: u32 = 3;
/// The code of the reason "decision", for a spare that is used after it was closed.
const DECISION: u32 = 4;

pub(super) enum RowChange {
    /// The row has no figures yet.
    Empty,
    Unchanged,
    /// The row has a scanner's counts that must follow the hand count, or an earlier row that has waited for it.
    Kept {
        row: WaitingRow,
        has_hand_count: bool,
    },
    /// The row has a scanner's counts that would reveal a few ballots beside the hand count.
    CloseToHandCount,
    Drafted {
        draft: Box<Draft>,
        is_zero: bool,
        is_withheld: bool,
    },
}

pub(super) struct RowDrafter<'a> {
    request: &'a ImportRequest,
    checker: &'a DraftChecker<'a>,
    layout: &'a Layout<'a>,
    pub(super) legal: &'a Legal,
    recounted: BTreeSet<u32>,
}

impl<'a> RowDrafter<'a> {
    pub(super) fn new(
        request: &'a ImportRequest,
        checker: &'a DraftChecker<'a>,
        layout: &'a Layout<'a>,
    ) -> Result<Self, WorkflowError> {
        let stations = StationIndex::new(checker.state.definition());
        let find = |name: &String| match stations.find_all(name)[..] {
            [station] => Ok(station),
            _ => Err(WorkflowError::from_other(Problem::UnknownStation { name: name.clone() })),
        };
        let recounted = request.recounted.iter().map(find).collect::<Result<_, _>>()?;
        Ok(Self { request, checker, layout, legal: &checker.legal, recounted })
    }

    /// Returns the id of the record that a row for this place would replace.
    pub(super) fn find_published(&self, scope: Scope) -> Option<RecordId> {
        let state = self.checker.state;
        match (scope, self.request.is_remote) {
            (Scope::Unit(unit), false) => Some(state.unit(unit)?.protocol(self.request.basis)?.id),
            (Scope::Constituency(number), true) => Some(state.remote_total(self.request.basis, number)?.id),
            _ => None,
        }
    }

    /// Lists the places that have published figures of the table's kind.
    pub(super) fn list_published(&self) -> impl Iterator<Item = Scope> {
        let state = self.checker.state;
        let constituencies = state.definition().constituencies().iter().map(|one| Scope::Constituency(one.number));
        let all = state.units().keys().map(|unit| Scope::Unit(*unit)).chain(constituencies);
        all.filter(|scope| self.find_published(*scope).is_some())
    }

    pub(super) fn draft_row(&self, grid: &Grid, row: &GridRow, scope: Scope) -> Result<RowChange, Problem> {
        let state = self.checker.state;
        let basis = self.request.basis;
        let constituency = match scope {
            Scope::Constituency(number) => number,
            other => other.station().map_or(0, |station| state.definition().shown_constituency(station)),
        };
        let Some(counts) = self.layout.ballots.read_counts(grid, row, constituency)? else {
            return Ok(RowChange::Empty);
        };
        let is_zero = counts.iter().all(|count| *count == 0);
        let replaced = self.find_published(scope);
        let explain = |reason: Option<u32>| match replaced {
            _ if is_zero && !self.request.confirms_zeros => Err(Problem::Zeros),
            Some(_) => reason.ok_or(Problem::NeedsReason),
            None => Ok(0),
        };
        let (draft, is_withheld) = if let Scope::Unit(unit) = scope {
            let lines = self.layout.read_lines(grid, row, unit.station)?;
            let mut body = state.build_protocol(unit.station, basis, self.layout.form, lines, counts, self.legal);
            let answers_order = self.answers_recount_order(unit);
            if state.has_figures(unit, &body) && !answers_order {
                return Ok(RowChange::Unchanged);
            }
            if let Some(change) = self.hold_scanner_counts(scope, &body.lines, &body.counts)? {
                return Ok(change);
            }
            let reason = state.is_unused_spare(unit.station).then_some(DECISION).or(self.request.reason);
            body.explanation = explain(if answers_order { Some(RECOUNT) } else { reason })?;
            (self.checker.draft(scope, &body, replaced)?, body.counts.is_empty())
        } else {
            let mut body = state.build_remote_total(basis, counts);
            if state
                .remote_total(basis, constituency)
                .is_some_and(|old| old.ballots == body.ballots && old.counts == body.counts)
            {
                return Ok(RowChange::Unchanged);
            }
            if let Some(change) = self.hold_scanner_counts(scope, &[], &body.counts)? {
                return Ok(change);
            }
            body.explanation = explain(self.request.reason)?;
            (self.checker.draft(scope, &body, replaced)?, body.counts.is_empty())
        };
        Ok(RowChange::Drafted { draft: Box::new(draft), is_zero, is_withheld })
    }

    /// Returns what becomes of a scanner's `counts` if they cannot be published now.
    fn hold_scanner_counts(
        &self,
        scope: Scope,
        lines: &[LineValue],
        counts: &[u64],
    ) -> Result<Option<RowChange>, Problem> {
        let DraftChecker { state, waiting, .. } = self.checker;
        let is_at_once = state.may_show(1) || self.request.table.mapping.scanner_counts == Some(ScannerCounts::AtOnce);
        if self.request.basis == Basis::Hand || is_at_once || counts.iter().all(|count| *count == 0) {
            return Ok(None);
        }
        match find_hold(state, scope, counts) {
            Some(ScannerHold::Close) => Ok(Some(RowChange::CloseToHandCount)),
            None if !waiting.contains(scope) => Ok(None),
            _ if self.request.reason.is_none() && waiting.is_corrected_by(state, scope, counts) => {
                Err(Problem::NeedsReason)
            }
            hold => {
                let lines = lines.iter().map(|line| (line.code.clone(), line.value)).collect();
                let row = WaitingRow { lines, counts: counts.to_vec(), reason: self.request.reason };
                Ok(Some(RowChange::Kept { row, has_hand_count: hold.is_none() }))
            }
        }
    }

    /// Drafts the protocol of a spare at which nobody voted.
    pub(super) fn draft_empty(&self, unit: UnitId) -> Result<Draft, Problem> {
        let state = self.checker.state;
        let form = self.layout.form;
        let constituency = state.definition().constituency(state.definition().shown_constituency(unit.station));
        let counts = vec![0; constituency.map_or(0, Constituency::positions)];
        let lines = form.lines.iter().map(|FormLine { code, .. }| LineValue { code: code.clone(), value: 0 }).collect();
        let body = state.build_protocol(unit.station, Basis::Hand, form, lines, counts, self.legal);
        self.checker.draft(Scope::Unit(unit), &body, None)
    }

    /// Returns whether the user has named the unit as recounted, and the order still awaits its protocol.
    pub(super) fn answers_recount_order(&self, unit: UnitId) -> bool {
        self.request.basis == Basis::Hand
            && self.recounted.contains(&unit.station)
            && self.checker.state.awaits_recount(unit, self.legal)
    }
}
