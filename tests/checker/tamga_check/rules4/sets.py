"""The set of cells that a constituency's next release covers."""

from .. import cbor
from ..crypto import b3
from ..hidden.context import UnitId
from ..rules.base import Refused, need
from ..rules.legal import annulled_units
from .capacity import awaits_confirmation, get_unblocked_protocol
from .ordered import KNOWN, SECRET, SHOWN, History, find_unused_order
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
    return classify(state, unit, constituency) != SECRET


def classify(state: State, unit: UnitId, constituency: int) -> int:
    facts = state.facts[unit]
    if facts.has_shown_counts and state.home(unit[0]) == constituency:
        return SHOWN
    return KNOWN if facts.was_transcribed or is_disputed(state, unit, constituency) else SECRET


def is_disputed(state: State, unit: UnitId, constituency: int) -> bool:
    proofs = (accepted.proof for accepted in state.facts[unit].proofs if accepted.has_complaint)
    return any(cell.constituency == constituency for proof in proofs for cell in proof.cells)


def has_enough_secret_cells(state: State, constituency: int, cells: CellSet, stations_min: int) -> bool:
    secret = [unit for unit in cells if not is_known(state, unit, constituency)]
    stations = {station for station, _ in secret}
    return len(stations) >= stations_min and bool(state.may_show(sum(cells[unit].ballots for unit in secret)))


def is_releasable(state: State, constituency: int, cells: CellSet) -> bool:
    """Whether a whole set is large. Version 4 asks only for enough ballots."""
    return has_enough_secret_cells(state, constituency, cells, STATIONS_MIN if state.rules >= 5 else 1)


def list_countable(state: State, constituency: int, released: CellSet, time: int) -> CellSet:
    countable = {}
    for unit in state.units.keys() - annulled_units(state, time):
        protocol = get_unblocked_protocol(state, unit, time)
        if protocol is None or constituency not in protocol["cells"]:
            continue
        if awaits_confirmation(state, unit, protocol, constituency, time):
            continue
        hidden = protocol["cells"][constituency]
        proofs = list_proofs(state, unit, constituency, *hidden)
        if proofs and not proofs[-1][0].has_complaint:
            accepted, cell = proofs[-1]
            countable[unit] = SetCell(cell.ballots, cell.commitment, accepted.leaf, cell.sharing)
        elif unit in released and released[unit][:2] == hidden:
            countable[unit] = released[unit]
    return countable


def find_next_set(state: State, constituency: int, time: int) -> tuple[CellSet, int | None]:
    """Returns the next set and the order that it uses, or rejects with code 250 or 249 if there is none."""
    releases = state.remote_totals[constituency].releases
    repaired = find_repaired_set(state, constituency)
    if repaired is not None:
        return repaired, releases[-1].order
    try:
        return find_ordinary_set(state, constituency, time), None
    except Refused:
        order = find_unused_order(state, constituency, time)
        if order is None:
            raise
    history = build_history(state, constituency, [release.cells for release in releases])
    return history.choose_set(list_countable(state, constituency, history.latest, time)), order


def build_history(state: State, constituency: int, earlier: list[CellSet]) -> History:
    return History(state, earlier, lambda unit: classify(state, unit, constituency))


def find_ordinary_set(state: State, constituency: int, time: int) -> CellSet:
    releases = state.remote_totals[constituency].releases
    need(len(releases) < 2, 250)
    first = releases[0].cells if releases else {}
    cells = list_countable(state, constituency, first, time)
    if releases:
        cells = apply_large_changes(state, constituency, first, cells)
    elif state.rules == 4:
        check_first_set_stations(state, constituency, cells, time)
    need(is_releasable(state, constituency, cells), 249)
    return cells


def check_first_set_stations(state: State, constituency: int, cells: CellSet, time: int) -> None:
    """Rejects a first set that annulments have narrowed down to one or two stations."""
    annulled = [unit for unit in annulled_units(state, time) if get_hidden_cell(state, unit, constituency)[0]]
    covered = {unit[0] for unit in cells if not is_known(state, unit, constituency)}
    stations = covered | {unit[0] for unit in annulled if not is_known(state, unit, constituency)}
    need(len(covered) >= min(len(stations), STATIONS_MIN), 249)


def get_hidden_cell(state: State, unit: UnitId, constituency: int) -> tuple[int, bytes]:
    """The ballots and commitment of a cell in the unit's hand protocol. There are no ballots if there is no cell."""
    protocol = state.get_hand_protocol(unit)
    cell: tuple[int, bytes] = (protocol["cells"] if protocol else {}).get(constituency, (0, b""))
    return cell


def find_repaired_set(state: State, constituency: int) -> CellSet | None:
    """Returns the set that may replace an unopened release with invalid shares, if there is one."""
    releases = state.remote_totals[constituency].releases
    if not releases or releases[-1].counts is not None:
        return None
    cells = {}
    for unit, released in releases[-1].cells.items():
        proofs = list_proofs(state, unit, constituency, released.ballots, released.commitment)
        newest, proven = proofs[-1]
        if not any(accepted.has_complaint and accepted.leaf == released.proof_leaf for accepted, _ in proofs):
            cells[unit] = released
        elif not newest.has_complaint and get_hidden_cell(state, unit, constituency) == released[:2]:
            cells[unit] = released._replace(proof_leaf=newest.leaf, sharing=proven.sharing)
    earlier = [release.cells for release in releases[:-1]]
    if releases[-1].order is None:
        is_large = is_releasable(state, constituency, cells)
        is_safe = is_large and all(differs_safely(state, constituency, first, cells) for first in earlier)
    else:
        history = build_history(state, constituency, earlier)
        is_same_sum = cells.keys() == releases[-1].cells.keys()
        is_safe = is_same_sum or (bool(history.list_batches(cells)) and history.allows(cells))
    return cells if cells != releases[-1].cells and is_safe else None


def differs_safely(state: State, constituency: int, first: CellSet, second: CellSet) -> bool:
    """Whether two sets differ, and only by large groups. Disputed cells are ignored."""
    units = [unit for unit in first | second if not is_disputed(state, unit, constituency)]
    additions = {unit: second[unit] for unit in units if unit not in first}
    removals = {unit: first[unit] for unit in units if unit not in second}
    has_corrections = any(unit in first and unit in second and first[unit][:2] != second[unit][:2] for unit in units)
    groups = [group for group in (additions, removals) if group or has_corrections]
    return bool(groups) and all(has_enough_secret_cells(state, constituency, group, STATIONS_MIN) for group in groups)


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
