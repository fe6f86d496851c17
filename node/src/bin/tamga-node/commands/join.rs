//! `tamga-node join`: installs the genesis record and completes `node.toml`, so that nobody has to edit it.
//!
//! The record contains no addresses. They come from the cards that the organisations exchanged, and each card's keys
//! must match those that the record registers.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use tamga_keys::{NodeCard, OrganisationCard, grouped};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::trust::Trust;
use tamga_node::config::Config;
use tamga_node::keys::{LoadedIdentity, Passphrases, check_modes};
use tamga_node::provision::{read_genesis, write_genesis};
use tamga_platform::disk::{Disk as _, OsDisk};
use toml_edit::{ArrayOfTables, DocumentMut, Item, Table, value};

use crate::{FAILED, Failure, MISUSED, failure};

/// The maximum size of a card file.
const CARD_BYTES_MAX: u64 = 256 * 1024;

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
    let record = read_genesis(&OsDisk, genesis).map_err(|error| failure(FAILED)(&error))?;
    let trust = Trust::from_submission(record.clone(), Some(id)).map_err(|error| failure(FAILED)(&error))?;
    let registered = trust.node(config.node);
    if let Some(registered) = registered {
        let identity = LoadedIdentity::load(&OsDisk, &config.keys_dir, passphrases);
        let identity = identity.map_err(|error| failure(FAILED)(&error))?;
        identity.check(&registered.keys, &config.keys_dir).map_err(|error| failure(FAILED)(&error))?;
        identity.check_clear(trust.election().real != 0).map_err(|error| failure(FAILED)(&error))?;
    }

    let mut known: BTreeMap<u32, String> = BTreeMap::new();
    for card in cards {
        known.extend(on_card(card, &trust)?);
    }
    known.remove(&config.node);
    known.extend(peers.iter().cloned());
    let listed = |id: u32| known.contains_key(&id) || config.peers.iter().any(|peer| peer.id == id);
    let unknown: Vec<u32> =
        trust.nodes().iter().map(|node| node.keys.id).filter(|id| *id != config.node && !listed(*id)).collect();
    let lonely = registered.is_none() && !trust.nodes().iter().any(|node| listed(node.keys.id));
    if (registered.is_some() && !unknown.is_empty()) || lonely {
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
                "it has no node {}: the organisations must add it (tamga record draft governance add)",
                config.node
            )
        }
    }
    known.iter().for_each(|(id, address)| println!("node {id} is at {address}"));
    println!("{} is complete. Next: tamga-node run --config {}", path.display(), path.display());
    Ok(())
}

/// Reads the node addresses from a card, checking its keys against the genesis record.
fn on_card(path: &Path, trust: &Trust) -> Result<Vec<(u32, String)>, Failure> {
    let shown = path.display();
    let bytes =
        OsDisk.read(path, CARD_BYTES_MAX).map_err(|error| (MISUSED, format!("cannot read {shown}: {error}")))?;
    let bytes = tamga_keys::decode_text(&bytes).map_or(bytes, |text| text.as_bytes().to_vec());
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
