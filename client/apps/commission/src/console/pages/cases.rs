//! Complaints, incidents and disputed identifications: their deadlines, filing them and deciding them.

use super::super::names;
use super::fields::{self, read_choice, read_time, time_field, with_blank};
use super::page::Page;
use super::{Routes, case_history, documents, key_forms};
use axum::extract::{Path, Query};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_author::author::Draft;
use tamga_author::drafting::CaseRequest;
use tamga_labels::records::case_state_word;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::CaseState;
use tamga_ledger::record::Scope;
use tamga_ledger::state::RecordedCase;
use tamga_web::{FormData, FormField};
use tamga_words::say;

const CATEGORIES: [u8; 3] = [1, 2, 3];
/// The maximum number of cases in the list. Undecided cases come first.
const CASES_SHOWN: usize = 1_000;

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/cases", get(list))
        .route("/{language}/cases/new", get(show_filing).post(submit_filing))
        .route("/{language}/cases/{id}", get(show_case).post(submit_step))
}

async fn list(page: Page) -> Response {
    let language = page.language;
    let mut cases: Vec<_> = page.state().cases().iter().filter(|(_, case)| page.covers(case.scope)).collect();
    cases.sort_by_key(|(_, case)| (!case.is_open(), case.deadline_ms == 0, case.deadline_ms, case.leaf));
    let main = html! {
        p { a.button.quiet id="file" href=(page.url("/cases/new")) { (language.say("File a complaint")) } }
        div id="cases" data-live {
            @if cases.is_empty() { p { (language.say("Nothing has been filed.")) } } @else {
                table.wide {
                    thead { tr {
                        th { (language.say("Case")) } th { (language.say("Place")) }
                        th { (language.say("Status")) } th { (language.say("Decide by")) }
                    } }
                    tbody { @for (id, case) in cases.iter().take(CASES_SHOWN) {
                        tr data-open[case.is_open()] {
                            td { a href=(page.url(&format!("/cases/{id}"))) { (case_name(&page, case)) } }
                            td { (names::place(page.definition(), case.scope, language)) }
                            td { (case_state_word(case.state, language)) }
                            td { (render_deadline(&page, case)) }
                        }
                    } }
                }
            }
            @if cases.len() > CASES_SHOWN {
                p { (say!(language, "Showing {shown} of {total}.", shown = CASES_SHOWN, total = cases.len())) }
            }
        }
    };
    page.render("/cases", language.say("Complaints"), &main)
}

/// Names a case by its category and the entry that opened it.
pub(super) fn case_name(page: &Page, case: &RecordedCase) -> String {
    let category = tamga_labels::case_category(case.category, page.language);
    say!(page.language, "Entry {leaf}: {category}", leaf = case.leaf, category)
}

fn render_deadline(page: &Page, case: &RecordedCase) -> Html {
    let language = page.language;
    html! {
        @if case.deadline_ms == 0 || !case.is_open() { "—" } @else {
            (page.time(case.deadline_ms)) " "
            @match case.deadline_ms.checked_sub(page.now_ms).map(|left_ms| left_ms / 3_600_000) {
                None => { span.waits { (language.say("overdue")) } }
                Some(hours) => { span.waits[hours < 24] { (say!(language, "({hours} h left)", hours)) } }
            }
        }
    }
}

fn places(page: &Page) -> Vec<Scope> {
    let wider = [Scope::Election].into_iter().chain(fields::constituency_places(page));
    fields::station_places(page).into_iter().chain(wider.filter(|scope| page.covers(*scope))).collect()
}

async fn show_filing(page: Page, Query(query): Query<Vec<(String, String)>>) -> Response {
    render_filing(&page, &query.into_iter().filter(|(name, _)| name == "place").collect())
}

async fn submit_filing(page: Page, form: FormData) -> Response {
    let queued = page.propose(form, |page, form| read_filing(page, form).map(|draft| vec![draft])).await;
    queued.unwrap_or_else(|form| render_filing(&page, &form))
}

fn render_filing(page: &Page, form: &FormData) -> Response {
    let language = page.language;
    let categories = CATEGORIES.map(|one| (one.to_string(), tamga_labels::case_category(one, language).to_owned()));
    let main = html! {
        form method="post" action=(page.url("/cases/new")) enctype="multipart/form-data" {
            (form.render_errors(language))
            div.columns {
                div {
                    (FormField::radios("category", language.say("Category"), categories.into()).value(1).state(form))
                    (fields::render_place(page, form, &places(page)))
                    (time_field("deadline", language.say("Decide by, if the law sets no deadline"), form, page))
                }
                div {
                    (render_document_fields(page, form))
                    button id="review" { (language.say("Review before signing")) }
                }
            }
        }
    };
    page.render("/cases/new", language.say("File a complaint"), &main)
}

fn render_document_fields(page: &Page, form: &FormData) -> Html {
    let hint =
        page.language.say("It is encrypted, so that only the commissions and whoever filed the case can read it.");
    documents::render_fields_with_hint(page, form, hint)
}

fn read_filing(page: &Page, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let category = read_choice(form, "category", CATEGORIES.map(|one| (one.to_string(), one)), language);
    let scope = fields::read_place(page, form, &places(page));
    let deadline = (!form.text("deadline").is_empty()).then(|| read_time(form, "deadline", page)).flatten();
    if deadline.is_some_and(|time| time.on_day_of(page.now_ms) <= page.now_ms) {
        form.reject("deadline", language.say("This time has already passed."));
    }
    let author = fields::read_author(page, form);
    let parties = scope.zip(author).map(|(scope, author)| page.state().case_parties(scope, &author.id()));
    let document = documents::store_encrypted(page, form, &parties.unwrap_or_default())?;
    let case = CaseRequest { category, deadline, ..CaseRequest::new(CaseState::Filed) }.draft(document, page.now_ms);
    page.draft(form, scope?, &[author?], &case)
}

async fn show_case(page: Page, Path((_, id)): Path<(String, String)>) -> Response {
    if let Some((opened, case)) = find(&page, &id) {
        case_history::gather(&page, opened, case.scope).await;
    }
    page.blocking(move |page| render_case(page, &id, &FormData::default())).await
}

async fn submit_step(page: Page, Path((_, id)): Path<(String, String)>, form: FormData) -> Response {
    let Some((opened, case)) = find(&page, &id) else { return page.not_found() };
    let case = case.clone();
    if form.has("reader") {
        let form = case_history::decrypt(&page, opened, case.scope, form).await;
        return page.blocking(move |page| render_case(page, &id, &form)).await;
    }
    let queued =
        page.propose(form, move |page, form| read_step(page, opened, &case, form).map(|draft| vec![draft])).await;
    queued.unwrap_or_else(|form| render_case(&page, &id, &form))
}

fn find<'a>(page: &'a Page, id: &str) -> Option<(RecordId, &'a RecordedCase)> {
    let id: RecordId = id.parse().ok()?;
    page.state().cases().get(&id).filter(|case| page.covers(case.scope)).map(|case| (id, case))
}

/// Returns whether a case waits for a decision that this console can make.
pub(super) fn is_to_decide(page: &Page, id: &RecordId, case: &RecordedCase) -> bool {
    let is_competent = || page.is_commission() && !page.console.signer.cases.lock().was_appealed(id);
    case.is_open() && page.covers(case.scope) && (page.is_central() || is_competent())
}

/// Returns the states to which this console may move a case next.
fn next_steps(page: &Page, id: &RecordId, case: &RecordedCase) -> Vec<CaseState> {
    let is_own = |author: KeyId| page.state().keys_of_same_author(author).contains(&case.opened_by);
    let is_filer = page.author().is_some_and(|author| is_own(author.id()));
    let may_decide = is_to_decide(page, id, case);
    let steps = [
        (CaseState::Granted, may_decide),
        (CaseState::Dismissed, may_decide),
        (CaseState::Examined, may_decide),
        (CaseState::Withdrawn, case.is_open() && is_filer),
        (CaseState::Appealed, !case.is_open() && (is_filer || page.is_central())),
    ];
    steps.into_iter().filter_map(|(step, is_allowed)| is_allowed.then_some(step)).collect()
}

fn render_case(page: &Page, id: &str, form: &FormData) -> Response {
    let language = page.language;
    let Some((id, case)) = find(page, id) else { return page.not_found() };
    let path = format!("/cases/{id}");
    let steps = next_steps(page, &id, case).into_iter().map(|step| step as u8);
    let steps: Vec<_> = steps.map(|step| (step.to_string(), case_state_word(step, language).to_owned())).collect();
    let acts = with_blank(fields::act_options(page));
    let act_hint = match page.is_central() {
        true => language.say("A decision changes no count. To annul a vote or order a recount, record an act first."),
        false => language.say(
            "A decision changes no count. To annul a vote or order a recount, send your decision to the central \
             commission, which records it as an act.",
        ),
    };
    let may_decide = is_to_decide(page, &id, case);
    let main = html! {
        (form.render_errors(language))
        dl.case {
            dt { (language.say("Place")) } dd { (names::place(page.definition(), case.scope, language)) }
            dt { (language.say("Filed by")) } dd { (key_forms::describe_key(page, &case.opened_by)) }
            dt { (language.say("Status")) } dd id="state" { (case_state_word(case.state, language)) }
            dt { (language.say("Decide by")) } dd { (render_deadline(page, case)) }
            @if let Some(act) = case.act.and_then(|act| page.state().act(&act)) {
                dt { (language.say("Act")) } dd { (names::act(page.definition(), act, language)) }
            }
        }
        (super::accounts::render_summary(page, case.scope))
        (case_history::render(page, &id, &path, form))
        button.quiet.screen type="button" data-print { (language.say("Print")) }
        @if !steps.is_empty() {
            form.columns.screen method="post" action=(page.url(&path)) enctype="multipart/form-data" {
                div {
                    (FormField::radios("step", language.say("New status"), steps).state(form))
                    (FormField::select("act", language.say("Act that decides the case, if any"), acts)
                        .hint(act_hint).state(form))
                }
                div {
                    (render_document_fields(page, form))
                    @if may_decide {
                        (FormField::checkbox("publish", language.say("Publish the decision: it has no personal data"))
                            .state(form))
                    }
                    button id="review" { (language.say("Review before signing")) }
                }
            }
        }
    };
    page.render(&path, &case_name(page, case), &main)
}

fn read_step(page: &Page, opened: RecordId, case: &RecordedCase, form: &mut FormData) -> Option<Draft> {
    let language = page.language;
    let steps = next_steps(page, &opened, case).into_iter().map(|step| ((step as u8).to_string(), step));
    let state = read_choice(form, "step", steps, language);
    let acts = page.state().acts().iter().map(|act| (act.id.to_string(), Some(act.id)));
    let act = read_choice(form, "act", acts.chain([(String::new(), None)]), language);
    let author = fields::read_author(page, form);
    let step = state.zip(act).map(|(state, act)| CaseRequest {
        opened_by: Some(opened),
        category: Some(case.category),
        act,
        ..CaseRequest::new(state)
    });
    let document = match form.has("publish") && step.is_some_and(|step| step.may_be_published()) {
        true => documents::store(page, form),
        false => documents::store_encrypted(page, form, &page.state().case_parties(case.scope, &case.opened_by)),
    };
    page.draft(form, case.scope, &[author?], &step?.draft(document?, page.now_ms))
}
