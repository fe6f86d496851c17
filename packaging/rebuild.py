#!/usr/bin/env python3
"""Rebuilds the commit that is checked out, and compares the result with a ledger, with published files, or with both.

Exit codes: 0 the rebuild matches, 1 it differs, 2 could not check. See docs/guides/releases.md.
"""

import argparse
import hashlib
import json
import subprocess
import sys
from pathlib import Path

PACKAGING = Path(__file__).resolve().parent


class CheckError(Exception):
    """The comparison could not be made."""


def hash_file(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def parse_fields(text: str) -> dict[str, str]:
    """Parses the `name: value` lines of a BUILDINFO file."""
    return {name: value for name, _, value in (line.partition(": ") for line in text.splitlines())}


def report_toolchain_differences(published: Path) -> None:
    """Prints what differs from the published build, so that the user need not wait for a build that cannot match."""
    theirs = parse_fields((published / "BUILDINFO").read_text("utf-8", errors="replace"))
    ours = parse_fields(subprocess.check_output([PACKAGING / "toolchain.sh"], text=True))
    ours["commit"] = subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=PACKAGING, text=True).strip()
    for name in sorted(theirs.keys() | ours.keys()):
        if theirs.get(name) != ours.get(name):
            print(f"warning: {name!r} is {ours.get(name)!r} here, but {theirs.get(name)!r} in the release", flush=True)


def compare_with_files(rebuilt: Path, published: Path) -> bool:
    """Compares the files themselves, because a published list of checksums could describe other files."""
    matches = True
    names = [line.split(maxsplit=1)[1] for line in (rebuilt / "SHA256SUMS").read_text("utf-8").splitlines()]
    for name in [*names, "SHA256SUMS"]:
        if not (published / name).is_file():
            status = "MISSING from the published files"
        else:
            status = "identical" if hash_file(rebuilt / name) == hash_file(published / name) else "DIFFERENT"
        print(f"{name}: {status}")
        matches &= status == "identical"
    return matches


def compare_with_ledger(rebuilt: Path, source: str, genesis: str) -> bool:
    """Returns whether an approved release lists the rebuilt node. The rebuilt `tamga` audits the ledger."""
    command = [str(rebuilt / "tamga"), "--json", "audit", source, "--genesis", genesis]
    audit = subprocess.run(command, check=False, stdout=subprocess.PIPE, encoding="utf-8")
    if audit.returncode != 0:
        reason = json.loads(audit.stdout or "{}").get("error", "run `tamga audit` for the details")
        raise CheckError(f"the ledger could not be verified: {reason}")
    releases = json.loads(audit.stdout).get("releases")
    if not releases:
        raise CheckError("the organisations have not approved any release on this ledger")

    programs = [rebuilt / name for name in ("tamga-node", "tamga", "tamga.exe")]
    digests = {program.name: hash_file(program) for program in programs if program.exists()}
    matching = [release for release in releases if digests["tamga-node"] in release["digests"]]
    release = (matching or releases)[-1]
    print(f"Release {release['version']}, approved in entry {release['leaf']}:")
    for name, digest in digests.items():
        print(f"  {name} {digest}: {'listed' if digest in release['digests'] else 'NOT LISTED'}")
    for digest in release["digests"]:
        if digest not in digests.values():
            print(f"  warning: the release also approves {digest}, which this build did not produce")
    if release is not releases[-1]:
        print(f"warning: release {releases[-1]['version']} was approved later, in entry {releases[-1]['leaf']}")
    return bool(matching)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ledger", metavar="URL|DIR", help="a node, a mirror or a copy of the ledger")
    parser.add_argument("--genesis", metavar="DIGEST", help="the election's genesis digest, from a source you trust")
    parser.add_argument("--published", metavar="FOLDER", type=Path, help="a folder with all the files of the release")
    out = PACKAGING.parent / "target/rebuilt"
    parser.add_argument("--out", metavar="FOLDER", type=Path, default=out, help="default: target/rebuilt")
    parser.add_argument("--no-build", action="store_true", help="compare the files that an earlier run left in --out")
    arguments = parser.parse_args()
    if bool(arguments.ledger) != bool(arguments.genesis):
        parser.error("--ledger and --genesis must be given together")
    if not arguments.ledger and not arguments.published:
        parser.error("give --ledger, --published or both")
    if arguments.published and arguments.published.resolve() == arguments.out.resolve():
        parser.error("--published and --out must be different folders")
    return arguments


def main() -> int:
    arguments = parse_arguments()
    rebuilt = arguments.out.resolve()
    results = []
    try:
        if arguments.published:
            report_toolchain_differences(arguments.published)
        if not arguments.no_build and subprocess.call([PACKAGING / "build.sh", rebuilt]) != 0:
            raise CheckError("the build failed")
        print(f"Rebuilt from commit {parse_fields((rebuilt / 'BUILDINFO').read_text('utf-8'))['commit']}")
        if arguments.published:
            results.append(compare_with_files(rebuilt, arguments.published))
        if arguments.ledger:
            results.append(compare_with_ledger(rebuilt, arguments.ledger, arguments.genesis))
    except (CheckError, OSError, ValueError, subprocess.CalledProcessError) as error:
        print(f"Could not check: {error}", file=sys.stderr)
        return 2
    print("The rebuild matches." if all(results) else "The rebuild DOES NOT match.")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
