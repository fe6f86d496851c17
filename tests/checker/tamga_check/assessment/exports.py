"""What the notes about exports mean for a contest (export-notes.md)."""

from ..rules4.state import State
from .acts import find_endorsement

ELECT = 9
STATION_KINDS = ("station", "scanner")
REMOTE_KINDS = ("remote", "remote-scanner")


def has_complete_list(state: State, number: int) -> bool:
    if not state.is_protocols_only:
        return True
    log = state.exports
    declares = (act for act in state.acts if act["body"][4][0] == ELECT and act["scope"][1] == number)
    stated = [log.sealed, *(leaf for leaf, _ in log.completions), *(int(act["leaf"]) for act in declares)]
    return max(stated) > max(log.reopenings.get(0, 0), log.reopenings.get(number, 0))


def count_unfiled(state: State, number: int) -> int:
    """Returns the ballots of exports that may belong to a constituency, but to none of its stations."""
    log = state.exports
    confirmed = max((leaf for leaf, record in log.completions if find_endorsement(state, record)), default=0)
    rows = (place for place in {*log.claims, *log.restored} if place.kind == "row" and place.number in (0, number))
    unanswered = ([one.ballots for one in log.list_claims(row, state.cutoff) if one.leaf > confirmed] for row in rows)
    return log.unnamed[0] + log.unnamed[number] + sum(max(ballots, default=0) for ballots in unanswered)
