//! The closest races: for each constituency, the smallest gap between a candidate with a seat and the one next in line.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::tally::SeatLead;

use super::frame::PageContent;
use super::marks::Whose;
use super::race::{self, Outlook, Race};
use super::{Response, Scene, candidate, map, results, status};

/// The number of closest races shown on the home page.
const HOME_RACES_MAX: usize = 3;

/// Finds, in each constituency, the smallest lead that a seat's winner has over a challenger. Returns these leads in
/// ascending order, omitting constituencies that have none.
fn rank<'a>(scene: &Scene, races: &'a [Race<'a>]) -> Vec<(&'a Race<'a>, SeatLead)> {
    let narrowest = |race: &'a Race<'a>| {
        let contested = race.seat_leads(scene).into_iter().filter(|lead| lead.challenger.is_some());
        Some((race, contested.min_by_key(SeatLead::votes)?))
    };
    let has_count = |race: &&Race<'_>| matches!(race.outlook, Outlook::Ahead | Outlook::Elected);
    let mut ranked: Vec<_> = races.iter().filter(has_count).filter_map(narrowest).collect();
    ranked.sort_by_key(|(_, lead)| lead.votes());
    ranked
}

/// Serves `GET /{lang}/closest`, which lists all constituencies, sorted by the winning margin for their last seat.
pub(super) fn page(scene: Scene) -> Response {
    if scene.is_single_office() || !scene.definition.counting_rules().is_empty() {
        return results::page(scene);
    }
    let races = race::all(&scene);
    let ranked = rank(&scene, &races);
    let main = html! {
        @if scene.definition.has_sex() {
            p {
                (scene.say(
                    "For each constituency, the smallest gap between a candidate who would have a seat on the current \
                     count and the candidate next in line for it. Gaps take the gender quota into account."
                ))
            }
        } @else {
            p { (scene.say("For each constituency, the gap between the last winner and the candidate next in line.")) }
        }
        (status::render_election(&scene))
        ol.closest.races { @for (race, lead) in &ranked { (item(&scene, race, lead)) } }
    };
    PageContent::new("closest", scene.say("Closest races"), main).json("/api/v1/results").answer(&scene)
}

/// Renders the home page's short list of the closest races.
pub(super) fn section(scene: &Scene, races: &[Race<'_>]) -> Html {
    let ranked = rank(scene, races);
    html! {
        @if !ranked.is_empty() {
            section.panel aria-labelledby="closest" {
                h2 #closest { a href=(scene.link("closest")) { (scene.say("Closest races")) } }
                ol.closest { @for (race, lead) in ranked.iter().take(HOME_RACES_MAX) { (item(scene, race, lead)) } }
            }
        }
    }
}

fn item(scene: &Scene, race: &Race<'_>, lead: &SeatLead) -> Html {
    html! {
        li data-whose=(race.whose()) {
            p.gap data-figure="margin" { small { (scene.say("Gap in votes")) } " " strong { (scene.lang.number(lead.votes())) } }
            div {
                p { strong { (race::link(scene, race)) } " " small { (map::race_status(scene, race).1) } }
                ul.first {
                    @for one in std::iter::once(&lead.holder).chain(&lead.challenger) {
                        li data-figure="votes" data-whose=(Whose::from_position(one.position)) {
                            (candidate::link(scene, race.constituency, one.position)) " "
                            span.n { (scene.lang.number(one.votes)) }
                        }
                    }
                }
            }
        }
    }
}
