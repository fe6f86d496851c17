//! `tamga registry serve` in a real election: its keys, what it takes from the ledger, failover and shutdown.

#![allow(clippy::disallowed_methods, reason = "tests dial their own servers")]

#[path = "registry_service/installation.rs"]
mod installation;
#[path = "registry_service/library.rs"]
mod library;
#[cfg(feature = "pkcs11")]
#[path = "registry_service/token.rs"]
mod token;

use crate::prelude::*;
use installation::Installation;
use std::time::Duration;
use tamga_author::author::RollChange;
use tamga_author::registry::RegistryError;
use tamga_keys::{Purpose, write_key};
use tamga_ledger::ids::RollLeaf;
use tamga_ledger::kinds::{AmendmentBasis, IdentificationMethod};
use tamga_registry::RegistryFailover;
use tamga_station::{AttestationRequest, AttestationResponse, Attestor};
use tamga_test_support::wait::until_blocking;

const VOTER: &str = "10000000000001";
const NEW_VOTER: &str = "10000000000009";

type Answer = Result<Option<AttestationResponse>, RegistryError>;

async fn ask(registry: &dyn Attestor, station: u32, device: &str, number: &str) -> Answer {
    let asking = AttestationRequest {
        unit: unit(station),
        device: public_key(&key(device)).id(),
        method: IdentificationMethod::Fingerprint.code(),
    };
    registry.attest(&number.parse().unwrap(), asking).await
}

fn home_station(answer: Answer) -> Option<u32> {
    answer.unwrap().map(|attested| attested.voter.home_station)
}

fn tag_keys(world: &World) -> TagKeys {
    TagKeys::new(*world.scribe.election(), RegistryKey::new([3; 32]), CommissionKey::new([4; 32]))
}

fn register(world: &mut World, grant: Grant, name: &str) {
    let grant = grant.possess(world.scribe.election(), &key(name));
    world.register(&[grant]);
}

pub(crate) fn revoke(world: &mut World, name: &str) {
    assert_eq!(world.revoke(name), Verdict::Accepted(vec![]));
}

/// Amends one station's roll, and returns whether the ledger accepted that.
fn amend(world: &mut World, station: u32, removed: &[&str], added: &[&str]) -> bool {
    let leaves = |numbers: &[&str]| -> Vec<RollLeaf> {
        numbers.iter().map(|number| tag_keys(world).tag(&number.parse().unwrap()).roll_leaf()).collect()
    };
    let before = world.state.roll(station).unwrap().total() as usize;
    let change = RollChange { list_version: 1, before, removed: leaves(removed), added: leaves(added) };
    let registry = key("registry");
    let changes = BTreeMap::from([(station, change)]);
    let drafts = world.scribe.amendment_drafts(public_key(&registry), &changes, AmendmentBasis::Moved, None).unwrap();
    drafts.into_iter().all(|draft| world.submit(draft.sign(&[&registry]).unwrap()).is_accepted())
}

/// Requests a path on an instance's admin port.
fn ask_admin(instance: &Process, path: &str) -> http::Answer {
    http::get_blocking(instance.announced("admin").parse().unwrap(), path)
}

#[track_caller]
fn wait_for(instance: &Process, path: &str, text: &str) {
    until_blocking(text, || ask_admin(instance, path).text().contains(text));
}

fn publish_and_wait(installation: &Installation, instance: &Process) {
    installation.publish();
    wait_for(instance, "/metrics", &format!("tamga_registry_ledger_size {}\n", installation.world.leaves.len()));
}

#[tokio::test]
async fn a_running_registry_follows_devices_revocations_and_amendments() {
    let mut installation = Installation::new(ROLL);
    installation.publish();
    let mut instance = installation.serve("tls", "");
    assert!(instance.printed["devices"] == 7 && instance.printed["voters"] == 17, "{}", instance.printed);
    assert_eq!(ask_admin(&instance, "/readyz").status, 200);
    let first = installation.client(&instance, Some("device 1"));
    let spare = installation.client(&instance, Some("spare"));
    let attested = ask(&first, 1, "device 1", VOTER).await.unwrap().unwrap();
    assert_eq!(home_station(ask(&first, 1, "device 1", NEW_VOTER).await), None);
    for (signer, station, device) in [
        (None, 1, "device 1"),
        (Some("device 2"), 1, "device 1"),
        (Some("device 1"), 2, "device 1"),
        (Some("scanner 1"), 1, "scanner 1"),
        (Some("spare"), 1, "spare"),
    ] {
        let answer = ask(&installation.client(&instance, signer), station, device, VOTER).await;
        assert!(matches!(answer, Err(RegistryError::Refused)), "{signer:?} as {device} at {station}");
    }

    let world = &mut installation.world;
    register(world, Grant::new(HolderClass::Device, Scope::Unit(unit(1))), "spare");
    revoke(world, "device 1");
    assert!(amend(world, 1, &[VOTER, "10000000000002"], &[NEW_VOTER]) && amend(world, 2, &[], &[VOTER]));
    assert!(!amend(world, 4, &[], &["10000000000003"]), "the voter is still on another roll");
    publish_and_wait(&installation, &instance);
    assert!(matches!(ask(&first, 1, "device 1", VOTER).await, Err(RegistryError::Revoked)));
    for (number, station) in
        [(VOTER, Some(2)), (NEW_VOTER, Some(1)), ("10000000000002", None), ("10000000000003", Some(1))]
    {
        assert_eq!(home_station(ask(&spare, 1, "spare", number).await), station, "{number}");
    }
    // The outdated file still starts, because the amendments explain every difference.
    let mut restarted = installation.serve("tls", "");
    assert_eq!(pin(&restarted), pin(&instance));
    restarted.kill();

    revoke(&mut installation.world, "registry");
    publish_and_wait(&installation, &instance);
    assert!(matches!(ask(&spare, 1, "spare", VOTER).await, Err(RegistryError::Unavailable(_))));
    assert!(ask_admin(&instance, "/readyz").text().ends_with("key-invalid\n"));

    let mut printed = ask_admin(&instance, "/metrics").text().to_owned();
    for count in [r#""attested"} 4"#, r#""not_listed"} 2"#, r#""refused"} 5"#, r#""revoked"} 1"#, "_voters 17\n"] {
        assert!(printed.contains(count), "{count}: {printed}");
    }
    instance.kill();
    printed.extend([instance.wait(), restarted.wait()].map(|output| output.text()));
    for secret in [VOTER, NEW_VOTER, &hex::encode(attested.voter.tag.0)] {
        assert!(!printed.contains(secret), "{printed}");
    }
    assert!(tamga_keys::is_encrypted(&std::fs::read_to_string(installation.path("tls/tls.pem")).unwrap()));
}

fn pin(instance: &Process) -> Option<&str> {
    instance.printed["registry"].as_str()?.split('#').nth(1)
}

#[tokio::test]
async fn a_station_keeps_working_while_one_of_two_instances_stops() {
    let installation = Installation::new(ROLL);
    installation.publish();
    let mut instances = ["a", "b"].map(|folder| installation.serve(folder, ""));
    let client = |instance: &Process| Arc::new(installation.client(instance, Some("device 1"))) as Arc<dyn Attestor>;
    let station = RegistryFailover::new(instances.iter().map(client).collect());
    let mut nonces = BTreeSet::new();
    for _ in 0..3 {
        assert!(nonces.insert(ask(&station, 1, "device 1", VOTER).await.unwrap().unwrap().attestation.nonce));
    }

    // An open connection keeps the instance running, but it takes no new ones.
    wait_for_connections(&instances[0], 0).await;
    let open = std::net::TcpStream::connect(instances[0].announced("address")).unwrap();
    wait_for_connections(&instances[0], 1).await;
    Program::new("sh").arg("-c").arg(format!("kill -TERM {}", instances[0].id().unwrap())).check().await;
    wait_for(&instances[0], "/readyz", "stopping");
    for _ in 0..3 {
        assert!(nonces.insert(ask(&station, 1, "device 1", VOTER).await.unwrap().unwrap().attestation.nonce));
    }
    drop(open);
    assert_eq!(instances[0].wait().code, 0);
    assert!(ask_admin(&instances[1], "/metrics").text().contains(r#""attested"} 3"#));

    drop(instances);
    assert!(matches!(ask(&station, 1, "device 1", VOTER).await, Err(RegistryError::Unavailable(_))));
}

async fn wait_for_connections(instance: &Process, count: u32) {
    // The client closes its connections on this thread, so let it run first.
    tokio::time::sleep(Duration::from_millis(100)).await;
    wait_for(instance, "/metrics", &format!("tamga_registry_connections {count}\n"));
}

#[test]
fn a_real_registry_does_not_start_with_unsafe_keys_or_the_wrong_roll() {
    let mut installation = Installation::new(ROLL);
    installation.publish();
    write_key(&OsDisk, &installation.path("."), Purpose::Record, &key("registry"), None).unwrap();
    installation.run("registry tag-key --out other.tag --passphrase-file commission.passphrase");
    installation.write(
        "other.csv",
        &ROLL.replace(VOTER, NEW_VOTER).replace("20000000000001,North/4", "20000000000001,South/1"),
    );
    let import = installation.import_command();
    installation.run(&import.replace("voters.csv", "other.csv").replace("roll.tamga", "other.tamga"));
    let serve = installation.documented("tamga registry serve");
    for (right, wrong, expected) in [
        ("registry/record.key", "record.key", "record.key is not encrypted"),
        ("commission.tag", "commission.hex", "commission.hex is not encrypted"),
        ("--registry-passphrase-file registry.passphrase", "", "give its passphrase with --registry-passphrase-file"),
        ("commission.passphrase", "registry.passphrase", "commission.tag: wrong passphrase"),
        ("commission.tag", "other.tag", "imported with other tag keys"),
        ("roll.tamga", "other.tamga", "file: 1. Voters whom the ledger does not list at their station: 2."),
        ("--admin 127.0.0.1:0", "--admin 0.0.0.0:0", "must be on loopback"),
    ] {
        let mut refused = installation.start(&serve.replace(right, wrong));
        // Supervisors restart the registry after every exit code but 4.
        assert_eq!(refused.wait().code, if expected.ends_with("wrong passphrase") { 4 } else { 2 }, "{expected}");
        assert!(refused.printed["error"].as_str().is_some_and(|error| error.contains(expected)), "{}", refused.printed);
    }
    let overwrite = installation.start("registry tag-key --out registry.tag --passphrase-file passphrase");
    assert_eq!(overwrite.printed["outcome"], "unchecked");
    assert_eq!(installation.start(&serve.replace(" copy ", " absent --follow copy ")).printed["outcome"], "serving");

    revoke(&mut installation.world, "registry");
    installation.publish();
    assert!(installation.start(&serve).printed["error"].as_str().unwrap().contains("has been revoked"));
}
