//! The three things that a volunteer can say, and what the staff have done about them. None of it leaves the inbox.

use crate::copies::Event;
use crate::people::People;
use crate::review::SUBMISSION_ID_BYTES_MAX;
use crate::{Election, Inbox, InboxError, Person};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The most signals of one kind from one link.
const SIGNALS_MAX: usize = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SignalKind {
    Arrived,
    /// The commission has refused the volunteer a copy.
    Refused,
    Help,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SignalStatus {
    #[default]
    Delivered,
    Seen,
    Closed,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Signal {
    pub(crate) person: u32,
    /// An identifier that the phone chooses, so that it can safely repeat a request.
    pub(crate) id: String,
    pub(crate) kind: SignalKind,
    /// The volunteer's station, or 0 if that is unknown.
    pub(crate) station: u32,
    pub(crate) at_ms: u64,
    #[serde(skip)]
    pub(crate) status: SignalStatus,
}

impl Signal {
    /// Returns whether `reader` may see and answer this: they cover its station, or have its sender's phone number.
    pub(crate) fn is_for(&self, reader: &Person, people: &People, election: &Election) -> bool {
        let assigned = people.get(self.person).into_iter().flat_map(|sender| &sender.stations);
        assigned.chain([&self.station]).any(|station| reader.covers(*station, election))
    }
}

/// The contact between volunteers and staff.
#[derive(Default)]
pub(crate) struct Signals {
    by_person: BTreeMap<u32, Vec<Signal>>,
    /// The people who have opened their links.
    pub(crate) opened_links: BTreeSet<u32>,
    /// When each station's volunteers were last called.
    pub(crate) called_ms: BTreeMap<u32, u64>,
}

impl Signals {
    pub(crate) fn add(&mut self, signal: Signal) {
        self.by_person.entry(signal.person).or_default().push(signal);
    }

    pub(crate) fn answer(&mut self, person: u32, id: &str, status: SignalStatus) {
        for signal in self.by_person.get_mut(&person).into_iter().flatten().filter(|signal| signal.id == id) {
            signal.status = signal.status.max(status);
        }
    }

    pub(crate) fn sent_by(&self, person: u32) -> &[Signal] {
        self.by_person.get(&person).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Signal> {
        self.by_person.values().flatten()
    }

    /// Returns each volunteer's latest request for help. Those that nobody has seen come first, and then the oldest.
    pub(crate) fn list_help_requests(&self) -> Vec<Signal> {
        let latest = self.by_person.values().filter_map(|own| own.iter().rfind(|one| one.kind == SignalKind::Help));
        let mut requests: Vec<Signal> = latest.cloned().collect();
        requests.sort_by_key(|request| (request.status, request.at_ms));
        requests
    }
}

impl Inbox {
    /// Stores a signal durably. A mistyped station must neither hold up a request for help, nor send the help
    /// elsewhere, so it is stored as unknown.
    pub(crate) fn accept_signal(&self, sender: &Person, mut signal: Signal) -> Result<(), InboxError> {
        if !(1..=SUBMISSION_ID_BYTES_MAX).contains(&signal.id.len()) {
            return Err(InboxError::SubmissionId);
        }
        if self.election().definition().station(signal.station).is_none() {
            signal.station = 0;
        }
        self.write(|transaction| {
            let earlier = transaction.state.signals.sent_by(sender.id);
            if earlier.iter().any(|one| one.id == signal.id) {
                Ok(())
            } else if earlier.iter().filter(|one| one.kind == signal.kind).count() >= SIGNALS_MAX {
                Err(InboxError::TooManySignals)
            } else {
                transaction.record(Event::Signalled(signal))
            }
        })
    }

    pub(crate) fn answer_signal(
        &self,
        by: &Person,
        person: u32,
        id: &str,
        status: SignalStatus,
    ) -> Result<(), InboxError> {
        self.write(|transaction| {
            let state = &transaction.state;
            let mut sent = state.signals.sent_by(person).iter();
            if !sent.any(|signal| signal.id == id && signal.is_for(by, &state.people, self.election())) {
                return Err(InboxError::UnknownPerson { person });
            }
            transaction.record(Event::SignalAnswered { person, id: id.to_owned(), status })
        })
    }

    pub(crate) fn note_opened_link(&self, person: u32) -> Result<(), InboxError> {
        if self.read(|state| state.signals.opened_links.contains(&person))? {
            return Ok(());
        }
        self.write(|transaction| transaction.record(Event::LinkOpened { person }))
    }
}
