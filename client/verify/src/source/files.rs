//! Typed reads on top of a [`Source`]. Falls back from partial to full files, and splits bundles into entries.

use super::intact::body_matches;
use super::page::is_wrong_content;
use super::{FetchOutcome, Resource, Source, SourceError, Tree, is_zero_filled, looks_zero_filled};
use std::cell::LazyCell;
use tamga_ledger::entry::Entry;
use tamga_ledger::tree::{
    Hash, LeafHashes, Sha256Tree, TILE_WIDTH, TileError, TileKind, TilePath, TreeHash as _, TreeSize, decode_bundle,
    tile_hashes,
};

/// The number of zeros at the end of a hash that neither chance nor a search can produce.
const HASH_ZEROS_MIN: usize = 16;

/// Fetches and parses one ledger's files from a source.
#[derive(Clone, Copy)]
pub struct LedgerFiles<'a> {
    source: &'a dyn Source,
    /// The number of entries in the source's ledger, if known.
    latest: Option<TreeSize>,
}

/// The entries of an entry bundle, and any problem found while parsing it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BundleContents {
    /// The bundle's entries. The list always has the expected length: if the bundle is damaged, the entries after the
    /// damage are empty.
    pub entries: Vec<Vec<u8>>,
    /// The number of entries that were read intact. It is lower than expected if the bundle is damaged or truncated.
    pub whole: usize,
    /// The problem with the bundle, if any.
    pub fault: Option<SourceError>,
}

impl BundleContents {
    /// Returns the reason why some of the expected entries are missing, if any are.
    pub(crate) fn loss(&self) -> Option<&SourceError> {
        self.fault.as_ref().filter(|_| self.whole < self.entries.len())
    }

    /// Returns whether zeros or the end of the file follow an entry.
    fn is_last(&self, position: usize) -> bool {
        self.entries.get(position + 1).is_none_or(Vec::is_empty)
    }

    /// Discards the entries from `position` onwards.
    fn cut_at(&mut self, position: usize, fault: SourceError) {
        self.entries.iter_mut().skip(position).for_each(Vec::clear);
        self.whole = position;
        self.fault = Some(fault);
    }
}

impl<'a> LedgerFiles<'a> {
    /// Creates a reader for the files of `source`.
    #[must_use]
    pub const fn new(source: &'a dyn Source) -> Self {
        Self { source, latest: None }
    }

    /// Sets the source's current ledger size. This allows a missing partial tile or bundle for an earlier size to be
    /// derived by truncating the current one.
    #[must_use]
    pub(crate) const fn with_latest(self, latest: TreeSize) -> Self {
        Self { latest: Some(latest), ..self }
    }

    /// Returns a reader that fetches the same ledger's files through `source`.
    pub(crate) const fn with_source(self, source: &dyn Source) -> LedgerFiles<'_> {
        LedgerFiles { source, latest: self.latest }
    }

    /// Returns the underlying source.
    #[must_use]
    pub const fn source(&self) -> &'a dyn Source {
        self.source
    }

    /// Fetches a resource. A web page, a refusal or a redirect counts as absence, because some web servers answer every
    /// unknown path that way.
    pub(super) fn fetch(&self, resource: &Resource) -> Result<FetchOutcome, SourceError> {
        match self.source.fetch(resource) {
            Ok(FetchOutcome::Found(bytes)) if is_wrong_content(resource, &bytes) => Ok(FetchOutcome::Absent),
            Err(error) if error.may_mean_absence() => Ok(FetchOutcome::Absent),
            fetched => fetched,
        }
    }

    /// Builds the error for a missing file, which says what the server answered instead.
    fn absent(&self, resource: &Resource) -> SourceError {
        match self.source.fetch(resource) {
            Ok(FetchOutcome::Found(_)) => SourceError::Page(self.place(resource)),
            Ok(FetchOutcome::Withheld(what)) => SourceError::Withheld { place: self.place(resource), what },
            Ok(FetchOutcome::Absent) => SourceError::Missing(self.place(resource)),
            Err(error) => error,
        }
    }

    pub(crate) fn place(&self, resource: &Resource) -> String {
        format!("{}/{resource}", self.source.name())
    }

    /// Fetches a file that must exist. If a partial tile or entry bundle is absent, the full version is fetched instead
    /// (C2SP tlog-tiles).
    ///
    /// # Errors
    /// Returns [`SourceError`] if the file is missing, withheld or unreadable.
    pub(crate) fn fetch_required(&self, resource: Resource) -> Result<Vec<u8>, SourceError> {
        match self.fetch_optional(resource)? {
            FetchOutcome::Found(bytes) => Ok(bytes),
            FetchOutcome::Absent => Err(self.absent(&resource)),
            FetchOutcome::Withheld(what) => Err(SourceError::Withheld { place: self.place(&resource), what }),
        }
    }

    /// Fetches a file that may be absent or withheld.
    ///
    /// If a partial tile or bundle is missing, a later, longer version is fetched and truncated to the requested
    /// length. A file that exists under the requested name is returned unchanged, even if it is malformed.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the source cannot be read.
    pub(crate) fn fetch_optional(&self, resource: Resource) -> Result<FetchOutcome, SourceError> {
        let found = self.fetch(&resource)?;
        if found != FetchOutcome::Absent {
            return Ok(found);
        }
        for wider in self.wider(resource) {
            match self.fetch(&wider)? {
                FetchOutcome::Absent => {}
                FetchOutcome::Found(bytes) => return Ok(FetchOutcome::Found(truncate_to_partial(&resource, bytes))),
                withheld @ FetchOutcome::Withheld(_) => return Ok(withheld),
            }
        }
        Ok(FetchOutcome::Absent)
    }

    /// Returns the larger versions of this partial tile or bundle: the full one, and the one at the source's current
    /// ledger size. Either can be truncated to obtain the requested file.
    fn wider(&self, resource: Resource) -> Vec<Resource> {
        let full = resource.to_full();
        if full == resource {
            return Vec::new();
        }
        let newest = |path: TilePath| TilePath::in_tree(path.kind(), path.index(), self.latest?);
        let newest = match resource {
            Resource::Tile(tree, path) => newest(path).map(|path| Resource::Tile(tree, path)),
            Resource::Entries(path) => newest(path).map(Resource::Entries),
            Resource::Confidential(path) => newest(path).map(Resource::Confidential),
            _ => None,
        };
        [full].into_iter().chain(newest.filter(|newest| ![full, resource].contains(newest))).collect()
    }

    /// Fetches the latest published checkpoint without verifying it.
    ///
    /// # Errors
    /// Returns [`SourceError`] if it is missing or unreadable.
    pub fn checkpoint(&self) -> Result<Vec<u8>, SourceError> {
        self.fetch_required(Resource::Checkpoint)
    }

    /// Fetches the governance decisions and their proofs without verifying them. Returns `None` if there is no such
    /// file.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the source cannot be read.
    pub fn history(&self) -> Result<Option<Vec<u8>>, SourceError> {
        match self.fetch(&Resource::History)? {
            FetchOutcome::Found(bytes) => Ok(Some(bytes)),
            FetchOutcome::Absent | FetchOutcome::Withheld(_) => Ok(None),
        }
    }

    /// Fetches the archived checkpoint of exactly this size without verifying it.
    ///
    /// # Errors
    /// Returns [`SourceError`] if it is missing or unreadable.
    pub fn fetch_archived(&self, size: TreeSize) -> Result<Vec<u8>, SourceError> {
        self.fetch_required(Resource::Archived(size))
    }

    /// Fetches entry 0 without verifying it, from its own file or else from the first bundle of a ledger of `size`
    /// entries.
    ///
    /// # Errors
    /// Returns [`SourceError`] if it is missing or unreadable.
    pub fn genesis(&self, size: Option<TreeSize>) -> Result<Vec<u8>, SourceError> {
        match (self.fetch(&Resource::Genesis)?, size) {
            (FetchOutcome::Found(bytes), _) => Ok(bytes),
            (FetchOutcome::Absent, Some(size)) if !size.is_empty() => {
                let BundleContents { entries, whole, fault } = self.entries(0, size)?;
                if let Some(fault) = fault.filter(|_| whole == 0) {
                    return Err(fault);
                }
                entries.into_iter().next().ok_or_else(|| SourceError::Missing(self.place(&Resource::Genesis)))
            }
            _ => Err(self.absent(&Resource::Genesis)),
        }
    }

    /// Fetches the bytes of a hash tile.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the tile is missing or unreadable, has the wrong length, or is filled with zeros.
    pub fn tile(&self, tree: Tree, path: &TilePath) -> Result<Vec<u8>, SourceError> {
        let resource = Resource::Tile(tree, *path);
        let bytes = self.fetch_required(resource)?;
        let expected = path.width().count() * 32;
        let actual = bytes.len();
        if actual != expected {
            let error = TileError::WrongLength { path: *path, expected, actual };
            return Err(SourceError::Tile { place: self.place(&resource), error });
        }
        if bytes.as_chunks::<32>().0.iter().any(|hash| hash.ends_with(&[0; HASH_ZEROS_MIN])) {
            return Err(SourceError::ZeroFilled(self.place(&resource)));
        }
        Ok(bytes)
    }

    /// Fetches a hash tile and splits it into hashes.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the tile is missing, unreadable or malformed.
    pub fn hashes(&self, tree: Tree, path: &TilePath) -> Result<Vec<Hash>, SourceError> {
        let bytes = self.tile(tree, path)?;
        let place = || self.place(&Resource::Tile(tree, *path));
        tile_hashes(path, &bytes).map_err(|error| SourceError::Tile { place: place(), error })
    }

    /// Fetches bundle number `index` of a ledger of `size` entries.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the bundle cannot be fetched. Damage inside it is reported in
    /// [`BundleContents::fault`] instead.
    pub fn entries(&self, index: u64, size: TreeSize) -> Result<BundleContents, SourceError> {
        let tile = TilePath::in_tree(TileKind::Hashes(0), index, size);
        self.entries_with_leaves(index, size, || self.hashes(Tree::Sha256, &tile?).ok())
    }

    /// Like [`entries`](Self::entries). `read_leaves` supplies the bundle's SHA-256 leaf hashes, which tell honest
    /// zeros from damage. It is only called if an entry has suspicious zeros.
    pub(crate) fn entries_with_leaves(
        &self,
        index: u64,
        size: TreeSize,
        read_leaves: impl FnOnce() -> Option<Vec<Hash>>,
    ) -> Result<BundleContents, SourceError> {
        let Some(path) = TilePath::in_tree(TileKind::Entries, index, size) else {
            return Ok(BundleContents { entries: Vec::new(), whole: 0, fault: None });
        };
        let resource = Resource::Entries(path);
        let bytes = self.fetch_required(resource)?;
        let place = self.place(&resource);
        let mut bundle = split_bundle(&bytes, path.width().count(), &place);
        let leaves = LazyCell::new(read_leaves);
        let is_zeroed = |(position, entry): (usize, &Vec<u8>)| {
            is_zero_filled(entry, bundle.is_last(position), |entry| match &*leaves {
                Some(leaves) => leaves.get(position) == Some(&Sha256Tree::leaf(entry)),
                None => !entry.is_empty() && !looks_zero_filled(entry),
            })
        };
        if let Some(position) = bundle.entries.iter().take(bundle.whole).enumerate().position(is_zeroed) {
            bundle.cut_at(position, SourceError::ZeroFilled(place));
        }
        // A file that neither splits into the expected entries nor starts with one is not a bundle at all.
        if let Some(fault) = bundle.fault.clone()
            && bundle.entries.first().is_some_and(|first| Entry::from_bytes(first).is_err())
        {
            bundle.cut_at(0, fault);
        }
        Ok(bundle)
    }

    /// Like [`confidential`](Self::confidential), but cuts the bundle at the first body that differs from the one in
    /// `entries` because the file is damaged.
    pub(crate) fn bodies_for(
        &self,
        index: u64,
        size: TreeSize,
        entries: &[Vec<u8>],
    ) -> Result<Option<BundleContents>, SourceError> {
        let path = TilePath::in_tree(TileKind::Entries, index, size);
        let Some((mut bodies, path)) = self.confidential(index, size)?.zip(path) else { return Ok(None) };
        let is_damaged = |(position, (body, entry)): (usize, (&Vec<u8>, &Vec<u8>))| match bodies.fault {
            _ if body.is_empty() => false,
            Some(_) => !body_matches(entry, body),
            None => is_zero_filled(body, bodies.is_last(position), |body| body_matches(entry, body)),
        };
        if let Some(position) = bodies.entries.iter().zip(entries).enumerate().position(is_damaged) {
            let zeroed = SourceError::ZeroFilled(self.place(&Resource::Confidential(path)));
            let fault = bodies.loss().cloned().unwrap_or(zeroed);
            bodies.cut_at(position, fault);
        }
        Ok(Some(bodies))
    }

    /// Fetches the confidential bodies for bundle number `index`. Returns `None` if they are absent or not public.
    ///
    /// # Errors
    /// Returns [`SourceError`] if the source cannot be read.
    pub fn confidential(&self, index: u64, size: TreeSize) -> Result<Option<BundleContents>, SourceError> {
        let Some(path) = TilePath::in_tree(TileKind::Entries, index, size) else { return Ok(None) };
        let resource = Resource::Confidential(path);
        match self.fetch_optional(resource)? {
            FetchOutcome::Found(bytes) => Ok(Some(split_bundle(&bytes, path.width().count(), &self.place(&resource)))),
            FetchOutcome::Absent | FetchOutcome::Withheld(_) => Ok(None),
        }
    }
}

/// Parses an entry bundle. Returns all entries that are intact, and an error if the bundle is damaged or has the wrong
/// length.
fn split_bundle(bytes: &[u8], due: usize, place: &str) -> BundleContents {
    let place = place.to_owned();
    let mut entries = whole_entries(bytes, due);
    let cut: usize = entries.iter().map(|entry| entry.len() + 2).sum();
    let fault = match decode_bundle(bytes) {
        _ if entries.len() == due => (cut < bytes.len()).then_some(SourceError::BundleLong { place, due }),
        Ok(_) => Some(SourceError::BundleShort { place, found: entries.len(), due }),
        Err(error) => Some(SourceError::Bundle { place, error }),
    };
    let whole = entries.len();
    entries.resize(due, Vec::new());
    BundleContents { entries, whole, fault }
}

/// Truncates a later, longer version of a tile or bundle to the contents of the partial file `resource`.
pub(super) fn truncate_to_partial(resource: &Resource, mut bytes: Vec<u8>) -> Vec<u8> {
    match resource {
        Resource::Tile(_, path) => bytes.truncate(path.width().count() * 32),
        Resource::Entries(path) | Resource::Confidential(path) => {
            let due = whole_entries(&bytes, path.width().count());
            bytes.truncate(due.iter().map(|entry| entry.len() + 2).sum());
        }
        _ => {}
    }
    bytes
}

/// Reads at most `due` length-prefixed entries from the start of `bytes`. Stops at the first truncated entry.
fn whole_entries(bytes: &[u8], due: usize) -> Vec<Vec<u8>> {
    let mut entries = Vec::new();
    let mut rest = bytes;
    while entries.len() < due
        && let Some((length, after)) = rest.split_first_chunk::<2>()
        && let Some((entry, after)) = after.split_at_checked(usize::from(u16::from_be_bytes(*length)))
    {
        entries.push(entry.to_vec());
        rest = after;
    }
    entries
}

/// Pairs up a bundle's leaf hashes from the level-0 tiles of the two trees.
#[must_use]
pub(crate) fn leaf_hashes(sha256: &[Hash], blake3: &[Hash]) -> Vec<LeafHashes> {
    sha256.iter().zip(blake3).map(|(sha256, blake3)| LeafHashes { sha256: *sha256, blake3: *blake3 }).collect()
}

/// Returns the number of entry bundles in a ledger of this size.
#[must_use]
pub const fn bundle_count(size: TreeSize) -> u64 {
    size.get().div_ceil(TILE_WIDTH)
}
