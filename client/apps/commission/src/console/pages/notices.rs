//! Tells the console's user what waits for them: in the menu, in the tab's title and in a desktop notification.

use super::super::names;
use super::page::Page;
use super::{Routes, cases, describe};
use axum::Json;
use axum::response::{IntoResponse as _, Response};
use axum::routing::get;
use serde::Serialize;
use tamga_labels::records::case_state_word;
use tamga_web::{script, stylesheet};
use tamga_words::say;

/// The most notices that the browser is sent.
const NOTICES_MAX: usize = 50;

pub(super) fn routes() -> Routes {
    Routes::new()
        .route("/notices.js", get(async || script(include_str!("notices.js"))))
        .route("/signing.css", get(async || stylesheet(include_str!("signing.css"))))
        .route("/{language}/waiting", get(report))
}

#[derive(Serialize)]
struct Notice {
    /// Changes whenever the user should be notified again.
    id: String,
    text: String,
    url: String,
}

#[derive(Serialize)]
struct PendingWork {
    /// The number of things that the user has to do. Some notices are only news.
    tasks: usize,
    notices: Vec<Notice>,
}

async fn report(page: Page) -> Response {
    page.blocking(|page| {
        let mut notices = list_drafts(page);
        notices.extend(list_cases(page, true));
        let tasks = notices.len();
        notices.extend(list_cases(page, false));
        notices.truncate(NOTICES_MAX);
        Json(PendingWork { tasks, notices }).into_response()
    })
    .await
}

/// Lists the open items that another signer has sent here, or has declined.
fn list_drafts(page: &Page) -> Vec<Notice> {
    let language = page.language;
    let state = page.state();
    let is_own = |key| page.party.is_some() && names::party_of_key(state, key) == page.party;
    let items = page.console.queue.lock().items();
    let mut notices = Vec::new();
    for item in items.iter().filter(|item| item.is_open(state)) {
        let title = || describe::title(page, item.set.drafts());
        let text = if item.decliners().any(|(key, _)| !is_own(key)) {
            say!(language, "A signer has declined: {title}", title = title())
        } else if !item.signatures.is_empty() && item.missing_signers().any(is_own) {
            say!(language, "Waiting for your signature: {title}", title = title())
        } else {
            continue;
        };
        let id = format!("{} {}", item.id, item.refusals.len());
        notices.push(Notice { id, text, url: page.url(&format!("/queue/{}", item.id)) });
    }
    notices
}

/// Lists the cases that this console has to decide, or else its own closed cases. The latest change comes first.
fn list_cases(page: &Page, to_decide: bool) -> Vec<Notice> {
    let own = page.author().map(|author| page.state().keys_of_same_author(author.id())).unwrap_or_default();
    let all = page.state().cases().iter();
    let mut listed: Vec<_> = match to_decide {
        true => all.filter(|(id, case)| cases::is_to_decide(page, id, case)).collect(),
        false => all.filter(|(_, case)| !case.is_open() && own.contains(&case.opened_by)).collect(),
    };
    listed.sort_by_key(|(_, case)| std::cmp::Reverse(case.last_leaf));
    let notices = listed.into_iter().map(|(id, case)| Notice {
        id: format!("{id} {}", case.last_leaf),
        text: format!("{} ({})", cases::case_name(page, case), case_state_word(case.state, page.language)),
        url: page.url(&format!("/cases/{id}")),
    });
    notices.collect()
}

/// Appends a count to a title in the menu, unless it is 0.
pub(super) fn with_count(title: &str, count: usize) -> String {
    if count == 0 { title.to_owned() } else { format!("{title} ({count})") }
}
