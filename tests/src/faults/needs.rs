//! Checks that the machine has what a fault test needs, so that a failure names the missing tool or permission.

use super::namespace::Namespace;
use super::small_disk::SmallDisk;
use std::process::{Command, Stdio};

/// Checks that we may create network namespaces and interfaces. Must be called within a tokio runtime.
///
/// # Errors
/// Describes what is missing, with the system's error.
pub fn namespaces() -> Result<(), String> {
    let namespace =
        Namespace::new().map_err(|error| format!("no network namespace (root and iproute2 are needed): {error}"))?;
    let interface = namespace.interface(super::switch::address_of(1));
    interface.map(drop).map_err(|error| format!("no interface of our own (/dev/net/tun is needed): {error}"))
}

/// Checks that this process has permission to mount the small file systems that tests use.
///
/// # Errors
/// Describes what is missing, with the system's error.
pub fn mounts() -> Result<(), String> {
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let data = folder.path().join("data");
    std::fs::create_dir(&data).map_err(|error| error.to_string())?;
    SmallDisk::mount(&data, 16)
        .map(drop)
        .map_err(|error| format!("no file system may be mounted (root is needed): {error}"))
}

/// Checks that strace can inject system call failures.
///
/// # Errors
/// Describes what is missing, with the system's error.
pub fn strace() -> Result<(), String> {
    let mut strace = Command::new("strace");
    strace.args(["-f", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:error=EIO", "true"]);
    let output = strace.stdin(Stdio::null()).output().map_err(|error| format!("strace is missing: {error}"))?;
    let said =
        || format!("strace may not trace ({}): {}", output.status, String::from_utf8_lossy(&output.stderr).trim());
    output.status.success().then_some(()).ok_or_else(said)
}
