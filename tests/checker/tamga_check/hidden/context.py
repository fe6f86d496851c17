"""The election and holders that every proof is bound to."""

from dataclasses import dataclass

from .. import Fault
from .group import decode_key
from .merlin import Transcript

# A station number and a unit number.
UnitId = tuple[int, int]


@dataclass(frozen=True)
class Context:
    election: bytes
    holders_id: bytes
    threshold: int
    keys: tuple[bytes, ...]

    def is_valid(self) -> bool:
        try:
            for key in self.keys:
                decode_key(key, "Malformed key")
        except Fault:
            return False
        return 2 <= self.threshold <= 5 and self.threshold < len(self.keys) == len(set(self.keys)) <= 7

    def start_transcript(self, label: str) -> Transcript:
        transcript = Transcript(label)
        transcript.append("election", self.election)
        transcript.append("holders", self.holders_id)
        transcript.append_number("t", self.threshold)
        transcript.append_number("n", len(self.keys))
        for key in self.keys:
            transcript.append("P", key)
        return transcript

    def start_unit_transcript(self, label: str, unit: UnitId) -> Transcript:
        transcript = self.start_transcript(label)
        transcript.append_number("station", unit[0])
        transcript.append_number("unit", unit[1])
        return transcript
