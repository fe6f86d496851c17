//! A copy's way through the inbox: it is accepted, masked, typed again, and handed over for filing.

use crate::copies::{Change, Copies, Event};
use crate::inbox::State;
use crate::{CopyStatus, Inbox, InboxError, ProtocolCopy, Role, SetAsideReason, Submission};
use std::collections::BTreeSet;
use tamga_ledger::ids::Digest;
use tamga_ledger::record::UnitId;

/// The maximum number of photographs in one copy.
pub(crate) const IMAGES_MAX: usize = 4;
/// The maximum number of copies from one link, which limits the harm that a leaked link can do.
pub(crate) const COPIES_PER_LINK_MAX: usize = 200;
pub(crate) const SUBMISSION_ID_BYTES_MAX: usize = 64;
/// How long a copy is kept from the other typists after it was given to one.
const ASSIGNMENT_MS: u64 = 10 * 60_000;

impl Inbox {
    /// Stores a copy durably, and returns its number. Repeating a submission's id returns the same number.
    ///
    /// Figures that violate the form's control relations are accepted, because the paper itself may be wrong.
    pub fn accept(&self, person: u32, submission: Submission) -> Result<u32, InboxError> {
        self.accept_aged(person, submission, 0)
    }

    /// Accepts a copy that has been on the phone for `age_ms`. A trial stays a rehearsal, however late it arrives.
    pub(crate) fn accept_aged(&self, person: u32, submission: Submission, age_ms: u64) -> Result<u32, InboxError> {
        let made_ms = self.now_ms().saturating_sub(age_ms);
        let at_ms = if made_ms < self.election().opens_ms(submission.station) { made_ms } else { self.now_ms() };
        self.write(|transaction| {
            if let Some(copy) = self.check_against(transaction.state, person, &submission)? {
                return Ok(copy);
            }
            submission.images.iter().try_for_each(|image| self.require_image(image))?;
            let layout = self.election().fingerprint_layout(submission.station);
            transaction.record(Event::Received { volunteer: person, at_ms, layout, submission })?;
            Ok(transaction.state.copies.all().len() as u32)
        })
    }

    fn check_against(&self, state: &State, person: u32, submission: &Submission) -> Result<Option<u32>, InboxError> {
        let Submission { id, station, unit, figures, images } = submission;
        state.people.require_active(person)?;
        if let Some(copy) = state.copies.find_submission(person, id) {
            return Ok(Some(copy));
        }
        self.election().check_unit(*station, *unit)?;
        if !(1..=SUBMISSION_ID_BYTES_MAX).contains(&id.len()) {
            Err(InboxError::SubmissionId)
        } else if !figures.is_empty() && figures.len() != self.election().count_figures(*station) {
            Err(InboxError::Figures)
        } else if !(1..=IMAGES_MAX).contains(&images.len()) || BTreeSet::from_iter(images).len() < images.len() {
            Err(InboxError::ImageCount { max: IMAGES_MAX })
        } else if state.copies.sent_by(person).count() >= COPIES_PER_LINK_MAX {
            Err(InboxError::TooManyCopies)
        } else {
            Ok(None)
        }
    }

    pub fn copy(&self, id: u32) -> Result<ProtocolCopy, InboxError> {
        self.copy_with_status(id).map(|(copy, _)| copy)
    }

    pub(crate) fn copy_with_status(&self, id: u32) -> Result<(ProtocolCopy, CopyStatus), InboxError> {
        let found = self.read(|state| state.copies.get(id).map(|copy| with_status(&state.copies, copy)))?;
        found.ok_or(InboxError::UnknownCopy { copy: id })
    }

    /// Returns all copies, in the order of their arrival.
    pub fn copies(&self) -> Result<Vec<(ProtocolCopy, CopyStatus)>, InboxError> {
        self.read(|state| state.copies.all().iter().map(|copy| with_status(&state.copies, copy)).collect())
    }

    /// Returns one volunteer's copies, in the order of their arrival. All of them are durable.
    pub(crate) fn copies_from(&self, person: u32) -> Result<Vec<(ProtocolCopy, CopyStatus)>, InboxError> {
        let mut copies: Vec<_> =
            self.read(|state| state.copies.sent_by(person).map(|copy| with_status(&state.copies, copy)).collect())?;
        self.journal().sync(self.disk())?;
        copies.sort_by_key(|(copy, _)| copy.id);
        Ok(copies)
    }

    /// Replaces a photograph with its masked version, which must be stored already. Two people must then check the
    /// photographs again.
    pub(crate) fn replace_image(&self, by: u32, copy: u32, old: Digest, masked: Digest) -> Result<(), InboxError> {
        self.write(|transaction| {
            let current = transaction.state.copies.get(copy).ok_or(InboxError::UnknownCopy { copy })?;
            let is_done = current.images.contains(&masked) && (old == masked || !current.images.contains(&old));
            if is_done {
                return Ok(());
            }
            if !may_mask(transaction.state, by, current) || !current.images.contains(&old) {
                return Err(InboxError::Outdated);
            }
            if current.images.contains(&masked) {
                return Err(InboxError::ImageCount { max: IMAGES_MAX });
            }
            self.require_image(&masked)?;
            transaction.change(copy, Change::Masked { by, old, new: masked })
        })
    }

    /// Returns a copy that a person may open for masking.
    pub(crate) fn copy_to_mask(&self, by: u32, id: u32) -> Result<ProtocolCopy, InboxError> {
        let copy = self.copy(id)?;
        self.read(|state| may_mask(state, by, &copy))?.then_some(copy).ok_or(InboxError::Outdated)
    }

    /// Notes that a person has seen the whole of each photograph in `seen`, and found no face or name.
    pub fn check_images(&self, by: u32, seen: &ProtocolCopy) -> Result<(), InboxError> {
        self.write(|transaction| {
            let current = transaction.state.copies.get(seen.id).filter(|current| current.images == seen.images);
            if current.ok_or(InboxError::Outdated)?.checked_by.contains(&by) {
                return Ok(());
            }
            transaction.state.assignments.remove(&by);
            transaction.change(seen.id, Change::Checked { by })
        })
    }

    /// Chooses the copy that a typist should type. Rehearsals leave the queue when their station opens.
    pub(crate) fn assign_copy(&self, typist: u32) -> Result<Option<u32>, InboxError> {
        self.assign(typist, |copies, copy| {
            let is_obsolete = copy.is_rehearsal && self.now_ms() >= self.election().opens_ms(copy.station);
            needs_entry(copies.status(copy)) && copy.accepts_typist(typist) && !is_obsolete && !copy.images.is_empty()
        })
    }

    /// Chooses the copy whose photographs a typist should check.
    pub(crate) fn assign_check(&self, typist: u32) -> Result<Option<u32>, InboxError> {
        self.assign(typist, |copies, copy| copies.needs_check(copy) && !copy.checked_by.contains(&typist))
    }

    /// Chooses a copy, and keeps it from the other typists for a while. The sample comes first, and then the oldest.
    fn assign(&self, typist: u32, is_open: impl Fn(&Copies, &ProtocolCopy) -> bool) -> Result<Option<u32>, InboxError> {
        let now_ms = self.now_ms();
        self.read(|state| {
            let own = state.assignments.remove(&typist).map(|(copy, _)| copy);
            state.assignments.retain(|_, (_, since_ms)| now_ms.abs_diff(*since_ms) < ASSIGNMENT_MS);
            let taken: BTreeSet<u32> = state.assignments.values().map(|(copy, _)| *copy).collect();
            let open =
                state.copies.all().iter().filter(|copy| is_open(&state.copies, copy) && !taken.contains(&copy.id));
            let next = open.min_by_key(|copy| (Some(copy.id) != own, !state.is_sampled(copy.station), copy.id))?.id;
            state.assignments.insert(typist, (next, now_ms));
            Some(next)
        })
    }

    /// Adds a typist's reading of a copy. In a dispute, figures on which two people already agree are ignored.
    pub fn type_copy(&self, by: u32, copy: &ProtocolCopy, figures: Vec<u32>) -> Result<(), InboxError> {
        self.decide(copy, |current, _| {
            if current.figures().is_some() || current.set_aside.is_some() {
                Err(InboxError::Outdated)
            } else if !current.accepts_typist(by) {
                Err(InboxError::SameTypist)
            } else if figures.len() != self.election().count_figures(current.station) {
                Err(InboxError::Figures)
            } else {
                Ok(Change::Typed { by, figures })
            }
        })
    }

    /// Moves an unconfirmed copy to the unit that its photograph shows.
    pub fn move_copy(&self, by: u32, copy: &ProtocolCopy, station: u32, unit: u32) -> Result<(), InboxError> {
        self.election().check_unit(station, unit)?;
        let layout = self.election().fingerprint_layout(station);
        self.decide(copy, |_, status| {
            needs_entry(status).then_some(Change::Moved { by, station, unit, layout }).ok_or(InboxError::Outdated)
        })
    }

    /// Takes a copy out of use. The next filing pass withdraws it, and takes its photographs down.
    pub(crate) fn set_aside(&self, by: u32, copy: &ProtocolCopy, reason: SetAsideReason) -> Result<(), InboxError> {
        self.decide(copy, |_, _| Ok(Change::SetAside { by, reason }))
    }

    /// Restores a copy that was set aside. For any other copy, undoes the typists' entries, moves and masks.
    pub(crate) fn reopen(&self, by: u32, copy: &ProtocolCopy) -> Result<(), InboxError> {
        self.decide(copy, |current, _| match current.set_aside {
            _ if current.images.is_empty() => Err(InboxError::MissingImage),
            Some(_) => Ok(Change::Restored { by }),
            None if current.is_frozen => Err(InboxError::Outdated),
            None => Ok(Change::Reset { by }),
        })
    }

    /// Records a decision about a copy, unless somebody has made another since `seen` was read.
    fn decide(
        &self,
        seen: &ProtocolCopy,
        decide: impl FnOnce(&ProtocolCopy, CopyStatus) -> Result<Change, InboxError>,
    ) -> Result<(), InboxError> {
        self.write(|transaction| {
            let copies = &transaction.state.copies;
            let current = copies.get(seen.id).filter(|current| current.revision == seen.revision);
            let current = current.ok_or(InboxError::Outdated)?;
            let change = decide(current, copies.status(current))?;
            transaction.state.assignments.retain(|_, (copy, _)| *copy != seen.id);
            transaction.change(seen.id, change)
        })
    }

    /// Returns the copy that is in use for each unit. All of them are durable.
    pub(crate) fn list_confirmed(&self) -> Result<Vec<ProtocolCopy>, InboxError> {
        let confirmed = self.read(|state| {
            let all = state.copies.all().iter();
            all.filter(|copy| state.copies.status(copy) == CopyStatus::Confirmed).cloned().collect()
        })?;
        self.journal().sync(self.disk())?;
        Ok(confirmed)
    }

    /// Ends the retyping of copies that are about to be filed. Returns those that are still in use.
    pub(crate) fn freeze(&self, copies: &[u32]) -> Result<Vec<ProtocolCopy>, InboxError> {
        self.write(|transaction| {
            let mut frozen = Vec::new();
            for id in copies {
                let all = &transaction.state.copies;
                let Some(copy) = all.get(*id).filter(|copy| all.status(copy) == CopyStatus::Confirmed) else {
                    continue;
                };
                if !copy.is_frozen {
                    transaction.change(*id, Change::Frozen)?;
                }
                frozen.extend(transaction.state.copies.get(*id).cloned());
            }
            Ok(frozen)
        })
    }

    pub(crate) fn mark_secured(&self, copies: &[u32]) -> Result<(), InboxError> {
        self.write(|transaction| copies.iter().try_for_each(|copy| transaction.change(*copy, Change::Secured)))
    }

    /// Notes that a ledger no longer counts the other copies of some units. `in_force` has the copy that it counts for
    /// each of those units, if there is one.
    pub(crate) fn mark_withdrawn(&self, ledger: &str, in_force: &[(UnitId, Option<u32>)]) -> Result<(), InboxError> {
        self.write(|transaction| {
            let mut outdated = Vec::new();
            for (unit, counted) in in_force {
                let copies = transaction.state.copies.for_unit(unit.station, unit.unit);
                let filed = copies.filter(|copy| copy.filed.contains_key(ledger) && !copy.withdrawn.contains(ledger));
                outdated.extend(filed.map(|copy| copy.id).filter(|id| Some(*id) != *counted));
            }
            outdated
                .into_iter()
                .try_for_each(|id| transaction.change(id, Change::Withdrawn { ledger: ledger.to_owned() }))
        })
    }

    /// Notes the record in which each copy was filed on a ledger.
    pub(crate) fn mark_filed(&self, ledger: &str, copies: &[(u32, String)]) -> Result<(), InboxError> {
        self.write(|transaction| {
            copies.iter().try_for_each(|(copy, record)| {
                transaction.change(*copy, Change::Filed { ledger: ledger.to_owned(), record: record.clone() })
            })
        })
    }
}

pub(crate) const fn needs_entry(status: CopyStatus) -> bool {
    matches!(status, CopyStatus::Typing | CopyStatus::Disputed)
}

/// A typist masks only what waits for an entry or a check. Otherwise one typist could take down every published
/// photograph, or look through those that nobody will ever mask.
fn may_mask(state: &State, by: u32, copy: &ProtocolCopy) -> bool {
    let is_coordinator = state.people.get(by).is_some_and(|one| one.role == Role::Coordinator);
    is_coordinator || needs_entry(state.copies.status(copy)) || state.copies.needs_check(copy)
}

fn with_status(copies: &Copies, copy: &ProtocolCopy) -> (ProtocolCopy, CopyStatus) {
    (copy.clone(), copies.status(copy))
}
