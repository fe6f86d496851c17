//! A copy of one node's published ledger.
//!
//! Its roots are recomputed from the served entries without any of the code under test, using only the hash functions'
//! own crates and the recursive definition in RFC 9162.

use crate::http;
use crate::load::AcknowledgedRecord;
use sha2::Digest as _;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::RecordId;
use tamga_ledger::note::VerifiedCheckpoint;
use tamga_ledger::trust::Trust;

/// The number of entries in a full entry bundle (C2SP tlog-tiles).
pub const BUNDLE: u64 = 256;

/// One node's published checkpoint and entries.
#[derive(Debug)]
pub struct Copy {
    /// The verified checkpoint.
    pub checkpoint: VerifiedCheckpoint,
    /// Every entry that the checkpoint covers, as served.
    pub entries: Vec<Vec<u8>>,
    leaves: BTreeMap<RecordId, u64>,
}

impl Copy {
    /// Fetches everything that a node has published.
    ///
    /// # Panics
    /// If something is missing, or the entries do not give the checkpoint's roots.
    pub async fn fetch(address: SocketAddr, trust: &Trust) -> Self {
        let note = http::found(address, "/checkpoint").await.body;
        let checkpoint = trust.verify_checkpoint(&note).unwrap();
        let entries = entries(address, checkpoint.checkpoint().size.get()).await;
        let roots = checkpoint.checkpoint().roots;
        assert_eq!(root::<Sha256>(&entries), *roots.sha256.as_bytes(), "SHA-256 root");
        assert_eq!(root::<KeyedBlake3>(&entries), *roots.blake3.as_bytes(), "BLAKE3 root");
        let id = |entry: &Vec<u8>| Entry::from_bytes(entry).unwrap().record_id();
        let leaves: BTreeMap<RecordId, u64> = entries.iter().map(id).zip(0..).collect();
        assert_eq!(leaves.len(), entries.len(), "a record is there twice");
        Self { checkpoint, entries, leaves }
    }

    /// Returns the number of entries.
    #[must_use]
    pub const fn size(&self) -> u64 {
        self.entries.len() as u64
    }

    /// Returns the leaf index of a record.
    #[must_use]
    pub fn leaf(&self, record: &RecordId) -> Option<u64> {
        self.leaves.get(record).copied()
    }

    /// Asserts that this copy of the ledger contains every acknowledged record. If the node's promise for a record
    /// included a verdict, the record's entry must match the promise exactly.
    ///
    /// # Panics
    /// If a record is missing or differs from its promise.
    pub fn holds(&self, acknowledged: &[AcknowledgedRecord]) {
        for one in acknowledged {
            let promise = &one.promise;
            let leaf = self.leaf(&promise.record).unwrap_or_else(|| panic!("an acknowledged record is lost: {one:?}"));
            let Some(judged) = &promise.judged else { continue };
            let entry = Entry::from_bytes(&self.entries[leaf as usize]).unwrap();
            assert_eq!(
                (leaf, entry.time_ms, &entry.verdict),
                (judged.leaf.get(), judged.time_ms, &judged.verdict),
                "{one:?}"
            );
        }
    }
}

/// Fetches the first `size` entries from a node's bundles.
///
/// # Panics
/// If one is missing.
pub async fn entries(address: SocketAddr, size: u64) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    for index in 0..size.div_ceil(BUNDLE) {
        let width = (size - index * BUNDLE).min(BUNDLE);
        let path = format!("/tile/entries/{}", tile_path(index, width));
        let bundle = http::found(address, &path).await.body;
        let read = split_bundle(&bundle);
        assert_eq!(read.len() as u64, width, "{path}");
        entries.extend(read);
    }
    entries
}

/// Formats a Merkle tile's path as in C2SP tlog-tiles: `NNN`, `xNNN/NNN` and so on, with `.p/W` for a partial tile.
#[must_use]
pub fn tile_path(index: u64, width: u64) -> String {
    let mut path = format!("{:03}", index % 1_000);
    let mut rest = index / 1_000;
    while rest > 0 {
        path = format!("x{:03}/{path}", rest % 1_000);
        rest /= 1_000;
    }
    if width < BUNDLE { format!("{path}.p/{width}") } else { path }
}

/// Splits a bundle into its entries, each of which has a 16-bit big-endian length prefix.
///
/// # Panics
/// If the bundle is truncated.
#[must_use]
pub fn split_bundle(mut bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    while let Some((length, rest)) = bytes.split_first_chunk::<2>() {
        let (entry, rest) = rest.split_at(usize::from(u16::from_be_bytes(*length)));
        entries.push(entry.to_vec());
        bytes = rest;
    }
    assert!(bytes.is_empty(), "a bundle ends within a length");
    entries
}

/// The hash functions of one tree.
pub trait TreeHasher {
    /// Hashes an entry.
    fn leaf(entry: &[u8]) -> [u8; 32];
    /// Computes a parent node's hash from the hashes of its two subtrees.
    fn node(left: &[u8; 32], right: &[u8; 32]) -> [u8; 32];
}

/// The Merkle tree hash that RFC 9162 specifies, implemented with the `sha2` crate.
#[derive(Debug, Clone, Copy)]
pub struct Sha256;

impl TreeHasher for Sha256 {
    fn leaf(entry: &[u8]) -> [u8; 32] {
        sha2::Sha256::new_with_prefix([0]).chain_update(entry).finalize().into()
    }

    fn node(left: &[u8; 32], right: &[u8; 32]) -> [u8; 32] {
        sha2::Sha256::new_with_prefix([1]).chain_update(left).chain_update(right).finalize().into()
    }
}

/// The Merkle tree hash that FORMAT.md specifies: keyed BLAKE3, with keys derived from context strings.
#[derive(Debug, Clone, Copy)]
pub struct KeyedBlake3;

impl TreeHasher for KeyedBlake3 {
    fn leaf(entry: &[u8]) -> [u8; 32] {
        *blake3::keyed_hash(&blake3::derive_key("tamga 2025 leaf v1", &[]), entry).as_bytes()
    }

    fn node(left: &[u8; 32], right: &[u8; 32]) -> [u8; 32] {
        let key = blake3::derive_key("tamga 2025 node v1", &[]);
        *blake3::keyed_hash(&key, &[left.as_slice(), right.as_slice()].concat()).as_bytes()
    }
}

/// Computes the root of `entries` by the recursive definition in RFC 9162.
///
/// # Panics
/// If `entries` is empty.
#[must_use]
pub fn root<H: TreeHasher>(entries: &[Vec<u8>]) -> [u8; 32] {
    root_of::<H>(&entries.iter().map(|entry| H::leaf(entry)).collect::<Vec<_>>())
}

/// Computes the root of a list of leaf hashes, or of complete subtrees of equal height.
///
/// # Panics
/// If `hashes` is empty.
#[must_use]
pub fn root_of<H: TreeHasher>(hashes: &[[u8; 32]]) -> [u8; 32] {
    match hashes {
        [] => panic!("no leaves"),
        [one] => *one,
        more => {
            let split = more.len().next_power_of_two() / 2;
            H::node(&root_of::<H>(&more[..split]), &root_of::<H>(&more[split..]))
        }
    }
}
