//! An election whose nodes are all replaced during voting, with a power cut after each change.
//!
//! The stations, the registry, the console, the holders' pages, the mirror and the monitor pin the founding nodes once,
//! each on its own computer, and always start with the same command. None of them may keep growing.

use super::clerk::Clerk;
use super::election::{Election, TAG_KEY_OPTIONS, define, list_total};
use super::wait_for;
use crate::http::get;
use crate::program::{Process, Program, tamga_node};
use crate::world::Voter;
use crate::{Plan, Rehearsal};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tamga_node::config::Peer;
use tamga_node::provision::generate_node;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::port::ReservedPort;
use tamga_test_support::pages::PageClient;

const PASSPHRASE: &str = "plum harbour violet anchor meadow";
const STATIONS: [u32; 2] = [1, 2];
const COMPUTERS: [&str; 9] =
    ["operator", "registry", "station-1", "station-2", "console", "locked", "unlocked", "mirror", "monitor"];
/// A holder's locked page polls the ledger about this often, and every other program more often.
const SAMPLE_EVERY: Duration = Duration::from_secs(9);
const SAMPLES: usize = 12;
/// The figures of each process, and by how much they may rise from the first third of the samples to the last.
const GROWTH_MAX: [(&str, u64); 3] = [("open files", 2), ("threads", 2), ("resident KiB", 16 << 10)];

struct Story {
    /// The running programs, by computer. They end before the folder is removed.
    programs: BTreeMap<&'static str, Process>,
    rehearsal: Rehearsal,
    /// Each organisation's current node.
    nodes: [u32; 3],
    registry_port: ReservedPort,
}

/// Runs the story.
///
/// # Panics
/// If a voter is turned away, a reader loses the cluster, a process keeps growing, or the audit fails.
pub async fn run() {
    let mut story = Story::prepare().await;
    story.start_programs().await;
    for station in STATIONS {
        story.open_desk(station).await.open_polls(list_total(station)).await;
    }
    let mut voters = 0;
    // The last new node finds no founding node.
    for (organisation, new) in [(0, 4), (1, 5), (2, 6), (0, 7)] {
        story.replace_node(organisation, new, voters).await;
        story.cut_power().await;
        story.admit(voters + 1).await;
        voters += 2;
        story.check_readers().await;
    }

    // Two nodes still admit voters, but cannot publish. The programs are measured during this outage.
    story.rehearsal.node_mut(story.nodes[2]).kill().await;
    story.admit(voters).await;
    story.check_growth().await;
    story.wait_for_warning(story.nodes[0], "Publication has stalled").await;
    story.rehearsal.restart(story.nodes[2]).await;
    story.check_readers().await;
    story.check_audit(u64::from(voters + 1) * STATIONS.len() as u64).await;
}

impl Story {
    async fn prepare() -> Self {
        let plan = Plan { blueprint: define, checkpoint_interval_ms: 1_000, embargoed: true, ..Plan::with_nodes(3) };
        let rehearsal = Rehearsal::start(plan).await;
        rehearsal.keep_addresses();
        Election::prepare(&rehearsal, STATIONS[0]).await.issue_instance_key(rehearsal.folder(), 1);
        let story = Self {
            programs: BTreeMap::new(),
            rehearsal,
            nodes: [1, 2, 3],
            registry_port: ReservedPort::new().unwrap(),
        };
        let urls = story.nodes.map(|id| story.rehearsal.url(id)).join(" ");
        for computer in COMPUTERS {
            story
                .tamga(computer, &format!("trust add e {} {urls}", story.rehearsal.world.trust.election_id()))
                .run()
                .await
                .ended_with(0);
        }
        for id in 1..=3 {
            story.operate(&format!("holders new --out holder-{id} --organisation org-{id}")).await;
        }
        let signer = |id| format!("--by org-{id} --submit-with organisations/org-{id}/record.key");
        let signers = [1, 2, 3].map(signer).join(" ");
        let holders = "holder-1.holder holder-2.holder holder-3.holder";
        story.operate(&format!("record draft holders e {holders} {signers} --yes --out holders.cbor")).await;
        for id in 1..=3 {
            story.operate(&format!("holders test e --folder holder-{id}")).await;
        }
        story.operate(&format!("record draft seal roll e {} --yes --out seal.cbor", signer(1))).await;
        story.operate(&format!("roll import roll.csv {TAG_KEY_OPTIONS} --out roll")).await;
        story
    }

    fn tamga(&self, computer: &str, line: &str) -> Program {
        let home = self.rehearsal.folder().join("homes").join(computer);
        let program = self.rehearsal.program().in_folder(self.rehearsal.folder());
        program.env("XDG_CONFIG_HOME", &home).env("XDG_CACHE_HOME", &home).line(line).line("--json --lang en")
    }

    async fn operate(&self, line: &str) -> Value {
        self.tamga("operator", line).env("TAMGA_PASSPHRASE", PASSPHRASE).run().await.ended_with(0).json()
    }

    async fn serve(&mut self, computer: &'static str, line: &str) {
        let process = self.tamga(computer, line).serve().await;
        self.programs.insert(computer, process);
    }

    async fn open_pages(&self, computer: &str) -> PageClient {
        PageClient::open(self.programs[computer].announced("address")).await
    }

    async fn open_desk(&self, station: u32) -> Clerk {
        Clerk::open(self.programs[format!("station-{station}").as_str()].announced("address")).await
    }

    async fn start_programs(&mut self) {
        let registry = format!(
            "registry serve roll e {TAG_KEY_OPTIONS} --key registry-1.key --folder registry --voters names.csv \
             --listen {}",
            self.registry_port.address()
        );
        self.serve("registry", &registry).await;
        let registry = self.programs["registry"].announced("registry").to_owned();
        for (station, name) in STATIONS.into_iter().zip(["station-1", "station-2"]) {
            let members = [0, 1, 2].map(|one| format!("--member member{one}=member-{station}-{one}.key")).join(" ");
            let device = format!("--folder {name} --key {name}.key --station {station}");
            self.serve(name, &format!("station run e {device} --registry {registry} {members}")).await;
        }
        self.serve("console", "commission e --folder console --no-browser").await;
        self.serve("locked", "holders serve e --folder holder-1 --no-browser").await;
        self.serve("unlocked", "holders serve e --folder holder-2 --no-browser").await;
        let holder = self.open_pages("unlocked").await;
        holder.submit("/en", &[("order", "unlock"), ("passphrase", PASSPHRASE)]).await;
        holder.wait_for_page("/en", "Lock the keys").await;
        for (name, line) in [("mirror", "mirror e site --every 1"), ("monitor", "watch e --state watch --interval 1")] {
            self.programs.insert(name, self.tamga(name, line).spawn());
        }
    }

    /// Admits the voter with this number at each station.
    async fn admit(&self, number: u32) {
        for home in STATIONS {
            let desk = self.open_desk(home).await;
            let reply = wait_for("a ballot", async || {
                let reply = desk.identify(Voter { home, number }).await;
                if ["ballot", "still-due"].contains(&reply.name.as_str()) { Ok(reply) } else { Err(reply) }
            });
            desk.hand_out(&reply.await).await;
        }
    }

    /// Replaces an organisation's node while voters are admitted. The new node is configured with one other.
    async fn replace_node(&mut self, organisation: usize, new: u32, voter: u32) {
        let old = std::mem::replace(&mut self.nodes[organisation], new);
        let id = self.nodes[(organisation + 1) % 3];
        let peer = Peer { id, address: self.rehearsal.node(id).config().unwrap().listen.peer.to_string() };
        let keys = generate_node(&OsEntropy, new, &format!("org-{}/node-{new}", organisation + 1)).unwrap();
        let folder = self.rehearsal.folder().to_owned();
        self.rehearsal.cluster.join(&keys, &folder, &tamga_node(), vec![peer]).unwrap();
        self.operate(&format!(
            "record draft governance node e --card node-{new}/keys/public.json --replaces {old} --reason replaced \
             --by org-1 --by org-2 --by org-3 --out change-{new}.cbor"
        ))
        .await;
        for id in 1..=3 {
            self.operate(&format!("record sign change-{new}.cbor --key organisations/org-{id}/record.key")).await;
        }
        let submit = format!("record submit change-{new}.cbor e --yes");
        tokio::join!(self.operate(&submit), self.admit(voter));
        self.rehearsal.serves(new).await;
        self.rehearsal.keep_addresses();
        for id in self.nodes {
            wait_for("the old node to lose its vote", async || {
                let voters = self.rehearsal.status(id).await?["removed_voters"].take();
                if voters == serde_json::json!([]) { Ok(()) } else { Err(voters.to_string()) }
            })
            .await;
        }
        self.wait_for_warning(old, "Its figures may be out of date").await;
        self.check_readers().await;
    }

    async fn wait_for_warning(&self, node: u32, text: &str) {
        wait_for("a warning on the node's pages", async || {
            let page = get(self.rehearsal.public(node), "/en/").await.unwrap();
            if page.text().contains(text) { Ok(()) } else { Err((node, text.to_owned())) }
        })
        .await;
    }

    async fn cut_power(&mut self) {
        self.programs.values_mut().for_each(Process::kill);
        self.rehearsal.restart_all(&self.nodes).await;
        self.start_programs().await;
    }

    /// Waits until the mirror has the newest checkpoint, and the monitor and the console show the current nodes.
    async fn check_readers(&self) {
        let size = self.rehearsal.agreed(self.nodes).await.checkpoint().size.get();
        let urls: BTreeSet<String> = self.nodes.iter().map(|id| self.rehearsal.url(*id)).collect();
        wait_for("the mirror to be current", async || {
            let note = std::fs::read_to_string(self.rehearsal.folder().join("site/checkpoint")).unwrap_or_default();
            if note.lines().nth(1).and_then(|line| line.parse().ok()) >= Some(size) { Ok(()) } else { Err(note) }
        })
        .await;
        wait_for("the monitor to watch the current nodes", async || {
            let out = self.programs["monitor"].out();
            let round: Value = serde_json::from_str(out.lines().last().unwrap_or_default()).unwrap_or_default();
            let sources = round["sources"].as_array().into_iter().flatten();
            let watched: BTreeSet<String> = sources.filter_map(|one| Some(one["name"].as_str()?.to_owned())).collect();
            if watched == urls && round["followed"].as_u64() >= Some(size) { Ok(()) } else { Err(round) }
        })
        .await;
        let console = self.open_pages("console").await;
        wait_for("the console to list the current nodes", async || {
            let page = console.get("/en/overview").await;
            let servers = page.text().split(r#"id="servers""#).nth(1).and_then(|rest| rest.split("</section>").next());
            let servers = servers.unwrap_or_default();
            let is_listed = |id: &u32| servers.contains(&self.rehearsal.public(*id).to_string());
            let is_right = self.nodes.iter().all(is_listed) && servers.matches("127.0.0.1").count() == urls.len();
            if is_right && !servers.contains("not answering") { Ok(()) } else { Err(servers.to_owned()) }
        })
        .await;
    }

    async fn check_growth(&self) {
        let programs = self.programs.iter().map(|(name, process)| ((*name).to_owned(), process.id()));
        let nodes = self.nodes[..2].iter().map(|id| (format!("node {id}"), self.rehearsal.node(*id).pid()));
        let processes: Vec<(String, u32)> = programs.chain(nodes).map(|(name, id)| (name, id.unwrap())).collect();
        let mut samples = Vec::new();
        for _ in 0..SAMPLES {
            tokio::time::sleep(SAMPLE_EVERY).await;
            samples.push(processes.iter().map(|(_, id)| measure(*id)).collect::<Vec<_>>());
        }
        for (process, (name, _)) in processes.iter().enumerate() {
            for (measure, (what, growth_max)) in GROWTH_MAX.into_iter().enumerate() {
                let series: Vec<u64> = samples.iter().map(|sample| sample[process][measure]).collect();
                let early = series[..SAMPLES / 3].iter().max().unwrap();
                let late = series[SAMPLES - SAMPLES / 3..].iter().min().unwrap();
                assert!(*late <= early + growth_max, "{name} keeps growing in {what}: {series:?}");
            }
        }
    }

    async fn check_audit(&self, voters: u64) {
        let turnout = get(self.rehearsal.public(self.nodes[0]), "/api/v1/turnout").await.unwrap().json();
        assert_eq!(turnout["nation_cumulative"].as_array().unwrap().last().unwrap()["total"], voters, "{turnout:#}");
        for ledger in ["./site", "e"] {
            self.tamga("operator", &format!("audit {ledger}")).check().await;
        }
        assert!(!self.rehearsal.folder().join("watch/evidence").exists(), "the monitor has accused a node");
    }
}

/// Returns a process's figures in the order of [`GROWTH_MAX`].
fn measure(process: u32) -> [u64; 3] {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).unwrap();
    let read = |name| status.split_once(name).and_then(|(_, rest)| rest.split_whitespace().next()?.parse().ok());
    let files = std::fs::read_dir(format!("/proc/{process}/fd")).unwrap().count();
    [files as u64, read("Threads:").unwrap(), read("VmRSS:").expect("the process still runs")]
}
