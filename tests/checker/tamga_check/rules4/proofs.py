"""CellProof and ShareComplaint."""

from ..hidden.cells import ProvenCell, ProvenCells, check_shape, verify_cells
from ..hidden.context import UnitId
from ..hidden.shares import Complaint, verify_complaint
from ..record import Record
from ..rules.base import Refused, need
from ..rules.sealing import ROLL
from .holders import require_holder, verifies
from .state import MEMBER, AcceptedProof, Decision, State, unit_of

PROOFS_PER_CELL_MAX = 3


def judge_proof(state: State, record: Record, _time: int) -> Decision:
    by_members = set(state.list_classes(record)) == {MEMBER}
    if by_members:
        state.member_quorum(record)
    else:
        state.require_two_organisations(record)
    if ROLL not in state.seals or state.holders is None:
        raise Refused(142)
    context = state.holders.context
    need(record.body[:3] == [context.holders_id, context.threshold, list(context.keys)], 107)
    proof = ProvenCells.from_cbor(record.body[3])
    need(verifies(check_shape, proof, context), 107)
    unit = unit_of(record.scope)
    protocol = state.get_hand_protocol(unit)
    if protocol is None:
        raise Refused(242)
    need(by_members or protocol["transcribed"], 100)
    for cell in proof.cells:
        need(protocol["cells"].get(cell.constituency) == (cell.ballots, cell.commitment), 242)
        need(cell.positions == state.count_positions(cell.constituency), 242)
        need(len(list_proofs(state, unit, *cell[:3])) < PROOFS_PER_CELL_MAX, 244)
    need(verifies(verify_cells, proof, context, unit), 243)
    return [], lambda leaf, _time: state.facts[unit].proofs.append(AcceptedProof(record.id, leaf, proof))


def list_proofs(
    state: State, unit: UnitId, constituency: int, ballots: int, commitment: bytes
) -> list[tuple[AcceptedProof, ProvenCell]]:
    """The unit's accepted proofs of this cell, oldest first."""
    return [
        (accepted, cell)
        for accepted in state.facts[unit].proofs
        for cell in accepted.proof.cells
        if cell[:3] == (constituency, ballots, commitment)
    ]


def judge_complaint(state: State, record: Record, _time: int) -> Decision:
    context, holder = require_holder(state, record)
    proof_id, complaint = record.body
    unit = unit_of(record.scope)
    accepted = next((accepted for accepted in state.facts[unit].proofs if accepted.id == proof_id), None)
    if accepted is None:
        raise Refused(245)
    need(not accepted.has_complaint, 247)
    need(verifies(verify_complaint, accepted.proof, context, unit, proof_id, holder, Complaint(*complaint)), 246)

    def effect(_leaf: int, _time: int) -> None:
        accepted.has_complaint = True
        for total in state.remote_totals.values():
            total.pending = {
                proposer: proposal
                for proposer, proposal in total.pending.items()
                if all(cell.proof_leaf != accepted.leaf for cell in proposal.cells.values())
            }

    return [(51, accepted.leaf)], effect
