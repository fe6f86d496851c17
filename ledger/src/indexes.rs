//! The data that the state keeps for its readers: counters, claims, documents and checked outcomes.
//!
//! `judge` updates these after a record's verdict is decided. They are kept with the state because they depend on the
//! order of the entries, which the state itself forgets.

use crate::documents::DocumentRegister;
use crate::quorum::QuorumLog;
use crate::retention::RetentionLog;
use crate::shared_log_key::LogKeyVotes;
use crate::state::{ChangeLog, ClaimLog, Counts, HourCount};
use crate::tally::SealedResults;
use crate::tally::statements::CheckedStatement;
use minicbor::{Decode, Encode};

/// The part of the state that no verdict reads. It can be corrected in any release.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Indexes {
    #[n(0)]
    pub(crate) counts: Counts,
    /// The identified voters, by constituency and official hour.
    #[n(1)]
    pub(crate) turnout: Vec<Vec<HourCount>>,
    /// The entries' claims about ballots.
    #[n(2)]
    pub(crate) claim_log: ClaimLog,
    /// The documents that records name, and takedowns.
    #[n(3)]
    pub(crate) document_register: DocumentRegister,
    /// The results that the Results seal and the declarations cover.
    #[n(4)]
    pub(crate) sealed: SealedResults,
    /// How each stated outcome compared with the results, in leaf order.
    #[n(5)]
    pub(crate) checked_statements: Vec<CheckedStatement>,
    /// The statements that organisations sign jointly.
    #[n(6)]
    pub(crate) quorum_log: QuorumLog,
    /// The times on which the retention period depends.
    #[n(7)]
    pub(crate) retention_log: RetentionLog,
    /// The shared log keys that nodes have named.
    #[n(8)]
    pub(crate) log_key_votes: LogKeyVotes,
    /// The stations that the latest entries have changed.
    #[cbor(skip)]
    pub(crate) change_log: ChangeLog,
}
