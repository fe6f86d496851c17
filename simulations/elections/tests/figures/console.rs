//! The central commission's console on a simulated ledger, with its printed result, summary tables and acts.

use super::browser::request;
use super::crawl::{Pages, is_in_sections};
use super::truth::Truth;
use axum::Router;
use std::path::Path;
use std::sync::Arc;
use tamga_commission::console::{Console, ConsolePlan};
use tamga_ledger::entry::Entry;
use tamga_ledger::kinds::Stage;
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;
use tamga_ledger::summary::compute_territorial_table;
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::Inline;
use tamga_platform::clock::ManualClock;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;
use tamga_test_election::{World, record_key};
use tamga_verify::source::DirectorySource;
use tamga_words::Message;

/// The sections that hold forms, keys and single records, and add up no votes.
const SKIPPED_SECTIONS: &str = "acts/new appointments cases delegation documents enrolment import keys next/retention \
    paper paper-audit/boards paper-audit/dice paper-audit/plan queue requests station-file";

pub(super) struct SimulatedConsole {
    console: Arc<Console>,
    router: Router,
    clock: Arc<ManualClock>,
}

impl SimulatedConsole {
    pub(super) fn new(trust: &Trust) -> Self {
        let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
        let clock = Arc::new(ManualClock::at(0));
        let plan = ConsolePlan {
            election: *trust.election_id(),
            source: Box::new(DirectorySource::new(Arc::clone(&disk), Path::new("/ledger"))),
            connect: Box::new(|_| Err(Message::Text("no nodes".to_owned()))),
            service: None,
            keys: Vec::new(),
            folder: "/console".into(),
            cache_key: None,
            disk,
            clock: Arc::<ManualClock>::clone(&clock),
            entropy: Arc::new(SeededEntropy::new(1)),
            blocking: Arc::new(Inline),
        };
        let console = Console::open(plan).unwrap();
        Self { router: console.pages(), console, clock }
    }

    /// Shows the ledger at this moment.
    pub(super) fn show(&self, truth: &Truth<'_>, trust: &Trust) {
        let state = truth.state().clone();
        let mut copy = World { time_ms: state.time_ms(), sequence: truth.ledger.sequence, leaves: Vec::new(), state };
        sign_summary_table(truth, &mut copy);
        self.clock.set(copy.state.time_ms());
        let entries = truth.ledger.leaves.iter().map(|leaf| Entry::from_bytes(&leaf.entry).unwrap());
        self.console.show_unaudited(copy.state, trust.clone(), entries);
    }
}

/// Has the commission sign one territory's summary table, because no story does. Each moment takes another territory.
fn sign_summary_table(truth: &Truth<'_>, world: &mut World) {
    let state = truth.state();
    let unit = &truth.count.units[state.size().get() as usize % truth.count.units.len()];
    let is_counting = state.seal(Stage::Voting).is_some() && state.seal(Stage::Results).is_none();
    if !truth.count.has_roll || !is_counting || unit.contest == 0 {
        return;
    }
    let form = state.definition().forms().values().next().unwrap();
    let table = compute_territorial_table(state, unit.territories[0], unit.contest, form, &state.legal());
    let key = record_key(1);
    let signed = world.draft(Scope::Election, &[&key], &table).sign(&[&key]).unwrap();
    // The story may have replaced the commission's key, and then there is no table.
    world.try_submit(&Submission::public(signed));
}

impl Pages for SimulatedConsole {
    const PREFIX: &'static str = "console/";

    fn render(&self, address: &str) -> Option<String> {
        request(&self.router, address, None)
    }

    fn is_skipped(&self, _: &Truth<'_>, address: &str) -> bool {
        is_in_sections(address, SKIPPED_SECTIONS)
    }
}
