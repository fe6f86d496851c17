//! The reports that a unit's members sign during the day.
//!
//! | module | purpose |
//! |---|---|
//! | `forms` | the forms for the reports that can come next |
//! | `counters` | the figures of a balance or closing report, and the checks on them |
//! | `closing` | the closing form, with the scanner's counts and the voters who left without a ballot |
//! | `setup` | the questions about a failed scanner and unused mobile boxes |
//! | `submit` | checks a submitted form, then signs and sends its report |

mod closing;
mod counters;
mod forms;
pub(super) mod setup;
mod submit;

pub(super) use closing::render_counts_to_sign;
pub(super) use forms::{render_admitted_correction, render_repeated_closing, render_report_forms};
pub(super) use submit::{build_replacement, check_numbers, roles, sign_report, split_numbers};

use super::PageState;
use crate::{Day, ReportOutcome};
use tamga_ledger::kinds::Phase;
use tamga_ledger::verdict::FlagCode;
use tamga_web::FormData;
use tamga_words::{Language, say};

/// The name of the checkbox that members tick to sign despite a warning.
pub(super) const SIGN_ANYWAY: &str = "different";
/// The name of a field that is set when a form is returned with a warning. The page then offers the [`SIGN_ANYWAY`]
/// checkbox.
pub(super) const WARNED: &str = "warned";
/// The name of the checkbox that members tick to open or close the polls early.
const EARLY: &str = "early";

/// The name of the hidden field that marks a closing report as a repetition by the majority.
const REPEATED: &str = "repeated";

/// Returns whether this unit's offline admissions could arrive after the Voting seal, and then need a closing report
/// that a majority has signed.
const fn may_have_late_admissions(day: &Day) -> bool {
    day.identified_offline > 0
}

/// Shows an error on a form field whose value the ledger would flag. Does nothing if the members have chosen to sign
/// anyway.
pub(super) fn warn(form: &mut FormData, field: &str, text: String) {
    if !form.has(SIGN_ANYWAY) {
        form.set(WARNED, "yes");
        form.reject(field, text);
    }
}

/// Returns a phase's display name.
pub(super) const fn phase_name(phase: Phase, language: Language) -> &'static str {
    match phase {
        Phase::Open => language.say("Opening"),
        Phase::Suspend => language.say("Suspension"),
        Phase::Resume => language.say("End of suspension"),
        Phase::OfflineStart => language.say("Work offline"),
        Phase::OfflineEnd => language.say("Connection restored"),
        Phase::Balance => language.say("Balance"),
        Phase::Close => language.say("Closing"),
        Phase::BoxOut => language.say("Mobile box taken out"),
        Phase::BoxIn => language.say("Mobile box returned"),
        Phase::Replace => language.say("Replacement"),
    }
}

/// Returns the label for the number of admitted voters who are on another station's roll.
pub(super) fn visitors_label(site: &PageState, language: Language) -> &'static str {
    match site.desk().context().serves_everybody() {
        true => language.say("Voters admitted from other stations"),
        false => language.say("Voters admitted from other constituencies"),
    }
}

/// Returns whether the unit's next phase report may be of this kind. This matches both [`render_report_forms`] and the
/// ledger's rules.
fn can_follow(kind: Phase, day: &Day) -> bool {
    match kind {
        Phase::Open => !day.has_begun(),
        Phase::Suspend => day.is_open(),
        Phase::Resume => day.has_begun() && !day.is_open(),
        Phase::OfflineStart => day.is_open() && !day.is_offline(),
        // The ledger refuses it while voting is suspended.
        Phase::OfflineEnd => day.is_open() && (day.is_declared_offline() || day.is_offline()),
        Phase::BoxOut => day.is_open() && !day.is_box_out(),
        Phase::BoxIn => day.is_box_out(),
        Phase::Close => day.has_begun() && !day.is_closed(),
        Phase::Balance | Phase::Replace => true,
    }
}

/// Describes the outcome of the report called `name`.
pub(super) fn describe_outcome(name: &str, reported: &ReportOutcome, language: Language) -> String {
    match reported {
        ReportOutcome::Recorded(flags) if flags.is_empty() => say!(language, "{name}: recorded.", name),
        ReportOutcome::Recorded(flags) => {
            let flags = flags
                .iter()
                .filter_map(|flag| FlagCode::from_number(*flag))
                .map(|flag| tamga_labels::flag_code(flag, language));
            let remarks = flags.collect::<Vec<_>>().join(" ");
            say!(language, "{name}: recorded with a flag: {remarks}", name, remarks)
        }
        ReportOutcome::Kept => {
            say!(language, "{name}: signed and saved. It will be sent when the connection is restored.", name)
        }
        ReportOutcome::Refused(refusal) => {
            say!(language, "{name}: rejected. {reason}", name, reason = language.say(refusal.text()))
        }
        ReportOutcome::NotTaken(reason) => say!(language, "{name}: rejected. {reason}", name, reason),
    }
}
