//! Gathers what a station needs in order to start: from the ledger if it answers, otherwise from the station's folder.

use super::args::StationRunArgs;
use super::saved::{SAVED_ELECTION_FILE, SavedElection};
use crate::support::error::{Failure, describe_verify_error, invalid_file, usage_error};
use crate::support::files::read_file;
use crate::support::nodes::{NodeAddress, assign_nodes, not_a_node_error, pinned_nodes};
use crate::support::pins::{PinnedServer, resolve_address};
use crate::support::session::Session;
use crate::support::source::open_source;
use ed25519_dalek::SigningKey;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, mpsc};
use std::time::Duration;
use std::{io, thread};
use tamga_ledger::definition::Definition;
use tamga_ledger::history::History;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};
use tamga_ledger::record::UnitId;
use tamga_ledger::trust::Trust;
use tamga_platform::disk::Disk;
use tamga_station::{OfflineVoterList, VOTER_LIST_BYTES_MAX, VoterListFile, is_registry_key};
use tamga_verify::source::SourceError;
use tamga_verify::verify::{VerifiedSource, VerifyError, definition};
use tamga_words::say;

/// How long a station waits for the ledger at startup before falling back to its saved data. The wait is short because
/// voters may be queuing.
const LEDGER_WITHIN: Duration = Duration::from_secs(5);

/// Everything that a station needs to start serving voters.
pub(super) struct Startup {
    pub(super) unit: UnitId,
    pub(super) trust: Trust,
    pub(super) nodes: Vec<NodeAddress>,
    pub(super) pack: Option<LoadedPack>,
    /// The station's updated copy of the election data. The caller saves it once it holds the folder's lock.
    pub(super) saved: SavedElection,
    /// Whether the station started from the data saved in its folder, because the ledger could not be read.
    pub(super) from_folder: bool,
}

/// A decrypted offline voter list.
pub(super) struct LoadedPack {
    pub(super) voters: OfflineVoterList,
    pub(super) signer: Option<PublicKey>,
}

/// An offline voter list that is still encrypted. Decrypting it takes the station's number, and so the definition.
struct EncryptedPack<'a> {
    path: &'a Path,
    encrypted: Vec<u8>,
    signer: Option<PublicKey>,
    digest: Digest,
}

/// The data that the station read from the ledger during this startup.
struct LedgerSnapshot {
    source: String,
    genesis: Vec<u8>,
    history: History,
    definition: Option<Definition>,
    /// The node id reported by the server from which the ledger was read.
    node: Result<Option<u32>, SourceError>,
    /// Whether the new offline voter list was signed by a key that is not a valid registry key.
    rejects_signer: bool,
}

pub(super) fn prepare_startup(
    arguments: &StationRunArgs,
    key: &SigningKey,
    session: &Session,
) -> Result<Startup, Failure> {
    let election = arguments.place.pinned.genesis;
    let previous = read_saved(arguments, key, session);
    let verified_pack = previous.as_ref().and_then(|saved| saved.verified_pack);
    // The earliest releases kept a station journal, but did not save the election.
    let has_file = |name: &str| arguments.device.folder.join(name).exists();
    let has_run = previous.is_some() || (has_file("book") && !has_file(SAVED_ELECTION_FILE));
    let is_installed = |digest| has_run && verified_pack.is_none_or(|known| known == digest);
    let load = |path| read_pack(path, arguments, is_installed, session.disk());
    let pack = arguments.pack.as_deref().map(load).transpose()?;
    let new_pack = pack.as_ref().filter(|pack| pack.signer.is_some() && Some(pack.digest) != verified_pack);
    let new_signer = new_pack.and_then(|pack| pack.signer);

    let snapshot = match read_ledger(arguments, previous.is_some(), new_signer, session) {
        Ok(snapshot) => Some(snapshot),
        Err(error) => {
            explain_failure(&error, previous.is_some(), new_signer.is_some(), session);
            if previous.is_none() || new_signer.is_some() {
                return Err(error.into());
            }
            None
        }
    };
    if let Some(path) = arguments.pack.as_deref().filter(|_| snapshot.as_ref().is_some_and(|read| read.rejects_signer))
    {
        return Err(usage_error!(
            "cli.voter_list_signer",
            "{path} is signed by a key that is not a valid registry key in the ledger. Ask the registry for a new \
             offline voter list",
            path = path.display()
        ));
    }
    let first = || {
        let read = snapshot.as_ref()?;
        let definition = read.definition.clone()?;
        Some(SavedElection {
            genesis: read.genesis.clone(),
            history: Vec::new(),
            definition,
            node: None,
            verified_pack: Some(Digest([0; 32])),
        })
    };
    let mut saved = previous.or_else(first).ok_or_else(|| {
        usage_error!("cli.definition_not_published", "the election's definition is not in the ledger yet")
    })?;
    saved.verified_pack = pack.as_ref().map(|pack| pack.digest).or(saved.verified_pack);
    if let Some(read) = &snapshot {
        saved.update_history(&read.history);
        if let Ok(node) = read.node {
            saved.node = node.map(|id| (id, read.source.clone()));
        }
    }
    let unit = arguments.device.find_unit(&saved.definition)?;
    let decrypt = |EncryptedPack { path, encrypted, signer, .. }: EncryptedPack<'_>| {
        let voters = OfflineVoterList::open(&encrypted, key, &election, unit.station);
        voters.map(|voters| LoadedPack { voters, signer }).map_err(|error| invalid_file(path, error))
    };
    let pack = pack.map(decrypt).transpose()?;
    let trust = saved.trust(&election)?;
    let nodes = choose_nodes(arguments, &trust, &saved, snapshot.as_ref(), &**session.disk())?;
    warn_of_missing_nodes(&trust, &nodes, session);
    Ok(Startup { unit, trust, nodes, pack, saved, from_folder: snapshot.is_none() })
}

fn read_saved(arguments: &StationRunArgs, key: &SigningKey, session: &Session) -> Option<SavedElection> {
    let folder = &arguments.device.folder;
    let saved = SavedElection::read(&**session.disk(), folder, key, &arguments.place.pinned.genesis);
    if saved.as_ref().is_err_and(|error| error.kind() != io::ErrorKind::NotFound) {
        session.print_notice(&say!(
            session.language(),
            "{path} is damaged or belongs to another device or election, and is ignored.",
            path = folder.join(SAVED_ELECTION_FILE).display()
        ));
    }
    saved.ok()
}

/// Reads the offline voter list. Rejects an unsigned list unless `is_installed` accepts its digest, because
/// anyone who has the device's card could have made it.
fn read_pack<'a>(
    path: &'a Path,
    arguments: &StationRunArgs,
    is_installed: impl Fn(Digest) -> bool,
    disk: &Arc<dyn Disk>,
) -> Result<EncryptedPack<'a>, Failure> {
    let election = &arguments.place.pinned.genesis;
    let bytes = read_file(disk, path, VOTER_LIST_BYTES_MAX)?;
    let file = VoterListFile::from_bytes(&bytes, election).map_err(|error| invalid_file(path, error))?;
    let digest = Digest(*blake3::hash(&bytes).as_bytes());
    if file.signer().is_none() && (arguments.require_signed_pack || !is_installed(digest)) {
        return Err(usage_error!(
            "cli.voter_list_unsigned",
            "{path} is not signed, and this station accepts only signed offline voter lists. Ask the registry for a \
             signed one",
            path = path.display()
        ));
    }
    Ok(EncryptedPack { path, encrypted: file.encrypted().to_vec(), signer: file.signer(), digest })
}

/// Reads the ledger on another thread. The read has a timeout only if the station can fall back on data already saved
/// in its folder.
fn read_ledger(
    arguments: &StationRunArgs,
    has_saved: bool,
    new_signer: Option<PublicKey>,
    session: &Session,
) -> Result<LedgerSnapshot, VerifyError> {
    let place = arguments.place.source.clone();
    let election = arguments.place.pinned.genesis;
    let session = session.clone();
    let (sender, receiver) = mpsc::channel();
    thread::spawn(move || sender.send(take_snapshot(&place, &election, has_saved, new_signer, &session)).is_ok());
    let within = if has_saved && new_signer.is_none() { LEDGER_WITHIN } else { Duration::MAX };
    receiver.recv_timeout(within).unwrap_or_else(|_| {
        Err(SourceError::Unreadable { place: arguments.place.source.clone(), what: LedgerTimeout.to_string() }.into())
    })
}

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("ledger_timeout")]
#[error("the ledger did not answer in time")]
struct LedgerTimeout;

fn take_snapshot(
    place: &str,
    election: &ElectionId,
    has_definition: bool,
    new_signer: Option<PublicKey>,
    session: &Session,
) -> Result<LedgerSnapshot, VerifyError> {
    let source = open_source(place, session)?;
    let opened = VerifiedSource::open(&*source, election)?;
    // The genesis record fixes the definition, so it is read only once.
    let definition = if has_definition { None } else { definition(&opened)? };
    let mut rejects_signer = false;
    if let Some(signer) = new_signer {
        let is_valid = session.progress("reading keys").run(|progress| is_registry_key(&opened, &signer, progress));
        rejects_signer = !is_valid?;
    }
    let VerifiedSource { genesis, history, .. } = opened;
    Ok(LedgerSnapshot {
        node: source.node(),
        source: source.name().to_owned(),
        genesis,
        history,
        definition,
        rejects_signer,
    })
}

fn explain_failure(error: &VerifyError, has_saved: bool, has_new_pack: bool, session: &Session) {
    let language = session.language();
    if has_saved && !has_new_pack {
        session.print_notice(&say!(
            language,
            "The ledger cannot be read now, so the station starts with what it saved earlier. Reason: {reason}",
            reason = describe_verify_error(error, language)
        ));
    } else if has_saved {
        session.print_notice(language.say(
            "A new offline voter list must be checked against the ledger. Restore the connection, or start with the \
             previous list.",
        ));
    } else if error.is_out_of_reach() {
        session.print_notice(language.say(
            "This folder has no saved election yet. Start the station once with a connection, or from a copy of the ledger.",
        ));
    }
}

/// Chooses the nodes to submit records to. In order of preference, these are the nodes given with `--node`, the pinned
/// election's nodes, or the node that the ledger is read from.
fn choose_nodes(
    arguments: &StationRunArgs,
    trust: &Trust,
    saved: &SavedElection,
    snapshot: Option<&LedgerSnapshot>,
    disk: &dyn Disk,
) -> Result<Vec<NodeAddress>, Failure> {
    if !arguments.nodes.nodes.is_empty() {
        return Ok(arguments.nodes.nodes.clone());
    }
    let source = match snapshot {
        Some(read) => read.source.clone(),
        None => resolve_address(&arguments.place.source, disk).map_err(SourceError::Missing)?,
    };
    let mut nodes = pinned_nodes(trust, &source, disk);
    if nodes.is_empty() {
        let server = PinnedServer::new(source);
        let node = saved.node.as_ref().filter(|(_, name)| server.is_named(name)).map(|(id, _)| *id);
        let read_only = snapshot.is_some_and(|read| read.node == Ok(None));
        nodes = assign_nodes(trust, &[PinnedServer { node, read_only, ..server }]);
    }
    if nodes.is_empty() { Err(not_a_node_error()) } else { Ok(nodes) }
}

fn warn_of_missing_nodes(trust: &Trust, nodes: &[NodeAddress], session: &Session) {
    let current = nodes.iter().filter(|(id, _)| trust.registry().member(*id).is_some());
    let known = current.map(|(_, address)| address).collect::<BTreeSet<_>>().len();
    let total = trust.registry().voters().count();
    if known < total {
        session.print_notice(&say!(
            session.language(),
            "Warning: this station has the addresses of {known} of the {total} nodes. Pin them all with tamga trust add, so that it keeps working when a node fails.",
            known,
            total
        ));
    }
}
