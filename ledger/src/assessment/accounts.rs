//! Collects a unit's claims, except those of audit boards.

use super::answers::{Confirmations, list_corrections};
use super::archive::Cutoff;
use super::claim::{Claim, Figure, Subject};
use super::objections::is_majority_of_room;
use super::reports::{read_reports, read_stated_sizes, split_voters};
use super::{AccountStatus, Source, total};
use crate::kinds::{Basis, LineValue, ProtocolBasis, Stage};
use crate::state::{Document, DocumentKind, UnitClaims, UnitState, UnitStatus};
use itertools::{Either, Itertools as _};
use tamga_platform::planted;

/// Returns the unit's claims, starting with the one in force if it has one.
pub(super) fn collect<'a>(subject: Subject<'a>, confirmations: &Confirmations, cutoff: Cutoff) -> Vec<Claim<'a>> {
    let Subject { state, unit, .. } = subject;
    if state.definition().is_parallel() {
        let mut claims = read_parallel_copies(subject);
        claims.extend(read_stated_sizes(subject));
        claims.extend(read_official_figures(subject));
        return claims;
    }
    let empty = (UnitState::default(), UnitClaims::default());
    let (recorded, log) = match (state.unit(unit), state.unit_claims(unit)) {
        (None, None) => return Vec::new(),
        (recorded, log) => (recorded.unwrap_or(&empty.0), log.unwrap_or(&empty.1)),
    };
    let mut protocols = Vec::new();
    let mut scanner = Vec::new();
    let mut copies = Vec::new();
    for document in subject.documents {
        match document.kind {
            DocumentKind::Original(ProtocolBasis::Hand) => {
                protocols.push(read_protocol(subject, Source::Protocol, document))
            }
            DocumentKind::Original(ProtocolBasis::Recount) => {
                protocols.push(read_protocol(subject, Source::Recount, document))
            }
            DocumentKind::Original(ProtocolBasis::Transcribed) => {
                protocols.push(read_protocol(subject, Source::Transcription, document));
            }
            DocumentKind::Original(ProtocolBasis::Machine) | DocumentKind::Opening => scanner.push(document),
            DocumentKind::Copy(basis) => copies.push(read_copy(subject, basis, document, cutoff)),
        }
    }
    let mut claims = protocols;
    claims.sort_by_key(|claim| claim.account.status != AccountStatus::InForce);
    claims.extend(read_admissions(subject, recorded, log.admissions_leaf));
    claims.extend(read_stated_sizes(subject));
    claims.extend(read_reports(subject, recorded, log));
    if let Some((leaf, _)) = log.reopened_by.as_ref().filter(|(_, keys)| !is_majority_of_room(subject, keys)) {
        let mut claim = Claim::from_sum(subject, Source::UnusedBox, *leaf);
        claim.compare_sizes(subject.piles().map(|number| (Some(number), 0)), 0);
        claims.push(claim);
    }
    claims.extend(read_batches(subject, recorded, log.batches_leaf));
    claims.extend(read_scanner(subject, scanner, confirmations));
    claims.extend(read_withheld_scanner(subject, recorded));
    claims.extend(copies);
    claims
}

fn read_protocol<'a>(subject: Subject<'a>, source: Source, protocol: &'a Document) -> Claim<'a> {
    let mut claim = Claim::from_document(subject, source, protocol);
    if subject.document.is_some_and(|in_force| in_force.leaf == protocol.leaf) {
        claim.account.status = AccountStatus::InForce;
    } else {
        claim.compare_lines(&protocol.lines);
    }
    let hidden = |is_own: bool| {
        let cells = protocol.cells.iter().filter(|(pile, _)| (**pile == subject.home) == is_own);
        cells.map(|(_, (ballots, _))| u64::from(*ballots)).sum::<u64>()
    };
    claim.account.ballots = (subject.home != 0).then(|| total(&protocol.counts) + hidden(true));
    claim.account.remote_ballots = subject.piles().any(|pile| pile != subject.home).then(|| hidden(false));
    claim
}

/// A correction only withdraws the figures that it restates. If the others agree, the whole copy is answered.
fn read_copy<'a>(subject: Subject<'a>, basis: Basis, copy: &'a Document, cutoff: Cutoff) -> Claim<'a> {
    let read = |counts: &'a [u64], lines: &[LineValue]| {
        let mut claim = Claim {
            is_limited: true,
            document: Some(copy),
            ..Claim::new(subject, Source::Copy, copy.leaf, &copy.signers)
        };
        claim.account.organisations.clone_from(&copy.organisations);
        claim.compare_counts(counts);
        match basis {
            Basis::Hand => claim.compare_lines(lines),
            Basis::Machine => compare_scanners_lines(&mut claim, lines),
        }
        claim
    };
    let mut whole = read(&copy.counts, &copy.lines);
    let corrections = list_corrections(subject, copy, cutoff);
    let restates_counts = |later: &&&Document| later.counts.len() >= copy.counts.len();
    if cutoff.is_revision_2 || corrections.is_empty() || planted::is("copy-withdraws-everything") {
        whole.account.answered_by = corrections.iter().rfind(restates_counts).map(|later| later.leaf);
        return whole;
    }
    let counts = if corrections.iter().any(|later| restates_counts(&later)) { &[][..] } else { &copy.counts };
    let restated = || corrections.iter().flat_map(|later| &later.lines);
    let lines = copy.lines.iter().filter(|line| restated().all(|other| other.code != line.code)).cloned().collect_vec();
    let rest = read(counts, &lines);
    if rest.differs() {
        return rest;
    }
    whole.account.answered_by = corrections.last().map(|later| later.leaf);
    whole
}

/// A scanner does not know the lines that people fill in later. It leaves them at 0, so they claim nothing.
fn compare_scanners_lines(claim: &mut Claim<'_>, lines: &[LineValue]) {
    claim.compare_meaning(&lines.iter().filter(|line| line.value > 0).cloned().collect_vec());
}

/// Returns the scanner's opening, and then its protocols from the latest to the first. The opening also stands for a
/// protocol with nothing else to say, unless a confirmation came between them.
fn read_scanner<'a>(
    subject: Subject<'a>,
    mut documents: Vec<&'a Document>,
    confirmations: &Confirmations,
) -> Vec<Claim<'a>> {
    documents.retain(|one| !one.counts.is_empty() || !one.cells.is_empty());
    documents.sort_by_key(|one| (one.kind != DocumentKind::Opening, std::cmp::Reverse(one.leaf)));
    let mut claims: Vec<Claim<'a>> = Vec::new();
    for document in documents {
        let mut claim = Claim::from_document(subject, Source::Scanner, document);
        compare_scanners_lines(&mut claim, &document.lines);
        if document.kind == DocumentKind::Opening {
            claim.account.signers.clear();
            claim.account.leaf.take_if(|leaf| confirmations.next_after(0).is_none_or(|first| first > *leaf));
        }
        let repeats_opening = claims.first().is_some_and(|first| {
            first.document.is_some_and(|one| one.kind == DocumentKind::Opening && one.counts == document.counts)
                && claim.repeats(first)
                && confirmations.next_after(first.leaf) == confirmations.next_after(claim.leaf)
        });
        claims.extend((!repeats_opening).then_some(claim));
    }
    claims
}

/// Returns the members' notice that the scanner's withheld counts contradict the hand count. The ballots in the batches
/// may then be marked in any way, unless an opening has since shown how they are.
fn read_withheld_scanner<'a>(subject: Subject<'a>, recorded: &UnitState) -> Option<Claim<'a>> {
    let leaf = subject.state.find_scanner_difference(subject.unit).filter(|_| recorded.own_opening.is_none())?;
    let cell = recorded.cells.get((subject.home as usize).checked_sub(1)?).filter(|cell| cell.papers > 0)?;
    let mut claim = Claim::new(subject, Source::Scanner, leaf, &[]);
    claim.account.ballots = Some(cell.papers.into());
    claim.reject_pile(subject.home, cell.papers.into());
    Some(claim)
}

/// Returns whether the ledger records admissions. Before rules version 5, one without voters holds paper protocols.
pub(super) fn has_admissions(subject: Subject<'_>) -> bool {
    subject.state.definition().has_roll() && (subject.state.has_rules_5() || subject.state.counts().roll > 0)
}

/// Returns whether the unit's closing report has more voters than the ledger.
fn has_unrecorded_voters(recorded: &UnitState) -> bool {
    let reported = recorded.closing.map_or(0, |one| u64::from(one.identified_local) + u64::from(one.identified_remote));
    reported > recorded.identified() + u64::from(recorded.conflicts)
}

fn read_admissions<'a>(subject: Subject<'a>, recorded: &UnitState, leaf: u64) -> Option<Claim<'a>> {
    if !has_admissions(subject) {
        return None;
    }
    let Subject { state, unit, home, .. } = subject;
    let mut claim = Claim::from_sum(subject, Source::Admissions, leaf);
    let is_delivered = recorded.status == UnitStatus::Closed && !has_unrecorded_voters(recorded);
    claim.is_incomplete = state.has_rules_4() && state.seal(Stage::Voting).is_none() && !is_delivered;
    // A voter who was identified offline for a second time has received a ballot too.
    let twice = u64::from(recorded.conflicts);
    let capacities = state.capacities(unit);
    let sizes =
        match capacities {
            Some(capacities) => Either::Left(subject.piles().map(move |number| {
                (Some(number), capacities.admitted(number) + if number == home { twice } else { 0 })
            })),
            None => {
                let local = u64::from(recorded.identified_local) + twice;
                Either::Right(split_voters(subject, local, recorded.identified_remote.into()))
            }
        };
    claim.compare_sizes(sizes, recorded.voided.len() as u64);
    Some(claim)
}

fn read_batches<'a>(subject: Subject<'a>, recorded: &UnitState, leaf: u64) -> Option<Claim<'a>> {
    (recorded.last_batch > 0).then(|| {
        let mut claim = Claim::from_sum(subject, Source::Batches, leaf);
        claim.is_incomplete = !recorded.batches_complete || subject.state.scanner_failed(subject.unit);
        claim.compare_sizes((1..).zip(&recorded.cells).map(|(number, cell)| (Some(number), cell.papers.into())), 0);
        claim
    })
}

/// Returns the most ballots whose counts would have to be withheld, up to the size of the unit's own pile.
fn withheld_ballots_max(subject: Subject<'_>) -> u64 {
    (1..subject.ballots(subject.home)).take_while(|ballots| !subject.state.may_show(*ballots)).count() as u64
}

fn read_parallel_copies(subject: Subject<'_>) -> Vec<Claim<'_>> {
    let mut claims = Vec::new();
    let mut in_force = None;
    for copy in subject.state.copies(subject.unit.station) {
        let mut claim = Claim::new(subject, Source::Copy, copy.leaf, &[copy.author]);
        claim.account.organisations = vec![copy.organisation.clone()];
        claim.compare_counts(&copy.counts);
        claim.compare_lines(&copy.lines);
        if copy.counts.is_empty() {
            claim.reject_pile(subject.home, withheld_ballots_max(subject));
        }
        if subject.protocol.is_some_and(|shown| shown.leaf == copy.leaf) && !claim.differs() {
            in_force = Some(claim);
        } else {
            claims.push(claim);
        }
    }
    if subject.protocol.is_some() {
        // Where copies count as far as they agree, the counts in force are on no single copy.
        let mut claim = in_force.unwrap_or_else(|| Claim::from_sum(subject, Source::Copy, 0));
        claim.compare_counts(subject.counts());
        claim.account.status = AccountStatus::InForce;
        claims.insert(0, claim);
    }
    claims
}

/// Returns every version of the official figures.
fn read_official_figures(subject: Subject<'_>) -> Vec<Claim<'_>> {
    let versions = subject.state.official_versions().iter();
    let mut claims = Vec::new();
    for (version, row) in versions.filter_map(|one| Some((one, one.stations.get(&subject.unit.station)?))) {
        let mut claim = Claim::new(subject, Source::Official, row.leaf, &[]);
        claim.account.organisations = vec![version.organisation.clone()];
        claim.account.as_of_ms = Some(version.as_of_ms);
        if !row.counts.is_empty() {
            claim.compare_counts(&row.counts);
        } else if subject.state.has_rules_6() {
            claim.reject_pile(subject.home, withheld_ballots_max(subject));
        } else if subject.protocol.is_some_and(|copy| copy.leaf < row.leaf) {
            // Version 5 also withholds figures that have a few ballots more or fewer than a copy.
            let ballots = subject.ballots(subject.home);
            claim.depart(subject.home, Figure::Size(ballots + withheld_ballots_max(subject)), 1);
            claim.depart(subject.home, Figure::Size(ballots - withheld_ballots_max(subject)), 0);
        } else {
            claim.account.status = AccountStatus::NotCompared;
        }
        claims.push(claim);
    }
    claims
}
