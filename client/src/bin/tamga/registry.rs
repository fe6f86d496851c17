//! `tamga registry`: the services that the population registry provides to polling stations (docs/STATION.md).

use crate::args::{RegistryCommand, RegistryPack, RegistryServe};
use crate::failure::{Done, Failure, failed, said, sentence, unfit, unread};
use crate::governance::{read_text, record_key, write};
use crate::output::{Output, advance, open_each_source, open_source};
use crate::roll::{read_roll_of, tag_keys};
use serde::Serialize;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;
use tamga_client::registry::{Registry, RollFile};
use tamga_client::source::Source;
use tamga_client::station::line::{RegistryServer, TlsIdentity};
use tamga_client::station::{CARD_BYTES_MAX, LocalRegistry, PackFile, RevokedKeys, StationCard, StationPack};
use tamga_client::streams::FileReader;
use tamga_client::verify::Opened;
use tamga_keys::Key;
use tamga_ledger::ids::ElectionId;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_words::say;
use tokio::net::TcpListener;

const NAME: &str = "registry";
/// How often each source of the ledger is checked for new revocations.
const REVOCATIONS_EVERY: Duration = Duration::from_secs(2);

pub(crate) fn run(command: &RegistryCommand, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    match command {
        RegistryCommand::Pack(arguments) => pack(arguments, disk, output),
        RegistryCommand::Serve(arguments) => serve(arguments, disk, output),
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
    let (card, tags) = (card(&arguments.card, disk)?, tag_keys(&**disk, keys, output)?);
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
        let (voters, station, file) = (packed.voters, packed.station, out.display());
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

#[derive(Serialize)]
struct Serving {
    address: String,
    /// The value that stations pass as `--registry`.
    registry: String,
    devices: usize,
}

fn serve(arguments: &RegistryServe, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let source = open_source(&arguments.source, disk)?;
    let opened = Opened::open(&*source, &arguments.keys.pinned.genesis)?;
    let Key::Memory(key) = record_key(disk, &arguments.key, &arguments.passphrase)? else {
        return Err(said!("the registry's key has to be in a file here, not in a device"));
    };
    let voters = read_roll_of(&arguments.roll, &opened, disk)?;
    let voters = voters.into_registry(tag_keys(&**disk, &arguments.keys, output)?).map_err(failed)?;
    let registry = Registry::new(*opened.trust.election_id(), *key, Arc::new(OsEntropy));
    let registry = LocalRegistry { voters, registry, clock: Arc::new(SystemClock) };
    let cards = arguments.cards.iter().map(|path: &PathBuf| card(path, disk)).collect::<Result<Vec<_>, _>>()?;
    let own = TlsIdentity::open(&**disk, &arguments.folder).map_err(failed)?;
    let devices = cards.len();
    let server = RegistryServer::new(&opened.trust, registry, cards, &own).map_err(failed)?;
    // Read before the first request is answered: the set is empty after each start.
    let revoked = RevokedKeys::default();
    let bar = output.progress("reading keys");
    let updated = revoked.update(&opened, 0, |done, all| advance(&bar, done, all));
    bar.finish_and_clear();
    updated?;
    for source in open_each_source(&arguments.source, disk)? {
        let revoked = revoked.clone();
        let election = *opened.trust.election_id();
        let output = *output;
        thread::spawn(move || follow_revocations(&*source, &election, &revoked, &output));
    }
    let server = server
        .with_revoked_keys(revoked)
        .with_signatures_required(arguments.require_signatures)
        .with_requests_per_minute(arguments.requests_per_minute);
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(failed)?;
    runtime.block_on(async {
        let listener = TcpListener::bind(arguments.listen).await.map_err(failed)?;
        let address = listener.local_addr().map_err(failed)?.to_string();
        let serving = Serving { registry: format!("{address}#{}", own.spki_sha256()), address, devices };
        output.print(NAME, "serving", &serving, || {
            let registry = &serving.registry;
            say!(output.language(), "Attests voters of a rehearsal. Stations use: --registry {registry}", registry)
        });
        server.serve(listener).await;
        Ok(())
    })
}

/// Polls one source until the program ends. Each source has its own thread, so that a node that hangs, lags or lies
/// cannot hold back a revocation. The registry keeps answering while the ledger is unreachable.
fn follow_revocations(source: &dyn Source, election: &ElectionId, revoked: &RevokedKeys, output: &Output) {
    let language = output.language();
    let mut next_leaf = 0;
    let mut was_failing = false;
    loop {
        let updated = Opened::open(source, election).and_then(|opened| revoked.update(&opened, next_leaf, |_, _| {}));
        match &updated {
            Ok(leaf) => next_leaf = *leaf,
            Err(_) if was_failing => {}
            Err(error) => output.remark(&say!(
                language,
                "Warning: new revocations cannot be read from {source}: {reason}",
                source = source.name(),
                reason = sentence(error, language)
            )),
        }
        was_failing = updated.is_err();
        thread::sleep(REVOCATIONS_EVERY);
    }
}
