//! A quorum with the commission may declare another outcome than the calculated one, which settles neither.

use super::timing::{AHEAD, BEHIND, LEVEL, publish};
use super::*;
use tamga_labels::outcome::describe_winners;
use tamga_ledger::kinds::{Issuer, OutcomeClaim};
use tamga_ledger::results::Results;
use tamga_ledger::verdict::RefusalKind;
use tamga_words::Language;

const CONTEST: Scope = Scope::Constituency(1);

/// Records the commission's declaration with these signers. Returns its revision, and why nodes would turn it away.
fn declare(world: &mut World, signers: &[u32], winner: u32) -> (u32, Option<RefusalKind>) {
    let effect = ActEffect::Elect { positions: vec![winner] };
    let act = kit::planned::legal_act(&world.sequence.to_string(), Issuer::Central, effect);
    let keys = signers.iter().copied().map(kit::record_key).collect_vec();
    let draft = world.draft(CONTEST, &keys.iter().collect_vec(), &act);
    let refusal = world.state.outcome_refusal(world.time_ms, &draft);
    accepted(world.by_organisations(signers, CONTEST, &act));
    (OutcomeClaim::from_record(&draft).unwrap().revision, refusal)
}

fn is_accused(world: &World) -> bool {
    !kit::audited::audited(world.state.election().unwrap(), world, false).findings.is_empty()
}

/// Returns a ledger on which the protocols elect candidate 1, and a quorum has declared candidate 2.
fn overrule() -> World {
    let mut world = publish(&[AHEAD, LEVEL]);
    declare(&mut world, &[1, 2, 3], 2);
    world
}

#[test]
fn only_a_quorum_with_the_commission_may_declare_another_outcome() {
    let refused = (2, Some(RefusalKind::OutcomeFalse));
    for (signers, winner, expected) in [
        (&[1][..], 2, refused),
        (&QUORUM[..], 2, refused),
        (&[1, 2, 3][..], 2, (4, None)),
        (&[1, 2, 3][..], 1, (2, None)),
    ] {
        let mut world = publish(&[AHEAD, LEVEL]);
        assert_eq!(declare(&mut world, signers, winner), expected, "{signers:?}");
        assert_eq!(is_accused(&world), expected == refused, "{signers:?}");
        assert_eq!(standing(&world) == Standing::Settled, expected.0 == 2, "{signers:?}");
    }
}

#[test]
fn other_declaration_is_described_beside_the_calculated_outcome_and_names_no_winner() {
    let world = overrule();
    let results = Results::new(&world.state);
    let status = &results.statuses[0];
    assert!(status.winners.is_empty() && !status.is_certified() && !status.is_confirmed());
    let definition = world.state.definition();
    let lines =
        describe_winners(definition, &definition.constituencies()[0], &results.contests[0].result, Language::En);
    let declared = format!("Declared in entry {}: Kim (№ 3)", last_leaf(&world));
    assert_eq!(lines[1..], [declared.as_str(), "Calculated from the protocols: Elected: Asanov"]);
}

#[test]
fn commission_alone_cannot_settle_the_calculated_outcome_against_a_quorum() {
    let undoings: [fn(&mut World); 2] = [
        |world| assert_eq!(declare(world, &[1], 1), (2, None)),
        |world| {
            let act = last_id(world);
            accepted(enact(world, &[1], Scope::Election, ActEffect::Cancel { act }));
        },
    ];
    for undo in undoings {
        let mut world = overrule();
        undo(&mut world);
        let status = Results::new(&world.state).statuses.remove(0);
        assert_eq!((status.standing, status.winners.len()), (Standing::Incomplete, 0));
        assert_eq!(status.open.lone_records, [last_leaf(&world)]);
        let record = last_id(&world);
        endorse(&mut world, 2, record);
        assert_eq!(standing(&world), Standing::Settled);
    }
}

#[test]
fn other_declaration_closes_no_open_act_and_ends_no_dispute() {
    let mut world = publish(&[BEHIND, [45, 40, 0, 0, 0]]);
    accepted(enact(&mut world, &[1], Scope::Station(1), ActEffect::Annul));
    let annulment = last_leaf(&world);
    declare(&mut world, &[1, 2, 3], 3);
    assert_eq!(contest(&world).to_endorse, [annulment]);

    let mut world = overrule();
    accepted(world.file_copy(3, 1, &BEHIND, None));
    assert_eq!(standing(&world), Standing::Disputed);
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn independent_checker_agrees_on_another_declared_outcome() {
    let mut replaced = overrule();
    declare(&mut replaced, &[1], 1);
    checker::assert_agrees(&[overrule(), replaced]);
}
