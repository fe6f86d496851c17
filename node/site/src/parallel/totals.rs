//! A parallel count's home page, and its pages for constituencies and territories.

use crate::lang::SiteFormat as _;
use std::cmp::Reverse;

use maud::{Html, html};
use tamga_labels::parallel::{Contest, Totals, words as sentences};
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{BaseKind, Coverage};

use super::contest_path;
use crate::frame::{PageContent, not_found};
use crate::marks::Whose;
use crate::rounds::colour_class;
use crate::{Response, Scene, counting, embargo, evidence, find, overview, territories};

/// Serves `GET /{lang}/`, the home page.
pub(crate) fn home(scene: Scene) -> Response {
    let overview = &scene.report().overview;
    if let [only] = &overview.contests[..] {
        return render_contest(&scene, only);
    }
    let stations = Totals::coverage(overview.contests.iter().map(|contest| &contest.totals));
    let main = html! {
        div.lead.spaced { (key_figures(&scene, None, stations, overview.contests.iter().map(|one| one.totals.ballots()).sum())) (find::field(&scene, "")) }
        (embargo::until_last(&scene))
        (official_section(&scene))
        @if overview.contests.iter().all(|contest| contest.by_rule.is_some()) {
            (counting::national(&scene, overview.contests.iter().filter_map(|contest| contest.by_rule.as_ref())))
        }
        ol.races {
            @for contest in &overview.contests {
                @if let Some(constituency) = scene.definition.constituency(contest.totals.constituency) {
                    li.race data-whose=(Whose::Contest(constituency.number)) {
                        h2 { a href=(scene.link(&contest_path(&scene.definition, constituency.number))) { (scene.constituency_name(constituency)) } }
                        p { strong { (describe_lead(&scene, contest)) } }
                        (evidence::render_brief(&scene, constituency.number))
                        p.aside { (sentences::coverage(contest.totals.stations, scene.lang)) }
                    }
                }
            }
        }
        (territory_section(&scene, 0))
    };
    let about = sentences::coverage(stations, scene.lang);
    PageContent::new("", scene.say("Constituencies"), main).about(about).json("/api/v1/results").answer(&scene)
}

/// Serves `GET /{lang}/constituencies/{number}`. Candidates have no pages of their own, so their links lead here too.
pub(crate) fn constituency(scene: Scene) -> Response {
    let number = scene.segment("number").parse::<u32>().ok();
    let contest = scene.report().overview.contests.iter().find(|one| Some(one.totals.constituency) == number);
    contest.map_or_else(|| not_found(&scene), |contest| render_contest(&scene, contest))
}

fn render_contest(scene: &Scene, contest: &Contest) -> Response {
    let Some(constituency) = scene.definition.constituency(contest.totals.constituency) else {
        return not_found(scene);
    };
    let language = scene.lang;
    let totals = &contest.totals;
    let path = contest_path(&scene.definition, constituency.number);
    let main = html! {
        div.lead.spaced {
            div {
                (evidence::render_brief(scene, constituency.number))
                p.note #bound { (sentences::bound(contest, |ballots| scene.lang.number(ballots), language)) }
                (embargo::until_last(scene))
                (key_figures(scene, Some(Whose::Contest(constituency.number)), totals.stations, totals.ballots()))
            }
            (find::field(scene, ""))
        }
        div.columns.even {
            section.panel aria-labelledby="votes" {
                h2 #votes { (scene.say("Votes at the counted stations")) }
                (ranking(scene, constituency, totals))
                @let filter = if path.is_empty() { String::new() } else { format!("?constituency={}", constituency.number) };
                p.actions { a.button href=(scene.link(&format!("stations{filter}"))) { (scene.say("Polling stations")) } }
            }
            div {
                (official_section(scene))
                @if let Some(result) = &contest.by_rule { (counting::section(scene, constituency, result)) }
                (estimate_section(scene, constituency, contest))
                @if path.is_empty() { (territory_section(scene, 0)) }
            }
        }
    };
    let lead = describe_lead(scene, contest);
    let mut about = vec![format!("{lead}."), sentences::coverage(totals.stations, language)];
    let notable = scene.supplement.evidence(constituency.number).filter(|one| one.is_notable());
    about.extend(notable.into_iter().flat_map(|one| scene.wording().describe_sums(one)));
    let about = about.join(" ");
    let place =
        if path.is_empty() { sentences::label(language).to_owned() } else { scene.constituency_name(constituency) };
    PageContent::new(&path, &place, main).headline(Some(&lead)).about(about).json("/api/v1/results").answer(scene)
}

/// Serves `GET /{lang}/territories/{number}`.
pub(crate) fn territory(scene: Scene) -> Response {
    let Some(territory) = scene.segment("number").parse().ok().and_then(|number| scene.definition.territory(number))
    else {
        return not_found(&scene);
    };
    let number = territory.number;
    let totals = territory_totals(&scene, number);
    let main = html! {
        (key_figures(&scene, Some(Whose::Territory(number)), Totals::coverage(totals), totals.iter().map(Totals::ballots).sum()))
        div.columns.even {
            section.panel data-whose=(Whose::Territory(number)) {
                @for one in totals {
                    @if let Some(constituency) = scene.definition.constituency(one.constituency) {
                        @if !scene.is_single_office() { h2 { (scene.constituency_name(constituency)) } }
                        (ranking(&scene, constituency, one))
                    }
                }
                p.actions { a.button href=(scene.link(&format!("stations?territory={number}"))) { (scene.say("Polling stations")) } }
            }
            (territory_section(&scene, number))
        }
    };
    let about = sentences::coverage(Totals::coverage(totals), scene.lang);
    let path = format!("territories/{number}");
    PageContent::new(&path, scene.lang.title(&territory.title), main).about(about).answer(&scene)
}

fn territory_totals(scene: &Scene, number: u32) -> &[Totals] {
    scene.report().overview.territories.iter().find(|one| one.territory == number).map_or(&[], |one| &one.totals)
}

fn describe_lead(scene: &Scene, contest: &Contest) -> String {
    let candidates = scene.definition.constituency(contest.totals.constituency).map_or(&[][..], |one| &one.candidates);
    let leaders = contest.leaders.iter().filter_map(|position| candidates.iter().find(|one| one.position == *position));
    let names: Vec<_> = leaders.map(|one| scene.name_candidate(contest.totals.constituency, one)).collect();
    let lead = sentences::lead(contest, &scene.definition, &names.join(", "), scene.lang);
    scene.mark(&lead, scene.supplement.standing(contest.totals.constituency))
}

fn key_figures(scene: &Scene, whose: Option<Whose>, stations: Coverage, ballots: u64) -> Html {
    html! {
        dl.figures data-whose=[whose] {
            div {
                dt { (scene.say("Stations counted")) }
                dd data-figure="counted due" {
                    strong #coverage { (scene.lang.coverage(stations)) }
                    (overview::meter(stations.n.into(), stations.of.into()))
                }
            }
            div {
                dt { (scene.say("Total ballots")) } dd data-figure="votes" { strong { (scene.lang.number(ballots)) } }
            }
        }
    }
}

/// Returns the zero-based ballot positions with their labels: the candidates in order of votes, and then the rest.
fn rank(scene: &Scene, constituency: &Constituency, counts: &[u64]) -> Vec<(usize, Option<u32>, String)> {
    let against_all = constituency.candidates.len();
    let labels = scene.count_rows(constituency);
    let labels = labels.filter(|(place, _)| *place != against_all || scene.definition.offers_against_all());
    let mut rows: Vec<_> = labels.map(|(place, (position, label))| (place, position, label)).collect();
    rows.sort_by_key(|(place, position, _)| Reverse(position.map(|_| counts.get(*place))));
    rows
}

fn ranking(scene: &Scene, constituency: &Constituency, totals: &Totals) -> Html {
    let lang = scene.lang;
    let is_of_valid = totals.base == BaseKind::ValidBallots;
    let heading = if is_of_valid { scene.say("Share of the valid votes") } else { scene.say("Share of all ballots") };
    let largest = totals.counts.iter().copied().max().unwrap_or(0);
    html! {
        table.ranking data-whose=(Whose::Contest(constituency.number)) {
            thead {
                tr {
                    th scope="col" { (scene.choice_column()) }
                    th.n scope="col" data-figure="votes" { (scene.say("Votes")) }
                    th.n scope="col" data-figure="share" { (scene.hyphenate(heading)) }
                }
            }
            tbody {
                @for (place, position, label) in rank(scene, constituency, &totals.counts) {
                    @let votes = totals.counts.get(place).copied().unwrap_or(0);
                    tr class=(position.map_or_else(|| "rest".to_owned(), |position| colour_class(scene, position)))
                        data-whose=(Whose::Choice(place)) {
                        th scope="row" { (label) @if position.is_some() { (overview::meter(votes, largest)) } }
                        td.n { @if totals.stations.n > 0 { (lang.number(votes)) } @else { "–" } }
                        td.n { (lang.share_or_dash(totals.share(place))) }
                    }
                }
            }
        }
    }
}

fn estimate_section(scene: &Scene, constituency: &Constituency, contest: &Contest) -> Html {
    let lang = scene.lang;
    html! {
        section.panel #estimate aria-labelledby="estimate-title" {
            h2 #estimate-title { (scene.say("Estimate")) }
            @if let Some(estimate) = &contest.estimate {
                table {
                    thead {
                        tr {
                            th scope="col" { (scene.choice_column()) }
                            th.n scope="col" { (scene.say("Estimate")) }
                            th.n scope="col" { (scene.hyphenate(scene.say("Margin of error"))) }
                        }
                    }
                    tbody {
                        @for (place, _, label) in rank(scene, constituency, &contest.totals.counts) {
                            @if let Some(share) = estimate.shares.get(place) {
                                tr {
                                    th scope="row" { (label) }
                                    td.n { (lang.share(share.hundredths)) }
                                    td.n { @if let Some(margin) = share.margin_hundredths { "±" (lang.share(margin)) } @else { "–" } }
                                }
                            }
                        }
                    }
                }
            }
            p.why { (sentences::estimate(contest, scene.report().overview.sample, lang)) }
        }
    }
}

fn official_section(scene: &Scene) -> Html {
    html! {
        section.panel #official aria-labelledby="official-title" {
            h2 #official-title { a href=(scene.link("differences")) { (scene.say("Comparison with the official figures")) } }
            (super::stations::comparison_figures(scene))
        }
    }
}

/// Renders the coverage of the territories within `parent`, which is 0 for the regions.
fn territory_section(scene: &Scene, parent: u32) -> Html {
    let within: Vec<_> = scene.definition.territories().iter().filter(|one| one.parent == parent).collect();
    html! {
        @if !within.is_empty() {
            section.panel aria-labelledby="territories" {
                h2 #territories { (scene.say("Stations counted")) }
                table {
                    @for territory in within {
                        tr data-figure="counted due" data-whose=(Whose::Territory(territory.number)) {
                            th scope="row" { (territories::link(scene, territory)) }
                            td.n { (scene.lang.coverage(Totals::coverage(territory_totals(scene, territory.number)))) }
                        }
                    }
                }
            }
        }
    }
}
