//! A station's background traffic: requests and heartbeats to the commission's service, and the offline voter list from
//! the registry. The desk never waits for any of it.

use super::app::App;
use super::error::SetupError;
use crate::Desk;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::registry::RegistryError;
use tamga_enrolment::{
    DayStage, EnrolmentError, HEARTBEAT_EVERY, Heartbeat, Poll, Progress, QUIET_HEARTBEAT_EVERY, Rejection,
    ServiceConnection, SignedMessage, registry_client,
};
use tamga_ledger::ids::Digest;
use tokio::time::{Instant, sleep};

/// How often to check whether the desk's state has changed since it was last reported to the enrolment service.
const CHECK_EVERY: Duration = Duration::from_millis(500);
/// The initial interval for polling the status of an enrolment request. The interval grows over time, because approval
/// may take days.
const POLL_EVERY_MIN: Duration = Duration::from_secs(2);
/// How often the station refreshes the server addresses and the registry's keys from the enrolment service.
const REFRESH_EVERY: Duration = Duration::from_secs(600);
/// How often the offline voter list is fetched again until the polls open.
const VOTER_LIST_EVERY: Duration = Duration::from_secs(3_600);

/// How often the nodes are asked about a correction while the enrolment service does not answer.
const ASK_NODES_EVERY: Duration = Duration::from_secs(60);

/// Sends the enrolment request, polls for its approval, and sends heartbeats. Runs until the program exits.
pub(super) async fn keep_reporting(app: Arc<App>) {
    let mut reported = None;
    let mut changed_at = Instant::now();
    let mut due_at = Instant::now();
    let mut refresh_at = Instant::now();
    let mut known_answer = None;
    loop {
        sleep(CHECK_EVERY).await;
        let Some(session) = app.session().filter(|session| session.is_sent()) else { continue };
        // The number of unsent records changes with every voter, so it waits for the next regular heartbeat.
        let heartbeat = app.desk().map(|pages| Heartbeat { not_sent: 0, ..read_heartbeat(pages.desk()) });
        let state = Some((session.settings.revision, heartbeat));
        if state != reported {
            changed_at = Instant::now();
        } else if Instant::now() < due_at {
            continue;
        }
        reported = state;
        let wants_answer = session.is_waiting() || Instant::now() >= refresh_at;
        if session.is_waiting() {
            known_answer = None;
        }
        let has_unsent = app.desk().is_some_and(|pages| pages.desk().not_sent() > 0);
        let exchanged = exchange(&app, wants_answer, &mut known_answer).await;
        if wants_answer && exchanged.is_ok() {
            refresh_at = Instant::now() + REFRESH_EVERY;
        }
        let outcome = app.open_desk().await.and(exchanged);
        let is_urgent = session.is_waiting() || outcome.is_err() || app.corrected_by().is_some();
        let backoff = (changed_at.elapsed() / 20).clamp(POLL_EVERY_MIN, HEARTBEAT_EVERY);
        let usual = if has_unsent { HEARTBEAT_EVERY } else { QUIET_HEARTBEAT_EVERY };
        due_at = Instant::now() + if is_urgent { backoff } else { usual };
        *app.problem() = outcome.err().map(Arc::new);
    }
}

/// Asks the nodes about a correction for as long as the enrolment service, which would report it, does not answer.
pub(super) async fn keep_asking_nodes(app: Arc<App>) {
    loop {
        sleep(CHECK_EVERY).await;
        // A correction's definition may take minutes to arrive, and the desk must stop before that.
        let has_problem = app.problem().is_some() || app.moving.try_lock().is_err();
        // Once the polls have closed, no voter can be spared a void ballot, and other stations' Statements abound.
        let is_voting_ahead = app.desk().is_some_and(|pages| !pages.desk().day().is_closed());
        if has_problem && is_voting_ahead && app.corrected_by().is_none() {
            app.ask_nodes_about_correction().await;
            sleep(ASK_NODES_EVERY).await;
        }
    }
}

/// Polls the enrolment service once, and follows a correction that it reports. `known_answer` is the digest of the last
/// answer that was applied.
pub(super) async fn exchange(
    app: &Arc<App>,
    wants_answer: bool,
    known_answer: &mut Option<Digest>,
) -> Result<(), SetupError> {
    match poll_service(app, wants_answer, known_answer).await {
        Err(EnrolmentError::Rejected(Rejection::Replaced)) => app.follow_correction().await,
        polled => Ok(polled?),
    }
}

/// Sends a poll, and the latest revision of the enrolment request if the service does not have it.
async fn poll_service(app: &App, wants_answer: bool, known_answer: &mut Option<Digest>) -> Result<(), EnrolmentError> {
    let Some(session) = app.session().filter(|session| session.is_sent()) else { return Ok(()) };
    let settings = &session.settings;
    let service = ServiceConnection::with_code(&settings.service, &settings.code)?;
    let poll = Poll {
        unit: settings.unit,
        revision: settings.revision,
        // The board shows one state for a station, which is that of the computer in charge.
        heartbeat: app
            .desk()
            .filter(|pages| pages.desk().context().is_in_charge())
            .map(|pages| read_heartbeat(pages.desk())),
        wants_answer: wants_answer || session.election.is_none(),
        wants_election: session.election.is_none(),
        known_answer: known_answer.filter(|_| wants_answer),
    };
    let poll = SignedMessage::new(&poll, &settings.election, &session.device);
    let mut progress = service.poll(poll.clone()).await?;
    if matches!(progress, Progress::Missing) {
        service.enrol(session.signed_request()).await?;
        progress = service.poll(poll).await?;
    }
    if let Progress::Registered(Some(answer)) = progress {
        let digest = answer.digest();
        app.change(|session| session.apply_answer(*answer))?;
        *known_answer = Some(digest);
    }
    Ok(())
}

/// Reads a desk's state.
#[must_use]
pub fn read_heartbeat(desk: &Desk) -> Heartbeat {
    let day = desk.day();
    let stage = if day.is_closed() {
        DayStage::Closed
    } else if day.is_open() {
        DayStage::Open
    } else if day.has_begun() {
        DayStage::Suspended
    } else {
        DayStage::NotOpened
    };
    Heartbeat {
        stage,
        is_offline: day.is_offline(),
        not_sent: u32::try_from(desk.not_sent()).unwrap_or(u32::MAX),
        has_voter_list: desk.listed().is_some(),
    }
}

/// The outcome of asking every registry instance for the offline voter list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Download {
    /// No registry instance offers an offline voter list for this station.
    NotOffered,
    Failed,
    /// A registry instance has not read the computer's key from the ledger yet.
    TooEarly,
    Installed,
}

async fn download_voter_list(app: &App) -> Download {
    let Some(session) = app.session() else { return Download::Failed };
    let card = session.card();
    let mut partial = app.partial_list.lock().await;
    let mut best = Download::NotOffered;
    for registry in session.settings.registration.iter().flat_map(|known| &known.addresses.registries) {
        let Ok(client) = registry_client(registry, &session.identity) else { continue };
        best = best.max(match client.resume_voter_list(&card, &mut partial).await {
            Ok(Some(bytes)) if app.install_voter_list(&bytes).is_ok() => return Download::Installed,
            Ok(None) => Download::NotOffered,
            Err(RegistryError::Refused) => Download::TooEarly,
            _ => Download::Failed,
        });
    }
    best
}

/// Fetches the offline voter list right after this computer has been registered. Retries for as long as the registry
/// does not know the computer yet.
pub(super) async fn await_voter_list(app: &App) {
    while download_voter_list(app).await == Download::TooEarly {
        sleep(CHECK_EVERY).await;
    }
}

/// Keeps trying to fetch the offline voter list until the desk has one, and then refreshes it periodically until the
/// polls open.
pub(super) async fn keep_voter_list_current(app: Arc<App>) {
    loop {
        sleep(POLL_EVERY_MIN).await;
        if app.desk().is_some() && app.wants_voter_list() {
            sleep(match download_voter_list(&app).await {
                Download::Installed => VOTER_LIST_EVERY,
                Download::NotOffered => REFRESH_EVERY,
                Download::Failed | Download::TooEarly => HEARTBEAT_EVERY,
            })
            .await;
        }
    }
}
