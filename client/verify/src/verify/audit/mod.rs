//! Audits the ledger from a source, reading one bundle after another in bounded memory.
//!
//! | module | purpose |
//! |---|---|
//! | `mod` | the main pass over the policy history, the archive, the entries and the tiles |
//! | `reader` | fetches the next bundles, a limited number of bytes at a time |
//! | `read_ahead` | fetches files concurrently, before `reader` asks for them |
//! | `cache` | the audit cache, which lets a run resume after an interruption and read only new entries |
//! | `index` | the cache's index of entries, for questions about one place |
//! | `earlier` | computes the state at an earlier size, using the cache |
//! | `cache_error` | messages that explain why the cache was not used |
//! | `seen` | the newest checkpoint that any run has seen; each later one is checked against it first |
//! | `scratch` | a temporary file for data that would take too much memory |

mod cache;
mod cache_error;
mod earlier;
mod index;
mod read_ahead;
mod reader;
mod scratch;
mod seen;

pub use cache::AuditCache;
pub(super) use earlier::audit_as_of;
pub use index::{EntryIndex, IndexedEntry, over_indexed_entries};
pub use scratch::Scratch;

use super::error::VerifyError;
use super::extends_head;
use super::open::VerifiedSource;
use super::tiles::TileSide;
use crate::source::{Archive, LedgerFiles, SourceError, Tree};
use cache_error::CacheError;
use read_ahead::ReadAhead;
use reader::ReadPosition;
use seen::CheckpointRelation;
use tamga_ledger::audit::{Auditor, Check, Finding, Progress, Report};
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::tree::{Blake3Tree, Sha256Tree, TreeSize};

/// The result of an audit.
#[derive(Debug)]
#[allow(clippy::disallowed_fields, reason = "the derived `Debug` prints the state")]
pub struct AuditOutcome {
    /// The checks and their findings.
    pub report: Report,
    /// The state that the rules produce at the checkpoint, even if the audit has failed. To rely on a state, get it
    /// from a [`Follower`](super::Follower).
    pub state: State,
    /// The state at an earlier ledger size, if the caller asked for one.
    pub earlier: Option<State>,
    /// Whether the audit had access to the records' confidential bodies.
    pub confidential: bool,
    /// A message that explains why the audit cache was ignored or could not be saved, if either happened.
    pub memory_unused: Option<String>,
}

/// Audits everything that the checkpoint covers. `progress` receives the number of entries read and their total.
///
/// # Errors
/// [`VerifyError::Source`] if something cannot be read, or if a tile is damaged and the entries refute nothing. Data
/// that is readable but wrong is a finding, not an error.
pub fn audit(ledger: &VerifiedSource<'_>, progress: impl FnMut(u64, u64) + Send) -> Result<AuditOutcome, VerifyError> {
    audit_keeping(ledger, None, progress)
}

/// Like [`audit`], but also keeps a copy of the state as it was at the ledger size `earlier`.
///
/// # Errors
/// Same as [`audit`].
pub(super) fn audit_keeping(
    ledger: &VerifiedSource<'_>,
    earlier: Option<TreeSize>,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<AuditOutcome, VerifyError> {
    let mut auditor = Auditor::new(ledger.trust.clone());
    if let Some(size) = earlier {
        auditor.keep_state_at(size);
    }
    // If no scratch file can be created, keep the ids in memory.
    if let Some(file) = ledger.scratch.as_ref().and_then(|scratch| scratch.file().ok()) {
        auditor.keep_ids_aside(file);
    }
    walk(ledger, auditor, ReadPosition::new(), CacheUse::default(), &mut progress)
}

/// Like [`audit`], but resumes from `cache` and updates it, so that the next run can continue after an
/// interruption or when the ledger has grown.
///
/// Entries from earlier runs are not read again. The audit still proves that the current ledger extends them, by
/// checking the tiles and the root hash of the old and new entries combined.
///
/// The source's checkpoint is first compared with the newest checkpoint ever seen. If it contradicts that checkpoint or
/// covers fewer entries, the source is audited in full and the cache is left unchanged.
///
/// # Errors
/// Same as [`audit`]. Also fails if the cache is too damaged for that comparison. Any other fault of the cache is
/// reported in the result, and forces a full audit on this run or the next.
pub(super) fn audit_with_cache(
    ledger: &VerifiedSource<'_>,
    cache: &mut AuditCache,
    progress: impl FnMut(u64, u64) + Send,
) -> Result<AuditOutcome, VerifyError> {
    audit_cached(ledger, cache, None, progress)
}

/// Like [`audit_with_cache`], but also returns the state at the ledger size `earlier`. The earlier state is unavailable
/// if the audit cache already covers more than `earlier` entries.
fn audit_cached(
    ledger: &VerifiedSource<'_>,
    cache: &mut AuditCache,
    earlier: Option<TreeSize>,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<AuditOutcome, VerifyError> {
    let mut auditor = Auditor::new(ledger.trust.clone());
    if let Some(size) = earlier {
        auditor.keep_state_at(size);
    }
    if let Ok(file) = cache.scratch().and_then(|scratch| scratch.file()) {
        auditor.keep_ids_aside(file);
    }
    let (known, unused) = match cache.check_against_seen(ledger)? {
        CheckpointRelation::Continues => return resume(ledger, auditor, cache, earlier, &mut progress),
        CheckpointRelation::Contradicts(text) => {
            auditor.report(Finding::new(Check::SplitView, None, text));
            (None, CacheError::Contradicted)
        }
        CheckpointRelation::Smaller(size) => {
            (cache.load_for_comparison(ledger)?, CacheError::Smaller { shown: ledger.size(), seen: size })
        }
    };
    let mut audited = walk(ledger, auditor, cache.first_position(), CacheUse { cache: None, known }, &mut progress)?;
    audited.memory_unused = Some(unused.to_string());
    Ok(audited)
}

/// Resumes an audit from the cache, so that only new entries are judged. Starts from the beginning if the cache is
/// unusable. The source's ledger must extend the last checkpoint that an earlier audit saw.
fn resume(
    ledger: &VerifiedSource<'_>,
    fresh: Auditor,
    cache: &mut AuditCache,
    earlier: Option<TreeSize>,
    progress: &mut (impl FnMut(u64, u64) + Send),
) -> Result<AuditOutcome, VerifyError> {
    let mut unused = None;
    let mut may_save = true;
    let start = match cache.load(ledger) {
        Ok(start) => start,
        Err(why) if why.is_damage() => {
            let renamed = cache.set_aside();
            may_save = renamed.is_ok();
            unused = Some(renamed.map_or_else(CacheError::write_failed, |()| why));
            None
        }
        Err(why) => {
            unused = Some(why);
            None
        }
    };
    let start = match start {
        Some((state, found, position)) => match extends_head(ledger, &state.head()) {
            Err(error) if error.is_out_of_reach() => return Err(error),
            // The cached entries were never signed for, for example because they came from a damaged copy.
            Err(VerifyError::NotExtended { .. } | VerifyError::Behind { .. }) => {
                unused = Some(CacheError::NotPublished);
                None
            }
            _ => {
                let mut auditor =
                    Auditor::resumed(ledger.trust.clone(), state, found).with_confirmed_time(cache.confirmed_time);
                if let Some(size) = earlier {
                    auditor.keep_state_at(size);
                }
                Some((auditor, position))
            }
        },
        None => None,
    };
    let (auditor, position) = start.unwrap_or_else(|| {
        cache.forget();
        (fresh, cache.first_position())
    });
    if let Err(error) = cache.remember(ledger) {
        unused = Some(CacheError::write_failed(error));
    }
    let cache_use = CacheUse { cache: may_save.then_some(&mut *cache), known: None };
    let mut audited = walk(ledger, auditor, position, cache_use, progress)?;
    #[allow(clippy::disallowed_fields, reason = "the index is checked against the ledger by each reader")]
    let frontier = audited.state.frontier();
    if may_save && let Err(error) = cache.repair_index(ledger, frontier, progress) {
        unused = Some(CacheError::write_failed(error));
    }
    audited.memory_unused = audited.memory_unused.or(unused.map(|why| why.to_string()));
    Ok(audited)
}

/// The audit cache that one audit run saves to, and any earlier state that the run compares against.
#[derive(Default)]
struct CacheUse<'m> {
    /// The cache to save progress to.
    cache: Option<&'m mut AuditCache>,
    /// The state from an earlier audit, if that audit covered more entries than the source now has. It is compared with
    /// the source's entries to detect a split view.
    known: Option<(State, Progress)>,
}

impl CacheUse<'_> {
    /// Reports a split view if the source's entries contradict those that an earlier audit read. Only entries confirmed
    /// by a published checkpoint are compared.
    fn compare(&self, auditor: &mut Auditor) {
        let Some((known, found)) = &self.known else { return };
        let confirmed = found.confirmed.min(auditor.progress().confirmed);
        if let Some(leaf) = auditor.state().first_other_record(known, confirmed) {
            let text = format!("entry {leaf} is another record than the one that an earlier run has read there");
            auditor.report(Finding::new(Check::SplitView, Some(leaf), text));
        }
    }
}

fn walk(
    ledger: &VerifiedSource<'_>,
    mut auditor: Auditor,
    position: ReadPosition,
    cache_use: CacheUse<'_>,
    progress: &mut (impl FnMut(u64, u64) + Send),
) -> Result<AuditOutcome, VerifyError> {
    add_checkpoints(ledger, &mut auditor)?;
    std::thread::scope(|scope| {
        let ahead = ReadAhead::start(scope, ledger.files.source(), position.next, ledger.size(), position.confidential);
        audit_entries(ledger, ledger.files.with_source(&ahead), auditor, position, cache_use, progress)
    })
}

/// Audits the entries and tiles from `position` onwards, reading them from `files`.
fn audit_entries(
    ledger: &VerifiedSource<'_>,
    files: LedgerFiles<'_>,
    mut auditor: Auditor,
    mut position: ReadPosition,
    mut cache_use: CacheUse<'_>,
    progress: &mut (impl FnMut(u64, u64) + Send),
) -> Result<AuditOutcome, VerifyError> {
    let size = ledger.size();
    let roots = ledger.checkpoint.checkpoint().roots;
    let mut sha256 = TileSide::<Sha256Tree>::new(files, Tree::Sha256, size, &roots.sha256)?;
    let mut blake3 = TileSide::<Blake3Tree>::new(files, Tree::Blake3, size, &roots.blake3)?;
    let mut unused = None;
    let mut remainder = None;
    while auditor.state().size() < size {
        // Work in spans, so that progress can be saved between them. Within a span, reading and judging overlap.
        let mut found = Vec::new();
        let mut left = cache_use.cache.as_ref().map_or(u64::MAX, |cache| cache.every());
        let next = || -> Result<_, SourceError> {
            if left == 0 {
                return Ok(None);
            }
            let first = position.next;
            let chunk = position.chunk(&mut remainder, ledger, files, (&mut sha256, &mut blake3), &mut found)?;
            if let Some((cache, chunk)) = cache_use.cache.as_mut().zip(chunk.as_ref()) {
                cache.note_entries(first, &chunk.entries);
            }
            left = left.saturating_sub(chunk.as_ref().map_or(0, |chunk| chunk.entries.len() as u64));
            Ok(chunk)
        };
        let before = auditor.state().size();
        auditor.add_chunks(next, |entries| progress(entries, size.get()))?;
        check_scratch(&auditor)?;
        found.into_iter().for_each(|finding| auditor.report(finding));
        for (leaf, text) in sha256.take_faults().into_iter().chain(blake3.take_faults()) {
            auditor.report(Finding::new(Check::TileDiffers, Some(leaf), text));
        }
        if let Some(kept) = &mut cache_use.cache
            && sha256.damage.is_none()
            && blake3.damage.is_none()
            && auditor.findings().iter().all(may_be_cached)
            && let Err(error) = kept.save(&auditor, &position)
        {
            check_scratch(&auditor)?;
            unused = Some(CacheError::write_failed(error).to_string());
            cache_use.cache = None;
        }
        if auditor.state().size() == before {
            break;
        }
    }
    for (leaf, text) in sha256.take_faults().into_iter().chain(blake3.take_faults()) {
        auditor.report(Finding::new(Check::TileDiffers, Some(leaf), text));
    }
    cache_use.compare(&mut auditor);
    let earlier = auditor.take_kept();
    let (report, state) = auditor.finish();
    if let Some(damage) = sha256.damage.or(blake3.damage).filter(|_| !report.refutes()) {
        return Err(damage.into());
    }
    Ok(AuditOutcome { report, state, earlier, confidential: position.confidential, memory_unused: unused })
}

/// Returns whether an audit with this finding may be saved. A later run does not read the same files again, so it would
/// pass a damaged copy, or blame an honest source for a false one. It does read missing entries again.
const fn may_be_cached(finding: &Finding) -> bool {
    match finding.check {
        Check::EntriesMissing => true,
        Check::RecordUnauthentic => false,
        check => !check.is_of_copy(),
    }
}

/// Fails if an I/O error has occurred on the audit's temporary file. The audit's results would then be unreliable, so
/// they must not be reported or saved.
fn check_scratch(auditor: &Auditor) -> Result<(), VerifyError> {
    auditor.state().ids_failure().map_or(Ok(()), |why| Err(VerifyError::Scratch(why.to_owned())))
}

/// Gives the auditor every published checkpoint that the source has: those in the policy history, those in the archive,
/// and the latest.
fn add_checkpoints(ledger: &VerifiedSource<'_>, auditor: &mut Auditor) -> Result<(), VerifyError> {
    let after = auditor.state().size();
    let size = ledger.size();
    let covered = |note: &&str| {
        let claimed = UnverifiedCheckpoint::from_bytes(note.as_bytes()).map(|note| note.claimed().size);
        claimed.is_ok_and(|claimed| claimed > after && claimed <= size)
    };
    for note in ledger.history.steps.iter().map(|step| step.checkpoint.as_str()).filter(covered) {
        auditor.checkpoint(note.as_bytes());
    }
    if size >= after {
        auditor.checkpoint(ledger.checkpoint.note().to_string().as_bytes());
    }
    let broken = |error: SourceError, auditor: &mut Auditor| {
        if !error.is_malformed() {
            return Err(VerifyError::from(error));
        }
        let text = format!("the archive of published checkpoints cannot be read: {error}");
        auditor.missing(size, text);
        Ok(())
    };
    let opened_archive = match Archive::open(ledger.files, after, size) {
        Ok(archive) => archive,
        Err(error) => return broken(error, auditor),
    };
    let Some((mut archive, mut page)) = opened_archive else { return Ok(()) };
    let mut last = after;
    loop {
        auditor.archive(&page.notes);
        last = page.notes.last().map_or(last, |(size, _)| *size).max(last);
        for missing in &page.missing {
            let text =
                format!("the published checkpoint of size {missing} stands in the archive's index and is not there");
            auditor.missing(*missing, text);
            last = last.max(*missing);
        }
        page = match archive.next_page() {
            Ok(Some(page)) => page,
            Ok(None) => break,
            Err(error) => return broken(error, auditor),
        };
    }
    if last < size && size > after {
        let text = format!("the archive ends at size {last}, but the latest published checkpoint has {size}");
        auditor.missing(size, text);
    }
    Ok(())
}
