//! Renders what is worth checking about a station although no verdict flags it. The wording accuses nobody.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::collections::{BTreeMap, BTreeSet};

use maud::{Html, html};
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::{Kind, ProtocolBasis};
use tamga_ledger::record::UnitId;
use tamga_ledger::submission::record_of;
use tamga_ledger::tally::Revision;
use tamga_ledger::tree::LeafIndex;
use tamga_words::{results as sentences, say};

use super::{Scene, lists};
use crate::record_index::Line;
use crate::view::{Note, StationNote};

/// The maximum number of notes on a station's page.
const NOTES_MAX: usize = 20;
/// The maximum number of stations that the Irregularities page links to for one kind of note.
const STATIONS_MAX: usize = 30;
/// The maximum number of corrections whose signers one page compares, because each takes two reads from the ledger.
const CORRECTIONS_MAX: usize = 200;

/// Renders a station's notes, or nothing if it has none.
pub(super) fn for_station(scene: &Scene, station: u32) -> Html {
    let corrections = find_corrections(lists::up_to(scene, scene.site.record_index.now().station(station)));
    let corrections = corrections.iter().filter(|pair| have_no_common_signer(scene, pair)).map(|[_, line]| {
        html! { (unit_prefix(scene, Some(line.unit))) (other_signers(scene)) " (" (record(scene, line.leaf)) ")" }
    });
    let notes = scene.supplement.notes.for_station(station).filter_map(|note| describe(scene, note));
    let items: Vec<Html> = corrections.chain(notes).collect();
    html! {
        @if !items.is_empty() {
            section aria-labelledby="notes" {
                h2 #notes { (scene.say("Worth checking")) }
                ul { @for item in items.iter().take(NOTES_MAX) { li { (item) } } }
                @if items.len() > NOTES_MAX { p { (and_more(scene, items.len() - NOTES_MAX)) } }
                p.aside { (scene.say("These notes accuse nobody: each can have an innocent cause.")) }
            }
        }
    }
}

/// Says that a hand count stays in the totals, although it needs a second look or awaits a recount.
pub(super) fn inclusion_note(scene: &Scene, unit: UnitId) -> Html {
    let is_questioned = scene.supplement.assessed_unit(unit).is_some_and(|one| one.needs_attention);
    let awaits_recount = scene.view().results.awaiting_recount.binary_search(&unit).is_ok();
    let keeps_counts = scene.supplement.certain.first().is_some_and(|result| result.revision != Revision::FROZEN);
    html! {
        @if keeps_counts && (awaits_recount || (is_questioned && scene.has_roll())) {
            p.why {
                @if awaits_recount { (sentences::reason("recount-awaited", scene.lang)) ". " }
                (scene.say("These counts stay in the totals until they are corrected or annulled."))
            }
        }
    }
}

/// Renders each kind of note with the stations that have it, for the Irregularities page.
pub(super) fn overview(scene: &Scene) -> Html {
    let mut kinds: BTreeMap<&str, BTreeSet<u32>> = BTreeMap::new();
    for one in scene.supplement.notes.all() {
        if let Some(title) = title(scene, one.note) {
            kinds.entry(title).or_default().insert(one.station);
        }
    }
    let corrections = find_corrections(lists::up_to(scene, scene.site.record_index.now().kind(Kind::Protocol)));
    let newest = corrections.iter().rev().take(CORRECTIONS_MAX);
    for [_, line] in newest.filter(|pair| have_no_common_signer(scene, pair)) {
        kinds.entry(other_signers(scene)).or_default().insert(line.station);
    }
    let is_partial = scene.has_roll() && corrections.len() > CORRECTIONS_MAX;
    html! {
        @if !kinds.is_empty() || is_partial {
            section aria-labelledby="notes" {
                h2 #notes { (scene.say("Worth checking")) }
                ul.causes {
                    @for (title, stations) in &kinds {
                        li { p { strong { (title) } } (station_links(scene, stations)) }
                    }
                }
                p.aside {
                    (scene.say("These notes accuse nobody: each can have an innocent cause."))
                    @if is_partial {
                        " " (scene.say("Older corrections are only checked on each station's own page."))
                    }
                }
            }
        }
    }
}

fn station_links(scene: &Scene, stations: &BTreeSet<u32>) -> Html {
    html! {
        p.units {
            @for station in stations.iter().take(STATIONS_MAX) {
                @let code = scene.definition.station_code(*station);
                a href=(scene.link(&format!("stations/{station}"))) { "№\u{a0}" (code) } " "
            }
            @if stations.len() > STATIONS_MAX { (and_more(scene, stations.len() - STATIONS_MAX)) }
        }
    }
}

/// Returns the heading of a note. Returns `None` for withheld scanner counts, which are not irregular.
fn title(scene: &Scene, note: Note) -> Option<&'static str> {
    let language = scene.lang;
    Some(match note {
        // These are shown with the counts, and have their own list.
        Note::AboveCeiling { .. } | Note::SurplusBallots { .. } if !scene.has_roll() => return None,
        Note::CountsHidden { .. } => sentences::reason("counts-hidden", language),
        Note::LineImplausible { .. } => sentences::reason("line-unconfirmed", language),
        Note::AboveCeiling { .. } => language.say("The number of admitted voters is above the ceiling"),
        Note::SurplusBallots { .. } => sentences::reason("surplus-ballots", language),
        Note::EarlierCopyDiffers { .. } => language.say("A copy differs from a protocol that was filed later"),
        Note::LateAdmissions { confirmed, .. } => tamga_labels::late_admissions_title(confirmed, language),
        Note::SurplusKeys { .. } => language.say("More keys were registered than expected"),
        Note::ReplacedKeys { .. } => language.say("Keys were replaced"),
        Note::ImposedKeys { .. } => language.say("Keys were replaced without a majority of the appointed members"),
        Note::ScannerWithheld | Note::ScannerWaiting => return None,
    })
}

const fn other_signers(scene: &Scene) -> &'static str {
    scene.say("A correction has no signer in common with the protocol that it replaces")
}

fn describe(scene: &Scene, one: &StationNote) -> Option<Html> {
    let title = title(scene, one.note)?;
    let detail = match one.note {
        Note::CountsHidden { ballots } => html! { (scene.say("hidden ballots")) ": " (ballots) },
        Note::LineImplausible { line, voters, ballots } => {
            html! { (say!(scene, "stated: {line}; admitted: {voters}; ballots: {ballots}", line, voters, ballots)) }
        }
        Note::SurplusBallots { ballots, voters } => html! { (ballots) " > " (voters) },
        Note::AboveCeiling { voters, ceiling } => html! { (voters) " > " (ceiling) },
        Note::LateAdmissions { voters, double_votes, confirmed } => {
            html! { (tamga_labels::late_admissions_figures(voters, double_votes, confirmed, scene.lang)) }
        }
        Note::EarlierCopyDiffers { leaf }
        | Note::SurplusKeys { leaf }
        | Note::ReplacedKeys { leaf }
        | Note::ImposedKeys { leaf } => record(scene, leaf),
        Note::ScannerWithheld | Note::ScannerWaiting => return None,
    };
    Some(html! { (unit_prefix(scene, one.unit)) (title) " (" (detail) ")" })
}

/// Names the unit, unless it is the polling room or the note is about the whole station.
fn unit_prefix(scene: &Scene, unit: Option<u32>) -> Html {
    html! { @if let Some(unit) = unit.filter(|unit| *unit > 1) { (scene.lang.unit(unit)) ": " } }
}

fn record(scene: &Scene, leaf: u64) -> Html {
    html! { a href=(scene.link(&format!("records/{leaf}"))) { (scene.say("Entry")) "\u{a0}" (leaf) } }
}

fn and_more(scene: &Scene, count: usize) -> String {
    say!(scene, "and {count} more", count = scene.lang.number(count as u64))
}

/// Pairs each corrected hand protocol with its correction, oldest first. Transcriptions are left out, because members
/// do not sign them.
fn find_corrections(lines: &[Line]) -> Vec<[Line; 2]> {
    let basis = |line: &Line| line.detail.checked_sub(1).and_then(ProtocolBasis::from_number);
    let mut in_force = BTreeMap::new();
    let mut pairs = Vec::new();
    let accepted = lines.iter().filter(|line| line.is_kind(Kind::Protocol) && line.verdict < 2);
    for line in accepted.filter(|line| basis(line) != Some(ProtocolBasis::Machine)) {
        let pair = in_force.insert((line.station, line.unit), *line).map(|replaced| [replaced, *line]);
        pairs.extend(pair.filter(|pair| pair.iter().all(|line| basis(line) != Some(ProtocolBasis::Transcribed))));
    }
    pairs
}

fn have_no_common_signer(scene: &Scene, pair: &[Line; 2]) -> bool {
    // Without station keys, the commission signs every version, with any of its keys.
    if !scene.has_roll() {
        return false;
    }
    let [replaced, correction] = pair.map(|line| {
        let bytes = scene.site.core.entry(LeafIndex::new(line.leaf).ok()?)?;
        Some(record_of(&Entry::from_bytes(&bytes).ok()?)?.signers)
    });
    replaced.zip(correction).is_some_and(|(replaced, correction)| !replaced.iter().any(|key| correction.contains(key)))
}
