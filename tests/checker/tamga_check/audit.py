"""Audits a copy of a ledger (FORMAT.md §9) from the pinned genesis digest: every byte, signature, verdict, tile and root."""

from pathlib import Path

from . import Fault, archive
from .crypto import b3
from .damage import Contradiction, is_text, is_zero_filled, looks_zero_filled, refutes
from .evidence import cosigned
from .history import Trust
from .judges import new_judge, stub_is_possible
from .note import Checkpoint
from .record import Entry, admit_parts
from .rules import unseen
from .rules4.quorum import START_RETENTION
from .statements import Auditor
from .times import Times
from .trees import BOTH, root_of


class Ends(Fault):
    """A finding behind which nothing can be looked at."""

    def __init__(self, number: int | None, leaf: int | None, text: str, is_proven: bool = True) -> None:
        super().__init__(text)
        self.finding = (number, leaf, text)
        self.is_refuted = is_proven and refutes([self.finding])


class Report:
    """Findings are (number of FORMAT.md §17, leaf if there is one, what exactly)."""

    def __init__(self):
        self.findings, self.entries, self.withheld, self.stubs = [], 0, 0, 0
        self.organisations = []
        self.state = None
        # Identifications that came with their confidential body, and the leaves of those that did not.
        self.bodies = 0
        self.without_body: list[int] = []

    def find(self, number: int | None, leaf: int | None, text: str) -> None:
        self.findings.append((number, leaf, text))


def tile_path(prefix, kind, index, width):
    return archive.tile_path(f"{prefix}tile/{kind}", index, width)


def bundles(folder, kind, size, report: Report | None = None):
    """Entries or confidential bodies in leaf order; None if there are none."""
    items = []
    for index in range((size + 255) // 256):
        width = min(256, size - 256 * index)
        path = folder / tile_path("", kind, index, width)
        if not path.exists():
            return None
        data, at = path.read_bytes(), 0
        missing = 205 if kind == "entries" else 209
        if is_text(data):
            raise Ends(missing, len(items), f"{path} is a web page or text")
        for _ in range(width):
            length = int.from_bytes(data[at : at + 2], "big")
            if at + 2 + length > len(data) or at + 2 > len(data):
                raise Ends(missing, len(items), f"{path} ends inside item {len(items)}")
            items.append(data[at + 2 : at + 2 + length])
            at += 2 + length
        if at != len(data):
            beyond = Ends(303, len(items), f"{path} has bytes behind its last item")
            if report is None:
                raise beyond
            report.find(*beyond.finding)
    return items


def first_entries(folder, count):
    """Nothing of the copy is believed: whoever asks has roots to hold them against."""
    size = Checkpoint((folder / "checkpoint").read_bytes()).size
    entries = bundles(folder, "entries", size)
    if entries is None or size < count:
        raise Fault("the copy does not have the entries")
    return entries[:count]


def tiles(report, folder, checkpoint, entries) -> set[int]:
    """Every tile of both trees; gives the leaves whose entries are not the published ones.

    Hashes that lead to the published root are sound: what does not fit them is a false entry. Others are false themselves."""
    false = set()
    for tree, root, prefix in zip(BOTH, checkpoint.roots, ("", "blake3/")):
        level, row = 0, [tree.leaf(entry) for entry in entries]
        kept = leaf_hashes(folder, prefix, len(row))
        if len(kept) == len(row) and root_of(tree, kept) == root:
            false |= {leaf for leaf, pair in enumerate(zip(row, kept)) if pair[0] != pair[1]}
            row = kept
        while row:
            for index in range((len(row) + 255) // 256):
                due = row[256 * index : 256 * index + 256]
                path = tile_path(prefix, level, index, len(due))
                file = folder / path
                expected = b"".join(due)
                data = file.read_bytes() if file.exists() else b""
                if len(data) != len(expected) or is_text(data) or is_zero_filled(data, True, expected.__eq__):
                    report.find(None, None, f"{file} is missing or damaged")
                elif data != expected:
                    report.find(301, None, f"{path} does not lead to the published root")
            full = len(row) // 256
            row = [root_of(tree, row[256 * n : 256 * n + 256]) for n in range(full)]
            level += 1
    for leaf in sorted(false):
        report.find(302, leaf, "this is not the entry that was published")
    return false


def check_zeros(folder: Path, entries: list[bytes]) -> None:
    """Ends the audit at the first entry that zeros have replaced."""
    kept = leaf_hashes(folder, "", len(entries))
    for leaf, entry in enumerate(entries):
        is_last = leaf % 256 == 255 or not any(entries[leaf + 1 : leaf + 2])
        if is_zero_filled(entry, is_last, lambda data, leaf=leaf: [BOTH[0].leaf(data)] == kept[leaf : leaf + 1]):
            raise Ends(205, leaf, f"entry {leaf} in {folder} has been replaced with zeros")


def leaf_hashes(folder: Path, prefix: str, size: int) -> list[bytes]:
    paths = [folder / tile_path(prefix, 0, first // 256, min(256, size - first)) for first in range(0, size, 256)]
    data = b"".join(path.read_bytes() for path in paths if path.exists())
    return [data[at : at + 32] for at in range(0, len(data), 32)]


def archived(report, folder, trust, latest, earlier, times):
    """Every published checkpoint, each by all policies that were in force since the one before it."""
    index = folder / "checkpoints" / "index"
    if not index.exists():
        return
    try:
        named, before = archive.sizes(index.read_bytes()), None
    except Fault as fault:
        return report.find(208, latest.size - 1, f"the archive's index: {fault}")
    if named[-1:] != [latest.size]:
        report.find(208, latest.size - 1, "the archive's index does not end with the copy's checkpoint")
    for size in named:
        try:
            note = (folder / "checkpoints" / str(size)).read_bytes()
            one, _ = trust.verify(note)
            for policy in trust.policies_between(size if before is None else before, size):
                one.verify(policy, trust.origin, [])
        except OSError:
            report.find(208, size - 1, f"the archived checkpoint of size {size} is not there")
            continue
        except Fault as fault:
            number = 201 if isinstance(fault, Contradiction) else 208
            report.find(number, size - 1, f"the archived checkpoint of size {size}: {fault}")
            continue
        if one.size != size:
            report.find(208, size - 1, f"the archived checkpoint of size {size} is of size {one.size}")
            continue
        earlier.setdefault(size, set()).add(one.roots)
        times.add(one, trust.policy_at(one.size))
        before = size


def is_trusted(genesis: bytes, pinned: bytes | None) -> bool:
    try:
        Trust(genesis, pinned)
    except Fault:
        return False
    return True


def is_forged_genesis(genesis: bytes, pinned: bytes) -> bool:
    """Whether an entry that fails against the pin is whole, and no valid genesis record of another election."""
    own = election_id(genesis)
    is_damaged = not own or is_zero_filled(genesis, True, lambda data: is_trusted(data, pinned))
    return not is_damaged and not is_trusted(genesis, own)


def opened(folder: Path, pinned: bytes):
    """What is trusted, and the copy's checkpoint."""
    genesis = (folder / "genesis").read_bytes()
    try:
        trust = Trust(genesis, pinned)
    except Fault as fault:
        raise Ends(206, None, f"{folder / 'genesis'}: {fault}", is_forged_genesis(genesis, pinned)) from None
    if (folder / "history").exists():
        history = (folder / "history").read_bytes()
        try:
            trust.follow(history)
        except Fault as fault:
            end = Ends(None, None, f"the policy history is invalid: {': '.join(map(str, fault.args))}")
            end.is_refuted = isinstance(fault, Contradiction) and not looks_zero_filled(history)
            raise end from None
    note = (folder / "checkpoint").read_bytes()
    try:
        return (genesis, trust, *trust.verify(note))
    except Fault as fault:
        is_false = isinstance(fault, Contradiction) or covers_false_entry(folder, trust, note)
        raise Ends(201 if is_false else 208, None, f"{folder / 'checkpoint'}: {fault}") from None


def covers_false_entry(folder: Path, trust: Trust, note: bytes) -> bool:
    """Whether one of the election's keys has signed a checkpoint, without a quorum, over entries that break the rules."""
    keys = [key for _, policy in trust.policies for key in policy.witnesses.values()] + trust.logs()
    try:
        checkpoint = Checkpoint(note)
        entries = bundles(folder, "entries", checkpoint.size) or []
    except Fault:
        return False
    roots = tuple(root_of(tree, [tree.leaf(entry) for entry in entries]) for tree in BOTH)
    if not entries or roots != checkpoint.roots or all(cosigned(checkpoint, key) is None for key in keys):
        return False
    report, state = Report(), new_judge(entries[0])
    for leaf, data in enumerate(entries):
        one_leaf(report, state, leaf, data, b"")
        state.push(data)
    return refutes(report.findings)


def audit(folder, pinned):
    folder, report = Path(folder), Report()
    genesis, trust, checkpoint, report.organisations = opened(folder, pinned)
    size = checkpoint.size
    entries = bundles(folder, "entries", size, report)
    if entries is None:
        raise Ends(205, None, "entry bundles are missing")
    check_zeros(folder, entries)
    if genesis != entries[0]:
        report.find(302, 0, "the file of the genesis record is not entry 0")
    bodies = bundles(folder, "confidential", size, report) or [b""] * size
    false = tiles(report, folder, checkpoint, entries)
    # The checkpoints under which something was decided, now with the log keys, which are all known by now.
    earlier = {size: {checkpoint.roots}}
    times = Times()
    times.add(checkpoint, trust.policy_at(size))
    for note in trust.notes:
        step, _ = trust.verify(note)
        earlier.setdefault(step.size, set()).add(step.roots)
        times.add(step, trust.policy_at(step.size))
    archived(report, folder, trust, checkpoint, earlier, times)
    for contradicted in sorted(one for one, roots in earlier.items() if len(roots) > 1):
        report.find(203, contradicted - 1, "two published checkpoints contradict each other")
    state = new_judge(entries[0])
    for leaf, (data, body) in enumerate(zip(entries, bodies)):
        # Behind an entry that is not the published one nothing is known about what the rules have to say.
        if leaf < min(false, default=size):
            before = state.time
            one_leaf(report, state, leaf, data, body)
            if state.time < before and times.is_backdated(leaf, state.time):
                report.find(106, leaf, "the entry is dated well before a checkpoint that was cosigned without it")
        state.push(data)
        if leaf + 1 in earlier and earlier[leaf + 1] != {state.roots}:
            report.find(202, leaf, "the entries are not those of a published checkpoint: roots differ")
        else:
            times.reach(leaf + 1, state.time)
    is_stated = isinstance(state, Auditor) and 3 in state.seals and state.quorum.is_final(START_RETENTION)
    if 2 in state.seals and 4 not in state.seals and not is_stated and report.bodies and report.without_body:
        report.find(209, report.without_body[0], "the copy has confidential bodies, but not this one")
    if not false:
        report.findings += state.list_findings() if isinstance(state, Auditor) else []
        known, in_force = [leaf for leaf, _ in trust.policies[1:]], [leaf for leaf, _ in state.epochs]
        if known != in_force:
            first = min(set(known) ^ set(in_force))
            report.find(207, first, "the policies are not those that the ledger puts in force")
    if election_id(entries[0]) != pinned:
        report.find(206, 0, "the copy does not begin with the pinned genesis record")
    report.findings.sort(key=lambda one: size if one[1] is None else one[1])
    report.entries, report.withheld = size, state.withheld
    report.state = state
    return report


def election_id(first_entry):
    """Returns the digest of the entry's record, or None if the entry is malformed or a stub."""
    try:
        signed = Entry(first_entry).signed
    except Fault:
        return None
    return signed and b3("tamga 2025 election id v1", signed[0])


def one_leaf(report, state, leaf, data, body):
    try:
        entry = Entry(data)
    except Fault as fault:
        return report.find(101, leaf, f"no entry: {fault}")
    if entry.time != state.sequenced(entry.time):
        report.find(103, leaf, "sequenced time goes back")
    if entry.record_id[:16] in state.ids:
        return report.find(104, leaf, f"a record that is leaf {state.ids[entry.record_id[:16]]} already")
    if entry.stub is not None:
        report.stubs += 1
        if not stub_is_possible(state, entry):
            report.find(105, leaf, "the rules cannot give this stub")
        return state.take_stub(entry)
    try:
        record = admitted(report, state, leaf, entry, body)
        possible = True
        if record.kind == 8:
            report.bodies += bool(body)
            report.without_body += [] if body else [leaf]
            if state.admitted_unseen and unseen.refers_to_admission(entry):
                record = admitted(report, state, leaf, entry, b"")
            possible = record.secret is not None or unseen.identification_is_possible(state, entry, record)
        if state.take(entry.time, record, stated=entry) != data or not possible:
            report.find(105, leaf, "the rules give another verdict, or other bytes")
    except Fault as fault:
        report.find(102, leaf, f"not authentic: {fault}")


def admitted(report, state, leaf, entry, body):
    """The record; with a false confidential body as if it were withheld, which the ledger cannot be blamed for."""
    election = state.election_id if state.genesis else bytes(32)

    def admit(body):
        return admit_parts(*entry.signed, body, election, state.public_keys, state.rules, withheld=True)

    def fits(body):
        try:
            admit(body)
        except Fault as fault:
            return fault.name != "confidential-digest"
        return True

    try:
        return admit(body)
    except Fault as fault:
        if fault.name != "confidential-digest" or not body:
            raise
        # A file with trailing data may have lost its framing, so that bodies stand beside the wrong entries.
        if is_zero_filled(body, True, fits) or any(number == 303 for number, _, _ in report.findings):
            report.find(209, leaf, "the confidential body is damaged")
        else:
            report.find(102, leaf, f"not authentic: {fault}")
        return admit(b"")
