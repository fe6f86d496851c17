//! The components ("parts") of a node, and how they are wired together.
//!
//! Each part owns its state and holds handles to the parts that it needs. No part knows about those that depend on it:
//!
//! ```text
//! context ─► ledger ─┬─► verifier ─┐
//!                    └─► members ──┴─► room ─► contact, leader watch
//!                           ├─► time; incarnation ─► announcer
//!                           └─► evidence ─► signer ─► publisher ─► catch-up ─► checkpoints
//! ```

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use tamga_ledger::nodes::Nodes;
use tamga_ledger::sign::Signer as _;
use tamga_ledger::state::State;
use tamga_ledger::submission::Chance;
use tamga_ledger::trust::Trust;
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tokio::sync::{Notify, Semaphore, mpsc, watch};

use super::health::HealthMonitor;
use super::{CoreError, CoreSeams, CoreSetup, Tuning};
use crate::apply::catchup::{CatchUp, Transfers};
use crate::apply::compaction::{Compaction, Compactor};
use crate::apply::damage_watch::DamageWatch;
use crate::apply::judge::Apply;
use crate::apply::open::Opened;
use crate::apply::state_cache::StateSaver;
use crate::evidence::{Batches, Evidence, EvidenceFiles, Suspects};
use crate::intake::admission::Intake;
use crate::intake::drafts::Drafts;
use crate::intake::forward::Forwarding;
use crate::intake::numbers::Numbers;
use crate::intake::own_records::{OwnNumbers, OwnRecords};
use crate::intake::refusals::RefusalCounts;
use crate::leader::forwarded::Forwarded;
use crate::leader::proofs::ForwardedProofs;
use crate::leader::queue::Queue;
use crate::leader::relay::Relay;
use crate::leader::sequencer::Sequencer;
use crate::leader::watch::{LeaderWatch, Starvation};
use crate::publish::{CheckpointCandidate, CheckpointSigner, Checkpoints, Cosigning, Memory, PeerContact, Publisher};
use crate::roster::addresses::Addresses;
use crate::roster::announce::Announcer;
use crate::roster::epoch::{self, Epoch, NewEpoch};
use crate::roster::incarnation::{Incarnation, Incarnations};
use crate::roster::members::Members;
use crate::roster::peer_status::PeerStatuses;
use crate::roster::peers::Peers;
use crate::roster::reconcile::Reconciler;
use crate::roster::trust_policy::Trusted;
use crate::roster::{Roster, RosterNow};
use crate::shared::clock::{Clocks, TimeKeeper};
use crate::shared::context::Context;
use crate::shared::damage::Damage;
use crate::shared::disk_space::{Room, Space};
use crate::shared::key_cache::Keys;
use crate::shared::ledger::Ledger;
use crate::shared::lock::{Lock, ReadOnly};
use crate::shared::outbox::{OpenError, Outbox, Writer};
use crate::shared::proofs::ProofVerifier;
use crate::shared::supervisor::Supervisor;
use crate::shared::verify::{Prepared, VerifiedCache, Verifier};
use crate::shared::waiters::Waiters;
use crate::view::ViewStore;

/// The parts that the `Core` handle uses.
pub(crate) struct Parts {
    pub(crate) context: Arc<Context>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) members: Arc<Members>,
    pub(crate) incarnation: Arc<Incarnation>,
    pub(crate) announcer: Arc<Announcer>,
    pub(crate) room: Arc<Room>,
    pub(crate) time: Arc<TimeKeeper>,
    pub(crate) leader_watch: Arc<LeaderWatch>,
    pub(crate) evidence: Arc<Evidence>,
    pub(crate) catchup: Arc<CatchUp>,
    pub(crate) checkpoints: Arc<Checkpoints>,
    pub(crate) intake: Arc<Intake>,
    pub(crate) drafts: Arc<Drafts>,
    pub(crate) forwarded: Arc<Forwarded>,
    pub(crate) state_saver: Arc<StateSaver>,
}

/// The parts that only run as background tasks, and the inputs of those tasks.
pub(super) struct Background {
    pub(super) forwarding: Arc<Forwarding>,
    pub(super) health: Arc<HealthMonitor>,
    pub(super) apply: Arc<Apply>,
    pub(super) sequencer: Arc<Sequencer>,
    pub(super) reconciler: Arc<Reconciler>,
    pub(super) compactor: Arc<Compactor>,
    pub(super) damage_watch: Arc<DamageWatch>,
    pub(super) own_records: Arc<OwnRecords>,
    pub(super) writer: Writer,
    pub(super) candidates: mpsc::UnboundedReceiver<CheckpointCandidate>,
    pub(super) view_store: Arc<dyn ViewStore>,
}

/// Opens the parts' files and wires the parts together.
pub(super) async fn assemble(
    setup: CoreSetup,
    seams: CoreSeams,
    supervisor: Supervisor,
    trust: Arc<Trust>,
    opened: Opened,
    addresses: Arc<Addresses>,
    kept: Option<NewEpoch>,
) -> Result<(Parts, Background), CoreError> {
    let CoreSetup { node, genesis, data_dir, keys, tuning, cluster_epoch, .. } = setup;
    let published_size = opened.published.as_ref().map_or(0, |published| published.checkpoint.size.get());
    let ledger = Roster::of(&opened.state.read(), &trust);
    let now = trust.with_nodes(ledger.ledger())?;
    let epoch = choose_epoch(&opened, &trust, &now, kept, cluster_epoch, &data_dir)?;
    let cosigning = cosigning(&seams, &now, &keys, &data_dir, published_size, !tuning.recall)?;
    let incarnations = Incarnations::open(&seams, &data_dir, node)?;
    let (outbox, writer) = open_outbox(&seams, &data_dir, &tuning, &opened.state).await?;
    let (candidates, candidates_receiver) = mpsc::unbounded_channel();
    let last_batch_ms = opened.state.read().time_ms();
    let roster = RosterNow::new(Roster::of(&opened.state.read(), &trust));
    let trusted = Trusted::new(&trust, roster.now().ledger());
    let refusals = RefusalCounts::new(seams.clock.now_ms());
    let damage = Damage::open(&seams, &data_dir, Arc::clone(&opened.store))?;
    let context = Arc::new(Context {
        node,
        secrets: keys,
        tuning,
        seams,
        data_dir,
        trust,
        fatal: supervisor.fatal().clone(),
        supervisor,
        stop: watch::Sender::new(false),
        consensus: OnceLock::new(),
        catching_up: AtomicBool::new(true),
        leaving: AtomicBool::new(false),
        removed: AtomicBool::new(false),
        stall: watch::Sender::new(None),
    });
    let Context { tuning, seams, data_dir, trust, .. } = &*context;
    // Do not use a simulation's seeded source. No result depends on this value, and drawing it would change all later
    // draws.
    let chance = Chance::Secret(random_bytes(&OsEntropy));
    let ledger = Arc::new(Ledger {
        context: Arc::clone(&context),
        genesis_nodes: Nodes::of_genesis(trust.election()),
        keys: Keys::new(Arc::clone(&opened.state), trust.election().rules_version, chance),
        last_batch_ms: AtomicU64::new(last_batch_ms),
        last_candidate: AtomicU64::new(opened.replayed.last_candidate),
        replayed_entries: opened.replayed.entries,
        store: opened.store,
        damage,
        state: ReadOnly::new(Arc::clone(&opened.state)),
        shelf: Arc::clone(opened.saver.folder()),
        views: opened.views,
        published: watch::Sender::new(opened.published),
    });
    let members = Arc::new(Members {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        peers: Peers::new(node, roster.subscribe(), tuning.peer_timeout, &seams.dialer),
        roster,
        addresses,
        peer_status: PeerStatuses::default(),
        trusted,
        announce_now: Notify::new(),
    });
    let incarnation = Arc::new(Incarnation {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        known: incarnations,
    });
    let verifier = Arc::new(Verifier {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        verified_cache: VerifiedCache::default(),
        prepared: Prepared::default(),
        proofs: ProofVerifier::new(Arc::clone(&seams.blocking)),
    });
    let room = Arc::new(Room {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        verifier: Arc::clone(&verifier),
        space: Space::default(),
    });
    let time = Arc::new(TimeKeeper {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        clocks: Clocks::default(),
        skew_ms: AtomicI64::new(0),
    });
    let contact = Arc::new(PeerContact::new(&context, &members, &room));
    let outbox = Arc::new(outbox);
    let leader_watch = Arc::new(LeaderWatch {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        room: Arc::clone(&room),
        time: Arc::clone(&time),
        outbox: Arc::clone(&outbox),
        starvation: Starvation::default(),
    });
    let evidence = Arc::new(Evidence {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        files: EvidenceFiles::new(Arc::clone(&seams.disk), data_dir.join("evidence"), *trust.election_id(), &genesis),
        suspects: Suspects::default(),
        batches: Batches::default(),
    });
    let cosigning = Arc::new(cosigning);
    let signer = Arc::new(CheckpointSigner {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        evidence: Arc::clone(&evidence),
        outbox: Arc::clone(&outbox),
        cosigning: Arc::clone(&cosigning),
    });
    let publisher = Arc::new(Publisher {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        cosigning: Arc::clone(&cosigning),
        signer: Arc::clone(&signer),
    });
    let compaction = Arc::new(Compaction::new(opened.snapshot));
    let waiters = Arc::new(Waiters::default());
    let catchup = Arc::new(CatchUp {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        evidence: Arc::clone(&evidence),
        publisher: Arc::clone(&publisher),
        compaction: Arc::clone(&compaction),
        waiters: Arc::clone(&waiters),
        outbox: Arc::clone(&outbox),
        state: Arc::clone(&opened.state),
        transfers: Transfers::default(),
    });
    let checkpoints = Arc::new(Checkpoints {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        contact: Arc::clone(&contact),
        evidence: Arc::clone(&evidence),
        catchup: Arc::clone(&catchup),
        cosigning,
        signer,
        publisher: Arc::clone(&publisher),
    });
    let queue = Arc::new(Queue::new(tuning.pending_bytes_max));
    let admissions = Arc::new(Semaphore::new(tuning.admissions_max));
    let epoch = Arc::new(epoch);
    let announcer = Arc::new(Announcer {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        room: Arc::clone(&room),
        incarnation: Arc::clone(&incarnation),
    });
    let intake = Arc::new(Intake {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        verifier: Arc::clone(&verifier),
        room: Arc::clone(&room),
        time: Arc::clone(&time),
        waiters: Arc::clone(&waiters),
        outbox: Arc::clone(&outbox),
        queue: Arc::clone(&queue),
        refusals,
        evidence: Arc::clone(&evidence),
        proofs: Arc::default(),
        admissions: Arc::clone(&admissions),
    });
    let drafts = Arc::new(Drafts {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        members: Arc::clone(&members),
        time: Arc::clone(&time),
        admissions,
        numbers: Numbers::default(),
    });
    let relay = Arc::new(Relay {
        context: Arc::clone(&context),
        members: Arc::clone(&members),
        verifier: Arc::clone(&verifier),
        queue: Arc::clone(&queue),
    });
    let forwarded = Arc::new(Forwarded {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        verifier: Arc::clone(&verifier),
        queue: Arc::clone(&queue),
        relay: Arc::clone(&relay),
        proofs: ForwardedProofs::default(),
    });
    let state_saver = Arc::new(StateSaver {
        context: Arc::clone(&context),
        ledger: Arc::clone(&ledger),
        state: Arc::clone(&opened.state),
        saver: tokio::sync::Mutex::new(opened.saver),
    });
    let background = Background {
        forwarding: Arc::new(Forwarding {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            relay,
            outbox: Arc::clone(&outbox),
            queue: Arc::clone(&queue),
        }),
        health: Arc::new(HealthMonitor::new(Arc::clone(&members))),
        sequencer: Arc::new(Sequencer {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            time: Arc::clone(&time),
            queue,
            epoch: Arc::clone(&epoch),
            genesis: Bytes::from(genesis.to_bytes()),
        }),
        reconciler: Arc::new(Reconciler {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            members: Arc::clone(&members),
            room: Arc::clone(&room),
            epoch,
        }),
        compactor: Arc::new(Compactor {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            compaction: Arc::clone(&compaction),
        }),
        damage_watch: Arc::new(DamageWatch {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            members: Arc::clone(&members),
        }),
        own_records: Arc::new(OwnRecords {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            members: Arc::clone(&members),
            intake: Arc::clone(&intake),
            own_numbers: OwnNumbers::default(),
        }),
        apply: Arc::new(Apply {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            members: Arc::clone(&members),
            verifier,
            time: Arc::clone(&time),
            contact,
            leader_watch: Arc::clone(&leader_watch),
            evidence: Arc::clone(&evidence),
            catchup: Arc::clone(&catchup),
            compaction,
            waiters,
            outbox,
            state: opened.state,
            candidates,
        }),
        writer,
        candidates: candidates_receiver,
        view_store: opened.view_store,
    };
    let parts = Parts {
        context,
        ledger,
        members,
        incarnation,
        announcer,
        room,
        time,
        leader_watch,
        evidence,
        catchup,
        checkpoints,
        intake,
        drafts,
        forwarded,
        state_saver,
    };
    Ok((parts, background))
}

/// Chooses this node's cluster epoch. A decision that is not in the ledger yet must be signed by the organisations.
fn choose_epoch(
    opened: &Opened,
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

fn cosigning(
    seams: &CoreSeams,
    trust: &Trust,
    keys: &super::NodeSigners,
    data_dir: &Path,
    published: u64,
    confirmed: bool,
) -> Result<Cosigning, CoreError> {
    let mut cosigners = Vec::new();
    for signer in keys.cosigners() {
        let memory = Memory::open_for(seams.disk.as_ref(), data_dir, &signer.public_key(), published)?;
        cosigners.push((Arc::clone(signer), memory));
    }
    let cosigning = Cosigning::new(cosigners, keys.logs().cloned().collect(), published, confirmed);
    if !cosigning.cosigns_under(trust.policy()) {
        tracing::info!(
            "the trust policy does not name this node's cosigner: it judges and serves, and does not cosign"
        );
    }
    Ok(cosigning)
}

async fn open_outbox(
    seams: &CoreSeams,
    data_dir: &Path,
    tuning: &Tuning,
    state: &Arc<Lock<State>>,
) -> Result<(Outbox, Writer), CoreError> {
    let seams = seams.clone();
    let folder = data_dir.join("outbox");
    let state = Arc::clone(state);
    let path: PathBuf = folder.clone();
    let bytes_max = tuning.outbox_bytes_max;
    let patience = tuning.promise_deadline;
    let blocking = Arc::clone(&seams.blocking);
    let opened = blocking.run(move || {
        let applied = |id: &_| state.read().leaf_of(id).is_some();
        Outbox::open(seams.disk, seams.blocking, seams.entropy, &folder, bytes_max, patience, applied)
    });
    opened.await.map_err(|error| match error {
        OpenError::Io(source) => CoreError::Io { action: "open the outbox in", path, source },
        OpenError::Damaged(damage) => {
            let what = format!("{damage}: `tamga-node repair --config FILE` keeps what can be read of them");
            CoreError::Damaged { path, what }
        }
    })
}
