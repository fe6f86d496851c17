//! The embargo on counts, and notices of protocols that wait for its end.
//!
//! Up to version 3 of the rules, the embargo ends at one fixed time. From version 4, the definition chooses whether
//! shown counts wait for the last station or only for their own (article 39 of constitutional law No. 68, not confirmed
//! against its current text), and extending the vote extends the embargo.

use super::definition::EmbargoRule;
use super::denial::require;
use super::keys::unit_of;
use super::seals::Stage;
use super::{Context, Decision, accept};
use crate::ids::RecordId;
use crate::record::{Scope, UnitId};
use crate::state::State;
use crate::verdict::Refusal;
use minicbor::{Decode, Encode};

/// The maximum number of protocol notices per unit. There is a limit because the ledger state keeps them all.
pub const NOTICES_MAX: usize = 16;

/// Announces a signed protocol that cannot be submitted until the embargo ends, so that the QR code on the paper copy
/// can lead to a page that says when the protocol will be published. Scope: the unit; signed by the member quorum.
///
/// The protocol's nonce must be random. Otherwise its counts could be guessed from the id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct ProtocolNotice {
    /// The record id of the protocol.
    #[n(0)]
    pub protocol: RecordId,
}

body!(ProtocolNotice, ProtocolNotice);

impl ProtocolNotice {
    /// States that the unit's withheld scanner counts contradict its hand count. It announces no protocol. Notices are
    /// the only records without figures that every station's members may sign together, and only once.
    pub const SCANNER_DIFFERS: Self = Self { protocol: RecordId(*b"tamga: withheld scanner differs.") };

    /// Returns whether two counts of one pile need [that notice](Self::SCANNER_DIFFERS): each has more votes than the
    /// other somewhere. Otherwise they only differ by added ballots, whose number the batches already show.
    #[must_use]
    pub fn is_needed_for(scanned: &[u64], hand: &[u64]) -> bool {
        let pairs = || scanned.iter().zip(hand);
        pairs().any(|(scanned, hand)| scanned > hand) && pairs().any(|(scanned, hand)| scanned < hand)
    }
}

impl State {
    /// Returns the time from which counts about `scope` may be published, under the acts in force at `time_ms`.
    ///
    /// Counts for a constituency or the whole election, such as totals of hidden cells, are always embargoed until the
    /// last station has closed.
    #[must_use]
    pub fn embargo_end_ms(&self, scope: Scope, time_ms: u64) -> u64 {
        let Some(election) = &self.election else { return u64::MAX };
        if !self.has_rules_4() {
            return election.embargo_ms;
        }
        let waits_for_own_station = self.definition.choices().embargo == EmbargoRule::OwnStation;
        let station = scope.station().and_then(|number| self.definition.station(number));
        match station.filter(|_| waits_for_own_station) {
            Some(station) => station.closes_ms.max(self.extended_until_ms(Some(station.number), time_ms)),
            None => election.embargo_ms.max(self.last_closing_hour_ms(time_ms)),
        }
    }

    /// Returns whether counts about `scope` are still under embargo at `time_ms`.
    #[must_use]
    pub fn is_embargoed(&self, scope: Scope, time_ms: u64) -> bool {
        time_ms < self.embargo_end_ms(scope, time_ms)
    }

    /// Returns the announced protocols in order of unit, each with its record id and the leaf of its notice.
    pub fn protocol_notices(&self) -> impl Iterator<Item = (UnitId, RecordId, u64)> + '_ {
        let units = self.stations.unit_register.iter().flat_map(|register| &register.units);
        let all =
            units.flat_map(|(unit, details)| details.notices.iter().map(|(protocol, leaf)| (*unit, *protocol, *leaf)));
        all.filter(|(_, protocol, _)| *protocol != ProtocolNotice::SCANNER_DIFFERS.protocol)
    }

    /// Returns the latest closing time of any station, including any extension of voting hours.
    pub(super) fn last_closing_hour_ms(&self, time_ms: u64) -> u64 {
        self.definition.last_closing_ms().max(self.extended_until_ms(None, time_ms))
    }

    /// Returns the latest closing time to which an act has extended voting at `station`, or 0 if there is no extension.
    /// If `station` is `None`, all stations are considered.
    ///
    /// Extensions no longer count after the Voting seal. Nobody can vote then, so they would only delay the result.
    fn extended_until_ms(&self, station: Option<u32>, time_ms: u64) -> u64 {
        if self.proceedings.seals.contains_key(&Stage::Voting) {
            return 0;
        }
        let extensions = self.legal_at(time_ms).extended_until_ms.into_iter();
        let relevant = extensions.filter(|(unit, _)| station.is_none_or(|station| unit.station == station));
        relevant.map(|(_, until_ms)| until_ms).max().unwrap_or(0)
    }
}

pub(super) fn decide_notice(state: &State, notice: &ProtocolNotice, &Context { record, .. }: &Context<'_>) -> Decision {
    state.check_member_quorum(record)?;
    let unit = unit_of(record)?;
    let earlier = state.details(unit).map_or(&[][..], |details| &details.notices);
    let protocol = notice.protocol;
    require(earlier.iter().all(|(announced, _)| *announced != protocol), "protocol")?;
    if earlier.len() >= NOTICES_MAX {
        return Err(Refusal::TooManyActs.into());
    }
    accept(Vec::new(), move |state, leaf| state.details_mut(unit).notices.push((protocol, leaf)))
}
