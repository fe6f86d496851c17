//! `tamga enrolment serve`: receives the stations' requests and heartbeats.

use super::NAME;
use super::args::EnrolmentServeArgs;
use crate::support::admin::{describe_admin_port, keep_printing, open_admin_port, print_warnings};
use crate::support::error::{CliResult, Failure, invalid_file, library_error, usage_error};
use crate::support::follow::{follow_sources, open_sources, verify_any_source};
use crate::support::nodes::{assign_nodes, not_a_node_error, pinned_nodes};
use crate::support::pins::{PinnedServer, resolve_site};
use crate::support::session::Session;
use crate::support::source::{open_each_source, open_source};
use serde_json::json;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tamga_commission::service::{Addresses, CENTRAL_ACCESS_FILE, EnrolmentService, RegistryPin, ServicePlan};
use tamga_platform::clock::SystemClock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::OsEntropy;
use tamga_platform::process::{ignore_hangup, stop_requested};
use tamga_verify::source::Source;
use tamga_verify::verify::VerifiedSource;
use tamga_words::say;
use tokio::net::TcpListener;

/// How often each source of the ledger is checked for new keys.
const POLL_EVERY: Duration = Duration::from_secs(1);

pub(super) fn run(arguments: &EnrolmentServeArgs, session: &Session) -> CliResult {
    let EnrolmentServeArgs { place, folder, listen, .. } = arguments;
    check_address(arguments)?;
    let election = place.pinned.genesis;
    let source = open_source(&place.source, session)?;
    let others = open_sources(&arguments.follow, session)?;
    let opened = verify_any_source(&*source, &others, &election)?;
    let addresses = collect_addresses(arguments, &opened, &*source, &**session.disk())?;
    if addresses.registries.is_empty() {
        session.print_notice(
            session.language().say("Warning: without --registry, enrolled stations cannot identify voters."),
        );
    }
    if addresses.site.is_none() {
        session.print_notice(
            session.language().say("Warning: without --site, printed protocols do not link to the public site."),
        );
    }
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build().map_err(library_error)?;
    let listener = runtime.block_on(TcpListener::bind(listen));
    let listener = listener.map_err(|error| invalid_file(listen.to_string().as_ref(), error))?;
    let bound = listener.local_addr().map_err(library_error)?.to_string();
    let address = arguments.address.clone().unwrap_or_else(|| bound.clone());
    if let Some(previous) = &arguments.succeeds {
        tamga_commission::service::link_services(&**session.disk(), previous, folder).map_err(library_error)?;
    }
    let plan = ServicePlan {
        folder: folder.clone(),
        address: address.clone(),
        addresses,
        disk: Arc::clone(session.disk()),
        clock: Arc::new(SystemClock),
        entropy: Arc::new(OsEntropy),
    };
    let service =
        Arc::new(EnrolmentService::open(plan, EnrolmentService::read_election(&opened)?).map_err(library_error)?);
    print_warnings(&service.take_warnings(), session);
    // Otherwise a spent code would look unused until the ledger has been read.
    session.progress("reading keys").run(|progress| service.update(&opened, 0, progress))?;
    if let Some(registry) = service.find_unknown_registry() {
        return Err(usage_error!(
            "cli.registry_not_signed",
            "--registry {registry}: no valid registry key of this election made the signature. Copy the value that \
             tamga registry serve prints now",
            registry
        ));
    }
    let mut sources = open_each_source(&place.source, session)?;
    sources.extend(others.iter().cloned());
    let followed = Arc::clone(&service);
    follow_sources(sources, election, POLL_EVERY, session, move |opened, from| {
        followed.update(opened, from, |_, _| {})
    });
    runtime.block_on(async {
        ignore_hangup();
        let stop = stop_requested().map_err(library_error)?;
        let (_admin_port, admin) = open_admin_port(arguments.admin, Arc::clone(&service)).await?;
        let mut reported = BTreeSet::new();
        let mut warn = || print_new_warnings(&service, &mut reported, session);
        warn();
        let access = folder.join(CENTRAL_ACCESS_FILE);
        let info = json!({ "address": address, "listen": bound, "access": access, "admin": admin });
        session.print(NAME, "serving", &info, || {
            say!(
                session.language(),
                "The enrolment service is running at {address}. The central commission's access file is {file}",
                address,
                file = access.display()
            ) + &describe_admin_port(admin.as_deref())
        });
        tamga_platform::process::notify_started();
        let served = tokio::select! {
            served = Arc::clone(&service).serve_until(listener, stop) => served,
            never = keep_printing(&mut warn) => match never {},
        };
        warn();
        served.map_err(library_error)
    })
}

/// Prints the warnings about the service's folder, and about each revoked registry instance that is not in `reported`.
fn print_new_warnings(service: &EnrolmentService, reported: &mut BTreeSet<String>, session: &Session) {
    print_warnings(&service.take_warnings(), session);
    for registry in service.revoked_registries() {
        if reported.insert(registry.to_owned()) {
            session.print_notice(&say!(
                session.language(),
                "Warning: the key of the registry at {registry} is revoked. Remove or replace that --registry value.",
                registry
            ));
        }
    }
}

/// Checks that the service address to be printed on the enrolment sheets is one that stations could connect to.
fn check_address(arguments: &EnrolmentServeArgs) -> CliResult {
    let is_usable = arguments.address.as_ref().map_or(!arguments.listen.ip().is_unspecified(), |address| {
        let parts = address.rsplit_once(':').filter(|_| address.is_ascii() && !address.contains(['/', ' ']));
        parts.is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok())
    });
    is_usable.then_some(()).ok_or_else(|| {
        usage_error!("cli.enrolment_address", "say with --address HOST:PORT where stations reach this service")
    })
}

fn collect_addresses(
    arguments: &EnrolmentServeArgs,
    opened: &VerifiedSource<'_>,
    source: &dyn Source,
    disk: &dyn Disk,
) -> Result<Addresses, Failure> {
    let mut nodes = arguments.nodes.nodes.clone();
    if nodes.is_empty() {
        nodes = pinned_nodes(&opened.trust, source.name(), disk);
    }
    if nodes.is_empty() {
        let node = source.node()?.ok_or_else(not_a_node_error)?;
        nodes = assign_nodes(
            &opened.trust,
            &[PinnedServer { node: Some(node), ..PinnedServer::new(source.name().to_owned()) }],
        );
    }
    let parse_registry = |registry: &String| {
        RegistryPin::parse(registry).ok_or_else(|| {
            usage_error!("cli.invalid_signed_registry", "{registry} is not HOST:PORT#KEY#SIGNATURE", registry)
        })
    };
    let site = arguments.site.clone().or_else(|| resolve_site(&arguments.place.source, disk));
    Ok(Addresses { nodes, registries: arguments.registry.iter().map(parse_registry).collect::<Result<_, _>>()?, site })
}
