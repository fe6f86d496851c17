//! The documents behind acts and cases: the fields that attach one, showing it, and checking a copy of it.

use super::super::documents::{
    fetch_public, is_encrypted, open_stored, read_pages, save, save_if_matching, save_opened,
};
use super::super::names;
use super::page::Page;
use super::queue::unlock;
use super::{Routes, download};
use axum::extract::Path;
use axum::http::header;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use maud::{Html, html};
use std::collections::BTreeSet;
use tamga_author::author::Draft;
use tamga_author::parties::encrypt;
use tamga_ledger::documents::{Document, MediaType, Secrecy, named_digest};
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_pictures::{PictureError, prepare_file, rewrite_pdf};
use tamga_web::{FormData, FormField, notice};
use tamga_words::say;

/// Longer texts are offered as a file instead.
const TEXT_SHOWN_BYTES_MAX: usize = 64 << 10;

/// The box with which the user agrees to break a PDF file's signature.
const UNSIGNED_FIELD: &str = "unsigned";
/// Set on a form whose PDF file was refused because it is signed.
const SIGNED_FIELD: &str = "signed-pdf";

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/{language}/documents/{digest}", get(show).post(check_copy))
        .route("/{language}/documents/{digest}/{page}", get(serve_page))
}

/// Renders the fields for a document that will be public.
pub(super) fn render_fields(page: &Page, form: &FormData) -> Html {
    render_fields_with_hint(page, form, page.language.say("A PDF file or a photograph. It will be published."))
}

pub(super) fn render_fields_with_hint(page: &Page, form: &FormData, hint: &str) -> Html {
    let language = page.language;
    html! {
        (FormField::file("document", language.say("Document")).hint(hint).state(form))
        @if form.has(SIGNED_FIELD) || form.has(UNSIGNED_FIELD) {
            (FormField::checkbox(UNSIGNED_FIELD, language.say("Remove them, and break the signature")).state(form))
        }
        (FormField::textarea("text", language.say("Or type the document's text")).state(form))
    }
}

/// Stores the public document submitted with the form, and returns its digest. Call this after validating the other
/// fields: it stores nothing if the form has errors.
pub(super) fn store(page: &Page, form: &mut FormData) -> Option<Digest> {
    let document = read_document(page, form)?;
    let saved = save(&page.console, &document);
    saved.map_err(|error| form.reject("", page.language.translate_error(&error))).ok().map(|()| document.digest())
}

/// Like [`store`], for a document that only `parties` may read.
pub(super) fn store_encrypted(page: &Page, form: &mut FormData, parties: &[PublicKey]) -> Option<Digest> {
    let language = page.language;
    let content = read_document(page, form)?;
    let encrypted = encrypt(&content, parties, &*page.console.plan.entropy);
    let encrypted = encrypted.map_err(|error| form.reject("document", language.translate_error(&error))).ok()?;
    let digest = encrypted.digest();
    let saved = save(&page.console, &encrypted).and_then(|()| save_opened(&page.console, &digest, &content));
    saved.map_err(|error| form.reject("", language.translate_error(&error))).ok().map(|()| digest)
}

fn read_document(page: &Page, form: &mut FormData) -> Option<Document> {
    let language = page.language;
    let (field, document) = match (form.file("document"), form.text("text")) {
        (Some(file), "") if !file.is_empty() => match prepare_file(file) {
            Err(PictureError::Signed) if form.has(UNSIGNED_FIELD) => {
                ("document", rewrite_pdf(file).and_then(|clean| prepare_file(&clean)))
            }
            document => ("document", document),
        },
        (None, text) if !text.is_empty() => ("text", prepare_file(text.as_bytes())),
        _ => {
            form.reject("text", language.say("Either attach the document or type its text."));
            return None;
        }
    };
    if matches!(document, Err(PictureError::Signed)) {
        form.set(SIGNED_FIELD, "1");
    }
    let document = document.map_err(|error| form.reject(field, language.translate_error(&error))).ok();
    document.filter(|_| !form.has_errors())
}

/// Shows a document, or a link to fetch or check it if this console does not have it.
pub(super) fn render_link(page: &Page, digest: &Digest) -> Html {
    let pages = read_pages(&page.console, digest);
    html! {
        (render_pages(page, digest, &pages))
        @if pages.is_empty() && is_encrypted(&page.console, digest) {
            p { a href=(page.url(&format!("/documents/{digest}"))) { (page.language.say("Decrypt the document")) } }
        } @else if pages.is_empty() {
            p.waits { (page.language.say("This computer does not have the document.")) }
            a href=(page.url(&format!("/documents/{digest}"))) { (page.language.say("Fetch it, or check a copy")) }
        }
        code.digest { (digest) }
    }
}

/// Tells the signers of acts and decisions that a document is not encrypted.
pub(super) fn render_publication_notice(page: &Page, drafts: &[Draft]) -> Html {
    let records = drafts.iter().map(Draft::record);
    let public = records.filter(|record| Secrecy::from_accepted(record) == Some(Secrecy::Public));
    let digests: BTreeSet<Digest> = public.filter_map(named_digest).collect();
    let is_readable =
        |digest: &&Digest| !is_encrypted(&page.console, digest) && !read_pages(&page.console, digest).is_empty();
    html! {
        @for digest in digests.iter().filter(is_readable) {
            @let digest = format!("{:.16}…", digest.to_string());
            p.notice { (say!(page.language, "Document {digest} will be published.", digest)) }
        }
    }
}

fn render_pages(page: &Page, digest: &Digest, pages: &[Vec<u8>]) -> Html {
    let language = page.language;
    html! {
        @for (index, bytes) in pages.iter().enumerate() {
            @let url = page.url(&format!("/documents/{digest}/{index}"));
            @let title = say!(language, "Page {number} of the document", number = index + 1);
            @match MediaType::detect(bytes) {
                Some(MediaType::Text) if bytes.len() <= TEXT_SHOWN_BYTES_MAX => {
                    p.document.lines { (String::from_utf8_lossy(bytes).replace("\r\n", "\n").trim_end()) }
                }
                Some(media) if media.is_image() => { a href=(url) { img.document src=(url) alt=(title); } }
                _ => { p { a href=(url) { (language.say("Download")) @if pages.len() > 1 { ": " (title) } } } }
            }
        }
    }
}

async fn show(page: Page, Path((_, digest)): Path<(String, String)>) -> Response {
    let Ok(digest) = digest.parse::<Digest>() else { return page.not_found() };
    let is_absent =
        move |page: &Page| read_pages(&page.console, &digest).is_empty() && !is_encrypted(&page.console, &digest);
    if page.clone().blocking(is_absent).await {
        fetch_public(&page.console, digest).await;
    }
    page.blocking(move |page| render(page, &digest, &FormData::default(), false)).await
}

async fn check_copy(page: Page, Path((_, digest)): Path<(String, String)>, mut form: FormData) -> Response {
    let Ok(digest) = digest.parse::<Digest>() else { return page.not_found() };
    let check = move |page: &Page| {
        let language = page.language;
        if form.has("reader") {
            decrypt(page, &digest, &mut form);
            return render(page, &digest, &form, false);
        }
        match save_if_matching(&page.console, &digest, form.file("copy").unwrap_or_default()) {
            Ok(true) => {}
            Ok(false) => form.reject("copy", language.say("This file is not the document that the record names.")),
            Err(error) => form.reject("", language.translate_error(&error)),
        }
        render(page, &digest, &form, !form.has_errors())
    };
    page.blocking(check).await
}

/// Decrypts a stored document with the key whose passphrase is in the form.
fn decrypt(page: &Page, digest: &Digest, form: &mut FormData) {
    let keys = page.console.local_keys();
    let mut files = keys.iter().enumerate().map(|(index, file)| (format!("passphrase{index}"), file));
    if let Some((name, file)) = files.find(|(name, _)| form.text("reader") == name)
        && let Some(key) = unlock(page, file, &name, form)
        && !open_stored(&page.console, digest, &key)
    {
        form.reject(&name, page.language.say("This key cannot decrypt the document."));
    }
}

fn render_decryption(page: &Page, path: &str, form: &FormData) -> Html {
    let language = page.language;
    let keys = page.console.local_keys();
    html! {
        @for (index, file) in keys.iter().enumerate() {
            @let name = format!("passphrase{index}");
            @let owner = names::signer(page.state(), &file.public_key().id(), language);
            form.sign method="post" action=(page.url(path)) {
                input type="hidden" name="reader" value=(name);
                (FormField::password(&name, &say!(language, "Passphrase for {name}", name = owner)).state(form))
                button { (language.say("Decrypt the document")) }
            }
        }
    }
}

fn render(page: &Page, digest: &Digest, form: &FormData, is_confirmed: bool) -> Response {
    let language = page.language;
    let path = format!("/documents/{digest}");
    let pages = read_pages(&page.console, digest);
    let main = html! {
        (form.render_errors(language))
        @if is_confirmed { (notice(language.say("This file is the document that the record names."))) }
        @if pages.is_empty() && is_encrypted(&page.console, digest) {
            (render_decryption(page, &path, form))
        } @else if pages.is_empty() {
            p.notice.bad { (language.say("No node has sent this document. Ask its author for the file.")) }
        }
        (render_pages(page, digest, &pages))
        code.digest { (digest) }
        form.screen method="post" action=(page.url(&path)) enctype="multipart/form-data" {
            (FormField::file("copy", language.say("A copy of the document")).state(form))
            button.quiet id="check" { (language.say("Check the copy")) }
        }
    };
    page.render(&path, language.say("Document"), &main)
}

/// Serves one page of a document. Only an image is shown in the browser, and anything else is saved as a file.
async fn serve_page(page: Page, Path((_, digest, index)): Path<(String, String, usize)>) -> Response {
    let read = move |page: &Page| {
        let digest: Digest = digest.parse().ok()?;
        let bytes = read_pages(&page.console, &digest).into_iter().nth(index)?;
        Some(match MediaType::detect(&bytes) {
            Some(media) if media.is_image() => ([(header::CONTENT_TYPE, media.mime())], bytes).into_response(),
            media => {
                let extension = media.map_or("bin", MediaType::extension);
                download(&format!("document-{:.8}.{extension}", digest.to_string()), bytes)
            }
        })
    };
    page.blocking(move |page| read(page).unwrap_or_else(|| page.not_found())).await
}
