//! Two organisations count the first round of Georgia's presidential election of 2018, through a restore, a stopped
//! partner, a seizure and falsified official figures. The votes are real; the people and photographs are not.
//!
//! `TAMGA_COUNT_STATIONS` sets the size of the release check. The staff's pages are saved in Russian in
//! `target/browser/coalition-STATIONS/`, which any web server can show.

mod team;

use crate::prelude::*;
use std::fs;
use tamga_test_election::tools::data_path;
use team::{CHECKER, COORDINATOR, TYPIST, Team, find_value};

const STATIONS: usize = 3_694;
/// The votes that the commission moves at each falsified station, and the ballot positions between which it does.
const MOVED: u64 = 37;
const VASHADZE: usize = 3;
const ZOURABICHVILI: usize = 19;
/// The running inboxes leave the filing to the test.
const LEDGER: &str = "URL --batch-seconds 4000000000";

#[derive(Clone)]
struct Protocol {
    station: u32,
    /// The form's three lines, and then the counts.
    figures: Vec<u64>,
}

impl Protocol {
    fn counts(&self) -> &[u64] {
        &self.figures[3..]
    }

    /// Returns a consistent protocol with 100 extra votes for the first candidate.
    fn inflate(&self) -> Self {
        let mut wrong = self.clone();
        wrong.figures[..4].iter_mut().for_each(|figure| *figure += 100);
        wrong
    }
}

fn read_data(name: &str) -> String {
    fs::read_to_string(data_path("elections/ge-2018-president").join(name)).unwrap()
}

/// Returns the candidates, and the protocols of `size` stations from all over the country.
fn read_round(size: usize) -> (Vec<String>, Vec<Protocol>) {
    let table = read_data("round1.csv");
    let names = table.lines().next().unwrap().split(',').skip(7).map(str::to_owned).collect();
    let read = |line: &str| {
        let cells: Vec<u64> = line.split(',').map(|cell| cell.parse().unwrap_or(0)).collect();
        let [district, _, number, main_list, special_list, took_part, invalid, ref votes @ ..] = cells[..] else {
            panic!("{line}")
        };
        let lines = [main_list + special_list, took_part, votes.iter().sum()];
        Protocol { station: (district * 1_000 + number) as u32, figures: [&lines[..], votes, &[0, invalid]].concat() }
    };
    (names, table.lines().skip(1).step_by(STATIONS / size).take(size).map(read).collect())
}

fn add_up<'a>(protocols: impl Iterator<Item = &'a Protocol> + Clone) -> Vec<u64> {
    (0..27).map(|position| protocols.clone().map(|one| one.counts()[position]).sum()).collect()
}

struct Night {
    reader: Reader,
    site: SocketAddr,
    gallery: PathBuf,
}

impl Night {
    async fn run(&mut self, command: &str) -> String {
        println!("{command}");
        self.reader.run(0, command).await.out
    }

    async fn inbox(&mut self, arguments: &str) -> Value {
        serde_json::from_str(&self.run(&format!("tamga --json inbox {arguments}")).await).unwrap()
    }

    fn path(&self, name: &str) -> PathBuf {
        self.reader.desk().join(name)
    }

    async fn found_count(&mut self, names: &[String], all: &[Protocol]) -> Value {
        let stations: String =
            all.iter().map(|one| format!("{};Край {}\n", one.station, one.station / 9_000 + 1)).collect();
        fs::write(self.path("stations.csv"), format!("УИК;Область\n{stations}")).unwrap();
        let row = |name: &String| format!("{name};{}\n", if name == "Zourabichvili" { "ж" } else { "м" });
        fs::write(self.path("candidates.csv"), format!("ФИО;Пол\n{}", String::from_iter(names.iter().map(row))))
            .unwrap();
        let lists = "--stations stations.csv --candidates candidates.csv --day 2018-10-28 --rule majority \
                     --parameter base=valid-ballots --parameter advancing=2 --ceiling 9000 --utc-offset +06:00";
        let created = self.inbox(&format!("create founder {lists} --sample {}", (all.len() / 4).min(300))).await;
        let addresses = format!("--address 127.0.0.1:7001 --public {} --admin 127.0.0.1:9001", self.site);
        self.run(&format!("tamga-node init node --node 1 --organisation founder --organisation-keys keys {addresses}"))
            .await;
        let founded = self.inbox("found founder node --key keys/record.key").await;
        self.reader.set("TAMGA_GENESIS", founded["election_id"].as_str().unwrap());
        self.run("tamga-node run --config node/node.toml").await;
        self.inbox(&format!("connect founder {LEDGER} --key keys/record.key")).await;
        created
    }

    async fn admit_partner(&mut self, folder: &str) -> Value {
        let created =
            self.inbox(&format!("create {folder} --election founder/election --sample-file founder/sample.json")).await;
        assert_eq!(
            self.inbox(&format!("join {folder} {LEDGER} --name partner --out request.json")).await["held"],
            json!([])
        );
        self.inbox("admit founder request.json --key keys/record.key").await;
        created
    }

    /// Waits until the site's votes are the sum of these protocols.
    async fn await_totals(&self, protocols: &[Protocol]) {
        let expected = add_up(protocols.iter());
        let has_totals = |results: &Answer| results.json()["parallel"]["contests"][0]["counts"] == json!(expected);
        wait_for(self.site, "/api/v1/results", has_totals).await;
    }

    async fn await_photograph(&self, image: &str, is_public: bool) {
        wait_for(self.site, &format!("/documents/{image}"), |answer| (answer.status == 200) == is_public).await;
    }

    fn save_page(&self, name: &str, page: &str) {
        assert!((1..200_000).contains(&page.len()), "{name} has {} bytes", page.len());
        fs::write(self.gallery.join(name), page).unwrap();
    }

    async fn save_pages(&self, team: &Team, paths: &[&str]) {
        for path in paths {
            let page = team.read(COORDINATOR, &format!("/{path}")).await;
            self.save_page(&(path.replace('/', "-") + if path.contains('.') { "" } else { ".html" }), &page);
        }
    }

    /// A photograph waits for its second check, is published, and is taken down when somebody masks it after all.
    async fn publish_and_recall(&mut self, team: &Team, protocol: &Protocol) {
        let image = team.send_copy(protocol).await.unwrap();
        self.save_pages(team, &["ru/type/1"]).await;
        team.type_copy(protocol).await;
        self.save_pages(team, &["ru/check/1"]).await;
        let report = self.inbox("file founder").await;
        assert_eq!([&report["filed"], &report["photographs"]], [1, 0], "{report}");
        assert!(!self.path(&format!("node/data/documents/{image}")).exists());
        team.complete(CHECKER, "/en/check", "").await;
        self.inbox("file founder").await;
        self.await_photograph(&image, true).await;
        let held = team.call(protocol.station, "link", b"").await["copies"].to_string();
        assert!(held.contains("stored"), "a node on the inbox's machine is no second machine: {held}");
        team.request(COORDINATOR, &format!("/en/mask/1/{image}"), "image/jpeg", &jpeg("masked")).await;
        for person in [TYPIST, CHECKER] {
            team.complete(person, "/en/check", "").await;
        }
        assert_eq!(self.inbox("file founder").await["photographs"], 1);
        self.await_photograph(&image, false).await;
        self.run(&format!("tamga mirror URL mirror && test -z \"$(find mirror -name '{image}*')\"")).await;
    }

    /// The founder restores a backup that lacks a correction of its first copy and the last tenth of its copies.
    async fn restore_backup(&mut self, team: &mut Team, own: &[Protocol]) {
        let lost = own.len().div_ceil(10);
        team.collect(&own[1..own.len() - lost]).await;
        self.inbox("file founder").await;
        team.kill();
        self.run("cp -a founder backup").await;
        team.start().await;
        let catch_up = async |team: &Team| {
            team.post(COORDINATOR, "/en/copies/1", "revision=1&step=set-aside").await;
            assert_eq!(team.collect(own).await, lost + 1);
        };
        catch_up(team).await;
        self.inbox("file founder").await;
        team.kill();
        self.run("rm -r founder && mv backup founder").await;
        team.start().await;
        assert_eq!(self.inbox("file founder").await["filed"], own.len() - lost - 1);
        assert_eq!(self.inbox("records founder").await["unknown"].as_array().unwrap().len(), lost + 1);
        let metrics = found(team.admin.address(), "/metrics").await;
        assert!(metrics.text().contains(&format!("\ntamga_inbox_unknown_records {}\n", lost + 1)));
        self.save_pages(team, &["ru/records"]).await;
        self.await_totals(own).await;
        catch_up(team).await;
        assert_eq!(self.inbox("file founder").await["filed"], own.len());
    }

    /// The partner's inbox is seized and disputes a station. Its successor withdraws that copy, and keeps the others.
    async fn replace_partner(&mut self, mut seized: Team, target: &Protocol) {
        seized.collect(&[target.inflate()]).await;
        self.inbox("file partner").await;
        seized.kill();
        self.admit_partner("successor").await;
        self.run("(tamga --json inbox file partner; true) | grep key_unusable").await;
        let first = self.inbox("records successor").await["unknown"][0].take();
        assert_eq!([&first["counts"], &first["is_key_revoked"]], [&json!(target.inflate().counts()), &json!(true)]);
        self.inbox(&format!("records successor --withdraw {}", target.station)).await;
        self.inbox("records successor --keep").await;
        assert_eq!(self.inbox("file successor").await["held"], json!([]));
    }

    /// Imports a table in which votes have moved at every tenth station, and returns their number.
    async fn import_falsified(&mut self, names: &[String], all: &[Protocol]) -> u64 {
        let mut table = format!("УИК;{};Против всех;Недействительные\n", names.join(";"));
        let mut falsified = Vec::new();
        for (index, protocol) in all.iter().enumerate() {
            let mut counts = protocol.counts().to_vec();
            if index % 10 == 0 && counts[VASHADZE] >= MOVED {
                counts[VASHADZE] -= MOVED;
                counts[ZOURABICHVILI] += MOVED;
                falsified.push(protocol.station);
            }
            table += &format!("{};{}\n", protocol.station, Vec::from_iter(counts.iter().map(u64::to_string)).join(";"));
        }
        fs::write(self.path("official.csv"), table).unwrap();
        let mut report =
            self.inbox("official founder official.csv --date '2018-10-29 09:00' --source commission").await;
        let mut differing: Vec<u32> = serde_json::from_value(report["differing"].take()).unwrap();
        differing.sort_unstable();
        let moved = MOVED * falsified.len() as u64;
        // The partner's copy of the second station has one more invalid ballot.
        falsified.push(all[1].station);
        falsified.sort_unstable();
        assert_eq!(differing, falsified);
        moved
    }
}

async fn play_night(size: usize) {
    let (names, all) = read_round(size);
    let port = ReservedPort::new().unwrap();
    let mut reader = Reader::new();
    reader.set("TAMGA_PASSPHRASE", "six random words for the coalition");
    reader.use_free_ports("127.0.0.1:", &["7001", "9001"]);
    reader.substitute("URL", &format!("http://{}", port.address()));
    let gallery = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../target/browser/coalition-{size}"));
    fs::create_dir_all(&gallery).unwrap();
    let mut night = Night { reader, site: port.address(), gallery };

    // The founder has volunteers everywhere, but gets copies from two thirds of the stations.
    let (own, theirs) = all.split_at(size * 2 / 3);
    let created = night.found_count(&names, &all).await;
    let mut founder = Team::new(night.path("founder"), &created, &all).await;
    let created = night.admit_partner("partner").await;
    let mut partner = Team::new(night.path("partner"), &created, &[&own[..2], theirs].concat()).await;
    for (kind, one) in ["arrived", "refused", "help"].iter().zip(theirs) {
        let signal = json!({ "id": kind, "kind": kind, "station": one.station });
        founder.call(one.station, "signals", signal.to_string().as_bytes()).await;
    }
    night.save_page("ru-links.html", &founder.links_page);
    night.save_pages(&founder, &["kit.css", "form.css", "inbox.css", "ru/calls", "ru/help", "ru/account"]).await;

    partner.kill();
    night.publish_and_recall(&founder, &own[0].inflate()).await;
    night.restore_backup(&mut founder, own).await;
    partner.start().await;
    // At one station, the partner reads one more invalid ballot than the founder.
    let mut close = own[1].clone();
    *close.figures.last_mut().unwrap() += 1;
    partner.collect(&[&[close], theirs].concat()).await;
    night.inbox("file partner").await;
    let coverage = night.inbox("status partner").await["coverage"].take();
    assert_eq!([&coverage["confirmed"], &coverage["from_partners"]], [theirs.len() + 1, own.len() - 1]);
    night.replace_partner(partner, &own[0]).await;
    night.inbox("file founder").await;
    assert_eq!(find_value(&founder.read(COORDINATOR, "/en/calls").await, "data-rows=\""), "0");
    assert_eq!(night.inbox("status founder").await["totals"][0]["votes"], json!(add_up(all.iter())));
    night.save_pages(&founder, &["ru", "ru/people", "ru/copies", "ru/copies/2"]).await;
    night.await_totals(&all).await;

    let moved = night.import_falsified(&names, &all).await;
    assert!(moved > 0);
    night.run("tamga bundle URL --constituency 1 --out all.tamga").await;
    night.run("tamga --lang en verify all.tamga --ledger URL --html court.html").await;
    fs::copy(night.path("court.html"), night.gallery.join("court.html")).unwrap();
    // The moved votes must come before the first sheet's outcome, and before the site's table of results.
    let shows_moved = |page: &str, end: &str| {
        let top: String = page[page.find("<body").unwrap()..page.find(end).unwrap()]
            .chars()
            .filter(|one| !one.is_whitespace() && *one != ',')
            .collect();
        top.contains(&format!("Zourabichvili+{moved};")) && top.contains(&format!("Vashadze−{moved}"))
    };
    assert!(shows_moved(&fs::read_to_string(night.path("court.html")).unwrap(), "class=\"outcome\""));
    until("the site to lead with the moved votes", async || {
        let page = found(night.site, "/en/").await.text().to_owned();
        night.save_page("site.html", &page);
        if shows_moved(&page, "class=\"ranking") { Ok(()) } else { Err(page) }
    })
    .await;
    night.reader.stop_nodes().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: needs outside data"]
async fn coalition_counts_a_few_stations_exactly_and_shows_the_moved_votes() {
    play_night(24).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release: needs outside data"]
async fn coalition_counts_the_whole_country_exactly_and_shows_the_moved_votes() {
    let (names, all) = read_round(STATIONS);
    let official: Value = serde_json::from_str(&read_data("official.json")).unwrap();
    assert_eq!(names.into_iter().zip(add_up(all.iter())).collect::<Value>(), official["round1"]["votes"]);
    play_night(std::env::var("TAMGA_COUNT_STATIONS").map_or(STATIONS, |size| size.parse().unwrap())).await;
}
