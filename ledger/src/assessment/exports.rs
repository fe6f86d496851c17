//! Weighs what the commission's exports say beyond its protocols (docs/reference/export-notes.md).

use super::Source;
use super::archive::Cutoff;
use super::claim::{Figure, Subject};
use super::objections::Objections;
use super::unit::Question;
use crate::kinds::Basis;
use crate::state::{ExportPlace, ProtocolInForce, State};
use crate::tally::{CertainResult, Outcome, Reason, Scenarios};

/// Returns whether a station that is on no list could still change a result.
pub(super) fn awaits_complete_list(state: &State, scenarios: &Scenarios<'_>, result: &CertainResult) -> bool {
    match result.outcome {
        Outcome::Annulled | Outcome::NoVote => false,
        _ if scenarios.nation().is_some() => !state.has_complete_lists(),
        _ => !state.has_complete_list(result.constituency),
    }
}

/// Returns how many ballots of the exports may belong to a constituency, but to none of its stations.
pub(super) fn count_unfiled(state: &State, constituency: u32, cutoff: Cutoff) -> u64 {
    state.unfiled_ballots(constituency, cutoff.size(), |leaf| cutoff.omits(state, leaf))
}

/// Iterates over the ballots that exports have claimed for either count of a place, between its confirmation and the
/// cutoff.
fn list_claims(
    state: &State,
    place: impl Fn(Basis) -> ExportPlace,
    confirmed_by: Option<u64>,
    cutoff: Cutoff,
) -> impl Iterator<Item = u64> {
    let find = move |basis| state.list_export_claims(&place(basis), cutoff.size(), |leaf| cutoff.omits(state, leaf));
    let claims = [Basis::Hand, Basis::Machine].into_iter().flat_map(find);
    claims.filter(move |claim| confirmed_by <= Some(claim.leaf)).map(|claim| claim.ballots)
}

impl Objections {
    /// Sets aside a protocol from which an export differs. A note has no counts, so they may be any.
    /// A note after the cutoff is only listed.
    pub(super) fn with_exports(mut self, subject: Subject<'_>, confirmed_by: Option<u64>, cutoff: Cutoff) -> Self {
        let is_closed = subject.protocol.is_some_and(ProtocolInForce::has_only_zeros);
        let reason = if is_closed { Reason::StationClosed } else { Reason::AccountsDiffer };
        let place = |basis| ExportPlace::Station(basis, subject.unit.station);
        let find_ballots = |cutoff| list_claims(subject.state, place, confirmed_by, cutoff).max();
        if subject.protocol.is_some() && find_ballots(Cutoff::default()).is_some() {
            self.reasons.push(reason);
            self.reasons.sort_unstable();
        }
        if let Some(ballots) = find_ballots(cutoff) {
            self.figures.push((subject.home, Figure::Unread(ballots), reason));
            self.figures.extend(subject.protocol.map(|_| (subject.home, Figure::SetAside, reason)));
        }
        self
    }
}

/// Returns the question that exports raise about a constituency's remote total.
pub(super) fn ask_about_remote_total(
    state: &State,
    constituency: u32,
    confirmed_by: Option<u64>,
    cutoff: Cutoff,
) -> Option<Question> {
    let ballots = list_claims(state, |basis| ExportPlace::Remote(basis, constituency), confirmed_by, cutoff).max()?;
    Some(Question {
        unit: None,
        constituency,
        figure: Figure::Unread(ballots).into(),
        source: Source::Protocol,
        reason: Reason::AccountsDiffer,
        is_size_attested: false,
        limit: None,
    })
}
