"""The commission's own acts that follow a ruling (assessment.md, "Rulings")."""

import copy

from ..rules import legal
from ..rules4.capacity import CONFIRM, list_ballots
from ..rules4.late import CONFIRM_ADMISSIONS
from ..rules4.state import State
from .acts import COURT, Act, Acts, covers, find_endorsement, get_effect

RAISE_CAPACITY = 11
VOUCHING_EFFECTS = (RAISE_CAPACITY, CONFIRM, CONFIRM_ADMISSIONS)
OVERRULING_EFFECTS = (legal.ANNUL, legal.CANCEL, legal.SUSPEND, legal.STRIKE, legal.WITHDRAW, legal.RECOUNT, legal.LOT)


def find_origin(state: State, act: Act) -> Act:
    while get_effect(act) in (legal.CANCEL, legal.SUSPEND):
        act = next(one for one in state.acts if one["id"] == act["body"][4][1][0])
    return act


def concerns(state: State, act: Act, number: int) -> bool:
    origin = find_origin(state, act)
    for unit in (unit for unit in state.list_units() if covers(origin, unit)):
        protocol = state.get_hand_protocol(unit)
        if state.home(unit[0]) == number or (protocol and list_ballots(state, unit, protocol).get(number)):
            return True
    return bool(origin["scope"] == [1, number, 0])


def is_ruling(state: State, act: Act) -> bool:
    is_endorsed = get_effect(act) not in VOUCHING_EFFECTS and bool(find_endorsement(state, act["id"]))
    return get_effect(act) != legal.EXTEND and (act["body"][2] >= COURT or is_endorsed)


def can_overrule(state: State, act: Act) -> bool:
    lots = [one for one in state.acts if get_effect(one) == legal.LOT and one["scope"] == act["scope"]]
    return get_effect(act) in OVERRULING_EFFECTS and lots[:1] != [act] and not find_endorsement(state, act["id"])


def is_part_of(state: State, act: Act, ruling: Act) -> bool:
    is_same = all(act["body"][field] == ruling["body"][field] for field in (0, 2, 3, 7))
    return is_same and not find_endorsement(state, ruling["id"])


def drop_later_acts(acts: Acts, own: int, numbers: list[int]) -> State | None:
    """Returns the state without the commission's own acts after a ruling, or None if it has none."""
    state = acts.state
    relevant = [act for act in state.acts if any(concerns(state, act, number) for number in numbers)]
    rulings = [act for act in relevant if is_ruling(state, act) and act in acts.firm + acts.open]
    declarations = list(legal.of_constituency(state, legal.ELECT, own, state.time))[-1:]
    accepted = sum(min(find_endorsement(state, act["id"]), act["leaf"]) for act in declarations)
    later = [
        act
        for act in relevant
        if act["leaf"] >= accepted
        and can_overrule(state, act)
        and any(ruling["leaf"] < act["leaf"] and not is_part_of(state, act, ruling) for ruling in rulings)
    ]
    if not later:
        return None
    earlier = copy.copy(state)
    earlier.acts = [act for act in state.acts if act not in later]
    return earlier
