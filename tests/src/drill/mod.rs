//! The outage drill: a parliamentary election on the real programs, from opening to the result, while any of them
//! break.
//!
//! It checks this promise. A voter on a station's own list gets a ballot whatever else is down, unless the desk knows
//! that they have voted. A visitor can vote whenever a healthy majority and one healthy registry instance are
//! reachable. Online, nobody is admitted twice, and every offline duplicate shows in the audit. The result
//! never names a candidate who lost on paper, and in the end it names every winner.
//!
//! | module | purpose |
//! |---|---|
//! | [`schedule`], `mishaps` | turn a seed into faults, voters and court decisions |
//! | [`check`] | the promise, as a function of the visits and the ledger |
//! | [`paper`] | the ballots, and who wins by them |
//! | `election` | the election's records, tables and keys |
//! | `machines`, `service` | start the processes |
//! | `outages` | breaks and repairs them, and recovers the cluster |
//! | `computers` | restores a station's computer, and replaces it with the spare |
//! | `clerk`, `count` | use a station's pages |
//! | `commission` | runs the commands of the organisations and the holders |
//! | `night` | leads from the closing of the polls to the Results seal |
//! | `audit` | reads the public site, and audits the ledger |
//! | [`unattended`] | a story of its own on the same election, in which every node is replaced |
//!
//! A seed fixes the steps, but not the timing of the processes, so a failure may need several runs to recur. Set
//! `TAMGA_DRILL_STORY` to print each step as it is taken.

mod audit;
pub mod check;
mod clerk;
mod commission;
mod computers;
mod count;
mod election;
mod machines;
mod mishaps;
mod night;
mod outages;
pub mod paper;
pub mod schedule;
mod service;
pub mod unattended;

use crate::wait::{GENEROUS, until};
use crate::world::Voter;
use check::{Outcome, Visit, check_desks, check_ledger};
use machines::Machines;
use schedule::{Fault, ORDINARY_VOTERS, Part, REMOVED_VOTERS, Schedule, Step};
use std::fmt::{Debug, Write as _};
use std::time::Duration;
use tamga_device::PATIENCE;
use tamga_ledger::kinds::Phase;
use tokio::time::{Instant, sleep, timeout};

/// How long a clerk waits before typing a number again.
const RETRY_AFTER: Duration = Duration::from_millis(500);
const POLL_EVERY: Duration = Duration::from_millis(200);

/// Like [`until`], but asks less often. Many drills share a machine, and most of what they wait for takes seconds.
async fn wait_for<T, E: Debug>(what: &str, mut ask: impl AsyncFnMut() -> Result<T, E>) -> T {
    until(what, async || {
        let answer = ask().await;
        if answer.is_err() {
            sleep(POLL_EVERY).await;
        }
        answer
    })
    .await
}

/// Runs a drill, and returns a line that sums it up.
///
/// # Panics
/// If the promise is broken, or a part does not return to work after its repair. The drill's story is then printed,
/// and the logs are kept.
pub async fn run(schedule: &Schedule) -> String {
    let mut drill = Drill {
        seed: schedule.seed,
        began: Instant::now(),
        machines: Machines::start_cluster(schedule).await,
        visits: Vec::new(),
        waiting: Vec::new(),
        story: String::new(),
    };
    drill.log(&format!("{:?}", schedule.mishaps));
    drill.machines.open_polls().await;
    for step in &schedule.steps {
        drill.take_step(*step).await;
    }
    let orders = drill.establish_result(&schedule.mishaps).await;
    drill.machines.assert_no_alarm().await;
    let ledger = drill.machines.audit().await;
    check_ledger(&drill.visits, &ledger).unwrap_or_else(|violation| panic!("{violation}"));
    let count = |outcome: Outcome| drill.visits.iter().filter(|visit| visit.outcome == outcome).count();
    format!(
        "{} faults, {} visits, {} ballots online and {} offline, {} duplicates, {orders} ordered sums, {} s",
        schedule.faults().count(),
        drill.visits.len(),
        count(Outcome::Ballot),
        count(Outcome::OfflineBallot),
        ledger.reported_duplicates.len(),
        drill.began.elapsed().as_secs(),
    )
}

struct Drill {
    seed: u64,
    began: Instant,
    machines: Machines,
    visits: Vec<Visit>,
    /// The visitors who will return after the outage, each with the station where they wait.
    waiting: Vec<(u32, Voter)>,
    story: String,
}

impl Drill {
    fn log(&mut self, line: &str) {
        let line = format!("{:6.1} s  {line}", self.began.elapsed().as_secs_f32());
        if std::env::var_os("TAMGA_DRILL_STORY").is_some() {
            eprintln!("{:>4}: {line}", self.seed);
        }
        writeln!(self.story, "{line}").unwrap();
    }

    async fn take_step(&mut self, step: Step) {
        self.log(&format!("{step:?}"));
        let machines = &mut self.machines;
        match step {
            Step::Break(part, fault) => machines.inject(part, fault).await,
            Step::AddVoter(voter) => {
                machines.amended_size = machines.election.add_voter(&machines.rehearsal, voter).await;
                machines.wait_for_amendments().await;
            }
            Step::Visit { station, voter } => self.visit(station, voter).await,
            Step::PowerCut { voter, after_ms } => {
                // The next step kills the station, and the clerk never acts on the answer.
                let clerk = machines.open_pages(voter.home).await;
                let _ = timeout(Duration::from_millis(after_ms), clerk.identify(voter)).await;
            }
            Step::Settle => machines.settle().await,
            Step::Recover { lost, hours } => machines.recover(lost, hours).await,
            Step::WorkOffline(station) => machines.open_pages(station).await.sign_report(Phase::OfflineStart).await,
            Step::BackUp(station) => machines.back_up(station).await,
            Step::Restore(station) => machines.restore(station).await,
            Step::PrepareSpare(station) => machines.prepare_spare(station).await,
            Step::TakeOver(station) => machines.take_over(station, &self.visits).await,
            Step::RescueAdmissions { station, was_restored } => machines.rescue_admissions(station, was_restored).await,
            Step::Repair => {
                machines.repair_all().await;
                for (station, voter) in std::mem::take(&mut self.waiting) {
                    self.log(&format!("  {voter:?} returns to station {station}"));
                    self.visit(station, voter).await;
                }
            }
        }
    }

    async fn visit(&mut self, station: u32, voter: Voter) {
        let had_connection = self.machines.health.has_connection(station);
        let outcome = self.serve(station, voter).await;
        let is_first = self.visits.iter().all(|visit| visit.voter != voter);
        let is_removed = REMOVED_VOTERS.contains(&voter.number);
        let visit = Visit { station, voter, is_removed, had_connection, outcome };
        if is_first && !visit.has_ballot() && voter.home != station {
            self.waiting.push((station, voter));
        }
        self.visits.push(visit);
        check_desks(&self.visits).unwrap_or_else(|violation| panic!("{violation}"));
    }

    /// Serves a voter as docs/guides/station.md tells the staff to. While the station has a connection, they keep
    /// trying for a visitor, so that a slow machine does not count as a broken promise.
    async fn serve(&mut self, station: u32, voter: Voter) -> Outcome {
        let part = Part::Station(station);
        if matches!(self.machines.health.faults.get(&part), Some(Fault::Dead | Fault::Hung)) {
            self.machines.repair(part).await;
        }
        let has_connection = self.machines.health.has_connection(station);
        let has_signed = self.visits.iter().any(|one| (one.station, one.voter) == (station, voter) && one.has_ballot());
        let give_up_at = Instant::now() + GENEROUS;
        loop {
            let clerk = self.machines.open_pages(station).await;
            let mut notices = clerk.read_notices().await;
            if notices.needs_paper_list && has_signed {
                return Outcome::TurnedAway("paper-list".to_owned());
            }
            if has_connection && notices.is_connection_back {
                self.log("    the members sign \"Connection restored\"");
                clerk.sign_report(Phase::OfflineEnd).await;
                notices = clerk.read_notices().await;
            }
            let asked_at = Instant::now();
            let reply = clerk.identify(voter).await;
            // If the registry denies an own voter and the nodes stay silent too, the desk goes by its list alone.
            let may_be_denied = voter.home == station && !ORDINARY_VOTERS.contains(&voter.number);
            let is_offline = notices.is_offline || (may_be_denied && asked_at.elapsed() >= PATIENCE.deadline);
            self.log(&format!("    {}{}", reply.name, if is_offline { " (offline)" } else { "" }));
            let has_full_disk = self.machines.health.faults.get(&part) == Some(&Fault::FullDisk);
            match reply.name.as_str() {
                "ballot" | "still-due" => {
                    clerk.hand_out(&reply).await;
                    return if is_offline { Outcome::OfflineBallot } else { Outcome::Ballot };
                }
                _ if Instant::now() > give_up_at => return Outcome::TurnedAway(reply.name),
                // The members cannot sign a report on a full disk either.
                "disk" | "no-line" | "no-answer" | "only-own" | "offline-limit" if has_full_disk => {
                    self.log("    the staff free the disk");
                    self.machines.repair(part).await;
                }
                "no-line" | "no-answer" if voter.home == station => clerk.sign_report(Phase::OfflineStart).await,
                "no-line" | "no-answer" | "only-own" if has_connection => sleep(RETRY_AFTER).await,
                "offline-limit" => {
                    clerk.continue_offline().await;
                    sleep(RETRY_AFTER).await;
                }
                _ => return Outcome::TurnedAway(reply.name),
            }
        }
    }
}

impl Drop for Drill {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            return;
        }
        let folder = std::env::temp_dir().join(format!("tamga-drill-{}", self.seed));
        let _ = std::fs::create_dir_all(&folder);
        for (part, log) in self.machines.logs() {
            let _ = std::fs::copy(log, folder.join(format!("{part}.log")));
        }
        eprintln!("--- the story of seed {}, whose logs are in {}\n{}", self.seed, folder.display(), self.story);
    }
}
