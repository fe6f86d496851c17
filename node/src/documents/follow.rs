//! The background task that keeps this node's files complete and intact.
//!
//! It compares the ledger's register with the folder, so one mechanism serves a node that was down, a new node, a
//! recovered cluster and a damaged disk.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _};
use tamga_ledger::documents::NamedDocument;
use tamga_ledger::ids::Digest;
use tamga_platform::blocking::BlockingExt as _;
use tokio::time::sleep;
use tonic::Status;

use super::files::FileStore;
use super::replicate::FIND_MAX;
use super::{Documents, StoreRefusal};

/// The pause between two rounds. It doubles while nothing changes, because some named files never arrive.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(16);
/// The most files that a round fetches at once. The remaining transfers are kept for authors who are waiting.
const FETCHES_MAX: usize = 2;
/// Every file is verified after a start and then daily, with a pause after each so that the disk is never kept busy.
const VERIFY_EVERY: Duration = Duration::from_secs(86_400);
const VERIFY_PAUSE: Duration = Duration::from_millis(50);

/// The files that this node lacks, each with the records that name it.
type Wanted = BTreeMap<Digest, Vec<NamedDocument>>;

impl Documents {
    /// Runs until the node stops.
    pub(crate) async fn run(self: Arc<Self>) {
        tokio::select! {
            biased;
            () = self.context.stopped() => {}
            () = self.follow_ledger() => {}
            () = self.verify_files() => {}
        }
    }

    async fn follow_ledger(self: &Arc<Self>) {
        let mut pause = PAUSE_MIN;
        let mut seen = (0, 0);
        loop {
            let now = self.count_register();
            let has_fetched = now.0 > 0 && self.run_round().await.unwrap_or(false);
            pause = if has_fetched || now != seen { PAUSE_MIN } else { PAUSE_MAX.min(2 * pause) };
            seen = now;
            // A new record or takedown ends the pause early.
            for _ in 0..pause.as_millis() / PAUSE_MIN.as_millis() {
                tokio::select! {
                    biased;
                    () = self.repair.notified() => break,
                    () = sleep(PAUSE_MIN) => if self.count_register() != seen { break },
                }
            }
        }
    }

    /// Returns the numbers of named documents and of takedowns.
    fn count_register(&self) -> (usize, usize) {
        let state = self.ledger.state.read();
        (state.documents().len(), state.takedowns().chain(state.withdrawn_photographs()).count())
    }

    /// Applies takedowns, and fetches the missing files that any peer has. Returns whether it fetched one.
    async fn run_round(self: &Arc<Self>) -> Result<bool, StoreRefusal> {
        let files = Arc::clone(self.files().await?);
        let this = Arc::clone(self);
        let survey = move || {
            this.remove_taken_down(&files).map_err(|error| this.fail(&error))?;
            Ok::<_, StoreRefusal>(this.list_wanted(&files))
        };
        let mut wanted = self.context.deps.blocking.run(survey).await?;
        let before = wanted.len();
        let files = self.files().await?;
        for peer in self.members.peers.ids() {
            if let Err(status) = self.fetch_from(peer, &wanted).await {
                tracing::debug!(peer, %status, "failed to fetch documents");
            }
            wanted.retain(|digest, _| !files.has(digest));
        }
        Ok(wanted.len() < before)
    }

    /// Removes the files that were taken down, and their pages unless another document also has them. Blocks.
    fn remove_taken_down(&self, files: &FileStore) -> std::io::Result<()> {
        let is_in_use = |root: Digest| {
            let state = self.ledger.state.read();
            state.documents_with_root(root).any(|named| state.document_takedown(named).is_none())
        };
        let is_needed = |file: Digest| files.roots_of(file).into_iter().any(is_in_use);
        let mut taken_down: Vec<Digest> = self.ledger.state.read().withdrawn_photographs().collect();
        taken_down.retain(|digest| !is_needed(*digest));
        taken_down.extend(self.ledger.state.read().takedowns());
        for digest in taken_down.into_iter().filter(|digest| files.has(digest)) {
            for page in files.pages(&digest) {
                if !is_needed(page.digest) {
                    files.remove(&page.digest)?;
                }
            }
            files.remove(&digest)?;
            tracing::info!(%digest, "removed a file that the organisations have taken down");
        }
        Ok(())
    }

    fn list_wanted(&self, files: &FileStore) -> Wanted {
        let named = self.ledger.state.read().documents().to_vec();
        let mut wanted = Wanted::new();
        for named in named {
            let pages = files.pages(&named.digest).into_iter().map(|page| page.digest);
            for digest in std::iter::once(named.digest).chain(pages).filter(|digest| !files.has(digest)) {
                wanted.entry(digest).or_default().push(named);
            }
        }
        wanted
    }

    /// Fetches the wanted files that one peer has. Stops at that peer's first failure.
    async fn fetch_from(self: &Arc<Self>, peer: u32, wanted: &Wanted) -> Result<(), Status> {
        let digests: Vec<Digest> = wanted.keys().copied().collect();
        for asked in digests.chunks(FIND_MAX) {
            let found = futures::stream::iter(self.find_at(peer, asked).await?).map(Ok);
            let fetch = |digest| self.fetch_for_any(peer, digest, wanted.get(&digest).map_or(&[], Vec::as_slice));
            found.try_for_each_concurrent(FETCHES_MAX, fetch).await?;
        }
        Ok(())
    }

    /// Fetches a file for the first of these records that allows it.
    async fn fetch_for_any(self: &Arc<Self>, peer: u32, digest: Digest, named: &[NamedDocument]) -> Result<(), Status> {
        for named in named {
            match self.fetch(peer, *named, digest).await? {
                Ok(()) => break,
                Err(refusal @ (StoreRefusal::DiskSpace | StoreRefusal::Unavailable)) => return Err(refusal.into()),
                Err(refusal) => tracing::debug!(peer, %digest, %refusal, "did not take a peer's file"),
            }
        }
        Ok(())
    }

    async fn verify_files(&self) {
        while !self.files.initialized() {
            sleep(PAUSE_MIN).await;
        }
        loop {
            for digest in self.files.get().map(|files| files.digests()).unwrap_or_default() {
                self.read(digest).await;
                sleep(VERIFY_PAUSE).await;
            }
            sleep(VERIFY_EVERY).await;
        }
    }
}
