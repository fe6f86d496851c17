//! The page on which a typist blacks out faces and a recipient's name.
//!
//! The browser paints the boxes and uploads a new image. If the copy has been filed, it is filed again, and the old
//! photograph is taken down.

use super::page::render_picture_texts;
use super::upload::PAGE_BYTES_MAX;
use crate::pages::{failure, layout};
use crate::{Inbox, Person, ProtocolCopy};
use axum::body::Bytes;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use maud::{Html, html};
use std::sync::LazyLock;
use tamga_ledger::ids::Digest;
use tamga_web::{PageLanguage, script, url};
use tamga_words::{Language, say};

static SCRIPT: LazyLock<String> =
    LazyLock::new(|| [tamga_pictures::SCRIPT, include_str!("common.js"), include_str!("mask.js")].concat());

/// Returns the masking routes. The caller must admit only staff, and add the [`Person`] as an extension.
pub(crate) fn routes() -> Router<Inbox> {
    Router::new()
        .route("/mask.js", get(|| async { script(&SCRIPT) }))
        .route("/{language}/mask/{copy}", get(show))
        .route("/{language}/mask/{copy}/{image}", post(replace).layer(DefaultBodyLimit::max(PAGE_BYTES_MAX)))
}

async fn show(
    State(inbox): State<Inbox>,
    Extension(person): Extension<Person>,
    PageLanguage(language): PageLanguage,
    Path((_, id)): Path<(String, u32)>,
) -> Response {
    let title = language.say("Mask faces and names");
    match inbox.run(move |inbox| inbox.copy_to_mask(person.id, id)).await {
        Ok(copy) => layout(&inbox, &person, language, &format!("/mask/{id}"), title)
            .stylesheet("/v/phone.css")
            .render(&html! { h1 { (title) } (render(&copy, language)) }),
        Err(error) => failure(language, &error),
    }
}

fn render(copy: &ProtocolCopy, language: Language) -> Html {
    let step = if copy.figures().is_some() { "check" } else { "type" };
    let back = url(language, &format!("/{step}/{}", copy.id));
    html! {
        p {
            (language.say("Drag a box over each face, and over the name of the person who received the copy. Leave the \
                figures, the station's number, the stamp and the members' signatures visible."))
        }
        p #keys.hint {
            (language.say("With the keyboard: add a box, move it with the arrow keys, and resize it with Shift and the \
                arrow keys."))
        }
        @for (image, number) in copy.images.iter().zip(1..) {
            @let label = say!(language, "Page {number} of the document", number);
            section data-image=(format!("/images/{image}"))
                data-action=(url(language, &format!("/mask/{}/{image}", copy.id))) {
                h2 { (label) }
                button.add.quiet { (language.say("Add a box")) }
                button.undo.quiet { (language.say("Remove the last box")) }
                button.rotate.quiet {}
                canvas.mask tabindex="0" role="application" aria-label=(label) aria-describedby="keys" {}
                p.hint { output {} }
            }
        }
        p #mask-error.error role="alert"
            data-text=(language.say("The image could not be transferred. Check the connection, and try again.")) {}
        button #save disabled data-next=(back) data-bytes-max=(PAGE_BYTES_MAX) {
            (language.say("Save the masked images"))
        }
        a.button.quiet href=(back) { (language.say("Go back without saving")) }
        (render_picture_texts(language))
        script src="/mask.js" defer {}
    }
}

/// Replaces one of a copy's images, unless somebody else has replaced it.
async fn replace(
    State(inbox): State<Inbox>,
    Extension(person): Extension<Person>,
    PageLanguage(language): PageLanguage,
    Path((_, id, old)): Path<(String, u32, Digest)>,
    body: Bytes,
) -> Response {
    let replace = move |inbox: &Inbox| {
        inbox.copy_to_mask(person.id, id)?;
        inbox.replace_image(person.id, id, old, inbox.store_image(&body)?)
    };
    match inbox.run(replace).await {
        Ok(()) => StatusCode::NO_CONTENT.into_response(),
        Err(error) => (StatusCode::UNPROCESSABLE_ENTITY, language.translate_error(&error)).into_response(),
    }
}
