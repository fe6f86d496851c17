//! `tamga enrolment`: runs the commission's enrolment service, and uses it without the console
//! (docs/guides/enrolment.md).

mod approve;
pub(super) mod args;
mod serve;

use crate::support::error::{CliResult, Failure, invalid_file, join_errors, library_error};
use crate::support::files::{read_file, write_file};
use crate::support::session::Session;
use args::{
    AccessFileArgs, EnrolmentAccessArgs, EnrolmentAnswerArgs, EnrolmentArgs, EnrolmentCommand, EnrolmentImportArgs,
    EnrolmentPauseArgs, EnrolmentRequestArgs, EnrolmentSheetsArgs,
};
use serde::Serialize;
use serde_json::json;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::time_in_words;
use tamga_commission::service::{
    ACCESS_BYTES_MAX, EnrolmentError, EnrolmentState, MemberTable, Party, REQUEST_BYTES_MAX, ServiceClient,
    StationStatus, issue_access_file, render_sheets_page, set_paused,
};
use tamga_import::election::OmittedView;
use tamga_labels::stations::StationIndex;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::{Language, error_code, say};

const NAME: &str = "enrolment";

pub(crate) fn run(arguments: &EnrolmentArgs, session: &Session) -> CliResult {
    match &arguments.command {
        EnrolmentCommand::Serve(arguments) => serve::run(arguments, session),
        EnrolmentCommand::Access(arguments) => write_access_file(arguments, session),
        EnrolmentCommand::Import(arguments) => import_members(arguments, session),
        EnrolmentCommand::Sheets(arguments) => write_sheets(arguments, session),
        EnrolmentCommand::Status(arguments) => print_status(arguments, session),
        EnrolmentCommand::Approve(arguments) => approve::run(arguments, session),
        EnrolmentCommand::Request(arguments) => upload_request(arguments, session),
        EnrolmentCommand::Answer(arguments) => write_answer(arguments, session),
        EnrolmentCommand::Pause(arguments) => pause(arguments, session),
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

fn write_access_file(arguments: &EnrolmentAccessArgs, session: &Session) -> CliResult {
    let EnrolmentAccessArgs { folder, territory, organisation, out } = arguments;
    let party = territory.map(Party::Territory).or_else(|| organisation.clone().map(Party::Organisation));
    let party = party.unwrap_or(Party::Central);
    issue_access_file(&**session.disk(), folder, &party, out, &OsEntropy)
        .map_err(library_error)?
        .map_err(library_error)?;
    session
        .print(NAME, "written", &json!({ "party": party, "file": out }), || describe_written(out, session.language()));
    Ok(())
}

fn pause(arguments: &EnrolmentPauseArgs, session: &Session) -> CliResult {
    let is_paused = !arguments.resume;
    set_paused(&**session.disk(), &arguments.folder, is_paused).map_err(library_error)?;
    let language = session.language();
    session.print(NAME, "written", &json!({ "paused": is_paused }), || match is_paused {
        true => language.say("Enrolment is paused until the correction replaces this ledger.").to_owned(),
        false => language.say("Enrolment is no longer paused.").to_owned(),
    });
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

fn import_members(arguments: &EnrolmentImportArgs, session: &Session) -> CliResult {
    let client = arguments.service.open(session.disk())?;
    let mut file = arguments.reading.read(&arguments.table, None, &**session.disk())?;
    let current = wait_for(client.appointments())?;
    let import = file.import(session, |input| MemberTable::import(input, current.as_ref()));
    let import =
        import.map_err(|problems| join_errors(problems.iter().map(|one| invalid_file(&arguments.table, one))))?;
    file.save(session)?;
    wait_for(client.import_members(&import.table))?;
    let stations = import.table.stations();
    let members = import.table.members();
    let view = |warning| json!({ "code": error_code(warning), "message": Language::En.translate_error(warning) });
    let warnings = import.warnings.iter().map(view).collect();
    let content = MemberImportOutput { stations, members, warnings, totals: &import.totals, omitted: &import.omitted };
    session.print(NAME, "imported", &content, || {
        let mut lines = import.describe(session.language());
        lines.push(say!(session.language(), "Imported. Stations: {stations}. Members: {members}.", stations, members));
        lines.join("\n")
    });
    Ok(())
}

/// Asks the service for the stations' codes.
fn read_codes(client: &ServiceClient) -> Result<StationIndex<'static>, Failure> {
    Ok(StationIndex::from_labels(wait_for(client.appointments())?.unwrap_or_default().labels))
}

fn write_sheets(arguments: &EnrolmentSheetsArgs, session: &Session) -> CliResult {
    let EnrolmentSheetsArgs { service, station, reissue, out } = arguments;
    let client = service.open(session.disk())?;
    let station = station.as_ref().map(|typed| read_codes(&client)?.find(typed).map_err(library_error)).transpose()?;
    let sheets = match station {
        Some(station) if *reissue => vec![wait_for(client.reissue(station))?],
        _ => wait_for(client.sheets(station))?,
    };
    write_file(session.disk(), out, render_sheets_page(&sheets, session.language()).as_bytes())?;
    session.print(NAME, "written", &json!({ "file": out, "sheets": sheets }), || {
        let count = sheets.len();
        say!(
            session.language(),
            "Sheets: {count}. Open {file} in a browser to print them.",
            count,
            file = out.display()
        )
    });
    Ok(())
}

fn print_status(arguments: &AccessFileArgs, session: &Session) -> CliResult {
    let client = arguments.open(session.disk())?;
    let board = wait_for(client.board())?;
    let codes = read_codes(&client)?;
    session.print(NAME, "read", &board, || {
        let language = session.language();
        let lines: String = board.stations.iter().map(|status| describe_station(status, &codes, language)).collect();
        let enrolled = board.stations.iter().filter(|status| status.state == EnrolmentState::Enrolled).count();
        lines + &say!(language, "Enrolled stations: {enrolled} of {total}.", enrolled, total = board.stations.len())
    });
    Ok(())
}

fn describe_station(status: &StationStatus, codes: &StationIndex<'_>, language: Language) -> String {
    let state = match status.state {
        EnrolmentState::NoMembers => language.say("no members in the table"),
        EnrolmentState::NotStarted => language.say("has not sent a request"),
        EnrolmentState::Waiting => language.say("waits for approval"),
        EnrolmentState::Enrolled if status.waiting_requests > 0 => language.say("enrolled, with a new request"),
        EnrolmentState::Enrolled => language.say("enrolled"),
    };
    let contact =
        status.contact.map(|contact| say!(language, "last contact at {time}", time = time_in_words(contact.at_ms)));
    format!("{:>6}  {state}  {}", codes.name(status.station), contact.unwrap_or_default()).trim_end().to_owned() + "\n"
}

fn upload_request(arguments: &EnrolmentRequestArgs, session: &Session) -> CliResult {
    let bytes = read_file(session.disk(), &arguments.file, REQUEST_BYTES_MAX as u64)?;
    let client = arguments.service.open(session.disk())?;
    let codes = read_codes(&client)?;
    let station = wait_for(client.upload_request(&bytes))?;
    session.print(NAME, "submitted", &json!({ "station": station }), || {
        say!(session.language(), "The request of station {station} waits for approval.", station = codes.name(station))
    });
    Ok(())
}

fn write_answer(arguments: &EnrolmentAnswerArgs, session: &Session) -> CliResult {
    let EnrolmentAnswerArgs { service, station, out } = arguments;
    let client = service.open(session.disk())?;
    let station = read_codes(&client)?.find(station).map_err(library_error)?;
    write_file(session.disk(), out, &wait_for(client.answer_file(station))?)?;
    session.print(NAME, "written", &json!({ "station": station, "file": out }), || {
        describe_written(out, session.language())
    });
    Ok(())
}
