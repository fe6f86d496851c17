//! The paper audit on small ledgers. At each step, `tamga` and the Python checker must compute the same status.

mod acts;
pub(crate) mod boards;
mod method;

use crate::prelude::*;
use tamga_author::counting::hide_cells;
use tamga_ledger::definition::{AgainstAllRule, Base, CancelledLimit, StruckVotes};
use tamga_ledger::kinds::BallotCondition;
use tamga_paper_audit::{ConstituencyAudit, Finding, remaining_units};
use tamga_platform::calendar::BishkekTime;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_test_election::tools::checker_python;
use tamga_test_election::{World, unit};

const STATIONS: u32 = 24;
const REPORTED: [u64; 5] = [10, 1, 1, 0, 0];

#[derive(Clone)]
struct Election {
    world: World,
}

impl Election {
    fn open(plan: &Plan4, stations: &[u32]) -> Self {
        Self { world: World::open_4(plan, stations) }
    }

    /// A presidential election whose majority is measured against line 2. Every station reports [`REPORTED`].
    fn presidential() -> Self {
        let mut plan = Plan4 { single_constituency: true, majority: true, ..Plan4::new() };
        plan.founding.stations = (1..=STATIONS).map(|station| (station, 0, 1)).collect();
        let choices = plan.choices();
        choices.majority_base = Base::Line("2".to_owned());
        choices.share_base = Base::Line("2".to_owned());
        choices.against_all = AgainstAllRule::FailsIfAhead;
        choices.cancelled = CancelledLimit::new(1, 3, StruckVotes::Counted);
        Self::counted(&plan, REPORTED)
    }

    /// Plays an election in which every station admits twelve voters and reports these counts.
    fn counted(plan: &Plan4, counts: [u64; 5]) -> Self {
        let stations: Vec<u32> = (1..=STATIONS).collect();
        let mut election = Self::open(plan, &stations);
        let world = &mut election.world;
        stations.iter().for_each(|station| world.admit(*station, *station, 0..12));
        stations.iter().for_each(|station| world.close_4(*station, [12, 0]));
        assert!(world.seal_voting_4().is_accepted());
        stations.iter().for_each(|station| assert!(world.count_4(*station, &counts, &[]).is_accepted()));
        election
    }

    /// Two seats, at most one for each sex. Stations 3 and 4 have hidden cells for constituency 1.
    fn parliamentary() -> Self {
        let mut election = Self::open(&Plan4::new(), &[1, 2, 3, 4]);
        let world = &mut election.world;
        world.admit(1, 1, 0..20);
        world.admit(2, 2, 0..20);
        world.admit(3, 1, 20..26);
        world.admit(4, 2, 20..26);
        for (station, ballots) in [(1, 20), (2, 20), (3, 6), (4, 6)] {
            world.close_4(station, [ballots, 0]);
        }
        assert!(world.seal_voting_4().is_accepted());
        for station in [1, 2] {
            assert!(world.count_4(station, &[10, 6, 4, 0, 0], &[(2, [0; 5])]).is_accepted());
            assert!(world.count_4(station + 2, &[], &[(1, [3, 1, 2, 0, 0]), (2, [0; 5])]).is_accepted());
        }
        assert_eq!(world.release_totals(&[1, 2]), [1]);
        election
    }

    fn plan(&mut self) {
        let roll_ms = self.world.time_ms + 60_000;
        let plan = AuditPlan { constituencies: vec![1], risk_limit_ppm: 50_000, roll_ms };
        assert!(self.world.by_organisations(&[1, 2, 3], Scope::Election, &plan).is_accepted());
    }

    fn roll_dice(&mut self) {
        self.world.time_ms += 60_000;
        let seed = AuditSeed { plan: self.audit().plan, dice: "31415926535897932384".to_owned() };
        assert!(self.world.by_organisations(&[1, 2, 3], Scope::Election, &seed).is_accepted());
    }

    fn audit(&self) -> ConstituencyAudit {
        status(&self.world.state).unwrap().constituencies.remove(0)
    }

    fn remaining(&self) -> Vec<UnitId> {
        remaining_units(&self.world.state, &self.audit())
    }

    fn report(&mut self, unit: UnitId, change: impl FnOnce(&mut AuditCount)) {
        let condition = BallotCondition::Intact.code();
        let mut count = AuditCount { plan: self.audit().plan, condition, counts: vec![], mismatches: vec![], line: 0 };
        change(&mut count);
        let verdict = self.world.by_organisations(&[2, 3], Scope::Unit(unit), &count);
        assert!(verdict.is_accepted(), "{verdict}");
    }

    /// Reports the ballots of a presidential station.
    fn count(&mut self, unit: UnitId, counts: [u64; 5]) {
        self.report(unit, |count| {
            count.counts = counts.to_vec();
            count.line = 12;
        });
    }

    /// Counts whatever the audit asks for until it ends.
    fn finish(&mut self, paper: [u64; 5]) -> Decision {
        while let Some(unit) = self.remaining().pop() {
            self.count(unit, paper);
        }
        self.audit().decision
    }

    fn correct(&mut self, station: u32, counts: [u64; 5]) {
        let protocol = Protocol { explanation: 1, ..protocol_4(station, &counts, &[]) };
        assert!(self.world.file_protocol(station, &protocol).is_accepted());
    }

    fn write_copy(&self) -> Desk {
        let desk = Desk::new();

        self.world.write_copy(&desk.path("copy"));
        desk
    }

    fn tamga(&self, desk: &Desk, command: &str, options: &str) -> Ran {
        let line = format!("{command} copy --genesis {} {options}", self.world.state.election_id());
        desk.tamga(&line.split_whitespace().collect::<Vec<_>>())
    }

    /// Checks the decision, and returns the audit's status as JSON.
    #[track_caller]
    fn check_status(&self, decision: Decision) -> Value {
        let expected = status(&self.world.state).unwrap();
        assert_eq!(expected.decision, decision, "{expected:#?}");
        serde_json::to_value(expected).unwrap()
    }

    /// Checks the decision, and that `tamga audit` derives the same status from a copy.
    #[track_caller]
    fn assert_audit_agrees(&self, decision: Decision) {
        let expected = self.check_status(decision);
        let desk = self.write_copy();
        let ran = self.tamga(&desk, "audit", "--json");
        assert_eq!(serde_json::from_str::<Value>(&ran.out).unwrap()["paper_audit"], expected, "{ran:?}");
    }

    /// Checks that the Python checker derives the same status from a copy.
    #[track_caller]
    fn assert_python_agrees(&self, decision: Decision) {
        let expected = self.check_status(decision);
        let desk = self.write_copy();
        let python = Program::new(checker_python()).line("-B -m tamga_check paper-audit").arg(desk.path("copy"));
        let python = python.arg(self.world.state.election_id().to_string()).in_folder(repository_path("tests/checker"));
        assert_eq!(python.run_blocking().ended_with(0).json(), expected);
    }
}

#[test]
fn a_sample_grows_with_discrepancies_and_annulments_and_survives_corrections() {
    play_growing_sample(Election::assert_audit_agrees);
}

#[test]
fn the_dice_roll_is_shown_in_local_time_and_a_mistyped_year_is_refused() {
    let election = method::count_presidential(REPORTED);
    let desk = election.write_copy();
    let plan = |time: &str| {
        let options = format!("--roll-at {time} --by org1 --by org2 --by org3 --sequence 900 --out plan.cbor");
        election.tamga(&desk, "paper-audit plan", &options)
    };
    assert_prints(&plan("2702-01-26T14:00"), 2, &["2702-01-26 14:00 (UTC+6)", "check the date in --roll-at"]);
    assert!(!desk.path("plan.cbor").exists());

    let tomorrow = BishkekTime::new(SystemClock.now_ms() + 86_400_000);
    assert_prints(&plan(&format!("{}T14:00", tomorrow.date())), 0, &[]);
    let shown = desk.tamga(&["record", "show", "plan.cbor"]);
    assert_prints(&shown, 0, &[&format!("rolled at {} 14:00 (UTC+6)", tomorrow.date())]);
}

fn play_growing_sample(assert_agrees: fn(&Election, Decision)) {
    let mut election = Election::presidential();
    assert_eq!(status(&election.world.state), None);
    let desk = election.write_copy();
    let size = election.tamga(&desk, "paper-audit size", "");
    assert_prints(&size, 0, &["Draws: 6.", "of 24", "Smallest margin: 192"]);
    assert!(!size.out.contains("Constituency"), "{size:?}");
    assert_prints(&election.tamga(&desk, "paper-audit status", ""), 2, &["no paper audit has been planned"]);
    assert_prints(&election.tamga(&desk, "paper-audit size", "--constituency 2"), 2, &["constituency 2"]);

    election.plan();
    assert_eq!(election.audit().decision, Decision::AwaitingSeed);
    election.roll_dice();
    let first = election.audit();
    assert_eq!((first.decision, first.draws, first.risk_ppm), (Decision::Counting, 6, 1_000_000));

    // A correction after the dice roll neither changes the draw nor hides the discrepancy.
    let drawn = first.sample[0].unit;
    election.correct(drawn.station, [3, 8, 1, 0, 0]);
    assert_eq!(election.audit(), first);
    election.count(drawn, [3, 8, 1, 0, 0]);
    assert_agrees(&election, Decision::DrawMore);
    assert_eq!(election.finish(REPORTED), Decision::Confirmed);
    let confirmed = election.audit();
    assert!(confirmed.units_counted < STATIONS / 2 && (1..=50_000).contains(&confirmed.risk_ppm), "{confirmed:#?}");
    let desk = election.write_copy();
    let discrepancy = format!("{drawn:?}: Differs from the protocol (in the protocol: K (№ 1) +7; K (№ 2) −7)");
    for (command, options) in [("paper-audit status", ""), ("audit", "--html audit.html")] {
        assert_prints(&election.tamga(&desk, command, options), 0, &["Outcome confirmed", &discrepancy]);
    }
    assert!(std::fs::read_to_string(desk.path("audit.html")).unwrap().contains(&discrepancy));

    // Annulments take votes from the margins, so the same sample no longer suffices.
    let mut annulled = election.clone();
    for station in 1..=5 {
        let act = legal_act(&station.to_string(), Issuer::Central, ActEffect::Annul);
        assert!(annulled.world.by_organisations(&[1], Scope::Station(station), &act).is_accepted());
    }
    assert!(annulled.audit().draws > confirmed.draws);
    assert_agrees(&annulled, annulled.audit().decision);

    // A new outcome needs a new plan, and if the old outcome returns, so does its audit.
    let others: Vec<u32> = (1..=STATIONS).filter(|station| *station != drawn.station).take(9).collect();
    others.iter().for_each(|station| election.correct(*station, [0, 11, 1, 0, 0]));
    assert_agrees(&election, Decision::Restart);
    election.plan();
    election.roll_dice();
    assert_agrees(&election, Decision::CountEverything);
    election.correct(others[0], REPORTED);
    assert_eq!(election.audit(), confirmed);
}

#[test]
fn false_protocols_and_broken_seals_lead_to_a_full_count() {
    play_full_count(Election::assert_audit_agrees);
}

fn play_full_count(assert_agrees: fn(&Election, Decision)) {
    let mut election = Election::presidential();
    election.plan();
    election.roll_dice();

    let mut broken = election.clone();
    broken.report(broken.audit().sample[0].unit, |count| count.condition = BallotCondition::SealsBroken.code());
    assert_agrees(&broken, Decision::CountEverything);
    assert_eq!(broken.remaining().len() as u32, STATIONS - 1);
    assert_eq!(broken.finish(REPORTED), Decision::Confirmed);
    assert_eq!(broken.audit().risk_ppm, 0);

    // The votes are right here, but twice as many voters took part as the protocols say.
    let mut understated = election.clone();
    while let Some(unit) = understated.remaining().pop() {
        understated.report(unit, |count| {
            count.counts = REPORTED.to_vec();
            count.line = 24;
        });
    }
    assert_agrees(&understated, Decision::NotConfirmed);

    assert_eq!(election.finish([5, 6, 1, 0, 0]), Decision::NotConfirmed);
    let ran = election.tamga(&election.write_copy(), "paper-audit status", "");
    assert_prints(&ran, 1, &["Outcome not confirmed", "Units counted: 24 of 24"]);
}

#[test]
fn a_hidden_cell_that_does_not_match_counts_as_its_largest_error() {
    play_mismatched_cell(Election::assert_audit_agrees);
}

fn play_mismatched_cell(assert_agrees: fn(&Election, Decision)) {
    let mut election = Election::parliamentary();
    election.plan();
    election.roll_dice();
    assert_eq!(election.audit().named, [1, 2]);
    for station in [1, 2] {
        election.report(unit(station), |count| count.counts = vec![10, 6, 4, 0, 0]);
    }
    election.report(unit(3), |count| count.mismatches = vec![1]);
    let mismatch = election.audit().discrepancies().next().unwrap().count.clone().unwrap();
    assert_eq!((mismatch.finding, mismatch.taint_ppm), (Finding::HiddenMismatch, 1_000_000));
    assert!(mismatch.differences.is_empty());

    // The lead of 14 votes survives one cell of 6 ballots that is entirely wrong, but not two.
    let mut both = election.clone();
    both.report(unit(4), |count| count.mismatches = vec![1]);
    assert_agrees(&both, Decision::NotConfirmed);
    election.report(unit(4), |_| {});
    assert_agrees(&election, Decision::Confirmed);
}

#[test]
#[ignore = ".ci/run: needs the Python checker's packages"]
fn the_python_checker_derives_the_same_paper_audit_status() {
    for play in [play_growing_sample, play_full_count, play_mismatched_cell] {
        play(Election::assert_python_agrees);
    }
}

#[test]
fn the_printed_audit_code_opens_only_the_true_counts_of_its_unit() {
    let world = World::defined_4(&Plan4::newest());
    let election = world.state.election_id();
    let counts = CountsByConstituency::from([(1, vec![3, 1, 2, 0, 0])]);
    let seed = UnitSeed::new([0xab; 32]);
    let (cells, _) = hide_cells(&seed, &election, unit(4), world.state.definition(), &counts, None).unwrap();

    let desk = Desk::new();
    desk.write("unit.seed", &"ab".repeat(32));
    let line = format!("paper-audit code --seed unit.seed --station 4 --genesis {election} --json");
    let printed: Value = serde_json::from_str(&desk.tamga(&line.split(' ').collect::<Vec<_>>()).out).unwrap();
    let text = printed["code"].as_str().unwrap();
    let code = AuditCode::from_text(&text.to_uppercase(), &election, unit(4)).unwrap();
    assert_eq!(code.commit(1, &[3, 1, 2, 0, 0]).unwrap(), cells[0].commitment);
    assert_eq!(code.commit(2, &[0; 5]).unwrap(), cells[1].commitment);
    assert_ne!(code.commit(1, &[2, 2, 2, 0, 0]).unwrap(), cells[0].commitment);

    assert!(AuditCode::from_text(text, &election, unit(3)).is_none());
    let mistyped = format!("{}{}", if text.starts_with('0') { '1' } else { '0' }, &text[1..]);
    for wrong in [&mistyped, &text[5..], ""] {
        assert!(AuditCode::from_text(wrong, &election, unit(4)).is_none());
    }
}

#[test]
fn forecast_accepts_percentages_in_common_formats() {
    let desk = Desk::new();
    let forecast = |margin: &str| desk.tamga(&["paper-audit", "forecast", "--stations", "2500", "--margin", margin]);
    for margin in ["4", "4.0", "4,00 %"] {
        assert_prints(&forecast(margin), 0, &["Draws: 127. Units to count: about 124 of 2500"]);
    }
    assert_prints(&forecast("0.01"), 0, &["all 2500"]);
    for margin in ["0", "101", "0.00001", "four", ""] {
        assert_prints(&forecast(margin), 2, &["write a percentage"]);
    }
}
