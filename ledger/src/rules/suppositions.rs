//! Applies records that nobody has signed to a copy of the state, as if every organisation had.
//!
//! They have the effects and the claims of real records, but skip the checks of signers, stages and limits, so that a
//! sealed ledger can be asked too. Only `Supposition` calls this, on a state of its own.

use super::Content;
use super::acts::{ActEffect, Issuer, LegalAct, RecordedAct};
use super::papers::CompletePaper;
use super::protocols::{Protocol, ProtocolBasis, ProtocolInForce, RANK_PLAIN, apply_protocol};
use super::seals::Stage;
use super::statements::{ENDORSEMENT_TOPIC, Statement};
use crate::code::Code;
use crate::ids::{Digest, KeyId, Maybe, Nonce, RecordId};
use crate::record::{Body, Record, Scope, UnitId};
use crate::state::{Reach, State, nonce_with_seen_size};
use crate::tree::LeafHashes;
use crate::verdict::Verdict;

impl State {
    /// Records a court's final annulment of a station.
    pub(crate) fn suppose_annulment(&mut self, station: u32) {
        self.suppose_act(Scope::Station(station), ActEffect::Annul);
    }

    /// Puts a paper in force as its unit's hand protocol, and confirms it. It answers any order to recount the unit.
    pub(crate) fn suppose_protocol(&mut self, paper: &CompletePaper) {
        let unit = paper.unit;
        let is_in_force = self.hand_protocol(unit).is_some_and(|protocol| {
            let cells = paper.body.cells.iter().map(|cell| (cell.constituency, (cell.papers, cell.commitment)));
            protocol.lines == paper.body.lines
                && protocol.counts == paper.body.counts
                && protocol.cells == cells.collect()
        });
        if !is_in_force || self.awaits_recount(unit, &self.legal()) {
            self.suppose_correction(unit, &paper.body);
        }
        let Some(protocol) = self.hand_protocol(unit).map(|protocol| protocol.id) else { return };
        if self.has_rules_5() {
            self.suppose_act(Scope::Unit(unit), ActEffect::Confirm { protocol });
            self.apply_capacity_acts(unit);
            return;
        }
        let subject = Maybe(Some(Digest(protocol.0)));
        let body = Statement { topic: ENDORSEMENT_TOPIC, subject, text: String::new() };
        let record = self.draft_supposed(Scope::Election, &body);
        // The log of claims ignores the statements after an Archive seal.
        let archive = self.proceedings.seals.remove(&Stage::Archive);
        self.append_supposed(&Content::Statement(body), &record, |_, _, _| ());
        self.proceedings.seals.extend(archive.map(|leaf| (Stage::Archive, leaf)));
    }

    /// Logs a paper as an unanswered claim about its unit, without putting it in force.
    pub(crate) fn suppose_claim(&mut self, paper: &CompletePaper) {
        let record = self.draft_supposed(Scope::Unit(paper.unit), &paper.body);
        self.append_supposed(&Content::Protocol(paper.body.clone()), &record, |_, _, _| ());
    }

    fn suppose_correction(&mut self, unit: UnitId, figures: &Protocol) {
        let time_ms = self.legal_time_ms(self.time_ms());
        let order = self.recount_order(unit, time_ms).map(|order| order.leaf);
        let basis = match order {
            _ if self.definition.has_roll() => ProtocolBasis::Transcribed,
            Some(_) => ProtocolBasis::Recount,
            None => ProtocolBasis::Hand,
        };
        let body = Protocol { basis: basis.code(), ..figures.clone() };
        let record = self.name_recount_order(self.draft_supposed(Scope::Unit(unit), &body), time_ms);
        self.append_supposed(&Content::Protocol(body), &record, |state, id, leaf| {
            let protocol = ProtocolInForce {
                leaf,
                id,
                blocked: false,
                basis,
                rank: RANK_PLAIN,
                explanation: figures.explanation,
                signers: record.signers.clone(),
                present: Vec::new(),
                dissenting: Vec::new(),
                members: 0,
                absent: 0,
                lines: figures.lines.clone(),
                counts: figures.counts.clone(),
                cells: figures.cells.iter().map(|cell| (cell.constituency, (cell.papers, cell.commitment))).collect(),
            };
            let order = order.filter(|_| state.has_rules_6());
            apply_protocol(state, unit, protocol, order, false);
        });
    }

    fn suppose_act(&mut self, scope: Scope, effect: ActEffect) {
        let act = LegalAct {
            number: String::new(),
            date: String::new(),
            issuer: Issuer::Court.code(),
            issuer_number: 0,
            effect,
            effective_ms: 0,
            final_act: Code::TRUE,
            document: Digest([0; 32]),
        };
        let record = self.draft_supposed(scope, &act);
        self.append_supposed(&Content::LegalAct(act.clone()), &record, |state, id, leaf| {
            let recorded_ms = state.time_ms();
            state.proceedings.acts.push(RecordedAct { leaf, recorded_ms, id, scope, act });
        });
    }

    fn draft_supposed(&self, scope: Scope, body: &impl Body) -> Record {
        let signers: Vec<KeyId> = self.nodes().organisations().map(|(_, entry)| entry.record_key.id()).collect();
        let size = self.size().get();
        let nonce = nonce_with_seen_size(Nonce(Default::default()), size);
        Record::draft_for(self.election_id(), scope, &signers, size, nonce, body)
    }

    /// Appends an accepted record. `effect` receives its id and its leaf.
    fn append_supposed(&mut self, content: &Content, record: &Record, effect: impl FnOnce(&mut Self, RecordId, u64)) {
        let bytes = record.to_bytes();
        let id = RecordId(*blake3::hash(&bytes).as_bytes());
        let leaf = self.size().get();
        self.log.ids.push(Some(id.short()));
        let claim = self.read_claim(content, record, id, leaf);
        effect(self, id, leaf);
        self.log_claim(claim, record, &Verdict::Accepted(Vec::new()), leaf);
        self.log_signing(content, record, leaf);
        self.push_leaf(LeafHashes::from_entry(&bytes), Reach::Everything);
    }
}
