//! Opens the source of a ledger: a node, a mirror, a folder, or all addresses of a pinned election.
//!
//! Whoever opens a source owns it, and its connections close when it is dropped. Its notices go to the owner's output.
//!
//! | module | purpose |
//! |---|---|
//! | `combined` | [`CombinedSource`], which reads from the server with the largest checkpoint |
//! | `poll` | fetches and verifies all servers' checkpoints side by side |
//! | `server`, `servers` | one address, and the changing list of them |
//! | `membership` | learns the addresses of added nodes, and drops those of removed ones |
//! | `pasted` | finds the ledger behind a page's address |
//! | `log` | the notices and advice about sources |

mod combined;
mod log;
mod membership;
mod pasted;
mod poll;
mod server;
mod servers;

use super::pins::{PinnedServer, find_pin, resolve_addresses};
use super::session::Session;
pub use combined::CombinedSource;
use membership::Changes;
pub(super) use membership::is_local;
pub(crate) use pasted::find_ledger_address;
use server::Server;
use servers::Servers;
use std::sync::Arc;
use std::time::Duration;
use tamga_platform::disk::{Disk, OsDisk};
use tamga_verify::source::{Source, SourceError};
use tamga_verify::verify::{Scratch, VerifiedSource};

/// Returns the scratch space where audits spill large data, in the system's temporary folder (`TMPDIR`).
pub fn scratch_space(disk: &Arc<dyn Disk>) -> Scratch {
    Scratch::new(Arc::clone(disk), &std::env::temp_dir())
}

/// Opens a source, given a node's address, a folder or the name of a pinned election. If a node has not published a
/// checkpoint yet, waits for its first one.
pub fn open_source(place: &str, session: &Session) -> Result<Box<dyn Source>, SourceError> {
    Ok(Box::new(CombinedSource::new(open_servers(place, session.disk())?, session.first_checkpoint_wait, session)))
}

/// Opens a source without waiting for a first checkpoint, for commands that retry on their own.
pub fn open_source_without_waiting(place: &str, session: &Session) -> Result<Box<CombinedSource>, SourceError> {
    Ok(Box::new(CombinedSource::new(open_servers(place, session.disk())?, Duration::ZERO, session)))
}

/// Opens a separate source for each address of a pinned election, for services that follow every address. One more
/// source follows the pin as a whole, and so outlives the nodes that it has now.
pub fn open_each_source(place: &str, session: &Session) -> Result<Vec<Arc<dyn Source>>, SourceError> {
    let mut places = resolve_addresses(place, &**session.disk()).map_err(SourceError::Missing)?;
    places.extend(find_pin(place, &**session.disk()).map(|_| place.to_owned()));
    let open = |place: &String| Ok(Arc::<CombinedSource>::from(open_source_without_waiting(place, session)?) as _);
    places.iter().map(open).collect()
}

fn open_servers(place: &str, disk: &Arc<dyn Disk>) -> Result<Servers, SourceError> {
    match find_pin(place, &**disk).filter(|pin| !pin.all_servers().is_empty()) {
        Some(pin) => Servers::open(pin.all_servers(), Some((place.to_owned(), pin.genesis)), disk),
        None => {
            let places = resolve_addresses(place, &**disk).map_err(SourceError::Missing)?;
            Servers::open(places.into_iter().map(PinnedServer::new).collect(), None, disk)
        }
    }
}

/// Returns whether the ledger was read from a node which says that it has been removed. Such a node may never have
/// received the checkpoint that proves it.
pub(super) fn is_removed_node(opened: &VerifiedSource<'_>) -> bool {
    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    !Changes::new(opened.trust.registry()).is_empty()
        && Server::open(opened.files.source().name(), &disk)
            .and_then(|server| server.list_nodes())
            .is_ok_and(|listing| listing.removed)
}
