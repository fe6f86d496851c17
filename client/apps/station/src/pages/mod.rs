//! The desk's browser interface, which is reachable only from this machine.
//!
//! | module | purpose |
//! |---|---|
//! | `layout` | the station's header, navigation and footer |
//! | `identify` | one input field, and the answer in large letters |
//! | `confirm` | the check that a typed number belongs to the person at the desk |
//! | `answers` | the most recent answers, by which pages and devices refer to a voter |
//! | `equipment` | the settings of the reader and the receipt printer, and the voter's slip |
//! | `desks` | a room with several desks |
//! | `spare` | preparing a spare computer, and taking over with it |
//! | `recount` | the notice of an ordered recount |
//! | `day` | the current state of the unit's day |
//! | `offline` | the offline allowance, and whether the connection is back |
//! | `reports` | the reports that members can sign next, from opening to closing |
//! | `scanner` | the ballot scanner's counts, typed in or read from a file |
//! | `protocol` | the hand count: entered twice, signed and printed |
//! | `figures` | the labels and tables of a protocol's figures |
//! | `cases` | complaints and disputed admissions, with their printed slips |
//! | `finish` | the checklist that ends the day |
//! | `scan`, `courier` | attaching a scan of the signed protocol; saving unsent records for a courier |
//! | `paper` | printable lists and forms, in case the machines fail |
//! | `members` | signing with the members' own key files and passphrases |
//! | `seats` | the station's seats, and warnings about too few or too many keys |
//! | `device` | the local API for vendors' terminals and ballot scanners |
//!
//! To add a page, create a file with a `routes` function, and add a line to [`StationPages::mount`] and to
//! `layout::navigation`.

mod answers;
mod cases;
mod confirm;
mod courier;
mod day;
mod desks;
mod device;
mod equipment;
mod figures;
mod finish;
mod identify;
mod layout;
mod members;
mod offline;
mod paper;
mod protocol;
mod recount;
mod reports;
mod scan;
mod scanner;
pub(crate) mod seats;
mod spare;

pub(crate) use layout::{place_title, place_title_of_desk, render_unusable_file};
pub use members::{MemberRole, SigningMember};

use crate::{Desk, ReportOutcome};
use answers::AnswerLog;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use confirm::PendingVoter;
use maud::Html;
use std::collections::VecDeque;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use tamga_import::table::TableReading;
use tamga_keys::Key;
use tamga_ledger::kinds::Phase;
use tamga_platform::disk::Disk;
use tamga_web::{FormData, LocalServer, ServerHandle};
use tamga_words::Language;

/// The settings and dependencies of the station's pages.
pub struct SitePlan {
    /// The desk that the pages operate.
    pub desk: Arc<Desk>,
    /// The members who can sign the unit's reports here.
    pub members: Vec<SigningMember>,
    /// The number of members who must sign.
    pub quorum: usize,
    /// The disk from which the members' keys are read.
    pub disk: Arc<dyn Disk>,
    /// The language in which the station's pages initially open.
    pub language: Language,
    /// The address of the public site (`http://host:port`), for the QR code on the printed protocol.
    pub site: Option<String>,
    /// The browser's access token, which is part of the start URL: 32 random bytes, new for each run.
    pub browser_token: String,
    /// The access token of an identification device on this machine: 32 random bytes.
    pub device_token: String,
    /// Whether the election is a rehearsal.
    pub rehearsal: bool,
}

/// A link in the navigation: its path, and a function that returns its title.
type ExtraLink = (&'static str, fn(Language) -> &'static str);

/// Renders a notice above every page.
type Banner = Box<dyn Fn(Language) -> Html + Send + Sync>;

/// The state that the page handlers share.
struct PageState {
    /// The settings for the pages. The member list in these settings is not used. The current list is in `members`.
    plan: SitePlan,
    members: Mutex<Vec<SigningMember>>,
    /// Each member's role, paired with the path of their key file.
    roles: Mutex<Vec<(PathBuf, MemberRole)>>,
    /// The name and role of each appointed member who has no key here, and so only signs the paper.
    members_without_keys: Mutex<Vec<(String, MemberRole)>>,
    links: Mutex<Vec<ExtraLink>>,
    /// A callback that renders extra content for the end-of-day checklist once the day is finished.
    after_finish: OnceLock<fn(Language) -> Html>,
    banner: OnceLock<Banner>,
    /// The path of the offline voter list, if it could not be read when the desk was opened.
    unusable_list: OnceLock<PathBuf>,
    notices: Mutex<Notices>,
    answers: Mutex<AnswerLog>,
    /// The personal numbers that have been typed and are awaiting confirmation, oldest first.
    pending: Mutex<VecDeque<PendingVoter>>,
}

/// The outcomes of recent form submissions, kept so that they can be shown after the redirect.
#[derive(Default)]
struct Notices {
    /// How the scanner's file was last imported.
    scanner_reading: Option<TableReading>,
    /// The last signed report and its outcome.
    signed: Option<(Phase, ReportOutcome)>,
    /// The message to show about the latest submission of the protocol form, if any. It lists the flags that the ledger
    /// raised on the protocol.
    remark: Option<String>,
}

impl PageState {
    fn desk(&self) -> &Desk {
        &self.plan.desk
    }

    /// Returns how many members must sign a hand protocol, a key replacement or the report of an unused mobile box.
    fn protocol_quorum(&self) -> usize {
        self.desk().context().protocol_quorum().max(self.plan.quorum)
    }

    fn notices(&self) -> MutexGuard<'_, Notices> {
        lock(&self.notices)
    }
}

/// Hides the members' pages at a further desk. The check is made for each request, because the desk may take over.
async fn hide_at_further_desk(State(site): State<Arc<PageState>>, request: Request, next: Next) -> Response {
    if site.desk().context().is_further() { StatusCode::NOT_FOUND.into_response() } else { next.run(request).await }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A desk's pages, for a program that runs the [`LocalServer`] itself and adds pages of its own. Clones share their
/// state.
#[derive(Clone)]
pub struct StationPages(Arc<PageState>);

impl StationPages {
    /// Creates the station's web pages. The browser token in `plan` is ignored, because the server has its own.
    #[must_use]
    pub fn new(mut plan: SitePlan) -> Self {
        Self(Arc::new(PageState {
            members: Mutex::new(std::mem::take(&mut plan.members)),
            plan,
            roles: Mutex::default(),
            members_without_keys: Mutex::default(),
            links: Mutex::default(),
            after_finish: OnceLock::new(),
            banner: OnceLock::new(),
            unusable_list: OnceLock::new(),
            notices: Mutex::default(),
            answers: Mutex::default(),
            pending: Mutex::default(),
        }))
    }

    /// Returns the desk that the pages operate.
    #[must_use]
    pub fn desk(&self) -> &Arc<Desk> {
        &self.0.plan.desk
    }

    /// Returns the number of members who must sign a report.
    #[must_use]
    pub fn quorum(&self) -> usize {
        self.0.plan.quorum
    }

    /// Returns the members who can sign here.
    #[must_use]
    pub fn members(&self) -> Vec<SigningMember> {
        self.0.members()
    }

    /// Replaces the list of members who can sign on this computer.
    pub(crate) fn set_members(&self, members: Vec<SigningMember>) {
        *lock(&self.0.members) = members;
    }

    /// Sets the members' roles. Each member is identified by the path of their key file. If no roles are set, the first
    /// member is the chair and the second is the secretary.
    pub(crate) fn set_roles(&self, roles: Vec<(PathBuf, MemberRole)>) {
        *lock(&self.0.roles) = roles;
    }

    /// Sets the appointed members who have no key, so that the printed protocol has a line for their signatures.
    pub(crate) fn set_members_without_keys(&self, members: Vec<(String, MemberRole)>) {
        *lock(&self.0.members_without_keys) = members;
    }

    /// Adds a link to the navigation. `path` has no language code.
    pub(crate) fn add_link(&self, path: &'static str, title: fn(Language) -> &'static str) {
        lock(&self.0.links).push((path, title));
    }

    /// Names the damaged offline voter list on every page, until the desk has a list again.
    pub(crate) fn report_unusable_list(&self, path: PathBuf) {
        self.0.unusable_list.get_or_init(|| path);
    }

    /// Adds a section to the end-of-day checklist. The section appears once every step is done.
    pub(crate) fn set_after_finish(&self, render: fn(Language) -> Html) {
        self.0.after_finish.get_or_init(|| render);
    }

    /// Shows what `render` returns at the top of every page.
    pub(crate) fn set_banner(&self, render: Banner) {
        self.0.banner.get_or_init(|| render);
    }

    /// Returns a page with the station's header and footer.
    #[must_use]
    pub fn render(&self, language: Language, path: &str, main: &Html) -> Response {
        layout::render_page(&self.0, language, path, main)
    }

    /// Unlocks the keys of the members who filled in the fields from `render_signatures`. If
    /// a passphrase is wrong or too few members sign, adds errors to `form` and returns `None`.
    pub fn unlock_signers(&self, form: &mut FormData, language: Language) -> Option<Vec<Key>> {
        Some(members::unlock(&self.0, form, language)?.into_iter().map(|(_, key)| key).collect())
    }

    /// Returns how many members must sign a hand protocol or a key replacement.
    pub(crate) fn protocol_quorum(&self) -> usize {
        self.0.protocol_quorum()
    }

    /// Like `render_signatures`, for a record that needs as many signers as a protocol.
    pub(crate) fn render_majority_signatures(&self, language: Language, form_id: &str, form: &FormData) -> Html {
        members::render_fields_for(&self.0, self.protocol_quorum(), language, form_id, form)
    }

    /// Like [`unlock_signers`](Self::unlock_signers), for a record that needs as many signers as a protocol.
    pub(crate) fn unlock_majority(&self, form: &mut FormData, language: Language) -> Option<Vec<Key>> {
        let keys = members::unlock_at_least(&self.0, self.protocol_quorum(), form, language)?;
        Some(keys.into_iter().map(|(_, key)| key).collect())
    }

    /// Makes `server` serve these pages, the pages in `extra` and the device API. The caller must also run
    /// [`Desk::keep_delivering`].
    pub fn mount(&self, server: &ServerHandle, extra: Router) {
        let for_members = day::routes()
            .merge(desks::routes())
            .merge(scanner::routes())
            .merge(protocol::routes())
            .merge(cases::routes())
            .merge(finish::routes())
            .merge(scan::routes())
            .merge(courier::routes())
            .route_layer(from_fn_with_state(Arc::clone(&self.0), hide_at_further_desk));
        let pages = layout::routes()
            .merge(identify::routes())
            .merge(confirm::routes())
            .merge(equipment::routes())
            .merge(paper::routes())
            .merge(day::shared_routes())
            .merge(members::routes())
            .merge(spare::routes())
            .merge(for_members)
            .with_state(Arc::clone(&self.0));
        server.mount_with_api(pages.merge(extra), self.device_api());
    }

    /// Returns the routes of the device API, which require the device's token.
    pub fn device_api(&self) -> Router {
        device::router(Arc::clone(&self.0))
    }
}

/// The station's local web server.
pub struct Pages {
    server: LocalServer,
    desk: Arc<Desk>,
}

impl Pages {
    /// Listens on the loopback address. Port 0 selects a free port.
    ///
    /// # Errors
    /// Fails if the socket cannot be bound.
    pub async fn listen(plan: SitePlan, port: u16) -> io::Result<Self> {
        let server = LocalServer::bind(port, plan.browser_token.clone(), plan.language).await?;
        let desk = Arc::clone(&plan.desk);
        StationPages::new(plan).mount(&server.handle(), Router::new());
        Ok(Self { server, desk })
    }

    /// Returns the URL to open in a browser on this machine. Keep it secret: anyone who has it can identify voters.
    #[must_use]
    pub fn address(&self) -> String {
        self.server.handle().address()
    }

    /// Returns the base URL for an identification device on this machine.
    #[must_use]
    pub fn device_address(&self) -> String {
        self.server.handle().device_address()
    }

    /// Serves the pages, and delivers the desk's stored records in the background.
    ///
    /// # Errors
    /// Any I/O error from the server.
    pub async fn serve(self) -> io::Result<()> {
        let Self { server, desk } = self;
        let delivering = tokio::spawn(async move { desk.keep_delivering().await });
        let served = server.serve().await;
        delivering.abort();
        served
    }
}
