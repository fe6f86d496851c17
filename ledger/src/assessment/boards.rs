//! Reads the audit boards' counts of a unit, and decides which are answered (`docs/reference/paper-audit.md`).

use super::answers::Confirmations;
use super::claim::{Claim, Figure, Subject};
use super::{AccountStatus, Source, total};
use crate::kinds::{BallotCondition, LineValue};
use crate::record::UnitId;
use crate::state::{PaperAudit, RecordedAuditCount};
use crate::tally::FrozenUnit;
use crate::tally::majority_line;

/// An unanswered count of one pile, whether or not it differs from the protocol.
#[derive(Debug, Clone)]
pub(super) struct BoardCount {
    pub(super) unit: UnitId,
    pub(super) constituency: u32,
    /// The counts, which are empty for a hidden cell that matches. `None` if the count establishes nothing.
    pub(super) counts: Option<Vec<u64>>,
    pub(super) line: u64,
    pub(super) leaf: u64,
    /// Whether the board compared the pile with the protocol in force, and found its figures.
    matches: bool,
}

/// Returns an account for each count of the unit, and the piles' counts that stand.
pub(super) fn collect<'a>(subject: Subject<'a>, confirmations: &Confirmations) -> (Vec<Claim<'a>>, Vec<BoardCount>) {
    let mut claims = Vec::new();
    let mut standing = Vec::new();
    for audit in subject.state.paper_audits().iter().filter(|audit| audit.counts.contains_key(&subject.unit)) {
        let boards = Boards { subject, audit, frozen: audit.frozen.units.get(&subject.unit) };
        // Confirming the very protocol that a board contradicts does not answer the board.
        let is_refiled = subject.protocol.is_some_and(|protocol| protocol.leaf > audit.leaf);
        for count in audit.counts_of_unit(subject.unit) {
            let confirmation = confirmations.covering(count.leaf).filter(|_| is_refiled);
            let piles = count.piles().unwrap_or(&audit.plan.constituencies);
            let answer = |pile: &u32| confirmation.or_else(|| boards.find_overruling(count, *pile));
            let open: Vec<u32> = piles.iter().copied().filter(|pile| answer(pile).is_none()).collect();
            standing.extend(open.iter().map(|pile| boards.describe_pile(count, *pile)));
            let mut claim = boards.compare(count, piles);
            if boards.compare(count, &open).differs() {
                claim.figures.retain(|(pile, _)| open.contains(pile));
            } else {
                claim.account.answered_by = piles.iter().filter_map(answer).max();
            }
            claims.push(claim);
        }
    }
    (claims, standing)
}

/// Lets each matching count answer the earlier claims about what its pile holds. A board does not see the voters, so
/// claims about their number stand: a stuffed bag matches its protocol too.
pub(super) fn answer_by_counts(counts: &[BoardCount], claims: &mut [Claim<'_>]) {
    use Source::{Batches, Copy, Protocol, Recount, Scanner, Transcription};
    for claim in claims.iter_mut().filter(|claim| claim.account.answered_by.is_none()) {
        if !matches!(claim.account.source, Protocol | Recount | Transcription | Batches | Scanner | Copy) {
            continue;
        }
        let leaf = claim.leaf;
        let later = || counts.iter().filter(move |count| count.matches && count.leaf > leaf);
        let is_open = |(pile, figure): &(u32, Figure<'_>)| {
            later().all(|count| count.constituency != *pile && !matches!(figure, Figure::Line(_)))
        };
        if claim.figures.iter().any(is_open) {
            claim.figures.retain(is_open);
        } else {
            claim.account.answered_by = later().map(|count| count.leaf).max();
        }
    }
}

/// One unit's counts under one plan.
struct Boards<'a> {
    subject: Subject<'a>,
    audit: &'a PaperAudit,
    frozen: Option<&'a FrozenUnit>,
}

impl<'a> Boards<'a> {
    /// Compares some of a count's piles with the protocol that is now in force.
    fn compare(&self, count: &'a RecordedAuditCount, piles: &[u32]) -> Claim<'a> {
        let subject = self.subject;
        let mut claim = Claim::new(subject, Source::Audit, count.leaf, count.signers());
        claim.account.organisations.clone_from(&count.board);
        let is_intact = count.condition == BallotCondition::Intact;
        for &pile in piles {
            let mut cells = self.frozen.into_iter().flat_map(|frozen| &frozen.cells);
            if count.mismatches.contains(&pile) && subject.state.lacked_audit_code(count.leaf) {
                claim.account.status = AccountStatus::NotCompared;
            } else if count.mismatches.contains(&pile) {
                claim.reject_pile(pile, subject.ballots(pile).max(1));
            } else if !is_intact {
                claim.reject_pile(pile, subject.ballots(pile));
            } else if pile == subject.home && !count.counts.is_empty() {
                claim.compare_counts(&count.counts);
            } else if let Some(cell) = cells.find(|cell| cell.constituency == pile) {
                claim.compare_cell(pile, cell.ballots, cell.commitment.0);
            }
        }
        if let Some(code) = majority_line(subject.state.definition()).filter(|_| is_intact && !piles.is_empty()) {
            claim.compare_lines(&[LineValue { code: code.to_owned(), value: count.line }]);
        }
        claim
    }

    /// Returns whether a count has more ballots, or a higher line, than the unit accounted for.
    fn is_impossible(&self, count: &RecordedAuditCount, pile: u32) -> bool {
        let Some(frozen) = self.frozen else { return false };
        let cell = frozen.cells.iter().find(|cell| cell.constituency == pile);
        let shown = || total(&frozen.counts).max(frozen.admitted);
        let most = cell.map_or_else(shown, |cell| cell.admitted.max(cell.ballots.into()));
        (pile == frozen.shown && total(&count.counts) > most) || count.line > most.max(frozen.line)
    }

    fn find_other_count(&self, count: &RecordedAuditCount, pile: u32) -> Option<&'a RecordedAuditCount> {
        self.audit.counts_of(self.subject.unit, pile).find(|other| other.leaf != count.leaf)
    }

    /// Returns the entry by which the pile's other count stands instead of this one, if it does.
    fn find_overruling(&self, count: &'a RecordedAuditCount, pile: u32) -> Option<u64> {
        let other = self.find_other_count(count, pile)?;
        let recount = self.subject.state.ordered_recount_after(self.subject.unit, count.leaf.min(other.leaf));
        let upholding = |one: &'a RecordedAuditCount| recount.filter(|_| !self.compare(one, &[pile]).differs());
        if upholding(count).is_some() {
            return None;
        }
        let is_replaced = count.leaf < other.leaf && self.is_impossible(count, pile);
        upholding(other).map(|recount| recount.leaf.max(other.leaf)).or(is_replaced.then_some(other.leaf))
    }

    fn describe_pile(&self, count: &'a RecordedAuditCount, pile: u32) -> BoardCount {
        let is_repeated = |other: &RecordedAuditCount| other.counts == count.counts && other.line == count.line;
        let is_credible =
            !self.is_impossible(count, pile) || self.find_other_count(count, pile).is_some_and(is_repeated);
        let is_read = count.condition == BallotCondition::Intact
            && !count.mismatches.contains(&pile)
            && !self.compare(count, &[pile]).figures.iter().any(|(_, figure)| matches!(figure, Figure::Unread(_)));
        let counts = if pile == self.subject.home { &count.counts[..] } else { &[] };
        let counts = (is_credible && is_read).then(|| counts.to_vec());
        let is_compared = match pile == self.subject.home && !count.counts.is_empty() {
            true => !self.subject.counts().is_empty(),
            false => self.frozen.is_some_and(|frozen| frozen.cells.iter().any(|cell| cell.constituency == pile)),
        };
        let matches = is_read && is_compared && !self.compare(count, &[pile]).differs();
        BoardCount { unit: self.subject.unit, constituency: pile, counts, line: count.line, leaf: count.leaf, matches }
    }
}
