//! `tamga-node`: a thin wrapper around the library. It is the only place that gets time, randomness, signals and
//! arguments from the operating system.

// These macros replace the standard ones, which panic if the output is a closed pipe or a full disk.

/// Prints text to standard output without translating it.
macro_rules! print {
    ($($text:tt)*) => { $crate::write_stdout(&std::format!($($text)*)) };
}

/// Prints a line in the selected language. JSON is printed unchanged.
macro_rules! println {
    ($($text:tt)*) => { $crate::write_stdout(&$crate::translate_line(&std::format!($($text)*))) };
}

/// Like `print!`, to standard error.
macro_rules! eprint {
    ($($text:tt)*) => { $crate::write_stderr(&std::format!($($text)*)) };
}

/// Like `println!`, but writes to standard error.
macro_rules! eprintln {
    ($($text:tt)*) => { $crate::write_stderr(&$crate::translate_line(&std::format!($($text)*))) };
}

mod arguments;
mod commands;
mod log_filter;
mod log_queue;

use std::io::{IsTerminal as _, Write as _};
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, OnceLock};

use arguments::{Arguments, Command, ProtectionArguments, VERSION};
use commands::join::JoinArguments;
use commands::protection::{KeyProtection, protect_keys};
use ed25519_dalek::SigningKey;
use indicatif::{ProgressBar, ProgressStyle};
use log_queue::LogQueue;
use metrics_exporter_prometheus::{BuildError, Matcher, PrometheusBuilder, PrometheusHandle};
use tamga_consensus::TcpDialer;
use tamga_keys::PASSPHRASE_VARIABLE;
use tamga_ledger::ids::Digest;
use tamga_ledger::submission::SUBMISSION_BYTES_MAX;
use tamga_node::config::{Config, Log, LogFormat, Settings};
use tamga_node::erase::{EraseError, erase, erase_removed, erase_shares, holds_shares, not_erased};
use tamga_node::keys::{KeyError, Passphrases, PublicNode, Purpose, check_modes, read_key};
use tamga_node::provision::{GeneratedOrganisation, generate_node_for, generate_organisation};
use tamga_node::recovery::{StoppedNode, recover, standing};
use tamga_node::repair::{Outcome, RepairOptions, repair};
use tamga_node::run::{NodeDeps, RunError, run_with_address};
use tamga_node::server::TcpNetwork;
use tamga_node::startable::diagnose;
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk, Open, OsDisk};
use tamga_platform::entropy::OsEntropy;
use tamga_platform::open_files::raise_open_files;
use tamga_platform::process::{ignore_hangup, stop_requested};
use tamga_store::fsck;
use tamga_store::repair::RepairStep;
use tamga_words::Language;
use tracing_subscriber::EnvFilter;

/// Exit code: an operation or a check failed.
const FAILED: u8 = 1;
/// Exit code: the arguments, the configuration or the passphrase must be changed. No supervisor restarts the node.
const MISUSED: u8 = 2;
/// Exit code: the node must be set up again under a new id.
const NEW_ID: u8 = 3;

/// The queue in front of standard error, once a node has started logging.
static LOG: OnceLock<LogQueue> = OnceLock::new();
static LANGUAGE: OnceLock<Language> = OnceLock::new();
/// The first error from writing to standard output, other than a closed pipe.
static STDOUT_ERROR: OnceLock<std::io::Error> = OnceLock::new();

/// Returns the language selected for the program's messages. The default is English.
fn language() -> Language {
    *LANGUAGE.get().unwrap_or(&Language::En)
}

/// Translates formatted English text, line by line, into the selected language.
fn translate(text: &str) -> String {
    if text.starts_with(['{', '[']) {
        return text.to_owned();
    }
    let line = |line: &str| {
        let trimmed = line.trim_start();
        format!("{}{}", &line[..line.len() - trimmed.len()], language().translate_error(trimmed))
    };
    text.split('\n').map(line).collect::<Vec<_>>().join("\n")
}

/// Translates `text` and appends a newline.
fn translate_line(text: &str) -> String {
    let mut line = translate(text);
    line.push('\n');
    line
}

/// Writes to standard output. A failure never interrupts the command, which may be halfway through writing files.
///
/// A broken pipe is ignored, because it only means that the receiving program has stopped reading. Any other error is
/// reported when the command ends.
fn write_stdout(text: &str) {
    if let Err(error) = std::io::stdout().write_all(text.as_bytes())
        && error.kind() != std::io::ErrorKind::BrokenPipe
    {
        let _ = STDOUT_ERROR.set(error);
    }
}

/// Writes to standard error. Errors, such as a full disk, are ignored so that the exit code stays correct.
fn write_stderr(text: &str) {
    let _ = match LOG.get() {
        Some(mut queue) => queue.write_all(text.as_bytes()),
        None => std::io::stderr().write_all(text.as_bytes()),
    };
}

/// Fails if an earlier write to standard output failed, other than with a closed pipe.
fn check_stdout() -> Result<(), Failure> {
    STDOUT_ERROR.get().map_or(Ok(()), |error| Err(failure(FAILED)(error)))
}

/// Parses the command line. Exits if it is invalid or asks for help.
fn arguments() -> Arguments {
    let raw: Vec<std::ffi::OsString> = std::env::args_os().collect();
    let arguments: Arguments =
        tamga_words::arguments::parse(&raw).unwrap_or_else(|error| tamga_words::arguments::end(&error, &raw));
    let _ = LANGUAGE.set(arguments.lang);
    arguments
}

fn main() -> ExitCode {
    let command = arguments().command;
    if let Err(refusal) = commands::outputs::check_output(&command) {
        eprintln!("tamga-node: {refusal}");
        return ExitCode::from(MISUSED);
    }
    let done = match command {
        Command::Init(arguments) if arguments.rehearsal => commands::init::rehearse(&arguments),
        Command::Init(arguments) => commands::init::run(&arguments),
        Command::Join { genesis, config, id, cards, peers, passphrase } => {
            let arguments = JoinArguments { genesis: &genesis, config: &config, id: &id, cards: &cards, peers: &peers };
            commands::join::run(&arguments, &passphrase.source())
        }
        Command::Doctor { config, json, bundle, public_name, log, passphrase } => {
            // Do not prompt at the terminal, because inspecting a node needs no secret.
            let stated = passphrase.passphrase_file.is_some()
                || passphrase.passphrase_fd.is_some()
                || std::env::var_os(PASSPHRASE_VARIABLE).is_some();
            let passphrases = if stated { passphrase.source() } else { Passphrases::nowhere() };
            commands::doctor::run(
                &config,
                json,
                bundle.as_deref(),
                public_name.as_deref(),
                log.as_deref(),
                &passphrases,
            )
        }
        Command::Pages { dir } => commands::pages::write(&dir),
        Command::Run { config, until_input_ends, passphrase } => match &config[..] {
            [only] if until_input_ends && passphrase.passphrase_fd == Some(0) => {
                run_node(only, true, receive_passphrase())
            }
            [only] => run_node(only, until_input_ends, passphrase.source()),
            several => commands::several::run(several, passphrase.passphrase_file.as_deref()),
        },
        Command::Keygen { node, organisation, names, standby, cosigner_name, out, protection } => {
            let cosigner_name =
                cosigner_name.unwrap_or_else(|| cosigner_name_of(&organisation, node, standby.is_some()));
            keygen(node, &cosigner_name, names, standby.as_deref(), &out, &protection)
        }
        Command::Rotate { config, protection } => commands::rotate::run(&config, protection),
        Command::ProtectKeys { dir, passphrase, new_passphrase_file, pin_file } => {
            protect_keys(&dir, &passphrase.source(), new_passphrase_file.as_deref(), pin_file.as_deref())
        }
        Command::ShowKeys { dir, passphrase } => show_keys(&dir, &passphrase.source()),
        Command::Card { dir, out, address, passphrase } => {
            node_card(&dir, &out, address.as_deref(), &passphrase.source())
        }
        Command::KeygenOrganisation { out, protection } => keygen_organisation(&out, &protection),
        Command::Fsck { dir } => check_ledger(&dir),
        Command::Erase { config, shares } => erase_bodies(&config, shares),
        Command::Retention { config, decision, stations, json } => {
            commands::retention::run(&config, &decision, &stations, json)
        }
        Command::Repair { config, dry_run, json, passphrase } => {
            repair_node(&config, dry_run, json, passphrase.source())
        }
        Command::Standing { config, json, passphrase } => show_standing(&config, json, passphrase.source()),
        Command::Recover { config, decision, json, passphrase } => {
            recover_node(&config, &decision, json, passphrase.source())
        }
    };
    let code = match done.and_then(|()| check_stdout()) {
        Ok(()) => ExitCode::SUCCESS,
        Err((code, what)) => {
            eprintln!("tamga-node: {what}");
            ExitCode::from(code)
        }
    };
    LOG.get().inspect(|queue| queue.drain());
    code
}

/// An exit code and its error message.
type Failure = (u8, String);

fn failure(code: u8) -> impl Fn(&dyn std::fmt::Display) -> Failure {
    move |error| (code, error.to_string())
}

/// Reads the passphrase from the first line of an input that stays open.
fn receive_passphrase() -> Passphrases {
    let line = std::io::stdin().lines().next().and_then(Result::ok);
    line.map_or_else(Passphrases::nowhere, |line| Passphrases::fixed(&zeroize::Zeroizing::new(line)))
}

fn load_settings(path: &Path) -> Result<Settings, Failure> {
    Settings::load(&OsDisk, path, log_filter::check).map_err(|error| failure(MISUSED)(&error))
}

fn run_node(path: &Path, until_input_ends: bool, passphrases: Passphrases) -> Result<(), Failure> {
    let Settings { mut config, address, remarks } = load_settings(path)?;
    start_logging(&config.log)?;
    for remark in remarks.into_iter().chain(config.unreachable_address()) {
        tracing::warn!(remedy = remark.todo, "{}", remark.found);
    }
    let open_files = raise_open_files();
    if let Some(remark) = config.short_of_files(open_files) {
        tracing::warn!(remedy = remark.todo, "{}", remark.found);
        config.limits.public_connections_max = config.limits.public_connections_within(open_files);
    }
    config.tuning.announced_software.get_or_insert_with(|| VERSION.to_owned());
    if config.tuning.executable_sha256.is_none() {
        let own = own_sha256().inspect_err(|error| tracing::warn!(%error, "this program cannot read its own file"));
        config.tuning.executable_sha256 = own.ok();
    }
    check_modes(&config.keys_dir).map_err(|error| failure(MISUSED)(&error))?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.map_err(|error| failure(FAILED)(&error))?;
    // Readers get their own threads. On shared ones, a flood of requests would queue ahead of Raft and the ledger.
    let mut readers = tokio::runtime::Builder::new_multi_thread();
    // Verdicts arrive in batches. With tokio's LIFO slot, a connection would run after each answer and write it alone.
    // Without it, the connection writes them all together. This requires `tokio_unstable`.
    #[cfg(tokio_unstable)]
    readers.disable_lifo_slot();
    let readers = readers.thread_name("readers").enable_all().build();
    let readers = readers.map_err(|error| failure(FAILED)(&error))?;
    let ended = runtime.block_on(async {
        let metrics = install_metrics().map_err(|error| failure(FAILED)(&error))?;
        metrics::gauge!("tamga_open_files_max").set(open_files as f64);
        let deps = NodeDeps { readers: Some(readers.handle().clone()), ..deps(passphrases, Some(metrics)) };
        ignore_hangup();
        let signal = stop_requested().map_err(|error| failure(FAILED)(&error))?;
        let shutdown = async {
            tokio::select! {
                () = signal => {}
                () = input_ended(), if until_input_ends => {}
            }
        };
        run_with_address(config, address, deps, shutdown).await.map_err(|error| failure(code_of(&error))(&error))
    });
    // Threads that are still waiting for a disk must not delay the exit.
    readers.shutdown_timeout(std::time::Duration::from_secs(1));
    runtime.shutdown_timeout(std::time::Duration::from_secs(5));
    ended
}

/// Returns the SHA-256 of the running executable. `/proc/self/exe` still points to it after an upgrade has replaced the
/// file.
fn own_sha256() -> std::io::Result<Digest> {
    let link = Path::new("/proc/self/exe");
    let path = if link.exists() { link.to_owned() } else { std::env::current_exe()? };
    let file = OsDisk.open(&path, Open::Read)?;
    // On processors without SHA instructions, ring is about twice as fast as sha2.
    let mut hasher = ring::digest::Context::new(&ring::digest::SHA256);
    let mut chunk = vec![0; 1 << 20];
    let mut at = 0;
    loop {
        let read = file.read_at(&mut chunk, at)?;
        if read == 0 {
            return hasher.finish().as_ref().try_into().map(Digest).map_err(std::io::Error::other);
        }
        hasher.update(&chunk[..read]);
        at += read as u64;
    }
}

const fn code_of(error: &RunError) -> u8 {
    match error {
        RunError::Keys(KeyError::File(error)) if error.is_rejected_secret() => MISUSED,
        error if error.needs_new_id() => NEW_ID,
        _ => FAILED,
    }
}

/// Returns the production implementations of the node's dependencies, such as the real disk, clock and network.
fn deps(passphrases: Passphrases, metrics: Option<PrometheusHandle>) -> NodeDeps {
    NodeDeps {
        disk: Arc::new(OsDisk),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(ThreadPool),
        dialer: Arc::new(TcpDialer),
        network: Arc::new(TcpNetwork),
        passphrases,
        metrics,
        readers: None,
    }
}

fn repair_node(path: &Path, dry_run: bool, json: bool, passphrases: Passphrases) -> Result<(), Failure> {
    let (config, runtime) = offline(path)?;
    let progress = repair_progress(json);
    let bar = progress.clone();
    let shown = Box::new(move |step| show_step(&bar, step));
    let report = runtime.block_on(repair(config, deps(passphrases, None), RepairOptions { dry_run }, shown));
    progress.finish_and_clear();
    let report = report.map_err(|error| failure(FAILED)(&error))?;
    if json {
        println!("{}", serde_json::to_string_pretty(&report).unwrap_or_default());
    } else {
        println!("{}", report.to_string().trim_end());
    }
    let why = || report.error.clone().unwrap_or_else(|| "damage was found".to_owned());
    match report.outcome {
        Outcome::Sound | Outcome::Repaired => Ok(()),
        Outcome::Damaged | Outcome::Failed => Err((FAILED, why())),
        Outcome::NewIdNeeded => Err((NEW_ID, why())),
    }
}

/// Loads a stopped node's configuration, and creates a Tokio runtime for commands that work on its files.
fn offline(path: &Path) -> Result<(Config, tokio::runtime::Runtime), Failure> {
    let config = load_settings(path)?.config;
    check_modes(&config.keys_dir).map_err(|error| failure(MISUSED)(&error))?;
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    Ok((config, runtime.map_err(|error| failure(FAILED)(&error))?))
}

fn show_standing(path: &Path, json: bool, passphrases: Passphrases) -> Result<(), Failure> {
    let (config, runtime) = offline(path)?;
    let found = runtime.block_on(standing(config, deps(passphrases, None))).map_err(|error| failure(FAILED)(&error))?;
    if json {
        println!("{}", serde_json::to_string_pretty(&found).unwrap_or_default());
        return Ok(());
    }
    let StoppedNode { node, cluster_epoch, size, published_size, published_roots: [sha256, blake3], .. } = &found;
    println!("node {node}, cluster epoch {cluster_epoch}");
    println!("  entries     {size}");
    println!("  published   {published_size}\n    SHA-256   {sha256}\n    BLAKE3    {blake3}");
    for one in &found.cosigned {
        println!("  cosigned    {} by {}", one.size, one.key);
    }
    println!("  outbox      {} records", found.outbox_records);
    let members: Vec<String> = found.members.iter().map(u32::to_string).collect();
    println!("  members     {}", members.join(", "));
    if found.unfinished {
        println!("  a recovery was interrupted: run `tamga-node recover` with the same decision again");
    }
    Ok(())
}

fn recover_node(path: &Path, decision: &Path, json: bool, passphrases: Passphrases) -> Result<(), Failure> {
    let (config, runtime) = offline(path)?;
    let decision = OsDisk
        .read(decision, SUBMISSION_BYTES_MAX as u64)
        .map_err(|error| (MISUSED, format!("cannot read {}: {error}", decision.display())))?;
    let done = runtime.block_on(recover(config, deps(passphrases, None), decision));
    let done = done.map_err(|error| failure(FAILED)(&error))?;
    if json {
        println!("{}", serde_json::to_string_pretty(&done).unwrap_or_default());
        return Ok(());
    }
    println!("node {} is in cluster epoch {}, at size {}", done.node, done.cluster_epoch, done.size);
    println!(
        "  entries discarded beyond that size: {}; records resubmitted: {}; records that cannot be resubmitted: {}",
        done.entries_given_up, done.resubmitted, done.not_resubmitted
    );
    for one in &done.silenced {
        println!(
            "  key {} has cosigned size {}: it will never sign again; give this node a new key (tamga record draft \
             governance rotate)",
            one.key, one.size
        );
    }
    println!("  the previous ledger and Raft log are in {}", done.kept_in.display());
    Ok(())
}

/// Returns a progress bar, which is hidden for JSON output or without a terminal.
fn repair_progress(json: bool) -> ProgressBar {
    if json || !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::new(0);
    if let Ok(style) = ProgressStyle::with_template("{elapsed} {msg} {wide_bar} {human_pos}/{human_len}") {
        bar.set_style(style);
    }
    bar
}

fn show_step(bar: &ProgressBar, step: RepairStep) {
    let (what, done, all) = match step {
        RepairStep::Checking => ("checking every byte", 0, 0),
        RepairStep::Segment(done, all) => ("segments", u64::from(done), u64::from(all)),
        RepairStep::Fetched(leaves) => ("entries from peers", leaves, leaves),
        RepairStep::Trees(leaves) => ("computing both trees", leaves, leaves),
        RepairStep::CheckingAgain => ("checking every byte once more", 0, 0),
    };
    bar.set_message(what);
    bar.set_length(all);
    bar.set_position(done);
    bar.tick();
}

fn install_metrics() -> Result<PrometheusHandle, BuildError> {
    let seconds = [0.000_5, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0];
    let counts = [1.0, 4.0, 16.0, 64.0, 256.0, 1_024.0, 4_096.0, 16_384.0];
    PrometheusBuilder::new()
        .set_buckets_for_metric(Matcher::Suffix("_seconds".to_owned()), &seconds)?
        .set_buckets(&counts)?
        .install_recorder()
}

/// Waits until standard input is closed.
async fn input_ended() {
    let (ended, input_closed) = tokio::sync::oneshot::channel::<()>();
    // Use a plain thread, which may stay blocked in its read. A runtime would wait for it at shutdown.
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
        drop(ended);
    });
    let _ = input_closed.await;
}

fn start_logging(log: &Log) -> Result<(), Failure> {
    let filter = match std::env::var("TAMGA_LOG") {
        Ok(filter) => {
            EnvFilter::try_new(&filter).map_err(|error| (MISUSED, format!("log filter {filter:?}: {error}")))?;
            log_filter::build(&filter)
        }
        Err(_) => log_filter::build(&log.filter),
    };
    let queue = LogQueue::start(std::io::stderr()).map_err(|error| failure(FAILED)(&error))?;
    let queue = LOG.get_or_init(|| queue);
    // By default, an internal error is printed directly to standard error, which can block or panic.
    let builder = tracing_subscriber::fmt().log_internal_errors(false);
    let builder = builder.with_env_filter(filter).with_writer(move || queue);
    let started = match log.format {
        LogFormat::Text => builder.with_ansi(false).try_init(),
        LogFormat::Json => builder.json().flatten_event(true).try_init(),
    };
    started.map_err(|error| (FAILED, error.to_string()))
}

fn keygen(
    node: u32,
    cosigner: &str,
    names: Vec<String>,
    standby: Option<&Path>,
    out: &Path,
    protection: &ProtectionArguments,
) -> Result<(), Failure> {
    use Purpose::{Batch, Cosigner, Log, Promise};
    let passphrases = protection.passphrase.source();
    let standby = standby.map(|folder| standby_key(folder, &passphrases)).transpose()?;
    let protected = KeyProtection::from_arguments(protection, &[Cosigner, Log, Promise, Batch], &passphrases)?;
    make_node_keys(node, cosigner, names, standby, out, &protected)?;
    println!("keys of node {node} are in {}; hand public.json to the other organisations", out.display());
    Ok(())
}

/// Returns the cosigner name for a node or for an organisation's standby key. It follows the naming convention that is
/// used when founding an election.
fn cosigner_name_of(organisation: &str, node: u32, standby: bool) -> String {
    if standby { format!("{organisation}-standby") } else { format!("{organisation}/node-{node}") }
}

/// Loads an organisation's standby key, for a node that cosigns with it.
fn standby_key(folder: &Path, passphrases: &Passphrases) -> Result<SigningKey, Failure> {
    let key = read_key(&OsDisk, folder, Purpose::Standby, passphrases);
    let tamga_keys::Key::Memory(key) = key.map_err(|error| failure(MISUSED)(&error))? else {
        let what = "a standby key in a device cannot be copied: point cosigner.key at the device, and create \
                    public.json with show-keys";
        return Err((MISUSED, what.to_owned()));
    };
    Ok(*key)
}

/// Writes a node's key folder. If `standby` is given, it is used instead of a new cosigner key.
fn make_node_keys(
    node: u32,
    cosigner: &str,
    mut names: Vec<String>,
    standby: Option<SigningKey>,
    out: &Path,
    protected: &KeyProtection,
) -> Result<(), Failure> {
    use Purpose::{Batch, Cosigner, Log, Promise};
    for local in ["localhost", "127.0.0.1", "::1"] {
        if !names.iter().any(|name| name == local) {
            names.push(local.to_owned());
        }
    }
    let generated = generate_node_for(&OsEntropy, node, cosigner, &names);
    let mut generated = generated.map_err(|error| failure(MISUSED)(&error))?;
    if let Some(key) = standby {
        generated.identity.secrets.cosigner = key;
        generated.public = generated.identity.public(node, cosigner);
    }
    let public = &mut generated.public;
    let keys = [
        (Cosigner, &mut public.cosigner_key),
        (Log, &mut public.log_key),
        (Promise, &mut public.promise_key),
        (Batch, &mut public.batch_key),
    ];
    for (purpose, key) in keys {
        *key = protected.device(purpose).unwrap_or(*key);
    }
    generated.write_protected(&OsDisk, out, protected.as_protection()).map_err(|error| failure(FAILED)(&error))?;
    protected.store_pin(out)
}

fn show_keys(folder: &Path, passphrases: &Passphrases) -> Result<(), Failure> {
    let shown = PublicNode::of_folder(&OsDisk, folder, passphrases).map_err(|error| failure(FAILED)(&error))?;
    // Serialising plain strings and numbers cannot fail.
    println!("{}", serde_json::to_string_pretty(&shown).unwrap_or_default());
    Ok(())
}

fn node_card(folder: &Path, out: &Path, address: Option<&str>, passphrases: &Passphrases) -> Result<(), Failure> {
    let card =
        PublicNode::card_of_folder(&OsDisk, folder, passphrases, address).map_err(|error| failure(FAILED)(&error))?;
    let text = serde_json::to_string_pretty(&card).unwrap_or_default() + "\n";
    OsDisk.replace(out, text.as_bytes()).map_err(|error| failure(FAILED)(&error))?;
    print!("{}", card.text());
    println!("written to {}: for this organisation's own card (tamga ceremony card)", out.display());
    Ok(())
}

fn keygen_organisation(out: &Path, protection: &ProtectionArguments) -> Result<(), Failure> {
    let purposes = [Purpose::Record, Purpose::Standby];
    let protected = KeyProtection::from_arguments(protection, &purposes, &protection.passphrase.source())?;
    let organisation = make_organisation_keys(out, &protected)?;
    let public = [
        ("record_key", Purpose::Record, &organisation.record),
        ("standby_cosigner_key", Purpose::Standby, &organisation.standby),
    ];
    for (name, purpose, key) in public {
        println!("{name} {}", protected.device(purpose).unwrap_or_else(|| tamga_ledger::sign::public_key(key)));
    }
    Ok(())
}

/// Writes an organisation's folder of keys.
fn make_organisation_keys(out: &Path, protected: &KeyProtection) -> Result<GeneratedOrganisation, Failure> {
    let title = tamga_ledger::kinds::Title { ky: String::new(), ru: String::new(), en: String::new() };
    let organisation = generate_organisation(&OsEntropy, "organisation", title);
    let written = organisation.write_protected(&OsDisk, out, protected.as_protection());
    written.map_err(|error| failure(FAILED)(&error))?;
    protected.store_pin(out)?;
    Ok(organisation)
}

fn erase_bodies(path: &Path, shares: bool) -> Result<(), Failure> {
    let config = Config::load(&OsDisk, path).map_err(|error| failure(MISUSED)(&error))?;
    let erase_class = if shares { erase_shares } else { erase };
    let now_ms = SystemClock.now_ms();
    let mut erased = erase_class(Arc::new(OsDisk), &config.data_dir, now_ms);
    let lacks_seal = matches!(erased, Err(EraseError::NotArchived));
    if lacks_seal {
        let runtime = tokio::runtime::Runtime::new().map_err(|error| failure(FAILED)(&error))?;
        let diagnosis = runtime.block_on(diagnose(&config, &deps(Passphrases::nowhere(), None)));
        erased = erase_removed(Arc::new(OsDisk), &config.data_dir, &diagnosis, now_ms);
    }
    let bytes = erased.map_err(|error| failure(FAILED)(&error))?;
    println!("erased {bytes} bytes of confidential bodies; entries, trees and checkpoints are unchanged");
    if holds_shares(&OsDisk, &config.data_dir) {
        println!("NOT erased: the encrypted shares of hidden cells; erase them with --shares");
    }
    let mut kept = not_erased(&OsDisk, &config.data_dir);
    if lacks_seal {
        kept.extend(["raft", "outbox"].map(|folder| config.data_dir.join(folder)));
    } else {
        println!("the node removes them from its Raft log and outbox when it next runs");
    }
    for path in kept {
        println!("NOT erased, may contain some of them: {}; delete it once no court needs it", path.display());
    }
    Ok(())
}

fn check_ledger(folder: &Path) -> Result<(), Failure> {
    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let report = fsck(&disk, folder).map_err(|error| failure(FAILED)(&error))?;
    let roots = report.head.roots;
    println!("entries {}\nsha256 {}\nblake3 {}", report.head.size, roots.sha256, roots.blake3);
    if report.torn_bytes > 0 {
        println!(
            "{} bytes of an unfinished append: not an error; they will be truncated at the next start",
            report.torn_bytes
        );
    }
    for fault in &report.faults {
        println!("FAULT {fault}");
    }
    match report.faults_total {
        0 => Ok(()),
        faults => {
            let what =
                format!("errors: {faults}; `tamga-node repair --config FILE` can repair this ledger from its peers");
            Err((FAILED, what))
        }
    }
}
