//! The secret of the log key that all nodes share. [`tamga_ledger::shared_log_key`] decides which key that is.
//!
//! ```text
//! the earliest key that a node names in the ledger, if some node hands over its secret
//!    or else the leader's proposal, or else this node's own ─► on disk ─► named in the statement about the program
//! ```
//!
//! All honest nodes end up naming the same key, because each of them hands over what it names. A node that withholds a
//! secret is passed over. Secrets only travel between nodes, over mutual TLS, and only when a node lacks one.
//!
//! Each secret is the 32 bytes of an Ed25519 seed, in the file `log-secret-PUBLIC`. It is never replaced by another
//! secret, because an earlier statement may still complete a quorum.
//!
//! | crash or damage | consequence |
//! |---|---|
//! | before the file is durable | The node has not named the key, and chooses again. |
//! | before the statement is promised | The file may stay unused. |
//! | the file is damaged or lost | It does not match its name, and is fetched from another node. |

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use ed25519_dalek::SigningKey;
use futures::future::join_all;
use parking_lot::Mutex;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::note::{LogKey, SignedNote};
use tamga_ledger::shared_log_key::{SharedLogKey, is_shareable};
use tamga_ledger::sign::public_key;
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::entropy::random_bytes;
use zeroize::Zeroizing;

use super::members::Members;

/// Stores, fetches and hands over the secrets of shared log keys, and signs with the one that the ledger states.
#[derive(Debug)]
pub(crate) struct SharedLogSecrets {
    members: Arc<Members>,
    /// The key that the ledger states. It is final, so readers need not wait for the judging state.
    stated: OnceLock<SharedLogKey>,
    /// The secrets that this process has read from its folder or written to it.
    held: Mutex<BTreeMap<PublicKey, SigningKey>>,
    /// The secret that this node gives to a peer that asks for a proposal.
    proposal: OnceLock<SigningKey>,
    /// Serialises writes, because two tasks may store the same secret.
    writing: tokio::sync::Mutex<()>,
}

impl SharedLogSecrets {
    pub(crate) fn new(members: Arc<Members>) -> Self {
        let stated = members.ledger.state.read().shared_log_key().map_or_else(OnceLock::new, OnceLock::from);
        Self {
            members,
            stated,
            held: Mutex::default(),
            proposal: OnceLock::new(),
            writing: tokio::sync::Mutex::new(()),
        }
    }

    /// Returns the key that the ledger states. It is known by the time that a checkpoint which it signs is served.
    pub(crate) fn stated(&self) -> Option<SharedLogKey> {
        self.stated.get().copied()
    }

    /// Adds the shared key's line to a published checkpoint, if this node has the secret. Blocks.
    pub(crate) fn sign(&self, note: &mut SignedNote, size: TreeSize) {
        let in_ledger = || self.members.ledger.state.read().shared_log_key();
        let Some(stated) = self.stated().or_else(|| in_ledger().map(|found| *self.stated.get_or_init(|| found))) else {
            return;
        };
        let Some(secret) = stated.signs(size).then(|| self.load(&stated.key)).flatten() else { return };
        let trust = self.members.trust_now();
        let Ok(key) = LogKey::new(trust.origin().clone(), secret) else { return };
        let line = key.sign(note);
        if trust.verifier_keys().into_iter().any(|known| line.claims(known)) {
            // Verifiers would take the line for that key's invalid signature, and reject the checkpoint.
            tracing::error!(%size, "not signing with the shared log key: a registered key has the same name and hash");
            return;
        }
        if note.signatures().contains(&line) {
            return;
        }
        // A checkpoint from a peer may have a false line under this key, which our own verification ignores.
        note.retain(|other| !other.claims(key.verifier_key()));
        if let Err(error) = note.add(line) {
            tracing::error!(%size, %error, "the shared log key's signature could not be added to a checkpoint");
        }
    }

    /// Chooses the key for this node to name. Returns `None` if only the leader could propose one and has not, unless
    /// `may_propose` is true.
    pub(crate) async fn choose(self: &Arc<Self>, may_propose: bool) -> Option<SigningKey> {
        let candidates = self.members.ledger.state.read().list_log_key_candidates();
        for key in candidates {
            let secret = match self.find(key).await {
                Some(secret) => Some(secret),
                None => self.fetch(&key).await,
            };
            if secret.is_some() {
                return secret;
            }
        }
        let context = &self.members.context;
        let leader = context.consensus.get().and_then(|consensus| consensus.leader_id());
        let proposed = match leader.and_then(|leader| u32::try_from(leader.0).ok()) {
            Some(leader) if leader == context.node => Some(self.propose()),
            Some(leader) => self.ask(leader, Bytes::new()).await,
            None => None,
        };
        let trust = self.members.trust_now();
        match proposed.filter(|secret| is_shareable(&public_key(secret), trust.registry(), trust.origin())) {
            // If this node becomes the leader, it passes on the same proposal.
            Some(secret) => {
                self.proposal.get_or_init(|| secret.clone());
                Some(secret)
            }
            None => may_propose.then(|| self.propose()),
        }
    }

    /// Makes sure that this node holds the secret of `key`. Returns false if no node hands it over.
    pub(crate) async fn obtain(self: &Arc<Self>, key: PublicKey) -> bool {
        if self.find(key).await.is_some() {
            return true;
        }
        match self.fetch(&key).await {
            Some(secret) => self.store(secret).await,
            None => false,
        }
    }

    /// Writes a secret durably, and returns whether that succeeded. A failed write stops the node.
    pub(crate) async fn store(&self, secret: SigningKey) -> bool {
        let _writing = self.writing.lock().await;
        let context = &self.members.context;
        let key = public_key(&secret);
        let path = self.locate(&key);
        let disk = Arc::clone(&context.deps.disk);
        let seed = Zeroizing::new(secret.to_bytes());
        if let Err(error) = context.deps.blocking.run(move || disk.replace(&path, &*seed)).await {
            context.fail(&format!("the shared log key cannot be written: {error}; check the disk and restart"));
            return false;
        }
        self.held.lock().insert(key, secret);
        true
    }

    /// Peer service: returns the secret of `key`, or this node's proposal if `key` is empty.
    pub(crate) async fn hand_over(self: &Arc<Self>, key: &[u8]) -> Option<SigningKey> {
        if key.is_empty() {
            return Some(self.propose());
        }
        self.find(PublicKey::try_from(key).ok()?).await
    }

    fn propose(&self) -> SigningKey {
        let generate = || SigningKey::from_bytes(&Zeroizing::new(random_bytes(&*self.members.context.deps.entropy)));
        self.proposal.get_or_init(generate).clone()
    }

    fn locate(&self, key: &PublicKey) -> PathBuf {
        self.members.context.data_dir.join(format!("log-secret-{key}"))
    }

    async fn find(self: &Arc<Self>, key: PublicKey) -> Option<SigningKey> {
        let this = Arc::clone(self);
        self.members.context.deps.blocking.run(move || this.load(&key)).await
    }

    /// Returns the secret of `key` from memory or from its file. Blocks.
    fn load(&self, key: &PublicKey) -> Option<SigningKey> {
        if let Some(secret) = self.held.lock().get(key) {
            return Some(secret.clone());
        }
        let path = self.locate(key);
        let seed = match self.members.context.deps.disk.read(&path, PublicKey::LEN as u64) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
            read => Zeroizing::new(read.unwrap_or_default()),
        };
        let Some(secret) = decode_secret(&seed).filter(|secret| public_key(secret) == *key) else {
            tracing::warn!(path = %path.display(), "ignoring a damaged key file; the other nodes have the same key");
            return None;
        };
        self.held.lock().insert(*key, secret.clone());
        Some(secret)
    }

    /// Asks all other nodes for the secret of `key`.
    async fn fetch(&self, key: &PublicKey) -> Option<SigningKey> {
        let ask = |peer| self.ask(peer, Bytes::copy_from_slice(&key.0));
        let answers = join_all(self.members.peers.ids().into_iter().map(ask)).await;
        answers.into_iter().flatten().find(|secret| public_key(secret) == *key)
    }

    async fn ask(&self, peer: u32, key: Bytes) -> Option<SigningKey> {
        let seed = self.members.peers.log_secret(peer, key).await;
        decode_secret(&seed.map_err(|error| tracing::debug!(peer, error, "a node gave no shared log key")).ok()?)
    }
}

fn decode_secret(seed: &[u8]) -> Option<SigningKey> {
    SigningKey::try_from(seed).ok()
}
