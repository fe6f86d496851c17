//! Options for the organisations' decisions about nodes, keys and the trust policy.

use crate::record::signing_options::NumberingOptions;
use crate::support::options::{PassphraseOptions, SourceOptions};
use std::path::PathBuf;
use tamga_ledger::ids::{Digest, KeyId, PublicKey};
use tamga_ledger::kinds::{NodeRole, RemovalReason, RotationReason};

#[derive(Debug)]
pub struct PolicyOptions {
    pub place: SourceOptions,
    pub quorum: Option<usize>,
    pub without: Vec<String>,
    pub out: PathBuf,
}

/// The options that all decisions share.
#[derive(Debug)]
pub struct DecisionCommonOptions {
    pub place: SourceOptions,
    pub by: Vec<String>,
    pub numbering: NumberingOptions,
    pub out: PathBuf,
}

#[derive(Debug)]
pub enum DecisionKind {
    Node(NodeChangeOptions),
    Role {
        node: u32,
        role: NodeRole,
    },
    Remove {
        node: u32,
        reason: RemovalReason,
    },
    OrganisationKeys {
        organisation: String,
        record_key: PathBuf,
        passphrase: PassphraseOptions,
        standby: Option<PublicKey>,
        reason: RotationReason,
    },
    Revoke {
        keys: Vec<KeyId>,
        reason: RotationReason,
    },
    ClusterEpoch {
        voters: Vec<u32>,
        learners: Vec<u32>,
    },
    Release {
        version: String,
        programs: Vec<PathBuf>,
        digests: Vec<Digest>,
    },
    ConfirmClock {
        leaf: u64,
    },
    Policy {
        file: PathBuf,
    },
}

#[derive(Debug)]
pub struct NodeChangeOptions {
    pub card: PathBuf,
    pub replaces: Option<u32>,
    pub reason: Option<RemovalReason>,
    pub replica: bool,
    pub standby: Option<PathBuf>,
}
