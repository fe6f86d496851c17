//! Tests the paper audit's forms, and what its pages tell the commission and the signers.

use super::super::super::board::StationProblem;
use super::super::super::proposal::review;
use super::super::tests::open_page;
use super::*;
use crate::audit_board::keys::{KeyFolder, KeyRequest, read_requests};
use crate::audit_board::tests::{form, presidential, start_audit, text_of};
use crate::warnings::seal_warnings;
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_keys::Passphrase;
use tamga_ledger::kinds::{
    AuditCount, AuditMethod, AuditPlan, BallotCondition, BettingPlan, Content, Delegation, Stage,
};
use tamga_platform::calendar::BishkekTime;
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_test_election::founding::organisation_name;
use tamga_test_election::{World, public, record_key};
use tamga_words::Language;

const QUORUM: &str = "with=org2&with=org3";

#[track_caller]
fn assert_acceptable(page: &Page, draft: &Draft) {
    let number = page.state().next_number(&draft.record().author_key().unwrap()).unwrap();
    assert_eq!(review(page.state(), &draft.clone().with_sequence(number).unwrap(), page.now_ms), Ok(Vec::new()));
}

fn describe_to_signer(page: &Page, draft: &Draft) -> String {
    super::super::describe::render(page, std::slice::from_ref(draft)).unwrap().into_string()
}

#[test]
fn the_plan_form_uses_local_time_and_questions_a_mistyped_year() {
    let (page, _folder) = open_page(&presidential());
    let submit = |time: &str| {
        let mut form = form(&format!("roll={time}&risk_limit=50000&draws=4&{QUORUM}"));
        (plan::read_plan(&page, &mut form).unwrap(), form)
    };
    let (mistyped, rejected) = submit("2072-01-26 14:00");
    assert!(rejected.error("roll").unwrap().contains("2072-01-26 14:00 (UTC+6)"));
    assert!(describe_to_signer(&page, &mistyped).contains("id=\"distant\""));
    assert!(submit("2020-01-26 14:00").1.has_errors());

    let time = format!("{} 14:00", BishkekTime::new(page.now_ms + 86_400_000).date());
    let (draft, accepted) = submit(&time);
    assert!(!accepted.has_errors());
    let draws_max = Content::decode_as::<BettingPlan>(draft.record()).ok().map(|plan| plan.method.draws_max);
    assert_eq!(draws_max, Some(4));
    // The console adds the claim to every proposal that needs one.
    let draft = draft.with_claim(page.state(), page.now_ms).unwrap();
    assert_acceptable(&page, &draft);
    let text = describe_to_signer(&page, &draft);
    assert!(text.contains(&format!("{time} (UTC+6)")) && text.contains("Units to count"), "{text}");
    assert!(!text.contains("distant"), "{text}");
}

#[test]
fn the_dice_form_waits_for_the_announced_time_and_shows_signers_the_digits() {
    let mut world = presidential();
    let roll_ms = world.time_ms + 60_000;
    let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms };
    let plan = BettingPlan::new(plan, AuditMethod::new(900_000, 0, 0));
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &plan).is_accepted());
    let (mut page, _folder) = open_page(&world);
    let submit = |page: &Page, dice: &str| {
        let mut form = form(&format!("plan={}&dice={dice}&{QUORUM}", world.state.paper_audits()[0].leaf));
        (plan::read_dice(page, &mut form).unwrap(), form)
    };
    assert!(submit(&page, "31415 92653 58979 32384").1.error("plan").is_some());
    page.now_ms = roll_ms;
    assert!(submit(&page, "31415 92653 58979 3238").1.error("dice").is_some());
    let (draft, accepted) = submit(&page, "3141592653 5897932384");
    assert!(!accepted.has_errors());
    assert_acceptable(&page, &draft);
    assert!(describe_to_signer(&page, &draft).contains(">92653<"));
}

/// Creates a board member's key, and returns the request for their organisation.
fn create_request(world: &World, organisation: u32) -> KeyRequest {
    let folder = tempfile::tempdir().unwrap();
    let election = world.state.election_id();
    let keys = KeyFolder::new(Arc::new(OsDisk), folder.path().to_owned(), election, Arc::new(OsEntropy));
    keys.create(&organisation_name(organisation), &Passphrase::new("four quite unrelated words")).unwrap();
    read_requests(&OsDisk, folder.path(), &election).unwrap().remove(0)
}

#[test]
fn an_organisation_assigns_its_own_member_alone_and_keeps_earlier_units() {
    let mut world = presidential();
    start_audit(&mut world, &[1]);
    let request = create_request(&world, 1);
    let mut assigned = Vec::new();
    for index in 0..2 {
        let (page, _folder) = open_page(&world);
        let foreign = create_request(&world, 2).to_bytes().unwrap();
        assert!(boards::store_requests(&page, &[&foreign]).unwrap_err().contains("another organisation"));
        let relabelled = String::from_utf8(foreign).unwrap().replace("org2", "org1");
        assert!(boards::store_requests(&page, &[relabelled.as_bytes()]).unwrap_err().contains("damaged"));
        boards::store_requests(&page, &[&request.to_bytes().unwrap()]).unwrap();

        let unit = list_open_units(&page)[index].unit;
        assigned.push(unit);
        let mut form = form(&format!("key={}&unit={}", request.key.id(), place_value(Scope::Unit(unit))));
        let draft = boards::read_assignment(&page, &mut form).unwrap().remove(0);
        assert!(!form.has_errors());
        assert_eq!(draft.record().signers, [public(&record_key(1)).id()]);
        assert!(describe_to_signer(&page, &draft).contains(&crate::service::fingerprint(&request.key)));
        let delegation = Content::decode_as::<Delegation>(draft.record()).unwrap();
        assert_eq!(delegation.grants[0].units, assigned);
        assert!(world.by_organisations(&[1], Scope::Election, &delegation).is_accepted());
    }
    let (page, _folder) = open_page(&world);
    assert_eq!(list_open_units(&page).iter().filter(|one| one.organisations.len() == 1).count(), 2);
}

#[test]
fn a_failed_audit_reaches_the_status_board_both_seals_and_the_recount_form() {
    use crate::audit_board::tests::{count_presidential, record_plan};
    // Under a plan without a method, record keys can sign the counts.
    let mut world = count_presidential(tamga_test_election::planned::Plan4::new());
    record_plan(&mut world, &[1], |plan| plan);
    let (unfinished, _folder) = open_page(&world);
    assert!(render_failure(&unfinished).into_string().is_empty() && list_recounts(&unfinished).is_empty());
    for station in 1..=6 {
        let counts = match station {
            1 => vec![10, 1, 1, 0, 0],
            6 => vec![10, 1, 0, 0, 1],
            _ => vec![1, 10, 1, 0, 0],
        };
        let plan = world.state.paper_audits()[0].id;
        let count =
            AuditCount { plan, condition: BallotCondition::Intact.code(), counts, mismatches: Vec::new(), line: 12 };
        assert!(world.by_organisations(&[2, 3], Scope::Unit(tamga_test_election::unit(station)), &count).is_accepted());
    }
    let (failed, _folder) = open_page(&world);
    for (page, stage) in
        [&unfinished, &failed].into_iter().flat_map(|page| [(page, Stage::Results), (page, Stage::Archive)])
    {
        let warnings = seal_warnings(page.state(), stage, page.now_ms, Language::En);
        assert!(warnings[0].starts_with("The paper audit has not confirmed the outcome"), "{warnings:?}");
    }
    assert!(render_failure(&failed).into_string().contains("Outcome not confirmed"));
    assert!(text_of(render(&failed)).contains(RECOUNTS_PATH));
    let rows = super::super::board::list_rows(&failed, None);
    let disputed = rows.iter().filter(|row| row.problems.contains(&StationProblem::AuditDiffers));
    assert_eq!(disputed.map(|row| row.station.number).collect::<Vec<_>>(), [2, 3, 4, 5, 6]);

    // Station 6 differs only slightly, so the board and the form must both say that, and both call for its recount.
    assert!(rows.iter().all(|row| row.slight_difference.is_some() == (row.station.number == 6)));
    let choices = render_recount_choices(&failed, &FormData::default()).into_string();
    assert_eq!([" checked", "differ slightly"].map(|text| choices.matches(text).count()), [5, 1]);
    let chosen = read_recount_choices(&failed, &mut form("place=1-1&place=2-1&place=5-1")).unwrap();
    assert_eq!(chosen, [2, 5].map(|station| Scope::Unit(tamga_test_election::unit(station))));
}
