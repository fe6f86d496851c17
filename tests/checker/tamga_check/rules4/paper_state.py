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

    def has_same_outcome(self, other: "FrozenContest") -> bool:
        own = (self.constituency, self.outcome, self.elected, self.advancing)
        return own == (other.constituency, other.outcome, other.elected, other.advancing)

    def has_same_runners(self, other: "FrozenContest") -> bool:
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
    # Whether the record got flag 75 or 76.
    is_flagged: bool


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
    counts: dict[UnitId, AuditCount] = field(default_factory=dict)
