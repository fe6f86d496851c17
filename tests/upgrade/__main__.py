"""Upgrades a running election from the previous release, and finishes it with the current programs.

    PYTHONPATH=simulations:tests python3 -m upgrade OLD NEW

The old programs found one real election through their offices: four servers, four organisations with consoles, a
district, the registry, three holders and four stations. An inbox and a mirror use the same election. The nodes are
replaced one at a time, while a station admits voters and a command submits records. Then the new programs open every
other folder, and take the election to its Archive seal. The only upgrade steps are those of CHANGELOG.md.

Not covered: systemd units, scanners, offline stations, the paper audit, a second round, parallel counts and rollbacks.
The protocols and their hidden counts are written after the upgrade; tests/compat has older ones.

The exit code is 1 if a check fails, and 2 if the trial could not be run. After a failure, the folders are kept.
"""

import argparse
import filecmp
import shutil
import sys
import tempfile
from contextlib import ExitStack
from pathlib import Path

from benchmarks.bench import BenchmarkError, handle_signals, log
from benchmarks.programs import require_programs

from .machine import Machine
from .trial import Trial

PROGRAMS = ["tamga", "tamga-node"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=Path, help="the folder with the previous release's tamga and tamga-node")
    parser.add_argument("new", type=Path, help="the folder with the current ones")
    given = parser.parse_args()
    old = given.old.resolve()
    new = given.new.resolve()
    for folder in (old, new):
        require_programs(folder, PROGRAMS)
    for name in PROGRAMS:
        if filecmp.cmp(old / name, new / name, shallow=False):
            raise BenchmarkError(f"Both folders have the same {name}, so nothing would be upgraded.")

    handle_signals()
    work = Path(tempfile.mkdtemp(prefix="tamga-upgrade-"))
    log(f"the machines' folders are in {work}")
    with ExitStack() as stack:
        trial = Trial(lambda name: Machine(stack, work / name, old))
        trial.upgrade_cluster(new)
        trial.upgrade_applications(new)
        trial.finish_election()
        trial.check_result()
    shutil.rmtree(work)


if __name__ == "__main__":
    try:
        main()
    except BenchmarkError as error:
        log(str(error))
        sys.exit(error.exit_code)
