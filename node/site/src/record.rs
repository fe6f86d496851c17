//! The page for a single record: its content, what it corrects and how to verify it.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use maud::{Html, html};
use serde_json::Value;
use tamga_labels::links::qr_svg;
use tamga_labels::places::has_codes;
use tamga_ledger::entry::{Entry, Payload};
use tamga_ledger::kinds::{Body as _, Content, Kind, Protocol, ProtocolBasis};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::record::{Record, Scope, UnitId};
use tamga_ledger::submission::record_of;
use tamga_ledger::summary::paper_code;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::verdict::Verdict;

use super::frame::{PageContent, not_found, server_error};
use super::{Response, Scene, assets, check, codes, decisions, find, lists, local_time, station};
use crate::body;
use crate::record_index::check_leaf;
use tamga_labels::ballot::has_own_numbers;

/// Serves `GET /{lang}/records/{leaf}`, the page for one record.
pub(super) fn page(scene: Scene) -> Response {
    let size = scene.published.checkpoint.size;
    let Some(leaf) = scene.segment("leaf").parse().ok().and_then(|leaf: u64| check_leaf(leaf, size)) else {
        return not_found(&scene);
    };
    let Some(bytes) = scene.site.core.entry(leaf) else { return server_error(&scene) };
    let Ok(entry) = Entry::from_bytes(&bytes) else { return server_error(&scene) };
    let record = record_of(&entry);
    let named = || Some(scene.site.core.lookup(&record.as_ref()?.supersedes.0?)?.get());
    let earlier = entry.verdict.replaced_leaf().or_else(named).and_then(|leaf| earlier(&scene, leaf));
    let title = format!("{} {leaf}", scene.say("Entry"));
    let protocol_unit = record.as_ref().and_then(|record| find_unit_in_force(&scene, record, leaf));
    let main = html! {
        @if let Some(record) = &record { (render_notices(&scene, &entry, record, leaf.get())) }
        @if let Some(unit) = protocol_unit { (super::evidence::render_elsewhere(&scene, unit)) }
        (about(&scene, &entry, record.as_ref()))
        (remarks(&scene, &entry.verdict, record.as_ref()))
        (decisions::record_effect(&scene, leaf.get()))
        @if let Some(record) = &record { (on_paper(&scene, &entry, record)) }
        @if let (Some((place, before)), Some(record)) = (&earlier, &record) { (difference(&scene, *place, before, record)) }
        (super::scans::render_record(&scene, leaf.get()))
        (verification(&scene, leaf, record.as_ref().and_then(|record| record.scope.station())))
        @if let Some(record) = &record { (content(&scene, record)) }
        @else { p { (scene.say("Only a stub of this record is kept, because its content must not be public.")) } }
    };
    let path = format!("records/{leaf}");
    let json = format!("/api/v1/entries/{leaf}");
    let scripts = [assets::BLAKE3, assets::VERIFY, assets::VERIFY_PAGE];
    PageContent::new(&path, &title, main).json(&json).scripts(&scripts).answer(&scene)
}

/// Renders the acts about the unit whose figures a record may state, and says if it is a hand protocol that no longer
/// counts.
fn render_notices(scene: &Scene, entry: &Entry, record: &Record, leaf: u64) -> Html {
    let Scope::Unit(unit) = record.scope else { return html! {} };
    let is_hand = entry.verdict.is_accepted()
        && Content::decode_as::<Protocol>(record).is_ok_and(|one| one.basis != ProtocolBasis::Machine);
    let in_force = scene.view().unit(unit).and_then(|view| view.hand.as_ref()).filter(|_| is_hand);
    html! {
        (super::notices::Place::Unit(unit).render_acts(scene))
        @if let Some(other) = in_force.filter(|other| other.leaf != leaf) {
            p.note.preliminary {
                @if other.leaf < leaf { (tamga_labels::assessment::terms::recount_set_aside(scene.lang)) }
                @else { (scene.say("This protocol is in the ledger, but a newer one has replaced it.")) }
            }
        }
    }
}

/// Returns a record's unit if the record is one of its protocols in force, which the assessment is about.
fn find_unit_in_force(scene: &Scene, record: &Record, leaf: LeafIndex) -> Option<UnitId> {
    let Scope::Unit(unit) = record.scope else { return None };
    let view = scene.view().unit(unit)?;
    view.hand.iter().chain(&view.machine).any(|protocol| protocol.leaf == leaf.get()).then_some(unit)
}

/// Returns the published protocol at `leaf` with that leaf, so that a correction can be compared with it.
fn earlier(scene: &Scene, leaf: u64) -> Option<(u64, Protocol)> {
    let leaf = check_leaf(leaf, scene.published.checkpoint.size)?;
    let bytes = scene.site.core.entry(leaf)?;
    let record = record_of(&Entry::from_bytes(&bytes).ok()?)?;
    Some((leaf.get(), Content::decode_as::<Protocol>(&record).ok()?))
}

fn about(scene: &Scene, entry: &Entry, record: Option<&Record>) -> Html {
    let kind = match (&entry.payload, record) {
        (Payload::Stub(stub), _) => stub.kind,
        (_, Some(record)) => record.kind,
        (_, None) => 0,
    };
    let unit = record.and_then(|record| match record.scope {
        Scope::Unit(unit) => Some((unit.station, unit.unit)),
        Scope::Station(station) => Some((station, 0)),
        Scope::Election | Scope::Constituency(_) => None,
    });
    let is_official_figures =
        kind == Kind::Countersign as u16 && record.is_some_and(|one| one.kind_version == OfficialFigures::VERSION);
    let name = if is_official_figures { scene.say("Official figures") } else { lists::kind_word(scene.lang, kind) };
    let signers = record.map_or(&[][..], |record| &record.signers);
    html! {
        dl {
            dt { (scene.say_column("Kind")) } dd { (name) }
            dt { (scene.hyphenate(scene.lang.say_as("site", "Time"))) } dd { (scene.time(entry.time_ms)) }
            @if let Some((number, unit)) = unit {
                dt { (scene.say_column("Polling station")) }
                dd {
                    @let parts = scene.definition.station(number).map_or(0, |station| station.units.len());
                    a href=(scene.link(&format!("stations/{number}"))) { (find::station(scene, number)) }
                    @if unit > 0 && parts > 1 { ", " (scene.lang.unit(unit)) }
                }
            }
            dt { (scene.hyphenate(scene.lang.say_as("site", "Verdict"))) } dd { (lists::verdict_word(scene.lang, entry.verdict.number())) }
            dt { (scene.say_column("Record id")) } dd { code { (entry.record_id()) } }
            @if !signers.is_empty() {
                dt { (scene.say_column("Signing keys")) }
                dd { @for signer in signers { code { (signer) } " " } }
            }
        }
    }
}

/// Renders a protocol's short code, and a printable QR code with the URL of its page.
fn on_paper(scene: &Scene, entry: &Entry, record: &Record) -> Html {
    if !record.is_kind(Kind::Protocol) {
        return html! {};
    }
    let code = paper_code(&entry.record_id());
    let address = format!("{}/p/{code}", check::own_address(scene));
    html! {
        p {
            (scene.code_word()) ": " code { (code) } " "
            a href=(scene.link(&format!("p/{code}"))) { (scene.say("compare with the paper")) }
        }
        // Safe to embed unescaped: the SVG contains only the QR crate's own markup, without the XML declaration.
        @if let Some(svg) = qr_svg(&address) { div role="img" aria-label=(address) { (Html::from_already_escaped(svg)) } }
    }
}

/// Renders a verdict's flags, or the reason for the rejection.
fn remarks(scene: &Scene, verdict: &Verdict, record: Option<&Record>) -> Html {
    let resolve = |code: u16| match record?.scope {
        Scope::Unit(unit) => scene.resolve_flag(unit, code),
        _ => None,
    };
    html! {
        @if let Verdict::Refused(refusal) = verdict { p.flag { (codes::refusal(scene.lang, *refusal)) } }
        @if !verdict.flags().is_empty() {
            h2 { (scene.say("Flags")) }
            ul {
                @for flag in verdict.flags() {
                    @match resolve(flag.code) {
                        Some(how) => li { (codes::flag(scene.lang, *flag)) " " strong { "(" (how) ")" } },
                        None => li.flag { (codes::flag(scene.lang, *flag)) },
                    }
                }
            }
        }
    }
}

/// Renders the figures that differ between a corrected protocol and its previous version.
fn difference(scene: &Scene, place: u64, before: &Protocol, record: &Record) -> Html {
    let Ok(after) = Content::decode_as::<Protocol>(record) else { return html! {} };
    let form = station::form_of(scene, &after.lines);
    let mut rows: Vec<(String, u64, u64)> = Vec::new();
    for line in &after.lines {
        let old = before.lines.iter().find(|old| old.code == line.code).map_or(0, |old| old.value);
        let title = form.and_then(|form| form.lines.iter().find(|one| one.code == line.code));
        let title = title.map_or("", |one| scene.lang.title(&one.title));
        rows.push((format!("{} {title}", line.code), old, line.value));
    }
    // Either both show their counts or neither does: the ledger refuses a correction with too few ballots to show.
    let home = record.scope.station().map(|station| scene.definition.shown_constituency(station));
    let home = home.and_then(|number| scene.definition.constituency(number));
    let home = home.filter(|one| has_codes(&scene.definition) || has_own_numbers(&scene.definition, one));
    let mut names = home.into_iter().flat_map(|one| scene.name_counts(one.number));
    for (position, (old, new)) in (1..).zip(before.counts.iter().zip(&after.counts)) {
        let name = names.next().unwrap_or_else(|| format!("{} {position}", scene.say("Votes")));
        rows.push((name, *old, *new));
    }
    rows.retain(|(_, old, new)| old != new);
    let lang = scene.lang;
    html! {
        section aria-labelledby="corrects" {
            h2 #corrects {
                (scene.say("This record corrects an earlier one")) ": " a href=(scene.link(&format!("records/{place}"))) { (place) }
            }
            p { (scene.say("Reason")) ": " (station::reason(scene, after.explanation)) }
            @if rows.is_empty() { p { (scene.say("No figure has changed.")) } }
            @else {
                table {
                    thead {
                        tr {
                            th scope="col" { (scene.say("Line")) }
                            th.n scope="col" { (scene.say_column("Before")) }
                            th.n scope="col" { (scene.say_column("After")) }
                            th.n scope="col" { (scene.say_column("Difference")) }
                        }
                    }
                    tbody {
                        @for (name, old, new) in rows {
                            tr {
                                th scope="row" { (name) }
                                td.n { (lang.number(old)) }
                                td.n { (lang.number(new)) }
                                td.n { (lang.difference(old, new)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

fn verification(scene: &Scene, leaf: LeafIndex, station: Option<u32>) -> Html {
    html! {
        section.verify aria-labelledby="verify" data-leaf=(leaf) {
            h2 #verify { (scene.say("Verify")) }
            (check::embed_script_messages(scene, station))
            p.script-only hidden { button #verify-record type="button" { (scene.say("Verify this record in the browser")) } }
            div #verify-result data-kept role="status" aria-live="polite" {}
            p {
                (scene.say("Without JavaScript, run this command")) ": "
                code { "tamga prove " (check::own_address(scene)) " --leaf " (leaf) " --genesis " (scene.site.core.trust().election_id()) " --out proof" }
            }
            p {
                a href=(format!("/api/v1/receipts/{leaf}?format=bundle")) download=(format!("tamga-{leaf}.receipt")) {
                    (scene.say("Receipt"))
                }
            }
        }
    }
}

fn content(scene: &Scene, record: &Record) -> Html {
    let value = body::to_json(record);
    let text = if value == Value::Null { None } else { serde_json::to_string_pretty(&value).ok() };
    html! {
        @if let Some(text) = text {
            details {
                summary { (scene.say("Content")) }
                pre tabindex="0" { (text) }
                (local_time::times_in_body(scene, &value))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "test code")]

    use super::*;
    use tamga_ledger::ids::{ElectionId, RecordId};
    use tamga_ledger::record::UnitId;
    use tamga_ledger::summary::paper_qr;

    /// Rasterises the `Mx yhWvH…` rectangles of a QR code's SVG path. Returns the side length and whether each pixel is
    /// dark.
    fn dark(svg: &str) -> (usize, Vec<bool>) {
        let side: usize = svg.split_once("width=\"").unwrap().1.split_once('"').unwrap().0.parse().unwrap();
        let path = svg.rsplit("d=\"").next().unwrap().split_once('"').unwrap().0;
        let mut points = vec![false; side * side];
        for rectangle in path.split('M').skip(1) {
            let numbers = rectangle.split([' ', 'h', 'v', 'H', 'V']).map(|number| number.parse().unwrap());
            let [left, top, width, height] = numbers.take(4).collect::<Vec<usize>>()[..] else { panic!("{rectangle}") };
            for row in top..top + height {
                points[row * side + left..row * side + left + width].fill(true);
            }
        }
        (side, points)
    }

    /// Decodes a protocol's QR code as a phone would. The decoder comes from a different library than the encoder.
    #[test]
    fn printed_qr_code_is_decoded_by_an_independent_library() {
        for number in 0..20_u8 {
            let unit = UnitId { station: 1 + 129 * u32::from(number), unit: 3 };
            let id = RecordId([number ^ 0x5a; 32]);
            let text = paper_qr(&ElectionId([number; 32]), unit, &id);
            let (side, points) = dark(&qr_svg(&text).unwrap());
            let grey = |x: usize, y: usize| if points[y * side + x] { 0 } else { 255 };
            let mut image = rqrr::PreparedImage::prepare_from_greyscale(side, side, grey);
            let grids = image.detect_grids();
            assert_eq!(grids.len(), 1, "{text}");
            assert_eq!(grids[0].decode().unwrap().1, text);
        }
    }
}
