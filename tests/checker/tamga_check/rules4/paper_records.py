"""AuditPlan, AuditSeed and AuditCount: who signs a paper audit's records, and in which order."""

import re

from ..hidden.context import UnitId
from ..record import Record
from ..rules.base import Refused, need
from ..rules.legal import annulled_units, out_before_seats
from . import choices
from .capacity import count_admitted
from .choices import ascends
from .outcomes import Contest, find_outcome
from .paper_state import AuditCount, FrozenCell, FrozenContest, FrozenUnit, PaperAudit
from .results import Tally, count_constituency
from .state import Decision, Protocol, State, count_flags, unit_of

DECIDED = ("elected", "second-round", "failed-against-all", "failed-cancelled", "failed-no-majority")
INTACT, BALLOTS_MISSING, SEALS_BROKEN = 1, 2, 3
PLANS_MAX = 64
RISK_LIMIT_PPM_MAX = 200_000


def judge_plan(state: State, record: Record, time: int) -> Decision:
    need(state.has_quorum(record), 200)
    numbers, risk_limit_ppm, roll_ms = record.body
    need(numbers and ascends(numbers) and all(state.constituency(number) is not None for number in numbers), 107)
    need(1 <= risk_limit_ppm <= RISK_LIMIT_PPM_MAX, 107)
    now = state.highest_time(time)
    need(roll_ms >= now + state.genesis[11], 292)
    need(len(state.paper_audits) < PLANS_MAX, 221)
    contests = [freeze_contest(state, number, time) for number in numbers]
    for contest in contests:
        need(contest.outcome in DECIDED, 290)
    for contest in contests:
        plans = list_plans(state, contest.constituency)
        same = [(audit, frozen) for audit, frozen in plans if frozen.has_same_outcome(contest)]
        earlier = [audit for audit, frozen in same if state.rules == 4 or frozen.has_same_runners(contest)]
        need(not earlier or (earlier[-1].dice is None and earlier[-1].roll_ms > now), 293)
    units = freeze_units(state, numbers, time)
    annulled = sorted(annulled_units(state, time))

    def effect(leaf: int, _time: int) -> None:
        state.paper_audits.append(PaperAudit(record.id, leaf, risk_limit_ppm, roll_ms, contests, units, annulled))

    return [], effect


def list_plans(state: State, constituency: int) -> list[tuple[PaperAudit, FrozenContest]]:
    """Returns the constituency's plans, oldest first, each with the result that it froze."""
    return [(audit, one) for audit in state.paper_audits for one in audit.contests if one.constituency == constituency]


def freeze_contest(state: State, number: int, time: int) -> FrozenContest:
    """Copies a constituency's current result, whether or not it is decided."""
    count = count_constituency(state, number, time)
    outcome = find_outcome(state, number, count, time)
    contest = Contest(state, number, count, time)
    is_line = contest.base_kind == choices.LINE
    base = count.line_min if is_line else contest.find_displayed_base()
    return FrozenContest(
        constituency=number,
        outcome=outcome.name,
        elected=sorted(outcome.elected),
        advancing=sorted(outcome.advancing),
        disqualified=sorted(contest.struck),
        without_seat=sorted(out_before_seats(state, number, time)),
        counts=count.votes,
        missing=count.missing,
        excess=count.excess,
        base=base,
        base_max=count.line_max if is_line else base,
        annulled_min=count.cancelled_min,
        annulled_max=count.cancelled_max,
    )


def freeze_units(state: State, numbers: list[int], time: int) -> dict[UnitId, FrozenUnit]:
    annulled = annulled_units(state, time)
    tally = Tally(state, numbers[0], time)
    protocols = sorted(tally.protocols.items())
    frozen = {unit: freeze_unit(state, unit, one, numbers) for unit, one in protocols if unit not in annulled}
    # A line can be a base only if there is one constituency.
    if (code := find_majority_line(state)) is not None:
        for unit, one in frozen.items():
            one.line = tally.find_line(unit, code)
    return {unit: one for unit, one in frozen.items() if one.counts or one.cells or one.line}


def freeze_unit(state: State, unit: UnitId, protocol: Protocol, numbers: list[int]) -> FrozenUnit:
    frozen = FrozenUnit(protocol["id"], protocol["leaf"])
    home = state.home(unit[0])
    if protocol["counts"] and home in numbers:
        frozen.shown, frozen.counts = home, list(protocol["counts"])
        frozen.admitted = count_admitted(state, unit, home)
    for number in sorted(protocol["cells"].keys() & set(numbers)):
        ballots, commitment = protocol["cells"][number]
        admitted = count_admitted(state, unit, number)
        opened = [release for release in state.remote_totals[number].releases if release.counts is not None]
        released = opened[-1].cells.get(unit) if opened else None
        is_in_total = released is not None and released[:2] == (ballots, commitment)
        if ballots or admitted:
            frozen.cells.append(FrozenCell(number, ballots, admitted, commitment, is_in_total))
    return frozen


def find_majority_line(state: State) -> str | None:
    """Returns the code of the protocol line that a majority is measured against, if there is one."""
    kind, code = state.choices.majority_base
    return code if state.majority and kind == choices.LINE else None


def require_audit(state: State, plan: bytes) -> PaperAudit:
    for audit in state.paper_audits:
        if audit.id == plan:
            return audit
    raise Refused(291)


def judge_seed(state: State, record: Record, time: int) -> Decision:
    need(state.has_quorum(record), 200)
    plan, dice = record.body
    need(re.fullmatch("[0-9]{20,100}", dice), 107)
    audit = require_audit(state, plan)
    need(audit.dice is None, 293)
    need(time >= audit.roll_ms, 292)

    def effect(leaf: int, _time: int) -> None:
        audit.dice, audit.seed_leaf = dice, leaf

    return [], effect


def judge_count(state: State, record: Record, _time: int) -> Decision:
    need(len(record.signers) >= 2, 280)
    plan, condition, counts, mismatches, line = record.body
    need(INTACT <= condition <= SEALS_BROKEN, 107)
    audit = require_audit(state, plan)
    unit = unit_of(record.scope)
    need(unit in audit.units, 291)
    need(audit.dice is not None, 292)
    need(unit not in audit.counts, 293)
    frozen = audit.units[unit]
    if condition == INTACT:
        check_figures(state, audit, frozen, record)
        differing = sum(found != stated for found, stated in zip(counts, frozen.counts, strict=True))
        flags = count_flags((75, differing + len(mismatches) + (line != frozen.line)))
    else:
        need(not (counts or mismatches or line), 107)
        flags = [(76, condition)]
    board = sorted(state.signed_organisations(record))

    def effect(leaf: int, _time: int) -> None:
        audit.counts[unit] = AuditCount(leaf, board, condition, counts, mismatches, line, bool(flags))

    return flags, effect


def check_figures(state: State, audit: PaperAudit, frozen: FrozenUnit, record: Record) -> None:
    """Checks that a count publishes nothing that the frozen protocol hides."""
    _, _, counts, mismatches, line = record.body
    need(len(counts) == len(frozen.counts) and max([*counts, line]) <= 0xFFFFFFFF, 107)
    hidden = {contest.constituency for contest in audit.contests} - {frozen.shown}
    need(ascends(mismatches) and hidden.issuperset(mismatches), 107)
    code = find_majority_line(state)
    discloses = any(one[0] == code and one[2] == 1 for form in state.forms.values() for one in form[2])
    need(not line or (code is not None and (counts or not discloses)), 107)
    need(not counts or state.may_show(sum(counts)), 171)
