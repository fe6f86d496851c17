//! Reads a pinned election from whichever of its servers answers.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};
use std::thread;
use std::time::Duration;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_verify::source::{
    CheckpointListing, DraftAnswer, DraftQuestion, FetchOutcome, LeafPage, Resource, Source, SourceError,
};

/// How long a server may take to send its checkpoint before the next one is asked as well.
const ASK_NEXT_AFTER: Duration = Duration::from_secs(2);

/// A source that reads one ledger from several servers. It keeps using one server until that server becomes
/// unreachable.
///
/// A server is skipped only if it is unreachable. If a server's data fails verification, the failure is reported,
/// because auditors need to know about it.
pub(crate) struct FallbackSource {
    /// The servers to read from. The list is never empty.
    servers: Vec<Arc<dyn Source>>,
    current: AtomicUsize,
    /// The ledger size that the most recently fetched checkpoint claimed.
    checkpoint_size: AtomicU64,
}

impl FallbackSource {
    pub(crate) fn new(first: Arc<dyn Source>, others: Vec<Arc<dyn Source>>) -> Self {
        let servers = [first].into_iter().chain(others).collect();
        Self { servers, current: AtomicUsize::new(0), checkpoint_size: AtomicU64::new(0) }
    }

    fn current(&self) -> &dyn Source {
        &*self.servers[self.current.load(Ordering::Relaxed)]
    }

    /// Iterates over the servers and their indexes, starting with the server currently in use.
    fn in_order(&self) -> impl Iterator<Item = (usize, &Arc<dyn Source>)> {
        self.servers.iter().enumerate().cycle().skip(self.current.load(Ordering::Relaxed)).take(self.servers.len())
    }

    /// Requests the checkpoint from the servers in turn, and switches to the first one that supplies it. The requests
    /// overlap, so an unresponsive server causes a delay of a few seconds rather than a full timeout.
    fn fetch_checkpoint(&self) -> Result<FetchOutcome, SourceError> {
        let (sender, replies) = mpsc::channel();
        let mut failures = BTreeMap::new();
        let mut accept = |(position, reply): (usize, Result<FetchOutcome, SourceError>)| {
            let Some(size) = claimed_size(&reply) else {
                failures.insert(position, reply);
                return None;
            };
            self.current.store(position, Ordering::Relaxed);
            self.checkpoint_size.store(size, Ordering::Relaxed);
            Some(reply)
        };
        for (position, server) in self.in_order() {
            let server = Arc::clone(server);
            let sender = sender.clone();
            thread::spawn(move || sender.send((position, server.fetch(&Resource::Checkpoint))).is_ok());
            if let Some(reply) = replies.recv_timeout(ASK_NEXT_AFTER).ok().and_then(&mut accept) {
                return reply;
            }
        }
        drop(sender);
        if let Some(reply) = replies.into_iter().find_map(accept) {
            return reply;
        }
        let mut reasons = Vec::new();
        for (position, failure) in failures {
            match failure {
                Err(SourceError::Unreadable { place, what }) => reasons.push(format!("\n{place}: {what}")),
                // This server did answer. The caller explains what is wrong with its reply.
                reply => {
                    self.current.store(position, Ordering::Relaxed);
                    return reply;
                }
            }
        }
        let what = format!("{}{}", NoServerAnswers, reasons.concat());
        Err(SourceError::Unreadable { place: Resource::Checkpoint.to_string(), what })
    }

    /// Sends a request to the current server. If that server is unreachable, tries the others.
    fn request<T>(&self, ask: impl Fn(&dyn Source) -> Result<T, SourceError>) -> Result<T, SourceError> {
        // Fixed before the request, during which another thread may switch servers.
        let others = self.in_order().skip(1);
        let reply = ask(self.current());
        if !is_unreachable(&reply) {
            return reply;
        }
        for (position, server) in others {
            // A server that lags lacks files and decisions that the checkpoint needs, and would look dishonest.
            let size = claimed_size(&server.fetch(&Resource::Checkpoint));
            if size.is_none_or(|size| size < self.checkpoint_size.load(Ordering::Relaxed)) {
                continue;
            }
            let reply = ask(&**server);
            if !is_unreachable(&reply) {
                self.current.store(position, Ordering::Relaxed);
                return reply;
            }
        }
        reply
    }
}

#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("no_server_answers")]
#[error("none of the pinned addresses responds")]
struct NoServerAnswers;

const fn is_unreachable<T>(reply: &Result<T, SourceError>) -> bool {
    matches!(reply, Err(SourceError::Unreadable { .. }))
}

fn claimed_size(reply: &Result<FetchOutcome, SourceError>) -> Option<u64> {
    let Ok(FetchOutcome::Found(note)) = reply else { return None };
    Some(UnverifiedCheckpoint::from_bytes(note).ok()?.claimed().size.get())
}

impl Source for FallbackSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        match resource {
            Resource::Checkpoint => self.fetch_checkpoint(),
            _ => self.request(|server| server.fetch(resource)),
        }
    }

    fn document(&self, digest: &Digest, bytes_max: usize) -> Result<FetchOutcome, SourceError> {
        self.request(|server| server.document(digest, bytes_max))
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        self.request(|server| server.find(record))
    }

    fn published_by(&self, time: &str) -> Result<Option<TreeSize>, SourceError> {
        self.request(|server| server.published_by(time))
    }

    fn archive(&self, from: TreeSize) -> Result<Option<CheckpointListing>, SourceError> {
        self.request(|server| server.archive(from))
    }

    fn leaves_of_kind(&self, kind: Kind, from: u64) -> Result<Option<LeafPage>, SourceError> {
        self.request(|server| server.leaves_of_kind(kind, from))
    }

    /// Asks the current server to preview a draft. Mirrors and copies cannot do that, so the other servers are tried if
    /// it gives no answer.
    fn draft(&self, question: &DraftQuestion<'_>) -> Result<Option<DraftAnswer>, SourceError> {
        let reply = self.current().draft(question);
        if matches!(reply, Ok(Some(_))) {
            return reply;
        }
        let answer = self.in_order().skip(1).find_map(|(_, server)| server.draft(question).ok().flatten());
        answer.map_or(reply, |answer| Ok(Some(answer)))
    }

    fn awaits_first_checkpoint(&self) -> bool {
        self.servers.iter().any(|server| server.awaits_first_checkpoint())
    }

    fn recognise(&self, nodes: &Nodes) {
        self.servers.iter().for_each(|server| server.recognise(nodes));
    }

    fn node(&self) -> Result<Option<u32>, SourceError> {
        self.current().node()
    }

    fn name(&self) -> &str {
        self.current().name()
    }
}
