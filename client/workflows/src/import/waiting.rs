//! Claims the scanners' rows that arrive before their hand count, and files them once it is in the ledger.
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
use crate::filing::waiting_rows::{RowQueue, ScannerHold, WaitingRow, WaitingRows, add_up, find_hold, to_scope};
use crate::{Problem, WorkflowError};
use tamga_author::author::Draft;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::{Basis, LineValue, Stage};
use tamga_ledger::record::Scope;
use tamga_ledger::state::{ExportFact, ExportNote, ExportPlace, State};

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

impl WaitingRow {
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

impl WaitingRows {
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
