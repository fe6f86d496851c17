//! One address of a ledger: a node, a mirror or a folder.

use super::pasted::find_ledger_address;
use serde::Deserialize;
use std::ffi::OsStr;
use std::path::Path;
use std::sync::Arc;
use tamga_ledger::ids::Digest;
use tamga_platform::disk::Disk;
use tamga_verify::source::{DirectorySource, HttpSource, Source, SourceError};

const LISTING_BYTES_MAX: u64 = 1 << 20;

/// An open address. Its connections are closed when the last clone is dropped.
#[derive(Clone)]
pub(super) enum Server {
    Http(Arc<HttpSource>),
    Folder(Arc<DirectorySource>),
}

/// A node's description of itself and the other nodes. Nobody has signed it.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct NodeListing {
    /// The server's own id, or `None` for a mirror or a folder.
    pub(super) node: Option<u32>,
    pub(super) removed: bool,
    pub(super) nodes: Vec<ListedNode>,
}

#[derive(Debug, Deserialize)]
pub(super) struct ListedNode {
    pub(super) id: u32,
    pub(super) url: Option<String>,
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

impl Server {
    pub(super) fn open(place: &str, disk: &Arc<dyn Disk>) -> Result<Self, SourceError> {
        if place.contains("://") {
            return Ok(Self::Http(Arc::new(HttpSource::new(&find_ledger_address(place))?)));
        }
        // `HOST:PORT` without a scheme would be taken for a folder.
        let (host, port) = place.rsplit_once(':').unwrap_or_default();
        if !host.is_empty() && port.parse::<u16>().is_ok() && disk.list(Path::new(place)).is_err() {
            let what = format!("write https://{place} or http://{place}");
            return Err(SourceError::Address { address: place.to_owned(), what });
        }
        if is_archive(Path::new(place)) {
            return Err(SourceError::Unreadable { place: place.to_owned(), what: PackedCopy.to_string() });
        }
        Ok(Self::Folder(Arc::new(DirectorySource::new(Arc::clone(disk), Path::new(place)))))
    }

    pub(super) fn source(&self) -> &dyn Source {
        match self {
            Self::Http(source) => &**source,
            Self::Folder(source) => &**source,
        }
    }

    pub(super) fn into_source(self) -> Arc<dyn Source> {
        match self {
            Self::Http(source) => source,
            Self::Folder(source) => source,
        }
    }

    /// Returns the server's TLS key, if neither the system nor the ledger knows its certificate.
    pub(super) fn unknown_certificate(&self) -> Option<Digest> {
        match self {
            Self::Http(source) => source.unknown_certificate(),
            Self::Folder(_) => None,
        }
    }

    pub(super) fn list_nodes(&self) -> Result<NodeListing, SourceError> {
        let Self::Http(source) = self else { return Ok(NodeListing::default()) };
        let body = source.query("api/v1/nodes", LISTING_BYTES_MAX)?;
        Ok(body.and_then(|body| serde_json::from_slice(&body).ok()).unwrap_or_default())
    }
}
