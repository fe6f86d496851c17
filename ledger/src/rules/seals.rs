//! Stage seals. A seal ends a stage of the election and refers to an earlier tree head that was cut for a checkpoint.
//!
//! Only heads that precede a new checkpoint interval qualify, because an auditor can derive those from the entries. A
//! checkpoint that was cut on request leaves no trace there. The Voting seal's root covers roll leaves rather than
//! tags, so that each node can check it against its own state.

use super::cases::open_cases;
use super::denial::{Denial, require};
use super::rolls::{OnTwoRolls, StationRoll};
use super::versions::Guard;
use super::{Context, Decision, accept, frozen_tally};
use crate::code::Code;
use crate::ids::{Digest, Maybe};
use crate::record::{Body, Kind, UnitId};
use crate::state::{State, UnitState, UnitStatus};
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};

tamga_proof::numbered! {
    /// A stage of the election, which is closed by a stage seal.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Stage: u8 {
        /// The roll is frozen.
        Roll = 1,
        /// Voting is over everywhere, and the confidential bodies with voter data (class V) become public.
        Voting = 2,
        /// The counts are closed, and their digest is stated.
        Results = 3,
        /// The ledger is closed. Under rules version 2 and later, records about nodes and keys can still be added
        /// afterwards.
        Archive = 4,
    }
}

impl Stage {
    /// Returns the record kinds that are no longer accepted once this stage is sealed, under rules version 1.
    #[must_use]
    pub const fn closes(self) -> &'static [Kind] {
        match self {
            Self::Roll => &[Kind::DefinitionPart, Kind::RollChunk, Kind::RollAmendment],
            Self::Voting => &[Kind::StationPhase, Kind::Identification, Kind::IdentificationVoid, Kind::BallotBatch],
            Self::Results => &[Kind::TotalOpening, Kind::Protocol, Kind::SummaryTable],
            Self::Archive => &[],
        }
    }
}

/// A stage seal: the record that closes a stage of the election. Scope: the election; signed by the commission.
///
/// Since rules version 4, the Results and Archive seals need a second organisation, and a quorum can sign in place of a
/// commission that is late ([`State::commission_deadline_ms`]).
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Seal {
    /// The stage that is sealed.
    #[n(0)]
    pub stage: Code<Stage>,
    /// The ledger size at the checkpoint that this seal refers to. That checkpoint must have been created before the
    /// seal.
    #[n(1)]
    pub size: u64,
    /// The ledger's SHA-256 root at the checkpoint that this seal refers to.
    #[n(2)]
    pub sha256_root: Digest,
    /// The ledger's BLAKE3 root at the checkpoint that this seal refers to.
    #[n(3)]
    pub blake3_root: Digest,
    /// For the Voting seal, the root over the sorted roll leaves of admitted voters
    /// ([`crate::state::State::admitted_root`]). Empty for other seals.
    #[n(4)]
    pub admitted_root: Maybe<Digest>,
    /// For the Results seal, the digest of the tally. Empty for other seals.
    #[n(5)]
    pub tally: Maybe<Digest>,
}

body!(Seal, Seal);

/// Version 2 of the Voting seal's body, introduced in rules version 2. It lists the units that never opened, so that
/// the signers cannot overlook a unit that might still open.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct VotingSeal {
    /// The fields that this seal has in common with a version 1 seal body. The stage must be [`Stage::Voting`].
    #[n(0)]
    pub seal: Seal,
    /// Units that never opened, ascending.
    #[n(1)]
    pub units: Vec<UnitId>,
}

impl Body for VotingSeal {
    const KIND: Kind = Kind::Seal;
    const VERSION: u16 = 2;
}

/// The maximum number of voters who may appear on more than one roll. Above this limit the Roll seal is rejected,
/// because more duplicates suggest a wrong input file rather than errors in the population register.
const ON_SEVERAL_ROLLS_MAX: usize = 65_536;

/// Judges a Voting seal with body version 2. That version lists the units that never opened.
pub(super) fn decide_voting(state: &State, body: &VotingSeal, context: &Context<'_>) -> Decision {
    state.check_stage_signers(context.record, Stage::Voting, context.time_ms)?;
    require(body.seal.stage == Stage::Voting, "stage")?;
    require(body.units.is_sorted_by(|a, b| a < b), "units")?;
    decide_stage(state, &body.seal, &body.units, context)
}

pub(super) fn decide(state: &State, seal: &Seal, context: &Context<'_>) -> Decision {
    decide_stage(state, seal, &[], context)
}

/// Judges a stage seal. `never_opened` is the seal's list of units that never opened, which is empty for body version
/// 1.
fn decide_stage(
    state: &State,
    seal: &Seal,
    never_opened: &[UnitId],
    &Context { record, time_ms, .. }: &Context<'_>,
) -> Decision {
    if !state.has_rules_4() {
        state.check_commission(record)?;
    }
    let stage = seal.stage.known().ok_or(Denial::field("stage"))?;
    let without_commission = state.check_stage_signers(record, stage, time_ms)?;
    if state.proceedings.seals.contains_key(&stage) {
        return Err(Refusal::StageClosed.into());
    }
    check_seal_head(state, seal, time_ms)?;
    let admitted_due = stage == Stage::Voting;
    let tally_due = stage == Stage::Results;
    require(seal.admitted_root.0.is_some() == admitted_due, "admitted_root")?;
    require(seal.tally.0.is_some() == tally_due, "tally")?;
    let mut on_several = Vec::new();
    match stage {
        Stage::Roll => {
            on_several = check_rolls(state)?;
            if state.has_rules_4() && !state.definition.is_protocols_only() {
                state.check_holders_ready()?;
            }
        }
        Stage::Voting if state.has_rules_2() => check_voting_sealable(state, seal, never_opened, time_ms)?,
        Stage::Voting => check_voting_over(state, seal)?,
        Stage::Results => check_results(state, seal, time_ms)?,
        Stage::Archive if !state.proceedings.seals.contains_key(&Stage::Results) => {
            return Err(Refusal::SealPremature.into());
        }
        Stage::Archive => {}
    }
    let open = if stage == Stage::Results { open_cases(state) } else { 0 };
    let figures = [
        (FlagCode::CasesOpen, open),
        (FlagCode::OnSeveralRolls, on_several.len() as u64),
        (FlagCode::UnitsNeverOpened, never_opened.len() as u64),
    ];
    let flags = figures.into_iter().filter(|(_, many)| *many > 0).map(|(code, many)| Flag::with(code, many));
    let mut flags: Vec<Flag> = flags.chain(without_commission).collect();
    let fixes_capacities = stage == Stage::Voting && state.has_rules_4();
    if fixes_capacities {
        flags.extend(state.early_protocol_flags());
    }
    if stage == Stage::Results {
        flags.extend(state.late_result_flag(time_ms));
    }
    let tally = seal.tally.0;
    accept(flags, move |state, leaf| {
        state.proceedings.seals.insert(stage, leaf);
        match stage {
            Stage::Results => state.proceedings.sealed_tally = tally,
            Stage::Archive => state.proceedings.archived_ms = Some(time_ms),
            Stage::Roll | Stage::Voting => {}
        }
        if fixes_capacities {
            state.update_all_blocked();
        }
        state.voters.on_several.extend(on_several.into_iter().map(|voter| (voter.leaf, voter.stations)));
    })
}

/// Checks that the size and roots in a stage seal match a checkpoint.
///
/// The ledger's current size and roots are also accepted if they are about to become a checkpoint, because the seal's
/// author learns these values before the seal is appended.
fn check_seal_head(state: &State, seal: &Seal, time_ms: u64) -> Result<(), Refusal> {
    let next = state.crosses_interval(time_ms).then(|| state.head());
    let named = |head: &&crate::tree::TreeHead| {
        head.size.get() == seal.size
            && head.roots.sha256.as_bytes() == &seal.sha256_root.0
            && head.roots.blake3.as_bytes() == &seal.blake3_root.0
    };
    next.iter()
        .chain(state.log.checkpoint_candidates.iter().rev())
        .find(named)
        .map(drop)
        .ok_or(Refusal::SealHeadUnknown)
}

/// Checks that every roll is complete, as the Roll seal requires. Returns the voters who are on several rolls. After
/// the seal, no further voter can be put on a second roll.
///
/// Under rules version 1, the seal is rejected if any voter is on several rolls. Since version 2, such a voter may be
/// admitted once, on any of those rolls.
fn check_rolls(state: &State) -> Result<Vec<OnTwoRolls>, Refusal> {
    if !state.voters.rolls.values().all(StationRoll::is_complete) {
        return Err(Refusal::SealPremature);
    }
    let most = if state.has_rules_2() { ON_SEVERAL_ROLLS_MAX } else { 0 };
    let found = state.on_two_rolls(most + 1);
    if found.len() <= most { Ok(found) } else { Err(Refusal::SealRollsOverlap) }
}

impl State {
    /// Returns the time at which acts are evaluated when the ledger's time is `time_ms`. It stops at the Archive seal,
    /// because statements keep moving the ledger's time when nobody can cancel an act any more. No record that is
    /// accepted after that seal depends on an act.
    #[must_use]
    pub fn legal_time_ms(&self, time_ms: u64) -> u64 {
        self.proceedings.archived_ms.filter(|_| self.enforces(Guard::ArchiveTime)).unwrap_or(time_ms)
    }

    /// Returns whether voting has ended in every unit and all ballot batches are accounted for.
    pub(super) fn has_voting_ended(&self, time_ms: u64) -> bool {
        let legal = self.legal_at(time_ms);
        let hours_are_over = self.definition.units().all(|id| time_ms >= self.closing_hour_ms(id, &legal));
        if self.definition.is_protocols_only() {
            return hours_are_over;
        }
        let is_over = |(id, unit): (&UnitId, &UnitState)| match unit.status {
            UnitStatus::NotOpened => true,
            UnitStatus::Closed => unit.batches_complete || self.stations.closures.contains_key(id),
            UnitStatus::Open | UnitStatus::Suspended => false,
        };
        self.proceedings.seals.contains_key(&Stage::Roll) && hours_are_over && self.stations.units.iter().all(is_over)
    }
}

/// Checks that the Voting seal may be recorded, under rules version 2 or later.
fn check_voting_sealable(state: &State, seal: &Seal, never_opened: &[UnitId], time_ms: u64) -> Result<(), Refusal> {
    if !state.has_voting_ended(time_ms) || state.units_without_admissions().next().is_some() {
        return Err(Refusal::SealPremature);
    }
    if !state.never_opened().eq(never_opened.iter().copied()) {
        return Err(Refusal::SealUnitsDiffer);
    }
    check_admitted_root(state, seal)
}

fn check_voting_over(state: &State, seal: &Seal) -> Result<(), Refusal> {
    let over = |unit: &UnitState| unit.status == UnitStatus::Closed && unit.batches_complete;
    if !state.proceedings.seals.contains_key(&Stage::Roll) || !state.stations.units.values().all(over) {
        return Err(Refusal::SealPremature);
    }
    check_admitted_root(state, seal)
}

fn check_admitted_root(state: &State, seal: &Seal) -> Result<(), Refusal> {
    // An auditor without the confidential bodies cannot compute the root. A node always has them.
    let matches = state.voters.admitted_unseen > 0 || seal.admitted_root.0 == Some(state.admitted_root());
    if matches { Ok(()) } else { Err(Refusal::SealRootMismatch) }
}

fn check_results(state: &State, seal: &Seal, time_ms: u64) -> Result<(), Refusal> {
    if !state.proceedings.seals.contains_key(&Stage::Voting) {
        return Err(Refusal::SealPremature);
    }
    if state.has_rules_6() { Ok(()) } else { frozen_tally::check_seal(state, seal, time_ms) }
}
