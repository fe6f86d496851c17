//! Asks the servers of a pinned election for their checkpoints side by side, and verifies each.
//!
//! A server has at most one request in flight, so one that hangs costs one thread however often it is polled. Its late
//! answer counts in the next poll.

use super::server::Server;
use crate::support::concurrent::lock;
use std::collections::BTreeMap;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::trust::Trust;
use tamga_verify::source::{LedgerFiles, Source};
use tamga_verify::verify::{VerifiedSource, VerifyError};

/// How much longer than the fastest server the others may take.
pub(super) const GRACE: Duration = Duration::from_secs(2);

/// A server's verified checkpoint.
pub(super) struct Head {
    pub(super) note: Vec<u8>,
    pub(super) size: u64,
    /// The time of the latest cosignature, in seconds since the Unix epoch.
    pub(super) signed_s: u64,
    trust: Arc<Trust>,
}

impl Head {
    fn new(checkpoint: &VerifiedCheckpoint, trust: Arc<Trust>) -> Self {
        Self {
            note: checkpoint.note().to_string().into_bytes(),
            size: checkpoint.checkpoint().size.get(),
            signed_s: checkpoint.cosignatures().iter().map(|one| one.time_s).max().unwrap_or(0),
            trust,
        }
    }
}

/// The state of the requests for one server's checkpoint.
#[derive(Clone, Default)]
pub(super) struct Reply {
    /// When the request that is still in flight was sent.
    pending_since: Option<Instant>,
    answered_at: Option<Instant>,
    /// The server's latest answer, or `None` if it has not given one yet.
    pub(super) answer: Option<Result<Arc<Head>, Arc<VerifyError>>>,
}

impl Reply {
    pub(super) fn head(&self) -> Option<&Arc<Head>> {
        self.answer.as_ref()?.as_ref().ok()
    }

    pub(super) const fn is_pending(&self) -> bool {
        self.pending_since.is_some()
    }
}

/// The latest reply of each server, by its position.
#[derive(Default)]
pub(super) struct Poller {
    replies: Mutex<BTreeMap<usize, Reply>>,
    answered: Condvar,
}

impl Poller {
    /// Returns a reply for each of `servers`, in their order. Waits for all of them unless one has verified, and then
    /// only for [`GRACE`].
    pub(super) fn poll(self: &Arc<Self>, servers: &[(usize, &Server)], election: ElectionId) -> Vec<Reply> {
        let began = Instant::now();
        let mut replies = lock(&self.replies);
        for (position, server) in servers {
            let reply = replies.entry(*position).or_default();
            if !reply.is_pending() {
                reply.pending_since = Some(began);
                self.ask(*position, Server::clone(server), election, reply.head().cloned());
            }
        }
        loop {
            let own = || servers.iter().filter_map(|(position, _)| replies.get(position));
            let Some(last_asked) = own().filter_map(|reply| reply.pending_since).max() else { break };
            let verified_at = own().filter(|reply| reply.head().is_some()).filter_map(|reply| reply.answered_at);
            let fastest = verified_at.filter_map(|at| at.checked_duration_since(began)).min();
            let left = fastest.map_or(GRACE, |fastest| (fastest + GRACE).saturating_sub(last_asked.elapsed()));
            if left.is_zero() {
                break;
            }
            replies = self.answered.wait_timeout(replies, left).unwrap_or_else(PoisonError::into_inner).0;
        }
        servers.iter().map(|(position, _)| replies.get(position).cloned().unwrap_or_default()).collect()
    }

    fn ask(self: &Arc<Self>, position: usize, server: Server, election: ElectionId, earlier: Option<Arc<Head>>) {
        let poller = Arc::clone(self);
        thread::spawn(move || {
            let answer = Some(read_head(server.source(), &election, earlier).map_err(Arc::new));
            let reply = Reply { pending_since: None, answered_at: Some(Instant::now()), answer };
            lock(&poller.replies).insert(position, reply);
            poller.answered.notify_all();
        });
    }
}

/// Fetches and verifies a checkpoint. That takes one request as long as the keys of the `earlier` one suffice.
fn read_head(source: &dyn Source, election: &ElectionId, earlier: Option<Arc<Head>>) -> Result<Arc<Head>, VerifyError> {
    if let Some(earlier) = earlier {
        let note = LedgerFiles::new(source).checkpoint()?;
        if note == earlier.note {
            return Ok(earlier);
        }
        if let Ok(checkpoint) = earlier.trust.verify_checkpoint(&note) {
            return Ok(Arc::new(Head::new(&checkpoint, Arc::clone(&earlier.trust))));
        }
    }
    let opened = VerifiedSource::open(source, election)?;
    Ok(Arc::new(Head::new(&opened.checkpoint, Arc::new(opened.trust))))
}
