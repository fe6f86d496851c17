//! Warns on every page that the node which serves it may not have the current figures.

use maud::{Html, html};
use tamga_words::Language;

/// Why a node's pages may be out of date.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeWarning {
    /// The organisations have removed the node, so it receives no further entries.
    Removed,
    /// The node cannot reach a majority of the others, or cannot store what they send.
    CutOff,
    /// The node has entries that no published checkpoint covers, and has waited unusually long for one.
    NotPublishing,
}

impl NodeWarning {
    pub(crate) fn render(self, language: Language) -> Html {
        let text = match self {
            Self::Removed => language.say(
                "This server has been removed from the election and is no longer updated. Its figures may be out of \
                 date: use another server.",
            ),
            Self::CutOff => language
                .say("This server is not receiving updates from the other servers. Its figures may be out of date."),
            Self::NotPublishing => language.say(
                "Publication has stalled: newer records are waiting for the organisations' signatures, and are not \
                 shown yet.",
            ),
        };
        html! { p.rehearsal #node-warning role="alert" { (text) } }
    }
}
