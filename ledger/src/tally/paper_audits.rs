//! Decides which paper audit applies to an outcome, and whether that outcome has had its dice roll.

use super::{CertainResult, FrozenContest, FrozenUnit, Outcome, majority_line};
use crate::kinds::BallotCondition;
use crate::record::UnitId;
use crate::rules::versions::Guard;
use crate::state::{Legal, PaperAudit, ProtocolInForce, RecordedAuditCount, State};

impl CertainResult {
    /// Returns whether ballots have decided this result, by a rule that paper audits support.
    #[must_use]
    pub const fn can_be_audited(&self) -> bool {
        self.is_decided() && !matches!(self.outcome, Outcome::Annulled | Outcome::NoVote) && self.calculation.is_none()
    }
}

impl State {
    /// Returns the paper audit that applies to `result`: the latest one that was planned for the same outcome. Returns
    /// `None` if there is none, for example because a correction has changed the winners.
    #[must_use]
    pub fn paper_audit_of(&self, result: &CertainResult) -> Option<&PaperAudit> {
        self.paper_audit_under(result, &self.legal())
    }

    /// Like [`paper_audit_of`](Self::paper_audit_of), for a caller that has the acts in force. If the outcome has
    /// several plans, it prefers one in which the same candidates were in the running. But a plan that has found a
    /// discrepancy keeps applying, so that striking a minor candidate cannot buy another roll.
    #[must_use]
    pub(crate) fn paper_audit_under(&self, result: &CertainResult, legal: &Legal) -> Option<&PaperAudit> {
        let is_current = |contest: &FrozenContest| contest.has_same_runners(&contest.under(legal));
        let has_outcome =
            |audit: &&PaperAudit| audit.frozen.contests.iter().any(|contest| contest.has_outcome_of(result));
        let mut plans = self.paper_audits().iter().filter(has_outcome);
        plans
            .find(|audit| self.has_standing_discrepancy(audit, result.constituency))
            .or_else(|| self.latest_audit(|contest| contest.has_outcome_of(result) && is_current(contest)))
            .or_else(|| self.latest_audit(|contest| contest.has_outcome_of(result)))
    }

    /// Returns the unit's hand protocol, if it is an unblocked recount that an act ordered, filed after entry `leaf`.
    #[must_use]
    pub(crate) fn ordered_recount_after(&self, unit: UnitId, leaf: u64) -> Option<&ProtocolInForce> {
        self.hand_protocol(unit).filter(|protocol| protocol.rank > 1 && !protocol.blocked && protocol.leaf > leaf)
    }

    fn latest_audit(&self, is_wanted: impl Fn(&FrozenContest) -> bool) -> Option<&PaperAudit> {
        self.paper_audits().iter().rfind(|audit| audit.frozen.contests.iter().any(&is_wanted))
    }

    /// Returns whether the outcome of `contest` has had its dice roll. Each outcome gets one, even if that roll is
    /// never recorded. Otherwise plans could be repeated until a sample misses the false protocols.
    pub(crate) fn has_had_dice_roll(&self, contest: &FrozenContest, time_ms: u64) -> bool {
        // Since version 5, an outcome among other candidates is a different one, because it needs other assertions.
        let ignores_runners = !self.enforces(Guard::NewAuditPlan);
        self.latest_audit(|other| {
            other.has_same_outcome(contest) && (ignores_runners || other.has_same_runners(contest))
        })
        .is_some_and(|audit| audit.seed.is_some() || audit.plan.roll_ms <= self.highest_time_ms(time_ms))
    }

    /// Returns whether a board of this audit has disagreed with a protocol about `constituency`, and the unit has not
    /// put that right.
    fn has_standing_discrepancy(&self, audit: &PaperAudit, constituency: u32) -> bool {
        audit.all_counts().filter(|(_, count)| count.covers(constituency)).any(|(unit, count)| {
            let Some(frozen) = audit.frozen.units.get(&unit) else { return false };
            count.differs(frozen, constituency) && !self.is_put_right(unit, frozen, count)
        })
    }

    /// Returns whether a later protocol has the board's figures, or has been confirmed by two organisations. Any other
    /// correction is only the station's word, and must not earn another roll.
    fn is_put_right(&self, unit: UnitId, frozen: &FrozenUnit, count: &RecordedAuditCount) -> bool {
        let Some(protocol) = self.hand_protocol(unit).filter(|protocol| protocol.id != frozen.protocol) else {
            return false;
        };
        let has_line = |code: &str| protocol.lines.iter().any(|line| line.code == code && line.value == count.line);
        let has_figures = !count.counts.is_empty()
            && protocol.counts == count.counts
            && count.mismatches.is_empty()
            && majority_line(&self.definition).is_none_or(has_line);
        has_figures || self.is_confirmed(unit)
    }
}

impl RecordedAuditCount {
    /// Returns whether the board found anything but the frozen figures in the pile of `constituency`.
    fn differs(&self, frozen: &FrozenUnit, constituency: u32) -> bool {
        self.condition != BallotCondition::Intact
            || self.line != frozen.line
            || self.mismatches.contains(&constituency)
            || (frozen.shown == constituency && self.counts != frozen.counts)
    }
}

impl PaperAudit {
    /// Returns the size of a station's roll when the plan was accepted. Returns 0 if the plan has no method.
    #[must_use]
    pub fn roll_of(&self, station: u32) -> u64 {
        self.frozen.roll_of(station)
    }
}
