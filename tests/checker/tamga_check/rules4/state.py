"""What versions 4 to 6 add to the state, and the terms that several of their rules use."""

import re
from collections import Counter, defaultdict
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from ..crypto import key_id
from ..hidden.cells import ProvenCells
from ..hidden.context import Context, UnitId
from ..record import Record
from ..rules import Judge
from ..rules.base import Key, Unit, need
from ..rules.coverage import HAND
from ..rules.hours import closing_hour, last_hour
from ..rules.sealing import VOTING
from . import choices
from .choices import Choices
from .exports import ExportLog
from .paper_state import PaperAudit
from .quorum import QuorumLog

ORGANISATION, DEVICE, SCANNER, MEMBER, NODE, OBSERVER, CUSTODIAN, HOLDER, TERRITORIAL = 1, 3, 4, 5, 6, 7, 8, 9, 10
ELECTION_SCOPE = [0, 0, 0]

Flags = list[tuple[int, int]]
# Applies an accepted record. Its arguments are the leaf and the time.
Effect = Callable[[int, int], None]
Decision = tuple[Flags, Effect | None]
# A protocol in force, as `rules.counting` stores it.
Protocol = dict[str, Any]


class Territory(NamedTuple):
    number: int
    parent: int
    title: list[str]
    tile: list[int]
    stations: list[int]


class StationLimits(NamedTuple):
    """A row of definition part 10. Station 0 gives the default, and a ceiling of 0 means that there is none."""

    station: int
    seats: int
    desks: int
    ceiling: int


class DelegatedRights(NamedTuple):
    """A delegated key's organisation, the id of the record key that delegated it, and its units."""

    organisation: str
    delegator: bytes
    units: set[UnitId]


class ParallelCount(NamedTuple):
    """Definition part 11."""

    remote_ballots_max: int
    sample_size: int
    sample_commitment: bytes


class Copy(NamedTuple):
    """A copy of a station's protocol. Copies sort by their entry numbers."""

    leaf: int
    id: bytes
    author: bytes
    sequence: int
    lines: list[Any]
    counts: list[int]
    is_withdrawal: bool


class Report(NamedTuple):
    leaf: int
    phase: int
    counters: list[int]


class OfficialRow(NamedTuple):
    leaf: int
    counts: list[int]


class ProtocolsOnly(NamedTuple):
    """Definition part 12."""

    publishes_every_station: int
    electorate_lines: list[str]
    took_part_lines: list[str]
    remote_ballots_max: list[int]


class StationLabel(NamedTuple):
    district: str
    code: str
    electorate: int


class Presentation(NamedTuple):
    """Definition part 15. The UTC offset is shifted by one day, so that it is never negative."""

    shifted_offset_minutes: int
    has_sex: int
    has_against_all: int
    links: list[tuple[list[str], str]]


class CountingRule(NamedTuple):
    name: str
    parameters: dict[str, str]


class SignedTotal(NamedTuple):
    """A RemoteTotal record in force. It has no counts if they are withheld."""

    leaf: int
    id: bytes
    ballots: int
    counts: list[int]


class Claim(NamedTuple):
    """The method and the records from which a stated outcome was computed."""

    revision: int
    inputs: bytes
    outcome: bytes


@dataclass
class Definition:
    """Definition parts 6 to 16."""

    choices: Choices | None = None
    has_territories: bool = False
    territories: dict[int, Territory] = field(default_factory=dict)
    without_scanner: list[UnitId] = field(default_factory=list)
    # The first round's election id, size and root, and the carried keys' period of validity.
    first_round: list[Any] = field(default_factory=list)
    carried_keys: list[list[Any]] = field(default_factory=list)
    revoked_keys: list[bytes] = field(default_factory=list)
    station_limits: dict[int, StationLimits] = field(default_factory=dict)
    parallel: ParallelCount | None = None
    protocols_only: ProtocolsOnly | None = None
    labels: dict[int, StationLabel] = field(default_factory=dict)
    # The labels' districts and codes, and their largest electorate.
    codes: set[tuple[str, str]] = field(default_factory=set)
    electorate_max: int = 0
    ballot_numbers: dict[int, list[int]] = field(default_factory=dict)
    presentation: Presentation | None = None
    counting_rules: dict[int, CountingRule] = field(default_factory=dict)


@dataclass
class AcceptedProof:
    id: bytes
    leaf: int
    proof: ProvenCells
    has_complaint: bool = False


@dataclass
class UnitFacts:
    """What version 4 records about a unit beyond `rules.base.Unit`."""

    declared_scanner: bool | None = None
    scanner_failed: bool = False
    declared_unused: bool = False
    has_final_report: bool = False
    has_shown_counts: bool = False
    was_transcribed: bool = False
    own_protocols: int = 0
    hand_protocol_ids: set[bytes] = field(default_factory=set)
    last_hand_sequence: int = 0
    # The latest hand protocol under each recount order, by the order's id. An empty id stands for no order.
    kept_protocols: dict[bytes, Protocol] = field(default_factory=dict)
    notices: set[bytes] = field(default_factory=set)
    # Visitors by constituency, as far as confidential bodies show them. Only code 264 may depend on this.
    seen_visitors: Counter[int] = field(default_factory=Counter)
    admission_row: list[int] = field(default_factory=list)
    proofs: list[AcceptedProof] = field(default_factory=list)
    # For each late admission, whether its voter had been identified before.
    late_repeats: list[bool] = field(default_factory=list)
    late_voters: dict[bytes, int] = field(default_factory=dict)
    late_stated: int = 0
    late_confirmed: int = 0
    # Only the assessment reads the rest (see `account_log`).
    hand_protocols: list[Protocol] = field(default_factory=list)
    machine_protocols: list[Protocol] = field(default_factory=list)
    copies: list[Copy] = field(default_factory=list)
    machine_copies: list[Copy] = field(default_factory=list)
    reports: list[Report] = field(default_factory=list)
    opening_leaf: int = 0
    # The notice which says that the withheld scanner's count differs from the hand count.
    scanner_notice_leaf: int = 0
    # The last entry of each running sum, and the declaration of an unused box.
    admissions_leaf: int = 0
    late_admissions_leaf: int = 0
    batches_leaf: int = 0
    unused_leaf: int = 0
    # The signers of the report that opened a box which had been declared unused.
    reopened_by: list[bytes] = field(default_factory=list)
    has_order_flag: bool = False
    has_late_entries: bool = False


class SetCell(NamedTuple):
    ballots: int
    commitment: bytes
    proof_leaf: int
    sharing: bytes


CellSet = dict[UnitId, SetCell]


@dataclass
class Proposal:
    """A set of cells, pending or released. Holders are given by their numbers."""

    digest: bytes
    cells: CellSet
    approvals: set[int] = field(default_factory=set)
    sums: dict[int, bytes] = field(default_factory=dict)
    counts: list[int] | None = None
    is_repair: bool = False
    # The leaf of the act that orders this further sum.
    order: int | None = None


@dataclass
class RemoteTotal:
    """One constituency's proposals and releases. Holders with the same pending set share one `Proposal`."""

    pending: dict[int, Proposal] = field(default_factory=dict)
    releases: list[Proposal] = field(default_factory=list)


@dataclass
class Holders:
    context: Context
    organisations: list[str]
    key_ids: list[bytes]


class State(Judge):
    def __init__(self) -> None:
        super().__init__()
        self.definition = Definition()
        self.facts: dict[UnitId, UnitFacts] = defaultdict(UnitFacts)
        self.holders: Holders | None = None
        # The subject and text of each key's latest Statement with topic 2.
        self.key_tests: dict[bytes, tuple[bytes, str]] = {}
        self.remote_totals: dict[int, RemoteTotal] = defaultdict(RemoteTotal)
        self.territorial_tables: dict[bytes, dict[str, Any]] = {}
        self.latest_step_back: int | None = None
        self.unconfirmed_time = 0
        self.paper_audits: list[PaperAudit] = []
        # The entry number and id of each member key that a grant or the definition registered, in ascending order.
        self.appointed_members: list[tuple[int, bytes]] = []
        # The entry that registered each unit's first device, by scope.
        self.first_devices: dict[tuple[int, ...], int] = {}
        # The id of each replaced key's successor.
        self.replaced_keys: dict[bytes, bytes] = {}
        self.imposed_keys: set[bytes] = set()
        self.delegations: dict[bytes, DelegatedRights] = {}
        # How many keys each station's own members have replaced.
        self.member_replacements: Counter[int] = Counter()
        self.defined_time = 0
        # A parallel count's copies by station and organisation, and its official figures by date and organisation.
        self.copies: dict[int, dict[str, Copy]] = defaultdict(dict)
        self.official: dict[tuple[int, str], dict[int, OfficialRow]] = {}
        self.sample_seed = b""
        # The stations of each shown constituency, once the election is defined.
        self.showing_stations: dict[int, list[int]] = defaultdict(list)
        # The RemoteTotal records in force, by basis and constituency.
        self.signed_totals: dict[tuple[int, int], SignedTotal] = {}
        # Only the assessment reads these three. Every RemoteTotal with its basis, by constituency.
        self.logged_totals: dict[int, list[tuple[int, SignedTotal]]] = defaultdict(list)
        # How many entries each organisation had seen when it last vouched for a record, by the record's id.
        self.vouchers: dict[bytes, dict[str, int]] = defaultdict(dict)
        self.exports = ExportLog()
        self.quorum = QuorumLog()
        # The greatest size that a joint seal names, and the one that the Archive seal names.
        self.joint_size = 0
        self.archive_size = 0
        # The records for which an organisation other than the commission has vouched after the Archive seal.
        self.vouched_late: set[bytes] = set()
        self.has_rejected_late_records = False
        # The ids of the acts that the calculation did not support, and that accuse nobody.
        self.unconfirmed_acts: set[bytes] = set()
        # The first leaf whose claims dispute nothing, and whether the ledger was archived under revision 2.
        self.cutoff = 2**64
        self.is_revision_2 = False
        # The leaves of the counts by boards that had no audit code.
        self.without_code: set[int] = set()
        # The latest entry that outdated all earlier claims.
        self.last_input = 0

    # ---- the definition

    @property
    def is_unofficial(self) -> bool:
        """Whether the genesis record marks the ledger as a parallel count."""
        origin = "" if self.genesis is None or self.rules < 5 else str(self.genesis[2])
        return origin.removeprefix("rehearsal.").startswith("unofficial.")

    def has_vacated_seats(self, station: int) -> bool:
        """Whether an earlier ledger may have taken seats from the station's members (RULES.md §5, part 9)."""
        revoked = self.definition.revoked_keys
        has_markers = self.genesis is not None and re.search(r"/(corrects|repeats)-[0-9a-fA-F]{16}\Z", self.genesis[2])
        return station.to_bytes(16) in revoked if has_markers else bool(revoked)

    @property
    def choices(self) -> Choices:
        return self.definition.choices or Choices()

    @property
    def is_protocols_only(self) -> bool:
        return self.definition.protocols_only is not None

    @property
    def has_roll(self) -> bool:
        return not self.is_protocols_only and not self.is_unofficial

    @property
    def has_sex(self) -> bool:
        return self.definition.presentation is None or bool(self.definition.presentation.has_sex)

    @property
    def sex_limit(self) -> int:
        """The most seats for one sex, or 0 if there is no limit."""
        return int(self.seat_rule[0]) if self.seat_rule else 0

    @property
    def offers_against_all(self) -> bool:
        if self.choices.round == choices.SECOND_ROUND and self.choices.second_round[2] == choices.NOT_ON_BALLOT:
            return False
        return self.definition.presentation is None or bool(self.definition.presentation.has_against_all)

    def may_show(self, papers: int) -> bool:
        settings = self.definition.protocols_only
        return bool((settings and settings.publishes_every_station) or super().may_show(papers))

    def get_label(self, station: int) -> StationLabel:
        return self.definition.labels.get(station) or StationLabel("", str(station), 0)

    def get_ceiling(self, station: int) -> int:
        default = 0 if self.has_roll else self.get_label(station).electorate or self.definition.electorate_max
        return self.get_limits(station).ceiling or default

    def get_remote_ceiling(self, constituency: int) -> int:
        settings = self.definition.protocols_only
        return settings.remote_ballots_max[constituency - 1] if settings and settings.remote_ballots_max else 0

    def get_counting_rule(self, constituency: int) -> CountingRule | None:
        return self.definition.counting_rules.get(constituency) or self.definition.counting_rules.get(0)

    def home(self, station: int) -> int:
        """The station's shown constituency, or 0."""
        return 1 if self.choices.visitor_counts == choices.JOINED else int(super().home(station))

    def serves(self, station: int, home: int) -> bool:
        here = super().home(station)
        if station == home or not here or self.choices.visitors == choices.EVERYBODY:
            return True
        return self.choices.visitors == choices.OTHER_CONSTITUENCIES and here != super().home(home)

    def list_units(self) -> list[UnitId]:
        return sorted((number, unit) for number, station in self.stations.items() for unit in station[6])

    def list_units_for(self, constituency: int) -> list[UnitId]:
        """Returns the units that can hold ballots for a constituency."""
        if self.has_roll:
            return self.list_units()
        return [(station, self.stations[station][6][0]) for station in self.showing_stations[constituency]]

    def get_limits(self, station: int) -> StationLimits:
        rows = self.definition.station_limits
        return rows.get(station) or rows.get(0) or StationLimits(0, 2 * self.genesis[14] - 1, 1, 0)

    def count_positions(self, constituency: int) -> int:
        return len(self.constituency(constituency)[3]) + 2

    def includes(self, territory: int, other: int) -> bool:
        found = self.definition.territories.get(other)
        return found is not None and territory in (found.number, found.parent)

    def list_stations(self, territory: int) -> set[int]:
        """The stations that a territory contains."""
        included = (one for one in self.definition.territories.values() if self.includes(territory, one.number))
        return {station for one in included for station in one.stations}

    # ---- units

    def get_unit(self, unit: UnitId) -> Unit:
        """The unit's recorded state, or a blank one that is not stored."""
        found: Unit = self.units.get(unit) or Unit(len(self.constituencies))
        return found

    def get_hand_protocol(self, unit: UnitId) -> Protocol | None:
        protocol: Protocol | None = self.get_unit(unit).protocols.get(HAND)
        return protocol

    def has_scanner(self, unit: UnitId) -> bool:
        declared = self.facts[unit].declared_scanner
        by_definition = unit not in self.definition.without_scanner and not self.is_unofficial
        return by_definition if declared is None else declared

    def has_working_scanner(self, unit: UnitId) -> bool:
        return self.has_scanner(unit) and not self.facts[unit].scanner_failed

    def require_scanner(self, scope: list[int]) -> None:
        need(self.has_working_scanner(unit_of(scope)), 261)

    def is_unused(self, unit: UnitId) -> bool:
        return self.facts[unit].declared_unused and not self.get_unit(unit).has_opened

    def count_roll(self, station: int) -> int:
        return int(self.rolls[station]["total"]) if station in self.rolls else 0

    def count_served(self, unit_id: UnitId) -> int:
        unit = self.get_unit(unit_id)
        return int(unit.with_ballot + unit.collisions)

    # ---- signers

    def register_keys(self, keys: dict[bytes, Key], leaf: int) -> None:
        """Registers granted or carried keys."""
        self.keys.update(keys)
        self.appointed_members += sorted((leaf, id_) for id_, key in keys.items() if key.holder == MEMBER)
        for key in keys.values():
            if key.holder == DEVICE:
                self.first_devices.setdefault(tuple(key.scope), leaf)

    def key_covers(self, key: Key, record: Record) -> bool:
        if key.holder == ORGANISATION and (rights := self.delegations.get(key_id(key.key))):
            return not rights.units or (record.scope[0] == 3 and unit_of(record.scope) in rights.units)
        if key.holder != TERRITORIAL:
            return super().key_covers(key, record)
        if record.scope == ELECTION_SCOPE:
            return record.kind in (3, 15, 24)
        return self.contains_scope(key.scope[1], record.scope)

    def contains_scope(self, territory: int, scope: list[int]) -> bool:
        return scope[0] in (2, 3) and scope[1] in self.list_stations(territory)

    def list_classes(self, record: Record) -> list[int]:
        return [self.keys[signer].holder for signer in record.signers]

    def get_organisation(self, signer: bytes) -> str | None:
        """Returns the organisation that delegated a key, or whose current record key it is."""
        if signer in self.delegations:
            return self.delegations[signer].organisation
        return next((str(name) for name, (key, _, _) in self.organisations.items() if key_id(key) == signer), None)

    def signed_organisations(self, record: Record) -> list[str]:
        signed = {self.get_organisation(signer) for signer in record.signers}
        return [name for name in self.organisations if name in signed]

    def is_same_author(self, first: bytes, second: bytes) -> bool:
        if first not in self.delegations and second not in self.delegations:
            return first == second
        return self.get_organisation(first) == self.get_organisation(second)

    def count_commission_keys(self, record: Record) -> int:
        return sum(self.is_same_author(signer, self.commission()) for signer in record.signers)

    def is_by_commission_alone(self, record: Record) -> bool:
        return len(record.signers) == self.count_commission_keys(record) == 1

    def has_quorum(self, record: Record) -> bool:
        return bool(self.policy().satisfied_by_organisations(self.signed_organisations(record)))

    def is_lone(self, record: bytes, leaf: int) -> bool:
        """Whether nobody but the commission stands for one of its records."""
        others = list(self.organisations)[1:]
        is_vouched = record in self.vouched_late or any(name in others for name in self.vouchers.get(record, {}))
        return bool(others) and leaf >= self.joint_size and not is_vouched

    def require_batch_signers(self, record: Record) -> None:
        if self.list_classes(record) != [SCANNER]:
            self.member_quorum(record)
            scanners = [key for key in self.keys.values() if key.holder == SCANNER and key.scope == record.scope]
            need(all(key.revoked for key in scanners) and not self.get_unit(unit_of(record.scope)).last_batch, 100)

    def require_two_organisations(self, record: Record) -> None:
        need(set(self.list_classes(record)) == {ORGANISATION}, 100)
        need(self.count_commission_keys(record) > 0 or self.has_quorum(record), 100)
        need(len(record.signers) >= 2, 280)

    # ---- time

    def find_scheduled_close(self) -> int:
        return int(self.scheduled_close)

    def find_last_closing_hour(self, time: int) -> int:
        return self.find_scheduled_close() if VOTING in self.seals or not self.stations else last_hour(self, time)

    def find_deadline(self, index: int) -> int | None:
        duration = self.choices.deadlines[index]
        return self.find_scheduled_close() + duration if duration else None

    def flag_if_late(self, flag: int, index: int, time: int) -> Flags:
        deadline = self.find_deadline(index)
        return [(flag, deadline)] if deadline is not None and time > deadline else []

    def embargo_end(self, scope: list[int], time: int) -> int:
        if self.choices.embargo != choices.OWN_STATION or scope[0] not in (2, 3):
            return max(super().embargo_end(scope, time), self.find_last_closing_hour(time))
        station = self.stations[scope[1]]
        if VOTING in self.seals:
            return int(station[5])
        return max(closing_hour(self, [3, scope[1], unit], time) for unit in station[6])

    def has_bound(self, time: int) -> bool:
        """Whether voting has ended, so that the uncounted ballots have a bound."""
        if VOTING in self.seals or self.has_roll or not self.defined:
            return VOTING in self.seals
        return (self.highest_time(time) if self.rules >= 6 else time) >= self.embargo_end(ELECTION_SCOPE, time)

    def highest_time(self, time: int) -> int:
        return max(time, int(self.time), self.unconfirmed_time)

    def time_flags(self, time: int) -> Flags:
        return [(64, self.time)] if time < self.time else []


def unit_of(scope: list[int]) -> UnitId:
    return scope[1], scope[2]


def count_flags(*counts: tuple[int, int]) -> Flags:
    """Keeps the flags whose count is above 0."""
    return [(flag, count) for flag, count in counts if count]
