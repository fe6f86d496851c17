//! A scan that follows its protocol. It has a record of its own, because filing the protocol again would look like a
//! correction, end its confirmation and answer a recount order.

use crate::ids::{Digest, RecordId};
use crate::record::UnitId;
use crate::rules::denial::require;
use crate::rules::keys::unit_of;
use crate::rules::{Context, Decision, accept};
use crate::state::{ProtocolInForce, State};
use minicbor::{Decode, Encode};

/// Names the scan of a protocol in force, on a ledger of protocols. Scope: the unit; signed by the commission.
///
/// A later scan is listed beside the earlier ones, and never replaces them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ProtocolScan {
    /// The protocol's record id.
    #[n(0)]
    pub protocol: RecordId,
    /// The BLAKE3 digest of the scan.
    #[n(1)]
    pub scan: Digest,
}

body!(ProtocolScan, ProtocolScan);

impl ProtocolScan {
    /// Creates the body.
    #[must_use]
    pub const fn new(protocol: RecordId, scan: Digest) -> Self {
        Self { protocol, scan }
    }
}

impl State {
    /// Returns the unit's machine or hand protocol in force, if it has this id.
    pub(crate) fn find_protocol(&self, unit: UnitId, id: RecordId) -> Option<&ProtocolInForce> {
        self.unit(unit)?.protocols.iter().flatten().find(|protocol| protocol.id == id)
    }
}

pub(in crate::rules) fn decide(state: &State, body: &ProtocolScan, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_commission(record)?;
    require(state.find_protocol(unit_of(record)?, body.protocol).is_some(), "protocol")?;
    // Only the register of documents remembers a scan.
    accept(Vec::new(), |_, _| {})
}
