//! The data that desk 1 shares with a spare computer, and the state of a takeover.

use minicbor::bytes::ByteVec;
use minicbor::{Decode, Encode};
use std::collections::{BTreeMap, BTreeSet};
use tamga_ledger::ids::{KeyId, RecordId};

/// The state that both desk 1 and its spare keep in their annexes.
#[derive(Clone, Default, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct Spare {
    /// The secret that protects the file of a replaced computer's day, or `None` until a spare has been prepared.
    #[n(0)]
    pub(crate) link: Option<[u8; 32]>,
    #[n(1)]
    pub(crate) members: Vec<SharedMember>,
    /// At a spare: the station's keys that the ledger has revoked.
    #[n(2)]
    pub(crate) revoked: BTreeSet<KeyId>,
    /// The reports of takeovers, and whether each became known after this computer last took over.
    #[n(3)]
    pub(crate) takeovers: BTreeMap<RecordId, bool>,
    /// Until this computer has read the file of the one that it replaced: how many voters that one admitted offline.
    #[n(4)]
    pub(crate) unread_offline: Option<u32>,
    /// At a spare: how many of desk 1's files it has read.
    #[n(5)]
    pub(crate) files_read: u64,
}

impl Spare {
    /// Returns the members' keys, except those that are known to be revoked.
    pub(crate) fn keys(&self) -> impl Iterator<Item = KeyId> {
        self.members.iter().filter_map(|member| member.key).filter(|key| !self.revoked.contains(key))
    }
}

/// An appointed member, as desk 1 knows them.
#[derive(Clone, PartialEq, Eq, Encode, Decode)]
#[cbor(array)]
pub(crate) struct SharedMember {
    #[n(0)]
    pub(crate) name: String,
    #[n(1)]
    pub(crate) role: u8,
    /// `None` if the member only signs the paper.
    #[n(2)]
    pub(crate) key: Option<KeyId>,
    /// The content of the member's key file, which still needs their passphrase.
    #[n(3)]
    pub(crate) key_file: String,
}

/// The decrypted file with which desk 1 prepares a spare.
#[derive(Encode, Decode)]
#[cbor(array)]
pub(crate) struct SpareFile {
    #[n(0)]
    pub(crate) link: [u8; 32],
    #[n(1)]
    pub(crate) members: Vec<SharedMember>,
    /// The seed of the unit's commitments.
    #[n(2)]
    pub(crate) seed: [u8; 32],
    /// The Holders record and its leaf, if desk 1 has read it.
    #[n(3)]
    pub(crate) holders: Option<(u64, ByteVec)>,
}
