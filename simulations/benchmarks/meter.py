"""Measures the CPU time, the peak memory and the traffic of one command, request or step."""

import http.client
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from .bench import Bench, BenchmarkError, Figures, read_peak_mib

ANSWER_SECONDS_MAX = 120


def read_cpu_seconds(process: int) -> float:
    """Returns a process's CPU time so far. This is the clock that clock_getcpuclockid(3) returns on Linux."""
    return time.clock_gettime((~process << 3) | 2)


def read_loopback_bytes() -> int:
    """Returns all loopback traffic so far. It includes the nodes' own, which is a few KB a second when idle."""
    lines = Path("/proc/net/dev").read_text().splitlines()
    return next(int(line.partition(":")[2].split()[0]) for line in lines if line.strip().startswith("lo:"))


@contextmanager
def watch_process(process: int) -> Iterator[Figures]:
    """Fills in what a running process uses during the block."""
    usage: Figures = {}
    # This resets the peak to the current size (proc(5)).
    Path(f"/proc/{process}/clear_refs").write_text("5")
    started, cpu, traffic = time.monotonic(), read_cpu_seconds(process), read_loopback_bytes()
    yield usage
    usage["seconds"] = time.monotonic() - started
    usage["cpu_seconds"] = read_cpu_seconds(process) - cpu
    usage["rss_mib"] = read_peak_mib(process)
    usage.setdefault("bytes", read_loopback_bytes() - traffic)


def measure_command(bench: Bench, line: str) -> Figures:
    """Runs a command of `tamga`. One that finds nothing to check still has a cost, so any exit code is reported."""
    traffic = read_loopback_bytes()
    report = bench.work / "command.time"
    timer = [str(bench.tools["time"]), "--quiet", "--format", "%e %U %S %M", "--output", str(report)]
    with bench.start("command", [*timer, bench.programs / "tamga", *line.split()]) as child:
        status = child.process.wait()
    if status < 0:
        raise BenchmarkError(f"`tamga {line}` was killed")
    seconds, user, system, kib = map(float, report.read_text().split())
    usage = {"seconds": seconds, "cpu_seconds": user + system, "rss_mib": round(kib / 1024)}
    return usage | {"bytes": read_loopback_bytes() - traffic, "status": status}


def fetch(
    address: str, path: str, headers: dict[str, str], form: str | None = None
) -> tuple[http.client.HTTPResponse, bytes]:
    with closing(http.client.HTTPConnection(address, timeout=ANSWER_SECONDS_MAX)) as connection:
        connection.request("GET" if form is None else "POST", path, form, headers)
        answer = connection.getresponse()
        return answer, answer.read()


def measure_request(process: int, address: str, path: str, headers: dict[str, str]) -> tuple[Figures, bytes]:
    """Returns the server's cost of one request, and the body. A redirection within the server is followed once."""
    with watch_process(process) as usage:
        answer, body = fetch(address, path, headers)
        if answer.headers.get("location", "").startswith("/"):
            answer, body = fetch(address, answer.headers["location"], headers)
        usage |= {"bytes": len(body), "status": answer.status}
    return usage, body
