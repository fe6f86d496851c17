//! Turns the requests whose key forms have arrived on paper into key registrations and replacements.
//!
//! This runs at the commission, and trusts nothing that the service sent. A request is approved only if its own content
//! hashes to a form code that somebody has typed, so the signed paper vouches for every name and key in it.

use super::Appointee;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use tamga_author::author::with_required_kinds;
use tamga_enrolment::{EnrolmentRequest, FormCode, RequestedMember, fingerprint};
use tamga_ledger::ids::{ElectionId, KeyId, PublicKey};
use tamga_ledger::kinds::{
    GRANTS_MAX, HolderClass, KeyGrant, KeyRegistration, KeyReplacement, ReplacementKey, RotationReason,
};
use tamga_ledger::record::{Scope, UnitId};
use tamga_words::spelling::same;

/// A computer's enrolment request, with at least one key that is not in the ledger yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct PendingRequest {
    /// The station's number.
    pub station: u32,
    /// The station's code, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) station_code: Option<String>,
    /// The number of the unit that the computer serves: 1 for the polling room, 2 or higher for a mobile box.
    pub unit: u32,
    /// When the service received the request, in Unix milliseconds.
    pub received_ms: u64,
    pub(super) request: EnrolmentRequest,
    pub(super) appointed: Vec<Appointee>,
    /// The keys in the enrolment request that are already registered in the ledger.
    pub(super) registered: Vec<PublicKey>,
    /// The id of the still-valid key of another computer that is already enrolled for this unit, if there is one.
    pub(super) old_device: Option<KeyId>,
    /// The unit's enrolled member keys that are still valid but are missing from this request.
    pub(super) old_members: Vec<KeyId>,
    /// The number of the station's seats.
    pub(super) seats: Option<u32>,
}

/// An appointed member, paired with their key from an enrolment request. Either one may be missing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestRow {
    /// The member's row in the commission's table of appointed members.
    pub appointed: Option<Appointee>,
    /// The member's name as given in the enrolment request, or `None` if the request omits this member.
    pub name: Option<String>,
    /// The fingerprint of the member's key.
    pub fingerprint: Option<String>,
    /// Whether the member's key is already in the ledger.
    pub is_registered: bool,
}

impl RequestRow {
    /// Returns whether this row's key belongs to someone who is not in the table of appointed members.
    #[must_use]
    pub(crate) const fn name_differs(&self) -> bool {
        self.appointed.is_none()
    }
}

impl PendingRequest {
    /// Matches the members in the enrolment request against the table of appointed members, by name. Members who are
    /// not in the table are listed last.
    #[must_use]
    pub fn rows(&self) -> Vec<RequestRow> {
        let row = |appointed: Option<&Appointee>, member: Option<&RequestedMember>| RequestRow {
            appointed: appointed.cloned(),
            name: member.map(|member| member.seat.name.clone()),
            fingerprint: member.map(|member| fingerprint(&member.key)),
            is_registered: member.is_some_and(|member| self.registered.contains(&member.key)),
        };
        let mut unmatched: Vec<&RequestedMember> = self.request.members.iter().collect();
        let mut rows = Vec::new();
        for appointed in &self.appointed {
            let exact = unmatched.iter().position(|member| member.seat.name == appointed.name);
            let found =
                exact.or_else(|| unmatched.iter().position(|member| same(&member.seat.name) == same(&appointed.name)));
            rows.push(row(Some(appointed), found.map(|index| unmatched.remove(index))));
        }
        rows.extend(unmatched.into_iter().map(|member| row(None, Some(member))));
        rows
    }

    /// Returns the number of the desk that the computer serves in its unit, from 1.
    #[must_use]
    pub fn desk(&self) -> u32 {
        self.request.card.desk()
    }

    /// Returns the names and keys on the request's key form.
    pub(crate) const fn form(&self) -> &EnrolmentRequest {
        &self.request
    }

    /// Returns the fingerprint of the computer's own key.
    #[must_use]
    pub(crate) fn machine_fingerprint(&self) -> String {
        fingerprint(&self.request.card.record_key)
    }

    /// Whether approving the request revokes the key of the computer that serves the unit now.
    #[must_use]
    pub(crate) const fn replaces_machine(&self) -> bool {
        self.old_device.is_some()
    }

    /// Whether approving the request revokes any key.
    #[must_use]
    pub const fn is_replacement(&self) -> bool {
        self.replaces_machine() || !self.old_members.is_empty()
    }

    /// Returns whether the request adds a member's key that would hold no seat.
    fn exceeds_seats(&self) -> bool {
        self.seats.is_some_and(|seats| self.request.members.len() > seats as usize)
            && self.split_new_keys().1.iter().any(|grant| grant.class == HolderClass::Member)
    }

    /// Splits the new keys into replacements for old keys and plain additions.
    fn split_new_keys(&self) -> (Vec<ReplacementKey>, Vec<KeyGrant>) {
        let own: Vec<KeyId> = self.request.keys().map(|key| key.id()).collect();
        let mut old_members = self.old_members.iter().copied().filter(|old| !own.contains(old));
        let mut replaced = Vec::new();
        let mut added = Vec::new();
        for grant in self.request.grants().into_iter().filter(|grant| !self.registered.contains(&grant.key)) {
            // All members' keys have the same permissions, so it does not matter which replaces which.
            match if grant.class == HolderClass::Device { self.old_device } else { old_members.next() } {
                Some(old) => {
                    let KeyGrant { key, class, scope, possession, .. } = grant;
                    replaced.push(ReplacementKey { old, key, class, scope, possession });
                }
                None => added.push(grant),
            }
        }
        replaced.sort_by_key(|key| key.old);
        (replaced, added)
    }
}

/// The reason a typed form code did not lead to an approval.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("approval")]
#[allow(missing_docs, reason = "the messages describe the variants and their fields")]
pub enum ApprovalProblem {
    #[error("line {line}: a form code has 20 Latin letters and digits")]
    Malformed { line: usize },
    #[error("line {line}: no waiting request has this form code")]
    NoSuchRequest { line: usize },
    #[error("line {line}: another form of station {station} is already in this list")]
    SecondForm { line: usize, station: String },
    #[error("line {line}: the keys of station {station} are already waiting for signatures")]
    AlreadyQueued { line: usize, station: String },
    #[error("line {line}: station {station} asks for more keys than it has appointed members")]
    TooManyKeys { line: usize, station: String },
    #[error("line {line}: the request of station {station} has an invalid key")]
    InvalidKey { line: usize, station: String },
    #[error("line {line}: station {station} asks for more keys than it has seats")]
    BeyondSeats { line: usize, station: String },
}

/// The result of approving enrolment requests: the records that register their keys, and any problems.
#[derive(Debug, Clone, Default)]
pub struct Approval {
    /// The stations whose requests were approved, in the order in which their form codes were typed.
    pub stations: Vec<u32>,
    /// The reason for each entered form code that could not be approved.
    pub problems: Vec<ApprovalProblem>,
    /// The bodies of the Key records to submit. Each record has election-wide scope. One computer's keys are never
    /// split across two records.
    pub registrations: Vec<KeyRegistration>,
    /// The bodies of KeyReplacement records, with their scopes.
    pub replacements: Vec<(Scope, KeyReplacement)>,
}

/// Approves the enrolment requests whose form codes appear in `typed`, which has one code per line.
///
/// `is_queued` returns whether a key is in a record that is already awaiting signatures.
#[must_use]
pub fn approve(
    election: &ElectionId,
    requests: &[PendingRequest],
    typed: &str,
    is_queued: impl Fn(&PublicKey) -> bool,
) -> Approval {
    let by_code: BTreeMap<FormCode, &PendingRequest> =
        requests.iter().map(|pending| (pending.request.form_code(election), pending)).collect();
    let mut approval = Approval::default();
    let mut units = BTreeSet::new();
    for (line, text) in (1..).zip(typed.lines()).filter(|(_, text)| !text.trim().is_empty()) {
        let code = FormCode::parse(text).ok_or(ApprovalProblem::Malformed { line });
        let found = code.and_then(|code| by_code.get(&code).copied().ok_or(ApprovalProblem::NoSuchRequest { line }));
        match found.and_then(|pending| check(pending, line, election, &units, &is_queued).map(|()| pending)) {
            Ok(pending) => {
                units.insert((pending.request.unit(), pending.desk()));
                approval.add(pending);
            }
            Err(problem) => approval.problems.push(problem),
        }
    }
    approval
}

fn check(
    pending: &PendingRequest,
    line: usize,
    election: &ElectionId,
    approved: &BTreeSet<(UnitId, u32)>,
    is_queued: &impl Fn(&PublicKey) -> bool,
) -> Result<(), ApprovalProblem> {
    let request = &pending.request;
    let number = request.unit().station;
    let station = pending.station_code.clone().unwrap_or_else(|| number.to_string());
    if approved.contains(&(request.unit(), pending.desk())) {
        Err(ApprovalProblem::SecondForm { line, station })
    } else if request.keys().any(|key| !pending.registered.contains(&key) && is_queued(&key)) {
        Err(ApprovalProblem::AlreadyQueued { line, station })
    } else if request.members.len() > pending.appointed.len() {
        Err(ApprovalProblem::TooManyKeys { line, station })
    } else if pending.exceeds_seats() {
        Err(ApprovalProblem::BeyondSeats { line, station })
    } else if !request.is_valid_except(election, &pending.registered) {
        // One invalid proof would make the ledger reject the other stations in the same record.
        Err(ApprovalProblem::InvalidKey { line, station })
    } else {
        Ok(())
    }
}

impl Approval {
    fn add(&mut self, pending: &PendingRequest) {
        let station = pending.request.unit().station;
        self.stations.push(station);
        let (keys, added) = pending.split_new_keys();
        if !keys.is_empty() {
            let replacement = KeyReplacement { keys, reason: RotationReason::Lost.code() };
            self.replacements.push((Scope::Station(station), replacement));
        }
        let grants: Vec<KeyGrant> = added.into_iter().map(with_required_kinds).collect();
        match self.registrations.last_mut() {
            Some(last) if last.grants.len() + grants.len() <= GRANTS_MAX => last.grants.extend(grants),
            _ if grants.is_empty() => {}
            _ => self.registrations.push(KeyRegistration { grants }),
        }
    }
}
