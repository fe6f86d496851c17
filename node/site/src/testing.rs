//! Serves a ledger from memory, for tests.

use std::sync::Arc;

use tamga_ledger::ids::RecordId;
use tamga_ledger::note::Checkpoint;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;

use super::record_index::RecordIndex;
use super::{Ledger, PublishedState, Response, Scene, SeenNode, Site, files};

/// A ledger in memory.
#[derive(Debug)]
struct MemoryLedger {
    trust: Arc<Trust>,
    entries: Vec<Vec<u8>>,
}

impl Ledger for MemoryLedger {
    fn trust(&self) -> &Trust {
        &self.trust
    }

    fn trust_now(&self) -> Arc<Trust> {
        Arc::clone(&self.trust)
    }

    fn entry(&self, leaf: LeafIndex) -> Option<Vec<u8>> {
        self.entries.get(usize::try_from(leaf.get()).ok()?).cloned()
    }

    fn lookup(&self, _: &RecordId) -> Option<LeafIndex> {
        None
    }

    fn has(&self, _: &Checkpoint) -> bool {
        true
    }

    fn history(&self) -> Vec<u8> {
        Vec::new()
    }

    fn nodes(&self) -> Vec<SeenNode> {
        Vec::new()
    }

    fn is_roll_due(&self) -> bool {
        false
    }
}

/// Builds the site of a ledger that has these entries.
#[must_use]
pub fn serve_entries(trust: Trust, entries: Vec<Vec<u8>>) -> Arc<Site> {
    let record_index = Arc::new(RecordIndex::default());
    record_index.take(0, &entries, |_, _| {});
    let core = Arc::new(MemoryLedger { trust: Arc::new(trust), entries });
    Arc::new(Site { core, record_index, moments: Arc::default(), is_mirror: false })
}

/// Renders the page at `address`, relative to `/en/`. Returns `None` if no route matches.
#[must_use]
pub fn render_page(site: &Arc<Site>, latest: Arc<PublishedState>, address: &str) -> Option<Response> {
    let (page, request) = files::resolve(&format!("/en/{address}"), "https://site.example")?;
    Some(Scene::new(site, latest, request).map_or_else(|refused| *refused, page))
}
