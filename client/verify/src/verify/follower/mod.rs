//! [`Follower`]: the way from a source to an audited state.
//!
//! | file | contents |
//! |---|---|
//! | `sound` | [`SoundLedger`], and the one decision whether an audit has passed |
//! | `live` | audits only the entries, in memory |

mod live;
mod sound;

pub(crate) use live::audit_new_entries;
pub use sound::{FailedAudit, FollowError, SoundLedger};

use super::audit::{audit_as_of, audit_keeping, audit_with_cache};
use super::{AuditCache, AuditOutcome, VerifiedSource, VerifyError, extends_head};
use crate::source::{LedgerFiles, Source, SourceError};
use live::LiveAudit;
use tamga_ledger::entry::Entry;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::tree::{TreeHead, TreeSize};

/// Audits one election's ledger as it grows. Each [`SoundLedger`] that it returns extends the one before.
///
/// Every follower checks each entry's signatures and verdict, and the checkpoint's roots. A full audit also checks the
/// source's tiles, its archive of checkpoints and its confidential bodies, as `tamga audit` does.
///
/// A follower stays with its ledger even if a correction replaces it: see [`SoundLedger::require_unreplaced`].
#[derive(Debug)]
pub struct Follower {
    election: ElectionId,
    depth: AuditDepth,
    /// The tree of the last sound ledger. It outlives `last`.
    head: Option<TreeHead>,
    /// The result of the last audit, if that passed.
    last: Option<SoundLedger>,
}

#[derive(Debug)]
enum AuditDepth {
    Entries(Box<LiveAudit>),
    Full(Box<FullAudit>),
}

#[derive(Debug)]
struct FullAudit {
    cache: Option<AuditCache>,
    /// The size of the earlier state to return, and the cache for that state.
    earlier: Option<(TreeSize, Option<AuditCache>)>,
}

impl Follower {
    /// Creates a follower that keeps its audit in memory.
    #[must_use]
    pub fn new(election: ElectionId) -> Self {
        Self { election, depth: AuditDepth::Entries(Box::default()), head: None, last: None }
    }

    /// Like [`new`](Self::new), but collects entries for [`take_entries`](Self::take_entries), and starts from what
    /// [`save`](Self::save) has left in `cache`. `is_wanted` must not select [routine](super::IndexedEntry::Routine)
    /// entries, because the cache does not keep them.
    #[must_use]
    pub fn with_entries(election: ElectionId, is_wanted: fn(&Entry) -> bool, cache: Option<AuditCache>) -> Self {
        let audit = LiveAudit::new(is_wanted, cache);
        Self { depth: AuditDepth::Entries(Box::new(audit)), ..Self::new(election) }
    }

    /// Creates a follower that runs a full audit, and saves its progress in `cache` as it goes. Without a cache, each
    /// audit reads the whole ledger.
    #[must_use]
    pub fn with_full_audit(election: ElectionId, cache: Option<AuditCache>) -> Self {
        Self { depth: AuditDepth::Full(Box::new(FullAudit { cache, earlier: None })), ..Self::new(election) }
    }

    /// Like [`with_full_audit`](Self::with_full_audit), but also returns the [state](SoundLedger::earlier_state) after
    /// `size` entries. The second cache holds that state, and needs a folder of its own.
    #[must_use]
    pub fn with_earlier_state(election: ElectionId, size: TreeSize, caches: Option<(AuditCache, AuditCache)>) -> Self {
        let (cache, earlier_cache) = caches.unzip();
        let audit = FullAudit { cache, earlier: Some((size, earlier_cache)) };
        Self { depth: AuditDepth::Full(Box::new(audit)), ..Self::new(election) }
    }

    /// Returns the ledger of the first source that passes the audit, and is not older than the follower or its cache.
    /// An unchanged checkpoint costs one request. `progress` receives the number of entries read and their total.
    ///
    /// # Errors
    /// If no source passes, returns the first failed audit, or else the last source's error.
    pub fn catch_up<'s>(
        &mut self,
        sources: impl IntoIterator<Item = &'s dyn Source>,
        mut progress: impl FnMut(u64, u64) + Send,
    ) -> Result<SoundLedger, FollowError> {
        let mut failure = FollowError::Verify(SourceError::Missing("checkpoint".to_owned()).into());
        for source in sources {
            match self.catch_up_from(source, &mut progress) {
                Ok(ledger) => return Ok(ledger),
                Err(_) if matches!(failure, FollowError::Unsound(_)) => {}
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    fn catch_up_from(
        &mut self,
        source: &dyn Source,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<SoundLedger, FollowError> {
        if let Some(last) = &self.last {
            let note = LedgerFiles::new(source).checkpoint().map_err(VerifyError::from)?;
            if note == last.checkpoint().note().to_string().as_bytes() {
                return Ok(last.clone());
            }
        }
        let opened = VerifiedSource::open(source, &self.election)?;
        let seen = self.cache().map(|cache| cache.seen_size(&opened.trust)).transpose()?;
        require_size(&opened, seen.flatten())?;
        self.catch_up_to(&opened, progress)
    }

    /// Like [`catch_up`](Self::catch_up), for a source that is already open. It may be older than the cache, and is
    /// then audited from the beginning and compared with it.
    ///
    /// # Errors
    /// Fails if the source cannot be read, is older than the last sound ledger, or fails the audit.
    pub fn catch_up_to(
        &mut self,
        opened: &VerifiedSource<'_>,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<SoundLedger, FollowError> {
        let ledger = SoundLedger::from_audit(self.audit(opened, progress)?, opened)?;
        self.head = Some(ledger.state().head());
        self.last = Some(ledger.clone());
        Ok(ledger)
    }

    /// Runs the audit without judging it, for a program whose purpose is to report the findings.
    ///
    /// # Errors
    /// Fails if the source cannot be read, or is older than the last sound ledger.
    pub fn audit(
        &mut self,
        opened: &VerifiedSource<'_>,
        progress: impl FnMut(u64, u64) + Send,
    ) -> Result<AuditOutcome, VerifyError> {
        self.require_continuation(opened)?;
        let last = self.last.take();
        match &mut self.depth {
            AuditDepth::Entries(audit) => audit.run(opened, progress),
            AuditDepth::Full(audit) => match (&mut audit.cache, &mut audit.earlier) {
                (Some(cache), Some((size, Some(earlier)))) => audit_as_of(opened, cache, earlier, *size, progress),
                (Some(cache), None) => {
                    last.into_iter().for_each(|last| cache.reuse(last.into_state()));
                    audit_with_cache(opened, cache, progress)
                }
                (_, earlier) => audit_keeping(opened, earlier.as_ref().map(|(size, _)| *size), progress),
            },
        }
    }

    /// Fails unless `opened` can continue what this follower has returned.
    fn require_continuation(&self, opened: &VerifiedSource<'_>) -> Result<(), VerifyError> {
        if *opened.trust.election_id() != self.election {
            return Err(VerifyError::other_election(self.election, &opened.trust));
        }
        require_size(opened, self.head.map(|head| head.size))?;
        // A running auditor and a cache each report a fork as a finding.
        match (&self.depth, &self.head) {
            (AuditDepth::Entries(audit), _) if audit.size().is_some() => require_size(opened, audit.size()),
            (AuditDepth::Full(audit), _) if audit.cache.is_some() => Ok(()),
            (_, Some(head)) => extends_head(opened, head).map(drop),
            (_, None) => Ok(()),
        }
    }

    /// Returns the cache of a full audit.
    pub(crate) fn cache(&self) -> Option<&AuditCache> {
        match &self.depth {
            AuditDepth::Entries(_) => None,
            AuditDepth::Full(audit) => audit.cache.as_ref(),
        }
    }

    /// Returns the audited entries that [`with_entries`](Self::with_entries) asked for, with their leaves. Each is
    /// returned once, unless a failed audit has made the follower start again.
    pub fn take_entries(&mut self) -> Vec<(u64, Entry)> {
        match (&mut self.depth, &self.last) {
            (AuditDepth::Entries(audit), Some(_)) => std::mem::take(&mut audit.entries),
            _ => Vec::new(),
        }
    }

    /// Saves the audit of a follower [with entries](Self::with_entries). The caller chooses when, because a country's
    /// state takes 15 MB to write. A failure is ignored, since it only makes the next start slower.
    pub fn save(&mut self) {
        if let AuditDepth::Entries(audit) = &mut self.depth {
            audit.save();
        }
    }
}

/// Fails if the source's checkpoint is smaller than one that was seen before.
fn require_size(opened: &VerifiedSource<'_>, seen: Option<TreeSize>) -> Result<(), VerifyError> {
    let shown = opened.size();
    match seen.filter(|seen| *seen > shown) {
        Some(seen) => Err(VerifyError::Outdated { place: opened.files.source().name().to_owned(), shown, seen }),
        None => Ok(()),
    }
}
