"""Measures every way of reading a ledger, on ledgers of protocols of several sizes and on a copy with a roll.

Commands run after one audit, so their cache is warm. Each route and page is requested once, so its cache is cold.
"""

import http.client
import json
import re
import shutil
import sys
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from .applications import answers, crawl, measure_console, measure_inbox
from .bench import Bench, CheckError, Child, Command, find_free_ports, log
from .copies import count_entries, switch_source
from .meter import fetch, measure_command, measure_request, watch_process
from .protocols import (
    STATIONS_PER_DISTRICT,
    define_election,
    list_children,
    publish_table,
    start_rehearsal,
    write_table,
)
from .readers import NATIONAL_STATIONS
from .subjects import Rows, Subject, find_commands, find_routes
from .web import list_station_pages

# The name under which the election is pinned.
NAME = "wide"
SINGLE_PROTOCOLS = 5


def read_samples(bench: Bench, station: str) -> dict[str, str]:
    """Returns values for the subjects' placeholders, taken from one station's protocol."""
    unit = bench.run_json("unit", [bench.programs / "tamga", "--json", "unit", NAME, "--station", station])
    protocol = unit["report"]["protocols"][-1]
    samples = {"LEDGER": NAME, "station": station, "number": 1, "from": 1, "size": 10}
    samples |= {"kind": "protocol", "format": "json"}
    samples |= {"leaf": protocol["leaf"], "index": protocol["leaf"], "id": protocol["id"], "code": protocol["code"]}
    samples |= {"path": "0/000"} | dict.fromkeys(["out", "FOLDER", "MIRROR"], "out/new.csv")
    return {name: str(value) for name, value in samples.items()}


def measure_commands(bench: Bench, subjects: list[Subject], samples: dict[str, str]) -> Rows:
    rows: Rows = {}
    for subject in subjects:
        log(f"  tamga {subject.template}")
        line = subject.fill(samples)
        (bench.work / "out").mkdir()
        rows[subject] = measure_command(bench, line) if line else {}
        shutil.rmtree(bench.work / "out")
    return rows


def measure_node(process: int, address: str, samples: dict[str, str], stations: int) -> Rows:
    rows: Rows = {}
    samples = samples | {"station": "1", "size": fetch(address, "/checkpoint", {})[1].decode().split("\n")[1]}
    for subject in find_routes(json.loads(fetch(address, "/api/openapi.json", {})[1])):
        path = subject.fill(samples)
        rows[subject] = measure_request(process, address, path, {})[0] if path else {}
    rows |= crawl("site", process, address, "/en/", {})
    with watch_process(process) as usage, closing(http.client.HTTPConnection(address)) as connection:
        for path in list_station_pages(min(stations, NATIONAL_STATIONS)):
            read_compressed(connection, path)
    return rows | {Subject("site", "a country's station pages, with gzip"): usage}


def read_compressed(connection: http.client.HTTPConnection, path: str) -> None:
    """Reads a page as a browser does, and waits while the node's rate limit applies."""
    while True:
        connection.request("GET", path, headers={"Accept-Encoding": "gzip"})
        answer = connection.getresponse()
        answer.read()
        if answer.status == 200:
            return
        if answer.status != 429:
            raise CheckError(f"the node answered {path} with status {answer.status}")
        time.sleep(1)


def find_listener(parent: int, port: int) -> int:
    """Returns the child of `parent` that listens on this port."""
    lines = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
    sockets = {f"socket:[{line[9]}]" for line in lines if line[1].endswith(f":{port:04X}") and line[3] == "0A"}
    for child in list_children(parent):
        for file in Path(f"/proc/{child}/fd").iterdir():
            with suppress(OSError):
                if str(file.readlink()) in sockets:
                    return child
    raise CheckError(f"no node listens on port {port}")


def select_commands(bench: Bench, pattern: str) -> list[Subject]:
    return [subject for subject in find_commands(bench.programs / "tamga") if re.search(pattern, subject.template)]


def measure_last_protocols(bench: Bench, node: int) -> Rows:
    """Publishes the table, its last rows one by one. Returns a node's median cost of one, including its idle work."""
    lines = (bench.work / "table.csv").read_text().splitlines(keepends=True)
    costs = []
    for count in range(len(lines) - SINGLE_PROTOCOLS, len(lines) + 1):
        (bench.work / "part.csv").write_text("".join(lines[:count]))
        with watch_process(node) as usage:
            publish_table(bench, NAME, "part.csv", "publish")
        costs.append(usage)
    median = sorted(costs[1:], key=lambda usage: usage["cpu_seconds"])[SINGLE_PROTOCOLS // 2]
    return {Subject("node", "one more protocol"): median}


def measure_table(bench: Bench, stations: int, seed: int, commands: str) -> Rows:
    """Publishes a table on real nodes, and measures everything that reads it."""
    write_table(bench.work / "table.csv", stations, seed)
    define_election(bench, NAME, "table.csv")
    with start_rehearsal(bench, NAME) as rehearsal:
        site = urlsplit(json.loads(rehearsal.output.read_text())["address"])
        node = find_listener(rehearsal.process.pid, site.port or 0)
        rows = measure_last_protocols(bench, node)
        rows[Subject("command", "audit, the first time")] = measure_command(bench, f"audit {NAME}")
        samples = read_samples(bench, "1/1" if stations > STATIONS_PER_DISTRICT else "1")
        log("  routes and pages")
        rows |= measure_node(node, site.netloc, samples, stations)
        rows |= measure_commands(bench, select_commands(bench, commands), samples | {"FILE": "table.csv"})
        rows |= measure_console(bench, NAME)
    return rows | measure_inbox(bench, stations)


def list_files(folder: Path) -> Iterator[tuple[Path, int]]:
    return ((file, file.stat().st_mtime_ns) for file in folder.rglob("*") if file.is_file())


def wait_for_update(bench: Bench, mirror: Child, count: int) -> None:
    mirror.wait_until("its update", lambda: mirror.output.read_text().count('"changed": true') >= count)


def measure_mirror(bench: Bench, ledger: Path, genesis: str) -> Rows:
    """Measures a running mirror's update after ten protocols, and the one that follows if it has deferred files."""
    rows: Rows = {}
    site = bench.work / "site"
    switch_source(bench, ledger / "counting")
    command: Command = [bench.programs / "tamga", "--json", "mirror", bench.work / "source", site, "--every", 1]
    with bench.start("mirror", [*command, "--genesis", genesis]) as mirror:
        wait_for_update(bench, mirror, 1)
        for updates, step in enumerate(["update after ten protocols", "deferred files, once a minute"], start=2):
            if updates > 2 and not (bench.work / "site.work/deferred").exists():
                break
            before = set(list_files(site))
            with watch_process(mirror.process.pid) as usage:
                switch_source(bench, ledger / "ten-more")
                wait_for_update(bench, mirror, updates)
            rows[Subject("mirror", step)] = usage | {"files": len(set(list_files(site)) - before)}
    if count_entries(site) != count_entries(ledger / "ten-more"):
        raise CheckError("the mirror is behind its source")
    return rows


def measure_copy(bench: Bench, ledger: Path, commands: str) -> Rows:
    """Serves what `national-ledger` wrote as static files, and measures the commands, a console and a mirror."""
    genesis = (ledger / "genesis-digest").read_text()
    port = find_free_ports(1)[0]
    server: Command = [sys.executable, "-m", "http.server", port, "--bind", "127.0.0.1", "-d", ledger / "final"]
    with bench.start("server", server) as files:
        files.wait_until("it served", partial(answers, f"127.0.0.1:{port}", "/checkpoint"))
        bench.time_tamga("pin", ["trust", "add", NAME, genesis, f"http://127.0.0.1:{port}"])
        rows = {Subject("command", "audit, the first time"): measure_command(bench, f"audit {NAME}")}
        rows |= measure_commands(bench, select_commands(bench, commands), read_samples(bench, "1"))
        rows |= measure_console(bench, NAME)
    log("  a running mirror")
    return rows | measure_mirror(bench, ledger, genesis)
