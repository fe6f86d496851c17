//! Erases what could identify a volunteer. If this is interrupted, running it again completes it.

use crate::copies::Event;
use crate::images::erase_files;
use crate::inbox::IMAGES_FOLDER;
use crate::{Inbox, InboxError, erase_contacts};
use serde::Serialize;
use std::collections::BTreeSet;
use tamga_ledger::ids::Digest;

/// The outcome of [`Inbox::erase`].
#[derive(Debug, Clone, Copy, Serialize)]
pub struct ErasureReport {
    /// The number of unmasked originals and unused photographs that were erased.
    pub photographs: usize,
    /// The number of links that were erased.
    pub links: usize,
    /// The number of copies whose photographs remain although no typist has checked them for faces and names.
    pub unchecked_copies: usize,
}

impl Inbox {
    /// Erases all names, phone numbers, notes, signals and times of uploads, and every photograph that the count does
    /// not need.
    ///
    /// With `links`, it also erases every link and which link sent each copy. Copies that are still waiting on phones
    /// can then not be delivered.
    pub fn erase(&self, links: bool) -> Result<ErasureReport, InboxError> {
        // This comes first and needs no lock, because it may be urgent.
        erase_contacts(self.disk(), self.folder())?;
        let erased_links = if links { self.erase_links()? } else { 0 };
        let (report, kept) = self.write(|transaction| {
            transaction.record(Event::Erased)?;
            // The masks must be durable before the originals go.
            self.journal().sync(self.disk())?;
            let copies = transaction.state.copies.all().iter().filter(|copy| !copy.images.is_empty());
            let kept: BTreeSet<Digest> = copies.clone().flat_map(|copy| &copy.images).copied().collect();
            let names: BTreeSet<String> = kept.iter().map(Digest::to_string).collect();
            let photographs =
                erase_files(self.disk(), &self.folder().join(IMAGES_FOLDER), |name| !names.contains(name))?;
            self.remove_unfinished_uploads()?;
            self.journal().redact(self.disk(), |event| self.redact(event, links))?;
            erase_files(self.disk(), self.folder(), |name| {
                name.starts_with("journal.cut-") || name == "journal.erased"
            })?;
            let unchecked = copies.filter(|copy| copy.entries.iter().all(|entry| entry.by == copy.volunteer));
            Ok((ErasureReport { photographs, links: erased_links, unchecked_copies: unchecked.count() }, kept))
        })?;
        kept.iter().try_for_each(|image| self.rewrite_image(image))?;
        Ok(report)
    }

    fn redact(&self, mut event: Event, links: bool) -> Event {
        match &mut event {
            Event::Received { volunteer, at_ms, submission, .. } => {
                // The time still has to show whether the copy is a rehearsal.
                let opens_ms = self.election().opens_ms(submission.station);
                *at_ms = if *at_ms < opens_ms { 0 } else { opens_ms };
                if links {
                    *volunteer = 0;
                    submission.id.clear();
                }
                event
            }
            Event::LinkOpened { .. } | Event::Signalled(_) | Event::SignalAnswered { .. } | Event::Called { .. } => {
                Event::Blank
            }
            _ => event,
        }
    }
}
