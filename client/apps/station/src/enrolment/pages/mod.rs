//! The pages of enrolment.
//!
//! | module | purpose |
//! |---|---|
//! | `setup` | from the sheet's code to the request |
//! | `key_form` | the printed key form, the request's status, and the files for a station without a connection |
//! | `unlock` | the first page after a restart |
//! | `switch` | starting the next election, and returning to the previous one |
//! | `second_round` | joining a second round or a repeat election without a new sheet |
//! | `correction` | what the members must do when a correction replaces the ledger |
//! | `members` | replacing a member or a forgotten passphrase, at the desk |

mod correction;
mod key_form;
mod members;
mod second_round;
mod setup;
mod switch;
mod unlock;

pub(super) use correction::render_banner as render_correction_banner;
pub(super) use switch::render_next_election;

use super::app::{App, Stage};
use super::folder::Settings;
use crate::enrolment::error::SetupError;
use crate::pages::place_title_of_desk;
use crate::pages::render_unusable_file;
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::sync::Arc;
use tamga_enrolment::{NAME_BYTES_MAX, Role, Seat, VerifiedElection};
use tamga_ledger::definition::Definition;
use tamga_web::{FormData, FormField, Layout, PageLanguage, redirect, script, stylesheet, url};
use tamga_words::spelling::plain;
use tamga_words::{Language, ToMessage, say};

/// The path of the page on which a station's members are listed and replaced.
pub(super) const MEMBERS_PATH: &str = "/members";

type Shared = State<Arc<App>>;

/// Returns the routes that are served until the desk opens.
pub(super) fn setup_routes(app: &Arc<App>) -> Router {
    let first = Router::new().route("/{language}", get(show_step));
    let first = first.merge(second_round::routes());
    first.merge(setup::routes()).merge(unlock::routes()).merge(common_routes()).with_state(Arc::clone(app))
}

/// Returns the enrolment routes that are served alongside the desk's pages.
pub(super) fn desk_routes(app: &Arc<App>) -> Router {
    members::routes().merge(common_routes()).with_state(Arc::clone(app))
}

fn common_routes() -> Router<Arc<App>> {
    key_form::routes()
        .merge(switch::routes())
        .merge(correction::routes())
        .route("/correction.js", get(async || script(include_str!("correction.js"))))
        .route("/enrolment.js", get(async || script(include_str!("status.js"))))
        .route("/enrolment.css", get(async || stylesheet(include_str!("enrolment.css"))))
}

async fn show_step(State(app): Shared, PageLanguage(language): PageLanguage) -> Response {
    render_step(&app, language, &FormData::default())
}

/// Renders the page for the computer's current enrolment step. After a failed form submission, `form` holds the
/// submitted data.
fn render_step(app: &App, language: Language, form: &FormData) -> Response {
    if let Some(desk) = app.desk() {
        return members::render(app, desk, language, form);
    }
    let stage = app.stage().clone();
    let (main, settings, is_rehearsal) = match &stage {
        Stage::New => (second_round::render_start(app, language, form), None, false),
        Stage::Locked(file) => (unlock::render(app, &file.settings, language, form), Some(&file.settings), false),
        Stage::Unlocked(session) => {
            let main = if correction::is_in_transit(session) {
                correction::render(app, language, form)
            } else if session.is_sent() {
                key_form::render_waiting(app, session, language, form)
            } else {
                setup::render(app, session, language, form)
            };
            (main, Some(&session.settings), session.is_rehearsal())
        }
    };
    let lacks_election = !matches!(&stage, Stage::Unlocked(session) if session.election.is_some());
    let registered = settings.filter(|settings| lacks_election && settings.registration.is_some());
    let stored = registered.map(|settings| app.folder.read_election(&settings.election));
    let damage = stored.as_ref().and_then(|stored| stored.as_ref().err());
    let main = html! { @if let Some(damage) = damage { (render_unusable_file(damage.path(), language)) } (main) };
    let title = language.say("Station enrolment");
    let election = match &stage {
        Stage::Unlocked(session) => session.election.as_deref(),
        _ => stored.as_ref().and_then(|stored| stored.as_ref().ok()?.as_ref()),
    };
    let place = settings.map(|settings| name_place(election, settings, language));
    let layout = Layout::new(language, "", title).place(html! { strong { (place.as_deref().unwrap_or(title)) } });
    layout.rehearsal(is_rehearsal).stylesheet("/enrolment.css").render(&main)
}

/// Names a computer's place. Until the computer has the election, it only knows the number on the station's sheet.
fn name_place(election: Option<&VerifiedElection>, settings: &Settings, language: Language) -> String {
    match election {
        Some(election) => place_title_of_desk(&election.definition, settings.unit, settings.desk, language),
        None => place_title_of_desk(&Definition::default(), settings.unit, settings.desk, language),
    }
}

/// Shows the next enrolment step. Shows the current step again if the form has errors or `outcome` is an error.
fn finish_step(app: &App, language: Language, mut form: FormData, outcome: Result<(), SetupError>) -> Response {
    if let Err(error) = outcome {
        form.reject("", describe(&error, language));
    }
    if form.has_errors() { render_step(app, language, &form) } else { redirect(language, "") }
}

/// Returns the URL to which an enrolment page posts its form.
fn action(language: Language, name: &str) -> String {
    url(language, &format!("/enrolment/{name}"))
}

/// Translates an error and formats it as a sentence.
fn describe(error: &impl ToMessage, language: Language) -> String {
    let text = language.translate_error(error);
    // A capital letter would change a file's path.
    if text.split(' ').next().is_some_and(|word| word.contains(std::path::is_separator)) {
        return text + ".";
    }
    let mut letters = text.chars();
    letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).chain(['.']).collect()
}

/// Renders the drop-down list for choosing a member's role.
fn render_role(language: Language, form: &FormData, default: Role) -> Html {
    let options = Role::ALL.map(|role| ((role as u8).to_string(), role.title(language).to_owned()));
    html! { (FormField::select("role", language.say("Role"), options.to_vec()).value(default as u8).state(form)) }
}

/// Reads a member's name and role from the submitted form.
fn read_seat(form: &mut FormData, language: Language) -> Option<Seat> {
    let name = plain(&form.read_required("name", language)?);
    if !Seat::is_valid_name(&name) {
        let length = NAME_BYTES_MAX / 2;
        form.reject("name", say!(language, "Type a name of at most {length} letters.", length));
        return None;
    }
    let role = Role::ALL.into_iter().find(|role| (*role as u8).to_string() == form.text("role"));
    Some(Seat { name, role: role.unwrap_or(Role::Member) })
}
