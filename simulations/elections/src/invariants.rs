//! The ways in which the invariants can fail, and the checks that run after every move.

use crate::oracle::{Law, Lawful, Paper, REMOTE, count_valid, find_outcomes};
use crate::scenario::CELL_MIN;
use crate::winners::{check_bound, check_samples, check_settled, check_winners, excused_publication};
use crate::world::{Plan, World};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use tamga_ledger::ids::Digest;
use tamga_ledger::irregularities::{UnitNote, key_notes, notes_of};
use tamga_ledger::kinds::{Basis, Stage};
use tamga_ledger::record::UnitId;
use tamga_ledger::tally::{
    CertainResult, ElectedCandidate, Outcome, Revision, UnitResult, UnitWithheld, certain_results_by, differences,
    results_digest, unit_results,
};
use tamga_paper_audit::{Decision, status_from_certain};

/// How an invariant failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Symptom {
    /// The ledger names an outcome that is not the lawful one, without a warning.
    WrongWinner,
    /// A wrong outcome is not disputed, although entries contradict it.
    EvidenceIgnored,
    /// The counts lack or wrongly include more ballots than their bound allows.
    FalseBound,
    /// A protocol is in force although a later, confirmed or ordered one takes precedence.
    WrongProtocolInForce,
    /// A parallel count states a margin of error for a sample that was not drawn in advance.
    FalseMargin,
    /// A copy that differs from the protocol is reported as a match.
    FalseMatch,
    /// A difference from a copy or the scanner is not reported.
    DifferenceUnreported,
    /// A large cell is labelled as too small to show.
    FalseLabel,
    /// A full count confirms a wrong outcome.
    WrongOutcomeConfirmed,
    /// The honest procedure does not reach the lawful outcome.
    NoRemedy,
    /// The outcome changes after the Archive seal.
    ChangedAfterArchive,
    /// The public figures isolate fewer ballots than the minimum.
    FewBallotsExposed,
    /// The public figures isolate one station's hidden cells.
    HiddenCellExposed,
    /// Nodes would serve an image of counts that are not public.
    ScanExposesCounts,
    /// An ordered recount is rejected.
    RecountRejected,
    /// A correction is rejected because its predecessor was never sent, or loses to the copy that it corrects.
    CorrectionRejected,
    /// An opening report is rejected because the unit's protocol arrived first.
    OpeningRejected,
    /// A lawful act finds no room.
    ActRejected,
    /// A lawful act can never take effect.
    ActLost,
    /// An honest copy finds no room.
    CopyRejected,
    /// An outcome cannot be audited.
    PlanRejected,
    /// A complaint against an honest station is upheld, or its ordered recount is flagged as a correction.
    HonestStationAccused,
    /// The results change although a signed statement of them would still be accepted, so its signers could be accused.
    StatementOvertaken,
    /// An admission that a recovery lost can only be reported as an irregularity.
    AdmissionNotRestored,
    /// A true summary table is called wrong, or a true outcome is refuted without a false audit count.
    FalseAlarm,
    /// A surplus key or a replacement is not reported.
    KeyUnreported,
    /// A winner is settled who does not win without the acts for which only the commission vouches.
    LoneActDecides,
    /// An honest node accepts an Archive seal, although its signers saw another outcome or standing.
    OvertakenSealAccepted,
    /// An honest node turns a quorum's Archive seal away, although the result is the one that its signers saw.
    SealBlocked,
}

impl Symptom {
    /// Returns the number of the invariant in `docs/design/rules.md`.
    #[must_use]
    pub const fn invariant(self) -> u8 {
        match self {
            Self::WrongWinner
            | Self::EvidenceIgnored
            | Self::FalseBound
            | Self::WrongProtocolInForce
            | Self::FalseMargin => 1,
            Self::FalseMatch | Self::DifferenceUnreported | Self::FalseLabel => 2,
            Self::WrongOutcomeConfirmed => 3,
            Self::NoRemedy | Self::ChangedAfterArchive | Self::SealBlocked => 4,
            Self::FewBallotsExposed | Self::HiddenCellExposed | Self::ScanExposesCounts => 5,
            Self::RecountRejected
            | Self::CorrectionRejected
            | Self::OpeningRejected
            | Self::ActRejected
            | Self::FalseAlarm
            | Self::ActLost
            | Self::CopyRejected
            | Self::PlanRejected
            | Self::AdmissionNotRestored
            | Self::StatementOvertaken
            | Self::HonestStationAccused => 6,
            Self::KeyUnreported => 7,
            Self::LoneActDecides | Self::OvertakenSealAccepted => 8,
        }
    }
}

/// A failed invariant.
#[derive(Debug, Clone)]
pub struct Violation {
    /// How it failed.
    pub symptom: Symptom,
    /// A description of the failure, for a person to read.
    pub detail: String,
}

fn positions(named: &[ElectedCandidate]) -> Vec<u32> {
    named.iter().map(|one| one.position).sorted().collect()
}

/// Describes what a result claims, leaving out its figures.
pub(crate) fn describe(result: &CertainResult) -> String {
    let named = [positions(&result.elected), positions(&result.advancing)].concat();
    format!("{} {named:?} in constituency {}", result.outcome.slug(), result.constituency)
}

/// Returns whether everything that `result` calls certain is true of `lawful`.
pub(crate) fn agrees(result: &CertainResult, lawful: &Lawful) -> bool {
    let elected = positions(&result.elected);
    let advancing = positions(&result.advancing);
    match (result.outcome, lawful) {
        (Outcome::Annulled, _) => *lawful == Lawful::Annulled,
        (Outcome::Elected, _) => *lawful == Lawful::Elected(elected),
        (Outcome::SecondRound, _) => *lawful == Lawful::SecondRound(advancing),
        (Outcome::Adopted, _) => Some(lawful) == result.winners().map(Lawful::Elected).as_ref(),
        (Outcome::Allocated, _) => {
            *lawful == Lawful::Allocated(result.allocation().unwrap().lists.iter().map(|list| list.seats).collect())
        }
        _ if result.is_decided() => *lawful == Lawful::Failed,
        (_, Lawful::Elected(all)) => !result.second_round && elected.iter().all(|one| all.contains(one)),
        (_, Lawful::SecondRound(all)) => elected.is_empty() && advancing.iter().all(|one| all.contains(one)),
        (_, Lawful::Annulled | Lawful::Failed | Lawful::Allocated(_)) => elected.is_empty() && !result.second_round,
    }
}

/// Returns the true paper of every unit for the constituency of `result`.
pub(crate) fn true_papers(world: &World<'_>, result: &CertainResult) -> BTreeMap<UnitId, Paper> {
    let cell = result.constituency as usize - 1;
    let remote = Paper { ballots: world.remote[cell].ballots, signatures: 0 };
    let units = world.units.iter().map(|(unit, truth)| (*unit, truth.figures().paper(cell)));
    units.chain(world.scenario.is_publication.then_some((REMOTE, remote))).collect()
}

/// Returns a lawful outcome of these ballots that contradicts `result`, if there is one.
pub(crate) fn find_contradiction(
    world: &World<'_>,
    result: &CertainResult,
    papers: &BTreeMap<UnitId, Paper>,
) -> Option<Lawful> {
    find_contradiction_under(world, &world.law(), result, papers)
}

/// Like [`find_contradiction`], for acts other than those in force.
pub(crate) fn find_contradiction_under(
    world: &World<'_>,
    law: &Law,
    result: &CertainResult,
    papers: &BTreeMap<UnitId, Paper>,
) -> Option<Lawful> {
    let other = 3 - result.constituency;
    let elsewhere =
        world.scenario.is_publication.then(|| count_valid(law, other, &excused_publication(world, law, other)));
    let outcomes = find_outcomes(world.scenario, law, result.constituency, papers, elsewhere.unwrap_or_default());
    outcomes.into_iter().find(|lawful| !agrees(result, lawful))
}

/// Checks the invariants that must hold after every move.
#[derive(Default)]
pub(crate) struct Watch {
    /// The digest of the results for each set of inputs that a claim could have named.
    results_by_inputs: BTreeMap<Digest, Digest>,
    /// The ledger's size at the last check.
    size: u64,
    /// The claims of the results at the Archive seal.
    archived: Option<Vec<String>>,
}

impl Watch {
    fn check_claim_inputs(&mut self, world: &mut World<'_>) {
        let state = world.state();
        if state.rules() < 6 || !world.is_sealed(Stage::Voting) || world.is_sealed(Stage::Archive) {
            return;
        }
        let results = results_digest(state, state.time_ms());
        let earlier = self.results_by_inputs.insert(state.outcome_inputs(state.time_ms()), results);
        if earlier.is_some_and(|earlier| earlier != results) {
            world.violate(Symptom::StatementOvertaken, "the results changed, but not their inputs".to_owned());
        }
    }

    pub(crate) fn check(&mut self, world: &mut World<'_>) {
        if std::mem::replace(&mut self.size, world.state().size().get()) == self.size {
            return;
        }
        self.check_claim_inputs(world);
        check_settled(world).into_iter().for_each(|(symptom, detail)| world.violate(symptom, detail));
        if world.scenario.is_publication {
            world.check_exports().into_iter().for_each(|(symptom, detail)| world.violate(symptom, detail));
            return;
        }
        let mut found: Vec<(Symptom, String)> = Vec::new();
        found.extend(check_copies(world));
        found.extend(check_scanners(world));
        found.extend(world.check_scans());
        found.extend(check_keys(world));
        // This leaves out the doubts, which are only needed if an outcome is wrong.
        let results = certain_results_by(world.state(), &world.state().legal(), Revision::for_ledger(world.state()));
        let claims: Vec<String> = results.iter().map(describe).collect();
        if let Some(archived) = &self.archived {
            let detail = || format!("the archive had {archived:?}, and now has {claims:?}");
            found.extend((*archived != claims).then(|| (Symptom::ChangedAfterArchive, detail())));
        } else {
            found.extend(results.iter().filter_map(|result| check_winners(world, result)));
            found.extend(results.iter().filter_map(|result| check_bound(world, result)));
            found.extend(check_audits(world, &results));
            found.extend(check_samples(world, &results));
            self.archived = world.is_sealed(Stage::Archive).then_some(claims);
        }
        found.into_iter().for_each(|(symptom, detail)| world.violate(symptom, detail));
    }
}

fn check_copies(world: &World<'_>) -> Option<(Symptom, String)> {
    world.copies.iter().find_map(|copy| {
        let cell = world.scenario.shown_cell(copy.unit.station)?;
        let stated = world.units[&copy.unit].filed?.figures.cells[cell];
        let unit = world.state().unit(copy.unit).filter(|_| stated != copy.counts)?;
        let recorded = unit.countersigned.iter().find(|recorded| recorded.leaf == copy.leaf)?;
        let detail = format!("unit {:?}'s protocol has {stated:?}, and the copy has {:?}", copy.unit, copy.counts);
        if recorded.protocol == Some(unit.protocol(Basis::Hand)?.leaf) {
            return (recorded.compared && recorded.differing == 0).then_some((Symptom::FalseMatch, detail));
        }
        // Earlier versions say that the copy was not compared with this protocol.
        let is_reported =
            notes_of(world.state(), copy.unit).contains(&UnitNote::EarlierCopyDiffers { leaf: copy.leaf });
        (world.state().rules() >= 5 && !is_reported).then_some((Symptom::DifferenceUnreported, detail))
    })
}

fn check_scanners(world: &World<'_>) -> Option<(Symptom, String)> {
    world.units.iter().find_map(|(unit, truth)| {
        let cell = world.scenario.shown_cell(unit.station)?;
        let filed = truth.filed?;
        let stated = filed.figures.cells[cell];
        let is_large = stated.iter().sum::<u64>() >= CELL_MIN;
        let is_called_small = |row: &UnitResult| row.unit == *unit && row.withheld == Some(UnitWithheld::TooFewPapers);
        if !filed.is_shown
            && is_large
            && unit_results(world.state(), &world.state().legal()).iter().any(is_called_small)
        {
            return Some((Symptom::FalseLabel, format!("unit {unit:?} hides {stated:?} as too few ballots")));
        }
        // Only secrecy excuses a comparison under version 5. Earlier versions merely say that none was made.
        let is_comparable = if world.state().rules() >= 5 { is_large } else { filed.is_shown };
        let differs = is_comparable && truth.has_shown_scanner && stated != truth.scanned(cell);
        let is_missed = differs && differences(world.state()).0.iter().all(|difference| difference.unit != *unit);
        is_missed.then(|| (Symptom::DifferenceUnreported, format!("unit {unit:?}'s protocol differs from its scanner")))
    })
}

fn check_keys(world: &World<'_>) -> Option<(Symptom, String)> {
    world.later_keys().first()?;
    let notes = key_notes(world.state());
    let missed = world.later_keys().iter().filter(|key| notes.iter().all(|note| note.key != **key)).count();
    (missed > 0).then(|| (Symptom::KeyUnreported, format!("{missed} keys after the enrolment are not reported")))
}

/// Checks the audits in which every unit has been counted. A sample may confirm a wrong outcome within its risk limit,
/// which the paper audit's own tests measure.
fn check_audits(world: &World<'_>, results: &[CertainResult]) -> Option<(Symptom, String)> {
    let is_fully_counted = |plan: &&Plan| {
        world.state().paper_audit(&plan.id).is_some_and(|audit| {
            audit.frozen.units.keys().all(|unit| audit.counts_of(*unit, plan.constituency).next().is_some())
        })
    };
    world.plans.iter().find(is_fully_counted)?;
    let status = status_from_certain(world.state(), results)?;
    status.constituencies.iter().filter(|audit| audit.decision == Decision::Confirmed).find_map(|audit| {
        let is_audited = |plan: &&Plan| plan.id == audit.plan && plan.constituency == audit.constituency;
        let plan = world.plans.iter().filter(is_fully_counted).find(is_audited)?;
        let result = &results[plan.constituency as usize - 1];
        let law = world.law();
        let mut papers = true_papers(world, result);
        let lawful = find_contradiction(world, result, &papers).filter(|_| !plan.has_omission && !plan.was_doubtful)?;
        papers.extend(plan.annulled.iter().filter(|(unit, _)| law.annuls(**unit)));
        find_contradiction(world, result, &papers)?;
        papers.extend(world.standing_misstatements(plan));
        find_contradiction(world, result, &papers)?;
        let detail = format!("the audit confirms {}, and the paper says {lawful:?}", describe(result));
        Some((Symptom::WrongOutcomeConfirmed, detail))
    })
}
