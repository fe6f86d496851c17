//! A holder gets all of its ciphertexts as long as each one is intact on some node.

use super::*;
use bytes::Bytes;
use std::sync::atomic::{AtomicUsize, Ordering};
use tamga_device::proto::shares_server::{Shares, SharesServer};
use tamga_device::proto::{GetSharesReply, GetSharesRequest};
use tamga_device::{FetchedShares, WantedShare};
use tamga_ledger::hidden::digest_ciphertext;
use tamga_ledger::ids::RecordId;
use tokio::net::TcpListener;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::{Request, Response, Status};

const RECORDS: u8 = 100;

/// Returns what a node sends for record number `.1` in its request number `.0`.
type Behaviour = fn(usize, u8) -> Result<Vec<u8>, Status>;

struct ShareNode {
    behaviour: Behaviour,
    requests: AtomicUsize,
}

#[tonic::async_trait]
impl Shares for ShareNode {
    async fn get_shares(&self, request: Request<GetSharesRequest>) -> Result<Response<GetSharesReply>, Status> {
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        let signed = request.into_inner().request;
        let requested = (0..RECORDS).filter(|record| signed.windows(32).any(|bytes| bytes == id(*record).0));
        let ciphertexts = requested.map(|record| (self.behaviour)(number, record).map(Bytes::from));
        Ok(Response::new(GetSharesReply { ciphertexts: ciphertexts.collect::<Result<_, _>>()? }))
    }
}

fn id(record: u8) -> RecordId {
    RecordId(*blake3::hash(&[record]).as_bytes())
}

fn ciphertext(record: u8) -> Vec<u8> {
    vec![record; 26_000]
}

async fn fetch(behaviours: [Behaviour; 3]) -> FetchedShares {
    let mut endpoints = Vec::new();
    for (behaviour, node) in behaviours.into_iter().zip(1..) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        endpoints.push(NodeEndpoint { node, address, transport: Transport::Plaintext });
        let service = SharesServer::new(ShareNode { behaviour, requests: AtomicUsize::new(0) });
        tokio::spawn(
            tonic::transport::Server::builder().serve_with_incoming(service, TcpListenerStream::new(listener)),
        );
    }
    let trust = Arc::new(World::newest().trust);
    let entropy = Arc::new(SeededEntropy::new(3));
    let client = DeviceClient::new(trust, &endpoints, DeviceOptions::default(), Arc::new(TcpDial), entropy).unwrap();
    let want = |record| WantedShare::new(id(record), digest_ciphertext(&ciphertext(record)));
    let wanted: Vec<_> = (0..RECORDS).map(want).collect();
    let mut reported = 0;
    let fetched = client.fetch_shares(&wanted, &key("holder"), 0, |count| reported = count).await;
    assert_eq!(reported, fetched.ciphertexts.len());
    for record in (0..RECORDS).filter(|record| !fetched.missing.contains(&id(*record))) {
        assert!(fetched.ciphertexts[&id(record)] == ciphertext(record), "{record}");
    }
    fetched
}

#[tokio::test]
async fn a_withheld_or_altered_ciphertext_comes_from_another_node() {
    let withholds_even: Behaviour = |_, record| Ok(if record % 2 == 0 { Vec::new() } else { ciphertext(record) });
    let alters_odd: Behaviour = |_, record| Ok(ciphertext(record + record % 2));
    let fetched = fetch([withholds_even, |_, _| Err(Status::internal("broken")), alters_odd]).await;
    assert_eq!(fetched.missing, []);
    let blamed: Vec<u32> = fetched.failures.iter().map(|failure| failure.node).collect();
    assert_eq!(blamed, [1, 2, 3]);
}

#[tokio::test]
async fn a_ciphertext_that_no_node_has_is_reported_and_does_not_stop_the_rest() {
    let lacks_one: Behaviour = |_, record| Ok(if record == 7 { vec![1] } else { ciphertext(record) });
    assert_eq!(fetch([lacks_one; 3]).await.missing, [id(7)]);
}

#[tokio::test]
async fn a_busy_node_is_asked_again_and_a_refusal_by_all_nodes_ends_the_call() {
    let refuses: Behaviour = |request, _| {
        assert!(request <= 1, "asked for later pages");
        Err(Status::permission_denied("not a holder"))
    };
    let busy_once: Behaviour =
        |request, record| if request == 0 { Err(Status::unavailable("busy")) } else { Ok(ciphertext(record)) };
    assert_eq!(fetch([busy_once, refuses, refuses]).await.missing, []);
    let fetched = fetch([refuses; 3]).await;
    assert_eq!(fetched.missing.len(), usize::from(RECORDS));
    assert!(fetched.failures.iter().all(|failure| failure.what.contains("not a holder")), "{:?}", fetched.failures);
}
