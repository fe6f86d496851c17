//! Repair of confidential body files. Each body is verified against the digest in its entry.

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::path::PathBuf;

use super::super::confidential::{Erased, put_body, whole_body};
use super::super::error::StoreError;
use super::super::frame::BodyPlace;
use super::super::layout::{Folders, bodies_header};
use super::super::types::CLASS_MAX;
use super::peers::PeerFetcher;
use super::swap::Swap;
use super::{Job, RepairError, read_around};

/// An upper bound on the size of a file of confidential bodies. When such a file is full, a new segment is started.
const FILE_BYTES_MAX: u64 = 512 << 20;

/// A frame's reference to the confidential body of one of its entries.
#[derive(Debug)]
pub(super) struct BodyReference {
    pub(super) leaf: u64,
    pub(super) place: BodyPlace,
    /// The entry's byte range in the segment.
    pub(super) entry: Range<usize>,
}

/// The confidential bodies that one segment's files should contain.
pub(super) struct ExpectedBodies<'d> {
    pub(super) number: u32,
    pub(super) first_leaf: u64,
    /// The segment's bytes.
    pub(super) segment: &'d [u8],
    pub(super) references: &'d [BodyReference],
    /// Verified bodies that were fetched along with their entries, by leaf.
    pub(super) at_hand: &'d BTreeMap<u64, Vec<u8>>,
}

/// The outcome of repairing confidential bodies: the rebuilt files and the number of bodies fetched from peers.
#[derive(Debug, Default)]
pub(super) struct BodyRepairs {
    pub(super) files: Vec<(PathBuf, String)>,
    pub(super) fetched: u64,
}

pub(super) fn repair(
    job: &Job<'_>,
    folders: &Folders,
    fetcher: &mut PeerFetcher<'_>,
    erased: &Erased,
    swap: &mut Swap<'_>,
    due: &ExpectedBodies<'_>,
) -> Result<BodyRepairs, RepairError> {
    let mut done = BodyRepairs::default();
    for class in 1..=CLASS_MAX {
        let references: Vec<&BodyReference> =
            due.references.iter().filter(|reference| reference.place.class == class).collect();
        if references.is_empty() || erased.get(&class).is_some_and(|below| due.number < *below) {
            continue;
        }
        let path = folders.bodies(class, due.number);
        let old = match read_around(job.disk, &path, FILE_BYTES_MAX) {
            Ok((bytes, _)) => bytes,
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::InvalidData) => Vec::new(),
            Err(error) => return Err(StoreError::io("read", &path)(error).into()),
        };
        let header = bodies_header(class, due.number, due.first_leaf);
        let bad: Vec<u64> = references
            .iter()
            .filter(|reference| own(&old, reference).is_none())
            .map(|reference| reference.leaf)
            .collect();
        if old.starts_with(&header) && bad.is_empty() {
            continue;
        }
        let new = rebuild_file(job, fetcher, due, (&references, &old, header), &mut done.fetched)?;
        if new != old {
            swap.stage(&path, &new)?;
            done.files.push((path, format!("{} confidential bodies made again from peers", bad.len())));
        }
    }
    Ok(done)
}

/// Returns the local copy of a confidential body, if it is intact.
fn own<'b>(old: &'b [u8], reference: &BodyReference) -> Option<&'b [u8]> {
    let BodyPlace { offset, class, length, .. } = reference.place;
    let body = whole_body(old.get(offset as usize..)?, reference.leaf, class)?;
    (body.len() == length as usize).then_some(body)
}

/// Rebuilds the contents of a file of confidential bodies.
fn rebuild_file(
    job: &Job<'_>,
    fetcher: &mut PeerFetcher<'_>,
    due: &ExpectedBodies<'_>,
    (references, old, header): (&[&BodyReference], &[u8], Vec<u8>),
    fetched: &mut u64,
) -> Result<Vec<u8>, RepairError> {
    let mut out = header;
    for reference in references {
        let at = reference.place.offset as usize;
        if let Some(body) = own(old, reference) {
            place(&mut out, at, reference, body)?;
            continue;
        }
        *fetched += 1;
        let body = match due.at_hand.get(&reference.leaf) {
            Some(body) => body.clone(),
            None => from_peers(job, fetcher, due, reference)?,
        };
        place(&mut out, at, reference, &body)?;
    }
    Ok(out)
}

fn place(out: &mut Vec<u8>, at: usize, reference: &BodyReference, body: &[u8]) -> Result<(), RepairError> {
    if out.len() != at || body.len() != reference.place.length as usize {
        let what = "a confidential body does not fit where its frame has it";
        return Err(
            StoreError::damaged(std::path::Path::new("confidential"), at as u64, Some(reference.leaf), what).into()
        );
    }
    put_body(out, reference.leaf, reference.place.class, body);
    Ok(())
}

fn from_peers(
    job: &Job<'_>,
    fetcher: &mut PeerFetcher<'_>,
    due: &ExpectedBodies<'_>,
    reference: &BodyReference,
) -> Result<Vec<u8>, RepairError> {
    let entry = due.segment.get(reference.entry.clone()).unwrap_or_default();
    let claim = job.proofs.body_claim(entry).ok_or_else(|| {
        let what = "the frame has a confidential body for an entry that speaks of none";
        StoreError::damaged(
            std::path::Path::new("confidential"),
            u64::from(reference.place.offset),
            Some(reference.leaf),
            what,
        )
    })?;
    fetcher.body(reference.leaf, &claim, job.proofs)
}
