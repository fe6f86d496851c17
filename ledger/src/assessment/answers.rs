//! Decides who answers whom. An answer covers the claims that its signers could see, and only a witness can answer
//! their own.

use super::Source;
use super::archive::Cutoff;
use super::claim::{Claim, Subject};
use crate::kinds::ActEffect;
use crate::record::Scope;
use crate::state::{Document, RecordedAct, State};
use itertools::Itertools as _;
use tamga_platform::planted;

/// How many of an author's claims about a place can each need a confirmation of their own. Without a limit, one author
/// could reopen a dispute permanently.
const REOPENINGS_MAX: usize = 2;

/// The confirmations of a place's figures in force.
#[derive(Default)]
pub(super) struct Confirmations {
    /// The number of entries that each one's signers had seen, and its leaf, in ascending order.
    all: Vec<(u64, u64)>,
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
        let date =
            |act: &RecordedAct| (state.endorsement(act.leaf).map_or(act.leaf, |seen| seen.min(act.leaf)), act.leaf);
        Self { all: list_acts(subject, firm).filter(confirms).map(date).sorted_unstable().collect() }
    }

    pub(super) fn from_endorsements<'a>(state: &State, documents: impl Iterator<Item = &'a Document>) -> Self {
        let endorsements = documents.filter_map(|one| state.endorsement(one.leaf));
        Self { all: endorsements.map(|seen| (seen, seen)).sorted_unstable().collect() }
    }

    /// Returns the leaf of the confirmation whose signers had seen the most.
    pub(super) fn latest(&self) -> Option<u64> {
        self.all.last().map(|(_, leaf)| *leaf)
    }

    /// Returns how many entries those signers had seen.
    pub(super) fn seen(&self) -> Option<u64> {
        self.all.last().map(|(seen, _)| *seen)
    }

    /// Returns the latest confirmation, if its signers had seen the entry at `leaf`.
    pub(super) fn covering(&self, leaf: u64) -> Option<u64> {
        self.latest().filter(|_| self.seen() > Some(leaf))
    }

    /// Returns the first confirmation whose signers had seen the entry at `leaf`.
    pub(super) fn next_after(&self, leaf: u64) -> Option<u64> {
        self.all.iter().find(|(seen, _)| *seen > leaf).map(|(_, confirmation)| *confirmation)
    }
}

/// Iterates over the `firm` acts about the unit.
fn list_acts<'a>(subject: Subject<'a>, firm: &'a [u64]) -> impl Iterator<Item = &'a RecordedAct> {
    let own = subject.state.proceedings.acts.iter().filter(move |act| act.scope == Scope::Unit(subject.unit));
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
        let confirmation = self.confirmations.covering(claim.leaf);
        let once_exhausted = || latest.filter(|_| self.has_no_reopening_left(claim));
        match claim.account.source {
            Source::Copy => {
                let repetition = || latest.filter(|_| self.repeats_answered_claim(claim));
                // `accounts` has found the author's own correction.
                confirmation.or_else(repetition).or(claim.account.answered_by).or_else(once_exhausted)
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
    fn repeats_answered_claim(&self, claim: &Claim<'a>) -> bool {
        let measured = self.all.iter().filter(|other| other.account.source != Source::Audit);
        measured.filter(|other| Some(other.leaf) < self.confirmations.seen()).any(|other| claim.repeats(other))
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
        let acts = state.proceedings.acts.iter().filter(|act| act.act.effect == cancellation).filter(stands);
        acts.map(|act| act.leaf).rfind(|leaf| state.endorsement(*leaf).is_some())
    }
}

/// Returns the copies with which the author of `copy` has corrected it, in the order of their signing. Witnesses
/// correct their typing by filing again. Whoever signed the protocol in force is not a witness.
///
/// One key's copies are ordered by their sequence numbers. So a copy was signed no later than the arrival of any of
/// its key's copies with the same or a higher number, and that orders the copies of an author's different keys.
pub(super) fn list_corrections<'a>(subject: Subject<'a>, copy: &Document, cutoff: Cutoff) -> Vec<&'a Document> {
    if have_same_author(Some(copy), subject.document) {
        return Vec::new();
    }
    let is_own = |other: &&Document| other.kind == copy.kind && have_same_author(Some(copy), Some(other));
    let own = subject.documents.iter().filter(is_own).collect_vec();
    let is_by_arrival = cutoff.is_revision_2 || planted::is("copies-ordered-by-arrival");
    let sequence =
        |one: &Document| subject.state.copy_sequence(one.leaf).filter(|_| !is_by_arrival).unwrap_or(one.leaf);
    let date = |one: &Document| {
        let later = own.iter().filter(|other| other.signers == one.signers && sequence(other) >= sequence(one));
        (later.map(|other| other.leaf).min(), sequence(one))
    };
    own.iter().copied().filter(|other| date(other) > date(copy)).sorted_by_key(|other| date(other)).collect()
}

fn have_same_author(first: Option<&Document>, second: Option<&Document>) -> bool {
    first.zip(second).is_some_and(|(first, second)| {
        first.organisations.iter().any(|name| second.organisations.contains(name))
            || first.signers.iter().any(|key| second.signers.contains(key))
    })
}
