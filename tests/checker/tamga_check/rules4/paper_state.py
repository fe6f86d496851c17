"""What the state keeps of a paper audit (RULES.md §14a). Candidates are given by ballot position, ascending."""

from dataclasses import dataclass, field

from ..hidden.context import UnitId


@dataclass
class FrozenContest:
    """A constituency's result when the plan was accepted."""

    constituency: int
    outcome: str
    elected: list[int]
    advancing: list[int]
    disqualified: list[int]
    without_seat: list[int]
    counts: list[int]
    missing: int
    excess: int
    base: int
    base_max: int
    annulled_min: int
    annulled_max: int

    def has_same_outcome(self, other: FrozenContest) -> bool:
        own = (self.constituency, self.outcome, self.elected, self.advancing)
        return own == (other.constituency, other.outcome, other.elected, other.advancing)

    def has_same_runners(self, other: FrozenContest) -> bool:
        return (self.disqualified, self.without_seat) == (other.disqualified, other.without_seat)


@dataclass
class FrozenCell:
    constituency: int
    ballots: int
    admitted: int
    commitment: bytes
    is_in_total: bool


@dataclass
class FrozenUnit:
    """A unit's hand protocol when the plan was accepted. `shown` is the constituency of `counts`, or 0."""

    protocol: bytes
    protocol_leaf: int
    shown: int = 0
    counts: list[int] = field(default_factory=list)
    admitted: int = 0
    cells: list[FrozenCell] = field(default_factory=list)
    line: int = 0


@dataclass
class AuditCount:
    leaf: int
    board: list[str]
    condition: int
    counts: list[int]
    mismatches: list[int]
    line: int
    # The constituencies that the board counted, and its keys' ids. There are none if the plan has no method.
    piles: list[int] | None = None
    signers: list[bytes] = field(default_factory=list)

    def covers(self, constituency: int) -> bool:
        return self.piles is None or constituency in self.piles


@dataclass(frozen=True)
class AuditMethod:
    """The figures that a plan with body version 2 adds."""

    stake_ppm: int
    draws_max: int
    turnout_max_ppm: int


@dataclass
class PaperAudit:
    """An accepted plan, with its dice and the boards' counts. `units` is in ascending order."""

    id: bytes
    leaf: int
    risk_limit_ppm: int
    roll_ms: int
    contests: list[FrozenContest]
    units: dict[UnitId, FrozenUnit]
    annulled: list[UnitId]
    dice: str | None = None
    seed_leaf: int | None = None
    # Each unit's first count, and those that followed it.
    counts: dict[UnitId, AuditCount] = field(default_factory=dict)
    later_counts: dict[UnitId, list[AuditCount]] = field(default_factory=dict)
    method: AuditMethod | None = None
    # The size of each station's roll, unless it is 0. Empty if the plan has no method.
    rolls: dict[int, int] = field(default_factory=dict)
    # The constituencies and units against which counts are judged. From version 6 on, fewer may be audited.
    listed: list[int] = field(default_factory=list)
    countable: dict[UnitId, FrozenUnit] = field(default_factory=dict)

    def counts_of(self, unit: UnitId, constituency: int) -> list[AuditCount]:
        """Returns the counts of one pile, oldest first."""
        return [count for count in self._list_counts(unit) if count.covers(constituency)]

    def all_counts(self) -> list[tuple[UnitId, AuditCount]]:
        """Returns all counts in ascending order of unit, and oldest first for each unit."""
        return [(unit, count) for unit in sorted(self.counts) for count in self._list_counts(unit)]

    def _list_counts(self, unit: UnitId) -> list[AuditCount]:
        return [self.counts[unit], *self.later_counts.get(unit, [])] if unit in self.counts else []
