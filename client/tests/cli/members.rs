//! Tests imports of members into a running enrolment service, whose stations have a quorum of two.

use super::ledger;
use crate::cards::{Desk, Ran, assert_prints};
use crate::common::pages::Browser;
use serde_json::{Value, json};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tamga_tables::write::{Table, workbook};
use tamga_words::Language;

/// A running `tamga` server, which is stopped when this is dropped.
struct Server {
    child: Child,
    printed: Value,
}

impl Server {
    /// Runs a command on the shared ledger until it has printed its address. `node` stands in for a node, which no
    /// import needs.
    fn start(desk: &Desk, node: &TcpListener, command: &str, options: &str) -> Self {
        let genesis = ledger().world.scribe.election();
        let options = format!("{options} --json --genesis {genesis} --node 1={}", node.local_addr().unwrap());
        let mut program = Command::new(env!("CARGO_BIN_EXE_tamga"));
        program.args(command.split(' ')).arg(ledger().folder.path()).args(options.split(' '));
        program.current_dir(desk.path("")).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut server = Self { child: program.spawn().unwrap(), printed: Value::Null };
        let output = serde_json::Deserializer::from_reader(server.child.stdout.as_mut().unwrap());
        server.printed = output.into_iter().next().unwrap().unwrap();
        assert_eq!(server.printed["outcome"], "serving", "{}", server.printed);
        server
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

struct Service {
    _server: Server,
    desk: Desk,
    node: TcpListener,
}

impl Service {
    fn start() -> Self {
        let desk = Desk::new();
        let node = TcpListener::bind("127.0.0.1:0").unwrap();
        Self { _server: Server::start(&desk, &node, "enrolment serve", "--folder service"), desk, node }
    }

    fn run(&self, line: &str) -> Ran {
        let line = format!("enrolment {line} --access service/central.access");
        self.desk.tamga(&line.split_whitespace().collect::<Vec<_>>())
    }

    fn import(&self, rows: &str, options: &str) -> Ran {
        self.desk.write("members.csv", &format!("УИК;ФИО;Должность;Телефон\n{rows}"));
        self.run(&format!("import members.csv {options}"))
    }
}

#[test]
fn person_at_two_stations_and_station_below_its_quorum_give_warnings() {
    let service = Service::start();
    let rows =
        "1;Мисалова А;Председатель;0555000001\n1;Үлгүев Б;;0555000002\n2;Мисалова А;Председатель;+996 555 000001\n";
    let warnings = ["row 4: Мисалова А is also a member at station 1", "station 2 cannot enrol", "its quorum is 2"];
    assert_prints(&service.import(rows, ""), 0, &warnings);

    // A later table is compared with the stations that it does not replace. Another phone number means a namesake.
    let ran = service.import("4;Үлгүев Б;;\n4;Мисалова А;;0700123456\n", "--json");
    let printed: Value = serde_json::from_str(&ran.out).unwrap();
    let message = "row 2: Үлгүев Б is also a member at station 1; one person must not serve at two stations";
    assert_eq!(printed["warnings"], json!([{ "code": "member_warning.two_stations", "message": message }]));
}

#[test]
fn every_error_is_printed_and_nothing_is_imported() {
    let service = Service::start();
    let ran =
        service.import("1;Мисалова А;Предс.;\n1;;Член;\n1O;Үлгүев Б;Член;\n2;Сынаков В;водитель;\n9;Тестов Г;;\n", "");
    assert_prints(&ran, 2, &["row 3: ", "row 4: ", "row 5: ", "row 6: station 9 is not in this election"]);
    assert!(!ran.err.contains("row 2"), "{ran:?}");
    assert_prints(&service.run("sheets --out sheets.html"), 0, &["Sheets: 0."]);
}

#[test]
fn one_sheet_of_a_workbook_is_selected_with_the_option_that_the_error_names() {
    let service = Service::start();
    let sheets = [("Север", "1"), ("Юг", "2")].map(|(name, station)| {
        let mut sheet = Table::new(name, Language::Ru, ["УИК", "ФИО", "Должность"]);
        sheet.push([station, "Мисалова А", "Председатель"]);
        sheet
    });
    std::fs::write(service.desk.path("members.xlsx"), workbook(&sheets).unwrap()).unwrap();
    assert_prints(&service.run("import members.xlsx"), 2, &["--sheet"]);
    assert_prints(&service.run("import members.xlsx --sheet Юг"), 0, &["station 2 cannot enrol", "Members: 1."]);
}

#[tokio::test]
async fn the_console_selects_a_sheet_confirms_a_column_and_lists_errors_and_warnings() {
    let service = Service::start();
    let options = "--folder console --enrolment service/central.access --no-browser";
    let console = Server::start(&service.desk, &service.node, "commission", options);
    let address = console.printed["address"].as_str().unwrap().trim_start_matches("http://");
    let (host, token) = address.split_once("/?start=").unwrap();
    let browser = Browser::open_with_token(host, token).await;
    let audited = async {
        while !browser.get("/en/enrolment").await.contains("name=\"sheet\"") {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), audited).await.unwrap();

    let heading = "<tr><td>УИК</td><td>ФИО</td><td>Роль</td><td>Примечание</td></tr>";
    let sheet = |name: &str, role: &str| {
        format!("<table>{heading}<tr><td>1</td><td>{name}</td><td>{role}</td><td>новый</td></tr></table>")
    };
    let table = format!("<html>{}{}</html>", sheet("вакансия", "водитель"), sheet("Мисалова А", "Член"));
    for (sheet, ignored, expected) in [
        ("", "", &["Enter the name of one below"][..]),
        ("1", "", &["could change the result: &quot;Примечание", "“вакансия” is not just", "“водитель” is not a role"]),
        ("2", "Примечание", &["The table is imported", "not read</th><td>Примечание", "station 1 cannot enrol"]),
    ] {
        let part =
            |name: &str, text: &str| format!("--b\r\nContent-Disposition: form-data; name={name}\r\n\r\n{text}\r\n");
        let file = part("\"table\"; filename=\"members.xls\"", &table);
        let body = file + &part("\"sheet\"", sheet) + &part("\"ignored\"", ignored) + "--b--\r\n";
        let page = browser.send("/en/enrolment/import", "multipart/form-data; boundary=b", &body).await;
        assert!(expected.iter().all(|text| page.contains(text)), "{expected:?}\n{page}");
        assert!(!page.contains("--sheet") && !page.contains("--ignore-column"), "{page}");
    }
}
