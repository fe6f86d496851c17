//! The figures that a person would read from paper during their turn: seals, counters and counted ballots.

use crate::elections::ElectionKind;
use crate::keys::PASSPHRASE;
use crate::paper_audit::unit_for_person;
use crate::round::Round;
use crate::station::{Station, list_votes};
use crate::steps::Step;
use maud::{Html, html};
use tamga_author::paper_protocol::{Field, Figures};
use tamga_labels::names::candidate_name;
use tamga_ledger::definition::Definition;
use tamga_words::Language;

/// One figure to copy. Its `name` is that of the field which takes it.
pub(super) struct Row {
    name: String,
    label: String,
    value: String,
    /// The title of the part of the paper that has this figure, or nothing if the paper has a single part.
    part: String,
}

impl Row {
    fn new(name: &str, label: &str, value: &impl ToString) -> Self {
        Self { name: name.to_owned(), label: label.to_owned(), value: value.to_string(), part: String::new() }
    }

    fn in_part(self, title: &str) -> Self {
        Self { part: title.to_owned(), ..self }
    }
}

pub(super) fn render(round: &Round, step: Step, language: Language) -> Html {
    let own = &round.own_station;
    let rows = match step {
        Step::OwnOpening => vec![
            Row::new("seals", language.say("Seal on the ballot box"), &own.box_seal()),
            Row::new("equipment", language.say("Serial number of the computer"), &own.serial_number()),
        ],
        Step::OwnClosing if own.desk.has_scanner() => list_scanner_and_counters(own, language),
        Step::OwnClosing => list_counters(own, language),
        Step::OwnProtocol => list_protocol(own, language),
        Step::BoardCount => {
            let unit = unit_for_person(&round.cluster.last_state());
            unit.and_then(|unit| round.station(unit.station))
                .map(|station| list_bag(station, language))
                .unwrap_or_default()
        }
        _ => Vec::new(),
    };
    html! {
        div.parts {
            @for part in rows.chunk_by(|one, next| one.part == next.part) {
                div {
                    @if !part[0].part.is_empty() { p.part { (part[0].part) } }
                    dl.papers { (render_rows(part)) }
                }
            }
        }
        // The holder's key has no passphrase, and a vendor signs nothing.
        @if !matches!(step, Step::Release | Step::VendorScanner | Step::VendorProtocol) {
            dl.papers { div { dt { (language.say("Passphrase")) } dd.secret { (PASSPHRASE) } } }
        }
    }
}

pub(super) fn render_rows(rows: &[Row]) -> Html {
    html! { @for row in rows { div { dt { (row.label) } dd data-field=(row.name) { (row.value) } } } }
}

/// Returns the title of a constituency.
pub(super) fn name_ballot(definition: &Definition, constituency: u32, language: Language) -> &str {
    definition.constituency(constituency).map_or("", |one| language.select(&one.title.ky, &one.title.ru, &one.title.en))
}

/// Names a ballot position, counted from 1, as the forms do.
fn label_position(definition: &Definition, constituency: u32, position: u32, language: Language) -> String {
    let candidates = definition.constituency(constituency).map_or(&[][..], |ballot| &ballot.candidates);
    match candidates.iter().find(|candidate| candidate.position == position) {
        Some(candidate) => {
            format!("{}. {}", definition.ballot_number(constituency, position), candidate_name(candidate, language))
        }
        None if position as usize == candidates.len() + 1 => language.say("Against all").to_owned(),
        None => language.say("Invalid ballots").to_owned(),
    }
}

fn list_counters(station: &Station, language: Language) -> Vec<Row> {
    let counters = station.counters();
    let [own, other] = match station.kind {
        ElectionKind::President => [
            language.say("Ballots printed for this station's voters"),
            language.say("Ballots printed for voters of other stations"),
        ],
        ElectionKind::Parliament => {
            [language.say("Ballots printed, own constituency"), language.say("Ballots printed, other constituencies")]
        }
    };
    vec![
        Row::new("printed_own", own, &counters.printed_own),
        Row::new("printed_other", other, &counters.printed_other),
        Row::new("spoiled", language.say("Ballots spoiled and replaced"), &counters.spoiled),
        Row::new("slips", language.say("Slips kept"), &counters.slips),
        Row::new("signatures", language.say("Signatures on the paper list"), &counters.signatures),
    ]
}

fn list_scanner_and_counters(station: &Station, language: Language) -> Vec<Row> {
    let total = language.say("Total ballots, as the scanner's report states");
    let mut rows = list_figures(station, list_votes(&station.paper_counts()), language);
    rows.push(Row::new("total", total, &station.counters().scanned).in_part(language.say("The scanner's counts")));
    rows.extend(list_counters(station, language).into_iter().map(|row| row.in_part(language.say("Close the polls"))));
    rows
}

/// Lists a form's figures. Of the visitors' pile, only the positions that have votes are typed.
pub(super) fn list_figures(station: &Station, figures: Figures, language: Language) -> Vec<Row> {
    let definition = station.desk.definition();
    let lines = definition.forms().values().next().map_or(&[][..], |form| &form.lines);
    let has_one_ballot = definition.constituencies().len() == 1;
    let to_row = |(Field { constituency, place }, figure): (Field, u32)| {
        let name = format!("f{constituency}-{place}");
        if let Some(line) = lines.get(place as usize).filter(|_| constituency == 0) {
            let title = language.select(&line.title.ky, &line.title.ru, &line.title.en);
            return Some(Row::new(&name, &format!("{}. {title}", line.code), &figure));
        }
        let label = label_position(definition, constituency, place + 1, language);
        let part = if has_one_ballot { "" } else { name_ballot(definition, constituency, language) };
        (figure > 0 || constituency == station.constituency()).then(|| Row::new(&name, &label, &figure).in_part(part))
    };
    figures.into_iter().filter_map(to_row).collect()
}

fn list_protocol(station: &Station, language: Language) -> Vec<Row> {
    let mut rows = list_figures(station, station.counted_figures(&station.paper_counts()), language);
    rows.push(Row::new("seals", language.say("Seal on the packed ballots"), &station.bag_seal()));
    rows
}

fn list_bag(station: &Station, language: Language) -> Vec<Row> {
    let counts = station.own_counts();
    let constituency = station.constituency();
    let mut rows = vec![Row::new("station", language.say_as("role", "Polling station"), &station.number())];
    for (count, position) in counts.iter().zip(1..) {
        let label = label_position(station.desk.definition(), constituency, position, language);
        rows.push(Row::new(&format!("votes-{constituency}-{position}"), &label, count));
    }
    let total: u64 = counts.iter().sum();
    rows.push(Row::new(&format!("total-{constituency}"), language.say("Ballots in the bag"), &total));
    rows.extend(
        station.majority_base().map(|base| Row::new("line", language.say("Signatures on the paper list"), &base)),
    );
    rows
}
