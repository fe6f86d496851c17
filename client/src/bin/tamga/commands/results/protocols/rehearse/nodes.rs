//! The processes of a rehearsal's nodes. If one stops, the others continue, and it is started again after a pause.

use super::super::publish::workflow_error;
use crate::support::error::{CliResult, Failure};
use crate::support::pins::PinnedServer;
use crate::support::programs::{ProcessState, Program, Readiness, Services, wait_until_running};
use crate::support::session::Session;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tamga_words::{Language, say};
use tamga_workflows::rehearsal::RehearsalFolder;

struct Node {
    organisation: &'static str,
    address: SocketAddr,
    program: Program,
    log: PathBuf,
    stopped_at: Option<Instant>,
}

/// A rehearsal's nodes. Dropping it stops them.
pub(super) struct RehearsalNodes {
    services: Services,
    nodes: Vec<Node>,
    restart_after: Duration,
}

impl RehearsalNodes {
    pub(super) fn new(restart_after: Duration) -> Self {
        Self { services: Services::default(), nodes: Vec::new(), restart_after }
    }

    /// Starts the folder's nodes, and returns their addresses once they listen.
    pub(super) fn start(
        &mut self,
        folder: RehearsalFolder<'_>,
        language: Language,
    ) -> Result<Vec<PinnedServer>, Failure> {
        let mut servers = Vec::new();
        for (&organisation, id) in folder.list_organisations().iter().zip(1..) {
            let address = folder.read_address(organisation).map_err(workflow_error)?;
            let path = folder.path.join(organisation);
            let program = Program::new("tamga-node", "run", language).option("config", path.join("node.toml"));
            let log = path.join("node.log");
            self.services.start(&log, &program, Readiness::Listens(address))?;
            wait_until_running(|| self.services.check(&log))?;
            servers.push(PinnedServer { node: Some(id), ..PinnedServer::new(format!("http://{address}")) });
            self.nodes.push(Node { organisation, address, program, log, stopped_at: None });
        }
        Ok(servers)
    }

    /// Reports each node that has stopped since the last call, and starts those whose pause is over.
    pub(super) fn restart_stopped(&mut self, session: &Session) -> CliResult {
        let language = session.language();
        let is_stopped = |node: &Node| matches!(self.services.check(&node.log), ProcessState::Ended { .. });
        let site = self.nodes.iter().find(|node| !is_stopped(node)).map(|node| format!("http://{}", node.address));
        for node in self.nodes.iter_mut().filter(|node| is_stopped(node)) {
            let organisation = node.organisation;
            if node.stopped_at.is_none() {
                session.print_notice(&say!(
                    language,
                    "The node of {organisation} has stopped, and will be started again in {seconds} s. \
                     Its log is {log}",
                    organisation,
                    seconds = self.restart_after.as_secs(),
                    log = node.log.display()
                ));
                if let Some(site) = &site {
                    session.print_notice(&say!(language, "Meanwhile, the site is at {site}", site));
                }
            }
            if node.stopped_at.get_or_insert_with(Instant::now).elapsed() >= self.restart_after {
                session.print_notice(&say!(language, "Starting the node of {organisation} again.", organisation));
                self.services.start(&node.log, &node.program, Readiness::Listens(node.address))?;
                node.stopped_at = None;
            }
        }
        Ok(())
    }
}

impl Drop for RehearsalNodes {
    fn drop(&mut self) {
        self.services.close();
    }
}
