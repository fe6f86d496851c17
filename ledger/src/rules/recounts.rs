//! Gives courts and confirmations the last word on a unit's hand protocol (since rules version 6).
//!
//! Anyone can submit a signed protocol at any time, so arriving after an order does not show that the ballots were
//! counted again. A recount therefore names its order, and stays in force only as long as that order does.

use super::Content;
use super::acts::{ActEffect, RecordedAct, in_force};
use super::ballots::Basis;
use super::denial::{Denial, require};
use super::protocols::{Protocol, ProtocolBasis, ProtocolInForce};
use super::seals::Stage;
use super::versions::Guard;
use crate::codec::CodecError;
use crate::ids::RecordId;
use crate::kinds::Code;
use crate::record::{Body, Kind, Record, Scope, UnitId};
use crate::state::State;
use crate::verdict::RefusalKind;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;

/// The protocol of a recount, with the act that ordered it. It is encoded as a Protocol record with body version 2.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct OrderedRecount {
    /// The protocol, which is a recount or a transcription.
    #[n(0)]
    pub protocol: Protocol,
    /// The record id of the unit's latest recount order in force.
    #[n(1)]
    pub order: RecordId,
}

impl Body for OrderedRecount {
    const KIND: Kind = Kind::Protocol;
    const VERSION: u16 = 2;
}

impl OrderedRecount {
    /// Creates the body.
    #[must_use]
    pub const fn new(protocol: Protocol, order: RecordId) -> Self {
        Self { protocol, order }
    }

    /// Returns the recount order that a record names, if any.
    #[must_use]
    pub fn order_of(record: &Record) -> Option<RecordId> {
        let is_recount = record.kind == Self::KIND as u16 && record.kind_version == Self::VERSION;
        is_recount.then(|| Self::from_bytes(&record.body))?.ok().map(|recount| recount.order)
    }

    /// Returns `record` with `order` named in its body. Only a recount or a transcription is changed.
    #[must_use]
    pub fn attach(order: RecordId, record: Record) -> Record {
        match Content::from_record(&record) {
            Ok(Content::Protocol(protocol)) if may_be_recount(protocol.basis) => {
                Record { kind_version: Self::VERSION, body: Self { protocol, order }.to_bytes(), ..record }
            }
            _ => record,
        }
    }
}

impl Protocol {
    /// Reads only the basis of an accepted protocol. Decoding all of it takes a square root for each hidden cell.
    #[must_use]
    pub fn read_basis(record: &Record) -> Option<ProtocolBasis> {
        /// The start of a [`Protocol`].
        #[derive(Decode)]
        #[cbor(array)]
        struct Heading {
            #[n(2)]
            basis: Code<ProtocolBasis>,
        }
        if record.kind_version == OrderedRecount::VERSION {
            return Content::decode_as::<Self>(record).ok()?.basis.known();
        }
        minicbor::decode::<Heading>(&record.body).ok()?.basis.known()
    }
}

pub(super) fn read(record: &Record) -> Result<Content, CodecError> {
    OrderedRecount::from_bytes(&record.body).map(|recount| Content::Protocol(recount.protocol))
}

fn may_be_recount(basis: Code<ProtocolBasis>) -> bool {
    basis == ProtocolBasis::Recount || basis == ProtocolBasis::Transcribed
}

/// A unit's latest protocol under each recount order, by the order's leaf. `None` has the protocol that they replaced.
pub(crate) type Recounts = BTreeMap<Option<u64>, KeptProtocol>;

/// A hand protocol, with what is needed to put it back in force.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct KeptProtocol {
    #[n(0)]
    protocol: ProtocolInForce,
    #[n(1)]
    breaks_hard_relation: bool,
    #[n(2)]
    has_imposed_keys: bool,
}

impl State {
    /// Iterates over the orders to recount `unit` that are in force at `time_ms`, oldest first.
    pub(super) fn recount_orders(&self, unit: UnitId, time_ms: u64) -> impl DoubleEndedIterator<Item = &RecordedAct> {
        in_force(&self.proceedings.acts, time_ms).into_iter().filter(move |act| act.orders_recount(unit))
    }

    /// Returns the latest order to recount `unit` that is in force at `time_ms`.
    #[must_use]
    pub fn recount_order(&self, unit: UnitId, time_ms: u64) -> Option<&RecordedAct> {
        self.recount_orders(unit, time_ms).next_back()
    }

    /// Returns `record` with its order named, if it is an ordered recount and this ledger requires that.
    #[must_use]
    pub fn name_recount_order(&self, record: Record, time_ms: u64) -> Record {
        let Scope::Unit(unit) = record.scope else { return record };
        if record.kind != Kind::Protocol as u16 || !self.has_rules_6() {
            return record;
        }
        match self.recount_order(unit, time_ms) {
            Some(order) => OrderedRecount::attach(order.id, record),
            None => record,
        }
    }

    /// Returns the unit's recounts that are newer than its protocol in force, because their orders were set aside.
    #[must_use]
    pub fn set_aside_recounts(&self, unit: UnitId) -> Vec<&ProtocolInForce> {
        let in_force = self.hand_protocol(unit).map(|protocol| protocol.leaf);
        let kept = self.recounts(unit).into_iter().flat_map(BTreeMap::values).map(|kept| &kept.protocol);
        kept.filter(|protocol| Some(protocol.leaf) > in_force).collect()
    }

    pub(super) fn recounts(&self, unit: UnitId) -> Option<&Recounts> {
        self.details(unit)?.recounts.as_ref()
    }

    /// Checks that a protocol names the unit's recount order exactly if it must, and returns the named order's leaf.
    pub(super) fn check_named_order(
        &self,
        record: &Record,
        basis: ProtocolBasis,
        unit: UnitId,
        time_ms: u64,
    ) -> Result<Option<u64>, Denial> {
        let Some(named) = OrderedRecount::order_of(record) else {
            // A late first protocol is still evidence, although it does not answer the order.
            let is_first = self.hand_protocol(unit).is_none() && self.seal(Stage::Results).is_none();
            let is_exempt = is_first || basis == ProtocolBasis::Machine || !self.enforces(Guard::NamedOrders);
            let is_valid = is_exempt || self.recount_order(unit, time_ms).is_none();
            return if is_valid { Ok(None) } else { Err(RefusalKind::OrderNotNamed.into()) };
        };
        require(may_be_recount(basis.code()), "basis")?;
        let order = self.recount_order(unit, time_ms).filter(|order| order.id == named);
        Ok(Some(order.ok_or(RefusalKind::OrderNotNamed)?.leaf))
    }

    /// Returns whether a protocol of this `basis` would let the members replace a confirmed one without a new order.
    pub(super) fn undoes_confirmation(&self, basis: Code<ProtocolBasis>, unit: UnitId, time_ms: u64) -> bool {
        basis.known().is_some_and(ProtocolBasis::is_by_members)
            && !self.definition.is_protocols_only()
            && self.is_confirmed(unit)
            && !self.awaits_recount(unit, &self.legal_at(time_ms))
    }

    /// Keeps the unit's hand protocol in force under the leaf of the `order` that it names.
    pub(super) fn keep_protocol(&mut self, unit: UnitId, order: Option<u64>) {
        let Some(protocol) = self.hand_protocol(unit).cloned() else { return };
        let details = self.details_mut(unit);
        let has_imposed_keys = details.by_imposed_keys == Some(protocol.id);
        let kept = KeptProtocol { protocol, breaks_hard_relation: details.breaks_hard_relation, has_imposed_keys };
        details.recounts.get_or_insert_default().insert(order, kept);
    }

    /// Puts in force the recount of the latest order that still stands, or else the protocol from before the recounts.
    /// A unit that has neither keeps its protocol.
    pub(super) fn restore_protocol(&mut self, unit: UnitId) {
        let Some(recounts) = self.recounts(unit) else { return };
        // An answered order has taken effect, and so has every act about it, so the time does not matter.
        let answered = self.recount_orders(unit, u64::MAX).rev().find_map(|order| recounts.get(&Some(order.leaf)));
        let Some(kept) = answered.or_else(|| recounts.get(&None)).cloned() else { return };
        let details = self.details_mut(unit);
        details.breaks_hard_relation = kept.breaks_hard_relation;
        details.by_imposed_keys = kept.has_imposed_keys.then_some(kept.protocol.id);
        self.unit_entry(unit).protocols[Basis::Hand as usize] = Some(kept.protocol);
        self.update_blocked(unit);
    }

    /// Undoes the ordered recounts for whose leaves `is_rejected` holds, and returns those leaves. Their orders then
    /// await a recount again. A transcription and a confirmation take two organisations, so such recounts stay.
    ///
    /// Only call this on a copy of the state, or after the Archive seal.
    pub(crate) fn remove_recounts(&mut self, is_rejected: impl Fn(&Self, u64) -> bool) -> Vec<u64> {
        let is_vouched = |recount: &ProtocolInForce| {
            recount.basis == ProtocolBasis::Transcribed
                || self.acts().iter().any(|one| one.act.effect == ActEffect::Confirm { protocol: recount.id })
        };
        let mut rejected = Vec::new();
        for unit in self.definition.units() {
            for (order, KeptProtocol { protocol, .. }) in self.recounts(unit).into_iter().flatten() {
                if order.is_some() && is_rejected(self, protocol.leaf) && !is_vouched(protocol) {
                    rejected.push((unit, *order, protocol.leaf));
                }
            }
        }
        for &(unit, order, leaf) in &rejected {
            self.details_mut(unit).recounts.get_or_insert_default().remove(&order);
            self.unit_entry(unit).protocols[Basis::Hand as usize].take_if(|protocol| protocol.leaf == leaf);
            self.restore_protocol(unit);
        }
        rejected.into_iter().map(|(_, _, leaf)| leaf).collect()
    }
}

impl RecordedAct {
    /// Returns whether this act orders a recount of `unit`.
    #[must_use]
    pub fn orders_recount(&self, unit: UnitId) -> bool {
        self.act.effect == ActEffect::Recount && [Scope::Station(unit.station), Scope::Unit(unit)].contains(&self.scope)
    }
}
