//! Tests interoperability with Go's notes, trees, policies, proofs and tlog clients (`golang.org/x/mod/sumdb`,
//! `transparency-dev/merkle` and `/formats`, `filippo.io/torchwood`). They check our vectors and a copy of a ledger,
//! and we check their output.

use crate::prelude::*;
use std::path::Path;
use std::process::Command;
use tamga_ledger::note::{Checkpoint, SignedNote};
use tamga_ledger::tree::{ConsistencyProof, InclusionProof, TileKind, TilePath, TileWidth, TreeHash as _};
use tamga_test_election::tools::go_checker;

#[test]
#[ignore = ".ci/run: needs Go"]
fn trees_and_notes_are_interoperable_with_go() {
    let folder = tempfile::tempdir().unwrap();
    let program = go_checker(folder.path());
    let vectors = Path::new(env!("CARGO_MANIFEST_DIR")).join("vectors/json");
    let output = Command::new(&program).arg("check").arg(vectors).output().unwrap();
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output.status.success() && printed.contains(" comparisons, 0 wrong"), "{printed}");

    let made = Command::new(&program).arg("make").output().unwrap();
    let made: Value = serde_json::from_slice(&made.stdout).unwrap();
    let text = |name: &str| made[name].as_str().unwrap().to_owned();
    let key: VerifierKey = text("Vkey").parse().unwrap();
    assert_eq!(key.to_string(), text("Vkey"));
    let note = SignedNote::from_bytes(text("Note").as_bytes()).unwrap();
    assert_eq!(note.to_string(), text("Note"));
    assert_eq!(key.verify(note.text(), &note.signatures()[0]), Ok(None));
    let checkpoint: Checkpoint = note.text().parse().unwrap();
    let root: Hash = text("Root").parse().unwrap();
    assert_eq!(checkpoint.roots.sha256, root);

    let path = |value: &Value| -> Vec<Hash> {
        value.as_array().unwrap().iter().map(|hash| hash.as_str().unwrap().parse().unwrap()).collect()
    };
    let size = TreeSize::new(made["Size"].as_u64().unwrap()).unwrap();
    for (place, proof) in made["Inclusion"].as_object().unwrap() {
        let number: u64 = place.parse().unwrap();
        let leaf = Sha256Tree::leaf(&crate::trees::entry(number));
        let proof = InclusionProof::<Sha256Tree>::new(path(proof)).unwrap();
        proof.verify(leaf, LeafIndex::new(number).unwrap(), size, &root).unwrap();
    }
    let old = TreeSize::new(made["OldSize"].as_u64().unwrap()).unwrap();
    let proof = ConsistencyProof::<Sha256Tree>::new(path(&made["Consistency"])).unwrap();
    proof.verify(old, &text("OldRoot").parse().unwrap(), size, &root).unwrap();

    for (what, theirs) in made["TilePaths"].as_object().unwrap() {
        let numbers: Vec<i64> = what.split(' ').map(|number| number.parse().unwrap()).collect();
        let (kind, theirs) = match numbers[0] {
            -1 => (TileKind::Entries, theirs.as_str().unwrap().replace("/data/", "/entries/")),
            level => (TileKind::Hashes(level as u8), theirs.as_str().unwrap().to_owned()),
        };
        let ours = TilePath::new(kind, numbers[1] as u64, TileWidth::new(numbers[2] as u64).unwrap()).unwrap();
        // Go's paths include the tile height. C2SP's do not, because the height is always 8.
        assert_eq!(ours.to_string(), theirs.replacen("tile/8/", "tile/", 1));
    }
}

/// Parses `c2sp.org/tlog-proof@v1` by its specification, and checks it with `ct-merkle` and `signed_note`.
#[test]
fn receipt_exported_as_tlog_proof_verifies_with_third_party_libraries() {
    use base64::Engine as _;
    let base64 = base64::engine::general_purpose::STANDARD;
    let day = Day::whole();
    for leaf in [0, 40, 177] {
        let receipt = crate::notes::receipt(&day, leaf);
        let proof = receipt.to_tlog_proof();
        let (head, checkpoint) = proof.split_once("\n\n").unwrap();
        let mut lines = head.lines();
        assert_eq!(lines.next(), Some("c2sp.org/tlog-proof@v1"));
        assert_eq!(lines.next(), Some(format!("index {leaf}").as_str()));
        let path: Vec<u8> = lines.flat_map(|line| base64.decode(line).unwrap()).collect();

        let note = signed_note::Note::from_bytes(checkpoint.as_bytes()).unwrap();
        let text = String::from_utf8(note.text().to_vec()).unwrap();
        let fields: Vec<&str> = text.lines().collect();
        let root = sha2::digest::Output::<sha2::Sha256>::try_from(&base64.decode(fields[2]).unwrap()[..]).unwrap();
        let root = ct_merkle::RootHash::<sha2::Sha256>::new(root, fields[1].parse().unwrap());
        let path = ct_merkle::InclusionProof::<sha2::Sha256>::try_from_bytes(path).unwrap();
        root.verify_inclusion(&day.world.leaves[leaf as usize].entry, leaf, &path).unwrap();
    }
}

/// A third-party client (`filippo.io/torchwood`) reads a copy of the ledger as an ordinary C2SP tlog: tiles, entry
/// bundles, and the checkpoint under a tlog-policy. Each of our `.tlog-proof` files must equal the one that it writes.
#[test]
#[ignore = ".ci/run: needs Go"]
fn third_party_tlog_client_reads_a_copy_of_the_ledger() {
    let folder = tempfile::tempdir().unwrap();
    let program = go_checker(folder.path());
    let day = Day::whole();
    let copy = folder.path().join("copy");
    let proofs = folder.path().join("proofs");
    let policy = folder.path().join("policy");
    let mut ledger = crate::checker::copy_of(&day);
    ledger.write(&copy);
    std::fs::create_dir(&proofs).unwrap();
    for leaf in 0..day.world.leaves.len() as u64 {
        std::fs::write(proofs.join(leaf.to_string()), crate::notes::receipt(&day, leaf).to_tlog_proof()).unwrap();
    }
    let origin = KeyName::new(ledger.note.lines().next().unwrap()).unwrap();
    let log = VerifierKey::new(origin, KeyRole::Log, &public(&log_key(1)).0).unwrap();
    let in_force = day.world.state.nodes().epochs().last().unwrap().policy.clone();
    std::fs::write(&policy, format!("log {log}\n{in_force}")).unwrap();
    let read = || {
        let output = Command::new(&program).arg("read").args([&copy, &policy, &proofs]).output().unwrap();
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.success(), printed)
    };
    let (good, printed) = read();
    assert!(good && printed.contains(" comparisons, 0 wrong"), "{printed}");
    // Falsify an entry, but leave the checkpoint intact.
    let last = ledger.entries[90].len() - 1;
    ledger.entries[90][last] ^= 1;
    let tiles = copy.join("tile/0/000");
    let bundle = copy.join("tile/entries/000");
    let sound = std::fs::read(&tiles).unwrap();
    ledger.write(&copy);
    std::fs::write(&tiles, sound).unwrap();
    assert!(bundle.exists() && !read().0);
    // The genesis record's policy accepts no checkpoint from after the change.
    std::fs::write(&policy, format!("log {log}\n{}", election_1().trust_policy)).unwrap();
    ledger.entries[90][last] ^= 1;
    ledger.write(&copy);
    assert!(!read().0);
}
