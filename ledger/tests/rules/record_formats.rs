//! Tests version 2 record formats in version 1 ledgers, which older programs must be able to judge without knowing
//! them.

use crate::prelude::*;
use tamga_ledger::codec::CodecError;
use tamga_ledger::kinds::{ClosureReason, Code};
use tamga_ledger::submission::{KeyRing, KeySource, NoKeys};

fn statement() -> Statement {
    Statement { topic: Code::from_number(3), subject: Maybe(None), text: "t".to_owned() }
}

fn rejection<B: Body>(world: &mut World, scope: Scope, body: &B) -> Option<Rejection> {
    let keys = [record_key(1), record_key(2), record_key(3)];
    let keys: Vec<_> = keys.iter().collect();
    let signed = world.draft(scope, &keys, body).sign(&keys).unwrap();
    match world.try_submit(&Submission::public(signed)) {
        Outcome::Rejected(rejection) => Some(rejection),
        _ => None,
    }
}

/// In a version 1 ledger, such bytes are not a record at all.
#[test]
fn version_2_record_formats_never_enter_a_version_1_ledger() {
    for (mut world, known) in [(World::open_1(), false), (World::open_2(&[1]), true)] {
        let size = world.state.size();
        let seal = world.seal_of(Stage::Voting);
        let release = Governance::Release { version: "1.0".to_owned(), digests: vec![Digest([1; 32])] };
        let found = [
            rejection(&mut world, Scope::Unit(unit(1)), &UnitClosure { reason: ClosureReason::Connection.code() }),
            rejection(&mut world, Scope::Election, &statement()),
            rejection(&mut world, Scope::Election, &VotingSeal { seal, units: vec![] }),
            rejection(&mut world, Scope::Election, &release),
        ];
        if known {
            assert_eq!(found, [None, None, None, None]);
            continue;
        }
        let [closure, stated, seal, release] = found;
        assert_eq!((closure, stated), (Some(Rejection::UnknownKind(23)), Some(Rejection::UnknownKind(24))));
        assert_eq!(seal, Some(Rejection::UnknownKindVersion { kind: 21, version: 2 }));
        assert!(matches!(release, Some(Rejection::Body(CodecError::Shape(_)))), "{release:?}");
        assert_eq!(world.state.size(), size);
    }
}

/// A key source that forgets to state its version merely refuses too much. One that wrongly assumed version 2 would
/// diverge from the other nodes.
#[test]
fn key_source_defaults_to_rules_version_1() {
    assert_eq!((NoKeys.rules(), KeyRing::default().rules()), (1, 1));
    assert_eq!(KeyRing::of_rules(2).rules(), 2);
    assert_eq!((World::new_1().state.rules(), World::new_2().state.rules()), (1, 2));
}

/// An older program would read a grant that includes kind 24 as a grant of different kinds.
#[test]
fn version_1_grants_cannot_include_version_2_kinds() {
    for (mut world, due) in [(World::new_1(), refused(Refusal::ContentInvalid)), (World::new_2(), clean())] {
        let scope = Scope::Unit(unit(1));
        let grants =
            vec![world.grant(&device_key(1), HolderClass::Device, scope, &[Kind::Identification, Kind::Statement])];
        assert_eq!(world.record(Scope::Election, &[&record_key(1)], &KeyRegistration { grants }), due);
        let kinds = |key| world.state.key(&id(&key)).unwrap().kinds.clone();
        let since = world.state.rules();
        let has = |kinds: Vec<u16>, kind: Kind| kinds.contains(&(kind as u16));
        assert_eq!(has(kinds(record_key(1)), Kind::UnitClosure), since == 2);
        assert_eq!(has(kinds(record_key(2)), Kind::Statement), since == 2);
        assert!(!has(kinds(record_key(2)), Kind::UnitClosure), "the commission's alone");
        assert_eq!(has(kinds(promise_key(1)), Kind::Statement), since == 2);
    }
}

/// The lists in docs/reference/RULES.md §15 must match the code.
#[test]
fn every_code_is_listed_in_rules_md_with_its_name() {
    let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/RULES.md");
    let text = std::fs::read_to_string(path).unwrap();
    let section = text.split("\n## 15.").nth(1).unwrap().split("\n## ").next().unwrap();
    let read_list = |list: &str| {
        let words: Vec<&str> = list.split_whitespace().collect();
        let mut codes: Vec<(u16, String)> =
            words.chunks(2).map(|code| (code[0].parse().unwrap(), code[1].to_owned())).collect();
        codes.sort();
        codes
    };
    let lists: Vec<_> = section.split("```").skip(1).step_by(2).map(read_list).collect();
    let refusals: Vec<_> = RefusalKind::ALL.iter().map(|code| (code.number(), code.to_string())).collect();
    let flags: Vec<_> = FlagCode::ALL.iter().map(|code| (code.number(), code.to_string())).collect();
    assert_eq!(lists, [refusals, flags]);
}
