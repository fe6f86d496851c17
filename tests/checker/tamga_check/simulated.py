"""Replays the election simulator's ledgers, and compares each result with the one that the simulator recorded.

The file has one JSON object on each line, with `seed`, `rules`, `election`, the `entries` and their confidential
`bodies` in hexadecimal, and `snapshots`. A snapshot has the `results` and the `paper_audit` at the ledger's `size`.
In a parallel count it also has `parallel`: each station's `copies`, the official `differences` and the `sample`.
It may have the outcome `digest`, which also covers the seats of lists and the option that a referendum adopts.
It may have the `assessment`, of which each unit's status and difference are compared, and which contests are settled.
Where both sides find a dispute, the file must list every unit that the checker blames, and none that is beyond doubt.
A result that the checker settles must have no `doubts`.
It may have `quorum`: the `final` answers of quorums in the order of their questions, and the `contradictions`.
A ledger may have `outcome_findings`: the number and the entry of each finding about a stated outcome.
"""

import json
from pathlib import Path
from typing import Any

from .assessment import Assessment
from .audit import Report, one_leaf
from .paper_audit import compute_status
from .rules4 import Judge4, parallel
from .rules4.quorum import CompleteAnswer
from .statements import Auditor

# The names of the bases in JSON, by their numbers in definition part 6.
BASES = {1: "valid-ballots", 2: "all-ballots", 3: "protocol-line", 4: "roll"}


class DifferenceError(Exception):
    """The checker and the simulator disagree."""


def check_file(path: Path) -> int:
    """Checks each ledger in the file, and prints its first difference. Returns the exit code."""
    try:
        lines = path.read_bytes().splitlines()
    except OSError as error:
        print(f"WRONG {error}")
        return 1
    entries = snapshots = wrong = 0
    for number, line in enumerate(lines, 1):
        name = f"line {number}"
        try:
            ledger = json.loads(line)
            name = f"seed {ledger['seed']}"
            check_ledger(ledger)
            entries += len(ledger["entries"])
            snapshots += len(ledger["snapshots"])
        except DifferenceError as difference:
            print(f"WRONG {name}: {difference}")
            wrong += 1
        except (KeyError, TypeError, ValueError) as error:
            print(f"WRONG {name}: cannot be checked: {error!r}")
            wrong += 1
    print(f"{len(lines)} ledgers, {wrong} wrong; {entries} entries and {snapshots} snapshots agree")
    return 0 if lines and not wrong else 1


def check_ledger(ledger: dict[str, Any]) -> None:
    state = Auditor()
    report = Report()
    size = len(ledger["entries"])
    if not size or not all(1 <= snapshot["size"] <= size for snapshot in ledger["snapshots"]):
        raise ValueError("the ledger is empty, or a snapshot lies outside it")
    for leaf, (entry, body) in enumerate(zip(ledger["entries"], ledger["bodies"], strict=True)):
        one_leaf(report, state, leaf, bytes.fromhex(entry), bytes.fromhex(body))
        if report.findings:
            raise DifferenceError(f"entry {leaf}: {report.findings[0][2]}")
        state.push(bytes.fromhex(entry))
        if leaf == 0:
            compare("election", state.election_id.hex(), ledger["election"])
            compare("rules", state.rules, ledger["rules"])
        for snapshot in ledger["snapshots"]:
            if snapshot["size"] == state.size:
                check_snapshot(state, snapshot)
    if "outcome_findings" in ledger:
        compare("findings", [[number, leaf] for number, leaf, _ in state.list_findings()], ledger["outcome_findings"])


def check_snapshot(state: Judge4, snapshot: dict[str, Any]) -> None:
    assessment = Assessment(state)
    computed: dict[str, Any] = {
        "results": [describe_result(assessment, number) for number, *_ in state.constituencies],
        "paper_audit": compute_status(state),
    }
    stated = {"results": list(map(simplify_result, snapshot["results"])), "paper_audit": snapshot["paper_audit"]}
    if "digest" in snapshot:
        stated["digest"] = snapshot["digest"]
        computed["digest"] = assessment.results.compute_digest().hex()
    if "assessment" in snapshot:
        contests = list(map(simplify_contest, snapshot["assessment"]["contests"]))
        stated["assessment"] = {**snapshot["assessment"], "contests": contests}
        computed["assessment"] = describe_assessment(assessment)
    if "quorum" in snapshot:
        stated["quorum"] = snapshot["quorum"]
        computed["quorum"] = {
            "final": [describe_answer(one) for _, one in sorted(state.quorum.final.items())],
            "contradictions": list(map(describe_answer, state.quorum.contradictions)),
        }
    if state.is_unofficial:
        stated["parallel"] = snapshot["parallel"]
        computed["parallel"] = {
            "copies": [parallel.weigh_copies(state, station)[0] for station in sorted(state.stations)],
            "differences": parallel.list_differences(state),
            "sample": parallel.describe_sample(state),
        }
    for key, value in computed.items():
        compare(f"size {state.size}: {key}", value, stated[key])
    for contest in snapshot["assessment"]["contests"] if "assessment" in snapshot else []:
        check_disputed_units(assessment, contest)


def check_disputed_units(assessment: Assessment, contest: dict[str, Any]) -> None:
    """The file may list further units, because it may have tried forms that the checker's proof did not need."""
    if not contest.get("dispute"):
        return
    number = contest["result"]["constituency"]
    listed = {(one["unit"]["station"], one["unit"]["unit"]) for one in contest["dispute"]["units"] if one["unit"]}
    doubtful = {unit for unit, one in assessment.units.items() if one.figures or one.status != "agrees"}
    # A sample casts doubt through the units that were counted, even once their protocols are corrected.
    doubtful |= listed if contest["dispute"]["step"] == "count-more" else set()
    dispute = f"size {assessment.state.size}: the dispute in constituency {number}"
    if lacking := sorted(set(assessment.find_displayed(number).disputed_units) - listed):
        raise DifferenceError(f"{dispute} lacks the units {lacking}")
    if blameless := sorted(listed - doubtful):
        raise DifferenceError(f"{dispute} lists the units {blameless}, which no claim concerns")


def describe_result(assessment: Assessment, number: int) -> dict[str, Any]:
    contest, outcome = assessment.results.find(number)
    count = contest.count
    return {
        "constituency": number,
        "counts": count.votes,
        "bound": {"missing": count.missing, "excess": count.excess},
        "outcome": outcome.name,
        "elected": outcome.elected,
        "advancing": outcome.advancing,
        "base": {"kind": BASES[contest.base_kind], "value": contest.find_displayed_base()},
    } | ({"doubts": False} if assessment.find_own(number).standing == "settled" else {})


def describe_answer(complete: CompleteAnswer) -> dict[str, Any]:
    question, answer, subject = complete.answer
    stated = {"question": question, "answer": answer, "subject": subject.hex() or None}
    return {**stated, "leaf": complete.leaf, "time_ms": complete.time}


def describe_assessment(assessment: Assessment) -> dict[str, Any]:
    contests = (assessment.find_displayed(number) for number, *_ in assessment.state.constituencies)
    return {
        "units": [{"status": unit.status, "difference": unit.difference} for unit in assessment.units.values()],
        "contests": [{"outcome": one.outcome.name, "is_settled": one.standing == "settled"} for one in contests],
    }


def simplify_contest(contest: dict[str, Any]) -> dict[str, Any]:
    return {"outcome": contest["result"]["outcome"], "is_settled": contest["standing"] == "settled"}


def simplify_result(result: dict[str, Any]) -> dict[str, Any]:
    """Converts a certain result in JSON to the form of `describe_result`."""
    named = {key: sorted(candidate["position"] for candidate in result[key]) for key in ("elected", "advancing")}
    return {**result, **named, "doubts": "doubts" in result and bool(result["doubts"])}


def compare(path: str, computed: Any, stated: Any) -> None:
    """Raises at the first difference. Fields that the checker does not compute are ignored."""
    if isinstance(computed, dict) and isinstance(stated, dict):
        for key, value in computed.items():
            compare(f"{path}.{key}", value, stated[key])
    elif isinstance(computed, list) and isinstance(stated, list) and len(computed) == len(stated):
        for index, value in enumerate(computed):
            compare(f"{path}[{index}]", value, stated[index])
    elif computed != stated:
        raise DifferenceError(f"{path} is {computed!r} for the checker, but {stated!r} in the file")
