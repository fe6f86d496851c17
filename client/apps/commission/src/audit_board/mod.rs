//! The pages on which an audit board enters and signs its count of a unit's paper ballots.
//!
//! The board counts blind: no page shows a unit's reported figures, or another board's, before the count is signed.
//! Hidden counts and the unit's audit code stay in the browser's form, and are never stored or sent to a node.
//!
//! | file | contents |
//! |---|---|
//! | `view` | the units and piles that this board may count |
//! | `sheet` | the fields that one unit needs, their checks, and how they become an audit count |
//! | `pages` | the list of units, the form, the review and the finding |
//! | `keys`, `members` | the members' own keys, and the page that creates them |

pub mod keys;
mod members;
mod pages;
mod sheet;
#[cfg(test)]
pub(crate) mod tests;
mod view;

use axum::Router;
use axum::extract::{Path, State as Shared};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use keys::{BoardKeyError, KeyFolder};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sheet::{BoardEntry, CountSheet};
use std::sync::Arc;
use tamga_keys::{Key, KeyFile, Passphrases};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::PileCount;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_web::{FormData, PageLanguage, redirect, stylesheet};
use tamga_words::Language;
use view::{AuditView, BoardView, Task, spans_two_organisations};

/// The board's access to the ledger. All methods may block, and return errors as text in the given language.
pub trait BoardLedger: Send + Sync {
    /// Returns the audited state at the latest published checkpoint.
    ///
    /// # Errors
    /// Fails if the ledger cannot be read, or does not pass its audit.
    fn read(&self, language: Language) -> Result<State, String>;

    /// Signs a count with all `keys`, submits it, and waits a limited time for it to be published. The flag says that
    /// the board had no audit code, which the record must state.
    ///
    /// # Errors
    /// Fails unless a node confirms that the count was accepted.
    fn submit(
        &self,
        unit: UnitId,
        count: (&PileCount, bool),
        keys: &[(PublicKey, Key)],
        language: Language,
    ) -> Result<(), String>;
}

/// A member of the audit board. Their key is unlocked only while it signs.
pub struct BoardMember {
    /// The name of the member's organisation in the ledger.
    pub organisation: String,
    /// The key that the organisation has delegated to the member.
    pub key: KeyFile,
}

/// Returns the routes for the pages of an audit board, whose members create their own keys in `folder`. Mount them
/// behind the access check of a [`tamga_web::LocalServer`]. `state` is the state most recently read from `ledger`.
///
/// # Errors
/// Fails if the folder or one of its keys cannot be read.
pub fn board_pages(ledger: Box<dyn BoardLedger>, state: State, folder: KeyFolder) -> Result<Router, BoardKeyError> {
    let members = folder.members()?;
    Ok(router(Board::new(ledger, state, members, folder)))
}

fn router(board: Board) -> Router {
    Router::new()
        .route("/board.css", get(async || stylesheet(include_str!("board.css"))))
        .route("/{language}", get(show_list).post(show_list_again))
        .route("/{language}/members", get(show_members).post(post_member))
        .route("/{language}/members/{key}", get(download_request))
        .route("/{language}/count/{plan}/{station}/{unit}", get(show_count).post(post_count))
        .route("/{language}/count/{plan}/{station}/{unit}/finding", get(show_finding))
        .with_state(Arc::new(board))
}

struct Board {
    ledger: Box<dyn BoardLedger>,
    folder: KeyFolder,
    view: Mutex<BoardView>,
}

/// The piles that a board has signed, kept so that a restart during a stalled publication does not ask for them again.
#[derive(Default, Serialize, Deserialize)]
struct SignedPiles {
    /// The published size when they were saved. Once the ledger has grown, it says itself what was counted.
    size: u64,
    /// Each pile's plan, station, unit and constituency.
    piles: Vec<(u64, u32, u32, u32)>,
}

impl Board {
    fn new(ledger: Box<dyn BoardLedger>, state: State, members: Vec<BoardMember>, folder: KeyFolder) -> Self {
        // Without the file, the board can only be asked for a count that the ledger then rejects.
        let saved = folder.signed_file().read_json::<SignedPiles>().ok().flatten();
        let saved = saved.filter(|saved| saved.size >= state.size().get()).unwrap_or_default();
        let to_pile = |(plan_leaf, station, unit, pile)| (Task { unit: UnitId { station, unit }, plan_leaf }, pile);
        let view = BoardView {
            audit: Arc::new(AuditView::new(state)),
            members: members.into_iter().map(Arc::new).collect(),
            signed: saved.piles.into_iter().map(to_pile).collect(),
            read_error: None,
        };
        Self { ledger, folder, view: Mutex::new(view) }
    }

    fn view(&self) -> BoardView {
        self.view.lock().clone()
    }

    fn refresh(&self, language: Language) -> Result<(), String> {
        let audit = AuditView::new(self.ledger.read(language)?);
        let mut view = self.view.lock();
        // Another request may have read a later state meanwhile.
        if audit.state.size() >= view.state().size() {
            view.audit = Arc::new(audit);
        }
        Ok(())
    }

    /// Reads the ledger again, for a page that shows a status. If that fails, the page says so.
    fn read_view(&self, language: Language) -> BoardView {
        let read_error = self.refresh(language).err();
        BoardView { read_error, ..self.view() }
    }

    /// Handles the form for entering a unit's count. Unless the `step` field is `review` or `sign`, it just displays
    /// the form.
    fn handle_count(&self, task: Task, mut form: FormData, language: Language) -> Response {
        let view = self.view();
        let Some(sheet) = CountSheet::new(&view, task) else { return redirect(language, &task.finding_path()) };
        let step = form.text("step").to_owned();
        let entry = if ["review", "sign"].contains(&step.as_str()) { sheet.read(&mut form, language) } else { None };
        let Some(entry) = entry else { return pages::render_form(&view, &sheet, &form, language) };
        if step == "sign"
            && let Some(keys) = unlock_signers(&view, &sheet, &mut form, language)
        {
            match self.submit(&sheet, &entry, &keys, language) {
                Ok(()) => return redirect(language, &task.finding_path()),
                Err(error) => form.reject("", error),
            }
        }
        pages::render_review(&view, &sheet, &entry, &form, language)
    }

    fn submit(
        &self,
        sheet: &CountSheet<'_>,
        BoardEntry { count, lacks_code, .. }: &BoardEntry,
        keys: &[(PublicKey, Key)],
        language: Language,
    ) -> Result<(), String> {
        let task = sheet.assignment.task;
        let piles = sheet.assignment.piles.iter().copied();
        let count = PileCount::new(count.clone(), piles.clone().collect());
        let submitted = self.ledger.submit(task.unit, (&count, *lacks_code), keys, language);
        if submitted.is_ok() {
            self.view.lock().signed.extend(piles.map(|pile| (task, pile)));
        }
        // If this fails, the next page tries again.
        let _ = self.refresh(language);
        submitted?;
        self.save_signed(language)
    }

    fn save_signed(&self, language: Language) -> Result<(), String> {
        let view = self.view.lock();
        let unpublished = view.signed.iter().filter(|(task, _)| view.awaits_publication(*task));
        let piles = unpublished.map(|(task, pile)| (task.plan_leaf, task.unit.station, task.unit.unit, *pile));
        let signed = SignedPiles { size: view.state().size().get(), piles: piles.collect() };
        if signed.piles.is_empty() {
            return Ok(());
        }
        self.folder.signed_file().write_json(&signed).map_err(|error| language.translate_error(&error))
    }
}

/// Unlocks the keys that sign a count. If that fails, or the signers are not a valid board, `form` says why.
fn unlock_signers(
    view: &BoardView,
    sheet: &CountSheet<'_>,
    form: &mut FormData,
    language: Language,
) -> Option<Vec<(PublicKey, Key)>> {
    if !form.has("independent") {
        form.reject(
            "independent",
            language.say("Tick this box if it is true. Otherwise another board must count here."),
        );
    }
    let mut signers = view.signers(sheet.assignment.task);
    // An absent member leaves their field empty.
    signers.retain(|(field, member)| member.key.is_clear() || !form.text(field).is_empty());
    if !spans_two_organisations(signers.iter().map(|(_, member)| *member)) {
        form.reject("", language.say("Members of at least two organisations must sign."));
    }
    let mut keys = Vec::new();
    for (field, member) in signers {
        match member.key.unlock(&Passphrases::fixed(form.get(&field).unwrap_or_default())) {
            Ok(key) => keys.push((member.key.public_key(), key)),
            Err(error) => form.reject(&field, language.translate_error(&error)),
        }
    }
    (!form.has_errors()).then_some(keys)
}

type SharedBoard = Shared<Arc<Board>>;
type CountPath = Path<(String, u64, u32, u32)>;

fn parse_task(Path((_, plan_leaf, station, unit)): CountPath) -> Task {
    Task { unit: UnitId { station, unit }, plan_leaf }
}

async fn show_list(Shared(board): SharedBoard, PageLanguage(language): PageLanguage) -> Response {
    run_blocking(move || pages::render_list(&board.read_view(language), language)).await
}

async fn show_list_again(PageLanguage(language): PageLanguage) -> Response {
    redirect(language, "")
}

async fn show_members(Shared(board): SharedBoard, PageLanguage(language): PageLanguage) -> Response {
    run_blocking(move || members::render(&board.read_view(language), &FormData::default(), language)).await
}

async fn post_member(Shared(board): SharedBoard, PageLanguage(language): PageLanguage, form: FormData) -> Response {
    run_blocking(move || board.add_member(form, language)).await
}

async fn download_request(Shared(board): SharedBoard, Path((_, key)): Path<(String, String)>) -> Response {
    run_blocking(move || board.download_request(&key).unwrap_or_else(|| StatusCode::NOT_FOUND.into_response())).await
}

async fn show_count(board: SharedBoard, language: PageLanguage, path: CountPath) -> Response {
    post_count(board, language, path, FormData::default()).await
}

async fn post_count(
    Shared(board): SharedBoard,
    PageLanguage(language): PageLanguage,
    path: CountPath,
    form: FormData,
) -> Response {
    run_blocking(move || board.handle_count(parse_task(path), form, language)).await
}

async fn show_finding(Shared(board): SharedBoard, PageLanguage(language): PageLanguage, path: CountPath) -> Response {
    run_blocking(move || pages::render_finding(&board.read_view(language), parse_task(path), language)).await
}

async fn run_blocking(work: impl FnOnce() -> Response + Send + 'static) -> Response {
    tokio::task::spawn_blocking(work).await.unwrap_or_else(|_| StatusCode::INTERNAL_SERVER_ERROR.into_response())
}
