//! The fixtures and types that many of the node's tests use.

pub(crate) use crate::cluster::{Cluster, eventually, id_of, now_ms};
pub(crate) use axum::Router;
pub(crate) use axum::body::{Body, to_bytes};
pub(crate) use axum::extract::Request;
pub(crate) use axum::middleware::{Next, from_fn};
pub(crate) use bytes::Bytes;
pub(crate) use futures::StreamExt as _;
pub(crate) use std::path::{Path, PathBuf};
pub(crate) use std::sync::atomic::{AtomicBool, Ordering};
pub(crate) use std::sync::{Arc, Mutex};
pub(crate) use std::time::Duration;
pub(crate) use tamga_consensus::{Dialer, PeerIdentity, Stream};
pub(crate) use tamga_ledger::entry::{Entry, Payload};
pub(crate) use tamga_ledger::ids::{Maybe, RecordId};
pub(crate) use tamga_ledger::kinds::{Body as _, Kind, Phase, Stage};
pub(crate) use tamga_ledger::note::{CosignerKey, KeyName, SignedNote};
pub(crate) use tamga_ledger::promise::Promise;
pub(crate) use tamga_ledger::record::Scope;
pub(crate) use tamga_ledger::submission::Submission;
pub(crate) use tamga_ledger::tree::{LeafIndex, TreeSize};
pub(crate) use tamga_ledger::verdict::{Refusal, Verdict};
pub(crate) use tamga_node::config::Limits;
pub(crate) use tamga_node::core::{Answer, Core, CoreError, Tuning};
pub(crate) use tamga_node::peer;
pub(crate) use tamga_node::proto::EntriesPart;
pub(crate) use tamga_node::server::Stopper;
pub(crate) use tamga_node::testing::{
    Alone, AloneSetup, TestElection, alone_deps, alone_tuning, other_cosigners, record_key, secrets,
};
pub(crate) use tamga_platform::blocking::{BlockingExecutor, Inline, ThreadPool};
pub(crate) use tamga_platform::clock::{ManualClock, SystemClock};
pub(crate) use tamga_platform::disk::{Disk as _, OsDisk};
pub(crate) use tamga_platform::entropy::{OsEntropy, SeededEntropy};
pub(crate) use tamga_platform::sim_disk::{Crash, Plan, SimDisk};
pub(crate) use tamga_store::Confidential;
pub(crate) use tamga_test_election as kit;
pub(crate) use tamga_test_election::older_rules::CLOSES_MS;
pub(crate) use tamga_test_election::{World, unit};
pub(crate) use tokio::time::{sleep, timeout};
pub(crate) use tower::ServiceExt as _;
