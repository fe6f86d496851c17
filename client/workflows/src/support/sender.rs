//! A blocking client that submits records to nodes and waits for their publication.

use super::error::{Failure, library_error};
use super::nodes::{NodeAddress, connect, host_and_port, not_a_node_error, pinned_nodes};
use super::session::Session;
use super::verdict::ReportedVerdict;
use crate::support::options::NodeOptions;
use tamga_device::documents::{DocumentQueue, UploadError};
use tamga_device::{DeviceClient, DeviceOptions, Question, VerifiedAnswer};
use tamga_ledger::documents::{AccessToken, Document, Secrecy, Withheld};
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::sign::Signer;
use tamga_ledger::submission::Submission;
use tamga_ledger::tree::LeafIndex;
use tamga_ledger::trust::Trust;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::OsDisk;
use tamga_verify::source::Source;
use tamga_words::{Language, say};

/// A blocking client for the selected nodes.
pub struct NodeClient {
    client: DeviceClient,
    runtime: tokio::runtime::Runtime,
}

/// The outcome of submitting one record.
pub struct NodeVerdict {
    pub node: u32,
    pub leaf: Option<LeafIndex>,
    pub verdict: ReportedVerdict,
    pub accepted: bool,
}

impl NodeClient {
    /// Creates a client for the given nodes. If none are given, they are derived from `source`.
    pub fn new(trust: Trust, nodes: &NodeOptions, source: &dyn Source) -> Result<Self, Failure> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(library_error)?;
        let nodes = find_nodes(&trust, &nodes.nodes, source)?;
        let client = runtime.block_on(async { connect(trust, &nodes, DeviceOptions::default()) })?;
        Ok(Self { client, runtime })
    }

    /// Asks a node about one voter and verifies the answer.
    pub fn inquire(&self, question: &Question, key: &dyn Signer) -> Result<VerifiedAnswer, Failure> {
        let now_ms = SystemClock.now_ms();
        self.runtime.block_on(self.client.inquire(question, key, now_ms)).map_err(library_error)
    }

    /// Sends the pages that `secrecy` allows, and waits until a majority of the nodes has them.
    pub fn upload_document(
        &self,
        queue: &DocumentQueue,
        record: RecordId,
        document: &Document,
        secrecy: Secrecy,
    ) -> Result<Option<Withheld>, UploadError> {
        self.runtime.block_on(queue.send(&self.client, record, document, secrecy))
    }

    /// Fetches an encrypted file for one of its parties.
    pub fn fetch_file(&self, digest: Digest, access: &AccessToken) -> Result<Vec<u8>, Failure> {
        self.runtime.block_on(self.client.fetch_file(digest, Some(access))).map_err(library_error)
    }

    /// Submits a record and waits for its verdict. Resubmitting a record returns the same answer and adds nothing.
    pub fn submit_for_verdict(&self, submission: &Submission) -> Result<NodeVerdict, Failure> {
        let answered = self.runtime.block_on(self.client.submit_for_verdict(submission)).map_err(library_error)?;
        let leaf = answered.outcome.judged().map(|judged| judged.leaf);
        let verdict = ReportedVerdict::from(&answered.outcome);
        Ok(NodeVerdict { node: answered.node, leaf, verdict, accepted: answered.outcome.is_accepted() })
    }

    /// Returns whether node `id` votes in consensus, according to the first node that answers.
    pub fn has_vote(&self, id: u32) -> bool {
        let body = self.runtime.block_on(self.client.document("/api/v1/nodes")).unwrap_or_default();
        let listing: serde_json::Value = serde_json::from_slice(&body).unwrap_or_default();
        listing["nodes"].as_array().into_iter().flatten().any(|node| node["id"] == id && node["member"] == "voter")
    }

    /// Waits until a published checkpoint covers the record. Before that, only one node vouches for the verdict. While
    /// waiting, prints which organisations have not cosigned yet.
    pub fn wait_for_publication(&self, record: &RecordId, leaf: Option<LeafIndex>, session: &Session) -> Publication {
        let Some(leaf) = leaf else { return Publication::default() };
        let mut waits_for = Vec::new();
        let report_missing = |missing: &[String]| {
            session.print_notice(&format_waiting(missing, session.language()));
            waits_for = missing.to_vec();
        };
        let published = self.runtime.block_on(self.client.wait_for_publication(record, leaf, report_missing));
        match published.map(|published| published.receipt.checkpoint().checkpoint().size.get()) {
            Ok(size) => Publication { size: Some(size), waits_for: Vec::new() },
            Err(_) => Publication { size: None, waits_for },
        }
    }
}

/// Returns the nodes given with `--node`. Without that option, it returns the nodes of the pinned election that lists
/// `source` among its addresses. If there are no such nodes, it returns `source` itself.
pub fn find_nodes(trust: &Trust, named: &[NodeAddress], source: &dyn Source) -> Result<Vec<NodeAddress>, Failure> {
    let mut nodes = named.to_vec();
    if nodes.is_empty() {
        nodes = pinned_nodes(trust, source.name(), &OsDisk);
    }
    if nodes.is_empty() {
        nodes.push(source.node()?.zip(host_and_port(source.name())).ok_or_else(not_a_node_error)?);
    }
    Ok(nodes)
}

/// The result of waiting for a published checkpoint that covers a submitted record.
#[derive(Default)]
pub struct Publication {
    /// The size of the checkpoint that covers the record, in entries.
    pub size: Option<u64>,
    /// The organisations that had not cosigned the checkpoint when it was last checked.
    pub waits_for: Vec<String>,
}

fn format_waiting(organisations: &[String], language: Language) -> String {
    let names = organisations.join(", ");
    say!(language, "waiting for the signature of: {names}", names)
}
