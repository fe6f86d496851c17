//! Turnout, nationwide and by constituency.
//!
//! While polls are open, voters are counted where they vote. After the Voting seal, constituencies count them where
//! they are on the roll, so that a constituency's voters can be compared with its ballots.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::definition::Base;
use tamga_ledger::state::{HourCount, UnitStatus};
use tamga_ledger::tally::{CertainResult, Coverage};
use tamga_words::say;

use super::{Scene, chart, lists, publication, tables};
use crate::view::{ConstituencyTurnout, HomeTurnout};

/// Returns the total number of identified voters in `hours`.
pub(super) fn identified(hours: &[HourCount]) -> u64 {
    hours.iter().map(|count| u64::from(count.local) + u64::from(count.remote)).sum()
}

/// Returns the turnout at a constituency's stations, including visitors.
fn at_stations(scene: &Scene, constituency: u32) -> Option<&ConstituencyTurnout> {
    scene.view().turnout.constituencies.iter().find(|row| row.constituency == constituency)
}

/// Returns the turnout among the voters on a constituency's own roll, or `None` while that is not public.
pub(super) fn by_home(scene: &Scene, constituency: u32) -> Option<&HomeTurnout> {
    scene.supplement.home_turnout.iter().find(|row| row.constituency == constituency)
}

/// Returns a constituency's identified voters and the size of its roll. [`explain_by_constituency`] says which voters
/// are counted.
pub(super) fn for_constituency(scene: &Scene, constituency: u32) -> (u64, u64) {
    let (here, roll) = at_stations(scene, constituency).map_or((0, 0), |row| (identified(&row.hours), row.roll));
    (by_home(scene, constituency).map_or(here, |home| home.local + home.remote), roll)
}

/// Returns a note that explains which constituency's turnout includes remote voters.
pub(super) fn explain_by_constituency(scene: &Scene) -> &'static str {
    if !scene.has_roll() {
        describe_base(scene)
    } else if scene.supplement.home_turnout.is_empty() {
        scene.say(
            "Turnout counts identified voters. Remote voters count towards the constituency of the station where they \
         voted.",
        )
    } else {
        scene.say("Turnout counts identified voters in their home constituency, wherever they voted.")
    }
}

fn headline(scene: &Scene, voters: u64, roll: u64) -> Html {
    let share = scene.lang.share_of(voters, roll);
    let identified = scene.lang.number(voters);
    let roll = scene.lang.number(roll);
    html! {
        h2 #turnout { (scene.say("Turnout")) }
        p.big {
            strong { (share) } " " span { (say!(scene, "{identified} of {roll} voters on the roll", identified, roll)) }
        }
    }
}

/// Renders the nationwide turnout, with its chart.
pub(super) fn national_section(scene: &Scene) -> Html {
    let lang = scene.lang;
    let turnout = &scene.view().turnout;
    if !scene.has_roll() {
        return publication::turnout_section(scene, identified(&turnout.nation), turnout.roll);
    }
    let points = chart::points(&turnout.hours, &turnout.nation, scene.published.sequenced_ms);
    let (total, remote) = points.last().map_or((0, 0), |now| (now.total(), now.remote));
    let late = lists::count_after_hours(scene);
    html! {
        section.panel aria-labelledby="turnout" {
            (headline(scene, total, turnout.roll))
            p {
                @if scene.is_single_office() { (scene.say("Voted away from their own polling station:")) }
                @else { (scene.say("Of these, outside their own constituency:")) }
                " " (lang.number(remote)) ". "
                (scene.say("Polling stations opened:")) " " (lang.coverage(opened_stations(scene))) "."
            }
            (from_protocols(scene, &scene.supplement.certain))
            @if late > 0 {
                @let many = lang.number(late);
                p.flag {
                    a href=(scene.link("irregularities")) {
                        (say!(scene, "Voters recorded outside their station's opening hours: {many}", many))
                    }
                }
            }
            (chart::turnout(scene, &points, turnout.roll, "chart"))
            (tables::links(scene, "turnout"))
            p.aside {
                (scene.say("Turnout counts identified voters.")) " "
                (scene.say("It can rise after closing, when stations that worked offline send their records."))
            }
        }
    }
}

/// Renders a constituency's turnout, split into local and remote voters.
pub(super) fn constituency_section(scene: &Scene, constituency: u32) -> Html {
    let Some(here) = at_stations(scene, constituency) else { return html! {} };
    if !scene.has_roll() {
        return publication::turnout_section(scene, identified(&here.hours), here.roll);
    }
    let points = chart::points(&scene.view().turnout.hours, &here.hours, scene.published.sequenced_ms);
    let (local, visitors) = points.last().map_or((0, 0), |now| (now.local, now.remote));
    let home = by_home(scene, constituency);
    let (voters, roll) = for_constituency(scene, constituency);
    let rows = [
        (scene.say("Voted at their own polling station"), home.map_or(local, |home| home.local)),
        home.map_or_else(
            || (scene.say("Visitors from other stations' rolls"), visitors),
            |home| (scene.say("Voted at another polling station"), home.remote),
        ),
    ];
    html! {
        section.panel aria-labelledby="turnout" {
            (headline(scene, voters, roll))
            table.sums {
                caption.unseen { (scene.say("Turnout")) }
                tbody {
                    @for (label, voters) in rows {
                        tr { th scope="row" { (label) } td.n { (scene.lang.number(voters)) } }
                    }
                }
                tfoot { tr { th scope="row" { (scene.say("Total")) } td.n { (scene.lang.number(voters)) } } }
            }
            p.aside {
                (explain_by_constituency(scene))
                @if home.is_none() {
                    " " (scene.say(
                        "Their ballots count towards their home constituency, so the numbers of voters and ballots \
                         here can differ."
                    ))
                }
            }
            @if let Some(result) = scene.supplement.certain_result(constituency) {
                (from_protocols(scene, std::slice::from_ref(result)))
            }
            // The hourly figures count voters where they voted, so they would contradict the turnout by home.
            @if home.is_none() { (chart::turnout(scene, &points, roll, "chart")) }
        }
    }
}

/// Returns a sentence that explains which voters the election's definition includes in turnout.
pub(super) fn describe_base(scene: &Scene) -> &'static str {
    match scene.definition.choices().turnout_base {
        Base::ValidBallots => scene.say("Turnout counts the valid ballots in the protocols so far."),
        Base::AllBallots => scene.say("Turnout counts the ballots in the protocols so far."),
        Base::Line(_) => scene.say("Turnout counts the voters who took part, according to the protocols so far."),
        _ if !scene.has_roll() => scene.say("Turnout comes from the hand count protocols published so far."),
        _ => scene.say("Turnout counts identified voters."),
    }
}

/// Renders the combined turnout of the constituencies in `results`, according to their protocols. Renders nothing if
/// the election defines turnout as the number of identified voters.
fn from_protocols(scene: &Scene, results: &[CertainResult]) -> Html {
    let is_from_protocols = scene.definition.choices().turnout_base != Base::IdentifiedVoters;
    let voters: u64 = results.iter().map(|result| result.turnout.voters).fold(0, u64::saturating_add);
    let roll: u64 = results.iter().map(|result| result.turnout.roll).sum();
    html! {
        @if is_from_protocols && voters > 0 {
            p.note {
                (say!(
                    scene,
                    "Turnout according to the protocols: {share} ({voters} of {roll}).",
                    share = scene.lang.share_of(voters, roll),
                    voters = scene.lang.number(voters),
                    roll = scene.lang.number(roll)
                ))
                " " (describe_base(scene))
            }
        }
    }
}

/// Counts the stations whose polling room has opened. Mobile boxes are ignored, because they go out on the day before
/// the election.
pub(super) fn opened_stations(scene: &Scene) -> Coverage {
    let mut opened = Coverage::default();
    for hall in scene.view().units.iter().filter(|unit| !unit.unit.is_mobile()) {
        opened.of += 1;
        opened.n += u32::from(hall.status != UnitStatus::NotOpened);
    }
    opened
}
