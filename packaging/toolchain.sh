#!/usr/bin/env bash
# Prints the version of every tool and system library that can change the bytes of a release, as `name: version`.
set -euo pipefail
echo "rustc: $(rustc --version | cut -d' ' -f2-)"
echo "cargo: $(cargo --version | cut -d' ' -f2-)"
echo "target: $(rustc --print host-tuple)"
echo "system: $(. /etc/os-release && echo "$ID ${VERSION_ID:-}")"
# `cc` is only a link, so name the package of the compiler behind it.
compiler="gcc-$(/usr/bin/cc -dumpversion)"
architecture=$(dpkg --print-architecture)
for package in "$compiler" binutils libc6-dev dpkg liblzma5 tar gzip; do
    echo "$package: $(dpkg-query --show --showformat='${Version}' "$package:$architecture")"
done
for package in gcc-mingw-w64-x86-64-win32 binutils-mingw-w64-x86-64 mingw-w64-x86-64-dev; do
    echo "$package: $(dpkg-query --show --showformat='${Version}' "$package")"
done
