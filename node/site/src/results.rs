//! The results page, which shows who wins the seats in each constituency.

use maud::{Html, html};
use tamga_labels::ballot::BallotKind;

use super::frame::PageContent;
use super::{Response, Scene, candidate, constituency, decisions, headline, map, overview, race, tables};

/// Serves `GET /{lang}/results`, the results page.
pub(super) fn page(scene: Scene) -> Response {
    let races = race::all(&scene);
    if let [only] = &races[..]
        && scene.is_single_office()
    {
        return single_office(&scene, only);
    }
    let main = html! {
        (overview::lead(&scene, &races))
        section aria-labelledby="seats" {
            h2 #seats { (scene.say("Constituencies")) }
            @if overview::is_counting(&scene) {
                ol.races { @for race in &races { (race::card(&scene, race)) } }
                (tables::links(&scene, "candidates"))
            } @else {
                // The candidates are known before any vote is counted.
                ol.races {
                    @for race in &races {
                        li.race { h3 { (race::link(&scene, race)) } (candidate::ballot(&scene, race.constituency)) }
                    }
                }
            }
        }
    };
    answer(&scene, &races, main)
}

/// Renders the results page of an election for a single office. Such an election has no separate constituency pages.
fn single_office(scene: &Scene, race: &race::Race<'_>) -> Response {
    let races = std::slice::from_ref(race);
    let main = html! {
        (overview::lead(scene, races))
        @if race.kind == BallotKind::Lists { (race::list_seats(scene)) }
        div.columns.even { div { (constituency::votes(scene, race)) } (map::regions_section(scene)) }
        (decisions::for_constituency(scene, race.constituency.number))
    };
    answer(scene, races, main)
}

fn answer(scene: &Scene, races: &[race::Race<'_>], main: Html) -> Response {
    let outcome = headline::describe_outcome(scene, races);
    let page = PageContent::new("results", scene.say("Results"), main).headline(outcome.as_deref());
    page.about(overview::summary_line(scene, races)).json("/api/v1/results").answer(scene)
}
