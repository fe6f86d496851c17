//! Finds the unit's hand protocol in force, which decides whether the scanner's counts are safe to publish.

use super::UnitContext;
use super::ledger_facts::HandBallots;
use crate::storage::Day;
use std::io;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{CellProof, Content, Kind, OrderedRecount, Protocol, ProtocolBasis};
use tamga_ledger::record::{Record, Scope};

impl UnitContext {
    /// Holds the scanner's counts back until there is a new hand protocol, because they were refused as too revealing.
    /// Returns `false` and changes nothing if `record` is not the record that reveals them.
    pub(crate) fn withhold_refused_opening(&self, record: &RecordId) -> io::Result<bool> {
        if !self.scanner_count().is_opening(record) {
            return Ok(false);
        }
        let leaf = self.hand_ballots_in_force(&self.day()).map_or(0, |hand| hand.leaf);
        self.storage.annex().update(|annex| annex.scanner.refused_at = Some(leaf))?;
        Ok(true)
    }

    /// Remembers an accepted record if it is a hand protocol or a cell proof of this unit, wherever it was signed.
    pub(super) fn note_hand_count(&self, leaf: u64, id: RecordId, record: &Record) {
        if record.scope != Scope::Unit(self.unit()) {
            return;
        }
        if let Ok(body) = Content::decode_as::<CellProof>(record) {
            self.ledger_facts().proven_cells.extend(body.proof.cells.iter().map(|cell| cell.commitment));
        } else if record.is_kind(Kind::Protocol)
            && let Some(hand) = self.hand_ballots(leaf, record)
        {
            let cells = Content::decode_as::<Protocol>(record).map(|protocol| protocol.cells).unwrap_or_default();
            let mut facts = self.ledger_facts();
            facts.hand_protocols.insert(hand.clone());
            if facts.hand_protocols.last() == Some(&hand) {
                facts.newest_protocol = Some(id);
                facts.hidden_cells = cells.iter().filter(|cell| cell.papers > 0).map(|cell| cell.commitment).collect();
            }
        }
    }

    /// Returns the unit's newest hand protocol in the ledger, unless this machine has signed a valid protocol or is
    /// already correcting that one.
    pub(crate) fn protocol_from_elsewhere(&self) -> Option<RecordId> {
        let newest = self.ledger_facts().newest_protocol?;
        let day = self.day();
        let count = day.count.unwrap_or_default();
        let has_own = (count.is_signed() && count.refusal == 0) || day.corrected.is_some();
        (!has_own && count.corrects != Some(newest)).then_some(newest)
    }

    /// Whether another machine filed the protocol, but the proofs of its hidden counts have not followed.
    pub(crate) fn lacks_proofs_from_elsewhere(&self) -> bool {
        let is_from_elsewhere = self.protocol_from_elsewhere().is_some();
        let facts = self.ledger_facts();
        is_from_elsewhere && facts.hidden_cells.iter().any(|cell| !facts.proven_cells.contains(cell))
    }

    /// Returns the unit's newest hand protocol among those that were read from the ledger.
    pub(crate) fn hand_ballots_in_ledger(&self) -> Option<HandBallots> {
        self.ledger_facts().hand_protocols.last().cloned()
    }

    pub(crate) fn hand_ballots_in_force(&self, day: &Day) -> Option<HandBallots> {
        let recorded = day.count.iter().chain(&day.corrected).filter(|count| count.is_recorded());
        let signed_here = recorded.filter_map(|count| self.hand_ballots(count.leaf?, count.decode_draft()?.record()));
        let in_ledger = self.ledger_facts().hand_protocols.clone();
        let stands = |hand: &HandBallots| hand.order.is_none_or(|order| !self.is_set_aside(&order));
        signed_here.chain(in_ledger).max_by_key(|hand| (stands(hand), hand.leaf))
    }

    fn hand_ballots(&self, leaf: u64, record: &Record) -> Option<HandBallots> {
        let protocol = Content::decode_as::<Protocol>(record).ok().filter(|one| one.basis != ProtocolBasis::Machine)?;
        let home = self.definition().shown_constituency(self.unit().station);
        let hidden = protocol.cells.iter().filter(|cell| cell.constituency == home).map(|cell| u64::from(cell.papers));
        let own = hidden.chain(protocol.counts.iter().copied()).fold(0, u64::saturating_add);
        Some(HandBallots { leaf, own, order: OrderedRecount::order_of(record), counts: protocol.counts })
    }
}
