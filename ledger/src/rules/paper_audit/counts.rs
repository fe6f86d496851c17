//! An audit board's count of one unit's paper ballots.

use super::PaperAudit;
use crate::definition::Base;
use crate::ids::RecordId;
use crate::record::Record;
use crate::rules::denial::{Denial, require};
use crate::rules::keys::unit_of;
use crate::rules::{Context, Decision, accept};
use crate::state::State;
use crate::tally::FrozenUnit;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};

/// A record of what an audit board found in one unit's ballots. It never replaces the unit's protocol. Scope: the unit;
/// signed by at least two organisations, and by nobody else.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct AuditCount {
    /// The record id of the plan.
    #[n(0)]
    pub plan: RecordId,
    /// A [`BallotCondition`], as a number. Unless the ballots are intact, the remaining fields are empty or zero.
    #[n(1)]
    pub condition: u8,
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

/// An accepted [`AuditCount`].
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
#[non_exhaustive]
pub struct RecordedAuditCount {
    /// The leaf index of the record.
    #[n(0)]
    pub leaf: u64,
    /// The names of the organisations that signed.
    #[n(1)]
    pub board: Vec<String>,
    /// The condition of the ballots.
    #[n(2)]
    pub condition: BallotCondition,
    /// See [`AuditCount::counts`].
    #[n(3)]
    pub counts: Vec<u64>,
    /// See [`AuditCount::mismatches`].
    #[n(4)]
    pub mismatches: Vec<u32>,
    /// The audit board's value for the protocol line that a majority is measured against. See [`AuditCount::line`].
    #[n(5)]
    pub line: u64,
}

pub(in crate::rules) fn decide_count(
    state: &State,
    body: &AuditCount,
    &Context { record, .. }: &Context<'_>,
) -> Decision {
    // Only organisations' keys may sign this kind, so a station's members cannot.
    if record.signers.len() < 2 {
        return Err(Refusal::SecondSignatureMissing.into());
    }
    let condition = BallotCondition::from_number(body.condition).ok_or(Denial::field("condition"))?;
    let unit = unit_of(record)?;
    let audit = state.paper_audit(&body.plan).ok_or(Refusal::AuditUnknown)?;
    let frozen = audit.frozen.units.get(&unit).ok_or(Refusal::AuditUnknown)?;
    if audit.seed.is_none() {
        return Err(Refusal::AuditOutOfOrder.into());
    }
    if audit.counts.contains_key(&unit) {
        return Err(Refusal::AuditExists.into());
    }
    let flag = if condition == BallotCondition::Intact {
        check_figures(state, audit, frozen, body)?;
        let differences = count_differences(frozen, &body.counts, &body.mismatches, body.line);
        (differences > 0).then(|| Flag::with(FlagCode::AuditCountDiffers, differences))
    } else {
        require(body.counts.is_empty() && body.mismatches.is_empty() && body.line == 0, "condition")?;
        Some(Flag::with(FlagCode::BallotsUnusable, u64::from(body.condition)))
    };
    let board = board_names(state, record);
    let AuditCount { plan, counts, mismatches, line, .. } = body.clone();
    accept(flag.into_iter().collect(), move |state, leaf| {
        if let Some(audit) = state.paper_audit_mut(&plan) {
            audit.counts.insert(unit, RecordedAuditCount { leaf, board, condition, counts, mismatches, line });
        }
    })
}

/// Checks that an audit count has the same structure as the protocol frozen by the audit plan. This ensures that the
/// count publishes nothing that the protocol hides.
fn check_figures(state: &State, audit: &PaperAudit, frozen: &FrozenUnit, body: &AuditCount) -> Result<(), Denial> {
    let is_in_range = |figure: &u64| *figure <= u64::from(u32::MAX);
    require(body.counts.len() == frozen.counts.len() && body.counts.iter().all(is_in_range), "counts")?;
    let is_hidden = |number: &u32| *number != frozen.shown && audit.plan.constituencies.contains(number);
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
fn count_differences(frozen: &FrozenUnit, counts: &[u64], mismatches: &[u32], line: u64) -> u64 {
    let counts = counts.iter().zip(&frozen.counts).filter(|(found, stated)| found != stated).count();
    (counts + mismatches.len() + usize::from(line != frozen.line)) as u64
}

impl State {
    /// Returns whether a board of this audit has disagreed with a protocol that is still in force.
    pub(super) fn has_standing_discrepancy(&self, audit: &PaperAudit) -> bool {
        audit.counts.iter().any(|(unit, count)| {
            let Some(frozen) = audit.frozen.units.get(unit) else { return false };
            let differs = count.condition != BallotCondition::Intact
                || count_differences(frozen, &count.counts, &count.mismatches, count.line) > 0;
            differs && self.hand_protocol(*unit).is_some_and(|protocol| protocol.id == frozen.protocol)
        })
    }
}

fn board_names(state: &State, record: &Record) -> Vec<String> {
    let names = state.nodes.organisations().map(|(name, _)| name);
    names.filter(|name| state.has_signed(name, record)).map(str::to_owned).collect()
}
