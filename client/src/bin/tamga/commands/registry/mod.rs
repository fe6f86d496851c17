//! `tamga registry`: the services that the population registry provides to polling stations (docs/guides/registry.md).

mod serve;
pub(crate) mod tag_key;

use crate::args::{RegistryCommand, RegistryPack};
use crate::failure::{Done, Failure, failed, unfit, unread};
use crate::governance::{read_text, record_key, write};
use crate::output::Output;
use serde::Serialize;
use std::io::BufReader;
use std::path::Path;
use std::sync::Arc;
use tag_key::tag_keys;
use tamga_client::registry::RollFile;
use tamga_client::station::{CARD_BYTES_MAX, PackFile, StationCard, StationPack};
use tamga_client::streams::FileReader;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;

const NAME: &str = "registry";

pub(crate) fn run(command: &RegistryCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match command {
        RegistryCommand::Pack(arguments) => pack(arguments, disk, output),
        RegistryCommand::Serve(arguments) => serve::run(arguments, disk, output),
        RegistryCommand::TagKey(arguments) => tag_key::create(arguments, &**disk, output),
    }
}

#[derive(Serialize)]
struct Packed<'a> {
    station: u32,
    voters: usize,
    /// How many of them have a name.
    names: usize,
    signed: bool,
    file: &'a Path,
}

fn card(path: &Path, disk: &Arc<dyn Disk>) -> Result<StationCard, Failure> {
    StationCard::from_json(read_text(&**disk, path, CARD_BYTES_MAX)?.as_bytes()).map_err(|error| unfit(path, error))
}

fn pack(arguments: &RegistryPack, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let RegistryPack { table, keys, out, .. } = arguments;
    let card = card(&arguments.card, disk)?;
    let tags = tag_keys(&**disk, keys, output)?;
    let key = arguments.key.as_ref().map(|path| record_key(disk, path, &arguments.passphrase)).transpose()?;
    let file = FileReader::open(&**disk, table).map_err(|error| unread(table, error))?;
    let voters = RollFile::with_columns(BufReader::new(file), arguments.of.format(), arguments.of.columns());
    let pack = StationPack::make_of(voters, &tags, card.station, &OsEntropy);
    let mut pack = pack.map_err(|error| unfit(table, error))?;
    let mut names = 0;
    if let Some(table) = &arguments.names {
        let file = FileReader::open(&**disk, table).map_err(|error| unread(table, error))?;
        names = pack.add_names(BufReader::new(file)).map_err(|error| unfit(table, error))?;
    }
    let encrypted = pack.seal(&card, &keys.pinned.genesis, &OsEntropy).map_err(failed)?;
    match &key {
        Some(key) => {
            write(disk, out, &PackFile::sign(&encrypted, &keys.pinned.genesis, key.signer()).map_err(failed)?)?
        }
        None => {
            write(disk, out, &encrypted)?;
            output.remark(
                output.language().say("Warning: the pack is not signed. Add --key with the registry's record.key."),
            );
        }
    }
    let nameless = pack.voters().saturating_sub(names);
    if arguments.names.is_some() && nameless > 0 {
        output.remark(&say!(
            output.language(),
            "Voters of the station without a name in that table: {nameless}",
            nameless
        ));
    }
    let packed = Packed { station: card.station, voters: pack.voters(), names, signed: key.is_some(), file: out };
    output.print(NAME, "packed", &packed, || {
        let voters = packed.voters;
        let station = packed.station;
        let file = out.display();
        say!(
            output.language(),
            "{voters} voters of station {station}, sealed for its device: {file}",
            voters,
            station,
            file
        )
    });
    Ok(())
}
