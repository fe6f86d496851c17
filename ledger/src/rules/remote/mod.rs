//! The remote totals under rules version 4: proven cells, their shares, and the releases that open only sums.
//!
//! A station follows its hand protocol with CellProof records, which prove each hidden cell valid and carry one
//! encrypted share for each holder. After voting, the holders fix a set of cells on the ledger, and each publishes the
//! sum of its shares over that set. docs/reference/remote-totals.md specifies the rules, and [`crate::hidden`] has the
//! cryptography.
//!
//! | file | contents |
//! |---|---|
//! | `holders` | the Holders record and the holders' key test |
//! | `proofs` | the CellProof record, and which cells are proven |
//! | `complaints` | the ShareComplaint record |
//! | `sets` | which cells a release may cover |
//! | `ordered` | which cells a further sum may cover, on a recorded order |
//! | `releases` | the Release record: propose, approve, sum |

pub(super) mod complaints;
pub(super) mod holders;
mod ordered;
pub(super) mod proofs;
pub(super) mod releases;
mod sets;

pub use complaints::ShareComplaint;
pub use holders::{Holder, Holders, RecordedHolders};
pub use proofs::{CELL_PROOFS_MAX, CellProof, CellStatus, HiddenCell, ProofCheck, RecordedProof};
pub use releases::{OpenedTotal, Proposal, Release, ReleaseItem, ReleaseStep, TotalRelease};
pub(crate) use sets::CHANGED_STATIONS_MIN;
pub use sets::{ReleaseSet, ReleasedCell};

use super::Content;
use super::denial::Denial;
use crate::hidden::HiddenError;
use crate::record::UnitId;
use crate::state_cache::compact;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The part of the ledger state that tracks how totals of hidden cells are opened. The first Holders record creates it.
#[derive(Debug, Clone, Encode, Decode)]
#[cbor(array)]
pub(crate) struct RemoteTotals {
    #[n(0)]
    holders: RecordedHolders,
    /// Every accepted cell proof of each unit, oldest first. A release may still refer to one that was replaced.
    #[n(1)]
    proofs: BTreeMap<UnitId, CopyOnWrite<Vec<RecordedProof>>>,
    /// The releases and proposed releases of hidden cells, by constituency.
    #[n(2)]
    totals: BTreeMap<u32, CopyOnWrite<releases::ReleaseHistory>>,
}

/// A copy-on-write value that clones of the ledger state share. Without it, each clone would copy every proven cell
/// (80,000 in a national election).
#[derive(Debug, Clone, Default)]
struct CopyOnWrite<T>(Arc<T>);

impl<T: Clone> CopyOnWrite<T> {
    fn make_mut(&mut self) -> &mut T {
        Arc::make_mut(&mut self.0)
    }
}

impl<C, T: Encode<C>> Encode<C> for CopyOnWrite<T> {
    fn encode<W: minicbor::encode::Write>(
        &self,
        encoder: &mut minicbor::Encoder<W>,
        context: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        compact::arc::encode(&self.0, encoder, context)
    }
}

impl<'b, C, T: Decode<'b, C>> Decode<'b, C> for CopyOnWrite<T> {
    fn decode(decoder: &mut minicbor::Decoder<'b>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
        compact::arc::decode(decoder, context).map(Self)
    }
}

impl Content {
    /// Returns whether this record body contains a holder's share or sum of shares. Such a body may only be published
    /// if the record is accepted.
    #[must_use]
    pub fn discloses_shares(&self) -> bool {
        match self {
            Self::ShareComplaint(_) => true,
            Self::Release(release) => release.items.iter().any(|item| !item.sum.is_empty()),
            _ => false,
        }
    }
}

/// Rejects a record because of an invalid field. The field's name is taken from `error`, or from `otherwise` if `error`
/// names none.
const fn deny_field(error: HiddenError, otherwise: &'static str) -> Denial {
    match error {
        HiddenError::Malformed(field) => Denial::field(field),
        _ => Denial::field(otherwise),
    }
}
