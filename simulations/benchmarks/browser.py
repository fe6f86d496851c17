"""Uses the pages of Tamga's programs as a browser without scripts does, and a station's device API."""

import json
import random
import re
import struct
import time
import urllib.error
import urllib.parse
import urllib.request
import zlib
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from html.parser import HTMLParser
from pathlib import Path
from typing import Any, override

from .bench import CheckError, Figures

WAIT_SECONDS_MAX = 60
BOUNDARY = "next-part"


@dataclass
class Form:
    action: str
    values: dict[str, str]


class FormReader(HTMLParser):
    """Collects a page's forms, with the values that a browser would send."""

    def __init__(self, page: str) -> None:
        super().__init__()
        self.forms: list[Form] = []
        # A field outside its form names the form's id.
        self.values_by_id: defaultdict[str, dict[str, str]] = defaultdict(dict)
        self.select = ""
        self.feed(page)

    @override
    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        is_sent = given.get("type") not in ("checkbox", "radio", "file") or "checked" in given
        if tag == "form":
            self.forms.append(Form(given.get("action", ""), self.values_by_id[given["id"]] if "id" in given else {}))
        elif tag == "select":
            self.select = given["name"]
        elif tag == "option" and ("selected" in given or self.select not in self.forms[-1].values):
            self.forms[-1].values[self.select] = given["value"]
        elif tag == "input" and "name" in given and is_sent:
            values = self.values_by_id[given["form"]] if "form" in given else self.forms[-1].values
            values[given["name"]] = given.get("value", "")


@dataclass(frozen=True)
class Page:
    # The path after any redirects, without the language.
    path: str
    text: str


def wait_for[T](what: str, attempt: Callable[[], T | None], seconds_max: int = WAIT_SECONDS_MAX) -> T:
    deadline = time.monotonic() + seconds_max
    while time.monotonic() < deadline:
        if result := attempt():
            return result
        time.sleep(0.2)
    raise CheckError(f"waited in vain for {what}")


def strip_tags(html: str) -> str:
    return " ".join(re.sub(r"(?s)<textarea.*?</textarea>|<[^>]*>", " ", html).split())


def encode_form(fields: Figures) -> tuple[bytes, str]:
    """Returns a form's body and its media type. A list repeats its field, and bytes are a file."""
    pairs = [(name, one) for name, value in fields.items() for one in (value if isinstance(value, list) else [value])]
    if not any(isinstance(value, bytes) for _, value in pairs):
        return urllib.parse.urlencode(pairs).encode(), "application/x-www-form-urlencoded"
    body = b""
    for name, value in pairs:
        file = '; filename="file"' if isinstance(value, bytes) else ""
        body += f'--{BOUNDARY}\r\nContent-Disposition: form-data; name="{name}"{file}\r\n\r\n'.encode()
        body += (value if isinstance(value, bytes) else str(value).encode()) + b"\r\n"
    return body + f"--{BOUNDARY}--".encode(), f"multipart/form-data; boundary={BOUNDARY}"


class Browser:
    """A session with one program's English pages."""

    def __init__(self, address: str) -> None:
        """Opens the address that the program has printed."""
        self.origin = "/".join(address.split("/")[:3])
        self.answer_seconds_max = WAIT_SECONDS_MAX
        handlers = [urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor()]
        self.opener = urllib.request.build_opener(*handlers)
        self.opener.open(address, timeout=WAIT_SECONDS_MAX).close()

    def request(self, path: str, body: bytes | None, headers: dict[str, str]) -> Page:
        request = urllib.request.Request(self.origin + path, body, headers)
        try:
            with self.opener.open(request, timeout=self.answer_seconds_max) as answer:
                return Page(answer.url.removeprefix(f"{self.origin}/en"), answer.read().decode())
        except urllib.error.HTTPError as error:
            raise CheckError(f"{path} answered {error.code}: {strip_tags(error.read().decode())[-500:]}") from None

    def read(self, path: str) -> str:
        return self.request(f"/en{path}", None, {}).text

    def wait_for_match(self, path: str, pattern: str) -> re.Match[str]:
        """Reloads a page until it exists and matches. A dot in the pattern also matches the end of a line."""
        page = ""

        def attempt() -> re.Match[str] | None:
            nonlocal page
            try:
                page = self.read(path)
            except CheckError as error:
                page = str(error)
                return None
            return re.search(pattern, page, re.DOTALL)

        try:
            return wait_for(f"{pattern} on /en{path}", attempt)
        except CheckError as error:
            raise CheckError(f"{error}. The page says: {strip_tags(page)}") from None

    def send(self, action: str, fields: Figures) -> Page:
        body, kind = encode_form(fields)
        return self.request(action, body, {"Origin": self.origin, "Content-Type": kind})

    def post(self, path: str, fields: Figures) -> Page:
        """Sends only these fields, and returns the page that they lead to."""
        return self.send(f"/en{path}", fields)

    def find_form(self, path: str, mark: str) -> Form | None:
        """Returns the page's first form with `mark` at the end of its action, or among its `name=value` pairs."""
        for form in FormReader(self.read(path)).forms:
            if form.action.endswith(mark) or mark in [f"{name}={value}" for name, value in form.values.items()]:
                return form
        return None

    def submit(self, path: str, mark: str, values: Figures) -> None:
        """Fills in a form, and fails if the page then shows an error."""
        form = wait_for(f"the form {mark} on /en{path}", lambda: self.find_form(path, mark))
        page = self.send(form.action, form.values | values)
        if errors := re.findall(r'class="[^"]*\berror\b[^"]*"[^>]*>([^<]+)', page.text):
            raise CheckError(f"the form {mark} was refused: {' '.join(errors)}")


class Station(Browser):
    """A station's pages, and its device API as a terminal uses it."""

    def __init__(self, address: str, folder: Path) -> None:
        super().__init__(address)
        self.folder = folder

    def call(self, path: str, body: Figures | None = None) -> Any:
        token = next(self.folder.rglob("device.token")).read_text().strip()
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
        answer = self.request(f"/device/v1/{path}", json.dumps(body).encode() if body else None, headers)
        return json.loads(answer.text or "0")

    def identify(self, number: str) -> Any:
        return self.call("identify", {"personal_number": number, "method": "fingerprint"})

    def serve_voter(self, number: str) -> None:
        answer = self.identify(number)
        if answer["answer"] != "ballot":
            raise CheckError(f"a voter got no ballot: {answer}")
        self.call("ballot", {"handed_out": True, "id": answer["id"]})


def make_scan(width: int, height: int) -> bytes:
    """Returns a grey PNG page whose every eighth row is noise, so that it is as large as a real scan."""
    noise = random.Random(1)
    rows = b"".join(b"\0" + (b"\xff" * width if row % 8 else noise.randbytes(width)) for row in range(height))
    header = struct.pack(">IIBBBBB", width, height, 8, 0, 0, 0, 0)
    chunks = [b"IHDR" + header, b"IDAT" + zlib.compress(rows), b"IEND"]
    framed = [struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) for chunk in chunks]
    return b"\x89PNG\r\n\x1a\n" + b"".join(framed)
