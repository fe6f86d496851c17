//! The registry's steps: the roll, and the service that attests voters.
//!
//! Both halves of the tag key are created on this machine and never leave it. Each has its own passphrase, so two
//! people are needed to use them.

use super::super::party::{Item, Port};
use super::super::write;
use super::definition::unpack;
use super::round::{Round, passphrase, read, read_text, render_output};
use super::server::show_service;
use super::{Card, Step};
use maud::{Markup, html};
use std::path::PathBuf;
use tamga_keys::{Passphrases, Purpose, read_key};
use tamga_platform::disk::OsDisk;
use tamga_web::{FormData, FormField};
use tamga_workflows::support::error::{CliResult, library_error};
use tamga_workflows::support::programs::{Program, Readiness};

pub(super) static IMPORT: Step =
    Step { id: "import", title: |language| language.say("Import the voters"), show: show_import, take: import };
pub(super) static SUBMIT: Step =
    Step { id: "roll", title: |language| language.say("Submit the voter roll"), show: show_submission, take: submit };
pub(super) static SERVE: Step =
    Step { id: "serve", title: |language| language.say("Start the registry service"), show: show_start, take: serve };

const ROLL_FILE: &str = "roll.tamga";
/// The import's report. It exists only while the roll matches the table.
const REPORT_FILE: &str = "roll.txt";
/// The signed records of the roll. Once it exists, some of them may be in the ledger.
const RECORDS_FILE: &str = "roll.records";
const SUBMITTED_FILE: &str = "submitted.txt";

/// Returns the table of voters. The second round uses the first round's, unless it was given its own.
fn locate_table(round: &Round<'_>) -> PathBuf {
    Some(round.path("voters")).filter(|path| path.is_file()).unwrap_or_else(|| round.first().path("voters"))
}

fn with_tag_keys(round: &Round<'_>, program: Program, form: &FormData) -> Program {
    let program =
        program.option("registry-key", round.path("first.tag")).option("commission-key", round.path("second.tag"));
    program.passphrase(passphrase(form)).second_passphrase(form.get("second").unwrap_or_default())
}

fn render_second_passphrase(round: &Round<'_>, step: &str, form: &FormData) -> Markup {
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
        round.check_new_passphrase("second", form);
    }
    if form.get("second") == Some(passphrase(form)) {
        form.reject("second", language.say("The two officers need different passphrases."));
    }
    if form.file("table").is_none() && !locate_table(round).is_file() {
        form.reject("table", language.say("Choose a file."));
    }
    let columns = form.read_required("pin", language).zip(form.read_required("station", language));
    let Some((pin, station)) = columns.filter(|_| !form.has_errors()) else { return Ok(()) };
    // The service unlocks the record key and the first half with one passphrase, so a typing error must show now.
    read_key(&OsDisk, &round.keys(), Purpose::Record, &Passphrases::fixed(passphrase(form))).map_err(library_error)?;
    write(&round.path(REPORT_FILE), "")?;
    form.file("table").map_or(Ok(()), |table| write(&round.path("voters"), table))?;
    write(&round.office.folder.join("columns.txt"), [&*pin, &station].join("\n"))?;
    for (name, field) in [("first.tag", "passphrase"), ("second.tag", "second")] {
        if !round.path(name).is_file() {
            round
                .tamga("registry tag-key")
                .option("out", round.path(name))
                .passphrase(form.get(field).unwrap_or_default())
                .run()?;
        }
    }
    round
        .of_commission(Item::Definition)
        .map_or(Ok(()), |packed| unpack(&read(&packed.path)?, &round.path("election")))?;
    let program = round.with_genesis(round.tamga("roll import").argument(locate_table(round)));
    let program = program.option("pin-column", pin).option("station-column", station);
    let program = program.option("definition", round.path("election")).option("out", round.path(ROLL_FILE));
    write(&round.path(REPORT_FILE), with_tag_keys(round, program, form).run()?)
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
    let program = round.with_ledger(round.tamga("roll submit --yes").argument(round.path(ROLL_FILE)));
    let program = program.option("key", round.record_key()).option("records", round.path(RECORDS_FILE));
    write(&round.path(SUBMITTED_FILE), program.passphrase(passphrase(form)).run()?)
}

fn show_start(round: &Round<'_>, form: &FormData) -> Card {
    if !round.path(SUBMITTED_FILE).is_file() {
        return Card::waiting("");
    }
    let address = read_text(&round.own(Item::RegistryAddress));
    let fields = html! {
        div.fields { (round.render_passphrase(SERVE.id, form)) (render_second_passphrase(round, SERVE.id, form)) }
    };
    show_service(round, "registry.log", address.split('#').next().unwrap_or_default(), &fields)
}

fn serve(round: &Round<'_>, form: &mut FormData) -> CliResult {
    let host = round.host()?;
    let port = host.port(round.number, Port::Registry);
    let program = round.with_ledger(round.tamga("registry serve").argument(round.path(ROLL_FILE)));
    let program = program.option("key", round.record_key()).option("voters", locate_table(round));
    let program = program.option("folder", round.path("tls")).option("listen", host.listener(port).to_string());
    let program = program.option("admin", ["127.0.0.1:", &host.port(round.number, Port::Admin).to_string()].concat());
    let program = with_tag_keys(round, program, form);
    let announcement =
        round.office.services.start(&round.path("registry.log"), program, Readiness::Announces, String::new())?;
    // The signature does not cover the address, so it can be replaced with the one that stations reach.
    let signed = announcement["enrolment"].as_str().and_then(|value| value.split_once('#'));
    let (_, signed) = signed.ok_or_else(|| library_error(announcement.to_string()))?;
    round.publish(Item::RegistryAddress, [&host.address(port), signed].join("#"))
}
