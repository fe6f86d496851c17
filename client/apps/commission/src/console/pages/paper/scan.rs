//! The scan of a transcribed protocol. One that may show hidden votes is encrypted for the signers' organisations, and
//! stays on their consoles.

use super::super::super::documents::{is_encrypted, save};
use super::super::documents::render_link;
use super::super::page::Page;
use maud::{Html, html};
use tamga_author::parties::encrypt;
use tamga_ledger::documents::{Document, NewPage, PARTIES_MAX, Secrecy, Withheld};
use tamga_ledger::ids::{Digest, PublicKey};
use tamga_ledger::kinds::Protocol;
use tamga_ledger::record::UnitId;
use tamga_pictures::prepare_document;
use tamga_web::{FormData, FormField};

const FIELD: &str = "document";
/// The checkbox with which the typist declares that the scan has no remote votes.
const OWN_SHEET: &str = "own-sheet";

pub(super) fn render_fields(page: &Page, form: &FormData, has_piles: bool) -> Html {
    let language = page.language;
    html! {
        (FormField::file(FIELD, language.say("Scan of the signed protocol"))
            .hint(language.say("Never scan the secret sheet or the audit code.")).multiple().state(form))
        @if has_piles {
            (FormField::checkbox(OWN_SHEET, language.say("These images show no votes for other constituencies"))
                .hint(language.say("Only then can the scan be published. Otherwise it is encrypted for the signers."))
                .state(form))
        }
    }
}

/// Stores the uploaded scan of `protocol` unless the form has errors, and returns the digest for its record.
pub(super) fn store(
    page: &Page,
    form: &mut FormData,
    unit: UnitId,
    protocol: &Protocol,
    signers: &[PublicKey],
) -> Option<Digest> {
    let document = read(page, form, unit, protocol, signers).map_err(|error| form.reject(FIELD, error)).ok();
    let document = document.filter(|_| !form.has_errors())?;
    let saved = save(&page.console, &document);
    saved.map_err(|error| form.reject("", page.language.translate_error(&error))).ok().map(|()| document.digest())
}

fn read(
    page: &Page,
    form: &FormData,
    unit: UnitId,
    protocol: &Protocol,
    signers: &[PublicKey],
) -> Result<Document, String> {
    let language = page.language;
    let is_own_sheet = form.has(OWN_SHEET);
    let pages: Vec<_> =
        form.files(FIELD).into_iter().map(|bytes| NewPage { is_own_sheet, ..NewPage::main(bytes) }).collect();
    if pages.is_empty() {
        return Err(language.say("Choose a file.").to_owned());
    }
    let scan = prepare_document(&pages).map_err(|error| language.translate_error(&error))?;
    let secrecy = Secrecy::from_protocol(protocol, page.definition().shown_constituency(unit.station), false, true);
    match scan.pages().iter().try_for_each(|one| secrecy.check(one)) {
        Ok(()) => Ok(scan),
        Err(Withheld::HiddenCounts) => encrypt(&scan, &list_readers(page, signers), &*page.console.plan.entropy)
            .map_err(|error| language.translate_error(&error)),
        Err(reason) => Err(language.translate_error(&reason)),
    }
}

/// Returns the keys with which the signers' organisations work: their record keys, and their newest daily keys.
fn list_readers(page: &Page, signers: &[PublicKey]) -> Vec<PublicKey> {
    let state = page.state();
    let keys = signers.iter().flat_map(|signer| state.keys_of_same_author(signer.id())).filter_map(|id| state.key(&id));
    let usable = keys.filter(|key| key.revoked.is_none() && (key.delegation().is_none() || key.is_daily()));
    let mut others: Vec<_> = usable.filter(|key| !signers.contains(&key.key)).collect();
    others.sort_by_key(|key| std::cmp::Reverse(key.leaf));
    signers.iter().copied().chain(others.into_iter().map(|key| key.key)).take(PARTIES_MAX).collect()
}

/// Shows the scan to the signers, with a warning if it is declared to be free of the protocol's remote votes.
pub(super) fn describe(page: &Page, protocol: &Protocol) -> Html {
    let language = page.language;
    let has_piles = !protocol.counts.is_empty() && protocol.cells.iter().any(|cell| cell.papers > 0);
    html! {
        @if let Some(scan) = &protocol.scan.0 {
            h2 { (language.say("Scan of the signed protocol")) }
            @if has_piles && !is_encrypted(&page.console, scan) {
                p.waits {
                    (language.say("Decline if this scan shows votes for other constituencies: it may be published."))
                }
            }
            (render_link(page, scan))
        }
    }
}
