//! Tests the audit as people run it: the checkpoint archive, resuming an earlier run, and the text and HTML reports.

use crate::prelude::*;
use copy::{CheckpointArchive, MemoryCopy, large, publish, small};
use std::sync::Mutex;
use std::sync::atomic::AtomicU32;
use tamga_ledger::audit::{Check, Finding, NotProven, Report};
use tamga_ledger::testing::tally;
use tamga_ledger::tree::TreeSize;
use tamga_platform::disk::Disk;
use tamga_platform::failing_disk::{FailingDisk, Operation};
use tamga_verify::report::audit::{AuditPage, check_name, render_audit, sentence};
use tamga_verify::verify::{AuditCache, Follower, over_entries, rolls};
use tamga_verify::verify::{AuditOutcome, CertainView};

fn numbers(report: &Report) -> Vec<u16> {
    report.findings.iter().map(|finding| finding.number).collect()
}

#[test]
fn audit_verifies_every_archived_checkpoint() {
    let copy = large();
    let report = copy.audit().unwrap();
    let index = String::from_utf8(copy.files["checkpoints/index"].clone()).unwrap();
    let sizes: Vec<u64> = index.lines().map(|line| line.parse().unwrap()).collect();
    assert!(report.ok && sizes.len() == 9, "{:#?}", report.findings);
    assert_eq!((report.checkpoints_archived, report.checkpoints_confirmed), (9, 9));
    assert!(!report.not_proven.contains(&NotProven::Archive));
    for size in sizes {
        let file = format!("checkpoints/{size}");
        // A checkpoint is missing although the index lists it.
        let mut gone = copy.clone();
        gone.files.remove(&file);
        let report = gone.audit().unwrap();
        let found: Vec<_> = report.findings.iter().map(|finding| (finding.number, finding.leaf)).collect();
        assert_eq!(found, [(208, Some(size - 1))], "size {size}");
        // One cosignature is altered, and then one is removed. All three are required.
        let note = String::from_utf8(copy.files[&file].clone()).unwrap();
        let cosigned = note.lines().position(|line| line.starts_with("— cec-1 ")).unwrap();
        let altered = |change: &dyn Fn(&str) -> String| {
            let mut copy = copy.clone();
            let lines: String = note
                .lines()
                .enumerate()
                .map(|(at, line)| if at == cosigned { change(line) } else { format!("{line}\n") })
                .collect();
            copy.files.insert(file.clone(), lines.into_bytes());
            let report = copy.audit().unwrap();
            report.findings.iter().map(|finding| (finding.number, finding.leaf)).collect::<Vec<_>>()
        };
        let last = Some(size - 1);
        assert_eq!(altered(&|_| String::new()), [(208, last)], "size {size}");
        let other = |line: &str| format!("{}AAAAAAAA{}\n", &line[..line.len() - 20], &line[line.len() - 12..]);
        assert_eq!(altered(&other), [(201, last)], "size {size}");
    }
}

#[test]
fn audit_reports_a_missing_archive_and_detects_a_broken_index() {
    let mut copy = small();
    copy.files.retain(|name, _| !name.starts_with("checkpoints/"));
    let report = copy.audit().unwrap();
    assert!(report.ok && report.checkpoints_archived == 0 && report.not_proven.contains(&NotProven::Archive));
    for index in ["9\n8\n", "x\n", "1,2", "-1\n"] {
        copy.files.insert("checkpoints/index".to_owned(), index.as_bytes().to_vec());
        assert_eq!(numbers(&copy.audit().unwrap()), [208], "{index:?}");
    }
    // The index omits the latest checkpoint.
    copy.files.insert("checkpoints/index".to_owned(), Vec::new());
    assert_eq!(numbers(&copy.audit().unwrap()), [208]);
}

#[test]
fn audit_reports_an_archived_checkpoint_from_another_history() {
    let copy = small();
    // The same election, fully signed at the same size, but with different entries.
    let mut world = World::newest();
    phase_filler_before(&mut world);
    let mut published = CheckpointArchive::new();
    publish(&world, &mut published);
    let (size, note) = published.pop_first().unwrap();
    let mut other = copy.clone();
    other.files.insert(format!("checkpoints/{size}"), note.into_bytes());
    assert!(other.files["checkpoints/index"] == copy.files["checkpoints/index"], "{size} is a published size");
    let report = other.audit().unwrap();
    let found: Vec<_> = report.findings.iter().map(|finding| (finding.number, finding.leaf)).collect();
    assert_eq!(found, [(202, Some(size.get() - 1))]);
}

/// Adds one record, so that the ledger reaches the size of the sealed roll with a different root.
fn phase_filler_before(world: &mut World) {
    world.time_ms = tamga_test_client::OPENS_MS;
    let report = world.report(1, &phase(Phase::Balance));
    world.submit(report);
}

/// A source that fails at a chosen file and logs its requests.
pub(crate) struct InterruptedSource<'a> {
    copy: &'a MemoryCopy,
    breaks_at: String,
    asked: Mutex<Vec<String>>,
}

impl<'a> InterruptedSource<'a> {
    pub(crate) fn at(copy: &'a MemoryCopy, breaks_at: &str) -> Self {
        Self { copy, breaks_at: breaks_at.to_owned(), asked: Mutex::new(Vec::new()) }
    }

    pub(crate) fn bundles(&self) -> Vec<String> {
        self.asked.lock().unwrap().iter().filter(|name| name.contains("/entries/")).cloned().collect()
    }
}

impl Source for InterruptedSource<'_> {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let name = resource.to_string();
        if name == self.breaks_at {
            return Err(SourceError::Unreadable { place: name, what: "the line is dead".to_owned() });
        }
        self.asked.lock().unwrap().push(name);
        self.copy.fetch(resource)
    }

    fn find(&self, _: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        Ok(None)
    }

    fn name(&self) -> &str {
        "breaking"
    }
}

fn cache(disk: &Arc<dyn Disk>) -> AuditCache {
    AuditCache::new(Arc::clone(disk), Path::new("/memory")).saving_every(1)
}

fn audit_cached(source: &dyn Source, copy: &MemoryCopy, disk: &Arc<dyn Disk>) -> Result<AuditOutcome, VerifyError> {
    let opened = VerifiedSource::open(source, &copy.election)?;
    Follower::with_full_audit(copy.election, Some(cache(disk))).audit(&opened, |_, _| {})
}

/// Asserts that two reports have the same findings and figures, regardless of which run read what.
fn same(resumed: &Report, whole: &Report) {
    let stripped = |report: &Report| {
        let mut value = serde_json::to_value(report).unwrap();
        value.as_object_mut().unwrap().remove("entries_before");
        // A later run only reads the new part of the archive.
        value.as_object_mut().unwrap().remove("not_proven");
        value
    };
    assert_eq!(stripped(resumed), stripped(whole));
}

#[test]
fn interrupted_audit_resumes_where_it_stopped() {
    // The ledger is large enough for two chunks of bundles. Progress is saved after each.
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    world.open_polls();
    phase_filler(&mut world, 8_300);
    publish(&world, &mut published);
    let copy = MemoryCopy::new(&world, &published);
    let whole = copy.audit().unwrap();
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let broken = InterruptedSource::at(&copy, &copy.bundle_path("entries", 32));
    assert!(audit_cached(&broken, &copy, &disk).is_err());
    let healed = InterruptedSource::at(&copy, "");
    let done = audit_cached(&healed, &copy, &disk).unwrap();
    same(&done.report, &whole);
    assert_eq!(done.memory_unused, None);
    let resumed_at = done.report.entries_before;
    // The first chunk ends with the entry that fills 2 MiB, and the second is interrupted.
    let mut bytes = 0;
    let last = copy.items("entries").iter().position(|entry| {
        bytes += entry.len();
        bytes >= 2 << 20
    });
    assert_eq!(resumed_at, last.unwrap() as u64 + 1);
    let mut fetched = healed.bundles();
    fetched.sort();
    let unread: Vec<_> = (resumed_at / 256..=32).map(|index| copy.bundle_path("entries", index)).collect();
    assert_eq!(fetched, unread, "what was read before is not read again");
    assert!(done.report.not_proven.contains(&NotProven::EarlierRun));
}

#[test]
fn incremental_audit_reads_only_new_entries_and_gives_the_same_findings() {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut before = 0;
    let mut step = |world: &World, published: &mut CheckpointArchive| {
        publish(world, published);
        let copy = MemoryCopy::new(world, published);
        let done = audit_cached(&copy, &copy, &disk).unwrap();
        same(&done.report, &copy.audit().unwrap());
        assert!(done.report.ok && done.memory_unused.is_none(), "{:?}", done);
        assert_eq!(done.report.entries_before, before, "it begins where the last one ended");
        before = copy.size;
    };
    step(&world, &mut published);
    world.seal_roll();
    step(&world, &mut published);
    // There are no new entries, so none are read.
    step(&world, &mut published);
    world.open_all();
    phase_filler(&mut world, 300);
    step(&world, &mut published);
    world.vote_and_count();
    step(&world, &mut published);
    world.seal_results();
    step(&world, &mut published);
}

#[test]
fn query_at_an_earlier_ledger_size_also_resumes_from_the_audit_cache() {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    publish(&world, &mut published);
    let copy = MemoryCopy::new(&world, &published);
    let first = audit_cached(&copy, &copy, &disk).unwrap().report.entries;
    world.open_polls();
    publish(&world, &mut published);
    let copy = MemoryCopy::new(&world, &published);
    let opened = VerifiedSource::open(&copy, &copy.election).unwrap();
    // How many entries were not judged again.
    let asked = |size: u64| {
        let size = TreeSize::new(size).unwrap();
        let kept = AuditCache::new(Arc::clone(&disk), Path::new("/earlier"));
        let done = Follower::with_earlier_state(copy.election, size, Some((cache(&disk), kept)))
            .audit(&opened, |_, _| {})
            .unwrap();
        assert!(done.report.ok && done.memory_unused.is_none(), "{done:?}");
        let whole = Follower::with_earlier_state(copy.election, size, None).audit(&opened, |_, _| {}).unwrap();
        let printed = |audited: AuditOutcome| serde_json::to_value(results(&audited.earlier.unwrap())).unwrap();
        let entries = done.report.entries_before;
        assert_eq!(printed(done), printed(whole));
        entries
    };
    assert_eq!(asked(first + 1), first, "the last audit had not come so far");
    assert_eq!(asked(first + 1), copy.size, "the same question again");
    assert_eq!(asked(first), 0, "a state cannot be turned back");
    assert_eq!(asked(first), copy.size);

    disk.replace(Path::new("/earlier/audit"), b"{").unwrap();
    assert_eq!(asked(first), 0, "a damaged cache is not used");
    assert_eq!(disk.read(Path::new("/earlier/audit.damaged"), 100).unwrap(), b"{");
    assert_eq!(asked(first), copy.size, "the cache was rebuilt");
}

#[test]
fn ledger_that_does_not_extend_the_verified_one_is_a_split_view() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let mut first = World::newest();
    let mut second = World::newest();
    first.seal_roll();
    let copy = MemoryCopy::new(&first, &CheckpointArchive::new());
    assert!(audit_cached(&copy, &copy, &disk).unwrap().report.ok);
    phase_filler_before(&mut second);
    second.seal_roll();
    second.open_all();
    let copy = MemoryCopy::new(&second, &CheckpointArchive::new());
    assert!(copy.audit().unwrap().ok, "by itself it holds");
    let report = audit_cached(&copy, &copy, &disk).unwrap().report;
    assert!(numbers(&report).contains(&Check::SplitView.number()) && !report.ok, "{:#?}", report.findings);
    // The contradicting source does not replace what was verified.
    first.open_all();
    let copy = MemoryCopy::new(&first, &CheckpointArchive::new());
    let report = audit_cached(&copy, &copy, &disk).unwrap().report;
    assert!(report.ok && report.entries_before > 0, "{:#?}", report.findings);
}

#[test]
fn damaged_cache_never_accepts_another_history_or_refutes_the_true_one() {
    let mut first = World::newest();
    first.seal_roll();
    first.open_all();
    let honest = MemoryCopy::new(&first, &CheckpointArchive::new());
    let mut second = World::newest();
    phase_filler_before(&mut second);
    second.seal_roll();
    let smaller = MemoryCopy::new(&second, &CheckpointArchive::new());
    second.open_all();
    let larger = MemoryCopy::new(&second, &CheckpointArchive::new());
    assert!(smaller.size < honest.size && honest.size <= larger.size);
    for (name, positions) in [("checkpoint", 24), ("audit", 1), ("head-a", 1), ("journal", 1)] {
        let path = Path::new("/memory").join(name);
        for case in 0..2 * positions {
            let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
            assert!(audit_cached(&honest, &honest, &disk).unwrap().report.ok);
            let mut bytes = disk.read(&path, 1 << 30).unwrap();
            let at = case / 2 * bytes.len() / positions;
            if case % 2 == 0 {
                bytes.truncate(at);
            } else {
                bytes[at] ^= 1;
            }
            disk.replace(&path, &bytes).unwrap();
            for (copy, is_honest) in [(&smaller, false), (&larger, false), (&honest, true)] {
                assert_eq!(disk.read(&path, 1 << 30).unwrap(), bytes, "{name}, case {case}");
                match audit_cached(copy, copy, &disk) {
                    Ok(audited) => assert_eq!(audited.report.ok, is_honest, "{name}, case {case}"),
                    Err(VerifyError::CacheDamaged(named)) => assert!(path.starts_with(named)),
                    Err(error) => panic!("{name}, case {case}: {error}"),
                }
            }
        }
    }

    // A program that cannot lock the cache, or has lost its pin, still compares the checkpoints.
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    audit_cached(&honest, &honest, &disk).unwrap();
    let compare = |copy: &MemoryCopy| cache(&disk).require_continuation(&VerifiedSource::open(copy, &copy.election)?);
    assert!(compare(&honest).is_ok() && matches!(compare(&larger), Err(VerifyError::NotExtended { .. })));
}

/// A contradicted audit cache is one side of a split view.
#[test]
fn conflicting_history_is_a_split_view_even_if_smaller_or_with_newly_public_bodies() {
    let mut output = Vec::new();
    for smaller in [true, false] {
        let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
        let mut first = World::newest();
        let mut second = World::newest();
        first.seal_roll();
        first.open_all();
        first.vote();
        let mut seen = MemoryCopy::new(&first, &CheckpointArchive::new());
        seen.files.retain(|name, _| !name.contains("/confidential/"));
        assert!(audit_cached(&seen, &seen, &disk).unwrap().report.ok);

        phase_filler_before(&mut second);
        second.seal_roll();
        if !smaller {
            second.open_all();
            second.vote();
        }
        let other = MemoryCopy::new(&second, &CheckpointArchive::new());
        assert_eq!(other.size < seen.size, smaller);
        let report = audit_cached(&other, &other, &disk).unwrap().report;
        let next = audit_cached(&seen, &seen, &disk).unwrap().report;
        output.push((numbers(&report).contains(&Check::SplitView.number()), next.entries_before == seen.size));
    }
    assert_eq!(output, [(true, true), (true, true)], "(told as a split view, the memory is as it was)");
}

#[test]
fn a_resumed_audit_finds_a_backdated_first_entry() {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    world.open_polls();
    let start_ms = world.time_ms;
    let mut append_and_audit = |time_ms| {
        world.time_ms = time_ms;
        let report = world.report(1, &phase(Phase::Balance));
        assert!(world.submit(report).is_accepted());
        world.time_ms = start_ms + 3_600_000;
        publish(&world, &mut published);
        let copy = MemoryCopy::new(&world, &published);
        audit_cached(&copy, &copy, &disk).unwrap()
    };
    let honest = append_and_audit(start_ms + 3_600_000).report;
    assert!(honest.ok, "{:#?}", honest.findings);
    let AuditOutcome { report, state, .. } = append_and_audit(start_ms);
    assert_eq!((report.entries_before, numbers(&report)), (honest.entries, vec![Check::Backdated.number()]));
    assert_eq!(state.steps_back().iter().map(|step| step.leaf).collect::<Vec<_>>(), [honest.entries]);
}

/// A holder may audit once for its key test and not again until election night. It must then read the ledger only once.
#[test]
fn an_audit_from_before_the_vote_resumes_with_the_bodies_that_are_public_now() {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    publish(&world, &mut published);
    let mut early = MemoryCopy::new(&world, &published);
    early.files.retain(|name, _| !name.contains("/confidential/"));
    for run in 1..=2 {
        assert!(!audit_cached(&early, &early, &disk).unwrap().confidential, "run {run}");
    }

    world.open_polls();
    world.vote();
    world.count_and_close();
    world.seal_voting();
    let sealed = MemoryCopy::new(&world, &published);
    for entries_before in [early.size, sealed.size] {
        let done = audit_cached(&sealed, &sealed, &disk).unwrap();
        assert_eq!((done.report.entries_before, done.memory_unused), (entries_before, None));
        assert_eq!(done.report.verdicts_not_rederived, 0);
        assert!(done.report.ok && done.confidential, "{:#?}", done.report.findings);
    }
}

#[test]
fn state_in_memory_is_reused_only_while_the_cache_holds_that_state() {
    let loads = Arc::new(AtomicU32::new(0));
    let counter = Arc::clone(&loads);
    let disk: Arc<dyn Disk> = Arc::new(FailingDisk::with_hook(MemDisk::default(), move |operation, path| {
        counter
            .fetch_add(u32::from(operation == Operation::OpenToRead && path.ends_with("journal")), Ordering::Relaxed);
        Ok(())
    }));
    let mut world = World::newest().opened();
    let mut published = CheckpointArchive::new();
    let mut audited_before = 0;
    let election = world.state.election_id();
    let mut grow_and_audit = |follower: &mut Follower, expected_loads: u32| {
        phase_filler(&mut world, 3);
        publish(&world, &mut published);
        let copy = MemoryCopy::new(&world, &published);
        let opened = VerifiedSource::open(&copy, &copy.election).unwrap();
        let audited = follower.catch_up_to(&opened, |_, _| {}).unwrap();
        same(audited.report(), &copy.audit().unwrap());
        assert_eq!((audited.report().entries_before, audited.cache_notice()), (audited_before, None));
        assert_eq!(loads.swap(0, Ordering::Relaxed), expected_loads);
        audited_before = copy.size;
    };
    let start_following = || Follower::with_full_audit(election, Some(cache(&disk)));
    let mut own = start_following();
    grow_and_audit(&mut own, 0);
    grow_and_audit(&mut own, 0);

    // Another program loads what was saved from the reused state, and thereby outdates the state in memory.
    grow_and_audit(&mut start_following(), 1);
    grow_and_audit(&mut own, 1);
    grow_and_audit(&mut own, 0);
}

/// A holder follows the day. The Voting seal publishes the confidential bodies, which must not make it start again.
#[test]
fn an_audit_without_bodies_continues_across_the_voting_seal() {
    let mut world = World::newest();
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    let audit_without_bodies = |copy: &MemoryCopy| {
        let cache = AuditCache::new(Arc::clone(&disk), Path::new("holder")).without_bodies();
        let opened = VerifiedSource::open(copy, &copy.election).unwrap();
        Follower::with_full_audit(copy.election, Some(cache)).audit(&opened, |_, _| {}).unwrap()
    };
    world.open_polls();
    world.vote();
    let mut published = CheckpointArchive::new();
    publish(&world, &mut published);
    let mut before_seal = MemoryCopy::new(&world, &published);
    before_seal.files.retain(|name, _| !name.contains("/confidential/"));
    let first = audit_without_bodies(&before_seal);
    assert!(first.report.verdicts_not_rederived > 0);

    world.count_and_close();
    world.seal_voting();
    let sealed = MemoryCopy::new(&world, &published);
    let second = audit_without_bodies(&sealed);
    assert_eq!((second.report.entries_before, second.memory_unused), (before_seal.size, None));
    assert!(second.report.ok && !second.confidential, "{:#?}", second.report.findings);
    assert!(second.report.not_proven.contains(&NotProven::Withheld));

    // Any other audit that finds this cache reads the bodies, and reaches the same result.
    let cache = AuditCache::new(Arc::clone(&disk), Path::new("holder"));
    let opened = VerifiedSource::open(&sealed, &sealed.election).unwrap();
    let full = Follower::with_full_audit(sealed.election, Some(cache)).audit(&opened, |_, _| {}).unwrap();
    assert_eq!((full.report.entries_before, full.report.verdicts_not_rederived), (0, 0));
    assert_eq!(tally(&second.state).digest(), tally(&full.state).digest());
}

/// Nodes erase confidential bodies after the election. That must not cost a full audit with each question.
#[test]
fn audit_cache_is_still_used_after_confidential_bodies_are_erased() {
    let (mut world, disk): (_, Arc<dyn Disk>) = (World::finished(), Arc::new(MemDisk::default()));
    world.accept_seal(Stage::Archive);
    let mut copy = MemoryCopy::new(&world, &CheckpointArchive::new());
    copy.set_items("confidential", &vec![Vec::new(); copy.size as usize]);
    for before in [0, copy.size] {
        let done = audit_cached(&copy, &copy, &disk).unwrap();
        assert!(done.report.ok && done.report.verdicts_not_rederived > 0, "{:#?}", done.report.findings);
        assert_eq!((done.report.entries_before, done.memory_unused), (before, None));
    }
}

#[test]
fn findings_about_one_copy_do_not_carry_over_to_another() {
    let (copy, disk): (_, Arc<dyn Disk>) = (small(), Arc::new(MemDisk::default()));
    let (file, offset, _) = copy.offset("entries", 11);
    let bad = copy.flipped(&file, offset + 30, 1);
    let first = audit_cached(&bad, &bad, &disk).unwrap().report;
    let second = audit_cached(&copy, &copy, &disk).unwrap().report;
    assert!(!first.ok && second.ok, "{:#?}", second.findings);
}

#[test]
fn corrupt_audit_cache_only_causes_a_full_audit() {
    let (copy, disk): (_, Arc<dyn Disk>) = (small(), Arc::new(MemDisk::default()));
    let whole = audit_cached(&copy, &copy, &disk).unwrap().report;
    let names = disk.list(Path::new("/memory")).unwrap();
    assert!(names.contains(&"audit".to_owned()) && names.contains(&"journal".to_owned()), "{names:?}");
    for name in ["audit", "journal", "head-a", "head-b"] {
        let path = Path::new("/memory").join(name);
        let Ok(good) = disk.read(&path, 1 << 30) else { continue };
        for at in (0..good.len()).step_by(1 + good.len() / 40) {
            let mut bad = good.clone();
            bad[at] ^= 0x20;
            disk.replace(&path, &bad).unwrap();
            let again = audit_cached(&copy, &copy, &disk).unwrap();
            assert!(again.memory_unused.is_some() || again.report.entries_before == copy.size, "{name} byte {at}");
            same(&again.report, &whole);
            disk.replace(&path, &good).unwrap();
            assert!(
                audit_cached(&copy, &copy, &disk).unwrap().memory_unused.is_none() || again.memory_unused.is_some()
            );
        }
    }
}

#[test]
fn finding_gives_its_index_its_station_and_an_explanation_in_three_languages() {
    let copy = large();
    // An identification: an entry of a unit.
    let leaf = copy.items("confidential").iter().position(|body| !body.is_empty()).unwrap() as u64;
    let (file, offset, length) = copy.offset("confidential", leaf);
    let report = copy.flipped(&file, offset + length - 1, 0).audit().unwrap();
    let finding = report.findings.first().unwrap();
    assert_eq!((finding.number, finding.leaf, finding.unit), (102, Some(leaf), Some(1)));
    assert_eq!(finding.station, Some(1));
    let printed = [Language::Ky, Language::Ru, Language::En].map(|language| sentence(finding, language));
    for text in &printed {
        assert!(text.contains(&leaf.to_string()) && text.contains(" North/2: "), "{text}");
    }
    assert!(printed[0] != printed[1] && printed[1] != printed[2]);
}

#[test]
fn each_check_is_documented_and_translated_into_three_languages() {
    let read = |name: &str| std::fs::read_to_string(format!("{}/../../{name}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let format = read("FORMAT.md");
    let manual = read("docs/reference/audit.md");
    for check in Check::ALL {
        let name = serde_json::to_value(check).unwrap();
        let row = format!("| {} | {} |", check.number(), name.as_str().unwrap());
        assert!(format.contains(&row), "FORMAT.md §17: {row}");
        assert!(manual.contains(&row), "docs/reference/audit.md: {row}");
        let finding = Finding::new(check, None, String::new());
        let mut printed: Vec<String> = Vec::new();
        for language in [Language::Ky, Language::Ru, Language::En] {
            printed.push(sentence(&finding, language));
            printed.push(check_name(check, language).to_owned());
        }
        let all = printed.len();
        printed.sort();
        printed.dedup();
        assert_eq!(printed.len(), all, "{check:?}");
    }
}

#[test]
fn audit_page_is_one_file_in_three_languages_and_escapes_its_content() {
    let copy = small();
    let (file, offset, _) = copy.offset("entries", 11);
    for copy in [copy.clone(), copy.flipped(&file, offset + 30, 1)] {
        let opened = VerifiedSource::open(&copy, &copy.election).unwrap();
        let AuditOutcome { report, state, .. } = audit(&opened, |_, _| {}).unwrap();
        let election = copy.election.to_string();
        let organisations = ORGANISATIONS.map(str::to_owned);
        let about = AuditPage {
            title: &opened.trust.election().title,
            election: &election,
            rehearsal: true,
            source: "<script>alert(1)</script>",
            organisations: &organisations,
            organisations_of: 3,
            policy_epoch: 0,
            version: "0",
            report: &report,
        };
        let html = render_audit(&about, &state, &CertainView::new(&state), (None, &|_| Vec::new()), None);
        assert!(!html.contains("<script") && !html.contains("http") && !html.contains("src="), "nothing is fetched");
        for part in ["id=\"ky\"", "id=\"ru\"", "id=\"en\"", &election, &report.head.roots.sha256.to_base64()] {
            assert!(html.contains(part), "{part}");
        }
        assert_eq!(html.matches(">105<").count(), 3 + 3 * numbers(&report).iter().filter(|n| **n == 105).count());
        assert_eq!(html.contains("class=\"yes\""), report.ok);
    }
}

/// Roll chunks are 54 KB each, so a bundle of them exceeds what is checked at once. It is read once and audited in
/// parts.
#[test]
fn a_bundle_that_is_checked_in_parts_is_audited_whole() {
    let mut world = World::with_voters(500_000).opened();
    phase_filler(&mut world, 40);
    let copy = MemoryCopy::new(&world, &CheckpointArchive::new());
    let bundle = copy.files[&copy.bundle_path("entries", 0)].len();
    assert!(bundle > 7 << 20 && world.leaves.len() < 256, "{bundle} bytes, {} entries", world.leaves.len());
    let whole = copy.audit().unwrap();
    assert!(whole.ok && whole.entries == world.leaves.len() as u64, "{:#?}", whole.findings);
    // Interrupt the audit after each part, and resume it.
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
    same(&audit_cached(&copy, &copy, &disk).unwrap().report, &whole);
    // A false entry after the first part is reported at the right leaf.
    let mut items = copy.items("entries");
    let last = items.len() - 1;
    let byte = items[last].len() / 2;
    items[last][byte] ^= 1;
    let mut damaged = copy;
    damaged.set_items("entries", &items);
    let found = damaged.audit().unwrap();
    assert!(
        !found.ok && found.findings.iter().all(|finding| finding.leaf == Some(last as u64)),
        "{:#?}",
        found.findings
    );
}

#[test]
fn entries_read_outside_an_audit_are_also_verified_against_the_roots() {
    let mut world = World::newest();
    let mut published = CheckpointArchive::new();
    world.seal_roll();
    publish(&world, &mut published);
    let honest = MemoryCopy::new(&world, &published);
    let opened = VerifiedSource::open(&honest, &honest.election).unwrap();
    let all: Vec<(u64, Vec<u8>)> = over_entries(&opened, |_, _| {}, |entries| entries.collect()).unwrap();
    assert_eq!(all.len() as u64, honest.size);
    assert!(all.iter().zip(&world.leaves).zip(0..).all(|((read, due), leaf)| *read == (leaf, due.entry.clone())));
    assert_eq!(rolls(&opened, |_, _| {}).unwrap().len(), 7);

    // The same checkpoint over different entries: the last one altered or replaced, or two swapped.
    let items = honest.items("entries");
    let lied = |change: &dyn Fn(&mut Vec<Vec<u8>>)| {
        let mut copy = honest.clone();
        let mut items = items.clone();
        change(&mut items);
        copy.set_items("entries", &items);
        copy
    };
    let last = items.len() - 1;
    let lies = [
        lied(&|items| *items[last].last_mut().unwrap() ^= 1),
        lied(&|items| items[last].truncate(1)),
        lied(&|items| items.swap(1, 2)),
    ];
    for copy in &lies {
        let opened = VerifiedSource::open(copy, &copy.election).unwrap();
        // This also holds for a reader that stops before it reaches the false entry.
        let first = over_entries(&opened, |_, _| {}, |entries| entries.next().is_some());
        assert!(matches!(first, Err(VerifyError::OtherEntries(size)) if size.get() == copy.size), "{first:?}");
        assert!(matches!(rolls(&opened, |_, _| {}), Err(VerifyError::OtherEntries(_))));
    }
    let mut short = honest;
    short.files.remove(&short.bundle_path("entries", 0));
    let opened = VerifiedSource::open(&short, &short.election).unwrap();
    assert!(matches!(over_entries(&opened, |_, _| {}, |entries| entries.count()), Err(VerifyError::Source(_))));
}
