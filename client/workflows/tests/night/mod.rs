//! Defines elections from tables, and publishes exports on a ledger in memory.

mod accidents;
mod changes;
mod claims;
mod exports;
mod layouts;
mod papers;
mod questions;
mod real;
mod scanners;
mod secrecy;

use ed25519_dalek::SigningKey;
use std::sync::Arc;
use tamga_author::author::{Draft, GenesisDraft};
use tamga_ledger::assessment::Standing;
use tamga_ledger::kinds::Basis;
use tamga_ledger::record::Scope;
use tamga_ledger::state::ExportNote;
use tamga_ledger::testing::assess;
use tamga_platform::entropy::{SeededEntropy, random_bytes};
use tamga_test_election::{World, founding, key, public, record_key};
use tamga_words::error_code;
use tamga_workflows::WorkflowError;
use tamga_workflows::define::{DefinedElection, ElectionSettings, define_election};
use tamga_workflows::filing::DraftChecker;
use tamga_workflows::import::{Completeness, ImportReport, ImportRequest, WaitingRows, plan_import, plan_waiting_rows};
use tamga_workflows::table::{MAPPING_FILE, Mapping, TableInput};

/// A time long after the election's day.
const NIGHT_MS: u64 = 1_900_000_000_000;

fn settings(rule: &str) -> ElectionSettings {
    let [title, day, utc_offset, rule] = ["Test", "2025-11-30", "+06:00", rule].map(str::to_owned);
    ElectionSettings { title, day, utc_offset, rule, ..ElectionSettings::default() }
}

fn to_input(table: &str, columns: &[&str]) -> TableInput {
    TableInput { columns: columns.iter().map(|choice| choice.parse().unwrap()).collect(), ..TableInput::new(table) }
}

fn define(table: &str, columns: &[&str], settings: &ElectionSettings) -> Result<DefinedElection, WorkflowError> {
    define_election(&to_input(table, columns), None, settings)
}

/// Returns each constituency's candidates with their votes in the table.
fn list_totals(defined: &DefinedElection) -> Vec<Vec<(&str, u64)>> {
    let contests = defined.plan.definition().constituencies().iter().zip(&defined.contests);
    contests
        .map(|(one, preview)| one.candidates.iter().map(|one| &*one.name_ru).zip(preview.counts.clone()).collect())
        .collect()
}

fn list_problems(report: &ImportReport) -> Vec<(u64, &'static str)> {
    let name = |problem| error_code(problem).trim_start_matches("workflow_problem.");
    report.problems.iter().map(|one| (one.row, name(&one.problem))).collect()
}

struct Dice(SeededEntropy);

impl Dice {
    fn roll(&self, sides: usize) -> usize {
        usize::from(u16::from_be_bytes(random_bytes(&self.0))) % sides
    }

    fn shuffle<T>(&self, items: &mut [T]) {
        (1..items.len()).for_each(|index| items.swap(index, self.roll(index + 1)));
    }
}

/// A ledger of protocols, and what its commission's computer keeps.
struct Ledger {
    world: World,
    mapping: Mapping,
    key: SigningKey,
    salt: [u8; 32],
    waiting: WaitingRows,
}

impl Ledger {
    fn found(defined: &DefinedElection) -> Self {
        let plan = defined.plan.file().genesis_plan(founding(1).election().organisations);
        let draft = GenesisDraft::under(6, plan, defined.plan.parts(), &SeededEntropy::new(1)).unwrap();
        let share = draft.share(&record_key(1)).unwrap();
        let mut world = World { time_ms: NIGHT_MS, ..World::empty() };
        assert!(world.submit(&draft.merge(&[share]).unwrap()).is_accepted());
        for part in defined.plan.parts() {
            assert!(world.record(Scope::Election, &[&record_key(1)], part).is_accepted());
        }
        Self {
            world,
            mapping: Mapping::from_bytes(&defined.files.0[MAPPING_FILE]).unwrap(),
            key: record_key(1),
            salt: [1; 32],
            waiting: WaitingRows::default(),
        }
    }

    fn sign_with_daily_key(&mut self) {
        self.key = key(900);
        let delegation = self.world.daily_delegation(1, &self.key);
        assert!(self.world.record(Scope::Election, &[&record_key(1)], &delegation).is_accepted());
    }

    /// Returns a request that calls the list of stations complete, so that an open list hides no wrong winner.
    fn request(&self, table: &str) -> ImportRequest {
        let table = TableInput { mapping: self.mapping.clone(), ..TableInput::new(table) };
        ImportRequest { completeness: Completeness::Complete, ..ImportRequest::new(table, Basis::Hand) }
    }

    fn new_checker(&self) -> Result<DraftChecker<'_>, WorkflowError> {
        let entropy = Arc::new(SeededEntropy::new(self.world.leaves.len() as u64));
        let checker = DraftChecker::new(&self.world.state, public(&self.key), NIGHT_MS, entropy)?;
        Ok(checker.with_salt(self.salt).with_waiting_rows(self.waiting.clone()))
    }

    fn submit<'a>(&mut self, drafts: impl Iterator<Item = &'a Draft>, inspect: &impl Fn(&Self)) {
        for draft in drafts {
            let number = self.world.state.next_number(&public(&self.key).id()).unwrap();
            let verdict = self.world.submit(&draft.clone().with_sequence(number).unwrap().sign(&[&self.key]).unwrap());
            assert!(verdict.is_accepted(), "{verdict:?}");
            inspect(self);
        }
    }

    /// Files an export and the scanners' rows that waited for it, and calls `inspect` after each record.
    fn file(&mut self, request: &ImportRequest, inspect: impl Fn(&Self)) -> Result<ImportReport, WorkflowError> {
        let plan = plan_import(request, &self.new_checker()?)?;
        self.submit(plan.list_drafts(), &inspect);
        self.mapping = plan.mapping;
        self.waiting = plan.waiting;
        loop {
            let round = plan_waiting_rows(&self.new_checker()?)?;
            self.submit(round.list_drafts(), &inspect);
            self.waiting = round.waiting;
            if round.filed.is_empty() {
                return Ok(plan.report);
            }
        }
    }

    fn publish(&mut self, table: &str) -> ImportReport {
        self.file(&self.request(table), |_| ()).unwrap()
    }

    /// Returns the winner of the first constituency, if its result is settled.
    fn find_winner(&self) -> Option<String> {
        let contest = assess(&self.world.state).contests.remove(0);
        let winner = contest.result.elected.first().filter(|_| contest.standing == Standing::Settled)?;
        Some(self.world.state.definition().constituencies()[0].candidates[winner.position as usize - 1].name_ru.clone())
    }

    fn read_counts(&self) -> Vec<u64> {
        assess(&self.world.state).contests.remove(0).result.counts
    }

    /// Returns the text of the statement that records the latest export of hand counts.
    fn read_export(&self) -> &str {
        &self.world.state.export_summary(ExportNote::HAND_TOPIC).unwrap().text
    }

    /// Returns the constituency and the ballots of each unanswered claim about a row that is no station.
    fn list_unfiled(&self) -> Vec<(u32, u64)> {
        self.world.state.unfiled_rows().map(|(constituency, _, claim)| (constituency, claim.ballots)).collect()
    }
}
