//! The audit code in a transcription's forms. It travels only between the browser and its own console, and is never
//! stored, so nothing on a console can open the cells afterwards.

use super::super::page::Page;
use maud::{Html, html};
use tamga_author::counting::{AuditCode, UnitSeed};
use tamga_ledger::record::UnitId;
use tamga_platform::entropy::random_bytes;
use tamga_web::{FormData, FormField};

const FIELD: &str = "code";
/// The button that asks for a new code.
pub(super) const CREATE: &str = "create-code";
/// The hidden field that keeps a new code on the page until the draft is queued.
const CREATED: &str = "new-code";

/// Creates a random code, for a unit whose own is lost.
pub(super) fn create(page: &Page, unit: UnitId) -> AuditCode {
    let plan = &page.console.plan;
    AuditCode::new(&UnitSeed::new(random_bytes(&*plan.entropy)), &plan.election, unit)
}

/// Returns the typed code, or rejects the field if it is mistyped or belongs to another unit.
pub(super) fn read(page: &Page, unit: UnitId, form: &mut FormData) -> Option<AuditCode> {
    let language = page.language;
    let typed = zeroize::Zeroizing::new(form.read_required(FIELD, language)?);
    let code = AuditCode::from_text(&typed, &page.console.plan.election, unit);
    if code.is_none() {
        form.reject(FIELD, language.say("This is not the audit code of this unit. Check each group of digits."));
    }
    code
}

pub(super) fn render(page: &Page, form: &FormData) -> Html {
    let language = page.language;
    let hint = language.say("The sheet with this code is sealed with the ballots.");
    html! { div.audit-code { (FormField::text(FIELD, language.say("Audit code")).hint(hint).state(form)) } }
}

/// Renders the field, below a new code if the typist has asked for one. Typing that code checks their copy of it.
pub(super) fn render_with_new_code(page: &Page, unit: UnitId, form: &FormData) -> Html {
    let kept = AuditCode::from_text(form.text(CREATED), &page.console.plan.election, unit);
    let created = kept.or_else(|| form.has(CREATE).then(|| create(page, unit))).map(|code| code.to_text());
    html! {
        @if let Some(code) = &created {
            input type="hidden" name=(CREATED) value=(code.as_str());
            p.notice {
                (page.language.say(
                    "Write this new code on a separate sheet, and type it from there. The second organisation needs \
                     that sheet too. Then seal it with the ballots."
                ))
                br; code id="new-code" { (code.as_str()) }
            }
        }
        (render(page, form))
    }
}

/// Renders the button that asks for a new code. It must follow the form's main button, which Enter presses.
pub(super) fn render_creation(page: &Page, unit: UnitId, form: &FormData) -> Html {
    let language = page.language;
    let mut ballots = page.definition().constituencies().iter();
    let has_cells = ballots.any(|ballot| page.state().hidden_cell_in_force(unit, ballot.number).is_some());
    html! {
        @if !form.has(CREATE) && !form.has(CREATED) {
            button.quiet id=(CREATE) name=(CREATE) value="yes" {
                (language.say("The sheet with the audit code is missing"))
            }
        }
        @if has_cells {
            p.hint {
                (language.say(
                    "Without the station's own code, every hidden pile counts as changed, which can leave a seat \
                     undecided."
                ))
            }
        }
    }
}
