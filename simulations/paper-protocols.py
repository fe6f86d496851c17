#!/usr/bin/env python3
"""Measures how long one command takes to enter a country's paper protocols.

The script founds a presidential rehearsal that ended two days ago, and runs its three nodes on loopback with their
default limits. It times `tamga protocols enter --submit-with` on a table with one row for each station, until a
checkpoint covers the last record. It then submits the same file again, and audits the ledger.

The exit code is 0 if every protocol is in the ledger exactly once with the table's counts, and 1 if not.
"""

import argparse
import datetime
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

ORGANISATIONS = ["cec", "university", "observers"]
DEFAULT_PORTS = [7001, 7002, 7003, 8001, 8002, 8003, 9001, 9002, 9003]
START_SECONDS_MAX = 180
COMMISSION_KEY = "cec/organisation/record.key"
SECOND_KEY = "university/organisation/record.key"


class Rehearsal:
    """A folder in which the programs run, and the address of its first node."""

    def __init__(self, programs: Path, folder: Path, ports: list[int]) -> None:
        self.programs = programs
        self.folder = folder
        self.ports = dict(zip(DEFAULT_PORTS, ports, strict=True))
        self.node = f"http://127.0.0.1:{self.ports[8001]}"
        self.environment = os.environ | {"XDG_CONFIG_HOME": str(folder), "XDG_CACHE_HOME": str(folder / "cache")}

    def run(self, program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
        command = [str(self.programs / program), *arguments]
        return subprocess.run(
            command, cwd=self.folder, env=self.environment, capture_output=True, text=True, check=False
        )

    def tamga(self, *arguments: str) -> Any:
        """Runs `tamga` and returns its JSON output. Exits if the command fails."""
        done = self.run("tamga", "--json", *arguments)
        if done.returncode != 0:
            sys.exit(f"tamga {' '.join(arguments)} failed:\n{done.stderr[-2000:]}\n{done.stdout[-2000:]}")
        return json.loads(done.stdout)

    def found(self, stations: int) -> None:
        self.run("tamga-node", "init", "--rehearsal").check_returncode()
        for file in self.folder.glob("*/node.toml"):
            text = file.read_text(encoding="utf-8")
            text = re.sub(r"(?<=127\.0\.0\.1:)[789]00[123]\b", lambda port: str(self.ports[int(port[0])]), text)
            file.write_text(text, encoding="utf-8")
        day = datetime.date.today() - datetime.timedelta(days=2)
        self.tamga("election", "copy", "example-president-small-v6", "--day", str(day), "--out", "founding/election")
        file = self.folder / "founding/election/election.toml"
        head = file.read_text(encoding="utf-8").split("[[territory]]")[0]
        fields = 'kind = "ordinary"\nconstituency = 1\ntitle = "{number}"\nscanner = false\n'
        file.write_text(f'{head}[[stations]]\nnumbers = "1-{stations}"\n{fields}', encoding="utf-8")
        draft = json.dumps(self.tamga("ceremony", "draft", "founding"))
        self.environment["TAMGA_GENESIS"] = re.findall(r'"read_aloud": "([^"]*)"', draft)[0]
        keys = [f"{name}/organisation/record.key" for name in ORGANISATIONS]
        self.tamga("ceremony", "sign", "founding", "--key", *keys)

    @contextmanager
    def running_nodes(self) -> Iterator[None]:
        configs = [f"{name}/node.toml" for name in ORGANISATIONS]
        command = [str(self.programs / "tamga-node"), "run", "--config", *configs]
        with subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=subprocess.DEVNULL) as nodes:
            try:
                deadline = time.monotonic() + START_SECONDS_MAX
                while (doctor := self.run("tamga-node", "doctor", "--config", "cec/node.toml")).returncode != 0:
                    if time.monotonic() > deadline or nodes.poll() is not None:
                        sys.exit(f"The nodes did not start:\n{doctor.stdout}")
                    time.sleep(1)
                yield
            finally:
                nodes.terminate()


def write_table(folder: Path, stations: int) -> list[int]:
    """Writes the table and a scan for each row. Returns the candidates' total votes."""
    (folder / "scans").mkdir()
    rows = ["Station,L1,L2,L3,L4,L5,L6,L7,L8,Candidate 1,Candidate 2,Candidate 3,Against all"]
    totals = [0, 0, 0]
    for station in range(1, stations + 1):
        votes = [40 + station % 7, 20 + station % 11, 10 + station % 13]
        totals = [total + count for total, count in zip(totals, votes, strict=True)]
        ballots = sum(votes)
        # The votes repeat after 1,001 stations, and two rows with the same figures would need confirmation.
        voters = 500 + station // 1001
        rows.append(",".join(map(str, [station, voters, ballots, 0, ballots, 0, ballots, 0, ballots, *votes, 0])))
        (folder / f"scans/{station}-1.pdf").write_text(f"station {station}")
    (folder / "protocols.csv").write_text("\n".join(rows))
    return totals


def measure(rehearsal: Rehearsal, stations: int) -> dict[str, Any]:
    node = rehearsal.node
    totals = write_table(rehearsal.folder, stations)
    rehearsal.tamga("election", "submit", node, "founding/election", "--key", COMMISSION_KEY, "--records", "records")
    print(f"Entering {stations} protocols", file=sys.stderr)
    started = time.monotonic()
    first = rehearsal.tamga(
        *("protocols", "enter", node, "protocols.csv", "--scans", "scans", "--out", "drafts"),
        *("--by", "cec", "--by", "university", "--submit-with", COMMISSION_KEY, SECOND_KEY),
    )
    seconds = time.monotonic() - started
    print("Submitting them again, and auditing", file=sys.stderr)
    keys = ["--key", COMMISSION_KEY, "--key", SECOND_KEY]
    again = rehearsal.tamga("record", "submit", "drafts/protocols.drafts", node, *keys)
    rehearsal.tamga("audit", node)
    results = rehearsal.tamga("results", node)
    leaves = [record["leaf"] for record in first["records"]]
    is_complete = len(set(leaves)) == stations and first["published"] is not None
    is_repeatable = leaves == [record["leaf"] for record in again["records"]]
    counted = results["results"]["tally"]["constituencies"][0]["hand"]["counts"][: len(totals)]
    return {"protocols": stations, "seconds": seconds, "passed": is_complete and is_repeatable and counted == totals}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("programs", type=Path, help="the folder with tamga and tamga-node")
    parser.add_argument("--stations", type=int, default=2413, help="the number of rows (default: 2413)")
    parser.add_argument("--ports", type=int, nargs=9, default=DEFAULT_PORTS, help="nine free loopback ports")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        rehearsal = Rehearsal(arguments.programs.resolve(), Path(folder), arguments.ports)
        rehearsal.found(arguments.stations)
        with rehearsal.running_nodes():
            report = measure(rehearsal, arguments.stations)
    print(json.dumps(report))
    return 0 if report["passed"] else 1


if __name__ == "__main__":
    sys.exit(main())
