"""Turns an audited ledger's state into flat dicts, which `pandas.DataFrame` and `csv.DictWriter` accept."""

from dataclasses import dataclass, field
from typing import Literal, TypedDict

from ..assessment import Assessment
from ..hidden.context import UnitId
from ..rules import Judge, legal
from ..rules.coverage import HAND, MACHINE
from ..rules.tally import counts_of
from ..rules4 import Judge4, results
from ..rules4.bounds import new_tally
from ..rules4.state import Protocol, State, StationLabel

Choice = Literal["candidate", "against-all", "invalid"]


class ResultRow(TypedDict):
    """The total of one ballot position in one constituency."""

    constituency: int
    position: int
    choice: Choice
    name_ky: str | None
    name_ru: str | None
    votes: int
    machine_votes: int
    elected: bool
    advancing: bool | None
    ballot_number: int | None
    seats: int | None
    adopted: bool


class ConstituencyRow(TypedDict):
    """A constituency's outcome. `missing`, `excess`, `has_doubts` and `standing` are `None` before rules version 4."""

    constituency: int
    title_ky: str
    title_ru: str
    title_en: str
    seats: int
    outcome: str
    ballots: int
    missing: int | None
    excess: int | None
    has_doubts: bool | None
    counting_rule: str | None
    standing: str | None


class UnitStatusRow(TypedDict):
    """How a unit's accounts compare. `sources` names the unanswered ones that differ, separated by spaces."""

    station: int
    unit: int
    status: str
    difference: int
    sources: str
    could_change_result: bool


class UnitRow(TypedDict):
    """The hand count of one ballot position in one unit, and the scanner's count if it was opened."""

    constituency: int
    station: int
    unit: int
    position: int
    votes: int
    protocol_entry: int
    machine_votes: int | None
    district: str
    code: str
    ballot_number: int | None


@dataclass
class _Result:
    votes: list[int]
    machine_votes: list[int]
    outcome: str
    elected: list[int]
    advancing: list[int] | None = None
    missing: int | None = None
    excess: int | None = None
    has_doubts: bool | None = None
    seats: list[int] = field(default_factory=list)
    adopted: list[int] = field(default_factory=list)
    counting_rule: str | None = None
    standing: str | None = None


def list_results(state: Judge) -> list[ResultRow]:
    rows: list[ResultRow] = []
    for (number, _, _, candidates), result in zip(state.constituencies, _compute_results(state), strict=True):
        choices: list[tuple[Choice, str | None, str | None]] = [("candidate", ky, ru) for _, ky, ru, _ in candidates]
        choices += [("against-all", None, None), ("invalid", None, None)]
        for position, (choice, name_ky, name_ru) in enumerate(choices, 1):
            row = ResultRow(
                constituency=number,
                position=position,
                choice=choice,
                name_ky=name_ky,
                name_ru=name_ru,
                votes=result.votes[position - 1],
                machine_votes=result.machine_votes[position - 1],
                elected=position in result.elected,
                advancing=None if result.advancing is None else position in result.advancing,
                ballot_number=get_ballot_number(state, number, position),
                seats=result.seats[position - 1] if position <= len(result.seats) else None,
                adopted=position in result.adopted,
            )
            if row["votes"] or is_on_ballot(state, number, position):
                rows.append(row)
    return rows


def list_constituencies(state: Judge) -> list[ConstituencyRow]:
    rows = []
    for constituency, result in zip(state.constituencies, _compute_results(state), strict=True):
        number, (title_ky, title_ru, title_en), seats, _ = constituency
        row = ConstituencyRow(
            constituency=number,
            title_ky=title_ky,
            title_ru=title_ru,
            title_en=title_en,
            seats=seats,
            outcome=result.outcome,
            ballots=sum(result.votes),
            missing=result.missing,
            excess=result.excess,
            has_doubts=result.has_doubts,
            counting_rule=result.counting_rule,
            standing=result.standing,
        )
        rows.append(row)
    return rows


def list_unit_results(state: Judge) -> list[UnitRow]:
    return [
        UnitRow(
            constituency=state.home(station),
            station=station,
            unit=unit,
            position=position,
            votes=votes,
            protocol_entry=protocol["leaf"],
            machine_votes=opened[position - 1] if (opened := _get_machine_counts(state, (station, unit))) else None,
            district=get_label(state, station).district,
            code=get_label(state, station).code,
            ballot_number=get_ballot_number(state, state.home(station), position),
        )
        for (station, unit), protocol in find_counted_protocols(state).items()
        for position, votes in enumerate(protocol["counts"], 1)
        if votes or is_on_ballot(state, state.home(station), position)
    ]


def list_unit_statuses(state: State) -> list[UnitStatusRow]:
    assessment = Assessment(state)
    contests = (assessment.find_displayed(number) for number, *_ in state.constituencies)
    disputed = {unit for contest in contests for unit in contest.disputed_units}
    return [
        UnitStatusRow(
            station=station,
            unit=unit,
            status=assessed.status,
            difference=assessed.difference,
            sources=" ".join(sorted({account.source for account in assessed.differing if assessed.is_comparable})),
            could_change_result=(station, unit) in disputed,
        )
        for (station, unit), assessed in assessment.units.items()
    ]


def get_label(state: Judge, station: int) -> StationLabel:
    return state.get_label(station) if isinstance(state, Judge4) else StationLabel("", str(station), 0)


def get_ballot_number(state: Judge, constituency: int, position: int) -> int | None:
    """Returns the number printed beside a candidate, or None for "against all" and invalid ballots."""
    if position > len(state.constituency(constituency)[3]):
        return None
    printed = state.definition.ballot_numbers.get(constituency) if isinstance(state, Judge4) else None
    return printed[position - 1] if printed else position


def is_on_ballot(state: Judge, constituency: int, position: int) -> bool:
    """Whether a position gets a row. From rules version 6 on, "against all" has none unless it is offered."""
    if not isinstance(state, Judge4) or state.rules < 6:
        return True
    return state.offers_against_all or position != state.count_positions(constituency) - 1


def _get_machine_counts(state: Judge, unit: UnitId) -> list[int] | None:
    return results.get_machine_counts(state, unit) if isinstance(state, Judge4) else state.units[unit].opened


def find_counted_protocols(state: Judge) -> dict[UnitId, Protocol]:
    """Returns the hand protocols that are part of the results, sorted by unit."""
    if isinstance(state, Judge4):
        tallies = (new_tally(state, number, state.time) for number, *_ in state.constituencies)
        protocols = {unit_id: one for tally in tallies for unit_id, one in tally.list_counted().items()}
    else:
        in_force = {unit_id: unit.protocols.get(HAND) for unit_id, unit in state.units.items()}
        protocols = {unit_id: hand for unit_id, hand in in_force.items() if hand and not hand["blocked"]}
    annulled = legal.annulled_units(state, state.time)
    return {unit_id: protocols[unit_id] for unit_id in sorted(protocols) if unit_id not in annulled}


def _compute_results(state: Judge) -> list[_Result]:
    if not isinstance(state, Judge4):
        return [_compute_result_before_version_4(state, number) for number, *_ in state.constituencies]
    computed = Assessment(state)
    return [_compute_result(computed, number) for number, *_ in state.constituencies]


def _compute_result(computed: Assessment, number: int) -> _Result:
    state = computed.state
    assessed = computed.find_displayed(number)
    outcome = assessed.outcome
    count = assessed.contest.count
    rule = state.get_counting_rule(number)
    return _Result(
        votes=count.votes,
        machine_votes=results.count_machine_votes(state, number, state.time),
        outcome=outcome.name,
        elected=outcome.elected,
        advancing=outcome.advancing,
        missing=count.missing,
        excess=count.excess,
        has_doubts=assessed.has_doubts,
        standing=assessed.standing,
        seats=outcome.seats,
        adopted=outcome.adopted,
        counting_rule=rule.name if rule else None,
    )


def _compute_result_before_version_4(state: Judge, number: int) -> _Result:
    constituency = state.constituency(number)
    elected, tied = legal.seats(state, number, state.time)
    if legal.of_constituency(state, legal.ANNUL, number, state.time):
        outcome = "annulled"
    elif elected is not None:
        outcome = "elected"
    else:
        outcome = "tied" if tied else "undecided"
    return _Result(
        votes=counts_of(state, constituency, HAND, state.time),
        machine_votes=counts_of(state, constituency, MACHINE, state.time),
        outcome=outcome,
        elected=elected or [],
    )
