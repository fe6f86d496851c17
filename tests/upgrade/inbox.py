"""An observers' inbox that files on the official ledger (docs/guides/observers.md)."""

import json
import re
from pathlib import Path
from typing import Any

from benchmarks.browser import Browser, make_scan, wait_for

from . import ledger, plan
from .deployment import Deployment
from .machine import Machine, require, require_equal

COPY_ID = "first-copy"


class Inbox:
    def __init__(self, machine: Machine, deployment: Deployment) -> None:
        """Creates and connects the inbox, and signs a typist in."""
        self.machine = machine
        self.address = f"127.0.0.1:{deployment.inbox_port}"
        self.figures: list[int] = []
        office = deployment.offices["observers"]
        definition = office.folder / "round-1/founding/election"
        machine.run("inbox", "create", "inbox", "--election", definition, "--url", f"http://{self.address}")
        election = [deployment.locate_node("observers"), "--genesis", deployment.genesis, "--batch-seconds", "1"]
        signer = ["--key", office.folder / "keys/record.key", "--passphrase-file", office.machine.write_passphrase()]
        machine.run("inbox", "connect", "inbox", *election, *map(str, signer))
        self.volunteer = self.invite("--station", str(plan.BUSY_STATION))
        typist = self.invite("--role", "typist")
        self.start()
        self.typist = Browser(f"http://{self.address}/s")
        self.typist.send("/s", {"token": typist})

    def invite(self, *options: str) -> str:
        """Returns the token of a new link."""
        return str(self.machine.run("inbox", "invite", "inbox", *options)["links"][0]["link"].partition("#")[2])

    def start(self) -> None:
        self.machine.start(["inbox", "start", "inbox", "--listen", self.address])
        ledger.fetch(f"http://{self.address}/v/")

    def call_as_phone(self, route: str, body: bytes | None = None) -> Any:
        phone = Browser(f"http://{self.address}/v/")
        return json.loads(phone.request(f"/v/api/{route}", body, {"Authorization": f"Bearer {self.volunteer}"}).text)

    def receive_copy(self, figures: list[int]) -> None:
        self.figures = figures
        self.image = self.call_as_phone("pages", make_scan(64, 64))["image"]
        copy = {"id": COPY_ID, "election": self.call_as_phone("forms")["election"], "figures": figures}
        copy |= {"station": plan.BUSY_STATION, "unit": 1, "images": [self.image]}
        self.call_as_phone("copies", f"{json.dumps(copy)}\n".encode())

    def upgrade(self, programs: Path) -> None:
        """Opens the folder with another release, which must know the copy, the volunteer and the typist's session."""
        self.machine.install(programs)
        self.start()
        require_equal("the volunteer's copies", self.call_as_phone("link")["copies"], {COPY_ID: "stored"})
        require(self.image in self.typist.read("/type/1"), "the typist does not see the photograph")

    def confirm_copy(self, node: str) -> None:
        """Types the copy again. The inbox only files it if these figures equal the stored ones."""
        seen = re.findall('data-images="([^"]*)"', self.typist.read("/type/1"))[0]
        fields = {f"f{place}": figure for place, figure in enumerate(self.figures)}
        self.typist.post(
            "/type/1", fields | {"revision": 0, "station": plan.BUSY_STATION, "private": "yes", "seen": seen}
        )
        copies = wait_for(
            "the filed copy", lambda: ledger.fetch_json(f"{node}/api/v1/records?kind=countersign")["items"]
        )
        entry = ledger.fetch_json(f"{node}/api/v1/entries/{copies[0]['leaf']}")
        require_equal("the verdict on the inbox's copy", entry["verdict"], "accepted")
