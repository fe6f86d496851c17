//! Lists of records: flagged and refused records, seals, and each station's records.

use crate::lang::SiteFormat as _;
use crate::names::SiteNames as _;
use std::collections::BTreeMap;
use tamga_words::Language;

use maud::{Html, html};
use tamga_labels::custody_event;
use tamga_labels::names::capitalise;
use tamga_ledger::kinds::{CustodyEvent, Kind, Phase, ProtocolBasis, Stage};
use tamga_ledger::record::UnitId;
use tamga_ledger::verdict::{FlagCode, Refusal};
use tamga_words::say;

use super::frame::PageContent;
use super::{Response, Scene, codes, evidence, find, publication, station_notes};
use crate::record_index::{self, Line, Lists};

/// The number of records per page.
const PAGE: usize = 100;
/// The maximum length of the list of units whose machine and hand counts differ.
const DIFFERENCES_MAX: usize = 30;
/// The kinds of record that concern the election as a whole. Legal acts are listed separately, by the `decisions`
/// module.
const DECISIONS: [Kind; 3] = [Kind::Election, Kind::Governance, Kind::Seal];

/// Returns the record summaries in `lines` that the page's checkpoint covers, dropping any newer ones.
pub(super) fn up_to<'a>(scene: &Scene, lines: &'a [Line]) -> &'a [Line] {
    let size = scene.published.checkpoint.size.get();
    lines.get(..lines.partition_point(|line| line.leaf < size)).unwrap_or_default()
}

/// Counts the flagged and rejected records at the page's checkpoint, by record kind and by flag or rejection code.
fn remarks(scene: &Scene, lists: &Lists) -> BTreeMap<(u16, u16), u64> {
    let mut found = BTreeMap::new();
    if scene.at.is_none() {
        found.extend(lists.remarks().iter().map(|(what, count)| (*what, *count)));
        return found;
    }
    for line in up_to(scene, lists.irregular()) {
        for code in lists.remarks_of(line) {
            *found.entry((line.kind, code)).or_default() += 1;
        }
    }
    found
}

/// Serves `GET /{lang}/irregularities?from=`, the list of flagged and rejected records.
pub(super) fn irregularities(scene: Scene) -> Response {
    let from = scene.number_parameter("from").unwrap_or(0);
    let only = scene.number_parameter("what").and_then(|code| u16::try_from(code).ok());
    let title = scene.say("Irregularities");
    let (lines, next, covered) = {
        let lists = scene.site.record_index.now();
        let (here, next) = match only {
            None => {
                let (here, next) = record_index::page(up_to(&scene, lists.irregular()), from, PAGE);
                (here.to_vec(), next)
            }
            Some(code) => {
                let all = up_to(&scene, lists.irregular()).iter();
                let mut rest = all.filter(|line| lists.remarks_of(line).any(|one| one == code) && line.leaf >= from);
                (rest.by_ref().take(PAGE).copied().collect(), rest.next().map(|line| line.leaf))
            }
        };
        (here, next, lists.size())
    };
    let same = only.map(|code| format!("what={code}&")).unwrap_or_default();
    let main = html! {
        p { (scene.say("Every record that does not meet a rule is listed here; nothing is hidden. A flag is a reason to \
             investigate, not proof of a violation.")) }
        @match only {
            Some(code) => p { a href=(scene.link("irregularities")) { "← " (title) } ": " strong { (remark(scene.lang, code)) } },
            None => {
                @if from == 0 {
                    (evidence::render_sums(&scene)) (evidence::render_attention(&scene))
                    (publication::balances_section(&scene)) (station_notes::overview(&scene)) (differences(&scene))
                }
                (kinds(&scene))
            },
        }
        (table(&scene, &lines, title))
        (lag_notice(&scene, covered))
        p.pages {
            @if from > 0 { a href=(scene.link(&format!("irregularities?{same}"))) { (scene.say("Back to the start")) } " " }
            @if let Some(next) = next {
                a href=(scene.link(&format!("irregularities?{same}from={next}"))) { (scene.say("Next")) " →" }
            }
        }
    };
    PageContent::new("irregularities", title, main).json("/api/v1/irregularities").answer(&scene)
}

/// Lists each unit whose machine and hand counts differ, with the ballots concerned and what has resolved that.
fn list_differences(scene: &Scene) -> Vec<(UnitId, u64, Option<String>)> {
    let supplement = &scene.supplement;
    if !supplement.contests.is_empty() {
        let assessed = supplement.machine_differences().into_iter();
        return assessed.map(|one| (one.unit, one.ballots, one.describe_resolution(scene.lang))).collect();
    }
    // A snapshot from an earlier release has both counts, but no assessment.
    let units = scene.view().units.iter();
    let compared = units.filter_map(|unit| Some((unit.unit, supplement.ballots_counted_differently(unit)?, None)));
    let mut rows: Vec<_> = compared.filter(|(_, ballots, _)| *ballots > 0).collect();
    rows.sort_by_key(|(_, ballots, _)| std::cmp::Reverse(*ballots));
    rows
}

/// Renders the units whose machine and hand counts differ, largest difference first.
fn differences(scene: &Scene) -> Html {
    let rows = list_differences(scene);
    html! {
        @if !rows.is_empty() {
            table #differences {
                caption { (scene.say("Stations where the machine and hand counts differ")) }
                thead {
                    tr {
                        th scope="col" { (scene.say("Polling station")) }
                        th.n scope="col" { (scene.hyphenate(scene.say("Ballots counted differently"))) }
                    }
                }
                tbody {
                    @for (unit, ballots, resolution) in rows.iter().take(DIFFERENCES_MAX) {
                        tr {
                            th scope="row" {
                                a href=(scene.link(&format!("stations/{}", unit.station))) {
                                    (find::station(scene, unit.station))
                                }
                                @if unit.is_mobile() { ", " (scene.lang.unit(unit.unit)) }
                                @if let Some(how) = resolution { " (" (how) ")" }
                            }
                            td.n { (scene.lang.number(*ballots)) }
                        }
                    }
                }
            }
            @if rows.len() > DIFFERENCES_MAX {
                p {
                    (say!(scene, "and {count} more", count = scene.lang.number((rows.len() - DIFFERENCES_MAX) as u64)))
                }
            }
            (super::tables::links(scene, "stations"))
        }
    }
}

/// Counts the voters who were identified outside their station's opening hours.
pub(super) fn count_after_hours(scene: &Scene) -> u64 {
    let lists = scene.site.record_index.now();
    remarks(scene, &lists).remove(&(Kind::Identification as u16, FlagCode::OutsideHours as u16)).unwrap_or(0)
}

/// Renders a table that counts the unresolved flags and the rejections for each combination of record kind and reason.
fn kinds(scene: &Scene) -> Html {
    let mut rows: Vec<((u16, u16), u64)> = {
        let lists = scene.site.record_index.now();
        let mut found = remarks(scene, &lists);
        for line in up_to(scene, lists.irregular()).iter().filter(|line| line.verdict == 1) {
            for code in lists.remarks_of(line).filter(|code| resolve(scene, line, *code).is_some()) {
                found.entry((line.kind, code)).and_modify(|count| *count = count.saturating_sub(1));
            }
        }
        found.into_iter().filter(|(_, count)| *count > 0).collect()
    };
    rows.sort_by_key(|(what, count)| (std::cmp::Reverse(*count), *what));
    html! {
        @if !rows.is_empty() {
            table {
                caption { (scene.say("By kind")) }
                tbody {
                    @for ((kind, code), count) in rows {
                        tr {
                            th scope="row" {
                                a href=(scene.link(&format!("irregularities?what={code}"))) { (remark(scene.lang, code)) }
                                " " small { (kind_word(scene.lang, kind)) }
                            }
                            td.n { (scene.lang.number(count)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the explanation of a flag or rejection code. Rejection codes start at 100.
fn remark(lang: Language, code: u16) -> String {
    match Refusal::from_number(code) {
        Some(refusal) => codes::refusal_text(lang, refusal).to_owned(),
        None => codes::describe_flag(lang, code),
    }
}

/// Returns whether `stage` had been sealed as of the checkpoint that the page shows.
pub(super) fn is_sealed(scene: &Scene, stage: Stage) -> bool {
    let size = scene.published.checkpoint.size.get();
    let of_stage = |line: &Line| line.detail == stage as u8 && line.verdict < 2 && line.leaf < size;
    scene.site.record_index.now().kind(Kind::Seal).iter().any(of_stage)
}

/// Renders the stage seals and the organisations' decisions as a table.
pub(super) fn seals(scene: &Scene) -> Html {
    let (mut lines, covered) = {
        let lists = scene.site.record_index.now();
        let of = |kind: Kind| up_to(scene, lists.kind(kind)).iter().take(PAGE).copied();
        (DECISIONS.into_iter().flat_map(of).collect::<Vec<Line>>(), lists.size())
    };
    lines.sort_by_key(|line| line.leaf);
    html! {
        (records(scene, &lines, scene.say("Stage seals and decisions of the organisations"), false))
        (lag_notice(scene, covered))
    }
}

/// Renders the content of the folded section that lists a station's records.
pub(super) fn for_station(scene: &Scene, station: u32) -> Html {
    let (lines, more) = {
        let lists = scene.site.record_index.now();
        let (here, next) = record_index::page(up_to(scene, lists.station(station)), 0, PAGE);
        (here.to_vec(), next)
    };
    let has_parts = scene.definition.station(station).is_some_and(|station| station.units.len() > 1);
    html! {
        summary #records { (scene.say("All records of this station")) }
        @if scene.has_roll() {
            p.aside { (scene.say("Identifications are not listed on this page. The time and polling station of each one are public in the ledger, without the voter's name.")) }
        }
        (records(scene, &lines, scene.say("Records"), has_parts))
        @if let Some(next) = more {
            p { a href=(format!("/api/v1/stations/{station}/records?from={next}")) { (scene.say("Next")) " (JSON)" } }
        }
    }
}

/// Renders a notice if the record index, which is built in the background, lags behind the page's checkpoint.
pub(super) fn lag_notice(scene: &Scene, covered: u64) -> Html {
    html! {
        @if covered < scene.published.checkpoint.size.get() {
            p.aside { (scene.say("Entries covered by this list so far:")) " " (scene.lang.number(covered)) }
        }
    }
}

/// Renders a table of records from several stations. It locks the record index, so the caller must not.
pub(super) fn table(scene: &Scene, lines: &[Line], name: &str) -> Html {
    records(scene, lines, name, true)
}

/// Renders a table of records. `placed` adds a column for the station.
fn records(scene: &Scene, lines: &[Line], name: &str, placed: bool) -> Html {
    html! {
        @if lines.is_empty() { p { (scene.say("None.")) } }
        @else {
            table.stack aria-label=(name) {
                thead {
                    tr {
                        th scope="col" { (scene.say("Entry")) }
                        th scope="col" { (scene.lang.say_as("site", "Time")) }
                        th scope="col" { (scene.say("Kind")) }
                        @if placed { th scope="col" { (scene.say("Polling station")) } }
                        th scope="col" { (scene.lang.say_as("site", "Verdict")) }
                    }
                }
                tbody {
                    @for line in lines {
                        tr {
                            th scope="row" { a href=(scene.link(&format!("records/{}", line.leaf))) { (line.leaf) } }
                            td data-of=(scene.lang.say_as("site", "Time")) { (scene.time(line.time_ms)) }
                            td data-of=(scene.say("Kind")) { (kind(scene, line)) }
                            @if placed {
                                td.empty[line.station == 0] data-of=(scene.say("Polling station")) {
                                    @if line.station > 0 {
                                        a href=(scene.link(&format!("stations/{}", line.station))) {
                                            (scene.definition.station_code(line.station))
                                        }
                                        @if line.unit > 1 { "/" (line.unit) }
                                    } @else { "–" }
                                }
                            }
                            (verdict_cell(scene, line))
                        }
                    }
                }
            }
        }
    }
}

/// Renders a record's verdict with its reasons. It is no warning once later entries have resolved all its flags.
fn verdict_cell(scene: &Scene, line: &Line) -> Html {
    let codes: Vec<u16> = scene.site.record_index.now().remarks_of(line).collect();
    let remarks: Vec<_> =
        codes.into_iter().map(|code| (remark(scene.lang, code), resolve(scene, line, code))).collect();
    html! {
        td.flag[remarks.iter().any(|(_, resolution)| resolution.is_none())] data-of=(scene.lang.say_as("site", "Verdict")) {
            (verdict_word(scene.lang, line.verdict))
            @for (text, resolution) in &remarks {
                br; small { (text) @if let Some(resolution) = resolution { " " strong { "(" (resolution) ")" } } }
            }
        }
    }
}

fn resolve(scene: &Scene, line: &Line, code: u16) -> Option<String> {
    scene.resolve_flag(UnitId { station: line.station, unit: line.unit }, code)
}

pub(super) const fn verdict_word(lang: Language, number: u8) -> &'static str {
    match number {
        0 => lang.say_as("site", "accepted"),
        1 => lang.say_as("site", "accepted with flags"),
        _ => lang.say_as("site", "rejected"),
    }
}

pub(super) fn kind(scene: &Scene, line: &Line) -> String {
    if line.is_kind(Kind::Countersign) && line.detail == record_index::OFFICIAL_FIGURES {
        return scene.say("Official figures").to_owned();
    }
    let language = scene.lang;
    let basis = line.detail.checked_sub(1).and_then(ProtocolBasis::from_number);
    if let Some(basis) = basis.filter(|_| line.is_kind(Kind::Protocol)) {
        return capitalise(tamga_labels::protocol(basis, language));
    }
    let detail = match Kind::from_number(line.kind) {
        Some(Kind::StationPhase) => Phase::from_number(line.detail).map(|one| tamga_labels::phase(one, language)),
        Some(Kind::Seal) => Stage::from_number(line.detail).map(|one| name_stage(one, scene.lang)),
        Some(Kind::Custody) => CustodyEvent::from_number(line.detail).map(|one| custody_event(one, language)),
        _ => None,
    };
    let name = capitalise(kind_word(scene.lang, line.kind));
    detail.map_or_else(|| name.clone(), |detail| format!("{name}: {detail}"))
}

pub(super) const fn name_stage(stage: Stage, lang: Language) -> &'static str {
    match stage {
        Stage::Roll => lang.say("roll"),
        Stage::Voting => lang.say_as("site", "voting"),
        Stage::Results => lang.say("results"),
        Stage::Archive => lang.say("archive"),
    }
}

/// Returns the name of a record kind. An unknown kind from a later version is shown as "another record".
pub(super) fn kind_word(lang: Language, number: u16) -> &'static str {
    Kind::from_number(number).map_or(lang.say("Another record"), |kind| tamga_labels::kind(kind, lang))
}

/// Returns a mid-sentence phrase for how a protocol's figures were obtained, such as "counted by hand".
pub(super) const fn counted_word(lang: Language, basis: ProtocolBasis) -> &'static str {
    match basis {
        ProtocolBasis::Machine => lang.say("counted by machine"),
        ProtocolBasis::Hand => lang.say("counted by hand"),
        ProtocolBasis::Recount => lang.say("recounted by hand"),
        ProtocolBasis::Transcribed => lang.say_as("site", "typed in from paper"),
    }
}
