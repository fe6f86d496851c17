"""Endorsements, and the acts that may or may not end up in force (assessment.md, "Answers" and "Open acts")."""

import copy
from collections import defaultdict
from collections.abc import Iterator
from itertools import combinations
from typing import Any

from ..hidden.context import UnitId
from ..rules import legal
from ..rules4.state import State

Act = dict[str, Any]
COURT = 5
# The effects that change how a constituency's votes become its outcome.
CONSTITUENCY_EFFECTS = (legal.ANNUL, legal.STRIKE, legal.WITHDRAW, legal.LOT, legal.ELECT)


def get_effect(act: Act) -> int:
    return int(act["body"][4][0])


def covers(act: Act, unit: UnitId) -> bool:
    return act["scope"] in ([3, *unit], [2, unit[0], 0])


def find_endorsement(state: State, record: bytes) -> int:
    """Returns how many entries the endorsers of a record had seen, or 0 if it is not endorsed."""
    vouchers = state.vouchers.get(record, {})
    commission = next(iter(state.organisations))
    for leaf in sorted(vouchers.values(), reverse=True):
        names = [name for name, own in vouchers.items() if own >= leaf]
        if len(names) >= 2 and (commission in names or state.policy().satisfied_by_organisations(names)):
            return leaf
    return 0


class Acts:
    """The acts that stand whatever happens, and the open ones. Both lists are in the ledger's order."""

    def __init__(self, state: State) -> None:
        self.state = state
        self.firm: list[Act] = []
        self.open: list[Act] = []
        # For each act, the later ones that set it aside and may stand, and whether they may fall.
        attackers: dict[bytes, list[tuple[Act, bool]]] = defaultdict(list)
        for act in reversed(state.acts):
            is_pending = act["body"][5] > (state.archive_time or state.time)
            may_fall = is_pending or bool(attackers[act["id"]])
            may_stand = all(falls or self._is_weak(other, act) for other, falls in attackers[act["id"]])
            if not may_stand or (is_pending and state.archive_time):
                continue
            (self.open if may_fall else self.firm).insert(0, act)
            if get_effect(act) in (legal.CANCEL, legal.SUSPEND):
                attackers[act["body"][4][1][0]].append((act, may_fall))

    def _is_weak(self, act: Act, target: Act) -> bool:
        if get_effect(act) == legal.SUSPEND and not self.state.archive_time:
            return True
        is_protected = target["body"][2] >= COURT or not self.state.is_lone(target["id"], target["leaf"])
        return is_protected and self.state.is_lone(act["id"], act["leaf"])

    def is_cancelled_by_agreement(self, order: bytes) -> bool:
        cancellations = (act for act in self.firm if act["body"][4] == [legal.CANCEL, [order]])
        return any(find_endorsement(self.state, act["id"]) for act in cancellations)

    def has_open_annulment(self, unit: UnitId) -> bool:
        def annuls(act: Act) -> bool:
            return get_effect(act) == legal.ANNUL and covers(act, unit)

        return any(map(annuls, self.open)) and not any(map(annuls, self.firm))

    def has_open_recount(self, unit: UnitId) -> bool:
        """Whether an open order has no recount yet. Before version 6, any later protocol is one."""
        protocols = self.state.facts[unit].hand_protocols
        for act in self.open:
            if get_effect(act) == legal.RECOUNT and covers(act, unit):
                later = [one for one in protocols if one["leaf"] > act["leaf"]]
                if not any(self.state.rules < 6 or one["order"] == act["id"] for one in later):
                    return True
        return False

    def list_open(self, constituencies: list[int]) -> list[Act]:
        scopes = [[1, number, 0] for number in constituencies]
        return [act for act in self.open if get_effect(act) in CONSTITUENCY_EFFECTS and act["scope"] in scopes]

    def vary(self, varied: list[Act]) -> Iterator[State]:
        """Yields the state with each combination of these acts in force. All other acts stay as they are."""
        others = [act for act in legal.in_force(self.state, self.state.time) if act not in varied]
        others = [act for act in others if get_effect(act) not in (legal.CANCEL, legal.SUSPEND)]
        for size in range(len(varied) + 1):
            for chosen in combinations(varied, size):
                state = copy.copy(self.state)
                effective = [{**act, "body": [*act["body"][:5], 0, *act["body"][6:]]} for act in chosen]
                state.acts = sorted(others + effective, key=lambda act: int(act["leaf"]))
                yield state
