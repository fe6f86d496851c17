//! Says who besides the commission vouches for a record, and applies a quorum's rejection of late records.
//!
//! A record is *late* if it precedes the Archive seal but not the size in that seal's body, so that the signers have
//! not seen it. No act can follow the seal, so only Statements can still close a late one. No verdict reads any of
//! this: every kind of record whose rules read an act, a protocol or a remote total is closed by then.

use crate::ids::RecordId;
use crate::kinds::{Basis, ENDORSEMENT_TOPIC, Stage};
use crate::quorum::QuorumStatement;
use crate::record::Record;
use crate::rules::Content;
use crate::state::{Document, State};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;
use tamga_platform::planted;

#[derive(Debug, Clone, Default, Encode, Decode)]
#[cbor(array)]
pub(super) struct VouchingLog {
    /// The greatest size in the body of a seal that two or more organisations have signed.
    #[n(0)]
    sealed_size: u64,
    /// The leaves of the late records that another organisation has endorsed after the Archive seal.
    #[n(1)]
    endorsed_late: BTreeSet<u64>,
    /// The leaves of the records that a quorum has rejected, once its statement has taken effect.
    #[n(2)]
    rejected: Option<Vec<u64>>,
}

impl State {
    /// Returns the number of entries that the signers of a seal have seen, if they were two or more organisations.
    #[must_use]
    pub const fn jointly_sealed_size(&self) -> u64 {
        self.indexes.claim_log.vouching.sealed_size
    }

    /// Returns the leaves of the late acts, recounts and remote totals that a quorum has rejected, or `None` if it has
    /// made no such statement.
    #[must_use]
    pub fn rejected_acts(&self) -> Option<&[u64]> {
        self.indexes.claim_log.vouching.rejected.as_deref()
    }

    /// Iterates over the names of the organisations other than the commission.
    pub(crate) fn other_organisations(&self) -> impl Iterator<Item = &str> {
        self.election.iter().flat_map(|election| election.organisations.iter().skip(1)).map(|one| one.name.as_str())
    }

    /// Returns whether an organisation other than the commission vouches for the record at `leaf`.
    pub(crate) fn has_second_party(&self, leaf: u64) -> bool {
        let log = &self.indexes.claim_log;
        let is_among_vouchers = |name: &str| log.vouchers.get(&leaf).is_some_and(|all| all.contains_key(name));
        log.vouching.endorsed_late.contains(&leaf) || self.other_organisations().any(is_among_vouchers)
    }

    /// Returns whether only the commission vouches for its record at `leaf`, although another organisation could. An
    /// act that is only supposed has no leaf in the ledger, and is never lone.
    pub(crate) fn is_lone(&self, leaf: u64) -> bool {
        (self.jointly_sealed_size()..self.size().get()).contains(&leaf)
            && !self.has_second_party(leaf)
            && self.other_organisations().next().is_some()
    }

    /// Logs the seal or the late endorsement that has just been accepted at `leaf`. Call this after counting a quorum's
    /// statement.
    pub(crate) fn log_vouching(&mut self, content: &Content, record: &Record, leaf: u64) {
        match content {
            Content::Seal(seal) => self.log_seal(record, seal.size, leaf),
            Content::VotingSeal(body) => self.log_seal(record, body.seal.size, leaf),
            Content::Statement(statement) if statement.topic == ENDORSEMENT_TOPIC => {
                let subject = statement.subject.0.and_then(|id| self.leaf_of(&RecordId(id.0)));
                let subject = subject.filter(|subject| self.can_endorse_late(*subject, record));
                self.indexes.claim_log.vouching.endorsed_late.extend(subject);
            }
            Content::Statement(_) => {}
            _ => return,
        }
        self.apply_rejection();
    }

    fn log_seal(&mut self, record: &Record, size: u64, leaf: u64) {
        // Before rules version 4 only the commission seals, and an archived ledger must not stay open for good.
        let is_last_word = !self.has_rules_4() && self.seal(Stage::Archive).is_some();
        if is_last_word || self.list_organisations(&record.signers).len() > 1 {
            let log = &mut self.indexes.claim_log.vouching;
            log.sealed_size = log.sealed_size.max(if planted::is("seal-closes-unseen-acts") { leaf } else { size });
        }
    }

    fn can_endorse_late(&self, subject: u64, record: &Record) -> bool {
        let seal = self.archive_timing().zip(self.seal(Stage::Archive));
        let signers = self.list_organisations(&record.signers);
        seal.is_some_and(|(timing, leaf)| (timing.size..leaf).contains(&subject))
            && self.rejected_acts().is_none()
            && self.other_organisations().any(|name| signers.iter().any(|signer| signer == name))
    }

    /// Returns whether a quorum has stated that it rejects what overtakes the Archive seal. It may do so beforehand.
    pub(crate) fn has_rejection(&self) -> bool {
        self.quorum_decision(&QuorumStatement::reject_later_records()).is_some()
    }

    /// Returns the leaves of the lone acts from `size` on, in ascending order.
    pub(crate) fn list_lone_acts_from(&self, size: u64) -> Vec<u64> {
        self.acts().iter().map(|act| act.leaf).filter(|leaf| *leaf >= size && self.is_lone(*leaf)).collect()
    }

    /// Removes the late lone records, once the ledger is archived and a quorum has rejected them.
    fn apply_rejection(&mut self) {
        if let Some(seal) = self.archive_timing().filter(|_| self.rejected_acts().is_none() && self.has_rejection()) {
            let rejected = self.remove_lone_records_from(seal.size);
            self.indexes.claim_log.vouching.rejected = Some(rejected);
        }
    }

    /// Undoes the lone acts, recounts and remote totals from `size` on, and returns their leaves in ascending order.
    /// Only call this on a copy of the state, or after the Archive seal.
    pub(crate) fn remove_lone_records_from(&mut self, size: u64) -> Vec<u64> {
        let mut leaves = self.list_lone_acts_from(size);
        self.remove_acts(&leaves);
        leaves.extend(self.remove_recounts(|state, leaf| leaf >= size && state.is_lone(leaf)));
        leaves.extend(self.remove_totals(|state, leaf| leaf >= size && state.is_lone(leaf)));
        leaves.sort_unstable();
        leaves
    }

    /// Returns a copy of the state without the hand totals of remote votes from `size` on, if it has any.
    pub(crate) fn without_totals_from(&self, size: u64) -> Option<Self> {
        self.indexes.claim_log.remote_totals.values().flatten().find(|total| total.leaf >= size)?;
        let mut earlier = self.clone();
        earlier.remove_totals(|_, leaf| leaf >= size);
        Some(earlier)
    }

    /// Forgets the hand totals for whose leaves `is_removed` holds, and returns those leaves. Each constituency's
    /// latest other total is then in force.
    fn remove_totals(&mut self, is_removed: impl Fn(&Self, u64) -> bool) -> Vec<u64> {
        let mut leaves = Vec::new();
        for (constituency, totals) in self.indexes.claim_log.remote_totals.clone() {
            let (removed, kept): (Vec<Document>, Vec<Document>) =
                totals.into_iter().partition(|one| one.is_original(Basis::Hand) && is_removed(self, one.leaf));
            self.restore_remote_total(constituency, kept.iter().rfind(|one| one.is_original(Basis::Hand)));
            self.indexes.claim_log.remote_totals.insert(constituency, kept);
            leaves.extend(removed.iter().map(|one| one.leaf));
        }
        leaves
    }
}
