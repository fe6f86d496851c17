//! The acts and doubts that belong beside a place's votes.
//!
//! Every table of votes names its [`Place`], and takes its notice from here. A reader may arrive at any page, for
//! example from a printed QR code, so no page relies on another to say that its figures do not count.

use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_ledger::record::UnitId;

use super::quantities::Stations;
use super::{Scene, decisions};

/// The place whose votes a page shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Place {
    /// A constituency, or any part of its votes.
    Contest(u32),
    /// The stations of a region or district.
    Territory(u32),
    Unit(UnitId),
}

impl Place {
    /// Returns a few words for a table's caption or row, if an act in force concerns these votes.
    pub(super) fn label(self, scene: &Scene) -> Option<String> {
        let annulled = scene.say("the vote is annulled");
        let recounted = scene.say("being recounted");
        match self {
            Self::Contest(number) if is_contest_annulled(scene, number) => Some(annulled.to_owned()),
            Self::Contest(number) => {
                // Some ledgers keep a unit's votes in the sums until its recount is filed.
                let mut rows = scene.view().results.constituencies.iter();
                let is_awaited = rows.any(|row| row.constituency == number && !row.recounts().is_empty());
                (is_awaited && !scene.excludes_recounts()).then(|| format!("{}: {recounted}", scene.say("In part")))
            }
            Self::Unit(unit) if explain_annulment(scene, unit).is_some() => Some(annulled.to_owned()),
            Self::Unit(unit) => awaits_recount(scene, unit).then(|| recounted.to_owned()),
            Self::Territory(number) => {
                let [void, awaited] = list_affected_units(scene, number).map(|units| !units.is_empty());
                let is_whole = scene.supplement.territory(number).is_some_and(|result| result.protocols.of == 0);
                let parts: Vec<_> = void.then_some(annulled).into_iter().chain(awaited.then_some(recounted)).collect();
                match parts.join(", ") {
                    text if text.is_empty() => None,
                    text if is_whole => Some(text),
                    text => Some(format!("{}: {text}", scene.say("In part"))),
                }
            }
        }
    }

    /// Renders the [label](Self::label) on a line of its own.
    pub(super) fn render_label(self, scene: &Scene) -> Html {
        html! { @if let Some(label) = self.label(scene) { br; small.flag { (label) } } }
    }

    /// Renders in full what the acts in force do to these votes.
    pub(super) fn render_acts(self, scene: &Scene) -> Html {
        let cite = |effect, unit, constituency| decisions::cite_acts(scene, effect, unit, constituency);
        match self {
            Self::Contest(number) => html! {
                @if is_contest_annulled(scene, number) {
                    (render_band(explain_annulled_contest(scene), &cite("annul", None, number)))
                }
            },
            Self::Unit(unit) => {
                let annulment = explain_annulment(scene, unit).map(|why| (why, "annul"));
                let recount = awaits_recount(scene, unit).then(|| (explain_recount(scene), "recount"));
                let Some((why, effect)) = annulment.or(recount) else { return html! {} };
                let home = scene.definition.shown_constituency(unit.station);
                let is_one_of_several =
                    scene.view().units_of(unit.station).len() > 1 && !is_contest_annulled(scene, home);
                let name = html! { @if is_one_of_several { "(" (scene.lang.unit(unit.unit)) ") " } };
                render_band(why, &html! { (name) (cite(effect, Some(unit), home)) })
            }
            Self::Territory(number) => {
                let [void, awaited] = list_affected_units(scene, number).map(|units| Stations::from_units(&units));
                html! {
                    @for line in void.caption_annulled(scene).into_iter().chain(awaited.caption_recounted(scene)) {
                        p.flag { a href=(scene.link("acts")) { (line) } }
                    }
                }
            }
        }
    }
}

impl Scene {
    /// Returns whether an act has annulled a unit's votes or ordered their recount. They must not be shown in green.
    pub(super) fn has_notice(&self, unit: UnitId) -> bool {
        Place::Unit(unit).label(self).is_some()
    }
}

/// Renders the acts and the doubts about a contest, for a page that shows part of its votes without its status.
pub(super) fn render_contest(scene: &Scene, constituency: u32) -> Html {
    html! {
        (Place::Contest(constituency).render_acts(scene))
        @if let Some(warning) = terms::warning(scene.supplement.standing(constituency), scene.lang) {
            p.note.preliminary { a href=(scene.constituency_link(constituency)) { (warning) } "." }
        }
    }
}

fn render_band(text: &str, citations: &Html) -> Html {
    html! { div.band { p { strong { (text) } " " (citations) } } }
}

pub(super) fn is_contest_annulled(scene: &Scene, constituency: u32) -> bool {
    let mut rows = scene.view().results.constituencies.iter();
    rows.any(|row| row.constituency == constituency && !row.standing.annulled_by.is_empty())
}

/// Explains why a unit's votes for its own constituency are annulled. Returns `None` if they are not.
pub(super) fn explain_annulment(scene: &Scene, unit: UnitId) -> Option<&'static str> {
    if scene.view().results.annulled.binary_search(&unit).is_ok() {
        return Some(scene.say("The vote here is annulled. Its votes are not counted."));
    }
    // When only the constituency is annulled, the station's ballots for other constituencies still count, so the ledger
    // does not list the station as annulled.
    let home = scene.definition.shown_constituency(unit.station);
    is_contest_annulled(scene, home).then(|| explain_annulled_contest(scene))
}

fn explain_annulled_contest(scene: &Scene) -> &'static str {
    match scene.is_single_office() {
        true => scene.say("The election is annulled. The votes are not counted."),
        false => scene.say("The vote in this constituency is annulled. The votes for its candidates are not counted."),
    }
}

fn awaits_recount(scene: &Scene, unit: UnitId) -> bool {
    scene.view().results.awaiting_recount.binary_search(&unit).is_ok()
}

fn explain_recount(scene: &Scene) -> &'static str {
    match scene.excludes_recounts() {
        true => scene.say("A recount has been ordered here. These votes are not counted until it is filed."),
        false => scene.say("A recount has been ordered here. These figures may change."),
    }
}

/// Returns a territory's units that are annulled, and the others that await a recount.
fn list_affected_units(scene: &Scene, territory: u32) -> [Vec<UnitId>; 2] {
    [scene.view().results.annulled.clone(), scene.view().recounts()].map(|mut units| {
        units.retain(|unit| scene.definition.territory_contains(territory, unit.station));
        units
    })
}
