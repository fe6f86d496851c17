//! The fixtures and types that many of these tests use.

pub(crate) use std::path::Path;
pub(crate) use std::sync::Arc;
pub(crate) use tamga_author::author::{DraftSet, IdentificationFacts, RecordBuilder, phase};
pub(crate) use tamga_author::counting::{CountsByConstituency, UnitSeed};
pub(crate) use tamga_author::registry::RegistryAdapter as _;
pub(crate) use tamga_ledger::entry::Entry;
pub(crate) use tamga_ledger::ids::ElectionId;
pub(crate) use tamga_ledger::kinds::{ActEffect, Basis, Counters, Issuer, Phase, Protocol, Stage};
pub(crate) use tamga_ledger::record::{Scope, UnitId};
pub(crate) use tamga_ledger::submission::Submission;
pub(crate) use tamga_ledger::verdict::{Refusal, Verdict};
pub(crate) use tamga_platform::disk::MemDisk;
pub(crate) use tamga_platform::entropy::SeededEntropy;
pub(crate) use tamga_test_client::day::protocol;
pub(crate) use tamga_test_client::{EMBARGO_MS, Setting, World, form, key, unit};
pub(crate) use tamga_test_election::planned::{Plan4, legal_act, members, protocol_4};
pub(crate) use tamga_test_election::record_key;
