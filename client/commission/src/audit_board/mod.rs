//! The pages on which an audit board enters and signs its count of a unit's paper ballots.
//!
//! The board counts blind: no page shows a unit's reported figures before its count is signed. Hidden counts and the
//! unit's audit code stay in the browser's form, and are never stored or sent to a node.
//!
//! | file | contents |
//! |---|---|
//! | `sheet` | the fields that one unit needs, and how they become an audit count |
//! | `pages` | the list of units, the form, the review and the finding |

mod pages;
mod sheet;

use axum::Router;
use axum::extract::{Path, State as Shared};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use parking_lot::Mutex;
use sheet::CountSheet;
use std::collections::BTreeSet;
use std::sync::Arc;
use tamga_keys::{Key, KeyFile, Passphrases};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::AuditCount;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_paper_audit::{AuditStatus, remaining_units, status};
use tamga_station::pages::kit::{FormData, PageLanguage, redirect, stylesheet};
use tamga_words::Language;

/// The board's access to the ledger. Both methods may block, and return errors as text in the given language.
pub trait BoardLedger: Send + Sync {
    /// Returns the audited state at the latest published checkpoint.
    ///
    /// # Errors
    /// Fails if the ledger cannot be read, or does not pass its audit.
    fn read(&self, language: Language) -> Result<State, String>;

    /// Signs a count with all `keys`, submits it, and waits a limited time for it to be published.
    ///
    /// # Errors
    /// Fails unless a node confirms that the count was accepted.
    fn submit(
        &self,
        unit: UnitId,
        count: &AuditCount,
        keys: &[(PublicKey, Key)],
        language: Language,
    ) -> Result<(), String>;
}

/// An organisation on the audit board. Its key is unlocked only while it signs.
pub struct BoardMember {
    /// The organisation's name in the ledger.
    pub organisation: String,
    /// The organisation's record key.
    pub key: KeyFile,
}

/// Returns the routes for the audit board's pages. Mount them behind the access check of a
/// [`tamga_station::pages::kit::LocalServer`]. `state` is the judging state most recently read from `ledger`.
pub fn board_pages(ledger: Box<dyn BoardLedger>, state: State, members: Vec<BoardMember>) -> Router {
    let board = Board { ledger, members, view: Mutex::new(Arc::new(AuditView::new(state))), signed: Mutex::default() };
    Router::new()
        .route("/board.css", get(async || stylesheet(include_str!("board.css"))))
        .route("/{language}", get(show_list).post(refresh_list))
        .route("/{language}/count/{plan}/{station}/{unit}", get(show_count).post(post_count))
        .with_state(Arc::new(board))
}

/// A unit to be counted under an audit plan. The plan is identified by its entry number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Task {
    unit: UnitId,
    plan_leaf: u64,
}

impl Task {
    fn path(self) -> String {
        format!("/count/{}/{}/{}", self.plan_leaf, self.unit.station, self.unit.unit)
    }
}

/// The state of the paper audit, as of the last checkpoint that the audit board read.
struct AuditView {
    state: State,
    status: Option<AuditStatus>,
    /// The units that still have to be counted for the paper audit.
    open: BTreeSet<Task>,
}

impl AuditView {
    fn new(state: State) -> Self {
        let status = status(&state);
        let mut open = BTreeSet::new();
        for audit in status.iter().flat_map(|status| &status.constituencies) {
            open.extend(
                remaining_units(&state, audit).into_iter().map(|unit| Task { unit, plan_leaf: audit.plan_leaf }),
            );
        }
        Self { state, status, open }
    }
}

struct Board {
    ledger: Box<dyn BoardLedger>,
    members: Vec<BoardMember>,
    view: Mutex<Arc<AuditView>>,
    /// This audit board's counts that a node has accepted. They might not have been published yet.
    signed: Mutex<BTreeSet<Task>>,
}

impl Board {
    fn view(&self) -> Arc<AuditView> {
        Arc::clone(&self.view.lock())
    }

    fn refresh(&self, language: Language) -> Result<(), String> {
        let view = AuditView::new(self.ledger.read(language)?);
        *self.view.lock() = Arc::new(view);
        Ok(())
    }

    /// Handles the form for entering a unit's count. Unless the `step` field is `review` or `sign`, it just displays
    /// the form.
    fn handle_count(&self, task: Task, mut form: FormData, language: Language) -> Response {
        let view = self.view();
        let Some(sheet) = CountSheet::new(&view.state, task) else { return redirect(language, "") };
        if sheet.is_recorded() || self.signed.lock().contains(&task) {
            return pages::render_finding(&view, task, language);
        }
        let step = form.text("step").to_owned();
        let entry = if ["review", "sign"].contains(&step.as_str()) { sheet.read(&mut form, language) } else { None };
        let Some(entry) = entry else { return pages::render_form(&view, &sheet, &form, language) };
        if step == "sign" && self.sign(task, &entry.count, &mut form, language) {
            return redirect(language, &task.path());
        }
        pages::render_review(&view, &sheet, &entry, &self.members, &form, language)
    }

    /// Signs and submits a count, and returns whether it was accepted. If not, `form` says why.
    fn sign(&self, task: Task, count: &AuditCount, form: &mut FormData, language: Language) -> bool {
        if !form.has("independent") {
            form.reject("independent", language.say("A member of this station's commission may not audit it."));
        }
        let mut keys = Vec::new();
        for (index, member) in self.members.iter().enumerate() {
            let field = format!("passphrase{index}");
            match member.key.unlock(&Passphrases::fixed(form.get(&field).unwrap_or_default())) {
                Ok(key) => keys.push((member.key.public_key(), key)),
                Err(error) => form.reject(&field, language.translate_error(&error)),
            }
        }
        if form.has_errors() {
            return false;
        }
        let submitted = self.ledger.submit(task.unit, count, &keys, language);
        match &submitted {
            Ok(()) => drop(self.signed.lock().insert(task)),
            Err(error) => form.reject("", error.as_str()),
        }
        // If this fails, the pages show the earlier checkpoint, and the list offers to try again.
        let _ = self.refresh(language);
        submitted.is_ok()
    }
}

type CountPath = Path<(String, u64, u32, u32)>;

async fn show_list(Shared(board): Shared<Arc<Board>>, PageLanguage(language): PageLanguage) -> Response {
    pages::render_list(&board.view(), None, language)
}

async fn refresh_list(Shared(board): Shared<Arc<Board>>, PageLanguage(language): PageLanguage) -> Response {
    run_blocking(move || match board.refresh(language) {
        Ok(()) => redirect(language, ""),
        Err(error) => pages::render_list(&board.view(), Some(&error), language),
    })
    .await
}

async fn show_count(board: Shared<Arc<Board>>, language: PageLanguage, path: CountPath) -> Response {
    post_count(board, language, path, FormData::default()).await
}

async fn post_count(
    Shared(board): Shared<Arc<Board>>,
    PageLanguage(language): PageLanguage,
    Path((_, plan_leaf, station, unit)): CountPath,
    form: FormData,
) -> Response {
    run_blocking(move || board.handle_count(Task { unit: UnitId { station, unit }, plan_leaf }, form, language)).await
}

async fn run_blocking(work: impl FnOnce() -> Response + Send + 'static) -> Response {
    tokio::task::spawn_blocking(work).await.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}
