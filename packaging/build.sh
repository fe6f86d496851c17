#!/usr/bin/env bash
# Builds the release files of the commit that is checked out. Uncommitted changes are ignored. The same commit and
# toolchain are meant to give the same bytes, whatever the folder, user, time or locale (docs/guides/releases.md).
#
#   packaging/build.sh FOLDER [PROGRAMS]
#
# FOLDER    receives the files, and must be empty or missing
# PROGRAMS  a folder with `tamga`, `tamga-node`, `tamga-planted` and perhaps `tamga.exe`, to package as they are
set -euo pipefail
shopt -s inherit_errexit
case "$# ${1:-}" in [12]\ [!-]*) ;; *) sed -n '2,/^set/s/^# \{0,1\}//p' "$0" >&2; exit 2 ;; esac
umask 022
export LC_ALL=C.UTF-8 TZ=UTC
out=$(realpath -m "$1")
prebuilt=${2:+$(realpath -e "$2")}
mkdir -p "$out"
[ -z "$(ls -A "$out")" ] || { echo "$out is not empty. Delete it or choose another folder." >&2; exit 2; }

cd "$(dirname "$0")/.."
commit=$(git rev-parse HEAD)
SOURCE_DATE_EPOCH=$(git log -1 --no-show-signature --format=%ct)
export SOURCE_DATE_EPOCH
# Use this toolchain in the temporary folder too, where a rustup override for the checkout would not apply.
sysroot=$(rustc --print sysroot)
export PATH="$sysroot/bin:$PATH"
windows=x86_64-pc-windows-gnu
work=$(realpath "$(mktemp -d)")
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
git -c tar.umask=022 -c core.autocrlf=false archive "$commit" | tar -x -C "$work/source"
cd "$work/source"

prepare_compiler() {
    command -v x86_64-w64-mingw32-gcc >/dev/null || { echo "Install gcc-mingw-w64-x86-64-win32 first." >&2; exit 2; }
    rust_sources=$(packaging/rust-sources.sh)
    library="$rust_sources/lib/rustlib/src/rust/library"
    # Cargo reads the configuration in every parent folder, and anyone can write to /tmp.
    local folder=$work
    while [ -n "$folder" ]; do
        folder=${folder%/*}
        [ ! -e "$folder/.cargo" ] || { echo "$folder/.cargo would affect the build. Set another TMPDIR." >&2; exit 2; }
    done
    # With its own copy of the dependencies, the build needs neither the network nor the user's cargo configuration.
    mkdir "$work/cargo"
    RUSTC_BOOTSTRAP=1 cargo vendor --locked --quiet --respect-source-config --sync "$library/Cargo.toml" \
        "$work/vendor" >/dev/null
    # The Windows linker sorts imports by the paths of their libraries, so all of those must be in one folder tree.
    ln -s /usr/x86_64-w64-mingw32/lib "$work/mingw"
    # Panic messages contain source paths, so those are remapped. Cargo hashes the standard library's path into symbol
    # names unless it is within the sysroot. Cargo adds these flags to those in .cargo/config.toml, whereas RUSTFLAGS
    # would replace them.
    cat >"$work/cargo/config.toml" <<CONFIG
[source.crates-io]
replace-with = "vendor"
[source.vendor]
directory = "$work/vendor"
[target.'cfg(all())']
rustflags = [
    "--remap-path-prefix=$work=/tamga",
    "--remap-path-prefix=$rust_sources/lib/rustlib/src/rust=/rustc/$(rustc -vV | sed -n 's/^commit-hash: //p')",
]
[target.$windows]
rustflags = ["--sysroot=$rust_sources", "-Clink-arg=-L$work/mingw", "-Clink-arg=-Wl,--no-insert-timestamp"]
CONFIG
}

run_isolated() { # run_isolated [NAME=VALUE…] COMMAND…
    # GCC 12 passes only the second of the CFLAGS to the assembler.
    env -i PATH="$sysroot/bin:/usr/bin:/bin" LC_ALL="$LC_ALL" SOURCE_DATE_EPOCH="$SOURCE_DATE_EPOCH" \
        CARGO_HOME="$work/cargo" CFLAGS="-ffile-prefix-map=$work=/tamga -fdebug-prefix-map=$work=/tamga" "$@"
}

compile() {
    local build=(cargo build --frozen --jobs "${CARGO_BUILD_JOBS:-default}" --bins --package tamga-client)
    # The standard library for Windows is always compiled, so that the result does not depend on the installed targets.
    run_isolated RUSTC_BOOTSTRAP=1 __CARGO_TESTS_ONLY_SRC_ROOT="$library" "${build[@]}" --release \
        --target "$windows" -Zbuild-std
    run_isolated "${build[@]}" --release --package tamga-node --package tamga-planted
    cp "target/$windows/release/tamga.exe" target/release/
}

if [ -z "$prebuilt" ]; then
    prepare_compiler
    compile
fi
{
    echo "commit: $commit"
    if [ -n "$prebuilt" ]; then echo "programs: prebuilt, so possibly from another commit and toolchain"; fi
    packaging/toolchain.sh
} >"$out/BUILDINFO"
packaging/pack.sh "${prebuilt:-target/release}" "$out" "$commit"
