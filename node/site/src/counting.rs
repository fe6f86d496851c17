//! Draws the outcome and the calculation of a counting rule. The words come from [`tamga_labels::counting`].

use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_labels::counting::{self, Chamber, Step, national_seats};
use tamga_ledger::kinds::{Candidate, Constituency};
use tamga_ledger::tally::counting::{ThresholdTest, list_key};
use tamga_ledger::tally::{CertainResult, WHOLE, share};
use tamga_words::say;

use super::Scene;
use super::elected::{draw_seats, legend};
use super::marks::Whose;
use super::rounds::{COLOURS, usual_colour};

/// The number of rows that a step's table shows before the reader asks for the rest.
const OPEN_ROWS: usize = 20;
/// The longest name that fits beside its figures on a phone.
const NARROW_NAME_MAX: usize = 12;

/// States the outcome of a constituency's counting rule in one line.
pub(super) fn headline(scene: &Scene, result: &CertainResult) -> Option<String> {
    counting::headline(&scene.definition, result, scene.lang)
}

/// Renders a constituency's chart of seats if it has lists, and each step of its calculation.
pub(super) fn section(scene: &Scene, constituency: &Constituency, result: &CertainResult) -> Html {
    let steps = counting::explain(&scene.definition, result, scene.lang);
    if steps.is_empty() {
        return html! {};
    }
    // With one constituency, an official page already has this chart from `national`.
    let needs_chart = scene.definition.constituencies().len() > 1 || scene.definition.is_parallel();
    let chamber = national_seats(&scene.definition, [result]).filter(|_| needs_chart);
    let id = format!("calculation-{}", constituency.number);
    html! {
        section.panel.calculation aria-labelledby=(id) data-whose=(Whose::Contest(constituency.number)) {
            h2 id=(id) { (scene.say("How the outcome is calculated")) }
            @if let Some(chamber) = chamber { (chart(scene, &chamber, true)) }
            ol { @for step in &steps { li { (render_step(scene, step)) } } }
        }
    }
}

/// Renders the seats of each list over all constituencies, or nothing if no seats go to lists.
pub(super) fn national<'a>(scene: &Scene, results: impl IntoIterator<Item = &'a CertainResult>) -> Html {
    let Some(chamber) = national_seats(&scene.definition, results) else { return html! {} };
    html! {
        section.panel.calculation aria-labelledby="list-seats" {
            h2 #list-seats { (if chamber.is_final { scene.say("Seats") } else { scene.say("Provisional seats") }) }
            (chart(scene, &chamber, true))
            p.aside { (chamber.describe_state(scene.lang)) }
        }
    }
}

/// Renders the chart of seats above a ranking, which gives each list's colour and seats.
pub(super) fn chamber_without_legend(scene: &Scene) -> Html {
    let chamber = national_seats(&scene.definition, &scene.supplement.certain);
    html! { @if let Some(chamber) = chamber { div.calculation { (chart(scene, &chamber, false)) } } }
}

fn chart(scene: &Scene, chamber: &Chamber<'_>, has_legend: bool) -> Html {
    let seated: Vec<_> = chamber.seated().collect();
    let colours = choose_colours(scene, seated.iter().map(|one| find_first_position(scene, one.list)));
    let classes: Vec<_> = colours.iter().map(|colour| format!("list k{colour}")).collect();
    let names: Vec<_> = seated.iter().map(|one| scene.lang.candidate(one.list)).collect();
    let groups = classes.iter().zip(&names).zip(&seated);
    let mut groups: Vec<(&str, &str, u32)> =
        groups.map(|((class, name), one)| (&**class, &**name, one.seats)).collect();
    let unfilled = chamber.unfilled();
    if unfilled > 0 {
        let label = if chamber.is_final { scene.say("Not filled") } else { scene.say("Not decided yet") };
        groups.push(("unfilled", label, unfilled));
    }
    html! { (draw_seats(&groups, chamber.seats - unfilled, chamber.seats)) @if has_legend { (legend(scene, &groups)) } }
}

/// Returns a list's position on the first ballot, which gives it the same colour in every constituency.
fn find_first_position(scene: &Scene, list: &Candidate) -> u32 {
    let [first, _, ..] = scene.definition.constituencies() else { return list.position };
    let key = list_key(list);
    first.candidates.iter().find(|one| list_key(one) == key).unwrap_or(list).position
}

/// Colours the lists at these positions, largest first. A list whose colour is taken gets the next free one.
fn choose_colours(scene: &Scene, positions: impl Iterator<Item = u32>) -> Vec<u32> {
    let mut colours = Vec::new();
    for own in positions.map(|position| usual_colour(scene, position)) {
        let free = (own..own + COLOURS).map(|colour| colour % COLOURS).find(|colour| !colours.contains(colour));
        colours.push(free.unwrap_or(own));
    }
    colours
}

/// Returns a list's colour in the chart of seats, if it has a seat in the only constituency.
pub(super) fn seated_colour(scene: &Scene, position: u32) -> Option<u32> {
    let [only] = &scene.supplement.certain[..] else { return None };
    let mut seated: Vec<_> = only.allocation()?.lists.iter().filter(|list| list.seats > 0).collect();
    seated.sort_by_key(|list| std::cmp::Reverse((list.seats, list.votes)));
    let rank = seated.iter().position(|list| list.position == position)?;
    choose_colours(scene, seated.iter().take(rank + 1).map(|list| list.position)).pop()
}

fn render_step(scene: &Scene, step: &Step) -> Html {
    html! {
        p { (step.text) }
        @if let Some(test) = &step.test { (gauge(test)) }
        @if let Some(figures) = &step.table {
            @let (open, rest) = figures.rows.split_at(figures.rows.len().min(OPEN_ROWS));
            (table(scene, &figures.headings, open))
            @if !rest.is_empty() {
                details {
                    summary { (say!(scene, "More rows: {rows}", rows = rest.len())) }
                    (table(scene, &figures.headings, rest))
                }
            }
        }
    }
}

/// Draws votes as a share of their base, and marks the threshold. The step's text has the same figures.
fn gauge(test: &ThresholdTest) -> Html {
    let (Ok(votes), Ok(needed)) = (share(test.votes, test.base), share(test.needed, test.base)) else {
        return html! {};
    };
    html! {
        svg.share viewBox=(format!("0 0 {WHOLE} 100")) preserveAspectRatio="none" aria-hidden="true" {
            rect width=(votes) height="100" {}
            line.half x1=(needed) x2=(needed) y1="-40" y2="140" {}
        }
    }
}

fn table(scene: &Scene, headings: &[String], rows: &[Vec<String>]) -> Html {
    let has_long_names = rows.iter().filter_map(|row| row.first()).any(|name| name.chars().count() > NARROW_NAME_MAX);
    html! {
        table.stack[has_long_names] {
            caption.unseen { (headings.join(", ")) }
            thead {
                tr {
                    @for (column, heading) in headings.iter().enumerate() {
                        th.n[column > 0] scope="col" { (scene.hyphenate(heading)) }
                    }
                }
            }
            tbody {
                @for (name, figures) in rows.iter().filter_map(|row| row.split_first()) {
                    tr {
                        th scope="row" { (name) }
                        @for (figure, heading) in figures.iter().zip(headings.iter().skip(1)) {
                            td.n data-of=[has_long_names.then_some(heading)] { (figure) }
                        }
                    }
                }
            }
        }
    }
}
