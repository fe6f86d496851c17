//! The registry's admin port: `/healthz`, `/readyz` and `/metrics`. No metric names a voter, a device or a station.

use super::server::{RunningServer, ServerError};
use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use metrics::{counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram, with_local_recorder};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusRecorder};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tamga_author::registry::RegistryAdapter;

/// If the registry has not read the ledger for this long, it reports itself as not ready. It still answers stations.
const LEDGER_AGE_MS_MAX: u64 = 30_000;
const REQUESTS: &str = "tamga_registry_requests_total";
const SURNAME_CHECKS: &str = "tamga_registry_surname_checks_total";
const DURATION: &str = "tamga_registry_request_duration_seconds";
const DURATION_BUCKETS_S: [f64; 8] = [0.000_5, 0.001, 0.005, 0.025, 0.1, 0.5, 1.5, 8.0];
const OUTCOMES: [&str; 8] =
    ["attested", "not_listed", "malformed", "refused", "revoked", "stale", "rate_limited", "unavailable"];

/// The metrics of one server. The recorder is not global, so several servers can share a process.
pub(super) struct ServerMetrics(PrometheusRecorder);

impl ServerMetrics {
    pub(super) fn new() -> Result<Self, ServerError> {
        let builder = PrometheusBuilder::new().set_buckets(&DURATION_BUCKETS_S);
        let recorder = builder.map_err(|error| ServerError::Metrics(error.to_string()))?.build_recorder();
        with_local_recorder(&recorder, || {
            describe_counter!(REQUESTS, "Requests from devices, by outcome.");
            describe_counter!(SURNAME_CHECKS, "Surname checks from devices, by outcome.");
            describe_histogram!(DURATION, "Time from receiving a request to having its answer.");
            // A counter that starts at zero lets alerts see its first increase.
            OUTCOMES.into_iter().for_each(|outcome| counter!(REQUESTS, "outcome" => outcome).increment(0));
        });
        Ok(Self(recorder))
    }

    pub(super) fn record_request(&self, outcome: &'static str, duration: Duration) {
        with_local_recorder(&self.0, || {
            counter!(REQUESTS, "outcome" => outcome).increment(1);
            histogram!(DURATION).record(duration);
        });
    }

    pub(super) fn record_surname_check(&self, outcome: &'static str) {
        with_local_recorder(&self.0, || counter!(SURNAME_CHECKS, "outcome" => outcome).increment(1));
    }

    /// Moves the recorded durations into their histogram buckets. Otherwise they would pile up until the metrics are
    /// next scraped.
    pub(super) fn compact(&self) {
        self.0.handle().run_upkeep();
    }

    fn set_gauge(&self, name: &'static str, help: &'static str, value: u64) {
        with_local_recorder(&self.0, || {
            describe_gauge!(name, help);
            gauge!(name).set(value as f64);
        });
    }
}

pub(super) fn router<A: RegistryAdapter + 'static>(server: Arc<RunningServer<A>>) -> Router {
    Router::new()
        .route("/healthz", get(|| async { "ok\n" }))
        .route("/readyz", get(report_readiness::<A>))
        .route("/metrics", get(render_metrics::<A>))
        .with_state(server)
}

/// Returns the time since the registry server last read the ledger, or `None` if it runs without a ledger.
fn ledger_age_ms<A>(server: &RunningServer<A>) -> Option<u64> {
    let updated_ms = server.service.ledger.as_ref()?.summary().updated_ms;
    Some(server.service.clock.now_ms().saturating_sub(updated_ms.unwrap_or(0)))
}

fn check_readiness<A: RegistryAdapter>(server: &RunningServer<A>) -> Result<(), &'static str> {
    if server.is_stopping.load(Ordering::Relaxed) {
        Err("stopping\n")
    } else if !server.service.has_valid_key(server.service.clock.now_ms()) {
        Err("key-invalid\n")
    } else if server.service.signer.is_failing() {
        Err("signing-failed\n")
    } else if ledger_age_ms(server).is_some_and(|age_ms| age_ms > LEDGER_AGE_MS_MAX) {
        Err("ledger-unreachable\n")
    } else {
        Ok(())
    }
}

async fn report_readiness<A: RegistryAdapter>(
    State(server): State<Arc<RunningServer<A>>>,
) -> (StatusCode, &'static str) {
    match check_readiness(&server) {
        Ok(()) => (StatusCode::OK, "ready\n"),
        Err(reason) => (StatusCode::SERVICE_UNAVAILABLE, reason),
    }
}

async fn render_metrics<A: RegistryAdapter>(State(server): State<Arc<RunningServer<A>>>) -> impl IntoResponse {
    let metrics = &server.metrics;
    metrics.set_gauge("tamga_registry_ready", "1 if /readyz reports ready.", check_readiness(&server).is_ok().into());
    metrics.set_gauge("tamga_registry_connections", "Open connections from devices.", server.connections() as u64);
    if let Some(ledger) = &server.service.ledger {
        let summary = ledger.summary();
        let age_s = ledger_age_ms(&server).unwrap_or(0) / 1_000;
        metrics.set_gauge("tamga_registry_voters", "Voters on the roll, after amendments.", summary.voters);
        metrics.set_gauge("tamga_registry_amendments", "Roll amendments applied.", summary.amendments);
        metrics.set_gauge(
            "tamga_registry_devices",
            "Registered device keys, less revoked ones.",
            summary.devices as u64,
        );
        metrics.set_gauge("tamga_registry_ledger_size", "Size of the largest checkpoint read.", summary.ledger_size);
        metrics.set_gauge("tamga_registry_ledger_age_seconds", "Time since the ledger was last read.", age_s);
    }
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], metrics.0.handle().render())
}
