//! Finds the unit's hand protocol in force, which decides whether the scanner's counts are safe to publish.

use super::UnitContext;
use super::ledger_facts::HandBallots;
use crate::storage::Day;
use std::io;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{OrderedRecount, Protocol, ProtocolBasis};
use tamga_ledger::record::Record;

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

    /// Remembers a hand protocol of this unit that was read from the ledger, wherever it was signed.
    pub(crate) fn note_hand_protocol(&self, leaf: u64, record: &Record) {
        self.ledger_facts().hand_protocols.extend(self.hand_ballots(leaf, record));
    }

    /// Returns the unit's newest hand protocol among those that were read from the ledger.
    pub(crate) fn hand_ballots_in_ledger(&self) -> Option<HandBallots> {
        self.ledger_facts().hand_protocols.last().copied()
    }

    pub(crate) fn hand_ballots_in_force(&self, day: &Day) -> Option<HandBallots> {
        let recorded = day.count.iter().chain(&day.corrected).filter(|count| count.is_recorded());
        let signed_here = recorded.filter_map(|count| self.hand_ballots(count.leaf?, count.decode_draft()?.record()));
        let in_ledger = self.ledger_facts().hand_protocols.clone();
        let stands = |hand: &HandBallots| hand.order.is_none_or(|order| !self.is_set_aside(&order));
        signed_here.chain(in_ledger).max_by_key(|hand| (stands(hand), hand.leaf))
    }

    fn hand_ballots(&self, leaf: u64, record: &Record) -> Option<HandBallots> {
        let protocol = Protocol::from_record(record).ok().filter(|one| one.basis != ProtocolBasis::Machine as u8)?;
        let home = self.definition().shown_constituency(self.unit().station);
        let hidden = protocol.cells.iter().filter(|cell| cell.constituency == home).map(|cell| u64::from(cell.papers));
        let own = hidden.chain(protocol.counts.iter().copied()).fold(0, u64::saturating_add);
        Some(HandBallots { leaf, own, order: OrderedRecount::order_of(record) })
    }
}
