//! The page on which a member attaches a scan or photograph of the signed paper protocol.

use super::PageState;
use super::kit::{FormData, FormField, PageLanguage, error_notice, notice, redirect, script, url};
use super::layout::render_page;
use axum::Router;
use axum::extract::{DefaultBodyLimit, State};
use axum::response::Response;
use axum::routing::get;
use maud::{Markup, html};
use std::sync::Arc;
use tamga_ledger::documents::{DOCUMENT_BYTES_MAX, Document, NewPage, PageRole, Secrecy, UnitSecrecy};
use tamga_ledger::ids::RecordId;
use tamga_words::{Language, say};

const PATH: &str = "/finish/scan";

pub(super) fn routes() -> Router<Arc<PageState>> {
    let page = get(show).post(attach).layer(DefaultBodyLimit::max(2 * DOCUMENT_BYTES_MAX));
    Router::new()
        .route("/{language}/finish/scan", page)
        .route("/scan.js", get(|| async { script(include_str!("scan.js")) }))
}

/// Renders the checklist's request for a scan. It does not keep the computer on, since a station may have no camera.
pub(super) fn render_request(site: &PageState, language: Language) -> Markup {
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
                    @let reason = language.translate_error(language.localize(reason));
                    (error_notice(&say!(language, "The scan was rejected: {reason}", reason)))
                },
                None if scan.is_stored => (notice(language.say("The scan has been published."))),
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
        script src="/scan.js" defer {}
    };
    render_page(site, language, PATH, &main)
}

fn render_form(site: &PageState, secrecy: UnitSecrecy, form: &FormData, language: Language) -> Markup {
    let protocol = site.desk().counting().signed_count().and_then(|count| count.record());
    html! {
        form #scan method="post" action=(url(language, PATH)) enctype="multipart/form-data" autocomplete="off" {
            input type="hidden" name="protocol" value=[protocol];
            p {
                (language.say("Scan or photograph every sheet, with its signatures and stamp. The images will be \
                     public, so they must show no people, voter lists or audit code. Location data is removed."))
            }
            (FormField::file("pages", language.say("The protocol (JPEG, PNG or PDF)")).multiple().state(form))
            @if site.desk().has_scanner() {
                (FormField::file("report", language.say("The scanner's report, if you have it")).multiple().state(form))
            }
            div.previews #previews data-label=(language.say("Preview")) {}
            @if secrecy.hides_remote_counts {
                (FormField::checkbox("own-sheet", language.say("These images show no votes for other constituencies"))
                    .hint(language.say("Those votes are secret. This computer's printout leaves them out, but a \
                         handwritten protocol or a scanner's report may show them."))
                    .state(form))
            }
            (FormField::select("member", language.say("Member who confirms the scan"), site.member_options()).state(form))
            (FormField::password("passphrase", language.say("That member's passphrase")).state(form))
            button { (language.say("Attach the scan")) }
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
    let document = Document::from_pages(&pages).map_err(|error| language.translate_error(&error))?;
    let allowed = document.pages().iter().try_for_each(|page| Secrecy::Unit(secrecy).check(page));
    allowed.map_err(|why| language.translate_error(&why))?;
    Ok(document)
}

fn file(site: &PageState, form: &mut FormData, language: Language) -> Option<()> {
    let desk = site.desk();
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
    match file(&site, &mut form, language) {
        Some(()) => redirect(language, PATH),
        None => render(&site, &form, language),
    }
}
