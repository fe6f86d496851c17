//! Renders a station's equipment and the custody history of a single item.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use tamga_ledger::kinds::CHECKS;
use tamga_ledger::state::CustodyStatus;

use super::frame::{PageContent, not_found};
use super::{Response, Scene, find, lists};
use crate::record_index;
use crate::view::{PieceView, UnitView};
use tamga_labels::links::encoded;

/// The maximum number of events shown on an equipment item's page. The rest are available through the API.
const PAGE: usize = 100;

/// Serves `GET /{lang}/equipment/{serial}`, the page for one equipment item.
pub(super) fn page(scene: Scene) -> Response {
    let serial = scene.segment("serial").to_owned();
    let (lines, more) = {
        let lists = scene.site.record_index.now();
        let (here, next) = record_index::page(lists::up_to(&scene, lists.serial(&serial)), 0, PAGE);
        (here.to_vec(), next)
    };
    if lines.is_empty() {
        return not_found(&scene);
    }
    let json = format!("/api/v1/custody/{}", encoded(&serial));
    let piece = scene.view().equipment.iter().find(|piece| piece.serial == serial);
    let title = format!("{}: {serial}", scene.say("Equipment"));
    let main = html! {
        @match piece {
            Some(piece) => (card(&scene, piece)),
            None if scene.view().equipment.is_empty() => p { (scene.say("This election keeps no inventory.")) },
            None => p.flag { (scene.say("A station reported this number, but it is not in the inventory.")) },
        }
        h2 { (scene.say("Records")) }
        (lists::table(&scene, &lines, &title))
        @if let Some(next) = more { p { a href=(format!("{json}?from={next}")) { (scene.say("Next")) " (JSON)" } } }
    };
    let path = format!("equipment/{}", encoded(&serial));
    PageContent::new(&path, &title, main).json(&json).answer(&scene)
}

/// Renders a station's equipment. Empty if none is known.
pub(super) fn for_station<'a>(scene: &Scene, station: u32, units: impl Iterator<Item = &'a UnitView>) -> Html {
    let all = scene.view().equipment.iter().map(|piece| &**piece);
    let here: Vec<&PieceView> = all.filter(|piece| piece.about.station == Some(station)).collect();
    // An inventory is optional. Without one, there is nothing to compare a station's serial numbers with.
    let has_inventory = !scene.view().equipment.is_empty();
    let units: Vec<&UnitView> = units.filter(|unit| has_inventory && unit.equipment != Default::default()).collect();
    html! {
        @if !here.is_empty() || !units.is_empty() {
            section aria-labelledby="equipment" {
                h2 #equipment { (scene.say("Equipment")) }
                p.aside { (scene.say("This is the inventory as recorded in the ledger; at least two people sign each event. It is \
                     compared with the serial numbers that the station reported when it opened.")) }
                @for unit in units { (readiness(scene, unit)) }
                @if !here.is_empty() {
                    div.wide tabindex="0" role="region" aria-labelledby="equipment" { (table(scene, &here)) }
                }
            }
        }
    }
}

fn readiness(scene: &Scene, unit: &UnitView) -> Html {
    let found = &unit.equipment;
    let named = |word: &str, serials: &[String]| {
        html! {
            @if !serials.is_empty() {
                li.flag { (word) " " @for (place, serial) in serials.iter().enumerate() {
                    @if place > 0 { ", " }
                    a href=(scene.link(&format!("equipment/{}", encoded(serial)))) { (serial) }
                } }
            }
        }
    };
    html! {
        p.sentence {
            @if has_parts(scene, unit.unit.station) { (scene.lang.unit(unit.unit.unit)) ": " }
            (scene.say("items in use")) " " (scene.lang.number(found.deployed.into())) ", "
            (scene.say("ready")) " " (scene.lang.number(found.ready.into())) "."
        }
        ul {
            (named(scene.say("Not ready:"), &found.unready))
            (named(scene.say("Listed here in the inventory, but not reported by the station:"), &found.unused))
            (named(scene.say("Reported by the station, but listed in the inventory as elsewhere or not in use:"), &found.elsewhere))
            @if found.unknown > 0 {
                li.flag { (scene.say("Numbers reported by the station that are not in the inventory:")) " " (scene.lang.number(found.unknown.into())) }
            }
        }
    }
}

/// Renders one equipment item as a list, because a six-column table is too wide for a phone.
fn card(scene: &Scene, piece: &PieceView) -> Html {
    html! {
        dl {
            dt { (scene.say_column("Serial number")) } dd { code { (piece.serial) } }
            dt { (scene.say_column("Kind of equipment")) } dd { (tamga_labels::equipment(piece.item, scene.lang)) }
            dt { (scene.say_column("Status")) } dd { (custody_status(scene, piece)) }
            dt { (scene.say_column("Place")) }
            dd {
                @match piece.about.station {
                    Some(station) => a href=(scene.link(&format!("stations/{station}"))) { (place(scene, piece)) },
                    None => (place(scene, piece)),
                }
            }
            dt { (scene.say_column("Sealed")) } dd { (if piece.sealed { scene.say("yes") } else { scene.say("no") }) }
            dt { (scene.say_column("Ready")) } dd { (ready(scene, piece)) (failed_checks(scene, piece)) }
        }
    }
}

fn custody_status(scene: &Scene, piece: &PieceView) -> Html {
    html! {
        (tamga_labels::custody_status(piece.stand, scene.lang))
        @if piece.key_valid == Some(false) { ", " (scene.say("its key is revoked")) }
    }
}

/// Returns whether a station has several units, each with its own equipment. Most have only one.
fn has_parts(scene: &Scene, station: u32) -> bool {
    scene.definition.station(station).is_some_and(|station| station.units.len() > 1)
}

/// Describes where an item of equipment is: its station or constituency, followed by its storage site if known. The
/// unit is included if the station has more than one.
fn place(scene: &Scene, piece: &PieceView) -> String {
    let about = match (piece.about.station, piece.about.unit) {
        (Some(station), Some(unit)) if has_parts(scene, station) => {
            format!("{}, {}", find::station(scene, station), scene.lang.unit(unit))
        }
        (Some(station), _) => find::station(scene, station),
        _ => {
            let constituency = piece.about.constituency.and_then(|number| scene.definition.constituency(number));
            constituency.map_or_else(String::new, |found| scene.constituency_name(found))
        }
    };
    join_location(&about, &piece.place)
}

/// Joins an item's station or constituency and its storage site into one string, skipping empty parts.
fn join_location(place: &str, store: &str) -> String {
    let known: Vec<&str> = [place, store].into_iter().filter(|one| !one.is_empty()).collect();
    if known.is_empty() { "–".to_owned() } else { known.join(", ") }
}

fn table(scene: &Scene, pieces: &[&PieceView]) -> Html {
    html! {
        table {
            thead {
                tr {
                    th scope="col" { (scene.say("Serial number")) }
                    th scope="col" { (scene.say("Kind of equipment")) }
                    th scope="col" { (scene.say("Status")) }
                    th scope="col" { (scene.say("Place")) }
                    th scope="col" { (scene.say("Sealed")) }
                    th scope="col" { (scene.say("Ready")) }
                }
            }
            tbody {
                @for piece in pieces {
                    tr {
                        th scope="row" {
                            a href=(scene.link(&format!("equipment/{}", encoded(&piece.serial)))) { (piece.serial) }
                        }
                        td { (tamga_labels::equipment(piece.item, scene.lang)) }
                        td { (custody_status(scene, piece)) }
                        td { (place(scene, piece)) }
                        td { (if piece.sealed { scene.say("yes") } else { scene.say("no") }) }
                        td { (ready(scene, piece)) }
                    }
                }
            }
        }
    }
}

/// Renders whether an equipment item is ready for use, with the number of failed checks. Lost and retired items show a
/// dash.
fn ready(scene: &Scene, piece: &PieceView) -> Html {
    html! {
        @if matches!(piece.stand, CustodyStatus::Lost | CustodyStatus::Retired) { "–" }
        @else if piece.ready { (scene.say("yes")) }
        @else if is_unchecked(piece) { (scene.say("no")) ", " (scene.say("not checked")) }
        @else {
            (scene.say("no"))
            @if !piece.missing.is_empty() { " (" (scene.lang.number(piece.missing.len() as u64)) ")" }
        }
    }
}

/// Returns whether an equipment item has not been checked since its last use. Unchecked items are normal after election
/// day, and do not indicate a failed check.
fn is_unchecked(piece: &PieceView) -> bool {
    piece.missing.len() == CHECKS.len()
}

/// Renders the names of the readiness checks that an equipment item has failed.
fn failed_checks(scene: &Scene, piece: &PieceView) -> Html {
    html! {
        @if !piece.ready && !is_unchecked(piece) && !matches!(piece.stand, CustodyStatus::Lost | CustodyStatus::Retired) {
            @for (place, point) in piece.missing.iter().enumerate() {
                @if place == 0 { ": " } @else { ", " }
                (point_name(scene, point))
            }
        }
    }
}

fn point_name<'a>(scene: &Scene, point: &'a str) -> &'a str {
    match point {
        "power" => scene.say("power"),
        "battery" => scene.say("battery"),
        "clock" => scene.say("clock"),
        "software" => scene.say("software"),
        "connection" => scene.say("connection"),
        "paper" => scene.say("paper"),
        "reader" => scene.say("reader"),
        "counters-zero" => scene.say("counters at zero"),
        _ => point,
    }
}

#[cfg(test)]
mod tests {
    use tamga_ledger::kinds::EquipmentKind;

    use super::*;
    use crate::view::DecisionSubject;

    #[test]
    fn unchecked_equipment_is_not_shown_as_faulty() {
        let piece = |missing: &[&str]| PieceView {
            entered: 1,
            leaf: 2,
            serial: "S-1".to_owned(),
            item: EquipmentKind::Scanner,
            stand: CustodyStatus::Held,
            about: DecisionSubject::default(),
            place: String::new(),
            holder: String::new(),
            sealed: false,
            key: None,
            key_valid: None,
            missing: missing.iter().map(|point| (*point).to_owned()).collect(),
            ready: missing.is_empty(),
        };
        assert!(is_unchecked(&piece(&CHECKS)));
        assert!(!is_unchecked(&piece(&["power"])) && !is_unchecked(&piece(&[])));
    }

    #[test]
    fn equipment_location_is_shown_with_or_without_a_station() {
        assert_eq!(join_location("", "Склад 1, Ош"), "Склад 1, Ош");
        assert_eq!(join_location("15 Ноокен", "склад"), "15 Ноокен, склад");
        assert_eq!(join_location("УИК № 7", ""), "УИК № 7");
        assert_eq!(join_location("", ""), "–");
    }
}
