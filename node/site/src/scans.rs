//! The scans of protocols and the documents of acts, beside the records that name them.
//!
//! An image is only fetched when its section is open and on the screen. Any other file is offered as a download, so no
//! uploaded file is ever rendered as a page of the site.

use crate::lang::SiteFormat as _;
use maud::{Html, html};
use tamga_ledger::documents::{DocumentFilter, FileStatus, ListedDocument, Page, PageRole};
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::summary::paper_code;
use tamga_words::say;

use super::{Scene, printed};
use crate::record_index::Line;

fn list_published(scene: &Scene, filter: DocumentFilter) -> Vec<ListedDocument> {
    let mut documents = scene.site.core.documents(filter);
    documents.retain(|document| document.named.leaf < scene.published.checkpoint.size.get());
    documents
}

/// Returns the scans and photographs of a unit's protocols, newest first.
fn list_scans(scene: &Scene, unit: UnitId) -> Vec<ListedDocument> {
    // A node can only list documents between two batches, so asking during voting would often make the page wait.
    if !may_have_scans(scene, unit) {
        return Vec::new();
    }
    let documents = list_published(scene, DocumentFilter::Station(unit.station)).into_iter().rev();
    let is_scan = |one: &ListedDocument| matches!(one.named.kind, Kind::Protocol | Kind::Countersign);
    documents.filter(|one| is_scan(one) && one.named.scope == Scope::Unit(unit)).collect()
}

/// Returns false if the unit's station has no record of a kind that can name a scan.
fn may_have_scans(scene: &Scene, unit: UnitId) -> bool {
    let lists = scene.site.record_index.now();
    let names_scans = |line: &Line| line.is_kind(Kind::Protocol) || line.is_kind(Kind::Countersign);
    scene.view().unit(unit).is_some_and(|view| view.hand.is_some() || view.machine.is_some())
        || lists.dropped() > 0
        || lists.station(unit.station).iter().any(names_scans)
}

/// Renders the scans of the unit's protocol in force, and then those of its earlier versions. The current ones are open
/// if the unit's accounts differ.
pub(super) fn render_unit(scene: &Scene, unit: UnitId) -> Html {
    let protocols = || scene.view().unit(unit).into_iter().flat_map(|view| [&view.hand, &view.machine]).flatten();
    let is_replaced = |id: RecordId| !protocols().any(|protocol| protocol.id == id.to_string());
    let (earlier, current): (Vec<_>, Vec<_>) =
        list_scans(scene, unit).into_iter().partition(|scan| scan.named.protocol.is_some_and(is_replaced));
    let assessed = scene.supplement.assessed_unit(unit);
    let is_contrary = |scan: &ListedDocument| {
        assessed.is_some_and(|one| one.differing().any(|account| account.leaf == Some(scan.named.leaf)))
    };
    let needs_attention = assessed.is_some_and(|one| one.needs_attention);
    html! {
        @if let Some(protocol) = protocols().next().filter(|_| current.is_empty()) {
            p.aside {
                @if protocol.counts.is_empty() {
                    (scene.say("A scan would reveal secret counts, so none is published."))
                } @else { (scene.say("No scan of this protocol has been filed.")) }
            }
        }
        @for scan in &current {
            (render_document(scene, scan, describe_scan(scene, scan), needs_attention || is_contrary(scan)))
        }
        @for scan in &earlier {
            @let code = scan.named.protocol.map(|id| paper_code(&id)).unwrap_or_default();
            (render_document(scene, scan, &say!(scene, "Scan of the earlier version {code}", code), is_contrary(scan)))
        }
        @if scene.has_roll() { (printed::render_link(scene, Some(unit.station))) }
    }
}

/// Renders the scans of one version of a protocol, with the newest one open. Returns `None` if there are none.
pub(super) fn render_version(scene: &Scene, unit: UnitId, id: &str) -> Option<Html> {
    let mut scans = list_scans(scene, unit);
    scans.retain(|scan| scan.named.protocol.is_some_and(|protocol| protocol.to_string() == id));
    (!scans.is_empty()).then(|| {
        html! {
            div.scans {
                @for (place, scan) in scans.iter().enumerate() {
                    (render_document(scene, scan, describe_scan(scene, scan), place == 0))
                }
            }
        }
    })
}

/// Renders the document that the record at `leaf` names, if any.
pub(super) fn render_record(scene: &Scene, leaf: u64) -> Html {
    html! {
        @for document in list_published(scene, DocumentFilter::Leaf(leaf)) {
            div.scans { (render_document(scene, &document, scene.say("The document that this record names"), true)) }
        }
    }
}

/// Renders the photograph of the copy at `leaf`. `organisation` is the display name of its author, if that is known.
pub(super) fn render_photograph(scene: &Scene, leaf: u64, organisation: Option<&str>) -> Html {
    let Some(document) = list_published(scene, DocumentFilter::Leaf(leaf)).pop() else {
        return html! { p.aside { (scene.say("No photograph of this copy has been filed.")) } };
    };
    let title = match organisation {
        Some(organisation) => say!(scene, "Photograph from {organisation}", organisation),
        None => describe_scan(scene, &document).to_owned(),
    };
    render_document(scene, &document, &title, true)
}

/// Says who filed a scan, because anyone with a key may file one.
fn describe_scan(scene: &Scene, scan: &ListedDocument) -> &'static str {
    let station = scan.named.scope.station().unwrap_or(0);
    if scene.site.record_index.now().is_member(station, scan.named.author) {
        scene.say("Scan of the signed protocol, from the station's commission")
    } else if scan.named.kind == Kind::Protocol && !scene.has_roll() {
        scene.say("Scan published by the commission")
    } else if scan.named.kind == Kind::Protocol {
        scene.say("Scan from which the protocol was transcribed")
    } else {
        scene.say("Photograph from an observer or organisation")
    }
}

fn render_document(scene: &Scene, document: &ListedDocument, title: &str, is_open: bool) -> Html {
    let leaf = document.named.leaf;
    let key = document.named.author.to_string();
    html! {
        details.scan id=(format!("document-{leaf}")) open[is_open] {
            summary { (title) }
            @if document.pages.is_empty() { (render_status(scene, document.status)) }
            @for (number, (page, status)) in (1..).zip(&document.pages) {
                @if matches!(status, FileStatus::Available) { (render_page(scene, page, number)) }
                @else { (render_status(scene, *status)) }
            }
            p.aside {
                (say!(scene, "Filed with key {key}.", key = key.get(..8).unwrap_or_default())) " "
                a href=(scene.link(&format!("records/{leaf}"))) { (scene.say("Entry")) " " (leaf) } " · "
                a href=(format!("{}#file-{leaf}", scene.link("verify"))) { (scene.say("Check a file")) }
            }
        }
    }
}

fn render_page(scene: &Scene, page: &Page, number: u32) -> Html {
    let address = format!("/documents/{}", page.digest);
    let name = match page.role {
        PageRole::ScannerReport => scene.say("The scanner's report").to_owned(),
        PageRole::Main | PageRole::Annex => say!(scene, "Page {number} of the document", number),
    };
    let extension = page.media.extension();
    let size = say!(scene, "{size} KB", size = scene.lang.number(u64::from(page.bytes).div_ceil(1_000)));
    html! {
        figure {
            @if page.media.is_image() { img src=(address) alt=(name) loading="lazy" decoding="async"; }
            figcaption {
                a href=(address) download=(format!("{}.{extension}", page.digest)) {
                    (scene.say("Save the file")) " (" (extension.to_uppercase()) ", " (size) ")"
                }
            }
        }
    }
}

fn render_status(scene: &Scene, status: FileStatus) -> Html {
    html! {
        @match status {
            FileStatus::Available => {}
            FileStatus::Missing => p.note { (scene.say("The ledger names this file, but it has not arrived here.")) },
            FileStatus::Encrypted => p.note { (scene.say("This document is encrypted: only its parties can read it.")) },
            FileStatus::Withheld(why) => p.note { (scene.lang.translate_error(&why)) },
        }
    }
}

/// Renders the verification page's form for checking a file against the record that names it.
pub(super) fn render_check(language: tamga_words::Language) -> Html {
    html! {
        details.more #check-file
            data-same=(language.say("This file is the recorded document, or one of its pages."))
            data-other=(language.say("This file is not the recorded document or one of its pages."))
            data-advice=(language.say(
                "This does not make it a forgery: another photograph of the same paper is always a different file."
            ))
            data-unnamed=(language.say("This record names no document."))
            data-needed=(language.say("Choose a file.")) {
            summary { (language.say("Check a file")) }
            p {
                (language.say("Checks whether a scan or a legal act is exactly the file that the ledger recorded. A copy \
                     that a messenger has compressed is a different file, and so is a photograph that still has its \
                     location data."))
            }
            p { label for="document-file" { (language.say("Open a file")) } input #document-file type="file"; }
            p {
                label for="document-leaf" { (language.say("Number of the entry, as shown below the scan")) }
                input #document-leaf type="number" min="0" inputmode="numeric";
            }
            p { button #verify-document type="button" { (language.say("Check the file")) } }
        }
    }
}
