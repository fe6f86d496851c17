//! Reads the figures of every output at random points of the stories, and compares them with the simulator's own count.
//!
//! | module | contents |
//! |---|---|
//! | `expected` | the name of each figure, and its right value |
//! | `truth`, `margins`, `audit` | the sums, the margins and the paper audit's progress behind those values |
//! | `site`, `console`, `board`, `browser` | render the pages of the site, the console and an audit board |
//! | `crawl`, `html`, `page` | follow their links, and read the marked figures of each page |
//! | `sentence`, `phrases` | read the numbers in running text |
//! | `tables`, `json` | read the site's tables, the exports, the API and the NIST file |
//! | `inbox` | types one organisation's copies into an inbox |
//!
//! `TAMGA_FIGURES_FIRST_SEED` and `TAMGA_FIGURES_SEEDS` select a slice of the longest run.

mod audit;
mod board;
mod browser;
mod console;
mod crawl;
mod expected;
mod html;
mod inbox;
mod json;
mod margins;
mod page;
mod phrases;
mod sentence;
mod site;
mod tables;
mod truth;

use console::SimulatedConsole;
use expected::{Figure, NAMES};
use html::Document;
use phrases::SentenceReader;
use site::PublishedSite;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use tamga_election_simulator::{Moment, OwnBase, OwnCount, for_each_moment};
use tamga_ledger::tree::TreeHead;
use tamga_ledger::trust::Trust;
use tamga_test_election::sign_genesis;
use truth::Truth;

/// The outcome of comparing outputs with the simulator's own count.
#[derive(Default)]
struct Comparison {
    /// The names of the figures that had a value.
    names: BTreeSet<String>,
    /// The first example of each kind of fault.
    faults: BTreeMap<String, String>,
    sentences: SentenceReader,
    /// The election and the ledger that were read last.
    election: Option<Rc<Election>>,
    head: Option<TreeHead>,
}

/// The set-up that all moments of one election share.
struct Election {
    trust: Trust,
    console: SimulatedConsole,
}

/// The page or file that is being compared.
struct Source<'a> {
    comparison: &'a mut Comparison,
    truth: &'a Truth<'a>,
    address: &'a str,
}

impl Comparison {
    fn from_moment(moment: &Moment<'_>) -> Self {
        let mut comparison = Self::default();
        comparison.add(moment);
        comparison
    }

    fn add(&mut self, moment: &Moment<'_>) {
        // A move that left no entry has changed no output.
        let head = Some(moment.ledger.state.head());
        if head == self.head {
            return;
        }
        self.head = head;
        let truth = &Truth::new(moment);
        let election = self.open_election(truth);
        let site = PublishedSite::new(truth.ledger, &election.trust);
        self.read(truth, "pages", |all| crawl::read_all(all, truth, &site, &[String::new()]));
        self.read(truth, "API", |all| json::read_api(all, truth, &site));
        if truth.count.is_parallel {
            self.read(truth, "inbox", |all| inbox::read(&mut all.open(truth, "inbox")));
            return;
        }
        let views = tamga_verify::verify::result_views(truth.state());
        self.read(truth, "tables", |all| tables::read_downloads(all, truth, &site));
        self.read(truth, "exports", |all| tables::read_exports(all, truth, &views));
        self.read(truth, "NIST", |all| json::read_nist_file(&mut all.open(truth, "NIST file"), &views));
        self.read(truth, "console", |all| {
            election.console.show(truth, &election.trust);
            crawl::read_all(all, truth, &election.console, &[String::new()]);
        });
        self.read(truth, "board", |all| board::read_all(all, truth));
    }

    /// Sets an election up, unless it is the one that was read last.
    fn open_election(&mut self, truth: &Truth<'_>) -> Rc<Election> {
        self.election.take_if(|election| *election.trust.election_id() != truth.state().election_id());
        let open = || {
            self.sentences.start_election(truth.candidates.iter().map(|one| one.name.clone()).collect());
            let trust = Trust::from_submission(sign_genesis(truth.state().election().unwrap()), None).unwrap();
            Rc::new(Election { console: SimulatedConsole::new(&trust), trust })
        };
        Rc::clone(self.election.get_or_insert_with(open))
    }

    /// Reads one kind of output. A panic becomes a fault, so that its story is shown and the other outputs are read.
    fn read(&mut self, truth: &Truth<'_>, outputs: &str, read: impl FnOnce(&mut Self)) {
        let kind = format!("panic in {outputs}");
        if !self.faults.contains_key(&kind) && catch_unwind(AssertUnwindSafe(|| read(self))).is_err() {
            self.open(truth, outputs).report("panic", "the output or its reader panics");
        }
    }

    const fn open<'a>(&'a mut self, truth: &'a Truth<'a>, address: &'a str) -> Source<'a> {
        Source { comparison: self, truth, address }
    }

    fn assert_right(&self) {
        let faults: Vec<&str> = self.faults.values().map(String::as_str).collect();
        assert!(faults.is_empty(), "{} kinds of fault:\n\n{}", faults.len(), faults.join("\n\n"));
    }
}

impl Source<'_> {
    fn check(&mut self, figure: &Figure<'_>) {
        let Figure { name, whose, shown } = *figure;
        if shown.is_some() && !self.comparison.names.contains(name) {
            self.comparison.names.insert(name.to_owned());
        }
        let expected = expected::find(self.truth, name, whose);
        if !expected.allows(shown) {
            self.report(name, &format!("{name} of [{whose}] is {shown:?}, but should be {expected:?}"));
        }
    }

    /// Reports the first fault of this kind on each route.
    fn report(&mut self, kind: &str, fault: &str) {
        let route: String = self.address.chars().filter(|letter| !letter.is_ascii_digit()).collect();
        self.report_once(&format!("{kind} in {route}"), fault);
    }

    /// Reports the first fault of this kind.
    fn report_once(&mut self, kind: &str, fault: &str) {
        let describe = || format!("/{}: {fault}.\n{}", self.address, self.truth.name);
        self.comparison.faults.entry(kind.to_owned()).or_insert_with(describe);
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
fn unmarked_number_wrong_sentence_and_internal_name_are_found() {
    let mut is_read = false;
    for_each_moment(1, |moment| {
        if std::mem::replace(&mut is_read, true) {
            return;
        }
        let truth = &Truth::new(moment);
        let count_faults = |html: &str| {
            let mut comparison = Comparison::default();
            comparison.open_election(truth);
            crawl::read(&mut comparison, truth, "page", &Document::parse(html));
            comparison.faults.len()
        };
        let row = |marks: &str, name: &str| format!("<tr data-whose=\"{marks}\"><th>{name}</th><td>–</td></tr>");
        let link = |name: &str| format!("<a href=\"/en/stations/1\">Station {name}</a>");
        let opened = |more: usize| {
            let stations = truth.count.units.iter().filter(|unit| unit.unit == 1).count();
            format!("<p>Polling stations ({}) →</p>", stations + more)
        };
        let [first, second] = [0, 1].map(|choice| &truth.candidates[choice].name);
        let number = truth.state().definition().ballot_number(1, 2);
        let own = &truth.count.units[0].code;
        let other = &truth.count.units.last().unwrap().code;
        for (right, wrong) in [
            ("<p>Sealed in entry 3 at 20:15.</p>".to_owned(), "<p>Sealed by 3 at 20:15.</p>".to_owned()),
            (opened(0), opened(1)),
            (link(own), link(other)),
            (row("station:1", own), row("station:1", "One")),
            (row("contest:1 choice:1", second), row("contest:1 choice:1", first)),
            (format!("<p>{number}. {second}</p>"), format!("<p>{}. {second}</p>", number - 1)),
        ] {
            assert_eq!([&right, &wrong].map(|html| count_faults(html)), [0, 1], "{right} {wrong}");
        }
    });
    assert!(is_read);
}

#[test]
fn every_figure_agrees_with_the_own_count_in_the_first_seeds() {
    compare_seeds(1..3);
}

#[test]
#[ignore = ".ci/release stories: reads every output of 40 seeds"]
fn every_figure_agrees_with_the_own_count_in_40_seeds() {
    let names = compare_seeds(1..41);
    let unread: Vec<&str> = NAMES.split_whitespace().filter(|name| !names.contains(*name)).collect();
    assert!(unread.is_empty(), "never read: {unread:?}");
}

#[test]
#[ignore = ".ci/release: reads every output of 2,000 seeds"]
fn every_figure_agrees_with_the_own_count_in_2000_seeds() {
    let read = |name: &str, default: u64| std::env::var(name).map_or(default, |value| value.parse().expect(name));
    let first = read("TAMGA_FIGURES_FIRST_SEED", 1);
    compare_seeds(first..first + read("TAMGA_FIGURES_SEEDS", 2_000));
}

/// Returns the names of the figures that were read.
fn compare_seeds(seeds: Range<u64>) -> BTreeSet<String> {
    let mut comparison = Comparison::default();
    for seed in seeds.clone() {
        for_each_moment(seed, |moment| comparison.add(moment));
        // A long run reports early, but with the faults of several stories.
        if seed.is_multiple_of(100) || seed + 1 == seeds.end {
            comparison.assert_right();
            println!("seeds {} to {seed} agree", seeds.start);
        }
    }
    comparison.names
}
