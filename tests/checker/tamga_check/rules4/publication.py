"""A ledger of protocols, in which the commission publishes its stations' figures (RULES.md §14d)."""

from ..hidden.context import UnitId
from ..hidden.group import IDENTITY_BYTES
from ..record import Record
from ..rules.base import need
from ..rules.counting import TRANSCRIBED
from ..rules.coverage import HAND
from ..rules.legal import RECOUNT, of_units
from ..rules.sealing import RESULTS
from .capacity import find_raised_capacity, list_ballots
from .state import ELECTION_SCOPE, OBSERVER, TERRITORIAL, Decision, Flags, Protocol, SignedTotal, State, unit_of

REMOTE_TOTAL, PROTOCOL_SCAN = 36, 37
TAKEN_KINDS = {1, 2, 12, 16, 17, 20, 21, 22, 24, REMOTE_TOTAL, PROTOCOL_SCAN, 39}
TAKEN_VERSIONS = {(3, 2), (4, 1), (13, 1)}


def check_kind(state: State, record: Record) -> None:
    if not state.is_protocols_only:
        need(record.kind not in (REMOTE_TOTAL, PROTOCOL_SCAN), 100)
    elif (record.kind, record.kind_version) == (3, 1):
        need(all(grant[1] in (OBSERVER, TERRITORIAL) for grant in record.body[0]), 100)
    else:
        need(record.kind in TAKEN_KINDS or (record.kind, record.kind_version) in TAKEN_VERSIONS, 100)


def check_cells(state: State, record: Record) -> None:
    """Checks that a protocol either shows its counts, or states only a number of ballots that is too small."""
    _, _, basis, _, counts, cells, *_ = record.body
    need(basis != TRANSCRIBED and (not counts or not counts[-2] or state.offers_against_all), 107)
    need(len(cells) == (0 if counts else 1), 160)
    for number, ballots, commitment in cells:
        need(number == state.home(record.scope[1]) and commitment == IDENTITY_BYTES, 160)
        need(not state.may_show(ballots), 160)


def find_ceiling(state: State, unit: UnitId, time: int) -> int:
    """Returns the station's ceiling, as raised by the acts in force."""
    return max(state.get_ceiling(unit[0]), find_raised_capacity(state, unit, state.home(unit[0]), time))


def add_lines(protocol: Protocol, codes: list[str]) -> int:
    return sum(value for code, value in protocol["lines"] if code in codes)


def count_voters(state: State, unit: UnitId, protocol: Protocol) -> int:
    """Returns the voters who took part according to the protocol. Without such a line, these are its ballots."""
    settings = state.definition.protocols_only
    if settings and settings.took_part_lines:
        return add_lines(protocol, settings.took_part_lines)
    return sum(list_ballots(state, unit, protocol).values())


def flag_ballots(state: State, unit: UnitId, protocol: Protocol, time: int) -> Flags:
    ballots = sum(list_ballots(state, unit, protocol).values())
    limits = [(79, count_voters(state, unit, protocol)), (80, find_ceiling(state, unit, time))]
    return [(flag, limit) for flag, limit in limits if ballots > limit]


def judge_remote_total(state: State, record: Record, time: int) -> Decision:
    need(state.is_by_commission_alone(record), 100)
    number = record.scope[1]
    ceiling = state.get_remote_ceiling(number)
    need(ceiling, 106)
    basis, ballots, counts, explanation = record.body
    need(basis <= HAND, 107)
    previous = state.signed_totals.get((basis, number))
    is_ordered = any(previous is None or act["leaf"] > previous.leaf for _, act in of_units(state, RECOUNT, time))
    need(RESULTS not in state.seals or (basis == HAND and is_ordered), 105)
    need(explanation <= 7, 107)
    need(time >= state.embargo_end(ELECTION_SCOPE, time), 170)
    need(counts or not state.may_show(ballots), 107)
    if counts:
        need(len(counts) == state.count_positions(number) and max(counts) < 1 << 32, 107)
        need(state.may_show(sum(counts)), 171)
        need((not counts[-2] or state.offers_against_all) and sum(counts) == ballots, 107)
    need(record.supersedes == (previous.id if previous else b""), 109)
    flags = [(80, ceiling)] * (ballots > ceiling)
    if previous:
        flags += [(20, previous.leaf)] + [(37, 0)] * (explanation == 0)

    def effect(leaf: int, _time: int) -> None:
        state.signed_totals[basis, number] = SignedTotal(leaf, record.id, ballots, counts)

    return flags, effect


def judge_scan(state: State, record: Record, _time: int) -> Decision:
    need(state.is_by_commission_alone(record), 100)
    in_force = state.get_unit(unit_of(record.scope)).protocols.values()
    need(any(protocol["id"] == record.body[0] for protocol in in_force), 107)
    return [], None
