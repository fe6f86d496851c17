//! The pages of the stories' first audit board: its list, its members, its forms, a review and its findings.

use super::Comparison;
use super::audit::BOARD_KEYS;
use super::browser::request;
use super::crawl::{self, Pages};
use super::html::{Document, cut_main};
use super::truth::Truth;
use axum::Router;
use serde_json::json;
use std::cell::RefCell;
use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::prove_delegated_key;
use tamga_commission::audit_board::keys::KeyFolder;
use tamga_commission::audit_board::{BoardLedger, board_pages};
use tamga_keys::{Key, Purpose, grouped, write_key};
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::PileCount;
use tamga_ledger::record::UnitId;
use tamga_ledger::state::State;
use tamga_platform::disk::Disk;
use tamga_platform::entropy::SeededEntropy;
use tamga_platform::sim_disk::SimDisk;
use tamga_test_election as kit;
use tamga_words::Language;

struct FixedLedger(State);

impl BoardLedger for FixedLedger {
    fn read(&self, _: Language) -> Result<State, String> {
        Ok(self.0.clone())
    }

    fn submit(&self, _: UnitId, _: (&PileCount, bool), _: &[(PublicKey, Key)], _: Language) -> Result<(), String> {
        unreachable!("nobody signs on these pages")
    }
}

struct Board {
    router: Router,
    /// The address of the first form that was read.
    form: RefCell<Option<String>>,
}

impl Pages for Board {
    const PREFIX: &'static str = "board/";

    fn render(&self, address: &str) -> Option<String> {
        let is_form = address.starts_with("count/") && !address.ends_with("/finding");
        // The forms differ only in their unit, whose name is in the list too.
        if is_form && self.form.borrow().is_some() {
            return None;
        }
        let page = request(&self.router, address, None)?;
        if is_form {
            self.form.replace(Some(address.to_owned()));
        }
        Some(page)
    }

    fn is_skipped(&self, _: &Truth<'_>, address: &str) -> bool {
        // These are the members' request files.
        address.starts_with("members/")
    }
}

/// Reads the board's pages, once an audit is planned.
pub(super) fn read_all(comparison: &mut Comparison, truth: &Truth<'_>) {
    let state = truth.state();
    let Some(plan) = state.paper_audits().last() else { return };
    let router = board_pages(Box::new(FixedLedger(state.clone())), state.clone(), write_members(state)).unwrap();
    let board = Board { router, form: RefCell::default() };
    // Only signing leads to a finding, so no page links to one.
    let counted = plan.counts.keys().cycle().nth(state.size().get() as usize);
    let finding = counted.map(|unit| format!("count/{}/{}/{}/finding", plan.leaf, unit.station, unit.unit));
    crawl::read_all(comparison, truth, &board, &Vec::from_iter([String::new()].into_iter().chain(finding)));

    let Some(address) = board.form.take() else { return };
    let mut review = request(&board.router, &address, Some(fill_form(truth))).unwrap();
    assert!(review.contains("id=\"sign\""), "the form was not accepted: {review}");
    // A fingerprint's groups can consist of digits.
    for seed in BOARD_KEYS {
        review = review.replace(&grouped(&kit::id(&kit::key(seed)).to_string()[..16]), "");
    }
    crawl::read(comparison, truth, "board/review", &Document::parse(cut_main(&review)));
}

/// Returns a folder with the board's keys, if their organisations have registered them.
fn write_members(state: &State) -> KeyFolder {
    let disk: Arc<dyn Disk> = Arc::new(SimDisk::new(1));
    let folder = Path::new("/board");
    let election = state.election_id();
    for secret in BOARD_KEYS.map(kit::key) {
        let id = kit::id(&secret);
        let Some(rights) = state.key(&id).and_then(|key| key.delegation()) else { continue };
        let organisation = &rights.organisation;
        let possession = prove_delegated_key(&election, organisation, &secret).unwrap();
        let key = kit::public(&secret);
        let request =
            json!({ "election": election, "organisation": organisation, "key": key, "possession": possession });
        let own = folder.join(id.to_string());
        disk.create_dir_all(&own).unwrap();
        write_key(&*disk, &own, Purpose::Record, &secret, None).unwrap();
        disk.replace(&folder.join(format!("{id}.request")), request.to_string().as_bytes()).unwrap();
    }
    KeyFolder::new(disk, folder.to_owned(), election, Arc::new(SeededEntropy::new(1)))
}

/// Returns the figure that the board types for a choice. No two are equal.
pub(super) fn type_votes(contest: u32, choice: usize) -> u64 {
    u64::from(contest) + 3 * choice as u64
}

/// Fills in every pile that a form can have.
fn fill_form(truth: &Truth<'_>) -> String {
    let choices = 0..truth.count.positions;
    let count_ballots = |contest| choices.clone().map(|choice| type_votes(contest, choice)).sum::<u64>();
    let mut form = format!("step=review&condition=1&no-code=yes&line={}", count_ballots(1));
    for contest in 1..=truth.count.contests.len() as u32 {
        write!(form, "&total-{contest}={}", count_ballots(contest)).unwrap();
        for choice in choices.clone() {
            write!(form, "&votes-{contest}-{}={}", choice + 1, type_votes(contest, choice)).unwrap();
        }
    }
    form
}
