//! Keeps the scanners' rows that arrive before their hand count, and files them once it is in the ledger.
//!
//! A row cannot be published until the hand count shows that comparing the two reveals no ballots. Meanwhile a note
//! claims its place, so that the hand count settles nothing without it, even if this computer never files again.
//!
//! | a crash | leaves | the next import |
//! |---|---|---|
//! | after the rows are saved | rows without a claim | makes the claim |
//! | after the hand count is filed | a claim, which sets that count aside | files the row |
//! | after the row is filed | a row that the ledger has | drops it |

use super::export::draft_note;
use super::places::name_scope;
use crate::filing::DraftChecker;
use crate::{Problem, WorkflowError};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use tamga_author::author::Draft;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Basis, LineValue, Stage};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{ExportFact, ExportNote, ExportPlace, State};

/// Why a scanner's counts cannot be published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ScannerHold {
    /// The ledger has no hand count to compare them with.
    NoHandCount,
    /// They would reveal a few ballots beside the hand count.
    Close,
}

/// Returns why a scanner's `counts` cannot be published yet, if they cannot. The hand count is the legal result and
/// must be shown, so it is the scanner's that gives way.
pub(super) fn find_hold(state: &State, scope: Scope, counts: &[u64]) -> Option<ScannerHold> {
    let is_unused = scope.station().is_some_and(|station| state.is_unused_spare(station));
    let hand_counts = || state.filed_counts(scope, Basis::Hand);
    if is_unused || hand_counts().next().is_none() {
        return Some(ScannerHold::NoHandCount);
    }
    // A withheld hand count has too few ballots to show, so a count that is hardly larger would reveal it.
    let is_close = |hand: &[u64]| match hand {
        [] => !state.may_show(add_up(counts) / 2),
        _ => adds_few(state, hand, counts) || adds_few(state, counts, hand),
    };
    (hand_counts().all(|hand| hand != counts) && hand_counts().any(is_close)).then_some(ScannerHold::Close)
}

/// Returns the ballots that `more` has beyond `fewer`, or `None` if it is below `fewer` somewhere.
fn count_added(more: &[u64], fewer: &[u64]) -> Option<u64> {
    more.iter().zip(fewer).try_fold(0, |sum: u64, (more, fewer)| Some(sum.saturating_add(more.checked_sub(*fewer)?)))
}

fn adds_few(state: &State, more: &[u64], fewer: &[u64]) -> bool {
    count_added(more, fewer).is_some_and(|added| added > 0 && !state.may_show(added))
}

fn add_up(counts: &[u64]) -> u64 {
    counts.iter().copied().fold(0, u64::saturating_add)
}

/// The scanners' rows that one computer has read, but neither filed nor withheld for good. They are secret.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingRows {
    stations: BTreeMap<u32, RowQueue>,
    remote_totals: BTreeMap<u32, RowQueue>,
}

/// The versions of one place's row that are still to be filed, oldest first.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct RowQueue {
    /// The number of scanner counts that the ledger has had for the place before these.
    filed: usize,
    rows: Vec<WaitingRow>,
}

/// One version of a row.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct WaitingRow {
    /// The code and value of each line of the form.
    pub(super) lines: Vec<(String, u64)>,
    pub(super) counts: Vec<u64>,
    /// The code of the reason, in case the row corrects another.
    pub(super) reason: Option<u32>,
}

impl WaitingRow {
    /// Returns whether `counts` take this row's place without correcting it: the scanner has only read more ballots, or
    /// publishing both would reveal a few.
    fn is_updated_by(&self, state: &State, counts: &[u64]) -> bool {
        count_added(counts, &self.counts).is_some() || adds_few(state, &self.counts, counts)
    }

    fn draft(&self, checker: &DraftChecker<'_>, scope: Scope) -> Result<Draft, Problem> {
        let state = checker.state;
        let counts = self.counts.clone();
        let explain = |is_correction: bool| self.reason.filter(|_| is_correction).unwrap_or(0);
        match (scope, state.definition().forms().values().max_by_key(|form| form.version)) {
            (Scope::Unit(unit), Some(form)) => {
                let replaced = state.unit(unit).and_then(|one| one.protocol(Basis::Machine)).map(|one| one.id);
                let lines = self.lines.iter().cloned().map(|(code, value)| LineValue { code, value }).collect();
                let mut body = state.build_protocol(unit.station, Basis::Machine, form, lines, counts, &checker.legal);
                body.explanation = explain(replaced.is_some());
                checker.draft(scope, &body, replaced)
            }
            _ => {
                let replaced = match scope {
                    Scope::Constituency(number) => state.remote_total(Basis::Machine, number).map(|one| one.id),
                    _ => None,
                };
                let mut body = state.build_remote_total(Basis::Machine, counts);
                body.explanation = explain(replaced.is_some());
                checker.draft(scope, &body, replaced)
            }
        }
    }
}

impl RowQueue {
    /// Drops the rows that the ledger has got since. If it has got others, a later export has replaced them all.
    fn drop_filed(&mut self, state: &State, scope: Scope) {
        for counts in state.filed_counts(scope, Basis::Machine).skip(self.filed) {
            let done = self.rows.iter().position(|row| row.counts == counts).map_or(self.rows.len(), |at| at + 1);
            self.rows.drain(..done);
            self.filed += 1;
        }
    }
}

/// Returns the most ballots in those of the `rows` that may yet be published, or `None` if all are withheld for good.
fn count_claimed(state: &State, scope: Scope, rows: &[WaitingRow]) -> Option<u64> {
    let open = rows.iter().filter(|row| find_hold(state, scope, &row.counts) != Some(ScannerHold::Close));
    open.map(|row| add_up(&row.counts)).max()
}

pub(super) fn to_place(scope: Scope) -> ExportPlace {
    match scope {
        Scope::Constituency(number) => ExportPlace::Remote(Basis::Machine, number),
        other => ExportPlace::Station(Basis::Machine, other.station().unwrap_or(0)),
    }
}

impl WaitingRows {
    fn iter(&self) -> impl Iterator<Item = (Scope, &RowQueue)> {
        let stations = self.stations.iter().map(|(station, queue)| (to_scope(*station), queue));
        stations.chain(self.remote_totals.iter().map(|(number, queue)| (Scope::Constituency(*number), queue)))
    }

    fn get(&self, scope: Scope) -> Option<&RowQueue> {
        match scope {
            Scope::Constituency(number) => self.remote_totals.get(&number),
            other => self.stations.get(&other.station()?),
        }
    }

    /// Applies `change` to each place's rows, and forgets the places that have none left.
    fn update(&mut self, mut change: impl FnMut(Scope, &mut RowQueue)) {
        let mut keep = |scope: Scope, queue: &mut RowQueue| {
            change(scope, queue);
            !queue.rows.is_empty()
        };
        self.stations.retain(|station, queue| keep(to_scope(*station), queue));
        self.remote_totals.retain(|number, queue| keep(Scope::Constituency(*number), queue));
    }

    /// Drops the rows that the ledger has got since they were kept.
    pub(crate) fn drop_filed(&mut self, state: &State) {
        self.update(|scope, queue| queue.drop_filed(state, scope));
    }

    pub(super) fn contains(&self, scope: Scope) -> bool {
        self.get(scope).is_some()
    }

    pub(super) fn list_places(&self) -> impl Iterator<Item = Scope> {
        self.iter().map(|(scope, _)| scope)
    }

    /// Returns whether `counts` would correct an earlier scanner's count of the place, and so need a reason.
    pub(super) fn is_corrected_by(&self, state: &State, scope: Scope, counts: &[u64]) -> bool {
        match self.get(scope).and_then(|queue| queue.rows.last()) {
            Some(last) => !last.is_updated_by(state, counts),
            None => state.filed_counts(scope, Basis::Machine).next().is_some(),
        }
    }

    /// Keeps a row. An earlier version that it corrects stays, as it would in the ledger.
    pub(super) fn add(&mut self, state: &State, scope: Scope, mut row: WaitingRow) {
        let entry = match scope {
            Scope::Constituency(number) => self.remote_totals.entry(number),
            other => self.stations.entry(other.station().unwrap_or(0)),
        };
        let filed = state.filed_counts(scope, Basis::Machine).count();
        let queue = entry.or_insert(RowQueue { filed, rows: Vec::new() });
        if let Some(updated) = queue.rows.pop_if(|last| last.is_updated_by(state, &row.counts)) {
            row.reason = updated.reason.or(row.reason);
        }
        queue.rows.push(row);
    }

    /// Drafts the claims that the ledger lacks. `is_current` says whether the export has just stated a place's row,
    /// which then also takes over an earlier export's claim. `None` leaves a place out.
    pub(super) fn draft_claims(
        &self,
        checker: &DraftChecker<'_>,
        is_current: impl Fn(Scope) -> Option<bool>,
    ) -> Result<Vec<Draft>, Problem> {
        let subject = derive_subject(checker);
        let find_missing = |(scope, queue): (Scope, &RowQueue)| {
            let is_current = is_current(scope)?;
            let ballots = count_claimed(checker.state, scope, &queue.rows)?.min(ExportFact::BALLOTS_MAX);
            let is_missing = match checker.state.export_claim(&to_place(scope)) {
                Some(claim) => is_current && (claim.export != subject || claim.ballots < ballots),
                None => true,
            };
            is_missing.then(|| ExportFact::Differs(to_place(scope), ballots))
        };
        draft_notes(checker, &self.iter().filter_map(find_missing).collect::<Vec<_>>())
    }
}

const fn to_scope(station: u32) -> Scope {
    Scope::Unit(UnitId { station, unit: 1 })
}

/// Returns the subject of this computer's notes about waiting rows. It depends on no figure.
pub(super) fn derive_subject(checker: &DraftChecker<'_>) -> Digest {
    Digest(blake3::keyed_hash(&checker.export_salt, b"waiting rows").into())
}

fn draft_notes(checker: &DraftChecker<'_>, facts: &[ExportFact]) -> Result<Vec<Draft>, Problem> {
    let notes = ExportNote::from_facts(ExportNote::OTHER_TOPIC, derive_subject(checker), facts);
    notes.iter().map(|note| draft_note(checker, note)).collect()
}

/// Lists the places whose hand count is set aside, because a scanner's row was claimed before it and never filed.
/// `is_arriving` selects the places that are about to get a hand count, and `is_kept` those whose row will follow it.
pub(super) fn list_missing_scanner_counts(
    state: &State,
    is_arriving: impl Fn(Scope) -> bool,
    is_kept: impl Fn(Scope) -> bool,
) -> Vec<String> {
    let definition = state.definition();
    let remote = definition.constituencies().iter().map(|one| Scope::Constituency(one.number));
    let is_missing = |scope: &Scope| {
        let Some(claim) = state.export_claim(&to_place(*scope)) else { return false };
        !is_kept(*scope) && (is_arriving(*scope) || precedes_hand_count(state, *scope, claim.leaf))
    };
    let places = definition.stations().keys().map(|station| to_scope(*station)).chain(remote);
    places.filter(is_missing).map(|scope| name_scope(definition, scope)).collect()
}

/// Returns whether the entry at `leaf` precedes a place's hand count, which has not been corrected.
pub(super) fn precedes_hand_count(state: &State, scope: Scope, leaf: u64) -> bool {
    let in_force = match scope {
        Scope::Constituency(number) => state.remote_total(Basis::Hand, number).map(|total| total.leaf),
        Scope::Unit(unit) => state.unit(unit).and_then(|one| one.protocol(Basis::Hand)).map(|one| one.leaf),
        Scope::Election | Scope::Station(_) => None,
    };
    in_force > Some(leaf) && state.filed_counts(scope, Basis::Hand).count() == 1
}

/// The records that file the oldest waiting row of each place that has a hand count.
#[must_use]
pub struct WaitingRound {
    /// The rows to keep. Those that this round files are dropped once the ledger has them.
    pub waiting: WaitingRows,
    /// The places whose rows this round files. Unless it is empty, another round must follow.
    pub filed: Vec<String>,
    /// The places whose last row is withheld for good.
    pub withheld: Vec<String>,
    pub(super) rows: Vec<Draft>,
    /// The notes that end the claims about withheld rows, and renew those about rows that remain.
    pub(super) notes: Vec<Draft>,
}

impl WaitingRound {
    /// Lists the records in the order in which they would be filed.
    pub fn list_drafts(&self) -> impl Iterator<Item = &Draft> {
        self.rows.iter().chain(&self.notes)
    }
}

/// Works out which of the checker's waiting rows can be filed now, without sending anything to a node.
pub fn plan_waiting_rows(checker: &DraftChecker<'_>) -> Result<WaitingRound, WorkflowError> {
    let state = checker.state;
    let subject = derive_subject(checker);
    let mut waiting = checker.waiting.clone();
    let mut filed = Vec::new();
    let mut withheld = Vec::new();
    let mut rows = Vec::new();
    let mut facts = Vec::new();
    waiting.update(|scope, queue| {
        let claim = state.export_claim(&to_place(scope));
        // Filing would answer a later export's claim with older figures.
        if claim.is_some_and(|claim| claim.export != subject) {
            return;
        }
        queue.rows.retain(|row| find_hold(state, scope, &row.counts) != Some(ScannerHold::Close));
        let name = name_scope(state.definition(), scope);
        let Some((first, later)) = queue.rows.split_first() else {
            facts.extend(claim.map(|_| ExportFact::Agrees(to_place(scope))));
            return withheld.push(name);
        };
        // A row that the ledger would reject stays here, and its claim stands.
        if find_hold(state, scope, &first.counts).is_none()
            && let Ok(draft) = first.draft(checker, scope)
        {
            rows.push(draft);
            filed.push(name);
            facts.extend(count_claimed(state, scope, later).map(|most| ExportFact::Differs(to_place(scope), most)));
        }
    });
    facts.retain(|_| state.seal(Stage::Archive).is_none());
    let notes = draft_notes(checker, &facts).map_err(WorkflowError::from_other)?;
    Ok(WaitingRound { waiting, filed, withheld, rows, notes })
}
