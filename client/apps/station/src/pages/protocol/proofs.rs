//! The part of the protocol page that shows the proofs of hidden counts, and signs new ones.

use crate::pages::{PageState, members};
use crate::{Count, DeskError, ProofStatus};
use maud::{Html, html};
use tamga_ledger::sign::Signer;
use tamga_web::{FormData, url};
use tamga_words::{Language, say};

/// Renders the status of a signed protocol's cell proofs, and the web form for creating a new proof.
pub(super) fn render(site: &PageState, count: &Count, form: &FormData, language: Language) -> Html {
    let status = if site.desk().counting().has_part() { ProofStatus::NotNeeded } else { count.proof_status() };
    let text = match &status {
        ProofStatus::NotNeeded => return html! {},
        ProofStatus::Pending => {
            language.say("The proof of the hidden counts is signed. It is sent after the protocol.").to_owned()
        }
        ProofStatus::Recorded => {
            language.say("The proof of the hidden counts is in the ledger. There are no files to hand over.").to_owned()
        }
        ProofStatus::Missing => language.say("The hidden counts have no proof yet.").to_owned(),
        ProofStatus::Rejected(reason) => {
            say!(
                language,
                "The proof of the hidden counts was rejected: {reason}",
                reason = language.translate_error(language.say(reason))
            )
        }
        ProofStatus::Complaint => {
            language.say("A holder has shown that its share of the hidden counts is invalid.").to_owned()
        }
    };
    let is_needed = status.needs_new_proof();
    let title = language.say("Sign a new proof");
    html! {
        p.notice.bad[is_needed] { (text) }
        @if status != ProofStatus::Pending {
            details open[is_needed || form.text("step") == "prove"] {
                summary { (title) }
                form method="post" action=(url(language, "/protocol")) autocomplete="off" {
                    input type="hidden" name="step" value="prove";
                    input type="hidden" name="proofs" value=(count.attachment_count());
                    p {
                        @if is_needed {
                            (language.say("These ballots are left out of all totals until the members sign a new \
                                 proof."))
                        } @else {
                            (language.say("Only do this if a holder or the commission asks for it."))
                        }
                    }
                    (members::render_signature_fields(site, language, "proof", form))
                    button { (title) }
                }
            }
        }
    }
}

/// Handles the form for signing a new cell proof. Duplicate submissions are ignored, because the ledger accepts only a
/// few proofs per cell.
pub(super) async fn sign(site: &PageState, form: &mut FormData, language: Language) -> Result<(), DeskError> {
    let Some(keys) = members::unlock(site, form, language) else { return Ok(()) };
    let current = site.desk().day().count.map(|count| count.attachment_count().to_string());
    if current.as_deref() != form.get("proofs") {
        return Ok(());
    }
    let signers: Vec<&dyn Signer> = keys.iter().map(|(_, key)| key.signer()).collect();
    site.desk().prove_again(&signers).await
}
