"""FORMAT.md §17, check 106: compares each step back in the ledger's time with the times of cosignatures."""

from . import Fault
from .note import Checkpoint, Policy

TOLERANCE_MS = 300_000


class Times:
    """When checkpoints were cosigned, and the latest time on which they and the ledger agree."""

    def __init__(self) -> None:
        self.cosigned: dict[int, int] = {}
        self.confirmed = 0

    def add(self, checkpoint: Checkpoint, policy: Policy) -> None:
        """Notes the lower median of the organisations' earliest cosignatures."""
        times = []
        for organisation in policy.organisations:
            _, members = policy.groups.get(organisation, (1, [organisation]))
            own = [time for member in members for time in _times_of(checkpoint, policy, member)]
            times += [min(own)] if own else []
        if times:
            self.cosigned.setdefault(checkpoint.size, sorted(times)[(len(times) - 1) // 2] * 1_000)

    def reach(self, size: int, last_entry_ms: int) -> None:
        """The audit has come to this size, and the roots are the published ones."""
        cosigned = self.cosigned.get(size)
        if cosigned is None:
            return
        if self._is_well_after(cosigned):
            self.confirmed = 0
        if abs(last_entry_ms - cosigned) <= TOLERANCE_MS:
            self.confirmed = max(self.confirmed, min(last_entry_ms, cosigned))

    def is_backdated(self, leaf: int, time_ms: int) -> bool:
        """Whether the cosignatures contradict a step back to this time."""
        covering = min((size for size in self.cosigned if size > leaf), default=None)
        if covering is None:
            return False
        return self._is_well_after(time_ms) and not self._is_well_after(self.cosigned[covering])

    def _is_well_after(self, time_ms: int) -> bool:
        return self.confirmed - time_ms > TOLERANCE_MS


def _times_of(checkpoint: Checkpoint, policy: Policy, witness: str) -> list[int]:
    """The times in seconds of a witness's valid cosignatures."""
    key = policy.witnesses.get(witness)
    times = []
    for name, hash_, signature in checkpoint.lines:
        if key is not None and (name, hash_) == (key.name, key.hash):
            try:
                times.append(key.verify(checkpoint.text, signature))
            except Fault:
                continue
    return times
