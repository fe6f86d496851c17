#!/usr/bin/env python3
"""Measures a polling station's memory and traffic, from its enrolment to the scan of its protocol.

One `tamga station` takes part in a rehearsal of the 2025 parliamentary election. It reaches the three nodes, the
registry and the enrolment service through relays, which count the bytes of TLS but not the headers of TCP and IP.
The script fills in the station's real forms, and identifies voters through its device API.
The exit code is 1 if the station fails, and 2 if the measurement could not be made.
"""

import argparse
import json
import re
import socket
import sys
import threading
import time
import tomllib
import urllib.request
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

from benchmarks.bench import (
    Bench,
    BenchmarkError,
    Child,
    Figures,
    find_free_ports,
    log,
    open_bench,
    read_peak_mib,
)
from benchmarks.browser import Station, make_scan, wait_for
from benchmarks.desk import (
    PASSPHRASE,
    ROLL_VOTERS,
    SCAN_PIXELS,
    appoint_members,
    close_polls,
    enrol,
    format_number,
    list_keys,
    open_polls,
    upload_scan,
)
from benchmarks.programs import require_programs

ORGANISATIONS = ["cec", "university", "observers"]
# Station N belongs to constituency N, so stations 2 to 11 supply the visitors.
VISITORS_HOMES = range(2, 12)
# The station fetches receipts every 3 s, so voters who come further apart share no request.
SLOW_VOTERS = 3
SLOW_VOTER_SECONDS = 4


class Relays:
    """Forwards loopback connections, and counts the bytes in each direction."""

    def __init__(self) -> None:
        self.counts = {"sent": 0, "received": 0, "connections": 0}
        self.lock = threading.Lock()

    def open(self, target: str) -> str:
        """Returns an address that leads to `target`."""
        listener = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=self.accept, args=(listener, int(target.rpartition(":")[2])), daemon=True).start()
        return f"127.0.0.1:{listener.getsockname()[1]}"

    def accept(self, listener: socket.socket, port: int) -> None:
        while True:
            client = listener.accept()[0]
            try:
                server = socket.create_connection(("127.0.0.1", port))
            except OSError:
                client.close()
                continue
            self.add("connections", 1)
            for arguments in [(client, server, "sent"), (server, client, "received")]:
                arguments[1].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self.copy, args=arguments, daemon=True).start()

    def copy(self, source: socket.socket, sink: socket.socket, direction: str) -> None:
        with suppress(OSError):
            while data := source.recv(65_536):
                self.add(direction, len(data))
                sink.sendall(data)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def add(self, key: str, count: int) -> None:
        with self.lock:
            self.counts[key] += count


class Rehearsal:
    """The nodes, the registry and the enrolment service, behind relays."""

    def __init__(self, bench: Bench, stack: ExitStack) -> None:
        self.bench = bench
        self.stack = stack
        self.relays = Relays()
        nodes = self.found()
        self.seal_roll()
        self.service = self.start_services(nodes)

    def run(self, line: str) -> Figures:
        with self.bench.start("command", [self.bench.programs / "tamga", "--json", *line.split()]) as child:
            if child.process.wait() != 0:
                raise child.describe_failure(f"`tamga {line}` failed")
        figures: Figures = json.loads(child.output.read_text())
        return figures

    def serve(self, name: str, line: str) -> tuple[Child, Figures]:
        """Starts a command that keeps running. Returns it, and the JSON object that it prints."""
        child = self.stack.enter_context(
            self.bench.start(name, [self.bench.programs / "tamga", "--json", *line.split()])
        )
        child.wait_until("it listened", lambda: re.search(r"^(\{.*)?\}$", child.output.read_text(), re.MULTILINE))
        return child, json.JSONDecoder().raw_decode(child.output.read_text())[0]

    def found(self) -> list[str]:
        """Founds the election, pins it as `day`, and returns the nodes' public addresses."""
        program = self.bench.programs / "tamga-node"
        with self.bench.start("init", [program, "init", "--rehearsal", "--site-port", 0]) as child:
            child.finish()
        # The day is over, so nothing waits for the embargo. The ledger only flags the voters as late.
        day = datetime.now(UTC) - timedelta(days=2)
        self.run(f"election copy kg-2025-parliament-v6 --day {day:%Y-%m-%d} --out founding/election")
        self.genesis = re.findall(r'"read_aloud": "([^"]*)"', json.dumps(self.run("ceremony draft founding")))[0]
        self.genesis = re.sub(r"\W", "", self.genesis)
        self.run(f"ceremony sign founding --id {self.genesis} --key {list_keys(ORGANISATIONS)}")
        configs = [self.bench.work / name / "node.toml" for name in ORGANISATIONS]
        child = self.stack.enter_context(self.bench.start("nodes", [program, "run", "--config", *configs]))
        listeners = [tomllib.loads(config.read_text())["listen"] for config in configs]
        child.wait_until("the nodes published", lambda: all(has_checkpoint(one["public"]) for one in listeners))
        nodes = [one["public"] for one in listeners]
        self.run(f"trust add day {self.genesis} {' '.join(f'http://{node}' for node in nodes)}")
        self.run(f"election submit day founding/election --key {list_keys(['cec'])} --records definition.records")
        return nodes

    def seal_roll(self) -> None:
        rolls = {1: ROLL_VOTERS} | dict.fromkeys(VISITORS_HOMES, 100)
        voters = [(station, voter) for station, size in rolls.items() for voter in range(size)]
        rows = [f"{format_number(station, voter)},{station},Асанова Айгуль Бековна\n" for station, voter in voters]
        (self.bench.work / "voters.csv").write_text("".join(["pin,station,name\n", *rows]))
        self.run("key new --clear --class registry --out registry")
        signers = list_keys(ORGANISATIONS[:2])
        self.run(f"record draft keys day registry.request --by cec --by university --out keys --submit-with {signers}")
        for name in ORGANISATIONS:
            self.run(f"holders new --clear --out {name}-holder --organisation {name}")
        cards = " ".join(f"{name}-holder.holder" for name in ORGANISATIONS)
        self.run(f"record draft holders day {cards} --out holders --submit-with {list_keys(ORGANISATIONS)}")
        for name in ORGANISATIONS:
            self.run(f"holders test day --folder {name}-holder")
        self.tag_keys = f"--genesis {self.genesis} --registry-key registry.hex --commission-key commission.hex"
        table = "voters.csv --pin-column pin --station-column station"
        self.run(f"roll import {table} --definition founding/election --new-keys {self.tag_keys} --out roll.tamga")
        self.run("roll submit roll.tamga day --key registry/record.key --records roll.records")
        self.run(f"record draft seal roll day --out seal --yes --submit-with {list_keys(['cec'])}")

    def start_services(self, nodes: list[str]) -> str:
        """Starts the registry and the enrolment service, and returns the relay that leads to the second."""
        options = "--key registry/record.key --voters voters.csv --folder tls --requests-per-minute 100000"
        registry = self.serve("registry", f"registry serve roll.tamga day {self.tag_keys} {options}")[1]
        address, _, key = registry["enrolment"].partition("#")
        options = " ".join(f"--node {number}={self.relays.open(node)}" for number, node in enumerate(nodes, 1))
        options += f" --registry {self.relays.open(address)}#{key}"
        listen = f"127.0.0.1:{find_free_ports(1)[0]}"
        self.serve("enrolment", f"enrolment serve day --folder enrolment --listen {listen} {options}")
        appoint_members(self.run, self.bench.work)
        return self.relays.open(listen)


def has_checkpoint(address: str) -> bool:
    with suppress(OSError):
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}/checkpoint").close()
        return True
    return False


def measure(bench: Bench, stack: ExitStack, voters: int, idle_seconds: int) -> Figures:
    rehearsal = Rehearsal(bench, stack)
    log("the election is founded")

    def start_station() -> tuple[Child, Station]:
        child, printed = rehearsal.serve("station", "station --folder station --no-browser --port 0")
        return child, Station(printed["address"], bench.work / "station")

    child, station = start_station()
    rows: Figures = {}

    @contextmanager
    def step(name: str, scale: float = 1) -> Iterator[None]:
        before = dict(rehearsal.relays.counts)
        # This resets the peak to the current size (proc(5)).
        Path(f"/proc/{child.process.pid}/clear_refs").write_text("5")
        yield
        rows[name] = {key: round((count - before[key]) * scale) for key, count in rehearsal.relays.counts.items()}
        rows[name]["peak_mib"] = read_peak_mib(child.process.pid)
        log(f"{name}: {rows[name]}")

    def wait_for_delivery() -> None:
        wait_for("the delivery", lambda: station.call("state")["not_sent"] == 0)
        time.sleep(SLOW_VOTER_SECONDS)

    with step("enrolment"):
        enrol(rehearsal.run, bench.work, rehearsal.service, station)
        # The station fetches the list once more after 2 s.
        time.sleep(3)
    with step("start and opening"):
        child.stop()
        child, station = start_station()
        station.submit("", "/unlock", {"passphrase": PASSPHRASE})
        open_polls(station)
        wait_for_delivery()
    if idle_seconds:
        with step("an idle hour", 3_600 / idle_seconds):
            time.sleep(idle_seconds)
    with step("one voter", 1 / SLOW_VOTERS):
        for voter in range(SLOW_VOTERS):
            station.serve_voter(format_number(1, voter))
            time.sleep(SLOW_VOTER_SECONDS)
    # One voter in eight is a visitor, as in 2025.
    piles = dict.fromkeys(VISITORS_HOMES, max(1, voters // 8 // len(VISITORS_HOMES)))
    piles[1] = voters - sum(piles.values())
    with step(f"{voters - SLOW_VOTERS} voters without a pause"):
        for home, count in piles.items():
            for voter in range(SLOW_VOTERS if home == 1 else 0, count):
                station.serve_voter(format_number(home, voter))
        wait_for_delivery()
    with step("closing and protocol"):
        close_polls(station, piles)
    scan = make_scan(*SCAN_PIXELS)
    with step(f"a scan of {len(scan) // 1_000} kB"):
        upload_scan(station, scan)
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path, help="the folder with tamga and tamga-node")
    parser.add_argument("--voters", type=int, default=610, help="from 30 to 1,640; default: the average of 2025")
    parser.add_argument("--idle-seconds", type=int, default=660, help="default: one period of its slowest check")
    given = parser.parse_args()
    if not 30 <= given.voters <= ROLL_VOTERS or given.idle_seconds < 0:
        parser.error("--voters or --idle-seconds is out of range")
    require_programs(given.build, ["tamga", "tamga-node"])
    with open_bench(given.build, {}) as bench, ExitStack() as stack:
        rows = measure(bench, stack, given.voters, given.idle_seconds)
    print(f"{'':32}{'kB sent':>12}{'kB received':>12}{'connections':>12}{'peak MiB':>12}")
    for name, row in rows.items():
        traffic = f"{row['sent'] / 1_000:12.1f}{row['received'] / 1_000:12.1f}"
        print(f"{name:32}{traffic}{row['connections']:12}{row['peak_mib']:12}")


if __name__ == "__main__":
    try:
        main()
    except BenchmarkError as error:
        print(error, file=sys.stderr)
        sys.exit(error.exit_code)
