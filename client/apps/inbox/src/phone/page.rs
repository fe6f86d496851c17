//! The volunteer's page, its script and its service worker.
//!
//! None of them depends on the volunteer or the election, so a phone caches them once and needs no connection to open
//! them. The script takes its texts from the page, and everything else from the phone's storage.

use super::upload::PAGE_BYTES_MAX;
use crate::{IMAGES_MAX, Inbox};
use axum::Router;
use axum::http::{HeaderMap, header};
use axum::response::Redirect;
use axum::routing::get;
use maud::{DOCTYPE, Html, html};
use std::sync::LazyLock;
use tamga_web::{first_language, language_code, language_name, script, stylesheet};
use tamga_words::Language;

const STYLESHEET: &str = include_str!("phone.css");
static SCRIPT: LazyLock<String> = LazyLock::new(|| {
    [
        tamga_pictures::SCRIPT,
        include_str!("common.js"),
        include_str!("queue.js"),
        include_str!("form.js"),
        include_str!("signals.js"),
        include_str!("phone.js"),
    ]
    .concat()
});
const WORKER: &str = concat!(include_str!("queue.js"), include_str!("worker.js"));
/// The files that the service worker caches.
const FILES: [&str; 7] = ["/v/", "/v/ky", "/v/ru", "/v/en", "/v/phone.js", "/v/phone.css", "/kit.css"];

pub(super) fn routes() -> Router<Inbox> {
    let first_page = |headers: HeaderMap| async move { render(first_language(Language::En, &headers)) };
    let mut routes = Router::new()
        .route("/v", get(|| async { Redirect::to("/v/") }))
        .route("/v/", get(first_page))
        .route("/v/phone.css", get(|| async { stylesheet(STYLESHEET) }))
        .route("/v/phone.js", get(|| async { script(&SCRIPT) }))
        .route("/v/worker.js", get(|| async { ([(header::CONTENT_TYPE, "text/javascript")], render_worker()) }));
    for language in Language::ALL {
        routes = routes.route(&page_path(language), get(move || async move { render(language) }));
    }
    routes
}

fn page_path(language: Language) -> String {
    format!("/v/{}", language_code(language))
}

fn render_worker() -> String {
    let pages = Language::ALL.map(|language| render(language).0).concat();
    let digest = blake3::hash([pages.as_str(), SCRIPT.as_str(), STYLESHEET].concat().as_bytes());
    format!("self.CACHE = \"tamga-{digest}\";\nself.FILES = {FILES:?};\n{WORKER}")
}

fn render(language: Language) -> axum::response::Html<String> {
    let title = language.say("Send a protocol");
    let page = html! {
        (DOCTYPE)
        html lang=(language_code(language)) {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="referrer" content="no-referrer";
                meta name="robots" content="noindex";
                title { (title) }
                link rel="icon" href="data:,";
                link rel="stylesheet" href="/kit.css";
                link rel="stylesheet" href="/v/phone.css";
                script src="/v/phone.js" defer {}
            }
            body.phone {
                (render_header(language))
                main {
                    h1 { (title) }
                    p #election {}
                    (render_notices(language))
                    (render_signals(language))
                    (render_queue(language))
                    (render_form(language))
                }
                footer {
                    button #forget.quiet { (language.say("Remove everything from this phone")) }
                    p.hint { (language.say("This does not clear the browser's history or the phone's gallery.")) }
                }
                (render_script_texts(language))
                (render_picture_texts(language))
            }
        }
    };
    axum::response::Html(page.into_string())
}

fn render_header(language: Language) -> Html {
    html! {
        header {
            @if tamga_platform::practice::is_active() {
                p.rehearsal { (language.say("Practice election: these votes do not count.")) }
            }
            nav.languages aria-label=(language.say("Language")) {
                @for other in Language::ALL {
                    a href=(page_path(other)) lang=(language_code(other))
                        aria-current=[(other == language).then_some("true")] {
                        (language_name(other))
                    }
                }
            }
        }
    }
}

fn render_notices(language: Language) -> Html {
    html! {
        p #unsupported.notice.bad {
            (language.say("This page needs JavaScript and a recent browser. Open your link in Chrome or Safari."))
        }
        div #messenger.notice.bad hidden {
            p {
                (language.say("This page is open inside another app, where the camera and offline sending may not \
                    work. Choose “Open in browser” in the app's menu, or copy this link into Chrome or Safari:"))
            }
            input #own-link readonly aria-label=(language.say_as("inbox", "Link"));
        }
        div role="status" {
            p #storage-error.notice.bad hidden {
                (language.say("The phone could not save your last change. Free some space, leave private mode, and try \
                    again."))
            }
            p.notice.bad data-for-link="missing" {
                (language.say("Open the personal link that your coordinator gave you."))
            }
            p.notice.bad data-for-link="revoked" {
                (language.say("This link has been revoked or is incomplete. Ask your coordinator for a new one. Copies \
                    that are not delivered stay on this phone, and are sent when you open the new link."))
            }
            p.notice data-for-link="unreachable" {
                (language.say("There is no connection to the inbox."))
                " "
                span #first-time { (language.say("The page needs a connection the first time that you open it.")) }
            }
            p #resend.notice.bad hidden {}
            p #ready.hint hidden { "✓ " (language.say("This page now works offline.")) }
        }
    }
}

pub(super) fn render_picture_texts(language: Language) -> Html {
    html! { @for (code, text) in tamga_pictures::script_texts(language) { span hidden data-picture=(code) { (text) } } }
}

fn render_signals(language: Language) -> Html {
    let kinds = [
        ("arrived", language.say("I have arrived")),
        ("refused", language.say("They refused me a copy")),
        ("help", language.say("I need help")),
    ];
    html! {
        section #signals hidden {
            label for="signal-station" { (language.say("The station where you are now")) }
            input #signal-station inputmode="numeric" autocomplete="off";
            @for (kind, title) in kinds {
                button.quiet id=(kind) { (title) }
                p id=(format!("{kind}-status")) role="status" {}
            }
        }
    }
}

fn render_queue(language: Language) -> Html {
    html! {
        section #queue hidden tabindex="-1" {
            h2 { (language.say("Your copies")) }
            ul #copies.checklist aria-live="polite" {}
            div #waiting {
                p { (language.say("Keep this page open, or come back to it, until every copy is delivered.")) }
                button #retry.quiet { (language.say("Try again now")) }
                p #sending hidden { (language.say("Sending…")) }
            }
        }
    }
}

fn render_form(language: Language) -> Html {
    html! {
        form #copy hidden autocomplete="off" data-pages-max=(IMAGES_MAX) data-bytes-max=(PAGE_BYTES_MAX) {
            p #risk.notice.bad {
                strong { (language.say("Your station may still identify you.")) }
                " "
                (language.say("Your photographs may be published. Your name, phone number and location are not, but \
                    the commission knows who was at the station and who received a copy."))
            }
            label for="station" { (language.say("Station number")) }
            p #own-stations.hint {}
            input #station inputmode="numeric" required aria-describedby="own-stations station-warning";
            p #station-warning.error aria-live="polite" {}
            div #units {
                label for="unit" {
                    (language.say("The station's unit: 1 is the polling room, and higher numbers are mobile boxes"))
                }
                input #unit type="number" min="1" required;
            }
            h2 { (language.say("Photograph every page")) }
            p.hint {
                (language.say("Show the whole sheet, with its signatures and stamp. Keep faces and your own name out \
                    of the picture. Check that you can read every figure."))
            }
            ol #pages {}
            p #working hidden { (language.say("Preparing the photograph…")) }
            p #photo-error.error role="alert" {}
            // With `capture`, a phone offers only its camera. Without it, some phones offer only their gallery.
            label.picker {
                (language.say("Take a photograph"))
                input #camera.visually-hidden type="file" accept="image/*" capture="environment";
            }
            label.picker {
                (language.say("Choose saved photographs"))
                input #gallery.visually-hidden type="file" accept="image/*" multiple;
            }
            h2 { (language.say("Type the figures from the paper")) }
            label.choice {
                input #photo-only type="checkbox";
                " "
                (language.say("I cannot type them now. Send only the photographs."))
            }
            fieldset #figures {}
            div #mismatch.notice.bad hidden {
                p { strong { (language.say("These figures do not add up. Compare them with the paper.")) } }
                ul #remarks {}
                label.choice {
                    input #as-written type="checkbox" required;
                    " "
                    (language.say("The paper has exactly these figures. Send them as they are."))
                }
            }
            button #send { (language.say("Send the copy")) }
        }
    }
}

/// Renders the texts that the script shows. It fills in their placeholders.
fn render_script_texts(language: Language) -> Html {
    html! {
        div #texts hidden
            data-station=(language.say("Station {station}"))
            data-own-stations=(language.say("Your stations: {stations}"))
            data-unknown-station=(language.say("There is no station with this number."))
            data-without-station=(language.say("No station is named. Check the number above, and press again."))
            data-foreign-station=(language.say("This is not one of your stations. Check the number before you send."))
            data-votes=(language.say("Votes"))
            data-page=(language.say("Page {number} of the document"))
            data-remove-page=(language.say("Remove page {number}"))
            data-save-page=(language.say("Save page {number} as a file"))
            data-too-many-pages=(language.say("A copy cannot have more pages than this: {count}."))
            data-no-photo=(language.say("Add a photograph of the protocol first."))
            data-waiting=(language.say("Not delivered yet. Saved on this phone."))
            data-delivered=(language.say_as("phone", "Delivered"))
            data-refused=(language.say("Not delivered. The inbox refused this copy."))
            data-too-large=(language.say("This copy is too large for the inbox's web server. Ask your coordinator to \
                raise its upload limit."))
            data-kept=(language.say("This phone keeps the photographs until a second server has them."))
            data-rehearsal=(language.say("Rehearsal: not counted"))
            data-interrupted=(language.say("Sending was interrupted, and will be tried again."))
            data-bad-answer=(language.say("A server on the way answered instead of the inbox (code {status}). If this \
                lasts, try another network or call your coordinator."))
            data-help-waiting=(language.say("Not delivered yet. If you are in danger, phone for help now."))
            data-help-delivered=(language.say("Delivered, but nobody has seen it yet. If you are in danger, phone for \
                help now."))
            data-help-seen=(language.say("Your coordinator has seen this."))
            data-help-closed=(language.say("Marked as resolved. Press again if you still need help."))
            data-forget-offline=(language.say("The inbox could not be reached, so the link in this browser's history \
                still works. Ask your coordinator to revoke it."))
            data-forget-kept=(language.say("Only one server has some of your photographs so far."))
            data-correct=(language.say("Correct and send again"))
            data-replace-draft=(language.say("Discard the copy that you are filling in now?"))
            data-resend=(language.say("Your photograph could not be used. Send a new copy for these stations: \
                {stations}"))
            data-forget=(language.say("Remove your copies from this phone? Your link will stop working."))
            data-forget-unsent=(language.say("Some copies are not delivered, and will be lost. Remove them anyway?")) {}
    }
}
