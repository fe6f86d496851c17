//! One pass that brings the ledger up to date with the inbox's confirmed copies.
//!
//! A pass compares what the ledger should hold with the journal and the audited state, so it can stop at any point:
//!
//! | it stops after | the next pass |
//! |---|---|
//! | freezing copies | signs them |
//! | saving the journal | sends the same bytes, unless the copy has changed since |
//! | sending | finds the record in the ledger, or sends it again; a node never records it twice |
//! | publication | uploads the photograph, which is safe to repeat |

mod takedown;
mod unknown;

use super::journal::{FilingJournal, JournalEntry, SignedRecord};
use super::matching::{BallotMatcher, has_form};
use super::report::{FilingReport, Notices, REPORT_FILE};
use super::session::{LedgerSession, sign};
use super::view::{LedgerView, UnknownRecord};
use super::{FilingError, ledger_file};
use crate::{CopyStatus, Inbox, InboxError, ProtocolCopy};
use std::collections::BTreeMap;
use tamga_author::author::time_in_words;
use tamga_device::DeviceError;
use tamga_device::documents::{DocumentQueue, QueueLayout, UploadError};
use tamga_keys::Key;
use tamga_ledger::codec;
use tamga_ledger::documents::{Document, MediaType, NewPage, Page, digest_file};
use tamga_ledger::ids::{Digest, Maybe};
use tamga_ledger::kinds::{Basis, Countersign};
use tamga_ledger::parallel::{self, SampleStatus, sample_status, withdrawn_copy};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::verdict::Verdict;
use tamga_words::{Language, say};

/// Files every confirmed copy that the ledger's rules allow, and waits until it is published and its photograph stored.
///
/// # Errors
/// Fails if the inbox is not connected or the ledger cannot be reached. Nothing is lost, so call it again later.
pub fn file_confirmed(inbox: &Inbox) -> Result<FilingReport, FilingError> {
    file_with_progress(inbox, &|_, _| ())
}

/// Like [`file_confirmed`], and reports how many of the records, and then of the photographs, have been sent.
///
/// # Errors
/// Fails like [`file_confirmed`].
pub fn file_with_progress(inbox: &Inbox, progress: &dyn Fn(u64, u64)) -> Result<FilingReport, FilingError> {
    file_batch(inbox, 1, progress)
}

/// Like [`file_confirmed`], but signs no new records unless at least `records_min` are due.
pub(super) fn file_batch(
    inbox: &Inbox,
    records_min: usize,
    progress: &dyn Fn(u64, u64),
) -> Result<FilingReport, FilingError> {
    let mut pass = FilingPass::open(inbox)?;
    let mut plan = pass.plan()?;
    pass.send(&mut plan, progress)?;
    if plan.due.len() >= records_min {
        pass.session.check_writable()?;
        let due = plan.due.iter().filter_map(|unit| plan.wanted.get(unit)?.copy.as_ref());
        inbox.freeze(&due.map(|copy| copy.id).collect::<Vec<_>>())?;
        // A typist may have changed a copy just before it was frozen.
        plan = pass.plan()?;
        pass.sign_due(&plan)?;
        pass.send(&mut plan, progress)?;
    }
    pass.take_down_retired(&mut plan)?;
    pass.save_view(&plan)?;
    let (mut report, upload_failure) = pass.complete(plan, progress)?;
    pass.reveal_sample(&mut report.held)?;
    ledger_file(inbox, REPORT_FILE).write_derived_json(&report)?;
    upload_failure.map_or(Ok(report), |error| Err(error.into()))
}

/// Compares the inbox with the ledger, and files nothing.
///
/// # Errors
/// Fails like [`file_confirmed`].
pub fn compare_with_ledger(inbox: &Inbox) -> Result<LedgerView, FilingError> {
    let pass = FilingPass::open(inbox)?;
    pass.save_view(&pass.plan()?)
}

struct FilingPass {
    session: LedgerSession,
    key: Key,
    organisation: String,
    journal: FilingJournal,
}

/// The difference between the inbox and the ledger.
#[derive(Default)]
struct FilingPlan {
    wanted: BTreeMap<UnitId, WantedRecord>,
    /// The units that need a new record, which the rules would accept now.
    due: Vec<UnitId>,
    held: Notices,
    unknown: Vec<UnknownRecord>,
}

impl FilingPlan {
    fn note_not_withdrawn(&mut self, unit: UnitId) {
        self.held.add(Some(unit), "not-withdrawn", |language| {
            language.say("An official ledger keeps the copy that you took back. File a correct one.").to_owned()
        });
    }
}

/// The record that the ledger should hold for a unit.
struct WantedRecord {
    /// The confirmed copy, or `None` if the one that was filed is withdrawn.
    copy: Option<ProtocolCopy>,
    /// The body, without the photograph's digest.
    body: Countersign,
    fingerprint: Digest,
}

impl WantedRecord {
    /// Returns the images to file. Those of a copy whose counts are withheld would reveal the counts.
    fn images(&self) -> &[Digest] {
        self.copy.as_ref().filter(|_| !self.body.counts.is_empty()).map_or(&[], |copy| &copy.images)
    }
}

/// How far a wanted record has come.
enum Progress<'a> {
    /// It is not signed yet, or the ledger has rejected or replaced it, or its key was revoked before it arrived.
    Unsigned,
    Unpublished(&'a JournalEntry),
    Accepted(&'a JournalEntry),
}

impl FilingPass {
    fn open(inbox: &Inbox) -> Result<Self, FilingError> {
        let session = LedgerSession::open(inbox)?;
        let key = session.usable_key()?;
        let organisation =
            session.state.organisation_of(&key.signer().public_key().id()).unwrap_or_default().to_owned();
        Ok(Self { key, organisation, journal: FilingJournal::read(&session)?, session })
    }

    fn save_view(&self, plan: &FilingPlan) -> Result<LedgerView, FilingError> {
        let view = LedgerView::new(&self.session, &self.organisation, plan.unknown.clone())?;
        view.save(&self.session.inbox)?;
        Ok(view)
    }

    fn want(&self, copy: Option<ProtocolCopy>, body: Countersign) -> WantedRecord {
        let mut wanted = WantedRecord { copy, body, fingerprint: Digest([0; 32]) };
        // A parallel count takes an organisation's latest copy. After a stolen key, a new one files everything again.
        let key = self.session.state.definition().is_parallel().then(|| self.key.signer().public_key());
        let has_own_sheets = u8::from(self.session.connection.has_own_sheets && !wanted.images().is_empty());
        wanted.fingerprint = digest_file(&codec::encode(&(&wanted.body, wanted.images(), has_own_sheets, Maybe(key))));
        wanted
    }

    fn progress(&self, unit: UnitId, wanted: &WantedRecord) -> Progress<'_> {
        let state = &self.session.state;
        let Some(entry) = self.journal.get(unit).filter(|entry| entry.fingerprint == wanted.fingerprint) else {
            return Progress::Unsigned;
        };
        let is_accepted = |leaf| self.find_latest(unit).is_some_and(|(latest, _)| latest == leaf);
        let key = self.key.signer().public_key().id();
        match state.leaf_of(&entry.record.id()) {
            None if entry.record.0.signed.parse().is_ok_and(|record| record.signers == [key]) => {
                Progress::Unpublished(entry)
            }
            Some(leaf) if is_accepted(leaf) => Progress::Accepted(entry),
            _ => Progress::Unsigned,
        }
    }

    fn plan(&self) -> Result<FilingPlan, FilingError> {
        let mut plan = FilingPlan::default();
        self.plan_copies(&mut plan)?;
        self.plan_withdrawals(&mut plan)?;
        self.plan_unknown(&mut plan)?;
        for (unit, wanted) in &plan.wanted {
            if matches!(self.progress(*unit, wanted), Progress::Unsigned)
                && self.review(*unit, wanted, &mut plan.held)?
            {
                plan.due.push(*unit);
            }
        }
        Ok(plan)
    }

    fn plan_copies(&self, plan: &mut FilingPlan) -> Result<(), FilingError> {
        let LedgerSession { inbox, state, .. } = &self.session;
        let election = inbox.election();
        let mut matcher = BallotMatcher::new(election.definition(), state.definition());
        let has_lines = has_form(state.definition(), election.form());
        let mut copies = inbox.list_confirmed()?;
        copies.sort_by_key(|copy| (copy.station, copy.unit));
        for copy in copies {
            let unit = UnitId { station: copy.station, unit: copy.unit };
            let positions = match matcher.find_positions(unit) {
                Ok(positions) => positions,
                Err(mismatch) => {
                    plan.held.add_unfiled(unit, "mismatch", &mismatch);
                    continue;
                }
            };
            let (lines, counts) = election.split(copy.figures().unwrap_or_default());
            let mut counts: Vec<u64> = positions.iter().filter_map(|index| counts.get(*index).copied()).collect();
            if state.reveals_small_box(unit, counts.iter().sum()) {
                if state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand)).is_none() {
                    plan.held.add(Some(unit), "small-box", |language| {
                        language
                            .say("Held until the station's own protocol is filed, to keep a mobile box secret.")
                            .to_owned()
                    });
                    continue;
                }
                counts.clear();
            }
            let lines = if has_lines { lines } else { Vec::new() };
            let mut body = state.build_copy(unit.station, lines.clone(), counts, None);
            // If every line is secret, the builder adds a blank one, which would differ from an official protocol.
            if !state.definition().is_parallel() {
                body.lines.retain(|line| lines.contains(line));
            }
            if body.counts.is_empty() {
                plan.held.add(Some(unit), "secret-counts", |language| {
                    language
                        .say(
                            "The votes and the photograph are withheld: so few ballots could reveal how someone voted.",
                        )
                        .to_owned()
                });
            }
            if !body.counts.is_empty() || !body.lines.is_empty() {
                plan.wanted.insert(unit, self.want(Some(copy), body));
            }
        }
        Ok(())
    }

    /// Finds the filed copies that the inbox no longer counts, and for which there is no other.
    fn plan_withdrawals(&self, plan: &mut FilingPlan) -> Result<(), FilingError> {
        let copies = self.session.inbox.copies()?;
        let is_parallel = self.session.state.definition().is_parallel();
        // An official ledger counts no copy, so a contradicted one can stay there until the coordinator has decided.
        let is_standing = |status: &CopyStatus| {
            matches!(status, CopyStatus::Confirmed | CopyStatus::Repeat)
                || (*status == CopyStatus::Conflict && !is_parallel)
        };
        let standing: BTreeMap<u32, UnitId> = copies
            .iter()
            .filter(|(_, status)| is_standing(status))
            .map(|(copy, _)| (copy.id, UnitId { station: copy.station, unit: copy.unit }))
            .collect();
        for (unit, entry) in self.journal.iter() {
            if plan.wanted.contains_key(&unit) || standing.get(&entry.copy) == Some(&unit) {
                continue;
            }
            if is_parallel {
                plan.wanted.insert(unit, self.want(None, withdrawn_copy()));
            } else if self.session.state.leaf_of(&entry.record.id()).is_some() {
                plan.note_not_withdrawn(unit);
            }
        }
        Ok(())
    }

    /// Returns whether the rules would accept the record now. Otherwise it must not even be sent, because a node's
    /// operator would see its counts.
    fn review(&self, unit: UnitId, wanted: &WantedRecord, held: &mut Notices) -> Result<bool, FilingError> {
        let state = &self.session.state;
        let scope = Scope::Unit(unit);
        let now_ms = self.session.now_ms();
        if state.is_embargoed(scope, now_ms) {
            let time = time_in_words(state.embargo_end_ms(scope, now_ms));
            held.add(Some(unit), "embargo", |language| say!(language, "Held until the embargo ends at {time}.", time));
            return Ok(false);
        }
        let key = self.key.signer().public_key();
        let draft = self.session.builder(key.id(), 0).draft(scope, &[key], &wanted.body)?;
        let verdict = state.review_draft(now_ms, draft.bytes()).map_err(|_| FilingError::KeyUnusable)?;
        let Some(Verdict::Refused(refusal)) = verdict else { return Ok(true) };
        held.add(Some(unit), refusal.slug(), |language| {
            say!(language, "Not filed: {reason}", reason = language.say(refusal.text()))
        });
        Ok(false)
    }

    fn read_document(&self, wanted: &WantedRecord) -> Result<Option<Document>, InboxError> {
        let images = wanted.images().iter().map(|digest| self.session.inbox.read_image(digest));
        let images = images.collect::<Result<Vec<_>, _>>()?;
        let is_own_sheet = self.session.connection.has_own_sheets;
        let pages: Vec<_> = images.iter().map(|bytes| NewPage { is_own_sheet, ..NewPage::main(bytes) }).collect();
        (!pages.is_empty()).then(|| Document::from_pages(&pages).map_err(InboxError::Image)).transpose()
    }

    fn sign_due(&mut self, plan: &FilingPlan) -> Result<(), FilingError> {
        let key = self.key.signer().public_key();
        let builder = self.session.builder(key.id(), self.journal.last_sequence);
        for (unit, wanted) in plan.due.iter().filter_map(|unit| plan.wanted.get_key_value(unit)) {
            let copy = match &wanted.copy {
                Some(copy) if !copy.is_frozen => continue,
                Some(copy) => copy.id,
                None => 0,
            };
            // One unreadable image must not stop the other stations. `complete` reports it.
            let Ok(document) = self.read_document(wanted) else { continue };
            let body = Countersign { photo: Maybe(document.map(|document| document.digest())), ..wanted.body.clone() };
            let record = SignedRecord(sign(builder.draft(Scope::Unit(*unit), &[key], &body)?, self.key.signer())?);
            let fingerprint = wanted.fingerprint;
            let late_masks = wanted.copy.as_ref().map_or(0, |copy| copy.late_masks);
            self.journal.insert(*unit, JournalEntry { copy, fingerprint, record, is_photo_stored: false, late_masks });
        }
        self.journal.last_sequence = builder.last_used(&key.id());
        self.journal.save(&self.session)
    }

    /// Submits the signed records that the ledger lacks, in the order of the stations.
    fn send(&mut self, plan: &mut FilingPlan, progress: &dyn Fn(u64, u64)) -> Result<(), FilingError> {
        let unpublished = plan.wanted.iter().filter_map(|(unit, wanted)| match self.progress(*unit, wanted) {
            Progress::Unpublished(entry) => Some((*unit, entry.record.0.clone())),
            _ => None,
        });
        let (units, records): (Vec<_>, Vec<_>) = unpublished.unzip();
        let rejections = self.session.publish_with_progress(&records, progress)?;
        for (unit, rejection) in units.into_iter().zip(rejections) {
            // After a recovery, the nodes may have lost the photograph together with the record.
            self.journal.set_photo_stored(unit, false);
            if let Some(verdict) = rejection {
                plan.held.add_unfiled(unit, "rejected", &FilingError::Rejected { verdict });
            }
        }
        Ok(())
    }

    /// Uploads the photographs of the published records, and tells the inbox which copies are filed. If the nodes
    /// cannot store a photograph now, the remaining ones wait, and that error is returned beside the report.
    fn complete(
        &mut self,
        plan: FilingPlan,
        progress: &dyn Fn(u64, u64),
    ) -> Result<(FilingReport, Option<DeviceError>), FilingError> {
        let mut upload_failure = None;
        let mut report = FilingReport { held: plan.held, ..FilingReport::default() };
        let ledger = self.session.connection.election.to_string();
        let mut newly_filed = Vec::new();
        let mut newly_stored = Vec::new();
        let mut newly_secured = Vec::new();
        let mut in_force = Vec::new();
        for (unit, wanted) in &plan.wanted {
            let Progress::Accepted(entry) = self.progress(*unit, wanted) else {
                if plan.due.binary_search(unit).is_ok() {
                    match self.read_document(wanted) {
                        Ok(_) => report.waiting += 1,
                        Err(error) => report.held.add_unfiled(*unit, "unreadable-image", &error),
                    }
                }
                continue;
            };
            in_force.push((*unit, wanted.copy.as_ref().map(|copy| copy.id)));
            let Some(copy) = &wanted.copy else { continue };
            report.filed += 1;
            let record = entry.record.id().to_string();
            if copy.filed.get(&ledger) != Some(&record) {
                newly_filed.push((copy.id, record));
            }
            if !entry.is_photo_stored && upload_failure.is_none() {
                progress(report.filed as u64, plan.wanted.len() as u64);
                match self.upload_photo(*unit, wanted, entry, &mut report.held) {
                    Ok(is_stored) => newly_stored.extend(is_stored.then_some(*unit)),
                    Err(error) => upload_failure = Some(error),
                }
            }
            let is_stored = entry.is_photo_stored || newly_stored.last() == Some(unit);
            newly_secured.extend((is_stored && !copy.is_secured).then_some(copy.id));
            report.photographs += usize::from(entry.is_photo_stored);
            self.note_uncounted(*unit, &mut report.held);
        }
        report.photographs += newly_stored.len();
        if !newly_stored.is_empty() {
            newly_stored.into_iter().for_each(|unit| self.journal.set_photo_stored(unit, true));
            self.journal.save(&self.session)?;
        }
        if !newly_filed.is_empty() {
            self.session.inbox.mark_filed(&ledger, &newly_filed)?;
        }
        self.session.inbox.mark_withdrawn(&ledger, &in_force)?;
        if !newly_secured.is_empty() && self.session.connection.stores_elsewhere() {
            self.session.inbox.mark_secured(&newly_secured)?;
        }
        Ok((report, upload_failure))
    }

    /// Uploads a published record's photograph if two people have checked it and the ledger's rules allow it. Returns
    /// whether it is stored.
    fn upload_photo(
        &self,
        unit: UnitId,
        wanted: &WantedRecord,
        entry: &JournalEntry,
        held: &mut Notices,
    ) -> Result<bool, DeviceError> {
        let LedgerSession { state, filer, connection, .. } = &self.session;
        let Some(named) = state.document_named_by(&entry.record.id()) else { return Ok(false) };
        let mut hold = |reason: &str, why: &dyn Fn(Language) -> String| {
            held.add(Some(unit), reason, |language| {
                say!(language, "Filed without the photograph: {reason}", reason = why(language))
            });
            Ok(false)
        };
        let page = |digest: &Digest| Page {
            is_own_sheet: connection.has_own_sheets,
            ..Page::single(*digest, MediaType::Jpeg, 0)
        };
        if let Some(withheld) = wanted.images().iter().find_map(|image| state.check_page(named, &page(image)).err()) {
            return hold(withheld.slug(), &|language| language.translate_error(&withheld));
        }
        // A pass can take minutes, during which somebody may have found a name.
        let current = wanted.copy.as_ref().and_then(|copy| self.session.inbox.copy(copy.id).ok());
        if !current.is_some_and(|copy| copy.is_cleared() && copy.set_aside.is_none() && copy.images == wanted.images())
        {
            return hold("unchecked", &|language| language.say("two people must check it first").to_owned());
        }
        let document = match self.read_document(wanted) {
            Ok(Some(document)) => document,
            Ok(None) => return Ok(false),
            Err(error) => return hold("unreadable-image", &|language| language.translate_error(&error)),
        };
        // The queue gets no copy, which erasure would miss. The journal notes the upload beside its record.
        let disk = self.session.inbox.platform().disk.clone();
        let queue = DocumentQueue::with_layout(disk, self.session.folder(), QueueLayout::Plain);
        match filer.block_on(queue.send(filer.client(), named.record, &document, state.document_secrecy(named))) {
            Ok(withheld) => Ok(withheld.is_none()),
            Err(UploadError::Nodes(error)) => Err(error),
            Err(error) => hold("image-refused", &|language| language.translate_error(&error)),
        }
    }

    /// Tells the coordinator if a parallel count leaves a filed copy out of its totals.
    fn note_uncounted(&self, unit: UnitId, held: &mut Notices) {
        let status = self.session.state.copy_status(unit.station);
        let text: fn(Language) -> &'static str = match status {
            parallel::CopyStatus::Disputed => {
                |language| language.say("Not counted: another organisation's copy differs.")
            }
            parallel::CopyStatus::BreaksRelation => |language| language.say("Not counted: the figures do not add up."),
            parallel::CopyStatus::AboveCeiling => {
                |language| language.say("Not counted: there are more ballots than the station can have voters.")
            }
            _ => return,
        };
        held.add(Some(unit), status.slug(), |language| text(language).to_owned());
    }

    /// Publishes a parallel count's sample once the embargo has ended everywhere.
    fn reveal_sample(&mut self, held: &mut Notices) -> Result<(), FilingError> {
        let is_sealed = |session: &LedgerSession| matches!(sample_status(&session.state), SampleStatus::Sealed { .. });
        let Some(reveal) = &self.journal.sample_reveal else { return Ok(()) };
        if self.session.state.is_embargoed(Scope::Election, self.session.now_ms()) || !is_sealed(&self.session) {
            return Ok(());
        }
        self.session.publish(std::slice::from_ref(&reveal.0))?;
        if is_sealed(&self.session) {
            held.add(None, "sample-sealed", |language| {
                language.say("The sample could not be revealed. Run tamga inbox connect again.").to_owned()
            });
        }
        Ok(())
    }
}
