//! The fields of [`State`](super::State) that verdicts read, by family.

use super::collision_log::CollisionLog;
use super::key_register::KeyRegister;
use super::unit_details::UnitRegister;
use super::{
    ClosedByCommission, PaperAudit, Piece, RecordIndex, RecordedAct, RecordedCase, RecordedRelease, RecordedStatement,
    RemoteOpening, SpillFile, StationRoll, TableInForce, UnitState,
};
use crate::disk_index::DiskIndex;
use crate::ids::{Digest, KeyId, RecordId, RollLeaf};
use crate::kinds::{Basis, Code, Stage, Topic};
use crate::nodes::Nodes;
use crate::record::UnitId;
use crate::rules::identification::UsedAttestations;
use crate::rules::keys::Replacements;
use crate::rules::parallel::ParallelState;
use crate::rules::publication::PublicationState;
use crate::rules::remote::RemoteTotals;
use crate::rules::summary::TerritorialState;
use crate::state_cache::compact;
use crate::time::StepBack;
use crate::tree::{TreeHead, TwinFrontier};
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The entries so far: their trees, their ids and their time.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct LogState {
    #[n(0)]
    #[cbor(with = "compact::frontier")]
    pub(crate) frontier: TwinFrontier,
    #[cbor(skip)]
    pub(crate) ids: RecordIndex,
    /// The on-disk index, which holds the record ids and voter admissions of the oldest entries. Data that has been
    /// moved there is dropped from `ids`, the rolls and the units.
    #[cbor(skip)]
    pub(crate) disk_index: Option<Arc<DiskIndex>>,
    /// An audit's temporary file for record ids and roll leaves.
    #[cbor(skip)]
    pub(crate) spill_file: Option<Arc<SpillFile>>,
    /// The latest pending checkpoints, one of which a stage seal must name.
    #[n(1)]
    #[cbor(with = "compact::heads")]
    pub(crate) checkpoint_candidates: VecDeque<TreeHead>,
    #[n(2)]
    pub(crate) last_cut_size: u64,
    #[n(3)]
    pub(crate) time_ms: u64,
    /// The entries whose time is earlier than the previous entry's, in leaf order.
    #[n(4)]
    pub(crate) steps_back: Vec<StepBack>,
    /// For each cluster recovery, the time of the last entry that it kept (rules version 5).
    #[n(5)]
    pub(crate) recovered_from_ms: Option<Vec<u64>>,
}

/// The keys and the nodes, and what they have stated about themselves.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct SignerState {
    #[n(0)]
    pub(crate) keys: KeyRegister,
    #[n(1)]
    #[cbor(with = "compact::arc")]
    pub(crate) nodes: Arc<Nodes>,
    /// The keys that KeyReplacement records have replaced (rules version 4).
    #[n(2)]
    pub(crate) replacements: Option<Replacements>,
    /// Each key's latest statement on each topic.
    #[n(3)]
    pub(crate) statements: BTreeMap<(KeyId, Code<Topic>), RecordedStatement>,
    /// The approved software releases, in the order of recording.
    #[n(4)]
    pub(crate) releases: Vec<RecordedRelease>,
}

/// The rolls, and who has been admitted.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct VoterState {
    #[n(0)]
    pub(crate) rolls: BTreeMap<u32, StationRoll>,
    /// The voters who were on several rolls at the Roll seal, each with the stations that list them. Admitting such a
    /// voter marks them as admitted on all of those rolls.
    #[n(1)]
    pub(crate) on_several: BTreeMap<RollLeaf, Vec<u32>>,
    #[n(2)]
    pub(crate) attestations: UsedAttestations,
    /// Identifications of voters who had already been admitted, in the order of recording.
    #[n(3)]
    pub(crate) collisions: CollisionLog,
    /// The number of admitted voters whose identity is unknown because the confidential body is withheld or erased.
    #[n(4)]
    pub(crate) admitted_unseen: u64,
}

/// The units and their equipment.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct StationState {
    #[n(0)]
    pub(crate) units: BTreeMap<UnitId, UnitState>,
    /// The state that rules version 4 adds: each unit's scanner status, visitors and capacities, and the highest ledger
    /// time before any unconfirmed backward clock jump.
    #[n(1)]
    pub(crate) unit_register: Option<UnitRegister>,
    /// Units that the commission closed and that have not resumed.
    #[n(2)]
    pub(crate) closures: BTreeMap<UnitId, ClosedByCommission>,
    /// Equipment, by the digest of the serial number.
    #[n(3)]
    pub(crate) pieces: BTreeMap<Digest, Piece>,
}

/// The figures that belong to no single unit, and the checks of the count.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct TotalsState {
    /// The records that opened totals of remote ballots, by type of count (machine or hand) and constituency, in the
    /// order of recording. The last one is in force.
    #[n(0)]
    pub(crate) remote_openings: BTreeMap<(Basis, u32), Vec<RemoteOpening>>,
    /// The holders, cell proofs and releases that open the totals of hidden cells. `None` before the first Holders
    /// record.
    #[n(1)]
    pub(crate) remote: Option<RemoteTotals>,
    /// The remote totals of a ledger of protocols, and whether it has machine counts.
    #[n(2)]
    pub(crate) publication: Option<PublicationState>,
    /// The copies, official figures and sample of a parallel count.
    #[n(3)]
    pub(crate) parallel: Option<ParallelState>,
    /// Summary tables in force, by record id.
    #[n(4)]
    pub(crate) tables: BTreeMap<RecordId, TableInForce>,
    /// The territorial commissions' summary tables, and the appeals against their decisions (rules version 4).
    #[n(5)]
    pub(crate) territorial: Option<TerritorialState>,
    /// The paper audits, oldest first (rules version 4).
    #[n(6)]
    pub(crate) paper_audits: Option<Vec<PaperAudit>>,
    /// The leaf of the latest record that could change a count or a bound (rules version 6).
    #[n(7)]
    pub(crate) figures_leaf: u64,
}

/// The acts, the cases and the stage seals.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct ProceedingsState {
    /// Legal acts, in the order of recording.
    #[n(0)]
    pub(crate) acts: Vec<RecordedAct>,
    #[n(1)]
    pub(crate) cases: BTreeMap<RecordId, RecordedCase>,
    /// The leaf of each stage seal.
    #[n(2)]
    pub(crate) seals: BTreeMap<Stage, u64>,
    /// The digest of the tally in the Results seal.
    #[n(3)]
    pub(crate) sealed_tally: Option<Digest>,
    /// The ledger time of the Archive seal.
    #[n(4)]
    pub(crate) archived_ms: Option<u64>,
}
