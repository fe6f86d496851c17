//! The list of elected candidates, and the chart of seats.

use crate::lang::SiteFormat as _;
use std::f64::consts::PI;
use std::fmt::Write as _;

use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_labels::ballot::BallotKind;
use tamga_ledger::kinds::{Candidate, Sex};

use super::frame::PageContent;
use super::marks::Whose;
use super::race::{self, Outlook, Race};
use super::shares::ShareColumn;
use super::{Response, Scene, candidate, evidence, overview, results, status, tables};

/// The smallest and the largest number of seats that the chart draws. A few dots do not look like a chamber.
const CHART_SEATS_MIN: u32 = 10;
const CHART_SEATS_MAX: u32 = 600;
/// The radius of the chart's outer row of seats. The innermost row's radius is at least 40% of this.
const RADIUS: f64 = 200.0;

/// Returns the elected candidates of a constituency, in order of votes.
fn winners<'a>(race: &'a Race<'_>) -> impl Iterator<Item = &'a Candidate> {
    race.first.iter().filter(|_| race.outlook == Outlook::Elected).filter_map(|one| race.candidate(one.position))
}

/// Serves `GET /{lang}/elected`, the list of candidates whose seats are decided.
pub(super) fn page(scene: Scene) -> Response {
    if scene.is_single_office() || scene.ballot_kind() != BallotKind::Candidates {
        return results::page(scene);
    }
    let races = race::all(&scene);
    let is_counting = overview::is_counting(&scene);
    let open: Vec<&Race<'_>> = races.iter().filter(|race| is_counting && !race.has_all_winners()).collect();
    let main = html! {
        (status::render_election(&scene))
        div.columns {
            div {
                @if races.iter().any(|race| race.decided() > 0) {
                    (table(&scene, &races))
                    (tables::links(&scene, "candidates"))
                } @else { p { (scene.say("No seat has been decided yet.")) } }
                @for race in &races {
                    @for change in race::since_elected(&scene, race) {
                        p.why { (race::link(&scene, race)) ": " (change) }
                    }
                }
                (evidence::render_national(&scene, &races))
            }
            div.side.panel { (seat_chart(&scene, &races)) }
        }
        @if !open.is_empty() {
            section aria-labelledby="open" {
                h2 #open { (scene.say("Constituencies with unfilled seats")) }
                ol.names { @for race in open { li { (race::link(&scene, race)) } } }
            }
        }
    };
    let about = overview::summary_line(&scene, &races);
    PageContent::new("elected", scene.say("Elected candidates"), main)
        .about(about)
        .json("/api/v1/results")
        .answer(&scene)
}

fn table(scene: &Scene, races: &[Race<'_>]) -> Html {
    let heading = races.first().map_or("", |race| ShareColumn::for_race(race, true).heading(scene));
    html! {
        table.winners {
            caption.unseen { (scene.say("Elected candidates")) }
            thead {
                tr {
                    th scope="col" { (scene.say("Candidate")) }
                    th.n scope="col" data-figure="votes" { (scene.say("Votes")) }
                    th.n scope="col" data-figure="share" { (scene.hyphenate(heading)) }
                }
            }
            @for race in races.iter().filter(|race| race.decided() > 0) {
                @let shares = ShareColumn::for_race(race, true);
                tbody data-whose=(race.whose()) {
                    tr {
                        th.group scope="rowgroup" colspan="3" {
                            (race::link(scene, race)) (status::render_badge(scene, race.constituency.number))
                            @if race.is_disputed() {
                                " " small.flag { (terms::standing(race.standing, scene.lang)) }
                            }
                        }
                    }
                    @for winner in winners(race) {
                        tr data-whose=(Whose::from_position(winner.position)) {
                            th scope="row" {
                                (candidate::link(scene, race.constituency, winner.position))
                                @if race.by_rule.contains(&winner.position) {
                                    " " small { (race::quota_label(scene, race)) }
                                }
                            }
                            td.n { (scene.lang.number(race.votes(winner.position))) }
                            td.n { (shares.format(scene, (winner.position as usize).saturating_sub(1))) }
                        }
                    }
                }
            }
        }
    }
}

/// Renders the chart of seats as a section of the home page.
pub(super) fn section(scene: &Scene, races: &[Race<'_>]) -> Html {
    html! {
        section.panel aria-labelledby="elected" {
            h2 #elected { a href=(scene.link("elected")) { (scene.say("Elected candidates")) } }
            (seat_chart(scene, races))
        }
    }
}

/// Renders a semicircle with a dot for each seat, and a legend with the numbers of women, men and unfilled seats.
fn seat_chart(scene: &Scene, races: &[Race<'_>]) -> Html {
    let seats = race::total_seats(races);
    let decided: u32 = races.iter().map(Race::decided).sum();
    let women = races.iter().flat_map(winners).filter(|winner| winner.sex == Sex::Female).count() as u32;
    let is_final = races.iter().all(|race| race.has_all_winners() || race.outlook == Outlook::Annulled);
    let unfilled = if is_final { scene.say("Not filled") } else { scene.say("Not decided yet") };
    let mut groups = if scene.definition.has_sex() {
        vec![("women", scene.say("Women"), women), ("men", scene.say("Men"), decided.saturating_sub(women))]
    } else {
        vec![("filled", scene.say("Seats decided"), decided)]
    };
    groups.push(("unfilled", unfilled, seats.saturating_sub(decided)));
    html! { (draw_seats(&groups, decided, seats)) (legend(scene, &groups)) }
}

/// Renders a semicircle of seats. Each group has a CSS class, a label and a number of seats.
pub(super) fn draw_seats(groups: &[(&str, &str, u32)], decided: u32, seats: u32) -> Html {
    let (dots, diameter) = arrange_seats(if (CHART_SEATS_MIN..=CHART_SEATS_MAX).contains(&seats) { seats } else { 0 });
    let mut dots = dots.into_iter();
    html! {
        @if dots.len() > 0 {
            // The legend or the ranking has the same figures.
            svg.chamber viewBox="-230 -230 460 260" stroke-width=(diameter) aria-hidden="true" {
                @for (class, _, count) in groups.iter().copied() {
                    // A line of length zero with round caps is the shortest way to write a dot.
                    @let path = dots.by_ref().take(count as usize).fold(String::new(), |mut path, (x, y)| {
                        let _ = write!(path, "M{x} {y}h0");
                        path
                    });
                    @if count > 0 { path class=(class) d=(path) {} }
                }
                text y="4" text-anchor="middle" { (decided) "/" (seats) }
            }
        }
    }
}

/// Renders the legend for the groups of [`draw_seats`].
pub(super) fn legend(scene: &Scene, groups: &[(&str, &str, u32)]) -> Html {
    html! {
        ul.legend {
            @for (class, label, count) in groups.iter().copied() {
                li { i class=(class) {} " " (label) ": " strong { (scene.lang.number(count.into())) } }
            }
        }
    }
}

/// Lays out a semicircular chart with one dot per seat. Returns the dots' positions from left to right, relative to the
/// chart's centre, and the dot diameter.
fn arrange_seats(seats: u32) -> (Vec<(i32, i32)>, i32) {
    let rows = (f64::from(seats) / 4.0).sqrt().ceil().max(1.0) as u32;
    let spacing = RADIUS * 0.6 / f64::from(rows.max(3) - 1);
    let radius = |row: u32| RADIUS - spacing * f64::from(row);
    let mut dots: Vec<(f64, f64)> = Vec::new();
    for row in 0..rows {
        // Each row takes a share of the remaining seats in proportion to its length.
        let remaining = f64::from(seats) - dots.len() as f64;
        let here = (remaining * radius(row) / (row..rows).map(radius).sum::<f64>()).round() as u32;
        let angle = |seat: u32| if here > 1 { PI * f64::from(seat) / f64::from(here - 1) } else { PI / 2.0 };
        dots.extend((0..here).map(|seat| (angle(seat), radius(row))));
    }
    dots.sort_by(|one, other| one.0.total_cmp(&other.0));
    let centre =
        |(angle, radius): (f64, f64)| ((-radius * angle.cos()).round() as i32, (-radius * angle.sin()).round() as i32);
    (dots.into_iter().map(centre).collect(), (spacing * 0.7) as i32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_seat_gets_a_dot_that_overlaps_no_other() {
        for seats in [0, 1, 2, 4, 5, 17, 30, 90, 120, CHART_SEATS_MAX] {
            let (dots, diameter) = arrange_seats(seats);
            assert_eq!(dots.len(), seats as usize);
            for (index, (x, y)) in dots.iter().enumerate() {
                let is_clear = |other: &(i32, i32)| (x - other.0).pow(2) + (y - other.1).pow(2) >= diameter.pow(2);
                assert!(dots[..index].iter().all(is_clear), "{seats} seats");
            }
        }
    }
}
