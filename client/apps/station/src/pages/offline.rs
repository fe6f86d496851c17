//! The notices and the form about offline work: the allowance, the connection, and the voters whom the registry
//! did not confirm.

use super::{PageState, members};
use crate::admission::Reachable;
use maud::{Html, html};
use tamga_web::{FormData, url};
use tamga_words::{Language, say};

/// The number of remaining offline identifications from which members are warned, and can sign to continue.
pub(super) const WARN_FROM: u32 = 20;
/// The id of the form for continuing beyond the allowance, and the name of the field that marks it as sent.
const FORM: &str = "allowance";

/// Renders how much of the offline allowance is left, if the desk is offline or has used some of it.
pub(super) fn render_allowance(site: &PageState, language: Language) -> Html {
    let day = site.desk().day();
    let allowance = site.desk().admission().offline_allowance();
    let is_low = allowance.left <= WARN_FROM && !allowance.may_exceed;
    let left = allowance.left;
    let total = allowance.total;
    html! {
        @if day.is_open() && (day.is_offline() || day.identified_offline > 0) {
            p.waits[is_low] id="allowance-left" {
                (say!(language, "Offline allowance: {left} of {total} voters left.", left, total))
                @if allowance.may_exceed {
                    " " (language.say("The members have signed to continue beyond it."))
                } @else if is_low {
                    " " a href=(url(language, "/day#allowance")) { (language.say("Continue beyond the allowance")) }
                }
            }
        }
    }
}

/// Renders the form with which members decide to continue beyond the allowance, once little of it is left.
pub(super) fn render_allowance_form(site: &PageState, language: Language, sent: &FormData) -> Html {
    let day = site.desk().day();
    let allowance = site.desk().admission().offline_allowance();
    let blank = FormData::default();
    let sent = if sent.has(FORM) { sent } else { &blank };
    let title = language.say("Continue beyond the allowance");
    html! {
        @if day.is_open() && allowance.left <= WARN_FROM && !allowance.may_exceed {
            details open[!sent.is_empty() || (allowance.left == 0 && day.identified_offline > 0)] {
                summary { strong { (title) } }
                form id=(FORM) method="post" action=(url(language, "/day/allowance")) autocomplete="off" {
                    input type="hidden" name=(FORM) value="yes";
                    p {
                        (language.say("Voters on this station's list can then still vote offline. The ledger accepts \
                             them, but flags each one beyond the allowance. Your decision is filed as an incident."))
                    }
                    (members::render_signature_fields(site, language, FORM, sent))
                    button { (title) }
                }
            }
        }
    }
}

/// Handles the form that [`render_allowance_form`] renders. Errors are added to `form`.
pub(super) async fn sign_allowance_form(site: &PageState, form: &mut FormData, language: Language) {
    let names = members::chosen_names(site, form);
    let Some(keys) = members::unlock(site, form, language) else { return };
    if let Some((_, author)) = keys.first()
        && let Err(error) = site.desk().admission().exceed_allowance(author.signer(), &names).await
    {
        form.reject("", language.translate_error(&error));
    }
}

/// Tells the members of a desk that works offline whether they can go back online.
pub(super) fn render_connection(site: &PageState, language: Language) -> Html {
    html! {
        @match site.desk().admission().reachable() {
            Reachable::Nothing => {}
            Reachable::OnlyNodes => {
                p.waits id="registry-down" {
                    (language.say("The ledger can be reached, but the registry cannot. Continue to work offline."))
                }
            }
            Reachable::NodesAndRegistry => {
                p.notice.bad {
                    (language.say("The connection seems to be back. To serve voters from other stations again, members \
                         must sign “Connection restored”."))
                    " " a href=(url(language, "/day")) { (language.say("Election day")) }
                }
            }
        }
    }
}

/// Renders how often the registry has contradicted the station's own list.
pub(super) fn render_disagreements(site: &PageState, language: Language) -> Html {
    let visits = site.desk().admission().unconfirmed_visits();
    let count = visits.len();
    let elsewhere = visits.iter().filter(|visit| visit.was_elsewhere()).count();
    html! {
        @if count > 0 {
            p.conflict id="disagreements" {
                (say!(
                    language,
                    "Voters on this station's list whom the registry did not confirm: {count}. The ledger flags them \
                     as identified offline. Of these, already admitted elsewhere and given no ballot: {elsewhere}. \
                     File an incident, and tell the commission.",
                    count,
                    elsewhere
                ))
            }
        }
    }
}
