//! The registry's readiness and metrics. No metric names a voter, a device or a station.

use super::RegistryServer;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tamga_author::registry::RegistryAdapter;
use tamga_web::admin::{Metrics, MonitoredService};

/// If the registry has not read the ledger for this long, it reports itself as not ready. It still answers stations.
const LEDGER_AGE_MS_MAX: u64 = 30_000;
const OUTCOMES: [&str; 8] =
    ["attested", "not_listed", "malformed", "refused", "revoked", "stale", "rate_limited", "unavailable"];

/// The metrics of one server.
pub(super) struct ServerMetrics(Metrics);

impl ServerMetrics {
    pub(super) fn new() -> Self {
        let metrics = Self(Metrics::new());
        // A counter that starts at zero lets alerts see its first increase.
        OUTCOMES.into_iter().for_each(|outcome| metrics.count_requests(outcome, 0));
        metrics
    }

    fn count_requests(&self, outcome: &'static str, amount: u64) {
        let help = "Requests from devices, by outcome.";
        self.0.add_to_counter("tamga_registry_requests_total", help, Some(("outcome", outcome)), amount);
    }

    pub(super) fn record_request(&self, outcome: &'static str, duration: Duration) {
        self.count_requests(outcome, 1);
        let help = "Time from receiving a request to having its answer.";
        self.0.record_duration("tamga_registry_request_duration_seconds", help, duration);
    }

    pub(super) fn record_surname_check(&self, outcome: &'static str) {
        let help = "Surname checks from devices, by outcome.";
        self.0.add_to_counter("tamga_registry_surname_checks_total", help, Some(("outcome", outcome)), 1);
    }

    pub(super) fn compact(&self) {
        self.0.compact();
    }
}

impl<A: RegistryAdapter> RegistryServer<A> {
    /// Checks that the server can issue attestations which the nodes accept. The error is the reason for `/readyz`.
    pub(super) fn check_attesting(&self) -> Result<(), &'static str> {
        if self.is_stopping.load(Ordering::Relaxed) {
            Err("stopping")
        } else if self.service.is_replaced() {
            Err("ledger-replaced")
        } else if self.clock_check.is_wrong() {
            Err("clock-wrong")
        } else if !self.service.has_valid_key(self.service.clock.now_ms()) {
            Err("key-invalid")
        } else if self.service.signer.is_failing() {
            Err("signing-failed")
        } else {
            Ok(())
        }
    }

    /// Returns the time since the server last read the ledger, or `None` if it runs without a ledger.
    fn ledger_age_ms(&self) -> Option<u64> {
        let updated_ms = self.service.ledger.as_ref()?.summary().updated_ms;
        Some(self.service.clock.now_ms().saturating_sub(updated_ms.unwrap_or(0)))
    }
}

impl<A: RegistryAdapter + 'static> MonitoredService for RegistryServer<A> {
    fn check_readiness(&self) -> Result<(), &'static str> {
        self.check_attesting()?;
        if self.ledger_age_ms().is_some_and(|age_ms| age_ms > LEDGER_AGE_MS_MAX) {
            return Err("ledger-unreachable");
        }
        Ok(())
    }

    fn render_metrics(&self) -> String {
        let metrics = &self.metrics.0;
        metrics.set_gauge("tamga_registry_ready", "1 if /readyz reports ready.", self.check_readiness().is_ok().into());
        metrics.set_gauge(
            "tamga_registry_connections",
            "Open connections from devices.",
            self.tls.connections() as u64,
        );
        if let Some(offset_ms) = self.clock_check.offset_ms() {
            let help = "This instance's clock minus the clocks of the servers that it reads the ledger from.";
            metrics.set_float_gauge("tamga_registry_clock_offset_seconds", help, (offset_ms / 1_000) as f64);
        }
        if let Some(ledger) = &self.service.ledger {
            let summary = ledger.summary();
            let age_s = self.ledger_age_ms().unwrap_or(0) / 1_000;
            metrics.set_gauge("tamga_registry_voters", "Voters on the roll, after amendments.", summary.voters);
            metrics.set_gauge("tamga_registry_amendments", "Roll amendments applied.", summary.amendments);
            metrics.set_gauge(
                "tamga_registry_devices",
                "Registered device keys, less revoked ones.",
                summary.devices as u64,
            );
            metrics.set_gauge(
                "tamga_registry_ledger_size",
                "Size of the largest checkpoint read.",
                summary.ledger_size,
            );
            metrics.set_gauge("tamga_registry_ledger_age_seconds", "Time since the ledger was last read.", age_s);
        }
        metrics.render()
    }
}
