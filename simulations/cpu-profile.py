#!/usr/bin/env python3
"""Runs a command under Linux perf, and shows how the machine's CPU time was divided among kinds of work.

All cores are sampled, so the profile includes every process that the command starts, and idle time. Run it on an
otherwise idle machine, with permission to use `perf record --all-cpus`. Samples are classified by function name alone.
Code that the compiler has inlined counts towards its caller, so the shares of cryptography are lower bounds.

The command's output goes to standard error. The exit code is the command's, or 2 if profiling failed.
"""

import argparse
import json
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

SAMPLES_PER_SECOND = 199
PROFILING_FAILED = 2
# The first pattern that matches "BINARY FUNCTION" decides a sample's category.
CATEGORIES = [
    ("idle", r"^\[kernel.* \w*(safe_halt|_idle|idle_\w+)$"),
    ("kernel", r"^\[kernel"),
    ("Chromium and Node.js", r"^(chrom|headless_shell|libnode|node )"),
    ("Python", r"^(lib)?python"),
    ("rustc without LLVM", r"^librustc"),
    ("LLVM", r"^libLLVM"),
    # The compiler's executables mainly contain its allocator, which LLVM uses too.
    ("other build tools", r"^(rustc|rustdoc|rustfmt|clippy-driver|rust-lld|cargo|cc1|cc1plus) "),
    ("signatures and proofs", r"25519|bulletproofs|merlin|keccak|subtle::|sha2::sha512|tamga_proof::sign::"),
    ("SHA-256 and BLAKE3", r"sha2::|blake3"),
    ("scrypt", r"scrypt|salsa20"),
    ("allocator", r"^libc\S* \w*(alloc|free|unlink_chunk)| _?mi_"),
    ("memory copies", r"^libc\S* __mem"),
    ("Tokio, HTTP/2, gRPC and TLS", r" [<&]*(tokio|mio|h2|hyper|http|tonic|tower|axum|prost|rustls|ring)\w*"),
    ("Rust's standard library", r" [<&]*(core|alloc|std|hashbrown)::"),
]


def read_samples(profile: Path, only: str | None) -> Counter[str]:
    """Returns the number of samples in each category. `only` restricts them to the executable with that name."""
    command = ["perf", "report", "--input", str(profile), "--stdio", "--quiet", "--field-separator", "\t"]
    command += ["--fields", "sample,dso,sym"]
    report = subprocess.run(command, capture_output=True, text=True, errors="replace", check=True).stdout
    samples: Counter[str] = Counter()
    for count, binary, function in re.findall(r"^ *(\d+) *\t(.*?) *\t\[.\] (.*?) *$", report, re.MULTILINE):
        if only not in (None, binary):
            continue
        name = f"{binary} {function}"
        samples[next((category for category, pattern in CATEGORIES if re.search(pattern, name)), "other")] += int(count)
    return samples


def print_samples(samples: Counter[str], as_json: bool) -> None:
    seconds = {category: count / SAMPLES_PER_SECOND for category, count in samples.most_common()}
    if as_json:
        print(json.dumps({"cpu_seconds": seconds}))
        return
    total = sum(seconds.values())
    for category, spent in [*seconds.items(), ("total", total)]:
        print(f"{category:<30}{spent:10.1f} CPU s{100 * spent / total:7.1f} %")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--json", action="store_true", help="print the result as JSON")
    parser.add_argument("--only", metavar="NAME", help="count only this executable's code, without libc or the kernel")
    parser.add_argument("--keep", type=Path, metavar="FILE", help="save the samples here, for `perf report`")
    parser.add_argument("command", nargs="+", help="the command to run, after --")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        profile = arguments.keep or Path(folder) / "perf.data"
        record = ["perf", "record", "--all-cpus", "--freq", str(SAMPLES_PER_SECOND), "--no-buildid-cache"]
        record += ["--output", str(profile), "--", *arguments.command]
        try:
            code = subprocess.run(record, stdout=sys.stderr, check=False).returncode
            samples = read_samples(profile, arguments.only)
        except (OSError, subprocess.CalledProcessError) as error:
            print(f"cannot profile with perf (Debian package linux-perf): {error}", file=sys.stderr)
            return PROFILING_FAILED
    if not samples:
        print("perf recorded no samples", file=sys.stderr)
        return PROFILING_FAILED
    print_samples(samples, arguments.json)
    return code


if __name__ == "__main__":
    sys.exit(main())
