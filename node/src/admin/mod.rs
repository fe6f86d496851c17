//! The operator's HTTP endpoints on loopback: liveness, readiness, status and metrics.
//!
//! | route | response |
//! |---|---|
//! | `/healthz` | 200 while the process should keep running, 503 once it must stop |
//! | `/readyz` | 200 while the node accepts records, otherwise 503 with the reason; also lists missing signatures |
//! | `/status` | the core's full status, as JSON |
//! | `/witnesses` | what each outside witness has cosigned, and its latest error, as JSON |
//! | `/certificates` | the TLS certificates being served and their expiry, as JSON |
//! | `/metrics` | Prometheus metrics; no label ever names a voter, a tag or a record |
//!
//! A node is ready once it has caught up, is in contact with a leader, and has a working disk with free space. The
//! endpoints respond from the start of the process, even while the ledger is being replayed.

mod measures;

use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use axum::{Json, Router};
use http::{StatusCode, header};
use metrics::{counter, gauge};
use metrics_exporter_prometheus::PrometheusHandle;
use serde::Serialize;
use serde_json::json;
use tamga_consensus::Stream;
use tamga_ledger::verdict::Refusal;
use tamga_platform::calendar::iso_utc;

use self::measures::DiskUse;
use crate::certificates::Certificates;
use crate::core::{Core, MissingCosigner, NodeStatus, Stall};
use crate::publish::PublicationStatus;
use crate::server::{Handler, HttpServer, Stop};
use crate::witnesses::Witnesses;

/// The interval at which buffered samples are drained from the metrics histograms.
const METRICS_UPKEEP: Duration = Duration::from_secs(5);
/// An organisation is reported as missing once it takes longer than this to cosign a checkpoint.
const SIGNED_WITHIN_MS: u64 = 2_000;

/// The state behind the admin endpoints. The node's core may still be starting.
#[derive(Clone, Default)]
pub struct Admin {
    core: Arc<OnceLock<Arc<Core>>>,
    metrics: Option<PrometheusHandle>,
    witnesses: Arc<OnceLock<Witnesses>>,
    certificates: Arc<OnceLock<Certificates>>,
    disk: Arc<Mutex<DiskUse>>,
}

impl std::fmt::Debug for Admin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Admin").field("started", &self.core.get().is_some()).finish_non_exhaustive()
    }
}

impl Admin {
    /// Creates the admin state. `metrics` renders the process's metrics, and without it `/metrics` is empty.
    #[must_use]
    pub fn new(metrics: Option<PrometheusHandle>) -> Self {
        if metrics.is_some() {
            measures::describe();
            gauge!("tamga_build_info", "version" => env!("CARGO_PKG_VERSION")).set(1.0);
            // Match `/readyz` during replay. Without this gauge, no alert would fire for a node that never finishes
            // starting.
            gauge!("tamga_ready").set(0.0);
            // A counter that starts at zero lets alerts see its first increase.
            counter!("tamga_starved_total").increment(0);
            counter!("tamga_log_lines_dropped_total").increment(0);
            // The codes after this one belong to other kinds of record.
            for refusal in Refusal::ALL.iter().filter(|refusal| **refusal <= Refusal::ModeMismatch) {
                counter!("tamga_identifications_rejected_total", "code" => refusal.slug()).increment(0);
            }
        }
        Self { metrics, ..Self::default() }
    }

    /// Attaches the node's core once it has started. Later calls have no effect.
    pub fn set_core(&self, core: &Arc<Core>) {
        let _only_the_first_counts = self.core.set(Arc::clone(core));
    }

    /// Attaches the external witnesses, so that the admin endpoints can report on them. Later calls have no effect.
    pub(crate) fn set_witnesses(&self, witnesses: &Witnesses) {
        let _only_the_first_counts = self.witnesses.set(witnesses.clone());
    }

    /// Attaches the TLS certificates. Later calls have no effect.
    pub(crate) fn set_certificates(&self, certificates: &Certificates) {
        let _only_the_first_counts = self.certificates.set(certificates.clone());
    }

    /// Returns the router for the admin endpoints.
    pub fn router(&self) -> Router {
        Router::new()
            .route("/healthz", get(healthz))
            .route("/readyz", get(readyz))
            .route("/status", get(status))
            .route("/witnesses", get(witnesses))
            .route("/certificates", get(certificates))
            .route("/metrics", get(metrics_text))
            .with_state(self.clone())
    }

    /// Returns whether a metrics recorder is installed.
    pub(crate) const fn measures(&self) -> bool {
        self.metrics.is_some()
    }

    /// Periodically drains histograms, which would grow if nobody scraped them, and samples free disk space. Runs until
    /// `stop`.
    pub(crate) async fn keep_metrics(self, stop: Stop) {
        let Some(metrics) = &self.metrics else { return };
        let stopped = stop.stopped();
        tokio::pin!(stopped);
        while tokio::time::timeout(METRICS_UPKEEP, &mut stopped).await.is_err() {
            metrics.run_upkeep();
            if let Some(core) = self.core.get() {
                let free = core.status().disk_free_bytes;
                let mut disk = self.disk.lock().unwrap_or_else(PoisonError::into_inner);
                disk.see(core.now_ms(), free);
                if let Some(left) = disk.full_in_s() {
                    gauge!("tamga_disk_full_in_seconds").set(left);
                }
            }
        }
    }

    fn report(&self) -> Option<StatusReport> {
        self.core.get().map(|core| StatusReport::new(core))
    }
}

/// The body of `/status`.
#[derive(Debug, Serialize)]
struct StatusReport {
    #[serde(flatten)]
    status: NodeStatus,
    stalled: Option<Stall>,
    publication: PublicationStatus,
}

impl StatusReport {
    fn new(core: &Core) -> Self {
        Self { status: core.status(), stalled: core.stall(), publication: core.publication_status() }
    }

    fn is_ready(&self) -> bool {
        self.stalled.is_none() && self.status.is_ready()
    }
}

async fn healthz(State(admin): State<Admin>) -> (StatusCode, String) {
    match admin.report().and_then(|report| report.status.fatal) {
        Some(reason) => (StatusCode::SERVICE_UNAVAILABLE, format!("must stop: {reason}\n")),
        None => (StatusCode::OK, "alive\n".to_owned()),
    }
}

async fn readyz(State(admin): State<Admin>) -> (StatusCode, String) {
    let Some(core) = admin.core.get() else {
        return (StatusCode::SERVICE_UNAVAILABLE, "not ready: starting, the ledger is being replayed\n".to_owned());
    };
    let report = StatusReport::new(core);
    let remarks = format!("{}{}", missing(&report.status, core.now_ms()), roll(&report.status));
    if report.is_ready() {
        (StatusCode::OK, format!("ready\n{remarks}"))
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {}\n{remarks}", hindrances(&report).join("; ")))
    }
}

/// Returns one line for each organisation whose signature on the newest pending checkpoint is overdue.
fn missing(status: &NodeStatus, now_ms: u64) -> String {
    let overdue = |one: &&MissingCosigner| now_ms.saturating_sub(one.since_ms) >= SIGNED_WITHIN_MS;
    let line =
        |one: &MissingCosigner| format!("no signature of {} since {}\n", one.organisation, iso_utc(one.since_ms));
    status.missing_cosigners.iter().filter(overdue).map(line).collect()
}

/// Returns a warning line if the Roll seal is due but missing, and an empty string otherwise. The warning appears
/// whether or not the node is healthy.
const fn roll(status: &NodeStatus) -> &'static str {
    if status.roll_not_sealed { "roll not sealed: no polling station can open before it is\n" } else { "" }
}

fn hindrances(StatusReport { status, stalled, .. }: &StatusReport) -> Vec<String> {
    let mut reasons = Vec::new();
    if let Some(fatal) = &status.fatal {
        reasons.push(format!("must stop: {}", fatal));
    }
    if let Some(damage) = &status.damaged {
        reasons.push(damage.to_string());
    }
    if status.diverged {
        reasons.push("a quorum of organisations has other roots than this node".to_owned());
    }
    if let Some(unborn) = &status.unborn {
        reasons.push(format!("a new node {unborn}"));
    } else if status.leader.is_none() {
        reasons.push("no leader is known: too few nodes are reachable".to_owned());
    }
    // Without a quorum the status names no leader, which is reported above.
    let is_explained =
        |stall: &Stall| *stall == Stall::NoQuorum || (*stall == Stall::Behind && status.behind.is_some());
    reasons.extend(stalled.filter(|stall| !is_explained(stall)).map(|stall| stall.to_string()));
    match status.behind {
        Some(lag) => reasons.push(lag.to_string()),
        None if status.catching_up => reasons.push("catching up".to_owned()),
        None => {}
    }
    if status.disk_low || status.disk_full {
        let free_mib = status.disk_free_bytes >> 20;
        reasons.push(format!("the disk is nearly full ({free_mib} MiB free): nothing is taken, reading goes on"));
    }
    if status.leaving {
        reasons.push("a planned stop is under way".to_owned());
    }
    if status.removed {
        reasons.push("the organisations have removed this node: stop it".to_owned());
    }
    if reasons.is_empty() {
        reasons.push("no reason known".to_owned());
    }
    reasons
}

async fn status(State(admin): State<Admin>) -> Response {
    match admin.report() {
        Some(report) => Json(report).into_response(),
        None => (StatusCode::SERVICE_UNAVAILABLE, Json(json!({ "starting": true }))).into_response(),
    }
}

async fn certificates(State(admin): State<Admin>) -> Response {
    match admin.certificates.get() {
        Some(certificates) => Json(certificates.status()).into_response(),
        None => (StatusCode::SERVICE_UNAVAILABLE, "starting\n").into_response(),
    }
}

async fn witnesses(State(admin): State<Admin>) -> Response {
    match admin.witnesses.get() {
        Some(witnesses) => Json(witnesses.standing()).into_response(),
        None => (StatusCode::NOT_FOUND, "no outside witnesses are configured\n").into_response(),
    }
}

async fn metrics_text(State(admin): State<Admin>) -> Response {
    if let Some(report) = admin.report() {
        record(&report);
    }
    let text = admin.metrics.as_ref().map(PrometheusHandle::render).unwrap_or_default();
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text).into_response()
}

/// Updates the gauges that mirror the status, so that a scrape sees current values.
#[expect(clippy::cast_precision_loss, reason = "gauges are floats; 2^53 is far beyond every size here")]
fn record(report: &StatusReport) {
    let status = &report.status;
    let set = |name: &'static str, value: f64| gauge!(name).set(value);
    set("tamga_raft_term", status.term as f64);
    set("tamga_raft_leader", f64::from(u8::from(status.role == "leader")));
    set("tamga_raft_leader_node", f64::from(status.leader.unwrap_or(0)));
    set("tamga_applied_size", status.applied_size as f64);
    set("tamga_published_size", status.published_size as f64);
    set("tamga_cut_size", status.cut_size as f64);
    set("tamga_cosigned_size", status.cosigned_size as f64);
    set("tamga_apply_lag", status.apply_lag as f64);
    set("tamga_outbox_records", status.outbox_records as f64);
    set("tamga_outbox_bytes", status.outbox_bytes as f64);
    set("tamga_outbox_oldest_seconds", status.outbox_oldest_ms as f64 / 1_000.0);
    set("tamga_ready", f64::from(u8::from(report.is_ready())));
    set("tamga_stalled", f64::from(u8::from(report.stalled.is_some_and(|stall| stall != Stall::Behind))));
    set("tamga_behind_entries", status.behind.map_or(0, |lag| lag.entries) as f64);
    set("tamga_caught_up_in_seconds", status.behind.and_then(|lag| lag.remaining_s).unwrap_or(0) as f64);
    set("tamga_not_gaining", f64::from(u8::from(status.behind.is_some_and(|lag| lag.gaining == Some(false)))));
    set("tamga_damaged", f64::from(u8::from(status.damaged.is_some())));
    set("tamga_diverged", f64::from(u8::from(status.diverged)));
    set("tamga_disk_low", f64::from(u8::from(status.disk_low)));
    set("tamga_disk_full", f64::from(u8::from(status.disk_full)));
    set("tamga_disk_free_bytes", status.disk_free_bytes as f64);
    set("tamga_clock_off_seconds", status.clock_off_ms as f64 / 1_000.0);
    set("tamga_nodes", status.nodes.len() as f64);
    set("tamga_roll_not_sealed", f64::from(u8::from(status.roll_not_sealed)));
    set("tamga_removed", f64::from(u8::from(status.removed)));
    set("tamga_unborn", f64::from(u8::from(status.unborn.is_some())));
    let publication = &report.publication;
    set("tamga_not_cosigning", f64::from(u8::from(publication.must_cosign && status.cosigner != "signing")));
    set("tamga_spent_standby_keys", publication.spent_standby_keys.len() as f64);
    set("tamga_withdrawn_keys", publication.withdrawn_keys.len() as f64);
}

/// Serves the admin routes.
#[derive(Debug)]
pub(crate) struct AdminListener {
    /// The HTTP server, built from [`Admin::router`].
    pub server: HttpServer,
}

#[async_trait]
impl Handler for AdminListener {
    fn name(&self) -> &'static str {
        "admin"
    }

    async fn serve(&self, stream: Box<dyn Stream>, from: std::net::SocketAddr, stop: &Stop) {
        // The listener is bound to loopback, but check anyway in case the system routes other traffic to it.
        if from.ip().to_canonical().is_loopback() {
            self.server.serve_http1(stream, stop).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use metrics_exporter_prometheus::PrometheusBuilder;

    use super::*;

    #[test]
    fn metrics_say_that_a_node_is_not_ready_while_it_starts() {
        let recorder = PrometheusBuilder::new().build_recorder();
        let text = metrics::with_local_recorder(&recorder, || {
            let _starting = Admin::new(Some(recorder.handle()));
            recorder.handle().render()
        });
        assert!(text.contains("\ntamga_ready 0\n"), "{text}");
    }
}
