//! Publishes the commission's export on a ledger of protocols: choose a file, review what it would file, and sign.
//!
//! The records have one signer and come in thousands, so they bypass the queue. The key stays unlocked until the import
//! ends. If the console stops before that, importing the same file again finishes the job.

use super::Routes;
use super::page::Page;
use super::queue::unlock;
use axum::response::Response;
use axum::routing::{get, post};
use maud::{Html, html};
use std::path::PathBuf;
use std::sync::Arc;
use tamga_device::DeviceClient;
use tamga_import::page::{TableField, name_fields, render_reading};
use tamga_keys::Key;
use tamga_labels::correction_reason;
use tamga_ledger::kinds::Basis;
use tamga_message::Message;
use tamga_platform::entropy::random_bytes;
use tamga_web::{FormData, FormField, error_notice, notice, redirect};
use tamga_words::{Language, say};
use tamga_workflows::WorkflowError;
use tamga_workflows::filing::{DraftChecker, FilingSession, LedgerAccess};
use tamga_workflows::import::{Completeness, ImportReport, ImportRequest, plan_import};
use tamga_workflows::table::{MAPPING_FILE, Mapping, TableInput};
use tokio::runtime::Handle;

/// The codes of the reasons that a correction can have.
const REASONS: [u32; 6] = [1, 2, 3, 4, 5, 7];
/// How long an import may make no progress before the page says that it is waiting.
const STALLED_AFTER_S: u64 = 10;

static TABLE: TableField = TableField::new("table");
static MAPPING: TableField = TableField::new("mapping");

/// The console's latest import.
#[derive(Default)]
pub(in crate::console) struct ImportState {
    /// The table that waits for a signature. Its token ties the signature to the review that the user saw.
    reviewed: Option<(String, ImportRequest)>,
    /// The number of records that a running import has filed, and their total.
    progress: Option<(u64, u64)>,
    progressed_at: Option<std::time::Instant>,
    outcome: Option<Result<ImportReport, Message>>,
}

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/import", get(show).post(review)).route("/{language}/import/sign", post(sign))
}

pub(super) fn is_offered(page: &Page) -> bool {
    page.is_central() && page.definition().is_protocols_only()
}

fn session_folder(page: &Page) -> PathBuf {
    page.console.plan.folder.join("imports")
}

async fn show(page: Page) -> Response {
    render_form(&page, &FormData::default())
}

async fn review(page: Page, mut form: FormData) -> Response {
    let work = move |page: &Page| {
        let saved = session_folder(page).join(MAPPING_FILE);
        let table = TABLE.read(&mut form, &*page.console.plan.disk, &saved, page.language);
        let Some((table, basis)) = table.zip(read_basis(&mut form, page.language)) else {
            return render_form(page, &form);
        };
        match read_request(table, &mut form, basis) {
            Ok(request) => render_review(page, request, form),
            Err(error) => reject(page, form, page.language.translate_error(&error)),
        }
    };
    page.blocking(work).await
}

fn reject(page: &Page, mut form: FormData, error: impl Into<String>) -> Response {
    form.reject("", error);
    render_form(page, &form)
}

fn read_basis(form: &mut FormData, language: Language) -> Option<Basis> {
    let choices = [("scanner".to_owned(), Basis::Machine), ("hand".to_owned(), Basis::Hand)];
    let basis = super::fields::read_choice(form, "count", choices, language)?;
    if form.has("complete") && (basis != Basis::Hand || form.has("remote")) {
        form.reject("complete", language.say("Only the stations' hand counts can complete the list."));
    }
    (!form.has_errors()).then_some(basis)
}

fn read_request(mut table: TableInput, form: &mut FormData, basis: Basis) -> Result<ImportRequest, WorkflowError> {
    if let Some(file) = MAPPING.read_file(form) {
        table.mapping = Mapping::from_bytes(&file.bytes)?;
        table.mapping.name_encoding(TABLE.find_encoding(form));
    }
    table.mapping.empty_is_zero |= form.has("empty-is-zero");
    table.mapping.no_invalid |= form.has("no-invalid");
    let list = |name: &str| form.text(name).split(',').map(str::trim).filter(|item| !item.is_empty());
    table.accepted_rows = list("accept-rows").map(str::parse).collect::<Result<_, _>>()?;
    Ok(ImportRequest {
        table,
        basis,
        is_remote: form.has("remote"),
        reason: form.text("reason").parse().ok().filter(|code| REASONS.contains(code)),
        confirms_zeros: form.has("confirm-zeros"),
        recounted: list("recounted").map(str::to_owned).collect(),
        added: list("add-stations").map(str::to_owned).collect(),
        closed: list("close-stations").map(str::to_owned).collect(),
        completeness: Completeness::from_answers(form.has("complete"), form.has("partial")),
    })
}

/// Shows what a table would file, and keeps it for the signature.
fn render_review(page: &Page, request: ImportRequest, mut form: FormData) -> Response {
    let language = page.language;
    let entropy = &page.console.plan.entropy;
    let Some(author) = page.console.local_keys().author(page.state()) else {
        return reject(page, form, language.say("This computer has no key that can sign. Create a daily key first."));
    };
    let checker = DraftChecker::new(page.state(), author, page.now_ms, Arc::clone(entropy));
    let checker = checker.and_then(|checker| checker.with_folder(&*page.console.plan.disk, &session_folder(page)));
    let (has_records, report) = match checker.and_then(|checker| plan_import(&request, &checker)) {
        Ok(plan) => (plan.has_changes(), plan.report),
        Err(error) => {
            let error = name_fields(&language.translate_error(&error), &list_fields(language), language);
            TABLE.reject(&mut form, &request.table, &error, language);
            return render_form(page, &form);
        }
    };
    let token = hex::encode(random_bytes::<16>(&**entropy));
    let waiting = page
        .console
        .queue
        .lock()
        .distinct_items(|item| item.is_open(page.state()) && item.author() == Some(author.id()));
    let main = html! {
        (form.render_errors(language))
        p { strong { (name_basis(request.basis, language)) } }
        (render_report(&report, language))
        @if let Some(reason) = request.reason.filter(|_| !report.corrected.is_empty()) {
            p { (language.say("Reason for corrections")) ": " (correction_reason(reason, language)) }
        }
        @if has_records {
            @if !waiting.is_empty() {
                (error_notice(language.say("Other records by this key wait for signatures. After a large import, they \
                    have to be drafted again.")))
            }
            form method="post" action=(page.url("/import/sign")) {
                input type="hidden" name="review" value=(token);
                (FormField::password("passphrase", language.say("Passphrase")).state(&form))
                button #publish { (language.say("Sign and publish")) }
            }
        }
        @if form.has("count") {
            details #correct { summary { (language.say("Correct the columns")) } (render_upload(page, &form)) }
        }
        p { a href=(page.url("/import")) { (language.say("Choose another file")) } }
    };
    page.console.import.lock().reviewed = Some((token, request));
    page.render("/import", language.say("Publish protocols"), &main)
}

async fn sign(page: Page, mut form: FormData) -> Response {
    let language = page.language;
    let runtime = Handle::current();
    let client = match page.console.node_client() {
        Ok(client) => client,
        Err(error) => return reject(&page, form, language.translate_error(&error)),
    };
    let work = move |page: &Page| {
        let reviewed = page.console.import.lock().reviewed.take_if(|(token, _)| token == form.text("review"));
        let keys = page.console.local_keys();
        let file = keys.iter().find(|file| Some(file.public_key()) == page.author());
        let Some(((_, request), file)) = reviewed.zip(file) else {
            return reject(page, form, language.say("This review has been signed or replaced. Choose the file again."));
        };
        let Some(key) = unlock(page, file, "passphrase", &mut form) else { return render_review(page, request, form) };
        if page.console.import.lock().progress.replace((0, 0)).is_some() {
            return reject(page, form, language.say("Another import is still running."));
        }
        runtime.clone().spawn(page.clone().blocking(move |page| {
            let outcome = publish(page, &request, &key, client, runtime).map_err(WorkflowError::into_message);
            let mut state = page.console.import.lock();
            state.outcome = Some(outcome);
            state.progress = None;
        }));
        redirect(language, "/import")
    };
    page.blocking(work).await
}

fn publish(
    page: &Page,
    request: &ImportRequest,
    key: &Key,
    client: DeviceClient,
    runtime: Handle,
) -> Result<ImportReport, WorkflowError> {
    let plan = &page.console.plan;
    let access = LedgerAccess {
        source: &*plan.source,
        client,
        runtime,
        disk: Arc::clone(&plan.disk),
        clock: Arc::clone(&plan.clock),
        entropy: Arc::clone(&plan.entropy),
    };
    let mut session = FilingSession::open(access, &session_folder(page), &|_, _| ())?;
    session.wait_out_outages();
    let import = plan_import(request, &session.checker(key.signer().public_key())?)?;
    import.file(&mut session, key.signer(), &|done, total| {
        let mut state = page.console.import.lock();
        state.progress = Some((done, total));
        state.progressed_at = Some(std::time::Instant::now());
    })
}

const fn name_basis(basis: Basis, language: Language) -> &'static str {
    match basis {
        Basis::Machine => language.say("Scanner counts, which are preliminary"),
        Basis::Hand => language.say("Hand counts, which decide the election"),
    }
}

fn render_report(report: &ImportReport, language: Language) -> Html {
    let lines = report.describe_rows(language);
    let summary = report.summarise(language);
    html! {
        @if report.is_complete() { (notice(&summary)) } @else { (error_notice(&summary)) }
        ul { @for line in lines { li { (name_fields(&line, &list_fields(language), language)) } } }
        (render_reading(&report.reading, language))
    }
}

fn render_status(state: &ImportState, language: Language) -> Html {
    match (state.progress, &state.outcome) {
        (Some((_, 0)), _) => notice(language.say("Comparing the table with the ledger.")),
        (Some(_), _) if state.progressed_at.is_some_and(|at| at.elapsed().as_secs() >= STALLED_AFTER_S) => {
            error_notice(language.say(
                "Waiting for the nodes, which are not publishing at the moment. The import continues by itself, and \
                 its outcome will appear here.",
            ))
        }
        (Some((done, total)), _) => notice(&say!(language, "Publishing: {done} of {total}.", done, total)),
        (None, Some(Ok(report))) => render_report(report, language),
        (None, Some(Err(error))) => error_notice(&language.translate_error(error)),
        (None, None) => html! {},
    }
}

fn render_form(page: &Page, form: &FormData) -> Response {
    if !is_offered(page) {
        return page.not_found();
    }
    let language = page.language;
    let status = render_status(&page.console.import.lock(), language);
    let main = html! {
        (form.render_errors(language))
        div #import data-live=(page.url("/import")) {
            (status)
            @if !page.state().has_complete_lists() {
                p #list-open { (language.say("The list of stations is not recorded as complete, so nobody wins yet.")) }
            }
        }
        p { (language.say("Upload the whole export as often as you like. Only new and changed rows are filed.")) }
        (render_upload(page, form))
    };
    page.render("/import", language.say("Publish protocols"), &main)
}

fn render_upload(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    let counts = [("scanner", Basis::Machine), ("hand", Basis::Hand)];
    let counts = counts.map(|(value, basis)| (value.to_owned(), name_basis(basis, language).to_owned()));
    let mut reasons = vec![("0".to_owned(), language.say("none: only list the changed rows").to_owned())];
    let complete = language.say("No station is missing from the list, and none will be added");
    reasons.extend(REASONS.map(|code| (code.to_string(), correction_reason(code, language).to_owned())));
    html! {
        form method="post" action=(page.url("/import")) enctype="multipart/form-data" {
            (TABLE.render(FormField::file("table", language.say("Table of results")).state(form), form, language))
            (FormField::radios("count", language.say("The table holds"), counts.to_vec()).state(form))
            @if page.definition().has_remote_votes() {
                (FormField::checkbox("remote", language.say("Each row is a constituency's remote total")).state(form))
            }
            (FormField::select("reason", language.say("Reason for corrections"), reasons).state(form))
            (FormField::checkbox("complete", complete).state(form))
            details open[form.has_errors()] {
                summary { (language.say("How to read the table")) }
                (render_options(form, language))
            }
            button #review { (language.say("Review before signing")) }
        }
    }
}

/// Lists the labels of the fields that messages ask for, each after the name that it has as a command's option.
const fn list_fields(language: Language) -> [(&'static str, &'static str); 9] {
    [
        ("--reason", language.say("Reason for corrections")),
        ("--complete", language.say("No station is missing from the list, and none will be added")),
        ("--accept-rows", language.say("Rows to file although the table puts them in doubt")),
        ("--add-stations", language.say("Added stations")),
        ("--close-stations", language.say("Stations without a row that did not open")),
        ("--partial", language.say("The table is only a part")),
        ("--confirm-zeros", language.say("A row of zeros means that nobody voted")),
        ("--empty-is-zero", language.say("An empty cell means zero")),
        ("--no-invalid", language.say("The table has no invalid ballots")),
    ]
}

/// Renders the rarely needed fields.
fn render_options(form: &FormData, language: Language) -> Html {
    let mapping = FormField::file("mapping", language.say("The election's columns.toml")).state(form);
    let [_, _, lists @ .., partial, zeros, empty, invalid] =
        list_fields(language).map(|(option, label)| (&option[2..], label));
    let flags = [partial, zeros, empty, invalid];
    html! {
        (MAPPING.render_file(mapping, form, language))
        (FormField::text("recounted", language.say("Stations whose ordered recount changed nothing")).state(form))
        @for (name, label) in lists { (FormField::text(name, label).state(form)) }
        @for (name, label) in flags { (FormField::checkbox(name, label).state(form)) }
    }
}
