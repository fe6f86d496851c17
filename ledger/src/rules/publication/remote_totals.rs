//! The total of the ballots that were cast for a constituency at other stations. The commission states it, and nothing
//! proves it.

use crate::code::Code;
use crate::ids::RecordId;
use crate::kinds::{Basis, EXPLANATION_MAX, Stage};
use crate::record::Scope;
use crate::rules::denial::{Denial, require};
use crate::rules::protocols::{correction_flags, count_ballots};
use crate::rules::{Context, Decision, accept};
use crate::state::{Document, State};
use crate::verdict::{FlagCode, Refusal};
use minicbor::{Decode, Encode};

/// A constituency's remote ballots, on a ledger of protocols. Scope: the constituency; signed by the commission.
///
/// It must not include the ballots of stations whose counts are withheld.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RemoteTotal {
    /// Whether scanners or people counted.
    #[n(0)]
    pub basis: Code<Basis>,
    /// The number of ballots.
    #[n(1)]
    pub ballots: u64,
    /// The counts by ballot position. Empty if there are too few ballots to show them.
    #[n(2)]
    pub counts: Vec<u64>,
    /// The reason for a correction, as in a [`Protocol`](crate::kinds::Protocol).
    #[n(3)]
    pub explanation: u32,
}

body!(RemoteTotal, RemoteTotal);

/// A constituency's latest [`RemoteTotal`] of one basis.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RemoteTotalInForce {
    /// The record's leaf index.
    #[n(0)]
    pub leaf: u64,
    /// The record's id.
    #[n(1)]
    pub id: RecordId,
    /// The number of ballots.
    #[n(2)]
    pub ballots: u64,
    /// The counts by ballot position. Empty if they are withheld.
    #[n(3)]
    pub counts: Vec<u64>,
}

impl State {
    /// Returns the remote total that the commission has stated for a constituency.
    #[must_use]
    pub fn remote_total(&self, basis: Basis, constituency: u32) -> Option<&RemoteTotalInForce> {
        self.totals.publication.as_ref()?.remote_totals.get(&(basis, constituency))
    }

    /// Puts an earlier hand total back in force, or leaves the constituency without one.
    pub(crate) fn restore_remote_total(&mut self, constituency: u32, earlier: Option<&Document>) {
        let totals = &mut self.totals.publication.get_or_insert_default().remote_totals;
        let key = (Basis::Hand, constituency);
        totals.remove(&key);
        if let Some(Document { leaf, id, counts, cells, .. }) = earlier {
            let withheld: u64 = cells.values().map(|(ballots, _)| u64::from(*ballots)).sum();
            let ballots = count_ballots(counts) + withheld;
            totals.insert(key, RemoteTotalInForce { leaf: *leaf, id: *id, ballots, counts: counts.clone() });
        }
    }

    /// Returns the body of a remote total, without the counts if they may not be shown.
    #[must_use]
    pub fn build_remote_total(&self, basis: Basis, counts: Vec<u64>) -> RemoteTotal {
        let ballots = count_ballots(&counts);
        let counts = if self.may_show(ballots) { counts } else { Vec::new() };
        RemoteTotal { basis: basis.code(), ballots, counts, explanation: 0 }
    }
}

pub(in crate::rules) fn decide(
    state: &State,
    body: &RemoteTotal,
    &Context { record, id, time_ms }: &Context<'_>,
) -> Decision {
    state.check_commission(record)?;
    let Scope::Constituency(number) = record.scope else { return Err(Refusal::ScopeInvalid.into()) };
    let ceiling = state.definition.remote_ballots_max(number);
    if ceiling == 0 {
        return Err(Refusal::ScopeInvalid.into());
    }
    let basis = body.basis.known().ok_or(Denial::field("basis"))?;
    let replaced = state.remote_total(basis, number);
    // A recount at any station may include this constituency's remote ballots.
    let follows_order = || {
        let latest = state.legal_at(time_ms).recounts.into_values().max();
        basis == Basis::Hand && latest > replaced.map(|total| total.leaf)
    };
    if state.seal(Stage::Results).is_some() && !follows_order() {
        return Err(Refusal::StageClosed.into());
    }
    require(body.explanation <= EXPLANATION_MAX, "explanation")?;
    if state.is_embargoed(Scope::Election, time_ms) {
        return Err(Refusal::Embargo.into());
    }
    if body.counts.is_empty() {
        require(!state.may_show(body.ballots), "counts")?;
    } else {
        state.check_shown_counts(&body.counts, number)?;
        state.check_against_all(&body.counts)?;
        require(body.ballots == count_ballots(&body.counts), "ballots")?;
    }
    if record.supersedes.0 != replaced.map(|total| total.id) {
        return Err(Refusal::SupersedesInvalid.into());
    }
    let mut flags = correction_flags(replaced.map(|total| total.leaf), body.explanation);
    flags.extend((body.ballots > ceiling).then(|| FlagCode::AboveCeiling.with(ceiling)));
    let total = RemoteTotalInForce { leaf: 0, id, ballots: body.ballots, counts: body.counts.clone() };
    accept(flags, move |state, leaf| {
        let totals = &mut state.totals.publication.get_or_insert_default().remote_totals;
        totals.insert((basis, number), RemoteTotalInForce { leaf, ..total });
    })
}
