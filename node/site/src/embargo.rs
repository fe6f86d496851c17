//! Tells readers when counts will appear. Under rules version 4, each station may have its own embargo.

use maud::{Html, html};
use tamga_ledger::definition::EmbargoRule;
use tamga_ledger::record::UnitId;
use tamga_words::say;

use super::frame::PageContent;
use super::{Response, Scene, find};
use crate::view::{NoticeView, Supplement};

/// Returns the time at which the embargo has ended for every unit, in Unix milliseconds. The totals of hidden cells are
/// never published before then.
fn last_end_ms(scene: &Scene) -> u64 {
    scene.supplement.last_embargo_ms.unwrap_or_else(|| scene.site.core.trust().election().embargo_ms)
}

fn unit_end_ms(scene: &Scene, unit: UnitId) -> u64 {
    scene.supplement.unit(unit).map_or_else(|| last_end_ms(scene), |details| details.embargo_ms)
}

/// Returns whether a unit's counts are still under embargo.
pub(super) fn applies_to(scene: &Scene, unit: UnitId) -> bool {
    scene.published.sequenced_ms < unit_end_ms(scene, unit)
}

/// Returns whether the embargo ends separately for each station, so that counts appear as stations close.
pub(super) fn is_per_station(scene: &Scene) -> bool {
    scene.definition.choices().embargo == EmbargoRule::OwnStation
}

/// Renders a notice about the figures that are withheld until the last station closes. It is empty once the last
/// embargo has ended.
pub(super) fn for_election(scene: &Scene) -> Html {
    let end_ms = last_end_ms(scene);
    if !is_per_station(scene) {
        return until(scene, end_ms);
    }
    html! {
        @if scene.published.sequenced_ms < end_ms && !scene.definition.is_protocols_only() {
            p.aside {
                (scene.say(
                    "Each polling station's results appear after it closes. Totals of hidden ballots wait until:"
                ))
                " " (scene.time(end_ms))
            }
        }
    }
}

/// Renders the time at which a unit's embargo ends, or nothing if it has already ended.
pub(super) fn for_unit(scene: &Scene, unit: UnitId) -> Html {
    until(scene, unit_end_ms(scene, unit))
}

/// Renders the time at which the last embargo ends, or nothing if it has already ended.
pub(super) fn until_last(scene: &Scene) -> Html {
    until(scene, last_end_ms(scene))
}

fn until(scene: &Scene, end_ms: u64) -> Html {
    html! {
        @if scene.published.sequenced_ms < end_ms {
            p.aside {
                (scene.say("Counts by candidate are not shown before the embargo ends:")) " " (scene.time(end_ms))
            }
        }
    }
}

/// Finds the notice that announces the protocol with this short code.
pub(super) fn find_notice<'a>(supplement: &'a Supplement, code: &str) -> Option<(UnitId, &'a NoticeView)> {
    let mut units = supplement.units.iter();
    units.find_map(|details| Some((details.unit, details.notices.iter().find(|notice| notice.code == code)?)))
}

/// Renders links to the protocols that a unit has announced but not yet published. A mirror's crawler follows these
/// links to find their pages.
pub(super) fn pending_notices(scene: &Scene, unit: UnitId) -> Html {
    let size = scene.published.checkpoint.size.get();
    let is_pending =
        |notice: &&NoticeView| super::paper::find_leaf(scene, &notice.code).is_none_or(|leaf| leaf >= size);
    let notices = scene.supplement.unit(unit).map_or(&[][..], |details| &details.notices);
    html! {
        @for notice in notices.iter().filter(is_pending) {
            p {
                (scene.say("Signed, but not published yet:")) " "
                a href=(scene.link(&format!("p/{}", notice.code))) { (scene.say("Protocol")) " " (notice.code) }
            }
        }
    }
}

/// Renders the placeholder page that a protocol's QR code leads to while the protocol is announced but not yet
/// published.
pub(super) fn notice_page(scene: &Scene, unit: UnitId, notice: &NoticeView) -> Response {
    let station = unit.station;
    let time = scene.clock_text(unit_end_ms(scene, unit));
    let zone = scene.zone();
    let main = html! {
        p { a href=(scene.link(&format!("stations/{station}"))) { (find::station(scene, station)) } }
        @if applies_to(scene, unit) {
            p.note {
                (say!(
                    scene,
                    "The polling station has signed this protocol. Its figures will appear here after the embargo ends \
                     at {time} ({zone}).", time, zone
                ))
            }
        } @else {
            p.note.preliminary {
                (say!(
                    scene,
                    "The polling station announced this protocol, but has not published it. The embargo ended at \
                     {time} ({zone}). If it is still missing an hour after that, ask the polling station and tell \
                     observers.",
                    time, zone
                ))
            }
        }
        p { a href=(scene.link(&format!("records/{}", notice.leaf))) { (scene.say("Verify this record in the browser")) } }
    };
    let title = format!("{} {}", scene.say("Protocol"), notice.code);
    PageContent::new(&format!("p/{}", notice.code), &title, main).answer(scene)
}
