//! Five organisations found an election on five machines. None ever holds another's key, each reviews the draft before
//! signing, and a cluster starts from the result.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a story")]

use crate::prelude::*;
use std::io::Write as _;
use tamga_ledger::definition::{DefinitionPart, Presentation};
use tamga_ledger::kinds::Body as _;
use tamga_ledger::kinds::PartKind;
use tamga_node::run::{ADDRESSES_FILE, Addresses};
use tokio::time::{Instant, sleep};

const PLAN: &str = r#"
real = false
origin_prefix = "rehearsal.ceremony.example"
embargo_ms = 4102444800000
official_hours = [{ label = "10:00", at_ms = 1764475200000 }, { label = "20:00", at_ms = 1764511200000 }]
checkpoint_interval_ms = 250
cell_papers_min = 10
attestation_validity_ms = 600000
member_quorum = 2
offline_identifications_max = 200
retention_months = 12
[title]
ky = "Машыгуу"
ru = "Учения"
en = "Rehearsal"
[decree]
number = "1"
date = "2025-11-30"
file = "decree.txt"
"#;

/// One organisation's machine: a folder with its secrets, and a folder with the files that it has received.
struct Organisation {
    name: String,
    id: u32,
    secret: PathBuf,
    desk: PathBuf,
    passphrase: String,
    /// The port on which its node will listen.
    port: ReservedPort,
}

impl Organisation {
    fn new(root: &Path, id: u32) -> Self {
        let own = root.join(format!("machine-{id}"));
        let secret = own.join("secret");
        let desk = own.join("desk");
        std::fs::create_dir_all(&secret).unwrap();
        std::fs::create_dir_all(&desk).unwrap();
        let passphrase = secret.join("passphrase");
        std::fs::write(&passphrase, format!("the own passphrase of organisation {id}\n")).unwrap();
        std::fs::set_permissions(&passphrase, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
        let passphrase = passphrase.to_str().unwrap().to_owned();
        Self { name: format!("org-{id}"), id, secret, desk, passphrase, port: ReservedPort::new().unwrap() }
    }

    fn secret(&self, name: &str) -> String {
        self.secret.join(name).to_str().unwrap().to_owned()
    }

    fn desk(&self, name: &str) -> String {
        self.desk.join(name).to_str().unwrap().to_owned()
    }

    async fn node(&self, arguments: &[&str]) -> ProgramOutput {
        run(tamga_node(), &[arguments, &["--passphrase-file", &self.passphrase]].concat()).await
    }

    async fn makes_keys_and_card(&self) -> String {
        let id = self.id.to_string();
        let folder = self.secret("node");
        let asked = run(tamga_node(), &["init", &folder, "--node", &id]).await.ended_with(2);
        assert!(asked.err.contains("missing --organisation, --address"), "{asked:?}");
        let address = self.port.address().to_string();
        let place = ["--address", &address, "--public", "127.0.0.1:0", "--admin", "127.0.0.1:0"];
        let made = [&["init", &folder, "--node", &id, "--organisation", &self.name][..], &place].concat();
        self.node(&made).await.ended_with(0);
        let again = self.node(&made).await.ended_with(2);
        assert!(again.err.contains("node.toml already exists"), "{again:?}");
        self.node(&["keygen-organisation", "--out", &self.secret("organisation")]).await.ended_with(0);
        std::fs::copy(format!("{folder}/node-{id}.card.json"), self.desk("node.card.json")).unwrap();
        let titles = ["--title-ky", "Уюм", "--title-ru", "Организация", "--title-en", "Organisation"];
        let own = self.own_card();
        let keys = self.secret("organisation");
        let node = self.desk("node.card.json");
        let made =
            ["ceremony", "card", "--name", &self.name, "--keys", &keys, "--node", &node, "--out", &own, "--json"];
        let made = [&made[..], &titles].concat();
        let made = run(tamga(), &[&made[..], &["--passphrase-file", &self.passphrase]].concat()).await.ended_with(0);
        made.json()["fingerprint"].as_str().unwrap().to_owned()
    }

    /// Opens its node's log file.
    fn log(&self) -> std::fs::File {
        std::fs::File::options().create(true).append(true).open(self.secret("node/log")).unwrap()
    }

    fn own_card(&self) -> String {
        self.desk(&format!("{}.card.json", self.name))
    }

    /// Returns the arguments that name this organisation's copies of the draft, the cards and the parts.
    fn papers(&self, all: &[Self], parts: usize) -> Vec<String> {
        let mut papers = vec![self.desk("draft.cbor")];
        all.iter().for_each(|one| papers.extend(["--card".to_owned(), self.desk(&format!("{}.card.json", one.name))]));
        (0..parts).for_each(|part| papers.extend(["--part".to_owned(), self.desk(&format!("part-{part}.cbor"))]));
        papers
    }

    /// Shows the draft as a person would read it before signing.
    async fn reads(&self, papers: &[String], lang: &str) -> ProgramOutput {
        let papers: Vec<&str> = papers.iter().map(String::as_str).collect();
        run(tamga(), &[&["ceremony", "show", "--lang", lang], &papers[..]].concat()).await
    }

    async fn ceremony(&self, step: &str, papers: &[String], more: &[&str]) -> ProgramOutput {
        let papers: Vec<&str> = papers.iter().map(String::as_str).collect();
        run(tamga(), &[&["ceremony", step, "--json"], &papers[..], more].concat()).await
    }
}

/// Copies one file to all other organisations. Nothing else passes between them.
fn hand_out(from: &Organisation, all: &[Organisation], name: &str) {
    for to in all.iter().filter(|to| to.id != from.id) {
        std::fs::copy(from.desk(name), to.desk(name)).unwrap();
    }
}

/// Returns the bytes of all of an organisation's secrets.
fn secrets(organisation: &Organisation) -> Vec<Vec<u8>> {
    let files = ["cosigner", "log", "promise", "batch", "tls"].map(|name| format!("node/keys/{name}.key"));
    let own = ["organisation/record.key", "organisation/standby.key", "passphrase"].map(str::to_owned);
    files.iter().chain(&own).map(|name| std::fs::read(organisation.secret(name)).unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn five_organisations_found_an_election_and_nobody_ever_holds_anothers_key() {
    let root = tempfile::tempdir().unwrap();
    let all: Vec<Organisation> = (1..=5).map(|id| Organisation::new(root.path(), id)).collect();
    // Each organisation creates its card and hands it out.
    let mut fingerprints = BTreeSet::new();
    for one in &all {
        fingerprints.insert(one.makes_keys_and_card().await);
        hand_out(one, &all, &format!("{}.card.json", one.name));
    }
    assert_eq!(fingerprints.len(), 5);
    // The commission has the definition and the plan, assembles, and hands everything out.
    let commission = &all[0];
    let mut parts = World::found(Plan::with_nodes(1), &root.path().join("elsewhere")).1.parts;
    // Every definition of version 6 has this part, by which the ceremony recognises it.
    let mut presentation = Presentation::new(360);
    presentation.has_sex = true;
    presentation.has_against_all = true;
    let content = codec::encode(&presentation);
    parts.push(DefinitionPart { part_kind: PartKind::Presentation.code(), number: parts.len() as u32, content });
    for (number, part) in parts.iter().enumerate() {
        std::fs::write(commission.desk(&format!("part-{number}.cbor")), part.to_bytes()).unwrap();
        hand_out(commission, &all, &format!("part-{number}.cbor"));
    }
    std::fs::write(commission.desk("plan.toml"), PLAN).unwrap();
    std::fs::write(commission.desk("decree.txt"), "the decree").unwrap();
    let papers = commission.papers(&all, parts.len());
    let plan = ["--plan", &commission.desk("plan.toml")];
    let drafted = commission.ceremony("draft", &papers, &plan).await.ended_with(0);
    let id = drafted.json()["election_id"].as_str().unwrap().to_owned();
    hand_out(commission, &all, "draft.cbor");

    somebody_deceives(&all, parts.len(), &id).await;

    // Each organisation reads the same id aloud and signs on its own machine. The signatures are then merged.
    let mut shares = Vec::new();
    for one in &all {
        let papers = one.papers(&all, parts.len());
        let shown = one.ceremony("show", &papers, &[]).await.ended_with(0).json();
        assert_eq!(shown["election_id"].as_str(), Some(id.as_str()));
        assert_eq!((shown["quorum"].as_u64(), shown["real"].as_bool()), (Some(4), Some(false)));
        let told: BTreeSet<String> = shown["organisations"]
            .as_array()
            .unwrap()
            .iter()
            .map(|pair| pair[1].as_str().unwrap().to_owned())
            .collect();
        assert_eq!(told, fingerprints);
        for (lang, first) in [("ky", "МАШЫГУУ"), ("ru", "ТРЕНИРОВКА"), ("en", "A REHEARSAL")] {
            let read = one.reads(&papers, lang).await.ended_with(0).out;
            assert!(read.starts_with(first) && read.contains(shown["read_aloud"].as_str().unwrap()), "{read}");
            assert!(fingerprints.iter().all(|fingerprint| read.contains(fingerprint)), "{read}");
            let english = ["organisation", "record key", "quorum", "stations", "checkpoints", "cards", "rules"];
            assert_eq!(english.iter().any(|word| read.contains(word)), lang == "en", "{read}");
        }
        let key = one.secret("organisation/record.key");
        let share = format!("{}.share.json", one.name);
        let more = ["--id", &id, "--key", &key, "--passphrase-file", &one.passphrase, "--out", &one.desk(&share)];
        one.ceremony("sign", &papers, &more).await.ended_with(0);
        hand_out(one, &all, &share);
        shares.push(commission.desk(&share));
    }
    let genesis = commission.desk("genesis.cbor");
    let draft = [commission.desk("draft.cbor")];
    let few: Vec<&str> = shares[..4].iter().map(String::as_str).chain(["--out", &genesis]).collect();
    assert_ne!(commission.ceremony("merge", &draft, &few).await.code, 0, "all five have to sign");
    let enough: Vec<&str> = shares.iter().map(String::as_str).chain(["--out", &genesis]).collect();
    commission.ceremony("merge", &draft, &enough).await.ended_with(0);
    hand_out(commission, &all, "genesis.cbor");

    // No organisation's secret is anywhere on another's machine.
    for one in &all {
        for secret in secrets(one) {
            for other in all.iter().filter(|other| other.id != one.id) {
                let files = std::fs::read_dir(&other.desk).unwrap().chain(std::fs::read_dir(&other.secret).unwrap());
                let files = files.map(|entry| entry.unwrap().path()).filter(|path| path.is_file());
                assert!(files.into_iter().all(|path| std::fs::read(path).unwrap() != secret));
            }
        }
    }
    the_cluster_starts(&all, &id).await;
}

/// Checks that an organisation that reviews the draft notices each kind of deception.
async fn somebody_deceives(all: &[Organisation], parts: usize, id: &str) {
    let victim = &all[2];
    let liar = &all[4];
    let papers = victim.papers(all, parts);
    let card = victim.desk(&format!("{}.card.json", liar.name));
    let honest = std::fs::read_to_string(&card).unwrap();
    // A card is altered in transit, with its proofs unchanged.
    std::fs::write(&card, honest.replace("Organisation", "Orgamisation")).unwrap();
    let refuted = victim.ceremony("show", &papers, &[]).await.ended_with(1);
    assert!(refuted.out.contains("did not sign this card"), "{refuted:?}");
    std::fs::write(&card, &honest).unwrap();
    // The draft lists the drafter's keys instead of those on the card.
    let other = Organisation::new(&liar.desk.join("second"), liar.id);
    other.makes_keys_and_card().await;
    std::fs::copy(other.own_card(), &card).unwrap();
    let refuted = victim.ceremony("show", &papers, &[]).await.ended_with(1);
    assert!(refuted.out.contains("DO NOT SIGN") && refuted.out.contains(&liar.name), "{refuted:?}");
    std::fs::write(&card, honest).unwrap();
    std::fs::remove_dir_all(liar.desk.join("second")).unwrap();
    // The definition differs from the one that was handed out.
    let refuted = victim.ceremony("show", &victim.papers(all, parts - 1), &[]).await.ended_with(1);
    assert!(refuted.out.contains("definition parts"), "{refuted:?}");
    for (lang, stop) in [("ky", "КОЛ КОЙБОҢУЗ"), ("ru", "НЕ ПОДПИСЫВАЙТЕ"), ("en", "DO NOT SIGN")]
    {
        let refuted = victim.reads(&victim.papers(all, parts - 1), lang).await.ended_with(1);
        assert!(refuted.out.starts_with(stop), "{refuted:?}");
    }
    // The id differs from the one that was read aloud, so nothing is signed.
    let key = victim.secret("organisation/record.key");
    let out = victim.desk("never.json");
    let wrong = id.chars().rev().collect::<String>();
    let more = ["--id", &wrong, "--key", &key, "--passphrase-file", &victim.passphrase, "--out", &out];
    victim.ceremony("sign", &papers, &more).await.ended_with(2);
    assert!(!Path::new(&out).exists());
    // Another organisation's key is not accepted as the signer's own.
    let more =
        ["--id", id, "--key", &victim.secret("organisation/standby.key"), "--passphrase-file", &victim.passphrase];
    let more = [&more[..], &["--out", &out]].concat();
    victim.ceremony("sign", &papers, &more).await.ended_with(2);
}

async fn the_cluster_starts(all: &[Organisation], id: &str) {
    let mut running: Vec<(Process, PathBuf)> = Vec::new();
    for one in all {
        // `join` checks the record against the id, and that it lists the node's keys.
        let genesis = one.desk("genesis.cbor");
        let file = one.secret("node/node.toml");
        let join = ["join", &genesis, "--config", &file, "--id", id];
        let alone = one.node(&join).await.ended_with(2);
        assert!(alone.err.contains("the address of node") && alone.err.contains("is unknown"), "{alone:?}");
        let cards: Vec<String> = all.iter().map(|other| one.desk(&format!("{}.card.json", other.name))).collect();
        let cards: Vec<&str> = std::iter::once("--card").chain(cards.iter().map(String::as_str)).collect();
        one.node(&[&join[..], &cards].concat()).await.ended_with(0);
        let text = std::fs::read_to_string(&file).unwrap();
        assert!(text.contains("# secret: these files stay on this machine"), "comments are gone: {text}");
        let node = Program::new(tamga_node()).args(["run", "--config", &file, "--passphrase-file", &one.passphrase]);
        let addresses = PathBuf::from(one.secret("node/data")).join(ADDRESSES_FILE);
        running.push((node.spawn_with(|command| command.stderr(one.log())), addresses));
    }
    // All of them serve a checkpoint that a quorum has published and that verifies against the id read aloud.
    for (one, (child, file)) in all.iter().zip(&mut running) {
        let logged = || std::fs::read_to_string(one.secret("node/log")).unwrap();
        let began = Instant::now();
        loop {
            assert!(!child.has_ended(), "node {} ended by itself:\n{}", one.id, logged());
            assert!(began.elapsed() < GENEROUS, "node {} shows no checkpoint:\n{}", one.id, logged());
            if let Ok(text) = std::fs::read(&*file)
                && let Ok(addresses) = serde_json::from_slice::<Addresses>(&text)
                && get(addresses.public, "/api/v1/checkpoint").await.is_ok_and(|answer| answer.status == 200)
            {
                let url = format!("http://{}", addresses.public);
                let shown = run(tamga(), &["checkpoint", &url, "--genesis", id, "--json"]).await.ended_with(0).json();
                assert!(shown["checkpoint"]["size"].as_u64() >= Some(1), "{shown}");
                break;
            }
            sleep(Duration::from_millis(50)).await;
        }
    }
    the_doctor_comes(&all[0], &mut running).await;
}

/// Checks the metric names with Prometheus's own tool, which also loads the alerts and runs their tests.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs promtool"]
async fn promtool_accepts_the_metrics_and_the_alert_rules() {
    let rehearsal = Rehearsal::open(Plan::with_nodes(3)).await;
    let answer = get(rehearsal.node(1).admin_address(), "/metrics").await.unwrap();
    let metrics = answer.text();
    assert!(metrics.contains("tamga_published_size"), "{metrics}");
    let promtool = PathBuf::from("promtool");
    let checked = Program::new(&promtool).line("check metrics").input(metrics).run().await;
    assert_eq!(checked.err, "");
    let rules = Path::new(env!("CARGO_MANIFEST_DIR")).join("../packaging/prometheus/tamga.rules.test.yml");
    run(promtool, &["test", "rules", rules.to_str().unwrap()]).await.ended_with(0);
}

/// Returns the state and the message of one of the doctor's checks.
fn check(report: &Value, name: &str) -> (String, String) {
    let found = report["checks"].as_array().unwrap().iter().find(|check| check["check"] == name);
    let found = found.unwrap_or_else(|| panic!("{name}: {report:#}"));
    (found["state"].as_str().unwrap().to_owned(), found.to_string())
}

/// Waits until a node has every organisation's signature on its newest checkpoint.
async fn wait_for_all_cosigners(addresses_file: &Path) {
    let addresses: Addresses = serde_json::from_slice(&std::fs::read(addresses_file).unwrap()).unwrap();
    until("every cosignature", async || {
        let status = get(addresses.admin, "/status").await.unwrap().json();
        if status["missing_cosigners"].as_array().unwrap().is_empty() { Ok(()) } else { Err(status) }
    })
    .await;
}

/// Runs `doctor` with all nodes up, with a peer down, and with the operator's own node stopped.
async fn the_doctor_comes(one: &Organisation, running: &mut [(Process, PathBuf)]) {
    let file = one.secret("node/node.toml");
    // A health check must not need the passphrase.
    let doctor = async |more: &[&str]| run(tamga_node(), &[&["doctor", "--config", &file][..], more].concat()).await;
    let until = async |code: i32, name: &str, state: &str| {
        until(name, async || {
            let ran = doctor(&["--json"]).await;
            let (found, check) = check(&ran.json(), name);
            if ran.code == code && found == state {
                return Ok(check);
            }
            sleep(Duration::from_millis(200)).await;
            Err(ran)
        })
        .await
    };
    // The doctor allows a missing cosignature a grace period, so one healthy report does not mean that all have signed.
    wait_for_all_cosigners(&running[0].1).await;
    until(0, "peers", "well").await;

    // Put a secret in the log.
    let passphrase = std::fs::read_to_string(&one.passphrase).unwrap().trim().to_owned();
    let key = std::fs::read_to_string(one.secret("node/keys/batch.key")).unwrap();
    let line = key.lines().nth(2).unwrap();
    one.log().write_all(format!("passphrase {passphrase}\nkey {line}\nthe last line\n").as_bytes()).unwrap();
    let bundle = one.secret("bundle.txt");
    for (host, is_named) in [("127.0.0.1", true), ("results.example", false)] {
        let (_, found) = check(&doctor(&["--json", "--public-name", host]).await.json(), "certificate");
        assert_eq!(found.contains("is not a certificate for"), !is_named, "{found}");
    }
    doctor(&["--bundle", &bundle]).await.ended_with(0);
    // The manual's commands, in the node's folder.
    let mut reader = Reader::new();
    reader.run(0, &format!("cd '{}'", one.secret("node"))).await;
    reader.follow("docs/guides/operations.md", "The doctor").await;
    let text = std::fs::read_to_string(&bundle).unwrap();
    for part in ["\"published_size\"", "tamga_published_size", "keys_dir = ", "node started", "the last line"] {
        assert!(text.contains(part), "{part} is missing: {text}");
    }
    assert!(!text.contains(&passphrase) && !text.contains(line), "a secret is in the bundle");
    let secret = std::fs::read_dir(one.secret("node/keys")).unwrap().map(|file| file.unwrap().path());
    for path in secret.filter(|path| path.extension().is_some_and(|end| end == "key")) {
        let key = std::fs::read_to_string(path).unwrap();
        assert!(key.lines().skip(1).filter(|line| !line.starts_with('-')).all(|line| !text.contains(line)));
    }

    running[4].0.kill();
    let silent = until(1, "peers", "to-do").await;
    assert!(silent.contains("node 5 (org-5)"), "{silent}");
    running[0].0.kill();
    let stopped = doctor(&["--json"]).await.ended_with(1).json();
    assert_eq!(stopped["running"], false);
    assert!(check(&stopped, "process").1.contains("--passphrase-file"), "{stopped:#}");
    let unlocked = doctor(&["--json", "--passphrase-file", &one.passphrase]).await.ended_with(1).json();
    assert!(check(&unlocked, "process").1.contains("start it: tamga-node run"), "{unlocked:#}");
    assert!(check(&stopped, "peers").1.contains("node 5 at"), "{stopped:#}");
    std::fs::set_permissions(one.secret("node/keys/log.key"), std::os::unix::fs::PermissionsExt::from_mode(0o644))
        .unwrap();
    assert!(check(&doctor(&["--json"]).await.json(), "keys").1.contains("chmod 600"));
    run(tamga_node(), &["doctor", "--config", &one.secret("nothing.toml")]).await.ended_with(2);
}
