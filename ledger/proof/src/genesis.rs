//! The genesis record, which lists the organisations, keys and parameters, and its validation.
//!
//! The genesis record is leaf 0. Its bytes determine the election's identity, and it names the rules version under
//! which the ledger is judged.

use crate::code::Code;
use crate::ids::{Digest, ElectionId, KeyId, PublicKey};
use crate::note::{KeyName, KeyRole, VerifierKey};
use crate::policy::Policy;
use crate::record::{Body, Kind, Record, SIGNERS_MAX, Scope, Title};
use crate::sign::{self, VerificationKey};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// The newest rules version that this software supports. All earlier versions are supported too.
///
/// It is defined here rather than with the rules because genesis validation rejects newer versions.
pub const RULES_VERSION: u32 = 6;

/// The body of the genesis record. Every organisation signs the record with its record key, as proof of possession.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Election {
    /// Whether this is a real election, and not a rehearsal.
    #[n(0)]
    pub real: Code<bool>,
    /// The name of the election.
    #[n(1)]
    pub title: Title,
    /// The prefix of the ledger's origin (its name in checkpoints). The full origin is this prefix, a slash, and 16
    /// hexadecimal digits of the election id. The prefix starts with `rehearsal.` if and only if this is a rehearsal.
    #[n(2)]
    pub origin_prefix: String,
    /// The legal act that calls the election.
    #[n(3)]
    pub decree: Decree,
    /// The rules version, which applies from the first leaf.
    #[n(4)]
    pub rules_version: u32,
    /// Digests of the parts of the election definition, in the order in which they must be submitted.
    #[n(5)]
    pub parts: Vec<Digest>,
    /// The organisations that run nodes. The first is the election commission.
    #[n(6)]
    pub organisations: Vec<Organisation>,
    /// The trust policy, as C2SP tlog-policy text without `log` lines.
    #[n(7)]
    pub trust_policy: String,
    /// The initial cluster epoch, a number that increases each time the cluster is recovered.
    #[n(8)]
    pub cluster_epoch: u32,
    /// The end of the embargo, in Unix milliseconds. Entries dated earlier must not reveal per-candidate counts.
    #[n(9)]
    pub embargo_ms: u64,
    /// Times at which turnout is announced.
    #[n(10)]
    pub official_hours: Vec<OfficialHour>,
    /// A checkpoint is created whenever the ledger's time crosses a multiple of this many milliseconds.
    #[n(11)]
    pub checkpoint_interval_ms: u64,
    /// The minimum number of ballots that a cell or total must contain for its per-candidate counts to be shown.
    #[n(12)]
    pub cell_papers_min: u32,
    /// How long a registry attestation remains valid, in milliseconds.
    #[n(13)]
    pub attestation_validity_ms: u64,
    /// The number of a unit's members who must sign a protocol or a phase change.
    #[n(14)]
    pub member_quorum: u32,
    /// The maximum number of voters that a unit may identify during one declared offline period.
    #[n(15)]
    pub offline_identifications_max: u32,
    /// How many months confidential bodies are retained after the Results seal.
    #[n(16)]
    pub retention_months: u32,
}

impl Body for Election {
    const KIND: Kind = Kind::Election;
}

impl Election {
    /// Returns whether a recount names its order, and stays in force only as long as that order does.
    #[must_use]
    pub const fn names_recount_orders(&self) -> bool {
        self.rules_version >= 6
    }

    /// Returns whether Results seals, declarations and audit plans name the method that computed their outcome.
    #[must_use]
    pub const fn has_stated_outcomes(&self) -> bool {
        self.rules_version >= 6
    }

    /// Returns whether the election's rules version has this kind of record.
    #[must_use]
    pub fn has_kind(&self, kind: Kind) -> bool {
        kind.rules_of(1).is_some_and(|since| since <= self.rules_version)
    }

    /// Looks up an organisation's record key by id. This is used for the genesis record's signatures, which are made
    /// with keys listed in that same record.
    #[must_use]
    pub fn record_key(&self, id: &KeyId) -> Option<VerificationKey> {
        let mut keys = self.organisations.iter().map(|organisation| organisation.record_key);
        keys.find(|key| key.id() == *id).as_ref().map(VerificationKey::new)
    }

    /// Returns whether this is the genesis record of a parallel count, which observers run without the commission.
    #[must_use]
    pub fn is_unofficial(&self) -> bool {
        self.rules_version >= 5 && is_unofficial_origin(&self.origin_prefix)
    }
}

/// Returns whether an origin marks its ledger as a parallel count. The mark is in every checkpoint and receipt, so
/// nobody can pass one off as official.
#[must_use]
pub fn is_unofficial_origin(origin: &str) -> bool {
    origin.strip_prefix("rehearsal.").unwrap_or(origin).starts_with("unofficial.")
}

/// A reference to the decree that calls the election.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize)]
#[cbor(array)]
pub struct Decree {
    /// The decree's number, or another identifier if it has none.
    #[n(0)]
    pub number: String,
    /// The decree's date, in ISO 8601 format.
    #[n(1)]
    pub date: String,
    /// The BLAKE3 hash of the decree's published text.
    #[n(2)]
    pub blake3: Digest,
    /// The SHA-256 hash of the decree's published text.
    #[n(3)]
    pub sha256: Digest,
}

/// A time of day at which turnout is announced.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, serde::Serialize)]
#[cbor(array)]
pub struct OfficialHour {
    /// The display label, for example `10:00`.
    #[n(0)]
    pub label: String,
    /// The time of the turnout announcement, in Unix milliseconds.
    #[n(1)]
    pub at_ms: u64,
}

/// An organisation and its keys. A public key is never used for more than one role.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Organisation {
    /// The short name used in the trust policy. It consists of letters, digits and hyphens.
    #[n(0)]
    pub name: String,
    /// The display name.
    #[n(1)]
    pub title: Title,
    /// The key that signs records on behalf of the organisation.
    #[n(2)]
    pub record_key: PublicKey,
    /// A spare cosigner key, for use if a node's own key is lost.
    #[n(3)]
    pub standby_cosigner_key: PublicKey,
    /// The organisation's nodes.
    #[n(4)]
    pub nodes: Vec<NodeKeys>,
}

/// One node's public keys.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct NodeKeys {
    /// The node's id, which is never reused.
    #[n(0)]
    pub id: u32,
    /// The name of the node's cosigner, which is a C2SP key name.
    #[n(1)]
    pub cosigner_name: String,
    /// The key that cosigns checkpoints (signature type 0x04).
    #[n(2)]
    pub cosigner_key: PublicKey,
    /// The key that signs published checkpoints on behalf of the log itself (C2SP signature type 0x01).
    #[n(3)]
    pub log_key: PublicKey,
    /// The key that signs promises and refusals.
    #[n(4)]
    pub promise_key: PublicKey,
    /// The key that signs the batches of submissions that the node proposes.
    #[n(5)]
    pub batch_key: PublicKey,
    /// The SHA-256 hash of the `SubjectPublicKeyInfo` in the node's TLS certificate.
    #[n(6)]
    pub tls_spki_sha256: Digest,
}

/// Returns whether `name` can be an organisation's short name.
#[must_use]
pub fn is_organisation_name(name: &str) -> bool {
    (1..=64).contains(&name.len()) && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-')
}

/// A node's public keys and the name of the organisation that runs it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NodeRegistration {
    /// The name of the node's organisation.
    pub organisation: String,
    /// The node's keys.
    pub keys: NodeKeys,
}

impl NodeRegistration {
    /// Returns the public key with which the node signs checkpoints on behalf of the log named `origin`.
    #[must_use]
    pub fn log_vkey(&self, origin: &KeyName) -> Option<VerifierKey> {
        VerifierKey::new(origin.clone(), KeyRole::Log, &self.keys.log_key.0).ok()
    }
}

/// An error from validating a genesis record.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("genesis")]
pub enum GenesisError {
    /// This software does not support the rules version.
    #[error("rules version {0} is not supported; this software supports versions 1 to {RULES_VERSION}")]
    RulesVersion(u32),
    /// The prefix of the log's name is invalid, or would let a rehearsal be mistaken for a real election or vice versa.
    #[error("origin prefix {0:?}: it must start with \"rehearsal.\" in a rehearsal, and must not in a real election")]
    Origin(String),
    /// There are no organisations or too many, or one of them has no nodes.
    #[error("there must be 1 to 16 organisations, each with at least one node")]
    Organisations,
    /// An organisation's name is invalid or duplicated.
    #[error("{0:?} is listed twice, or has characters other than letters, digits and hyphens")]
    Name(String),
    /// A key is used for two roles, or is not an acceptable public key.
    #[error("public key {0} has two roles, or is not acceptable (canonical, on the curve, not of small order)")]
    Key(PublicKey),
    /// A node id is zero or duplicated.
    #[error("node id {0} is zero or is used twice")]
    NodeId(u32),
    /// The trust policy does not parse, its quorums do not intersect, or its keys differ from the organisations' keys.
    #[error("trust policy: {0}")]
    Policy(String),
    /// A parameter is invalid: for example, the official hours are out of order or the checkpoint interval is zero.
    #[error("{0}")]
    Parameter(&'static str),
    /// The genesis record lacks an organisation's signature, has an extra signer, or has the wrong election id or
    /// scope.
    #[error("the genesis record must be signed by every organisation's record key and by no other")]
    Signers,
}

/// Validates everything in a genesis record except its signatures.
///
/// # Errors
/// A [`GenesisError`] for the first check that fails.
pub fn check_genesis(genesis: &Election, record: &Record) -> Result<(), GenesisError> {
    if !(1..=RULES_VERSION).contains(&genesis.rules_version) {
        return Err(GenesisError::RulesVersion(genesis.rules_version));
    }
    let rehearsal = genesis.origin_prefix.starts_with("rehearsal.");
    if genesis.real.known().is_none()
        || rehearsal == (genesis.real.is_true())
        || KeyName::new(&genesis.origin_prefix).is_err()
    {
        return Err(GenesisError::Origin(genesis.origin_prefix.clone()));
    }
    check_parameters(genesis)?;
    check_organisations(&genesis.organisations)?;
    let signers: BTreeSet<_> = genesis.organisations.iter().map(|organisation| organisation.record_key.id()).collect();
    if !record.signers.iter().eq(signers.iter())
        || record.election != ElectionId::ZERO
        || record.scope != Scope::Election
    {
        return Err(GenesisError::Signers);
    }
    check_policy(genesis)
}

fn check_parameters(genesis: &Election) -> Result<(), GenesisError> {
    let hours = &genesis.official_hours;
    if hours.len() > 64 || !hours.is_sorted_by(|a, b| a.at_ms < b.at_ms) {
        return Err(GenesisError::Parameter("official hours are at most 64, ascending"));
    }
    if genesis.checkpoint_interval_ms == 0 || genesis.parts.is_empty() || genesis.parts.len() > 256 {
        return Err(GenesisError::Parameter(
            "a checkpoint interval above zero and 1 to 256 definition parts are needed",
        ));
    }
    if genesis.member_quorum == 0 || genesis.member_quorum as usize > SIGNERS_MAX {
        return Err(GenesisError::Parameter("the member quorum is 1 to 32"));
    }
    if genesis.cell_papers_min < 2 {
        return Err(GenesisError::Parameter("the smallest cell that may be shown has at least 2 papers"));
    }
    Ok(())
}

fn check_organisations(organisations: &[Organisation]) -> Result<(), GenesisError> {
    if organisations.is_empty() || organisations.len() > 16 || organisations.iter().any(|one| one.nodes.is_empty()) {
        return Err(GenesisError::Organisations);
    }
    let mut names = BTreeSet::new();
    let mut keys = BTreeSet::new();
    let mut ids = BTreeSet::new();
    for organisation in organisations {
        let name = &organisation.name;
        if !is_organisation_name(name) || !names.insert(name) {
            return Err(GenesisError::Name(name.clone()));
        }
        let nodes = organisation.nodes.iter();
        let node_keys =
            nodes.clone().flat_map(|node| [node.cosigner_key, node.log_key, node.promise_key, node.batch_key]);
        for key in [organisation.record_key, organisation.standby_cosigner_key].into_iter().chain(node_keys) {
            if !sign::is_acceptable(&key) || !keys.insert(key) {
                return Err(GenesisError::Key(key));
            }
        }
        for node in nodes {
            if node.id == 0 || !ids.insert(node.id) {
                return Err(GenesisError::NodeId(node.id));
            }
        }
    }
    Ok(())
}

/// Checks that the policy's quorums intersect, and that its witnesses are exactly the organisations' cosigners, grouped
/// by organisation.
fn check_policy(genesis: &Election) -> Result<(), GenesisError> {
    let fault = |what: String| GenesisError::Policy(what);
    let policy = Policy::of_record(&genesis.trust_policy).map_err(|error| fault(error.to_string()))?;
    policy.check_quorum().map_err(|error| fault(error.to_string()))?;
    if !policy.logs().is_empty() {
        return Err(fault("log lines follow from the election id and do not stand in the genesis record".to_owned()));
    }
    for organisation in &genesis.organisations {
        let found = policy.organisations().iter().find(|one| one.name.as_str() == organisation.name);
        let found = found.ok_or_else(|| fault(format!("organisation {} is not in the quorum", organisation.name)))?;
        let listed: BTreeSet<[u8; 32]> = found
            .witnesses
            .iter()
            .filter_map(|place| policy.witnesses().get(*place))
            .map(|one| *one.key.key_bytes())
            .collect();
        let own = organisation.nodes.iter().map(|node| node.cosigner_key.0);
        let due: BTreeSet<[u8; 32]> = own.chain([organisation.standby_cosigner_key.0]).collect();
        if listed != due {
            return Err(fault(format!(
                "group {} is not exactly its nodes' cosigners and the standby key",
                organisation.name
            )));
        }
    }
    if policy.organisations().len() != genesis.organisations.len() {
        return Err(fault("the quorum counts an organisation that the genesis record does not name".to_owned()));
    }
    Ok(())
}
