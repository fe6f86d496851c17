//! Locates `tamga-node` and the workspace's other programs. Under cargo they are built first, so that they match the
//! running program.

use super::cargo::{TEST_SELECTION, build};
use crate::error::{RunResult, io_error};
use std::path::{Path, PathBuf};

/// Returns the path of `tamga-node` next to the running executable. When run through cargo, this first builds
/// `tamga-node` in the current profile.
///
/// # Errors
/// Fails if the program cannot be built or does not exist.
pub fn node_binary() -> RunResult<PathBuf> {
    program("tamga-simulations", "tamga-node", "tamga-node")
}

/// Returns the path of the workspace binary `name`, which must be next to the running executable.
///
/// When run through cargo, this first builds the binary in the current profile. In tests, the build uses the same
/// features as `cargo test --workspace`. `asker` is the name of the calling package.
///
/// # Errors
/// Fails if the program cannot be built or does not exist.
pub fn program(asker: &str, package: &str, name: &str) -> RunResult<PathBuf> {
    let this = std::env::current_exe().map_err(io_error("cannot locate the running executable"))?;
    let own_folder = this.parent().unwrap_or_else(|| Path::new("."));
    // Cargo puts a test's executable in `build/PACKAGE/HASH/out`, below the programs.
    let builds =
        own_folder.ancestors().nth(3).filter(|folder| folder.ends_with("build") && own_folder.ends_with("out"));
    let test = builds.is_some();
    let folder = builds.and_then(Path::parent).unwrap_or(own_folder);
    let binary = folder.join(format!("{name}{}", std::env::consts::EXE_SUFFIX));
    if let Some(cargo) = std::env::var_os("CARGO") {
        // The package selection determines the libraries' features. A different one would recompile them all.
        let selection = if test { &TEST_SELECTION[..] } else { &["--package", package, "--package", asker] };
        build(Path::new(&cargo), folder, selection, &[name])
            .map_err(|error| format!("building the program failed: {error}"))?;
    }
    let advice = "build the workspace in the same profile (`cargo build --release`), or start this with `cargo demo`";
    if binary.is_file() { Ok(binary) } else { Err(format!("{} does not exist: {advice}", binary.display()).into()) }
}
