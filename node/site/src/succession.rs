//! Shows a ledger's links to its predecessor and its successors. A replaced ledger has no pages of results.

use maud::{Html, html};
use tamga_labels::succession::{describe_link, describe_predecessor};
use tamga_ledger::succession::{Link, LinkKind, Predecessor};

use super::frame::{PageContent, organisation};
use super::{Response, Scene};

impl Scene {
    /// Returns whether a correction has replaced the ledger, even if the page shows an earlier moment.
    pub(super) fn is_replaced(&self) -> bool {
        self.latest.links.iter().any(|link| link.replaces)
    }
}

/// Renders the notices at the top of every page. The switch between two rounds already shows a second round's origin.
pub(super) fn notices(scene: &Scene) -> Html {
    let predecessor = Predecessor::from_origin(&scene.site.core.trust().election().origin_prefix);
    let predecessor = predecessor.filter(|one| one.kind != LinkKind::SecondRound || scene.other_round.is_none());
    html! {
        @if let Some(predecessor) = predecessor {
            p.aside #predecessor { (describe_predecessor(&predecessor, scene.lang)) }
        }
        @for link in &scene.latest.links { (notice(scene, link)) }
    }
}

/// Each address is one organisation's word, so it comes with that organisation's name.
fn notice(scene: &Scene, link: &Link) -> Html {
    html! {
        p.note.preliminary[link.replaces] data-link=(link.kind.slug()) {
            (describe_link(link, &scene.site.core.trust().election().organisations, scene.lang))
            @for address in &link.addresses {
                br; a href={ (address.url) "/" (scene.lang.code()) "/" } rel="nofollow" { (address.url) }
                " (" (organisation(&scene.site, scene.lang, &address.organisation)) ")"
            }
        }
    }
}

/// Stands in for a page of results.
pub(super) fn replaced_page(scene: Scene) -> Response {
    let main = html! {
        p { (scene.say("The records stay here as evidence. The candidates, the stations and the result are in the correction.")) }
    };
    PageContent::new("", scene.say("This ledger has been replaced"), main).answer(&scene)
}
