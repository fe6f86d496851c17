//! A blocking client for programs that sign and submit a few records to one node.

use super::answer::{SubmitOutcome, sanitise_text};
use super::channel::{NodeEndpoint, Transport};
use super::client::{DeviceClient, DeviceOptions};
use super::dial::TcpDial;
use super::error::DeviceError;
use http::Uri;
use std::sync::Arc;
use tamga_author::drafting::CaseRequest;
use tamga_ledger::documents::digest_file;
use tamga_ledger::history::History;
use tamga_ledger::ids::{ElectionId, Nonce};
use tamga_ledger::kinds::{Body, Case, CaseState};
use tamga_ledger::receipt::Receipt;
use tamga_ledger::record::{Record, Scope, SignedRecord};
use tamga_ledger::sign::{Domain, Signer, SignerError, sign_with};
use tamga_ledger::submission::Submission;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_verify::source::{DraftQuestion, HttpSource, Source as _, SourceError};
use tamga_verify::verify::{ProofBundle, VerifiedSource, VerifyError};
use tamga_words::Language;
use tokio::runtime::{Builder, Runtime};

/// The reason a [`BlockingClient`] could not connect, sign or get a receipt.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("blocking_client")]
#[non_exhaustive]
pub enum BlockingError {
    /// The ledger cannot be read, or is not that of the expected election.
    #[error(transparent)]
    Verify(#[from] VerifyError),
    /// The node gave no trustworthy answer. Submitting the same record again is safe.
    #[error(transparent)]
    Device(#[from] DeviceError),
    /// The key failed to sign.
    #[error(transparent)]
    Signer(#[from] SignerError),
    /// The client's runtime could not be started.
    #[error(transparent)]
    Runtime(#[from] std::io::Error),
    /// The address is that of a mirror.
    #[error("this server accepts no records: use the address of a node")]
    NotANode,
    /// The node refused the record, or said that the ledger would reject it. The field holds its explanation.
    #[error("the node does not accept this record: {0}")]
    Refused(String),
}

/// A connection to one node, whose answers are verified against the election's genesis digest.
///
/// It keeps nothing on disk and does not fail over; [`Device`](crate::Device) does both. It has its own runtime, so do
/// not use or drop it in async code.
pub struct BlockingClient {
    source: HttpSource,
    client: DeviceClient,
    genesis: Vec<u8>,
    /// The organisations' decisions at the time of connecting.
    history: History,
    runtime: Runtime,
}

impl BlockingClient {
    /// Connects to the node at `address`, such as `https://node1.example:8443`, and verifies that it serves `election`.
    ///
    /// # Errors
    /// [`BlockingError::Verify`] if the node is unreachable or serves another election, and [`BlockingError::NotANode`]
    /// for a mirror.
    pub fn connect(address: &str, election: &ElectionId) -> Result<Self, BlockingError> {
        let source = HttpSource::new(address).map_err(VerifyError::from)?;
        let VerifiedSource { trust, genesis, history, .. } = VerifiedSource::open(&source, election)?;
        let nodes = [find_endpoint(&source).map_err(VerifyError::from)?.ok_or(BlockingError::NotANode)?];
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let client = runtime.block_on(async {
            DeviceClient::new(Arc::new(trust), &nodes, DeviceOptions::default(), Arc::new(TcpDial), Arc::new(OsEntropy))
        })?;
        Ok(Self { source, client, genesis, history, runtime })
    }

    /// Signs a record that has one signer and no confidential body. The node supplies a free sequence number, so it
    /// sees the body.
    ///
    /// # Errors
    /// [`BlockingError::Refused`] if the node says that the ledger would reject the record, and
    /// [`BlockingError::Verify`] if it does not answer or does not know the key.
    pub fn sign(&self, scope: Scope, body: &impl Body, key: &dyn Signer) -> Result<Submission, BlockingError> {
        let election = *self.client.trust().election_id();
        let nonce = Nonce(random_bytes(&OsEntropy));
        let mut record = Record::draft_for(election, scope, &[key.public_key().id()], 0, nonce, body);
        let question = DraftQuestion { record: &record, numbers: 1, reservation: None, language: Language::En };
        let answer = self.source.draft(&question).map_err(VerifyError::from)?.ok_or(BlockingError::NotANode)?;
        if let Some(refusal) = answer.refusal {
            let reason = refusal.text.unwrap_or_else(|| refusal.code.to_string());
            return Err(BlockingError::Refused(sanitise_text(&reason)));
        }
        record.sequence = answer.sequence;
        let record = record.to_bytes();
        let signature = sign_with(key, Domain::Record, &record)?;
        Ok(Submission::public(SignedRecord { record, signatures: vec![signature] }))
    }

    /// Submits a record, waits until it is published, and returns its receipt with all that verifies it offline. A
    /// rejected record has a receipt too, so check the verdict. After an error, submit the same record again: the
    /// ledger stores it only once.
    ///
    /// # Errors
    /// [`BlockingError::Refused`] if the node does not take the record, and [`BlockingError::Device`] if no valid
    /// verdict or receipt arrives in time.
    pub fn submit(&self, submission: &Submission) -> Result<ProofBundle, BlockingError> {
        let answer = self.runtime.block_on(self.client.submit_for_verdict(submission))?;
        let record = submission.signed.id();
        let leaf = match answer.outcome {
            SubmitOutcome::Refused { refusal, .. } => return Err(BlockingError::Refused(sanitise_text(&refusal.text))),
            SubmitOutcome::Promised { promise, .. } => promise.judged.ok_or(DeviceError::UnknownRecord(record))?.leaf,
        };
        let verified = self.runtime.block_on(self.client.wait_for_publication(&record, leaf, |_| {}))?;
        let receipt = Receipt::from_bytes(&verified.bytes).map_err(VerifyError::from)?;
        // The client has a history of its own only if it had to fetch a newer one.
        let history = if verified.history.is_empty() { self.history.clone() } else { verified.history };
        Ok(ProofBundle { genesis: self.genesis.clone(), receipt, history })
    }
}

/// Returns the body that opens a case about an incident. The ledger gets only the digest of `report`.
#[must_use]
pub fn report_incident(report: &[u8]) -> Case {
    const INCIDENT: u8 = 2;
    // The time only matters for a deadline, and this step sets none.
    CaseRequest { category: Some(INCIDENT), ..CaseRequest::new(CaseState::Filed) }.draft(digest_file(report), 0)
}

/// Asks the server behind `source` which node it is. Returns `None` for a mirror.
pub(super) fn find_endpoint(source: &HttpSource) -> Result<Option<NodeEndpoint>, SourceError> {
    let node = source.node()?.zip(host_and_port(source.name()));
    Ok(node.map(|(node, address)| NodeEndpoint { node, address, transport: Transport::Tls }))
}

fn host_and_port(url: &str) -> Option<String> {
    let url: Uri = url.parse().ok()?;
    let default_port = if url.scheme_str() == Some("https") { 443 } else { 80 };
    Some(format!("{}:{}", url.host()?, url.port_u16().unwrap_or(default_port)))
}
