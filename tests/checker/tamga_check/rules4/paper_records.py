"""AuditPlan, AuditSeed and AuditCount: who signs a paper audit's records, and in which order."""

import re
from collections.abc import Container
from typing import Any

from ..hidden.context import UnitId
from ..record import Record
from ..rules.base import Refused, need
from ..rules.legal import annulled_units, out_before_seats
from . import choices
from .bounds import new_tally
from .capacity import count_admitted, is_confirmed
from .choices import ascends
from .delegation import list_signing_organisations
from .outcomes import Contest, find_outcome
from .paper_state import AuditCount, AuditMethod, FrozenCell, FrozenContest, FrozenUnit, PaperAudit
from .state import Decision, Protocol, State, count_flags, unit_of

DECIDED = ("elected", "second-round", "failed-against-all", "failed-cancelled", "failed-no-majority")
INTACT, BALLOTS_MISSING, SEALS_BROKEN = 1, 2, 3
PLANS_MAX = 64
RISK_LIMIT_PPM_MAX = 200_000
DRAWS_MAX = 10_000


def judge_plan(state: State, record: Record, time: int) -> Decision:
    need(state.has_quorum(record), 200)
    method = AuditMethod(*record.body[1]) if record.kind_version == 2 else None
    numbers, risk_limit_ppm, roll_ms = record.body[0] if method else record.body
    need(numbers and ascends(numbers) and all(state.constituency(number) is not None for number in numbers), 107)
    need(1 <= risk_limit_ppm <= RISK_LIMIT_PPM_MAX, 107)
    if method:
        need(500_000 <= method.stake_ppm <= 1_000_000 and method.draws_max <= DRAWS_MAX, 107)
        need(method.turnout_max_ppm <= 1_000_000, 107)
    now = state.highest_time(time)
    need(roll_ms >= now + state.genesis[11], 292)
    need(len(state.paper_audits) < PLANS_MAX, 221)
    rolls = {station: voters for station in state.stations if method and (voters := state.count_roll(station))}
    annulled = sorted(annulled_units(state, time))
    audit = PaperAudit(record.id, state.size, risk_limit_ppm, roll_ms, [], {}, annulled, method=method, rolls=rolls)
    audit.listed = numbers
    if state.rules >= 6:
        audit.countable = freeze_protocols(state, numbers)
    else:
        audit.contests = [freeze_contest(state, number, time) for number in numbers]
        need(all(contest.outcome in DECIDED for contest in audit.contests), 290)
        need(not any(has_had_its_roll(state, contest, time) for contest in audit.contests), 293)
        audit.countable = audit.units = freeze_units(state, numbers, time, rolls)
    return [], lambda _leaf, _time: state.paper_audits.append(audit)


def has_had_its_roll(state: State, contest: FrozenContest, time: int) -> bool:
    """Whether the dice of an earlier plan for the same outcome were rolled, or were due to be."""
    same = [(audit, one) for audit, one in list_plans(state, contest.constituency) if one.has_same_outcome(contest)]
    earlier = [audit for audit, frozen in same if state.rules == 4 or frozen.has_same_runners(contest)]
    return bool(earlier) and (earlier[-1].dice is not None or earlier[-1].roll_ms <= state.highest_time(time))


def freeze_protocols(state: State, numbers: list[int]) -> dict[UnitId, FrozenUnit]:
    """Copies every hand protocol in force as it stands, which is all that a verdict of version 6 knows."""
    frozen = {}
    for unit in state.units:
        if protocol := state.get_hand_protocol(unit):
            frozen[unit] = freeze_unit(state, unit, protocol, numbers, ())
            frozen[unit].line = dict(protocol["lines"]).get(find_majority_line(state), 0)
    return frozen


def list_plans(state: State, constituency: int) -> list[tuple[PaperAudit, FrozenContest]]:
    """Returns the constituency's plans, oldest first, each with the result that it froze."""
    return [(audit, one) for audit in state.paper_audits for one in audit.contests if one.constituency == constituency]


def freeze_contest(state: State, number: int, time: int) -> FrozenContest:
    """Copies a constituency's current result, whether or not it is decided."""
    count = new_tally(state, number, time).count()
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


def freeze_units(state: State, numbers: list[int], time: int, rolls: Container[int] = ()) -> dict[UnitId, FrozenUnit]:
    """Copies the protocols in force. The halls of the stations in `rolls` keep their own cell even if it is empty."""
    tally = new_tally(state, numbers[0], time)
    protocols = sorted(tally.list_counted().items())
    frozen = {unit: freeze_unit(state, unit, one, numbers, rolls) for unit, one in protocols}
    # A line can be a base only if there is one constituency.
    if (code := find_majority_line(state)) is not None:
        for unit, one in frozen.items():
            one.line = tally.find_line(unit, code)
    return {unit: one for unit, one in frozen.items() if one.counts or one.cells or one.line}


def freeze_unit(
    state: State, unit: UnitId, protocol: Protocol, numbers: list[int], rolls: Container[int]
) -> FrozenUnit:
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
        if ballots or admitted or (number == home and unit[1] <= 1 and unit[0] in rolls):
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
    body, listed = record.body if record.kind_version == 2 else (record.body, None)
    need(listed is None or all(signer in state.delegations for signer in record.signers), 100)
    board = list_signing_organisations(state, record)
    need(len(board) >= 2, 280)
    plan, condition, counts, mismatches, line = body
    need(INTACT <= condition <= SEALS_BROKEN, 107)
    audit = require_audit(state, plan)
    unit = unit_of(record.scope)
    need(unit in audit.countable, 291)
    need((listed is None) == (audit.method is None), 107)
    piles = audit.listed if listed is None else listed
    need(piles and ascends(piles) and set(piles) <= set(audit.listed), 107)
    need(audit.dice is not None, 292)
    for constituency in piles:
        earlier = audit.counts_of(unit, constituency)
        need(len(earlier) < (2 if audit.method else 1), 293)
        need(all(set(count.signers).isdisjoint(record.signers) for count in earlier), 100)
    frozen = audit.countable[unit]
    if condition == INTACT:
        check_figures(state, frozen, piles, body)
        differing = sum(found != stated for found, stated in zip(counts, frozen.counts, strict=False))
        flags = count_flags((75, differing + len(mismatches) + (line != frozen.line)))
    else:
        need(not (counts or mismatches or line), 107)
        flags = [(76, condition)]
    signers = [] if listed is None else list(record.signers)

    def effect(leaf: int, _time: int) -> None:
        count = AuditCount(leaf, board, condition, counts, mismatches, line, listed, signers)
        if unit in audit.counts:
            audit.later_counts.setdefault(unit, []).append(count)
        else:
            audit.counts[unit] = count

    return flags, effect


def check_figures(state: State, frozen: FrozenUnit, piles: list[int], body: list[Any]) -> None:
    """Checks that a count of these piles publishes nothing that the frozen protocol hides."""
    _, _, counts, mismatches, line = body
    positions = len(frozen.counts) if frozen.shown in piles else 0
    need(len(counts) == positions and max([*counts, line]) <= 0xFFFFFFFF, 107)
    need(ascends(mismatches) and set(mismatches) <= set(piles) - {frozen.shown}, 107)
    code = find_majority_line(state)
    discloses = any(one[0] == code and one[2] == 1 for form in state.forms.values() for one in form[2])
    need(not line or (code is not None and (counts or not discloses)), 107)
    need(not counts or state.may_show(sum(counts)), 171)


def has_standing_discrepancy(state: State, audit: PaperAudit, constituency: int) -> bool:
    """Whether a board disagreed with a protocol about this constituency, and the unit has not put that right."""
    return any(
        differs(count, audit.units[unit], constituency) and not is_put_right(state, unit, audit.units[unit], count)
        for unit, count in audit.all_counts()
        if count.covers(constituency) and unit in audit.units
    )


def differs(count: AuditCount, frozen: FrozenUnit, constituency: int) -> bool:
    if count.condition != INTACT or count.line != frozen.line:
        return True
    return count.counts != frozen.counts if frozen.shown == constituency else constituency in count.mismatches


def is_put_right(state: State, unit: UnitId, frozen: FrozenUnit, count: AuditCount) -> bool:
    """Whether a later protocol has the board's figures, or has been confirmed by two organisations."""
    protocol = state.get_hand_protocol(unit)
    if protocol is None or protocol["id"] == frozen.protocol:
        return False
    code = find_majority_line(state)
    has_line = code is None or dict(protocol["lines"]).get(code) == count.line
    has_figures = bool(count.counts) and protocol["counts"] == count.counts and not count.mismatches and has_line
    return has_figures or is_confirmed(state, unit, protocol, state.time)
