//! The documents of a court bundle: fetches them, matches them with the bundle's records, and shows them in the report.

use super::kind_name;
use crate::codes::{find_code, place_or_code};
use crate::documents::{FetchedFile, NamingRecord, fetch_file};
use crate::report::sheet::languages_from;
use crate::source::{Source, SourceError};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use maud::{Html, html};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::records::TextOptions;
use tamga_ledger::court::{COURT_BYTES_MAX, CourtBundle, VerifiedCourt};
use tamga_ledger::documents::{ATTACHMENTS_MAX, FILE_BYTES_MAX, MediaType, digest_file, read_attachments, read_pages};
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::Digest;
use tamga_ledger::kinds::Kind;
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::calendar::iso_utc;
use tamga_words::{Language, say};

/// The size at which a bundle takes no more files. A report with that many images is about as large as a browser opens.
const ATTACHED_BYTES_MAX: usize = 96 << 20;

/// The files to attach to a bundle.
#[derive(Debug, Default)]
pub struct GatheredFiles {
    /// The roots and pages, each once.
    pub files: Vec<Vec<u8>>,
    /// Whether files were left out because the bundle would have become too large.
    pub is_cut_short: bool,
}

/// Fetches the public documents that the requested records name. `bundle_bytes` is the size of the encoded bundle.
///
/// # Errors
/// [`SourceError`] if the source cannot be read.
pub fn gather_files(
    bundle: &CourtBundle,
    bundle_bytes: usize,
    source: &dyn Source,
) -> Result<GatheredFiles, SourceError> {
    let asked = bundle.items.iter().filter(|item| item.asked);
    let records =
        asked.filter_map(|item| NamingRecord::from_entry(item.leaf.get(), &Entry::from_bytes(&item.entry).ok()?));
    let mut wanted: Vec<(Digest, bool)> = records.rev().map(|record| (record.digest, true)).collect();
    let bytes_max = ATTACHED_BYTES_MAX.min(COURT_BYTES_MAX.saturating_sub(bundle_bytes + 2 * FILE_BYTES_MAX));
    let mut gathered = GatheredFiles::default();
    let mut seen = BTreeSet::new();
    let mut bytes = 0;
    while let Some((digest, is_root)) = wanted.pop() {
        if bytes >= bytes_max || gathered.files.len() == ATTACHMENTS_MAX {
            return Ok(GatheredFiles { is_cut_short: true, ..gathered });
        }
        if seen.insert(digest)
            && let FetchedFile::Intact(file) = fetch_file(source, &digest)?
            && let Ok(pages) = read_pages(&file)
            && MediaType::from_start(&file) != MediaType::Encrypted
        {
            wanted.extend(pages.iter().rev().filter(|_| is_root).map(|page| (page.digest, false)));
            bytes += file.len();
            gathered.files.push(file);
        }
    }
    Ok(gathered)
}

/// A bundle has a file that none of its records names, so the file or the bundle was changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("altered_attachment")]
#[error("a file attached to the bundle has been altered: no record in the bundle names it")]
pub struct AlteredAttachment;

/// One record's document, as far as the bundle has it.
#[derive(Debug, Serialize)]
pub struct CourtDocument<'a> {
    /// The record that names the document.
    #[serde(flatten)]
    pub record: NamingRecord,
    /// The pages. Empty if the bundle lacks the document's root.
    pages: Vec<CourtPage<'a>>,
    /// The code of the station that the record is about, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    station_code: Option<String>,
}

#[derive(Debug, Serialize)]
struct CourtPage<'a> {
    digest: Digest,
    included: bool,
    #[serde(skip)]
    file: &'a [u8],
}

/// Returns the documents that the requested records of a verified bundle name. `file` is the whole bundle file.
///
/// # Errors
/// [`AlteredAttachment`] if an attached file belongs to none of them.
pub fn read_documents<'a>(
    verified: &VerifiedCourt,
    file: &'a [u8],
) -> Result<Vec<CourtDocument<'a>>, AlteredAttachment> {
    let attached = read_attachments(file).map_err(|_| AlteredAttachment)?;
    let attached: BTreeMap<Digest, &[u8]> = attached.into_iter().map(|file| (digest_file(file), file)).collect();
    let mut unnamed: BTreeSet<Digest> = attached.keys().copied().collect();
    let mut take = |digest: Digest| {
        unnamed.remove(&digest);
        attached.get(&digest).copied()
    };
    let mut documents = Vec::new();
    for item in verified.items.iter().filter(|item| item.asked) {
        let Some(mut record) = NamingRecord::from_entry(item.leaf.get(), &item.entry) else { continue };
        record.scope = TextOptions::for_election(&verified.definition, Language::En).simplify_scope(record.scope);
        let pages = take(record.digest).and_then(|root| read_pages(root).ok()).unwrap_or_default();
        let pages = pages.iter().map(|page| {
            let file = take(page.digest).filter(|file| page.describes(file));
            CourtPage { digest: page.digest, included: file.is_some(), file: file.unwrap_or_default() }
        });
        let station_code = find_code(&verified.definition, record.scope);
        documents.push(CourtDocument { record, station_code, pages: pages.collect() });
    }
    if unnamed.is_empty() { Ok(documents) } else { Err(AlteredAttachment) }
}

/// Describes a record that names a document: which entry it is, what it is about, and who filed it when.
#[must_use]
pub fn describe_naming_record(record: &NamingRecord, language: Language) -> String {
    describe_with_code(record, None, language)
}

fn describe_with_code(record: &NamingRecord, station_code: Option<&str>, language: Language) -> String {
    say!(
        language,
        "entry {leaf} ({kind}), {place}: filed with key {author} at {time}",
        leaf = record.leaf,
        kind = kind_name(Some(record.kind), language),
        place = place_or_code(record.scope, station_code, language),
        author = record.author,
        time = iso_utc(record.time_ms)
    )
}

impl CourtDocument<'_> {
    /// Returns the first of the document's pages that is at hand.
    pub(super) fn first_file(&self) -> Option<&[u8]> {
        self.pages.iter().find(|page| page.included).map(|page| page.file)
    }

    /// Describes the document in one line.
    #[must_use]
    pub fn describe(&self, language: Language) -> String {
        let included = self.pages.iter().filter(|page| page.included).count();
        let status = match self.pages.len() {
            0 => language.say("not in this bundle: it is encrypted, withheld or missing").to_owned(),
            pages => say!(language, "pages that match the record: {included} of {pages}", included, pages),
        };
        format!("{}; {status}", describe_with_code(&self.record, self.station_code.as_deref(), language))
    }
}

/// Renders the report's last section. Its files are embedded once, with captions in all three languages.
pub(super) fn render(documents: &[CourtDocument<'_>], first: Language) -> Html {
    render_in(documents, &languages_from(first).map(|(language, ..)| language))
}

/// Like [`render`], with captions in these languages only.
pub(super) fn render_in(documents: &[CourtDocument<'_>], languages: &[Language]) -> Html {
    let titles: Vec<&str> = languages.iter().map(|language| language.say("Documents")).collect();
    html! {
        @if let Some(first) = languages.first().filter(|_| !documents.is_empty()) {
            section id="documents" {
                h1 { (titles.join(" · ")) }
                @for document in documents {
                    ul.detail { @for language in languages { li lang=(language.code()) { (document.describe(*language)) } } }
                    @for page in document.pages.iter().filter(|page| page.included) { (render_page(page, *first)) }
                }
            }
        }
    }
}

/// Renders the newest scan of a unit's protocol as a small image that links to the full documents.
pub(super) fn render_thumbnail(documents: &[CourtDocument<'_>], unit: UnitId, language: Language) -> Html {
    let scans = documents
        .iter()
        .rev()
        .filter(|one| one.record.scope == Scope::Unit(unit) && !matches!(one.record.kind, Kind::LegalAct | Kind::Case));
    let mut pages = scans.flat_map(|one| one.pages.iter().map(|page| (one.record.leaf, page.file)));
    html! {
        @if let Some((leaf, file)) = pages.find(|(_, file)| MediaType::from_start(file).is_image()) {
            a href="#documents" { (render_picture(file, &say!(language, "Scan recorded in entry {leaf}", leaf))) }
        }
    }
}

fn to_data_url(file: &[u8], mime: &str) -> String {
    format!("data:{mime};base64,{}", BASE64.encode(file))
}

/// Renders a small image above its caption. A file that is no image only gets the caption.
pub(super) fn render_picture(file: &[u8], caption: &str) -> Html {
    let media = MediaType::from_start(file);
    html! { span.thumbnail { @if media.is_image() { img src=(to_data_url(file, media.mime())) alt=""; } (caption) } }
}

/// Renders an image, or else a link that saves the file as `name`.
pub(super) fn render_file(file: &[u8], name: &str, language: Language) -> Html {
    let media = MediaType::from_start(file);
    html! {
        @if media.is_image() {
            img src=(to_data_url(file, media.mime())) alt=(language.say("Document"));
        } @else {
            a href=(to_data_url(file, "application/octet-stream")) download=(name) { (language.say("Download")) }
        }
    }
}

fn render_page(page: &CourtPage<'_>, language: Language) -> Html {
    let media = MediaType::from_start(page.file);
    html! {
        figure {
            @if media == MediaType::Text {
                p.text { (String::from_utf8_lossy(page.file)) }
            } @else { (render_file(page.file, &format!("{}.{}", page.digest, media.extension()), language)) }
            figcaption.detail { "BLAKE3 " code { (page.digest) } }
        }
    }
}
