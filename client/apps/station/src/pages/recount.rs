//! The notice, on every page, that a legal act has ordered a recount.

use super::PageState;
use maud::{Html, html};
use tamga_web::url;
use tamga_words::{Language, say};

/// The code for a recount among the reasons for replacing a protocol.
const RECOUNTED: u32 = 3;

pub(super) fn render_order(site: &PageState, language: Language) -> Html {
    let desk = site.desk();
    let Some(order) = desk.context().awaited_recount().filter(|_| !desk.context().is_further()) else {
        return html! {};
    };
    let date = order.act.date.rsplit('-').collect::<Vec<_>>().join(".");
    html! {
        section.notice.bad.screen id="recount" {
            p {
                strong { (say!(language, "Act {number} of {date} orders a recount here.", number = order.act.number, date)) }
                " " (language.say("Count the ballots again, and sign a new protocol. Both protocols stay in the ledger."))
            }
            @if desk.day().count.is_some_and(|count| count.is_recorded()) || desk.context().protocol_from_elsewhere().is_some() {
                form method="post" action=(url(language, "/protocol")) {
                    input type="hidden" name="step" value="correct";
                    input type="hidden" name="reason" value=(RECOUNTED);
                    button { (language.say("Type the protocol of the recount")) }
                }
            }
        }
    }
}
