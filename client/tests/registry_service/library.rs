//! The registry service in one process, with a clock and a signing device that the test controls.

use super::{NEW_VOTER, VOTER, amend, ask, home_station, register, revoke, tag_keys};
use crate::prelude::*;
use std::sync::atomic::AtomicBool;
use tamga_author::author::kinds_of;
use tamga_author::registry::{AttestationSigner, ImportedRoll, LedgerRegistry, RegistryError};
use tamga_ledger::definition::{CarriedKey, CarriedKeys, ExtraParts};
use tamga_ledger::ids::{PublicKey, RollLeaf, Signature};
use tamga_ledger::kinds::{Content, DefinitionPart};
use tamga_ledger::sign::{Signer, SignerError};
use tamga_ledger::submission::record_of;
use tamga_ledger::succession::LinkKind;
use tamga_platform::clock::ManualClock;
use tamga_registry::{RegistryClient, RegistryServer, TlsIdentity};
use tamga_station::is_registry_key;
use tamga_test_client::{OPENS_MS, genesis_plan};
use tokio::net::TcpListener;

/// The registry's key, in a device that can be unplugged.
#[derive(Debug, Default)]
struct SigningDevice {
    is_unplugged: AtomicBool,
}

impl Signer for SigningDevice {
    fn public_key(&self) -> PublicKey {
        public_key(&key("registry"))
    }

    fn sign_bytes(&self, message: &[u8]) -> Result<Signature, SignerError> {
        if self.is_unplugged.load(Ordering::Relaxed) {
            return Err(SignerError("unplugged".to_owned()));
        }
        key("registry").sign_bytes(message)
    }
}

struct Server {
    registry: LedgerRegistry,
    clock: Arc<ManualClock>,
    device: Arc<SigningDevice>,
    identity: TlsIdentity,
    address: String,
    admin: std::net::SocketAddr,
}

fn import(world: &World, table: &str) -> ImportedRoll {
    tamga_test_client::voters::import_voters(table, &tag_keys(world))
}

impl Server {
    async fn start(world: &World, table: &str) -> Self {
        let clock = Arc::new(ManualClock::at(OPENS_MS));
        let registry = LedgerRegistry::new(&import(world, table), tag_keys(world), Arc::<ManualClock>::clone(&clock));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let admin = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let this = Self {
            registry: registry.unwrap(),
            clock,
            device: Arc::default(),
            identity: TlsIdentity::open(&MemDisk::default(), "/tls".as_ref()).unwrap(),
            address: listener.local_addr().unwrap().to_string(),
            admin: admin.local_addr().unwrap(),
        };
        this.update(world, world.checkpoint(&ORGANISATIONS)).unwrap();
        let device = Arc::<SigningDevice>::clone(&this.device);
        let signer = AttestationSigner::new(*world.scribe.election(), device, Arc::new(OsEntropy));
        let server = RegistryServer::from_ledger(&world.trust, this.registry.clone(), signer, vec![], &this.identity);
        tokio::spawn(server.unwrap().serve_until(listener, Some(admin), std::future::pending()));
        this
    }

    fn update(&self, world: &World, checkpoint: String) -> Result<u64, VerifyError> {
        let source = StoreSource::new(world, checkpoint);
        self.registry.update(&VerifiedSource::open(&source, world.scribe.election())?, 0, |_, _| {})
    }

    /// Returns a client that signs with the named key for the election of `world`.
    fn client(&self, world: &World, signer: &str) -> RegistryClient {
        let client = RegistryClient::new(&self.address, self.identity.spki_sha256(), &self.identity).unwrap();
        client.with_signing_key(*world.scribe.election(), key(signer), Arc::<ManualClock>::clone(&self.clock))
    }

    async fn readiness(&self) -> String {
        http::get(self.admin, "/readyz").await.unwrap().text().trim_end().to_owned()
    }
}

#[tokio::test]
async fn attestations_of_two_instances_never_collide_and_admit_each_voter_once() {
    let mut world = World::newest().opened();
    // Both instances have the same key, and their clocks show the same millisecond.
    let servers = [Server::start(&world, ROLL).await, Server::start(&world, ROLL).await];
    for (server, number, is_first) in [(0, VOTER, true), (1, "10000000000002", true), (1, VOTER, false)] {
        let attested = ask(&servers[server].client(&world, "device 1"), 1, "device 1", number).await.unwrap().unwrap();
        let facts = IdentificationFacts { attestation: Some(attested.attestation), ..world.attest(1, number).0 };
        let identification = world.identify_as(1, facts);
        if is_first {
            world.accept(identification);
        } else {
            world.refuse(identification, Refusal::AlreadyAdmitted);
        }
    }
}

#[tokio::test]
async fn readiness_reports_a_failed_signing_device_and_an_unreachable_ledger() {
    let mut world = World::newest();
    let old_checkpoint = world.checkpoint(&ORGANISATIONS);
    register(&mut world, Grant::new(HolderClass::Device, Scope::Unit(unit(1))).valid(0, OPENS_MS), "temporary");
    let server = Server::start(&world, ROLL).await;
    let client = server.client(&world, "device 1");
    assert_eq!(server.readiness().await, "ready");
    server.device.is_unplugged.store(true, Ordering::Relaxed);
    assert!(matches!(ask(&client, 1, "device 1", VOTER).await, Err(RegistryError::Unavailable(_))));
    assert_eq!(server.readiness().await, "signing-failed");
    server.device.is_unplugged.store(false, Ordering::Relaxed);
    let temporary = server.client(&world, "temporary");
    assert_eq!(home_station(ask(&temporary, 1, "temporary", VOTER).await), Some(1));

    server.clock.advance(30_001);
    assert!(matches!(ask(&temporary, 1, "temporary", VOTER).await, Err(RegistryError::Refused)), "it has expired");
    server.update(&world, old_checkpoint).unwrap();
    assert_eq!(server.readiness().await, "ledger-unreachable", "a source that lags does not count");
    assert_eq!(home_station(ask(&client, 1, "device 1", VOTER).await), Some(1), "voting continues");
    server.update(&world, world.checkpoint(&ORGANISATIONS)).unwrap();
    assert_eq!(server.readiness().await, "ready");
}

#[tokio::test]
async fn registry_stops_attesting_only_once_a_correction_has_replaced_its_ledger() {
    let mut world = World::newest();
    let server = Server::start(&world, ROLL).await;
    let client = server.client(&world, "device 1");
    for (kind, readiness) in [(LinkKind::SecondRound, "ready"), (LinkKind::Correction, "ledger-replaced")] {
        world.state_jointly(&kind.to_statement(&ElectionId([7; 32])).to_statement());
        server.update(&world, world.checkpoint(&ORGANISATIONS)).unwrap();
        assert_eq!(server.readiness().await, readiness);
        assert_eq!(ask(&client, 1, "device 1", VOTER).await.is_ok(), readiness == "ready");
    }
}

#[tokio::test]
async fn comparing_the_roll_does_not_read_the_entries_of_election_day() {
    let mut world = World::newest();
    assert!(amend(&mut world, 1, &[VOTER], &[NEW_VOTER]));
    world.open_polls();
    phase_filler(&mut world, 260);
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let opened = VerifiedSource::open(&source, world.scribe.election()).unwrap();
    for (table, missing) in [
        (ROLL.to_owned(), None),
        (ROLL.replace(VOTER, NEW_VOTER), None),
        (ROLL.replace("20000000000001,North/4\n", ""), Some(1)),
    ] {
        let server = Server::start(&world, &table).await;
        let difference = server.registry.compare_roll(&opened, |done, all| assert!(done < all)).unwrap();
        assert_eq!(difference.map(|difference| difference.missing), missing);
    }
}

#[tokio::test]
async fn a_source_cannot_invent_an_amendment() {
    let mut world = World::newest();
    let server = Server::start(&world, ROLL).await;
    let mut forged = World::newest();
    assert!(amend(&mut world, 1, &[], &[NEW_VOTER]) && amend(&mut forged, 1, &[VOTER], &[]));
    assert!(server.update(&forged, world.checkpoint(&ORGANISATIONS)).is_err());
    assert!(server.registry.find(&VOTER.parse().unwrap()).unwrap().is_some());
    server.update(&world, world.checkpoint(&ORGANISATIONS)).unwrap();
    assert!(server.registry.find(&NEW_VOTER.parse().unwrap()).unwrap().is_some());
}

#[tokio::test]
async fn voters_cannot_be_linked_across_rounds_even_with_the_same_table_and_keys() {
    let numbers: Vec<String> = (1..=100).map(|voter| format!("1{voter:013}")).collect();
    let table = numbers.iter().fold("pin,station\n".to_owned(), |table, number| table + number + ",North/2\n");
    let mut rounds = ["first", "second"].map(|name| {
        let mut plan = genesis_plan();
        plan.decree.number = name.to_owned();
        World::from_plan(plan, &table, 0, Setting::NEWEST)
    });
    let servers = [Server::start(&rounds[0], &table).await, Server::start(&rounds[1], &table).await];
    let mut tags = Vec::new();
    for (world, server) in rounds.iter_mut().zip(&servers) {
        world.open_polls();
        let attested = ask(&server.client(world, "device 1"), 1, "device 1", &numbers[0]).await.unwrap().unwrap();
        let facts = IdentificationFacts { attestation: Some(attested.attestation), ..world.attest(1, &numbers[0]).0 };
        let identification = world.identify_as(1, facts);
        world.accept(identification);
        tags.push(attested.voter.tag);
    }

    // Search everything that each ledger ever publishes, including its confidential bodies.
    let leaves = rounds.each_ref().map(|world| -> Vec<RollLeaf> {
        numbers.iter().map(|number| tag_keys(world).tag(&number.parse().unwrap()).roll_leaf()).collect()
    });
    for (round, world) in rounds.iter().enumerate() {
        let published: Vec<u8> =
            world.leaves.iter().flat_map(|leaf| leaf.entry.iter().chain(&leaf.confidential)).copied().collect();
        let windows: BTreeSet<&[u8]> = published.windows(16).collect();
        for other in 0..2 {
            let found = leaves[other].iter().filter(|leaf| windows.contains(&leaf.0[..])).count();
            assert_eq!(found, if other == round { numbers.len() } else { 0 });
            assert_eq!(windows.contains(&tags[other].0[..16]), other == round);
        }
    }
    // A voter's position on the roll says nothing either. By chance, one voter keeps theirs on average.
    let position =
        |round: usize, voter: usize| leaves[round].iter().filter(|leaf| **leaf < leaves[round][voter]).count();
    assert!((0..numbers.len()).filter(|voter| position(0, *voter) == position(1, *voter)).count() < 10);

    // Neither the first round's roll nor its requests work in the second, although the device's key is the same.
    assert!(
        LedgerRegistry::new(&import(&rounds[0], &table), tag_keys(&rounds[1]), Arc::new(ManualClock::at(0))).is_err()
    );
    let replayed = ask(&servers[1].client(&rounds[0], "device 1"), 1, "device 1", &numbers[0]).await;
    assert!(matches!(replayed, Err(RegistryError::Refused)));
}

/// Founds a second round with the first one's definition, which carries over the keys of the registry and of device 1.
fn found_second_round(mut world: World) -> World {
    let records = world.leaves.iter().filter_map(|leaf| record_of(&Entry::from_bytes(&leaf.entry).unwrap()));
    let records = records.filter(|record| record.is_kind(Kind::DefinitionPart));
    let mut parts: Vec<_> = records.map(|record| Content::decode_as::<DefinitionPart>(&record).unwrap()).collect();
    let carry = |name, class, scope| {
        CarriedKey::new(public_key(&key(name)), class, scope, kinds_of(class).iter().map(|kind| *kind as u16).collect())
    };
    let mut carried = CarriedKeys::new(*world.scribe.election(), world.leaves.len() as u64, Digest([1; 32]));
    carried.keys.push(carry("registry", HolderClass::Registry, Scope::Election));
    carried.keys.push(carry("device 1", HolderClass::Device, Scope::Unit(unit(1))));
    carried.keys.sort_by_key(|carried| carried.key);
    let extra = ExtraParts { carried_keys: Some(carried), ..ExtraParts::default() };
    parts.extend(extra.to_parts(parts.len() as u32));
    let (genesis, trust) = tamga_test_client::sign_genesis(Setting::NEWEST.rules, genesis_plan(), &parts, &OsEntropy);
    world.scribe = RecordBuilder::new(*trust.election_id(), Arc::new(OsEntropy));
    world.trust = trust;
    world.state = State::empty();
    world.leaves.clear();
    world.accept(genesis);
    for part in world.scribe.definition(&key("cec/record"), &parts).unwrap() {
        world.accept(part);
    }
    world
}

#[tokio::test]
async fn keys_carried_into_the_second_round_work_until_they_are_revoked() {
    let mut world = found_second_round(World::newest());
    let server = Server::start(&world, ROLL).await;
    let client = server.client(&world, "device 1");
    assert_eq!(home_station(ask(&client, 1, "device 1", VOTER).await), Some(1));
    let not_carried = ask(&server.client(&world, "device 2"), 2, "device 2", VOTER).await;
    assert!(matches!(not_carried, Err(RegistryError::Refused)));
    // Stations check the signer of their offline voter list in this way.
    let source = StoreSource::new(&world, world.checkpoint(&ORGANISATIONS));
    let opened = VerifiedSource::open(&source, world.scribe.election()).unwrap();
    assert!(is_registry_key(&opened, &public_key(&key("registry")), |_, _| {}).unwrap());

    revoke(&mut world, "device 1");
    server.update(&world, world.checkpoint(&ORGANISATIONS)).unwrap();
    assert!(matches!(ask(&client, 1, "device 1", VOTER).await, Err(RegistryError::Revoked)));
}

#[tokio::test]
async fn a_replacement_device_takes_over_from_the_old_one() {
    let mut world = found_second_round(World::newest());
    let server = Server::start(&world, ROLL).await;
    let request = Grant::new(HolderClass::Device, Scope::Unit(unit(1))).possess(world.scribe.election(), &key("spare"));
    let keys = [(public_key(&key("device 1")).id(), request)];
    let signers = [0, 1].map(|index| key(&format!("{}/record", ORGANISATIONS[index])));
    let public = signers.each_ref().map(public_key);
    let draft = world.scribe.replace_keys(&public, Scope::Station(1), &keys, RotationReason::Lost).unwrap();
    world.accept(draft.sign(&signers.each_ref()).unwrap());
    server.update(&world, world.checkpoint(&ORGANISATIONS)).unwrap();

    assert_eq!(home_station(ask(&server.client(&world, "spare"), 1, "spare", VOTER).await), Some(1));
    let old = ask(&server.client(&world, "device 1"), 1, "device 1", VOTER).await;
    assert!(matches!(old, Err(RegistryError::Revoked)));
}
