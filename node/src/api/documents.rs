//! Documents over HTTP for readers, and over gRPC for authors and other nodes.
//!
//! Anyone may upload a file, because an accepted record already vouches for its digest.

use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::{Path, State};
use axum::response::{IntoResponse as _, Response as HttpResponse};
use axum::{Extension, Json};
use bytes::Bytes;
use futures::stream::BoxStream;
use http::{HeaderMap, Method, StatusCode, Uri, header};
use serde_json::{Value, json};
use tamga_ledger::documents::{
    AccessToken, DocumentError, DocumentFilter, FILE_BYTES_MAX, FileStatus, ListedDocument, MediaType, NamedDocument,
    Page, Withheld,
};
use tamga_ledger::ids::{Digest, PublicKey, RecordId, Signature};
use tamga_ledger::record::Scope;
use tokio::time::timeout;
use tonic::{Request, Response, Status, Streaming};

use super::catalogue::{range, small};
use super::checkpoint::CheckpointInfo;
use super::metering::StreamLease;
use super::partial_uploads::UploadId;
use super::problem::Problem;
use super::quota::Lease;
use super::{Site, SiteState, byte_range, middleware, peer};
use crate::core::Core;
use crate::documents::{Origin, ReadRefusal, StoreRefusal, parse_files, split_file};
use crate::proto::document_peer_server::DocumentPeer;
use crate::proto::documents_server::Documents;
use crate::proto::{
    ConfirmFilesReply, ConfirmFilesRequest, DownloadFileRequest, FileDigests, FilePart, FilesAcknowledgement,
    UploadFilePart, UploadFileReply,
};
use crate::server::Caller;

pub(super) const UPLOAD: &str = "/tamga.v1.Documents/Upload";
/// The maximum size of a gRPC message: the largest part of a file, plus framing.
pub(super) const MESSAGE_BYTES_MAX: usize = 65 * 1024;
/// Each part of an upload but the last must have this size and arrive in this time, so that none can idle for free.
const PART_BYTES_MIN: usize = 16 * 1024;
const PART_WAIT: Duration = Duration::from_secs(20);
/// The rate-limit cost of a confirmation, which takes a signature from every node.
const CONFIRM_COST: u32 = 50;

/// A file can be taken down, so caches must ask again, even while the node is down.
const CACHE: &str = "public, max-age=600, must-revalidate";
/// Stops a browser from running or loading anything, even if it were to take a file for a web page.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; sandbox";

type FileStream = BoxStream<'static, Result<FilePart, Status>>;

fn refuse(refusal: ReadRefusal) -> Problem {
    let (status, slug, title, detail) = match refusal {
        ReadRefusal::Unavailable => return Problem::busy(),
        ReadRefusal::Missing => (
            StatusCode::NOT_FOUND,
            "no-such-document",
            "No such document",
            "No published record names this file, or it has not reached this node.".to_owned(),
        ),
        ReadRefusal::PartiesOnly => (
            StatusCode::FORBIDDEN,
            "parties-only",
            "Not public",
            "Only the parties to the case can fetch this file.".to_owned(),
        ),
        ReadRefusal::Withheld(reason @ Withheld::TakenDown) => {
            (StatusCode::UNAVAILABLE_FOR_LEGAL_REASONS, "taken-down", "Taken down", reason.to_string())
        }
        ReadRefusal::Withheld(reason) => (StatusCode::FORBIDDEN, "withheld", "Not public", reason.to_string()),
    };
    Problem { status, slug, title, detail, retry_after_s: None }
}

/// Checks that a file may be served, and returns its type and size.
pub(super) async fn check_readable(site: &Site, digest: Digest, is_party: bool) -> Result<(MediaType, usize), Problem> {
    let published = site.published_size()?.get();
    match site.core.documents().check_readable(digest, published).await.map_err(refuse)? {
        (MediaType::Encrypted, _) if !is_party => Err(refuse(ReadRefusal::PartiesOnly)),
        (media, bytes) => Ok((media, bytes as usize)),
    }
}

/// Charges a caller for a file of this size, and reserves the memory for it.
fn reserve(site: &Site, caller: Option<Caller>, bytes: usize) -> Result<Lease, Problem> {
    site.budgets.charge_bytes(caller, bytes)?;
    site.capacity.served_files.lease(caller, bytes)
}

/// `GET /documents/{digest}` returns one public file, or one range of its bytes.
pub(super) async fn file(
    State(site): SiteState,
    Path(digest): Path<String>,
    caller: Option<Extension<Caller>>,
    method: Method,
    headers: HeaderMap,
) -> Result<HttpResponse, Problem> {
    let parsed = digest.parse::<Digest>().ok().filter(|parsed| parsed.to_string() == digest);
    let digest = parsed
        .ok_or_else(|| Problem::bad_parameter("The digest must be 64 lower-case hexadecimal digits.".to_owned()))?;
    let (media, bytes) = match check_readable(&site, digest, false).await {
        // A cache keeps its copy of the file until it gets a response that it may store instead.
        Err(problem) if problem.status == StatusCode::UNAVAILABLE_FOR_LEGAL_REASONS => {
            return Ok(([(header::CACHE_CONTROL, CACHE)], problem).into_response());
        }
        checked => checked?,
    };
    let tag = format!("\"{digest}\"");
    let caching = [(header::CACHE_CONTROL, CACHE), (header::ETAG, &tag)];
    if middleware::is_known(&headers, &tag) {
        return Ok((StatusCode::NOT_MODIFIED, caching).into_response());
    }
    let lease = reserve(&site, caller.map(|Extension(caller)| caller), bytes)?;
    let file = site.core.documents().read_public(digest, None).await.map_err(refuse)?;
    let disposition = if media.is_image() { "inline" } else { "attachment" };
    let disposition = format!("{disposition}; filename=\"{digest}.{}\"", media.extension());
    let fields = [
        (header::CONTENT_TYPE, media.mime()),
        (header::CONTENT_DISPOSITION, &disposition),
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::ACCEPT_RANGES, "bytes"),
    ];
    let content = match byte_range::find_requested(&headers, &tag, file.len()).filter(|_| method == Method::GET) {
        None => Body::from(file).into_response(),
        Some(part) if part.is_empty() => return Ok(byte_range::refuse(file.len())),
        Some(part) => {
            let position = byte_range::describe(&part, file.len());
            (StatusCode::PARTIAL_CONTENT, position, Body::from(file.slice(part))).into_response()
        }
    };
    Ok((fields, caching, Extension(StreamLease(Arc::new(lease))), content).into_response())
}

/// `GET /api/v1/documents?station=&from=&limit=` lists the documents that published records name.
pub(super) async fn list(State(site): SiteState, uri: Uri) -> Result<HttpResponse, Problem> {
    let (range, parameters) = range(&uri, &["station"])?;
    let station = parameters.get("station").map(|station| small("station", station)).transpose()?;
    let published = site.latest_published()?;
    let leaves = range.from..published.checkpoint.size.get();
    let limit = range.limit;
    let select = move |state: &tamga_ledger::state::State| -> Vec<NamedDocument> {
        let all = match station {
            Some(station) => state.select_documents(DocumentFilter::Station(station)),
            None => state.documents().iter().collect(),
        };
        all.into_iter().filter(|named| leaves.contains(&named.leaf)).take(limit + 1).copied().collect()
    };
    let listed = site.read(move |core| core.documents().list(select)).await;
    let answer = json!({
        "checkpoint": CheckpointInfo::new(&published),
        "items": listed.iter().take(limit).map(document_json).collect::<Vec<_>>(),
        "next": listed.get(limit).map(|next| next.named.leaf),
    });
    Ok(([(header::CACHE_CONTROL, "no-cache")], Json(answer)).into_response())
}

fn document_json(ListedDocument { named, status, pages }: &ListedDocument) -> Value {
    let page_json = |(page, status): &(Page, FileStatus)| {
        let role = page.role.slug();
        let media = page.media.mime();
        json!({ "digest": page.digest, "role": role, "media": media, "bytes": page.bytes, "status": status.slug() })
    };
    json!({
        "leaf": named.leaf,
        "record": named.record,
        "kind": named.kind,
        "station": named.scope.station(),
        "unit": if let Scope::Unit(unit) = named.scope { Some(unit.unit) } else { None },
        "author": named.author,
        "protocol": named.protocol,
        "digest": named.digest,
        "status": status.slug(),
        "pages": pages.iter().map(page_json).collect::<Vec<_>>(),
    })
}

/// The gRPC service `Documents`.
#[derive(Debug)]
pub(super) struct DocumentsService(pub(super) Arc<Site>);

async fn next_part(parts: &mut Streaming<UploadFilePart>) -> Result<UploadFilePart, Status> {
    let part =
        timeout(PART_WAIT, parts.message()).await.map_err(|_| Status::deadline_exceeded("the upload stalled"))?;
    part?.ok_or_else(|| Status::aborted("the upload ended early"))
}

#[tonic::async_trait]
impl Documents for DocumentsService {
    async fn confirm(&self, request: Request<ConfirmFilesRequest>) -> Result<Response<ConfirmFilesReply>, Status> {
        self.0.budgets.charge(request.extensions().get().copied(), CONFIRM_COST).map_err(Problem::into_grpc)?;
        let uploader = request.get_ref().uploader.clone();
        let reply = self.0.core.documents().confirm(request.into_inner()).await?;
        let count_kept = |file: &Bytes| {
            let id = UploadId::new(&uploader, Digest::try_from(&file[..]).ok()?)?;
            u32::try_from(self.0.capacity.partial_uploads.count_bytes(&id)).ok()
        };
        let kept = reply.missing.iter().map(|file| count_kept(file).unwrap_or(0)).collect();
        Ok(Response::new(ConfirmFilesReply { kept, ..reply }))
    }

    async fn upload(&self, request: Request<Streaming<UploadFilePart>>) -> Result<Response<UploadFileReply>, Status> {
        let caller = request.extensions().get().copied();
        let documents = self.0.core.documents();
        let mut parts = request.into_inner();
        let UploadFilePart { record, digest, size, mut data, uploader, offset } = next_part(&mut parts).await?;
        let digest = parse_files(&[digest], 1)?[0];
        let size = size as usize;
        if size > FILE_BYTES_MAX {
            return Err(StoreRefusal::from(DocumentError::TooLarge { kib_max: FILE_BYTES_MAX / 1024 }).into());
        }
        let named = documents.find_named(RecordId::try_from(&record[..]).map_err(|_| StoreRefusal::NotNamed)?).await?;
        if documents.check_wanted(&named, digest).await?.is_some_and(|page| page.bytes as usize != size) {
            return Err(StoreRefusal::NotNamed.into());
        }
        self.0.budgets.charge_bytes(caller, size).map_err(Problem::into_grpc)?;
        let lease = self.0.capacity.uploads.lease(caller, size).map_err(Problem::into_grpc)?;
        let partial = &self.0.capacity.partial_uploads;
        let id = UploadId::new(&uploader, digest);
        let start =
            if offset == 0 { Some(Vec::new()) } else { id.and_then(|id| partial.read_start(&id, offset as usize)) };
        let mut file = start.ok_or_else(|| Status::aborted("this node no longer has the start of the file"))?;
        file.reserve_exact(size.saturating_sub(file.len()));
        while file.len() + data.len() < size {
            if data.len() < PART_BYTES_MIN {
                return Err(Status::invalid_argument("each part but the last must have at least 16 KiB"));
            }
            if let Some(id) = id {
                partial.append(id, file.len(), &data);
            }
            file.extend_from_slice(&data);
            data = next_part(&mut parts).await?.data;
        }
        if let Some(id) = &id {
            partial.remove(id);
        }
        if file.len() + data.len() > size {
            return Err(StoreRefusal::NotNamed.into());
        }
        file.extend_from_slice(&data);
        documents.store(named, digest, Arc::new(lease).attach(Bytes::from(file)), Origin::Author).await?;
        Ok(Response::new(UploadFileReply {}))
    }

    type DownloadStream = FileStream;

    async fn download(&self, request: Request<DownloadFileRequest>) -> Result<Response<FileStream>, Status> {
        let caller = request.extensions().get().copied();
        let DownloadFileRequest { digest, party, signature } = request.into_inner();
        let digest = parse_files(&[digest], 1)?[0];
        let access = PublicKey::try_from(&party[..]).ok().zip(Signature::try_from(&signature[..]).ok());
        let access = access.map(|(key, signature)| AccessToken { key, signature });
        let read = async {
            let (_, bytes) = check_readable(&self.0, digest, access.is_some()).await?;
            let lease = reserve(&self.0, caller, bytes)?;
            Ok(split_file(self.0.core.documents().read_public(digest, access).await.map_err(refuse)?, lease))
        };
        read.await.map(Response::new).map_err(Problem::into_grpc)
    }
}

/// The gRPC service `DocumentPeer`.
#[derive(Debug)]
pub(super) struct DocumentPeerService(pub(super) Arc<Core>);

#[tonic::async_trait]
impl DocumentPeer for DocumentPeerService {
    async fn hold(&self, request: Request<ConfirmFilesRequest>) -> Result<Response<FilesAcknowledgement>, Status> {
        self.0.documents().hold(peer::caller(&request)?, request.get_ref()).await.map(Response::new)
    }

    async fn find(&self, request: Request<FileDigests>) -> Result<Response<FileDigests>, Status> {
        peer::caller(&request)?;
        self.0.documents().find(request.get_ref()).map(Response::new)
    }

    type TakeStream = FileStream;

    async fn take(&self, request: Request<DownloadFileRequest>) -> Result<Response<FileStream>, Status> {
        self.0.documents().take(peer::caller(&request)?, request.into_inner()).await.map(Response::new)
    }
}
