//! Signing and declining the queue's items with the keys on this computer.

use super::documents::DecryptedDocument;
use super::history::CaseHistory;
use super::names::party_of_key;
use super::proposal::{Proposal, enqueue_proposal};
use super::queue::QueueItem;
use super::{Console, ConsolePlan, relay};
use crate::audit_board::BoardMember;
use crate::audit_board::keys::KeyFolder;
use crate::health::WatchedFolder;
use crate::service::Party;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tamga_author::author::Draft;
use tamga_device::DeviceClient;
use tamga_enrolment::Seat;
use tamga_keys::{Key, KeyFile, Passphrases};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::letter::Letter;
use tamga_ledger::state::{KeyEntry, State};
use tamga_message::{Message, ToMessage as _};
use tamga_platform::blocking::BlockingExt as _;
use tamga_verify::source::SourceError;
use tamga_words::Language;
use tokio::time::Instant;

const DELEGATED_FOLDER: &str = "delegated-keys";
/// How long a client for the nodes is reused. A new one picks up changes of nodes and addresses.
const CLIENT_KEPT: Duration = Duration::from_secs(120);

/// The part of the console's state that only signers need.
#[derive(Default)]
pub(super) struct SignerState {
    /// The delegated keys that were created on this computer.
    delegated: Mutex<Vec<Arc<BoardMember>>>,
    nodes: Mutex<Option<(Instant, DeviceClient)>>,
    pub(super) cases: Mutex<CaseHistory>,
    /// The owners of members' keys, as far as the enrolment service has been asked for them.
    pub(super) owners: Mutex<BTreeMap<PublicKey, Seat>>,
    pub(super) sample_secret: OnceLock<[u8; 32]>,
    pub(super) decrypted: Mutex<Option<DecryptedDocument>>,
}

impl SignerState {
    pub(super) fn new(plan: &ConsolePlan, folder: &WatchedFolder) -> Self {
        let delegated = key_folder(plan).intact_members(folder).into_iter().map(Arc::new).collect();
        Self { delegated: Mutex::new(delegated), ..Self::default() }
    }

    pub(super) fn add_delegated_key(&self, key: BoardMember) {
        self.delegated.lock().push(Arc::new(key));
    }
}

/// Returns the folder of the delegated keys that were created on this computer.
pub(super) fn key_folder(plan: &ConsolePlan) -> KeyFolder {
    KeyFolder::new(Arc::clone(&plan.disk), plan.folder.join(DELEGATED_FOLDER), plan.election, Arc::clone(&plan.entropy))
}

/// The keys that can sign on this computer.
pub(super) struct LocalKeys<'a> {
    given: &'a [KeyFile],
    delegated: Vec<Arc<BoardMember>>,
}

impl LocalKeys<'_> {
    /// Iterates over the keys with which the console was started, and then over its delegated keys.
    pub(super) fn iter(&self) -> impl Iterator<Item = &KeyFile> {
        self.given.iter().chain(self.delegated.iter().map(|member| &member.key))
    }

    /// Iterates over the keys that have yet to sign `item`, each with its position in [`iter`](Self::iter).
    pub(super) fn awaited_by(&self, item: &QueueItem) -> Vec<(usize, &KeyFile)> {
        let is_awaited = |file: &KeyFile| item.missing_signers().any(|key| *key == file.public_key().id());
        self.iter().enumerate().filter(|(_, file)| is_awaited(file)).collect()
    }

    /// Returns the key that is the author of this console's records: the first one given, or else a valid daily key.
    pub(super) fn author(&self, state: &State) -> Option<PublicKey> {
        let is_usable = |key: &&KeyEntry| key.is_daily() && key.revoked.is_none();
        let daily = self.iter().filter_map(|file| state.key(&file.public_key().id())).filter(is_usable);
        self.given.first().map(KeyFile::public_key).or_else(|| daily.max_by_key(|key| key.leaf).map(|key| key.key))
    }
}

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("console_outcome")]
#[error("the console does not sign an outcome that its own audit of the ledger does not confirm")]
struct UnverifiedOutcome;

impl Console {
    pub(super) fn local_keys(&self) -> LocalKeys<'_> {
        LocalKeys { given: &self.plan.keys, delegated: self.signer.delegated.lock().clone() }
    }

    /// Returns the commission or organisation that this console belongs to. Without a key or an access file, that is
    /// the central commission.
    pub(super) fn party(&self, state: &State) -> Option<Party> {
        if let Some(key) = self.plan.keys.first() {
            return party_of_key(state, &key.public_key().id());
        }
        let delegated = self.signer.delegated.lock().first().map(Arc::clone);
        match (delegated, &self.plan.service) {
            (Some(key), _) => party_of_key(state, &state.nodes().organisation(&key.organisation)?.record_key.id()),
            (None, Some(service)) => Some(service.party()),
            (None, None) => Some(Party::Central),
        }
    }

    /// Returns a client for the nodes. Call this inside the Tokio runtime.
    pub(super) fn node_client(&self) -> Result<DeviceClient, Message> {
        let kept = self.signer.nodes.lock().clone();
        if let Some((_, client)) = kept.filter(|(since, _)| since.elapsed() < CLIENT_KEPT) {
            return Ok(client);
        }
        let view = self.view();
        let trust = view.trust.as_ref().ok_or_else(|| SourceError::Missing("checkpoint".to_owned()).to_message())?;
        let client = (self.plan.connect)(trust)?;
        *self.signer.nodes.lock() = Some((Instant::now(), client.clone()));
        Ok(client)
    }

    /// Signs an item. Its author also signs the versions that ask other organisations. This call blocks.
    pub(super) fn sign(&self, item: &QueueItem, key: &Key) -> Result<(), Message> {
        let is_author = item.author() == Some(key.signer().public_key().id());
        let versions = if is_author { self.queue.lock().versions(item) } else { vec![Arc::new(item.clone())] };
        let view = self.view();
        let now_ms = self.plan.clock.now_ms();
        if item.unrecorded(&view.state).any(|draft| view.state.outcome_refusal(now_ms, draft.record()).is_some()) {
            return Err(UnverifiedOutcome.to_message());
        }
        for version in versions {
            let mut signed = QueueItem::clone(&version);
            let shares = signed.set.sign_with(key.signer()).map_err(|error| error.to_message())?;
            signed.add_signatures(shares).map_err(|error| error.to_message())?;
            self.save_answer(signed, key)?;
        }
        Ok(())
    }

    /// Tells an item's other signers that `key` will not sign it, and takes it off this console's queue. This call
    /// blocks.
    pub(super) fn decline(&self, item: &QueueItem, key: &Key, reason: &str) -> Result<(), Message> {
        let plan = &self.plan;
        let letter = Letter::sign(key.signer(), &plan.election, plan.clock.now_ms(), item.write_refusal(reason));
        let letter = letter.map_err(|error| error.to_message())?.to_bytes();
        let mut declined = item.clone();
        declined.add_refusal(&letter, &plan.election).map_err(|error| error.to_message())?;
        self.save_answer(declined, key)?;
        self.queue.lock().set_discarded(&item.id, true).map_err(|error| error.to_message())
    }

    /// Stores a signature or a refusal. The letter for the nodes is written first, while the key is unlocked.
    fn save_answer(&self, item: QueueItem, key: &Key) -> Result<(), Message> {
        relay::write_letter(self, &item, key)?;
        self.queue.lock().merge(item).map_err(|error| error.to_message())?;
        self.signed.notify_one();
        Ok(())
    }

    /// Plays an absent signer in a rehearsal: signs every item that waits for this console's keys, without checking any
    /// evidence. Returns the number of items signed.
    ///
    /// # Errors
    /// Fails in a real election, if the passphrase is wrong, or if the queue cannot be saved.
    pub async fn play_signer(self: &Arc<Self>, passphrase: &str) -> Result<usize, String> {
        let console = Arc::clone(self);
        let passphrases = Passphrases::fixed(passphrase);
        self.plan.blocking.run(move || console.sign_everything(&passphrases)).await
    }

    /// Plays an absent author in a rehearsal: numbers and queues `drafts`, and then does the same as
    /// [`play_signer`](Self::play_signer).
    ///
    /// # Errors
    /// Also fails if the ledger would reject a draft, or if no node can be reached.
    pub async fn play_proposal(self: &Arc<Self>, drafts: Vec<Draft>, passphrase: &str) -> Result<(), String> {
        let console = Arc::clone(self);
        let passphrases = Passphrases::fixed(passphrase);
        let propose = move || {
            console.check_rehearsal()?;
            enqueue_proposal(&console, Proposal::new(drafts), Language::En)?;
            console.sign_everything(&passphrases).map(drop)
        };
        self.plan.blocking.run(propose).await
    }

    fn check_rehearsal(&self) -> Result<(), String> {
        match self.view().state.election() {
            Some(election) if election.real.is_true() => {
                Err("nobody signs automatically in a real election".to_owned())
            }
            Some(_) => Ok(()),
            None => Err("the ledger has not been read yet".to_owned()),
        }
    }

    fn sign_everything(&self, passphrases: &Passphrases) -> Result<usize, String> {
        let view = self.view();
        if view.state.election().is_none() {
            return Ok(0);
        }
        self.check_rehearsal()?;
        let keys = self.local_keys();
        let items = self.queue.lock().items();
        let mut signed = 0;
        for item in items.iter().filter(|item| item.is_open(&view.state)) {
            for (_, file) in keys.awaited_by(item) {
                let key = file.unlock(passphrases).map_err(|error| Language::En.translate_error(&error))?;
                // An earlier key of this loop has added its signature to the stored item.
                let current = self.queue.lock().get(&item.id).unwrap_or_else(|| Arc::clone(item));
                self.sign(&current, &key).map_err(|error| Language::En.translate_error(&error))?;
                signed += 1;
            }
        }
        Ok(signed)
    }
}
