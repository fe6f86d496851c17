//! `tamga checkpoint`: fetches, verifies and prints a published checkpoint.

use crate::support::audit_cache::require_current;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, saved_checkpoint_error};
use crate::support::files::{read_file, write_file};
use crate::support::session::{Session, headline};
use crate::support::source::open_source;
use crate::verify::options::CheckpointOptions;
use serde::Serialize;
use std::sync::Arc;
use tamga_ledger::note::{NOTE_BYTES_MAX, VerifiedCheckpoint};
use tamga_ledger::shared_log_key::format_standard_policy;
use tamga_ledger::tree::{Hash, LeafIndex, TreeSize};
use tamga_platform::calendar::iso_utc;
use tamga_platform::clock::Clock;
use tamga_platform::disk::Disk;
use tamga_verify::source::SourceError;
use tamga_verify::verify::{VerifiedSource, check_extends, find_shared_log_key, prove};
use tamga_words::{Language, say};

/// The maximum size of a checkpoint saved as UTF-16 with CR LF line endings.
const SAVED_NOTE_BYTES_MAX: usize = 4 * NOTE_BYTES_MAX;

#[derive(Serialize)]
struct CheckpointOutput {
    checkpoint: CheckpointView,
    /// The ledger time of the last entry that the checkpoint covers, in milliseconds since the Unix epoch.
    sequenced_ms: u64,
    /// A human-readable summary, such as "confirmed to 14:05 UTC by 3 of 4 organisations".
    confirmed: String,
    /// The age of the latest cosignature in seconds, according to this machine's clock. It is `None` if the cosignature
    /// is dated in the future.
    age_s: Option<u64>,
    /// The proof that this checkpoint extends an earlier one, if requested.
    extends: Option<ConsistencyView>,
    note: String,
}

#[derive(Serialize)]
struct ConsistencyView {
    size: u64,
    sha256_path: Vec<Hash>,
    blake3_path: Vec<Hash>,
}

pub fn run(arguments: &CheckpointOptions, clock: &dyn Clock, session: &Session) -> CliResult {
    let place = &arguments.place;
    let source = open_source(&place.source, session)?;
    let latest = VerifiedSource::open(&*source, &place.pinned.genesis)?;
    let opened = match requested_size(arguments, &latest)? {
        Some(size) => latest.as_of(size)?,
        None => latest,
    };
    let extends = match load_earlier(arguments, &opened, session.disk())? {
        Some(earlier) => {
            let proof = check_extends(&opened, &earlier)?;
            Some(ConsistencyView {
                size: earlier.checkpoint().size.get(),
                sha256_path: proof.sha256.path().to_vec(),
                blake3_path: proof.blake3.path().to_vec(),
            })
        }
        None => None,
    };
    if !arguments.past && arguments.size.is_none() && arguments.at.is_none() {
        require_current(&opened)?;
    }
    let sequenced_ms = last_time_ms(&opened)?;
    let checkpoint = CheckpointView::new(&opened.checkpoint, &opened.trust);
    let confirmed = format!(
        "confirmed to {:02}:{:02} UTC by {} of {} organisations",
        sequenced_ms / 3_600_000 % 24,
        sequenced_ms / 60_000 % 60,
        checkpoint.organisations.len(),
        checkpoint.organisations_of
    );
    let latest_s = checkpoint.cosignatures.iter().map(|one| one.time_s).max();
    let age_s = latest_s.and_then(|latest_s| (clock.now_ms() / 1000).checked_sub(latest_s));
    let note = opened.checkpoint.note().to_string();
    if let Some(path) = &arguments.out {
        write_file(session.disk(), path, note.as_bytes())?;
    }
    if let Some(path) = &arguments.policy {
        let shared = session.progress("reading entries").run(|progress| find_shared_log_key(&opened, progress))?;
        let policy = format_standard_policy(&opened.trust, opened.size(), shared);
        write_file(session.disk(), path, policy.as_bytes())?;
    }
    let content = CheckpointOutput { checkpoint, sequenced_ms, confirmed, age_s, extends, note };
    session.print_verified("checkpoint", &content, || format_checkpoint(&content, &opened, session.language()));
    Ok(())
}

/// Returns the size of the earlier checkpoint that the user asked for, if any.
fn requested_size(arguments: &CheckpointOptions, latest: &VerifiedSource<'_>) -> Result<Option<TreeSize>, Failure> {
    let missing = |what: String| Failure::Verify(SourceError::Missing(what).into());
    match (arguments.size, &arguments.at) {
        (Some(size), _) => TreeSize::new(size).map(Some).map_err(library_error),
        (None, Some(at)) => {
            let size = latest.files.source().published_by(at)?;
            Ok(Some(size.ok_or_else(|| missing(format!("a checkpoint published by {at}")))?))
        }
        (None, None) => Ok(None),
    }
}

/// Undoes the changes that a text editor may make to a saved checkpoint: a byte order mark, CR LF line endings, UTF-16
/// encoding and trailing whitespace.
///
/// A signed note has none of these, so a valid one is returned unchanged. The signatures are verified afterwards.
pub(super) fn restore_note(bytes: &[u8]) -> Option<Vec<u8>> {
    let text = (bytes.len() <= SAVED_NOTE_BYTES_MAX).then(|| tamga_keys::decode_text(bytes))??;
    Some([text.trim_end().as_bytes(), b"\n"].concat())
}

/// Loads and verifies the earlier checkpoint that the current one must extend, if one was given.
fn load_earlier(
    arguments: &CheckpointOptions,
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<Option<VerifiedCheckpoint>, Failure> {
    match (arguments.since, &arguments.since_file) {
        (Some(size), _) => {
            let note = opened.files.fetch_archived(TreeSize::new(size).map_err(library_error)?)?;
            Ok(Some(opened.trust.verify_checkpoint(&note)?))
        }
        (None, Some(path)) => {
            let bytes = read_file(disk, path, SAVED_NOTE_BYTES_MAX as u64)?;
            let verified = opened.trust.verify_checkpoint(&restore_note(&bytes).unwrap_or(bytes));
            verified.map(Some).map_err(|error| saved_checkpoint_error(path, error))
        }
        (None, None) => Ok(None),
    }
}

/// Returns the sequencing time of the last entry that the checkpoint covers, after verifying its inclusion proof.
fn last_time_ms(opened: &VerifiedSource<'_>) -> Result<u64, Failure> {
    let last = opened.size().get().checked_sub(1).and_then(|last| LeafIndex::new(last).ok());
    match last {
        Some(last) => Ok(prove(opened, last)?.1.entry().time_ms),
        None => Ok(0),
    }
}

fn format_checkpoint(content: &CheckpointOutput, opened: &VerifiedSource<'_>, language: Language) -> String {
    let checkpoint = &content.checkpoint;
    let title = &opened.trust.election().title;
    let mut lines = vec![
        format!("{}  {}", headline(true, language), language.select(&title.ky, &title.ru, &title.en)),
        checkpoint.describe(language),
        format!("{} {}", language.say("confirmed up to"), iso_utc(content.sequenced_ms)),
        format!("origin   {}", checkpoint.origin),
        format!("SHA-256  {}", checkpoint.sha256),
        format!("BLAKE3   {}", checkpoint.blake3),
    ];
    for one in &checkpoint.cosignatures {
        let nobody = language.say("(not counted)");
        let who = one.organisation.as_deref().unwrap_or(nobody);
        let at = iso_utc(one.time_s.saturating_mul(1_000));
        lines.push(say!(language, "cosigned by {cosigner} for {who}, {at}", cosigner = one.cosigner, who, at));
    }
    if checkpoint.policy_epoch > 0 {
        let epoch = checkpoint.policy_epoch;
        lines.push(say!(language, "under trust policy epoch {epoch}, proven from the genesis record", epoch));
    }
    if let Some(extends) = &content.extends {
        let size = extends.size;
        lines.push(say!(language, "extends the published checkpoint of {size} entries, proven in both trees", size));
    }
    lines.push(match content.age_s {
        Some(age_s) => say!(language, "the latest cosignature is {age_s} s old", age_s),
        None => language.say("the latest cosignature is dated in the future: check this machine's clock").to_owned(),
    });
    lines.join("\n  ")
}
