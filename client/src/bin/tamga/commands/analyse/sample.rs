//! `tamga analyse sample` draws the stations for a quick count.

use super::args::{AnalysisReportArgs, SampleCommand};
use super::tables::read_station_ids;
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error, write_error};
use crate::support::files::{read_file, write_file};
use crate::support::ledger::require_definition;
use crate::support::session::Session;
use crate::support::source::open_source;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use tamga_analysis::{LedgerDataset, SAMPLE_BYTES_MAX, Sample, name_drawn_stations};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::{Disk, Open};
use tamga_platform::entropy::OsEntropy;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;

#[derive(Serialize)]
struct SampleOutput<'a> {
    file: String,
    commitment: Digest,
    population: usize,
    drawn: &'a [String],
}

pub(super) fn run(command: &SampleCommand, session: &Session) -> CliResult {
    let mut definition = None;
    let (stations, draw) = match command {
        SampleCommand::Ledger { place, draw } => {
            let source = open_source(&place.source, session)?;
            let opened = VerifiedSource::open(&*source, &place.pinned.genesis)?;
            (LedgerDataset::station_ids(definition.insert(require_definition(&opened)?)), draw)
        }
        SampleCommand::Table { file, layout, draw } => (read_station_ids(file, layout, session)?, draw),
    };
    let sample = Sample::draw(stations, draw.size, &OsEntropy).map_err(library_error)?;
    refuse_to_replace(&draw.out, &**session.disk())?;
    write_file(session.disk(), &draw.out, sample.as_bytes())?;
    let content = SampleOutput {
        file: draw.out.display().to_string(),
        commitment: sample.commitment(),
        population: sample.population(),
        drawn: sample.drawn(),
    };
    session.print("analyse", "written", &content, || {
        let SampleOutput { file, commitment, population, drawn } = &content;
        let language = session.language();
        let summary = say!(
            language,
            "Stations drawn: {size} of {population}. Keep this list and {file} secret until the polls have closed.\n\
             Publish this commitment before the day: {commitment}",
            size = drawn.len(),
            population,
            file,
            commitment
        );
        let names = definition.as_ref().map_or_else(|| drawn.to_vec(), |known| name_drawn_stations(&sample, known));
        format!("{}\n\n{summary}", names.join("\n"))
    });
    Ok(())
}

/// Fails if the file exists. A sample whose commitment has been published cannot be drawn again.
fn refuse_to_replace(path: &Path, disk: &dyn Disk) -> CliResult {
    match disk.open(path, Open::Read) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(write_error(path, error)),
        Ok(_) => {}
    }
    Err(usage_error!(
        "cli.sample_exists",
        "{path} already exists, and a sample is never replaced: choose another file",
        path = path.display()
    ))
}

/// Reads the quick count's sample file, if the arguments name one. If they also give a commitment, the file must match
/// it.
pub(super) fn read_sample(arguments: &AnalysisReportArgs, disk: &Arc<dyn Disk>) -> Result<Option<Sample>, Failure> {
    let Some(path) = &arguments.sample else { return Ok(None) };
    let bytes = read_file(disk, path, SAMPLE_BYTES_MAX)?;
    Sample::from_bytes(bytes, arguments.commitment.as_ref()).map(Some).map_err(|error| invalid_file(path, error))
}
