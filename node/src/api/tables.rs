//! Serves `GET /{lang}/tables/{file}`. Each table is built once for a state of the ledger and shared by its readers.
//!
//! CSV files are kept compressed, because the table of stations has about 8 MB as text.

use std::io::{self, Cursor, Read as _};
use std::sync::Arc;

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use futures::stream;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use parking_lot::Mutex;
use tamga_site::download::{TableFile, gunzip, gzip};
use tamga_site::{Page, Request, Scene};

use super::metering::{REQUEST_BYTES, StreamLease};
use super::problem::Problem;
use super::quota::{Lease, Quota};
use super::{Site, middleware};
use crate::server::Caller;

/// The maximum number of table files in the cache. A memory quota limits their total size.
const CACHED_MAX: usize = 64;
/// The number of bytes of a cached CSV file that are decompressed at a time.
const PIECE_BYTES: usize = 16 * 1024;
/// The estimated memory for a download that is decompressed on the fly: the decoder and the chunks in flight.
const DECODER_BYTES: usize = 96 * 1024;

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
    bytes: Bytes,
    /// The table file's decompressed length in bytes, if it is cached in compressed form.
    plain_length: Option<usize>,
    _memory: Lease,
}

/// The cache of generated table files, oldest first.
#[derive(Debug, Default)]
pub(super) struct TableCache(Mutex<Vec<Arc<CachedTable>>>);

impl TableCache {
    /// Returns the cached table for `key` if it was built at a ledger size of at least `size`.
    fn get(&self, key: &Key, size: u64) -> Option<Arc<CachedTable>> {
        self.0.lock().iter().find(|table| table.key == *key && table.size >= size).cloned()
    }

    /// Reserves memory for a new version of a table. If there is not enough, evicts cached tables that nobody is
    /// reading.
    fn reserve(&self, key: &Key, quota: &Arc<Quota>, caller: Option<Caller>, bytes: usize) -> Result<Lease, Problem> {
        let mut tables = self.0.lock();
        tables.retain(|table| table.key != *key);
        if tables.len() >= CACHED_MAX {
            tables.remove(0);
        }
        loop {
            let lease = quota.lease(caller, bytes);
            match tables.iter().position(|table| Arc::strong_count(table) == 1) {
                Some(idle) if lease.is_err() => drop(tables.remove(idle)),
                _ => return lease,
            }
        }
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
    let bytes = Bytes::from(bytes.into_boxed_slice());
    let memory = site.tables.reserve(&key, &site.capacity.tables, asked.caller, bytes.len()).map_err(refuse)?;
    let table = Arc::new(CachedTable { key, size, headers: head.headers, bytes, plain_length, _memory: memory });
    site.tables.0.lock().push(Arc::clone(&table));
    Ok(table)
}

/// Keeps a cached table file, and the memory quota reserved for it, alive while a reader downloads it.
struct Download(Arc<CachedTable>);

impl AsRef<[u8]> for Download {
    fn as_ref(&self) -> &[u8] {
        &self.0.bytes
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
    let length = decompress.unwrap_or(table.bytes.len());
    headers.insert(header::CONTENT_LENGTH, length.into());
    let buffers = site.capacity.downloads.lease(caller, REQUEST_BYTES + decompress.map_or(0, |_| DECODER_BYTES))?;
    site.budgets.charge_bytes(caller, length)?;
    let bytes = Bytes::from_owner(Download(table));
    let body = if decompress.is_some() { decompressed(bytes) } else { Body::from(bytes) };
    let mut response = (headers, body).into_response();
    response.extensions_mut().insert(StreamLease(Arc::new(buffers)));
    Ok(response)
}

fn decompressed(compressed: Bytes) -> Body {
    Body::from_stream(stream::try_unfold(gunzip(Cursor::new(compressed)), async |mut decoder| {
        // Give other requests a turn between pieces.
        tokio::task::yield_now().await;
        let mut piece = Vec::with_capacity(PIECE_BYTES);
        decoder.by_ref().take(PIECE_BYTES as u64).read_to_end(&mut piece)?;
        Ok::<_, io::Error>((!piece.is_empty()).then_some((piece, decoder)))
    }))
}
