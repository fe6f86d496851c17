//! Reads a ledger from whichever of its servers has the largest verified checkpoint.

use super::poll::{Head, Poller, Reply};
use super::server::Server;
use super::servers::Servers;
use crate::support::error::describe_verify_error;
use crate::support::session::Session;
use crate::support::source_log::Problem;
use std::cmp::Reverse;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_verify::source::{
    CheckpointListing, DraftAnswer, DraftQuestion, FetchOutcome, LeafPage, Resource, Source, SourceError,
};
use tamga_verify::verify::VerifyError;
use tamga_words::say;

const FIRST_CHECKPOINT_POLL: Duration = Duration::from_millis(500);
/// How long a checkpoint may take to reach every node. A server that lacks a younger one does not lag.
const SPREAD_S: u64 = 5;

/// A source that reads one ledger from one or more servers.
///
/// Each request for the checkpoint chooses the server with the largest one that verifies, and names the others if they
/// are not current. The other files come from that server, unless it becomes unreachable. If they fail verification,
/// the failure is reported, because auditors need to know about it.
pub struct CombinedSource {
    servers: Servers,
    poller: Arc<Poller>,
    /// The position of the server that is read from.
    current: AtomicUsize,
    /// The size of the checkpoint that was chosen last.
    checkpoint_size: AtomicU64,
    /// How long to wait for a new node's first checkpoint.
    patience: Duration,
    session: Session,
}

impl CombinedSource {
    pub(super) fn new(servers: Servers, patience: Duration, session: &Session) -> Self {
        let source = Self {
            servers,
            poller: Arc::default(),
            current: AtomicUsize::new(0),
            checkpoint_size: AtomicU64::new(0),
            patience,
            session: session.clone(),
        };
        session.note_source(source.name());
        source
    }

    /// Returns each server that is in use now.
    pub fn list_servers(&self) -> Vec<Arc<dyn Source>> {
        self.servers.list(0).into_iter().map(|(_, server)| server.clone().into_source()).collect()
    }

    /// Asks a pinned election's servers which nodes have been added and removed. Reading the ledger does that too, so
    /// this is only for programs that read from [`list_servers`](Self::list_servers).
    pub fn refresh_servers(&self) {
        self.servers.refresh();
    }

    fn current(&self) -> Result<&dyn Source, SourceError> {
        let server = self.servers.get(self.current.load(Ordering::Relaxed));
        server.map(Server::source).ok_or_else(|| SourceError::Missing(Resource::Checkpoint.to_string()))
    }

    fn switch_to(&self, position: usize) {
        self.current.store(position, Ordering::Relaxed);
        self.session.note_source(self.name());
    }

    /// Returns the servers and their positions, starting with the one that is read from.
    fn in_order(&self) -> Vec<(usize, &Server)> {
        self.servers.list(self.current.load(Ordering::Relaxed))
    }

    fn fetch_checkpoint(&self) -> Result<FetchOutcome, SourceError> {
        self.servers.refresh_if_outdated();
        let servers = self.in_order();
        let (Some(election), [_, _, ..]) = (self.servers.election(), &servers[..]) else {
            servers.iter().for_each(|(position, _)| self.switch_to(*position));
            return self.current()?.fetch(&Resource::Checkpoint);
        };
        let replies: Vec<_> = servers.iter().copied().zip(self.poller.poll(&servers, election)).collect();
        let heads = replies.iter().filter_map(|((position, _), reply)| Some((*position, reply, reply.head()?)));
        let Some((position, _, largest)) =
            heads.min_by_key(|(_, reply, head)| (Reverse(head.size), reply.is_pending()))
        else {
            return self.explain_failure(&replies);
        };
        self.switch_to(position);
        self.checkpoint_size.store(largest.size, Ordering::Relaxed);
        for ((_, server), reply) in &replies {
            let server = server.source();
            self.session.report_problem(Problem::NotCurrent, server.name(), self.describe_lag(server, reply, largest));
        }
        Ok(FetchOutcome::Found(largest.note.clone()))
    }

    /// Says why a server is not as good as the one with the `largest` checkpoint, or returns `None` if it is.
    fn describe_lag(&self, server: &dyn Source, reply: &Reply, largest: &Head) -> Option<String> {
        let language = self.session.language();
        let name = server.name();
        let is_spreading = (SystemClock.now_ms() / 1_000).saturating_sub(largest.signed_s) < SPREAD_S;
        match &reply.answer {
            Some(Ok(head)) if head.size == largest.size || is_spreading => None,
            Some(Ok(head)) => Some(say!(
                language,
                "{name} is behind, and was not used: its checkpoint has size {size}, and the newest {newest}",
                name,
                size = head.size,
                newest = largest.size
            )),
            Some(Err(_)) if server.awaits_first_checkpoint() && is_spreading => None,
            Some(Err(error)) => {
                let reason = describe_verify_error(error, language);
                Some(say!(language, "{name} was not used: {reason}", name, reason))
            }
            None => Some(say!(language, "{name} did not answer in time, and was not used", name)),
        }
    }

    /// Returns the checkpoint of a server that did answer, so that the caller explains what is wrong with it. If none
    /// did, returns every server's error.
    fn explain_failure(&self, replies: &[((usize, &Server), Reply)]) -> Result<FetchOutcome, SourceError> {
        let mut reasons = Vec::new();
        for ((position, server), reply) in replies {
            let error = reply.answer.as_ref().and_then(|answer| answer.as_ref().err());
            if let Some(VerifyError::Source(SourceError::Unreadable { place, what })) = error.map(|error| &**error) {
                reasons.push(format!("\n{place}: {what}"));
                continue;
            }
            self.switch_to(*position);
            return server.source().fetch(&Resource::Checkpoint);
        }
        let what = format!("{}{}", NoServerAnswers, reasons.concat());
        Err(SourceError::Unreadable { place: Resource::Checkpoint.to_string(), what })
    }

    /// Repeats `fetch` while the nodes have not published their first checkpoint.
    fn wait_for_first_checkpoint(
        &self,
        fetch: impl Fn() -> Result<FetchOutcome, SourceError>,
    ) -> Result<FetchOutcome, SourceError> {
        let began = Instant::now();
        let mut has_reported = false;
        loop {
            let fetched = fetch();
            if fetched.is_ok() || !self.awaits_first_checkpoint() || began.elapsed() >= self.patience {
                return fetched;
            }
            if !std::mem::replace(&mut has_reported, true) {
                self.session.print_notice(&say!(
                    self.session.language(),
                    "{place} has no checkpoint yet: waiting for the organisations to sign the first one, for up to \
                     {seconds} s (--wait)",
                    place = self.name(),
                    seconds = self.patience.as_secs()
                ));
            }
            sleep(FIRST_CHECKPOINT_POLL);
        }
    }

    /// Sends a request to the current server. If that server is unreachable, tries the others.
    fn request<T>(&self, ask: impl Fn(&dyn Source) -> Result<T, SourceError>) -> Result<T, SourceError> {
        // Fixed before the request, during which another thread may switch servers.
        let asked = self.current.load(Ordering::Relaxed);
        let reply = ask(self.current()?);
        if !is_unreachable(&reply) {
            return reply;
        }
        for (position, server) in self.in_order().into_iter().filter(|(position, _)| *position != asked) {
            // A server that lags lacks files and decisions that the checkpoint needs, and would look dishonest.
            let size = claimed_size(&server.source().fetch(&Resource::Checkpoint));
            if size.is_none_or(|size| size < self.checkpoint_size.load(Ordering::Relaxed)) {
                continue;
            }
            let reply = ask(server.source());
            if !is_unreachable(&reply) {
                self.switch_to(position);
                return reply;
            }
        }
        reply
    }
}

/// An unknown certificate is only a notice, because the data is verified by its signatures. It is reported last, since
/// the ledger may turn out to register it.
impl Drop for CombinedSource {
    fn drop(&mut self) {
        for (_, server) in self.in_order() {
            let Some(key) = server.unknown_certificate() else { continue };
            let name = server.source().name();
            let text = say!(
                self.session.language(),
                "the certificate of {name} is not from an authority that this machine trusts. The data is still \
                 verified by its signatures; to pin the server, use {name}#{key}",
                name,
                key
            );
            self.session.report_problem(Problem::UnknownCertificate, name, Some(text));
        }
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

impl Source for CombinedSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        self.wait_for_first_checkpoint(|| match resource {
            Resource::Checkpoint => self.fetch_checkpoint(),
            _ => self.request(|server| server.fetch(resource)),
        })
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
        let reply = self.current()?.draft(question);
        if matches!(reply, Ok(Some(_))) {
            return reply;
        }
        let answer =
            self.in_order().iter().skip(1).find_map(|(_, server)| server.source().draft(question).ok().flatten());
        answer.map_or(reply, |answer| Ok(Some(answer)))
    }

    fn awaits_first_checkpoint(&self) -> bool {
        self.in_order().iter().any(|(_, server)| server.source().awaits_first_checkpoint())
    }

    fn recognise(&self, nodes: &Nodes) {
        self.servers.follow(nodes);
        self.in_order().iter().for_each(|(_, server)| server.source().recognise(nodes));
    }

    fn node(&self) -> Result<Option<u32>, SourceError> {
        self.current()?.node()
    }

    fn name(&self) -> &str {
        self.current().map_or("", Source::name)
    }
}
