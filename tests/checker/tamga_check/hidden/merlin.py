"""Merlin 1.0 transcripts, over Keccak-f[1600] (FIPS 202). `hashlib` does not expose the bare permutation."""

import copy
import struct

from .group import ORDER

RATE = 166
LANE_MASK = (1 << 64) - 1
# STROBE operations: meta-AD, AD and PRF.
META_AD, AD, PRF = 0x12, 0x02, 0x07


def derive_round_constants() -> list[int]:
    """FIPS 202, algorithms 5 and 6."""
    constants = []
    register = 1
    for _ in range(24):
        constant = 0
        for bit in range(7):
            constant |= (register & 1) << (2**bit - 1)
            register = (register << 1) ^ (0x171 if register & 0x80 else 0)
        constants.append(constant)
    return constants


def derive_lane_moves() -> list[tuple[int, int, int]]:
    """The source, target and rotation of each lane in the steps rho and pi (FIPS 202, algorithms 2 and 3)."""
    moves = [(0, 0, 0)]
    x = 1
    y = 0
    for step in range(24):
        source = x + 5 * y
        x, y = y, (2 * x + 3 * y) % 5
        moves.append((source, x + 5 * y, (step + 1) * (step + 2) // 2 % 64))
    return moves


ROUND_CONSTANTS = derive_round_constants()
LANE_MOVES = derive_lane_moves()


def rotate(lane: int, bits: int) -> int:
    return (lane << bits | lane >> (64 - bits)) & LANE_MASK


def keccak(state: bytes | bytearray) -> bytearray:
    lanes = list(struct.unpack("<25Q", state))
    moved = [0] * 25
    for constant in ROUND_CONSTANTS:
        columns = [lanes[x] ^ lanes[x + 5] ^ lanes[x + 10] ^ lanes[x + 15] ^ lanes[x + 20] for x in range(5)]
        theta = [columns[x - 1] ^ rotate(columns[(x + 1) % 5], 1) for x in range(5)]
        for source, target, bits in LANE_MOVES:
            moved[target] = rotate(lanes[source] ^ theta[source % 5], bits)
        lanes = [
            moved[row + x] ^ (~moved[row + (x + 1) % 5] & moved[row + (x + 2) % 5])
            for row in range(0, 25, 5)
            for x in range(5)
        ]
        lanes[0] ^= constant
    return bytearray(struct.pack("<25Q", *lanes))


class Transcript:
    def __init__(self, label: str) -> None:
        self._state = keccak((bytes([1, 168, 1, 0, 1, 96]) + b"STROBEv1.0.2").ljust(200, b"\0"))
        self._position = 0
        self._begin = 0
        self._start(META_AD)
        self._absorb(b"Merlin v1.0")
        self.append("dom-sep", label.encode())

    def copy(self) -> Transcript:
        return copy.deepcopy(self)

    def append(self, label: str, data: bytes) -> None:
        self._start(META_AD)
        self._absorb(label.encode() + len(data).to_bytes(4, "little"))
        self._start(AD)
        self._absorb(data)

    def append_number(self, label: str, number: int) -> None:
        self.append(label, number.to_bytes(8, "little"))

    def output(self, label: str, count: int) -> bytes:
        self._start(META_AD)
        self._absorb(label.encode() + count.to_bytes(4, "little"))
        self._start(PRF)
        output = bytearray()
        for _ in range(count):
            output.append(self._state[self._position])
            self._state[self._position] = 0
            self._advance()
        return bytes(output)

    def challenge(self, label: str) -> int:
        return int.from_bytes(self.output(label, 64), "little") % ORDER

    def _start(self, flags: int) -> None:
        previous = self._begin
        self._begin = self._position + 1
        self._absorb(bytes([previous, flags]))
        if flags & 0x04 and self._position != 0:
            self._permute()

    def _absorb(self, data: bytes) -> None:
        for byte in data:
            self._state[self._position] ^= byte
            self._advance()

    def _advance(self) -> None:
        self._position += 1
        if self._position == RATE:
            self._permute()

    def _permute(self) -> None:
        self._state[self._position] ^= self._begin
        self._state[self._position + 1] ^= 0x04
        self._state[RATE + 1] ^= 0x80
        self._state = keccak(self._state)
        self._position = 0
        self._begin = 0
