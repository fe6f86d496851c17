//! Queries peers in turn. A response is used only once it has been verified, and a peer that has lied is not queried
//! again.

use std::collections::BTreeSet;
use std::ops::Range;

use tamga_proof::tree::{Hash, LeafIndex, TileKind, TilePath, TreeSize, tile_hashes};

use super::super::types::NOTE_BYTES_MAX;
use super::{BodyClaim, Job, PeerEntry, Peers, Proofs, ProvenHead, Refusal, RepairError, RepairStep, TreeName};
use crate::ArchivedCheckpoint;

/// Maximum number of unusable peer responses that are recorded. A peer that sends false data is recorded only once, but
/// an unresponsive peer may be recorded once per request.
const REFUSALS_MAX: usize = 64;
/// Maximum number of checkpoints accepted in one response.
const CHECKPOINTS_MAX: usize = 4096;
/// Why a peer that has an entry does not send its confidential body.
const ERASED: &str = "it has erased it";

/// The reason why a response cannot be used.
pub(super) enum ResponseError {
    /// The peer did not respond or does not have the data.
    Missing(String),
    /// The response could not be verified, but might be valid under governance decisions that this node has not seen.
    Unjudged(String),
    /// The response is provably false.
    Forged(String),
}

/// Fetches data from peers during a repair, and remembers how each peer has responded so far.
pub(super) struct PeerFetcher<'a> {
    peers: &'a dyn Peers,
    names: Vec<String>,
    progress: &'a dyn Fn(RepairStep),
    liars: BTreeSet<usize>,
    /// The peer that gave the last usable response. It is queried first, so that an unresponsive peer does not cost a
    /// timeout on every request.
    helpful: usize,
    refusals: Vec<Refusal>,
    /// Peers whose newest checkpoint could be neither verified nor proved false.
    unjudged: Vec<Refusal>,
    /// The number of leaves fetched from peers.
    pub(super) leaves: u64,
    /// The class of the last body that could not be fetched because every peer has erased it.
    pub(super) erased_everywhere: Option<u8>,
}

impl<'a> PeerFetcher<'a> {
    pub(super) fn new(job: &Job<'a>) -> Self {
        let peers = job.peers;
        let progress = job.progress;
        let names = peers.names();
        let liars = BTreeSet::new();
        let refusals = Vec::new();
        Self {
            peers,
            names,
            progress,
            liars,
            helpful: 0,
            refusals,
            unjudged: Vec::new(),
            leaves: 0,
            erased_everywhere: None,
        }
    }

    pub(super) fn into_refusals(self) -> Vec<Refusal> {
        self.refusals
    }

    fn refuse(&mut self, peer: usize, request: &str, why: ResponseError) -> Refusal {
        let (forged, what) = match why {
            ResponseError::Missing(what) => (false, what),
            ResponseError::Unjudged(why) => {
                let what = "it cannot be judged, since newer decisions of the organisations may be missing here";
                (false, format!("{what} ({why}); let more of the other nodes run, and repair again"))
            }
            ResponseError::Forged(what) => (true, what),
        };
        if forged {
            self.liars.insert(peer);
        }
        let peer = self.names.get(peer).cloned().unwrap_or_default();
        let refusal = Refusal { peer, asked: request.to_owned(), forged, what };
        if self.refusals.len() < REFUSALS_MAX && !self.refusals.contains(&refusal) {
            self.refusals.push(refusal.clone());
        }
        refusal
    }

    /// Turns a fatal error about damaged entries into a retryable one if a peer offered a checkpoint that this node
    /// cannot verify yet. That checkpoint might cover the damaged entries, and the node may just be missing the current
    /// list of cosigners. A fatal error would make the operator rebuild the node unnecessarily.
    pub(super) fn make_retryable(&self, error: RepairError) -> RepairError {
        match error {
            RepairError::NothingPublished | RepairError::BeyondProof { .. } if !self.unjudged.is_empty() => {
                let request = "the published checkpoint that proves the damaged entries".to_owned();
                RepairError::NoPeer { asked: request, refusals: self.unjudged.clone() }
            }
            error => error,
        }
    }

    /// Queries peers until `check` accepts a response.
    fn ask<A, T>(
        &mut self,
        what: &str,
        ask: impl Fn(&dyn Peers, usize) -> Result<A, String>,
        mut check: impl FnMut(A) -> Result<T, ResponseError>,
    ) -> Result<T, RepairError> {
        let mut refusals: Vec<Refusal> = self.refusals.iter().filter(|refusal| refusal.forged).cloned().collect();
        for peer in (self.helpful..self.names.len()).chain(0..self.helpful) {
            if self.liars.contains(&peer) {
                continue;
            }
            let answer = ask(self.peers, peer).map_err(ResponseError::Missing).and_then(&mut check);
            match answer {
                Ok(proven) => {
                    self.helpful = peer;
                    return Ok(proven);
                }
                Err(why) => refusals.push(self.refuse(peer, what, why)),
            }
        }
        Err(RepairError::NoPeer { asked: what.to_owned(), refusals })
    }

    /// Asks each peer in turn for a Merkle tile, until one returns hashes that `proves` accepts.
    pub(super) fn tile<T>(
        &mut self,
        tree: TreeName,
        path: &TilePath,
        proves: impl Fn(Vec<Hash>) -> Option<T>,
    ) -> Result<T, RepairError> {
        let what = format!("{} ({})", describe_tile(path), if tree == TreeName::Sha256 { "SHA-256" } else { "BLAKE3" });
        self.ask(
            &what,
            |peers, peer| peers.tile(peer, tree, path),
            |bytes| {
                let hashes = tile_hashes(path, &bytes).map_err(|error| ResponseError::Forged(error.to_string()))?;
                let false_tile = || ResponseError::Forged("it does not hash up to the published root".to_owned());
                proves(hashes).ok_or_else(false_tile)
            },
        )
    }

    /// Fetches several Merkle tiles from a single peer, because they can only be verified together.
    pub(super) fn tile_set<T>(
        &mut self,
        tree: TreeName,
        paths: &[TilePath],
        proves: impl Fn(&[Vec<u8>]) -> Option<T>,
    ) -> Result<T, RepairError> {
        self.ask(
            "the tiles at the right edge of the published tree",
            |peers, peer| paths.iter().map(|path| peers.tile(peer, tree, path)).collect::<Result<Vec<_>, _>>(),
            |tiles| {
                let false_tiles = || ResponseError::Forged("they do not give the published root".to_owned());
                proves(&tiles).ok_or_else(false_tiles)
            },
        )
    }

    /// Fetches the entries in `leaves` in order, verifying each with `is_entry`.
    pub(super) fn entries(
        &mut self,
        leaves: Range<u64>,
        is_entry: impl Fn(u64, &[u8]) -> bool,
    ) -> Result<Vec<PeerEntry>, RepairError> {
        let mut found: Vec<PeerEntry> = Vec::new();
        let mut next = leaves.start;
        while next < leaves.end {
            let first = LeafIndex::new(next).map_err(super::super::error::StoreError::from)?;
            let due = leaves.end - next;
            let some = self.ask(
                &format!("entries from leaf {next} on"),
                |peers, peer| peers.entries(peer, first, due),
                |answer| {
                    if answer.is_empty() || answer.len() as u64 > due {
                        return Err(ResponseError::Forged(format!(
                            "{} entries where 1 to {due} are due",
                            answer.len()
                        )));
                    }
                    match (next..).zip(&answer).find(|(leaf, sent)| !is_entry(*leaf, &sent.entry)) {
                        Some((leaf, _)) => Err(ResponseError::Forged(format!(
                            "the entry at leaf {leaf} does not hash to its leaf hash"
                        ))),
                        None => Ok(answer),
                    }
                },
            )?;
            next += some.len() as u64;
            self.leaves += some.len() as u64;
            (self.progress)(RepairStep::Fetched(self.leaves));
            found.extend(some);
        }
        Ok(found)
    }

    /// Fetches the confidential body of a verified entry.
    pub(super) fn body(&mut self, leaf: u64, claim: &BodyClaim, proofs: &dyn Proofs) -> Result<Vec<u8>, RepairError> {
        let first = LeafIndex::new(leaf).map_err(super::super::error::StoreError::from)?;
        let found = self.ask(
            &format!("the confidential body of leaf {leaf}"),
            |peers, peer| peers.entries(peer, first, 1),
            |answer| match answer.into_iter().next().map(|sent| sent.body) {
                Some(body) if !body.is_empty() && proofs.is_body(claim, &body) => Ok(body),
                Some(body) if body.is_empty() => Err(ResponseError::Missing(ERASED.to_owned())),
                _ => Err(ResponseError::Forged("the body does not match the digest in the entry".to_owned())),
            },
        );
        if let Err(RepairError::NoPeer { refusals, .. }) = &found
            && !refusals.is_empty()
            && refusals.iter().all(|refusal| refusal.what == ERASED)
        {
            self.erased_everywhere = Some(claim.class);
        }
        found
    }

    /// Fetches each peer's newest published checkpoint and returns those that verify.
    pub(super) fn newest(&mut self, proofs: &dyn Proofs) -> Vec<ProvenHead> {
        let mut found = Vec::new();
        for peer in 0..self.names.len() {
            let answer = self
                .peers
                .newest(peer)
                .map_err(ResponseError::Missing)
                .and_then(|note| verify_checkpoint(proofs, &note));
            match answer {
                Ok(proven) => found.push(proven),
                Err(why) => {
                    let is_unjudged = matches!(why, ResponseError::Unjudged(_));
                    let refusal = self.refuse(peer, "its newest published checkpoint", why);
                    self.unjudged.extend(is_unjudged.then_some(refusal));
                }
            }
        }
        found
    }

    /// Fetches and verifies the checkpoints whose sizes are in `sizes`, in ascending order. If `wanted` is set, prefers
    /// a peer that has the checkpoint of that size.
    pub(super) fn checkpoints(
        &mut self,
        sizes: Range<TreeSize>,
        wanted: Option<u64>,
        proofs: &dyn Proofs,
    ) -> Result<Vec<ArchivedCheckpoint>, RepairError> {
        let found = self.checkpoints_with(sizes.clone(), wanted, proofs);
        if wanted.is_none() { found } else { found.or_else(|_| self.checkpoints_with(sizes, None, proofs)) }
    }

    fn checkpoints_with(
        &mut self,
        sizes: Range<TreeSize>,
        wanted: Option<u64>,
        proofs: &dyn Proofs,
    ) -> Result<Vec<ArchivedCheckpoint>, RepairError> {
        self.ask(
            &format!("the published checkpoints of sizes {} to {}", sizes.start, sizes.end),
            |peers, peer| peers.checkpoints(peer, sizes.clone()),
            |notes| {
                if notes.len() > CHECKPOINTS_MAX {
                    return Err(ResponseError::Forged(format!("{} checkpoints at once", notes.len())));
                }
                let mut found = Vec::with_capacity(notes.len());
                for note in notes {
                    let proven = verify_checkpoint(proofs, &note)?;
                    if !sizes.contains(&proven.head.size) {
                        return Err(ResponseError::Forged(format!("one of size {}", proven.head.size)));
                    }
                    let size = proven.head.size;
                    let time_ms = proven.time_ms;
                    found.push(ArchivedCheckpoint { size, time_ms, note });
                }
                found.sort_by_key(|archived| archived.size);
                let lacks = |wanted: &u64| !found.iter().any(|archived| archived.size.get() == *wanted);
                match wanted.filter(lacks) {
                    Some(wanted) => Err(ResponseError::Missing(format!("it has none of size {wanted}"))),
                    None => Ok(found),
                }
            },
        )
    }
}

fn verify_checkpoint(proofs: &dyn Proofs, note: &str) -> Result<ProvenHead, ResponseError> {
    if note.is_empty() {
        return Err(ResponseError::Missing("it has published nothing".to_owned()));
    }
    if note.len() > NOTE_BYTES_MAX {
        return Err(ResponseError::Forged(format!("a note of {} bytes", note.len())));
    }
    proofs.checkpoint(note).map_err(|why| {
        if proofs.may_lack_decisions(note) { ResponseError::Unjudged(why) } else { ResponseError::Forged(why) }
    })
}

fn describe_tile(path: &TilePath) -> String {
    match path.kind() {
        TileKind::Hashes(level) => format!("tile {} of level {level}", path.index()),
        TileKind::Entries => format!("bundle {}", path.index()),
    }
}
