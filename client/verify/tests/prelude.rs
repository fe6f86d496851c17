//! The fixtures and types that many of these tests use.

pub(crate) use serde_json::Value;
pub(crate) use std::collections::{BTreeMap, BTreeSet};
pub(crate) use std::path::Path;
pub(crate) use std::sync::atomic::Ordering;
pub(crate) use std::sync::{Arc, OnceLock};
pub(crate) use tamga_author::author::{Grant, IdentificationFacts, RecordBuilder, archive_seal, close_phase, phase};
pub(crate) use tamga_ledger::entry::Entry;
pub(crate) use tamga_ledger::evidence::{Claim, Entries, Evidence};
pub(crate) use tamga_ledger::ids::{ElectionId, RecordId};
pub(crate) use tamga_ledger::kinds::{
    ActEffect, Basis, Counters, Governance, HolderClass, Issuer, Kind, Phase, RotationReason, Stage,
};
pub(crate) use tamga_ledger::promise::Promise;
pub(crate) use tamga_ledger::record::{Record, Scope};
pub(crate) use tamga_ledger::sign::public_key;
pub(crate) use tamga_ledger::tree::LeafIndex;
pub(crate) use tamga_ledger::trust::Trust;
pub(crate) use tamga_ledger::verdict::{Refusal, Verdict};
pub(crate) use tamga_platform::disk::{MemDisk, OsDisk};
pub(crate) use tamga_platform::entropy::SeededEntropy;
pub(crate) use tamga_test_client::day::protocol;
pub(crate) use tamga_test_client::mirror::StoreSource;
pub(crate) use tamga_test_client::{
    CLOSES_MS, EMBARGO_MS, ORGANISATIONS, Setting, World, copy, form, key, phase_filler, unit,
};
pub(crate) use tamga_test_election::planned::legal_act;
pub(crate) use tamga_verify::source::{FetchOutcome, Resource, Source, SourceError, Tree};
pub(crate) use tamga_verify::verify::{VerifiedSource, VerifyError, audit, results};
pub(crate) use tamga_words::Language;
pub(crate) use tempfile::TempDir;
