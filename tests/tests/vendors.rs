//! The practice election's vendor's role, through the guides that use it.

use crate::prelude::*;
use tokio::time::sleep;

/// How long a practice election may take for a part of its day, on a busy machine.
const PRACTICE_WITHIN: Duration = Duration::from_secs(600);

/// Starts the practice election as the first command of a guide does, and returns the guide's remaining steps.
async fn start_as_vendor(reader: &mut Reader, mut steps: Vec<Step>) -> Vec<Step> {
    reader.add_program(&tamga_node());
    for variable in ["XDG_CONFIG_HOME", "XDG_CACHE_HOME"] {
        reader.set(variable, reader.desk().to_str().unwrap());
    }
    // On a busy machine, the day takes longer than a reader waits for a service's output.
    reader.follow_step(&Step { prints: Vec::new(), ..steps.remove(0) }).await;
    let variables = reader.desk().join("election/vendor.env");
    let is_ready = async {
        while !variables.exists() {
            sleep(Duration::from_millis(200)).await;
        }
    };
    timeout(PRACTICE_WITHIN, is_ready).await.unwrap();
    steps
}

#[tokio::test]
#[ignore = ".ci/run: needs curl"]
async fn reader_kills_the_leader_and_catches_a_forgery_in_eleven_commands() {
    let mut reader = Reader::new();
    let steps = reader.steps("docs/guides/tour.md", "");
    assert!(steps.len() <= 11);
    for step in start_as_vendor(&mut reader, steps).await {
        if step.command.contains("LEADER") {
            let leader = reader.run(0, "tamga status $SITE --json").await.json()["leader"].to_string();
            reader.substitute("LEADER", &leader);
        }
        reader.follow_step(&step).await;
    }
    // The dead node comes back by itself.
    let restarted = async {
        while reader.run(0, "tamga status $SITE --json || true").await.json()["outcome"] != "healthy" {
            sleep(Duration::from_secs(2)).await;
        }
    };
    timeout(PRACTICE_WITHIN, restarted).await.unwrap();
}

#[tokio::test]
#[ignore = ".ci/run: needs curl, and Python with openapi-python-client"]
async fn python_terminal_with_a_generated_client_plays_a_stations_day() {
    let mut reader = Reader::new();
    let python = PathBuf::from(tools::checker_python());
    reader.substitute("openapi-python-client", &format!("{} -m openapi_python_client", python.display()));
    reader.substitute("python3", python.to_str().unwrap());
    std::fs::copy(repository_path("client/apps/station/examples/terminal.py"), reader.desk().join("terminal.py"))
        .unwrap();
    let steps = reader.steps("docs/guides/vendors.md", "");
    for step in start_as_vendor(&mut reader, steps).await {
        reader.follow_step(&step).await;
    }
    for name in ["identification", "scanner"] {
        reader.run(0, &format!("tamga verify {name}.tamga --ledger $SITE")).await;
    }
}

/// A running practice election, and what `--vendor --json` has printed about it.
struct Vendor {
    access: Value,
    process: tokio::process::Child,
}

impl Vendor {
    async fn start(folder: &Path) -> Self {
        let line = "--json practice --vendor --election parliament --folder election";
        let mut command = Command::from(Program::new(tamga()).line(line).at_home(folder).command());
        let printed = folder.join("printed.json");
        let process = command.stdout(std::fs::File::create(&printed).unwrap()).kill_on_drop(true).spawn().unwrap();
        let read = async {
            loop {
                match serde_json::from_slice::<Value>(&std::fs::read(&printed).unwrap()) {
                    Ok(info) => return info["vendor"].clone(),
                    Err(_) => sleep(Duration::from_millis(200)).await,
                }
            }
        };
        Self { access: timeout(PRACTICE_WITHIN, read).await.unwrap(), process }
    }

    fn address(&self, field: &str) -> SocketAddr {
        self.access[field].as_str().unwrap().split('/').nth(2).unwrap().parse().unwrap()
    }

    async fn send(&self, method: &str, path: &str, body: &Value) -> Answer {
        let bearer = format!("Bearer {}", self.access["token"].as_str().unwrap());
        let headers = [("Authorization", bearer.as_str()), ("Content-Type", "application/json")];
        let request = (method, &*format!("/device/v1/{path}"));
        http::send(self.address("api"), request, &headers, body.to_string().as_bytes(), PRACTICE_WITHIN).await.unwrap()
    }

    /// Repeats a request until it gets this status.
    async fn repeat(&self, method: &str, path: &str, body: &Value, status: u16) {
        let repeat = async {
            while self.send(method, path, body).await.status != status {
                sleep(Duration::from_millis(500)).await;
            }
        };
        timeout(PRACTICE_WITHIN, repeat).await.unwrap();
    }
}

#[tokio::test]
#[ignore = ".ci/release stories: slow"]
async fn vendors_request_survives_a_restart_and_a_ballot_that_was_not_handed_out_is_not_counted() {
    let folder = tempfile::tempdir().unwrap();
    let _ = tamga_node();
    let mut vendor = Vendor::start(folder.path()).await;
    let voter = json!({ "personal_number": vendor.access["voters"][0], "method": "face", "request_id": "1" });
    let first = vendor.send("POST", "identify", &voter).await.json();
    assert_eq!(first["answer"], "ballot");
    vendor.process.kill().await.unwrap();

    let vendor = Vendor::start(folder.path()).await;
    assert_eq!(std::fs::read_to_string(vendor.access["token_file"].as_str().unwrap()).unwrap(), vendor.access["token"]);
    let repeated = vendor.send("POST", "identify", &voter).await.json();
    assert_eq!((&repeated["ballot"], &repeated["identification"]), (&json!(true), &first["identification"]));
    assert_eq!(vendor.send("POST", "ballot", &json!({ "id": first["id"], "handed_out": false })).await.status, 204);

    let counts = json!({ "1": [4, 3, 3, 3, 0, 1, 0] });
    assert_eq!(vendor.send("POST", "scanner", &json!({ "counts": counts })).await.status, 204);
    let protocol = json!({ "lines": { "7": 14, "8": 0, "9": 0, "10": 14 }, "counts": counts });
    vendor.repeat("POST", "protocol", &protocol, 204).await;
    vendor.repeat("GET", "records/protocol/receipt", &Value::Null, 200).await;
    let site = vendor.address("site");
    let unit = until("the protocol on the site", async || {
        let station = get(site, "/api/v1/stations/1002").await.unwrap().json();
        if station["units"][0]["hand"].is_null() { Err(station) } else { Ok(station["units"][0].clone()) }
    })
    .await;
    assert_eq!((&unit["identified_local"], &unit["without_ballot"]), (&json!(15), &json!(1)));
    assert_eq!((&unit["closing"]["printed_own"], &unit["discrepancies"]), (&json!(14), &json!([])));
    assert_eq!(unit["hand"]["counts"], counts["1"]);
}
