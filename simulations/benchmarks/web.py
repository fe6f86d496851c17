"""Compares a node with nginx serving the same bytes as files, under the same requests from wrk.

The two servers take turns in short runs, so that changes in the machine's speed or in the cluster's work affect both.
Requests use plain HTTP/1.1 on open connections, without validators. Only successful responses count. If the requests
accept gzip, nginx serves the bytes that the node compressed, as it would with `gzip_static`.
"""

import http.client
import json
import os
import statistics
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from .bench import Bench, BenchmarkError, CheckError, Figures, find_free_ports, log
from .day import LANGUAGES, Node

HOME_PAGE = "/ru/"
CONNECTIONS = 32
COPY_CONNECTIONS = 8
ANSWER_SECONDS_MAX = 30

PRINT_SUMMARY = """
done = function(summary, latency)
  local errors = summary.errors
  io.write(string.format('{"us": %d, "requests": %d, "bytes": %d, "not_2xx": %d, "broken": %d, "p99_us": %d}\\n',
    summary.duration, summary.requests, summary.bytes, errors.status,
    errors.connect + errors.read + errors.write + errors.timeout, latency:percentile(99)))
end
"""
# The requests are formatted in advance, so that wrk leaves as much of the cores as possible to the server.
CHOOSE_AT_RANDOM = """
local requests = {}
init = function(arguments)
  for path in io.lines(arguments[1]) do requests[#requests + 1] = wrk.format("GET", path) end
  math.randomseed(tonumber(arguments[2]))
end
request = function() return requests[math.random(#requests)] end
"""
# These are the settings that nginx's documentation advises for static files. It keeps every file open.
NGINX_CONFIG = """
{user} daemon off; worker_processes auto; worker_rlimit_nofile 16384; pid nginx.pid; error_log stderr;
events {{ worker_connections 1024; }}
http {{
  access_log off; sendfile on; tcp_nopush on; open_file_cache max=10000; keepalive_requests 100000000;
  client_body_temp_path temp; proxy_temp_path temp; fastcgi_temp_path temp; uwsgi_temp_path temp; scgi_temp_path temp;
  server {{ listen {address}; root files; }}
}}
"""


@dataclass(frozen=True)
class Turns:
    """How often, and for how long, each server is measured."""

    count: int
    seconds: int


def list_station_pages(stations: int) -> list[str]:
    return [f"/{language}/stations/{number}" for language in LANGUAGES for number in range(1, stations + 1)]


def run_wrk(
    bench: Bench, address: str, paths: list[str], seconds: int, seed: int = 1, pause_ms: int = 0, gzip: bool = False
) -> Figures:
    """Requests random members of `paths`, and returns wrk's counts. Each connection pauses between its requests."""
    script = bench.work / "wrk.lua"
    listing = bench.work / "wrk.paths"
    pause = f"delay = function() return {pause_ms} end" if pause_ms else ""
    script.write_text(PRINT_SUMMARY + (CHOOSE_AT_RANDOM if len(paths) > 1 else "") + pause)
    listing.write_text("".join(f"{path}\n" for path in paths))
    options = ["-t1", f"-c{CONNECTIONS}", f"-d{seconds}s", f"--timeout={ANSWER_SECONDS_MAX}s", f"--script={script}"]
    options += ["--header", "Accept-Encoding: gzip"] if gzip else []
    with bench.start("wrk", [bench.tools["wrk"], *options, f"http://{address}{paths[0]}", listing, seed]) as wrk:
        if wrk.process.wait() != 0:
            raise BenchmarkError(str(wrk.describe_failure("failed")))
    counts: Figures = json.loads(wrk.output.read_text().splitlines()[-1])
    return counts


def summarise_runs(runs: list[Figures]) -> Figures:
    """Returns the rate over all runs together, and the median of their 99th percentiles."""
    requests, refused, broken, size, microseconds = (
        sum(run[key] for run in runs) for key in ("requests", "not_2xx", "broken", "bytes", "us")
    )
    return {
        "per_s": round((requests - refused) / microseconds * 1e6, 1),
        "p99_ms": statistics.median(run["p99_us"] for run in runs) / 1_000,
        "not_2xx": refused,
        "broken": broken,
        "bytes_per_response": round(size / max(1, requests)),
        "runs": runs,
    }


def copy_responses(address: str, paths: list[str], folder: Path, gzip: bool = False) -> int:
    """Saves the response to each path in a file that is named after its position. Returns their mean size."""
    folder.mkdir(parents=True)

    def copy_share(first: int) -> int:
        size = 0
        with closing(http.client.HTTPConnection(address, timeout=ANSWER_SECONDS_MAX)) as connection:
            for position in range(first, len(paths), COPY_CONNECTIONS):
                connection.request("GET", paths[position], headers={"Accept-Encoding": "gzip"} if gzip else {})
                answer = connection.getresponse()
                size += (folder / str(position)).write_bytes(answer.read())
                if answer.status != 200:
                    raise CheckError(f"the node answered {paths[position]} with status {answer.status}")
        return size

    with ThreadPoolExecutor(COPY_CONNECTIONS) as pool:
        return sum(pool.map(copy_share, range(COPY_CONNECTIONS))) // len(paths)


@contextmanager
def serve_copy(
    bench: Bench, node: Node, name: str, paths: list[str], gzip: bool = False
) -> Iterator[tuple[str, list[str], int]]:
    """Starts nginx on a copy of a node's responses. Returns its address, its paths and the files' mean size."""
    folder = bench.work / f"nginx-{name.replace(' ', '-')}"
    size = copy_responses(node.read_address("public"), paths, folder / "files", gzip)
    address = f"127.0.0.1:{find_free_ports(1)[0]}"
    # Started by root, nginx would switch to a user who may not read this folder.
    user = "user root;" if os.geteuid() == 0 else ""
    (folder / "nginx.conf").write_text(NGINX_CONFIG.format(user=user, address=address))
    with bench.start("nginx", [bench.tools["nginx"], "-e", "stderr", "-p", folder, "-c", "nginx.conf"]) as nginx:
        try:
            # nginx writes this file once it listens.
            nginx.wait_until("it listened", (folder / "nginx.pid").exists)
        except CheckError as error:
            raise BenchmarkError(str(error)) from None
        yield address, [f"/{position}" for position in range(len(paths))], size


def compare_with_nginx(
    bench: Bench, node: Node, name: str, paths: list[str], turns: Turns, gzip: bool = False
) -> Figures:
    """Measures both servers, and the number of records a second that the node applied during each one's turns."""
    runs: dict[str, list[Figures]] = {"node": [], "nginx": []}
    with serve_copy(bench, node, name, paths, gzip) as (nginx, files, size):
        servers = [("node", node.read_address("public"), paths), ("nginx", nginx, files)]
        for turn in range(1, turns.count + 1):
            for server, address, targets in servers:
                entries = node.count_entries()
                started = time.monotonic()
                # With one seed, each turn would repeat the requests of the last, and favour a small cache.
                run = run_wrk(bench, address, targets, turns.seconds, seed=turn, gzip=gzip)
                run["records_per_s"] = round((node.count_entries() - entries) / (time.monotonic() - started))
                runs[server].append(run)
    row: Figures = {"what": name, "paths": len(paths), "bytes": size}
    for server, measured in runs.items():
        records_per_s = round(statistics.mean(run["records_per_s"] for run in measured))
        row[server] = summarise_runs(measured) | {"records_per_s": records_per_s}
    if row["nginx"]["not_2xx"] or row["nginx"]["broken"] or not row["nginx"]["per_s"]:
        raise BenchmarkError(f"nginx failed to serve the {name}, so there is no baseline")
    row["ratio"] = round(row["node"]["per_s"] / row["nginx"]["per_s"], 3)
    log(
        f"  {name}: node {row['node']['per_s']:.0f}/s, nginx {row['nginx']['per_s']:.0f}/s, ratio {row['ratio']:.2f}; "
        f"{row['node']['records_per_s']} and {row['nginx']['records_per_s']} records/s meanwhile"
    )
    return row


def compare_pages(bench: Bench, node: Node, stations: int, turns: Turns) -> list[Figures]:
    """Compares the home page and the stations' pages. Browsers always accept gzip, so that has its own row."""
    paths = list_station_pages(stations)
    return [
        compare_with_nginx(bench, node, "home page", [HOME_PAGE], turns),
        compare_with_nginx(bench, node, "station pages", paths, turns),
        compare_with_nginx(bench, node, "station pages with gzip", paths, turns, gzip=True),
    ]
