//! Finds what is wrong at each station, and ranks the stations. The ledger says what has been recorded, and the
//! enrolment service adds what only a heartbeat can show.

use crate::service::{Board, Contact, StationStatus};
use crate::warnings::seated_signers;
use std::collections::{BTreeMap, BTreeSet};
use tamga_labels::publication::StationTurnout;
use tamga_ledger::assessment::{Agreement, Source, Step, UnitAssessment};
use tamga_ledger::irregularities::{KeyIrregularity, key_notes_of};
use tamga_ledger::kinds::{Basis, HolderClass, Stage, Station};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::results::Results;
use tamga_ledger::state::{Legal, State, UnitStatus};
use tamga_ledger::verdict::{FlagCode, Verdict};
use tamga_words::Language;

/// A station is considered out of contact after this long without a heartbeat. Stations send one at least every 75
/// seconds.
const SILENCE_MS_MAX: u64 = 120_000;

/// The flags that only say that two accounts differ. The assessment decides whether that needs attention.
const ASSESSED_FLAGS: [FlagCode; 7] = [
    FlagCode::Correction,
    FlagCode::PapersDiffer,
    FlagCode::OpeningDiffers,
    FlagCode::CellDiffers,
    FlagCode::PapersAboveIdentified,
    FlagCode::BallotsAboveAdmitted,
    FlagCode::SurplusBallots,
];

/// A problem at a station that needs the commission's attention. The variants are ordered from most to least serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum StationProblem {
    NotEnrolled,
    NotOpened,
    NoContact,
    Suspended,
    Offline,
    NotClosed,
    NoMajority,
    ProtocolBlocked,
    ProtocolMissing,
    LateAdmissions,
    AuditDiffers,
    FiguresDiffer,
    ProtocolFlagged,
    SurplusKeys,
    NoVoterList,
    ScanMissing,
}

impl StationProblem {
    /// Returns this value's identifier in the status board's filter, such as `not-opened`.
    pub(super) const fn slug(self) -> &'static str {
        match self {
            Self::NotEnrolled => "not-enrolled",
            Self::NotOpened => "not-opened",
            Self::NoContact => "no-contact",
            Self::Suspended => "suspended",
            Self::Offline => "offline",
            Self::NotClosed => "not-closed",
            Self::ProtocolBlocked => "protocol-blocked",
            Self::ProtocolMissing => "protocol-missing",
            Self::LateAdmissions => "late-admissions",
            Self::AuditDiffers => "audit-differs",
            Self::FiguresDiffer => "figures-differ",
            Self::ProtocolFlagged => "protocol-flagged",
            Self::NoMajority => "no-majority",
            Self::SurplusKeys => "surplus-keys",
            Self::NoVoterList => "no-voter-list",
            Self::ScanMissing => "scan-missing",
        }
    }

    pub(super) const fn title(self, language: Language) -> &'static str {
        match self {
            Self::NotEnrolled => language.say_as("board", "Not enrolled"),
            Self::NotOpened => language.say_as("board", "Not opened"),
            Self::NoContact => language.say_as("board", "No contact"),
            Self::Suspended => language.say_as("board", "Voting suspended"),
            Self::Offline => language.say_as("board", "Working offline"),
            Self::NotClosed => language.say_as("board", "Not closed"),
            Self::ProtocolBlocked => language.say_as("board", "Protocol blocked"),
            Self::ProtocolMissing => language.say_as("board", "Protocol missing"),
            Self::LateAdmissions => language.say("Late admissions"),
            Self::AuditDiffers => language.say_as("board", "Paper audit calls for a recount"),
            Self::FiguresDiffer => language.say("Figures need a second look"),
            Self::ProtocolFlagged => language.say_as("board", "Protocol flagged"),
            Self::NoMajority => language.say_as("board", "Too few members to sign"),
            Self::SurplusKeys => language.say_as("board", "Surplus keys"),
            Self::NoVoterList => language.say_as("board", "No offline voter list"),
            Self::ScanMissing => language.say_as("board", "Scan missing"),
        }
    }
}

/// One station's row on the console's status board.
pub(super) struct BoardRow<'a> {
    pub(super) station: &'a Station,
    pub(super) problems: BTreeSet<StationProblem>,
    /// The status of the station's main unit, as opposed to its mobile boxes.
    pub(super) status: UnitStatus,
    /// Whether the result includes a hand protocol from each of the station's units that must file one.
    pub(super) is_counted: bool,
    pub(super) is_annulled: bool,
    /// The voters admitted here. Without a roll, those of the counted protocol, if there is one.
    pub(super) voters: Option<u64>,
    /// One of the station's units whose figures differ, but too little to be a problem.
    pub(super) slight_difference: Option<&'a UnitAssessment>,
    /// The station's chair and last heartbeat, from the enrolment service.
    pub(super) live: Option<&'a StationStatus>,
}

/// Returns the stations whose main unit (not a mobile box) has an unrevoked device key and enough unrevoked member keys
/// to sign a hand protocol.
pub(super) fn enrolled_stations(state: &State) -> BTreeSet<u32> {
    let mut members: BTreeMap<u32, u32> = BTreeMap::new();
    let mut with_device = BTreeSet::new();
    for key in state.keys().filter_map(|(id, _)| state.key(id)).filter(|key| key.revoked.is_none()) {
        match (key.class, key.scope.station()) {
            _ if matches!(key.scope, Scope::Unit(unit) if unit.is_mobile()) => {}
            (HolderClass::Member, Some(station)) => *members.entry(station).or_default() += 1,
            (HolderClass::Device, Some(station)) => drop(with_device.insert(station)),
            _ => {}
        }
    }
    let quorum = state.election().map_or(1, |election| election.member_quorum);
    with_device.retain(|station| members.get(station).is_some_and(|count| *count >= quorum));
    with_device.retain(|station| !lacks_majority(state, *station));
    with_device
}

/// Returns whether the valid keys in a station's seats are too few for a hand protocol.
fn lacks_majority(state: &State, station: u32) -> bool {
    let quorum = state.election().map_or(0, |election| state.definition().protocol_quorum(election, station));
    seated_signers(state, UnitId { station, unit: 1 }) < quorum as usize
}

/// Returns whether a station has a valid key beyond the seats or machines that the definition gives it.
fn has_surplus_keys(state: &State, station: u32) -> bool {
    let notes = key_notes_of(state, station);
    let mut surplus = notes.iter().filter(|note| note.irregularity == KeyIrregularity::Surplus);
    surplus.any(|note| {
        let latest = std::iter::successors(Some(note.key), |key| state.replacement_of(key)).last();
        latest.and_then(|id| state.key(&id)).is_some_and(|key| key.revoked.is_none())
    })
}

/// Returns a row for every station except the unused spares, worst first. `irregular` holds the verdicts of flagged
/// entries by leaf, and `audit_recounts` the units whose recount the paper audit calls for.
pub(super) fn rank_stations<'a>(
    state: &'a State,
    irregular: &BTreeMap<u64, Verdict>,
    assessment: Option<&'a Results>,
    audit_recounts: &[UnitId],
    live: Option<&'a Board>,
    now_ms: u64,
) -> Vec<BoardRow<'a>> {
    let statuses = live.iter().flat_map(|board| &board.stations);
    let statuses: BTreeMap<u32, &StationStatus> = statuses.map(|status| (status.station, status)).collect();
    let survey = Survey {
        state,
        irregular,
        legal: state.legal_at(now_ms),
        enrolled: enrolled_stations(state),
        noticed: state.protocol_notices().map(|(unit, ..)| unit).collect(),
        assessment,
        audit_recounts,
        now_ms,
        service_ms: live.map_or(now_ms, |board| board.now_ms),
    };
    let stations = state.definition().stations().values().filter(|one| !state.is_unused_spare(one.number));
    let mut rows: Vec<_> = stations.map(|one| survey.row(one, statuses.get(&one.number).copied())).collect();
    rows.sort_by_key(|row| (row.problems.is_empty(), row.problems.first().copied()));
    rows
}

/// The data from which every row of the status board is computed.
struct Survey<'a, 'b> {
    state: &'a State,
    irregular: &'b BTreeMap<u64, Verdict>,
    legal: Legal,
    enrolled: BTreeSet<u32>,
    /// The units that have signed a protocol during their embargo.
    noticed: BTreeSet<UnitId>,
    assessment: Option<&'a Results>,
    audit_recounts: &'b [UnitId],
    now_ms: u64,
    /// The current time on the enrolment service's clock, which also timestamps the heartbeats.
    service_ms: u64,
}

impl<'a> Survey<'a, '_> {
    fn row(&self, station: &'a Station, live: Option<&'a StationStatus>) -> BoardRow<'a> {
        let state = self.state;
        if state.definition().is_protocols_only() {
            return self.published_row(station);
        }
        let all_units = || station.units.iter().map(|unit| UnitId { station: station.number, unit: *unit });
        let units = || all_units().filter(|unit| !self.legal.is_annulled(*unit));
        let room = state.unit(UnitId { station: station.number, unit: 1 });
        let status = room.map_or(UnitStatus::NotOpened, |room| room.status);
        let is_annulled = units().next().is_none();
        let has_count =
            |unit| state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand)).is_some_and(|one| !one.blocked);
        let is_counted =
            status == UnitStatus::Closed && units().filter(|unit| state.is_due(*unit, Basis::Hand)).all(has_count);
        let mut problems: BTreeSet<StationProblem> = units().flat_map(|unit| self.unit_problems(unit)).collect();
        problems.extend(units().filter_map(|unit| self.count_problem(unit)));
        let is_enrolled = self.enrolled.contains(&station.number);
        let has_begun = self.now_ms >= station.opens_ms;
        if status == UnitStatus::NotOpened && !is_annulled {
            problems.extend((!is_enrolled).then_some(StationProblem::NotEnrolled));
            problems.extend((is_enrolled && has_begun).then_some(StationProblem::NotOpened));
        }
        let must_sign = status != UnitStatus::NotOpened && !is_counted && !is_annulled;
        problems.extend((must_sign && lacks_majority(state, station.number)).then_some(StationProblem::NoMajority));
        problems.extend(has_surplus_keys(state, station.number).then_some(StationProblem::SurplusKeys));
        // A station may switch its computer off once its protocols are in the ledger.
        if let Some(live) = live.filter(|_| is_enrolled && !is_counted && !is_annulled) {
            problems.extend(self.contact_problems(live.contact.as_ref(), status, has_begun));
        }
        let voters = Some(all_units().filter_map(|unit| state.unit(unit)).map(|unit| unit.identified()).sum());
        let slight_difference = units().find_map(|unit| self.find_slight_difference(unit));
        BoardRow { station, problems, status, is_counted, is_annulled, voters, slight_difference, live }
    }

    /// Builds a row of a ledger of protocols, where a station's protocol is all that is known about it.
    fn published_row(&self, station: &'a Station) -> BoardRow<'a> {
        let state = self.state;
        let id = UnitId { station: station.number, unit: 1 };
        let protocol = state.unit(id).and_then(|unit| unit.protocol(Basis::Hand));
        let is_annulled = self.legal.is_annulled(id);
        let is_over = protocol.is_some() || self.now_ms >= state.closing_hour_ms(id, &self.legal);
        let counted = protocol.filter(|one| !one.blocked);
        let found = [
            (StationProblem::ProtocolBlocked, protocol.is_some_and(|one| one.blocked)),
            (StationProblem::ProtocolMissing, (is_over && protocol.is_none()) || state.awaits_recount(id, &self.legal)),
        ];
        let problems = found.into_iter().filter_map(|(problem, applies)| (applies && !is_annulled).then_some(problem));
        let voters = counted
            .filter(|_| !is_annulled)
            .and_then(|one| StationTurnout::new(state.definition(), id.station, &one.lines, &one.counts).voters);
        BoardRow {
            station,
            problems: problems.chain(self.count_problem(id).filter(|_| !is_annulled)).collect(),
            status: if is_over { UnitStatus::Closed } else { UnitStatus::NotOpened },
            is_counted: counted.is_some(),
            is_annulled,
            voters,
            slight_difference: self.find_slight_difference(id),
            live: None,
        }
    }

    fn find_slight_difference(&self, id: UnitId) -> Option<&'a UnitAssessment> {
        self.assessment?.unit(id).filter(|unit| unit.status == Agreement::Differs && !unit.needs_attention)
    }

    /// Returns what the assessment has against a unit's figures, or else whether its protocol has some other flag.
    fn count_problem(&self, id: UnitId) -> Option<StationProblem> {
        let protocol = self.state.unit(id)?.protocol(Basis::Hand);
        // A blocked protocol is a problem of its own.
        if protocol.is_some_and(|one| one.blocked) {
            return None;
        }
        // An audit that has failed calls for a recount even where the difference is slight.
        if self.audit_recounts.contains(&id) {
            return Some(StationProblem::AuditDiffers);
        }
        let unit = self.assessment.and_then(|assessment| assessment.unit(id));
        if let Some(unit) = unit.filter(|unit| unit.needs_attention) {
            // Before version 5 of the rules, the assessment names a court in place of a recount.
            let is_audit = matches!(unit.step, Some(Step::Recount | Step::Court))
                && unit.differing().any(|one| one.source == Source::Audit);
            return Some(if is_audit { StationProblem::AuditDiffers } else { StationProblem::FiguresDiffer });
        }
        let is_open = |flag: FlagCode| {
            !ASSESSED_FLAGS.contains(&flag) && unit.is_none_or(|unit| unit.explanation(flag).is_none())
        };
        let mut flags = self.irregular.get(&protocol?.leaf)?.flags().iter();
        flags
            .any(|flag| FlagCode::from_number(flag.code).is_none_or(is_open))
            .then_some(StationProblem::ProtocolFlagged)
    }

    fn contact_problems(&self, contact: Option<&Contact>, status: UnitStatus, has_begun: bool) -> Vec<StationProblem> {
        let is_silent = contact.is_none_or(|one| self.service_ms.saturating_sub(one.at_ms) > SILENCE_MS_MAX);
        let heartbeat = contact.map(|one| one.heartbeat).filter(|_| status != UnitStatus::Closed);
        let found = [
            (StationProblem::NoContact, is_silent && has_begun && self.state.seal(Stage::Results).is_none()),
            (StationProblem::Offline, heartbeat.is_some_and(|one| one.is_offline)),
            (StationProblem::NoVoterList, heartbeat.is_some_and(|one| !one.has_voter_list)),
        ];
        found.into_iter().filter_map(|(problem, applies)| applies.then_some(problem)).collect()
    }

    fn unit_problems(&self, id: UnitId) -> Vec<StationProblem> {
        let state = self.state;
        let is_over = self.now_ms >= state.closing_hour_ms(id, &self.legal);
        let late = state.late_admissions(id);
        let has_late = !late.unconfirmed.is_empty() || !late.unsigned.is_empty();
        let late =
            (has_late && state.is_open_to_late_admissions(Scope::Unit(id))).then_some(StationProblem::LateAdmissions);
        let Some(unit) = state.unit(id).filter(|unit| unit.status != UnitStatus::NotOpened) else {
            // A mobile box that never left must be declared unused, or the Voting seal is flagged.
            let is_forgotten = id.is_mobile() && is_over && state.is_due(id, Basis::Hand);
            return is_forgotten.then_some(StationProblem::NotClosed).into_iter().chain(late).collect();
        };
        let is_closed = unit.status == UnitStatus::Closed;
        let is_finished = is_closed && (state.last_batch_is_in(unit) || state.closed_by_commission(id).is_some());
        let protocol = unit.protocol(Basis::Hand);
        let is_embargoed = || self.noticed.contains(&id) && state.is_embargoed(Scope::Unit(id), self.now_ms);
        let is_missing = is_closed && protocol.is_none() && !is_embargoed();
        let found = [
            (StationProblem::Suspended, unit.status == UnitStatus::Suspended),
            (StationProblem::Offline, unit.offline && !is_closed),
            (StationProblem::NotClosed, is_over && !is_finished),
            (
                StationProblem::ProtocolBlocked,
                protocol.is_some_and(|one| one.blocked) || has_unconfirmed_pile(state, id),
            ),
            (StationProblem::ProtocolMissing, is_missing || state.awaits_recount(id, &self.legal)),
        ];
        found.into_iter().filter_map(|(problem, applies)| applies.then_some(problem)).chain(late).collect()
    }
}

/// Returns whether one of the unit's hidden cells stays out of its total until the protocol is confirmed.
pub(super) fn has_unconfirmed_pile(state: &State, unit: UnitId) -> bool {
    let protocol = state.unit(unit).and_then(|unit| unit.protocol(Basis::Hand));
    protocol.is_some_and(|one| one.cells.keys().any(|number| state.cell_awaits_confirmation(unit, *number)))
}
