"""Builds Tamga's programs, and finds the outside tools that the parts run."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from .bench import BenchmarkError, RefusalError, log
from .source import hash_code

PACKAGES = ["tamga-node", "tamga-client", "tamga-simulations"]
DEBIAN_PACKAGES = {
    "wrk": "wrk",
    "nginx": "nginx-light",
    "strace": "strace",
    "time": "time",
    "etcd": "etcd-server",
    "go": "golang-go",
    "ip": "iproute2",
    "nsenter": "util-linux",
}
ETCD_MODULE = "go.etcd.io/etcd/server/v3"
ETCD_VERSION = "3.7.4"
# The programs whose version names their commit.
VERSIONED = ["tamga", "tamga-node"]


def build_programs(root: Path, names: list[str]) -> Path:
    """Builds these programs as for the packages, and returns their folder."""
    log(f"Building {', '.join(names)}")
    command = ["cargo", "build", "--release", "--locked", "--message-format=json-render-diagnostics"]
    # The packages are always the same, because another selection would enable other features and compile again.
    command += [f"--package={package}" for package in PACKAGES] + [f"--bin={name}" for name in names]
    done = subprocess.run(command, cwd=root, stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        raise BenchmarkError("The release build failed.")
    built = [json.loads(line).get("executable") for line in done.stdout.splitlines()]
    return Path(next(filter(None, built))).parent


def require_programs(folder: Path, names: list[str]) -> None:
    missing = [name for name in names if not os.access(folder / name, os.X_OK)]
    if missing:
        raise BenchmarkError(f"{folder} lacks these programs: {', '.join(missing)}")


def require_release_of(root: Path, folder: Path, code: str) -> None:
    """Refuses prebuilt programs from cargo's debug folder, or from other code. The simulations name no commit."""
    if folder.name == "debug":
        raise RefusalError(f"{folder} holds debug builds. Use release builds, or pass --trial.")
    for program in (folder / name for name in VERSIONED if (folder / name).exists()):
        version = subprocess.run([program, "--version"], capture_output=True, text=True, check=False).stdout.strip()
        commit = re.search(r"\+([0-9a-f]{7,})", version)
        try:
            is_same = commit is not None and hash_code(root, commit[1]) == code
        except BenchmarkError:
            is_same = False
        if not is_same:
            raise RefusalError(f"{program} ({version}) was built from other code. Build it again, or pass --trial.")


def build_etcd() -> Path | None:
    """Builds etcd beside the tools of `.ci/run`, if Go is available. conda-forge's is too old for a fair comparison."""
    folder = Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo")) / f"tamga-tools/etcd-{ETCD_VERSION}"
    program = folder / "etcd"
    if not program.exists() and shutil.which("go"):
        log(f"Building etcd in {folder}")
        folder.mkdir(parents=True, exist_ok=True)
        # `go install` refuses etcd's module, because it has `replace` directives.
        (folder / "go.mod").write_text(f"module peer\n\ngo 1.27\n\nrequire {ETCD_MODULE} v{ETCD_VERSION}\n")
        subprocess.run(["go", "build", "-mod=mod", "-o", program, ETCD_MODULE], cwd=folder, check=False)
    return program if program.exists() else None


def find_tools(names: Iterable[str], etcd: Path | None = None) -> dict[str, Path]:
    """Returns each tool's path. Debian's packages are named but not installed, because two of them start a service."""
    path = os.pathsep.join([*os.get_exec_path(), "/usr/sbin"])
    tools: dict[str, Path] = {}
    missing = []
    for name in sorted(set(names)):
        if name == "etcd" and etcd is not None:
            require_programs(etcd.parent, [etcd.name])
            tools[name] = etcd.resolve()
        elif found := shutil.which(name, path=path) or (build_etcd() if name == "etcd" else None):
            tools[name] = Path(found).absolute()
        else:
            missing.append(DEBIAN_PACKAGES[name])
    if missing:
        raise BenchmarkError(f"Some tools are missing. On Debian: apt-get install {' '.join(missing)}")
    return tools
