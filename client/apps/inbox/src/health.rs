//! The inbox's readiness and metrics, and the warning about its disk.

use crate::images::FREE_BYTES_MIN;
use crate::ledger::{LedgerView, has_filing_failed};
use crate::signals::SignalStatus;
use crate::{Coverage, Inbox};
use tamga_web::admin::{Metrics, MonitoredService};

/// The usual size of a protocol's photographs, with their masked versions.
const PROTOCOL_BYTES: u64 = 1 << 20;
const RESERVE_BYTES: u64 = 256 << 20;

impl Inbox {
    /// Returns the free and the needed space in bytes, if the disk may fill up before all protocols have arrived.
    pub(crate) fn find_disk_shortage(&self, coverage: &Coverage) -> Option<(u64, u64)> {
        let needed = RESERVE_BYTES + coverage.total.saturating_sub(coverage.received) as u64 * PROTOCOL_BYTES;
        self.disk().free_bytes(self.folder()).ok().filter(|free| *free < needed).map(|free| (free, needed))
    }
}

/// Reports on an inbox through an admin port. No metric is about a person or a station.
pub struct InboxMonitor {
    inbox: Inbox,
    metrics: Metrics,
}

impl InboxMonitor {
    #[must_use]
    pub fn new(inbox: Inbox) -> Self {
        Self { inbox, metrics: Metrics::new() }
    }

    pub fn set_certificate_expiry(&self, left_s: i64) {
        let help = "Seconds until the certificate expires.";
        self.metrics.set_float_gauge("tamga_certificate_expires_seconds", help, left_s as f64);
    }
}

impl MonitoredService for InboxMonitor {
    fn check_readiness(&self) -> Result<(), &'static str> {
        self.inbox.journal().check_health().map_err(|_| "disk-failed")?;
        let is_full = self.inbox.disk().free_bytes(self.inbox.folder()).is_ok_and(|free| free < FREE_BYTES_MIN);
        if is_full { Err("disk-full") } else { Ok(()) }
    }

    fn render_metrics(&self) -> String {
        let Self { inbox, metrics } = self;
        let set = |name, help, value: usize| metrics.set_gauge(name, help, value as u64);
        if let Ok(free) = inbox.disk().free_bytes(inbox.folder()) {
            metrics.set_gauge("tamga_inbox_disk_free_bytes", "Free space on the inbox's disk.", free);
        }
        if let Ok(progress) = inbox.progress() {
            let is_low = inbox.find_disk_shortage(&progress.coverage).is_some();
            set("tamga_inbox_disk_low", "1 if the missing protocols may not fit on the disk.", is_low.into());
            set("tamga_inbox_copies_waiting", "Copies that wait for a typist.", progress.typing + progress.disputed);
            set("tamga_inbox_photographs_waiting", "Copies whose photographs wait for a check.", progress.unchecked);
            set("tamga_inbox_protocols_confirmed", "Protocols with a confirmed copy.", progress.coverage.confirmed);
        }
        if let Ok(requests) = inbox.read(|state| state.signals.list_help_requests()) {
            let unseen = requests.iter().filter(|request| request.status == SignalStatus::Delivered).count();
            set("tamga_inbox_help_requests_unseen", "Requests for help that nobody has seen.", unseen);
        }
        let unknown = LedgerView::read(inbox).count_undecided();
        set("tamga_inbox_unknown_records", "The organisation's records that this inbox did not file.", unknown);
        set("tamga_inbox_filing_failed", "1 if the last attempt at filing failed.", has_filing_failed(inbox).into());
        metrics.render()
    }
}
