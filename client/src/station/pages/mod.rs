//! The desk in a browser, on this machine only.
//!
//! | file | what |
//! |---|---|
//! | `guard` | who may ask: this machine, with the token of this start, from these pages |
//! | `frame` | what all pages have in common |
//! | `identify` | one field, one answer in large letters |
//! | `answers` | the most recent answers, by which pages and devices name their voter |
//! | `day` | the unit's day: how it stands |
//! | `reports` | what its members can report next, from the opening to the close |
//! | `protocol` | the count by hand: typed twice, signed, printed |
//! | `paper` | lists and forms to print, for the day on which machines fail |
//! | `members` | members sign with their own key files, each with a passphrase |
//! | `device` | the local protocol for identification devices |
//!
//! A new page is a file of its own with a `routes` function, and a line in `router` and in `frame::pages`.

mod answers;
mod day;
mod device;
mod frame;
mod guard;
mod identify;
mod members;
mod paper;
mod protocol;
mod reports;

pub use members::Member;

use super::{Desk, Reported};
use answers::AnswerLog;
use axum::Router;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tamga_ledger::kinds::Phase;
use tamga_platform::disk::Disk;
use tamga_words::Language;
use tokio::net::TcpListener;

/// Longest request: a protocol with the ballots of 512 constituencies, 64 positions each.
const REQUEST_BYTES_MAX: usize = 1 << 20;

/// What the pages are made of.
pub struct SitePlan {
    /// Answers.
    pub desk: Arc<Desk>,
    /// Who can sign the unit's reports here.
    pub members: Vec<Member>,
    /// How many have to.
    pub quorum: usize,
    /// Where the members' keys are read.
    pub disk: Arc<dyn Disk>,
    /// The language of the first page.
    pub language: Language,
    /// Where people find the ledger's site, for the code on the paper: `http://host:port`.
    pub site: Option<String>,
    /// 32 random bytes of this start, in the address that is opened.
    pub browser_token: String,
    /// 32 random bytes for an identification device on this machine.
    pub device_token: String,
    /// Nobody's vote counts in this election.
    pub rehearsal: bool,
}

/// The pages, and what they show next.
struct Site {
    plan: SitePlan,
    /// `127.0.0.1:PORT`.
    host: String,
    shown: Mutex<Shown>,
    answers: Mutex<AnswerLog>,
}

#[derive(Default)]
struct Shown {
    /// The last report that was signed, and what became of it.
    signed: Option<(Phase, Reported)>,
    /// What the ledger remarked about the protocol.
    remark: Option<String>,
}

impl Site {
    fn desk(&self) -> &Desk {
        &self.plan.desk
    }

    fn shown(&self) -> MutexGuard<'_, Shown> {
        self.shown.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Pages that listen on this machine.
pub struct Pages {
    listener: TcpListener,
    site: Arc<Site>,
}

impl Pages {
    /// Listens on the loopback address, on this port or (0) on a free one.
    ///
    /// # Errors
    /// As the operating system gives them.
    pub async fn listen(plan: SitePlan, port: u16) -> io::Result<Self> {
        let listener = TcpListener::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, port))).await?;
        let host = listener.local_addr()?.to_string();
        Ok(Self { listener, site: Arc::new(Site { plan, host, shown: Mutex::default(), answers: Mutex::default() }) })
    }

    /// What a browser on this machine opens. Whoever has it can identify voters.
    #[must_use]
    pub fn address(&self) -> String {
        format!("http://{}/?start={}", self.site.host, self.site.plan.browser_token)
    }

    /// Where an identification device on this machine asks.
    #[must_use]
    pub fn device_address(&self) -> String {
        format!("http://{}/device/v1", self.site.host)
    }

    /// Serves pages, and delivers in the background what the desk has kept.
    ///
    /// # Errors
    /// As the operating system gives them.
    pub async fn serve(self) -> io::Result<()> {
        let desk = Arc::clone(&self.site.plan.desk);
        let delivering = tokio::spawn(async move { desk.keep_delivering().await });
        let served = axum::serve(self.listener, router(&self.site)).await;
        delivering.abort();
        served
    }
}

fn router(site: &Arc<Site>) -> Router {
    let pages = identify::routes().merge(day::routes()).merge(protocol::routes()).merge(paper::routes());
    let pages = guard::pages(pages, site);
    let device = guard::device(device::routes(), site);
    let all = pages.merge(device).layer(axum::extract::DefaultBodyLimit::max(REQUEST_BYTES_MAX));
    guard::machine(all, site).with_state(Arc::clone(site))
}
