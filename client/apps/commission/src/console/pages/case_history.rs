//! A case's history, with the document of each step.
//!
//! A console encrypts a case's documents for its parties, and the nodes keep them. A station's document is the text on
//! its printed slip, which reaches the commission through the enrolment service.

use super::super::documents::{fetch_public, open, read_pages};
use super::super::history::CaseStep;
use super::super::names;
use super::page::Page;
use super::queue::unlock;
use super::{documents, key_forms};
use maud::{Html, html};
use std::sync::Arc;
use std::time::Duration;
use tamga_labels::records::case_state_word;
use tamga_ledger::ids::{Digest, RecordId};
use tamga_ledger::kinds::CaseState;
use tamga_ledger::record::Scope;
use tamga_web::{FormData, FormField};
use tamga_words::say;
use tokio::time::timeout;

/// How long the page waits for documents that it can read without a key.
const GATHER_WITHIN: Duration = Duration::from_secs(8);

fn list_steps(page: &Page, case: &RecordId) -> Vec<CaseStep> {
    page.console.signer.cases.lock().steps_of(page.state(), case)
}

async fn list_unread(page: &Page, case: RecordId) -> Vec<CaseStep> {
    let list = move |page: &Page| {
        let mut steps = list_steps(page, &case);
        steps.retain(|step| read_pages(&page.console, &step.body.document).is_empty());
        steps
    };
    page.clone().blocking(list).await
}

/// Fetches the documents of a case that need no key, which are the published decisions. A slow download continues after
/// the page has stopped waiting, and a reload then shows it.
pub(super) async fn gather(page: &Page, case: RecordId, scope: Scope) {
    let gather = async {
        let fetching = Arc::clone(&page.console.fetching_decisions).lock_owned().await;
        let unread = list_unread(page, case).await;
        let console = Arc::clone(&page.console);
        let download = tokio::spawn(async move {
            for step in unread {
                if [CaseState::Granted as u8, CaseState::Dismissed as u8].contains(&step.body.state) {
                    fetch_public(&console, step.body.document).await;
                }
            }
            drop(fetching);
        });
        let _ = download.await;
        if let Some(station) = scope.station() {
            key_forms::load_owners(page, station).await;
        }
    };
    let _ = timeout(GATHER_WITHIN, gather).await;
}

/// Decrypts a case's documents with the key whose passphrase is in the form.
pub(super) async fn decrypt(page: &Page, case: RecordId, scope: Scope, mut form: FormData) -> FormData {
    let unlock_key = move |page: &Page| {
        let keys = page.console.local_keys();
        let mut files = keys.iter().enumerate().map(|(index, file)| (format!("passphrase{index}"), file));
        let key = files.find(|(name, _)| form.text("reader") == name);
        let key = key.and_then(|(name, file)| unlock(page, file, &name, &mut form));
        (key, form)
    };
    let (key, mut form) = page.clone().blocking(unlock_key).await;
    let Some(key) = key else { return form };
    let mut is_complete = true;
    for step in list_unread(page, case).await {
        is_complete &= open(&page.console, step.body.document, scope, &key).await;
    }
    if !is_complete {
        let error = page.language.say(
            "Some documents could not be read. They have not reached the nodes yet, or were not encrypted for this \
             key.",
        );
        form.reject("", error);
    }
    form
}

pub(super) fn render(page: &Page, case: &RecordId, path: &str, form: &FormData) -> Html {
    let language = page.language;
    let steps = list_steps(page, case);
    let is_unread = |digest: &Digest| read_pages(&page.console, digest).is_empty();
    let keys = page.console.local_keys();
    let may_read = |id| page.state().key(&id).is_some_and(|key| key.delegation().is_none() || key.is_daily());
    let readers = keys.iter().enumerate().filter(|(_, file)| may_read(file.public_key().id()));
    let has_unread = steps.iter().any(|step| is_unread(&step.body.document));
    html! {
        h2 { (language.say("History")) }
        @for (index, file) in readers.filter(|_| has_unread) {
            @let name = format!("passphrase{index}");
            @let owner = names::signer(page.state(), &file.public_key().id(), language);
            form.sign.screen method="post" action=(page.url(path)) {
                input type="hidden" name="reader" value=(name);
                (FormField::password(&name, &say!(language, "Passphrase for {name}", name = owner))
                    .hint(language.say("Only the parties to a case can read its documents.")).state(form))
                button { (language.say("Read the documents")) }
            }
        }
        ol id="history" { @for step in &steps {
            li data-step=(step.body.state) {
                h3 { (page.time(step.time_ms)) ": " (case_state_word(step.body.state, language)) }
                p.hint {
                    (key_forms::describe_key(page, &step.author)) " · " (language.say("Entry")) " " (step.leaf)
                }
                @if let Some(act) = step.body.act.0.and_then(|act| page.state().act(&act)) {
                    p {
                        (language.say("Act")) ": " a href=(page.url(&format!("/documents/{}", act.act.document))) {
                            (names::act(page.definition(), act, language))
                        }
                    }
                }
                (documents::render_link(page, &step.body.document))
            }
        } }
    }
}
