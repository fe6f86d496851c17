//! Moves the queue's records on. Fully signed records go to the nodes, and partly signed ones go to the consoles of
//! their other signers, as letters through the enrolment service.
//!
//! Both are repeated until the record is in the audited ledger, so nothing here needs to survive a restart. The service
//! is not trusted: a letter is kept only if a commission or an organisation has already signed its records.

use super::Console;
use super::names::party_of_key;
use super::proposal::review;
use super::queue::{QueueItem, RECORDS_MAX};
use crate::service::{Party, ServiceClient};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::author::Share;
use tamga_device::SubmitOutcome;
use tamga_ledger::ids::{Digest, KeyId, RecordId};
use tamga_ledger::state::State;
use tamga_ledger::trust::Trust;
use tamga_message::{Message, ToMessage as _};
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::{Instant, sleep, timeout};

const ROUND_EVERY: Duration = Duration::from_secs(2);
/// How long to wait before resending a record to a node, or a queue item to its other signers.
const REPEAT_AFTER: Duration = Duration::from_secs(60);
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
    /// For each item in the console's queue, when it was last sent to its other signers and how many signatures it had
    /// at that time.
    posted: BTreeMap<Digest, (Instant, usize)>,
    /// For each item in the console's queue, the error from its last failed delivery attempt.
    pub(super) errors: BTreeMap<Digest, Message>,
}

impl Deliveries {
    /// Returns whether the enrolment service has accepted this queue item for delivery to every missing signer.
    pub(super) fn is_posted(&self, item: &Digest) -> bool {
        self.posted.contains_key(item)
    }

    fn record(&mut self, item: Digest, outcome: Result<(), Message>) {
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
    let Some(service) = &console.plan.service else { return std::future::pending().await };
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
        for item in open_items(console, &view.state) {
            if !item.signatures.is_empty() && item.missing_signers().next().is_some() {
                let outcome = post(console, service, &view.state, &item).await;
                console.deliveries.lock().record(item.id, outcome);
            }
        }
    }
}

pub(super) fn receive(console: &Console, letter: &[u8]) {
    let Ok(item) = QueueItem::from_bytes(letter, &console.plan.election) else { return };
    let state = &console.view().state;
    let open = open_items(console, state);
    let is_known = open.iter().any(|other| other.id == item.id);
    let has_room =
        |signer: &KeyId| open.iter().filter(|other| other.signatures.contains_key(signer)).count() < SIGNER_ITEMS_MAX;
    if !item.signatures.keys().any(|signer| party_of_key(state, signer).is_some() && (is_known || has_room(signer))) {
        return;
    }
    let item = QueueItem { created_ms: console.plan.clock.now_ms(), is_discarded: false, ..item };
    if let Err(error) = console.queue.lock().merge(item) {
        tracing::warn!(%error, "could not store a letter");
    }
    console.signed.notify_one();
}

/// Sends a queue item to every other party that has not signed it yet.
async fn post(console: &Console, service: &ServiceClient, state: &State, item: &QueueItem) -> Result<(), Message> {
    let signed = item.signatures.len();
    let last = console.deliveries.lock().posted.get(&item.id).copied();
    if last.is_some_and(|(at, had)| had == signed && at.elapsed() < REPEAT_AFTER) {
        return Ok(());
    }
    let mut parties: BTreeSet<Party> = item.missing_signers().filter_map(|key| party_of_key(state, key)).collect();
    parties.remove(&service.party());
    if parties.is_empty() {
        return Ok(());
    }
    let letter = item.to_bytes();
    for party in &parties {
        service.send_letter(party, &letter).await.map_err(|error| error.to_message())?;
    }
    console.deliveries.lock().posted.insert(item.id, (Instant::now(), signed));
    Ok(())
}
