//! Keeps a slow connection to the registry open for the next voter.
//!
//! On 2G, opening a connection is half of a voter's wait. A station whose connections open quickly keeps none, so the
//! registry's connections go to the stations that need them.

use axum::body::Body;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tamga_web::tls::HttpConnection;
use tokio::time::{Instant, sleep};

/// A connection is kept if opening it took at least this long.
const SLOW_OPENING: Duration = Duration::from_millis(600);
/// How long a connection is kept without a request. Voters arrive about once a minute.
pub(crate) const IDLE_MAX: Duration = Duration::from_secs(120);
/// The age after which a connection gets no further request.
pub(crate) const AGE_MAX: Duration = Duration::from_secs(900);
/// How long a request on a kept connection may take before it is repeated on a new one. A mobile network can drop a
/// connection silently, and both attempts must fit into the eight seconds for which a desk waits.
pub(crate) const REUSE_QUIET_MAX: Duration = Duration::from_secs(3);

/// A connection, and the times that decide whether it is kept.
pub(crate) struct RegistryConnection {
    pub(crate) http: HttpConnection<Body>,
    opened_at: Instant,
    is_slow: bool,
}

impl RegistryConnection {
    /// Wraps a connection that has just been opened. `began` is when dialling began.
    pub(crate) fn new(http: HttpConnection<Body>, began: Instant) -> Self {
        Self { http, opened_at: began, is_slow: began.elapsed() >= SLOW_OPENING }
    }
}

/// The place for at most one idle connection, with the time of its last use.
#[derive(Default)]
pub(crate) struct KeptConnection(Arc<Mutex<Option<(RegistryConnection, Instant)>>>);

impl KeptConnection {
    pub(crate) fn take(&self) -> Option<RegistryConnection> {
        let (connection, _) = self.0.lock().unwrap_or_else(PoisonError::into_inner).take()?;
        (connection.opened_at.elapsed() < AGE_MAX).then_some(connection)
    }

    /// Keeps a connection for up to [`IDLE_MAX`] if it is slow, and otherwise closes it.
    pub(crate) fn keep(&self, connection: RegistryConnection) {
        if !connection.is_slow {
            return;
        }
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some((connection, Instant::now()));
        let place = Arc::downgrade(&self.0);
        tokio::spawn(async move {
            sleep(IDLE_MAX).await;
            if let Some(place) = place.upgrade() {
                let mut place = place.lock().unwrap_or_else(PoisonError::into_inner);
                place.take_if(|(_, used_at)| used_at.elapsed() >= IDLE_MAX);
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn keep_connection(opening_ms: u64) -> KeptConnection {
        let began = Instant::now();
        sleep(Duration::from_millis(opening_ms)).await;
        let http = HttpConnection::open(tokio::io::duplex(64).0).await.unwrap();
        let kept = KeptConnection::default();
        kept.keep(RegistryConnection::new(http, began));
        kept
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_slow_connection_is_kept_and_only_while_voters_come() {
        assert!(keep_connection(100).await.take().is_none());
        let unused = keep_connection(1_500).await;
        sleep(IDLE_MAX + Duration::from_secs(1)).await;
        assert!(unused.take().is_none());

        let busy = keep_connection(1_500).await;
        let mut voters = 0;
        while let Some(connection) = busy.take() {
            busy.keep(connection);
            voters += 1;
            sleep(Duration::from_secs(100)).await;
        }
        assert_eq!(voters, 9);
    }
}
