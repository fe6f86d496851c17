"""A parliamentary election with four nodes in different cities. Every program has its default settings."""

import json
import re
import shutil
from contextlib import ExitStack, suppress
from datetime import UTC, datetime, timedelta
from http.client import HTTPException

from .bench import Bench, Child, Command, Figures
from .browser import Station, wait_for
from .desk import appoint_members, format_number, list_keys
from .meter import fetch
from .packets import Line
from .wan import OPERATOR, Wan, format_address

# Node N belongs to the Nth organisation, and runs on host N.
ORGANISATIONS = ["cec", "university", "observers", "lawyers"]
NODES = range(1, len(ORGANISATIONS) + 1)
# The host of the registry and the enrolment service.
SERVICES = 10
# Between two such hosts, a round trip takes 150 ms, and 1 % of the packets are lost.
CITY = Line(delay_ms=37.5, loss=0.005)
TAG_KEYS = "--registry-key registry.hex --commission-key commission.hex"
START_SECONDS_MAX = 300


def name_signers(count: int) -> str:
    return " ".join(f"--by {name}" for name in ORGANISATIONS[:count])


class WanElection:
    """Founds the election and pins it as `day`. The lines are clear until `spread` is called."""

    def __init__(self, bench: Bench, wan: Wan, stack: ExitStack, stations: int) -> None:
        self.bench = bench
        self.wan = wan
        self.stack = stack
        self.stations = stations
        self.nodes: dict[int, Child] = {}
        # The day is over, so nothing waits for the embargo. The ledger only flags the voters as late.
        day = datetime.now(UTC) - timedelta(days=2)
        self.run(f"election copy kg-2025-parliament-v6 --day {day:%Y-%m-%d} --out founding/election")
        table = f'numbers = "1-{stations}"\nkind = "ordinary"\nconstituencies = "1-30"\ntitle = "{{number}}"\n'
        (bench.work / "founding/election/stations.toml").write_text(f"[[stations]]\n{table}")
        for name, node in zip(ORGANISATIONS, NODES, strict=True):
            self.create_node(node, name, f"--organisation-keys {name}/organisation")
            shutil.copy(bench.work / f"node-{node}/{name}.card.json", bench.work / "founding")
        read_aloud = re.findall(r'"read_aloud": "([^"]*)"', json.dumps(self.run("ceremony draft founding")))[0]
        self.genesis = re.sub(r"\W", "", read_aloud)
        self.run(f"ceremony sign founding --id {self.genesis} --key {list_keys(ORGANISATIONS)}")
        for node in NODES:
            self.execute("tamga-node", f"join founding --id {self.genesis} --config node-{node}/node.toml")
            self.start_node(node)
        for node in NODES:
            self.wait_for_size(node, 1, START_SECONDS_MAX)
        self.run(f"trust add day {self.genesis} {' '.join(f'https://{format_address(node)}:8443' for node in NODES)}")
        self.run(f"election submit day founding/election --key {list_keys(['cec'])} --records definition.records")
        self.run("key new --clear --class registry --out registry")
        self.register_keys("registry", "registry.request")

    def start(self, name: str, host: int, program: str, line: str) -> Child:
        """Starts a program on a host, with a cache of its own."""
        cache = ["env", f"XDG_CACHE_HOME={self.bench.work / f'cache-{host}'}"]
        command: Command = [*self.wan.build_prefix(host), *cache, self.bench.programs / program, *line.split()]
        return self.stack.enter_context(self.bench.start(name, command))

    def execute(self, program: str, line: str, host: int = OPERATOR) -> str:
        child = self.start("command", host, program, line)
        if child.process.wait() != 0:
            raise child.describe_failure(f"`{program} {line[:200]}` failed")
        return child.output.read_text()

    def run(self, line: str) -> Figures:
        figures: Figures = json.loads(self.execute("tamga", f"--json {line}"))
        return figures

    def serve(self, name: str, host: int, line: str) -> Figures:
        """Starts a command of `tamga` that keeps running, and returns the JSON object that it prints."""
        child = self.start(name, host, "tamga", f"--json {line}")
        child.wait_until("it listened", lambda: re.search(r"^(\{.*)?\}$", child.output.read_text(), re.MULTILINE))
        printed: Figures = json.JSONDecoder().raw_decode(child.output.read_text())[0]
        return printed

    def create_node(self, node: int, organisation: str, options: str = "") -> None:
        identity = f"--node {node} --organisation {organisation} --address {format_address(node)}:7000"
        self.execute("tamga-node", f"init node-{node} {identity} --plaintext {options}")

    def start_node(self, node: int) -> None:
        self.nodes[node] = self.start(f"node-{node}", node, "tamga-node", f"run --config node-{node}/node.toml")

    def read_status(self, node: int) -> Figures:
        """Returns a node's status, or an empty object while it has none."""
        with self.wan.enter(node), suppress(OSError, HTTPException, ValueError):
            status: Figures = json.loads(fetch("127.0.0.1:9000", "/status", {})[1])
            return status
        return {}

    def wait_for_size(self, node: int, size: int, seconds_max: int) -> None:
        """Waits until a node has published a checkpoint of at least this size."""

        def has_published() -> bool:
            return bool(self.read_status(node).get("published_size", 0) >= size)

        wait_for(f"node {node} to publish {size} entries", has_published, seconds_max)

    def find_leader(self) -> int:
        return int(wait_for("a leader", lambda: self.read_status(1).get("leader")))

    def spread(self) -> None:
        """Moves the nodes and the services to different cities."""
        for host in [*NODES, SERVICES]:
            self.wan.connect(host, CITY)

    def register_keys(self, name: str, requests: str) -> None:
        signers = f"{name_signers(2)} --submit-with {list_keys(ORGANISATIONS[:2])}"
        self.run(f"record draft keys day {requests} --out {name}.keys {signers}")

    def submit_roll(self, sizes: dict[int, int]) -> None:
        """Submits a roll with this many voters for each station."""
        with (self.bench.work / "voters.csv").open("w", encoding="utf-8") as table:
            table.write("pin,station,name\n")
            for station, size in sizes.items():
                table.writelines(f"{format_number(station, n)},{station},Асанова Айгуль\n" for n in range(size))
        columns = "--pin-column pin --station-column station --definition founding/election"
        self.run(f"roll import voters.csv {columns} --new-keys --genesis {self.genesis} {TAG_KEYS} --out roll.tamga")
        self.run("roll submit roll.tamga day --key registry/record.key --records roll.records")

    def seal_roll(self) -> None:
        holders = ORGANISATIONS[:3]
        for name in holders:
            self.run(f"holders new --clear --out {name}-holder --organisation {name}")
        cards = " ".join(f"{name}-holder.holder" for name in holders)
        signers = f"{name_signers(4)} --submit-with {list_keys(ORGANISATIONS)}"
        self.run(f"record draft holders day {cards} --out holders {signers}")
        for name in holders:
            self.run(f"holders test day --folder {name}-holder")
        self.run(f"record draft seal roll day --out seal --yes --submit-with {list_keys(['cec'])}")

    def start_registry(self) -> Figures:
        options = f"--folder tls --listen {format_address(SERVICES)}:7443 --requests-per-minute 100000"
        keys = f"{TAG_KEYS} --key registry/record.key"
        return self.serve("registry", SERVICES, f"registry serve roll.tamga day {keys} --voters voters.csv {options}")

    def start_enrolment(self) -> str:
        """Starts the registry and the enrolment service, and returns the address of the second."""
        address = f"{format_address(SERVICES)}:7444"
        nodes = " ".join(f"--node {node}={format_address(node)}:8443" for node in NODES)
        options = f"--listen {address} {nodes} --registry {self.start_registry()['enrolment']}"
        self.serve("enrolment", SERVICES, f"enrolment serve day --folder enrolment {options}")
        appoint_members(self.run, self.bench.work)
        return address

    def start_station(self, name: str, host: int, line: str) -> Station:
        """Starts a station's program. The calling thread must be on the same host."""
        return Station(self.serve(name, host, f"station {line} --folder {name}")["address"], self.bench.work / name)
