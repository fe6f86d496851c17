"""Runs cargo, rustdoc and rustc on the working tree and on earlier commits. Nothing is linked or run."""

import json
import os
import shutil
import subprocess
import tomllib
from pathlib import Path

from rustdoc import Api

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / "api"
# The promise does not cover the crates in these folders, or these features.
TEST_FOLDERS = {"fuzz", "simulations", "tests"}
TEST_FEATURES = {"planted-bugs", "testing"}
CARGO_ENVIRONMENT = {
    # rustdoc's JSON output is unstable.
    "RUSTC_BOOTSTRAP": "1",
    "RUSTDOCFLAGS": "-Zunstable-options --output-format json --document-hidden-items --cap-lints allow",
    # All versions share the dependencies that they have in common.
    "CARGO_BUILD_BUILD_DIR": str(CACHE / "build"),
}
MANIFEST = """\
[package]
name = "probe"
edition = "2024"
[workspace]
[profile.dev]
debug = false
incremental = false
[dependencies]
"""


class Libraries:
    """The libraries of one source tree, as dependencies of an empty package outside their workspace.

    Cargo identifies such dependencies by their absolute paths, so it cannot confuse two trees with the same version.
    """

    def __init__(self, source: Path, folder: Path) -> None:
        self.folder = folder
        self.packages: list[str] = []
        manifest = MANIFEST
        for member in tomllib.loads((source / "Cargo.toml").read_text())["workspace"]["members"]:
            crate = tomllib.loads((source / member / "Cargo.toml").read_text())
            if TEST_FOLDERS.intersection(Path(member).parts) or crate.get("lib", {}).get("proc-macro"):
                continue
            name = crate["package"]["name"]
            features = [feature for feature in crate.get("features", {}) if feature not in TEST_FEATURES]
            manifest += f"{name} = {{ path = {json.dumps(str(source / member))}, features = {features} }}\n"
            self.packages.append(name)
        (folder / "probe/src").mkdir(parents=True, exist_ok=True)
        (folder / "probe/src/lib.rs").touch()
        file = folder / "probe/Cargo.toml"
        if not file.exists() or file.read_text() != manifest:
            # The documentation may be that of another checkout with the same target folder.
            shutil.rmtree(folder / "doc", ignore_errors=True)
            file.write_text(manifest)
        shutil.copy(source / "Cargo.lock", folder / "probe")

    def _run_cargo(self, *arguments: str) -> str:
        manifest = self.folder / "probe/Cargo.toml"
        command = ["cargo", *arguments, f"--manifest-path={manifest}", f"--target-dir={self.folder}"]
        environment = os.environ | CARGO_ENVIRONMENT
        return subprocess.run(command, cwd=ROOT, env=environment, check=True, stdout=subprocess.PIPE, text=True).stdout

    def document(self) -> list[Path]:
        """Writes the rustdoc JSON of each library, and returns the files."""
        self._run_cargo("doc", "--no-deps", "--lib", *(f"--package={name}" for name in self.packages))
        files = [self.folder / "doc" / f"{name.replace('-', '_')}.json" for name in self.packages]
        for file in files:
            # Cargo expects HTML, and would document an unchanged crate again if this page were missing.
            file.with_suffix("").mkdir(exist_ok=True)
            (file.with_suffix("") / "index.html").touch()
        return files

    def check(self) -> list[str]:
        """Checks the libraries, and returns the rustc arguments that make them and their dependencies available."""
        messages = map(json.loads, self._run_cargo("check", "--message-format=json-render-diagnostics").splitlines())
        # Macros and build scripts are fully compiled, so a crate that has only metadata is a real dependency.
        crates = [it for it in messages if [Path(name).suffix for name in it.get("filenames", [])] == [".rmeta"]]
        # Of two versions of a crate, the later one wins. The key is a natural order for version numbers.
        crates.sort(key=lambda crate: [part.zfill(9) for part in crate["package_id"].rpartition("@")[2].split(".")])
        files = {crate["target"]["name"]: Path(crate["filenames"][0]) for crate in crates}
        return [f"-Ldependency={files['probe'].parent}", *(f"--extern={name}={file}" for name, file in files.items())]


def load_commit(commit: str) -> Api:
    """Returns the API of a commit. Its rustdoc JSON is generated once, and cached."""
    folder = CACHE / commit
    if not (folder / "complete").exists():
        (folder / "source").mkdir(parents=True, exist_ok=True)
        archive = subprocess.run(["git", "archive", commit], cwd=ROOT, check=True, stdout=subprocess.PIPE).stdout
        subprocess.run(["tar", "--extract", "--directory", folder / "source"], input=archive, check=True)
        Libraries(folder / "source", folder).document()
        (folder / "complete").touch()
    return Api(sorted(folder.glob("doc/*.json")))


def find_errors(file: Path, lines: list[str], crates: list[str]) -> dict[int, str]:
    """Compiles the lines as a library, and returns the first error of each line that has one, by index."""
    file.write_text("\n".join(lines) + "\n")
    options = ["--edition=2024", "--crate-type=lib", "--emit=metadata", "--error-format=json", "--cap-lints=allow"]
    command = ["rustc", *options, *crates, f"--out-dir={file.parent}", str(file)]
    result = subprocess.run(command, cwd=ROOT, check=False, stderr=subprocess.PIPE, text=True)
    errors: dict[int, str] = {}
    for message in (json.loads(line) for line in result.stderr.splitlines() if line.startswith("{")):
        for span in message["spans"]:
            if message["level"] == "error" and span["is_primary"] and span["file_name"] == str(file):
                errors.setdefault(span["line_start"] - 1, f"{message['message']}\n    {span['label'] or ''}".strip())
    if result.returncode != 0 and not errors:
        raise RuntimeError(f"rustc failed on {file}:\n{result.stderr}")
    return errors
