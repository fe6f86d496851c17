//! The connections to one peer, and the rule for when a transfer between nodes has failed.
//!
//! A [`Link`] has one connection for short calls, such as heartbeats, votes and cosignatures. Anything large travels on
//! a [`Lane`], which is a connection of its own, so that a short call never queues behind it.
//!
//! A transfer has no deadline. It fails only in these cases:
//!
//! | sign | noticed after |
//! |---|---|
//! | the short calls' connection is lost, and nothing arrives on the lane | a little over twice the link's timeout |
//! | nothing arrives on the lane | the lane's patience |
//! | less than [`TRANSFER_BYTES_PER_SECOND_MIN`] arrives | the patience, drawn out by the bytes that did arrive |
//!
//! A sender cannot see its request move, because the system and any proxy buffer megabytes. The last two cases
//! therefore begin only when the request would have arrived at the minimum rate.

use std::io;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use hyper_util::rt::TokioIo;
use tamga_platform::planted;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tonic::transport::{Channel, Endpoint};

use super::dialer::{Dialer, Stream};
use crate::types::Member;

/// The slowest transfer that counts as moving: 32 kbit/s. Without a floor, a peer could hold a transfer open endlessly
/// by sending a byte now and then.
pub const TRANSFER_BYTES_PER_SECOND_MIN: u32 = 4_000;

/// A transfer stopped moving, or was slower than [`TRANSFER_BYTES_PER_SECOND_MIN`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the transfer stopped, or was slower than {TRANSFER_BYTES_PER_SECOND_MIN} bytes a second")]
pub struct TransferStalled;

/// The connections to one peer. Each is opened on demand, and reopened after a failure.
#[derive(Debug, Clone)]
pub struct Link {
    route: Arc<Route>,
    control: Channel,
}

/// The state that all connections of a link share.
#[derive(Debug)]
struct Route {
    dialer: Arc<dyn Dialer>,
    peer: Member,
    timeout: Duration,
    lanes: Mutex<Vec<Weak<Traffic>>>,
    /// When the connection for short calls last received anything, or else when the link was created.
    heard_at: Mutex<Instant>,
}

impl Link {
    /// Creates a link to `peer`. `timeout` limits connecting, and the wait for the reply to a ping.
    ///
    /// A ping is only sent while a call is open. It waits a little longer than `timeout`, so that a peer which is
    /// called that often needs none.
    #[must_use]
    pub fn new(dialer: Arc<dyn Dialer>, peer: Member, timeout: Duration) -> Self {
        let heard_at = Mutex::new(Instant::now());
        let route = Arc::new(Route { dialer, peer, timeout, lanes: Mutex::default(), heard_at });
        let endpoint = route.endpoint().http2_keep_alive_interval(timeout * 9 / 8).keep_alive_timeout(timeout);
        let shared = Arc::clone(&route);
        let control = endpoint.connect_with_connector_lazy(tower::service_fn(move |_: http::Uri| {
            let guard = ControlGuard(Arc::clone(&shared));
            async move {
                let stream = guard.0.dial().await?;
                Ok::<_, io::Error>(TokioIo::new(WatchedStream { stream, watcher: guard }))
            }
        }));
        Self { route, control }
    }

    /// Returns the connection for short calls. The caller gives each of them a timeout.
    #[must_use]
    pub fn control(&self) -> Channel {
        self.control.clone()
    }

    /// Returns how long the connection for short calls has received nothing.
    pub(super) fn silence(&self) -> Duration {
        self.route.heard_at.lock().unwrap_or_else(PoisonError::into_inner).elapsed()
    }

    /// Adds a connection for transfers. `patience` is how long a transfer may stand still.
    #[must_use]
    pub fn open_lane(&self, patience: Duration) -> Lane {
        let arrivals = Mutex::new(Arrivals { bytes: 0, latest: None });
        let traffic = Arc::new(Traffic { arrivals, cut: watch::Sender::new(()) });
        let mut lanes = self.route.lanes.lock().unwrap_or_else(PoisonError::into_inner);
        lanes.retain(|lane| lane.strong_count() > 0);
        lanes.push(Arc::downgrade(&traffic));
        Lane { route: Arc::clone(&self.route), traffic, channel: Arc::default(), patience }
    }
}

impl Route {
    fn endpoint(&self) -> Endpoint {
        // The dialer handles the real address. HTTP only needs a placeholder host name.
        Endpoint::from_static("http://peer").connect_timeout(self.timeout)
    }

    async fn dial(&self) -> io::Result<Box<dyn Stream>> {
        self.dialer.dial(self.peer.id, &self.peer.address).await
    }
}

/// A connection for transfers. It sends no pings, because they would queue behind the data.
#[derive(Debug, Clone)]
pub struct Lane {
    route: Arc<Route>,
    traffic: Arc<Traffic>,
    channel: Arc<Mutex<Option<Channel>>>,
    patience: Duration,
}

impl Lane {
    /// Returns the lane's current connection. Ask again for each call, and wait for it with
    /// [`transfer`](Self::transfer).
    #[must_use]
    pub fn channel(&self) -> Channel {
        self.channel.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert_with(|| self.connect()).clone()
    }

    fn connect(&self) -> Channel {
        let route = Arc::clone(&self.route);
        let traffic = Arc::clone(&self.traffic);
        self.route.endpoint().connect_with_connector_lazy(tower::service_fn(move |_: http::Uri| {
            let route = Arc::clone(&route);
            let traffic = Arc::clone(&traffic);
            async move {
                let stream = route.dial().await?;
                Ok::<_, io::Error>(TokioIo::new(WatchedStream { stream, watcher: LaneWatcher::new(traffic) }))
            }
        }))
    }

    /// Waits for `reply` for as long as the transfer moves. `request_bytes` must reach the peer before it can answer.
    ///
    /// # Errors
    /// Returns [`TransferStalled`] if the transfer stands still or drips. Later calls then use a new connection.
    pub async fn transfer<T>(
        &self,
        request_bytes: usize,
        reply: impl Future<Output = T>,
    ) -> Result<T, TransferStalled> {
        let mut reply = pin!(reply);
        if planted::is("transfer-has-deadline") {
            return timeout_at(Instant::now() + self.patience, reply).await.map_err(|_| TransferStalled);
        }
        let mut counted = self.traffic.arrivals().bytes;
        let mut deadline = Instant::now() + self.patience + time_at_floor(request_bytes as u64);
        loop {
            if let Ok(reply) = timeout_at(deadline, &mut reply).await {
                return Ok(reply);
            }
            // Bytes earn time at the minimum rate, but a burst does not pay for a long silence after it.
            let Arrivals { bytes, latest } = self.traffic.arrivals();
            let earned = deadline + time_at_floor(bytes.saturating_sub(counted));
            deadline = latest.map_or(deadline, |latest| earned.min(latest + self.patience));
            counted = bytes;
            if deadline <= Instant::now() {
                *self.channel.lock().unwrap_or_else(PoisonError::into_inner) = None;
                return Err(TransferStalled);
            }
        }
    }
}

/// Returns how long `bytes` take at the minimum rate.
fn time_at_floor(bytes: u64) -> Duration {
    Duration::from_secs(bytes) / TRANSFER_BYTES_PER_SECOND_MIN
}

/// The state that a lane shares with its connections.
#[derive(Debug)]
struct Traffic {
    arrivals: Mutex<Arrivals>,
    /// Each change closes the lane's open connections.
    cut: watch::Sender<()>,
}

#[derive(Debug, Clone, Copy)]
struct Arrivals {
    bytes: u64,
    latest: Option<Instant>,
}

impl Traffic {
    fn arrivals(&self) -> Arrivals {
        *self.arrivals.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Observes one connection.
trait Watcher: Unpin {
    /// Returns an error if the connection must close.
    fn check(&mut self, _context: &mut Context<'_>) -> io::Result<()> {
        Ok(())
    }

    fn record_arrival(&self, bytes: usize);
}

/// Closes a link's silent lanes when its connection for short calls ends, or cannot be opened.
struct ControlGuard(Arc<Route>);

impl Watcher for ControlGuard {
    fn record_arrival(&self, _bytes: usize) {
        *self.0.heard_at.lock().unwrap_or_else(PoisonError::into_inner) = Instant::now();
    }
}

impl Drop for ControlGuard {
    fn drop(&mut self) {
        let lanes = self.0.lanes.lock().unwrap_or_else(PoisonError::into_inner);
        for lane in lanes.iter().filter_map(Weak::upgrade) {
            // A download can fill the line so that a ping is late. The peer is then plainly alive.
            if lane.arrivals().latest.is_none_or(|latest| latest.elapsed() >= self.0.timeout / 2) {
                lane.cut.send_replace(());
            }
        }
    }
}

struct LaneWatcher {
    traffic: Arc<Traffic>,
    /// Completes when the connection must close, and is `None` afterwards.
    cut: Option<BoxFuture<'static, ()>>,
}

impl LaneWatcher {
    fn new(traffic: Arc<Traffic>) -> Self {
        let mut cuts = traffic.cut.subscribe();
        Self { traffic, cut: Some(async move { cuts.changed().await.unwrap_or_default() }.boxed()) }
    }
}

impl Watcher for LaneWatcher {
    fn check(&mut self, context: &mut Context<'_>) -> io::Result<()> {
        if self.cut.as_mut().is_some_and(|cut| cut.poll_unpin(context).is_pending()) {
            return Ok(());
        }
        self.cut = None;
        Err(io::Error::new(io::ErrorKind::ConnectionAborted, "the peer does not answer short calls either"))
    }

    fn record_arrival(&self, bytes: usize) {
        let mut arrivals = self.traffic.arrivals.lock().unwrap_or_else(PoisonError::into_inner);
        *arrivals = Arrivals { bytes: arrivals.bytes.saturating_add(bytes as u64), latest: Some(Instant::now()) };
    }
}

struct WatchedStream<W> {
    stream: Box<dyn Stream>,
    watcher: W,
}

impl<W: Watcher> AsyncRead for WatchedStream<W> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        self.watcher.check(context)?;
        let before = buffer.filled().len();
        let polled = Pin::new(&mut self.stream).poll_read(context, buffer);
        if buffer.filled().len() > before {
            self.watcher.record_arrival(buffer.filled().len() - before);
        }
        polled
    }
}

impl<W: Watcher> AsyncWrite for WatchedStream<W> {
    fn poll_write(mut self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        self.watcher.check(context)?;
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.watcher.check(context)?;
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.watcher.check(context)?;
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.watcher.check(context)?;
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;
    use crate::network::TcpDialer;
    use crate::types::NodeId;

    const PATIENCE: Duration = Duration::from_secs(2);

    /// Receives `bytes` twice a second for `busy_s` seconds, and the reply after ten minutes. Returns the second in
    /// which the transfer failed.
    async fn fail_after(request_bytes: usize, bytes: usize, busy_s: u64) -> Option<u64> {
        let peer = Member { id: NodeId(2), address: String::new() };
        let lane = Link::new(Arc::new(TcpDialer), peer, PATIENCE).open_lane(PATIENCE);
        let watcher = LaneWatcher::new(Arc::clone(&lane.traffic));
        let began = Instant::now();
        let reply = async {
            for half_second in 0..1_200 {
                sleep(Duration::from_millis(500)).await;
                if half_second < 2 * busy_s {
                    watcher.record_arrival(bytes);
                }
            }
        };
        lane.transfer(request_bytes, reply).await.err().map(|_| began.elapsed().as_secs())
    }

    #[tokio::test(start_paused = true)]
    async fn transfer_fails_only_when_it_stands_still_or_drips() {
        assert_eq!(fail_after(0, 2_100, 600).await, None, "just above the floor");
        assert_eq!(fail_after(0, 0, 0).await, Some(2), "silent");
        assert_eq!(fail_after(0, 1_000_000, 30).await, Some(32), "a burst earns no long silence");
        assert_eq!(fail_after(0, 1, 600).await, Some(2), "dripping");
        assert_eq!(fail_after(400_000, 0, 0).await, Some(102), "the request may take 100 s");
    }
}
