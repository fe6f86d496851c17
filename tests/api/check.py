"""Checks the working tree against the Rust promise in docs/reference/compatibility.md. Run it with `.ci/api`."""

import gc
import re
import sys
from collections.abc import Iterator

from program import Program
from rustdoc import Api
from toolchain import CACHE, ROOT, Libraries, find_errors, load_commit

PAGE = ROOT / "docs/reference/compatibility.md"
PAST_BREAKS = ROOT / "tests/api/past_breaks.txt"
# The public paths that `find_foreign_paths` cannot derive.
RELOCATED = {"rustls::crypto::signer::CertifiedKey": "rustls::sign::CertifiedKey"}


def read_list(heading: str) -> list[str]:
    """Returns the code that starts each bullet in one section of the page."""
    section = PAGE.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"^- `([^`]+)`", section, re.MULTILINE)


def find_growing_paths(current: Api) -> set[str]:
    """Returns every path of the enums that may grow, including their former names."""
    enums = {path: item for item in current.documented() if item.kind == "enum" for path in item.documented_paths}
    listed = read_list("Enums that may grow")
    if unknown := [path for path in listed if path not in enums]:
        sys.exit(f"{PAGE.name} lists paths that are not public enums: {', '.join(unknown)}")
    return {alias for path in listed for alias in enums[path].paths}


def find_foreign_paths(versions: list[Api], crates: list[str]) -> dict[str, str]:
    """Maps the types and traits of other projects to public paths.

    rustdoc only says where an item is defined, as in `std::io::error::Error`. This drops one module after another
    from the end of that path, and takes the first import that compiles.
    """
    definitions = {definition for api in versions for definition in api.foreign_definitions}
    candidates = []
    for definition in sorted(definitions):
        *modules, name = re.sub("^(core|alloc)::", "std::", definition).split("::")
        candidates += [(definition, "::".join([*modules[:end], name])) for end in range(1, len(modules) + 1)]
    errors = find_errors(CACHE / "foreign.rs", [f"use {path} as _;" for _, path in candidates], crates)
    return dict(candidate for index, candidate in enumerate(candidates) if index not in errors) | RELOCATED


def find_breaks(commit: str, program: Program, crates: list[str]) -> Iterator[str]:
    """Compiles a commit's program against the working tree, and yields each use that fails."""
    excused = {line.partition(" ")[2] for line in PAST_BREAKS.read_text().splitlines() if line.startswith(commit)}
    # A failed import stops rustc before it checks any types, so the imports are compiled on their own.
    for name, uses in (("imports", list(program.imports())), ("uses", list(program.uses()))):
        file = CACHE / commit / f"{name}.rs"
        errors = find_errors(file, [use.code for use in uses], crates)
        breaks = {index: message for index, message in errors.items() if uses[index].label not in excused}
        print(f"{commit}: {len(uses)} {name}, {len(breaks)} broken, {len(errors) - len(breaks)} listed as past breaks")
        for index, message in sorted(breaks.items()):
            yield f"{uses[index].label}, promised by {commit}\n    {message}\n    at {file}:{index + 1}"
    for reason in program.unchecked:
        print(f"{commit}: not fully checked: {reason}")


def find_new_exhaustive_types(current: Api, promised: list[Api]) -> Iterator[str]:
    """Yields each enum or open struct that no promised commit has, and that could never be extended."""
    known = {path for api in promised for item in api.documented() for path in item.documented_paths}
    # A renamed struct may have left only a type alias behind.
    aliases = [item for item in current.items.values() if item.kind == "type_alias" and known.intersection(item.paths)]
    renamed = {alias.key_of(alias.inner["type"].get("resolved_path", {}).get("id")) for alias in aliases}
    for key, item in current.items.items():
        if not item.documented_paths or known.intersection(item.paths) or key in renamed:
            continue
        if (item.kind == "enum" and not item.is_non_exhaustive) or (item.kind == "struct" and item.fields()[1]):
            yield f"{item.documented_paths[0]} is a new public {item.kind}, so it must be #[non_exhaustive]"


def main() -> None:
    # The collector would scan millions of JSON objects again and again, and none of them is garbage.
    gc.disable()
    promised = {commit: load_commit(commit) for commit in read_list("Promised commits")}
    if not promised:
        sys.exit(f"{PAGE.name} lists no commits")
    libraries = Libraries(ROOT, CACHE / "current")
    crates = libraries.check()
    current = Api(libraries.document())
    growing = find_growing_paths(current)
    foreign_paths = find_foreign_paths(list(promised.values()), crates)
    failures = list(find_new_exhaustive_types(current, list(promised.values())))
    for commit, api in promised.items():
        failures += find_breaks(commit, Program(api, foreign_paths, growing), crates)
    for failure in failures:
        print(f"error: {failure}")
    if failures:
        sys.exit(f"The Rust promise is broken. See {PAGE.relative_to(ROOT)}.")
    print("The Rust promise holds.")


if __name__ == "__main__":
    main()
