//! The registry service, which attests that a voter is present, and the client with which a device asks it. This crate
//! knows nothing about desks.
//!
//! | module | purpose |
//! |---|---|
//! | `attestor` | [`Attestor`]: gets the registry's attestation for a voter who is present |
//! | `protocol` | the requests and responses between a device and the service |
//! | `signature` | the device's signature on a request |
//! | `identity` | [`TlsIdentity`]: a TLS key that the other side pins |
//! | `client` | [`RegistryClient`]: asks one instance of the service |
//! | `kept_connection` | keeps a slow connection open for the next voter |
//! | `failover` | [`RegistryFailover`]: asks several instances |
//! | `server` | [`RegistryServer`]: the service, its limits and its admin port |
//! | `card` | [`StationCard`]: a device's public details |
//! | `voter_list` | [`OfflineVoterList`]: a station's own voters, encrypted for one device |
//! | `voter_list_error` | [`VoterListError`]: why a list cannot be built or opened |
//! | `voter_list_file` | [`VoterListFile`]: the registry's signature on that list |
//! | `voter_list_resume` | [`PartialVoterList`]: continues an interrupted download of that list |
//! | `directory` | [`VoterDirectory`]: every station's list, for downloads and surname checks |
//! | `name_table` | reads a table of voters' names |
//! | `surname` | compares the first letters of a surname |
//!
//! Invariants: a personal number exists only in memory, while it is looked up. Nothing about a voter is logged.

mod attestor;
mod card;
mod client;
mod directory;
mod failover;
mod identity;
mod kept_connection;
mod name_table;
mod namesakes;
mod protocol;
mod server;
mod signature;
mod surname;
mod voter_list;
mod voter_list_error;
mod voter_list_file;
mod voter_list_resume;

pub use attestor::{AttestationFuture, AttestationRequest, AttestationResponse, Attestor, LocalRegistry};
pub use attestor::{RegistryFuture, RegistryReply};
pub use card::{CARD_BYTES_MAX, CardInvalid, StationCard};
pub use client::RegistryClient;
pub use directory::VoterDirectory;
pub use failover::RegistryFailover;
pub use identity::{IdentityError, TlsIdentity};
pub use name_table::SkippedNames;
pub use server::ClockCheck;
pub use server::{DEFAULT_REQUESTS_PER_MINUTE, RegistryServer, ServerError};
pub use surname::SurnameStart;
pub use surname::{SurnameCheck, SurnameFuture};
pub use voter_list::{OfflineVoterList, VOTER_LIST_BYTES_MAX};
pub use voter_list_error::VoterListError;
pub use voter_list_file::VoterListFile;
pub use voter_list_resume::PartialVoterList;
