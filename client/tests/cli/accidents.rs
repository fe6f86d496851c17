//! No reading command accuses an honest copy after a broken download, a power cut or a maintenance page.

use super::{ORGANISATIONS, World, tamga};
use crate::prelude::*;
use tamga_platform::entropy::random_bytes;
use tamga_test_client::copy::{CheckpointArchive, MemoryCopy, governed, publish};
use tamga_verify::mirror::Mirror;
use tamga_verify::monitor::{Monitor, MonitorOptions};
use tamga_verify::verify::{FailureKind, prove};
use tamga_workflows::mirror_site::MirrorSite;

#[derive(Debug, Clone, Copy)]
enum Accident {
    /// The file ends at this offset.
    Cut(usize),
    /// The file has zeros from this offset onwards.
    Zeros(usize),
    /// One disk sector at this offset has zeros.
    Hole(usize),
    Page(&'static str),
}

const PAGES: [&str; 3] =
    ["<h1>Идут технические работы</h1>\n", "Down for maintenance. ", "<?xml version=\"1.0\"?><Error/>"];

impl Accident {
    /// Returns one accident of each kind for a file of this name and length.
    fn choose(name: &str, length: usize, random: &SeededEntropy) -> [Self; 4] {
        let below = |limit: usize| u32::from_be_bytes(random_bytes(random)) as usize % limit;
        let cut = below(length);
        // `checkpoint` hashes the last entry itself, so it rightly passes if only a tile's last hash is damaged.
        let spared = if name.contains("tile/0") { 32 } else { 0 };
        let zeros = below(length).min(length.saturating_sub(spared + 1));
        [Self::Cut(0), Self::Cut(cut), Self::Zeros(zeros), Self::Page(PAGES[below(PAGES.len())])]
    }

    /// Returns the damaged file, or `None` if the accident changes nothing.
    fn apply(self, honest: &[u8]) -> Option<Vec<u8>> {
        let mut bytes = honest.to_vec();
        match self {
            Self::Cut(at) => bytes.truncate(at),
            Self::Zeros(at) => bytes[at..].fill(0),
            Self::Hole(at) => bytes[at..honest.len().min(at + 512)].fill(0),
            Self::Page(text) => bytes = text.repeat(400).into_bytes(),
        }
        (bytes != honest).then_some(bytes)
    }
}

/// Runs a command line in which `@` stands for `folder`. Returns the exit code and all output.
fn run_in(folder: &Path, line: &str, genesis: &str) -> (i32, String) {
    let line = line.replace('@', folder.to_str().unwrap());
    let output = tamga(&line.split(' ').chain(["--genesis", genesis]).collect::<Vec<_>>());
    (output.code, output.text())
}

/// A command line, and a test of whether it reads a file and so must not pass if that file is damaged.
type ReadingCommand = (&'static str, fn(&str) -> bool);

/// Damages each of `files` in turn, and returns the runs of `commands` that went wrong.
fn find_wrong_exits(
    files: &BTreeMap<String, Vec<u8>>,
    is_target: impl Fn(&str) -> bool,
    commands: &[ReadingCommand],
    genesis: &str,
    seed: u64,
) -> Vec<String> {
    let random = SeededEntropy::new(seed);
    let mut wrong = Vec::new();
    for (name, honest) in files.iter().filter(|(name, _)| is_target(name)) {
        for accident in Accident::choose(name, honest.len(), &random) {
            let Some(damaged) = accident.apply(honest) else { continue };
            let folder = tempfile::tempdir().unwrap();
            write(files, folder.path()).unwrap();
            std::fs::write(folder.path().join(name), damaged).unwrap();
            // The user's own files are only read by the commands that name them.
            for (line, reads) in commands.iter().filter(|(_, reads)| name.starts_with("copy/") || reads(name)) {
                let (code, text) = run_in(folder.path(), line, genesis);
                if code != 2 && (code != 0 || reads(name)) {
                    wrong.push(format!("seed {seed}, {name}, {accident:?}: `{line}` exits with {code}: {text}"));
                }
            }
        }
    }
    wrong
}

fn assert_no_command_accuses(seed: u64) {
    let copy = governed();
    let genesis = copy.election.to_string();
    let folder = tempfile::tempdir().unwrap();
    write(&copy.files, &folder.path().join("copy")).unwrap();
    for line in [
        "prove @/copy --leaf 9 --out @/receipt --tlog-proof @/proof",
        "checkpoint @/copy --out @/saved",
        "bundle @/copy --station North/2 --out @/court",
    ] {
        assert_eq!(run_in(folder.path(), line, &genesis).0, 0, "{line}");
    }
    let files = files_in(folder.path());
    let of_copy: [ReadingCommand; 7] = [
        ("audit @/copy", |_| true),
        ("results @/copy", |_| true),
        ("mirror @/copy @/mirror", |_| true),
        ("watch @/copy --once --plain --state @/watch", |name| name == "copy/checkpoint" || name.contains("entries")),
        ("checkpoint @/copy --since-file @/saved", |name| name == "copy/checkpoint" || name.contains("tile/0")),
        ("prove @/copy --leaf 9 --out @/new", |name| name == "copy/checkpoint" || name.contains("tile/0")),
        ("verify @/saved --ledger @/copy", |name| name == "copy/genesis" || name == "copy/history"),
    ];
    let of_user: [ReadingCommand; 5] = [
        ("checkpoint @/copy --since-file @/saved", |name| name == "saved"),
        ("verify @/saved --ledger @/copy", |name| name == "saved"),
        ("verify @/receipt", |name| name == "receipt"),
        ("verify @/proof", |name| name.starts_with("proof")),
        ("verify @/court", |name| name == "court"),
    ];
    for (line, _) in of_copy.iter().chain(&of_user) {
        let (code, text) = run_in(folder.path(), line, &genesis);
        // The monitor may find the test's fixed dates implausible.
        assert!(code == 0 || text.contains("stale-time"), "{line}: {text}");
    }
    let mut wrong = find_wrong_exits(&files, |name| name.starts_with("copy/"), &of_copy, &genesis, seed);
    wrong.extend(find_wrong_exits(&files, |name| !name.starts_with("copy/"), &of_user, &genesis, seed));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_command_accuses_a_damaged_copy_or_passes_it() {
    assert_no_command_accuses(2_027);
}

#[test]
#[ignore = ".ci/release stories: repeats the test above with more seeds"]
fn no_command_accuses_a_damaged_copy_under_many_seeds() {
    (0..12).for_each(assert_no_command_accuses);
}

fn identify(world: &mut World, number: &str) {
    let record = world.identify(1, number);
    world.submit(record);
}

/// Returns two copies of one ledger, of which the second is longer. Both have confidential bodies.
pub(super) fn earlier_and_later() -> (World, MemoryCopy, MemoryCopy) {
    let mut world = World::newest().opened();
    let mut published = CheckpointArchive::new();
    identify(&mut world, "10000000000001");
    publish(&world, &mut published);
    let earlier = MemoryCopy::new(&world, &published);
    identify(&mut world, "10000000000002");
    let later = MemoryCopy::new(&world, &published);
    (world, earlier, later)
}

/// Random places rarely hit the last bytes of a hash or a signature, where zeros look most like an alteration.
#[test]
fn readers_that_know_an_earlier_state_do_not_accuse_zeros_or_cuts_at_the_edges() {
    let (world, earlier, later) = earlier_and_later();
    for (name, honest) in &later.files {
        let ends = [1, 2, 15, 33].into_iter().filter_map(|lost| honest.len().checked_sub(lost));
        let lines = (1..honest.len()).filter(|at| name.starts_with("checkpoint") && honest[at - 1] == b'\n').skip(5);
        let accidents =
            ends.map(Accident::Zeros).chain(lines.map(Accident::Cut)).chain([Accident::Hole(honest.len() / 3)]);
        for accident in accidents {
            let Some(damaged) = accident.apply(honest) else { continue };
            let what = format!("{name}, {accident:?}");
            let mut copy = later.clone();
            copy.files.insert(name.clone(), damaged);
            let audited = VerifiedSource::open(&copy, &copy.election).and_then(|ledger| {
                let proven = prove(&ledger, LeafIndex::new(copy.size - 2).unwrap());
                assert!(proven.err().is_none_or(|error| error.weight() == FailureKind::Unchecked), "{what}");
                audit(&ledger, |_, _| {})
            });
            match audited {
                Ok(audited) => assert!(!audited.report.ok && !audited.report.refutes(), "{what}: {:?}", audited.report),
                Err(error) => assert_eq!(error.weight(), FailureKind::Unchecked, "{what}: {error}"),
            }

            let disk = Arc::new(MemDisk::default());
            let sources = |copy: &MemoryCopy| vec![Box::new(copy.clone()) as Box<dyn Source>];
            let options = MonitorOptions::default();
            let state = Path::new("/watch");
            let mut monitor =
                Monitor::open(disk.clone(), state, &copy.election, &sources(&earlier), options, world.time_ms).unwrap();
            monitor.round(&sources(&earlier), world.time_ms).unwrap();
            let round = monitor.round(&sources(&copy), world.time_ms).unwrap();
            assert!(!round.has_lie(), "{what}: {round:?}");

            if name.contains("entries") || name.contains("confidential") {
                let mut site = MirrorSite::new(disk.clone(), Path::new("/work"), None);
                let mirror = Mirror::new(disk, Path::new("/mirror"), Path::new("/work"), copy.election);
                mirror.update_with(&earlier, &mut site, |_, _, _| {}).unwrap();
                let error = mirror.update_with(&copy, &mut site, |_, _, _| {}).unwrap_err();
                assert_eq!(error.weight(), FailureKind::Unchecked, "{what}: {error}");
            }
        }
    }
}

#[test]
fn messages_say_who_is_accused_or_what_to_try() {
    let (world, earlier, later) = earlier_and_later();
    let genesis = later.election.to_string();
    let folder = tempfile::tempdir().unwrap();
    let mut fork = World::newest().opened();
    identify(&mut fork, "10000000000003");
    let (file, offset, _) = later.offset("entries", 9);
    let mut changed = later.flipped(&file, offset + 30, 1);
    // A damaged tile does not hide a changed entry.
    changed.files.iter_mut().find(|(name, _)| name.starts_with("blake3/")).unwrap().1.truncate(40);
    for (name, copy) in [("earlier", &earlier), ("later", &later), ("changed", &changed)] {
        write(&copy.files, &folder.path().join(name)).unwrap();
    }
    std::fs::write(folder.path().join("newest"), world.checkpoint(&ORGANISATIONS)).unwrap();
    std::fs::write(folder.path().join("fork"), fork.checkpoint(&ORGANISATIONS)).unwrap();
    for (line, expected, words) in [
        ("checkpoint @/earlier --since-file @/newest", 2, ["is behind", "earlier: try again later"]),
        ("checkpoint @/later --since-file @/fork", 1, ["REFUTED", "dishonest signers"]),
        ("audit @/changed", 1, ["first invalid entry: 9", "a false copy"]),
    ] {
        let (code, text) = run_in(folder.path(), line, &genesis);
        assert!(code == expected && words.iter().all(|words| text.contains(words)), "{line}: {code}: {text}");
    }
}
