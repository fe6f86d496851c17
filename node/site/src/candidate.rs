//! A candidate's page: their result, and their votes in each region and at each polling station.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_ledger::kinds::{Candidate, Constituency};
use tamga_words::say;

use super::by_station::{self, StationQuery};
use super::frame::{PageContent, not_found};
use super::marks::Whose;
use super::race::{self, Outlook, Race};
use super::rounds::colour_class;
use super::shares::ShareColumn;
use super::vote_table::{VoteColumn, VoteTable};
use super::{Response, Scene, constituency};

/// Returns the path of a candidate's page, without the language prefix.
pub(super) fn path(constituency: u32, position: u32) -> String {
    format!("candidates/{constituency}/{position}")
}

/// Renders the name of the candidate at this ballot position as a link to their page.
pub(super) fn link(scene: &Scene, constituency: &Constituency, position: u32) -> Html {
    html! {
        @if let Some(candidate) = constituency.candidates.iter().find(|one| one.position == position) {
            @let name = scene.name_candidate(constituency.number, candidate);
            a href=(scene.link(&path(constituency.number, position))) { (name) }
        }
    }
}

/// Like [`link`], for a list that has the ballot number before the name.
pub(super) fn link_after_number(scene: &Scene, constituency: &Constituency, candidate: &Candidate) -> Html {
    html! { a href=(scene.link(&path(constituency.number, candidate.position))) { (scene.lang.candidate(candidate)) } }
}

/// Renders a constituency's candidates in ballot order. Pages show this list until votes are counted.
pub(super) fn ballot(scene: &Scene, constituency: &Constituency) -> Html {
    let struck = race::struck_positions(scene.view(), constituency.number);
    html! {
        ol.ballot {
            @for candidate in &constituency.candidates {
                li class=[scene.is_single_office().then(|| colour_class(scene, candidate.position))] {
                    span.position { (scene.definition.ballot_number(constituency.number, candidate.position)) } " "
                    span {
                        (link_after_number(scene, constituency, candidate))
                        @if struck.contains(&candidate.position) { " " small { (constituency::struck_out(scene)) } }
                    }
                }
            }
        }
    }
}

/// Serves `GET /{lang}/candidates/{number}/{position}?sort=&page=`. `number` is the constituency's number.
pub(super) fn page(scene: Scene) -> Response {
    let found = race::from_path(&scene).and_then(|race| {
        let candidate = race.candidate(scene.segment("position").parse().ok()?)?;
        Some((race, candidate))
    });
    let Some((race, candidate)) = found else { return not_found(&scene) };
    let place = (candidate.position as usize).saturating_sub(1);
    let table = VoteTable::new(&race, vec![VoteColumn::Votes(place), VoteColumn::Share(place)]);
    let own_path = path(race.constituency.number, candidate.position);
    let Some(query) = StationQuery::parse(&scene, &own_path, &table) else { return not_found(&scene) };
    let Some(stations) = by_station::section(&scene, &table, &query) else { return not_found(&scene) };
    let main = html! {
        @let number = scene.definition.ballot_number(race.constituency.number, candidate.position);
        p.crumbs data-whose=(Whose::Contest(race.constituency.number).and(Whose::Choice(place))) {
            (race::link(&scene, &race)) " · " (scene.say("Ballot position")) " " (number)
        }
        @if race.outlook == Outlook::Nothing {
            p.note { (race::heading(&scene, &race)) }
            h2 { (scene.choices_heading()) }
            (ballot(&scene, race.constituency))
        } @else if !query.shows_totals(&scene) {
            (stations)
        } @else {
            (result(&scene, &race, candidate))
            div.columns.even { (by_station::regions_section(&scene, &table)) (stations) }
        }
    };
    let title = scene.name_candidate(race.constituency.number, candidate);
    if !query.shows_totals(&scene) {
        return PageContent::new(&query.current_path(), &title, main).answer(&scene);
    }
    let about = match race.outlook {
        Outlook::Nothing => format!("{}.", race::heading(&scene, &race)),
        _ => {
            let votes = scene.lang.number(race.votes(candidate.position));
            format!("{}: {votes}.", constituency::count_caption(&scene, race.by_hand))
        }
    };
    PageContent::new(&query.current_path(), &title, main)
        .about(scene.warn(about, race.standing))
        .json("/api/v1/results")
        .answer(&scene)
}

/// Returns the CSS class and the label for a candidate's status, or `None` if the status is not known yet.
fn status(scene: &Scene, race: &Race<'_>, position: u32) -> Option<(&'static str, String)> {
    if race.row.standing.struck.contains(&position) {
        return Some(("flag", constituency::struck_out(scene).to_owned()));
    }
    let language = scene.lang;
    if let Some(allocation) = race.result.allocation().filter(|_| race.by_hand) {
        let seats = allocation.lists.iter().find(|list| list.position == position)?.seats;
        let label = if allocation.is_final { scene.say("Seats") } else { scene.say("Provisional seats") };
        return Some(("", format!("{label}: {seats} / {}", allocation.seats)));
    }
    match (race.outlook, race.is_elected(position)) {
        (Outlook::ByRule, _) => race::rule_headline(scene, race).map(|outcome| ("", outcome)),
        (Outlook::Annulled, _) => Some(("flag", race::heading(scene, race))),
        (_, Some(true)) => Some(("sure", format!("✓ {}", race::elected_label_for(scene, race, position)))),
        (Outlook::SecondRound, _) if race.is_first(position) => {
            Some(("sure", scene.say("advances to the second round").to_owned()))
        }
        (_, Some(false)) if race.is_woman(position) => Some(("", language.say_as("woman", "not elected").to_owned())),
        (_, Some(false)) => Some(("", language.say_as("man", "not elected").to_owned())),
        _ => None,
    }
}

fn result(scene: &Scene, race: &Race<'_>, candidate: &Candidate) -> Html {
    let lang = scene.lang;
    let position = candidate.position;
    let votes = race.votes(position);
    let shares = ShareColumn::for_race(race, race.by_hand);
    let struck = &race.row.standing.struck;
    let running = || race.constituency.candidates.iter().filter(|one| !struck.contains(&one.position));
    let rank = 1 + running().filter(|one| race.votes(one.position) > votes).count();
    let lead = race.seat_leads(scene).into_iter().find(|lead| lead.holder.position == position);
    html! {
        @if let Some((class, status)) = status(scene, race, position) {
            @if race.is_disputed() { p.badge.flag { (scene.mark(&status, race.standing)) } }
            @else { p class=(format!("badge {class}")) { (status) } }
        }
        (super::notices::Place::Contest(race.constituency.number).render_acts(scene))
        (super::status::render_contest(scene, race.constituency.number))
        (super::evidence::render_below_status(scene, race.constituency.number, true))
        dl.figures data-whose=(format!("{} {}", race.whose(), Whose::from_position(position))) {
            div {
                dt { (constituency::count_caption(scene, race.by_hand)) }
                dd data-figure="votes" { strong { (lang.number(votes)) } }
            }
            @if !struck.contains(&position) {
                div {
                    dt { (shares.heading(scene)) }
                    dd data-figure="share" { strong { (shares.format(scene, (position as usize).saturating_sub(1))) } }
                }
                div {
                    dt { (scene.say("Rank by votes")) }
                    dd data-figure="rank running" { strong { (rank) } " / " (running().count()) }
                }
            }
            @if let Some((lead, challenger)) = lead.as_ref().and_then(|lead| Some((lead, lead.challenger.as_ref()?))) {
                @let name = race.names(scene, std::iter::once(challenger.position));
                div {
                    dt { (say!(scene, "Lead over {name}", name)) }
                    dd data-figure="margin" { strong { (lang.number(lead.votes())) } }
                }
            }
        }
        @if race.by_rule.contains(&position) || race.is_passed_over(position) {
            (race::explain_quota(scene, race))
        }
        @for line in race::open_questions(scene, race) { p.why { (line) } }
    }
}
