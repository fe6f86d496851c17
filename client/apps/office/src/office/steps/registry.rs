//! The registry's steps: the roll, and the service that attests voters.
//!
//! Both halves of the tag key are created on this machine and never leave it. Each has its own passphrase, so two
//! people are needed to use them.

use super::super::party::{Item, Port};
use super::super::write;
use super::definition::unpack;
use super::round::{Round, passphrase, read, read_text, render_output};
use super::server::show_service;
use super::{Card, Step, voters_encoding};
use maud::{Html, html};
use std::path::PathBuf;
use tamga_enrolment::new_passphrase;
use tamga_import::page::{TableField, name_fields};
use tamga_keys::{Passphrases, Purpose, read_key};
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField};
use tamga_workflows::support::error::{CliResult, describe_failure, library_error};
use tamga_workflows::support::programs::Readiness;
use tamga_workflows::support::table_file::TableFile;
use tamga_workflows::table::{ColumnChoice, Role};
use tamga_workflows::tasks::RollImport;

pub(super) static IMPORT: Step =
    Step { id: "import", title: |language| language.say("Import the voters"), show: show_import, take: import };
pub(super) static SUBMIT: Step =
    Step { id: "roll", title: |language| language.say("Submit the voter roll"), show: show_submission, take: submit };
pub(super) static SERVE: Step =
    Step { id: "serve", title: |language| language.say("Start the registry service"), show: show_start, take: serve };

static TABLE: TableField = TableField::new("table");

const COLUMNS_FILE: &str = "voters-columns.toml";
const ROLL_FILE: &str = "roll.tamga";
/// The import's report. It exists only while the roll matches the table.
const REPORT_FILE: &str = "roll.txt";
/// The signed records of the roll. Once it exists, some of them may be in the ledger.
const RECORDS_FILE: &str = "roll.records";
const SUBMITTED_FILE: &str = "submitted.txt";

/// One of the two processes that attest voters. A station asks the other at once if one is down.
pub(super) struct Instance {
    pub(super) name: &'static str,
    tls_folder: &'static str,
    port: Port,
    admin: Port,
}

pub(super) const INSTANCES: [Instance; 2] = [
    Instance { name: "registry", tls_folder: "tls", port: Port::Registry, admin: Port::Admin },
    Instance {
        name: "spare-registry",
        tls_folder: "spare-tls",
        port: Port::SPARE_REGISTRY,
        admin: Port::SPARE_REGISTRY_ADMIN,
    },
];

/// Returns the table of voters. A later round uses the latest earlier one's, unless it was given its own.
fn locate_table(round: &Round<'_>) -> PathBuf {
    let mut tables = [round.clone()].into_iter().chain(round.earlier_rounds()).map(|one| one.path("voters"));
    tables.find(|path| path.is_file()).unwrap_or_else(|| round.path("voters"))
}

fn render_second_passphrase(round: &Round<'_>, step: &str, form: &FormData) -> Html {
    html! {
        (round.field(step, FormField::password, "second", round.language.say("Second officer's passphrase"), form))
    }
}

fn show_import(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    let report = read_text(&round.path(REPORT_FILE));
    if round.path(RECORDS_FILE).is_file() {
        return Card::done(render_output(&report));
    }
    if round.id().is_none() || !round.record_key().is_file() {
        return Card::waiting("");
    }
    let field = |control, name, label| round.field(IMPORT.id, control, name, label, form);
    let hint = match locate_table(round).is_file() {
        true => language.say("Choose no file to use the same table as before."),
        false => language.say("One row for each voter, with the personal number, the station and the name."),
    };
    let columns = read_text(&round.office.folder.join("columns.txt"));
    let (pin, station) = columns.split_once('\n').unwrap_or(("ПИН", "УИК"));
    let fields = html! {
        (field(FormField::file, "table", language.say("Table of voters")).hint(hint))
        div.fields {
            (field(FormField::text, "pin", language.say("Heading of the personal numbers")).value(pin))
            (field(FormField::text, "station", language.say("Heading of the stations")).value(station))
        }
        (TABLE.render_stored_columns(form, language))
        details open[form.error("table").is_some()] {
            summary { (language.say("Encoding, sheet and unread columns")) }
            (TABLE.render_options(&format!("import-{}-", round.number), form, language))
        }
        (round.render_passphrase(IMPORT.id, form))
        p.hint {
            (language.say(
                "A second officer, appointed by the commission, protects half of the key that hides voters' numbers."
            ))
        }
        @if round.path("second.tag").is_file() { (render_second_passphrase(round, IMPORT.id, form)) }
        @else { (round.render_new_passphrase(IMPORT.id, "second", language.say("Second officer's passphrase"), form)) }
        button { (language.say("Import")) }
    };
    if report.is_empty() {
        Card::due(fields)
    } else {
        Card { fields: Some(fields), ..Card::done(render_output(&report)) }
    }
}

fn import(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let language = round.language;
    if !round.path("second.tag").is_file() {
        new_passphrase::check(form, "second", round.language);
    }
    if form.get("second") == Some(passphrase(form)) {
        form.reject("second", language.say("The two officers need different passphrases."));
    }
    if form.file("table").is_none() && !locate_table(round).is_file() {
        form.reject("table", language.say("Choose a file."));
    }
    let saved = round.office.folder.join(COLUMNS_FILE);
    let input = TABLE.read_stored(form, &OsDisk, &saved, language);
    let Some(mut input) = input.filter(|_| !form.has_errors()) else { return Ok(()) };
    let roles = [Role::from_field("pin"), Role::Station];
    for role in &roles {
        let typed = form.text(&role.to_string());
        if !typed.is_empty() && input.columns.iter().all(|choice| choice.role != *role) {
            input.columns.insert(0, ColumnChoice::new(role.clone(), typed));
        }
    }
    // The service unlocks the record key and the first half with one passphrase, so a typing error must show now.
    read_key(&OsDisk, &round.keys(), Purpose::Record, &Passphrases::fixed(passphrase(form))).map_err(library_error)?;
    write(&round.path(REPORT_FILE), "")?;
    let table = form.file("table").map_or_else(|| locate_table(round), |_| round.path("voters"));
    if form.file("table").is_none() && TABLE.find_encoding(form).is_none() {
        input.mapping.encoding = voters_encoding::load(&table)?;
    }
    voters_encoding::save(&table, input.mapping.encoding)?;
    form.file("table").map_or(Ok(()), |bytes| write(&table, bytes))?;
    round
        .of_commission(Item::Definition)
        .map_or(Ok(()), |packed| unpack(&read(&packed.path)?, &round.path("election")))?;
    input.sheet = input.sheet.or_else(|| find_sheet(round).filter(|_| form.file("table").is_none()));
    write(&locate_table(round).with_extension("sheet"), input.sheet.as_deref().unwrap_or_default())?;
    let import = RollImport {
        table: locate_table(round),
        reading: TableFile::from_upload(language.say("Table of voters"), input.clone()),
        definition: round.path("election"),
        tag_keys: ["first.tag", "second.tag"].map(|name| round.path(name)),
        second_passphrase: Some(form.get("second").unwrap_or_default()),
        out: round.path(ROLL_FILE),
    };
    let report = match round.run(form, |tasks| tasks.import_roll(import)) {
        Ok(((), report)) => report,
        Err(failure) => {
            let text = describe_failure(&failure, language);
            if input.question().is_none() && name_fields(&text, &[], language) == text {
                return Err(failure);
            }
            TABLE.reject(form, &input, &text, language);
            return Ok(());
        }
    };
    let columns = input.reading().columns;
    let headings = roles.map(|role| columns.iter().find(|one| one.role == role).map_or("", |one| &one.heading));
    write(&round.office.folder.join("columns.txt"), headings.join("\n"))?;
    TABLE.finish(form, &input, &OsDisk, &saved, language).map_or(Ok(()), |()| write(&round.path(REPORT_FILE), report))
}

/// Returns the sheet from which the table of voters was last imported.
fn find_sheet(round: &Round<'_>) -> Option<String> {
    Some(read_text(&locate_table(round).with_extension("sheet"))).filter(|name| !name.is_empty())
}

fn show_submission(round: &Round<'_>, form: &FormData) -> Card {
    let language = round.language;
    if round.path(SUBMITTED_FILE).is_file() {
        return Card::done(html! {});
    }
    if read_text(&round.path(REPORT_FILE)).is_empty() || round.of_commission(Item::Submitted).is_none() {
        return Card::waiting("");
    }
    Card::due(html! {
        p {
            (language.say(
                "Check the figures above, and wait until the commission has registered your key. Later changes need \
                 an amendment."
            ))
        }
        (round.render_passphrase(SUBMIT.id, form))
        button { (language.say("Sign")) }
    })
}

fn submit(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let ((), report) = round
        .run(form, |tasks| tasks.submit_roll(round.path(ROLL_FILE), round.record_key(), round.path(RECORDS_FILE)))?;
    write(&round.path(SUBMITTED_FILE), report)
}

fn show_start(round: &Round<'_>, form: &FormData) -> Card {
    if !round.path(SUBMITTED_FILE).is_file() {
        return Card::waiting("");
    }
    let published = read_text(&round.own(Item::RegistryAddress));
    if list_addresses(round).is_some_and(|running| running != published) {
        return Card::automatic();
    }
    let addresses: Vec<&str> = published.lines().filter_map(|line| line.split('#').next()).collect();
    let fields = html! {
        div.fields { (round.render_passphrase(SERVE.id, form)) (render_second_passphrase(round, SERVE.id, form)) }
    };
    show_service(round, &INSTANCES.map(|instance| instance.name), &addresses.join(", "), &fields)
}

/// Returns each instance's address and signed key on a line, if both are running.
fn list_addresses(round: &Round<'_>) -> Option<String> {
    let host = round.host().ok()?;
    let lines = INSTANCES.iter().map(|instance| {
        let (announcement, _) = round.service(instance.name).find()?;
        // The signature does not cover the address, so it can be replaced with the one that stations reach.
        let (_, signed) = announcement["enrolment"].as_str()?.split_once('#')?;
        Some([&host.address(host.port(round.number, instance.port)), signed].join("#"))
    });
    Some(lines.collect::<Option<Vec<_>>>()?.join("\n"))
}

fn serve(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let host = round.host()?;
    for instance in INSTANCES.iter().filter(|one| !form.is_empty() && round.service(one.name).find().is_none()) {
        let program = round
            .with_ledger(round.tamga("registry serve").argument(round.path(ROLL_FILE)))
            .option("key", round.record_key())
            .option("voters", locate_table(round))
            .option("columns-file", round.office.folder.join(COLUMNS_FILE))
            .option("folder", round.path(instance.tls_folder))
            .option("listen", host.listener(host.port(round.number, instance.port)).to_string())
            .option("admin", host.admin_address(round.number, instance.admin))
            .option("registry-key", round.path("first.tag"))
            .option("commission-key", round.path("second.tag"))
            .passphrase(passphrase(form))
            .passphrase(form.get("second").unwrap_or_default());
        let program = find_sheet(round).into_iter().fold(program, |program, sheet| program.option("sheet", sheet));
        let encoding = voters_encoding::load(&locate_table(round))?.map(String::from);
        let program = encoding.into_iter().fold(program, |program, encoding| program.option("encoding", encoding));
        round.service(instance.name).start(program, Readiness::Announces, String::new())?;
    }
    list_addresses(round).map_or(Ok(()), |addresses| round.publish(Item::RegistryAddress, addresses))
}
