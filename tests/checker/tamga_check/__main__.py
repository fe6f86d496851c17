"""python -m tamga_check vectors FOLDER | ledger FILE | shapes CDDL FOLDER | audit FOLDER DIGEST | court FILE DIGEST | evidence FILE DIGEST [FOLDER]
| findings FOLDER | results FOLDER DIGEST | paper-audit FOLDER DIGEST | simulated FILE

DIGEST is the pinned one of the genesis record; FOLDER a copy of the ledger, for evidence that refers to one; for findings a folder of
copies with planted errors (docs/guides/test-an-auditor.md)."""

import json
import sys
from pathlib import Path

from . import Fault
from .damage import Contradiction, looks_zero_filled, refutes


def main(arguments):
    match arguments:
        case ["vectors", folder]:
            from .vectors import run_all

            return told(run_all(folder))
        case ["ledger", file]:
            from .vectors import run_ledger

            return told(run_ledger(file))
        case ["shapes", cddl, folder]:
            from .shapes_check import run_all

            return told(run_all(cddl, folder))
        case ["audit", folder, digest]:
            return audited(folder, bytes.fromhex(digest))
        case ["results" | "paper-audit" as what, folder, digest]:
            return print_audited(what, folder, digest)
        case ["simulated", file]:
            from .simulated import check_file

            return check_file(Path(file))
        case ["findings", folder]:
            return findings(Path(folder))
        case ["court" | "evidence" as what, file, digest]:
            return offline(what, file, bytes.fromhex(digest))
        case ["evidence", file, digest, folder]:
            return offline("evidence", file, bytes.fromhex(digest), Path(folder))
        case _:
            print(__doc__)
            return 2


def offline(what, file, digest, folder=None):
    from .audit import first_entries
    from .court import verify_court
    from .evidence import verify_file

    try:
        data = Path(file).read_bytes()
        if what == "court":
            print(f"holds; about its subject are the leaves {verify_court(data, digest)}")
        else:
            copy = folder and (lambda count: first_entries(folder, count))
            convicts, against = verify_file(data, digest, copy)
            print(f"holds; convicted: {convicts}; contradict the published ledger: {against}")
    except (Fault, OSError) as fault:
        print(f"proves nothing: {fault}")
        return exit_code(isinstance(fault, Contradiction) and not looks_zero_filled(data))
    return 0


def told(run):
    for line in run.wrong:
        print("WRONG", line[:400])
    print(f"{run.checked} comparisons, {len(run.wrong)} wrong")
    return 1 if run.wrong else 0


def audited(folder, digest):
    from .audit import Ends, audit

    try:
        report = audit(folder, digest)
    except Ends as end:
        print("FOUND", found(end.finding))
        return exit_code(end.is_refuted)
    except (Fault, OSError) as fault:
        print(f"FOUND {fault}")
        return exit_code(False)
    for finding in report.findings:
        print("FOUND", found(finding))
    print(
        f"{report.entries} entries, cosigned by {', '.join(report.organisations)}; "
        f"{report.withheld} verdicts taken over, {report.stubs} stubs; {len(report.findings)} findings"
    )
    return exit_code(refutes(report.findings)) if report.findings else 0


def exit_code(is_refuted: bool) -> int:
    """Returns the exit code for a check that did not pass: 1 for a contradiction, and 2 for anything else."""
    print("refuted" if is_refuted else "could not check: this accuses nobody. Try another copy", file=sys.stderr)
    return 1 if is_refuted else 2


def print_audited(what: str, folder: str, digest: str) -> int:
    """Audits a copy, and prints its results or the status of its paper audit as JSON."""
    from .api import Election, VerificationError

    try:
        ledger = Election(digest).audit(folder)
    except (VerificationError, OSError, ValueError) as error:
        print(f"FOUND {error}")
        return exit_code(isinstance(error, VerificationError) and error.is_refuted)
    if what == "results":
        tables = {"constituencies": ledger.constituencies(), "results": ledger.results(), "stations": ledger.stations()}
        output = {"revision": ledger.revision, "unconfirmed_outcomes": ledger.unconfirmed_outcomes, **tables}
    else:
        output = ledger.paper_audit()
    print(json.dumps(output, indent=2))
    return 0


def findings(folder: Path) -> int:
    """The first finding in each copy, as the answers have it: copy, number, leaf."""
    from .audit import Ends, audit

    digest = bytes.fromhex((folder / "genesis").read_text())
    for copy in sorted(path for path in folder.iterdir() if path.is_dir()):
        try:
            first = next(iter(audit(copy, digest).findings), None)
        except Ends as end:
            first = end.finding
        number, leaf, _ = first or (None, None, None)
        print(copy.name, *("-" if value is None else value for value in (number, leaf)), sep="\t")
    return 0


def found(finding: tuple[int | None, int | None, str]) -> str:
    number, leaf, text = finding
    return f"{number or '-'} {'' if leaf is None else f'leaf {leaf}'}: {text}".replace(" :", ":")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
