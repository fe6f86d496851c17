//! The complete list of stations, and the differences that exports leave behind.

use super::exports::{ADDED, HEADING, ROWS, found_ledger};
use super::{Ledger, NIGHT_MS, define, list_problems, settings};
use std::sync::Arc;
use tamga_author::author::{AuthorError, RecordBuilder};
use tamga_author::drafting::draft_stage_seal;
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::Stage;
use tamga_ledger::testing::assess;
use tamga_platform::entropy::SeededEntropy;
use tamga_test_election::{public, record_key, unit};
use tamga_workflows::define::ElectionSettings;
use tamga_workflows::import::{Completeness, ImportReport, ImportRequest};

impl Ledger {
    /// Publishes a table without calling the list of stations complete.
    pub(super) fn publish_early(&mut self, table: &str) -> ImportReport {
        self.file(&ImportRequest { completeness: Completeness::Unknown, ..self.request(table) }, |_| ()).unwrap()
    }

    pub(super) fn standing(&self) -> Standing {
        assess(&self.world.state).contests[0].standing
    }
}

#[test]
fn candidate_only_leads_until_the_list_is_recorded_as_complete() {
    for (spares, is_daily) in [(0, false), (0, true), (2, false), (2, true)] {
        let mut ledger = found_ledger(ROWS, spares);
        if is_daily {
            ledger.sign_with_daily_key();
        }
        let table = format!("{HEADING}{ROWS}");
        let report = ledger.publish_early(&table);
        assert!(report.is_complete() && !report.is_list_complete);
        assert_eq!((ledger.standing(), ledger.world.state.units().len()), (Standing::Incomplete, 3));

        assert!(ledger.publish(&table).is_list_complete);
        assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
        assert_eq!(ledger.world.state.units().len(), 3 + usize::from(spares));
        let size = ledger.world.leaves.len();
        assert!(ledger.publish(&table).is_list_complete);
        assert_eq!(ledger.world.leaves.len(), size);
    }
}

#[test]
fn daily_key_reopens_a_complete_list_with_a_deciding_station() {
    let mut ledger = found_ledger(ROWS, 1);
    ledger.sign_with_daily_key();
    assert!(ledger.publish(&format!("{HEADING}{ROWS}")).is_list_complete);
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));

    let table = format!("{HEADING}{ROWS}{ADDED}");
    let report = ledger.publish(&table);
    assert_eq!((list_problems(&report), report.is_list_complete), (vec![(5, "unknown_station")], false));
    assert_eq!(ledger.standing(), Standing::Disputed);

    let added = vec!["Barracks".to_owned()];
    let request = ImportRequest { added, completeness: Completeness::Unknown, ..ledger.request(&table) };
    assert!(ledger.file(&request, |ledger| assert_eq!(ledger.find_winner(), None)).unwrap().is_complete());
    assert!(ledger.publish(&table).is_list_complete);
    // The protocol replaces a closed spare's zeros, so it needs a confirmation like any correction that decides.
    let contest = assess(&ledger.world.state).contests.remove(0);
    assert_eq!((contest.standing, contest.result.winners()), (Standing::Disputed, Some(vec![2])));
    assert_eq!(contest.dispute.unwrap().to_confirm, [unit(4)]);
    assert_eq!(ledger.world.state.takedowns().count(), 0);
}

#[test]
fn station_that_is_added_at_once_reopens_the_list_before_its_protocol() {
    let mut ledger = found_ledger(ROWS, 2);
    assert!(ledger.publish(&format!("{HEADING}{ROWS}")).is_list_complete);
    let request = ImportRequest {
        added: vec!["Ship".to_owned()],
        completeness: Completeness::Unknown,
        ..ledger.request(&format!("{HEADING}{ROWS}Ship,50,0,20,10\n"))
    };
    assert_eq!(ledger.file(&request, |ledger| assert_eq!(ledger.find_winner(), None)).unwrap().added.len(), 1);
}

#[test]
fn seal_of_the_results_waits_for_the_list_unless_a_quorum_acts_alone() {
    let mut ledger = found_ledger(ROWS, 0);
    let draft = |ledger: &Ledger, signer: u32| {
        let state = &ledger.world.state;
        let builder = RecordBuilder::new(state.election_id(), Arc::new(SeededEntropy::new(1)));
        draft_stage_seal(&builder, state, Stage::Results, &[public(&record_key(signer))], None, NIGHT_MS).err()
    };
    let table = format!("{HEADING}{ROWS}");
    assert!(ledger.publish_early(&table).is_complete());
    assert_eq!([draft(&ledger, 1), draft(&ledger, 2)], [Some(AuthorError::StationListOpen), None]);
    assert!(ledger.publish(&table).is_list_complete);
    assert_eq!(draft(&ledger, 1), None);
}

#[test]
fn unknown_station_outlives_its_export() {
    let mut ledger = found_ledger(ROWS, 0);
    let table = format!("{HEADING}{ROWS}{ADDED}");
    assert!(!ledger.publish(&table).is_complete());
    let report = ledger.publish(&format!("{HEADING}{ROWS}"));
    assert_eq!((report.is_list_complete, report.unfiled_earlier), (true, vec!["Barracks".to_owned()]));
    assert_eq!(ledger.standing(), Standing::Disputed);

    // The user may say that this row of that very file was no station.
    let mut request = ledger.request(&table);
    request.table.skipped_rows.push(5);
    assert!(ledger.file(&request, |_| ()).unwrap().is_complete());
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
}

#[test]
fn changed_or_vanished_row_disputes_its_station_until_it_is_filed_again() {
    let changed = ROWS.replace("380,320", "320,380");
    let vanished = ROWS.replace("1,900,5,380,320\n", "");
    let emptied = ROWS.replace("5,380,320", ",,");
    for rows in [changed, vanished, emptied] {
        let mut ledger = found_ledger(ROWS, 0);
        let table = format!("{HEADING}{ROWS}");
        assert!(ledger.publish(&table).is_list_complete);
        assert!(!ledger.publish(&format!("{HEADING}{rows}")).is_complete());
        let dispute = assess(&ledger.world.state).contests.remove(0).dispute.unwrap();
        assert_eq!(dispute.units.iter().map(|one| one.unit).collect::<Vec<_>>(), [Some(unit(1))], "{rows}");

        assert_eq!(ledger.publish_early(&table).differed_earlier, ["1"]);
        assert_eq!(ledger.standing(), Standing::Disputed);
        let request = ImportRequest { reason: Some(7), completeness: Completeness::Unknown, ..ledger.request(&table) };
        assert!(ledger.file(&request, |_| ()).unwrap().differed_earlier.is_empty());
        assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
    }
}

#[test]
fn waiting_remote_total_disputes_the_result_until_it_is_filed() {
    let settings = ElectionSettings { remote_ceiling: Some(1_000), spares: Some(0), ..settings("plurality") };
    let table = format!("{HEADING}{ROWS}");
    let mut ledger = Ledger::found(&define(&table, &["candidate=Misalova..Ulguev"], &settings).unwrap());
    assert!(ledger.publish(&table).is_list_complete);
    let publish = |ledger: &mut Ledger, counts: &str, reason: Option<u32>| {
        let table = format!("Constituency,Invalid,Misalova,Ulguev\n1,0,{counts}\n");
        let request = ImportRequest { is_remote: true, reason, ..ledger.request(&table) };
        ledger.file(&request, |_| ()).unwrap().is_complete()
    };
    assert!(publish(&mut ledger, "10,20", None));
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
    assert!(!publish(&mut ledger, "300,100", None));
    assert_eq!(ledger.standing(), Standing::Disputed);
    assert!(publish(&mut ledger, "300,100", Some(1)));
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
}
