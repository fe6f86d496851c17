//! Builds stage seals over a checkpoint's tree head, and lists what is still missing before a stage can be sealed.

use super::RecordBuilder;
use super::error::AuthorError;
use super::releases::is_release_due;
use ed25519_dalek::SigningKey;
use serde::Serialize;
use tamga_ledger::ids::{Digest, Maybe, RollLeaf};
use tamga_ledger::kinds::{Basis, Seal, Stage, VotingSeal};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::{State, StationRoll, UnitStatus};
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::{Blake3Tree, Frontier, TreeHash as _, TreeHead};

/// Builds the seal that freezes the roll.
#[must_use]
pub fn roll_seal(head: &TreeHead) -> Seal {
    seal(Stage::Roll, head)
}

/// Builds the seal that ends voting. Get `admitted_root` from [`tamga_ledger::state::State::admitted_root`] after
/// following the ledger, or compute it from a list with [`admitted_root`].
#[must_use]
pub fn voting_seal(head: &TreeHead, admitted_root: Digest) -> Seal {
    Seal { admitted_root: Maybe(Some(admitted_root)), ..seal(Stage::Voting, head) }
}

/// Builds the Voting seal for rules version 2 and later. Get `units` from [`tamga_ledger::state::State::never_opened`].
#[must_use]
pub fn voting_seal_of_units(head: &TreeHead, admitted_root: Digest, units: Vec<UnitId>) -> VotingSeal {
    VotingSeal { seal: voting_seal(head, admitted_root), units }
}

/// Builds the seal that makes the results final. `tally` is [`tamga_ledger::tally::results_digest`].
#[must_use]
pub fn results_seal(head: &TreeHead, tally: Digest) -> Seal {
    Seal { tally: Maybe(Some(tally)), ..seal(Stage::Results, head) }
}

/// Builds the Archive seal, which ends the election.
#[must_use]
pub fn archive_seal(head: &TreeHead) -> Seal {
    seal(Stage::Archive, head)
}

fn seal(stage: Stage, head: &TreeHead) -> Seal {
    Seal {
        stage: stage.code(),
        size: head.size.get(),
        sha256_root: Digest(head.roots.sha256.to_bytes()),
        blake3_root: Digest(head.roots.blake3.to_bytes()),
        admitted_root: Maybe(None),
        tally: Maybe(None),
    }
}

/// Computes the root of the BLAKE3 Merkle tree over the sorted roll leaves of all admitted voters.
#[must_use]
pub fn admitted_root(mut leaves: Vec<RollLeaf>) -> Digest {
    leaves.sort_unstable();
    let mut tree = Frontier::<Blake3Tree>::new();
    for leaf in &leaves {
        // This only fails at 2⁵³ leaves, which no roll can reach.
        let _ = tree.push(Blake3Tree::leaf(leaf.as_ref()));
    }
    Digest(tree.root().to_bytes())
}

/// Something that should be done before a stage is sealed but has not been, such as filing a protocol. Some of these
/// steps are [mandatory](Self::refuses). The others do not block the seal, but can no longer be done once the stage is
/// sealed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "what", rename_all = "kebab-case")]
pub enum Lack {
    /// The previous stage has not been sealed.
    Stage {
        /// The stage that must be sealed first.
        due: Stage,
    },
    /// Some stations' rolls have been only partly submitted.
    RollParts {
        /// The stations whose rolls are incomplete.
        stations: Vec<u32>,
    },
    /// Some units have not reached their closing time.
    Hours {
        /// The latest closing time of any unit, in milliseconds since the Unix epoch.
        until_ms: u64,
    },
    /// Some units have not closed yet.
    Open {
        /// The units that are not closed.
        units: Vec<UnitId>,
    },
    /// Closed units whose last ballot batch has not been recorded.
    LastBatch {
        /// The units whose last ballot batch is missing.
        units: Vec<UnitId>,
    },
    /// Some stations belong to a constituency but have no roll. Nobody registered at those stations would be able to
    /// vote.
    NoRoll {
        /// The stations without a roll.
        stations: Vec<u32>,
    },
    /// Some units have not opened.
    NeverOpened {
        /// The units that have not opened.
        units: Vec<UnitId>,
    },
    /// Some units' hand protocols are missing or excluded from the totals.
    Protocols {
        /// The units whose hand protocol is missing or is excluded from the totals.
        units: Vec<UnitId>,
    },
    /// Some units are still awaiting a recount.
    Recounts {
        /// The units that await a recount.
        units: Vec<UnitId>,
    },
    /// For some constituencies, the nationwide total of hand-counted remote ballots has not been opened yet.
    Totals {
        /// The constituencies whose total has not been opened.
        constituencies: Vec<u32>,
    },
    /// Some complaints or incidents have not been decided yet.
    Cases {
        /// The number of undecided complaints and incidents.
        open: u64,
    },
}

impl Lack {
    /// Returns whether the seal must not be drafted: the ledger would reject it, or the election could never be
    /// finished. A station without a roll cannot get one after the seal, not even by a court's order.
    #[must_use]
    pub const fn refuses(&self) -> bool {
        matches!(
            self,
            Self::Stage { .. }
                | Self::RollParts { .. }
                | Self::NoRoll { .. }
                | Self::Hours { .. }
                | Self::Open { .. }
                | Self::LastBatch { .. }
        )
    }
}

/// Lists the unmet prerequisites for sealing `stage`, according to the audited `state`.
#[must_use]
pub fn lacking(stage: Stage, state: &State, now_ms: u64) -> Vec<Lack> {
    let has_roll = !state.definition().is_protocols_only();
    let before = match stage {
        Stage::Roll => None,
        Stage::Voting => has_roll.then_some(Stage::Roll),
        Stage::Results => Some(Stage::Voting),
        Stage::Archive => Some(Stage::Results),
    };
    if let Some(due) = before.filter(|due| state.seal(*due).is_none()) {
        return vec![Lack::Stage { due }];
    }
    match stage {
        Stage::Roll if has_roll => lacking_rolls(state),
        Stage::Roll => Vec::new(),
        Stage::Voting => lacking_units(state, now_ms),
        Stage::Results => lacking_counts(state, now_ms),
        Stage::Archive => {
            let constituencies = unreleased_totals(state, now_ms);
            let totals = (!constituencies.is_empty()).then_some(Lack::Totals { constituencies });
            let units = Results::with_acts(state, state.legal_at(now_ms)).tally.awaiting_recount;
            let recounts = (!units.is_empty()).then_some(Lack::Recounts { units });
            recounts.into_iter().chain(totals).chain(lacking_decisions(state)).collect()
        }
    }
}

fn lacking_rolls(state: &State) -> Vec<Lack> {
    let home = state.definition().stations().values().filter(|station| station.constituency > 0);
    let home: Vec<u32> = home.map(|station| station.number).collect();
    let rolls = |is: fn(Option<&StationRoll>) -> bool| -> Vec<u32> {
        home.iter().copied().filter(|station| is(state.roll(*station))).collect()
    };
    let parts = rolls(|roll| roll.is_some_and(|roll| !roll.is_complete()));
    let none = rolls(|roll| roll.is_none());
    let mut found = Vec::new();
    if !parts.is_empty() {
        found.push(Lack::RollParts { stations: parts });
    }
    if !none.is_empty() {
        found.push(Lack::NoRoll { stations: none });
    }
    found
}

fn lacking_units(state: &State, now_ms: u64) -> Vec<Lack> {
    let legal = state.legal_at(now_ms);
    let mut open = Vec::new();
    let mut batch = Vec::new();
    for (id, unit) in state.units() {
        match unit.status {
            UnitStatus::NotOpened => {}
            UnitStatus::Closed if unit.batches_complete || state.closed_by_commission(*id).is_some() => {}
            UnitStatus::Closed => batch.push(*id),
            UnitStatus::Open | UnitStatus::Suspended => open.push(*id),
        }
    }
    let until_ms = state.definition().units().map(|unit| state.closing_hour_ms(unit, &legal)).max().unwrap_or(0);
    let never: Vec<UnitId> = state.never_opened().collect();
    let mut found = Vec::new();
    if now_ms < until_ms {
        found.push(Lack::Hours { until_ms });
    }
    if !open.is_empty() {
        found.push(Lack::Open { units: open });
    }
    if !batch.is_empty() {
        found.push(Lack::LastBatch { units: batch });
    }
    if !never.is_empty() {
        found.push(Lack::NeverOpened { units: never });
    }
    found
}

fn lacking_counts(state: &State, now_ms: u64) -> Vec<Lack> {
    let legal = state.legal_at(now_ms);
    let counted = |unit: &UnitId| {
        let protocol = state.unit(*unit).and_then(|unit| unit.protocol(Basis::Hand));
        protocol.is_some_and(|protocol| !protocol.blocked)
    };
    let due = state.definition().units().filter(|unit| !legal.is_annulled(*unit) && state.is_due(*unit, Basis::Hand));
    let protocols: Vec<UnitId> = due.filter(|unit| !counted(unit)).collect();
    let totals = unreleased_totals(state, now_ms);
    let mut found = Vec::new();
    if !protocols.is_empty() {
        found.push(Lack::Protocols { units: protocols });
    }
    if !totals.is_empty() {
        found.push(Lack::Totals { constituencies: totals });
    }
    found.extend(lacking_decisions(state));
    found
}

/// Returns the constituencies in which the holders can still open a total.
fn unreleased_totals(state: &State, now_ms: u64) -> Vec<u32> {
    let legal = state.legal_at(now_ms);
    let is_unreleased = |constituency: &u32| {
        state.total_releases(*constituency).last().is_some_and(|release| release.opened.is_none())
            || is_release_due(state, *constituency, &legal)
    };
    state.definition().constituencies().iter().map(|known| known.number).filter(is_unreleased).collect()
}

fn lacking_decisions(state: &State) -> Vec<Lack> {
    let open = state.cases().values().filter(|case| case.is_open()).count() as u64;
    if open > 0 { vec![Lack::Cases { open }] } else { Vec::new() }
}

impl RecordBuilder {
    /// Builds a seal record, signed by the commission.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn seal(&self, commission: &SigningKey, seal: &Seal) -> Result<Submission, AuthorError> {
        self.write(Scope::Election, &[commission], seal)
    }

    /// Builds the Voting seal that lists the units that never opened, signed by the commission.
    ///
    /// # Errors
    /// Fails in the same cases as [`RecordBuilder::draft`].
    pub fn seal_voting(&self, commission: &SigningKey, seal: &VotingSeal) -> Result<Submission, AuthorError> {
        self.write(Scope::Election, &[commission], seal)
    }
}
