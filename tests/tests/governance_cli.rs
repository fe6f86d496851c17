//! Five organisations replace a node with the programs alone, each with its own key file: the commands of
//! docs/guides/operations.md, from the new node's keys to the removal of the old one.

#![allow(clippy::unwrap_used, reason = "test code")]

use serde_json::Value;
use std::path::Path;
use tamga_node::provision::GeneratedNode;
use tamga_platform::disk::OsDisk;
use tamga_tests::desk::Desk;
use tamga_tests::page::Reader;
use tamga_tests::program::{ProgramOutput, run, tamga_node};
use tamga_tests::wait::until;
use tamga_tests::{Plan, Rehearsal, Voter};

const NEW: u32 = 6;
const OLD: u32 = 5;
/// Four of five are the policy's quorum; the organisation of the node that joins has to be among them.
const SIGNERS: [u32; 4] = [2, 1, 3, 5];

/// Drafts a decision for these organisations. `what` is the end of the command line.
async fn draft(desk: &Desk<'_>, by: &[u32], out: &str, what: &str) -> ProgramOutput {
    let by: Vec<String> = by.iter().map(|number| format!("--by org-{number}")).collect();
    desk.run(&format!("governance draft {} {} --out {out} {what}", desk.ledger, by.join(" "))).await
}

async fn sign(desk: &Desk<'_>, draft: &str, organisation: u32) -> ProgramOutput {
    let key = desk.organisation(organisation).key;
    desk.run(&format!("governance sign {draft} --key {key} --out org-{organisation}.json")).await
}

async fn submit(desk: &Desk<'_>) -> ProgramOutput {
    let nodes = format!("{} --node 2={}", desk.node, desk.rehearsal.public(2));
    desk.run(&format!("governance submit decision.record {} {nodes}", desk.ledger)).await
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
        assert_eq!((&signed["decision"], &signed["record"]), (&drafted["decision"], &drafted["record"]));
        shares += &format!(" org-{organisation}.json");
    }
    desk.run(&format!("governance merge {draft} {shares} --out decision.record")).await.ended_with(0);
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
async fn five_organisations_replace_a_node_from_the_command_line() {
    // An old ledger, whose organisations cannot name programs.
    let mut rehearsal = Rehearsal::open(Plan { rules: 1, ..Plan::with_nodes(5) }).await;
    rehearsal.keep_addresses();
    let desk = Desk::new(&rehearsal);
    let (node, public) = keys(&desk).await;

    // An impossible decision is reported before anyone signs.
    let add = format!("add --organisation org-5 --role learner --keys {public}");
    let few = draft(&desk, &SIGNERS[..3], "refused.cbor", &add).await.ended_with(2);
    assert!(few.out.contains("name more with --by"), "{few:?}");
    draft(&desk, &[1, 9], "refused.cbor", &add).await.failed_with("org-9");
    draft(&desk, &SIGNERS, "refused.cbor", &add).await.ended_with(0);
    let stranger = sign(&desk, "refused.cbor", 4).await.ended_with(2);
    assert!(
        stranger.out.contains("not one of the record's signers") && !rehearsal.folder().join("org-4.json").exists()
    );
    sign(&desk, "refused.cbor", 1).await;
    desk.run("governance merge refused.cbor org-1.json --out refused.record").await.ended_with(2);
    assert!(!rehearsal.folder().join("refused.record").exists());

    // The new node is added, and then promoted.
    rehearsal.join(&node);
    let added = decide(&Desk::new(&rehearsal), &SIGNERS, &add).await.ended_with(0).json();
    assert_eq!(added["accepted"], true, "{added:#}");
    is(&rehearsal, NEW, Some("learner")).await;
    rehearsal.serves(NEW).await;
    // Resubmitting the record adds nothing and gets the same answer.
    let again = submit(&Desk::new(&rehearsal)).await.ended_with(0).json();
    assert_eq!(again["leaf"], added["leaf"]);
    // Another author, whose number nobody has to remember either.
    let others = [4, 1, 2, 3];
    decide(&Desk::new(&rehearsal), &others, &format!("role --node {NEW} --role voter")).await.ended_with(0);
    is(&rehearsal, NEW, Some("voter")).await;

    // The old node is removed.
    assert!(rehearsal.node_mut(OLD).end_in_order().await.is_some_and(|status| status.success()));
    let desk = Desk::new(&rehearsal);
    let remove = format!("remove --node {OLD} --reason replaced");
    let drafted = draft(&desk, &SIGNERS, "ahead.cbor", &remove).await.ended_with(0).json();
    decide(&desk, &others, &remove).await.ended_with(0);
    is(&rehearsal, OLD, None).await;
    // A repeated decision is reported before anyone signs. One drafted earlier is recorded as rejected, and the command
    // says so.
    let late = draft(&desk, &SIGNERS, "refused.cbor", &remove).await.ended_with(2);
    assert!(late.out.contains("node-unknown"), "{late:?}");
    let twice = sign_and_submit(&desk, &SIGNERS, "ahead.cbor", &drafted).await.ended_with(1).json();
    assert_eq!((&twice["accepted"], &twice["outcome"]), (&false.into(), &"refuted".into()), "{twice:#}");

    // Its organisation cosigns through the new node.
    let (_, judged) = rehearsal.admit(1, Voter { home: 1, number: 3 }).await;
    rehearsal.published(NEW, judged.leaf.get() + 1).await;
    // Publication needs four of five; the fifth signature may join later.
    until("all five organisations to sign", async || {
        let signed = rehearsal.agreed([1, 2, 3, 4, NEW]).await.organisations().len();
        if signed == 5 { Ok(()) } else { Err(signed) }
    })
    .await;
    the_manual_leads_organisations_to_the_same(&desk, &rehearsal).await;
}

/// Runs the commands in docs/guides/operations.md, which add one more node and draft the other kinds of decision.
async fn the_manual_leads_organisations_to_the_same(desk: &Desk<'_>, rehearsal: &Rehearsal) {
    const PAGE: &str = "docs/guides/operations.md";
    const NAMES: [(&str, &str); 4] =
        [("cec", "org-1"), ("university", "org-2"), ("observers-1", "org-3"), ("observers-2", "org-4")];
    let mut reader = Reader::new();
    let file = |name: &str| reader.desk().join(name);
    let genesis = rehearsal.node(1).config().unwrap().genesis;
    std::fs::copy(genesis, file("genesis.cbor")).unwrap();
    let public = [file("keys/public.json"), file("public.json")];
    reader.set("XDG_CONFIG_HOME", reader.desk().to_str().unwrap());
    reader.set("TAMGA_PASSPHRASE", "six words that nobody else knows");
    reader.substitute("DIGEST", &desk.genesis);
    reader.substitute("HOST:PORT", &rehearsal.public(1).to_string());
    reader.substitute("node-1.example:7000", &rehearsal.node(1).config().unwrap().listen.peer.to_string());
    reader.substitute("--node 6", "--node 7");
    NAMES.iter().for_each(|(word, name)| reader.substitute(word, name));
    for heading in [
        "Add or replace a node",
        "Change keys or the trust policy",
        "Restart and upgrade",
        "No majority is left, or the nodes contradict each other",
    ] {
        for mut step in reader.steps(PAGE, heading) {
            // Other stories cover the commands that run a node or need a stopped one.
            if ["run", "standing", "recover"].iter().any(|one| step.command.starts_with(&format!("tamga-node {one}"))) {
                continue;
            }
            // Nodes name their programs in elections of version 2.
            if step.command.contains(" release ") {
                step.code = 2;
            }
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
            if step.command.starts_with("tamga-node init") {
                std::fs::copy(&public[0], &public[1]).unwrap();
            }
        }
        if heading == "Add or replace a node" {
            let keys = reader.desk().join("other-keys");
            let keygen = ["keygen", "--node", "7", "--organisation", "org-3", "--plaintext", "--out"];
            run(tamga_node(), &[&keygen[..], &[keys.to_str().unwrap()]].concat()).await.ended_with(0);
            // The keys that stay are repeated: batches are verified before their place in the ledger is known.
            let read = |path: &Path| serde_json::from_slice::<Value>(&std::fs::read(path).unwrap()).unwrap();
            let mut next = read(&public[0]);
            let new = read(&keys.join("public.json"));
            for key in ["cosigner_key", "log_key", "promise_key"] {
                next[key] = new[key].clone();
            }
            std::fs::write(&public[1], next.to_string()).unwrap();
        }
    }
}
