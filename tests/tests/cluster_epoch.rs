//! Three of five nodes are lost with their disks, after records were acknowledged but not published. No majority can
//! form again. The organisations decide that the two survivors start a new cluster epoch from the last published size.
//! Later records are resubmitted, new nodes join, and the published tree continues unchanged.

use crate::prelude::*;
use std::os::unix::fs::PermissionsExt as _;
use tamga_author::author::{IdentificationFacts, node_add, release};
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{AttestedVoter, NodeRole};
use tamga_node::provision;
use tamga_tests::copy::{Sha256, root};
use tamga_tests::desk::name_signers;

/// The nodes that survive.
const LEFT: [u32; 2] = [1, 2];
const LOST: [u32; 3] = [3, 4, 5];
/// The nodes that replace the lost ones, in the same organisations.
const NEW: [u32; 3] = [6, 7, 8];

/// Writes the decision to continue with `voters`, signed by four organisations, to a file.
async fn decided(desk: &Desk<'_>, name: &str, voters: &[&str]) -> (String, Value) {
    let record = desk.path(&format!("{name}.record"));
    let signers = [1, 2, 3, 4].map(|number| desk.organisation(number));
    let by = name_signers(&signers.each_ref());
    let what = format!("cluster-epoch --voter {}", voters.join(" --voter "));
    let drafted = desk
        .run(&format!("record draft governance {what} {} {by} --out {name}.cbor", desk.ledger))
        .await
        .ended_with(0)
        .json();
    desk.sign_and_merge(&format!("{name}.cbor"), &signers.each_ref(), &record).await;
    (record, drafted)
}

async fn recover(rehearsal: &Rehearsal, node: u32, decision: &str) -> ProgramOutput {
    run(tamga_node(), &["recover", "--config", &rehearsal.config_file(node), "--decision", decision, "--json"]).await
}

/// Installs the organisation's standby key, as an operator would once the node's own key may no longer sign.
fn lay_out_standby(rehearsal: &Rehearsal, node: u32) {
    let folder = rehearsal.node(node).config().unwrap().keys_dir.join("next");
    std::fs::create_dir_all(&folder).unwrap();
    let secret = &rehearsal.founded.organisations[node as usize - 1].standby;
    let hex: String = secret.to_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
    let path = folder.join("cosigner.key");
    std::fs::write(&path, format!("tamga-key/v1 cosigner {hex}\n")).unwrap();
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600)).unwrap();
}

/// Submits a decision of all organisations to a surviving node.
async fn decide(rehearsal: &Rehearsal, change: &Governance) -> Judgement {
    let judged = judged(&rehearsal.client_alone(1), &rehearsal.decision(change)).await;
    assert!(judged.verdict.is_accepted(), "{}", judged.verdict);
    judged
}

/// Starts a successor, which knows about the new epoch only from its configuration.
async fn join(rehearsal: &mut Rehearsal, node: &GeneratedNode, epoch: u32) {
    let id = node.public.id;
    rehearsal.join(node);
    rehearsal.node_mut(id).kill().await;
    let mut config = rehearsal.node(id).config().unwrap();
    config.cluster_epoch = Some(epoch);
    provision::write_config(&OsDisk, Path::new(&rehearsal.config_file(id)), &config).unwrap();
    rehearsal.node_mut(id).restart().unwrap();
}

/// Admits voters with a verdict while nothing can be published.
async fn admitted_unpublished(rehearsal: &Rehearsal, count: u32) -> Vec<Submission> {
    let client = rehearsal.client_alone(1);
    let mut records = Vec::new();
    for number in 20..20 + count {
        let record = rehearsal.world.identification(1, Voter { home: 1, number });
        assert!(judged(&client, &record).await.verdict.is_accepted());
        records.push(record);
    }
    records
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cluster_that_lost_its_majority_recovers_from_the_published_ledger() {
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(5)).await;
    rehearsal.keep_addresses();
    let mut early = Vec::new();
    for number in 1..=5 {
        early.push(rehearsal.admit(1, Voter { home: 1, number }).await);
    }
    for (record, judged) in &early {
        rehearsal.receipt(record, judged).await;
    }
    // With two nodes gone three still agree and answer, and nothing is published any more. Then a third disk is lost.
    for lost in [4, 5] {
        rehearsal.node_mut(lost).kill().await;
    }
    let published = rehearsal.agreed([1, 2, 3]).await.checkpoint().clone();
    let behind = admitted_unpublished(&rehearsal, 10).await;
    until("a cut that is cosigned and not published", async || {
        for node in LEFT {
            let status = rehearsal.status(node).await?;
            if status["cosigned_size"].as_u64() <= Some(published.size.get()) {
                return Err(format!("node {node}: {status}"));
            }
        }
        Ok(())
    })
    .await;
    rehearsal.node_mut(3).kill().await;
    std::fs::remove_dir_all(rehearsal.data(3)).unwrap();
    let kept_of_four = rehearsal.data(4).join("raft");

    // Two of five nodes can never commit again. They still serve the published ledger, on which the organisations
    // decide.
    let desk = Desk::new(&rehearsal);
    let (decision, drafted) = decided(&desk, "recovery", &["1", "2"]).await;
    assert!(drafted["says"].as_str().unwrap().contains("the cluster restarts from size"), "{drafted:#}");
    let (other, _) = decided(&desk, "other", &["1", "2", "4"]).await;

    // Recovery refuses a running node, and one that the decision does not name.
    let running = recover(&rehearsal, 1, &decision).await.ended_with(1);
    assert!(running.out.contains("stop the node first") || running.err.contains("stop the node first"), "{running:?}");
    for node in LEFT {
        rehearsal.node_mut(node).kill().await;
    }
    let unnamed = recover(&rehearsal, 4, &decision).await.ended_with(1);
    assert!(unnamed.err.contains("does not name node 4"), "{unnamed:?}");

    let config = rehearsal.config_file(1);
    let standing = run(tamga_node(), &["standing", "--config", &config, "--json"]).await.ended_with(0).json();
    assert_eq!(standing["published_size"], published.size.get(), "{standing:#}");
    assert!(standing["size"].as_u64().unwrap() >= published.size.get() + 10, "{standing:#}");
    let mut reader = Reader::new();
    reader.substitute("epoch.record", &decision);
    let steps = reader.steps("docs/guides/operations.md", "No majority is left, or the nodes contradict each other");
    for node in LEFT {
        let done = recover(&rehearsal, node, &decision).await.ended_with(0).json();
        assert_eq!((&done["size"], &done["cluster_epoch"]), (&published.size.get().into(), &2.into()), "{done:#}");
        assert!(done["resubmitted"].as_u64().unwrap() >= 10, "{done:#}");
        // The key cosigned unpublished checkpoints beyond that size, so it may never sign again.
        assert_eq!(done["silenced"].as_array().unwrap().len(), 1, "{done:#}");
        assert!(rehearsal.data(node).join("before-epoch-2").join("ledger").is_dir());
        let again = recover(&rehearsal, node, &other).await.ended_with(1);
        assert!(again.err.contains("by another decision already"), "{again:?}");
        // Repeat the recovery with the manual's commands. Nothing is done twice.
        reader.substitute("node.toml", &rehearsal.config_file(node));
        for step in steps.iter().filter(|step| step.command.starts_with("tamga-node")) {
            reader.follow_step(step).await;
        }
        lay_out_standby(&rehearsal, node);
    }

    // The nodes record the decision at exactly that size, followed by all the records that were discarded.
    for node in LEFT {
        rehearsal.node_mut(node).restart().unwrap();
    }
    for node in LEFT {
        rehearsal.serves(node).await;
    }
    until("both nodes to have everything again", async || {
        for node in LEFT {
            let status = rehearsal.status(node).await?;
            let applied = status["applied_size"].as_u64();
            let outbox = status["outbox_records"].as_u64();
            if applied < Some(published.size.get() + 11) || outbox != Some(0) {
                return Err(format!("node {node}: {status}"));
            }
        }
        Ok(())
    })
    .await;
    // Nobody publishes alone: two organisations are no quorum. New nodes come for the lost ones.
    assert_eq!(rehearsal.checkpoint(1).await.unwrap().checkpoint().size, published.size);
    for organisation in &rehearsal.founded.organisations {
        // The programs have used sequence numbers of these keys in the meantime.
        rehearsal.world.record_builder.resume(public_key(&organisation.record).id(), 100);
    }
    for (id, lost) in NEW.into_iter().zip(LOST) {
        let node = rehearsal.successor(id, lost);
        decide(&rehearsal, &node_add(&format!("org-{lost}"), NodeRole::Voter, node.public.clone())).await;
        join(&mut rehearsal, &node, 2).await;
    }
    let all = [1, 2, 6, 7, 8];
    for node in all {
        rehearsal.serves(node).await;
    }
    let (late, late_judged) = {
        let record = rehearsal.world.identification(1, Voter { home: 1, number: 40 });
        let judged = judged(&rehearsal.client_alone(1), &record).await;
        (record, judged)
    };
    assert!(late_judged.verdict.is_accepted());
    let agreed = until("a quorum to publish", async || {
        let agreed = rehearsal.checkpoint(1).await?;
        if agreed.checkpoint().size >= late_judged.leaf.size_after() && agreed.organisations().len() >= 4 {
            return Ok(agreed);
        }
        Err(format!("size {} by {}", agreed.checkpoint().size, agreed.organisations().len()))
    })
    .await;
    assert!(agreed.organisations().len() >= 4);
    // The retired keys contradict the new history, which is nobody's fault.
    for node in LEFT {
        assert_eq!(rehearsal.status(node).await.unwrap()["cosigner"], "signing");
        let evidence = std::fs::read_dir(rehearsal.data(node).join("evidence"));
        assert_eq!(evidence.map_or(0, Iterator::count), 0, "node {node}");
    }

    // The published tree was not rolled back. The new one extends it with the decision and the discarded records.
    let copy = Copy::fetch(rehearsal.public(6), &rehearsal.fetch_trust(6).await.unwrap()).await;
    let size = usize::try_from(published.size.get()).unwrap();
    assert_eq!(root::<Sha256>(&copy.entries[..size]), *published.roots.sha256.as_bytes());
    let Payload::Full(first) = Entry::from_bytes(&copy.entries[size]).unwrap().payload else { panic!("a stub") };
    assert_eq!(first.parse().unwrap().kind, tamga_ledger::kinds::Kind::Governance as u16);
    for record in early.iter().map(|(record, _)| record).chain(&behind).chain([&late]) {
        assert!(copy.leaf(&record.signed.id()).is_some(), "an acknowledged record is gone");
    }
    for record in &behind {
        let leaf = usize::try_from(copy.leaf(&record.signed.id()).unwrap()).unwrap();
        assert!(Entry::from_bytes(&copy.entries[leaf]).unwrap().verdict.is_accepted());
    }

    // A node that was left out is ignored, although it still has its disk.
    assert!(kept_of_four.is_dir());
    rehearsal.node_mut(4).restart().unwrap();
    until("the node that was left behind to be refused", async || {
        let log = rehearsal.log(1);
        if log.contains("refused a connection to the listener for nodes") { Ok(()) } else { Err("not yet") }
    })
    .await;
    rehearsal.node_mut(4).kill().await;

    // And a court needs nothing but the election id.
    let url = rehearsal.url(7);
    let genesis = Desk::new(&rehearsal).genesis;
    run(tamga(), &["--json", "audit", &url, "--genesis", &genesis]).await.ended_with(0);
    let members: Vec<u32> = rehearsal.fetch_trust(7).await.unwrap().registry().members().map(|(id, _)| id).collect();
    rehearsal.check_restart(&members).await;
}

/// Builds an identification at station 1 whose attestation is valid only until `expires_ms`.
fn identification_expiring(rehearsal: &Rehearsal, voter: Voter, expires_ms: u64) -> Submission {
    let world = &rehearsal.world;
    let facts = world.facts(1, voter);
    let device = world.keys.device(1);
    let IdentificationFacts { unit, tag, home_station, method, .. } = facts;
    let attested = AttestedVoter { unit, device: public_key(&device).id(), tag, home_station, method };
    let attestation = world.registry.attest(&attested, expires_ms - world.trust.election().attestation_validity_ms);
    let facts = IdentificationFacts { attestation: Some(attestation), ..facts };
    world.record_builder.identification(&device, &facts).unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn slow_recovery_restores_the_admissions_of_its_last_node_before_voting_reopens() {
    const CONTINUING: [u32; 3] = [1, 4, 5];
    let mut rehearsal = Rehearsal::open(Plan::with_nodes(5)).await;
    rehearsal.keep_addresses();
    rehearsal.agreed(1..=5).await;
    for node in [4, 5] {
        rehearsal.node_mut(node).kill().await;
    }
    // The author of this unpublished record also writes the recovery's decision, which must not take its number.
    let mut unpublished = vec![rehearsal.decision(&release("9.9.9", vec![Digest([9; 32])]))];
    let mut verdicts = vec![judged(&rehearsal.client_alone(1), &unpublished[0]).await];
    let voters = [0, 1, 2].map(|number| Voter { home: 1, number });
    let expires_ms = SystemClock.now_ms() + 20_000;
    for voter in voters {
        let record = identification_expiring(&rehearsal, voter, expires_ms);
        verdicts.push(judged(&rehearsal.client_alone(1), &record).await);
        unpublished.push(record);
    }
    assert!(verdicts.iter().all(|judged| judged.verdict.is_accepted()), "{verdicts:?}");
    for node in [2, 3] {
        rehearsal.node_mut(node).kill().await;
    }
    let (decision, _) = decided(&Desk::new(&rehearsal), "recovery", &["1", "4", "5"]).await;
    rehearsal.node_mut(1).kill().await;
    for node in CONTINUING {
        recover(&rehearsal, node, &decision).await.ended_with(0);
    }

    // Nodes 4 and 5 are a majority, but neither has the admissions.
    for node in [4, 5] {
        rehearsal.node_mut(node).restart().unwrap();
    }
    until("the leader to wait for node 1 until the attestations have expired", async || {
        let is_long_wait = |line: &str| line.contains("waiting for these nodes") && line.contains("600s");
        let waits = [4, 5].iter().any(|node| rehearsal.log(*node).lines().any(is_long_wait));
        if waits && SystemClock.now_ms() > expires_ms { Ok(()) } else { Err("not yet") }
    })
    .await;
    for node in [4, 5] {
        assert!(rehearsal.node_mut(node).ready().await.is_err());
        assert_eq!(rehearsal.status(node).await.unwrap()["catching_up"], true);
    }
    rehearsal.node_mut(1).restart().unwrap();
    for node in CONTINUING {
        rehearsal.serves(node).await;
    }

    let client = rehearsal.client_alone(4);
    for voter in voters {
        let second = judged(&client, &rehearsal.world.identification(5, voter)).await;
        assert_eq!(second.verdict, Verdict::Refused(Refusal::AlreadyAdmitted));
    }
    for (record, before) in unpublished.iter().zip(&verdicts) {
        let after = judged(&client, record).await;
        assert_eq!((&after.verdict, after.time_ms / 1_000), (&before.verdict, before.time_ms / 1_000));
        assert_eq!(after.leaf.get(), before.leaf.get() + 1);
    }
    for node in CONTINUING {
        assert!(!rehearsal.log(node).contains("the leader is keeping"), "node {node} accused the leader");
        assert!(!rehearsal.data(node).join("unpublished.json").exists());
    }
}
