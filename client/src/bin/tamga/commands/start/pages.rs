//! The start page, and the page that shows the result of a command.

use super::job::{Job, JobKind};
use crate::support::pins::Pins;
use axum::Router;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::HeaderValue;
use axum::http::header::REFRESH;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Markup, html};
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_client::station::pages::kit::{
    FormData, FormField, Layout, PageLanguage, error_notice, notice, redirect, stylesheet, url,
};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_platform::paths::cache_folder;
use tamga_words::{Language, say};

/// The largest file that the page accepts. `tamga verify` reads larger ones.
const UPLOAD_BYTES_MAX: usize = 64 << 20;
const STYLE: &str = "pre { white-space: pre-wrap; overflow-wrap: anywhere; }";

/// The commands that have been started. The URL of a command's result page contains the command's index in this list.
type Jobs = Arc<Mutex<Vec<Arc<Job>>>>;

pub(super) fn router() -> Router {
    Router::new()
        .route("/start.css", get(async || stylesheet(STYLE)))
        .route("/{language}", get(async |PageLanguage(language)| render_start(language, &FormData::default())))
        .route("/{language}/verify", post(verify_file).layer(DefaultBodyLimit::max(UPLOAD_BYTES_MAX)))
        .route("/{language}/audit", post(audit_election))
        .route("/{language}/station", post(start_station))
        .route("/{language}/result/{index}", get(show_result))
        .with_state(Jobs::default())
}

fn render(language: Language, path: &str, title: &str, main: &Markup) -> Response {
    let layout = Layout::new(language, path, title).stylesheet("/start.css").link("", language.say("Start page"));
    layout.render(&html! { h1 { (title) } (main) })
}

fn render_start(language: Language, form: &FormData) -> Response {
    let pins = Pins::read(&OsDisk).ok().filter(|pins| pins.0.len() == 1);
    let pinned = pins.and_then(|pins| pins.0.into_keys().next()).unwrap_or_default();
    let digest_field = |name: &str| {
        FormField::text(name, language.say("Genesis digest"))
            .hint(language.say("Copy it from a source that you trust, such as the official gazette."))
            .value(&pinned)
            .state(form)
    };
    let main = html! {
        (form.render_errors(language))
        h2 { (language.say("Verify a file")) }
        form method="post" action=(url(language, "/verify")) enctype="multipart/form-data" {
            (FormField::file("file", language.say("A receipt, a court bundle or evidence, up to 64 MB")).state(form))
            (digest_field("file-digest"))
            button #verify { (language.say("Verify the file")) }
        }
        h2 { (language.say("Audit an election")) }
        form method="post" action=(url(language, "/audit")) {
            (FormField::text("source", language.say("The address of the results site, or the folder of a copy"))
                .value(&pinned)
                .state(form))
            (digest_field("audit-digest"))
            button #audit { (language.say("Start the audit")) }
        }
        h2 { (language.say("Run a polling station")) }
        form method="post" action=(url(language, "/station")) {
            p { (language.say("The first time, you need the sheet that your territorial commission gave you.")) }
            button #station { (language.say("Start the station")) }
        }
    };
    render(language, "", "Tamga", &main)
}

async fn verify_file(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let Some(digest) = form.read_required("file-digest", language) else { return render_start(language, &form) };
    match form.file("file").map(save_upload) {
        Some(Ok(path)) => {
            let arguments = arguments_for("verify", digest, path.clone().into());
            return add_job(&jobs, language, Job::spawn(JobKind::Verify, language, arguments, Some(path)));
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
    let arguments = arguments_for("audit", digest, source.trim_matches('"').into());
    add_job(&jobs, language, Job::spawn(JobKind::Audit, language, arguments, None))
}

async fn start_station(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage) -> Response {
    add_job(&jobs, language, Job::spawn(JobKind::Station, language, vec!["station".into()], None))
}

/// Builds the command-line arguments so that user input can never be interpreted as an option.
fn arguments_for(command: &str, digest: String, input: OsString) -> Vec<OsString> {
    vec![command.into(), "--genesis".into(), digest.trim_start_matches('-').into(), "--".into(), input]
}

fn save_upload(bytes: &[u8]) -> io::Result<PathBuf> {
    let folder = cache_folder().unwrap_or_else(std::env::temp_dir);
    OsDisk.create_dir_all(&folder)?;
    let path = folder.join(format!("upload-{}", hex::encode(random_bytes::<8>(&OsEntropy))));
    OsDisk.replace(&path, bytes)?;
    Ok(path)
}

fn add_job(jobs: &Jobs, language: Language, job: Arc<Job>) -> Response {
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
        JobKind::Audit => language.say("Audit an election"),
        JobKind::Station => language.say("Run a polling station"),
    };
    let mut response = render(language, &format!("/result/{index}"), title, &render_job(language, &job));
    // A station that is still running after ten seconds has started successfully.
    if job.result().is_none() && (job.kind != JobKind::Station || job.elapsed().as_secs() < 10) {
        response.headers_mut().insert(REFRESH, HeaderValue::from_static("1"));
    }
    response
}

fn render_job(language: Language, job: &Job) -> Markup {
    let Some(result) = job.result() else {
        let seconds = job.elapsed().as_secs();
        return match job.kind {
            JobKind::Station => notice(language.say("The station opens in a new tab. Keep the program's window open.")),
            _ => notice(&say!(language, "Checking: {seconds} s so far. A whole country takes minutes.", seconds)),
        };
    };
    let headline = match (job.kind, result.exit_code) {
        (JobKind::Station, _) => error_notice(language.say("The station has stopped.")),
        (_, Some(0)) => notice(language.say("The check passed.")),
        (_, Some(1)) => error_notice(language.say("The check failed.")),
        _ => error_notice(language.say("The check could not be completed.")),
    };
    html! { (headline) pre #output data-exit=[result.exit_code] { (result.text) } }
}
