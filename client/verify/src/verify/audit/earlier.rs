//! Recovers the ledger's state at an earlier size, avoiding a full audit where possible.
//!
//! | the previous audit | entries to read |
//! |---|---|
//! | stopped at or before the requested size | those added since |
//! | went past it, and the same size was requested last time | those added since |
//! | went past it | all of them, once, because a state cannot be rolled back |

use super::{Audited, Memory, Reading, audit_keeping, remembering};
use crate::verify::error::VerifyError;
use crate::verify::extends_head;
use crate::verify::open::Opened;
use tamga_ledger::audit::{Auditor, Progress};
use tamga_ledger::tree::TreeSize;

/// Like [`super::audit_remembering`], but also returns the state at an earlier `size`. `kept` is a second audit cache,
/// in its own folder, which holds the most recently requested state.
///
/// # Errors
/// Fails in the same cases as [`super::audit`].
pub fn audit_as_of(
    opened: &Opened<'_>,
    memory: &mut Memory,
    kept: &mut Memory,
    size: TreeSize,
    progress: impl FnMut(u64, u64) + Send,
) -> Result<Audited, VerifyError> {
    if kept.entries() == Some(size.get())
        && let Ok(Some((state, ..))) = kept.load(opened)
        && extends_head(opened, &state.head()).is_ok()
    {
        let audited = remembering(opened, memory, None, progress)?;
        return Ok(Audited { earlier: Some(state), ..audited });
    }
    let mut audited = if memory.entries().is_none_or(|entries| entries <= size.get()) {
        remembering(opened, memory, Some(size), progress)?
    } else {
        audit_keeping(opened, Some(size), progress)?
    };
    if audited.report.ok
        && let Some(state) = audited.earlier.take()
    {
        let auditor = Auditor::resumed(opened.trust.clone(), state, Progress::default());
        kept.forget();
        // Ignore errors: without the cache, the same request is just as slow next time.
        let _ = kept.save(&auditor, &Reading::new());
        audited.earlier = Some(auditor.finish().1);
    }
    Ok(audited)
}
