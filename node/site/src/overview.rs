//! The home page: the progress of the count, decided seats, the search field, the latest protocols and turnout.

use maud::{Markup, html};
use tamga_ledger::kinds::{Kind, ProtocolBasis};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tally::Coverage;
use tamga_words::say;

use super::frame::Page;
use super::race::{self, Outlook, Race};
use super::{Response, Scene, chart, find, lists, station, tables, words};

/// The number of recent protocols listed on the home page.
const NEWEST: usize = 5;

/// `GET /{lang}/`.
pub(super) fn page(scene: Scene) -> Response {
    let races = race::all(&scene);
    let counting = is_counting(&scene);
    let main = html! {
        @if counting { (standing(&scene, &races)) }
        (find::field(&scene, ""))
        @if counting {
            (country(&scene, &races))
            @if let [only] = &races[..] { (race::first(&scene, only)) }
            (newest(&scene))
        }
        (turnout(&scene))
        @if !counting { (not_yet(&scene)) }
    };
    let about = in_a_line(&scene, &races);
    Page::new("", &heading(&scene), main).about(about).json("/api/v1/results").answer(&scene)
}

/// Returns whether any machine or hand protocol has been counted.
pub(super) fn is_counting(scene: &Scene) -> bool {
    let results = &scene.view().results;
    results.machine_protocols.n + results.hand_protocols.n > 0
}

/// Renders the notice that is shown until there are results.
pub(super) fn not_yet(scene: &Scene) -> Markup {
    html! {
        @if is_over(scene) {
            p.note { (scene.say("No count has been published yet.")) }
            (station::embargo(scene))
        } @else { p.note { (scene.say("Counting begins when the polling stations have closed.")) } }
    }
}

/// Returns whether voting is over: all stations have closed, or the last closing time has passed. The closing reports
/// can arrive hours after that time.
fn is_over(scene: &Scene) -> bool {
    let hours = scene.definition.stations().values().map(|station| station.closes_ms);
    let longer = scene.view().decisions.acts.iter().filter(|act| act.in_force).filter_map(|act| act.until_ms);
    let all_passed = have_passed(hours.chain(longer), scene.published.sequenced_ms);
    scene.view().voting_sealed || closed(scene) || all_passed
}

/// Returns whether `times_ms` is not empty and all its times have passed at `now_ms`.
fn have_passed(mut times_ms: impl Iterator<Item = u64>, now_ms: u64) -> bool {
    times_ms.next().is_some_and(|first_ms| first_ms <= now_ms) && times_ms.all(|time_ms| time_ms <= now_ms)
}

/// Returns a one-line heading for the current phase of the election.
fn heading(scene: &Scene) -> String {
    let results = &scene.view().results;
    let (hand, has_begun) = (results.hand_protocols, has_begun(scene));
    if scene.view().is_counted() {
        scene.say("All votes are counted").to_owned()
    } else if hand.n > 0 {
        counted(scene, hand)
    } else if results.machine_protocols.n > 0 {
        scene.say("Votes are being counted").to_owned()
    } else if has_begun && is_over(scene) {
        scene.say("Voting has ended").to_owned()
    } else if has_begun {
        scene.say("Voting goes on").to_owned()
    } else {
        scene.say("Voting has not begun").to_owned()
    }
}

/// Describes how many protocols have been counted. A station has one for its hall and one for each mobile box.
pub(super) fn counted(scene: &Scene, coverage: Coverage) -> String {
    let (n, of) = (scene.lang.number(coverage.n.into()), scene.lang.number(coverage.of.into()));
    say!(scene, "Counted: {n} of {of} protocols", n, of)
}

/// Summarises seats and turnout in one line, for sharing.
pub(super) fn in_a_line(scene: &Scene, races: &[Race<'_>]) -> String {
    let (lang, turnout) = (scene.lang, &scene.view().turnout);
    let figure = |count: u32| lang.number(count.into());
    let decided = figure(races.iter().map(Race::decided).sum());
    let seats = figure(races.iter().map(|race| race.constituency.seats).sum());
    let came = turnout.nation.iter().map(|hour| u64::from(hour.local) + u64::from(hour.remote)).sum();
    let share = lang.share(came, turnout.roll);
    if is_counting(scene) {
        say!(
            scene,
            "Seats decided: {decided} of {seats}. Turnout: {share} of the voters on the roll.",
            decided,
            seats,
            share
        )
    } else {
        say!(scene, "Turnout: {share} of the voters on the roll.", share)
    }
}

/// Renders the progress of the count, the number of decided seats, and how final they are.
pub(super) fn standing(scene: &Scene, races: &[Race<'_>]) -> Markup {
    let (lang, results) = (scene.lang, &scene.view().results);
    let figure = |count: u32| lang.number(count.into());
    let decided: u32 = races.iter().map(Race::decided).sum();
    let seats: u32 = races.iter().map(|race| race.constituency.seats).sum();
    let second = races.iter().filter(|race| race.outlook == Outlook::SecondRound).count();
    let (complete, machine) = (results.hand_protocols.is_complete(), scene.say("Protocols of the machine count"));
    let rows = [
        (scene.say("Protocols of the hand count"), results.hand_protocols),
        (machine, results.machine_protocols),
        (scene.say("Seats decided"), Coverage { n: decided, of: seats }),
    ];
    html! {
        dl.figures {
            // Only show the machine count while the hand count is incomplete.
            @for (what, coverage) in rows.into_iter().filter(|(what, _)| !complete || *what != machine) {
                div { dt { (what) } dd { strong { (figure(coverage.n)) } " / " (figure(coverage.of)) } }
            }
        }
        (preliminary(scene))
        @if second > 0 { p { (scene.say("Constituencies that need a second round")) ": " (second) "." } }
        @if !results.annulled.is_empty() {
            @let stations = lang.number(stations(&results.annulled));
            p.flag {
                a href=(scene.link("acts")) { (say!(scene, "Stations whose vote is annulled: {stations}", stations)) }
            }
        }
        @if !results.blocked.is_empty() {
            p.flag {
                (scene.say("Protocols kept out of the sums: control relations do not hold")) ": "
                @for unit in &results.blocked {
                    a href=(scene.link(&format!("stations/{}", unit.station))) { (unit.station) "/" (unit.unit) } " "
                }
            }
        }
    }
}

/// Renders an overview of the country, with one cell per constituency.
fn country(scene: &Scene, races: &[Race<'_>]) -> Markup {
    let state = |race: &Race<'_>| match race.outlook {
        Outlook::Elected if race.decided() == race.constituency.seats => ("done", scene.say("decided")),
        Outlook::Elected | Outlook::SecondRound => ("part", scene.say("decided in part")),
        Outlook::Ahead => ("open", scene.say("being counted")),
        Outlook::Nothing => ("none", scene.say("nothing counted yet")),
        Outlook::Annulled => ("void", scene.say("annulled")),
    };
    let mut legend: Vec<(&str, &str)> = races.iter().map(state).collect();
    legend.sort_unstable();
    legend.dedup();
    html! {
        @if races.len() > 1 {
            section aria-labelledby="country" {
                h2 #country { a href=(scene.link("results")) { (scene.say("Results by constituency")) } }
                ol.country {
                    @for race in races {
                        @let (class, text) = state(race);
                        @let number = race.constituency.number;
                        li {
                            a class=(class) href=(scene.link(&format!("constituencies/{number}")))
                                title=(scene.lang.constituency(race.constituency)) { (number) span.unseen { ", " (text) } }
                        }
                    }
                }
                p.legend.aside { @for (class, text) in legend { span { i class=(class) {} " " (text) } " " } }
            }
        }
    }
}

/// Renders the most recent protocols.
fn newest(scene: &Scene) -> Markup {
    let (lines, covered) = {
        let lists = scene.site.record_index.now();
        let lines = lists::up_to(scene, lists.kind(Kind::Protocol as u16));
        let newest = lines.iter().rev().filter(|line| line.verdict < 2).take(NEWEST);
        (newest.copied().collect::<Vec<_>>(), lists.size())
    };
    html! {
        @if !lines.is_empty() {
            section aria-labelledby="newest" {
                h2 #newest { (scene.say("Newest protocols")) }
                ul.plain {
                    @for line in &lines {
                        li {
                            (scene.lang.clock(line.time_ms)) " "
                            a href=(scene.link(&format!("stations/{}", line.station))) { (find::station(scene, line.station)) }
                            @if let Some(basis) = line.detail.checked_sub(1).and_then(ProtocolBasis::from_number) {
                                ", " (scene.t(lists::counted_word(basis)))
                            }
                        }
                    }
                }
                // After a restart, the list may not have reached the newest protocols yet.
                (lists::behind(scene, covered))
            }
        }
    }
}

fn turnout(scene: &Scene) -> Markup {
    let (lang, turnout) = (scene.lang, &scene.view().turnout);
    let points = chart::points(&turnout.hours, &turnout.nation, scene.published.sequenced_ms);
    let now = points.last();
    let (total, remote) = now.map_or((0, 0), |now| (now.total(), now.remote));
    let late = lists::late(scene);
    html! {
        section aria-labelledby="turnout" {
            h2 #turnout { (scene.t(words::TURNOUT)) }
            p.big {
                strong { (lang.share(total, turnout.roll)) } " "
                @let identified = lang.number(total);
                @let roll = lang.number(turnout.roll);
                span { (say!(scene, "{identified} of {roll} voters on the roll", identified, roll)) }
            }
            p {
                (scene.say("Of them outside their own constituency:")) " " (lang.number(remote)) ". "
                (scene.say("Polling stations opened:")) " " (lang.coverage(opened(scene))) "."
            }
            @if late > 0 {
                @let many = lang.number(late);
                p.flag {
                    a href=(scene.link("irregularities")) {
                        (say!(scene, "Voters recorded outside the hours of their station: {many}", many))
                    }
                }
            }
            (chart::turnout(scene, &points, turnout.roll, "chart"))
            (tables::links(scene, "turnout"))
            p.aside { (scene.t(words::TURNOUT_NOTE)) }
        }
    }
}

/// Counts the polling stations whose hall has opened. Mobile boxes go out the day before and do not count as stations.
fn opened(scene: &Scene) -> Coverage {
    let mut opened = Coverage::default();
    for hall in scene.view().units.iter().filter(|unit| !unit.unit.is_mobile()) {
        opened.of += 1;
        opened.n += u32::from(hall.status != UnitStatus::NotOpened);
    }
    opened
}

/// Whether voting has begun in a hall or with a mobile box.
fn has_begun(scene: &Scene) -> bool {
    scene.view().units.iter().any(|unit| unit.status != UnitStatus::NotOpened)
}

/// Whether all stations have closed, with their mobile boxes.
pub(super) fn closed(scene: &Scene) -> bool {
    let units = &scene.view().units;
    !units.is_empty() && units.iter().all(|unit| unit.status == UnitStatus::Closed)
}

/// Counts the distinct stations of `units`, which must be sorted.
pub(super) fn stations(units: &[UnitId]) -> u64 {
    units.chunk_by(|one, next| one.station == next.station).count() as u64
}

/// Renders a sentence on whether the hand count is complete.
pub(super) fn preliminary(scene: &Scene) -> Markup {
    let (results, recounts) = (&scene.view().results, scene.view().recounts());
    let lacks_remote = results.constituencies.iter().any(|row| !row.hand.remote_opened);
    html! {
        @if scene.view().is_counted() { p.note { (scene.say("The hand count is complete. The legal result is declared by the election commission.")) } }
        @else if results.hand_protocols.n > 0 && results.hand_protocols.is_complete() && lacks_remote {
            p.note.preliminary {
                (scene.say("Preliminary: all stations are counted; in some constituencies the sum of remote votes is missing."))
            }
        }
        @else { p.note.preliminary { (scene.say("Preliminary: the hand count is not complete. Machine counts are not the legal result.")) } }
        @if !recounts.is_empty() {
            @let places = scene.lang.number(stations(&recounts));
            p.note.preliminary { (say!(scene, "Stations where papers are being counted again: {places}", places)) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn voting_goes_on_until_the_last_hour() {
        assert!(!have_passed([20, 22].into_iter(), 21));
        assert!(have_passed([22, 20].into_iter(), 22));
        assert!(!have_passed(std::iter::empty(), 22), "nothing is known of any station");
    }
}
