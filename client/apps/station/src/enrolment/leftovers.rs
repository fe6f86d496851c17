//! Delivers the records that still wait for a replaced ledger, after the computer has moved to its correction.
//!
//! A station that was offline may have opened the old ballot. Those votes never count, but the old ledger keeps their
//! records. The computer's key is the same in both ledgers, so no member has to unlock the old one.

use super::app::App;
use super::case_texts::send_case_texts;
use super::session::Session;
use crate::Desk;
use crate::delivery::DELIVER_EVERY;
use std::sync::Arc;
use tamga_enrolment::ServiceConnection;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// Waits until the computer is unlocked, and then delivers for each replaced ledger that it has served.
pub(super) async fn deliver_leftovers(app: Arc<App>) {
    let device = loop {
        match app.session() {
            Some(session) => break session.device,
            None => sleep(DELIVER_EVERY).await,
        }
    };
    let mut deliveries = JoinSet::new();
    for folder in app.earlier_folders() {
        if let Ok(Some(file)) = folder.read_settings()
            && file.settings.corrected_by.is_some()
            && file.is_authentic(&device)
            && let Ok(session) = Session::new(folder, file.settings, device.clone())
        {
            deliveries.spawn(deliver(Arc::clone(&app), session));
        }
    }
    deliveries.join_all().await;
}

async fn deliver(app: Arc<App>, session: Session) {
    let desk = loop {
        // Right after the move, the old pages may still hold the folder's lock.
        match app.build_desk(&session) {
            Ok(Some(desk)) => break Arc::new(desk),
            Ok(None) => return,
            Err(_) => sleep(DELIVER_EVERY).await,
        }
    };
    if !has_work(&desk) {
        return;
    }
    app.leftovers().push(Arc::clone(&desk));
    let connect = || ServiceConnection::with_code(&session.settings.service, &session.settings.code).ok();
    tokio::join!(desk.keep_delivering(), send_case_texts(&desk, connect));
}

/// Returns whether a desk may have anything to send. Scans and the texts of cases are not counted as records.
fn has_work(desk: &Desk) -> bool {
    desk.not_sent() > 0 || !desk.waiting().is_empty() || desk.day().has_begun() || !desk.context().cases().is_empty()
}
