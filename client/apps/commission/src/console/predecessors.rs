//! Watches the ledgers that this one has replaced, for stations that have opened the old ballot.
//!
//! Such a station was offline throughout, so its records may arrive at any time. Only the links and the stations'
//! reports are read, each with its proof: an audit of every replaced ledger would multiply the console's memory.

use super::Console;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::ops::ControlFlow;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tamga_author::election::find_correction;
use tamga_author::registry::scan_accepted;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::kinds::{Election, Kind};
use tamga_ledger::record::Record;
use tamga_ledger::succession::{CORRECTIONS_MAX, LinkKind, Predecessor};
use tamga_platform::blocking::BlockingExt as _;
use tamga_verify::source::Source;
use tamga_verify::verify::{VerifiedSource, VerifyError, prove_entry};
use tokio::time::sleep;

const READ_EVERY: Duration = Duration::from_secs(5);

/// Returns the genesis digest and a source of the ledger that an origin names, if this computer knows them.
pub type FindLedger = Box<dyn Fn(&Predecessor) -> Option<(ElectionId, Box<dyn Source>)> + Send + Sync>;

/// The findings about the replaced ledgers.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct ReplacedLedgers {
    /// The stations that have filed a report in any of them.
    pub(super) opened: BTreeSet<u32>,
    /// Why that list may be incomplete.
    pub(super) gap: Option<Gap>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Gap {
    /// A corrected ledger is not pinned, or does not answer.
    Unreadable,
    /// A corrected ledger has no link that puts its correction in force.
    Unlinked,
}

#[derive(Default)]
pub(super) struct Predecessors {
    find: OnceLock<FindLedger>,
    pub(super) known: Mutex<ReplacedLedgers>,
}

/// One replaced ledger, and how far it has been read.
struct WatchedLedger {
    id: ElectionId,
    source: Box<dyn Source>,
    is_linked: bool,
    next_leaf: u64,
}

impl Console {
    /// Sets how the console finds the ledgers that its own has replaced.
    pub fn watch_predecessors(&self, find: FindLedger) {
        self.predecessors.find.get_or_init(|| find);
    }
}

pub(super) async fn keep_watching(console: &Arc<Console>) -> Infallible {
    let mut watched = Vec::new();
    loop {
        let own = Arc::clone(console);
        let round = move || {
            let gap = read_predecessors(&own, &mut watched).err();
            own.predecessors.known.lock().gap = gap;
            watched
        };
        watched = console.plan.blocking.run(round).await;
        sleep(READ_EVERY).await;
    }
}

fn find_corrected(election: &Election) -> Option<Predecessor> {
    Predecessor::from_origin(&election.origin_prefix).filter(|one| one.kind == LinkKind::Correction)
}

/// Reads the news of each replaced ledger, beginning with the latest.
fn read_predecessors(console: &Console, watched: &mut Vec<WatchedLedger>) -> Result<(), Gap> {
    let mut successor = console.plan.election;
    let mut corrected = console.view().state.election().and_then(|election| find_corrected(election));
    for depth in 0..CORRECTIONS_MAX {
        let Some(predecessor) = corrected else { break };
        if depth == watched.len() {
            let found = console.predecessors.find.get().and_then(|find| find(&predecessor));
            watched.extend(found.map(|(id, source)| WatchedLedger { id, source, is_linked: false, next_leaf: 0 }));
        }
        let ledger = watched.get_mut(depth).ok_or(Gap::Unreadable)?;
        corrected = ledger.read(&successor, &console.predecessors.known).map_err(|_| Gap::Unreadable)?;
        if !ledger.is_linked {
            return Err(Gap::Unlinked);
        }
        successor = ledger.id;
    }
    Ok(())
}

impl WatchedLedger {
    /// Adds the stations that have opened, if `successor` has replaced this ledger. Returns the ledger that this one
    /// corrects in turn.
    fn read(
        &mut self,
        successor: &ElectionId,
        known: &Mutex<ReplacedLedgers>,
    ) -> Result<Option<Predecessor>, VerifyError> {
        let opened = VerifiedSource::open(&*self.source, &self.id)?;
        self.is_linked =
            self.is_linked || find_correction(&opened)?.is_some_and(|found| found.link.successor == *successor);
        if self.is_linked {
            let note = |leaf, entry, record: &Record| {
                prove_entry(&opened, leaf, entry)?;
                known.lock().opened.extend(record.scope.station());
                Ok(ControlFlow::Continue(()))
            };
            scan_accepted(&opened, &[Kind::StationPhase], self.next_leaf, note, |_, _| {})?;
            self.next_leaf = self.next_leaf.max(opened.size().get());
        }
        Ok(find_corrected(opened.trust.election()))
    }
}
