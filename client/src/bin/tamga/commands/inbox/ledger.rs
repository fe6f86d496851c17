//! The commands of `tamga inbox` that use a ledger.

use super::ledger_args::{
    InboxAdmitArgs, InboxConnectArgs, InboxConnectionArgs, InboxFoundArgs, InboxJoinArgs, InboxLedgerCommand,
    InboxOfficialArgs, InboxRecordsArgs,
};
use super::{NAME, open_inbox};
use crate::support::definition::read_plan;
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error, write_error};
use crate::support::files::{read_file, replace_file, write_json};
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::labels::abbreviate_list;
use crate::support::pins::resolve_addresses;
use crate::support::sender::find_nodes;
use crate::support::session::Session;
use crate::support::source::open_source;
use serde::Serialize;
use serde_json::json;
use tamga_author::author::GenesisDraft;
use tamga_inbox::ledger::{
    self, Connection, FilingError, ImportReport, LedgerSession, Notices, ParallelSettings, PartnerRequest,
    UnknownRecord,
};
use tamga_labels::places::{station_codes, unit_code};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Digest, KeyId};
use tamga_ledger::kinds::Title;
use tamga_ledger::record::RECORD_BYTES_MAX;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::source::SourceError;
use tamga_verify::verify::{FailureKind, VerifiedSource};
use tamga_words::{Language, say};
use tamga_workflows::prepare::ceremony::{draft_and_sign, is_founded};
use tamga_workflows::table::{OfficialTable, Role, RowProblem, TableReading};

pub(super) fn run(command: &InboxLedgerCommand, session: &Session) -> CliResult {
    match command {
        InboxLedgerCommand::Found(arguments) => found_count(arguments, session),
        InboxLedgerCommand::Connect(arguments) => connect(arguments, session),
        InboxLedgerCommand::Join(arguments) => join(arguments, session),
        InboxLedgerCommand::Admit(arguments) => admit(arguments, session),
        InboxLedgerCommand::Records(arguments) => decide_records(arguments, session),
        InboxLedgerCommand::File { folder } => {
            let inbox = open_inbox(folder, session.disk())?;
            let report = session.progress("submitting").run(|progress| ledger::file_with_progress(&inbox, progress));
            let report = report.map_err(filing_failure)?;
            session.print(NAME, "filed", &report, || report.text(inbox.election().definition(), session.language()));
            Ok(())
        }
        InboxLedgerCommand::Official(arguments) => import_official(arguments, session),
    }
}

pub(super) fn filing_failure(error: FilingError) -> Failure {
    match error {
        FilingError::Verify(error) => Failure::Verify(*error),
        error => library_error(error),
    }
}

fn found_count(arguments: &InboxFoundArgs, session: &Session) -> CliResult {
    let InboxFoundArgs { folder, cards, key, passphrase, voters_max, remote_ballots_max } = arguments;
    let inbox = open_inbox(folder, session.disk())?;
    if is_founded(cards, session.disk())? {
        let folder = cards.display();
        return Err(usage_error!("cli.already_founded", "{folder} already has a genesis record", folder));
    }
    let settings = ParallelSettings { voters_max: *voters_max, remote_ballots_max: *remote_ballots_max };
    let definition = cards.join("election");
    session.disk().create_dir_all(&definition).map_err(|error| write_error(&definition, error))?;
    for (name, text) in ledger::parallel_files(&inbox, settings).map_err(filing_failure)? {
        replace_file(session.disk(), &definition.join(name), text.as_bytes())?;
    }
    let plan = read_plan(NAME, &definition, session)?;
    ledger::remember_definition(&inbox, plan.parts()).map_err(filing_failure)?;
    draft_and_sign(cards, key, passphrase, session)?;
    let draft = read_file(session.disk(), &cards.join("draft.cbor"), RECORD_BYTES_MAX as u64)?;
    let draft = GenesisDraft::from_bytes(&draft).map_err(library_error)?;
    let nodes: Vec<usize> = draft.election().organisations.iter().map(|one| one.nodes.len()).collect();
    if matches!(nodes[..], [2] | [_, _]) {
        session.print_notice(session.language().say(
            "WARNING: with two nodes or two founders, the count stops whenever one of them does. Found it alone, with \
             one or three nodes, and let your partners use tamga inbox join.",
        ));
    }
    Ok(())
}

#[derive(Serialize)]
struct ConnectionOutput {
    key: KeyId,
    held: Notices,
}

/// Returns the connection that the arguments describe, and the ledger's title.
fn read_connection(
    arguments: &InboxConnectionArgs,
    session: &Session,
) -> Result<(Connection, Title, ElectionMode), Failure> {
    let place = &arguments.place;
    let source = open_source(&place.source, session)?;
    let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    let connection = Connection {
        election: place.pinned.genesis,
        addresses: resolve_addresses(&place.source, &**session.disk()).map_err(SourceError::Missing)?,
        nodes: find_nodes(&opened.trust, &arguments.nodes.nodes, &*source)?,
        batch_seconds: arguments.batch_seconds,
        has_own_sheets: arguments.own_sheets,
    };
    Ok((connection, opened.trust.election().title.clone(), ElectionMode::from_trust(&opened.trust)))
}

fn connect(arguments: &InboxConnectArgs, session: &Session) -> CliResult {
    let inbox = open_inbox(&arguments.connection.folder, session.disk())?;
    let (connection, title, mode) = read_connection(&arguments.connection, session)?;
    let record_key = load_record_key(&arguments.key, mode, &arguments.passphrase, session)?;
    let connected = ledger::connect(&inbox, connection, record_key.signer(), arguments.replace_keys);
    let (key, held) = connected.map_err(filing_failure)?;
    let content = ConnectionOutput { key, held };
    session.print(NAME, "connected", &content, || {
        let language = session.language();
        let title = language.select(&title.ky, &title.ru, &title.en);
        let text = say!(language, "The inbox now files on “{title}”, with the key {key}.", title, key);
        format!("{text}\n{}", content.held.lines(inbox.election().definition(), language).join("\n"))
    });
    Ok(())
}

fn join(arguments: &InboxJoinArgs, session: &Session) -> CliResult {
    let inbox = open_inbox(&arguments.connection.folder, session.disk())?;
    let (connection, ..) = read_connection(&arguments.connection, session)?;
    let (request, held) = ledger::join(&inbox, connection, &arguments.name).map_err(filing_failure)?;
    write_json(session.disk(), &arguments.out, &request)?;
    let content = ConnectionOutput { key: request.key.id(), held };
    session.print(NAME, "written", &content, || {
        let text = say!(
            session.language(),
            "Give {file} to the founder, and confirm this key with them by phone: {key}",
            file = arguments.out.display(),
            key = request.key
        );
        format!("{text}\n{}", content.held.lines(inbox.election().definition(), session.language()).join("\n"))
    });
    Ok(())
}

fn admit(arguments: &InboxAdmitArgs, session: &Session) -> CliResult {
    let InboxAdmitArgs { folder, request: path, key, passphrase } = arguments;
    let inbox = open_inbox(folder, session.disk())?;
    let bytes = read_file(session.disk(), path, RECORD_BYTES_MAX as u64)?;
    let request: PartnerRequest =
        serde_json::from_slice(&bytes).map_err(|error| invalid_file(path, error.to_string()))?;
    ledger::admit(&inbox, &request, load_record_key(key, ElectionMode::Unknown, passphrase, session)?.signer())
        .map_err(filing_failure)?;
    let PartnerRequest { organisation, key, .. } = &request;
    session.print(NAME, "written", &json!({ "organisation": organisation, "key": key.id() }), || {
        say!(session.language(), "{organisation} now files on your count, with the key {key}.", organisation, key)
    });
    Ok(())
}

fn decide_records(arguments: &InboxRecordsArgs, session: &Session) -> CliResult {
    let InboxRecordsArgs { folder, keep, withdraw, withdraw_all } = arguments;
    let language = session.language();
    let inbox = open_inbox(folder, session.disk())?;
    let mut view = ledger::compare_with_ledger(&inbox).map_err(filing_failure)?;
    let definition = inbox.election().definition();
    let stations = keep.as_ref().unwrap_or(withdraw).iter().map(|typed| inbox.election().stations().find(typed));
    let stations: Vec<u32> = stations.collect::<Result<_, _>>().map_err(library_error)?;
    if let Some(station) = stations.iter().find(|one| view.unknown.iter().all(|record| record.unit.station != **one)) {
        let station = definition.station_code(*station);
        return Err(usage_error!("cli.no_unknown_record", "station {station} has no unknown record", station));
    }
    let is_withdrawn = *withdraw_all || !withdraw.is_empty();
    if is_withdrawn || keep.is_some() {
        let is_selected =
            |one: &UnknownRecord| stations.contains(&one.unit.station) || (stations.is_empty() && !one.is_kept);
        view.decide(&inbox, is_withdrawn, is_selected).map_err(library_error)?;
    }
    if is_withdrawn {
        session.print_notice(&ledger::file_confirmed(&inbox).map_err(filing_failure)?.text(definition, language));
    }
    session.print(NAME, "shown", &json!({ "unknown": view.unknown }), || {
        let describe = |one: &UnknownRecord| {
            format!("{}\n  {}\n", unit_code(definition, one.unit), one.describe(language).join("\n  "))
        };
        let records: String = view.unknown.iter().map(describe).collect();
        format!("{records}{}: {}", language.say("Unknown records"), view.unknown.len())
    });
    Ok(())
}

#[derive(Serialize)]
struct ImportOutput {
    #[serde(flatten)]
    report: ImportReport,
    unknown_stations: Vec<String>,
    rows_without_votes: usize,
    unused_columns: Vec<String>,
    digest: Digest,
    /// The copy of the table in the inbox.
    kept: String,
    without_votes: Vec<u32>,
    unreadable: Vec<RowProblem>,
    contradictions: Vec<RowProblem>,
    reading: TableReading,
}

fn import_official(arguments: &InboxOfficialArgs, session: &Session) -> CliResult {
    let InboxOfficialArgs {
        folder,
        table: path,
        date,
        source,
        reading,
        empty_is_zero,
        no_invalid,
        partial,
        accept_rows,
    } = arguments;
    let inbox = open_inbox(folder, session.disk())?;
    let mut file = reading.read(path, Some(folder.join("official-columns.toml")), &**session.disk())?;
    file.input.mapping.empty_is_zero |= empty_is_zero;
    file.input.mapping.no_invalid |= no_invalid;
    file.input.accepted_rows.clone_from(accept_rows);
    let mut filing = LedgerSession::open_parallel(&inbox).map_err(filing_failure)?;
    let table =
        file.import(session, |input| OfficialTable::read(input, filing.state().definition(), inbox.election().form()));
    let mut table = table.map_err(|error| invalid_file(path, error))?;
    let as_of_ms = date.on_day_of(SystemClock.now_ms());
    table.hold_superseded_rows(filing.state(), as_of_ms, &file.input);
    let unused = table.reading.columns.iter().filter(|column| !column.role.is_figure() && column.role != Role::Station);
    let unused_columns: Vec<String> = unused.map(|column| column.heading.clone()).collect();
    let OfficialTable { counts, unknown_stations, .. } = &table;
    if let Some(first) = table.unreadable.first().filter(|_| counts.is_empty()) {
        return Err(invalid_file(path, first));
    }
    if counts.is_empty() && !unknown_stations.is_empty() {
        return Err(usage_error!(
            "cli.no_known_stations",
            "{table}: the only stations with votes are not in this count: {stations}",
            table = path.display(),
            stations = abbreviate_list(unknown_stations)
        ));
    }
    if counts.is_empty() {
        return Err(usage_error!(
            "cli.no_official_votes",
            "{table}: no station of this count has votes there; columns that were not read: {columns}",
            table = path.display(),
            columns = unused_columns.join(", ")
        ));
    }
    let kept = inbox.keep_official_table(&table, &file.input.bytes).map_err(library_error)?;
    file.save(session)?;
    let report = session
        .progress("submitting")
        .run(|progress| filing.import_official(as_of_ms, source, &table, *partial, progress));
    let report = report.map_err(filing_failure)?;
    let OfficialTable {
        digest,
        unknown_stations,
        rows_without_votes,
        without_votes,
        unreadable,
        contradictions,
        reading,
        ..
    } = table;
    let content = ImportOutput {
        report,
        unknown_stations,
        rows_without_votes,
        unused_columns,
        digest,
        kept: kept.display().to_string(),
        without_votes: without_votes.into_iter().collect(),
        unreadable,
        contradictions,
        reading,
    };
    let is_complete = content.report.rejected == 0 && content.unreadable.is_empty();
    session.print(NAME, if is_complete { "imported" } else { "faults" }, &content, || {
        content.text(filing.state().definition(), session.language())
    });
    if is_complete { Ok(()) } else { Err(Failure::Reported(FailureKind::Refuted)) }
}

impl ImportOutput {
    fn text(&self, definition: &Definition, language: Language) -> String {
        let ImportReport { recorded, unchanged, differing, vanished, absent, held, .. } = &self.report;
        let mut lines = vec![say!(
            language,
            "Stations imported: {recorded}; already there: {unchanged}; without votes yet: {empty}",
            recorded,
            unchanged,
            empty = self.rows_without_votes
        )];
        let [differing, vanished, absent, waiting] =
            [differing, vanished, absent, &self.without_votes].map(|stations| station_codes(definition, stations));
        let lists = [
            (language.say("Stations that differ from a copy or from an earlier version"), &differing),
            (language.say("Stations whose votes have vanished since an earlier version"), &vanished),
            (language.say("Stations that had votes, but are not in this table; no change was recorded"), &absent),
            (language.say("Stations without votes in this table"), &waiting),
            (language.say("Left out, because the count has no such station"), &self.unknown_stations),
            (language.say("Columns that were not read"), &self.unused_columns),
        ];
        let lists = lists.iter().filter(|(_, items)| !items.is_empty());
        lines.extend(lists.map(|(what, items)| format!("{what}: {}", abbreviate_list(items))));
        lines.extend(self.reading.describe_notices(language));
        let rows = [
            (language.say("Imported as published, although the figures contradict each other:"), &self.contradictions),
            (language.say("Left out, because they cannot be read or are in doubt:"), &self.unreadable),
        ];
        for (title, problems) in rows.into_iter().filter(|(_, problems)| !problems.is_empty()) {
            lines.push(title.to_owned());
            lines.extend(RowProblem::describe_all(problems, language).iter().map(|line| format!("  {line}")));
        }
        lines.extend(held.lines(definition, language));
        lines.push(say!(language, "The table is kept under its SHA-256: {file}", file = self.kept));
        lines.join("\n")
    }
}
