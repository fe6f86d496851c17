#!/usr/bin/env python3
"""Lists the third-party code in the released programs, as a CycloneDX 1.6 bill of materials and as licence notices.

Build scripts, procedural macros and test dependencies are left out, because they are not linked. The output depends
only on the sources and the compiler's version. Uses only Python's standard library, so that rebuilding a release needs
no further tools.
"""

import argparse
import base64
import json
import re
import subprocess
import sys
import tomllib
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

ROOT = Path(__file__).resolve().parent.parent
PROGRAM_CRATES = ["tamga-client", "tamga-node", "tamga-planted"]
WINDOWS_SELECTION = ["--package=tamga-client", "--target=x86_64-pc-windows-gnu"]
# The site serves this script, and both programs embed it. Its first comment holds the licences of the npm packages.
BUNDLED_SCRIPT = ROOT / "node/site/src/static/ed25519-fallback.js"
NOTICE_FILE = re.compile(r"(licen[cs]e|unlicense|copying|copyright|notice)([-_.].*)?", re.IGNORECASE)


@dataclass
class Component:
    """A crate or an npm package that is part of a program."""

    ecosystem: str
    name: str
    version: str
    licence: str
    repository: str | None = None
    # The algorithm and the digest of the published package. Tamga's own crates have none.
    checksum: tuple[str, str] | None = None
    notices: list[str] = field(default_factory=list)
    dependencies: set[str] = field(default_factory=set)

    @property
    def purl(self) -> str:
        """The package URL, which identifies the component."""
        return f"pkg:{self.ecosystem}/{quote(self.name)}@{quote(self.version)}"


def run(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout


def read_notices(folder: Path) -> list[str]:
    """Returns a crate's licence files, including those of code that it has copied from other projects."""
    paths = (path for path in folder.rglob("*") if NOTICE_FILE.fullmatch(path.name) and path.suffix != ".rs")
    return [path.read_text("utf-8", errors="replace").strip() for path in sorted(paths) if path.is_file()]


def find_crates(selection: list[str]) -> list[Component]:
    """Returns the crates that are linked into the programs that these options of cargo select."""
    metadata = json.loads(run("cargo", "metadata", "--locked", "--format-version=1"))
    manifests = {(package["name"], package["version"]): package for package in metadata["packages"]}
    locked = tomllib.loads((ROOT / "Cargo.lock").read_text("utf-8"))["package"]
    checksums = {(package["name"], package["version"]): package.get("checksum") for package in locked}
    # Unlike `cargo metadata`, `cargo tree` resolves features in the same way as a build of only these packages.
    options = ["--locked", "--color=never", "--edges=normal,no-proc-macro", "--prefix=depth"]
    tree = run("cargo", "tree", *options, *selection)

    crates: dict[tuple[str, str], Component] = {}
    ancestors: list[Component] = []
    for depth, name, version in re.findall(r"^(\d+)(\S+) v(\S+)", tree, re.MULTILINE):
        if (name, version) not in crates:
            crates[name, version] = describe_crate(manifests[name, version], checksums[name, version])
        crate = crates[name, version]
        del ancestors[int(depth) :]
        if ancestors:
            ancestors[-1].dependencies.add(crate.purl)
        ancestors.append(crate)
    return list(crates.values())


def describe_crate(manifest: dict[str, Any], checksum: str | None) -> Component:
    if not manifest["license"]:
        sys.exit(f"{manifest['name']} declares no licence")
    # Old manifests separate alternatives with a slash, which SPDX does not allow.
    licence = re.sub(r"\s*/\s*", " OR ", manifest["license"])
    crate = Component("cargo", manifest["name"], manifest["version"], licence, manifest["repository"])
    if checksum:
        crate.checksum = ("SHA-256", checksum)
        crate.notices = read_notices(Path(manifest["manifest_path"]).parent)
    return crate


def find_scripts() -> list[Component]:
    """Returns the npm packages in the bundled script."""
    banner = BUNDLED_SCRIPT.read_text("utf-8").split("*/", 1)[0]
    locked = json.loads((ROOT / "tests/browser/package-lock.json").read_text("utf-8"))["packages"]
    _, *parts = re.split(r"^(@?[\w/-]+) (\d+\.\d+\.\d+)$", banner, flags=re.MULTILINE)
    if not parts:
        sys.exit(f"{BUNDLED_SCRIPT} names no packages in its first comment")
    scripts = []
    for name, version, notice in zip(parts[0::3], parts[1::3], parts[2::3]):
        package = locked[f"node_modules/{name}"]
        if package["version"] != version:
            sys.exit(f"{BUNDLED_SCRIPT} contains {name} {version}, but package-lock.json has {package['version']}")
        checksum = ("SHA-512", base64.b64decode(package["integrity"].removeprefix("sha512-")).hex())
        scripts.append(Component("npm", name, version, package["license"], checksum=checksum, notices=[notice.strip()]))
    return scripts


def choose_notices(component: Component, components: list[Component]) -> list[str]:
    """Returns a component's notices. Some crates are published without their repository's licence file."""
    if component.notices:
        return component.notices
    for other in components:
        is_sibling = component.repository and other.repository == component.repository
        if is_sibling and other.licence == component.licence and other.notices:
            return other.notices
    if "Apache-2.0" in component.licence.split(" OR "):
        return [(ROOT / "LICENSE").read_text("utf-8").strip()]
    sys.exit(f"{component.name} {component.version} has no licence file, and its licence is {component.licence}")


def format_notices(components: list[Component]) -> str:
    """Lists the third-party components, followed by each distinct licence text once."""
    numbers: dict[str, int] = {}
    lines = [
        "Third-party code in Tamga's programs",
        "",
        "Each line names a component, its licence, and the numbers of the texts below that apply to it.",
        "COPYRIGHT-library.html, in the archive's share/doc/tamga, has the notices of the Rust standard library.",
        "",
    ]
    for component in components:
        if component.checksum:
            used = {numbers.setdefault(text, len(numbers) + 1) for text in choose_notices(component, components)}
            references = " ".join(f"[{number}]" for number in sorted(used))
            lines.append(f"{component.name} {component.version}: {component.licence} {references}")
    for text, number in numbers.items():
        lines += ["", f" [{number}] ".center(80, "="), "", text]
    return "\n".join(lines) + "\n"


def format_component(component: Component) -> dict[str, Any]:
    entry: dict[str, Any] = {
        "type": "application" if component.name in PROGRAM_CRATES else "library",
        "bom-ref": component.purl,
        "name": component.name,
        "version": component.version,
        "licenses": [{"expression": component.licence}],
    }
    # Tamga's own crates are not in any registry, so a package URL would point to somebody else's crate or to nothing.
    if component.checksum:
        algorithm, digest = component.checksum
        entry |= {"purl": component.purl, "hashes": [{"alg": algorithm, "content": digest}]}
    if component.repository:
        entry["externalReferences"] = [{"type": "vcs", "url": component.repository}]
    return entry


def format_sbom(components: list[Component], commit: str) -> str:
    """Returns the bill of materials. It has no timestamp or serial number, which would differ between builds."""
    programs = [component for component in components if component.name in PROGRAM_CRATES]
    release = {
        "type": "application",
        "bom-ref": "tamga",
        "name": "tamga",
        "version": programs[0].version,
        "licenses": [{"expression": programs[0].licence}],
        "properties": [{"name": "tamga:commit", "value": commit}],
    }
    dependencies = [{"ref": "tamga", "dependsOn": [program.purl for program in programs]}]
    dependencies += [{"ref": component.purl, "dependsOn": sorted(component.dependencies)} for component in components]
    sbom = {
        "bomFormat": "CycloneDX",
        "specVersion": "1.6",
        "version": 1,
        "metadata": {"component": release},
        "components": [format_component(component) for component in components],
        "dependencies": dependencies,
    }
    return json.dumps(sbom, indent=2) + "\n"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--commit", required=True, help="the commit to name in the bill of materials")
    parser.add_argument("--sbom", type=Path, required=True, help="where to write the bill of materials")
    parser.add_argument("--notices", type=Path, required=True, help="where to write the licence notices")
    parser.add_argument("--windows", action="store_true", help="describe tamga.exe instead of the Linux programs")
    arguments = parser.parse_args()

    crates = find_crates(WINDOWS_SELECTION if arguments.windows else [f"--package={name}" for name in PROGRAM_CRATES])
    scripts = find_scripts()
    rust_version = run("rustc", "--version").split()[1]
    std = Component("generic", "rust-std", rust_version, "MIT OR Apache-2.0", "https://github.com/rust-lang/rust")
    for crate in crates:
        if crate.name == "tamga-site":
            crate.dependencies.update(script.purl for script in scripts)
        if crate.name in PROGRAM_CRATES:
            crate.dependencies.add(std.purl)
    components = sorted([*crates, *scripts, std], key=lambda component: component.purl)
    arguments.sbom.write_text(format_sbom(components, arguments.commit), "utf-8")
    arguments.notices.write_text(format_notices(components), "utf-8")


if __name__ == "__main__":
    main()
