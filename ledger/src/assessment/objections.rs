//! Finds faults in a protocol in force by itself: its arithmetic, its size, or who signed it with which keys.

use super::accounts::has_admissions;
use super::claim::{Figure, Subject};
use crate::ids::KeyId;
use crate::kinds::{HolderClass, ProtocolBasis};
use crate::record::UnitId;
use crate::rules::keys::expected_keys;
use crate::state::{BlockReason, KeyEntry, Legal, ProtocolInForce, State};
use crate::tally::{Reason, majority_line};

/// The objections to one protocol.
#[derive(Default)]
pub(super) struct Objections {
    pub(super) reasons: Vec<Reason>,
    /// The figures that may be true instead of the protocol, each with its constituency and reason.
    pub(super) figures: Vec<(u32, Figure<'static>, Reason)>,
}

impl Objections {
    pub(super) fn find(subject: Subject<'_>, legal: &Legal, is_confirmed: bool) -> Self {
        let mut found = Self::default();
        let Subject { state, unit, protocol: Some(protocol), .. } = subject else { return found };
        found.reasons.extend(state.block_reason(unit).map(|reason| match reason {
            BlockReason::HardRelation => Reason::ProtocolBlocked,
            BlockReason::AboveCapacity { .. } if state.definition().has_roll() => Reason::SurplusBallots,
            BlockReason::AboveCapacity { .. } | BlockReason::AboveCeiling { .. } => Reason::AboveCeiling,
            BlockReason::ImposedKeys => Reason::UnusualSigners,
            BlockReason::CopiesDiffer => Reason::CopiesDiffer,
        }));
        if is_confirmed {
            return found;
        }
        let bases = subject.repaired_figures().into_iter().filter(|figure| figure.ballots().is_none());
        found.figures.extend(bases.map(|figure| (subject.home, figure, Reason::LineUnconfirmed)));
        if state.definition().is_parallel() {
            return found;
        }
        if let Some(reason) = find_reason_to_set_aside(subject, protocol, legal) {
            found.reasons.push(reason);
            found.figures.extend(subject.piles().map(|pile| (pile, Figure::SetAside, reason)));
        }
        found.check_ceiling(subject);
        if state.definition().is_protocols_only() {
            found.check_electorate(subject, protocol);
        }
        found.check_voters(subject);
        found.reasons.sort_unstable();
        found.reasons.dedup();
        found
    }

    fn check_ceiling(&mut self, subject: Subject<'_>) {
        let Subject { state, unit, home, .. } = subject;
        if state.definition().has_roll() {
            // The result's own bound already covers such a unit.
            self.reasons.extend(state.exceeded_ceiling(unit).map(|_| Reason::AboveCeiling));
        } else if subject.ballots(home) > state.ceiling_in_force(unit) {
            self.reasons.push(Reason::AboveCeiling);
            self.figures.push((home, Figure::Size(state.ceiling_in_force(unit)), Reason::AboveCeiling));
        }
    }

    /// Allows for a mistyped electorate: it may be the definition's, and is at least the station's own voters. Ballots
    /// above the electorate are an objection, but dispute nothing, because a ceiling allows for added voters.
    fn check_electorate(&mut self, subject: Subject<'_>, protocol: &ProtocolInForce) {
        let definition = subject.state.definition();
        let declared = definition.electorate(subject.unit.station);
        let stated = definition.stated_electorate(&protocol.lines).unwrap_or(declared);
        let is_exceeded = (1..subject.ballots(subject.home)).contains(&declared.max(stated));
        self.reasons.extend(is_exceeded.then_some(Reason::AboveElectorate));
        let declared = Some(declared).filter(|one| ![0, stated].contains(one));
        let voters = definition.stated_voters(&protocol.lines).unwrap_or(0).max(subject.all_ballots());
        let others = declared.into_iter().chain((voters > stated).then_some(voters));
        self.figures.extend(others.map(|one| (subject.home, Figure::Electorate(one), Reason::LineUnconfirmed)));
    }

    /// Allows for the ballots of voters who came twice, and compares the base of the majority with the admissions.
    fn check_voters(&mut self, subject: Subject<'_>) {
        let Subject { state, unit, home, .. } = subject;
        let Some(recorded) = state.unit(unit).filter(|_| has_admissions(subject)) else { return };
        let capacities = state.capacities(unit);
        let voters = capacities.map_or(recorded.identified_local.into(), |all| all.corroborated(home));
        if recorded.conflicts > 0 && subject.ballots(home) > voters {
            self.figures.push((home, Figure::Size(voters), Reason::SurplusBallots));
        }
        let Some(line) = majority_line(state.definition()).and_then(|code| subject.line(code)) else { return };
        let served = recorded.served();
        let ballots = subject.all_ballots();
        // Until the admissions are final, more of them may bear the line out.
        let is_above_voters = line > served.max(ballots) && capacities.is_some();
        self.reasons.extend((is_above_voters || line < ballots).then_some(Reason::LineUnconfirmed));
        let others = [served, served.max(ballots)].into_iter().filter(|value| *value != line);
        self.figures.extend(others.map(|value| (1, Figure::Line(value), Reason::LineUnconfirmed)));
    }
}

/// Returns why a protocol proves nothing about the ballots, although its ledger's rules count it.
fn find_reason_to_set_aside(subject: Subject<'_>, protocol: &ProtocolInForce, legal: &Legal) -> Option<Reason> {
    let Subject { state, unit, .. } = subject;
    // Before version 6, any later protocol ends the wait for a recount, even one that was printed on election night.
    let follows_order = legal.recounts.get(&unit).is_some_and(|order| *order < protocol.leaf) && !state.has_rules_6();
    if follows_order && protocol.basis == ProtocolBasis::Hand {
        Some(Reason::RecountAwaited)
    } else if state.needlessly_hidden_ballots(unit).is_some() {
        Some(Reason::CountsHidden)
    } else {
        (state.definition().has_roll() && !has_usual_signers(subject, protocol)).then_some(Reason::UnusualSigners)
    }
}

fn has_usual_signers(subject: Subject<'_>, protocol: &ProtocolInForce) -> bool {
    let Subject { state, unit, .. } = subject;
    if protocol.basis == ProtocolBasis::Transcribed {
        // The commission alone can hide negative votes in a cell, even in one without ballots.
        return protocol.signers.len() > 1 || protocol.cells.is_empty();
    }
    if !state.has_rules_5() {
        let has_all =
            |(members, _): &Seats<'_>| protocol.signers.iter().all(|key| members.iter().any(|one| one.0 == *key));
        if !find_seats(state, unit).iter().any(has_all) {
            return false;
        }
    }
    // Revoking members in an earlier ledger leaves their seats to whoever is registered first in this one.
    let carried = state.definition().carried_keys().filter(|_| state.has_vacated_seats(unit.station));
    carried.is_none_or(|carried| {
        let [(mut members, seats), of_box] = find_seats(state, unit);
        members.retain(|(_, entry)| carried.carries(&entry.key));
        // A box may enrol members of its own in any round, as long as its room could have declared it unused.
        if is_majority(state, &of_box, &protocol.signers) {
            return !state.has_rules_5() || 2 * members.len() > seats;
        }
        if state.has_rules_5() { is_majority(state, &(members, seats), &protocol.signers) } else { !members.is_empty() }
    })
}

/// The first keys to take a set of seats, and the number of those seats.
type Seats<'a> = (Vec<(KeyId, &'a KeyEntry)>, usize);

fn find_seats(state: &State, unit: UnitId) -> [Seats<'_>; 2] {
    state.key_groups(unit, HolderClass::Member).map(|mut members| {
        let seats = expected_keys(state, unit, HolderClass::Member, &members);
        members.truncate(seats);
        (members, seats)
    })
}

/// Returns whether `signers` hold most of the seats, themselves or as successors whom the members chose.
fn is_majority(state: &State, (members, seats): &Seats<'_>, signers: &[KeyId]) -> bool {
    let has_signed = |original: KeyId| {
        let mut holders = std::iter::successors(Some(original), |key| state.replacement_of(key));
        holders.any(|key| signers.contains(&key) && !state.is_imposed(&key))
    };
    2 * members.iter().filter(|(original, _)| has_signed(*original)).count() > *seats
}

/// Returns whether `signers` are a majority of the voting room at the unit's station.
pub(super) fn is_majority_of_room(subject: Subject<'_>, signers: &[KeyId]) -> bool {
    let [room, _] = find_seats(subject.state, UnitId { unit: 1, ..subject.unit });
    is_majority(subject.state, &room, signers)
}
