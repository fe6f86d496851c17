//! `tamga protocols rehearse`: runs a ledger of protocols on four nodes on this machine. A second start resumes it.

mod nodes;

use super::define::name_folder;
use super::publish::{format_report, import_table, open_session, read_table, show_progress, workflow_error};
use super::publish_args::ProtocolsRehearseArgs;
use crate::support::definition::{MAIN_FILE, read_plan};
use crate::support::error::{CliResult, Failure, library_error, usage_error, write_error};
use crate::support::pins::{Pin, PinnedServer, PinnedTitle, Pins, check_pin_name};
use crate::support::programs::Program;
use crate::support::session::Session;
use crate::support::source::open_source;
use crate::support::terminal::with_progress_lines;
use nodes::RehearsalNodes;
use serde::Serialize;
use std::time::{Duration, Instant};
use tamga_author::election::ElectionPlan;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Basis, Title};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::process::stop_requested;
use tamga_verify::report::is_single_office;
use tamga_verify::source::Source;
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};
use tamga_workflows::filing::lock_folder;
use tamga_workflows::import::{Completeness, ImportReport, ImportRequest};
use tamga_workflows::rehearsal::{ORGANISATIONS, RehearsalFolder, check_plan, submit_definition};
use tamga_workflows::table::{Mapping, TableInput};
use tokio::runtime::Runtime;

const CHECK_NODES_EVERY: Duration = Duration::from_secs(1);
const STATEMENTS_WITHIN: Duration = Duration::from_secs(60);

#[derive(Serialize)]
struct RehearsalInfo {
    name: String,
    genesis: ElectionId,
    /// The site's address.
    address: String,
    /// The commission's record key.
    key: String,
    #[serde(flatten)]
    table: Option<ImportReport>,
}

pub(super) fn run(arguments: &ProtocolsRehearseArgs, session: &Session) -> CliResult {
    let session = &with_progress_lines(session);
    let plan = read_plan("protocols", &arguments.definition.join(MAIN_FILE), session)?;
    check_plan(&plan).map_err(workflow_error)?;
    let _lock = lock_folder(&**session.disk(), &arguments.definition).map_err(workflow_error)?;
    let folder = RehearsalFolder { disk: &**session.disk(), path: &arguments.definition.join("rehearsal") };
    let runtime = Runtime::new().map_err(library_error)?;
    let mut nodes = RehearsalNodes::new(Duration::from_secs(arguments.restart_after));
    let info = start(arguments, plan, folder, &mut nodes, &runtime, session)?;
    runtime.block_on(serve(&info, &mut nodes, session))
}

fn start(
    arguments: &ProtocolsRehearseArgs,
    plan: ElectionPlan,
    folder: RehearsalFolder<'_>,
    nodes: &mut RehearsalNodes,
    runtime: &Runtime,
    session: &Session,
) -> Result<RehearsalInfo, Failure> {
    let language = session.language();
    let name = choose_name(arguments, &**session.disk())?;
    let mapping = Mapping::from_folder(&**session.disk(), &arguments.definition).map_err(library_error)?;
    let table = arguments
        .table
        .as_ref()
        .map(|path| read_table(path, &arguments.reading, mapping.clone(), session.disk()))
        .transpose()?;
    session.print_early(language.say("Starting the nodes on this machine."));
    create_nodes(folder, arguments.port, language)?;
    let genesis = *folder.found_election(&plan, &OsEntropy).map_err(workflow_error)?.election_id();
    let servers = nodes.start(folder, language)?;
    let address = servers.first().map(|server| server.address.clone()).unwrap_or_default();
    let node_count = servers.len();
    pin_rehearsal(&name, genesis, &plan, servers, &**session.disk())?;

    let source = open_source(&address, session)?;
    let opened = wait_for_statements(&*source, &genesis, node_count)?;
    let key = folder.read_key(ORGANISATIONS[0]).map_err(workflow_error)?;
    let mut filing = open_session(&opened, &[], runtime, session)?;
    show_progress(&session.progress("submitting"), |progress| {
        if !filing.state().is_defined() {
            filing.save_mapping(&mapping)?;
        }
        submit_definition(&mut filing, &plan, key.signer(), progress)
    })?;
    drop(plan);
    let accepted_rows = arguments.waiting.accept_rows.clone();
    let request = table.map(|table| ImportRequest {
        confirms_zeros: arguments.waiting.confirm_zeros,
        completeness: Completeness::WholeRehearsal,
        added: arguments.waiting.add_stations.clone(),
        ..ImportRequest::new(TableInput { accepted_rows, ..table }, Basis::Hand)
    });
    if request.is_some() {
        session.print_early(language.say("Checking and publishing the table."));
    }
    let table = request.map(|request| import_table(&mut filing, &request, key.signer(), session)).transpose()?;
    let key = folder.path.join(ORGANISATIONS[0]).join("organisation/record.key").display().to_string();
    Ok(RehearsalInfo { name, genesis, address, key, table })
}

/// Waits until each new node has stated which program it runs. A statement that came later would add an entry after the
/// size that the rehearsal reports, and move the entries that the guides show.
fn wait_for_statements<'a>(
    source: &'a dyn Source,
    genesis: &ElectionId,
    node_count: usize,
) -> Result<VerifiedSource<'a>, Failure> {
    let started = Instant::now();
    loop {
        let opened = VerifiedSource::open(source, genesis)?;
        if opened.size().get() > node_count as u64 || started.elapsed() > STATEMENTS_WITHIN {
            return Ok(opened);
        }
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Returns the name to pin. It may only replace that of another rehearsal on this machine.
fn choose_name(arguments: &ProtocolsRehearseArgs, disk: &dyn Disk) -> Result<String, Failure> {
    let name = arguments.name.clone().unwrap_or_else(|| name_folder(&arguments.definition).replace(' ', "-"));
    check_pin_name(&name)?;
    let is_local = |pin: &Pin| pin.source.as_ref().is_some_and(|source| source.starts_with("http://127.0.0.1:"));
    if Pins::read(disk)?.get(&name).is_some_and(|pin| pin.rehearsal != Some(true) || !is_local(pin)) {
        return Err(usage_error!(
            "cli.rehearsal_name_taken",
            "{name} is pinned to another election: choose a name with --name",
            name
        ));
    }
    Ok(name)
}

/// Creates the nodes' folders and keys, unless they exist. The folder gets its name only once it is complete.
fn create_nodes(folder: RehearsalFolder<'_>, port: u16, language: Language) -> CliResult {
    if folder.path.exists() {
        return Ok(());
    }
    let staged = folder.path.with_extension("unfinished");
    if staged.exists() {
        std::fs::remove_dir_all(&staged).map_err(|error| write_error(&staged, error))?;
    }
    let init = Program::new("tamga-node", "init --rehearsal --fourth", language).option("site-port", port.to_string());
    init.argument("--").argument(&staged).run()?;
    folder.disk.rename(&staged, folder.path).map_err(|error| write_error(folder.path, error))
}

fn pin_rehearsal(
    name: &str,
    genesis: ElectionId,
    plan: &ElectionPlan,
    servers: Vec<PinnedServer>,
    disk: &dyn Disk,
) -> CliResult {
    let Title { ky, ru, en } = plan.file().title.clone();
    let pin = Pin {
        genesis,
        source: servers.first().map(|server| server.address.clone()),
        title: Some(PinnedTitle { ky, ru, en }),
        rehearsal: Some(true),
        single_office: is_single_office(plan.definition()),
        servers,
    };
    let mut pins = Pins::read(disk)?;
    pins.0.insert(name.to_owned(), pin);
    pins.write(disk).map(drop)
}

/// Prints the result, and keeps the nodes running until the user stops the rehearsal.
async fn serve(info: &RehearsalInfo, nodes: &mut RehearsalNodes, session: &Session) -> CliResult {
    let language = session.language();
    let mut stop = std::pin::pin!(stop_requested().map_err(library_error)?);
    let RehearsalInfo { name, address, key, table, .. } = info;
    session.print("protocols", "serving", info, || {
        let report = table.as_ref().map(|report| format_report(report, language) + "\n").unwrap_or_default();
        let next =
            say!(language, "The site is at {address} until you press Ctrl+C. In another window, you can run:", address);
        format!(
            "{report}{next}\n  tamga status {name}\n  tamga audit {name}\n  tamga results {name}\n  \
             tamga protocols publish {name} FILE --count hand --key {key}"
        )
    });
    while tokio::time::timeout(CHECK_NODES_EVERY, &mut stop).await.is_err() {
        nodes.restart_stopped(session)?;
    }
    Ok(())
}
