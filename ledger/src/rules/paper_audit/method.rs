//! The statistical method that a plan fixes before the dice are rolled (since rules version 5).

use super::AuditPlan;
use crate::record::{Body, Kind};
use crate::rules::denial::{Denial, require};
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};
use std::ops::RangeInclusive;

const MILLION: u32 = 1_000_000;

/// The stakes that a plan may set, in parts per million.
pub const AUDIT_STAKE_PPM: RangeInclusive<u32> = MILLION / 2..=MILLION;

/// The largest fixed sample that a plan may set, in draws for each constituency.
pub const AUDIT_DRAWS_MAX: u32 = 10_000;

/// How a paper audit draws its sample and measures its risk. No verdict depends on the figures, but whoever chose them
/// after the dice could pick those that confirm a wrong outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct AuditMethod {
    /// The share of the evidence so far that the test stakes on each draw, in parts per million ([`AUDIT_STAKE_PPM`]).
    /// If everything is staked, one unusable bag ends the test.
    #[n(0)]
    pub stake_ppm: u32,
    /// The fixed number of draws for each constituency, or 0 to draw until the risk limit is met.
    #[n(1)]
    pub draws_max: u32,
    /// The share of its station's roll that each voting hall is assumed to be able to hold, whatever it reports, in
    /// parts per million.
    #[n(2)]
    pub turnout_max_ppm: u32,
}

impl AuditMethod {
    /// Creates a method from its three figures.
    #[must_use]
    pub const fn new(stake_ppm: u32, draws_max: u32, turnout_max_ppm: u32) -> Self {
        Self { stake_ppm, draws_max, turnout_max_ppm }
    }

    pub(super) fn check(self) -> Result<(), Denial> {
        require(AUDIT_STAKE_PPM.contains(&self.stake_ppm), "stake_ppm")?;
        require(self.draws_max <= AUDIT_DRAWS_MAX, "draws_max")?;
        require(self.turnout_max_ppm <= MILLION, "turnout_max_ppm")
    }
}

/// An [`AuditPlan`] with a method. It is encoded as an audit plan with body version 2, and its boards report with
/// [`PileCount`](super::PileCount)s.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct BettingPlan {
    /// The constituencies, the risk limit and the time of the dice roll.
    #[n(0)]
    pub plan: AuditPlan,
    /// The method.
    #[n(1)]
    pub method: AuditMethod,
}

impl Body for BettingPlan {
    const KIND: Kind = Kind::AuditPlan;
    const VERSION: u16 = 2;
}

impl BettingPlan {
    /// Adds a method to a plan.
    #[must_use]
    pub const fn new(plan: AuditPlan, method: AuditMethod) -> Self {
        Self { plan, method }
    }
}
