//! The gRPC service `Shares`, which gives a holder its own ciphertexts. No other public route reads class S.

use std::sync::Arc;

use bytes::Bytes;
use tamga_ledger::kinds::ConfidentialClass;
use tamga_ledger::share_request::{ShareRequestError, VerifiedShareRequest};
use tamga_ledger::tree::TreeSize;
use tamga_store::{Confidential, StoreError};
use tonic::{Request, Response, Status};

use super::Site;
use super::problem::Problem;
use crate::core::Core;
use crate::proto::shares_server::Shares;
use crate::proto::{GetSharesReply, GetSharesRequest};

/// The rate-limit cost of one request for encrypted shares. Each request needs one signature check. The disk is only
/// read if the signer is a holder.
const SHARES_COST: u32 = 20;

/// The gRPC service `Shares`.
#[derive(Debug, Clone)]
pub(super) struct SharesService {
    site: Arc<Site>,
}

impl SharesService {
    pub(super) const fn new(site: Arc<Site>) -> Self {
        Self { site }
    }
}

#[tonic::async_trait]
impl Shares for SharesService {
    async fn get_shares(&self, request: Request<GetSharesRequest>) -> Result<Response<GetSharesReply>, Status> {
        let published = self.site.published_size().map_err(Problem::into_grpc)?;
        let caller = request.extensions().get().copied();
        self.site.device_budgets.charge(caller, SHARES_COST).map_err(Problem::into_grpc)?;
        let core = Arc::clone(&self.site.core);
        let signed = request.into_inner().request;
        let read = move || {
            let request = core.verify_share_request(&signed).map_err(|error| refusal(&error))?;
            read_ciphertexts(&core, &request, published).map_err(|error| Problem::internal(&error).into_grpc())
        };
        let ciphertexts = self.site.capacity.device_threads.run(read).await?;
        let served = ciphertexts.iter().filter(|ciphertext| !ciphertext.is_empty()).count();
        metrics::counter!("tamga_shares_served_total").increment(served as u64);
        Ok(Response::new(GetSharesReply { ciphertexts }))
    }
}

fn refusal(error: &ShareRequestError) -> Status {
    match error {
        ShareRequestError::Codec(_) | ShareRequestError::Content => Status::invalid_argument(error.to_string()),
        _ => Status::permission_denied(error.to_string()),
    }
}

/// Reads the holder's encrypted shares from each requested record. The result is empty for a record that has none.
/// Blocks.
fn read_ciphertexts(
    core: &Core,
    request: &VerifiedShareRequest,
    published: TreeSize,
) -> Result<Vec<Bytes>, StoreError> {
    if core.has_retention_ended() {
        return Ok(vec![Bytes::new(); request.records().len()]);
    }
    let mut bodies = core.store().bodies();
    let read = |id| {
        // Half an id is enough: any record yields only this holder's ciphertext, and the holder checks its digest.
        let Some(leaf) = core.lookup_by_prefix(id).filter(|leaf| leaf.within(published).is_ok()) else {
            return Ok(Bytes::new());
        };
        Ok(match bodies.read(leaf)? {
            Confidential::Kept { class, body } if class == ConfidentialClass::Shares as u8 => {
                request.select(&body).map(Bytes::copy_from_slice).unwrap_or_default()
            }
            Confidential::Kept { .. } | Confidential::Erased { .. } | Confidential::None => Bytes::new(),
        })
    };
    request.records().iter().map(read).collect()
}
