//! Four organisations found a ledger of protocols through their offices' pages, and the commission publishes on it.

use super::Computer;
use super::console::ImportPage;
use tamga_test_support::pages::{PageClient, find_field, find_value};
use tamga_test_support::wait::until;

const ORGANISATIONS: [&str; 4] = ["cec", "university", "observers", "lawyers"];
const PASSPHRASE: &str = "six random words are enough here";
/// The first server's first port. It is below those that the system hands out, and no other test uses it.
const FIRST_PORT: usize = 27_400;
const EXPORT: &str =
    "УИК;Число избирателей;Недействительные;Асанов;Бекова;Против всех\n1;900;5;300;420;7\n2;800;4;250;310;2\n";

struct Office(PageClient);

fn find_between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
    Some(text.split_once(start)?.1.split_once(end)?.0)
}

impl Office {
    async fn start(computer: &mut Computer, name: &str, fields: &[(&str, &str)]) -> Self {
        let served = computer.serve(&format!("office --folder {name} --no-browser")).await;
        let office = PageClient::open(served["address"].as_str().unwrap()).await;
        office.submit("/en", fields).await;
        Self(office)
    }

    /// Waits until a step has this status, and returns its markup.
    async fn wait_for(&self, step: &str, status: &str) -> String {
        until(step, async || {
            let page = self.0.get("/en").await.text().to_owned();
            let card = find_between(&page, &format!("id=\"{step}-1\""), "</section>").unwrap_or_default().to_owned();
            if card.contains(&format!("data-status=\"{status}\"")) { Ok(card) } else { Err(card) }
        })
        .await
    }

    async fn take(&self, step: &str, fields: &[(&str, &str)], files: &[(&str, &[u8])]) -> String {
        self.wait_for(step, "due").await;
        let common = [("round", "1"), ("step", step), ("passphrase", PASSPHRASE), ("passphrase-again", PASSPHRASE)];
        self.0.upload("/en", &[&common[..], fields].concat(), files).await;
        self.wait_for(step, "done").await
    }

    async fn read_invitation(&self, party: &str) -> String {
        let marker = format!("data-party=\"{party}\"");
        let page = self.0.wait_for_page("/en", &marker).await;
        read_code(page.split_once(&marker).unwrap().1)
    }
}

fn read_code(markup: &str) -> String {
    find_between(markup, "<code class=\"large\">", "<").expect(markup).to_owned()
}

/// Sets up each organisation's server and office.
async fn start_offices(computer: &mut Computer) -> (Vec<Office>, Vec<Office>) {
    let mut servers: Vec<Office> = Vec::new();
    let mut offices = Vec::new();
    for (index, name) in ORGANISATIONS.into_iter().enumerate() {
        let mut invitation = String::new();
        if let Some(host) = servers.first() {
            host.0.submit("/en", &[("invite", "organisation"), ("organisation", name)]).await;
            invitation = host.read_invitation(&format!("server-{name}")).await;
        }
        let role = if index == 0 { ("commission", name) } else { ("invitation", &*invitation) };
        let port = (FIRST_PORT + 20 * index).to_string();
        let fields = [role, ("host", "127.0.0.1"), ("port", &port)];
        servers.push(Office::start(computer, &format!("server-{name}"), &fields).await);
        let party = format!("office-{name}");
        let invitation = servers[0].read_invitation(&party).await;
        offices.push(Office::start(computer, &party, &[("invitation", &invitation)]).await);
    }
    (servers, offices)
}

/// Withdraws the invitation of a running office, which then continues with a new one.
async fn invite_again(host: &Office, office: &Office, party: &str) {
    let withdrawn = host.read_invitation(party).await;
    let fields = [("invite", "withdraw"), ("number", withdrawn.split('/').nth(1).unwrap()), ("confirmed", "yes")];
    host.0.submit("/en", &fields[..2]).await;
    assert_eq!(host.read_invitation(party).await, withdrawn, "one click is not enough");
    host.0.submit("/en", &fields).await;
    office.0.wait_for_page("/en", "id=\"rejoin\"").await;
    host.0.submit("/en", &[("invite", "party"), ("party", party)]).await;
    office.0.submit("/en", &[("invitation", &host.read_invitation(party).await)]).await;
    until("the office to exchange files again", async || {
        let page = office.0.get("/en").await.text().to_owned();
        if page.contains("id=\"rejoin\"") { Err(page) } else { Ok(()) }
    })
    .await;
}

#[tokio::test]
#[ignore = ".ci/release stories: slow"]
async fn offices_found_a_ledger_of_protocols_on_which_the_console_publishes() {
    let mut computer = Computer::new();
    let (servers, offices) = start_offices(&mut computer).await;
    for ((server, office), name) in servers.iter().zip(&offices).zip(ORGANISATIONS) {
        office.take("keys", &[("ky", name), ("ru", name), ("en", name)], &[]).await;
        let code = read_code(&server.take("node", &[], &[]).await);
        office.take("card", &[("code", &code)], &[]).await;
    }
    let election = [("election", "protocols"), ("law", "president"), ("origin", "president.example.org")];
    let times = [("day", "2025-01-26"), ("opens", "08:00"), ("closes", "20:00"), ("date", "2024-09-24")];
    let files = [
        ("candidates", "ФИО;Пол\nАсанов Азамат;м\nБекова Айгуль;ж\n"),
        ("stations", "УИК;Число избирателей\n1;900\n2;800\n"),
        ("decree", "Decree"),
    ];
    let files = files.map(|(name, text)| (name, text.as_bytes()));
    let first = [("round", "1"), ("step", "define"), ("number", "12")];
    offices[0].wait_for("define", "due").await;
    offices[0].0.upload("/en", &[&election[..], &times, &first].concat(), &files).await;
    let asked = offices[0].0.wait_for_page("/en", "name=\"answer-scanner_counts\"").await;
    assert!(asked.contains("name=\"answer-ties\"") && asked.contains("name=\"answer-law-base\""), "{asked}");
    let questions = r#"[["scanner_counts", "", ""], ["ties", "", ""], ["law-base", "", ""]]"#;
    let answers = [("answer-scanner_counts", "at-once"), ("answer-ties", "lot"), ("answer-law-base", "all-ballots")];
    let others = [("number", "12"), ("ceiling", "electorate"), ("questions", questions)];
    let fields = [&election[..], &times, &answers, &others].concat();
    offices[0].take("define", &fields, &files).await;
    let defined = offices[0].wait_for("define", "done").await;
    assert!(
        defined.contains("value=\"president.example.org\"") && defined.contains("2 stations: 2 ordinary"),
        "{defined}"
    );
    for name in ["candidates-kept", "stations-kept", "decree-kept"] {
        assert!(find_field(&defined, name).is_some(), "a change needs no file again, but lacks {name}");
    }

    let review = offices[1].wait_for("sign", "due").await;
    let id = review.split_once("</pre>").and_then(|(text, _)| text.get(text.len() - 79..)).expect(&review);
    for office in &offices {
        office.take("sign", &[("id", id)], &[]).await;
    }
    for server in &servers {
        server.take("pin", &[("id", id)], &[]).await;
    }
    let start = async |index: usize| servers[index].take("start", &[], &[]).await;
    tokio::join!(start(0), start(1), start(2), start(3));
    offices[0].take("submit", &[], &[]).await;

    assert!(!servers[0].wait_for("enrolment", "done").await.contains("without-registry"));
    invite_again(&servers[0], &offices[1], "office-university").await;

    let link = offices[0].wait_for("console", "done").await;
    let console = ImportPage(PageClient::open(find_value(&link, "href=\"").unwrap()).await);
    console.wait_for("Table of results").await;
    let review = console.review(EXPORT, ("complete", "on")).await;
    let fields = [("review", find_field(&review, "review").expect(&review)), ("passphrase", PASSPHRASE)];
    console.0.submit("/en/import/sign", &fields).await;
    console.wait_for("New: 2; corrected: 0; unchanged: 0; no figures yet: 0; not filed: 0. Published").await;
    let pin = format!("round-1-{}", &id.replace(' ', "")[..8]);
    let results = computer.run(0, &format!("results {pin}")).await;
    assert_eq!(results["certain"]["constituencies"][0]["elected"][0]["position"], 2, "{results}");
}
