//! This desk's place among its room's desks. `admission::room` explains how they share the voters.

use super::{DeskError, UnitContext};
use crate::storage::{Day, MemberReport, Room};
use std::sync::atomic::Ordering;
use tamga_enrolment::desks_max;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::Phase;

impl UnitContext {
    pub(crate) fn set_number(&self, number: u32) -> Result<(), DeskError> {
        if !(1..=self.desks_max()).contains(&number) {
            return Err(DeskError::UnknownDesk(number));
        }
        self.number.store(number, Ordering::Relaxed);
        Ok(())
    }

    pub(crate) fn number(&self) -> u32 {
        self.number.load(Ordering::Relaxed)
    }

    /// Whether this is not its room's first desk, and has not taken over from it. Such a desk only identifies voters.
    pub(crate) fn is_further(&self) -> bool {
        self.number() > 1 && !self.has_taken_over.load(Ordering::Relaxed)
    }

    pub(crate) fn desks_max(&self) -> u32 {
        desks_max(self.election(), self.definition(), self.unit)
    }

    pub(crate) fn room(&self) -> Room {
        self.annex().content().room.clone().unwrap_or_default()
    }

    /// Adds what a further desk's clerk has switched to the unit's reports, which that desk only reads from the ledger.
    pub(super) fn add_own_phases(&self, day: &mut Day) {
        let room = self.room();
        let own = |phase: Phase| MemberReport {
            record: RecordId([0; 32]),
            phase: phase as u8,
            at_ms: 0,
            leaf: None,
            refusal: 0,
            elsewhere: None,
            about: None,
            named: None,
        };
        if room.desks == 0 {
            return day.reports.clear();
        }
        if !day.has_begun() {
            day.reports.insert(0, own(Phase::Open));
        }
        if room.is_stopped {
            day.reports.push(own(Phase::Close));
        } else if room.is_offline && !day.is_closed() {
            day.reports.push(own(Phase::OfflineStart));
        }
    }
}
