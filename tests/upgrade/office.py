"""An office's steps, and the forms of the console and the holder's page that it starts (docs/guides/commission.md)."""

import re
from collections.abc import Callable
from pathlib import Path

from benchmarks.bench import Figures
from benchmarks.browser import Browser, strip_tags

from .machine import Machine, require, require_equal

SIGNATURE_FIELD = 'name="passphrase0"'


def match_step(step: str, status: str) -> str:
    return f'id="{step}-1"[^>]*><section[^>]*data-status="(?:{status})"'


def find_code(step: str) -> str:
    """Returns the code in a step's markup that people read out."""
    return str(re.findall(r'<code class="(?:large|election)">([^<]*)', step)[0])


class Office:
    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.folder = machine.folder / "tamga/office"
        self.start()

    def start(self) -> None:
        self.pages = Browser(self.machine.serve(["office", "--no-browser"])["address"])

    def wait_for_step(self, step: str) -> str:
        """Waits until a step is done, and returns its markup."""
        return self.pages.wait_for_match("", match_step(step, "done") + ".*?</section>")[0]

    def take(self, step: str, fields: Figures | None = None) -> str:
        """Fills in a step's form as soon as it is offered, and returns the step's markup afterwards."""
        idle = match_step(step, "due|later|done")
        self.pages.wait_for_match("", idle + "((?!</section>).)*<form")
        passphrases = dict.fromkeys(["passphrase", "passphrase-again"], self.machine.passphrase)
        self.pages.post("", {"round": 1, "step": step} | passphrases | (fields or {}))
        markup = self.pages.wait_for_match("", idle + ".*?</section>")[0]
        require('role="alert"' not in markup, f"{self.machine.name} failed at the step {step}: {strip_tags(markup)}")
        return markup

    def upgrade(self, programs: Path, resume: Callable[[], object] = lambda: None) -> None:
        """Opens the folder with another release. After `resume`, every step that was done must be done again."""
        done = re.findall(match_step(r"([\w-]+)", "done"), self.pages.read(""))
        require(done, f"{self.machine.name} shows no step as done")
        self.machine.install(programs)
        self.start()
        resume()
        for step in done:
            self.wait_for_step(step)
        services = [(child / "exe").resolve() for child in self.machine.list_children()]
        require_equal(f"the services of {self.machine.name}", {path.parent for path in services}, {programs})

    def follow(self, step: str) -> Browser:
        """Opens the console or the holder's page that a step links to."""
        return Browser(re.findall(r'href="([^"]*)"', self.wait_for_step(step))[0])

    def give_order(self, stage: str, order: str, next_stage: str) -> None:
        """Presses a button on a holder's page."""
        page = self.follow("holder")
        page.wait_for_match("", f'data-stage="{stage}"')
        page.post("", {"order": order, "passphrase": self.machine.passphrase, "certain": "yes"})
        page.wait_for_match("", f'data-stage="(?:{next_stage})"')


class Console:
    """The console of a running office. It ends with that office."""

    def __init__(self, office: Office) -> None:
        self.machine = office.machine
        self.pages = office.follow("console")

    def draft(self, path: str, fields: Figures) -> str:
        """Submits a form, and returns the path of its draft in the queue."""
        page = self.pages.post(path, fields)
        require(page.path.startswith("/queue/"), f"{path} drafted nothing: {strip_tags(page.text)}")
        return page.path

    def sign(self, draft: str, fields: Figures | None = None) -> None:
        self.pages.wait_for_match(draft, SIGNATURE_FIELD)
        page = self.pages.post(
            draft, {"signer": "passphrase0", "passphrase0": self.machine.passphrase} | (fields or {})
        )
        require(SIGNATURE_FIELD not in page.text, f"{self.machine.name} did not sign: {strip_tags(page.text)}")

    def list_drafts(self) -> set[str]:
        return set(re.findall(r'href="/en(/queue/\w{64})"', self.pages.read("/queue")))

    def wait_until_recorded(self, draft: str) -> None:
        self.pages.wait_for_match(draft, 'data-progress="recorded"')

    def record(self, path: str, fields: Figures, *cosigners: Console) -> None:
        draft = self.draft(path, fields)
        for signer in (self, *cosigners):
            signer.sign(draft, {"unverified": "yes"})
        self.wait_until_recorded(draft)

    def seal(self, stage: str, *cosigners: Console) -> None:
        """Waits until nothing blocks a stage seal, and records it."""
        path = f"/next/seal/{stage}"
        self.pages.wait_for_match(path, 'id="review"')
        names = [cosigner.machine.name.removeprefix("office-") for cosigner in cosigners]
        self.record(path, {"with": names, "passphrase": self.machine.passphrase}, *cosigners)
