//! The page on which a member attaches a scan or photograph of the signed paper protocol.

use super::PageState;
use super::layout::render_page;
use axum::Router;
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use maud::{Html, html};
use std::collections::BTreeMap;
use std::sync::Arc;
use tamga_ledger::documents::{Document, FILE_BYTES_MAX, NewPage, PageRole, Secrecy, UnitSecrecy};
use tamga_ledger::ids::RecordId;
use tamga_pictures::{SOURCE_BYTES_MAX, prepare_document, prepare_pages, script_texts};
use tamga_web::{FormData, FormField, PageLanguage, error_notice, notice, redirect, script, url};
use tamga_words::{Language, say};
use tokio::task::spawn_blocking;

const PATH: &str = "/finish/scan";

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new()
        .route("/{language}/finish/scan", get(show).post(attach))
        .route("/{language}/finish/scan/pages", post(preview))
        .layer(DefaultBodyLimit::max(SOURCE_BYTES_MAX))
        .route("/pictures.js", get(|| async { script(tamga_pictures::SCRIPT) }))
        .route("/scan.js", get(|| async { script(include_str!("scan.js")) }))
}

/// Responds with the pages that would be published for a file, each after its length in four bytes.
async fn preview(PageLanguage(language): PageLanguage, file: Bytes) -> Response {
    let frame = |page: &Vec<u8>| [&(page.len() as u32).to_be_bytes()[..], page.as_slice()].concat();
    match spawn_blocking(move || prepare_pages(&file)).await {
        Ok(Ok(pages)) => pages.iter().map(frame).collect::<Vec<_>>().concat().into_response(),
        Ok(Err(error)) => (StatusCode::UNPROCESSABLE_ENTITY, language.translate_error(&error)).into_response(),
        Err(_) => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
    }
}

/// Renders the checklist's request for a scan. It does not keep the computer on, since a station may have no camera.
pub(super) fn render_request(site: &PageState, language: Language) -> Html {
    html! {
        @if site.desk().delivery().needs_scan() {
            li.todo #scan-needed {
                strong { a href=(url(language, PATH)) { (language.say("Attach a scan of the signed protocol")) } }
                br;
                (language.say("This also works without a connection. If you have no scanner or camera, tell the \
                     commission."))
            }
        }
    }
}

async fn show(State(site): State<Arc<PageState>>, PageLanguage(language): PageLanguage) -> Response {
    render(&site, &FormData::default(), language)
}

fn render(site: &PageState, form: &FormData, language: Language) -> Response {
    let desk = site.desk();
    let main = html! {
        h1 { (language.say("Scan of the signed protocol")) }
        (form.render_errors(language))
        @if let Some(scan) = desk.delivery().current_scan() {
            @match &scan.record.rejection {
                Some(reason) => {
                    @let reason = language.translate_error(language.say(reason));
                    (error_notice(&say!(language, "The scan was rejected: {reason}", reason)))
                },
                None if scan.is_stored => {
                    (notice(language.say("The scan has been published.")))
                    form method="post" action=(url(language, PATH)) {
                        button.quiet #resend name="resend" value="yes" { (language.say("Send the scan again")) }
                    }
                },
                None => (notice(language.say("The scan is saved. It will be sent automatically after the protocol."))),
            }
        }
        @match desk.delivery().scan_secrecy(true) {
            None => p { a href=(url(language, "/protocol")) { (language.say("Type in and sign the protocol")) } },
            Some(secrecy) if secrecy.hides_own_counts => p {
                (language.say("No scan is needed. There are so few ballots here that the protocol's votes stay secret."))
            },
            Some(secrecy) if desk.delivery().needs_scan() || form.has_errors() => (render_form(site, secrecy, form, language)),
            Some(secrecy) => details {
                summary { (language.say("Attach a better scan")) }
                (render_form(site, secrecy, form, language))
            },
        }
        a.button.quiet href=(url(language, "/finish")) { (language.say("End of the day")) }
        script src="/pictures.js" defer {}
        script src="/scan.js" defer {}
    };
    render_page(site, language, PATH, &main)
}

fn render_form(site: &PageState, secrecy: UnitSecrecy, form: &FormData, language: Language) -> Html {
    let protocol = site.desk().counting().signed_count().and_then(|count| count.record());
    let mut texts = BTreeMap::from(script_texts(language));
    texts.insert("preview", language.say("Preview").to_owned());
    texts.insert("open", language.say("Open the PDF file, and check every page").to_owned());
    texts.insert("busy", language.say("Checking: please wait").to_owned());
    html! {
        form #scan method="post" action=(url(language, PATH)) enctype="multipart/form-data" autocomplete="off" {
            input type="hidden" name="protocol" value=[protocol];
            p {
                (language.say("Scan or photograph every sheet, with its signatures and stamp. The images will be \
                     public, so they must show no people, voter lists or audit code. Location data is removed."))
            }
            (FormField::file("pages", language.say("The protocol (JPEG, PNG, TIFF or PDF)")).multiple().state(form))
            @if site.desk().has_scanner() {
                (FormField::file("report", language.say("The scanner's report, if you have it")).multiple().state(form))
            }
            div.previews #previews data-texts=(serde_json::json!(texts).to_string()) data-bytes-max=(FILE_BYTES_MAX) {}
            p #scan-status role="status" {}
            @if secrecy.hides_remote_counts {
                (FormField::checkbox("own-sheet", language.say("These images show no votes for other constituencies"))
                    .hint(language.say("Those votes are secret. This computer's printout leaves them out, but a \
                         handwritten protocol or a scanner's report may show them."))
                    .state(form))
            }
            (FormField::select("member", language.say("Member who confirms the scan"), site.member_options()).state(form))
            (FormField::password("passphrase", language.say("That member's passphrase")).state(form))
            button #attach { (language.say("Attach the scan")) }
        }
    }
}

/// Builds the document from the uploaded pages. Fails if one of them could never be published.
fn read_document(form: &FormData, secrecy: UnitSecrecy, language: Language) -> Result<Document, String> {
    let is_own_sheet = form.has("own-sheet");
    let read = |field, role| form.files(field).into_iter().map(move |bytes| NewPage { role, is_own_sheet, bytes });
    let pages: Vec<_> = read("pages", PageRole::Main).chain(read("report", PageRole::ScannerReport)).collect();
    if form.file("pages").is_none() {
        return Err(language.say("Choose a file.").to_owned());
    }
    let document = prepare_document(&pages).map_err(|error| language.translate_error(&error))?;
    let allowed = document.pages().iter().try_for_each(|page| Secrecy::Unit(secrecy).check(page));
    allowed.map_err(|why| language.translate_error(&why))?;
    Ok(document)
}

fn file(site: &PageState, form: &mut FormData, language: Language) -> Option<()> {
    let desk = site.desk();
    if form.has("resend") {
        return desk.delivery().resend_scan().map_err(|error| form.reject("", language.translate_error(&error))).ok();
    }
    let signed = desk.counting().signed_count().and_then(|count| count.record());
    let protocol = form.text("protocol").parse::<RecordId>().ok().filter(|shown| signed == Some(*shown));
    let Some((protocol, secrecy)) = protocol.zip(desk.delivery().scan_secrecy(true)) else {
        form.reject("", language.say("The protocol has changed since this page was opened. Scan the new one."));
        return None;
    };
    if secrecy.hides_remote_counts && !form.has("own-sheet") {
        form.reject("own-sheet", language.say("Check the images and confirm this. Otherwise do not attach them."));
        return None;
    }
    let document = read_document(form, secrecy, language).map_err(|error| form.reject("pages", error)).ok()?;
    let Some(member) = site.chosen_member(form, "member") else {
        form.reject("", language.say("This member's key is not on this computer."));
        return None;
    };
    let key = site.unlock_one(&member, form, "passphrase", language)?;
    let filed = desk.delivery().file_scan(key.signer(), protocol, &document);
    filed.map_err(|error| form.reject("", language.translate_error(&error))).ok()
}

async fn attach(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> Response {
    let respond = move || match file(&site, &mut form, language) {
        Some(()) => redirect(language, PATH),
        None => render(&site, &form, language),
    };
    spawn_blocking(respond).await.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}
