//! Tests what commands report about copies with altered or missing files.

use super::{World, bundle, copy, ledger, offset_of, run, tamga};
use tamga_test_support::files::change_file;
use tamga_test_support::files::read_files;

#[test]
fn first_bad_entry_is_reported_whichever_byte_is_changed() {
    for (index, place, inside) in [(0, 0, 5), (0, 255, 40), (1, 100, 3), (1, 100, -1), (1, 7, -2), (2, 3, 20)] {
        let copy = copy();
        let mut path = bundle(copy.path(), index);
        if !path.is_file() {
            let folder = path.with_extension("p");
            path = std::fs::read_dir(folder).unwrap().next().unwrap().unwrap().path();
        }
        let mut bytes = std::fs::read(&path).unwrap();
        let at = (offset_of(&bytes, place) as i64 + inside) as usize;
        bytes[at] ^= 0x01;
        std::fs::write(&path, bytes).unwrap();
        let (code, audit) = run("audit", copy.path(), &[]);
        let leaf = index * 256 + place as u64;
        assert_eq!(code, 1, "bundle {index} entry {place} byte {inside}");
        assert_eq!(audit["audit"]["findings"][0]["leaf"], leaf, "bundle {index} entry {place} byte {inside}");
        let (code, results) = run("results", copy.path(), &[]);
        assert_eq!((code, results.get("results")), (1, None), "no results out of a ledger that does not hold");
    }
}

#[test]
fn changed_tiles_are_findings_and_blame_no_entry() {
    for tile in ["tile/0/000", "blake3/tile/0/001"] {
        let copy = copy();
        let path = copy.path().join(tile);
        change_file(&path, |bytes| bytes[1000] ^= 0x80);
        let (code, audit) = run("audit", copy.path(), &[]);
        let findings = audit["audit"]["findings"].as_array().unwrap();
        assert_eq!((code, findings.len(), findings[0]["check"].as_str()), (1, 1, Some("tile-differs")), "{audit:#}");
    }
}

#[test]
fn a_changed_confidential_body_is_found() {
    let copy = copy();
    let (path, mut bytes) = read_files(&copy.path().join("tile/confidential"))
        .into_iter()
        .find(|(_, bytes)| bytes.iter().any(|byte| *byte != 0))
        .unwrap();
    let at = bytes.iter().rposition(|byte| *byte != 0).unwrap();
    bytes[at] ^= 0x01;
    std::fs::write(path, bytes).unwrap();
    let (code, audit) = run("audit", copy.path(), &[]);
    assert_eq!((code, audit["audit"]["findings"][0]["check"].as_str()), (1, Some("record-unauthentic")));
}

#[test]
fn a_checkpoint_without_quorum_is_unchecked() {
    let copy = copy();
    std::fs::write(copy.path().join("checkpoint"), ledger().world.checkpoint(&["cec", "university"])).unwrap();
    for command in ["checkpoint", "audit", "results"] {
        let (code, answer) = run(command, copy.path(), &[]);
        assert_eq!(code, 2);
        assert!(answer["error"].as_str().unwrap().contains("trust policy is not satisfied"), "{answer}");
    }
}

#[test]
fn missing_files_are_unchecked_not_refuted() {
    let copy = copy();
    std::fs::remove_file(bundle(copy.path(), 1)).unwrap();
    let (code, answer) = run("audit", copy.path(), &[]);
    assert_eq!((code, answer["outcome"].as_str()), (2, Some("unchecked")), "{answer}");
}

/// A script that polls once only sees the exit code. A server that returns to an older state has not lied, but
/// something is wrong.
#[test]
fn single_poll_of_a_server_that_rolled_back_exits_with_an_error() {
    let mut world = World::newest();
    let folder = tempfile::tempdir().unwrap();
    let place = |name: &str| folder.path().join(name);
    let publish = |world: &World, name: &str| world.save_copy(&place(name));
    publish(&world, "old");
    world.seal_roll();
    publish(&world, "one");
    publish(&world, "other");
    let genesis = world.scribe.election().to_string();
    let [one, other, state] = ["one", "other", "state"].map(|name| place(name).display().to_string());
    let look = |sources: &[&str]| {
        let options = ["watch", "--once", "--plain", "--genesis", &genesis, "--state", &state];
        tamga(&[&options[..], sources].concat()).code
    };
    // The first server has the files needed to compare the other's older state.
    assert_eq!(look(&[&one]), 0);
    assert_eq!(look(&[&one, &other]), 0);
    std::fs::remove_dir_all(&other).unwrap();
    std::fs::rename(place("old"), &other).unwrap();
    assert_eq!(look(&[&one, &other]), 2);
}
