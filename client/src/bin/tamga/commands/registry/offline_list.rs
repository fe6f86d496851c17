//! `tamga registry pack` encrypts a station's offline voter list for its device.

use super::service_args::RegistryPackArgs;
use super::{NAME, read_station_card};
use crate::support::error::{CliResult, Failure, invalid_file, library_error};
use crate::support::files::write_file;
use crate::support::keys::{ElectionMode, load_record_key};
use crate::support::session::Session;
use crate::support::table_file::TableFile;
use serde::Serialize;
use std::io::BufReader;
use std::path::Path;
use tamga_import::election::{OmittedView, format_skipped_totals};
use tamga_platform::entropy::OsEntropy;
use tamga_station::{OfflineVoterList, SkippedNames, VoterListError, VoterListFile};
use tamga_words::say;
use tamga_workflows::registry::tag_key::load_tag_keys;

#[derive(Serialize)]
struct OfflineListOutput<'a> {
    station: u32,
    voters: usize,
    /// The number of voters whose names are included in the offline voter list.
    names: usize,
    signed: bool,
    file: &'a Path,
}

/// Returns the failure for an invalid table of voters' names, to which `--sheet` does not apply.
fn invalid_names(table: &Path, error: VoterListError) -> Failure {
    match error {
        VoterListError::Names(error) => invalid_file(table, error.without_sheet_option()),
        other => invalid_file(table, other),
    }
}

/// Tells the user what was left out of a table of voters' names.
pub(super) fn report_skipped_names(table: &Path, skipped: &SkippedNames, session: &Session) {
    report_skipped(table, &skipped.text(session.language()), session);
}

fn report_skipped(table: &Path, text: &str, session: &Session) {
    for line in text.lines() {
        session.print_notice(&format!("{}: {line}", table.display()));
    }
}

pub(super) fn write_offline_list(arguments: &RegistryPackArgs, session: &Session) -> CliResult {
    let RegistryPackArgs { table, keys, out, .. } = arguments;
    let card = read_station_card(&arguments.card, session.disk())?;
    let tags = load_tag_keys(keys, session)?;
    let key = load_record_key(
        &arguments.key,
        ElectionMode::from_pins(&keys.pinned.genesis, &**session.disk()),
        &arguments.passphrase,
        session,
    )?;
    let definition = arguments.codes.read(&**session.disk())?;
    let mut voters = arguments.input.prepare(table, None, &**session.disk())?;
    let (mut list, omitted) = voters.stream(session, |reader, input| {
        let rows = input.open_roll(BufReader::new(reader)).with_codes(definition.station_labels());
        OfflineVoterList::import(rows, &tags, card.station, &OsEntropy).map_err(|error| invalid_file(table, error))
    })?;
    voters.save(session)?;
    let totals = format_skipped_totals(&omitted.totals, session.language());
    report_skipped(table, &(totals + &OmittedView::from(omitted).text(session.language())), session);
    let mut names = 0;
    if let Some(table) = &arguments.names {
        let mut file = TableFile::new(table, voters.saved, &**session.disk())?;
        file.option_prefix = Some("names-");
        file.input.sheet.clone_from(&arguments.names_sheet);
        file.input.mapping.name_encoding(voters.input.mapping.encoding);
        file.input.columns.clone_from(&arguments.names_column);
        if *table == voters.path && file.input.sheet == voters.input.sheet {
            file.input.skipped_rows = voters.input.skipped_rows;
        }
        let (named, skipped) = file.stream(session, |reader, input| {
            list.import_names(BufReader::new(reader), input).map_err(|error| invalid_names(table, error))
        })?;
        file.save(session)?;
        report_skipped_names(table, &skipped, session);
        names = named;
    }
    let encrypted = list.seal(&card, &keys.pinned.genesis, &OsEntropy).map_err(library_error)?;
    let signed = VoterListFile::sign(&encrypted, &keys.pinned.genesis, key.signer()).map_err(library_error)?;
    write_file(session.disk(), out, &signed)?;
    let nameless = list.voters().saturating_sub(names);
    if arguments.names.is_some() && nameless > 0 {
        session.print_notice(&say!(
            session.language(),
            "Voters of the station without a name in that table: {nameless}",
            nameless
        ));
    }
    let content = OfflineListOutput { station: card.station, voters: list.voters(), names, signed: true, file: out };
    session.print(NAME, "packed", &content, || {
        let voters = content.voters;
        let station = definition.station_code(content.station);
        let file = out.display();
        say!(
            session.language(),
            "Offline voter list of station {station}, encrypted for its device (voters: {voters}): {file}",
            voters,
            station,
            file
        )
    });
    Ok(())
}
