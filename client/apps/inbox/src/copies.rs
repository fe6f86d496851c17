//! The copies of protocols and their statuses, as they follow from the journal's events. This module does no I/O.
//!
//! A figure is confirmed when two people have read it the same way. The volunteer is usually the first of them.

use crate::signals::{Signal, SignalStatus};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::ids::Digest;

/// A copy of a protocol, as a phone sends it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Submission {
    /// An identifier that the phone chooses, so that it can safely repeat an upload.
    pub id: String,
    pub station: u32,
    pub unit: u32,
    /// All the protocol's figures, or none. Without them, two typists type the copy.
    pub figures: Vec<u32>,
    pub images: Vec<Digest>,
}

/// The reason that a copy is not used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SetAsideReason {
    Unreadable,
    NotAProtocol,
    /// The coordinator has rejected the copy, usually in favour of another.
    Superseded,
}

/// A copy's place in the inbox's work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CopyStatus {
    /// The copy needs a blind entry.
    Typing,
    /// The entries differ, and another person must read the differing figures.
    Disputed,
    /// This is the copy that the inbox uses for its unit.
    Confirmed,
    /// The unit has a confirmed copy with the same figures.
    Repeat,
    /// The unit has confirmed copies with different figures. None is used until the coordinator decides.
    Conflict,
    SetAside(SetAsideReason),
    /// The copy was made before its station opened, and has been typed for practice. It never counts.
    Rehearsal,
}

/// One person's reading of a protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) by: u32,
    pub(crate) figures: Vec<u32>,
}

/// A line of the journal. People appear only as the numbers of their links.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Event {
    /// A copy has arrived. Copies are numbered from 1, in the order of these events.
    Received {
        volunteer: u32,
        at_ms: u64,
        layout: String,
        submission: Submission,
    },
    Changed {
        copy: u32,
        change: Change,
    },
    SampleDrawn {
        at_ms: u64,
        stations: Vec<u32>,
    },
    /// The unmasked originals of the masked photographs have been erased.
    OriginalsErased,
    /// Tells the other processes to read the list of links again.
    PeopleChanged,
    /// The unused photographs and all times are erased, and the journal's file is about to be replaced.
    Erased,
    /// Takes the place of an event that was erased.
    Blank,
    LinkOpened {
        person: u32,
    },
    Signalled(Signal),
    SignalAnswered {
        person: u32,
        id: String,
        status: SignalStatus,
    },
    Called {
        station: u32,
        at_ms: u64,
    },
    /// A coordinator has decided about a record of the organisation that this inbox did not file.
    RecordDecided {
        ledger: String,
        leaf: u64,
        is_withdrawn: bool,
    },
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Change {
    Typed {
        by: u32,
        figures: Vec<u32>,
    },
    /// The photograph shows another unit. The entries are dropped if that unit's figures mean something else.
    Moved {
        by: u32,
        station: u32,
        unit: u32,
        layout: String,
    },
    Masked {
        by: u32,
        old: Digest,
        new: Digest,
    },
    SetAside {
        by: u32,
        reason: SetAsideReason,
    },
    /// A copy that was set aside is used again.
    Restored {
        by: u32,
    },
    /// The typists' work is undone.
    Reset {
        by: u32,
    },
    /// A person has seen the whole of each current photograph, and found no face or name.
    Checked {
        by: u32,
    },
    /// Another machine holds the figures and the photographs, so the phone may drop them.
    Secured,
    Frozen,
    Filed {
        ledger: String,
        record: String,
    },
    /// A later record of the organisation has withdrawn or replaced the one in which the copy was filed.
    Withdrawn {
        ledger: String,
    },
}

/// A copy of a protocol, with the work that has been done on it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProtocolCopy {
    pub id: u32,
    pub volunteer: u32,
    pub station: u32,
    pub unit: u32,
    /// The photographs, with their masks.
    pub images: Vec<Digest>,
    /// Whether filing has begun, after which the figures and the unit never change.
    pub is_frozen: bool,
    /// The record in which the copy was filed, for each ledger.
    pub filed: BTreeMap<String, String>,
    /// The ledgers among [`filed`](Self::filed) that no longer count the copy.
    pub(crate) withdrawn: BTreeSet<String>,
    /// Whether the copy was made before its station opened.
    pub is_rehearsal: bool,
    pub(crate) is_secured: bool,
    /// The people who have checked the current photographs.
    pub(crate) checked_by: BTreeSet<u32>,
    /// The number of masks since filing began. Each one retires the photographs that were filed before it.
    pub(crate) late_masks: u32,
    /// The time of arrival, or 0 once it is erased.
    pub(crate) received_ms: u64,
    /// The submission, whose images are the unmasked originals until those are erased.
    pub(crate) sent: Submission,
    sent_layout: String,
    layout: String,
    pub(crate) entries: Vec<Entry>,
    confirmed: Option<Vec<u32>>,
    pub(crate) moved_by: Option<u32>,
    pub(crate) masked_by: BTreeSet<u32>,
    /// The person who set the copy aside, and their reason.
    pub(crate) set_aside: Option<(u32, SetAsideReason)>,
    /// Counts the decisions about the copy, so that a page which was opened before one of them cannot overrule it.
    pub(crate) revision: u32,
}

impl ProtocolCopy {
    fn new(id: u32, volunteer: u32, received_ms: u64, layout: String, sent: Submission) -> Self {
        let first = Entry { by: volunteer, figures: sent.figures.clone() };
        Self {
            id,
            volunteer,
            station: sent.station,
            unit: sent.unit,
            images: sent.images.clone(),
            is_frozen: false,
            filed: BTreeMap::new(),
            withdrawn: BTreeSet::new(),
            is_rehearsal: false,
            is_secured: false,
            checked_by: BTreeSet::new(),
            late_masks: 0,
            received_ms,
            entries: if first.figures.is_empty() { Vec::new() } else { vec![first] },
            sent,
            sent_layout: layout.clone(),
            layout,
            confirmed: None,
            moved_by: None,
            masked_by: BTreeSet::new(),
            set_aside: None,
            revision: 0,
        }
    }

    /// Returns the figures, once all of them are confirmed.
    #[must_use]
    pub fn figures(&self) -> Option<&[u32]> {
        self.confirmed.as_deref()
    }

    #[must_use]
    pub fn first_entry(&self) -> Option<&[u32]> {
        self.entries.first().map(|entry| entry.figures.as_slice())
    }

    /// Returns whether two people have checked the photographs, which may then be published.
    #[must_use]
    pub fn is_cleared(&self) -> bool {
        self.checked_by.len() >= 2
    }

    /// Returns each person's reading of one figure.
    pub(crate) fn readings(&self, index: usize) -> Vec<u32> {
        self.entries.iter().filter_map(|entry| entry.figures.get(index).copied()).collect()
    }

    /// Returns the first value that two people have read for a figure.
    pub(crate) fn agreed_figure(&self, index: usize) -> Option<u32> {
        let readings = self.readings(index);
        (1..readings.len()).find(|later| readings[..*later].contains(&readings[*later])).map(|later| readings[later])
    }

    /// Returns whether a person may add an entry. Whoever moved the copy may not confirm the volunteer's entry, so
    /// that a second person always reads the station's number.
    pub(crate) fn accepts_typist(&self, person: u32) -> bool {
        let has_only_volunteer = matches!(&self.entries[..], [only] if only.by == self.volunteer);
        let would_confirm_move = self.moved_by == Some(person) && has_only_volunteer;
        !would_confirm_move && self.entries.iter().all(|entry| entry.by != person)
    }

    fn apply(&mut self, change: Change) {
        // Masking, checking and filing leave an open form valid.
        self.revision += u32::from(!matches!(
            change,
            Change::Masked { .. }
                | Change::Checked { .. }
                | Change::Frozen
                | Change::Filed { .. }
                | Change::Withdrawn { .. }
                | Change::Secured
        ));
        match change {
            Change::Typed { by, figures } => {
                let count = figures.len();
                self.entries.push(Entry { by, figures });
                self.confirmed = (0..count).map(|index| self.agreed_figure(index)).collect();
            }
            Change::Moved { by, station, unit, layout } => {
                // The typists' entries vouch for the old station, so at most the volunteer's is kept.
                let volunteer = self.volunteer;
                let is_same_layout = layout == self.layout;
                self.entries.retain(|entry| is_same_layout && entry.by == volunteer);
                self.station = station;
                self.unit = unit;
                self.layout = layout;
                self.moved_by = Some(by);
            }
            Change::Masked { by, old, new } => {
                self.masked_by.insert(by);
                self.checked_by.clear();
                self.late_masks += u32::from(self.is_frozen);
                self.images.iter_mut().filter(|image| **image == old).for_each(|image| *image = new);
            }
            Change::SetAside { by, reason } => self.set_aside = Some((by, reason)),
            Change::Restored { .. } => self.set_aside = None,
            Change::Reset { .. } => {
                let sent = self.sent.clone();
                let fresh = Self::new(self.id, self.volunteer, self.received_ms, self.sent_layout.clone(), sent);
                *self = Self { revision: self.revision, is_rehearsal: self.is_rehearsal, ..fresh };
            }
            Change::Checked { by } => _ = self.checked_by.insert(by),
            Change::Secured => self.is_secured = true,
            Change::Frozen => self.is_frozen = true,
            Change::Filed { ledger, record } => {
                self.withdrawn.remove(&ledger);
                self.filed.insert(ledger, record);
            }
            Change::Withdrawn { ledger } => _ = self.withdrawn.insert(ledger),
        }
    }
}

/// All the copies in an inbox.
#[derive(Debug, Default)]
pub(crate) struct Copies {
    all: Vec<ProtocolCopy>,
    /// The copies' numbers, by station and unit.
    by_unit: BTreeMap<(u32, u32), Vec<u32>>,
    /// The copies' numbers, by volunteer and by the phone's identifier.
    by_volunteer: BTreeMap<u32, BTreeMap<String, u32>>,
}

impl Copies {
    /// Adds a copy, and returns its number.
    pub(crate) fn add(
        &mut self,
        volunteer: u32,
        at_ms: u64,
        layout: String,
        submission: Submission,
        is_rehearsal: bool,
    ) -> u32 {
        let id = self.all.len() as u32 + 1;
        self.by_unit.entry((submission.station, submission.unit)).or_default().push(id);
        self.by_volunteer.entry(volunteer).or_default().insert(submission.id.clone(), id);
        self.all.push(ProtocolCopy { is_rehearsal, ..ProtocolCopy::new(id, volunteer, at_ms, layout, submission) });
        id
    }

    /// Changes a copy. Returns `None` if there is no such copy.
    pub(crate) fn change(&mut self, id: u32, change: Change) -> Option<()> {
        let copy = self.all.get_mut(id.checked_sub(1)? as usize)?;
        self.by_unit.entry((copy.station, copy.unit)).or_default().retain(|other| *other != id);
        copy.apply(change);
        self.by_unit.entry((copy.station, copy.unit)).or_default().push(id);
        Some(())
    }

    pub(crate) fn forget_originals(&mut self) {
        self.all.iter_mut().for_each(|copy| copy.sent.images.clone_from(&copy.images));
    }

    /// Forgets when each copy arrived, and the photographs of the copies that the count does not need.
    pub(crate) fn forget_unused(&mut self) {
        let statuses: Vec<CopyStatus> = self.all.iter().map(|copy| self.status(copy)).collect();
        for (copy, status) in self.all.iter_mut().zip(statuses) {
            copy.received_ms = 0;
            if copy.is_rehearsal || matches!(status, CopyStatus::Repeat | CopyStatus::SetAside(_)) {
                copy.images.clear();
            }
        }
        self.forget_originals();
    }

    /// Returns whether a copy is in use, and its photographs still wait for somebody's check.
    pub(crate) fn needs_check(&self, copy: &ProtocolCopy) -> bool {
        !copy.is_cleared() && !copy.images.is_empty() && self.status(copy) == CopyStatus::Confirmed
    }

    pub(crate) fn all(&self) -> &[ProtocolCopy] {
        &self.all
    }

    pub(crate) fn get(&self, id: u32) -> Option<&ProtocolCopy> {
        self.all.get(id.checked_sub(1)? as usize)
    }

    pub(crate) fn find_submission(&self, volunteer: u32, submission: &str) -> Option<u32> {
        self.by_volunteer.get(&volunteer)?.get(submission).copied()
    }

    pub(crate) fn sent_by(&self, volunteer: u32) -> impl Iterator<Item = &ProtocolCopy> {
        self.by_volunteer.get(&volunteer).into_iter().flat_map(BTreeMap::values).filter_map(|id| self.get(*id))
    }

    /// Returns a unit's copies, without the rehearsals.
    pub(crate) fn for_unit(&self, station: u32, unit: u32) -> impl Iterator<Item = &ProtocolCopy> + Clone {
        self.by_unit
            .get(&(station, unit))
            .into_iter()
            .flatten()
            .filter_map(|id| self.get(*id))
            .filter(|copy| !copy.is_rehearsal)
    }

    /// Returns the copy that is used for a unit. Among equal copies, one that is being filed stays in use.
    pub(crate) fn in_use(&self, station: u32, unit: u32) -> Option<&ProtocolCopy> {
        let mut confirmed = self.confirmed_for(station, unit);
        let first = confirmed.clone().min_by_key(|copy| (!copy.is_frozen, copy.id))?;
        confirmed.all(|copy| copy.confirmed == first.confirmed).then_some(first)
    }

    fn confirmed_for(&self, station: u32, unit: u32) -> impl Iterator<Item = &ProtocolCopy> + Clone {
        self.for_unit(station, unit).filter(|copy| copy.set_aside.is_none() && copy.confirmed.is_some())
    }

    pub(crate) fn status(&self, copy: &ProtocolCopy) -> CopyStatus {
        if let Some((_, reason)) = copy.set_aside {
            return CopyStatus::SetAside(reason);
        }
        if copy.is_rehearsal && copy.confirmed.is_some() {
            return CopyStatus::Rehearsal;
        }
        if copy.confirmed.is_some() {
            return match self.in_use(copy.station, copy.unit) {
                Some(used) if used.id == copy.id => CopyStatus::Confirmed,
                Some(_) => CopyStatus::Repeat,
                None => CopyStatus::Conflict,
            };
        }
        if copy.entries.len() > 1 {
            return CopyStatus::Disputed;
        }
        let is_repeat = self.confirmed_for(copy.station, copy.unit).any(|other| other.figures() == copy.first_entry());
        if is_repeat { CopyStatus::Repeat } else { CopyStatus::Typing }
    }
}
