//! The console's warnings, readiness and metrics.

use super::Console;
use super::follower::Delay;
use crate::health::FolderWarning;
use tamga_web::admin::MonitoredService;

impl Console {
    /// Returns the warnings about the console's folder that have come up since the last call.
    #[must_use]
    pub fn take_warnings(&self) -> Vec<FolderWarning> {
        self.folder.take_warnings()
    }

    /// Returns whether the first audit of the ledger has neither finished nor failed yet.
    #[must_use]
    pub fn is_starting(&self) -> bool {
        let view = self.view();
        view.trust.is_none() && matches!(view.delay, None | Some(Delay::Reading { .. }))
    }
}

impl MonitoredService for Console {
    fn check_readiness(&self) -> Result<(), &'static str> {
        let view = self.view();
        if matches!(view.delay, Some(Delay::Refuted(_))) {
            Err("audit-failed")
        } else if self.is_starting() {
            Err("starting")
        } else {
            self.folder.check_readiness(view.checked_ms)
        }
    }

    fn render_metrics(&self) -> String {
        let metrics = self.folder.collect_metrics(self.check_readiness().is_ok());
        let view = self.view();
        let mut open = self.queue.lock().items();
        open.retain(|item| item.is_open(&view.state));
        let deliveries = self.deliveries.lock();
        let undelivered = open.iter().filter(|item| deliveries.errors.contains_key(&item.id)).count();
        drop(deliveries);
        metrics.set_gauge("tamga_console_ledger_size", "Entries audited.", view.state.size().get());
        metrics.set_gauge("tamga_console_open_items", "Queued items that are not in the ledger.", open.len() as u64);
        metrics.set_gauge(
            "tamga_console_undelivered_items",
            "Queued items that could not be sent to the nodes or to their other signers.",
            undelivered as u64,
        );
        metrics.render()
    }
}
