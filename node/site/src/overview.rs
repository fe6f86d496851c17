//! The home page. A phone's first screen has the outcome, its status and the search field; the figures follow.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_labels::ballot::BallotKind;
use tamga_ledger::kinds::{Kind, ProtocolBasis};
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tally::Coverage;
use tamga_words::{Language, say};

use super::frame::PageContent;
use super::marks::Whose;
use super::quantities::Stations;
use super::race::{self, Outlook, Race};
use super::{
    Response, Scene, candidate, certain, closest, counting, elected, embargo, evidence, find, headline, lists, map,
    paper_audit, publication, ranking, status, territories, turnout,
};
use crate::view::TurnoutFigure;

/// The number of recent protocols listed on the home page.
const NEWEST: usize = 5;
/// The maximum number of blocked protocols that the home page links to.
const BLOCKED_MAX: usize = 20;

/// Serves `GET /{lang}/`, the home page.
pub(super) fn page(scene: Scene) -> Response {
    let races = race::all(&scene);
    let result = match &races[..] {
        [only] => single_result(&scene, only),
        _ if is_counting(&scene) => map::constituency_section(&scene, &races),
        _ => constituency_links(&scene, &races),
    };
    let turnout = turnout::national_section(&scene);
    let main = if is_counting(&scene) {
        let side = html! { (seats(&scene, &races)) (turnout) (newest(&scene)) };
        arrange(&scene, &races, &count_sections(&scene, &races, &result), &side)
    } else if scene.has_roll() {
        arrange(&scene, &races, &html! { (turnout) (map::regions_section(&scene)) }, &result)
    } else {
        arrange(&scene, &races, &html! { (result) (map::regions_section(&scene)) }, &turnout)
    };
    let about = summary_line(&scene, &races);
    let outcome = headline::describe_outcome(&scene, &races);
    let stage = heading(&scene);
    PageContent::new("", &stage, main).headline(outcome.as_deref()).about(about).json("/api/v1/results").answer(&scene)
}

/// Lays out the home page. On a wide screen, the search field and `side` form a second column.
fn arrange(scene: &Scene, races: &[Race<'_>], main: &Html, side: &Html) -> Html {
    html! { div.home { div { (answer(scene, races)) } (find::field(scene, "")) div { (main) } div { (side) } } }
}

/// Renders the two leaders for a single office, and the election's status.
fn answer(scene: &Scene, races: &[Race<'_>]) -> Html {
    html! {
        @if let [only] = races { @if scene.is_single_office() { (headline::leaders(scene, only)) } }
        (status::render_election(scene))
    }
}

/// Renders the top of the results page: the answer, the key figures and the search field.
pub(super) fn lead(scene: &Scene, races: &[Race<'_>]) -> Html {
    html! {
        div.lead {
            div { (answer(scene, races)) @if is_counting(scene) { (count_notes(scene, races)) } }
            div { (find::field(scene, "")) (key_figures(scene)) }
        }
    }
}

/// Renders the home page's main column once counting has begun, around the section with the `result`.
fn count_sections(scene: &Scene, races: &[Race<'_>], result: &Html) -> Html {
    html! {
        @match races {
            [only] if scene.is_single_office() => {
                (evidence::render_below_status(scene, only.constituency.number, true))
                (result)
                @if only.kind == BallotKind::Referendum { (race::calculation(scene, only)) }
            },
            _ => {
                @if scene.ballot_kind() != BallotKind::Candidates { (race::list_seats(scene)) }
                (result)
                (evidence::render_national(scene, races))
            },
        }
        (count_notes(scene, races))
        @if races.len() > 1 { (closest::section(scene, races)) }
        // Beside the constituencies, a region's voters and visitors would be taken for its turnout.
        @if !territories::counts_visitors(scene) { (map::regions_section(scene)) }
    }
}

fn seats(scene: &Scene, races: &[Race<'_>]) -> Html {
    let has_members = !scene.is_single_office() && scene.ballot_kind() == BallotKind::Candidates;
    html! { @if has_members { (elected::section(scene, races)) } }
}

/// Renders the result of an election with one constituency. If no votes have been counted yet, lists the candidates
/// instead.
fn single_result(scene: &Scene, race: &Race<'_>) -> Html {
    html! {
        section.panel aria-labelledby="votes" data-whose=(Whose::Contest(race.constituency.number)) {
            @if race.outlook == Outlook::Nothing {
                h2 #votes { (scene.choices_heading()) }
                (candidate::ballot(scene, race.constituency))
            } @else {
                h2.unseen #votes { (scene.say("Results")) }
                @if race.outlook != Outlook::Ahead && !scene.is_single_office() {
                    div.outcome { (race::leaders(scene, race)) }
                    (race::explain_quota(scene, race))
                }
                @if race.kind == BallotKind::Lists && race.by_hand { (counting::chamber_without_legend(scene)) }
                (ranking::for_leaders(scene, race))
                @for line in race::open_questions(scene, race) { p.why { (line) } }
                (certain::folded_causes(scene, race))
                p.actions {
                    a.button href=(scene.constituency_link(race.constituency.number)) { (scene.say("Full results")) }
                }
            }
        }
    }
}

/// Renders links to the constituencies' pages, which list the candidates.
fn constituency_links(scene: &Scene, races: &[Race<'_>]) -> Html {
    html! {
        @if !races.is_empty() {
            section.panel aria-labelledby="country" {
                @let title = match scene.ballot_kind() {
                    BallotKind::Candidates => scene.say("Candidates by constituency"),
                    _ => scene.say("Constituencies"),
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
pub(super) fn no_results_notice(scene: &Scene) -> Html {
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
    let share = lang.share_or_dash(scene.view().national_turnout().hundredths());
    if !scene.has_roll() {
        let outcome = match races {
            [only] => race::summary_line(scene, only),
            _ => format!("{}.", headline::describe_outcome(scene, races).unwrap_or_else(|| heading(scene))),
        };
        if has_turnout(scene) { format!("{outcome} {}: {share}.", scene.say("Turnout")) } else { outcome }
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
fn key_figures(scene: &Scene) -> Html {
    let lang = scene.lang;
    let view = scene.view();
    let counting = is_counting(scene) || !scene.has_roll();
    let hand = view.results.hand_protocols;
    let machine = view.results.machine_protocols;
    // Only show the machine count while the hand count is incomplete.
    let has_machine = counting && !hand.is_complete() && (machine.of > 0 || !scene.has_rules_4());
    let rows = [
        (!counting)
            .then(|| (scene.say("Polling stations opened"), "opened stations", true, turnout::opened_stations(scene))),
        counting.then_some((scene.say("Hand count protocols"), "counted due", true, hand)),
        (has_machine && scene.has_machine_counts()).then_some((
            scene.say("Machine counts"),
            "counted due",
            false,
            machine,
        )),
    ];
    let title = if scene.has_roll() { scene.say("Turnout, as a share of the roll") } else { scene.say("Turnout") };
    html! {
        dl.figures {
            @for (what, figures, by_hand, coverage) in rows.into_iter().flatten() {
                div {
                    dt { (what) }
                    dd data-figure=(figures) data-whose=(Whose::Count { by_hand }) {
                        strong { (lang.number(coverage.n.into())) } " / " (lang.number(coverage.of.into()))
                        (meter(coverage.n.into(), coverage.of.into()))
                    }
                }
            }
            @if has_turnout(scene) {
                div {
                    dt { (title) }
                    dd data-figure="turnout" { (render_turnout(lang, view.national_turnout())) }
                }
            }
        }
    }
}

/// Renders a turnout as a percentage and a bar.
pub(super) fn render_turnout(lang: Language, turnout: TurnoutFigure) -> Html {
    html! { strong { (lang.share_or_dash(turnout.hundredths())) } (meter(turnout.voters(), turnout.roll())) }
}

/// Draws a progress bar. It is decorative, because the figures are shown next to it.
pub(super) fn meter(part: u64, whole: u64) -> Html {
    html! {
        svg.share viewBox=(format!("0 0 {} 1", whole.max(1))) preserveAspectRatio="none" aria-hidden="true" {
            rect width=(part) height="1" {}
        }
    }
}

/// Renders notes on the paper audit, and on the votes that are in question or left out.
fn count_notes(scene: &Scene, races: &[Race<'_>]) -> Html {
    let lang = scene.lang;
    let results = &scene.view().results;
    let second = races.iter().filter(|race| race.outlook == Outlook::SecondRound).count();
    let recounts = Stations::from_units(&scene.view().recounts()).caption_recounted(scene);
    let notes = html! {
        @if scene.has_roll() { (paper_audit::notice(scene)) }
        @if let Some(line) = recounts.filter(|_| !scene.is_single_office()) { p.flag { (line) } }
        (publication::surplus_notes(scene))
        @if embargo::is_per_station(scene) { (embargo::for_election(scene)) }
        @if second > 0 && !scene.is_single_office() {
            p { (scene.say("Constituencies that need a second round")) ": " (second) "." }
        }
        @if let Some(line) = Stations::from_units(&results.annulled).caption_annulled(scene) {
            p.flag { a href=(scene.link("acts")) { (line) } }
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
    };
    html! { div.notes { (notes) } }
}

/// Renders the most recent protocols, until the count is complete.
fn newest(scene: &Scene) -> Html {
    if scene.is_counted() {
        return html! {};
    }
    let (lines, covered) = {
        let lists = scene.site.record_index.now();
        let lines = lists::up_to(scene, lists.kind(Kind::Protocol));
        let newest = lines.iter().rev().filter(|line| line.verdict < 2 && scene.is_listed(line.station)).take(NEWEST);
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
                                ", " (lists::counted_word(scene.lang, basis))
                            }
                            (evidence::render_flag(scene, scene.supplement.assessed_station(line.station)))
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
    !units.is_empty()
        && units.iter().all(|unit| unit.status == UnitStatus::Closed || !scene.is_listed(unit.unit.station))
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
