//! A rejected record with counts becomes a stub whatever its code, and an auditor still refutes impossible stubs.

use crate::prelude::kit::audited::audited;
use crate::prelude::*;

fn last_entry(world: &World) -> Entry {
    Entry::from_bytes(&world.leaves.last().unwrap().entry).unwrap()
}

fn two_ballots() -> Protocol {
    protocol_4(1, &[1, 1, 0, 0, 0], &[(2, [0; 5])])
}

fn file_without_quorum(world: &mut World, body: &Protocol) {
    assert_eq!(world.file_protocol_by(unit(1), &[member_key(1, 1)], body), refused(Refusal::QuorumMissing));
}

#[test]
fn counts_stay_out_of_the_ledger_whichever_rule_is_broken_first() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    file_without_quorum(&mut world, &two_ballots());
    assert!(world.ends_with_stub());

    world.sequence -= 1;
    assert_eq!(world.file_protocol(1, &two_ballots()), refused(Refusal::SequenceUsed));
    assert!(world.ends_with_stub());

    let lines_only = Protocol { counts: vec![], form: "other".to_owned(), ..two_ballots() };
    assert_eq!(world.file_protocol(1, &lines_only), refused(Refusal::FormUnknown));
    assert!(world.ends_with_stub());

    assert_eq!(
        world.file_protocol(2, &Protocol { explanation: 99, ..two_ballots() }),
        refused(Refusal::ContentInvalid)
    );
    assert!(world.ends_with_stub());

    world.time_ms = EMBARGO_MS;
    let early = opening(1, [2, 0, 0, 0, 0], &[(1, 1)], Basis::Machine);
    assert_eq!(world.by_members(1, &early), refused(Refusal::CoverageIncomplete));
    assert!(world.ends_with_stub());
    check_story(&world);
}

#[test]
fn a_rejected_table_with_counts_is_a_stub() {
    let mut world = World::open_4(&Plan4::new(), &[]);
    let Protocol { form, form_version, lines, counts, scan, .. } = two_ballots();
    let table = SummaryTable { form, form_version, sources: vec![], lines, counts, dissenting: vec![], scan };
    assert_eq!(world.by_organisations(&[2], Scope::Constituency(1), &table), refused(Refusal::KeyNotAuthorised));
    assert!(world.ends_with_stub());
    let territorial = TerritorialTable { territory: 1, constituency: 1, table };
    assert_eq!(world.by_organisations(&[2], Scope::Election, &territorial), refused(Refusal::KeyNotAuthorised));
    assert!(world.ends_with_stub());
    check_story(&world);
}

#[test]
fn a_rejected_protocol_without_counts_is_published() {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    file_without_quorum(&mut world, &protocol_4(1, &[], &[(1, [1, 1, 0, 0, 0]), (2, [0; 5])]));
    assert!(!world.ends_with_stub());
    check_story(&world);
}

/// Returns whether an audit objects to the verdict of a stub that was filed after the embargo and then altered.
fn is_refuted(alter: impl FnOnce(&mut Entry)) -> bool {
    let mut world = World::open_4(&Plan4::new(), &[1]);
    world.time_ms = EMBARGO_MS;
    file_without_quorum(&mut world, &two_ballots());
    let mut entry = last_entry(&world);
    alter(&mut entry);
    world.leaves.last_mut().unwrap().entry = entry.to_bytes();
    let report = audited(world.state.election().unwrap(), &world, true);
    report.findings.iter().any(|finding| finding.check == Check::VerdictDiffers)
}

#[test]
fn an_auditor_refutes_a_stub_that_the_rules_cannot_give() {
    let with_code = |refusal| is_refuted(|entry| entry.verdict = Verdict::Refused(refusal));
    assert!(!with_code(Refusal::SmallCell));
    for impossible in [Refusal::Embargo, Refusal::KeyRevoked, Refusal::SequenceUsed, Refusal::StageClosed] {
        assert!(with_code(impossible), "{impossible}");
    }
    assert!(is_refuted(|entry| {
        let Payload::Stub(stub) = &mut entry.payload else { unreachable!() };
        stub.kind = Kind::StationPhase as u16;
    }));
}
