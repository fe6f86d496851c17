//! The version that Tamga's programs report, such as `0.3.0+b40eb4a`.
//!
//! This is a macro so that a new commit only recompiles the programs. A build script would also recompile their
//! libraries and everything that depends on those. The `git-version` crate watches git's index too, which changes far
//! more often than the commit.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use proc_macro::{Literal, TokenStream};

/// The number of digits shown. It is fixed, because git's own abbreviation depends on the repository's size.
const COMMIT_DIGITS: usize = 7;

/// Expands to the version and commit, as a `&'static str`.
///
/// Uncommitted changes do not show. If the sources come from neither a repository nor `git archive`, the commit is
/// `unknown`.
#[proc_macro]
pub fn with_commit(_input: TokenStream) -> TokenStream {
    let package = PathBuf::from(std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let workspace = package.ancestors().find(|folder| folder.join("Cargo.lock").is_file()).unwrap_or(&package);
    let commit = find_commit(workspace).unwrap_or_else(|| "unknown".to_owned());
    let version = Literal::string(&format!("{}+{commit}", env!("CARGO_PKG_VERSION")));
    // Including a file makes cargo recompile the caller when that file changes. The bytes are not linked.
    let include =
        |file: &PathBuf| format!("const _: &[u8] = include_bytes!({});", Literal::string(&file.to_string_lossy()));
    let includes: String = watched_files(workspace).iter().map(include).collect();
    format!("{{ {includes} {version} }}").parse().expect("the expansion is valid Rust")
}

/// Returns the abbreviated commit of the sources in `workspace`.
fn find_commit(workspace: &Path) -> Option<String> {
    let abbreviate = |commit: String| {
        let digits = commit.get(..COMMIT_DIGITS)?;
        digits.bytes().all(|digit| digit.is_ascii_hexdigit()).then(|| digits.to_owned())
    };
    let archived = fs::read_to_string(workspace.join("ledger/support/version/archived-commit")).ok();
    archived.and_then(abbreviate).or_else(|| abbreviate(run_git(workspace, &["rev-parse", "HEAD"])?))
}

/// Returns the files of which at least one changes when another commit is checked out or made.
fn watched_files(workspace: &Path) -> Vec<PathBuf> {
    let branch = run_git(workspace, &["symbolic-ref", "HEAD"]);
    // A packed branch has no file of its own until its next commit, which the reflog records.
    let names = ["HEAD", "logs/HEAD"].into_iter().chain(branch.as_deref());
    let paths = names.filter_map(|name| run_git(workspace, &["rev-parse", "--git-path", name]));
    paths.map(|path| workspace.join(path)).filter(|path| path.is_file()).collect()
}

/// Runs git on the workspace's own repository, never on one that merely contains the workspace, and returns its output.
fn run_git(workspace: &Path, arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").arg("--git-dir=.git").args(arguments).current_dir(workspace).output().ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Makes a commit, and returns its abbreviation.
    fn commit(folder: &Path) -> String {
        let author = ["-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"];
        run_git(folder, &[&author[..], &["commit", "--allow-empty", "--message", "Test"]].concat()).unwrap();
        run_git(folder, &["rev-parse", "--short=7", "HEAD"]).unwrap()
    }

    #[test]
    fn an_archive_names_its_commit_without_a_repository() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ledger/support/version/archived-commit");
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(&file, "$Format:%H$\n").unwrap();
        assert_eq!(find_commit(folder.path()), None);
        fs::write(&file, "b40eb4a5000000000000000000000000000000ff\n").unwrap();
        assert_eq!(find_commit(folder.path()).as_deref(), Some("b40eb4a"));
    }

    #[test]
    #[ignore = ".ci/run: needs git"]
    fn a_new_commit_is_reported_and_changes_a_watched_file() {
        let folder = tempfile::tempdir().unwrap();
        let workspace = folder.path();
        assert!(Command::new("git").args(["init", "--quiet"]).current_dir(workspace).status().unwrap().success());
        assert_eq!(Some(commit(workspace)), find_commit(workspace));
        run_git(workspace, &["pack-refs", "--all"]).unwrap();
        let watched = watched_files(workspace);
        let read_watched = || watched.iter().map(|file| fs::read(file).unwrap()).collect::<Vec<_>>();
        let before = read_watched();
        assert_eq!(Some(commit(workspace)), find_commit(workspace));
        assert_ne!(read_watched(), before);

        let nested = workspace.join("unpacked");
        fs::create_dir(&nested).unwrap();
        assert_eq!(find_commit(&nested), None);
    }
}
