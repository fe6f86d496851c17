//! Lists a unit's unanswered claims, and decides its status.

use super::answers::{Confirmations, answer_claims};
use super::archive::Cutoff;
use super::boards::{self, BoardCount};
use super::claim::{Claim, Figure, OwnedFigure, Subject};
use super::objections::Objections;
use super::open_acts::OpenActs;
use super::{AccountStatus, Agreement, ExplainedFlag, Obstacle, Omission, Source, Step, UnitAssessment, accounts};
use crate::irregularities::{KeyNote, key_notes_of};
use crate::kinds::{Basis, HolderClass};
use crate::record::UnitId;
use crate::rules::parallel::{CopyStatus, is_slight_difference};
use crate::state::{DocumentKind, Legal, State};
use crate::tally::Reason;
use crate::verdict::FlagCode;
use itertools::Itertools as _;
use std::sync::Arc;

/// An unanswered figure about one pile.
#[derive(Debug, Clone)]
pub(super) struct Question {
    /// `None` for ballots that belong to no unit.
    pub(super) unit: Option<UnitId>,
    pub(super) constituency: u32,
    pub(super) figure: OwnedFigure,
    pub(super) source: Source,
    pub(super) reason: Reason,
    /// Whether some account of the number of ballots bears out the protocol's number for this pile.
    pub(super) is_size_attested: bool,
    /// The most ballots that the pile can hold, if the figure is only weighed up to that number.
    pub(super) limit: Option<u64>,
}

impl Question {
    pub(super) fn figure(&self) -> Figure<'_> {
        match &self.figure {
            OwnedFigure::Counts(counts) => Figure::Counts(counts),
            OwnedFigure::Other(figure) => *figure,
        }
    }

    /// Returns how many ballots the pile has if the figure is true, as far as that is possible.
    pub(super) fn ballots(&self) -> Option<u64> {
        self.figure().ballots().map(|ballots| ballots.min(self.limit.unwrap_or(u64::MAX)))
    }
}

/// A unit's assessment, with what the contests need from it.
pub(super) struct Examination {
    pub(super) assessment: Arc<UnitAssessment>,
    pub(super) questions: Vec<Question>,
    pub(super) board_counts: Vec<BoardCount>,
}

pub(super) fn examine(state: &State, legal: &Legal, open: &OpenActs, unit: UnitId) -> Examination {
    let subject = Subject::new(state, unit);
    let confirmations = Confirmations::for_unit(subject, &open.firm);
    let confirmed_by = confirmations.latest();
    let mut claims = accounts::collect(subject, &confirmations, open.cutoff);
    let (counted, mut board_counts) = boards::collect(subject, &confirmations);
    claims.extend(counted);
    answer_claims(subject, &open.firm, &confirmations, &mut claims);
    boards::answer_by_counts(&board_counts, &mut claims);
    board_counts.retain(|count| count.leaf < open.cutoff.size());
    let limit = find_limit(subject, &claims);
    let objections = Objections::find(subject, legal, confirmed_by.is_some()).with_exports(
        subject,
        confirmations.seen(),
        open.cutoff,
    );
    let questions = list_questions(subject, &claims, &objections, limit, open.cutoff);
    claims.iter_mut().for_each(|claim| set_status(subject, claim, limit));

    let differing = || claims.iter().filter(|claim| claim.account.status == AccountStatus::Differs);
    let status = find_status(subject, legal, &claims, &objections);
    let is_serious = !objections.reasons.is_empty() || differing().any(|claim| !is_slight(subject, claim));
    let step = match status {
        Agreement::Agrees | Agreement::Explained => None,
        Agreement::Missing => Some(choose_step(state, [(Source::Protocol, Reason::ProtocolMissing)])),
        Agreement::Differs => {
            let objected = objections.reasons.iter().map(|reason| (Source::Protocol, *reason));
            Some(choose_step(state, list_causes(state, unit, &questions).chain(objected)))
        }
    };
    let assessment = UnitAssessment {
        unit,
        constituency: subject.home,
        status,
        needs_attention: status == Agreement::Differs && is_serious,
        difference: differing().map(|claim| claim.account.difference).max().unwrap_or(0),
        not_compared: list_omissions(subject, &claims),
        keys: find_unusual_keys(subject),
        confirmed_by,
        is_annulled: legal.is_annulled(unit),
        explained_flags: explain_flags(subject, &claims, confirmed_by.filter(|_| !is_serious)),
        step,
        objections: objections.reasons,
        accounts: claims.iter().map(|claim| claim.account.clone()).collect(),
    };
    Examination { assessment: Arc::new(assessment), questions, board_counts }
}

/// Returns the most ballots that the unit's own pile can hold, or `None` if nothing limits it.
fn find_limit(subject: Subject<'_>, claims: &[Claim<'_>]) -> Option<u64> {
    let Subject { state, unit, home, .. } = subject;
    if state.definition().is_parallel() || !claims.iter().any(|claim| claim.is_limited) {
        return None;
    }
    let roll = state.roll(unit.station).map_or(0, |roll| u64::from(roll.total()));
    let twice = state.unit(unit).filter(|_| roll > 0).map_or(0, |recorded| u64::from(recorded.conflicts));
    let declared = Some(state.ceiling_in_force(unit).max(roll + twice)).filter(|voters| *voters > 0)?;
    let stated = claims.iter().filter(|claim| !claim.is_limited).filter_map(|claim| claim.account.ballots);
    Some(stated.chain([state.ballots_max(unit, home)]).fold(declared, u64::max))
}

fn has_too_few_ballots(subject: Subject<'_>) -> bool {
    subject.state.copy_status(subject.unit.station) == CopyStatus::WithoutCounts
}

fn set_status(subject: Subject<'_>, claim: &mut Claim<'_>, limit: Option<u64>) {
    let differs = claim.differs();
    let account = &mut claim.account;
    account.is_impossible = claim.is_limited && limit.is_some_and(|limit| account.ballots > Some(limit));
    if subject.protocol.is_none() && !(differs && has_too_few_ballots(subject)) {
        account.status = AccountStatus::NotCompared;
        account.difference = 0;
    } else if differs {
        account.status = if account.answered_by.is_some() { AccountStatus::Answered } else { AccountStatus::Differs };
        account.differing_piles = claim.figures.iter().map(|(pile, _)| *pile).sorted_unstable().dedup().collect();
    }
    if account.status != AccountStatus::Answered {
        account.answered_by = None;
    }
}

fn list_questions<'a>(
    subject: Subject<'a>,
    claims: &[Claim<'a>],
    objections: &Objections,
    limit: Option<u64>,
    cutoff: Cutoff,
) -> Vec<Question> {
    let attests = |claim: &Claim<'_>, pile: u32| {
        matches!(claim.account.source, Source::Admissions | Source::StatedVoters | Source::Batches)
            && !claim.is_incomplete
            && claim.figures.iter().all(|(other, _)| *other != pile)
    };
    // A protocol that breaks a relation also claims the size that its counts have, although no account states it.
    let is_own_size_claimed =
        |pile: u32| pile == subject.home && subject.repaired_figures().contains(&Figure::Size(subject.ballots(pile)));
    let ask = |constituency: u32, figure: Figure<'a>, source: Source, reason: Reason| {
        let is_size_attested = !matches!(figure, Figure::Size(_))
            && (claims.iter().any(|one| attests(one, constituency)) || is_own_size_claimed(constituency));
        let figure = figure.into();
        Question { unit: Some(subject.unit), constituency, figure, source, reason, is_size_attested, limit: None }
    };
    let mut questions = Vec::new();
    // A sum is mostly older than its last entry, and the protocol in force brings its own lines with it.
    let is_cut_off = |claim: &Claim<'_>| {
        claim.leaf >= cutoff.size()
            && subject.protocol.is_some_and(|protocol| protocol.leaf < claim.leaf)
            && !matches!(claim.account.source, Source::Admissions | Source::Batches)
    };
    for claim in claims.iter().filter(|claim| claim.account.answered_by.is_none() && !is_cut_off(claim)) {
        let source = claim.account.source;
        for &(pile, figure) in &claim.figures {
            let reason = match (source, figure) {
                (Source::Audit, _) => Reason::PaperDiffers,
                (Source::UnusedBox, _) => Reason::UnusualSigners,
                (Source::Official, _) => Reason::AccountsDiffer,
                (_, Figure::Size(size)) if size > subject.ballots(pile) => Reason::BallotsMissing,
                (Source::Admissions | Source::StatedVoters, _) => Reason::SurplusBallots,
                _ => Reason::AccountsDiffer,
            };
            let limit = limit.filter(|_| claim.is_limited).map(|limit| limit.max(subject.ballots(pile)));
            let figure = match (figure, limit) {
                (Figure::Line(value), Some(limit)) => Figure::Line(value.min(limit.max(subject.all_ballots()))),
                // Voters can be added to a list, so its electorate may well exceed the ceiling.
                (Figure::Electorate(value), Some(limit)) => Figure::Electorate(value.min(limit.saturating_mul(2))),
                _ => figure,
            };
            questions.push(Question { limit, ..ask(pile, figure, source, reason) });
        }
    }
    questions
        .extend(objections.figures.iter().map(|&(pile, figure, reason)| ask(pile, figure, Source::Protocol, reason)));
    questions
}

fn find_status(subject: Subject<'_>, legal: &Legal, claims: &[Claim<'_>], objections: &Objections) -> Agreement {
    let Subject { state, unit, .. } = subject;
    let has = |status| claims.iter().any(|claim| claim.account.status == status);
    // Before version 4, a mobile box cannot be declared unused. It just never opens.
    let has_no_ballots = || state.is_unused(unit) || !(state.has_rules_4() || state.is_due(unit, Basis::Hand));
    let is_owed = subject.protocol.is_none() && !has_no_ballots() && !has_too_few_ballots(subject);
    if legal.is_annulled(unit) {
        Agreement::Explained
    } else if has(AccountStatus::Differs) || !objections.reasons.is_empty() {
        Agreement::Differs
    } else if is_owed || state.awaits_recount(unit, legal) {
        Agreement::Missing
    } else if has(AccountStatus::Answered) || state.unit_claims(unit).is_some_and(|one| one.late_leaves.is_some()) {
        Agreement::Explained
    } else {
        Agreement::Agrees
    }
}

/// Returns whether honest people can differ by this much. Two counts of the same ballots can, and a voter can take a
/// ballot away. But a box never has more ballots than voters, and the official figures repeat the signed paper.
fn is_slight(subject: Subject<'_>, claim: &Claim<'_>) -> bool {
    let is_on_a_copy = || {
        let copies = subject.state.copies(subject.unit.station);
        copies.iter().any(|copy| !copy.counts.is_empty() && copy.counts == claim.account.counts)
    };
    let can_be_honest = match claim.account.source {
        Source::Admissions | Source::StatedVoters | Source::UnusedBox => !claim.finds_surplus,
        Source::Copy if claim.document.is_some_and(|copy| copy.kind == DocumentKind::Copy(Basis::Machine)) => true,
        Source::Copy | Source::Official => is_on_a_copy(),
        Source::Audit => claim.figures.iter().all(|(_, figure)| matches!(figure, Figure::Counts(_))),
        Source::Protocol | Source::Recount | Source::Transcription | Source::Batches | Source::Scanner => true,
    };
    can_be_honest && is_slight_difference(claim.account.difference, subject.all_ballots())
}

/// Iterates over the source and reason of a unit's questions. Once an ordered recount has followed the boards' counts,
/// they only need a confirmation, like any other account.
pub(super) fn list_causes(
    state: &State,
    unit: UnitId,
    questions: &[Question],
) -> impl Iterator<Item = (Source, Reason)> {
    let is_recounted = move || {
        let counts = state.paper_audits().iter().flat_map(|audit| audit.counts_of_unit(unit));
        counts.map(|count| count.leaf).max().is_some_and(|last| state.ordered_recount_after(unit, last).is_some())
    };
    questions.iter().map(move |one| match one.reason {
        Reason::PaperDiffers if is_recounted() => (one.source, Reason::AccountsDiffer),
        reason => (one.source, reason),
    })
}

/// Returns the step that ends all of a unit's differences, given the source and reason of each.
pub(super) fn choose_step(state: &State, causes: impl IntoIterator<Item = (Source, Reason)>) -> Step {
    let is_parallel = state.definition().is_parallel();
    let steps = causes.into_iter().map(|cause| match cause {
        (Source::Official, _) => Step::Court,
        _ if is_parallel => Step::CheckCopies,
        (_, Reason::ProtocolMissing | Reason::ProtocolBlocked) => Step::FileProtocol,
        (_, Reason::PaperDiffers | Reason::RecountAwaited) => Step::Recount,
        _ => Step::Confirm,
    });
    match steps.max().unwrap_or(Step::Confirm) {
        Step::Confirm if is_parallel => Step::CheckCopies,
        Step::Confirm | Step::Recount if !state.has_rules_5() => Step::Court,
        step => step,
    }
}

fn list_omissions(subject: Subject<'_>, claims: &[Claim<'_>]) -> Vec<Omission> {
    let Subject { state, unit, .. } = subject;
    let sources: &[Source] = match state.definition() {
        definition if definition.is_parallel() => &[Source::Copy, Source::Official],
        _ if subject.protocol.is_none() && state.is_unused(unit) => &[],
        _ if subject.protocol.is_none() => &[Source::Protocol],
        definition if definition.is_protocols_only() => &[Source::StatedVoters, Source::Scanner, Source::Copy],
        _ if state.paper_audits().is_empty() => &[Source::Admissions, Source::Batches, Source::Scanner, Source::Copy],
        _ => &[Source::Admissions, Source::Batches, Source::Scanner, Source::Copy, Source::Audit],
    };
    let is_hidden = subject.protocol.map_or_else(|| has_too_few_ballots(subject), |one| one.counts.is_empty());
    let find_obstacle = |source: Source| {
        let mut own = claims.iter().filter(|claim| claim.account.source == source);
        let is_filed = own.clone().next().is_some();
        match source {
            Source::Scanner | Source::Copy | Source::Official if is_hidden => Some(Obstacle::CountsHidden),
            _ if own.any(|claim| claim.account.status != AccountStatus::NotCompared) => None,
            Source::Batches | Source::Scanner if !state.has_working_scanner(unit) => Some(Obstacle::NoScanner),
            _ if !is_filed => Some(Obstacle::NotFiled),
            Source::Official => subject.protocol.map(|_| Obstacle::CountsHidden),
            _ => Some(Obstacle::Incomplete),
        }
    };
    sources.iter().filter_map(|&source| Some(Omission { source, obstacle: find_obstacle(source)? })).collect()
}

fn find_unusual_keys(subject: Subject<'_>) -> Vec<KeyNote> {
    let Subject { state, unit, protocol: Some(protocol), .. } = subject else { return Vec::new() };
    // Almost every station has only its appointed members, which is much cheaper to see than its notes.
    let members = || state.signers.keys.of_station(unit.station).filter(|(_, key)| key.class == HolderClass::Member);
    let seats = state.election().map_or(0, |election| state.definition().limits_of(election, unit.station).seats);
    if members().map(|(_, key)| key.leaf).all_equal() && (!state.has_rules_5() || members().count() <= seats as usize) {
        return Vec::new();
    }
    key_notes_of(state, unit.station).into_iter().filter(|note| protocol.signers.contains(&note.key)).collect()
}

/// The flags about a protocol's figures, which a confirmation answers.
const CONFIRMABLE_FLAGS: [FlagCode; 11] = [
    FlagCode::PapersAboveIdentified,
    FlagCode::HardRelationBroken,
    FlagCode::SoftRelationBroken,
    FlagCode::PapersDiffer,
    FlagCode::CopyDiffers,
    FlagCode::CellDiffers,
    FlagCode::BallotsAboveAdmitted,
    FlagCode::AboveCapacity,
    FlagCode::AuditCountDiffers,
    FlagCode::SurplusBallots,
    FlagCode::AboveCeiling,
];

/// Lists the flags that late entries, voters who came twice, a lost audit code or a confirmation explain.
fn explain_flags(subject: Subject<'_>, claims: &[Claim<'_>], confirmed_by: Option<u64>) -> Vec<ExplainedFlag> {
    let Subject { state, unit, .. } = subject;
    let Some(recorded) = state.unit(unit) else { return Vec::new() };
    let explain = |code: u16, (first_leaf, last_leaf)| ExplainedFlag { code, first_leaf, last_leaf };
    let mut explained = Vec::new();
    if let Some(leaves) = state.unit_claims(unit).and_then(|claims| claims.late_leaves) {
        let reported = recorded.reported_discrepancies();
        let mut cells = (1..).zip(&recorded.cells);
        let conditions = [
            (FlagCode::PapersAboveIdentified, subject.all_ballots().max(recorded.papers()) <= recorded.with_ballot()),
            (FlagCode::PapersDiffer, subject.all_ballots() == recorded.papers()),
            (FlagCode::CellDiffers, cells.all(|(pile, cell)| subject.ballots(pile) == u64::from(cell.papers))),
            (FlagCode::CountersDiffer, true),
        ];
        let is_reported = |code: FlagCode| reported.iter().any(|one| one.term.flag() == code);
        let ended = conditions.into_iter().filter(|(code, is_balanced)| *is_balanced && !is_reported(*code));
        explained.extend(ended.map(|(code, _)| explain(code.number(), leaves)));
    }
    if recorded.conflicts > 0 && subject.all_ballots() <= recorded.served() {
        for code in [FlagCode::PapersAboveIdentified, FlagCode::CountersDiffer] {
            let leaves = state.flag_explained_by_collisions(unit, code).into_iter().minmax().into_option();
            explained.extend(leaves.map(|leaves| explain(code.number(), leaves)));
        }
    }
    if let Some(leaf) = confirmed_by {
        explained.extend(CONFIRMABLE_FLAGS.map(|flag| explain(flag.number(), (leaf, leaf))));
    }
    let counts = || claims.iter().filter(|claim| claim.account.source == Source::Audit);
    if let Some(count) =
        counts().find(|claim| state.lacked_audit_code(claim.leaf)).filter(|_| !counts().any(Claim::differs))
    {
        explained.push(explain(FlagCode::AuditCountDiffers.number(), (count.leaf, count.leaf)));
    }
    explained.sort_by_key(|flag| flag.code);
    explained.dedup_by_key(|flag| flag.code);
    explained
}
