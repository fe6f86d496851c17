//! The population registry's commands: `tamga roll` for the voter roll, and `tamga registry` for the services that it
//! provides to polling stations (docs/guides/registry.md).

pub(super) mod args;
mod offline_list;
pub(super) mod roll;
mod serve;
mod tag_key;

use crate::support::error::{CliResult, Failure, invalid_file};
use crate::support::files::read_text;
use crate::support::output::Output;
use args::RegistryCommand;
use offline_list::write_offline_list;
use std::path::Path;
use std::sync::Arc;
use tag_key::create_tag_key;
use tamga_client::station::{CARD_BYTES_MAX, StationCard};
use tamga_platform::disk::Disk;

const NAME: &str = "registry";

pub(crate) fn run(command: &RegistryCommand, disk: &Arc<dyn Disk>, output: &Output) -> CliResult {
    match command {
        RegistryCommand::Pack(arguments) => write_offline_list(arguments, disk, output),
        RegistryCommand::Serve(arguments) => serve::run(arguments, disk, output),
        RegistryCommand::TagKey(arguments) => create_tag_key(arguments, &**disk, output),
    }
}

fn read_station_card(path: &Path, disk: &Arc<dyn Disk>) -> Result<StationCard, Failure> {
    StationCard::from_json(read_text(&**disk, path, CARD_BYTES_MAX)?.as_bytes())
        .map_err(|error| invalid_file(path, error))
}
