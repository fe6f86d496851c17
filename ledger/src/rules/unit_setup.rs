//! Units that count without a ballot scanner, and mobile boxes that were not used (since rules version 4).

use super::ballots::Basis;
use super::denial::Denial;
use super::keys::{Majority, unit_of};
use super::phases::Phase;
use super::protocols::ProtocolBasis;
use super::{Content, Context, Decision, accept};
use crate::code::Code;
use crate::record::{Record, Scope, UnitId};
use crate::state::State;
use crate::verdict::{Flag, FlagCode, Refusal};
use minicbor::{Decode, Encode};

/// A record that states how a unit counts its ballots, or that it has no ballots. Scope: the unit. The signers depend
/// on the [`Setup`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub struct UnitSetup {
    /// The change to the unit's set-up.
    #[n(0)]
    pub setup: Code<Setup>,
}

body!(UnitSetup, UnitSetup);

tamga_proof::numbered! {
    /// The fact that a [`UnitSetup`] record reports about a unit, such as whether it has a scanner.
    #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, serde::Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Setup: u8 {
        /// The unit has a scanner. The central or a territorial commission signs this before the unit opens.
        Scanner = 1,
        /// The unit has no scanner and counts its ballots by hand. The central commission or a territorial commission
        /// signs this declaration before the unit opens.
        NoScanner = 2,
        /// The scanner has failed and will send no more batches. A member quorum must sign this statement.
        ScannerFailed = 3,
        /// The mobile box was never used and holds no ballots. The member quorum signs this statement.
        Unused = 4,
    }
}

impl State {
    /// Returns whether the unit was set up with a ballot scanner. Always true before version 4 of the rules.
    ///
    /// A ledger of protocols expects machine counts only once the commission has filed one.
    #[must_use]
    pub fn has_scanner(&self, unit: UnitId) -> bool {
        if self.definition.is_protocols_only() {
            let is_expected =
                self.totals.publication.as_ref().is_some_and(|publication| publication.has_machine_counts);
            return (is_expected && self.definition.has_scanner(unit))
                || self.unit(unit).is_some_and(|unit| unit.protocol(Basis::Machine).is_some());
        }
        self.details(unit).and_then(|details| details.scanner).unwrap_or_else(|| self.definition.has_scanner(unit))
    }

    /// Returns whether the unit's members have reported that its scanner failed.
    #[must_use]
    pub fn scanner_failed(&self, unit: UnitId) -> bool {
        self.details(unit).is_some_and(|details| details.scanner_failed)
    }

    /// Returns whether the unit has a machine count: it has a scanner, and that scanner has not failed.
    #[must_use]
    pub fn has_working_scanner(&self, unit: UnitId) -> bool {
        self.has_scanner(unit) && !self.scanner_failed(unit)
    }

    /// Returns whether this is a mobile box that its members have declared unused.
    #[must_use]
    pub fn is_unused(&self, unit: UnitId) -> bool {
        self.details(unit).is_some_and(|details| details.is_unused)
    }

    /// Returns whether the record opens or counts an unused box without its station's majority. A box's first keys are
    /// trusted, so the commission could otherwise enrol members of its own and let absent voters "vote".
    pub(super) fn takes_over_unused_box(&self, content: &Content, record: &Record) -> bool {
        let Scope::Unit(unit) = record.scope else { return false };
        let uses_box = match content {
            Content::StationPhase(report) => report.phase == Phase::Open,
            Content::Protocol(body) => body.basis.known().is_some_and(ProtocolBasis::is_by_members),
            _ => false,
        };
        uses_box && self.has_rules_5() && self.is_unused(unit) && !self.has_station_majority(record, unit)
    }

    /// Checks that the unit has a working scanner. The partial count of a failed scanner must stay hidden, because
    /// subtracting it from the hand count would reveal how the last voters voted.
    pub(super) fn check_working_scanner(&self, unit: UnitId) -> Result<(), Refusal> {
        if self.has_working_scanner(unit) { Ok(()) } else { Err(Refusal::NoScanner) }
    }
}

pub(super) fn decide(state: &State, body: &UnitSetup, &Context { record, .. }: &Context<'_>) -> Decision {
    let setup = body.setup.known().ok_or(Denial::field("setup"))?;
    let unit = unit_of(record)?;
    match setup {
        Setup::Scanner | Setup::NoScanner => {
            state.check_commission_or_territory(record)?;
            check_not_opened(state, unit)?;
            accept(Vec::new(), move |state, _| state.details_mut(unit).scanner = Some(setup == Setup::Scanner))
        }
        Setup::ScannerFailed => {
            state.check_member_quorum(record)?;
            state.check_working_scanner(unit)?;
            if state.unit_with_voters(unit)?.batches_complete {
                return Err(Refusal::BatchAfterLast.into());
            }
            accept(vec![Flag::new(FlagCode::ScannerFailed)], move |state, _| {
                state.details_mut(unit).scanner_failed = true;
                state.unit_entry(unit).batches_complete = true;
            })
        }
        Setup::Unused => {
            // The declaration removes the box from the bound, and nothing could confirm it later.
            if state.check_member_majority(record)? == Majority::Imposed {
                return Err(Refusal::QuorumMissing.into());
            }
            if !unit.is_mobile() {
                return Err(Refusal::ScopeInvalid.into());
            }
            check_not_opened(state, unit)?;
            accept(Vec::new(), move |state, _| state.details_mut(unit).is_unused = true)
        }
    }
}

fn check_not_opened(state: &State, unit: UnitId) -> Result<(), Refusal> {
    if state.has_opened(unit) { Err(Refusal::PhaseInvalid) } else { Ok(()) }
}
