//! The bandwidth of the lines between nodes.
//!
//! Each direction between two nodes has a rate and a queue, both drawn from the seed. All connections share them, so a
//! heartbeat waits for the bulk that is queued before it. The lines stay slow when the faults are healed.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tamga_consensus::Stream;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};

use crate::environment::SimTime;
use crate::plan::Plan;
use crate::random::SplitMix;

/// The bytes that a sender can write before it waits for the line, as with a socket's buffer.
const SOCKET_BYTES: usize = 256 << 10;
/// The range of a line's queue: how long one connection can occupy the line before another gets its turn, in ms.
const QUEUE_MS: (u64, u64) = (5, 50);

/// All lines of a simulation.
#[derive(Clone)]
pub(crate) struct Lines {
    seed: u64,
    kbit: (u64, u64),
    time: SimTime,
    /// When each line, by sender and receiver, will have carried what is queued on it, in µs.
    free_at_us: Arc<Mutex<BTreeMap<(u32, u32), u64>>>,
}

impl std::fmt::Debug for Lines {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Lines").field("kbit", &self.kbit).finish_non_exhaustive()
    }
}

impl Lines {
    pub(crate) fn new(plan: &Plan, time: &SimTime) -> Self {
        let kbit = (plan.network.kbit_min, plan.network.kbit_max);
        Self { seed: plan.seed, kbit, time: time.clone(), free_at_us: Arc::default() }
    }

    /// Routes a connection from `caller` to `callee` over their lines, unless the plan does not limit them.
    pub(crate) fn limit(&self, caller: u32, callee: u32, stream: impl Stream) -> Box<dyn Stream> {
        if self.kbit.0 == 0 {
            return Box::new(stream);
        }
        let (near, far) = tokio::io::duplex(SOCKET_BYTES);
        let lines = self.clone();
        tokio::spawn(async move {
            let (from_caller, to_caller) = tokio::io::split(far);
            let (from_callee, to_callee) = tokio::io::split(stream);
            // When one direction fails, both ends close, and the nodes see that.
            let _ = tokio::try_join!(
                lines.carry((caller, callee), from_caller, to_callee),
                lines.carry((callee, caller), from_callee, to_caller),
            );
        });
        Box::new(near)
    }

    async fn carry(
        &self,
        line: (u32, u32),
        mut source: impl AsyncRead + Unpin,
        mut sink: impl AsyncWrite + Unpin,
    ) -> io::Result<()> {
        let mut rng = SplitMix::new(self.seed, &format!("line {line:?}"));
        let kbit = rng.between(self.kbit.0, self.kbit.1);
        let mut queue = vec![0; (kbit * rng.between(QUEUE_MS.0, QUEUE_MS.1)).div_ceil(8) as usize];
        loop {
            let length = source.read(&mut queue).await?;
            if length == 0 {
                return sink.shutdown().await;
            }
            let wait_ms = self.enqueue(line, length as u64 * 8_000 / kbit);
            if wait_ms > 0 {
                tokio::time::sleep(Duration::from_millis(wait_ms)).await;
            }
            sink.write_all(&queue[..length]).await?;
        }
    }

    /// Occupies a line for `busy_us` after what is already queued, and returns the time until then, in ms.
    fn enqueue(&self, line: (u32, u32), busy_us: u64) -> u64 {
        let now_us = self.time.ms() * 1_000;
        let mut lines = self.free_at_us.lock().unwrap_or_else(PoisonError::into_inner);
        let free_at_us = lines.entry(line).or_default();
        *free_at_us = now_us.max(*free_at_us) + busy_us;
        (*free_at_us - now_us) / 1_000
    }
}
