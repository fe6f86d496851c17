"""Compares the outcomes that records state with the checker's own (certain-results.md, "Stated outcomes")."""

from typing import Literal, NamedTuple

from .counting import Results
from .record import Record
from .rules import legal
from .rules4 import claims
from .rules4.judge import Judge4
from .rules4.outcomes import Outcome, is_certain_successor
from .rules4.paper_records import DECIDED, freeze_contest, freeze_units, has_had_its_roll
from .rules4.state import Claim, Decision, State

COURT = 5
# The revision under which a quorum with the commission may state another outcome. It is the newest one.
QUORUM_REVISION = 4
Status = Literal["true", "false", "unconfirmed", "unknown-revision"]
FINDINGS = {
    "false": (107, "the record states an outcome that the protocols in force do not give"),
    "unknown-revision": (108, "the outcome cannot be checked, because its method is newer than this program"),
}


class Statement(NamedTuple):
    leaf: int
    id: bytes
    status: Status


class Auditor(Judge4):
    """A judge that also evaluates each accepted statement, after its verdict and before its effect."""

    def __init__(self) -> None:
        super().__init__()
        self.statements: list[Statement] = []

    def decide(self, record: Record, time: int) -> Decision:
        decision = super().decide(record, time)
        inner, claim = claims.split_claim(record)
        is_lot = self.rules >= 6 and inner.kind == claims.LEGAL_ACT and inner.body[4][0] == legal.LOT
        if claim or is_lot:
            status = evaluate(self, inner, claim, time)
            self.statements.append(Statement(self.size, record.id, status))
            if status == "unconfirmed":
                self.unconfirmed_acts.add(record.id)
        return self._freeze_results(inner, decision, time) if claim and inner.kind == claims.AUDIT_PLAN else decision

    def list_statements(self) -> list[Statement]:
        """Returns the statements, without the acts that an act in force cancels or suspends."""
        effects = (act["body"][4] for act in legal.in_force(self, self.time))
        set_aside = {content[0] for effect, content in effects if effect in (legal.CANCEL, legal.SUSPEND)}
        return [statement for statement in self.statements if statement.id not in set_aside]

    def list_findings(self) -> list[tuple[int, int, str]]:
        failed = [(one.leaf, *FINDINGS[one.status]) for one in self.list_statements() if one.status in FINDINGS]
        return [(number, leaf, text) for leaf, number, text in failed]

    def _freeze_results(self, plan: Record, decision: Decision, time: int) -> Decision:
        """Makes the plan audit each of its decided outcomes that has not had its roll of the dice."""
        flags, add_plan = decision
        results = Results(self, time)
        listed = [freeze_contest(self, number, time) for number in plan.body[0][0] if is_auditable(results, number)]
        kept = [contest for contest in listed if not has_had_its_roll(self, contest, time)]

        def effect(leaf: int, _time: int) -> None:
            assert add_plan is not None
            add_plan(leaf, time)
            audit = self.paper_audits[-1]
            audit.contests = kept
            if kept:
                audit.units = freeze_units(self, [contest.constituency for contest in kept], time, audit.rolls)

        return flags, effect


def is_auditable(results: Results, number: int) -> bool:
    return results.state.get_counting_rule(number) is None and results.find(number)[1].name in DECIDED


def evaluate(state: State, record: Record, claim: Claim | None, time: int) -> Status:
    """Evaluates a statement. Only a lot has no claim."""
    results = Results(state, time, revision=claim.revision if claim else None)
    if claim is None:
        _, outcome = results.find(record.scope[1])
        return "true" if outcome.name == "tied" and set(outcome.tied) <= set(record.body[4][1][0]) else "unconfirmed"
    if claim.revision > QUORUM_REVISION:
        return "unknown-revision"
    if record.kind == claims.LEGAL_ACT:
        return evaluate_act(results, record, claim.revision)
    if record.kind == claims.SEAL:
        return "true" if record.body[5] == results.compute_digest() else "false"
    can_be_audited = all(is_auditable(results, number) for number in record.body[0][0])
    return "true" if can_be_audited and claim.outcome == results.compute_digest() else "false"


def is_declared(outcome: Outcome, positions: list[int]) -> bool:
    return outcome.name in ("elected", "allocated", "adopted", "rejected") and outcome.winners == positions


def evaluate_act(results: Results, record: Record, revision: int) -> Status:
    state = results.state
    number = record.scope[1]
    _, _, issuer, _, (effect, content), *_ = record.body
    contest, outcome = results.find(number)
    if outcome.name in ("totals-only", "unknown-rule") or (effect == legal.SUCCEED and state.get_counting_rule(number)):
        return "unconfirmed"
    if effect == legal.SUCCEED:
        is_true = is_certain_successor(state, number, contest.count, content[0], content[1], results.time)
    else:
        is_true = is_declared(outcome, content[0])
    if is_true:
        return "true"
    may_differ = issuer >= COURT or (revision >= QUORUM_REVISION and state.count_commission_keys(record) > 0)
    return "unconfirmed" if may_differ and state.has_quorum(record) else "false"
