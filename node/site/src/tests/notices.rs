//! Crawls the whole site after each kind of act, and finds the figures that appear without their notice.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use http::StatusCode;
use tamga_ledger::definition::{Base, Territory};
use tamga_ledger::kinds::{ActEffect, Basis, Issuer, Protocol, ProtocolBasis};
use tamga_ledger::record::Scope;
use tamga_test_election::planned::legal_act;
use tamga_test_election::protocols::ProtocolsPlan;
use tamga_test_election::{World, title, unit};

use super::outcomes::{Election, presidential_plan};
use super::{ask, build_site};
use crate::files;
use crate::view::Views;

/// The first candidate's votes at station 1, which is alone in its region. No other figure on the site equals them.
const STATION_VOTES: &str = "617";
/// The same votes after a recount, and that candidate's total.
const RECOUNTED_VOTES: &str = "593";
const TOTAL_VOTES: &str = "971";

struct Published {
    plan: ProtocolsPlan,
    world: World,
}

impl Published {
    fn new() -> Self {
        let mut plan = ProtocolsPlan::with_stations(&[2], &[(1, 900); 3]);
        plan.extra.territories =
            vec![Territory::new(1, 0, title("North"), vec![1]), Territory::new(2, 0, title("South"), vec![2, 3])];
        let mut world = plan.found();
        for (station, counts) in (1..).zip([[617, 110, 0, 5], [174, 140, 0, 5], [180, 150, 0, 5]]) {
            assert!(world.publish(station, &counts).is_accepted());
        }
        Self { plan, world }
    }

    fn enact(&mut self, scope: Scope, effect: ActEffect) {
        let act = legal_act(&self.world.leaves.len().to_string(), Issuer::Supreme, effect);
        let verdict = self.world.by_organisations(&[1, 2, 3], scope, &act);
        assert!(verdict.is_accepted(), "{verdict}");
    }

    fn cancel_last_act(&mut self) {
        let act = self.world.state.acts().last().unwrap().id;
        self.enact(Scope::Election, ActEffect::Cancel { act });
    }

    /// Follows every English link from the home page, and returns the visible text of each page and chart. Each row of
    /// a downloaded table is a text of its own, because readers sort and filter them.
    fn crawl(&self) -> BTreeMap<String, String> {
        let (site, latest) = build_site(&self.plan.election(), &self.world, &Views::default());
        let mut queue = vec![String::new()];
        let mut known: BTreeSet<String> = queue.iter().cloned().collect();
        let mut texts = BTreeMap::new();
        while let Some(address) = queue.pop() {
            if address.ends_with(".xlsx") || files::resolve(&format!("/en/{address}"), "").is_none() {
                continue;
            }
            let answer = ask(&site, Arc::clone(&latest), &address);
            assert_eq!(answer.status(), StatusCode::OK, "{address}");
            let body = String::from_utf8(answer.into_body()).unwrap();
            for link in body.split("href=\"/en/").skip(1) {
                let link = link.split(['"', '#']).next().unwrap().replace("&amp;", "&");
                queue.extend(known.insert(link.clone()).then_some(link));
            }
            if address.ends_with(".csv") {
                texts.extend((1..).zip(body.lines()).map(|(line, row)| (format!("{address}:{line}"), row.to_owned())));
            } else {
                texts.insert(address, read_visible_text(&body));
            }
        }
        texts
    }

    /// Returns the addresses that show `figure`: those that have one of the `words`, and those that have none.
    fn find(&self, figure: &str, words: &[&str]) -> (Vec<String>, Vec<String>) {
        let mut texts = self.crawl();
        texts.retain(|_, text| text.split(|sign: char| !sign.is_alphanumeric()).any(|word| word == figure));
        texts.keys().cloned().partition(|address| words.iter().any(|word| texts[address].contains(word)))
    }

    /// Asserts that `figure` never appears without one of the `words`, and that the `expected` pages show it.
    #[track_caller]
    fn assert_noticed(&self, figure: &str, words: &[&str], expected: &[&str]) {
        let (noticed, bare) = self.find(figure, words);
        assert!(bare.is_empty(), "{figure} appears without any of {words:?} at {bare:?}");
        for start in expected {
            assert!(noticed.iter().any(|address| address.starts_with(start)), "{start} is not among {noticed:?}");
        }
    }

    fn page(&self, address: &str) -> String {
        let (site, latest) = build_site(&self.plan.election(), &self.world, &Views::default());
        super::read(&site, latest, address).replace('\u{a0}', " ")
    }
}

/// Returns a page's text without its tags, scripts and styles.
fn read_visible_text(body: &str) -> String {
    let is_code = |tag: &str| tag.starts_with("script") || tag.starts_with("style");
    let parts = body.split('<').filter_map(|part| part.split_once('>'));
    parts.filter(|(tag, _)| !is_code(tag)).map(|(_, text)| text).collect::<Vec<_>>().join(" ")
}

const ANNULLED: [&str; 1] = ["is annulled"];
const STATION_PAGES: [&str; 4] = ["stations/1", "p/", "records/", "tables/stations.csv"];

#[test]
fn annulled_station_never_shows_its_votes_without_the_notice() {
    let mut election = Published::new();
    assert_eq!(election.find(STATION_VOTES, &ANNULLED).0, [""; 0], "no page has the word by chance");
    election.enact(Scope::Station(1), ActEffect::Annul);
    election.assert_noticed(STATION_VOTES, &ANNULLED, &STATION_PAGES);

    let region = election.page("territories/1");
    assert!(
        region.contains("Stations where the vote was annulled: 1") && region.contains("Turnout: – (– of"),
        "{region}"
    );
    let home = election.page("");
    assert!(home.contains("Ballots of annulled stations that are not counted: 732"), "{home}");
    assert!(!home.contains("nothing counted yet") && !election.page("territories").contains("0.00 %"), "{home}");

    election.cancel_last_act();
    let (_, bare) = election.find(STATION_VOTES, &ANNULLED);
    for start in STATION_PAGES.into_iter().chain(["votes/1", "territories/1"]) {
        assert!(bare.iter().any(|address| address.starts_with(start)), "{start} is not among {bare:?}");
    }
}

#[test]
fn annulled_constituency_never_shows_its_votes_without_the_notice() {
    let mut election = Published::new();
    election.enact(Scope::Constituency(1), ActEffect::Annul);
    let sums = ["votes/1", "territories/1", "candidates/1/1", "tables/territory-votes.csv"];
    election.assert_noticed(STATION_VOTES, &ANNULLED, &[&STATION_PAGES[..], &sums].concat());
    election.assert_noticed(TOTAL_VOTES, &ANNULLED, &["results", "tables/candidates.csv"]);
    let home = election.page("");
    assert!(home.contains("<strong>The vote is annulled.") && !home.contains("Not contradicted"), "{home}");
}

#[test]
fn ordered_or_cancelled_recount_never_shows_its_votes_without_the_notice() {
    let mut election = Published::new();
    let ordered = ["being recounted", "A recount has been ordered"];
    election.enact(Scope::Unit(unit(1)), ActEffect::Recount);
    election.assert_noticed(STATION_VOTES, &ordered, &STATION_PAGES);
    for address in ["stations", "votes/1", "territories", "territories/1"] {
        assert!(election.page(address).contains("being recounted"), "{address}");
    }

    let figures = election.world.published_protocol(1, Basis::Hand, 732, &[593, 134, 0, 5]);
    let recount = Protocol { basis: ProtocolBasis::Recount.code(), ..figures };
    let verdict = election.world.publish_protocol(1, &recount);
    assert!(verdict.is_accepted(), "{verdict}");
    assert_eq!(election.find(RECOUNTED_VOTES, &ordered).0, [""; 0]);

    election.cancel_last_act();
    election.assert_noticed(RECOUNTED_VOTES, &["not in force", "second look", "differs"], &["p/", "records/"]);
}

#[test]
fn missing_and_miscounted_ballots_are_not_added_and_losers_are_not_called_elected() {
    let election = Published::new();
    let table = election.page("tables/candidates.csv");
    let elected: Vec<_> = table.lines().skip(1).filter(|row| row.contains("Elected")).collect();
    assert!(elected.len() == 1 && elected[0].contains("Asanov"), "{table}");

    // The recount's ballots are missing, and those of the annulled station are still in the opened total.
    let mut election = super::results::counted_parliament();
    for (station, effect) in [(1, ActEffect::Recount), (4, ActEffect::Annul)] {
        let act = legal_act(&station.to_string(), Issuer::Central, effect);
        assert!(election.world.by_organisations(&[1], Scope::Unit(unit(station)), &act).is_accepted());
    }
    let bound = election.site().1.view.supplement.certain[0].bound.clone();
    assert!(bound.missing > 0 && bound.excess > 0, "{bound:?}");
    let captions = format!("at most {}. Wrongly counted ballots: at most {}<", bound.missing, bound.excess);
    election.assert_page("results", &[&captions], &[]);
}

#[test]
fn page_behind_a_printed_qr_code_has_the_notice_and_no_tick() {
    for (scope, effect, notice) in [
        (Scope::Constituency(1), ActEffect::Annul, "The vote in this constituency is annulled."),
        (Scope::Unit(unit(1)), ActEffect::Annul, "The vote here is annulled."),
        (Scope::Unit(unit(1)), ActEffect::Recount, "A recount has been ordered here."),
    ] {
        let mut election = super::results::counted_parliament();
        let shown = [notice, "&quot;hasNotice&quot;:true"];
        election.assert_page("paper/1", &[], &shown);
        let act = legal_act("1", Issuer::Central, effect);
        assert!(election.world.by_organisations(&[1], scope, &act).is_accepted());
        election.assert_page("paper/1", &shown, &[]);
    }
}

#[test]
fn region_counts_its_identified_voters_until_its_protocols_are_in() {
    let mut plan = presidential_plan();
    plan.choices().turnout_base = Base::AllBallots;
    let mut election = Election::open(plan);
    election.world.admit(3, 3, 0..12);
    election.assert_page("territories/3", &["40.00 % (12 of 30)"], &[]);
    election.assert_page("tables/territories.csv", &["40"], &[]);
    assert_eq!(election.site().1.view.supplement.territory(3).unwrap().turnout.hundredths, None);
}
