//! Withdraws this node from its duties once a read has found its ledger damaged ([`crate::shared::damage`]).

use std::sync::Arc;
use std::time::Duration;

use tamga_consensus::Role;
use tokio::time::sleep;

use crate::roster::members::Members;
use crate::shared::context::Context;
use crate::shared::ledger::Ledger;

/// How often to poll the store for damage. Operations that must react to damage immediately do their own check.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Timeout for one attempt to transfer leadership.
const HAND_OVER: Duration = Duration::from_secs(10);

/// The task that withdraws this node from its duties when its ledger files are found to be damaged.
#[derive(Debug)]
pub(crate) struct DamageWatch {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
}

impl DamageWatch {
    /// Waits until damage is found in the ledger, then logs it, records it on disk and gives up leadership. Runs until
    /// the node stops.
    pub(crate) async fn run(self: Arc<Self>) {
        let damage = loop {
            if let Some(damage) = self.ledger.damage.known() {
                break damage;
            }
            tokio::select! {
                () = sleep(POLL_INTERVAL) => {}
                () = self.context.stopped() => return,
            }
        };
        tracing::error!(%damage, "this node's ledger is damaged; it will not lead, cosign or serve until it is repaired");
        metrics::gauge!("tamga_damaged").set(1.0);
        self.context.announce_now.notify_one();
        self.ledger.damage.save(&self.context, damage).await;
        let Some(mut status) = self.context.consensus.get().map(tamga_consensus::Consensus::watch_status) else {
            return;
        };
        loop {
            let leads = async { status.wait_for(|status| status.role == Role::Leader).await.is_ok() };
            tokio::select! {
                leads = leads => if !leads { return },
                () = self.context.stopped() => return,
            }
            self.members.hand_over_leadership(HAND_OVER).await;
            sleep(POLL_INTERVAL).await;
        }
    }
}
