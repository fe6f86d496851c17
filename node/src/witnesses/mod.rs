//! Outside witnesses: independent parties that cosign published checkpoints, under a separate policy.
//!
//! ```text
//! published ─► due? (interval, a seal, an official hour, all units closed) ─► consistency proof ─► POST add-checkpoint
//!                                                                                   │ 200, verified
//!                         note archived again ◄── merged into the note ◄────────────┘ 409: retry from its size
//! ```
//!
//! | file | contents |
//! |---|---|
//! | `protocol` | requests and responses (C2SP tlog-witness), without I/O |
//! | `ahead` | notices a witness that stays ahead of the ledger |
//! | `http` | a single bounded POST |
//!
//! Architecture invariants:
//! - Publication never waits for a witness. Witnesses are only asked afterwards, and nothing depends on the outcome.
//! - A witness's signature is only kept if it verifies with the configured key over exactly the published text.
//! - No witness state is stored on disk. A witness that knows a different size reports it with a 409.

mod ahead;
mod http;
mod protocol;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::RwLock;
use serde::Serialize;
use tamga_ledger::kinds::Kind;
use tamga_ledger::note::{SignedNote, VerifierKey};
use tamga_ledger::policy::Policy;
use tamga_ledger::state::UnitStatus;
use tamga_ledger::tree::{LeafIndex, Sha256Tree, TreeSize};
use tamga_platform::blocking::BlockingExt as _;
use tamga_platform::disk::Disk;
use tamga_store::Store;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

use self::ahead::AheadWatch;
use self::http::{Caller, parse_endpoint};
use self::protocol::{Refusal, WitnessReply, with_reason};
use crate::config;
use crate::core::{Core, PublishedState};
use crate::server::Stop;
use crate::view::View;

/// The maximum size of the policy file.
const POLICY_BYTES_MAX: u64 = 64 * 1024;
/// The maximum size of the file of trusted CA certificates, in bytes.
const AUTHORITIES_BYTES_MAX: u64 = 4 << 20;
/// The maximum number of witnesses. Their signatures must leave space in the signed checkpoint for those of the
/// organisations.
const WITNESSES_MAX: usize = 16;
/// The first retry delay after a failure. It doubles each time, up to the configured interval.
const RETRY: Duration = Duration::from_secs(15);
/// How long to wait for all log keys to sign a checkpoint before sending it to a witness anyway.
const LOG_SIGNED_WITHIN: Duration = Duration::from_secs(2);
/// The maximum number of requests in one attempt to get a cosignature from a witness that keeps answering HTTP 409
/// (Conflict). A second 409 means that another node is submitting a checkpoint of this ledger at the same time.
const FOLLOWED_MAX: usize = 3;

/// An error in the configuration of witnesses.
#[derive(Debug, thiserror::Error)]
#[error("witnesses: {path}: {what}")]
pub struct WitnessesError {
    /// The file that has the error.
    path: PathBuf,
    /// A description of the error.
    what: String,
}

/// The status of one witness.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct WitnessStanding {
    /// The witness's name in the policy.
    pub name: String,
    /// The size of the checkpoint that the witness last cosigned for this node, or 0 for none.
    pub cosigned_size: u64,
    /// When the witness last cosigned, in ms since the Unix epoch.
    pub cosigned_ms: u64,
    /// The outcome of the latest request: `cosigned`, `ahead`, `refused` or `unreachable`.
    pub answer: Option<&'static str>,
    /// Why the witness did not cosign when it was last asked, or `None` if it did.
    pub hindrance: Option<String>,
    /// Whether the witness has reported a conflicting history of this log.
    pub contradiction: bool,
    /// Whether the witness keeps claiming a size that this ledger has not reached.
    pub stays_ahead: bool,
}

/// The status of all witnesses.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct WitnessesStanding {
    /// The log key that witness operators need, as a C2SP verifier key. Until the ledger states a shared one, this
    /// lists each node's own.
    pub log_keys: Vec<String>,
    /// The size of the largest checkpoint whose cosignatures satisfy the witnesses' policy, or 0 for none.
    pub satisfied_size: u64,
    /// The status of each witness.
    pub witnesses: Vec<WitnessStanding>,
}

struct Witness {
    name: String,
    key: VerifierKey,
    url: ::http::Uri,
}

/// The configured witnesses, loaded and validated. All clones share the same status.
#[derive(Clone)]
pub struct Witnesses {
    inner: Arc<WitnessSet>,
}

struct WitnessSet {
    policy: Policy,
    list: Vec<Witness>,
    caller: Caller,
    interval: Duration,
    standing: RwLock<WitnessesStanding>,
}

impl std::fmt::Debug for Witnesses {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Witnesses").field("standing", &self.standing()).finish_non_exhaustive()
    }
}

/// The election events, such as stage seals, that make the node request cosignatures from witnesses ahead of the
/// regular interval.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
struct Milestones {
    seals: u64,
    hours: usize,
    all_closed: bool,
}

impl Milestones {
    fn from_view(view: &View) -> Self {
        let closed = |status: UnitStatus| status == UnitStatus::Closed;
        Self {
            seals: view.counts.by_kind.get(&Kind::Seal).map_or(0, |[accepted, flagged, _]| accepted + flagged),
            hours: view.turnout.hours.iter().filter(|hour| hour.at_ms <= view.time_ms).count(),
            all_closed: !view.units.is_empty() && view.units.iter().all(|unit| closed(unit.status)),
        }
    }
}

impl Witnesses {
    /// Reads and validates the witnesses' policy, which is a C2SP tlog-policy with a URL for each witness.
    ///
    /// # Errors
    /// Returns a [`WitnessesError`] with the path if the policy or the certificate file is unreadable or invalid.
    pub fn open(disk: &dyn Disk, config: &config::Witnesses) -> Result<Self, WitnessesError> {
        let fault = |path: &PathBuf, what: String| WitnessesError { path: path.clone(), what };
        let in_policy = |what: String| fault(&config.policy, what);
        let text = disk.read(&config.policy, POLICY_BYTES_MAX).map_err(|error| in_policy(error.to_string()))?;
        let text = tamga_keys::decode_text(&text).ok_or_else(|| in_policy("it is not text".to_owned()))?;
        let policy: Policy =
            text.parse().map_err(|error: tamga_ledger::policy::PolicyError| in_policy(error.to_string()))?;
        for key in policy.unread_keys() {
            tracing::warn!(key, "skipping a witness: ML-DSA-44 signatures are not supported");
        }
        if policy.witnesses().is_empty() || policy.witnesses().len() > WITNESSES_MAX {
            return Err(in_policy(format!("1 to {WITNESSES_MAX} witnesses are needed")));
        }
        let list = policy.witnesses().iter().map(|one| {
            let url = one.url.as_ref().ok_or_else(|| in_policy(format!("witness {} has no URL", one.name)))?;
            let url = parse_endpoint(url).map_err(in_policy)?;
            Ok(Witness { name: one.name.to_string(), key: one.key.clone(), url })
        });
        let list = list.collect::<Result<Vec<_>, WitnessesError>>()?;
        let read_authorities = |path: &PathBuf| {
            let bytes = disk.read(path, AUTHORITIES_BYTES_MAX).map_err(|error| fault(path, error.to_string()))?;
            Ok(tamga_keys::decode_text(&bytes).map_or(bytes, |text| text.as_bytes().to_vec()))
        };
        let authorities = config.ca_file.as_ref().map(read_authorities).transpose()?;
        let timeout = Duration::from_millis(config.timeout_ms);
        let caller = Caller::new(authorities.as_deref(), timeout).map_err(in_policy)?;
        let witnesses = list.iter().map(|one| WitnessStanding { name: one.name.clone(), ..WitnessStanding::default() });
        let standing = WitnessesStanding { witnesses: witnesses.collect(), ..WitnessesStanding::default() };
        let interval = Duration::from_secs(config.interval_s);
        Ok(Self { inner: Arc::new(WitnessSet { policy, list, caller, interval, standing: RwLock::new(standing) }) })
    }

    /// Returns the status of the witnesses.
    #[must_use]
    pub fn standing(&self) -> WitnessesStanding {
        self.inner.standing.read().clone()
    }

    /// Checks that the witness `name` can be reached, by sending it an empty request, which it must call malformed.
    ///
    /// # Errors
    /// Returns the reason if there is no answer, or another one.
    pub async fn probe(&self, name: &str) -> Result<(), String> {
        let witness = self.inner.list.iter().find(|one| one.name == name).ok_or(name)?;
        match self.inner.caller.post(&witness.url, String::new()).await? {
            (400, ..) => Ok(()),
            (status, _, body) => Err(with_reason(&Refusal::Status(status), &body)),
        }
    }

    /// Keeps requesting cosignatures until `stop` is signalled. Each witness is contacted independently of the others.
    pub async fn ask(self, core: Arc<Core>, stop: Stop) {
        let origin = core.trust().origin().clone();
        tracing::info!(witnesses = self.inner.list.len(), %origin, "requesting cosignatures from outside witnesses");
        let each = (0..self.inner.list.len()).map(|place| self.ask_one(&core, place));
        tokio::select! {
            _ = futures::future::join_all(each) => {}
            () = self.show_log_keys(&core) => {}
            () = stop.stopped() => {}
        }
    }

    /// Keeps the node's status updated with the current log keys, so that witness operators can look them up after a
    /// key change.
    async fn show_log_keys(&self, core: &Core) {
        let mut published = core.published();
        loop {
            let size = published.borrow_and_update().as_ref().map(|latest| latest.checkpoint.size);
            // Before anything is published, show the keys that the first checkpoint will have.
            let keys =
                core.log_keys(size.unwrap_or(LeafIndex::ZERO.size_after())).iter().map(ToString::to_string).collect();
            self.inner.change(|standing| standing.log_keys = keys);
            if published.changed().await.is_err() {
                return;
            }
        }
    }

    async fn ask_one(&self, core: &Arc<Core>, place: usize) {
        let mut published = core.published();
        let mut known = TreeSize::ZERO;
        let mut asked = None::<(Milestones, u64)>;
        let mut ahead = AheadWatch::default();
        let mut pause = RETRY;
        let mut due = Instant::now();
        loop {
            let latest = published.borrow_and_update().clone();
            if let Some(latest) = latest {
                let milestones = Milestones::from_view(&latest.view);
                let size = latest.checkpoint.size;
                let news = asked.as_ref().is_none_or(|(_, asked)| *asked != size.get());
                let milestone = asked.as_ref().is_none_or(|(before, _)| *before != milestones);
                if news && (milestone || Instant::now() >= due) {
                    let latest = signed_by_all(core, &mut published).await.unwrap_or(latest);
                    let size = latest.checkpoint.size;
                    let cosigned = self.inner.cosigned_by(core, place, &latest, &mut known, &mut ahead).await;
                    let wait = if cosigned { self.inner.interval } else { pause.min(self.inner.interval) };
                    pause = if cosigned { RETRY } else { longer(pause, self.inner.interval) };
                    due = Instant::now() + wait;
                    // After a failure, the same checkpoint may be submitted again.
                    asked = Some((milestones, if cosigned { size.get() } else { 0 }));
                }
            }
            tokio::select! {
                changed = published.changed() => if changed.is_err() { return },
                () = sleep_until(due), if Instant::now() < due => {}
            }
        }
    }
}

impl WitnessSet {
    fn change(&self, change: impl FnOnce(&mut WitnessesStanding)) {
        change(&mut self.standing.write());
    }

    /// Submits one checkpoint to one witness, records the outcome, and returns whether it cosigned.
    async fn cosigned_by(
        &self,
        core: &Arc<Core>,
        place: usize,
        latest: &PublishedState,
        known: &mut TreeSize,
        ahead: &mut AheadWatch,
    ) -> bool {
        let Some(witness) = self.list.get(place) else { return false };
        let size = latest.checkpoint.size;
        let mut response = Bytes::new();
        let answer = self.exchange(core, witness, latest, known, &mut response).await;
        match &answer {
            Ok(WitnessReply::Cosigned(_)) => self.watch_ahead(core, place, size, ahead),
            Ok(WitnessReply::Knows(other)) => self.watch_ahead(core, place, *other, ahead),
            Ok(WitnessReply::Refused(_)) | Err(_) => {}
        }
        let (outcome, contradiction, hindrance) = match answer {
            Ok(WitnessReply::Cosigned(lines)) => {
                *known = size;
                let note = core.add_outside_cosignatures(size, lines).await;
                self.keep_success(core, place, size, note.as_ref());
                ("cosigned", false, None)
            }
            Ok(WitnessReply::Knows(other)) if other > size => {
                // Another node has already submitted a newer checkpoint. That is harmless, unless the witness
                // stays ahead.
                (
                    "ahead",
                    false,
                    Some(format!("it knows size {other} already, a newer one than this node has published")),
                )
            }
            Ok(WitnessReply::Knows(other)) => {
                ("refused", false, Some(format!("it keeps answering that it knows size {other}")))
            }
            Ok(WitnessReply::Refused(refusal)) => {
                ("refused", refusal.is_contradiction(), Some(with_reason(&refusal, &response)))
            }
            Err(what) => ("unreachable", false, Some(what)),
        };
        metrics::counter!("tamga_witness_answers_total", "witness" => witness.name.clone(), "answer" => outcome)
            .increment(1);
        if contradiction {
            tracing::error!(witness = witness.name, %size, hindrance, "A WITNESS HAS SEEN ANOTHER HISTORY OF THIS LOG");
        } else if let Some(hindrance) = &hindrance {
            tracing::warn!(witness = witness.name, %size, hindrance, "an outside witness did not cosign");
        }
        let cosigned = hindrance.is_none();
        self.change(|standing| {
            if let Some(one) = standing.witnesses.get_mut(place) {
                one.answer = Some(outcome);
                one.hindrance = hindrance;
                one.contradiction |= contradiction;
            }
        });
        cosigned
    }

    /// Records that a witness knows the size `known`, and raises the alarm if it stays ahead of the ledger.
    fn watch_ahead(&self, core: &Core, place: usize, known: TreeSize, ahead: &mut AheadWatch) {
        let Some(witness) = self.list.get(place) else { return };
        let applied = core.is_ready().then(|| core.store().size());
        let stays_ahead = ahead.observe(known, applied, Instant::now());
        if stays_ahead {
            tracing::error!(witness = witness.name, %known, "A WITNESS STAYS AHEAD OF THIS LOG");
        }
        metrics::gauge!("tamga_witness_ahead", "witness" => witness.name.clone()).set(f64::from(u8::from(stays_ahead)));
        self.change(|standing| {
            if let Some(one) = standing.witnesses.get_mut(place) {
                one.stays_ahead = stays_ahead;
            }
        });
    }

    fn keep_success(&self, core: &Core, place: usize, size: TreeSize, note: Option<&SignedNote>) {
        let verified = |one: &&Witness| {
            let lines = note.iter().flat_map(|note| note.signatures().iter().map(move |line| (note, line)));
            lines.into_iter().any(|(note, line)| line.claims(&one.key) && one.key.verify(note.text(), line).is_ok())
        };
        let satisfied = self.policy.evaluate(self.list.iter().filter(verified).map(|one| &one.key)).satisfied;
        let now_ms = core.now_ms();
        self.change(|standing| {
            if let Some(one) = standing.witnesses.get_mut(place) {
                (one.cosigned_size, one.cosigned_ms) = (size.get(), now_ms);
            }
            if satisfied {
                standing.satisfied_size = standing.satisfied_size.max(size.get());
            }
        });
        metrics::gauge!("tamga_witnessed_size").set(self.standing_satisfied() as f64);
    }

    fn standing_satisfied(&self) -> u64 {
        self.standing.read().satisfied_size
    }

    /// Submits the checkpoint, retrying after HTTP 409 with a consistency proof from the tree size that the witness
    /// knows. Leaves the body of the last response in `response`.
    async fn exchange(
        &self,
        core: &Arc<Core>,
        witness: &Witness,
        latest: &PublishedState,
        known: &mut TreeSize,
        response: &mut Bytes,
    ) -> Result<WitnessReply, String> {
        let size = latest.checkpoint.size;
        let note = SignedNote::from_bytes(latest.note.as_bytes()).map_err(|error| error.to_string())?;
        let mut answer = WitnessReply::Knows(*known);
        for _ in 0..FOLLOWED_MAX {
            let WitnessReply::Knows(old) = answer else { return Ok(answer) };
            if old > size {
                return Ok(answer);
            }
            *known = old;
            let store = Arc::clone(core.store());
            let proof = core.blocking().run(move || consistency(&store, old, size)).await?;
            let body = protocol::request(old, &proof, &latest.note).ok_or("no such proof can be sent")?;
            let (status, content_type, body) = self.caller.post(&witness.url, body).await?;
            let keys = std::slice::from_ref(&witness.key);
            answer = protocol::read(status, &content_type, &body, &note, (old, size), keys);
            *response = body;
        }
        Ok(answer)
    }
}

/// Doubles the retry delay `pause`, up to a maximum of `interval`.
fn longer(pause: Duration, interval: Duration) -> Duration {
    pause.saturating_mul(2).min(interval)
}

/// Returns the latest checkpoint, after waiting briefly for the signatures of the log keys that witnesses are given.
/// Without a shared key, a witness may know only one node's. On timeout, the checkpoint is returned anyway.
async fn signed_by_all(
    core: &Core,
    published: &mut watch::Receiver<Option<Arc<PublishedState>>>,
) -> Option<Arc<PublishedState>> {
    let whole = |latest: &PublishedState| {
        let note = SignedNote::from_bytes(latest.note.as_bytes());
        let signed = |key: &VerifierKey| note.iter().flat_map(SignedNote::signatures).any(|line| line.claims(key));
        core.log_keys(latest.checkpoint.size).iter().all(signed)
    };
    let waiting = published.wait_for(|latest| latest.as_deref().is_some_and(whole));
    // The result holds the channel's lock, so it must be dropped before the borrow below.
    let _ready = timeout(LOG_SIGNED_WITHIN, waiting).await.is_ok();
    published.borrow_and_update().clone()
}

fn consistency(store: &Store, old: TreeSize, new: TreeSize) -> Result<Vec<[u8; 32]>, String> {
    if old.is_empty() || old == new {
        return Ok(Vec::new());
    }
    let proof = store.consistency_proof::<Sha256Tree>(old, new).map_err(|error| error.to_string())?;
    Ok(proof.path().iter().map(|hash| *hash.as_bytes()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_witness_that_is_away_for_weeks_is_asked_once_in_each_interval() {
        let mut pause = RETRY;
        let interval = Duration::from_secs(60);
        for _ in 0..50_000 {
            pause = longer(pause, interval);
        }
        assert_eq!(pause, interval);
    }
}
