//! Attaches an image of each station's signed protocol, and compares the audit's findings with what was sent.

use super::Day;
use crate::console::Console;
use crate::error::RunResult;
use tamga_ledger::documents::{Document, Secrecy};
use tamga_ledger::submission::Submission;
use tamga_verify::documents::DocumentReport;

/// The maximum number of stations that upload an image at the same time.
const UPLOADS_AT_ONCE: usize = 16;

impl Day {
    /// Has every station name the image of its protocol in a record, and upload it unless it shows hidden counts.
    pub(super) async fn attach_scans(&self, console: &Console) -> RunResult {
        let attach = |day: Self, place| async move {
            let desk = day.desk_at(place)?;
            let scan = day.world.scan_protocol(desk)?;
            day.send_from(desk, "the record of an image", &scan.record).await?;
            day.upload(place, &scan.record, &scan.document, scan.secrecy).await
        };
        self.run_stations(console, "images of protocols", UPLOADS_AT_ONCE, attach).await
    }

    /// Uploads the pages of an accepted record's document that `secrecy` allows, through the node at index `via`.
    pub(super) async fn upload(
        &self,
        via: usize,
        record: &Submission,
        document: &Document,
        secrecy: Secrecy,
    ) -> RunResult {
        let uploaded = self.nodes.new_client(via)?.upload_document(record.signed.id(), document, secrecy).await?;
        // Every simulated document has one page.
        let pages = if uploaded.stored > 0 { &self.measures.stored_pages } else { &self.measures.withheld_pages };
        pages.count();
        Ok(())
    }

    /// Describes how the audit's findings differ from the documents that were sent, if they do.
    pub(crate) fn compare_documents(&self, report: &DocumentReport) -> Option<String> {
        let sent = self.measures.stored_pages.get();
        let kept = self.measures.withheld_pages.get();
        let DocumentReport { intact, withheld, .. } = *report;
        let text = format!("{intact} pages are intact and {withheld} withheld, but {sent} were sent and {kept} kept");
        (intact != sent || withheld != kept).then_some(text)
    }
}
