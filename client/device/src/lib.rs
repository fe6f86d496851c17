//! What a polling device needs: it submits records to several nodes, trusts none of them, and loses nothing.
//!
//! [`Device`] does all of it. Its parts can also be used alone.
//!
//! ```text
//! record ─► spool (fsync) ─► submit ─► promise or refusal, signature verified ─► receipt, verified ─► spool forgets
//!                             │ no answer, bad answer, unavailable, no verdict: the same bytes to the next node
//! ```
//!
//! | file | what |
//! |---|---|
//! | `device` | [`Device`]: client, spool and promises together |
//! | `dial` | how a connection is made: TCP, or whatever a simulation brings |
//! | `channel` | one node's channel: TLS pinned to its key in the genesis record, or plaintext |
//! | `client` | [`DeviceClient`]: the nodes, the preferred one, and the trust policy |
//! | `failover` | which node is asked next, and when |
//! | `submit` | one submission, until a node returns its verdict |
//! | `receipts` | one receipt, or many at once |
//! | `stream` | [`SubmitStream`]: many submissions in flight on one stream, failover included |
//! | `inquire` | has this voter been admitted? a signed question to any node |
//! | `missing` | whose signature publication waits for |
//! | `answer` | what nodes say, verified |
//! | `promises` | [`PromiseBook`]: promises kept until the ledger has what was promised, or a file that convicts |
//! | `spool` | [`Spool`]: records kept until their receipt verified |
//! | [`pin`] | TLS to a node whose key the organisations registered |
//! | [`proto`] | the nodes' public protocols |
//!
//! Records are made by `tamga_client::author`. Architecture invariants: no terminal; disks and randomness come from outside.

mod answer;
mod channel;
mod client;
mod device;
mod dial;
mod error;
mod failover;
mod inquire;
mod missing;
pub mod pin;
mod promises;
mod receipts;
mod spool;
mod stream;
mod submit;

pub use answer::{Answered, Outcome};
pub use channel::{NodeEndpoint, Transport};
pub use client::{DeviceClient, DeviceOptions};
pub use device::{Delivered, DeliveryError, Device, Stage, UsedNumbers, Waiting};
pub use dial::{Connection, Dial, Dialing, TcpDial};
pub use error::{Attempt, DeviceError};
pub use inquire::{Question, VerifiedAnswer};
pub use promises::{Broken, PromiseBook, PromiseBookError};
pub use receipts::{RECEIPTS_MAX, VerifiedBytes};
pub use spool::{SPOOL_BYTES_MAX, Spool, SpoolError, SpoolOpened};
pub use stream::SubmitStream;

/// The node's public protocols, as tonic generates them.
#[allow(missing_docs, clippy::all, unreachable_pub, unused_qualifications, reason = "generated")]
pub mod proto {
    tonic::include_proto!("tamga.v1");
}
