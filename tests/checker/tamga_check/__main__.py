"""python -m tamga_check vectors FOLDER | ledger FILE | shapes CDDL FOLDER | audit FOLDER DIGEST | court FILE DIGEST | evidence FILE DIGEST [FOLDER]
| findings FOLDER | results FOLDER DIGEST | paper-audit FOLDER DIGEST | simulated FILE

DIGEST is the pinned one of the genesis record; FOLDER a copy of the ledger, for evidence that refers to one; for findings a folder of
copies with planted errors (docs/AUDITORS.md)."""

import json
import sys
from pathlib import Path

from . import Fault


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

    with open(file, "rb") as opened:
        data = opened.read()
    try:
        if what == "court":
            print(f"holds; about its subject are the leaves {verify_court(data, digest)}")
        else:
            copy = folder and (lambda count: first_entries(folder, count))
            convicts, against = verify_file(data, digest, copy)
            print(f"holds; convicted: {convicts}; contradict the published ledger: {against}")
    except Fault as fault:
        print(f"proves nothing: {fault}")
        return 1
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
        return 1
    except (Fault, OSError) as fault:
        print(f"FOUND {fault}")
        return 1
    for finding in report.findings:
        print("FOUND", found(finding))
    print(
        f"{report.entries} entries, cosigned by {', '.join(report.organisations)}; "
        f"{report.withheld} verdicts taken over, {report.stubs} stubs; {len(report.findings)} findings"
    )
    return choose_exit_code(report.findings)


def choose_exit_code(findings) -> int:
    """Returns 2 if the only findings are outcomes that this program is too old to check."""
    return min((2 if number == 108 else 1 for number, _, _ in findings), default=0)


def print_audited(what: str, folder: str, digest: str) -> int:
    """Audits a copy, and prints its results or the status of its paper audit as JSON."""
    from .api import AuditError, Election, VerificationError

    try:
        ledger = Election(digest).audit(folder)
    except (VerificationError, OSError, ValueError) as error:
        print(f"FOUND {error}")
        return choose_exit_code(error.findings) if isinstance(error, AuditError) else 1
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


def found(finding: tuple[int, int | None, str]) -> str:
    number, leaf, text = finding
    return f"{number} {'' if leaf is None else f'leaf {leaf}'}: {text}".replace(" :", ":")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
