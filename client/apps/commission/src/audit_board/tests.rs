//! Tests the board's pages on small elections, with the real rules behind them.

use super::keys::{KeyRequest, read_requests};
use super::*;
use tamga_ledger::definition::Base;
use tamga_ledger::kinds::{AuditMethod, AuditPlan, AuditSeed, BettingPlan, Body, Delegation};
use tamga_ledger::record::Scope;
use tamga_paper_audit::{Decision, status};
use tamga_platform::disk::OsDisk;
use tamga_platform::entropy::OsEntropy;
use tamga_test_election::founding::organisation_name;
use tamga_test_election::planned::Plan4;
use tamga_test_election::{World, unit};
use tempfile::TempDir;

const STATIONS: u32 = 6;
const PASSPHRASE: &str = "four quite unrelated words";

/// Returns a presidential election whose majority is measured against line 2. Every station has 12 ballots, of which 10
/// are for the first candidate.
pub(crate) fn presidential() -> World {
    count_presidential(Plan4::newest())
}

pub(crate) fn count_presidential(plan: Plan4) -> World {
    let mut plan = Plan4 { single_constituency: true, majority: true, ..plan };
    plan.founding.stations = (1..=STATIONS).map(|station| (station, 0, 1)).collect();
    plan.choices().majority_base = Base::Line("2".to_owned());
    let stations: Vec<u32> = (1..=STATIONS).collect();
    let mut world = World::open_4(&plan, &stations);
    stations.iter().for_each(|station| world.admit(*station, *station, 0..12));
    stations.iter().for_each(|station| world.close_4(*station, [12, 0]));
    assert!(world.seal_voting_4().is_accepted());
    stations.iter().for_each(|station| assert!(world.count_4(*station, &[10, 1, 1, 0, 0], &[]).is_accepted()));
    world
}

/// Records a plan with a method, and its dice roll.
pub(crate) fn start_audit(world: &mut World, constituencies: &[u32]) {
    record_plan(world, constituencies, |plan| BettingPlan::new(plan, AuditMethod::new(900_000, 0, 0)));
}

pub(crate) fn record_plan<B: Body>(world: &mut World, constituencies: &[u32], body: impl Fn(AuditPlan) -> B) {
    let roll_ms = world.time_ms + 60_000;
    let plan = body(AuditPlan { constituencies: constituencies.to_vec(), risk_limit_ppm: 50_000, roll_ms });
    let verdict = world.by_organisations(&[1, 2, 3], Scope::Election, &plan);
    assert!(verdict.is_accepted(), "{verdict}");
    world.time_ms = roll_ms;
    let seed = AuditSeed { plan: world.state.paper_audits()[0].id, dice: "31415926535897932384".to_owned() };
    assert!(world.by_organisations(&[1, 2, 3], Scope::Election, &seed).is_accepted());
}

pub(crate) fn form(fields: &str) -> FormData {
    let pairs = fields.split('&').filter_map(|field| field.split_once('='));
    pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
}

pub(crate) fn text_of(response: Response) -> String {
    let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
    String::from_utf8(runtime.block_on(axum::body::to_bytes(response.into_body(), usize::MAX)).unwrap().into()).unwrap()
}

#[derive(Clone)]
struct TestLedger(Arc<Mutex<World>>);

impl TestLedger {
    fn new(mut world: World, constituencies: &[u32]) -> Self {
        start_audit(&mut world, constituencies);
        Self(Arc::new(Mutex::new(world)))
    }

    fn state(&self) -> State {
        self.0.lock().state.clone()
    }

    fn record(&self, unit: UnitId, body: &impl Body, keys: &[(PublicKey, Key)]) -> Result<(), String> {
        let secrets = keys.iter().filter_map(|(_, key)| if let Key::Memory(key) = key { Some(&**key) } else { None });
        let verdict = self.0.lock().record(Scope::Unit(unit), &secrets.collect::<Vec<_>>(), body);
        if verdict.is_accepted() { Ok(()) } else { Err(verdict.to_string()) }
    }
}

impl BoardLedger for TestLedger {
    fn read(&self, _: Language) -> Result<State, String> {
        Ok(self.state())
    }

    fn submit(
        &self,
        unit: UnitId,
        (count, _): (&PileCount, bool),
        keys: &[(PublicKey, Key)],
        _: Language,
    ) -> Result<(), String> {
        self.record(unit, count, keys)
    }
}

/// A board whose members have created their keys on its page.
struct TestBoard {
    board: Board,
    ledger: TestLedger,
    folder: TempDir,
}

impl TestBoard {
    fn new(ledger: &TestLedger, organisations: &[u32]) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let board = Board::new(Box::new(ledger.clone()), ledger.state(), Vec::new(), open_folder(ledger, &folder));
        for organisation in organisations.iter().copied().map(organisation_name) {
            let fields = format!("organisation={organisation}&passphrase={PASSPHRASE}&passphrase-again={PASSPHRASE}");
            assert!(board.add_member(form(&fields), Language::En).status().is_redirection());
        }
        Self { board, ledger: ledger.clone(), folder }
    }

    fn requests(&self) -> Vec<KeyRequest> {
        read_requests(&OsDisk, self.folder.path(), &self.ledger.state().election_id()).unwrap()
    }

    /// Has an organisation assign the units of `stations` to its members of this board.
    fn assign(&self, organisation: u32, stations: &[u32]) {
        let name = organisation_name(organisation);
        let units: Vec<UnitId> = stations.iter().copied().map(unit).collect();
        let own = self.requests().into_iter().filter(|request| request.organisation == name);
        let grants = own.map(|request| request.grant(&self.ledger.state(), &units).unwrap()).collect();
        let body = Delegation::new(name, grants);
        assert!(self.ledger.0.lock().by_organisations(&[organisation], Scope::Election, &body).is_accepted());
        self.board.refresh(Language::En).unwrap();
    }

    fn with_all_units(ledger: &TestLedger) -> Self {
        let board = Self::new(ledger, &[2, 3]);
        let stations: Vec<u32> = ledger.state().definition().stations().keys().copied().collect();
        board.assign(2, &stations);
        board.assign(3, &stations);
        board
    }

    fn tasks(&self) -> Vec<Task> {
        self.board.refresh(Language::En).unwrap();
        self.board.view().assignments().into_keys().collect()
    }

    fn review(&self, task: Task, fields: &str) -> String {
        text_of(self.board.handle_count(task, form(&format!("step=review&condition=1&{fields}")), Language::En))
    }

    /// Signs a count as the first two members, and returns the page with its finding.
    fn sign(&self, task: Task, fields: &str) -> String {
        let signatures = format!("independent=yes&passphrase0={PASSPHRASE}&passphrase1={PASSPHRASE}");
        let signed = self.board.handle_count(task, form(&format!("step=sign&{signatures}&{fields}")), Language::En);
        assert!(signed.status().is_redirection(), "{}", text_of(signed));
        text_of(pages::render_finding(&self.board.view(), task, Language::En))
    }
}

fn open_folder(ledger: &TestLedger, folder: &TempDir) -> KeyFolder {
    KeyFolder::new(Arc::new(OsDisk), folder.path().to_owned(), ledger.state().election_id(), Arc::new(OsEntropy))
}

const TRUE_COUNT: &str = "condition=1&votes-1-1=10&votes-1-2=1&votes-1-3=1&total-1=12&line=12";
const SLIP: &str = "votes-1-1=1010&votes-1-2=1&votes-1-3=1";
const LINE_ERROR: &str = "id=\"line-error\"";

#[test]
fn a_typing_error_is_questioned_without_revealing_the_sum() {
    let board = TestBoard::with_all_units(&TestLedger::new(presidential(), &[1]));
    let task = board.tasks()[0];
    let page = board.review(task, &format!("{SLIP}&total-1=12&line=12"));
    assert!(page.contains("id=\"total-1-error\"") && !page.contains("1012"), "{page}");

    let added_up = format!("{SLIP}&total-1=1012&line=12");
    assert!(board.review(task, &added_up).contains(LINE_ERROR));
    assert!(board.review(task, &TRUE_COUNT.replace("line=12", "line=1212")).contains(LINE_ERROR));
    assert!(board.review(task, &TRUE_COUNT.replace("line=12", "line=13")).contains("id=\"sign\""));

    // A tick confirms only the figures that were questioned.
    assert!(board.review(task, &format!("{added_up}&recounted=yes&queried=12-1212")).contains(LINE_ERROR));
    assert!(board.review(task, &format!("{added_up}&recounted=yes&queried=1012-12")).contains("id=\"unbalanced\""));
}

/// A ledger that no server answers for.
struct UnreachableLedger;

impl BoardLedger for UnreachableLedger {
    fn read(&self, _: Language) -> Result<State, String> {
        Err("No server answers.".to_owned())
    }

    fn submit(&self, _: UnitId, _: (&PileCount, bool), _: &[(PublicKey, Key)], _: Language) -> Result<(), String> {
        Err("No server answers.".to_owned())
    }
}

#[test]
fn reloaded_list_shows_the_current_audit_or_says_that_it_cannot() {
    let reload = |board: &Arc<Board>| {
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        text_of(runtime.block_on(show_list(Shared(Arc::clone(board)), PageLanguage(Language::En))))
    };
    let ledger = TestLedger(Arc::new(Mutex::new(presidential())));
    let folder = tempfile::tempdir().unwrap();
    let open = |source: Box<dyn BoardLedger>| {
        Arc::new(Board::new(source, ledger.state(), Vec::new(), open_folder(&ledger, &folder)))
    };
    let connected = open(Box::new(ledger.clone()));
    let offline = open(Box::new(UnreachableLedger));
    assert!(!reload(&connected).contains("data-decision"));

    start_audit(&mut ledger.0.lock(), &[1]);
    let page = reload(&connected);
    assert!(page.contains("data-decision=\"counting\"") && !page.contains("out of date"), "{page}");
    let page = reload(&offline);
    assert!(page.contains("out of date. No server answers.") && page.contains("id=\"as-of\""), "{page}");
}

/// A ledger that accepts counts, but publishes nothing after the given state.
struct StalledLedger(TestLedger, Mutex<State>);

impl BoardLedger for StalledLedger {
    fn read(&self, _: Language) -> Result<State, String> {
        Ok(self.1.lock().clone())
    }

    fn submit(
        &self,
        unit: UnitId,
        (count, _): (&PileCount, bool),
        keys: &[(PublicKey, Key)],
        _: Language,
    ) -> Result<(), String> {
        self.0.record(unit, count, keys)
    }
}

#[test]
fn restarted_board_is_not_asked_again_for_a_count_that_awaits_publication() {
    let ledger = TestLedger::new(presidential(), &[1]);
    let mut test = TestBoard::with_all_units(&ledger);
    let task = test.tasks()[0];
    let restart = |test: &mut TestBoard, published: &State| {
        let folder = open_folder(&ledger, &test.folder);
        let stalled = StalledLedger(ledger.clone(), Mutex::new(published.clone()));
        test.board = Board::new(Box::new(stalled), published.clone(), folder.members().unwrap(), folder);
    };
    let published = ledger.state();
    restart(&mut test, &published);
    assert!(test.sign(task, TRUE_COUNT).contains("waiting to be published"));
    restart(&mut test, &published);
    assert!(!test.tasks().contains(&task) && test.board.view().awaits_publication(task));
    restart(&mut test, &ledger.state());
    assert!(!test.tasks().contains(&task) && !test.board.view().awaits_publication(task));
}

#[test]
fn another_boards_blind_count_replaces_an_impossible_one() {
    let ledger = TestLedger::new(presidential(), &[1]);
    let first = TestBoard::with_all_units(&ledger);
    let task = first.tasks()[0];
    let finding = first.sign(task, &format!("condition=1&{SLIP}&total-1=1012&line=12&recounted=yes&queried=1012-12"));
    assert!(finding.contains("data-finding=\"impossible\""), "{finding}");
    assert!(!first.tasks().contains(&task));

    let second = TestBoard::with_all_units(&ledger);
    let blank = text_of(second.board.handle_count(task, FormData::default(), Language::En));
    assert!(blank.contains("id=\"second\"") && !blank.contains("1010"), "{blank}");
    assert!(pages::render_finding(&second.board.view(), task, Language::En).status().is_redirection());
    assert!(second.sign(task, TRUE_COUNT).contains("data-finding=\"matches\""));
    while let Some(task) = first.tasks().pop() {
        first.sign(task, TRUE_COUNT);
    }
    let state = ledger.state();
    assert_eq!(status(&state).unwrap().decision, Decision::Confirmed);
    assert_eq!(state.paper_audits()[0].counts_of(task.unit, 1).count(), 2);
}

#[test]
fn a_board_counts_only_units_that_two_organisations_have_assigned() {
    let ledger = TestLedger::new(presidential(), &[1]);
    let task = TestBoard::with_all_units(&ledger).tasks()[0];
    let board = TestBoard::new(&ledger, &[2, 2, 3]);
    board.assign(2, &[task.unit.station]);
    assert_eq!(board.tasks(), []);
    board.assign(3, &[task.unit.station]);
    assert_eq!(board.tasks(), [task]);

    let sign = |fields: [&str; 2]| {
        let passphrases = fields.map(|field| format!("{field}={PASSPHRASE}")).join("&");
        board.board.handle_count(
            task,
            form(&format!("step=sign&independent=yes&{TRUE_COUNT}&{passphrases}")),
            Language::En,
        )
    };
    assert!(text_of(sign(["passphrase0", "passphrase1"])).contains("at least two organisations"));
    assert!(sign(["passphrase1", "passphrase2"]).status().is_redirection());
    assert_eq!(ledger.state().paper_audits()[0].counts[&task.unit].board.len(), 2);
    assert_eq!(open_folder(&ledger, &board.folder).members().unwrap().len(), 3);
}

#[test]
fn the_form_asks_only_for_the_piles_that_are_still_needed() {
    let mut plan = Plan4::newest();
    plan.untidy.withdrawn = Some((2, 2));
    let mut world = World::open_4(&plan, &[1, 2, 3, 4]);
    (1..=3).for_each(|station| world.admit(station, station, 0..20));
    world.admit(3, 1, 20..21);
    for (station, ballots) in [(1, 20), (2, 20), (3, 21), (4, 0)] {
        world.close_4(station, [ballots, 0]);
    }
    assert!(world.seal_voting_4().is_accepted());
    for station in [1, 2] {
        assert!(world.count_4(station, &[12, 7, 1, 0, 0], &[(2, [0; 5])]).is_accepted());
    }
    assert!(world.count_4(3, &[12, 7, 1, 0, 0], &[(1, [1, 0, 0, 0, 0])]).is_accepted());
    assert!(world.count_4(4, &[], &[(1, [0; 5]), (2, [0; 5])]).is_accepted());
    let board = TestBoard::with_all_units(&TestLedger::new(world, &[1, 2]));
    // The visitor's ballot is in the plan, but cannot change the outcome of its constituency.
    assert_eq!(board.ledger.state().paper_audits()[0].frozen.units[&unit(3)].cells.len(), 1);
    let task = *board.tasks().iter().find(|task| task.unit == unit(3)).unwrap();
    let page = text_of(board.board.handle_count(task, FormData::default(), Language::En));
    assert!(page.contains("total-2") && !page.contains("total-1"), "{page}");
    let finding = board.sign(task, "condition=1&votes-2-1=12&votes-2-2=7&votes-2-3=1&total-2=20");
    assert!(finding.contains("data-finding=\"matches\""), "{finding}");
    assert_eq!(board.ledger.state().paper_audits()[0].counts[&unit(3)].piles(), Some(&[2][..]));
}
