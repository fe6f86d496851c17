"""LegalAct and Case."""

from typing import Any

from ..hidden.cells import BALLOTS_MAX
from ..record import Record
from ..rules import legal
from ..rules.base import Refused, need
from . import choices, late
from .capacity import CONFIRM, RAISE_CAPACITY
from .ordered import OPEN_SUM
from .outcomes import find_outcome, is_certain_successor
from .recounts import restore_protocols
from .results import count_constituency
from .state import MEMBER, OBSERVER, ORGANISATION, TERRITORIAL, Decision, Flags, State, unit_of

VOUCHING_EFFECTS = (RAISE_CAPACITY, CONFIRM, late.CONFIRM_ADMISSIONS)
COMPLAINT = 1
FILED, EXAMINED, GRANTED, DISMISSED, WITHDRAWN, APPEALED = range(1, 7)


def judge_act(state: State, record: Record, time: int) -> Decision:
    _, _, _, _, (action, _), effective_ms, _, _ = record.body
    if action in VOUCHING_EFFECTS:
        state.require_two_organisations(record)
    else:
        need(state.is_by_commission_alone(record) or state.has_quorum(record), 200)

    def check_effect(_state: State, effect: list[Any], scope: list[int]) -> None:
        if action == RAISE_CAPACITY:
            constituency, ballots = effect[1]
            need(scope[0] == 3, 106)
            need(state.constituency(constituency) is not None and 1 <= ballots <= BALLOTS_MAX, 107)
        elif action == CONFIRM:
            need(scope[0] == 3, 106)
            protocol = state.get_hand_protocol(unit_of(scope))
            need(protocol is not None and protocol["id"] == effect[1][0], 107)
        elif action == late.CONFIRM_ADMISSIONS:
            late.check_confirmation(state, scope, effect[1][0])
        elif action == OPEN_SUM:
            need(scope[0] == 1 and state.constituency(scope[1]) is not None, 106)
        else:
            legal.check_effect(state, effect, scope)
        need(effective_ms == 0 or not must_apply_at_once(state, record), 107)
        need(find_origin(state, record)["body"][4][0] != OPEN_SUM or state.has_quorum(record), 200)

    flags, record_act = legal.judge_act(state, record, time, check_effect, find_effect_flags)

    def apply(leaf: int, time: int) -> None:
        record_act(leaf, time)
        origin = find_origin(state, record)
        if restores_protocols(state, record):
            restore_protocols(state, origin["scope"])
        elif origin["body"][4][0] == late.CONFIRM_ADMISSIONS:
            late.count_confirmed(state, unit_of(origin["scope"]), time)

    return flags, apply


def drop_acts(state: State, dropped: list[dict[str, Any]]) -> None:
    """Treats acts as never recorded. Only call this after the Archive seal, when no verdict reads an act any more."""
    origins = [follow_chain(state, act) for act in dropped]
    state.acts = [act for act in state.acts if act not in dropped]
    for origin in origins:
        if origin["body"][4][0] == legal.RECOUNT and state.rules >= 6:
            restore_protocols(state, origin["scope"])
        elif origin["body"][4][0] == late.CONFIRM_ADMISSIONS:
            late.count_confirmed(state, unit_of(origin["scope"]), state.time)


def find_origin(state: State, record: Record) -> dict[str, Any]:
    return follow_chain(state, {"body": record.body, "scope": record.scope})


def follow_chain(state: State, act: dict[str, Any]) -> dict[str, Any]:
    """Returns the act at the end of an act's chain of cancellations and suspensions, which may be its own."""
    while act["body"][4][0] in (legal.CANCEL, legal.SUSPEND):
        act = legal.find(state, act["body"][4][1][0])
    return act


def restores_protocols(state: State, record: Record) -> bool:
    is_about_order = record.body[4][0] != legal.RECOUNT and find_origin(state, record)["body"][4][0] == legal.RECOUNT
    return bool(state.rules >= 6 and is_about_order)


def must_apply_at_once(state: State, record: Record) -> bool:
    """Whether the act can change which protocol is in force, or whether it is blocked."""
    return find_origin(state, record)["body"][4][0] in VOUCHING_EFFECTS or restores_protocols(state, record)


def find_effect_flags(state: State, issuer: int, effect: list[Any], scope: list[int], time: int) -> Flags:
    action, content = effect
    if action not in (legal.ELECT, legal.LOT, legal.SUCCEED):
        flags: Flags = legal.effect_flags(state, issuer, effect, scope, time)
        return flags
    if state.rules >= 6:
        return []
    count = count_constituency(state, scope[1], time)
    if action == legal.SUCCEED:
        return [] if is_certain_successor(state, scope[1], count, content[0], content[1], time) else [(25, 0)]
    outcome = find_outcome(state, scope[1], count, time)
    if action == legal.ELECT:
        return [] if outcome.name == "elected" and outcome.elected == content[0] else [(23, 0)]
    return [] if outcome.name == "tied" and set(outcome.tied) <= set(content[0]) else [(24, 0)]


def judge_case(state: State, record: Record, time: int) -> Decision:
    need(state.list_classes(record) in ([ORGANISATION], [MEMBER], [OBSERVER], [TERRITORIAL]), 100)
    category, step, opened_by, deadline, target, act, _ = record.body
    need(FILED <= step <= APPEALED, 223)
    need(1 <= category <= 3 and (not target or target[:16] in state.ids), 107)
    need(not act or legal.find(state, act) is not None, 220)
    period = state.choices.deadlines[choices.COMPLAINT_DECISION]
    if category == COMPLAINT and period:
        # 0 keeps the case's deadline.
        deadline = time + period if step in (FILED, APPEALED) else 0
    if opened_by:
        return judge_case_step(state, record, deadline, time)
    need(step == FILED and not act, 223)
    own = sum(state.is_same_author(case["by"], record.author) for case in state.cases.values())
    room = legal.MOST - len(state.cases)
    need(room > 0 and state.leaves_room(record.author, own, room, legal.MOST_OF_A_STATION), 221)
    case = {"by": record.author, "scope": record.scope, "category": category, "state": FILED, "deadline": deadline}
    flags = state.flag_if_late(73, choices.COMPLAINT_FILING, time) if category == COMPLAINT else []
    return flags, lambda _leaf, _time: state.cases.update({record.id: {**case, "was_appealed": False}})


def judge_case_step(state: State, record: Record, deadline: int, time: int) -> Decision:
    category, step, opened_by, *_ = record.body
    case = state.cases.get(opened_by)
    if case is None:
        raise Refused(222)
    need((case["category"], case["scope"]) == (category, record.scope), 107)
    is_open = case["state"] not in (GRANTED, DISMISSED, WITHDRAWN)
    by_filer = state.is_same_author(record.author, case["by"])
    by_commission = state.is_by_commission_alone(record)
    if step == WITHDRAWN:
        need(is_open and by_filer, 223)
    elif step == APPEALED:
        need(not is_open and (by_filer or by_commission), 223)
    else:
        by_territory = state.list_classes(record) == [TERRITORIAL] and not case["was_appealed"]
        need(step != FILED and is_open and (by_commission or by_territory), 223)

    def effect(_leaf: int, _time: int) -> None:
        case.update(state=step, deadline=deadline or case["deadline"])
        case["was_appealed"] |= step == APPEALED

    return [(26, case["deadline"])] if is_open and 0 < case["deadline"] < time else [], effect
