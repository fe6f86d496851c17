//! Labels counts with the names from the election definition. The bundle includes the definition, and a judge has no
//! ballot to look positions up on.

use super::acts::describe_act;
use crate::evidence::Language;
use crate::report::is_single_office;
use crate::words::{TextOptions, is_figure, record_in_wording};
use tamga_labels::names::station_title;
use tamga_labels::{ballot, places};
use tamga_ledger::court::Subject;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::{
    Body as _, Countersign, LegalAct, LineValue, Protocol, RecordKind, RemoteTotal, TotalOpening,
};
use tamga_ledger::parallel::OfficialFigures;
use tamga_ledger::record::{Record, Scope};

/// Describes a record in text, putting each figure on its own line. Returns `None` for record kinds that have no
/// description.
pub(crate) fn describe_record(record: &Record, definition: &Definition, language: Language) -> Option<String> {
    if record.kind == RecordKind::LegalAct as u16 {
        return Some(describe_act(&LegalAct::from_record(record).ok()?, record.scope, &[], definition, language));
    }
    let wording = TextOptions::for_election(definition, language);
    let mut words = record_in_wording(record, wording).ok().flatten()?;
    if let Some(place) = places::coded_place(definition, record.scope, language) {
        words = words.replacen(&wording.describe_place(record.scope), &place, 1);
    }
    // A form's code only tells a reader something if the election has several forms.
    if let (Ok(protocol), 1) = (Protocol::from_record(record), definition.forms().len()) {
        words = words.replacen(&format!(", {} {}", protocol.form, protocol.form_version), "", 1);
    }
    let Some(figures) = figures(record, definition, language) else {
        return Some(words.replace("\n  ", "; "));
    };
    // Keep the lines before the figures, which say whose count it is and what it corrects.
    let before = words.lines().take_while(|line| !is_figure(line, language)).map(|line| line.trim_start().to_owned());
    Some(before.chain(figures).collect::<Vec<_>>().join("\n"))
}

/// Formats a record's figures with labels. Each form line gets its title, and each vote count gets the candidate's
/// name. Returns `None` if the definition has no matching labels.
fn figures(record: &Record, definition: &Definition, language: Language) -> Option<Vec<String>> {
    let (constituency, counts, mut figures) = match RecordKind::from_number(record.kind)? {
        RecordKind::Protocol => {
            let body = Protocol::from_record(record).ok()?;
            let form = definition.form(&body.form, body.form_version)?;
            let title = |code: &str| form.lines.iter().find(|line| line.code == code).map(|line| &line.title);
            let line = |line: &LineValue| {
                let title = title(&line.code).map(|title| language.select(&title.ky, &title.ru, &title.en));
                format!("{}. {}: {}", line.code, title.unwrap_or_default(), line.value)
            };
            let Scope::Unit(unit) = record.scope else { return None };
            let figures: Vec<String> = body.lines.iter().map(line).collect();
            definition.station(unit.station)?;
            (definition.shown_constituency(unit.station), body.counts, figures)
        }
        RecordKind::TotalOpening => {
            let body = TotalOpening::from_bytes(&record.body).ok()?;
            (body.constituency, body.counts, Vec::new())
        }
        RecordKind::RemoteTotal => {
            let Scope::Constituency(constituency) = record.scope else { return None };
            (constituency, RemoteTotal::from_bytes(&record.body).ok()?.counts, Vec::new())
        }
        RecordKind::Countersign | RecordKind::OfficialFigures if !definition.has_roll() => {
            let constituency = definition.shown_constituency(record.scope.station()?);
            match Countersign::from_bytes(&record.body) {
                Ok(copy) => {
                    let line = |line: &LineValue| format!("{} {}: {}", language.say("line"), line.code, line.value);
                    (constituency, copy.counts, copy.lines.iter().map(line).collect())
                }
                Err(_) => (constituency, OfficialFigures::from_bytes(&record.body).ok()?.counts, Vec::new()),
            }
        }
        _ => return None,
    };
    if !counts.is_empty() {
        // A refused record can have more or fewer counts than the ballot has positions. Assigning them in order would
        // attribute votes to the wrong candidates.
        let constituency = definition.constituency(constituency).filter(|one| one.positions() == counts.len())?;
        let labels = tamga_labels::positions(constituency, language);
        let rows = labels.iter().zip(&counts).enumerate();
        let rows =
            rows.filter(|(place, (_, count))| **count > 0 || ballot::is_listed(definition, constituency, *place));
        figures.extend(rows.map(|(_, (name, count))| format!("{name}: {count}")));
    }
    Some(figures)
}

/// Describes the station or constituency that a court bundle is about, if the definition includes it.
pub(super) fn describe_location(subject: &Subject, definition: &Definition, language: Language) -> Option<String> {
    let constituency = |number: u32| {
        if is_single_office(definition) {
            return None;
        }
        let title = &definition.constituency(number)?.title;
        let name = language.select(&title.ky, &title.ru, &title.en);
        Some(format!("{} № {number}, {name}", language.say("constituency")))
    };
    match subject {
        Subject::Station(number) => {
            let station = definition.station(*number)?;
            let title = places::distinct_title(definition, *number);
            let title = title.map(|title| station_title(title, station.station_kind, language));
            Some(title.into_iter().chain(constituency(station.constituency)).collect::<Vec<_>>().join("; "))
        }
        Subject::Constituency(number) => constituency(*number),
        Subject::Records(_) => None,
    }
}
