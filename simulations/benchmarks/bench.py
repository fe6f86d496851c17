"""What every part shares: the errors, a working folder, and child processes that never outlive the part."""

import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Figures = dict[str, Any]
Command = Sequence[str | int | float | Path]

PROGRESS_SECONDS = 30
STOP_SECONDS_MAX = 60
LOG_TAIL_CHARACTERS = 1_500


class BenchmarkError(Exception):
    """A measurement could not be made."""

    exit_code = 2


class CheckError(BenchmarkError):
    """The product failed a check during a measurement, so the figures mean nothing."""

    exit_code = 1


class RefusalError(BenchmarkError):
    """The figures would be misleading, because of the state of the machine, the code or the stored results."""

    exit_code = 3


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def find_free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1] for _ in range(count)]


def handle_signals() -> None:
    """Turns SIGINT and SIGTERM into KeyboardInterrupt, so that the child processes are stopped.

    A background job starts with SIGINT ignored. Without a handler, its children would inherit that and never stop.
    """
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)


class Child:
    """A running program, whose output goes to two files."""

    def __init__(self, command: Command, folder: Path, name: str) -> None:
        self.name = name
        self.output = folder / f"{name}.out"
        self.log = folder / f"{name}.log"
        self.next_progress = time.monotonic() + PROGRESS_SECONDS
        # With CARGO set, the simulations would build the node again. The other variables keep the user's pinned
        # elections and audit cache out of the measurement.
        environment = {key: value for key, value in os.environ.items() if not key.startswith(("CARGO", "TAMGA_"))}
        environment |= dict.fromkeys(["TMPDIR", "XDG_CONFIG_HOME", "XDG_CACHE_HOME"], str(folder))
        with self.output.open("wb") as output, self.log.open("wb") as errors:
            self.process = subprocess.Popen(
                [str(word) for word in command],
                cwd=folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=errors,
                # Linux shares the cores equally between sessions (sched(7), "autogroup"). In a session of its own,
                # nginx would starve the cluster, whose backlog would then slow down the node's turn.
                process_group=0,
            )

    def is_running(self) -> bool:
        """Returns whether the program still runs. Now and then, this also shows the last line of its log."""
        if time.monotonic() >= self.next_progress:
            self.next_progress = time.monotonic() + PROGRESS_SECONDS
            for line in self.log.read_text(errors="replace").splitlines()[-1:]:
                log(f"  {self.name}: {line}")
        return self.process.poll() is None

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        """Waits for a condition, and fails if the program ends first."""
        while not condition():
            if not self.is_running():
                raise self.describe_failure(f"ended before {what}")
            time.sleep(0.2)

    def finish(self) -> None:
        """Waits for the program, and fails unless it succeeds."""
        while self.is_running():
            time.sleep(0.2)
        if self.process.returncode != 0:
            raise self.describe_failure("failed")

    def stop(self) -> None:
        """Interrupts the program's process group, as Ctrl+C does, and waits. A simulation stops its own nodes."""
        if self.process.poll() is not None:
            return
        os.killpg(self.process.pid, signal.SIGINT)
        try:
            self.process.wait(STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()

    def describe_failure(self, what: str) -> BenchmarkError:
        """Returns the error for a program that has ended. Tamga's programs exit with 1 when a check fails."""
        code = self.process.returncode
        tails = [file.read_text(errors="replace")[-LOG_TAIL_CHARACTERS:] for file in (self.output, self.log)]
        kind = CheckError if code == 1 else BenchmarkError
        return kind(f"{self.name} {what}, with exit code {code}:\n{''.join(tails).strip()}")


@dataclass(frozen=True)
class Bench:
    """The surroundings of one part."""

    # The folder with Tamga's programs.
    programs: Path
    # The paths of the outside tools, by name.
    tools: dict[str, Path]
    # An empty folder for the part's files.
    work: Path
    # Whether to run at a size that only shows that the part works.
    is_quick: bool = False
    # A folder that `national-ledger` has written, if the part may reuse it.
    ledger: Path | None = None

    @contextmanager
    def start(self, name: str, command: Command) -> Iterator[Child]:
        child = Child(command, self.work, name)
        try:
            yield child
        finally:
            child.stop()

    def run_json(self, name: str, command: Command) -> Figures:
        """Runs a program to its end, and returns the JSON object that it prints."""
        with self.start(name, command) as child:
            child.finish()
        figures: Figures = json.loads(child.output.read_text())
        return figures

    def time_tamga(self, name: str, arguments: Command) -> Figures:
        """Runs a command of `tamga`, and returns its elapsed time, CPU time and peak memory.

        GNU time measures it, because Linux would count this interpreter's memory towards a direct child's peak.
        """
        usage = self.work / f"{name}.time"
        timer: Command = [self.tools["time"], "--format", "%e %U %S %M", "--output", usage]
        with self.start(name, [*timer, self.programs / "tamga", "--json", *arguments]) as child:
            child.finish()
        elapsed, user, system, kib = map(float, usage.read_text().split())
        return {"seconds": elapsed, "cpu_seconds": round(user + system, 2), "rss_mib": round(kib / 1024)}


@contextmanager
def open_bench(programs: Path, tools: dict[str, Path]) -> Iterator[Bench]:
    """Returns a bench with a temporary folder, for a script that runs one measurement."""
    handle_signals()
    with tempfile.TemporaryDirectory(prefix="tamga-benchmark-") as folder:
        yield Bench(programs.resolve(), tools, Path(folder))


def read_peak_mib(process: int) -> int:
    """Returns a running process's peak resident memory so far."""
    return -(-int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process}/status").read_text())[0]) // 1024)


def measure_folder(folder: Path) -> Figures:
    """Returns the number of files under a folder, and their total size."""
    sizes = [file.stat().st_size for file in folder.rglob("*") if file.is_file()]
    return {"files": len(sizes), "bytes": sum(sizes)}
