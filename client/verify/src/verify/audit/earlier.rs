//! Recovers the ledger's state at an earlier size, avoiding a full audit where possible.
//!
//! | the previous audit | entries to read |
//! |---|---|
//! | stopped at or before the requested size | those added since |
//! | went past it, and the same size was requested last time | those added since |
//! | went past it | all of them, once, because a state cannot be rolled back |

use super::{AuditCache, AuditOutcome, ReadPosition, audit_cached, audit_keeping};
use crate::verify::error::VerifyError;
use crate::verify::extends_head;
use crate::verify::open::VerifiedSource;
use tamga_ledger::audit::{Auditor, Progress};
use tamga_ledger::tree::TreeSize;

/// Like [`super::audit_with_cache`], but also returns the state at an earlier ledger `size`. `earlier_cache` is a
/// second audit cache with its own folder. It stores the earlier state that was requested most recently. If it is
/// damaged, its files are kept under other names.
///
/// # Errors
/// Fails in the same cases as [`super::audit`].
pub(in crate::verify) fn audit_as_of(
    ledger: &VerifiedSource<'_>,
    cache: &mut AuditCache,
    earlier_cache: &mut AuditCache,
    size: TreeSize,
    progress: impl FnMut(u64, u64) + Send,
) -> Result<AuditOutcome, VerifyError> {
    let is_other_size = earlier_cache.entries().is_some_and(|entries| entries != size.get());
    let loaded = if is_other_size { Ok(None) } else { earlier_cache.load(ledger) };
    let may_save = match loaded {
        Ok(Some((state, ..))) if state.head().size == size && extends_head(ledger, &state.head()).is_ok() => {
            let audited = audit_cached(ledger, cache, None, progress)?;
            return Ok(AuditOutcome { earlier: Some(state), ..audited });
        }
        Err(why) if why.is_damage() => earlier_cache.set_aside().is_ok(),
        _ => true,
    };
    let mut audited = if cache.entries().is_none_or(|entries| entries <= size.get()) {
        audit_cached(ledger, cache, Some(size), progress)?
    } else {
        cache.require_continuation(ledger)?;
        audit_keeping(ledger, Some(size), progress)?
    };
    if may_save
        && audited.report.is_ledger_sound()
        && let Some(state) = audited.earlier.take()
    {
        let auditor = Auditor::resumed(ledger.trust.clone(), state, Progress::default());
        earlier_cache.forget();
        // Ignore errors: without the cache, the same request is just as slow next time.
        let _ = earlier_cache.save(&auditor, &ReadPosition::new());
        audited.earlier = Some(auditor.finish().1);
    }
    Ok(audited)
}
