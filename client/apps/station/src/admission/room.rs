//! Lets several desks serve one polling room, without any connection between them.
//!
//! ```text
//! desk 1:  opens the polls ─► start code ─────────────────► reads the file ─► closes the polls, files the protocol
//! desk 2:                     types it ─► admits voters ─► stops, writes its file
//! ```
//!
//! No desk can tell whether another is offline and admitting voters, so the station's own list is always split, by the
//! last digit of the personal number. Each digit belongs to one desk at a time: desk 1 gives digits away only before
//! its first voter, and takes them back only from a desk that has stopped. Visitors need the ledger's verdict, so any
//! desk may serve them.
//!
//! Only desk 1 has the members' keys, so it signs every report, unless a spare takes over (`context::takeover`).

use super::Admission;
use crate::context::DeskError;
use crate::storage::{Handover, Room};
use tamga_author::registry::PersonalNumber;
use tamga_enrolment::DESKS_MAX;
use tamga_platform::entropy::random_bytes;
use zeroize::Zeroizing;

/// The number of a start code's digits that hold the secret.
const SECRET_DIGITS: usize = 20;

/// The reason why a step between a room's desks was refused.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("room")]
pub(crate) enum RoomError {
    #[error("the number of desks cannot be changed any more")]
    DesksFixed,
    #[error("the start code is mistyped, or is meant for another desk")]
    CodeInvalid,
    #[error("this is not the file of a desk that has its start code from this computer")]
    FileInvalid,
    #[error(transparent)]
    Desk(#[from] DeskError),
}

impl Admission {
    pub(crate) fn update_room(&self, change: impl FnOnce(&mut Room)) -> Result<(), DeskError> {
        Ok(self.store.update_room(change)?)
    }

    /// Whether desk 1 can still choose how many desks are in use: it has neither seen a voter nor shown a start code.
    pub(crate) fn can_choose_desks(&self) -> bool {
        let day = self.context.day();
        let has_shown_code = self.context.room().desks > 1 && day.has_begun();
        self.context.desks_max() > 1 && !self.context.is_further() && day.visits.is_empty() && !has_shown_code
    }

    /// Whether the polls were opened elsewhere, so that other desks may be at work without this one knowing.
    pub(crate) fn must_choose_desks(&self) -> bool {
        self.context.desks_max() > 1
            && self.context.room().desks == 0
            && self.can_choose_desks()
            && self.context.day().is_new_here()
    }

    /// Sets the number of desks in use, which must be from 1 to [`desks_max`](Self::desks_max).
    pub(crate) async fn choose_desks(&self, desks: u32) -> Result<(), RoomError> {
        // No voter may be admitted between the check and the change.
        let _identifying = self.last_announced.lock().await;
        if self.context.room().desks == desks {
            return Ok(());
        }
        if !self.can_choose_desks() || !(1..=self.context.desks_max()).contains(&desks) {
            return Err(RoomError::DesksFixed);
        }
        let secret = u64::from_be_bytes(random_bytes(self.context.entropy()));
        Ok(self.update_room(|room| {
            room.desks = desks;
            room.secret = secret;
        })?)
    }

    /// Returns the code that starts `desk`: the room's secret, the number of desks and three check digits.
    pub(crate) fn start_code(&self, room: &Room, desk: u32) -> String {
        let body = format!("{:0SECRET_DIGITS$}{}", room.secret, room.desks % 10);
        let checked =
            format!("{} {} {desk} {body}", self.context.builder().election(), self.context.unit().format_numbers());
        let [high, low, ..] = blake3::derive_key("tamga 2026 desk start code v1", checked.as_bytes());
        format!("{body}{:03}", u16::from_be_bytes([high, low]) % 1_000)
    }

    /// Starts a further desk with the code that desk 1 shows. A computer that replaces desk 1 shows a new code, which
    /// must not move any voter to another desk.
    pub(crate) fn start(&self, typed: &str) -> Result<(), RoomError> {
        let digits: String = typed.chars().filter(char::is_ascii_digit).collect();
        let read = || {
            let secret = digits.get(..SECRET_DIGITS)?.parse().ok()?;
            let desks = digits.get(SECRET_DIGITS..=SECRET_DIGITS)?.parse().ok()?;
            Some(Room { secret, desks: if desks == 0 { DESKS_MAX } else { desks }, ..Room::default() })
        };
        let is_valid =
            |new: &Room| self.context.number() <= new.desks && self.start_code(new, self.context.number()) == digits;
        let new = read().filter(is_valid).ok_or(RoomError::CodeInvalid)?;
        if ![0, new.desks].contains(&self.context.room().desks) {
            return Err(RoomError::DesksFixed);
        }
        Ok(self.update_room(|room| {
            room.desks = new.desks;
            room.secret = new.secret;
        })?)
    }

    /// Returns the last digits of the personal numbers that this desk serves now.
    pub(crate) fn own_digits(&self) -> Vec<u32> {
        let room = self.context.room();
        let is_own = |desk: u32| desk == self.context.number() || room.stopped.contains_key(&desk);
        (0..10).filter(|digit| is_own(room.desk_of_digit(*digit))).collect()
    }

    /// Returns the desk for one of the station's own voters, unless it is this one.
    pub(super) fn other_desk_for(&self, number: &PersonalNumber) -> Option<u32> {
        let digit = last_digit(number);
        (!self.own_digits().contains(&digit)).then(|| self.context.room().desk_of_digit(digit))
    }

    /// Returns the failed desk that may have admitted this voter without a trace on this computer, if there is one.
    pub(crate) fn failed_desk_for(&self, number: &PersonalNumber) -> Option<u32> {
        let room = self.context.room();
        Some(room.desk_of_digit(last_digit(number)))
            .filter(|desk| room.stopped.get(desk) == Some(&Handover::WithoutFile))
    }
}

fn last_digit(number: &PersonalNumber) -> u32 {
    Zeroizing::new(number.to_text()).chars().last().and_then(|digit| digit.to_digit(10)).unwrap_or(0)
}
