//! The stations whose volunteers should be called.

use crate::copies::Event;
use crate::election::Defect;
use crate::inbox::State;
use crate::ledger::LedgerView;
use crate::signals::SignalKind;
use crate::{Election, Inbox, InboxError, Person, Role, SetAsideReason};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::record::UnitId;

/// A signal from longer than this before its station opens is a rehearsal.
const EARLY_ARRIVAL_MS: u64 = 4 * 3_600_000;
pub(crate) const NOTE_CHARS_MAX: usize = 200;

/// The reason for a call. The most urgent comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CallReason {
    Refused,
    Defect(Defect),
    Conflict,
    SetAside(SetAsideReason),
    Silent,
    Arrived,
}

/// A protocol that the count lacks, with the people who can get it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) station: u32,
    pub(crate) unit: u32,
    pub(crate) is_sampled: bool,
    pub(crate) reason: CallReason,
    pub(crate) people: BTreeSet<u32>,
    pub(crate) called_ms: Option<u64>,
}

impl Inbox {
    /// Lists the missing protocols that are in the sample or that somebody can be asked for. The sample comes first,
    /// and stations that have been called come after the others. A partner's copy takes a station off the list.
    pub(crate) fn list_calls(&self) -> Result<Vec<Call>, InboxError> {
        let election = self.election();
        let view = LedgerView::read(self);
        self.read(|state| {
            let mut volunteers: BTreeMap<u32, BTreeSet<u32>> = BTreeMap::new();
            for person in state.people.all().iter().filter(|one| one.role == Role::Volunteer) {
                for station in &person.stations {
                    volunteers.entry(*station).or_default().insert(person.id);
                }
            }
            let mut signals = BTreeSet::new();
            for signal in state.signals.all() {
                if signal.at_ms >= election.opens_ms(signal.station).saturating_sub(EARLY_ARRIVAL_MS) {
                    signals.insert((signal.station, signal.kind));
                    volunteers.entry(signal.station).or_default().insert(signal.person);
                }
            }
            let mut calls = Vec::new();
            for id @ UnitId { station, unit } in election.definition().units() {
                let Some(reason) = find_reason(state, election, &view, &signals, id) else { continue };
                let mut people = volunteers.get(&station).cloned().unwrap_or_default();
                people.extend(state.copies.for_unit(station, unit).map(|copy| copy.volunteer));
                people.retain(|person| state.people.require_active(*person).is_ok());
                let is_sampled = state.is_sampled(station);
                if is_sampled || !people.is_empty() {
                    let called_ms = state.signals.called_ms.get(&station).copied();
                    calls.push(Call { station, unit, is_sampled, reason, people, called_ms });
                }
            }
            calls.sort_by_key(|call| (call.called_ms, !call.is_sampled, call.reason));
            calls
        })
    }

    /// Notes that a station's volunteers have been called. `note` replaces the station's note.
    pub(crate) fn record_call(&self, by: &Person, station: u32, note: Option<&str>) -> Result<(), InboxError> {
        if self.election().definition().station(station).is_none() || !by.covers(station, self.election()) {
            return Err(InboxError::UnknownStation { station: self.election().definition().station_code(station) });
        }
        if note.is_some_and(|note| note.chars().count() > NOTE_CHARS_MAX) {
            return Err(InboxError::NoteTooLong);
        }
        self.write(|transaction| {
            if let Some(note) = note {
                transaction.state.people.all().iter().try_for_each(|reader| self.write_note(reader, station, note))?;
            }
            transaction.record(Event::Called { station, at_ms: self.now_ms() })
        })
    }
}

fn find_reason(
    state: &State,
    election: &Election,
    view: &LedgerView,
    signals: &BTreeSet<(u32, SignalKind)>,
    UnitId { station, unit }: UnitId,
) -> Option<CallReason> {
    let copies = state.copies.for_unit(station, unit);
    let mut standing = copies.clone().filter(|copy| copy.set_aside.is_none());
    if view.disputed.contains(&station) {
        return Some(CallReason::Conflict);
    }
    if view.from_partners.contains(&station) {
        return None;
    }
    if let Some(used) = state.copies.in_use(station, unit) {
        return view.find_defect(election, station, used.figures()?).map(CallReason::Defect);
    }
    if standing.clone().next().is_some() {
        return standing.any(|copy| copy.figures().is_some()).then_some(CallReason::Conflict);
    }
    Some(match copies.max_by_key(|copy| copy.id).and_then(|copy| copy.set_aside) {
        _ if signals.contains(&(station, SignalKind::Refused)) => CallReason::Refused,
        Some((_, reason)) => CallReason::SetAside(reason),
        None if signals.contains(&(station, SignalKind::Arrived)) => CallReason::Arrived,
        None if election.definition().is_spare(station) => return None,
        None => CallReason::Silent,
    })
}
