//! The population register's side of an election: who is on the roll, under which tag, and attesting that a voter is
//! present at a unit.
//!
//! | file | purpose |
//! |---|---|
//! | `number` | [`PersonalNumber`]: 14 digits (ПИН) |
//! | `tag` | [`TagKeys`]: derives a voter's tag from their number, using the registry's *and* the commission's key |
//! | `import` | [`ImportedRoll`]: a file of roll leaves by station, written atomically |
//! | `adapter` | [`RegistryAdapter`]: the queries that an election needs |
//! | `attest` | [`Registry`], [`AttestationSigner`]: single-use attestations for one voter, unit and device |
//! | `amended_roll` | an imported roll with the ledger's amendments applied |
//! | `ledger_keys` | [`RevokedKeys`], [`is_registry_key`]: key lookups in the ledger |
//! | `ledger_registry` | [`LedgerRegistry`]: follows the ledger's keys, revocations and amendments |
//!
//! Keys and personal numbers never reach a node and are never printed.

mod adapter;
mod amended_roll;
mod attest;
mod import;
mod ledger_keys;
mod ledger_registry;
mod number;
mod tag;

pub use adapter::{RegistryAdapter, RegistryError, RollEntry};
pub use attest::{AttestationSigner, Registry};
pub use import::{ImportedRegistry, ImportedRoll, ImportedRollError, VOTERS_MAX};
pub use ledger_keys::{RegisteredKey, scan_accepted};
pub use ledger_keys::{RevokedKeys, is_registry_key};
pub use ledger_registry::{LedgerRegistry, RegistrySummary, RollDifference};
pub use number::{NumberError, PersonalNumber};
pub use tag::{CommissionKey, RegistryKey, TagKeys, voter_code};
