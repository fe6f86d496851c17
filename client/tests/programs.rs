//! An audit lists the program that each node claims to run.

use crate::prelude::*;
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Statement, Topic};
use tamga_verify::report::audit::program_word;
use tamga_verify::report::programs;

#[test]
fn node_executables_are_compared_with_the_approved_releases() {
    assert!(programs(&World::founded(0, Setting::version(1)).state).is_empty(), "version 1 has no statements");

    let mut world = World::newest();
    let keys = ORGANISATIONS.map(|name| key(&format!("{name}/record")));
    let [released, own] = [Digest([7; 32]), Digest([9; 32])];
    let release = Governance::Release { version: "1.2.0".to_owned(), digests: vec![released] };
    world.accept(world.scribe.write(Scope::Election, &keys.each_ref(), &release).unwrap());
    for (node, digest) in [("cec", released), ("university", own)] {
        let body = Statement { topic: Topic::Program.code(), subject: Maybe(Some(digest)), text: String::new() };
        world.accept(world.scribe.write(Scope::Election, &[&key(&format!("{node}/promise"))], &body).unwrap());
    }
    let found = programs(&world.state);
    let output: Vec<(&str, String)> =
        found.iter().map(|one| (one.organisation.as_str(), program_word(one, Language::En))).collect();
    let due =
        [("cec", "1.2.0"), ("university", "not a release announced by the organisations"), ("observers", "not stated")];
    assert_eq!(output, due.map(|(name, output)| (name, output.to_owned())));
    assert_eq!(found[1].sha256, Some(own.to_string()));
}
