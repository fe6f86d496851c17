//! Plays the accidents after which every row still adds up, in every layout. None may be settled for a loser.

use super::exports::{HEADING, ROWS, found_ledger};
use super::layouts::{Layout, NAMES, Station, invent_stations, write};
use super::{Dice, Ledger, define, list_problems, settings};
use tamga_platform::entropy::SeededEntropy;
use tamga_workflows::import::ImportRequest;
use tamga_workflows::table::{OfficialTable, TableInput};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Accident {
    /// The deciding station has the counts of another.
    Copied,
    /// One of the loser's counts has an extra digit.
    ExtraDigit,
    /// The file precedes a correction that has been published.
    Older,
    /// The deciding station's row is gone.
    Vanished,
    /// Every station has another electorate.
    OtherElectorates,
}

/// Returns stations at which the first candidate wins, because the last one has its votes swapped.
fn swap_last(stations: &[Station]) -> Vec<Station> {
    let mut swapped = stations.to_vec();
    swapped.last_mut().unwrap().1.swap(0, 1);
    swapped
}

fn damage_export(stations: &[Station], accident: Accident, layout: Layout, seed: u64, dice: &Dice) -> String {
    let mut damaged = stations.to_vec();
    let other = dice.roll(stations.len() - 1);
    match accident {
        Accident::Copied => damaged.last_mut().unwrap().1 = stations[other].1,
        Accident::ExtraDigit => damaged[other].1[0] *= 10,
        Accident::Older | Accident::OtherElectorates => damaged = swap_last(stations),
        Accident::Vanished => drop(damaged.pop()),
    }
    let table = write(&damaged, layout, seed, false);
    let shrink = |table: String, (number, ..): &Station| table.replace(&format!(";{}", 900 + number), ";850");
    if accident == Accident::OtherElectorates { stations.iter().fold(table, shrink) } else { table }
}

#[test]
fn no_accident_settles_the_loser_and_the_true_export_ends_its_doubt() {
    use Accident::{Copied, ExtraDigit, Older, OtherElectorates, Vanished};
    for seed in 0..4 {
        let dice = Dice(SeededEntropy::new(seed + 100));
        let stations = invent_stations(&dice);
        for layout in [Layout::Wide, Layout::Transposed, Layout::Long, Layout::Groups] {
            let columns: &[&str] = if layout == Layout::Groups { &["name=Nom 1", "count=Voix 1"] } else { &[] };
            let true_export = write(&stations, layout, seed, false);
            let defined = define(&true_export, columns, &settings("plurality")).unwrap();
            for accident in [Copied, ExtraDigit, Older, Vanished, OtherElectorates] {
                let mut ledger = Ledger::found(&defined);
                let correct = |ledger: &mut Ledger, table: &str| {
                    ledger.file(&ImportRequest { reason: Some(1), ..ledger.request(table) }, |_| ()).unwrap()
                };
                let export = damage_export(&stations, accident, layout, seed, &dice);
                if accident == Older {
                    assert!(ledger.publish_early(&export).is_complete());
                }
                if matches!(accident, Older | Vanished) {
                    assert!(correct(&mut ledger, &true_export).is_complete());
                }
                let report = correct(&mut ledger, &export);
                let context = format!("seed {seed}, {layout:?}, {accident:?}: {report:?}\n{export}");
                assert!(!report.is_complete() && ledger.find_winner().is_none(), "{context}");

                assert!(correct(&mut ledger, &true_export).is_complete(), "{context}");
                // A correction that changes the winner needs a confirmation.
                let expected = (accident != Older).then_some(NAMES[1]);
                assert_eq!(ledger.find_winner().as_deref(), expected, "{context}");
                assert_eq!(ledger.read_counts()[2], stations.iter().map(|one| one.1[1]).sum::<u64>(), "{context}");
            }
        }
    }
}

fn add_date(date: &str) -> String {
    format!("Date,{HEADING}") + &ROWS.lines().map(|row| format!("{date},{row}\n")).collect::<String>()
}

/// Lists damaged tables, each with the rows that wait and a part of the first message.
fn list_suspected_tables() -> Vec<(String, Vec<u64>, &'static str)> {
    let with = |old: &str, new: &str| format!("{HEADING}{}", ROWS.replace(old, new));
    vec![
        (with("4,330,310", "5,380,320"), vec![2, 3], "the same counts as station 2"),
        (with("330,310", "3300,310"), vec![3], "3614"),
        (with("2,900", "2,90"), vec![3], "90 in the column “Voters”"),
        (with(",900,", ",750,"), vec![2, 3, 4], "3 of 3 stations"),
        (with(",900,", ",750,").replace("3,750", "3,900"), vec![2, 3, 4], "2 of 3 stations"),
        (with("2,900", "2,700"), vec![3], "station 2 has 900 voters, but the row has 700"),
        (format!("Results of 10.01.2021,,,,\n{HEADING}{ROWS}"), vec![3, 4, 5], "row 1 has the date 2021-01-10"),
        (format!("2021-жылдын 10-январындагы шайлоо,,,,\n{HEADING}{ROWS}"), vec![3, 4, 5], "2021-01-10"),
        (format!("{HEADING}{ROWS}Signed on January 11 2021,,,,\n"), vec![2, 3, 4], "row 5 has the date 2021-01-11"),
        (add_date("").replace("\n,3,", "\nsent 10 января 2021 г.,3,"), vec![2, 3, 4], "2021-01-10"),
        (add_date("2021-01-10"), vec![2, 3, 4], "2021-01-10"),
        (add_date("16.11.2025 20:00"), vec![2, 3, 4], "2025-11-16"),
        (with("3,900", ",,,Ulguev,Misalova\n3,900"), vec![5], "heading in row 4"),
    ]
}

#[test]
fn suspected_rows_wait_until_the_rows_that_the_messages_name_are_accepted() {
    for (table, rows, reason) in list_suspected_tables() {
        let mut ledger = found_ledger(ROWS, 0);
        let report = ledger.publish(&table);
        assert_eq!(list_problems(&report).iter().map(|(row, _)| *row).collect::<Vec<_>>(), rows, "{table}");
        assert!(report.problems[0].to_string().contains(reason), "{report:?}");
        assert_eq!(ledger.find_winner(), None, "{table}");

        let mut request = ledger.request(&table);
        let messages = report.problems.iter().map(ToString::to_string);
        request.table.accepted_rows =
            messages.map(|one| one.rsplit_once("--accept-rows ").unwrap().1.parse().unwrap()).collect();
        assert!(ledger.file(&request, |_| ()).unwrap().is_complete(), "{table}");
    }
}

#[test]
fn official_figures_wait_after_the_same_accidents() {
    let ledger = found_ledger(ROWS, 0);
    let definition = ledger.world.state.definition();
    for (table, rows, reason) in list_suspected_tables() {
        let input = TableInput { mapping: ledger.mapping.clone(), ..TableInput::new(table.as_str()) };
        let read = OfficialTable::read(&input, definition, definition.forms().values().next().unwrap()).unwrap();
        assert_eq!(read.unreadable.iter().map(|problem| problem.row).collect::<Vec<_>>(), rows, "{table}");
        let first = read.unreadable.first().map(ToString::to_string);
        assert!(first.as_ref().is_some_and(|message| message.contains(reason)), "{table}: {first:?}");
    }
}

#[test]
fn rows_under_the_wrong_stations_wait_and_name_the_station_that_has_their_electorate() {
    let rows = ["1800,5,380,320", "2200,4,330,310", "1300,3,270,290", "900,2,100,110", "700,1,90,80"];
    let number =
        |order: [usize; 5]| (1..).zip(order).map(|(code, at)| format!("{code},{}\n", rows[at])).collect::<String>();
    let mut ledger = found_ledger(&number([0, 1, 2, 3, 4]), 0);
    let report = ledger.publish(&format!("{HEADING}{}", number([1, 0, 2, 3, 4])));
    assert_eq!((report.new, list_problems(&report)), (3, vec![(2, "suspected"), (3, "suspected")]));
    assert!(report.problems[0].to_string().contains("1800 voters, but the row has 2200, like station 2"), "{report:?}");
}

#[test]
fn copied_row_waits_although_both_stations_have_nearly_the_same_electorate() {
    let write = |(voters, votes): (u64, &str)| -> String {
        let row = |station: u64| match station {
            12 => format!("12,{voters},0,{votes}\n"),
            _ => format!("{station},{},0,{},{}\n", 199 + station, 99 + station, station - 1),
        };
        (1..=16).map(row).collect()
    };
    // In a table of this size, two stations may have these counts by chance, but not the same electorate as well.
    for (voters, waiting) in [(211, 0), (200, 2)] {
        let mut ledger = found_ledger(&write((211, "111,11")), 0);
        let report = ledger.publish(&format!("{HEADING}{}", write((voters, "100,0"))));
        assert_eq!(report.problems.len(), waiting, "{report:?}");
    }
}

#[test]
fn honest_variations_hold_no_row_back() {
    let tables = [
        add_date("2025-11-30"),
        add_date("12/01/2025"),
        format!("Results of 30 November 2025 under Act No. 68/2011,,,,\n{HEADING}{ROWS}"),
        format!("{HEADING}{}", ROWS.replace(",900,", ",860,")),
        format!("{HEADING}1,900,0,30,20\n2,900,0,30,20\n3,900,3,270,290\n"),
    ];
    for table in tables {
        let report = found_ledger(ROWS, 0).publish(&table);
        assert_eq!((report.new, list_problems(&report)), (3, vec![]), "{table}");
    }
}
