//! Builds the workspace's programs from a program that cargo has started. The demo's launcher includes this file, so it
//! may only use the standard library.

use std::path::Path;
use std::process::{Command, Stdio};

/// The cargo arguments that build every library with the same features as `cargo test --workspace` does.
pub(super) const TEST_SELECTION: [&str; 3] =
    ["--workspace", "--features", "tamga-platform/planted-bugs,tamga-keys/weak-test-keys,tamga-site/testing"];

/// The prefixes of the environment variables that cargo sets for a program that it runs.
const CARGO_VARIABLE_PREFIXES: [&str; 5] =
    ["CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_CRATE_", "CARGO_BIN_", "CARGO_PRIMARY_"];

/// Builds `programs` into `folder`. This takes at most a second if nothing has changed. An example is named by its
/// path in that folder, `examples/NAME`.
pub(super) fn build(cargo: &Path, folder: &Path, selection: &[&str], programs: &[&str]) -> Result<(), String> {
    let mut command = Command::new(cargo);
    command.arg("build").args(selection);
    for name in programs {
        command.args(name.strip_prefix("examples/").map_or(["--bin", name], |example| ["--example", example]));
    }
    command.args(["--manifest-path", concat!(env!("CARGO_MANIFEST_DIR"), "/Cargo.toml")]);
    if let Some(profile) = folder.file_name().filter(|name| *name == "release" || *name == "dist") {
        command.arg("--profile").arg(profile);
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
    let status = command.stdin(Stdio::null()).status().map_err(|error| error.to_string())?;
    if status.success() { Ok(()) } else { Err(format!("cargo failed with {status}")) }
}
