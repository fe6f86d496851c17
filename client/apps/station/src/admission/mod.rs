//! Admits voters, online or offline. It knows nothing about the count.
//!
//! | module | purpose |
//! |---|---|
//! | `identify` | identifies one voter at a time, and stores the identification |
//! | `online` | asks one registry instance after another, until the ledger accepts an attestation |
//! | `offline` | admits the station's own voters from its list, within the offline allowance |
//! | `connection` | finds out whether a desk that works offline could go back online |
//! | `confirm` | confirms that a typed number belongs to the person at the desk |
//! | `reader` | finds the personal number in a document's machine-readable lines |
//! | `room` | splits the station's list between a room's desks |
//! | `handover` | the file in which a further desk hands its day over to desk 1 |
//! | `answer` | [`DeskAnswer`]: what to do with the voter, in three languages |
//! | `ballots` | tracks who has received a ballot, and who left without one |
//! | `refile` | reports a voter again whose identification was rejected after they received a ballot |
//! | `restored` | notices that the folder is an old copy, and renumbers |

mod answer;
mod ballots;
mod confirm;
mod connection;
mod handover;
mod identify;
mod offline;
mod online;
mod reader;
mod refile;
mod restored;
mod room;

pub use answer::DeskAnswer;
pub(crate) use ballots::{AnswerSubject, Asker};
pub(crate) use confirm::Confirmation;
pub(crate) use connection::Reachable;
pub(crate) use reader::{USUAL_NUMBER_PLACE, parse_number_place};

use crate::context::UnitContext;
use crate::storage::{AdmissionStore, Visit, VisitState};
use ballots::AnnouncedBallot;
use connection::ConnectionState;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_ledger::codec;
use tamga_ledger::kinds::{CONFIDENTIAL_BYTES_MAX, IdentificationSecret};
use tamga_ledger::submission::Submission;
use tamga_registry::{Attestor, OfflineVoterList};

/// A voter on the station's offline voter list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedVoter {
    /// The voter's name, as it appears in the population register.
    pub name: String,
    /// When the voter was admitted here, in milliseconds since the Unix epoch.
    pub admitted_ms: Option<u64>,
}

/// The part of a desk that admits one voter at a time. Only it sees personal numbers, the list and the registry.
pub(crate) struct Admission {
    context: Arc<UnitContext>,
    store: AdmissionStore,
    attestor: Option<Arc<dyn Attestor>>,
    voter_list: Mutex<Option<Arc<OfflineVoterList>>>,
    connection: Mutex<ConnectionState>,
    /// Held from choosing an identification's counter until it is in the spool, so that no two get the same one.
    numbering: Mutex<()>,
    /// The voter whose ballot the desk most recently told the clerk to hand out. This lock also ensures that only one
    /// identification runs at a time.
    last_announced: tokio::sync::Mutex<Option<AnnouncedBallot>>,
}

impl Admission {
    pub(crate) fn new(
        context: Arc<UnitContext>,
        store: AdmissionStore,
        attestor: Option<Arc<dyn Attestor>>,
        voter_list: Option<OfflineVoterList>,
    ) -> Self {
        Self {
            context,
            store,
            attestor,
            voter_list: Mutex::new(voter_list.map(Arc::new)),
            connection: Mutex::default(),
            numbering: Mutex::default(),
            last_announced: tokio::sync::Mutex::default(),
        }
    }

    pub(crate) fn listed(&self) -> Option<usize> {
        self.voter_list().map(|list| list.voters())
    }

    pub(crate) fn set_voter_list(&self, list: OfflineVoterList) {
        *self.voter_list.lock().unwrap_or_else(PoisonError::into_inner) = Some(Arc::new(list));
    }

    fn voter_list(&self) -> Option<Arc<OfflineVoterList>> {
        self.voter_list.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Returns the name of the voter in `visit`, if the offline voter list has it.
    pub(crate) fn name_of(&self, visit: &Visit) -> Option<String> {
        self.voter_list()?.name_by_hash(visit.listed.as_ref()?).map(str::to_owned)
    }

    pub(crate) fn list(&self) -> Vec<ListedVoter> {
        let visits = self.context.day().visits.into_values();
        let admitted = visits.filter(|visit| matches!(visit.progress(), VisitState::Due | VisitState::Given));
        let admitted: BTreeMap<_, _> = admitted.filter_map(|visit| Some((visit.listed?, visit.at_ms))).collect();
        let list = self.voter_list();
        let voters = list.iter().flat_map(|list| list.names()).filter(|(_, name)| !name.is_empty());
        let listed = |(place, name): (&_, &String)| ListedVoter {
            name: name.clone(),
            admitted_ms: admitted.get(place).copied(),
        };
        let mut voters: Vec<ListedVoter> = voters.map(listed).collect();
        voters.sort_by(|one, other| one.name.cmp(&other.name));
        voters
    }
}

/// Returns the confidential body of an identification, or `None` for any other record.
fn read_secret(identification: &Submission) -> Option<IdentificationSecret> {
    codec::decode(&identification.confidential, CONFIDENTIAL_BYTES_MAX).ok()
}

/// Whether an identification has the registry's attestation, which an offline one lacks.
fn is_attested(identification: &Submission) -> bool {
    read_secret(identification).is_some_and(|secret| !secret.attestation.is_empty())
}
