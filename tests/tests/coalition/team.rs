//! One organisation's running inbox, with its volunteers and staff. They use HTTP only, as their browsers would.

use super::Protocol;
use crate::prelude::*;
use tamga_test_support::pages::FORM;
use tamga_tests::http::send;

pub(super) const COORDINATOR: usize = 0;
pub(super) const TYPIST: usize = 1;
pub(super) const CHECKER: usize = 2;

pub(super) struct Team {
    folder: PathBuf,
    port: ReservedPort,
    pub(super) admin: ReservedPort,
    server: Option<Process>,
    staff: Vec<PageClient>,
    /// Each station's volunteer's token.
    tokens: BTreeMap<u32, String>,
    election: Value,
    /// The page that showed the volunteers' links.
    pub(super) links_page: String,
}

/// Returns the text between `start` and the next quotation mark.
pub(super) fn find_value<'a>(page: &'a str, start: &str) -> &'a str {
    page.split_once(start).unwrap_or_else(|| panic!("no {start} in {page}")).1.split('"').next().unwrap()
}

impl Team {
    /// Serves a new inbox, and invites two typists and a volunteer for each station.
    pub(super) async fn new(folder: PathBuf, created: &Value, stations: &[Protocol]) -> Self {
        let [port, admin] = [(); 2].map(|()| ReservedPort::new().unwrap());
        let mut team = Self {
            folder,
            port,
            admin,
            server: None,
            staff: Vec::new(),
            tokens: BTreeMap::new(),
            election: Value::Null,
            links_page: String::new(),
        };
        team.start().await;
        team.sign_in(created["coordinator_link"].as_str().unwrap()).await;
        let row = |one: &Protocol| format!("Токтогулова Айпери;+996 555 {0:06};{0};\n", one.station);
        let rows: String = stations.iter().map(row).collect();
        let table = format!("ФИО;Телефон;УИК;Роль\nНурлан;;;оператор\nБермет;;;оператор\n{rows}");
        let answer =
            team.staff[COORDINATOR].upload("/ru/people", &[("step", "table")], &[("table", table.as_bytes())]).await;
        assert!(answer.status < 400, "{}", answer.text());
        team.links_page = answer.text().to_owned();
        let table = team.read(COORDINATOR, "/ru/links?export=csv").await;
        let links: Vec<_> = table.lines().skip(1).collect();
        assert_eq!(links.len(), stations.len() + 2, "{}", team.links_page);
        for link in &links[..2] {
            team.sign_in(link).await;
        }
        team.tokens = stations.iter().zip(&links[2..]).map(|(one, link)| (one.station, read_token(link))).collect();
        team.election = team.call(stations[0].station, "forms", b"").await["election"].take();
        team
    }

    pub(super) async fn start(&mut self) {
        let ports = format!("--listen={} --admin={}", self.port.address(), self.admin.address());
        self.server = Some(Program::new(tamga()).line("inbox start").arg(&self.folder).line(&ports).spawn());
        until("the inbox to listen", async || get(self.port.address(), "/v/").await).await;
    }

    pub(super) fn kill(&mut self) {
        self.server.take().unwrap().kill();
    }

    async fn sign_in(&mut self, link: &str) {
        self.staff.push(PageClient::sign_in(self.port.address(), &read_token(link)).await);
    }

    async fn exchange(&self, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Answer {
        let method = if body.is_empty() { "GET" } else { "POST" };
        let answer = send(self.port.address(), (method, path), headers, body, GENEROUS).await.unwrap();
        assert!(answer.status < 400, "{path}: {} {}", answer.status, answer.text());
        answer
    }

    pub(super) async fn request(&self, person: usize, path: &str, media: &str, body: &[u8]) -> Answer {
        let origin = format!("http://{}", self.port.address());
        let cookie = &self.staff[person].cookie;
        self.exchange(path, &[("Origin", &origin), ("Cookie", cookie), ("Content-Type", media)], body).await
    }

    pub(super) async fn post(&self, person: usize, path: &str, form: &str) -> Answer {
        self.request(person, path, FORM, form.as_bytes()).await
    }

    pub(super) async fn read(&self, person: usize, path: &str) -> String {
        self.post(person, path, "").await.text().to_owned()
    }

    /// Makes a request from the phone at a station.
    pub(super) async fn call(&self, station: u32, route: &str, body: &[u8]) -> Value {
        let bearer = format!("Bearer {}", self.tokens[&station]);
        let headers = [("Authorization", bearer.as_str()), ("Content-Type", "application/json")];
        self.exchange(&format!("/v/api/{route}"), &headers, body).await.json()
    }

    /// Sends a copy unless the inbox has it. Returns the photograph's digest if it was sent.
    pub(super) async fn send_copy(&self, Protocol { station, figures, .. }: &Protocol) -> Option<String> {
        let id = format!("{station}-{}", figures[3]);
        if !self.call(*station, "link", b"").await["copies"][&id].is_null() {
            return None;
        }
        let image =
            self.call(*station, "pages", &jpeg(&format!("{id} {}", self.folder.display()))).await["image"].take();
        let head = json!({
            "id": id, "election": self.election, "station": station, "unit": 1, "figures": figures, "images": [image],
        });
        self.call(*station, "copies", format!("{head}\n").as_bytes()).await;
        image.as_str().map(str::to_owned)
    }

    /// Opens a person's next task in a queue, ticks its photographs, and submits it with `fields`.
    pub(super) async fn complete(&self, person: usize, queue: &str, fields: &str) {
        let path = self.post(person, queue, "").await.header("location").unwrap().to_owned();
        let seen = find_value(&self.read(person, &path).await, "data-images=\"").to_owned();
        let answer = self.post(person, &path, &format!("private=yes&seen={seen}{fields}")).await;
        assert_eq!(answer.status, 303, "{}", answer.text());
    }

    pub(super) async fn type_copy(&self, Protocol { station, figures, .. }: &Protocol) {
        let fields: String = figures.iter().enumerate().map(|(index, figure)| format!("&f{index}={figure}")).collect();
        self.complete(TYPIST, "/en/type", &format!("&revision=0&as-written=yes&station={station}{fields}")).await;
    }

    /// Sends, types and checks the copies that the inbox lacks, and returns their number.
    pub(super) async fn collect(&self, protocols: &[Protocol]) -> usize {
        let mut count = 0;
        for protocol in protocols {
            if self.send_copy(protocol).await.is_some() {
                self.type_copy(protocol).await;
                self.complete(CHECKER, "/en/check", "").await;
                count += 1;
            }
        }
        count
    }
}

fn read_token(link: &str) -> String {
    link.rsplit_once('#').unwrap().1[..32].to_owned()
}
