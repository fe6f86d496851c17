//! The fixtures and types that many of the client's tests use.

pub(crate) use crate::cards;
pub(crate) use crate::cards::{Desk, Ran, assert_prints, program};
pub(crate) use crate::doubts::{SavedLedger, assert_says};
pub(crate) use serde_json::{Value, json};
pub(crate) use std::collections::{BTreeMap, BTreeSet};
pub(crate) use std::net::TcpListener;
pub(crate) use std::path::{Path, PathBuf};
pub(crate) use std::sync::atomic::Ordering;
pub(crate) use std::sync::{Arc, OnceLock};
pub(crate) use tamga_author::author::{Draft, DraftSet, Grant, IdentificationFacts, RecordBuilder, close_phase, phase};
pub(crate) use tamga_author::counting::{AuditCode, CountsByConstituency, Part, UnitSeed};
pub(crate) use tamga_author::election::ElectionPlan;
pub(crate) use tamga_author::registry::{CommissionKey, RegistryAdapter as _, RegistryKey, TagKeys};
pub(crate) use tamga_ledger::definition::Definition;
pub(crate) use tamga_ledger::entry::Entry;
pub(crate) use tamga_ledger::evidence::{Claim, Entries, Evidence};
pub(crate) use tamga_ledger::ids::{Digest, ElectionId, RecordId};
pub(crate) use tamga_ledger::kinds::{
    ActEffect, AuditCount, AuditPlan, AuditSeed, Basis, Body as _, ClosureReason, Counters, Governance, HolderClass,
    Issuer, Kind, LegalAct, Phase, Protocol, RotationReason, Stage,
};
pub(crate) use tamga_ledger::promise::Promise;
pub(crate) use tamga_ledger::record::{Record, Scope, UnitId};
pub(crate) use tamga_ledger::sign::public_key;
pub(crate) use tamga_ledger::state::State;
pub(crate) use tamga_ledger::submission::Submission;
pub(crate) use tamga_ledger::tree::LeafIndex;
pub(crate) use tamga_ledger::trust::Trust;
pub(crate) use tamga_ledger::verdict::{Refusal, Verdict};
pub(crate) use tamga_paper_audit::{Decision, status};
pub(crate) use tamga_platform::disk::{MemDisk, OsDisk};
pub(crate) use tamga_platform::entropy::{OsEntropy, SeededEntropy};
pub(crate) use tamga_spreadsheets::{Form, Table};
pub(crate) use tamga_tables::read::Format;
pub(crate) use tamga_test_client::copy::files_in;
pub(crate) use tamga_test_client::day::protocol;
pub(crate) use tamga_test_client::mirror::StoreSource;
pub(crate) use tamga_test_client::pages::Browser;
pub(crate) use tamga_test_client::{
    CLOSES_MS, EMBARGO_MS, ORGANISATIONS, ROLL, Setting, World, copy, form, key, phase_filler, unit,
};
pub(crate) use tamga_test_election::copy::write;
pub(crate) use tamga_test_election::planned::{Plan4, legal_act, members, protocol_4};
pub(crate) use tamga_test_election::{record_key, title, tools, voter};
pub(crate) use tamga_test_support::files::{change_file, flip_middle};
pub(crate) use tamga_test_support::pages::PageClient;
pub(crate) use tamga_test_support::program::{Process, Program, repository_path};
pub(crate) use tamga_test_support::{http, snapshot};
pub(crate) use tamga_verify::source::{FetchOutcome, Resource, Source, SourceError, Tree, download};
pub(crate) use tamga_verify::verify::{VerifiedSource, VerifyError, audit, results};
pub(crate) use tamga_words::Language;
pub(crate) use tempfile::TempDir;
