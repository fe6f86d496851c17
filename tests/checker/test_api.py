"""Tests `tamga_check.api` and `simulated` on committed data. Expected figures come from the Rust implementation."""

import cProfile
import io
import json
import pickle
import shutil
import tempfile
import unittest
from base64 import b64encode
from collections import Counter
from contextlib import redirect_stdout
from pathlib import Path
from typing import Any

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from tamga_check import cbor
from tamga_check.__main__ import main
from tamga_check.api import AuditedLedger, AuditError, Election, ReceiptError, VerificationError, WrongElectionError
from tamga_check.archive import tile_path
from tamga_check.crypto import b3, key_id
from tamga_check.history import Trust
from tamga_check.note import COSIGNER, LOG, Key
from tamga_check.simulated import check_file
from tamga_check.trees import BOTH, root_of

ROOT = Path(__file__).resolve().parents[2]
COPY = ROOT / "client/tests/data/one-small-box"
# Written by `tamga prove COPY --leaf 17`.
RECEIPT = ROOT / "tests/checker/example/receipt.tamga"
DIGEST = "00edeb67fcb0fe401b6d968994075f76404848f9191399648a417a8e433f4f7e"
ENTRIES = "tile/entries/000.p/18"


def load_vectors(name: str) -> Any:
    return json.loads((ROOT / "ledger/tests/vectors/json" / name).read_text(encoding="utf-8"))


def flip_bit(data: bytes, offset: int) -> bytes:
    changed = bytearray(data)
    changed[offset] ^= 1
    return bytes(changed)


def derive_key(seed: int) -> Ed25519PrivateKey:
    """Returns one of the test election's keys, which `tamga_test_election::key` derives from small numbers."""
    return Ed25519PrivateKey.from_private_bytes(seed.to_bytes(4) + bytes(27) + b"\1")


def sign_genesis_again(vectors: Any, rules_version: int, parts: list[bytes] | None = None) -> Any:
    """Returns vectors with only the genesis record, changed to another rules version and definition."""
    entry = cbor.decode(bytes.fromhex(vectors["entries"][0]["entry"]))
    header = cbor.decode(cbor.decode(entry[6])[0])
    body = cbor.decode(header[11])
    body[4] = rules_version
    body[5] = [b3("tamga 2025 definition part v1", part) for part in parts] if parts else body[5]
    header[11] = cbor.encode(body)
    record = cbor.encode(header)
    secrets = {key_id(key.public_key().public_bytes_raw()): key for key in map(derive_key, range(1001, 1005))}
    entry[6] = cbor.encode([record, [secrets[signer].sign(b"tamga/record/v1\n" + record) for signer in header[5]]])
    election_id = b3("tamga 2025 election id v1", record)
    return {"election_id": election_id.hex(), "entries": [{"entry": cbor.encode(entry).hex()}]}


def build_ledger_of_protocols(size: int) -> Any:
    """Returns vectors with this many stations. Each 50 of them are one constituency of lists, and one region."""
    title = ["", "", ""]
    stations = range(1, size + 1)
    groups = list(enumerate((list(stations[first : first + 50]) for first in range(0, size, 50)), 1))
    rows: dict[int, list[Any]] = {
        1: [[number, title, 3, [[1, "A", "A", 0], [2, "B", "B", 0]]] for number, _ in groups],
        2: [[station, 0, number, "", 0, 1, [1]] for number, group in groups for station in group],
        3: [["form", 1, [["1", title, 0]], []]],
        4: [0, bytes(32)],
        7: [[number, 0, title, [], group] for number, group in groups],
        12: [1, [], ["1"], []],
        13: [[station, "", str(station), 100] for station in stations],
        16: [[0, "closed-lists", [["method", "dhondt"], ["national-threshold", "5%"]]]],
    }
    chunks = [(kind, items[at : at + 300]) for kind, items in rows.items() for at in range(0, len(items), 300)]
    parts = [cbor.encode([kind, number, cbor.encode(chunk)]) for number, (kind, chunk) in enumerate(chunks)]
    vectors = sign_genesis_again(load_vectors("version5.json"), 6, parts)
    protocol = cbor.encode(["form", 1, 1, [["1", 90]], [60, 29, 0, 1], [], [], [], [], 0, b"", b""])
    records = [(2, [0, 0, 0], part) for part in parts] + [(12, [3, station, 1], protocol) for station in stations]
    election = bytes.fromhex(vectors["election_id"])
    commission = derive_key(1001)
    signers = [key_id(commission.public_key().public_bytes_raw())]
    for sequence, (kind, scope, body) in enumerate(records, 1):
        record = cbor.encode([1, election, kind, 1, scope, signers, 0, sequence, 0, b"", bytes(16), body, b""])
        signed = cbor.encode([record, [commission.sign(b"tamga/record/v1\n" + record)]])
        vectors["entries"].append({"entry": cbor.encode([1, 1_764_499_600_000, 0, 0, [], 0, signed]).hex()})
    return vectors


def sign_checkpoint(origin: str, size: int, roots: list[bytes]) -> str:
    text = f"{origin}\n{size}\n{b64encode(roots[0]).decode()}\nblake3 {b64encode(roots[1]).decode()}\n"
    time_s = 1_764_489_700
    signers = [(origin, LOG, 4001, "", b"")]
    for node in range(1, 5):
        header = f"cosignature/v1\ntime {time_s}\n"
        signers.append((f"node{node}.example/cosigner", COSIGNER, 2000 + node, header, time_s.to_bytes(8)))
    note = text + "\n"
    for name, kind, seed, header, timestamp in signers:
        secret = derive_key(seed)
        key = Key(name, kind, secret.public_key().public_bytes_raw())
        note += f"\u2014 {name} {b64encode(key.hash + timestamp + secret.sign((header + text).encode())).decode()}\n"
    return note


def write_copy(folder: Path, digest: str, entries: list[bytes]) -> None:
    """Publishes a test election's entries as a copy without confidential bodies."""
    files = {"genesis": entries[0]}

    def add_tiles(kind: str, items: list[bytes]) -> None:
        for first in range(0, len(items), 256):
            tile = items[first : first + 256]
            files[tile_path(kind, first // 256, len(tile))] = b"".join(tile)

    add_tiles("tile/entries", [len(entry).to_bytes(2) + entry for entry in entries])
    roots = []
    tree: Any
    for tree, prefix in zip(BOTH, ("tile", "blake3/tile"), strict=True):
        leaves = [tree.leaf(entry) for entry in entries]
        add_tiles(f"{prefix}/0", leaves)
        add_tiles(f"{prefix}/1", [root_of(tree, leaves[end - 256 : end]) for end in range(256, len(leaves) + 1, 256)])
        roots.append(root_of(tree, leaves))
    origin = Trust(entries[0], bytes.fromhex(digest)).origin
    files["checkpoint"] = sign_checkpoint(origin, len(entries), roots).encode()
    for path, data in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(data)


class Receipts(unittest.TestCase):
    def test_a_receipt_reports_what_tamga_verify_reports(self) -> None:
        receipt = Election(DIGEST).verify_receipt(RECEIPT)
        self.assertEqual(receipt.record_id, "e6d458f11e95cc7a5a1b5509505da89996c830119f8725565c92389a9f4419c6")
        self.assertEqual((receipt.entry, receipt.verdict, receipt.checkpoint_size), (17, "flagged", 18))
        self.assertEqual(receipt.time.isoformat(), "2026-12-26T13:09:41.977000+00:00")
        self.assertEqual(receipt.cosigners, ("cec", "university", "observers"))

    def test_receipts_are_judged_as_in_the_vectors(self) -> None:
        ledger = load_vectors("ledger.json")
        vectors = load_vectors("checkpoints.json")
        genesis = bytes.fromhex(ledger["entries"][0]["entry"])
        history = bytes.fromhex(vectors["histories"][0]["history"])
        cases = [(case, bytes.fromhex(case["bundle"])) for case in vectors["bundles"]]
        for case in vectors["receipts"]:
            cases.append((case, cbor.encode([2, genesis, bytes.fromhex(case["receipt"]), history])))
        election = Election(ledger["election_id"])
        for case, data in cases:
            with self.subTest(case["what"]):
                if case["accepted"]:
                    receipt = election.verify_receipt(data)
                    self.assertEqual(receipt.record_id, ledger["entries"][receipt.entry]["record_id"])
                else:
                    self.assertRaises(VerificationError, election.verify_receipt, data)

    def test_a_tampered_entry_is_refused(self) -> None:
        bundle = cbor.decode(RECEIPT.read_bytes())
        proof = cbor.decode(bundle[2])
        proof[2] = flip_bit(proof[2], 200)
        bundle[2] = cbor.encode(proof)
        with self.assertRaisesRegex(ReceiptError, "another root"):
            Election(DIGEST).verify_receipt(cbor.encode(bundle))

    def test_other_files_are_refused(self) -> None:
        for data in (b"", b"%PDF-1.7", RECEIPT.read_bytes()[:-1]):
            with self.assertRaisesRegex(ReceiptError, "not a receipt"):
                Election(DIGEST).verify_receipt(data)


class Pinning(unittest.TestCase):
    def test_a_digest_can_be_typed_as_the_gazette_prints_it(self) -> None:
        printed = " ".join(DIGEST[first : first + 4] for first in range(0, 64, 4)).upper()
        self.assertEqual(Election(printed).genesis_digest, DIGEST)

    def test_a_malformed_digest_is_refused(self) -> None:
        for digest in ("", DIGEST[2:], DIGEST + "00", "g" + DIGEST[1:]):
            self.assertRaisesRegex(ValueError, "64 hexadecimal digits", Election, digest)

    def test_a_wrong_digest_is_refused(self) -> None:
        election = Election("1" + DIGEST[1:])
        self.assertRaises(WrongElectionError, election.audit, COPY)
        self.assertRaises(WrongElectionError, election.verify_receipt, RECEIPT)


class Audits(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())) / "copy"

    def audit_vectors(self, vectors: Any) -> AuditedLedger:
        write_copy(self.folder, vectors["election_id"], [bytes.fromhex(case["entry"]) for case in vectors["entries"]])
        return Election(vectors["election_id"]).audit(self.folder)

    def test_rows_match_tamga_results(self) -> None:
        ledger = Election(DIGEST).audit(COPY)
        rows = ledger.results()
        self.assertEqual([row["votes"] for row in rows], [1031, 862, 708, 558, 404, 304, 104, 50, 25, 15])
        self.assertEqual([row["choice"] for row in rows], ["candidate"] * 8 + ["against-all", "invalid"])
        self.assertFalse(any(row["elected"] for row in rows))
        self.assertEqual([(row["outcome"], row["ballots"]) for row in ledger.constituencies()], [("undecided", 4061)])
        self.assertEqual(sum(row["votes"] for row in ledger.unit_results()), 4061)
        self.assertEqual((ledger.rules_version, ledger.results_sealed), (3, False))

    def test_version_4_rows_match_the_vectors(self) -> None:
        vectors = load_vectors("version4.json")
        ledger = self.audit_vectors(vectors)
        self.assertEqual((ledger.rules_version, ledger.results_sealed), (4, True))
        self.assertGreater(ledger.unchecked_verdicts, 0)
        shown: Counter[tuple[int, int]] = Counter()
        for unit in ledger.unit_results():
            shown[unit["constituency"], unit["position"]] += unit["votes"]
        for summary, expected in zip(ledger.constituencies(), vectors["certain_results"], strict=True):
            rows = [row for row in ledger.results() if row["constituency"] == expected["constituency"]]
            self.assertEqual([row["votes"] for row in rows], expected["counts"])
            elected = {candidate["position"] for candidate in expected["elected"]}
            self.assertEqual({row["position"] for row in rows if row["elected"]}, elected)
            hidden = [row["votes"] - shown[row["constituency"], row["position"]] for row in rows]
            self.assertEqual(hidden, expected["remote_counts"])
            self.assertEqual(summary["outcome"], expected["outcome"])
            self.assertEqual(summary["missing"], expected["bound"]["missing"])
            self.assertEqual(summary["excess"], expected["bound"]["excess"])
        # The vectors predate doubts. In both constituencies, audit boards and replaced piles could close a lead.
        self.assertEqual([row["has_doubts"] for row in ledger.constituencies()], [True, True])
        self.assertEqual([row["standing"] for row in ledger.constituencies()], ["disputed", "disputed"])
        units = {(row["station"], row["unit"]): row for row in ledger.unit_statuses() or []}
        found = [(units[unit]["status"], units[unit]["sources"]) for unit in [(1, 2), (2, 1), (5, 1)]]
        # A board's matching count answers the third unit's earlier protocol, but not the objection to it.
        self.assertEqual(found, [("agrees", ""), ("differs", "audit"), ("differs", "")])

    def test_territories_turnout_and_lines_add_up(self) -> None:
        ledger = self.audit_vectors(load_vectors("version4.json"))
        stations = ledger.stations()
        final = ledger.turnout()[-1]
        self.assertGreater(final["local"], 0)
        self.assertEqual(sum(row["local"] + row["remote"] for row in stations), final["local"] + final["remote"])
        regions = {row["territory"]: row for row in ledger.territories() if row["parent"] is None}
        self.assertEqual({row["region"] for row in stations}, set(regions))
        self.assertEqual(sum(row["roll"] for row in regions.values()), final["roll"])
        in_regions = sum(row["votes"] for row in ledger.territory_results() if row["territory"] in regions)
        self.assertEqual(in_regions, sum(row["votes"] for row in ledger.unit_results()))
        shown = {(row["station"], row["unit"]) for row in ledger.unit_results()}
        lines = ledger.protocol_lines()
        withheld = {(row["station"], row["unit"]) for row in lines if row["value"] is None}
        self.assertEqual(withheld, {(row["station"], row["unit"]) for row in lines} - shown)

    def test_a_ledger_of_version_5_is_accepted(self) -> None:
        ledger = self.audit_vectors(sign_genesis_again(load_vectors("version4.json"), 5))
        self.assertEqual((ledger.rules_version, ledger.entries), (5, 1))

    def test_a_ledger_of_protocols_gives_codes_ballot_numbers_and_seats(self) -> None:
        ledger = self.audit_vectors(load_vectors("protocols.json"))
        self.assertEqual((ledger.is_protocols_only, ledger.revision, ledger.unconfirmed_outcomes), (True, 2, ()))
        outcomes = [(row["counting_rule"], row["outcome"]) for row in ledger.constituencies()]
        self.assertEqual(outcomes, [("closed-lists", "allocated"), (None, "undecided")])
        lists = [(row["ballot_number"], row["votes"], row["seats"]) for row in ledger.results()[:4]]
        self.assertEqual(lists, [(2, 150, 3), (5, 90, 2), (41, 12, 0), (None, 6, None)])
        stations = [(row["district"], row["code"], row["local"]) for row in ledger.stations()]
        self.assertEqual(stations[:3], [("D1", "01", 85), ("D1", "02", 90), ("D2", "01", 111)])
        self.assertEqual(ledger.turnout(), [{"hour": "final", "local": 289, "remote": 86, "roll": 420}])
        first = ledger.unit_results()[0]
        self.assertEqual((first["code"], first["ballot_number"], first["machine_votes"]), ("01", 2, 50))
        with redirect_stdout(io.StringIO()) as output:
            self.assertEqual(main(["results", str(self.folder), load_vectors("protocols.json")["election_id"]]), 0)
        self.assertEqual(json.loads(output.getvalue())["results"], ledger.results())

    def test_ten_times_the_stations_take_at_most_eleven_times_the_calls(self) -> None:
        calls = []
        for size in (50, 500):
            vectors = build_ledger_of_protocols(size)
            with cProfile.Profile() as profile:
                ledger = self.audit_vectors(vectors)
                self.assertEqual(sum(row["seats"] or 0 for row in ledger.results()), 3 * size // 50)
                self.assertEqual(sum(row["voters"] for row in ledger.territories()), 90 * size)
            calls.append(sum(function.callcount for function in profile.getstats()))
        self.assertLess(calls[1], 11 * calls[0])

    def test_a_parallel_count_names_the_adopted_option(self) -> None:
        ledger = self.audit_vectors(load_vectors("version6-parallel.json"))
        self.assertEqual([row["position"] for row in ledger.results() if row["adopted"]], [1])

    def test_a_false_or_unknown_statement_fails_the_audit(self) -> None:
        vectors = load_vectors("version6.json")
        with self.assertRaises(AuditError) as caught:
            self.audit_vectors(vectors)
        self.assertEqual([list(finding[:2]) for finding in caught.exception.findings], vectors["findings"])

    def test_a_lot_a_ruling_and_a_cancelled_declaration_accuse_nobody(self) -> None:
        vectors = load_vectors("version6.json")
        del vectors["entries"][vectors["findings"][0][1] :]
        listed = [vectors["entries"][entry]["what"] for entry in self.audit_vectors(vectors).unconfirmed_outcomes]
        self.assertEqual(listed, ["a lot without a tie", "a quorum records a court's different ruling"])

    def test_majority_rows_match_the_vectors(self) -> None:
        vectors = load_vectors("majority.json")
        results = self.audit_vectors(vectors).results()
        for number, machine, hand in cbor.decode(bytes.fromhex(vectors["tally"])):
            rows = [row for row in results if row["constituency"] == number]
            self.assertEqual([row["machine_votes"] for row in rows], machine)
            self.assertEqual([row["votes"] for row in rows], hand)

    def test_a_false_verdict_is_refused_even_if_every_organisation_signed_it(self) -> None:
        vectors = load_vectors("majority.json")
        last = vectors["entries"][-1]
        entry = cbor.decode(bytes.fromhex(last["entry"]))
        entry[2:5] = [2, 100, []]
        last["entry"] = cbor.encode(entry).hex()
        with self.assertRaises(AuditError) as caught:
            self.audit_vectors(vectors)
        self.assertEqual([finding[:2] for finding in caught.exception.findings], [(105, last["leaf"])])

    def test_a_tampered_copy_is_refused(self) -> None:
        cases = [
            (ENTRIES, -200, "finding 302 at entry 17"),
            # The first entry no longer decodes.
            (ENTRIES, 2, "finding 302 at entry 0"),
            ("checkpoint", 50, "finding 201"),
            ("checkpoints/8", 50, "finding 201"),
            ("blake3/tile/0/000.p/18", 0, "finding 301"),
            ("history", 0, "policy history is invalid"),
        ]
        for path, offset, message in cases:
            with self.subTest(path=path, offset=offset):
                shutil.copytree(COPY, self.folder, dirs_exist_ok=True)
                (self.folder / path).write_bytes(flip_bit((COPY / path).read_bytes(), offset))
                with self.assertRaisesRegex(AuditError, message) as caught:
                    Election(DIGEST).audit(self.folder)
                self.assertEqual(caught.exception.is_refuted, path != "history")
                # Worker processes pass exceptions on by pickling them.
                self.assertEqual(str(pickle.loads(pickle.dumps(caught.exception))), str(caught.exception))

    def test_a_damaged_copy_is_refused_without_an_accusation(self) -> None:
        for file in sorted(path for path in COPY.rglob("*") if path.is_file()):
            honest = file.read_bytes()
            cuts = [b"", honest[: len(honest) // 3], honest[:-1], b"".join(honest.splitlines(keepends=True)[:6])]
            zeroed = [cut.ljust(len(honest), b"\0") for cut in cuts]
            for damaged in {*cuts, *zeroed, b"<h1>Closed</h1>" * 2000} - {honest}:
                with self.subTest(file=file.relative_to(COPY), end=damaged[-8:], length=len(damaged)):
                    shutil.copytree(COPY, self.folder, dirs_exist_ok=True)
                    (self.folder / file.relative_to(COPY)).write_bytes(damaged)
                    with self.assertRaises(VerificationError) as caught:
                        Election(DIGEST).audit(self.folder)
                    self.assertFalse(caught.exception.is_refuted, caught.exception)

    def test_an_incomplete_copy_is_refused(self) -> None:
        self.assertRaises(FileNotFoundError, Election(DIGEST).audit, self.folder)
        shutil.copytree(COPY, self.folder)
        (self.folder / ENTRIES).unlink()
        self.assertRaisesRegex(AuditError, "finding 205", Election(DIGEST).audit, self.folder)

    def test_results_do_not_depend_on_the_files_after_the_audit(self) -> None:
        shutil.copytree(COPY, self.folder)
        ledger = Election(DIGEST).audit(self.folder)
        shutil.rmtree(self.folder)
        self.assertEqual(ledger.results()[0]["votes"], 1031)


class SimulatedLedgers(unittest.TestCase):
    """Uses the start of the version 4 vectors, in the simulator's format."""

    SIZE = 30

    def setUp(self) -> None:
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "ledgers.jsonl"
        self.vectors = load_vectors("version4.json")
        cases = self.vectors["entries"][: self.SIZE]
        self.ledger = {
            "seed": 7,
            "rules": 4,
            "election": self.vectors["election_id"],
            "entries": [case["entry"] for case in cases],
            "bodies": [case["confidential"] for case in cases],
            "snapshots": [],
        }

    def check(self, text: str, exit_code: int, message: str) -> None:
        self.file.write_text(text, encoding="utf-8")
        with redirect_stdout(io.StringIO()) as output:
            self.assertEqual(check_file(self.file), exit_code)
        self.assertIn(message, output.getvalue())

    def test_a_correct_ledger_passes(self) -> None:
        self.check(json.dumps(self.ledger), 0, "1 ledgers, 0 wrong")

    def test_a_false_verdict_is_reported_with_its_seed(self) -> None:
        entry = cbor.decode(bytes.fromhex(self.ledger["entries"][1]))
        entry[2:5] = [2, 104, []]
        self.ledger["entries"][1] = cbor.encode(entry).hex()
        self.check(json.dumps(self.ledger), 1, "seed 7: entry 1: the rules give another verdict")

    def test_the_final_results_are_refused_for_an_earlier_size(self) -> None:
        final = self.vectors["certain_results"]
        self.ledger["snapshots"] = [{"size": self.SIZE, "results": final, "paper_audit": None}]
        self.check(json.dumps(self.ledger), 1, f"seed 7: size {self.SIZE}: results[0].counts[0] is 0")

    def test_a_snapshot_beyond_the_ledger_is_refused(self) -> None:
        self.ledger["snapshots"] = [{"size": self.SIZE + 1, "results": [], "paper_audit": None}]
        self.check(json.dumps(self.ledger), 1, "seed 7: cannot be checked")

    def test_a_file_without_ledgers_is_refused(self) -> None:
        self.check("", 1, "0 ledgers")
        for text in ("{", "[]", "{}"):
            self.check(text, 1, "line 1: cannot be checked")


if __name__ == "__main__":
    unittest.main()
