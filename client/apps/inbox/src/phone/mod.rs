//! The volunteer's page with its API, and the typist's masking tool.
//!
//! | file | contents |
//! |---|---|
//! | `page` | the page and its service worker, which are the same for every volunteer and election |
//! | `forms` | the election's fields and checks, as data for the page's script |
//! | `upload` | receives a copy with its photographs |
//! | `mask` | blacks out faces and names |
//! | `phone.js`, `form.js` | the list of copies, and the form |
//! | `queue.js`, `worker.js` | storage on the phone, sending, and working offline |
//! | `signals.js` | "I have arrived", "They refused me a copy" and "I need help" |
//! | `common.js` | what the page and the masking tool share |
//!
//! A link carries its token in the fragment, which browsers never put in a request or a referrer. The page sends the
//! token in the `Authorization` header, so no access log has it, and no other site can make a phone use it.

mod forms;
mod mask;
mod page;
#[cfg(test)]
mod tests;
mod upload;

use crate::signals::{Signal, SignalKind, SignalStatus};
use crate::{CopyStatus, Inbox, InboxError, Person, Role, SetAsideReason};
use axum::extract::{FromRequestParts, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use forms::Forms;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use tamga_words::Language;

pub(crate) use mask::routes as staff_routes;

/// The state that the phones' requests share.
#[derive(Default)]
struct PhoneState {
    forms: OnceLock<Forms>,
    uploads: upload::UploadLimits,
}

impl PhoneState {
    fn forms(&self, inbox: &Inbox) -> &Forms {
        self.forms.get_or_init(|| Forms::new(inbox.election()))
    }
}

/// Returns the public routes, which are all under `/v/`.
pub(crate) fn routes() -> Router<Inbox> {
    page::routes()
        .route("/v/api/link", get(describe_link))
        .route("/v/api/forms", get(serve_forms))
        .route("/v/api/copies", post(upload::receive))
        .route("/v/api/pages", post(upload::receive_page))
        .route("/v/api/signals", post(receive_signal))
        .route("/v/api/forget", post(forget_link))
        .layer(Extension(Arc::<PhoneState>::default()))
}

/// Returns the part of a volunteer's link that follows the inbox's address.
pub(crate) fn link_path(token: &str) -> String {
    format!("/v/#{token}")
}

/// Returns a text in every language, by the language's code, because the phone may change its language while offline.
fn translate_all(text: impl Fn(Language) -> String) -> Value {
    Language::ALL.into_iter().map(|language| (tamga_web::language_code(language), text(language))).collect()
}

/// A failed request. The phone gives up on a copy only after status 422, and otherwise tries again.
struct Failure {
    status: StatusCode,
    text: Value,
}

impl Failure {
    fn new(status: StatusCode, text: impl Fn(Language) -> &'static str) -> Self {
        Self { status, text: translate_all(|language| text(language).to_owned()) }
    }
}

impl From<InboxError> for Failure {
    fn from(error: InboxError) -> Self {
        let status = match error {
            InboxError::Link => StatusCode::UNAUTHORIZED,
            // The details may name the server's files.
            _ if error.is_temporary() => {
                return Self::new(StatusCode::SERVICE_UNAVAILABLE, |language| {
                    language.say("The inbox cannot store copies at the moment. If this lasts, call your coordinator.")
                });
            }
            _ => StatusCode::UNPROCESSABLE_ENTITY,
        };
        Self { status, text: translate_all(|language| language.translate_error(&error)) }
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        (self.status, Json(json!({ "error": self.text }))).into_response()
    }
}

/// The volunteer whose token a request carries.
struct Volunteer(Person);

impl FromRequestParts<Inbox> for Volunteer {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, inbox: &Inbox) -> Result<Self, Failure> {
        let token = read_token(&parts.headers)?;
        let person = inbox.run(move |inbox| inbox.find_link(&token)).await?;
        if person.role == Role::Volunteer { Ok(Self(person)) } else { Err(InboxError::Link.into()) }
    }
}

fn read_token(headers: &HeaderMap) -> Result<String, InboxError> {
    let value = headers.get(header::AUTHORIZATION).and_then(|value| value.to_str().ok());
    value.and_then(|value| value.strip_prefix("Bearer ")).map(str::to_owned).ok_or(InboxError::Link)
}

/// Ends a link at its holder's request, because it stays in the browser's history.
async fn forget_link(State(inbox): State<Inbox>, _: Volunteer, headers: HeaderMap) -> Result<Json<Value>, Failure> {
    inbox.run(move |inbox| inbox.sign_out(&read_token(&headers)?)).await?;
    Ok(Json(json!({})))
}

#[derive(Deserialize)]
struct SentSignal {
    id: String,
    kind: SignalKind,
    station: u32,
    #[serde(default)]
    age_ms: u64,
}

async fn receive_signal(
    State(inbox): State<Inbox>,
    Volunteer(sender): Volunteer,
    Json(SentSignal { id, kind, station, age_ms }): Json<SentSignal>,
) -> Result<Json<Value>, Failure> {
    let at_ms = inbox.now_ms().saturating_sub(age_ms);
    let signal = Signal { person: sender.id, id: id.clone(), kind, station, at_ms, status: SignalStatus::Delivered };
    let accept = move |inbox: &Inbox| {
        inbox.accept_signal(&sender, signal)?;
        inbox.read(|state| state.signals.sent_by(sender.id).iter().find(|one| one.id == id).map(|one| one.status))
    };
    Ok(Json(json!({ "status": inbox.run(accept).await? })))
}

/// Answers with the volunteer's stations, those that need a new photograph, the digest of the forms, and the copies
/// that the inbox has. The phone sends any others again.
async fn describe_link(
    State(inbox): State<Inbox>,
    Extension(state): Extension<Arc<PhoneState>>,
    Volunteer(person): Volunteer,
) -> Result<Json<Value>, Failure> {
    let describe = move |inbox: &Inbox| {
        inbox.note_opened_link(person.id)?;
        let mut held = BTreeMap::new();
        let copies = inbox.copies_from(person.id)?;
        let mut resend = BTreeSet::new();
        // Copies are in order of arrival, so each unit's last one decides.
        for (copy, status) in copies {
            if copy.is_rehearsal {
                held.insert(copy.sent.id, "rehearsal");
                continue;
            }
            held.insert(copy.sent.id, if copy.is_secured { "secured" } else { "stored" });
            if matches!(status, CopyStatus::SetAside(SetAsideReason::Unreadable | SetAsideReason::NotAProtocol)) {
                resend.insert((copy.station, copy.unit));
            } else {
                resend.remove(&(copy.station, copy.unit));
            }
        }
        let resend: BTreeSet<u32> = resend.into_iter().map(|(station, _)| station).collect();
        let forms = &state.forms(inbox).digest;
        Ok(Json(json!({ "stations": person.stations, "resend": resend, "forms": forms, "copies": held })))
    };
    inbox.run(describe).await
}

async fn serve_forms(
    State(inbox): State<Inbox>,
    Extension(state): Extension<Arc<PhoneState>>,
    _: Volunteer,
) -> Response {
    let json = inbox.run(move |inbox| state.forms(inbox).json.clone()).await;
    ([(header::CONTENT_TYPE, "application/json")], json).into_response()
}
