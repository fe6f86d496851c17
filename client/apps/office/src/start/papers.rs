//! The page on which a court's clerk tests a typed paper protocol, or a table of several, against a ledger.

use super::job::{Job, JobKind, find_election, run_check};
use super::pages::{Jobs, UPLOAD_BYTES_MAX, add_job, layout};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::response::Response;
use axum::routing::get;
use maud::html;
use std::sync::PoisonError;
use tamga_import::election::TypedProtocol;
use tamga_ledger::documents::MediaType;
use tamga_web::{FormData, FormField, PageLanguage, script, url};
use tamga_words::Language;
use tamga_workflows::papers::{GivenPapers, NamedFile, PaperForm};
use tamga_workflows::support::error::describe_failure;
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::tasks::Tasks;

pub(super) fn router() -> Router<Jobs> {
    Router::new()
        .route("/papers.js", get(async || script(include_str!("papers.js"))))
        .route("/{language}/papers", get(show).post(submit).layer(DefaultBodyLimit::max(UPLOAD_BYTES_MAX)))
        .route("/{language}/papers/{index}", get(show_again))
}

/// Serves `GET /{language}/papers`, which asks for the ledger, and for a station or a table.
async fn show(PageLanguage(language): PageLanguage) -> Response {
    render(language, &FormData::default(), None)
}

/// Serves `GET /{language}/papers/{index}`, which shows the form that a report was made from.
async fn show_again(
    State(jobs): State<Jobs>,
    PageLanguage(language): PageLanguage,
    Path((_, index)): Path<(String, usize)>,
) -> Response {
    let job = jobs.lock().unwrap_or_else(PoisonError::into_inner).get(index).cloned();
    render_unchanged(language, job.and_then(|job| job.form.get().cloned()).unwrap_or_default()).await
}

/// Serves `POST /{language}/papers`. A station's number leads to its fields, and figures or a table to the report.
async fn submit(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    if form.has("translate") {
        return render_unchanged(language, form).await;
    }
    let has_ledger = form.read_required("ledger", language).is_some();
    let Some(digest) = form.read_required("digest", language).filter(|_| has_ledger) else {
        return render(language, &form, None);
    };
    let papers = if let Some(table) = form.file("table") {
        // The browser's names for the files are not kept, so the report identifies them by their digests.
        let name = if table.starts_with(b"PK") { "papers.xlsx" } else { "papers.csv" };
        GivenPapers::Table(NamedFile { name: name.to_owned(), bytes: table.to_vec() })
    } else {
        let Some(fields) = read_fields(&mut form, language).await else { return render(language, &form, None) };
        let Some(paper) = read_paper(&fields, &mut form, language) else {
            return render(language, &form, Some(&fields));
        };
        GivenPapers::Typed(paper)
    };
    let to_picture = |(bytes, number): (&[u8], u32)| NamedFile {
        name: format!("picture-{number}.{}", MediaType::from_start(bytes).extension()),
        bytes: bytes.to_vec(),
    };
    let pictures = form.files("pictures").into_iter().zip(1..).map(to_picture).collect();
    let ledger = read_ledger(&form);
    let report =
        move || run_check("protocols", ledger, &digest, language, |tasks| tasks.report_on_papers(papers, pictures));
    let job = Job::spawn(JobKind::Papers, report);
    job.form.get_or_init(|| form);
    add_job(&jobs, language, job)
}

/// Shows a form again at the step that it had reached.
async fn render_unchanged(language: Language, mut form: FormData) -> Response {
    let fields = if form.has("unit") { read_fields(&mut form, language).await } else { None };
    render(language, &form, fields.as_ref())
}

fn read_ledger(form: &FormData) -> String {
    // "Copy as path" in Windows Explorer adds quotes.
    form.text("ledger").trim_matches('"').to_owned()
}

/// Reads the fields of the form's station from its ledger. Rejects the form if that fails.
async fn read_fields(form: &mut FormData, language: Language) -> Option<PaperForm> {
    let station = form.read_required("station", language)?;
    let ledger = read_ledger(form);
    let digest = form.text("digest").to_owned();
    let read = move || {
        let outcome = Outcome::collect(language, None, |session| {
            Tasks::new(Some((ledger, find_election(&digest)?)), "", session).read_paper_form(&station)
        });
        outcome.result.map_err(|failure| describe_failure(&failure, language))
    };
    let fields = tokio::task::spawn_blocking(read).await.unwrap_or_else(|error| Err(error.to_string()));
    fields.map_err(|error| form.reject("", error)).ok()
}

/// Returns the typed paper. Returns `None` if its fields have not been shown yet, or if the form is rejected.
fn read_paper(fields: &PaperForm, form: &mut FormData, language: Language) -> Option<TypedProtocol> {
    let unit = form.text("unit").parse().ok().filter(|unit| fields.units.contains(unit))?;
    let mut read = |name: String| if form.text(&name).is_empty() { None } else { form.number(&name, language) };
    let figures: Vec<Option<u32>> = (0..fields.labels.len()).map(|index| read(format!("figure-{index}"))).collect();
    if !form.has_errors() && figures.iter().all(Option::is_none) {
        form.reject("", language.say("Type at least one figure from the paper."));
    }
    (!form.has_errors()).then(|| fields.fill(unit, &figures))
}

fn render(language: Language, form: &FormData, paper: Option<&PaperForm>) -> Response {
    let title = language.say("Test a paper protocol");
    let mut pictures =
        FormField::file("pictures", language.say("Photographs or scans of the paper (optional)")).multiple();
    if form.file("pictures").is_some() {
        pictures = pictures.hint(language.say("Choose them again: a browser does not keep the files of a form."));
    }
    let main = html! {
        h1 { (title) }
        (form.render_errors(language))
        form method="post" action=(url(language, "/papers")) enctype="multipart/form-data" {
            @if let Some(paper) = paper {
                h2 { (paper.title) }
                @for name in ["ledger", "digest", "station"] { input type="hidden" name=(name) value=(form.text(name)); }
                @if let [only] = paper.units[..] { input type="hidden" name="unit" value=(only); } @else {
                    @let units = paper.units.iter().map(|unit| (unit.to_string(), unit.to_string())).collect();
                    (FormField::select("unit", language.say("Unit"), units).state(form))
                }
                p { (language.say("Type the figures from the paper. Leave a field empty if its figure is illegible.")) }
                @for (index, label) in paper.labels.iter().enumerate() {
                    (FormField::number(&format!("figure-{index}"), label).state(form))
                }
                (pictures)
                button #report { (language.say("Make the report")) }
            } @else {
                (FormField::text("ledger", language.say("The address of the results site, or the folder of a copy")).state(form))
                (FormField::text("digest", language.say("Genesis digest")).state(form))
                (FormField::text("station", language.say("Number of the polling station")).state(form))
                details open[form.file("table").is_some()] {
                    summary { (language.say("Several papers")) }
                    (FormField::file("table", language.say("A table with one row for each paper, with the columns that were published")))
                    (pictures)
                }
                button #continue { (language.say("Continue")) }
            }
        }
        script src="/papers.js" {}
    };
    layout(language, "/papers", title).render(&main)
}
