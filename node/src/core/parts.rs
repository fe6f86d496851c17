//! The components ("parts") of a node, and how they are wired together.
//!
//! Each part owns its state and holds handles to the parts that it needs. No part knows about those that depend on it:
//!
//! ```text
//! context ─► ledger ─┬─► verifier ─► disk space ─────────┐
//!                    └─► members ─┬─► time ──────────────┴─► contact, leader watch
//!                                 ├─► incarnation ─► announcer
//!                                 └─► evidence ─► signer ─► publisher ─► catch-up, checkpoints
//! ```

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64};

use tamga_ledger::nodes::Nodes;
use tamga_ledger::sign::Signer as _;
use tamga_ledger::state::State;
use tamga_ledger::submission::RandomnessSource;
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tokio::sync::{mpsc, watch};

use super::health::HealthMonitor;
use super::wiring::PartBuilder;
use super::{CoreDeps, CoreError, CoreSetup, Tuning};
use crate::apply::catchup::CatchUp;
use crate::apply::compaction::{Compaction, Compactor};
use crate::apply::damage_watch::DamageWatch;
use crate::apply::judge::Apply;
use crate::apply::open::OpenLedger;
use crate::apply::state_cache::StateSaver;
use crate::evidence::EvidenceCollector;
use crate::intake::admission::Intake;
use crate::intake::drafts::Drafts;
use crate::intake::forward::Forwarder;
use crate::intake::own_records::OwnRecords;
use crate::intake::refusals::RefusalCounts;
use crate::leader::forwarded::ForwardedRecords;
use crate::leader::sequencer::Sequencer;
use crate::leader::watch::LeaderWatch;
use crate::publish::{Checkpoints, CosignerState, LastSignedState, PeerContact, PendingCheckpoint, retired_since};
use crate::roster::addresses::Addresses;
use crate::roster::announce::Announcer;
use crate::roster::epoch::{self, Epoch, NewEpoch};
use crate::roster::incarnation::{Incarnation, Incarnations};
use crate::roster::lag::LagWatch;
use crate::roster::members::Members;
use crate::roster::peer_status::PeerStatuses;
use crate::roster::peers::Peers;
use crate::roster::reconcile::Reconciler;
use crate::roster::trust_policy::TrustTracker;
use crate::roster::{LiveRoster, Roster};
use crate::shared::clock::TimeKeeper;
use crate::shared::context::Context;
use crate::shared::damage::Damage;
use crate::shared::disk_space::DiskSpaceMonitor;
use crate::shared::key_cache::KeyCache;
use crate::shared::ledger::Ledger;
use crate::shared::lock::{Lock, ReadOnly};
use crate::shared::outbox::{OpenError, Outbox, OutboxWriter};
use crate::shared::restoration::{Restoration, UnpublishedIndex};
use crate::shared::supervisor::Supervisor;
use crate::view::ViewStore;

/// The node's components that the `Core` handle uses.
pub(crate) struct Parts {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) incarnation: Arc<Incarnation>,
    pub(crate) announcer: Arc<Announcer>,
    pub(crate) disk_space: Arc<DiskSpaceMonitor>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) leader_watch: Arc<LeaderWatch>,
    pub(crate) evidence: Arc<EvidenceCollector>,
    pub(crate) catchup: Arc<CatchUp>,
    pub(crate) checkpoints: Arc<Checkpoints>,
    pub(crate) intake: Arc<Intake>,
    pub(crate) drafts: Arc<Drafts>,
    pub(crate) forwarded: Arc<ForwardedRecords>,
    pub(crate) state_saver: Arc<StateSaver>,
}

/// The node's components that only run as background tasks, and the inputs of those tasks.
pub(super) struct Background {
    pub(super) forwarding: Arc<Forwarder>,
    pub(super) health: Arc<HealthMonitor>,
    pub(super) apply: Arc<Apply>,
    pub(super) sequencer: Arc<Sequencer>,
    pub(super) reconciler: Arc<Reconciler>,
    pub(super) compactor: Arc<Compactor>,
    pub(super) damage_watch: Arc<DamageWatch>,
    pub(super) own_records: Arc<OwnRecords>,
    pub(super) writer: OutboxWriter,
    pub(super) pending_checkpoints: mpsc::UnboundedReceiver<PendingCheckpoint>,
    pub(super) view_store: Arc<dyn ViewStore>,
}

/// Opens the files of the node's components and wires the components together.
pub(super) async fn assemble(
    setup: CoreSetup,
    deps: CoreDeps,
    supervisor: Supervisor,
    trust: Arc<Trust>,
    opened: OpenLedger,
    addresses: Arc<Addresses>,
    kept: Option<NewEpoch>,
) -> Result<(Parts, Background), CoreError> {
    let CoreSetup { node, genesis, data_dir, keys, tuning, cluster_epoch, .. } = setup;

    // Keep these in order: they use the disk and draw random numbers, which a seeded simulation must reproduce.
    let published_size = opened.published.as_ref().map_or(0, |published| published.checkpoint.size.get());
    let roster = Roster::from_state(&opened.state.read(), &trust);
    let trust_now = trust.with_nodes(roster.ledger())?;
    let unpublished = kept.as_ref().and_then(|_| UnpublishedIndex::read(deps.disk.as_ref(), &data_dir));
    let epoch = Arc::new(choose_epoch(&opened, &trust, &trust_now, kept, cluster_epoch, &data_dir)?);
    let restoration = Restoration::new(&data_dir, epoch.number(), published_size, unpublished);
    let cosigning = open_cosigning(&deps, &trust_now, &keys, &data_dir, published_size, &epoch, !tuning.recall)?;
    let incarnations = Incarnations::open(&deps, &data_dir, node)?;
    let (outbox, writer) = open_outbox(&deps, &data_dir, &tuning, &opened.state).await?;
    let refusals = RefusalCounts::new(deps.clock.now_ms());
    let damage = Damage::open(&deps, &data_dir, Arc::clone(&opened.store))?;

    let context = Arc::new(Context::new(node, keys, tuning, deps, data_dir, trust, supervisor));
    let OpenLedger { store, state, views, view_store, replayed, published, saver, snapshot } = opened;
    // Do not use a simulation's seeded source. No result depends on this value, and drawing it would change all later
    // draws.
    let randomness = RandomnessSource::Secret(random_bytes(&OsEntropy));
    let last_batch_ms = state.read().time_ms();
    let ledger = Arc::new(Ledger {
        genesis_nodes: Nodes::of_genesis(context.trust.election()),
        keys: KeyCache::new(Arc::clone(&state), context.trust.election().rules_version, randomness),
        is_publication_stalled: AtomicBool::new(false),
        last_batch_ms: AtomicU64::new(last_batch_ms),
        last_pending_size: AtomicU64::new(replayed.last_pending_size),
        replayed_entries: replayed.entries,
        catch_up_unfinished: AtomicBool::new(false),
        state: ReadOnly::new(Arc::clone(&state)),
        disk_index: Arc::clone(saver.folder()),
        published: watch::Sender::new(published),
        context,
        store,
        damage,
        views,
        restoration,
    });

    let builder =
        PartBuilder::new(new_members(ledger, roster, addresses), state, outbox, Compaction::new(snapshot), &genesis);
    let contact = Arc::new(PeerContact::new(&builder.context, &builder.members, &builder.disk_space));
    let leader_watch = builder.leader_watch();
    let checkpoints = builder.checkpoints(&contact, cosigning);
    let catchup = builder.catchup(&checkpoints.publisher);
    let incarnation = builder.incarnation(incarnations);
    let intake = builder.intake(refusals);
    let forwarded = builder.forwarded();
    let (pending_sender, pending_checkpoints) = mpsc::unbounded_channel();

    let background = Background {
        forwarding: builder.forwarding(&forwarded.relay),
        health: Arc::new(HealthMonitor::new(Arc::clone(&builder.members))),
        apply: builder.apply(contact, &leader_watch, &catchup, pending_sender),
        sequencer: builder.sequencer(&epoch, &genesis),
        reconciler: builder.reconciler(epoch),
        compactor: builder.compactor(),
        damage_watch: builder.damage_watch(),
        own_records: builder.own_records(&intake),
        writer,
        pending_checkpoints,
        view_store,
    };
    let parts = Parts {
        announcer: builder.announcer(&incarnation),
        drafts: builder.drafts(&intake.admissions),
        state_saver: builder.state_saver(saver),
        incarnation,
        leader_watch,
        catchup,
        checkpoints,
        intake,
        forwarded,
        context: builder.context,
        ledger: builder.ledger,
        members: builder.members,
        disk_space: builder.disk_space,
        time: builder.time,
        evidence: builder.evidence,
    };
    Ok((parts, background))
}

fn new_members(ledger: Arc<Ledger>, roster: Roster, addresses: Arc<Addresses>) -> Arc<Members> {
    let context = Arc::clone(&ledger.context);
    let trusted = TrustTracker::new(&context.trust, roster.ledger());
    let roster = LiveRoster::new(roster);
    let peers = Peers::new(context.node, roster.subscribe(), context.tuning.peer_timeout, &context.deps.dialer);
    let peer_status = PeerStatuses::default();
    Arc::new(Members { context, ledger, roster, addresses, peer_status, lag: LagWatch::default(), peers, trusted })
}

/// Determines this node's cluster epoch. A decision to start a new epoch may not be in the ledger yet. In that case,
/// this verifies the organisations' signatures on the decision.
fn choose_epoch(
    opened: &OpenLedger,
    genesis: &Trust,
    now: &Trust,
    kept: Option<NewEpoch>,
    stated: Option<u32>,
    data_dir: &Path,
) -> Result<Epoch, CoreError> {
    let epoch = Epoch::choose(opened.state.read().nodes(), genesis.election().cluster_epoch, kept.clone(), stated);
    if let Some(kept) =
        kept.filter(|kept| kept.number == epoch.number() && epoch.is_ahead_of(opened.state.read().nodes()))
    {
        kept.check(now)
            .map_err(|why| CoreError::Damaged { path: data_dir.join(epoch::EPOCH_FILE), what: why.to_string() })?;
    }
    Ok(epoch)
}

/// Opens the last-signed state of each cosigner key that no recovery has retired. `published` is the size of the latest
/// published checkpoint.
fn open_cosigning(
    deps: &CoreDeps,
    trust: &Trust,
    keys: &super::NodeSigners,
    data_dir: &Path,
    published: u64,
    epoch: &Epoch,
    confirmed: bool,
) -> Result<CosignerState, CoreError> {
    let mut cosigners = Vec::new();
    let mut has_retired_key = false;
    for signer in keys.cosigners() {
        let key = signer.public_key();
        if let Some(since) = retired_since(deps.disk.as_ref(), data_dir, &key).filter(|since| *since <= epoch.number())
        {
            tracing::info!(%key, cluster_epoch = since, "a recovery has retired this cosigner key; it is not used");
            has_retired_key = true;
            continue;
        }
        let last_signed = LastSignedState::open_for(deps.disk.as_ref(), data_dir, &key, published)?;
        cosigners.push((Arc::clone(signer), last_signed));
    }
    let lacks_successor = has_retired_key && cosigners.is_empty();
    let cosigning = CosignerState::new(cosigners, keys.logs().cloned().collect(), published, confirmed);
    if lacks_successor {
        cosigning.report_retired();
    } else if !cosigning.cosigns_under(trust.policy()) {
        tracing::info!(
            "the trust policy does not name this node's cosigner; the node will judge and serve, but not cosign"
        );
    }
    Ok(cosigning)
}

async fn open_outbox(
    deps: &CoreDeps,
    data_dir: &Path,
    tuning: &Tuning,
    state: &Arc<Lock<State>>,
) -> Result<(Outbox, OutboxWriter), CoreError> {
    let deps = deps.clone();
    let folder = data_dir.join("outbox");
    let state = Arc::clone(state);
    let path: PathBuf = folder.clone();
    let bytes_max = tuning.outbox_bytes_max;
    let promise_deadline = tuning.promise_deadline;
    let blocking = Arc::clone(&deps.blocking);
    let opened = blocking.run(move || {
        let applied = |id: &_| state.read().leaf_of(id).is_some();
        Outbox::open(deps.disk, deps.blocking, deps.entropy, &folder, bytes_max, promise_deadline, applied)
    });
    opened.await.map_err(|error| match error {
        OpenError::Io(source) => CoreError::Io { action: "open the outbox in", path, source },
        OpenError::Damaged(damage) => {
            let what = format!("{damage}: `tamga-node repair --config FILE` keeps what can be read of them");
            CoreError::Damaged { path, what }
        }
    })
}
