//! The log's two Merkle trees, which are built over the same entry bytes.
//!
//! Both trees have the shape defined in RFC 6962 §2.1 and RFC 9162 §2.1. One uses SHA-256 exactly as the RFC specifies,
//! so that browsers, standard transparency-log tools and external witnesses can verify it without our code. The other
//! uses keyed BLAKE3, so that the history stays tamper-evident if either hash function is broken.
//!
//! | file | contents |
//! |---|---|
//! | `hash` | [`Hash`](struct@Hash), the two hash functions ([`Sha256Tree`], [`Blake3Tree`]), [`LeafHashes`] |
//! | `position` | [`LeafIndex`] and [`TreeSize`], kept as distinct types |
//! | `frontier` | [`Frontier`]: the right edge of a tree, used to append and to compute the root |
//! | `proof` | inclusion and consistency proofs and their verification, following RFC 9162 |
//! | `multi` | one proof for several leaves |
//! | `prove` | building those proofs from stored subtree hashes |
//! | `tile`, `bundle` | C2SP tlog-tiles: paths, tiles, entry bundles |
//! | `tile_builder`, `tile_reader` | building tiles from a growing tree, and proofs from tiles |
//!
//! Invariants: this module uses no files, clocks or sockets. No function panics on any input. Every untrusted size is
//! checked against a limit before memory is allocated.

mod bundle;
mod frontier;
mod hash;
mod multi;
mod position;
mod proof;
mod prove;
mod tile;
mod tile_builder;
mod tile_reader;
mod twin;

pub use bundle::{BundleError, ENTRIES_PER_BUNDLE, ENTRY_BYTES_MAX, decode_bundle, encode_bundle};
pub use frontier::{Frontier, FrontierError, Roots, TreeHead, TwinFrontier};
pub use hash::{Blake3Tree, Hash, HashParseError, LeafHashes, Sha256Tree, TreeHash};
pub use multi::{MultiProof, MultiProofError};
pub use position::{LeafIndex, POSITION_MAX, PositionError, TreeSize};
pub use proof::{ConsistencyProof, InclusionProof, PROOF_HASHES_MAX, ProofError};
pub use prove::{HashReader, ProveError, prove_consistency, prove_inclusion, root_at};
pub use tile::{TILE_BYTES, TILE_HEIGHT, TILE_WIDTH, TileError, TileKind, TilePath, TileWidth, tile_hashes, tile_root};
pub use tile_builder::{CompleteTile, TileBuilder, full_tiles_between, tiles_of_size};
pub use tile_reader::{TileHashReader, TileReadError, tiles_for_consistency, tiles_for_inclusion, tiles_for_root};
pub use twin::{TwinConsistencyProof, TwinInclusionProof, TwinProofError};
