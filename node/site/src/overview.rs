//! The home page: the progress of the count, the result, the map, the search field, turnout and the latest protocols.

use maud::{Markup, html};
use tamga_labels::ballot::BallotKind;
use tamga_ledger::kinds::{Kind, ProtocolBasis};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tally::Coverage;
use tamga_words::say;

use super::frame::PageContent;
use super::race::{self, Outlook, Race};
use super::{
    Response, Scene, by_station, candidate, certain, closest, elected, embargo, evidence, find, headline, lists, map,
    paper_audit, publication, ranking, turnout, words,
};

/// The number of recent protocols listed on the home page.
const NEWEST: usize = 8;
/// The maximum number of blocked protocols that the home page links to.
const BLOCKED_MAX: usize = 20;

/// Serves `GET /{lang}/`, the home page.
pub(super) fn page(scene: Scene) -> Response {
    let races = race::all(&scene);
    let counting = is_counting(&scene);
    let main = html! {
        (lead(&scene, &races, true))
        @if let [only] = &races[..] { @if only.kind == BallotKind::Referendum { (race::calculation(&scene, only)) } }
        @match &races[..] {
            [only] => div.columns.even { (single_result(&scene, only)) (map::regions_section(&scene)) },
            _ if counting => {
                (map::constituency_section(&scene, &races))
                div.columns.even { (closest::section(&scene, &races)) (map::regions_section(&scene)) }
            },
            _ => div.columns.even { (constituency_links(&scene, &races)) (map::regions_section(&scene)) },
        }
        div.columns.even { (turnout::national_section(&scene)) (newest(&scene)) }
    };
    let about = summary_line(&scene, &races);
    let outcome = headline::describe_outcome(&scene, &races);
    let stage = heading(&scene);
    PageContent::new("", &stage, main).headline(outcome.as_deref()).about(about).json("/api/v1/results").answer(&scene)
}

/// Renders the top of the home or results page: the leaders and how final they are, the key figures, and the search
/// field. Only the home page has the warnings and the chart of seats here, because the results page shows every result
/// in full below.
pub(super) fn lead(scene: &Scene, races: &[Race<'_>], is_home: bool) -> Markup {
    let outcome = match races {
        [only] if scene.is_single_office() => {
            html! {
                (headline::leaders(scene, only))
                @if only.kind == BallotKind::Lists { (race::list_seats(scene)) }
                @if is_home { (evidence::render_brief(scene, only.constituency.number)) }
            }
        }
        _ if is_home && scene.ballot_kind() != BallotKind::Candidates => {
            html! { (evidence::render_national(scene, races)) (race::list_seats(scene)) }
        }
        _ if is_home => html! { (evidence::render_national(scene, races)) (elected::section(scene, races)) },
        _ => html! {},
    };
    html! {
        @if is_counting(scene) {
            div.lead {
                div { (outcome) (count_notes(scene, races)) }
                div { (key_figures(scene, races)) (find::field(scene, "")) }
            }
        } @else {
            div.lead { (key_figures(scene, races)) (find::field(scene, "")) }
            (no_results_notice(scene))
        }
    }
}

/// Renders the result of an election with one constituency. If no votes have been counted yet, lists the candidates
/// instead.
fn single_result(scene: &Scene, race: &Race<'_>) -> Markup {
    html! {
        section.panel aria-labelledby="votes" {
            @if race.outlook == Outlook::Nothing {
                h2 #votes { (scene.choices_heading()) }
                (candidate::ballot(scene, race.constituency))
            } @else {
                h2.unseen #votes { (scene.t(words::RESULTS)) }
                @if race.outlook != Outlook::Ahead && !scene.is_single_office() {
                    div.outcome { (race::leaders(scene, race)) }
                }
                (ranking::for_race(scene, race))
                @for line in race::open_questions(scene, race) { p.why { (line) } }
                (certain::folded_causes(scene, race))
                p.actions {
                    a.button href=(scene.constituency_link(race.constituency.number)) { (scene.say("Full results")) }
                    (by_station::link(scene, race.constituency.number, None))
                }
            }
        }
    }
}

/// Renders links to the constituencies' pages, which list the candidates.
fn constituency_links(scene: &Scene, races: &[Race<'_>]) -> Markup {
    html! {
        @if !races.is_empty() {
            section.panel aria-labelledby="country" {
                @let title = match scene.ballot_kind() {
                    BallotKind::Candidates => scene.say("Candidates by constituency"),
                    _ => scene.t(words::CONSTITUENCIES),
                };
                h2 #country { a href=(scene.link("results")) { (title) } }
                ol.names { @for race in races { li { (race::link(scene, race)) } } }
            }
        }
    }
}

/// Returns whether any machine or hand protocol has been counted.
pub(super) fn is_counting(scene: &Scene) -> bool {
    let results = &scene.view().results;
    results.machine_protocols.n + results.hand_protocols.n > 0
}

/// Renders the notice that is shown until there are results.
pub(super) fn no_results_notice(scene: &Scene) -> Markup {
    html! {
        @if is_over(scene) {
            p.note { (scene.say("No count has been published yet.")) }
            (embargo::for_election(scene))
        } @else if embargo::is_per_station(scene) { (embargo::for_election(scene)) }
        @else { p.note { (scene.say("Counting begins when the polling stations have closed.")) } }
    }
}

/// Returns whether voting is over: all stations have closed, or the last closing time has passed. The closing reports
/// can arrive hours after that time.
fn is_over(scene: &Scene) -> bool {
    let hours = scene.definition.stations().values().map(|station| station.closes_ms);
    let longer = scene.view().decisions.acts.iter().filter(|act| act.in_force).filter_map(|act| act.until_ms);
    let all_passed = have_passed(hours.chain(longer), scene.published.sequenced_ms);
    scene.view().voting_sealed || have_all_closed(scene) || all_passed
}

/// Returns whether `times_ms` contains at least one time, and none of them is later than `now_ms`.
fn have_passed(mut times_ms: impl Iterator<Item = u64>, now_ms: u64) -> bool {
    times_ms.next().is_some_and(|first_ms| first_ms <= now_ms) && times_ms.all(|time_ms| time_ms <= now_ms)
}

/// Returns a one-line heading for the current phase of the election.
fn heading(scene: &Scene) -> String {
    let results = &scene.view().results;
    let hand = results.hand_protocols;
    let has_begun = has_begun(scene);
    if scene.is_counted() {
        scene.say("All votes have been counted").to_owned()
    } else if hand.n > 0 {
        describe_coverage(scene, hand)
    } else if results.machine_protocols.n > 0 {
        scene.say("Votes are being counted").to_owned()
    } else if !scene.has_roll() {
        scene.say("Waiting for the first protocols").to_owned()
    } else if has_begun && is_over(scene) {
        scene.say("Voting has ended").to_owned()
    } else if has_begun {
        scene.say("Polls are open").to_owned()
    } else {
        scene.say("Voting has not begun").to_owned()
    }
}

/// Returns a text such as "Counted: 12 of 40 protocols". It counts protocols rather than stations, because each mobile
/// box has its own.
pub(super) fn describe_coverage(scene: &Scene, coverage: Coverage) -> String {
    let n = scene.lang.number(coverage.n.into());
    let of = scene.lang.number(coverage.of.into());
    say!(scene, "Counted: {n} of {of} protocols", n, of)
}

/// Returns a one-line summary of the seats and the turnout, which is used when a reader shares the page.
pub(super) fn summary_line(scene: &Scene, races: &[Race<'_>]) -> String {
    let lang = scene.lang;
    let figure = |count: u32| lang.number(count.into());
    let decided = figure(races.iter().map(Race::decided).sum());
    let seats = figure(race::total_seats(races));
    let share = lang.share(turnout::identified(&scene.view().turnout.nation), scene.view().turnout.roll);
    if !scene.has_roll() {
        let outcome = match races {
            [only] => race::summary_line(scene, only),
            _ => format!("{}.", headline::describe_outcome(scene, races).unwrap_or_else(|| heading(scene))),
        };
        if has_turnout(scene) { format!("{outcome} {}: {share}.", scene.t(words::TURNOUT)) } else { outcome }
    } else if let [only] = races
        && scene.is_single_office()
        && is_counting(scene)
    {
        let turnout = say!(scene, "Turnout: {share} of the voters on the roll.", share);
        format!("{} {turnout}", race::summary_line(scene, only))
    } else if is_counting(scene) {
        let line = say!(
            scene,
            "Seats decided: {decided} of {seats}. Turnout: {share} of the voters on the roll.",
            decided,
            seats,
            share
        );
        scene.warn(line, scene.supplement.worst_standing())
    } else {
        say!(scene, "Turnout: {share} of the voters on the roll.", share)
    }
}

/// Returns whether there is a turnout to show. Without a roll, that takes a hand protocol and a known electorate.
fn has_turnout(scene: &Scene) -> bool {
    scene.has_roll() || (scene.view().turnout.roll > 0 && scene.view().results.hand_protocols.n > 0)
}

/// Renders the headline figures: turnout, and the progress of the day or of the count.
fn key_figures(scene: &Scene, races: &[Race<'_>]) -> Markup {
    let lang = scene.lang;
    let view = scene.view();
    let decided: u32 = races.iter().map(Race::decided).sum();
    let seats: u32 = race::total_seats(races);
    let counting = is_counting(scene) || !scene.has_roll();
    let hand = view.results.hand_protocols;
    let machine = view.results.machine_protocols;
    // Only show the machine count while the hand count is incomplete.
    let has_machine = counting && !hand.is_complete() && (machine.of > 0 || !scene.has_rules_4());
    let rows = [
        (!counting).then(|| (scene.say("Polling stations opened"), turnout::opened_stations(scene))),
        counting.then_some((scene.say("Hand count protocols"), hand)),
        (has_machine && scene.has_machine_counts()).then_some((scene.say("Machine counts"), machine)),
        (counting && !scene.is_single_office() && seats > 0)
            .then_some((scene.say("Seats decided"), Coverage { n: decided, of: seats })),
    ];
    let voters = turnout::identified(&view.turnout.nation);
    let title = if scene.has_roll() { scene.say("Turnout, as a share of the roll") } else { scene.t(words::TURNOUT) };
    html! {
        dl.figures {
            @for (what, coverage) in rows.into_iter().flatten() {
                div {
                    dt { (what) }
                    dd {
                        strong { (lang.number(coverage.n.into())) } " / " (lang.number(coverage.of.into()))
                        (meter(coverage.n.into(), coverage.of.into()))
                    }
                }
            }
            @if has_turnout(scene) {
                div {
                    dt { (title) }
                    dd { strong { (lang.share(voters, view.turnout.roll)) } (meter(voters, view.turnout.roll)) }
                }
            }
        }
    }
}

/// Draws a progress bar. It is decorative, because the figures are shown next to it.
pub(super) fn meter(part: u64, whole: u64) -> Markup {
    html! {
        svg.share viewBox=(format!("0 0 {} 1", whole.max(1))) preserveAspectRatio="none" aria-hidden="true" {
            rect width=(part) height="1" {}
        }
    }
}

/// Renders notes on whether the results are final, and on the votes that they leave out.
fn count_notes(scene: &Scene, races: &[Race<'_>]) -> Markup {
    let lang = scene.lang;
    let results = &scene.view().results;
    let second = races.iter().filter(|race| race.outlook == Outlook::SecondRound).count();
    html! {
        div.notes { (preliminary(scene)) @if scene.has_roll() { (paper_audit::notice(scene)) } }
        (publication::surplus_notes(scene))
        @if embargo::is_per_station(scene) { (embargo::for_election(scene)) }
        @if second > 0 && !scene.is_single_office() {
            p { (scene.say("Constituencies that need a second round")) ": " (second) "." }
        }
        @if !results.annulled.is_empty() {
            @let stations = lang.number(stations(&results.annulled));
            p.flag {
                a href=(scene.link("acts")) { (say!(scene, "Stations where the vote was annulled: {stations}", stations)) }
            }
        }
        @if !results.blocked.is_empty() {
            p.flag {
                @if scene.has_rules_4() { (scene.say("Blocked protocols, which are not counted")) }
                @else { (scene.say("Protocols left out of the totals because their control relations do not hold")) }
                ": "
                @for unit in results.blocked.iter().take(BLOCKED_MAX) {
                    (scene.unit_link(*unit)) " "
                }
                @if results.blocked.len() > BLOCKED_MAX {
                    (say!(scene, "and {count} more", count = lang.number((results.blocked.len() - BLOCKED_MAX) as u64)))
                }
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
            section.panel aria-labelledby="newest" {
                h2 #newest { (scene.say("Latest protocols")) }
                ul.plain.feed {
                    @for line in &lines {
                        li {
                            (scene.clock(line.time_ms)) " "
                            a href=(scene.link(&format!("stations/{}", line.station))) { (find::station(scene, line.station)) }
                            @if let Some(basis) = line.detail.checked_sub(1).and_then(ProtocolBasis::from_number) {
                                ", " (scene.t(lists::counted_word(basis)))
                            }
                        }
                    }
                }
                // After a restart, the list may not have reached the newest protocols yet.
                (lists::lag_notice(scene, covered))
            }
        }
    }
}

/// Returns whether voting has begun at any polling station or mobile box.
fn has_begun(scene: &Scene) -> bool {
    scene.view().units.iter().any(|unit| unit.status != UnitStatus::NotOpened)
}

/// Returns whether all stations and their mobile boxes have closed.
pub(super) fn have_all_closed(scene: &Scene) -> bool {
    let units = &scene.view().units;
    !units.is_empty() && units.iter().all(|unit| unit.status == UnitStatus::Closed)
}

/// Counts the distinct stations of `units`, which must be sorted.
pub(super) fn stations(units: &[UnitId]) -> u64 {
    units.chunk_by(|one, next| one.station == next.station).count() as u64
}

/// Renders a sentence that says whether the hand count is complete.
pub(super) fn preliminary(scene: &Scene) -> Markup {
    let results = &scene.view().results;
    let recounts = scene.view().recounts();
    let lacks_remote = results.constituencies.iter().any(|row| !row.hand.remote_opened);
    let is_undisputed = scene.supplement.certain.iter().all(|result| result.doubts.is_empty());
    html! {
        @if scene.is_counted() {
            p.note {
                (scene.say("The hand count is complete. The election commission declares the official result."))
            }
        } @else if scene.supplement.is_decided() && is_undisputed && scene.ballot_kind() != BallotKind::Other {
            p.note {
                (scene.say(
                    "Some ballots are uncounted, but they cannot change the outcome. The election commission \
                     declares the official result."
                ))
            }
        }
        @else if scene.has_rules_4() && results.hand_protocols.n > 0 && results.hand_protocols.is_complete() {
            p.note.preliminary {
                (scene.say("Preliminary: every station has reported, but the outcome is not certain yet."))
            }
        }
        @else if results.hand_protocols.n > 0 && results.hand_protocols.is_complete() && lacks_remote {
            p.note.preliminary {
                (scene.say("Preliminary: all stations have been counted, but some constituencies are still missing their \
                     total of remote votes."))
            }
        } @else if !scene.has_machine_counts() {
            p.note.preliminary { (scene.say("Preliminary: some stations have not been counted yet.")) }
        }
        @else { p.note.preliminary { (scene.say("Preliminary: the hand count is not complete. Machine counts are not the official result.")) } }
        @if !recounts.is_empty() {
            @let places = scene.lang.number(stations(&recounts));
            p.note.preliminary { (say!(scene, "Stations where ballots are being recounted: {places}", places)) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn polls_count_as_open_until_the_latest_closing_time() {
        assert!(!have_passed([20, 22].into_iter(), 21));
        assert!(have_passed([22, 20].into_iter(), 22));
        assert!(!have_passed(std::iter::empty(), 22), "nothing is known of any station");
    }
}
