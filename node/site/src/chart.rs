//! SVG charts of turnout and votes. The turnout chart comes with a table of the same data, for readers who cannot see
//! it.

use crate::lang::SiteFormat as _;
use http::header;
use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_ledger::kinds::Candidate;
use tamga_ledger::tally::WHOLE;

use super::answer::{Response, respond, tag_of, with_etag};
use super::frame::not_found;
use super::marks::Whose;
use super::race::{self, Outlook, Race};
use super::shares::ShareColumn;
use super::{Scene, certain, constituency, overview, with_security_headers};
use crate::view::TurnoutPoint;

/// The width of a chart. It is narrow, so that its text stays readable on a 360-pixel phone.
const WIDTH: u32 = 420;
const HEIGHT: u32 = 240;
const LEFT: u32 = 44;
const TOP: u32 = 16;
const BOTTOM: u32 = 36;
/// The maximum number of candidates in one chart. Winners are always shown, even if that exceeds the limit.
const BARS_MAX: usize = 8;
/// The maximum number of characters per line in a chart's note, which is set in a small font.
const NOTE_CHARACTERS_MAX: usize = 64;

/// Renders the turnout chart and its table.
pub(super) fn turnout(scene: &Scene, points: &[TurnoutPoint], id: &str) -> Html {
    html! {
        figure {
            (svg(scene, points, id))
            details { summary { (scene.say("Show as a table")) } (table(scene, points)) }
        }
    }
}

/// Returns the label of a point on the turnout chart. The label of the final point means "so far" while any polls are
/// open, and "total" once they have all closed.
pub(super) fn label<'a>(scene: &Scene, point: &'a TurnoutPoint) -> &'a str {
    let closed = overview::have_all_closed(scene);
    point.hour.as_deref().unwrap_or_else(|| if closed { scene.say("total") } else { scene.say("now") })
}

fn svg(scene: &Scene, points: &[TurnoutPoint], id: &str) -> Html {
    let lang = scene.lang;
    let plot = WIDTH - LEFT;
    let area = HEIGHT - TOP - BOTTOM;
    // The axis ends at the next ten per cent, never above 100.
    let top = points.iter().filter_map(|point| point.turnout.hundredths()).max().unwrap_or(0);
    let top = (top / 1_000 + 1).saturating_mul(1_000).min(WHOLE);
    let step = plot / u32::try_from(points.len().max(1)).unwrap_or(1);
    let bar = (step * 3 / 5).clamp(4, 90);
    let y = |hundredths: u32| TOP + area - hundredths * area / top;
    let title = format!("{id}-title");
    let text = format!("{id}-text");
    html! {
        svg.chart viewBox=(format!("0 0 {WIDTH} {HEIGHT}")) role="img" aria-labelledby=(format!("{title} {text}")) {
            title id=(title) { (scene.say("Turnout at the official reporting times")) }
            desc id=(text) {
                (scene.turnout_word()) ". "
                @for point in points { (label(scene, point)) ": " (lang.share_or_dash(point.turnout.hundredths())) "; " }
            }
            @for line in [0, top / 2, top] {
                line.grid x1=(LEFT) x2=(WIDTH) y1=(y(line)) y2=(y(line)) {}
                text.scale x=(LEFT - 6) y=(y(line) + 4) text-anchor="end" { (line / 100) " %" }
            }
            @for (place, point) in (0_u32..).zip(points) {
                @let height = point.turnout.hundredths().unwrap_or(0);
                @let x = LEFT + place * step + (step - bar) / 2;
                rect.bar x=(x) y=(y(height)) width=(bar) height=(HEIGHT - BOTTOM - y(height)) {}
                // Omit the per cent sign, which the axis already shows. With it, the labels would overlap.
                text.value x=(x + bar / 2) y=(y(height).max(TOP + 4) - 4) text-anchor="middle" {
                    (lang.share_or_dash(point.turnout.hundredths()).trim_end_matches(['%', '\u{a0}']))
                }
                text.scale x=(x + bar / 2) y=(HEIGHT - BOTTOM + 20) text-anchor="middle" { (label(scene, point)) }
            }
        }
    }
}

/// Wraps a chart in a standalone SVG document, with its namespace, colours and title. `note` is a caption that says
/// what the figures refer to.
fn standalone_svg(scene: &Scene, size: (u32, u32), title: &str, drawing: &Html, note: Option<&str>) -> String {
    let (width, height) = size;
    let name = scene.lang.title(&scene.site.core.trust().election().title);
    html! {
        svg xmlns="http://www.w3.org/2000/svg" viewBox=(format!("0 0 {width} {}", height + 66)) role="img" {
            title { (title) ". " (name) }
            style {
                "svg{background:#fff}text{font:13px system-ui,sans-serif;fill:#1a1c1e}"
                ".bar{fill:#1d5fa8}.grid{stroke:#c4cad0}"
                ".other{fill:#9aa7b4}.value{paint-order:stroke;stroke:#fff;stroke-width:4px}"
                ".head{font-weight:700}.small{font-size:10px}.half{stroke:#1a1c1e;stroke-width:2}"
            }
            text.head x="8" y="18" { (title) }
            svg y="26" width=(width) height=(height) viewBox=(format!("0 0 {width} {height}")) { (drawing) }
            text.small x="8" y=(height + 42) { (name) }
            text.small x="8" y=(height + 56) {
                (scene.say("Updated")) " " (scene.quoted_time(scene.published.sequenced_ms))
                @if let Some(note) = note { ". " (note) }
            }
        }
    }
    .into_string()
}

/// Serves `GET /{lang}/chart/{file}`, an SVG chart that other sites may embed.
pub(super) fn picture(scene: Scene) -> Response {
    let asked = scene.segment("file").strip_suffix(".svg").unwrap_or_default();
    let drawn = if asked == "turnout" {
        let drawing = svg(&scene, &scene.view().national_hours(scene.published.sequenced_ms), "chart");
        Some(standalone_svg(
            &scene,
            (WIDTH, HEIGHT),
            scene.say("Turnout at the official reporting times"),
            &drawing,
            Some(scene.turnout_word()),
        ))
    } else {
        let races = race::all(&scene);
        let found = races.iter().find(|race| asked.parse() == Ok(race.constituency.number));
        found.map(|race| {
            let place = scene.constituency_name(race.constituency);
            if matches!(race.outlook, Outlook::Nothing | Outlook::Annulled) {
                // Draw no bars, which would suggest that each candidate has 0 votes.
                let status_line = html! { text.small x="8" y="14" { (race::heading(&scene, race)) } };
                let warning = race.is_disputed().then(|| terms::standing(race.standing, scene.lang));
                return standalone_svg(&scene, (WIDTH, 34), &place, &status_line, warning);
            }
            let (size, drawing) = bars(&scene, race);
            let basis = if race.by_hand { scene.say("counted by hand") } else { scene.say("counted by machine") };
            standalone_svg(
                &scene,
                size,
                &format!("{place}: {basis}"),
                &drawing,
                Some(&overview::describe_coverage(&scene, race.basis().coverage)),
            )
        })
    };
    let Some(drawn) = drawn else { return not_found(&scene) };
    let tag = tag_of(drawn.as_bytes());
    let answer = respond([(header::CONTENT_TYPE, "image/svg+xml")], drawn);
    let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors *";
    let mut answer = with_security_headers(with_etag(answer, tag, "public, max-age=30"), policy);
    // This is the only response that may be shown in a frame.
    answer.headers_mut().remove(header::X_FRAME_OPTIONS);
    answer
}

/// Returns the lines of text under a bar chart. They state the outcome and the denominator of the percentages, because
/// an embedded chart has no surrounding page to explain them.
fn bar_notes(scene: &Scene, race: &Race<'_>, shares: &ShareColumn) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(outcome) = race::rule_headline(scene, race) {
        notes.push(outcome);
    } else if race.outlook != Outlook::Ahead {
        notes.push(format!("✓ {}", race::heading(scene, race)));
    }
    notes.extend(terms::warning(race.standing, scene.lang).map(str::to_owned));
    if !race.by_rule.is_empty() {
        notes.push(format!("{}: {}", race.names(scene, race.by_rule.iter().copied()), race::quota_label(scene, race)));
    }
    notes.extend((!race.result.is_decided()).then(|| certain::describe_outcome(scene, race)));
    notes.extend((race.result.bound.total() > 0).then(|| certain::describe_bound(scene, &race.result)));
    notes.extend(scene.definition.needs_majority().then(|| shares.describe_majority(scene)));
    notes.push(shares.describe_base(scene));
    notes.iter().flat_map(|note| wrap(note)).collect()
}

/// Breaks a note into lines that fit the chart, because SVG does not wrap text.
fn wrap(note: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for word in note.split(' ') {
        match lines.last_mut().filter(|line| line.chars().count() + word.chars().count() < NOTE_CHARACTERS_MAX) {
            Some(line) => *line = format!("{line} {word}"),
            None => lines.push(word.to_owned()),
        }
    }
    lines
}

/// Draws one bar for each of the leading candidates, and returns the drawing with its size.
fn bars(scene: &Scene, race: &Race<'_>) -> ((u32, u32), Html) {
    let counts = &race.basis().counts;
    let mut order: Vec<(&Candidate, u64)> = race.constituency.candidates.iter().zip(counts.iter().copied()).collect();
    order.sort_by_key(|(candidate, votes)| (std::cmp::Reverse(*votes), candidate.position));
    let is_named = |position| race.outlook != Outlook::Ahead && race.is_first(position);
    // The gender quota can elect a candidate who is far down the list.
    let winners = order.split_off(order.len().min(BARS_MAX)).into_iter().filter(|(one, _)| is_named(one.position));
    order.extend(winners);
    let is_struck = |candidate: &Candidate| race.row.standing.struck.contains(&candidate.position);
    let most = order.iter().filter(|(candidate, _)| !is_struck(candidate)).map(|(_, votes)| *votes).max();
    let most = most.unwrap_or(1).max(1);
    let bar_width = u64::from(WIDTH) - 16;
    let shares = ShareColumn::for_race(race, race.by_hand);
    let has_half_line = scene.definition.needs_majority();
    let notes = bar_notes(scene, race, &shares);
    let bars_height = order.len() as u32 * 34;
    let drawing = html! {
        @for (line, note) in (0_u32..).zip(&notes) { text.small x="8" y=(bars_height + line * 14 + 10) { (note) } }
        @for (line, (candidate, votes)) in (0_u32..).zip(&order) {
            @let place = (candidate.position as usize).saturating_sub(1);
            @let is_other = race.outlook != Outlook::Ahead && !is_named(candidate.position);
            text.head[is_named(candidate.position)] x="8" y=(line * 34 + 14) data-figure="votes share"
                data-whose=(format!("{} {}", race.whose(), Whose::Choice(place))) {
                @if is_named(candidate.position) { "✓ " }
                (scene.name_candidate(race.constituency.number, candidate)) ": " (scene.lang.number(*votes))
                " (" (shares.format(scene, place)) ")"
            }
            // Only votes that count get a bar.
            @if is_struck(candidate) { text.small x="8" y=(line * 34 + 27) { (constituency::struck_out(scene)) } }
            @else if has_half_line {
                @let width = u64::from(shares.get(place).unwrap_or(0)) * bar_width / u64::from(WHOLE);
                rect.bar.other[is_other] x="8" y=(line * 34 + 19) width=(width) height="6" {}
                line.half x1=(WIDTH / 2) x2=(WIDTH / 2) y1=(line * 34 + 17) y2=(line * 34 + 29) {}
            }
            @else { rect.bar.other[is_other] x="8" y=(line * 34 + 19) width=(votes * bar_width / most) height="6" {} }
        }
    };
    ((WIDTH, bars_height + notes.len() as u32 * 14), drawing)
}

fn table(scene: &Scene, points: &[TurnoutPoint]) -> Html {
    let lang = scene.lang;
    html! {
        div.wide tabindex="0" role="region" aria-label=(scene.say("Turnout at the official reporting times")) {
            table {
                caption { (scene.say("Turnout at the official reporting times")) }
                thead {
                    tr {
                        th scope="col" { (scene.say("Hour")) }
                        th.n scope="col" { (scene.hyphenate(scene.voters_word())) }
                        th.n scope="col" { (scene.say_column("remotely")) }
                        th.n scope="col" { (scene.hyphenate(scene.turnout_word())) }
                    }
                }
                tbody {
                    @for point in points {
                        @let figures = if point.hour.is_some() { "earlier earlier earlier" } else { "voters remote-voters turnout" };
                        tr data-figure=(figures) {
                            th scope="row" { (label(scene, point)) }
                            td.n { (lang.number(point.turnout.voters())) }
                            td.n { (lang.number(point.remote)) }
                            td.n { (lang.share_or_dash(point.turnout.hundredths())) }
                        }
                    }
                }
            }
        }
    }
}
