//! The notes about a commission's exports, as docs/reference/export-notes.md specifies them.

use super::*;
use tamga_ledger::kinds::{Code, Issuer, Stage, Takedown};
use tamga_ledger::state::{ExportFact, ExportNote, ExportPlace};

const AHEAD: [u64; 5] = [60, 40, 0, 0, 0];

/// Publishes two stations that give candidate 1 a lead of 40, and leaves the list of stations open.
fn publish() -> World {
    let mut world = plan_with_rule("plurality", &[3], &[(1, 200); 2]).try_found().unwrap();
    world.close_spares();
    (1..=2).for_each(|station| accepted(world.publish(station, &AHEAD)));
    world
}

fn note(world: &mut World, organisation: u32, text: &str) {
    let statement = Statement { topic: Code::from_number(7), subject: Maybe(None), text: text.to_owned() };
    accepted(world.by_organisations(&[organisation], Scope::Election, &statement));
}

fn endorse_last(world: &mut World) {
    let record = last_id(world);
    endorse(world, 2, record);
}

#[test]
fn only_the_commissions_latest_word_completes_the_list() {
    let mut world = publish();
    for (organisation, text, expected) in [
        (1, "rows=2 unfiled=0 ballots=0", Standing::Incomplete),
        (2, "list=complete", Standing::Incomplete),
        (1, "list=complete", Standing::Settled),
        (2, "list:1=open", Standing::Settled),
        (1, "list:2=open list:x=open station:+1=5 station:1=1234567890", Standing::Settled),
        (1, "list:0=open", Standing::Incomplete),
        (1, "list=complete", Standing::Settled),
        (1, "list:1=open", Standing::Incomplete),
    ] {
        note(&mut world, organisation, text);
        assert_eq!(standing(&world), expected, "{text}");
    }
}

#[test]
fn stored_declaration_counts_as_a_complete_list_until_an_export_reopens_it() {
    let mut world = publish();
    accepted(world.seal_voting_4());
    assert_eq!(standing(&world), Standing::Incomplete);
    accepted(enact(&mut world, &[1], Scope::Constituency(1), ActEffect::Elect { positions: vec![1] }));
    assert_eq!((standing(&world), world.state.seal(Stage::Results)), (Standing::Settled, None));
    world.note_export(&[ExportFact::ListOpen(1)]);
    assert_eq!(standing(&world), Standing::Incomplete);
}

#[test]
fn commission_needs_a_complete_list_to_declare_a_winner_but_not_for_other_acts() {
    let mut world = publish();
    let needs_list = |world: &mut World, organisation: u32, effect: ActEffect| {
        let act = kit::planned::legal_act("1", Issuer::Central, effect);
        let record = world.draft(Scope::Constituency(1), &[&kit::record_key(organisation)], &act);
        world.state.needs_complete_list(&record)
    };
    let elect = || ActEffect::Elect { positions: vec![1] };
    assert!(needs_list(&mut world, 1, elect()));
    assert!(!needs_list(&mut world, 2, elect()));
    assert!(!needs_list(&mut world, 1, ActEffect::Strike { position: 2 }));
    world.note_export(&[ExportFact::ListComplete]);
    assert!(!needs_list(&mut world, 1, elect()));
}

#[test]
fn claim_about_a_station_ends_with_an_endorsed_withdrawal_or_a_confirmation() {
    let differs = [ExportFact::Differs(ExportPlace::Station(Basis::Hand, 1), 100)];
    let answers: [fn(&mut World); 3] = [
        |world| {
            accepted(world.publish(1, &[61, 40, 0, 0, 0]));
            endorse_last(world);
        },
        |world| accepted(confirm(world, &[1, 2], unit(1))),
        |world| {
            note(world, 1, "station:1=agrees");
            endorse_last(world);
        },
    ];
    for answer in answers {
        let mut world = publish();
        world.note_export(&[ExportFact::ListComplete]);
        world.note_export(&differs);
        note(&mut world, 1, "rows=1 unfiled=0 ballots=0 station:2=agrees scanner:1=agrees list=complete");
        assert_eq!((standing(&world), station(&world, 1).status), (Standing::Disputed, Agreement::Differs));
        answer(&mut world);
        assert_eq!(standing(&world), Standing::Settled);
        world.note_export(&differs);
        assert_eq!(standing(&world), Standing::Disputed);
    }
}

#[test]
fn two_organisations_answer_an_unknown_row_by_endorsing_a_later_complete_list() {
    let mut world = publish();
    note(&mut world, 1, "list=complete");
    let early = last_id(&world);
    note(&mut world, 1, "row:1:Barracks=500");
    note(&mut world, 1, "row:1:Barracks=5 list=complete");
    let late = last_id(&world);
    for (organisation, record) in [(1, early), (2, early), (1, late)] {
        endorse(&mut world, organisation, record);
        assert_eq!(standing(&world), Standing::Disputed);
    }
    endorse(&mut world, 2, late);
    assert_eq!(standing(&world), Standing::Settled);
}

#[test]
fn any_number_of_rows_with_any_names_fits_a_daily_keys_notes() {
    let mut world = publish();
    let key = kit::key(900);
    let delegation = world.daily_delegation(1, &key);
    accepted(world.by_organisations(&[1], Scope::Election, &delegation));
    let name = |index: usize| ExportPlace::spell_name(&format!("{index}=open: \n{}", "Ү".repeat(index)));
    let facts = (0..200).map(|index| ExportFact::Differs(ExportPlace::Row(1, name(index)), u64::MAX)).collect_vec();
    for note in ExportNote::from_facts(ExportNote::OTHER_TOPIC, Digest([7; 32]), &facts) {
        accepted(world.record(Scope::Election, &[&key], &note.to_takedown()));
    }
    accepted(world.record(Scope::Election, &[&key], &Takedown::new(Digest([7; 32]), "row:1:other=5")));
    let names = world.state.unfiled_rows().map(|(_, name, _)| name.to_owned()).collect_vec();
    assert_eq!(names, (0..200).map(name).sorted().collect_vec());
}

#[test]
fn rejected_note_after_the_head_of_the_archive_seal_disputes_nothing_and_hides_no_earlier_one() {
    for place in [ExportPlace::Station(Basis::Hand, 1), ExportPlace::Row(1, "Barracks".to_owned())] {
        for (is_early, expected) in [(false, Standing::Settled), (true, Standing::Disputed)] {
            let differs = [ExportFact::Differs(place.clone(), 100)];
            let mut world = publish();
            world.note_export(&[ExportFact::ListComplete]);
            if is_early {
                world.note_export(&differs);
            }
            let seal = timing::sign_archive(&mut world, &[1, 2, 4], true);
            world.note_export(&differs);
            accepted(world.submit(&seal));
            timing::reject_later_records(&mut world, &[1, 2, 4]);
            assert_eq!(standing(&world), expected, "{place:?}");
        }
    }
}

#[test]
fn closed_station_is_not_said_to_have_counts_that_disagree() {
    let mut world = plan_with_rule("plurality", &[3], &[(1, 200); 2]).found();
    accepted(world.publish(1, &AHEAD));
    let mut closed = world.published_protocol(2, Basis::Hand, 0, &[0; 5]);
    closed.lines.iter_mut().for_each(|line| line.value = 0);
    accepted(world.publish_protocol(2, &closed));
    world.note_export(&[ExportFact::Differs(ExportPlace::Station(Basis::Hand, 2), 200)]);
    assert_eq!(station(&world, 2).objections, [Reason::StationClosed]);
    assert_eq!(disputed(&world), [(2, 200, Reason::StationClosed, Step::Confirm)]);
}
