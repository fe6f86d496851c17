"""A unit's accounts, each reduced to the figures in which it departs from the protocol in force."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from ..hidden.context import UnitId
from ..rules.coverage import MACHINE
from ..rules.sealing import VOTING
from ..rules4 import choices, parallel
from ..rules4.capacity import count_admitted, find_raised_capacity, list_ballots
from ..rules4.publication import add_lines
from ..rules4.seats import list_appointed
from ..rules4.state import Protocol, State

# Stands for all of a unit's piles but its own.
OTHER_PILES = -1


class Figure(NamedTuple):
    """What may be true of one pile instead of its protocol. `number` is its ballots, or the value of a line."""

    pile: int
    kind: Literal["counts", "unread", "size", "set-aside", "line", "electorate"]
    number: int = 0
    counts: tuple[int, ...] = ()


@dataclass
class Account:
    source: str
    leaf: int = 0
    figures: list[Figure] = field(default_factory=list)
    lines: dict[str, int] = field(default_factory=dict)
    difference: int = 0
    is_answered: bool = False
    # Whether this is a complete account of the number of ballots.
    attests_size: bool = False

    @property
    def differs(self) -> bool:
        return bool(self.figures or self.lines)

    def add(self, figure: Figure, ballots: int) -> None:
        if ballots:
            self.figures.append(figure)
            self.difference += ballots


def get_majority_line(state: State) -> str | None:
    kind, code = state.choices.majority_base
    return code if state.majority and kind == choices.LINE else None


def list_seats(state: State, unit: UnitId) -> list[tuple[list[bytes], int]]:
    """Returns the first keys to take each set of the unit's seats, with the number of those seats."""
    found = []
    for group in list_appointed(state, unit):
        seats = state.get_limits(unit[0]).seats if state.rules >= 5 else sum(leaf == group[0][0] for leaf, _ in group)
        found.append(([key for _, key in group[:seats]], seats))
    return found


def is_majority(state: State, members: list[bytes], seats: int, signers: list[bytes]) -> bool:
    """Whether the signers hold most of the seats, themselves or as successors whom the members chose."""
    signed = 0
    for key in members:
        while key not in signers and key in state.replaced_keys:
            key = state.replaced_keys[key]
        signed += key in signers and key not in state.imposed_keys
    return 2 * signed > seats


class Subject:
    """A unit and its protocol in force."""

    def __init__(self, state: State, unit: UnitId) -> None:
        self.state = state
        self.unit = unit
        self.recorded = state.get_unit(unit)
        self.facts = state.facts[unit]
        self.home = state.home(unit[0])
        self.copy_status, shown = parallel.weigh_copies(state, unit[0])
        self.protocol: Protocol | None = {**shown._asdict(), "cells": {}} if shown else state.get_hand_protocol(unit)
        self.counts: list[int] = self.protocol["counts"] if self.protocol else []
        self.ballots = Counter(list_ballots(state, unit, self.protocol) if self.protocol else {})
        self.piles = list(range(1, len(state.constituencies) + 1)) if state.has_roll else [self.home]
        self.has_admissions = state.has_roll and (state.rules >= 5 or any(map(state.count_roll, state.stations)))

    def compare(self, source: str, leaf: int, counts: list[int], lines: list[Any]) -> Account:
        account = Account(source, leaf)
        if counts:
            common = sum(map(min, counts, self.counts)) if self.counts else min(sum(counts), self.ballots[self.home])
            moved = max(sum(counts), self.ballots[self.home]) - common
            account.add(Figure(self.home, "counts", sum(counts), tuple(counts)), moved)
        own = dict(self.protocol["lines"]) if self.protocol else {}
        known = {line[0] for form in self.state.forms.values() for line in form[2]}
        account.lines = {code: value for code, value in lines if code in known and own.get(code, value) != value}
        if (code := get_majority_line(self.state)) and code in account.lines:
            account.figures.append(Figure(1, "line", account.lines[code]))
        if self.protocol and (settings := self.state.definition.protocols_only):
            electorate = sum({**own, **account.lines}[code] for code in settings.electorate_lines)
            if electorate != add_lines(self.protocol, settings.electorate_lines):
                account.figures.append(Figure(self.home, "electorate", electorate))
        return account

    def reject_pile(self, account: Account, pile: int, ballots: int) -> None:
        account.add(Figure(pile, "unread", ballots), max(ballots, self.ballots[pile]))

    def compare_cell(self, account: Account, pile: int, cell: tuple[int, bytes]) -> None:
        if not self.protocol or self.protocol["cells"].get(pile) != cell:
            self.reject_pile(account, pile, cell[0])

    def compare_sizes(self, source: str, sizes: dict[int, int], void: int = 0, is_complete: bool = True) -> Account:
        """Compares numbers of ballots or voters. Of those voters, `void` received no ballot."""
        others = [pile for pile in self.piles if pile != self.home]
        groups = {pile: others if pile == OTHER_PILES else [pile] for pile in sizes}
        gaps = {pile: stated - sum(self.ballots[one] for one in groups[pile]) for pile, stated in sizes.items()}
        shortfall = sum(max(gap, 0) for gap in gaps.values())
        missing = max(shortfall - void, 0)
        unexplained = max(void - shortfall, 0)
        surplus = shortfall - sum(gaps.values()) + unexplained if is_complete else 0
        account = Account(source, difference=max(missing, surplus), attests_size=is_complete and source != "unused-box")
        for group, gap in gaps.items():
            change = min(max(gap, 0), missing) - (max(-gap, 0) + unexplained if is_complete else 0)
            changed = ((pile, max(self.ballots[pile] + change, 0)) for pile in groups[group])
            account.figures += [Figure(pile, "size", size) for pile, size in changed if size != self.ballots[pile]]
        return account

    def split_voters(self, local: int, remote: int) -> dict[int, int]:
        if len(self.piles) == 1:
            return {1: local + remote}
        return {self.home: local, OTHER_PILES: remote} if self.home else {OTHER_PILES: local + remote}

    def count_corroborated(self, pile: int) -> int:
        raised = find_raised_capacity(self.state, self.unit, pile, self.state.time)
        return max(count_admitted(self.state, self.unit, pile), raised)


def list_accounts(subject: Subject) -> Iterator[Account]:
    """Yields every account but those of audit boards. The one in force is among them, and agrees with itself."""
    state, recorded, facts = subject.state, subject.recorded, subject.facts
    if state.is_unofficial:
        yield from list_parallel_accounts(subject)
        return
    for protocol in facts.hand_protocols:
        account = subject.compare("protocol", protocol["leaf"], protocol["counts"], protocol["lines"])
        for pile, cell in protocol["cells"].items():
            subject.compare_cell(account, pile, cell)
        yield account
    yield from list_accounts_of_voters(subject)
    if facts.reopened_by and not is_majority(state, *list_seats(state, (subject.unit[0], 1))[0], facts.reopened_by):
        yield subject.compare_sizes("unused-box", dict.fromkeys(subject.piles, 0))
    if recorded.last_batch:
        is_complete = recorded.complete and not facts.scanner_failed
        yield subject.compare_sizes("batches", dict(enumerate(recorded.papers, 1)), is_complete=is_complete)
    yield subject.compare("scanner", facts.opening_leaf, list(recorded.opened or []), [])
    if machine := recorded.protocols.get(MACHINE):
        yield subject.compare("scanner", machine["leaf"], machine["counts"], [])
    for copy in facts.copies:
        account = subject.compare("copy", copy.leaf, copy.counts, copy.lines)
        later = (one for one in facts.copies if one.leaf > copy.leaf and len(one.counts) >= len(copy.counts))
        account.is_answered = any(state.is_same_author(one.author, copy.author) for one in later)
        yield account


def list_accounts_of_voters(subject: Subject) -> Iterator[Account]:
    state, recorded = subject.state, subject.recorded
    void = len(recorded.voided)
    local, remote = recorded.reported[:2] if recorded.reported and subject.facts.has_final_report else (0, 0)
    reports_more = local + remote > recorded.identified + recorded.collisions
    if reports_more:
        yield subject.compare_sizes("stated-voters", subject.split_voters(local, remote), void)
    settings = state.definition.protocols_only
    if subject.protocol and settings and settings.took_part_lines:
        voters = add_lines(subject.protocol, settings.took_part_lines)
        yield subject.compare_sizes("stated-voters", {subject.home: voters})
    if not subject.has_admissions:
        return
    if VOTING not in state.seals:
        sizes = subject.split_voters(recorded.local + recorded.collisions, recorded.remote)
        yield subject.compare_sizes("admissions", sizes, void, recorded.status == "closed" and not reports_more)
        return
    admitted = {pile: count_admitted(state, subject.unit, pile) for pile in subject.piles}
    served = {pile: voters + recorded.collisions * (pile == subject.home) for pile, voters in admitted.items()}
    account = subject.compare_sizes("admissions", served, void)
    account.is_answered = any(size < subject.ballots[pile] for pile, _, size, _ in account.figures) and all(
        admitted[pile] < subject.ballots[pile] <= subject.count_corroborated(pile) for pile, *_ in account.figures
    )
    yield account


def list_parallel_accounts(subject: Subject) -> Iterator[Account]:
    state, home, station = subject.state, subject.home, subject.unit[0]
    ballots = subject.ballots[home]
    few = max(min(ballots, state.genesis[12]) - 1, 0)
    for copy in parallel.list_copies(state, station):
        account = subject.compare("copy", copy.leaf, copy.counts, copy.lines)
        if not copy.counts:
            subject.reject_pile(account, home, few)
        yield account
    rows = [(name, version[station]) for (_, name), version in sorted(state.official.items()) if station in version]
    for organisation, row in rows:
        account = subject.compare("official", row.leaf, row.counts, [])
        account.is_answered = row != dict(rows)[organisation]
        if not row.counts and state.rules >= 6:
            subject.reject_pile(account, home, few)
        elif not row.counts and subject.protocol and subject.protocol["leaf"] < row.leaf:
            account.figures = [Figure(home, "size", ballots + few), Figure(home, "size", ballots - few)]
            account.difference = 1
        yield account
