"""Tests the tables and the refusals, in a temporary repository and with invented figures. No part really runs."""

import contextlib
import dataclasses
import io
import itertools
import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from . import cli, machine, page, programs, source, web
from .bench import Bench, CheckError, Figures, RefusalError
from .parts import PARTS, Measure
from .results import load_results, store_result
from .tables import TABLES, format_tables

MACHINE = {
    "processor": "Test CPU",
    "instructions": ["AVX2"],
    "cores": 2,
    "memory_gib": 8,
    "file_system": "ext4",
    "system": "Test Linux",
}
LATENCY = {"p50": 4.25, "p99": 31.0, "max": 2_500.0}
USAGE = {"seconds": 50.0, "rss_mib": 200}


def build_round(rss_mib: int, folder_bytes: int, proofs: int) -> Figures:
    report = {
        "entries": 1_000_000,
        "stations": 2_500,
        "wall_seconds": 1_800.0,
        "node_rss_mib_max": rss_mib,
        "readers": {"readers": 100},
        "proofs": {"stations": proofs, "prove_seconds_max": 1.5, "accept_seconds": 120.0},
        "holders": [
            {"audit_seconds": 60.0, "release_seconds": release, "seal_to_release_seconds": since_seal}
            for release, since_seal in [(None, None), (12.0, 30.0), (10.0, 41.0)]
        ],
    }
    return {"report": report, "audit": USAGE, "node_folder_bytes": folder_bytes}


def build_figures() -> dict[str, Figures]:
    server = {"per_s": 3_000.0, "p99_ms": 20.0, "records_per_s": 498}
    pages = [{"what": "home page", "paths": 1, "node": server, "nginx": server | {"per_s": 12_000.0}, "ratio": 0.25}]
    rows = [
        {"system": system, "in_flight": clients, "offered_per_s": rate, "writes_per_s": speed * (clients or 1)}
        | {"p50_ms": 10 / speed, "p99_ms": 100 / speed}
        for clients, rate in [(1, None), (1_000, None), (None, 500)]
        for system, speed in [("etcd", 10), ("tamga", 4), ("tamga-stream", 5)]
    ]
    failover = {"tamga": 50.0, "etcd": 1_200.0, "tamga-frozen": 1_000.0}
    restart = {"entries": 2_000_000, "after_kill_p50_ms": 1_500.0, "max_ms": 2_000.0}
    return {
        "readers": {"rows": pages},
        "verdicts": {"rate": 500, "readers": 1_000}
        | {case: {"verdict_ms": LATENCY} for case in ("quiet", "mixed", "saturated")},
        "throughput": {"etcd": "etcd Version: 3.9.9", "rows": rows},
        "cometbft": {
            "version": "0.9.9",
            "clients": 1_000,
            "medians": {
                system: {"per_s": rate, "one_client_ms": 20_000 / rate}
                for system, rate in [("cometbft", 2_000), ("tamga-stream", 5_000), ("tamga", 3_000)]
            },
        },
        "recovery": {
            "etcd": "etcd Version: 3.8.8",
            "failover": {system: {"p50_ms": ms, "max_ms": 2 * ms} for system, ms in failover.items()},
            "larger": {"restart": restart, "catch_up": {"seconds": 80.0}},
        },
        "sick-node": {"rate": 490, "verdict_ms": LATENCY},
        "outage": {"devices": 300, "kept": 60_600, "delivered_s": 20.0},
        "documents": {"disk_bytes": 3 * 10**9, "copied_s": 90.0, "rss_mib": [90, 95]}
        | {"baseline_ms": LATENCY, "loaded_ms": LATENCY},
        "inbox": {"delivered_s": 12.0, "rss_mib": 80},
        "commands": {
            "roll_import": USAGE | {"voters": 4_000_000},
            "table_check": USAGE | {"rows": 100_000},
            "paper_protocols": {"protocols": 2_400, "seconds": 17.0},
        },
        "protocols": {
            "mirror": dict.fromkeys(["first_update", "next_update"], USAGE),
            "sizes": [
                {"stations": 3_694, "node_rss_mib": [90]}
                | dict.fromkeys(["define", "found", "publish", "repeat", "audit"], USAGE)
            ]
        },
        "connections": {"idle": {"node_bytes_per_s": 2_000}},
        "copies": {"audit": USAGE},
        "parliament": {
            "rounds": [build_round(200, 2 * 10**9, proofs=2_500)],
            "pages": pages,
            "rss_mib_after_pages": [210, 256, 220],
            "mirror": USAGE | {"files": 40_000, "bytes": 10**9},
        },
        "president": {"rounds": [build_round(230, 10**9, proofs=0), build_round(240, 10**9, proofs=0)]},
    }


def build_markers(*names: str) -> str:
    return "".join(f"Before {name}.\n\n<!--table:{name}-->\nstale\n<!--/table-->\n\n" for name in names)


class RepositoryTest(unittest.TestCase):
    """Provides a committed repository with both pages and a complete set of results, on a machine that is idle."""

    def setUp(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = folder / "repository"
        self.results = self.root / source.RESULTS
        self.work = folder / "work"
        self.programs = folder / "release"
        for new in (self.root / "docs/reference", self.work, self.programs):
            new.mkdir(parents=True)
        self.git("init")
        (self.root / page.PAGE).write_text(build_markers("machine", *TABLES))
        (self.root / page.README).write_text(build_markers("headline"))
        self.commit("main.rs", "first")
        self.first_commit = source.read_commit(self.root)
        self.install_programs(self.first_commit)
        for part in PARTS:
            self.store(part)
        self.busy_ticks = 0
        samples = (machine.CpuTime(n * self.busy_ticks, n * (100 - self.busy_ticks), 0) for n in itertools.count())
        self.enterContext(mock.patch.object(machine, "read_cpu_time", lambda: next(samples)))
        self.enterContext(mock.patch.object(machine, "describe_machine", lambda _work: MACHINE))
        self.enterContext(mock.patch.object(machine, "FREE_BYTES_MIN", 0))
        self.enterContext(mock.patch("time.sleep"))
        self.enterContext(mock.patch("os.sync"))
        self.replace_part("inbox", lambda _bench: {"delivered_s": 77.0, "rss_mib": 80})

    def git(self, *arguments: str) -> None:
        author = ["-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        subprocess.run(["git", *author, *arguments], cwd=self.root, capture_output=True, check=True)

    def commit(self, name: str, text: str) -> None:
        (self.root / name).write_text(text)
        self.git("add", "--all")
        self.git("commit", "--message", "Test")

    def install_programs(self, commit: str) -> None:
        for name in {name for part in PARTS.values() for name in part.programs}:
            (self.programs / name).write_text(f"#!/bin/sh\necho {name} 0.3.0+{commit[:7]}\n")
            (self.programs / name).chmod(0o755)

    def replace_part(self, name: str, measure: Measure) -> None:
        self.enterContext(mock.patch.dict(PARTS, {name: dataclasses.replace(PARTS[name], measure=measure)}))

    def store(self, part: str, **changes: object) -> None:
        result = {"commit": self.first_commit, "code": source.hash_code(self.root, self.first_commit)}
        circumstances = {"machine": MACHINE, "started": "2020-01-02T03:04:05+00:00", "seconds": 1, "load_before": 0}
        outcome = {"steal_percent": 0.5, "is_trial": False, "figures": build_figures()[part]}
        store_result(self.results, part, {**result, **circumstances, **outcome, **changes})

    def read_pages(self) -> str:
        return (self.root / page.PAGE).read_text() + (self.root / page.README).read_text()

    def run_command(self, *words: str) -> Figures:
        output = io.StringIO()
        with contextlib.redirect_stdout(output), contextlib.redirect_stderr(io.StringIO()):
            code = cli.main([*words, "--json", "--bin", str(self.programs), "--work", str(self.work)], self.root)
        report: Figures = json.loads(output.getvalue())
        self.assertEqual(report["exit_code"], code)
        return report

    def assert_nothing_is_written(self, words: list[str], code: int, reason: str = "") -> None:
        before = (self.read_pages(), load_results(self.results, PARTS))
        report = self.run_command(*words)
        self.assertEqual(report["exit_code"], code, report["error"])
        self.assertIn(reason, report["error"] or "")
        self.assertEqual((self.read_pages(), load_results(self.results, PARTS)), before)


class WritingTest(RepositoryTest):
    def test_tables_replace_only_the_text_between_the_markers(self) -> None:
        self.assertTrue(self.run_command("--write")["written"])
        written = self.read_pages()
        self.assertNotIn("stale", written)
        self.assertEqual(page.BLOCK.sub("", written), page.BLOCK.sub("", build_markers("machine", *TABLES, "headline")))
        self.assert_nothing_is_written(["--write"], 0)

    def test_tables_show_the_stored_figures_with_their_commit_and_machine(self) -> None:
        self.run_command("--write")
        written = self.read_pages()
        self.assertEqual(written.count(f"`{self.first_commit[:8]}`"), len(TABLES) + 1)
        self.assertEqual(written.count("Test CPU"), 2)
        for row in [
            "| home page | 3,000 | 12,000 | 0.25 | 20 ms |\n",
            "| records a second, 1,000 clients | 10,000 | 4,000 | 0.40 |\n",
            "| median latency, 1 client | 1.0 ms | 2.5 ms | 2.5 |\n",
            "| a holder's release, after the Voting seal | 41 s | 41 s |\n",
            "| a holder that starts after the last proof | 72 s | 72 s |\n",
            "| accepting all proofs | 120 s | none |\n",
            "| the same in etcd 3.8.8 | 1.2 s, 2.4 s |\n",
            "| the leader stops responding | 1.0 s, 2.0 s |\n",
            "| a node's memory | 256 MiB | 1.0 GiB | 4.0 |\n",
            "a table of 3,694 protocols takes 50 s, and 90 MiB on a node.\n",
        ]:
            self.assertIn(row, written)

    def test_the_limit_that_is_reached_first_is_listed_first(self) -> None:
        def find_first_limit() -> str:
            return format_tables(load_results(self.results, PARTS), is_complete=True)["limits"].splitlines()[2]

        self.assertEqual(find_first_limit(), "| a node's disk, without scans | 2.0 GB | 4.0 GB | 2.0 |")
        self.store("president", figures={"rounds": [build_round(800, 10**9, proofs=0)]})
        self.assertEqual(find_first_limit(), "| a node's memory | 800 MiB | 1.0 GiB | 1.3 |")

    def test_results_from_another_machine_are_refused(self) -> None:
        self.store("outage", machine=MACHINE | {"cores": 4})
        self.assert_nothing_is_written(["--write"], 3, "on another machine than `readers`. Run them again: outage")

    def test_missing_and_trial_results_are_refused(self) -> None:
        (self.results / "outage.json").unlink()
        self.store("president", is_trial=True)
        self.assert_nothing_is_written(["--write"], 3, "no result yet: outage president")

    def test_presidential_election_may_be_missing_but_may_not_come_from_another_machine(self) -> None:
        self.store("president", machine=MACHINE | {"cores": 4})
        self.assert_nothing_is_written(["--write"], 3, "Run them again: president")
        (self.results / "president.json").unlink()
        self.assertTrue(self.run_command("--write")["written"])
        self.assertIn("| quantity | parliament |\n", self.read_pages())

    def test_page_says_that_protocols_were_not_measured_but_a_trial_of_another_part_does_not(self) -> None:
        (self.results / "protocols.json").unlink()
        self.assertTrue(self.run_command("--write")["written"])
        self.assertIn("protocols was not measured", self.read_pages())
        self.assertEqual(list(format_tables(load_results(self.results, ["readers"]), is_complete=False)), ["readers"])

    def test_damaged_result_is_named(self) -> None:
        for text in ("{", "[]", "{}"):
            (self.results / "outage.json").write_text(text)
            report = self.run_command("--write")
            self.assertEqual(report["exit_code"], 2)
            self.assertIn("outage.json", report["error"])

    def test_missing_or_unclosed_marker_leaves_both_files_unchanged(self) -> None:
        (self.root / page.README).write_text("No table.")
        self.assert_nothing_is_written(["--write"], 2, "markers: headline")
        (self.root / page.README).write_text(build_markers("headline"))
        (self.root / page.PAGE).write_text("<!--table:machine-->\nText that must survive.\n" + build_markers(*TABLES))
        self.assert_nothing_is_written(["--write"], 2, "markers: machine")

    def test_page_may_reach_the_word_limit_but_not_exceed_it(self) -> None:
        self.run_command("--write")
        file = self.root / page.PAGE
        text = file.read_text()
        file.write_text(text + " word" * (page.PAGE_WORDS_MAX - len(text.split())))
        self.assertEqual(self.run_command("--write")["exit_code"], 0)
        file.write_text(file.read_text() + " more")
        self.assert_nothing_is_written(["--write"], 3, f"{page.PAGE_WORDS_MAX + 1} words")

    def test_rates_are_divided_by_that_of_cometbft(self) -> None:
        table = format_tables(load_results(self.results, PARTS), is_complete=True)["cometbft"]
        self.assertIn("| CometBFT 0.9.9 | 2,000 | 1.00 | 10 ms |", table)
        self.assertIn("| Tamga, on streams | 5,000 | 2.50 | 4.0 ms |", table)
        self.assertIn("| Tamga, one call each | 3,000 | 1.50 | 6.7 ms |", table)

    def test_real_page_has_room_for_every_part(self) -> None:
        stored = load_results(cli.ROOT / source.RESULTS, PARTS)
        results = load_results(self.results, PARTS) | stored
        texts = page.fill_pages(cli.ROOT, format_tables(results, is_complete=True))
        self.assertNotIn("was not measured", texts[page.PAGE])


class RunningTest(RepositoryTest):
    def test_part_that_runs_after_commits_of_markdown_and_results_joins_the_others(self) -> None:
        self.commit("NOTES.md", "The stored results are in this commit too.")
        report = self.run_command("inbox")
        self.assertEqual(report["results"]["inbox"]["commit"], source.read_commit(self.root))
        self.assertEqual(load_results(self.results, ["inbox"]), report["results"])
        self.assertIn("every station's copy | 77 s, 80 MiB |", self.read_pages())
        self.assertIn("Measured on 2020-01-02 to ", self.read_pages())
        self.assertNotIn(source.read_commit(self.root)[:8], self.read_pages())
        self.assertEqual(list(self.work.iterdir()), [])

    def test_part_that_runs_after_a_change_of_code_adds_its_commit_to_its_own_table(self) -> None:
        self.commit("main.rs", "second")
        self.install_programs(source.read_commit(self.root))
        self.assertTrue(self.run_command("inbox")["written"])
        second = source.read_commit(self.root)[:8]
        tables = format_tables(load_results(self.results, PARTS), is_complete=True)
        self.assertEqual([name for name, table in tables.items() if second in table], ["jobs"])
        self.assertIn(f"*At commits `{self.first_commit[:8]}` and `{second}`.*", self.read_pages())

    def test_changed_script_needs_a_commit_but_no_new_build(self) -> None:
        script = f"{source.SCRIPTS}/new.py"
        (self.root / script).write_text("changed")
        self.assert_nothing_is_written(["inbox"], 3, f"Uncommitted changes: {script}.")
        self.commit(script, "changed")
        self.assertTrue(self.run_command("inbox")["written"])

    def test_changed_or_untracked_code_is_refused(self) -> None:
        (self.root / "new.rs").write_text("untracked")
        self.assert_nothing_is_written(["inbox"], 3, "Uncommitted changes: new.rs.")
        (self.root / "new.rs").unlink()
        (self.root / "main.rs").write_text("changed")
        self.assert_nothing_is_written(["inbox"], 3, "Uncommitted changes: main.rs.")

    def test_busy_machine_is_refused(self) -> None:
        self.busy_ticks = 50
        self.assert_nothing_is_written(["inbox"], 3, "The machine is busy")

    def test_programs_from_other_or_unknown_code_are_refused(self) -> None:
        self.commit("main.rs", "second")
        self.assert_nothing_is_written(["inbox"], 3, "built from other code")
        self.install_programs("0000000")
        self.assert_nothing_is_written(["inbox"], 3, "built from other code")

    def test_debug_builds_and_a_folder_in_memory_are_refused(self) -> None:
        self.programs = self.programs.rename(self.programs.with_name("debug"))
        self.assert_nothing_is_written(["inbox"], 3, "debug builds")
        with self.assertRaisesRegex(RefusalError, "is in memory"):
            machine.require_disk(self.work, MACHINE | {"file_system": "tmpfs"})

    def test_trial_accepts_a_busy_machine_and_changed_code_but_writes_nothing(self) -> None:
        self.busy_ticks = 50
        (self.root / "main.rs").write_text("changed")
        self.replace_part("inbox", lambda bench: {"is_quick": bench.is_quick})
        for option, is_quick in [("--quick", True), ("--trial", False)]:
            self.assert_nothing_is_written(["inbox", option], 0)
            self.assertEqual(self.run_command("inbox", option)["results"]["inbox"]["figures"], {"is_quick": is_quick})

    def test_failed_check_stores_nothing_and_does_not_stop_the_next_part(self) -> None:
        def fail(_bench: Bench) -> Figures:
            raise CheckError("a record was lost")

        self.replace_part("outage", fail)
        self.assert_nothing_is_written(["outage"], 1)
        report = self.run_command("outage", "inbox")
        self.assertEqual((report["exit_code"], list(report["results"]), report["written"]), (1, ["inbox"], False))

    def test_missing_tools_are_named_with_their_packages(self) -> None:
        with mock.patch("shutil.which", return_value=None):
            self.assert_nothing_is_written(["readers"], 2, "apt-get install nginx-light wrk")
        self.assertLessEqual({tool for part in PARTS.values() for tool in part.tools}, set(programs.DEBIAN_PACKAGES))


class RateTest(unittest.TestCase):
    def test_refused_requests_do_not_count_towards_the_rate(self) -> None:
        run = {"us": 2_000_000, "requests": 1_000, "bytes": 0, "not_2xx": 0, "broken": 0, "p99_us": 0}
        self.assertEqual(web.summarise_runs([run, run | {"not_2xx": 800}])["per_s"], 300)


class SchedulingTest(unittest.TestCase):
    def test_programs_share_a_session_but_can_be_stopped_separately(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            bench = Bench(Path(folder), {}, Path(folder), is_quick=True)
            with bench.start("sleep", ["sleep", 60]) as child:
                self.assertEqual(os.getsid(child.process.pid), os.getsid(0))
                self.assertEqual(os.getpgid(child.process.pid), child.process.pid)
