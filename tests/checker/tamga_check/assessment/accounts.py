"""A unit's accounts, each reduced to the figures in which it departs from the protocol in force."""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, Literal, NamedTuple

from ..hidden.context import UnitId
from ..rules import phases
from ..rules.sealing import VOTING
from ..rules4 import parallel
from ..rules4.capacity import count_admitted, find_raised_capacity, get_unblocked_protocol, list_ballots
from ..rules4.seats import list_appointed
from ..rules4.state import Copy, Protocol, Report, State
from .lines import Quantity, get_majority_line, mend_relations, read_lines

# These stand for all of a unit's piles but its own, and for all of them.
OTHER_PILES, ALL_PILES = -1, -2
# The author of all of a unit's reports and scanner's counts.
STATION = b"station"
# How many closing reports, and how many machine protocols, a unit's members may file.
DOCUMENTS_MAX = 64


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
    # Who may make such a claim again and again. Empty for protocols and running sums.
    author: bytes = b""
    # The recount order that a protocol names.
    order: bytes = b""
    is_of_hand_protocol: bool = True
    # The figures that are clipped to the pile's limit: those of copies, reports and mended relations.
    limited: list[Figure] = field(default_factory=list)

    @property
    def differs(self) -> bool:
        return bool(self.figures or self.lines)

    def add(self, figure: Figure, ballots: int) -> None:
        if ballots:
            self.figures.append(figure)
            self.difference += ballots


def count_moved(counts: list[int], in_force: list[int], ballots: int) -> int:
    """The ballots in which counts differ from a pile of `ballots`, whose counts may be withheld."""
    common = sum(map(min, counts, in_force)) if in_force else min(sum(counts), ballots)
    return max(sum(counts), ballots) - common


def drop_zeros(lines: list[Any]) -> list[Any]:
    """A scanner leaves the lines that it does not know at 0."""
    return [line for line in lines if line[1]]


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
        self.lines: dict[str, int] = dict(self.protocol["lines"]) if self.protocol else {}
        self.ballots = Counter(list_ballots(state, unit, self.protocol) if self.protocol else {})
        self.piles = list(range(1, len(state.constituencies) + 1)) if state.has_roll else [self.home]
        # A parallel count's copies have no form of their own.
        self.form = self.protocol.get("form", min(state.forms)) if self.protocol else None
        self.has_admissions = state.has_roll and (state.rules >= 5 or any(map(state.count_roll, state.stations)))

    def compare(self, source: str, leaf: int, counts: list[int], lines: list[Any]) -> Account:
        account = Account(source, leaf)
        if counts:
            moved = count_moved(counts, self.counts, self.ballots[self.home])
            account.add(Figure(self.home, "counts", sum(counts), tuple(counts)), moved)
        known = {line[0] for form in self.state.forms.values() for line in form[2]}
        account.lines = {code: value for code, value in lines if code in known and self.lines.get(code, value) != value}
        if (code := get_majority_line(self.state)) and code in account.lines:
            account.figures.append(Figure(1, "line", account.lines[code]))
        return account

    def mend(self, form: Any, lines: list[Any], counts: list[int]) -> list[Figure]:
        mended = mend_relations(self.state, self.state.forms[form], dict(lines), self.lines, counts) if form else ()
        return [self.to_figure(*meaning) for meaning in mended]

    def to_figure(self, quantity: Quantity, value: int) -> Figure:
        return Figure(1 if quantity == "line" else self.home, quantity, value)

    @cached_property
    def stated(self) -> list[Figure]:
        """What the lines of the protocol in force state."""
        return [self.to_figure(*meaning) for meaning in read_lines(self.state, self.lines)]

    @cached_property
    def mended(self) -> list[Figure]:
        """The figures that would mend the protocol in force."""
        if not self.protocol or not self.is_unblocked:
            return []
        return self.mend(self.form, self.protocol["lines"], self.counts)

    @cached_property
    def is_unblocked(self) -> bool:
        return self.copy_status == "counted" or bool(get_unblocked_protocol(self.state, self.unit, self.state.time))

    def add_meanings(self, account: Account, form: Any, lines: list[Any], counts: list[int]) -> None:
        """Adds what a document's lines mean, unless the protocol in force claims the same."""
        shared = [*self.stated, *self.mended, Figure(self.home, "size", self.ballots[self.home])]
        stated = [self.to_figure(*meaning) for meaning in read_lines(self.state, {**self.lines, **dict(lines)})]
        mended = [figure for figure in self.mend(form, lines, counts) if figure not in shared + stated]
        account.figures += [figure for figure in stated if figure not in shared] + mended
        account.limited += mended

    def compare_protocol(self, source: str, protocol: Protocol, lines: list[Any]) -> Account:
        account = self.compare(source, protocol["leaf"], protocol["counts"], lines)
        for pile, cell in protocol["cells"].items():
            self.compare_cell(account, pile, cell)
        return account

    def compare_copy(self, copy: Copy, is_of_hand_protocol: bool = True) -> Account:
        account = self.compare("copy", copy.leaf, copy.counts, copy.lines if is_of_hand_protocol else [])
        account.author = copy.author
        account.is_of_hand_protocol = is_of_hand_protocol
        lines = copy.lines if is_of_hand_protocol else drop_zeros(copy.lines)
        self.add_meanings(account, self.form, lines, copy.counts or self.counts)
        account.limited = account.figures
        return account

    def reject_pile(self, account: Account, pile: int, ballots: int) -> None:
        account.add(Figure(pile, "unread", ballots), max(ballots, self.ballots[pile]))

    def compare_cell(self, account: Account, pile: int, cell: tuple[int, bytes]) -> None:
        if not self.protocol or self.protocol["cells"].get(pile) != cell:
            self.reject_pile(account, pile, cell[0])

    def compare_sizes(
        self, source: str, leaf: int, sizes: dict[int, int], void: int = 0, is_complete: bool = True
    ) -> Account:
        """Compares numbers of ballots or voters. Of those voters, `void` received no ballot."""
        others = [pile for pile in self.piles if pile != self.home]
        groups = {pile: {OTHER_PILES: others, ALL_PILES: self.piles}.get(pile, [pile]) for pile in sizes}
        gaps = {pile: stated - sum(self.ballots[one] for one in groups[pile]) for pile, stated in sizes.items()}
        shortfall = sum(max(gap, 0) for gap in gaps.values())
        missing = max(shortfall - void, 0)
        unexplained = max(void - shortfall, 0)
        surplus = shortfall - sum(gaps.values()) + unexplained if is_complete else 0
        account = Account(source, leaf, difference=max(missing, surplus))
        account.attests_size = is_complete and source != "unused-box"
        for group, gap in gaps.items():
            change = min(max(gap, 0), missing) - (max(-gap, 0) + unexplained if is_complete else 0)
            changed = ((pile, max(self.ballots[pile] + change, 0)) for pile in groups[group])
            account.figures += [Figure(pile, "size", size) for pile, size in changed if size != self.ballots[pile]]
        return account

    def split_voters(self, local: int, remote: int) -> dict[int, int]:
        if len(self.piles) == 1:
            return {1: local + remote}
        return {self.home: local, OTHER_PILES: remote} if self.home else {OTHER_PILES: local + remote}

    def list_same_protocols(self) -> list[Protocol]:
        """Returns the hand protocols that have the figures in force, oldest first."""
        # A quorum's rejection can undo a unit's only protocol.
        if (protocol := self.protocol) is None:
            return []
        keys = ("counts", "lines", "cells")
        return [one for one in self.facts.hand_protocols if all(one[key] == protocol[key] for key in keys)]

    def count_corroborated(self, pile: int) -> int:
        raised = find_raised_capacity(self.state, self.unit, pile, self.state.time)
        return max(count_admitted(self.state, self.unit, pile), raised)


def list_accounts(subject: Subject) -> Iterator[Account]:
    """Yields every account but those of audit boards."""
    state, recorded, facts = subject.state, subject.recorded, subject.facts
    if state.is_unofficial:
        yield from list_parallel_accounts(subject)
        return
    same = subject.list_same_protocols()
    for protocol in (one for one in facts.hand_protocols if one not in same):
        account = subject.compare_protocol("protocol", protocol, protocol["lines"])
        subject.add_meanings(account, protocol["form"], protocol["lines"], protocol["counts"])
        account.order = protocol["order"]
        yield account
    yield from list_stated_sizes(subject, same[0]["leaf"] if same else 0)
    for report in facts.reports:
        yield from (replace(one, author=STATION, limited=one.figures) for one in list_reported_sizes(subject, report))
    yield from list_surplus_documents(subject)
    if subject.has_admissions:
        yield from list_admissions(subject)
    if facts.reopened_by and not is_majority(state, *list_seats(state, (subject.unit[0], 1))[0], facts.reopened_by):
        yield subject.compare_sizes("unused-box", facts.unused_leaf, dict.fromkeys(subject.piles, 0))
    if recorded.last_batch:
        is_complete = recorded.complete and not facts.scanner_failed
        yield subject.compare_sizes("batches", facts.batches_leaf, dict(enumerate(recorded.papers, 1)), 0, is_complete)
    yield from list_scanner_counts(subject)
    signers = subject.protocol["signers"] if subject.protocol else []
    for copies in (facts.copies, facts.machine_copies):
        for copy in copies:
            is_witness = not any(state.is_same_author(signer, copy.author) for signer in signers)
            corrections = list_corrections(state, copy, copies) if is_witness else []
            yield compare_corrected_copy(subject, copy, corrections, copies is facts.copies)


def list_corrections(state: State, copy: Copy, copies: list[Copy]) -> list[Copy]:
    """Returns the copies that the same author signed later."""
    own = [one for one in copies if state.is_same_author(one.author, copy.author)]

    def date(one: Copy) -> tuple[int, int]:
        later = (other.leaf for other in own if other.author == one.author and other.sequence >= one.sequence)
        return (one.leaf, 0) if state.is_revision_2 else (min(later), one.sequence)

    return [one for one in own if date(one) > date(copy)]


def compare_corrected_copy(subject: Subject, copy: Copy, corrections: list[Copy], is_of_hand_protocol: bool) -> Account:
    whole = subject.compare_copy(copy, is_of_hand_protocol)
    has_new_counts = any(len(one.counts) >= len(copy.counts) for one in corrections)
    if subject.state.is_revision_2 or not corrections:
        return replace(whole, is_answered=has_new_counts)
    restated = {code for one in corrections for code, _ in one.lines}
    lines = [line for line in copy.lines if line[0] not in restated]
    left = copy._replace(lines=lines, counts=[] if has_new_counts else copy.counts)
    rest = subject.compare_copy(left, is_of_hand_protocol)
    return rest if rest.differs else replace(whole, is_answered=True)


def list_scanner_counts(subject: Subject) -> Iterator[Account]:
    opened = subject.compare("scanner", subject.facts.opening_leaf, list(subject.recorded.opened or []), [])
    yield replace(opened, author=STATION)
    if subject.facts.scanner_notice_leaf and subject.home and not subject.facts.opening_leaf:
        withheld = Account("scanner", subject.facts.scanner_notice_leaf, author=STATION)
        if scanned := subject.recorded.papers[subject.home - 1]:
            subject.reject_pile(withheld, subject.home, scanned)
        yield withheld
    for protocol in subject.facts.machine_protocols:
        if protocol["counts"] or not subject.state.has_roll:
            account = subject.compare_protocol("scanner", protocol, [])
            subject.add_meanings(account, protocol["form"], drop_zeros(protocol["lines"]), protocol["counts"])
            yield replace(account, author=STATION)


def list_surplus_documents(subject: Subject) -> Iterator[Account]:
    closing = [report.leaf for report in subject.facts.reports if report.phase == phases.CLOSE]
    scanned = [protocol["leaf"] for protocol in subject.facts.machine_protocols if subject.state.has_roll]
    for source, leaves in (("stated-voters", closing), ("scanner", scanned)):
        for leaf in leaves[DOCUMENTS_MAX:]:
            yield Account(source, leaf, [Figure(pile, "set-aside") for pile in subject.piles], author=STATION)


def list_stated_sizes(subject: Subject, leaf: int) -> Iterator[Account]:
    """Yields the sizes that the lines of the protocol in force claim."""
    for figure in subject.stated + subject.mended:
        if figure.kind == "size":
            account = subject.compare_sizes("stated-voters", leaf, {subject.home: figure.number})
            yield account if figure in subject.stated else replace(account, limited=account.figures)


def list_reported_sizes(subject: Subject, report: Report) -> Iterator[Account]:
    recorded = subject.recorded
    void = len(recorded.voided)
    admitted = range(recorded.identified - void, recorded.identified + recorded.collisions + 1)
    local, remote, slips, signatures, printed_own, printed_other, spoiled, scanned = report.counters
    voters = local + remote
    exact = [counter for counter in (slips, signatures, printed_own + printed_other - spoiled) if counter > 0]
    if report.phase != phases.CLOSE:
        if (highest := max([voters, scanned, *exact])) >= admitted.stop:
            yield subject.compare_sizes("stated-voters", report.leaf, {ALL_PILES: highest}, 0, False)
        return
    is_final = not any(one.leaf > report.leaf and one.phase == phases.RESUME for one in subject.facts.reports)
    if voters and voters not in admitted:
        yield subject.compare_sizes("stated-voters", report.leaf, subject.split_voters(local, remote), void, is_final)
    for size in sorted({max([scanned, *exact]), min(exact, default=0)} - {0}):
        if size not in admitted and not voters - void <= size <= voters:
            yield subject.compare_sizes("stated-voters", report.leaf, {ALL_PILES: size}, 0, is_final and size in exact)


def list_admissions(subject: Subject) -> Iterator[Account]:
    state, recorded, facts = subject.state, subject.recorded, subject.facts
    void = len(recorded.voided)
    if VOTING not in state.seals:
        reported = sum(recorded.reported[:2]) if recorded.reported and facts.has_final_report else 0
        is_complete = recorded.status == "closed" and reported <= recorded.identified + recorded.collisions
        sizes = subject.split_voters(recorded.local + recorded.collisions, recorded.remote)
        yield subject.compare_sizes("admissions", facts.admissions_leaf, sizes, void, is_complete)
        return
    admitted = {pile: count_admitted(state, subject.unit, pile) for pile in subject.piles}
    served = {pile: voters + recorded.collisions * (pile == subject.home) for pile, voters in admitted.items()}
    account = subject.compare_sizes("admissions", facts.admissions_leaf, served, void)
    account.is_answered = any(size < subject.ballots[pile] for pile, _, size, _ in account.figures) and all(
        admitted[pile] < subject.ballots[pile] <= subject.count_corroborated(pile) for pile, *_ in account.figures
    )
    yield account
    if len(facts.late_repeats) > facts.late_stated:
        voters = state.count_served(subject.unit) + len(facts.late_repeats) - facts.late_confirmed
        yield subject.compare_sizes("stated-voters", facts.late_admissions_leaf, {ALL_PILES: voters}, 0, False)


def list_parallel_accounts(subject: Subject) -> Iterator[Account]:
    state, home, station = subject.state, subject.home, subject.unit[0]
    ballots = subject.ballots[home]
    few = max(min(ballots, state.genesis[12]) - 1, 0)
    yield from list_stated_sizes(subject, 0)
    for copy in parallel.list_copies(state, station):
        account = subject.compare_copy(copy)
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
