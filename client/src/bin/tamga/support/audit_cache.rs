//! The audit cache, which lets `results`, `unit`, `anomalies` and `export` resume from the last audit.
//!
//! Each pinned election (`tamga trust`) has a folder in the system's cache directory, unless `--memory` names another.
//! The cache is authenticated with a key stored next to the pinned digests and readable only by this user. Anyone who
//! can change that folder could change the pinned digest too. If the key is missing or different, or the cache was
//! modified, the whole ledger is read again.

use crate::args::Going;
use crate::output::{CheckpointView, FromAudit, Output, advance};
use crate::trust::{Pins, cache_folder, config_folder};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use tamga_client::verify::{Audited, Memory, Opened, VerifyError, audit_as_of, audit_keeping, audit_remembering};
use tamga_ledger::ids::ElectionId;
use tamga_ledger::tree::TreeSize;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::{Disk, LockGuard, OsDisk};
use tamga_platform::entropy::{OsEntropy, random_bytes};

const KEY: &str = "memory.key";
/// The subfolder that caches the state at the most recently requested earlier size.
const EARLIER: &str = "earlier";

/// An election's audit cache, locked for one process.
struct Held {
    memory: Memory,
    /// The state at an earlier size, if one was asked for.
    earlier: Memory,
    _lock: Option<LockGuard>,
}

/// Opens the audit cache. Returns `None` if the election is not pinned or another process is using the cache.
fn held(going: &Going, election: &ElectionId) -> Option<Held> {
    let disk: Arc<dyn Disk> = Arc::new(OsDisk);
    let now_ms = SystemClock.now_ms();
    if let Some(folder) = &going.memory {
        let earlier = Memory::new(Arc::clone(&disk), &folder.join(EARLIER));
        return Some(Held { memory: Memory::new(disk, folder).at(now_ms), earlier, _lock: None });
    }
    if !Pins::read(&*disk).ok()?.has(election) {
        return None;
    }
    let folder: PathBuf = cache_folder()?.join("audits").join(election.to_string());
    let key = key(&*disk).ok()?;
    disk.create_dir_all(&folder).ok()?;
    let lock = match disk.lock(&folder.join("lock")) {
        Ok(lock) => Some(lock),
        Err(error) if error.kind() == io::ErrorKind::Unsupported => None,
        Err(_) => return None,
    };
    let earlier = Memory::new(Arc::clone(&disk), &folder.join(EARLIER)).sealed(key);
    Some(Held { memory: Memory::new(disk, &folder).sealed(key).at(now_ms), earlier, _lock: lock })
}

/// Returns this user's cache key, creating it on first use.
fn key(disk: &dyn Disk) -> io::Result<[u8; 32]> {
    let folder = config_folder().ok_or(io::ErrorKind::NotFound)?;
    let path = folder.join(KEY);
    match disk.read(&path, 32) {
        Ok(bytes) => return bytes.try_into().map_err(|_| io::ErrorKind::InvalidData.into()),
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        Err(_) => {}
    }
    let key = random_bytes(&OsEntropy);
    disk.create_dir_all(&folder)?;
    disk.replace(&path, &key)?;
    Ok(key)
}

/// Audits the entries added since the last audit. If the cache is unusable, audits everything and prints why.
pub(crate) fn go_on(
    opened: &Opened<'_>,
    going: &Going,
    output: &Output,
) -> Result<(Audited, CheckpointView), VerifyError> {
    go_on_to(opened, going, None, output)
}

/// Like `go_on`, but also returns the state at an earlier size.
pub(crate) fn go_on_to(
    opened: &Opened<'_>,
    going: &Going,
    earlier: Option<TreeSize>,
    output: &Output,
) -> Result<(Audited, CheckpointView), VerifyError> {
    let (audited, checkpoint) = judge_to(opened, going, earlier, output)?;
    if let Some(why) = &audited.memory_unused {
        output.remark(&output.language().fault(why));
    }
    Ok((audited, checkpoint))
}

/// Audits the new entries, or all of them. The returned checkpoint view says when the cached ones were audited.
pub(crate) fn judge(
    opened: &Opened<'_>,
    going: &Going,
    output: &Output,
) -> Result<(Audited, CheckpointView), VerifyError> {
    judge_to(opened, going, None, output)
}

fn judge_to(
    opened: &Opened<'_>,
    going: &Going,
    earlier: Option<TreeSize>,
    output: &Output,
) -> Result<(Audited, CheckpointView), VerifyError> {
    let bar = output.progress("auditing entries");
    let heard = |done, all| advance(&bar, done, all);
    let (audited, time_ms) = match held(going, opened.trust.election_id()) {
        Some(Held { memory, earlier: mut kept, _lock }) => {
            let mut memory = if going.afresh { memory.afresh() } else { memory };
            let time_ms = memory.time_ms();
            let audited = match earlier {
                None => audit_remembering(opened, &mut memory, heard),
                Some(size) if going.afresh => audit_keeping(opened, Some(size), heard),
                Some(size) => audit_as_of(opened, &mut memory, &mut kept, size, heard),
            };
            (audited, time_ms)
        }
        None => (audit_keeping(opened, earlier, heard), None),
    };
    bar.finish_and_clear();
    let audited = audited?;
    let mut checkpoint = CheckpointView::of(&opened.checkpoint, &opened.trust);
    let entries = audited.report.entries_before;
    checkpoint.from_audit = (entries > 0).then_some(FromAudit { entries, time_ms });
    Ok((audited, checkpoint))
}
