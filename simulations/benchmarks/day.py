"""Runs `election-day`, and watches its nodes from outside."""

import json
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .bench import Bench, BenchmarkError, Child, Command, Figures

# The number of voters at `--scale 1`.
NATIONAL_VOTERS = 1_584_446
LANGUAGES = ["ky", "ru", "en"]
ANSWER_SECONDS_MAX = 5
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


@dataclass(frozen=True)
class Node:
    """One node of a simulated election."""

    folder: Path

    def read_address(self, listener: str) -> str:
        return str(json.loads((self.folder / "data/addresses.json").read_text())[listener])

    def get(self, listener: str, path: str) -> Any:
        """Returns the node's JSON answer, or an empty object if it gives none."""
        try:
            with DIRECT.open(f"http://{self.read_address(listener)}{path}", timeout=ANSWER_SECONDS_MAX) as answer:
                return json.load(answer)
        except (OSError, ValueError):
            return {}

    def read_metric(self, series: str) -> float:
        """Returns the value of one series, or 0 if the node does not have it yet."""
        with DIRECT.open(f"http://{self.read_address('admin')}/metrics", timeout=ANSWER_SECONDS_MAX) as answer:
            lines = answer.read().decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(series))

    def count_identified(self) -> int:
        """Returns the turnout that the node publishes."""
        rows = self.get("public", "/api/v1/turnout").get("nation_cumulative", [])
        return max((int(row["total"]) for row in rows), default=0)

    def count_published(self) -> int:
        return int(self.get("public", "/api/v1/checkpoint").get("size", 0))

    def count_entries(self) -> int:
        status = self.get("admin", "/status")
        if not status:
            raise BenchmarkError(f"{self.folder.name} does not report its status")
        return int(status["applied_size"])


class Day:
    """A running simulation."""

    def __init__(self, child: Child, folder: Path, report: Path, nodes: int) -> None:
        self.child = child
        self.folder = folder
        self.report = report
        self.nodes = [Node(folder / f"node-{number}") for number in range(1, nodes + 1)]

    def wait_for_voters(self, count: int) -> None:
        self.child.wait_until("the first voters", lambda: self.nodes[0].count_identified() >= count)

    def sum_promises(self) -> tuple[float, float]:
        """Returns the seconds that all nodes have spent on answering with a promise, and the number of promises."""
        seconds, count = (
            sum(node.read_metric(f'tamga_submit_seconds_{part}{{answer="promise"}}') for node in self.nodes)
            for part in ("sum", "count")
        )
        return seconds, count

    def find_node(self, role: str) -> Node:
        """Returns a `leader` or a `follower`. There may be none during a leader election, so this tries for a while."""
        for _ in range(20):
            for node in self.nodes:
                if node.get("admin", "/status").get("role") == role:
                    return node
            time.sleep(0.5)
        raise BenchmarkError(f"no node is a {role}")

    def find_process(self, node: Node) -> int:
        """Returns a node's process id. Only the simulation's own children are searched."""
        for children in Path(f"/proc/{self.child.process.pid}/task").glob("*/children"):
            for pid in children.read_text().split():
                if f"/{node.folder.name}/node.toml" in Path(f"/proc/{pid}/cmdline").read_text():
                    return int(pid)
        raise BenchmarkError(f"{node.folder.name} is not running")

    def read_report(self) -> Figures:
        """Returns the report, or an empty object until it has been written completely."""
        try:
            report: Figures = json.loads(self.report.read_text())
        except (OSError, ValueError):
            return {}
        return report

    def finish(self) -> Figures:
        """Waits for the election's end, and returns its report if every check passed."""
        self.child.finish()
        return self.read_report()


@contextmanager
def start_day(bench: Bench, name: str, options: Command, nodes: int = 3) -> Iterator[Day]:
    folder = bench.work / name
    report = bench.work / f"{name}.json"
    command: Command = [bench.programs / "election-day", "--nodes", nodes, "--dir", folder, "--report", report]
    with bench.start(name, [*command, *options]) as child:
        yield Day(child, folder, report, nodes)
