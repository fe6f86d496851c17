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
    acts = [act for act in state.acts if get_effect(act) not in LONE_EFFECTS or not state.is_lone(act["id"], act["leaf"])]
    endings = [ending for ending in state.exports.endings if state.is_lone(ending.record, ending.leaf)]
    if len(acts) == len(state.acts) and not endings:
        return None
    vouched = copy.copy(state)
    vouched.acts = acts
    vouched.exports = state.exports.undo(endings)
    return vouched
