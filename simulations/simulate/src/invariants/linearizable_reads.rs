//! A read after a barrier sees every record that was acknowledged before the read began.

use super::{Invariant, Look};

/// Reports any stale read that the clients saw.
#[derive(Debug, Default)]
pub(super) struct LinearizableReads;

impl Invariant for LinearizableReads {
    fn name(&self) -> &'static str {
        "linearizable-reads"
    }

    fn check(&mut self, look: Look<'_>) -> Result<(), String> {
        look.model.stale_read().map_or(Ok(()), |stale| Err(stale.to_owned()))
    }
}
