//! How a polling room's desks share its voters, and the settings of a desk's reader and receipt printer.

use super::journal::{Conflict, Visit};
use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use std::collections::BTreeMap;
use tamga_ledger::ids::{RecordId, RollLeaf};

/// One desk's view of how its room's desks share the voters.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Room {
    /// The number of desks in use, or 0 until this desk has been told.
    #[n(0)]
    pub(crate) desks: u32,
    /// The secret in the start codes, from which the key of the desks' files is derived.
    #[n(1)]
    pub(crate) secret: u64,
    /// At desk 1: the desks that have stopped, and whose voters it now serves.
    #[n(2)]
    pub(crate) stopped: BTreeMap<u32, Handover>,
    /// At a further desk: whether its clerk has switched it offline.
    #[n(3)]
    pub(crate) is_offline: bool,
    /// At a further desk or a replaced computer: whether it has stopped for the day.
    #[n(4)]
    pub(crate) is_stopped: bool,
    /// At a further desk: whether it has written its file for desk 1.
    #[n(5)]
    pub(crate) is_handed_over: bool,
    /// At a further desk: whether the members have decided at desk 1 to continue beyond the offline allowance.
    #[n(6)]
    pub(crate) may_exceed: bool,
    /// This desk's number, once it has taken over. It then acts as desk 1.
    #[n(7)]
    pub(crate) lead: Option<u32>,
}

/// How desk 1 took over from a further desk.
#[derive(Clone, Copy, PartialEq, Eq, Encode, Decode)]
#[cbor(index_only)]
pub(crate) enum Handover {
    /// It read the desk's file, so it knows whom the desk admitted.
    #[n(0)]
    WithFile,
    /// The desk failed or was never used. Only its paper list shows whom it admitted offline.
    #[n(1)]
    WithoutFile,
    /// The desk is desk 1, and this computer is its spare.
    #[n(2)]
    Replaced,
}

impl Room {
    /// Returns the desk for the personal numbers that end in `digit`.
    pub(crate) const fn desk_of_digit(&self, digit: u32) -> u32 {
        digit * self.desks / 10 + 1
    }

    /// Returns the last digits that `desk` was given.
    pub(crate) fn digits_of(&self, desk: u32) -> impl Iterator<Item = u32> {
        (0..10).filter(move |digit| self.desk_of_digit(*digit) == desk)
    }

    /// Returns the further desks from which desk 1 has not taken over yet.
    pub(crate) fn working_desks(&self) -> Vec<u32> {
        (2..=self.desks).filter(|desk| !self.stopped.contains_key(desk) && self.lead != Some(*desk)).collect()
    }
}

/// The decrypted file with which a further desk hands its day over to desk 1.
#[derive(Encode, Decode)]
#[cbor(array)]
pub(crate) struct DeskFile {
    #[n(0)]
    pub(crate) desk: u32,
    #[n(1)]
    pub(crate) visits: BTreeMap<RollLeaf, Visit>,
    #[n(2)]
    pub(crate) conflicts: Vec<Conflict>,
    #[n(3)]
    pub(crate) identified_offline: u32,
    #[n(4)]
    pub(crate) unanswered: Vec<RecordId>,
    /// The encoded identifications that have no receipt yet, oldest first.
    #[n(5)]
    pub(crate) submissions: Vec<ByteVec>,
    /// Whether the writer had itself taken over, and never read the file of the computer before it.
    #[n(6)]
    pub(crate) is_partial: Option<bool>,
}

/// The settings of a desk's document reader and receipt printer.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Equipment {
    /// Where an ID card's machine-readable lines hold the personal number, or `None` for the usual place.
    #[n(0)]
    pub(crate) number_place: Option<String>,
    /// Whether a document with correct check digits admits its holder without the clerk's confirmation.
    #[n(1)]
    pub(crate) trusts_documents: bool,
    /// Whether each admitted voter's slip is printed without a key press.
    #[n(2)]
    pub(crate) prints_slips: bool,
}
