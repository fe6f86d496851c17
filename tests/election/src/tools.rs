//! Finds the outside programs that ignored tests need. `.ci/tools` installs them.

use std::path::{Path, PathBuf};
use std::process::Command;

/// Finds the workspace at run time. `tamga-planted` links this crate, and a release must not contain its build folder.
fn workspace() -> PathBuf {
    let package = std::env::current_dir().expect("cargo runs a test in its package's folder");
    package.ancestors().find(|folder| folder.join("Cargo.lock").is_file()).unwrap_or(&package).to_owned()
}

/// Returns the path of Chromium.
///
/// # Panics
/// If Chromium or its driver is not installed.
#[must_use]
pub fn chromium() -> PathBuf {
    let driver = workspace().join("tests/browser/node_modules/playwright-core");
    assert!(driver.is_dir(), "the browser's driver is missing: run `npm ci` in tests/browser");
    let path = std::env::var_os("PATH").unwrap_or_default();
    let find = |name| std::env::split_paths(&path).map(|folder| folder.join(name)).find(|file| file.is_file());
    // The headless shell has the same engine, and needs a third less CPU time.
    find("chromium-headless-shell").or_else(|| find("chromium")).expect("Chromium is installed")
}

/// Returns the Python interpreter for the independent checker: `TAMGA_PYTHON`, or else `python3`.
///
/// # Panics
/// If it lacks the checker's dependencies.
#[must_use]
pub fn checker_python() -> String {
    let python = std::env::var("TAMGA_PYTHON").unwrap_or_else(|_| "python3".to_owned());
    let probe = Command::new(&python).args(["-c", "import blake3, cryptography, zcbor"]).output();
    let has_dependencies = probe.is_ok_and(|output| output.status.success());
    assert!(has_dependencies, "{python} lacks tests/checker/requirements.txt: see tests/checker/README.md");
    python
}

/// Builds `tests/checker/go` into `folder`, and returns the program's path.
///
/// # Panics
/// If Go is missing or the build fails.
#[must_use]
pub fn go_checker(folder: &Path) -> PathBuf {
    // With an empty cache, concurrent builds would each compile Go's standard library.
    static BUILDING: std::sync::Mutex<()> = std::sync::Mutex::new(());
    let _building = BUILDING.lock();
    let source = workspace().join("tests/checker/go");
    let program = folder.join("interop");
    let mut build = Command::new("go");
    build.args(["build", GO_FLAGS, "-o"]).arg(&program).arg(".").current_dir(source);
    let output = build.output().expect("Go is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    program
}

/// Turns off optimisation, which shortens a Go build by a quarter. All builds must use it to share their cache.
pub const GO_FLAGS: &str = "-gcflags=all=-N -l";

/// Returns the path of a file or folder among the outside data.
///
/// # Panics
/// If `TAMGA_DATA` is not set.
#[must_use]
pub fn data_path(name: &str) -> PathBuf {
    PathBuf::from(std::env::var_os("TAMGA_DATA").expect("TAMGA_DATA must name the folder of outside data")).join(name)
}
