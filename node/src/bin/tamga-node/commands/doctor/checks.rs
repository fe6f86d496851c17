//! The checks that `doctor` runs, one function each.

use std::net::{TcpStream, ToSocketAddrs as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;
use std::time::{Duration, SystemTime};
use tamga_ledger::kinds::Code;

use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::Value;
use tamga_keys::{KeyFile, read_text};
use tamga_ledger::trust::Trust;
use tamga_node::config::Config;
use tamga_node::keys::{Passphrases, Purpose, check_modes};
use tamga_node::provision::read_genesis;
use tamga_node::repair::{AskedPeer, ask_peers, list_peers};
use tamga_platform::calendar::iso_utc;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_server::tls::is_valid_for;

use super::process::RunningNode;
use super::{CheckResult, publication};

/// `doctor` reports a clock offset that is larger than this. If the offset reaches 60 seconds, the node stops acting as
/// leader and stops cosigning.
const CLOCK_OFF_MS: u64 = 5_000;
/// `doctor` reports a peer that has been silent for longer than this. Nodes exchange status every two seconds.
const HEARD_WITHIN_MS: u64 = 15_000;
/// The `doctor` command reports that action is needed if the disk is expected to fill up within this many seconds.
const DISK_FULL_WITHIN_S: f64 = 48.0 * 3_600.0;
/// `doctor` warns about a certificate that expires within this many days.
const CERTIFICATE_DAYS: i64 = 30;
/// How long a peer may take to accept a connection.
const CONNECT: Duration = Duration::from_secs(3);

pub(super) const STARTING: &str = "the node is starting and replaying its ledger; check again in a minute";
pub(super) const REPAIR: &str =
    "stop the node, check the disk (dmesg, SMART), then run `tamga-node repair` while the other nodes are running";

pub(super) fn all(
    config: &Config,
    running: Option<&RunningNode>,
    public_name: Option<&str>,
    passphrases: &Passphrases,
) -> Vec<CheckResult> {
    let mut checks = vec![keys(config), genesis(config), address(config), disk(config, running)];
    checks.push(certificate(config, running, public_name));
    match running.filter(|running| !running.is_starting()) {
        Some(running) => {
            let status = &running.status;
            checks.extend([clock(status), damage(config, status)]);
            checks.extend([peers(config, status), versions(status), tasks(status)]);
            checks.extend(publication::all(status));
            checks.extend(open_files(config, running));
        }
        None => match running.is_none().then(|| asked(config, passphrases)).flatten() {
            Some(asked) => checks.extend(by_answers(&asked)),
            None => checks.push(reachable(config)),
        },
    }
    checks.extend(evidence(config));
    checks
}

pub(super) fn process(running: &RunningNode) -> CheckResult {
    const NAME: &str = "process";
    if running.is_starting() {
        return CheckResult::unseen(NAME, STARTING);
    }
    let mut lines = running.readyz.lines();
    match lines.next() {
        Some(_) if running.is_ready => {
            let text = |name: &str| running.status[name].as_str().unwrap_or("?").to_owned();
            let size = running.status["published_size"].as_u64().unwrap_or_default();
            CheckResult::well(
                NAME,
                format!("running {}, ready, {}, {size} entries published", text("software"), text("role")),
            )
        }
        Some(line) => {
            let why = line.strip_prefix("not ready: ").unwrap_or(line).to_owned();
            let todo = if running.status["removed"] == true {
                "keep it running while /status of another node lists it under removed_voters, then stop it"
            } else {
                "see the lines below; docs/guides/operations.md has a section for each reason"
            };
            CheckResult::to_do(NAME, format!("running, but not ready: {why}"), todo)
        }
        None => CheckResult::unseen(NAME, "the node is running but does not report whether it is ready"),
    }
}

fn keys(config: &Config) -> CheckResult {
    const NAME: &str = "keys";
    let folder = config.keys_dir.display();
    if let Err(error) = check_modes(&config.keys_dir) {
        return match std::fs::read_dir(&config.keys_dir) {
            Err(source) if source.kind() == std::io::ErrorKind::PermissionDenied => CheckResult::unseen(
                NAME,
                format!("this user cannot access {folder}: run this as the node's user or as root"),
            ),
            _ => CheckResult::to_do(
                NAME,
                error.to_string(),
                format!("chmod 600 {folder}/*.key; restore any missing file from your backup"),
            ),
        };
    }
    let beside = ["next", "previous"].into_iter().flat_map(|name| std::fs::read_dir(config.keys_dir.join(name)));
    let files = beside.flatten().filter_map(Result::ok).map(|entry| entry.path());
    let mut keys = files.filter(|path| path.extension().is_some_and(|extension| extension == "key"));
    if let Some(error) = keys.find_map(|path| tamga_keys::check_mode(&path).err()) {
        return CheckResult::to_do(NAME, error.to_string(), format!("chmod 600 {folder}/*/*.key"));
    }
    let purposes = [Purpose::Cosigner, Purpose::Log, Purpose::Promise, Purpose::Batch];
    let clear = purposes
        .iter()
        .filter(|purpose| KeyFile::read(&OsDisk, &config.keys_dir, **purpose).is_ok_and(|file| file.is_clear()));
    match clear.count() {
        0 => CheckResult::well(NAME, "encrypted or held in devices; not readable by other users"),
        // The node itself refuses unencrypted keys in a real election.
        _ if is_real(config) => CheckResult::to_do(
            NAME,
            "unencrypted, although this is a real election",
            format!("tamga-node protect-keys {folder}"),
        ),
        _ => CheckResult::well(NAME, "unencrypted, which is allowed in a rehearsal; not readable by other users"),
    }
}

/// Checks for files owned by root in a node folder that belongs to another user. Such files would prevent that user
/// from starting the node.
pub(super) fn owner(path: &Path, config: &Config) -> Option<CheckResult> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    if folder.metadata().ok()?.uid() == 0 {
        return None;
    }
    let places = [path, &config.genesis, &config.keys_dir, &config.data_dir].into_iter();
    let places: Vec<String> =
        places.filter(|place| is_closed_by_root(place)).map(|place| place.display().to_string()).collect();
    let folder = folder.display();
    let places = places.join(" ");
    (!places.is_empty()).then(|| {
        CheckResult::to_do(
            "owner",
            format!("root has left files that no other user can open: {places}"),
            format!("if the node has a user of its own: chown -R --reference={folder} {places}"),
        )
    })
}

/// Returns whether `place`, or any file under it, is owned by root and unreadable by other users.
fn is_closed_by_root(place: &Path) -> bool {
    let Ok(about) = place.symlink_metadata() else { return false };
    if about.is_dir() {
        let entries = std::fs::read_dir(place).into_iter().flatten().filter_map(Result::ok);
        return entries.map(|entry| entry.path()).any(|path| is_closed_by_root(&path));
    }
    about.uid() == 0 && about.mode() & 0o004 == 0
}

fn trust(config: &Config) -> Option<Trust> {
    Trust::from_submission(read_genesis(&OsDisk, &config.genesis).ok()?, None).ok()
}

fn is_real(config: &Config) -> bool {
    trust(config).is_some_and(|trust| trust.election().real != Code::FALSE)
}

fn genesis(config: &Config) -> CheckResult {
    const NAME: &str = "election";
    let file = config.genesis.display();
    if !config.genesis.exists() {
        let todo = "after the ceremony: tamga-node join genesis.cbor --id DIGEST --card FILE…";
        return CheckResult::to_do(NAME, format!("there is no genesis record yet ({file})"), todo);
    }
    match trust(config) {
        Some(trust) => CheckResult::well(NAME, format!("{} ({})", trust.election_id(), trust.election().title.en)),
        None => CheckResult::to_do(
            NAME,
            format!("{file} is not a valid genesis record"),
            "copy it again from another organisation",
        ),
    }
}

fn address(config: &Config) -> CheckResult {
    const NAME: &str = "address";
    match config.unreachable_address() {
        Some(remark) => CheckResult::to_do(NAME, remark.found, remark.todo),
        None => {
            let own = config.peers.iter().find(|peer| peer.id == config.node);
            let own = own.map_or_else(|| config.listen.peer.to_string(), |peer| peer.address.clone());
            CheckResult::well(NAME, format!("advertised to other nodes as {own}"))
        }
    }
}

/// Returns the total size of a folder's contents, recursively.
fn bytes_in(folder: &Path) -> u64 {
    let entries = std::fs::read_dir(folder).into_iter().flatten().filter_map(Result::ok);
    let bytes = entries.map(|entry| match entry.metadata() {
        Ok(about) if about.is_dir() => bytes_in(&entry.path()),
        Ok(about) => about.len(),
        Err(_) => 0,
    });
    bytes.sum()
}

/// Estimates the seconds until the disk is full, from the ledger's average growth rate since its creation.
fn full_in_s(config: &Config, free: u64) -> Option<f64> {
    let ledger = config.data_dir.join("ledger");
    let begun = ledger.metadata().ok()?.created().ok()?;
    let age = SystemTime::now().duration_since(begun).ok().filter(|age| *age >= Duration::from_secs(3_600))?;
    let bytes = bytes_in(&ledger);
    (bytes > 0).then(|| free as f64 / (bytes as f64 / age.as_secs_f64()))
}

fn disk(config: &Config, running: Option<&RunningNode>) -> CheckResult {
    const NAME: &str = "disk";
    let folder = config.data_dir.ancestors().find(|folder| folder.exists()).unwrap_or(&config.data_dir);
    let free = match OsDisk.free_bytes(folder) {
        Ok(free) => free,
        Err(error) => return CheckResult::unseen(NAME, format!("{}: {error}", folder.display())),
    };
    let tuning = config.tuning.apply();
    let reserve = tuning.ledger_reserve_bytes.max(tuning.disk_reserve_bytes);
    let measured = running.and_then(|running| running.metric("tamga_disk_full_in_seconds"));
    let left = measured.or_else(|| full_in_s(config, free.saturating_sub(reserve)));
    let until = match left {
        Some(left) if left < 3_650.0 * 86_400.0 => format!("full in about {}", span(left)),
        Some(_) => "enough for years at the current rate".to_owned(),
        None => "too early to estimate how long it will last".to_owned(),
    };
    let found = format!("{} MiB free for {}, {until}", free >> 20, config.data_dir.display());
    let todo = "free up disk space, or move data_dir to a larger disk while the node is stopped";
    if free < reserve {
        let found = format!("{found}; below {} MiB the node stops accepting records", reserve >> 20);
        return CheckResult::to_do(NAME, found, todo);
    }
    if left.is_some_and(|left| left < DISK_FULL_WITHIN_S) {
        CheckResult::to_do(NAME, found, todo)
    } else {
        CheckResult::well(NAME, found)
    }
}

fn span(seconds: f64) -> String {
    match seconds / 3_600.0 {
        hours if hours < 1.0 => format!("{:.0} minutes", seconds / 60.0),
        hours if hours < 72.0 => format!("{hours:.0} hours"),
        hours => format!("{:.0} days", hours / 24.0),
    }
}

fn certificate(config: &Config, running: Option<&RunningNode>, public_name: Option<&str>) -> CheckResult {
    const NAME: &str = "certificate";
    let file = config.public.certificate.clone().unwrap_or_else(|| config.keys_dir.join("tls.crt"));
    if let Some(fault) = running.and_then(|running| running.certificates["public_fault"].as_str()) {
        return CheckResult::to_do(
            NAME,
            format!("the new certificate is not being served: {fault}"),
            "install a certificate and its matching key there",
        );
    }
    let end = match read_text(&OsDisk, &file)
        .map_err(|error| error.to_string())
        .and_then(|pem| tamga_node::tls::not_after_s(&pem).map_err(|error| error.to_string()))
    {
        Ok(end) => end,
        Err(error) => return CheckResult::unseen(NAME, format!("{}: {error}", file.display())),
    };
    if let Some(host) = public_name
        && !CertificateDer::from_pem_file(&file).is_ok_and(|certificate| is_valid_for(&certificate, host))
    {
        let found = format!("{} is not a certificate for {host}", file.display());
        return CheckResult::to_do(NAME, found, "install a certificate and its matching key there");
    }
    let days = (end - now_s()).div_euclid(86_400);
    let end = iso_utc(u64::try_from(end).unwrap_or_default() * 1_000);
    let found = format!("{} is valid until {end}", file.display());
    let renew = match config.public.certificate {
        Some(_) => "replace the certificate and its key at the same paths; no restart is needed",
        None => {
            "this affects readers, not nodes: configure a certificate under [public] (docs/guides/operations.md, \
             \"Certificates\")"
        }
    };
    match days {
        ..0 => CheckResult::to_do(NAME, format!("{} expired on {end}", file.display()), renew),
        0..CERTIFICATE_DAYS => CheckResult::to_do(NAME, format!("{found}, days left: {days}"), renew),
        _ => CheckResult::well(NAME, found),
    }
}

pub(super) fn now_s() -> i64 {
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    i64::try_from(now.as_secs()).unwrap_or(i64::MAX)
}

fn clock(status: &Value) -> CheckResult {
    clock_off(status["clock_off_ms"].as_i64().unwrap_or(0))
}

fn clock_off(off_ms: i64) -> CheckResult {
    const NAME: &str = "clock";
    let off_s = off_ms.unsigned_abs() as f64 / 1_000.0;
    let found = match off_ms {
        ..0 => format!("{off_s:.1} s behind the other nodes' clocks"),
        _ => format!("{off_s:.1} s ahead of the other nodes' clocks"),
    };
    if off_ms.unsigned_abs() <= CLOCK_OFF_MS {
        return CheckResult::well(NAME, found);
    }
    let todo = "set the clock and keep it synchronised: timedatectl set-ntp true, or chronyd; if it is off by 60 s or \
                more, the node neither leads nor cosigns";
    CheckResult::to_do(NAME, found, todo)
}

fn damage(config: &Config, status: &Value) -> CheckResult {
    const NAME: &str = "ledger";
    if let Some(damaged) = status.get("damaged").filter(|damaged| damaged.is_object()) {
        let what = damaged["what"].as_str().unwrap_or("an earlier run found damage");
        let file = damaged["file"].as_str().unwrap_or_default();
        return CheckResult::to_do(NAME, format!("damaged: {file}: {what}"), REPAIR);
    }
    if status["diverged"] == true {
        let todo = "stop the node, keep data_dir, and compare with the other operators (tamga-node standing)";
        return CheckResult::to_do(
            NAME,
            "a quorum of organisations has root hashes that differ from this node's",
            todo,
        );
    }
    if let Some(fatal) = status["fatal"].as_str() {
        return CheckResult::to_do(
            NAME,
            format!("the node has to stop: {fatal}"),
            "see the log for details; restart the node once the cause is fixed",
        );
    }
    no_known_damage(config)
}

pub(super) fn no_known_damage(config: &Config) -> CheckResult {
    let ledger = config.data_dir.join("ledger");
    CheckResult::well("ledger", format!("no known damage (`tamga-node fsck {}` reads every byte)", ledger.display()))
}

/// Returns the nodes listed in `/status`, except the reporting node itself.
fn others(status: &Value) -> impl Iterator<Item = &Value> {
    let own = status["node"].as_u64();
    status["nodes"].as_array().into_iter().flatten().filter(move |node| node["id"].as_u64() != own)
}

fn named(node: &Value) -> String {
    format!("node {} ({})", node["id"], node["organisation"].as_str().unwrap_or("?"))
}

fn peers(config: &Config, status: &Value) -> CheckResult {
    const NAME: &str = "peers";
    let silent = |node: &&Value| node["heard_ms"].as_u64().is_none_or(|ms| ms > HEARD_WITHIN_MS);
    let gone: Vec<String> = others(status)
        .filter(silent)
        .map(|node| {
            let since = node["heard_ms"].as_u64().map_or_else(
                || "never heard from".to_owned(),
                |ms| format!("silent for {}", span(ms as f64 / 1_000.0)),
            );
            format!("{} at {}: {since}", named(node), node["address"].as_str().unwrap_or("an unknown address"))
        })
        .collect();
    if gone.is_empty() {
        return CheckResult::well(NAME, format!("in contact with all {} other nodes", others(status).count()));
    }
    let todo = format!(
        "ask their operators whether the nodes are running; then check the firewall between you (they connect to this \
         node on port {})",
        config.listen.peer.port()
    );
    CheckResult::to_do(NAME, gone.join("; "), todo)
}

/// Checks whether the peers' ports accept connections. Used when the node is not running.
#[allow(clippy::disallowed_methods)] // A node reaches its peers without a proxy.
fn reachable(config: &Config) -> CheckResult {
    const NAME: &str = "peers";
    let configured =
        config.peers.iter().filter(|peer| peer.id != config.node).map(|peer| (peer.id, peer.address.clone()));
    let others = trust(config).map_or_else(|| configured.collect(), |trust| list_peers(config, &trust, &OsDisk));
    if others.is_empty() {
        let todo = "tamga-node join, with the organisations' cards; or list the nodes under [[peers]]";
        return CheckResult::to_do(NAME, "the configuration lists no other node", todo);
    }
    let fault = |address: &str| -> Result<(), String> {
        let mut places = address.to_socket_addrs().map_err(|error| error.to_string())?;
        let place = places.next().ok_or("the host name does not resolve")?;
        TcpStream::connect_timeout(&place, CONNECT).map(drop).map_err(|error| error.to_string())
    };
    let faults: Vec<String> = std::thread::scope(|scope| {
        let tries: Vec<_> = others.iter().map(|peer| (peer, scope.spawn(move || fault(peer.1)))).collect();
        tries
            .into_iter()
            .filter_map(|((node, address), tried)| {
                Some(format!("node {node} at {address}: {}", tried.join().ok()?.err()?))
            })
            .collect()
    });
    if faults.is_empty() {
        return CheckResult::well(NAME, format!("all {} other nodes accept connections", others.len()));
    }
    CheckResult::to_do(
        NAME,
        faults.join("; "),
        "ask their operators whether the nodes are running; then check the firewall between you",
    )
}

/// Queries the peers on behalf of a stopped node. Returns `None` if its keys cannot be read.
fn asked(config: &Config, passphrases: &Passphrases) -> Option<Vec<AskedPeer>> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().ok()?;
    let asked = runtime.block_on(ask_peers(config, &crate::deps(passphrases.clone(), None))).ok()?;
    (!asked.is_empty()).then_some(asked)
}

fn by_answers(asked: &[AskedPeer]) -> Vec<CheckResult> {
    let mut checks = Vec::new();
    let silent: Vec<String> = asked
        .iter()
        .filter_map(|(node, address, answer)| Some(format!("node {node} at {address}: {}", answer.as_ref().err()?)))
        .collect();
    checks.push(if silent.is_empty() {
        CheckResult::well("peers", format!("all {} other nodes answer", asked.len()))
    } else {
        let todo = "ask their operators whether the nodes are running; then check the firewall between you";
        CheckResult::to_do("peers", silent.join("; "), todo)
    });
    let answers = || asked.iter().filter_map(|(node, _, answer)| Some((node, answer.as_ref().ok()?)));
    let mut ahead: Vec<i64> = answers().filter_map(|(_, answer)| answer.ahead_ms).collect();
    ahead.sort_unstable();
    // Use the median, because one peer's wrong clock says nothing about ours.
    if let Some(ahead) = ahead.get(ahead.len() / 2) {
        checks.push(clock_off(-ahead));
    }
    let own = crate::VERSION;
    let versions: Vec<String> =
        answers().map(|(node, answer)| format!("node {node} runs {}", answer.software)).collect();
    if !versions.is_empty() {
        let same = answers().all(|(_, answer)| answer.software == own);
        let found = format!("this program is {own}; {}", versions.join(", "));
        checks.push(if same {
            CheckResult::well("versions", found)
        } else {
            CheckResult::to_do("versions", found, FINISH_UPGRADE)
        });
    }
    checks
}

const FINISH_UPGRADE: &str =
    "finish the upgrade, one node at a time (docs/guides/operations.md, \"Restart and upgrade\")";

fn versions(status: &Value) -> CheckResult {
    const NAME: &str = "versions";
    let own = status["software"].as_str().unwrap_or("?");
    let others: Vec<(String, &str)> =
        others(status).filter_map(|node| Some((named(node), node["software"].as_str()?))).collect();
    let differ: Vec<String> = others
        .iter()
        .filter(|(_, version)| *version != own)
        .map(|(node, version)| format!("{node} runs {version}"))
        .collect();
    if differ.is_empty() {
        return CheckResult::well(NAME, format!("this node and {} others run {own}", others.len()));
    }
    CheckResult::to_do(NAME, format!("this node runs {own}; {}", differ.join(", ")), FINISH_UPGRADE)
}

fn tasks(status: &Value) -> CheckResult {
    const NAME: &str = "tasks";
    let failed = status["failed_tasks"].as_array().map_or(&[][..], Vec::as_slice);
    if failed.is_empty() {
        return CheckResult::well(NAME, "none has failed since startup");
    }
    let names: Vec<String> =
        failed.iter().map(|task| task["name"].as_str().map_or_else(|| task.to_string(), str::to_owned)).collect();
    let todo = "they restart automatically; send the maintainers the file written by `tamga-node doctor --bundle FILE`";
    CheckResult::to_do(NAME, format!("failed since startup: {}", names.join(", ")), todo)
}

/// Checks whether the open-file limit would cause readers' connections to be refused under heavy load.
fn open_files(config: &Config, running: &RunningNode) -> Option<CheckResult> {
    let remark = config.short_of_files(running.metric("tamga_open_files_max")? as u64)?;
    Some(CheckResult::to_do("open-files", remark.found, remark.todo))
}

/// Reports any evidence files, which prove misbehaviour by a key's owner. The organisations need to see these files,
/// and might not notice them without this check.
fn evidence(config: &Config) -> Option<CheckResult> {
    let files = std::fs::read_dir(config.data_dir.join("evidence")).ok()?.filter_map(Result::ok);
    let found = files.filter(|file| file.path().extension().is_some_and(|end| end == "evidence")).count();
    let todo = "tamga verify FILE shows whose key it is; give the files to all organisations";
    let place = config.data_dir.join("evidence");
    (found > 0).then(|| {
        CheckResult::to_do("evidence", format!("files in {} that incriminate a key: {found}", place.display()), todo)
    })
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::chown;

    use super::*;

    #[test]
    fn doctor_reports_folders_owned_by_the_wrong_user() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.toml");
        let data = folder.path().join("data");
        let any = std::net::SocketAddr::from(([127, 0, 0, 1], 0));
        let config = tamga_node::provision::loopback_config(1, Path::new("genesis.cbor"), any, Vec::new());
        let config = Config::from_toml(&config.to_toml().unwrap(), &path).unwrap();
        OsDisk.create_dir_all(&data).unwrap();
        OsDisk.replace(&data.join("LOCK"), &[]).unwrap();
        assert!(owner(&path, &config).is_none());
        // Only root can give a folder away.
        if chown(folder.path(), Some(1), None).is_ok() {
            let todo = owner(&path, &config).and_then(|check| check.todo).unwrap();
            assert!(todo.ends_with(&format!("={} {}", folder.path().display(), data.display())), "{todo}");
            chown(data.join("LOCK"), Some(1), None).unwrap();
            assert!(owner(&path, &config).is_none());
        }
    }
}
