//! Tests how the services and a station's program follow a ledger's corrections.

use super::carry_over::{PASSPHRASE, StationProgram};
use super::*;
use tamga_enrolment::{AnswerFile, CORRECTION_PATH, CorrectionChain, Credentials, to_json};
use tamga_ledger::kinds::Election;
use tamga_ledger::succession::{LinkKind, Predecessor};
use tamga_platform::clock::ManualClock;
use tamga_test_election::NOON_MS;
use tamga_test_support::wait::until;

const OPENS_MS: u64 = NOON_MS + 500_000;

fn provisional_plan() -> Plan4 {
    let mut plan = Plan4::newest();
    plan.founding.opens_ms = OPENS_MS;
    plan
}

/// Has these organisations state that `successor` corrects the ledger. The commission is number 1.
fn state_link(old: &mut Country, successor: &ElectionId, organisations: &[u32]) {
    let statement = LinkKind::Correction.to_statement(successor).to_statement();
    for organisation in organisations {
        assert!(old.world.by_organisations(&[*organisation], Scope::Election, &statement).is_accepted());
    }
    old.publish();
}

/// Founds a correction, and completes the link to it.
async fn correct(old: &mut Country, plan: Plan4, with_registry: bool) -> Country {
    let correction = found_successor(old, LinkKind::Correction, plan, with_registry).await;
    state_link(old, &correction.election(), &[2, 3, 4, 1]);
    correction
}

/// Founds a successor that carries the keys of `old`, and starts its service. Only a service `with_registry` takes
/// stations over from a corrected ledger, and only one without can write an answer file, because no registry answers.
async fn found_successor(old: &Country, kind: LinkKind, mut plan: Plan4, with_registry: bool) -> Country {
    let registry = key(8_000);
    let mut carried = old.world.state.keys_to_carry(World::defined_4(&plan).state.definition());
    carried.keys.retain(|carried| carried.class != HolderClass::Registry);
    let kinds = vec![Kind::RollChunk as u16];
    carried.keys.push(CarriedKey::new(public(&registry), HolderClass::Registry, Scope::Election, kinds));
    carried.keys.sort_by_key(|carried| carried.key);
    plan.extra.carried_keys = Some(carried);
    let origin_prefix = format!("rehearsal.example/test/{}", Predecessor::new(kind, &old.election()));
    let genesis = sign_genesis(&Election { origin_prefix, ..plan.election() });
    let mut world = World::empty();
    assert!(world.submit(&genesis).is_accepted());
    assert!(plan.parts().iter().all(|part| world.by_organisations(&[1], Scope::Election, part).is_accepted()));
    let trust = Trust::from_submission(genesis, None).unwrap();
    let folder = tempfile::tempdir().unwrap();
    link_services(&OsDisk, old.folder.path(), folder.path()).unwrap();
    let running = start_service(&world, &trust, folder.path(), |plan| {
        let pin = RegistryPin::new(&plan.address, Digest([4; 32]), trust.election_id(), &registry).unwrap();
        plan.addresses.registries.extend(with_registry.then_some(pin));
    });
    let running = running.await;
    Country { world, trust, folder, running }
}

/// Starts the program in `folder`, and takes station 1 up to its key form.
async fn request_enrolment(country: &Country, folder: &Path) -> (StationProgram, PendingRequest) {
    let program = StationProgram::start(folder).await;
    program.create_keys(country).await;
    program.submit("send", "").await;
    let request = until("the request", async || country.central().requests().await.unwrap().pop().ok_or(())).await;
    (program, request)
}

/// Enrols station 1's computer, and switches it off.
async fn enrol_station(country: &mut Country) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let (program, pending) = request_enrolment(country, folder.path()).await;
    program.stop().await;
    let approval = country.review(&pending.form().form_code(&country.election()).to_string()).await;
    assert!(country.world.by_organisations(&[1, 2], Scope::Election, &approval.registrations[0]).is_accepted());
    country.publish();
    folder
}

async fn unlock(folder: &Path) -> StationProgram {
    let program = StationProgram::start(folder).await;
    program.submit("unlock", &format!("member=0&passphrase={PASSPHRASE}")).await;
    program
}

/// Waits until the first page has an element with this id, and returns the page.
async fn wait_for_element(program: &StationProgram, id: &str) -> String {
    program.pages.wait_for_page("/en", &format!("id=\"{id}\"")).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn station_that_was_switched_off_follows_two_corrections_with_one_passphrase() {
    let mut first = Country::from_plan(provisional_plan()).await;
    let folder = enrol_station(&mut first).await;
    let mut second = correct(&mut first, provisional_plan(), false).await;
    let third = correct(&mut second, provisional_plan(), true).await;
    assert!(third.central().sheets(None).await.unwrap().iter().all(|sheet| sheet.station != 1));

    let program = unlock(folder.path()).await;
    let page = wait_for_element(&program, "corrected").await;
    assert!(page.contains(&tamga_keys::grouped(&third.election().to_string())), "{page}");
    assert_eq!(third.status(1).await.state, EnrolmentState::Enrolled);
    assert!(third.central().requests().await.unwrap().is_empty(), "there is nothing to approve");
    assert_eq!(program.pages.get("/en/members").await.text().matches("Replace the key").count(), NAMES.len());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn answer_file_takes_a_station_without_a_connection_through_two_corrections() {
    let mut first = Country::from_plan(provisional_plan()).await;
    let folder = enrol_station(&mut first).await;
    let mut second = correct(&mut first, provisional_plan(), false).await;
    let third = correct(&mut second, provisional_plan(), false).await;
    assert_rejected(first.central().answer_file(1).await, &Rejection::Replaced);
    let answer = third.central().answer_file(1).await.unwrap();
    drop([first.running.stop, second.running.stop, third.running.stop]);

    let program = unlock(folder.path()).await;
    let mut forged = AnswerFile::from_bytes(&answer).unwrap();
    forged.corrections.proofs.iter_mut().for_each(|proof| drop(proof.receipts.pop()));
    for (file, status) in [(forged.to_bytes(), 200), (answer, 303)] {
        assert_eq!(program.pages.upload("/en/enrolment/answer", &[], &[("answer", &file)]).await.status, status);
    }
    let page = wait_for_element(&program, "corrected").await;
    assert!(page.contains(&tamga_keys::grouped(&third.trust.election_id().to_string())), "{page}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn station_joins_a_second_round_that_was_corrected_meanwhile() {
    let mut first = Country::from_plan(provisional_plan()).await;
    let folder = enrol_station(&mut first).await;
    let program = unlock(folder.path()).await;
    program.pages.wait_for_page("/en/members", "Replace the key").await;
    program.stop().await;
    let mut second = found_successor(&first, LinkKind::SecondRound, provisional_plan(), false).await;
    let third = correct(&mut second, provisional_plan(), false).await;

    let program = StationProgram::start(folder.path()).await;
    program.submit("next", "").await;
    program.submit("second-round", &format!("first-member=0&first-passphrase={PASSPHRASE}")).await;
    program.submit("keep-keys", &format!("member=0&passphrase={PASSPHRASE}")).await;
    assert_eq!(third.status(1).await.state, EnrolmentState::Enrolled);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn abolished_station_is_told() {
    let mut first = Country::from_plan(provisional_plan()).await;
    let folder = enrol_station(&mut first).await;
    let mut plan = provisional_plan();
    plan.founding.stations.remove(0);
    let _second = correct(&mut first, plan, true).await;
    wait_for_element(&unlock(folder.path()).await, "abolished").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn station_that_was_waiting_for_approval_creates_new_keys_without_a_new_sheet() {
    let mut first = Country::from_plan(provisional_plan()).await;
    let folder = tempfile::tempdir().unwrap();
    let (program, _) = request_enrolment(&first, folder.path()).await;
    let second = correct(&mut first, provisional_plan(), true).await;
    wait_for_element(&program, "new-keys").await;
    program.submit("correction", "").await;
    for index in 0..2 {
        program.submit("member", &format!("index={index}&passphrase={PASSPHRASE}&passphrase-again={PASSPHRASE}")).await;
    }
    program.submit("send", "").await;
    until("the new request", async || second.central().requests().await.unwrap().pop().ok_or(())).await;
}

#[tokio::test]
async fn unused_sheet_leads_to_the_correction_and_a_spent_one_does_not() {
    let mut first = Country::from_plan(provisional_plan()).await;
    let sheet = first.central().sheets(Some(1)).await.unwrap().remove(0);
    let enrolled = first.computer(unit(2), 1).await;
    first.enrol(&enrolled).await.unwrap();
    first.register(&enrolled).await;
    let second = correct(&mut first, provisional_plan(), true).await;

    let spent = to_json(&Credentials::from_sheet(unit(2), &enrolled.code));
    let answer = first.connect(&enrolled).call::<CorrectionChain>(CORRECTION_PATH, None, spent).await;
    assert_rejected(answer, &Rejection::CodeUsed);
    let folder = tempfile::tempdir().unwrap();
    let program = StationProgram::start(folder.path()).await;
    program.submit("start", &format!("station=1&address={}&code={}", sheet.address, sheet.code)).await;
    let page = wait_for_element(&program, "digest").await;
    assert!(page.contains(&tamga_keys::grouped(&second.election().to_string())), "{page}");
}

#[tokio::test]
async fn link_without_the_commission_or_after_the_opening_hour_moves_no_station() {
    let mut country = Country::from_plan(provisional_plan()).await;
    let computer = country.computer(unit(1), 1).await;
    country.enrol(&computer).await.unwrap();
    state_link(&mut country, &ElectionId([7; 32]), &[2, 3, 4]);
    assert!(matches!(country.poll(&computer, None).await, Ok(Progress::Waiting)));
    country.world.time_ms = OPENS_MS;
    state_link(&mut country, &ElectionId([7; 32]), &[1]);
    assert!(matches!(country.poll(&computer, None).await, Ok(Progress::Waiting)));
}

#[tokio::test]
async fn pause_stops_approvals_but_not_enrolled_stations_and_ends_at_the_opening_hour() {
    let clock = Arc::new(ManualClock::at(NOON_MS));
    let country = Country::from_plan(provisional_plan()).await;
    let mut country = country.restart_with(|plan| plan.clock = Arc::<ManualClock>::clone(&clock)).await;
    let enrolled = country.computer(unit(1), 1).await;
    let waiting = country.computer(unit(2), 2).await;
    for computer in [&enrolled, &waiting] {
        country.enrol(computer).await.unwrap();
    }
    country.register(&enrolled).await;

    set_paused(&OsDisk, country.folder.path(), true).unwrap();
    assert_rejected(country.central().requests().await, &Rejection::Paused);
    assert_rejected(country.poll(&waiting, None).await, &Rejection::Paused);
    assert_rejected(country.connect(&waiting).hello(unit(2), &waiting.code).await, &Rejection::Paused);
    assert!(matches!(country.poll(&enrolled, None).await, Ok(Progress::Registered(_))));
    for (now_ms, is_paused) in [(OPENS_MS, true), (NOON_MS, false)] {
        clock.set(now_ms);
        set_paused(&OsDisk, country.folder.path(), is_paused).unwrap();
        assert_eq!(country.central().requests().await.unwrap().len(), 1);
    }
}
