//! Tiles as C2SP tlog-tiles defines them: height 8, `tile/<L>/<N>[.p/<W>]` and `tile/entries/<N>[.p/<W>]`.

use std::fmt;
use std::num::NonZeroU8;
use std::str::FromStr;

use super::frontier::join_right_to_left;
use super::hash::{Hash, TreeHash};
use super::position::{POSITION_MAX, TreeSize};

/// The number of Merkle tree levels that one C2SP tile spans.
pub const TILE_HEIGHT: u8 = 8;
/// The number of hashes in a full C2SP tile.
pub const TILE_WIDTH: u64 = 1 << TILE_HEIGHT;
/// The size of a full C2SP hash tile, in bytes.
pub const TILE_BYTES: usize = 256 * 32;
/// The highest tile level a path may name (C2SP tlog-tiles).
const LEVEL_MAX: u8 = 63;
/// An upper bound on the length of any valid tile path.
const PATH_BYTES_MAX: usize = 64;

/// An invalid tile or tile path.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("tile")]
pub enum TileError {
    /// The text is not a canonical tile path.
    #[error(
        "not a tile path; expected tile/<level 0-63>/<x001/x234/067>[.p/<width 1-255>] or tile/entries/…: {shown:?}"
    )]
    BadPath {
        /// The first characters of the invalid path, for the error message.
        shown: String,
    },
    /// The tile's length in bytes does not match the number of hashes that its path states.
    #[error("{path} must have {expected} bytes, but {actual} were given")]
    WrongLength {
        /// The tile's path.
        path: TilePath,
        /// The expected length in bytes, which is 32 for each hash in the tile.
        expected: usize,
        /// The tile's actual length, in bytes.
        actual: usize,
    },
    /// The tile index is too large for any tree.
    #[error("tile index {0} is above the limit of 2^53 - 1")]
    IndexTooLarge(u64),
    /// The tile level is above 63.
    #[error("tile level {0} is above 63")]
    LevelTooHigh(u8),
}

/// The kind of data that a tile path refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TileKind {
    /// A hash tile at the given level, from 0 to 63. Each of its hashes is the root of a subtree with 256^level leaves.
    Hashes(u8),
    /// An entry bundle: the entries whose leaf hashes are in one level-0 tile.
    Entries,
}

/// The number of a tile's 256 slots that are filled.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TileWidth {
    /// The tile has 1 to 255 hashes and lies at the right edge of the tree. The next level up does not contain this
    /// tile's root hash.
    Partial(NonZeroU8),
    /// The tile has all 256 hashes, and never changes.
    Full,
}

impl TileWidth {
    /// Converts a number of hashes to a width. Returns `None` for 0 or more than 256.
    #[must_use]
    pub fn new(hashes: u64) -> Option<Self> {
        match u8::try_from(hashes) {
            Ok(width) => NonZeroU8::new(width).map(Self::Partial),
            Err(_) => (hashes == TILE_WIDTH).then_some(Self::Full),
        }
    }

    /// The number of hashes or entries: 1 to 256.
    #[must_use]
    pub const fn count(self) -> usize {
        match self {
            Self::Partial(width) => width.get() as usize,
            Self::Full => 256,
        }
    }
}

/// Identifies a tile or entry bundle by kind, index and width. Its `Display` output is the file's path, relative to the
/// prefix for its Merkle tree.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TilePath {
    kind: TileKind,
    index: u64,
    width: TileWidth,
}

impl TilePath {
    /// Creates a tile path, checking the limits.
    ///
    /// # Errors
    /// [`TileError::LevelTooHigh`] or [`TileError::IndexTooLarge`] if the level or the index is out of range.
    pub const fn new(kind: TileKind, index: u64, width: TileWidth) -> Result<Self, TileError> {
        if index > POSITION_MAX {
            return Err(TileError::IndexTooLarge(index));
        }
        if let TileKind::Hashes(level) = kind
            && level > LEVEL_MAX
        {
            return Err(TileError::LevelTooHigh(level));
        }
        Ok(Self { kind, index, width })
    }

    /// Returns the path of the full or partial tile with this kind and index in a tree of `size` leaves. Returns `None`
    /// if the tree is too small to have that tile.
    #[must_use]
    pub fn in_tree(kind: TileKind, index: u64, size: TreeSize) -> Option<Self> {
        let level = match kind {
            TileKind::Hashes(level) => level,
            TileKind::Entries => 0,
        };
        let at_level = size.get().checked_shr(u32::from(level) * u32::from(TILE_HEIGHT)).unwrap_or(0);
        let beyond_start = at_level.checked_sub(index.checked_mul(TILE_WIDTH)?)?;
        let width = TileWidth::new(beyond_start.min(TILE_WIDTH))?;
        Self::new(kind, index, width).ok()
    }

    /// Returns whether this is a hash tile (and at which level) or an entry bundle.
    #[must_use]
    pub const fn kind(&self) -> TileKind {
        self.kind
    }

    /// Returns the tile's position among the tiles of its level.
    #[must_use]
    pub const fn index(&self) -> u64 {
        self.index
    }

    /// Returns how many of the tile's 256 slots are filled.
    #[must_use]
    pub const fn width(&self) -> TileWidth {
        self.width
    }

    /// Returns the path of the full version of this tile.
    #[must_use]
    pub const fn to_full(self) -> Self {
        Self { width: TileWidth::Full, ..self }
    }
}

impl fmt::Display for TilePath {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.kind {
            TileKind::Hashes(level) => write!(out, "tile/{level}/")?,
            TileKind::Entries => out.write_str("tile/entries/")?,
        }
        let mut unit = 1;
        while self.index / unit >= 1000 {
            unit *= 1000;
        }
        while unit > 1 {
            write!(out, "x{:03}/", self.index / unit % 1000)?;
            unit /= 1000;
        }
        write!(out, "{:03}", self.index % 1000)?;
        match self.width {
            TileWidth::Full => Ok(()),
            TileWidth::Partial(width) => write!(out, ".p/{width}"),
        }
    }
}

impl FromStr for TilePath {
    type Err = TileError;

    fn from_str(text: &str) -> Result<Self, TileError> {
        let bad = || TileError::BadPath { shown: text.chars().take(PATH_BYTES_MAX).collect() };
        if text.len() > PATH_BYTES_MAX {
            return Err(bad());
        }
        let path = parse(text).ok_or_else(bad)?;
        // This comparison rejects leading zeros, redundant x000 groups and signs.
        if path.to_string() == text { Ok(path) } else { Err(bad()) }
    }
}

/// Parses a tile path, also accepting non-canonical forms. To reject those, the caller must format the result and
/// compare it with the input.
fn parse(text: &str) -> Option<TilePath> {
    let (kind, rest) = text.strip_prefix("tile/")?.split_once('/')?;
    let kind = if kind == "entries" { TileKind::Entries } else { TileKind::Hashes(kind.parse().ok()?) };
    let (index, width) = match rest.split_once(".p/") {
        Some((index, width)) => (index, TileWidth::Partial(width.parse().ok()?)),
        None => (rest, TileWidth::Full),
    };
    let index = index.split('/').try_fold(0_u64, |index, group| {
        let digits: u64 = group.strip_prefix('x').unwrap_or(group).parse().ok()?;
        index.checked_mul(1000)?.checked_add(digits)
    })?;
    TilePath::new(kind, index, width).ok()
}

/// Splits a hash tile into its hashes. A full tile is accepted in place of a partial one, because servers may delete
/// partial tiles; the extra hashes are dropped.
///
/// # Errors
/// [`TileError::WrongLength`] if the length does not match the path's width.
pub fn tile_hashes(path: &TilePath, bytes: &[u8]) -> Result<Vec<Hash>, TileError> {
    let expected = path.width.count() * 32;
    let wrong = TileError::WrongLength { path: *path, expected, actual: bytes.len() };
    if bytes.len() != expected && bytes.len() != TILE_BYTES {
        return Err(wrong);
    }
    let (hashes, _) = bytes.as_chunks::<32>();
    Ok(hashes.iter().take(path.width.count()).copied().map(Hash::new).collect())
}

/// Computes the root over a tile's hashes, treating them as leaves. The root of a full tile is stored as one hash in
/// the parent tile.
#[must_use]
pub fn tile_root<H: TreeHash>(hashes: &[Hash]) -> Hash {
    let mut edge = Vec::new();
    let mut rest = hashes;
    while let Some(level) = rest.len().checked_ilog2() {
        let (complete, right) = rest.split_at(1 << level);
        edge.push(complete_root::<H>(complete));
        rest = right;
    }
    join_right_to_left::<H>(&edge)
}

/// Computes the Merkle root of `hashes`. The length of the slice must be a power of two.
pub(super) fn complete_root<H: TreeHash>(hashes: &[Hash]) -> Hash {
    let mut row = hashes.to_vec();
    while row.len() > 1 {
        row = row.as_chunks::<2>().0.iter().map(|[left, right]| H::node(left, right)).collect();
    }
    row.first().copied().unwrap_or_else(H::empty)
}
