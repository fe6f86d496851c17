//! The voting phases, from the zero reports to the last voter abroad.

use super::tasks::for_each;
use super::{Day, STATIONS_AT_ONCE};
use crate::console::{Console, Phase};
use crate::error::{RunError, RunResult};
use crate::population::{Event, Voter};
use crate::schedule::{CURVE, HOURS};
use std::collections::HashSet;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::task::TaskTracker;

/// The number of identifications in flight when there is no fixed arrival rate. With fewer in flight, batches are small
/// and the nodes do twice as much work per record.
const VOTERS_AT_ONCE: usize = 1_024;
/// The maximum number of voters waiting for a verdict when voters arrive at a fixed rate. Once it is reached, further
/// arrivals are delayed.
const VOTERS_WAITING_MAX: usize = 4_096;
/// The maximum number of stations that end an interval at the same time.
const ENDINGS_AT_ONCE: usize = 32;
/// How often to poll while waiting for the verdict on a voter's first attempt to vote.
const ANSWER_POLL_INTERVAL: Duration = Duration::from_millis(5);
/// The number of receipts whose latency is sampled over the whole day.
const RECEIPTS_TIMED: u64 = 1_000;

/// Tracks the identifications in progress, and the first error among them.
#[derive(Clone)]
struct VotersInFlight {
    permits: Arc<Semaphore>,
    tracker: TaskTracker,
    failed: Arc<Mutex<Option<RunError>>>,
    /// The voters whose first identification attempt has not been answered yet. The set stays small, because the number
    /// of concurrent identifications is limited.
    unanswered: Arc<Mutex<HashSet<Voter>>>,
}

impl VotersInFlight {
    fn fail(&self, error: RunError) {
        self.failed.lock().unwrap_or_else(PoisonError::into_inner).get_or_insert(error);
    }

    fn check(&self) -> RunResult {
        match self.failed.lock().unwrap_or_else(PoisonError::into_inner).take() {
            Some(error) => Err(error),
            None => Ok(()),
        }
    }

    fn unanswered(&self) -> MutexGuard<'_, HashSet<Voter>> {
        self.unanswered.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits for all identifications in progress, and returns the first error.
    async fn drain(&mut self) -> RunResult {
        self.tracker.close();
        self.tracker.wait().await;
        self.tracker = TaskTracker::new();
        self.check()
    }
}

impl Day {
    pub(super) async fn open_stations(&self, console: &Console) -> RunResult {
        // The ledger flags a station that opens early.
        self.advance_to(self.world.schedule.opens_ms).await?;
        let seen = self.nodes.checkpoint_over(0).await?.checkpoint().size.get();
        let open = |day: Self, place| async move {
            let desk = day.desk_at(place)?;
            day.send_from(desk, "a zero report", &day.world.opening(desk, seen)?).await.map(drop)
        };
        self.run_stations(console, "stations open", STATIONS_AT_ONCE, open).await
    }

    /// Simulates the voting hours, and closes the stations. For each official hour, voters arrive, and the time then
    /// advances to that hour. The embargo has ended when this returns.
    pub(super) async fn vote(&self, console: &Console) -> RunResult {
        let phase = console.phase("identifications", self.world.population.size().voting);
        let at_once = if self.rate.is_some() { VOTERS_WAITING_MAX } else { VOTERS_AT_ONCE };
        let mut in_flight = VotersInFlight {
            permits: Arc::new(Semaphore::new(at_once)),
            tracker: TaskTracker::new(),
            failed: Arc::default(),
            unanswered: Arc::default(),
        };
        // An hour's last steps run while the next hour's voters arrive, but never overtake those of an earlier hour.
        let mut scanning: Option<JoinHandle<RunResult>> = None;
        for (interval, (label, _)) in CURVE.iter().enumerate() {
            phase.note(&format!("until {label}"));
            self.admit(interval, &in_flight, &phase).await?;
            in_flight.drain().await?;
            if let Some(before) = scanning.take() {
                before.await??;
            }
            self.advance_to(self.world.schedule.ends_ms[interval] + 1).await?;
            let day = self.clone();
            scanning = Some(tokio::spawn(async move { day.end_interval(interval).await }));
        }
        if let Some(last) = scanning {
            last.await??;
        }
        self.background.close();
        self.background.wait().await;
        phase.finish("");
        Ok(())
    }

    /// Starts a task for each voter who arrives during the given interval of the voting day.
    async fn admit(&self, interval: usize, in_flight: &VotersInFlight, phase: &Phase<'_>) -> RunResult {
        let began = Instant::now();
        let sample_every = (self.world.population.size().voting / RECEIPTS_TIMED).max(1);
        for (number, event) in (0_u64..).zip(self.world.population.events(interval)) {
            let intended = self.rate.map(|rate| began + Duration::from_secs_f64(number as f64 / rate));
            if let Some(intended) = intended {
                sleep_until(intended).await;
            }
            // The semaphore is never closed.
            let Ok(permit) = Arc::clone(&in_flight.permits).acquire_owned().await else { return Ok(()) };
            in_flight.check()?;
            let first = match event {
                Event::Admission(visit) | Event::Race(visit, _) => Some(visit.voter),
                Event::SecondAttempt(_) | Event::WrongStation(_) => None,
            };
            in_flight.unanswered().extend(first);
            let day = self.clone();
            let guard = in_flight.clone();
            let mut intended = intended;
            in_flight.tracker.spawn(async move {
                if let Event::SecondAttempt(visit) = event {
                    // The first attempt may still wait at a busy station. Played now, the second one would be admitted.
                    while guard.unanswered().contains(&visit.voter) {
                        sleep(ANSWER_POLL_INTERVAL).await;
                        intended = intended.map(|_| Instant::now());
                    }
                }
                let sample = number.is_multiple_of(sample_every);
                if let Err(error) = day.play(interval, event, intended, sample).await {
                    guard.fail(error);
                }
                if let Some(voter) = first {
                    guard.unanswered().remove(&voter);
                }
                drop(permit);
            });
            if matches!(event, Event::Admission(_) | Event::Race(..)) {
                phase.advance(1);
            }
        }
        Ok(())
    }

    /// Ends an interval at each open station, whose device then loses power. Domestic stations close at 20:00, and
    /// stations abroad close after the last interval.
    async fn end_interval(&self, interval: usize) -> RunResult {
        let country_closes = interval + 1 == HOURS;
        let all_close = interval == HOURS;
        let open = (0..self.world.desks.len()).filter(|place| {
            let abroad = self.world.desks.get(*place).is_some_and(|desk| desk.abroad);
            abroad || !all_close
        });
        for_each(None, open, ENDINGS_AT_ONCE, |place| {
            let day = self.clone();
            async move {
                let desk = day.desk_at(place)?;
                let last = all_close || (country_closes && !desk.abroad);
                if last {
                    day.close(place).await?;
                }
                let restarted = day.clone();
                day.background.spawn(async move {
                    // The semaphore is never closed.
                    let _permit = restarted.restarts.acquire().await;
                    if let Err(error) = restarted.restart(place, last).await {
                        restarted.measures.problem(format!("a device after its power was cut: {error}"));
                    }
                });
                Ok(1)
            }
        })
        .await
    }
}
