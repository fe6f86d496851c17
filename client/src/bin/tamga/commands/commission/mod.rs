//! `tamga commission`: the commission's console (docs/guides/commission.md).

pub(super) mod args;

use crate::support::admin::{describe_admin_port, keep_printing, open_admin_port, print_warnings};
use crate::support::audit_cache::load_cache_key;
use crate::support::error::{CliResult, Failure, describe_failure, invalid_file, library_error, usage_error};
use crate::support::files::read_file;
use crate::support::keys::{ElectionMode, read_record_key};
use crate::support::nodes::connect;
use crate::support::pins::Pins;
use crate::support::sender::find_nodes;
use crate::support::session::Session;
use crate::support::source::{CombinedSource, open_source_without_waiting};
use args::CommissionArgs;
use serde::Serialize;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use tamga_commission::console::{ConnectToNodes, Console, ConsolePlan, FindLedger};
use tamga_commission::service::{ACCESS_BYTES_MAX, ServiceClient};
use tamga_device::DeviceOptions;
use tamga_ledger::ids::ElectionId;
use tamga_office::live_pages::{bind_pages, describe_private_address};
use tamga_platform::blocking::ThreadPool;
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::process::{open_browser, stop_requested};
use tamga_words::{Language, Message};
use tokio::time::{sleep, timeout};

/// How long the address is held back for the first audit. Forms cannot be submitted until that audit has finished.
const FIRST_AUDIT_WITHIN: Duration = Duration::from_secs(5);
const LIST_NODES_EVERY: Duration = Duration::from_secs(2);

#[derive(Serialize)]
struct ConsoleInfo {
    /// The URL for the browser on this machine. It must be kept secret.
    address: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    admin: Option<String>,
}

pub(crate) fn run(arguments: &CommissionArgs, session: &Session) -> CliResult {
    let election = arguments.place.pinned.genesis;
    let mode = ElectionMode::from_pins(&election, &**session.disk());
    let source: Arc<CombinedSource> = open_source_without_waiting(&arguments.place.source, session)?.into();
    let plan = ConsolePlan {
        cache_key: load_cache_key(&**session.disk()).ok().flatten(),
        election,
        source: Box::new(Arc::clone(&source)),
        connect: node_connector(arguments, Arc::clone(&source)),
        service: arguments.enrolment.as_deref().map(|path| read_access(path, &election, session.disk())).transpose()?,
        keys: arguments
            .keys
            .iter()
            .map(|path| read_record_key(&**session.disk(), path, mode))
            .collect::<Result<_, _>>()?,
        folder: arguments.folder.clone(),
        disk: Arc::clone(session.disk()),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
        blocking: Arc::new(ThreadPool),
    };
    let console = Console::open(plan).map_err(|error| invalid_file(&arguments.folder, error))?;
    console.watch_nodes(source.list_servers());
    console.watch_predecessors(pin_finder(session.clone()));
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(library_error)?;
    runtime.spawn(keep_listing_nodes(Arc::clone(&console), source));
    let served = runtime.block_on(serve(&console, arguments, session));
    // An audit may still be running, and it holds nothing that has to be saved.
    runtime.shutdown_background();
    served
}

async fn serve(console: &Arc<Console>, arguments: &CommissionArgs, session: &Session) -> CliResult {
    let server = bind_pages(arguments.port, console.pages(), session).await?;
    let stop = stop_requested().map_err(library_error)?;
    let (_admin_port, admin) = open_admin_port(arguments.admin, Arc::clone(console)).await?;
    let warn = || print_warnings(&console.take_warnings(), session);
    warn();
    let mut running = std::pin::pin!(console.run());
    tokio::select! {
        never = &mut running => match never {},
        _ = timeout(FIRST_AUDIT_WITHIN, wait_for_first_audit(console)) => {}
    }
    let info = ConsoleInfo { address: server.handle().address(), admin };
    let address = &info.address;
    session.print("commission", "serving", &info, || {
        describe_private_address(address, session) + &describe_admin_port(info.admin.as_deref())
    });
    if !arguments.no_browser {
        // The address has been printed, so a missing browser is not an error.
        let _ = open_browser(address);
    }
    tokio::select! {
        served = server.serve() => served.map_err(library_error),
        never = running => match never {},
        never = keep_printing(warn) => match never {},
        () = stop => Ok(()),
    }
}

async fn wait_for_first_audit(console: &Console) {
    while console.is_starting() {
        sleep(Duration::from_millis(20)).await;
    }
}

/// Shows added nodes on the overview, and takes removed ones off it.
async fn keep_listing_nodes(console: Arc<Console>, source: Arc<CombinedSource>) {
    loop {
        sleep(LIST_NODES_EVERY).await;
        console.watch_nodes(source.list_servers());
    }
}

/// Looks for a replaced ledger among the pinned ones.
fn pin_finder(session: Session) -> FindLedger {
    Box::new(move |predecessor| {
        let pins = Pins::read(&**session.disk()).ok()?;
        let (name, pin) = pins.0.iter().find(|(_, pin)| predecessor.is(&pin.genesis) && pin.source.is_some())?;
        Some((pin.genesis, open_source_without_waiting(name, &session).ok()? as _))
    })
}

fn node_connector(arguments: &CommissionArgs, source: Arc<CombinedSource>) -> ConnectToNodes {
    let named = arguments.nodes.nodes.clone();
    Box::new(move |trust| {
        let nodes = tokio::task::block_in_place(|| find_nodes(trust, &named, &*source));
        let client = nodes.and_then(|nodes| connect(trust.clone(), &nodes, DeviceOptions::default()));
        client.map_err(|failure| Message::Text(describe_failure(&failure, Language::En)))
    })
}

fn read_access(path: &Path, election: &ElectionId, disk: &Arc<dyn Disk>) -> Result<ServiceClient, Failure> {
    let client = ServiceClient::from_access_file(&read_file(disk, path, ACCESS_BYTES_MAX)?);
    let client = client.map_err(|error| invalid_file(path, error))?;
    if client.election() != election {
        let path = path.display();
        return Err(usage_error!("cli.access_of_other_election", "{path} gives access to another election", path));
    }
    Ok(client)
}
