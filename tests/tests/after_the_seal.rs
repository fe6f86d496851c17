//! Follows late couriers, transcriptions and court orders from the organisations' consoles to the public site.

mod one_status;

use ed25519_dalek::SigningKey;
use serde_json::{Value, json};
use tamga_author::author::{Grant, IdentificationFacts};
use tamga_author::counting::{AuditCode, CountsByConstituency, ShareRecipients};
use tamga_ledger::courier::{CourierContent, CourierFile};
use tamga_ledger::kinds::{Content, HolderClass, Protocol, RotationReason};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_platform::entropy::OsEntropy;
use tamga_simulations::definition::form;
use tamga_simulations::keys::AuthorKeys;
use tamga_test_support::pages::{PageClient, find_value};
use tamga_tests::program::{Process, Program, tamga};
use tamga_tests::station::ClosingRecords;
use tamga_tests::wait::until;
use tamga_tests::world::{POSITIONS, constituency_of, unit};
use tamga_tests::{Hours, Plan, Rehearsal, Voter, http};
use tamga_verify::source::HttpSource;
use tamga_verify::verify::{VerifiedSource, audit};

const CONSTITUENCY: &str = "/en/constituencies/1";
const STILL_IN_TOTAL: &str = "Ballots of annulled stations that are still in the total";
const CONSISTENT: &str = "(consistent with the ledger)";

/// An election whose closing time has passed. Each organisation has a console, and the commission's comes first.
struct ClosedElection {
    services: Vec<Process>,
    consoles: Vec<PageClient>,
    site: PageClient,
    rehearsal: Rehearsal,
}

impl ClosedElection {
    async fn start() -> Self {
        let rehearsal = Rehearsal::open(Plan { hours: Hours::Past, ..Plan::with_nodes(3) }).await;
        let site = PageClient::open(&format!("http://{}/en/", rehearsal.public(1))).await;
        let mut evening = Self { services: Vec::new(), consoles: Vec::new(), site, rehearsal };
        for number in 1..=3 {
            let line = format!("commission --folder console-{number} --key organisations/org-{number}/record.key");
            let console = evening.serve(&line).await;
            evening.consoles.push(console);
        }
        evening
    }

    fn url(&self) -> String {
        format!("http://{}", self.rehearsal.public(1))
    }

    fn build_command(&self, line: &str) -> Program {
        let ledger = format!("{} --genesis {} --lang en", self.url(), self.rehearsal.world.trust.election_id());
        Program::new(tamga()).at_home(self.rehearsal.folder()).line(line).line(&ledger)
    }

    async fn run(&self, line: &str) -> String {
        self.build_command(line).run().await.ended_with(0).out
    }

    async fn serve(&mut self, line: &str) -> PageClient {
        let service = self.build_command(&format!("--json {line} --no-browser")).serve().await;
        let pages = PageClient::open(service.announced("address")).await;
        self.services.push(service);
        pages
    }

    /// Has the first consoles sign the item that the commission has `drafted`. Returns what the last signer read.
    async fn sign(&self, drafted: &http::Answer, signers: usize) -> String {
        let item = find_item(drafted);
        let mut preview = String::new();
        for console in &self.consoles[..signers] {
            preview = console.wait_for_page(item, "name=\"passphrase0\"").await;
            console.submit(item, &[("signer", "passphrase0")]).await;
        }
        self.consoles[0].wait_for_page(item, "Recorded in the ledger").await;
        preview
    }

    /// Records a court's act through the consoles. Returns what the last signer read.
    async fn enact(&self, kind: &str, number: &str, fields: &[(&str, &str)], signers: usize) -> String {
        let act = [("number", number), ("date", "2025-12-05"), ("issuer", "5"), ("text", kind)];
        let cosigners = [("with", "org-2"), ("with", "org-3")];
        let fields = [&act, fields, &cosigners[..signers - 1]].concat();
        self.sign(&self.consoles[0].submit(&format!("/en/acts/new/{kind}"), &fields).await, signers).await
    }

    /// Admits these voters of station `home`, and closes the station. A voter's number determines their vote.
    async fn vote_and_close(&self, station: u32, home: u32, numbers: &[u32]) -> ClosingRecords {
        for &number in numbers {
            self.rehearsal.admit(station, Voter { home, number }).await;
        }
        let closing = self.rehearsal.world.close(station);
        self.rehearsal.accepted(&closing.batch).await;
        self.rehearsal.accepted(&closing.report).await;
        closing
    }

    async fn seal_voting(&self) -> String {
        const PATH: &str = "/en/next/seal/voting";
        self.consoles[0].wait_for_page(PATH, "id=\"review\"").await;
        let preview = self.sign(&self.consoles[0].submit(PATH, &[("passphrase", "")]).await, 1).await;
        self.consoles[0].wait_for_page(PATH, "Recorded in the ledger").await;
        preview
    }

    fn audit_code(&self, station: u32) -> AuditCode {
        let world = &self.rehearsal.world;
        AuditCode::new(&world.keys.unit_seed(station), world.trust.election_id(), unit(station))
    }

    /// Runs a station whose voters all belong to the first constituency, and files its protocol and proof.
    async fn vote_and_count(&self, station: u32, home: u32, numbers: &[u32]) {
        let closing = self.vote_and_close(station, home, numbers).await;
        let mut hidden = CountsByConstituency::new();
        for number in numbers.iter().filter(|_| home != station) {
            hidden.entry(1).or_insert_with(|| vec![0; POSITIONS])[*number as usize % POSITIONS] += 1;
        }
        self.file_protocol(station, &closing, &hidden, &self.rehearsal.world.keys.members(station)).await;
    }

    async fn file_protocol(
        &self,
        station: u32,
        closing: &ClosingRecords,
        hidden: &CountsByConstituency,
        members: &[SigningKey],
    ) {
        let counted = Content::decode_as::<Protocol>(&closing.hand.signed.parse().unwrap()).unwrap();
        self.file_counts(station, counted, hidden, members).await;
    }

    async fn file_counts(
        &self,
        station: u32,
        counted: Protocol,
        hidden: &CountsByConstituency,
        members: &[SigningKey],
    ) {
        let world = &self.rehearsal.world;
        let shown = (!counted.counts.is_empty()).then(|| constituency_of(station));
        let (cells, openings) = self.audit_code(station).hide_cells(&world.definition, hidden, shown).unwrap();
        let protocol = Protocol { cells, present: Vec::new(), ..counted };
        let members: Vec<_> = members.iter().collect();
        let builder = &world.record_builder;
        self.rehearsal.accepted(&builder.protocol(&members, unit(station), &form(), &protocol, None).unwrap()).await;
        if !openings.is_empty() {
            for proof in builder.cell_proofs(&members, unit(station), &self.read_holders().await, &openings).unwrap() {
                self.rehearsal.accepted(&proof).await;
            }
        }
    }

    async fn read_holders(&self) -> ShareRecipients {
        let url = self.url();
        let id = *self.rehearsal.world.trust.election_id();
        let read = move || {
            let source = HttpSource::new(&url).unwrap();
            ShareRecipients::from_state(&audit(&VerifiedSource::open(&source, &id).unwrap(), |_, _| ()).unwrap().state)
        };
        tokio::task::spawn_blocking(read).await.unwrap().unwrap()
    }

    /// Waits until the site has these counts and certain winners for the first constituency.
    async fn wait_for_result(&self, counts: [u64; POSITIONS], winners: &[u32]) {
        until("the result", async || {
            let result = self.site.get("/api/v1/constituencies/1").await.json()["certain"].take();
            let elected: Value =
                result["elected"].as_array().unwrap().iter().map(|one| one["position"].clone()).collect();
            if result["counts"] == json!(counts) && elected == json!(winners) {
                Ok(())
            } else {
                Err(result.to_string())
            }
        })
        .await;
    }
}

fn find_item(drafted: &http::Answer) -> &str {
    drafted.header("location").unwrap_or_else(|| panic!("{}", drafted.text()))
}

/// Returns the rest of the attribute that starts with `prefix`.
fn read_attribute<'a>(page: &'a str, prefix: &str) -> &'a str {
    find_value(page, prefix).unwrap_or_else(|| panic!("{prefix}: {page}"))
}

#[track_caller]
fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "{words}: {text}");
}

/// Has each holder open the totals once their page has this heading, and confirm what it then asks.
async fn open_totals(holders: &[PageClient], heading: &str) {
    for holder in holders {
        let page = holder.wait_for_page("/en", heading).await;
        assert!(!page.contains("Every total that can be opened is open"), "{page}");
    }
    let open = holders.iter().map(|holder| async move {
        holder.submit("/en", &[("order", "release")]).await;
        until("the totals", async || {
            let page = holder.get("/en").await.text().to_owned();
            if page.contains("data-stage=\"confirm\"") {
                let question = read_attribute(&page, "name=\"question\" value=\"");
                holder.submit("/en", &[("order", "confirm"), ("question", question)]).await;
            }
            if page.contains("data-stage=\"done\"") { Ok(()) } else { Err(page) }
        })
        .await;
    });
    futures::future::join_all(open).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/run: slow"]
async fn late_couriers_admissions_count_once_two_organisations_confirm_them() {
    let evening = ClosedElection::start().await;
    let world = &evening.rehearsal.world;
    let commission = &evening.consoles[0];
    // Station 1 admits four voters offline. One of them also votes at station 3, as does one of their neighbours.
    let mut content = CourierContent::default();
    for voter in world.voters_of(1).take(4) {
        let facts = IdentificationFacts { attestation: None, ..world.facts(1, voter) };
        let record = world.record_builder.identification(&world.keys.device(1), &facts).unwrap();
        content.submissions.push(record.to_bytes().into());
        world.desk(1).cast_for(1, POSITIONS, 0, true);
    }
    content.submissions.push(world.close(1).report.to_bytes().into());
    let nodes: Vec<_> = world.trust.registry().members().map(|(_, node)| node.keys.promise_key).collect();
    let file = CourierFile::encrypt(*world.trust.election_id(), unit(1), &content, &nodes, &OsEntropy).unwrap();
    evening.vote_and_close(3, 1, &[0, 7]).await;
    for station in [2, 4, 5] {
        evening.vote_and_close(station, 1, &[]).await;
    }
    commission.wait_for_page("/en/stations/1", "in place of the members").await;
    evening.sign(&commission.submit("/en/stations/1", &[("unit", "1"), ("closure", "1")]).await, 1).await;
    assert_says(&evening.seal_voting().await, "may have unsent records: 1/1.");

    for _delivery in 0..2 {
        let report = commission.upload("/en/station-file", &[], &[("file", &file[..])]).await;
        assert_says(report.text(), "Accepted: 5. Rejected: 0.");
    }
    let unconfirmed = "admissions: 4; possible double votes: 1";
    evening.site.wait_for_page("/en/stations/1", unconfirmed).await;
    let results = evening.run("results --verbose").await;
    assert!(results.contains(unconfirmed) && results.contains("while offline: 0."), "{results}");
    for console in &evening.consoles {
        console.wait_for_page("/en/stations/1", "/acts/new/confirm-admissions?place=1-1").await;
    }
    let alone = commission.submit("/en/acts/new/confirm-admissions", &[("place", "1-1")]).await;
    assert_says(alone.text(), "Choose another organisation");
    assert_says(&evening.enact("confirm-admissions", "1", &[("place", "1-1")], 2).await, "also admitted at: 3/1");
    evening.site.wait_for_page("/en/stations/1", "admissions: 4; double votes: 1").await;
    assert_eq!(evening.site.get("/api/v1/constituencies/1").await.json()["certain"]["turnout"]["voters"], 5);
    assert_says(&evening.run("results --verbose").await, "while offline: 1.");
    evening.run("audit").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn second_organisation_decrypts_the_scan_and_types_the_hidden_votes() {
    let evening = ClosedElection::start().await;
    let commission = &evening.consoles[0];
    let second = &evening.consoles[1];
    evening.vote_and_close(5, 1, &[0, 2, 7]).await;
    for console in [commission, second] {
        console.wait_for_page("/en/paper?place=5-1", "name=\"votes-1-0\"").await;
    }
    let code = evening.audit_code(5).to_text();
    let hidden = [("votes-1-0", "1"), ("votes-1-2", "2"), ("code", code.as_str())];
    let lines = (0..).zip(["0", "0", "3", "0", "3", "0", "0", "3", "0", "0"]);
    let lines: Vec<_> = lines.map(|(place, value)| (format!("line-{place}"), value)).collect();
    let mut fields = vec![("place", "5-1"), ("with", "org-2"), hidden[0], hidden[1], hidden[2]];
    fields.extend(lines.iter().map(|(name, value)| (name.as_str(), *value)));
    let first_typing = commission.submit("/en/paper", &fields).await;
    let carried = first_typing.text().split("<input type=\"hidden\"").skip(1);
    fields.extend(carried.map(|input| (read_attribute(input, "name=\""), read_attribute(input, "value=\""))));
    fields.push(("agreed", "yes"));
    let scan = tamga_pictures::samples::pdf("the signed protocol");
    let drafted = commission.upload("/en/paper", &fields, &[("document", scan.as_bytes())]).await;
    let item = find_item(&drafted);
    commission.submit(item, &[("signer", "passphrase0")]).await;
    // The nodes never relay a protocol, and this election has no enrolment service.
    let packet = commission.get(&format!("{item}/packet")).await.body;
    second.upload("/en/queue", &[], &[("file", &packet[..])]).await;

    let preview = second.wait_for_page(item, "Decrypt the document").await;
    let document = format!("/en/documents/{}", read_attribute(&preview, "/en/documents/"));
    let first_page = format!("{document}/0");
    assert_eq!(second.get(&first_page).await.status, 404);
    let form = second.get(&document).await;
    let reader = read_attribute(form.text(), "name=\"reader\" value=\"");
    assert_says(second.submit(&document, &[("reader", reader)]).await.text(), &first_page);
    assert!(second.get(&first_page).await.body.starts_with(b"%PDF"));

    let mistyped = second.submit(item, &[("signer", "passphrase0"), ("votes-1-0", "3"), hidden[2]]).await;
    assert_says(mistyped.text(), "The draft has other votes");
    second.submit(item, &[("signer", "passphrase0"), hidden[0], hidden[1], hidden[2]]).await;
    commission.wait_for_page(item, "Recorded in the ledger").await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn court_gets_a_further_sum_or_declares_the_winners_below_the_minimum() {
    let mut evening = ClosedElection::start().await;
    // Candidate 2 has the woman's seat. Candidate 3 beats candidate 1 by 7 to 4, with four votes from station 5.
    evening.vote_and_count(1, 1, &[0, 5, 2, 1, 6, 11, 16, 21]).await;
    evening.vote_and_count(2, 2, &[1, 6, 11]).await;
    evening.vote_and_count(3, 2, &[0, 2, 16]).await;
    evening.vote_and_count(4, 2, &[5, 7]).await;
    evening.vote_and_count(5, 2, &[12, 17, 22, 27]).await;
    let complaint = [("place", "5"), ("category", "1"), ("text", "Annul this station.")];
    evening.seal_voting().await;
    evening.sign(&evening.consoles[0].submit("/en/cases/new", &complaint).await, 1).await;
    let holders = [
        evening.serve("holders serve --folder holder-2").await,
        evening.serve("holders serve --folder holder-3").await,
    ];
    let commission = &evening.consoles[0];
    open_totals(&holders, "Wait for complaints").await;
    evening.wait_for_result([4, 9, 7, 0, 0], &[2, 3]).await;

    commission.wait_for_page("/en/result", ">7<").await;
    let four_remain = format!("{STILL_IN_TOTAL}: 4");
    assert_says(&evening.enact("annul", "1", &[("place", "5")], 1).await, &four_remain);
    evening.wait_for_result([4, 9, 7, 0, 0], &[2]).await;
    evening.site.wait_for_page(CONSTITUENCY, &four_remain).await;
    assert_says(&evening.run("results").await, "hidden ballots are still in the opened totals");
    assert_says(&commission.wait_for_page("/en/result", "/acts/new/open-sum?place=c1").await, &four_remain);
    evening.enact("open-sum", "2", &[("place", "c1")], 3).await;
    open_totals(&holders, "Open the further sum").await;
    evening.wait_for_result([4, 9, 3, 0, 0], &[2, 1]).await;
    assert_says(&evening.run("results").await, "Annulled units, excluded from all totals");

    // Station 4's two ballots could decide the seat, but are too few for a sum.
    evening.enact("annul", "3", &[("place", "4")], 1).await;
    for console in &evening.consoles {
        let result = console.wait_for_page("/en/result", &format!("{STILL_IN_TOTAL}: 2")).await;
        assert!(!result.contains("open-sum"), "{result}");
    }
    assert_says(&evening.enact("elect", "4", &[("candidate0", "1-1"), ("candidate1", "1-2")], 3).await, CONSISTENT);
    commission.wait_for_page("/en/result", CONSISTENT).await;
    evening.site.wait_for_page(CONSTITUENCY, CONSISTENT).await;
    assert_says(&evening.run("results").await, CONSISTENT);
    assert_says(&evening.run("audit").await, "is consistent with the ledger");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn station_page_explains_a_blocked_protocol_and_its_button_unblocks_it() {
    let evening = ClosedElection::start().await;
    let world = &evening.rehearsal.world;
    let closing = evening.vote_and_close(1, 1, &[0, 1, 5]).await;
    // The station's computer is lost, so two organisations give its members new keys.
    let scope = Scope::Station(1);
    let new_keys = AuthorKeys::new(&OsEntropy).members(1);
    let grants =
        new_keys.iter().map(|key| Grant::new(HolderClass::Member, scope).possess(world.trust.election_id(), key));
    let replaced: Vec<_> = world.keys.members(1).iter().map(|old| public_key(old).id()).zip(grants).collect();
    let signers = [0, 1].map(|index| &evening.rehearsal.founded.organisations[index].record);
    let draft = world.record_builder.replace_keys(&signers.map(public_key), scope, &replaced, RotationReason::Lost);
    evening.rehearsal.accepted(&draft.unwrap().sign(&signers).unwrap()).await;
    evening.file_protocol(1, &closing, &CountsByConstituency::new(), &new_keys).await;
    for console in &evening.consoles {
        let page = console.wait_for_page("/en/stations/1", "is not counted: its majority depends on keys").await;
        assert_says(&page, "/acts/new/confirm?place=1-1");
    }
    evening.enact("confirm", "1", &[("place", "1-1")], 2).await;
    assert!(!evening.consoles[0].get("/en/stations/1").await.text().contains("is not counted"));
    evening.wait_for_result([2, 1, 0, 0, 0], &[]).await;
}
