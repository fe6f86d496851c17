//! Reads a ledger of protocols, and each counting rule, through commands, exports, mirrors and court reports.

use crate::prelude::*;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::{CountingRule, LinkedLedger};
use tamga_ledger::kinds::{ActEffect, Issuer, Sex};
use tamga_test_election::World;
use tamga_test_election::planned::legal_act;
use tamga_test_election::protocols::ProtocolsPlan;

const NOTICE: &str = "never silently changed";
const SURPLUS: &str = "More ballots than voters who took part";
/// Words about things that this election does not have.
const ABSENT: [&str; 13] = [
    "the roll",
    "voter roll",
    "holders",
    "dentified",
    "admitted",
    "not opened",
    "Unresolved",
    "gainst all",
    "Bishkek",
    "UTC+6",
    "mobile box",
    "members",
    "idden ballots",
];

/// Saves six stations: a correction, a surplus, a shortfall, a withheld one, a scanner's count alone, and nothing.
fn save_evening() -> SavedLedger {
    let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 1_000), (1, 100), (1, 100), (1, 100), (1, 100), (1, 100)]);
    plan.settings().remote_ballots_max = vec![50];
    plan.untidy.withdrawn = Some((1, 2));
    let link = LinkedLedger::new(plan.election().title, "https://referendum.example".to_owned());
    plan.extra.presentation.as_mut().unwrap().links.push(link);
    let mut world = plan.found();
    assert!(world.publish(1, &[30, 70, 500, 0, 0]).is_accepted());
    let corrected = world.published_protocol(1, Basis::Hand, 600, &[70, 30, 500, 0, 0]);
    assert!(world.publish_protocol(1, &Protocol { explanation: 2, ..corrected }).is_accepted());
    for (station, basis, voters) in [(2, Basis::Hand, 57), (3, Basis::Hand, 62), (5, Basis::Machine, 60)] {
        let body = world.published_protocol(station, basis, voters, &[10, 20, 29, 0, 1]);
        assert!(world.publish_protocol(station, &body).is_accepted());
    }
    assert!(world.publish(4, &[1, 0, 0, 0, 0]).is_accepted());
    assert!(world.publish_remote_total(1, Basis::Hand, &[10, 10, 10, 0, 0]).is_accepted());
    SavedLedger::new(&plan.election(), &world)
}

/// Returns the text of every English page of the results in a mirror.
fn read_pages(folder: &Path) -> Vec<String> {
    let mut pages = Vec::new();
    for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
        // These two describe every kind of ledger.
        if path.is_dir() && !path.ends_with("api") && !path.ends_with("verify") {
            pages.extend(read_pages(&path));
        } else if path.ends_with("index.html") {
            pages.push(std::fs::read_to_string(path).unwrap());
        }
    }
    pages
}

#[test]
fn commands_and_exports_use_codes_ballot_numbers_and_the_turnout_of_the_protocols() {
    let ledger = save_evening();
    let result = [NOTICE, "Elected: Kim (№ 7)", "revision 2", "is unproven", SURPLUS, "North/4 (+3)", "South/2 (−2)"];
    let results = ledger.output("results copy");
    assert_says(&results, &result, &ABSENT);
    assert_says(&results, &["(750 of 1500)", "*   7  Kim", "East-1/2, East-1/3"], &["5/1"]);
    assert_says(&ledger.output("audit copy"), &result, &["5/1"]);
    assert_says(&ledger.output("anomalies copy"), &[NOTICE, "station North/4  surplus-ballots", "is normal"], &ABSENT);
    let correction = ["Station North/2", "a figure on the wrong line", "Asanov: 30 → 70"];
    assert_says(&ledger.output("unit copy --station North/2"), &correction, &ABSENT);
    assert_says(&ledger.run("unit copy --station 2").err, &["North/2, South/2, East-1/2"], &[]);
    assert_says(&ledger.run("unit copy --station 6").err, &["no station has"], &[]);

    ledger.output("export copy --out tables");
    assert_says(&ledger.file("tables/units.csv"), &[",North/2,1,1,,,3,,500,"], &[",North/2,1,1,,,4,"]);
    assert_says(&ledger.file("tables/balances.csv"), &[",North/4,surplus,60,57", ",South/2,shortfall,60,62"], &[]);
    assert_says(&ledger.file("tables/nist-sp-1500-100.json"), &["\"South/1\"", "\"SequenceOrder\": 7"], &ABSENT);

    ledger.output("bundle copy --station North/2 --out bundle");
    ledger.output("verify bundle --ledger copy --html court.html");
    let report = [NOTICE, "Court bundle: station North/2", "UTC+4", "a figure on the wrong line", "revision 2"];
    assert_says(&ledger.file("court.html"), &report, &[&ABSENT[..], &["nit 1/1"]].concat());
}

#[test]
fn every_page_says_what_the_ledger_proves_and_mentions_nothing_that_it_lacks() {
    let ledger = save_evening();
    ledger.output("mirror copy mirror");
    let pages = read_pages(&ledger.desk.path("mirror/en"));
    assert!(pages.len() > 20);
    for page in pages {
        assert_says(&page, &[NOTICE, "UTC+4", "https://referendum.example", "revision 2"], &ABSENT);
    }
    for (page, parts) in [
        ("", &["Kim (№ 7) wins", "50.00", "Remote votes (unproven)", SURPLUS][..]),
        ("irregularities/", &["North/4</a>\u{a0}(+3)", "South/2</a>\u{a0}(−2)", "is normal"]),
        ("stations/1/", &["station North/2", "Reason: a figure on the wrong line", "7. Kim", "60.00"]),
        ("stations/2/", &[SURPLUS, "stay in the totals"]),
        ("stations/4/", &["could reveal their votes"]),
        ("stations/5/", &["by machine (preliminary)"]),
        ("stations/6/", &["not counted yet"]),
    ] {
        assert_says(&ledger.file(&format!("mirror/en/{page}index.html")), parts, &[]);
    }
}

/// A counting rule, and what it makes of 160, 100 and 20 votes from an electorate of 400. Candidate 3 is a woman.
struct RuleCase {
    name: &'static str,
    parameters: &'static [(&'static str, &'static str)],
    seats: u32,
    words: &'static str,
    nist_class: &'static str,
}

const RULES: [RuleCase; 5] = [
    RuleCase {
        name: "reserved-seats",
        parameters: &[("women", "1")],
        seats: 2,
        words: "Candidate 1, Candidate 3",
        nist_class: "CandidateContest",
    },
    RuleCase {
        name: "referendum",
        parameters: &[("proposal", "1"), ("majority-base", "electorate")],
        seats: 1,
        words: "leads, but has too few votes",
        nist_class: "BallotMeasureContest",
    },
    RuleCase {
        name: "closed-lists",
        parameters: &[("method", "dhondt"), ("threshold", "10%")],
        seats: 13,
        words: "8 of 13",
        nist_class: "PartyContest",
    },
    RuleCase {
        name: "totals-only",
        parameters: &[],
        seats: 1,
        words: "Totals only",
        nist_class: "BallotMeasureContest",
    },
    RuleCase { name: "borda", parameters: &[], seats: 1, words: "counting rule", nist_class: "BallotMeasureContest" },
];

impl RuleCase {
    /// Saves the ledger and exports it. Also returns its NIST report.
    fn export(&self) -> (SavedLedger, Value) {
        self.export_after(|_| ())
    }

    /// Like [`export`](Self::export), and calls `finish` once the counts are published.
    fn export_after(&self, finish: impl Fn(&mut World)) -> (SavedLedger, Value) {
        let mut plan = ProtocolsPlan::with_stations(&[3], &[(1, 200); 2]);
        let parameters = self.parameters.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        plan.extra.counting_rules = vec![CountingRule::new(0, self.name.to_owned(), parameters.collect())];
        plan.extra.presentation.as_mut().unwrap().has_sex = true;
        plan.constituencies[0].seats = self.seats;
        plan.constituencies[0].candidates[2].sex = Sex::Female.code();
        let mut world = plan.found();
        assert!(world.publish(1, &[60, 70, 10, 0, 0]).is_accepted());
        assert!(world.publish(2, &[100, 30, 10, 0, 0]).is_accepted());
        finish(&mut world);
        let ledger = SavedLedger::new(&plan.election(), &world);
        ledger.output("export copy --out tables");
        let nist = serde_json::from_str(&ledger.file("tables/nist-sp-1500-100.json")).unwrap();
        (ledger, nist)
    }
}

#[test]
fn no_output_words_a_counting_rule_as_a_plurality_win() {
    for rule in RULES {
        let (ledger, nist) = rule.export();
        assert_eq!(nist["Election"][0]["Contest"][0]["@type"], json!(format!("ElectionResults.{}", rule.nist_class)));
        let wrong: &[&str] = match rule.name {
            "reserved-seats" => &["Candidate 1, Candidate 2", "✓ Candidate 2", "\"plurality\"", "Lead over"],
            _ => &[
                "wins the election",
                "Elected",
                " elected",
                "Winner",
                "\"winner\"",
                "Leading",
                "\"plurality\"",
                "Remote",
            ],
        };
        ledger.output("mirror copy mirror");
        ledger.output("bundle copy --station North/4 --out bundle");
        let court = ledger.output("verify bundle --ledger copy");
        let site = read_pages(&ledger.desk.path("mirror/en"));
        // The site lists elected people one by one.
        let words =
            if rule.name == "reserved-seats" { "Candidate 3</a> <small>in a seat reserved" } else { rule.words };
        assert!(site.iter().any(|page| page.contains(words)), "{}", rule.name);
        site.iter().for_each(|page| assert_says(page, &[], wrong));
        for text in [&ledger.output("results copy"), &ledger.output("audit copy"), &nist.to_string(), &court] {
            assert_says(text, &[rule.words], wrong);
        }
        if rule.name == "closed-lists" {
            // Without this station the same lists have seats, but not as many each.
            assert_says(&court, &["Yes. The outcome depends", "How the outcome is calculated"], &[]);
            assert_says(&ledger.file("tables/candidates.csv"), &[",,,,2,8,,132,", ",,,,7,0,,-8,"], &[]);
        }
    }
}

#[test]
fn every_output_gives_both_outcomes_after_a_quorum_has_declared_another() {
    let plurality = RuleCase { name: "plurality", parameters: &[], seats: 1, words: "", nist_class: "" };
    for rule in RULES.iter().take(3).chain([&plurality]) {
        let (ledger, nist) = rule.export_after(|world| {
            let act = legal_act("1", Issuer::Central, ActEffect::Elect { positions: vec![2] });
            assert!(world.by_organisations(&[1, 2, 3], Scope::Constituency(1), &act).is_accepted());
        });
        let both = ["A quorum has declared another outcome", "Declared in entry", "Calculated from the protocols"];
        let settled = ["wins the election", "wins a seat", "Winner", "\"winner\"", "Not contradicted", "\"certified\""];
        ledger.output("mirror copy mirror");
        ledger.output("bundle copy --station North/4 --out bundle");
        let court = ledger.output("verify bundle --ledger copy");
        let home = ledger.file("mirror/en/index.html");
        for text in [&ledger.output("results copy"), &ledger.output("audit copy"), &nist.to_string(), &court, &home] {
            assert_says(text, &both, &settled);
        }
        for page in read_pages(&ledger.desk.path("mirror/en")) {
            assert_says(&page, if page.contains("id=\"status\"") { &both } else { &[] }, &settled);
        }
        assert_says(&ledger.file("tables/outcomes.csv"), &[",declared"], &[]);
    }
}

#[test]
#[ignore = ".ci/run: needs outside data"]
fn nist_report_of_each_counting_rule_fits_the_schema() {
    for rule in RULES {
        crate::nist::assert_valid(&rule.export().1);
    }
}

#[test]
fn times_are_shown_and_completed_in_a_zone_behind_utc() {
    let zone = Zone { offset_minutes: -210 };
    // 2027-01-01T00:00Z.
    let new_year_ms = 1_798_761_600_000;
    assert_eq!(zone.format_time(new_year_ms), "2026-12-31 20:30 (UTC−3:30)");
    assert_eq!(zone.complete_time("21:00", new_year_ms), "2026-12-31 21:00-03:30");
    assert_eq!(zone.complete_time("2027-01-02T10:00Z", new_year_ms), "2027-01-02T10:00Z");
}
