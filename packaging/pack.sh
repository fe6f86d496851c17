#!/usr/bin/env bash
# Packages compiled programs as an archive and a Debian package, adds the Windows program, and lists the checksums.
# build.sh runs this in a clean copy of the sources, with a fixed umask, locale and SOURCE_DATE_EPOCH.
#
#   packaging/pack.sh PROGRAMS FOLDER COMMIT
#
# TAMGA_COMPRESSION=1 makes a trial run faster. It changes the checksums, so never set it for a release.
set -euo pipefail
programs=$(realpath "$1")
out=$2
commit=$3
version=$("$programs/tamga-node" --version | sed 's/^[^ ]* //; s/+.*//')
architecture=$(dpkg --print-architecture)
maintainer="The Tamga project <maintainers@tamga.invalid>"
archive="tamga-$version-linux-$architecture"
sbom="$archive.cdx.json"
package="tamga_${version}_$architecture.deb"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tree="$work/tree"
docs="$tree/usr/share/doc/tamga"
# These variables would change the compressors' output.
unset GZIP XZ_OPT XZ_DEFAULTS TAR_OPTIONS

install_programs() {
    install -D -m 755 -t "$tree/usr/bin" "$programs"/{tamga,tamga-node,tamga-planted}
    # The node keeps its symbols for readable backtraces, but not its line tables, which make up most of its size.
    strip --strip-debug "$tree/usr/bin/tamga-node"
    strip "$tree/usr/bin"/{tamga,tamga-planted}
    install -D -m 644 -t "$tree/usr/lib/systemd/system" packaging/*.{service,mount}
    install -D -m 644 -t "$tree/usr/share/tamga/prometheus" packaging/prometheus/{tamga.rules,central,machine,web}.yml
    install -D -m 644 -t "$tree/usr/share/tamga/nginx" packaging/nginx/*.conf
    install -D -m 755 -t "$tree/usr/share/tamga" packaging/rehearsal.sh
    install -m 644 -t "$tree/usr/share/tamga" packaging/node.example.toml
    install -m 755 packaging/certbot/tamga "$tree/usr/share/tamga/certbot-hook"
    # Include the independent Python checker, so that auditors need not trust the Rust implementation.
    cp -r client/data/elections tests/checker "$tree/usr/share/tamga/"
}

install_manual() {
    install -D -m 644 -t "$docs" README.md SECURITY.md FORMAT.md CHANGELOG.md
    cp -r docs "$docs/"
    # The package omits sources and tests, so replace the manual's links to them with their paths.
    (cd "$docs" && find . -name '*.md' -exec perl -0777 -pi -e '
        s{\[([^][]*)\]\((?![a-z]+:|\#)([^)\s\#]+)[^)]*\)}{
            my ($whole, $text, $link) = ($&, $1, $2);
            my $path = ($ARGV =~ s,[^/]*$,,r) . $link;
            $path =~ s,(^|/)\./,$1,g;
            1 while $path =~ s,[^/]+/\.\./,,;
            -e $path ? $whole : "$text (`$path` in the sources)"
        }ge' {} +)
    for program in tamga tamga-node; do
        # An empty environment keeps the builder's language and settings out of the pages.
        env -i "$programs/$program" pages "$work/pages"
        install -D -m 644 "$work/pages/$program.bash" "$tree/usr/share/bash-completion/completions/$program"
        install -D -m 644 -t "$tree/usr/share/zsh/vendor-completions" "$work/pages/_$program"
        install -D -m 644 -t "$tree/usr/share/fish/vendor_completions.d" "$work/pages/$program.fish"
    done
    install -D -m 644 -t "$tree/usr/share/man/man1" "$work/pages"/*.1 packaging/tamga-planted.1
    gzip -9n "$tree/usr/share/man/man1"/*.1
}

install_notices() {
    python3 packaging/components.py --commit "$commit" --sbom "$out/$sbom" --notices "$docs/THIRD-PARTY-NOTICES.txt"
    install -m 644 -t "$docs" packaging/copyright "$out/$sbom" \
        "$(rustc --print sysroot)/share/doc/rust/COPYRIGHT-library.html"
}

build_archive() {
    cp -r "$tree/usr" "$work/$archive"
    cp LICENSE "$work/$archive/"
    tar --format=gnu --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" \
        --mode=u=rwX,go=rX,a-s -C "$work" -cf - "$archive" | gzip -n "-${TAMGA_COMPRESSION:-9}" >"$out/$archive.tar.gz"
}

build_package() {
    gzip -9n >"$docs/changelog.gz" <<CHANGELOG
tamga ($version) unstable; urgency=medium

  * Built from commit $commit.
    CHANGELOG.md lists the changes.

 -- $maintainer  $(date --rfc-email --date="@$SOURCE_DATE_EPOCH")
CHANGELOG
    install -D -m 644 packaging/lintian-overrides "$tree/usr/share/lintian/overrides/tamga"
    install -D -m 644 packaging/needrestart.conf "$tree/etc/needrestart/conf.d/tamga.conf"
    local libc kibibytes
    # Depend on the glibc version that the binaries need, not the installed one, so that older systems can run them.
    libc=$(objdump -T "$tree/usr/bin"/* | grep -o 'GLIBC_[0-9][0-9.]*' | sort -Vu | tail -n 1 | cut -d_ -f2)
    # `du` would give different answers on different file systems.
    kibibytes=$(find "$tree" -type f -printf '%s\n' | awk '{ sum += int(($1 + 1023) / 1024) } END { print sum }')
    install -D -m 755 -t "$tree/DEBIAN" packaging/{postinst,prerm,postrm}
    echo /etc/needrestart/conf.d/tamga.conf >"$tree/DEBIAN/conffiles"
    (cd "$tree" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$tree/DEBIAN/md5sums"
    cat >"$tree/DEBIAN/control" <<CONTROL
Package: tamga
Version: $version
Architecture: $architecture
Maintainer: $maintainer
Installed-Size: $kibibytes
Depends: libc6 (>= $libc), libgcc-s1, passwd
Section: net
Priority: optional
Description: verifiable ledger for elections
 tamga-node runs one node of the ledger. tamga verifies receipts, results and
 whole copies without trusting any node, and creates a commission's records.
 To set up a server, read /usr/share/doc/tamga/docs/guides/deployment.md.
CONTROL
    chmod -R u=rwX,go=rX,a-s "$tree"
    find "$tree" -exec touch --date="@$SOURCE_DATE_EPOCH" {} +
    dpkg-deb --root-owner-group -Zxz "-z${TAMGA_COMPRESSION:-6}" --build "$tree" "$out/$package" >/dev/null
}

# The Windows program is a single file, so its notices are one too.
add_windows_program() {
    local name="tamga-$version-windows-amd64"
    install -m 755 "$programs/tamga.exe" "$out/"
    python3 packaging/components.py --windows --commit "$commit" --sbom "$out/$name.cdx.json" --notices "$work/notices"
    {
        cat LICENSE
        printf '\n\n'
        cat "$work/notices"
        printf '\n\nThe MinGW-w64 runtime\n\n'
        cat /usr/share/doc/mingw-w64-x86-64-dev/copyright
    } >"$out/$name.licences.txt"
}

install_programs
install_manual
install_notices
build_archive
build_package
# Organisations record the digests of these two in the ledger (`tamga record draft governance release`).
cp "$tree/usr/bin"/{tamga,tamga-node} "$out/"
[ ! -e "$programs/tamga.exe" ] || add_windows_program
(cd "$out" && sha256sum BUILDINFO tamga* >SHA256SUMS)
