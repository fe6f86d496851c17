//! The commission defines a ledger of protocols, as `tamga protocols define --real` does.

use super::super::round::Round;
use super::super::template::{PARLIAMENT, PRESIDENT};
use super::{CANDIDATES, DECREE, DEFINE, STATIONS, locate_columns, read_minutes, read_optional, require};
use crate::office::write;
use maud::{Markup, html};
use std::path::Path;
use tamga_import_page::is_check;
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField};
use tamga_words::Language;
use tamga_workflows::WorkflowError;
use tamga_workflows::define::{ContestPreview, ElectionSettings, RealElection, define_election};
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::CliResult;

/// The value of the form's choice.
pub(super) const PROTOCOLS: &str = "protocols";

pub(super) fn render_fields(round: &Round<'_>, form: &FormData) -> Markup {
    let language = round.language;
    let laws = [
        ("", language.say("Choose")),
        (PRESIDENT.id, language.say("Election of the President")),
        (PARLIAMENT.id, language.say("Election of deputies")),
    ];
    let laws = laws.map(|(value, title)| (value.to_owned(), title.to_owned())).to_vec();
    let label = language.say("Most ballots at a station, if voters can be added on the day");
    html! {
        details open[form.text("election") == PROTOCOLS] {
            summary { (language.say("Publish protocols")) }
            p.hint {
                (language.say("Such a ledger needs one title, and no members. The table of stations needs their \
                    electorate, and the export's other headings."))
            }
            (FormField::select("law", language.say("Law"), laws).id("define-law").state(form))
            (round.field(DEFINE.id, FormField::number, "ceiling", label, form))
        }
    }
}

fn read_settings(form: &mut FormData, hours: Option<(usize, usize)>, language: Language) -> Option<ElectionSettings> {
    let template = [&PRESIDENT, &PARLIAMENT].into_iter().find(|template| template.id == form.text("law"));
    if template.is_none() {
        form.reject("law", language.say("Choose the law under which the votes are counted."));
    }
    let act = DECREE.read_file(form).unwrap_or_default().bytes;
    if act.is_empty() {
        form.reject("decree", language.say("Choose a file."));
    }
    let ceiling = read_optional(form, "ceiling", language);
    let template = template.filter(|_| !form.has_errors())?;
    let typed = ["ru", "ky", "en"].map(|code| form.text(code)).into_iter().find(|title| !title.is_empty());
    let is_president = template.id == PRESIDENT.id;
    Some(ElectionSettings {
        title: typed.unwrap_or(template.titles[1]).to_owned(),
        day: form.text("day").to_owned(),
        hours,
        utc_offset: "+06:00".to_owned(),
        rule: if is_president { "majority" } else { "plurality" }.to_owned(),
        default_seats: Some(template.constituency_seats),
        law: Some(template.code.to_owned()),
        ceiling,
        real: Some(RealElection {
            origin: form.text("origin").to_owned(),
            decree_number: form.text("number").to_owned(),
            decree_date: form.text("date").to_owned(),
            decree: (if act.starts_with(b"%PDF") { "pdf" } else { "txt" }.to_owned(), act),
        }),
        ..ElectionSettings::default()
    })
}

/// Writes the definition into `folder`. Rejects the form if a table raises a question, or was only to be checked.
pub(super) fn define_protocols(round: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    require(round, form, &["origin", "number"], &[]);
    let language = round.language;
    let saved = ["protocols-candidates", "protocols-stations"].map(|table| locate_columns(round, table));
    let candidates = CANDIDATES.read(form, &OsDisk, &saved[0], language);
    let stations = STATIONS.read(form, &OsDisk, &saved[1], language);
    let hours = read_minutes(round, form, "opens").zip(read_minutes(round, form, "closes"));
    let Some((settings, (candidates, stations))) = read_settings(form, hours, language).zip(candidates.zip(stations))
    else {
        return Ok(());
    };
    let defined = match define_election(&stations, Some(&candidates), &settings) {
        Ok(defined) => defined,
        Err(error) => {
            let is_in_candidates = matches!(error, WorkflowError::Candidates(_));
            let (field, input) = if is_in_candidates { (&CANDIDATES, &candidates) } else { (&STATIONS, &stations) };
            field.reject(form, input, &language.translate_error(&error.into_message()), language);
            return Ok(());
        }
    };
    if is_check(form) {
        form.reject("", language.say("Nothing was sent yet. Check the columns below."));
        return Ok(());
    }
    defined.files.0.iter().try_for_each(|(name, bytes)| write(&folder.join(name), bytes))?;
    let mut lines = vec![defined.reading.format_columns(language)];
    lines.extend(defined.reading.describe_notices(language));
    lines.extend(ContestPreview::describe_all(&defined.contests, defined.plan.definition(), language));
    lock(&round.remarks).notices.push(lines.join("\n"));
    CANDIDATES.finish(form, &candidates, &OsDisk, &saved[0], language);
    STATIONS.finish(form, &stations, &OsDisk, &saved[1], language);
    Ok(())
}
