"""Describes this machine, and checks that nothing else is using it."""

import os
import platform
import re
import shutil
import subprocess
import time
from dataclasses import dataclass
from pathlib import Path

from .bench import Figures, RefusalError

# The instructions that decide how fast signatures and hashes are, by their names in /proc/cpuinfo.
INSTRUCTIONS = {"avx2": "AVX2", "avx512ifma": "AVX-512 IFMA", "sha_ni": "SHA", "sha2": "SHA"}
# The most that other work may use, in cores.
BUSY_CORES_MAX = 0.2
# The time that the machine gets to finish earlier work, such as writing the last part's files.
QUIET_SECONDS_MAX = 30
SAMPLE_SECONDS = 2
# Above this share of steal time, latencies can double.
STEAL_PERCENT_MAX = 5
FREE_BYTES_MIN = 20 * 10**9


@dataclass(frozen=True)
class CpuTime:
    """The time of all cores together, in ticks. Steal time is when a core had work, but the hypervisor ran another."""

    busy: int
    idle: int
    steal: int

    def percent_since(self, earlier: CpuTime) -> tuple[float, float]:
        """Returns the busy time and the steal time, as percentages of all time."""
        busy = self.busy - earlier.busy
        steal = self.steal - earlier.steal
        total = max(1, busy + steal + self.idle - earlier.idle)
        return round(100 * busy / total, 1), round(100 * steal / total, 1)


def read_cpu_time() -> CpuTime:
    user, nice, system, idle, iowait, irq, softirq, steal = map(int, Path("/proc/stat").read_text().split()[1:9])
    return CpuTime(user + nice + system + irq + softirq, idle + iowait, steal)


def describe_machine(work: Path) -> Figures:
    """Returns what must be equal for two results to count as one machine's.

    The host name is left out, because a rented machine gets a new one at each start.
    """
    fields = dict(re.findall(r"^(.+?)\s*: (.*)$", Path("/proc/cpuinfo").read_text(), re.MULTILINE))
    flags = fields.get("flags", fields.get("Features", "")).split()
    processor = fields.get("model name", platform.machine())
    if "cpu family" in fields:
        # Hypervisors give several generations of a processor the same name.
        processor += f" (family {fields['cpu family']}, model {fields['model']})"
    mount = subprocess.run(["df", "--output=fstype", work], capture_output=True, text=True, check=True)
    return {
        "processor": processor,
        "instructions": [name for flag, name in INSTRUCTIONS.items() if flag in flags],
        "cores": len(os.sched_getaffinity(0)),
        "memory_gib": round(os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30),
        "file_system": mount.stdout.split()[-1],
        "system": platform.freedesktop_os_release()["PRETTY_NAME"],
    }


def require_disk(work: Path, machine: Figures) -> None:
    if machine["file_system"] in ("tmpfs", "ramfs"):
        raise RefusalError(f"{work} is in memory, where syncs cost nothing. Choose a folder on a disk with --work.")
    if shutil.disk_usage(work).free < FREE_BYTES_MIN:
        raise RefusalError(f"{work} has less than {FREE_BYTES_MIN // 10**9} GB free. Choose another with --work.")


def require_quiet() -> None:
    """Waits until the machine is idle, and refuses if it stays busy."""
    busy_cores = 0.0
    for _ in range(QUIET_SECONDS_MAX // SAMPLE_SECONDS):
        before = read_cpu_time()
        time.sleep(SAMPLE_SECONDS)
        busy_percent, _ = read_cpu_time().percent_since(before)
        busy_cores = busy_percent / 100 * (os.cpu_count() or 1)
        if busy_cores <= BUSY_CORES_MAX:
            return
    raise RefusalError(f"The machine is busy: other work uses {busy_cores:.1f} cores. Stop it, or pass --trial.")
