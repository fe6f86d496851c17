//! Organisations change their cluster with the programs alone, each with its own key file: by the commands of
//! docs/guides/operations.md, and by those that make one decision at a time.

#![allow(clippy::unwrap_used, clippy::panic, reason = "test code")]

use crate::prelude::*;
use tamga_author::author::node_add;
use tamga_ledger::kinds::NodeRole;
use tamga_tests::page::steps;
use tamga_tests::program::WITHIN;

const PAGE: &str = "docs/guides/operations.md";
const REPLACE: &str = "Add or replace a node";
const NEW: u32 = 6;
const OLD: u32 = 5;
/// Four of five are the policy's quorum; the organisation of the node that joins has to be among them.
const SIGNERS: [u32; 4] = [2, 1, 3, 5];

/// Drafts a decision for these organisations. `what` begins with the kind of decision.
async fn draft(desk: &Desk<'_>, by: &[u32], out: &str, what: &str) -> ProgramOutput {
    let by: Vec<String> = by.iter().map(|number| format!("--by org-{number}")).collect();
    desk.run(&format!("record draft governance {what} {} {} --out {out}", desk.ledger, by.join(" "))).await
}

async fn sign(desk: &Desk<'_>, draft: &str, organisation: u32) -> ProgramOutput {
    let key = desk.organisation(organisation).key;
    desk.run(&format!("record sign {draft} --key {key} --out org-{organisation}.json")).await
}

async fn submit(desk: &Desk<'_>) -> ProgramOutput {
    let nodes = format!("{} --node 2={}", desk.node, desk.rehearsal.public(2));
    desk.run(&format!("record submit decision.record {} {nodes} --yes", desk.ledger)).await
}

/// Drafts, signs and submits a decision as these organisations, and returns the output of `submit`.
async fn decide(desk: &Desk<'_>, by: &[u32], what: &str) -> ProgramOutput {
    let drafted = draft(desk, by, "decision.cbor", what).await.ended_with(0).json();
    sign_and_submit(desk, by, "decision.cbor", &drafted).await
}

async fn sign_and_submit(desk: &Desk<'_>, by: &[u32], draft: &str, drafted: &Value) -> ProgramOutput {
    let mut shares = String::new();
    for organisation in by {
        // Every signer sees the same decision.
        let signed = sign(desk, draft, *organisation).await.ended_with(0).json();
        assert_eq!((&signed["says"], &signed["record"]), (&drafted["says"], &drafted["record"]));
        shares += &format!(" org-{organisation}.json");
    }
    desk.run(&format!("record merge {draft} {shares} --out decision.record")).await.ended_with(0);
    submit(desk).await
}

async fn is(rehearsal: &Rehearsal, node: u32, what: Option<&str>) {
    until("the members as decided", async || {
        let status = rehearsal.status(1).await?;
        let nodes = status["nodes"].as_array().ok_or("no nodes")?;
        let found = nodes.iter().find(|one| one["id"] == node).map(|one| one["member"].as_str().unwrap_or_default());
        if found == what { Ok(()) } else { Err(format!("{found:?}")) }
    })
    .await;
}

/// Generates the new node's keys, with the organisation's standby key as cosigner, and the file to hand round.
async fn keys(desk: &Desk<'_>) -> (GeneratedNode, String) {
    let node = desk.rehearsal.successor(NEW, OLD);
    let folder = desk.path("new-keys");
    node.write(&OsDisk, Path::new(&folder)).unwrap();
    let public = Path::new(&folder).join("public.json");
    let handed: Value = serde_json::from_slice(&std::fs::read(&public).unwrap()).unwrap();
    let shown = run(tamga_node(), &["show-keys", &folder]).await.ended_with(0).json();
    for key in ["cosigner_key", "log_key", "promise_key", "batch_key", "tls_spki_sha256"] {
        assert_eq!(shown[key], handed[key], "{key}");
    }
    (node, public.to_str().unwrap().to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_organisations_replace_a_node_one_decision_at_a_time() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(5)).await;
    rehearsal.keep_addresses();
    let desk = Desk::new(&rehearsal);
    let (node, public) = keys(&desk).await;

    // An impossible decision is reported before anyone signs.
    let demote = format!("role --node {OLD} --role learner");
    let few = draft(&desk, &SIGNERS[..3], "refused.cbor", &demote).await.ended_with(2);
    assert!(few.out.contains("add more signers with --by"), "{few:?}");
    draft(&desk, &[1, 9], "refused.cbor", &demote).await.failed_with("org-9");
    draft(&desk, &SIGNERS, "refused.cbor", &demote).await.ended_with(0);
    let stranger = sign(&desk, "refused.cbor", 4).await.ended_with(2);
    assert!(
        stranger.out.contains("not one of the record's signers") && !rehearsal.folder().join("org-4.json").exists()
    );
    sign(&desk, "refused.cbor", 1).await;
    desk.run("record merge refused.cbor org-1.json --out refused.record").await.ended_with(2);
    assert!(!rehearsal.folder().join("refused.record").exists());

    let foreign = format!("node --card {public} --replaces 1 --reason lost");
    assert_eq!(draft(&desk, &SIGNERS, "refused.cbor", &foreign).await.json()["code"], "cli.not_replaceable");

    // The new node is added, and then promoted.
    rehearsal.join(&node);
    rehearsal.accepted(&rehearsal.decision(&node_add("org-5", NodeRole::Learner, node.public.clone()))).await;
    is(&rehearsal, NEW, Some("learner")).await;
    rehearsal.serves(NEW).await;
    rehearsal.agreed(rehearsal.ids()).await;
    // The draft stays valid while the commission uses up sequence numbers, as its imports do.
    let desk = Desk::new(&rehearsal);
    let others = [1, 4, 2, 3];
    let promote = format!("role --node {NEW} --role voter");
    let drafted = draft(&desk, &others, "promote.cbor", &promote).await.ended_with(0).json();
    decide(&desk, &others, &format!("release 9.9 --program {public} --sequence 1000")).await.ended_with(0);
    let promoted = sign_and_submit(&desk, &others, "promote.cbor", &drafted).await.ended_with(0).json();
    assert_eq!(promoted["accepted"], true, "{promoted:#}");
    // Resubmitting the record adds nothing and gets the same answer.
    let again = submit(&Desk::new(&rehearsal)).await.ended_with(0).json();
    assert_eq!(again["leaf"], promoted["leaf"]);
    is(&rehearsal, NEW, Some("voter")).await;

    // The old node is removed.
    assert!(rehearsal.node_mut(OLD).end_in_order().await.is_some_and(|status| status.success()));
    let desk = Desk::new(&rehearsal);
    let remove = format!("remove --node {OLD} --reason replaced");
    let drafted = draft(&desk, &SIGNERS, "ahead.cbor", &remove).await.ended_with(0);
    assert!(
        drafted.err.contains("key of org-5/node-5 will count") && !drafted.err.contains("will stop"),
        "{drafted:?}"
    );
    let drafted = drafted.json();
    decide(&desk, &others, &remove).await.ended_with(0);
    is(&rehearsal, OLD, None).await;
    // A repeated decision is reported before anyone signs. One drafted earlier is recorded as rejected, and the command
    // says so.
    let late = draft(&desk, &SIGNERS, "refused.cbor", &remove).await.ended_with(2);
    assert!(late.out.contains("node-unknown"), "{late:?}");
    let twice = sign_and_submit(&desk, &SIGNERS, "ahead.cbor", &drafted).await.ended_with(1).json();
    assert_eq!((&twice["accepted"], &twice["outcome"]), (&false.into(), &"refuted".into()), "{twice:#}");

    // The planner finds what these decisions have left undone: a policy without the removed key.
    let planned = draft(&desk, &SIGNERS, "rest.cbor", &format!("node --card {public}")).await.ended_with(0).json();
    let [policy] = &planned["records"].as_array().unwrap()[..] else { panic!("{planned:#}") };
    let policy = policy["says"].as_str().unwrap();
    assert!(policy.contains("group org-5 any org-5-standby\n") && policy.contains("organisations 4 "), "{policy}");

    // Its organisation cosigns through the new node.
    let (_, judged) = rehearsal.admit(1, Voter { home: 1, number: 3 }).await;
    rehearsal.published(NEW, judged.leaf.get() + 1).await;
    // Publication needs four of five; the fifth signature may join later.
    until("all five organisations to sign", async || {
        let signed = rehearsal.agreed([1, 2, 3, 4, NEW]).await.organisations().len();
        if signed == 5 { Ok(()) } else { Err(signed) }
    })
    .await;
    draft_the_manuals_other_decisions(&desk).await;
    rehearsal.check_restart(&[1, 2, 3, 4, NEW]).await;
}

/// Runs the manual's commands for the decisions that are not about one node.
async fn draft_the_manuals_other_decisions(desk: &Desk<'_>) {
    const NAMES: [(&str, &str); 4] =
        [("cec", "org-1"), ("university", "org-2"), ("observers-1", "org-3"), ("observers-2", "org-4")];
    let mut reader = Reader::new();
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    reader.substitute("DIGEST", &desk.genesis);
    reader.substitute("HOST:PORT", &desk.rehearsal.public(1).to_string());
    reader.substitute("--program tamga-node", "--program program");
    std::fs::write(reader.desk().join("program"), "an executable").unwrap();
    reader.substitute("--learner 7", &format!("--learner {NEW}"));
    NAMES.iter().for_each(|(word, name)| reader.substitute(word, name));
    for heading in ["Restart and upgrade", "No majority is left, or the nodes contradict each other"] {
        // Another story covers the commands that need a stopped node.
        for step in reader.steps(PAGE, heading).into_iter().filter(|step| step.command.starts_with("tamga ")) {
            // Each organisation signs in the folder that has its key.
            let signs = step.command.contains("record sign");
            for (word, name) in NAMES.iter().take(if signs { 4 } else { 1 }) {
                let mut own = step.clone();
                if signs {
                    let file = format!("{word}.json");
                    own.command = own
                        .command
                        .replace("record.key", &desk.path(&format!("organisations/{name}/record.key")))
                        .replace("cec.json", &file);
                }
                reader.follow_step(&own).await;
            }
        }
    }
}

/// Operators who follow the manual while voters are identified. The third organisation replaces its node, and the
/// first rotates the keys of the node that all commands talk to.
struct Operators {
    rehearsal: Rehearsal,
    load: Load,
    /// The third organisation's node, with its process and port unless it is the founding one.
    node: u32,
    process: Option<(Process, ReservedPort)>,
    /// The folder in which commands run.
    folder: PathBuf,
}

impl Operators {
    async fn start(organisations: u32) -> Self {
        // Build the program first, so that the ledger does not grow in the meantime.
        let _ = tamga();
        let rehearsal = Rehearsal::open(Plan::with_nodes(organisations)).await;
        rehearsal.keep_addresses();
        let load = Load::begin(&rehearsal);
        load.more(10).await;
        Self { folder: rehearsal.folder().to_owned(), rehearsal, load, node: 3, process: None }
    }

    /// Returns the command under `heading` that begins with `start`, with `values` in place of the manual's examples.
    fn command(&self, heading: &str, start: &str, values: &[(&str, &str)]) -> Program {
        let steps = steps(PAGE, &std::fs::read_to_string(repository_path(PAGE)).unwrap(), heading);
        let command =
            steps.into_iter().find(|step| step.command.starts_with(start)).unwrap().command.replace("\\\n", "");
        let genesis = self.rehearsal.world.trust.election_id().to_string();
        let public = self.rehearsal.public(1).to_string();
        let names = [("cec", "org-1"), ("university", "org-2"), ("observers", "org-3")];
        let ledger = [("DIGEST", genesis.as_str()), ("HOST:PORT", public.as_str())];
        let all = names.iter().chain(values).chain(&ledger);
        let command = all.fold(command, |command, (word, value)| command.replace(word, value));
        let (name, line) = command.split_once(' ').unwrap();
        let program = Program::new(if name == "tamga" { tamga() } else { tamga_node() }).line(line);
        program.at_home(&self.folder).env("TAMGA_PASSPHRASE", "six words that nobody else knows").within(WITHIN)
    }

    fn keys_of(&self, organisation: u32) -> String {
        format!("{}/organisations/org-{organisation}", self.rehearsal.folder().display())
    }

    async fn replace(&mut self, reason: &str) {
        let old = self.node;
        let new = old.max(self.rehearsal.world.plan.nodes) + 1;
        let retired = self.listed_keys("org-3").await;
        if reason == "lost" {
            self.stop_old_node().await;
        }
        self.folder = self.rehearsal.folder().join(format!("new-{new}"));
        std::fs::create_dir(&self.folder).unwrap();
        let port = ReservedPort::new().unwrap();
        let values = [("--node 6", &*format!("--node {new}")), ("node-6.example:7000", &*port.address().to_string())];
        let init = self.command(REPLACE, "tamga-node init", &values).line("--public 127.0.0.1:0 --admin 127.0.0.1:0");
        let created = init.run().await.ended_with(0).out;
        let first = self.rehearsal.node(1).config().unwrap();
        let values = [
            ("genesis.cbor", first.genesis.to_str().unwrap()),
            ("node-1.example:7000", &first.listen.peer.to_string()),
        ];
        self.command(REPLACE, "tamga-node join", &values).check().await;

        let card = format!("node-{new}.card.json");
        let replaces = format!("--replaces {old} --reason {reason}");
        let values = [("node-6.card.json", card.as_str()), ("--replaces 3 --reason replaced", replaces.as_str())];
        let draft = || self.command(REPLACE, "tamga record draft", &values);
        let needs_standby = reason == "lost" && self.rehearsal.world.plan.nodes == 3;
        if needs_standby {
            assert_eq!(draft().arg("--json").run().await.ended_with(2).json()["code"], "cli.standby_key_needed");
            self.lend_standby_key().await;
            draft().line("--standby keys/next/standby.json").check().await;
        } else {
            draft().check().await;
        }
        self.sign(&created).await;

        // The change goes no further than the addition while the new node does not run.
        let submit = || self.command(REPLACE, "tamga record submit", &[]);
        assert_eq!(submit().arg("--json").run().await.ended_with(2).json()["code"], "cli.not_confirmed");
        kill_when(submit().arg("--yes"), |process| process.err().contains("get its vote")).await;
        assert_eq!(self.listed_keys("org-3").await, retired);
        let process = self.command(REPLACE, "tamga-node run", &[]).spawn();
        self.submit_with_interruptions(3 + usize::from(needs_standby)).await;
        assert_eq!(draft().arg("--json").run().await.ended_with(2).json()["code"], "cli.nothing_to_change");

        until("the old node to lose its vote", async || {
            let voters = self.rehearsal.status(1).await?["removed_voters"].clone();
            if voters == serde_json::json!([]) { Ok(()) } else { Err(voters.to_string()) }
        })
        .await;
        self.stop_old_node().await;
        self.node = new;
        self.process = Some((process, port));
        self.check_cosigner("org-3", &retired[..1 + usize::from(needs_standby)]).await;
    }

    async fn stop_old_node(&mut self) {
        self.process = None;
        self.rehearsal.node_mut(3).kill().await;
    }

    async fn lend_standby_key(&self) {
        const HEADING: &str = "The standby key";
        let keys = format!("--keys {}", self.keys_of(3));
        self.command(HEADING, "tamga key standby", &[("--keys organisation", &keys)]).check().await;
        let protect = self.command(HEADING, "tamga-node protect-keys", &[]);
        let passphrase = self.folder.join("passphrase");
        tamga_keys::write_new(&OsDisk, &passphrase, b"six words that nobody else knows").unwrap();
        protect.arg("--new-passphrase-file").arg(passphrase).check().await;
        std::fs::rename(self.folder.join("next"), self.folder.join("keys/next")).unwrap();
    }

    async fn rotate(&mut self) {
        const HEADING: &str = "Change keys or the trust policy";
        let retired = self.listed_keys("org-1").await;
        self.folder = self.rehearsal.data(1).parent().unwrap().to_owned();
        let rotate = || self.command(HEADING, "tamga-node rotate", &[]);
        let created = rotate().run().await.ended_with(0).out;
        assert_eq!(rotate().run().await.ended_with(0).out, created, "keys that are not in force yet are kept");
        run(tamga_node(), &["show-keys", self.folder.join("keys").to_str().unwrap()]).await.ended_with(0);
        self.command(HEADING, "tamga record draft", &[("node-3.card.json", "node-1.card.json")]).check().await;
        self.sign(&created).await;
        // The policy stays as it is until the node has loaded its next keys. Another node answers in the meantime.
        let other = self.rehearsal.public(2).to_string();
        let submit = self.command(REPLACE, "tamga record submit", &[("HOST:PORT", &other)]);
        kill_when(submit, |process| process.err().contains("needs a restart")).await;
        assert_eq!(self.listed_keys("org-1").await, retired);
        self.rehearsal.node_mut(1).end_in_order().await.unwrap();
        self.rehearsal.restart(1).await;
        self.submit_with_interruptions(2).await;
        self.check_cosigner("org-1", &retired[..1]).await;
    }

    /// Has three organisations sign once. Each must see the fingerprint that the operator was `shown`.
    async fn sign(&self, shown: &str) {
        let (_, fingerprint) = shown.lines().find_map(|line| line.split_once("to the signers: ")).unwrap();
        for organisation in 1..=3 {
            let key = format!("{}/record.key", self.keys_of(organisation));
            let signed = self.command(REPLACE, "tamga record sign", &[("record.key", &key)]).run().await.ended_with(0);
            assert!(signed.out.contains(fingerprint), "{signed:?}");
        }
    }

    /// Kills `submit` after each verdict, while it waits for the decision to take effect, and then lets it finish.
    async fn submit_with_interruptions(&self, decisions: usize) {
        let submit = || self.command(REPLACE, "tamga record submit", &[]).arg("--yes");
        for count in 1..=decisions {
            kill_when(submit(), |process| process.out().matches(": accepted").count() >= count).await;
        }
        let done = submit().arg("--json").run().await.ended_with(0).json();
        assert_eq!(done["records"].as_array().unwrap().len(), decisions, "{done:#}");
    }

    /// Returns an organisation's keys in the trust policy: its node's, and then its standby key.
    async fn listed_keys(&self, organisation: &str) -> Vec<VerifierKey> {
        let trust = self.rehearsal.fetch_trust(1).await.unwrap();
        let policy = trust.policy();
        let own = policy.organisations().iter().find(|one| one.name.as_str() == organisation).unwrap();
        own.witnesses.iter().map(|place| policy.witnesses()[*place].key.clone()).collect()
    }

    /// Checks that the organisation's node cosigns new records, and that the `retired` keys count for nothing.
    async fn check_cosigner(&self, organisation: &str, retired: &[VerifierKey]) {
        let trust = self.rehearsal.fetch_trust(1).await.unwrap();
        assert_eq!(trust.policy().evaluate(retired).organisations, []);
        let listed = self.listed_keys(organisation).await;
        assert_eq!(listed.len(), 2, "one node and one standby key");
        let size = self.rehearsal.applied(1).await;
        self.load.more(10).await;
        until("the new key to cosign", async || {
            let checkpoint = self.rehearsal.published(1, size + 1).await;
            checkpoint.cosignatures().iter().any(|one| one.key == listed[0]).then_some(()).ok_or(checkpoint)
        })
        .await;
    }

    async fn check_that_nothing_is_lost(mut self) {
        self.folder = self.rehearsal.folder().join(format!("new-{}", self.node));
        let run_new_node = self.command(REPLACE, "tamga-node run", &[]);
        let mut acknowledged = self.load.end().await;
        // What only the replaced node had promised is left to the devices, which send it again.
        acknowledged.retain(|one| one.promise.judged.is_some() || one.node != 3);
        until("empty outboxes", async || {
            for id in self.rehearsal.ids().filter(|id| *id != 3) {
                let status = self.rehearsal.status(id).await?;
                if status["outbox_records"] != 0 {
                    return Err(status.to_string());
                }
            }
            Ok(())
        })
        .await;
        self.rehearsal.agreed(self.rehearsal.ids().filter(|id| *id != 3)).await;
        let trust = self.rehearsal.fetch_trust(1).await.unwrap();
        Copy::fetch(self.rehearsal.public(1), &trust).await.holds(&acknowledged);
        Desk::new(&self.rehearsal).query("audit").await.ended_with(0);

        let (mut process, _port) = self.process.unwrap();
        process.kill();
        self.rehearsal.power_cut().await;
        let _process = run_new_node.spawn();
        let founders: Vec<u32> = self.rehearsal.ids().filter(|id| *id != 3).collect();
        self.rehearsal.check_restart(&founders).await;
    }
}

/// Starts a program, and kills it as soon as `is_due` holds.
async fn kill_when(program: Program, is_due: impl Fn(&Process) -> bool) {
    let mut process = program.spawn();
    until("a pause", async || if is_due(&process) { Ok(()) } else { Err(process.out() + &process.err()) }).await;
    process.kill();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn three_organisations_replace_a_lost_node_and_rotate_keys_with_one_signature_each() {
    let mut operators = Operators::start(3).await;
    // A single decision would stop publication, and says so.
    let desk = Desk::new(&operators.rehearsal);
    let warned = draft(&desk, &[1, 2, 3], "remove.cbor", "remove --node 3 --reason lost").await.ended_with(0);
    assert!(warned.err.contains("publication will stop"), "{warned:?}");
    operators.replace("lost").await;
    operators.rotate().await;
    operators.check_that_nothing_is_lost().await;
}

async fn repeat_every_change(organisations: u32) {
    let mut operators = Operators::start(organisations).await;
    for reason in ["replaced", "key-compromised", "lost", "lost"] {
        operators.replace(reason).await;
    }
    // The third rotation deletes the keys that the node was founded with.
    for _ in 0..3 {
        operators.rotate().await;
    }
    operators.check_that_nothing_is_lost().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn three_organisations_replace_nodes_and_rotate_keys_repeatedly() {
    repeat_every_change(3).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn four_organisations_replace_nodes_and_rotate_keys_repeatedly() {
    repeat_every_change(4).await;
}
