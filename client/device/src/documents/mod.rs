//! Sends documents to the nodes and fetches them.
//!
//! A file goes to one node, which passes it on. That node is not trusted to have done so: it must return signed
//! acknowledgements from a majority of the voting nodes. An interrupted upload continues where it stopped.

mod queue;

pub use queue::{DocumentQueue, QueueLayout, QueueStage};

use super::channel::{NodeChannel, PacedChannel};
use super::client::{ClientState, DeviceClient, deadline_error, status_text};
use super::error::DeviceError;
use crate::answer::sanitise_text;
use crate::proto::{ConfirmFilesReply, ConfirmFilesRequest, DownloadFileRequest, FilesAcknowledgement, UploadFilePart};
use bytes::Bytes;
use std::collections::{BTreeMap, VecDeque};
use std::error::Error as _;
use std::time::Duration;
use tamga_ledger::documents::{AccessToken, Document, FILE_BYTES_MAX, Secrecy, Withheld, digest_file, stored_message};
use tamga_ledger::ids::{Digest, RecordId, Signature};
use tamga_ledger::sign::{self, Domain};
use tamga_platform::entropy::random_bytes;
use tokio::time::{Instant, sleep};
use tonic::{Code, Status};

const PART_BYTES: usize = 16 * 1024;
/// How long a node may take to collect the acknowledgements, or to send the next part of a file.
const ANSWER_WAIT: Duration = Duration::from_secs(40);
/// How long a request may wait for a node's rate limits, the slowest of which is reset every minute.
const RATE_LIMIT_WAIT: Duration = Duration::from_secs(70);
const RATE_LIMIT_PAUSE: Duration = Duration::from_secs(1);
/// How often one call continues an interrupted upload to one node. A dishonest one could feign progress for hours.
const RESUMPTIONS_MAX: u32 = 16;

type Client = crate::proto::documents_client::DocumentsClient<PacedChannel>;

/// The outcome of an upload.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UploadOutcome {
    /// The number of pages that a majority of the nodes has on disk.
    pub stored: usize,
    /// The pages that were not sent, each with the reason.
    pub withheld: Vec<(Digest, Withheld)>,
}

/// The reason why a document is not stored.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("upload")]
#[non_exhaustive]
pub enum UploadError {
    /// The nodes will not take the document, so retrying does not help.
    #[error("the nodes refuse the document: {text}")]
    Refused {
        /// A node's explanation, in English.
        text: String,
    },
    /// No node could have the document stored now. Try again later.
    #[error(transparent)]
    Nodes(#[from] DeviceError),
}

impl DeviceClient {
    /// Sends the pages that `secrecy` allows, and returns once a majority of the nodes has them on disk. The other
    /// pages never leave this machine. Call this after `record` has been accepted; repeating it is cheap and safe.
    ///
    /// # Errors
    /// Returns an [`UploadError`] after each node has been tried, and any rate limit has had time to pass.
    pub async fn upload_document(
        &self,
        record: RecordId,
        document: &Document,
        secrecy: Secrecy,
    ) -> Result<UploadOutcome, UploadError> {
        let reasons = document.pages().iter().filter_map(|page| Some((page.digest, secrecy.check(page).err()?)));
        let withheld: Vec<_> = reasons.collect();
        let stored = document.pages().len() - withheld.len();
        if stored > 0 {
            let is_allowed = |digest: &Digest| withheld.iter().all(|(page, _)| page != digest);
            let files: Vec<_> = document.files().filter(|(digest, _)| is_allowed(digest)).collect();
            self.inner.upload_files(record, &files).await?;
        }
        Ok(UploadOutcome { stored, withheld })
    }

    /// Fetches one file and checks it against its digest. An encrypted file needs the `access` token of a party.
    ///
    /// # Errors
    /// [`DeviceError::Deadline`] if no node supplies the file.
    pub async fn fetch_file(&self, digest: Digest, access: Option<&AccessToken>) -> Result<Vec<u8>, DeviceError> {
        let request = DownloadFileRequest {
            digest: to_bytes(&digest),
            party: access.map(|token| to_bytes(&token.key)).unwrap_or_default(),
            signature: access.map(|token| to_bytes(&token.signature)).unwrap_or_default(),
        };
        self.inner.read_from_any(self.inner.options.attempt, |node| download(node, request.clone(), digest)).await
    }
}

impl ClientState {
    /// Tries the nodes one after another. Asking several at once would multiply the traffic on a slow connection.
    /// A node that reports a rate limit is waited for only after the others, so that it cannot hold an upload up.
    async fn upload_files(&self, record: RecordId, files: &[(Digest, &[u8])]) -> Result<(), UploadError> {
        let began = Instant::now();
        let mut failures = BTreeMap::new();
        let mut refusals = Vec::new();
        let first = self.first_reader();
        let mut turns: VecDeque<_> = (0..self.nodes.len()).map(|turn| (turn, Duration::ZERO)).collect();
        while let Some((turn, wait)) = turns.pop_front() {
            let node = &self.nodes[(first + turn) % self.nodes.len()];
            let Err(status) = self.upload_to(node, record, files, wait).await else { return Ok(()) };
            if status.code() == Code::ResourceExhausted && wait.is_zero() {
                turns.push_back((turn, RATE_LIMIT_WAIT));
            }
            if matches!(status.code(), Code::InvalidArgument | Code::PermissionDenied) {
                refusals.push(sanitise_text(status.message()));
            }
            failures.insert(node.node, status_text(&status));
        }
        // One dishonest node must not make the caller give up.
        let is_final = 2 * refusals.len() > self.nodes.len();
        Err(match refusals.pop().filter(|_| is_final) {
            Some(text) => UploadError::Refused { text },
            None => deadline_error(began.elapsed(), failures).into(),
        })
    }

    async fn upload_to(
        &self,
        node: &NodeChannel,
        record: RecordId,
        files: &[(Digest, &[u8])],
        wait: Duration,
    ) -> Result<(), Status> {
        let digests: Vec<Digest> = files.iter().map(|(digest, _)| *digest).collect();
        let mut client = node.documents.connect();
        let uploader = to_bytes(node.uploader.get_or_init(|| random_bytes(&*self.entropy)));
        let request =
            ConfirmFilesRequest { record: to_bytes(&record), files: digests.iter().map(to_bytes).collect(), uploader };
        let mut reply = confirm(node, &client, &request, wait).await?;
        let mut resumptions = 0;
        while !reply.missing.is_empty() {
            let Err(status) = upload_missing(node, &client, &request, files, &reply, wait).await else {
                reply = confirm(node, &client, &request, wait).await?;
                break;
            };
            // A status that the node sent has no source, and then the connection is not at fault.
            let is_interrupted = status.source().is_some() || status.code() == Code::DeadlineExceeded;
            if !is_interrupted || resumptions == RESUMPTIONS_MAX {
                return Err(status);
            }
            resumptions += 1;
            client = node.documents.connect();
            let lacking = count_lacking(files, &reply);
            reply = confirm(node, &client, &request, wait).await?;
            if count_lacking(files, &reply) >= lacking {
                return Err(status);
            }
        }
        let is_stored = || self.is_by_majority(&reply.acknowledgements, &digests);
        if is_stored() || (self.update_trust(node).await && is_stored()) {
            return Ok(());
        }
        Err(Status::unavailable("a majority of the nodes has not acknowledged the files"))
    }

    fn is_by_majority(&self, acknowledgements: &[FilesAcknowledgement], files: &[Digest]) -> bool {
        let (trust, _) = self.latest_trust();
        let signed = trust.registry().voters().filter(|(id, node)| {
            let message = stored_message(trust.election_id(), *id, files);
            let signature = acknowledgements.iter().find(|one| one.node == *id);
            let signature = signature.and_then(|one| Signature::try_from(&one.signature[..]).ok());
            signature.is_some_and(|signature| {
                sign::verify(&node.keys.promise_key, Domain::FilesStored, &message, &signature)
            })
        });
        2 * signed.count() > trust.registry().voters().count()
    }
}

fn to_bytes(id: &impl AsRef<[u8]>) -> Bytes {
    Bytes::copy_from_slice(id.as_ref())
}

/// Repeats a request for up to `wait`, while the node refuses it because of a rate limit.
async fn retry_while_limited<T, F: Future<Output = Result<T, Status>>>(
    wait: Duration,
    mut request: impl FnMut() -> F,
) -> Result<T, Status> {
    let began = Instant::now();
    loop {
        match request().await {
            Err(status) if status.code() == Code::ResourceExhausted && began.elapsed() < wait => {}
            outcome => return outcome,
        }
        sleep(RATE_LIMIT_PAUSE).await;
    }
}

async fn confirm(
    node: &NodeChannel,
    client: &Client,
    request: &ConfirmFilesRequest,
    wait: Duration,
) -> Result<ConfirmFilesReply, Status> {
    let ask = || async {
        let mut client = client.clone();
        Ok(node.call(ANSWER_WAIT, 0, client.confirm(request.clone())).await?.into_inner())
    };
    retry_while_limited(wait, ask).await
}

/// Returns the end of a file that the node lacks, or `None` if it has the file.
fn find_lacking<'a>((digest, file): (Digest, &'a [u8]), reply: &ConfirmFilesReply) -> Option<&'a [u8]> {
    let place = reply.missing.iter().position(|missing| missing[..] == digest.0)?;
    let kept = reply.kept.get(place).map_or(0, |kept| *kept as usize);
    Some(file.get(kept..).filter(|rest| !rest.is_empty()).unwrap_or(file))
}

fn count_lacking(files: &[(Digest, &[u8])], reply: &ConfirmFilesReply) -> usize {
    files.iter().filter_map(|file| find_lacking(*file, reply)).map(<[u8]>::len).sum()
}

/// Uploads what the node lacks according to `reply`, its answer to `request`.
async fn upload_missing(
    node: &NodeChannel,
    client: &Client,
    request: &ConfirmFilesRequest,
    files: &[(Digest, &[u8])],
    reply: &ConfirmFilesReply,
    wait: Duration,
) -> Result<(), Status> {
    for &(digest, file) in files {
        let Some(rest) = find_lacking((digest, file), reply) else { continue };
        let to_part = |data| UploadFilePart { data: to_bytes(&data), ..Default::default() };
        let mut parts: Vec<UploadFilePart> = rest.chunks(PART_BYTES).map(to_part).collect();
        if let Some(first) = parts.first_mut() {
            first.record = request.record.clone();
            first.digest = to_bytes(&digest);
            first.size = file.len() as u32;
            first.uploader = request.uploader.clone();
            first.offset = (file.len() - rest.len()) as u32;
        }
        let upload = || async {
            let mut client = client.clone();
            node.call(ANSWER_WAIT, rest.len(), client.upload(tokio_stream::iter(parts.clone()))).await?;
            Ok(())
        };
        retry_while_limited(wait, upload).await?;
    }
    Ok(())
}

async fn download(node: &NodeChannel, request: DownloadFileRequest, digest: Digest) -> Result<Vec<u8>, String> {
    let client = node.documents.connect();
    let start = || async {
        let mut client = client.clone();
        Ok(node.call(ANSWER_WAIT, 0, client.download(request.clone())).await?.into_inner())
    };
    let mut parts = retry_while_limited(ANSWER_WAIT, start).await.map_err(|status| status_text(&status))?;
    let mut file = Vec::new();
    let receive = async {
        while file.len() <= FILE_BYTES_MAX {
            match parts.message().await? {
                Some(part) if !part.data.is_empty() => file.extend_from_slice(&part.data),
                _ => break,
            }
        }
        Ok(())
    };
    node.call(ANSWER_WAIT, FILE_BYTES_MAX, receive).await?;
    if digest_file(&file) == digest { Ok(file) } else { Err("the file does not match its digest".to_owned()) }
}
