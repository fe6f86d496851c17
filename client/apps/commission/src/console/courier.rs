//! Moves the queue's records on. Fully signed records go to the nodes, and partly signed ones go to the consoles of
//! their other signers, as letters through the enrolment service. The `relay` sends them through the nodes as well.
//!
//! Both are repeated until the record is in the audited ledger, so nothing here needs to survive a restart. The service
//! is not trusted: a letter is kept only if a commission or an organisation has already signed its records.

use super::names::party_of_key;
use super::proposal::review;
use super::queue::{QueueItem, RECORDS_MAX};
use super::{Console, documents};
use crate::service::{LETTER_BYTES_MAX, Party, ServiceClient};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::Share;
use tamga_device::SubmitOutcome;
use tamga_ledger::documents::Document;
use tamga_ledger::ids::{Digest, KeyId, RecordId};
use tamga_ledger::letter::LETTER_KEPT_MS;
use tamga_ledger::state::State;
use tamga_ledger::trust::Trust;
use tamga_message::{Message, ToMessage as _};
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::{Instant, sleep, timeout};

pub(super) const ROUND_EVERY: Duration = Duration::from_secs(2);
/// How long to wait before resending a record to a node, or a queue item to its other signers.
pub(super) const REPEAT_AFTER: Duration = Duration::from_secs(60);
/// The maximum number of messages that the console fetches from the enrolment service in one poll.
const LETTERS_MAX: usize = 64;
/// The maximum number of open queue items that messages from other consoles may create, counted separately for each
/// signer.
pub(super) const SIGNER_ITEMS_MAX: usize = 2 * RECORDS_MAX;

/// The outcomes of recent attempts to deliver the queue's items.
#[derive(Default)]
pub(super) struct Deliveries {
    /// When a node last gave a verdict on each record.
    submitted: BTreeMap<RecordId, Instant>,
    /// For each item in the console's queue, when it was last sent to its other signers and how many answers it had
    /// at that time.
    posted: BTreeMap<Digest, (Instant, usize)>,
    /// For each item in the console's queue, the error from its last failed delivery attempt.
    pub(super) errors: BTreeMap<Digest, Message>,
    /// The items whose letter a node has taken.
    pub(super) relayed: BTreeSet<Digest>,
    /// For each recorded item, why its documents are not on the nodes, or `None` if they are.
    pub(super) uploads: BTreeMap<Digest, Option<Message>>,
}

impl Deliveries {
    /// Returns whether the enrolment service or a node has accepted this queue item for delivery.
    pub(super) fn is_posted(&self, item: &Digest) -> bool {
        self.posted.contains_key(item) || self.relayed.contains(item)
    }

    pub(super) fn record(&mut self, item: Digest, outcome: Result<(), Message>) {
        match outcome {
            Ok(()) => self.errors.remove(&item),
            Err(error) => self.errors.insert(item, error),
        };
    }
}

fn open_items(console: &Console, state: &State) -> Vec<Arc<QueueItem>> {
    let mut items = console.queue.lock().items();
    items.retain(|item| item.is_open(state));
    items
}

/// Returns the items about which other signers must hear: partly signed ones, and those that were declined here.
pub(super) fn items_to_send(console: &Console, state: &State) -> Vec<Arc<QueueItem>> {
    let keys: Vec<KeyId> = console.local_keys().iter().map(|file| file.public_key().id()).collect();
    let now_ms = console.plan.clock.now_ms();
    let mut items = console.queue.lock().items();
    items.retain(|item| {
        let is_declined = item.decliners().any(|(key, _)| keys.contains(key))
            && now_ms.saturating_sub(item.created_ms) < LETTER_KEPT_MS;
        let is_signed = !item.is_discarded && !item.signatures.is_empty();
        (is_declined || is_signed) && item.missing_signers().next().is_some() && item.is_pending(state)
    });
    items
}

pub(super) async fn keep_submitting(console: &Arc<Console>) -> Infallible {
    loop {
        let view = console.view();
        for item in open_items(console, &view.state) {
            if let (Some(trust), None) = (&view.trust, item.missing_signers().next()) {
                let outcome = submit(console, trust, &view.state, &item).await;
                console.deliveries.lock().record(item.id, outcome);
            }
        }
        let _ = timeout(ROUND_EVERY, console.signed.notified()).await;
    }
}

/// Submits a queue item's records in order. Skips records that were already submitted or would be rejected.
async fn submit(console: &Console, trust: &Trust, state: &Arc<State>, item: &QueueItem) -> Result<(), Message> {
    let mut client = None;
    for (index, draft) in item.set.drafts().iter().enumerate() {
        let id = draft.id();
        let is_recent = console.deliveries.lock().submitted.get(&id).is_some_and(|at| at.elapsed() < REPEAT_AFTER);
        if is_recent || state.leaf_of(&id).is_some() {
            continue;
        }
        let shares: Vec<Share> = item.signatures.values().filter_map(|shares| shares.get(index).cloned()).collect();
        let draft = draft.clone();
        let state = Arc::clone(state);
        let now_ms = console.plan.clock.now_ms();
        let merge = move || review(&state, &draft, now_ms).is_ok().then(|| draft.merge(&shares));
        let Some(submission) = console.plan.blocking.run(merge).await else { continue };
        let submission = submission.map_err(|error| error.to_message())?;
        let client = match &client {
            Some(client) => client,
            None => client.insert((console.plan.connect)(trust)?),
        };
        let answer = client.submit_for_verdict(&submission).await.map_err(|error| error.to_message())?;
        if let SubmitOutcome::Refused { refusal, .. } = answer.outcome {
            return Err(refusal.text.to_message());
        }
        console.deliveries.lock().submitted.insert(id, Instant::now());
    }
    Ok(())
}

pub(super) async fn keep_exchanging(console: &Arc<Console>) -> Infallible {
    let Some(service) = &console.plan.service else { std::future::pending::<Infallible>().await };
    loop {
        sleep(ROUND_EVERY).await;
        let view = console.view();
        if view.trust.is_none() {
            continue;
        }
        for _ in 0..LETTERS_MAX {
            // The board reports an unreachable service, and a lost letter is sent again.
            let Ok(Some(letter)) = service.take_letter().await else { break };
            let own = Arc::clone(console);
            console.plan.blocking.run(move || receive(&own, &letter)).await;
        }
        for item in items_to_send(console, &view.state) {
            let outcome = post(console, service, &view.state, &item).await;
            console.deliveries.lock().record(item.id, outcome);
        }
    }
}

pub(super) fn receive(console: &Console, letter: &[u8]) {
    if let Ok((item, attached)) = QueueItem::from_packet(letter, &console.plan.election) {
        accept(console, item, &attached);
    }
}

/// Stores an item from another console with its documents, if it is known already or a signer with room has signed it.
pub(super) fn accept(console: &Console, item: QueueItem, attached: &[Document]) {
    let state = &console.view().state;
    let open = open_items(console, state);
    let is_known = console.queue.lock().get(&item.id).is_some();
    let has_room =
        |signer: &KeyId| open.iter().filter(|other| other.signatures.contains_key(signer)).count() < SIGNER_ITEMS_MAX;
    if !is_known && !item.signatures.keys().any(|signer| party_of_key(state, signer).is_some() && has_room(signer)) {
        return;
    }
    if let Err(error) = attached.iter().try_for_each(|document| documents::save(console, document)) {
        tracing::warn!(%error, "could not store a letter's document");
    }
    let item = QueueItem { created_ms: console.plan.clock.now_ms(), is_discarded: false, ..item };
    if let Err(error) = console.queue.lock().merge(item) {
        tracing::warn!(%error, "could not store a letter");
    }
    console.signed.notify_one();
}

/// Sends a queue item to its other signers. Only those who have yet to sign get its documents.
async fn post(console: &Console, service: &ServiceClient, state: &State, item: &QueueItem) -> Result<(), Message> {
    let last = console.deliveries.lock().posted.get(&item.id).copied();
    if last.is_some_and(|(at, had)| had == item.answers() && at.elapsed() < REPEAT_AFTER) {
        return Ok(());
    }
    let missing: BTreeSet<Party> = item.missing_signers().filter_map(|key| party_of_key(state, key)).collect();
    let mut parties: BTreeSet<Party> = item.set.signers().iter().filter_map(|key| party_of_key(state, key)).collect();
    parties.remove(&service.party());
    if parties.is_empty() {
        return Ok(());
    }
    let with_documents = item.to_packet(&documents::list_attached(console, item), LETTER_BYTES_MAX);
    let bare = item.to_bytes();
    let mut outcome = Ok(());
    for party in &parties {
        let letter = if missing.contains(party) { &with_documents } else { &bare };
        outcome = outcome.and(service.send_letter(party, letter).await);
    }
    outcome.map_err(|error| error.to_message())?;
    console.deliveries.lock().posted.insert(item.id, (Instant::now(), item.answers()));
    Ok(())
}
