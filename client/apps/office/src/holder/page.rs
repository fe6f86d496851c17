//! The holder's page.

use super::{HolderStage, Order, PageState, View};
use crate::live_pages::{LivePage, Translations, render_part};
use axum::Router;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use tamga_keys::{Passphrase, grouped};
use tamga_web::{FormData, FormField, PageLanguage, redirect, url};
use tamga_words::Language;
use tamga_workflows::support::concurrent::lock;

pub(super) fn router(state: PageState) -> Router {
    Router::new().route("/{language}", get(show).post(submit)).with_state(state)
}

async fn submit(State(state): State<PageState>, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    let mut view = lock(&state.view);
    // A button counts only in the stage that shows it, so a page that is out of date confirms nothing.
    let order = match (form.text("order"), view.stage) {
        ("unlock", HolderStage::Locked) => Order::Unlock(Passphrase::new(form.get("passphrase").unwrap_or_default())),
        ("test", HolderStage::Test) => Order::Test,
        ("release", HolderStage::Ready | HolderStage::Ordered | HolderStage::Early | HolderStage::Contested) => {
            Order::Release
        }
        ("confirm", HolderStage::Confirm) if form.text("question") == identify(&view.notes) => Order::Answer(true),
        ("decline", HolderStage::Confirm) => Order::Answer(false),
        ("destroy", HolderStage::Destroy) if form.has("certain") => Order::Destroy,
        ("lock", stage) if stage.can_lock() => Order::Lock,
        _ => return redirect(language, ""),
    };
    if state.orders.try_send(order).is_ok() {
        view.stage = HolderStage::Working;
        view.notes = Translations::default();
        view.refusal = None;
    }
    redirect(language, "")
}

/// Returns a value that ties a confirmation to the question that the page showed.
fn identify(question: &Translations) -> String {
    blake3::hash(question.get(Language::En).as_bytes()).to_hex().to_string()
}

impl HolderStage {
    const fn slug(self) -> &'static str {
        match self {
            Self::Working => "working",
            Self::Locked => "locked",
            Self::Unnamed | Self::Waiting | Self::Early | Self::Contested => "waiting",
            Self::Test => "test",
            Self::Ready | Self::Ordered => "ready",
            Self::Confirm => "confirm",
            Self::Done => "done",
            Self::Destroy => "destroy",
            Self::Destroyed => "destroyed",
        }
    }

    const fn can_lock(self) -> bool {
        !matches!(self, Self::Working | Self::Locked | Self::Confirm | Self::Destroyed)
    }

    /// Returns the stage's heading and its explanation.
    const fn describe(self, language: Language) -> (&'static str, &'static str) {
        match self {
            Self::Working => (language.say("Working"), language.say("Keep the program running.")),
            Self::Locked => (
                language.say("Unlock your keys"),
                language.say("While they are unlocked, the program checks your shares and tells you when to act."),
            ),
            Self::Unnamed => (
                language.say("Wait to be appointed"),
                language.say("Read your key id to your organisation. It must match the appointment that they sign."),
            ),
            Self::Test => (
                language.say("Take the key test"),
                language.say("The voter roll cannot be sealed until every holder has passed it."),
            ),
            Self::Waiting => (
                language.say("Nothing to do yet"),
                language.say("You are needed when voting is sealed, the embargo has ended and the protocols are in."),
            ),
            Self::Early => (
                language.say("Wait for the remaining protocols"),
                language.say("A total can be released only twice. Open it now only if the holders have agreed to."),
            ),
            Self::Contested => (
                language.say("Wait for complaints and corrections"),
                language.say("Later changes may never enter the total. If waiting takes too long, open it anyway."),
            ),
            Self::Ordered => (
                language.say("Open the further sum"),
                language.say("A quorum has recorded an order to open it, and a seat is undecided without it."),
            ),
            Self::Ready => (
                language.say("Open the totals now"),
                language.say("Only sums are published. Nobody sees the counts of a single station."),
            ),
            Self::Confirm => (language.say("Your confirmation is needed"), language.say("This cannot be undone.")),
            Self::Done => (
                language.say("Nothing is left to open"),
                language.say("Keep your keys until the Archive seal, because a recount may need you again."),
            ),
            Self::Destroy => (
                language.say("Destroy your share key"),
                language.say("The archive is sealed. Without this key, your shares can never be decrypted again."),
            ),
            Self::Destroyed => (language.say("Your share key is destroyed"), language.say("Destroy its backups too.")),
        }
    }
}

async fn show(State(state): State<PageState>, PageLanguage(language): PageLanguage) -> Response {
    let view = lock(&state.view).clone();
    let (heading, explanation) = view.stage.describe(language);
    let is_due = match view.stage {
        HolderStage::Locked => view.is_unlock_due,
        HolderStage::Ready | HolderStage::Ordered => true,
        stage => matches!(stage, HolderStage::Test | HolderStage::Confirm | HolderStage::Destroy),
    };
    let is_done = matches!(view.stage, HolderStage::Done | HolderStage::Destroyed);
    // A locked page must not change while its passphrase is being typed.
    let is_marked = is_due || view.stage == HolderStage::Locked;
    let notices = html! {
        @for problem in view.refusal.iter().chain(&view.outage) {
            p.notice.bad.lines role="alert" { (problem.get(language)) }
        }
        @if is_due && view.stage == HolderStage::Locked {
            p.notice { (language.say("The election has reached a stage that needs its holders.")) }
        }
    };
    let step = html! {
        section #holder .step.due[is_marked].done[is_done] data-stage=(view.stage.slug()) {
            h2 { (heading) }
            p { (explanation) }
            p.lines { (view.notes.get(language)) }
            form method="post" action=(url(language, "")) { (render_buttons(&view, language)) }
        }
    };
    let report = html! {
        @if !view.key.is_empty() {
            section.panel {
                h2 { (language.say("Your key and shares")) }
                p { (language.say("key id")) ": " code #key { (grouped(&view.key)) } }
                p #report .lines { (view.report.get(language)) }
            }
        }
    };
    let parts = html! {
        (render_part("notices", &notices)) (render_part("step", &step)) (render_part("details", &report))
    };
    let title = language.say("Holder of hidden counts");
    LivePage { language, title, due: is_due.then_some(heading), is_rehearsal: view.is_rehearsal }.render(&parts)
}

fn render_buttons(view: &View, language: Language) -> Html {
    let button = |order: &str, title: &str, is_quiet: bool| {
        html! { button.quiet[is_quiet] id=(order) name="order" value=(order) { (title) } }
    };
    html! {
        @match view.stage {
            HolderStage::Locked => {
                (FormField::password("passphrase", language.say("Passphrase")).autofocus())
                (button("unlock", language.say("Unlock"), false))
            }
            HolderStage::Test => (button("test", language.say("Take the key test"), false)),
            HolderStage::Ready | HolderStage::Ordered => (button("release", language.say("Open the totals"), false)),
            HolderStage::Early | HolderStage::Contested => (button("release", language.say("Open the totals"), true)),
            HolderStage::Confirm => {
                input type="hidden" name="question" value=(identify(&view.notes));
                (button("decline", language.say("Not now"), true))
                (button("confirm", language.say("I understand: continue"), false))
            }
            HolderStage::Destroy => {
                label.choice {
                    input #certain type="checkbox" name="certain" required; " " (language.say("This cannot be undone."))
                }
                (button("destroy", language.say("Destroy your share key"), false))
            }
            _ => {}
        }
        @if view.stage.can_lock() {
            button #lock .quiet name="order" value="lock" formnovalidate { (language.say("Lock the keys")) }
        }
    }
}
