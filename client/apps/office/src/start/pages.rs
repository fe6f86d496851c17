//! The start page, and the page that shows the result of a command.

use super::job::{Job, JobKind, JobResult, choose_temporary_path, run_check, run_server};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::HeaderValue;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_TYPE, REFRESH};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use maud::{Html, html};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_web::{FormData, FormField, Layout, PageLanguage, error_notice, notice, redirect, stylesheet, url};
use tamga_words::{Language, say};
use tamga_workflows::support::pins::Pins;

/// The largest file that the page accepts. `tamga verify` reads larger ones.
pub(super) const UPLOAD_BYTES_MAX: usize = 64 << 20;
const STYLE: &str = include_str!("start.css");

/// The commands that have been started. The URL of a command's result page contains the command's index in this list.
pub(super) type Jobs = Arc<Mutex<Vec<Arc<Job>>>>;

pub(super) fn router(further_pages: Router<Jobs>) -> Router {
    Router::new()
        .route("/start.css", get(async || stylesheet(STYLE)))
        .route("/{language}", get(async |PageLanguage(language)| render_start(language, &FormData::default())))
        .route("/{language}/verify", post(verify_file).layer(DefaultBodyLimit::max(UPLOAD_BYTES_MAX)))
        .merge(further_pages)
        .route("/{language}/audit", post(audit_election))
        .route("/{language}/station", post(start_station))
        .route("/{language}/practice", post(start_practice))
        .route("/{language}/office", post(start_office))
        .route("/{language}/result/{index}", get(show_result))
        .route("/{language}/report/{index}/{file}", get(show_report))
        .with_state(Jobs::default())
}

pub(super) fn layout(language: Language, path: &str, title: &str) -> Layout {
    Layout::new(language, path, title).stylesheet("/start.css").link("", language.say("Start page"))
}

fn render_start(language: Language, form: &FormData) -> Response {
    let pins = Pins::read(&OsDisk).ok().filter(|pins| pins.0.len() == 1);
    let pinned = pins.and_then(|pins| pins.0.into_keys().next()).unwrap_or_default();
    let digest_field = |name: &str| {
        let hint = language.say(
            "The 64 letters and digits that identify the election. Copy them from a source that you trust, such as \
             the official gazette.",
        );
        FormField::text(name, language.say("Genesis digest")).hint(hint).value(&pinned).state(form)
    };
    let main = html! {
        h1 { "Tamga" }
        (form.render_errors(language))
        div.columns {
            form.task method="post" action=(url(language, "/station")) {
                h2 { (language.say("Run a polling station")) }
                p { (language.say("The first time, you need the sheet that your territorial commission gave you.")) }
                button #station { (language.say("Start the station")) }
            }
            form.task method="post" action=(url(language, "/office")) {
                h2 { (language.say("Take part in running an election")) }
                p { (language.say("For commissions, organisations, holders and the registry. You need your invitation.")) }
                button.quiet #office { (language.say("Set up this machine")) }
            }
            // The practice election starts nodes, which do not run on Windows.
            @if !cfg!(windows) {
                form.task method="post" action=(url(language, "/practice")) {
                    h2 { (language.say("Try a practice election")) }
                    p { (language.say("A small election on this computer, in which you can play every role.")) }
                    button.quiet #practice { (language.say("Start the practice election")) }
                }
            }
            form.task method="post" action=(url(language, "/verify")) enctype="multipart/form-data" {
                h2 { (language.say("Verify a file")) }
                (FormField::file("file", language.say("A receipt, a court bundle or evidence, up to 64 MB")).state(form))
                (digest_field("file-digest"))
                (FormField::text("ledger", language.say("The address of the results site, or the folder of a copy"))
                    .hint(language.say("Optional. With it, a court's report also says whether the station can change the outcome."))
                    .state(form))
                button #verify { (language.say("Verify the file")) }
            }
            form.task method="get" action=(url(language, "/papers")) {
                h2 { (language.say("Test a paper protocol")) }
                p { (language.say("For a court: compares a paper with the ledger, and says who wins if the paper is right.")) }
                button.quiet #papers { (language.say("Type the paper's figures")) }
            }
            form.task method="post" action=(url(language, "/audit")) {
                h2 { (language.say("Audit an election")) }
                (FormField::text("source", language.say("The address of the results site, or the folder of a copy"))
                    .value(&pinned)
                    .state(form))
                (digest_field("audit-digest"))
                button #audit { (language.say("Start the audit")) }
            }
        }
    };
    layout(language, "", "Tamga").render(&main)
}

async fn verify_file(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let Some(digest) = form.read_required("file-digest", language) else { return render_start(language, &form) };
    match form.file("file").map(save_upload) {
        Some(Ok(path)) => {
            let ledger = form.text("ledger").trim().trim_matches('"').to_owned();
            let job = Job::spawn(JobKind::Verify, move || {
                let result =
                    run_check("verify", ledger, &digest, language, |tasks| tasks.verify_file(path.clone(), None));
                let _ = OsDisk.remove(&path);
                result
            });
            return add_job(&jobs, language, job);
        }
        Some(Err(error)) => form.reject("file", language.translate_error(&error)),
        None => form.reject("file", language.say("Choose a file.")),
    }
    render_start(language, &form)
}

async fn audit_election(
    State(jobs): State<Jobs>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let source = form.read_required("source", language);
    let digest = form.read_required("audit-digest", language);
    let Some((source, digest)) = source.zip(digest) else { return render_start(language, &form) };
    // "Copy as path" in Windows Explorer adds quotes.
    let source = source.trim_matches('"').to_owned();
    let audit = move || run_check("audit", source.clone(), &digest, language, |tasks| tasks.audit(source));
    add_job(&jobs, language, Job::spawn(JobKind::Audit, audit))
}

async fn start_station(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage) -> Response {
    start_server(&jobs, language, JobKind::Station, "station")
}

async fn start_office(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage) -> Response {
    start_server(&jobs, language, JobKind::Office, "office")
}

async fn start_practice(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage) -> Response {
    start_server(&jobs, language, JobKind::Practice, "practice")
}

/// Starts a server, unless it is running already. A second one would fail, and its page would say that it has stopped.
fn start_server(jobs: &Jobs, language: Language, kind: JobKind, command: &'static str) -> Response {
    let mut jobs = jobs.lock().unwrap_or_else(PoisonError::into_inner);
    let running = jobs.iter().position(|job| job.kind == kind && job.result().is_none());
    let index = running.unwrap_or_else(|| {
        jobs.push(Job::spawn(kind, move || run_server(command, language)));
        jobs.len() - 1
    });
    redirect(language, &format!("/result/{index}"))
}

fn save_upload(bytes: &[u8]) -> io::Result<PathBuf> {
    let path = choose_temporary_path()?;
    OsDisk.replace(&path, bytes)?;
    Ok(path)
}

pub(super) fn add_job(jobs: &Jobs, language: Language, job: Arc<Job>) -> Response {
    let mut jobs = jobs.lock().unwrap_or_else(PoisonError::into_inner);
    jobs.push(job);
    redirect(language, &format!("/result/{}", jobs.len() - 1))
}

async fn show_result(
    State(jobs): State<Jobs>,
    PageLanguage(language): PageLanguage,
    Path((_, index)): Path<(String, usize)>,
) -> Response {
    let job = jobs.lock().unwrap_or_else(PoisonError::into_inner).get(index).cloned();
    let Some(job) = job else { return redirect(language, "") };
    let title = match job.kind {
        JobKind::Verify => language.say("Verify a file"),
        JobKind::Papers => language.say("Test a paper protocol"),
        JobKind::Audit => language.say("Audit an election"),
        JobKind::Station => language.say("Run a polling station"),
        JobKind::Office => language.say("Take part in running an election"),
        JobKind::Practice => language.say("Try a practice election"),
    };
    // Read the result once, or a job that ends meanwhile leaves a progress page that never reloads.
    let result = job.result();
    let main = match result {
        Some(result) => render_result(language, title, index, job.kind, result),
        None => html! { h1 { (title) } (render_progress(language, &job)) },
    };
    let mut response = layout(language, &format!("/result/{index}"), title).render(&main);
    // A server that is still running after ten seconds has started successfully.
    if result.is_none() && (!job.kind.is_server() || job.elapsed().as_secs() < 10) {
        response.headers_mut().insert(REFRESH, HeaderValue::from_static("1"));
    }
    response
}

fn render_progress(language: Language, job: &Job) -> Html {
    let seconds = job.elapsed().as_secs();
    match job.kind {
        JobKind::Station => notice(language.say("The station opens in a new tab. Keep the program's window open.")),
        JobKind::Office => notice(language.say("Your steps open in a new tab. Keep the program's window open.")),
        JobKind::Practice => {
            notice(language.say("The practice election opens in a new tab. Keep the program's window open."))
        }
        _ => notice(&say!(language, "Checking: {seconds} s so far. A whole country takes minutes.", seconds)),
    }
}

/// Renders the first sheet of a command's report. A command that wrote none has usually printed one sentence about
/// what went wrong, and that is shown instead.
fn render_result(language: Language, title: &str, index: usize, kind: JobKind, result: &JobResult) -> Html {
    let verdict = match (kind, result.exit_code) {
        (JobKind::Station, _) => error_notice(language.say("The station has stopped.")),
        (JobKind::Office, _) => error_notice(language.say("The program has stopped.")),
        (JobKind::Practice, _) => error_notice(language.say("The practice election has stopped.")),
        // The report has its own headline, and passes no verdict on the paper.
        (JobKind::Papers, Some(0)) => html! {},
        (_, Some(0)) => notice(language.say("The check passed.")),
        (_, Some(1)) => error_notice(language.say("The check failed.")),
        _ => error_notice(language.say("The check could not be completed.")),
    };
    let back = html! {
        @if kind == JobKind::Papers {
            a.button.quiet #change-figures href=(url(language, &format!("/papers/{index}"))) { (language.say("Back to the figures")) }
        }
    };
    let Some(sheet) = result.report.as_ref().map(|report| report.in_language(language).first_sheet(language)) else {
        return html! {
            h1 { (title) }
            (verdict)
            p.message #output data-exit=[result.exit_code] { (result.text) }
            (back)
        };
    };
    let file = |name: &str| url(language, &format!("/report/{index}/{name}"));
    html! {
        (verdict)
        p.screen {
            a.button #open-report href=(file("view")) { (language.say("Open the full report for printing")) }
            a.button.quiet #save-report href=(file("save")) { (language.say("Save the report")) }
            (back)
        }
        div.report { (Html::from_already_escaped(sheet.to_owned())) }
        details.screen {
            summary { (language.say("The program's output")) }
            pre #output data-exit=[result.exit_code] { (result.text) }
        }
    }
}

/// Serves a command's whole report: `view` shows it, `style.css` is its stylesheet, and `save` downloads it.
async fn show_report(
    State(jobs): State<Jobs>,
    PageLanguage(language): PageLanguage,
    Path((_, index, file)): Path<(String, usize, String)>,
) -> Response {
    const HTML: &str = "text/html; charset=utf-8";
    let job = jobs.lock().unwrap_or_else(PoisonError::into_inner).get(index).cloned();
    let Some(report) = job.as_ref().and_then(|job| job.result()?.report.as_ref()) else {
        return redirect(language, "");
    };
    let report = report.in_language(language);
    match file.as_str() {
        "view" => ([(CONTENT_TYPE, HTML)], report.link_stylesheet()).into_response(),
        "style.css" => ([(CONTENT_TYPE, "text/css")], report.stylesheet().to_owned()).into_response(),
        "save" => {
            let headers = [(CONTENT_TYPE, HTML), (CONTENT_DISPOSITION, "attachment; filename=\"tamga-report.html\"")];
            (headers, report.to_string()).into_response()
        }
        _ => redirect(language, ""),
    }
}
