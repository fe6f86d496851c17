//! `tamga enrolment`: runs the commission's enrolment service, and uses it without the console
//! (docs/guides/enrolment.md).

mod approve;
pub(super) mod args;
mod serve;

use crate::support::error::{CliResult, Failure, invalid_file, join_errors, library_error};
use crate::support::files::{read_file, write_file};
use crate::support::output::Output;
use args::{
    AccessFileArgs, EnrolmentAccessArgs, EnrolmentAnswerArgs, EnrolmentArgs, EnrolmentCommand, EnrolmentImportArgs,
    EnrolmentRequestArgs, EnrolmentSheetsArgs,
};
use serde::Serialize;
use serde_json::json;
use std::path::Path;
use std::sync::Arc;
use tamga_client::author::time_in_words;
use tamga_client::election::import::OmittedView;
use tamga_commission::service::{
    ACCESS_BYTES_MAX, EnrolmentError, EnrolmentState, MemberTable, Party, REQUEST_BYTES_MAX, ServiceClient,
    StationStatus, issue_access_file, render_sheets_page,
};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::{Language, error_code, say};

const NAME: &str = "enrolment";

pub(crate) fn run(arguments: &EnrolmentArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match &arguments.command {
        EnrolmentCommand::Serve(arguments) => serve::run(arguments, disk, output),
        EnrolmentCommand::Access(arguments) => write_access_file(arguments, disk, output),
        EnrolmentCommand::Import(arguments) => import_members(arguments, disk, output),
        EnrolmentCommand::Sheets(arguments) => write_sheets(arguments, disk, output),
        EnrolmentCommand::Status(arguments) => print_status(arguments, disk, output),
        EnrolmentCommand::Approve(arguments) => approve::run(arguments, disk, output),
        EnrolmentCommand::Request(arguments) => upload_request(arguments, disk, output),
        EnrolmentCommand::Answer(arguments) => write_answer(arguments, disk, output),
    }
}

impl AccessFileArgs {
    fn open(&self, disk: &Arc<dyn Disk>) -> Result<ServiceClient, Failure> {
        let bytes = read_file(disk, &self.access, ACCESS_BYTES_MAX)?;
        ServiceClient::from_access_file(&bytes).map_err(|error| invalid_file(&self.access, error))
    }
}

/// Blocks until a call to the enrolment service completes.
fn wait_for<T>(call: impl Future<Output = Result<T, EnrolmentError>>) -> Result<T, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(library_error)?;
    runtime.block_on(call).map_err(library_error)
}

fn describe_written(file: &Path, language: Language) -> String {
    say!(language, "written to {file}", file = file.display())
}

fn write_access_file(arguments: &EnrolmentAccessArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let EnrolmentAccessArgs { folder, territory, organisation, out } = arguments;
    let party = territory.map(Party::Territory).or_else(|| organisation.clone().map(Party::Organisation));
    let party = party.unwrap_or(Party::Central);
    issue_access_file(&**disk, folder, &party, out, &OsEntropy).map_err(library_error)?.map_err(library_error)?;
    output.print(NAME, "written", &json!({ "party": party, "file": out }), || describe_written(out, output.language()));
    Ok(())
}

#[derive(Serialize)]
struct MemberImportOutput<'a> {
    stations: usize,
    members: usize,
    warnings: Vec<serde_json::Value>,
    totals: &'a [u64],
    #[serde(flatten)]
    omitted: &'a OmittedView,
}

fn import_members(arguments: &EnrolmentImportArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let client = arguments.service.open(disk)?;
    let mut file = arguments.reading.read(&arguments.table, None, &**disk)?;
    let current = wait_for(client.appointments())?;
    let import = file.import(output, |input| MemberTable::import(input, current.as_ref()));
    let import =
        import.map_err(|problems| join_errors(problems.iter().map(|one| invalid_file(&arguments.table, one))))?;
    file.save(&**disk, output)?;
    wait_for(client.import_members(&import.table))?;
    let stations = import.table.stations();
    let members = import.table.members();
    let view = |warning| json!({ "code": error_code(warning), "message": Language::En.translate_error(warning) });
    let warnings = import.warnings.iter().map(view).collect();
    let content = MemberImportOutput { stations, members, warnings, totals: &import.totals, omitted: &import.omitted };
    output.print(NAME, "imported", &content, || {
        let mut lines = import.describe(output.language());
        lines.push(say!(output.language(), "Imported. Stations: {stations}. Members: {members}.", stations, members));
        lines.join("\n")
    });
    Ok(())
}

fn write_sheets(arguments: &EnrolmentSheetsArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let EnrolmentSheetsArgs { service, station, reissue, out } = arguments;
    let client = service.open(disk)?;
    let sheets = match station {
        Some(station) if *reissue => vec![wait_for(client.reissue(*station))?],
        _ => wait_for(client.sheets(*station))?,
    };
    write_file(disk, out, render_sheets_page(&sheets, output.language()).as_bytes())?;
    output.print(NAME, "written", &json!({ "file": out, "sheets": sheets }), || {
        let count = sheets.len();
        say!(output.language(), "Sheets: {count}. Open {file} in a browser to print them.", count, file = out.display())
    });
    Ok(())
}

fn print_status(arguments: &AccessFileArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let board = wait_for(arguments.open(disk)?.board())?;
    output.print(NAME, "read", &board, || {
        let language = output.language();
        let lines: String = board.stations.iter().map(|status| describe_station(status, language)).collect();
        let enrolled = board.stations.iter().filter(|status| status.state == EnrolmentState::Enrolled).count();
        lines + &say!(language, "Enrolled stations: {enrolled} of {total}.", enrolled, total = board.stations.len())
    });
    Ok(())
}

fn describe_station(status: &StationStatus, language: Language) -> String {
    let state = match status.state {
        EnrolmentState::NoMembers => language.say("no members in the table"),
        EnrolmentState::NotStarted => language.say("has not sent a request"),
        EnrolmentState::Waiting => language.say("waits for approval"),
        EnrolmentState::Enrolled if status.waiting_requests > 0 => language.say("enrolled, with a new request"),
        EnrolmentState::Enrolled => language.say("enrolled"),
    };
    let contact =
        status.contact.map(|contact| say!(language, "last contact at {time}", time = time_in_words(contact.at_ms)));
    format!("{:>6}  {state}  {}", status.station, contact.unwrap_or_default()).trim_end().to_owned() + "\n"
}

fn upload_request(arguments: &EnrolmentRequestArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let bytes = read_file(disk, &arguments.file, REQUEST_BYTES_MAX as u64)?;
    let station = wait_for(arguments.service.open(disk)?.upload_request(&bytes))?;
    output.print(NAME, "submitted", &json!({ "station": station }), || {
        say!(output.language(), "The request of station {station} waits for approval.", station)
    });
    Ok(())
}

fn write_answer(arguments: &EnrolmentAnswerArgs, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    let EnrolmentAnswerArgs { service, station, out } = arguments;
    write_file(disk, out, &wait_for(service.open(disk)?.answer_file(*station))?)?;
    output.print(NAME, "written", &json!({ "station": station, "file": out }), || {
        describe_written(out, output.language())
    });
    Ok(())
}
