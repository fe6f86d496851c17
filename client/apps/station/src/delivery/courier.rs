//! Packs everything that has not reached the ledger into one file, for a courier to take to any console.
//!
//! The file holds what the desk would send now, in the same order, and nothing that it would hold back. The desk keeps
//! its copies, and sends them itself if it connects later: the ledger ignores duplicates.

use super::Delivery;
use crate::context::DeskError;
use crate::storage::{Attachment, Count, TrackedRecord};
use std::collections::BTreeSet;
use std::io;
use tamga_ledger::courier::{COURIER_FILE_BYTES_MAX, CourierContent, CourierFile};
use tamga_ledger::documents::Secrecy;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::submission::Submission;

/// The room that a scan must leave in the file for its header.
const HEADER_BYTES: usize = 64 << 10;

impl Delivery {
    /// Whether counts may leave this machine, as far as the time is concerned.
    pub(crate) fn is_embargo_over(&self) -> bool {
        self.context.node_time_ms() >= self.counting.protocol_due_ms()
    }

    pub(crate) fn write_courier_file(&self) -> Result<Vec<u8>, DeskError> {
        let (content, _) = self.pack()?;
        let trust = self.context.device().client().trust();
        let nodes: Vec<PublicKey> = trust.registry().members().map(|(_, node)| node.keys.promise_key).collect();
        let file =
            CourierFile::encrypt(*trust.election_id(), self.context.unit(), &content, &nodes, self.context.entropy());
        Ok(file.map_err(io::Error::other)?)
    }

    /// Whether a courier file would lack a scan that is due: one with a secret page, or one for which the records leave
    /// no room.
    pub(crate) fn leaves_scan_behind(&self) -> bool {
        self.pack().is_ok_and(|(_, is_scan_left)| is_scan_left)
    }

    /// Returns the file's content, and whether a scan that is due stays behind.
    fn pack(&self) -> Result<(CourierContent, bool), DeskError> {
        let scanner = self.context.scanner_count();
        let may_open =
            self.context.day().is_closed() && self.is_embargo_over() && self.counting.scanner_withholding().is_none();
        let mut submissions = Vec::new();
        let first = self.context.reports_to_send_first().into_iter().map(|report| report.record);
        for record in first.chain(self.context.device().waiting()) {
            submissions.extend(self.context.device().submission(&record)?);
        }
        let annex = self.context.annex().content().clone();
        submissions.extend(annex.records().filter(|record| record.is_pending()).map(TrackedRecord::submission));
        submissions.retain(|one| may_open || !scanner.is_opening(&one.signed.id()));
        let count = self.counting.signed_count().filter(|_| self.is_embargo_over());
        let notice = count.as_ref().and_then(|_| self.counting.find_notice_for_courier());
        submissions.extend(notice.as_ref().map(TrackedRecord::submission));
        submissions.extend(count.iter().flat_map(list_unsent));
        let scan = count.and_then(|_| self.current_scan()).filter(|scan| scan.is_pending());
        submissions.extend(scan.iter().map(|scan| scan.record.submission()));

        let mut seen = BTreeSet::new();
        submissions.retain(|one| seen.insert(one.signed.id()));
        let submissions = submissions.iter().map(|one| one.to_bytes().into()).collect();
        let mut content = CourierContent { submissions, documents: Vec::new() };
        let mut is_scan_left = scan.is_some();
        if let Some((scan, secrecy)) = scan.zip(self.scan_secrecy(may_open && scanner.opening.is_some())) {
            let document = self.read_scan(&scan)?;
            let packed = document.to_bytes();
            let bytes = content.submissions.iter().map(|one| one.len() + 8).sum::<usize>() + packed.len();
            // A node could read every page, so a scan with one that is still secret stays here.
            let is_public = document.pages().iter().all(|page| Secrecy::Unit(secrecy).check(page).is_ok());
            if is_public && bytes + HEADER_BYTES <= COURIER_FILE_BYTES_MAX {
                content.documents.push((scan.record.id, packed.into()));
                is_scan_left = false;
            }
        }
        Ok((content, is_scan_left))
    }
}

/// Returns the signed protocol unless the ledger has it, followed by its pending cell proofs.
fn list_unsent(count: &Count) -> impl Iterator<Item = Submission> {
    let proofs = count.pending_attachments().filter(|one| one.is_proof()).filter_map(Attachment::submission);
    count.submission().filter(|_| count.leaf.is_none()).into_iter().chain(proofs)
}
