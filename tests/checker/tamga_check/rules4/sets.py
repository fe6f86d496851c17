"""The set of cells that a constituency's next release covers."""

from .. import cbor
from ..crypto import b3
from ..hidden.context import UnitId
from ..rules.base import need
from ..rules.legal import annulled_units
from .capacity import get_unblocked_protocol
from .proofs import list_proofs
from .state import CellSet, SetCell, State

STATIONS_MIN = 3


def encode_set(constituency: int, cells: CellSet) -> bytes:
    rows = [[unit, cell.ballots, cell.commitment, cell.proof_leaf] for unit, cell in sorted(cells.items())]
    encoded: bytes = cbor.encode([constituency, rows])
    return encoded


def digest_set(state: State, constituency: int, cells: CellSet) -> bytes:
    digest: bytes = b3("tamga 2025 release set v1", state.election_id + encode_set(constituency, cells))
    return digest


def is_known(state: State, unit: UnitId, constituency: int) -> bool:
    """Whether the cell's counts may be known outside its station."""
    facts = state.facts[unit]
    disputed_proofs = (accepted.proof for accepted in facts.proofs if accepted.has_complaint)
    disputed = {cell.constituency for proof in disputed_proofs for cell in proof.cells}
    shown = facts.has_shown_counts and state.home(unit[0]) == constituency
    return facts.was_transcribed or shown or constituency in disputed


def has_enough_secret_cells(state: State, constituency: int, cells: CellSet, stations_min: int) -> bool:
    secret = [unit for unit in cells if not is_known(state, unit, constituency)]
    stations = {station for station, _ in secret}
    return len(stations) >= stations_min and bool(state.may_show(sum(cells[unit].ballots for unit in secret)))


def list_countable(state: State, constituency: int, released: CellSet, time: int) -> CellSet:
    countable = {}
    for unit in state.units.keys() - annulled_units(state, time):
        protocol = get_unblocked_protocol(state, unit, time)
        if protocol is None or constituency not in protocol["cells"]:
            continue
        hidden = protocol["cells"][constituency]
        proofs = list_proofs(state, unit, constituency, *hidden)
        if proofs and not proofs[-1][0].has_complaint:
            accepted, cell = proofs[-1]
            countable[unit] = SetCell(cell.ballots, cell.commitment, accepted.leaf, cell.sharing)
        elif unit in released and released[unit][:2] == hidden:
            countable[unit] = released[unit]
    return countable


def find_next_set(state: State, constituency: int, time: int) -> CellSet:
    """Returns the next set, or rejects with code 250 or 249 if there is none."""
    releases = state.remote_totals[constituency].releases
    need(len(releases) < 2, 250)
    first = releases[0].cells if releases else {}
    cells = list_countable(state, constituency, first, time)
    if releases:
        cells = apply_large_changes(state, constituency, first, cells)
    need(has_enough_secret_cells(state, constituency, cells, 1), 249)
    return cells


def apply_large_changes(state: State, constituency: int, first: CellSet, countable: CellSet) -> CellSet:
    additions = {unit: cell for unit, cell in countable.items() if unit not in first}
    removals = {unit: cell for unit, cell in first.items() if unit not in countable}
    adds = has_enough_secret_cells(state, constituency, additions, STATIONS_MIN)
    removes = has_enough_secret_cells(state, constituency, removals, STATIONS_MIN)
    need(adds or removes, 249)
    cells = (additions if adds else {}) | ({} if removes else removals)
    for unit in first.keys() & countable.keys():
        unchanged = first[unit][:2] == countable[unit][:2]
        cells[unit] = countable[unit] if unchanged or (adds and removes) else first[unit]
    return cells
