//! Tests what the pages tell a signer.

use super::super::steps::{StepGroup, group_steps};
use super::super::tests::{list_steps_at, open_console, plan_with_seats};
use super::next::render_seal_warnings;
use super::page::Page;
use super::{describe, result};
use crate::service::Party;
use tamga_author::drafting::draft_territorial_table;
use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::{
    ActEffect, Basis, Body, ClosureReason, HolderClass, Issuer, KeyRegistration, Kind, LegalAct, Stage, UnitClosure,
};
use tamga_ledger::record::Scope;
pub(super) use tamga_test_election::doubts::counted;
use tamga_test_election::planned::{Plan4, legal_act, member_kinds};
use tamga_test_election::{World, doubts, key, late, public, record_key, title, unit};
use tamga_words::Language;
use tempfile::TempDir;

/// Returns the central commission's page, and the console's folder.
pub(super) fn open_page(world: &World) -> (Page, TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let console = open_console(folder.path(), world).unwrap();
    let view = console.view();
    (Page { console, view, language: Language::En, now_ms: world.time_ms, party: Some(Party::Central) }, folder)
}

/// Returns the description that the second signer of a record reads.
fn describe_to_cosigner(world: &World, scope: Scope, body: &impl Body) -> String {
    let (page, _folder) = open_page(world);
    let draft = page.builder().draft(scope, &[1, 2].map(|number| public(&record_key(number))), body).unwrap();
    describe::render(&page, &[draft]).unwrap().into_string()
}

fn render_result(world: &World) -> String {
    let (page, _folder) = open_page(world);
    result::render_current(&page).into_string()
}

#[test]
fn result_page_offers_a_confirmation_and_shows_the_cosigner_its_figures() {
    let mut world = counted(6, &[19, 7, 0, 0, 0]);
    assert!(render_result(&world).contains("/acts/new/confirm?place=North%2F2%2F1\""));
    let protocol = world.state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
    let act = legal_act("1", Issuer::Central, ActEffect::Confirm { protocol });
    let text = describe_to_cosigner(&world, Scope::Unit(unit(1)), &act);
    for words in ["checked the ballots and the signed voter list", ">12<", ">19<", ">7<", ">26<"] {
        assert!(text.contains(words), "{words}: {text}");
    }
    assert!(world.by_organisations(&[1, 2], Scope::Unit(unit(1)), &act).is_accepted());
    assert!(!render_result(&world).contains("/acts/new/confirm"));
}

#[test]
fn station_page_says_why_a_protocol_is_blocked_and_offers_a_confirmation() {
    let render = |world: &World| super::station::render_block(&open_page(world).0, unit(1)).into_string();
    assert_eq!(render(&counted(6, &[9, 3, 0, 0, 0])), "");
    // Version 6 would count these ballots as unconfirmed.
    let blocked = render(&counted(5, &[19, 7, 0, 0, 0]));
    assert!(blocked.contains("more ballots (26)") && blocked.contains("/acts/new/confirm?place=1-1"), "{blocked}");
}

#[test]
fn station_page_offers_to_confirm_a_pile_that_is_left_out_of_its_total() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    world.admit(1, 1, 0..12);
    world.close_4(1, [12, 0]);
    assert!(world.seal_voting_4().is_accepted());
    assert!(world.count_4(1, &[9, 3, 0, 0, 0], &[(2, [18, 0, 0, 0, 0])]).is_accepted());
    let render = |world: &World| super::station::render_block(&open_page(world).0, unit(1)).into_string();
    let held = render(&world);
    assert!(held.contains("left out of the total") && held.contains("/acts/new/confirm?place=North%2F2\""), "{held}");
    doubts::confirm(&mut world, 1);
    assert_eq!(render(&world), "");
}

#[test]
fn voting_seal_shows_the_voters_and_the_units_that_may_have_unsent_records() {
    let mut world = World::open_4(&Plan4::newest(), &[1, 2]);
    world.admit(1, 1, 0..3);
    world.admit(2, 2, 0..4);
    world.close_4(1, [3, 0]);
    let render = |world: &World| render_seal_warnings(&open_page(world).0, Stage::Voting).into_string();
    assert!(render(&world).contains("Voters admitted: 7<") && !render(&world).contains("unsent"));
    assert!(
        world
            .by_organisations(&[1], Scope::Unit(unit(2)), &UnitClosure { reason: ClosureReason::Equipment.code() })
            .is_accepted()
    );
    assert!(render(&world).contains("may have unsent records: North/4."));
}

#[test]
fn unconfirmed_late_admissions_are_due_and_the_last_seals_warn_of_them() {
    let mut world = World::sealed_without_courier(&late::plan(6));
    let is_raised = |world: &World| {
        let steps = list_steps_at(&world.state, world.time_ms);
        let is_due = group_steps(&steps)[&StepGroup::Due].iter().any(|(_, step)| step.id == "late-admissions");
        let warnings = render_seal_warnings(&open_page(world).0, Stage::Archive).into_string();
        [is_due, warnings.contains("unconfirmed late admissions: North/2.")]
    };
    assert!(world.identify_offline(1, 1, 3).is_accepted() && world.close_by_majority(3).is_accepted());
    assert_eq!(is_raised(&world), [true; 2]);
    let act = legal_act("1", Issuer::Central, ActEffect::ConfirmAdmissions { admissions: 1 });
    assert!(world.by_organisations(&[1, 2], Scope::Unit(unit(1)), &act).is_accepted());
    assert_eq!(is_raised(&world), [false; 2]);
}

#[test]
fn preview_of_an_annulment_shows_only_the_counts_that_change() {
    let mut world = World::open_4(&Plan4::newest(), &[1]);
    world.admit(1, 1, 0..12);
    world.admit(1, 3, 0..2);
    world.close_4(1, [12, 2]);
    assert!(world.seal_voting_4().is_accepted());
    assert!(world.count_4(1, &[9, 0, 3, 0, 0], &[(2, [1, 1, 0, 0, 0])]).is_accepted());
    let (page, _folder) = open_page(&world);
    let act = legal_act("1", Issuer::Court, ActEffect::Annul);
    let draft = page.builder().draft(Scope::Station(1), &[public(&record_key(1))], &act).unwrap();
    let preview = super::effect::render(&page, &[&draft]).into_string();
    // The second constituency only loses two uncounted ballots, and both wait for their other stations.
    assert_eq!(["<table", "scope=\"row\"", "<dl"].map(|tag| preview.matches(tag).count()), [1, 2, 0], "{preview}");
    assert!(preview.contains(">9<") && preview.contains("The outcome stays the same."), "{preview}");
}

#[test]
fn archive_seal_warns_of_an_annulled_constituency() {
    let mut world = counted(6, &[9, 3, 0, 0, 0]);
    let warns = |world: &World, stage| {
        render_seal_warnings(&open_page(world).0, stage).into_string().contains("Annulled constituencies: 1.")
    };
    assert!(!warns(&world, Stage::Archive));
    let act = legal_act("1", Issuer::Court, ActEffect::Annul);
    assert!(world.by_organisations(&[1], Scope::Constituency(1), &act).is_accepted());
    assert!(warns(&world, Stage::Archive) && !warns(&world, Stage::Results));
}

#[test]
fn a_doubtful_outcome_of_version_4_has_a_warning_beside_it() {
    assert_eq!(render_result(&counted(4, &[8, 6, 0, 0, 0])).matches("this outcome is doubtful").count(), 1);
    assert!(!render_result(&counted(4, &[9, 3, 0, 0, 0])).contains("doubt"));
}

#[test]
fn the_second_signer_is_warned_of_surplus_keys_and_of_a_missing_majority() {
    let describe = |plan: &Plan4, members: u32, devices: u32| {
        let world = World::enrolled_4(plan);
        let member =
            |number| world.grant(&key(900_000 + number), HolderClass::Member, Scope::Station(1), &member_kinds());
        let device = |number| {
            world.grant(&key(910_000 + number), HolderClass::Device, Scope::Unit(unit(1)), &[Kind::Identification])
        };
        let grants = (0..members).map(member).chain((0..devices).map(device)).collect();
        describe_to_cosigner(&world, Scope::Election, &KeyRegistration { grants })
    };
    assert!(!describe(&plan_with_seats(5), 3, 0).contains("key-warnings"));
    assert!(describe(&plan_with_seats(5), 4, 0).contains("member keys beyond its seats (5): 1"));
    assert!(describe(&plan_with_seats(7), 1, 0).contains("3 of the required 4"));
    assert!(describe(&plan_with_seats(3), 0, 1).contains("more device keys (2) than desks (1)"));
}

#[test]
fn a_ledger_of_protocols_has_its_own_steps_and_turnout_and_names_stations_by_code() {
    let mut world = tamga_test_election::protocols::ProtocolsPlan::new().found();
    assert!(world.publish(1, &[50, 30, 10, 0, 2]).is_accepted());
    let steps = list_steps_at(&world.state, world.time_ms);
    let next = steps.iter().find(|step| !step.is_done).unwrap();
    assert_eq!(next.blockers, ["No hand protocol: North/4, South/2, South/1"]);
    let (page, _folder) = open_page(&world);
    let overview = super::overview::render(&page, None).into_string();
    assert!(overview.contains("92 of 400") && !overview.contains("opened"), "{overview}");
    let places = super::fields::station_places(&page);
    for (typed, place) in
        [("South/2", Some(Scope::Station(3))), ("4", Some(Scope::Station(2))), ("2", None), ("3", None)]
    {
        let mut form = [("place".to_owned(), typed.to_owned())].into_iter().collect();
        assert_eq!(super::places::read(&page, &mut form, &places), place, "{typed}");
    }
}

#[test]
fn the_signers_of_a_summary_table_see_a_contradicted_protocol_only_in_their_own_territory() {
    let mut plan = doubts::presidential_plan(6);
    plan.extra.territories = [1, 2].map(|number| Territory::new(number, 0, title("Chui"), vec![number])).into();
    let mut world = World::open_4(&plan, &[1, 2]);
    doubts::vote(&mut world, [30, 30], [30, 30]);
    doubts::count(&mut world, 30);
    doubts::file_copy(&mut world, 2, &[3, 18, 9, 0, 0]);
    let (page, _folder) = open_page(&world);
    let form = page.definition().forms().values().next().unwrap();
    let [other, own] = [1, 2].map(|territory| {
        let signers = [public(&record_key(1))];
        let (draft, _) = draft_territorial_table(&page.builder(), page.state(), territory, 1, form, &signers).unwrap();
        super::accounts::render_for_signers(&page, &[&draft]).into_string()
    });
    assert_eq!(other, "");
    assert!(own.contains("second look") && own.contains(">3</td><td class=\"n\">10<"), "{own}");
}

#[test]
fn overview_counts_a_region_with_its_districts_and_the_result_names_annulled_voters() {
    let mut world = World::open_4(&doubts::presidential_plan(6), &[1, 2]);
    doubts::vote(&mut world, [30, 30], [30, 30]);
    doubts::count(&mut world, 30);
    let act = legal_act("1", Issuer::Central, ActEffect::Annul);
    assert!(world.by_organisations(&[1], Scope::Station(2), &act).is_accepted());
    let (page, _folder) = open_page(&world);
    let overview = super::overview::render(&page, None).into_string();
    let count_stations = |territory: u32| {
        let row = overview.split_once(&format!("data-territory=\"{territory}\"")).unwrap().1;
        row.split_once("<td class=\"n\">").unwrap().1.split_once('<').unwrap().0
    };
    assert_eq!([1, 2].map(count_stations), ["2", "1"]);
    for text in ["includes its districts", "(60 of 60)", "voters at annulled stations: 30"] {
        assert!(overview.contains(text), "{text}: {overview}");
    }
}

#[test]
fn signers_are_warned_of_an_act_that_is_dated_in_the_future() {
    let world = counted(6, &[3, 9, 0, 0, 0]);
    let today = tamga_platform::calendar::BishkekTime::new(world.time_ms);
    for (date, is_warned) in [(today.date(), false), ("2031-01-01", true)] {
        let act = legal_act("1", Issuer::Court, ActEffect::Annul);
        let html = describe_to_cosigner(&world, Scope::Election, &LegalAct { date: date.to_owned(), ..act });
        assert_eq!(html.contains("id=\"future-date\""), is_warned, "{html}");
    }
}
