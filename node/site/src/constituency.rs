//! The table of all constituencies, and each constituency's page with its turnout, machine and hand counts, margins and
//! stations.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_labels::outcome::describe_unproven;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::margins;
use tamga_words::say;

use super::frame::{PageContent, not_found};
use super::marks::Whose;
use super::race::{self, Outlook, Race};
use super::shares::ShareColumn;
use super::{
    Response, Scene, by_station, candidate, certain, decisions, evidence, find, is_single_office, ranking, results,
    status, tables, turnout,
};

/// The maximum number of candidates listed in the note about an annulment. It also limits the note's list of annulled
/// stations in other constituencies.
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
    let title = scene.say("Constituencies");
    let main = html! {
        (status::render_election(&scene))
        (table(&scene))
        (tables::links(&scene, "constituencies"))
        p.aside { (turnout::explain_by_constituency(&scene)) }
    };
    PageContent::new("constituencies", title, main).json("/api/v1/constituencies").answer(&scene)
}

fn table(scene: &Scene) -> Html {
    let lang = scene.lang;
    html! {
        table.stack {
            caption.unseen { (scene.say("Constituencies")) }
            thead {
                tr {
                    th scope="col" { (scene.say("Constituency")) }
                    th.n scope="col" data-figure="roll" { (scene.hyphenate(scene.electorate_word())) }
                    th.n scope="col" data-figure="voters" { (scene.hyphenate(scene.voters_word())) }
                    th.n scope="col" data-figure="turnout" { (scene.hyphenate(scene.turnout_word())) }
                    @if scene.has_machine_counts() {
                        th.n scope="col" data-figure="counted due" data-whose=(Whose::Count { by_hand: false }) {
                            (scene.hyphenate(scene.lang.say_as("site", "Machine")))
                        }
                    }
                    th.n scope="col" data-figure="counted due" { (scene.say_column("By hand")) }
                }
            }
            tbody {
                @for (constituency, row) in scene.definition.constituencies().iter().zip(&scene.view().results.constituencies) {
                    @let turnout = scene.view().constituency_turnout(constituency.number);
                    tr data-whose=(Whose::Contest(constituency.number)) {
                        th scope="row" {
                            a href=(scene.link(&format!("constituencies/{}", constituency.number))) {
                                (scene.constituency_name(constituency))
                            }
                        }
                        td.n data-of=(scene.electorate_word()) { (lang.number(turnout.roll())) }
                        td.n data-of=(scene.voters_word()) { (lang.number(turnout.voters())) }
                        td.n data-of=(scene.turnout_word()) { (lang.share_or_dash(turnout.hundredths())) }
                        @if scene.has_machine_counts() {
                            td.n data-of=(scene.lang.say_as("site", "Machine")) { (lang.coverage(row.machine.coverage)) }
                        }
                        td.n data-of=(scene.say("By hand")) { (lang.coverage(row.hand.coverage)) }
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
    let race = race::from_path(&scene);
    let title = scene.mark(&scene.constituency_name(constituency), scene.supplement.standing(number));
    let about = race.as_ref().map(|race| race::summary_line(&scene, race)).unwrap_or_default();
    let main = html! {
        @if race.as_ref().is_none_or(|race| race.kind.has_seats()) {
            @let full = scene.lang.title(&constituency.title);
            p.crumbs { @if full != title { (full) " · " } (scene.say("Seats")) ": " (constituency.seats) }
        }
        div.columns {
            div { (status::render_contest(&scene, number)) @if let Some(race) = &race { (votes(&scene, race)) } }
            div { (turnout::constituency_section(&scene, number)) (stations(&scene, number)) }
        }
        (decisions::for_constituency(&scene, number))
    };
    let path = format!("constituencies/{number}");
    let json = format!("/api/v1/constituencies/{number}");
    PageContent::new(&path, &title, main).about(about).json(&json).answer(&scene)
}

/// Renders a constituency's whole result: the outcome, the ranking, and the ballots that are not counted.
pub(super) fn votes(scene: &Scene, race: &Race<'_>) -> Html {
    // A ledger of protocols explains its remote total beside the figures.
    let unproven = describe_unproven(&scene.definition, &race.result, scene.lang).filter(|_| scene.has_roll());
    html! {
        // Where the ranking does not show the outcome, the calculation comes first.
        @if race.outlook == Outlook::ByRule { (race::calculation(scene, race)) }
        section.panel aria-labelledby="votes" data-whose=(Whose::Contest(race.constituency.number)) {
            @if race.outlook == Outlook::Nothing {
                h2 #votes { (scene.choices_heading()) }
                (candidate::ballot(scene, race.constituency))
                p.why { (race::heading(scene, race)) }
            } @else {
                h2.unseen #votes { (scene.say("Results")) }
                // The page of a single office shows the outcome at its top.
                @if !scene.is_single_office() { div.outcome { (race::leaders(scene, race)) } }
            }
            (evidence::render_below_status(scene, race.constituency.number, false))
            (race::explain_quota(scene, race))
            @if let Some(warning) = unproven { p.flag { (warning) "." } }
            @for line in race::open_questions(scene, race) { p.why { (line) } }
            (annulment_section(scene, race))
            @if race.outlook != Outlook::Nothing {
                (ranking::for_race(scene, race))
                p.actions { (by_station::link(scene, race.constituency.number, None)) }
                (tables::links(scene, "candidates"))
                @if scene.has_machine_counts() { (compare_counts(scene, race)) }
            }
        }
        @if race.outlook != Outlook::ByRule { (race::calculation(scene, race)) }
        (certain::uncounted_section(scene, race))
        @if scene.has_rules_4() && scene.has_roll() {
            p { a href=(scene.link("totals")) { (scene.say("How hidden ballots are counted")) " →" } }
        }
    }
}

/// Renders a collapsed table that compares the machine count with the hand count.
fn compare_counts(scene: &Scene, race: &Race<'_>) -> Html {
    html! {
        details {
            summary {
                @if race.calculation().is_some() {
                    (scene.say("Machine and hand counts"))
                } @else if scene.is_single_office() {
                    (scene.say("Machine and hand counts compared, with margins"))
                } @else { (scene.say("Machine and hand counts, and the margin by which each seat was won or missed")) }
            }
            div.wide tabindex="0" role="region" aria-label=(scene.say("Votes")) { (counts(scene, race)) }
            @if race.calculation().is_none() { p.aside { (explain_counts(scene, race)) } }
        }
    }
}

/// Renders the footnotes for the table of machine and hand counts.
fn explain_counts(scene: &Scene, race: &Race<'_>) -> Html {
    html! {
        span data-figure="base" data-whose=(Whose::Contest(race.constituency.number)) {
            (ShareColumn::for_race(race, true).describe_base(scene))
        }
        " "
        @if scene.has_rules_4() && scene.has_roll() {
            (scene.say("The machine count leaves out hidden ballots. Margins leave out uncounted ballots."))
        }
        " "
        span data-figure="whole" {
            (scene.say("Each share is rounded separately, so the total may differ slightly from 100 %."))
        }
        " "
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

/// Renders a constituency's annulled stations, with candidates' votes before and after the annulment. If disputed
/// ballots leave the outcome undecided, also lists annulled stations outside the constituency, because the disputed
/// ballots may have been cast there.
fn annulment_section(scene: &Scene, race: &Race<'_>) -> Html {
    let lang = scene.lang;
    let own = &race.row.standing.annulled_units;
    let elsewhere =
        scene.view().results.annulled.iter().filter(|unit| race.has_disputed_ballots() && !own.contains(unit));
    let elsewhere: Vec<_> = elsewhere.take(SHOWN_MAX).collect();
    let taken = race.taken_out(scene.view());
    let most = race.constituency.candidates.iter().zip(&taken).filter(|(_, taken)| **taken > 0);
    let mut most: Vec<_> = most.map(|(one, taken)| (one, race.votes(one.position), *taken)).collect();
    most.sort_by_key(|(_, votes, taken)| std::cmp::Reverse(votes + taken));
    let cite = |unit: UnitId| {
        decisions::cite_acts(scene, "annul", Some(unit), scene.definition.shown_constituency(unit.station))
    };
    html! {
        @if !own.is_empty() || !elsewhere.is_empty() {
            div.band {
                @for unit in elsewhere {
                    p {
                        a href=(scene.link(&format!("stations/{}", unit.station))) { (find::station(scene, unit.station)) }
                        ": " (scene.say("the vote is annulled")) ". " (cite(*unit))
                    }
                }
                @for unit in own {
                    p {
                        a href=(scene.link(&format!("stations/{}", unit.station))) { (find::station(scene, unit.station)) }
                        ": " (scene.say("the vote here was annulled, so its ballots are not counted")) ". "
                        (cite(*unit))
                    }
                }
                @if !most.is_empty() {
                    p { strong { (scene.say("Effect on the results:")) } }
                    ul data-whose=(race.whose()) {
                        @for (candidate, votes, taken) in most.into_iter().take(SHOWN_MAX) {
                            @let was = lang.number(votes + taken);
                            @let is = lang.number(votes);
                            @let name = scene.name_candidate(race.constituency.number, candidate);
                            li { (name) ": " (say!(scene, "was {was} → now {is}", was, is)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the caption that says whether the figures are from the hand count or the machine count.
pub(super) fn count_caption(scene: &Scene, by_hand: bool) -> &'static str {
    let language = scene.lang;
    if by_hand { language.say("Votes counted by hand") } else { language.say("Votes counted by machine (preliminary)") }
}

/// Returns the note shown next to the votes of a disqualified candidate.
pub(super) const fn struck_out(scene: &Scene) -> &'static str {
    scene.say("struck off: votes do not count")
}

fn counts(scene: &Scene, race: &Race<'_>) -> Html {
    let lang = scene.lang;
    let Race { constituency, row, .. } = race;
    let shares = ShareColumn::for_race(race, true);
    // Hide margins during a recount, because they show who is elected and that may change.
    let margins = margins(&scene.definition, row).filter(|_| row.recounts().is_empty()).unwrap_or_default();
    let votes = |basis, place| race::votes_at(basis, place).map_or_else(|| "–".to_owned(), |votes| lang.number(votes));
    html! {
        table data-whose=(Whose::Contest(constituency.number)) {
            caption { (scene.say("Votes")) }
            thead {
                tr {
                    th scope="col" { (scene.choice_column()) }
                    th.n scope="col" data-figure="votes" { (scene.say_column("By hand")) }
                    th.n scope="col" data-figure="share" { (scene.hyphenate(shares.heading(scene))) }
                    th.n scope="col" data-figure="votes" data-whose=(Whose::Count { by_hand: false }) {
                        (scene.hyphenate(scene.lang.say_as("site", "Machine")))
                    }
                    @if !margins.is_empty() {
                        th.n scope="col" data-figure="margin" { (scene.say_column("Margin (votes)")) }
                    }
                }
            }
            tbody {
                @for (place, (position, name)) in scene.count_rows(constituency) {
                    @let margin = margins.get(place);
                    @let is_elected = position.and_then(|position| race.is_elected(position)) == Some(true);
                    tr.elected[is_elected] data-whose=(Whose::Choice(place)) {
                        th scope="row" {
                            @if let Some(position) = position {
                                (scene.definition.ballot_number(constituency.number, position)) ". "
                            }
                            (name)
                            @if is_elected { " " strong { "(" (race::elected_label_for(scene, race, position.unwrap_or(0))) ")" } }
                            @if position.is_some_and(|position| row.standing.struck.contains(&position)) {
                                " " small { (struck_out(scene)) }
                            }
                        }
                        td.n { (votes(&row.hand, place)) }
                        td.n { (shares.format_with_invalid(scene, place)) }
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

fn stations(scene: &Scene, number: u32) -> Html {
    let stations = scene.definition.stations().values();
    let here = stations.filter(|one| one.constituency == number && scene.is_listed(one.number)).count() as u64;
    html! {
        p {
            a href=(scene.link(&format!("stations?constituency={number}"))) {
                (scene.say("Polling stations")) " (" (scene.lang.number(here)) ") →"
            }
        }
    }
}
