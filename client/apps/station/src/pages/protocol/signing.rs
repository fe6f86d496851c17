//! The step in which members sign the protocol in turn, and the protocol's status afterwards.

use super::{proofs, render_figures_beside, render_restart, render_step_button};
use crate::context::format_date_time;
use crate::delivery::Obstacle;
use crate::pages::finish::explain_obstacle;
use crate::pages::{PageState, SigningMember};
use crate::{Count, DeskError, ReportOutcome};
use maud::{Html, html};
use tamga_author::paper_protocol::Sheet;
use tamga_ledger::ids::{KeyId, RecordId};
use tamga_ledger::kinds::EXPLANATION_MAX;
use tamga_ledger::summary::paper_code;
use tamga_ledger::verdict::{FlagCode, Refusal};
use tamga_web::{FormData, FormField, error_notice, notice, url};
use tamga_words::{Language, say};

/// A member who is to sign the protocol.
struct ProtocolSigner {
    name: String,
    key: KeyId,
    has_signed: bool,
}

/// Returns the member with this key, and their index.
fn find_member(site: &PageState, key: KeyId) -> Option<(usize, SigningMember)> {
    site.members().into_iter().enumerate().find(|(_, member)| site.public_key(member).is_ok_and(|own| own.id() == key))
}

/// Returns the signers with the chair first, as on the paper form.
fn signers(site: &PageState, count: &Count) -> Vec<ProtocolSigner> {
    let signer = |(key, has_signed): (KeyId, bool)| {
        let (index, name) =
            find_member(site, key).map_or((usize::MAX, key.to_string()), |(index, one)| (index, one.name));
        (index, ProtocolSigner { name, key, has_signed })
    };
    let mut signers: Vec<_> = count.signers().into_iter().map(signer).collect();
    signers.sort_by_key(|(index, _)| *index);
    signers.into_iter().map(|(_, signer)| signer).collect()
}

pub(super) fn render(site: &PageState, sheet: &Sheet<'_>, count: &Count, form: &FormData, language: Language) -> Html {
    let panel = html! {
        (render_seals_and_dissent(site, count, language))
        (render_signers(site, count, form, language))
        @if count.is_signed() && count.refusal == 0 { (render_after_signing(site, count, form, language)) }
        @if site.desk().counting().may_correct(count) {
            (render_correction_form(site, count.is_recorded(), language))
        } @else if !count.is_signed() || count.refusal > 0 {
            (render_step_button("signers", language.say("Keep the figures and change who signs"), language))
            (render_restart(language))
        }
    };
    html! {
        (render_status(site, count, language))
        (render_figures_beside(site, sheet, &count.figures(), &panel, language))
    }
}

fn render_status(site: &PageState, count: &Count, language: Language) -> Html {
    let due_ms = site.desk().protocol_due_ms();
    match (count.leaf, Refusal::from_number(count.refusal)) {
        (_, Some(refusal)) => {
            error_notice(&say!(language, "The protocol was rejected: {reason}", reason = language.say(refusal.text())))
        }
        (Some(_), None) if site.desk().context().is_protocol_blocked() => {
            error_notice(explain_obstacle(Obstacle::ProtocolBlocked, language))
        }
        (Some(leaf), None) => notice(&say!(language, "The protocol is in the ledger: entry {leaf}.", leaf)),
        (None, None) if !count.is_signed() => {
            html! { p { (language.say("Each member signs with their own passphrase.")) } }
        }
        (None, None) if site.desk().context().node_time_ms() < due_ms => notice(&say!(
            language,
            "Signed. It will be sent automatically once counts may be published: {time}.",
            time = format_date_time(due_ms)
        )),
        (None, None) => notice(language.say("Signed and saved. It will be sent when the connection is restored.")),
    }
}

fn render_seals_and_dissent(site: &PageState, count: &Count, language: Language) -> Html {
    let dissenting = count.protocol().map(|protocol| protocol.dissenting).unwrap_or_default();
    let names: Vec<String> = dissenting.into_iter().filter_map(|key| Some(find_member(site, key)?.1.name)).collect();
    html! {
        @if let Some(seals) = count.seals.as_ref().filter(|seals| !seals.is_empty()) {
            p { (say!(language, "Seals on the packed ballots: {seals}", seals = seals.join(" "))) }
        }
        @if !names.is_empty() { p { (language.say("Members with a dissenting opinion")) ": " (names.join(", ")) } }
    }
}

/// Renders a signing form for each member who has yet to sign. All but one are collapsed, so that the forms fit beside
/// the protocol's figures.
fn render_signers(site: &PageState, count: &Count, form: &FormData, language: Language) -> Html {
    let (signed, waiting): (Vec<_>, Vec<_>) = signers(site, count).into_iter().partition(|signer| signer.has_signed);
    let rejected = waiting.iter().position(|signer| form.text("key") == signer.key.to_string());
    let blank = FormData::default();
    html! {
        @for (index, ProtocolSigner { name, key, .. }) in waiting.iter().enumerate() {
            @let is_next = index == rejected.unwrap_or(0);
            @let field = FormField::password("passphrase", &say!(language, "Passphrase for {name}", name))
                .id(&format!("sign-{key}"))
                .state(if is_next { form } else { &blank });
            details open[is_next] {
                summary { (name) }
                form method="post" action=(url(language, "/protocol")) autocomplete="off" {
                    input type="hidden" name="step" value="sign";
                    input type="hidden" name="key" value=(key);
                    input type="hidden" name="record" value=[count.record()];
                    @if is_next { (field.autofocus()) } @else { (field) }
                    button { (language.say("Sign these figures")) }
                }
            }
        }
        @for signer in &signed { p.signed { "✓ " (say!(language, "{name} has signed.", name = signer.name)) } }
    }
}

fn render_after_signing(site: &PageState, count: &Count, form: &FormData, language: Language) -> Html {
    let code = count.record().map(|record| paper_code(&record)).unwrap_or_default();
    html! {
        p { (language.say("Code on the paper protocol")) ": " strong.code { (code) } }
        a.button id="print" href=(url(language, "/protocol/print")) { (language.say("Print the protocol")) }
        (super::secret_sheet::render_link(site, language))
        a.button.quiet href=(url(language, "/finish")) { (language.say("End of the day")) }
        @if !site.desk().counting().may_correct(count) {
            p { (language.say("If a figure is wrong, correct it here once the protocol is in the ledger.")) }
        }
        (proofs::render(site, count, form, language))
    }
}

pub(super) fn render_correction_form(site: &PageState, is_recorded: bool, language: Language) -> Html {
    if site.desk().context().are_corrections_closed() {
        let text =
            language.say("The results are sealed. The ledger accepts a new protocol only after a recount is ordered.");
        return html! { p #sealed { (text) } };
    }
    // In the order of their codes, which start at 1.
    let reasons = [
        language.say("arithmetic error"),
        language.say("a figure on the wrong line"),
        language.say("recounted"),
        language.say("decided by a commission or a court"),
        language.say("the paper was illegible"),
        language.say("the data for opening a count was lost"),
        language.say("another reason"),
    ];
    let reasons = (1..=EXPLANATION_MAX).zip(reasons).map(|(code, reason)| (code.to_string(), reason.to_owned()));
    html! {
        details {
            summary { (language.say("Correct the protocol")) }
            form method="post" action=(url(language, "/protocol")) {
                input type="hidden" name="step" value="correct";
                @if is_recorded {
                    p { (language.say("The new protocol will replace this one. Both stay in the ledger.")) }
                } @else {
                    p { (language.say("The new protocol will replace this one, even if somebody submits its printout.")) }
                }
                (FormField::select("reason", language.say("Reason"), reasons.collect()))
                button.quiet { (language.say("Type a new protocol")) }
            }
        }
    }
}

/// Returns the code of the reason that the user selected in the correction form.
pub(super) fn correction_reason(form: &FormData) -> u32 {
    form.text("reason").parse().ok().filter(|code| (1..=EXPLANATION_MAX).contains(code)).unwrap_or(EXPLANATION_MAX)
}

/// Adds one member's signature, or adds errors to the form.
pub(super) async fn add_signature(site: &PageState, form: &mut FormData, language: Language) -> Result<(), DeskError> {
    let Some((_, member)) = form.text("key").parse().ok().and_then(|key| find_member(site, key)) else {
        form.reject("", language.say("This member's key is not on this computer."));
        return Ok(());
    };
    // The figures may have been retyped in another window since this page was opened.
    let drafted = site.desk().day().count.and_then(|count| count.record());
    let Some(shown) = form.text("record").parse::<RecordId>().ok().filter(|shown| drafted == Some(*shown)) else {
        let text = language
            .say("The protocol has changed since this page was opened. Nothing was signed. Compare the figures again.");
        form.reject("", text);
        return Ok(());
    };
    let Some(key) = site.unlock_one(&member, form, "passphrase", language) else { return Ok(()) };
    // The page itself shows the other outcomes.
    if let Some(ReportOutcome::Recorded(flags)) = site.desk().sign_protocol(&shown, key.signer()).await?
        && !flags.is_empty()
    {
        let flags =
            flags.into_iter().filter_map(FlagCode::from_number).map(|flag| tamga_labels::flag_code(flag, language));
        let remarks = flags.collect::<Vec<_>>().join(" ");
        site.notices().remark = Some(say!(language, "Recorded with a flag: {remarks}", remarks));
    }
    Ok(())
}
