"""Key and KeyRevocation."""

from .. import Fault, cbor, shapes
from ..crypto import acceptable, key_id, verify
from ..history import Trust
from ..record import Record, shaped
from ..rules.base import Key, need
from ..rules.deciding import used
from ..rules.registering import grant_scope_fits, may
from .choices import ascends
from .state import CUSTODIAN, HOLDER, NODE, OBSERVER, ORGANISATION, TERRITORIAL, Decision, State


def judge_grants(state: State, record: Record, _time: int) -> Decision:
    need(state.defined, 108)
    check_grantors(state, record)
    (grants,) = record.body
    need(1 <= len(grants) <= 64, 107)
    granted: dict[bytes, Key] = {}
    for key, key_class, scope, kinds, valid_from, valid_until, possession in grants:
        need(not used(state, key) and key_id(key) not in granted, 120)
        need(key_id(key) not in state.definition.revoked_keys, 281)
        need(1 <= key_class <= TERRITORIAL, 107)
        need(acceptable(key), 122)
        need(grant_fits(state, key_class, scope, kinds) and valid_from <= valid_until, 107)
        need(verify(key, "possession", cbor.encode([state.election_id, key, key_class, scope]), possession), 121)
        granted[key_id(key)] = Key(key, key_class, scope, kinds, valid_from, valid_until)
    return [], lambda _leaf, _time: state.keys.update(granted)


def check_grantors(state: State, record: Record) -> None:
    (grants,) = record.body
    territorial = [state.keys[signer] for signer in record.signers if state.keys[signer].holder == TERRITORIAL]
    need(len(territorial) + record.signers.count(state.commission()) == 1, 100)
    need(all(state.contains_scope(key.scope[1], grant[2]) for key in territorial for grant in grants), 100)
    need(len(record.signers) >= 2 or all(grant[1] in (OBSERVER, CUSTODIAN) for grant in grants), 280)


def grant_fits(state: State, key_class: int, scope: list[int], kinds: list[int]) -> bool:
    """Whether a key of this class can be granted these kinds and this scope."""
    if not kinds or not ascends(kinds) or not set(kinds) <= may(state.rules, key_class):
        return False
    if key_class == TERRITORIAL:
        return scope[0] == 1 and scope[1] in state.definition.territories
    return bool(grant_scope_fits(state, key_class, scope, kinds))


def judge_revocation(state: State, record: Record, _time: int) -> Decision:
    is_copy = record.kind_version == 2
    need(is_copy or record.signers == [state.commission()] or state.has_quorum(record), 200)
    ids, reason = record.body[0] if is_copy else record.body
    need(1 <= len(ids) <= 64 and ascends(ids) and 1 <= reason <= 3, 107)
    for revoked in ids:
        need(revoked in state.keys and not state.keys[revoked].revoked, 124)
        need(state.keys[revoked].holder not in (ORGANISATION, NODE), 107)
    revokes_holder = any(state.keys[revoked].holder == HOLDER for revoked in ids)
    if is_copy:
        need(not revokes_holder, 107)
        original_ids, original_reason = read_original_revocation(state, *record.body[1:])
        need(set(ids) <= set(original_ids) and reason == original_reason, 107)
    else:
        need(not revokes_holder or state.has_quorum(record), 200)

    def effect(_leaf: int, _time: int) -> None:
        for revoked in ids:
            state.keys[revoked].revoked = True

    return [], effect


def read_original_revocation(state: State, genesis: bytes, history: bytes, receipt: bytes) -> tuple[list[bytes], int]:
    """Verifies a receipt from the first round. Returns the keys that its record revokes, and the reason."""
    need(state.definition.first_round, 282)
    election = state.definition.first_round[0]
    try:
        trust = Trust(genesis, election)
        trust.follow(history)
        _, entry, _ = trust.receipt(receipt)
        need(entry.code == 0, 282)
        _, stated_election, kind, version, *_, body, _ = shaped(entry.signed[0], shapes.RECORD, "not-canonical")
        need(stated_election == election and kind == 4 and version in (1, 2), 282)
        original = shaped(body, shapes.FORMS[4][kind, version], "body-invalid")
    except Fault:
        need(False, 282)
    ids, reason = original[0] if version == 2 else original
    return ids, reason


def list_other_keys(record: Record) -> list[bytes]:
    """The public keys that an accepted record introduces without a grant: holders' keys and carried keys."""
    if record.kind == 25:
        return [holder[1] for holder in record.body[1]]
    if record.kind == 2 and record.body[0] == 9:
        return [carried[0] for carried in shaped(record.body[2], shapes.PARTS_4[9], "body-invalid")[5]]
    return []
