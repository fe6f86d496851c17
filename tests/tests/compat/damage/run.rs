//! Runs a program that may refuse to start, and collects what its user would see.

use std::fs;
use std::path::Path;
use std::time::Duration;
use tamga_test_support::pages::PageClient;

use tamga_tests::program::tamga;
use tamga_tests::wait::GENEROUS;
use tokio::time::{Instant, sleep};

use crate::site::Site;
use crate::text;

/// How a user reaches a program's results.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Access {
    /// The program prints this text and exits.
    Prints(&'static str),
    Browser,
    /// The first member unlocks the pages.
    Station,
    /// The coordinator signs in at this address.
    Inbox(&'static str),
}

pub(super) struct Script<'a> {
    pub(super) command: &'a str,
    pub(super) access: Access,
    /// The paths of pages, each with a text that it shows if nothing is lost.
    pub(super) pages: &'a [(&'a str, &'a str)],
}

#[derive(Debug, Default)]
pub(super) struct Outcome {
    /// The exit code, or `None` if the program was still serving.
    pub(super) code: Option<i32>,
    pub(super) is_complete: bool,
    pub(super) log: String,
    pages: String,
}

impl Outcome {
    pub(super) fn names(&self, file: &Path) -> bool {
        let name = file.to_str().unwrap();
        // Decryption cannot tell a damaged key from a wrong passphrase.
        let is_undecrypted = name.ends_with(".key") && self.pages.contains("passphrase is wrong");
        self.log.contains(name) || self.pages.contains(name) || is_undecrypted
    }
}

impl Script<'_> {
    pub(super) async fn run_intact(&self, site: &Site) {
        let outcome = self.run(site, |now| now.is_complete).await;
        assert!(outcome.is_complete && !outcome.log.contains("damaged"), "tamga {}: {outcome:?}", self.command);
    }

    /// Runs the program until it exits, or until its pages and its log satisfy `is_enough`.
    pub(super) async fn run(&self, site: &Site, is_enough: impl Fn(&Outcome) -> bool) -> Outcome {
        let path = site.path("damage.log");
        let mut program = site.spawn(&tamga(), self.command, &path);
        let began = Instant::now();
        let mut outcome = Outcome::default();
        let mut session = None;
        let mut welcome = String::new();
        while began.elapsed() < GENEROUS {
            outcome.code = program.has_ended().then(|| program.wait().code);
            outcome.log = String::from_utf8_lossy(&fs::read(&path).unwrap()).into_owned();
            if outcome.code.is_some() {
                outcome.is_complete = matches!(self.access, Access::Prints(result) if outcome.log.contains(result));
                return outcome;
            }
            if session.is_none() {
                session = self.sign_in(site, &outcome.log, &mut welcome).await;
            }
            if let Some(session) = &session {
                outcome.pages.clone_from(&welcome);
                outcome.is_complete = true;
                for (path, expected) in self.pages {
                    let page = String::from_utf8_lossy(&session.get(path).await.body).into_owned();
                    outcome.is_complete &= page.contains(expected);
                    outcome.pages += &page;
                }
                if is_enough(&outcome) {
                    break;
                }
            }
            sleep(Duration::from_millis(if session.is_some() { 300 } else { 20 })).await;
        }
        outcome
    }

    /// Opens the pages once the program has announced them. Stores the answer to the sign-in form in `welcome`.
    async fn sign_in(&self, site: &Site, log: &str, welcome: &mut String) -> Option<PageClient> {
        let mut words = log.rsplit_once('\n')?.0.split_whitespace();
        if let Access::Inbox(address) = self.access {
            words.find(|word| word.contains(address))?;
            // Signing in uses up the link, which the next case needs. The server keeps the session in memory.
            let people = site.path("inbox/people.json");
            let unused = fs::read(&people).unwrap();
            let pages = PageClient::sign_in(address.parse().unwrap(), text(&site.facts, "coordinator")).await;
            fs::write(people, unused).unwrap();
            return Some(pages);
        }
        let pages = PageClient::open(words.find(|word| word.contains("?start="))?).await;
        if self.access == Access::Station {
            let form = format!("member=0&passphrase={}", text(&site.facts, "passphrase").replace(' ', "+"));
            *welcome = pages.post("/en/enrolment/unlock", &form).await.text().to_owned();
        }
        Some(pages)
    }
}
