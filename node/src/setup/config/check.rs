//! Validates a node's settings, for `run`, `repair` and `doctor` alike.
//!
//! A value with which no node can start is an error. A value that is almost certainly in the wrong unit is only a
//! [`Remark`], because some node may run well with it: one that never calls an election, for example.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::path::Path;

use tamga_ledger::submission::LARGE_SUBMISSION_BYTES_MAX;
use tamga_platform::disk::Disk;
use toml_edit::{Document, Item};

use super::{Config, ConfigError, PublicAddress, Remark, read_text};

/// The maximum number of peers that the file may list.
const PEERS_MAX: usize = 64;
const NO_LIMIT: u64 = u64::MAX;

/// Everything that a node takes from its configuration file.
#[derive(Debug)]
pub struct Settings {
    /// The configuration, which has passed validation.
    pub config: Config,
    /// The address under which readers reach the site.
    pub address: Option<PublicAddress>,
    /// The values that load, but are unlikely to work.
    pub remarks: Vec<Remark>,
}

impl Settings {
    /// Reads and validates a configuration file. `check_log_filter` comes from the program, which owns the logging.
    ///
    /// # Errors
    /// Returns a [`ConfigError`] if the file is unreadable or invalid.
    pub fn load(
        disk: &dyn Disk,
        path: &Path,
        check_log_filter: fn(&str) -> Result<(), String>,
    ) -> Result<Self, ConfigError> {
        let text = read_text(disk, path)?;
        let config = Config::from_toml(&text, path)?;
        let remark = |problem: Problem| Remark {
            found: problem.into_error(&text, path).to_string(),
            todo: "correct the setting, and restart the node".to_owned(),
        };
        let numbers = config.list_numbers().into_iter().filter_map(|number| number.check(&number.usable).err());
        let filter = check_log_filter(&config.log.filter).or_else(|what| refuse("log.filter", what));
        let remarks = numbers.chain(filter.err()).map(remark).collect();
        Ok(Self { address: PublicAddress::load(disk, path)?, config, remarks })
    }
}

/// A setting, and what is wrong with it.
pub(super) struct Problem {
    field: String,
    what: String,
}

fn refuse(field: &str, what: impl Into<String>) -> Result<(), Problem> {
    Err(Problem { field: field.to_owned(), what: what.into() })
}

impl Problem {
    /// Builds the error, with the number of the line in `text` that states the setting.
    pub(super) fn into_error(self, text: &str, path: &Path) -> ConfigError {
        let Self { field, what } = self;
        let line = find_line(text, &field).map(|line| format!(" (line {line})")).unwrap_or_default();
        ConfigError::Field { path: path.to_owned(), field, what: what + &line }
    }
}

/// Returns the number of the line that states a field such as `peers[0].address`.
fn find_line(text: &str, field: &str) -> Option<usize> {
    let document = Document::parse(text).ok()?;
    let mut steps = field.split(['.', '[', ']']).filter(|step| !step.is_empty());
    let item = steps.try_fold(document.as_item(), |item: &Item, step| match step.parse::<usize>() {
        Ok(index) => item.get(index),
        Err(_) => item.get(step),
    })?;
    Some(text.get(..item.span()?.start)?.matches('\n').count() + 1)
}

/// A numeric setting and its ranges.
struct Number {
    field: &'static str,
    /// The value, unless the file leaves it at its default.
    value: Option<u64>,
    /// The values with which a node starts.
    allowed: RangeInclusive<u64>,
    /// The values with which it can do its work.
    usable: RangeInclusive<u64>,
}

impl Number {
    /// Checks that the value is within `range`. The message always recommends the usable range.
    fn check(&self, range: &RangeInclusive<u64>) -> Result<(), Problem> {
        let Some(value) = self.value.filter(|value| !range.contains(value)) else { return Ok(()) };
        let unit = self.field.split('_').find_map(|word| match word {
            "ms" => Some(" milliseconds"),
            "s" => Some(" seconds"),
            "bytes" => Some(" bytes"),
            _ => None,
        });
        let unit = unit.unwrap_or_default();
        match self.usable.clone().into_inner() {
            (min, NO_LIMIT) => refuse(self.field, format!("{value} is too small: use at least {min}{unit}")),
            (min, max) => refuse(self.field, format!("{value} is out of range: use {min} to {max}{unit}")),
        }
    }
}

impl Config {
    pub(super) fn check(&self) -> Result<(), Problem> {
        if self.node == 0 {
            return refuse("node", "node ids start at 1; use the id under which the genesis record lists this node");
        }
        match (&self.public.certificate, &self.public.key) {
            (Some(_), None) => return refuse("public.certificate", "it needs its private key in public.key"),
            (None, Some(_)) => return refuse("public.key", "it needs its certificate in public.certificate"),
            _ => {}
        }
        self.list_numbers().iter().try_for_each(|number| number.check(&number.allowed))?;
        self.check_raft_timers()?;
        self.check_listeners()?;
        self.check_peers()
    }

    fn list_numbers(&self) -> Vec<Number> {
        let Self { limits, tuning, public, .. } = self;
        let witnesses = self.witnesses.as_ref();
        let strict =
            |field, value, range: RangeInclusive<u64>| Number { field, value, allowed: range.clone(), usable: range };
        let lenient = |field, value, usable| Number { field, value, allowed: 0..=NO_LIMIT, usable };
        let positive = |field, value, usable| Number { field, value, allowed: 1..=NO_LIMIT, usable };
        let count = |field, value: u32| strict(field, Some(value.into()), 1..=NO_LIMIT);
        let timeout = |field, value| positive(field, Some(value), 100..=NO_LIMIT);
        vec![
            count("limits.public_connections_max", limits.public_connections_max),
            count("limits.public_connections_per_address_max", limits.public_connections_per_address_max),
            count("limits.peer_connections_max", limits.peer_connections_max),
            count("limits.concurrent_streams_max", limits.concurrent_streams_max),
            count("limits.stream_submissions_max", limits.stream_submissions_max),
            timeout("limits.header_timeout_ms", limits.header_timeout_ms),
            timeout("limits.write_stall_ms_max", limits.write_stall_ms_max),
            timeout("limits.request_timeout_ms", limits.request_timeout_ms),
            lenient("public.certificate_check_ms", public.certificate_check_ms, 100..=86_400_000),
            lenient("tuning.promise_deadline_ms", tuning.promise_deadline_ms, 1_000..=86_400_000),
            lenient("tuning.refusals_every_ms", tuning.refusals_every_ms, 10_000..=NO_LIMIT),
            lenient("tuning.skew_withhold_ms", tuning.skew_withhold_ms, 1_000..=NO_LIMIT),
            // The outbox must have space for the largest record.
            lenient("tuning.outbox_bytes_max", tuning.outbox_bytes_max, LARGE_SUBMISSION_BYTES_MAX as u64..=NO_LIMIT),
            positive("tuning.heartbeat_ms", tuning.heartbeat_ms, 10..=10_000),
            lenient("tuning.election_ms_min", tuning.election_ms_min, 100..=60_000),
            lenient("tuning.election_ms_max", tuning.election_ms_max, 100..=60_000),
            strict("tuning.raft_segment_bytes", tuning.raft_segment_bytes, 4_096..=1 << 30),
            strict("witnesses.interval_s", witnesses.map(|witnesses| witnesses.interval_s), 1..=NO_LIMIT),
            strict("witnesses.timeout_ms", witnesses.map(|witnesses| witnesses.timeout_ms), 100..=60_000),
        ]
    }

    fn check_raft_timers(&self) -> Result<(), Problem> {
        let timers = self.tuning.apply();
        let field = if timers.heartbeat_ms >= timers.election_ms_min {
            self.tuning.heartbeat_ms.map_or("tuning.election_ms_min", |_| "tuning.heartbeat_ms")
        } else if timers.election_ms_min >= timers.election_ms_max {
            self.tuning.election_ms_min.map_or("tuning.election_ms_max", |_| "tuning.election_ms_min")
        } else {
            return Ok(());
        };
        let what = format!(
            "heartbeat_ms, election_ms_min and election_ms_max must increase, but are {}, {} and {} milliseconds",
            timers.heartbeat_ms, timers.election_ms_min, timers.election_ms_max
        );
        refuse(field, what)
    }

    fn check_listeners(&self) -> Result<(), Problem> {
        if !self.listen.admin.ip().is_loopback() {
            let what = "must be a loopback address (127.0.0.1 or [::1]): it answers without asking who is there";
            return refuse("listen.admin", what);
        }
        let [peer, public, admin] = self.listen.by_field();
        for ((first, taken), (field, address)) in [(peer, public), (peer, admin), (public, admin)] {
            // `[::]` also takes the port for IPv4.
            let covers = |wide: std::net::IpAddr, other: std::net::IpAddr| {
                wide == other || wide.is_unspecified() && (wide.is_ipv6() || other.is_ipv4())
            };
            let overlap = covers(taken.ip(), address.ip()) || covers(address.ip(), taken.ip());
            if overlap && address.port() == taken.port() && address.port() != 0 {
                return refuse(field, format!("port {} is already used by {first}", address.port()));
            }
        }
        Ok(())
    }

    fn check_peers(&self) -> Result<(), Problem> {
        if self.peers.len() > PEERS_MAX {
            return refuse("peers", format!("more than {PEERS_MAX} nodes"));
        }
        let mut seen = BTreeMap::new();
        for (place, peer) in self.peers.iter().enumerate() {
            let field = |name: &str| format!("peers[{place}].{name}");
            if peer.id == 0 {
                return refuse(&field("id"), "node ids start at 1");
            }
            if let Some(first) = seen.insert(peer.id, place) {
                return refuse(&field("id"), format!("node {} is already peers[{first}]", peer.id));
            }
            let port = peer.address.rsplit_once(':').and_then(|(host, port)| {
                let port: u16 = port.parse().ok()?;
                (!host.is_empty() && port != 0).then_some(port)
            });
            if port.is_none() || peer.address.len() > 255 {
                return refuse(&field("address"), format!("{:?} is not host:port with a port above 0", peer.address));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use tamga_platform::disk::MemDisk;

    use super::*;

    /// A valid file of eight lines.
    const START: &str = "node = 2\ndata_dir = 'data'\ngenesis = 'genesis.cbor'\nkeys_dir = 'keys'\n[listen]\n\
                         peer = '0.0.0.0:7000'\npublic = '0.0.0.0:8443'\nadmin = '127.0.0.1:9000'\n";

    fn load(text: &str) -> Result<Vec<String>, String> {
        let disk = MemDisk::default();
        disk.replace(Path::new("/node.toml"), text.as_bytes()).unwrap();
        let settings = Settings::load(&disk, Path::new("/node.toml"), |_| Ok(())).map_err(|error| error.to_string())?;
        Ok(settings.remarks.into_iter().map(|remark| remark.found).collect())
    }

    #[test]
    fn setting_with_which_no_node_starts_is_an_error_with_its_line() {
        for (table, setting, expected) in [
            ("tuning", "heartbeat_ms = 0", "0 is out of range: use 10 to 10000 milliseconds"),
            ("tuning", "heartbeat_ms = 2000", "are 2000, 1500 and 3000 milliseconds"),
            ("tuning", "election_ms_min = 300", "are 300, 300 and 3000 milliseconds"),
            ("tuning", "election_ms_max = 1500", "are 300, 1500 and 1500 milliseconds"),
            ("tuning", "raft_segment_bytes = 64", "use 4096 to 1073741824 bytes"),
            ("limits", "header_timeout_ms = 0", "use at least 100 milliseconds"),
            ("public", "certificate = 'chain.pem'", "in public.key"),
        ] {
            let error = load(&format!("{START}[{table}]\n{setting}\n")).unwrap_err();
            let field = format!(": {table}.{}: ", setting.split(' ').next().unwrap());
            assert!(error.contains(&field) && error.ends_with(&format!("{expected} (line 10)")), "{error}");
        }
        let error = load(&START.replace("9000", "7000")).unwrap_err();
        assert!(error.ends_with("listen.admin: port 7000 is already used by listen.peer (line 8)"), "{error}");
        assert_eq!(load(&START.replace("127.0.0.1:9000", "[::1]:7000")), Ok(Vec::new()));
        let error = load(&format!("{START}[[peers]]\nid = 1\naddress = 'a:1'\n[[peers]]\nid = 1\naddress = 'b:1'"));
        assert!(error.unwrap_err().ends_with("peers[1].id: node 1 is already peers[0] (line 13)"));
    }

    #[test]
    fn value_in_the_wrong_unit_still_loads_but_is_reported() {
        let remarks = load(&format!("{START}[tuning]\noutbox_bytes_max = 64\nelection_ms_max = 3000000\n")).unwrap();
        let [outbox, election] = &remarks[..] else { panic!("{remarks:?}") };
        assert!(outbox.contains("outbox_bytes_max: 64 is too small") && outbox.ends_with("bytes (line 10)"));
        assert!(election.ends_with("3000000 is out of range: use 100 to 60000 milliseconds (line 11)"));
    }
}
