use super::board::{StationProblem, rank_stations};
use super::proposal::{Objection, review};
use super::queue::{QueueError, QueueItem};
use super::*;
use crate::service::{Board, Contact, DayStage, EnrolmentState, Heartbeat, StationStatus};
use std::collections::BTreeMap;
use std::path::Path;
use tamga_author::author::{Draft, DraftSet, RecordBuilder};
use tamga_ledger::definition::StationLimits;
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::{
    ActEffect, Counters, HolderClass, Issuer, KeyRegistration, KeyRevocation, Kind, LegalAct, Phase, RotationReason,
    Stage,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_ledger::verdict::Refusal;
use tamga_platform::blocking::Inline;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_test_election::planned::{Plan4, legal_act, member_kinds, members, protocol_4};
use tamga_test_election::{World, key, public, record_key, unit};
use tamga_verify::source::DirectorySource;
use tamga_words::Language;
use tamga_workflows::record::ruin::Ruin;

pub(super) fn open_console(folder: &Path, world: &World) -> io::Result<Arc<Console>> {
    open_console_on(Arc::new(OsDisk), folder, world)
}

pub(super) fn open_console_on(disk: Arc<dyn Disk>, folder: &Path, world: &World) -> io::Result<Arc<Console>> {
    let console = Console::open(ConsolePlan {
        cache_key: Some([7; 32]),
        election: world.state.election_id(),
        source: Box::new(DirectorySource::new(Arc::new(OsDisk), folder)),
        connect: Box::new(|_| Err(Message::Text("no nodes".to_owned()))),
        service: None,
        keys: Vec::new(),
        folder: folder.to_owned(),
        disk,
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(Inline),
    })?;
    Arc::make_mut(&mut console.view.lock()).state = Arc::new(world.state.clone());
    Ok(console)
}

pub(super) fn draft_annulment(election: ElectionId, signers: &[PublicKey]) -> Draft {
    let act = legal_act("1", Issuer::Court, ActEffect::Annul);
    RecordBuilder::new(election, Arc::new(OsEntropy)).legal_act(signers, Scope::Station(1), &act).unwrap()
}

/// Returns a queue item that needs the signatures of all `signers` but has only the first one's.
pub(super) fn signed_item(world: &World, signers: &[ed25519_dalek::SigningKey]) -> QueueItem {
    let election = world.state.election_id();
    let draft = draft_annulment(election, &signers.iter().map(public).collect::<Vec<_>>());
    let draft = draft.with_sequence(world.state.next_number(&public(&signers[0]).id()).unwrap_or(1)).unwrap();
    let mut item = QueueItem::new(DraftSet::new(vec![draft]).unwrap(), &election, 0).unwrap();
    item.add_signatures(item.set.sign_with(&signers[0]).unwrap()).unwrap();
    item
}

#[test]
fn signatures_survive_a_restart_and_only_valid_ones_are_kept() {
    let world = World::defined_4(&Plan4::newest());
    let election = world.state.election_id();
    let folder = tempfile::tempdir().unwrap();
    let console = open_console(folder.path(), &world).unwrap();
    assert!(open_console(folder.path(), &world).is_err(), "two consoles share a folder");
    let add = |bytes: &[u8]| console.queue.lock().add_file(bytes, &election, 0);
    let signers = [1, 2, 3].map(|number| public(&record_key(number)));
    let draft = draft_annulment(election, &signers);
    let id = add(draft.bytes()).unwrap();

    let share = draft.share(&record_key(2)).unwrap();
    assert_eq!(add(&serde_json::to_vec(&share).unwrap()).unwrap(), id);
    let of_other_draft = draft_annulment(election, &signers).share(&record_key(1)).unwrap();
    let in_other_name = tamga_author::author::Share { key: signers[2], ..share };
    for wrong in [of_other_draft, in_other_name] {
        assert!(matches!(add(&serde_json::to_vec(&wrong).unwrap()), Err(QueueError::SignatureInvalid)));
    }
    assert!(matches!(add(b"[]"), Err(QueueError::SignatureInvalid)));
    assert!(matches!(add(&draft.bytes()[1..]), Err(QueueError::UnknownFile)));
    assert!(matches!(add(draft_annulment(ElectionId([7; 32]), &signers).bytes()), Err(QueueError::OtherElection)));
    let builder = RecordBuilder::new(election, Arc::new(OsEntropy));
    let protocol = builder.draft(Scope::Unit(unit(1)), &signers, &protocol_4(1, &[3, 0, 0, 0, 0], &[])).unwrap();
    assert!(matches!(add(protocol.bytes()), Err(QueueError::UnsupportedKind)));

    drop(console);
    let items = open_console(folder.path(), &world).unwrap().queue.lock().items();
    assert_eq!(items.iter().map(|item| item.id).collect::<Vec<Digest>>(), [id]);
    assert_eq!(items[0].signatures.keys().copied().collect::<Vec<_>>(), [signers[1].id()]);
}

#[test]
fn damaged_drafts_are_set_aside_but_another_elections_queue_is_refused() {
    use tamga_web::admin::MonitoredService as _;
    let world = World::defined_4(&Plan4::newest());
    let election = world.state.election_id();
    let folder = tempfile::tempdir().unwrap();
    let console = open_console(folder.path(), &world).unwrap();
    let [intact, truncated, flipped] = [(); 3].map(|()| {
        let draft = draft_annulment(election, &[public(&record_key(1))]);
        console.queue.lock().add_file(draft.bytes(), &election, 0).unwrap()
    });
    drop(console);
    let path = |id: Digest| folder.path().join(format!("queue/{id}.item"));
    std::fs::write(path(truncated), b"tamga queu").unwrap();
    let mut bytes = std::fs::read(path(flipped)).unwrap();
    let offset = bytes.windows(32).position(|window| window == election.0).unwrap();
    bytes[offset] ^= 1;
    std::fs::write(path(flipped), bytes).unwrap();

    let console = open_console(folder.path(), &world).unwrap();
    assert_eq!(console.queue.lock().items().iter().map(|item| item.id).collect::<Vec<_>>(), [intact]);
    assert_eq!(console.take_warnings().len(), 2);
    let metrics = console.render_metrics();
    assert!(metrics.contains("\ntamga_service_damaged_files 2\n"), "{metrics}");
    assert!(metrics.contains("\ntamga_console_open_items 1\n"), "{metrics}");
    assert_eq!(std::fs::read(path(truncated).with_extension("item.damaged")).unwrap(), b"tamga queu");
    drop(console);
    assert!(open_console(folder.path(), &world).unwrap().take_warnings().is_empty());

    let other = World::defined_4(&Plan4 { mobile_boxes: vec![1], ..Plan4::newest() });
    assert!(open_console(folder.path(), &other).is_err());
    assert!(path(intact).exists());
}

#[test]
fn the_service_cannot_put_a_record_in_the_queue_or_bring_back_a_discarded_one() {
    let world = World::defined_4(&Plan4::newest());
    let folder = tempfile::tempdir().unwrap();
    let console = open_console(folder.path(), &world).unwrap();
    let genuine = signed_item(&world, &[record_key(1), record_key(2)]);
    let unsigned = QueueItem { signatures: BTreeMap::new(), ..genuine.clone() };
    let by_stranger = signed_item(&world, &[key(999_999), record_key(2)]);
    let mut forged = genuine.to_bytes();
    *forged.last_mut().unwrap() ^= 1;
    for letter in [unsigned.to_bytes(), by_stranger.to_bytes(), forged, Vec::new()] {
        courier::receive(&console, &letter);
    }
    assert!(console.queue.lock().items().is_empty());

    courier::receive(&console, &QueueItem { is_discarded: true, ..genuine.clone() }.to_bytes());
    assert!(console.queue.lock().get(&genuine.id).unwrap().is_open(&world.state));
    console.queue.lock().set_discarded(&genuine.id, true).unwrap();
    courier::receive(&console, &genuine.to_bytes());
    assert!(!console.queue.lock().get(&genuine.id).unwrap().is_open(&world.state));
}

#[test]
fn one_signer_cannot_crowd_the_others_out_of_the_queue() {
    let world = World::defined_4(&Plan4::newest());
    let folder = tempfile::tempdir().unwrap();
    let console = open_console(folder.path(), &world).unwrap();
    let is_received_from = |organisation| {
        let item = signed_item(&world, &[record_key(organisation), record_key(1)]);
        courier::receive(&console, &item.to_bytes());
        console.queue.lock().get(&item.id).is_some()
    };
    assert!((0..courier::SIGNER_ITEMS_MAX).all(|_| is_received_from(2)));
    assert!(!is_received_from(2));
    assert!(is_received_from(3));
}

#[test]
fn a_mobile_box_alone_does_not_enrol_its_station() {
    let mut plan = Plan4::newest();
    plan.mobile_boxes = vec![1];
    let mut world = World::defined_4(&plan);
    let mut register = |scope, first: u32| {
        let grants = vec![
            world.grant(&key(first), HolderClass::Device, scope, &[Kind::Identification]),
            world.grant(&key(first + 1), HolderClass::Member, scope, &[Kind::StationPhase]),
            world.grant(&key(first + 2), HolderClass::Member, scope, &[Kind::StationPhase]),
        ];
        assert!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
        board::enrolled_stations(&world.state).contains(&1)
    };
    assert!(!register(Scope::Unit(UnitId { station: 1, unit: 2 }), 900_010));
    assert!(register(Scope::Unit(unit(1)), 900_020));
}

#[test]
fn repeated_or_wrongly_signed_act_fails_the_review() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    let review_by = |world: &World, organisation: u32| {
        let key = public(&record_key(organisation));
        let number = world.state.next_number(&key.id()).unwrap();
        let draft = draft_annulment(world.state.election_id(), &[key]).with_sequence(number).unwrap();
        review(&world.state, &draft, world.time_ms)
    };
    assert_eq!(review_by(&world, 1), Ok(Vec::new()));
    assert!(matches!(review_by(&world, 2), Err(Objection::Refused(refusal)) if refusal != Refusal::SequenceUsed));
    let act = legal_act("1", Issuer::Court, ActEffect::Annul);
    assert!(world.by_organisations(&[1], Scope::Station(1), &act).is_accepted());
    assert_eq!(review_by(&world, 1), Err(Objection::RepeatedAct));
}

fn problems(world: &World, live: Option<&Board>) -> Vec<(u32, Vec<StationProblem>)> {
    let rows = rank_stations(&world.state, &BTreeMap::new(), None, &[], live, world.time_ms);
    rows.into_iter().map(|row| (row.station.number, row.problems.into_iter().collect())).collect()
}

#[test]
fn the_board_lists_the_worst_stations_first() {
    use StationProblem::*;
    let plan = Plan4::newest();
    assert!(problems(&World::defined_4(&plan), None).iter().all(|(_, problems)| problems == &[NotEnrolled]));

    let mut world = World::open_4(&plan, &[1, 2, 3]);
    assert!(world.report(unit(2), Phase::OfflineStart, Counters::default()).is_accepted());
    assert_eq!(problems(&world, None), [(4, vec![NotOpened]), (2, vec![Offline]), (1, vec![]), (3, vec![])]);

    let heartbeat = Heartbeat { stage: DayStage::Open, is_offline: false, not_sent: 0, has_voter_list: true };
    let status = |station, at_ms| StationStatus {
        station,
        state: EnrolmentState::Enrolled,
        waiting_requests: 0,
        chair: None,
        contact: Some(Contact { at_ms, heartbeat }),
    };
    // The service's clock differs from the ledger's, and only the service's dates the heartbeats.
    let live = Board { now_ms: 600_000, stations: vec![status(1, 590_000), status(3, 400_000)] };
    let expected = [(4, vec![NotOpened]), (3, vec![NoContact]), (2, vec![Offline]), (1, vec![])];
    assert_eq!(problems(&world, Some(&live)), expected);

    world.admit(1, 1, 0..3);
    world.close_4(1, [3, 0]);
    let evening =
        [(4, vec![NotOpened]), (2, vec![Offline, NotClosed]), (3, vec![NotClosed]), (1, vec![ProtocolMissing])];
    assert_eq!(problems(&world, None), evening);
    let annulment = legal_act("1", Issuer::Court, ActEffect::Annul);
    assert!(world.by_organisations(&[1], Scope::Station(4), &annulment).is_accepted());
    assert_eq!(problems(&world, None).last(), Some(&(4, vec![])));
}

#[test]
fn each_step_says_what_blocks_it() {
    let blockers = |world: &World, id: &str| {
        let mut steps = list_steps_at(&world.state, world.time_ms).into_iter();
        steps.find(|step| step.id == id).map(|step| (step.is_done, step.blockers.join("\n"))).unwrap()
    };
    let plan = Plan4::newest();
    let world = World::defined_4(&plan);
    assert_eq!(blockers(&world, "definition"), (true, String::new()));
    assert_eq!(
        blockers(&world, "enrolment"),
        (false, "stations that are not enrolled: North/2, North/4, South/2, South/1".to_owned())
    );
    assert!(blockers(&world, "seal-roll").1.contains("holders"));

    let mut world = World::open_4(&plan, &[1]);
    assert!(blockers(&world, "enrolment").0 && blockers(&world, "seal-roll").0);
    assert!(blockers(&world, "seal-voting").1.contains("units that are not closed: North/2"));
    assert!(blockers(&world, "protocols").1.ends_with("North/2, North/4, South/2, South/1"));
    assert_eq!(blockers(&world, "cases"), (false, String::new()));
    world.close_4(1, [0, 0]);
    world.time_ms = world.time_ms.max(tamga_test_election::EMBARGO_MS);
    world.publish_admissions();
    assert_eq!(blockers(&world, "seal-voting"), (false, String::new()));
    assert!(!blockers(&world, "seal-results").1.is_empty());
}

#[test]
fn the_step_that_is_due_comes_first_and_finished_ones_last() {
    let world = World::open_4(&Plan4::newest(), &[1]);
    let steps = list_steps_at(&world.state, world.time_ms);
    let groups = steps::group_steps(&steps);
    let firsts: Vec<_> = groups.iter().map(|(group, members)| (group.title(Language::En), members[0].1.id)).collect();
    let optional = ("Optional or skipped", "territorial-keys");
    assert_eq!(firsts, [("Due now", "opening"), optional, ("Later", "closing"), ("Done", "founding")]);
}

#[test]
fn the_paper_audit_and_appeals_come_before_the_results_seal() {
    let world = World::defined_4(&Plan4::newest());
    let ids: Vec<&str> = list_steps_at(&world.state, 0).iter().map(|step| step.id).collect();
    assert!(ids.ends_with(&["paper-audit", "appeals", "seal-results", "seal-archive"]), "{ids:?}");
}

/// Returns a plan in which every station has this many seats. The test stations have two members.
pub(super) fn plan_with_seats(seats: u32) -> Plan4 {
    let mut plan = Plan4::newest();
    plan.extra.station_limits = vec![StationLimits::new(0, seats, 1, 0)];
    plan
}

#[test]
fn the_board_counts_only_seated_members_and_shows_surplus_keys() {
    use StationProblem::*;
    assert!(board::enrolled_stations(&World::enrolled_4(&plan_with_seats(5)).state).is_empty());

    let mut world = World::open_4(&plan_with_seats(2), &[1, 2, 3, 4]);
    assert!(problems(&world, None).iter().all(|(_, problems)| problems.is_empty()));
    let grants = vec![world.grant(&key(900_001), HolderClass::Member, Scope::Station(1), &member_kinds())];
    assert!(world.by_organisations(&[1, 2], Scope::Election, &KeyRegistration { grants }).is_accepted());
    assert_eq!(problems(&world, None)[0], (1, vec![SurplusKeys]));
    let revocation = KeyRevocation { keys: vec![public(&members(1)[0]).id()], reason: RotationReason::Routine.code() };
    assert!(world.by_organisations(&[1], Scope::Election, &revocation).is_accepted());
    assert_eq!(problems(&world, None)[0], (1, vec![NoMajority, SurplusKeys]));
}

#[test]
fn archive_seal_that_nodes_would_refuse_fails_the_review() {
    let mut world = World::open_4(&Plan4::newest(), &[]);
    assert!(world.seal_voting_4().is_accepted() && world.seal_by(&[1, 2], Stage::Results).is_accepted());
    let act = LegalAct { effective_ms: world.time_ms + 60_000, ..legal_act("1", Issuer::Central, ActEffect::Annul) };
    assert!(world.by_organisations(&[1], Scope::Station(1), &act).is_accepted());
    let signers = [1, 2].map(|number| public(&record_key(number)));
    let builder = RecordBuilder::new(world.state.election_id(), Arc::new(OsEntropy));
    let draft = builder.draft(Scope::Election, &signers, &world.seal_of(Stage::Archive)).unwrap();
    let draft = draft.with_sequence(world.state.next_number(&signers[0].id()).unwrap()).unwrap();
    assert_eq!(review(&world.state, &draft, world.time_ms), Err(Objection::TurnedAway(Refusal::SealPremature)));
    // Nodes would now admit the seal, but the other stations have no count.
    assert_eq!(review(&world.state, &draft, act.effective_ms), Err(Objection::Ruin(Ruin::NoOutcome)));
}

/// Lists the steps as the console would at `now_ms`.
pub(super) fn list_steps_at(state: &State, now_ms: u64) -> Vec<steps::Step> {
    steps::list_steps(state, &Results::with_acts(state, state.legal_at(now_ms)), now_ms, Language::En)
}
