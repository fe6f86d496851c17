"""Installs the package in a fresh virtual environment, and runs the guide's example and `test_api.py` with it.

    python test_package.py [--pandas] [--source REQUIREMENT]
"""

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import venv
from pathlib import Path

CHECKER = Path(__file__).resolve().parent
ROOT = CHECKER.parents[1]
GUIDE = ROOT / "docs/guides/python.md"
EXAMPLE_FILES = ["client/tests/data/one-small-box", "tests/checker/example"]
DESCRIBE_INSTALLATION = """
import importlib.metadata, pathlib, sys, tamga_check
folder = pathlib.Path(tamga_check.__file__).parent
print(importlib.metadata.version("tamga-check"), folder.is_relative_to(sys.prefix), (folder / "py.typed").exists())
"""


def run(python: Path, folder: Path, *arguments: str | Path) -> str:
    """Runs Python in isolated mode, so that it cannot import the package from the checkout. Returns its output."""
    command = [python, "-I", "-X", "utf8", *arguments]
    return subprocess.run(command, cwd=folder, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout


def require_equal(what: str, actual: str, expected: str) -> None:
    if actual != expected:
        sys.exit(f"{what} differs.\nExpected:\n{expected}\nGot:\n{actual}")


def run_guide(python: Path, folder: Path, with_pandas: bool) -> None:
    """Runs the guide's Python blocks as one script, and compares the output with the text block after each."""
    page = GUIDE.read_text(encoding="utf-8")
    blocks = re.findall(r"```python\n(.*?)```\n\n```text\n(.*?)```", page, re.DOTALL)
    if not blocks or len(blocks) != page.count("```python"):
        sys.exit(f"{GUIDE} must have Python blocks, each followed by its output")
    blocks = [(code, output) for code, output in blocks if with_pandas or "pandas" not in code]
    for path in EXAMPLE_FILES:
        shutil.copytree(ROOT / path, folder / path)
    actual = run(python, folder, "-c", "".join(code for code, _ in blocks))
    require_equal("The output of the guide's example", actual, "".join(output for _, output in blocks))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pandas", action="store_true", help="also install pandas and run the blocks that need it")
    parser.add_argument("--source", default=str(CHECKER), help="an absolute path or a git URL for `pip install`")
    options = parser.parse_args()
    version = tomllib.loads((ROOT / "Cargo.toml").read_text(encoding="utf-8"))["workspace"]["package"]["version"]

    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        venv.create(folder / "venv", with_pip=True)
        python = folder / "venv" / ("Scripts/python.exe" if os.name == "nt" else "bin/python")
        install = ["-m", "pip", "install", "--quiet", "--no-compile", "--disable-pip-version-check"]
        packages = [options.source, "pandas"] if options.pandas else [options.source]
        run(python, folder, *install, "--constraint", CHECKER / "requirements.txt", *packages)

        installation = run(python, folder, "-c", DESCRIBE_INSTALLATION)
        require_equal("The installation (version, in the venv, typed)", installation, f"{version} True True\n")
        run_guide(python, folder, options.pandas)
        run(python, folder, CHECKER / "test_api.py")
    print("The installed package passed.")


if __name__ == "__main__":
    main()
