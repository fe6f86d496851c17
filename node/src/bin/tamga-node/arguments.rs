//! The command line of `tamga-node`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use tamga_keys::TokenUri;
use tamga_ledger::ids::ElectionId;
use tamga_node::keys::{Passphrases, Purpose};
use tamga_words::Language;

/// A node of a Tamga ledger.
///
/// Exit codes: 0 done (run: stopped by a signal; fsck: clean; repair: sound or repaired); 1 failed (run: did not start, or
/// its storage failed, or it differs from a quorum of organisations; fsck, repair --dry-run: faults found; repair: not
/// everything could be repaired); 2 wrong arguments or configuration; 3 run, repair: this node must not come back under its id.
#[derive(Debug, Parser)]
#[command(version, long_about = None, after_help = "Exit codes: 0 done, clean or repaired, 1 failed or faults found, 2 wrong arguments or configuration, 3 this node needs a new id.")]
pub(crate) struct Arguments {
    /// The language of what is said; codes, and the names in JSON, are the same in all of them.
    #[arg(long, global = true, value_enum, default_value = "en", env = "TAMGA_LANG")]
    pub(crate) lang: Language,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Set up a node: its keys, a commented node.toml, and the card to hand out. In a terminal it asks for what is not stated.
    Init(InitArguments),
    /// Complete node.toml once the genesis record exists: checks the record, keeps it beside the keys, and lists the other nodes.
    Join {
        /// The genesis record that the ceremony made.
        genesis: PathBuf,
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// The election's id, as it was read aloud.
        #[arg(long, env = "TAMGA_GENESIS")]
        id: ElectionId,
        /// Cards of organisations or nodes: they say where the nodes are reached.
        #[arg(long = "card", value_name = "FILE", num_args = 1..)]
        cards: Vec<PathBuf>,
        /// Where a node is reached, if no card says it or if it has moved.
        #[arg(long = "peer", value_name = "ID=HOST:PORT", value_parser = peer_argument)]
        peers: Vec<(u32, String)>,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Run a node until SIGTERM or SIGINT.
    Run {
        /// The node's configuration file. In a rehearsal several may be named: each node is a process of its own, and its log is
        /// the file node.log beside its configuration.
        #[arg(long, value_name = "FILE", num_args = 1.., default_value = CONFIG)]
        config: Vec<PathBuf>,
        /// Also end when the standard input ends: so a node never outlives the program that has started it.
        #[arg(long, hide = true)]
        until_input_ends: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Look at a node, running or stopped, and say what its operator has to do.
    ///
    /// Exit codes: 0 all is well, 1 something has to be done, 2 the node could not be looked at.
    Doctor {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// One JSON object instead of lines.
        #[arg(long)]
        json: bool,
        /// Also write one text file with what a maintainer needs: configuration, status, metrics, end of the log. No secrets.
        #[arg(long, value_name = "FILE")]
        bundle: Option<PathBuf>,
        /// The file that the node's log goes to, if it cannot be found by itself.
        #[arg(long, value_name = "FILE")]
        log: Option<PathBuf>,
        /// Only for a stopped node whose keys are encrypted: with it the other nodes are asked for their versions and clocks.
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Make the keys of a node: four signing keys, a TLS key with its certificate, and public.json to hand out.
    Keygen {
        /// Node id, as agreed among the organisations; never reused.
        #[arg(long)]
        node: u32,
        /// Short name of the organisation; the cosigner is then called <organisation>/node-<id>.
        #[arg(long)]
        organisation: String,
        /// Names and addresses for the certificate, beside localhost.
        #[arg(long = "name", value_name = "NAME")]
        names: Vec<String>,
        /// Cosign with the organisation's standby key, whose folder this is: for a node that replaces one whose cosigner the
        /// trust policy names.
        #[arg(long, value_name = "DIR")]
        standby: Option<PathBuf>,
        /// The cosigner's name in the trust policy, if it is not <organisation>/node-<id>, or <organisation>-standby with --standby.
        #[arg(long, value_name = "NAME")]
        cosigner_name: Option<String>,
        /// An empty or new folder for the keys.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        #[command(flatten)]
        protection: ProtectionArguments,
    },
    /// Encrypt the keys in a folder, or change their passphrase. Keys in devices stay as they are.
    ProtectKeys {
        /// A node's folder of keys, or an organisation's.
        dir: PathBuf,
        /// The old passphrase, if the keys are encrypted.
        #[command(flatten)]
        passphrase: PassphraseArguments,
        /// A file whose first line is the new passphrase; without it somebody is asked.
        #[arg(long, value_name = "FILE")]
        new_passphrase_file: Option<PathBuf>,
        /// A file with the device's PIN. The PIN is stored in the key files, encrypted with the passphrase.
        #[arg(long, value_name = "FILE")]
        pin_file: Option<PathBuf>,
    },
    /// Print the public half of a node's keys, made from its secret files: what the organisations decide on.
    ShowKeys {
        /// The node's folder of keys.
        dir: PathBuf,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Make a node's card for the ceremony: its public keys, with a proof by each that it is at hand.
    Card {
        /// The node's folder of keys.
        dir: PathBuf,
        /// Where to write the card.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// Where other nodes reach this one, to stand on the card.
        #[arg(long, value_name = "HOST:PORT", value_parser = address_argument)]
        address: Option<String>,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Check that a genesis record is the one agreed on, and registers the keys of this node. Starts nothing.
    CheckGenesis {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// The election's id, as it was read aloud.
        #[arg(long, env = "TAMGA_GENESIS")]
        id: ElectionId,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Make an organisation's own keys: the record key and the standby cosigner key. Keep them apart from the nodes.
    KeygenOrganisation {
        /// An empty or new folder for the keys.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        #[command(flatten)]
        protection: ProtectionArguments,
    },
    /// Check the files of a ledger; changes nothing.
    Fsck {
        /// The ledger's folder: `ledger` in a node's data folder.
        dir: PathBuf,
    },
    /// Erase for ever the confidential bodies (voters' tags) of a stopped node whose ledger has its Archive seal. Everything
    /// else stays, and the ledger can still be audited.
    Erase {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Erase the encrypted shares of hidden cells instead of the voters' tags.
        #[arg(long)]
        shares: bool,
    },
    /// Repair a node whose disk is damaged from the other nodes, which must be running while this one is stopped. Nothing is
    /// taken over that is not proven; damaged files are moved aside, not deleted.
    Repair {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// Say what is damaged and what would be done; change nothing.
        #[arg(long)]
        dry_run: bool,
        /// One JSON object instead of lines.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Say what a stopped node has: for the organisations that decide from which size a cluster goes on that has lost too many
    /// nodes to go on by itself.
    Standing {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// One JSON object instead of lines.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Begin a new cluster epoch on this stopped node, by the organisations' decision (`tamga record draft governance
    /// cluster-epoch`): it goes on from the last published size, with the nodes that the decision names. What it had behind that
    /// size is submitted again; the files of before are kept.
    Recover {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// The decision, signed: the file that `tamga record merge` writes.
        #[arg(long, value_name = "FILE")]
        decision: PathBuf,
        /// One JSON object instead of lines.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Write manual pages and shell completions into a folder, for packages.
    #[command(hide = true)]
    Pages {
        /// The folder.
        dir: PathBuf,
    },
}

/// What a new node is.
#[derive(Debug, Args)]
pub(crate) struct InitArguments {
    /// The node's folder. Keys that `keygen` has written to `keys` in it are taken over.
    #[arg(default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Node id, as agreed among the organisations; never reused.
    #[arg(long)]
    pub(crate) node: Option<u32>,
    /// Short name of the organisation: letters, digits, hyphens.
    #[arg(long)]
    pub(crate) organisation: Option<String>,
    /// Where other nodes reach this one. It listens at this port.
    #[arg(long, value_name = "HOST:PORT", value_parser = address_argument)]
    pub(crate) address: Option<String>,
    /// Where it listens for readers and polling devices. Default: port 8443, on loopback if --address is.
    #[arg(long, value_name = "IP:PORT")]
    pub(crate) public: Option<SocketAddr>,
    /// Where it answers its operator, on loopback.
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:9000")]
    pub(crate) admin: SocketAddr,
    /// Cosign with the organisation's standby key, whose folder this is: for a node that replaces one whose cosigner the trust
    /// policy names.
    #[arg(long, value_name = "DIR", conflicts_with = "organisation_keys")]
    pub(crate) standby: Option<PathBuf>,
    /// Make the organisation's own keys in this folder too, or take those that are there, and write the organisation's whole card.
    /// In a real election these keys belong on a machine without a network.
    #[arg(long, value_name = "DIR")]
    pub(crate) organisation_keys: Option<PathBuf>,
    /// What the organisation is called, for its card: in Kyrgyz, Russian and English. Default: its short name.
    #[arg(long, num_args = 3, value_names = ["KY", "RU", "EN"], requires = "organisation_keys")]
    pub(crate) title: Option<Vec<String>>,
    /// Set up three organisations with a node each, all on this machine and with their keys in the clear. Their cards go into the
    /// folder `founding`, where `tamga ceremony` takes them.
    #[arg(long, conflicts_with_all = [
        "node", "organisation", "address", "public", "admin", "standby", "organisation_keys", "title", "passphrase_file",
        "passphrase_fd", "device", "device_key",
    ])]
    pub(crate) rehearsal: bool,
    #[command(flatten)]
    pub(crate) protection: ProtectionArguments,
}

/// The configuration file of the current folder.
const CONFIG: &str = "node.toml";

/// Whether `host` is a host name or an IP address, rather than a part of a URL.
pub(crate) fn is_host(host: &str) -> bool {
    !host.is_empty() && !host.contains(|letter: char| letter.is_whitespace() || "/@?#".contains(letter))
}

fn address_argument(text: &str) -> Result<String, String> {
    if text.contains("://") {
        return Err("expected HOST:PORT without https:// or a path, for example node-3.example:7000".to_owned());
    }
    let port = text.rsplit_once(':').filter(|(host, _)| is_host(host)).and_then(|(_, port)| port.parse::<u16>().ok());
    match port {
        Some(1..) if text.len() <= 255 => Ok(text.to_owned()),
        _ => Err("expected HOST:PORT, for example node-3.example:7000".to_owned()),
    }
}

fn peer_argument(text: &str) -> Result<(u32, String), String> {
    let (id, address) = text.split_once('=').ok_or("expected ID=HOST:PORT, for example 1=node-1.example:7000")?;
    let id = id.parse().ok().filter(|id| *id != 0).ok_or_else(|| format!("{id:?} is not a node's id"))?;
    Ok((id, address_argument(address)?))
}

/// Where the passphrase of key files comes from. Without either option: the environment variable TAMGA_PASSPHRASE, or whoever
/// sits at the terminal.
#[derive(Debug, Args)]
pub(crate) struct PassphraseArguments {
    /// A file whose first line is the passphrase; nobody else may be able to read it.
    #[arg(long, value_name = "FILE")]
    pub(crate) passphrase_file: Option<PathBuf>,
    /// An open file descriptor whose first line is the passphrase.
    #[arg(long, value_name = "NUMBER", conflicts_with = "passphrase_file")]
    pub(crate) passphrase_fd: Option<u32>,
}

impl PassphraseArguments {
    pub(crate) fn source(&self) -> Passphrases {
        Passphrases::choose(self.passphrase_file.as_deref(), self.passphrase_fd)
    }
}

/// How new keys are kept.
#[derive(Debug, Args)]
pub(crate) struct ProtectionArguments {
    #[command(flatten)]
    pub(crate) passphrase: PassphraseArguments,
    /// Leave the secrets readable for whoever has the files: for tests and rehearsals. A node of a real election refuses them.
    #[arg(long, conflicts_with_all = ["passphrase_file", "passphrase_fd"])]
    pub(crate) plaintext: bool,
    /// Make this key in a device: PURPOSE=pkcs11:token=LABEL;object=LABEL?module-path=FILE. Without --pin-file, the
    /// passphrase is the PIN.
    #[arg(long, value_name = "PURPOSE=URI", value_parser = device_argument)]
    pub(crate) device: Vec<(Purpose, TokenUri)>,
    /// Take a key that the device has already, for example one made with the vendor's own program. As --device otherwise.
    #[arg(long, value_name = "PURPOSE=URI", value_parser = device_argument)]
    pub(crate) device_key: Vec<(Purpose, TokenUri)>,
    /// A file with the device's PIN. The PIN is stored in the key files, encrypted with the passphrase.
    #[arg(long, value_name = "FILE", conflicts_with = "plaintext")]
    pub(crate) pin_file: Option<PathBuf>,
}

fn device_argument(text: &str) -> Result<(Purpose, TokenUri), String> {
    let (name, uri) = text.split_once('=').ok_or("expected PURPOSE=pkcs11:…")?;
    let found = Purpose::ALL.into_iter().find(|one| one.name() == name);
    let purpose = found.ok_or_else(|| format!("{name:?} is no purpose of a key"))?;
    Ok((purpose, uri.parse().map_err(|error: tamga_keys::UriError| error.to_string())?))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn an_address_is_not_a_url() {
        for address in ["https://node-1.example:7000", "node-1.example/peers:7000", "me@node-1.example:7000", ":7000"] {
            assert!(super::address_argument(address).is_err(), "{address}");
        }
        for address in ["node-1.example:7000", "[::1]:7000"] {
            assert_eq!(super::address_argument(address).as_deref(), Ok(address));
        }
    }

    #[test]
    fn all_that_help_says_is_translated() {
        let missing = tamga_words::arguments::untranslated(&super::Arguments::command());
        assert!(missing.is_empty(), "{missing:#?}");
    }
}
