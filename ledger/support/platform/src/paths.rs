//! Paths that differ between Linux, macOS and Windows.

use std::path::PathBuf;

/// Returns the user's configuration folder for Tamga.
#[must_use]
pub fn config_folder() -> Option<PathBuf> {
    user_folder("XDG_CONFIG_HOME", ".config", "Library/Application Support", "APPDATA")
}

/// Returns the user's cache folder for Tamga.
#[must_use]
pub fn cache_folder() -> Option<PathBuf> {
    user_folder("XDG_CACHE_HOME", ".cache", "Library/Caches", "LOCALAPPDATA")
}

fn user_folder(variable: &str, unix: &str, mac: &str, windows: &str) -> Option<PathBuf> {
    let path = |name: &str| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let parent = if cfg!(windows) {
        path(windows)
    } else if cfg!(target_os = "macos") {
        path("HOME").map(|home| home.join(mac))
    } else {
        path(variable).or_else(|| Some(path("HOME")?.join(unix)))
    };
    Some(parent?.join("tamga"))
}

/// Returns the path of an inherited file descriptor, so that it can be read without unsafe code. On Windows, the path
/// does not exist.
#[must_use]
pub fn descriptor_path(number: impl std::fmt::Display) -> PathBuf {
    let folder = if cfg!(target_os = "linux") { "/proc/self/fd" } else { "/dev/fd" };
    format!("{folder}/{number}").into()
}
