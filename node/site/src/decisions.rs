//! Renders legal acts, cases and summary tables, both for the whole election and for a single place.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_labels::acts::name_issuer;
use tamga_labels::names::{candidate_name, capitalise};
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::UnitId;
use tamga_words::say;

use super::frame::PageContent;
use super::shown_state::is_late;
use super::{Response, Scene, find, lists, tables, territories};
use crate::view::{ActView, CaseView, DecisionSubject, TableView};

/// The maximum number of legal acts, and separately of cases, that a page lists. The newest come first. The API returns
/// the full lists.
const PAGE: usize = 200;

/// Serves `GET /{lang}/acts`, which lists legal acts, complaints, stage seals and the organisations' decisions.
pub(super) fn page(scene: Scene) -> Response {
    let decisions = &scene.view().decisions;
    let title = scene.say("Decisions");
    let main = html! {
        p { (scene.say("Stage seals, decisions of the organisations and legal acts, in chronological order. Nothing is erased: \
             a new decision is added after the old one.")) }
        section aria-labelledby="legal" {
            h2 #legal { (scene.say("Legal acts")) }
            (acts(&scene, decisions.acts.iter().rev().take(PAGE)))
            (tables::links(&scene, "acts"))
            p.aside { a href="/api/v1/acts" { (scene.say("The same data as JSON")) } }
        }
        section aria-labelledby="cases" {
            h2 #cases { (scene.say("Complaints and incidents")) }
            (cases(&scene, decisions.cases.iter().rev().take(PAGE)))
            p.aside { a href="/api/v1/cases" { (scene.say("The same data as JSON")) } }
        }
        @if scene.has_roll() {
            section aria-labelledby="tables" {
                h2 #tables { (scene.say("Summary tables")) }
                p.aside { (scene.say("Every figure in a table is compared with the current sum of the protocols that the table lists.")) }
                (all_summaries(&scene))
                p.aside { a href="/api/v1/tables" { (scene.say("The same data as JSON")) } }
            }
        }
        section aria-labelledby="seals" {
            h2 #seals { (scene.say("Stage seals and decisions of the organisations")) }
            (lists::seals(&scene))
            p.aside { a href="/api/v1/records?kind=seal" { (scene.say("The same data as JSON")) } }
        }
    };
    PageContent::new("acts", title, main).answer(&scene)
}

/// Renders the legal acts, complaints and other cases that concern a station, its units or its constituency. Renders
/// nothing if there are none.
pub(super) fn for_station(scene: &Scene, station: u32, constituency: u32) -> Html {
    for_subject(scene, |about| {
        about.station == Some(station) || (about.constituency == Some(constituency) && constituency != 0)
    })
}

/// Renders the legal acts, cases (such as complaints) and summary tables about a constituency and its stations.
pub(super) fn for_constituency(scene: &Scene, number: u32) -> Html {
    let within = |station| scene.definition.shown_constituency(station) == number;
    let its = |table: &&TableView| table.constituency == Some(number);
    let tables_here = scene.view().decisions.tables.iter().filter(its);
    html! {
        (for_subject(scene, |about| about.constituency == Some(number) || about.station.is_some_and(within)))
        @if tables_here.clone().next().is_some() {
            section aria-labelledby="tables" {
                h2 #tables { (scene.say("Summary tables")) }
                (summaries(scene, tables_here))
            }
        }
    }
}

/// Renders the summary tables of a territorial commission. Empty if it has signed none.
pub(super) fn territorial_tables(scene: &Scene, territory: u32) -> Html {
    let all = scene.supplement.territorial_tables.iter();
    let tables: Vec<&TableView> = all.filter(|(number, _)| *number == territory).map(|(_, table)| table).collect();
    html! {
        @if !tables.is_empty() {
            section aria-labelledby="tables" {
                h2 #tables { (scene.say("Summary tables")) }
                @for table in tables { (one_table(scene, table, !scene.is_single_office())) }
            }
        }
    }
}

fn for_subject(scene: &Scene, of: impl Fn(&DecisionSubject) -> bool) -> Html {
    let decisions = &scene.view().decisions;
    let here: Vec<&ActView> = decisions.acts.iter().filter(|act| of(&act.about)).collect();
    // An act that cancels or suspends another has election-wide scope, but it belongs next to the act it affects.
    let about_these = |act: &&ActView| act.act.as_ref().is_some_and(|id| here.iter().any(|one| one.id == *id));
    let aside: Vec<&ActView> = decisions.acts.iter().filter(about_these).collect();
    let cases_here: Vec<&CaseView> = decisions.cases.iter().filter(|case| of(&case.about)).collect();
    html! {
        @if !here.is_empty() {
            section aria-labelledby="legal" {
                h2 #legal { (scene.say("Legal acts")) }
                (acts(scene, here.into_iter().chain(aside)))
            }
        }
        @if !cases_here.is_empty() {
            section aria-labelledby="cases" {
                h2 #cases { (scene.say("Complaints and incidents")) }
                (cases(scene, cases_here.into_iter()))
            }
        }
    }
}

/// Renders citations of the acts in force with this effect on a constituency, or on one of its units.
pub(super) fn cite_acts(scene: &Scene, effect: &str, unit: Option<UnitId>, constituency: u32) -> Html {
    let concerns = |about: &DecisionSubject| match about.station {
        Some(station) => unit.is_some_and(|id| id.station == station && about.unit.is_none_or(|one| one == id.unit)),
        None => about.constituency == Some(constituency),
    };
    let acts = scene.view().decisions.acts.iter();
    let acts = acts.filter(|act| act.in_force && act.effect == effect && concerns(&act.about));
    html! { @for act in acts { (citation(scene, act)) " " } }
}

/// Renders a citation with a link to the record, such as `Decision № 12/3 of 05.12.2025, Central commission`.
pub(super) fn citation(scene: &Scene, act: &ActView) -> Html {
    let number = &act.number;
    let date = scene.lang.date(&act.date);
    html! {
        a href=(scene.link(&format!("records/{}", act.leaf))) { (say!(scene, "Decision No. {number} of {date}", number, date)) }
        " (" (name_issuer(act.issuer, act.issuer_number, scene.lang)) ")"
    }
}

/// Renders a legal act's effect for the page that shows its record. Empty for other kinds of record.
pub(super) fn record_effect(scene: &Scene, leaf: u64) -> Html {
    let act = scene.view().decisions.acts.iter().find(|act| act.leaf == leaf);
    html! { @if act.is_some() { h2 { (scene.say("Effect of the act")) } (acts(scene, act.into_iter())) } }
}

fn record(scene: &Scene, leaf: u64) -> Html {
    html! { a href=(scene.link(&format!("records/{leaf}"))) { (leaf) } }
}

fn about(scene: &Scene, about: DecisionSubject) -> Html {
    html! {
        @match about {
            DecisionSubject { station: Some(station), unit, .. } => {
                a href=(scene.link(&format!("stations/{station}"))) {
                    (find::station(scene, station)) @if let Some(unit) = unit { ", " (scene.lang.unit(unit)) }
                }
            },
            DecisionSubject { constituency: Some(number), .. } => {
                @let found = scene.definition.constituency(number);
                a href=(scene.constituency_link(number)) {
                    (found.map_or_else(|| number.to_string(), |found| scene.constituency_name(found)))
                }
            },
            DecisionSubject { .. } => (scene.lang.say_as("site", "the election")),
        }
    }
}

pub(super) fn acts<'a>(scene: &Scene, acts: impl Iterator<Item = &'a ActView>) -> Html {
    let mut acts = acts.peekable();
    html! {
        @if acts.peek().is_none() { p { (scene.say("None.")) } }
        @else {
            table.stack {
                caption.unseen { (scene.say("Legal acts")) }
                thead {
                    tr {
                        th scope="col" { (scene.say("Legal act")) }
                        th scope="col" { (scene.say("Effect of the act")) }
                        th scope="col" { (scene.lang.say_as("site", "Subject")) }
                        th scope="col" { (scene.say("Status")) }
                        th scope="col" { (scene.lang.say_as("site", "Time")) }
                    }
                }
                tbody { @for act in acts { (act_row(scene, act)) } }
            }
        }
    }
}

fn act_row(scene: &Scene, act: &ActView) -> Html {
    // The act that it cancels or suspends appears earlier in the ledger.
    let other = act.act.as_ref().and_then(|id| scene.view().decisions.acts.iter().find(|one| one.id == *id));
    html! {
        tr {
            th scope="row" { (citation(scene, act)) }
            td data-of=(scene.say("Effect of the act")) {
                (effect(scene, &act.effect))
                @if let Some(other) = other { ": № " (other.number) ", " (record(scene, other.leaf)) }
                @if let Some(until) = act.until_ms { " " (scene.say("until")) " " (scene.time(until)) }
                @if !act.positions.is_empty() { ": " (names(scene, act)) }
            }
            td data-of=(scene.lang.say_as("site", "Subject")) { (about(scene, act.about)) }
            td data-of=(scene.say("Status")) {
                (if act.in_force { scene.say("in force") } else { scene.say("not in force") })
                @if act.final_act { ", " (scene.say("final")) }
                // An act that was still pending at the Archive seal never takes effect.
                @if act.effective_ms > act.recorded_ms && (act.in_force || !lists::is_sealed(scene, Stage::Archive)) {
                    ", " (scene.say("effective from")) " " (scene.time(act.effective_ms))
                }
            }
            td data-of=(scene.lang.say_as("site", "Time")) { (scene.time(act.recorded_ms)) }
        }
    }
}

/// Joins the names of the candidates that a legal act affects, in the order in which it lists them.
fn names(scene: &Scene, act: &ActView) -> String {
    let constituency = act.about.constituency.unwrap_or(0);
    let candidates = scene.definition.constituency(constituency).map_or(&[][..], |known| &known.candidates);
    let name = |position: &u32| {
        let name = candidates.iter().find(|one| one.position == *position).map(|one| candidate_name(one, scene.lang));
        format!("{}. {}", scene.definition.ballot_number(constituency, *position), name.unwrap_or_default())
    };
    act.positions.iter().map(name).collect::<Vec<_>>().join(if act.effect == "succeed" { " → " } else { "; " })
}

fn cases<'a>(scene: &Scene, cases: impl Iterator<Item = &'a CaseView>) -> Html {
    let mut cases = cases.peekable();
    html! {
        @if cases.peek().is_none() { p { (scene.say("None.")) } }
        @else {
            table.stack {
                caption.unseen { (scene.say("Complaints and incidents")) }
                thead {
                    tr {
                        th scope="col" { (scene.say("Kind")) }
                        th scope="col" { (scene.lang.say_as("site", "Subject")) }
                        th scope="col" { (scene.say("Status")) }
                        th scope="col" { (scene.say("Deadline")) }
                        th scope="col" { (scene.say("Latest step")) }
                    }
                }
                tbody {
                    @for case in cases {
                        @let category = capitalise(tamga_labels::case_category(case.category, scene.lang));
                        @let late = is_late(case, &scene.published);
                        tr {
                            th scope="row" { (category) ", " (record(scene, case.leaf)) }
                            td data-of=(scene.lang.say_as("site", "Subject")) { (about(scene, case.about)) }
                            td data-of=(scene.say("Status")) {
                                (case.state.map_or("–", |state| tamga_labels::case_state(state, scene.lang)))
                            }
                            td.flag[late] data-of=(scene.say("Deadline")) {
                                @if case.deadline_ms > 0 { (scene.time(case.deadline_ms)) } @else { "–" }
                            }
                            td data-of=(scene.say("Latest step")) { (record(scene, case.last_leaf)) }
                        }
                    }
                }
            }
        }
    }
}

/// Renders the summary tables of the central commission, and then those of each territory.
fn all_summaries(scene: &Scene) -> Html {
    let central = &scene.view().decisions.tables;
    let territorial = &scene.supplement.territorial_tables;
    html! {
        @if !central.is_empty() || territorial.is_empty() { (summaries(scene, central.iter())) }
        @for (number, table) in territorial.iter().take(PAGE) {
            @if let Some(territory) = scene.definition.territory(*number) {
                h3 { (territories::link(scene, territory)) }
            }
            (one_table(scene, table, !scene.is_single_office()))
        }
    }
}

fn summaries<'a>(scene: &Scene, tables: impl Iterator<Item = &'a TableView>) -> Html {
    let mut tables = tables.peekable();
    html! {
        @if tables.peek().is_none() { p { (scene.say("None.")) } }
        @for table in tables { (one_table(scene, table, true)) }
    }
}

fn one_table(scene: &Scene, table: &TableView, names_subject: bool) -> Html {
    let lang = scene.lang;
    let of = DecisionSubject { constituency: table.constituency, ..DecisionSubject::default() };
    let differing = || table.lines.iter().chain(&table.counts);
    html! {
        p {
            @if names_subject { (about(scene, of)) ", " } @else { (scene.say("Entry")) " " }
            (record(scene, table.leaf)) ": "
            @if table.holds { (scene.say("All figures match")) "." }
            @else { strong.flag { (scene.say("Mismatch")) "." } }
        }
        @if differing().next().is_some() {
            div.wide tabindex="0" role="region" aria-label=(scene.say("Mismatch")) {
                table {
                    thead {
                        tr {
                            th scope="col" { (scene.say("Line")) }
                            th.n scope="col" { (scene.say_column("In the table")) }
                            th.n scope="col" { (scene.say_column("Sum of its sources")) }
                            th.n scope="col" { (scene.say_column("Difference")) }
                        }
                    }
                    tbody {
                        @for one in &table.lines { (unequal_row(scene, &one.what, one.stated, one.due)) }
                        @for one in &table.counts {
                            (unequal_row(scene, &format!("{} {}", scene.say("Votes"), one.what), one.stated, one.due))
                        }
                    }
                }
            }
        }
        @if !table.void_sources.is_empty() {
            p.flag { (scene.say("Sources not in force")) ": " (lang.number(table.void_sources.len() as u64)) }
        }
        @if !table.uncovered.is_empty() {
            p.flag {
                (scene.say("Stations left out")) ": "
                @for unit in table.uncovered.iter().take(PAGE) {
                    (scene.unit_link(*unit)) " "
                }
                @if table.uncovered.len() > PAGE { "… (" (lang.number(table.uncovered.len() as u64)) ")" }
            }
        }
    }
}

fn unequal_row(scene: &Scene, what: &str, stated: u64, due: u64) -> Html {
    let lang = scene.lang;
    html! {
        tr.differs {
            th scope="row" { (what) }
            td.n { (lang.number(stated)) }
            td.n { (lang.number(due)) }
            td.n { (lang.difference(due, stated)) }
        }
    }
}

pub(super) fn effect(scene: &Scene, effect: &str) -> String {
    capitalise(tamga_labels::acts::effect(effect, scene.lang))
}
