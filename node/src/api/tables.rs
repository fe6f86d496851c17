//! Serves `GET /{lang}/tables/{file}`. Each table is built once for a state of the ledger and shared by its readers.
//!
//! Tables are kept in unnamed files in the data folder, so that a slow download holds no more memory than a fast one.
//! CSV files are kept compressed, because the table of stations has about 8 MB as text.

use std::io::{self, BufReader, Read};
use std::sync::Arc;

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use futures::stream;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use parking_lot::Mutex;
use tamga_platform::blocking::{BlockingExecutor, BlockingExt as _};
use tamga_platform::disk::{DiskFile, Open};
use tamga_site::download::{TableFile, gunzip, gzip};
use tamga_site::{Page, Request, Scene};

use super::metering::{REQUEST_BYTES, StreamLease};
use super::problem::Problem;
use super::quota::{Lease, Quota};
use super::{Site, middleware};
use crate::server::Caller;

/// The maximum number of table files in the cache. A quota limits their total size.
const CACHED_MAX: usize = 64;
/// The number of bytes that are read or decompressed at a time.
const PIECE_BYTES: usize = 32 * 1024;
/// The estimated memory for a download: the pieces in flight, and a decoder if the reader does not take gzip.
const DOWNLOAD_BYTES: usize = 2 * PIECE_BYTES;
const DECODER_BYTES: usize = 64 * 1024;
/// The room that must be free before a table is built. A country's largest workbook is smaller.
const TABLE_BYTES_USUAL: usize = 4 << 20;
/// The name of a table's file, until it is open.
const FILE_NAME: &str = "table.tmp";

/// The cache key that identifies a requested table file.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Key {
    file: TableFile,
    /// The ledger size of the requested past state, or `None` for the latest state.
    moment: Option<u64>,
}

/// A generated table file in the cache.
#[derive(Debug)]
struct CachedTable {
    key: Key,
    /// The ledger size at which the table was generated.
    size: u64,
    headers: HeaderMap,
    file: Box<dyn DiskFile>,
    length: usize,
    /// The table file's decompressed length in bytes, if it is cached in compressed form.
    plain_length: Option<usize>,
    _space: Lease,
}

/// The cache of generated table files, oldest first.
#[derive(Debug, Default)]
pub(super) struct TableCache(Mutex<Vec<Arc<CachedTable>>>);

impl TableCache {
    /// Returns the cached table for `key` if it was built at a ledger size of at least `size`.
    fn get(&self, key: &Key, size: u64) -> Option<Arc<CachedTable>> {
        self.0.lock().iter().find(|table| table.key == *key && table.size >= size).cloned()
    }

    /// Reserves disk space for a table. If there is not enough, evicts cached tables that nobody is reading.
    fn reserve(&self, quota: &Arc<Quota>, caller: Option<Caller>, bytes: usize) -> Result<Lease, Problem> {
        let mut tables = self.0.lock();
        loop {
            let lease = quota.lease(caller, bytes);
            match tables.iter().position(|table| Arc::strong_count(table) == 1) {
                Some(idle) if lease.is_err() => drop(tables.remove(idle)),
                _ => return lease,
            }
        }
    }

    /// Adds a table, in place of its earlier version.
    fn insert(&self, table: Arc<CachedTable>) {
        let mut tables = self.0.lock();
        tables.retain(|other| other.key != table.key);
        if tables.len() >= CACHED_MAX {
            tables.remove(0);
        }
        tables.push(table);
    }
}

/// A reader's request to download a table file.
pub(crate) struct TableRequest {
    pub(crate) file: TableFile,
    pub(crate) caller: Option<Caller>,
    /// The function that builds the table.
    pub(crate) page: Page,
    pub(crate) request: Request,
}

/// Serves a table download. Responds with "not modified" if possible, otherwise from the cache, and generates the table
/// only as a last resort.
pub(crate) async fn respond(site: &Arc<Site>, headers: &HeaderMap, asked: TableRequest) -> Result<Response, Problem> {
    let moment = match asked.request.parameter("at").map(|at| site.moments.find(at)) {
        Some(None) => return Ok(tamga_site::not_kept(&site.pages, asked.request.lang).map(Body::from)),
        found => found.flatten(),
    };
    let size = moment.map_or_else(|| site.published_size().map(|size| size.get()), Ok)?;
    let tag = asked.file.tag(size);
    if middleware::is_known(headers, &tag) {
        let fields = [(header::ETAG, tag), (header::CACHE_CONTROL, "no-cache".to_owned())];
        let mut response = (StatusCode::NOT_MODIFIED, fields).into_response();
        if asked.file.is_text() {
            middleware::vary_by_encoding(response.headers_mut());
        }
        return Ok(response);
    }
    let key = Key { file: asked.file.clone(), moment };
    let caller = asked.caller;
    if let Some(table) = site.tables.get(&key, size) {
        return send(site, caller, headers, table);
    }
    let turn = site.capacity.heavy_turn(caller).await?;
    if let Some(table) = site.tables.get(&key, size) {
        return send(site, caller, headers, table);
    }
    let shared = Arc::clone(site);
    match turn.run(move || build(&shared, key, asked)).await {
        Ok(table) => send(site, caller, headers, table),
        Err(refusal) => Ok(*refusal),
    }
}

/// Builds a table and caches it. On failure, returns the HTTP response to send to the reader. This function blocks.
fn build(site: &Site, key: Key, mut asked: TableRequest) -> Result<Arc<CachedTable>, Box<Response>> {
    let refuse = |problem: Problem| Box::new(problem.into_response());
    let reserve = |bytes| site.tables.reserve(&site.capacity.tables, asked.caller, bytes).map_err(refuse);
    drop(reserve(TABLE_BYTES_USUAL)?);
    // Use the latest state, so that the table also serves everybody who has asked in the meantime.
    let latest = site.latest_published().map_err(refuse)?;
    let size = key.moment.unwrap_or_else(|| latest.checkpoint.size.get());
    // An hour such as 21:00 may name another moment by now.
    asked.request.query = key.moment.iter().map(|size| ("at".to_owned(), size.to_string())).collect();
    let built = Scene::new(&site.pages, latest, asked.request).map_or_else(|refused| *refused, asked.page);
    if built.status() != StatusCode::OK {
        return Err(Box::new(built.map(Body::from)));
    }
    let (head, plain) = built.into_parts();
    let plain_length = key.file.is_text().then_some(plain.len());
    let bytes =
        if key.file.is_text() { gzip(&plain).map_err(|error| refuse(Problem::internal(&error)))? } else { plain };
    let length = bytes.len();
    let space = reserve(length)?;
    let file = write_unnamed_file(site, &bytes).map_err(|error| refuse(Problem::internal(&error)))?;
    let table = Arc::new(CachedTable { key, size, headers: head.headers, file, length, plain_length, _space: space });
    site.tables.insert(Arc::clone(&table));
    Ok(table)
}

/// Writes a file that disappears when it is closed. Only one table is built at a time, so one name is enough.
fn write_unnamed_file(site: &Site, bytes: &[u8]) -> io::Result<Box<dyn DiskFile>> {
    let (disk, path) = site.core.locate(FILE_NAME);
    // A crash may have left an empty file of this name.
    let file = disk.open(&path, Open::ReadWrite)?;
    disk.remove(&path)?;
    file.write_all_at(bytes, 0)?;
    Ok(file)
}

/// Reads a cached table. It keeps the file, and the space that is reserved for it, until the download ends.
struct TableReader {
    table: Arc<CachedTable>,
    offset: u64,
}

impl Read for TableReader {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.table.file.read_at(buffer, self.offset)?;
        self.offset += count as u64;
        Ok(count)
    }
}

fn send(site: &Site, caller: Option<Caller>, asked: &HeaderMap, table: Arc<CachedTable>) -> Result<Response, Problem> {
    let mut headers = table.headers.clone();
    let decompress = table.plain_length.filter(|_| !middleware::accepts_gzip(asked));
    if table.plain_length.is_some() {
        middleware::vary_by_encoding(&mut headers);
        if decompress.is_none() {
            headers.insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
    }
    let length = decompress.unwrap_or(table.length);
    headers.insert(header::CONTENT_LENGTH, length.into());
    let buffers = site
        .capacity
        .downloads
        .lease(caller, REQUEST_BYTES + DOWNLOAD_BYTES + decompress.map_or(0, |_| DECODER_BYTES))?;
    site.budgets.charge_bytes(caller, length)?;
    let reader = TableReader { table, offset: 0 };
    let blocking = Arc::clone(&site.blocking);
    let body = match decompress {
        Some(_) => stream_body(gunzip(BufReader::new(reader)), blocking),
        None => stream_body(reader, blocking),
    };
    let mut response = (headers, body).into_response();
    response.extensions_mut().insert(StreamLease(Arc::new(buffers)));
    Ok(response)
}

fn stream_body(reader: impl Read + Send + 'static, blocking: Arc<dyn BlockingExecutor>) -> Body {
    Body::from_stream(stream::try_unfold((reader, blocking), async |(mut reader, blocking)| {
        let read_piece = move || {
            let mut piece = Vec::with_capacity(PIECE_BYTES);
            reader.by_ref().take(PIECE_BYTES as u64).read_to_end(&mut piece).map(|_| (piece, reader))
        };
        let (piece, reader) = blocking.run(read_piece).await?;
        Ok::<_, io::Error>((!piece.is_empty()).then_some((piece, (reader, blocking))))
    }))
}
