"""Identifies the code that is measured.

Markdown files, these scripts and their stored results are not part of the measured programs. Committing one part's
result, the page or a fix to a script therefore invalidates neither the build nor the other parts. After changing a
part's method, run that part again.
"""

import hashlib
import subprocess
from pathlib import Path

from .bench import BenchmarkError, RefusalError

SCRIPTS = "simulations/benchmarks"
RESULTS = f"{SCRIPTS}/results"


def run_git(root: Path, *arguments: str) -> str:
    done = subprocess.run(["git", "-C", root, *arguments], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BenchmarkError(f"git {' '.join(arguments)} failed: {done.stderr.strip()}")
    return done.stdout


def affects_figures(path: str) -> bool:
    return not path.endswith(".md") and not path.startswith(f"{RESULTS}/")


def is_code(path: str) -> bool:
    return affects_figures(path) and not path.startswith(f"{SCRIPTS}/")


def read_commit(root: Path) -> str:
    return run_git(root, "rev-parse", "HEAD").strip()


def hash_code(root: Path, commit: str) -> str:
    """Returns a digest that two commits share exactly if they have the same code."""
    entries = run_git(root, "ls-tree", "-r", "-z", commit).split("\0")
    code = [entry for entry in entries if is_code(entry.partition("\t")[2])]
    return hashlib.sha256("\0".join(code).encode()).hexdigest()


def require_clean(root: Path) -> None:
    """Refuses if code or a script differs from the commit, because the figures would be published under its name."""
    entries = run_git(root, "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all").split("\0")
    changed = [entry[3:] for entry in entries if entry and affects_figures(entry[3:])]
    if changed:
        raise RefusalError(f"Uncommitted changes: {', '.join(changed[:5])}. Commit them, or pass --trial.")
