//! The gRPC service `Courier`, which decrypts a station's courier file and submits its records.
//!
//! Each record waits for the verdict on the one before, because the ledger judges them in that order. The node keeps
//! no progress: a repeated call passes quickly over the records that the ledger already has.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use tamga_ledger::courier::{COURIER_FILE_BYTES_MAX, CourierContent, CourierError, CourierFile};
use tamga_ledger::documents::Document;
use tamga_ledger::verdict::{Refusal, Verdict};
use tokio::sync::Semaphore;
use tokio::time::Instant;
use tonic::{Request, Response, Status};

use super::Site;
use super::printed::{Outcome, submit};
use super::problem::Problem;
use crate::proto::courier_server::Courier;
use crate::proto::{DeliverFileReply, DeliverFileRequest};

pub(super) const REQUEST_BYTES_MAX: usize = COURIER_FILE_BYTES_MAX + 16;
/// The rate-limit cost of one call, without the cost of the file's size.
const DELIVERY_COST: u32 = 100;
/// How long one call submits records. It leaves time for the last verdict within the request's timeout.
const WORK_TIME: Duration = Duration::from_secs(20);
/// The number of records that the node may turn away before it gives up a file. Anyone can write a file, and each
/// refusal costs a signature.
const REFUSALS_MAX: u32 = 20;
/// The number of files that are held in memory, decrypted, at the same time.
const FILES_MAX: usize = 4;

#[derive(Debug)]
pub(super) struct CourierService {
    site: Arc<Site>,
    turns: Semaphore,
}

impl CourierService {
    pub(super) const fn new(site: Arc<Site>) -> Self {
        Self { site, turns: Semaphore::const_new(FILES_MAX) }
    }

    async fn submit_records(&self, submissions: Vec<Bytes>) -> DeliverFileReply {
        let deadline = Instant::now() + WORK_TIME;
        let mut reply = DeliverFileReply { records: submissions.len() as u32, ..DeliverFileReply::default() };
        let mut refusals = 0;
        for submission in submissions {
            let rejection = match submit(&self.site, submission).await {
                Outcome::Judged(Verdict::Accepted(_)) => None,
                Outcome::Judged(Verdict::Refused(refusal)) => Some(refusal.text().to_owned()),
                // The records that follow a protocol would be rejected for good without it.
                Outcome::TurnedAway { code, text } if code != Refusal::Embargo.slug() && refusals < REFUSALS_MAX => {
                    refusals += 1;
                    Some(text)
                }
                Outcome::TurnedAway { text, .. } | Outcome::Unavailable(text) => {
                    reply.obstacle = text;
                    break;
                }
                Outcome::Pending => break,
            };
            reply.accepted += u32::from(rejection.is_none());
            reply.rejected += u32::from(rejection.is_some());
            if let Some(rejection) = rejection.filter(|_| reply.rejection.is_empty()) {
                reply.rejection = rejection;
            }
            if Instant::now() >= deadline {
                break;
            }
        }
        reply
    }
}

#[tonic::async_trait]
impl Courier for CourierService {
    async fn deliver_file(&self, request: Request<DeliverFileRequest>) -> Result<Response<DeliverFileReply>, Status> {
        let site = &self.site;
        let caller = request.extensions().get().copied();
        let file = request.into_inner().file;
        let cost = DELIVERY_COST + site.budgets.price_of_bytes(file.len());
        site.budgets.charge(caller, cost).map_err(Problem::into_grpc)?;
        let _turn = self.turns.try_acquire().map_err(|_| Problem::busy().into_grpc())?;
        let decrypted = site
            .read(move |core| core.decrypt_courier_file(&CourierFile::from_bytes(&file, core.trust().election_id())?));
        let CourierContent { submissions, documents } = decrypted.await.map_err(|error| match error {
            CourierError::NoKey => Status::failed_precondition(error.to_string()),
            _ => Status::invalid_argument(error.to_string()),
        })?;
        let mut reply = self.submit_records(submissions.into_iter().map(|one| Vec::from(one).into()).collect()).await;
        if reply.accepted + reply.rejected < reply.records {
            return Ok(Response::new(reply));
        }
        for (record, packed) in documents {
            let stored = match site.read(move |_| Document::from_bytes(&packed)).await {
                Ok(document) => {
                    site.core.documents().store_document(record, &document).await.map_err(|error| error.to_string())
                }
                Err(error) => Err(error.to_string()),
            };
            if let Err(text) = stored {
                reply.obstacle = text;
            }
        }
        Ok(Response::new(reply))
    }
}
