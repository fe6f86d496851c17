//! Collects a unit's accounts from the state, except those of audit boards.

use super::claim::{Claim, Figure, Subject};
use super::objections::is_majority_of_room;
use super::{AccountStatus, Source};
use crate::kinds::{ActEffect, Basis, ProtocolBasis, Stage};
use crate::record::Scope;
use crate::state::{Legal, ProtocolInForce, UnitState, UnitStatus};
use itertools::Either;

/// Returns the unit's accounts, starting with the one in force if it has one.
pub(super) fn collect<'a>(subject: Subject<'a>, legal: &Legal) -> Vec<Claim<'a>> {
    let Subject { state, unit, .. } = subject;
    if state.definition().is_parallel() {
        let mut claims = read_parallel_copies(subject);
        claims.extend(read_official_figures(subject));
        return claims;
    }
    let Some(recorded) = state.unit(unit) else { return Vec::new() };
    let history = state.unit_history(unit);
    let is_replaced = |one: &&ProtocolInForce| subject.protocol.is_none_or(|in_force| in_force.id != one.id);
    let replaced = history.into_iter().flat_map(|history| &history.protocols).filter(is_replaced);
    let mut claims: Vec<_> =
        subject.protocol.into_iter().chain(replaced).map(|one| read_protocol(subject, one)).collect();
    claims.extend(read_admissions(subject, recorded, legal));
    claims.extend(read_stated_voters(subject, recorded));
    if history.and_then(|history| history.reopened_by.as_ref()).is_some_and(|keys| !is_majority_of_room(subject, keys))
    {
        let mut claim = Claim::new(subject, Source::UnusedBox, None, &[]);
        claim.compare_sizes(subject.piles().map(|number| (Some(number), 0)), 0);
        claims.push(claim);
    }
    claims.extend(read_batches(subject, recorded));
    claims.extend(read_scanner(subject, recorded));
    claims.extend(read_copies(subject));
    claims
}

/// Returns the copies on an official ledger. Authors correct their typing by filing again, so a copy replaces the
/// same author's earlier ones, unless it lacks their counts.
fn read_copies(subject: Subject<'_>) -> Vec<Claim<'_>> {
    let copies = subject.state.unit_history(subject.unit).map_or(&[][..], |history| &history.copies);
    let mut claims: Vec<Claim<'_>> = Vec::new();
    for copy in copies {
        let mut claim = Claim::new(subject, Source::Copy, Some(copy.leaf), &copy.signers);
        claim.compare_counts(&copy.counts);
        claim.compare_lines(&copy.lines);
        for Claim { account: earlier, .. } in &mut claims {
            let is_colleague = earlier.organisations.iter().any(|name| claim.account.organisations.contains(name));
            if (is_colleague || earlier.signers == copy.signers) && earlier.counts.len() <= copy.counts.len() {
                earlier.answered_by = Some(copy.leaf);
            }
        }
        claims.push(claim);
    }
    claims
}

fn read_protocol<'a>(subject: Subject<'a>, protocol: &'a ProtocolInForce) -> Claim<'a> {
    let source = match protocol.basis {
        ProtocolBasis::Recount => Source::Recount,
        ProtocolBasis::Transcribed => Source::Transcription,
        ProtocolBasis::Hand | ProtocolBasis::Machine => Source::Protocol,
    };
    let mut claim = Claim::new(subject, source, Some(protocol.leaf), &protocol.signers);
    claim.compare_counts(&protocol.counts);
    if subject.protocol.is_some_and(|in_force| in_force.id == protocol.id) {
        claim.account.status = AccountStatus::InForce;
    } else {
        claim.compare_lines(&protocol.lines);
        for (constituency, (ballots, commitment)) in &protocol.cells {
            claim.compare_cell(*constituency, *ballots, commitment.to_bytes());
        }
    }
    let stated = Subject { protocol: Some(protocol), ..subject };
    let own = stated.ballots(subject.home);
    claim.account.ballots = (subject.home != 0).then_some(own);
    claim.account.remote_ballots = subject.piles().any(|pile| pile != subject.home).then(|| stated.all_ballots() - own);
    claim
}

/// Divides voters among the piles, as far as a unit's counters do.
fn split_voters(subject: Subject<'_>, local: u64, remote: u64) -> std::vec::IntoIter<(Option<u32>, u64)> {
    let sizes = match (subject.state.definition().constituencies().len(), subject.home) {
        (1, _) => vec![(Some(1), local + remote)],
        (_, 0) => vec![(None, local + remote)],
        (_, home) => vec![(Some(home), local), (None, remote)],
    };
    sizes.into_iter()
}

/// Returns whether the ledger records admissions. Before rules version 5, one without voters holds paper protocols.
pub(super) fn has_admissions(subject: Subject<'_>) -> bool {
    subject.state.definition().has_roll() && (subject.state.has_rules_5() || subject.state.counts().roll > 0)
}

/// Returns the local and remote voters in the unit's closing report, if that has more than the ledger.
fn find_unrecorded_voters(recorded: &UnitState) -> Option<(u64, u64)> {
    let report = recorded.closing.as_ref()?;
    let voters = (u64::from(report.identified_local), u64::from(report.identified_remote));
    (voters.0 + voters.1 > recorded.identified() + u64::from(recorded.conflicts)).then_some(voters)
}

fn read_admissions<'a>(subject: Subject<'a>, recorded: &UnitState, legal: &Legal) -> Option<Claim<'a>> {
    if !has_admissions(subject) {
        return None;
    }
    let Subject { state, unit, home, .. } = subject;
    let mut claim = Claim::new(subject, Source::Admissions, None, &[]);
    let is_delivered = recorded.status == UnitStatus::Closed && find_unrecorded_voters(recorded).is_none();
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

    // By raising a capacity, two organisations state that the unit had more voters than its admissions show.
    let is_granted = |(number, _): &(u32, Figure<'_>)| {
        let ballots = subject.ballots(*number);
        capacities.is_some_and(|all| all.admitted(*number) < ballots && ballots <= all.corroborated(*number))
    };
    if claim.finds_surplus && claim.figures.iter().all(is_granted) {
        claim.account.answered_by =
            find_latest_act(subject, legal, |effect| matches!(effect, ActEffect::RaiseCapacity { .. }));
    }
    Some(claim)
}

/// Returns the leaf of the latest wanted act in force about the unit.
pub(super) fn find_latest_act(
    subject: Subject<'_>,
    legal: &Legal,
    is_wanted: impl Fn(&ActEffect) -> bool,
) -> Option<u64> {
    let own = subject.state.acts.iter().filter(|act| act.scope == Scope::Unit(subject.unit));
    own.filter(|act| is_wanted(&act.act.effect))
        .map(|act| act.leaf)
        .rfind(|leaf| legal.in_force.binary_search(leaf).is_ok())
}

fn read_stated_voters<'a>(subject: Subject<'a>, recorded: &UnitState) -> Option<Claim<'a>> {
    let mut claim = Claim::new(subject, Source::StatedVoters, None, &[]);
    if let Some((local, remote)) = find_unrecorded_voters(recorded) {
        claim.compare_sizes(split_voters(subject, local, remote), recorded.voided.len() as u64);
    } else {
        let voters = subject.state.definition().stated_voters(&subject.protocol?.lines)?;
        claim.compare_sizes(subject.piles().map(|number| (Some(number), voters)), 0);
    }
    Some(claim)
}

fn read_batches<'a>(subject: Subject<'a>, recorded: &UnitState) -> Option<Claim<'a>> {
    (recorded.last_batch > 0).then(|| {
        let mut claim = Claim::new(subject, Source::Batches, None, &[]);
        claim.is_incomplete = !recorded.batches_complete || subject.state.scanner_failed(subject.unit);
        claim.compare_sizes((1..).zip(&recorded.cells).map(|(number, cell)| (Some(number), cell.papers.into())), 0);
        claim
    })
}

/// Returns the scanner's opening and its machine protocol. They are one account if they have the same counts.
fn read_scanner<'a>(subject: Subject<'a>, recorded: &'a UnitState) -> impl Iterator<Item = Claim<'a>> {
    let protocol = recorded.protocol(Basis::Machine).filter(|protocol| !protocol.counts.is_empty());
    let opening = recorded.own_opening.as_ref();
    let opening_leaf = subject.state.unit_history(subject.unit).and_then(|history| history.opening_leaf);
    let opened = opening.map(|counts| (Claim::new(subject, Source::Scanner, opening_leaf, &[]), counts));
    let stated = protocol.filter(|one| opening != Some(&one.counts) || opening_leaf.is_some());
    let stated = stated.map(|one| (Claim::new(subject, Source::Scanner, Some(one.leaf), &one.signers), &one.counts));
    opened.into_iter().chain(stated).map(|(mut claim, counts)| {
        claim.compare_counts(counts);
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
        let mut claim = Claim::new(subject, Source::Copy, Some(copy.leaf), &[copy.author]);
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
        let mut claim = in_force.unwrap_or_else(|| Claim::new(subject, Source::Copy, None, &[]));
        claim.compare_counts(subject.counts());
        claim.account.status = AccountStatus::InForce;
        claims.insert(0, claim);
    }
    claims
}

/// Returns every version of the official figures. An organisation's latest version replaces its earlier ones.
fn read_official_figures(subject: Subject<'_>) -> Vec<Claim<'_>> {
    let versions = subject.state.official_versions().iter();
    let rows: Vec<_> = versions.filter_map(|one| Some((one, one.stations.get(&subject.unit.station)?))).collect();
    let mut claims = Vec::new();
    for &(version, row) in &rows {
        let mut claim = Claim::new(subject, Source::Official, Some(row.leaf), &[]);
        claim.account.organisations = vec![version.organisation.clone()];
        claim.account.as_of_ms = Some(version.as_of_ms);
        let latest = rows.iter().rfind(|(other, _)| other.organisation == version.organisation);
        claim.account.answered_by = latest.map(|(_, row)| row.leaf).filter(|leaf| *leaf != row.leaf);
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
