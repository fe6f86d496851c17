//! Applies the rule in `floor` to asynchronous transfers.

use crate::floor::{credit_progress, time_at_floor};
use std::io;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::{Instant, timeout_at};

/// Counts the bytes that have moved to or from one peer. Clones share the count.
#[derive(Debug, Clone)]
pub struct Traffic(Arc<Mutex<ByteCount>>);

#[derive(Debug, Clone, Copy)]
struct ByteCount {
    bytes: u64,
    last_at: Instant,
}

impl Default for Traffic {
    fn default() -> Self {
        Self(Arc::new(Mutex::new(ByteCount { bytes: 0, last_at: Instant::now() })))
    }
}

impl Traffic {
    /// Records that `bytes` have just moved.
    pub fn record(&self, bytes: usize) {
        let mut moved = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *moved = ByteCount { bytes: moved.bytes.saturating_add(bytes as u64), last_at: Instant::now() };
    }

    /// Starts the clock of a transfer. Progress delays its timeouts by at most the time that `bytes_max` take at the
    /// slowest rate, so that a peer cannot prolong it with padding.
    #[must_use]
    pub fn start_clock(&self, bytes_max: usize) -> StallClock {
        let now = Instant::now();
        let delay_max = time_at_floor(bytes_max as u64);
        StallClock { traffic: self.clone(), seen_bytes: self.read().bytes, began: now, quiet_since: now, delay_max }
    }

    /// Wraps a stream so that the bytes read from it are counted.
    pub fn count_reads<S>(&self, stream: S) -> CountedStream<S> {
        CountedStream { stream, traffic: self.clone(), counts_writes: false }
    }

    /// Like [`count_reads`](Self::count_reads), but also counts writes. The kernel accepts some dozens of kilobytes at
    /// once, so this only suits timeouts that are long enough for a slow connection to send those.
    pub fn count_both_ways<S>(&self, stream: S) -> CountedStream<S> {
        CountedStream { stream, traffic: self.clone(), counts_writes: true }
    }

    fn read(&self) -> ByteCount {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The error for a transfer that has stopped, or is slower than [`BYTES_PER_SECOND_MIN`](crate::BYTES_PER_SECOND_MIN).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StallError;

impl From<StallError> for io::Error {
    fn from(_: StallError) -> Self {
        io::ErrorKind::TimedOut.into()
    }
}

/// The clock of one transfer. It stands still while bytes move.
#[derive(Debug)]
pub struct StallClock {
    traffic: Traffic,
    seen_bytes: u64,
    began: Instant,
    quiet_since: Instant,
    delay_max: Duration,
}

impl StallClock {
    /// Returns how long the clock has stood still. Add this to every timeout that counts from the transfer's start.
    pub fn delay(&mut self) -> Duration {
        let ByteCount { bytes, last_at } = self.traffic.read();
        self.quiet_since = credit_progress(self.quiet_since, bytes - self.seen_bytes, last_at);
        self.seen_bytes = bytes;
        (self.quiet_since - self.began).min(self.delay_max)
    }

    /// Waits for `transfer` until it has been quiet for `quiet_max`.
    ///
    /// # Errors
    /// [`StallError`] after that time. The transfer is then dropped.
    pub async fn run<F: Future>(mut self, quiet_max: Duration, transfer: F) -> Result<F::Output, StallError> {
        let mut transfer = pin!(transfer);
        let mut limit = quiet_max;
        loop {
            let Some(deadline) = self.began.checked_add(limit) else { return Ok(transfer.await) };
            if let Ok(output) = timeout_at(deadline, transfer.as_mut()).await {
                return Ok(output);
            }
            limit = quiet_max.saturating_add(self.delay());
            if self.began.elapsed() >= limit {
                return Err(StallError);
            }
        }
    }
}

/// A stream that reports its bytes to a [`Traffic`].
#[derive(Debug)]
pub struct CountedStream<S> {
    stream: S,
    traffic: Traffic,
    counts_writes: bool,
}

impl<S> CountedStream<S> {
    fn count_write(&self, written: Poll<io::Result<usize>>) -> Poll<io::Result<usize>> {
        if let Poll::Ready(Ok(bytes)) = &written
            && self.counts_writes
        {
            self.traffic.record(*bytes);
        }
        written
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for CountedStream<S> {
    fn poll_read(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.stream).poll_read(cx, buf))?;
        self.traffic.record(buf.filled().len() - before);
        Poll::Ready(Ok(()))
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for CountedStream<S> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write(cx, buf);
        self.count_write(written)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let written = Pin::new(&mut self.stream).poll_write_vectored(cx, bufs);
        self.count_write(written)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::sleep;

    /// Moves `bytes` every second for `seconds`, and then nothing. Returns when a timeout of 5 s ends the transfer.
    async fn time_until_stalled(bytes: usize, seconds: u32, bytes_max: usize) -> u64 {
        let traffic = Traffic::default();
        let began = Instant::now();
        let transfer = async {
            for _ in 0..seconds {
                sleep(Duration::from_secs(1)).await;
                traffic.record(bytes);
            }
            std::future::pending::<()>().await;
        };
        assert_eq!(traffic.start_clock(bytes_max).run(Duration::from_secs(5), transfer).await, Err(StallError));
        began.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn transfer_fails_only_when_too_little_moves() {
        assert_eq!(time_until_stalled(0, 0, usize::MAX).await, 5, "a dead peer");
        assert_eq!(time_until_stalled(1_000, 3_600, usize::MAX).await, 3_605, "the slowest connection");
        assert_eq!(time_until_stalled(1 << 30, 1, usize::MAX).await, 6, "a burst earns no time for later");
        assert_eq!(time_until_stalled(10, 3_600, usize::MAX).await, 5, "a peer that drips");
        assert_eq!(time_until_stalled(1_000, 3_600, 20_000).await, 25, "a peer that pads its reply");
    }
}
