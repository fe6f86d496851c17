"""What the vectors of versions 4 to 6 show beyond the verdicts: the results, and bytes that are only hashed."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from . import cbor
from .counting import Results
from .record import admit
from .rules4 import Judge4, claims, holders, results, sets
from .statements import Auditor

if TYPE_CHECKING:
    from .vectors import Run


def check_results(run: Run, state: Auditor, vectors: dict[str, Any]) -> list[tuple[int, list[int], list[int]]]:
    """Compares the results, and returns each constituency's machine counts and hand counts."""
    computed = Results(state, state.time)
    digest = computed.compute_digest() if state.rules >= 6 else results.compute_digest(state, state.time)
    run.same("results digest", digest.hex(), vectors["results_digest"])
    findings = [[number, leaf] for number, leaf, _ in state.list_findings()]
    run.same("findings", findings, vectors.get("findings", []))
    rows = []
    for (number, *_), expected in zip(state.constituencies, vectors["certain_results"], strict=True):
        what = f"constituency {number}"
        contest, outcome = computed.find(number)
        count = contest.count
        rows.append((number, results.count_machine_votes(state, number, state.time), count.votes))
        bound = expected["bound"]
        run.same(f"{what}: counts", count.votes, expected["counts"])
        run.same(f"{what}: bound", (count.missing, count.excess), (bound["missing"], bound["excess"]))
        run.same(f"{what}: outcome", outcome.name, expected["outcome"])
        for field, positions in (("elected", outcome.elected), ("advancing", outcome.advancing)):
            run.same(f"{what}: {field}", positions, sorted(candidate["position"] for candidate in expected[field]))
    return rows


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
    if state.rules >= 6:
        inputs = claims.encode_inputs(state, state.time)
        return [*samples, ("outcome-inputs", inputs), ("outcomes", Results(state, state.time).encode())]
    return [*samples, ("results", cbor.encode(results.list_rows(state, state.time)))]
