//! Tests mirrors: creating and updating them, crashing at every disk operation, and feeding them false data.

mod checkpoints;
mod false_sources;
mod pacing;
mod repair;
mod retention;

use crate::prelude::*;
use rayon::iter::{IntoParallelRefIterator as _, ParallelIterator as _};
use std::sync::Mutex;
use tamga_ledger::audit::Report;
use tamga_ledger::tree::{TileKind, TilePath, TreeSize};
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::{Disk, PublicDisk};
use tamga_platform::failing_disk::FailingDisk;
use tamga_test_client::copy::publish;
use tamga_verify::mirror::{Mirror, MirrorError, Update};
use tamga_verify::report::{Stamp, all_result_tables};
use tamga_verify::source::DirectorySource;
use tamga_verify::verify::{CertainView, FailureKind};
use tamga_workflows::mirror_site::MirrorSite;

/// The files of a folder, by relative path.
type Files = BTreeMap<String, Vec<u8>>;

/// One election at three points: within a bundle, later in the same bundle, and sealed several bundles later.
struct LedgerSnapshots {
    election: ElectionId,
    moments: Vec<StoreSource>,
}

fn days() -> LedgerSnapshots {
    let mut world = World::newest().opened();
    phase_filler(&mut world, 60);
    world.vote();
    let mut archive = BTreeMap::new();
    let mut moments = Vec::new();
    let mut shown = |world: &World, public: bool| {
        archive.insert(TreeSize::new(world.leaves.len() as u64).unwrap(), world.checkpoint(&ORGANISATIONS));
        let mut source = StoreSource::new(world, world.checkpoint(&ORGANISATIONS));
        source.confidential_public = public;
        source.archive = Some(archive.clone());
        moments.push(source);
    };
    shown(&world, false);
    phase_filler(&mut world, 20);
    shown(&world, false);
    phase_filler(&mut world, 300);
    let builders = world.count_and_close();
    world.seal_voting();
    world.publish_counts(&builders);
    world.seal_results();
    shown(&world, true);
    LedgerSnapshots { election: *world.scribe.election(), moments }
}

struct TestMirror {
    root: TempDir,
    election: ElectionId,
    clock: Arc<ManualClock>,
}

impl TestMirror {
    fn new(election: ElectionId) -> Self {
        Self { root: tempfile::tempdir().unwrap(), election, clock: Arc::new(ManualClock::at(0)) }
    }

    fn folder(&self) -> PathBuf {
        self.root.path().join("mirror")
    }

    fn mirror(&self, disk: Arc<dyn Disk>) -> Mirror {
        Mirror::new(disk, &self.folder(), &self.root.path().join("work"), self.election)
            .with_clock(Arc::clone(&self.clock) as _)
    }

    fn site(&self, disk: Arc<dyn Disk>) -> MirrorSite {
        MirrorSite::new(disk, &self.root.path().join("work"), None)
    }

    fn update(&self, source: &dyn Source) -> Result<Update, MirrorError> {
        self.update_on(Arc::new(OsDisk), source)
    }

    /// Updates the mirror as one run of the program does.
    fn update_on(&self, disk: Arc<dyn Disk>, source: &dyn Source) -> Result<Update, MirrorError> {
        let mut site = self.site(Arc::clone(&disk));
        self.mirror(disk).update_with(source, &mut site, |_, _, _| {})
    }

    fn files(&self) -> Files {
        files_in(&self.folder())
    }

    /// Audits the published folder from scratch, without a cache.
    fn audited(&self) -> u64 {
        let report = audited(&self.folder(), &self.election);
        assert!(report.ok, "{:?}", report.findings);
        assert!(report.checkpoints_archived > 0);
        report.entries
    }
}

fn audited(copy: &Path, election: &ElectionId) -> Report {
    let source = DirectorySource::new(Arc::new(OsDisk), copy);
    audit(&VerifiedSource::open(&source, election).unwrap(), |_, _| {}).unwrap().report
}

#[test]
fn mirror_is_created_and_updated_and_passes_an_audit() {
    let days = days();
    let place = TestMirror::new(days.election);
    let mut before = None;
    for source in &days.moments {
        let update = place.update(source).unwrap();
        assert_eq!((update.before.map(TreeSize::get), update.changed), (before, true));
        let size = update.checkpoint.checkpoint().size.get();
        assert_eq!(place.audited(), size);
        assert!(update.memory_unused.is_none() || update.confidential, "{:?}", update.memory_unused);
        before = Some(size);
    }
    let files = place.files();
    for address in
        ["index.html", "ky/index.html", "ru/index.html", "data/candidates.csv", "ky/tables.xlsx", "api/v1/genesis"]
    {
        assert!(files.contains_key(address), "{address}");
    }
    assert!(!files.keys().any(|name| name.starts_with("tile/entries/000.p/")), "what has become full is there once");
    assert!(files.keys().any(|name| name.starts_with("tile/confidential/")));
    assert!(!place.update(days.moments.last().unwrap()).unwrap().changed, "nothing new, nothing written");
    assert_eq!(place.files(), files);
    // A lagging source never makes the mirror go back.
    let behind = place.update(&days.moments[0]).unwrap_err();
    assert!(matches!(behind, MirrorError::Behind { .. }) && behind.weight() == FailureKind::Unchecked);
    assert_eq!(place.files(), files);
    // A mirror can be the source of another mirror.
    let second = TestMirror::new(days.election);
    second.update(&DirectorySource::new(Arc::new(OsDisk), &place.folder())).unwrap();
    assert_eq!(second.audited(), before.unwrap());
}

#[test]
fn streamed_tables_equal_the_exported_ones_before_the_count() {
    let world = World::sealed();
    let election = *world.scribe.election();
    let place = TestMirror::new(election);
    let update = place.update(&StoreSource::new(&world, world.checkpoint(&ORGANISATIONS))).unwrap();
    let head = update.checkpoint.checkpoint();
    let stamp = Stamp {
        election: election.to_string(),
        size: head.size.get(),
        sha256: head.roots.sha256.to_base64(),
        rehearsal: update.trust.election().real.is_false(),
    };
    let state = &world.state;
    let tables = all_result_tables(&results(state), &CertainView::new(state), state.definition(), &stamp, Language::En);
    assert!(tables.iter().any(|(name, table)| *name == "uncounted.csv" && table.rows().len() > 1));
    let files = place.files();
    for (name, table) in tables {
        assert!(files[&format!("data/{name}")] == table.write(Form::Plain).unwrap(), "{name}");
    }
}

#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[test]
fn mirror_command_adds_the_allocators_missing_settings_and_keeps_its_process() {
    use std::io::Read as _;
    use std::process::Stdio;

    let days = days();
    let place = TestMirror::new(days.election);
    place.update(&days.moments[0]).unwrap();
    let mut mirror = program()
        .command()
        .args(["--json", "mirror", "mirror", "second", "--every", "60", "--genesis", &days.election.to_string()])
        .current_dir(place.root.path())
        .env_clear()
        .env("HOME", place.root.path())
        .env("MALLOC_ARENA_MAX", "7")
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    // The first output follows the first update.
    let printed = mirror.stdout.as_mut().unwrap().read_exact(&mut [0]);
    let environment = std::fs::read_to_string(format!("/proc/{}/environ", mirror.id()));
    mirror.kill().unwrap();
    mirror.wait().unwrap();
    assert!(printed.is_ok() && place.root.path().join("second/checkpoint").exists());
    let environment = environment.unwrap();
    let settings: BTreeSet<_> = environment.split('\0').filter(|pair| pair.starts_with("MALLOC_")).collect();
    let expected = ["MALLOC_ARENA_MAX=7", "MALLOC_MMAP_THRESHOLD_=2097152", "MALLOC_TRIM_THRESHOLD_=4194304"];
    assert_eq!(settings, BTreeSet::from(expected));
}

#[test]
fn mirror_writes_the_whole_site_once_and_then_only_changed_pages() {
    let days = days();
    let place = TestMirror::new(days.election);
    let update = |site: &mut MirrorSite, source: &StoreSource| {
        let mirror = place.mirror(Arc::new(OsDisk));
        assert!(mirror.update_with(source, site, |_, _, _| {}).unwrap().changed);
        place.files()
    };
    // Each update simulates a separate run of the program.
    let site = || MirrorSite::new(Arc::new(OsDisk), &place.root.path().join("work"), Some("https://mirror.example"));
    let before = update(&mut site(), &days.moments[0]);
    let files = update(&mut site(), days.moments.last().unwrap());
    assert!(before["ru/how/index.html"] == files["ru/how/index.html"], "it says nothing new");
    assert!(before["ru/results/index.html"] != files["ru/results/index.html"]);
    let text = |name: &str| String::from_utf8(files[name].clone()).unwrap();
    let how = text("en/how/index.html");
    assert!(how.contains(&format!("tamga audit https://mirror.example --genesis {}", days.election)), "{how}");
    // A station's page, the tables, and the browser's search index.
    for name in ["ky/stations/1/index.html", "ru/tables/candidates.csv", "site/places-ky.json"] {
        assert!(files.contains_key(name), "{name}");
    }
    // The last state before the Voting seal is preserved, even after another update.
    let past: Vec<&String> = files.keys().filter(|name| name.starts_with("ru/results/at=")).collect();
    assert!(!past.is_empty());
    for (name, page) in files.iter().filter(|(name, _)| name.ends_with(".html")) {
        let page = String::from_utf8_lossy(page);
        let folder = place.folder().join(name);
        for link in page.split(" href=\"").skip(1).filter_map(|rest| rest.split('"').next()) {
            let link = link.split(['#', '?']).next().unwrap().replace("&amp;", "&");
            let there = folder.parent().unwrap().join(&link);
            assert!(link.is_empty() || there.is_file() || there.join("index.html").is_file(), "{name} links to {link}");
        }
    }
}

/// Strips a page's time and checkpoint, which date from its last change.
fn without_time(page: &[u8]) -> String {
    let mut page = String::from_utf8_lossy(page).into_owned();
    for (start, end) in [
        ("<span id=\"updated\">", "</span>"),
        ("<details class=\"share-text\"", "</details>"),
        ("<section class=\"checkpoint\"", "</section>"),
    ] {
        if let Some((before, rest)) = page.clone().split_once(start) {
            page = format!("{before}{}", rest.split_once(end).unwrap().1);
        }
    }
    page
}

fn without_checkpoint(answer: &[u8]) -> Value {
    let mut answer: Value = serde_json::from_slice(answer).unwrap();
    answer["checkpoint"].take();
    answer
}

/// Compares two mirrors, except for the checkpoint that each page or API file names as that of its last change.
#[track_caller]
fn assert_same_files(left: &Files, right: &Files) {
    let names = |files: &Files| files.keys().cloned().collect::<BTreeSet<_>>();
    assert_eq!(&names(left) ^ &names(right), BTreeSet::new(), "only one of the mirrors has these files");
    for (name, bytes) in left.iter().filter(|(name, bytes)| right[*name] != **bytes) {
        if name.starts_with("api/v1/") {
            assert_eq!(without_checkpoint(bytes), without_checkpoint(&right[name]), "{name}");
        } else {
            assert!(name.ends_with(".html"), "{name}");
            assert_eq!(without_time(bytes), without_time(&right[name]), "{name}");
        }
    }
}

/// Reads every file under a folder, keyed by relative path.
fn read(disk: &dyn Disk, folder: &Path, address: &str, files: &mut Files) {
    for name in disk.list(&folder.join(address)).unwrap() {
        let address = if address.is_empty() { name } else { format!("{address}/{name}") };
        match disk.read(&folder.join(&address), 1 << 30) {
            Ok(bytes) => drop(files.insert(address, bytes)),
            Err(_) => read(disk, folder, &address, files),
        }
    }
}

/// An incrementally updated mirror renders few pages, yet has the same content as one built from scratch.
#[test]
fn incrementally_updated_mirror_matches_one_built_from_scratch() {
    let days = days();
    let place = TestMirror::new(days.election);
    // Use an in-memory disk, to avoid thousands of syncs.
    let begin = || -> (Arc<dyn Disk>, MirrorSite) {
        let disk: Arc<dyn Disk> = Arc::new(MemDisk::default());
        (Arc::clone(&disk), place.site(disk))
    };
    let update = |(disk, site): &mut (Arc<dyn Disk>, MirrorSite), source: &StoreSource| {
        place.mirror(Arc::clone(disk)).update_with(source, site, |_, _, _| {}).unwrap();
        let mut files = BTreeMap::new();
        read(&**disk, &place.folder(), "", &mut files);
        files
    };
    let mut old = begin();
    let mut compared = 0;
    for source in &days.moments {
        let old = update(&mut old, source);
        let new = update(&mut begin(), source);
        // Tables and the saved page name their checkpoint; a new mirror has fewer pages of the past.
        let is_page = |name: &str| name.ends_with(".html") && !name.contains("/at=") && !name.contains("verify.html");
        for (name, page) in new.iter().filter(|(name, _)| is_page(name)) {
            assert_eq!(without_time(&old[name]), without_time(page), "{name}");
            compared += 1;
        }
        // The admitted voters are published once the voting is sealed.
        let admitted = |files: &Files| {
            let its = files.iter().filter(|(name, _)| name.contains("admitted"));
            its.map(|(name, bytes)| (name.clone(), bytes.clone())).collect::<Vec<_>>()
        };
        assert_eq!(admitted(&old), admitted(&new));
        assert_eq!(admitted(&old).is_empty(), !source.confidential_public);
        if let Some(summary) = old.get("api/v1/admitted") {
            let summary: Value = serde_json::from_slice(summary).unwrap();
            assert!(summary["seal"].is_u64() && summary["count"].as_u64() > Some(0), "{summary}");
        }
    }
    assert!(compared > 100, "{compared}");
}

/// The saved digests do not describe the pages of an update that was interrupted before it saved them.
#[test]
fn pages_of_an_interrupted_update_do_not_outlive_the_next_one() {
    let days = days();
    let [first, second, last] = &days.moments[..] else { panic!("three moments") };
    let place = TestMirror::new(days.election);
    let page = place.folder().join("en/how/index.html");
    place.update_on(Arc::new(PublicDisk), first).unwrap();
    let expected = without_time(&std::fs::read(&page).unwrap());
    let refuse_save = |_, path: &Path| match path.ends_with("work/site.new") {
        true => Err(std::io::Error::other("interrupted")),
        false => Ok(()),
    };
    place.update_on(Arc::new(FailingDisk::with_hook(OsDisk, refuse_save)), second).unwrap_err();
    std::fs::write(&page, "a page that later entries change back").unwrap();
    place.update_on(Arc::new(PublicDisk), last).unwrap();
    assert_eq!(without_time(&std::fs::read(&page).unwrap()), expected);
}

/// A mirror that keeps running continues its audit from memory, and catches up if another process has moved on.
#[test]
fn running_mirror_publishes_the_same_files_as_separate_runs() {
    let days = days();
    let [first, second, last] = &days.moments[..] else { panic!("three moments") };
    let separate = TestMirror::new(days.election);
    for source in [first, second, last] {
        separate.update(source).unwrap();
    }
    for is_shared in [false, true] {
        let place = TestMirror::new(days.election);
        let running = place.mirror(Arc::new(OsDisk));
        let mut site = place.site(Arc::new(OsDisk));
        let mut keep_running = |source| running.update_with(source, &mut site, |_, _, _| {});
        keep_running(first).unwrap();
        if is_shared { place.update(second) } else { keep_running(second) }.unwrap();
        keep_running(last).unwrap();
        assert_same_files(&place.files(), &separate.files());
        assert_eq!(place.audited(), separate.audited());
    }
}

#[test]
fn work_folder_may_be_on_another_file_system() {
    let days = days();
    let source = days.moments.last().unwrap();
    let reference = TestMirror::new(days.election);
    reference.update(source).unwrap();
    let place = TestMirror::new(days.election);
    let other = tempfile::tempdir_in(find_other_file_system(place.root.path())).unwrap();
    let mirror = Mirror::new(Arc::new(OsDisk), &place.folder(), other.path(), days.election);
    mirror.update_with(source, &mut MirrorSite::new(Arc::new(OsDisk), other.path(), None), |_, _, _| {}).unwrap();
    assert!(place.files() == reference.files());
}

/// Returns a folder that is on another device than `folder`.
fn find_other_file_system(folder: &Path) -> &'static str {
    use std::os::unix::fs::MetadataExt as _;
    let device = |path: &Path| std::fs::metadata(path).map(|found| found.dev()).ok();
    let is_other = |other: &&str| device(Path::new(other)).is_some_and(|other| Some(other) != device(folder));
    ["/dev/shm", env!("CARGO_TARGET_TMPDIR")].into_iter().find(is_other).expect("/dev/shm is a file system of its own")
}

/// A source that alters one file.
struct TamperedSource<'a, F> {
    honest: &'a StoreSource,
    change: F,
}

impl<F: Fn(&Resource, &mut Vec<u8>) + Send + Sync> Source for TamperedSource<'_, F> {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let mut fetched = self.honest.fetch(resource)?;
        if let FetchOutcome::Found(bytes) = &mut fetched {
            (self.change)(resource, bytes);
        }
        Ok(fetched)
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        self.honest.find(record)
    }

    fn name(&self) -> &str {
        "liar"
    }
}

#[test]
fn mirror_serves_a_complete_old_or_new_state_after_any_crash() {
    let days = days();
    let [first, _, last] = &days.moments[..] else { panic!("three moments") };
    let place = TestMirror::new(days.election);
    // Each run starts from a copy of this disk, which is in memory to avoid thousands of syncs.
    let before = MemDisk::default();
    place.update_on(Arc::new(before.clone()), first).unwrap();
    let files_on = |disk: &MemDisk| {
        let mut files = Files::new();
        read(disk, &place.folder(), "", &mut files);
        files
    };
    let old = files_on(&before);

    // Count the changes of a whole run, and note those that are not about the site's pages.
    let reference = before.fork(0);
    let counting = FailingDisk::after(reference.clone(), i64::MAX);
    let beside_pages = Arc::new(Mutex::new(BTreeSet::new()));
    let noted = Arc::clone(&beside_pages);
    let counter = counting.clone();
    let noting = FailingDisk::with_hook(counting.clone(), move |_, path| {
        if !path.iter().any(|part| ["ky", "ru", "en", "site"].iter().any(|folder| part == *folder)) {
            noted.lock().unwrap().insert(i64::MAX - counter.left());
        }
        Ok(())
    });
    place.update_on(Arc::new(noting), last).unwrap();
    let count = i64::MAX - counting.left();
    let new = files_on(&reference);
    // Crash after every seventh of those changes, at some pages, and after each of the last few changes.
    let beside_pages = beside_pages.lock().unwrap().clone();
    let steps = beside_pages.into_iter().step_by(7).chain((0..count).step_by(199)).chain(count - 6..=count);
    let steps: BTreeSet<i64> = steps.collect();

    // Pages, tables and indexes are replaced; what a checkpoint needs is never touched.
    let needed = |name: &str| name.starts_with("tile/") || name.starts_with("blake3/") || name == "genesis";
    let died = |(number, step): (usize, i64)| {
        let disk = before.fork(0);
        let died = place.update_on(Arc::new(FailingDisk::after(disk.clone(), step)), last);
        assert_eq!(died.is_ok(), step >= count, "{step} of {count} changes");
        let files = files_on(&disk);
        let is_new = files["checkpoint"] != old["checkpoint"];
        for (name, bytes) in if is_new { &new } else { &old }.iter().filter(|(name, _)| needed(name)) {
            assert_eq!(files.get(name), Some(bytes), "{name} after {step} changes");
        }
        if number % 5 == 0 || step >= count {
            // Half-written temporary files do not matter. The next run overwrites or ignores them.
            place.update_on(Arc::new(disk.clone()), last).unwrap();
            let mut files = files_on(&disk);
            files.retain(|name, _| !name.ends_with(".new") && (new.contains_key(name) || !name.contains(".p/")));
            assert_same_files(&files, &new);
            let mirror = DirectorySource::new(Arc::new(disk), &place.folder());
            assert!(audit(&VerifiedSource::open(&mirror, &days.election).unwrap(), |_, _| {}).unwrap().report.ok);
        }
        is_new
    };
    let steps: Vec<(usize, i64)> = steps.into_iter().enumerate().collect();
    let changed = steps.par_iter().filter(|step| died(**step)).count();
    assert!(changed > 0 && steps.len() - changed > 8, "{changed} of {}", steps.len());
}
