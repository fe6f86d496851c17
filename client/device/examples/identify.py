#!/usr/bin/env python3
"""An identification device that asks the station's desk what to do (docs/guides/station.md).

Reads personal numbers, one a line, as a fingerprint reader's program would give them, and says which ballot to print:

    STATION_TOKEN=... python3 identify.py http://127.0.0.1:PORT/device/v1 < numbers
"""

import json
import os
import sys
import urllib.request
from typing import Any


def post(address: str, body: dict[str, Any]) -> dict[str, Any]:
    """One request; the desk answers in JSON, or with nothing."""
    headers = {"Authorization": f"Bearer {os.environ['STATION_TOKEN']}", "Content-Type": "application/json"}
    request = urllib.request.Request(address, json.dumps(body).encode(), headers)
    with urllib.request.urlopen(request, timeout=60) as answer:
        text: bytes = answer.read()
    result: dict[str, Any] = json.loads(text) if text else {}
    return result


def main() -> None:
    """Asks about each voter, prints the ballot, and says that it was handed out."""
    desk = sys.argv[1]
    for line in sys.stdin:
        said = post(f"{desk}/identify", {"personal_number": line.strip(), "method": "fingerprint"})
        if said["ballot"]:
            print(f"print: ballot of constituency {said['constituency']}")
            # Only when the paper is in the voter's hand; false if the printer failed.
            post(f"{desk}/ballot", {"handed_out": True, "id": said["id"]})
        else:
            print(f"no ballot: {said['answer']}")


if __name__ == "__main__":
    main()
