//! The page on which a court's clerk tests a typed paper protocol, or a table of several, against a ledger.

use super::job::{Job, JobKind, find_election, run_check};
use super::pages::{Jobs, UPLOAD_BYTES_MAX, add_job, layout};
use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::extract::State;
use axum::response::Response;
use axum::routing::get;
use maud::html;
use tamga_ledger::documents::MediaType;
use tamga_web::{FormData, FormField, PageLanguage, url};
use tamga_words::Language;
use tamga_workflows::papers::{NamedFile, PaperForm};
use tamga_workflows::support::error::describe_failure;
use tamga_workflows::support::outcome::Outcome;
use tamga_workflows::tasks::Tasks;

pub(super) fn router() -> Router<Jobs> {
    Router::new().route("/{language}/papers", get(show).post(submit).layer(DefaultBodyLimit::max(UPLOAD_BYTES_MAX)))
}

/// Serves `GET /{language}/papers`, which asks for the ledger, and for a station or a table.
async fn show(PageLanguage(language): PageLanguage) -> Response {
    render(language, &FormData::default(), None)
}

/// Serves `POST /{language}/papers`. A station's number leads to its fields, and figures or a table to the report.
async fn submit(State(jobs): State<Jobs>, PageLanguage(language): PageLanguage, mut form: FormData) -> Response {
    let ledger = form.read_required("ledger", language).map(|ledger| ledger.trim_matches('"').to_owned());
    let digest = form.read_required("digest", language);
    let Some((ledger, digest)) = ledger.zip(digest) else { return render(language, &form, None) };
    let table = match form.file("table") {
        Some(table) => table.to_vec(),
        None => {
            let Some(station) = form.read_required("station", language) else { return render(language, &form, None) };
            let paper = match read_form(ledger.clone(), digest.clone(), station, language).await {
                Ok(paper) => paper,
                Err(error) => {
                    form.reject("", error);
                    return render(language, &form, None);
                }
            };
            let Some(table) = write_typed_table(&paper, &mut form, language) else {
                return render(language, &form, Some(&paper));
            };
            table
        }
    };
    // The browser's names for the files are not kept, so the report identifies them by their digests.
    let name = if table.starts_with(b"PK") { "papers.xlsx" } else { "papers.csv" };
    let table = NamedFile { name: name.to_owned(), bytes: table };
    let to_picture = |(bytes, number): (&[u8], u32)| NamedFile {
        name: format!("picture-{number}.{}", MediaType::from_start(bytes).extension()),
        bytes: bytes.to_vec(),
    };
    let pictures = form.files("pictures").into_iter().zip(1..).map(to_picture).collect();
    let report =
        move || run_check("protocols", ledger, &digest, language, |tasks| tasks.report_on_papers(table, pictures));
    add_job(&jobs, language, Job::spawn(JobKind::Papers, report))
}

async fn read_form(ledger: String, digest: String, station: String, language: Language) -> Result<PaperForm, String> {
    let read = move || {
        let outcome = Outcome::collect(language, None, |session| {
            Tasks::new(Some((ledger, find_election(&digest)?)), "", session).read_paper_form(&station)
        });
        outcome.result.map_err(|failure| describe_failure(&failure, language))
    };
    tokio::task::spawn_blocking(read).await.map_err(|error| error.to_string())?
}

/// Returns the typed figures as a table. Returns `None` if they have not been typed yet, or one is rejected.
fn write_typed_table(paper: &PaperForm, form: &mut FormData, language: Language) -> Option<Vec<u8>> {
    let unit = form.text("unit").parse().ok().filter(|unit| paper.units.contains(unit))?;
    let mut read = |name: String| if form.text(&name).is_empty() { None } else { form.number(&name, language) };
    let figures: Vec<Option<u32>> = (0..paper.labels.len()).map(|index| read(format!("figure-{index}"))).collect();
    if form.has_errors() {
        return None;
    }
    paper.write_table(unit, &figures).map_err(|failure| form.reject("", describe_failure(&failure, language))).ok()
}

fn render(language: Language, form: &FormData, paper: Option<&PaperForm>) -> Response {
    let title = language.say("Test a paper protocol");
    let pictures = FormField::file("pictures", language.say("Photographs or scans of the paper (optional)")).multiple();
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
    };
    layout(language, "/papers", title).render(&main)
}
