//! Exchanges partly signed records through the nodes, so that a quorum does not depend on the commission's service.
//!
//! Anyone can read these letters. They therefore never carry a protocol, whose counts may be secret, or a key form,
//! which has names. A letter needs its sender's signature, so it is written to `outbox/` while the key is unlocked, and
//! posted from there for as long as its records wait.

use super::courier::{self, REPEAT_AFTER, ROUND_EVERY};
use super::names::party_of_key;
use super::queue::QueueItem;
use super::{Console, documents};
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_device::DeviceClient;
use tamga_keys::Key;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::letter::{LETTER_BYTES_MAX, Letter};
use tamga_message::{Message, ToMessage as _};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::stored::StoredFile;
use tokio::time::{Instant, sleep};

/// The maximum size of a letter's packet. The rest is room for the key and the signature.
const PACKET_BYTES_MAX: usize = LETTER_BYTES_MAX - 256;

fn outbox(console: &Console) -> PathBuf {
    console.plan.folder.join("outbox")
}

/// Returns whether an item's records may be read by anyone before they are in the ledger.
pub(super) fn may_be_public(item: &QueueItem) -> bool {
    let is_secret = |kind: u16| kind == Kind::Protocol as u16 || kind == Kind::CellProof as u16;
    !item.set.drafts().iter().any(|draft| is_secret(draft.record().kind))
}

/// Signs and stores the letter that carries `item` to its other signers, unless the item must not become public or is
/// too large. The letter's first byte says whether key forms were left out.
pub(super) fn write_letter(console: &Console, item: &QueueItem, key: &Key) -> Result<(), Message> {
    if item.missing_signers().next().is_none() || !may_be_public(item) {
        return Ok(());
    }
    let public = QueueItem { forms: Arc::default(), ..item.clone() };
    let packet = public.to_packet(&documents::list_attached(console, item), PACKET_BYTES_MAX);
    if packet.len() > PACKET_BYTES_MAX {
        return Ok(());
    }
    let plan = &console.plan;
    let body = [&[u8::from(!item.forms.is_empty())], &packet[..]].concat();
    let letter = Letter::sign(key.signer(), &plan.election, plan.clock.now_ms(), body);
    let letter = letter.map_err(|error| error.to_message())?.to_bytes();
    let folder = outbox(console);
    let path = folder.join(item.id.to_string());
    let stored = plan.disk.create_dir_all(&folder).and_then(|()| plan.disk.replace(&path, &letter));
    stored.map_err(|error| error.to_message())
}

pub(super) async fn keep_relaying(console: &Arc<Console>) -> Infallible {
    let mut seen = BTreeSet::new();
    let mut attempts = BTreeMap::new();
    loop {
        sleep(ROUND_EVERY).await;
        let Ok(nodes) = console.node_client() else { continue };
        let state = Arc::clone(&console.view().state);
        // Nodes only take letters from organisations, and a territorial commission is not one.
        let is_organisation =
            console.local_keys().iter().any(|file| state.organisation_of(&file.public_key().id()).is_some());
        for item in courier::items_to_send(console, &state).into_iter().filter(|_| is_organisation) {
            let is_recent = |(at, had): &(Instant, usize)| *had == item.answers() && at.elapsed() < REPEAT_AFTER;
            if !attempts.get(&item.id).is_some_and(is_recent) && post(console, &nodes, item.id).await {
                attempts.insert(item.id, (Instant::now(), item.answers()));
            }
        }
        for letter in nodes.fetch_letters(&mut seen).await {
            let own = Arc::clone(console);
            console.plan.blocking.run(move || receive(&own, &letter)).await;
        }
    }
}

/// Posts this console's letter about an item. Returns `false` if there is none yet, or if no node has taken it.
async fn post(console: &Console, nodes: &DeviceClient, item: Digest) -> bool {
    let folder = Arc::clone(&console.folder);
    let path = outbox(console).join(item.to_string());
    let election = console.plan.election;
    let read = move || {
        let file = StoredFile::new(&*folder, path).with_limit(LETTER_BYTES_MAX as u64);
        folder.watch(file.read_with(|letter| Letter::from_bytes(&letter, &election).is_some().then_some(letter)))
    };
    let Ok(Some(letter)) = console.plan.blocking.run(read).await else { return false };
    let posted = nodes.post_letter(letter).await;
    let mut deliveries = console.deliveries.lock();
    if posted.is_ok() {
        deliveries.relayed.insert(item);
    }
    let is_posted = posted.is_ok();
    if console.plan.service.is_none() {
        let describe = |failures: Vec<_>| failures.iter().map(ToString::to_string).collect::<Vec<String>>().join("; ");
        deliveries.record(item, posted.map_err(|failures| Message::Text(describe(failures))));
    }
    is_posted
}

pub(super) fn receive(console: &Console, letter: &[u8]) {
    let election = &console.plan.election;
    let Some(letter) = Letter::from_bytes(letter, election) else { return };
    let Some((lacks_forms, packet)) = letter.body.split_first() else { return };
    let Ok((item, documents)) = QueueItem::from_packet(packet, election) else { return };
    let view = console.view();
    let own = console.party(&view.state);
    let keys = console.local_keys();
    let is_for_us = item.set.signers().iter().any(|signer| {
        keys.iter().any(|file| file.public_key().id() == *signer)
            || (own.is_some() && party_of_key(&view.state, signer) == own)
    });
    // The same item is on its way through the service, with its key forms.
    let is_premature =
        *lacks_forms == 1 && console.plan.service.is_some() && console.queue.lock().get(&item.id).is_none();
    if is_for_us && !is_premature {
        courier::accept(console, item, &documents);
    }
}
