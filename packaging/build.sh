#!/usr/bin/env bash
# Builds the release files of the commit that is checked out. Uncommitted changes are ignored. The same commit and
# toolchain are meant to give the same bytes, whatever the folder, user, time or locale (docs/guides/releases.md).
#
#   packaging/build.sh FOLDER [PROGRAMS]
#
# FOLDER    receives the files, and must be empty or missing
# PROGRAMS  a folder with `tamga`, `tamga-node` and `tamga-planted` to package instead of compiling them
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
work=$(realpath "$(mktemp -d)")
trap 'rm -rf "$work"' EXIT
mkdir "$work/source"
git -c tar.umask=022 -c core.autocrlf=false archive "$commit" | tar -x -C "$work/source"
cd "$work/source"

compile() {
    # Cargo reads the configuration in every parent folder, and anyone can write to /tmp.
    local folder=$work
    while [ -n "$folder" ]; do
        folder=${folder%/*}
        [ ! -e "$folder/.cargo" ] || { echo "$folder/.cargo would affect the build. Set another TMPDIR." >&2; exit 2; }
    done
    # With its own copy of the dependencies, the build needs neither the network nor the user's cargo configuration.
    mkdir "$work/cargo"
    cargo vendor --locked --quiet --respect-source-config "$work/vendor" >/dev/null
    # Panic messages contain source paths, so those are remapped. The second rule matters if rust-src is installed,
    # because rustc then uses local paths for the standard library. Cargo adds these flags to those in
    # .cargo/config.toml, whereas RUSTFLAGS would replace them.
    cat >"$work/cargo/config.toml" <<CONFIG
[source.crates-io]
replace-with = "vendor"
[source.vendor]
directory = "$work/vendor"
[target.'cfg(all())']
rustflags = [
    "--remap-path-prefix=$work=/tamga",
    "--remap-path-prefix=$sysroot/lib/rustlib/src/rust=/rustc/$(rustc -vV | sed -n 's/^commit-hash: //p')",
]
CONFIG
    # GCC 12 passes only the second of these flags to the assembler.
    env -i PATH="$sysroot/bin:/usr/bin:/bin" LC_ALL="$LC_ALL" SOURCE_DATE_EPOCH="$SOURCE_DATE_EPOCH" \
        CARGO_HOME="$work/cargo" CFLAGS="-ffile-prefix-map=$work=/tamga -fdebug-prefix-map=$work=/tamga" \
        cargo build --release --frozen --jobs "${CARGO_BUILD_JOBS:-default}" \
        --package tamga-node --package tamga-client --package tamga-planted --bins
}

[ -n "$prebuilt" ] || compile
{
    echo "commit: $commit"
    if [ -n "$prebuilt" ]; then echo "programs: prebuilt, so possibly from another commit and toolchain"; fi
    packaging/toolchain.sh
} >"$out/BUILDINFO"
packaging/pack.sh "${prebuilt:-target/release}" "$out" "$commit"
