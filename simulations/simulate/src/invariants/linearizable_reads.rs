//! A read after a barrier sees every record that was acknowledged before the read began.

use super::{Invariant, InvariantContext};

/// Reports any stale read that the clients saw.
#[derive(Debug, Default)]
pub(super) struct LinearizableReads;

impl Invariant for LinearizableReads {
    fn name(&self) -> &'static str {
        "linearizable-reads"
    }

    fn check(&mut self, context: InvariantContext<'_>) -> Result<(), String> {
        context.model.stale_read().map_or(Ok(()), |stale| Err(stale.to_owned()))
    }
}
