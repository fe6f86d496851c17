//! A service's admin port: `/healthz`, `/readyz` and `/metrics`.

use axum::Router;
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::routing::get;
use metrics::{counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram, with_local_recorder};
use metrics_exporter_prometheus::{PrometheusBuilder, PrometheusRecorder};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

const DURATION_BUCKETS_S: [f64; 8] = [0.000_5, 0.001, 0.005, 0.025, 0.1, 0.5, 1.5, 8.0];

/// A service that an [`AdminPort`] reports on.
pub trait MonitoredService: Send + Sync + 'static {
    /// Checks whether the service can do its work.
    ///
    /// # Errors
    /// The reason that `/readyz` reports, such as `stopping`.
    fn check_readiness(&self) -> Result<(), &'static str>;

    /// Returns the current metrics in Prometheus's text format.
    fn render_metrics(&self) -> String;
}

/// A running admin port. It has no authentication, and stops when it is dropped.
#[derive(Debug)]
pub struct AdminPort(JoinHandle<io::Result<()>>);

impl AdminPort {
    /// Starts serving in the background. Call this inside a tokio runtime.
    #[must_use]
    pub fn spawn(listener: TcpListener, service: Arc<dyn MonitoredService>) -> Self {
        let router = Router::new()
            .route("/healthz", get(|| async { "ok\n" }))
            .route("/readyz", get(report_readiness))
            .route("/metrics", get(render_metrics))
            .with_state(service);
        Self(tokio::spawn(axum::serve(listener, router).into_future()))
    }
}

impl Drop for AdminPort {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Binds the listener of an admin port.
///
/// # Errors
/// [`io::ErrorKind::InvalidInput`] if `address` is not on loopback, or the error from binding it.
pub async fn bind_loopback(address: SocketAddr) -> io::Result<TcpListener> {
    if !address.ip().is_loopback() {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    TcpListener::bind(address).await
}

async fn report_readiness(State(service): State<Arc<dyn MonitoredService>>) -> (StatusCode, String) {
    match service.check_readiness() {
        Ok(()) => (StatusCode::OK, "ready\n".to_owned()),
        Err(reason) => (StatusCode::SERVICE_UNAVAILABLE, format!("{reason}\n")),
    }
}

async fn render_metrics(State(service): State<Arc<dyn MonitoredService>>) -> impl IntoResponse {
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], service.render_metrics())
}

/// The metrics of one service. The recorder is not global, so several services can share a process.
pub struct Metrics(PrometheusRecorder);

impl Default for Metrics {
    fn default() -> Self {
        Self::new()
    }
}

impl Metrics {
    /// Creates an empty set of metrics.
    #[must_use]
    pub fn new() -> Self {
        // Only an empty list of buckets is an error.
        Self(PrometheusBuilder::new().set_buckets(&DURATION_BUCKETS_S).unwrap_or_default().build_recorder())
    }

    /// Sets a gauge.
    pub fn set_gauge(&self, name: &'static str, help: &'static str, value: u64) {
        self.set_float_gauge(name, help, value as f64);
    }

    /// Sets a gauge whose value may be negative or fractional.
    pub fn set_float_gauge(&self, name: &'static str, help: &'static str, value: f64) {
        with_local_recorder(&self.0, || {
            describe_gauge!(name, help);
            gauge!(name).set(value);
        });
    }

    /// Increases a counter. `label` is a name and its value. Add 0 at startup, so that alerts see the first increase.
    pub fn add_to_counter(
        &self,
        name: &'static str,
        help: &'static str,
        label: Option<(&'static str, &'static str)>,
        amount: u64,
    ) {
        with_local_recorder(&self.0, || {
            describe_counter!(name, help);
            match label {
                Some((key, value)) => counter!(name, key => value).increment(amount),
                None => counter!(name).increment(amount),
            }
        });
    }

    /// Adds a duration to a histogram. The caller must also call [`compact`](Self::compact) every few seconds.
    pub fn record_duration(&self, name: &'static str, help: &'static str, duration: Duration) {
        with_local_recorder(&self.0, || {
            describe_histogram!(name, help);
            histogram!(name).record(duration);
        });
    }

    /// Moves the recorded durations into their histogram buckets. Otherwise they would pile up until the metrics are
    /// next scraped.
    pub fn compact(&self) {
        self.0.handle().run_upkeep();
    }

    /// Returns the metrics in Prometheus's text format.
    #[must_use]
    pub fn render(&self) -> String {
        self.0.handle().render()
    }
}
