//! The types that many of the store's tests use.

pub(crate) use std::sync::Arc;
pub(crate) use tamga_platform::disk::{Disk as _, MemDisk, Open};
pub(crate) use tamga_proof::ids::Digest;
pub(crate) use tamga_proof::tree::{Blake3Tree, LeafIndex, TreeHash};
pub(crate) use tamga_store::{Confidential, LogPosition, NewEntry, Options, Store, StoreError};
