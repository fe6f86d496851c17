//! One ledger succeeds another: as its correction, its second round or a repeat election (FORMAT.md §22).
//!
//! A quorum's statement in the earlier ledger, the *link*, names the successor. Only a correction *replaces* a ledger,
//! and only if its link was complete before the polls could open. So nobody can discard a vote by succeeding it.
//!
//! | file | contents |
//! |---|---|
//! | `statements` | [`LinkKind`], and the Statements that name a successor and its addresses |
//! | `origin` | [`Predecessor`]: how a successor's origin names the earlier ledger |
//! | `check` | what a reader checks before it follows a correction |
//! | `proven` | finds a correction in proven entries, for programs that do not audit |
//!
//! No verdict reads any of this.

mod check;
mod origin;
mod proven;
mod statements;

pub use check::{SuccessorFault, check_correction};
pub use origin::Predecessor;
pub use proven::{find_proven_correction, is_about_correction};
pub(crate) use statements::read_address;
pub use statements::{LinkKind, address_statement};

use crate::definition::Definition;
use crate::ids::{Digest, ElectionId};
use crate::kinds::Election;
use crate::quorum::QuorumDecision;
use crate::state::{State, UnitStatus};
use serde::{Deserialize, Serialize};
use statements::{ADDRESS_PREFIX, CORRECTION_QUESTION};

/// The most corrections that a reader follows from one digest.
pub const CORRECTIONS_MAX: usize = 32;
/// How many of one organisation's addresses a link lists, so that it cannot crowd out the others.
const ADDRESSES_OF_ONE_MAX: usize = 16;

/// A complete link from a ledger to its successor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    /// The kind of the successor.
    pub kind: LinkKind,
    /// The successor's genesis digest.
    pub successor: ElectionId,
    /// The leaf of the Statement that completed the link.
    pub leaf: u64,
    /// The ledger time of that entry, in milliseconds.
    pub time_ms: u64,
    /// The organisations that had signed by then, in ascending order.
    pub organisations: Vec<String>,
    /// Whether the link replaces this ledger, because it is a correction that was complete in time.
    pub replaces: bool,
    /// The successor's stated addresses, beginning with the commission's.
    pub addresses: Vec<LinkAddress>,
}

/// One organisation's hint about where a successor can be read. Whatever is read there must be verified.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkAddress {
    /// The organisation that gave the address.
    pub organisation: String,
    /// The address of a node or a mirror, which starts with `https://` or `http://`.
    pub url: String,
}

impl Definition {
    /// Returns when the first station opens, in Unix milliseconds.
    #[must_use]
    pub fn earliest_opening_ms(&self) -> Option<u64> {
        self.stations().values().map(|station| station.opens_ms).min()
    }

    /// Returns whether no station is due to open until after `time_ms`.
    #[must_use]
    pub fn opens_after(&self, time_ms: u64) -> bool {
        self.earliest_opening_ms().is_some_and(|opens_ms| time_ms < opens_ms)
    }
}

impl State {
    /// Returns the complete links to this ledger's successors, in leaf order.
    #[must_use]
    pub fn links(&self) -> Vec<Link> {
        let mut links: Vec<Link> = self.quorum_decisions().filter_map(|decision| self.read_link(decision)).collect();
        links.sort_unstable_by_key(|link| link.leaf);
        links
    }

    /// Returns the correction that has replaced this ledger. No ballot in a replaced ledger counts.
    #[must_use]
    pub fn replacement(&self) -> Option<Link> {
        self.read_link(self.quorum_answer(CORRECTION_QUESTION)?).filter(|link| link.replaces)
    }

    /// Returns whether a correction has replaced this ledger.
    #[must_use]
    pub fn is_replaced(&self) -> bool {
        self.replacement().is_some()
    }

    /// Returns whether a link that is completed at `time_ms` could still replace this ledger.
    #[must_use]
    pub fn can_be_corrected_at(&self, time_ms: u64) -> bool {
        self.is_before_opening(self.size().get(), time_ms.max(self.time_ms()))
    }

    /// Returns the stations that have opened, admitted a voter or filed a protocol, in ascending order.
    #[must_use]
    pub fn list_opened_stations(&self) -> Vec<u32> {
        let has_begun = |unit: &_| {
            self.unit(*unit)
                .is_some_and(|unit| unit.status != UnitStatus::NotOpened || unit.protocols.iter().any(Option::is_some))
        };
        let mut stations: Vec<u32> = self.definition().units().filter(has_begun).map(|unit| unit.station).collect();
        stations.dedup();
        stations
    }

    /// Returns the addresses that the organisations' current record keys have given for a successor.
    #[must_use]
    pub fn list_successor_addresses(&self, successor: &ElectionId) -> Vec<LinkAddress> {
        let mut addresses = Vec::new();
        for (statement, organisations) in self.list_joint_statements(ADDRESS_PREFIX, Digest(successor.0)) {
            let Some(url) = read_address(&statement) else { continue };
            let give = |name: &str| LinkAddress { organisation: name.to_owned(), url: url.to_owned() };
            addresses.extend(organisations.into_iter().map(give));
        }
        self.election().map(|election| order_addresses(election, &addresses)).unwrap_or_default()
    }

    fn read_link(&self, decision: &QuorumDecision) -> Option<Link> {
        let (kind, successor) = LinkKind::from_statement(&decision.statement)?;
        Some(Link {
            kind,
            successor,
            leaf: decision.leaf,
            time_ms: decision.time_ms,
            organisations: decision.organisations.clone(),
            replaces: kind == LinkKind::Correction && self.is_before_opening(decision.leaf, decision.time_ms),
            addresses: self.list_successor_addresses(&successor),
        })
    }

    /// Returns whether the entry at `leaf`, dated `time_ms`, and all entries before it precede the opening hour.
    /// Otherwise a quorum could set the clock back after the vote, and replace the ledger then.
    fn is_before_opening(&self, leaf: u64, time_ms: u64) -> bool {
        let earlier_ms = self.steps_back().iter().filter(|step| step.leaf <= leaf).map(|step| step.from_ms);
        self.is_defined() && self.definition().opens_after(earlier_ms.fold(time_ms, u64::max))
    }
}

/// Sorts addresses into the genesis record's order of organisations, and keeps the first few of each.
fn order_addresses(election: &Election, addresses: &[LinkAddress]) -> Vec<LinkAddress> {
    let mut ordered = Vec::new();
    for organisation in &election.organisations {
        let own = addresses.iter().filter(|address| address.organisation == organisation.name);
        ordered.extend(own.take(ADDRESSES_OF_ONE_MAX).cloned());
    }
    ordered
}
