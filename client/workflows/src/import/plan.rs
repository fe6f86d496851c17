//! Decides the fate of every row of an export, and orders the records.

use super::added::{SpareStations, UnknownRow, count_ballots, to_unit};
use super::export::{ANY_CONSTITUENCY, ExportAccount, ExportStatements, draft_station_name};
use super::layout::Layout;
use super::places::{self, RowScopes};
use super::records::{RowChange, RowDrafter};
use super::{ImportPlan, ImportReport, ImportRequest};
use crate::filing::DraftChecker;
use crate::table::{Grid, GridRow};
use crate::{Notice, Problem, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::election::import::list_rows;
use tamga_ledger::kinds::{Basis, Stage, Statement};
use tamga_ledger::record::Scope;
use tamga_ledger::state::State;
use tamga_message::ToMessage as _;

/// Works out what an export would file, without sending anything to a node.
pub fn plan_import(request: &ImportRequest, checker: &DraftChecker<'_>) -> Result<ImportPlan, WorkflowError> {
    let definition = checker.state.definition();
    let mut grid = Grid::read(&request.table)?;
    let layout = Layout::recognise(&mut grid, definition, request)?;
    let mut scopes = places::find_scopes(&grid, definition, request.is_remote)?;
    grid.remove_totals(|line| scopes.get(&line).is_some_and(Result::is_err));
    grid.review_doubts(&layout.sums, &request.table);
    grid.note_contradictions(&layout.sums);
    let constituencies = places::find_constituencies(&grid, definition);
    let mut spares = SpareStations::new(checker.state, &scopes, request.table.mapping.added.clone());
    spares.place_rows(&list_unknown_rows(&grid, &layout, &scopes, &constituencies), &request.added, &mut scopes);

    let export = ExportAccount::new(&request.table.bytes, grid.rows.len() + grid.problems.len());
    let mut plan =
        ImportPlan::new(ImportReport::new(grid.to_reading(), export), grid.to_mapping(&request.table.mapping));
    plan.mapping.added.clone_from(&spares.codes);
    let drafter = RowDrafter::new(request, checker, &layout)?;
    let ceiling_max = definition.stations().keys().map(|station| definition.ceiling(*station)).max().unwrap_or(0);
    let mut planner = Planner {
        request,
        checker,
        grid: &grid,
        layout: &layout,
        drafter,
        plan,
        drafted: BTreeSet::new(),
        ceiling_max,
    };
    planner.plan_rows(scopes, &constituencies);
    planner.hold_unread_ballots();
    planner.close_spares(&spares);
    planner.record_export();
    planner.advise_on_added_stations(&spares);
    planner.plan.report.problems.sort_by_key(|problem| problem.row);
    Ok(planner.plan)
}

fn list_unknown_rows<'a>(
    grid: &'a Grid,
    layout: &Layout<'_>,
    scopes: &RowScopes,
    constituencies: &[Option<u32>],
) -> Vec<UnknownRow<'a>> {
    let read = |(row, constituency): (&'a GridRow, &Option<u32>)| {
        let Err(Problem::UnknownStation { name }) = scopes.get(&row.line)? else { return None };
        let constituency = (*constituency)?;
        let counts = layout.ballots.read_counts(grid, row, constituency).ok().flatten();
        Some(UnknownRow { row, name: name.clone(), constituency, counts })
    };
    grid.rows.iter().zip(constituencies).filter_map(read).collect()
}

struct Planner<'a> {
    request: &'a ImportRequest,
    checker: &'a DraftChecker<'a>,
    grid: &'a Grid,
    layout: &'a Layout<'a>,
    drafter: RowDrafter<'a>,
    plan: ImportPlan,
    /// The places that get a record.
    drafted: BTreeSet<Scope>,
    /// The ceiling of the largest station, which is what a row of unknown size and place may hold.
    ceiling_max: u64,
}

impl<'a> Planner<'a> {
    const fn state(&self) -> &'a State {
        self.checker.state
    }

    fn is_unused_spare(&self, scope: Scope) -> bool {
        scope.station().is_some_and(|station| self.state().is_unused_spare(station))
    }

    fn has_published_figures(&self, scope: Scope) -> bool {
        self.drafter.find_published(scope).is_some() && !self.is_unused_spare(scope)
    }

    fn plan_rows(&mut self, mut scopes: RowScopes, constituencies: &[Option<u32>]) {
        let grid = self.grid;
        let definition = self.state().definition();
        let places: BTreeMap<u64, Scope> =
            scopes.iter().filter_map(|(line, scope)| Some((*line, *scope.as_ref().ok()?))).collect();
        places::reject_repeats(&mut scopes, definition);
        let present: BTreeSet<Scope> = places.values().copied().collect();
        let absent = self.drafter.list_published().filter(|scope| !present.contains(scope));
        let mut vanished: BTreeSet<Scope> = absent.filter(|scope| !self.is_unused_spare(*scope)).collect();
        let doubts = grid.index_doubts();
        let mut zeros = Vec::new();
        for (row, constituency) in grid.rows.iter().zip(constituencies) {
            let Some(scope) = scopes.remove(&row.line) else { continue };
            let change = scope.and_then(|scope| Ok((scope, self.drafter.draft_row(grid, row, scope)?)));
            let change = match (change, doubts.get(&row.line)) {
                (Ok((_, RowChange::Drafted { .. })) | Err(Problem::NeedsReason), Some(doubt)) => {
                    Err(doubt.problem.clone())
                }
                (change, _) => change,
            };
            match change {
                Err(problem) => {
                    self.count_unfiled(row, places.get(&row.line).copied(), constituency.unwrap_or(ANY_CONSTITUENCY));
                    self.plan.report.problems.push(problem.in_row(row.line));
                }
                Ok((scope, RowChange::Empty)) if self.has_published_figures(scope) => vanished.extend([scope]),
                Ok((scope, RowChange::Empty)) => {
                    self.plan.report.waiting += 1;
                    if let Some(closed) = scope.station().filter(|_| self.drafter.find_published(scope).is_some()) {
                        self.plan
                            .report
                            .export
                            .keep_open(definition.shown_constituency(closed), definition.ceiling(closed));
                    }
                }
                Ok((_, RowChange::Unchanged)) => self.plan.report.unchanged += 1,
                Ok((scope, RowChange::Drafted { draft, is_zero, is_withheld })) => {
                    zeros.extend(is_zero.then_some(row.line));
                    self.name_added_station(scope);
                    self.drafted.insert(scope);
                    self.plan.add(row.line, places::name_scope(definition, scope), *draft, is_withheld && !is_zero);
                }
            }
        }
        let report = &mut self.plan.report;
        report.reading.notices.extend((!zeros.is_empty()).then(|| Notice::Zeros { rows: list_rows(&zeros) }));
        report.vanished = vanished.into_iter().map(|scope| places::name_scope(definition, scope)).collect();
    }

    /// Accounts for a row that is not filed. `stated` is the constituency that the row itself names.
    fn count_unfiled(&mut self, row: &GridRow, place: Option<Scope>, stated: u32) {
        let state = self.state();
        let definition = state.definition();
        let ballots = self.layout.ballots.add_up(self.grid, row);
        let is_garbled = self.layout.ballots.is_garbled(self.grid, row);
        let Some(station) = place.and_then(|place| place.station()) else {
            // An added station that has not reported yet may hold its whole electorate.
            let electorate = self.layout.sums.read_electorate(self.grid, row);
            let open = match ballots {
                _ if is_garbled => ballots.max(electorate).max(self.ceiling_max),
                0 => electorate,
                _ => ballots,
            };
            return self.plan.report.export.add_row(stated, ballots, open);
        };
        let constituency = definition.shown_constituency(station);
        let counts = self.layout.ballots.read_counts(self.grid, row, constituency).ok().flatten();
        let open = match (state.unit(to_unit(station)).and_then(|unit| unit.protocol(self.request.basis)), counts) {
            _ if self.drafter.legal.is_annulled(to_unit(station)) => 0,
            (Some(published), _) if is_garbled => {
                ballots.max(definition.ceiling(station)).saturating_add(count_ballots(published))
            }
            _ if ballots == 0 => 0,
            (None, _) => ballots.saturating_sub(definition.ceiling(station)),
            (Some(published), Some(counts)) if counts.len() == published.counts.len() => {
                counts.iter().zip(&published.counts).map(|(new, old)| new.abs_diff(*old)).fold(0, u64::saturating_add)
            }
            (Some(published), _) => ballots.saturating_add(count_ballots(published)),
        };
        self.plan.report.export.add_row(constituency, ballots, open);
    }

    /// Accounts for the rows that could not be split into cells, and for the ballots that only a total shows.
    fn hold_unread_ballots(&mut self) {
        let report = &mut self.plan.report;
        for problem in &self.grid.problems {
            report.export.add_row(ANY_CONSTITUENCY, 0, self.ceiling_max);
            report.problems.push(problem.clone());
        }
        for doubt in self.grid.doubts.iter().filter(|doubt| matches!(doubt.problem, Problem::WrongTotal { .. })) {
            report.export.keep_open(ANY_CONSTITUENCY, doubt.ballots);
            report.problems.push(doubt.problem.clone().in_row(doubt.row));
        }
    }

    /// Publishes the name of a station when it first fills a spare.
    fn name_added_station(&mut self, scope: Scope) {
        let code = places::name_scope(self.state().definition(), scope);
        let found = self.plan.mapping.added.iter().find(|(_, spare)| **spare == code);
        if let Some((name, _)) = found.filter(|_| self.is_unused_spare(scope)) {
            self.plan.report.added.push(format!("{name} ({code})"));
            self.plan.after.extend(draft_station_name(self.checker, scope, name));
        }
    }

    /// Files an empty protocol for each free spare of a constituency whose other stations are all counted.
    fn close_spares(&mut self, spares: &SpareStations<'_>) {
        if !self.request.is_hand_count() {
            return;
        }
        let definition = self.state().definition();
        let is_missing = |station: &u32| {
            let unit = to_unit(*station);
            self.drafter.find_published(Scope::Unit(unit)).is_none()
                && !self.drafted.contains(&Scope::Unit(unit))
                && !self.drafter.legal.is_annulled(unit)
        };
        let free: BTreeSet<u32> = spares.list_free().filter(is_missing).collect();
        let missing = definition.stations().keys().filter(|station| !free.contains(station) && is_missing(station));
        let unfinished: BTreeSet<u32> = missing.map(|station| definition.shown_constituency(*station)).collect();
        for spare in free {
            let constituency = definition.shown_constituency(spare);
            if !unfinished.contains(&constituency) && !self.plan.report.export.is_open(constituency) {
                self.plan.after.extend(self.drafter.draft_empty(to_unit(spare)));
            }
        }
    }

    fn record_export(&mut self) {
        let state = self.state();
        // The ledger takes none of these rows, and the number of ballots must not precede the end of the embargo.
        let is_closed = state.is_embargoed(Scope::Election, self.checker.now_ms)
            || (state.seal(Stage::Results).is_some() && self.drafted.is_empty());
        if is_closed {
            return;
        }
        let is_hand = self.request.is_hand_count();
        let ExportStatements { before, after } = self.plan.report.export.plan_statements(self.checker, is_hand);
        let draft = |statement: Option<Statement>| {
            statement.map(|one| self.checker.draft(Scope::Election, &one, None)).transpose()
        };
        let has_new_doubts = before.is_some();
        match draft(before).and_then(|before| Ok((before, draft(after)?))) {
            Ok((before, after)) => {
                self.plan.before.extend(before);
                self.plan.after.extend(after);
            }
            Err(problem) => {
                self.plan.report.reading.notices.push(Notice::ExportNotRecorded(problem.to_message()));
                // Readers would take a result for settled that the unfiled ballots could still change.
                if has_new_doubts && is_hand {
                    self.plan.hold_all_rows();
                }
            }
        }
    }

    fn advise_on_added_stations(&mut self, spares: &SpareStations<'_>) {
        let report = &mut self.plan.report;
        let names = report.problems.iter().filter_map(|one| match &one.problem {
            Problem::UnknownStation { name } if !name.is_empty() => Some(name.as_str()),
            _ => None,
        });
        let names: Vec<&str> = names.take(spares.list_free().count()).collect();
        report.reading.notices.extend((!names.is_empty()).then(|| Notice::AddedStations { names: names.join(",") }));
    }
}

impl ImportRequest {
    fn is_hand_count(&self) -> bool {
        self.basis == Basis::Hand && !self.is_remote
    }
}
