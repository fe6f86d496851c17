//! The vendor's role: a terminal of their own serves the scanner station through its real device API, and the computer
//! plays that station's members (docs/guides/vendors.md).

use crate::people::SCANNER_STATION;
use crate::roles::Role;
use crate::round::{Round, TOKEN_FILE};
use crate::station::folder_of;
use crate::steps::{Phase, Step, skip_to_closing};
use crate::{POLL_INTERVAL, Practice, StepResult};
use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::middleware::{Next, from_fn_with_state};
use axum::response::Response;
use serde::Serialize;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use tamga_ledger::ids::ElectionId;
use tamga_platform::disk::{Disk as _, OsDisk};
use tamga_words::{Language, say};

/// The file from which a shell reads the addresses and the token.
const VARIABLES_FILE: &str = "vendor.env";

/// Everything that a vendor's terminal needs. The addresses and the token change at every start.
#[derive(Debug, Serialize)]
pub struct VendorAccess {
    api: String,
    token: String,
    token_file: PathBuf,
    site: String,
    genesis: ElectionId,
    /// The personal numbers of the station's voters who only come to the vendor's terminal.
    voters: Vec<&'static str>,
    variables_file: PathBuf,
}

impl VendorAccess {
    pub(crate) fn new(round: &Round) -> Self {
        let cluster = &round.cluster;
        Self {
            api: round.vendor_api.clone(),
            token: round.vendor_token.clone(),
            token_file: folder_of(cluster, SCANNER_STATION).join(TOKEN_FILE),
            site: cluster.url.clone(),
            genesis: cluster.founded.election,
            voters: cluster.kind.absent_voters(SCANNER_STATION).iter().map(|voter| voter.number).collect(),
            variables_file: cluster.shell.folder.with_file_name(VARIABLES_FILE),
        }
    }

    /// Returns the shell commands that set the variables which the guides use.
    pub(crate) fn format_variables(&self) -> String {
        let Self { api, token, site, genesis, .. } = self;
        format!("export API={api}\nexport TOKEN={token}\nexport SITE={site}\nexport TAMGA_GENESIS={genesis}\n")
    }

    pub(crate) fn describe_voters(&self, language: Language) -> String {
        say!(language, "Sample voters: {numbers}", numbers = self.voters.join(" "))
    }

    /// Returns the text that `tamga practice --vendor` prints.
    #[must_use]
    pub fn describe(&self, language: Language) -> String {
        let file = self.variables_file.display();
        let headline = say!(language, "Station 1002 is ready for your terminal. These lines are also in {file}:", file);
        format!("{headline}\n{}{}", self.format_variables(), self.describe_voters(language))
    }
}

impl Practice {
    /// Takes the vendor's role, and lets the day run without its buttons. Returns once the day has reached the vendor's
    /// first turn, which needs [`run`](Self::run).
    ///
    /// # Errors
    /// Fails if the election's folder cannot be written.
    pub async fn play_until_vendor(&self) -> io::Result<VendorAccess> {
        self.progress.update(|progress| {
            progress.taken.insert(Role::Vendor);
            progress.phase = Phase::Count;
        })?;
        loop {
            let progress = self.progress.get();
            let has_come = self.awaits_scanner() || progress.last_step >= Some(Step::VendorScanner);
            if let Some(round) = self.round().filter(|round| has_come && progress.is_current(round)) {
                let access = VendorAccess::new(&round);
                OsDisk.replace(&access.variables_file, access.format_variables().as_bytes())?;
                return Ok(access);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    fn awaits_scanner(&self) -> bool {
        self.activity.lock().turn == Some((Step::VendorScanner, Role::Vendor))
    }

    fn end_vendors_voting(&self) -> StepResult {
        let round = self.round().ok_or("the round has ended")?;
        skip_to_closing(self, &round, round.station(SCANNER_STATION).ok_or("no station has a scanner")?)
    }
}

/// Adds the one thing in which the practice differs from a real station: during the vendor's turn, counts that come
/// before closing time move the clock there.
pub(crate) fn wrap_api(api: Router, practice: &Arc<Practice>) -> Router {
    api.route_layer(from_fn_with_state(Arc::downgrade(practice), close_for_scanner))
}

async fn close_for_scanner(State(practice): State<Weak<Practice>>, parts: Parts, body: Bytes, next: Next) -> Response {
    let send = || next.clone().run(Request::from_parts(parts.clone(), Body::from(body.clone())));
    // The station checks the token first, so only the vendor can move the clock.
    let response = send().await;
    let is_early = parts.uri.path().ends_with("/scanner") && response.status() == StatusCode::CONFLICT;
    let Some(practice) = practice.upgrade().filter(|practice| is_early && practice.awaits_scanner()) else {
        return response;
    };
    match tokio::task::spawn_blocking(move || practice.end_vendors_voting()).await {
        Ok(Ok(())) => send().await,
        _ => response,
    }
}
