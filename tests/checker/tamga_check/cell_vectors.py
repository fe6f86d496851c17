"""Runs `cells.json`, the vectors of docs/reference/cell-proofs.md."""

from __future__ import annotations

from collections.abc import Callable
from itertools import combinations
from typing import TYPE_CHECKING, Any

from . import Fault, cbor
from .crypto import b3
from .hidden import cells, group, keys, ranges, shares
from .hidden.cells import ProvenCells
from .hidden.context import Context
from .hidden.merlin import Transcript

if TYPE_CHECKING:
    from .vectors import Run

Json = dict[str, Any]
unhex = bytes.fromhex


def find_outcome(check: Callable[..., object], *arguments: object) -> str:
    try:
        check(*arguments)
    except Fault as fault:
        return str(fault.name)
    return "valid"


def format_scalar(scalar: int) -> str:
    return scalar.to_bytes(32, "little").hex()


def read_proof(case: Json) -> ProvenCells:
    return ProvenCells.from_cbor(cbor.decode(unhex(case["proof"])))


def derive_secret(holder: Json) -> int:
    return int.from_bytes(b3("tamga 2025 holder secret v1", unhex(holder["seed"]), 64), "little")


def check_cells(run: Run) -> None:
    vectors = run.load("cells.json")
    stated = vectors["context"]
    holder_keys = tuple(unhex(holder["key"]) for holder in vectors["holders"])
    context = Context(unhex(stated["election"]), unhex(stated["holders_record"]), stated["threshold"], holder_keys)
    run.same("the context is valid", context.is_valid(), True)
    run.same("B", group.encode(group.value_base()).hex(), vectors["generators"]["B"])
    check_merlin(run, vectors["merlin"])
    check_holders(run, context, vectors["holders"])
    check_challenges(run, context, vectors["proofs"][0], vectors["challenges"])
    for case in vectors["proofs"]:
        outcome = find_outcome(cells.verify_cells, read_proof(case), context, tuple(case["unit"]))
        run.same(f"cell proof: {case['what']}", outcome, case["outcome"])
    check_shares(run, context, vectors)
    for case in vectors["complaints"]:
        complaint = shares.Complaint(*cbor.decode(unhex(case["complaint"])))
        subject = (read_proof(case), context, tuple(case["unit"]), unhex(case["record"]))
        outcome = find_outcome(shares.verify_complaint, *subject, case["holder"], complaint)
        run.same(f"complaint: {case['what']}", outcome, case["outcome"])
    check_sums(run, context, vectors["sums"])


def check_merlin(run: Run, case: Json) -> None:
    transcript = Transcript(case["protocol"])
    transcript.append(case["label"], case["message"].encode())
    run.same("Merlin", transcript.output(case["challenge_label"], 32).hex(), case["challenge_bytes"])


def check_holders(run: Run, context: Context, holders: list[Json]) -> None:
    for holder in holders:
        number = holder["holder"]
        key = group.encode(group.combine([(derive_secret(holder), group.value_base())]))
        run.same(f"holder {number}: key", key.hex(), holder["key"])
        for other in holders:
            what = f"holder {number} with the proof of holder {other['holder']}"
            expected = "valid" if other is holder else keys.INVALID
            possession = (context.election, unhex(other["owner"]), key, unhex(holder["possession"]))
            run.same(f"{what}: possession", find_outcome(keys.verify_possession, *possession), expected)
            outcome = find_outcome(keys.verify_key_test, context, number, unhex(other["key_test"]))
            run.same(f"{what}: key test", outcome, expected)


def check_challenges(run: Run, context: Context, case: Json, expected: Json) -> None:
    proof = read_proof(case)
    statement = cells.build_statement(proof, context, tuple(case["unit"]))
    run.same("rho", format_scalar(cells.start_link(statement)[1]), expected["rho"])
    found = []
    for index, chunk in enumerate(cells.list_chunks(proof)):
        challenges = ranges.derive_challenges(statement, index, chunk, proof.range_proofs[index])
        found.append({
            "bits": chunk.bits,
            "values": [group.encode(value).hex() for value in chunk.values],
            "y": format_scalar(challenges.y),
            "z": format_scalar(challenges.z),
            "rounds": list(map(format_scalar, challenges.rounds)),
            "e": format_scalar(challenges.e),
        })
    run.same("range challenges", found, expected["range"])


def check_shares(run: Run, context: Context, vectors: Json) -> None:
    proof = read_proof(vectors["proofs"][0])
    unit = tuple(vectors["proofs"][0]["unit"])
    ephemeral_key = group.decode_key(proof.ephemeral_key, "Malformed ephemeral_key")
    body = b"".join(unhex(case["ciphertext"]) for case in vectors["shares"])
    run.same("confidential body", shares.body_matches(proof, body), True)
    run.same("reversed confidential body", shares.body_matches(proof, body[::-1]), False)
    for case, holder in zip(vectors["shares"], vectors["holders"], strict=True):
        number = case["holder"]
        shared_key = group.encode(group.combine([(derive_secret(holder), ephemeral_key)]))
        run.same(f"holder {number}: shared key", shared_key.hex(), case["shared_key"])
        decrypted = shares.decrypt_shares(proof, context, unit, number, unhex(case["ciphertext"]), shared_key)
        run.same(f"holder {number}: shares", decrypted, list(map(unhex, case["shares"])))
        for share, cell in zip(case["shares"], proof.cells, strict=True):
            good = shares.is_good_share(unhex(share), number, cell.positions, cell.sharing)
            run.same(f"holder {number}: share of constituency {cell.constituency}", good, True)


def check_sums(run: Run, context: Context, sums: Json) -> None:
    sharing = shares.add_sharings(map(unhex, sums["cells"]))
    run.same("summed sharing", sharing.hex(), sums["sharing"])
    for case in sums["cases"]:
        good = shares.is_good_share(unhex(case["sum"]), case["holder"], sums["positions"], sharing)
        run.same(f"sum of holder {case['holder']}", "valid" if good else "BadShare", case["outcome"])
    valid = [(case["holder"], unhex(case["sum"])) for case in sums["cases"] if case["outcome"] == "valid"]
    run.same("enough valid sums", len(valid) >= context.threshold, True)
    for chosen in combinations(valid, context.threshold):
        counts, blinding = shares.open_total(dict(chosen), sharing)
        run.same("total", (counts, format_scalar(blinding)), (sums["counts"], sums["blinding"]))
    too_few = dict(valid[: context.threshold - 1])
    run.same("total from too few sums", find_outcome(shares.open_total, too_few, sharing), "BadShare")
