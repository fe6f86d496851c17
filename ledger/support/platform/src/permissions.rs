//! Finds out whether other users have access to a file.

#[cfg(target_os = "linux")]
mod acl;

use std::fs::Metadata;
use std::path::Path;

/// Returns the file's mode if other users have access to the file. On Linux, an access control list takes precedence
/// over the mode.
#[cfg(unix)]
#[cfg_attr(not(target_os = "linux"), expect(unused_variables, reason = "only Linux has these ACLs"))]
#[must_use]
pub fn exposed_mode(path: &Path, metadata: &Metadata) -> Option<u32> {
    use std::os::unix::fs::MetadataExt as _;
    let mode = metadata.mode() & 0o7777;
    let is_exposed = mode & 0o077 != 0;
    #[cfg(target_os = "linux")]
    let is_exposed = acl::grants_others(path, metadata.uid()).unwrap_or(is_exposed);
    is_exposed.then_some(mode)
}

/// Always returns `None`. On Windows, a file is as private as the folder that holds it.
#[cfg(windows)]
#[must_use]
pub const fn exposed_mode(_: &Path, _: &Metadata) -> Option<u32> {
    None
}
