//! [`Terminal`]: files one unit's identifications, ballot batches and protocol, without any wire code.
//!
//! | in the terminal's folder | contents | if it is lost |
//! |---|---|---|
//! | `records`, `promises/` | the records without a receipt, and the device's counters ([`Device`]) | the device needs a new key |
//! | `unit.seed` | the secret behind the unit's commitments, written before the first of them | they cannot be opened |
//! | `scanner.part` | the batches' secret sums, written before each batch is signed | no further batch can be filed |

mod counts;
mod error;

pub use counts::HandCount;
pub use error::TerminalError;

use crate::answer::{SubmitOutcome, sanitise_text};
use crate::blocking::find_endpoint;
use crate::publication::PUBLISHED_WITHIN;
use crate::{DeliveredRecord, DeliveryStage, Device, DeviceClient, DeviceOptions, NodeEndpoint, TcpDial};
use serde::Deserialize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{Draft, IdentificationFacts, Mode, RecordBuilder};
use tamga_author::drafting::{DraftError, PreviewRequest, discloses_counts, preview_draft};
use tamga_keys::{Key, KeyFile, Passphrases, Purpose};
use tamga_labels::places::unit_code;
use tamga_labels::stations::StationIndex;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{ElectionId, KeyId, Nonce, PublicKey, Signature, Tag};
use tamga_ledger::kinds::{Attestation, Body, IdentificationMethod};
use tamga_ledger::promise::Judgement;
use tamga_ledger::receipt::Receipt;
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::submission::Submission;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_verify::source::{DraftAnswer, HttpSource};
use tamga_verify::verify::{ProofBundle, VerifiedSource, VerifyError, definition};
use tamga_words::Language;
use tokio::runtime::{Builder, Runtime};

/// A voter whom the registry has attested for this device. It has no `Debug`, because it holds the voter's tag.
#[derive(Deserialize)]
pub struct Voter {
    tag: Tag,
    home_station: u32,
    registry: KeyId,
    at_ms: u64,
    nonce: Nonce,
    signature: Signature,
}

impl Voter {
    /// Parses the registry's answer to `POST /v1/attestations`. Returns `None` if the person is on no roll.
    ///
    /// # Errors
    /// [`TerminalError::RegistryAnswer`] for anything else, such as a gateway's error.
    pub fn from_registry_answer(json: &[u8]) -> Result<Option<Self>, TerminalError> {
        #[derive(Deserialize)]
        struct Answer {
            // Without this attribute, a missing field would mean "on no roll".
            #[serde(deserialize_with = "Option::deserialize")]
            voter: Option<Voter>,
            error: Option<serde::de::IgnoredAny>,
        }
        match serde_json::from_slice(json) {
            Ok(Answer { voter, error }) if voter.is_some() || error.is_none() => Ok(voter),
            _ => Err(TerminalError::RegistryAnswer),
        }
    }
}

/// Reads a `record.key`. If it has a passphrase, that comes from `TAMGA_PASSPHRASE` or the terminal.
///
/// # Errors
/// [`TerminalError::Key`] if the file cannot be read or unlocked.
pub fn read_key(path: impl AsRef<Path>) -> Result<Key, TerminalError> {
    Ok(KeyFile::read_path(&OsDisk, path.as_ref(), Purpose::Record)?.unlock(&Passphrases::choose(None, None))?)
}

/// Reads the stations' codes from the first of `nodes` that answers. Records name a station by the number that
/// [`StationIndex::find`] returns for its code.
///
/// # Errors
/// Fails if no node serves `election` with its whole definition.
pub fn read_stations(nodes: &[&str], election: &ElectionId) -> Result<StationIndex<'static>, TerminalError> {
    let sources = nodes.iter().map(|address| HttpSource::new(address)).collect::<Result<Vec<_>, _>>();
    let sources = sources.map_err(VerifyError::from)?;
    let definition = definition(&open_ledger(&sources, election)?)?.ok_or(DraftError::DefinitionMissing)?;
    Ok(StationIndex::from_labels(definition.station_labels().to_vec()))
}

/// One unit's connection to the ledger. Each record is on disk before it is sent, and goes to any node that answers.
///
/// A method that files a record returns its entry and verdict, which may be a rejection. After
/// [`TerminalError::Delivery`], do not file the record again: it is queued, and
/// [`collect_receipts`](Self::collect_receipts) gives its verdict.
///
/// All methods block. The terminal has its own runtime, so do not use or drop it in async code.
pub struct Terminal {
    election: ElectionId,
    unit: UnitId,
    definition: Definition,
    folder: PathBuf,
    sources: Vec<HttpSource>,
    builder: RecordBuilder,
    device: Device,
    runtime: Runtime,
}

impl Terminal {
    /// Opens or creates the unit's `folder`, which holds secrets, and connects to those `nodes` that answer now. An
    /// address has the form `https://node1.example:8443`.
    ///
    /// # Errors
    /// Fails if no node serves `election`, the election has no such unit, or the folder cannot be used.
    pub fn open(
        nodes: &[&str],
        election: ElectionId,
        unit: UnitId,
        folder: impl AsRef<Path>,
    ) -> Result<Self, TerminalError> {
        let sources = nodes.iter().map(|address| HttpSource::new(address)).collect::<Result<Vec<_>, _>>();
        let sources = sources.map_err(VerifyError::from)?;
        let opened = open_ledger(&sources, &election)?;
        let definition = definition(&opened)?.ok_or(DraftError::DefinitionMissing)?;
        if !definition.station(unit.station).is_some_and(|station| station.units.contains(&unit.unit)) {
            return Err(TerminalError::UnknownUnit(unit_code(&definition, unit)));
        }
        let endpoints: Vec<NodeEndpoint> = sources.iter().filter_map(|one| find_endpoint(one).ok()?).collect();
        let trust = Arc::new(opened.trust.clone());
        drop(opened);
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let client = runtime.block_on(async {
            DeviceClient::new(trust, &endpoints, DeviceOptions::default(), Arc::new(TcpDial), Arc::new(OsEntropy))
        })?;
        let folder = folder.as_ref().to_owned();
        let (device, _) = Device::open(Arc::new(OsDisk), &folder, client)?;
        let builder = RecordBuilder::new(election, Arc::new(OsEntropy));
        Ok(Self { election, unit, definition, folder, sources, builder, device, runtime })
    }

    /// Asks the ledger to admit a voter. Hand over a ballot only if the verdict is accepted.
    ///
    /// # Errors
    /// Fails if the `device` key is not in a file, or no node gives a verdict.
    pub fn identify(
        &mut self,
        voter: &Voter,
        method: IdentificationMethod,
        device: &Key,
    ) -> Result<Judgement, TerminalError> {
        let Key::Memory(key) = device else { return Err(TerminalError::KeyInHardware) };
        let author = device.signer().public_key().id();
        let used = self.device.used_numbers(&author)?;
        self.builder.resume(author, used.sequence);
        let Voter { tag, home_station, registry, at_ms, nonce, signature } = *voter;
        let facts = IdentificationFacts {
            unit: self.unit,
            tag,
            home_station,
            method: method.code(),
            mode: if home_station == self.unit.station { Mode::Local } else { Mode::Remote },
            device_counter: used.identifications + 1,
            attestation: Some(Attestation { registry, at_ms, nonce, signature }),
        };
        self.submit(&self.builder.identification(key, &facts)?)
    }

    /// Files any other record about the unit, such as an [`open_phase`](crate::open_phase). The first signer is its
    /// author.
    ///
    /// # Errors
    /// Signs nothing if the record shows counts during the embargo, or if a node says that it would be rejected.
    pub fn file(&mut self, body: &impl Body, signers: &[Key]) -> Result<Judgement, TerminalError> {
        let opened = self.prepare()?;
        let draft = self.builder.draft(Scope::Unit(self.unit), &public_keys(signers), body)?;
        if discloses_counts(&opened, draft.record())? {
            self.check_embargo(&opened)?;
        }
        let preview = request_preview(&opened, &draft, 1, signers)?;
        check_acceptable(&preview)?;
        self.submit(&sign(draft, preview.sequence, signers)?)
    }

    /// Delivers every queued record, and waits until it is published. Each receipt is passed to `keep` before its
    /// record leaves the queue, and verifies offline.
    ///
    /// # Errors
    /// [`TerminalError::Delivery`] if the nodes do not answer. The remaining records wait for the next call.
    pub fn collect_receipts(&mut self, mut keep: impl FnMut(ProofBundle)) -> Result<(), TerminalError> {
        let VerifiedSource { genesis, history, .. } = open_ledger(&self.sources, &self.election)?;
        let bundle = |DeliveredRecord { receipt: verified, .. }: &DeliveredRecord| {
            // The client has a history of its own only if it had to fetch a newer one.
            let history = if verified.history.is_empty() { &history } else { &verified.history }.clone();
            // These bytes have been verified, so they decode.
            if let Ok(receipt) = Receipt::from_bytes(&verified.bytes) {
                keep(ProofBundle { genesis: genesis.clone(), receipt, history });
            }
        };
        Ok(self.runtime.block_on(self.device.deliver(PUBLISHED_WITHIN, bundle))?)
    }

    /// Sends the queued records, so that a node's preview takes them into account, and opens the ledger.
    fn prepare(&self) -> Result<VerifiedSource<'_>, TerminalError> {
        for pending in self.device.stages() {
            let is_unanswered = matches!(pending.stage, DeliveryStage::NotSent | DeliveryStage::Promised);
            if is_unanswered && let Some(submission) = self.device.submission(&pending.record)? {
                self.runtime.block_on(self.device.submit_for_verdict(&submission))?;
            }
        }
        open_ledger(&self.sources, &self.election)
    }

    fn submit(&self, submission: &Submission) -> Result<Judgement, TerminalError> {
        match self.runtime.block_on(self.device.submit_for_verdict(submission))?.outcome {
            SubmitOutcome::Refused { refusal, .. } => Err(TerminalError::Refused(sanitise_text(&refusal.text))),
            SubmitOutcome::Promised { promise, .. } => promise.judged.ok_or(TerminalError::NoVerdict),
        }
    }
}

/// Opens the ledger at the first source that serves it, or returns the last one's error.
fn open_ledger<'a>(sources: &'a [HttpSource], election: &ElectionId) -> Result<VerifiedSource<'a>, TerminalError> {
    let mut opened = Err(crate::DeviceError::NoNodes.into());
    for source in sources {
        opened = opened.or_else(|_| Ok(VerifiedSource::open(source, election)?));
    }
    opened
}

fn public_keys(signers: &[Key]) -> Vec<PublicKey> {
    signers.iter().map(|key| key.signer().public_key()).collect()
}

/// Reserves `numbers` sequence numbers, starting with the draft's, and asks what its verdict would be.
fn request_preview(
    opened: &VerifiedSource<'_>,
    draft: &Draft,
    numbers: u32,
    signers: &[Key],
) -> Result<DraftAnswer, TerminalError> {
    let request = PreviewRequest {
        record: draft.record(),
        numbers,
        signer: signers.first().map(Key::signer),
        now_ms: SystemClock.now_ms(),
        is_embargoed: false,
        language: Language::En,
    };
    preview_draft(opened, &request)?.ok_or(TerminalError::NotANode)
}

fn check_acceptable(preview: &DraftAnswer) -> Result<(), TerminalError> {
    let Some(refusal) = &preview.refusal else { return Ok(()) };
    Err(TerminalError::Refused(refusal.text.as_deref().map_or_else(|| refusal.code.to_string(), sanitise_text)))
}

fn sign(draft: Draft, sequence: u64, signers: &[Key]) -> Result<Submission, TerminalError> {
    let draft = draft.with_sequence(sequence)?;
    let shares = signers.iter().map(|key| draft.share_with(key.signer())).collect::<Result<Vec<_>, _>>()?;
    Ok(draft.merge(&shares)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_explicit_null_means_that_a_person_is_on_no_roll() {
        for answer in [r#"{"voter":null}"#, r#"{"voter":null,"error":null}"#] {
            assert!(matches!(Voter::from_registry_answer(answer.as_bytes()), Ok(None)), "{answer}");
        }
        for answer in ["", "{}", r#"{"error":"timeout"}"#, r#"{"voter":null,"error":"timeout"}"#, r#"{"voter":{}}"#] {
            assert!(Voter::from_registry_answer(answer.as_bytes()).is_err(), "{answer}");
        }
    }
}
