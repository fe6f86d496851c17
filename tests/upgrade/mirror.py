"""A static mirror that follows one node (docs/guides/publishing.md)."""

import csv
from contextlib import suppress
from pathlib import Path

from benchmarks.browser import wait_for

from .machine import Machine, require_equal


class Mirror:
    def __init__(self, machine: Machine, node: str, genesis: str) -> None:
        self.machine = machine
        self.site = machine.folder / "site"
        self.command = ["mirror", node, "site", "--genesis", genesis]
        machine.run(*self.command)
        machine.start([*self.command, "--every", 1])

    def read_size(self) -> int:
        with suppress(FileNotFoundError):
            return int((self.site / "checkpoint").read_text().splitlines()[1])
        return 0

    def wait_for_size(self, size: int) -> None:
        wait_for(f"the mirror to reach {size} entries", lambda: self.read_size() >= size)

    def upgrade(self, programs: Path) -> None:
        """Updates the folder with another release, which must continue from the stored checkpoint."""
        self.machine.install(programs)
        size = self.read_size()
        # CHANGELOG.md requires `--confirm` for each existing folder.
        updated = self.machine.run(*self.command, "--confirm")
        require_equal("the size from which the mirror continued", updated["before"], size)

    def update(self) -> None:
        self.machine.run(*self.command)

    def read_table(self, name: str) -> list[dict[str, str]]:
        with (self.site / f"data/{name}.csv").open(encoding="utf-8-sig", newline="") as file:
            return list(csv.DictReader(file))
