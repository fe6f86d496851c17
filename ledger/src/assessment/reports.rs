//! Reads the numbers of voters and ballots that a station states itself.

use super::Source;
use super::claim::{Claim, Figure, Subject};
use crate::state::{ReportedSizes, UnitClaims, UnitState};
use itertools::Itertools as _;

/// Returns the sizes in the lines of the protocol in force: its voters, and those that would repair its relations.
pub(super) fn read_stated_sizes(subject: Subject<'_>) -> Vec<Claim<'_>> {
    let Some(protocol) = subject.protocol else { return Vec::new() };
    let voters = subject.state.definition().stated_voters(&protocol.lines);
    let repaired = subject.repaired_figures().into_iter().filter_map(Figure::ballots);
    let sizes = voters.into_iter().chain(repaired.filter(|size| *size != subject.ballots(subject.home)));
    // Filing the same figures again states nothing new.
    let leaf = subject.same_protocols().next().map_or(protocol.leaf, |first| first.leaf);
    let read = |size: u64| {
        let mut claim = Claim::from_sum(subject, Source::StatedVoters, leaf);
        claim.is_limited = Some(size) != voters;
        claim.compare_sizes([(Some(subject.home), size)].into_iter(), 0);
        claim
    };
    sizes.unique().map(read).collect()
}

/// Returns the counters of the unit's reports that do not just repeat its admissions, and the late admissions that no
/// report states.
pub(super) fn read_reports<'a>(subject: Subject<'a>, recorded: &UnitState, log: &UnitClaims) -> Vec<Claim<'a>> {
    let admitted = recorded.with_ballot()..=recorded.identified() + u64::from(recorded.conflicts);
    let void = recorded.voided.len() as u64;
    let is_news = |size: u64| size > 0 && !admitted.contains(&size);
    let new_claim = |leaf: u64| Claim { is_limited: true, ..Claim::from_sum(subject, Source::StatedVoters, leaf) };
    let read_total = |leaf: u64, size: u64, is_least: bool| {
        let mut claim = Claim { is_incomplete: is_least, ..new_claim(leaf) };
        claim.compare_total(size);
        claim
    };
    let mut claims = Vec::new();
    let running = log.running_report.filter(|(_, size)| size > admitted.end());
    claims.extend(running.map(|(leaf, size)| read_total(leaf, size, true)));
    let late = subject.state.late_admissions(subject.unit);
    if let Some(last) = late.unsigned.last() {
        let voters = recorded.served() + (late.unconfirmed.len() + late.unsigned.len()) as u64;
        claims.extend(Some(read_total(last.leaf, voters, true)).filter(Claim::differs));
    }
    for (leaf, counters) in &log.closing_reports {
        let ReportedSizes { identified: (local, remote), others, scanned } = ReportedSizes::new(counters);
        if is_news(local + remote) {
            let mut claim = new_claim(*leaf);
            claim.compare_sizes(split_voters(subject, local, remote), void);
            claims.push(claim);
        }
        let is_other =
            |size: &u64| is_news(*size) && !((local + remote).saturating_sub(void)..=local + remote).contains(size);
        let extremes = others.into_iter().filter(is_other).minmax().into_option().map(<[u64; 2]>::from);
        claims.extend(extremes.into_iter().flatten().dedup().map(|size| read_total(*leaf, size, false)));
        let is_highest = scanned > *admitted.end() && others.iter().all(|size| scanned > *size);
        claims.extend((is_highest && is_other(&scanned)).then(|| read_total(*leaf, scanned, true)));
    }
    claims.extend(log.overflow_leaf.map(|leaf| {
        let mut claim = new_claim(leaf);
        subject.piles().for_each(|pile| claim.depart(pile, Figure::SetAside, subject.ballots(pile)));
        claim
    }));
    claims
}

/// Divides voters among the piles, as far as a unit's counters do.
pub(super) fn split_voters(subject: Subject<'_>, local: u64, remote: u64) -> std::vec::IntoIter<(Option<u32>, u64)> {
    let sizes = match (subject.state.definition().constituencies().len(), subject.home) {
        (1, _) => vec![(Some(1), local + remote)],
        (_, 0) => vec![(None, local + remote)],
        (_, home) => vec![(Some(home), local), (None, remote)],
    };
    sizes.into_iter()
}
