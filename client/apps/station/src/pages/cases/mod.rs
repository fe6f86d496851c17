//! The pages on which a member files a case: a complaint, an incident, a dissenting opinion or a disputed admission.

mod keys;
mod slip;

use super::PageState;
use super::identify::show_answer;
use super::layout::render_page;
use crate::context::format_time_of_day;
use crate::storage::{CaseKind, CaseStatement, FiledCase};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_ledger::ids::RollLeaf;
use tamga_platform::entropy::random_bytes;
use tamga_web::{FormData, FormField, PageLanguage, redirect, url};
use tamga_words::{Language, say};

/// The kinds of case that can be filed without identifying a voter.
const KINDS: [CaseKind; 3] = [CaseKind::Complaint, CaseKind::Incident, CaseKind::Dissent];
const PERSON_CHARS_MAX: usize = 200;
const TEXT_CHARS_MAX: usize = 4_000;

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/cases", get(show_cases).post(post_case))
        .route("/{language}/cases/{number}", get(slip::show))
        .route("/{language}/cases/{number}/document", get(slip::download))
        .route("/{language}/keys", get(keys::show).post(keys::dispute))
        .route("/{language}/dispute", get(show_dispute).post(post_dispute))
}

const fn kind_title(kind: CaseKind, language: Language) -> &'static str {
    match kind {
        CaseKind::Complaint => language.say_as("case", "Complaint"),
        CaseKind::Incident => language.say_as("case", "Incident"),
        CaseKind::Dissent => language.say_as("case", "A member's dissenting opinion"),
        CaseKind::DisputedAdmission => language.say_as("case", "Disputed admission"),
        CaseKind::OfflineAllowance => language.say_as("case", "Voting continued beyond the offline allowance"),
    }
}

fn describe_status(case: &FiledCase, language: Language) -> String {
    match (case.record.leaf, &case.record.rejection) {
        (Some(leaf), _) => say!(language, "entry {leaf}", leaf),
        (None, Some(reason)) => {
            say!(language, "rejected: {reason}", reason = language.translate_error(language.say(reason)))
        }
        (None, None) => language.say("not sent yet").to_owned(),
    }
}

/// Returns the path of the printable slip for the case at this index. The number in the path starts at 1.
fn slip_path(index: usize) -> String {
    format!("/cases/{}", index + 1)
}

async fn show_cases(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render_cases(&site, &FormData::default(), language)
}

fn render_cases(site: &PageState, form: &FormData, language: Language) -> Response {
    let kinds = KINDS.map(|kind| (kind.name().to_owned(), kind_title(kind, language).to_owned()));
    let cases = site.desk().context().cases();
    let main = html! {
        h1 { (language.say("Complaints and other cases")) }
        (form.render_errors(language))
        div.columns {
            form method="post" action=(url(language, "/cases")) autocomplete="off" {
                (FormField::radios("kind", language.say("What is being filed?"), kinds.to_vec()).value(KINDS[0].name())
                    .state(form))
                (FormField::text("person", language.say("Full name of the person who brings the case")).state(form))
                (FormField::textarea("text", language.say("What happened, and when?")).state(form))
                (render_filing_fields(site, form, language))
            }
            div {
                p {
                    (language.say("The ledger records that the case exists and fixes its text, but does not publish \
                         the text or any name. Print the case for the person who brings it, and for the territorial \
                         commission."))
                }
                p { (language.say("A member files their own dissenting opinion, before the protocol is signed.")) }
                p { a href=(url(language, keys::PATH)) { (language.say("Keys registered for this station")) } }
                @if !cases.is_empty() {
                    table {
                        caption { (language.say("Cases filed here")) }
                        @for (index, case) in cases.iter().enumerate() {
                            tr {
                                td { (format_time_of_day(case.at_ms)) }
                                td {
                                    a href=(url(language, &slip_path(index))) {
                                        (kind_title(case.statement.kind, language))
                                    }
                                }
                                td { (case.statement.person) }
                                td { (describe_status(case, language)) }
                            }
                        }
                    }
                }
            }
        }
    };
    render_page(site, language, "/cases", &main)
}

/// Renders the form fields that a member uses to sign a case.
fn render_filing_fields(site: &PageState, form: &FormData, language: Language) -> Html {
    html! {
        input type="hidden" name="salt" value=(hex::encode(random_bytes::<16>(site.desk().context().entropy())));
        (FormField::select("member", language.say("Member who files the case"), site.member_options()).state(form))
        (FormField::password("passphrase", language.say("That member's passphrase")).state(form))
        button { (language.say("File the case")) }
    }
}

async fn post_case(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let kind = KINDS.into_iter().find(|kind| kind.name() == form.text("kind")).unwrap_or(CaseKind::Complaint);
    form.read_required("text", language);
    match file(&site, kind, None, &mut form, language).await {
        Some(index) => redirect(language, &slip_path(index)),
        None => render_cases(&site, &form, language),
    }
}

async fn show_dispute(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    query: FormData,
) -> Response {
    render_dispute(&site, &query, language)
}

/// Renders the form for a voter who denies having voted. The form's `answer` field selects one of the desk's logged
/// answers to identification requests, and the voter is taken from that answer.
fn render_dispute(site: &PageState, form: &FormData, language: Language) -> Response {
    let logged = site.answers().get(form.text("answer")).cloned();
    let Some((voter, logged)) = logged.and_then(|logged| Some((logged.disputable_voter()?, logged))) else {
        return show_answer(language, "0");
    };
    if let Some(index) = site.desk().context().cases().iter().position(|case| case.disputes(&voter)) {
        return redirect(language, &slip_path(index));
    }
    let main = html! {
        h1 { (kind_title(CaseKind::DisputedAdmission, language)) }
        (form.render_errors(language))
        p.notice { (logged.answer.reason(language)) }
        p {
            (language.say("Do not hand out a ballot. File the case, and give the voter the printed slip, which says \
                 what happens next."))
        }
        form method="post" action=(url(language, "/dispute")) autocomplete="off" {
            input type="hidden" name="answer" value=(logged.id);
            (FormField::text("person", language.say("The voter's full name"))
                .value(logged.name.as_deref().unwrap_or_default())
                .state(form)
                .autofocus())
            (FormField::textarea("text", language.say("What the voter says (optional)")).state(form))
            (render_filing_fields(site, form, language))
        }
    };
    render_page(site, language, &format!("/dispute?answer={}", logged.id), &main)
}

async fn post_dispute(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let voter = site.answers().get(form.text("answer")).and_then(|logged| logged.disputable_voter());
    if voter.is_some()
        && let Some(index) = file(&site, CaseKind::DisputedAdmission, voter, &mut form, language).await
    {
        return redirect(language, &slip_path(index));
    }
    render_dispute(&site, &form, language)
}

/// Files the case that the submitted form describes, and returns the case's index. If that fails, adds errors to the
/// form and returns `None`.
async fn file(
    site: &PageState,
    kind: CaseKind,
    voter: Option<RollLeaf>,
    form: &mut FormData,
    language: Language,
) -> Option<usize> {
    // A line break in the name could forge another line of the document.
    let person =
        form.read_required("person", language).map(|name| name.split_whitespace().collect::<Vec<_>>().join(" "));
    for (field, limit) in [("person", PERSON_CHARS_MAX), ("text", TEXT_CHARS_MAX)] {
        if form.text(field).chars().count() > limit {
            form.reject(field, say!(language, "This is too long. The most characters allowed: {limit}.", limit));
        }
    }
    let mut salt = [0; 16];
    let has_salt = hex::decode_to_slice(form.text("salt"), &mut salt).is_ok();
    let Some(member) = site.chosen_member(form, "member").filter(|_| has_salt) else {
        form.reject("", language.say("This form did not come from these pages."));
        return None;
    };
    let person = person.filter(|_| !form.has_errors())?;
    let key = site.unlock_one(&member, form, "passphrase", language)?;
    // A pasted control character would keep the document from being read as text.
    let clean = |text: &str| text.replace(|letter: char| letter.is_control() && !letter.is_ascii_whitespace(), " ");
    let person = clean(&person);
    let text = clean(&form.text("text").replace("\r\n", "\n"));
    let statement = CaseStatement { kind, person, text, member: member.name, voter, salt };
    let filed = site.desk().context().file_case(key.signer(), statement).await;
    filed.map_err(|error| form.reject("", language.translate_error(&error))).ok()
}
