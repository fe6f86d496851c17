//! The form with which a majority of the members puts this computer in charge.

use super::render_step;
use crate::context::EarlierDay;
use crate::pages::desks::{self, DESKS};
use crate::pages::reports::{SIGN_ANYWAY, WARNED, build_replacement, check_numbers, roles, visitors_label, warn};
use crate::pages::{PageState, members};
use crate::{Day, DeskError};
use maud::{Html, html};
use tamga_author::author::{open_phase, phase};
use tamga_device::PATIENCE;
use tamga_ledger::kinds::{Phase, StationPhase};
use tamga_ledger::sign::Signer;
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};
use tokio::time::timeout;

/// The name of the field that says whether the polls have opened.
const OPENED: &str = "opened";
/// More voters than any room has. It keeps a mistyped figure from overflowing the day's sums.
const VOTERS_MAX: u32 = 1_000_000;

/// Returns the unit's day, without the phases that a further desk adds for itself.
fn read_day(site: &PageState) -> Day {
    site.desk().context().journal().day().clone()
}

/// Whether the ledger or a start code shows that the polls have opened.
fn has_opened(site: &PageState) -> bool {
    read_day(site).has_begun() || site.desk().day().has_begun()
}

pub(super) fn render(site: &PageState, sent: &FormData, language: Language) -> Html {
    let day = read_day(site);
    let room = site.desk().context().room();
    let listed = day.list_total.map(|total| total as usize).or_else(|| site.desk().listed());
    let answers = [("yes", language.say("Yes")), ("no", language.say("No: leave the figures below empty"))];
    let answers = answers.map(|(value, label)| (value.to_owned(), label.to_owned())).to_vec();
    let title = language.say("Take over from another computer");
    let content = html! {
        p { (language.say("By signing, you confirm that the other computer admits nobody else. Count the signatures on its \
             paper list, and add any voters admitted here.")) }
        div.columns {
            div {
                @if !has_opened(site) { (FormField::radios(OPENED, language.say("Were the polls opened today?"), answers).state(sent)) }
                (FormField::number("list_total", language.say("Voters on the paper list")).value(listed.unwrap_or(0)).state(sent))
                @if room.desks == 0 { (FormField::number(DESKS, language.say("Desks in use today")).state(sent)) }
                (FormField::number("own", language.say("Voters admitted from this station")).state(sent))
                (FormField::number("other", visitors_label(site, language)).state(sent))
                (FormField::number("offline", language.say("Of these, admitted offline on the other computer")).state(sent))
            }
            div {
                (FormField::text("old", language.say("Serial number of the old device")).state(sent))
                (FormField::text("new", language.say("Serial number of the new device")).state(sent))
                @if sent.has(WARNED) || sent.has(SIGN_ANYWAY) {
                    (FormField::checkbox(SIGN_ANYWAY, language.say("We have checked again and this is correct. Sign anyway.")).state(sent))
                }
                (members::render_fields_for(site, site.protocol_quorum(), language, "take-over", sent))
                button { (title) }
            }
        }
    };
    render_step("take-over", title, !sent.is_empty(), &content, language)
}

/// Reads the members' account of the day so far, and the report that states it. Mistakes are added to `form`.
fn read_account(site: &PageState, form: &mut FormData, language: Language) -> Option<(EarlierDay, StationPhase)> {
    let [own, other, offline] = ["own", "other", "offline"].map(|name| {
        let voters = form.number(name, language)?;
        if voters > VOTERS_MAX {
            form.reject(name, language.say("Enter a number."));
        }
        Some(voters)
    });
    let desks = match site.desk().context().room().desks {
        0 => desks::read_required_count(site, form, language),
        known => Some(known),
    };
    let report = build_replacement(form, language)?;
    let earlier = EarlierDay { desks: desks?, admitted: [own?, other?], offline: offline? };
    let day = read_day(site);
    check_numbers(Phase::Replace, &report, &day, form, language);
    // With further desks at work, the ledger also counts voters who are on neither list.
    let is_comparable = (2..=earlier.desks).all(|desk| desk == site.desk().context().number());
    let recorded = day.in_ledger().filter(|_| is_comparable).unwrap_or_else(|| day.admitted_here());
    for ((name, reported), due) in ["own", "other"].into_iter().zip(earlier.admitted).zip(recorded) {
        if reported < due {
            warn(form, name, say!(language, "Signatures: {reported}; voters admitted: {due}.", reported, due));
        }
    }
    Some((earlier, report))
}

/// Checks the form, puts this computer in charge, and reports that. Mistakes are added to `form`.
pub(super) async fn sign(site: &PageState, form: &mut FormData, language: Language) -> Result<(), DeskError> {
    let desk = site.desk();
    let Some(keys) = members::unlock_at_least(site, site.protocol_quorum(), form, language) else { return Ok(()) };
    let _ = timeout(PATIENCE.deadline, desk.catch_up()).await;
    // The form may have been sent twice.
    if !desk.context().can_take_over() {
        return Ok(());
    }
    let revoked = desk.context().spare().revoked;
    if keys.iter().any(|(_, key)| revoked.contains(&key.signer().public_key().id())) {
        form.reject("", language.say("A signer's key has been replaced since. Other members must sign."));
        return Ok(());
    }
    let has_voters = ["own", "other"].iter().any(|name| !matches!(form.text(name), "" | "0"));
    if form.text(OPENED) == "no" && !has_voters && !has_opened(site) {
        return Ok(desk.context().take_charge(None)?);
    }
    let account = read_account(site, form, language);
    let Some((earlier, report)) = account.filter(|_| !form.has_errors()) else { return Ok(()) };
    desk.context().take_charge(Some(earlier))?;
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    if !desk.day().has_begun() {
        // The opening report may be lost with the other computer, and the ledger rejects every voter without one.
        let equipment = report.equipment.iter().take(1).cloned().collect();
        desk.report(&signers, &StationPhase { equipment, roles: roles(&keys), ..open_phase(report.list_total) })
            .await?;
    }
    // The ledger takes no phase report from a closed unit.
    if !desk.day().is_closed() {
        if desk.context().must_report_first() {
            desk.report(&signers, &phase(Phase::OfflineStart)).await?;
        }
        let outcome = desk.report(&signers, &StationPhase { roles: roles(&keys), ..report }).await?;
        site.notices().signed = Some((Phase::Replace, outcome));
    }
    Ok(())
}
