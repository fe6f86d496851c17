//! A ledger of protocols: the commission identifies voters with its own system, and publishes only its results here
//! (since rules version 6). There is no roll, holder or station key.
//!
//! The ledger proves when each figure was published, and that none was changed silently. It cannot corroborate a
//! figure, so an implausible one is flagged and stays in the totals.
//!
//! | file | contents |
//! |---|---|
//! | `protocols` | how the commission's protocols differ from those that members sign |
//! | `remote_totals` | each constituency's signed total of remote ballots |
//! | `scans` | scans that follow their protocols |

pub(super) mod protocols;
pub(crate) mod remote_totals;
pub(crate) mod scans;

use super::ballots::Basis;
use minicbor::{Decode, Encode};
use remote_totals::RemoteTotalInForce;
use std::collections::BTreeMap;

/// The part of the state that only a ledger of protocols has.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct PublicationState {
    /// Whether any machine protocol has been filed. Until then, no station is expected to have one.
    #[n(0)]
    pub(crate) has_machine_counts: bool,
    #[n(1)]
    remote_totals: BTreeMap<(Basis, u32), RemoteTotalInForce>,
}
