#!/usr/bin/env python3
"""A terminal that plays a station's day: it identifies voters, and sends the scanner's counts and the protocol.

The package `tamga_station` is generated from the station's OpenAPI document (docs/guides/vendors.md).
"""

import argparse
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

import httpx
from tamga_station import AuthenticatedClient
from tamga_station.api.station import (
    get_receipt,
    get_record,
    get_state,
    identify,
    report_ballot,
    send_protocol,
    send_scanner_counts,
)
from tamga_station.models import (
    Answer,
    AnswerCode,
    Ballot,
    Counts,
    Lines,
    Method,
    Progress,
    Protocol,
    ScannerCounts,
    State,
    Voter,
)
from tamga_station.types import Response

T = TypeVar("T")
PATIENCE_S = 600


class Station:
    """A station's device API. Every request is safe to repeat, so this repeats it until the station answers."""

    def __init__(self, address: str, token_file: Path) -> None:
        self.address = address
        self.token_file = token_file

    def call(
        self,
        request: Callable[[AuthenticatedClient], Response[T]],
        is_final: Callable[[T | None], bool] = lambda _: True,
    ) -> Response[T]:
        """Returns the first successful response that `is_final` accepts."""
        deadline = time.monotonic() + PATIENCE_S
        while time.monotonic() < deadline:
            # The token changes when the station restarts.
            token = self.token_file.read_text().strip()
            try:
                with AuthenticatedClient(self.address, token, timeout=httpx.Timeout(60)) as client:
                    response = request(client)
                if response.status_code < 300:
                    if is_final(response.parsed):
                        return response
                elif response.status_code not in (403, 503):
                    raise SystemExit(f"the station refused: {response.content.decode()}")
            except httpx.TransportError:
                pass
            time.sleep(0.5)
        raise SystemExit("the station does not answer")

    def serve_voter(self, number: str) -> None:
        """Identifies a voter, and hands out their ballot."""
        voter = Voter(number, Method.FINGERPRINT, request_id=str(uuid.uuid4()))
        undecided = (AnswerCode.NO_LINE, AnswerCode.NO_ANSWER)
        answer = self.call(
            lambda client: identify.sync_detailed(client=client, body=voter),
            lambda answer: isinstance(answer, Answer) and answer.answer not in undecided,
        ).parsed
        assert isinstance(answer, Answer)
        print(answer.text.en[0])
        if answer.ballot:
            # A real terminal prints the ballot here, and reports False if its printer fails.
            ballot = Ballot(handed_out=True, id=answer.id)
            self.call(lambda client: report_ballot.sync_detailed(client=client, body=ballot))
            assert isinstance(answer.identification, Progress) and isinstance(answer.identification.record, str)
            self.save_receipt(answer.identification.record, "identification")

    def save_receipt(self, record: str, name: str) -> None:
        """Waits until a record is published, and saves its receipt."""
        receipt = self.call(lambda client: get_receipt.sync_detailed(record, client=client))
        progress = self.call(lambda client: get_record.sync_detailed(record, client=client)).parsed
        assert isinstance(progress, Progress)
        Path(f"{name}.tamga").write_bytes(receipt.content)
        print(f"{name}: {progress.status}, entry {progress.entry}")


def main() -> None:
    """Plays the day that the arguments describe."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("address")
    parser.add_argument("token_file", type=Path)
    parser.add_argument("--voters", nargs="+", required=True, metavar="NUMBER")
    parser.add_argument("--constituency", default="1")
    parser.add_argument("--counts", nargs="+", required=True, type=int, help="the ballots by position")
    parser.add_argument("--lines", nargs="+", required=True, metavar="CODE=FIGURE")
    arguments = parser.parse_args()
    counts = Counts.from_dict({arguments.constituency: arguments.counts})
    lines = Lines.from_dict({code: int(figure) for code, figure in (line.split("=") for line in arguments.lines)})

    station = Station(arguments.address, arguments.token_file)
    for number in arguments.voters:
        station.serve_voter(number)
    station.call(lambda client: send_scanner_counts.sync_detailed(client=client, body=ScannerCounts(counts)))
    # The members sign the scanner's counts when they close the polls.
    station.save_receipt("scanner", "scanner")
    station.call(
        lambda client: get_state.sync_detailed(client=client),
        lambda state: isinstance(state, State) and state.closed,
    )
    station.call(lambda client: send_protocol.sync_detailed(client=client, body=Protocol(lines, counts)))
    station.save_receipt("protocol", "protocol")


if __name__ == "__main__":
    main()
