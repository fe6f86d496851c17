//! Tests the monitor. It stays silent while all sources are honest, and raises an alarm with an evidence file
//! otherwise.

use crate::prelude::*;
use std::sync::Mutex;
use tamga_author::author::node_rotate_keys;
use tamga_device::{PromiseBook, SubmitOutcome};
use tamga_ledger::evidence::{EvidenceKind, VerifiedEvidence};
use tamga_ledger::history::History;
use tamga_ledger::kinds::NodeKeys;
use tamga_ledger::note::{Checkpoint, CosignerKey, KeyName, LogKey, UnverifiedCheckpoint};
use tamga_ledger::quorum::QuorumStatement;
use tamga_test_client::copy::decide;
use tamga_test_support::files::walk;
use tamga_verify::monitor::{Alarm, AlarmKind, AlarmQueue, Event, Monitor, MonitorError, MonitorOptions, Round};

/// The ways in which a test server can behave.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ServerBehaviour {
    Honest,
    Down,
    ForgesTiles,
    AltersEntries,
    /// Alters the first bundle and truncates the others, like an interrupted copy.
    BreaksOff,
    ForgesSignatures,
    LosesSignatures,
}

/// A server whose ledger and behaviour can change while the monitor watches.
#[derive(Clone)]
struct Server {
    name: &'static str,
    shows: Arc<Mutex<(Arc<StoreSource>, ServerBehaviour)>>,
}

impl Server {
    fn new(name: &'static str, world: &World) -> Self {
        Self { name, shows: Arc::new(Mutex::new((store(world), ServerBehaviour::Honest))) }
    }

    fn show(&self, world: &World) {
        self.shows.lock().unwrap().0 = store(world);
    }

    fn behave(&self, manner: ServerBehaviour) {
        self.shows.lock().unwrap().1 = manner;
    }
}

fn store(world: &World) -> Arc<StoreSource> {
    Arc::new(StoreSource::new(world, world.checkpoint(&ORGANISATIONS)))
}

impl Source for Server {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let (store, manner) = self.shows.lock().unwrap().clone();
        if manner == ServerBehaviour::Down {
            return Err(SourceError::Unreadable { place: self.name.to_owned(), what: "connection refused".to_owned() });
        }
        let found = store.fetch(resource)?;
        let FetchOutcome::Found(mut bytes) = found else { return Ok(found) };
        match (manner, resource) {
            (ServerBehaviour::ForgesTiles, Resource::Tile(Tree::Sha256, _)) => bytes[3] ^= 1,
            (ServerBehaviour::BreaksOff, Resource::Entries(path)) if path.index() > 0 => {
                bytes.truncate(bytes.len() / 2)
            }
            (ServerBehaviour::AltersEntries | ServerBehaviour::BreaksOff, Resource::Entries(_)) => {
                let last = bytes.len() - 1;
                bytes[last] ^= 1;
            }
            (ServerBehaviour::ForgesSignatures, Resource::Checkpoint) => {
                let at = bytes.len() - 20;
                bytes[at] = if bytes[at] == b'A' { b'B' } else { b'A' };
            }
            (ServerBehaviour::LosesSignatures, Resource::Checkpoint) => {
                bytes = String::from_utf8(bytes).unwrap().replace("cec-1 ", "cec-2 ").into_bytes();
            }
            _ => {}
        }
        Ok(FetchOutcome::Found(bytes))
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        self.name
    }
}

struct Watch {
    folder: TempDir,
    servers: Vec<Server>,
    options: MonitorOptions,
}

impl Watch {
    fn new(servers: &[&Server]) -> Self {
        let servers = servers.iter().map(|server| (*server).clone()).collect();
        Self { folder: tempfile::tempdir().unwrap(), servers, options: MonitorOptions::default() }
    }

    fn sources(&self) -> Vec<Box<dyn Source>> {
        self.servers.iter().map(|server| Box::new(server.clone()) as Box<dyn Source>).collect()
    }

    fn try_open(&self, world: &World) -> Result<Monitor, MonitorError> {
        let folder = self.folder.path().join("state");
        let election = world.scribe.election();
        let options = self.options.clone();
        Monitor::open(Arc::new(OsDisk), &folder, election, &self.sources(), options, world.time_ms)
    }

    /// Opens the monitor, as a restarted process would.
    fn open(&self, world: &World) -> Monitor {
        self.try_open(world).unwrap()
    }

    fn round(&self, monitor: &mut Monitor, now_ms: u64) -> Round {
        monitor.round(&self.sources(), now_ms).unwrap()
    }

    fn evidence(&self, world: &World) -> Vec<VerifiedEvidence> {
        walk(&self.folder.path().join("state/evidence")).iter().map(|path| verified(path, world)).collect()
    }
}

fn verified(path: &Path, world: &World) -> VerifiedEvidence {
    let file = Evidence::from_bytes(&std::fs::read(path).unwrap()).unwrap();
    file.verify(&file.trust(world.scribe.election()).unwrap()).unwrap()
}

fn alarms(round: &Round) -> Vec<&Alarm> {
    round.events.iter().filter_map(Event::alarm).collect()
}

fn kinds(round: &Round) -> Vec<AlarmKind> {
    alarms(round).iter().map(|alarm| alarm.kind).collect()
}

/// A world with more than one bundle of entries.
fn world() -> World {
    let mut world = World::newest().opened();
    phase_filler(&mut world, 300);
    world
}

/// Returns a world with the same history so far, which then diverges.
fn forked(reports: u32) -> World {
    let mut world = world();
    world.time_ms += 7;
    phase_filler(&mut world, reports);
    world
}

#[test]
fn monitor_reports_only_checkpoints_while_all_servers_are_honest() {
    let mut world = world();
    let one = Server::new("one", &world);
    let other = Server::new("other", &world);
    let watch = Watch::new(&[&one, &other]);
    let mut monitor = watch.open(&world);
    for _ in 0..4 {
        phase_filler(&mut world, 11);
        one.show(&world);
        let first = watch.round(&mut monitor, world.time_ms);
        other.show(&world);
        let second = watch.round(&mut monitor, world.time_ms + 1_000);
        assert_eq!((kinds(&first), kinds(&second)), (vec![], vec![]), "{first:?} {second:?}");
        assert!(matches!(first.events.as_slice(), [Event::Checkpoint { .. }]), "{first:?}");
        assert_eq!((second.size, second.followed), (world.leaves.len() as u64, world.leaves.len() as u64));
        assert_eq!(second.organisations.len(), 3);
        // The monitor resumes where it was, whenever it is killed.
        monitor = watch.open(&world);
        assert_eq!(monitor.size(), world.leaves.len() as u64);
    }
    assert!(watch.evidence(&world).is_empty());
}

/// The checkpoint of the state, cosigned with these keys and signed as the log.
fn cosigned(world: &World, cosigners: &[&CosignerKey]) -> String {
    let head = world.state.head();
    let checkpoint = Checkpoint { origin: world.trust.origin().clone(), size: head.size, roots: head.roots };
    let mut note = UnverifiedCheckpoint::new_unsigned(checkpoint).unwrap();
    for cosigner in cosigners {
        let signature = cosigner.cosign(note.note(), world.time_ms / 1_000).unwrap();
        note.add(signature).unwrap();
    }
    let signature = LogKey::new(world.trust.origin().clone(), key("cec/log")).unwrap().sign(note.note());
    note.add(signature).unwrap();
    note.note().to_string()
}

/// One organisation replaces its cosigner key and the policy names the new one, so the old policy is no longer
/// satisfied. The mirror that is polled first serves the new checkpoint, but not yet the decisions.
#[test]
fn key_change_raises_no_alarm() {
    let mut world = world();
    let mirror = Server::new("mirror", &world);
    let server = Server::new("one", &world);
    let watch = Watch::new(&[&mirror, &server]);
    let mut monitor = watch.open(&world);
    assert!(kinds(&watch.round(&mut monitor, world.time_ms)).is_empty());

    let cosigner = |name: &str, of: &str| CosignerKey::new(KeyName::new(name).unwrap(), key(of)).unwrap();
    let [cec, old, observers] = ORGANISATIONS.map(|name| {
        let number = ORGANISATIONS.iter().position(|one| *one == name).unwrap() + 1;
        cosigner(&format!("{name}-{number}"), &format!("{name}/cosigner"))
    });
    let new = cosigner("university-new", "university/another cosigner");
    let registered = world.trust.node(2).unwrap().keys.clone();
    let keys = NodeKeys {
        cosigner_name: "university-new".to_owned(),
        cosigner_key: public_key(&key("university/another cosigner")),
        ..registered
    };
    let rotated = decide(&mut world, 1, &node_rotate_keys(keys, RotationReason::Routine));
    let policy = world.trust.policy().to_string();
    let policy: String =
        policy.lines().filter(|line| !line.starts_with("log ")).map(|line| format!("{line}\n")).collect();
    let policy = policy.replace(&old.verifier_key().to_string(), "KEY").replace("university-2", "university-new");
    let policy = policy.replace("KEY", &new.verifier_key().to_string());
    let changed = decide(&mut world, 2, &Governance::PolicyEpoch { number: 1, policy });
    let joint = StoreSource::new(&world, cosigned(&world, &[&cec, &old, &new, &observers]));
    let history = History { steps: vec![joint.receipt(rotated), joint.receipt(changed)] };
    for _ in 0..3 {
        phase_filler(&mut world, 5);
        for (server, history) in [(&mirror, None), (&server, Some(&history))] {
            let mut source = StoreSource::new(&world, cosigned(&world, &[&cec, &new, &observers]));
            source.history = history.cloned();
            server.shows.lock().unwrap().0 = Arc::new(source);
        }
        let round = watch.round(&mut monitor, world.time_ms);
        assert!(kinds(&round).is_empty(), "{round:?}");
        assert_eq!((round.followed, round.organisations.len()), (world.leaves.len() as u64, 3));
    }
}

#[test]
fn split_view_at_one_size_produces_evidence_against_all_who_signed_both() {
    let mut honest = world();
    let lie = forked(20);
    phase_filler(&mut honest, 20);
    assert_eq!(honest.leaves.len(), lie.leaves.len());
    let one = Server::new("one", &honest);
    let other = Server::new("other", &lie);
    let watch = Watch::new(&[&one, &other]);
    let mut monitor = watch.open(&honest);
    let round = watch.round(&mut monitor, honest.time_ms);
    assert_eq!(kinds(&round), [AlarmKind::SplitView], "{round:?}");
    assert!(round.has_lie());
    let evidence = watch.evidence(&honest);
    assert_eq!(evidence.len(), 1);
    assert_eq!(evidence[0].kind(), EvidenceKind::OtherRoots);
    // Three cosigners and the log key.
    assert_eq!(evidence[0].convicted().len(), 4);
    // The alarm is reported only once.
    assert!(kinds(&watch.round(&mut monitor, honest.time_ms)).is_empty());
}

#[test]
fn a_history_rewritten_while_the_monitor_was_down_is_found_by_its_durable_checkpoint() {
    let before = world();
    let server = Server::new("one", &before);
    let watch = Watch::new(&[&server]);
    let size = watch.round(&mut watch.open(&before), before.time_ms).size;
    // The server was restored from a backup and then diverged, so entries below the size already seen differ.
    let mut rewritten = World::newest();
    rewritten.seal_roll();
    rewritten.open_all();
    rewritten.time_ms += 3;
    phase_filler(&mut rewritten, 340);
    server.show(&rewritten);
    let mut monitor = watch.open(&before);
    let round = watch.round(&mut monitor, rewritten.time_ms);
    assert_eq!(kinds(&round), [AlarmKind::SplitView], "{round:?}");
    assert_eq!(round.size, size, "the lie is not taken over");
    let evidence = watch.evidence(&before);
    assert_eq!((evidence.len(), evidence[0].kind()), (1, EvidenceKind::OtherHistory));
    assert_eq!(evidence[0].convicted().len(), 4);
}

#[test]
fn a_smaller_fork_shown_by_another_server_is_found_with_the_tiles_of_the_first() {
    let mut honest = world();
    let lie = forked(5);
    phase_filler(&mut honest, 60);
    let one = Server::new("one", &honest);
    let other = Server::new("other", &lie);
    let watch = Watch::new(&[&one, &other]);
    let mut monitor = watch.open(&honest);
    let round = watch.round(&mut monitor, honest.time_ms);
    assert_eq!(kinds(&round), [AlarmKind::SplitView], "{round:?}");
    assert_eq!(watch.evidence(&honest)[0].kind(), EvidenceKind::OtherHistory);
}

#[test]
fn replayed_checkpoint_raises_a_regression_alarm() {
    let old = world();
    let mut new = world();
    phase_filler(&mut new, 30);
    let server = Server::new("one", &new);
    let watch = Watch::new(&[&server]);
    watch.round(&mut watch.open(&new), new.time_ms);
    server.show(&old);
    let round = watch.round(&mut watch.open(&new), new.time_ms);
    assert_eq!(kinds(&round), [AlarmKind::Regress], "{round:?}");
    assert!(!round.has_lie(), "what it shows is old and true: several servers may answer under one address");
    assert_eq!(round.size, new.leaves.len() as u64);
}

#[test]
fn two_drafts_with_one_sequence_number_raise_no_alarm() {
    let mut world = world();
    // Somebody else of the same commission drafts from the same published state.
    let other = RecordBuilder::new(*world.scribe.election(), Arc::new(SeededEntropy::new(9)));
    let [chair, secretary] = World::members(1);
    let draft = other.phase(&[&chair, &secretary], unit(1), &phase(Phase::Balance)).unwrap();
    world.refuse(draft, Refusal::SequenceUsed);
    let server = Server::new("one", &world);
    let watch = Watch::new(&[&server]);
    let round = watch.round(&mut watch.open(&world), world.time_ms);
    assert_eq!((kinds(&round), round.followed), (vec![], world.leaves.len() as u64), "{round:?}");
    assert!(watch.evidence(&world).is_empty());
}

#[test]
fn false_tiles_entries_and_signatures_raise_alarms_but_produce_no_evidence() {
    let mut world = world();
    let server = Server::new("one", &world);
    let watch = Watch::new(&[&server]);
    let mut monitor = watch.open(&world);
    watch.round(&mut monitor, world.time_ms);
    let before = monitor.size();
    phase_filler(&mut world, 30);
    server.show(&world);
    for (manner, kind, size) in [
        (ServerBehaviour::Down, AlarmKind::Unreachable, before),
        (ServerBehaviour::LosesSignatures, AlarmKind::Unreachable, before),
        (ServerBehaviour::ForgesSignatures, AlarmKind::Invalid, before),
        (ServerBehaviour::ForgesTiles, AlarmKind::FalseFiles, before),
        // The checkpoint is valid, but the served entries do not match it.
        (ServerBehaviour::AltersEntries, AlarmKind::FalseFiles, before + 30),
    ] {
        server.behave(manner);
        let round = watch.round(&mut monitor, world.time_ms);
        assert_eq!((kinds(&round), round.size), (vec![kind], size), "{manner:?} {round:?}");
        assert!(kinds(&watch.round(&mut monitor, world.time_ms)).is_empty(), "told once");
        if manner != ServerBehaviour::AltersEntries {
            server.behave(ServerBehaviour::Honest);
            let mut fresh = watch.servers[0].clone();
            fresh.shows = Arc::new(Mutex::new((store(&self::world()), ServerBehaviour::Honest)));
            let sources: Vec<Box<dyn Source>> = vec![Box::new(fresh)];
            let over = monitor.round(&sources, world.time_ms).unwrap();
            assert!(over.events.iter().any(|event| matches!(event, Event::Over { .. })), "{over:?}");
        }
    }
    server.behave(ServerBehaviour::Honest);
    let round = watch.round(&mut monitor, world.time_ms);
    assert_eq!((round.followed, kinds(&round)), (before + 30, vec![]));
    assert!(watch.evidence(&world).is_empty());
}

/// One server must not be blamed for false entries that another began to serve. Nor may the dishonest server stop the
/// monitor from auditing.
#[test]
fn interrupted_copy_blames_no_server_and_the_audit_continues_on_another() {
    let world = world();
    let half = Server::new("half", &world);
    let whole = Server::new("whole", &world);
    half.behave(ServerBehaviour::BreaksOff);
    let watch = Watch::new(&[&half, &whole]);
    let mut monitor = watch.open(&world);
    let rounds: Vec<Round> = (0..4).map(|_| watch.round(&mut monitor, world.time_ms)).collect();
    let output: Vec<AlarmKind> = rounds.iter().flat_map(kinds).collect();
    assert_eq!(output, [AlarmKind::Unreachable], "{rounds:?}");
    assert_eq!(monitor.followed(), world.leaves.len() as u64);
}

#[test]
fn entries_unreadable_during_a_promise_check_are_not_reported_as_false() {
    let world = world();
    let server = Server::new("one", &world);
    let mut watch = Watch::new(&[&server]);
    let folder = watch.folder.path().join("promises");
    std::fs::create_dir_all(&folder).unwrap();
    let election = *world.scribe.election();
    let deadline_ms = world.time_ms - 60_000;
    let promise = Promise { election, record: RecordId([2; 32]), node: 2, deadline_ms, judged: None };
    std::fs::write(folder.join("broken"), promise.sign(&key("university/promise"))).unwrap();
    (watch.options.promises, watch.options.follow) = (Some(folder), false);
    let mut monitor = watch.open(&world);
    server.behave(ServerBehaviour::BreaksOff);
    let round = watch.round(&mut monitor, world.time_ms);
    assert_eq!((kinds(&round), round.has_lie()), (vec![AlarmKind::Unreachable], false), "{round:?}");
    server.behave(ServerBehaviour::Honest);
    assert_eq!(kinds(&watch.round(&mut monitor, world.time_ms)), [AlarmKind::BrokenPromise]);
}

#[test]
fn persistent_stalls_lag_and_clock_skew_raise_alarms() {
    let mut world = world();
    let one = Server::new("one", &world);
    let other = Server::new("other", &world);
    let mut watch = Watch::new(&[&one, &other]);
    let outsider = CosignerKey::new(KeyName::new("outside").unwrap(), key("outside")).unwrap();
    let policy = format!("witness outside {}\nquorum outside\n", outsider.verifier_key());
    watch.options.policy = Some(policy.parse().unwrap());
    let mut monitor = watch.open(&world);
    let start_ms = world.time_ms;
    assert!(kinds(&watch.round(&mut monitor, start_ms)).is_empty());
    phase_filler(&mut world, 1);
    one.show(&world);
    assert!(kinds(&watch.round(&mut monitor, start_ms)).is_empty());
    let round = watch.round(&mut monitor, start_ms + 700_000);
    assert_eq!(kinds(&round), [AlarmKind::Behind, AlarmKind::Stall, AlarmKind::MissingCosigner], "{round:?}");
    assert!(!round.has_lie());
    // The monitor's clock is far behind the cosigners' clocks.
    let round = watch.round(&mut monitor, start_ms - 500_000);
    assert!(kinds(&round).contains(&AlarmKind::StaleTime), "{round:?}");
}

/// Changes what two servers show, so that the monitor raises an alarm. Some alarms only need time to pass.
fn cause_alarm(kind: AlarmKind, world: &mut World, [one, other]: [&Server; 2]) {
    match kind {
        AlarmKind::Stall | AlarmKind::MissingCosigner | AlarmKind::StaleTime => {}
        AlarmKind::SplitView => other.show(&forked(3)),
        AlarmKind::Regress => other.show(&self::world()),
        AlarmKind::Invalid => other.behave(ServerBehaviour::ForgesSignatures),
        AlarmKind::Unreachable => other.behave(ServerBehaviour::Down),
        AlarmKind::Behind | AlarmKind::FalseFiles => {
            phase_filler(world, 1);
            one.show(world);
            if kind == AlarmKind::FalseFiles {
                one.behave(ServerBehaviour::ForgesTiles);
            }
        }
        AlarmKind::BrokenPromise
        | AlarmKind::Finding
        | AlarmKind::Contradiction
        | AlarmKind::Replaced
        | AlarmKind::NumberTwice => {
            unreachable!("{kind:?}")
        }
    }
}

/// Watches the cause of an alarm for twenty minutes. Returns the alarms for a recipient, and the evidence files.
fn watch_cause(kind: AlarmKind, is_restarted: bool) -> (Vec<(AlarmKind, String, u64)>, usize) {
    let mut world = world();
    phase_filler(&mut world, 3);
    let servers = [&Server::new("one", &world), &Server::new("other", &world)];
    let mut watch = Watch::new(&servers);
    if kind == AlarmKind::MissingCosigner {
        let outsider = CosignerKey::new(KeyName::new("outside").unwrap(), key("outside")).unwrap();
        let policy = format!("witness outside {}\nquorum outside\n", outsider.verifier_key());
        watch.options.policy = Some(policy.parse().unwrap());
    }
    let start_ms = world.time_ms - if kind == AlarmKind::StaleTime { 500_000 } else { 0 };
    let start = |watch: &mut Watch, world: &World| {
        let queue = AlarmQueue::open(Arc::new(OsDisk), &watch.folder.path().join("state"), "webhook");
        watch.options.queues = vec![Arc::new(queue.unwrap())];
        watch.open(world)
    };
    let mut monitor = start(&mut watch, &world);
    watch.round(&mut monitor, start_ms);
    cause_alarm(kind, &mut world, servers);
    for minutes in [1, 2, 3, 12, 20] {
        if is_restarted {
            monitor = start(&mut watch, &world);
        }
        watch.round(&mut monitor, start_ms + minutes * 60_000);
    }
    let queued = watch.options.queues[0].waiting().into_iter();
    (queued.map(|alarm| (alarm.kind, alarm.about, alarm.at_ms - start_ms)).collect(), watch.evidence(&world).len())
}

#[test]
fn series_of_single_runs_sends_the_same_alarms_as_one_long_run() {
    use AlarmKind::{Behind, FalseFiles, Invalid, MissingCosigner, Regress, SplitView, StaleTime, Stall, Unreachable};
    for kind in [Stall, Behind, MissingCosigner, StaleTime, Regress, SplitView, Invalid, FalseFiles, Unreachable] {
        let long_run = watch_cause(kind, false);
        assert_eq!(long_run.0.iter().filter(|alarm| alarm.0 == kind).count(), 1, "{kind:?}: {long_run:?}");
        assert_eq!(watch_cause(kind, true), long_run, "{kind:?}");
    }
}

#[test]
fn link_is_reported_once_and_only_a_replacement_raises_an_alarm() {
    use tamga_ledger::succession::LinkKind;
    let mut world = World::newest();
    let server = Server::new("one", &world);
    let watch = Watch::new(&[&server]);
    let mut monitor = watch.open(&world);
    for (kind, is_new) in
        [(LinkKind::RepeatElection, true), (LinkKind::RepeatElection, false), (LinkKind::Correction, true)]
    {
        world.state_jointly(&kind.to_statement(&ElectionId([7; 32])).to_statement());
        server.show(&world);
        let round = watch.round(&mut monitor, world.time_ms);
        let links = round.events.iter().filter(|event| matches!(event, Event::Link { .. }));
        assert_eq!(links.count(), usize::from(is_new), "{round:?}");
        assert_eq!(kinds(&round), Vec::from_iter(world.state.is_replaced().then_some(AlarmKind::Replaced)));
    }
}

#[test]
fn second_answer_of_a_quorum_raises_one_alarm() {
    let mut world = World::newest();
    let server = Server::new("one", &world);
    let watch = Watch::new(&[&server]);
    let mut monitor = watch.open(&world);
    for (answer, expected) in [("yes", vec![]), ("no", vec![AlarmKind::Contradiction]), ("no", vec![])] {
        let statement = QuorumStatement { question: "test".to_owned(), answer: answer.to_owned(), subject: None };
        world.state_jointly(&statement.to_statement());
        server.show(&world);
        assert_eq!(kinds(&watch.round(&mut monitor, world.time_ms)), expected, "{answer}");
    }
}

#[test]
fn broken_promises_are_found_in_a_folder_and_kept_ones_are_not() {
    let mut world = world();
    let server = Server::new("one", &world);
    let mut watch = Watch::new(&[&server]);
    let folder = watch.folder.path().join("promises");
    std::fs::create_dir_all(&folder).unwrap();
    let keep = |name: &str, record, deadline_ms| {
        let promise = Promise { election: *world.scribe.election(), record, node: 2, deadline_ms, judged: None };
        std::fs::write(folder.join(name), promise.sign(&key("university/promise"))).unwrap();
    };
    let now_ms = world.time_ms;
    keep("kept", world.leaves[40].id, now_ms - 60_000);
    keep("not due", RecordId([1; 32]), now_ms + 60_000);
    keep("broken", RecordId([2; 32]), now_ms - 60_000);
    std::fs::write(folder.join("noise"), b"noise").unwrap();
    watch.options.promises = Some(folder.clone());
    let mut monitor = watch.open(&world);
    let round = watch.round(&mut monitor, now_ms);
    assert_eq!(kinds(&round), [AlarmKind::BrokenPromise], "{round:?}");
    assert!(alarms(&round)[0].text.contains("university") && alarms(&round)[0].about.ends_with("broken"));
    let evidence = watch.evidence(&world);
    assert_eq!((evidence.len(), evidence[0].kind()), (1, EvidenceKind::BrokenPromise));
    assert_eq!(evidence[0].convicted()[0].organisation.as_deref(), Some("university"));
    // The alarm is not repeated, even after a restart. The promise that was not yet due is found later.
    assert!(kinds(&watch.round(&mut watch.open(&world), now_ms)).is_empty());
    world.time_ms += 120_000;
    phase_filler(&mut world, 1);
    server.show(&world);
    let round = watch.round(&mut watch.open(&world), world.time_ms);
    assert_eq!(kinds(&round), [AlarmKind::BrokenPromise], "{round:?}");
}

#[test]
fn device_discards_kept_promises_and_writes_evidence_for_broken_ones() {
    let world = world();
    let server = Server::new("one", &world);
    let folder = tempfile::tempdir().unwrap();
    let book = PromiseBook::open(Arc::new(OsDisk), folder.path()).unwrap();
    let election = *world.scribe.election();
    let keep = |record, deadline_ms| {
        let promise = Promise { election, record, node: 3, deadline_ms, judged: None };
        let bytes = promise.sign(&key("observers/promise"));
        book.keep(&SubmitOutcome::Promised { promise, bytes });
    };
    keep(world.leaves[12].id, world.time_ms - 60_000);
    keep(RecordId([1; 32]), world.time_ms + 60_000);
    keep(RecordId([2; 32]), world.time_ms - 60_000);
    assert_eq!(book.take_fault(), None);
    let names = || {
        let files = std::fs::read_dir(folder.path()).unwrap();
        let mut names: Vec<String> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
        names.sort();
        names
    };
    // If a server cannot serve its checkpoint's entries, nobody is accused and no promise is forgotten.
    server.behave(ServerBehaviour::AltersEntries);
    assert!(book.check(&server, &election).is_err());
    let left = names();
    assert!(left.iter().any(|name| name.starts_with(&RecordId([2; 32]).to_string())), "{left:?}");
    assert!(left.iter().all(|name| name.ends_with(".promise")), "{left:?}");
    server.behave(ServerBehaviour::Honest);
    let broken = PromiseBook::open(Arc::new(OsDisk), folder.path()).unwrap().check(&server, &election).unwrap();
    assert_eq!((broken.len(), broken[0].record, broken[0].node), (1, RecordId([2; 32]), 3));
    assert_eq!(verified(&broken[0].file, &world).convicted()[0].organisation.as_deref(), Some("observers"));
    let first = format!("{}-3.promise", RecordId([1; 32]));
    let second = format!("{}-3.evidence", RecordId([2; 32]));
    assert_eq!(names(), [first, second]);
    assert!(book.check(&server, &election).unwrap().is_empty());
}

#[test]
fn monitor_refuses_to_start_with_a_corrupt_state_file() {
    let world = world();
    let server = Server::new("one", &world);
    let watch = Watch::new(&[&server]);
    watch.round(&mut watch.open(&world), world.time_ms);
    let path = watch.folder.path().join("state/state.json");
    let good = std::fs::read_to_string(&path).unwrap();
    for bad in [good.replace("cec-1", "cec-2"), good[..good.len() / 2].to_owned(), String::new()] {
        std::fs::write(&path, bad).unwrap();
        assert!(matches!(watch.try_open(&world), Err(MonitorError::State { .. })));
    }
    std::fs::write(&path, good).unwrap();
    assert!(watch.try_open(&world).is_ok());
}
