//! Imports use the election as it stands, and a table as far as it goes.

use super::exports::{HEADING, ROWS, found_ledger};
use super::{Ledger, define, list_problems, list_totals, settings, to_input};
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::{ActEffect, Issuer};
use tamga_ledger::record::Scope;
use tamga_test_election::id;
use tamga_test_election::planned::legal_act;
use tamga_workflows::define::define_or_ask;
use tamga_workflows::import::{Completeness, ImportRequest};
use tamga_workflows::table::TableInput;

#[test]
fn candidate_who_is_out_by_an_act_needs_no_column() {
    let defined = "Station,Voters,Invalid,Misalova,Primerov,Ulguev\n1,900,5,300,20,320\n2,900,4,330,10,350\n";
    let without = "Station,Voters,Invalid,Misalova,Ulguev\n1,900,5,300,320\n2,900,4,330,350\n";
    let emptied = defined.replace(",20,", ",,").replace(",10,", ",,");
    for effect in [ActEffect::Withdraw { position: 2 }, ActEffect::Strike { position: 2 }] {
        for table in [without, &emptied] {
            let election = define(defined, &["candidate=Misalova..Ulguev"], &settings("plurality")).unwrap();
            let mut ledger = Ledger::found(&election);
            assert_eq!(list_problems(&ledger.publish(table)).len(), 2);
            ledger.world.sequence = ledger.world.state.next_number(&id(&ledger.key)).unwrap();
            let act = legal_act("1", Issuer::Central, effect.clone());
            assert!(ledger.world.by_organisations(&[1], Scope::Constituency(1), &act).is_accepted());
            assert!(ledger.publish(table).is_complete());
            assert_eq!(ledger.read_counts()[..3], [630, 0, 670]);
        }
    }
}

#[test]
fn closed_station_may_hold_its_ceiling_until_somebody_confirms_it() {
    // Misalova leads by 60 votes, which 40 voters cannot change.
    for (voters, standing) in [(900, Standing::Disputed), (40, Standing::Settled)] {
        let mut ledger = found_ledger(&format!("{ROWS}4,{voters},0,10,10\n"), 0);
        let table = format!("{HEADING}{ROWS}");
        let report = ledger.publish(&table);
        assert_eq!((report.without_row, report.closed.len()), (vec!["4".to_owned()], 0));

        let close =
            |ledger: &Ledger, name: &str| ImportRequest { closed: vec![name.to_owned()], ..ledger.request(&table) };
        assert!(ledger.file(&close(&ledger, "3"), |_| ()).is_err());
        let inspect = |ledger: &Ledger| assert!(standing == Standing::Settled || ledger.find_winner().is_none());
        let report = ledger.file(&close(&ledger, "4"), inspect).unwrap();
        assert_eq!((report.without_row.len(), report.closed, ledger.standing()), (0, vec!["4".to_owned()], standing));

        let size = ledger.world.leaves.len();
        assert!(ledger.file(&close(&ledger, "4"), |_| ()).unwrap().is_complete());
        assert!(ledger.publish_early(&table).is_complete());
        assert_eq!((ledger.world.leaves.len(), ledger.standing()), (size, standing));
    }
}

#[test]
fn table_that_lacks_published_rows_files_nothing_until_it_is_called_a_part() {
    let mut ledger = found_ledger(ROWS, 0);
    assert!(ledger.publish(&format!("{HEADING}{ROWS}")).is_complete());
    let size = ledger.world.leaves.len();
    let part = format!("{HEADING}1,900,5,390,310\n");
    let request = ImportRequest { reason: Some(1), completeness: Completeness::Unknown, ..ledger.request(&part) };
    let asked = ledger.file(&request, |_| ()).unwrap();
    assert!(asked.may_be_partial && asked.corrected.is_empty() && !asked.is_complete());
    assert_eq!((asked.vanished.len(), ledger.world.leaves.len()), (2, size));

    let filed = ledger.file(&ImportRequest { completeness: Completeness::Partial, ..request }, |_| ()).unwrap();
    assert!(filed.is_complete() && filed.corrected == ["1"]);
    assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
}

#[test]
fn station_is_named_by_whichever_of_its_columns_are_filled() {
    let table =
        "Ward,Room,Voters,Invalid,Arin,Bolot\nPost,,900,10,700,170\nHill,First,1100,5,245,400\n,Second,900,4,196,300\n";
    let columns = ["station=Ward", "station=Room", "candidate=Arin..Bolot"];
    let defined = define(table, &columns, &settings("plurality")).unwrap();
    assert_eq!(list_totals(&defined), [[("Arin", 1141), ("Bolot", 870)]]);
    assert_eq!(Ledger::found(&defined).publish(table).new, 3);
    assert!(define(&table.replace(",Second", ","), &columns, &settings("plurality")).is_err());
}

#[test]
fn unreadable_file_gets_one_message() {
    let legacy = [&b"\xd3\xc8\xca,Voters,Invalid,A,B\n"[..], ROWS.as_bytes()].concat();
    let json = to_input("[\n {\n  \"Station\": 1,\n  \"Voters\": 900\n }\n]\n", &[]);
    for (input, part) in [(TableInput::new(legacy), "--encoding"), (json, "not a table"), (to_input("", &[]), "empty")]
    {
        let open = define_or_ask(&input, None, &settings("closed-lists")).unwrap_err();
        let messages: Vec<String> = open.list.iter().map(|one| one.message.to_string()).collect();
        assert!(messages.len() == 1 && messages[0].contains(part), "{messages:?}");
    }
}
