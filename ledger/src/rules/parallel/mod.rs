//! A parallel count: an unofficial ledger in which organisations' copies stand in for the protocols (since rules
//! version 5). It has no roll, station keys, holders, acts or seals. RULES.md §14c is the specification.
//!
//! | file | contents |
//! |---|---|
//! | `copies` | each organisation's copy of a station's protocol, and which counts stand |
//! | `official` | dated versions of the official figures, and where they differ |
//! | `sample` | the sample that was drawn in advance |

mod copies;
mod official;
mod sample;

pub use super::definition::ParallelCount;
pub(super) use copies::decide_copy;
pub use copies::{CopyStatus, FiledCopy, withdrawn_copy};
pub(crate) use copies::{find_common_counts, is_slight_difference};
pub use official::{
    Comparison, OfficialCounts, OfficialFigures, OfficialRow, OfficialVersion, SOURCE_BYTES_MAX, VERSIONS_MAX,
    compare_station, official_differences,
};
pub(super) use official::{decide_official_counts, decide_official_figures};
pub use sample::{SAMPLE_CONTEXT, commit_to_sample, draw_lowest_tickets, draw_stations, reveal_sample};
pub use tamga_proof::genesis::is_unofficial_origin;

use super::keys::HolderClass;
use super::protocols::count_ballots;
use crate::ids::{Digest, KeyId};
use crate::record::Record;
use crate::state::State;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// The part of the state that only a parallel count has. The last part of its definition creates it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct ParallelState {
    /// The ledger time at which the definition was complete.
    #[n(0)]
    pub(crate) defined_ms: u64,
    /// Each organisation's latest copy, by station and in leaf order. Withdrawals are kept, for their sequence numbers.
    #[n(1)]
    copies: BTreeMap<u32, Vec<FiledCopy>>,
    /// In ascending order of date, then of organisation.
    #[n(2)]
    official: Vec<OfficialVersion>,
    /// The sample's seed, with the leaf of the statement that revealed it.
    #[n(3)]
    pub(crate) seed: Option<(Digest, u64)>,
}

impl ParallelState {
    pub(super) fn new(defined_ms: u64) -> Self {
        Self { defined_ms, ..Self::default() }
    }
}

impl State {
    /// Returns the only signer of a record, and the organisation for which it signs.
    fn filer(&self, record: &Record) -> Result<(KeyId, String), Refusal> {
        self.check_single(record, HolderClass::Organisation)?;
        let author = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
        Ok((author, self.organisation_of(&author).ok_or(Refusal::KeyNotAuthorised)?.to_owned()))
    }
}
