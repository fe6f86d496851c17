//! Receives a copy from a phone: each photograph by itself, and then one line of JSON with their digests.
//!
//! The body is spooled to disk, so a slow phone holds little memory, and only a few complete uploads are processed at
//! once. The answer is sent after the photographs and then the journal have been synced. A crash before that loses
//! nothing, because the phone still has the copy and sends it again under the same id.

use super::{Failure, PhoneState, Volunteer};
use crate::review::COPIES_PER_LINK_MAX;
use crate::{IMAGES_MAX, Inbox, InboxError, Spool, Submission};
use axum::body::{Body, HttpBody as _};
use axum::extract::State;
use axum::http::StatusCode;
use axum::{Extension, Json};
use http_body_util::BodyExt as _;
use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tamga_ledger::ids::Digest;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

/// The maximum size of one photograph. The page shrinks them to about a fifth of this.
pub(super) const PAGE_BYTES_MAX: usize = 2 << 20;
/// The maximum size of a copy without its photographs.
const COPY_BYTES_MAX: usize = 16 << 10;
/// The amount that an upload collects in memory before it is spooled.
const CHUNK_BYTES: usize = 32 << 10;
/// An upload is dropped if nothing arrives for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);
/// The number of uploads that one link may have open. A phone may retry before its broken connections have timed out.
pub(super) const UPLOADS_PER_LINK: usize = 3;
/// The number of complete uploads in memory.
const STORED_AT_ONCE: usize = 8;

/// Bounds the memory that all uploads use, and the share of one link.
pub(super) struct UploadLimits {
    by_person: Mutex<BTreeMap<u32, Arc<Semaphore>>>,
    storing: Arc<Semaphore>,
    /// The number of single photographs that each link has sent since the server started.
    pages: Mutex<BTreeMap<u32, usize>>,
}

impl Default for UploadLimits {
    fn default() -> Self {
        Self { pages: Mutex::default(), by_person: Mutex::default(), storing: Arc::new(Semaphore::new(STORED_AT_ONCE)) }
    }
}

impl UploadLimits {
    pub(super) fn admit(&self, person: u32) -> Result<OwnedSemaphorePermit, Failure> {
        let mut by_person = self.by_person.lock();
        let permits = by_person.entry(person).or_insert_with(|| Arc::new(Semaphore::new(UPLOADS_PER_LINK)));
        Arc::clone(permits).try_acquire_owned().map_err(|_| interrupted(StatusCode::TOO_MANY_REQUESTS))
    }
}

/// A copy as a phone sends it.
#[derive(Deserialize)]
struct SentCopy {
    id: String,
    election: String,
    station: u32,
    unit: u32,
    figures: Vec<u32>,
    /// The photographs, which were sent before.
    images: Vec<Digest>,
    /// How long ago the copy was made. Unlike a time, this does not depend on the phone's clock being right.
    #[serde(default)]
    age_ms: u64,
}

fn interrupted(status: StatusCode) -> Failure {
    Failure::new(status, |language| language.say("Sending was interrupted, and will be tried again."))
}

fn malformed() -> Failure {
    Failure::new(StatusCode::UNPROCESSABLE_ENTITY, |language| {
        language.say("The copy is empty, damaged or too large. Take the photographs again.")
    })
}

pub(super) async fn receive(
    State(inbox): State<Inbox>,
    Extension(state): Extension<Arc<PhoneState>>,
    Volunteer(person): Volunteer,
    body: Body,
) -> Result<Json<Value>, Failure> {
    store_body(inbox, state, person.id, body, store_copy).await
}

pub(super) async fn receive_page(
    State(inbox): State<Inbox>,
    Extension(state): Extension<Arc<PhoneState>>,
    Volunteer(person): Volunteer,
    body: Body,
) -> Result<Json<Value>, Failure> {
    store_body(inbox, state, person.id, body, store_page).await
}

/// Stores the body that a person has sent, and returns the answer.
type Store = fn(&Inbox, &PhoneState, u32, &[u8]) -> Result<Value, Failure>;

async fn store_body(
    inbox: Inbox,
    state: Arc<PhoneState>,
    person: u32,
    body: Body,
    store: Store,
) -> Result<Json<Value>, Failure> {
    let admitted = state.uploads.admit(person)?;
    let spool = spool_body(&inbox, body).await?;
    let turn = Arc::clone(&state.uploads.storing).acquire_owned().await;
    let store = move |inbox: &Inbox| {
        // The work continues if the phone disconnects, so the permits must last as long as it does.
        let _permits = (admitted, turn);
        store(inbox, &state, person, &spool.read()?)
    };
    Ok(Json(inbox.run(store).await?))
}

async fn spool_body(inbox: &Inbox, mut body: Body) -> Result<Spool, Failure> {
    if body.size_hint().lower() > PAGE_BYTES_MAX as u64 {
        return Err(malformed());
    }
    let mut spool = inbox.run(Inbox::spool).await?;
    let mut chunk = Vec::new();
    let mut bytes = 0;
    loop {
        let frame = timeout(STALL_TIMEOUT, body.frame()).await.ok().and_then(|frame| frame.transpose().ok());
        let frame = frame.ok_or_else(|| interrupted(StatusCode::REQUEST_TIMEOUT))?;
        let is_last = frame.is_none();
        if let Some(data) = frame.and_then(|frame| frame.into_data().ok()) {
            bytes += data.len();
            if bytes > PAGE_BYTES_MAX {
                return Err(malformed());
            }
            chunk.extend_from_slice(&data);
        }
        if is_last || chunk.len() >= CHUNK_BYTES {
            let chunk = std::mem::take(&mut chunk);
            spool = inbox.run(move |_| spool.append(&chunk).map(|()| spool)).await?;
        }
        if is_last {
            return Ok(spool);
        }
    }
}

fn store_page(inbox: &Inbox, state: &PhoneState, person: u32, body: &[u8]) -> Result<Value, Failure> {
    let count = *state.uploads.pages.lock().entry(person).and_modify(|count| *count += 1).or_insert(1);
    if count > COPIES_PER_LINK_MAX * IMAGES_MAX {
        return Err(InboxError::TooManyCopies.into());
    }
    Ok(json!({ "image": inbox.store_image(body)? }))
}

/// Stores a copy durably, and answers with the id that the phone gave it.
fn store_copy(inbox: &Inbox, state: &PhoneState, person: u32, body: &[u8]) -> Result<Value, Failure> {
    if body.len() > COPY_BYTES_MAX {
        return Err(malformed());
    }
    let SentCopy { id, election, station, unit, figures, images, age_ms } =
        serde_json::from_slice(body).map_err(|_| malformed())?;
    if election != state.forms(inbox).election {
        return Err(Failure::new(StatusCode::UNPROCESSABLE_ENTITY, |language| {
            language.say("This copy was made for another election.")
        }));
    }
    inbox.accept_aged(person, Submission { id: id.clone(), station, unit, figures, images }, age_ms)?;
    Ok(json!({ "delivered": id }))
}
