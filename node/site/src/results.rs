//! The results page, which shows who wins the seats in each constituency.

use maud::{Markup, html};
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{ConstituencyResult, Seats, SecondRound};

use super::frame::PageContent;
use super::lang::Phrase;
use super::{Response, Scene, constituency, decisions, find, overview, race, tables, territories, words};

/// Serves `GET /{lang}/results`, the results page.
pub(super) fn page(scene: Scene) -> Response {
    let races = race::all(&scene);
    if let [only] = &races[..]
        && scene.is_single_office()
    {
        return single_office(&scene, only);
    }
    let main = html! {
        @if overview::is_counting(&scene) { (overview::count_progress(&scene, &races)) } @else { (overview::no_results_notice(&scene)) }
        (find::field(&scene, ""))
        section aria-labelledby="seats" {
            h2 #seats { (scene.t(words::CONSTITUENCIES)) }
            @if overview::is_counting(&scene) {
                ol.races { @for race in &races { (race::card(&scene, race)) } }
                (tables::links(&scene, "candidates"))
            } @else {
                // The candidates are known before any vote is counted.
                ol.names { @for race in &races { li { (race::link(&scene, race)) } } }
            }
        }
    };
    let about = overview::summary_line(&scene, &races);
    PageContent::new("results", scene.t(words::RESULTS), main).about(about).json("/api/v1/results").answer(&scene)
}

/// Renders the results page of an election for a single office. Such an election has no separate constituency pages.
fn single_office(scene: &Scene, race: &race::Race<'_>) -> Response {
    let races = std::slice::from_ref(race);
    let main = html! {
        @if overview::is_counting(scene) {
            (overview::count_progress(scene, races))
            (constituency::votes(scene, race))
        } @else {
            (overview::no_results_notice(scene))
            h2 { (scene.say("Candidates")) }
            ol { @for candidate in &race.constituency.candidates { li { (scene.lang.candidate(candidate)) } } }
        }
        (territories::overview_section(scene))
        (find::field(scene, ""))
        (decisions::for_constituency(scene, race.constituency.number))
    };
    let about = overview::summary_line(scene, races);
    PageContent::new("results", scene.t(words::RESULTS), main).about(about).json("/api/v1/results").answer(scene)
}

/// Renders a note on any rule that affects who wins a seat: a second round, drawing lots or the majority requirement.
pub(super) fn seat_rules(scene: &Scene, constituency: &Constituency, row: &ConstituencyResult) -> Markup {
    if let Some(SecondRound { tied, took_part, .. }) = &row.standing.second_round {
        return html! {
            (explain_majority(scene, words::NO_MAJORITY, *took_part))
            @if !tied.is_empty() { (lot(scene, constituency, tied)) }
        };
    }
    match &row.seats {
        Seats::Filled { .. } if scene.definition.needs_majority() => {
            explain_majority(scene, words::MAJORITY, row.took_part())
        }
        Seats::NeedsLot { tied, .. } => lot(scene, constituency, tied),
        _ => html! {},
    }
}

fn lot(scene: &Scene, constituency: &Constituency, tied: &[u32]) -> Markup {
    let name = |position: &u32| {
        let found = constituency.candidates.iter().find(|candidate| candidate.position == *position);
        found.map_or_else(|| "?".into(), |candidate| scene.lang.candidate(candidate))
    };
    html! {
        p.flag { (scene.say("Tied: to be decided by lot")) ": " @for position in tied { (name(position)) "; " } }
    }
}

/// Explains why a seat that requires a majority was or was not awarded.
fn explain_majority(scene: &Scene, word: Phrase, took_part: u64) -> Markup {
    html! {
        p { (scene.t(word)) " (" (scene.say("took part")) ": " (scene.lang.number(took_part)) ")" }
    }
}
