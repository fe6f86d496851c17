//! The forms for a paper audit's plan and its dice roll. A quorum of organisations signs each.

use super::super::super::names;
use super::super::Routes;
use super::super::fields::{
    Cosigners, read_choice, read_signers, read_time, render_choice, render_cosigners, time_field, with_blank,
};
use super::super::page::{Page, route_draft_form};
use super::describe::{distant_roll_warning, render_workload};
use axum::response::Response;
use maud::{Html, html};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use tamga_author::author::{Draft, time_in_words};
use tamga_author::drafting::paper_audit::{
    can_be_audited, find_audit_obstacle, is_dice_roll_distant, unaudited_constituencies,
};
use tamga_ledger::kinds::{AUDIT_DICE, AUDIT_DRAWS_MAX, AuditMethod, AuditPlan, AuditSeed};
use tamga_ledger::record::Scope;
use tamga_ledger::results::Results;
use tamga_ledger::state::PaperAudit;
use tamga_paper_audit::{default_method, words};
use tamga_web::{FormData, FormField, error_notice, notice};
use tamga_words::{Language, say};

pub(super) const PLAN_PATH: &str = "/paper-audit/plan";
pub(super) const DICE_PATH: &str = "/paper-audit/dice";

const PPM_PER_PERCENT: u32 = 10_000;
const DEFAULT_RISK_LIMIT_PPM: u32 = 50_000;
const RISK_LIMITS_PPM: [u32; 5] = [10_000, 20_000, DEFAULT_RISK_LIMIT_PPM, 100_000, 200_000];

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/paper-audit/plan", route_draft_form(render_plan, read_plan))
        .route("/{language}/paper-audit/dice", route_draft_form(render_dice, read_dice))
}

/// Returns the constituencies that a plan can cover, and those of them that have no plan yet.
fn list_constituencies(page: &Page) -> (Vec<u32>, Vec<u32>) {
    let results = Results::new(page.state()).take_certain();
    let auditable = results.iter().filter(|result| can_be_audited(result)).map(|result| result.constituency);
    (auditable.collect(), unaudited_constituencies(page.state(), &results))
}

fn render_plan(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let title = language.say("Plan the paper audit");
    let (auditable, unaudited) = list_constituencies(page);
    if let Some(refusal) = find_audit_obstacle(page.state(), &[]) {
        return page.render(PLAN_PATH, title, &error_notice(language.say(refusal.text())));
    }
    if auditable.is_empty() {
        return page.render(PLAN_PATH, title, &error_notice(language.say("No outcome is decided yet.")));
    }
    let method = default_method(page.state());
    let limits = RISK_LIMITS_PPM.map(|ppm| (ppm.to_string(), words::risk(language, ppm)));
    let main = html! {
        form method="post" action=(page.url(PLAN_PATH)) {
            (form.render_errors(language))
            div.columns {
                div {
                    (time_field("roll", language.say("Time of the public dice roll"), form, page))
                    (FormField::select("risk_limit", language.say("Risk limit"), limits.into())
                        .hint(language.say("The highest chance that the audit confirms a wrong outcome."))
                        .value(DEFAULT_RISK_LIMIT_PPM).state(form))
                    @if let Some(method) = method { (render_method(form, method, language)) }
                    @if page.definition().constituencies().len() > 1 {
                        (render_constituencies(page, form, &auditable, &unaudited))
                    }
                }
                div {
                    p { (language.say("Open the totals of hidden counts and record any known corrections first.")) }
                    @if form.is_empty() { (render_workload(page, &unaudited, DEFAULT_RISK_LIMIT_PPM, method)) }
                    (render_cosigners(page, form, Cosigners::Quorum))
                    button id="review" { (language.say("Review before signing")) }
                }
            }
        }
    };
    page.render(PLAN_PATH, title, &main)
}

fn render_method(form: &FormData, method: AuditMethod, language: Language) -> Html {
    html! {
        (FormField::number("draws", language.say("Fixed number of draws, if any"))
            .hint(language.say("A fixed sample reports the risk that it reached, and may not confirm the outcome."))
            .state(form))
        (FormField::number("turnout_max", language.say("Highest plausible turnout at a station, in per cent"))
            .hint(language.say("A higher figure catches more omitted ballots, and needs more draws."))
            .value(method.turnout_max_ppm / PPM_PER_PERCENT).state(form))
    }
}

fn render_constituencies(page: &Page, form: &FormData, auditable: &[u32], unaudited: &[u32]) -> Html {
    html! {
        fieldset {
            legend { (page.language.say("Constituencies")) }
            @for number in auditable {
                @let title = names::place(page.definition(), Scope::Constituency(*number), page.language);
                (render_choice(form, "constituency", &number.to_string(), &title, unaudited.contains(number)))
            }
            @if let Some(error) = form.error("constituency") { p.error { (error) } }
        }
    }
}

pub(super) fn read_plan(page: &Page, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let (mut constituencies, _) = list_constituencies(page);
    if page.definition().constituencies().len() > 1 {
        constituencies.retain(|number| form.all("constituency").contains(&number.to_string().as_str()));
    }
    if constituencies.is_empty() {
        form.reject("constituency", language.say("Tick at least one."));
    }
    // Read every field before giving up, so that all errors are shown at once.
    let roll_ms = read_roll_ms(page, form);
    let risk_limit_ppm = read_choice(form, "risk_limit", RISK_LIMITS_PPM.map(|ppm| (ppm.to_string(), ppm)), language);
    let method = default_method(page.state()).map(|default| read_method(form, default, language));
    let signers = read_signers(page, form, Cosigners::Quorum)?;
    let plan = AuditPlan { constituencies, risk_limit_ppm: risk_limit_ppm?, roll_ms: roll_ms? };
    let draft = page.builder().audit_plan_with(&signers, &plan, method);
    draft.map_err(|error| form.reject("", language.translate_error(&error))).ok()
}

fn read_roll_ms(page: &Page, form: &mut FormData) -> Option<u64> {
    let language = page.language;
    let roll_ms = read_time(form, "roll", page)?.on_day_of(page.now_ms);
    if roll_ms <= page.now_ms {
        form.reject(
            "roll",
            language.say("Give a later time: everybody must sign the plan before the dice are rolled."),
        );
    } else if is_dice_roll_distant(roll_ms, page.now_ms) {
        form.reject("roll", distant_roll_warning(roll_ms, language));
    }
    Some(roll_ms)
}

/// Applies the form's choices to `default`. An empty field keeps its default, and a wrong one rejects the form.
fn read_method(form: &mut FormData, default: AuditMethod, language: Language) -> AuditMethod {
    let draws_max = read_within(form, "draws", 1..=AUDIT_DRAWS_MAX, language).unwrap_or(default.draws_max);
    let turnout = read_within(form, "turnout_max", 0..=100, language);
    let turnout_max_ppm = turnout.map_or(default.turnout_max_ppm, |percent| percent * PPM_PER_PERCENT);
    AuditMethod::new(default.stake_ppm, draws_max, turnout_max_ppm)
}

fn read_within(form: &mut FormData, name: &str, range: RangeInclusive<u32>, language: Language) -> Option<u32> {
    if form.text(name).is_empty() {
        return None;
    }
    let number = form.number(name, language).filter(|number| range.contains(number));
    if number.is_none() {
        form.reject(
            name,
            say!(language, "Enter a number from {min} to {max}.", min = range.start(), max = range.end()),
        );
    }
    number
}

/// Returns the plans in force that have no dice roll yet.
pub(super) fn plans_awaiting_dice(page: &Page) -> Vec<&PaperAudit> {
    let audits = page.view.paper_audit().into_iter().flat_map(|status| &status.constituencies);
    let leaves: BTreeSet<u64> = audits.filter(|audit| audit.seed.is_none()).map(|audit| audit.plan_leaf).collect();
    page.state().paper_audits().iter().filter(|audit| leaves.contains(&audit.leaf)).collect()
}

pub(super) fn plan_title(audit: &PaperAudit, language: Language) -> String {
    let time = time_in_words(audit.plan.roll_ms);
    say!(language, "Plan in entry {leaf}, with its dice roll at {time}", leaf = audit.leaf, time)
}

fn render_dice(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let title = language.say("Record the dice roll");
    let plans = plans_awaiting_dice(page);
    if plans.is_empty() {
        return page.render(DICE_PATH, title, &notice(language.say("No plan is waiting for its dice roll.")));
    }
    let options: Vec<_> = plans.iter().map(|audit| (audit.leaf.to_string(), plan_title(audit, language))).collect();
    let options = if options.len() > 1 { with_blank(options) } else { options };
    let main = html! {
        form method="post" action=(page.url(DICE_PATH)) {
            (form.render_errors(language))
            (FormField::select("plan", language.say("Plan"), options).state(form))
            (FormField::number("dice", language.say("Digits of the dice"))
                .hint(language.say("Roll twenty ten-sided dice in public, and type the digits in the order rolled."))
                .state(form))
            (render_cosigners(page, form, Cosigners::Quorum))
            button id="review" { (language.say("Review before signing")) }
        }
    };
    page.render(DICE_PATH, title, &main)
}

pub(super) fn read_dice(page: &Page, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let plans = plans_awaiting_dice(page).into_iter().map(|audit| (audit.leaf.to_string(), audit));
    let audit = read_choice(form, "plan", plans, language);
    if audit.is_some_and(|audit| page.now_ms < audit.plan.roll_ms) {
        form.reject("plan", language.say("The dice may not be rolled before the announced time."));
    }
    let dice: String = form.text("dice").split_whitespace().collect();
    if !AUDIT_DICE.contains(&dice.len()) || !dice.bytes().all(|die| die.is_ascii_digit()) {
        form.reject("dice", language.say("Type one digit for each die: at least 20, and at most 100."));
    }
    let signers = read_signers(page, form, Cosigners::Quorum)?;
    page.draft(form, Scope::Election, &signers, &AuditSeed { plan: audit?.id, dice })
}
