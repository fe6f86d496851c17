"""Key records with body version 2, in which an organisation delegates keys (RULES.md §6c)."""

import re

from .. import cbor
from ..crypto import acceptable, key_id, verify
from ..record import Record
from ..rules.base import Key, need
from ..rules.deciding import used
from .choices import ascends
from .state import ELECTION_SCOPE, ORGANISATION, Decision, DelegatedRights, State

AUDIT_COUNT = 34
DELEGABLE_KINDS = {3, 4, 12, 13, 15, 16, 17, 23, 26, 30, 31, 32, AUDIT_COUNT, 35, 36, 37, 38, 39}
PARTNER_KINDS = {13, 38, 39}
KEYS_MAX = 4096
UNITS_MAX = 256


def judge_delegation(state: State, record: Record) -> Decision:
    organisation, grants = record.body
    founders = list(state.organisations)
    is_partner = state.rules >= 6 and state.is_unofficial and len(founders) == 1 and organisation not in founders
    need(state.signed_organisations(record) == (founders if is_partner else [organisation]), 100)
    need(len(record.signers) == 1 and record.author not in state.delegations, 100)
    if is_partner:
        need(re.fullmatch("[A-Za-z0-9-]{1,64}", organisation), 107)
        need(all(PARTNER_KINDS.issuperset(grant[1]) for grant in grants), 107)
    delegable = DELEGABLE_KINDS.intersection(state.keys[record.author].kinds)
    need(1 <= len(grants) <= 64 and len({grant[0] for grant in grants}) == len(grants), 107)
    delegated = {id_ for id_, rights in state.delegations.items() if rights.delegator == record.author}
    for key, kinds, units, possession in grants:
        is_own = key_id(key) in delegated and state.get_organisation(key_id(key)) == organisation
        if not is_own or state.keys[key_id(key)].revoked:
            need(not used(state, key), 120)
            need(key_id(key) not in state.definition.revoked_keys, 281)
        need(acceptable(key), 122)
        need(kinds and ascends(kinds) and delegable.issuperset(kinds), 107)
        need(units or AUDIT_COUNT not in kinds, 107)
        need(len(units) <= UNITS_MAX and ascends(units) and all(state.has_unit(*unit) for unit in units), 107)
        need(verify(key, "possession", cbor.encode([state.election_id, key, organisation]), possession), 121)
    need(len(delegated | {key_id(grant[0]) for grant in grants}) <= KEYS_MAX, 221)

    def effect(_leaf: int, _time: int) -> None:
        for key, kinds, units, _ in grants:
            state.keys.setdefault(key_id(key), Key(key, ORGANISATION, ELECTION_SCOPE, kinds)).kinds = kinds
            assigned = {(station, unit) for station, unit in units}
            state.delegations[key_id(key)] = DelegatedRights(organisation, record.author, assigned)

    return [], effect


def revoke_orphaned_keys(state: State) -> None:
    """Revokes the delegated keys of every record key that has been replaced."""
    for id_, rights in state.delegations.items():
        if state.keys[rights.delegator].revoked:
            state.keys[id_].revoked = True


def list_signing_organisations(state: State, record: Record) -> list[str]:
    """Returns the organisations whose record keys or delegated keys signed, in ascending order."""
    return sorted(state.signed_organisations(record))


def check_one_key_each(state: State, record: Record) -> None:
    """Rejects a record that one organisation signed with two keys, unless it is an audit count."""
    names = [name for name in map(state.get_organisation, record.signers) if name is not None]
    need(record.kind == AUDIT_COUNT or len(set(names)) == len(names), 280)
