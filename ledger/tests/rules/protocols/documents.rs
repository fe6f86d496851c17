//! Tests which pages of a unit's paper may be published, and who can take a file down.

use crate::prelude::*;
use tamga_ledger::documents::{PageRole, Withheld};

/// Files a hand protocol with a scan, and returns the scan's only page.
fn file_scan(world: &mut World, remote: u64, scan: u8) -> Page {
    let digest = Digest([scan; 32]);
    let hand = protocol_4(1, &[10, 0, 0, 0, 0], &[(2, [remote, 0, 0, 0, 0])]);
    let verdict = world.file_protocol(1, &Protocol { scan: Maybe(Some(digest)), explanation: 1, ..hand });
    assert!(verdict.is_accepted(), "{verdict}");
    Page::single(digest, MediaType::Jpeg, 1_000)
}

fn check(world: &World, page: Page) -> Result<(), Withheld> {
    let named = world.state.documents_with_root(page.digest).next().unwrap();
    world.state.check_page(named, &page)
}

#[test]
fn scan_of_shown_counts_is_public_unless_it_is_text_or_an_unopened_scanner_report() {
    let mut world = closed_world(5);
    let page = file_scan(&mut world, 0, 1);
    assert_eq!(check(&world, page), Ok(()));
    assert_eq!(check(&world, Page { media: MediaType::Text, ..page }), Err(Withheld::WrongType));
    assert_eq!(check(&world, Page { role: PageRole::ScannerReport, ..page }), Err(Withheld::ScannerCounts));
}

#[test]
fn scan_with_remote_ballots_stays_withheld_after_a_correction_unless_sheets_are_separate() {
    for rules in [4, 5] {
        let mut world = closed_world(rules);
        let page = file_scan(&mut world, 1, 1);
        assert_eq!(check(&world, page), Err(Withheld::HiddenCounts));
        assert_eq!(check(&world, Page { is_own_sheet: true, ..page }), Ok(()));
        let correction = file_scan(&mut world, 0, 2);
        assert_eq!(check(&world, correction), Ok(()), "rules {rules}");
        assert_eq!(check(&world, page), Err(Withheld::HiddenCounts), "rules {rules}");
    }
}

#[test]
fn file_is_taken_down_by_a_quorum_and_not_by_repeated_votes() {
    let mut world = closed_world(5);
    let page = file_scan(&mut world, 0, 1);
    let vote = takedown_statement(page.digest, "decision 2");
    for organisation in [QUORUM[0]; 3].into_iter().chain(QUORUM) {
        assert_eq!(check(&world, page), Ok(()));
        assert!(world.by_organisations(&[organisation], Scope::Election, &vote).is_accepted());
    }
    assert_eq!(check(&world, page), Err(Withheld::TakenDown));
}
