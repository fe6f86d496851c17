//! The tour: a small presidential election that shows what the ledger guarantees, and sums it up on one screen.
//!
//! It is an ordinary round, except that one candidate is a clear favourite, the leader is killed during voting
//! (`failover`), and the audited copy is then put to the test (`copy`).

mod copy;
mod failover;

use super::{DayFigures, RoundNodes, RunInputs, print_problems};
use crate::arguments::{ElectionKind, Options};
use crate::clock::SimulatedClock;
use crate::cluster::FoundedElection;
use crate::day::Day;
use crate::error::{RunResult, io_error};
use crate::nodes::Nodes;
use crate::report::RoundReport;
use crate::schedule::Schedule;
use crate::tables::percent;
use copy::CopyChecks;
use failover::Failover;
use serde::Serialize;
use std::path::Path;
use std::sync::{Arc, OnceLock};
use std::time::Instant;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::Kind;
use tamga_ledger::state::State;
use tamga_ledger::testing::assess;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::entropy::{Entropy, OsEntropy};
use tokio::task::{JoinSet, block_in_place};

/// A round's report, with what only the tour finds out.
#[derive(Serialize)]
struct TourReport {
    #[serde(flatten)]
    round: RoundReport,
    failover: Failover,
    copy: CopyChecks,
    /// The accepted records of each kind in the audited copy.
    recorded: Recorded,
    standing: Standing,
}

#[derive(Serialize)]
struct Recorded {
    identifications: u64,
    ballot_batches: u64,
    protocols: u64,
}

impl Recorded {
    fn from_state(state: &State) -> Self {
        let count = |kind| state.counts().by_kind.get(&kind).map_or(0, |[accepted, flagged, _]| accepted + flagged);
        Self {
            identifications: count(Kind::Identification),
            ballot_batches: count(Kind::BallotBatch),
            protocols: count(Kind::Protocol),
        }
    }
}

/// Returns `options`, with the tour's election and size if they ask for the tour.
pub(crate) fn apply_settings(options: &Options) -> Options {
    let mut options = options.clone();
    if options.tour {
        options.election = ElectionKind::President;
        options.day.scale = 0.0005;
        options.day.nodes = 4;
    }
    options
}

impl RunInputs<'_> {
    /// Runs the tour in `folder`, and returns whether every step showed what it should.
    pub(crate) async fn run_tour(&self, folder: &Path, verdict: &OnceLock<bool>) -> RunResult<bool> {
        let (report, nodes) = self.play_tour(folder).await?;
        if let Some(file) = &self.options.day.report {
            let text = serde_json::to_string_pretty(&report)? + "\n";
            std::fs::write(file, text).map_err(io_error(format!("write {}", file.display())))?;
        }
        let steps = describe_steps(&report);
        let is_good = steps.iter().all(|(holds, ..)| *holds);
        let _ = verdict.set(is_good);
        let day = &report.round.day;
        println!(
            "\nA simulated election at {} stations, on the real nodes of {} organisations ({:.0} s)\n",
            day.stations, report.round.organisations, day.wall_seconds
        );
        for (holds, title, [first, second]) in steps {
            println!("{:<7}{title:<10}{first}\n{:17}{second}", if holds { "ok" } else { "FAILED" }, "");
        }
        match nodes.public_addresses().first().filter(|_| self.options.day.serve) {
            Some(site) => {
                println!("\nOpen the results site at http://{site}/\nPress Ctrl+C to stop the nodes.");
                // The program's signal handler ends the run.
                std::future::pending::<()>().await;
            }
            None => println!("\nTo open the results site, run: cargo demo --tour --serve"),
        }
        nodes.stop().await;
        Ok(is_good)
    }

    async fn play_tour(&self, folder: &Path) -> RunResult<(TourReport, RoundNodes)> {
        let started = Instant::now();
        let entropy: Arc<dyn Entropy> = Arc::new(OsEntropy);
        let schedule = Schedule::past_day(SystemClock.now_ms(), 0);
        let clock = SimulatedClock::start(folder, schedule.founded_ms());
        let clock = Arc::new(clock.map_err(io_error(format!("write the clock into {}", folder.display())))?);
        let (founded, mut world) = self.found(folder, None, schedule, &clock, &entropy)?;
        world.population.favour_the_leaders();
        let nodes = self.start_nodes(&founded, folder, &clock).await?;
        let trust = Arc::new(founded.trust.clone());
        let stations = founded.definition.stations().len() as u32;
        let clients = Nodes::new(&trust, &nodes.cluster.endpoints(), &entropy, stations)?;
        let day = Day::new(world, clients, None).with_clock(clock);
        let played = self.play_with_failover(&day, &founded, folder, nodes).await;
        let (figures, nodes, failover) = played.inspect_err(|_| print_problems(&day))?;
        day.return_to_present().await?;

        let checked = self.check(&day, &nodes, figures.last, folder).await?;
        checked.examined.report.findings.iter().for_each(|finding| println!("audit: {}", finding.text));
        checked.differences.iter().for_each(|text| println!("difference: {text}"));
        print_problems(&day);
        let state = &checked.examined.state;
        let units = day.world.desks.iter().map(|desk| desk.unit);
        let copy = block_in_place(|| copy::prove_and_tamper(&folder.join("copy"), state, units))?;
        let round = self.report(&day, figures, &checked, started.elapsed());
        let standing = assess(state).standing();
        Ok((TourReport { round, failover, copy, recorded: Recorded::from_state(state), standing }, nodes))
    }

    async fn play_with_failover(
        &self,
        day: &Day,
        founded: &FoundedElection,
        folder: &Path,
        mut nodes: RoundNodes,
    ) -> RunResult<(DayFigures, RoundNodes, Failover)> {
        let addresses = nodes.public_addresses();
        // The day blocks its task while a holder waits for a node, so another task has to bring that node back.
        let mut task = JoinSet::new();
        let own_day = day.clone();
        task.spawn(async move {
            let failover = failover::kill_and_restart_leader(&own_day, &mut nodes.cluster).await;
            failover.map(|failover| (nodes, failover))
        });
        let figures = match self.play(day, founded, folder, &addresses).await {
            Ok(figures) => figures,
            // If the other task has failed, it has stopped the nodes, and its error is the cause.
            Err(error) => return Err(task.try_join_next().and_then(|ended| ended.ok()?.err()).unwrap_or(error)),
        };
        let (nodes, failover) = task.join_next().await.ok_or("the leader was not killed")???;
        Ok((figures, nodes, failover))
    }
}

/// Returns whether each step has shown what it should, its title, and two lines with its figures.
fn describe_steps(report: &TourReport) -> [(bool, &'static str, [String; 2]); 7] {
    let TourReport { round, failover, copy, recorded, standing } = report;
    let day = &round.day;
    let Recorded { identifications, ballot_batches, protocols } = *recorded;
    let acknowledged = day.identifications.accepted;
    let winner = round.results.first().and_then(|result| result.elected.first());
    let outcome = winner.map_or_else(
        || "Nobody is elected.".to_owned(),
        |one| format!("{} is elected, with {}.", one.label, percent(one.votes, one.share_base)),
    );
    let refutation = match copy.refuted_at {
        Some(leaf) => format!("The audit refuted that copy at entry {leaf}."),
        None => "The audit did not name a false entry.".to_owned(),
    };
    let either = |holds: bool, yes: &'static str, no: &'static str| if holds { yes } else { no };
    [
        (
            identifications.min(ballot_batches).min(protocols) > 0,
            "Record",
            [
                format!(
                    "Accepted: {identifications} identifications, {ballot_batches} ballot batches, {protocols} protocols."
                ),
                format!("Refused: {} second attempts and visits to a wrong station.", day.identifications.refused),
            ],
        ),
        (
            failover.identified_without > 0,
            "Kill",
            [
                format!(
                    "The leader, node {}, was killed after voter {}. Node {} led {:.1} s later.",
                    failover.killed, failover.identified_before, failover.successor, failover.takeover_seconds
                ),
                format!(
                    "{} more voters were identified before the dead node was started again.",
                    failover.identified_without
                ),
            ],
        ),
        (
            identifications == acknowledged && day.nodes_agree,
            "Survive",
            [
                format!(
                    "The ledger has {identifications} of the {acknowledged} identifications that were acknowledged."
                ),
                format!(
                    "The {} nodes publish {}.",
                    day.nodes,
                    either(day.nodes_agree, "the same checkpoint", "different checkpoints")
                ),
            ],
        ),
        (
            copy.receipt_leaf == copy.leaf,
            "Prove",
            [
                format!(
                    "The receipt of station {}'s protocol, entry {}, was verified offline.",
                    copy.station_code, copy.receipt_leaf
                ),
                format!("It has {} bytes, and is cosigned by {} organisations.", copy.receipt_bytes, copy.cosigners),
            ],
        ),
        (
            copy.refuted_at == Some(copy.leaf),
            "Tamper",
            ["One vote of that protocol was moved in a copy of the ledger.".to_owned(), refutation],
        ),
        (
            day.is_good(),
            "Audit",
            [
                format!(
                    "The true copy has {} entries, and its audit has {} findings.",
                    day.audit.entries,
                    day.audit.findings.len()
                ),
                format!(
                    "The totals {} what the simulated voters cast.",
                    either(day.results_match_simulation, "equal", "differ from")
                ),
            ],
        ),
        (
            winner.is_some() && *standing == Standing::Settled && round.is_confirmed(),
            "Result",
            [
                outcome,
                format!(
                    "The result is {}, and the paper audit {} it.",
                    standing.slug(),
                    either(round.is_confirmed(), "confirms", "does not confirm")
                ),
            ],
        ),
    ]
}
