//! Decides when a public connection must give up its place: when it is idle, or is one reader too many.
//!
//! hyper times out idle HTTP/1.1 connections, but not HTTP/2 ones. Its pings do not help, because a browser answers
//! them for as long as it runs, and none is sent before the client's preface.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use http::{Method, Response};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep};

use super::http::Version;
use crate::stop::{Stop, Stopper};

/// How many header timeouts an HTTP/2 connection may be idle for between requests. A station would otherwise repeat its
/// handshake for every voter.
const IDLE_TIMEOUTS: u32 = 6;

/// The connections that may make `GET` and `HEAD` requests. Devices make neither, so the other places stay theirs.
#[derive(Clone)]
pub(super) struct ReaderPlaces {
    pub(super) places: Arc<Semaphore>,
    pub(super) refuse: fn() -> Response<Body>,
}

/// The requests of one connection.
pub(super) struct Activity {
    state: Mutex<State>,
    header_timeout: Duration,
    readers: Option<ReaderPlaces>,
    closer: Stopper,
    /// Signals that the connection must take no further requests.
    pub(super) closing: Stop,
}

#[derive(Default)]
struct State {
    open_requests: usize,
    last_answered: Option<Instant>,
    reader_place: Option<OwnedSemaphorePermit>,
}

/// Keeps a connection from counting as idle, from a request's arrival until its response ends.
pub(super) struct OpenRequest(Arc<Activity>);

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.open_requests -= 1;
        state.last_answered = Some(Instant::now());
    }
}

impl Activity {
    pub(super) fn new(header_timeout: Duration, readers: Option<ReaderPlaces>) -> Arc<Self> {
        let (closer, closing) = Stopper::new();
        Arc::new(Self { state: Mutex::default(), header_timeout, readers, closer, closing })
    }

    /// Registers a request. If it is a reader's and no place is left, returns its refusal and closes the connection.
    pub(super) fn begin(self: &Arc<Self>, method: &Method) -> Result<OpenRequest, fn() -> Response<Body>> {
        let mut state = self.state.lock();
        if let Some(readers) = &self.readers
            && state.reader_place.is_none()
            && matches!(*method, Method::GET | Method::HEAD)
        {
            let Ok(place) = Arc::clone(&readers.places).try_acquire_owned() else {
                self.closer.stop();
                return Err(readers.refuse);
            };
            state.reader_place = Some(place);
        }
        state.open_requests += 1;
        Ok(OpenRequest(Arc::clone(self)))
    }

    /// Signals `closing` when the connection is idle. Resolves if the client then fails to close it.
    pub(super) async fn abandoned(&self, version: Version) {
        tokio::select! {
            biased;
            () = self.closing.stopped() => {}
            () = self.idle(), if version == Version::Two => self.closer.stop(),
        }
        loop {
            sleep(self.header_timeout).await;
            if self.state.lock().open_requests == 0 {
                return;
            }
        }
    }

    async fn idle(&self) {
        let limit = self.header_timeout.saturating_mul(IDLE_TIMEOUTS);
        let mut wait = self.header_timeout;
        while !wait.is_zero() {
            sleep(wait).await;
            wait = match *self.state.lock() {
                State { open_requests: 1.., .. } => limit,
                State { last_answered: Some(since), .. } => limit.saturating_sub(since.elapsed()),
                State { last_answered: None, .. } => Duration::ZERO,
            };
        }
    }
}
