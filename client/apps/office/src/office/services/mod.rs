//! An office's long-running services (docs/guides/deployment.md).
//!
//! On a packaged server, each runs in a systemd unit of its own, and outlives the office. Anywhere else it is a child
//! of the office. Either way, a keeper restarts it.

mod keeper;
mod unit;

pub(super) use keeper::NODE_LOST;
pub(super) use unit::Unit;

use super::party::ROUNDS;
use keeper::{Keeper, Order};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::Language;
use tamga_workflows::support::concurrent::lock;
use tamga_workflows::support::error::CliResult;
use tamga_workflows::support::programs::{ProcessState, Program, Readiness, wait_until_running};

/// A service's name and round.
type ServiceKey = (&'static str, u8);

pub(super) struct Services {
    pub(super) has_units: bool,
    children: Mutex<BTreeMap<ServiceKey, Keeper>>,
}

impl Services {
    pub(super) const fn new(has_units: bool) -> Self {
        Self { has_units, children: Mutex::new(BTreeMap::new()) }
    }

    fn find_unit(&self, (name, round): ServiceKey) -> Option<Unit> {
        (self.has_units && unit::SERVICES.contains(&name)).then(|| Unit(format!("{name}-{round}")))
    }

    /// Returns a service's state and inputs, or `None` if it must be started first.
    fn check(&self, key: ServiceKey, language: Language) -> Option<(ProcessState, String)> {
        // The mutex also keeps two threads from taking each other's lock on a unit's file for the unit's own.
        let mut children = lock(&self.children);
        match self.find_unit(key) {
            Some(unit) => unit.read_order().map(|order| (unit.read_state(&order, language), order.inputs)),
            None => children.get_mut(&key).map(|keeper| (keeper.advance(), keeper.order.inputs.clone())),
        }
    }

    /// Restarts the children that have ended.
    pub(super) fn restart_children(&self) {
        lock(&self.children).values_mut().for_each(|keeper| drop(keeper.advance()));
    }

    /// Counts the services that have been started, and are not running now.
    pub(super) fn count_stopped(&self) -> usize {
        let mut keys: Vec<ServiceKey> = lock(&self.children).keys().copied().collect();
        let units = unit::SERVICES.into_iter().flat_map(|name| ROUNDS.map(move |round| (name, round)));
        keys.extend(units.filter(|key| self.find_unit(*key).is_some_and(|unit| unit.has_order())));
        keys.iter()
            .filter(|key| !matches!(self.check(**key, Language::En), Some((ProcessState::Running(_), _))))
            .count()
    }
}

/// One service of one round.
pub(super) struct Service<'a> {
    pub(super) all: &'a Services,
    pub(super) key: ServiceKey,
    pub(super) log: PathBuf,
    pub(super) language: Language,
}

impl Service<'_> {
    /// Returns `None` if the service must be started first.
    pub(super) fn state(&self) -> Option<ProcessState> {
        Some(self.all.check(self.key, self.language)?.0)
    }

    /// Returns whether the service has been started, even if a reboot has since erased its passphrases.
    pub(super) fn is_ordered(&self) -> bool {
        self.all.find_unit(self.key).is_some_and(|unit| unit.has_order()) || self.state().is_some()
    }

    /// Returns the inputs with which the service is kept running.
    pub(super) fn inputs(&self) -> Option<String> {
        Some(self.all.check(self.key, self.language)?.1)
    }

    /// Returns what a running service has announced, and its inputs.
    pub(super) fn find(&self) -> Option<(Value, String)> {
        match self.all.check(self.key, self.language)? {
            (ProcessState::Running(announcement), inputs) => Some((announcement, inputs)),
            _ => None,
        }
    }

    /// Starts the service unless it has these `inputs` already, and waits until it runs. If it fails with new
    /// passphrases, they may be mistyped, so they are forgotten. Any other service is tried again and again.
    pub(super) fn start(&self, program: Program, readiness: Readiness, inputs: String) -> CliResult {
        let needs_passphrases = !program.passphrases.is_empty();
        if needs_passphrases || self.inputs().as_ref() != Some(&inputs) {
            self.stop()?;
            let id = hex::encode(random_bytes::<8>(&OsEntropy));
            let order = Order { id, program, needs_passphrases, readiness, log: self.log.clone(), inputs };
            match self.all.find_unit(self.key) {
                Some(unit) => unit.place_order(&order)?,
                None => drop(lock(&self.all.children).insert(self.key, Keeper::new(order))),
            }
        }
        let started =
            wait_until_running(|| self.state().unwrap_or(ProcessState::Ended { code: None, reason: String::new() }));
        if started.is_err() && needs_passphrases {
            self.stop()?;
        }
        started.map(drop)
    }

    pub(super) fn stop(&self) -> CliResult {
        // The child is dropped outside the lock, because that waits for its end.
        let _child = lock(&self.all.children).remove(&self.key);
        self.all.find_unit(self.key).map_or(Ok(()), |unit| unit.withdraw_order())
    }
}
