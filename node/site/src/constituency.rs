//! The table of all constituencies, and each constituency's page with its turnout, machine and hand counts, margins and
//! stations.

use maud::{Markup, html};
use tamga_ledger::definition::Definition;
use tamga_ledger::tally::margins;
use tamga_words::say;

use super::frame::{PageContent, not_found};
use super::race::{self, Outlook, Race};
use super::shares::ShareColumn;
use super::{
    Response, Scene, certain, chart, decisions, find, is_single_office, overview, ranking, results, tables, words,
};
use crate::view::ConstituencyTurnout;

/// The maximum number of candidates for whom the effect of an annulment is shown.
const SHOWN_MAX: usize = 5;

/// Returns the path of a constituency's result page, without the language prefix.
pub(super) fn path(definition: &Definition, number: u32) -> String {
    if is_single_office(definition) { "results".to_owned() } else { format!("constituencies/{number}") }
}

/// Serves `GET /{lang}/constituencies`, the list of constituencies.
pub(super) fn list(scene: Scene) -> Response {
    if scene.is_single_office() {
        return results::page(scene);
    }
    let title = scene.t(words::CONSTITUENCIES);
    let main = html! {
        (overview::preliminary(&scene))
        (table(&scene))
        (tables::links(&scene, "constituencies"))
        p.aside { (scene.t(words::TURNOUT_NOTE)) }
    };
    PageContent::new("constituencies", title, main).json("/api/v1/constituencies").answer(&scene)
}

fn turnout_of(scene: &Scene, number: u32) -> Option<&ConstituencyTurnout> {
    scene.view().turnout.constituencies.iter().find(|row| row.constituency == number)
}

fn identified_voters(turnout: &ConstituencyTurnout) -> u64 {
    turnout.hours.iter().map(|count| u64::from(count.local) + u64::from(count.remote)).sum()
}

fn table(scene: &Scene) -> Markup {
    let lang = scene.lang;
    html! {
        table.stack {
            caption.unseen { (scene.t(words::CONSTITUENCIES)) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::CONSTITUENCY)) }
                    th.n scope="col" { (scene.column(words::ON_ROLL)) }
                    th.n scope="col" { (scene.column(words::IDENTIFIED)) }
                    th.n scope="col" { (scene.column(words::SHARE_OF_ROLL)) }
                    th.n scope="col" { (scene.column(words::MACHINE)) }
                    th.n scope="col" { (scene.column(words::HAND)) }
                }
            }
            tbody {
                @for (constituency, row) in scene.definition.constituencies().iter().zip(&scene.view().results.constituencies) {
                    @let turnout = turnout_of(scene, constituency.number);
                    @let (roll, came) = turnout.map_or((0, 0), |turnout| (turnout.roll, identified_voters(turnout)));
                    tr {
                        th scope="row" {
                            a href=(scene.link(&format!("constituencies/{}", constituency.number))) {
                                (lang.constituency(constituency))
                            }
                        }
                        td.n data-of=(scene.t(words::ON_ROLL)) { (lang.number(roll)) }
                        td.n data-of=(scene.t(words::IDENTIFIED)) { (lang.number(came)) }
                        td.n data-of=(scene.t(words::SHARE_OF_ROLL)) { (lang.share(came, roll)) }
                        td.n data-of=(scene.t(words::MACHINE)) { (lang.coverage(row.machine.coverage)) }
                        td.n data-of=(scene.t(words::HAND)) { (lang.coverage(row.hand.coverage)) }
                    }
                }
            }
        }
    }
}

/// Serves `GET /{lang}/constituencies/{number}`, one constituency's result page.
pub(super) fn page(scene: Scene) -> Response {
    let Some(constituency) =
        scene.segment("number").parse().ok().and_then(|number| scene.definition.constituency(number))
    else {
        return not_found(&scene);
    };
    let number = constituency.number;
    if scene.is_single_office() {
        return results::page(scene);
    }
    let row = scene.view().results.constituencies.iter().find(|row| row.constituency == number);
    let title = scene.lang.constituency(constituency);
    let about = row
        .map(|row| race::summary_line(&scene, &race::evaluate_current(&scene, constituency, row)))
        .unwrap_or_default();
    let main = html! {
        p.aside { (scene.lang.title(&constituency.title)) ". " (scene.say("Seats")) ": " (constituency.seats) }
        @if let Some(row) = row { (votes(&scene, &race::evaluate_current(&scene, constituency, row))) }
        (stations(&scene, number))
        @if let Some(result) = scene.supplement.certain_result(number) {
            (overview::legal_turnout(&scene, std::slice::from_ref(result)))
        }
        @if let Some(turnout) = turnout_of(&scene, number) { (turnout_section(&scene, turnout)) }
        (decisions::for_constituency(&scene, number))
    };
    let path = format!("constituencies/{number}");
    let json = format!("/api/v1/constituencies/{number}");
    PageContent::new(&path, &title, main).about(about).json(&json).answer(&scene)
}

fn turnout_section(scene: &Scene, turnout: &ConstituencyTurnout) -> Markup {
    let hours = &scene.view().turnout.hours;
    let points = chart::points(hours, &turnout.hours, scene.published.sequenced_ms);
    html! {
        section aria-labelledby="turnout" {
            h2 #turnout { (scene.t(words::TURNOUT)) }
            (chart::turnout(scene, &points, turnout.roll, "chart"))
            p.aside { (scene.t(words::TURNOUT_NOTE)) }
        }
    }
}

/// Renders a constituency's whole result: the outcome, the ranking, and the ballots that are not counted.
pub(super) fn votes(scene: &Scene, race: &Race<'_>) -> Markup {
    let row = race.row;
    html! {
        section aria-labelledby="votes" {
            h2.unseen #votes { (scene.t(words::RESULTS)) }
            (race::leaders(scene, race))
            (race::explain_quota(scene, race))
            @if race.certain.is_none() && row.recounts().is_empty() {
                (results::seat_rules(scene, race.constituency, row))
            }
            @for line in race::open_questions(scene, race) { p.why { (line) } }
            (annulment_section(scene, race))
            @if race.outlook != Outlook::Nothing {
                (ranking::for_race(scene, race)) (tables::links(scene, "candidates"))
            }
            details {
                summary {
                    @if scene.is_single_office() { (scene.say("Machine and hand counts compared, with margins")) }
                    @else { (scene.say("Machine and hand counts, and the margin by which each seat was won or missed")) }
                }
                div.wide tabindex="0" role="region" aria-label=(scene.t(words::VOTES)) {
                    (counts(scene, race))
                }
                p.aside { (explain_counts(scene, race)) }
            }
        }
        (certain::uncounted_section(scene, race))
        (certain::advisory_section(scene, race))
        @if race.certain.is_some() { p { a href=(scene.link("totals")) { (scene.t(words::TOTALS)) " →" } } }
    }
}

/// Renders the notes under the table that compares the machine count and the hand count.
fn explain_counts(scene: &Scene, race: &Race<'_>) -> Markup {
    html! {
        @if race.certain.is_some() {
            (ShareColumn::for_race(scene, race, true).describe_base(scene)) " "
            (scene.say("The machine count leaves out hidden ballots. Margins leave out uncounted ballots."))
        } @else if scene.definition.needs_majority() {
            (scene.say(
                "Shares are of all ballots counted so far, including invalid ones. A candidate needs more than half \
                 of them."
            ))
        } @else {
            (scene.say(
                "Shares are of the valid ballots counted so far, including “against all” and excluding votes for \
                 candidates who were struck off."
            ))
        }
        " " (scene.say("Each share is rounded separately, so the total may differ slightly from 100 %.")) " "
        @if scene.is_single_office() {
            (scene.say("A margin is the number of votes that would change whether a candidate wins."))
        }
        @else {
            (scene.say(
                "For a winner, it is how many fewer votes would have cost the seat. For the others, it is how many \
                 more votes would have won one."
            ))
        }
    }
}

/// Renders a constituency's annulled stations, with candidates' votes before and after the annulment.
fn annulment_section(scene: &Scene, race: &Race<'_>) -> Markup {
    let lang = scene.lang;
    let units = &race.row.standing.annulled_units;
    let taken = race.taken_out(scene.view());
    let most = race.constituency.candidates.iter().zip(&taken).filter(|(_, taken)| **taken > 0);
    let mut most: Vec<_> = most.map(|(one, taken)| (one, race.votes(one.position), *taken)).collect();
    most.sort_by_key(|(_, votes, taken)| std::cmp::Reverse(votes + taken));
    html! {
        @if !units.is_empty() {
            div.band {
                @for unit in units {
                    p {
                        a href=(scene.link(&format!("stations/{}", unit.station))) { (find::station(scene, unit.station)) }
                        ": " (scene.say("the vote here was annulled, so its ballots are not counted")) ". "
                        (decisions::annulment_citations(scene, *unit))
                    }
                }
                @if !most.is_empty() {
                    p { strong { (scene.say("Effect on the results:")) } }
                    ul {
                        @for (candidate, votes, taken) in most.into_iter().take(SHOWN_MAX) {
                            @let was = lang.number(votes + taken);
                            @let is = lang.number(votes);
                            li { (lang.candidate(candidate)) ": " (say!(scene, "was {was} → now {is}", was, is)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the caption that says whether the figures are from the hand count or the machine count.
pub(super) fn count_caption(scene: &Scene, by_hand: bool) -> &'static str {
    let language = scene.lang.language();
    if by_hand { language.say("Votes counted by hand") } else { language.say("Votes counted by machine (preliminary)") }
}

/// Returns the note shown next to the votes of a disqualified candidate.
pub(super) const fn struck_out(scene: &Scene) -> &'static str {
    scene.say("struck off: votes do not count")
}

fn counts(scene: &Scene, race: &Race<'_>) -> Markup {
    let lang = scene.lang;
    let Race { constituency, row, .. } = race;
    let shares = ShareColumn::for_race(scene, race, true);
    // Hide margins during a recount, because they show who is elected and that may change.
    let margins = margins(&scene.definition, row).filter(|_| row.recounts().is_empty()).unwrap_or_default();
    let votes = |basis, place| race::votes_at(basis, place).map_or_else(|| "–".to_owned(), |votes| lang.number(votes));
    html! {
        table {
            caption { (scene.t(words::VOTES)) }
            thead {
                tr {
                    th scope="col" { (scene.t(words::CANDIDATE)) }
                    th.n scope="col" { (scene.column(words::HAND)) }
                    th.n scope="col" { (scene.hyphenate(shares.heading(scene))) }
                    th.n scope="col" { (scene.column(words::MACHINE)) }
                    @if !margins.is_empty() { th.n scope="col" { (scene.column(words::MARGIN)) } }
                }
            }
            tbody {
                @for (place, (position, name)) in lang.count_labels(&constituency.candidates).enumerate() {
                    @let margin = margins.get(place);
                    @let is_elected = match race.certain {
                        Some(_) => position.and_then(|position| race.is_elected(position)) == Some(true),
                        None => margin.is_some_and(|margin| margin.elected),
                    };
                    tr.elected[is_elected] {
                        th scope="row" {
                            @if let Some(position) = position { (position) ". " }
                            (name)
                            @if is_elected { " " strong { "(" (race::elected_label(scene)) ")" } }
                            @if position.is_some_and(|position| row.standing.struck.contains(&position)) {
                                " " small { (struck_out(scene)) }
                            }
                        }
                        td.n { (votes(&row.hand, place)) }
                        td.n { (shares.format(scene, place)) }
                        td.n { (votes(&row.machine, place)) }
                        @if !margins.is_empty() {
                            td.n {
                                @match margin.and_then(|margin| margin.votes) {
                                    Some(votes) => (lang.number(votes)),
                                    None => "–",
                                }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn stations(scene: &Scene, number: u32) -> Markup {
    let here = scene.definition.stations().values().filter(|station| station.constituency == number).count() as u64;
    html! {
        p {
            a href=(scene.link(&format!("stations?constituency={number}"))) {
                (scene.t(words::STATIONS)) " (" (scene.lang.number(here)) ") →"
            }
        }
    }
}
