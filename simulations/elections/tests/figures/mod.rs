//! Reads the figures of every output at random points of the stories, and compares them with the simulator's own count.
//!
//! | module | contents |
//! |---|---|
//! | `expected` | the name of each figure, and its right value |
//! | `site`, `html`, `pages` | renders the site, and reads the marked figures of its pages and charts |
//! | `tables`, `json` | read the site's tables, the exports, the API and the NIST file |
//! | `inbox` | types one organisation's copies into an inbox |

mod expected;
mod html;
mod inbox;
mod json;
mod pages;
mod site;
mod tables;

use expected::{Figure, NAMES};
use site::PublishedSite;
use std::collections::{BTreeMap, BTreeSet};
use std::panic::{AssertUnwindSafe, catch_unwind};
use tamga_election_simulator::{Moment, OwnBase, OwnCount, for_each_moment};

/// The outcome of comparing outputs with the simulator's own count.
#[derive(Default)]
struct Comparison {
    /// The names of the figures that had a value.
    names: BTreeSet<String>,
    /// The first example of each kind of fault.
    faults: BTreeMap<String, String>,
}

/// The page or file that is being compared.
struct Source<'a> {
    comparison: &'a mut Comparison,
    moment: &'a Moment<'a>,
    address: &'a str,
}

impl Comparison {
    fn from_moment(moment: &Moment<'_>) -> Self {
        let mut comparison = Self::default();
        comparison.add(moment);
        comparison
    }

    fn add(&mut self, moment: &Moment<'_>) {
        let site = PublishedSite::new(moment.ledger);
        self.read(moment, "pages", |all| pages::read_all(all, moment, &site));
        self.read(moment, "API", |all| json::read_api(all, moment, &site));
        if moment.count.is_parallel {
            self.read(moment, "inbox", |all| inbox::read(&mut all.open(moment, "inbox")));
        } else {
            let views = tamga_verify::verify::result_views(&moment.ledger.state);
            self.read(moment, "tables", |all| tables::read_downloads(all, moment, &site));
            self.read(moment, "exports", |all| tables::read_exports(all, moment, &views));
            self.read(moment, "NIST", |all| json::read_nist_file(&mut all.open(moment, "NIST file"), &views));
        }
    }

    /// Reads one kind of output. A panic becomes a fault, so that its story is shown and the other outputs are read.
    fn read(&mut self, moment: &Moment<'_>, outputs: &str, read: impl FnOnce(&mut Self)) {
        let kind = format!("panic in {outputs}");
        if !self.faults.contains_key(&kind) && catch_unwind(AssertUnwindSafe(|| read(self))).is_err() {
            self.open(moment, outputs).report("panic", "the output or its reader panics");
        }
    }

    const fn open<'a>(&'a mut self, moment: &'a Moment<'a>, address: &'a str) -> Source<'a> {
        Source { comparison: self, moment, address }
    }

    fn assert_right(&self) {
        let faults: Vec<&str> = self.faults.values().map(String::as_str).collect();
        assert!(faults.is_empty(), "{} kinds of fault:\n\n{}", faults.len(), faults.join("\n\n"));
    }
}

impl Source<'_> {
    fn check(&mut self, figure: &Figure<'_>) {
        let Figure { name, whose, shown } = figure;
        if shown.is_some() {
            self.comparison.names.insert((*name).to_owned());
        }
        let expected = expected::find(&self.moment.count, name, whose);
        if !expected.allows(*shown) {
            self.report(name, &format!("{name} of [{whose}] is {shown:?}, but should be {expected:?}"));
        }
    }

    fn report(&mut self, kind: &str, fault: &str) {
        let route: String = self.address.chars().filter(|letter| !letter.is_ascii_digit()).collect();
        let describe = || format!("/{}: {fault}.\n{}", self.address, self.moment.name);
        self.comparison.faults.entry(format!("{kind} in {route}")).or_insert_with(describe);
    }
}

/// Finds a moment at which the outputs are right, and at which the planted `bug` causes the `fault`.
fn find_planted(bug: &'static str, fault: &str, is_exposed: impl Fn(&OwnCount) -> bool) {
    let mut is_found = false;
    for seed in 1..=200 {
        for_each_moment(seed, |moment| {
            if !is_found && is_exposed(&moment.count) {
                is_found = moment.with_bug(bug, || Comparison::from_moment(moment)).faults.contains_key(fault);
                Comparison::from_moment(moment).assert_right();
            }
        });
        if is_found {
            return;
        }
    }
    panic!("{bug} never caused the fault \"{fault}\"");
}

#[test]
fn base_without_a_station_that_awaits_a_recount_is_found() {
    find_planted("recount-leaves-base", "share in territories/", |count| {
        let mut shown = count.units.iter().filter(|unit| unit.hand.is_counted && !unit.hand.counts.is_empty());
        count.base == OwnBase::Signatures && shown.any(|unit| unit.awaits_recount)
    });
}

#[test]
fn remote_total_that_silently_includes_an_annulled_station_is_found() {
    let is_exposed = |count: &OwnCount| count.contests.iter().any(|contest| contest.annulled_in_total > 0);
    find_planted("remote-total-unnoticed", "annulled-in-total in votes/", is_exposed);
}

#[test]
fn audit_that_counts_a_unit_once_for_each_plan_is_found() {
    let is_exposed = |count: &OwnCount| count.contests.len() > 1 && count.units.iter().any(|unit| unit.is_audited);
    find_planted("unit-counted-for-each-plan", "units-frozen in paper-audit", is_exposed);
}

#[test]
fn running_total_with_a_copy_above_the_ceiling_is_found() {
    find_planted("inbox-ignores-ceiling", "votes in inbox", |count| {
        count.typed.iter().any(|copy| copy.adds_up && copy.counts.iter().sum::<u64>() > copy.ceiling)
    });
}

#[test]
fn every_figure_agrees_with_the_own_count_in_the_first_seeds() {
    compare_seeds(2);
}

#[test]
#[ignore = ".ci/release stories: reads every output of 40 seeds"]
fn every_figure_agrees_with_the_own_count_in_40_seeds() {
    let names = compare_seeds(40);
    let unread: Vec<&str> = NAMES.split_whitespace().filter(|name| !names.contains(*name)).collect();
    assert!(unread.is_empty(), "never read: {unread:?}");
}

#[test]
#[ignore = ".ci/release: reads every output of 2,000 seeds"]
fn every_figure_agrees_with_the_own_count_in_2000_seeds() {
    compare_seeds(2_000);
}

/// Returns the names of the figures that were read.
fn compare_seeds(seeds: u64) -> BTreeSet<String> {
    let mut comparison = Comparison::default();
    for seed in 1..=seeds {
        for_each_moment(seed, |moment| comparison.add(moment));
        // A long run reports early, but with the faults of several stories.
        if seed % 100 == 0 {
            comparison.assert_right();
            println!("{seed} seeds agree");
        }
    }
    comparison.assert_right();
    comparison.names
}
