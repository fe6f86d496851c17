//! The service's warnings, readiness and metrics. No metric names a station or a person.

use super::key_index::KeyStatus;
use super::server::EnrolmentService;
use crate::health::FolderWarning;
use std::sync::atomic::Ordering;
use tamga_web::admin::MonitoredService;

/// A station is in contact if its last heartbeat is more recent than this.
const CONTACT_WITHIN_MS: u64 = 120_000;

impl EnrolmentService {
    /// Returns the warnings about the service's folder that have come up since the last call.
    #[must_use]
    pub fn take_warnings(&self) -> Vec<FolderWarning> {
        self.folder.take_warnings()
    }

    /// Returns the addresses of the registry instances whose key is revoked.
    #[must_use]
    pub fn revoked_registries(&self) -> Vec<&str> {
        self.find_registries(|status| status == KeyStatus::Revoked)
    }

    /// Returns the address of a registry instance whose TLS key no registry key has signed, not even a revoked one.
    #[must_use]
    pub fn find_unknown_registry(&self) -> Option<&str> {
        self.find_registries(|status| status == KeyStatus::Unregistered).first().copied()
    }
}

impl MonitoredService for EnrolmentService {
    fn check_readiness(&self) -> Result<(), &'static str> {
        self.folder.check_readiness(self.ledger_read_ms.load(Ordering::Relaxed))?;
        let has_registry = !self.find_registries(|status| status == KeyStatus::Valid).is_empty();
        if has_registry { Ok(()) } else { Err("no-registry") }
    }

    fn render_metrics(&self) -> String {
        let metrics = self.folder.collect_metrics(self.check_readiness().is_ok());
        let since_ms = self.clock.now_ms().saturating_sub(CONTACT_WITHIN_MS);
        let in_contact = self.contacts.lock().values().filter(|contact| contact.at_ms > since_ms).count();
        let gauges = [
            ("tamga_enrolment_connections", "Open connections.", self.server.connections()),
            ("tamga_enrolment_stations_in_contact", "Stations with a heartbeat in the last two minutes.", in_contact),
            (
                "tamga_enrolment_revoked_registries",
                "Registry instances whose key is revoked.",
                self.revoked_registries().len(),
            ),
        ];
        for (name, help, value) in gauges {
            metrics.set_gauge(name, help, value as u64);
        }
        metrics.render()
    }
}
