"""What the vectors of a version 4 ledger show beyond its verdicts: the results, and bytes that are only hashed."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from . import cbor
from .record import admit
from .rules4 import Judge4, holders, outcomes, results, sets

if TYPE_CHECKING:
    from .vectors import Run


def check_results(run: Run, state: Judge4, vectors: dict[str, Any]) -> None:
    run.same("results digest", results.compute_digest(state, state.time).hex(), vectors["results_digest"])
    for (number, *_), expected in zip(state.constituencies, vectors["certain_results"], strict=True):
        what = f"constituency {number}"
        count = results.count_constituency(state, number, state.time)
        outcome = outcomes.find_outcome(state, number, count, state.time)
        bound = expected["bound"]
        run.same(f"{what}: counts", count.votes, expected["counts"])
        run.same(f"{what}: bound", (count.missing, count.excess), (bound["missing"], bound["excess"]))
        run.same(f"{what}: outcome", outcome.name, expected["outcome"])
        for field, positions in (("elected", outcome.elected), ("advancing", outcome.advancing)):
            run.same(f"{what}: {field}", positions, sorted(candidate["position"] for candidate in expected[field]))


def list_shape_samples(vectors: dict[str, Any]) -> list[tuple[str, bytes]]:
    """Returns CDDL rules with bytes that no entry contains. The ledger's signatures and digests vouch for them."""
    state = Judge4()
    samples = []
    for case in vectors["entries"]:
        record = admit(bytes.fromhex(case["submission"]), state.election_id, state.public_keys, state.rules)
        state.push(state.take(case["batch_time_ms"], record))
        if record.kind == 25:
            samples += [("holder-possession-message", holders.encode_possession(state, one)) for one in record.body[1]]
    for number, total in state.remote_totals.items():
        samples += [("release-set", sets.encode_set(number, release.cells)) for release in total.releases]
    return [*samples, ("results", cbor.encode(results.list_rows(state, state.time)))]
