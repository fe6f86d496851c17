//! The top of the home and results pages: the outcome as their title, and the two leading candidates side by side.

use std::cmp::Reverse;

use maud::{Html, html};
use tamga_labels::ballot::BallotKind;
use tamga_ledger::kinds::Candidate;
use tamga_ledger::tally::WHOLE;
use tamga_words::say;

use super::marks::Whose;
use super::quantities::Votes;
use super::race::{self, Outlook, Race};
use super::rounds::colour_class;
use super::shares::ShareColumn;
use super::{Scene, candidate};

/// States the outcome in one line, or returns `None` while there is nothing to state.
pub(super) fn describe_outcome(scene: &Scene, races: &[Race<'_>]) -> Option<String> {
    let headline = describe_by_protocols(scene, races)?;
    // Such a headline is true in any case, and names the disputed seats itself.
    let chamber = tamga_labels::counting::national_seats(&scene.definition, &scene.supplement.certain);
    if scene.ballot_kind() == BallotKind::Lists && chamber.is_some_and(|one| one.undisputed_leader().is_some()) {
        return Some(headline);
    }
    Some(scene.mark(&headline, scene.supplement.worst_standing()))
}

fn describe_by_protocols(scene: &Scene, races: &[Race<'_>]) -> Option<String> {
    match races {
        [only] if scene.is_single_office() => describe_single_office(scene, only),
        _ if scene.ballot_kind() == BallotKind::Lists && scene.view().results.hand_protocols.n > 0 => {
            let chamber = tamga_labels::counting::national_seats(&scene.definition, &scene.supplement.certain)?;
            Some(chamber.headline(scene.lang))
        }
        _ => {
            let decided: u32 = races.iter().map(Race::decided).sum();
            let seats = race::total_seats(races);
            (decided > 0).then(|| say!(scene, "Seats decided: {decided} of {seats}", decided, seats))
        }
    }
}

fn describe_single_office(scene: &Scene, race: &Race<'_>) -> Option<String> {
    let leaders = find_leaders(race);
    let name = scene.name_candidate(race.constituency.number, leaders.first()?);
    Some(match race.outlook {
        _ if race.result.other_declaration.is_some() => race.winners.state(&scene.definition, scene.lang),
        Outlook::Nothing => return None,
        Outlook::ByRule => return race::rule_headline(scene, race),
        Outlook::Annulled => race::heading(scene, race),
        Outlook::Ahead if is_tied(race, &leaders) => scene.say("Tied for first place").to_owned(),
        Outlook::Elected if race.is_disputed() => say!(scene, "{name} wins according to the protocols", name),
        Outlook::Elected => say!(scene, "{name} wins the election", name),
        Outlook::SecondRound => match leaders.get(1).filter(|other| race.is_first(other.position)) {
            Some(other) => {
                let other = scene.name_candidate(race.constituency.number, other);
                say!(scene, "{name} and {other} go to a second round", name, other)
            }
            None => say!(scene, "{name} goes to a second round", name),
        },
        Outlook::Ahead if !race.by_hand => say!(scene, "{name} leads in the machine count", name),
        Outlook::Ahead if race.row.hand.coverage.is_complete() => {
            say!(scene, "{name} leads, but the outcome is not certain", name)
        }
        Outlook::Ahead => say!(scene, "{name} leads", name),
    })
}

/// Returns up to two candidates: those whom the result names, and then those with the most votes.
fn find_leaders<'a>(race: &Race<'a>) -> Vec<&'a Candidate> {
    let candidates = race.constituency.candidates.iter();
    let mut leaders: Vec<_> = candidates.filter(|one| !race.row.standing.struck.contains(&one.position)).collect();
    leaders.sort_by_key(|one| (!race.is_first(one.position), Reverse(race.votes(one.position))));
    leaders.truncate(2);
    leaders
}

fn is_tied(race: &Race<'_>, leaders: &[&Candidate]) -> bool {
    matches!(leaders, [first, second] if race.votes(first.position) == race.votes(second.position))
}

/// Renders the two leading candidates for a single office, with their shares and a bar that each fills from one end.
/// The ranking on the same page names the base of those shares.
pub(super) fn leaders(scene: &Scene, race: &Race<'_>) -> Html {
    let is_duel = matches!(race.kind, BallotKind::Candidates | BallotKind::Referendum);
    if !is_duel || matches!(race.outlook, Outlook::Nothing | Outlook::Annulled) {
        return html! {};
    }
    let leaders = find_leaders(race);
    let shares = ShareColumn::for_race(race, race.by_hand);
    let place = |one: &Candidate| (one.position as usize).saturating_sub(1);
    html! {
        div.duel data-whose=(race.whose()) {
            ol {
                @for one in &leaders {
                    li class=(colour_class(scene, one.position)) data-figure="share votes"
                        data-whose=(Whose::Choice(place(one))) {
                        span.who { (candidate::link(scene, race.constituency, one.position)) }
                        " " strong { (shares.format(scene, place(one))) }
                        " " small { (Votes(race.votes(one.position)).caption(scene)) }
                    }
                }
            }
            // The bar is decorative, because the figures are above it.
            svg.share viewBox=(format!("0 0 {WHOLE} 100")) preserveAspectRatio="none" aria-hidden="true" {
                @for (index, one) in leaders.iter().enumerate() {
                    @let width = shares.get(place(one)).unwrap_or(0);
                    @let start = if index == 0 { 0 } else { WHOLE.saturating_sub(width) };
                    rect class=(colour_class(scene, one.position)) x=(start) width=(width) height="100" {}
                }
                @if scene.definition.needs_majority() { line.half x1=(WHOLE / 2) x2=(WHOLE / 2) y1="-25" y2="125" {} }
            }
        }
    }
}
