//! The volunteer's section: the protocol to send, and how far their copy has come.

use super::{View, papers};
use crate::people::SCANNER_STATION;
use crate::roles::{Role, Trouble};
use crate::round::Round;
use crate::volunteer::CopyStage;
use maud::{Html, html};
use tamga_web::url;
use tamga_words::Language;

pub(super) fn render(view: &View) -> Html {
    let round = view.round.as_ref().filter(|_| view.progress.taken.contains(&Role::Volunteer));
    html! {
        div.volunteer {
            div #copy data-live aria-live="polite" { @if let Some(round) = round { (render_task(view, round)) } }
            div #wall data-live {
                @if let Some(round) = round.filter(|_| view.progress.has_counted()) {
                    (render_protocol(round, view.language))
                }
            }
        }
    }
}

fn render_task(view: &View, round: &Round) -> Html {
    let language = view.language;
    let stage = round.observers.stage();
    let is_due = stage == CopyStage::Awaited && view.progress.has_counted();
    let is_filed = stage >= CopyStage::Corrected;
    let text = match stage {
        CopyStage::Awaited if is_due => language.say(
            "Station 1002 has posted this protocol. Save the picture, choose it on your personal page, and type its \
             figures there. The day does not wait for you.",
        ),
        CopyStage::Awaited | CopyStage::Early => {
            language.say("You observe station 1002. A picture of its protocol appears here once the votes are counted.")
        }
        CopyStage::Checking => language.say("Your copy has arrived. A second person is typing it from the picture…"),
        CopyStage::Corrected => language.say(
            "The second typist read the figures differently, and a third person agreed with them. The corrected copy \
             is on the ledger.",
        ),
        CopyStage::Filed => language.say("The second typist read the same figures, and your copy is on the ledger."),
    };
    html! {
        div.now.turn[is_due].busy[stage == CopyStage::Checking] data-stage=(format!("{stage:?}")) {
            p.headline { (Role::Volunteer.card(language).title) }
            p { (text) }
            @if is_filed {
                @if view.progress.troubles.contains(&Trouble::Protocol) {
                    p { (language.say("The site compares your copy with the protocol that the station filed.")) }
                }
                @let path = url(language, &format!("/stations/{SCANNER_STATION}"));
                a #see-copy .button href=(round.cluster.founded.url() + &path) target="_blank" {
                    (language.say("See your copy on the public site"))
                }
            }
            p.links {
                a #volunteer-link href=(view.url("/role/volunteer")) target="_blank" {
                    (language.say("Open your personal page"))
                }
                a #coordinator-link href=(view.url("/coordinator")) target="_blank" {
                    (language.say("See what the coordinator sees"))
                }
            }
        }
    }
}

/// Renders the protocol as the text of a canvas, on which the page's script draws it.
fn render_protocol(round: &Round, language: Language) -> Html {
    let Some(station) = round.station(SCANNER_STATION) else { return html! {} };
    html! {
        canvas #protocol {
            p { (language.say("Protocol of station 1002")) }
            p { (language.say("Practice election")) }
            dl { (papers::render_rows(&papers::list_figures(station, station.posted_figures(), language))) }
        }
        a #save-picture .button href="#wall" download="protocol-1002.png" { (language.say("Save the picture")) }
    }
}
