//! Decides which of a room's computers is in charge, once a spare has been prepared (`count::spare`).
//!
//! A spare is a further desk, so its key is already registered, and it signs with copies of the seated members' keys.
//! A takeover therefore changes no key in the ledger: the protocol needs no confirmation, and the replaced computer can
//! still deliver what it has stored. That computer stops when it reads the majority's report of the takeover.

use super::sequence_numbers::is_in_replacement_lane;
use super::{DeskError, UnitContext};
use crate::storage::{Handover, MemberReport, Spare};
use std::io;
use std::sync::atomic::Ordering;
use tamga_device::DeliveryError;
use tamga_ledger::ids::RecordId;
use tamga_ledger::kinds::{Content, Kind, Phase, StationPhase};
use tamga_ledger::record::{Record, Scope};
use tamga_platform::entropy::random_bytes;

/// The members' account of the day before a takeover.
#[derive(Clone, Copy)]
pub(crate) struct EarlierDay {
    /// The number of desks in use.
    pub(crate) desks: u32,
    /// The voters on the paper list, as `[own, visitors]`, including those whom this computer admitted.
    pub(crate) admitted: [u32; 2],
    /// How many voters the replaced computer admitted offline.
    pub(crate) offline: u32,
}

impl UnitContext {
    pub(crate) fn spare(&self) -> Spare {
        self.annex().content().spare.clone().unwrap_or_default()
    }

    pub(crate) fn update_spare(&self, change: impl FnOnce(&mut Spare)) -> io::Result<()> {
        self.storage.annex().update(|annex| change(annex.spare.get_or_insert_default()))
    }

    /// Whether the unit may have a spare.
    pub(crate) fn allows_spare(&self) -> bool {
        self.desks_max() > 1
    }

    pub(crate) fn is_in_charge(&self) -> bool {
        !self.is_further() && !self.is_replaced()
    }

    pub(crate) fn can_take_over(&self) -> bool {
        self.spare().link.is_some() && !self.is_in_charge()
    }

    /// Whether this computer has taken over, and does not know whom the other one admitted.
    pub(crate) fn lacks_earlier_day(&self) -> bool {
        self.spare().unread_offline.is_some()
    }

    /// Whether another computer has taken over from this one, according to the members or the ledger.
    pub(crate) fn is_replaced(&self) -> bool {
        let spare = self.spare();
        if spare.link.is_none() || self.is_further() {
            return false;
        }
        if self.room().is_stopped {
            return true;
        }
        let journal = self.journal();
        let reports = journal.day().reports.iter().filter(|report| report.refusal == 0);
        let takeovers = reports.filter(|report| spare.takeovers.get(&report.record) == Some(&true));
        let last = takeovers.max_by_key(|report| report.leaf.unwrap_or(u64::MAX));
        last.is_some_and(|report| report.elsewhere == Some(true))
    }

    /// Puts this computer in charge. `earlier` is `None` if the polls have not opened. The caller must have checked
    /// that a majority of the members agrees.
    ///
    /// The annex is written last, so after a power cut the takeover has either happened or can be repeated.
    pub(crate) fn take_charge(&self, earlier: Option<EarlierDay>) -> io::Result<()> {
        if let Some(earlier) = earlier {
            self.storage.journal().update(|day| day.set_admitted_before(earlier.admitted))?;
        }
        self.storage.annex().update(|annex| {
            let room = annex.room.get_or_insert_default();
            if let Some(earlier) = earlier.filter(|_| room.desks == 0) {
                room.desks = earlier.desks;
                room.secret = u64::from_be_bytes(random_bytes(self.entropy()));
            }
            if self.number() > 1 {
                room.stopped.insert(1, Handover::Replaced);
            }
            room.lead = Some(self.number());
            room.is_stopped = false;
            room.is_handed_over = false;
            let spare = annex.spare.get_or_insert_default();
            spare.unread_offline = earlier.map(|earlier| earlier.offline);
            spare.takeovers.values_mut().for_each(|is_new| *is_new = false);
        })?;
        self.has_taken_over.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Whether this desk was working offline when it took over. Its spool then starts with voters who waited for desk
    /// 1's reports. Those may be lost, so its own must overtake them, or the ledger would reject or flag the voters.
    pub(crate) fn must_report_first(&self) -> bool {
        !self.is_further() && self.room().is_offline
    }

    /// Returns the opening and "Work offline" reports that must be sent ahead of the spool.
    pub(crate) fn reports_to_send_first(&self) -> Vec<MemberReport> {
        let reports = if self.must_report_first() { self.day().reports } else { Vec::new() };
        let first =
            |phase: Phase| reports.iter().find(|one| one.phase == phase as u8 && one.elsewhere.is_none()).cloned();
        [Phase::Open, Phase::OfflineStart].into_iter().filter_map(first).collect()
    }

    /// Sends those reports, and returns whether the spool may follow.
    pub(crate) async fn send_first_reports(&self) -> Result<bool, DeskError> {
        if !self.must_report_first() {
            return Ok(true);
        }
        let reports = self.reports_to_send_first();
        if reports.iter().all(|report| report.phase != Phase::OfflineStart as u8) && !self.day().is_closed() {
            return Ok(false);
        }
        for report in reports {
            if let Some(submission) = self.device().submission(&report.record)? {
                self.device().client().submit_for_verdict(&submission).await.map_err(DeliveryError::from)?;
            }
        }
        self.storage.annex().update(|annex| annex.room.get_or_insert_default().is_offline = false)?;
        Ok(true)
    }

    /// Remembers a record that reports a takeover, or that revokes keys of which a spare may have copies.
    pub(super) fn note_for_spare(&self, id: RecordId, record: &Record) -> io::Result<()> {
        let revoked = if self.number() > 1 { Content::revoked_keys(record) } else { Vec::new() };
        if !revoked.is_empty() {
            self.update_spare(|spare| spare.revoked.extend(revoked))?;
        }
        if self.is_takeover(record) {
            self.update_spare(|spare| {
                spare.takeovers.entry(id).or_insert(true);
            })?;
        }
        Ok(())
    }

    fn is_takeover(&self, record: &Record) -> bool {
        if !record.is_kind(Kind::StationPhase) || record.scope != Scope::Unit(self.unit()) {
            return false;
        }
        let Ok(report) = Content::decode_as::<StationPhase>(record) else { return false };
        let signers = self.spare().keys().filter(|key| record.signers.contains(key)).count();
        match report.phase.known() {
            // The replacement of any other device names no members.
            Some(Phase::Replace) => !report.roles.is_empty() && signers >= self.protocol_quorum(),
            // The ledger takes no replacement before the polls open, so the spare's opening report stands for it.
            Some(Phase::Open) => {
                self.number() == 1 && signers == record.signers.len() && is_in_replacement_lane(record.sequence)
            }
            _ => false,
        }
    }
}
