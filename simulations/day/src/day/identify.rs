//! Identifies a voter at one device, or at two devices at the same time.

use super::Day;
use crate::error::{OutOfOrder, RunResult};
use crate::population::{Event, Visit};
use crate::world::{Desk, Device};
use std::sync::atomic::Ordering;
use tamga_ledger::ids::RecordId;
use tamga_ledger::promise::Judgement;
use tamga_ledger::sign;
use tamga_ledger::submission::Submission;
use tamga_ledger::verdict::{Refusal, Verdict};
use tokio::time::Instant;

impl Day {
    /// Simulates one event at a station, such as a voter's arrival. With a fixed arrival rate, `intended` is the
    /// voter's scheduled arrival, from which latency is measured.
    pub(super) async fn play(
        &self,
        interval: usize,
        event: Event,
        intended: Option<Instant>,
        sample: bool,
    ) -> RunResult {
        match event {
            Event::Admission(visit) => {
                let (began, record, judged) = self.attempt(&visit, intended).await?;
                self.count_admitted(interval, &visit, &judged);
                if sample && judged.verdict.is_accepted() {
                    self.time_receipt(visit.station, record, judged, began);
                }
            }
            Event::Race(one, other) => self.race(interval, &one, &other, intended).await?,
            Event::SecondAttempt(visit) => {
                let (_, _, judged) = self.attempt(&visit, intended).await?;
                self.expect_refusal("a second attempt", &visit, &judged, Refusal::AlreadyAdmitted);
            }
            Event::WrongStation(visit) => {
                let (_, _, judged) = self.attempt(&visit, intended).await?;
                self.expect_refusal("an attempt at a wrong station", &visit, &judged, Refusal::WrongStation);
            }
        }
        Ok(())
    }

    fn desk_of(&self, visit: &Visit) -> RunResult<&Desk> {
        Ok(self.world.desk_for(visit).ok_or(OutOfOrder("a visit to an unknown station"))?)
    }

    fn name_station(&self, visit: &Visit) -> String {
        self.world.name_unit(self.world.population.serving_unit(visit))
    }

    async fn attempt(&self, visit: &Visit, intended: Option<Instant>) -> RunResult<(Instant, RecordId, Judgement)> {
        let desk = self.desk_of(visit)?;
        let mut device = desk.device.lock().await;
        self.identify_voter(desk, &mut device, visit, intended).await
    }

    /// Submits a voter's identification and waits for the verdict. The device stays locked throughout, so that its
    /// sequence numbers arrive in order.
    async fn identify_voter(
        &self,
        desk: &Desk,
        device: &mut Device,
        visit: &Visit,
        intended: Option<Instant>,
    ) -> RunResult<(Instant, RecordId, Judgement)> {
        let began = intended.unwrap_or_else(Instant::now);
        let submission: Submission = self.world.identification(desk, device, visit)?;
        let judged = self.submit(desk, &submission).await?;
        self.measures.verdict.add(began.elapsed());
        Ok((began, submission.signed.id(), judged))
    }

    async fn submit(&self, desk: &Desk, submission: &Submission) -> RunResult<Judgement> {
        let device = self.nodes.device_of(desk.unit);
        let judged = self.nodes.devices.submit("an identification", device, submission).await?;
        self.last_leaf.fetch_max(judged.leaf.get(), Ordering::Relaxed);
        Ok(judged)
    }

    /// Cuts the power to a station's device and restarts it. The device must recover its identification counter from
    /// disk and fetch the outstanding receipts.
    pub(super) async fn restart(&self, place: usize, last: bool) -> RunResult {
        let desk = self.desk_at(place)?;
        let number = self.nodes.device_of(desk.unit);
        let station = self.world.name_unit(desk.unit);
        let device = desk.device.lock().await;
        let used = self.nodes.devices.power_cut(number, &sign::public_key(&device.key).id()).await?;
        if used.identifications != device.counter {
            let counter = device.counter;
            let found = used.identifications;
            self.measures.problem(format!("station {station}'s device resumed at {found} instead of {counter}"));
        }
        drop(device);
        let waiting = self.nodes.devices.deliver(number).await?;
        if waiting > 0 && last {
            self.measures.problem(format!("{waiting} records of station {station} have no receipt"));
        }
        Ok(())
    }

    fn count_admitted(&self, interval: usize, visit: &Visit, judged: &Judgement) {
        match (&judged.verdict, self.world.desk_for(visit)) {
            (Verdict::Accepted(flags), Some(desk)) => {
                self.world.cast(desk, visit);
                self.measures.admitted.count();
                let column = self.world.schedule.column(judged.time_ms);
                if let Some(hour) = self.measures.hours.get(column) {
                    hour.count();
                }
                if self.clock.is_some() && column != interval {
                    self.measures.problem(format!("leaf {} is in interval {column}, not {interval}", judged.leaf));
                }
                if flags.iter().any(|flag| !self.may_be_late(flag.code)) {
                    self.measures.problem(format!("an identification at leaf {}: {}", judged.leaf, judged.verdict));
                }
            }
            _ => self.measures.problem(format!(
                "a voter's first attempt at station {} was rejected at leaf {}: {}",
                self.name_station(visit),
                judged.leaf,
                judged.verdict
            )),
        }
    }

    fn expect_refusal(&self, what: &str, visit: &Visit, judged: &Judgement, due: Refusal) {
        match judged.verdict {
            Verdict::Refused(code) if code == due => {
                let counter = match due {
                    Refusal::WrongStation => &self.measures.wrong_stations,
                    _ => &self.measures.second_attempts,
                };
                counter.count();
            }
            _ => self.measures.problem(format!(
                "{what} at station {} (leaf {}) should have been rejected as {due}, but got: {}",
                self.name_station(visit),
                judged.leaf,
                judged.verdict
            )),
        }
    }

    /// Identifies one voter at two stations at once, through two nodes. Exactly one station must admit the voter.
    async fn race(&self, interval: usize, one: &Visit, other: &Visit, intended: Option<Instant>) -> RunResult {
        let (first, second) = if one.station < other.station { (one, other) } else { (other, one) };
        let here = self.desk_of(first)?;
        let there = self.desk_of(second)?;
        // Lock the devices in order of station number, so that two races cannot deadlock.
        let mut here_device = here.device.lock().await;
        let mut there_device = there.device.lock().await;
        let here_record = self.world.identification(here, &mut here_device, first)?;
        let there_record = self.world.identification(there, &mut there_device, second)?;
        let began = intended.unwrap_or_else(Instant::now);
        let (here_judged, there_judged) =
            tokio::try_join!(self.submit(here, &here_record), self.submit(there, &there_record),)?;
        self.measures.verdict.add(began.elapsed());
        drop((here_device, there_device));
        let (winner, judged) = match (&here_judged.verdict, &there_judged.verdict) {
            (Verdict::Accepted(_), Verdict::Refused(Refusal::AlreadyAdmitted)) => (first, &here_judged),
            (Verdict::Refused(Refusal::AlreadyAdmitted), Verdict::Accepted(_)) => (second, &there_judged),
            (here, there) => {
                let text = format!(
                    "one voter at stations {} and {} at once",
                    self.name_station(first),
                    self.name_station(second)
                );
                self.measures.problem(format!("{text}: {here}; {there}: exactly one should have admitted the voter"));
                return Ok(());
            }
        };
        self.count_admitted(interval, winner, judged);
        self.world.race_winners().insert(winner.voter, winner.station);
        self.measures.conflicts.count();
        Ok(())
    }

    /// Fetches and verifies a receipt in the background, and records the latency.
    fn time_receipt(&self, station: u32, record: RecordId, judged: Judgement, began: Instant) {
        let day = self.clone();
        self.background.spawn(async move {
            match day.nodes.receipt(station as usize, &record, judged.leaf).await {
                Ok(_) => day.measures.receipt.add(began.elapsed()),
                Err(error) => day.measures.problem(format!("no receipt for leaf {}: {error}", judged.leaf)),
            }
        });
    }
}
