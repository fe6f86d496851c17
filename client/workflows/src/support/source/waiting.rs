//! Makes commands wait for the first checkpoint. A new node has none until the organisations have signed one.

use crate::support::output::Output;
use std::sync::{Arc, OnceLock};
use std::thread::sleep;
use std::time::{Duration, Instant};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::Kind;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::tree::{LeafIndex, TreeSize};
use tamga_verify::source::{
    CheckpointListing, DraftAnswer, DraftQuestion, FetchOutcome, LeafPage, Resource, Source, SourceError,
};
use tamga_words::say;

const POLL_EVERY: Duration = Duration::from_millis(500);

/// How long to wait for the first checkpoint, and where to print a notice while waiting. If unset, commands do not
/// wait.
static WAIT_SETTINGS: OnceLock<(Duration, Output)> = OnceLock::new();

/// Sets how long commands wait for the first checkpoint.
pub fn set_first_checkpoint_wait(seconds: u64, output: Output) {
    let _ = WAIT_SETTINGS.set((Duration::from_secs(seconds), output));
}

/// A source wrapper that retries until the node has published its first checkpoint.
pub struct WaitingSource(pub Arc<dyn Source>);

impl Source for WaitingSource {
    fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        let began = Instant::now();
        let mut has_reported = false;
        loop {
            let fetched = self.0.fetch(resource);
            let is_unpublished = fetched.is_err() && self.0.awaits_first_checkpoint();
            let Some((patience, output)) = WAIT_SETTINGS.get().filter(|_| is_unpublished) else {
                return fetched;
            };
            if began.elapsed() >= *patience {
                return fetched;
            }
            if !has_reported {
                let place = self.0.name();
                let seconds = patience.as_secs();
                output.print_notice(&say!(
                    output.language(),
                    "{place} has no checkpoint yet: waiting for the organisations to sign the first one, for up to \
                     {seconds} s (--wait)",
                    place,
                    seconds
                ));
                has_reported = true;
            }
            sleep(POLL_EVERY);
        }
    }

    fn document(&self, digest: &Digest, bytes_max: usize) -> Result<FetchOutcome, SourceError> {
        self.0.document(digest, bytes_max)
    }

    fn find(&self, record: &RecordId) -> Result<Option<LeafIndex>, SourceError> {
        self.0.find(record)
    }

    fn published_by(&self, time: &str) -> Result<Option<TreeSize>, SourceError> {
        self.0.published_by(time)
    }

    fn archive(&self, from: TreeSize) -> Result<Option<CheckpointListing>, SourceError> {
        self.0.archive(from)
    }

    fn leaves_of_kind(&self, kind: Kind, from: u64) -> Result<Option<LeafPage>, SourceError> {
        self.0.leaves_of_kind(kind, from)
    }

    fn draft(&self, question: &DraftQuestion<'_>) -> Result<Option<DraftAnswer>, SourceError> {
        self.0.draft(question)
    }

    fn awaits_first_checkpoint(&self) -> bool {
        self.0.awaits_first_checkpoint()
    }

    fn recognise(&self, nodes: &Nodes) {
        self.0.recognise(nodes);
    }

    fn node(&self) -> Result<Option<u32>, SourceError> {
        self.0.node()
    }

    fn name(&self) -> &str {
        self.0.name()
    }
}
