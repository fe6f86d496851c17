//! Reads what a station needs to know about the whole election: the holders, for whom it encrypts
//! shares, and the legal acts, which can extend the embargo.
//!
//! Every record is verified with its receipt, so a node cannot invent one. The holders are saved in the station's
//! folder, so that members can sign their proofs offline after a restart.

use super::{DeskError, RECEIPT_WITHIN, UnitContext};
use serde::Deserialize;
use std::collections::BTreeSet;
use std::io;
use std::sync::{MutexGuard, PoisonError};
use tamga_author::author::embargo_end_ms;
use tamga_author::counting::ShareRecipients;
use tamga_device::{DeliveryError, PATIENCE};
use tamga_ledger::commitment::Commitment;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Content, LegalAct, Seal, Stage, TotalOpening};
use tamga_ledger::record::{RECORD_BYTES_MAX, Scope};
use tamga_ledger::state::{RecordedAct, in_force};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;
use tokio::time::timeout;
use zeroize::Zeroizing;

/// The name of the file that stores the Holders record. The file contains an authentication tag, the record's leaf
/// index and the record, in that order.
const HOLDERS_FILE: &str = "holders";

/// A node's summary of this unit's ballot batches.
#[derive(Debug, Clone, Copy)]
pub(crate) struct RecordedBatches {
    /// Whether the ledger expects no more ballot batches from the unit.
    pub(crate) is_complete: bool,
    /// The total number of ballots in the unit's recorded ballot batches.
    pub(crate) ballots: u64,
}

/// The ballots of a hand protocol that the ledger has accepted.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct HandBallots {
    pub(crate) leaf: u64,
    /// The number of ballots for the constituency whose counts the unit shows.
    pub(crate) own: u64,
    /// The recount order that the protocol names.
    pub(crate) order: Option<RecordId>,
    /// The shown counts, which are empty if the protocol hides them.
    pub(crate) counts: Vec<u64>,
}

/// The facts that the desk has read from the ledger since the program started, and how far it has searched.
#[derive(Debug, Default)]
pub(super) struct LedgerFacts {
    /// The accepted acts in ledger order, or `None` until they have been read.
    acts: Option<Vec<RecordedAct>>,
    /// The first leaf that has not been searched for acts yet.
    acts_from: u64,
    /// The first leaf that has not been searched for Holders records yet.
    holders_from: u64,
    /// The first leaf that has not been searched for the Results seal yet.
    seals_from: u64,
    are_results_sealed: bool,
    /// The first leaf that has not been searched for this unit's reports yet.
    pub(super) next_unread_leaf: u64,
    /// Whether the station's records have been read to the end at least once.
    pub(super) has_been_read: bool,
    /// The most recent summary of the unit's ballot batches received from a node.
    pub(super) batches: Option<RecordedBatches>,
    /// The unit's hand protocols that have been seen in the ledger, wherever they were signed.
    pub(super) hand_protocols: BTreeSet<HandBallots>,
    pub(super) newest_protocol: Option<RecordId>,
    /// The commitments of that protocol's hidden cells.
    pub(super) hidden_cells: Vec<Commitment>,
    /// The commitments for which the ledger has accepted a proof from this unit.
    pub(super) proven_cells: Vec<Commitment>,
    /// The size of the ledger that a node's latest summary of the unit covers.
    pub(super) summary_size: Option<u64>,
    /// Whether the hand protocol is blocked in that summary.
    pub(super) is_blocked: bool,
    /// The counts that the unit's scanner has published.
    pub(super) scanner_opening: Option<TotalOpening>,
    /// The first leaf that has not been searched for the link to a correction yet.
    pub(super) statements_from: u64,
    /// The Statements that may become such a link, with their leaves.
    pub(super) link_entries: Vec<(u64, Entry)>,
    pub(super) is_corrected: bool,
}

#[derive(Deserialize)]
struct RecordPage {
    items: Vec<ListedRecord>,
    next: Option<u64>,
}

#[derive(Deserialize)]
struct ListedRecord {
    leaf: u64,
}

impl UnitContext {
    pub(super) fn ledger_facts(&self) -> MutexGuard<'_, LedgerFacts> {
        self.facts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the Holders records, legal acts and seals that are new since the last call.
    pub(crate) async fn read_facts(&self) -> Result<(), DeskError> {
        self.read_holders().await?;
        self.read_acts().await?;
        // Until the polls close, there is no protocol to correct.
        if self.day().is_closed() { self.read_results_seal().await } else { Ok(()) }
    }

    async fn read_results_seal(&self) -> Result<(), DeskError> {
        let from = self.ledger_facts().seals_from;
        for (leaf, entry) in self.read_entries("seal", from).await? {
            let record = record_of(&entry).filter(|_| entry.verdict.is_accepted());
            let body = record.and_then(|record| Content::decode_as::<Seal>(&record).ok());
            let mut facts = self.ledger_facts();
            facts.are_results_sealed |= body.is_some_and(|body| body.stage == Stage::Results);
            facts.seals_from = leaf + 1;
        }
        Ok(())
    }

    /// Returns whether the ledger is known to reject any correction: the results are sealed, and no recount is awaited.
    pub(crate) fn are_corrections_closed(&self) -> bool {
        let are_results_sealed = self.ledger_facts().are_results_sealed;
        are_results_sealed && self.awaited_recount().is_none()
    }

    async fn read_acts(&self) -> Result<(), DeskError> {
        let from = self.ledger_facts().acts_from;
        let entries = self.read_entries("legal-act", from).await?;
        let mut facts = self.ledger_facts();
        // Another call may have read the same entries in the meantime.
        let unread = facts.acts_from;
        facts.acts_from = entries.last().map_or(0, |(leaf, _)| leaf + 1).max(unread);
        let new = entries.iter().filter(|(leaf, _)| *leaf >= unread);
        facts.acts.get_or_insert_default().extend(new.filter_map(|(leaf, entry)| recorded_act(*leaf, entry)));
        Ok(())
    }

    /// Reads new Holders records and saves the last one that precedes the Roll seal. Later Holders records are ignored,
    /// because they only replace signing keys and cell proofs never refer to them.
    async fn read_holders(&self) -> Result<(), DeskError> {
        let from = self.ledger_facts().holders_from;
        let entries = self.read_entries("holders", from).await?;
        let Some(next) = entries.last().map(|(leaf, _)| leaf + 1) else { return Ok(()) };
        // The first accepted seal is the Roll seal. Read it second, so that the list is at least as new.
        let seals = self.read_entries("seal", 0).await?;
        let roll_seal = seals.iter().find(|(_, entry)| entry.verdict.is_accepted()).map_or(u64::MAX, |(leaf, _)| *leaf);
        for (leaf, entry) in entries.iter().filter(|(leaf, _)| *leaf < roll_seal) {
            if let Payload::Full(signed) = &entry.payload
                && entry.verdict.is_accepted()
            {
                self.save_holders(*leaf, &signed.record)?;
            }
        }
        self.ledger_facts().holders_from = next;
        Ok(())
    }

    /// Returns the verified entries of one record kind, as listed by a node, in ledger order starting at leaf `from`.
    pub(super) async fn read_entries(&self, kind: &str, mut from: u64) -> Result<Vec<(u64, Entry)>, DeskError> {
        let mut entries = Vec::new();
        loop {
            let page: RecordPage = self.fetch_json(&format!("/api/v1/records?kind={kind}&from={from}")).await?;
            let start = from;
            for ListedRecord { leaf } in page.items {
                let Some(index) = LeafIndex::new(leaf).ok().filter(|_| leaf >= from) else { continue };
                let receipt = self.device().client().receipt_of_leaf(index, RECEIPT_WITHIN).await;
                entries.push((leaf, receipt.map_err(DeliveryError::from)?.receipt.entry().clone()));
                from = leaf + 1;
            }
            if page.next.is_none() || from == start {
                return Ok(entries);
            }
        }
    }

    /// Saves an accepted Holders record, unless a later one is saved already.
    pub(crate) fn save_holders(&self, leaf: u64, record: &[u8]) -> io::Result<()> {
        let is_holders = ShareRecipients::from_record(record).is_some();
        if !is_holders || self.saved_holders().is_some_and(|(saved, _)| saved >= leaf) {
            return Ok(());
        }
        let content = [&leaf.to_be_bytes()[..], record].concat();
        let tag = self.holders_tag(&content);
        self.storage.files().replace(HOLDERS_FILE, &[&tag.as_bytes()[..], &content].concat())
    }

    /// Loads the leaf index and the bytes of the Holders record that was saved. Returns `None` if the file is missing
    /// or has been altered. In that case, the station rewrites the file the next time it starts while online.
    pub(crate) fn saved_holders(&self) -> Option<(u64, Vec<u8>)> {
        let bytes = self.storage.files().read_if_present(HOLDERS_FILE, 2 * RECORD_BYTES_MAX as u64).ok()??;
        let (tag, content) = bytes.split_first_chunk::<32>()?;
        let (leaf, record) = content.split_first_chunk::<8>().filter(|_| self.holders_tag(content) == *tag)?;
        Some((u64::from_be_bytes(*leaf), record.to_vec()))
    }

    /// Computes the authentication tag of the holders file, using the device's key. Without the tag, someone with
    /// access to the disk could substitute their own encryption keys and then decrypt the unit's shares.
    fn holders_tag(&self, content: &[u8]) -> blake3::Hash {
        let key = Zeroizing::new(blake3::derive_key("tamga station holders v1", self.key.as_bytes()));
        blake3::Hasher::new_keyed(&key).update(self.builder().election().as_ref()).update(content).finalize()
    }

    /// Returns the list of holders, as this machine last read it from the ledger.
    pub(crate) fn share_recipients(&self) -> Option<ShareRecipients> {
        self.saved_holders().and_then(|(_, record)| ShareRecipients::from_record(&record))
    }

    /// Returns this unit's extended closing time under the legal acts in force, or 0 if voting has not been extended.
    /// Returns `None` until the acts have been read.
    pub(crate) fn extension_in_force_ms(&self) -> Option<u64> {
        let now_ms = self.node_time_ms();
        let here = [Scope::Station(self.unit().station), Scope::Unit(self.unit())];
        let facts = self.ledger_facts();
        let acts = in_force(facts.acts.as_deref()?, now_ms).into_iter().filter(|act| here.contains(&act.scope));
        let extensions = acts.filter_map(|act| match act.act.effect {
            ActEffect::Extend { until_ms } => Some(until_ms),
            _ => None,
        });
        Some(extensions.max().unwrap_or(0))
    }

    /// Returns the latest order in force to recount this unit's ballots.
    pub(crate) fn recount_order(&self) -> Option<RecordedAct> {
        let now_ms = self.node_time_ms();
        let facts = self.ledger_facts();
        in_force(facts.acts.as_deref()?, now_ms).into_iter().rfind(|act| act.orders_recount(self.unit())).cloned()
    }

    /// Returns whether a recount order is known to be cancelled or suspended.
    pub(super) fn is_set_aside(&self, order: &RecordId) -> bool {
        let facts = self.ledger_facts();
        let acts = in_force(facts.acts.as_deref().unwrap_or_default(), u64::MAX);
        acts.iter().any(|act| act.act.effect.about() == Some(order))
    }

    /// Returns the order to recount this unit's ballots, if no hand protocol has answered it.
    pub(crate) fn awaited_recount(&self) -> Option<RecordedAct> {
        let order = self.recount_order()?;
        let answers = |hand: HandBallots| hand.order == Some(order.id);
        (!self.hand_ballots_in_force(&self.day()).is_some_and(answers)).then_some(order)
    }

    /// Returns the scanner's counts for a constituency: those signed here, or else those that it published itself. They
    /// are empty if it has no such ballots, and `None` if they are unknown.
    pub(crate) fn scanned_counts(&self, constituency: u32) -> Option<Vec<u64>> {
        let scanner = self.scanner_count();
        if scanner.is_signed() {
            return Some(scanner.counts?.remove(&constituency).unwrap_or_default());
        }
        let opening = self.ledger_facts().scanner_opening.clone()?;
        (opening.constituency == constituency).then_some(opening.counts)
    }

    /// Returns whether the unit's closing time is still in the future. It first checks for new legal acts, because one
    /// may have just changed that time.
    pub(crate) async fn is_before_closing_time(&self) -> bool {
        self.refresh_facts().await;
        self.node_time_ms() < self.closes_ms()
    }

    /// Checks the ledger for new legal acts without waiting for the next periodic check. If the station is offline, it
    /// keeps using the acts that it already knows.
    pub(crate) async fn refresh_facts(&self) {
        if !self.day().is_offline() {
            let _ = timeout(PATIENCE.deadline, self.read_facts()).await;
        }
    }

    /// Returns when the embargo on this unit's counts ends, in milliseconds since the Unix epoch.
    pub(crate) fn embargo_end_ms(&self) -> u64 {
        let now_ms = self.node_time_ms();
        let closes_ms = self.closes_ms();
        let facts = self.ledger_facts();
        let acts = facts.acts.as_deref().unwrap_or_default();
        let election = self.device().client().trust().election();
        let end_ms = embargo_end_ms(election, self.definition(), acts, Scope::Unit(self.unit()), now_ms);
        // Until the acts have been read again after a restart, rely on the extension that the journal remembers.
        if facts.acts.is_none() { end_ms.max(closes_ms) } else { end_ms }
    }

    /// Returns the embargo's end time if a legal act has extended or renewed the embargo and this unit's counts are
    /// still withheld because of it.
    pub(crate) fn extended_embargo_end_ms(&self) -> Option<u64> {
        let now_ms = self.node_time_ms();
        let scheduled_ms = embargo_end_ms(self.election(), self.definition(), &[], Scope::Unit(self.unit()), now_ms);
        let is_public = self.day().count.is_some_and(|count| count.is_recorded());
        Some(self.embargo_end_ms()).filter(|end_ms| !is_public && *end_ms > scheduled_ms.max(now_ms))
    }
}

fn recorded_act(leaf: u64, entry: &Entry) -> Option<RecordedAct> {
    let Payload::Full(signed) = &entry.payload else { return None };
    let record = signed.parse().ok()?;
    let act = Content::decode_as::<LegalAct>(&record).ok().filter(|_| entry.verdict.is_accepted())?;
    Some(RecordedAct { leaf, recorded_ms: entry.time_ms, id: signed.id(), scope: record.scope, act })
}
