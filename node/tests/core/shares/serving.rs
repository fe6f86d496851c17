//! Only its holder can read a ciphertext from a node.

use super::evening::{EVENING, publish, start_lone, start_lone_sealed};
use super::*;
use crate::prelude::*;
use ed25519_dalek::SigningKey;
use http::Request;
use tamga_ledger::codec;
use tamga_ledger::ids::ElectionId;
use tamga_ledger::share_request::sign_share_request;
use tamga_ledger::sign::{Domain, SignedMessage};
use tamga_node::api;
use tamga_node::api::Site;
use tamga_node::proto::reading_client::ReadingClient;
use tamga_node::proto::shares_client::SharesClient;
use tamga_node::proto::submission_client::SubmissionClient;
use tamga_node::proto::{GetSharesRequest, StreamEntriesRequest, SubmitRequest, submit_reply};
use tamga_test_election::remote::holder_key;
use tamga_test_election::{member_key, record_key};
use tonic::Code;

pub(super) fn serve(alone: &Alone) -> (Router, Stopper) {
    let (stopper, stop) = Stopper::new();
    let clock = Arc::new(ManualClock::at(CLOSES_MS));
    (api::router(&Site::new(Arc::clone(&alone.core), Arc::new(Inline), clock, Limits::default(), stop)), stopper)
}

pub(super) fn sign(key: &SigningKey, node: u32, at_ms: u64, records: &[RecordId]) -> Vec<u8> {
    let election = ElectionId::of_genesis(&EVENING.genesis.signed.record);
    sign_share_request(key, election, node, at_ms, records.to_vec()).unwrap()
}

pub(super) async fn fetch(router: &Router, request: Vec<u8>) -> Result<Vec<Bytes>, Code> {
    let reply = SharesClient::new(router.clone()).get_shares(GetSharesRequest { request: request.into() }).await;
    reply.map(|reply| reply.into_inner().ciphertexts).map_err(|status| status.code())
}

#[tokio::test(start_paused = true)]
async fn a_holder_gets_only_its_own_ciphertexts_and_nobody_else_gets_any() {
    let (alone, _) = start_lone(&SimDisk::new(1), Arc::new(Inline)).await;
    let (router, _stopper) = serve(&alone);
    let request = SubmitRequest { correlation: 0, submission: EVENING.proofs[0].clone(), wait_ms: 0 };
    let answer = SubmissionClient::new(router.clone()).submit(request).await.unwrap().into_inner().answer;
    assert!(matches!(answer, Some(submit_reply::Answer::Promise(_))), "{answer:?}");
    submit_accepted(&alone, &EVENING.identification).await;
    publish(&alone, CLOSES_MS).await;
    submit_accepted(&alone, &EVENING.proofs[1]).await;

    // A published proof, an unpublished one, a voter's tag and an unknown record.
    let records =
        [id_of(&EVENING.proofs[0]), id_of(&EVENING.proofs[1]), id_of(&EVENING.identification), RecordId([1; 32])];
    let shares = shares_of(&EVENING.proofs[0]);
    for (ciphertext, holder) in shares.chunks(shares.len() / 3).zip(1..) {
        let fetched = fetch(&router, sign(&holder_key(holder), 1, CLOSES_MS, &records)).await.unwrap();
        assert!(fetched == [ciphertext, &[], &[], &[]], "holder {holder}");
    }

    let of_holder_1: SignedMessage = codec::decode(&sign(&holder_key(1), 1, CLOSES_MS, &records), 4_096).unwrap();
    for (what, request) in [
        ("a stranger", sign(&holder_key(9), 1, CLOSES_MS, &records)),
        ("the commission", sign(&record_key(1), 1, CLOSES_MS, &records)),
        ("the station", sign(&member_key(1, 1), 1, CLOSES_MS, &records)),
        ("another holder's name", SignedMessage::seal(&holder_key(2), Domain::Inquiry, of_holder_1.message)),
        ("replayed by another node", sign(&holder_key(1), 2, CLOSES_MS, &records)),
        ("replayed later", sign(&holder_key(1), 1, CLOSES_MS - 60_001, &records)),
    ] {
        assert_eq!(fetch(&router, request).await.err(), Some(Code::PermissionDenied), "{what}");
    }
    let too_many = sign(&holder_key(1), 1, CLOSES_MS, &[records[0]; 33]);
    assert_eq!(fetch(&router, too_many).await.err(), Some(Code::InvalidArgument));
    alone.core.shutdown().await;
}

#[tokio::test(start_paused = true)]
async fn no_public_route_has_shares_after_the_voting_seal_makes_tags_public() {
    let (alone, _) = start_lone_sealed(Stage::Voting).await;
    let (router, _stopper) = serve(&alone);
    let id = id_of(&EVENING.proofs[0]);
    let leaf = alone.core.lookup(&id).unwrap();
    let size = alone.core.store().size();
    let mut responses = Vec::new();
    for path in [
        format!("/tile/confidential/000.p/{size}"),
        format!("/tile/entries/000.p/{size}"),
        format!("/api/v1/entries/{leaf}"),
        format!("/api/v1/records/{id}"),
        format!("/api/v1/receipts/{leaf}"),
        format!("/en/records/{leaf}"),
    ] {
        let response = router.clone().oneshot(Request::get(&path).body(Body::empty()).unwrap()).await.unwrap();
        assert!(response.status().is_success(), "{path}: {}", response.status());
        responses.push(to_bytes(response.into_body(), 1 << 24).await.unwrap());
    }
    let all = StreamEntriesRequest { first_leaf: 0, count: 0 };
    let mut stream = ReadingClient::new(router).stream_entries(all).await.unwrap().into_inner();
    while let Some(bundle) = stream.message().await.unwrap() {
        responses.extend(bundle.entries.into_iter().chain(bundle.confidential));
    }
    let is_served =
        |needle: &[u8]| responses.iter().any(|body| body.windows(needle.len()).any(|bytes| bytes == needle));
    assert!(is_served(&shares_of(&EVENING.identification)), "the search finds a body that is public");
    let start = &shares_of(&EVENING.proofs[0])[..24];
    let base64 = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, start);
    assert!(!is_served(start) && !is_served(hex::encode(start).as_bytes()) && !is_served(base64.as_bytes()));
    alone.core.shutdown().await;
}
