//! An audit board's count of one unit's paper ballots.

use super::RecordedAuditCount;
use crate::code::Code;
use crate::definition::Base;
use crate::ids::RecordId;
use crate::record::{Body, Kind, Record, UnitId};
use crate::rules::denial::{Denial, require};
use crate::rules::keys::unit_of;
use crate::rules::versions::Guard;
use crate::rules::{Context, Decision, accept, frozen_tally};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// A record of what an audit board found in one unit's ballots. It never replaces the unit's protocol. Scope: the unit;
/// signed by at least two organisations, and by nobody else.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct AuditCount {
    /// The record id of the plan.
    #[n(0)]
    pub plan: RecordId,
    /// The condition of the ballots. Unless they are intact, the remaining fields are empty or zero.
    #[n(1)]
    pub condition: Code<BallotCondition>,
    /// The audit board's counts, by ballot position. Empty if the frozen protocol hides its counts.
    #[n(2)]
    pub counts: Vec<u64>,
    /// The audited constituencies whose hidden cells do not match the paper ballots, in ascending order. An audited
    /// cell that is not listed matches. The audit publishes only whether a hidden cell matches, never its counts.
    #[n(3)]
    pub mismatches: Vec<u32>,
    /// The audit board's figure for the protocol line that serves as the base for a majority. It is 0 if the base is
    /// not a protocol line.
    #[n(4)]
    pub line: u64,
}

body!(AuditCount, AuditCount);

tamga_proof::numbered! {
    /// The condition in which an audit board found a unit's ballots.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum BallotCondition: u8 {
        /// The ballots were found under intact seals, and were counted.
        Intact = 1,
        /// Some or all of the ballots could not be found.
        BallotsMissing = 2,
        /// The seals on the ballots were broken, so a count would prove nothing.
        SealsBroken = 3,
    }
}

/// An [`AuditCount`] of some of a unit's piles, under a plan that has a method. It is encoded as an audit count with
/// body version 2. Scope: the unit; signed by delegated keys of at least two organisations, and by nobody else.
///
/// A pile may be counted a second time, by a board that shares no key with the first.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct PileCount {
    /// The board's findings for these piles. They include vote counts only for a pile that the protocol shows.
    #[n(0)]
    pub count: AuditCount,
    /// The constituencies whose piles the board counted, in ascending order. There must be at least one.
    #[n(1)]
    pub piles: Vec<u32>,
}

impl Body for PileCount {
    const KIND: Kind = Kind::AuditCount;
    const VERSION: u16 = 2;
}

impl PileCount {
    /// Creates the count of these piles.
    #[must_use]
    pub const fn new(count: AuditCount, piles: Vec<u32>) -> Self {
        Self { count, piles }
    }
}

/// The figures of a hand protocol with which a board's count is compared.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(in crate::rules) struct PlannedProtocol {
    /// The constituency that `counts` belong to, or 0 if the protocol shows none of the plan's.
    #[n(0)]
    pub(in crate::rules) shown: u32,
    #[n(1)]
    pub(in crate::rules) counts: Vec<u64>,
    /// The figure on the line against which a majority is measured, or 0 if there is no such line.
    #[n(2)]
    pub(in crate::rules) line: u64,
}

/// Copies every hand protocol in force, for a plan that covers `constituencies`. Which of them count towards an outcome
/// is not for the rules to say.
pub(super) fn freeze_protocols(state: &State, constituencies: &[u32]) -> BTreeMap<UnitId, PlannedProtocol> {
    let definition = &state.definition;
    let code = match &definition.choices().majority_base {
        Base::Line(code) if definition.needs_majority() => Some(code),
        _ => None,
    };
    let freeze = |unit: &UnitId| {
        let protocol = state.hand_protocol(*unit)?;
        let home = definition.shown_constituency(unit.station);
        let is_shown = !protocol.counts.is_empty() && constituencies.contains(&home);
        let (shown, counts) = if is_shown { (home, protocol.counts.clone()) } else { (0, Vec::new()) };
        let line = protocol.lines.iter().find(|line| Some(&line.code) == code).map_or(0, |line| line.value);
        Some((*unit, PlannedProtocol { shown, counts, line }))
    };
    state.stations.units.keys().filter_map(freeze).collect()
}

pub(in crate::rules) fn decide_count(state: &State, body: &AuditCount, context: &Context<'_>) -> Decision {
    decide_any_count(state, body, None, context.record)
}

pub(in crate::rules) fn decide_pile_count(state: &State, body: &PileCount, context: &Context<'_>) -> Decision {
    // A record key also signs seals and decisions about nodes, so it has no business in a ballot store.
    if !context.record.signers.iter().all(|id| state.key(id).is_some_and(|key| key.delegation().is_some())) {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    decide_any_count(state, &body.count, Some(body.piles.as_slice()), context.record)
}

/// Judges a count of the `listed` piles, or of all the plan's piles if its body has no list.
fn decide_any_count(state: &State, body: &AuditCount, listed: Option<&[u32]>, record: &Record) -> Decision {
    // Only organisations' keys may sign this kind, so a station's members cannot.
    let board = state.signing_organisations(record);
    if record.signers.len() < 2 || (board.len() < 2 && state.enforces(Guard::MixedBoards)) {
        return Err(Refusal::SecondSignatureMissing.into());
    }
    let condition = body.condition.known().ok_or(Denial::field("condition"))?;
    let unit = unit_of(record)?;
    let audit = state.paper_audit(&body.plan).ok_or(Refusal::AuditUnknown)?;
    let frozen = match &audit.protocols {
        Some(protocols) => protocols.get(&unit).cloned(),
        None => frozen_tally::planned_protocol(audit, unit),
    };
    let frozen = frozen.as_ref().ok_or(Refusal::AuditUnknown)?;
    require(listed.is_some() == audit.method.is_some(), "plan")?;
    let planned = audit.plan.constituencies.as_slice();
    let piles = listed.unwrap_or(planned);
    let are_planned = piles.iter().all(|number| planned.contains(number));
    require(!piles.is_empty() && piles.is_sorted_by(|a, b| a < b) && are_planned, "piles")?;
    if audit.seed.is_none() {
        return Err(Refusal::AuditOutOfOrder.into());
    }
    for constituency in piles {
        audit.check_board(unit, *constituency, &record.signers)?;
    }
    let flag = if condition == BallotCondition::Intact {
        check_figures(state, frozen, piles, body)?;
        let differences = count_differences(frozen, body);
        (differences > 0).then(|| Flag::with(FlagCode::AuditCountDiffers, differences))
    } else {
        require(body.counts.is_empty() && body.mismatches.is_empty() && body.line == 0, "condition")?;
        Some(Flag::with(FlagCode::BallotsUnusable, u64::from(body.condition.number())))
    };
    let AuditCount { plan, counts, mismatches, line, .. } = body.clone();
    let piles = listed.map(<[u32]>::to_vec);
    let signers = listed.map(|_| record.signers.clone());
    accept(flag.into_iter().collect(), move |state, leaf| {
        let count = RecordedAuditCount { leaf, board, condition, counts, mismatches, line, piles, signers };
        if let Some(audit) = state.paper_audit_mut(&plan) {
            audit.add_count(unit, count);
        }
    })
}

/// Checks that a count of `piles` has the same structure as the protocol frozen by the audit plan. This ensures that
/// the count publishes nothing that the protocol hides. It has no figure that spans piles, so two counts of different
/// piles cannot be subtracted to isolate a hidden one.
fn check_figures(state: &State, frozen: &PlannedProtocol, piles: &[u32], body: &AuditCount) -> Result<(), Denial> {
    let is_in_range = |figure: &u64| *figure <= u64::from(u32::MAX);
    let positions = if piles.contains(&frozen.shown) { frozen.counts.len() } else { 0 };
    require(body.counts.len() == positions && body.counts.iter().all(is_in_range), "counts")?;
    let is_hidden = |number: &u32| *number != frozen.shown && piles.contains(number);
    require(body.mismatches.is_sorted_by(|a, b| a < b) && body.mismatches.iter().all(is_hidden), "mismatches")?;
    let may_state_line = match &state.definition.choices().majority_base {
        Base::Line(code) => state.definition.needs_majority() && !(body.counts.is_empty() && state.may_disclose(code)),
        _ => false,
    };
    require(body.line == 0 || (may_state_line && is_in_range(&body.line)), "line")?;
    if body.counts.is_empty() || state.may_show(body.counts.iter().sum()) {
        Ok(())
    } else {
        Err(Refusal::SmallCell.into())
    }
}

/// Returns the number of differences between an audit board's count and the frozen protocol. It compares the vote
/// counts, the hidden cells and the audited form line.
fn count_differences(frozen: &PlannedProtocol, body: &AuditCount) -> u64 {
    let counts = body.counts.iter().zip(&frozen.counts).filter(|(found, stated)| found != stated).count();
    (counts + body.mismatches.len() + usize::from(body.line != frozen.line)) as u64
}
