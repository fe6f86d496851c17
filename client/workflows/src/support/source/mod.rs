//! Opens the source of a ledger: a node, a mirror, a folder, or all addresses of a pinned election.

mod fallback;
mod pasted;
pub mod waiting;

use super::last_source::remember_source;
use super::output::Output;
use super::pins::resolve_addresses;
use fallback::FallbackSource;
pub(crate) use pasted::find_ledger_address;
use std::ffi::OsStr;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use tamga_platform::disk::Disk;
use tamga_verify::source::{DirectorySource, HttpSource, Source, SourceError};
use tamga_verify::verify::Scratch;
use tamga_words::say;
use waiting::WaitingSource;

/// The HTTP sources opened so far. Before it exits, the program warns about any that presented an unknown certificate.
static SERVERS: Mutex<Vec<Arc<HttpSource>>> = Mutex::new(Vec::new());

/// Returns the scratch space where audits spill large data, in the system's temporary folder (`TMPDIR`).
pub fn scratch_space(disk: &Arc<dyn Disk>) -> Scratch {
    Scratch::new(Arc::clone(disk), &std::env::temp_dir())
}

/// Opens a source, given a node's address, a folder or the name of a pinned election. If a node has not published a
/// checkpoint yet, waits for its first one.
pub fn open_source(place: &str, disk: &Arc<dyn Disk>) -> Result<Box<dyn Source>, SourceError> {
    Ok(Box::new(WaitingSource(open_with_fallback(place, disk)?)))
}

/// Opens a source without waiting for a first checkpoint, for commands that retry on their own.
pub fn open_source_without_waiting(place: &str, disk: &Arc<dyn Disk>) -> Result<Box<dyn Source>, SourceError> {
    Ok(Box::new(open_with_fallback(place, disk)?))
}

/// Opens a separate source for each address of a pinned election. This is for commands that read from every address.
pub fn open_each_source(place: &str, disk: &Arc<dyn Disk>) -> Result<Vec<Arc<dyn Source>>, SourceError> {
    let places = resolve_addresses(place, &**disk).map_err(SourceError::Missing)?;
    places.into_iter().map(|place| open_address(place, disk)).collect()
}

fn open_with_fallback(place: &str, disk: &Arc<dyn Disk>) -> Result<Arc<dyn Source>, SourceError> {
    let mut sources = open_each_source(place, disk)?.into_iter();
    let first = sources.next().ok_or_else(|| SourceError::Missing(place.to_owned()))?;
    let source = if sources.len() == 0 { first } else { Arc::new(FallbackSource::new(first, sources.collect())) };
    remember_source(&source);
    Ok(source)
}

/// The error for a copy of a ledger that has not been unpacked.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("packed_copy")]
#[error("this is an archive: unpack it, and give the folder that has the file “checkpoint”")]
struct PackedCopy;

fn is_archive(path: &Path) -> bool {
    let is_packed =
        |end: &OsStr| ["zip", "7z", "rar", "tar", "gz", "tgz"].iter().any(|one| end.eq_ignore_ascii_case(one));
    path.extension().is_some_and(is_packed) && path.is_file()
}

fn open_address(place: String, disk: &Arc<dyn Disk>) -> Result<Arc<dyn Source>, SourceError> {
    if !place.contains("://") {
        // `HOST:PORT` without a scheme would be taken for a folder.
        let (host, port) = place.rsplit_once(':').unwrap_or_default();
        if !host.is_empty() && port.parse::<u16>().is_ok() && disk.list(Path::new(&place)).is_err() {
            let what = format!("write https://{place} or http://{place}");
            return Err(SourceError::Address { address: place, what });
        }
        if is_archive(Path::new(&place)) {
            return Err(SourceError::Unreadable { place, what: PackedCopy.to_string() });
        }
        return Ok(Arc::new(DirectorySource::new(Arc::clone(disk), Path::new(&place))));
    }
    let source = Arc::new(HttpSource::new(&find_ledger_address(&place))?);
    SERVERS.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::clone(&source));
    Ok(source)
}

/// Prints a notice for each server whose certificate was not recognised. An unknown certificate is not an error,
/// because the data is verified by its signatures.
pub fn report_unknown_certificates(output: &Output) {
    let servers = std::mem::take(&mut *SERVERS.lock().unwrap_or_else(PoisonError::into_inner));
    for server in servers {
        let Some(key) = server.unknown_certificate() else { continue };
        let name = server.name();
        output.print_notice(&say!(
            output.language(),
            "the certificate of {name} is not from an authority that this machine trusts. The data is still verified \
             by its signatures; to pin the server, use {name}#{key}",
            name,
            key
        ));
    }
}
