//! Fetches a holder's encrypted shares. The ledger has the digest of each one, so no node has to be trusted.

use std::collections::BTreeMap;
use std::error::Error as _;
use std::time::Duration;

use bytes::Bytes;
use tamga_ledger::hidden::digest_ciphertext;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::share_request::{SHARE_REQUEST_RECORDS_MAX, sign_share_request};
use tamga_ledger::sign::Signer;
use tokio::time::Instant;
use tonic::Code;

use super::channel::{CallError, NodeChannel, READ_BYTES_MAX};
use super::client::{ClientState, DeviceClient, status_text};
use super::error::Attempt;
use super::failover::{Failover, Schedule};
use crate::proto::GetSharesRequest;

/// The pause before retrying a node that is busy or is rate-limiting this address.
const BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Identifies one holder's encrypted shares in a cell proof, so that they can be fetched.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WantedShare {
    record: RecordId,
    digest: Digest,
}

impl WantedShare {
    /// Creates a request for the shares in the CellProof `record`. `digest` is the digest of this holder's ciphertext,
    /// as listed in that record.
    #[must_use]
    pub const fn new(record: RecordId, digest: Digest) -> Self {
        Self { record, digest }
    }
}

/// The result of [`DeviceClient::fetch_shares`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct FetchedShares {
    /// The holder's shares, still encrypted, keyed by CellProof record id. Each ciphertext matches its expected digest.
    pub ciphertexts: BTreeMap<RecordId, Vec<u8>>,
    /// The records for which no node returned a matching ciphertext.
    pub missing: Vec<RecordId>,
    /// The most recent failure from each node. Failures are listed even if another node later supplied the shares.
    pub failures: Vec<Attempt>,
}

/// The reason a node returned no encrypted shares.
enum PageFailure {
    /// The node asked the caller to retry later.
    Busy(String),
    Failed(String),
}

/// The state of one call of [`DeviceClient::fetch_shares`].
struct ShareFetch<'a> {
    client: &'a ClientState,
    key: &'a dyn Signer,
    began: Instant,
    began_ms: u64,
    ciphertexts: BTreeMap<RecordId, Vec<u8>>,
    failures: BTreeMap<u32, String>,
}

impl DeviceClient {
    /// Fetches a holder's encrypted shares. `key` is the holder's signing key, and `now_ms` is the caller's current
    /// time.
    ///
    /// If one node withholds or alters a ciphertext, it is fetched from the next node. If no node answers at all, the
    /// call ends and reports the remaining shares as missing. `progress` receives the number of ciphertexts fetched so
    /// far. Nodes respond fastest if `wanted` is sorted in ledger order.
    pub async fn fetch_shares(
        &self,
        wanted: &[WantedShare],
        key: &dyn Signer,
        now_ms: u64,
        mut progress: impl FnMut(usize),
    ) -> FetchedShares {
        let mut fetch = ShareFetch {
            client: &self.inner,
            key,
            began: Instant::now(),
            began_ms: now_ms,
            ciphertexts: BTreeMap::new(),
            failures: BTreeMap::new(),
        };
        for page in wanted.chunks(SHARE_REQUEST_RECORDS_MAX) {
            if !fetch.fetch_page(page).await {
                break;
            }
            progress(fetch.ciphertexts.len());
        }
        let ShareFetch { ciphertexts, failures, .. } = fetch;
        let missing = wanted.iter().map(|share| share.record).filter(|id| !ciphertexts.contains_key(id)).collect();
        let failures = failures.into_iter().map(|(node, what)| Attempt { node, what }).collect();
        FetchedShares { ciphertexts, missing, failures }
    }
}

impl ShareFetch<'_> {
    /// Asks the nodes in turn until all the shares in `page` have been fetched. Returns whether any node answered.
    async fn fetch_page(&mut self, page: &[WantedShare]) -> bool {
        let Self { client, key, began, began_ms, .. } = *self;
        let clock_ms = || began_ms.saturating_add(u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX));
        let now = Instant::now();
        let schedule = Schedule::until(now, now + client.options.deadline, client.options.step());
        let mut failover = Failover::new(client, client.first_reader(), schedule, READ_BYTES_MAX);
        let mut has_answer = false;
        while let Some((node_index, (node, reply))) =
            failover.next(|node| client.shares_from(node, page, key, clock_ms())).await
        {
            let what = match reply {
                Ok(ciphertexts) => {
                    has_answer = true;
                    self.keep_matching(page, &ciphertexts)
                }
                Err(PageFailure::Busy(what)) => {
                    self.failures.insert(node, what.clone());
                    failover.retry(node_index, what, BUSY_PAUSE);
                    continue;
                }
                Err(PageFailure::Failed(what)) => Some(what),
            };
            self.failures.extend(what.clone().map(|what| (node, what)));
            if page.iter().all(|share| self.ciphertexts.contains_key(&share.record)) {
                client.prefer_reader(node_index);
                break;
            }
            failover.give_up(node_index, what.unwrap_or_default());
        }
        has_answer
    }

    /// Keeps the ciphertexts that match their digests. If any are missing or altered, returns a message that says how
    /// many.
    fn keep_matching(&mut self, page: &[WantedShare], reply: &[Bytes]) -> Option<String> {
        let mut withheld = 0;
        let mut altered = 0;
        for (index, share) in page.iter().enumerate() {
            match reply.get(index).filter(|ciphertext| !ciphertext.is_empty()) {
                Some(ciphertext) if digest_ciphertext(ciphertext) == share.digest => {
                    self.ciphertexts.insert(share.record, ciphertext.to_vec());
                }
                Some(_) => altered += 1,
                None => withheld += 1,
            }
        }
        (withheld + altered > 0).then(|| format!("ciphertexts missing: {withheld}, altered: {altered}"))
    }
}

impl ClientState {
    /// Requests one page of encrypted shares from a node, and returns the node's id with its unchecked reply.
    async fn shares_from(
        &self,
        channel: &NodeChannel,
        page: &[WantedShare],
        key: &dyn Signer,
        now_ms: u64,
    ) -> (u32, Result<Vec<Bytes>, PageFailure>) {
        let records = page.iter().map(|share| share.record).collect();
        let request = match sign_share_request(key, *self.trust.election_id(), channel.node, now_ms, records) {
            Ok(signed) => GetSharesRequest { request: signed.into() },
            Err(error) => return (channel.node, Err(PageFailure::Failed(error.to_string()))),
        };
        let mut client = channel.shares.clone();
        // A node may need longer for a page than for other replies, because it reads up to a megabyte from disk.
        let reply = match channel.call(self.options.deadline, READ_BYTES_MAX, client.get_shares(request)).await {
            Ok(reply) => Ok(reply.into_inner().ciphertexts),
            // A status sent by the node has no error source, unlike one caused by a connection failure.
            Err(CallError::Status(status))
                if matches!(status.code(), Code::Unavailable | Code::ResourceExhausted)
                    && status.source().is_none() =>
            {
                Err(PageFailure::Busy(status_text(&status)))
            }
            Err(error) => Err(PageFailure::Failed(error.into())),
        };
        (channel.node, reply)
    }
}
