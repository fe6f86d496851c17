//! `tamga registry serve`: attests voters to the stations' devices (docs/guides/registry.md).

use super::offline_list::report_skipped_names;
use super::service_args::RegistryServeArgs;
use super::{NAME, read_station_card};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error};
use crate::support::follow::{follow_sources, open_sources, verify_any_source};
use crate::support::keys::{ElectionMode, read_record_key};
use crate::support::session::{Session, advance};
use crate::support::source::{open_each_source, open_source};
use serde::Serialize;
use std::io::BufReader;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::Duration;
use tamga_author::registry::{AttestationSigner, LedgerRegistry};
use tamga_commission::service::RegistryPin;
use tamga_ledger::kinds::Code;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::process::{ignore_hangup, stop_requested};
use tamga_registry::{ClockCheck, RegistryServer, TlsIdentity, VoterDirectory};
use tamga_verify::source::{HttpSource, Source};
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;
use tamga_workflows::registry::roll::read_roll_for_ledger;
use tamga_workflows::registry::tag_key::{check_fingerprint, load_tag_keys, require_encrypted};
use tamga_workflows::support::table_options::TableOptions;
use tokio::net::TcpListener;

/// How often each source of the ledger is checked for new records.
const POLL_EVERY: Duration = Duration::from_secs(2);
/// How often this machine's clock is compared with each source's.
const COMPARE_CLOCKS_EVERY: Duration = Duration::from_secs(5);

#[derive(Serialize)]
struct ServiceInfo {
    address: String,
    /// The value that stations pass as `--registry`.
    registry: String,
    /// The value to pass to the enrolment service's `--registry` option.
    enrolment: String,
    /// The number of device cards that the user supplied or, if there were none, the number of devices registered in
    /// the ledger.
    devices: usize,
    voters: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    admin: Option<String>,
}

pub(super) fn run(arguments: &RegistryServeArgs, session: &Session) -> CliResult {
    if let Some(address) = arguments.admin.filter(|address| !address.ip().is_loopback()) {
        return Err(usage_error!(
            "cli.admin_not_loopback",
            "--admin {address}: the admin port has no authentication, so it must be on loopback",
            address
        ));
    }
    let election = arguments.keys.pinned.genesis;
    let mut sources = open_each_source(&arguments.source, session)?;
    let first = open_source(&arguments.source, session)?;
    let others = open_sources(&arguments.follow, session)?;
    let opened = verify_any_source(&*first, &others, &election)?;
    let is_real = opened.trust.election().real != Code::FALSE;
    let cards =
        arguments.cards.iter().map(|path| read_station_card(path, session.disk())).collect::<Result<Vec<_>, _>>()?;
    let (signer, identity) = unlock_keys(arguments, is_real, &**session.disk())?;
    let registry = load_registry(arguments, &opened, is_real, session)?;
    if (is_real || cards.is_empty()) && !registry.has_registry_key(&signer.key_id()) {
        return Err(usage_error!(
            "cli.registry_key_unregistered",
            "{path} is not registered as a registry key in the ledger, or has been revoked",
            path = arguments.key.display()
        ));
    }
    let pin = RegistryPin::new("", identity.spki_sha256(), &election, &*signer.key()).map_err(library_error)?;
    let mut server = RegistryServer::from_ledger(&opened.trust, registry.clone(), signer, cards, &identity)
        .map_err(library_error)?
        .with_signatures_required(arguments.require_signatures)
        .with_requests_per_minute(arguments.requests_per_minute);
    if let Some(table) = &arguments.voters {
        server = server.with_directory(load_directory(table, &arguments.reading, &registry, session)?);
    }
    sources.extend(others.iter().cloned());
    let server = server.with_clock_check(watch_clock(&sources));
    let followed = registry.clone();
    follow_sources(sources, election, POLL_EVERY, session, move |opened, from| {
        followed.update(opened, from, |_, _| {})
    });
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(library_error)?;
    let served = runtime.block_on(listen(arguments, server, &registry, pin, is_real, session));
    // Do not wait for a signing device that hangs.
    runtime.shutdown_background();
    served
}

/// Keeps comparing this machine's clock with those of the sources that are servers. Each has its own thread, so that
/// one that hangs delays no other.
fn watch_clock(sources: &[Arc<dyn Source>]) -> ClockCheck {
    let check = ClockCheck::default();
    for server in sources.iter().filter_map(|source| HttpSource::new(source.name()).ok()) {
        let check = check.clone();
        thread::spawn(move || {
            loop {
                let asked_ms = SystemClock.now_ms();
                let server_ms = server.fetch_time_ms();
                check.record(server.name(), server_ms, asked_ms..=SystemClock.now_ms());
                thread::sleep(COMPARE_CLOCKS_EVERY);
            }
        });
    }
    check
}

/// Unlocks the record key and the TLS key. In a real election the same passphrase protects both.
fn unlock_keys(
    arguments: &RegistryServeArgs,
    is_real: bool,
    disk: &dyn Disk,
) -> Result<(AttestationSigner, TlsIdentity), Failure> {
    let file = read_record_key(disk, &arguments.key, ElectionMode::from_flag(is_real))?;
    let passphrases = arguments.passphrase.source();
    let key = file.unlock(&passphrases).map_err(library_error)?.into_signer();
    let identity = if is_real {
        TlsIdentity::open_encrypted(disk, &arguments.folder, &passphrases.get().map_err(library_error)?, &OsEntropy)
    } else {
        TlsIdentity::open(disk, &arguments.folder)
    };
    Ok((
        AttestationSigner::new(arguments.keys.pinned.genesis, key, Arc::new(OsEntropy)),
        identity.map_err(library_error)?,
    ))
}

/// Loads the roll and catches up with the ledger, so that the registry never answers a request using outdated keys or
/// an outdated roll.
fn load_registry(
    arguments: &RegistryServeArgs,
    opened: &VerifiedSource<'_>,
    is_real: bool,
    session: &Session,
) -> Result<LedgerRegistry, Failure> {
    let path = arguments.roll.display();
    if is_real {
        require_encrypted(&**session.disk(), &arguments.keys)?;
    }
    let roll = read_roll_for_ledger(&arguments.roll, opened, session.disk())?;
    let tags = load_tag_keys(&arguments.keys, session)?;
    if !check_fingerprint(&**session.disk(), &arguments.roll, &tags)? && is_real {
        session.print_notice(&say!(
            session.language(),
            "Warning: {path}.fingerprint is missing, so the tag keys cannot be checked against the roll.",
            path
        ));
    }
    let registry = LedgerRegistry::new(&roll, tags, Arc::new(SystemClock)).map_err(library_error)?;
    drop(roll);
    let bar = session.progress("reading keys");
    let progress = |done, all| advance(&bar, done, all);
    let difference = registry
        .update(opened, 0, progress)
        .and_then(|_| if is_real { registry.compare_roll(opened, progress) } else { Ok(None) });
    bar.finish_and_clear();
    match difference? {
        None => Ok(registry),
        Some(difference) => Err(usage_error!(
            "cli.roll_mismatch",
            "{path} differs from the roll at {source}. Voters missing from the file: {missing}. Voters whom the ledger \
             does not list at their station: {surplus}. Use the file that was submitted, or submit its changes first",
            path,
            source = opened.files.source().name(),
            missing = difference.missing,
            surplus = difference.surplus
        )),
    }
}

/// Reads the table of voters, and warns if the stations' offline voter lists would be incomplete.
fn load_directory(
    table: &Path,
    reading: &TableOptions,
    registry: &LedgerRegistry,
    session: &Session,
) -> Result<VoterDirectory, Failure> {
    let mut file = reading.prepare(table, None, &**session.disk())?;
    let on_roll = registry.summary().voters;
    let (directory, skipped) = file.stream(session, |reader, input| {
        let bar = session.progress("reading voters");
        let progress = |done| advance(&bar, done, on_roll);
        let directory = VoterDirectory::import(BufReader::new(reader), input, registry, registry.tag_keys(), progress);
        bar.finish_and_clear();
        directory.map_err(|error| invalid_file(table, error))
    })?;
    file.save(session)?;
    report_skipped_names(table, &skipped, session);
    let path = table.display();
    let missing = on_roll.saturating_sub(directory.voters());
    if missing > 0 {
        session.print_notice(&say!(
            session.language(),
            "Warning: {path} lacks voters who are on the roll, so offline voter lists will lack them too. Missing: {missing}.",
            path,
            missing
        ));
    }
    if !directory.has_names() {
        session.print_notice(&say!(
            session.language(),
            "Warning: {path} has no names, so clerks will have to type each personal number twice.",
            path
        ));
    }
    Ok(directory)
}

async fn bind(address: SocketAddr) -> Result<(TcpListener, String), Failure> {
    let listener =
        TcpListener::bind(address).await.map_err(|error| invalid_file(address.to_string().as_ref(), error))?;
    let bound = listener.local_addr().map_err(library_error)?.to_string();
    Ok((listener, bound))
}

/// Serves requests until SIGTERM or SIGINT arrives, then finishes the requests in flight.
async fn listen(
    arguments: &RegistryServeArgs,
    server: RegistryServer<LedgerRegistry>,
    registry: &LedgerRegistry,
    mut pin: RegistryPin,
    is_real: bool,
    session: &Session,
) -> CliResult {
    ignore_hangup();
    let stop = stop_requested().map_err(library_error)?;
    let (listener, address) = bind(arguments.listen).await?;
    let (admin_listener, admin) = match arguments.admin {
        Some(address) => Some(bind(address).await?),
        None => None,
    }
    .unzip();
    let summary = registry.summary();
    let devices = if arguments.cards.is_empty() { summary.devices } else { arguments.cards.len() };
    pin.address.clone_from(&address);
    let info = ServiceInfo {
        registry: format!("{address}#{}", pin.tls_key),
        enrolment: pin.to_string(),
        address,
        devices,
        voters: summary.voters,
        admin,
    };
    session.print(NAME, "serving", &info, || info.describe(is_real, session));
    tamga_platform::process::notify_started();
    server.serve_until(listener, admin_listener, stop).await;
    Ok(())
}

impl ServiceInfo {
    fn describe(&self, is_real: bool, session: &Session) -> String {
        let language = session.language();
        let Self { registry, enrolment, voters, devices, .. } = self;
        let mut text = if is_real {
            say!(
                language,
                "Voters: {voters}. Devices: {devices}. Stations use: --registry {registry}",
                voters,
                devices,
                registry
            )
        } else {
            say!(language, "Attesting voters for a rehearsal. Stations use: --registry {registry}", registry)
        };
        text.push('\n');
        text += &say!(language, "The enrolment service uses: --registry {enrolment}", enrolment);
        if let Some(admin) = &self.admin {
            text += &format!("\nhttp://{admin}/readyz\nhttp://{admin}/metrics");
        }
        text
    }
}
