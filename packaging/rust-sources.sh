#!/usr/bin/env bash
# Prints the folder that has the sources of Rust's standard library in lib/rustlib/src. That is the toolchain's folder
# if it has the component rust-src. Otherwise the same sources are installed from conda-forge.
set -euo pipefail
prefix=$(rustc --print sysroot)
if [ ! -d "$prefix/lib/rustlib/src/rust" ]; then
    version=$(rustc --version | cut -d' ' -f2)
    prefix="${CARGO_HOME:-$HOME/.cargo}/tamga-tools/rust-src-$version"
    [ -d "$prefix/lib/rustlib" ] ||
        micromamba create --yes --quiet --no-deps --prefix "$prefix" --channel conda-forge "rust-src=$version" >&2 ||
        { echo "The standard library's sources are missing. Run: rustup component add rust-src" >&2; exit 2; }
fi
realpath "$prefix"
