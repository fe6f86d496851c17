//! The log key that all nodes share, and how a quorum of them states it (FORMAT.md §24).
//!
//! Standard clients and witnesses hold one key for a log, so every node also signs published checkpoints with this one.
//! **Its signature proves nothing**, because every node, past or present, has the secret. [`Trust`] never learns the
//! key, and no verdict reads it.
//!
//! A node names a key in the Statement about its program, which it files anyway when it is new or upgraded. The key
//! therefore normally costs no entry. An honest node only names a key whose secret is on its disk.

use crate::entry::{Entry, Payload};
use crate::ids::PublicKey;
use crate::kinds::{Content, Election, Kind, Statement, Topic};
use crate::nodes::{NodeEntry, Nodes};
use crate::note::{KeyName, KeyRole, VerifierKey};
use crate::policy::Policy;
use crate::record::Record;
use crate::state::State;
use crate::tree::{LeafIndex, TreeSize};
use crate::trust::{Trust, origin};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// Starts the word with which a node's statement about its program names a key.
const KEY_PREFIX: &str = "+log-key=";

const SHARED_KEY_COMMENT: &str = "\
# All nodes share the log key, so its signature alone proves nothing. Always require the quorum too.
";
const OWN_KEYS_COMMENT: &str = "\
# This checkpoint has no shared log key yet. Each node signs with a key of its own, and any one of them is enough.
# A tool that wants the signatures of all keys needs one of these lines only. Always require the quorum too.
";

/// The public half of the shared log key, once a quorum of nodes has stated it. It never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct SharedLogKey {
    /// The Ed25519 key.
    #[n(0)]
    pub key: PublicKey,
    /// The leaf of the entry that completed the quorum.
    #[n(1)]
    pub leaf: u64,
}

impl SharedLogKey {
    /// Returns whether the key signs the checkpoint of this size. It does not sign earlier ones, because a recovery can
    /// undo a statement that is not published.
    #[must_use]
    pub const fn signs(&self, size: TreeSize) -> bool {
        self.leaf < size.get()
    }
}

/// Returns the word that names `key` in a node's statement about its program.
#[must_use]
pub fn format_key_word(key: &PublicKey) -> String {
    format!("{KEY_PREFIX}{key}")
}

fn read_named_key(statement: &Statement) -> Option<PublicKey> {
    let digits = statement.text.split(' ').find_map(|word| word.strip_prefix(KEY_PREFIX))?;
    let mut key = PublicKey([0; 32]);
    (statement.topic == Topic::Program.code() && hex::decode_to_slice(digits, &mut key.0).is_ok()).then_some(key)
}

/// Returns whether `key` can be the shared log key. A key that has another role would make the exported policy invalid.
/// If it had the key hash of a node's log key, verifiers would reject its line as that node's invalid signature.
#[must_use]
pub fn is_shareable(key: &PublicKey, nodes: &Nodes, origin: &KeyName) -> bool {
    let hash = |key: &PublicKey| VerifierKey::new(origin.clone(), KeyRole::Log, &key.0).ok().map(|key| key.hash());
    hash(key).is_some_and(|own| !nodes.holds_key(key) && nodes.log_keys().all(|other| hash(&other) != Some(own)))
}

/// Returns the log keys for other people's tools at a checkpoint: the shared key, or else each current node's own.
#[must_use]
pub fn list_standard_log_keys(trust: &Trust, size: TreeSize, shared: Option<SharedLogKey>) -> Vec<VerifierKey> {
    match shared.filter(|shared| shared.signs(size)) {
        Some(shared) => VerifierKey::new(trust.origin().clone(), KeyRole::Log, &shared.key.0).into_iter().collect(),
        None => trust.log_keys_at(size),
    }
}

/// Formats the trust policy in force at a checkpoint for other people's tools, as a C2SP tlog-policy.
#[must_use]
pub fn format_standard_policy(trust: &Trust, size: TreeSize, shared: Option<SharedLogKey>) -> String {
    let comment = if shared.is_some_and(|shared| shared.signs(size)) { SHARED_KEY_COMMENT } else { OWN_KEYS_COMMENT };
    let logs = list_standard_log_keys(trust, size, shared).into_iter().map(|key| format!("log {key}\n"));
    let policy = trust.policy_at(size).to_string();
    let rest = policy.lines().filter(|line| !line.starts_with("log ")).map(|line| format!("{line}\n"));
    std::iter::once(comment.to_owned()).chain(logs).chain(rest).collect()
}

/// The keys that nodes have named, and the one that a quorum has stated.
#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(crate) struct LogKeyVotes {
    /// The key that each node named last, with the leaf of that Statement.
    #[n(0)]
    named: BTreeMap<u32, (u64, PublicKey)>,
    #[n(1)]
    stated: Option<SharedLogKey>,
}

impl LogKeyVotes {
    /// Notes the key that an accepted Statement names. Returns whether it named one.
    fn note(&mut self, statement: &Statement, record: &Record, leaf: u64, nodes: &Nodes) -> bool {
        let Some(key) = read_named_key(statement) else { return false };
        let author = nodes.members().find(|(_, node)| Some(node.keys.promise_key.id()) == record.author_key());
        let Some((node, _)) = author else { return false };
        self.named.insert(node, (leaf, key));
        true
    }

    /// Returns the shareable keys that current nodes name, ordered by the leaves of their Statements.
    fn list_candidates(&self, nodes: &Nodes, origin: &KeyName) -> Vec<PublicKey> {
        let mut named: Vec<_> = nodes.members().filter_map(|(id, _)| self.named.get(&id).copied()).collect();
        named.sort_unstable();
        let mut candidates = Vec::new();
        for (_, key) in named {
            if !candidates.contains(&key) && is_shareable(&key, nodes, origin) {
                candidates.push(key);
            }
        }
        candidates
    }

    /// States the first key that a quorum names after the entry at `leaf`, if there is one.
    fn settle(&mut self, leaf: u64, nodes: &Nodes, election: &Election, origin: &KeyName) {
        let Ok(policy) = nodes.policy_text(election).parse::<Policy>() else { return };
        let has_quorum = |key: &PublicKey| {
            let names_key = |(id, _): &(u32, &NodeEntry)| self.named.get(id).is_some_and(|(_, named)| named == key);
            let organisations = nodes.members().filter(names_key).map(|(_, node)| node.organisation.as_str());
            policy.satisfied_by_organisations(organisations)
        };
        self.stated =
            self.list_candidates(nodes, origin).into_iter().find(has_quorum).map(|key| SharedLogKey { key, leaf });
    }
}

impl State {
    /// Returns the shared log key, once a quorum of nodes has stated it.
    #[must_use]
    pub const fn shared_log_key(&self) -> Option<SharedLogKey> {
        self.indexes.log_key_votes.stated
    }

    /// Returns the keys that could become the shared log key, the earliest first.
    #[must_use]
    pub fn list_log_key_candidates(&self) -> Vec<PublicKey> {
        let origin = self.election().and_then(|election| origin(election, &self.election_id()).ok());
        origin.map(|origin| self.indexes.log_key_votes.list_candidates(self.nodes(), &origin)).unwrap_or_default()
    }

    /// Returns the key that a node named last.
    #[must_use]
    pub fn log_key_named_by(&self, node: u32) -> Option<PublicKey> {
        self.indexes.log_key_votes.named.get(&node).map(|(_, key)| *key)
    }

    /// Counts the record that has just been accepted at `leaf`, if it can bear on the shared log key.
    pub(crate) fn count_log_key_vote(&mut self, content: &Content, record: &Record, leaf: u64) {
        let id = self.election_id();
        let nodes = &self.signers.nodes;
        let votes = &mut self.indexes.log_key_votes;
        let has_changed = match content {
            _ if votes.stated.is_some() => false,
            Content::Statement(statement) => votes.note(statement, record, leaf, nodes),
            // A new policy can make a quorum of the nodes that already agree.
            Content::Governance(_) => !votes.named.is_empty(),
            _ => false,
        };
        if has_changed
            && let Some(election) = &self.election
            && let Ok(origin) = origin(election, &id)
        {
            votes.settle(leaf, nodes, election, &origin);
        }
    }
}

/// Finds the shared log key in a ledger's entries without judging them, so it relies on their verdicts.
#[derive(Debug)]
pub struct SharedLogKeyFinder<'a> {
    trust: &'a Trust,
    nodes: Nodes,
    votes: LogKeyVotes,
}

impl<'a> SharedLogKeyFinder<'a> {
    /// Creates a finder that starts at entry 0.
    #[must_use]
    pub fn new(trust: &'a Trust) -> Self {
        Self { trust, nodes: Nodes::of_genesis(trust.election()), votes: LogKeyVotes::default() }
    }

    /// Reads the next entry, and returns the key once it is stated.
    pub fn read_entry(&mut self, leaf: LeafIndex, bytes: &[u8]) -> Option<SharedLogKey> {
        if self.votes.stated.is_none() && Entry::from_bytes(bytes).is_ok_and(|entry| self.learn(leaf, &entry)) {
            self.votes.settle(leaf.get(), &self.nodes, self.trust.election(), self.trust.origin());
        }
        self.votes.stated
    }

    /// Returns whether the entry changes the nodes, or the key that one of them names.
    fn learn(&mut self, leaf: LeafIndex, entry: &Entry) -> bool {
        if self.nodes.learn_entry(entry, leaf, self.trust.election_id()) {
            return true;
        }
        let Payload::Full(signed) = &entry.payload else { return false };
        let record = signed.parse().ok().filter(|_| entry.verdict.is_accepted());
        let Some(record) = record.filter(|record| record.is_kind(Kind::Statement)) else { return false };
        let statement = Content::decode_as::<Statement>(&record);
        statement.is_ok_and(|statement| self.votes.note(&statement, &record, leaf.get(), &self.nodes))
    }
}
