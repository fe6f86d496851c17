//! The office's page: first the choice of a role, and from then on that role's steps.

use super::exchange::{Call, Exchange};
use super::party::{Host, Index, Invitation, Role, Settings, is_short_name};
use super::steps::{
    QUESTION_FIELD, ShownStep, Status, change_invitations, render_invitations, show_steps, submit_step,
};
use super::{Machine, Office, SETTINGS_FILE, stored, sync};
use crate::live_pages::{LivePage, render_part};
use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::response::Response;
use axum::routing::get;
use maud::{Html, html};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_web::{FormData, FormField, PageLanguage, language_code, redirect, remove_option_advice, url};
use tamga_words::{Language, say};
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::{Failure, describe_failure, library_error};
use tokio::task::block_in_place;
use tokio::time::{sleep, timeout};

/// The maximum size of a form. A national table of voters with their names fits.
const REQUEST_BYTES_MAX: usize = 1 << 30;
/// How long a button waits for its step. After that, the page shows the step as running.
const STEP_WITHIN: Duration = Duration::from_secs(5);
const FIRST_PORT: u16 = 7400;

struct App {
    machine: Arc<Machine>,
    folder: PathBuf,
    /// `None` until the first page has been filled in. It is locked while the office is being set up.
    office: tokio::sync::Mutex<Option<Arc<Office>>>,
    /// The last form of the first page or of the invitations, if it was rejected.
    rejected: Mutex<FormData>,
}

pub(super) fn router(folder: PathBuf, office: Option<Arc<Office>>, machine: Arc<Machine>) -> Router {
    let app = Arc::new(App { machine, folder, office: office.into(), rejected: Mutex::default() });
    Router::new()
        .route("/{language}", get(show).post(submit).layer(DefaultBodyLimit::max(REQUEST_BYTES_MAX)))
        .with_state(app)
}

async fn show(State(app): State<Arc<App>>, PageLanguage(language): PageLanguage) -> Response {
    let office = app.office.lock().await.clone();
    let form = lock(&app.rejected).clone();
    match office {
        Some(office) => block_in_place(|| render_office(&office, &form, language)),
        None => {
            let page =
                LivePage { language, title: language.say("Set up this machine"), due: None, is_rehearsal: false };
            page.render(&render_part("setup", &render_setup(&form, language)))
        }
    }
}

async fn submit(State(app): State<Arc<App>>, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let mut office = app.office.lock().await;
    match office.clone() {
        None => match set_up(&app, &mut form, language).await {
            Ok(started) => *office = started,
            Err(failure) => form.reject("", describe_failure(&failure, language)),
        },
        Some(running) => {
            drop(office);
            if let Some(exchange) = running.exchange.as_ref().filter(|_| form.has("invite")) {
                block_in_place(|| change_invitations(&running, exchange, &mut form, language));
            } else if form.has("invitation") {
                if let Err(failure) = replace_invitation(&running, &mut form, language).await {
                    form.reject("invitation", describe_failure(&failure, language));
                }
            } else if let Some(job) = block_in_place(|| submit_step(&running, std::mem::take(&mut form), language)) {
                let finished = async {
                    while !job.is_finished() {
                        sleep(Duration::from_millis(50)).await;
                    }
                };
                let _ = timeout(STEP_WITHIN, finished).await;
            }
        }
    }
    form.discard_files();
    *lock(&app.rejected) = if form.has_errors() { form } else { FormData::default() };
    redirect(language, "")
}

fn render_setup(form: &FormData, language: Language) -> Html {
    let blank = FormData::default();
    let (hosting, joining) = if form.has("commission") { (form, &blank) } else { (&blank, form) };
    let address = |prefix: &str, form: &FormData| {
        html! {
            div.fields {
                (FormField::text("host", language.say("This machine's name or IP address"))
                    .id(&[prefix, "host"].join("-")).state(form))
                (FormField::number("port", language.say("First of 41 free ports")).id(&[prefix, "port"].join("-"))
                    .value(FIRST_PORT).state(form))
            }
        }
    };
    html! {
        (form.render_errors(language))
        section.step.due {
            h2 { (language.say("I have an invitation")) }
            form #join method="post" action=(url(language, "")) {
                (FormField::text("invitation", language.say("Invitation")).state(joining))
                details open[joining.error("host").is_some()] {
                    summary { (language.say("This machine is a server or the registry")) }
                    (address("join", joining))
                }
                button { (language.say("Continue")) }
            }
        }
        section.step {
            h2 { (language.say("This is the central commission's server")) }
            p { (language.say("Set it up first. It issues the invitations for all other machines.")) }
            form #host method="post" action=(url(language, "")) {
                (FormField::text("commission", language.say("Organisation's short name")).value("cec").state(hosting))
                (address("host", hosting))
                button.quiet { (language.say("Continue")) }
            }
        }
    }
}

fn read_host(form: &mut FormData, language: Language) -> Option<Host> {
    let port = form.number("port", language);
    let host = port.and_then(|port| Host::new(form.text("host"), port));
    if host.is_none() {
        form.reject(
            "host",
            language.say("Type the name at which other machines reach this one, and a port below 65496."),
        );
    }
    host
}

/// Gives this machine its role. Returns `None` after rejecting a field.
async fn set_up(app: &App, form: &mut FormData, language: Language) -> Result<Option<Arc<Office>>, Failure> {
    let mut exchange = None;
    let secret = hex::encode(random_bytes::<16>(&OsEntropy));
    let (role, invitation, host) = if form.has("commission") {
        if !is_short_name(form.text("commission")) {
            form.reject("commission", language.say("Use lower-case Latin letters, digits and hyphens."));
        }
        let Some(host) = read_host(form, language).filter(|_| !form.has_errors()) else { return Ok(None) };
        let exchange = exchange.insert(Exchange::listen(&app.folder, &host).await?);
        exchange.invite_organisation(form.text("commission"))?;
        let Some((role, own)) = exchange.invitations().into_iter().next() else { return Ok(None) };
        (role, Invitation { address: host.own_address(host.first).to_string(), ..own }, Some(host))
    } else {
        let Some(invitation) = Invitation::parse(form.text("invitation")) else {
            form.reject(
                "invitation",
                language.say("The invitation is mistyped. Type the whole line, in Latin letters."),
            );
            return Ok(None);
        };
        let role: Role = sync::call(&invitation, &secret, &Call::Join).await?;
        if !role.is_valid() || role.hosts_exchange() {
            form.reject(
                "invitation",
                language.say("The invitation is mistyped. Type the whole line, in Latin letters."),
            );
        }
        let host = if role.has_services() { read_host(form, language) } else { None };
        (role, invitation, host)
    };
    if form.has_errors() {
        return Ok(None);
    }
    let settings = Settings { role, invitation, secret, host, language: language_code(language).to_owned() };
    stored(app.folder.join(SETTINGS_FILE)).write_json(&settings).map_err(library_error)?;
    // This uses the invitation up before the page says so. If it fails, the first exchange of files does.
    let _ = sync::call::<Index>(&settings.invitation, &settings.secret, &Call::List(None)).await;
    Ok(Some(Office::start(app.folder.clone(), settings, exchange, Index::default(), Arc::clone(&app.machine))))
}

/// Lets an office continue with a new invitation for the same role, or rejects the field.
async fn replace_invitation(office: &Office, form: &mut FormData, language: Language) -> Result<(), Failure> {
    let Some(invitation) = Invitation::parse(form.text("invitation")) else {
        form.reject("invitation", language.say("The invitation is mistyped. Type the whole line, in Latin letters."));
        return Ok(());
    };
    let role: Role = sync::call(&invitation, &office.settings.secret, &Call::Join).await?;
    if role != office.settings.role {
        form.reject(
            "invitation",
            say!(language, "This invitation is for another machine: {role}.", role = role.title(language)),
        );
        return Ok(());
    }
    let settings = Settings { invitation, ..office.settings.clone() };
    stored(office.folder.join(SETTINGS_FILE)).write_json(&settings).map_err(library_error)?;
    *lock(&office.invitation) = settings.invitation;
    Ok(())
}

fn render_new_invitation(form: &FormData, language: Language) -> Html {
    html! {
        details open[form.error("invitation").is_some()] {
            summary { (language.say("I have a new invitation")) }
            form #rejoin method="post" action=(url(language, "")) {
                (FormField::text("invitation", language.say("Invitation")).state(form))
                button { (language.say("Continue")) }
            }
        }
    }
}

fn render_office(office: &Office, form: &FormData, language: Language) -> Response {
    let steps = show_steps(office, language);
    let outage = html! {
        @if let Some(outage) = &*lock(&office.machine.outage) {
            p.notice.bad { (outage.get(language)) }
            @if office.exchange.is_none() { (render_new_invitation(form, language)) }
        }
        @if office.settings.role.has_services() && !office.machine.services.has_units {
            p #rehearsal-only .notice.bad {
                (language.say(
                    "The services stop when this program does, which suits only a rehearsal. For a real election, \
                     use the systemd unit tamga-office."
                ))
            }
        }
    };
    let parts = html! {
        (render_part("outage", &outage))
        @if let Some(exchange) = &office.exchange {
            (render_part("invitations", &render_invitations(office, exchange, form, language)))
        }
        @for (index, step) in steps.iter().enumerate() {
            @if index == 0 || steps[index - 1].round != step.round {
                (render_part(&format!("round-{}", step.round), &html! { h2 { (step.heading) } }))
            }
            (render_part(&[step.id, &step.round.to_string()].join("-"), &render_step(step, language)))
        }
    };
    let due = steps.iter().find(|step| step.card.status == Status::Due).map(|step| step.title);
    LivePage { language, title: &office.settings.role.title(language), due, is_rehearsal: false }.render(&parts)
}

fn render_step(step: &ShownStep, language: Language) -> Html {
    let ShownStep { card, form, .. } = step;
    let status = match card.status {
        Status::Waiting | Status::Optional => "later",
        Status::Automatic | Status::Running => "running",
        Status::Due => "due",
        Status::Done => "done",
    };
    let fields = |fields: &Html| {
        html! {
            form method="post" action=(url(language, "")) enctype="multipart/form-data" autocomplete="off" {
                input type="hidden" name="round" value=(step.round);
                input type="hidden" name="step" value=(step.id);
                @if let Some(effect) = form.get(QUESTION_FIELD) {
                    label.choice {
                        input type="checkbox" name="confirmed" value=(effect) required;
                        " " (language.say("I understand: continue"))
                    }
                }
                (fields)
            }
        }
    };
    // An error is out of date once its step is done, unless it answers a person's attempt to change that step.
    let has_errors = form.has_errors() && (card.status != Status::Done || (card.fields.is_some() && form.has("step")));
    html! {
        section.step.(status) data-status=(status) {
            h3 {
                (step.title) @if card.status == Status::Done {
                    span.visually-hidden { " (" (language.say("done")) ")" }
                }
            }
            @if has_errors { div.lines.failure { (form.render_errors(language)) } }
            @if !step.notices.is_empty() { p.notice.lines { (remove_option_advice(&step.notices)) } }
            (card.text)
            @match &card.fields {
                Some(shown) if card.status == Status::Due => (fields(shown)),
                Some(shown) => details open[has_errors] {
                    summary {
                        @if card.status == Status::Done { (language.say("Change")) } @else {
                            (language.say("Show this step"))
                        }
                    }
                    (fields(shown))
                },
                None => {}
            }
        }
    }
}
