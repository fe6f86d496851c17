//! Receives each payload from consensus before it is committed.
//!
//! Before appending a payload, consensus asks whether to accept the leader's proposal. One with a wrong time is refused
//! ([`crate::shared::clock`]). After appending, consensus reports the payload, so that its signatures can be checked
//! while it is being replicated.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use tamga_consensus::{LogPosition, Observer};
use tokio::runtime::Handle;

use super::judge::Apply;

/// A Raft observer that starts verifying each batch as soon as it is appended to the log, without waiting for it to be
/// committed.
pub(crate) struct PrepareAhead {
    pub(crate) apply: Weak<Apply>,
    pub(crate) runtime: Handle,
}

impl Observer for PrepareAhead {
    fn check(&self, position: LogPosition, payload: &Bytes) -> Result<(), String> {
        self.apply.upgrade().map_or(Ok(()), |apply| apply.time.check_time(position.term, payload))
    }

    fn appended(&self, position: LogPosition, payload: &Bytes) {
        let Some(apply) = self.apply.upgrade() else { return };
        apply.time.clocks.logged(payload);
        apply.leader_watch.starvation.logged(payload.len());
        apply.verifier.prepared.note(position.index, payload.len());
        let Some(send) = apply.verifier.prepared.reserve(position, payload.len()) else { return };
        let payload = payload.clone();
        self.runtime.spawn(async move {
            let prepared = Arc::clone(&apply.verifier).prepare(payload).await;
            // Fails if another leader's entry has replaced this one: then the result is not needed.
            let _ = send.send(prepared);
        });
    }
}
