"""A network between cities, on one machine. It needs root, `ip` and `nsenter`.

Each host is an unnamed network namespace whose only route leads to the other hosts, so nothing leaves the machine and
nothing remains afterwards. TCP uses CUBIC, which is Debian's default.
"""

import multiprocessing
import os
import signal
import subprocess
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from multiprocessing.connection import Connection

from .bench import BenchmarkError
from .packets import DEVICE, Carrier, Line, Packet, open_device, raise_priority, read_packets

# This network is reserved for benchmarks (RFC 2544).
NETWORK = "198.18.0"
# The host that sets the election up. Its packets are never delayed or lost.
OPERATOR = 100
OWN_NAMESPACE = "/proc/thread-self/ns/net"


def format_address(host: int) -> str:
    return f"{NETWORK}.{host}"


@dataclass(frozen=True)
class Traffic:
    """Delivered bytes, by sender and receiver."""

    # Whole packets, with the headers of IP and TCP.
    packets: Counter[tuple[int, int]]
    payload: Counter[tuple[int, int]]

    def __sub__(self, earlier: Traffic) -> Traffic:
        return Traffic(self.packets - earlier.packets, self.payload - earlier.payload)

    def count_received(self, host: int) -> int:
        """Returns the bytes of all packets to a host."""
        return sum(size for (_, receiver), size in self.packets.items() if receiver == host)

    def count_sent(self, host: int) -> int:
        return sum(size for (sender, _), size in self.packets.items() if sender == host)


class Backbone:
    """Passes each packet over its sender's uplink and its receiver's downlink. It runs in a process of its own."""

    def __init__(self, devices: dict[int, int]) -> None:
        self.devices = devices
        self.carrier = Carrier()
        self.lines = dict.fromkeys(devices, (Line(), Line()))
        self.traffic = Traffic(Counter(), Counter())
        # For each connection, given as its two ends, whether it is still open.
        self.is_open: dict[frozenset[tuple[int, int]], bool] = {}

    def run(self, orders: Connection) -> None:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        raise_priority()
        while True:
            for file in self.carrier.wait([orders.fileno(), *self.devices.values()]):
                if file == orders.fileno():
                    self.obey(*orders.recv())
                    orders.send(self.traffic)
                else:
                    for packet in read_packets(file):
                        self.send_up(packet)

    def obey(self, lines: dict[int, tuple[Line, Line]], reset_hosts: set[int]) -> None:
        self.lines |= lines
        self.is_open |= {ends: False for ends in self.is_open if any(host in reset_hosts for host, _ in ends)}

    def send_up(self, packet: Packet) -> None:
        sender, receiver = packet.hosts
        if sender not in self.devices or receiver not in self.devices:
            return
        if OPERATOR in packet.hosts:
            self.deliver(packet)
        else:
            self.carrier.send(packet, (sender, "up"), self.lines[sender][0], self.send_down)

    def send_down(self, packet: Packet) -> None:
        receiver = packet.hosts[1]
        self.carrier.send(packet, (receiver, "down"), self.lines[receiver][1], self.deliver)

    def deliver(self, packet: Packet) -> None:
        self.traffic.packets[packet.hosts] += len(packet.data)
        self.traffic.payload[packet.hosts] += packet.payload_bytes
        ends = frozenset(zip(packet.hosts, packet.ports, strict=True))
        if packet.is_opening:
            self.is_open[ends] = True
        os.write(self.devices[packet.hosts[1]], (packet if self.is_open.get(ends, True) else packet.to_reset()).data)


class Wan:
    """The hosts, and the controls of their lines. Only one thread may use the controls at a time."""

    def __init__(self, namespaces: dict[int, int], orders: Connection) -> None:
        self.namespaces = namespaces
        self.orders = orders

    def exchange(self, lines: dict[int, tuple[Line, Line]], reset_hosts: set[int]) -> Traffic:
        self.orders.send((lines, reset_hosts))
        traffic: Traffic = self.orders.recv()
        return traffic

    def connect(self, host: int, down: Line, up: Line | None = None) -> None:
        """Sets a host's line to the backbone. A packet crosses the lines of both its hosts."""
        self.exchange({host: (up or down, down)}, set())

    def reset_connections(self, hosts: Iterable[int]) -> None:
        self.exchange({}, set(hosts))

    def read_traffic(self) -> Traffic:
        return self.exchange({}, set())

    def build_prefix(self, host: int) -> list[str]:
        """Returns the words that make a command run on a host."""
        return ["nsenter", f"--net=/proc/{os.getpid()}/fd/{self.namespaces[host]}"]

    @contextmanager
    def enter(self, host: int) -> Iterator[None]:
        """Moves this thread, and those that it starts, to a host."""
        with restore_namespace():
            os.setns(self.namespaces[host], os.CLONE_NEWNET)
            yield


@contextmanager
def restore_namespace() -> Iterator[None]:
    with open(OWN_NAMESPACE, "rb") as before:
        try:
            yield
        finally:
            os.setns(before, os.CLONE_NEWNET)


def create_namespace(settings: list[str]) -> int:
    """Moves this thread to a new network namespace, runs these commands of `ip` there, and returns its TUN device."""
    try:
        os.unshare(os.CLONE_NEWNET)
        device = open_device()
    except OSError as error:
        raise BenchmarkError(f"A network namespace needs root and /dev/net/tun: {error}") from None
    commands = ["link set lo up", f"link set {DEVICE} txqueuelen 5000 up", *settings]
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)
    return device


@contextmanager
def open_wan(hosts: Iterable[int]) -> Iterator[Wan]:
    """Creates these hosts and the operator's, and moves this thread to the operator's. Call it before any thread."""
    namespaces, devices = {}, {}
    with restore_namespace():
        for host in [*hosts, OPERATOR]:
            address = format_address(host)
            route = f"route change {NETWORK}.0/24 dev {DEVICE} src {address} congctl cubic"
            devices[host] = create_namespace([f"address add {address}/24 dev {DEVICE}", route])
            namespaces[host] = os.open(OWN_NAMESPACE, os.O_RDONLY)
        orders, far_end = multiprocessing.Pipe()
        backbone = multiprocessing.get_context("fork").Process(target=Backbone(devices).run, args=(far_end,))
        backbone.start()
        try:
            yield Wan(namespaces, orders)
        finally:
            backbone.kill()
            backbone.join()
            for file in [*namespaces.values(), *devices.values()]:
                os.close(file)
