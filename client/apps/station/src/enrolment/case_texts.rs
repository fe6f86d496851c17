//! Sends the text of each case that a member has filed to the commission's service, encrypted to the commissions that
//! decide it.
//!
//! A case can be filed offline, when the readers' keys are unknown. Its record therefore names the digest of the plain
//! text, and the nodes, which only keep the very file that a record names, cannot carry it.

use super::app::App;
use crate::desk::Desk;
use std::sync::Arc;
use std::time::Duration;
use tamga_author::parties::encrypt;
use tamga_enrolment::{CASE_TEXT_PATH, CaseText, HEARTBEAT_EVERY, HexBytes, ServiceConnection, SignedMessage, to_json};
use tamga_ledger::documents::Document;
use tokio::time::sleep;

const CHECK_EVERY: Duration = Duration::from_secs(2);

/// Sends the text of each of the desk's cases once, through the service that `connect` returns. Never returns.
pub async fn send_case_texts(desk: &Desk, connect: impl Fn() -> Option<ServiceConnection>) {
    let mut sent = 0;
    loop {
        sleep(CHECK_EVERY).await;
        let Some(case) = desk.context().cases().into_iter().nth(sent) else { continue };
        // Earlier versions allowed control characters. Such a text reaches the commission only on paper.
        let Ok(text) = Document::from_file(case.document.as_bytes()) else {
            sent += 1;
            continue;
        };
        match send(desk, connect(), &text).await {
            Some(()) => sent += 1,
            None => sleep(HEARTBEAT_EVERY).await,
        }
    }
}

/// Waits for the desk to open, and then sends its cases' texts until the program exits.
pub(super) async fn keep_sending(app: Arc<App>) {
    let connect = || {
        let settings = app.session()?.settings;
        ServiceConnection::with_code(&settings.service, &settings.code).ok()
    };
    loop {
        match app.desk() {
            Some(pages) => return send_case_texts(pages.desk(), connect).await,
            None => sleep(CHECK_EVERY).await,
        }
    }
}

/// Returns `None` if the nodes or the service cannot be reached.
async fn send(desk: &Desk, service: Option<ServiceConnection>, text: &Document) -> Option<()> {
    let unit = desk.unit();
    let context = desk.context();
    let readers = context.device().client().list_case_readers(unit.station).await;
    let encrypted = encrypt(text, &readers, context.entropy()).ok()?;
    let encrypted = HexBytes(encrypted.file(&encrypted.digest())?.to_vec());
    let case = CaseText { unit, digest: text.digest(), encrypted };
    let signed = to_json(&SignedMessage::new(&case, context.builder().election(), context.device_key()));
    service?.call(CASE_TEXT_PATH, None, signed).await.ok()
}
