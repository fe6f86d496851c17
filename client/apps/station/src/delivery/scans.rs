//! Files the scan of the signed paper protocol.
//!
//! ```text
//! pages, encrypted on disk ─► a member's countersignature ─► (the protocol is accepted) ─► record ─► upload
//! ```
//! The printout contains the protocol's own record, so that record cannot name the scan. Everything up to the
//! countersignature works offline. No page leaves this machine before the ledger shows the counts that are on it.

use super::Delivery;
use crate::context::DeskError;
use crate::storage::{Count, FiledScan};
use std::io;
use tamga_author::counting::{OpeningKey, encrypt_to};
use tamga_device::documents::UploadError;
use tamga_ledger::documents::{Document, PACKED_BYTES_MAX, Secrecy, UnitSecrecy, Withheld};
use tamga_ledger::ids::{Maybe, RecordId};
use tamga_ledger::kinds::{Countersign, CountersignFinding};
use tamga_ledger::sign::Signer;

impl Delivery {
    /// Returns what the signed protocol hides once its embargo has ended, or `None` if there is no such protocol.
    pub(crate) fn scan_secrecy(&self, shows_scanner_counts: bool) -> Option<UnitSecrecy> {
        let home = self.context.definition().shown_constituency(self.context.unit().station);
        match Secrecy::from_protocol(&self.counting.signed_count()?.protocol()?, home, false, shows_scanner_counts) {
            Secrecy::Unit(secrecy) => Some(secrecy),
            _ => None,
        }
    }

    /// Returns the newest scan of the signed protocol.
    pub(crate) fn current_scan(&self) -> Option<FiledScan> {
        let protocol = self.counting.signed_count()?.record()?;
        self.context.annex().content().scans.iter().flatten().rfind(|scan| scan.protocol == protocol).cloned()
    }

    /// Whether the protocol is signed, may be published as an image, and has no scan yet or only a rejected one.
    pub(crate) fn needs_scan(&self) -> bool {
        self.scan_secrecy(false).is_some_and(|secrecy| !secrecy.hides_own_counts)
            && self.current_scan().is_none_or(|scan| scan.record.rejection.is_some())
    }

    /// Stores a scan of the signed protocol `protocol`, with the member's countersignature. If this scan has been
    /// filed already, it is only sent again.
    pub(crate) fn file_scan(&self, member: &dyn Signer, protocol: RecordId, scan: &Document) -> Result<(), DeskError> {
        let current = self.current_scan().filter(|current| current.record.rejection.is_none());
        if current.is_some_and(|current| self.read_scan(&current).is_ok_and(|stored| stored == *scan)) {
            return self.resend_scan();
        }
        let body = Countersign {
            target: Maybe(Some(protocol)),
            finding: CountersignFinding::Assent.code(),
            lines: Vec::new(),
            counts: Vec::new(),
            photo: Maybe(Some(scan.digest())),
        };
        let record = self.context.sign_tracked(&[member], &body)?;
        let filed = FiledScan { protocol, record, is_stored: false, lacks_scanner_report: false };
        let name = filed.file_name();
        let key = OpeningKey::from_record_key(self.context.device_key());
        let encrypted = encrypt_to(key.public(), &scan.to_bytes(), name.as_bytes(), self.context.entropy());
        self.store.files().replace(&name, &encrypted.map_err(io::Error::other)?)?;
        Ok(self.store.update_scans(|scans| scans.push(filed))?)
    }

    /// Has the current scan uploaded again, in case the nodes have lost it. Pages that they still have are skipped.
    pub(crate) fn resend_scan(&self) -> Result<(), DeskError> {
        let current = self.current_scan().map(|scan| scan.record.id);
        Ok(self.store.update_scans(|scans| {
            scans.iter_mut().filter(|scan| Some(scan.record.id) == current).for_each(|scan| scan.is_stored = false);
        })?)
    }

    pub(crate) fn read_scan(&self, scan: &FiledScan) -> io::Result<Document> {
        let name = scan.file_name();
        let encrypted = self.store.files().read_if_present(&name, 2 * PACKED_BYTES_MAX as u64)?;
        let encrypted = encrypted.ok_or(io::ErrorKind::NotFound)?;
        let packed = OpeningKey::from_record_key(self.context.device_key()).decrypt(&encrypted, name.as_bytes());
        Document::from_bytes(&packed.map_err(io::Error::other)?).map_err(io::Error::other)
    }

    /// Sends the countersignature of each scan whose protocol the ledger has accepted, and then the pages.
    pub(crate) async fn deliver_scans(&self) -> Result<(), DeskError> {
        let annex = self.context.annex().content().clone();
        let shows_scanner_counts = annex.scanner.opening.as_ref().is_some_and(|opening| opening.leaf.is_some());
        let day = self.context.day();
        let recorded = day.count.iter().chain(&day.corrected).filter(|count| count.is_recorded());
        let recorded: Vec<RecordId> = recorded.filter_map(Count::record).collect();
        for scan in annex.scans.iter().flatten().filter(|scan| scan.record.rejection.is_none()) {
            let is_report_due = scan.lacks_scanner_report && shows_scanner_counts;
            if scan.record.leaf.is_none() {
                // The ledger rejects a countersignature for good if it does not know the protocol.
                if recorded.contains(&scan.protocol) && !self.context.device().waiting().contains(&scan.record.id) {
                    self.context.send_tracked(&scan.record).await?;
                }
            } else if !scan.is_stored || is_report_due {
                self.upload_scan(scan, shows_scanner_counts).await?;
            }
        }
        Ok(())
    }

    async fn upload_scan(&self, scan: &FiledScan, shows_scanner_counts: bool) -> io::Result<()> {
        // While a correction is being typed, nobody knows yet what it will hide.
        let Some(secrecy) = self.scan_secrecy(shows_scanner_counts) else { return Ok(()) };
        let id = scan.record.id;
        let document = match self.read_scan(scan) {
            Ok(document) => document,
            Err(error) => return self.context.reject_tracked(&id, error.to_string()),
        };
        match self.context.device().client().upload_document(id, &document, Secrecy::Unit(secrecy)).await {
            Ok(uploaded) if uploaded.withheld.iter().any(|(_, why)| *why == Withheld::Embargo) => Ok(()),
            Ok(uploaded) => self.store.update_scans(|scans| {
                for scan in scans.iter_mut().filter(|scan| scan.record.id == id) {
                    scan.is_stored = true;
                    scan.lacks_scanner_report = !shows_scanner_counts && !uploaded.withheld.is_empty();
                }
            }),
            Err(UploadError::Refused { text }) => self.context.reject_tracked(&id, text),
            // The next round of delivery tries again.
            Err(_) => Ok(()),
        }
    }
}
