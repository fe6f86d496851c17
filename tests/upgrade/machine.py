"""A party's machine: a folder with its own settings and passphrase, and the release that is installed on it."""

import json
import re
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any

from benchmarks.bench import CheckError, Child, Command, Figures
from benchmarks.browser import wait_for

COMMAND_SECONDS_MAX = 120
PARTIES_AT_ONCE = 9


def require(condition: object, failure: str) -> None:
    if not condition:
        raise CheckError(failure)


def require_equal(what: str, found: Any, expected: Any) -> None:
    require(found == expected, f"{what}: expected {expected}, found {found}")


def map_in_parallel[T, R](work: Callable[[T], R], items: Iterable[T]) -> list[R]:
    """Lets several parties work at once, because they mostly wait for the exchange or the ledger."""
    with ThreadPoolExecutor(PARTIES_AT_ONCE) as pool:
        return list(pool.map(work, items))


def has_ended(process: Path) -> bool:
    """Returns whether the process with this folder in /proc has ended, even if nobody has reaped it yet."""
    with suppress(FileNotFoundError, ProcessLookupError):
        return "State:\tZ" in (process / "status").read_text()
    return True


class Machine:
    def __init__(self, stack: ExitStack, folder: Path, programs: Path) -> None:
        self.name = folder.name
        self.folder = folder
        self.programs = programs
        self.passphrase = f"six random words for {self.name} here"
        self.service: Child | None = None
        folder.mkdir()
        stack.callback(self.stop)

    def run(self, *arguments: str | int | Path, program: str = "tamga", exit_codes: tuple[int, ...] = (0,)) -> Figures:
        """Runs a command to its end, and returns the JSON object that it prints."""
        child = Child([self.programs / program, *arguments, "--json"], self.folder, "command")
        try:
            if child.process.wait(COMMAND_SECONDS_MAX) not in exit_codes:
                raise child.describe_failure(f"`{program} {' '.join(map(str, arguments))}` failed on {self.name}")
        finally:
            child.stop()
        printed: Figures = json.loads(child.output.read_text())
        return printed

    def start(self, arguments: Command) -> Child:
        """Starts the machine's one long-running command."""
        self.service = Child([self.programs / "tamga", "--json", *arguments], self.folder, self.name)
        return self.service

    def serve(self, arguments: Command) -> Figures:
        """Starts a command that serves pages, and returns the JSON object that it prints when it listens."""
        child = self.start(arguments)
        child.wait_until("it listened", lambda: re.search(r"^(\{.*)?\}$", child.output.read_text(), re.MULTILINE))
        printed: Figures = json.JSONDecoder().raw_decode(child.output.read_text())[0]
        return printed

    def list_children(self) -> list[Path]:
        """Returns the folders in /proc of the services that an office has started."""
        children = []
        for file in Path(f"/proc/{self.service.process.pid}").glob("task/*/children") if self.service else []:
            with suppress(FileNotFoundError, ProcessLookupError):
                children += [Path("/proc", child) for child in file.read_text().split()]
        return children

    def stop(self) -> None:
        """Stops the command as Ctrl+C does. An office's services end after it, and hold their locks until then."""
        children = self.list_children()
        if self.service:
            self.service.stop()
        self.service = None
        wait_for(f"the end of the services on {self.name}", lambda: all(map(has_ended, children)))

    def install(self, programs: Path) -> None:
        """Stops the running program, which must not have ended by itself, and switches to another release."""
        if self.service and not self.service.is_running():
            raise self.service.describe_failure("ended before its upgrade")
        self.stop()
        self.programs = programs

    def write_passphrase(self) -> Path:
        file = self.folder / "passphrase"
        file.touch(0o600)
        file.write_text(self.passphrase)
        return file
