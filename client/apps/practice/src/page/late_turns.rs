//! The turns that a legal act gives a person, outside the day's fixed steps: a recount, a further sum, or the act that
//! must decide a seat.

use super::day::describe_task;
use super::{View, papers};
use crate::commissions::awaits_holders;
use crate::roles::Role;
use crate::round::Round;
use crate::steps::Step;
use maud::{Html, html};
use tamga_ledger::kinds::Stage;
use tamga_ledger::results::Results;
use tamga_ledger::state::State;
use tamga_words::say;
use tamga_workflows::open_seats::{DecidingStep, list_open_contests};

pub(super) fn render(view: &View, round: &Round) -> Html {
    let language = view.language;
    let state = round.cluster.last_state();
    let plays = |role| view.progress.taken.contains(&role) && state.seal(Stage::Archive).is_none();
    let has_released = view.progress.has_released();
    html! {
        @if plays(Role::Station) && state.awaits_recount(round.own_station.desk.unit(), &state.legal()) {
            (render_turn(view, "recount", Role::Station, &html! {
                p { (language.say("An act orders a recount at your station. Type these ballots again, and sign.")) }
                (papers::render(round, Step::OwnProtocol, language))
            }))
        }
        @if plays(Role::Centre) && has_released {
            @let seats = describe_open_seats(view, &state);
            @if !seats.is_empty() {
                (render_turn(view, "decision", Role::Centre, &html! {
                    @for line in &seats { p { (line) } }
                    p { (language.say("Only an act can decide this. The console names it under “What is next”.")) }
                }))
            }
        }
        @if plays(Role::Holder) && has_released && awaits_holders(&state) {
            (render_turn(view, "further-sum", Role::Holder, &html! {
                p { (describe_task(Step::Release, Role::Holder, language)) }
            }))
        }
    }
}

/// Describes the contests that wait for an act of the commission.
fn describe_open_seats(view: &View, state: &State) -> Vec<String> {
    let results = Results::new(state);
    let open = list_open_contests(state, &state.legal(), &results.contests);
    let is_act =
        |step: &DecidingStep| !matches!(step, DecidingStep::Protocol | DecidingStep::Proof | DecidingStep::Release);
    let waiting = open.iter().filter(|contest| contest.steps.keys().any(is_act));
    waiting.map(|contest| contest.describe(state.definition(), view.language)).collect()
}

fn render_turn(view: &View, id: &str, role: Role, task: &Html) -> Html {
    let language = view.language;
    let card = role.card(language);
    html! {
        div.now.turn data-turn=(id) {
            p.headline { (say!(language, "Your turn: {role}", role = card.title)) }
            (task)
            a.button id=(id) href=(view.url(&format!("/role/{}", card.id))) target="_blank" {
                (language.say("Open the page"))
            }
        }
    }
}
