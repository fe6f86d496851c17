//! The site of a simulated ledger.

use std::sync::Arc;
use tamga_ledger::trust::Trust;
use tamga_site::testing::{render_page, serve_entries};
use tamga_site::view::Views;
use tamga_site::{PublishedState, Site};
use tamga_test_election::audited::publish;
use tamga_test_election::{World, sign_genesis};

pub(super) struct PublishedSite {
    site: Arc<Site>,
    pub(super) published: Arc<PublishedState>,
}

impl PublishedSite {
    pub(super) fn new(world: &World) -> Self {
        let trust = Trust::from_submission(sign_genesis(world.state.election().unwrap()), None).unwrap();
        let checkpoint = trust.verify_checkpoint(publish(&trust, world, 3).as_bytes()).unwrap();
        let published = Arc::new(PublishedState::new(&checkpoint, Views::default().compute(&world.state)));
        Self { site: serve_entries(trust, world.leaves.iter().map(|leaf| leaf.entry.clone()).collect()), published }
    }

    /// Returns the text at an address after `/en/`, or `None` if this election has no such page.
    pub(super) fn read(&self, address: &str) -> Option<String> {
        let answer = render_page(&self.site, Arc::clone(&self.published), address)?;
        assert!(!answer.status().is_server_error(), "{address}: {}", answer.status());
        answer.status().is_success().then(|| String::from_utf8(answer.into_body()).unwrap())
    }
}
