//! Checks that secret files are not accessible to other users.

use std::path::Path;

use tamga_platform::permissions::exposed_mode;

use crate::error::{KeyFileError, io_error};

/// Rejects a secret file that other users could read. This is meant for a program's `main`: it calls the operating
/// system directly, because simulated disks have no permissions.
///
/// A file may have a POSIX.1e access control list, which systemd uses to give credentials (`LoadCredential=`) to a
/// service's user. The mode's group bits are then only the ACL's mask, so the ACL itself is checked.
///
/// On Windows this only checks that the file exists. There, a file is as private as the folder that holds it.
///
/// # Errors
/// [`KeyFileError::Mode`] if others have access, or [`KeyFileError::Io`] if the file cannot be inspected.
pub fn check_mode(path: &Path) -> Result<(), KeyFileError> {
    let metadata = std::fs::metadata(path).map_err(io_error("look at", path))?;
    exposed_mode(path, &metadata).map_or(Ok(()), |mode| Err(KeyFileError::Mode { path: path.to_owned(), mode }))
}
