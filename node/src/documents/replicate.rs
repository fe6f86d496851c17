//! Collects a majority's acknowledgements for a document, and copies files between nodes.
//!
//! Files are always pulled, so each node decides how many it has in memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use futures::stream::{BoxStream, FuturesUnordered};
use futures::{FutureExt as _, StreamExt as _};
use parking_lot::Mutex;
use tamga_consensus::Lane;
use tamga_ledger::documents::{FILE_BYTES_MAX, NamedDocument, PAGES_MAX, stored_message};
use tamga_ledger::ids::{Digest, RecordId, Signature};
use tamga_ledger::sign::{self, Domain};
use tokio::sync::Semaphore;
use tonic::Status;

use super::{Documents, Origin, StoreRefusal};
use crate::proto::document_peer_client::DocumentPeerClient;
use crate::proto::{
    ConfirmFilesReply, ConfirmFilesRequest, DownloadFileRequest, FileDigests, FilePart, FilesAcknowledgement,
};
use crate::roster::peers::LaneKind;

/// The most digests in one `Find` call.
pub(super) const FIND_MAX: usize = 2_048;
/// The most files that this node fetches at once. It lets each peer fetch twice as many.
const TRANSFERS_MAX: usize = 4;
/// The most documents that wait for acknowledgements. New uploads are turned away until there is room.
const CONFIRMATIONS_MAX: usize = 32;
const PART_BYTES: usize = 64 * 1024;

/// Limits the transfers of files between this node and its peers.
#[derive(Debug)]
pub(super) struct PeerLinks {
    confirming: Semaphore,
    fetching: Semaphore,
    /// Limits the files that are being sent to each peer.
    sending: Mutex<BTreeMap<u32, Arc<Semaphore>>>,
}

impl Default for PeerLinks {
    fn default() -> Self {
        Self {
            confirming: Semaphore::new(CONFIRMATIONS_MAX),
            fetching: Semaphore::new(TRANSFERS_MAX),
            sending: Mutex::default(),
        }
    }
}

/// Parses at most `max` digests.
pub(crate) fn parse_files(files: &[Bytes], max: usize) -> Result<Vec<Digest>, Status> {
    let digests: Option<Vec<Digest>> = files.iter().map(|digest| digest[..].try_into().ok()).collect();
    let digests = digests.filter(|digests| (1..=max).contains(&digests.len()));
    digests.ok_or_else(|| Status::invalid_argument(format!("expected 1 to {max} digests of 32 bytes")))
}

fn encode_files(digests: &[Digest]) -> Vec<Bytes> {
    digests.iter().map(|digest| Bytes::copy_from_slice(&digest.0)).collect()
}

/// Turns a file into a stream of parts. `guard` is dropped with the stream.
pub(crate) fn split_file(file: Bytes, guard: impl Send + 'static) -> BoxStream<'static, Result<FilePart, Status>> {
    let parts = (0..file.len()).step_by(PART_BYTES).map(move |from| {
        let _guard = &guard;
        Ok(FilePart { data: file.slice(from..file.len().min(from + PART_BYTES)) })
    });
    futures::stream::iter(parts).boxed()
}

impl Documents {
    /// Handles an author's `Confirm`: lists the files that this node lacks, or else has a majority store them.
    pub(crate) async fn confirm(self: &Arc<Self>, request: ConfirmFilesRequest) -> Result<ConfirmFilesReply, Status> {
        let (named, digests) = self.parse_request(&request).await?;
        let files = self.files().await?;
        // Without the root, the pages cannot be checked yet. Each is checked when it is uploaded.
        let known = if files.has(&named.digest) { &digests[..] } else { &digests[..1] };
        for digest in known {
            self.check_wanted(&named, *digest).await?;
        }
        let missing: Vec<Digest> = digests.iter().copied().filter(|digest| !files.has(digest)).collect();
        if !missing.is_empty() {
            drop(self.links.confirming.try_acquire().map_err(|_| StoreRefusal::Unavailable)?);
            return Ok(ConfirmFilesReply { missing: encode_files(&missing), ..ConfirmFilesReply::default() });
        }
        self.check_any(&named, &files.pages(&named.digest))?;
        let acknowledgements = self.collect_acknowledgements(named.record, &digests).await?;
        Ok(ConfirmFilesReply { acknowledgements, ..ConfirmFilesReply::default() })
    }

    async fn parse_request(&self, request: &ConfirmFilesRequest) -> Result<(NamedDocument, Vec<Digest>), Status> {
        let digests = parse_files(&request.files, 1 + PAGES_MAX)?;
        let record = RecordId::try_from(&request.record[..]).map_err(|_| StoreRefusal::NotNamed)?;
        let named = self.find_named(record).await?;
        if digests.first() != Some(&named.digest) {
            return Err(StoreRefusal::NotNamed.into());
        }
        Ok((named, digests))
    }

    /// Asks all voters to hold the files, and returns as soon as a majority has.
    pub(super) async fn collect_acknowledgements(
        self: &Arc<Self>,
        record: RecordId,
        digests: &[Digest],
    ) -> Result<Vec<FilesAcknowledgement>, StoreRefusal> {
        let _turn = self.links.confirming.acquire().await;
        let files = encode_files(digests);
        let request = ConfirmFilesRequest { record: Bytes::copy_from_slice(&record.0), files, uploader: Bytes::new() };
        let voters: BTreeMap<_, _> =
            self.ledger.with_nodes(|nodes| nodes.voters().map(|(id, node)| (id, node.keys.promise_key)).collect());
        let files = self.files().await?;
        let bytes: usize = digests.iter().filter_map(|digest| Some(files.describe(digest)?.1 as usize)).sum();
        let mut answers = FuturesUnordered::new();
        for node in voters.keys().copied() {
            if node == self.context.node {
                answers.push(self.acknowledge(digests).map(Result::ok).boxed());
                continue;
            }
            let Ok(lane) = self.lane(node, LaneKind::HoldFiles) else { continue };
            let request = request.clone();
            // The call outlives this function, so that the slower nodes still finish their transfers.
            let call = tokio::spawn(async move {
                transfer(&lane, bytes, DocumentPeerClient::new(lane.channel()).hold(request)).await
            });
            answers.push(async move { Some(call.await.ok()?.ok()?.into_inner()) }.boxed());
        }
        let mut valid = BTreeMap::new();
        while let Some(answer) = answers.next().await {
            let is_valid = |answer: &FilesAcknowledgement| {
                let message = stored_message(self.context.trust.election_id(), answer.node, digests);
                let signed = voters.get(&answer.node).zip(Signature::try_from(&answer.signature[..]).ok());
                signed.is_some_and(|(key, signature)| sign::verify(key, Domain::FilesStored, &message, &signature))
            };
            valid.extend(answer.filter(is_valid).map(|answer| (answer.node, answer)));
            if 2 * valid.len() > voters.len() {
                return Ok(valid.into_values().collect());
            }
        }
        Err(StoreRefusal::NoMajority)
    }

    /// Signs that this node has these files on disk. The caller must have checked that.
    async fn acknowledge(&self, digests: &[Digest]) -> Result<FilesAcknowledgement, StoreRefusal> {
        let node = self.context.node;
        let message = stored_message(self.context.trust.election_id(), node, digests);
        let key = self.members.promise_key();
        let signed = self.context.signing(&key, move |signer| sign::sign_with(signer, Domain::FilesStored, &message));
        let signature = signed.await.map_err(|_| StoreRefusal::Unavailable)?;
        Ok(FilesAcknowledgement { node, signature: Bytes::copy_from_slice(&signature.0) })
    }

    /// Handles a peer's `Hold`: takes the missing files from node `from`, and acknowledges them all.
    pub(crate) async fn hold(
        self: &Arc<Self>,
        from: u32,
        request: &ConfirmFilesRequest,
    ) -> Result<FilesAcknowledgement, Status> {
        let (named, digests) = self.parse_request(request).await?;
        for digest in &digests {
            self.fetch(from, named, *digest).await??;
        }
        Ok(self.acknowledge(&digests).await?)
    }

    /// Handles a peer's `Find`.
    pub(crate) fn find(&self, request: &FileDigests) -> Result<FileDigests, Status> {
        let mut digests = parse_files(&request.files, FIND_MAX)?;
        digests.retain(|digest| self.files.get().is_some_and(|files| files.has(digest)));
        Ok(FileDigests { files: encode_files(&digests) })
    }

    /// Handles a peer's `Take`.
    pub(crate) async fn take(
        &self,
        from: u32,
        request: DownloadFileRequest,
    ) -> Result<BoxStream<'static, Result<FilePart, Status>>, Status> {
        let digest = parse_files(&[request.digest], 1)?[0];
        let new_limit = || Arc::new(Semaphore::new(2 * TRANSFERS_MAX));
        let limit = Arc::clone(self.links.sending.lock().entry(from).or_insert_with(new_limit));
        let permit = limit.try_acquire_owned().map_err(|_| Status::resource_exhausted("too many transfers"))?;
        let file = self.read(digest).await.ok_or_else(|| Status::not_found("this node does not have the file"))?;
        Ok(split_file(file, permit))
    }

    /// Asks node `from` which of these files it has.
    pub(super) async fn find_at(&self, from: u32, digests: &[Digest]) -> Result<Vec<Digest>, Status> {
        let lane = self.lane(from, LaneKind::TakeFiles)?;
        let mut client = DocumentPeerClient::new(lane.channel());
        let call = client.find(FileDigests { files: encode_files(digests) });
        let found = transfer(&lane, size_of_val(digests), call).await?.into_inner().files;
        if found.is_empty() { Ok(Vec::new()) } else { parse_files(&found, FIND_MAX) }
    }

    /// Fetches a file from node `from`, unless it is here already. The outer error means that the peer failed, and the
    /// inner one that this node does not take the file.
    pub(super) async fn fetch(
        self: &Arc<Self>,
        from: u32,
        named: NamedDocument,
        digest: Digest,
    ) -> Result<Result<(), StoreRefusal>, Status> {
        if let Err(refusal) = self.check_wanted(&named, digest).await {
            return Ok(Err(refusal));
        }
        let _transfer = self.links.fetching.acquire().await;
        if self.files().await?.has(&digest) {
            return Ok(Ok(()));
        }
        let file = download(&self.lane(from, LaneKind::TakeFiles)?, digest).await?;
        Ok(self.store(named, digest, file.into(), Origin::Peer).await)
    }

    fn lane(&self, node: u32, kind: LaneKind) -> Result<Lane, Status> {
        self.members.peers.lane(node, kind).map_err(Status::unavailable)
    }
}

async fn transfer<T>(
    lane: &Lane,
    request_bytes: usize,
    call: impl Future<Output = Result<T, Status>>,
) -> Result<T, Status> {
    lane.transfer(request_bytes, call).await.map_err(|stalled| Status::deadline_exceeded(stalled.to_string()))?
}

async fn download(lane: &Lane, digest: Digest) -> Result<Vec<u8>, Status> {
    let request = DownloadFileRequest { digest: Bytes::copy_from_slice(&digest.0), ..Default::default() };
    let mut parts = transfer(lane, 0, DocumentPeerClient::new(lane.channel()).take(request)).await?.into_inner();
    let mut file = Vec::new();
    while let Some(part) = transfer(lane, 0, parts.message()).await? {
        if file.len() + part.data.len() > FILE_BYTES_MAX {
            return Err(Status::out_of_range("the other node sent more than one file can hold"));
        }
        file.extend_from_slice(&part.data);
    }
    Ok(file)
}
