//! Results and turnout by region and district.
//!
//! These pages add up shown counts only, and say so. They never name a winner: a territory elects nobody.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::definition::Territory;
use tamga_ledger::kinds::Candidate;
use tamga_ledger::tally::{TerritoryCounts, TerritoryResult};
use tamga_words::say;

use super::frame::{PageContent, not_found};
use super::marks::Whose;
use super::notices::{self, Place};
use super::ranking::{RankedVotes, RankingTable};
use super::shares::ShareColumn;
use super::vote_table::VoteTable;
use super::{Response, Scene, by_station, decisions, embargo, map, overview, race, tables, turnout};
use crate::view::{TerritoryTurnout, TurnoutFigure};

/// Serves `GET /{lang}/territories`, the list of regions.
pub(super) fn list(scene: Scene) -> Response {
    if scene.definition.territories().is_empty() {
        return not_found(&scene);
    }
    let races = race::all(&scene);
    let main = html! {
        @if let [only] = &races[..] { (notices::render_contest(&scene, only.constituency.number)) }
        (map::territory_tiles(&scene, &regions(&scene).collect::<Vec<_>>()))
        @if let [only] = &races[..] {
            (by_station::regions_section(&scene, &VoteTable::with_leaders(only, None)))
        }
        h2 { (voters_caption(&scene)) }
        (table(&scene, scene.say("Territories"), regions(&scene)))
        (notes(&scene))
        (downloads(&scene))
    };
    PageContent::new("territories", scene.say("Territories"), main).json("/api/v1/territories").answer(&scene)
}

/// Serves `GET /{lang}/territories/{number}`, the page for one region or district.
pub(super) fn page(scene: Scene) -> Response {
    let number = scene.segment("number").parse().ok();
    let Some(territory) = number.and_then(|number| scene.definition.territory(number)) else {
        return not_found(&scene);
    };
    let number = territory.number;
    let districts: Vec<&Territory> = scene.definition.districts_of(number).collect();
    let main = html! {
        p.crumbs {
            a href=(scene.link("territories")) { (scene.say("Territories")) }
            @if let Some(region) = scene.definition.territory(territory.parent) { " › " (link(&scene, region)) }
        }
        @if let Some(result) = scene.supplement.territory(number) {
            (figures(&scene, result))
            div.columns.even {
                @for shown in result.constituencies.iter().filter(|shown| has_votes(shown)) {
                    (ranking(&scene, number, shown))
                }
                @if !districts.is_empty() { div.panel { (map::territory_tiles(&scene, &districts)) } }
            }
        }
        (notes(&scene))
        @if !districts.is_empty() {
            section aria-labelledby="districts" {
                h2 #districts { (scene.say("Districts")) }
                (table(&scene, scene.say("Districts"), districts.into_iter()))
            }
        }
        p { a href=(scene.link(&format!("stations?territory={number}"))) { (scene.say("Polling stations")) " →" } }
        (decisions::territorial_tables(&scene, number))
        (downloads(&scene))
    };
    let path = format!("territories/{number}");
    let json = if scene.site.is_mirror { String::new() } else { format!("?territory={number}") };
    let json = format!("/api/v1/territories{json}");
    PageContent::new(&path, scene.lang.title(&territory.title), main).json(&json).answer(&scene)
}

/// Renders a territory's name as a link to its page.
pub(super) fn link(scene: &Scene, territory: &Territory) -> Html {
    html! { a href=(scene.link(&format!("territories/{}", territory.number))) { (scene.lang.title(&territory.title)) } }
}

/// Returns the top-level territories.
pub(super) fn regions(scene: &Scene) -> impl Iterator<Item = &Territory> {
    scene.definition.territories().iter().filter(|territory| territory.is_region())
}

fn downloads(scene: &Scene) -> Html {
    html! {
        @for name in ["territories", "territory-votes"] {
            h2 { (tables::title(scene, name)) }
            (tables::links(scene, name))
        }
    }
}

fn notes(scene: &Scene) -> Html {
    if !scene.has_roll() {
        return html! {
            p.aside {
                (scene.say("Results by territory include only the counts in the stations' protocols.")) " "
                (turnout::describe_base(scene))
            }
        };
    }
    html! {
        p.aside {
            (scene.say(
                "Results by territory include only the counts that stations publish. Hidden ballots are left out, \
                 because subtracting one total from another could reveal them."
            ))
            " "
            @if counts_visitors(scene) {
                (scene.say("Territories count voters where they voted. Turnout counts them in their \
                     home constituency."))
            } @else {
                (scene.say("Voters from other stations count towards the turnout of the territory where they voted."))
                " " (turnout::describe_base(scene))
            }
        }
    }
}

/// Returns whether constituencies count their own voters, wherever they voted, while territories count who voted there.
pub(super) fn counts_visitors(scene: &Scene) -> bool {
    scene.supplement.home_turnout.len() > 1
}

/// Names a territory's share of voters. It is not called turnout if that would give one place two of them.
pub(super) fn voters_caption(scene: &Scene) -> &'static str {
    if counts_visitors(scene) { scene.say("Voted here, including visitors") } else { scene.say("Turnout") }
}

/// Like [`voters_caption`], for a column of shares.
pub(super) fn share_heading(scene: &Scene) -> &'static str {
    if counts_visitors(scene) { voters_caption(scene) } else { scene.turnout_word() }
}

pub(super) fn own_turnout(scene: &Scene, result: &TerritoryResult) -> TerritoryTurnout {
    scene.view().territory_turnout(&scene.definition, result)
}

/// Renders a sentence about the voters whom [`own_turnout`] leaves out of these territories, if there are any.
pub(super) fn explain_visitors<'a>(scene: &Scene, results: impl Iterator<Item = &'a TerritoryResult>) -> Html {
    let visitors: u64 = results.map(|result| own_turnout(scene, result).visitors).sum();
    html! {
        @if visitors > 0 {
            @let visitors = scene.lang.number(visitors);
            " " (say!(scene, "Voters at stations without a roll of their own are not included: {visitors}.", visitors))
        }
    }
}

/// Formats a territory's turnout as a percentage, or as a dash if no figure is available.
pub(super) fn format_turnout(scene: &Scene, result: &TerritoryResult) -> String {
    scene.lang.share_or_dash(own_turnout(scene, result).own.and_then(TurnoutFigure::hundredths))
}

fn format_voters(scene: &Scene, turnout: &TerritoryTurnout) -> String {
    turnout.own.map_or_else(|| "–".to_owned(), |own| scene.lang.number(own.voters()))
}

fn figures(scene: &Scene, result: &TerritoryResult) -> Html {
    let lang = scene.lang;
    let turnout = own_turnout(scene, result);
    let annulled =
        turnout::explain_annulled(scene, |id| scene.definition.territory_contains(result.territory, id.station));
    html! {
        p data-whose=(Whose::Territory(result.territory)) {
            span data-figure="turnout voters roll" {
                (say!(
                    scene,
                    "{caption}: {share} ({voters} of {roll})",
                    caption = voters_caption(scene),
                    share = format_turnout(scene, result),
                    voters = format_voters(scene, &turnout),
                    roll = lang.number(result.turnout.roll)
                ))
            }
            @if turnout.visitors > 0 { "." (explain_visitors(scene, std::iter::once(result))) }
            br;
            span data-figure="counted due" { (overview::describe_coverage(scene, result.protocols)) }
        }
        @if let Some(note) = annulled.filter(|_| turnout.is_identified) { p.aside { (note) } }
        (Place::Territory(result.territory).render_acts(scene))
        @if !result.constituencies.iter().any(has_votes) && Place::Territory(result.territory).label(scene).is_none() {
            p.note { (scene.say("No count has been published yet.")) }
            (embargo::for_election(scene))
        }
        @if result.hidden_ballots > 0 && !scene.has_roll() {
            p { (scene.say("Ballots kept secret")) ": " (lang.number(result.hidden_ballots)) }
        } @else if result.hidden_ballots > 0 {
            p {
                (say!(
                    scene,
                    "Hidden ballots, which are counted only in the national total: {ballots}",
                    ballots = lang.number(result.hidden_ballots)
                ))
            }
        }
    }
}

fn has_votes(shown: &TerritoryCounts) -> bool {
    shown.counts.iter().any(|count| *count > 0)
}

fn ranking(scene: &Scene, territory: u32, shown: &TerritoryCounts) -> Html {
    let Some(constituency) = scene.definition.constituency(shown.constituency) else { return html! {} };
    let ranking = RankingTable {
        caption: if scene.has_roll() {
            scene.say("Votes counted by hand, without hidden ballots")
        } else {
            scene.say("Votes counted by hand")
        },
        constituency,
        by_hand: true,
        shares: ShareColumn(shown.vote_shares()),
        votes: RankedVotes::Territory(territory),
    };
    html! {
        div.panel {
            @if !scene.is_single_office() {
                h2 { a href=(scene.constituency_link(constituency.number)) { (scene.constituency_name(constituency)) } }
            }
            (ranking.render(scene))
            p.actions { (by_station::link(scene, constituency.number, Some(territory))) }
        }
    }
}

/// Returns the candidates with the most published votes in a territory, and their vote count. Disqualified candidates
/// are left out. Returns `None` if nothing is counted there, if the vote is annulled, or if the election has several
/// constituencies.
pub(super) fn leaders<'a>(scene: &'a Scene, result: &TerritoryResult) -> Option<(Vec<&'a Candidate>, u64)> {
    let ([shown], [_]) = (&result.constituencies[..], scene.definition.constituencies()) else { return None };
    if notices::is_contest_annulled(scene, shown.constituency) {
        return None;
    }
    let struck = race::struck_positions(scene.view(), shown.constituency);
    let candidates = scene.definition.constituency(shown.constituency)?.candidates.iter();
    let running: Vec<(&Candidate, &u64)> =
        candidates.zip(&shown.counts).filter(|(candidate, _)| !struck.contains(&candidate.position)).collect();
    let most = running.iter().map(|(_, votes)| **votes).max().filter(|most| *most > 0)?;
    Some((running.iter().filter(|(_, votes)| **votes == most).map(|(candidate, _)| *candidate).collect(), most))
}

fn describe_leaders(scene: &Scene, result: &TerritoryResult) -> Option<String> {
    let (leaders, most) = leaders(scene, result)?;
    let constituency = result.constituencies.first()?.constituency;
    let names: Vec<_> = leaders.iter().map(|candidate| scene.name_candidate(constituency, candidate)).collect();
    Some(format!("{} ({})", names.join(", "), scene.lang.number(most)))
}

fn table<'a>(scene: &Scene, caption: &str, territories: impl Iterator<Item = &'a Territory>) -> Html {
    let supplement = &scene.supplement;
    let rows = territories.filter_map(|territory| Some((territory, supplement.territory(territory.number)?)));
    let has_leaders = scene.definition.constituencies().len() == 1 && scene.view().results.hand_protocols.n > 0;
    let turnout = share_heading(scene);
    let voters = scene.say("Voters who took part");
    let protocols = scene.say("Hand count protocols");
    let leaders = scene.say("Most votes here");
    html! {
        table.stack {
            caption.unseen { (caption) }
            thead {
                tr {
                    th scope="col" { (scene.say("Territory")) }
                    @for (figure, heading) in [("voters", voters), ("turnout", turnout), ("counted due", protocols)] {
                        th.n scope="col" data-figure=(figure) { (scene.hyphenate(heading)) }
                    }
                    @if has_leaders { th scope="col" data-figure="most-votes" { (leaders) } }
                }
            }
            tbody {
                @for (territory, result) in rows {
                    tr data-whose=(Whose::Territory(territory.number)) {
                        th scope="row" { (link(scene, territory)) (Place::Territory(territory.number).render_label(scene)) }
                        @let own = own_turnout(scene, result);
                        td.n data-of=(voters) {
                            (format_voters(scene, &own))
                            @if own.visitors > 0 {
                                @let visitors = scene.lang.number(own.visitors);
                                " "
                                small.visitors data-figure="visitors" {
                                    (say!(scene, "+ {visitors} at stations without a roll", visitors))
                                }
                            }
                        }
                        td.n data-of=(turnout) { (format_turnout(scene, result)) }
                        td.n data-of=(protocols) { (scene.lang.coverage(result.protocols)) }
                        @if has_leaders {
                            td data-of=(leaders) { (describe_leaders(scene, result).unwrap_or_else(|| "–".to_owned())) }
                        }
                    }
                }
            }
        }
    }
}
