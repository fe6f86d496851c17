//! The notices about this ledger's predecessor and its successors.

use super::super::predecessors::Gap;
use super::page::Page;
use maud::{Html, html};
use tamga_labels::places::station_codes;
use tamga_labels::succession::{describe_link, describe_opened_stations, describe_succession};
use tamga_words::say;

/// Renders what every page must say: that the ledger is replaced or not in force, and who opened a replaced ballot.
/// "What is next" also lists the other links.
pub(super) fn render(page: &Page, path: &str) -> Html {
    let language = page.language;
    let state = page.state();
    let replaced = page.console.predecessors.known.lock().clone();
    let opened = station_codes(state.definition(), replaced.opened.iter().filter(|one| page.covers_station(**one)));
    let organisations = state.election().map_or(&[][..], |election| &election.organisations[..]);
    let (replacements, others): (Vec<_>, Vec<_>) = state.links().into_iter().partition(|link| link.replaces);
    html! {
        @for link in &replacements {
            p.notice.bad.succession id="replaced-ledger" { (describe_link(link, organisations, language)) }
        }
        @if !opened.is_empty() { p.notice.bad id="old-ballot" { (describe_opened_stations(&opened, language)) } }
        @if !replaced.opened.is_empty() { (render_erasure_step(page)) }
        @if replaced.gap == Some(Gap::Unlinked) {
            p.notice.bad id="unlinked" {
                (language.say("This correction is not in force: the earlier ledger has no complete link to it."))
            }
        }
        @if let Some(election) = state.election().filter(|_| path == "/next") {
            @for line in describe_succession(election, &others, language) {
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

/// Says when to delete the replaced ledgers' nodes, once this ledger's retention period has started. They cannot erase
/// their voters' tags: without a Voting seal, they need them to judge a station that is still offline.
fn render_erasure_step(page: &Page) -> Html {
    let state = page.state();
    html! {
        @if let Some(due_ms) = state.retention_hold_ms().or(state.retention_end_ms()) {
            p.notice.bad[due_ms <= page.now_ms] id="old-tags" {
                (say!(
                    page.language,
                    "The replaced ledger's nodes have the tags of voters who got the old ballot, and do not erase \
                     them. After {time}, keep a mirror of that ledger, and delete those nodes and their backups.",
                    time = page.time(due_ms)
                ))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{counted, open_page};
    use super::*;
    use tamga_ledger::kinds::Stage;
    use tamga_ledger::quorum::QuorumStatement;
    use tamga_ledger::record::Scope;
    use tamga_test_election::World;

    fn asks_for_erasure(world: &World, opened: &[u32]) -> bool {
        let (page, _folder) = open_page(world);
        page.console.predecessors.known.lock().opened.extend(opened);
        render(&page, "/next").into_string().contains("old-tags")
    }

    #[test]
    fn retention_period_names_the_replaced_nodes_if_a_station_opened_the_old_ballot() {
        let mut world = counted(6, &[9, 3, 0, 0, 0]);
        assert!(world.seal_by(&[1, 2], Stage::Results).is_accepted());
        assert!(!asks_for_erasure(&world, &[1]));
        for organisation in 1..=3 {
            let statement = QuorumStatement::start_retention().to_statement();
            assert!(world.by_organisations(&[organisation], Scope::Election, &statement).is_accepted());
        }
        assert!(asks_for_erasure(&world, &[1]));
        assert!(!asks_for_erasure(&world, &[]));
    }
}
