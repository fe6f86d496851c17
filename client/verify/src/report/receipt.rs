//! Renders a verified receipt as a human-readable page.

use super::UnitEvidence;
use super::sheet::{details, facts, head, list, local_time, signers_table, verify_command, without_ids};
use crate::court::{kind_name, verdict_in_words};
use crate::report::html_report::{HtmlReport, ReportLayout};
use maud::{Html, html};
use tamga_labels::parallel::words::title;
use tamga_labels::records::{Describer, TextOptions, name_place};
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Kind;
use tamga_ledger::receipt::VerifiedReceipt;
use tamga_ledger::submission::record_of;
use tamga_ledger::trust::Trust;
use tamga_words::Language;

/// Renders the page for a receipt that was verified under `trust`, with what the whole ledger says about its unit.
///
/// `is_single_office` leaves out the only constituency. A receipt does not include the election's definition, so the
/// caller has to know this from elsewhere.
#[must_use]
pub fn render_receipt(
    receipt: &VerifiedReceipt,
    trust: &Trust,
    is_single_office: bool,
    evidence: Option<&UnitEvidence<'_>>,
) -> HtmlReport {
    let title = title(trust.election()).ky;
    let layout = ReportLayout::new(&title, Language::Ky, tamga_labels::accounts_css!());
    let render = |language| section(receipt, trust, evidence, TextOptions { language, is_single_office });
    HtmlReport::new(&layout, render, html! {})
}

fn section(
    receipt: &VerifiedReceipt,
    trust: &Trust,
    evidence: Option<&UnitEvidence<'_>>,
    wording: TextOptions,
) -> Html {
    let language = wording.language;
    let election = trust.election();
    let definition = evidence.map(UnitEvidence::definition);
    let zone = definition.map(Zone::new).unwrap_or_default();
    let is_alarming = evidence.is_some_and(UnitEvidence::is_alarming);
    let caveats = evidence.map(|evidence| evidence.list_caveats(language)).unwrap_or_default();
    let is_protocol = record_of(receipt.entry()).is_some_and(|record| record.is_kind(Kind::Protocol));
    html! {
        (head(language.say("Receipt"), &title(election), election.real.is_false(), language))
        p.no[is_alarming].yes[!is_alarming] {
            (language.say("Verified: the record is in the published ledger."))
            @for caveat in &caveats { " " (caveat) }
        }
        @if let Some(evidence) = evidence {
            ul { @for line in evidence.describe(language).iter().skip(caveats.len()) { li { (line) } } }
            (evidence.build_table(language).render())
        } @else if is_protocol {
            p { (UnitEvidence::describe_absence(language)) }
        }
        h2 { (language.say("What is claimed")) }
        (facts(&claim_rows(receipt, definition, zone, wording)))
        p { (zone.describe(language)) }
        h2 { (language.say("What was checked")) }
        (list(&[
            language.say("The record is in the ledger under the stated entry number, as computed from the signed checkpoint."),
            language.say("The record, its verdict and its time have not been changed since they were signed."),
            language.say("The checkpoint was signed by organisations that founded the election or were admitted by \
                          their decision."),
        ]))
        h2 { (language.say("Who signed")) }
        (signers_table(receipt.checkpoint(), trust, zone, language))
        h2 { (language.say("What is not proven")) }
        (list(&[
            language.say("That what the record says is true."),
            language.say("That the verdict follows from the rules: an audit of the whole ledger shows that."),
        ]))
        h2 { (language.say("Technical details")) }
        (details(&digests(receipt, trust, language)))
        (verify_command("tamga verify FILE --genesis DIGEST", language))
    }
}

fn claim_rows(
    receipt: &VerifiedReceipt,
    definition: Option<&Definition>,
    zone: Zone,
    wording: TextOptions,
) -> Vec<(&'static str, String)> {
    let language = wording.language;
    let entry = receipt.entry();
    let record = record_of(entry);
    let kind = record.as_ref().and_then(|record| Kind::from_number(record.kind));
    let mut claimed = vec![(language.say("Description"), kind_name(kind, language).to_owned())];
    if let Some(record) = &record {
        let (place, describer) = match definition {
            Some(names) => (name_place(names, record.scope, language), Describer::new(names, language)),
            None => (wording.describe_place(record.scope), Describer::without_definition(wording)),
        };
        let content = describer.describe(record).ok().filter(|one| !one.is_partial).map(|one| one.to_summary());
        claimed.push((language.say("Where"), place));
        let join = |text: String| without_ids(&text.lines().map(str::trim).collect::<Vec<_>>().join("; "));
        claimed.extend(content.map(|text| (language.say("Record content"), join(text))));
    }
    claimed.push((language.say("Recorded at"), local_time(zone, entry.time_ms)));
    claimed.push((language.say_as("court", "Verdict"), verdict_in_words(&entry.verdict, language)));
    claimed.push((language.say("Entry number"), receipt.leaf().to_string()));
    claimed
}

fn digests(receipt: &VerifiedReceipt, trust: &Trust, language: Language) -> Vec<(&'static str, String)> {
    let head = receipt.checkpoint().checkpoint();
    vec![
        (language.say("Genesis digest"), trust.election_id().to_string()),
        (language.say("Record"), receipt.record_id().to_string()),
        (language.say("Checkpoint, entries"), head.size.to_string()),
        ("SHA-256", head.roots.sha256.to_base64()),
        ("BLAKE3", head.roots.blake3.to_base64()),
        (language.say("Program"), concat!("tamga ", env!("CARGO_PKG_VERSION")).to_owned()),
    ]
}
