//! The practice election's own page, and the requests that its buttons and links make.
//!
//! | module | purpose |
//! |---|---|
//! | `day` | the buttons that move the day on, and what is happening now |
//! | `papers` | the figures that a person would read from paper during their turn |
//! | `choice` | the buttons that start another election |
//! | `cards` | the roles, the sample voters and the trouble |
//! | `vendor` | the address, the token and the voters for a vendor's terminal |
//! | `volunteer` | the protocol that the volunteer sends, and the progress of their copy |

mod cards;
mod choice;
mod day;
mod late_turns;
mod papers;
mod vendor;
mod volunteer;

use crate::director::Activity;
use crate::elections::ElectionKind;
use crate::progress::Progress;
use crate::roles::{Place, Role, Trouble};
use crate::round::{COURT_FILE, Round};
use crate::steps::{Phase, Step};
use crate::{Practice, StepResult};
use axum::Router;
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use day::DayButton;
use maud::{Html, html};
use std::io;
use std::sync::Arc;
use tamga_web::{Layout, PageLanguage, error_notice, redirect, script, stylesheet, url};
use tamga_words::{Language, say};

type Shared = State<Arc<Practice>>;

pub(crate) fn router(practice: Arc<Practice>) -> Router {
    Router::new()
        .route("/practice.css", get(async || stylesheet(include_str!("practice.css"))))
        .route("/practice.js", get(async || script(include_str!("practice.js"))))
        .route("/{language}", get(show))
        .route("/{language}/day/{button}", post(move_on))
        .route("/{language}/delegate", post(delegate))
        .route("/{language}/restart/{election}", post(restart))
        .route("/{language}/role/{role}", get(take_role).post(give_back_role))
        .route("/{language}/trouble/{trouble}/{switch}", post(switch_trouble))
        .route("/{language}/effect/{trouble}/{index}", get(show_effect))
        .route("/{language}/court-file", get(download_court_file))
        .route("/{language}/coordinator", get(show_coordinator))
        .with_state(practice)
}

/// The election as one rendering of the page sees it.
struct View {
    language: Language,
    progress: Progress,
    activity: Activity,
    /// The current round, or `None` while it is being set up.
    round: Option<Arc<Round>>,
}

impl View {
    fn new(practice: &Practice, language: Language) -> Self {
        let activity = practice.activity.lock().clone();
        let progress = activity.replacement.map_or_else(|| practice.progress.get(), Progress::new);
        let round = practice.round().filter(|round| progress.is_current(round));
        Self { language, progress, activity, round }
    }

    /// Returns the step that waits for the person, and their role in it.
    fn turn(&self) -> Option<(Step, Role)> {
        self.activity.turn.filter(|(step, role)| {
            let is_current = self.round.is_some() && self.progress.current_step() == Some(*step);
            is_current && self.activity.delegated != Some(*step) && self.progress.taken.contains(role)
        })
    }

    /// Returns whether a trouble can be started or ended now. A protocol cannot be changed once the count has begun.
    fn can_switch(&self, trouble: Trouble) -> bool {
        self.round.is_some() && (trouble != Trouble::Protocol || self.progress.phase < Phase::Count)
    }

    fn url(&self, path: &str) -> String {
        url(self.language, path)
    }

    /// Renders a button that posts to `path`.
    fn render_button(&self, id: &str, path: &str, label: &str, is_quiet: bool) -> Html {
        html! { form method="post" action=(self.url(path)) { button.quiet[is_quiet] id=(id) { (label) } } }
    }
}

fn render_page(language: Language, main: &Html) -> Response {
    let title = language.say("Practice election");
    Layout::new(language, "", title).place(html! { strong { "Tamga" } }).stylesheet("/practice.css").render(main)
}

async fn show(State(practice): Shared, PageLanguage(language): PageLanguage) -> Response {
    let view = View::new(&practice, language);
    let main = html! {
        h1 { (language.say("Practice election")) }
        (choice::render_introduction(&view))
        p #gone .notice.bad role="alert" hidden {
            (language.say("The practice election has stopped. Run tamga practice again to continue."))
        }
        (day::render(&view))
        (vendor::render(&view))
        (volunteer::render(&view))
        (cards::render_roles(&view))
        (cards::render_supplies(&view))
        (cards::render_troubles(&view))
        section aria-labelledby="stop-title" {
            h2 #stop-title { (language.say("Stop and continue later")) }
            p {
                (say!(
                    language,
                    "Press Ctrl+C in the program's window at any time. The same command continues from where you \
                     stopped. Everything is kept in {folder}.",
                    folder = practice.folder.display()
                ))
            }
            (choice::render_restart(&view))
        }
        script src="/practice.js" defer {}
    };
    render_page(language, &main)
}

/// Wakes the director after a button's change, and returns to the page's `section`.
fn respond(practice: &Practice, language: Language, saved: io::Result<()>, section: &str) -> Response {
    practice.changed.notify_all();
    saved.map_or_else(|error| render_failure(language, &error.to_string()), |()| redirect(language, section))
}

fn render_failure(language: Language, details: &str) -> Response {
    let main = html! {
        h1 { (language.say("Practice election")) }
        (error_notice(language.say("That did not work. Go back and try again in a moment.")))
        pre lang="en" { (details) }
        p { a href=(url(language, "")) { (language.say("Back to the practice election")) } }
    };
    (StatusCode::SERVICE_UNAVAILABLE, render_page(language, &main)).into_response()
}

async fn move_on(
    State(practice): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, id)): Path<(String, String)>,
) -> Response {
    // A button on a stale page, or one that is pressed twice, does nothing.
    let button = DayButton::next(&View::new(&practice, language)).filter(|button| button.id() == id);
    let saved = button.map_or(Ok(()), |button| practice.progress.update(|progress| button.apply(progress)));
    respond(&practice, language, saved, "")
}

async fn delegate(State(practice): Shared, PageLanguage(language): PageLanguage) -> Response {
    if let Some((step, _)) = View::new(&practice, language).turn() {
        practice.activity.lock().delegated = Some(step);
    }
    respond(&practice, language, Ok(()), "")
}

async fn restart(
    State(practice): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, id)): Path<(String, String)>,
) -> Response {
    let Some(kind) = ElectionKind::ALL.into_iter().find(|kind| kind.id() == id) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    practice.activity.lock().replacement = Some(kind);
    respond(&practice, language, Ok(()), "")
}

async fn take_role(
    State(practice): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, id)): Path<(String, String)>,
) -> Response {
    let Some(role) = Role::from_id(&id) else { return StatusCode::NOT_FOUND.into_response() };
    if let Err(error) = practice.progress.update(|progress| progress.taken.extend([role])) {
        return render_failure(language, &error.to_string());
    }
    let view = View::new(&practice, language);
    let (place, start) = role.card(language).start;
    let turns = view.turn().map_or(&[][..], |(step, _)| step.roles());
    let path = turns.iter().find(|(waiting, _)| *waiting == role).map_or(start, |(_, path)| path);
    visit(view, place, path).await
}

async fn give_back_role(
    State(practice): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, id)): Path<(String, String)>,
) -> Response {
    let saved = practice.progress.update(|progress| progress.taken.retain(|role| Some(*role) != Role::from_id(&id)));
    respond(&practice, language, saved, "#roles")
}

async fn switch_trouble(
    State(practice): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, id, switch)): Path<(String, String, String)>,
) -> Response {
    let Some(trouble) = Trouble::from_id(&id) else { return StatusCode::NOT_FOUND.into_response() };
    let mut saved = Ok(());
    if View::new(&practice, language).can_switch(trouble) {
        saved = practice.progress.update(|progress| {
            progress.troubles.remove(&trouble);
            progress.troubles.extend((switch == "on").then_some(trouble));
        });
        practice.is_cut.send_replace(practice.progress.get().troubles.contains(&Trouble::Connection));
    }
    respond(&practice, language, saved, &format!("#trouble-{id}"))
}

async fn show_effect(
    State(practice): Shared,
    PageLanguage(language): PageLanguage,
    Path((_, id, index)): Path<(String, String, usize)>,
) -> Response {
    match Trouble::from_id(&id).and_then(|trouble| trouble.card(language).sights.into_iter().nth(index)) {
        Some(sight) => visit(View::new(&practice, language), sight.place, sight.path).await,
        None => StatusCode::NOT_FOUND.into_response(),
    }
}

async fn show_coordinator(State(practice): Shared, PageLanguage(language): PageLanguage) -> Response {
    let view = View::new(&practice, language);
    if !view.progress.taken.contains(&Role::Volunteer) {
        return redirect(language, "#roles");
    }
    visit(view, Place::Inbox(tamga_inbox::Role::Coordinator), "").await
}

async fn download_court_file(State(practice): Shared, PageLanguage(language): PageLanguage) -> Response {
    with_round(View::new(&practice, language), |round| {
        round.write_court_files()?;
        let bytes = std::fs::read(round.cluster.shell.folder.join(COURT_FILE))?;
        Ok(([(header::CONTENT_DISPOSITION, "attachment; filename=practice-station-1002.tamga")], bytes).into_response())
    })
    .await
}

async fn visit(view: View, place: Place, path: &'static str) -> Response {
    let language = view.language;
    with_round(view, move |round| round.visit(place, path, language)).await
}

/// Runs `work`, which may block, on the current round. Returns to the page if the round is not ready.
async fn with_round(view: View, work: impl FnOnce(&Round) -> StepResult<Response> + Send + 'static) -> Response {
    let Some(round) = view.round else { return redirect(view.language, "") };
    let outcome = tokio::task::spawn_blocking(move || work(&round)).await.unwrap_or_else(|error| Err(error.into()));
    outcome.unwrap_or_else(|error| render_failure(view.language, &error.to_string()))
}
