//! Tests the service over TLS against a ledger that judges every record. Stations 1 and 2 are in district 2, and
//! stations 3 and 4 in district 3.

#![allow(clippy::unwrap_used, reason = "test code")]

mod carry_over;
mod correction;
mod desks;
mod faults;

use super::for_stations::WAITING_MAX;
use super::*;
use ed25519_dalek::SigningKey;
use std::path::Path;
use std::sync::Arc;
use tamga_enrolment::{
    EnrolmentCode, EnrolmentRequest, Poll, Progress, RequestedMember, Seat, ServiceConnection, SignedMessage,
};
use tamga_ledger::definition::{CarriedKey, CarriedKeys, Territory};
use tamga_ledger::ids::{Digest, ElectionId, PublicKey, Signature};
use tamga_ledger::kinds::{HolderClass, KeyRegistration, Kind};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::trust::Trust;
use tamga_ledger::verdict::Verdict;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_registry::StationCard;
use tamga_test_election::planned::Plan4;
use tamga_test_election::{World, audited, copy, id, key, public, sign_genesis, station_code, title, unit};
use tamga_verify::source::DirectorySource;
use tamga_verify::verify::VerifiedSource;
use tempfile::TempDir;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

const NAMES: [&str; 3] = ["Асанова Айгүл", "Беков Нурлан", "Исаков Данияр"];
const HEARTBEAT: Heartbeat = Heartbeat { stage: DayStage::Open, is_offline: false, not_sent: 2, has_voter_list: true };

struct RunningService {
    service: Arc<EnrolmentService>,
    address: String,
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), EnrolmentError>>,
}

struct Country {
    world: World,
    trust: Trust,
    folder: TempDir,
    running: RunningService,
}

/// Publishes the test election's ledger to a temporary folder, and passes it to `read`.
fn read_ledger<T>(world: &World, trust: &Trust, read: impl FnOnce(&VerifiedSource<'_>) -> T) -> T {
    let folder = tempfile::tempdir().unwrap();
    copy::Copy { note: audited::publish(trust, world, 4), ..copy::Copy::from_leaves(&world.leaves) }
        .write(folder.path());
    let source = DirectorySource::new(Arc::new(OsDisk), folder.path());
    read(&VerifiedSource::open(&source, trust.election_id()).unwrap())
}

async fn start_service(
    world: &World,
    trust: &Trust,
    folder: &Path,
    adjust: impl FnOnce(&mut ServicePlan),
) -> RunningService {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let mut plan = ServicePlan {
        folder: folder.to_owned(),
        address: address.clone(),
        // A desk needs a node's address. No node runs here, so the service's own address stands in for it.
        addresses: Addresses { nodes: vec![(1, address.clone())], ..Addresses::default() },
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
    };
    adjust(&mut plan);
    let service = read_ledger(world, trust, |opened| {
        let service = EnrolmentService::open(plan, EnrolmentService::read_election(opened).unwrap()).unwrap();
        service.update(opened, 0, |_, _| {}).unwrap();
        Arc::new(service)
    });
    let (stop, stopped) = oneshot::channel();
    let task = tokio::spawn(Arc::clone(&service).serve_until(listener, async { drop(stopped.await) }));
    RunningService { service, address, stop, task }
}

impl Country {
    async fn new() -> Self {
        Self::from_plan(Plan4::newest()).await
    }

    async fn from_plan(mut plan: Plan4) -> Self {
        plan.mobile_boxes = vec![1];
        plan.extra.territories = vec![
            Territory::new(1, 0, title("region"), vec![]),
            Territory::new(2, 1, title("north"), vec![1, 2]),
            Territory::new(3, 1, title("south"), vec![3, 4]),
        ];
        let world = World::defined_4(&plan);
        let trust = Trust::from_submission(sign_genesis(&plan.election()), None).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let running = start_service(&world, &trust, folder.path(), |_| {}).await;
        let country = Self { world, trust, folder, running };
        country.central().import_members(&table(&[1, 2, 3])).await.unwrap();
        country
    }

    async fn restart(self) -> Self {
        self.restart_with(|_| {}).await
    }

    /// Stops the service, lets `adjust` change its plan or its files, and starts it again.
    async fn restart_with(self, adjust: impl FnOnce(&mut ServicePlan)) -> Self {
        let Self { world, trust, folder, running: RunningService { service, stop, task, .. } } = self;
        drop(stop);
        task.await.unwrap().unwrap();
        drop(service);
        let running = start_service(&world, &trust, folder.path(), adjust).await;
        Self { world, trust, folder, running }
    }

    fn election(&self) -> ElectionId {
        *self.trust.election_id()
    }

    fn central(&self) -> ServiceClient {
        ServiceClient::from_access_file(&std::fs::read(self.folder.path().join(CENTRAL_ACCESS_FILE)).unwrap()).unwrap()
    }

    fn issue(&self, party: &Party) -> ServiceClient {
        let out = self.folder.path().join("issued");
        issue_access_file(&OsDisk, self.folder.path(), party, &out, &OsEntropy).unwrap().unwrap();
        ServiceClient::from_access_file(&std::fs::read(out).unwrap()).unwrap()
    }

    /// Sets up a computer from a station's current enrolment sheet. `seed` determines the computer's keys.
    async fn computer(&self, unit: UnitId, seed: u32) -> Computer {
        let sheet = self.central().sheets(Some(unit.station)).await.unwrap().remove(0);
        let code = EnrolmentCode::parse(&sheet.code, unit.station).unwrap();
        let members = (1..=3).map(|member| key(900_000 + seed * 10 + member)).collect();
        Computer { election: self.election(), unit, code, device: key(900_000 + seed * 10), members, revision: 1 }
    }

    fn connect(&self, computer: &Computer) -> ServiceConnection {
        ServiceConnection::with_code(&self.running.address, &computer.code).unwrap()
    }

    async fn enrol(&self, computer: &Computer) -> Result<(), EnrolmentError> {
        self.connect(computer).enrol(computer.sign(&computer.request())).await
    }

    async fn poll(&self, computer: &Computer, heartbeat: Option<Heartbeat>) -> Result<Progress, EnrolmentError> {
        let Computer { unit, revision, .. } = *computer;
        let poll = Poll { unit, revision, heartbeat, wants_answer: true, wants_election: true, known_answer: None };
        self.connect(computer).poll(SignedMessage::new(&poll, &computer.election, &computer.device)).await
    }

    /// Returns whether a registered computer that has the answer `known` is sent another.
    async fn has_news(&self, computer: &Computer, known: Digest) -> bool {
        let Computer { unit, revision, .. } = *computer;
        let known_answer = Some(known);
        let poll = Poll { unit, revision, heartbeat: None, wants_answer: true, wants_election: false, known_answer };
        let signed = SignedMessage::new(&poll, &computer.election, &computer.device);
        let Ok(Progress::Registered(answer)) = self.connect(computer).poll(signed).await else { panic!() };
        answer.is_some()
    }

    async fn review(&self, typed: &str) -> Approval {
        approve(&self.election(), &self.central().requests().await.unwrap(), typed, |_| false)
    }

    /// Approves a computer's key form, and has two organisations sign the records.
    async fn register(&mut self, computer: &Computer) -> Approval {
        let approval = self.review(&computer.form_code()).await;
        assert_eq!(approval.problems, []);
        for (scope, body) in &approval.replacements {
            assert_eq!(self.world.by_organisations(&[1, 2], *scope, body), Verdict::Accepted(vec![]));
        }
        for body in &approval.registrations {
            assert_eq!(self.world.by_organisations(&[1, 2], Scope::Election, body), Verdict::Accepted(vec![]));
        }
        self.publish();
        approval
    }

    fn publish(&self) {
        read_ledger(&self.world, &self.trust, |opened| self.running.service.update(opened, 0, |_, _| {}).unwrap());
    }

    async fn status(&self, station: u32) -> StationStatus {
        self.central().board().await.unwrap().stations.into_iter().find(|status| status.station == station).unwrap()
    }
}

/// A station's computer with pre-generated keys.
struct Computer {
    election: ElectionId,
    unit: UnitId,
    code: EnrolmentCode,
    device: SigningKey,
    members: Vec<SigningKey>,
    revision: u64,
}

impl Computer {
    fn request(&self) -> EnrolmentRequest {
        let member = |(key, name): (&SigningKey, &&str)| {
            RequestedMember::new(Seat { name: (*name).to_owned(), role: Role::Member }, key, &self.election, self.unit)
        };
        let members = self.members.iter().zip(NAMES.iter().cycle()).map(member).collect();
        let card = StationCard::make(self.unit, &self.device, Digest([0; 32]));
        EnrolmentRequest::new(&self.election, &self.code, &self.device, card, members, self.revision)
    }

    fn sign(&self, request: &EnrolmentRequest) -> SignedMessage<EnrolmentRequest> {
        SignedMessage::new(request, &self.election, &self.device)
    }

    fn file(&self) -> Vec<u8> {
        serde_json::to_vec(&self.sign(&self.request())).unwrap()
    }

    fn form_code(&self) -> String {
        self.request().form_code(&self.election).to_string()
    }
}

fn table(stations: &[u32]) -> MemberTable {
    let rows = |station| {
        format!("{station},{},chair,0555 01\n{station},{},secretary,\n{station},{},,\n", NAMES[0], NAMES[1], NAMES[2])
    };
    let rows: String = stations.iter().map(rows).collect();
    MemberTable::read(format!("station,name,role,phone\n{rows}").as_bytes()).unwrap()
}

#[track_caller]
fn assert_rejected<T: std::fmt::Debug>(result: Result<T, EnrolmentError>, expected: &Rejection) {
    assert!(matches!(&result, Err(EnrolmentError::Rejected(found)) if found == expected), "{result:?}");
}

#[tokio::test]
async fn a_stolen_code_registers_nothing_and_is_spent_once_the_real_station_is_enrolled() {
    let mut country = Country::new().await;
    let thief = country.computer(unit(1), 1).await;
    let real = country.computer(unit(1), 2).await;
    country.enrol(&thief).await.unwrap();
    country.enrol(&real).await.unwrap();
    assert!(matches!(country.poll(&thief, Some(HEARTBEAT)).await, Ok(Progress::Waiting)));
    let status = country.status(1).await;
    assert_eq!((status.state, status.waiting_requests, status.contact), (EnrolmentState::Waiting, 2, None));

    let approval = country.register(&real).await;
    let registered: Vec<_> = approval.registrations[0].grants.iter().map(|grant| grant.key).collect();
    assert_eq!(registered, real.request().keys().collect::<Vec<_>>());
    assert_rejected(country.poll(&thief, Some(HEARTBEAT)).await, &Rejection::CodeUsed);
    assert_rejected(country.connect(&thief).hello(unit(1), &thief.code).await, &Rejection::CodeUsed);
    assert_rejected(country.enrol(&country.computer(unit(1), 3).await).await, &Rejection::CodeUsed);
    assert_eq!(country.review(&thief.form_code()).await.problems, [ApprovalProblem::NoSuchRequest { line: 1 }]);
    assert_eq!(country.status(1).await.contact, None);

    let Ok(Progress::Registered(Some(mut answer))) = country.poll(&real, Some(HEARTBEAT)).await else { panic!() };
    let mut data = answer.election.take().unwrap();
    let election = data.verify(&country.election()).unwrap();
    assert_eq!(answer.verify(&election).unwrap().all, real.request().keys().collect());
    assert!(!country.has_news(&real, answer.digest()).await, "the computer has this answer");
    let middle = answer.receipts[0].0.len() / 4;
    answer.receipts[0].0[middle] ^= 1;
    assert!(country.has_news(&real, answer.digest()).await);
    assert!(answer.verify(&election).is_err(), "an altered receipt");
    data.parts.pop();
    assert!(data.verify(&country.election()).is_err(), "an incomplete definition");

    // The same sheet still enrols the station's mobile box.
    let mobile = country.computer(UnitId { station: 1, unit: 2 }, 4).await;
    country.enrol(&mobile).await.unwrap();
    assert_eq!(country.register(&mobile).await.replacements, []);

    let country = country.restart().await;
    let status = country.status(1).await;
    assert_eq!((status.state, status.waiting_requests), (EnrolmentState::Enrolled, 0));
    assert_eq!((status.contact.unwrap().heartbeat, status.chair.unwrap().phone.as_str()), (HEARTBEAT, "0555 01"));
    assert_rejected(country.enrol(&thief).await, &Rejection::CodeUsed);
}

#[tokio::test]
async fn a_flood_of_requests_cannot_keep_the_real_station_out() {
    let mut country = Country::new().await;
    for seed in 0..WAITING_MAX as u32 {
        country.enrol(&country.computer(unit(1), seed).await).await.unwrap();
    }
    let mut real = country.computer(unit(1), 50).await;
    let form_code = real.form_code();
    assert_rejected(country.enrol(&real).await, &Rejection::TooManyRequests);
    assert_eq!(country.central().upload_request(&real.file()).await.unwrap(), 1);
    assert_eq!(country.review(&form_code).await.stations, [1]);

    let sheet = country.central().reissue(1).await.unwrap();
    assert_eq!(country.status(1).await.state, EnrolmentState::NotStarted);
    assert_rejected(country.enrol(&real).await, &Rejection::CodeInvalid);
    real.code = EnrolmentCode::parse(&sheet.code, 1).unwrap();
    assert_eq!(real.form_code(), form_code, "the signed form stays valid");
    country.enrol(&real).await.unwrap();
    country.register(&real).await;
    assert_eq!(country.status(1).await.state, EnrolmentState::Enrolled);
}

#[tokio::test]
async fn invalid_requests_are_refused_by_the_service() {
    let mut country = Country::new().await;
    let mut computer = country.computer(unit(1), 1).await;
    let other = country.computer(unit(2), 2).await;
    let changes: [fn(&mut EnrolmentRequest); 4] = [
        |request| request.members[0].possession = Signature([1; 64]),
        |request| request.members[1] = request.members[0].clone(),
        |request| request.members[0].seat.name = "a\nb".to_owned(),
        |request| request.card.opening_key = Digest([1; 32]),
    ];
    for change in changes {
        let mut request = computer.request();
        change(&mut request);
        assert_rejected(country.connect(&computer).enrol(computer.sign(&request)).await, &Rejection::RequestInvalid);
    }
    assert_rejected(country.connect(&other).enrol(other.sign(&computer.request())).await, &Rejection::RequestInvalid);
    assert_rejected(country.connect(&other).hello(unit(1), &other.code).await, &Rejection::CodeInvalid);
    let no_box = UnitId { station: 2, unit: 2 };
    assert_rejected(country.connect(&other).hello(no_box, &other.code).await, &Rejection::UnknownUnit);
    computer.members.truncate(1);
    assert_rejected(country.enrol(&computer).await, &Rejection::NoQuorum { quorum: 2 });

    // An observer's key is in the ledger, but that does not make it a station's computer.
    let grant = country.world.grant(&other.device, HolderClass::Observer, Scope::Unit(unit(2)), &[Kind::Case]);
    let verdict = country.world.by_organisations(&[1], Scope::Election, &KeyRegistration { grants: vec![grant] });
    assert_eq!(verdict, Verdict::Accepted(vec![]));
    country.publish();
    country.enrol(&other).await.unwrap();
    assert!(matches!(country.poll(&other, Some(HEARTBEAT)).await, Ok(Progress::Waiting)));
    assert_eq!(country.status(2).await.contact, None);

    let foreign = EnrolmentCode::new([0; 8], 1, &Digest([7; 32]), &country.election());
    let hello =
        ServiceConnection::with_code(&country.running.address, &foreign).unwrap().hello(unit(1), &foreign).await;
    assert!(matches!(hello, Err(EnrolmentError::OtherService)), "{hello:?}");
}

#[tokio::test]
async fn a_dishonest_service_cannot_change_what_the_paper_form_approves() {
    let country = Country::from_plan(Plan4::newest()).await;
    let real = country.computer(unit(1), 1).await;
    let forged = country.computer(unit(1), 2).await;
    country.enrol(&real).await.unwrap();
    let honest = country.central().requests().await.unwrap();
    let review = |change: &dyn Fn(&mut EnrolmentRequest)| {
        let mut requests = honest.clone();
        change(&mut requests[0].request);
        let approval = approve(&country.election(), &requests, &real.form_code(), |_| false);
        assert_eq!(approval.registrations, []);
        approval.problems
    };
    let unknown = [ApprovalProblem::NoSuchRequest { line: 1 }];
    assert_eq!(review(&|request| request.members[2] = forged.request().members.remove(2)), unknown);
    assert_eq!(review(&|request| request.card = forged.request().card), unknown);
    assert_eq!(review(&|request| request.members[0].seat.name = NAMES[1].to_owned()), unknown);
    assert_eq!(
        review(&|request| request.possession = Signature([1; 64])),
        [ApprovalProblem::InvalidKey { line: 1, station: station_code(1) }]
    );

    // An honest service refuses a request with too many keys, so this one is changed after it has arrived.
    let mut surplus = country.computer(unit(2), 3).await;
    country.enrol(&surplus).await.unwrap();
    country.enrol(&forged).await.unwrap();
    surplus.members.push(key(899_999));
    let mut requests = country.central().requests().await.unwrap();
    requests.iter_mut().find(|one| one.request.unit() == unit(2)).unwrap().request = surplus.request();
    let typed =
        [real.form_code().to_lowercase(), String::new(), forged.form_code(), "abc".to_owned(), surplus.form_code()];
    let approval = approve(&country.election(), &requests, &typed.join("\r\n"), |_| false);
    let expected = [
        ApprovalProblem::SecondForm { line: 3, station: station_code(1) },
        ApprovalProblem::Malformed { line: 4 },
        ApprovalProblem::TooManyKeys { line: 5, station: station_code(2) },
    ];
    assert_eq!((approval.stations, approval.problems), (vec![1], expected.to_vec()));
    let again = approve(&country.election(), &honest, &real.form_code(), |key| *key == public(&real.device));
    assert_eq!(again.problems, [ApprovalProblem::AlreadyQueued { line: 1, station: station_code(1) }]);
}

#[tokio::test]
async fn a_forgotten_passphrase_and_a_broken_computer_replace_exactly_the_old_keys() {
    let mut country = Country::new().await;
    let mut first = country.computer(unit(1), 1).await;
    let absent = first.members.pop().unwrap();
    country.enrol(&first).await.unwrap();
    let rows = country.central().requests().await.unwrap()[0].rows();
    assert_eq!(rows.iter().map(|row| row.fingerprint.is_some()).collect::<Vec<_>>(), [true, true, false]);
    country.register(&first).await;

    let forgotten = std::mem::replace(&mut first.members[0], key(899_998));
    first.members.push(absent);
    first.revision += 1;
    assert!(matches!(country.poll(&first, None).await, Ok(Progress::Missing)));
    country.enrol(&first).await.unwrap();
    let approval = country.register(&first).await;
    assert_eq!(approval.replacements[0].1.keys.iter().map(|key| key.old).collect::<Vec<_>>(), [id(&forgotten)]);
    assert_eq!(approval.registrations[0].grants.len(), 1);
    assert!(country.central().requests().await.unwrap().is_empty());

    country.central().reissue(1).await.unwrap();
    assert!(matches!(country.poll(&first, None).await, Ok(Progress::Registered(_))), "a new code disturbs nothing");
    let spare = country.computer(unit(1), 2).await;
    country.enrol(&spare).await.unwrap();
    assert!(country.central().requests().await.unwrap()[0].replaces_machine());
    assert_eq!(country.register(&spare).await.registrations, []);
    assert!(first.request().keys().all(|key| country.world.state.replacement_of(&key.id()).is_some()));
    assert_rejected(country.poll(&first, Some(HEARTBEAT)).await, &Rejection::ComputerRevoked);
    assert!(matches!(country.poll(&spare, None).await, Ok(Progress::Registered(_))));
}

/// Starts a second round in which station 1 carries over a device key (seed 9,000) and `members` members' keys.
async fn second_round(members: u32) -> Country {
    let members: Vec<PublicKey> = (9_001..=9_000 + members).map(|seed| public(&key(seed))).collect();
    second_round_with_keys(public(&key(9_000)), &members).await
}

async fn second_round_with_keys(device: PublicKey, members: &[PublicKey]) -> Country {
    let carry = |key, class, scope, kind: Kind| CarriedKey::new(key, class, scope, vec![kind as u16]);
    let mut carried = CarriedKeys::new(ElectionId([1; 32]), 5, Digest([2; 32]));
    carried.keys =
        members.iter().map(|key| carry(*key, HolderClass::Member, Scope::Station(1), Kind::Protocol)).collect();
    carried.keys.push(carry(device, HolderClass::Device, Scope::Unit(unit(1)), Kind::Identification));
    carried.keys.sort_by_key(|carried| carried.key);
    let mut plan = Plan4::newest();
    plan.extra.carried_keys = Some(carried);
    Country::from_plan(plan).await
}

#[tokio::test]
async fn a_members_replacement_revokes_their_key_rather_than_a_leftover_carried_one() {
    let mut country = second_round(8).await;
    let mut computer = country.computer(unit(1), 1).await;
    country.enrol(&computer).await.unwrap();
    country.register(&computer).await;

    let member = computer.members.iter_mut().max_by_key(|member| id(member)).unwrap();
    let dismissed = id(&std::mem::replace(member, key(899_998)));
    let carried = (9_001..=9_008).map(|seed| id(&key(seed)));
    let leftover = carried.filter(|key| country.world.state.replacement_of(key).is_none()).min().unwrap();
    assert!(leftover < dismissed, "the order of ids must favour the wrong key");
    computer.revision += 1;
    country.enrol(&computer).await.unwrap();
    let approval = country.register(&computer).await;
    assert_eq!(approval.replacements[0].1.keys.iter().map(|key| key.old).collect::<Vec<_>>(), [dismissed]);
}

#[tokio::test]
async fn enrolling_for_a_second_round_replaces_the_first_rounds_keys() {
    let mut country = second_round(3).await;
    let computer = country.computer(unit(1), 1).await;
    country.enrol(&computer).await.unwrap();
    assert_eq!(country.register(&computer).await.registrations, []);
    assert!((9_000..=9_003).all(|seed| country.world.state.replacement_of(&id(&key(seed))).is_some()));
    assert_eq!(country.status(1).await.state, EnrolmentState::Enrolled);
}

#[tokio::test]
async fn each_party_can_access_only_its_own_stations() {
    let country = Country::new().await;
    let south = country.computer(unit(3), 1).await;
    country.enrol(&south).await.unwrap();
    let north = country.issue(&Party::Territory(2));
    assert_eq!(north.board().await.unwrap().stations.iter().map(|status| status.station).collect::<Vec<_>>(), [1, 2]);
    assert_eq!(north.sheets(None).await.unwrap().iter().map(|sheet| sheet.station).collect::<Vec<_>>(), [1, 2]);
    assert!(north.requests().await.unwrap().is_empty());
    let elsewhere = Rejection::OtherTerritory { station: station_code(3) };
    assert_rejected(north.members(3).await, &elsewhere);
    assert_rejected(north.sheets(Some(3)).await, &elsewhere);
    assert_rejected(north.reissue(3).await, &elsewhere);
    assert_rejected(north.answer_file(3).await, &elsewhere);
    assert_rejected(north.upload_request(&south.file()).await, &elsewhere);
    assert_rejected(north.import_members(&table(&[1, 3])).await, &elsewhere);
    assert_rejected(
        country.central().import_members(&table(&[9])).await,
        &Rejection::UnknownStation { station: "9".to_owned() },
    );
    assert_eq!(country.issue(&Party::Territory(1)).requests().await.unwrap().len(), 1, "a region sees its districts");

    let party = Party::Organisation(country.trust.election().organisations[1].name.clone());
    let organisation = country.issue(&party);
    assert_rejected(organisation.board().await, &Rejection::AccessDenied);
    assert_rejected(organisation.sheets(None).await, &Rejection::AccessDenied);
    north.send_letter(&party, b"draft").await.unwrap();
    assert_eq!(north.take_letter().await.unwrap(), None);
    assert_eq!(organisation.take_letter().await.unwrap(), Some(b"draft".to_vec()));

    country.issue(&Party::Territory(2)).board().await.unwrap();
    assert_rejected(north.board().await, &Rejection::AccessDenied);
}

#[test]
fn table_is_read_in_common_formats_or_rejected_with_the_faulty_row() {
    let text = "\u{feff}Состав УИК;;;\r\n№ УИК;Ф.И.О.;Должность;Телефон\r\n\
                УИК № 7;Исаков  Данияр;член комиссии;\r\n;Беков Нурлан;зам. председателя;0700 000002\r\n\
                ;Асанова Айгүл;Төрайымы;+996 555 000001\r\n8;Осмонова Бермет;катчы;\r\n";
    let table = MemberTable::read(text.as_bytes()).unwrap();
    let seats: Vec<_> = table.members_of(7).iter().map(|member| (member.name.as_str(), member.role)).collect();
    assert_eq!(seats, [(NAMES[0], Role::Chair), (NAMES[1], Role::Deputy), (NAMES[2], Role::Member)]);
    assert_eq!(
        (table.members_of(7)[0].phone.as_str(), table.members_of(8)[0].role),
        ("+996 555 000001", Role::Secretary)
    );
    for (rows, expected) in [
        ("1,Асанова,chair\n1,Беков,chair", "row 3: station 1 already has a chair"),
        ("1,Асанова,member\n1,АСАНОВА,member", "row 3: station 1 already has a member with this name"),
        ("1,Асанова,резерв", "row 2: “резерв” is not a role"),
        ("1,,chair", "row 2: the name is missing"),
        ("первый,Асанова,chair", "row 2: “первый” is not a station number"),
    ] {
        let error = MemberTable::read(format!("station,name,role\n{rows}\n").as_bytes()).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[tokio::test]
async fn a_request_needs_a_majority_of_the_seats_and_nobody_is_appointed_or_enrolled_beyond_them() {
    use tamga_ledger::definition::StationLimits;
    let mut plan = Plan4::newest();
    plan.extra.station_limits = vec![StationLimits::new(0, 7, 1, 0), StationLimits::new(4, 2, 1, 0)];
    let mut country = Country::from_plan(plan).await;
    let too_few = country.computer(unit(1), 1).await;
    assert_rejected(country.enrol(&too_few).await, &Rejection::NoQuorum { quorum: 4 });

    let beyond = Rejection::BeyondSeats { station: station_code(4), seats: 2 };
    assert_rejected(country.central().import_members(&table(&[4])).await, &beyond);
    let current = country.central().appointments().await.unwrap();
    let code = station_code(4);
    let rows = format!("station,name,role\n{code},{},\n{code},{},\n{code},{},\n", NAMES[0], NAMES[1], NAMES[2]);
    let problems = MemberTable::import(&tamga_import::table::TableInput::new(rows), current.as_ref()).unwrap_err();
    assert!(
        matches!(&problems[..], [TableProblem::BeyondSeats { line: 4, station, seats: 2 }] if *station == code),
        "{problems:?}"
    );

    // An earlier release accepted this table.
    country.running.service.store.lock().import_members(table(&[4])).unwrap();
    let mut computer = country.computer(unit(4), 2).await;
    assert_rejected(country.connect(&computer).hello(unit(4), &computer.code).await, &beyond);
    assert_rejected(country.enrol(&computer).await, &beyond);
    let third = computer.members.pop().unwrap();
    country.enrol(&computer).await.unwrap();
    country.register(&computer).await;
    computer.members.push(third);
    computer.revision += 1;
    country.enrol(&computer).await.unwrap();
    let problems = country.review(&computer.form_code()).await.problems;
    assert_eq!(problems, [ApprovalProblem::BeyondSeats { line: 1, station: station_code(4) }]);
}
