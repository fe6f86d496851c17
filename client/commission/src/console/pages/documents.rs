//! The documents behind acts and cases. The ledger holds only their digests, so the console keeps a copy of each.

use super::page::Page;
use super::{Routes, download};
use axum::extract::Path;
use axum::response::Response;
use axum::routing::get;
use maud::{Markup, html};
use std::path::PathBuf;
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Open;
use tamga_station::pages::kit::{FormData, FormField};

pub(super) fn routes() -> Routes {
    Routes::new().route("/{language}/documents/{digest}", get(show))
}

fn folder(page: &Page) -> PathBuf {
    page.console.plan.folder.join("documents")
}

pub(super) fn render_fields(page: &Page, form: &FormData) -> Markup {
    let language = page.language;
    let hint = language.say("Only its digest is published. This computer keeps the document.");
    html! {
        (FormField::file("document", language.say("Document")).hint(hint).state(form))
        (FormField::textarea("text", language.say("Or type the document's text")).state(form))
    }
}

/// Stores the document submitted with the form, and returns its digest. Call this after validating the other fields: it
/// stores nothing if the form has errors.
pub(super) fn store(page: &Page, form: &mut FormData) -> Option<Digest> {
    let language = page.language;
    let bytes = match (form.file("document"), form.text("text")) {
        (Some(file), "") if !file.is_empty() => file,
        (None, text) if !text.is_empty() => text.as_bytes(),
        _ => {
            form.reject("text", language.say("Either attach the document or type its text."));
            return None;
        }
    };
    if form.has_errors() {
        return None;
    }
    let digest = Digest(*blake3::hash(bytes).as_bytes());
    let disk = &page.console.plan.disk;
    let folder = folder(page);
    let stored = disk.create_dir_all(&folder).and_then(|()| disk.replace(&folder.join(digest.to_string()), bytes));
    stored.map_err(|error| form.reject("", language.translate_error(&error))).ok().map(|()| digest)
}

/// Shows a document's digest, with a link if this console has the document.
pub(super) fn render_link(page: &Page, digest: &Digest) -> Markup {
    let is_stored = page.console.plan.disk.open(&folder(page).join(digest.to_string()), Open::Read).is_ok();
    html! {
        @if is_stored { a href=(page.url(&format!("/documents/{digest}"))) { (page.language.say("Download")) } br; }
        code { (digest) }
    }
}

async fn show(page: Page, Path((_, digest)): Path<(String, String)>) -> Response {
    let read = move |page: &Page| {
        let digest: Digest = digest.parse().ok()?;
        let path = folder(page).join(digest.to_string());
        let bytes = page.console.plan.disk.read(&path, super::REQUEST_BYTES_MAX as u64).ok()?;
        let extension = match std::str::from_utf8(&bytes) {
            _ if bytes.starts_with(b"%PDF") => ".pdf",
            Ok(_) => ".txt",
            Err(_) => "",
        };
        Some(download(&format!("document-{:.8}{extension}", digest.to_string()), bytes))
    };
    page.blocking(move |page| read(page).unwrap_or_else(|| page.not_found())).await
}
