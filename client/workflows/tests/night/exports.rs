//! Rows that wait, added stations, and the record of each export.

use super::{Dice, Ledger, define, list_problems, settings};
use tamga_ledger::state::ExportNote;
use tamga_platform::entropy::SeededEntropy;
use tamga_test_election::signed;
use tamga_words::error_code;
use tamga_workflows::define::ElectionSettings;
use tamga_workflows::import::{Completeness, ImportRequest};
use tamga_workflows::table::Mapping;

pub(super) const HEADING: &str = "Station,Voters,Invalid,Misalova,Ulguev\n";
pub(super) const ROWS: &str = "1,900,5,380,320\n2,900,4,330,310\n3,900,3,270,290\n";
pub(super) const ADDED: &str = "Barracks,900,4,150,550\n";

pub(super) fn found_ledger(rows: &str, spares: u16) -> Ledger {
    let settings = ElectionSettings { spares: Some(spares), ..settings("plurality") };
    Ledger::found(&define(&format!("{HEADING}{rows}"), &["candidate=Misalova..Ulguev"], &settings).unwrap())
}

fn add_column(heading: &str, cells: [&str; 3]) -> String {
    let rows = HEADING.lines().chain(ROWS.lines()).zip([heading].into_iter().chain(cells));
    rows.map(|(row, cell)| format!("{row},{cell}\n")).collect()
}

#[test]
fn rows_in_doubt_wait_until_the_row_that_the_message_names_is_accepted() {
    let joined = ROWS.replace("3,900", "Station,Voters,Invalid,Ulguev,Misalova\n3,900");
    let cases = [
        (format!("{HEADING}{joined}"), vec![5], "other_heading"),
        (format!("{HEADING}{}", ROWS.trim_end()), vec![4], "cut_short"),
        (format!("{HEADING}{ROWS}Total,2700,12,980,1920\n"), vec![2, 3, 4, 5], "wrong_total"),
        (add_column("Counted", ["true", "true", "false"]), vec![4], "unfinished"),
        (add_column("Подсчитано", ["да", "", "да"]), vec![3], "unfinished"),
        (add_column("Reporting", ["25%", "100%", "100.0 %"]), vec![2], "unfinished"),
        (add_column("Test", ["false", "true", "false"]), vec![3], "unfinished"),
        (add_column("Status", ["final", "not counted", "signed"]), vec![3], "unfinished"),
    ];
    for (table, rows, code) in cases {
        let mut ledger = found_ledger(ROWS, 0);
        let report = ledger.publish(&table);
        assert_eq!(list_problems(&report), rows.iter().map(|row| (*row, code)).collect::<Vec<_>>(), "{table}");
        assert_eq!(ledger.find_winner(), None, "{table}");

        let message = report.problems[0].to_string();
        let mut request = ledger.request(&table);
        request.table.accepted_rows.push(message.rsplit_once("--accept-rows ").unwrap().1.parse().unwrap());
        assert!(ledger.file(&request, |_| ()).unwrap().is_complete());
        assert_eq!(ledger.read_counts(), [980, 920, 0, 12], "{table}");
    }
}

#[test]
fn ordinary_marks_totals_and_repeated_headings_hold_nothing_back() {
    let tables = [
        format!("{HEADING}{}", ROWS.replace("3,900", &format!("{HEADING}3,900"))),
        format!("{HEADING}{ROWS}Total,2700,12,980,920"),
        add_column("Counted", ["yes"; 3]),
        add_column("Test", ["no"; 3]),
        add_column("Note", ["", "signed late", ""]),
    ];
    for table in tables {
        let report = found_ledger(ROWS, 0).publish(&table);
        assert_eq!((report.new, list_problems(&report)), (3, vec![]), "{table}");
    }
}

#[test]
fn unlabelled_subtotals_do_not_count_towards_the_total() {
    let table = "District,Station,Voters,Invalid,Misalova,Ulguev\nTotal,,5400,27,1970,1800\n\
        1,,2700,12,980,920\n1,1,900,5,380,320\n1,2,900,4,330,310\n1,3,900,3,270,290\n\
        2,,2700,15,990,880\n2,4,900,6,390,300\n2,5,900,7,340,305\n2,6,900,2,260,275\n";
    let defined = define(table, &["candidate=Misalova..Ulguev"], &settings("majority")).unwrap();
    assert!(defined.reading.notices.is_empty(), "{:?}", defined.reading.notices);
    let report = Ledger::found(&defined).publish(table);
    assert_eq!((report.new, list_problems(&report), report.reading.totals.clone()), (6, vec![], vec![2, 3, 7]));

    let report = Ledger::found(&defined).publish(&table.replace("1970", "1870"));
    assert_eq!((report.new, list_problems(&report)[0].1), (0, "wrong_total"));
}

#[test]
fn totals_of_a_long_table_are_compared_with_their_piles() {
    let row = |station: usize, pile: usize| {
        let count = [[5, 380, 320], [4, 330, 310], [3, 270, 290]][station][pile];
        format!("{},900,{},{count}\n", station + 1, ["Invalid", "Misalova", "Ulguev"][pile])
    };
    let by_station: String = (0..9).map(|index| row(index / 3, index % 3)).collect();
    let by_pile = |pile: usize| (0..3).map(|station| row(station, pile)).collect::<String>();
    let tables = [
        format!("{by_station}Total,,Invalid,12\nTotal,,Misalova,980\nTotal,,Ulguev,920\n"),
        format!("{}{}Total,,Misalova,980\n{}Total,,Ulguev,920\n", by_pile(0), by_pile(1), by_pile(2)),
        format!("{by_station}Total,,,1900\n"),
        format!("{by_station}Total,,Total,1912\n"),
    ];
    for rows in tables {
        let table = format!("Station,Voters,Candidate,Votes\n{rows}");
        assert!(found_ledger(ROWS, 0).publish(&table).is_complete(), "{table}");

        let mut ledger = found_ledger(ROWS, 0);
        let report = ledger.publish(&table.replace("Ulguev,290", "Ulguev,90"));
        assert_eq!((report.new, list_problems(&report)[0].1), (0, "wrong_total"), "{table}");
        assert_eq!(ledger.find_winner(), None, "{table}");
    }
}

#[test]
fn daily_key_files_the_known_rows_after_telling_readers_of_the_others() {
    let mut ledger = found_ledger(ROWS, 1);
    ledger.sign_with_daily_key();
    let table = format!("{HEADING}{ROWS}{ADDED}");
    let report = ledger.file(&ledger.request(&table), |ledger| assert_eq!(ledger.list_unfiled(), [(1, 704)])).unwrap();
    assert_eq!((report.new, list_problems(&report)), (3, vec![(5, "unknown_station")]));
    assert_eq!(ledger.find_winner(), None);

    let request = ImportRequest { added: vec!["Barracks".to_owned()], ..ledger.request(&table) };
    assert!(ledger.file(&request, |_| ()).unwrap().is_complete());
    assert_eq!(ledger.find_winner().as_deref(), Some("Ulguev"));
}

#[test]
fn doubt_that_moves_to_another_constituency_is_recorded_before_the_protocols() {
    let heading = format!("Constituency,{HEADING}");
    let [first, second] = ["1,1,900,5,380,320\n", "2,2,900,4,330,310\n"];
    let columns = ["constituency=1", "candidate=Misalova..Ulguev"];
    let mut ledger =
        Ledger::found(&define(&format!("{heading}{first}{second}"), &columns, &settings("plurality")).unwrap());
    assert!(!ledger.publish(&format!("{heading}{first}1,{ADDED}")).is_complete());
    let request = ledger.request(&format!("{heading}{first}{second}2,Ship,50,0,0,30\n"));
    let is_in_doubt = |ledger: &Ledger| assert_eq!(ledger.list_unfiled(), [(1, 704), (2, 30)]);
    assert_eq!(ledger.file(&request, is_in_doubt).unwrap().new, 1);
}

#[test]
fn row_that_cannot_be_read_keeps_a_whole_station_open() {
    for row in ["Barracks,,4,1,55O\n", "Barracks,900,4,150,550,0,0\n"] {
        let mut ledger = found_ledger(ROWS, 0);
        assert_eq!(ledger.publish(&format!("{HEADING}{row}{ROWS}")).new, 3, "{row}");
        assert!(matches!(ledger.list_unfiled()[..], [(_, 900)]), "{row}: {:?}", ledger.list_unfiled());
        assert_eq!(ledger.find_winner(), None, "{row}");
    }
}

#[test]
fn row_that_slightly_exceeds_its_electorate_is_filed_with_a_remark() {
    let report = found_ledger(&ROWS.replace("2,900", "2,700"), 0)
        .publish(&format!("{HEADING}{}", ROWS.replace("2,900", "2,640")));
    assert_eq!(report.new, 3);
    assert_eq!(report.reading.notices.iter().map(error_code).collect::<Vec<_>>(), ["workflow_notice.contradictions"]);
}

#[test]
fn export_is_recorded_once_with_the_ballots_that_the_bound_lacks() {
    let mut ledger = found_ledger(ROWS, 0);
    let table = format!("{HEADING}{ROWS}{ADDED}");
    let is_recorded_first = |ledger: &Ledger| assert_eq!(ledger.list_unfiled(), [(1, 704)]);
    assert_eq!(ledger.file(&ledger.request(&table), is_recorded_first).unwrap().new, 3);
    assert_eq!((ledger.read_export(), ledger.find_winner()), ("rows=4 unfiled=1 ballots=704", None));
    let size = ledger.world.leaves.len();
    assert_eq!(ledger.publish(&table).unchanged, 3);
    assert_eq!(ledger.world.leaves.len(), size);

    assert!(!ledger.publish(&format!("{HEADING}{}", ROWS.replace("380,320", "320,380"))).is_complete());
    assert_eq!(ledger.read_export(), "rows=3 unfiled=1 ballots=705");
    assert!(ledger.publish(&format!("{HEADING}{ROWS}")).is_complete());
    assert_eq!((ledger.read_export(), ledger.list_unfiled()), ("rows=3 unfiled=0 ballots=0", vec![(1, 704)]));
}

#[test]
fn spare_station_is_only_listed_and_exported_once_it_has_ballots() {
    use tamga_verify::report::{Stamp, nist_report};

    let mut ledger = found_ledger(ROWS, 2);
    let table = format!("{HEADING}{ROWS}{ADDED}");
    assert!(!ledger.publish(&table).is_complete());
    let list_spares = |ledger: &Ledger| {
        let state = &ledger.world.state;
        let view = tamga_verify::verify::results(state);
        assert!(view.without_hand_protocol.is_empty() && view.constituencies[0].missing_by_hand.is_empty());
        let stamp = Stamp { election: String::new(), size: 1, sha256: String::new(), rehearsal: true };
        let nist = nist_report(&view, state.definition(), state.election().unwrap(), &stamp, 0).to_string();
        (view.units.len(), ["spare-1", "spare-2"].map(|code| nist.contains(code)))
    };
    assert_eq!(list_spares(&ledger), (3, [false, false]));
    let request = ImportRequest { added: vec!["Barracks".to_owned()], reason: Some(1), ..ledger.request(&table) };
    assert!(ledger.file(&request, |_| ()).unwrap().is_complete());
    assert_eq!(list_spares(&ledger), (4, [true, false]));
}

#[test]
fn added_station_keeps_the_result_open_and_never_counts_twice() {
    let mut ledger = found_ledger(ROWS, 2);
    let table = format!("{HEADING}{ROWS}{ADDED}");
    assert_eq!(list_problems(&ledger.publish(&table)), [(5, "unknown_station")]);
    assert_eq!(ledger.find_winner(), None);

    let add = |ledger: &mut Ledger, table: &str, choice: &str| {
        let request = ImportRequest { added: vec![choice.to_owned()], reason: Some(1), ..ledger.request(table) };
        ledger.file(&request, |_| ()).unwrap()
    };
    assert_eq!(add(&mut ledger, &table, "Barracks").added, ["Barracks (spare-1)"]);
    assert_eq!(ledger.find_winner().as_deref(), Some("Ulguev"));

    // Another computer lacks the mapping.
    ledger.mapping = Mapping::default();
    assert_eq!(ledger.publish(&table).unchanged, 4);
    ledger.mapping = Mapping::default();
    let changed = table.replace("550", "551");
    assert_eq!(list_problems(&add(&mut ledger, &changed, "Barracks")), [(5, "unclaimed_spare")]);
    assert!(add(&mut ledger, &changed, "Barracks=spare-1").is_complete());

    // The other spare has been closed, but can still be used.
    let more = format!("{changed}Ship,50,0,10,20\nHospital,50,0,9,9\n");
    assert_eq!(add(&mut ledger, &more, "Ship").added, ["Ship (spare-2)"]);
    assert_eq!(list_problems(&add(&mut ledger, &more, "Hospital")), [(7, "no_spare")]);
    assert_eq!(ledger.read_counts(), [1_140, 1_491, 0, 16]);
}

#[test]
fn unused_spares_stay_open_while_an_added_station_has_yet_to_report() {
    let mut ledger = found_ledger(ROWS, 2);
    assert_eq!(ledger.publish(&format!("{HEADING}{ROWS}Barracks,900,,,\n")).export.unfiled_rows, 1);
    assert_eq!(ledger.find_winner(), None);
    for _ in 0..2 {
        assert!(ledger.publish(&format!("{HEADING}{ROWS}")).is_complete());
        assert_eq!(ledger.find_winner().as_deref(), Some("Misalova"));
    }
}

#[test]
fn night_of_thirty_exports_is_never_settled_for_the_loser_and_ends_exact() {
    const LISTED: usize = 30;
    for seed in 0..3 {
        let dice = Dice(SeededEntropy::new(seed));
        // The first candidate leads at every listed station, and loses to the three that are added.
        let invent =
            |index: usize| if index < LISTED { [320 + dice.roll(10), 300] } else { [100, 700 + dice.roll(50)] };
        let votes: Vec<[usize; 2]> = (0..LISTED + 3).map(invent).collect();
        let format_row = |index: usize, error: usize| {
            format!("{},900,2,{},{}\n", index + 1, votes[index][0] + error, votes[index][1])
        };
        let mut ledger = found_ledger(&(0..LISTED).map(|index| format_row(index, 0)).collect::<String>(), 4);
        for export in 1..=30 {
            let is_last = export == 30;
            let added = (LISTED..LISTED + 3).filter(|index| export > 10 + 5 * (index - LISTED));
            let mut rows: Vec<usize> = (0..export).chain(added).filter(|_| is_last || dice.roll(8) > 0).collect();
            dice.shuffle(&mut rows);
            let error = || if is_last || dice.roll(10) > 0 { 0 } else { dice.roll(5) };
            let table = HEADING.to_owned()
                + &format_row(0, 0)
                + &rows.iter().filter(|index| **index > 0).map(|index| format_row(*index, error())).collect::<String>();
            // The commission is slow to notice the added stations, and to give a reason for its corrections.
            let mut request = ledger.request(&table);
            request.completeness = if is_last { Completeness::Complete } else { Completeness::Unknown };
            if export % 3 == 0 {
                request.reason = Some(1);
                request.table.accepted_rows.push("1-99".parse().unwrap());
                request.added = (LISTED..LISTED + 3).map(|index| (index + 1).to_string()).collect();
            }
            let inspect =
                |ledger: &Ledger| assert_ne!(ledger.find_winner().as_deref(), Some("Misalova"), "seed {seed}");
            let report = ledger.file(&request, inspect).unwrap();
            assert!(!is_last || report.is_complete(), "seed {seed}: {report:?}");
        }
        let total = |candidate: usize| votes.iter().map(|row| row[candidate] as u64).sum::<u64>();
        assert_eq!(ledger.read_counts(), [total(0), total(1), 0, 66]);
        assert_eq!(ledger.find_winner().as_deref(), Some("Ulguev"));
    }
}

#[test]
fn nist_file_omits_invalid_ballots_that_the_table_does_not_report() {
    use tamga_verify::report::{Stamp, nist_report};

    let read_ballots = |mut ledger: Ledger, table: &str| {
        assert!(ledger.publish(table).is_complete());
        let state = &ledger.world.state;
        let view = tamga_verify::verify::results(state);
        let stamp = Stamp { election: String::new(), size: 1, sha256: String::new(), rehearsal: true };
        let nist = nist_report(&view, state.definition(), state.election().unwrap(), &stamp, 0);
        let ballots = &nist["Election"][0]["BallotCounts"][0];
        ["BallotsCast", "BallotsRejected"].map(|field| ballots.get(field).map(|figure| figure.as_u64().unwrap()))
    };
    let row = "1,900,0,300,200\n";
    assert_eq!(read_ballots(found_ledger(row, 0), &format!("{HEADING}{row}")), [Some(500), Some(0)]);

    let table = "Station,Voters,Misalova,Ulguev\n1,900,300,200\n";
    let mut input = super::to_input(table, &["candidate=Misalova..Ulguev"]);
    input.mapping.no_invalid = true;
    let defined = tamga_workflows::define::define_or_ask(&input, None, &settings("plurality")).unwrap();
    assert_eq!(read_ballots(Ledger::found(&defined), table), [Some(500), None]);
}

/// A reader knows every other figure of the file, so anything that the file alone determines gives the votes away.
#[test]
fn public_entries_depend_on_withheld_votes_only_through_the_salt() {
    let publish = |votes: &str, salt: u8| {
        let mut ledger = found_ledger(&format!("{ROWS}4,900,0,20,20\n"), 0);
        ledger.salt = [salt; 32];
        assert_eq!(ledger.publish(&format!("{HEADING}{ROWS}4,900,0,{votes}\n")).withheld, ["4"]);
        let subject = ledger.world.state.export_summary(ExportNote::HAND_TOPIC).unwrap().export;
        let records = ledger.world.leaves.iter().map(|leaf| signed(leaf).parse().unwrap());
        let blank = |body: Vec<u8>| hex::encode(body).replace(&subject.to_string(), "");
        (subject, records.map(|record| blank(record.body)).collect::<Vec<_>>())
    };
    let (subject, bodies) = publish("1,2", 1);
    assert_eq!(publish("3,0", 1).1, bodies);
    assert_ne!(publish("1,2", 2).0, subject);
}
