//! `tamga-node join`: installs the genesis record and completes `node.toml`, so that nobody has to edit it.
//!
//! The record contains no addresses. They come from the cards that the organisations exchanged, and each card's keys
//! must match those that the record registers. Given the ceremony folder, the command finds the cards there, and
//! combines the signatures if nobody has done so.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use tamga_keys::{NodeCard, OrganisationCard, grouped};
use tamga_ledger::codec;
use tamga_ledger::ids::{ElectionId, PublicKey, Signature};
use tamga_ledger::kinds::{Code, Content, Election};
use tamga_ledger::record::{RECORD_BYTES_MAX, Record, SignedRecord};
use tamga_ledger::sign::{Domain, verify};
use tamga_ledger::submission::Submission;
use tamga_ledger::trust::Trust;
use tamga_node::config::Config;
use tamga_node::keys::{LoadedIdentity, Passphrases, check_modes};
use tamga_node::provision::{read_genesis, write_genesis};
use tamga_platform::disk::{Disk as _, OsDisk};
use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, value};

use crate::{FAILED, Failure, MISUSED, failure};

/// The maximum size of a card, a signature or a draft.
const FILE_BYTES_MAX: u64 = 256 * 1024;

/// The command-line arguments of `join`.
pub(crate) struct JoinArguments<'a> {
    pub(crate) genesis: &'a Path,
    pub(crate) config: &'a Path,
    pub(crate) id: &'a ElectionId,
    pub(crate) cards: &'a [PathBuf],
    pub(crate) peers: &'a [(u32, String)],
}

pub(crate) fn run(arguments: &JoinArguments<'_>, passphrases: &Passphrases) -> Result<(), Failure> {
    let JoinArguments { genesis, config: path, id, cards, peers } = *arguments;
    let config = Config::load(&OsDisk, path).map_err(|error| failure(MISUSED)(&error))?;
    check_modes(&config.keys_dir).map_err(|error| failure(MISUSED)(&error))?;
    let mut cards = cards.to_vec();
    let record = if genesis.is_dir() {
        cards.extend(list_files(genesis, ".card.json")?);
        read_ceremony_folder(genesis)?
    } else {
        read_genesis(&OsDisk, genesis).map_err(|error| failure(FAILED)(&error))?
    };
    let trust = Trust::from_submission(record.clone(), Some(id)).map_err(|error| failure(FAILED)(&error))?;
    let registered = trust.node(config.node);
    if let Some(registered) = registered {
        let identity = LoadedIdentity::load(&OsDisk, &config.keys_dir, passphrases);
        let identity = identity.map_err(|error| failure(FAILED)(&error))?;
        identity.check(&registered.keys, &config.keys_dir).map_err(|error| failure(FAILED)(&error))?;
        identity.check_clear(trust.election().real != Code::FALSE).map_err(|error| failure(FAILED)(&error))?;
    }

    let mut known: BTreeMap<u32, String> = BTreeMap::new();
    for card in &cards {
        known.extend(on_card(card, &trust)?);
    }
    known.remove(&config.node);
    known.extend(peers.iter().cloned());
    let listed = |id: u32| known.contains_key(&id) || config.peers.iter().any(|peer| peer.id == id);
    let unknown: Vec<u32> =
        trust.nodes().iter().map(|node| node.keys.id).filter(|id| *id != config.node && !listed(*id)).collect();
    let has_peer = known.keys().chain(config.peers.iter().map(|peer| &peer.id)).any(|id| *id != config.node);
    if registered.is_none() && !has_peer {
        let what = "no other node's address is known: add --peer ID=HOST:PORT, or --card FILE, for any current node";
        return Err((MISUSED, what.to_owned()));
    }
    if registered.is_some() && !unknown.is_empty() {
        let ids: Vec<String> = unknown.iter().map(u32::to_string).collect();
        let what = format!(
            "the address of node {} is unknown: add its organisation's card (--card FILE), or --peer {}=HOST:PORT",
            ids.join(", "),
            unknown.first().copied().unwrap_or_default()
        );
        return Err((MISUSED, what));
    }

    let there = read_genesis(&OsDisk, &config.genesis).ok();
    if there.as_ref().is_some_and(|there| there.to_bytes() != record.to_bytes()) {
        let what = format!(
            "{} holds another election's genesis record: a node belongs to one election. Use a new folder",
            config.genesis.display()
        );
        return Err((FAILED, what));
    }
    if there.is_none() {
        write_genesis(&OsDisk, &config.genesis, &record).map_err(|error| failure(FAILED)(&error))?;
    }
    write_peers(path, &known)?;

    println!("election {}\nsigned by all organisations", grouped(&id.to_string()));
    match registered {
        Some(_) => println!("the keys of node {} are registered in it", config.node),
        None => {
            println!(
                "it has no node {}: the organisations must add it (tamga record draft governance node)",
                config.node
            )
        }
    }
    known.iter().for_each(|(id, address)| println!("node {id} is at {address}"));
    println!("{} is complete. Next: tamga-node run --config {}", path.display(), path.display());
    Ok(())
}

/// Lists the files in `folder` with this suffix, apart from the hidden ones that macOS adds to a USB stick.
fn list_files(folder: &Path, suffix: &str) -> Result<Vec<PathBuf>, Failure> {
    let shown = folder.display();
    let names = OsDisk.list(folder).map_err(|error| (MISUSED, format!("cannot read {shown}: {error}")))?;
    let names = names.iter().filter(|name| name.ends_with(suffix) && !name.starts_with('.'));
    Ok(names.map(|name| folder.join(name)).collect())
}

fn read_file(path: &Path) -> Result<Vec<u8>, Failure> {
    let shown = path.display();
    OsDisk.read(path, FILE_BYTES_MAX).map_err(|error| (MISUSED, format!("cannot read {shown}: {error}")))
}

/// Reads a JSON file that an editor may have saved in another encoding.
fn read_json_text(path: &Path) -> Result<Vec<u8>, Failure> {
    let bytes = read_file(path)?;
    Ok(tamga_keys::decode_text(&bytes).map_or(bytes, |text| text.as_bytes().to_vec()))
}

/// Returns the genesis record in a ceremony folder, or else builds it from the draft and the signatures.
fn read_ceremony_folder(folder: &Path) -> Result<Submission, Failure> {
    #[derive(serde::Deserialize)]
    struct Share {
        key: PublicKey,
        signature: Signature,
    }
    let merged = folder.join("genesis.cbor");
    if merged.exists() {
        return read_genesis(&OsDisk, &merged).map_err(|error| failure(FAILED)(&error));
    }
    let unusable = |path: &Path, error: &dyn std::fmt::Display| (MISUSED, format!("{}: {error}", path.display()));
    let path = folder.join("draft.cbor");
    let draft = read_file(&path)?;
    let record: Record = codec::decode(&draft, RECORD_BYTES_MAX).map_err(|error| unusable(&path, &error))?;
    let election = Content::decode_as::<Election>(&record).map_err(|error| unusable(&path, &error))?;
    let mut signatures = BTreeMap::new();
    for path in list_files(folder, ".share.json")? {
        let share: Share = serde_json::from_slice(&read_json_text(&path)?).map_err(|error| unusable(&path, &error))?;
        // The folder may still hold signatures of an earlier draft.
        if verify(&share.key, Domain::Record, &draft, &share.signature) {
            signatures.insert(share.key.id(), share.signature);
        }
    }
    let unsigned = election.organisations.iter().filter(|one| !signatures.contains_key(&one.record_key.id()));
    let names = unsigned.map(|one| one.name.as_str()).collect::<Vec<_>>().join(", ");
    if !names.is_empty() {
        return Err((MISUSED, format!("the folder has no signature of this draft by: {names}")));
    }
    let signatures = record.signers.iter().filter_map(|signer| signatures.get(signer).copied()).collect();
    Ok(Submission::public(SignedRecord { record: draft, signatures }))
}

/// Reads the node addresses from a card, checking its keys against the genesis record.
fn on_card(path: &Path, trust: &Trust) -> Result<Vec<(u32, String)>, Failure> {
    let shown = path.display();
    let bytes = read_json_text(path)?;
    let nodes = match serde_json::from_slice::<OrganisationCard>(&bytes) {
        Ok(card) => card.nodes,
        Err(_) => match serde_json::from_slice::<NodeCard>(&bytes) {
            Ok(card) => vec![card],
            Err(error) => return Err((MISUSED, format!("{shown} is not a card: {error}"))),
        },
    };
    let mut found = Vec::new();
    for node in nodes {
        let keys = node.check().map_err(|error| (FAILED, format!("{shown}: {error}")))?;
        // The genesis record does not list a node that joined later. Accepting its address is harmless, because whoever
        // answers there must authenticate.
        if trust.node(node.id).is_some_and(|registered| registered.keys != keys) {
            let what = "do not match those in the genesis record: the card is for another election or an earlier draft";
            return Err((FAILED, format!("{shown}: the keys of node {} {what}", node.id)));
        }
        found.extend(node.address.map(|address| (node.id, address)));
    }
    Ok(found)
}

/// Writes the peers' addresses to the configuration file. The rest of the file, including comments, is preserved.
fn write_peers(path: &Path, known: &BTreeMap<u32, String>) -> Result<(), Failure> {
    let failed = |error: &dyn std::fmt::Display| (FAILED, format!("{}: {error}", path.display()));
    let text = tamga_keys::read_text(&OsDisk, path).map_err(|error| failed(&error))?;
    let mut file: DocumentMut = text.parse().map_err(|error: toml_edit::TomlError| failed(&error))?;
    let peers = file.entry("peers").or_insert_with(|| Item::ArrayOfTables(ArrayOfTables::new()));
    let Some(peers) = peers.as_array_of_tables_mut() else {
        return Err((MISUSED, format!("{}: write each of `peers` as a separate table, [[peers]]", path.display())));
    };
    for (id, address) in known {
        let id = i64::from(*id);
        let listed = peers.iter().position(|peer| peer.get("id").and_then(Item::as_integer) == Some(id));
        if let Some(peer) = listed.and_then(|place| peers.get_mut(place)) {
            peer["address"] = value(address.as_str());
        } else {
            let mut peer = Table::new();
            peer["id"] = value(id);
            peer["address"] = value(address.as_str());
            peers.push(peer);
        }
    }
    let text = file.to_string();
    Config::from_toml(&text, path).map_err(|error| failure(FAILED)(&error))?;
    OsDisk.replace(path, text.as_bytes()).map_err(|error| failed(&error))
}
