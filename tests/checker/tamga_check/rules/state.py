"""Sections 1 to 3: the state, what every leaf does, what every record has to keep."""

from collections import Counter
from functools import cache
from typing import Any

from ..crypto import key_id
from ..note import Policy
from ..record import entry_bytes
from ..trees import BOTH, Blake3, Frontier, root_of
from . import closing, copies, counting, custody, deciding, defining, legal, phases, registering, sealing, stating, voting
from .base import Refused, Unit, need

# How far version 2 lets a batch lie behind the leaf before it and still takes that one's time.
BEHIND_MS = 600_000
DECIDE = {
    1: registering.election, 2: defining.part, 3: registering.keys, 4: registering.revocation, 5: registering.roll,
    6: registering.amendment,
    7: phases.phase, 8: voting.identification, 9: voting.void, 10: counting.batch, 11: counting.opening, 12: counting.protocol,
    13: copies.countersign, 15: copies.table, 18: custody.custody,
    16: legal.act, 17: legal.case,
    20: deciding.governance, 21: sealing.seal, 22: deciding.refusals, 23: closing.closure, 24: stating.statement,
}

policy_of = cache(Policy)


class Judge:
    """The state of RULES.md §1. `take` judges one record and makes the entry's bytes."""

    genesis: Any

    def __init__(self):
        self.election_id, self.genesis, self.parts = bytes(32), None, 0
        self.constituencies, self.stations, self.forms, self.seat_rule = [], {}, {}, None
        self.majority = False
        # The latest closing time of any station, without extensions.
        self.scheduled_close = 0
        self.keys, self.rolls, self.units, self.totals, self.seals = {}, {}, {}, {}, {}
        self.nodes, self.organisations, self.epochs = {}, {}, []
        self.node_keys_ever, self.log_keys_ever, self.tls_ever, self.own_keys_ever = set(), [], set(), set()
        self.nonces, self.heads, self.time, self.ids = [], [], 0, {}
        self.acts, self.cases, self.tables, self.pieces = [], {}, {}, {}
        self.cluster_epoch = self.releases = 0
        self.recovered_from: list[int] = []
        self.frontiers = [Frontier(tree) for tree in BOTH]
        self.withheld = self.admitted_unseen = self.stated_code = 0
        self.archive_time: int | None = None
        # Admitted voters, by the number of official hours that had passed and by whether they voted away from home.
        self.arrivals: Counter[tuple[int, bool]] = Counter()

    # ---- what is asked of the state

    @property
    def rules(self) -> int:
        """The version of the rules: what the genesis record says."""
        return self.genesis[4] if self.genesis else 1

    @property
    def size(self):
        return self.frontiers[0].size

    @property
    def roots(self):
        return tuple(frontier.root() for frontier in self.frontiers)

    @property
    def defined(self):
        return self.genesis is not None and self.parts == len(self.genesis[5])

    @property
    def public_keys(self):
        return {id_: key.key for id_, key in self.keys.items()}

    def policy(self):
        return policy_of(self.epochs[-1][1] if self.epochs else self.genesis[7])

    def unit(self, scope):
        return self.units.setdefault((scope[1], scope[2]), Unit(len(self.constituencies)))

    def there(self, scope):
        return self.units.get((scope[1], scope[2]))

    def at_work(self, scope: list[int]) -> Unit:
        """The unit, which is there; in version 2 it has opened at some time."""
        unit = self.there(scope)
        need(unit is not None and (self.rules == 1 or unit.has_opened), 150)
        return unit

    def constituency(self, number):
        return self.constituencies[number - 1] if 1 <= number <= len(self.constituencies) else None

    def home(self, station):
        return self.stations[station][2] if station in self.stations else 0

    def has_unit(self, station, unit):
        return station in self.stations and unit in self.stations[station][6]

    def may_show(self, papers):
        return papers >= self.genesis[12]

    def commission(self):
        return key_id(self.organisations[self.genesis[6][0][0]][0])

    def admitted_root(self):
        leaves = sorted({leaf for roll in self.rolls.values() for leaf, by in roll["leaves"].items() if by is not None})
        return root_of(Blake3, [Blake3.leaf(leaf) for leaf in leaves])

    def is_same_author(self, first: bytes, second: bytes) -> bool:
        return first == second

    def leaves_room(self, author: bytes, own: int, left: int, few: int) -> bool:
        """Version 3: a key for the whole election says as much as it leaves room for, another one only a few things."""
        return self.rules < 3 or own < (left if self.keys[author].scope[0] == 0 else few)

    # ---- what version 4 overrides (rules4/judge.py)

    def decide(self, record: Any, time: int) -> Any:
        return DECIDE[record.kind](self, record, time)

    def is_late(self, record: Any) -> bool:
        """Whether the record is taken although the Voting seal has closed its kind."""
        return False

    def find_late_flags(self, record: Any) -> list[tuple[int, int]]:
        """The public flags of a late identification. No other record has any."""
        return []

    def find_stated_effect(self, record: Any, flags: list[tuple[int, int]]) -> Any:
        return voting.stated(self, record, flags)

    def key_covers(self, key: Any, record: Any) -> bool:
        return bool(covers(key.scope, record.scope))

    def embargo_end(self, scope: list[int], time: int) -> int:
        return int(self.genesis[9])

    def serves(self, station: int, home: int) -> bool:
        """Whether `station` may identify a voter from the roll of `home` online."""
        return station == home or not self.home(station) or self.home(station) != self.home(home)

    def require_scanner(self, scope: list[int]) -> None:
        """Before version 4, every unit has a working scanner."""

    def highest_time(self, time: int) -> int:
        """The time that is compared with a closing hour."""
        return time

    def time_flags(self, time: int) -> list[tuple[int, int]]:
        return []

    def becomes_stub(self, record: Any, code: int) -> bool:
        return code in (170, 171)

    # ---- who has signed

    def commission_alone(self, record):
        need(record.signers == [self.commission()], 100)

    def one_of(self, record, holder):
        need(len(record.signers) == 1 and self.keys[record.signers[0]].holder == holder, 100)
        return self.keys[record.signers[0]]

    def require_batch_signers(self, record: Any) -> None:
        self.one_of(record, 4)

    def member_quorum(self, record):
        need(all(self.keys[signer].holder == 5 for signer in record.signers), 100)
        need(len(record.signers) >= self.genesis[14], 141)

    def two_members(self, record):
        need(all(self.keys[signer].holder == 5 for signer in record.signers), 100)
        need(len(record.signers) >= 2, 141)

    def signed_organisations(self, record):
        return [name for name, (key, _, _) in self.organisations.items() if key_id(key) in record.signers]

    # ---- a leaf

    def crosses(self, time):
        if self.genesis is None:
            return False
        return time // self.genesis[11] > self.time // self.genesis[11]

    def sequenced(self, time: int) -> int:
        """The time of an entry out of a batch of this time."""
        behind = self.time - time
        return self.time if behind > 0 and (self.rules == 1 or behind <= BEHIND_MS) else time

    def _begin(self, time):
        time = self.sequenced(time)
        if self.crosses(time):
            self.heads = (self.heads + [(self.size, *self.roots)])[-4096:]
        return time

    def take(self, time, record, stated=None):
        """Judges. Returns the entry's bytes, or those of `stated` (an Entry) as far as the record's body is withheld."""
        time = self._begin(time)
        leaf, code, flags, effect = self.size, 0, [], None
        self.stated_code = stated.code if stated else 0
        if record.kind == 8 and record.secret is None and stated is not None:
            self.withheld += 1
            code, flags = stated.code, [tuple(flag) for flag in stated.flags]
            effect = None if code else self.find_stated_effect(record, flags)
        else:
            try:
                if record.kind != 1:
                    self.every_record(time, record)
                flags, effect = self.decide(record, time)
                flags = flags + self.time_flags(time)
            except Refused as refused:
                code = refused.args[0]
        self._note(record, code)
        self.time, self.ids[record.id[:16]] = time, leaf
        if effect:
            effect(leaf, time)
        if self.archive_time is None and sealing.ARCHIVE in self.seals:
            self.archive_time = time
        return entry_bytes(time, code, flags, record, self.becomes_stub(record, code))

    def push(self, entry):
        for frontier in self.frontiers:
            frontier.push(frontier.tree.leaf(entry))

    def take_stub(self, entry):
        self.time = self._begin(entry.time)
        id_, _, signers, author, sequence = entry.stub
        if author < len(signers) and signers[author] in self.keys:
            self.keys[signers[author]].use(sequence)
        self.ids[id_[:16]] = self.size

    def _note(self, record, code):
        author = self.keys.get(record.author)
        if author is None:
            return
        if code not in (102, 103):
            author.use(record.sequence)
        if record.kind == 8:
            author.counter = max(author.counter, record.body[2])

    # ---- section 3

    def every_record(self, time, record):
        for signer in record.signers:
            key = self.keys.get(signer)
            need(key is not None and self.key_covers(key, record) and record.kind in key.kinds, 100)
            need(not key.revoked, 123)
            need(key.since <= time <= key.until, 101)
        author = self.keys[record.author]
        if record.sequence <= author.highest:
            need(author.highest - record.sequence < 256, 103)
            need(record.sequence not in author.used, 102)
        need(record.not_after == 0 or time <= record.not_after, 104)
        need(self.is_late(record) or not sealing.is_closed(self, record.kind), 105)
        need(record.kind in (2, 3, 4, 20, 22, 24) or self.defined, 108)
        need(not record.supersedes or record.kind in (12, 15, 36), 109)
        need(self.scope_fits(record.kind, record.scope), 106)

    def scope_fits(self, kind, scope):
        level, first, second = scope
        if kind in (1, 2, 3, 4, 20, 21, 22, 25, 28, 31, 32, 33, 39):
            return level == 0
        if kind == 36:
            return level == 1 and self.constituency(first) is not None
        if kind in (5, 6) or kind == 35 and level == 2:
            return level == 2 and first in self.stations
        if kind in (16, 17, 18, 24) and level in (0, 2):
            return level == 0 or first in self.stations
        if kind == 15:
            return level == 0 or level == 1 and self.constituency(first) is not None
        if kind in (11, 16, 17, 24) and level == 1:
            return self.constituency(first) is not None
        return level == 3 and self.has_unit(first, second)


def covers(own, other):
    if own[0] == 0:
        return True
    if own[0] == 2 and other[0] in (2, 3):
        return own[1] == other[1]
    return own == other
