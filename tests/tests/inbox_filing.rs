//! An inbox files its copies on an official ledger and on a parallel count, with real nodes and without a browser.

use crate::prelude::*;
use std::fs;
use tamga_inbox::{Inbox, Invitee, Platform, Role, Submission};
use tamga_platform::calendar::parse_utc;
use tamga_platform::clock::ManualClock;
use tamga_platform::practice::{CLOCK_VARIABLE, write_clock_offset};

const ORGANISATIONS: [&str; 3] = ["cec", "university", "observers"];
const RECORD_KEYS: &str = "{cec,university,observers}/organisation/record.key";

/// Three organisations with a node each, on a clock that the test sets. The election is on 24 January 2027.
struct Rehearsal {
    reader: Reader,
    site: SocketAddr,
    _port: ReservedPort,
}

impl Rehearsal {
    async fn new(time: &str) -> Self {
        let mut reader = Reader::new();
        let port = ReservedPort::new().unwrap();
        reader.use_free_ports("127.0.0.1:", &["7001", "7002", "7003", "8002", "8003", "9001", "9002", "9003"]);
        reader.substitute("127.0.0.1:8001", &port.address().to_string());
        reader.substitute("URL", &format!("http://{}", port.address()));
        reader.set(CLOCK_VARIABLE, reader.desk().join("clock").to_str().unwrap());
        let mut rehearsal = Self { reader, site: port.address(), _port: port };
        rehearsal.set_clock(time);
        rehearsal.run("tamga-node init --rehearsal", 0).await;
        ORGANISATIONS.iter().for_each(|name| rehearsal.reader.substitute_in_file(&format!("{name}/node.toml")));
        rehearsal
    }

    fn set_clock(&self, time: &str) {
        let offset_ms = i128::from(parse_utc(time).unwrap()) - i128::from(SystemClock.now_ms());
        write_clock_offset(&self.reader.desk().join("clock"), offset_ms).unwrap();
    }

    /// Runs a command that must end with `code`, and returns its output.
    async fn print(&mut self, command: &str, code: i32) -> String {
        self.reader.run(code, command).await.out
    }

    /// Runs a command that must end with `code`, and returns its output if that is JSON.
    async fn run(&mut self, command: &str, code: i32) -> Value {
        serde_json::from_str(&self.print(command, code).await).unwrap_or_default()
    }

    async fn tamga(&mut self, arguments: &str) -> Value {
        self.run(&format!("tamga --json {arguments}"), 0).await
    }

    /// Runs a command of `tamga` that must fail, and returns its error.
    async fn fail(&mut self, arguments: &str) -> Value {
        self.run(&format!("tamga --json {arguments}"), 2).await
    }

    async fn start_nodes(&mut self) {
        self.run("tamga-node run --config cec/node.toml university/node.toml observers/node.toml", 0).await;
    }

    fn write(&self, name: &str, text: impl AsRef<[u8]>) {
        let path = self.reader.desk().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Has a volunteer send a copy and a typist confirm it. Returns the photograph's digest.
    fn confirm(&self, station: u32, figures: &[u32]) -> Digest {
        // Only the programs follow the test's clock, and a copy from before the day would be a rehearsal.
        let clock = Arc::new(ManualClock::at(parse_utc("2027-01-24T04:00Z").unwrap()));
        let platform = Platform { clock, ..Platform::system() };
        let inbox = Inbox::open(platform, &self.reader.desk().join("inbox")).unwrap();
        confirm_copy(&inbox, station, figures)
    }

    /// Returns the stations of the copies with a photograph, in the order of the ledger.
    async fn photographed_stations(&self) -> Vec<Value> {
        let listed = found(self.site, "/api/v1/documents").await.json();
        let copies = listed["items"].as_array().unwrap().iter().filter(|item| item["kind"] == "countersign");
        copies.map(|item| item["station"].clone()).collect()
    }

    async fn serves(&self, image: Digest) -> bool {
        get(self.site, &format!("/documents/{image}")).await.unwrap().status == 200
    }
}

/// Returns a JPEG container that is different for each station.
fn photograph(station: u32) -> Vec<u8> {
    jpeg(&station.to_string())
}

/// Returns each reason in a report, with the stations that it applies to.
fn held(report: &Value) -> Value {
    let notice = |notice: &Value| {
        let stations = notice["units"].as_array().unwrap().iter().map(|unit| unit["station"].clone());
        (notice["reason"].as_str().unwrap().to_owned(), Value::from_iter(stations))
    };
    report["held"].as_array().unwrap().iter().map(notice).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn inbox_files_on_an_official_ledger_whose_site_shows_the_difference() {
    let mut rehearsal = Rehearsal::new("2027-01-24T17:00Z").await;
    rehearsal.tamga("election copy example-president-small-v6 --out founding/election").await;
    let draft = rehearsal.tamga("ceremony draft founding").await;
    rehearsal.reader.set("TAMGA_GENESIS", draft["election_id"].as_str().unwrap());
    rehearsal.tamga(&format!("ceremony sign founding --key {RECORD_KEYS}")).await;
    rehearsal.start_nodes().await;
    rehearsal.tamga("election submit URL founding/election --key cec/organisation/record.key --records parts").await;
    rehearsal.write("scans/1001-1.jpg", photograph(0));
    let lines = "Station,L1,L2,L3,L4,L5,L6,L7,L8,Асанов,Бекова,Исаков,Against all";
    rehearsal.write("protocols.csv", format!("{lines}\n1001,900,600,0,600,0,600,5,595,411,122,55,7\n"));
    let signing = "--by cec --by university --submit-with {cec,university}/organisation/record.key";
    rehearsal.tamga(&format!("protocols enter URL protocols.csv --scans scans --out drafts {signing}")).await;

    let lists = "--stations stations.csv --candidates candidates.csv --rule kyrgyz-law --day 2027-01-24 --url https://inbox.example";
    let connect = "URL --key observers/organisation/record.key";
    rehearsal.write("stations.csv", "УИК\n1001\n1002\n5002\n7777\n");
    rehearsal.write("candidates.csv", "ФИО,Пол\nБекова Айгуль,ж\nАсанов Азамат,м\nОсмонов Данияр,м\n");
    rehearsal.tamga(&format!("inbox create mistyped {lists}")).await;
    let error = rehearsal.fail(&format!("inbox connect mistyped {connect}")).await;
    assert!(error["message"].as_str().unwrap().contains("candidate Исаков Данияр matches no"), "{error}");
    assert_eq!(rehearsal.fail("inbox file mistyped").await["code"], "filing.not_connected");

    // The inbox has its own form, an extra station, and the candidates in another order.
    rehearsal.write("candidates.csv", "ФИО,Пол\nБекова Айгуль,ж\nАсанов Азамат,м\nИсаков Данияр,м\n");
    rehearsal.tamga(&format!("inbox create inbox {lists}")).await;
    let connected = rehearsal.tamga(&format!("inbox connect inbox {connect}")).await;
    assert_eq!(held(&connected), json!({ "mismatch": [7777], "other-form": [] }));
    rehearsal.confirm(5002, &[900, 300, 300, 100, 100, 100, 0, 0]);
    let differing = rehearsal.confirm(1001, &[900, 600, 595, 322, 211, 55, 7, 5]);
    let secret = rehearsal.confirm(1002, &[20, 6, 6, 6, 0, 0, 0, 0]);
    rehearsal.confirm(7777, &[900, 300, 300, 100, 100, 100, 0, 0]);
    for _ in 0..2 {
        let report = rehearsal.tamga("inbox file inbox").await;
        assert_eq!([&report["filed"], &report["photographs"], &report["waiting"]], [2, 2, 0], "{report}");
        assert_eq!(held(&report), json!({ "mismatch": [7777], "secret-counts": [1002] }));
    }
    assert!(rehearsal.serves(differing).await && !rehearsal.serves(secret).await);
    let page = until("the site to show the copy", async || {
        let page = found(rehearsal.site, "/en/stations/1001").await.text().to_owned();
        page.split_once("class=\"beside\"").map(|(_, beside)| beside.to_owned()).ok_or("it has no comparison")
    })
    .await;
    let first_difference = page.split("class=\"differs\"").nth(1).unwrap();
    assert!(["Asanov", ">211<", ">411<"].iter().all(|text| first_difference.contains(text)), "{page}");
    assert!(page.contains(&format!("documents/{differing}")), "{page}");

    // An organisation that is not the commission replaces its key alone, and the new key files nothing twice.
    let replaced = rehearsal.tamga(&format!("inbox connect inbox {connect} --replace-keys")).await;
    assert_ne!(replaced["key"], connected["key"]);
    assert_eq!(rehearsal.tamga("inbox file inbox").await["filed"], 2);
    assert_eq!(rehearsal.photographed_stations().await, [1001, 5002]);
    let error = rehearsal.fail("inbox official inbox protocols.csv --date 22:00 --source paper").await;
    assert_eq!(error["code"], "filing.not_parallel");
    rehearsal.reader.stop_nodes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parallel_count_of_three_organisations_keeps_the_embargo_and_survives_an_outage_and_a_crash() {
    let mut rehearsal = Rehearsal::new("2027-01-24T04:00Z").await;
    rehearsal.tamga("election copy example-president-small-v6 --out election").await;
    rehearsal.tamga("inbox create inbox --election election --url https://inbox.example").await;
    // A first attempt at founding, without a sample, and a later one must not get in the way of the count that is used.
    rehearsal.run("cp -r founding early && cp -r founding late", 0).await;
    rehearsal.tamga("inbox found inbox early --key cec/organisation/record.key").await;
    rehearsal.run("tamga --lang en inbox sample inbox --size 5 2>&1 | grep 'founded without this sample'", 0).await;
    let founded = rehearsal.tamga("inbox found inbox founding --key cec/organisation/record.key").await;
    rehearsal.reader.set("TAMGA_GENESIS", founded["election_id"].as_str().unwrap());
    rehearsal.tamga("inbox found inbox late --voters-max 2500 --key cec/organisation/record.key").await;
    // No commission takes part. The first organisation of a rehearsal only has that name.
    rehearsal.run("cp -r early undrafted && rm undrafted/draft.cbor", 0).await;
    for command in ["ceremony show founding", "ceremony undrafted", "election show founding/election"] {
        let text = rehearsal.print(&format!("tamga --lang en {command}"), 0).await;
        assert!(text.contains("the first organisation") && !text.contains("the commission"), "{command}: {text}");
    }
    rehearsal.tamga("ceremony sign founding --key {university,observers}/organisation/record.key").await;
    assert_eq!(rehearsal.fail("inbox found inbox founding").await["code"], "cli.already_founded");
    rehearsal.start_nodes().await;
    let connect = |by: &str| format!("inbox connect inbox URL --key {by}/organisation/record.key");
    assert_eq!(rehearsal.fail(&connect("observers")).await["code"], "filing.not_defined");
    let key = rehearsal.tamga(&connect("cec")).await["key"].clone();

    let image = rehearsal.confirm(1002, &[900, 600, 0, 600, 0, 600, 5, 595, 211, 322, 55, 7, 5]);
    rehearsal.confirm(1001, &[900, 500, 0, 500, 0, 500, 0, 500, 200, 250, 50, 0, 0]);
    rehearsal.confirm(5001, &[900, 500, 0, 500, 0, 500, 0, 500, 2000, 250, 50, 0, 0]);
    assert_eq!(held(&rehearsal.tamga("inbox file inbox").await), json!({ "embargo": [1001, 1002, 5001] }));
    let results = found(rehearsal.site, "/api/v1/results").await.json();
    assert_eq!(results["parallel"]["sample"]["status"], "sealed", "{results}");
    rehearsal.reader.stop_nodes().await;
    rehearsal.set_clock("2027-01-24T17:00Z");
    rehearsal.fail("inbox file inbox").await;
    rehearsal.start_nodes().await;

    // Nobody answers at this port, so the command is killed after it has signed the copies and before they arrive.
    let silent = ReservedPort::new().unwrap();
    assert_eq!(rehearsal.tamga(&format!("{} --node 1={}", connect("cec"), silent.address())).await["key"], key);
    let is_signed = "grep -q fingerprint inbox/ledger/*/journal.json";
    let crash =
        format!("(tamga inbox file inbox & until {is_signed}; do kill -0 $! || exit 1; sleep 0.1; done; kill -9 $!)");
    rehearsal.run(&crash, 0).await;
    rehearsal.tamga(&connect("cec")).await;
    let report = rehearsal.tamga("inbox file inbox").await;
    assert_eq!([&report["filed"], &report["photographs"]], [3, 3], "{report}");
    assert_eq!(held(&report), json!({ "breaks-relation": [5001] }));
    assert_eq!(rehearsal.photographed_stations().await, [1001, 1002, 5001]);
    assert!(rehearsal.serves(image).await);
    assert_eq!(rehearsal.tamga("results URL").await["parallel"]["sample"]["status"], "revealed");

    check_official_versions(&mut rehearsal).await;

    // The inbox says that copies which contradict each other are not counted, so the public count must drop them too.
    let count_stations = async |rehearsal: &mut Rehearsal| {
        rehearsal.tamga("results URL").await["parallel"]["contests"][0]["stations"]["n"].as_u64().unwrap()
    };
    let counted = count_stations(&mut rehearsal).await;
    rehearsal.confirm(1002, &[900, 600, 0, 600, 0, 600, 5, 595, 322, 211, 55, 7, 5]);
    assert_eq!(rehearsal.tamga("inbox file inbox").await["filed"], 2);
    assert_eq!(count_stations(&mut rehearsal).await, counted - 1);
    rehearsal.reader.stop_nodes().await;
}

/// Imports a table twice, and then a later one in which votes have moved.
async fn check_official_versions(rehearsal: &mut Rehearsal) {
    let table = |row: &str| {
        let heading = "Итоги голосования\n\nУИК;Бекова;Асанов;Исаков;Против всех;Недействительные";
        format!(
            "{heading}\nУИК №1001;250;200;50;0;0\n{row}\nУИК №5002;;;;;\nУИК №9001;3;1;0;0;0\nУИК №7777;9;8;7;6;5\n"
        )
    };
    let import =
        |time: &str| format!("inbox official inbox official.csv --source 'the site' --date '2027-01-24 {time}'");
    // An unknown candidate or a mistyped name files nothing: the import below finds no station already there.
    for (heading, column) in [("Исаков;Осмонов", "Осмонов"), ("Исаокв;Осмонов", "Исаков")]
    {
        let heading = format!("УИК;Бекова;Асанов;{heading};Против всех;Недействительные");
        rehearsal.write("official.csv", format!("{heading}\n1001;250;200;50;9;0;0\n"));
        let error = rehearsal.fail(&import("22:00")).await.to_string();
        assert!(error.contains(column), "{error}");
    }
    rehearsal.write("official.csv", table("УИК №1002;322;211;55;7;5"));
    assert_eq!(rehearsal.fail(&import("23:59")).await["code"], "filing.future_date");
    assert_eq!(rehearsal.fail(&import("22:00").replace("2027", "2026")).await["code"], "filing.early_date");
    for (recorded, unchanged) in [(3, 0), (0, 3)] {
        let report = rehearsal.tamga(&import("22:00")).await;
        assert_eq!(
            [&report["recorded"], &report["unchanged"], &report["rows_without_votes"]],
            [recorded, unchanged, 1]
        );
        assert_eq!([&report["differing"], &report["unknown_stations"]], [&json!([]), &json!(["УИК №7777"])]);
        assert_eq!(held(&report), json!({ "secret-counts": [9001] }));
    }
    rehearsal.write("official.csv", table("УИК №1002;122;411;55;7;5"));
    assert_eq!(rehearsal.tamga(&import("22:30")).await["differing"], json!([1002]));
    rehearsal.write("official.csv", table("УИК №1002;122;41100;55;7;5"));
    let report = rehearsal.tamga(&(import("22:30").replace("the site", "another site") + " --accept-rows 5")).await;
    assert_eq!(report["recorded"], 3, "a new source replaces every row");
    assert_eq!(held(&report)["above-ceiling"], json!([1002]));
    let heading = "УИК;Район;Бекова;Асанов;Исаков;Против всех;Недействительные;Всего голосов";
    rehearsal.write("official.csv", format!("{heading}\n1001;Сокулук;250;200;50;0;0;500\n"));
    let report = rehearsal.tamga(&format!("{} --ignore-column 8", import("22:40"))).await;
    assert_eq!([&report["recorded"], &report["unused_columns"]], [&json!(1), &json!(["Район", "Всего голосов"])]);
    assert_eq!([&report["vanished"], &report["absent"]], [&json!([]), &json!([1002])], "a part accuses nobody");
    let kept = rehearsal.reader.desk().join("inbox/official").join(report["digest"].as_str().unwrap());
    assert!(fs::read_to_string(kept).unwrap().contains("Сокулук"));
    let heading = "УИК;Бекова;Асанов;Исаков;Против всех;Недействительные";
    rehearsal.write("official.csv", format!("{heading}\n5002;90;80;70;0;0\n"));
    assert_eq!(rehearsal.tamga(&format!("{} --partial", import("22:40"))).await["absent"], json!([]));
    rehearsal.write("official.csv", format!("{heading}\n1001;0;0;0;0;0\n1002;122;411;55;7;5\n"));
    let report = rehearsal.tamga(&import("22:41")).await;
    assert_eq!(report["vanished"], json!([1001, 5002]));
    assert!([1001, 5002].iter().all(|station| report["differing"].as_array().unwrap().contains(&json!(station))));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn parliamentary_photograph_is_withheld_until_it_is_declared_to_show_no_remote_ballots() {
    let mut rehearsal = Rehearsal::new("2027-01-24T17:00Z").await;
    // This count is no rehearsal, so it runs on the real clock, and with encrypted keys.
    rehearsal.reader.set(CLOCK_VARIABLE, "");
    rehearsal.reader.set("TAMGA_PASSPHRASE", "six random words for the coalition");
    rehearsal.write("stations.csv", "УИК,Округ\n1,1\n2,2\n");
    rehearsal.write("candidates.csv", "Округ,ФИО,Пол\n1,Асанов,м\n1,Бекова,ж\n2,Исаков,м\n2,Осмонова,ж\n");
    let lists = "--stations stations.csv --candidates candidates.csv --rule kyrgyz-law --seats 1 --day 2025-11-30";
    rehearsal.tamga(&format!("inbox create inbox {lists} --url https://inbox.example")).await;
    let addresses = "--address 127.0.0.1:7001 --public 127.0.0.1:8001 --admin 127.0.0.1:9001";
    let init = format!("tamga-node init node --node 1 --organisation own --organisation-keys keys {addresses}");
    rehearsal.run(&init, 0).await;
    let founded = rehearsal.tamga("inbox found inbox node --key keys/record.key --remote-ballots-max 100").await;
    rehearsal.reader.set("TAMGA_GENESIS", founded["election_id"].as_str().unwrap());
    rehearsal.run("tamga-node run --config node/node.toml", 0).await;
    let image = rehearsal.confirm(2, &[900, 500, 495, 200, 290, 5, 5]);
    for (option, reasons) in [("", json!({ "hidden-counts": [2] })), ("--own-sheets", json!({}))] {
        rehearsal.tamga(&format!("inbox connect inbox URL --key keys/record.key {option}")).await;
        let report = rehearsal.tamga("inbox file inbox").await;
        assert_eq!([&report["filed"], &held(&report)], [&json!(1), &reasons]);
        let is_stored = rehearsal.reader.desk().join(format!("node/data/documents/{image}")).exists();
        assert_eq!([is_stored, rehearsal.serves(image).await], [!option.is_empty(); 2]);
    }
    rehearsal.reader.stop_nodes().await;
}

/// Has a volunteer send a station's figures with a photograph, and two typists confirm them. Returns the photograph.
pub(crate) fn confirm_copy(inbox: &Inbox, station: u32, figures: &[u32]) -> Digest {
    let people = inbox.invite(&[Role::Volunteer, Role::Typist, Role::Typist].map(Invitee::new), None).unwrap();
    let image = inbox.store_image(&photograph(station)).unwrap();
    let sent = Submission { id: "1".to_owned(), station, unit: 1, figures: figures.to_vec(), images: vec![image] };
    let copy = inbox.copy(inbox.accept(people[0].person, sent).unwrap()).unwrap();
    people[1..].iter().for_each(|typist| inbox.check_images(typist.person, &copy).unwrap());
    inbox.type_copy(people[1].person, &copy, figures.to_vec()).unwrap();
    image
}
