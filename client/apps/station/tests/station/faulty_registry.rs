//! One registry instance answers wrongly. Voters still get their ballots, and nobody gets a second one.

use super::town::{make_voter_list, tag_keys};
use super::{Browser, browse, pages};
use crate::prelude::*;
use std::io::{BufRead as _, BufReader, Write as _};
use std::num::NonZeroU32;
use std::sync::atomic::AtomicUsize;
use tamga_author::registry::{PersonalNumber, RegistryAdapter as _};
use tamga_ledger::kinds::AttestedVoter;
use tamga_platform::disk::MemDisk;
use tamga_registry::{
    AttestationFuture, AttestationRequest, AttestationResponse, Attestor, ClockCheck, RegistryClient, RegistryFailover,
    RegistryServer, StationCard, SurnameCheck, SurnameFuture, TlsIdentity,
};
use tamga_station::Desk;
use tamga_verify::source::HttpSource;

const FIRST: &str = "10000000000001";
const SECOND: &str = "10000000000002";
const VISITOR: &str = "20000000000001";
const REMOTE: DeskAnswer = DeskAnswer::Ballot { constituency: 2, remote: true };

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    None,
    Down,
    SlowClock,
    FastClock,
    /// It signs with a key that the ledger does not accept from a registry.
    InvalidKey,
    DeniesVoters,
    ClaimsRevocation,
    /// It places every voter at this station.
    WrongHome(u32),
    /// It attests the fourth voter of station 1, whoever is asked about.
    WrongTag,
}

struct Instance {
    fault: Fault,
    voters: ImportedRegistry,
    signer: Registry,
    requests: AtomicUsize,
}

impl Instance {
    fn new(town: &Town, fault: Fault) -> Arc<Self> {
        let signer = key(if fault == Fault::InvalidKey { "device 2" } else { "registry" });
        Arc::new(Self {
            fault,
            voters: build_registry(tag_keys(town.election)),
            signer: Registry::new(town.election, signer, Arc::new(OsEntropy)),
            requests: AtomicUsize::new(0),
        })
    }

    fn answer(
        &self,
        number: &PersonalNumber,
        AttestationRequest { unit, device, method }: AttestationRequest,
    ) -> Result<Option<AttestationResponse>, RegistryError> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let Some(mut voter) = self.voters.find(number)? else { return Ok(None) };
        let mut at_ms = OPENS_MS;
        match self.fault {
            Fault::None | Fault::InvalidKey => {}
            Fault::Down => return Err(RegistryError::Unavailable("down".to_owned())),
            Fault::SlowClock => at_ms -= 900_000,
            Fault::FastClock => at_ms += 900_000,
            Fault::DeniesVoters => return Ok(None),
            Fault::ClaimsRevocation => return Err(RegistryError::Revoked),
            Fault::WrongHome(station) => voter.home_station = station,
            Fault::WrongTag => voter = self.voters.find(&"10000000000004".parse().unwrap())?.unwrap(),
        }
        let facts = AttestedVoter { unit, device, tag: voter.tag, home_station: voter.home_station, method };
        Ok(Some(AttestationResponse { voter, attestation: self.signer.attest(&facts, at_ms) }))
    }
}

impl Attestor for Instance {
    fn attest<'a>(&'a self, number: &'a PersonalNumber, request: AttestationRequest) -> AttestationFuture<'a> {
        Box::pin(async move { self.answer(number, request) })
    }

    fn can_check_surnames(&self) -> bool {
        true
    }

    fn check_surname<'a>(&'a self, _: &'a PersonalNumber, _: &'a str, _: AttestationRequest) -> SurnameFuture<'a> {
        Box::pin(async { Ok(SurnameCheck::NoMatch) })
    }
}

/// Opens the polls at a desk that asks two instances, and returns it with the first of them.
async fn open_desk(town: &Town, first: Fault, second: Fault) -> (Desk, Arc<Instance>) {
    let first = Instance::new(town, first);
    let instances: Vec<Arc<dyn Attestor>> = vec![Arc::<Instance>::clone(&first), Instance::new(town, second)];
    let desk = town.desk_with(Arc::new(RegistryFailover::new(instances)));
    report(&desk, &open_phase(4)).await;
    (desk, first)
}

pub(super) fn admit_elsewhere(world: &mut World, number: &str) {
    let opening = world.report(3, &open_phase(0));
    world.accept(opening);
    let admission = world.identify(3, number);
    world.accept(admission);
}

fn identified_offline(town: &Town) -> u32 {
    town.world.lock().unwrap().state.unit(unit(1)).unwrap().identified_offline
}

#[tokio::test]
async fn the_healthy_instance_admits_the_same_voter_and_is_asked_first_afterwards() {
    use Fault::{ClaimsRevocation, DeniesVoters, FastClock, InvalidKey, SlowClock, WrongHome, WrongTag};
    let faults = [SlowClock, FastClock, InvalidKey, DeniesVoters, ClaimsRevocation, WrongHome(4)];
    let own = faults.into_iter().chain([WrongHome(2), WrongTag]).map(|fault| (fault, FIRST, OWN));
    let visitors = faults.into_iter().chain([WrongHome(1)]).map(|fault| (fault, VISITOR, REMOTE));
    for (fault, number, expected) in own.chain(visitors) {
        let town = Town::new().await;
        let (desk, faulty) = open_desk(&town, fault, Fault::None).await;
        assert_eq!(ask(&desk, number).await, expected, "{fault:?}");
        assert_eq!(ask(&desk, SECOND).await, OWN, "{fault:?}");
        desk.deliver().await.unwrap();
        assert!(matches!(ask(&desk, number).await, DeskAnswer::HadBallot { .. }), "{fault:?}");
        assert_eq!(faulty.requests.load(Ordering::Relaxed), 1, "{fault:?}");
        assert_eq!((town.admitted(), identified_offline(&town), desk.day().conflicts), (2, 0, vec![]), "{fault:?}");
    }
}

#[tokio::test]
async fn rejected_attestations_without_a_healthy_instance_lead_to_offline_work() {
    for second in [Fault::Down, Fault::InvalidKey] {
        let town = Town::new().await;
        let (desk, _) = open_desk(&town, Fault::SlowClock, second).await;
        assert_eq!(ask(&desk, FIRST).await, DeskAnswer::NoLine);
        report(&desk, &phase(Phase::OfflineStart)).await;
        assert_eq!(ask(&desk, FIRST).await, OWN);
        desk.deliver().await.unwrap();
        assert_eq!((town.admitted(), identified_offline(&town), desk.day().conflicts), (1, 1, vec![]));
    }
}

#[tokio::test]
async fn a_listed_voter_whom_the_registry_denies_gets_a_ballot_unless_they_have_voted() {
    let _snapshot = snapshot!();
    for fault in [Fault::DeniesVoters, Fault::WrongHome(4), Fault::WrongHome(2), Fault::WrongTag] {
        let town = Town::new().await;
        let (desk, _) = open_desk(&town, fault, Fault::Down).await;
        admit_elsewhere(&mut town.world.lock().unwrap(), SECOND);
        assert_eq!(ask(&desk, FIRST).await, OWN, "{fault:?}");
        for _ in 0..2 {
            assert_eq!(ask(&desk, SECOND).await, DeskAnswer::Elsewhere, "{fault:?}");
            desk.deliver().await.unwrap();
        }
        assert!(matches!(ask(&desk, FIRST).await, DeskAnswer::HadBallot { .. }), "{fault:?}");
        assert_eq!((desk.day().admitted(), desk.day().conflicts, town.admitted()), ([1, 0], vec![], 2), "{fault:?}");
        let (host, _folder) = pages(desk).await;
        let page = Browser::open(&host).await.get("/en/day").await;
        snapshot_element(&page, "id=disagreements");
    }
}

#[tokio::test]
async fn a_voter_whom_the_ledger_does_not_list_gets_no_ballot_even_offline_afterwards() {
    const REMOVED: &str = "10000000000009";
    let town = Town::new().await;
    let (desk, _) = open_desk(&town, Fault::None, Fault::None).await;
    let outdated = format!("{ROLL}{REMOVED},North/2\n");
    desk.set_voter_list(make_voter_list(&outdated, &tag_keys(town.election)));
    assert_eq!(ask(&desk, REMOVED).await, DeskAnswer::NotListed);
    town.node.behave(NodeBehaviour::Hangs);
    assert_eq!(ask(&desk, REMOVED).await, DeskAnswer::NotListed);
    report(&desk, &phase(Phase::OfflineStart)).await;
    assert_eq!(ask(&desk, REMOVED).await, DeskAnswer::NotListed);
    assert_eq!((town.admitted(), desk.day().identified_offline), (0, 0));
}

#[tokio::test]
async fn a_list_made_with_the_wrong_keys_does_not_stop_online_voting() {
    let town = Town::new().await;
    let (desk, _) = open_desk(&town, Fault::None, Fault::None).await;
    let wrong_keys = tag_keys(tamga_ledger::ids::ElectionId([7; 32]));
    desk.set_voter_list(make_voter_list(ROLL, &wrong_keys));
    assert_eq!(ask(&desk, FIRST).await, OWN);
    desk.ballot_given().await.unwrap();
    assert!(matches!(ask(&desk, FIRST).await, DeskAnswer::HadBallot { .. }));
    assert_eq!((town.admitted(), identified_offline(&town)), (1, 0));
}

#[tokio::test]
async fn the_list_alone_decides_while_the_nodes_are_silent_and_a_duplicate_is_reported() {
    let town = Town::new().await;
    let (desk, _) = open_desk(&town, Fault::DeniesVoters, Fault::Down).await;
    admit_elsewhere(&mut town.world.lock().unwrap(), FIRST);
    town.node.behave(NodeBehaviour::Hangs);
    assert_eq!(ask(&desk, FIRST).await, OWN);
    assert_eq!(ask(&desk, VISITOR).await, DeskAnswer::NotListed);
    town.node.behave(NodeBehaviour::Judges);
    desk.deliver().await.unwrap();
    assert_eq!((desk.day().conflicts.len(), town.world.lock().unwrap().state.counts().conflicts), (1, 1));
}

#[tokio::test]
async fn an_instance_that_denies_every_surname_cannot_keep_a_visitor_from_voting() {
    let _snapshot = snapshot!();
    let town = Town::new().await;
    let (browser, _folder) = browse(open_desk(&town, Fault::None, Fault::None).await.0).await;
    let mut page = browser.post("/en", &format!("number={VISITOR}")).await;
    let voter = field_value(&page, "voter").to_owned();
    for _ in 0..4 {
        assert!(page.contains(r#"data-step="surname""#), "{page}");
        page = browser.post("/en/confirm", &format!("voter={voter}&letters=omu")).await;
    }
    let page = browser.post("/en/confirm", &format!("voter={voter}&again={VISITOR}")).await;
    snapshot_element(&page, "class=answer good");
}

/// Starts a real registry server that allows one request a minute, and returns a client for station 1.
async fn start_server(town: &Town, check: &ClockCheck) -> Arc<RegistryClient> {
    let identity = TlsIdentity::open(&MemDisk::default(), "/tls".as_ref()).unwrap();
    let registry = local_registry(town.election, &town.clock);
    let cards = vec![StationCard::make(unit(1), &key("device 1"), identity.spki_sha256())];
    let trust = town.world.lock().unwrap().trust.clone();
    let server = RegistryServer::new(&trust, registry, cards, &identity).unwrap();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(server.with_requests_per_minute(NonZeroU32::MIN).with_clock_check(check.clone()).serve(listener));
    Arc::new(RegistryClient::new(&address, identity.spki_sha256(), &identity).unwrap())
}

#[tokio::test]
async fn above_the_rate_limit_the_clerk_is_told_how_long_to_wait() {
    let town = Town::new().await;
    let limited = start_server(&town, &ClockCheck::default()).await;
    let instances: Vec<Arc<dyn Attestor>> = vec![limited, Instance::new(&town, Fault::Down)];
    let desk = town.desk_with(Arc::new(RegistryFailover::new(instances)));
    report(&desk, &open_phase(4)).await;
    assert_eq!(ask(&desk, FIRST).await, OWN);
    town.clock.advance(20_000);
    assert_eq!(ask(&desk, SECOND).await, DeskAnswer::RateLimited { wait_s: 40 });
    assert!(matches!(ask(&desk, FIRST).await, DeskAnswer::StillDue { .. }), "the journal needs no registry");
    town.clock.advance(40_000);
    assert_eq!(ask(&desk, SECOND).await, OWN);
}

#[tokio::test]
async fn an_instance_with_a_wrong_clock_or_a_rejected_key_does_not_count_as_ready() {
    let town = Town::new().await;
    let check = ClockCheck::default();
    let instances: Vec<Arc<dyn Attestor>> = vec![start_server(&town, &check).await];
    let registry = RegistryFailover::new(instances);
    assert!(registry.is_ready(&[]).await);
    assert!(!registry.is_ready(&[public_key(&key("registry")).id()]).await);
    check.record("node", Some(OPENS_MS + 900_000), OPENS_MS..=OPENS_MS);
    assert!(!registry.is_ready(&[]).await);
}

#[test]
fn source_reports_the_server_time_unless_the_response_is_cached() {
    const DATE: &str = "Date: Sun, 30 Nov 2025 02:00:00 GMT\r\n";
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let source = HttpSource::new(&format!("http://{}", listener.local_addr().unwrap())).unwrap();
    let server = std::thread::spawn(move || {
        for headers in [DATE.to_owned(), format!("{DATE}Age: 900\r\n"), "Date: soon\r\n".to_owned()] {
            let (mut stream, _) = listener.accept().unwrap();
            BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty()).unwrap().unwrap();
            write!(stream, "HTTP/1.1 200 OK\r\n{headers}Connection: close\r\n\r\n").unwrap();
        }
    });
    assert_eq!([(); 3].map(|()| source.fetch_time_ms()), [Some(1_764_468_000_000), None, None]);
    server.join().unwrap();
}
