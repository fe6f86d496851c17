//! The page on which the clerk confirms that a typed number belongs to the person at the desk.
//!
//! Nothing is sent to the ledger until then. The number waits in memory under a random id, so it appears in no URL and
//! on no page.
//!
//! Whatever is typed or scanned here goes into a field. If it is another number, it replaces the waiting one, so a
//! typo costs one retyping and a scan can never confirm the previous voter.

use super::answers::RequestOrigin;
use super::identify::{DOCUMENT_SHOWN, render_waiting_notice, show_answer};
use super::layout::render_page;
use super::{PageState, lock};
use crate::admission::Confirmation;
use crate::{DeskAnswer, SurnameCheck};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::collections::VecDeque;
use std::sync::{Arc, MutexGuard};
use tamga_author::registry::PersonalNumber;
use tamga_platform::entropy::random_bytes;
use tamga_registry::SurnameStart;
use tamga_web::{FormData, FormField, PageLanguage, error_notice, redirect, url};
use tamga_words::{Language, say};
use zeroize::Zeroizing;

/// The maximum number of personal numbers that can await confirmation at once, in different browser tabs.
const PENDING_MAX: usize = 8;
/// How often a surname may fail to match before the clerk retypes the number instead. The registry has the same limit,
/// but a faulty instance could report a mismatch every time.
const MISMATCHES_MAX: u8 = 3;
/// How long a typed personal number awaits confirmation before it expires.
const CONFIRM_WITHIN_MS: u64 = 5 * 60_000;

/// A personal number that has been typed but not yet confirmed.
#[derive(Clone)]
pub(super) struct PendingVoter {
    id: String,
    number: PersonalNumber,
    typed_ms: u64,
    step: Confirmation,
    /// Whether the registry has stopped checking surnames for this personal number, because too many guesses were
    /// wrong.
    is_out_of_guesses: bool,
    mismatches: u8,
    /// Whether this number was typed to confirm another, from which it differs.
    is_correction: bool,
    has_expired_document: bool,
}

impl PendingVoter {
    fn path(&self) -> String {
        format!("/confirm?voter={}", self.id)
    }
}

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/confirm", get(show).post(confirm))
}

/// Returns the personal numbers that are awaiting confirmation, after dropping the expired ones.
fn pending(site: &PageState) -> MutexGuard<'_, VecDeque<PendingVoter>> {
    let now_ms = site.desk().now_ms();
    let mut pending = lock(&site.pending);
    pending.retain(|voter| now_ms.abs_diff(voter.typed_ms) < CONFIRM_WITHIN_MS);
    pending
}

fn find(site: &PageState, form: &FormData) -> Option<PendingVoter> {
    pending(site).iter().find(|voter| voter.id == form.text("voter")).cloned()
}

/// Redirects to the page that confirms a typed or scanned number, or to the answer if there is nothing to confirm.
pub(super) async fn begin(site: &PageState, input: &str, is_correction: bool, language: Language) -> Response {
    let desk = site.desk();
    let reading = desk.admission().read_number(input).ok();
    let has_expired_document = reading.as_ref().is_some_and(|reading| reading.has_expired(desk.now_ms()));
    let unconfirmed = reading.filter(|reading| {
        !reading.is_checked
            || has_expired_document
            || desk.context().lacks_earlier_day()
            || !desk.admission().equipment().trusts_documents
            || desk.admission().failed_desk_for(&reading.number).is_some()
    });
    let unconfirmed =
        unconfirmed.and_then(|reading| Some((desk.admission().confirmation_for(&reading.number)?, reading.number)));
    let Some((step, number)) = unconfirmed else {
        return show_answer(language, &site.identify(input, DOCUMENT_SHOWN, RequestOrigin::Browser).await.id);
    };
    let id = hex::encode(random_bytes::<8>(desk.context().entropy()));
    let typed_ms = desk.now_ms();
    let voter = PendingVoter {
        id,
        number,
        typed_ms,
        step,
        is_out_of_guesses: false,
        mismatches: 0,
        is_correction,
        has_expired_document,
    };
    let response = redirect(language, &voter.path());
    let mut pending = pending(site);
    if pending.len() == PENDING_MAX {
        pending.pop_front();
    }
    pending.push_back(voter);
    response
}

/// Discards the waiting number, and continues with what has been typed or scanned since.
async fn replace(site: &PageState, voter: &PendingVoter, input: &str, language: Language) -> Response {
    pending(site).retain(|waiting| waiting.id != voter.id);
    begin(site, input, voter.step == Confirmation::Retype, language).await
}

/// Redirects to the home page, with a notice that the submitted page has expired.
fn show_expired(language: Language) -> Response {
    show_answer(language, "0")
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage, query: FormData) -> Response {
    find(&site, &query).map_or_else(|| show_expired(language), |voter| render(&site, &voter, &query, language))
}

fn render(site: &PageState, voter: &PendingVoter, form: &FormData, language: Language) -> Response {
    let (step, cancel) = match voter.step {
        Confirmation::Name(_) => ("name", language.say("No, this is another person")),
        Confirmation::Surname => ("surname", language.say("Type another number")),
        Confirmation::Retype => ("retype", language.say("Type another number")),
    };
    let main = html! {
        form id="confirmation" data-step=(step) method="post" action=(url(language, "/confirm")) autocomplete="off" {
            input type="hidden" name="voter" value=(voter.id);
            @if voter.is_correction {
                (error_notice(language.say("The two numbers differ. The first one has been discarded.")))
            }
            @if voter.has_expired_document {
                (error_notice(language.say("The scanned document has expired. Ask the chair whether it is accepted.")))
            }
            @if let Some(desk) = site.desk().admission().failed_desk_for(&voter.number) {
                (error_notice(&say!(language, "First check that the voter has not signed the paper list of desk {desk}.", desk)))
            }
            @if site.desk().admission().is_missing_from_list(&voter.number) {
                p.waits id="not-on-list" {
                    (language.say("This number is not on this station's list. If it is mistyped, type the right one."))
                }
            }
            (render_question(voter, form, language))
            button.quiet id="cancel" name="cancel" value="yes" { (cancel) }
        }
        (render_waiting_notice(language))
    };
    render_page(site, language, &voter.path(), &main)
}

fn render_question(voter: &PendingVoter, form: &FormData, language: Language) -> Html {
    html! {
        @match &voter.step {
            // The focus is not on the button, so that a second press of Enter or the next scan confirms nothing.
            Confirmation::Name(name) => {
                section.answer.neutral id="question" {
                    p.label { (language.say("Is this the name in the voter's document?")) }
                    h1 id="name" { (name) }
                    p { (language.say("If it is, press Tab and then Enter.")) }
                }
                label for="number" { (language.say("If it is not, type or scan the right number")) }
                input.large id="number" name="number" inputmode="numeric" autocomplete="off" aria-describedby="question"
                    data-reader autofocus;
                // Enter in the field presses the form's first button.
                button hidden name="next" value="yes" {}
                br;
                button id="admit" { (language.say("Yes, admit this voter")) }
            }
            Confirmation::Surname => {
                h1 { (language.say("Check the surname")) }
                div.large {
                    (FormField::text("letters", language.say("First three letters of the surname"))
                        .hint(language.say("Type them in Cyrillic, from the voter's document."))
                        .state(form)
                        .autofocus())
                }
                button id="admit" { (language.say("Check and admit")) }
            }
            Confirmation::Retype => {
                h1 { (language.say("Type the number a second time")) }
                @if voter.is_out_of_guesses {
                    (error_notice(language.say("The surname has failed to match too often, so it is no longer \
                         checked. Ask another member to type the number from the document.")))
                }
                div.large {
                    (FormField::number("again", language.say("Personal number"))
                        .hint(language.say("The name cannot be checked. Read the number from the document, not from \
                             memory."))
                        .state(form)
                        .autofocus())
                }
                button id="admit" { (language.say("Check and admit")) }
            }
        }
    }
}

async fn confirm(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let Some(voter) = find(&site, &form) else { return show_expired(language) };
    if form.has("cancel") {
        return finish(&site, &voter, "", language);
    }
    let input = Zeroizing::new(match voter.step {
        Confirmation::Name(_) => form.text("number").to_owned(),
        Confirmation::Surname => form.text("letters").to_owned(),
        Confirmation::Retype => form.text("again").to_owned(),
    });
    match voter.step {
        Confirmation::Name(_) if !input.is_empty() => replace(&site, &voter, &input, language).await,
        Confirmation::Name(_) if form.has("next") => redirect(language, &voter.path()),
        Confirmation::Name(_) => admit(&site, &voter, language).await,
        Confirmation::Surname if input.contains(char::is_numeric) => replace(&site, &voter, &input, language).await,
        Confirmation::Surname => confirm_surname(&site, &voter, form, language).await,
        Confirmation::Retype => match site.desk().admission().read_number(&input) {
            Ok(again) if again.number == voter.number => admit(&site, &voter, language).await,
            Ok(_) => replace(&site, &voter, &input, language).await,
            Err(answer) => {
                form.set("again", "");
                form.reject("again", answer.headline(language));
                render(&site, &voter, &form, language)
            }
        },
    }
}

async fn confirm_surname(site: &PageState, voter: &PendingVoter, mut form: FormData, language: Language) -> Response {
    let Some(start) = SurnameStart::new(form.text("letters")) else {
        form.reject("letters", language.say("Type the first letters of the surname."));
        return render(site, voter, &form, language);
    };
    let check = site.desk().admission().check_surname(&voter.number, &start, DOCUMENT_SHOWN).await;
    match check {
        None => finish(site, voter, &site.log_failure(DeskAnswer::NoLine), language),
        Some(SurnameCheck::Match) => admit(site, voter, language).await,
        Some(SurnameCheck::NoMatch) if voter.mismatches < MISMATCHES_MAX => {
            if let Some(waiting) = pending(site).iter_mut().find(|waiting| waiting.id == voter.id) {
                waiting.mismatches = voter.mismatches + 1;
            }
            // A register may have surnames in Latin letters, so the registry is asked first.
            let text = if start.as_str().contains(|letter: char| letter.is_ascii_alphabetic()) {
                language.say("These are Latin letters, and nobody was admitted. Switch the keyboard to Cyrillic.")
            } else {
                language.say(
                    "The surname does not match this number, and nobody was admitted. The number is probably mistyped.",
                )
            };
            // Otherwise pressing Enter again would use up the remaining guesses.
            form.set("letters", "");
            form.reject("letters", text);
            render(site, voter, &form, language)
        }
        // A voter must not lose their vote because the register lacks or misspells their surname.
        Some(check) => {
            if let Some(waiting) = pending(site).iter_mut().find(|waiting| waiting.id == voter.id) {
                waiting.step = Confirmation::Retype;
                waiting.is_out_of_guesses = check != SurnameCheck::Unknown;
            }
            redirect(language, &voter.path())
        }
    }
}

async fn admit(site: &PageState, voter: &PendingVoter, language: Language) -> Response {
    let number = Zeroizing::new(voter.number.to_text());
    let logged = site.identify(&number, DOCUMENT_SHOWN, RequestOrigin::Browser).await;
    finish(site, voter, &logged.id, language)
}

/// Discards the pending personal number, and redirects to the identification result whose id is `answer`.
fn finish(site: &PageState, voter: &PendingVoter, answer: &str, language: Language) -> Response {
    pending(site).retain(|waiting| waiting.id != voter.id);
    show_answer(language, answer)
}
