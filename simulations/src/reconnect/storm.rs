//! Reconnects all devices at the same moment. Like the station's program, each delivers its spooled records, and
//! retries after a pause if the nodes reject it or do not answer.

use super::Report;
use super::spools::Spool;
use crate::error::{OutOfOrder, RunResult};
use crate::population::{Visit, Voter};
use crate::recovery::TestBed;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use tamga_device::Device;
use tamga_ledger::promise::Judgement;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_station::{DELIVER_EVERY, RECEIPT_WITHIN};
use tokio::task::JoinSet;
use tokio::time::sleep;

/// How long a device keeps trying to deliver its spool. Any records left after that are reported as waiting.
const GIVEN_UP_AFTER: Duration = Duration::from_secs(240);
/// The interval between simulated attempts to vote at two stations at once.
const VOTER_EVERY: Duration = Duration::from_millis(50);
/// The maximum number of problems to describe in the report.
const PROBLEMS_MAX: usize = 10;

/// The combined results of all devices' deliveries.
pub(super) struct StormResults {
    pub(super) began: Instant,
    /// The highest leaf index among the delivered records.
    pub(super) last: LeafIndex,
    /// The figures of the deliveries and of the online voters. The others are left at their defaults.
    pub(super) report: Report,
}

/// The results of one device's delivery.
#[derive(Default)]
struct Delivery {
    /// How long the device waited for its first receipt. By the time it arrived, all the device's records had verdicts.
    judged: Option<Duration>,
    delivered: Duration,
    acknowledged: u64,
    second_votes: u64,
    waiting: u64,
    attempts_failed: u64,
    last: Option<LeafIndex>,
    problems: Vec<String>,
}

/// Makes all devices deliver their spooled records at the same time, and returns when their spools are empty.
pub(super) async fn deliver_all(test_bed: &TestBed, spools: Vec<Spool>) -> RunResult<StormResults> {
    let voters: Vec<Voter> = spools.iter().map(|spool| spool.last).collect();
    let kept = spools.iter().map(|spool| spool.device.waiting().len() as u64).sum();
    let began = Instant::now();
    let over = Arc::new(AtomicBool::new(false));
    let mut devices = JoinSet::new();
    for spool in spools {
        devices.spawn(async move { deliver(&spool.device, began).await });
    }
    let day = test_bed.day.clone();
    let ended = Arc::clone(&over);
    let online = tokio::spawn(async move { race_online_stations(&day, &voters, &ended).await });
    let mut all = Report { kept, ..Report::default() };
    let mut last = None;
    while let Some(one) = devices.join_next().await {
        let one = one?;
        all.judged_s = all.judged_s.max(one.judged.unwrap_or_default().as_secs_f64());
        all.delivered_s = all.delivered_s.max(one.delivered.as_secs_f64());
        last = last.max(one.last);
        all.acknowledged += one.acknowledged;
        all.second_votes += one.second_votes;
        all.waiting += one.waiting;
        all.attempts_failed += one.attempts_failed;
        all.problems.extend(one.problems);
    }
    over.store(true, Ordering::Release);
    let online = online.await??;
    all.problems.extend(online.problems);
    all.problems.truncate(PROBLEMS_MAX);
    let report =
        Report { asked_online: online.asked, admitted_online: online.admitted, admitted_twice: online.twice, ..all };
    Ok(StormResults { began, last: last.max(online.last).unwrap_or(LeafIndex::ZERO), report })
}

async fn deliver(device: &Device, began: Instant) -> Delivery {
    let mut done = Delivery::default();
    loop {
        let on_delivered = |delivered: &tamga_device::DeliveredRecord| {
            done.judged.get_or_insert_with(|| began.elapsed());
            done.acknowledged += 1;
            done.last = done.last.max(Some(delivered.judged.leaf));
            match second_vote(&delivered.judged) {
                Ok(second) => done.second_votes += u64::from(second),
                Err(problem) => done.problems.push(problem),
            }
        };
        let tried = device.deliver(RECEIPT_WITHIN, on_delivered).await;
        done.waiting = device.waiting().len() as u64;
        done.delivered = began.elapsed();
        if done.waiting == 0 {
            return done;
        }
        done.attempts_failed += 1;
        if began.elapsed() > GIVEN_UP_AFTER {
            let why = tried.err().map_or_else(String::new, |error| error.to_string());
            done.problems.push(format!("{} records of a device still wait: {why}", done.waiting));
            return done;
        }
        sleep(DELIVER_EVERY).await;
    }
}

/// Returns whether the record was flagged because its voter had already been admitted online. Any other flag or a
/// rejection is an error.
fn second_vote(judged: &Judgement) -> Result<bool, String> {
    match &judged.verdict {
        Verdict::Accepted(flags) => match flags.as_slice() {
            [] => Ok(false),
            [flag] if flag.code == FlagCode::OfflineCollision.number() => Ok(true),
            _ => Err(format!("a kept record at leaf {}: {}", judged.leaf, judged.verdict)),
        },
        Verdict::Refused(_) => Err(format!("a kept record at leaf {}: {}", judged.leaf, judged.verdict)),
    }
}

#[derive(Default)]
struct OnlineRaces {
    asked: u64,
    admitted: u64,
    twice: u64,
    last: Option<LeafIndex>,
    problems: Vec<String>,
}

/// Simulates double voting while the spools are being delivered. Each voter has already been identified offline, and
/// now tries to vote at two online stations at once.
async fn race_online_stations(day: &crate::day::Day, voters: &[Voter], over: &AtomicBool) -> RunResult<OnlineRaces> {
    let mut found = OnlineRaces::default();
    let mut stations = (1..=day.world.population.size().stations()).rev();
    let (Some(one), Some(other)) = (stations.next(), stations.next()) else { return Ok(found) };
    for voter in voters.iter().rev() {
        if over.load(Ordering::Acquire) {
            break;
        }
        let (here, there) = tokio::try_join!(ask(day, *voter, one), ask(day, *voter, other))?;
        let admitted = [&here, &there].into_iter().filter(|judged| judged.verdict.is_accepted()).count() as u64;
        found.asked += 1;
        found.admitted += admitted;
        found.twice += u64::from(admitted > 1);
        for judged in [here, there] {
            found.last = found.last.max(Some(judged.leaf));
            if !matches!(judged.verdict, Verdict::Accepted(_) | Verdict::Refused(Refusal::AlreadyAdmitted)) {
                found.problems.push(format!("a voter with a line, leaf {}: {}", judged.leaf, judged.verdict));
            }
        }
        sleep(VOTER_EVERY).await;
    }
    Ok(found)
}

async fn ask(day: &crate::day::Day, voter: Voter, station: u32) -> RunResult<Judgement> {
    let desk = day.world.desk(station).ok_or(OutOfOrder("a visit to an unknown station"))?;
    let mut device = desk.device.lock().await;
    let record = day.world.identification(desk, &mut device, &Visit { voter, station, remote: true })?;
    day.nodes.devices.submit("an identification", day.nodes.device_of(desk.unit), &record).await
}
