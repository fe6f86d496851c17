//! Countersignatures: reports on a unit's protocol by observers, organisations and members, which are compared with the
//! protocol in force.
//!
//! A report gives figures rather than a claim that they differ, which would prove nothing. An observer whom the
//! commission does not register can report through any organisation, so organisations have a far larger quota than the
//! keys of one station.

use super::ballots::Basis;
use super::definition::Form;
use super::denial::{Denial, require};
use super::keys::HolderClass;
use super::keys::unit_of;
use super::protocols::{LineValue, ProtocolInForce, discloses};
use super::room::countersigns_max;
use super::versions::Guard;
use super::{Context, Decision, accept};
use crate::code::Code;
use crate::ids::{Digest, KeyId, Maybe, RecordId};
use crate::record::Scope;
use crate::state::{State, UnitState};
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// Maximum number of countersignatures (reports on a protocol) per unit. It is enough for every observer to sign every
/// version of the protocol.
pub const COUNTERSIGNS_MAX: usize = 256;

/// Maximum number of countersignatures per unit by one station member or observer (since rules version 3).
const COUNTERSIGNS_OF_A_STATION_KEY_MAX: usize = 16;

/// A report on a unit's protocol, signed by one observer, organisation or member. Scope: the unit.
///
/// If the report includes the figures from a paper copy, the ledger compares them with the protocol. It does not rely
/// on the author to say whether they match.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Countersign {
    /// The id of the protocol that the countersignature refers to. Empty if the protocol is not in the ledger.
    #[n(0)]
    pub target: Maybe<RecordId>,
    /// The author's observation about the protocol.
    #[n(1)]
    pub finding: Code<CountersignFinding>,
    /// The values of the form lines that are legible on the author's paper copy of the protocol.
    #[n(2)]
    pub lines: Vec<LineValue>,
    /// The vote counts on the author's paper copy of the protocol, by ballot position, for the unit's own constituency.
    /// May be empty.
    #[n(3)]
    pub counts: Vec<u64>,
    /// The BLAKE3 digest of a photograph that supports the report, if there is one.
    #[n(4)]
    pub photo: Maybe<Digest>,
}

body!(Countersign, Countersign);

tamga_proof::numbered! {
    /// An observation about a unit's protocol, as reported by an observer, organisation or member.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum CountersignFinding: u8 {
        /// The paper protocol matches the protocol in the ledger.
        Assent = 1,
        /// The author holds a paper copy of the protocol, and reports its figures.
        Copy = 2,
        /// The author was refused a paper copy of the protocol.
        CopyRefused = 3,
        /// The paper protocol was not put on display.
        NotPosted = 4,
    }
}

/// A countersignature (a report on a unit's protocol) that has been recorded in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedCountersign {
    /// The leaf index of the record.
    #[n(0)]
    pub leaf: u64,
    /// The leaf index of the protocol that this countersignature refers to. It is `None` unless that protocol was in
    /// force when the countersignature was recorded.
    #[n(1)]
    pub protocol: Option<u64>,
    /// The role of the countersignature's author, such as observer or member.
    #[n(2)]
    pub class: HolderClass,
    /// The author's observation about the protocol.
    #[n(3)]
    pub finding: CountersignFinding,
    /// Whether the figures that the countersigner reported from a paper copy were compared with a protocol in the
    /// ledger. This is false if the copy has counts that the protocol hides, unless a difference was found.
    #[n(4)]
    pub compared: bool,
    /// The number of figures on the author's paper copy that differed from the protocol in the ledger.
    #[n(5)]
    pub differing: u64,
    /// The key id of the countersignature's author.
    #[n(6)]
    pub by: KeyId,
}

pub(super) fn decide(state: &State, copy: &Countersign, context: &Context<'_>) -> Decision {
    let &Context { record, time_ms, .. } = context;
    let class = state.signer_class(record)?;
    let author = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
    let may = matches!(class, HolderClass::Organisation | HolderClass::Member | HolderClass::Observer);
    if record.signers.len() != 1 || !may {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    let id = unit_of(record)?;
    let finding = copy.finding.known().ok_or(Denial::field("finding"))?;
    let figures = !copy.lines.is_empty() || !copy.counts.is_empty();
    let unknown = copy.target.0.is_some_and(|target| state.leaf_of(&target).is_none());
    let target_due = finding == CountersignFinding::Assent && copy.target.0.is_none();
    let codes: BTreeSet<&str> = copy.lines.iter().map(|line| line.code.as_str()).collect();
    let twice = codes.len() != copy.lines.len();
    require(!unknown && !target_due, "target")?;
    require(!twice, "lines")?;
    // In a parallel count, a copy without figures withdraws the organisation's earlier one.
    let is_parallel_copy = finding == CountersignFinding::Copy && state.definition.is_parallel();
    require(figures == (finding == CountersignFinding::Copy) || is_parallel_copy, "finding")?;
    let default = UnitState::default();
    let unit = state.stations.units.get(&id).unwrap_or(&default);
    let own_keys = state.keys_of_same_author(author);
    let own = unit.countersigned.iter().filter(|one| own_keys.contains(&one.by)).count();
    let left = countersigns_max().saturating_sub(unit.countersigned.len());
    if left == 0 || !state.has_quota(&author, own, left, COUNTERSIGNS_OF_A_STATION_KEY_MAX) {
        return Err(Refusal::TooManyActs.into());
    }
    check_copy(state, copy, id.station, time_ms)?;
    if is_parallel_copy {
        return super::parallel::decide_copy(state, copy, id, context);
    }

    let in_force = unit.protocols.iter().flatten();
    let named = copy.target.0.and_then(|target| in_force.clone().find(|protocol| protocol.id == target));
    let mut flags = Vec::new();
    if copy.target.0.is_some() && named.is_none() {
        flags.push(Flag::new(FlagCode::CopyOfOtherVersion));
    }
    let compared = named.or_else(|| unit.protocol(Basis::Hand)).filter(|_| finding == CountersignFinding::Copy);
    let is_lasting = state.enforces(Guard::LastingCopies);
    let is_of_hand = named.is_none_or(|protocol| protocol.basis.side() == Basis::Hand);
    let meets_hidden_counts = !copy.counts.is_empty() && compared.is_some_and(|protocol| protocol.counts.is_empty());
    // Under version 5, a hand protocol hides only a cell that is smaller than any copy's.
    let differs_in_size = meets_hidden_counts && is_of_hand && is_lasting;
    let differing = compared.map_or(0, |protocol| differing(copy, protocol)) + u64::from(differs_in_size);
    let is_compared = differing > 0 || !(meets_hidden_counts && state.enforces(Guard::HiddenLabels));
    let kept = (is_lasting && is_of_hand && !copy.counts.is_empty()).then(|| digest_counts(&copy.counts));
    if differing > 0 {
        flags.push(Flag::with(FlagCode::CopyDiffers, differing));
    }
    let countersigned = RecordedCountersign {
        leaf: 0,
        protocol: named.or(compared).map(|protocol| protocol.leaf),
        class,
        finding,
        compared: compared.is_some() && is_compared,
        differing,
        by: author,
    };
    accept(flags, move |state, leaf| {
        state.unit_entry(id).countersigned.push(RecordedCountersign { leaf, ..countersigned });
        if let Some(counts) = kept {
            state.details_mut(id).copies.get_or_insert_default().push((leaf, counts));
        }
    })
}

/// Hashes a copy's counts, so that the state can compare them with later protocols without keeping them.
pub(crate) fn digest_counts(counts: &[u64]) -> Digest {
    Digest(blake3::derive_key("tamga 2026 copy counts v1", &crate::codec::encode(&counts)))
}

/// Checks that a countersignature with the figures from a paper copy of a protocol does not reveal counts that the
/// protocol itself would have to hide.
fn check_copy(state: &State, copy: &Countersign, station: u32, time_ms: u64) -> Result<(), Denial> {
    let home = state.definition.shown_constituency(station);
    let shows = |form: &&Form| discloses(form, &copy.lines, &copy.counts);
    let form = state.definition.forms().values().find(shows).or_else(|| state.definition.forms().values().next());
    let Some(form) = form else { return Err(Refusal::FormUnknown.into()) };
    if discloses(form, &copy.lines, &copy.counts) && state.is_embargoed(Scope::Station(station), time_ms) {
        return Err(Refusal::Embargo.into());
    }
    state.check_shown(&copy.lines, &copy.counts, form, home)
}

/// Counts the figures that differ between a reported paper copy and the protocol in the ledger. A line that is not on
/// the form counts as different.
fn differing(copy: &Countersign, protocol: &ProtocolInForce) -> u64 {
    let same = |line: &&LineValue| protocol.lines.contains(line);
    let lines = copy.lines.iter().filter(|line| !same(line)).count();
    if protocol.counts.is_empty() {
        return lines as u64;
    }
    let counts = copy.counts.iter().zip(&protocol.counts).filter(|(copy, own)| copy != own).count();
    (lines + counts) as u64
}
