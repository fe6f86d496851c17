//! The client and server of the gRPC peer protocol, which is defined in `proto/raft.proto`.
//!
//! Messages are protobuf, except that memberships are encoded by `codec`. TLS is handled elsewhere: a [`Dialer`]
//! provides outgoing connections, and the node's listener delivers each request with the
//! [`PeerIdentity`](crate::PeerIdentity) that the peer's certificate proves.

mod contact;
mod dialer;
mod heartbeat;
mod link;
mod peer;
mod pipeline;
mod service;
mod wire;

#[cfg(test)]
mod refused;
#[cfg(test)]
mod stale_read;
#[cfg(test)]
mod tests;
#[cfg(test)]
pub(crate) mod wires;

pub use contact::LOG_DIRECTIVES;
pub use dialer::{Dialer, Stream, TcpDialer};
pub use heartbeat::REPEATS_HEADER;
pub use link::{Lane, Link, TRANSFER_BYTES_PER_SECOND_MIN, TransferStalled};
pub(crate) use peer::{PeerConnections, ReadIndex};
pub use proto::raft_server::RaftServer;
pub use service::Service;
pub(crate) use service::{BlockedPeers, Gate, LastHeard};

/// Generated from `proto/raft.proto`.
#[allow(
    missing_docs,
    unreachable_pub,
    unused_qualifications,
    elided_lifetimes_in_paths,
    clippy::all,
    clippy::use_self,
    clippy::needless_pass_by_ref_mut,
    reason = "generated"
)]
pub(crate) mod proto {
    include!("../../generated/tamga.consensus.v1.rs");
}
