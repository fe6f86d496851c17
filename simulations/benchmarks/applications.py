"""Crawls the pages of the applications whose work grows with the election, and measures one page of each kind."""

import datetime
import json
import time
import urllib.parse
from contextlib import suppress
from functools import partial

from .bench import Bench, Child, Command, Figures, find_free_ports, read_peak_mib
from .meter import fetch, measure_request, read_cpu_seconds, read_loopback_bytes
from .protocols import CANDIDATES, STATIONS_PER_DISTRICT
from .subjects import Rows, Subject, generalise, list_links


def crawl(kind: str, process: int, address: str, start: str, headers: dict[str, str]) -> Rows:
    """Measures the first page of each kind that can be reached from `start`, and whose path begins with it."""
    rows: Rows = {}
    queue = [start]
    while queue:
        link = queue.pop(0)
        subject = Subject(kind, generalise(link))
        if subject not in rows:
            rows[subject], body = measure_request(process, address, link, headers)
            queue += list_links(body, start)
    return rows


def answers(address: str, path: str) -> bool:
    with suppress(OSError):
        return fetch(address, path, {})[0].status == 200
    return False


def measure_start(application: Child, admin: str) -> Figures:
    """Waits until an application that has just been started is ready, and returns what that took."""
    started, traffic = time.monotonic(), read_loopback_bytes()
    process = application.process.pid
    application.wait_until("it was ready", partial(answers, admin, "/readyz"))
    usage = {"seconds": time.monotonic() - started, "cpu_seconds": read_cpu_seconds(process)}
    return usage | {"rss_mib": read_peak_mib(process), "bytes": read_loopback_bytes() - traffic}


def read_cookie(address: str, path: str, headers: dict[str, str], form: str | None = None) -> dict[str, str]:
    """Signs in, and returns the header for further requests."""
    return {"Cookie": fetch(address, path, headers, form)[0].headers["set-cookie"].partition(";")[0]}


def measure_console(bench: Bench, ledger: str) -> Rows:
    """Starts a console twice, and crawls its pages."""
    rows: Rows = {}
    for step in ("first start", "second start"):
        admin = f"127.0.0.1:{find_free_ports(1)[0]}"
        options: Command = ["--folder", "console", "--no-browser", "--admin", admin]
        with bench.start("console", [bench.programs / "tamga", "--json", "commission", ledger, *options]) as console:
            rows[Subject("console", step)] = measure_start(console, admin)
            if step == "second start":
                entry = urllib.parse.urlsplit(json.loads(console.output.read_text())["address"])
                cookie = read_cookie(entry.netloc, f"/?{entry.query}", {})
                rows |= crawl("console", console.process.pid, entry.netloc, "/en", cookie)
    return rows


def measure_inbox(bench: Bench, stations: int) -> Rows:
    """Crawls the coordinator's pages of an inbox that has no copies yet."""
    table = "".join(f"{row // STATIONS_PER_DISTRICT + 1},{row + 1}\n" for row in range(stations))
    (bench.work / "stations.csv").write_text(f"territory,station\n{table}")
    (bench.work / "candidates.csv").write_text("name,sex\n" + "".join(f"Name {n},f\n" for n in range(CANDIDATES)))
    address, admin = (f"127.0.0.1:{port}" for port in find_free_ports(2))
    today = datetime.datetime.now(datetime.UTC).date().isoformat()
    election: Command = ["--stations", "stations.csv", "--candidates", "candidates.csv", "--day", today]
    options: Command = [*election, "--rule", "kyrgyz-law", "--listen", address, "--admin", admin]
    with bench.start("inbox", [bench.programs / "tamga", "--json", "inbox", "start", "inbox", *options]) as inbox:
        rows = {Subject("inbox", "first start"): measure_start(inbox, admin)}
        inbox.wait_until("it printed its link", lambda: inbox.output.read_text().endswith("}\n"))
        form = urllib.parse.urlencode({"token": json.loads(inbox.output.read_text())["coordinator_link"]})
        headers = {"Origin": f"http://{address}", "Content-Type": "application/x-www-form-urlencoded"}
        return rows | crawl("inbox", inbox.process.pid, address, "/en", read_cookie(address, "/s", headers, form))
