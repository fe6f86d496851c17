//! The background tasks of a core, each with its operator-facing name and its kind
//! ([`Supervisor`](crate::shared::supervisor::Supervisor)).
//!
//! Judging is not among them, because consensus runs it ([`Machine`](crate::apply::judge::Machine)). A failure there
//! stops the node in the same way.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

use tamga_consensus::{Consensus, Member};
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::parts::{Background, Parts};
use crate::apply::catchup::CatchUp;
use crate::apply::retention::Eraser;
use crate::apply::view_cache::keep_index;
use crate::intake::admission::Intake;
use crate::publish::Checkpoints;
use crate::server::Stop;
use crate::shared::context::Context;
use crate::shared::outbox::OutboxWriter;
use crate::shared::supervisor::{Supervisor, TaskResult};

/// The delay between attempts to learn the cluster's commit position.
const CATCH_UP_RETRY: Duration = Duration::from_millis(100);

/// Starts all background tasks. `first` lists the initial Raft members, if any. The Raft log is initialised with them
/// after peers have confirmed this node's incarnation.
pub(super) fn spawn(
    parts: &Parts,
    consensus: &Consensus,
    background: Background,
    first: Option<Vec<Member>>,
) -> Vec<JoinHandle<()>> {
    let Background {
        forwarding,
        health,
        sequencer,
        reconciler,
        compactor,
        damage_watch,
        own_records,
        writer,
        pending_checkpoints,
        view_store,
        ..
    } = background;
    let context = &parts.context;
    let supervisor = context.supervisor.clone();
    let mut tasks =
        Tasks { supervisor, consensus, stop: Stop::from_watch(context.stop.subscribe()), started: Vec::new() };

    tasks.essential("forwarding", forwarding.run(consensus.clone()));
    tasks.essential("sequencer", sequencer.run(consensus.clone()));
    tasks.essential("cosigning", Arc::clone(&parts.checkpoints).run(pending_checkpoints));
    tasks.essential("outbox", write_outbox(Arc::clone(&parts.intake), writer));
    tasks.essential(
        "catching up",
        catch_up(Arc::clone(&parts.checkpoints), Arc::clone(&parts.catchup), consensus.clone()),
    );
    tasks.essential("consensus", watch_consensus(Arc::clone(context), consensus.clone()));
    if consensus.is_apart() {
        tasks.once("incarnation", Arc::clone(&parts.incarnation).confirm(consensus.clone(), first));
    }
    if context.tuning.recall {
        tasks.once("cosigning memory", Arc::clone(&parts.checkpoints).confirm_last_signed());
    }

    let mut view_store = Some(view_store);
    tasks.side("index", &parts.ledger, move |ledger, _| keep_index(ledger, view_store.take()));
    tasks.side("saving", &parts.state_saver, |saver, _| saver.run());
    tasks.side("damage", &damage_watch, |watch, _| watch.run());
    tasks.side("watch over the leader", &parts.leader_watch, |watch, consensus| watch.run(consensus));
    tasks.side("health", &health, |health, consensus| health.run(consensus));
    tasks.side("relay", &parts.forwarded.relay, |relay, consensus| relay.run(consensus));
    tasks.side("refusal summaries", &own_records, |records, _| records.summarise_refusals());
    tasks.side("program statement", &own_records, |records, _| records.state_program());
    tasks.side("admission table", &own_records, |records, _| records.publish_admission_table());
    tasks.side("late admissions", &own_records, |records, _| records.end_late_admissions());
    tasks.side("evidence", &parts.evidence, |evidence, _| evidence.run());
    tasks.side("announcing", &parts.announcer, |announcer, _| announcer.run());
    tasks.side("following voters", &parts.members, |members, consensus| members.follow_voters(consensus));
    tasks.side("free space", &parts.disk_space, |disk_space, _| disk_space.run());
    tasks.side("compaction", &compactor, |compactor, consensus| compactor.run(consensus));
    let eraser = Arc::new(Eraser {
        ledger: Arc::clone(&parts.ledger),
        time: Arc::clone(&parts.time),
        compaction: Arc::clone(&compactor.compaction),
        outbox: Arc::clone(&parts.intake.outbox),
    });
    tasks.side("retention", &eraser, |eraser, consensus| eraser.run(consensus));
    if context.tuning.reconcile {
        tasks.side("members", &reconciler, |reconciler, consensus| reconciler.run(consensus));
    }
    tasks.side("documents", &parts.intake.documents, |documents, _| documents.run());
    tasks.side("shared log key", &parts.checkpoints.publisher, |publisher, _| publisher.keep_shared_log_key());
    tasks.started
}

/// Spawns the background tasks of a node's core.
struct Tasks<'a> {
    supervisor: Supervisor,
    consensus: &'a Consensus,
    stop: Stop,
    started: Vec<JoinHandle<()>>,
}

impl Tasks<'_> {
    fn essential<E: TaskResult>(&mut self, name: &'static str, task: impl Future<Output = E> + Send + 'static) {
        self.started.push(self.supervisor.essential(name, &self.stop, task));
    }

    /// Starts an essential task that is allowed to finish when its work is done.
    fn once(&mut self, name: &'static str, task: impl Future<Output = ()> + Send + 'static) {
        let stopped = self.stop.stopped();
        self.essential(name, async move {
            task.await;
            stopped.await;
        });
    }

    /// Starts a non-essential task by calling `start` with the component `part`, and restarts it if it fails.
    fn side<P: Send + Sync + 'static, E: TaskResult, F: Future<Output = E> + Send + 'static>(
        &mut self,
        name: &'static str,
        part: &Arc<P>,
        mut start: impl FnMut(Arc<P>, Consensus) -> F + Send + 'static,
    ) {
        let part = Arc::clone(part);
        let consensus = self.consensus.clone();
        let start = move || start(Arc::clone(&part), consensus.clone());
        self.started.push(self.supervisor.side(name, &self.stop, start));
    }
}

async fn write_outbox(intake: Arc<Intake>, writer: OutboxWriter) -> Result<(), String> {
    let written = Arc::clone(&intake.outbox).write_all(writer, intake.context.stop.subscribe()).await;
    written.map_err(|error| format!("the outbox cannot be written: {error}; check the disk and restart"))
}

/// Watches the consensus layer, which runs in its own tasks, and stops this node if it reports a fatal error.
async fn watch_consensus(context: Arc<Context>, consensus: Consensus) {
    let mut failed = consensus.watch_fatal();
    tokio::select! {
        fatal = failed.wait_for(Option::is_some) => {
            if let Ok(Some(fatal)) = fatal.map(|fatal| fatal.clone()) {
                context.fail(fatal.what());
            }
        }
        () = context.stopped() => {}
    }
}

/// At startup and after each catch-up from peers, waits until this node has applied all committed Raft entries.
/// After a recovery, also waits until the unpublished records have been restored.
async fn catch_up(checkpoints: Arc<Checkpoints>, catchup: Arc<CatchUp>, consensus: Consensus) {
    loop {
        wait_until_caught_up(&checkpoints, &consensus).await;
        tokio::select! {
            () = catchup.transfers.ended.notified() => {}
            () = checkpoints.context.stopped() => return,
        }
    }
}

async fn wait_until_caught_up(checkpoints: &Arc<Checkpoints>, consensus: &Consensus) {
    let context = &checkpoints.context;
    loop {
        let reached = tokio::select! {
            reached = consensus.read_barrier() => reached,
            () = context.stopped() => return,
        };
        match reached {
            Ok(position) => {
                checkpoints.ledger.wait_for_restoration().await;
                if context.is_stopping() {
                    return;
                }
                tracing::info!(%position, size = %checkpoints.ledger.store.size(), "caught up");
                return checkpoints.caught_up().await;
            }
            Err(error) => tracing::debug!(%error, "not caught up yet"),
        }
        tokio::select! {
            () = sleep(CATCH_UP_RETRY) => {}
            () = context.stopped() => return,
        }
    }
}
