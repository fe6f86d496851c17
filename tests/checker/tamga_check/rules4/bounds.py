"""The counts and the bound under revision 2 of the method (certain-results.md, "The bound")."""

from ..hidden.cells import BALLOTS_MAX
from ..hidden.context import UnitId
from ..rules.coverage import HAND
from ..rules.legal import annulled_units
from .capacity import find_maximum, get_unblocked_protocol, is_above_ceiling, is_confirmed
from .publication import find_ceiling
from .results import Count, Tally, add_counts, count_electorate
from .state import Protocol, State

ORDINARY = 0


class WiderTally(Tally):
    """Lets an outstanding unit hold at least what it states. This is all that changes for a version 5 ledger."""

    def find_maximum(self, unit: UnitId) -> int:
        return find_revised_maximum(self, unit)


class RevisedTally(WiderTally):
    """Also keeps shown counts in the totals."""

    def is_uncorroborated(self, unit: UnitId) -> bool:
        confirmed = is_confirmed(self.state, unit, self.protocols[unit], self.time)
        return is_above_ceiling(self.state, unit) and not confirmed

    def list_counted(self) -> dict[UnitId, Protocol]:
        if self.state.is_unofficial:
            return super().list_counted()
        annulled = annulled_units(self.state, self.time)
        protocols = ((unit, get_unblocked_protocol(self.state, unit, self.time)) for unit in self.units)
        return {unit: protocol for unit, protocol in protocols if protocol and unit not in annulled}

    def count(self) -> Count:
        count = super().count()
        remote = self.state.signed_totals.get((HAND, self.constituency))
        add_counts(count.votes, remote.counts if remote else None)
        if not self.state.has_bound(self.time):
            return count
        if remote is None:
            count.missing += self.state.get_remote_ceiling(self.constituency)
        elif not remote.counts:
            count.missing += remote.ballots
        settings = self.state.definition.protocols_only
        if settings and settings.electorate_lines:
            for unit in set(self.units) - self.protocols.keys() - annulled_units(self.state, self.time):
                count.roll_growth += max(self.find_maximum(unit) - count_electorate(self.state, unit[0]), 0)
        return count


def find_revised_maximum(tally: Tally, unit: UnitId) -> int:
    state = tally.state
    station = unit[0]
    if state.is_unofficial:
        return Tally.find_maximum(tally, unit)
    protocol = state.get_hand_protocol(unit)
    stated = tally.count_ballots(unit, protocol) if protocol else 0
    if state.is_protocols_only:
        return max(stated, find_ceiling(state, unit, tally.time))
    maximum = max(stated, find_maximum(state, unit, tally.constituency, tally.time))
    is_outstanding = unit not in tally.protocols and (protocol is not None or not state.is_unused(unit))
    if is_outstanding and not state.count_roll(station) and state.home(station) in (tally.constituency, 0):
        default = BALLOTS_MAX if state.stations[station][1] == ORDINARY else 0
        return max(maximum, state.get_ceiling(station) or default)
    return maximum


def new_tally(state: State, constituency: int, time: int) -> Tally:
    """Returns the tally of the revision that the ledger's rules version uses."""
    return (RevisedTally if state.rules >= 6 else Tally)(state, constituency, time)
