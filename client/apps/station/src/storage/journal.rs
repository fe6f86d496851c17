//! The station journal: identified voters, ballots that are still due, and the ledger's later verdicts.
//!
//! The journal is one file, encrypted to the device's key and replaced atomically before an answer is shown. Voters are
//! indexed by the first bytes of their keyed tags, as on the ledger's roll. It contains no personal numbers, votes or
//! ballot numbers.

use super::count::Count;
use super::encrypted_file::{EncryptedFile, FileContent};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use tamga_ledger::ids::{KeyId, RecordId, RollLeaf};
use tamga_ledger::kinds::{Counters, Phase, StationPhase};
use tamga_ledger::promise::Judgement;
use tamga_ledger::record::Record;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};

/// The station journal's record of a voter whom this station has looked up or identified.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Visit {
    /// The time of the voter's first visit, in milliseconds since the Unix epoch.
    #[n(0)]
    pub at_ms: u64,
    /// The constituency whose ballot the voter gets, or 0 if it is unknown.
    #[n(1)]
    pub constituency: u32,
    /// Whether the voter belongs to another constituency.
    #[n(2)]
    pub remote: bool,
    /// This station's records about the voter, newest last. There can be several if the connection failed midway.
    #[n(3)]
    pub records: Vec<RecordId>,
    /// The leaf indexes of this station's records about the voter, where known.
    #[n(4)]
    pub leaves: Vec<u64>,
    /// A [`VisitState`] as a number, or a more specific rejection code. Code 4 means that the voter was already
    /// admitted elsewhere. Code 5 means that they were admitted here, on the machine that this one replaced. Code 6
    /// means that the ledger does not have them on this station's roll. Code 7 is [`VisitState::Due`] for a voter who
    /// certainly has no ballot; under code 1, somebody may have been told to hand one out.
    #[n(5)]
    pub progress: u8,
    /// The voter's identifier in the current offline voter list, if they are on it.
    #[n(6)]
    pub listed: Option<[u8; 16]>,
}

/// The state of a voter's visit to the station.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum VisitState {
    /// The identification has been built, and its verdict is not known yet.
    Asked = 0,
    /// The voter was admitted, and nobody has confirmed that they have the ballot.
    Due = 1,
    /// The voter was admitted and has received the ballot.
    Given = 2,
    /// The voter was not admitted.
    Refused = 3,
}

impl Visit {
    /// Returns the state of the voter's visit to the station.
    #[must_use]
    pub const fn progress(&self) -> VisitState {
        match self.progress {
            1 | Self::WITHOUT_BALLOT => VisitState::Due,
            2 => VisitState::Given,
            3 | Self::ELSEWHERE | Self::ON_FAILED_MACHINE | Self::NOT_ON_ROLL => VisitState::Refused,
            _ => VisitState::Asked,
        }
    }

    const ELSEWHERE: u8 = 4;
    pub(crate) const ON_FAILED_MACHINE: u8 = 5;
    const NOT_ON_ROLL: u8 = 6;
    pub(crate) const WITHOUT_BALLOT: u8 = 7;

    /// Whether the voter is admitted and certainly has no ballot: the desk has not said to hand one out yet, or has
    /// since been told that it was not.
    pub(crate) const fn is_without_ballot(&self) -> bool {
        self.progress == Self::WITHOUT_BALLOT
    }

    /// Whether the ledger reported that the voter is not on this station's roll, whatever the offline voter list says.
    pub(crate) const fn is_off_the_roll(&self) -> bool {
        self.progress == Self::NOT_ON_ROLL
    }

    /// Whether the ledger reported that the voter was already admitted elsewhere. The answer is stored, so it is also
    /// available offline.
    #[must_use]
    pub(crate) const fn was_elsewhere(&self) -> bool {
        self.progress == Self::ELSEWHERE
    }

    /// Whether the voter was already admitted at this unit, on a machine that has since failed and been replaced.
    #[must_use]
    pub(crate) const fn was_on_failed_machine(&self) -> bool {
        self.progress == Self::ON_FAILED_MACHINE
    }
}

/// A problem with a voter's identification that came to light after the connection was restored. The commission must
/// resolve it.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Conflict {
    /// The time of the voter's visit, in milliseconds since the Unix epoch.
    #[n(0)]
    pub at_ms: u64,
    /// The leaf index of this station's identification of the voter.
    #[n(1)]
    pub leaf: u64,
    /// The leaf index of the voter's earlier admission elsewhere, or `None` if the ledger rejected this station's
    /// identification.
    #[n(2)]
    pub first: Option<u64>,
    /// The ledger's rejection code for the identification, or 0 if it was not rejected.
    #[n(3)]
    pub refusal: u16,
}

/// A report that members of the unit have signed.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct MemberReport {
    /// The id of the report's record.
    #[n(0)]
    pub record: RecordId,
    /// A [`Phase`] value, or 0 if the report says that a voter left without a ballot. Values above 100 stand for
    /// `UnitSetup` records, such as a report of a failed scanner: see [`MemberReport::setup`].
    #[n(1)]
    pub phase: u8,
    /// When the report was signed, in milliseconds since the Unix epoch.
    #[n(2)]
    pub at_ms: u64,
    /// The report's leaf in the ledger, or `None` until that is known.
    #[n(3)]
    pub leaf: Option<u64>,
    /// The ledger's rejection code for the report, or 0 if it was not rejected.
    #[n(4)]
    pub refusal: u16,
    /// Whether the report was signed elsewhere: on the command line or on another machine.
    #[n(5)]
    pub elsewhere: Option<bool>,
    /// If the report says that a voter left without a ballot, the record id of that voter's identification. `None` if
    /// the report is about the unit.
    #[n(6)]
    pub about: Option<RecordId>,
    /// The equipment serial numbers or the seal numbers that the report lists.
    #[n(7)]
    pub named: Option<Vec<String>>,
}

/// Returns the value of [`MemberReport::named`] for a phase report. For a report of opening the unit or replacing
/// equipment, this is the equipment's serial numbers. For any other report, it is the numbers of the physical seals.
pub(crate) fn listed_numbers(phase: &StationPhase) -> Option<Vec<String>> {
    let has_equipment = [Phase::Open.code(), Phase::Replace.code()].contains(&phase.phase);
    Some(if has_equipment { phase.equipment.clone() } else { phase.seals.clone() })
}

/// The number of voters admitted on this unit's other machines, as reported by a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Elsewhere {
    /// The number of admitted voters, as `[own constituency, other constituencies]`.
    #[n(0)]
    pub admitted: [u32; 2],
    /// The time up to which admissions were counted, in milliseconds since the Unix epoch.
    #[n(1)]
    pub at_ms: u64,
}

/// The content of the station journal: this machine's own account of election day.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Day {
    /// The reports that members have signed, in order.
    #[n(0)]
    pub reports: Vec<MemberReport>,
    /// The voters' visits, keyed by each voter's roll leaf.
    #[n(1)]
    pub visits: BTreeMap<RollLeaf, Visit>,
    /// The conflicts over voter identifications that the commission must resolve.
    #[n(2)]
    pub conflicts: Vec<Conflict>,
    /// The number of voters identified offline.
    #[n(3)]
    pub identified_offline: u32,
    /// The number of voters on the paper list, according to the opening (zero) report.
    #[n(4)]
    pub list_total: Option<u32>,
    /// The unit's ballot counters, as the members last reported them.
    #[n(5)]
    pub counters: Option<Counters>,
    /// The hand-count protocol.
    #[n(6)]
    pub count: Option<Count>,
    /// The number of voters admitted at this unit by a previous machine that failed. The members supply these figures,
    /// as `[own constituency, other constituencies]`.
    #[n(7)]
    pub before: Option<[u32; 2]>,
    /// The number of voters admitted on this unit's other machines, according to the ledger.
    #[n(8)]
    pub elsewhere: Option<Elsewhere>,
    /// The highest sequence number that each member has used, counting both records in the ledger and records signed on
    /// this machine.
    #[n(9)]
    pub numbers: Option<BTreeMap<KeyId, u64>>,
    /// The time until which a legal act has extended voting here, in milliseconds since the Unix epoch.
    #[n(10)]
    pub extended_ms: Option<u64>,
    /// The earlier protocol that is being corrected. It stays in force if the members abandon the correction.
    #[n(11)]
    pub corrected: Option<Count>,
    /// The identifications that were in flight when the connection failed. Their voters were then given ballots
    /// offline.
    #[n(12)]
    pub unanswered: Option<Vec<RecordId>>,
}

impl Day {
    fn last_phase_among(&self, phases: &[Phase]) -> Option<Phase> {
        let numbers = self.reports.iter().rev().filter(|report| report.refusal == 0).map(|report| report.phase);
        numbers.filter_map(Phase::from_number).find(|phase| phases.contains(phase))
    }

    /// Whether the unit has opened and is neither closed nor suspended.
    #[must_use]
    pub fn is_open(&self) -> bool {
        match self.last_phase_among(&[Phase::Open, Phase::Suspend, Phase::Resume, Phase::Close]) {
            Some(last) => matches!(last, Phase::Open | Phase::Resume),
            // This machine may have replaced the one that opened the unit.
            None => self.has_begun(),
        }
    }

    /// Returns `true` if no report has been signed on this machine yet.
    #[must_use]
    pub(crate) fn is_new_here(&self) -> bool {
        self.reports.iter().all(|report| report.elsewhere == Some(true))
    }

    /// Whether the unit has ever opened, even if it has since been suspended or closed.
    #[must_use]
    pub fn has_begun(&self) -> bool {
        self.last_phase_among(&[Phase::Open, Phase::Replace]).is_some()
    }

    /// Whether the mobile ballot box is away from the station.
    #[must_use]
    pub(crate) fn is_box_out(&self) -> bool {
        self.last_phase_among(&[Phase::BoxOut, Phase::BoxIn]) == Some(Phase::BoxOut)
    }

    /// Whether the unit has closed.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.last_phase_among(&[Phase::Open, Phase::Resume, Phase::Close]) == Some(Phase::Close)
    }

    /// Whether the members have declared this machine offline.
    #[must_use]
    pub fn is_offline(&self) -> bool {
        let phases = [Phase::OfflineStart as u8, Phase::OfflineEnd as u8, Phase::Close as u8];
        // Another machine of the unit may be offline while this one is online.
        let here = |report: &&MemberReport| report.elsewhere != Some(true) || report.phase == Phase::Close as u8;
        // The ledger rejects a switch that another machine has already reported, but this machine still makes it.
        let is_repeated = |report: &MemberReport| report.refusal == Refusal::PhaseInvalid.number() && self.is_open();
        let mut own = self.reports.iter().rev().filter(here).filter(|report| phases.contains(&report.phase));
        let last = own.find(|report| report.refusal == 0 || is_repeated(report));
        last.is_some_and(|report| report.phase == Phase::OfflineStart as u8)
    }

    /// Whether the members have declared the unit offline, on this machine or another.
    #[must_use]
    pub(crate) fn is_declared_offline(&self) -> bool {
        self.last_phase_among(&[Phase::OfflineStart, Phase::OfflineEnd, Phase::Close]) == Some(Phase::OfflineStart)
    }

    /// Returns the seal or serial numbers from earlier reports that the ledger will compare with a new report of
    /// `phase`.
    ///
    /// If a mobile box returns or voting resumes, these are the numbers of the seals applied earlier. If equipment is
    /// replaced, they are the serial numbers currently in use. Returns `None` for other phases, or if this machine does
    /// not know the numbers.
    #[must_use]
    pub(crate) fn named_before(&self, phase: Phase) -> Option<Vec<&String>> {
        let mut named: Option<Vec<&String>> = None;
        for report in self.reports.iter().filter(|report| report.refusal == 0) {
            let now = report.named.as_ref();
            match (phase, Phase::from_number(report.phase)) {
                (Phase::BoxIn, Some(Phase::BoxOut))
                | (Phase::Resume, Some(Phase::Suspend))
                | (Phase::Replace, Some(Phase::Open)) => named = now.map(|now| now.iter().collect()),
                (Phase::BoxIn, Some(Phase::BoxIn)) | (Phase::Resume, Some(Phase::Resume)) => named = None,
                (Phase::Replace, Some(Phase::Replace)) => {
                    if let (Some(in_use), Some([old, new])) = (&mut named, now.map(Vec::as_slice)) {
                        in_use.retain(|one| *one != old);
                        in_use.push(new);
                    }
                }
                _ => {}
            }
        }
        named
    }

    /// Adds a report that the members have signed.
    pub(crate) fn add_report(&mut self, report: MemberReport, phase: &StationPhase) {
        match Phase::from_number(report.phase) {
            Some(Phase::Open) => self.list_total = Some(phase.list_total),
            // This machine is replacing another one.
            Some(Phase::Replace) if phase.list_total > 0 => {
                self.list_total = Some(phase.list_total);
                self.set_admitted_before([phase.counters.identified_local, phase.counters.identified_remote]);
            }
            Some(Phase::Balance | Phase::Close) => self.counters = Some(phase.counters),
            _ => {}
        }
        self.reports.push(MemberReport { named: listed_numbers(phase), ..report });
    }

    /// Remembers the record's sequence number, so that its author does not use the number again.
    pub(crate) fn note_sequence(&mut self, record: &Record) {
        if let Some(author) = record.author_key() {
            let used = self.numbers.get_or_insert_default().entry(author).or_default();
            *used = (*used).max(record.sequence);
        }
    }

    /// Stores how many voters were admitted before this machine replaced the unit's previous one. The argument is the
    /// unit's running total as reported by its members, in the form `[own constituency, other constituencies]`. The
    /// voters admitted on this machine are subtracted from it.
    pub(crate) fn set_admitted_before(&mut self, [own, other]: [u32; 2]) {
        let [own_here, other_here] = self.admitted_here();
        self.before = Some([own.saturating_sub(own_here), other.saturating_sub(other_here)]);
    }

    /// Applies the ledger's verdict on one of this station's records. This is idempotent. After a cluster recovery, a
    /// record can get another verdict, but a voter who has or is due a ballot keeps it.
    pub(crate) fn apply_verdict(&mut self, record: &RecordId, judged: &Judgement) {
        let leaf = judged.leaf.get();
        let refusal = match &judged.verdict {
            Verdict::Refused(refusal) => refusal.number(),
            Verdict::Accepted(_) => 0,
        };
        if let Some(report) = self.reports.iter_mut().find(|report| report.record == *record) {
            (report.leaf, report.refusal) = (Some(leaf), refusal);
            return;
        }
        if let Some(count) = self.count.as_mut().filter(|count| count.record() == Some(*record)) {
            (count.leaf, count.refusal) = (Some(leaf), refusal);
            return;
        }
        for count in self.count.iter_mut().chain(&mut self.corrected) {
            count.apply_attachment_verdict(record, judged);
        }
        let Some(visit) = self.visits.values_mut().find(|visit| visit.records.contains(record)) else { return };
        let had_ballot = matches!(visit.progress(), VisitState::Due | VisitState::Given);
        let conflict = Conflict { at_ms: visit.at_ms, leaf, first: None, refusal };
        let conflict = match &judged.verdict {
            Verdict::Accepted(flags) => {
                if !visit.leaves.contains(&leaf) {
                    visit.leaves.push(leaf);
                }
                let collision = flags.iter().find(|flag| flag.code == FlagCode::OfflineCollision.number());
                // A collision with this station's own retry after a lost connection is no conflict: only one ballot was
                // issued.
                let elsewhere =
                    collision.filter(|flag| visit.records.len() == 1 || !visit.leaves.contains(&flag.detail));
                // The desk may have waited for the verdict on an offline identification before handing out the ballot.
                if !had_ballot && !visit.was_on_failed_machine() {
                    visit.progress = if elsewhere.is_some() { Visit::ELSEWHERE } else { Visit::WITHOUT_BALLOT };
                }
                elsewhere.filter(|_| had_ballot).map(|flag| Conflict { first: Some(flag.detail), ..conflict })
            }
            // A later record about the same voter decides.
            Verdict::Refused(_) if visit.records.last() != Some(record) => None,
            Verdict::Refused(_) if self.unanswered.iter().flatten().any(|unanswered| unanswered == record) => None,
            Verdict::Refused(_) if had_ballot => Some(conflict),
            // The station has since learned where the voter was admitted.
            Verdict::Refused(_) if visit.was_on_failed_machine() => None,
            Verdict::Refused(refusal) => {
                visit.progress = match refusal {
                    Refusal::AlreadyAdmitted => Visit::ELSEWHERE,
                    Refusal::NotOnRoll if !visit.remote => Visit::NOT_ON_ROLL,
                    _ => VisitState::Refused as u8,
                };
                None
            }
        };
        let Some(conflict) = conflict else { return };
        // A cluster recovery gives a record a new leaf, but the conflict is still the same one.
        let is_same =
            |known: &Conflict| known.leaf == leaf || (known.at_ms == visit.at_ms && visit.leaves.contains(&known.leaf));
        match self.conflicts.iter_mut().find(|known| is_same(known)) {
            Some(known) => *known = conflict,
            None => self.conflicts.push(conflict),
        }
    }

    /// Like [`apply_verdict`](Self::apply_verdict), but for a record that the device is about to discard. A discarded
    /// record can no longer be replaced by an offline identification. So if the record was rejected and the voter
    /// already has a ballot, this records a conflict.
    pub(crate) fn apply_final_verdict(&mut self, record: &RecordId, judged: &Judgement) {
        self.unanswered.iter_mut().for_each(|all| all.retain(|one| one != record));
        self.apply_verdict(record, judged);
    }

    /// Returns the number of voters admitted in this unit, as `[own constituency, other constituencies]`.
    #[must_use]
    pub fn admitted(&self) -> [u32; 2] {
        let elsewhere = self.before.or(self.elsewhere.map(|elsewhere| elsewhere.admitted));
        self.admitted_here_plus(elsewhere.unwrap_or_default())
    }

    /// Returns the number of voters admitted in this unit, as `[own constituency, other constituencies]`. Admissions on
    /// the unit's other machines are taken from the ledger, not from the figure that the members reported. Returns
    /// `None` if the ledger's count has not been read yet.
    #[must_use]
    pub fn in_ledger(&self) -> Option<[u32; 2]> {
        self.elsewhere.map(|elsewhere| self.admitted_here_plus(elsewhere.admitted))
    }

    fn admitted_here_plus(&self, [own_elsewhere, other_elsewhere]: [u32; 2]) -> [u32; 2] {
        let [own, other] = self.admitted_here();
        [own + own_elsewhere, other + other_elsewhere]
    }

    /// Returns the number of voters admitted on this machine, as `[own constituency, other constituencies]`.
    pub(crate) fn admitted_here(&self) -> [u32; 2] {
        let mut admitted = [0; 2];
        for visit in
            self.visits.values().filter(|visit| matches!(visit.progress(), VisitState::Due | VisitState::Given))
        {
            admitted[usize::from(visit.remote)] += 1;
        }
        admitted
    }

    /// Returns the voters who were admitted on this machine, except those who left without a ballot.
    pub(crate) fn visits_with_ballot(&self) -> impl Iterator<Item = &Visit> {
        let has_ballot = |visit: &&Visit| match visit.progress() {
            VisitState::Given => true,
            VisitState::Due => !self.has_left(visit),
            VisitState::Asked | VisitState::Refused => false,
        };
        self.visits.values().filter(has_ballot)
    }

    /// Whether the members have reported that the voter left without a ballot.
    pub(crate) fn has_left(&self, visit: &Visit) -> bool {
        let reports = self.reports.iter().filter(|report| report.refusal == 0);
        reports.filter_map(|report| report.about).any(|identification| visit.records.contains(&identification))
    }

    /// Returns the number of admitted voters who left without a ballot, as `[own constituency, other constituencies]`.
    #[must_use]
    pub fn without_ballot(&self) -> [u32; 2] {
        let mut left = [0; 2];
        for visit in self.visits.values().filter(|visit| visit.progress() == VisitState::Due && self.has_left(visit)) {
            left[usize::from(visit.remote)] += 1;
        }
        left
    }

    /// Returns the admitted voters who are still waiting for a ballot, in order of arrival. Voters who have left are
    /// excluded.
    #[must_use]
    pub fn due(&self) -> Vec<&Visit> {
        let due = self.visits.values().filter(|visit| visit.progress() == VisitState::Due && !self.has_left(visit));
        let mut due: Vec<&Visit> = due.collect();
        due.sort_by_key(|visit| visit.at_ms);
        due
    }
}

/// The station journal and its file.
pub(crate) type StationJournal = EncryptedFile<Day>;

impl FileContent for Day {
    const FILE_NAME: &'static str = "book";
    const HEADER: &'static [u8] = b"tamga station book v1\n";
}

impl StationJournal {
    pub(crate) const fn day(&self) -> &Day {
        self.content()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;
    use tamga_ledger::tree::LeafIndex;

    #[test]
    fn voter_admitted_at_another_station_is_remembered_for_offline_work() {
        let voter = RollLeaf([1; 16]);
        let record = RecordId([2; 32]);
        let after = |refusal| {
            let records = vec![record];
            let leaves = Vec::new();
            let progress = VisitState::Asked as u8;
            let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
            let mut day = Day { visits: BTreeMap::from([(voter, visit)]), ..Day::default() };
            let verdict = Verdict::Refused(refusal);
            day.apply_verdict(&record, &Judgement { leaf: LeafIndex::new(7).unwrap(), time_ms: 2, verdict });
            let visit = &day.visits[&voter];
            (visit.progress(), visit.was_elsewhere())
        };
        assert_eq!(after(Refusal::AlreadyAdmitted), (VisitState::Refused, true));
        assert_eq!(after(Refusal::AttestationExpired), (VisitState::Refused, false), "may be asked about again");
    }

    /// Tests the case in which the connection fails while an identification is in flight. The voter gets a ballot
    /// offline, and the ledger later rejects the identification.
    #[test]
    fn rejection_that_no_offline_record_can_supersede_is_a_conflict() {
        let record = RecordId([2; 32]);
        let records = vec![record];
        let leaves = Vec::new();
        let progress = VisitState::Given as u8;
        let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
        let visits = BTreeMap::from([(RollLeaf([1; 16]), visit)]);
        let mut day = Day { visits, unanswered: Some(vec![record]), ..Day::default() };
        let refusal = Refusal::AttestationExpired;
        let judged = Judgement { leaf: LeafIndex::new(7).unwrap(), time_ms: 2, verdict: Verdict::Refused(refusal) };
        day.apply_verdict(&record, &judged);
        assert_eq!(day.conflicts, [], "a fact follows");
        day.apply_final_verdict(&record, &judged);
        assert_eq!(day.conflicts, [Conflict { at_ms: 1, leaf: 7, first: None, refusal: refusal.number() }]);
    }
}
