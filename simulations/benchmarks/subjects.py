"""Finds what the width benchmark measures: commands in the help, routes in the OpenAPI document, pages by crawling."""

import html
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from .bench import Figures

# A command with one of these options writes to the ledger, or keeps running.
ACTIVE_OPTIONS = ("--passphrase-file", "--key", "--folder", "--submit-with", "--node")
# The forms of a command that its usage line does not show. `{name}` is a sample value.
FORMS = {
    "audit": ["{LEDGER}"],
    "bundle": ["{LEDGER} --station {station} --out {out}"],
    "log": ["{LEDGER} --kind protocol"],
    "prove": ["{LEDGER} --leaf {leaf} --out {out}", "{LEDGER} --record {code} --out {out}"],
    "verify": ["{code} --ledger {LEDGER}"],
    "watch": ["{LEDGER} --once --state {out}"],
}
# A subject that is given one of these values asks about one thing, so its cost should not grow with the ledger.
NARROW_VALUES = re.compile(r"{(station|leaf|index|code|id)}|/(stations|units|p|paper|records)/{")
# This route never ends.
EVENT_STREAM = "/api/v1/events"
PLACEHOLDER = re.compile(r"{([\w|-]+)}")


@dataclass(frozen=True)
class Subject:
    """A command line or an address, with placeholders."""

    kind: str
    template: str

    def is_narrow(self) -> bool:
        return NARROW_VALUES.search(self.template) is not None

    def fill(self, samples: dict[str, str]) -> str | None:
        """Returns the template with sample values, or None if one is missing."""
        if not set(PLACEHOLDER.findall(self.template)) <= samples.keys():
            return None
        return PLACEHOLDER.sub(lambda name: samples[name[1]], self.template)


# Each row's figures. They are empty if the subject needs a value that the benchmark does not have.
Rows = dict[Subject, Figures]


def read_help(program: Path, words: list[str]) -> str:
    command = [str(program), "--lang", "en", *words, "--help"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def find_commands(program: Path, words: tuple[str, ...] = ()) -> Iterator[Subject]:
    """Yields every command that reads a ledger and then ends."""
    text = read_help(program, list(words))
    usage = re.findall(r"^Usage: (.*)", text, re.MULTILINE)[0]
    name = " ".join(words)
    if usage.endswith("<COMMAND>"):
        for child in re.findall(r"^  ([a-z][a-z-]+)  ", text, re.MULTILINE):
            if child != "help":
                yield from find_commands(program, (*words, child))
    elif name in FORMS:
        yield from (Subject("command", f"{name} {form}") for form in FORMS[name])
    elif "<LEDGER>" in usage and not re.search(rf"^ +({'|'.join(ACTIVE_OPTIONS)})\b", text, re.MULTILINE):
        required = usage.partition("[OPTIONS]")[2].replace(" --genesis <DIGEST>", "")
        required = re.sub(r"--([a-z-]+) <[^>]+>", r"--\1 {\1}", required)
        yield Subject("command", name + re.sub(r"<([A-Z|-]+)>(\.\.\.)?", r"{\1}", required))


def find_routes(document: Figures) -> Iterator[Subject]:
    """Yields every route that answers GET, with its required parameters."""
    for path, methods in document["paths"].items():
        if "get" in methods and path != EVENT_STREAM:
            parameters = methods["get"].get("parameters", [])
            names = [one["name"] for one in parameters if one.get("required") and one["in"] == "query"]
            query = "&".join(f"{name}={{{name}}}" for name in names)
            yield Subject("route", f"{path}?{query}" if query else path)


def list_links(page: bytes, prefix: str) -> list[str]:
    """Returns a page's links that start with `prefix`."""
    links = (html.unescape(link) for link in re.findall(r'href="(/[^"#]*)', page.decode(errors="replace")))
    return [link for link in links if link.startswith(prefix)]


def generalise(link: str) -> str:
    """Returns the template that a link shares with all pages of its kind."""
    path, _, query = link.partition("?")
    path = "/".join("{n}" if re.search(r"\d", part) else part for part in path.split("/"))
    names = sorted(pair.partition("=")[0] for pair in query.split("&") if pair)
    return f"{path}?{'&'.join(names)}" if names else path
