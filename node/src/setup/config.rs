//! A node's TOML configuration file, which is read once at startup. Every error names the field concerned.
//!
//! Relative paths are resolved from the file's own folder, so that a node's folder can be moved as a whole. Unknown
//! fields are rejected, so that a misspelt limit does not silently fall back to its default.

mod address;
mod check;

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;

pub use crate::config::address::PublicAddress;
pub use crate::config::check::Settings;
use crate::core::Tuning;

/// The maximum size of the configuration file.
const CONFIG_BYTES_MAX: u64 = 1 << 20;

/// The configuration of one node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Id of this node in the genesis record, or in the organisations' decision that adds it.
    pub node: u32,
    /// The folder for the ledger, the Raft log, the outbox and the last-signed state. Only one process may use it at a
    /// time.
    pub data_dir: PathBuf,
    /// The path of the signed genesis record, encoded as a submission. The operator must make sure that it is
    /// authentic.
    pub genesis: PathBuf,
    /// Folder of the node's secret keys and its TLS certificate, as `tamga-node keygen` writes it.
    pub keys_dir: PathBuf,
    /// The addresses on which the node listens.
    pub listen: Listen,
    /// Settings of the public listener.
    #[serde(default)]
    pub public: Public,
    /// Limits on the resources that clients may use.
    #[serde(default)]
    pub limits: Limits,
    /// Timeouts and sizes for the node's core (everything behind its listeners). Omitted values keep their defaults.
    #[serde(default)]
    pub tuning: CoreTuning,
    /// The cluster epoch. Set this only on a new node that joins a recovered cluster (docs/guides/operations.md).
    /// Existing nodes already know the epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_epoch: Option<u32>,
    /// The node's logging settings.
    #[serde(default)]
    pub log: Log,
    /// The outside witnesses to ask for cosignatures on published checkpoints, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub witnesses: Option<Witnesses>,
    /// The addresses of the other nodes. Also list this node if others reach it at an address other than `listen.peer`.
    ///
    /// A founding node that starts a cluster needs the addresses of all other founding nodes. A node that joins later
    /// needs one running node, and does not have to be listed itself, because it announces its address.
    #[serde(default)]
    pub peers: Vec<Peer>,
}

/// The addresses of the three listeners. If a port is 0, the system picks a free one and the node writes it to
/// `data_dir/addresses.json`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Listen {
    /// The address that other nodes connect to. It uses mutual TLS, with keys pinned by the genesis record.
    pub peer: SocketAddr,
    /// The address that devices and readers connect to. It serves gRPC and HTTP on one port.
    pub public: SocketAddr,
    /// The loopback address that serves health checks and metrics to the operator.
    pub admin: SocketAddr,
}

impl Listen {
    /// Returns each address with the name of its setting.
    pub(crate) const fn by_field(&self) -> [(&'static str, SocketAddr); 3] {
        [("listen.peer", self.peer), ("listen.public", self.public), ("listen.admin", self.admin)]
    }
}

/// Settings for the public listener. The `address` key in the same TOML table is read by [`PublicAddress::load`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "address::PublicTable")]
pub struct Public {
    /// Whether to also accept connections without TLS, for tests or behind a TLS-terminating proxy. Responses are
    /// verifiable either way, but submitted confidential bodies are then readable on the wire.
    pub plaintext: bool,
    /// The PEM file of the certificate shown to readers, followed by any intermediate certificates. It is reloaded when
    /// it changes. Defaults to the node's own certificate.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate: Option<PathBuf>,
    /// The PEM file of the private key for the certificate shown to readers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<PathBuf>,
    /// How often the certificate files are checked for changes, in milliseconds. Defaults to 60,000.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_check_ms: Option<u64>,
}

/// Limits on the resources that clients may use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// The maximum number of concurrent public connections. Further ones are closed without a response.
    pub public_connections_max: u32,
    /// The maximum number of public connections from one address.
    pub public_connections_per_address_max: u32,
    /// The maximum number of concurrent connections to the peer listener.
    pub peer_connections_max: u32,
    /// The maximum number of concurrent requests on one HTTP/2 connection.
    pub concurrent_streams_max: u32,
    /// The maximum number of submissions from one stream that are processed at once.
    pub stream_submissions_max: u32,
    /// The timeout for the TLS handshake and for the headers of each request, in milliseconds.
    pub header_timeout_ms: u64,
    /// How long a write may stay blocked because the client is not reading the response, in milliseconds.
    pub write_stall_ms_max: u64,
    /// The maximum time from receiving a request to starting its response, in milliseconds.
    pub request_timeout_ms: u64,
    /// The longest wait for a verdict or a receipt that a caller may request, in milliseconds.
    pub wait_ms_max: u32,
    /// How long requests in flight may continue during shutdown, in milliseconds.
    pub drain_ms: u64,
    /// The rate limit for public HTTP requests from one address (for IPv6, one /64), in cost units per second. A Merkle
    /// tile or a checkpoint costs 1, a proof 5 and a page 10.
    ///
    /// Set it to 0 behind a proxy, where all readers share one address. Zero disables both the rate limit and the
    /// per-address quotas on the memory used to serve readers.
    pub cost_per_second: u32,
    /// The number of rate-limit cost units that one client address may save up for a burst of requests.
    pub cost_burst: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            public_connections_max: 4_096,
            public_connections_per_address_max: 1_024,
            peer_connections_max: 256,
            concurrent_streams_max: 256,
            stream_submissions_max: 256,
            header_timeout_ms: 10_000,
            write_stall_ms_max: 30_000,
            request_timeout_ms: 60_000,
            wait_ms_max: 30_000,
            drain_ms: 5_000,
            cost_per_second: 5_000,
            cost_burst: 50_000,
        }
    }
}

/// The number of file descriptors reserved for the node's own use. They cover the ledger, the Raft log, the index,
/// connections to peers and the files that requests are reading.
const OWN_FILES_MAX: u64 = 512;

impl Limits {
    /// Returns the number of public connections that fit within the system's limit of `open_files`. If clients used up
    /// all descriptors, the next failure to open a file would stop the node.
    #[must_use]
    pub fn public_connections_within(&self, open_files: u64) -> u32 {
        let others = OWN_FILES_MAX + u64::from(self.peer_connections_max);
        let rest = open_files.saturating_sub(others).max(open_files / 4).max(1);
        self.public_connections_max.min(u32::try_from(rest).unwrap_or(u32::MAX))
    }
}

/// Timeouts and sizes for the node's core (everything behind its listeners). Omitted values keep the defaults of
/// [`Tuning`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CoreTuning {
    /// How soon a published checkpoint must cover a submitted record, in milliseconds. The node states this deadline in
    /// its promises.
    pub promise_deadline_ms: Option<u64>,
    /// How long a submission waits for its verdict unless the caller specifies a time, in milliseconds.
    pub wait_default_ms: Option<u64>,
    /// The interval, in milliseconds, at which the node records a summary of its refused submissions in the ledger.
    /// Nothing is recorded if it refused none. Defaults to an hour.
    pub refusals_every_ms: Option<u64>,
    /// The maximum total size of the promised records that are waiting in the node's outbox, in bytes.
    pub outbox_bytes_max: Option<u64>,
    /// Raft: the interval between the leader's heartbeats, in milliseconds.
    pub heartbeat_ms: Option<u64>,
    /// Raft: the minimum election timeout, in milliseconds.
    pub election_ms_min: Option<u64>,
    /// Raft: the maximum election timeout, in milliseconds.
    pub election_ms_max: Option<u64>,
    /// Raft: size of a log segment, in bytes.
    pub raft_segment_bytes: Option<u64>,
    /// Raft: the node refuses new proposals when free disk space falls below this many bytes.
    pub disk_reserve_bytes: Option<u64>,
    /// The number of new entries between saves of the judging state. This limits how many entries must be judged again
    /// at startup.
    pub save_entries: Option<u64>,
    /// Raft: the number of new log entries after which the log is compacted up to a published checkpoint.
    pub compact_entries: Option<u64>,
    /// Raft: the number of bytes of log growth that triggers compaction. The log is compacted when it reaches this
    /// limit or `compact_entries`, whichever comes first.
    pub compact_bytes: Option<u64>,
    /// Raft: the number of entries kept after compaction, so that a node that was briefly offline needs no catch-up.
    pub log_entries_kept: Option<u64>,
    /// Raft: the maximum total size of the log entries kept after compaction, in bytes. The stricter of this limit and
    /// `log_entries_kept` applies.
    pub log_bytes_kept: Option<u64>,
    /// The disk space to keep free for the ledger and outbox, in bytes. If less than this is free, the node refuses
    /// submissions. If less than half as much is free, it also refuses Raft entries from the leader.
    pub ledger_reserve_bytes: Option<u64>,
    /// The software version that the node announces, for rehearsing an upgrade. Defaults to the real version.
    pub announced_software: Option<String>,
    /// The SHA-256 of the executable, in hexadecimal, for the node to record in the ledger. Defaults to the hash of the
    /// running executable.
    pub executable_sha256: Option<Digest>,
    /// The maximum clock skew between this node and the leader, in milliseconds. Beyond it, this node stops signing
    /// checkpoints.
    pub skew_withhold_ms: Option<u64>,
}

impl CoreTuning {
    /// Returns the default tuning with these overrides applied.
    #[must_use]
    pub fn apply(&self) -> Tuning {
        let default = Tuning::default();
        let ms = |stated: Option<u64>, default| stated.map_or(default, Duration::from_millis);
        let skew_withhold_ms = self.skew_withhold_ms.unwrap_or(default.skew_withhold_ms);
        Tuning {
            promise_deadline: ms(self.promise_deadline_ms, default.promise_deadline),
            wait_default: ms(self.wait_default_ms, default.wait_default),
            refusals_every: ms(self.refusals_every_ms, default.refusals_every),
            outbox_bytes_max: self.outbox_bytes_max.unwrap_or(default.outbox_bytes_max),
            heartbeat_ms: self.heartbeat_ms.unwrap_or(default.heartbeat_ms),
            election_ms_min: self.election_ms_min.unwrap_or(default.election_ms_min),
            election_ms_max: self.election_ms_max.unwrap_or(default.election_ms_max),
            raft_segment_bytes: self.raft_segment_bytes.unwrap_or(default.raft_segment_bytes),
            disk_reserve_bytes: self.disk_reserve_bytes.unwrap_or(default.disk_reserve_bytes),
            save_entries: self.save_entries.unwrap_or(default.save_entries),
            compact_entries: self.compact_entries.unwrap_or(default.compact_entries),
            compact_bytes: self.compact_bytes.unwrap_or(default.compact_bytes),
            log_entries_kept: self.log_entries_kept.unwrap_or(default.log_entries_kept),
            log_bytes_kept: self.log_bytes_kept.unwrap_or(default.log_bytes_kept),
            ledger_reserve_bytes: self.ledger_reserve_bytes.unwrap_or(default.ledger_reserve_bytes),
            software: self.announced_software.clone().unwrap_or(default.software),
            executable_sha256: self.executable_sha256,
            skew_withhold_ms,
            skew_warn_ms: default.skew_warn_ms.min(skew_withhold_ms),
            ..default
        }
    }
}

/// Settings for outside witnesses (C2SP tlog-witness). They have their own policy, and publication never waits for
/// them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Witnesses {
    /// The path of a C2SP tlog-policy file, with `witness NAME VKEY URL` lines, groups and `quorum`. The quorum is only
    /// used for reporting.
    pub policy: PathBuf,
    /// How often each witness is asked to cosign, in seconds. Witnesses are also asked at stage seals, at the official
    /// hours for turnout reports, and when all units have closed.
    #[serde(default = "witness_interval_s")]
    pub interval_s: u64,
    /// How long one request may take, in milliseconds.
    #[serde(default = "witness_timeout_ms")]
    pub timeout_ms: u64,
    /// The certificate authorities (PEM) for witnesses that use HTTPS. They replace the system's root certificates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca_file: Option<PathBuf>,
}

const fn witness_interval_s() -> u64 {
    600
}

const fn witness_timeout_ms() -> u64 {
    10_000
}

/// Settings for logging to standard error.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Log {
    /// The format of log lines.
    pub format: LogFormat,
    /// The log filter, in the syntax of `tracing`. The environment variable `TAMGA_LOG` overrides it.
    pub filter: String,
}

impl Default for Log {
    fn default() -> Self {
        // openraft logs every step at the info level, so its output is filtered separately.
        Self { format: LogFormat::Text, filter: format!("info,{}", tamga_consensus::LOG_DIRECTIVES) }
    }
}

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// One human-readable line per event.
    Text,
    /// One JSON object per line.
    Json,
}

/// A warning about a configuration that is valid but almost certainly unintended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Remark {
    /// A description of the problem.
    pub found: String,
    /// The suggested fix.
    pub todo: String,
}

/// The address at which other nodes reach a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Peer {
    /// The node's id.
    pub id: u32,
    /// `host:port` of the node's peer listener.
    pub address: String,
}

/// Why a configuration cannot be used.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("config")]
pub enum ConfigError {
    /// The file cannot be read.
    #[error("cannot read the configuration {path}: {source}")]
    Read {
        /// The path of the file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The file is not valid TOML or has the wrong structure.
    #[error("{path}: {what}")]
    Parse {
        /// The path of the file.
        path: PathBuf,
        /// The parser's message, with the line, column and field.
        what: String,
    },
    /// A field has an invalid value.
    #[error("{path}: {field}: {what}")]
    Field {
        /// The path of the file.
        path: PathBuf,
        /// The field's full name.
        field: String,
        /// The problem and how to fix it.
        what: String,
    },
}

/// Reads a configuration file. Accepts UTF-16, a byte order mark and CR LF line endings, which some editors produce.
fn read_text(disk: &dyn Disk, path: &Path) -> Result<String, ConfigError> {
    let bytes =
        disk.read(path, CONFIG_BYTES_MAX).map_err(|source| ConfigError::Read { path: path.to_owned(), source })?;
    tamga_keys::decode_text(&bytes)
        .map(|text| text.as_str().to_owned())
        .ok_or_else(|| ConfigError::Parse { path: path.to_owned(), what: "the file is not UTF-8 text".to_owned() })
}

impl Config {
    /// Reads and validates a configuration file, and resolves its relative paths.
    ///
    /// # Errors
    /// Returns a [`ConfigError`] if the file is unreadable or invalid.
    pub fn load(disk: &dyn Disk, path: &Path) -> Result<Self, ConfigError> {
        Self::from_toml(&read_text(disk, path)?, path)
    }

    /// Like [`Config::load`], but parses `text` instead of reading the file. `path` is used in errors and to resolve
    /// relative paths.
    ///
    /// # Errors
    /// Returns a [`ConfigError`] that names the field if the text is invalid.
    pub fn from_toml(text: &str, path: &Path) -> Result<Self, ConfigError> {
        let parse = |error: toml::de::Error| ConfigError::Parse { path: path.to_owned(), what: error.to_string() };
        let mut config: Self = toml::from_str(text).map_err(parse)?;
        let folder = path.parent().unwrap_or_else(|| Path::new("."));
        for place in [&mut config.data_dir, &mut config.genesis, &mut config.keys_dir] {
            *place = folder.join(&*place);
        }
        for place in [&mut config.public.certificate, &mut config.public.key].into_iter().flatten() {
            *place = folder.join(&*place);
        }
        if let Some(witnesses) = &mut config.witnesses {
            witnesses.policy = folder.join(&witnesses.policy);
            witnesses.ca_file = witnesses.ca_file.as_ref().map(|path| folder.join(path));
        }
        config.check().map_err(|problem| problem.into_error(text, path))?;
        Ok(config)
    }

    /// Serialises the configuration as TOML.
    ///
    /// # Errors
    /// Fails if a path is not UTF-8.
    pub fn to_toml(&self) -> Result<String, toml::ser::Error> {
        toml::to_string_pretty(self)
    }

    /// Returns a warning if this node would announce a wildcard address such as `0.0.0.0`, which other nodes cannot
    /// call.
    #[must_use]
    pub fn unreachable_address(&self) -> Option<Remark> {
        let own = self.peers.iter().find(|peer| peer.id == self.node);
        let told = own.map_or_else(|| self.listen.peer.to_string(), |peer| peer.address.clone());
        let host = told.rsplit_once(':').map_or(&*told, |(host, _)| host).trim_matches(['[', ']']);
        let unspecified = host.parse().is_ok_and(|ip: IpAddr| ip.is_unspecified());
        unspecified.then(|| Remark {
            found: format!("other nodes are told {told} as the address of this node, and cannot call it there"),
            todo: format!(
                "add to node.toml, with the name or address that other machines use: [[peers]] id = {} address = \"HOST:{}\"",
                self.node,
                self.listen.peer.port()
            ),
        })
    }

    /// Returns a warning if `open_files`, the system's limit on open files, is too low for the configured number of
    /// public connections.
    #[must_use]
    pub fn short_of_files(&self, open_files: u64) -> Option<Remark> {
        let stated = self.limits.public_connections_max;
        let within = self.limits.public_connections_within(open_files);
        (within < stated).then(|| Remark {
            found: format!(
                "the system lets this node have {open_files} files and connections open: it takes {within} public connections, \
                 not {stated}"
            ),
            todo: "raise the hard limit before the node starts: LimitNOFILE=65536 in its service, or `ulimit -n 65536` as root"
                .to_owned(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GOOD: &str = r#"
        node = 2
        data_dir = "data"
        genesis = "../genesis.cbor"
        keys_dir = "/etc/tamga/keys"
        [listen]
        peer = "127.0.0.1:0"
        public = "0.0.0.0:8443"
        admin = "[::1]:9000"
        [[peers]]
        id = 1
        address = "node-1.example:7000"
    "#;

    fn load(text: &str) -> Result<Config, ConfigError> {
        Config::from_toml(text, Path::new("/nodes/2/node.toml"))
    }

    #[test]
    fn a_file_saved_on_windows_is_read() {
        let disk = tamga_platform::disk::MemDisk::default();
        let path = Path::new("/nodes/2/node.toml");
        disk.create_dir_all(Path::new("/nodes/2")).unwrap();
        let text = format!("\u{feff}{}", GOOD.replace('\n', "\r\n"));
        let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        for bytes in [text.into_bytes(), utf16] {
            disk.replace(path, &bytes).unwrap();
            assert_eq!(Config::load(&disk, path).unwrap().to_toml(), load(GOOD).unwrap().to_toml());
        }
        disk.replace(path, b"# \xf3\xe7\xe5\xeb").unwrap();
        assert!(Config::load(&disk, path).unwrap_err().to_string().contains("not UTF-8"));
    }

    fn refused(text: &str) -> String {
        load(text).unwrap_err().to_string()
    }

    #[test]
    fn paths_are_relative_to_the_config_file_and_the_config_round_trips() {
        let config = load(GOOD).unwrap();
        assert_eq!(config.data_dir, Path::new("/nodes/2/data"));
        assert_eq!(config.keys_dir, Path::new("/etc/tamga/keys"));
        assert_eq!(config.limits, Limits::default());
        assert_eq!(load(&config.to_toml().unwrap()).unwrap(), config);
    }

    #[test]
    fn public_certificate_paths_are_relative_to_the_config_file() {
        let readers = "[public]\ncertificate = \"chain.pem\"\nkey = \"key.pem\"\n[listen]";
        let public = load(&GOOD.replace("[listen]", readers)).unwrap().public;
        let due = ["chain.pem", "key.pem"].map(|name| Some(Path::new("/nodes/2").join(name)));
        assert_eq!([public.certificate, public.key], due);
    }

    #[test]
    fn the_public_address_is_optional_and_checked_with_the_rest() {
        let with = |address: &str| GOOD.replace("[listen]", &format!("[public]\naddress = \"{address}\"\n[listen]"));
        let address_in = |text: &str| {
            let disk = tamga_platform::disk::MemDisk::default();
            disk.replace(Path::new("/node.toml"), text.as_bytes()).unwrap();
            Config::load(&disk, Path::new("/node.toml")).unwrap();
            PublicAddress::load(&disk, Path::new("/node.toml")).unwrap()
        };
        assert_eq!(address_in(GOOD), None);
        assert_eq!(address_in(&with("https://results.example")).unwrap().as_str(), "https://results.example");
        assert!(refused(&with("results.example")).contains("expected https://HOST"));
    }

    #[test]
    fn unreachable_listen_address_gives_a_warning() {
        assert_eq!(load(GOOD).unwrap().unreachable_address(), None, "loopback: a rehearsal");
        let open = GOOD.replace("127.0.0.1:0", "0.0.0.0:7000");
        let remark = load(&open).unwrap().unreachable_address().unwrap();
        assert!(remark.found.contains("0.0.0.0:7000") && remark.todo.contains("id = 2"), "{remark:?}");
        let own = |address: &str| load(&format!("{open}[[peers]]\nid = 2\naddress = \"{address}\"\n")).unwrap();
        assert_eq!(own("node-2.example:7000").unreachable_address(), None);
        assert!(own("[::]:7000").unreachable_address().is_some());
    }

    #[test]
    fn public_connections_are_capped_to_leave_file_descriptors_for_the_node() {
        let config = load(GOOD).unwrap();
        assert_eq!(config.short_of_files(65_536), None);
        for (open_files, connections) in [(4_863, 4_095), (1_024, 256), (64, 16), (0, 1)] {
            assert_eq!(config.limits.public_connections_within(open_files), connections);
            let remark = config.short_of_files(open_files).unwrap();
            assert!(remark.found.contains(&format!("takes {connections} public connections, not 4096")), "{remark:?}");
        }
    }

    #[test]
    fn errors_name_the_field() {
        let with = |old: &str, new: &str| refused(&GOOD.replace(old, new));
        assert!(with("node = 2", "node = 0").contains(": node: node ids start at 1"));
        assert!(with("node = 2", "node = 2\nnoed = 3").contains("unknown field `noed`"));
        assert!(with("node = 2", "").contains("missing field `node`"));
        assert!(with("[::1]:9000", "0.0.0.0:9000").contains("listen.admin"));
        assert!(with("node-1.example:7000", "node-1.example").contains("peers[0].address"));
        assert!(with("[listen]", "[limits]\nheadertimeout = 1\n[listen]").contains("unknown field `headertimeout`"));
    }
}
