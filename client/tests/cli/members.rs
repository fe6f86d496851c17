//! Tests imports of members into a running enrolment service, whose stations have a quorum of two.

use super::ledger;
use crate::prelude::*;
use tamga_spreadsheets::workbook;
use tamga_test_support::wait::block_on;
use tamga_words::Language;

/// Starts a server on the shared ledger. `node` stands in for a node, which no import needs.
fn serve(desk: &Desk, node: &TcpListener, command: &str, options: &str) -> Process {
    let genesis = ledger().world.scribe.election();
    let options = format!("{options} --json --genesis {genesis} --node 1={}", node.local_addr().unwrap());
    block_on(desk.program(command).arg(ledger().folder.path()).line(&options).serve())
}

struct Service {
    _server: Process,
    desk: Desk,
    node: TcpListener,
}

impl Service {
    fn start() -> Self {
        let desk = Desk::new();
        let node = TcpListener::bind("127.0.0.1:0").unwrap();
        Self { _server: serve(&desk, &node, "enrolment serve", "--folder service"), desk, node }
    }

    fn run(&self, line: &str) -> Ran {
        self.desk.run(&format!("enrolment {line} --access service/central.access"))
    }

    fn import(&self, rows: &str, options: &str) -> Ran {
        self.desk.write("members.csv", &format!("УИК;ФИО;Должность;Телефон\n{rows}"));
        self.run(&format!("import members.csv {options}"))
    }
}

#[test]
fn person_at_two_stations_and_station_below_its_quorum_give_warnings() {
    let service = Service::start();
    let rows = "North/2;Мисалова А;Председатель;0555000001\nNorth/2;Үлгүев Б;;0555000002\n\
                North/4;Мисалова А;Председатель;+996 555 000001\n";
    let warnings =
        ["row 4: Мисалова А is also a member at station North/2", "station North/4 cannot enrol", "its quorum is 2"];
    assert_prints(&service.import(rows, ""), 0, &warnings);

    // A later table is compared with the stations that it does not replace. Another phone number means a namesake.
    let printed = service.import("South/1;Үлгүев Б;;\nSouth/1;Мисалова А;;0700123456\n", "--json").json();
    let message = "row 2: Үлгүев Б is also a member at station North/2; one person must not serve at two stations";
    assert_eq!(printed["warnings"], json!([{ "code": "member_warning.two_stations", "message": message }]));
}

#[test]
fn every_error_is_printed_and_nothing_is_imported() {
    let service = Service::start();
    let ran = service.import(
        "North/2;Мисалова А;Предс.;\nNorth/2;;Член;\n1O;Үлгүев Б;Член;\n4;Сынаков В;водитель;\n9;Тестов Г;;\n",
        "",
    );
    assert_prints(
        &ran,
        2,
        &["row 3: ", "row 4: ", "row 5: ", "row 6: check the station: no station has the number or code 9"],
    );
    assert!(!ran.err.contains("row 2"), "{ran:?}");
    assert_prints(&service.run("sheets --out sheets.html"), 0, &["Sheets: 0."]);
}

#[test]
fn one_sheet_of_a_workbook_is_selected_with_the_option_that_the_error_names() {
    let service = Service::start();
    let sheets = [("Север", "North/2"), ("Юг", "South/1")].map(|(name, station)| {
        let mut sheet = Table::new(name, Language::Ru, ["УИК", "ФИО", "Должность"]);
        sheet.push([station, "Мисалова А", "Председатель"]);
        sheet
    });
    std::fs::write(service.desk.path("members.xlsx"), workbook(&sheets).unwrap()).unwrap();
    assert_prints(&service.run("import members.xlsx"), 2, &["--sheet"]);
    assert_prints(&service.run("import members.xlsx --sheet Юг"), 0, &["station South/1 cannot enrol", "Members: 1."]);
}

#[tokio::test]
async fn the_console_selects_a_sheet_confirms_a_column_and_lists_errors_and_warnings() {
    let service = Service::start();
    let options = "--folder console --enrolment service/central.access --no-browser";
    let console = serve(&service.desk, &service.node, "commission", options);
    let browser = Browser { client: PageClient::open(console.announced("address")).await };
    browser.client.wait_for_page("/en/enrolment", "name=\"sheet\"").await;

    let heading = "<tr><td>УИК</td><td>ФИО</td><td>Роль</td><td>Примечание</td></tr>";
    let sheet = |name: &str, role: &str| {
        format!("<table>{heading}<tr><td>North/2</td><td>{name}</td><td>{role}</td><td>новый</td></tr></table>")
    };
    let table = format!("<html>{}{}</html>", sheet("вакансия", "водитель"), sheet("Мисалова А", "Член"));
    for (sheet, ignored, expected) in [
        ("", "", &["Enter the name of one below"][..]),
        ("1", "", &["could change the result: &quot;Примечание", "“вакансия” is not just", "“водитель” is not a role"]),
        ("2", "Примечание", &["The table is imported", "not read</th><td>Примечание", "station North/2 cannot enrol"]),
    ] {
        let fields = [("sheet", sheet), ("ignored", ignored)];
        let page = browser.upload("/en/enrolment/import", &fields, &[("table", table.as_bytes())]).await;
        assert!(expected.iter().all(|text| page.contains(text)), "{expected:?}\n{page}");
        assert!(!page.contains("--sheet") && !page.contains("--ignore-column"), "{page}");
    }

    // The encoding is asked for with a preview, and only once.
    let table = encoding_rs::IBM866.encode("УИК;ФИО;Роль\nNorth/2;Мисалова А;Член\n").0;
    for (encoding, expected) in [
        ("", &["encoding is not known", "ibm866: УИК ФИО Роль Мисалова"][..]),
        ("ibm866", &["The table is imported"]),
        ("", &["The table is imported"]),
    ] {
        let page =
            browser.upload("/en/enrolment/import", &[("table-encoding", encoding)], &[("table", &table[..])]).await;
        assert!(
            expected.iter().all(|text| page.contains(text)) && !page.contains("--encoding"),
            "{expected:?}\n{page}"
        );
    }
}
