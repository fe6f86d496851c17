//! Scanners' rows that arrive before the hand count are never forgotten.

use super::exports::{HEADING, ROWS, found_ledger};
use super::{Ledger, list_problems};
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_test_election::unit;
use tamga_workflows::import::{Completeness, ImportReport, ImportRequest, WaitingRows};

impl Ledger {
    fn publish_scanners(&mut self, rows: &str, reason: Option<u32>) -> ImportReport {
        let request = self.request(&format!("{HEADING}{rows}"));
        let request = ImportRequest { basis: Basis::Machine, reason, completeness: Completeness::Unknown, ..request };
        self.file(&request, |_| ()).unwrap()
    }

    /// Returns the votes of both candidates in each scanner's count that a station has had.
    fn list_scanned(&self, station: u32) -> Vec<&[u64]> {
        self.world.state.filed_counts(Scope::Unit(unit(station)), Basis::Machine).map(|counts| &counts[..2]).collect()
    }

    fn change_computer(&mut self) {
        self.salt = [2; 32];
        self.waiting = WaitingRows::default();
    }
}

/// Returns rows with which Ulguev wins.
fn swap_first_row() -> String {
    ROWS.replace("380,320", "320,380")
}

#[test]
fn waiting_rows_follow_the_hand_count_and_no_record_in_between_settles_the_loser() {
    for is_daily in [false, true] {
        let mut ledger = found_ledger(ROWS, 0);
        if is_daily {
            ledger.sign_with_daily_key();
        }
        let early = ledger.publish_scanners(&swap_first_row(), None);
        assert_eq!((early.new, early.awaiting_hand_count.len(), early.is_complete()), (0, 3, true));
        assert_eq!((ledger.standing(), ledger.list_scanned(1).len()), (Standing::Incomplete, 0));
        let size = ledger.world.leaves.len();
        assert!(ledger.publish_scanners(&swap_first_row(), None).is_complete());
        assert_eq!(ledger.world.leaves.len(), size);

        let request = ledger.request(&format!("{HEADING}{ROWS}"));
        let report = ledger.file(&request, |ledger| assert_eq!(ledger.find_winner(), None)).unwrap();
        assert_eq!((report.kept_scanner_counts.len(), report.missing_scanner_counts.len()), (3, 0));
        assert_eq!((ledger.standing(), ledger.list_scanned(1)), (Standing::Disputed, vec![&[320, 380][..]]));
        assert!(ledger.waiting == WaitingRows::default());
    }
}

#[test]
fn row_that_is_close_to_the_hand_count_is_withheld_and_disputes_nothing() {
    for is_early in [true, false] {
        let mut ledger = found_ledger(ROWS, 0);
        let scanned = ROWS.replace("380,320", "380,319");
        if is_early {
            assert!(ledger.publish_scanners(&scanned, None).is_complete());
        }
        assert_eq!(ledger.publish(&format!("{HEADING}{ROWS}")).new, 3);
        assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
        let late = ledger.publish_scanners(&scanned, None);
        assert_eq!((late.new, late.close_to_hand_count), (if is_early { 0 } else { 2 }, vec!["1".to_owned()]));
        assert_eq!([1, 2, 3].map(|station| ledger.list_scanned(station).len()), [0, 1, 1]);
        assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
    }
}

#[test]
fn hand_count_from_another_computer_is_in_doubt_until_the_scanners_are_published_again() {
    let mut ledger = found_ledger(ROWS, 0);
    let scanned = ROWS.replace("380,320", "380,319");
    assert!(ledger.publish_scanners(&scanned, None).is_complete());
    ledger.change_computer();
    assert_eq!(ledger.publish(&format!("{HEADING}{ROWS}")).missing_scanner_counts, ["1", "2", "3"]);
    assert_eq!(ledger.standing(), Standing::Disputed);

    let again = ledger.publish_scanners(&scanned, None);
    assert!(again.missing_scanner_counts.is_empty() && again.differed_earlier.is_empty());
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
}

#[test]
fn corrected_waiting_row_needs_a_reason_and_both_versions_are_filed() {
    let mut ledger = found_ledger(ROWS, 0);
    assert!(ledger.publish_scanners(&ROWS.replace("380,320", "120,280"), None).is_complete());
    // The scanner has only read more ballots.
    assert!(ledger.publish_scanners(&swap_first_row(), None).is_complete());
    assert_eq!(list_problems(&ledger.publish_scanners(ROWS, None)), [(2, "needs_reason")]);
    assert!(ledger.publish_scanners(ROWS, Some(1)).is_complete());

    let request = ledger.request(&format!("{HEADING}{ROWS}"));
    assert!(ledger.file(&request, |ledger| assert_eq!(ledger.find_winner(), None)).unwrap().is_complete());
    assert_eq!(ledger.list_scanned(1), [[320, 380], [380, 320]]);
}

#[test]
fn unreadable_scanner_row_keeps_the_later_hand_count_in_doubt() {
    let mut ledger = found_ledger(ROWS, 0);
    assert!(!ledger.publish_scanners(&ROWS.replace("380,320", "32O,380"), None).is_complete());
    assert_eq!(ledger.publish(&format!("{HEADING}{ROWS}")).missing_scanner_counts, ["1"]);
    assert_eq!(ledger.standing(), Standing::Disputed);
    assert!(ledger.publish_scanners(ROWS, None).is_complete());
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
}

#[test]
fn scanner_counts_are_filed_at_once_if_the_mapping_says_that_the_law_does() {
    let mut ledger = found_ledger(ROWS, 0);
    ledger.mapping.scanner_counts = Some(tamga_workflows::table::ScannerCounts::AtOnce);
    let request = ImportRequest { basis: Basis::Machine, ..ledger.request(&format!("{HEADING}{ROWS}")) };
    assert_eq!(ledger.file(&request, |_| ()).unwrap().new, 3);
    assert!(ledger.mapping.scanner_counts.is_some());
}
