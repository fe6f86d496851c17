//! The notices about this ledger's predecessor and its successors.

use super::super::predecessors::Gap;
use super::page::Page;
use maud::{Html, html};
use tamga_labels::succession::{describe_link, describe_opened_stations, describe_succession};

/// Renders what every page must say: that the ledger is replaced or not in force, and who opened a replaced ballot.
/// "What is next" also lists the other links.
pub(super) fn render(page: &Page, path: &str) -> Html {
    let language = page.language;
    let state = page.state();
    let replaced = page.console.predecessors.known.lock().clone();
    let opened: Vec<String> =
        replaced.opened.iter().filter(|station| page.covers_station(**station)).map(u32::to_string).collect();
    let (replacements, others): (Vec<_>, Vec<_>) = state.links().into_iter().partition(|link| link.replaces);
    html! {
        @for link in &replacements { p.notice.bad.succession id="replaced-ledger" { (describe_link(link, language)) } }
        @if !opened.is_empty() { p.notice.bad id="old-ballot" { (describe_opened_stations(&opened, language)) } }
        @if replaced.gap == Some(Gap::Unlinked) {
            p.notice.bad id="unlinked" {
                (language.say("This correction is not in force: the earlier ledger has no complete link to it."))
            }
        }
        @if let Some(election) = state.election().filter(|_| path == "/next") {
            @for line in describe_succession(&election.origin_prefix, &others, language) {
                p.notice.succession { (line) }
            }
            @if replaced.gap == Some(Gap::Unreadable) {
                p.notice id="unchecked-ballot" {
                    (language.say("A replaced ledger is not pinned here, or does not answer. So this console cannot \
                        tell whether a station has opened the old ballot."))
                }
            }
        }
    }
}
