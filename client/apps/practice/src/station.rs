//! A polling station whose members can be played automatically.
//!
//! They use the same [`Desk`] as the station's pages, so they continue from wherever a person has left off. Each action
//! does nothing if it has been done.

use crate::ballots::{FIRST_ROUND_MARKS, SECOND_ROUND_MARKS, count_pile, parliament_marks};
use crate::cluster::Cluster;
use crate::elections::ElectionKind;
use crate::keys::Keys;
use crate::people::{MEMBERS, OWN_STATION, SCANNER_STATION};
use crate::{StepResult, block_on};
use ed25519_dalek::SigningKey;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_author::author::{close_phase, open_phase, phase};
use tamga_author::counting::CountsByConstituency;
use tamga_author::paper_protocol::{Field, Figures, Sheet};
use tamga_ledger::kinds::{Code, Counters, IdentificationMethod, MemberRole, Phase, StationPhase, VoidedBallot};
use tamga_ledger::record::UnitId;
use tamga_ledger::sign::{Signer, public_key};
use tamga_station::{Desk, DeskAnswer, ReportOutcome};

/// The identification method for a voter who is recognised by a fingerprint.
const FINGERPRINT: Code<IdentificationMethod> = IdentificationMethod::Fingerprint.code();
/// The reason code for a protocol that follows a recount.
const RECOUNTED: u32 = 3;

pub(crate) const fn unit_of(station: u32) -> UnitId {
    UnitId { station, unit: 1 }
}

pub(crate) fn folder_of(cluster: &Cluster, station: u32) -> PathBuf {
    cluster.path(&format!("station-{station}"))
}

pub(crate) fn device_key(keys: &Keys, station: u32) -> StepResult<SigningKey> {
    keys.load_unencrypted(&format!("device-{station}"))
}

/// Returns the names under which the keys of a station's members are kept.
pub(crate) fn member_key_names(station: u32) -> impl Iterator<Item = String> {
    (1..=MEMBERS.lines().count()).map(move |member| format!("member-{station}-{member}"))
}

pub(crate) fn member_keys(keys: &Keys, station: u32) -> StepResult<Vec<SigningKey>> {
    let load =
        |name: String| if station == OWN_STATION { keys.load_encrypted(&name) } else { keys.load_unencrypted(&name) };
    member_key_names(station).map(load).collect()
}

pub(crate) struct Station {
    pub(crate) kind: ElectionKind,
    pub(crate) desk: Arc<Desk>,
    pub(crate) members: Vec<SigningKey>,
}

impl Station {
    pub(crate) fn number(&self) -> u32 {
        self.desk.unit().station
    }

    /// Returns the constituency whose counts the station shows.
    pub(crate) fn constituency(&self) -> u32 {
        self.desk.definition().shown_constituency(self.number())
    }

    /// Returns the number of the seal on the ballot box.
    pub(crate) fn box_seal(&self) -> String {
        format!("{}1", self.number())
    }

    /// Returns the number of the seal on the packed ballots.
    pub(crate) fn bag_seal(&self) -> String {
        format!("{}2", self.number())
    }

    /// Returns the serial number of the station's computer.
    pub(crate) fn serial_number(&self) -> String {
        format!("{}000", self.number())
    }

    /// Returns the scanner station's stored counts. A vendor may send any, and the box then holds those ballots.
    fn sent_counts(&self) -> Option<CountsByConstituency> {
        self.desk.scanner_counts().filter(|_| self.number() == SCANNER_STATION)
    }

    /// Returns the counters that match the voters whom the desk has admitted. Those who are still due a ballot leave
    /// without one.
    pub(crate) fn counters(&self) -> Counters {
        let day = self.desk.day();
        let [own, other] = day.admitted();
        let mut left = day.without_ballot();
        day.due().iter().for_each(|visit| left[usize::from(visit.remote)] += 1);
        let [own_left, other_left] = left;
        let printed_own = own.saturating_sub(own_left);
        let printed_other = other.saturating_sub(other_left);
        let ballots = printed_own + printed_other;
        let scanned = self.sent_counts().map_or(ballots, |counts| to_figure(counts.values().flatten().sum()));
        Counters {
            identified_local: own,
            identified_remote: other,
            slips: own + other,
            signatures: ballots,
            printed_own,
            printed_other,
            spoiled: 0,
            scanned: if self.desk.has_scanner() { scanned } else { 0 },
        }
    }

    /// Returns the true counts of the station's own pile of ballots, and of the visitors' pile if there is one.
    pub(crate) fn paper_counts(&self) -> CountsByConstituency {
        let definition = self.desk.definition();
        let counters = self.counters();
        let mut counts = CountsByConstituency::new();
        for ballot in definition.constituencies() {
            let is_own = ballot.number == self.constituency();
            let (marks, ballots) = match self.kind {
                ElectionKind::President if definition.is_second_round() => {
                    (SECOND_ROUND_MARKS.to_vec(), counters.signatures)
                }
                ElectionKind::President => (FIRST_ROUND_MARKS.to_vec(), counters.signatures),
                // There are two constituencies, so all visitors have the same ballot.
                ElectionKind::Parliament => (
                    parliament_marks(self.number(), ballot.number),
                    if is_own { counters.printed_own } else { counters.printed_other },
                ),
            };
            if is_own || ballots > 0 {
                counts.insert(ballot.number, count_pile(&marks, ballots, ballot.positions()));
            }
        }
        if let Some(sent) = self.sent_counts() {
            counts.values_mut().for_each(|pile| pile.fill(0));
            counts.extend(sent);
        }
        counts
    }

    /// Returns the true counts of the station's own pile, by ballot position.
    pub(crate) fn own_counts(&self) -> Vec<u64> {
        self.paper_counts().remove(&self.constituency()).unwrap_or_default()
    }

    /// Returns the base of a majority, which an audit board counts too. A second round needs no majority, and has none.
    pub(crate) fn majority_base(&self) -> Option<u32> {
        tamga_paper_audit::majority_line(self.desk.definition()).map(|_| self.counters().signatures)
    }

    /// Returns the protocol's figures that the members must count, because the desk does not know them.
    pub(crate) fn counted_figures(&self, counts: &CountsByConstituency) -> Figures {
        let own = counts.get(&self.constituency()).map_or(&[][..], Vec::as_slice);
        let ballots: u64 = own.iter().sum();
        let remote = counts.values().flatten().sum::<u64>() - ballots;
        let invalid = own.last().copied().unwrap_or(0);
        // The lines of kg-president-rehearsal and of kg-2025-rehearsal, by their numbers.
        let lines = match self.kind {
            ElectionKind::President => [(4, ballots), (6, ballots), (7, invalid), (8, ballots - invalid)],
            ElectionKind::Parliament => [(7, ballots), (8, remote), (9, invalid), (10, ballots - invalid)],
        };
        let lines = lines.map(|(line, figure)| (Field { constituency: 0, place: line - 1 }, to_figure(figure)));
        lines.into_iter().chain(list_votes(counts)).collect()
    }

    /// Returns all figures of the protocol that has these counts.
    fn fill_in(&self, sheet: &Sheet<'_>, counts: &CountsByConstituency) -> Figures {
        self.desk.known_figures(sheet).into_iter().chain(self.counted_figures(counts)).collect()
    }

    /// Returns the figures of the paper protocol on the station's wall. They are true even if the filed ones are not.
    pub(crate) fn posted_figures(&self) -> Figures {
        self.desk.sheet(None, &[]).map(|sheet| self.fill_in(&sheet, &self.paper_counts())).unwrap_or_default()
    }

    pub(crate) fn open_polls(&self) -> StepResult {
        if self.desk.day().has_begun() {
            return Ok(());
        }
        let roles = self
            .members
            .iter()
            .zip(1..)
            .map(|(key, role)| MemberRole { key: public_key(key).id(), role: Code::from_number(role) });
        self.report(&StationPhase {
            seals: vec![self.box_seal()],
            equipment: vec![self.serial_number()],
            roles: roles.collect(),
            ..open_phase(self.roll_size())
        })
    }

    /// Admits every `waves`-th voter of those who come by themselves, starting with number `wave`.
    pub(crate) fn admit_voters(&self, wave: usize, waves: usize) -> StepResult {
        let groups = [self.kind.own_voters(self.number()), self.kind.visitors(self.number())];
        for voter in groups.iter().flat_map(|voters| voters.iter().skip(wave).step_by(waves)) {
            match block_on(self.desk.identify(&voter.number.parse()?, FINGERPRINT)) {
                DeskAnswer::Ballot { .. } | DeskAnswer::StillDue { .. } | DeskAnswer::MayHaveBallot { .. } => {
                    block_on(self.desk.ballot_given())?;
                }
                answer @ (DeskAnswer::NoLine | DeskAnswer::NoAnswer | DeskAnswer::Disk(_)) => {
                    return Err(format!("station {}: {answer:?}", self.number()).into());
                }
                // The voter has voted or is a visitor at an offline desk, or a person has stopped the voting.
                _ => {}
            }
        }
        Ok(())
    }

    /// Has the members declare that the station works offline, or online again.
    pub(crate) fn declare_offline(&self, is_offline: bool) -> StepResult {
        let day = self.desk.day();
        if !day.is_open() || day.is_offline() == is_offline {
            return Ok(());
        }
        self.report(&phase(if is_offline { Phase::OfflineStart } else { Phase::OfflineEnd }))
    }

    pub(crate) fn close_polls(&self) -> StepResult {
        if self.desk.day().is_closed() {
            return Ok(());
        }
        block_on(self.desk.ballot_given())?;
        for identification in self.desk.day().due().iter().filter_map(|visit| visit.records.last()) {
            block_on(self.desk.left_without_ballot(&self.signers(), identification, VoidedBallot::NotPrinted))?;
        }
        if self.desk.has_scanner() {
            block_on(self.desk.report_scanner_counts(&self.signers(), self.paper_counts()))?;
        }
        self.report(&close_phase(self.roll_size(), self.counters(), None))
    }

    /// Types the protocol twice and signs it. Discards whatever a person has typed but not signed. If a vendor's
    /// terminal has sent the protocol, a member confirms its figures instead.
    pub(crate) fn sign_protocol(&self, counts: &CountsByConstituency) -> StepResult {
        let desk = &self.desk;
        if desk.day().count.is_some_and(|count| count.is_signed() && count.refusal == 0) {
            return Ok(());
        }
        let count = desk.day().count.filter(|count| count.refusal == 0);
        let sent = count.and_then(|count| count.device_figures().cloned());
        if sent.is_none() {
            desk.type_again()?;
        }
        let sheet = desk.sheet(None, &[]).ok_or("the election has no form")?;
        let figures = sent.unwrap_or_else(|| self.fill_in(&sheet, counts));
        for member in MEMBERS.lines().take(2) {
            desk.type_in(&sheet, member, figures.clone())?;
        }
        // The terminal may have changed its figures just before an earlier attempt typed them.
        desk.resolve_figures(figures)?;
        desk.draft_protocol(&self.members.iter().map(public_key).collect::<Vec<_>>(), vec![self.bag_seal()])?;
        let record = desk.day().count.and_then(|count| count.record()).ok_or("the protocol was not drafted")?;
        for member in &self.members {
            block_on(desk.sign_protocol(&record, member))?.map_or(Ok(()), check_outcome)?;
        }
        Ok(())
    }

    /// Counts the paper ballots again, as an act has ordered, and files the true figures.
    pub(crate) fn recount(&self) -> StepResult {
        block_on(self.desk.catch_up())?;
        self.desk.correct(RECOUNTED)?;
        self.sign_protocol(&self.paper_counts())
    }

    /// Returns whether the figures that the members have typed for a constituency differ from its paper ballots.
    pub(crate) fn has_miscounted(&self, constituency: u32) -> bool {
        let cast = |figures: Figures| -> Figures {
            figures.into_iter().filter(|(field, votes)| field.constituency == constituency && *votes > 0).collect()
        };
        cast(self.desk.day().count.unwrap_or_default().figures()) != cast(list_votes(&self.paper_counts()))
    }

    /// Whether the ledger has the station's protocol, and everything that goes with it.
    pub(crate) fn has_delivered(&self) -> bool {
        let desk = &self.desk;
        desk.day().count.is_some_and(|count| count.is_recorded()) && desk.not_sent() == 0 && desk.waiting().is_empty()
    }

    fn roll_size(&self) -> u32 {
        u32::try_from(self.kind.roll(self.number()).len()).unwrap_or(0)
    }

    fn signers(&self) -> Vec<&dyn Signer> {
        self.members.iter().map(|key| key as &dyn Signer).collect()
    }

    fn report(&self, report: &StationPhase) -> StepResult {
        check_outcome(block_on(self.desk.report(&self.signers(), report))?)
    }
}

/// Returns the votes as the figures of a form.
pub(crate) fn list_votes(counts: &CountsByConstituency) -> Figures {
    let mut figures = Figures::new();
    for (&constituency, pile) in counts {
        figures.extend((0..).zip(pile).map(|(place, votes)| (Field { constituency, place }, to_figure(*votes))));
    }
    figures
}

fn to_figure(count: u64) -> u32 {
    u32::try_from(count).unwrap_or(0)
}

fn check_outcome(outcome: ReportOutcome) -> StepResult {
    match outcome {
        ReportOutcome::Recorded(_) | ReportOutcome::Kept => Ok(()),
        ReportOutcome::Refused(refusal) => Err(refusal.slug().into()),
        ReportOutcome::NotTaken(reason) => Err(reason.into()),
    }
}
