//! Countersignatures: reports on a unit's protocol by observers, organisations and members, which are compared with the
//! protocol in force.

use super::ballots::Basis;
use super::definition::Form;
use super::denial::{Denial, require};
use super::keys::HolderClass;
use super::keys::unit_of;
use super::protocols::{LineValue, ProtocolInForce, discloses};
use super::{Context, Decision, accept};
use crate::ids::{Digest, KeyId, Maybe, RecordId};
use crate::record::Scope;
use crate::state::{State, UnitState};
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};
use std::collections::BTreeSet;

/// Maximum number of countersignatures per unit. It is ample for every observer to sign every version.
pub const COUNTERSIGNS_MAX: usize = 256;

/// Maximum number of countersignatures per unit by one station member or observer (since rules version 3).
const COUNTERSIGNS_OF_A_STATION_KEY_MAX: usize = 16;

/// A report on a unit's protocol, signed by one observer, organisation or member. Scope: the unit.
///
/// The author never states whether their copy matches the protocol. The ledger computes that from the figures.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct Countersign {
    /// The protocol's record. Empty if the protocol is not in the ledger.
    #[n(0)]
    pub target: Maybe<RecordId>,
    /// A [`CountersignFinding`], as a number.
    #[n(1)]
    pub finding: u8,
    /// The legible lines of the paper copy.
    #[n(2)]
    pub lines: Vec<LineValue>,
    /// The copy's counts for the unit's own constituency, by position. May be empty.
    #[n(3)]
    pub counts: Vec<u64>,
    /// BLAKE3 digest of a photograph, if there is one.
    #[n(4)]
    pub photo: Maybe<Digest>,
}

body!(Countersign, Countersign);

tamga_proof::numbered! {
    /// The observation that a countersignature reports.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize, serde::Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum CountersignFinding: u8 {
        /// The paper protocol matches the record.
        Assent = 1,
        /// The author holds a copy with the given figures.
        Copy = 2,
        /// The author was refused a copy.
        CopyRefused = 3,
        /// The protocol was not posted.
        NotPosted = 4,
    }
}

/// A recorded countersignature.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct RecordedCountersign {
    /// The leaf index of the record.
    #[n(0)]
    pub leaf: u64,
    /// Leaf of the protocol that it concerns, if that protocol was in force at the time.
    #[n(1)]
    pub protocol: Option<u64>,
    /// The author's key class.
    #[n(2)]
    pub class: HolderClass,
    /// The author's finding.
    #[n(3)]
    pub finding: CountersignFinding,
    /// Whether the copy was compared with a protocol.
    #[n(4)]
    pub compared: bool,
    /// The number of figures on the copy that differed from the protocol.
    #[n(5)]
    pub differing: u64,
    /// The author.
    #[n(6)]
    pub by: KeyId,
}

pub(super) fn decide(state: &State, copy: &Countersign, &Context { record, time_ms, .. }: &Context<'_>) -> Decision {
    let class = state.signer_class(record)?;
    let author = record.author_key().ok_or(Refusal::KeyNotAuthorised)?;
    let may = matches!(class, HolderClass::Organisation | HolderClass::Member | HolderClass::Observer);
    if record.signers.len() != 1 || !may {
        return Err(Refusal::KeyNotAuthorised.into());
    }
    let id = unit_of(record)?;
    let finding = CountersignFinding::from_number(copy.finding).ok_or(Denial::field("finding"))?;
    let figures = !copy.lines.is_empty() || !copy.counts.is_empty();
    let unknown = copy.target.0.is_some_and(|target| state.leaf_of(&target).is_none());
    let target_due = finding == CountersignFinding::Assent && copy.target.0.is_none();
    let codes: BTreeSet<&str> = copy.lines.iter().map(|line| line.code.as_str()).collect();
    let twice = codes.len() != copy.lines.len();
    require(!unknown && !target_due, "target")?;
    require(!twice, "lines")?;
    require(figures == (finding == CountersignFinding::Copy), "finding")?;
    let default = UnitState::default();
    let unit = state.units.get(&id).unwrap_or(&default);
    let own = unit.countersigned.iter().filter(|one| one.by == author).count();
    let left = COUNTERSIGNS_MAX.saturating_sub(unit.countersigned.len());
    if left == 0 || !state.has_quota(&author, own, left, COUNTERSIGNS_OF_A_STATION_KEY_MAX) {
        return Err(Refusal::TooManyActs.into());
    }
    check_copy(state, copy, id.station, time_ms)?;

    let in_force = unit.protocols.iter().flatten();
    let named = copy.target.0.and_then(|target| in_force.clone().find(|protocol| protocol.id == target));
    let mut flags = Vec::new();
    if copy.target.0.is_some() && named.is_none() {
        flags.push(Flag::new(FlagCode::CopyOfOtherVersion));
    }
    let compared = named.or_else(|| unit.protocol(Basis::Hand)).filter(|_| finding == CountersignFinding::Copy);
    let differing = compared.map_or(0, |protocol| differing(copy, protocol));
    if differing > 0 {
        flags.push(Flag::with(FlagCode::CopyDiffers, differing));
    }
    let countersigned = RecordedCountersign {
        leaf: 0,
        protocol: named.or(compared).map(|protocol| protocol.leaf),
        class,
        finding,
        compared: compared.is_some(),
        differing,
        by: author,
    };
    accept(flags, move |state, leaf| {
        state.unit_entry(id).countersigned.push(RecordedCountersign { leaf, ..countersigned });
    })
}

/// Checks that a copy discloses no more than a protocol may.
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

/// Counts the figures on a copy that differ from the protocol. A line that is not on the form counts as different.
fn differing(copy: &Countersign, protocol: &ProtocolInForce) -> u64 {
    let same = |line: &&LineValue| protocol.lines.contains(line);
    let lines = copy.lines.iter().filter(|line| !same(line)).count();
    if protocol.counts.is_empty() {
        return lines as u64;
    }
    let counts = copy.counts.iter().zip(&protocol.counts).filter(|(copy, own)| copy != own).count();
    (lines + counts) as u64
}
