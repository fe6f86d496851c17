//! Measures how a large ledger affects its users: verdict latency, write throughput, proof latency and audit speed.

use super::report::InUse;
use super::test_bed::{TestBed, median};
use crate::aftermath::{AuditedCopy, examine};
use crate::cluster::NodeProcess;
use crate::cluster::probe::get;
use crate::console::Console;
use crate::error::{RunResult, io_error};
use crate::speed::{Load, RunningCluster};
use tokio::time::Instant;

/// The number of records that a single client submits in the latency measurement.
const ALONE: u64 = 300;
/// The throughput measurement's parameters: (concurrent clients, total records).
const TOGETHER: (u32, u64) = (64, 3_000);
/// The number of voters reserved for the latency and throughput measurements. The bulk-loaded identifications must not
/// use these voters.
pub(super) const VOTERS: u64 = ALONE + TOGETHER.1;
const PROOFS: u64 = 1_000;

/// Measures latency, throughput, memory use and audit speed on a ledger that has already admitted the first `entries`
/// voters.
pub(super) async fn measure(test_bed: TestBed, entries: u64) -> RunResult<(TestBed, InUse)> {
    let population = &test_bed.day.world.population;
    let voters = (1..=population.size().ordinary).flat_map(|station| population.roll(station));
    let written = usize::try_from(entries).unwrap_or(usize::MAX);
    let mut remaining: Vec<_> = voters.skip(written).map(|voter| test_bed.visit(voter)).collect();
    remaining.reverse();
    let mut nodes = RunningCluster::from_test_bed(test_bed, remaining)?;
    let alone = Load::InFlight(1).run_against(&mut nodes, ALONE).await?;
    let together = Load::InFlight(TOGETHER.0).run_against(&mut nodes, TOGETHER.1).await?;
    let test_bed = nodes.into_test_bed();

    let proof_p50_ms = proofs(&test_bed, entries).await?;
    let rss_mib_max = test_bed.cluster.nodes.iter().filter_map(NodeProcess::rss_mib_max).max().unwrap_or(0);
    let in_use = InUse {
        entries,
        verdict_p50_ms: alone.waited.p50,
        records_per_s: together.rate,
        proof_p50_ms,
        rss_mib_max,
        audited_per_s: audit(&test_bed)?,
    };
    Ok((test_bed, in_use))
}

/// Returns the median latency of an inclusion proof, in ms.
async fn proofs(test_bed: &TestBed, entries: u64) -> RunResult<f64> {
    let node = test_bed.cluster.nodes.first().ok_or("no nodes")?;
    let mut times = Vec::new();
    for number in 0..PROOFS {
        // Spread the requests over the ledger, with a step that is coprime to most sizes.
        let path = format!("/api/v1/proofs/inclusion?leaf={}", number * 7_919_999 % entries);
        let began = Instant::now();
        let answer = get(node.public_address(), &path).await.map_err(io_error("ask for a proof"))?;
        times.push(began.elapsed().as_secs_f64() * 1_000.0);
        if !answer.starts_with("HTTP/1.1 200") {
            return Err(format!("no proof: {answer}").into());
        }
    }
    Ok(median(&mut times))
}

/// Audits a downloaded copy and returns the number of entries audited per second.
fn audit(test_bed: &TestBed) -> RunResult<f64> {
    let url =
        test_bed.cluster.nodes.first().map(|node| format!("http://{}", node.public_address())).unwrap_or_default();
    let copy = test_bed.folder.join("copy");
    let examined = tokio::task::block_in_place(|| examine(&url, &test_bed.day.world.trust, &copy, &Console::default()));
    let AuditedCopy { report, .. } = examined?;
    std::fs::remove_dir_all(&copy).map_err(io_error("remove the copy"))?;
    if report.ok {
        Ok(report.entries as f64 / report.seconds)
    } else {
        Err(format!("the audit has findings: {:?}", report.findings).into())
    }
}
