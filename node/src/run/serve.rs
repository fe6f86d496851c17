//! Starts the three listeners, each with its handler, connection limits and stop signal.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinHandle;

use super::prepare::NodeInputs;
use super::{NodeDeps, RunError};
use crate::admin::{Admin, AdminListener};
use crate::api::{self, Site, peer};
use crate::config::{Config, PublicAddress};
use crate::core::Core;
use crate::server::tls::{peer_server, public_server};
use crate::server::{Gate, Handler, HttpServer, Listener, PeerListener, PublicListener, Stop, accept_connections};
use crate::shared::supervisor::Supervisor;

/// How long peer connections may stay open after the node's core has stopped.
const PEER_DRAIN: Duration = Duration::from_millis(500);
/// The maximum number of concurrent requests on one peer connection.
const PEER_STREAMS_MAX: u32 = 1_024;
/// The HTTP/2 flow-control window for peers. It is large because appends of several megabytes are in flight at once.
const PEER_WINDOW_BYTES: u32 = 16 << 20;
/// The memory limit for data received on all public connections together. docs/reference/api.md lists the same number.
const INBOUND_BYTES_MAX: usize = 48 << 20;
/// The maximum number of connections to the admin listener.
const ADMIN_CONNECTIONS_MAX: u32 = 64;

fn header_timeout(config: &Config) -> Duration {
    Duration::from_millis(config.limits.header_timeout_ms)
}

/// Starts a listener as an essential task. Otherwise the listener could die unnoticed, and the node would consider
/// itself healthy while serving no one.
fn spawn(
    supervisor: &Supervisor,
    name: &'static str,
    listener: Box<dyn Listener>,
    handler: Arc<dyn Handler>,
    gate: Gate,
    stop: Stop,
    drain: Duration,
) -> JoinHandle<()> {
    let until = stop.clone();
    supervisor.essential(name, &until, accept_connections(listener, handler, gate, stop, drain))
}

pub(super) fn serve_admin(
    config: &Config,
    supervisor: &Supervisor,
    admin: &Admin,
    listener: Box<dyn Listener>,
    stop: Stop,
) -> JoinHandle<()> {
    let server = HttpServer::new(admin.router(), header_timeout(config), 1);
    let gate = Gate::new(ADMIN_CONNECTIONS_MAX, ADMIN_CONNECTIONS_MAX);
    if admin.measures() {
        let admin = admin.clone();
        let until = stop.clone();
        supervisor.side("metrics", &stop, move || admin.clone().keep_metrics(until.clone()));
    }
    spawn(supervisor, "admin listener", listener, Arc::new(AdminListener { server }), gate, stop, PEER_DRAIN)
}

pub(super) fn serve_peers(
    config: &Config,
    inputs: &NodeInputs,
    core: &Arc<Core>,
    listener: Box<dyn Listener>,
    stop: Stop,
) -> Result<JoinHandle<()>, RunError> {
    let handler = PeerListener {
        server: HttpServer::new(peer::router(core), header_timeout(config), PEER_STREAMS_MAX)
            .with_window(PEER_WINDOW_BYTES),
        tls: peer_server(&inputs.certificates.peer(), &inputs.pins)?,
        pins: inputs.pins.clone(),
        handshake_timeout: header_timeout(config),
        write_stall_max: Duration::from_millis(config.limits.write_stall_ms_max),
    };
    // Half of the connection slots are reserved for authenticated peers.
    let handler = handler.with_handshake_limit(config.limits.peer_connections_max as usize / 2);
    let gate = Gate::new(config.limits.peer_connections_max, config.limits.peer_connections_max);
    Ok(spawn(core.supervisor(), "peers' listener", listener, Arc::new(handler), gate, stop, PEER_DRAIN))
}

pub(super) fn serve_public(
    config: &Config,
    address: Option<PublicAddress>,
    deps: &NodeDeps,
    inputs: &NodeInputs,
    core: &Arc<Core>,
    listener: Box<dyn Listener>,
    stop: Stop,
) -> Result<JoinHandle<()>, RunError> {
    let limits = &config.limits;
    let blocking = Arc::clone(&deps.blocking);
    let clock = Arc::clone(&deps.clock);
    let site = Site::with_address(Arc::clone(core), blocking, clock, limits.clone(), stop.clone(), address);
    let router = api::router(&site);
    let quick = api::quick(&site);
    let server = HttpServer::new(router, header_timeout(config), limits.concurrent_streams_max);
    let server = server.with_shortcut(api::submit::Submit::new(&site)).with_inbound_limit(INBOUND_BYTES_MAX);
    // A quarter of the connections is kept for devices.
    let readers_max = limits.public_connections_max - limits.public_connections_max / 4;
    let server = server.with_reader_limit(readers_max, api::refuse_reader);
    let handler = PublicListener {
        server: server.with_quick(Arc::new(move |request| quick.answer(request))),
        tls: public_server(&inputs.certificates.public(), &inputs.certificates.peer())?,
        plaintext: config.public.plaintext,
        handshake_timeout: header_timeout(config),
        write_stall_max: Duration::from_millis(limits.write_stall_ms_max),
        readers: deps.readers.clone(),
    };
    let gate = Gate::new(limits.public_connections_max, limits.public_connections_per_address_max);
    let drain = Duration::from_millis(limits.drain_ms);
    Ok(spawn(core.supervisor(), "public listener", listener, Arc::new(handler), gate, stop, drain))
}
