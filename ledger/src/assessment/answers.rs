//! Decides who answers whom. An answer comes after its claim, and only a witness can answer their own.

use super::Source;
use super::claim::{Claim, Subject};
use crate::kinds::ActEffect;
use crate::record::Scope;
use crate::state::{Document, RecordedAct, State};
use itertools::Itertools as _;

/// How many of an author's claims about a place can each need a confirmation of their own. Without a limit, one author
/// could reopen a dispute permanently.
const REOPENINGS_MAX: usize = 2;

/// The confirmations of a place's figures in force.
#[derive(Default)]
pub(super) struct Confirmations {
    /// In ascending order.
    leaves: Vec<u64>,
}

impl Confirmations {
    /// Finds the acts and endorsements that confirm a unit's protocol, or an earlier one with the same figures.
    pub(super) fn for_unit(subject: Subject<'_>, firm: &[u64]) -> Self {
        let Subject { state, unit, .. } = subject;
        if !state.has_rules_5() {
            return Self::from_endorsements(state, subject.same_protocols());
        }
        if state.details(unit).is_none_or(|details| details.confirmed.is_none()) {
            return Self::default();
        }
        let ids = subject.same_protocols().map(|protocol| protocol.id).collect_vec();
        let confirms =
            |act: &&RecordedAct| matches!(&act.act.effect, ActEffect::Confirm { protocol } if ids.contains(protocol));
        Self { leaves: list_acts(subject, firm).filter(confirms).map(|act| act.leaf).collect() }
    }

    pub(super) fn from_endorsements<'a>(state: &State, documents: impl Iterator<Item = &'a Document>) -> Self {
        Self { leaves: documents.filter_map(|one| state.endorsement(one.leaf)).sorted_unstable().collect() }
    }

    pub(super) fn latest(&self) -> Option<u64> {
        self.leaves.last().copied()
    }

    /// Returns the first confirmation after `leaf`.
    pub(super) fn next_after(&self, leaf: u64) -> Option<u64> {
        self.leaves.iter().copied().find(|confirmation| *confirmation > leaf)
    }
}

/// Iterates over the `firm` acts about the unit.
fn list_acts<'a>(subject: Subject<'a>, firm: &'a [u64]) -> impl Iterator<Item = &'a RecordedAct> {
    let own = subject.state.acts.iter().filter(move |act| act.scope == Scope::Unit(subject.unit));
    own.filter(|act| firm.binary_search(&act.leaf).is_ok())
}

/// Sets [`Account::answered_by`](super::Account::answered_by) for each of a unit's claims.
pub(super) fn answer_claims(subject: Subject<'_>, firm: &[u64], confirmations: &Confirmations, all: &mut [Claim<'_>]) {
    let table = AnswerTable { subject, firm, confirmations, all };
    let answers = all.iter().map(|claim| table.find_answer(claim)).collect_vec();
    all.iter_mut().zip(answers).for_each(|(claim, answer)| claim.account.answered_by = answer);
}

struct AnswerTable<'t, 'a> {
    subject: Subject<'t>,
    /// The leaves of the acts that surely stay in force.
    firm: &'t [u64],
    confirmations: &'t Confirmations,
    all: &'t [Claim<'a>],
}

impl<'a> AnswerTable<'_, 'a> {
    /// Returns the leaf of the entry that answers a claim.
    fn find_answer(&self, claim: &Claim<'a>) -> Option<u64> {
        let latest = self.confirmations.latest();
        let confirmation = latest.filter(|leaf| *leaf > claim.leaf);
        let once_exhausted = || latest.filter(|_| self.has_no_reopening_left(claim));
        match claim.account.source {
            Source::Copy => {
                let repetition = || latest.filter(|leaf| self.repeats_claim_before(claim, *leaf));
                confirmation.or_else(repetition).or_else(|| self.find_withdrawal(claim)).or_else(once_exhausted)
            }
            Source::Official => self.find_later_import(claim),
            Source::Scanner | Source::StatedVoters => confirmation.or_else(once_exhausted),
            Source::Admissions => confirmation.or_else(|| self.find_raised_capacity(claim)),
            Source::Recount | Source::Transcription => confirmation.or_else(|| self.find_cancellation(claim)),
            Source::Protocol | Source::UnusedBox | Source::Batches => confirmation,
            // Each pile of a board's count has its own answer, which `boards` has found.
            Source::Audit => claim.account.answered_by,
        }
    }

    /// A copy of a document that was answered is no new evidence. A new count is, even with familiar figures.
    fn repeats_claim_before(&self, claim: &Claim<'a>, leaf: u64) -> bool {
        let measured = self.all.iter().filter(|other| other.account.source != Source::Audit);
        measured.filter(|other| other.leaf < leaf).any(|other| claim.repeats(other))
    }

    fn has_no_reopening_left(&self, claim: &Claim<'a>) -> bool {
        let source = claim.account.source;
        let is_own = |other: &&Claim<'a>| {
            other.account.source == source
                && (source != Source::Copy || have_same_author(claim.document, other.document))
        };
        let own = self.all.iter().filter(is_own).filter(|other| other.differs());
        own.filter_map(|other| self.confirmations.next_after(other.leaf)).unique().count() >= REOPENINGS_MAX
    }

    /// Witnesses correct their typing by filing again. Whoever signed the protocol in force is not a witness.
    fn find_withdrawal(&self, claim: &Claim<'a>) -> Option<u64> {
        let copy = claim.document?;
        let replaces = |later: &&Document| {
            later.leaf > copy.leaf
                && later.kind == copy.kind
                && later.counts.len() >= copy.counts.len()
                && have_same_author(Some(copy), Some(later))
        };
        let later = self.subject.documents.iter().rfind(replaces)?;
        (!have_same_author(Some(copy), self.subject.document)).then_some(later.leaf)
    }

    fn find_later_import(&self, claim: &Claim<'a>) -> Option<u64> {
        let is_own = |other: &&Claim<'a>| {
            other.account.source == Source::Official && other.account.organisations == claim.account.organisations
        };
        self.all.iter().rfind(is_own).map(|latest| latest.leaf).filter(|leaf| *leaf != claim.leaf)
    }

    /// By raising a capacity, two organisations state that the unit had more voters than its admissions show.
    fn find_raised_capacity(&self, claim: &Claim<'a>) -> Option<u64> {
        let capacities = self.subject.state.capacities(self.subject.unit).filter(|_| claim.finds_surplus)?;
        let is_granted = |pile: u32| {
            let ballots = self.subject.ballots(pile);
            capacities.admitted(pile) < ballots && ballots <= capacities.corroborated(pile)
        };
        let raises =
            list_acts(self.subject, self.firm).filter(|act| matches!(act.act.effect, ActEffect::RaiseCapacity { .. }));
        claim.figures.iter().all(|(pile, _)| is_granted(*pile)).then(|| raises.last())?.map(|act| act.leaf)
    }

    /// The commission alone can cancel an order, but not make the recount's figures go away.
    fn find_cancellation(&self, claim: &Claim<'a>) -> Option<u64> {
        let state = self.subject.state;
        let cancellation = ActEffect::Cancel { act: claim.document?.order? };
        let stands = |act: &&RecordedAct| self.firm.binary_search(&act.leaf).is_ok();
        let acts = state.acts.iter().filter(|act| act.act.effect == cancellation).filter(stands);
        acts.map(|act| act.leaf).rfind(|leaf| state.endorsement(*leaf).is_some())
    }
}

fn have_same_author(first: Option<&Document>, second: Option<&Document>) -> bool {
    first.zip(second).is_some_and(|(first, second)| {
        first.organisations.iter().any(|name| second.organisations.contains(name))
            || first.signers.iter().any(|key| second.signers.contains(key))
    })
}
