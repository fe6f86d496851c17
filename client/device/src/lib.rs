//! The client library for polling devices. It submits records to several nodes, trusts none of them, and keeps each
//! record on disk until its receipt is verified.
//!
//! To sign and submit a few records, use `BlockingClient`. This crate re-exports everything else that it takes, and its
//! `examples` folder has complete programs that submit a record, verify a receipt and audit a copy.
//!
//! A device that must survive outages uses [`Device`], which combines all the parts. They can also be used separately.
//!
//! ```no_run
//! use std::{error::Error, path::Path, sync::Arc, time::Duration};
//! use tamga_device::{Device, DeviceClient, DeviceOptions, NodeEndpoint, TcpDial, Transport};
//! use tamga_device::ledger::{submission::Submission, trust::Trust};
//! use tamga_device::platform::{disk::OsDisk, entropy::OsEntropy};
//!
//! async fn identify_voter(trust: Arc<Trust>, identification: &Submission) -> Result<(), Box<dyn Error>> {
//!     let node = NodeEndpoint { node: 1, address: "node1.example:8443".to_owned(), transport: Transport::Tls };
//!     let options = DeviceOptions::default();
//!     let client = DeviceClient::new(trust, &[node], options, Arc::new(TcpDial), Arc::new(OsEntropy))?;
//!     let (device, _) = Device::open(Arc::new(OsDisk), Path::new("/var/lib/station"), client)?;
//!
//!     // The record is on disk before it is sent.
//!     let answer = device.submit_for_verdict(identification).await?;
//!     println!("issue a ballot: {}", answer.outcome.is_accepted());
//!
//!     // Later, fetch the receipts. Each record stays on disk until its receipt verifies.
//!     device.deliver(Duration::from_secs(30), |record| println!("{}", record.judged.verdict)).await?;
//!     Ok(())
//! }
//! ```
//!
//! Each record takes this path:
//!
//! ```text
//! record ─► spool (fsync) ─► submit ─► verify promise or refusal ─► verify receipt ─► remove from spool
//!                             │ no answer, bad answer, unavailable, no verdict: resend the same bytes to the next node
//! ```
//!
//! | module | purpose |
//! |---|---|
//! | `blocking` | `BlockingClient`: connects to one node by its address; the default feature of the same name |
//! | `device` | [`Device`]: combines the client, the spool and the promise book |
//! | `dial` | opens connections: TCP, or a simulated transport |
//! | `channel` | the channel to one node: TLS pinned to its key in the genesis record, or plaintext |
//! | `client` | [`DeviceClient`]: tracks the nodes, the preferred node and the trust policy |
//! | `failover` | decides which node to ask next, and when |
//! | `submit` | retries one submission until a node returns its verdict |
//! | `receipts` | fetches receipts, singly or in batches |
//! | `stream` | [`SubmitStream`]: many submissions in flight on one stream, with failover |
//! | `inquire` | sends a signed inquiry about whether a voter has been admitted |
//! | `shares` | fetches a holder's encrypted shares |
//! | `courier` | hands a station's courier file to a node |
//! | `signers` | exchanges the organisations' letters, and lists a station's keys |
//! | `documents` | uploads and fetches the files that records name, with a durable queue |
//! | `missing` | finds out whose signatures are holding up publication |
//! | `answer` | verifies the nodes' answers |
//! | `promises` | [`PromiseBook`]: stores each promise until it is fulfilled or has become evidence of a breach |
//! | `spool` | [`Spool`]: stores each record until its receipt is verified |
//! | [`pin`] | TLS pinned to the node key that the organisations registered |
//! | [`proto`] | the nodes' public gRPC API |
//!
//! `tamga-author` has builders for the records that need more than a body, such as identifications and protocols. This
//! crate knows nothing about terminals. Except in `BlockingClient`, its disk and source of randomness are injected.

mod answer;
#[cfg(feature = "blocking")]
mod blocking;
mod channel;
mod client;
mod courier;
mod device;
mod dial;
pub mod documents;
mod error;
mod failover;
mod inquire;
mod missing;
pub mod pin;
mod promises;
mod receipts;
mod shares;
pub mod signers;
mod spool;
mod stream;
mod submit;
mod verified_heads;

pub use answer::{NodeAnswer, SubmitOutcome};
#[cfg(feature = "blocking")]
pub use blocking::{BlockingClient, BlockingError};
pub use channel::{NodeEndpoint, Transport};
pub use client::{DeviceClient, DeviceOptions};
pub use device::{DeliveredRecord, DeliveryError, DeliveryStage, Device, PendingRecord, UsedNumbers};
pub use dial::{Connection, Dial, Dialing, TcpDial};
pub use error::{Attempt, DeviceError};
pub use inquire::{Question, VerifiedAnswer};
pub use promises::{Broken, PromiseBook, PromiseBookError};
pub use receipts::{RECEIPTS_MAX, VerifiedBytes};
pub use shares::{FetchedShares, WantedShare};
pub use spool::{SPOOL_BYTES_MAX, Spool, SpoolError, SpoolOpened};
pub use stream::SubmitStream;

#[cfg(feature = "blocking")]
pub use tamga_keys as keys;
pub use tamga_ledger as ledger;
#[doc(inline)]
pub use tamga_ledger::documents::digest_file;
pub use tamga_platform as platform;
#[doc(no_inline)]
pub use tamga_verify::{source, verify};


/// The nodes' public gRPC API, generated by tonic.
#[allow(missing_docs, clippy::all, unreachable_pub, unused_qualifications, reason = "generated")]
pub mod proto {
    tonic::include_proto!("tamga.v1");
}
