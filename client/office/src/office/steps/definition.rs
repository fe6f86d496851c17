//! The commission defines the election from a form and two tables, or its second round from the first round's ledger.

use super::super::party::Item;
use super::super::write;
use super::round::{Round, clear, read, read_text, render_output};
use super::{Card, Status, Step};
use maud::{Markup, html};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tamga_author::author::iso_date;
use tamga_author::election::{ElectionPlan, shipped_election};
use tamga_import_page::{TableField, is_check, render_check_button};
use tamga_platform::calendar::BishkekTime;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_station::enrolment::HexBytes;
use tamga_web::{FormData, FormField};
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::definition::{MAIN_FILE, read_plan_file};
use tamga_workflows::support::error::{CliResult, Failure, invalid_file, library_error, read_error};
use tamga_workflows::support::table_file::TableFile;
use tamga_workflows::table::TableInput;
use tamga_workflows::tasks::DecreeFile;

pub(super) static DEFINE: Step =
    Step { id: "define", title: |language| language.say("Define the election"), show, take };
pub(super) static SUBMIT: Step =
    Step { id: "submit", title: |language| language.say("Submit the definition"), show: show_submission, take: submit };

static CANDIDATES: TableField = TableField::new("candidates");
static STATIONS: TableField = TableField::new("stations");
static DECREE: TableField = TableField::new("decree");
static PROTOCOL_FORM: TableField = TableField::new("form");

/// The built-in definition whose rules and legal choices the form starts with.
const TEMPLATE: &str = "kg-2027-president-v5";
const FORM_FILE: &str = "protocol-form.toml";
const FILES_MAX: usize = 64;
/// The time between two official announcements of turnout.
const ANNOUNCE_EVERY_MINUTES: usize = 120;

fn template_files() -> &'static [(&'static str, &'static [u8])] {
    shipped_election(TEMPLATE).map_or(&[], |shipped| shipped.files)
}

/// Returns the template's rules and legal choices, and the placeholder constituency that the import replaces.
fn split_template() -> (&'static str, &'static str) {
    let main = template_files().iter().find(|(name, _)| *name == MAIN_FILE);
    let text = main.and_then(|(_, bytes)| std::str::from_utf8(bytes).ok()).unwrap_or_default();
    let text = &text[text.find("[rules]").unwrap_or(0)..];
    text.split_at(text.find("[[constituency]]").unwrap_or(text.len()))
}

fn show(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let summary = html! {
        details {
            summary { (language.say("Read the definition")) } (render_output(&read_text(&round.path("definition.txt"))))
        }
    };
    if round.own(Item::Genesis).is_file() {
        return Card::done(summary);
    }
    let text = |name, label| round.field(DEFINE.id, FormField::text, name, label, form);
    let hours = if round.number == 1 { ["08:00", "20:00"] } else { ["", ""] };
    let decree = round.field(DEFINE.id, FormField::file, "decree", language.say("Act that calls the election"), form);
    let fields = html! {
        @if round.number == 1 { (render_contest(round, form)) } @else {
            p {
                (language.say(
                    "The candidates, stations and keys come from the first round. Leave the hours empty to keep them."
                ))
            }
        }
        div.fields {
            (round.field(DEFINE.id, FormField::date, "day", language.say("Election day"), form))
            (text("opens", language.say("Opening time")).value(hours[0]))
            (text("closes", language.say("Closing time")).value(hours[1]))
        }
        div.fields {
            (DECREE.render_file(decree, form, language))
            (text("number", language.say("Act's number")))
            (round.field(DEFINE.id, FormField::date, "date", language.say("Date"), form))
        }
        @if round.number == 1 { (render_advanced(round, form)) }
        button { (language.say("Check and send to the organisations")) }
        @if round.number == 1 { (render_check_button(language)) }
    };
    match round.own(Item::Definition).is_file() {
        true => Card { fields: Some(fields), ..Card::done(summary) },
        false => Card { status: if round.number == 1 { Status::Due } else { Status::Optional }, ..Card::due(fields) },
    }
}

fn render_contest(round: &Round<'_>, form: &FormData) -> Markup {
    let language = round.language;
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, form);
    html! {
        div.fields {
            (field(FormField::text, "ky", language.say("Title in Kyrgyz")).value("Президентти шайлоо"))
            (field(FormField::text, "ru", language.say("Title in Russian")).value("Выборы Президента"))
            (field(FormField::text, "en", language.say("Title in English")).value("Election of the President"))
        }
        (field(FormField::text, "origin", language.say("The ledger's name"))
            .hint(language.say("A name under your own domain, such as president-2027.example.org.")))
        (CANDIDATES.render(field(FormField::file, "candidates", language.say("Table of candidates")), form, language))
        (STATIONS.render(field(FormField::file, "stations", language.say("Table of stations")), form, language))
        (field(FormField::number, "seats", language.say("Seats in a station's commission")))
    }
}

fn render_advanced(round: &Round<'_>, form: &FormData) -> Markup {
    let language = round.language;
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, form);
    html! {
        p.notice.bad {
            (language.say("The built-in protocol form and legal choices are examples. Have a lawyer check them below."))
        }
        details {
            summary { (language.say("Protocol form, rules and legal choices")) }
            (PROTOCOL_FORM.render_file(field(FormField::file, "form", language.say("Protocol form")), form, language))
            (field(FormField::textarea, "rules", language.say("Rules and legal choices")).value(split_template().0))
            (field(FormField::text, "prepared", language.say("Or the folder of a complete definition on this machine")))
        }
    }
}

fn take(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let folder = round.path("definition");
    clear(&folder)?;
    match form.text("prepared") {
        _ if round.number == 2 => define_second_round(round, form, &folder)?,
        prepared if prepared.is_empty() || is_check(form) => define_first_round(round, form, &folder)?,
        prepared => unpack(&pack(prepared.as_ref())?, &folder)?,
    }
    if form.has_errors() {
        return Ok(());
    }
    let ((), summary) = round.run(form, |tasks| tasks.show_definition(&folder))?;
    write(&round.path("definition.txt"), summary)?;
    round.publish(Item::Definition, pack(&folder)?)
}

/// Rejects each of these fields that is empty, and each date that is invalid.
fn require(round: &Round<'_>, form: &mut FormData, texts: &[&str], files: &[&str]) {
    let language = round.language;
    for name in texts {
        form.read_required(name, language);
    }
    for name in files {
        if form.file(name).is_none_or(<[u8]>::is_empty) {
            form.reject(name, language.say("Choose a file."));
        }
    }
    for name in ["day", "date"] {
        match iso_date(form.text(name)) {
            Ok(date) => form.set(name, date),
            Err(error) => form.reject(name, language.translate_error(&error)),
        }
    }
}

fn name_decree(bytes: &[u8]) -> &'static str {
    if bytes.starts_with(b"%PDF") { "decree.pdf" } else { "decree" }
}

fn read_minutes(round: &Round<'_>, form: &mut FormData, name: &str) -> Option<usize> {
    let parts = form
        .text(name)
        .split_once(':')
        .and_then(|(hour, minute)| hour.parse::<u8>().ok().zip(minute.parse::<u8>().ok()));
    let minutes = parts
        .filter(|(hour, minute)| *hour < 24 && *minute < 60)
        .map(|(hour, minute)| usize::from(hour) * 60 + usize::from(minute));
    if minutes.is_none() {
        form.reject(name, round.language.say("Type a time such as 08:00."));
    }
    minutes
}

fn define_first_round(round: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    require(round, form, &["ky", "ru", "en", "origin", "number", "rules"], &[]);
    let language = round.language;
    let candidates = CANDIDATES.read(form, &OsDisk, &locate_columns(round, "candidates"), language);
    let stations = STATIONS.read(form, &OsDisk, &locate_columns(round, "stations"), language);
    let protocol_form = PROTOCOL_FORM.read_file(form);
    let act = DECREE.read_file(form).unwrap_or_default().bytes;
    if act.is_empty() {
        form.reject("decree", language.say("Choose a file."));
    }
    let seats = form.number("seats", round.language);
    let hours = read_minutes(round, form, "opens").zip(read_minutes(round, form, "closes"));
    let Some((seats, (opens, closes))) = seats.zip(hours).filter(|_| !form.has_errors()) else { return Ok(()) };
    let Some((candidates, stations)) = candidates.zip(stations) else { return Ok(()) };
    for (name, bytes) in template_files() {
        write(&folder.join(name), bytes)?;
    }
    let decree = name_decree(&act);
    write(&folder.join(decree), act)?;
    let protocol_form = protocol_form.map(|file| write(&folder.join(FORM_FILE), file.bytes)).transpose()?;
    let quote = |text: &str| toml::Value::from(text).to_string();
    let time = |minutes: usize| quote(&format!("{:02}:{:02}", minutes / 60, minutes % 60));
    let announcements: Vec<String> =
        (opens..closes).step_by(ANNOUNCE_EVERY_MINUTES).skip(1).chain([closes]).map(time).collect();
    let day = form.text("day");
    // The embargo ends when the last station closes, which is only known once the stations are imported.
    let provisional = format!("embargo = {day}T23:59:00-12:00");
    let mut lines = vec![
        r#"include = ["territories.toml", "stations.toml"]"#.to_owned(),
        format!("forms = [{}]", quote(protocol_form.map_or("kg-president-rehearsal", |()| FORM_FILE))),
        format!("rehearsal = false\norigin = {}", quote(form.text("origin"))),
        format!(
            "title = {{ ky = {}, ru = {}, en = {} }}",
            quote(form.text("ky")),
            quote(form.text("ru")),
            quote(form.text("en"))
        ),
        format!("day = {day}\nutc_offset = \"+06:00\"\nopens = {}\ncloses = {}", time(opens), time(closes)),
        format!("official_hours = [{}]\n{provisional}\n", announcements.join(", ")),
        format!(
            "[decree]\nnumber = {}\ndate = {}\nfile = {}\n",
            quote(form.text("number")),
            quote(form.text("date")),
            quote(decree)
        ),
    ];
    let with_seats =
        |line: &str| if line.starts_with("seats =") { format!("seats = {seats}") } else { line.to_owned() };
    lines.extend(form.text("rules").lines().map(with_seats).chain([String::new(), split_template().1.to_owned()]));
    let main = folder.join(MAIN_FILE);
    write(&main, lines.join("\n"))?;
    import_tables(round, form, &main, [candidates, stations])?;
    if form.has_errors() {
        return Ok(());
    }
    let ends = BishkekTime::new(read_plan(folder)?.definition().last_closing_ms());
    let embargo = format!("embargo = {}T{}+06:00", ends.date(), ends.hour_minute_second());
    write(&main, read_text(&main).replacen(&provisional, &embargo, 1))
}

/// Returns the file that keeps a table's corrected columns. It lies outside the definition, which gets published.
fn locate_columns(round: &Round<'_>, table: &str) -> PathBuf {
    round.office.folder.join([table, "columns.toml"].join("-"))
}

/// Imports the candidates and the stations. Rejects the form if a table raises a question, or was only to be checked.
fn import_tables(round: &Round<'_>, form: &mut FormData, main: &Path, inputs: [TableInput; 2]) -> CliResult {
    let language = round.language;
    let tables = [
        (&CANDIDATES, "candidates", language.say("Table of candidates"), &inputs[0]),
        (&STATIONS, "stations", language.say("Table of stations"), &inputs[1]),
    ];
    let files = tables.map(|(_, _, label, input)| TableFile::from_upload(label, input.clone()));
    let imported = round.run(form, |tasks| tasks.import_lists(main, files));
    if imported.is_err() || is_check(form) {
        // The fields show the columns.
        lock(&round.remarks).notices.clear();
    }
    if let Some((field, .., input)) = tables.iter().find(|(.., input)| input.question().is_some()) {
        field.reject(form, input, "", language);
        return Ok(());
    }
    let ((), report) = imported?;
    if is_check(form) {
        form.reject("", language.say("Nothing was sent yet. Check the columns below."));
        return Ok(());
    }
    lock(&round.remarks).notices.push(report);
    for (field, name, _, input) in tables {
        field.finish(form, input, &OsDisk, &locate_columns(round, name), language);
    }
    Ok(())
}

fn define_second_round(round: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    require(round, form, &["number"], &["decree"]);
    let Some(decree) = form.file("decree").filter(|_| !form.has_errors()) else { return Ok(()) };
    let path = round.path(name_decree(decree));
    write(&path, decree)?;
    let text = |name| form.text(name).to_owned();
    let decree = DecreeFile { path, number: text("number"), date: text("date") };
    let hours = Some((text("opens"), text("closes"))).filter(|(opens, closes)| !opens.is_empty() || !closes.is_empty());
    round.first().run(form, |tasks| tasks.define_second_round(form.text("day"), hours, Some(decree), folder)).map(drop)
}

pub(super) fn read_plan(folder: &Path) -> Result<ElectionPlan, Failure> {
    read_plan_file(&folder.join(MAIN_FILE), &OsDisk)?.map_err(library_error)
}

fn is_plain_name(name: &str) -> bool {
    name.starts_with(char::is_alphanumeric)
        && name.chars().all(|letter| letter.is_alphanumeric() || " ._-".contains(letter))
}

/// Packs the files of a definition's folder into one.
fn pack(folder: &Path) -> Result<Vec<u8>, Failure> {
    let mut files = BTreeMap::new();
    for name in OsDisk.list(folder).map_err(|error| read_error(folder, error))? {
        // A key that was left in a prepared folder by mistake must not be published.
        let is_secret = [".key", ".tag", ".pem", ".access"].iter().any(|end| name.ends_with(end));
        if is_plain_name(&name) && !is_secret && folder.join(&name).is_file() {
            files.insert(name.clone(), HexBytes(read(&folder.join(name))?));
        }
    }
    serde_json::to_vec(&files).map_err(|error| invalid_file(folder, error.to_string()))
}

/// Replaces the files in `folder` with those of a packed definition.
pub(super) fn unpack(packed: &[u8], folder: &Path) -> CliResult {
    let files: BTreeMap<String, HexBytes> =
        serde_json::from_slice(packed).map_err(|error| invalid_file(folder, error.to_string()))?;
    if files.len() > FILES_MAX || !files.keys().all(|name| is_plain_name(name)) {
        return Err(invalid_file(folder, std::io::Error::from(std::io::ErrorKind::InvalidData)));
    }
    clear(folder)?;
    files.iter().try_for_each(|(name, bytes)| write(&folder.join(name), &bytes.0))
}

fn show_submission(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    if round.own(Item::Submitted).is_file() {
        return Card::done(html! {});
    }
    if round.id().is_none() {
        return Card::waiting("");
    }
    Card::due(html! {
        p { (language.say("Do this once every organisation has started its node.")) }
        (round.render_passphrase(SUBMIT.id, form))
        button { (language.say("Sign")) }
    })
}

fn submit(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let definition = round.path("founding").join("election");
    round
        .run(form, |tasks| tasks.submit_definition(definition, round.record_key(), round.path("definition.records")))?;
    round.publish(Item::Submitted, "")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packed_definition_has_no_keys_and_cannot_write_outside_its_folder() {
        let root = tempfile::tempdir().unwrap();
        let [source, target] = ["source", "target"].map(|name| root.path().join(name));
        assert!(["election.toml", "record.key"].iter().all(|name| write(&source.join(name), name).is_ok()));
        assert!(unpack(&pack(&source).ok().unwrap(), &target).is_ok());
        assert_eq!(OsDisk.list(&target).unwrap(), ["election.toml"]);
        for name in ["../outside", "/outside", "a/../../outside", "..", "C:outside", r"a\\outside", ""] {
            assert!(unpack(format!(r#"{{"{name}": "00"}}"#).as_bytes(), &target).is_err(), "{name}");
        }
        assert_eq!(read_text(&target.join("election.toml")), "election.toml");
    }
}
