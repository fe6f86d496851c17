//! Holders decrypt the parts that units stored under rules versions 1 to 3.
//!
//! Tamga 0.5.0 wrote the files in `data/parts`, all for unit 1/1. `closed.sealed` has the first file format, which
//! states no embargo. The embargo of `resumed.sealed` has ended, and that of `embargoed.sealed` ends in the year 2200.

use crate::prelude::*;
use ed25519_dalek::SigningKey;

/// Returns a desk with the stored parts, and the keys of their holders in the folders `1` to `3`.
fn desk_with_parts() -> Desk {
    let desk = Desk::new();
    for name in ["closed.sealed", "resumed.sealed", "embargoed.sealed"] {
        std::fs::copy(repository_path("client/tests/data/parts").join(name), desk.path(name)).unwrap();
    }
    for holder in 1..=3 {
        desk.write_key(&holder.to_string(), &SigningKey::from_bytes(&[holder; 32]));
    }
    desk
}

#[test]
fn damaged_part_does_not_block_decrypting_the_others() {
    let _snapshot = snapshot!();
    let desk = desk_with_parts();
    std::fs::write(desk.path("damaged.sealed"), &desk.read("closed.sealed")[..500]).unwrap();
    desk.run("holders unlock damaged.sealed closed.sealed --key 1/record.key --out first.unlock").snapshot(1);
    desk.run("holders open damaged.sealed closed.sealed --with first.unlock --key 2/record.key").snapshot(1);
    // If nothing can be decrypted, nothing is written.
    desk.run("holders unlock damaged.sealed --key 1/record.key --out none.unlock").ended_with(2);
    assert!(!desk.path("none.unlock").exists());
}

/// A unit that was closed by mistake continued and encrypted its part again. Neither part replaces the other.
#[test]
fn two_parts_of_one_unit_are_both_kept() {
    let _snapshot = snapshot!();
    let desk = desk_with_parts();
    desk.run("holders unlock closed.sealed resumed.sealed --key 1/record.key --out first.unlock").ended_with(0);
    for _ in 0..2 {
        desk.run("holders open closed.sealed resumed.sealed --with first.unlock --key 3/record.key --out parts")
            .snapshot(0);
        assert_eq!(std::fs::read_dir(desk.path("parts")).unwrap().count(), 2);
    }
    for (name, counts) in [("parts/1-1.part", [2, 0, 0, 0, 0]), ("parts/1-1.2.part", [2, 1, 0, 0, 0])] {
        assert_eq!(Part::from_json(&desk.read(name)).unwrap().opening(1).unwrap().counts.as_slice(), counts);
    }
}

#[test]
fn holder_contributes_nothing_before_the_embargo_ends() {
    let _snapshot = snapshot!();
    let desk = desk_with_parts();
    let unlock = |file: &str| desk.run(&format!("holders unlock {file} --key 1/record.key --out a.unlock --json"));
    assert_eq!(unlock("embargoed.sealed").ended_with(2).json()["code"], "draft.embargo");
    desk.run("holders unlock embargoed.sealed --key 1/record.key --out a.unlock").snapshot(2);

    // Neither the second holder nor a damaged medium can change the file unnoticed.
    let sealed: Value = serde_json::from_slice(&desk.read("embargoed.sealed")).unwrap();
    let shortened = &sealed["part"].as_str().unwrap()[2..];
    for changes in [
        json!({ "embargo_ms": 1 }),
        json!({ "embargo_ms": null }),
        json!({ "embargo_ms": null, "format": "tamga-sealed-part/v1" }),
        json!({ "part": shortened }),
    ] {
        let mut changed = sealed.clone();
        changed.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
        desk.write("changed.sealed", &changed.to_string());
        assert_ne!(unlock("changed.sealed").ended_with(2).json()["code"], "draft.embargo", "{changes}");
    }
    assert!(!desk.path("a.unlock").exists());
}
