//! The simulator's own account of the paper audit, from the plans' protocols and the boards' counts.
//!
//! Which plan applies, which units the dice draw, the risk and the decision come from the product, whose method other
//! tests compare with outside implementations. Every number of units and ballots is counted here.

use super::expected::{RightValue, Whose};
use std::collections::BTreeSet;
use tamga_election_simulator::{OwnBase, OwnCount};
use tamga_ledger::kinds::{ActEffect, AuditMethod, BallotCondition, Basis};
use tamga_ledger::record::UnitId;
use tamga_ledger::state::{PaperAudit, RecordedAuditCount, State};
use tamga_ledger::tally::Outcome;
use tamga_paper_audit::{ConstituencyAudit, Decision};
use tamga_test_election as kit;

/// The seeds of the keys with which the stories' first board signs.
pub(super) const BOARD_KEYS: [u32; 2] = [40_000, 40_001];

/// The audits of all constituencies that a plan names.
pub(super) struct OwnAudit<'a> {
    contests: Vec<ContestAudit<'a>>,
    /// Whether a recount was ever ordered, which can decide between two boards and ask for further counts.
    has_recount: bool,
}

struct ContestAudit<'a> {
    plan: &'a PaperAudit,
    report: ConstituencyAudit,
    piles: Vec<Pile>,
}

/// One unit's ballots for one constituency.
struct Pile {
    unit: UnitId,
    ballots: u64,
    draws: u32,
    /// For each count, whether it found the protocol's figures.
    matches: Vec<bool>,
    /// Whether the first count has more ballots or signatures than the unit can have had.
    is_first_impossible: bool,
    /// Whether the first board may make the next count.
    is_for_board: bool,
}

impl Pile {
    /// Returns `None` if the unit can have had no ballots or signatures that the audit could check.
    fn new(
        state: &State,
        count: &OwnCount,
        plan: &PaperAudit,
        report: &ConstituencyAudit,
        unit: UnitId,
    ) -> Option<Self> {
        let contest = report.constituency;
        let frozen = &plan.frozen.units[&unit];
        let own = count.units.iter().find(|own| own.station == unit.station && own.unit == unit.unit)?;
        let is_current = state.unit(unit)?.protocol(Basis::Hand).is_some_and(|one| one.id == frozen.protocol);
        let shown = (frozen.shown == contest).then_some(if is_current { &own.hand.counts } else { &frozen.counts });
        let cell = frozen.cells.iter().find(|cell| cell.constituency == contest).filter(|_| shown.is_none());
        let stated = shown.map_or(cell.map_or(0, |cell| cell.ballots.into()), |counts| counts.iter().sum::<u64>());
        let most = stated.max(shown.map_or(cell.map_or(0, |cell| cell.admitted), |_| frozen.admitted));
        let unopened = if cell.is_some_and(|cell| !cell.is_in_total) { stated } else { 0 };

        let has_line = count.base == OwnBase::Signatures;
        let line_max = most.max(frozen.line);
        let roll = if unit.unit == 1 && own.contest == contest { own.roll } else { 0 };
        let turnout_max = plan.method.map_or(0, |method| u64::from(method.turnout_max_ppm));
        let may_omit_voters = (roll * turnout_max).div_ceil(1_000_000) > most;
        // An election that has failed for these reasons has done so whatever the signatures are.
        let needs_line = has_line && !matches!(report.outcome, Outcome::FailedCancelled | Outcome::FailedAgainstAll);
        if most == unopened && !may_omit_voters && !(needs_line && line_max > 0) {
            return None;
        }

        let counts: Vec<&RecordedAuditCount> = plan.counts_of(unit, contest).collect();
        let is_read = |one: &RecordedAuditCount| {
            one.condition == BallotCondition::Intact && (shown.is_some() || !one.mismatches.contains(&contest))
        };
        let is_equal = |one: &RecordedAuditCount| {
            shown.is_none_or(|stated| *stated == one.counts) && (!has_line || one.line == frozen.line)
        };
        let is_too_large = |one: &RecordedAuditCount| {
            (shown.is_some() && one.counts.iter().sum::<u64>() > most) || one.line > line_max
        };
        let board = BOARD_KEYS.map(|seed| kit::id(&kit::key(seed)));
        Some(Self {
            unit,
            ballots: stated - unopened,
            draws: report.sample.iter().find(|one| one.unit == unit).map_or(0, |one| one.draws),
            matches: counts.iter().map(|one| is_read(one) && is_equal(one)).collect(),
            is_first_impossible: counts.first().is_some_and(|one| is_read(one) && is_too_large(one)),
            is_for_board: board.iter().all(|key| state.may_count(key, unit))
                && counts.iter().all(|one| !one.signers().contains(&board[0])),
        })
    }

    fn awaits_second_count(&self) -> bool {
        self.is_first_impossible && self.matches.len() == 1
    }

    fn is_counted(&self) -> bool {
        !self.matches.is_empty() && !self.awaits_second_count()
    }

    /// Returns whether the count that stands differs. A second count only replaces an impossible one.
    fn differs(&self) -> bool {
        self.is_counted() && self.matches[usize::from(self.is_first_impossible)..].contains(&false)
    }
}

impl ContestAudit<'_> {
    /// Returns whether the sample has this pile, and the audit still waits for a usable count of it.
    fn is_due_in_sample(&self, pile: &Pile) -> bool {
        let is_open =
            matches!(self.report.decision, Decision::Counting | Decision::DrawMore | Decision::CountEverything);
        is_open && !pile.is_counted() && (pile.draws > 0 || pile.awaits_second_count())
    }

    fn is_due(&self, pile: &Pile) -> bool {
        let is_full_count = self.report.decision == Decision::CountEverything && !self.report.is_inconclusive;
        self.is_due_in_sample(pile) || (is_full_count && !pile.is_counted())
    }

    /// Returns whether a board must count this pile now.
    fn needs_board(&self, pile: &Pile) -> bool {
        let is_over =
            matches!(self.report.decision, Decision::Confirmed | Decision::AwaitingEndorsement | Decision::Restart);
        if pile.awaits_second_count() { !is_over } else { self.is_due(pile) && !self.report.is_inconclusive }
    }
}

impl<'a> OwnAudit<'a> {
    pub(super) fn new(state: &'a State, count: &OwnCount) -> Self {
        let audit_contest = |report: ConstituencyAudit| {
            let plan = state.paper_audit(&report.plan).unwrap();
            let piles = plan.frozen.units.keys().filter_map(|unit| Pile::new(state, count, plan, &report, *unit));
            ContestAudit { piles: piles.collect(), plan, report }
        };
        let reports = tamga_paper_audit::status(state).into_iter().flat_map(|status| status.constituencies);
        Self {
            contests: reports.map(audit_contest).collect(),
            has_recount: state.acts().iter().any(|one| matches!(one.act.effect, ActEffect::Recount)),
        }
    }

    /// Returns the units that have a pile for which `is_wanted` holds.
    fn list_units(&self, is_wanted: impl Fn(&ContestAudit<'a>, &Pile) -> bool) -> BTreeSet<UnitId> {
        let piles = self.contests.iter().flat_map(|contest| contest.piles.iter().map(move |pile| (contest, pile)));
        piles.filter(|(contest, pile)| is_wanted(contest, pile)).map(|(_, pile)| pile.unit).collect()
    }

    /// Counts the units in which a pile is counted and none is due.
    fn count_finished_units(&self) -> usize {
        self.list_units(|_, pile| pile.is_counted()).difference(&self.list_units(ContestAudit::is_due)).count()
    }

    /// Returns the right value of one of the audit's figures, or `None` for any other name.
    pub(super) fn find(&self, name: &str, whose: &Whose) -> Option<RightValue> {
        let own = || self.contests.iter().filter(|one| whose.contest.is_none_or(|own| own == one.report.constituency));
        let piles = || own().flat_map(|contest| &contest.piles);
        let pile =
            || piles().find(|pile| (Some(pile.unit.station), Some(pile.unit.unit)) == (whose.station, whose.unit));
        let methods = |field: fn(AuditMethod) -> u32| own().filter_map(|one| one.plan.method).map(field).min();
        let is_for_board = |contest: &ContestAudit<'a>, pile: &Pile| contest.needs_board(pile) && pile.is_for_board;
        let value = match name {
            "units-frozen" => own().flat_map(|one| one.plan.frozen.units.keys()).collect::<BTreeSet<_>>().len(),
            "units-counted" => self.count_finished_units(),
            "units-drawn" => self.count_finished_units() + self.list_units(ContestAudit::is_due_in_sample).len(),
            "piles" => piles().count(),
            "piles-counted" => piles().filter(|pile| pile.is_counted()).count(),
            "frozen-ballots" => pile().map_or(0, |pile| pile.ballots as usize),
            "draws" => pile().map_or(0, |pile| pile.draws as usize),
            "discrepancies" => {
                let is_own =
                    |contest: &ContestAudit<'a>| whose.contest.is_none_or(|own| own == contest.report.constituency);
                let most = self.list_units(|contest, pile| is_own(contest) && pile.differs()).len();
                // A recount that agrees with one of two boards overrules the other.
                let is_certain = |pile: &Pile| !self.has_recount || !pile.matches.contains(&true);
                let fewest = self.list_units(|contest, pile| is_own(contest) && pile.differs() && is_certain(pile));
                return Some(RightValue::Between(fewest.len() as u64, most as u64));
            }
            "contests-audited" => self.contests.len(),
            "contests-confirmed" => own().filter(|one| one.report.decision == Decision::Confirmed).count(),
            "risk" => own().map(|one| one.report.risk_ppm.div_ceil(100)).max().unwrap_or(0) as usize,
            "risk-limit" => own().map(|one| one.plan.plan.risk_limit_ppm / 100).max().unwrap_or(0) as usize,
            "stake" => methods(|method| method.stake_ppm / 100).unwrap_or(0) as usize,
            "draws-max" => methods(|method| method.draws_max).unwrap_or(0) as usize,
            "turnout-max" => methods(|method| method.turnout_max_ppm / 100).unwrap_or(0) as usize,
            "units-for-board" => {
                let in_plan = |leaf: u64| self.list_units(|one, pile| one.plan.leaf == leaf && is_for_board(one, pile));
                let plans: BTreeSet<u64> = own().map(|one| one.plan.leaf).collect();
                plans.into_iter().map(|leaf| in_plan(leaf).len()).sum()
            }
            "units-elsewhere" => {
                let units =
                    self.list_units(ContestAudit::needs_board).difference(&self.list_units(is_for_board)).count();
                // The board also lists a unit as its own if it may make an optional count there.
                let has_optional = self.has_recount || own().any(|one| one.report.is_inconclusive);
                return Some(RightValue::Between(if has_optional { 0 } else { units as u64 }, units as u64));
            }
            _ => return None,
        };
        Some(RightValue::Exactly(value as u64))
    }
}
