//! Says which election is being practised, and offers to start the same or the other one.

use super::View;
use crate::elections::ElectionKind;
use crate::steps::Phase;
use maud::{Html, html};

pub(super) fn render_introduction(view: &View) -> Html {
    let language = view.language;
    let progress = &view.progress;
    let text = match progress.kind {
        ElectionKind::President => language.say(
            "Run a small presidential election on this computer, with the real programs. Take any role you like. The \
             computer plays all the others, and nothing you do here can cause harm.",
        ),
        ElectionKind::Parliament => language.say(
            "Run a small parliamentary election on this computer, with the real programs. Two constituencies elect \
             three deputies each, at most two of the same sex, and some voters vote away from home. Take any role you \
             like. The computer plays all the others, and nothing you do here can cause harm.",
        ),
    };
    // Switching deletes the election, so it is only offered here while there is no day to lose.
    let is_unplayed = progress.phase == Phase::Ready && !progress.is_second_round;
    html! {
        div #introduction data-live {
            p.lead { (text) }
            @if is_unplayed { (render_switch(view, "switch")) }
        }
    }
}

pub(super) fn render_restart(view: &View) -> Html {
    let language = view.language;
    let path = format!("/restart/{}", view.progress.kind.id());
    html! {
        details {
            summary { (language.say("Start again from the beginning")) }
            div #restarts .actions data-live {
                (view.render_button("restart", &path, language.say("Delete this election and start a new one"), true))
                (render_switch(view, "restart-other"))
            }
        }
    }
}

/// Renders the button that deletes this election, and starts the other one.
fn render_switch(view: &View, id: &str) -> Html {
    let language = view.language;
    let (other, label) = match view.progress.kind {
        ElectionKind::President => (ElectionKind::Parliament, language.say("Replace it with a parliamentary election")),
        ElectionKind::Parliament => (ElectionKind::President, language.say("Replace it with a presidential election")),
    };
    view.render_button(id, &format!("/restart/{}", other.id()), label, true)
}
