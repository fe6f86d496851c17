"""A machine with a stand-in for systemd, which would need control groups of the host. It needs root.

    stand_in.py FOLDER [BASE]

Changes to /usr, /etc and /var go to FOLDER, on top of those in BASE. Each input line is a shell command,
`systemctl enable --now UNIT`, `kill UNIT` or `crash UNIT`, and is answered with its output as a JSON string. The end of
the input is a power cut.

It follows the units' dependencies, mounts, users, environments, writable paths, commands and restarts. It does not
apply their limits, system call filters or other namespaces.
"""

import json
import os
import shlex
import signal
import subprocess
import sys
import threading
import time
from collections import defaultdict
from pathlib import Path
from string import Template

ENABLED = Path("/etc/stand-in")


def run(*words: str | Path) -> str:
    return subprocess.check_output(words, text=True, stdin=subprocess.DEVNULL)


def kill_descendants(pid: int) -> int:
    lists = Path(f"/proc/{pid}/task").glob("*/children")
    children = [int(child) for file in lists for child in file.read_text().split()]
    for child in children:
        kill_descendants(child)
        os.kill(child, signal.SIGKILL)
    return len(children)


class Unit:
    def __init__(self, name: str) -> None:
        stem, _, kind = name.rpartition(".")
        template, at, instance = stem.partition("@")
        text = Path(f"/usr/lib/systemd/system/{template}{at}.{kind}").read_text()
        self.settings: dict[str, list[str]] = defaultdict(list)
        for line in text.replace("\\\n", "").replace("%i", instance).splitlines():
            key, _, value = line.partition("=")
            self.settings[key].append(value)

    def words(self, key: str) -> list[str]:
        return " ".join(self.settings[key]).split()

    def spawn(self, line: str) -> "subprocess.Popen[bytes]":
        assignments = ["PATH=/usr/sbin:/usr/bin:/bin", *self.words("Environment")]
        for file in (Path(name.lstrip("-")) for name in self.words("EnvironmentFile")):
            assignments += file.read_text().splitlines() if file.exists() else []
        environment = dict(assignment.split("=", 1) for assignment in assignments)
        command = shlex.split(Template(line.lstrip("+")).substitute(defaultdict(str, environment)))
        if not line.startswith("+"):
            command = ["unshare", "--mount", "bash", "-ec", self.build_sandbox(), "sandbox", *command]
        target = "".join(self.words("StandardOutput")).removeprefix("truncate:") or os.devnull
        with open(target, "wb") as output:
            umask = int(self.words("UMask")[0], 8)
            return subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=output, umask=umask)

    def build_sandbox(self) -> str:
        user, group = self.words("User") + self.words("Group")
        state = [f"/var/lib/{name}" for name in self.words("StateDirectory")]
        lines = [f"install -d -m 700 -o {user} -g {group} {path}" for path in state]
        lines += [f"mount --bind {path} {path}" for path in state + self.words("ReadWritePaths")]
        lines += ["mount -t tmpfs tmpfs /tmp"]
        lines += [f"mount --mkdir --bind {path} /tmp{path}" for path in self.words("BindPaths")]
        hidden = [path.removesuffix(":ro") for path in self.words("TemporaryFileSystem")]
        lines += [f"mount -t tmpfs tmpfs {path}" for path in hidden]
        lines += [f"mount --mkdir --move /tmp{path} {path}" for path in self.words("BindPaths")]
        lines += [f"mount -o remount,bind,ro {path}" for path in ["/usr", "/etc", "/var", "/run", *hidden]]
        groups = ",".join([group, *self.words("SupplementaryGroups")])
        return "\n".join([*lines, f'exec setpriv --reuid {user} --regid {group} --groups {groups} "$@"'])

    def start(self) -> None:
        if self.words("Where"):
            options = ["-t", *self.words("Type"), "-o", *self.words("Options")]
            run("mount", "--mkdir", *options, *self.words("What"), *self.words("Where"))
            return
        for line in self.settings["ExecStartPre"]:
            assert self.spawn(line).wait() == 0, line
        self.process = self.spawn(self.settings["ExecStart"][0])
        threading.Thread(target=self.restart, daemon=True).start()

    def restart(self) -> None:
        has_failed = self.process.wait() != 0
        if self.words("Restart") == ["always"] or (has_failed and self.words("Restart") == ["on-failure"]):
            time.sleep(int(self.words("RestartSec")[0]))
            self.start()


def start(name: str, units: dict[str, Unit]) -> None:
    if name in units or name.endswith(".target"):
        return
    unit = units[name] = Unit(name)
    for required in unit.words("Requires"):
        start(required, units)
    unit.start()
    for wanted in unit.words("Wants"):
        start(wanted, units)


def answer(line: str, units: dict[str, Unit]) -> str:
    match line.split():
        case ["systemctl", "enable", "--now", name]:
            start(f"{name}.service", units)
            if "multi-user.target" in units[f"{name}.service"].words("WantedBy"):
                (ENABLED / f"{name}.service").touch()
        case ["crash", name]:
            assert kill_descendants(units[f"{name}.service"].process.pid), f"{name} runs nothing"
        case ["kill", name]:
            kill_descendants(units[f"{name}.service"].process.pid)
            units[f"{name}.service"].process.kill()
        case _:
            return run("sh", "-ec", line)
    return ""


def main() -> None:
    if os.getpid() != 1:
        os.execvp("unshare", ["unshare", "--mount", "--pid", "--kill-child", "--mount-proc", *sys.orig_argv])
    folder, *bases = (Path(path).resolve() for path in sys.argv[1:])
    os.chdir("/")
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run")
    for name in ["usr", "etc", "var"]:
        run("mkdir", "-p", folder / name, folder / "work" / name)
        lower = ":".join(str(base / name) for base in [*bases, Path("/")])
        options = f"lowerdir={lower},upperdir={folder / name},workdir={folder / 'work' / name}"
        run("mount", "-t", "overlay", "-o", options, "overlay", f"/{name}")
    units: dict[str, Unit] = {}
    ENABLED.mkdir(exist_ok=True)
    for enabled in ENABLED.iterdir():
        start(enabled.name, units)
    for line in sys.stdin:
        print(json.dumps(answer(line, units)), flush=True)


if __name__ == "__main__":
    main()
