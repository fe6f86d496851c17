"""Carries IP packets between TUN devices, with the delay, loss, rate and queue of a real connection.

The kernel's emulator (netem) is a module that many machines lack. TCP is still the kernel's own.
"""

import fcntl
import heapq
import itertools
import os
import random
import select
import struct
import time
from collections.abc import Callable, Hashable, Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import partial

DEVICE = "slow0"
TUNSETIFF = 0x400454CA
# IFF_TUN and IFF_NO_PI: bare IP packets.
TUN_FLAGS = 0x1001
PACKET_BYTES_MAX = 2_000
TCP = 6
SYN, RST, ACK = 0x02, 0x04, 0x10


@dataclass(frozen=True)
class Line:
    """One direction of a connection. The default has no faults."""

    delay_ms: float = 0
    # The share of packets that are lost.
    loss: float = 0
    # The rate, or 0 for no limit.
    kbit: int = 0
    # A packet that would wait for longer than this is dropped.
    queue_ms: int = 200


@dataclass(frozen=True)
class Packet:
    """An IPv4 packet with a TCP segment."""

    data: bytes

    @property
    def header_bytes(self) -> int:
        return (self.data[0] & 0xF) * 4

    @property
    def hosts(self) -> tuple[int, int]:
        """The last bytes of the sender's address and of the receiver's."""
        return self.data[15], self.data[19]

    @property
    def ports(self) -> tuple[int, int]:
        sender, receiver = struct.unpack_from("!HH", self.data, self.header_bytes)
        return sender, receiver

    @property
    def is_opening(self) -> bool:
        return self.data[self.header_bytes + 13] & (SYN | ACK) == SYN

    @property
    def payload_bytes(self) -> int:
        return len(self.data) - self.header_bytes - (self.data[self.header_bytes + 12] >> 4) * 4

    def to_reset(self) -> Packet:
        """Returns the packet that resets this connection at its receiver."""
        segment = self.data[self.header_bytes :][:12] + struct.pack("!BBH4x", 5 << 4, RST, 0)
        addresses = self.data[12:20]
        checksum = compute_checksum(addresses + struct.pack("!HH", TCP, len(segment)) + segment)
        start = struct.pack("!BxH4xBB", 0x45, 20 + len(segment), 64, TCP)
        header = start + compute_checksum(start + addresses) + addresses
        return Packet(header + segment[:16] + checksum + segment[18:])


def compute_checksum(data: bytes) -> bytes:
    """Returns the Internet checksum (RFC 1071) of an even number of bytes."""
    return (-int.from_bytes(data) % 0xFFFF).to_bytes(2)


def open_device() -> int:
    """Creates the TUN device of this thread's network namespace."""
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), TUN_FLAGS))
    return device


class Carrier:
    """Holds the packets that are on their way."""

    def __init__(self) -> None:
        self.due: list[tuple[float, int, Callable[[], object]]] = []
        self.order = itertools.count()
        self.free_at: dict[Hashable, float] = {}
        self.random = random.Random(1)

    def send(self, packet: Packet, name: Hashable, line: Line, arrive: Callable[[Packet], object]) -> None:
        """Puts a packet on the line `name`, and calls `arrive` once it has crossed it, unless it is lost."""
        now = sent = time.monotonic()
        if line.kbit:
            start = max(now, self.free_at.get(name, 0))
            if start - now > line.queue_ms / 1_000:
                return
            sent = self.free_at[name] = start + len(packet.data) * 8 / (line.kbit * 1_000)
        if self.random.random() >= line.loss:
            deliver: Callable[[], object] = partial(arrive, packet)
            heapq.heappush(self.due, (sent + line.delay_ms / 1_000, next(self.order), deliver))

    def wait(self, files: Iterable[int]) -> list[int]:
        """Delivers the packets that are due. Then waits for the next, and returns the files that became readable."""
        while self.due and self.due[0][0] <= time.monotonic():
            heapq.heappop(self.due)[2]()
        seconds = max(0, self.due[0][0] - time.monotonic()) if self.due else None
        return select.select(list(files), [], [], seconds)[0]


def read_packets(device: int) -> Iterator[Packet]:
    """Returns some of the packets that wait on a device. Anything but TCP over IPv4 is dropped."""
    with suppress(BlockingIOError):
        for _ in range(64):
            data = os.read(device, PACKET_BYTES_MAX)
            if data[0] >> 4 == 4 and data[9] == TCP:
                yield Packet(data)


def raise_priority() -> None:
    """Keeps a busy machine from adding delays of its own."""
    with suppress(OSError):
        os.nice(-10)
