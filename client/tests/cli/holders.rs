//! Checks of the list of holders, and the embargo on sealed parts.

use super::embargo::BASE_MS;
use crate::prelude::*;
use crate::registry_service::revoke;
use tamga_client::counting::{ConfirmedHolders, HolderCard, HolderError, HolderList, OpeningKey};
use tamga_ledger::sign;
use tamga_ledger::sign::Domain;

const HOLDERS: [&str; 3] = ["asanov", "bekova", "samatov"];

fn card(name: &str) -> HolderCard {
    HolderCard::make(name, &key(name)).unwrap()
}

/// A computer with a copy of the ledger after closing, the holders' keys, and the part of unit 1/1.
struct Workstation {
    desk: Desk,
    genesis: String,
}

impl Workstation {
    fn new(base_ms: u64) -> Self {
        let mut world = World::founded(0, Setting { base_ms, ..Setting::version(2) });
        let custodian =
            |name, scope| Grant::new(HolderClass::Custodian, scope).possess(world.scribe.election(), &key(name));
        let mut grants = HOLDERS.map(|name| custodian(name, Scope::Election)).to_vec();
        grants.extend([custodian("dismissed", Scope::Election), custodian("storekeeper", Scope::Station(1))]);
        let commission = key("cec/record");
        for registration in world.scribe.register_keys(&commission, &grants).unwrap() {
            world.accept(registration);
        }
        revoke(&mut world, "dismissed");
        world.open_polls();
        world.vote();
        let openings = world.count_and_close()[&1].openings();
        let election = world.state.election_id();
        let part = Part { election, unit: unit(1), basis: Basis::Machine, batches: 1, complete: true, openings };

        let desk = Desk::new();
        desk.write("unit.part", &part.to_json());
        world.save_copy(&desk.path("copy"));
        for name in HOLDERS {
            desk.write_key(name, &key(name));
        }
        Self { desk, genesis: election.to_string() }
    }

    fn run(&self, command: &str) -> Ran {
        self.desk.run(&format!("holders {command}"))
    }

    /// Runs `seal` and `install` with a list of these holders.
    fn seal_and_install(&self, names: [&str; 3]) -> [Ran; 2] {
        let holders = HolderList::make(names.map(card).to_vec(), &OsEntropy).unwrap();
        self.desk.write("holders.json", &serde_json::to_string(&holders).unwrap());
        ["seal unit.part copy --holders holders.json --out 1.sealed", "install holders.json copy --folder station"]
            .map(|command| self.run(&format!("{command} --genesis {}", self.genesis)))
    }
}

#[test]
fn parts_are_encrypted_only_for_registered_custodians() {
    let _snapshot = snapshot!();
    let workstation = Workstation::new(0);
    for third in ["stranger", "chair 1", "storekeeper", "dismissed"] {
        for ran in workstation.seal_and_install(["asanov", "bekova", third]) {
            assert!(ran.snapshot(2).err.contains(third));
        }
    }
    assert!(!workstation.desk.path("1.sealed").exists() && !workstation.desk.path("station").exists());

    for ran in workstation.seal_and_install(HOLDERS) {
        assert!(ran.code == 0 && ran.out.contains(&public_key(&key("samatov")).id().to_string()), "{ran:?}");
    }
    let installed = workstation.desk.read(&format!("station/{}", ConfirmedHolders::FILE));
    assert_eq!(serde_json::from_slice::<ConfirmedHolders>(&installed).unwrap().cards(), HOLDERS.map(card));
    // The embargo of this election is long over.
    assert_eq!(workstation.run("unlock 1.sealed --key asanov/record.key --out a.unlock").code, 0);
    assert_eq!(workstation.run("open 1.sealed --with a.unlock --key samatov/record.key --out parts").code, 0);
    assert_eq!(workstation.desk.read("parts/1-1.part"), workstation.desk.read("unit.part"));
}

#[test]
fn two_holders_cannot_share_an_opening_key() {
    let mut second = card("bekova");
    second.opening_key = *OpeningKey::from_record_key(&key("asanov")).public();
    let text = format!("holder bekova\nrecord {}\nopens {}\n", second.record_key, second.opening_key);
    second.proof = sign::sign(&key("bekova"), Domain::Card, text.as_bytes());
    let holders = HolderList::make(vec![card("asanov"), second, card("samatov")], &OsEntropy);
    assert_eq!(holders, Err(HolderError::Twice("bekova".to_owned())));
}

#[test]
fn before_the_embargo_a_holder_inspects_parts_but_contributes_nothing() {
    let _snapshot = snapshot!();
    let workstation = Workstation::new(BASE_MS);
    assert!(workstation.seal_and_install(HOLDERS).iter().all(|ran| ran.code == 0));
    let inspect = |file: &str| workstation.run(&format!("inspect {file} --key asanov/record.key"));
    let unlock = |file: &str| workstation.run(&format!("unlock {file} --key asanov/record.key --out a.unlock"));
    inspect("1.sealed").snapshot(0);
    unlock("1.sealed").snapshot(2);

    // Neither the second holder nor a damaged medium can change the file unnoticed.
    let sealed: Value = serde_json::from_slice(&workstation.desk.read("1.sealed")).unwrap();
    let shortened = &sealed["part"].as_str().unwrap()[2..];
    for changes in [
        json!({ "embargo_ms": 1 }),
        json!({ "embargo_ms": null }),
        json!({ "embargo_ms": null, "format": "tamga-sealed-part/v1" }),
        json!({ "part": shortened }),
    ] {
        let mut changed = sealed.clone();
        changed.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        workstation.desk.write("changed.sealed", &changed.to_string());
        assert_eq!((inspect("changed.sealed").code, unlock("changed.sealed").code), (1, 2), "{changes}");
    }
    assert!(!workstation.desk.path("a.unlock").exists());
}
