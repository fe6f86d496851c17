//! Compares every output's status with the paper ballots, from the count to the archive.

use super::{ClosedElection, open_totals, read_attribute};
use serde_json::Value;
use tamga_author::counting::CountsByConstituency;
use tamga_ledger::kinds::{Basis, Content, Protocol, ProtocolBasis};
use tamga_ledger::record::Scope;
use tamga_ledger::sign::public_key;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_simulations::random::Randomness;
use tamga_test_support::pages::find_value;
use tamga_tests::Voter;
use tamga_tests::wait::until;
use tamga_tests::world::{POSITIONS, unit};
use tamga_verify::source::HttpSource;
use tamga_verify::verify::{VerifiedSource, audit};

/// The only woman's ballot position. She has one of the two seats, and the men at positions 1 and 3 contest the other.
const WOMAN: u32 = 2;
const SEEDS: [u64; 3] = [1, 3, 4];

/// A contest's stage, standing and winners, as an output states them.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Status {
    stage: String,
    standing: String,
    winners: Vec<u32>,
}

impl Status {
    fn new(stage: &str, standing: &str, mut winners: Vec<u32>) -> Self {
        winners.sort_unstable();
        Self { stage: stage.to_owned(), standing: standing.to_owned(), winners }
    }

    fn from_json(status: &Value) -> Self {
        let text = |name: &str| status[name].as_str().unwrap_or_else(|| panic!("{name}: {status}"));
        Self::new(text("stage"), text("standing"), serde_json::from_value(status["winners"].clone()).unwrap())
    }
}

/// The paper ballots of the first constituency: for each station, the position that each ballot marks.
struct Paper([Vec<u32>; 5]);

impl Paper {
    /// Draws an election in which `favourite` wins, but only with the remote ballots of station 5.
    fn draw(seed: u64) -> (Self, [u32; 2]) {
        let mut draws = Randomness::new(seed).stream("one status");
        let mut men = [1, 3];
        draws.shuffle(&mut men);
        let [favourite, rival] = men;
        let remote = 4 + draws.below(2) as usize;
        let own = 3 + draws.below(2) as usize;
        let deficit = 1 + draws.below(remote as u64 - 1) as usize;
        let first = [vec![favourite; own], vec![rival; own + deficit], vec![WOMAN; 9]].concat();
        (Self([first, vec![WOMAN; 3], vec![1, WOMAN, 3], vec![1, 3], vec![favourite; remote]]), men)
    }

    /// Counts the ballots of `stations`, and gives one seat to the woman and one to the man with more votes.
    fn elect(&self, stations: std::ops::RangeInclusive<usize>) -> Vec<u32> {
        let marks = stations.flat_map(|station| &self.0[station - 1]);
        let lead: i32 = marks.map(|mark| i32::from(*mark == 1) - i32::from(*mark == 3)).sum();
        assert_ne!(lead, 0);
        vec![WOMAN, if lead > 0 { 1 } else { 3 }]
    }
}

/// Returns voters who mark these positions. `used` counts each position's voters on their home station's roll.
fn find_voters(marks: &[u32], used: &mut [u32; POSITIONS]) -> Vec<u32> {
    let find = |mark: &u32| {
        used[*mark as usize - 1] += 1;
        (used[*mark as usize - 1] - 1) * POSITIONS as u32 + mark - 1
    };
    marks.iter().map(find).collect()
}

/// Returns the numbers that follow each `prefix` in a page.
fn list_numbers(page: &str, prefix: &str) -> Vec<u32> {
    let numbers = page.split(prefix).skip(1).filter_map(|rest| rest.split(|one: char| !one.is_ascii_digit()).next());
    numbers.map(|number| number.parse().unwrap()).collect()
}

impl ClosedElection {
    async fn seal(&self, stage: &str) -> String {
        let path = format!("/en/next/seal/{stage}");
        self.consoles[0].wait_for_page(&path, "id=\"review\"").await;
        self.sign(&self.consoles[0].submit(&path, &[("with", "org-2")]).await, 2).await
    }

    /// Has the members of station 1 file `protocol` as the recount that is ordered.
    async fn file_recount(&self, protocol: Protocol) {
        let world = &self.rehearsal.world;
        let url = self.url();
        let id = *world.trust.election_id();
        self.rehearsal.published(1, self.rehearsal.applied(1).await).await;
        let read = move || audit(&VerifiedSource::open(&HttpSource::new(&url).unwrap(), &id).unwrap(), |_, _| ());
        let state = tokio::task::spawn_blocking(move || read().unwrap().state).await.unwrap();
        let members = world.keys.members(1);
        let signers: Vec<_> = members.iter().map(public_key).collect();
        let earlier = state.unit(unit(1)).unwrap().protocol(Basis::Hand).unwrap().id;
        let (cells, _) =
            self.audit_code(1).hide_cells(&world.definition, &CountsByConstituency::new(), Some(1)).unwrap();
        let basis = ProtocolBasis::Recount.code();
        let recount = Protocol { basis, cells, explanation: 3, present: Vec::new(), ..protocol };
        let draft = world.record_builder.draft(Scope::Unit(unit(1)), &signers, &recount).unwrap();
        let draft = draft.with_recount_order(state.election().unwrap(), state.acts(), SystemClock.now_ms()).unwrap();
        let signed = draft.superseding(earlier).unwrap().sign(&members.iter().collect::<Vec<_>>()).unwrap();
        self.rehearsal.accepted(&signed).await;
    }

    /// Asserts that every output gives each constituency its expected status.
    async fn assert_statuses(&self, step: &str, expected: [Status; 2]) {
        // The pages lag behind the ledger, so each gets time to catch up. The commands read the site's checkpoint.
        for (number, expected) in (1..).zip(&expected) {
            until(step, async || {
                let found = self.read_pages(number).await;
                let differing: Vec<_> = found.iter().filter(|(_, status)| status != expected).collect();
                if differing.is_empty() { Ok(()) } else { Err(format!("{expected:?}, but {differing:?}")) }
            })
            .await;
        }
        for command in ["results", "audit"] {
            let output: Value = serde_json::from_str(&self.run(&format!("--json {command}")).await).unwrap();
            assert_eq!(
                [0, 1].map(|index| Status::from_json(&output["statuses"][index])),
                expected,
                "{step}: {command}"
            );
        }
        self.run("export --out tables").await;
        let read = |file: &str| std::fs::read_to_string(self.rehearsal.folder().join("tables").join(file)).unwrap();
        let [first, _] = expected;
        // Every act after the seal is open to appeal, so only the Archive seal certifies the result again.
        let is_certified = first.stage == "sealed" || first.stage == "archived";
        assert_eq!(read("nist-sp-1500-100.json").contains("\"certified\""), is_certified, "{step}: the NIST file");
        let is_marked = read("units.csv").lines().next().unwrap().ends_with(",needs_attention");
        assert_eq!(is_marked, first.standing == "disputed", "{step}: units.csv");
        let bundle = format!("{}.tamga", step.replace(' ', "-"));
        self.run(&format!("bundle --station 1 --out {bundle}")).await;
        let verified = self.run(&format!("--json verify {bundle} --html {bundle}.html --ledger")).await;
        let verified: Value = serde_json::from_str(&verified).unwrap();
        assert_eq!(Status::from_json(&verified["statuses"][0]), first, "{step}: verify");
        let report = std::fs::read_to_string(self.rehearsal.folder().join(format!("{bundle}.html"))).unwrap();
        assert_eq!(read_attribute(&report, "data-stage=\""), first.stage, "{step}: the court's report");
    }

    /// Reads a constituency's status from the console and the site.
    async fn read_pages(&self, number: u32) -> Vec<(&'static str, Status)> {
        let mut found = Vec::new();
        for path in ["/en/result", "/en/next"] {
            let page = self.consoles[0].get(path).await;
            let own = page.text().split(&format!("data-constituency=\"{number}\"")).nth(1).unwrap_or_default();
            let own = own.split("</section>").next().unwrap();
            let [stage, standing] =
                ["data-stage=\"", "data-standing=\""].map(|name| find_value(own, name).unwrap_or_default());
            found.push((path, Status::new(stage, standing, list_numbers(own, "data-winner=\""))));
        }
        let answer = self.site.get(&format!("/api/v1/constituencies/{number}")).await.json();
        found.push(("the site's API", Status::from_json(&answer["status"])));
        let page = self.site.get(&format!("/en/constituencies/{number}")).await;
        let status = page.text().split("id=\"status\"").nth(1).unwrap();
        let sentence = status.split("</strong>").next().unwrap();
        let standings = [
            ("Not contradicted", "settled"),
            ("Confirmed", "settled"),
            ("Not complete", "incomplete"),
            ("doubtful", "disputed"),
        ];
        let standing = standings.into_iter().find(|(words, _)| sentence.contains(words)).map_or(sentence, |one| one.1);
        let rows = page.text().split("<tr class=\"elected\"").skip(1).filter_map(|row| row.split("</th>").next());
        let winners = rows.flat_map(|heading| list_numbers(heading, "<th scope=\"row\">")).collect();
        found.push(("the site's page", Status::new(read_attribute(status, "data-stage=\""), standing, winners)));
        found
    }

    async fn assert_due(&self, step: &str) {
        let page = self.consoles[0].wait_for_page("/en/next", &format!("id=\"step-{step}\" aria-current")).await;
        assert_eq!(page.matches("aria-current=\"step\"").count(), 1);
    }
}

/// The election is a parliament of two constituencies with a gender quota. `TAMGA_STATUS_SEED` chooses another seed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = ".ci/release stories: slow"]
async fn all_outputs_agree_on_stage_standing_and_winners_from_the_count_to_the_archive() {
    let seeds = std::env::var("TAMGA_STATUS_SEED").map_or(SEEDS.to_vec(), |seed| vec![seed.parse().unwrap()]);
    let favourites = SEEDS.map(|seed| Paper::draw(seed).1[0]);
    assert!(favourites.contains(&1) && favourites.contains(&3), "each man must win once: {favourites:?}");
    for seed in seeds {
        println!("seed {seed}");
        follow_election(seed).await;
    }
}

async fn follow_election(seed: u64) {
    let (paper, [favourite, rival]) = Paper::draw(seed);
    let mut evening = ClosedElection::start().await;
    // Nothing happens to the second constituency, so its status must not follow the first one's.
    for number in [0, 5, 1, 6] {
        evening.rehearsal.admit(3, Voter { home: 3, number }).await;
    }
    let other = |stage| Status::new(stage, "settled", vec![1, WOMAN]);
    let closing = evening.vote_and_close(1, 1, &find_voters(&paper.0[0], &mut [0; POSITIONS])).await;
    let mut used = [0; POSITIONS];
    for (station, marks) in (1..).zip(&paper.0).skip(1) {
        evening.vote_and_count(station, 2, &find_voters(marks, &mut used)).await;
    }
    // Station 1's protocol moves three votes to the rival, which its scanner contradicts.
    let honest = Content::decode_as::<Protocol>(&closing.hand.signed.parse().unwrap()).unwrap();
    let mut falsified = honest.clone();
    falsified.counts[favourite as usize - 1] -= 3;
    falsified.counts[rival as usize - 1] += 3;
    let members = evening.rehearsal.world.keys.members(1);
    evening.file_counts(1, falsified, &CountsByConstituency::new(), &members).await;
    evening.seal_voting().await;
    evening.rehearsal.accepted(closing.opening.as_ref().unwrap()).await;
    let holders = [
        evening.serve("holders serve --folder holder-2").await,
        evening.serve("holders serve --folder holder-3").await,
    ];
    open_totals(&holders, "Open the totals now").await;
    let false_winners = vec![WOMAN, rival];
    assert_ne!(false_winners, paper.elect(1..=5));
    evening
        .assert_statuses("count", [Status::new("counting", "disputed", false_winners.clone()), other("counting")])
        .await;

    evening.seal("results").await;
    evening.assert_statuses("seal", [Status::new("sealed", "disputed", false_winners), other("sealed")]).await;

    let changed = |standing, winners| [Status::new("changed-since-seal", standing, winners), other("sealed")];
    evening.enact("recount", "1", &[("place", "1")], 1).await;
    evening.assert_due("protocols").await;
    evening.file_recount(honest).await;
    // The earlier protocol contradicts the recount until two organisations confirm it.
    evening.assert_statuses("recount", changed("disputed", paper.elect(1..=5))).await;
    evening.enact("confirm", "2", &[("place", "1-1")], 2).await;
    evening.assert_statuses("confirmation", changed("settled", paper.elect(1..=5))).await;

    evening.enact("annul", "3", &[("place", "5")], 1).await;
    evening.assert_statuses("annulment", changed("incomplete", Vec::new())).await;
    evening.assert_due("further-sum").await;
    let warning = "Constituency 1. Undecided seats: 1 of 2.";
    evening.consoles[0].wait_for_page("/en/next/seal/archive", warning).await;
    let draft = evening.build_command("record draft seal archive --by org-1 --by org-2 --yes --out archive.cbor");
    super::assert_says(&draft.run().await.ended_with(2).err, warning);

    evening.enact("open-sum", "4", &[("place", "c1")], 3).await;
    evening.assert_due("totals").await;
    open_totals(&holders, "Open the further sum").await;
    let winners = paper.elect(1..=4);
    // The commission alone has changed the outcome, so nobody wins until a second organisation accepts that. Here, it
    // does so by signing the Archive seal.
    evening.assert_statuses("further sum", changed("incomplete", Vec::new())).await;
    evening.assert_due("endorse").await;

    let [woman, man] = [0, 1].map(|index| format!("1-{}", winners[index]));
    let preview = evening.enact("elect", "5", &[("candidate0", &woman), ("candidate1", &man)], 3).await;
    assert_eq!(read_attribute(&preview, "After the act</dt><dd data-stage=\""), "declared");
    evening.assert_statuses("declaration", [Status::new("declared", "incomplete", Vec::new()), other("sealed")]).await;

    let warnings = evening.seal("archive").await;
    assert!(warnings.contains("If they stand") && !warnings.contains("Undecided seats"), "{warnings}");
    evening.assert_statuses("archive", [Status::new("archived", "settled", winners), other("archived")]).await;
}
