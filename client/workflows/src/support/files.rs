//! Reads and writes files with errors that name the path.

use super::error::{CliResult, Failure, library_error, read_error, usage_error, write_error};
use super::outputs::check_replaceable;
use super::session::Session;
use serde::Serialize;
use std::io::{self, BufWriter, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_author::streams::StagedFile;
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_verify::report::HtmlReport;

/// The maximum size of a key request, a signature or a similar small file.
pub const SMALL_FILE_BYTES_MAX: u64 = 64 * 1024;
/// The maximum size of a document to hash.
const HASHED_FILE_BYTES_MAX: u64 = 256 << 20;
const STREAM_BUFFER_BYTES: usize = 1 << 20;

pub fn read_file(disk: &Arc<dyn Disk>, path: &Path, max: u64) -> Result<Vec<u8>, Failure> {
    disk.read(path, max).map_err(|error| read_error(path, error))
}

/// Writes a command's output. Fails if that would replace a secret, or a file of another kind.
pub fn write_file(disk: &Arc<dyn Disk>, path: &Path, bytes: &[u8]) -> CliResult {
    check_replaceable(&**disk, path, bytes)?;
    replace_file(disk, path, bytes)
}

/// Like [`write_file`], for an output that is too large to hold. `start` shows its kind, such as a table's heading.
pub fn stream_file(
    disk: &dyn Disk,
    path: &Path,
    start: &[u8],
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> CliResult {
    check_replaceable(disk, path, start)?;
    let mut file = StagedFile::create(disk, path).map_err(|error| write_error(path, error))?;
    let mut buffer = BufWriter::with_capacity(STREAM_BUFFER_BYTES, &mut file);
    let written = write(&mut buffer).and_then(|()| buffer.flush());
    drop(buffer);
    if let Err(error) = written {
        file.discard(disk);
        return Err(write_error(path, error));
    }
    file.finish(disk).map_err(|error| write_error(path, error))
}

/// Replaces a file whatever it holds. Use it only for a file that the command maintains, and the user did not name.
pub fn replace_file(disk: &Arc<dyn Disk>, path: &Path, bytes: &[u8]) -> CliResult {
    disk.replace(path, bytes).map_err(|error| write_error(path, error))
}

/// Writes pretty-printed JSON.
pub fn write_json(disk: &Arc<dyn Disk>, path: &Path, content: &impl Serialize) -> CliResult {
    write_file(
        disk,
        path,
        (serde_json::to_string_pretty(content).map_err(|error| library_error(error.to_string()))? + "\n").as_bytes(),
    )
}

/// Quotes a path or another argument for a command that the user should run.
pub fn shell_quote(word: impl AsRef<Path>) -> String {
    // Only a zero byte cannot be quoted, and no argument can have one.
    shlex::try_quote(&word.as_ref().to_string_lossy()).unwrap_or_default().into_owned()
}

/// Reads a text file that an editor may have saved as UTF-16, with a byte order mark or with CR LF line endings.
pub fn read_text(disk: &dyn Disk, path: &Path, max: u64) -> Result<String, Failure> {
    let bytes = disk.read(path, max).map_err(|error| read_error(path, error))?;
    let text = tamga_keys::decode_text(&bytes).ok_or_else(|| {
        usage_error!("cli.not_text", "{path} is not UTF-8 or UTF-16 text: save it as UTF-8", path = path.display())
    })?;
    Ok(text.as_str().to_owned())
}

/// Reads a document, scan or photograph.
pub fn read_document_file(disk: &Arc<dyn Disk>, path: &Path) -> Result<Vec<u8>, Failure> {
    read_file(disk, path, HASHED_FILE_BYTES_MAX)
}

/// Returns the BLAKE3 digest of a document that is not sent to the nodes.
pub fn hash_file(disk: &Arc<dyn Disk>, path: &Path) -> Result<Digest, Failure> {
    Ok(Digest(*blake3::hash(&read_document_file(disk, path)?).as_bytes()))
}

/// Returns the path of a companion file, such as the `FILE.entry` that `tamga prove` writes next to a proof.
pub(crate) fn companion_path(path: &Path, what: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{what}"));
    name.into()
}

impl Session {
    /// Writes a report for printing to `path`, or gives it to a frontend that takes one. Otherwise it is not rendered.
    pub(crate) fn deliver_page(&self, path: Option<&Path>, render: impl FnOnce() -> HtmlReport) -> CliResult {
        match path {
            Some(path) => return write_file(self.disk(), path, render().as_bytes()),
            None if self.frontend().takes_pages() => self.frontend().show_page(render()),
            None => {}
        }
        Ok(())
    }
}
