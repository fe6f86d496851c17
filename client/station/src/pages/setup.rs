//! The questions about a failed scanner and unused mobile boxes (rules version 4). They are part of the closing form,
//! and have a form of their own afterwards.

use super::PageState;
use super::layout::language_code;
use super::members;
use super::reports::{Fields, describe_outcome};
use crate::ReportOutcome;
use maud::{Markup, html};
use tamga_ledger::kinds::Setup;
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::Signer;
use tamga_words::{Language, say};

const SCANNER_FAILED: &str = "scanner_failed";
const UNUSED: &str = "unused";
/// The id of the form for reporting a failed scanner or an unused mobile box. It must differ from the ids of the page's
/// other forms, which are phase numbers.
const FORM: u8 = 100;

fn box_field(unit: UnitId) -> String {
    format!("box{}", unit.unit)
}

/// Returns the title that the list of reports shows for a `UnitSetup` record, such as "Mobile box 2 was not used".
pub(super) fn title(unit: u32, setup: Setup, language: Language) -> String {
    match setup {
        Setup::Scanner => say!(language, "Unit {unit} has a ballot scanner", unit),
        Setup::NoScanner => say!(language, "Unit {unit} has no ballot scanner", unit),
        Setup::ScannerFailed => say!(language, "The ballot scanner of unit {unit} has failed", unit),
        Setup::Unused => say!(language, "Mobile box {unit} was not used", unit),
    }
}

/// Renders the questions about a failed scanner and unused mobile boxes. `typed` holds the values of a failed
/// submission.
pub(super) fn questions(site: &PageState, language: Language, typed: Option<&Fields>) -> Markup {
    let has = |name: &str, value: &str| typed.and_then(|typed| typed.get(name)).is_some_and(|sent| sent == value);
    html! {
        @if site.desk().can_report_scanner_failure() {
            label {
                input type="checkbox" name=(SCANNER_FAILED) value="yes" checked[has(SCANNER_FAILED, "yes")];
                " " (language.say("The ballot scanner has failed and cannot send its last batch."))
            }
        }
        @for unit in site.desk().mobile_boxes() {
            @let name = box_field(unit);
            fieldset {
                legend { (say!(language, "Was mobile box {unit} used today?", unit = unit.unit)) }
                label {
                    input type="radio" name=(name) value="used" required checked[has(&name, "used")];
                    " " (language.say("Yes, it has its own protocol"))
                }
                label {
                    input type="radio" name=(name) value=(UNUSED) required checked[has(&name, UNUSED)];
                    " " (language.say("No, it was never opened"))
                }
            }
        }
    }
}

/// Renders the form for reporting a failed scanner or an unused mobile box after the unit has closed. It lets members
/// correct a wrong answer that they gave earlier.
pub(super) fn form_after_closing(site: &PageState, language: Language) -> Markup {
    let title = language.say("Report a failed scanner or an unused mobile box");
    html! {
        @if site.desk().can_report_scanner_failure() || !site.desk().mobile_boxes().is_empty() {
            details {
                summary { strong { (title) } }
                form method="post" action=(format!("/{}/day/setup", language_code(language))) autocomplete="off" {
                    (questions(site, language, None))
                    (members::render_signature_fields(site, language, FORM, None))
                    button { (title) }
                }
            }
        }
    }
}

/// Fails if the unit would close before its scanner has sent its last ballot batch. The closing report would be
/// flagged, and the Voting seal would wait for the batch.
pub(super) async fn check_last_batch(site: &PageState, fields: &Fields, language: Language) -> Result<(), String> {
    let expects_batch = site.desk().can_report_scanner_failure() && !fields.contains_key(SCANNER_FAILED);
    if expects_batch && site.desk().lacks_last_batch().await {
        let text = language.say(
            "The scanner's last batch is not in the ledger yet. Nothing was signed. Send the batch, or tick the box if the scanner has failed.",
        );
        return Err(text.to_owned());
    }
    Ok(())
}

/// Signs and sends one record for each failed scanner or unused mobile box reported in the form. Stops as soon as the
/// ledger rejects a record.
pub(super) async fn sign_answers(
    site: &PageState,
    fields: &Fields,
    signers: &[&dyn Signer],
    language: Language,
) -> Result<(), String> {
    let desk = site.desk();
    let check = |unit: UnitId, setup: Setup, outcome: ReportOutcome| match outcome {
        ReportOutcome::Recorded(_) | ReportOutcome::Kept => Ok(()),
        rejected => Err(describe_outcome(&title(unit.unit, setup, language), &rejected, language)),
    };
    if fields.contains_key(SCANNER_FAILED) && desk.can_report_scanner_failure() {
        let outcome = desk.report_scanner_failure(signers).await;
        check(desk.unit(), Setup::ScannerFailed, outcome.map_err(|error| language.translate_error(&error))?)?;
    }
    for unit in desk.mobile_boxes() {
        if fields.get(&box_field(unit)).is_some_and(|answer| answer == UNUSED) {
            let outcome = desk.report_unused_box(signers, unit).await;
            check(unit, Setup::Unused, outcome.map_err(|error| language.translate_error(&error))?)?;
        }
    }
    Ok(())
}

/// Handles a submission of the form that [`form_after_closing`] renders.
pub(super) async fn sign_form(site: &PageState, fields: &Fields, language: Language) -> Result<(), String> {
    let keys = members::unlock(site, fields, language)?;
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    sign_answers(site, fields, &signers, language).await
}
