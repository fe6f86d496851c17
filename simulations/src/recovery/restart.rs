//! Measures the time from starting a node's process until `/readyz` returns 200, both after a clean shutdown and after
//! a SIGKILL. The ledger has its full size, and the other nodes keep running.

use super::bulk::{BulkLedger, wait_until_ready};
use super::report::Restart;
use super::test_bed::{TestBed, median};
use crate::error::RunResult;
use std::time::Instant;

/// The id of the node that is restarted.
const NODE: u32 = 2;

/// Restarts one node `restarts` times after a clean shutdown, and as many times after a SIGKILL.
pub(super) async fn measure(ledger: BulkLedger, restarts: u32) -> RunResult<(TestBed, Restart)> {
    let BulkLedger { mut test_bed, timings } = ledger;
    let mut orderly = Vec::new();
    let mut killed = Vec::new();
    for _ in 0..restarts {
        orderly.push(measure_once(&mut test_bed, false).await?);
        killed.push(measure_once(&mut test_bed, true).await?);
    }
    let max_ms = orderly.iter().chain(&killed).copied().fold(0.0, f64::max);
    let restart = Restart {
        entries: timings.entries,
        restarts,
        after_end_p50_ms: median(&mut orderly),
        after_kill_p50_ms: median(&mut killed),
        max_ms,
    };
    Ok((test_bed, restart))
}

async fn measure_once(test_bed: &mut TestBed, kill: bool) -> RunResult<f64> {
    let node = test_bed.node_mut(NODE)?;
    if kill {
        node.kill().await;
    } else {
        node.ask_to_end();
        node.end().await;
    }
    let began = Instant::now();
    node.restart()?;
    wait_until_ready(test_bed, &[NODE]).await?;
    Ok(began.elapsed().as_secs_f64() * 1_000.0)
}
