//! An election is corrected twice with the commands of the manual, and read from its first digest.

use crate::holders::DAY_MS;
use crate::prelude::*;

const PAGE: &str = "docs/guides/election-files.md";
const ORGANISATIONS: [&str; 4] = ["cec", "university", "observers", "lawyers"];

/// The organisations' machines, as folders of one desk.
#[derive(Default)]
struct Founders {
    reader: Reader,
    ports: Vec<ReservedPort>,
}

impl Founders {
    async fn run(&mut self, command: &str) -> ProgramOutput {
        self.reader.run(0, command).await
    }

    async fn query(&mut self, code: i32, command: &str) -> Value {
        self.reader.run(code, &format!("tamga --json {command}")).await.json()
    }

    fn reserve_address(&mut self) -> SocketAddr {
        self.ports.push(ReservedPort::new().unwrap());
        self.ports.last().unwrap().address()
    }

    /// Creates a node and a card for each organisation, and drafts the ledger. Returns its digest and addresses.
    async fn draft(&mut self, folder: &str) -> (String, Vec<String>) {
        let mut urls = Vec::new();
        for (name, node) in ORGANISATIONS.iter().zip(1..) {
            let [peer, public, admin] = [(); 3].map(|()| self.reserve_address());
            self.run(&format!(
                "tamga-node init {name}/{folder} --node {node} --organisation {name} --address {peer} \
                 --public {public} --admin {admin} && tamga ceremony card --name {name} --title-ky {name} \
                 --title-ru {name} --title-en {name} --keys {name}/keys --node {name}/{folder}/node-{node}.card.json \
                 --out {folder}/{name}.card.json"
            ))
            .await;
            urls.push(format!("http://{public}"));
        }
        let draft = self.query(0, &format!("ceremony draft {folder}")).await;
        (draft["election_id"].as_str().unwrap().to_owned(), urls)
    }

    async fn start_nodes(&mut self, folder: &str, id: &str) {
        for name in ORGANISATIONS {
            let config = format!("--config {name}/{folder}/node.toml");
            self.run(&format!("tamga-node join {folder}/genesis.cbor {config} --id {id} --card {folder}/*.card.json"))
                .await;
        }
        for name in ORGANISATIONS {
            self.run(&format!("tamga-node run --config {name}/{folder}/node.toml")).await;
        }
    }

    /// Registers a member of a station, and returns the key's id.
    async fn register_member(&mut self, folder: &str, station: u32) -> String {
        let new = format!("key new --genesis vote --out {folder} --class member --station {station}");
        let created = self.query(0, &new).await;
        self.run(&format!(
            "tamga record draft keys vote {folder}.request --by cec --by university --out {folder}.cbor \
             --submit-with cec/keys/record.key university/keys/record.key"
        ))
        .await;
        created["key"].as_str().unwrap_or_else(|| panic!("{created}")).to_owned()
    }

    /// Edits the definition in `from` with a script for sed, and founds the correction in `folder` without linking it.
    /// Returns what its last founder was shown, and its digest.
    async fn found_correction(&mut self, from: &str, folder: &str, edit: &str) -> (String, String) {
        std::fs::write(self.reader.desk().join("edit.sed"), edit).unwrap();
        self.run("rm -rf edited").await;
        self.reader.substitute("founding/election", &format!("{from}/election"));
        self.reader.substitute("corrected", folder);
        self.reader.follow(PAGE, "Edit the definition").await;
        let (id, urls) = self.draft(folder).await;
        self.reader.substitute("NEW_DIGEST", &id);
        self.reader.substitute("https://NEW_1 https://NEW_2 https://NEW_3 https://NEW_4", &urls.join(" "));
        let mut shown = String::new();
        // These founders' keys are offline, so they file their parts of the link late.
        let late = &ORGANISATIONS[1..3];
        for name in ORGANISATIONS.iter().rev() {
            if late.contains(name) {
                self.run(&format!("tamga ceremony sign {folder} --id {id} --key {name}/keys/record.key")).await;
                continue;
            }
            self.reader.substitute("organisation/record.key", &format!("{name}/keys/record.key"));
            shown = self.reader.follow(PAGE, "Sign the correction").await.pop().unwrap().out;
        }
        let link = format!("election link vote {folder} {} --key cec/keys/record.key", urls[0]);
        assert_eq!(self.query(2, &link).await["code"], "cli.successor_not_running");
        self.start_nodes(folder, &id).await;
        assert_eq!(self.query(2, &link).await["code"], "cli.link_lacks_founders");
        for name in late {
            self.run(&format!(
                "tamga record draft statement successor {folder} vote --by {name} --out {folder}-{name}.cbor \
                 --submit-with {name}/keys/record.key"
            ))
            .await;
        }
        (shown, id)
    }
}

/// Founds an election for the day after tomorrow, and returns its digest and its nodes' addresses.
async fn found_first_ledger(founders: &mut Founders) -> (String, Vec<String>) {
    let day_s = (SystemClock.now_ms() + 2 * DAY_MS) / 1000;
    founders
        .run(&format!(
            "tamga election copy example-small-v6 --day $(date -u -d @{day_s} +%F) --out first/election && \
             sed -i 's/^checkpoint_interval_ms.*/checkpoint_interval_ms = 100/' first/election/election.toml"
        ))
        .await;
    let (id, urls) = founders.draft("first").await;
    let keys = ORGANISATIONS.map(|name| format!("{name}/keys/record.key")).join(" ");
    founders.run(&format!("tamga ceremony sign first --id {id} --key {keys}")).await;
    founders.start_nodes("first", &id).await;
    founders.run(&format!("tamga trust add vote {id} {}", urls.join(" "))).await;
    founders.run("tamga election submit vote first/election --key cec/keys/record.key --records parts.records").await;
    (id, urls)
}

#[tokio::test]
#[ignore = ".ci/release stories: twelve nodes"]
async fn election_is_corrected_twice_and_read_from_its_first_digest() {
    let mut founders = Founders::default();
    let desk = founders.reader.desk().display().to_string();
    for (variable, value) in [
        ("TAMGA_PASSPHRASE", "correct horse battery staple"),
        ("EDITOR", "sed -i -f edit.sed"),
        ("XDG_CONFIG_HOME", &desk),
        ("XDG_CACHE_HOME", &desk),
    ] {
        founders.reader.set(variable, value);
    }
    founders.reader.substitute("kg-2025", "vote");
    let (first, urls) = found_first_ledger(&mut founders).await;
    let stolen = founders.register_member("stolen", 1).await;
    founders.register_member("kept", 2).await;
    founders.register_member("abolished", 3).await;

    let add_candidate =
        r#"/Исаков Данияр/a { position = 3, name = { ky = "Сот", ru = "Сот" }, sex = "man", registration = 3 },"#;
    let (shown, second) = founders.found_correction("first", "second", add_candidate).await;
    let (_, changes) = shown.split_once("CHANGES").unwrap();
    assert_eq!(changes.lines().filter(|line| line.starts_with("  ")).count(), 1, "{changes}");
    assert!(changes.contains("Added: candidate Сот in constituency 2"), "{changes}");
    assert_eq!(founders.query(0, "results vote").await["checkpoint"]["election"], first, "the commission signs last");
    founders
        .run(&format!(
            "tamga record draft governance revoke vote --key {stolen} --reason compromised --by cec --yes \
             --out revoke.cbor --submit-with cec/keys/record.key"
        ))
        .await;
    founders.reader.follow(PAGE, "Link it").await;
    founders.query(0, "election revocations vote vote@1").await;

    let replace_station = "/^number = 3$/{N;/kind/s/3/30/}";
    let (shown, third) = founders.found_correction("second", "third", replace_station).await;
    for change in ["Removed: station 3 ", "Added: station 30 ", "Station 3 loses these keys"] {
        assert!(shown.contains(change), "{change}: {shown}");
    }
    founders.register_member("late", 4).await;
    let link = founders.reader.steps(PAGE, "Link it").remove(0).command;
    assert!(founders.reader.run(2, &link).await.err.contains("Station 4 loses these keys"));
    for _ in 0..2 {
        assert!(founders.run(&format!("{link} --yes")).await.out.contains(&third));
    }
    let seal = "record draft seal roll vote --yes --out roll.cbor --submit-with cec/keys/record.key";
    assert_eq!(founders.query(2, seal).await["code"], "verify.replaced", "a writer stays with its ledger");
    let carried = founders.run("tamga election check third/election").await.out;
    assert!(carried.contains(": 1; revoked there: 1"), "{carried}");

    let list_chain = |audit: &Value| {
        let replaced = audit["replaced"].as_array().unwrap().iter().map(|ledger| ledger["election"].clone());
        replaced.chain([audit["checkpoint"]["election"].clone()]).collect::<Value>()
    };
    let chain = json!([first, second, third]);
    assert_eq!(list_chain(&founders.query(0, "audit vote").await), chain);
    assert_eq!(founders.query(0, "results vote").await["checkpoint"]["election"], third);

    // A reader who knows only the first digest and one old address.
    founders.reader.set("XDG_CONFIG_HOME", &format!("{desk}/reader"));
    let old = format!("{} --genesis {first}", urls[1]);
    assert_eq!(list_chain(&founders.query(0, &format!("audit {old}")).await), chain);
    assert_eq!(founders.query(0, &format!("results {old}")).await["checkpoint"]["election"], third);
    let watched = founders.reader.run(2, &format!("tamga watch {old} --state watch --once")).await.out;
    assert!(watched.contains("replaced") && watched.contains(&second), "{watched}");
    founders.run(&format!("tamga mirror {old} site")).await;
    let page = std::fs::read_to_string(founders.reader.desk().join("site/en/index.html")).unwrap();
    assert!(page.contains("This ledger has been replaced") && page.contains(&second), "{page}");
    founders.run(&format!("tamga download {old} copy")).await;
    founders.run(&format!("tamga trust add mine {first} {}", urls[1])).await;
    let pins = founders.query(0, "trust list").await;
    assert_eq!(json!(["mine@1", "mine@2", "mine"].map(|name| pins["elections"][name]["genesis"].clone())), chain);
    assert_eq!(list_chain(&founders.query(0, &format!("audit mine --genesis {first}")).await), chain);
    founders.run("tamga trust remove mine").await;

    founders.reader.stop_nodes().await;
    assert_eq!(list_chain(&founders.query(0, &format!("audit copy --genesis {first}")).await), chain);
}
