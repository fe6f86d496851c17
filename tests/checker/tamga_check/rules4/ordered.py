"""The set of a further sum that an act orders (remote-totals.md, "Further sums")."""

from collections import Counter, defaultdict
from collections.abc import Callable

from ..hidden.context import UnitId
from ..rules.base import need
from ..rules.legal import in_force
from .state import CellSet, SetCell, State

OPEN_SUM = 13
RELEASES_MAX = 8
SECRET, KNOWN, SHOWN = range(3)
ADDED, REMOVED, CORRECTED, GROWN, SHRUNK = range(5)
# Whether each set contains something, oldest first.
Membership = tuple[bool, ...]
# The ballots of each group, by who knows them.
Groups = dict[Membership, Counter[int]]


def find_unused_order(state: State, constituency: int, time: int) -> int | None:
    acts = (act for act in in_force(state, time) if act["scope"][:2] == [1, constituency])
    latest = max((int(act["leaf"]) for act in acts if act["body"][4][0] == OPEN_SUM), default=0)
    used = max((release.order or 0 for release in state.remote_totals[constituency].releases), default=0)
    return latest if latest > used else None


def find_membership(sets: list[CellSet], unit: UnitId, cell: SetCell | None) -> Membership:
    return tuple(cell is not None and unit in one and one[unit][:2] == cell[:2] for one in sets)


class History:
    """The sets that a constituency has released."""

    def __init__(self, state: State, earlier: list[CellSet], classify: Callable[[UnitId], int]) -> None:
        need(len(earlier) < RELEASES_MAX, 250)
        self.state = state
        self.earlier = earlier
        self.classify = classify
        self.latest = earlier[-1] if earlier else {}

    def allows(self, cells: CellSet) -> bool:
        sets = [*self.earlier, cells]
        by_cell: Groups = defaultdict(Counter)
        by_ballot: Groups = defaultdict(Counter)
        for unit in {unit for one in sets for unit in one}:
            knowledge = self.classify(unit)
            for cell in {one[unit][:2]: one[unit] for one in sets if unit in one}.values():
                by_cell[find_membership(sets, unit, cell)][knowledge] += cell.ballots
            sizes = [one[unit].ballots if unit in one else 0 for one in sets]
            for ballot in range(max(sizes)):
                by_ballot[tuple(ballot < size for size in sizes)][knowledge] += 1
        return bool(cells) and self._are_safe(by_cell) and self._are_safe(by_ballot)

    def _are_safe(self, groups: Groups) -> bool:
        changed = {sets[:-1] for sets in groups if not self.earlier or sets[-1] != sets[-2]}
        tested = [ballots for sets, ballots in groups.items() if all(sets[:-1]) or sets[:-1] in changed]
        may_show = self.state.may_show
        return all(may_show(one[SECRET] + one[KNOWN]) and (not one[SECRET] or may_show(one[SECRET])) for one in tested)

    def list_batches(self, cells: CellSet) -> list[list[UnitId]]:
        batches = defaultdict(list)
        for unit in self.latest | cells:
            old, new = self.latest.get(unit), cells.get(unit)
            if old is None or new is None:
                change = ADDED if old is None else REMOVED
            elif old[:2] == new[:2]:
                continue
            else:
                change = CORRECTED if old.ballots == new.ballots else GROWN if old.ballots < new.ballots else SHRUNK
            memberships = [find_membership(self.earlier, unit, cell) for cell in (old, new)]
            batches[(change, self.classify(unit), *memberships)].append(unit)
        return [batches[key] for key in sorted(batches)]

    def choose_set(self, countable: CellSet) -> CellSet:
        batches = self.list_batches(countable)
        if batches and self.allows(countable):
            return countable
        changed = {unit for batch in batches for unit in batch}
        unchanged = {unit: cell if unit in changed else countable[unit] for unit, cell in self.latest.items()}
        chosen = unchanged
        for batch in batches:
            cells = {unit: cell for unit, cell in chosen.items() if unit not in batch}
            cells |= {unit: countable[unit] for unit in batch if unit in countable}
            if self.allows(cells):
                chosen = cells
        need(chosen != unchanged, 249)
        return chosen
