//! The gRPC services for other nodes: the consensus service, and this crate's services, which call the core. The
//! caller's node id always comes from its certificate ([`PeerIdentity`]), never from a message.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request as HttpRequest, State};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response as HttpResponse;
use bytes::Bytes;
use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use tamga_consensus::{NodeId, PeerIdentity};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::Stage;
use tamga_ledger::tree::TreeSize;
use tamga_platform::blocking::BlockingExt as _;
use tonic::service::Routes;
use tonic::{Request, Response, Status, Streaming};

use crate::core::{Birth, Core, ServeError};
use crate::proto::announcements_server::{Announcements, AnnouncementsServer};
use crate::proto::document_peer_server::DocumentPeerServer;
use crate::proto::numbers_server::{Numbers, NumbersServer};
use crate::proto::peer_server::{Peer, PeerServer};
use crate::proto::recovery_server::{Recovery, RecoveryServer};
use crate::proto::relay_server::{Relay, RelayServer};
use crate::proto::shared_log_server::{SharedLog, SharedLogServer};
use crate::proto::{
    AnnounceReply, AnnounceRequest, AnnounceStreamReply, AnnounceStreamRequest, BirthReply, BirthRequest,
    ClaimNumbersReply, ClaimNumbersRequest, CompareBatchesReply, CompareBatchesRequest, EntriesPart, ForwardReply,
    ForwardRequest, GetCosignaturesReply, GetCosignaturesRequest, GetHighestCosignedReply, GetHighestCosignedRequest,
    GetHistoryReply, GetHistoryRequest, GetLogSecretReply, GetLogSecretRequest, GetSealReceiptReply,
    GetSealReceiptRequest, GetUnpublishedReply, GetUnpublishedRequest, OfferCosignatureReply, OfferCosignatureRequest,
    RelayReply, RelayRequest, TakeEntriesRequest,
};
use crate::roster::announce_stream::answer_stream;

/// The maximum message size. Forwarded records arrive in groups of about a megabyte.
const MESSAGE_BYTES_MAX: usize = 8 << 20;

/// Returns the router for everything on the peer port.
pub fn router(core: &Arc<Core>) -> Router {
    let peer = PeerServer::new(PeerService { core: Arc::clone(core) }).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let numbers = NumbersServer::new(PeerService { core: Arc::clone(core) });
    let relay = RelayServer::new(PeerService { core: Arc::clone(core) }).max_decoding_message_size(MESSAGE_BYTES_MAX);
    let services = Routes::new(core.raft_service()).add_service(peer).add_service(numbers).add_service(relay);
    let services = services.add_service(RecoveryServer::new(PeerService { core: Arc::clone(core) }));
    let services = services.add_service(AnnouncementsServer::new(PeerService { core: Arc::clone(core) }));
    let services = services.add_service(SharedLogServer::new(PeerService { core: Arc::clone(core) }));
    let services = services.add_service(crate::maintenance::repair::service(core));
    let documents = DocumentPeerServer::new(super::documents::DocumentPeerService(Arc::clone(core)));
    let services = services.add_service(documents);
    let services = services.into_axum_router();
    services.layer(from_fn_with_state(Arc::clone(core), in_force))
}

/// Refuses callers that are not nodes or have been removed. TLS already refuses their new connections, but this check
/// also covers existing connections and simulations without TLS.
async fn in_force(State(core): State<Arc<Core>>, request: HttpRequest, next: Next) -> HttpResponse {
    let identity = request.extensions().get::<PeerIdentity>().copied();
    match identity {
        Some(PeerIdentity(node)) if !core.knows_node(node) => refuse_stranger(node).into_http(),
        _ => next.run(request).await,
    }
}

fn refuse_stranger(node: NodeId) -> Status {
    Status::permission_denied(format!("{node} is not a node of this election, or was removed"))
}

#[derive(Debug)]
struct PeerService {
    core: Arc<Core>,
}

/// Returns the authenticated id of the calling node.
pub(super) fn caller<T>(request: &Request<T>) -> Result<u32, Status> {
    let identity = request.extensions().get::<PeerIdentity>();
    identity
        .and_then(|PeerIdentity(node)| u32::try_from(node.0).ok())
        .ok_or_else(|| Status::permission_denied("the connection does not prove which node it comes from"))
}

fn refusal(error: &ServeError) -> Status {
    match error {
        ServeError::NotYet { .. } => Status::failed_precondition(error.to_string()),
        ServeError::Range { .. } => Status::invalid_argument(error.to_string()),
        ServeError::Busy => Status::resource_exhausted(error.to_string()),
        ServeError::Unavailable => Status::unavailable(error.to_string()),
    }
}

#[tonic::async_trait]
impl Peer for PeerService {
    async fn forward(&self, request: Request<ForwardRequest>) -> Result<Response<ForwardReply>, Status> {
        let from = caller(&request)?;
        let taken = self.core.forward(from, request.into_inner().submissions).await;
        Ok(Response::new(ForwardReply { taken }))
    }

    async fn offer_cosignature(
        &self,
        request: Request<OfferCosignatureRequest>,
    ) -> Result<Response<OfferCosignatureReply>, Status> {
        let from = caller(&request)?;
        let note = self.core.offer_cosignature(from, &request.into_inner().note).await;
        Ok(Response::new(OfferCosignatureReply { note }))
    }

    type TakeEntriesStream = BoxStream<'static, Result<EntriesPart, Status>>;

    async fn take_entries(
        &self,
        request: Request<TakeEntriesRequest>,
    ) -> Result<Response<Self::TakeEntriesStream>, Status> {
        let from = caller(&request)?;
        tracing::debug!(from, request = ?request.get_ref(), "a node takes entries");
        let parts = self.core.entries_to(from, request.into_inner()).map_err(|error| refusal(&error))?;
        Ok(Response::new(parts.map(|part| part.map_err(|error| refusal(&error))).boxed()))
    }

    async fn get_cosignatures(
        &self,
        request: Request<GetCosignaturesRequest>,
    ) -> Result<Response<GetCosignaturesReply>, Status> {
        caller(&request)?;
        let size =
            TreeSize::new(request.into_inner().size).map_err(|error| Status::invalid_argument(error.to_string()))?;
        Ok(Response::new(GetCosignaturesReply { note: self.core.cosignatures(size).await }))
    }

    async fn compare_batches(
        &self,
        request: Request<CompareBatchesRequest>,
    ) -> Result<Response<CompareBatchesReply>, Status> {
        caller(&request)?;
        Ok(Response::new(self.core.compare_batches(request.get_ref())))
    }

    async fn get_highest_cosigned(
        &self,
        request: Request<GetHighestCosignedRequest>,
    ) -> Result<Response<GetHighestCosignedReply>, Status> {
        caller(&request)?;
        let key = <[u8; 32]>::try_from(request.get_ref().key.as_ref())
            .map_err(|_| Status::invalid_argument("a public key has 32 bytes"))?;
        Ok(Response::new(GetHighestCosignedReply { note: self.core.highest_cosigned(&PublicKey(key)).await }))
    }

    async fn get_history(&self, request: Request<GetHistoryRequest>) -> Result<Response<GetHistoryReply>, Status> {
        caller(&request)?;
        let core = Arc::clone(&self.core);
        let history = self.core.blocking().run(move || core.history()).await;
        let history = history.map_err(|_| Status::internal("this node cannot read its ledger; ask another"))?;
        Ok(Response::new(GetHistoryReply { history: Bytes::copy_from_slice(&history) }))
    }

    async fn announce(&self, request: Request<AnnounceRequest>) -> Result<Response<AnnounceReply>, Status> {
        let from = caller(&request)?;
        Ok(Response::new(self.core.announce(from, request.into_inner()).await))
    }

    async fn birth(&self, request: Request<BirthRequest>) -> Result<Response<BirthReply>, Status> {
        let from = caller(&request)?;
        let reply = match Birth::from_slice(&request.get_ref().birth) {
            Some(birth) => self.core.witness(from, birth).await,
            None if request.get_ref().birth.is_empty() => self.core.look_up_incarnation(from).await,
            None => return Err(Status::invalid_argument("a birth has 16 bytes")),
        };
        reply
            .map(Response::new)
            .ok_or_else(|| Status::unavailable("this node can witness nothing now; ask another one"))
    }
}

#[tonic::async_trait]
impl Announcements for PeerService {
    type AnnounceStreamStream = BoxStream<'static, Result<AnnounceStreamReply, Status>>;

    async fn announce_stream(
        &self,
        request: Request<Streaming<AnnounceStreamRequest>>,
    ) -> Result<Response<Self::AnnounceStreamStream>, Status> {
        let from = caller(&request)?;
        let core = Arc::downgrade(&self.core);
        let answer = move |request| {
            let core = core.upgrade();
            async move {
                let core = core.ok_or_else(|| Status::unavailable("this node has stopped"))?;
                // The caller may have been removed since it opened the stream.
                let node = NodeId(u64::from(from));
                if core.knows_node(node) { Ok(core.announce(from, request).await) } else { Err(refuse_stranger(node)) }
            }
        };
        // An open stream must not hold up this node's shutdown, but a new one still learns that the node is stopping.
        let mut requests = request.into_inner();
        let first = stream::iter(requests.next().await);
        let requests = first.chain(requests.take_until(self.core.watch_stop().stopped())).boxed();
        Ok(Response::new(answer_stream(requests, answer).boxed()))
    }
}

#[tonic::async_trait]
impl Relay for PeerService {
    async fn deliver(&self, request: Request<RelayRequest>) -> Result<Response<RelayReply>, Status> {
        caller(&request)?;
        Ok(Response::new(self.core.relay(request.get_ref())))
    }
}

#[tonic::async_trait]
impl Recovery for PeerService {
    async fn get_unpublished(
        &self,
        request: Request<GetUnpublishedRequest>,
    ) -> Result<Response<GetUnpublishedReply>, Status> {
        caller(&request)?;
        let page = self.core.unpublished(request.get_ref());
        page.map(Response::new).ok_or_else(|| Status::failed_precondition("this node is in another cluster epoch"))
    }

    async fn get_seal_receipt(
        &self,
        request: Request<GetSealReceiptRequest>,
    ) -> Result<Response<GetSealReceiptReply>, Status> {
        caller(&request)?;
        let stage = u8::try_from(request.get_ref().stage).ok().and_then(Stage::from_number);
        let stage = stage.ok_or_else(|| Status::invalid_argument("there is no such stage"))?;
        let receipt = self.core.seal_receipt(stage).await;
        let receipt = receipt.ok_or_else(|| Status::not_found("this node has not published that seal"))?;
        Ok(Response::new(GetSealReceiptReply { receipt }))
    }
}

#[tonic::async_trait]
impl SharedLog for PeerService {
    async fn get_log_secret(
        &self,
        request: Request<GetLogSecretRequest>,
    ) -> Result<Response<GetLogSecretReply>, Status> {
        caller(&request)?;
        let secret = self.core.shared_log().hand_over(&request.get_ref().key).await;
        let secret = secret.ok_or_else(|| Status::not_found("this node does not hold that key"))?;
        Ok(Response::new(GetLogSecretReply { seed: Bytes::copy_from_slice(secret.as_bytes()) }))
    }
}

#[tonic::async_trait]
impl Numbers for PeerService {
    async fn claim(&self, request: Request<ClaimNumbersRequest>) -> Result<Response<ClaimNumbersReply>, Status> {
        caller(&request)?;
        let reply = self.core.claim_numbers(request.get_ref());
        reply.map(Response::new).ok_or_else(|| Status::failed_precondition("this node does not know the author"))
    }
}
