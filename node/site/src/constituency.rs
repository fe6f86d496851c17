//! The table of all constituencies, and each constituency's page with its turnout, machine and hand counts, margins and
//! stations.

use maud::{Markup, html};
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{ConstituencyResult, margins};
use tamga_words::say;

use super::frame::{Page, not_found};
use super::race::{self, Outlook, Race, ShareBase};
use super::{Response, Scene, chart, decisions, find, overview, results, tables, words};
use crate::view::ConstituencyTurnout;

/// The maximum number of candidates for whom the effect of an annulment is shown.
const SHOWN_MAX: usize = 5;

/// `GET /{lang}/constituencies`.
pub(super) fn list(scene: Scene) -> Response {
    let title = scene.t(words::CONSTITUENCIES);
    let main = html! {
        (overview::preliminary(&scene))
        (table(&scene))
        (tables::links(&scene, "constituencies"))
        p.aside { (scene.t(words::TURNOUT_NOTE)) }
    };
    Page::new("constituencies", title, main).json("/api/v1/constituencies").answer(&scene)
}

fn turnout_of(scene: &Scene, number: u32) -> Option<&ConstituencyTurnout> {
    scene.view().turnout.constituencies.iter().find(|row| row.constituency == number)
}

fn identified(turnout: &ConstituencyTurnout) -> u64 {
    turnout.hours.iter().map(|count| u64::from(count.local) + u64::from(count.remote)).sum()
}

fn table(scene: &Scene) -> Markup {
    let lang = scene.lang;
    html! {
        table.stack {
            caption.unseen { (scene.t(words::CONSTITUENCIES)) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::CONSTITUENCY)) }
                    th.n scope="col" { (scene.column(words::ON_ROLL)) }
                    th.n scope="col" { (scene.column(words::IDENTIFIED)) }
                    th.n scope="col" { (scene.column(words::SHARE_OF_ROLL)) }
                    th.n scope="col" { (scene.column(words::MACHINE)) }
                    th.n scope="col" { (scene.column(words::HAND)) }
                }
            }
            tbody {
                @for (constituency, row) in scene.definition.constituencies().iter().zip(&scene.view().results.constituencies) {
                    @let turnout = turnout_of(scene, constituency.number);
                    @let (roll, came) = turnout.map_or((0, 0), |turnout| (turnout.roll, identified(turnout)));
                    tr {
                        th scope="row" {
                            a href=(scene.link(&format!("constituencies/{}", constituency.number))) {
                                (lang.constituency(constituency))
                            }
                        }
                        td.n data-of=(scene.t(words::ON_ROLL)) { (lang.number(roll)) }
                        td.n data-of=(scene.t(words::IDENTIFIED)) { (lang.number(came)) }
                        td.n data-of=(scene.t(words::SHARE_OF_ROLL)) { (lang.share(came, roll)) }
                        td.n data-of=(scene.t(words::MACHINE)) { (lang.coverage(row.machine.coverage)) }
                        td.n data-of=(scene.t(words::HAND)) { (lang.coverage(row.hand.coverage)) }
                    }
                }
            }
        }
    }
}

/// `GET /{lang}/constituencies/{number}`.
pub(super) fn page(scene: Scene) -> Response {
    let Some(constituency) =
        scene.segment("number").parse().ok().and_then(|number| scene.definition.constituency(number))
    else {
        return not_found(&scene);
    };
    let number = constituency.number;
    let row = scene.view().results.constituencies.iter().find(|row| row.constituency == number);
    let title = scene.lang.constituency(constituency);
    let about = row.map(|row| race::in_a_line(&scene, &race::of(&scene, constituency, row))).unwrap_or_default();
    let main = html! {
        p.aside { (scene.lang.title(&constituency.title)) ". " (scene.say("Seats")) ": " (constituency.seats) }
        @if let Some(row) = row { (votes(&scene, &race::of(&scene, constituency, row))) }
        (stations(&scene, number))
        @if let Some(turnout) = turnout_of(&scene, number) { (turnout_section(&scene, turnout)) }
        (decisions::of_constituency(&scene, number))
    };
    let (path, json) = (format!("constituencies/{number}"), format!("/api/v1/constituencies/{number}"));
    Page::new(&path, &title, main).about(about).json(&json).answer(&scene)
}

fn turnout_section(scene: &Scene, turnout: &ConstituencyTurnout) -> Markup {
    let hours = &scene.view().turnout.hours;
    let points = chart::points(hours, &turnout.hours, scene.published.sequenced_ms);
    html! {
        section aria-labelledby="turnout" {
            h2 #turnout { (scene.t(words::TURNOUT)) }
            (chart::turnout(scene, &points, turnout.roll, "chart"))
            p.aside { (scene.t(words::TURNOUT_NOTE)) }
        }
    }
}

fn votes(scene: &Scene, race: &Race<'_>) -> Markup {
    let row = race.row;
    html! {
        section aria-labelledby="votes" {
            h2.unseen #votes { (scene.t(words::RESULTS)) }
            (race::first(scene, race))
            (race::rule(scene, race))
            @if row.recounts().is_empty() { (results::decided(scene, race.constituency, row)) }
            @for line in race::missing(scene, race) { p.why { (line) } }
            (annulled(scene, race))
            @if race.outlook != Outlook::Nothing { (ranking(scene, race)) (tables::links(scene, "candidates")) }
            details {
                summary { (scene.say("Machine beside hand, and by how many votes a seat was won or missed")) }
                div.wide tabindex="0" role="region" aria-label=(scene.t(words::VOTES)) {
                    (counts(scene, race.constituency, row))
                }
                p.aside {
                    @match ShareBase::for_election(scene) {
                        ShareBase::ValidVotes => (scene.say("Shares are of the valid papers that are in so far (against all included; votes for candidates struck out are not).")),
                        ShareBase::Voters => (scene.say("Shares are of all ballots counted so far, including invalid ones. A candidate needs more than half of them.")),
                    }
                    " " (scene.say("Each share is rounded separately, so the total may differ slightly from 100 %.")) " "
                    (scene.say("For the elected: how many votes less would cost the seat. For the others: how many more would bring one."))
                }
            }
        }
    }
}

/// Renders the stations that an act has annulled, and the figures before and after.
fn annulled(scene: &Scene, race: &Race<'_>) -> Markup {
    let (lang, units) = (scene.lang, &race.row.standing.annulled_units);
    let taken = race.taken_out(scene.view());
    let most = race.constituency.candidates.iter().zip(&taken).filter(|(_, taken)| **taken > 0);
    let mut most: Vec<_> = most.map(|(one, taken)| (one, race.votes(one.position), *taken)).collect();
    most.sort_by_key(|(_, votes, taken)| std::cmp::Reverse(votes + taken));
    html! {
        @if !units.is_empty() {
            div.band {
                @for unit in units {
                    p {
                        a href=(scene.link(&format!("stations/{}", unit.station))) { (find::station(scene, unit.station)) }
                        ": " (scene.say("the vote here is annulled, its votes are not counted")) ". "
                        (decisions::annulling(scene, *unit))
                    }
                }
                @if !most.is_empty() {
                    p { strong { (scene.say("What this changed:")) } }
                    ul {
                        @for (candidate, votes, taken) in most.into_iter().take(SHOWN_MAX) {
                            @let (was, is) = (lang.number(votes + taken), lang.number(votes));
                            li { (lang.candidate(candidate)) ": " (say!(scene, "was {was} → is {is}", was, is)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the caption that says whether the figures are from the hand count or the machine count.
pub(super) fn counted(scene: &Scene, by_hand: bool) -> &'static str {
    let language = scene.lang.language();
    if by_hand { language.say("Votes counted by hand") } else { language.say("Votes counted by machine (preliminary)") }
}

/// Renders the candidates in order of votes, with bars, followed by "against all" and invalid ballots.
fn ranking(scene: &Scene, race: &Race<'_>) -> Markup {
    let (lang, basis) = (scene.lang, race.basis());
    let candidates = &race.constituency.candidates;
    let base = ShareBase::for_election(scene);
    let shares = base.shares(race.row, basis);
    let mut order: Vec<(usize, u64)> = basis.counts.iter().copied().enumerate().take(candidates.len()).collect();
    order.sort_by_key(|(place, votes)| (std::cmp::Reverse(*votes), *place));
    let rest = [scene.t(words::AGAINST_ALL), scene.t(words::INVALID)];
    let rest = rest.into_iter().zip(candidates.len()..);
    let share = |place: usize| shares.get(place).map_or_else(|| "–".to_owned(), |share| lang.hundredths(*share));
    html! {
        table.ranking {
            caption { (counted(scene, race.by_hand)) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::CANDIDATE)) }
                    th.n scope="col" { (scene.t(words::VOTES)) }
                    th.n scope="col" { (scene.column(base.heading())) }
                }
            }
            tbody {
                @for (place, votes) in order {
                    @let candidate = &candidates[place];
                    @let position = candidate.position;
                    @let first = race.first.iter().any(|one| one.position == position);
                    tr.elected[first] {
                        th scope="row" {
                            (lang.candidate(candidate))
                            @if first && race.outlook == Outlook::Elected { " " small.sure { "✓ " (scene.t(words::ELECTED)) } }
                            @if race.by_rule.contains(&position) {
                                " " small { (scene.say("by the rule on men and women")) }
                            }
                            @if race.outlook == Outlook::Elected && race.passed_over.contains(&position) {
                                " " small { (passed_over(scene, candidate.sex)) }
                            }
                            @if race.row.standing.struck.contains(&position) {
                                " " small { (struck_out(scene)) }
                            }
                            (bar(shares.get(place).copied().unwrap_or(0)))
                        }
                        td.n { (lang.number(votes)) }
                        td.n { (share(place)) }
                    }
                }
                @for (name, place) in rest {
                    tr.rest {
                        th scope="row" { (name) }
                        td.n { (lang.number(basis.counts.get(place).copied().unwrap_or(0))) }
                        td.n { (share(place)) }
                    }
                }
            }
        }
    }
}

/// Returns the note shown next to the votes of a candidate who was struck off.
pub(super) const fn struck_out(scene: &Scene) -> &'static str {
    scene.say("struck out: votes do not count")
}

fn passed_over(scene: &Scene, sex: u8) -> &'static str {
    let language = scene.lang.language();
    if sex == 0 {
        language.say("more votes, but the seats that men can have here are taken")
    } else {
        language.say("more votes, but the seats that women can have here are taken")
    }
}

/// Draws a share as a thin bar. It is decorative, because the figure is shown next to it.
fn bar(hundredths: u32) -> Markup {
    html! {
        svg.share viewBox="0 0 10000 100" preserveAspectRatio="none" aria-hidden="true" {
            rect width=(hundredths) height="100" {}
        }
    }
}

fn counts(scene: &Scene, constituency: &Constituency, row: &ConstituencyResult) -> Markup {
    let lang = scene.lang;
    let base = ShareBase::for_election(scene);
    let shares = base.shares(row, &row.hand);
    let share = |place: usize| shares.get(place).map_or_else(|| "–".to_owned(), |share| lang.hundredths(*share));
    // Hide margins during a recount, because they show who is elected and that may change.
    let margins = margins(&scene.definition, row).filter(|_| row.recounts().is_empty()).unwrap_or_default();
    let votes = |basis, place| race::votes_at(basis, place).map_or_else(|| "–".to_owned(), |votes| lang.number(votes));
    html! {
        table {
            caption { (scene.t(words::VOTES)) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::CANDIDATE)) }
                    th.n scope="col" { (scene.column(words::HAND)) }
                    th.n scope="col" { (scene.column(base.heading())) }
                    th.n scope="col" { (scene.column(words::MACHINE)) }
                    @if !margins.is_empty() { th.n scope="col" { (scene.column(words::MARGIN)) } }
                }
            }
            tbody {
                @for (place, (position, name)) in lang.counted(&constituency.candidates).enumerate() {
                    @let margin = margins.get(place);
                    tr.elected[margin.is_some_and(|margin| margin.elected)] {
                        th scope="row" {
                            @if let Some(position) = position { (position) ". " }
                            (name)
                            @if margin.is_some_and(|margin| margin.elected) { " " strong { "(" (scene.t(words::ELECTED)) ")" } }
                            @if position.is_some_and(|position| row.standing.struck.contains(&position)) {
                                " " small { (struck_out(scene)) }
                            }
                        }
                        td.n { (votes(&row.hand, place)) }
                        td.n { (share(place)) }
                        td.n { (votes(&row.machine, place)) }
                        @if !margins.is_empty() {
                            td.n {
                                @match margin.and_then(|margin| margin.votes) {
                                    Some(votes) => (lang.number(votes)),
                                    None => "–",
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn stations(scene: &Scene, number: u32) -> Markup {
    let here = scene.definition.stations().values().filter(|station| station.constituency == number).count() as u64;
    html! {
        p {
            a href=(scene.link(&format!("stations?constituency={number}"))) {
                (scene.t(words::STATIONS)) " (" (scene.lang.number(here)) ") →"
            }
        }
    }
}
