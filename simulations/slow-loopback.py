#!/usr/bin/env python3
"""Runs a command in a network namespace of its own, in which 127.0.0.1 is as far away as another city.

Every TCP connection gets a round trip of 150 ms, and loses 1 % of its packets in each direction. The connections to one
listening port share 2 Mbit/s each way. Nothing else is reachable, so build before you run a test. This needs root.
The exit code is the command's, or 2 if the namespace could not be created or the command used no connection.
"""

import argparse
import os
import subprocess
import sys
import threading
from pathlib import Path

from benchmarks.bench import BenchmarkError, log
from benchmarks.packets import DEVICE, Carrier, Line, raise_priority, read_packets
from benchmarks.wan import create_namespace

LINE = Line(delay_ms=75, loss=0.01, kbit=2_000)
# Packets that programs send take the device. They only reach the table of local addresses when they return from it.
ROUTES = [
    "rule add priority 20 lookup local",
    "rule delete priority 0",
    f"route add 127.0.0.0/8 dev {DEVICE} src 127.0.0.1 table 10 congctl cubic",
    "rule add priority 10 iif lo lookup 10",
]


def carry(device: int, listeners: set[int]) -> None:
    """Returns each packet to the device after it has crossed its listener's line, and notes the listeners' ports."""
    raise_priority()
    carrier = Carrier()
    while True:
        carrier.wait([device])
        for packet in read_packets(device):
            sender, receiver = packet.ports
            if packet.is_opening:
                # The port of a listener that has closed can be given to a client.
                listeners.discard(sender)
                listeners.add(receiver)
            name = (receiver, "in") if receiver in listeners else (sender, "out")
            carrier.send(packet, name, LINE, lambda arrived: os.write(device, arrived.data))


def run(command: list[str]) -> int:
    device = create_namespace(ROUTES)
    for setting in ["route_localnet", "accept_local"]:
        Path(f"/proc/sys/net/ipv4/conf/all/{setting}").write_text("1")
    listeners: set[int] = set()
    threading.Thread(target=carry, args=(device, listeners), daemon=True).start()
    code = subprocess.run(command, check=False).returncode
    if not listeners:
        raise BenchmarkError("The command used no slow connection.")
    return code


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("command", nargs="+", help="the command and its arguments, after --")
    try:
        sys.exit(run(parser.parse_args().command))
    except BenchmarkError as error:
        log(str(error))
        sys.exit(error.exit_code)
