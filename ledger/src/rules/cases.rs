//! Cases (complaints, incidents and disputed identifications), from filing to decision.

use super::denial::require;
use super::keys::HolderClass;
use super::room::acts_max;
use super::{Context, Decision, accept};
use crate::ids::{Digest, KeyId, Maybe, RecordId};
use crate::record::{Record, Scope};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// Maximum number of cases, such as complaints, that one station member or observer can open (since rules version 3).
const CASES_OF_A_STATION_KEY_MAX: usize = 256;

/// The case category code for a complaint. Complaints are the only cases with legal deadlines.
const COMPLAINT: u8 = 1;

/// One step in a case: a complaint, an incident or a disputed identification. Scope: the subject of the case.
///
/// It has no free text and refers to documents by digest. An organisation, a member or an observer opens a case, and
/// the commission decides it. Since rules version 4, a territorial commission can open and decide the cases of its own
/// stations, but an appeal goes to the central commission.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Case {
    /// The category: 1 for a complaint, 2 for an incident and 3 for a disputed identification.
    #[n(0)]
    pub category: u8,
    /// The case's status after this step: a [`CaseState`], as a number.
    #[n(1)]
    pub state: u8,
    /// The id of the record that opened the case. Empty if this record is the one that opens it.
    #[n(2)]
    pub opened_by: Maybe<RecordId>,
    /// The deadline for a decision, in milliseconds (UTC), or 0 if there is none.
    #[n(3)]
    pub deadline_ms: u64,
    /// The record that the case concerns, if any, such as a protocol, a phase report or an act.
    #[n(4)]
    pub target: Maybe<RecordId>,
    /// The record id of the legal act that decides the case, if any.
    #[n(5)]
    pub act: Maybe<RecordId>,
    /// The BLAKE3 digest of the document or photograph for this step of the case.
    #[n(6)]
    pub document: Digest,
}

body!(Case, Case);

tamga_proof::numbered! {
    /// The status of a case (a complaint, an incident or a disputed identification).
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum CaseState: u8 {
        /// The case has been filed.
        Filed = 1,
        /// The case is under examination.
        Examined = 2,
        /// The case was decided in favour of the party that filed it.
        Granted = 3,
        /// The case was decided against the party that filed it.
        Dismissed = 4,
        /// The case was withdrawn by the party that filed it.
        Withdrawn = 5,
        /// The decision was appealed, which reopens the case.
        Appealed = 6,
    }
}

impl CaseState {
    /// Returns whether the case has been decided or withdrawn.
    #[must_use]
    pub const fn is_closed(self) -> bool {
        matches!(self, Self::Granted | Self::Dismissed | Self::Withdrawn)
    }
}

/// A recorded case (a complaint, an incident or a disputed identification), as of its latest step.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedCase {
    /// The leaf index of the record that opened the case.
    #[n(0)]
    pub leaf: u64,
    /// The key of the author who opened the case.
    #[n(1)]
    pub opened_by: KeyId,
    /// The part of the election that the case concerns, such as a constituency or a station.
    #[n(2)]
    pub scope: Scope,
    /// The category: 1 for a complaint, 2 for an incident and 3 for a disputed identification.
    #[n(3)]
    pub category: u8,
    /// The case's current status: a [`CaseState`], as a number.
    #[n(4)]
    pub state: u8,
    /// The deadline for a decision, in milliseconds (UTC), or 0 if there is none.
    #[n(5)]
    pub deadline_ms: u64,
    /// The leaf index of the case's most recent record.
    #[n(6)]
    pub last_leaf: u64,
    /// The legal act that decides the case, if any.
    #[n(7)]
    pub act: Option<RecordId>,
}

impl RecordedCase {
    /// Returns whether the case is still awaiting a decision.
    #[must_use]
    pub fn is_open(&self) -> bool {
        !CaseState::from_number(self.state).is_some_and(CaseState::is_closed)
    }
}

impl State {
    /// Returns all cases, such as complaints, by the id of the record that opened them.
    #[must_use]
    pub const fn cases(&self) -> &BTreeMap<RecordId, RecordedCase> {
        &self.proceedings.cases
    }
}

pub(super) fn decide(state: &State, case: &Case, &Context { record, id, time_ms }: &Context<'_>) -> Decision {
    let class = state.signer_class(record)?;
    let author = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
    let may_sign = matches!(
        class,
        HolderClass::Organisation | HolderClass::Member | HolderClass::Observer | HolderClass::Territorial
    );
    if record.signers.len() != 1 || !may_sign {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    let next = CaseState::from_number(case.state).ok_or(Refusal::CaseStateInvalid)?;
    let known = |named: &Option<RecordId>| named.as_ref().is_none_or(|named| state.leaf_of(named).is_some());
    require((1..=3).contains(&case.category), "category")?;
    require(known(&case.target.0), "target")?;
    if case.act.0.as_ref().is_some_and(|act| state.act(act).is_none()) {
        return Err(Refusal::ActUnknown.into());
    }
    let Some(opened) = case.opened_by.0 else { return decide_new_case(state, case, record, id, time_ms) };
    let open = state.proceedings.cases.get(&opened).ok_or(Refusal::CaseUnknown)?;
    require(open.category == case.category, "category")?;
    require(open.scope == record.scope, "scope")?;
    let by_filer = state.keys_of_same_author(author).contains(&open.opened_by);
    let fits = match next {
        CaseState::Filed => false,
        CaseState::Withdrawn => by_filer && open.is_open(),
        CaseState::Appealed => !open.is_open() && (by_filer || state.check_commission(record).is_ok()),
        CaseState::Examined | CaseState::Granted | CaseState::Dismissed => {
            open.is_open() && may_decide(state, record, &opened)
        }
    };
    if !fits {
        return Err(Refusal::CaseStateInvalid.into());
    }
    let mut flags = Vec::new();
    if open.is_open() && open.deadline_ms != 0 && time_ms > open.deadline_ms {
        flags.push(Flag::with(FlagCode::DeadlinePassed, open.deadline_ms));
    }
    let is_appeal = next == CaseState::Appealed;
    let deadline_ms = match legal_deadline_ms(state, case, time_ms) {
        Some(restarted_ms) if is_appeal => restarted_ms,
        None if case.deadline_ms != 0 => case.deadline_ms,
        _ => open.deadline_ms,
    };
    let step = RecordedCase { state: case.state, deadline_ms, act: case.act.0.or(open.act), ..open.clone() };
    accept(flags, move |state, leaf| {
        state.proceedings.cases.insert(opened, RecordedCase { last_leaf: leaf, ..step });
        if is_appeal && state.has_rules_4() {
            state.totals.territorial.get_or_insert_default().appealed.insert(opened);
        }
    })
}

/// Returns whether the record's signer may examine and decide the case whose first record has the id `opened`.
fn may_decide(state: &State, record: &Record, opened: &RecordId) -> bool {
    let was_appealed =
        state.totals.territorial.as_ref().is_some_and(|territorial| territorial.appealed.contains(opened));
    if was_appealed { state.check_commission(record) } else { state.check_commission_or_territory(record) }.is_ok()
}

/// Returns the legal deadline for a case that is filed or appealed at `time_ms`. The legal deadline overrides the one
/// stated in the record, so that neither the filer nor the commission can change it.
fn legal_deadline_ms(state: &State, case: &Case, time_ms: u64) -> Option<u64> {
    state.decision_deadline_ms(time_ms).filter(|_| case.category == COMPLAINT)
}

fn decide_new_case(state: &State, case: &Case, record: &Record, id: RecordId, time_ms: u64) -> Decision {
    if case.state != CaseState::Filed as u8 || case.act.0.is_some() {
        return Err(Refusal::CaseStateInvalid.into());
    }
    let author = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
    let own_keys = state.keys_of_same_author(author);
    let own = state.proceedings.cases.values().filter(|case| own_keys.contains(&case.opened_by)).count();
    let left = acts_max().saturating_sub(state.proceedings.cases.len());
    if left == 0 || !state.has_quota(&author, own, left, CASES_OF_A_STATION_KEY_MAX) {
        return Err(Refusal::TooManyActs.into());
    }
    let opened = RecordedCase {
        leaf: 0,
        opened_by: author,
        scope: record.scope,
        category: case.category,
        state: case.state,
        deadline_ms: legal_deadline_ms(state, case, time_ms).unwrap_or(case.deadline_ms),
        last_leaf: 0,
        act: None,
    };
    let late = state.late_complaint_flag(time_ms).filter(|_| case.category == COMPLAINT);
    accept(late.into_iter().collect(), move |state, leaf| {
        state.proceedings.cases.insert(id, RecordedCase { leaf, last_leaf: leaf, ..opened });
    })
}

/// Counts the cases that are still awaiting a decision.
pub(super) fn open_cases(state: &State) -> u64 {
    state.proceedings.cases.values().filter(|case| case.is_open()).count() as u64
}
