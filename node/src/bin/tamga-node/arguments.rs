//! The command line of `tamga-node`.

use std::net::SocketAddr;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use tamga_keys::TokenUri;
use tamga_ledger::ids::ElectionId;
use tamga_node::keys::{Passphrases, Purpose};
use tamga_words::Language;

/// The version and commit of this program.
pub(crate) const VERSION: &str = tamga_version::with_commit!();

/// Run and maintain a node of a Tamga ledger.
///
/// Exit codes: 0 success (run: stopped by a signal; fsck: clean; repair: intact or repaired); 1 failed (run: did not
/// start, or its storage failed, or it differs from a quorum of organisations; fsck, repair --dry-run: errors found;
/// repair: not everything could be repaired); 2 invalid arguments or configuration; 3 run, repair: this node must not
/// rejoin under its id.
#[derive(Debug, Parser)]
#[command(version = VERSION, long_about = None, after_help = "Exit codes: 0 done, clean or repaired, 1 failed or errors found, 2 invalid arguments or configuration, 3 this \
     node needs a new id.")]
pub(crate) struct Arguments {
    /// The language of messages. Codes and JSON field names are the same in every language.
    #[arg(long, global = true, value_enum, default_value = "en", env = "TAMGA_LANG")]
    pub(crate) lang: Language,
    #[command(subcommand)]
    pub(crate) command: Command,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Set up a node: its keys, a commented node.toml and the key card to distribute. In a terminal, prompts for
    /// missing options.
    Init(InitArguments),
    /// Complete node.toml once the genesis record exists. Checks the record, stores it next to the keys, and adds the
    /// other nodes.
    Join {
        /// The ceremony folder, with the key cards and all signatures, or the genesis record.
        genesis: PathBuf,
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// The genesis digest, as it was read aloud.
        #[arg(long, env = "TAMGA_GENESIS")]
        id: ElectionId,
        /// Key cards of organisations or nodes, which give the nodes' addresses.
        #[arg(long = "card", value_name = "FILE", num_args = 1..)]
        cards: Vec<PathBuf>,
        /// A node's address, if no key card gives it or it has changed.
        #[arg(long = "peer", value_name = "ID=HOST:PORT", value_parser = peer_argument)]
        peers: Vec<(u32, String)>,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Run a node until SIGTERM or SIGINT.
    Run {
        /// The node's configuration file. A rehearsal may use several: each node then runs as a separate process and
        /// logs to node.log next to its configuration.
        #[arg(long, value_name = "FILE", num_args = 1.., default_value = CONFIG)]
        config: Vec<PathBuf>,
        /// Also exit when standard input closes, so that the node never outlives the program that started it.
        #[arg(long, hide = true)]
        until_input_ends: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Diagnose a running or stopped node, and report what its operator needs to do.
    ///
    /// Exit codes: 0 healthy, 1 action needed, 2 could not check.
    Doctor {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// Print one JSON object instead of lines of text.
        #[arg(long)]
        json: bool,
        /// Also write a support file with the configuration, status, metrics and the end of the log. It contains no
        /// secrets.
        #[arg(long, value_name = "FILE")]
        bundle: Option<PathBuf>,
        /// The host name that readers type. The public certificate is checked against it.
        #[arg(long, value_name = "HOST")]
        public_name: Option<String>,
        /// The node's log file, if it is not found automatically.
        #[arg(long, value_name = "FILE")]
        log: Option<PathBuf>,
        /// The passphrase for the node's encrypted keys. If the node is stopped, the keys are needed to ask the other
        /// nodes for their versions and clock times.
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Create a node's keys: four signing keys, a TLS key with its certificate, and public.json to distribute.
    Keygen {
        /// Node id, as agreed among the organisations; never reused.
        #[arg(long)]
        node: u32,
        /// Short name of the organisation; the cosigner is then called <organisation>/node-<id>.
        #[arg(long)]
        organisation: String,
        /// Names and addresses for the certificate, in addition to localhost.
        #[arg(long = "name", value_name = "NAME")]
        names: Vec<String>,
        /// The folder of the organisation's standby key, to cosign with it. Use this when replacing a node whose
        /// cosigner is named in the trust policy.
        #[arg(long, value_name = "DIR", hide = true)]
        standby: Option<PathBuf>,
        /// The cosigner's name in the trust policy, if it is not <organisation>/node-<id>, or <organisation>-standby
        /// with --standby.
        #[arg(long, value_name = "NAME")]
        cosigner_name: Option<String>,
        /// An empty or new folder for the keys.
        #[arg(long, value_name = "DIR")]
        out: PathBuf,
        #[command(flatten)]
        protection: ProtectionArguments,
    },
    /// Create the node's next cosigner, log and promise keys, and the key card for the organisations' decision. They
    /// are protected like the current keys.
    Rotate {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        #[command(flatten)]
        protection: ProtectionArguments,
    },
    /// Encrypt the keys in a folder, or change their passphrase. Keys in hardware tokens are not changed.
    ProtectKeys {
        /// The key folder of a node or an organisation.
        dir: PathBuf,
        /// The old passphrase, if the keys are encrypted.
        #[command(flatten)]
        passphrase: PassphraseArguments,
        /// A file whose first line is the new passphrase. Default: a prompt in the terminal.
        #[arg(long, value_name = "FILE")]
        new_passphrase_file: Option<PathBuf>,
        /// A file with the hardware token's PIN. The PIN is stored in the key files, encrypted with the passphrase.
        #[arg(long, value_name = "FILE")]
        pin_file: Option<PathBuf>,
    },
    /// Print a node's public keys, derived from its secret key files, for use in the organisations' decisions.
    ShowKeys {
        /// The node's key folder.
        dir: PathBuf,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Create a node's key card for the ceremony: its public keys, each with a proof of possession.
    Card {
        /// The node's key folder.
        dir: PathBuf,
        /// Output file for the key card.
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
        /// The address at which other nodes reach this one, to be included in the key card.
        #[arg(long, value_name = "HOST:PORT", value_parser = address_argument)]
        address: Option<String>,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Create an organisation's own keys: the record key and the standby cosigner key. Keep them separate from the
    /// nodes.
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
    /// Permanently erase the confidential bodies (voters' tags) on a stopped node after the Archive seal. Everything
    /// else is kept, and the ledger can still be audited.
    Erase {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        /// Erase the encrypted shares of hidden cells instead of the voters' tags.
        #[arg(long)]
        shares: bool,
    },
    /// Show when the confidential bodies will be erased, or record a court's order to keep them. The node may be
    /// running.
    Retention {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE")]
        config: PathBuf,
        #[command(flatten)]
        decision: RetentionArguments,
        /// With --disclose: a station whose identifications the court has asked for.
        #[arg(long = "station", value_name = "N", requires = "disclose")]
        stations: Vec<u32>,
        /// Print one JSON object instead of lines of text.
        #[arg(long)]
        json: bool,
    },
    /// Repair a stopped node's damaged files from the other nodes, which must be running. Only verified data is copied,
    /// and damaged files are moved aside, not deleted.
    Repair {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// Report what is damaged and what would be done, without changing anything.
        #[arg(long)]
        dry_run: bool,
        /// Print one JSON object instead of lines of text.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Report a stopped node's state. If a cluster has lost too many nodes to continue, the organisations use this to
    /// choose the size from which to restart.
    Standing {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// Print one JSON object instead of lines of text.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Start a new cluster epoch on this stopped node, as decided by the organisations (`tamga record draft governance
    /// cluster-epoch`). The node resumes from the last published size, with the nodes listed in the decision. Its
    /// records beyond that size are submitted again, and its old files are kept.
    Recover {
        /// The node's configuration file.
        #[arg(long, value_name = "FILE", default_value = CONFIG)]
        config: PathBuf,
        /// The signed decision, as written by `tamga record merge`.
        #[arg(long, value_name = "FILE")]
        decision: PathBuf,
        /// Print one JSON object instead of lines of text.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        passphrase: PassphraseArguments,
    },
    /// Write manual pages and shell completions into a folder, for packaging.
    #[command(hide = true)]
    Pages {
        /// The output folder.
        dir: PathBuf,
    },
}

/// What a new node is.
#[derive(Debug, Args)]
pub(crate) struct InitArguments {
    /// The node's folder. Any keys that `keygen` has written to its `keys` subfolder are reused.
    #[arg(default_value = ".")]
    pub(crate) dir: PathBuf,
    /// Node id, as agreed among the organisations; never reused.
    #[arg(long)]
    pub(crate) node: Option<u32>,
    /// Short name of the organisation: letters, digits, hyphens.
    #[arg(long)]
    pub(crate) organisation: Option<String>,
    /// The address at which other nodes reach this one. The node listens on its port.
    #[arg(long, value_name = "HOST:PORT", value_parser = address_argument)]
    pub(crate) address: Option<String>,
    /// The address to listen on for readers and polling devices. Default: port 8443, on loopback if --address is a
    /// loopback address.
    #[arg(long, value_name = "IP:PORT")]
    pub(crate) public: Option<SocketAddr>,
    /// The loopback address for the operator's requests.
    #[arg(long, value_name = "IP:PORT", default_value = "127.0.0.1:9000")]
    pub(crate) admin: SocketAddr,
    /// The folder of the organisation's standby key, to cosign with it. Use this when replacing a node whose cosigner
    /// is named in the trust policy.
    #[arg(long, value_name = "DIR", conflicts_with = "organisation_keys", hide = true)]
    pub(crate) standby: Option<PathBuf>,
    /// Also create the organisation's own keys in this folder, or reuse those in it, and write the organisation's
    /// complete key card. In a real election, these keys belong on an offline machine.
    #[arg(long, value_name = "DIR")]
    pub(crate) organisation_keys: Option<PathBuf>,
    /// The organisation's name for its key card, in Kyrgyz, Russian and English. Default: its short name.
    #[arg(long, num_args = 3, value_names = ["KY", "RU", "EN"], requires = "organisation_keys")]
    pub(crate) title: Option<Vec<String>>,
    /// Set up three organisations with one node each, all on this machine and with unencrypted keys. Their key cards go
    /// into the `founding` folder, where `tamga ceremony` finds them.
    #[arg(long, conflicts_with_all = [
        "node", "organisation", "address", "public", "admin", "standby", "organisation_keys", "title", "passphrase_file",
        "passphrase_fd", "device", "device_key",
    ])]
    pub(crate) rehearsal: bool,
    /// Add a fourth organisation to the rehearsal, so that checkpoints are still published if any one node stops.
    #[arg(long, requires = "rehearsal")]
    pub(crate) fourth: bool,
    /// Serve the rehearsal's site on this port, or on any free one if it is 0, and choose free ports for the rest.
    #[arg(long, value_name = "PORT", requires = "rehearsal")]
    pub(crate) site_port: Option<u16>,
    #[command(flatten)]
    pub(crate) protection: ProtectionArguments,
}

/// The default configuration file, relative to the current folder.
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

/// Where the passphrase of key files comes from. Without either option: the environment variable TAMGA_PASSPHRASE, or
/// whoever sits at the terminal.
#[derive(Debug, Args)]
pub(crate) struct PassphraseArguments {
    /// A file whose first line is the passphrase. It must not be readable by other users.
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
    /// Leave the secret keys unencrypted, for tests and rehearsals. A node of a real election rejects such keys.
    #[arg(long, conflicts_with_all = ["passphrase_file", "passphrase_fd"])]
    pub(crate) plaintext: bool,
    /// Create this key in a device: PURPOSE=pkcs11:token=LABEL;object=LABEL?module-path=FILE. Without --pin-file, the
    /// passphrase is the PIN.
    #[arg(long, value_name = "PURPOSE=URI", value_parser = device_argument)]
    pub(crate) device: Vec<(Purpose, TokenUri)>,
    /// Use a key that is already in the device, such as one created with the vendor's tools. Otherwise the same as
    /// --device.
    #[arg(long, value_name = "PURPOSE=URI", value_parser = device_argument)]
    pub(crate) device_key: Vec<(Purpose, TokenUri)>,
    /// A file with the hardware token's PIN. The PIN is stored in the key files, encrypted with the passphrase.
    #[arg(long, value_name = "FILE", conflicts_with = "plaintext")]
    pub(crate) pin_file: Option<PathBuf>,
}

fn device_argument(text: &str) -> Result<(Purpose, TokenUri), String> {
    let (name, uri) = text.split_once('=').ok_or("expected PURPOSE=pkcs11:…")?;
    let found = Purpose::ALL.into_iter().find(|one| one.name() == name);
    let purpose = found.ok_or_else(|| format!("{name:?} is no purpose of a key"))?;
    Ok((purpose, uri.parse().map_err(|error: tamga_keys::UriError| error.to_string())?))
}

/// An operator's decision about the confidential bodies.
#[derive(Debug, clap::Args)]
#[group(multiple = false)]
pub(crate) struct RetentionArguments {
    /// Keep the confidential bodies under this court's order, such as its number and date.
    #[arg(long, value_name = "ORDER", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(crate) keep: Option<String>,
    /// Record that the court's order no longer applies.
    #[arg(long)]
    pub(crate) release: bool,
    /// Allow a folder from an earlier release to be erased after the retention period.
    #[arg(long)]
    pub(crate) confirm: bool,
    /// Copy confidential bodies to this folder for a court. The node must be stopped.
    #[arg(long, value_name = "FOLDER", requires = "stations")]
    pub(crate) disclose: Option<PathBuf>,
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn address_argument_accepts_host_and_port_but_not_a_url() {
        for address in ["https://node-1.example:7000", "node-1.example/peers:7000", "me@node-1.example:7000", ":7000"] {
            assert!(super::address_argument(address).is_err(), "{address}");
        }
        for address in ["node-1.example:7000", "[::1]:7000"] {
            assert_eq!(super::address_argument(address).as_deref(), Ok(address));
        }
    }

    #[test]
    fn node_help_is_fully_translated() {
        let missing = tamga_words::arguments::untranslated(&super::Arguments::command());
        assert!(missing.is_empty(), "{missing:#?}");
    }
}
