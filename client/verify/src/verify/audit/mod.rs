//! The ledger's audit over a source: reads bundle after bundle, in bounded memory.
//!
//! | file | what |
//! |---|---|
//! | `mod` | the walk: the way to the policies, the archive, the entries, the tiles |
//! | `reading` | the next bundles, never many bytes at once |
//! | `memory` | what a run leaves for the next one: to go on after an interruption, and to read only what is new |
//! | `earlier` | the state at an earlier size, by what earlier runs have left |
//! | `unused` | why a memory was of no use, in sentences |
//! | `seen` | the newest checkpoint that any run has seen, which every later one is held against first |
//! | `scratch` | a file for what would take too much memory |

mod earlier;
mod memory;
mod reading;
mod scratch;
mod seen;
mod unused;

pub use earlier::audit_as_of;
pub use memory::Memory;
pub use scratch::Scratch;

use super::error::VerifyError;
use super::extends_head;
use super::open::Opened;
use super::tiles::TileSide;
use crate::source::{Archive, SourceError, Tree};
use reading::Reading;
use seen::Met;
use tamga_ledger::audit::{Auditor, Check, Finding, Progress, Report};
use tamga_ledger::note::UnverifiedCheckpoint;
use tamga_ledger::state::State;
use tamga_ledger::tree::{Blake3Tree, Sha256Tree, TreeSize};
use unused::Unused;

/// What an audit gave.
#[derive(Debug)]
pub struct Audited {
    /// What does and does not hold.
    pub report: Report,
    /// The state by the rules at the checkpoint: results are computed from it.
    pub state: State,
    /// The state at the earlier size that was asked for.
    pub earlier: Option<State>,
    /// Whether confidential bodies were at hand.
    pub confidential: bool,
    /// Why a memory that was given was not used, or is not kept any more, in a sentence.
    pub memory_unused: Option<String>,
}

/// Audits everything the checkpoint covers. `progress` hears entries read and entries in all.
///
/// # Errors
/// [`VerifyError::Source`] when something cannot be read; whatever is read and wrong is a finding.
pub fn audit(opened: &Opened<'_>, progress: impl FnMut(u64, u64) + Send) -> Result<Audited, VerifyError> {
    audit_keeping(opened, None, progress)
}

/// As [`audit`], keeping the state at an earlier size too.
///
/// # Errors
/// As [`audit`].
pub fn audit_keeping(
    opened: &Opened<'_>,
    earlier: Option<TreeSize>,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<Audited, VerifyError> {
    let mut auditor = Auditor::new(opened.trust.clone());
    if let Some(size) = earlier {
        auditor.keep_state_at(size);
    }
    // Where there is no room on the disk, memory has to do.
    if let Some(file) = opened.scratch.as_ref().and_then(|scratch| scratch.file().ok()) {
        auditor.keep_ids_aside(file);
    }
    walk(opened, auditor, Reading::new(), Keeping::default(), &mut progress)
}

/// As [`audit`], going on from what `memory` has, and leaving there what the next run can go on from: after an interruption, or
/// when the ledger has grown. Entries of earlier runs are not read again; that today's ledger continues them is proven by tiles,
/// and by the root that they give together with the new ones.
///
/// Before anything else the source's checkpoint is held against the newest one that was ever seen. A source that contradicts it, or
/// shows less, is audited as a whole, and the memory stays as it was.
///
/// # Errors
/// As [`audit`]. A memory that cannot be read or written costs a full run, or the next one, and is told in the answer.
pub fn audit_remembering(
    opened: &Opened<'_>,
    memory: &mut Memory,
    progress: impl FnMut(u64, u64) + Send,
) -> Result<Audited, VerifyError> {
    remembering(opened, memory, None, progress)
}

/// As [`audit_remembering`], keeping the state at an earlier size too, unless the memory has gone further.
fn remembering(
    opened: &Opened<'_>,
    memory: &mut Memory,
    earlier: Option<TreeSize>,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<Audited, VerifyError> {
    let mut auditor = Auditor::new(opened.trust.clone());
    if let Some(size) = earlier {
        auditor.keep_state_at(size);
    }
    if let Ok(file) = memory.scratch().and_then(|scratch| scratch.file()) {
        auditor.keep_ids_aside(file);
    }
    let (known, unused) = match memory.meet(opened)? {
        Met::Continues => return go_on(opened, auditor, memory, earlier, &mut progress),
        Met::Contradicts(text) => {
            auditor.report(Finding::new(Check::SplitView, None, text));
            (None, Unused::Contradicted)
        }
        Met::Smaller(size) => (memory.known(opened), Unused::Smaller { shown: opened.size(), seen: size }),
    };
    let mut audited = walk(opened, auditor, Reading::new(), Keeping { memory: None, known }, &mut progress)?;
    audited.memory_unused = Some(unused.to_string());
    Ok(audited)
}

/// The source goes on from what was seen: judges what is new, or everything if the memory is of no use for that.
fn go_on(
    opened: &Opened<'_>,
    fresh: Auditor,
    memory: &mut Memory,
    earlier: Option<TreeSize>,
    progress: &mut (impl FnMut(u64, u64) + Send),
) -> Result<Audited, VerifyError> {
    let mut unused = None;
    let start = match memory.load(opened) {
        Ok(start) => start,
        Err(why) => {
            unused = Some(why);
            None
        }
    };
    let start = match start {
        Some((state, found, reading)) => match extends_head(opened, &state.head()) {
            Err(error) if error.is_out_of_reach() => return Err(error),
            // Nobody has signed for what was read then: files of a copy that were damaged.
            Err(VerifyError::NotExtended { .. }) => {
                unused = Some(Unused::NotPublished);
                None
            }
            _ => {
                let mut auditor =
                    Auditor::resumed(opened.trust.clone(), state, found).with_confirmed_time(memory.confirmed_time);
                if let Some(size) = earlier {
                    auditor.keep_state_at(size);
                }
                Some((auditor, reading))
            }
        },
        None => None,
    };
    let (auditor, reading) = start.unwrap_or_else(|| {
        memory.forget();
        (fresh, Reading::new())
    });
    if let Err(error) = memory.remember(opened) {
        unused = Some(Unused::unwritten(error));
    }
    let mut audited = walk(opened, auditor, reading, Keeping { memory: Some(memory), known: None }, progress)?;
    audited.memory_unused = audited.memory_unused.or(unused.map(|why| why.to_string()));
    Ok(audited)
}

/// What a walk has to do with a memory.
#[derive(Default)]
struct Keeping<'m> {
    /// Where to put down what was judged.
    memory: Option<&'m mut Memory>,
    /// What an earlier run has judged beyond what the source shows: of the entries that both have, the records are compared.
    known: Option<(State, Progress)>,
}

impl Keeping<'_> {
    /// Two published ledgers of which one is not the beginning of the other. Only what a published checkpoint confirms counts.
    fn compare(&self, auditor: &mut Auditor) {
        let Some((known, found)) = &self.known else { return };
        let confirmed = found.confirmed.min(auditor.progress().confirmed);
        if let Some(leaf) = auditor.state().first_other_record(known, confirmed) {
            let text = format!("entry {leaf} is another record than the one that an earlier run has read there");
            auditor.report(Finding::new(Check::SplitView, Some(leaf), text));
        }
    }
}

fn walk(
    opened: &Opened<'_>,
    mut auditor: Auditor,
    mut reading: Reading,
    mut keeping: Keeping<'_>,
    progress: &mut (impl FnMut(u64, u64) + Send),
) -> Result<Audited, VerifyError> {
    let (size, roots) = (opened.size(), opened.checkpoint.checkpoint().roots);
    add_checkpoints(opened, &mut auditor)?;
    let mut sha256 = TileSide::<Sha256Tree>::new(opened.files, Tree::Sha256, size, &roots.sha256)?;
    let mut blake3 = TileSide::<Blake3Tree>::new(opened.files, Tree::Blake3, size, &roots.blake3)?;
    let (mut unused, mut held) = (None, None);
    while auditor.state().size() < size {
        // A span at a time, so that what was found can be put down in between; within one, reading and judging overlap.
        let mut found = Vec::new();
        let mut left = keeping.memory.as_ref().map_or(u64::MAX, |memory| memory.every());
        let next = || -> Result<_, SourceError> {
            if left == 0 {
                return Ok(None);
            }
            let chunk = reading.chunk(&mut held, opened, (&mut sha256, &mut blake3), &mut found)?;
            left = left.saturating_sub(chunk.as_ref().map_or(0, |chunk| chunk.entries.len() as u64));
            Ok(chunk)
        };
        let before = auditor.state().size();
        auditor.add_chunks(next, |entries| progress(entries, size.get()))?;
        relied_on(&auditor)?;
        found.into_iter().for_each(|finding| auditor.report(finding));
        for (leaf, text) in sha256.take_faults().into_iter().chain(blake3.take_faults()) {
            auditor.report(Finding::new(Check::TileDiffers, Some(leaf), text));
        }
        if let Some(kept) = &mut keeping.memory
            && !is_of_other_entries(&auditor)
            && let Err(error) = kept.save(&auditor, &reading)
        {
            relied_on(&auditor)?;
            unused = Some(Unused::unwritten(error).to_string());
            keeping.memory = None;
        }
        if auditor.state().size() == before {
            break;
        }
    }
    for (leaf, text) in sha256.take_faults().into_iter().chain(blake3.take_faults()) {
        auditor.report(Finding::new(Check::TileDiffers, Some(leaf), text));
    }
    keeping.compare(&mut auditor);
    let earlier = auditor.take_kept();
    let (report, state) = auditor.finish();
    Ok(Audited { report, state, earlier, confidential: reading.confidential, memory_unused: unused })
}

/// Whether entries were read that are not the published ones: a memory of them would be held against honest sources.
fn is_of_other_entries(auditor: &Auditor) -> bool {
    let other = [Check::LeafDiffers, Check::RootDiffers, Check::OtherElection];
    auditor.findings().iter().any(|finding| other.contains(&finding.check))
}

/// Nothing is said, or put down, on the word of a disk that failed.
fn relied_on(auditor: &Auditor) -> Result<(), VerifyError> {
    auditor.state().ids_failure().map_or(Ok(()), |why| Err(VerifyError::Scratch(why.to_owned())))
}

/// Every published checkpoint that the source shows: those under which a policy was changed, the archive, the latest.
fn add_checkpoints(opened: &Opened<'_>, auditor: &mut Auditor) -> Result<(), VerifyError> {
    let (after, size) = (auditor.state().size(), opened.size());
    let covered = |note: &&str| {
        let claimed = UnverifiedCheckpoint::from_bytes(note.as_bytes()).map(|note| note.claimed().size);
        claimed.is_ok_and(|claimed| claimed > after && claimed <= size)
    };
    for note in opened.history.steps.iter().map(|step| step.checkpoint.as_str()).filter(covered) {
        auditor.checkpoint(note.as_bytes());
    }
    if size >= after {
        auditor.checkpoint(opened.checkpoint.note().to_string().as_bytes());
    }
    let broken = |error: SourceError, auditor: &mut Auditor| {
        if !error.is_malformed() {
            return Err(VerifyError::from(error));
        }
        let text = format!("the archive of published checkpoints cannot be read: {error}");
        auditor.missing(size, text);
        Ok(())
    };
    let opened_archive = match Archive::open(opened.files, after, size) {
        Ok(archive) => archive,
        Err(error) => return broken(error, auditor),
    };
    let Some((mut archive, mut page)) = opened_archive else { return Ok(()) };
    let mut last = after;
    loop {
        auditor.archive(&page.notes);
        last = page.notes.last().map_or(last, |(size, _)| *size).max(last);
        for missing in &page.missing {
            let text =
                format!("the published checkpoint of size {missing} stands in the archive's index and is not there");
            auditor.missing(*missing, text);
            last = last.max(*missing);
        }
        page = match archive.next_page() {
            Ok(Some(page)) => page,
            Ok(None) => break,
            Err(error) => return broken(error, auditor),
        };
    }
    if last < size && size > after {
        let text = format!("the archive ends at size {last}, but the latest published checkpoint has {size}");
        auditor.missing(size, text);
    }
    Ok(())
}
