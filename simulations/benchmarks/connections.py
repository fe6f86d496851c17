"""Measures nodes, stations and readers on slow connections, and their traffic when they are idle.

Each scenario has its own election and network, and mostly waits. The part therefore runs them side by side, each as
`python3 -m benchmarks.connections PROGRAMS SCENARIO`, which prints its figures as JSON.
"""

import argparse
import json
import socket
import statistics
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

from .bench import Bench, BenchmarkError, CheckError, Figures, handle_signals, log, measure_folder
from .browser import Station, make_scan, wait_for
from .desk import ROLL_VOTERS, SCAN_PIXELS, close_polls, enrol, format_number, list_keys, open_polls, upload_scan
from .packets import Line
from .wan import OPERATOR, Wan, format_address, open_wan
from .wan_election import CITY, NODES, ORGANISATIONS, SERVICES, WanElection, name_signers

SUCCESSOR = 5
STATION = 11
# A host that downloads over plain TCP, for comparison.
CONTROL = 12
READERS = {"download": 21, "audit": 22, "mirror": 23}
HOSTS = [*NODES, SUCCESSOR, SERVICES, STATION, CONTROL, *READERS.values()]

# Together with a server's line, 2G has a round trip of 0.6 s and loses 1 % of the packets.
MOBILE_DOWN = Line(delay_ms=300 - CITY.delay_ms, loss=CITY.loss, kbit=80, queue_ms=4_000)
MOBILE_UP = replace(MOBILE_DOWN, kbit=30)
PEAK_VOTERS_PER_S = 49
FEW_STATIONS = 36
TRANSFER_SECONDS_MAX = 1_800


def measure_ledger_bytes(election: WanElection) -> int:
    """Returns the size of a complete copy of the ledger."""
    election.run("download day reference")
    return int(measure_folder(election.bench.work / "reference")["bytes"])


def count_stations(megabytes: int) -> int:
    """Returns the number of stations whose rolls have about this size. Each voter takes 16 bytes."""
    return megabytes * 10**6 // (16 * ROLL_VOTERS)


def submit_large_roll(election: WanElection) -> None:
    stations = 4 if election.bench.is_quick else election.stations
    election.submit_roll(dict.fromkeys(range(1, stations + 1), ROLL_VOTERS))


def time_plain_transfer(wan: Wan, sender: int, size: int) -> float:
    """Returns how long one TCP connection takes to carry this many bytes from a host to the control host."""
    with wan.enter(sender):
        listener = socket.create_server((format_address(sender), 0))
    began = time.monotonic()
    with wan.enter(CONTROL):
        receiver = socket.create_connection(listener.getsockname(), TRANSFER_SECONDS_MAX)
    with listener, ThreadPoolExecutor(1) as pool, listener.accept()[0] as connection, receiver:
        pool.submit(connection.sendall, bytes(size))
        receiver.makefile("rb").read(size)
    return time.monotonic() - began


def measure_catch_up(election: WanElection) -> Figures:
    """Node 4 misses a roll of 20 MB and returns on 2 Mbit/s. Then a new node replaces it on the same line."""
    wan = election.wan
    before = measure_ledger_bytes(election)
    election.nodes[4].stop()
    submit_large_roll(election)
    total = measure_ledger_bytes(election)
    election.spread()
    for host in [4, SUCCESSOR, CONTROL]:
        wan.connect(host, replace(CITY, kbit=2_000))

    def time_node(node: int, lacking: int, begin: Callable[[], object]) -> Figures:
        size = election.read_status(1)["published_size"]
        traffic, began = wan.read_traffic(), time.monotonic()
        begin()

        def has_ledger() -> bool:
            return bool(election.read_status(node).get("applied_size", 0) >= size)

        wait_for(f"node {node} to catch up", has_ledger, TRANSFER_SECONDS_MAX)
        seconds = time.monotonic() - began
        received = (wan.read_traffic() - traffic).count_received(node)
        return {"lacking_bytes": lacking, "seconds": round(seconds, 1), "received_bytes": received}

    with ThreadPoolExecutor(1) as pool:
        plain = pool.submit(time_plain_transfer, wan, election.find_leader(), total - before)
        figures = {"returning": time_node(4, total - before, lambda: election.start_node(4))}
        figures["plain_tcp"] = {"bytes": total - before, "seconds": round(plain.result(), 1)}
    log(json.dumps(figures))

    folder = f"node-{SUCCESSOR}"
    election.create_node(SUCCESSOR, ORGANISATIONS[3])
    options = f"--id {election.genesis} --peer 2={format_address(2)}:7000"
    election.execute("tamga-node", f"join node-1/genesis.cbor {options} --config {folder}/node.toml", SUCCESSOR)
    election.start_node(SUCCESSOR)
    change = f"--card {folder}/{folder}.card.json --replaces 4 --reason replaced {name_signers(4)}"
    election.run(f"record draft governance node day {change} --out change")
    for name in ORGANISATIONS:
        election.run(f"record sign change --key {list_keys([name])}")
    submit = "record submit change day --yes"
    return figures | {"new": time_node(SUCCESSOR, total, lambda: election.start("change", OPERATOR, "tamga", submit))}


def start_desks(election: WanElection, count: int, voters: int) -> list[Station]:
    """Opens stations that reach the nodes and the registry without delay. Each has its own first node."""
    numbers = range(1, count + 1)
    members = ["chair", "secretary", "member"]
    election.submit_roll(dict.fromkeys(numbers, voters))
    for n in numbers:
        election.run(f"key new --clear --class member --station {n} --out {' '.join(f'{m}{n}' for m in members)}")
        election.run(f"key new --clear --class device --station {n} --unit 1 --out device{n}")
    for who in [*members, "device"]:
        election.register_keys(who, " ".join(f"{who}{n}.request" for n in numbers))
    election.seal_roll()
    registry = election.start_registry()["registry"]
    desks = []
    for n in numbers:
        nodes = [*NODES[n % len(NODES) :], *NODES[: n % len(NODES)]]
        options = [f"--node {node}={format_address(node)}:8443" for node in nodes]
        options += [f"--member {member}={member}{n}/record.key" for member in members]
        line = f"run day --key device{n}/record.key --station {n} --registry {registry} {' '.join(options)}"
        desks.append(election.start_station(f"station-{n}", OPERATOR, line))
        open_polls(desks[-1], voters)
    return desks


def measure_peak(election: WanElection) -> Figures:
    """Voters come at the national peak rate, while a follower has 1 Mbit/s."""
    count, seconds = (2, 3) if election.bench.is_quick else (FEW_STATIONS, 60)
    rate = 2 if election.bench.is_quick else PEAK_VOTERS_PER_S
    voters = -(-rate * seconds // count)
    desks = start_desks(election, count, voters)
    leader = election.find_leader()
    follower = leader % len(NODES) + 1
    election.spread()
    election.wan.connect(follower, replace(CITY, kbit=1_000))
    traffic, began = election.wan.read_traffic(), time.monotonic()

    def serve(index: int) -> float:
        for voter in range(voters):
            time.sleep(max(0, began + (voter * count + index) / rate - time.monotonic()))
            desks[index].serve_voter(format_number(index + 1, voter))
        return time.monotonic() - began

    # At each sample, the follower's last cosignature is compared with the leader's last checkpoint.
    lags = []
    with ThreadPoolExecutor(count) as pool:
        serving = [pool.submit(serve, index) for index in range(count)]
        while not all(one.done() for one in serving):
            published = election.read_status(leader)["published_size"]
            lags.append(max(0, published - election.read_status(follower)["cosigned_size"]))
            time.sleep(1)
        took = max(one.result() for one in serving)
    during = election.wan.read_traffic() - traffic
    size = election.read_status(leader)["applied_size"]
    wait_for("the follower's cosignature", lambda: election.read_status(follower)["cosigned_size"] >= size)
    from_nodes = sum(during.packets[node, follower] for node in NODES)
    return {
        "voters": voters * count,
        "voters_per_s": round(voters * count / took, 1),
        "follower_kbit": round(from_nodes * 8 / took / 1_000),
        "uncosigned_entries": {"p50": statistics.median(lags), "max": max(lags)},
        "leader_stayed": election.find_leader() == leader,
    }


def open_station(election: WanElection, homes: range) -> Station:
    """Enrols station 1 and opens its polls. Station N belongs to constituency N, and `homes` supply the visitors."""
    election.submit_roll({1: ROLL_VOTERS} | dict.fromkeys(homes, 100))
    election.seal_roll()
    service = election.start_enrolment()
    election.stack.enter_context(election.wan.enter(STATION))
    station = election.start_station("station", STATION, "--no-browser --port 0")
    enrol(election.run, election.bench.work, service, station)
    open_polls(station)
    wait_for("the delivery", lambda: station.call("state")["not_sent"] == 0)
    election.spread()
    return station


def measure_station(election: WanElection) -> Figures:
    """A station on 2G serves voters from 30 constituencies, closes, and sends its proofs and a scan."""
    wan, is_quick = election.wan, election.bench.is_quick
    homes = range(2, 4 if is_quick else 31)
    station = open_station(election, homes)
    piles = {1: 20} | dict.fromkeys(homes, 1)
    numbers = [format_number(home, voter) for home, count in piles.items() for voter in range(count)]
    timed = 2 if is_quick else 21
    for number in numbers[timed:]:
        station.serve_voter(number)
    wait_for("the delivery", lambda: station.call("state")["not_sent"] == 0)
    wan.connect(STATION, MOBILE_DOWN, MOBILE_UP)
    # The last signature's form is answered only once the proofs have been sent.
    station.answer_seconds_max = TRANSFER_SECONDS_MAX
    waits = []
    for place, number in enumerate(numbers[:timed]):
        # Some voters queue, and others come alone.
        time.sleep(1 if is_quick else [5, 15, 40][place % 3])
        began = time.monotonic()
        station.serve_voter(number)
        waits.append(round(time.monotonic() - began, 2))
    figures: Figures = {"wait_seconds": {"first": waits[0], "p50": statistics.median(waits), "max": max(waits)}}
    log(f"waits: {waits}")

    scan = make_scan(*((400, 400) if is_quick else SCAN_PIXELS))

    def upload_with_break() -> None:
        # The line needs about twice this long, so the connection is reset in the middle of the file.
        reset = threading.Timer(len(scan) * 8 / (2 * MOBILE_UP.kbit * 1_000), wan.reset_connections, [[STATION]])
        reset.start()
        try:
            upload_scan(station, scan, TRANSFER_SECONDS_MAX)
        finally:
            reset.cancel()

    steps = {
        "closing": lambda: close_polls(station, piles, TRANSFER_SECONDS_MAX),
        "scan": upload_with_break,
    }
    for name, step in steps.items():
        traffic, began = wan.read_traffic(), time.monotonic()
        step()
        sent = (wan.read_traffic() - traffic).count_sent(STATION)
        figures[name] = {"seconds": round(time.monotonic() - began), "sent_bytes": sent}
        log(f"{name}: {figures[name]}")
    return figures | {"constituencies": len(piles), "scan_bytes": len(scan)}


def measure_readers(election: WanElection) -> Figures:
    """Three readers copy or audit a ledger of 13 MB over 256 kbit/s. Their connections are reset every minute."""
    wan = election.wan
    submit_large_roll(election)
    figures: Figures = {"ledger_bytes": measure_ledger_bytes(election)}
    election.spread()
    for host in READERS.values():
        wan.connect(host, replace(CITY, kbit=256, queue_ms=1_000))
    lines = {"download": "download day copy", "audit": "audit day", "mirror": "mirror day site"}
    began = reset_at = time.monotonic()
    running = {name: election.start(name, host, "tamga", lines[name]) for name, host in READERS.items()}
    while running:
        if time.monotonic() - began > TRANSFER_SECONDS_MAX:
            raise CheckError(f"these readers did not finish: {' '.join(running)}")
        if time.monotonic() - reset_at >= (5 if election.bench.is_quick else 60):
            wan.reset_connections(READERS.values())
            reset_at = time.monotonic()
        for name in [name for name, child in running.items() if not child.is_running()]:
            running.pop(name).finish()
            received = wan.read_traffic().count_received(READERS[name])
            figures[name] = {"seconds": round(time.monotonic() - began), "received_bytes": received}
            log(f"{name}: {figures[name]}")
        time.sleep(0.5)
    return figures


def measure_idle(election: WanElection) -> Figures:
    """Counts the traffic between idle nodes, and that of an open station without voters."""
    open_station(election, range(0))
    election.wan.connect(STATION, CITY)
    # The station first reads its own opening back. Its slowest check then comes every eleven minutes.
    pause, seconds = (3, 10) if election.bench.is_quick else (130, 660)
    time.sleep(pause)
    before = election.wan.read_traffic()
    time.sleep(seconds)
    traffic = election.wan.read_traffic() - before
    between_nodes = sum(traffic.packets[sender, receiver] for sender in NODES for receiver in NODES)

    def scale_to_hour(sizes: dict[tuple[int, int], int]) -> Figures:
        sent = sum(size for (sender, _), size in sizes.items() if sender == STATION)
        received = sum(size for (_, receiver), size in sizes.items() if receiver == STATION)
        return {"sent": sent * 3_600 // seconds, "received": received * 3_600 // seconds}

    return {
        # Each byte counts for its sender and for its receiver.
        "node_bytes_per_s": 2 * between_nodes // len(NODES) // seconds,
        "station_bytes_per_hour": {"tls": scale_to_hour(traffic.payload), "packets": scale_to_hour(traffic.packets)},
    }


# Each scenario's measurement, and the number of stations in its election.
SCENARIOS = {
    "catch-up": (measure_catch_up, count_stations(20)),
    "station": (measure_station, FEW_STATIONS),
    "readers": (measure_readers, count_stations(13)),
    "idle": (measure_idle, FEW_STATIONS),
    "peak": (measure_peak, FEW_STATIONS),
}


def measure_connections(bench: Bench) -> Figures:
    path = ["env", f"PYTHONPATH={Path(__file__).resolve().parents[1]}"]
    program = [*path, sys.executable, "-B", "-m", "benchmarks.connections", str(bench.programs)]
    commands = {name: [*program, name, *["--quick"] * bench.is_quick] for name in SCENARIOS}
    # Only this scenario needs the processors.
    figures = {"peak": bench.run_json("peak", commands.pop("peak"))}
    with ExitStack() as stack:
        children = [stack.enter_context(bench.start(name, command)) for name, command in commands.items()]
        for child in children:
            child.finish()
    return figures | {child.name: json.loads(child.output.read_text()) for child in children}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, help="the folder with tamga and tamga-node")
    parser.add_argument("scenario", choices=SCENARIOS, help="its files go to a new folder of this name")
    parser.add_argument("--quick", action="store_true", help="run at a size that only shows that it works")
    given = parser.parse_args()
    handle_signals()
    bench = Bench(given.programs.resolve(), {}, Path(given.scenario).resolve(), given.quick)
    bench.work.mkdir()
    measure, stations = SCENARIOS[given.scenario]
    with open_wan(HOSTS) as wan, ExitStack() as stack:
        print(json.dumps(measure(WanElection(bench, wan, stack, FEW_STATIONS if given.quick else stations))))


if __name__ == "__main__":
    try:
        main()
    except BenchmarkError as error:
        log(str(error))
        sys.exit(error.exit_code)
