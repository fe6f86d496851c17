"""Runs the benchmarks, stores their results, and writes the tables of docs/reference/PERFORMANCE.md and README.md.

Without a PART, all parts run. Each part's result is stored in simulations/benchmarks/results, so parts can be run on
different days. The tables are written once every part has a result from the same machine; only `connections`,
`copies`, `president` and `protocols` may be missing. Each table names its commits, so after a fix only the affected
parts need to run again. The tables show the main figures, and --json prints all of them.
"""

import argparse
import datetime
import json
import os
import shutil
import subprocess
import tempfile
import time
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path

from . import machine, programs, source
from .bench import Bench, BenchmarkError, Figures, RefusalError, handle_signals, log
from .page import PAGE, README, write_pages
from .parts import OPTIONAL_PARTS, PARTS
from .results import Results, load_results, require_one_machine, store_result
from .tables import format_tables, list_parts

ROOT = Path(__file__).resolve().parents[2]
EXIT_CODES = """exit codes:
  0    success
  1    Tamga failed a check during a part
  2    a part could not be run, or the arguments are invalid
  3    refused: uncommitted changes, a busy machine, or results that do not belong together
  130  interrupted; the finished parts are stored"""
INTERRUPTED = 130
# A node that dies during a request, or a tool that prints nonsense, causes one of the standard errors.
PART_ERRORS = (BenchmarkError, OSError, HTTPException, ValueError, LookupError, subprocess.SubprocessError)


def parse_arguments(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="simulations/benchmark.py",
        description=__doc__,
        epilog=EXIT_CODES,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("parts", nargs="*", metavar="PART", help="the parts to run")
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--list", action="store_true", help="list the parts and their stored results")
    mode.add_argument("--write", action="store_true", help="only write the tables, from the stored results")
    mode.add_argument("--trial", action="store_true", help="accept any tree, machine and build, and store nothing")
    mode.add_argument("--quick", action="store_true", help="like --trial, at a size that only shows that a part works")
    parser.add_argument("--bin", type=Path, metavar="FOLDER", help="use these programs instead of building them")
    parser.add_argument("--etcd", type=Path, metavar="FILE", help="the etcd program (default: PATH, then a Go build)")
    parser.add_argument(
        "--work", type=Path, metavar="FOLDER", default=Path(tempfile.gettempdir()), help="for 20 GB of temporary files"
    )
    parser.add_argument("--ledger", type=Path, metavar="FOLDER", help="in a trial, reuse what national-ledger wrote")
    parser.add_argument("--json", action="store_true", help="print JSON instead of tables")
    arguments = parser.parse_args(words)
    if unknown := [part for part in arguments.parts if part not in PARTS]:
        parser.error(f"unknown part: {', '.join(unknown)} (choose from {', '.join(PARTS)})")
    if arguments.parts and (arguments.list or arguments.write):
        parser.error("--list and --write take no PART")
    if arguments.ledger and not (arguments.trial or arguments.quick):
        parser.error("--ledger needs --trial or --quick")
    if not arguments.work.is_dir():
        parser.error(f"{arguments.work} is not a folder")
    return arguments


@dataclass(frozen=True)
class Run:
    """What all parts of one invocation share."""

    root: Path
    # The commit, the digest of its code, and the machine.
    identity: Figures
    programs: Path
    tools: dict[str, Path]
    work: Path
    is_quick: bool
    is_trial: bool
    ledger: Path | None

    def measure(self, part: str) -> Figures:
        """Runs one part, and returns its result. The part's files are kept if it fails."""
        if not self.is_trial:
            source.require_clean(self.root)
            if source.hash_code(self.root, "HEAD") != self.identity["code"]:
                raise RefusalError("Other code has been checked out since the programs were built.")
            os.sync()
            machine.require_quiet()
        folder = Path(tempfile.mkdtemp(prefix=f"tamga-{part}-", dir=self.work))
        started = datetime.datetime.now(datetime.UTC).isoformat(timespec="seconds")
        load_before = os.getloadavg()[0]
        cpu_before = machine.read_cpu_time()
        clock = time.monotonic()
        try:
            figures = PARTS[part].measure(Bench(self.programs, self.tools, folder, self.is_quick, self.ledger))
        except BaseException:
            log(f"The files of `{part}` are kept in {folder}. Delete them when you are done.")
            raise
        seconds = round(time.monotonic() - clock)
        busy, steal = machine.read_cpu_time().percent_since(cpu_before)
        shutil.rmtree(folder, ignore_errors=True)
        log(f"  done in {seconds} s; CPU {busy} % busy, {steal} % steal")
        if steal > machine.STEAL_PERCENT_MAX:
            log("  The host was overloaded, which can double latencies. Consider running this part again.")
        return self.identity | {
            "started": started,
            "seconds": seconds,
            "load_before": load_before,
            "busy_percent": busy,
            "steal_percent": steal,
            "is_trial": self.is_trial,
            "figures": figures,
        }


def prepare_run(root: Path, arguments: argparse.Namespace, parts: list[str]) -> Run:
    """Checks everything that can be checked before the long build, and then builds the programs."""
    is_trial = arguments.trial or arguments.quick
    work = arguments.work.resolve()
    commit = source.read_commit(root)
    code = source.hash_code(root, commit)
    hardware = machine.describe_machine(work)
    if not is_trial:
        source.require_clean(root)
        machine.require_disk(work, hardware)
    tools = programs.find_tools((tool for part in parts for tool in PARTS[part].tools), arguments.etcd)
    names = sorted({name for part in parts for name in PARTS[part].programs})
    folder = arguments.bin.resolve() if arguments.bin else programs.build_programs(root, names)
    programs.require_programs(folder, names)
    if arguments.bin and not is_trial:
        programs.require_release_of(root, folder, code)
    identity = {"commit": commit, "code": code, "machine": hardware}
    ledger = arguments.ledger.resolve() if arguments.ledger else None
    return Run(root, identity, folder, tools, work, arguments.quick, is_trial, ledger)


def run_parts(run: Run, parts: list[str], results: Results) -> int:
    """Adds each part's result to `results`, and returns the exit code. A failed part does not stop the others."""
    failures: dict[str, int] = {}
    for number, part in enumerate(parts, start=1):
        log(f"[{number}/{len(parts)}] {part}: {PARTS[part].purpose}")
        try:
            results[part] = run.measure(part)
        except RefusalError:
            raise
        except PART_ERRORS as error:
            log(f"  {error}" if isinstance(error, BenchmarkError) else f"  {error!r}")
            failures[part] = getattr(error, "exit_code", BenchmarkError.exit_code)
            continue
        if not run.is_trial:
            store_result(run.root / source.RESULTS, part, results[part])
    if failures:
        log(f"These parts failed: {' '.join(failures)}")
    return min(failures.values(), default=0)


def write_tables(root: Path) -> None:
    results = load_results(root / source.RESULTS, PARTS)
    require_one_machine(results, [part for part in PARTS if part in results or part not in OPTIONAL_PARTS])
    write_pages(root, format_tables(results, is_complete=True))
    log(f"Wrote the tables of {PAGE} and {README}.")


def print_results(results: Results) -> None:
    """Prints the tables that these results fill, and the raw figures of the other parts."""
    try:
        tables = format_tables(results, is_complete=False)
    except BenchmarkError as error:
        log(str(error))
        tables = {}
    shown = {part for table in tables for part in list_parts(table)}
    raw = {part: json.dumps(result["figures"], indent=1) for part, result in results.items() if part not in shown}
    for name, text in (tables | raw).items():
        print(f"\n{name}\n\n{text}")


def print_parts(root: Path, as_json: bool) -> None:
    results = load_results(root / source.RESULTS, PARTS)
    code = source.hash_code(root, "HEAD")
    listing = {}
    for name, part in PARTS.items():
        stored = "none" if name not in results else "current" if results[name]["code"] == code else "other code"
        needs = {"programs": part.programs, "tools": part.tools}
        listing[name] = {"purpose": part.purpose, "minutes": part.minutes, "result": stored, **needs}
    if as_json:
        print(json.dumps(listing, indent=1))
        return
    print(f"{'part':12}{'minutes':>7}  {'result':12}{'tools':16}purpose")
    for name, part in PARTS.items():
        print(f"{name:12}{part.minutes:7}  {listing[name]['result']:12}{' '.join(part.tools):16}{part.purpose}")


def execute(root: Path, arguments: argparse.Namespace, report: Figures) -> int:
    """Does what the arguments ask for, notes the outcome in `report`, and returns the exit code."""
    if arguments.write:
        write_tables(root)
        report["written"] = True
        return 0
    parts = list(dict.fromkeys(arguments.parts or PARTS))
    run = prepare_run(root, arguments, parts)
    code = run_parts(run, parts, report["results"])
    if not arguments.json:
        print_results(report["results"])
    if code == 0 and not run.is_trial:
        try:
            write_tables(root)
            report["written"] = True
        except BenchmarkError as error:
            if not arguments.parts:
                raise
            log(f"The results are stored, but the tables are not written. {error}")
    return code


def main(words: list[str], root: Path = ROOT) -> int:
    arguments = parse_arguments(words)
    handle_signals()
    report: Figures = {"results": {}, "written": False, "error": None}
    try:
        if arguments.list:
            print_parts(root, arguments.json)
            return 0
        code = execute(root, arguments, report)
    except (BenchmarkError, OSError) as error:
        log(str(error))
        report["error"] = str(error)
        code = getattr(error, "exit_code", BenchmarkError.exit_code)
    except KeyboardInterrupt:
        log("Interrupted.")
        code = INTERRUPTED
    if arguments.json:
        print(json.dumps(report | {"exit_code": code}, indent=1))
    return code
