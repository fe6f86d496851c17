//! One round of an election, from its founding to the audit of a downloaded copy.

pub(crate) mod tour;

use crate::aftermath::{Agreement, AuditedCopy, DiskUse, agreement, examine, examine_documents};
use crate::arguments::{ElectionKind, Options};
use crate::blueprint::Blueprint;
use crate::clock::SimulatedClock;
use crate::cluster::{Cluster, FoundedElection, NodeProcess, found_election};
use crate::console::Console;
use crate::day::{Day, ProvenDay};
use crate::error::{OutOfOrder, RunResult, io_error};
use crate::keys::AuthorKeys;
use crate::nodes::Nodes;
use crate::population::{Population, Voter};
use crate::readers::Readers;
use crate::report::{
    CheckpointReport, ConstituencyReport, DocumentFigures, HolderFigures, Identifications, Openings, PaperAuditFigures,
    ProofFigures, Protocols, ReaderFigures, Report, RoundReport,
};
use crate::scale::Size;
use crate::schedule::Schedule;
use crate::summary::format_costs;
use crate::tables;
use crate::truth::Truth;
use crate::world::{Desk, World};
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tamga_ledger::ids::Tag;
use tamga_ledger::state::State;
use tamga_ledger::tally::Outcome;
use tamga_ledger::tree::LeafIndex;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::entropy::{Entropy, OsEntropy};
use tamga_verify::documents::DocumentReport;

/// The number of days by which a presidential election's first round precedes its second.
const DAYS_BETWEEN_ROUNDS: u64 = 14;
/// The minimum number of organisations. With four, no single one can block the publication of checkpoints.
const ORGANISATIONS_MIN: u32 = 4;
/// The number of voters to sample when comparing voter tags between the election's two rounds.
const TAGS_COMPARED: u64 = 1_000;

/// The inputs that all rounds of a run share.
pub(crate) struct RunInputs<'a> {
    pub(crate) options: &'a Options,
    pub(crate) size: Size,
    pub(crate) binary: &'a Path,
    pub(crate) console: &'a Console,
}

/// A round that has been audited. Its nodes are still running.
pub(crate) struct FinishedRound {
    pub(crate) report: RoundReport,
    pub(crate) nodes: RoundNodes,
    /// The input for the second round, or `None` if no second round is needed.
    pub(crate) runoff: Option<Runoff>,
}

/// The data that the first round passes on to the second.
pub(crate) struct Runoff {
    first_round: State,
    advancing: Vec<u32>,
    keys: AuthorKeys,
    first_tags: Vec<Tag>,
}

/// The nodes that run one round of the simulated election.
pub(crate) struct RoundNodes {
    cluster: Cluster,
    /// The stopped nodes. Keeping their handles reserves their ports, which the running nodes continue to dial.
    _switched_off: Vec<NodeProcess>,
}

impl RoundNodes {
    pub(crate) fn public_addresses(&self) -> Vec<SocketAddr> {
        self.cluster.nodes.iter().map(NodeProcess::public_address).collect()
    }

    pub(crate) fn print_addresses(&self) {
        for node in &self.cluster.nodes {
            println!(
                "  node {}  public http://{}  admin http://{}",
                node.id,
                node.public_address(),
                node.admin_address()
            );
        }
    }

    pub(crate) async fn stop(self) {
        self.cluster.stop().await;
    }

    /// Returns the disk usage of the node that uses the most space.
    fn disk_use(&self) -> RunResult<DiskUse> {
        let measure = |node: &NodeProcess| {
            DiskUse::measure(&node.data).map_err(io_error(format!("read {}", node.data.display())))
        };
        let all = self.cluster.nodes.iter().map(measure).collect::<Result<Vec<_>, _>>()?;
        Ok(all.into_iter().max_by_key(DiskUse::beside_raft).unwrap_or_default())
    }
}

/// The measurements from a simulated election day, and the leaf index of its last record.
struct DayFigures {
    last: LeafIndex,
    proofs: Option<ProofFigures>,
    holders: Vec<HolderFigures>,
    readers: Option<ReaderFigures>,
}

/// The results of the checks that run after the simulated election day.
struct CheckResults {
    agreement: Agreement,
    examined: AuditedCopy,
    documents: DocumentReport,
    differences: Vec<String>,
    disk: DiskUse,
    node_rss_mib: Vec<u64>,
}

impl RunInputs<'_> {
    /// Simulates one round of the election and prints its results. The round's files are stored in `folder`.
    pub(crate) async fn run_round(&self, folder: &Path, runoff: Option<Runoff>) -> RunResult<FinishedRound> {
        let started = Instant::now();
        let entropy: Arc<dyn Entropy> = Arc::new(OsEntropy);
        let may_have_runoff = self.options.election == ElectionKind::President && !self.options.manual_audit;
        let days_ago = if may_have_runoff && runoff.is_none() { DAYS_BETWEEN_ROUNDS } else { 0 };
        let schedule = Schedule::past_day(SystemClock.now_ms(), days_ago);
        let clock = SimulatedClock::start(folder, schedule.founded_ms());
        let clock = Arc::new(clock.map_err(io_error(format!("write the clock into {}", folder.display())))?);
        let (founded, world) = self.found(folder, runoff, schedule, &clock, &entropy)?;
        let mut nodes = self.start_nodes(&founded, folder, &clock).await?;
        let trust = Arc::new(founded.trust.clone());
        let clients =
            Nodes::new(&trust, &nodes.cluster.endpoints(), &entropy, founded.definition.stations().len() as u32);
        let day = Day::new(world, clients?, self.options.day.rate).with_clock(clock);
        let played = match self.play(&day, &founded, folder, &nodes.public_addresses()).await {
            Ok(played) => played,
            Err(error) => {
                // An earlier problem is often the cause, and a dead node explains more than the timeout that follows.
                print_problems(&day);
                nodes.cluster.check_alive()?;
                return Err(error);
            }
        };
        day.return_to_present().await?;
        let checked = self.check(&day, &nodes, played.last, folder).await?;
        let report = self.report(&day, played, &checked, started.elapsed());
        print_round(&day, &report, &checked);
        if self.options.manual_audit {
            write_ballot_bags(&day.world, &nodes, &folder.join("ballot-bags.json"))?;
        }
        let runoff = plan_runoff(&day.world, &report, checked.examined.state);
        Ok(FinishedRound { report, nodes, runoff })
    }

    /// Runs the founding ceremony, and creates the simulated world.
    fn found(
        &self,
        folder: &Path,
        runoff: Option<Runoff>,
        schedule: Schedule,
        clock: &Arc<SimulatedClock>,
        entropy: &Arc<dyn Entropy>,
    ) -> RunResult<(FoundedElection, World)> {
        let Self { options, size, console, .. } = *self;
        let phase = console.phase("keys and genesis", 1);
        let blueprint = match (&runoff, options.election) {
            (Some(runoff), _) => Blueprint::second_round(&size, &schedule, &runoff.first_round, &runoff.advancing),
            (None, ElectionKind::President) => Blueprint::president(&size, &schedule),
            (None, ElectionKind::Parliament) => Blueprint::parliament(&size, &schedule),
        };
        let organisations = options.day.nodes.max(ORGANISATIONS_MIN);
        let founded = found_election(blueprint?, organisations, folder, entropy)?;
        let (keys, first_tags) = match runoff {
            Some(runoff) => (runoff.keys, runoff.first_tags),
            None => (AuthorKeys::new(&**entropy), Vec::new()),
        };
        let mut population = Population::with_definition(options.day.seed, size, &founded.definition);
        if options.all_remote_voters {
            population.keep_all_remote_voters();
        }
        let world =
            World::new(&founded, population, schedule, keys, Arc::<SimulatedClock>::clone(clock), Arc::clone(entropy))?;
        if sample_tags(&world).iter().any(|tag| first_tags.contains(tag)) {
            return Err(OutOfOrder("a voter has the same tag in both rounds").into());
        }
        phase.advance(1);
        phase.finish(&format!("election {}", founded.trust.election_id()));
        Ok((founded, world.with_falsified_counts(options.falsify)))
    }

    /// Starts every organisation's node. If the options ask for fewer nodes than that, stops the extra ones afterwards.
    async fn start_nodes(
        &self,
        founded: &FoundedElection,
        folder: &Path,
        clock: &Arc<SimulatedClock>,
    ) -> RunResult<RoundNodes> {
        let running = self.options.day.nodes;
        let phase = self.console.phase("nodes", running.into());
        let mut cluster = Cluster::start_on(Arc::<SimulatedClock>::clone(clock), founded, folder, self.binary).await?;
        let mut switched_off = cluster.nodes.split_off(running as usize);
        for node in &mut switched_off {
            node.ask_to_end();
            node.end().await;
        }
        phase.advance(running.into());
        phase.finish(if switched_off.is_empty() { "" } else { "the fourth organisation's node is switched off" });
        Ok(RoundNodes { cluster, _switched_off: switched_off })
    }

    async fn play(
        &self,
        day: &Day,
        founded: &FoundedElection,
        folder: &Path,
        addresses: &[SocketAddr],
    ) -> RunResult<DayFigures> {
        let readers = Readers::start(self.options.readers, day, addresses);
        let ProvenDay { last, proofs, holders } =
            day.run(&founded.parts, folder, addresses, !self.options.manual_audit, self.console).await?;
        Ok(DayFigures { last, proofs: Some(proofs), holders, readers: readers.stop() })
    }

    /// Compares the nodes with each other, audits a downloaded copy, and compares its results with the votes cast.
    async fn check(&self, day: &Day, nodes: &RoundNodes, last: LeafIndex, folder: &Path) -> RunResult<CheckResults> {
        let phase = self.console.phase("nodes agree", 1);
        let agreement = agreement(&day.nodes, last).await?;
        phase.advance(1);
        phase.finish("");
        let disk = nodes.disk_use()?;
        let url = nodes.public_addresses().first().map(|address| format!("http://{address}")).unwrap_or_default();
        let copy = folder.join("copy");
        let mut examined = tokio::task::block_in_place(|| examine(&url, &day.world.trust, &copy, self.console))?;
        // Measured after the download, because serving it is part of a node's work.
        let node_rss_mib = nodes.cluster.nodes.iter().filter_map(NodeProcess::rss_mib_max).collect();
        let mut differences = Truth::from_world(&day.world).differences(&day.world, &day.measures, &examined.state);
        let documents = tokio::task::block_in_place(|| examine_documents(&url, &day.world.trust, &copy, &examined))?;
        differences.extend(day.compare_documents(&documents));
        examined.report.ok &= documents.missing.is_empty() && documents.altered.is_empty();
        Ok(CheckResults { agreement, examined, documents, differences, disk, node_rss_mib })
    }

    fn report(&self, day: &Day, played: DayFigures, checked: &CheckResults, elapsed: Duration) -> RoundReport {
        let definition = &day.world.definition;
        let lacks_scanner =
            |desk: &&Desk| !desk.has_scanner() && !desk.unit.is_mobile() && !definition.is_spare(desk.unit.station);
        RoundReport {
            day: self.report_day(day, checked, elapsed),
            election: self.options.election,
            election_id: day.world.trust.election_id().to_string(),
            rules: day.world.trust.election().rules_version,
            organisations: day.world.trust.election().organisations.len(),
            territories: definition.territories().len(),
            stations_without_scanner: day.world.desks.iter().filter(lacks_scanner).count(),
            carried_keys: definition.carried_keys().map_or(0, |carried| carried.keys.len()),
            node_rss_mib: checked.node_rss_mib.clone(),
            proofs: played.proofs,
            holders: played.holders,
            readers: played.readers,
            results: ConstituencyReport::from_state(&checked.examined.state),
            paper_audit: PaperAuditFigures::from_state(&checked.examined.state),
            documents: DocumentFigures::from_report(&checked.documents),
            second_round: None,
        }
    }

    fn report_day(&self, day: &Day, checked: &CheckResults, elapsed: Duration) -> Report {
        let CheckResults { agreement, examined, .. } = checked;
        let arguments = &self.options.day;
        let measures = &day.measures;
        let state = &examined.state;
        let constituencies = 1..=state.definition().constituencies().len() as u32;
        let released = constituencies.clone().filter(|number| state.opened_total(*number).is_some()).count() as u64;
        let hand_ballots = |unit| constituencies.clone().filter_map(move |number| state.hand_ballots(unit, number));
        let unscanned: u64 = state.definition().units_without_scanner().iter().copied().flat_map(hand_ballots).sum();
        Report {
            scale: arguments.scale,
            nodes: arguments.nodes,
            seed: arguments.seed,
            constituencies: *constituencies.end(),
            stations: self.size.stations(),
            roll: self.size.roll,
            identifications: Identifications::from_measures(measures),
            batches: measures.batches.get(),
            ballots: state.counts().papers + unscanned,
            protocols: Protocols { machine: measures.machine_protocols.get(), hand: measures.hand_protocols.get() },
            openings: Openings { own: measures.own_openings.get(), remote: released },
            entries: examined.report.entries,
            wall_seconds: elapsed.as_secs_f64(),
            verdict_ms: measures.verdict.percentiles(),
            receipt_ms: measures.receipt.percentiles(),
            node_rss_mib_max: checked.node_rss_mib.iter().copied().max().unwrap_or(0),
            disk_bytes: checked.disk.beside_raft(),
            entry_bytes: examined.entry_bytes,
            checkpoint: CheckpointReport::from_verified(&agreement.checkpoint),
            nodes_agree: agreement.agree,
            results_match_simulation: checked.differences.is_empty() && measures.problems().1 == 0,
            audit: examined.report.clone(),
        }
    }
}

/// Writes a file that lets a person play the role of the audit boards. It holds the genesis digest, a node's address
/// and every station's paper ballots.
fn write_ballot_bags(world: &World, nodes: &RoundNodes, file: &Path) -> RunResult {
    let content = serde_json::json!({
        "genesis": world.trust.election_id().to_string(),
        "node": nodes.public_addresses().first().map(|address| format!("http://{address}")),
        "bags": world.desks.iter().map(|desk| world.ballot_bag(desk)).collect::<Vec<_>>(),
    });
    std::fs::write(file, format!("{content:#}\n")).map_err(io_error(format!("write {}", file.display())))?;
    println!("The ballots for your paper audit are in {}", file.display());
    Ok(())
}

fn plan_runoff(world: &World, report: &RoundReport, first_round: State) -> Option<Runoff> {
    let result = report.results.first().filter(|result| result.outcome == Outcome::SecondRound)?;
    Some(Runoff {
        first_round,
        advancing: result.advancing.iter().map(|candidate| candidate.position).collect(),
        keys: world.keys.next_round(&OsEntropy),
        first_tags: sample_tags(world),
    })
}

fn sample_tags(world: &World) -> Vec<Tag> {
    (0..TAGS_COMPARED).map(|voter| world.tag(Voter(voter))).collect()
}

fn print_round(day: &Day, report: &RoundReport, checked: &CheckResults) {
    let CheckResults { agreement, examined, differences, disk, .. } = checked;
    println!("\n{}", tables::turnout(&examined.state));
    match report.election {
        ElectionKind::Parliament => println!("{}", tables::results(&examined.state)),
        ElectionKind::President => println!("{}", tables::presidential_results(&examined.state)),
    }
    println!("{}", tables::details(&report.day, disk, &agreement.checkpoint));
    println!("{}", format_costs(report));
    if !agreement.agree {
        agreement.words.iter().for_each(|text| println!("nodes disagree: {text}"));
    }
    examined.report.findings.iter().for_each(|finding| println!("audit: {}", finding.text));
    // With falsified counts, differences are expected, and would fill several screens.
    differences.iter().filter(|_| !day.world.is_falsified()).for_each(|text| println!("difference: {text}"));
    print_problems(day);
}

/// Prints the problems recorded during the simulated day. If the list was truncated, also prints the total count.
fn print_problems(day: &Day) {
    let (problems, total) = day.measures.problems();
    problems.iter().for_each(|text| println!("problem: {text}"));
    if total > problems.len() as u64 {
        println!("total number of problems: {total}");
    }
}
