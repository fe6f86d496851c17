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
use super::peers::Asked;
use super::swap::Swap;
use super::{Job, RepairError, read_around};

/// An upper bound on the size of a class file. A full class file also triggers a segment rollover.
const FILE_BYTES_MAX: u64 = 512 << 20;

/// A body that a frame refers to.
#[derive(Debug)]
pub(super) struct Held {
    pub(super) leaf: u64,
    pub(super) place: BodyPlace,
    /// The entry's byte range in the segment.
    pub(super) entry: Range<usize>,
}

/// The expected contents of one segment's class files.
pub(super) struct Due<'d> {
    pub(super) number: u32,
    pub(super) first_leaf: u64,
    /// The segment's bytes.
    pub(super) segment: &'d [u8],
    pub(super) held: &'d [Held],
    /// Verified bodies that were fetched along with their entries, by leaf.
    pub(super) at_hand: &'d BTreeMap<u64, Vec<u8>>,
}

/// The files that were repaired and the number of bodies fetched.
#[derive(Debug, Default)]
pub(super) struct Done {
    pub(super) files: Vec<(PathBuf, String)>,
    pub(super) fetched: u64,
}

pub(super) fn repair(
    job: &Job<'_>,
    folders: &Folders,
    asked: &mut Asked<'_>,
    erased: &Erased,
    swap: &mut Swap<'_>,
    due: &Due<'_>,
) -> Result<Done, RepairError> {
    let mut done = Done::default();
    for class in 1..=CLASS_MAX {
        let held: Vec<&Held> = due.held.iter().filter(|held| held.place.class == class).collect();
        if held.is_empty() || erased.get(&class).is_some_and(|below| due.number < *below) {
            continue;
        }
        let path = folders.bodies(class, due.number);
        let old = match read_around(job.disk, &path, FILE_BYTES_MAX) {
            Ok((bytes, _)) => bytes,
            Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::InvalidData) => Vec::new(),
            Err(error) => return Err(StoreError::io("read", &path)(error).into()),
        };
        let header = bodies_header(class, due.number, due.first_leaf);
        let bad: Vec<u64> = held.iter().filter(|held| own(&old, held).is_none()).map(|held| held.leaf).collect();
        if old.starts_with(&header) && bad.is_empty() {
            continue;
        }
        let new = rebuilt(job, asked, due, (&held, &old, header), &mut done.fetched)?;
        if new != old {
            swap.stage(&path, &new)?;
            done.files.push((path, format!("{} confidential bodies made again from peers", bad.len())));
        }
    }
    Ok(done)
}

/// Returns the local copy of a body, if it is intact.
fn own<'b>(old: &'b [u8], held: &Held) -> Option<&'b [u8]> {
    let BodyPlace { offset, class, length, .. } = held.place;
    let body = whole_body(old.get(offset as usize..)?, held.leaf, class)?;
    (body.len() == length as usize).then_some(body)
}

/// Rebuilds the contents of a class file.
fn rebuilt(
    job: &Job<'_>,
    asked: &mut Asked<'_>,
    due: &Due<'_>,
    (held, old, header): (&[&Held], &[u8], Vec<u8>),
    fetched: &mut u64,
) -> Result<Vec<u8>, RepairError> {
    let mut out = header;
    for held in held {
        let at = held.place.offset as usize;
        if let Some(body) = own(old, held) {
            place(&mut out, at, held, body)?;
            continue;
        }
        *fetched += 1;
        let body = match due.at_hand.get(&held.leaf) {
            Some(body) => body.clone(),
            None => from_peers(job, asked, due, held)?,
        };
        place(&mut out, at, held, &body)?;
    }
    Ok(out)
}

fn place(out: &mut Vec<u8>, at: usize, held: &Held, body: &[u8]) -> Result<(), RepairError> {
    if out.len() != at || body.len() != held.place.length as usize {
        let what = "a confidential body does not fit where its frame has it";
        return Err(StoreError::damaged(std::path::Path::new("confidential"), at as u64, Some(held.leaf), what).into());
    }
    put_body(out, held.leaf, held.place.class, body);
    Ok(())
}

fn from_peers(job: &Job<'_>, asked: &mut Asked<'_>, due: &Due<'_>, held: &Held) -> Result<Vec<u8>, RepairError> {
    let entry = due.segment.get(held.entry.clone()).unwrap_or_default();
    let claim = job.proofs.body_claim(entry).ok_or_else(|| {
        let what = "the frame has a confidential body for an entry that speaks of none";
        StoreError::damaged(std::path::Path::new("confidential"), u64::from(held.place.offset), Some(held.leaf), what)
    })?;
    asked.body(held.leaf, &claim, job.proofs)
}
