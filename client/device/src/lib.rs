//! The client library for polling terminals and scanners. It signs records, submits them to nodes that it does not
//! trust, and keeps each one on disk until its receipt is verified.
//!
//! ```no_run
//! use tamga_device::{IdentificationMethod, Terminal, UnitId, Voter, read_key, read_stations};
//!
//! # fn run(digest: &str, registry_answer: &[u8]) -> Result<(), Box<dyn std::error::Error>> {
//! let nodes = ["https://node1.example:8443", "https://node2.example:8443"];
//! let election = digest.parse()?;
//! let station = read_stations(&nodes, &election)?.find("1002")?;
//! let mut terminal = Terminal::open(&nodes, election, UnitId { station, unit: 1 }, "terminal-data")?;
//!
//! let voter = Voter::from_registry_answer(registry_answer)?.ok_or("this person is on no roll")?;
//! let filed = terminal.identify(&voter, IdentificationMethod::Fingerprint, &read_key("device.key")?)?;
//! println!("issue a ballot: {}", filed.verdict.is_accepted());
//!
//! terminal.collect_receipts(|receipt| println!("a receipt of {} bytes", receipt.to_bytes().len()))?;
//! # Ok(())
//! # }
//! ```
//!
//! | to | use | example |
//! |---|---|---|
//! | file identifications, ballot batches and protocols | `Terminal` | `terminal.rs` |
//! | sign and submit any other record | `BlockingClient` | `submit.rs` |
//! | file many records that depend on the ledger's state | `Filer` | `file.rs` |
//! | audit a ledger as it grows | [`verify::Follower`] | `follow.rs` |
//! | verify a receipt offline | [`verify::ProofBundle`] | `verify_receipt.rs` |
//! | audit a copy of the ledger | [`verify::audit`] | `audit_copy.rs` |
//! | deliver signed records from async code | [`Device`], or [`DeviceClient`] without a queue | |
//!
//! A `Terminal` identifies voters only while it is online, and files no corrections. The station program does both,
//! and serves terminals in other languages through its device API.
//!
//! Each record takes this path, so a power cut or a dead node neither loses nor doubles it:
//!
//! ```text
//! record ─► spool (fsync) ─► submit ─► verify promise or refusal ─► verify receipt ─► remove from spool
//!                             │ no answer, bad answer, unavailable, no verdict: resend the same bytes to the next node
//! ```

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
#[cfg(feature = "blocking")]
mod filer;
mod inquire;
mod missing;
mod patience;
pub mod pin;
mod promises;
mod publication;
mod receipts;
mod shares;
pub mod signers;
mod spool;
mod stream;
mod submit;
#[cfg(feature = "blocking")]
mod terminal;
mod verified_heads;

pub use answer::{NodeAnswer, SubmitOutcome};
#[cfg(feature = "blocking")]
pub use blocking::{BlockingClient, BlockingError, report_incident};
pub use channel::{NodeEndpoint, Transport};
pub use client::{DeviceClient, DeviceOptions};
pub use device::{DeliveredRecord, DeliveryError, DeliveryStage, Device, PendingRecord, UsedNumbers};
pub use dial::{Connection, Dial, Dialing, TcpDial};
pub use error::{Attempt, DeviceError};
#[cfg(feature = "blocking")]
pub use filer::{Filer, FilerAccess, FilerError, FilerNodes};
pub use inquire::{Question, VerifiedAnswer};
pub use patience::PATIENCE;
pub use promises::{Broken, PromiseBook, PromiseBookError};
pub use receipts::{RECEIPTS_MAX, VerifiedBytes};
pub use shares::{FetchedShares, WantedShare};
pub use spool::{SPOOL_BYTES_MAX, Spool, SpoolError, SpoolOpened};
pub use stream::SubmitStream;
pub use tamga_labels::stations::{StationError, StationIndex};
pub use tamga_ledger::kinds::IdentificationMethod;
#[cfg(feature = "blocking")]
pub use terminal::{HandCount, Terminal, TerminalError, Voter, read_key, read_stations};

#[cfg(feature = "blocking")]
pub use tamga_author::author::{close_phase, open_phase};
#[cfg(feature = "blocking")]
pub use tamga_author::counting::CountsByConstituency as Counts;
#[doc(inline)]
pub use tamga_ledger::documents::digest_file;
pub use tamga_ledger::{ids::ElectionId, kinds::Counters, promise::Judgement, record::UnitId, verdict::Verdict};

/// Key files.
#[cfg(feature = "blocking")]
pub mod keys {
    pub use tamga_keys::{Key, KeyFile, KeyFileError, Passphrases, Purpose};
}

/// The ledger's types that this crate's functions take. The crate `tamga-ledger` has all the others.
pub mod ledger {
    /// Identifiers.
    pub mod ids {
        pub use tamga_ledger::ids::{Digest, ElectionId, KeyId, Maybe, RecordId};
    }
    /// Record bodies.
    pub mod kinds {
        pub use tamga_ledger::kinds::{Body, Case, CaseState};
    }
    /// The subject of a record.
    pub mod record {
        pub use tamga_ledger::record::{Scope, UnitId};
    }
    /// A signed record, ready to be sent.
    pub mod submission {
        pub use tamga_ledger::submission::Submission;
    }
    /// The keys and the policy that follow from a genesis digest.
    pub mod trust {
        pub use tamga_ledger::trust::Trust;
    }
}

/// The disk and the source of randomness that [`Device`] and [`DeviceClient`] are given.
pub mod platform {
    /// Disks.
    pub mod disk {
        pub use tamga_platform::disk::{Disk, OsDisk};
    }
    /// Randomness.
    pub mod entropy {
        pub use tamga_platform::entropy::{Entropy, OsEntropy};
    }
}

/// Places from which a ledger is read.
pub mod source {
    #[cfg(feature = "blocking")]
    pub use tamga_verify::source::HttpSource;
    pub use tamga_verify::source::{DirectorySource, Source, SourceError};
}

/// Verification of receipts and of whole ledgers.
pub mod verify {
    pub use tamga_verify::verify::{
        AuditOutcome, FailedAudit, FollowError, Follower, ProofBundle, SoundLedger, VerifiedSource, VerifyError, audit,
        prove,
    };
}

/// The nodes' public gRPC API, generated by tonic.
#[allow(missing_docs, clippy::all, unreachable_pub, unused_qualifications, reason = "generated")]
pub mod proto {
    include!("../generated/tamga.v1.rs");
}
