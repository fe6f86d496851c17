"""Boots a Debian machine with its own systemd in a container. It needs root.

    container.py FOLDER ROOT

The machine's disk is ROOT, and its changes go to FOLDER. It shares the host's loopback interface, and can read the
other machines' folders under /mnt. Each input line is a shell command, and is answered with its output as a JSON
string. The end of the input is a power cut.
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

BOOT_SECONDS_MAX = 180
# The machine shares the host's network and kernel, and must not configure them.
OPTIONS = ["--boot", "--quiet", "--register=no", "--keep-unit", "--link-journal=no", "--console=passive"]
OPTIONS += ["--drop-capability=CAP_NET_ADMIN,CAP_NET_RAW", "--resolv-conf=off", "--timezone=off"]


def run(*words: str | Path) -> str:
    return subprocess.check_output(words, text=True, stdin=subprocess.DEVNULL)


def find_own_groups() -> Iterator[Path]:
    """Yields this process's control group in each hierarchy in which systemd tracks processes."""
    mounts = Path("/sys/fs/cgroup")
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, name, path = line.split(":", 2)
        if name == "name=systemd":
            yield mounts / "systemd" / path[1:]
        elif not name:
            yield (mounts / "unified" if (mounts / "unified").exists() else mounts) / path[1:]


@contextmanager
def create_group(parent: Path) -> Iterator[Path]:
    """Creates a control group for the machine. It lies within ours, so that our limits still apply."""
    group = parent / f"tamga-trial-{os.getpid()}"
    group.mkdir()
    try:
        yield group
    finally:
        for folder, _, _ in os.walk(group, topdown=False):
            os.rmdir(folder)


def wait_for_init(nspawn: subprocess.Popen[bytes]) -> int:
    """Returns the process id of the machine's systemd, once it accepts commands."""
    deadline = time.monotonic() + BOOT_SECONDS_MAX
    while nspawn.poll() is None and time.monotonic() < deadline:
        for child in Path(f"/proc/{nspawn.pid}/task/{nspawn.pid}/children").read_text().split():
            # A child sees the host's files until it has entered the container.
            if all(
                os.path.exists(f"/proc/{child}/root/{path}")
                for path in ["etc/tamga", "run/host", "run/systemd/private"]
            ):
                return int(child)
        time.sleep(0.1)
    nspawn.terminate()
    sys.exit("the container has not booted")


def main() -> None:
    folder, root = (Path(path).resolve() for path in sys.argv[1:])
    work, disk = (folder.with_name(f"{folder.name}.{suffix}") for suffix in ["work", "disk"])
    for path in [folder, work, disk]:
        path.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        groups = [stack.enter_context(create_group(parent)) for parent in find_own_groups()]
        setup = [f"echo $$ >'{group}/cgroup.procs'" for group in groups]
        setup += ['mount -t overlay -o "$0" overlay "$1"', 'exec systemd-nspawn --directory "$@"']
        layers = f"lowerdir={root},upperdir={folder},workdir={work}"
        command = ["unshare", "--mount", "sh", "-ec", "\n".join(setup), layers, str(disk), *OPTIONS]
        command += [f"--machine=tamga-{os.getpid()}", f"--bind-ro={folder.parent}:/mnt"]
        environment = os.environ | {"SYSTEMD_NSPAWN_UNIFIED_HIERARCHY": "1"}
        nspawn = stack.enter_context(
            subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        )
        init = wait_for_init(nspawn)
        stack.callback(os.kill, init, signal.SIGKILL)
        shell = ["nsenter", f"--target={init}", "--all", "env", "-i", "PATH=/usr/sbin:/usr/bin", "sh", "-ec"]
        # This fails if the machine is degraded, which the trial's own checks describe better.
        run(*shell, "systemctl is-system-running --wait || true")
        for line in sys.stdin:
            print(json.dumps(run(*shell, line)), flush=True)


if __name__ == "__main__":
    main()
