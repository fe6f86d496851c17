//! The desk's browser interface, which is reachable only from this machine.
//!
//! | module | purpose |
//! |---|---|
//! | `guard` | access control: requires this machine, this run's token, and these pages as the origin |
//! | `layout` | the layout that all pages share |
//! | `identify` | one input field, and the answer in large letters |
//! | `answers` | the most recent answers, by which pages and devices refer to a voter |
//! | `day` | the current state of the unit's day |
//! | `reports` | the reports that members can sign next, from opening to closing |
//! | `protocol` | the hand count: entered twice, signed and printed |
//! | `proofs` | the proofs of the protocol's hidden counts |
//! | `setup` | a failed scanner and unused mobile boxes |
//! | `paper` | printable lists and forms, in case the machines fail |
//! | `members` | signing with the members' own key files and passphrases |
//! | `device` | the local API for identification devices |
//!
//! To add a page, create a file with a `routes` function, and add a line to `router` and to `layout::navigation`.

mod answers;
mod day;
mod device;
mod guard;
mod identify;
mod layout;
mod members;
mod paper;
mod proofs;
mod protocol;
mod reports;
mod setup;

#[doc(hidden)]
pub use crate::compat::pages::*;
pub use members::SigningMember;

use super::{Desk, ReportOutcome};
use answers::AnswerLog;
use axum::Router;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_ledger::kinds::Phase;
use tamga_platform::disk::Disk;
use tamga_words::Language;
use tokio::net::TcpListener;

/// The maximum size of a request. It fits a protocol with 512 constituencies of 64 ballot positions each.
const REQUEST_BYTES_MAX: usize = 1 << 20;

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
    /// The language of the first page.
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

/// The state that the page handlers share.
struct PageState {
    plan: SitePlan,
    /// The address that the pages listen on, as `127.0.0.1:PORT`.
    host: String,
    notices: Mutex<Notices>,
    answers: Mutex<AnswerLog>,
}

/// The outcomes of recent form submissions, kept so that they can be shown after the redirect.
#[derive(Default)]
struct Notices {
    /// The last signed report and its outcome.
    signed: Option<(Phase, ReportOutcome)>,
    /// The message to show after the protocol form was last submitted, if any. It lists the flags that the ledger
    /// raised.
    remark: Option<String>,
}

impl PageState {
    fn desk(&self) -> &Desk {
        &self.plan.desk
    }

    fn notices(&self) -> MutexGuard<'_, Notices> {
        self.notices.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The station's local web server.
pub struct Pages {
    listener: TcpListener,
    site: Arc<PageState>,
}

impl Pages {
    /// Listens on the loopback address. Port 0 selects a free port.
    ///
    /// # Errors
    /// Fails if the socket cannot be bound.
    pub async fn listen(plan: SitePlan, port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, port))).await?;
        let host = listener.local_addr()?.to_string();
        Ok(Self {
            listener,
            site: Arc::new(PageState { plan, host, notices: Mutex::default(), answers: Mutex::default() }),
        })
    }

    /// Returns the URL to open in a browser on this machine. Keep it secret: anyone who has it can identify voters.
    #[must_use]
    pub fn address(&self) -> String {
        format!("http://{}/?start={}", self.site.host, self.site.plan.browser_token)
    }

    /// Returns the base URL for an identification device on this machine.
    #[must_use]
    pub fn device_address(&self) -> String {
        format!("http://{}/device/v1", self.site.host)
    }

    /// Serves the pages, and delivers the desk's stored records in the background.
    ///
    /// # Errors
    /// Any I/O error from the server.
    pub async fn serve(self) -> io::Result<()> {
        let desk = Arc::clone(&self.site.plan.desk);
        let delivering = tokio::spawn(async move { desk.keep_delivering().await });
        let served = axum::serve(self.listener, router(&self.site)).await;
        delivering.abort();
        served
    }
}

fn router(site: &Arc<PageState>) -> Router {
    let pages = identify::routes().merge(day::routes()).merge(protocol::routes()).merge(paper::routes());
    let pages = guard::require_browser(pages, site);
    let device = guard::require_device(device::routes(), site);
    let all = pages.merge(device).layer(axum::extract::DefaultBodyLimit::max(REQUEST_BYTES_MAX));
    guard::require_local_host(all, site).with_state(Arc::clone(site))
}
