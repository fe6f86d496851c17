//! Decides the fate of every row of an export, and orders the records.

use super::added::{ALL_STATIONS, SpareStations, UnknownRow, to_unit};
use super::claims::{ANY_CONSTITUENCY, ExportClaims};
use super::closing::{claim_ceiling, is_closed, list_without_row, select_closed};
use super::comparison::compare_export;
use super::export::{ExportAccount, draft_note, draft_station_name};
use super::layout::Layout;
use super::places::{self, RowScopes};
use super::records::{RowChange, RowDrafter};
use super::waiting::{derive_subject, list_missing_scanner_counts, to_place};
use super::{Completeness, ImportPlan, ImportReport, ImportRequest};
use crate::filing::DraftChecker;
use crate::table::{Doubt, Grid, GridRow};
use crate::{Notice, Problem, WorkflowError};
use std::collections::{BTreeMap, BTreeSet};
use tamga_import::election::list_rows;
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{ExportFact, ExportNote, State};
use tamga_platform::planted;

/// The most added stations that a notice asks the user to name.
const NAMES_LISTED_MAX: usize = 20;

/// Works out what an export would file, without sending anything to a node.
pub fn plan_import(request: &ImportRequest, checker: &DraftChecker<'_>) -> Result<ImportPlan, WorkflowError> {
    let definition = checker.state.definition();
    let mut grid = Grid::read(&request.table)?;
    let mut layout = Layout::recognise(&mut grid, definition, request)?;
    layout.ballots.excuse_candidates(&checker.legal);
    grid.hold_reordered_rows(definition);
    let mut scopes = places::find_scopes(&grid, definition, request.is_remote)?;
    grid.remove_totals(|line| scopes.get(&line).is_some_and(Result::is_err));
    let constituencies = places::find_constituencies(&grid, definition);
    let mut spares = SpareStations::new(checker.state, &scopes, request.table.mapping.added.clone());
    spares.place_rows(&list_unknown_rows(&grid, &layout, &scopes, &constituencies), &request.added, &mut scopes);
    let drafter = RowDrafter::new(request, checker, &layout)?;
    let doubts = compare_export(request, checker.state, (&grid, &layout), &scopes, &drafter);
    grid.doubts.extend(doubts);
    grid.review_doubts(&layout.sums, &request.table);
    grid.note_contradictions(&layout.sums);

    let present: BTreeSet<Scope> = scopes.values().flatten().copied().collect();
    let unplaced_rows = scopes.values().filter(|scope| scope.is_err()).count() + grid.problems.len();
    let without_row = list_without_row(checker.state, &checker.legal, &present);
    let closing = select_closed(checker.state, &request.closed, &without_row)?;

    let export = ExportAccount::new(&request.table.bytes, grid.rows.len() + grid.problems.len(), &checker.export_salt);
    let claims = ExportClaims::new(checker.state, request, export.subject);
    let report = ImportReport::new(grid.to_reading(), export);
    let mut plan = ImportPlan::new(report, grid.to_mapping(&request.table.mapping), checker.waiting.clone());
    plan.mapping.added.clone_from(&spares.codes);
    let ceiling_max = definition.stations().keys().map(|station| definition.ceiling(*station)).max().unwrap_or(0);
    let mut planner = Planner {
        request,
        checker,
        grid: &grid,
        layout: &layout,
        drafter,
        plan,
        claims,
        is_file_in_doubt: grid.doubts.iter().any(Doubt::concerns_file),
        ceiling_max,
        drafted: BTreeSet::new(),
        kept: BTreeSet::new(),
    };
    planner.plan_rows(scopes, &constituencies);
    planner.hold_unread_ballots();
    // A row that cannot be read or placed may be that of a vanished station, and is claimed as such.
    if request.completeness == Completeness::Unknown && planner.plan.report.vanished.len() > unplaced_rows {
        let ImportPlan { report, mapping, .. } = planner.plan;
        return Ok(ImportPlan::new(report.into_question(checker.state), mapping, checker.waiting.clone()));
    }
    // Readers must never get an export's protocols without its doubts.
    planner.record_export(&spares, &closing).map_err(WorkflowError::from_other)?;
    if request.completeness.is_whole() && request.is_hand_count() && planner.has_results() {
        let open = without_row.iter().filter(|one| planner.plan.report.closed.is_empty() || !closing.contains(one));
        planner.plan.report.without_row = open.map(|station| definition.station_code(*station)).collect();
    }
    planner.list_scanner_counts();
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
    claims: ExportClaims<'a>,
    /// Whether the file may be another election's.
    is_file_in_doubt: bool,
    /// The ceiling of the largest station, which is what a row of unknown size and place may hold.
    ceiling_max: u64,
    /// The places whose rows are filed.
    drafted: BTreeSet<Scope>,
    /// The places whose scanner's rows are kept for later.
    kept: BTreeSet<Scope>,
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

    fn find_constituency(&self, scope: Scope) -> u32 {
        match scope {
            Scope::Constituency(number) => number,
            other => other.station().map_or(ANY_CONSTITUENCY, |one| self.state().definition().shown_constituency(one)),
        }
    }

    /// Returns the name in the table of the added station that a spare holds.
    fn find_added_name(&self, scope: Scope) -> Option<String> {
        let definition = self.state().definition();
        let code = definition.station_code(scope.station().filter(|station| definition.is_spare(*station))?);
        self.plan.mapping.added.iter().find(|(_, spare)| **spare == code).map(|(name, _)| name.clone())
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
                (
                    Ok((_, RowChange::Drafted { .. } | RowChange::Kept { .. })) | Err(Problem::NeedsReason),
                    Some(doubt),
                ) => Err(doubt.problem.clone()),
                (change, _) => change,
            };
            let (scope, change) = match change {
                Ok(change) => change,
                Err(problem) => {
                    let constituency = constituency.unwrap_or(ANY_CONSTITUENCY);
                    self.claim_unfiled_row(row, places.get(&row.line).copied(), constituency, &problem);
                    self.plan.report.problems.push(problem.in_row(row.line));
                    continue;
                }
            };
            let name = places::name_scope(definition, scope);
            match change {
                RowChange::Empty if self.has_published_figures(scope) => vanished.extend([scope]),
                RowChange::Empty => {
                    self.plan.report.waiting += 1;
                    self.claim_added_station(row, scope);
                }
                RowChange::Unchanged => {
                    self.plan.report.unchanged += 1;
                    self.note_agreement(scope, name);
                }
                RowChange::Kept { row: kept, has_hand_count } => {
                    self.plan.report.awaiting_hand_count.extend((!has_hand_count).then_some(name));
                    if !planted::is("waiting-scanner-forgotten") {
                        self.plan.waiting.add(self.checker.state, scope, kept);
                        self.kept.insert(scope);
                    }
                    self.claim_added_station(row, scope);
                }
                RowChange::CloseToHandCount => {
                    self.plan.report.close_to_hand_count.push(name.clone());
                    self.note_agreement(scope, name);
                }
                RowChange::Drafted { draft, is_zero, is_withheld } => {
                    zeros.extend(is_zero.then_some(row.line));
                    self.name_added_station(scope);
                    self.drafted.insert(scope);
                    self.plan.add(row.line, name, *draft, is_withheld && !is_zero);
                }
            }
        }
        let is_exempt = |scope: Scope| {
            self.is_annulled(scope) || scope.station().is_some_and(|station| is_closed(self.state(), station))
        };
        vanished.retain(|scope| self.request.completeness != Completeness::Partial && !is_exempt(*scope));
        // Without its scanner's count, a place only has less evidence.
        for scope in vanished.iter().filter(|_| self.request.basis == Basis::Hand) {
            self.claims.add_difference(*scope, 0);
        }
        let report = &mut self.plan.report;
        report.reading.notices.extend((!zeros.is_empty()).then(|| Notice::Zeros { rows: list_rows(&zeros) }));
        report.vanished = vanished.into_iter().map(|scope| places::name_scope(definition, scope)).collect();
    }

    fn is_annulled(&self, scope: Scope) -> bool {
        matches!(scope, Scope::Unit(unit) if self.drafter.legal.is_annulled(unit))
    }

    fn is_claimed_as_waiting(&self, scope: Scope) -> bool {
        let claim = || self.state().export_claim(&to_place(scope));
        self.plan.waiting.contains(scope) && claim().is_none_or(|claim| claim.export == derive_subject(self.checker))
    }

    /// Lists the scanners' rows that follow this import, and those that ought to but are not on this computer.
    fn list_scanner_counts(&mut self) {
        let state = self.state();
        let is_arriving = |scope: Scope| self.request.basis == Basis::Hand && self.drafted.contains(&scope);
        let is_kept = |scope: Scope| self.kept.contains(&scope) || self.is_claimed_as_waiting(scope);
        let has_hand_count =
            |scope: Scope| state.filed_counts(scope, Basis::Hand).next().is_some() && !self.is_unused_spare(scope);
        let due =
            self.plan.waiting.list_places().filter(|one| is_kept(*one) && (is_arriving(*one) || has_hand_count(*one)));
        let due = due.map(|scope| places::name_scope(state.definition(), scope)).collect();
        let is_answered = |scope: Scope| match self.request.basis {
            Basis::Hand => false,
            Basis::Machine => self.drafted.contains(&scope) || self.claims.is_answered(scope),
        };
        let missing = list_missing_scanner_counts(state, is_arriving, |scope| is_kept(scope) || is_answered(scope));
        self.plan.report.kept_scanner_counts = due;
        self.plan.report.missing_scanner_counts = missing;
    }

    fn note_agreement(&mut self, scope: Scope, name: String) {
        if let Some(added) = self.find_added_name(scope) {
            self.claims.add_filed_name(&added);
        }
        // The claim about a waiting row ends when that row has been filed or withheld.
        if self.request.basis == Basis::Machine && self.is_claimed_as_waiting(scope) {
            return;
        }
        if self.claims.add_agreement(scope, self.find_constituency(scope)) {
            self.plan.report.differed_earlier.push(name);
        }
    }

    /// Accounts for a row that is not filed. `stated` is the constituency that the row itself names.
    fn claim_unfiled_row(&mut self, row: &GridRow, place: Option<Scope>, stated: u32, problem: &Problem) {
        let state = self.state();
        let ballots = self.layout.ballots.add_up(self.grid, row);
        self.plan.report.export.add_unfiled_row(ballots);
        let Some(scope) = place else {
            let name = match problem {
                Problem::UnknownStation { name } | Problem::NoSpare { name } | Problem::UnclaimedSpare { name, .. } => {
                    name
                }
                _ => "",
            };
            return self.claim_unknown_row(row, stated, name);
        };
        if self.is_unused_spare(scope) && self.find_added_name(scope).is_some() {
            return self.claim_added_station(row, scope);
        }
        let constituency = self.find_constituency(scope);
        let counts = self.layout.ballots.read_counts(self.grid, row, constituency).ok().flatten();
        let hand = state.filed_counts(scope, Basis::Hand).last();
        let is_changed = || !matches!(self.drafter.draft_row(self.grid, row, scope), Ok(RowChange::Unchanged));
        let differs = match (hand, self.request.basis) {
            // The hand count must not settle anything without this row.
            (None, Basis::Machine) => ballots > 0 && is_changed(),
            // A ceiling already covers a place that has no hand count.
            (None, Basis::Hand) => {
                let definition = state.definition();
                ballots
                    > scope.station().map_or(definition.remote_ballots_max(constituency), |one| definition.ceiling(one))
            }
            (Some(_), Basis::Hand) => is_changed(),
            (Some(hand), Basis::Machine) => ballots > 0 && counts.as_deref() != Some(hand),
        };
        if differs && !self.is_annulled(scope) {
            self.claims.add_difference(scope, ballots);
        }
    }

    /// Accounts for a row that has a spare, as long as that spare has no ballots.
    fn claim_added_station(&mut self, row: &GridRow, scope: Scope) {
        if let Some(name) = self.find_added_name(scope).filter(|_| self.is_unused_spare(scope)) {
            self.claim_unknown_row(row, self.find_constituency(scope), &name);
        }
    }

    /// Accounts for a row that is no station of the ledger.
    fn claim_unknown_row(&mut self, row: &GridRow, constituency: u32, name: &str) {
        let ballots = self.layout.ballots.add_up(self.grid, row);
        let electorate = self.layout.sums.read_electorate(self.grid, row);
        let most = match ballots {
            _ if self.layout.ballots.is_garbled(self.grid, row) => ballots.max(electorate).max(self.ceiling_max),
            // An added station that has not reported yet may hold its whole electorate.
            0 => electorate,
            _ => ballots,
        };
        // A row without ballots, or of another election, must not need a confirmation once it is gone.
        let is_lasting = ballots > 0 && !self.is_file_in_doubt;
        self.claims.add_unknown(constituency, if is_lasting { name } else { "" }, most);
        if !name.is_empty() {
            self.claims.reopen_list(constituency);
        }
    }

    /// Accounts for the rows that could not be split into cells, and for the ballots that only a total shows.
    fn hold_unread_ballots(&mut self) {
        let report = &mut self.plan.report;
        for problem in &self.grid.problems {
            report.export.add_unfiled_row(0);
            self.claims.add_unknown(ANY_CONSTITUENCY, "", self.ceiling_max);
            report.problems.push(problem.clone());
        }
        for doubt in self.grid.doubts.iter().filter(|doubt| matches!(doubt.problem, Problem::WrongTotal { .. })) {
            self.claims.add_unknown(ANY_CONSTITUENCY, "", doubt.ballots);
            report.problems.push(doubt.problem.clone().in_row(doubt.row));
        }
    }

    /// Publishes the name of a station when it first fills a spare. That also shows that the list was not complete.
    fn name_added_station(&mut self, scope: Scope) {
        let is_first = self.is_unused_spare(scope);
        if is_first {
            self.claims.reopen_list(self.find_constituency(scope));
        }
        let Some(name) = self.find_added_name(scope) else { return };
        self.claims.add_filed_name(&name);
        if is_first {
            self.plan.report.added.push(format!("{name} ({})", places::name_scope(self.state().definition(), scope)));
            self.plan.after.extend(draft_station_name(self.checker, scope, &name));
        }
    }

    fn has_results(&self) -> bool {
        let report = &self.plan.report;
        report.new + report.corrected.len() + report.unchanged > 0
    }

    /// Returns whether this export completes the list of stations.
    fn completes_list(&self) -> bool {
        let is_stated = match self.request.completeness {
            Completeness::Unknown | Completeness::Partial => false,
            Completeness::Complete => true,
            Completeness::WholeRehearsal => self.has_results(),
        };
        is_stated && self.request.is_hand_count() && !self.claims.has_unknown_rows() && !self.is_file_in_doubt
    }

    /// Files an empty protocol for each spare that no station has taken.
    fn close_spares(&mut self, spares: &SpareStations<'_>) {
        for unit in spares.list_free().map(to_unit) {
            let scope = Scope::Unit(unit);
            if self.drafter.find_published(scope).is_none() && !self.is_annulled(scope) {
                self.plan.after.extend(self.drafter.draft_empty(unit));
            }
        }
    }

    /// Drafts the notes about the export, and closes the spares and the `closing` stations if it completes the list.
    fn record_export(&mut self, spares: &SpareStations<'_>, closing: &BTreeSet<u32>) -> Result<(), Problem> {
        let state = self.state();
        self.plan.report.is_list_complete = state.has_complete_lists();
        self.plan.report.list_record = state.list_completion();
        // The number of ballots must not precede the end of the embargo, and an archived result cannot change.
        if state.is_embargoed(Scope::Election, self.checker.now_ms) || state.seal(Stage::Archive).is_some() {
            return Ok(());
        }
        let is_whole = self.plan.report.vanished.is_empty() && self.request.completeness != Completeness::Partial;
        self.plan.report.unfiled_earlier = self.claims.answer_earlier_rows(is_whole);
        let closing = closing.iter().copied().filter(|_| self.completes_list()).collect::<Vec<_>>();
        // A protocol would end an earlier claim, so the claim follows it, and the list stays open in between.
        closing.iter().for_each(|station| self.claims.reopen_list(state.definition().shown_constituency(*station)));
        let doubts = self.claims.list_doubts();
        let mut answers = self.claims.list_answers();
        self.plan.report.is_list_complete &= !doubts.iter().any(|fact| matches!(fact, ExportFact::ListOpen(_)));
        if self.completes_list() {
            self.close_spares(spares);
            for station in closing {
                self.plan.after.push(self.drafter.draft_empty(to_unit(station))?);
                self.plan.report.closed.push(state.definition().station_code(station));
                answers.push(claim_ceiling(state, station));
            }
            if !std::mem::replace(&mut self.plan.report.is_list_complete, true) {
                answers.push(ExportFact::ListComplete);
                self.plan.report.list_record = None;
            }
        }
        let topic = if self.request.is_hand_count() { ExportNote::HAND_TOPIC } else { ExportNote::OTHER_TOPIC };
        let export = &self.plan.report.export;
        let summary = Some(export.to_note(topic)).filter(|note| state.export_summary(topic) != Some(note));
        // An added station's row is claimed under its name, until its spare gets a hand count.
        let is_current = |scope: Scope| {
            let is_named = self.is_unused_spare(scope) && self.find_added_name(scope).is_some();
            (!is_named || self.drafted.contains(&scope)).then(|| self.kept.contains(&scope))
        };
        let waiting = self.plan.waiting.draft_claims(self.checker, is_current)?;
        self.plan.before.extend(waiting);
        for note in ExportNote::from_facts(topic, export.subject, &doubts) {
            self.plan.before.push(draft_note(self.checker, &note)?);
        }
        for note in ExportNote::from_facts(topic, export.subject, &answers).into_iter().chain(summary) {
            self.plan.after.push(draft_note(self.checker, &note)?);
        }
        Ok(())
    }

    fn advise_on_added_stations(&mut self, spares: &SpareStations<'_>) {
        let report = &mut self.plan.report;
        let names = report.problems.iter().filter_map(|one| match &one.problem {
            Problem::UnknownStation { name } if !name.is_empty() => Some(name.as_str()),
            _ => None,
        });
        let names: Vec<&str> = names.take(spares.list_free().count()).collect();
        let names = if names.len() > NAMES_LISTED_MAX { vec![ALL_STATIONS] } else { names };
        report.reading.notices.extend((!names.is_empty()).then(|| Notice::AddedStations { names: names.join(",") }));
    }
}

impl ImportRequest {
    fn is_hand_count(&self) -> bool {
        self.basis == Basis::Hand && !self.is_remote
    }
}
