//! A real presidential election, run with the commands in `presidential.md`.
//!
//! All keys are encrypted, and the nodes accept only TLS. The test supplies what the guide leaves to people: the values
//! of its placeholders, the edited definition, the register's table and the voters.

use crate::holders::{DAY_MS, choose_closing_ms};
use crate::prelude::*;

const PAGE: &str = "tests/tests/presidential.md";
const ORGANISATIONS: [&str; 4] = ["cec", "university", "observers", "lawyers"];
const MINUTE_MS: u64 = 60_000;
/// The polls close at the first whole minute after this time. A slower run is only flagged as late.
const VOTING_MS: u64 = 40_000;
const SHOWN_BALLOTS_MIN: usize = 10;

/// A voter's home station and their number on its roll.
type Voter = (u32, usize);

#[derive(Clone, Copy)]
struct Station {
    number: u32,
    listed: usize,
    /// How many voters from the start of its own roll vote here.
    local: usize,
    visitors: &'static [Voter],
    /// The candidates, against all, invalid.
    counts: &'static [usize],
}

/// Stations 5001 to 5003 have too few ballots to show their counts, and station 9001 is abroad.
const STATIONS: [Station; 5] = [
    Station { number: 1001, listed: 13, local: 11, visitors: &[(9001, 9)], counts: &[5, 4, 2, 0, 1] },
    Station { number: 5001, listed: 7, local: 6, visitors: &[], counts: &[2, 3, 1, 0, 0] },
    Station { number: 5002, listed: 5, local: 5, visitors: &[], counts: &[3, 1, 1, 0, 0] },
    Station { number: 9001, listed: 9, local: 8, visitors: &[(1001, 12), (5001, 7)], counts: &[4, 4, 1, 1, 0] },
    Station { number: 5003, listed: 3, local: 3, visitors: &[], counts: &[1, 1, 1, 0, 0] },
];
/// The same voters return for the second round, and the first round's runner-up wins.
const SECOND_ROUND: [Station; 5] = [
    Station { counts: &[5, 6, 0, 1], ..STATIONS[0] },
    Station { counts: &[2, 4, 0, 0], ..STATIONS[1] },
    Station { counts: &[3, 2, 0, 0], ..STATIONS[2] },
    Station { counts: &[4, 5, 1, 0], ..STATIONS[3] },
    Station { counts: &[1, 2, 0, 0], ..STATIONS[4] },
];

fn personal_number((station, number): Voter) -> String {
    format!("10101199{station}{number:02}")
}

/// Returns the id of the record that a command has submitted.
fn submitted_id(out: &str) -> String {
    let id = out.lines().find_map(|line| line.strip_prefix("record "));
    id.unwrap_or_else(|| panic!("{out}")).trim().to_owned()
}

/// Follows the guide, and remembers which of its commands have run.
#[derive(Default)]
struct Guide {
    reader: Reader,
    ports: Vec<ReservedPort>,
    covered: BTreeSet<String>,
}

impl Guide {
    async fn run_step(&mut self, step: &Step) -> ProgramOutput {
        self.covered.insert(step.place.clone());
        self.reader.follow_step(step).await
    }

    /// Runs the commands below a heading, and returns the last one's output.
    async fn follow(&mut self, heading: &str) -> String {
        let mut out = String::new();
        for step in self.reader.steps(PAGE, heading) {
            out = self.run_step(&step).await.out;
        }
        out
    }

    /// Runs a command that is not in the guide, and expects this exit code.
    async fn expect(&mut self, code: i32, command: &str) -> ProgramOutput {
        let step = Step { place: "the test".to_owned(), command: command.to_owned(), code, prints: Vec::new() };
        self.run_step(&step).await
    }

    async fn run(&mut self, command: &str) -> ProgramOutput {
        self.expect(0, command).await
    }

    /// Formats an instant in Bishkek time, with a format of `date`.
    async fn format_time(&mut self, time_ms: u64, format: &str) -> String {
        self.run(&format!("TZ=UTC-6 date -d @{} '+{format}'", time_ms / 1000)).await.out.trim().to_owned()
    }

    /// Uses a free loopback address wherever the guide has `placeholder`.
    fn assign_address(&mut self, placeholder: &str) -> SocketAddr {
        let port = ReservedPort::new().unwrap();
        let address = port.address();
        self.ports.push(port);
        self.reader.substitute(placeholder, &address.to_string());
        address
    }

    fn select_organisation(&mut self, index: usize) {
        self.reader.substitute("ORG", ORGANISATIONS[index]);
        self.reader.substitute("TITLE", ORGANISATIONS[index]);
        self.reader.substitute("NODE", &(index + 1).to_string());
    }

    /// All organisations run each command before any runs the next, because no node is ready until others have started.
    async fn follow_as_each_organisation(&mut self, heading: &str) {
        for step in self.reader.steps(PAGE, heading) {
            for index in 0..ORGANISATIONS.len() {
                self.select_organisation(index);
                self.run_step(&step).await;
            }
        }
    }

    fn select_station(&mut self, &Station { number, listed, local, visitors, counts }: &Station) {
        let visitors = visitors.len();
        let voters = local + visitors;
        let invalid = counts[counts.len() - 1];
        let (option, invalid, valid) = match voters < SHOWN_BALLOTS_MIN {
            true => ("--remote 1=", 0, 0),
            false => ("--counts ", invalid, voters - invalid),
        };
        let lines = [listed, local, visitors, voters, 0, voters, invalid, valid];
        let join = |figures: &[usize]| figures.iter().map(usize::to_string).collect::<Vec<_>>().join(",");
        self.reader.substitute("--counts COUNTS", &format!("{option}{}", join(counts)));
        let scanned = if number == 1001 { voters } else { 0 };
        self.reader.substitute("STATION", &number.to_string());
        for (placeholder, figures) in [
            ("LISTED", &[listed][..]),
            ("LOCAL", &[local]),
            ("VISITORS", &[visitors]),
            ("VOTERS", &[voters]),
            ("SCANNED", &[scanned]),
            ("LINES", &lines),
            ("COUNTS", counts),
        ] {
            self.reader.substitute(placeholder, &join(figures));
        }
    }

    async fn follow_as_each_station(&mut self, stations: &[Station], heading: &str) {
        for station in stations {
            self.select_station(station);
            self.follow(heading).await;
        }
    }

    /// Records a legal act, and returns its record id.
    async fn record_act(&mut self, number: u32, effect: &str) -> String {
        let command = format!(
            "tamga record draft act {effect} --number {number} --date 2027-01-24 --issuer central \
             --document decree.pdf --yes --out act.cbor --submit-with cec/keys/record.key"
        );
        submitted_id(&self.run(&command).await.out)
    }
}

/// Writes the definition, with an election day that ends everywhere at `closes_ms`.
async fn define(guide: &mut Guide, closes_ms: u64) {
    for (value, format) in [("2027-01-24T23:00:00", "%FT%T"), ("2027-01-24", "%F"), ("\"20:00\"", "\"%R\"")] {
        let time = guide.format_time(closes_ms, format).await;
        guide.reader.substitute(value, &time);
    }
    let second_day = guide.format_time(closes_ms + 14 * DAY_MS, "%F").await;
    guide.reader.substitute("2027-02-07", &second_day);
    // The second round is held on the same day, so that its count need not wait. Its late voters are only flagged.
    let first_day = guide.format_time(closes_ms, "%F").await;
    guide.reader.set("FIRST_DAY", &first_day);
    guide.reader.substitute("--day 2027-02-07", "--day $FIRST_DAY");
    guide.reader.substitute("\"08:00\"", "\"00:00\"");
    guide.reader.substitute("+03:00", "+06:00");

    let page = std::fs::read_to_string(format!("{}/../{PAGE}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let head = page.split("```toml\n").nth(1).unwrap().split("```").next().unwrap();
    std::fs::write(guide.reader.desk().join("head.toml"), head).unwrap();
    guide.reader.substitute_in_file("head.toml");
    // Most commands wait for a checkpoint, so a shorter interval speeds up the test.
    let editor = r#"
        sed -n -e 's/^checkpoint_interval_ms.*/checkpoint_interval_ms = 100/' -e '/^\[rules\]/,$p' "$1" > tail.toml
        cat head.toml tail.toml > "$1"
    "#;
    std::fs::write(guide.reader.desk().join("editor.sh"), editor).unwrap();
    guide.reader.set("EDITOR", "sh editor.sh");
    guide.run("for name in decree decree-2 complaint decision; do echo $name > $name.pdf; done").await;

    let shown = guide.follow("1. Define the election").await;
    let district = shown.lines().find(|line| line.contains("Алайская")).unwrap_or_else(|| panic!("{shown}"));
    let number = district.split(|letter: char| !letter.is_ascii_digit()).find(|digits| !digits.is_empty());
    guide.reader.substitute("TERRITORY", number.unwrap());
}

/// Founds a round, and returns the text that its founders signed.
async fn found(guide: &mut Guide, round: &str) -> String {
    guide.reader.substitute("ROUND", round);
    for index in 0..ORGANISATIONS.len() {
        guide.select_organisation(index);
        guide.assign_address("HOST:7000");
        guide.assign_address("127.0.0.1:9000");
        let public = guide.assign_address("0.0.0.0:8443");
        guide.reader.substitute(&format!("NODE_{}", index + 1), &public.to_string());
        guide.follow("Each organisation creates a node").await;
        // `init` allows plain HTTP on a loopback address, which a real node does not have.
        guide.run("sed -i 's/^plaintext = true/plaintext = false/' ORG/ROUND/node.toml").await;
    }
    let draft = guide.follow("The commission drafts").await;
    let id = draft.lines().map(str::trim).find(|line| line.len() == 79 && line.split(' ').count() == 16);
    guide.reader.substitute("DIGEST", id.unwrap_or_else(|| panic!("{draft}")));
    let unsigned = guide.expect(2, "tamga ceremony merge ROUND").await.err;
    assert!(ORGANISATIONS.iter().all(|name| unsigned.contains(name)), "{unsigned}");
    guide.follow_as_each_organisation("Each organisation reads and signs").await;
    guide.follow_as_each_organisation("Each organisation starts its node").await;
    guide.follow("Everybody pins the election").await;
    guide.follow("The commission submits the definition").await;
    draft
}

async fn enrol(guide: &mut Guide) {
    guide.follow("The registry, territorial commissions and scanners").await;
    guide.follow_as_each_station(&STATIONS, "Each station creates keys").await;
    guide.follow("The commission registers keys").await;
    let mut table = "pin,station\n".to_owned();
    for &Station { number: station, listed, .. } in &STATIONS {
        table.extend((1..=listed).map(|number| format!("{},{station}\n", personal_number((station, number)))));
    }
    std::fs::write(guide.reader.desk().join("voters.csv"), table).unwrap();
    guide.follow("4. Submit the roll").await;
    guide.follow("5. Appoint the holders and seal the roll").await;
}

/// An identification device, which talks to the program of one station.
struct Device {
    address: SocketAddr,
    token: String,
}

impl Device {
    async fn post(&self, path: &str, body: &Value) -> String {
        let path = format!("/device/v1/{path}");
        let bearer = format!("Bearer {}", self.token);
        let headers = [("Authorization", bearer.as_str()), ("Content-Type", "application/json")];
        let answer =
            http::send(self.address, ("POST", &path), &headers, body.to_string().as_bytes(), GENEROUS).await.unwrap();
        assert_eq!(answer.status / 100, 2, "{}", answer.text());
        answer.text().to_owned()
    }

    /// Returns the station's answer. Like a clerk, it asks again while the station has no answer yet.
    async fn identify(&self, voter: Voter) -> Value {
        let request = json!({ "personal_number": personal_number(voter), "method": "document" });
        until("the station's answer", async || {
            let answer: Value = serde_json::from_str(&self.post("identify", &request).await).unwrap();
            if matches!(answer["answer"].as_str(), Some("no-line" | "no-answer")) { Err(answer) } else { Ok(answer) }
        })
        .await
    }
}

async fn vote(guide: &mut Guide, stations: &[Station]) {
    guide.assign_address("0.0.0.0:7443");
    let started = guide.follow("The registry starts its service").await;
    guide.reader.substitute("REGISTRY", started.split_whitespace().find(|word| word.contains('#')).unwrap());
    for station in stations {
        guide.select_station(station);
        let address = guide.assign_address("7100");
        guide.reader.substitute("7100", &address.port().to_string());
        guide.follow("Each station opens").await;
        let token = guide.run("cat STATION/ROUND/device.token").await.out.trim().to_owned();
        let device = Device { address, token };
        let local = (1..=station.local).map(|number| (station.number, number));
        for voter in local.chain(station.visitors.iter().copied()) {
            let answer = device.identify(voter).await;
            assert_eq!((&answer["ballot"], &answer["constituency"]), (&json!(true), &json!(1)), "{voter:?}: {answer}");
            device.post("ballot", &json!({ "handed_out": true, "id": answer["id"] })).await;
        }
        if station.number != 1001 {
            assert_eq!(device.identify((1001, 1)).await["answer"], "elsewhere", "a voter is admitted only once");
        }
    }
}

/// The first of the `stations` has the scanner.
async fn close_polls(guide: &mut Guide, stations: &[Station]) {
    guide.select_station(&stations[0]);
    guide.follow("A scanner sends its last batch").await;
    guide.follow_as_each_station(stations, "Each station closes and signs its protocol").await;
}

async fn publish_counts(guide: &mut Guide, stations: &[Station]) {
    guide.follow_as_each_station(stations, "Each station submits its protocol").await;
    guide.select_station(&stations[0]);
    guide.follow("Members publish the scanner's count").await;
}

async fn count(guide: &mut Guide, closes_ms: u64) {
    // The extension keeps this station's embargo in force, however long the steps before have taken.
    let until = guide.format_time(closes_ms + 60 * MINUTE_MS, "%F %R").await;
    let extension = guide.record_act(1, &format!("extend '{until}' ROUND --station 9001")).await;
    close_polls(guide, &STATIONS).await;

    guide.select_station(&STATIONS[3]);
    let submit = guide.reader.steps(PAGE, "Each station submits its protocol").remove(0);
    let held = guide.run_step(&Step { code: 2, ..submit }).await;
    assert!(held.out.contains("protocol: not sent yet") && held.out.contains("notice, entry"), "{held:?}");
    guide.record_act(2, &format!("cancel {extension} ROUND")).await;

    tokio::time::sleep(Duration::from_millis((closes_ms + 1_000).saturating_sub(SystemClock.now_ms()))).await;
    announce_after_renewed_embargo(guide, &until).await;
    publish_counts(guide, &STATIONS).await;
}

/// A station drafts its protocol after closing, so it has no notice when an act then extends the voting `until` later.
async fn announce_after_renewed_embargo(guide: &mut Guide, until: &str) {
    guide.select_station(&STATIONS[0]);
    guide.run("rm STATION/ROUND-protocol.cbor").await;
    let draft = guide.reader.steps(PAGE, "Each station closes and signs its protocol").pop().unwrap();
    guide.run_step(&draft).await;
    let extension = guide.record_act(3, &format!("extend '{until}' ROUND --station 1001")).await;
    let submit = guide.reader.steps(PAGE, "Each station submits its protocol").remove(0);
    let held = guide.run_step(&Step { code: 2, ..submit }).await;
    let suggested = held.err.lines().find_map(|line| line.split_once("sign: ")).unwrap_or_else(|| panic!("{held:?}")).1;
    let signers = "--by 1001/chair --by 1001/secretary --by 1001/member";
    let keys = "--submit-with 1001/{chair,secretary,member}/record.key";
    guide.run(&format!("{} {signers} --out 1001/notice.cbor {keys}", suggested.replace('…', "ROUND"))).await;
    guide.record_act(4, &format!("cancel {extension} ROUND")).await;
}

/// Has the registry issue a voter's code, as docs/guides/verify.md describes.
async fn issue_code(guide: &mut Guide, voter: Voter) -> String {
    let keys = "--genesis ROUND --registry-key registry/ROUND.tag --commission-key cec/ROUND.tag";
    let command = format!("echo {} | tamga roll find registry/ROUND.roll {keys} --code --json", personal_number(voter));
    guide.run(&command).await.json()["code"].as_str().unwrap().to_owned()
}

async fn open_hidden_total(guide: &mut Guide) {
    guide.follow("The commission seals the voting").await;
    let mut release = guide.reader.steps(PAGE, "Two holders open the hidden total").remove(0);
    let [first, second] =
        ["university", "observers"].map(|name| release.command.replace("HOLDER", &format!("{name}/ROUND-holder")));
    release.command = format!("{first} & {second} && wait $!");
    guide.run_step(&release).await;
}

async fn establish_result(guide: &mut Guide) {
    open_hidden_total(guide).await;
    let complaint = submitted_id(&guide.follow("An organisation complains").await);
    guide.reader.substitute("RECORD", &complaint);
    guide.follow("The territorial commission decides").await;
    guide.follow("Tables, results and audit").await;

    let results = guide.run("tamga results ROUND --json").await.json();
    let result = &results["certain"]["constituencies"][0];
    assert_eq!(result["outcome"], "second-round", "{result:#}");
    assert_eq!(result["counts"], json!([15, 13, 6, 1, 1]), "{result:#}");
    assert_eq!(result["remote_counts"], json!([6, 5, 3, 0, 0]), "{result:#}");
    assert_eq!((&result["turnout"]["voters"], &result["turnout"]["roll"]), (&json!(36), &json!(37)), "{result:#}");
}

async fn establish_second_result(guide: &mut Guide) {
    open_hidden_total(guide).await;
    let mut steps = guide.reader.steps(PAGE, "Tables, results and audit");
    // That section shows the first round's figures.
    steps.retain(|step| step.command != "tamga results ROUND");
    for step in &steps {
        guide.run_step(step).await;
    }
    guide.follow("The winner").await;

    let results = guide.run("tamga results ROUND --json").await.json();
    let result = &results["certain"]["constituencies"][0];
    assert_eq!(result["outcome"], "elected", "{result:#}");
    assert_eq!(result["counts"], json!([15, 19, 1, 1]), "{result:#}");
    assert_eq!(result["remote_counts"], json!([6, 8, 0, 0]), "{result:#}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: waits minutes for the polls to close"]
async fn a_commission_runs_a_real_presidential_election_as_the_guide_says() {
    let guide = &mut Guide::default();
    guide.reader.add_program(&tamga_node());
    guide.reader.set("XDG_CONFIG_HOME", guide.reader.desk().join("config").to_str().unwrap());
    guide.reader.set("XDG_CACHE_HOME", guide.reader.desk().join("cache").to_str().unwrap());
    guide.reader.set("TAMGA_PASSPHRASE", "six words that nobody else knows");
    guide.reader.substitute("ROUND", "round-1");

    let closes_ms = choose_closing_ms(VOTING_MS).await;
    define(guide, closes_ms).await;
    guide.follow_as_each_organisation("Each organisation creates its keys").await;
    let signed = found(guide, "round-1").await;
    assert!(signed.contains("rules version 6") && !signed.contains("weaknesses"), "{signed}");
    assert!(signed.contains("Исаков Данияр") && signed.contains("kg-president-rehearsal"), "{signed}");
    enrol(guide).await;
    vote(guide, &STATIONS).await;
    count(guide, closes_ms).await;
    establish_result(guide).await;
    let first_code = issue_code(guide, (1001, 1)).await;
    let bodies =
        guide.run("tamga download ROUND copy >&2 && find copy/tile/confidential -type f | xargs od -An -v -tx1").await;
    let bodies: String = bodies.out.split_whitespace().collect();
    assert!(
        first_code.split(' ').count() == 18 && bodies.contains(&first_code.replace(' ', "")[..64]),
        "the code begins with the tag in the voter's identification"
    );

    // Its subsections need the second round's ledger.
    let later = ["Keys revoked since then", "The winner"].map(|heading| guide.reader.steps(PAGE, heading)).concat();
    let mut printed = String::new();
    for step in guide.reader.steps(PAGE, "9. The second round").iter().filter(|step| !later.contains(step)) {
        printed += &guide.run_step(step).await.out;
    }
    assert!(printed.contains("--registry-key registry.tag") && !printed.contains(".hex"), "{printed}");
    let signed = found(guide, "round-2").await;
    assert!(signed.contains("Бекова Айгуль") && !signed.contains("Исаков Данияр"), "{signed}");
    // The registry's key signs this roll without having been registered again.
    guide.follow("4. Submit the roll").await;
    guide.follow("5. Appoint the holders and seal the roll").await;
    // The same voters are admitted again, with the stations' keys of the first round.
    vote(guide, &SECOND_ROUND).await;
    assert_ne!(issue_code(guide, (1001, 1)).await, first_code);
    guide.follow("Keys revoked since then").await;
    close_polls(guide, &SECOND_ROUND).await;
    publish_counts(guide, &SECOND_ROUND).await;
    establish_second_result(guide).await;

    let mut skipped = guide.reader.steps(PAGE, "");
    skipped.retain(|step| !guide.covered.contains(&step.place));
    assert!(skipped.is_empty(), "these commands of the guide have not run: {skipped:#?}");
    guide.reader.stop_nodes().await;
}
