//! The site of a simulated ledger.

use super::crawl::{Pages, is_in_sections};
use super::truth::Truth;
use std::sync::Arc;
use tamga_ledger::trust::Trust;
use tamga_site::testing::{render_page, serve_entries};
use tamga_site::view::Views;
use tamga_site::{PublishedState, Site};
use tamga_test_election::World;
use tamga_test_election::audited::publish;

/// The sections that repeat single records or explain the ledger, and add up no votes.
const SKIPPED_SECTIONS: &str =
    "acts api changes differences equipment feed.xml find how irregularities p paper records totals verify verify.html";

pub(super) struct PublishedSite {
    site: Arc<Site>,
    pub(super) published: Arc<PublishedState>,
}

impl PublishedSite {
    pub(super) fn new(world: &World, trust: &Trust) -> Self {
        let checkpoint = trust.verify_checkpoint(publish(trust, world, 3).as_bytes()).unwrap();
        let published = Arc::new(PublishedState::new(&checkpoint, Views::default().compute(&world.state)));
        Self { site: serve_entries(trust.clone(), world.entries()), published }
    }
}

impl Pages for PublishedSite {
    const PREFIX: &'static str = "";

    fn render(&self, address: &str) -> Option<String> {
        let answer = render_page(&self.site, Arc::clone(&self.published), address)?;
        assert!(!answer.status().is_server_error(), "{address}: {}", answer.status());
        answer.status().is_success().then(|| String::from_utf8(answer.into_body()).unwrap())
    }

    fn is_skipped(&self, truth: &Truth<'_>, address: &str) -> bool {
        // A parallel count's stations show each organisation's copy as it was filed.
        let is_copy = truth.count.is_parallel && is_in_sections(address, "stations");
        let is_other_form = address.starts_with("tables/") || address.contains("sort=") || address.contains("at=");
        is_copy || is_other_form || is_in_sections(address, SKIPPED_SECTIONS)
    }
}
