//! Finds the signature files that belong to a draft, and checks that every signer has signed.

use crate::support::error::{CliResult, Failure, library_error, read_error, usage_error};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::author::{Draft, Share};
use tamga_keys::Key;
use tamga_ledger::ids::KeyId;
use tamga_ledger::submission::Submission;
use tamga_platform::disk::Disk;

/// The extension of a signature file, stored next to its draft.
const SIGNATURE_EXTENSION: &str = "share";

/// Returns the draft's file name without `.cbor`, as a prefix for related files such as signatures. Other extensions
/// are kept, because `1.open` and `1.close` are different drafts.
fn stem(draft: &Path) -> String {
    let name = draft.file_name().unwrap_or_default().to_string_lossy();
    name.strip_suffix(".cbor").unwrap_or(&name).to_owned()
}

/// Returns the default path of the file that holds `key`'s signature on a draft.
pub(super) fn signature_path(draft: &Path, key: &KeyId) -> PathBuf {
    draft.with_file_name(format!("{}.{}.{SIGNATURE_EXTENSION}", stem(draft), &key.to_string()[..8]))
}

/// Returns the default path of a draft's signed record.
pub(super) fn signed_path(draft: &Path) -> PathBuf {
    draft.with_file_name(format!("{}.record", stem(draft)))
}

/// Finds the signature files that `tamga record sign` wrote next to a draft.
pub(super) fn find_signature_files(draft: &Path, disk: &Arc<dyn Disk>) -> Result<Vec<PathBuf>, Failure> {
    let folder = draft.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let stem = stem(draft) + ".";
    let names = disk.list(folder).map_err(|error| read_error(folder, error))?;
    let extension = format!(".{SIGNATURE_EXTENSION}");
    let mut found: Vec<PathBuf> = names
        .iter()
        .filter(|name| {
            name.strip_prefix(&stem).and_then(|rest| rest.strip_suffix(&extension)).is_some_and(|id| id.len() == 8)
        })
        .map(|name| folder.join(name))
        .collect();
    found.sort();
    Ok(found)
}

/// Returns an error listing the keys that have not signed yet, if there are any.
pub(super) fn ensure_all_signed(signers: &[KeyId], shares: &[Share]) -> CliResult {
    let missing = signers.iter().filter(|key| !shares.iter().any(|share| share.key.id() == **key));
    let missing: Vec<String> = missing.map(ToString::to_string).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let keys = missing.join(", ");
    Err(usage_error!("cli.keys_not_signed", "these keys have not signed yet: {keys}", keys))
}

/// Signs a draft locally with all required keys.
pub fn sign_with_keys(draft: Draft, keys: &[Key]) -> Result<Submission, Failure> {
    let shares =
        keys.iter().map(|key| draft.share_with(key.signer())).collect::<Result<Vec<_>, _>>().map_err(library_error)?;
    ensure_all_signed(&draft.record().signers, &shares)?;
    draft.merge(&shares).map_err(library_error)
}
