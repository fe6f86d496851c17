//! The commission defines the election from a form and its tables, and submits the definition once it is founded.

mod protocols;
mod successor;

pub(super) use successor::plan_succession;

use super::super::party::Item;
use super::super::write;
use super::round::{Round, clear, read, read_text, render_output};
use super::template::{PARLIAMENT, PRESIDENT, Template, complete_rules, find_version};
use super::{Card, Status, Step};
use maud::{Html, html};
use protocols::PROTOCOLS;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use tamga_author::author::iso_date;
use tamga_author::election::ElectionPlan;
use tamga_enrolment::HexBytes;
use tamga_import::election::{LimitsAbroad, TERRITORIES_FILE};
use tamga_import::page::{TableField, is_check, render_check_button};
use tamga_ledger::judge::RULES_VERSION;
use tamga_ledger::succession::LinkKind;
use tamga_platform::calendar::BishkekTime;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_web::{FormData, FormField};
use tamga_words::Language;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::definition::{MAIN_FILE, read_plan_file};
use tamga_workflows::support::error::{CliResult, Failure, invalid_file, library_error, read_error};
use tamga_workflows::support::table_file::TableFile;
use tamga_workflows::table::TableInput;
use tamga_workflows::tasks::DefinitionTables;

pub(super) static DEFINE: Step =
    Step { id: "define", title: |language| language.say("Define the election"), show, take };
pub(super) static SUBMIT: Step =
    Step { id: "submit", title: |language| language.say("Submit the definition"), show: show_submission, take: submit };

static CANDIDATES: TableField = TableField::new("candidates");
static STATIONS: TableField = TableField::new("stations");
static MEMBERS: TableField = TableField::new("members");
static DECREE: TableField = TableField::new("decree");
static PROTOCOL_FORM: TableField = TableField::new("form");

const FORM_FILE: &str = "protocol-form.toml";
const SENT_FORM_FILE: &str = "definition-form.json";
/// The fields that a change starts from. A prepared folder is left out, because it would override all the others.
const TYPED_FIELDS: &str = "election law ceiling ky ru en origin abroad-desks abroad-voters day opens closes number \
    date rules parliament-rules protocols-rules protocols-parliament-rules";
const TITLE_FIELDS: [&str; 3] = ["ky", "ru", "en"];
const FILES_MAX: usize = 64;
/// The time between two official announcements of turnout.
const ANNOUNCE_EVERY_MINUTES: usize = 120;
/// The desks and the ceiling on voters that the form suggests for a station abroad.
const ABROAD_DESKS: u32 = 4;
const ABROAD_VOTERS_MAX: u32 = 12_000;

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
    let sent = form.is_empty().then(|| read_sent_form(round));
    let form = sent.as_ref().unwrap_or(form);
    let fields = if round.number == 1 { render_election(round, form) } else { successor::render_fields(round, form) };
    match is_published(round) {
        true => Card { fields: Some(fields), ..Card::done(summary) },
        false => Card { status: if round.number == 1 { Status::Due } else { Status::Optional }, ..Card::due(fields) },
    }
}

/// Returns whether this office has sent a definition for the round, and has not withdrawn it.
fn is_published(round: &Round<'_>) -> bool {
    round.own(Item::Definition).metadata().is_ok_and(|file| file.len() > 0)
}

/// Renders the form that defines a whole election.
fn render_election(round: &Round<'_>, form: &FormData) -> Html {
    html! {
        (render_contest(round, form))
        (render_call(round, form, ["08:00", "20:00"]))
        (render_advanced(round, form))
        button { (round.language.say("Check and send to the organisations")) }
        (render_check_button(round.language))
    }
}

/// Renders the fields for the day, the hours, and the act that calls the vote.
fn render_call(round: &Round<'_>, form: &FormData, hours: [&str; 2]) -> Html {
    let language = round.language;
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, form);
    html! {
        div.fields {
            (field(FormField::date, "day", language.say("Election day")))
            (field(FormField::text, "opens", language.say("Opening time")).value(hours[0]))
            (field(FormField::text, "closes", language.say("Closing time")).value(hours[1]))
        }
        div.fields {
            (DECREE.render_file(field(FormField::file, "decree", language.say("Act that calls the election")), form, language))
            (field(FormField::text, "number", language.say("Act's number")))
            (field(FormField::date, "date", language.say("Date")))
        }
    }
}

fn render_contest(round: &Round<'_>, form: &FormData) -> Html {
    let language = round.language;
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, form);
    let choice = |name: &str, label: &str, options: &[(&str, &str)]| {
        let options = options.iter().map(|&(value, title)| (value.to_owned(), title.to_owned()));
        FormField::radios(name, label, options.collect()).id(&[DEFINE.id, name].join("-")).state(form)
    };
    let kinds = [
        (PRESIDENT.id, language.say("Election of the President")),
        (PARLIAMENT.id, language.say("Election of deputies")),
        (PROTOCOLS, language.say("Publish protocols")),
    ];
    html! {
        (choice("election", language.say("Kind of election"), &kinds).value(PRESIDENT.id))
        (protocols::render_fields(round, form))
        div.fields {
            (field(FormField::text, "ky", language.say("Title in Kyrgyz")))
            (field(FormField::text, "ru", language.say("Title in Russian")))
            (field(FormField::text, "en", language.say("Title in English")))
        }
        p.hint { (language.say("Leave the titles empty to use the usual ones.")) }
        (field(FormField::text, "origin", language.say("The ledger's name"))
            .hint(language.say("A name under your own domain, such as president-2027.example.org.")))
        (render_tables(round, form))
    }
}

fn render_tables(round: &Round<'_>, form: &FormData) -> Html {
    let language = round.language;
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, form);
    let members = field(FormField::file, "members", language.say("Table of appointed members"))
        .hint(language.say("Each station gets a seat for each of its members. Their names are not published."));
    html! {
        (CANDIDATES.render(field(FormField::file, "candidates", language.say("Table of candidates")), form, language))
        (STATIONS.render(field(FormField::file, "stations", language.say("Table of stations")), form, language))
        div.roll-only { (MEMBERS.render(members, form, language)) }
        div.fields.roll-only {
            (field(FormField::number, "abroad-desks", language.say("Most desks at a station abroad"))
                .value(ABROAD_DESKS))
            (field(FormField::number, "abroad-voters", language.say("Most voters expected at a station abroad"))
                .value(ABROAD_VOTERS_MAX))
        }
    }
}

fn render_advanced(round: &Round<'_>, form: &FormData) -> Html {
    let language = round.language;
    let field = |control, name, label| round.field(DEFINE.id, control, name, label, form);
    let templates = [
        (&PRESIDENT, language.say("Rules and legal choices: president")),
        (&PARLIAMENT, language.say("Rules and legal choices: deputies")),
    ];
    let names = templates.iter().flat_map(|(template, _)| [template.rules_field, template.protocols_field]);
    let has_error = names.chain(["form"]).any(|name| form.error(name).is_some());
    html! {
        p.notice.bad {
            (language.say("The built-in protocol form and legal choices are examples. Have a lawyer check them below."))
        }
        details open[has_error] {
            summary { (language.say("Protocol form, rules and legal choices")) }
            div.roll-only {
                (PROTOCOL_FORM.render_file(field(FormField::file, "form", language.say("Protocol form")), form, language))
                @for (template, label) in templates {
                    (field(FormField::textarea, template.rules_field, label).value(template.format_rules()))
                }
            }
            div.protocols-only {
                @for (template, label) in templates {
                    (field(FormField::textarea, template.protocols_field, label).value(template.format_protocol_rules()))
                }
            }
            (field(FormField::text, "prepared", language.say("Or the folder of a complete definition on this machine")))
        }
    }
}

fn take(round: &Round<'_>, form: &mut FormData) -> CliResult {
    if round.number > 1 {
        return successor::take(round, form);
    }
    let folder = round.path("definition");
    clear(&folder)?;
    define_election(round, form, &folder)?;
    if form.has_errors() { Ok(()) } else { publish(round, form, &folder) }
}

/// Writes the definition that the form of [`render_election`] describes, or rejects a field.
fn define_election(round: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    match form.text("prepared") {
        "" if form.text("election") != PROTOCOLS && !form.text("ceiling").is_empty() => {
            form.reject("ceiling", round.language.say("Only a ledger of protocols uses this. Leave it empty."));
            Ok(())
        }
        "" if form.text("election") == PROTOCOLS => protocols::define_protocols(round, form, folder),
        prepared if prepared.is_empty() || is_check(form) => define_with_roll(round, form, folder),
        prepared => unpack(&pack(prepared.as_ref())?, folder),
    }
}

/// Checks the definition in `folder`, and sends it to the organisations.
fn publish(round: &Round<'_>, form: &FormData, folder: &Path) -> CliResult {
    let ((), summary) = round.run(form, |tasks| tasks.show_definition(folder))?;
    write(&round.path("definition.txt"), summary)?;
    save_sent_form(round, form)?;
    round.publish(Item::Definition, pack(folder)?)
}

/// Keeps what was typed, so that a change starts from it. The uploads stay in memory while the office runs.
fn save_sent_form(round: &Round<'_>, form: &FormData) -> CliResult {
    let mut answers = protocols::list_answer_fields(form);
    answers
        .extend([&CANDIDATES, &STATIONS, &MEMBERS, &DECREE, &PROTOCOL_FORM].iter().flat_map(|one| one.list_fields()));
    let names = TYPED_FIELDS.split(' ').chain([protocols::QUESTIONS]).chain(answers.iter().map(String::as_str));
    let typed: BTreeMap<&str, &str> = names.filter_map(|name| Some((name, form.get(name)?))).collect();
    write(&round.path(SENT_FORM_FILE), serde_json::to_vec(&typed).unwrap_or_default())
}

fn read_sent_form(round: &Round<'_>) -> FormData {
    let typed: BTreeMap<String, String> =
        serde_json::from_str(&read_text(&round.path(SENT_FORM_FILE))).unwrap_or_default();
    let mut form = FormData::default();
    typed.into_iter().for_each(|(name, text)| form.set(&name, text));
    form
}

/// Rejects each of these fields that is empty, each date that is invalid, and a title that lacks a language.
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
    check_consistency(form, language);
}

fn check_consistency(form: &mut FormData, language: Language) {
    let has_dates = ["day", "date"].iter().all(|name| form.error(name).is_none());
    if has_dates && form.text("date") > form.text("day") {
        form.reject("date", language.say("The act that calls the election cannot be dated after election day."));
    }
    let missing: Vec<&str> = TITLE_FIELDS.into_iter().filter(|name| form.text(name).is_empty()).collect();
    if missing.len() < TITLE_FIELDS.len() {
        for name in missing {
            form.reject(name, language.say("Type the title in this language too, or leave all three empty."));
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

/// Reads a number that may be left out.
fn read_optional(form: &mut FormData, name: &str, language: Language) -> Option<u32> {
    if form.text(name).is_empty() { None } else { form.number(name, language) }
}

fn read_limits_abroad(form: &mut FormData, language: Language) -> LimitsAbroad {
    let desks = read_optional(form, "abroad-desks", language);
    LimitsAbroad { desks, voters_max: read_optional(form, "abroad-voters", language) }
}

/// Returns the typed rules and legal choices, or else the usual ones, with the newest version.
fn read_rules(form: &mut FormData, field: &str, usual: &str, language: Language) -> Option<String> {
    let rules = Some(form.text(field)).filter(|typed| !typed.is_empty()).unwrap_or(usual).to_owned();
    if find_version(&rules).is_some_and(|stated| stated != RULES_VERSION.to_string()) {
        form.reject(field, language.say("A new election needs rules version 6. Delete the line with the version."));
        return None;
    }
    Some(complete_rules(&rules, RULES_VERSION))
}

/// Formats the settings above `[rules]`. `hours` are in minutes after midnight.
fn format_head(form: &FormData, template: &Template, hours: (usize, usize), forms: &str, decree: &str) -> String {
    let (opens, closes) = hours;
    let quote = |text: &str| toml::Value::from(text).to_string();
    let time = |minutes: usize| quote(&format!("{:02}:{:02}", minutes / 60, minutes % 60));
    let announcements: Vec<String> =
        (opens..closes).step_by(ANNOUNCE_EVERY_MINUTES).skip(1).chain([closes]).map(time).collect();
    let titles = TITLE_FIELDS.into_iter().zip(template.titles).map(|(code, usual)| {
        format!("{code} = {}", quote(Some(form.text(code)).filter(|typed| !typed.is_empty()).unwrap_or(usual)))
    });
    let lines = [
        format!("include = [{}]\nforms = [{}]", quote(TERRITORIES_FILE), quote(forms)),
        format!("rehearsal = false\norigin = {}", quote(form.text("origin"))),
        format!("title = {{ {} }}", titles.collect::<Vec<_>>().join(", ")),
        format!("day = {}\nutc_offset = \"+06:00\"", form.text("day")),
        format!("opens = {}\ncloses = {}", time(opens), time(closes)),
        format!("official_hours = [{}]\n{}\n", announcements.join(", "), format_provisional_embargo(form)),
        format!("[decree]\nnumber = {}\ndate = {}", quote(form.text("number")), quote(form.text("date"))),
        format!("file = {}\n\n", quote(decree)),
    ];
    lines.join("\n")
}

/// The embargo ends when the last station closes, which is only known once the stations are imported.
fn format_provisional_embargo(form: &FormData) -> String {
    format!("embargo = {}T23:59:00-12:00", form.text("day"))
}

fn define_with_roll(round: &Round<'_>, form: &mut FormData, folder: &Path) -> CliResult {
    require(round, form, &["origin", "number"], &[]);
    let language = round.language;
    let template = if form.text("election") == PARLIAMENT.id { &PARLIAMENT } else { &PRESIDENT };
    let candidates = CANDIDATES.read(form, &OsDisk, &locate_columns(round, "candidates"), language);
    let stations = STATIONS.read(form, &OsDisk, &locate_columns(round, "stations"), language);
    let members = MEMBERS.read(form, &OsDisk, &locate_columns(round, "members"), language);
    let protocol_form = PROTOCOL_FORM.read_file(form);
    let act = DECREE.read_file(form).unwrap_or_default().bytes;
    if act.is_empty() {
        form.reject("decree", language.say("Choose a file."));
    }
    let rules = read_rules(form, template.rules_field, &template.format_rules(), language);
    let abroad = read_limits_abroad(form, language);
    let hours = read_minutes(round, form, "opens").zip(read_minutes(round, form, "closes"));
    let Some((rules, hours)) = rules.zip(hours).filter(|_| !form.has_errors()) else { return Ok(()) };
    // The imported regions keep the translations and map tiles of the built-in ones.
    write(&folder.join(TERRITORIES_FILE), PRESIDENT.read_file(TERRITORIES_FILE))?;
    let decree = name_decree(&act);
    write(&folder.join(decree), act)?;
    let protocol_form = protocol_form.map(|file| write(&folder.join(FORM_FILE), file.bytes)).transpose()?;
    let head = format_head(form, template, hours, protocol_form.map_or(template.protocol_form, |()| FORM_FILE), decree);
    let main = folder.join(MAIN_FILE);
    write(&main, [head, rules, template.format_constituency()].concat())?;
    import_tables(round, form, &main, [candidates, stations, members], template.constituency_seats, abroad)?;
    if form.has_errors() {
        return Ok(());
    }
    let ends = BishkekTime::new(read_plan(folder)?.definition().last_closing_ms());
    let embargo = format!("embargo = {}T{}+06:00", ends.date(), ends.hour_minute_second());
    write(&main, read_text(&main).replacen(&format_provisional_embargo(form), &embargo, 1))
}

/// Returns the file that keeps a table's corrected columns. It lies outside the definition, which gets published.
fn locate_columns(round: &Round<'_>, table: &str) -> PathBuf {
    round.office.folder.join([table, "columns.toml"].join("-"))
}

/// Imports the candidates, the stations and any members. Rejects the form if a table raises a question, or was only to
/// be checked.
fn import_tables(
    round: &Round<'_>,
    form: &mut FormData,
    main: &Path,
    inputs: [Option<TableInput>; 3],
    constituency_seats: u32,
    abroad: LimitsAbroad,
) -> CliResult {
    let language = round.language;
    let fields = [
        (&CANDIDATES, "candidates", language.say("Table of candidates"), &inputs[0]),
        (&STATIONS, "stations", language.say("Table of stations"), &inputs[1]),
        (&MEMBERS, "members", language.say("Table of appointed members"), &inputs[2]),
    ];
    let [candidates, stations, members] =
        fields.map(|(_, _, label, input)| input.clone().map(|input| TableFile::from_upload(label, input)));
    let constituency_seats = Some(constituency_seats);
    let files = DefinitionTables { lists: [candidates, stations], members, constituency_seats, abroad };
    let imported = round.run(form, |tasks| tasks.import_lists(main, files));
    let tables: Vec<_> =
        fields.into_iter().filter_map(|(field, name, _, input)| Some((field, name, input.as_ref()?))).collect();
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
    for (field, name, input) in tables {
        field.save_corrections(form, input, &OsDisk, &locate_columns(round, name), language);
    }
    Ok(())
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

fn is_correction(round: &Round<'_>) -> bool {
    round.succession().is_some_and(|succession| succession.kind == LinkKind::Correction)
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
        @if is_correction(round) {
            p {
                (language.say("This replaces the earlier ledger for good. No station can open until the registry has \
                    submitted the roll again, and the roll is sealed."))
            }
        }
        (round.render_passphrase(SUBMIT.id, form))
        button { (language.say("Sign")) }
    })
}

fn submit(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let folder = round.path("founding");
    let key = round.record_key();
    match round.linked_predecessor().zip(round.id()) {
        Some((earlier, id)) => {
            write(&folder.join("genesis.cbor"), read(&round.path("genesis.cbor"))?)?;
            earlier.run(form, |tasks| {
                tasks.link_successor(&folder, round.pin_name(&id), key)?;
                // The other offices must not move on unless the published ledger proves the link.
                if is_correction(round) { tasks.require_replaced() } else { Ok(()) }
            })?
        }
        None => round.run(form, |tasks| {
            tasks.submit_definition(folder.join("election"), key, round.path("definition.records"))
        })?,
    };
    round.publish(Item::Submitted, "")
}

#[cfg(test)]
mod tests {
    use super::super::template::has_one_round;
    use super::*;
    use tamga_ledger::definition::StationLimits;
    use tamga_workflows::support::outcome::Outcome;
    use tamga_workflows::tasks::Tasks;

    /// Writes a parliament's main file as the form does, and imports three stations with these numbers of members.
    fn define_parliament(folder: &Path, rules: &str, sizes: [usize; 3]) -> Option<ElectionPlan> {
        let mut form = FormData::default();
        let fields = [("origin", "kenesh.example"), ("day", "2027-11-28"), ("number", "1"), ("date", "2027-09-30")];
        fields.into_iter().chain([(PARLIAMENT.rules_field, rules)]).for_each(|(name, text)| form.set(name, text));
        let rules = read_rules(&mut form, PARLIAMENT.rules_field, &PARLIAMENT.format_rules(), Language::En)?;
        let head = format_head(&form, &PARLIAMENT, (480, 1_200), PARLIAMENT.protocol_form, "decree");
        let territories = PRESIDENT.read_file(TERRITORIES_FILE);
        for (name, text) in [(MAIN_FILE, head + &rules), (TERRITORIES_FILE, territories), ("decree", "Act".into())] {
            write(&folder.join(name), text).ok()?;
        }
        let candidates = "Округ;ФИО;Пол;Очередность регистрации\n1;Асанов А;м;1\n1;Бекова Б;ж;2\n1;Исаков И;м;3\n\
                          2;Саматов С;м;1\n2;Осмонова О;ж;2\n2;Жумабаев Ж;м;3\n";
        let stations = "УИК;Округ;Область;ТИК;Вид;Часовой пояс\n1;1;Город Бишкек;Ленинская;;\n\
                        2;2;Ошская область;Алайская;;\n3;;;;за рубежом;+03:00\n";
        let rows =
            (1..).zip(sizes).flat_map(|(station, size)| (0..size).map(move |seat| format!("{station};Үлгүев {seat};")));
        let members = ["УИК;ФИО;Должность".to_owned()].into_iter().chain(rows).collect::<Vec<_>>().join("\n");
        let table = |text: &str| Some(TableFile::from_upload("table", TableInput::new(text)));
        let tables = DefinitionTables {
            lists: [table(candidates), table(stations)],
            members: table(&members),
            constituency_seats: Some(PARLIAMENT.constituency_seats),
            abroad: LimitsAbroad { desks: Some(4), voters_max: Some(9_000) },
        };
        let main = folder.join(MAIN_FILE);
        Outcome::collect(Language::En, None, |session| Tasks::new(None, "", session).import_lists(&main, tables))
            .result
            .ok()?;
        read_plan(folder).ok()
    }

    #[test]
    fn a_parliament_takes_its_seats_from_the_appointments_and_has_no_second_round() {
        let folder = tempfile::tempdir().unwrap();
        let state = |version: u32| complete_rules(&PARLIAMENT.format_rules(), version);
        assert!(define_parliament(folder.path(), &state(5), [11, 7, 11]).is_none());
        for rules in [String::new(), state(6)] {
            let plan = define_parliament(folder.path(), &rules, [11, 7, 11]).unwrap();
            let definition = plan.definition();
            assert_eq!(plan.rules_version(), 6);
            let limits = [(0, 11, 2, 3_000), (2, 7, 2, 3_000), (3, 11, 4, 9_000)];
            let limits =
                limits.map(|(station, seats, desks, voters)| StationLimits::new(station, seats, desks, voters));
            assert_eq!(definition.station_limits(), limits);
            let first = &definition.constituencies()[0];
            assert_eq!((first.title.en.as_str(), first.seats), ("Constituency No 1", 3));
            assert_eq!(definition.territories().len(), 5);
        }
        assert!(!String::from_utf8(pack(folder.path()).ok().unwrap()).unwrap().contains(&hex::encode("Үлгүев")));
        assert!(has_one_round(&read_text(&folder.path().join(MAIN_FILE))));
        assert!(!has_one_round(&PRESIDENT.format_rules()));
        assert!(define_parliament(folder.path(), "", [11, 0, 11]).is_none());
    }

    #[test]
    fn act_after_the_vote_and_a_title_in_one_language_are_refused() {
        let list_errors = |fields: &[(&str, &str)]| {
            let mut form = FormData::default();
            [("day", "2027-01-24"), ("date", "2027-01-24")]
                .iter()
                .chain(fields)
                .for_each(|(name, text)| form.set(name, *text));
            check_consistency(&mut form, Language::En);
            ["date", "ky", "ru", "en"].into_iter().filter(|name| form.error(name).is_some()).collect::<Vec<_>>()
        };
        assert!(list_errors(&[]).is_empty() && list_errors(&[("ky", "А"), ("ru", "Б"), ("en", "C")]).is_empty());
        assert_eq!(list_errors(&[("date", "2027-02-24")]), ["date"]);
        assert_eq!(list_errors(&[("en", "Election of the Mayor")]), ["ky", "ru"]);
    }

    #[test]
    fn ledger_of_protocols_shows_only_the_rules_that_it_takes() {
        for template in [&PRESIDENT, &PARLIAMENT] {
            let shown: toml::Table = template.format_protocol_rules().parse().unwrap();
            let has = |section: &str, key: &str| shown[section].get(key).is_some();
            assert!(has("rules", "retention_months") && has("law", "ties") && has("law", "sources"));
            assert!(!has("rules", "voters_max") && !has("law", "closing_grace"));
        }
    }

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
