"""What a verdict checks of a record that states an outcome (RULES.md §14b). Nothing here reads the result."""

import copy

from .. import cbor
from ..crypto import b3
from ..record import Record
from ..rules import legal
from ..rules.base import need
from ..rules.coverage import MACHINE
from ..rules.sealing import RESULTS, VOTING
from .releases import SUM
from .state import Claim, State

PROTOCOL, LEGAL_ACT, SEAL, RELEASE, AUDIT_PLAN = 12, 16, 21, 28, 31
# The kinds and kind versions that carry a claim, and the kind version of the body inside each.
INNER_VERSIONS = {(LEGAL_ACT, 2): 1, (SEAL, 3): 1, (AUDIT_PLAN, 3): 2}
REVISION_MIN = 2


def split_claim(record: Record) -> tuple[Record, Claim | None]:
    """Returns the record with only its inner body, and the claim if it has one."""
    version = INNER_VERSIONS.get((record.kind, record.kind_version))
    if version is None:
        return record, None
    inner = copy.copy(record)
    inner.kind_version = version
    inner.body = record.body[0]
    return inner, Claim(*record.body[1])


def get_stage(seal: Record) -> int:
    return int(seal.body[0]) if seal.kind_version == 1 else VOTING


def states_outcome(record: Record) -> bool:
    if record.kind == LEGAL_ACT:
        return record.body[4][0] in (legal.ELECT, legal.SUCCEED)
    return get_stage(record) == RESULTS if record.kind == SEAL else bool(record.kind == AUDIT_PLAN)


def check_claim(state: State, record: Record, claim: Claim | None, time: int) -> None:
    need(states_outcome(record) == (claim is not None), 107)
    if claim is not None:
        need(claim.revision >= REVISION_MIN and bool(claim.outcome) == (record.kind == AUDIT_PLAN), 107)
        need(claim.inputs == b3("tamga 2027 outcome inputs v1", encode_inputs(state, time)), 104)


def is_input(state: State, record: Record) -> bool:
    """Whether this accepted record outdates every claim that was drafted before it."""
    if record.kind == PROTOCOL:
        return state.is_protocols_only or bool(record.body[2] != MACHINE)
    if record.kind == RELEASE:
        return bool(record.body[0] == SUM)
    return get_stage(record) == VOTING if record.kind == SEAL else record.kind in (11, 26, 27, 36)


def encode_inputs(state: State, time: int) -> bytes:
    acts = [(act["leaf"], act["body"][4][0], act["scope"][1]) for act in legal.in_force(state, time)]
    declared = {constituency: leaf for leaf, effect, constituency in acts if effect == legal.ELECT}
    rows = [
        [leaf, int(effect == legal.WITHDRAW and leaf > declared.get(place, leaf))]
        for leaf, effect, place in acts
        if effect not in (legal.ELECT, legal.CANCEL, legal.SUSPEND)
    ]
    encoded: bytes = cbor.encode([state.last_input, rows])
    return encoded
