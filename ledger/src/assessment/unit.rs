//! Decides which of a unit's accounts are answered, and what the unit's status is.

use super::boards::{self, BoardCount};
use super::claim::{Claim, Figure, Subject};
use super::objections::Objections;
use super::{AccountStatus, Agreement, ExplainedFlag, Obstacle, Omission, Source, Step, UnitAssessment, accounts};
use crate::irregularities::{KeyNote, key_notes_of};
use crate::kinds::{ActEffect, Basis, HolderClass};
use crate::record::UnitId;
use crate::rules::parallel::{CopyStatus, is_slight_difference};
use crate::state::{Legal, ProtocolInForce, State};
use crate::tally::Reason;
use crate::verdict::{FlagCode, FlagKind};
use itertools::Itertools as _;

/// An unanswered figure about one pile.
#[derive(Debug, Clone, Copy)]
pub(super) struct Question<'a> {
    pub(super) unit: UnitId,
    pub(super) constituency: u32,
    pub(super) figure: Figure<'a>,
    pub(super) source: Source,
    pub(super) reason: Reason,
    /// Whether some account of the number of ballots bears out the protocol's number for this pile.
    pub(super) is_size_attested: bool,
}

/// A unit's assessment, with what the contests need from it.
pub(super) struct Examination<'a> {
    pub(super) assessment: UnitAssessment,
    pub(super) questions: Vec<Question<'a>>,
    pub(super) board_counts: Vec<BoardCount<'a>>,
}

pub(super) fn examine<'a>(state: &'a State, legal: &Legal, unit: UnitId) -> Examination<'a> {
    let subject = Subject::new(state, unit);
    let confirmed_by = find_confirmation(subject, legal);
    let mut claims = accounts::collect(subject, legal);
    if let Some(leaf) = confirmed_by {
        answer_claims(&mut claims, leaf);
    }
    let (counted, board_counts) = boards::collect(subject, confirmed_by);
    claims.extend(counted);
    let objections = Objections::find(subject, legal, confirmed_by.is_some());
    let questions = list_questions(subject, &claims, &objections);
    claims.iter_mut().for_each(|claim| set_status(subject, claim));

    let differing = || claims.iter().filter(|claim| claim.account.status == AccountStatus::Differs);
    let status = find_status(subject, legal, &claims, &objections);
    let is_serious = !objections.reasons.is_empty() || differing().any(|claim| !is_slight(subject, claim));
    let step = match status {
        Agreement::Agrees | Agreement::Explained => None,
        Agreement::Missing => Some(choose_step(state, [(Source::Protocol, Reason::ProtocolMissing)])),
        Agreement::Differs => {
            let objected = objections.reasons.iter().map(|reason| (Source::Protocol, *reason));
            Some(choose_step(state, questions.iter().map(|one| (one.source, one.reason)).chain(objected)))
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
        explained_flags: explain_flags(subject, confirmed_by.filter(|_| !is_serious)),
        step,
        objections: objections.reasons,
        accounts: claims.iter().map(|claim| claim.account.clone()).collect(),
    };
    Examination { assessment, questions, board_counts }
}

/// Returns the latest act that confirms the protocol in force, or an earlier one with the same figures.
fn find_confirmation(subject: Subject<'_>, legal: &Legal) -> Option<u64> {
    let in_force = subject.protocol?;
    subject.state.details(subject.unit)?.confirmed.as_ref()?;
    let earlier = subject.state.unit_history(subject.unit).into_iter().flat_map(|history| &history.protocols);
    let is_same = |one: &&ProtocolInForce| {
        one.counts == in_force.counts && one.lines == in_force.lines && one.cells == in_force.cells
    };
    let ids: Vec<_> = earlier.filter(is_same).chain([in_force]).map(|protocol| protocol.id).collect();
    let confirms = |effect: &ActEffect| matches!(effect, ActEffect::Confirm { protocol } if ids.contains(protocol));
    accounts::find_latest_act(subject, legal, confirms)
}

/// Lets the confirmation at `leaf` answer the accounts before it, and later ones that only repeat them.
fn answer_claims(claims: &mut [Claim<'_>], leaf: u64) {
    let is_earlier = |claim: &Claim<'_>| claim.account.leaf.is_none_or(|own| own < leaf);
    let is_repeated = |claim: &Claim<'_>| claims.iter().any(|other| is_earlier(other) && claim.repeats(other));
    let answered: Vec<bool> = claims.iter().map(|claim| is_earlier(claim) || is_repeated(claim)).collect();
    for (claim, _) in claims.iter_mut().zip(answered).filter(|(_, is_answered)| *is_answered) {
        claim.account.answered_by = Some(leaf);
    }
}

fn has_too_few_ballots(subject: Subject<'_>) -> bool {
    subject.state.copy_status(subject.unit.station) == CopyStatus::WithoutCounts
}

fn set_status(subject: Subject<'_>, claim: &mut Claim<'_>) {
    let differs = claim.differs();
    let account = &mut claim.account;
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

fn list_questions<'a>(subject: Subject<'a>, claims: &[Claim<'a>], objections: &Objections) -> Vec<Question<'a>> {
    let attests = |claim: &Claim<'_>, pile: u32| {
        matches!(claim.account.source, Source::Admissions | Source::StatedVoters | Source::Batches)
            && !claim.is_incomplete
            && claim.figures.iter().all(|(other, _)| *other != pile)
    };
    let ask = |constituency: u32, figure: Figure<'a>, source: Source, reason: Reason| {
        let is_size_attested =
            !matches!(figure, Figure::Size(_)) && claims.iter().any(|one| attests(one, constituency));
        Question { unit: subject.unit, constituency, figure, source, reason, is_size_attested }
    };
    let mut questions = Vec::new();
    for claim in claims.iter().filter(|claim| claim.account.answered_by.is_none()) {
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
            questions.push(ask(pile, figure, source, reason));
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
    } else if has(AccountStatus::Answered) || state.unit_history(unit).is_some_and(|one| one.late_leaves.is_some()) {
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
        Source::Copy | Source::Official => is_on_a_copy(),
        Source::Audit => claim.figures.iter().all(|(_, figure)| matches!(figure, Figure::Counts(_))),
        Source::Protocol | Source::Recount | Source::Transcription | Source::Batches | Source::Scanner => true,
    };
    can_be_honest && is_slight_difference(claim.account.difference, subject.all_ballots())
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
    let members = || state.keys.of_station(unit.station).filter(|(_, key)| key.class == HolderClass::Member);
    let seats = state.election().map_or(0, |election| state.definition().limits_of(election, unit.station).seats);
    if members().map(|(_, key)| key.leaf).all_equal() && (!state.has_rules_5() || members().count() <= seats as usize) {
        return Vec::new();
    }
    key_notes_of(state, unit.station).into_iter().filter(|note| protocol.signers.contains(&note.key)).collect()
}

/// The flags about a protocol's figures, which a confirmation answers.
const CONFIRMABLE_FLAGS: [FlagKind; 11] = [
    FlagKind::PapersAboveIdentified,
    FlagKind::HardRelationBroken,
    FlagKind::SoftRelationBroken,
    FlagKind::PapersDiffer,
    FlagKind::CopyDiffers,
    FlagKind::CellDiffers,
    FlagKind::BallotsAboveAdmitted,
    FlagKind::AboveCapacity,
    FlagKind::AuditCountDiffers,
    FlagKind::SurplusBallots,
    FlagKind::AboveCeiling,
];

/// Lists the flags that late entries, voters who came twice or a confirmation explain.
fn explain_flags(subject: Subject<'_>, confirmed_by: Option<u64>) -> Vec<ExplainedFlag> {
    let Subject { state, unit, .. } = subject;
    let Some(recorded) = state.unit(unit) else { return Vec::new() };
    let explain = |code: u16, (first_leaf, last_leaf)| ExplainedFlag { code, first_leaf, last_leaf };
    let mut explained = Vec::new();
    if let Some(leaves) = state.unit_history(unit).and_then(|history| history.late_leaves) {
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
    explained.sort_by_key(|flag| flag.code);
    explained.dedup_by_key(|flag| flag.code);
    explained
}
