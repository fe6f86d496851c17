//! Locates `tamga-node` and the workspace's other programs. Under cargo they are built first, so that they match the
//! running program.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// An error in locating or building a program.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BinaryError {
    /// The path of the running executable is unknown.
    #[error("cannot locate the running executable: {0}")]
    Whereabouts(std::io::Error),
    /// The cargo build failed.
    #[error("building the program failed: {0}")]
    Build(String),
    /// The program does not exist at the expected path.
    #[error(
        "{0} does not exist: build the workspace in the same profile (`cargo build --release`), or start this with `cargo demo`"
    )]
    Missing(PathBuf),
}

/// Returns the path of `tamga-node` next to the running executable. When run through cargo, this first builds
/// `tamga-node` in the current profile.
///
/// # Errors
/// Fails if the program cannot be built or does not exist.
pub fn node_binary() -> Result<PathBuf, BinaryError> {
    program(env!("CARGO_PKG_NAME"), "tamga-node", "tamga-node")
}

/// Returns the path of the workspace binary `name`, which must be next to the running executable.
///
/// When run through cargo, this first builds the binary in the current profile. In tests, the build uses the same
/// features as `cargo test --workspace`. `asker` is the name of the calling package.
///
/// # Errors
/// Fails if the program cannot be built or does not exist.
pub fn program(asker: &str, package: &str, name: &str) -> Result<PathBuf, BinaryError> {
    let this = std::env::current_exe().map_err(BinaryError::Whereabouts)?;
    let mut folder = this.parent().unwrap_or_else(|| Path::new("."));
    // Cargo puts test executables in `deps`.
    let test = folder.file_name().is_some_and(|last| last == "deps");
    if test {
        folder = folder.parent().unwrap_or_else(|| Path::new("."));
    }
    let binary = folder.join(format!("{name}{}", std::env::consts::EXE_SUFFIX));
    if let Some(cargo) = std::env::var_os("CARGO") {
        // The package selection determines the libraries' features. A different one would recompile them all.
        let selection = if test { &TEST_SELECTION[..] } else { &["--package", package, "--package", asker] };
        build(Path::new(&cargo), folder, selection, name)?;
    }
    if binary.is_file() { Ok(binary) } else { Err(BinaryError::Missing(binary)) }
}

/// The cargo arguments that build every library with the same features as `cargo test --workspace` does.
const TEST_SELECTION: [&str; 3] = ["--workspace", "--features", "tamga-platform/planted-bugs"];

/// The prefixes of the environment variables that cargo sets for a program that it runs.
const CARGO_VARIABLE_PREFIXES: [&str; 5] =
    ["CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_CRATE_", "CARGO_BIN_", "CARGO_PRIMARY_"];

/// Builds the program `name` with cargo. This takes at most a second if nothing has changed.
fn build(cargo: &Path, folder: &Path, selection: &[&str], name: &str) -> Result<(), BinaryError> {
    let mut command = Command::new(cargo);
    command.arg("build").args(selection).args(["--bin", name]);
    command.args(["--manifest-path", concat!(env!("CARGO_MANIFEST_DIR"), "/../Cargo.toml")]);
    if folder.file_name().is_some_and(|name| name == "release") {
        command.arg("--release");
    }
    if let Some(target) = folder.parent() {
        command.arg("--target-dir").arg(target);
    }
    // If cargo's variables were inherited, build scripts such as ring's would see a change and run again.
    for (name, _) in std::env::vars_os() {
        if CARGO_VARIABLE_PREFIXES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    let status = command.stdin(Stdio::null()).status().map_err(|error| BinaryError::Build(error.to_string()))?;
    if status.success() { Ok(()) } else { Err(BinaryError::Build(format!("cargo failed with {status}"))) }
}
