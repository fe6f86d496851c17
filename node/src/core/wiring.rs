//! Creates each part with handles to the parts that it needs. Nothing here uses the disk or draws random numbers.

use std::sync::Arc;
use std::sync::atomic::AtomicI64;

use bytes::Bytes;
use tamga_ledger::state::State;
use tamga_ledger::submission::Submission;
use tokio::sync::{Semaphore, mpsc};

use crate::apply::catchup::{CatchUp, Transfers};
use crate::apply::compaction::{Compaction, Compactor};
use crate::apply::damage_watch::DamageWatch;
use crate::apply::judge::Apply;
use crate::apply::state_cache::{Saver, StateSaver};
use crate::documents::Documents;
use crate::evidence::{Batches, EvidenceCollector, EvidenceFiles, Suspects};
use crate::intake::admission::Intake;
use crate::intake::drafts::Drafts;
use crate::intake::forward::Forwarder;
use crate::intake::holders::HolderLimits;
use crate::intake::numbers::Numbers;
use crate::intake::own_records::{OwnNumbers, OwnRecords};
use crate::intake::refusals::RefusalCounts;
use crate::leader::forwarded::ForwardedRecords;
use crate::leader::proofs::ForwardedProofs;
use crate::leader::queue::Queue;
use crate::leader::relay::Relay;
use crate::leader::sequencer::Sequencer;
use crate::leader::watch::{LeaderWatch, Starvation};
use crate::publish::{CheckpointSigner, Checkpoints, CosignerState, PeerContact, PendingCheckpoint, Publisher};
use crate::roster::announce::Announcer;
use crate::roster::epoch::Epoch;
use crate::roster::incarnation::{Incarnation, Incarnations};
use crate::roster::members::Members;
use crate::roster::reconcile::Reconciler;
use crate::roster::shared_log_key::SharedLogSecrets;
use crate::shared::clock::{Clocks, TimeKeeper};
use crate::shared::context::Context;
use crate::shared::disk_space::{DiskSpaceMonitor, SpaceGauge};
use crate::shared::ledger::Ledger;
use crate::shared::lock::Lock;
use crate::shared::outbox::Outbox;
use crate::shared::pool::SignaturePool;
use crate::shared::proofs::ProofVerifier;
use crate::shared::verify::{PreparedBatches, VerifiedCache, Verifier};
use crate::shared::waiters::Waiters;

/// Holds a node's shared components. Each method builds another component that depends on them.
pub(super) struct PartBuilder {
    pub(super) context: Arc<Context>,
    pub(super) ledger: Arc<Ledger>,
    pub(super) members: Arc<Members>,
    pub(super) disk_space: Arc<DiskSpaceMonitor>,
    pub(super) time: Arc<TimeKeeper>,
    pub(super) evidence: Arc<EvidenceCollector>,
    verifier: Arc<Verifier>,
    outbox: Arc<Outbox>,
    waiters: Arc<Waiters>,
    queue: Arc<Queue>,
    compaction: Arc<Compaction>,
    shared_log: Arc<SharedLogSecrets>,
    /// Write access to the judging state. It is only given to the components that apply batches, perform catch-up or
    /// save the state.
    state: Arc<Lock<State>>,
}

impl PartBuilder {
    pub(super) fn new(
        members: Arc<Members>,
        state: Arc<Lock<State>>,
        outbox: Outbox,
        compaction: Compaction,
        genesis: &Submission,
    ) -> Self {
        let context = Arc::clone(&members.context);
        let ledger = Arc::clone(&members.ledger);
        let verifier = Arc::new(Verifier {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            verified_cache: VerifiedCache::default(),
            prepared: PreparedBatches::default(),
            pool: SignaturePool::default(),
            proofs: ProofVerifier::new(Arc::clone(&context.deps.blocking)),
        });
        let disk_space = Arc::new(DiskSpaceMonitor {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            verifier: Arc::clone(&verifier),
            gauge: SpaceGauge::default(),
        });
        let time = Arc::new(TimeKeeper {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            peers: Arc::<Members>::clone(&members),
            clocks: Clocks::default(),
            skew_ms: AtomicI64::new(0),
        });
        let disk = Arc::clone(&context.deps.disk);
        let evidence = Arc::new(EvidenceCollector {
            context: Arc::clone(&context),
            ledger: Arc::clone(&ledger),
            members: Arc::clone(&members),
            files: EvidenceFiles::new(disk, context.data_dir.join("evidence"), *context.trust.election_id(), genesis),
            suspects: Suspects::default(),
            batches: Batches::default(),
        });
        Self {
            outbox: Arc::new(outbox),
            waiters: Arc::default(),
            queue: Arc::new(Queue::new(context.tuning.pending_bytes_max)),
            compaction: Arc::new(compaction),
            shared_log: Arc::new(SharedLogSecrets::new(Arc::clone(&members))),
            context,
            ledger,
            members,
            disk_space,
            time,
            evidence,
            verifier,
            state,
        }
    }

    pub(super) fn intake(&self, refusals: RefusalCounts) -> Arc<Intake> {
        Arc::new(Intake {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            verifier: Arc::clone(&self.verifier),
            disk_space: Arc::clone(&self.disk_space),
            time: Arc::clone(&self.time),
            waiters: Arc::clone(&self.waiters),
            outbox: Arc::clone(&self.outbox),
            queue: Arc::clone(&self.queue),
            evidence: Arc::clone(&self.evidence),
            refusals,
            proofs: Arc::default(),
            holder_limits: HolderLimits::default(),
            documents: Arc::new(Documents::new(&self.members)),
            admissions: Arc::new(Semaphore::new(self.context.tuning.admissions_max)),
        })
    }

    pub(super) fn drafts(&self, admissions: &Arc<Semaphore>) -> Arc<Drafts> {
        Arc::new(Drafts {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            time: Arc::clone(&self.time),
            admissions: Arc::clone(admissions),
            numbers: Numbers::default(),
        })
    }

    pub(super) fn own_records(&self, intake: &Arc<Intake>) -> Arc<OwnRecords> {
        Arc::new(OwnRecords {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            intake: Arc::clone(intake),
            shared_log: Arc::clone(&self.shared_log),
            own_numbers: OwnNumbers::default(),
        })
    }

    pub(super) fn forwarding(&self, relay: &Arc<Relay>) -> Arc<Forwarder> {
        Arc::new(Forwarder {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            outbox: Arc::clone(&self.outbox),
            queue: Arc::clone(&self.queue),
            relay: Arc::clone(relay),
        })
    }

    pub(super) fn forwarded(&self) -> Arc<ForwardedRecords> {
        let relay = Arc::new(Relay {
            context: Arc::clone(&self.context),
            members: Arc::clone(&self.members),
            verifier: Arc::clone(&self.verifier),
            queue: Arc::clone(&self.queue),
        });
        Arc::new(ForwardedRecords {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            verifier: Arc::clone(&self.verifier),
            queue: Arc::clone(&self.queue),
            relay,
            proofs: ForwardedProofs::default(),
        })
    }

    pub(super) fn sequencer(&self, epoch: &Arc<Epoch>, genesis: &Submission) -> Arc<Sequencer> {
        Arc::new(Sequencer {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            time: Arc::clone(&self.time),
            queue: Arc::clone(&self.queue),
            members: Arc::clone(&self.members),
            outbox: Arc::clone(&self.outbox),
            verifier: Arc::clone(&self.verifier),
            epoch: Arc::clone(epoch),
            genesis: Bytes::from(genesis.to_bytes()),
        })
    }

    pub(super) fn leader_watch(&self) -> Arc<LeaderWatch> {
        Arc::new(LeaderWatch {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            disk_space: Arc::clone(&self.disk_space),
            time: Arc::clone(&self.time),
            outbox: Arc::clone(&self.outbox),
            starvation: Starvation::default(),
        })
    }

    pub(super) fn apply(
        &self,
        contact: Arc<PeerContact>,
        leader_watch: &Arc<LeaderWatch>,
        catchup: &Arc<CatchUp>,
        pending_checkpoints: mpsc::UnboundedSender<PendingCheckpoint>,
    ) -> Arc<Apply> {
        Arc::new(Apply {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            verifier: Arc::clone(&self.verifier),
            time: Arc::clone(&self.time),
            evidence: Arc::clone(&self.evidence),
            compaction: Arc::clone(&self.compaction),
            waiters: Arc::clone(&self.waiters),
            outbox: Arc::clone(&self.outbox),
            state: Arc::clone(&self.state),
            leader_watch: Arc::clone(leader_watch),
            catchup: Arc::clone(catchup),
            contact,
            pending_checkpoints,
        })
    }

    pub(super) fn catchup(&self, publisher: &Arc<Publisher>) -> Arc<CatchUp> {
        Arc::new(CatchUp {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            evidence: Arc::clone(&self.evidence),
            compaction: Arc::clone(&self.compaction),
            waiters: Arc::clone(&self.waiters),
            outbox: Arc::clone(&self.outbox),
            state: Arc::clone(&self.state),
            publisher: Arc::clone(publisher),
            transfers: Transfers::default(),
        })
    }

    pub(super) fn state_saver(&self, saver: Saver) -> Arc<StateSaver> {
        Arc::new(StateSaver {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            state: Arc::clone(&self.state),
            saver: tokio::sync::Mutex::new(saver),
        })
    }

    pub(super) fn compactor(&self) -> Arc<Compactor> {
        Arc::new(Compactor {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            compaction: Arc::clone(&self.compaction),
        })
    }

    pub(super) fn damage_watch(&self) -> Arc<DamageWatch> {
        Arc::new(DamageWatch {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
        })
    }

    pub(super) fn checkpoints(&self, contact: &Arc<PeerContact>, cosigning: CosignerState) -> Arc<Checkpoints> {
        let cosigning = Arc::new(cosigning);
        let signer = Arc::new(CheckpointSigner {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            time: Arc::clone(&self.time),
            evidence: Arc::clone(&self.evidence),
            outbox: Arc::clone(&self.outbox),
            cosigning: Arc::clone(&cosigning),
        });
        let publisher = Arc::new(Publisher {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            time: Arc::clone(&self.time),
            cosigning: Arc::clone(&cosigning),
            signer: Arc::clone(&signer),
            shared_log: Arc::clone(&self.shared_log),
        });
        Arc::new(Checkpoints {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            evidence: Arc::clone(&self.evidence),
            contact: Arc::clone(contact),
            cosigning,
            signer,
            publisher,
        })
    }

    pub(super) fn incarnation(&self, known: Incarnations) -> Arc<Incarnation> {
        Arc::new(Incarnation {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            known,
        })
    }

    pub(super) fn announcer(&self, incarnation: &Arc<Incarnation>) -> Arc<Announcer> {
        Arc::new(Announcer {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            disk_space: Arc::clone(&self.disk_space),
            incarnation: Arc::clone(incarnation),
        })
    }

    pub(super) fn reconciler(&self, epoch: Arc<Epoch>) -> Arc<Reconciler> {
        Arc::new(Reconciler {
            context: Arc::clone(&self.context),
            ledger: Arc::clone(&self.ledger),
            members: Arc::clone(&self.members),
            disk_space: Arc::clone(&self.disk_space),
            epoch,
        })
    }
}
