//! Checks that every kind of tampering with a copy of a ledger is detected and located. In a small ledger, each file,
//! entry, body, tile hash and checkpoint byte is altered. In a larger one, `TAMGA_TAMPERING_SEED` picks the places.
//!
//! Each alteration states its expected result: the leaf at which it begins, or that nothing in the copy can be trusted.

use crate::prelude::*;
use copy::{MemoryCopy, governed, large, small};
use tamga_test_support::random::SplitMix64;

/// Asserts that the audit names `leaf` first.
fn assert_names_leaf(what: &str, copy: &MemoryCopy, leaf: u64) {
    let report = copy.audit().unwrap_or_else(|| panic!("{what}: nothing could be audited"));
    let first = report.findings.iter().find_map(|finding| finding.leaf);
    assert!(!report.ok && first == Some(leaf), "{what}: leaf {leaf} was due: {:#?}", report.findings);
}

/// Asserts a finding about tiles that begins at `leaf`, and none about an individual entry.
fn assert_names_tile(what: &str, copy: &MemoryCopy, leaf: u64) {
    let report = copy.audit().unwrap_or_else(|| panic!("{what}: nothing could be audited"));
    let found = report.findings.iter().any(|finding| finding.check.number() == 301 && finding.leaf == Some(leaf));
    assert!(!report.ok && found, "{what}: tiles from leaf {leaf} were due: {:#?}", report.findings);
}

#[test]
fn untampered_copies_pass_the_audit() {
    for copy in [small(), large()] {
        let report = copy.audit().unwrap();
        assert!(report.ok && report.entries == copy.size, "{:#?}", report.findings);
    }
}

#[test]
fn changing_any_byte_of_the_checkpoint_or_genesis_is_detected() {
    let copy = small();
    for file in ["checkpoint", "genesis"] {
        for at in 0..copy.files[file].len() {
            let flipped = copy.flipped(file, at, at as u8);
            // The pin does not cover the timestamp before the genesis record. Entry 0 determines it.
            let named = || flipped.audit().is_some_and(|report| report.findings.iter().any(|one| one.leaf == Some(0)));
            let refused = VerifiedSource::open(&flipped, &copy.election).is_err();
            assert!(refused || (file == "genesis" && named()), "{file}, byte {at}");
        }
    }
}

#[test]
fn audit_identifies_each_tampered_entry_of_a_small_ledger() {
    let copy = small();
    assert!(copy.size < 60, "{} entries: small enough to try each", copy.size);
    for leaf in 0..copy.size {
        let at = leaf as usize;
        let (file, offset, length) = copy.offset("entries", leaf);
        for (bit, inside) in [0, length / 2, length - 1].into_iter().enumerate() {
            assert_names_leaf("a bit", &copy.flipped(&file, offset + inside, bit as u8), leaf);
        }
        assert_names_leaf("dropped", &copy.rearranged(|items| drop(items.remove(at))), leaf);
        assert_names_leaf(
            "inserted",
            &copy.rearranged(|items| items.insert(at, items[(at + 5) % items.len()].clone())),
            leaf,
        );
        if leaf + 1 < copy.size {
            assert_names_leaf("twice", &copy.rearranged(|items| items.insert(at, items[at].clone())), leaf + 1);
            assert_names_leaf("exchanged with the next", &copy.rearranged(|items| items.swap(at, at + 1)), leaf);
            assert_names_leaf("replaced", &copy.rearranged(|items| items[at] = items[at + 1].clone()), leaf);
        }
        if leaf > 0 {
            assert_names_leaf("the tail cut", &copy.rearranged(|items| items.truncate(at)), leaf);
        }
    }
}

#[test]
fn changing_any_tile_hash_of_a_small_ledger_is_detected() {
    let copy = small();
    let tiles: Vec<String> = copy.files.keys().filter(|name| is_tile(name)).cloned().collect();
    assert_eq!(tiles.len(), 2, "{tiles:?}");
    for tile in tiles {
        for at in (0..copy.files[&tile].len()).step_by(32) {
            // Altering one partial tile makes the whole right edge differ from the published one.
            assert_names_tile(&tile, &copy.flipped(&tile, at + 7, 3), copy.size - 1);
        }
        let mut other = copy.clone();
        other.files.insert(tile.clone(), vec![7; copy.files[&tile].len()]);
        assert_names_tile("replaced", &other, copy.size - 1);
    }
}

#[test]
#[ignore = ".ci/release stories: slow"]
fn changing_any_byte_of_an_archived_checkpoint_or_the_index_is_detected() {
    let copy = small();
    let archived: Vec<String> = copy.files.keys().filter(|name| name.starts_with("checkpoints/")).cloned().collect();
    assert_eq!(archived.len(), 4, "three checkpoints and the index: {archived:?}");
    for name in archived {
        for at in 0..copy.files[&name].len() {
            let report = copy.flipped(&name, at, at as u8).audit().unwrap();
            match name.strip_prefix("checkpoints/").unwrap().parse::<u64>() {
                // Every byte of the text, the three cosignatures and the log's signature matters. A change gives a
                // false signature, or a file that is malformed or short of signatures.
                Ok(size) => {
                    let is_due = |number| [201, 208].contains(&number);
                    let named = report.findings.iter().any(|one| is_due(one.number) && one.leaf == Some(size - 1));
                    assert!(!report.ok && named, "{name}, byte {at}: {:#?}", report.findings);
                }
                Err(_) => {
                    let named = report.findings.iter().any(|one| one.number == 208);
                    assert!(!report.ok && named, "{name}, byte {at}: {:#?}", report.findings);
                }
            }
        }
        let mut gone = copy.clone();
        gone.files.remove(&name);
        let report = gone.audit().unwrap();
        // Without an index there is no archive, and the report says so instead.
        assert!(!report.ok || (name.ends_with("index") && report.checkpoints_archived == 0), "{name}");
    }
}

#[test]
fn cosignature_swapped_for_another_by_the_same_key_is_detected() {
    let copy = large();
    let sizes: Vec<String> = copy
        .files
        .keys()
        .filter(|name| name.starts_with("checkpoints/") && !name.ends_with("index"))
        .cloned()
        .collect();
    let line = |name: &str| {
        let note = String::from_utf8(copy.files[name].clone()).unwrap();
        note.lines().find(|line| line.starts_with("— university-2 ")).unwrap().to_owned()
    };
    // Give each checkpoint the genuine cosignature that the same organisation made for the next one.
    for pair in sizes.windows(2) {
        let mut other = copy.clone();
        let note = String::from_utf8(copy.files[&pair[0]].clone()).unwrap();
        other.files.insert(pair[0].clone(), note.replace(&line(&pair[0]), &line(&pair[1])).into_bytes());
        let size: u64 = pair[0].strip_prefix("checkpoints/").unwrap().parse().unwrap();
        assert_names_leaf("a cosignature of another checkpoint", &other, size - 1);
    }
    // If the latest checkpoint is affected, nothing in the copy is trusted.
    let mut other = copy.clone();
    let note = String::from_utf8(copy.files["checkpoint"].clone()).unwrap();
    other
        .files
        .insert("checkpoint".to_owned(), note.replace(&line(sizes.last().unwrap()), &line(&sizes[0])).into_bytes());
    let latest = note.contains(&line(sizes.last().unwrap()));
    assert!(!latest || other.audit().is_none());
}

/// Alters every file in a copy, whatever its name. A new kind of file is covered too, and must be added to the list.
#[test]
#[ignore = ".ci/release stories: slow"]
fn changing_any_byte_of_any_file_in_a_copy_is_detected() {
    let copy = governed();
    let kinds: BTreeSet<&str> = copy.files.keys().map(|name| kind_of(name)).collect();
    let due = [
        "blake3/tile",
        "checkpoint",
        "checkpoints",
        "checkpoints/index",
        "genesis",
        "history",
        "tile",
        "tile/confidential",
        "tile/entries",
    ];
    assert_eq!(kinds.into_iter().collect::<Vec<_>>(), due);
    assert!(copy.audit().unwrap().ok);
    // The history needs no log signature on a decision's checkpoint (FORMAT.md §8), so that line is not checked.
    let history = String::from_utf8_lossy(&copy.files["history"]).into_owned();
    let line = history.rsplit('\n').find(|line| line.starts_with("\u{2014} rehearsal.")).unwrap();
    let weightless = |name: &str, at: usize| {
        let end = copy.files["history"].len() - 1;
        name == "history" && (end - line.len()..end).contains(&at)
    };
    let unseen = |name: &str, at: usize| {
        copy.flipped(name, at, at as u8).audit().is_some_and(|report| report.ok) && !weightless(name, at)
    };
    let places: Vec<(&String, usize)> = copy
        .files
        .iter()
        .flat_map(|(name, bytes)| {
            // Each entry is tested individually above, so only every seventh byte is tested here.
            let step = if kind_of(name) == "tile/entries" { 7 } else { 1 };
            (0..bytes.len()).step_by(step).map(move |at| (name, at))
        })
        .collect();
    let half = places.len() / 2;
    let walk = |places: &[(&String, usize)]| -> Vec<String> {
        places.iter().filter(|(name, at)| unseen(name, *at)).map(|(name, at)| format!("{name}, byte {at}")).collect()
    };
    let (first, second) = std::thread::scope(|scope| {
        let other = scope.spawn(|| walk(&places[half..]));
        (walk(&places[..half]), other.join().unwrap())
    });
    assert!(first.is_empty() && second.is_empty(), "changed, and nothing found: {first:?} {second:?}");
    // If a file is missing, whatever needs it must report that.
    for name in copy.files.keys() {
        let mut without = copy.clone();
        without.files.remove(name);
        // Without an index there is no archive, and without bodies their checks are skipped. The report mentions both.
        // The genesis record is also entry 0, and a history that changes neither the policy nor the log keys is not
        // needed.
        let optional = ["checkpoints/index", "genesis", "history", "tile/confidential"].contains(&kind_of(name));
        assert!(
            optional || without.audit().is_none_or(|report| !report.ok),
            "{name} was taken away, and nothing found"
        );
    }
}

/// Appends one byte, two bytes or an extra item to each file. If the file can still be read, the audit must name it.
#[test]
fn trailing_data_in_any_file_of_a_copy_is_detected() {
    let copy = governed();
    for (name, bytes) in &copy.files {
        // The suffixes include an empty item, a one-byte item, a length without its item, and a line for text files.
        for more in [&[0][..], b"\n", &[0, 0], &[0, 1, 7], &[0, 9], b"7\n"] {
            let mut other = copy.clone();
            other.files.insert(name.clone(), [bytes, more].concat());
            let report = other.audit();
            assert!(report.as_ref().is_none_or(|report| !report.ok), "{name} with {more:?} behind it");
            if let Some(report) = report.filter(|_| ["tile/entries", "tile/confidential"].contains(&kind_of(name))) {
                let named = report.findings.iter().any(|one| one.number == 303 && one.leaf == Some(copy.size));
                assert!(named, "{name} with {more:?} behind it: {:#?}", report.findings);
            }
        }
    }
}

/// A source whose ledger has grown may only have the full file. It then replaces the partial one (C2SP tlog-tiles), and
/// its extra content is ignored.
#[test]
fn full_tile_is_accepted_in_place_of_a_partial_one() {
    let copy = governed();
    let mut other = copy.clone();
    let mut replaced = 0;
    for (name, bytes) in &copy.files {
        let Some((full, width)) = name.split_once(".p/") else { continue };
        let more = match kind_of(name) {
            "tile" | "blake3/tile" => vec![7; (256 - width.parse::<usize>().unwrap()) * 32],
            _ => [0, 1, 7].repeat(256 - width.parse::<usize>().unwrap()),
        };
        other.files.remove(name);
        other.files.insert(full.to_owned(), [bytes, &more[..]].concat());
        replaced += 1;
    }
    assert_eq!(replaced, 4, "both trees, entries and bodies");
    let report = other.audit().unwrap();
    assert!(report.ok, "{:#?}", report.findings);
}

/// Returns a file's kind, which is its path without the numbers.
fn kind_of(name: &str) -> &str {
    let kinds = ["tile/entries", "tile/confidential", "tile", "blake3/tile", "checkpoints/index", "checkpoints"];
    kinds.into_iter().find(|kind| name == *kind || name.starts_with(&format!("{kind}/"))).unwrap_or(name)
}

fn is_tile(name: &str) -> bool {
    (name.starts_with("tile/") || name.starts_with("blake3/"))
        && !name.contains("entries")
        && !name.contains("confidential")
}

#[test]
fn each_kind_of_random_tampering_with_a_larger_ledger_is_detected() {
    let number = std::env::var("TAMGA_TAMPERING_SEED").ok().and_then(|seed| seed.parse().ok()).unwrap_or(2_026);
    let copy = large();
    let mut seed = SplitMix64(number);
    let bodies: Vec<u64> =
        copy.items("confidential").iter().zip(0..).filter(|(body, _)| !body.is_empty()).map(|(_, leaf)| leaf).collect();
    let tiles: Vec<String> = copy.files.keys().filter(|name| is_tile(name)).cloned().collect();
    let archived: Vec<String> = copy
        .files
        .keys()
        .filter(|name| name.starts_with("checkpoints/") && !name.ends_with("index"))
        .cloned()
        .collect();
    for round in 0..3 {
        let what = |class: &str| format!("seed {number}, round {round}: {class}");
        let leaf = 1 + seed.below(copy.size as usize - 2) as u64;
        let at = leaf as usize;
        let (file, offset, length) = copy.offset("entries", leaf);
        let inside = seed.below(length);
        assert_names_leaf(&what("a bit of an entry"), &copy.flipped(&file, offset + inside, seed.below(8) as u8), leaf);
        assert_names_leaf(&what("dropped"), &copy.rearranged(|items| drop(items.remove(at))), leaf);
        assert_names_leaf(&what("twice"), &copy.rearranged(|items| items.insert(at, items[at].clone())), leaf + 1);
        assert_names_leaf(&what("exchanged"), &copy.rearranged(|items| items.swap(at, at + 1)), leaf);
        assert_names_leaf(&what("replaced"), &copy.rearranged(|items| items[at] = items[at + 1].clone()), leaf);
        assert_names_leaf(&what("the tail cut"), &copy.rearranged(|items| items.truncate(at)), leaf);

        let leaf = bodies[seed.below(bodies.len())];
        let (file, offset, length) = copy.offset("confidential", leaf);
        let inside = seed.below(length);
        assert_names_leaf(&what("a bit of a body"), &copy.flipped(&file, offset + inside, seed.below(8) as u8), leaf);

        let archived = &archived[seed.below(archived.len())];
        let size: u64 = archived.strip_prefix("checkpoints/").unwrap().parse().unwrap();
        let inside = seed.below(copy.files[archived].len());
        assert_names_leaf(
            &what("a bit of an archived checkpoint"),
            &copy.flipped(archived, inside, seed.below(8) as u8),
            size - 1,
        );

        let tile = &tiles[seed.below(tiles.len())];
        let inside = seed.below(copy.files[tile].len());
        let report = copy.flipped(tile, inside, seed.below(8) as u8).audit().unwrap();
        let blamed = report.findings.iter().all(|finding| finding.check.number() == 301);
        assert!(!report.ok && blamed, "{}: {tile}, byte {inside}: {:#?}", what("a bit of a tile"), report.findings);
    }
}
