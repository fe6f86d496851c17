//! The servers behind one source. Those of a pinned election change as nodes are added and removed.

use super::membership::{Changes, Survey};
use super::server::Server;
use crate::support::concurrent::lock;
use crate::support::pins::PinnedServer;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::nodes::{NODES_MAX, Nodes};
use tamga_platform::disk::Disk;
use tamga_verify::source::SourceError;

/// The shortest time between two surveys of the same changes.
const SURVEY_PAUSE: Duration = Duration::from_secs(5);

/// A list of servers. Each keeps its position for good.
pub(super) struct Servers {
    /// Every server that was ever listed. None is dropped, because a source lends out its servers' names.
    slots: Box<[OnceLock<Server>]>,
    state: Mutex<ListState>,
    /// The pin's name and election, unless the user gave an address.
    pin: Option<(String, ElectionId)>,
    disk: Arc<dyn Disk>,
}

#[derive(Default)]
struct ListState {
    /// The servers in use, by position.
    listed: BTreeMap<usize, PinnedServer>,
    /// The newest changes that a reader has verified, and the leaf of the last one.
    changes: (u64, Changes),
    surveyed_at: Option<Instant>,
}

impl Servers {
    pub(super) fn open(
        listed: Vec<PinnedServer>,
        pin: Option<(String, ElectionId)>,
        disk: &Arc<dyn Disk>,
    ) -> Result<Self, SourceError> {
        let open = |server: &PinnedServer| Server::open(&server.address, disk).map(OnceLock::from);
        let mut slots = listed.iter().map(open).collect::<Result<Vec<_>, _>>()?;
        slots.resize_with(listed.len() + if pin.is_some() { NODES_MAX } else { 0 }, OnceLock::new);
        let state = ListState { listed: listed.into_iter().enumerate().collect(), ..ListState::default() };
        Ok(Self { slots: slots.into(), state: Mutex::new(state), pin, disk: Arc::clone(disk) })
    }

    pub(super) fn election(&self) -> Option<ElectionId> {
        self.pin.as_ref().map(|(_, election)| *election)
    }

    pub(super) fn get(&self, position: usize) -> Option<&Server> {
        self.slots.get(position)?.get()
    }

    /// Returns the servers in use with their positions, beginning with `first` if that is one of them.
    pub(super) fn list(&self, first: usize) -> Vec<(usize, &Server)> {
        let mut positions: Vec<usize> = lock(&self.state).listed.keys().copied().collect();
        positions.sort_by_key(|position| *position != first);
        positions.into_iter().filter_map(|position| Some((position, self.get(position)?))).collect()
    }

    /// Takes note of a verified list of nodes, and updates the servers if it shows them to be out of date.
    pub(super) fn follow(&self, nodes: &Nodes) {
        let mut state = lock(&self.state);
        if nodes.last_leaf() > state.changes.0 {
            state.changes = (nodes.last_leaf(), Changes::new(nodes));
            state.surveyed_at = None;
        }
        drop(state);
        self.refresh_if_outdated();
    }

    pub(super) fn refresh_if_outdated(&self) {
        let state = lock(&self.state);
        let is_outdated = state.changes.1.outdate(&state.listed.values().cloned().collect::<Vec<_>>());
        drop(state);
        if is_outdated {
            self.refresh();
        }
    }

    /// Asks a pinned election's servers about its nodes, and updates both this list and the user's pin.
    pub(super) fn refresh(&self) {
        let Some((name, election)) = &self.pin else { return };
        let mut state = lock(&self.state);
        if state.surveyed_at.is_some_and(|at| at.elapsed() < SURVEY_PAUSE) {
            return;
        }
        state.surveyed_at = Some(Instant::now());
        let asked =
            state.listed.iter().filter_map(|(at, server)| Some((server.address.clone(), self.get(*at)?.clone())));
        let asked = asked.collect();
        drop(state);
        let survey = Survey::take(asked, *election);
        let pinned = survey.update_pin(name, election, &*self.disk).unwrap_or_default();

        let mut state = lock(&self.state);
        let mut servers: Vec<PinnedServer> = state.listed.values().cloned().collect();
        // Another program may have added to the pin since it was opened.
        let is_new = |new: &PinnedServer| state.listed.values().all(|server| !server.is_named(&new.address));
        servers.extend(pinned.into_iter().filter(is_new));
        let place = |server: PinnedServer| Some((self.find_slot(&server, &state.listed)?, server));
        let listed: BTreeMap<_, _> = survey.update(servers).into_iter().filter_map(place).collect();
        if !listed.is_empty() {
            state.listed = listed;
        }
    }

    /// Returns a server's position, and opens the server if it is new.
    fn find_slot(&self, server: &PinnedServer, listed: &BTreeMap<usize, PinnedServer>) -> Option<usize> {
        if let Some((position, _)) = listed.iter().find(|(_, known)| known.address == server.address) {
            return Some(*position);
        }
        let (position, slot) = self.slots.iter().enumerate().find(|(_, slot)| slot.get().is_none())?;
        slot.set(Server::open(&server.address, &self.disk).ok()?).ok().map(|()| position)
    }
}
