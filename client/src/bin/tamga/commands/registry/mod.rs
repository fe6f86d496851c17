//! `tamga registry`: the population registry's services for polling stations (docs/guides/registry.md).

mod offline_list;
mod serve;
pub(super) mod service_args;

use crate::support::error::{CliResult, Failure, invalid_file};
use crate::support::files::read_text;
use crate::support::session::Session;
use offline_list::write_offline_list;
use service_args::RegistryCommand;
use std::path::Path;
use std::sync::Arc;
use tamga_platform::disk::Disk;
use tamga_station::{CARD_BYTES_MAX, StationCard};
use tamga_workflows::registry::tag_key::create_tag_key;

const NAME: &str = "registry";

pub(crate) fn run(command: &RegistryCommand, session: &Session) -> CliResult {
    match command {
        RegistryCommand::Pack(arguments) => write_offline_list(arguments, session),
        RegistryCommand::Serve(arguments) => serve::run(arguments, session),
        RegistryCommand::TagKey(arguments) => create_tag_key(arguments, session),
    }
}

fn read_station_card(path: &Path, disk: &Arc<dyn Disk>) -> Result<StationCard, Failure> {
    StationCard::from_json(read_text(&**disk, path, CARD_BYTES_MAX)?.as_bytes())
        .map_err(|error| invalid_file(path, error))
}
