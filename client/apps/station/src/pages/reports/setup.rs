//! The questions about a failed scanner and unused mobile boxes. They are part of the closing form,
//! and have a form of their own afterwards.

use super::describe_outcome;
use crate::ReportOutcome;
use crate::pages::{PageState, members};
use maud::{Html, html};
use tamga_ledger::kinds::Setup;
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::Signer;
use tamga_web::{FormData, FormField, url};
use tamga_words::{Language, say};

pub(super) const SCANNER_FAILED: &str = "scanner_failed";
const UNUSED: &str = "unused";

fn box_field(unit: UnitId) -> String {
    format!("box{}", unit.unit)
}

/// Returns the title that the list of reports shows for a `UnitSetup` record, such as "Mobile box 1 was not used".
pub(in crate::pages) fn title(unit: u32, setup: Setup, language: Language) -> String {
    match setup {
        Setup::Scanner => say!(language, "Unit {unit} has a ballot scanner", unit),
        Setup::NoScanner => say!(language, "Unit {unit} has no ballot scanner", unit),
        Setup::ScannerFailed => say!(language, "The ballot scanner of unit {unit} has failed", unit),
        Setup::Unused => say!(language, "Mobile box {unit} was not used", unit = unit.saturating_sub(1)),
    }
}

/// Renders the form fields that ask whether the scanner failed and whether each mobile box was used.
pub(super) fn render_questions(site: &PageState, language: Language, sent: &FormData) -> Html {
    let failed = language.say("The ballot scanner has failed and has no counts for the whole day.");
    let answers = vec![
        ("used".to_owned(), language.say("Yes, it has its own protocol").to_owned()),
        (UNUSED.to_owned(), language.say("No, it was never opened").to_owned()),
        // The polls must close even if the members who are present cannot make up a majority of the seats.
        ("later".to_owned(), language.say("No, but too few members are here to sign that").to_owned()),
    ];
    let quorum = site.protocol_quorum();
    html! {
        @if site.desk().can_report_scanner_failure() { (FormField::checkbox(SCANNER_FAILED, failed).state(sent)) }
        @for unit in site.desk().mobile_boxes() {
            @let question = say!(language, "Was mobile box {unit} used today?", unit = unit.unit - 1);
            (FormField::radios(&box_field(unit), &question, answers.clone()).state(sent))
        }
        @if quorum > site.plan.quorum && !site.desk().mobile_boxes().is_empty() {
            p.hint { (say!(language, "Signatures needed to report an unused mobile box: {quorum}.", quorum)) }
        }
    }
}

/// Returns how many members must sign a form. Reporting an unused mobile box takes as many as a protocol.
pub(super) fn required_signers(site: &PageState, form: &FormData) -> usize {
    let has_unused = site.desk().mobile_boxes().into_iter().any(|unit| form.text(&box_field(unit)) == UNUSED);
    if has_unused { site.protocol_quorum() } else { site.plan.quorum }
}

/// Rejects the form if it does not say whether each mobile box was used.
pub(super) fn require_answers(site: &PageState, form: &mut FormData, language: Language) {
    for field in site.desk().mobile_boxes().into_iter().map(box_field) {
        if !form.has(&field) {
            form.reject(&field, language.say("Choose an answer."));
        }
    }
}

/// Renders the form for reporting a failed scanner or an unused mobile box after the unit has closed. It lets members
/// correct a wrong answer that they gave earlier.
pub(in crate::pages) fn render_form_after_closing(site: &PageState, language: Language, sent: &FormData) -> Html {
    let title = language.say("Report a failed scanner or an unused mobile box");
    let blank = FormData::default();
    let sent = if sent.has("setup") { sent } else { &blank };
    html! {
        @if site.desk().can_report_scanner_failure() || !site.desk().mobile_boxes().is_empty() {
            details open[!sent.is_empty()] {
                summary { strong { (title) } }
                form method="post" action=(url(language, "/day/setup")) autocomplete="off" {
                    input type="hidden" name="setup" value="yes";
                    (render_questions(site, language, sent))
                    (members::render_signature_fields(site, language, "setup", sent))
                    button { (title) }
                }
            }
        }
    }
}

/// Signs and sends one record for each failed scanner or unused mobile box reported in the form. Stops as soon as the
/// ledger rejects a record.
pub(super) async fn sign_answers(
    site: &PageState,
    form: &FormData,
    signers: &[&dyn Signer],
    language: Language,
) -> Result<(), String> {
    let desk = site.desk();
    let check = |unit: UnitId, setup: Setup, outcome: ReportOutcome| match outcome {
        ReportOutcome::Recorded(_) | ReportOutcome::Kept => Ok(()),
        rejected => Err(describe_outcome(&title(unit.unit, setup, language), &rejected, language)),
    };
    if form.has(SCANNER_FAILED) && desk.can_report_scanner_failure() {
        let outcome = desk.report_scanner_failure(signers).await;
        check(desk.unit(), Setup::ScannerFailed, outcome.map_err(|error| language.translate_error(&error))?)?;
    }
    for unit in desk.mobile_boxes() {
        if form.text(&box_field(unit)) == UNUSED {
            let outcome = desk.report_unused_box(signers, unit).await;
            check(unit, Setup::Unused, outcome.map_err(|error| language.translate_error(&error))?)?;
        }
    }
    Ok(())
}

/// Handles a submission of the form that [`render_form_after_closing`] renders. Errors in fields are added to `form`.
pub(in crate::pages) async fn sign_form(
    site: &PageState,
    form: &mut FormData,
    language: Language,
) -> Result<(), String> {
    let Some(keys) = members::unlock_at_least(site, required_signers(site, form), form, language) else {
        return Ok(());
    };
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    sign_answers(site, form, &signers, language).await
}
