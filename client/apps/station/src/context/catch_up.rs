//! Imports this unit's records that were not signed on this machine, but with the command line or on another machine.
//!
//! - A node lists the station's records. Each receipt is verified, and the station journal learns the reports and the
//!   sequence numbers that members have used.
//! - A node counts the unit's voters. The journal proposes that count to the members, who confirm it by signing.

use super::ledger_facts::RecordedBatches;
use super::{DeskError, RECEIPT_WITHIN, UnitContext};
use crate::storage::{Day, Elsewhere, MemberReport, VisitState, listed_numbers};
use serde::Deserialize;
use tamga_device::DeviceError;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{ActEffect, Content, IdentificationVoid, Kind, LegalAct, Phase, StationPhase, TotalOpening};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::tree::LeafIndex;

/// The name of the record kind for ballot batches. Scanners sign these, and the desk ignores them.
const BATCH: &str = "ballot-batch";

#[derive(Deserialize)]
struct StationRecordPage {
    items: Vec<StationRecord>,
    next: Option<u64>,
}

#[derive(Deserialize)]
struct StationRecord {
    leaf: u64,
    kind: Option<String>,
}

#[derive(Deserialize)]
struct StationView {
    checkpoint: CheckpointSummary,
    units: Vec<UnitSummary>,
}

#[derive(Deserialize)]
struct CheckpointSummary {
    size: u64,
    sequenced_ms: u64,
}

#[derive(Deserialize)]
struct UnitSummary {
    unit: UnitId,
    identified_local: u32,
    identified_remote: u32,
    batches_complete: Option<bool>,
    papers: Option<u64>,
    hand: Option<ProtocolSummary>,
}

#[derive(Deserialize)]
struct ProtocolSummary {
    blocked: bool,
}

impl UnitContext {
    pub(crate) async fn catch_up(&self) -> Result<(), DeskError> {
        self.read_facts().await?;
        loop {
            let StationRecordPage { items, next } = self.fetch_unread_records().await?;
            let more = next.is_some() && !items.is_empty();
            for StationRecord { leaf, kind } in items {
                if kind.as_deref() != Some(BATCH)
                    && let Ok(leaf) = LeafIndex::new(leaf)
                {
                    let receipt = self.device().client().receipt_of_leaf(leaf, RECEIPT_WITHIN).await;
                    let receipt = receipt.map_err(tamga_device::DeliveryError::from)?.receipt;
                    self.observe_node_time(&receipt);
                    if let Some(opening) = read_scanner_opening(receipt.entry(), self.unit()) {
                        self.ledger_facts().scanner_opening = Some(opening);
                    }
                    if let Some(record) = record_of(receipt.entry()).filter(|_| receipt.entry().verdict.is_accepted()) {
                        self.note_hand_count(leaf.get(), receipt.record_id(), &record);
                        self.note_for_spare(receipt.record_id(), &record)?;
                    }
                    self.storage
                        .journal()
                        .update(|day| day.apply_entry(receipt.record_id(), receipt.entry(), leaf, self.unit()))?;
                }
                self.ledger_facts().next_unread_leaf = leaf + 1;
            }
            if !more {
                break;
            }
        }
        // The node's count is only comparable with ours when no records are in flight.
        if self.waiting().is_empty() {
            let (checkpoint, own) = self.fetch_unit().await?;
            let counted = own.map_or([0; 2], |own| [own.identified_local, own.identified_remote]);
            self.storage.journal().update(|day| day.count_elsewhere(counted, &checkpoint))?;
        }
        self.ledger_facts().has_been_read = true;
        Ok(())
    }

    /// Asks a node whether the station has a record that the desk has not read.
    pub(super) async fn has_unread_records(&self) -> Result<bool, DeskError> {
        Ok(!self.fetch_unread_records().await?.items.is_empty())
    }

    async fn fetch_unread_records(&self) -> Result<StationRecordPage, DeskError> {
        let from = self.ledger_facts().next_unread_leaf;
        self.fetch_json(&format!("/api/v1/stations/{}/records?from={from}", self.unit().station)).await
    }

    /// Fetches a node's summary of this unit, and remembers what it says about the ballot batches.
    async fn fetch_unit(&self) -> Result<(CheckpointSummary, Option<UnitSummary>), DeskError> {
        let address = format!("/api/v1/stations/{}", self.unit().station);
        let StationView { checkpoint, units } = self.fetch_json(&address).await?;
        let own = units.into_iter().find(|one| one.unit == self.unit());
        let batches = own.as_ref().and_then(|own| {
            Some(RecordedBatches { is_complete: own.batches_complete?, ballots: own.papers.unwrap_or(0) })
        });
        let mut facts = self.ledger_facts();
        facts.batches = batches;
        facts.summary_size = Some(checkpoint.size);
        facts.is_blocked = own.as_ref().and_then(|own| own.hand.as_ref()).is_some_and(|hand| hand.blocked);
        Ok((checkpoint, own))
    }

    /// Asks a node about the unit's ballot batches. Returns `None` if the station is offline or no node answers.
    pub(crate) async fn fetch_batches(&self) -> Option<RecordedBatches> {
        if self.day().is_offline() {
            return None;
        }
        self.fetch_unit().await.ok()?;
        self.last_known_batches()
    }

    /// Whether a node has said that the unit's protocol is left out of the results.
    pub(crate) fn is_protocol_blocked(&self) -> bool {
        self.ledger_facts().is_blocked
    }

    /// Whether the protocol was recorded after the latest summary, so that it may yet turn out to be blocked.
    pub(crate) fn is_protocol_unchecked(&self) -> bool {
        let leaf = self.journal().day().count.as_ref().and_then(|count| count.leaf);
        leaf.zip(self.ledger_facts().summary_size).is_some_and(|(leaf, size)| leaf >= size)
    }

    /// Returns the latest summary of the unit's ballot batches received from a node.
    pub(crate) fn last_known_batches(&self) -> Option<RecordedBatches> {
        self.ledger_facts().batches
    }

    pub(crate) fn correct_admitted(&self, counted: [u32; 2]) -> Result<(), DeskError> {
        Ok(self.storage.journal().update(|day| {
            if day.before.is_some() {
                day.set_admitted_before(counted);
            }
        })?)
    }

    pub(crate) fn knows_the_ledger(&self) -> bool {
        self.ledger_facts().has_been_read
    }

    pub(crate) async fn fetch_json<T: for<'a> Deserialize<'a>>(&self, address: &str) -> Result<T, DeskError> {
        let client = self.device().client();
        let body = client.document(address).await.map_err(tamga_device::DeliveryError::from)?;
        let unreadable = |_| tamga_device::DeliveryError::from(DeviceError::Closed);
        Ok(serde_json::from_slice(&body).map_err(unreadable)?)
    }
}

/// Returns the entry's counts, if it is the accepted opening of the unit's scanner.
fn read_scanner_opening(entry: &Entry, unit: UnitId) -> Option<TotalOpening> {
    let record = record_of(entry).filter(|record| entry.verdict.is_accepted() && record.scope == Scope::Unit(unit))?;
    Content::decode_as::<TotalOpening>(&record).ok()
}

impl Day {
    /// Updates the station journal with a ledger entry about this station. This is idempotent.
    fn apply_entry(&mut self, record: RecordId, entry: &Entry, leaf: LeafIndex, unit: UnitId) {
        let Payload::Full(signed) = &entry.payload else { return };
        let Ok(parsed) = signed.parse() else { return };
        self.note_sequence(&parsed);
        let about_here = [Scope::Station(unit.station), Scope::Unit(unit)].contains(&parsed.scope);
        if about_here
            && entry.verdict.is_accepted()
            && let Ok(LegalAct { effect: ActEffect::Extend { until_ms }, .. }) = Content::decode_as::<LegalAct>(&parsed)
        {
            self.extended_ms = self.extended_ms.max(Some(until_ms));
        }
        if entry.verdict.is_accepted() {
            self.apply_setup(record, &parsed, entry.time_ms, leaf, unit.station);
            for count in self.count.iter_mut().chain(&mut self.corrected) {
                count.apply_complaint(&parsed);
            }
        }
        let here = parsed.scope == Scope::Unit(unit) && entry.verdict.is_accepted();
        if !here || self.reports.iter().any(|report| report.record == record) {
            return;
        }
        let at_ms = entry.time_ms;
        let leaf = Some(leaf.get());
        if parsed.is_kind(Kind::IdentificationVoid) {
            let about = Content::decode_as::<IdentificationVoid>(&parsed).ok().map(|left| left.target);
            let elsewhere = Some(true);
            let named = None;
            self.reports.push(MemberReport { record, phase: 0, at_ms, leaf, refusal: 0, elsewhere, about, named });
            return;
        }
        let phase = match Kind::from_number(parsed.kind) {
            Some(Kind::StationPhase) => Content::decode_as::<StationPhase>(&parsed).ok(),
            // The commission closed the unit.
            Some(Kind::UnitClosure) => Some(tamga_author::author::phase(Phase::Close)),
            _ => None,
        };
        let Some(phase) = phase else { return };
        if phase.list_total > 0 {
            self.list_total = Some(phase.list_total);
        }
        if parsed.is_kind(Kind::UnitClosure) {
            // A closure has no counters, and those of an earlier balance report are not the final ones.
            self.counters = self.counters.filter(|_| self.is_closed());
        } else if phase.phase == Phase::Balance || phase.phase == Phase::Close {
            self.counters = Some(phase.counters);
        }
        let elsewhere = Some(true);
        let about = None;
        let named = listed_numbers(&phase);
        self.reports.push(MemberReport {
            record,
            phase: phase.phase.number(),
            at_ms,
            leaf,
            refusal: 0,
            elsewhere,
            about,
            named,
        });
        // Sort in ledger order, with unrecorded reports last.
        self.reports.sort_by_key(|report| report.leaf.unwrap_or(u64::MAX));
    }

    /// Derives how many voters were admitted on the unit's other machines, by subtracting this machine's admissions
    /// from the published counts.
    fn count_elsewhere(&mut self, counted: [u32; 2], checkpoint: &CheckpointSummary) {
        let mut elsewhere = counted;
        for visit in self.visits.values() {
            // The published counts exclude a voter's second admission.
            let first =
                |leaf: &u64| *leaf < checkpoint.size && self.conflicts.iter().all(|conflict| conflict.leaf != *leaf);
            if matches!(visit.progress(), VisitState::Due | VisitState::Given) && visit.leaves.iter().any(first) {
                let count = &mut elsewhere[usize::from(visit.remote)];
                *count = count.saturating_sub(1);
            }
        }
        self.elsewhere = Some(Elsewhere { admitted: elsewhere, at_ms: checkpoint.sequenced_ms });
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;
    use crate::storage::Visit;
    use ed25519_dalek::SigningKey;
    use std::sync::Arc;
    use tamga_author::author::{RecordBuilder, balance_phase, open_phase, phase};
    use tamga_ledger::ids::{Digest, ElectionId, RollLeaf};
    use tamga_ledger::kinds::{ClosureReason, Code, Counters, Issuer, VoidedBallot};
    use tamga_ledger::record::SignedRecord;
    use tamga_ledger::sign::public_key;
    use tamga_ledger::verdict::Verdict;
    use tamga_platform::entropy::SeededEntropy;

    const UNIT: UnitId = UnitId { station: 1, unit: 1 };

    #[test]
    fn day_started_on_another_computer_is_resumed_from_the_ledger() {
        let builder = RecordBuilder::new(ElectionId([1; 32]), Arc::new(SeededEntropy::new(1)));
        let chair = SigningKey::from_bytes(&[2; 32]);
        let mut day = Day::default();
        let apply_record = |day: &mut Day, leaf: u64, signed: SignedRecord| {
            let record = signed.id();
            let payload = Payload::Full(signed);
            let entry = Entry { time_ms: leaf, verdict: Verdict::Accepted(Vec::new()), payload };
            for _ in 0..2 {
                day.apply_entry(record, &entry, LeafIndex::new(leaf).unwrap(), UNIT);
            }
        };
        let apply_phase = |day: &mut Day, leaf: u64, unit: UnitId, phase: &StationPhase| {
            apply_record(day, leaf, builder.phase(&[&chair], unit, phase).unwrap().signed);
        };
        apply_phase(&mut day, 5, UnitId { station: 1, unit: 2 }, &phase(Phase::Close));
        assert!(!day.has_begun() && !day.is_closed(), "another unit's day");
        apply_phase(&mut day, 7, UNIT, &open_phase(40));
        assert!(day.is_open() && day.is_new_here());
        assert_eq!((day.reports.len(), day.list_total), (1, Some(40)));

        apply_phase(&mut day, 9, UNIT, &phase(Phase::OfflineStart));
        assert!(day.is_declared_offline() && !day.is_offline(), "this machine has a line");
        assert_eq!(day.numbers.as_ref().unwrap().values().copied().collect::<Vec<_>>(), [3]);

        // This machine admitted one of the ledger's five voters, plus another who is not published yet.
        for (voter, leaf) in [(1, 10), (2, 30)] {
            let records = Vec::new();
            let leaves = vec![leaf];
            let progress = VisitState::Given as u8;
            let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
            day.visits.insert(RollLeaf([voter; 16]), visit);
        }
        day.count_elsewhere([4, 1], &CheckpointSummary { size: 20, sequenced_ms: 9 });
        assert_eq!(day.elsewhere.unwrap().admitted, [3, 1]);
        assert_eq!(day.admitted(), [5, 1]);

        for (leaf, station, until_ms) in [(35, 2, 9_000), (36, 1, 7_000), (37, 1, 6_000)] {
            let act = LegalAct {
                number: "4".to_owned(),
                date: "2025-11-30".to_owned(),
                issuer: Issuer::Central.code(),
                issuer_number: 0,
                effect: ActEffect::Extend { until_ms },
                effective_ms: 0,
                final_act: Code::FALSE,
                document: Digest([9; 32]),
            };
            let act = builder.legal_act(&[public_key(&chair)], Scope::Station(station), &act).unwrap();
            apply_record(&mut day, leaf, act.sign(&[&chair]).unwrap().signed);
        }
        assert_eq!(day.extended_ms, Some(7_000), "the later hour of those for this station");

        apply_phase(&mut day, 40, UNIT, &phase(Phase::Close));
        assert!(day.is_closed());

        // When the commission closes a unit for its members, the midday balance must not be copied into the protocol.
        let mut day = Day::default();
        apply_phase(&mut day, 5, UNIT, &open_phase(40));
        apply_phase(&mut day, 6, UNIT, &balance_phase(40, Counters { printed_own: 12, ..Counters::default() }));
        assert_eq!(day.counters.map(|counters| counters.printed_own), Some(12));
        apply_record(&mut day, 7, builder.unit_closure(&chair, UNIT, ClosureReason::Connection).unwrap().signed);
        assert!(day.is_closed() && day.counters.is_none());

        let left = RecordId([6; 32]);
        apply_record(&mut day, 8, builder.void(&[&chair], UNIT, left, VoidedBallot::NotPrinted).unwrap().signed);
        assert_eq!(day.reports.last().unwrap().about, Some(left), "members have signed it with commands");
    }
}
