//! What the station itself knows of its day: whom it has identified, whose ballot is still due, what turned out later.
//!
//! One file, encrypted to the device's key and replaced as a whole before an answer is shown. Voters are in it by the first
//! bytes of their keyed tags, as on the ledger's roll. Neither a personal number nor a choice nor a paper's number is in it.

use super::count::Count;
use crate::counting::{OpeningKey, seal_to};
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_ledger::ids::{ElectionId, KeyId, RecordId, RollLeaf};
use tamga_ledger::kinds::{Counters, Phase, StationPhase};
use tamga_ledger::promise::Judged;
use tamga_ledger::verdict::{FlagCode, Refusal, Verdict};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::Entropy;

const HEADER: &[u8] = b"tamga station book v1\n";
const BYTES_MAX: usize = 64 << 20;

/// A voter whom this station has asked about or identified.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Visit {
    /// When the voter was here first, ms UTC.
    #[n(0)]
    pub at_ms: u64,
    /// Which ballot; 0 where it is not known.
    #[n(1)]
    pub constituency: u32,
    /// Whether another constituency's voter was here.
    #[n(2)]
    pub remote: bool,
    /// What this station has written about the voter, newest last; more than one if the line broke in between.
    #[n(3)]
    pub records: Vec<RecordId>,
    /// Where these records are, as far as it is known.
    #[n(4)]
    pub leaves: Vec<u64>,
    /// A number of [`Progress`], or why the voter was not admitted. 4: admitted elsewhere before; 5: here, by the machine whose
    /// place this one took.
    #[n(5)]
    pub progress: u8,
    /// Which voter of the station's own list it is, in the pack of this day.
    #[n(6)]
    pub listed: Option<[u8; 16]>,
}

/// How far a visit has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Progress {
    /// The ledger was asked, and has not answered yet.
    Asked = 0,
    /// Admitted; the ballot is due.
    Due = 1,
    /// Admitted; the ballot was handed out.
    Given = 2,
    /// Not admitted.
    Refused = 3,
}

impl Visit {
    /// How far it has come.
    #[must_use]
    pub const fn progress(&self) -> Progress {
        match self.progress {
            1 => Progress::Due,
            2 => Progress::Given,
            3 | Self::ELSEWHERE | Self::ON_FAILED_MACHINE => Progress::Refused,
            _ => Progress::Asked,
        }
    }

    const ELSEWHERE: u8 = 4;
    pub(super) const ON_FAILED_MACHINE: u8 = 5;

    /// The ledger has said that the voter was admitted elsewhere. That holds without a line, too.
    #[must_use]
    pub const fn was_elsewhere(&self) -> bool {
        self.progress == Self::ELSEWHERE
    }

    /// The voter was admitted here before, by the machine whose place this one took.
    #[must_use]
    pub const fn was_on_failed_machine(&self) -> bool {
        self.progress == Self::ON_FAILED_MACHINE
    }
}

/// Something that turned out when the line was back, and that people have to settle.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Conflict {
    /// When the voter was here, ms UTC.
    #[n(0)]
    pub at_ms: u64,
    /// This station's entry.
    #[n(1)]
    pub leaf: u64,
    /// The entry by which the voter had been admitted elsewhere before; none if the ledger refused the identification.
    #[n(2)]
    pub first: Option<u64>,
    /// Why the ledger refused; 0 if it did not.
    #[n(3)]
    pub refusal: u16,
}

/// A report that members of the unit have signed.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Report {
    /// Its record.
    #[n(0)]
    pub record: RecordId,
    /// A number of [`Phase`]; 0 for a voter who has left without a ballot.
    #[n(1)]
    pub phase: u8,
    /// When it was signed, ms UTC.
    #[n(2)]
    pub at_ms: u64,
    /// Where it is in the ledger; none while that is not known.
    #[n(3)]
    pub leaf: Option<u64>,
    /// Why the ledger refused it; 0 if it did not.
    #[n(4)]
    pub refusal: u16,
    /// Whether it was signed elsewhere: with commands, or on another machine.
    #[n(5)]
    pub elsewhere: Option<bool>,
    /// The identification of the voter who has left without a ballot; none where the report is about the unit.
    #[n(6)]
    pub about: Option<RecordId>,
    /// Serial numbers of equipment that it names, or else seals.
    #[n(7)]
    pub named: Option<Vec<String>>,
}

/// What a report names, as [`Report::named`] has it.
pub(super) fn named(phase: &StationPhase) -> Option<Vec<String>> {
    let has_equipment = [Phase::Open as u8, Phase::Replace as u8].contains(&phase.phase);
    Some(if has_equipment { phase.equipment.clone() } else { phase.seals.clone() })
}

/// Voters of this unit who were not admitted on this machine, as a node counts them in the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Elsewhere {
    /// Own constituency's, and others'.
    #[n(0)]
    pub admitted: [u32; 2],
    /// Until when, ms UTC.
    #[n(1)]
    pub at_ms: u64,
}

/// The content of the book.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Day {
    /// What members have signed, in order.
    #[n(0)]
    pub reports: Vec<Report>,
    /// Voters by roll leaf.
    #[n(1)]
    pub visits: BTreeMap<RollLeaf, Visit>,
    /// What people have to settle.
    #[n(2)]
    pub conflicts: Vec<Conflict>,
    /// Voters identified without a line.
    #[n(3)]
    pub identified_offline: u32,
    /// Voters on the paper list, as the zero report has them.
    #[n(4)]
    pub list_total: Option<u32>,
    /// What was counted last.
    #[n(5)]
    pub counters: Option<Counters>,
    /// The protocol of the count by hand.
    #[n(6)]
    pub count: Option<Count>,
    /// Voters whom another machine had admitted here before it failed, by the members' word: own constituency's, and others'.
    #[n(7)]
    pub before: Option<[u32; 2]>,
    /// Likewise, by the ledger's.
    #[n(8)]
    pub elsewhere: Option<Elsewhere>,
    /// The highest record number of each member that the ledger is known to have.
    #[n(9)]
    pub numbers: Option<BTreeMap<KeyId, u64>>,
    /// Until when an act has extended voting here, ms UTC.
    #[n(10)]
    pub extended_ms: Option<u64>,
    /// The protocol that `count` is to replace: it stays in force if the members give the correction up.
    #[n(11)]
    pub corrected: Option<Count>,
    /// Identifications that were on their way when the line broke, and whose voters got the ballot without a line since.
    #[n(12)]
    pub unanswered: Option<Vec<RecordId>>,
}

impl Day {
    fn last_of(&self, phases: &[Phase]) -> Option<Phase> {
        let numbers = self.reports.iter().rev().filter(|report| report.refusal == 0).map(|report| report.phase);
        numbers.filter_map(Phase::from_number).find(|phase| phases.contains(phase))
    }

    /// The unit has opened and not closed, and is not interrupted.
    #[must_use]
    pub fn is_open(&self) -> bool {
        match self.last_of(&[Phase::Open, Phase::Suspend, Phase::Resume, Phase::Close]) {
            Some(last) => matches!(last, Phase::Open | Phase::Resume),
            // This machine took the place of another one, which had opened the unit.
            None => self.has_begun(),
        }
    }

    /// The unit's reports were all signed elsewhere: this machine has no part in the day yet.
    #[must_use]
    pub fn is_new_here(&self) -> bool {
        self.reports.iter().all(|report| report.elsewhere == Some(true))
    }

    /// The unit has opened, whatever came then.
    #[must_use]
    pub fn has_begun(&self) -> bool {
        self.last_of(&[Phase::Open, Phase::Replace]).is_some()
    }

    /// The mobile box is out.
    #[must_use]
    pub fn is_box_out(&self) -> bool {
        self.last_of(&[Phase::BoxOut, Phase::BoxIn]) == Some(Phase::BoxOut)
    }

    /// The unit has closed.
    #[must_use]
    pub fn is_closed(&self) -> bool {
        self.last_of(&[Phase::Open, Phase::Resume, Phase::Close]) == Some(Phase::Close)
    }

    /// The members have declared that this machine works without a line.
    #[must_use]
    pub fn is_offline(&self) -> bool {
        let phases = [Phase::OfflineStart as u8, Phase::OfflineEnd as u8, Phase::Close as u8];
        // Another machine of the unit may have no line while this one has.
        let here = |report: &&Report| report.elsewhere != Some(true) || report.phase == Phase::Close as u8;
        let last =
            self.reports.iter().rev().filter(here).find(|report| report.refusal == 0 && phases.contains(&report.phase));
        last.is_some_and(|report| report.phase == Phase::OfflineStart as u8)
    }

    /// The members have declared the unit offline, on this machine or another.
    #[must_use]
    pub fn is_declared_offline(&self) -> bool {
        self.last_of(&[Phase::OfflineStart, Phase::OfflineEnd, Phase::Close]) == Some(Phase::OfflineStart)
    }

    /// What the ledger compares with the numbers in a report of this phase: seals of the box that is out or of the
    /// interruption, serial numbers in use. None where it compares nothing, or this machine does not know them.
    #[must_use]
    pub fn named_before(&self, phase: Phase) -> Option<Vec<&String>> {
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

    /// Members have signed a report.
    pub(super) fn report(&mut self, report: Report, phase: &StationPhase) {
        match Phase::from_number(report.phase) {
            Some(Phase::Open) => self.list_total = Some(phase.list_total),
            // This machine takes the place of another one.
            Some(Phase::Replace) if phase.list_total > 0 => {
                self.list_total = Some(phase.list_total);
                self.count_before([phase.counters.identified_local, phase.counters.identified_remote]);
            }
            Some(Phase::Balance | Phase::Close) => self.counters = Some(phase.counters),
            _ => {}
        }
        self.reports.push(Report { named: named(phase), ..report });
    }

    /// So many voters were admitted in this unit until now, by the members' word: own constituency's, and others'.
    pub(super) fn count_before(&mut self, [own, other]: [u32; 2]) {
        let [own_here, other_here] = self.here();
        self.before = Some([own.saturating_sub(own_here), other.saturating_sub(other_here)]);
    }

    /// What the ledger said about a record of this station. Hearing it twice changes nothing.
    pub(super) fn settle(&mut self, record: &RecordId, judged: &Judged) {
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
        let Some(visit) = self.visits.values_mut().find(|visit| visit.records.contains(record)) else { return };
        let had_ballot = matches!(visit.progress(), Progress::Due | Progress::Given);
        let conflict = Conflict { at_ms: visit.at_ms, leaf, first: None, refusal };
        let conflict = match &judged.verdict {
            Verdict::Accepted(flags) => {
                if !visit.leaves.contains(&leaf) {
                    visit.leaves.push(leaf);
                }
                if !had_ballot {
                    visit.progress = Progress::Due as u8;
                }
                let collision = flags.iter().find(|flag| flag.code == FlagCode::OfflineCollision.number());
                // The line broke while this station asked, and it asked again: one voter, one ballot.
                let elsewhere = collision.filter(|flag| !visit.leaves.contains(&flag.detail));
                elsewhere.map(|flag| Conflict { first: Some(flag.detail), ..conflict })
            }
            // Another record about the same voter follows.
            Verdict::Refused(_) if visit.records.last() != Some(record) => None,
            Verdict::Refused(_) if self.unanswered.iter().flatten().any(|unanswered| unanswered == record) => None,
            Verdict::Refused(_) if had_ballot => Some(conflict),
            // Where the voter was admitted is known since.
            Verdict::Refused(_) if visit.was_on_failed_machine() => None,
            Verdict::Refused(refusal) => {
                let elsewhere = *refusal == Refusal::AlreadyAdmitted;
                visit.progress = if elsewhere { Visit::ELSEWHERE } else { Progress::Refused as u8 };
                None
            }
        };
        let known = self.conflicts.iter().any(|known| known.leaf == leaf);
        self.conflicts.extend(conflict.filter(|_| !known));
    }

    /// As [`settle`](Self::settle), for a record that the device forgets next. No fact can be written in its place any more, so
    /// a refusal is a conflict if the voter has the ballot.
    pub(super) fn settle_for_good(&mut self, record: &RecordId, judged: &Judged) {
        self.forget_unanswered(record);
        self.settle(record, judged);
    }

    /// The ledger has answered, or never will.
    pub(super) fn forget_unanswered(&mut self, record: &RecordId) {
        self.unanswered.iter_mut().for_each(|all| all.retain(|one| one != record));
    }

    /// Admitted in this unit: own constituency's voters, and others'.
    #[must_use]
    pub fn admitted(&self) -> [u32; 2] {
        let elsewhere = self.before.or(self.elsewhere.map(|elsewhere| elsewhere.admitted));
        self.here_and(elsewhere.unwrap_or_default())
    }

    /// The same by the ledger's word alone, with those who were admitted here since; none before it was read.
    #[must_use]
    pub fn in_ledger(&self) -> Option<[u32; 2]> {
        self.elsewhere.map(|elsewhere| self.here_and(elsewhere.admitted))
    }

    fn here_and(&self, [own_elsewhere, other_elsewhere]: [u32; 2]) -> [u32; 2] {
        let [own, other] = self.here();
        [own + own_elsewhere, other + other_elsewhere]
    }

    /// Those of them whom this machine has admitted.
    fn here(&self) -> [u32; 2] {
        let mut admitted = [0; 2];
        for visit in self.visits.values().filter(|visit| matches!(visit.progress(), Progress::Due | Progress::Given)) {
            admitted[usize::from(visit.remote)] += 1;
        }
        admitted
    }

    /// Whether members have signed that the voter has left.
    pub(super) fn has_left(&self, visit: &Visit) -> bool {
        let reports = self.reports.iter().filter(|report| report.refusal == 0);
        reports.filter_map(|report| report.about).any(|identification| visit.records.contains(&identification))
    }

    /// Those of the admitted who have left without a ballot: own constituency's voters, and others'.
    #[must_use]
    pub fn without_ballot(&self) -> [u32; 2] {
        let mut left = [0; 2];
        for visit in self.visits.values().filter(|visit| visit.progress() == Progress::Due && self.has_left(visit)) {
            left[usize::from(visit.remote)] += 1;
        }
        left
    }

    /// Admitted, and the ballot was not handed out yet; the earliest first. Without those who have left.
    #[must_use]
    pub fn due(&self) -> Vec<&Visit> {
        let due = self.visits.values().filter(|visit| visit.progress() == Progress::Due && !self.has_left(visit));
        let mut due: Vec<&Visit> = due.collect();
        due.sort_by_key(|visit| visit.at_ms);
        due
    }
}

/// The book on disk.
#[derive(Debug)]
pub(super) struct Book {
    disk: Arc<dyn Disk>,
    entropy: Arc<dyn Entropy>,
    path: PathBuf,
    key: OpeningKey,
    about: Vec<u8>,
    day: Day,
}

impl Book {
    /// Opens the book, or begins it.
    pub(super) fn open(
        disk: Arc<dyn Disk>,
        entropy: Arc<dyn Entropy>,
        folder: &Path,
        key: OpeningKey,
        election: &ElectionId,
    ) -> io::Result<Self> {
        let (path, about) = (folder.join("book"), [HEADER, election.as_ref()].concat());
        let damaged = |what: &str| io::Error::new(io::ErrorKind::InvalidData, what.to_owned());
        let day = match disk.read(&path, BYTES_MAX as u64) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Day::default(),
            Err(error) => return Err(error),
            Ok(bytes) => {
                let sealed = bytes.strip_prefix(HEADER).ok_or_else(|| damaged("this is no station's book"))?;
                let plain = key.open(sealed, &about);
                let plain = plain.map_err(|_| damaged("the book is of another device or election, or damaged"))?;
                minicbor::decode(&plain).map_err(|error| damaged(&error.to_string()))?
            }
        };
        Ok(Self { disk, entropy, path, key, about, day })
    }

    pub(super) const fn day(&self) -> &Day {
        &self.day
    }

    /// Changes the book; durable when it returns, or not changed at all.
    pub(super) fn change(&mut self, change: impl FnOnce(&mut Day)) -> io::Result<()> {
        let mut day = self.day.clone();
        change(&mut day);
        if day == self.day {
            return Ok(());
        }
        let plain = minicbor::to_vec(&day).map_err(io::Error::other)?;
        let sealed = seal_to(self.key.public(), &plain, &self.about, &*self.entropy).map_err(io::Error::other)?;
        self.disk.replace(&self.path, &[HEADER, &sealed].concat())?;
        self.day = day;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test")]

    use super::*;
    use tamga_ledger::tree::LeafIndex;

    #[test]
    fn a_voter_of_another_station_is_remembered_for_hours_without_a_line() {
        let (voter, record) = (RollLeaf([1; 16]), RecordId([2; 32]));
        let after = |refusal| {
            let (records, leaves, progress) = (vec![record], Vec::new(), Progress::Asked as u8);
            let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
            let mut day = Day { visits: BTreeMap::from([(voter, visit)]), ..Day::default() };
            let verdict = Verdict::Refused(refusal);
            day.settle(&record, &Judged { leaf: LeafIndex::new(7).unwrap(), time_ms: 2, verdict });
            let visit = &day.visits[&voter];
            (visit.progress(), visit.was_elsewhere())
        };
        assert_eq!(after(Refusal::AlreadyAdmitted), (Progress::Refused, true));
        assert_eq!(after(Refusal::AttestationExpired), (Progress::Refused, false), "may be asked about again");
    }

    /// The voter got the ballot without a line while the record was being sent, and the ledger refused it.
    #[test]
    fn a_refusal_that_no_fact_can_follow_is_a_conflict() {
        let record = RecordId([2; 32]);
        let (records, leaves, progress) = (vec![record], Vec::new(), Progress::Given as u8);
        let visit = Visit { at_ms: 1, constituency: 1, remote: false, records, leaves, progress, listed: None };
        let visits = BTreeMap::from([(RollLeaf([1; 16]), visit)]);
        let mut day = Day { visits, unanswered: Some(vec![record]), ..Day::default() };
        let refusal = Refusal::AttestationExpired;
        let judged = Judged { leaf: LeafIndex::new(7).unwrap(), time_ms: 2, verdict: Verdict::Refused(refusal) };
        day.settle(&record, &judged);
        assert_eq!(day.conflicts, [], "a fact follows");
        day.settle_for_good(&record, &judged);
        assert_eq!(day.conflicts, [Conflict { at_ms: 1, leaf: 7, first: None, refusal: refusal.number() }]);
    }
}
