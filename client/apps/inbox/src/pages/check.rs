//! The second look at a copy's photographs, before they are published.
//!
//! The script lets a person tick the box only once every part of each photograph has been on the screen. It then puts
//! their digests in the form, so a tick never applies to a photograph that was replaced meanwhile.

use super::{Page, Visit, render_images};
use crate::{InboxError, ProtocolCopy};
use maud::{Html, html};
use tamga_web::{FormData, FormField, redirect, url};
use tamga_words::Language;

fn join_digests(copy: &ProtocolCopy) -> String {
    copy.images.iter().map(ToString::to_string).collect()
}

pub(super) fn render_tick(copy: &ProtocolCopy, form: &FormData, language: Language) -> Html {
    let label = language.say("The photographs show no face, and no name of the person who got the copy");
    html! {
        input #seen type="hidden" name="seen" value=(form.text("seen")) data-images=(join_digests(copy));
        (FormField::checkbox("private", label).state(form))
        p #unseen.error role="alert" hidden {
            (language.say("You had not seen this part. Look at it, and tick again."))
        }
    }
}

/// Records the check that a form states, and returns whether it states one.
pub(super) fn save_tick(visit: &Visit, copy: &ProtocolCopy, form: &FormData) -> Result<bool, InboxError> {
    let is_checked = form.has("private") && form.text("seen") == join_digests(copy);
    if is_checked {
        visit.inbox.check_images(visit.person.id, copy)?;
    }
    Ok(is_checked)
}

pub(super) fn choose(visit: &Visit, _: &FormData) -> Page {
    let language = visit.language;
    Ok(match visit.inbox.assign_check(visit.person.id)? {
        Some(copy) => redirect(language, &format!("/check/{copy}")),
        None => visit.render("/check", language.say("Check photographs"), &super::entry::render_idle(visit)?),
    })
}

pub(super) fn show(visit: &Visit, id: u32, form: &FormData) -> Page {
    let language = visit.language;
    let copy = visit.inbox.copy(id)?;
    if !visit.inbox.read(|state| state.copies.needs_check(&copy))? {
        return Ok(redirect(language, "/check"));
    }
    let path = format!("/check/{id}");
    let main = html! {
        div.columns.entry {
            div { (render_images(&copy.images, language)) }
            form #check.figures method="post" action=(url(language, &path)) autocomplete="off" {
                p {
                    (language.say("These photographs are published once two people have checked them. Look at every \
                        edge: the recipient's name is often at the bottom."))
                }
                p { a #mask href=(url(language, &format!("/mask/{id}"))) { (language.say("Mask faces and names")) } }
                (render_tick(&copy, form, language))
                button #save { (language.say("Save")) }
            }
        }
    };
    Ok(visit.render(&path, language.say("Check photographs"), &main))
}

pub(super) fn save(visit: &Visit, id: u32, form: &FormData) -> Page {
    let language = visit.language;
    if save_tick(visit, &visit.inbox.copy(id)?, form)? {
        return Ok(redirect(language, "/check"));
    }
    let mut form = FormData::default();
    form.reject("private", language.say("Mask the photographs first, or confirm that there is no need to."));
    show(visit, id, &form)
}
