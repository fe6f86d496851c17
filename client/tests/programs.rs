//! Under rules version 2, an audit lists the program that each node claims to run.

use crate::prelude::*;
use tamga_client::report::audit::program_word;
use tamga_client::report::programs;
use tamga_ledger::ids::{Maybe, Nonce};
use tamga_ledger::judge::IntegrationOutcome;
use tamga_ledger::kinds::{Election, Statement, Topic};
use tamga_ledger::submission::authenticate;

fn submit(state: &mut State, election: &ElectionId, submission: Submission) {
    let authentic = authenticate(&submission.to_bytes(), election, state).unwrap();
    let IntegrationOutcome::Leaf(leaf) = state.integrate(2_000, authentic) else { panic!("not a new leaf") };
    assert_eq!(leaf.verdict, Verdict::Accepted(Vec::new()));
}

#[test]
fn node_executables_are_compared_with_the_approved_releases() {
    let world = World::version_1();
    assert!(programs(&world.state).is_empty(), "version 1 has no statements");
    // The same election, founded under version 2.
    let keys = ORGANISATIONS.map(|name| key(&format!("{name}/record")));
    let keys: Vec<_> = keys.iter().collect();
    let mut genesis = world.genesis.signed.parse().unwrap();
    let election = Election { rules_version: 2, ..Election::from_bytes(&genesis.body).unwrap() };
    genesis.body = election.to_bytes();
    let genesis = Submission::public(genesis.sign(&keys).unwrap());
    let mut state = State::empty();
    submit(&mut state, &ElectionId::ZERO, genesis);
    let id = state.election_id();

    let [released, own] = [Digest([7; 32]), Digest([9; 32])];
    let release = Governance::Release { version: "1.2.0".to_owned(), digests: vec![released] };
    let record = Record::draft(id, Scope::Election, &keys, 1, Nonce([5; 16]), &release);
    submit(&mut state, &id, Submission::public(record.sign(&keys).unwrap()));
    for (node, digest) in [("cec", released), ("university", own)] {
        let key = key(&format!("{node}/promise"));
        let body = Statement { topic: Topic::Program as u8, subject: Maybe(Some(digest)), text: String::new() };
        let record = Record::draft(id, Scope::Election, &[&key], 1, Nonce([6; 16]), &body);
        submit(&mut state, &id, Submission::public(record.sign(&[&key]).unwrap()));
    }
    let found = programs(&state);
    let output: Vec<(&str, String)> =
        found.iter().map(|one| (one.organisation.as_str(), program_word(one, Language::En))).collect();
    let due =
        [("cec", "1.2.0"), ("university", "not a release announced by the organisations"), ("observers", "not stated")];
    assert_eq!(output, due.map(|(name, output)| (name, output.to_owned())));
    assert_eq!(found[1].sha256, Some(own.to_string()));
}
