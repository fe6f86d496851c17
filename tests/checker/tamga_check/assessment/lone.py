"""The state on which each contest is assessed a second time (assessment.md, "Lone records")."""

import copy

from ..rules import legal
from ..rules4.state import State
from .acts import get_effect

LONE_EFFECTS = (
    legal.ANNUL,
    legal.STRIKE,
    legal.WITHDRAW,
    legal.RECOUNT,
    legal.LOT,
    legal.ELECT,
    legal.CANCEL,
    legal.SUSPEND,
)


def drop_lone_records(state: State) -> State | None:
    """Returns the state without its lone records, or None if it has none. The protocols in force stay."""
    lone = [act for act in state.acts if get_effect(act) in LONE_EFFECTS and state.is_lone(act["id"], act["leaf"])]
    withdrawals = [one for one in state.exports.withdrawals if state.is_lone(one.record, one.leaf)]
    if not lone and not withdrawals:
        return None
    vouched = copy.copy(state)
    vouched.acts = [act for act in state.acts if act not in lone]
    vouched.exports = state.exports.undo(withdrawals)
    return vouched
