//! "What is next": the election's steps, the status of the paper audit, and the forms for stage seals.

use super::super::proposal::ask_node;
use super::super::steps::{
    Step, add_service_steps, find_current, group_steps, list_steps, seal_blockers, seal_losses, seal_path, seal_title,
};
use super::fields::{Cosigners, read_signers, render_cosigners};
use super::page::Page;
use super::{Routes, paper_audit, places, queue, result};
use crate::warnings::seal_warnings;
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::Draft;
use tamga_author::drafting::draft_stage_seal;
use tamga_labels::records::sealed_in_words;
use tamga_ledger::kinds::Stage;
use tamga_ledger::state::UnitState;
use tamga_ledger::verdict::Refusal;
use tamga_verify::act_copies::surviving_copies;
use tamga_web::{FormData, FormField, notice};
use tamga_words::{Language, say};

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/next", get(show))
        .route("/{language}/next/seal/{stage}", get(show_seal).post(submit_seal))
}

async fn show(page: Page) -> Response {
    page.blocking(render).await
}

fn render(page: &Page) -> Response {
    let language = page.language;
    let results = page.view.results_with(page.state().legal_at(page.now_ms));
    let mut steps = list_steps(page.state(), &results, page.now_ms, language);
    let servers = page.console.servers.statuses.lock().clone();
    add_service_steps(&mut steps, page.state(), &servers, language);
    let current = find_current(&steps);
    // Stage seals are not a territorial commission's business, and the other forms are only for commissions.
    let may_open = |path: &&str| match *path {
        "" | "/cases" | "/paper-audit" => true,
        path if path.starts_with("/next") || path.starts_with("/acts/new") || path == "/requests" => {
            page.territory().is_none()
        }
        _ => page.is_commission(),
    };
    let render_step = |index: usize, step: &Step| {
        html! {
            li id=(format!("step-{}", step.id)) .done[step.is_done] .todo[!step.is_done]
                aria-current=[(Some(index) == current).then_some("step")] {
                @match step.path.filter(may_open).filter(|_| !step.is_done) {
                    Some(path) => { a href=(places::link(page, path, step.place)) { (step.title) } }
                    None => { (step.title) }
                }
                @if let Some(command) = step.command.filter(|_| !step.is_done) { " " code { (command) } }
                @for blocker in &step.blockers { p.hint { (blocker) } }
            }
        }
    };
    let main = html! {
        div.columns id="next" data-live {
            div { @for (group, members) in group_steps(&steps) {
                h2 { (group.title(language)) }
                ul.checklist { @for (index, step) in members { (render_step(index, step)) } }
            } }
            div { (result::render_current(page)) (paper_audit::render_summary(page)) }
        }
    };
    page.render("/next", language.say("What is next"), &main)
}

fn parse_stage(slug: &str) -> Option<Stage> {
    Stage::ALL.into_iter().find(|stage| seal_path(*stage).rsplit('/').next() == Some(slug))
}

const fn cosigners(stage: Stage) -> Cosigners {
    if matches!(stage, Stage::Results | Stage::Archive) { Cosigners::Required } else { Cosigners::OnlyForQuorum }
}

async fn show_seal(page: Page, Path((_, slug)): Path<(String, String)>) -> Response {
    let Some(stage) = parse_stage(&slug) else { return page.not_found() };
    page.blocking(move |page| render_seal(page, stage, &FormData::default())).await
}

async fn submit_seal(page: Page, Path((_, slug)): Path<(String, String)>, form: FormData) -> Response {
    let Some(stage) = parse_stage(&slug) else { return page.not_found() };
    match page.propose(form, move |page, form| read_seal(page, stage, form).map(|draft| vec![draft])).await {
        Ok(queued) => queued,
        Err(form) => page.blocking(move |page| render_seal(page, stage, &form)).await,
    }
}

/// Renders the warnings for a stage seal: what can no longer be done after it, and what is still missing.
pub(super) fn render_seal_warnings(page: &Page, stage: Stage) -> Html {
    let language = page.language;
    let losses = seal_losses(page.state(), stage, page.now_ms, language);
    let warnings = seal_warnings(page.state(), stage, page.now_ms, language);
    let survivors =
        if stage >= Stage::Results { surviving_copies(page.state().acts(), page.now_ms) } else { Vec::new() };
    html! {
        p {
            (say!(
                language,
                "A seal cannot be undone: {effect}.",
                effect = language.say(sealed_in_words(stage, Language::En))
            ))
        }
        @if stage == Stage::Roll {
            @let rolls = || page.definition().stations().keys().filter_map(|station| page.state().roll(*station));
            @let voters: u64 = rolls().map(|roll| u64::from(roll.total())).sum();
            p id="voters" {
                strong {
                    (say!(language, "Voters: {voters}. Stations: {stations}.", voters, stations = rolls().count()))
                }
            }
        }
        @if stage == Stage::Voting && page.definition().has_roll() {
            @let voters: u64 = page.state().units().values().map(UnitState::identified).sum();
            p id="voters" { strong { (language.say("Voters admitted")) ": " (voters) } }
        }
        @if !losses.is_empty() {
            div.notice.bad id="losses" {
                (language.say("Still missing or undecided:"))
                ul { @for loss in &losses { li { (loss) } } }
            }
        }
        @if !warnings.is_empty() {
            div.notice.bad id="warnings" {
                (language.say("Before you seal:"))
                ul { @for warning in &warnings { li { (warning) } } }
            }
        }
        @for survivor in &survivors {
            p.notice.bad {
                (say!(
                    language,
                    "Act {number} was recorded more than once, and one copy is still in force.",
                    number = survivor.number
                ))
            }
        }
    }
}

fn render_seal(page: &Page, stage: Stage, form: &FormData) -> Response {
    let language = page.language;
    let blockers = seal_blockers(page.state(), stage, page.now_ms, language);
    let hint =
        language.say("The nodes give the list of admitted voters only to a request that is signed with your key.");
    let main = html! {
        @if let Some(leaf) = page.state().seal(stage) {
            (notice(&say!(language, "Recorded in the ledger as entry {leaf}.", leaf)))
        } @else if !blockers.is_empty() {
            div.notice.bad id="blockers" {
                (language.say("This seal is not possible yet:"))
                ul { @for blocker in &blockers { li { (blocker) } } }
            }
        } @else {
            (render_seal_warnings(page, stage))
            form method="post" action=(page.url(seal_path(stage))) {
                (form.render_errors(language))
                @if stage == Stage::Voting {
                    (FormField::password("passphrase", language.say("Passphrase")).hint(hint).state(form))
                }
                (render_cosigners(page, form, cosigners(stage)))
                button id="review" { (language.say("Review before signing")) }
            }
        }
    };
    page.render(seal_path(stage), seal_title(stage, language), &main)
}

fn read_seal(page: &Page, stage: Stage, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    // The form may have been opened before something changed.
    let blockers = seal_blockers(page.state(), stage, page.now_ms, language);
    if !blockers.is_empty() {
        form.reject("", blockers.join(" "));
        return None;
    }
    let signers = read_signers(page, form, cosigners(stage))?;
    let draft = |root, form: &mut FormData| {
        let draft = draft_stage_seal(&page.builder(), page.state(), stage, &signers, root, page.now_ms);
        draft.map_err(|error| form.reject("", language.translate_error(&error))).ok()
    };
    let probe = draft(None, form)?;
    if stage != Stage::Voting {
        return Some(probe);
    }
    let Some(file) = page.console.plan.keys.first() else {
        form.reject("", language.say("This seal can only be drafted on a console that has the commission's key."));
        return None;
    };
    let key = queue::unlock(page, file, "passphrase", form)?;
    let answer = ask_node(&page.console, &probe, 1, Some(key.signer()), language)
        .map_err(|error| form.reject("", error))
        .ok()?;
    if answer.admitted_root.is_none() {
        let refusal = answer.refusal.and_then(|refusal| Refusal::from_number(refusal.code));
        let reason = language.say(refusal.unwrap_or(Refusal::SealPremature).text());
        form.reject("", say!(language, "The ledger would reject this record. {reason}", reason));
        return None;
    }
    draft(answer.admitted_root, form)
}
