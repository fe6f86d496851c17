"""The steps of a station's day in the parliamentary election of 2025, through the station's real forms."""

import re
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from .bench import BenchmarkError, Figures
from .browser import WAIT_SECONDS_MAX, Station, wait_for

# Runs a command of `tamga` in the working folder, and returns the JSON object that it prints.
RunTamga = Callable[[str], Figures]

ROLES = ["chair", "secretary", "member", "member", "member"]
PASSPHRASE = "walnut river lantern saddle"
# The average roll of 2025.
ROLL_VOTERS = 1_640
# An A4 page at 300 dpi.
SCAN_PIXELS = (2_480, 3_508)
REPORT_SIGNERS = {f"passphrase{member}": PASSPHRASE for member in range(3)}


def format_number(station: int, voter: int) -> str:
    return f"9{station:06}{voter:06}1"


def list_keys(organisations: list[str]) -> str:
    return " ".join(f"{name}/organisation/record.key" for name in organisations)


def appoint_members(run: RunTamga, work: Path) -> None:
    """Gives the enrolment service the members of station 1, and prints their sheet."""
    names = ["Асанов Азамат", "Бекова Айгуль", "Исаков Данияр", "Осмонова Бермет", "Саматов Нурлан"]
    rows = [f"1,{name},{role}\n" for name, role in zip(names, ROLES, strict=True)]
    (work / "members.csv").write_text("".join(["station,name,role\n", *rows]))
    run("enrolment import members.csv --access enrolment/central.access")
    run("enrolment sheets --station 1 --access enrolment/central.access --out sheet.html")


def enrol(run: RunTamga, work: Path, service: str, station: Station) -> None:
    """Enrols station 1 with the service at this address, and waits until it has its offline voter list."""
    code = re.findall(r'class="sheet-code">([^<]+)', (work / "sheet.html").read_text())[0]
    station.submit("", "/start", {"address": service, "station": 1, "code": code})
    station.submit("", "/confirm", {})
    for _ in ROLES:
        station.submit("", "/member", {"passphrase": PASSPHRASE, "passphrase-again": PASSPHRASE})
    station.submit("", "/send", {})
    form_code = wait_for("the key form", lambda: re.search(r'id="form-code"[^>]*>([^<]+)', station.read("")))[1]
    (work / "forms.txt").write_text(form_code)
    keys = " ".join(f"--key {list_keys([name])}" for name in ["cec", "university"])

    def approve() -> Figures | None:
        # This fails until the station's request has reached the service.
        with suppress(BenchmarkError):
            return run(f"enrolment approve day --access enrolment/central.access --forms forms.txt {keys}")
        return None

    wait_for("the approval", approve)
    wait_for("the desk", lambda: "form-code" not in station.read(""))
    wait_for("the voter list", lambda: "Асанова" in station.read("/paper/voters"))


def open_polls(station: Station, voters: int = ROLL_VOTERS) -> None:
    report = {"list_total": voters, "desks": 1, "seals": "1", "equipment": "1"}
    station.submit("/day", "phase=1", report | REPORT_SIGNERS)


def close_polls(station: Station, piles: dict[int, int], seconds_max: int = WAIT_SECONDS_MAX) -> None:
    """Files the scanner's counts, the closing report and the protocol. Every ballot is for the first candidate."""
    sizes = {ballot["constituency"]: ballot["positions"] for ballot in station.call("form")["ballots"]}
    counts = {number: [ballots] + [0] * (sizes[number] - 1) for number, ballots in piles.items()}
    station.call("scanner", {"counts": counts})
    total = sum(piles.values())
    own, other = piles[1], total - piles[1]
    counters = {"printed_own": own, "printed_other": other, "spoiled": 0, "slips": total, "signatures": total}
    station.submit("/day", "phase=7", counters | {"scanned": total, "seals": "2"} | REPORT_SIGNERS)
    lines = dict(enumerate([ROLL_VOTERS, own, other, own, other, 0, own, other, 0, own]))
    figures = {f"f0-{place}": value for place, value in lines.items()}
    figures |= {f"f{number}-{place}": votes for number, pile in counts.items() for place, votes in enumerate(pile)}
    station.call("protocol", {"lines": {place + 1: value for place, value in lines.items()}, "counts": counts})
    station.submit("/protocol", "step=type", figures)
    station.submit("/protocol", "step=draft", {"seals": "2"})
    while station.find_form("/protocol", "step=sign"):
        station.submit("/protocol", "step=sign", {"passphrase": PASSPHRASE})
    wait_for("the end of the day", lambda: "You may switch off" in station.read("/finish"), seconds_max)


def upload_scan(station: Station, scan: bytes, seconds_max: int = WAIT_SECONDS_MAX) -> None:
    station.submit("/finish/scan", "/scan", {"own-sheet": "yes", "passphrase": PASSPHRASE, "pages": scan})
    wait_for("the scan", lambda: "has been published" in station.read("/finish/scan"), seconds_max)
