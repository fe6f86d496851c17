//! `tamga-node init`: creates the keys, a commented `node.toml` and the card to hand out, in one step.
//!
//! All input is collected and validated before anything is written. After a crash, the next run either reuses the
//! complete keys or names the incomplete folder to delete.
//!
//! `--rehearsal` does this for three or four organisations at once. Their nodes know each other's addresses from the
//! start, so they do not need `tamga-node join`.

use std::collections::BTreeMap;
use std::io::{BufRead as _, IsTerminal as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use tamga_keys::{OrganisationCard, fingerprint};
use tamga_ledger::kinds::Title;
use tamga_ledger::policy::Name;
use tamga_node::config::Config;
use tamga_node::keys::{Passphrases, PublicNode, Purpose, check_modes};
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_platform::port::ReservedPort;
use tamga_words::Language;

use crate::arguments::{InitArguments, PassphraseArguments, ProtectionArguments, is_host};
use crate::commands::protection::KeyProtection;
use crate::{FAILED, Failure, MISUSED, cosigner_name_of, failure, make_node_keys, make_organisation_keys, standby_key};

/// The default port for readers and polling devices.
const PUBLIC_PORT: u16 = 8443;
/// The name of the folder that holds the genesis record and other files that a rehearsal's organisations share.
const FOUNDING: &str = "founding";
/// A function that returns a title in the given language.
type TitleFn = fn(Language) -> &'static str;
/// The short name and title of each organisation in a rehearsal, in order of node id.
const REHEARSAL: [(&str, TitleFn); 4] = [
    ("cec", |language| language.say("Central Election Commission")),
    ("university", |language| language.say("University")),
    ("observers", |language| language.say_as("organisation", "Observers")),
    ("lawyers", |language| language.say_as("organisation", "Lawyers")),
];

/// The validated settings of the node to set up.
struct NodePlan {
    node: u32,
    organisation: String,
    address: String,
    peer: SocketAddr,
    public: SocketAddr,
    admin: SocketAddr,
    /// The path of the genesis record, relative to the node's folder.
    genesis: String,
    /// The ids and addresses of the other nodes, if already known.
    others: Vec<(u32, String)>,
}

pub(crate) fn run(arguments: &InitArguments) -> Result<(), Failure> {
    let (plan, card) = set_up(arguments, None)?;
    plan.print_next_steps(&arguments.dir, &card, arguments.organisation_keys.is_some());
    Ok(())
}

/// Sets up a rehearsal's organisations with one node each, on loopback. Node N's default ports are 700N, 800N and 900N.
pub(crate) fn rehearse(arguments: &InitArguments) -> Result<(), Failure> {
    let dir = &arguments.dir;
    let founding = dir.join(FOUNDING);
    let count = if arguments.fourth { 4 } else { 3 };
    let reserved = arguments
        .site_port
        .map(|site_port| reserve_ports(site_port, count))
        .transpose()
        .map_err(|error| failure(FAILED)(&error))?
        .unwrap_or_default();
    let at = |port: u16| reserved.get(&port).map_or_else(|| (Ipv4Addr::LOCALHOST, port).into(), ReservedPort::address);
    let nodes: Vec<(u32, u16)> = (1..).zip(1..=count).collect();
    for ((node, port), (name, title)) in nodes.iter().copied().zip(REHEARSAL) {
        let arguments = InitArguments {
            dir: dir.join(name),
            node: Some(node),
            organisation: Some(name.to_owned()),
            address: Some(at(7000 + port).to_string()),
            public: Some(at(8000 + port)),
            admin: at(9000 + port),
            standby: None,
            organisation_keys: Some(dir.join(name).join("organisation")),
            title: Some([Language::Ky, Language::Ru, Language::En].map(|language| title(language).to_owned()).to_vec()),
            rehearsal: true,
            fourth: false,
            site_port: None,
            protection: ProtectionArguments {
                passphrase: PassphraseArguments { passphrase_file: None, passphrase_fd: None },
                plaintext: true,
                device: Vec::new(),
                device_key: Vec::new(),
                pin_file: None,
            },
        };
        let others = nodes.iter().filter(|(other, _)| *other != node);
        let others = others.map(|(other, port)| (*other, at(7000 + port).to_string())).collect();
        let (_, card) = set_up(&arguments, Some(others))?;
        let failed = |error: std::io::Error| (FAILED, format!("cannot write to {}: {error}", founding.display()));
        OsDisk.create_dir_all(&founding).map_err(failed)?;
        let bytes = std::fs::read(&card.path).map_err(failed)?;
        OsDisk.replace(&founding.join(card.path.file_name().unwrap_or_default()), &bytes).map_err(failed)?;
        println!("node {node} of {name}: {}, http://{}", shown(&dir.join(name)), at(8000 + port));
    }
    println!("The organisations' cards are in {}. Next: tamga ceremony {0}", shown(&founding));
    Ok(())
}

/// Reserves a port in place of each of a rehearsal's default ports. `site_port` replaces the first node's public one.
fn reserve_ports(site_port: u16, nodes: u16) -> std::io::Result<BTreeMap<u16, ReservedPort>> {
    let mut ports = BTreeMap::from([(8001, ReservedPort::at((Ipv4Addr::LOCALHOST, site_port).into())?)]);
    let defaults = (1..=nodes).flat_map(|node| [7000 + node, 8000 + node, 9000 + node]);
    for default in defaults.filter(|default| *default != 8001) {
        ports.insert(default, ReservedPort::new()?);
    }
    Ok(ports)
}

/// Displays a path without a leading `./`.
fn shown(path: &Path) -> std::path::Display<'_> {
    path.strip_prefix(".").unwrap_or(path).display()
}

/// Writes a node's folder. For a rehearsal, `others` lists all the other nodes.
fn set_up(arguments: &InitArguments, others: Option<Vec<(u32, String)>>) -> Result<(NodePlan, Card), Failure> {
    let dir = &arguments.dir;
    let keys = dir.join("keys");
    let config = dir.join("node.toml");
    if config.exists() {
        let what = format!(
            "{} already exists: this folder contains a node. Choose another folder, or delete the file to create it \
             again",
            config.display()
        );
        return Err((MISUSED, what));
    }
    let there = read_existing_keys(&keys)?;
    let mut plan = NodePlan::ask(arguments, there.as_ref())?;
    if let Some(others) = others {
        (plan.genesis, plan.others) = (format!("../{FOUNDING}/genesis.cbor"), others);
    }
    let text = plan.configuration();
    // Check that the configuration loads, so that a bad path or address is caught before any keys are created.
    Config::from_toml(&text, &config).map_err(|error| failure(MISUSED)(&error))?;

    let passphrases = arguments.protection.passphrase.source();
    if there.is_none() || arguments.organisation_keys.as_ref().is_some_and(|folder| !folder.join("record.key").exists())
    {
        let protected = KeyProtection::from_arguments(&arguments.protection, &Purpose::ALL, &passphrases)?;
        if there.is_none() {
            let (host, _) = plan.address.rsplit_once(':').unwrap_or((&plan.address, ""));
            let name = host.trim_matches(['[', ']']).to_owned();
            let standby = arguments.standby.as_ref().map(|folder| standby_key(folder, &passphrases)).transpose()?;
            let cosigner = cosigner_name_of(&plan.organisation, plan.node, standby.is_some());
            make_node_keys(plan.node, &cosigner, vec![name], standby, &keys, &protected)?;
        }
        if let Some(folder) = &arguments.organisation_keys
            && !folder.join("record.key").exists()
        {
            make_organisation_keys(folder, &protected)?;
        }
    }
    let card = plan.card(arguments, &keys, &passphrases)?;
    OsDisk.replace(&config, text.as_bytes()).map_err(|error| failure(FAILED)(&error))?;
    Ok((plan, card))
}

/// Reads the public keys that an earlier run or `keygen` wrote, if there are any.
fn read_existing_keys(folder: &Path) -> Result<Option<PublicNode>, Failure> {
    let public = folder.join("public.json");
    match std::fs::read(&public) {
        Ok(bytes) => {
            check_modes(folder).map_err(|error| failure(MISUSED)(&error))?;
            let text = tamga_keys::decode_text(&bytes);
            let read = serde_json::from_slice(text.as_ref().map_or(&bytes, |text| text.as_bytes()));
            Ok(Some(read.map_err(|error| (MISUSED, format!("{}: {error}", public.display())))?))
        }
        Err(_) if folder.read_dir().is_ok_and(|mut files| files.next().is_some()) => {
            let what = format!(
                "{} has files, but no public.json, which is written last: an earlier run did not finish, and no key in it \
                 was handed out. Delete the folder and run this again",
                folder.display()
            );
            Err((MISUSED, what))
        }
        Err(_) => Ok(None),
    }
}

impl NodePlan {
    fn ask(arguments: &InitArguments, there: Option<&PublicNode>) -> Result<Self, Failure> {
        let mut missing = Vec::new();
        let node = arguments.node.map(|node| node.to_string()).or_else(|| there.map(|keys| keys.id.to_string()));
        let node = asked(node, "--node", "Node id, as agreed by the organisations (1, 2, 3 …)", &mut missing)?;
        let named = there.and_then(|keys| Some(keys.cosigner_name.split_once('/')?.0.to_owned()));
        let organisation = arguments.organisation.clone().or(named);
        let organisation = asked(
            organisation,
            "--organisation",
            "Short name of the organisation (letters, digits, hyphens)",
            &mut missing,
        )?;
        let question = "Address at which other nodes reach this one (HOST:PORT, for example node-3.example:7000)";
        let address = asked(arguments.address.clone(), "--address", question, &mut missing)?;
        if !missing.is_empty() {
            let what =
                format!("missing {}; in a terminal, this program prompts for what is missing", missing.join(", "));
            return Err((MISUSED, what));
        }
        let node: u32 = match node.parse() {
            Ok(node) if node > 0 => node,
            _ => return Err((MISUSED, format!("{node:?} is not a valid node id: ids are numbers starting at 1"))),
        };
        if let Some(keys) = there.filter(|keys| keys.id != node) {
            return Err((MISUSED, format!("the keys in this folder belong to node {}, not node {node}", keys.id)));
        }
        Name::new(&organisation).map_err(|error| (MISUSED, format!("organisation {organisation:?}: {error}")))?;
        let (host, port) = address.rsplit_once(':').unwrap_or((&address, ""));
        let Some(port) = port.parse::<u16>().ok().filter(|port| *port != 0 && is_host(host)) else {
            return Err((MISUSED, format!("{address:?} is not HOST:PORT, for example node-3.example:7000")));
        };
        let host: Option<IpAddr> = host.trim_matches(['[', ']']).parse().ok();
        if host.is_some_and(|ip| ip.is_unspecified()) {
            let what = format!(
                "{address} means \"every address of this machine\", so other nodes cannot connect to it: give the name \
                 or address that other machines use. The node listens on all addresses anyway"
            );
            return Err((MISUSED, what));
        }
        // A loopback address means a rehearsal, which need not be reachable from outside.
        let listen = host.filter(IpAddr::is_loopback).unwrap_or(IpAddr::V4(Ipv4Addr::UNSPECIFIED));
        let public = arguments.public.unwrap_or_else(|| SocketAddr::new(listen, PUBLIC_PORT));
        let peer = SocketAddr::new(listen, port);
        let admin = arguments.admin;
        let genesis = "genesis.cbor".to_owned();
        let others = Vec::new();
        Ok(Self { node, organisation, address, peer, public, admin, genesis, others })
    }

    fn configuration(&self) -> String {
        let Self { node, organisation, address, peer, public, admin, genesis, others } = self;
        let address = toml::Value::String(address.clone());
        let readers = if public.ip().is_loopback() {
            "[public]\nplaintext = true             # answer without TLS too: this machine only\n"
        } else {
            "# [public]\n# plaintext = true           # answer without TLS too: behind a proxy that speaks TLS\n"
        };
        let (joined, join_adds) = match others.is_empty() {
            true => (": `tamga-node join` puts it here", " `tamga-node join` adds the others."),
            false => ("", ""),
        };
        let others: String = others
            .iter()
            .map(|(id, address)| {
                format!("\n[[peers]]\nid = {id}\naddress = {}\n", toml::Value::String(address.clone()))
            })
            .collect();
        format!(
            r#"# Node {node} of {organisation}. Written by `tamga-node init`; yours to change.
# Every key with its default: docs/guides/operations.md, "The configuration file". Paths begin at this folder.

node = {node}
data_dir = "data"             # the ledger. Made at the first start; one process only; never restored from a backup
genesis = "{genesis}"      # the election's genesis record{joined}
keys_dir = "keys"             # secret: these files stay on this machine

[listen]
peer = "{peer}"       # for the other nodes: they must get through the firewall
public = "{public}"     # for readers and polling devices
admin = "{admin}"      # for you: /status, /readyz, /metrics; this machine only

{readers}# certificate = "chain.pem"   # a certificate that browsers know (PEM), in place of the node's own
# key = "key.pem"

# Where nodes are reached.{join_adds}
[[peers]]
id = {node}                        # this node: the address that it tells the others
address = {address}
{others}"#
        )
    }

    /// Writes the card of public keys that is to be shared with the other organisations. Returns its path and its
    /// fingerprint.
    fn card(&self, arguments: &InitArguments, keys: &Path, passphrases: &Passphrases) -> Result<Card, Failure> {
        let failed = |error: &dyn std::fmt::Display| failure(FAILED)(error);
        let node = PublicNode::card_of_folder(&OsDisk, keys, passphrases, Some(&self.address));
        let node = node.map_err(|error| failed(&error))?;
        let Some(folder) = &arguments.organisation_keys else {
            let path = arguments.dir.join(format!("node-{}.card.json", self.node));
            write_card(&path, &node)?;
            return Ok(Card { path, fingerprint: fingerprint(&node.check().map_err(|error| failed(&error))?) });
        };
        let key = |purpose: Purpose| {
            let file = tamga_keys::KeyFile::read(&OsDisk, folder, purpose).map_err(|error| failed(&error))?;
            file.check_mode().and_then(|()| file.unlock(passphrases)).map_err(|error| failed(&error))
        };
        let record = key(Purpose::Record)?;
        let standby = key(Purpose::Standby)?;
        let title = |place: usize| {
            let stated = arguments.title.as_ref().and_then(|titles| titles.get(place));
            stated.unwrap_or(&self.organisation).clone()
        };
        let title = Title { ky: title(0), ru: title(1), en: title(2) };
        let card = OrganisationCard::make(&self.organisation, title, record.signer(), standby.signer(), vec![node]);
        let card = card.map_err(|error| failed(&error))?;
        card.check().map_err(|error| failed(&error))?;
        let path = arguments.dir.join(format!("{}.card.json", self.organisation));
        write_card(&path, &card)?;
        Ok(Card { path, fingerprint: card.fingerprint() })
    }

    fn print_next_steps(&self, dir: &Path, card: &Card, whole: bool) {
        let Self { node, organisation, .. } = self;
        let shown = |name: &str| dir.join(name).display().to_string();
        println!("Node {node} of {organisation} is set up.\n");
        println!("  {}  secret keys: they stay on this machine", shown("keys"));
        println!("  {}  its configuration", shown("node.toml"));
        println!("  {}  public: share this file\n", card.path.display());
        let fingerprint = &card.fingerprint;
        if whole {
            println!("Read the card's fingerprint aloud when the others have it:\n  {fingerprint}\n");
        }
        println!("Next:");
        if whole {
            println!("  1. Give {} to all other organisations, and collect theirs.", card.path.display());
        } else {
            println!(
                "  1. New election: give the card to `tamga ceremony card --node`, on the machine with your record key."
            );
            println!("     Running election: pass {} to `tamga record draft governance node`.", card.path.display());
            println!("     Read this fingerprint to the signers: {}", card.fingerprint);
        }
        println!("  2. With the genesis record and the organisations' cards:");
        println!("     tamga-node join genesis.cbor --id DIGEST --card *.card.json --config {}", shown("node.toml"));
        println!("  3. tamga-node run --config {}", shown("node.toml"));
    }
}

/// A card file that `init` has written.
struct Card {
    path: PathBuf,
    fingerprint: String,
}

pub(super) fn write_card(path: &Path, card: &impl serde::Serialize) -> Result<(), Failure> {
    // Serialising plain strings and numbers cannot fail.
    let text = serde_json::to_string_pretty(card).unwrap_or_default() + "\n";
    OsDisk.replace(path, text.as_bytes()).map_err(|error| (FAILED, format!("cannot write {}: {error}", path.display())))
}

/// Returns the value from the command line, or prompts for it. Without a terminal, adds the flag to `missing` instead.
fn asked(
    stated: Option<String>,
    flag: &'static str,
    question: &str,
    missing: &mut Vec<&'static str>,
) -> Result<String, Failure> {
    if let Some(stated) = stated {
        return Ok(stated);
    }
    if !std::io::stdin().is_terminal() {
        missing.push(flag);
        return Ok(String::new());
    }
    loop {
        eprint!("{question}: ");
        let _ = std::io::stderr().flush();
        let mut line = String::new();
        let read = std::io::stdin().lock().read_line(&mut line).map_err(|error| failure(FAILED)(&error))?;
        if read == 0 {
            return Err((MISUSED, format!("{flag} is missing; nothing was written")));
        }
        if !line.trim().is_empty() {
            return Ok(line.trim().to_owned());
        }
    }
}
