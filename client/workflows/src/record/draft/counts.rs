//! `tamga record seed`, and the records of a machine count: ballot batches, and the opening of a unit's own count.
//! This module manages the secret seed and part files.

use crate::record::day_options::SeedOptions;
use crate::record::warning::print_warning;
use crate::support::audit::require_audit;
use crate::support::error::{CliResult, Failure, draft_error, invalid_file, library_error, usage_error};
use crate::support::files::{companion_path, read_file, write_file};
use crate::support::ledger::record_builder;
use crate::support::preview::request_preview;
use crate::support::session::Session;
use crate::support::table_options::TableOptions;
use crate::warnings::describe_admission_refusal;
use serde::Serialize;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::Arc;
use tamga_author::author::Draft;
use tamga_author::counting::{PART_BYTES_MAX, Part, UnitSeed};
use tamga_author::drafting::{BatchInput, DraftError, NextBatch, PartProblem, check_embargo_ended, open_unit_count};
use tamga_import::counts::{COUNTS_BYTES_MAX, import_counts};
use tamga_import::table::MAPPING_FILE;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::PublicKey;
use tamga_ledger::kinds::{Basis, TotalOpening};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::State;
use tamga_ledger::verdict::Refusal;
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_verify::verify::VerifiedSource;
use tamga_words::Language;
use zeroize::{Zeroize as _, Zeroizing};

const NAME: &str = "day";

#[derive(Serialize)]
struct SeedOutput<'a> {
    file: &'a Path,
}

/// Creates a unit's secret seed in a file that only its owner can read. An existing file is never overwritten.
pub(crate) fn new_seed(arguments: &SeedOptions, session: &Session) -> CliResult {
    let path = &arguments.out;
    if !create_seed_if_missing(path, session.disk())? {
        let path = path.display();
        return Err(usage_error!(
            "cli.seed_exists",
            "{path} already exists: commitments made with a seed can only be opened with that seed",
            path
        ));
    }
    session.print_verified(NAME, &SeedOutput { file: path }, || format!("→ {}", path.display()));
    Ok(())
}

/// Creates a unit's secret seed file unless it exists, and returns whether it was created.
pub fn create_seed_if_missing(path: &Path, disk: &Arc<dyn Disk>) -> Result<bool, Failure> {
    if !matches!(disk.read(path, 80), Err(error) if error.kind() == ErrorKind::NotFound) {
        return Ok(false);
    }
    let mut bytes: [u8; 32] = random_bytes(&OsEntropy);
    let text = Zeroizing::new(hex::encode(bytes) + "\n");
    bytes.zeroize();
    write_file(disk, path, text.as_bytes())?;
    Ok(true)
}

pub fn read_seed(path: &Path, disk: &Arc<dyn Disk>) -> Result<UnitSeed, Failure> {
    let text = Zeroizing::new(read_file(disk, path, 80)?);
    let mut bytes = Zeroizing::new([0; 32]);
    let decoded = hex::decode_to_slice(text.trim_ascii(), bytes.as_mut_slice());
    decoded.map_err(|_| {
        let path = path.display();
        usage_error!("cli.invalid_seed", "{path}: a seed must have 64 hexadecimal digits", path)
    })?;
    Ok(UnitSeed::new(*bytes))
}

/// Reads a file with a unit's secret counts, and checks that it belongs to this election.
fn read_part(path: &Path, opened: &VerifiedSource<'_>, disk: &Arc<dyn Disk>) -> Result<Part, Failure> {
    let bytes = Zeroizing::new(read_file(disk, path, PART_BYTES_MAX as u64)?);
    let part = Part::from_json(&bytes).map_err(|error| invalid_file(path, error))?;
    if part.election != *opened.trust.election_id() {
        let path = path.display();
        let election = part.election;
        return Err(usage_error!(
            "cli.other_election",
            "{path}: the file belongs to another election, {election}",
            path,
            election
        ));
    }
    Ok(part)
}

/// Saves a unit's part: the secret counts that open its cells. Call this before writing the draft, because the draft's
/// commitments cannot be opened without the part.
///
/// Fails if `path` already holds the part for a different election, unit or kind of count (machine or hand). That part
/// may still be needed.
fn save_part(part: &Part, path: &Path, disk: &Arc<dyn Disk>) -> CliResult {
    let existing = disk.read(path, PART_BYTES_MAX as u64).map(Zeroizing::new);
    let existing = existing.ok().and_then(|bytes| Part::from_json(&bytes).ok());
    let identity = |part: &Part| (part.election, part.unit, part.basis);
    if let Some(existing) = existing.filter(|existing| identity(existing) != identity(part)) {
        let path = path.display();
        return Err(usage_error!(
            "cli.part_would_be_lost",
            "{path}: this would overwrite another count, {part}: pass a different file with --part",
            path,
            part = format_args!("{:?}", existing)
        ));
    }
    write_file(disk, path, part.to_json().as_bytes())
}

/// The input files from which a unit's ballot batch is drafted.
pub(crate) struct BatchFiles<'a> {
    pub seed: &'a Path,
    pub counts: &'a Path,
    pub reading: &'a TableOptions,
    pub part: &'a Path,
}

/// Drafts a unit's next ballot batch and saves its updated secret totals.
pub(super) fn draft_batch(
    files: &BatchFiles<'_>,
    (number, last): (u32, bool),
    (scope, signers): (Scope, &[PublicKey]),
    (opened, known): (&VerifiedSource<'_>, &Definition),
    session: &Session,
) -> Result<Draft, Failure> {
    let language = session.language();
    let Scope::Unit(unit) = scope else {
        return Err(usage_error!("cli.batch_needs_unit", "a batch belongs to a unit: pass --station and --unit"));
    };
    let text = Zeroizing::new(read_file(session.disk(), files.counts, COUNTS_BYTES_MAX as u64)?);
    let mut table =
        files.reading.prepare(files.counts, Some(companion_path(files.part, MAPPING_FILE)), &**session.disk())?;
    let counts = table.import(session, |input| import_counts(&text, input, known)).map_err(|faults| {
        let path = files.counts.display();
        library_error(faults.iter().map(|fault| format!("{path}: {fault}")).collect::<Vec<_>>().join("\n"))
    })?;
    table.input.reading().describe_notices(language).iter().for_each(|line| table.print_notice(line, session));
    if !counts.contains_key(&number) {
        session.print_notice(&format!(
            "tamga: WARNING: {}: batch {number} has no line, so no papers",
            files.counts.display()
        ));
    }
    if let Some(later) = counts.keys().next_back().filter(|later| last && **later > number) {
        let path = files.counts.display();
        return Err(usage_error!(
            "cli.batch_after_last",
            "{path}: batch {later} comes after the last one, {number}",
            path,
            later,
            number
        ));
    }
    // If there is no part file yet, start with batch 1.
    let earlier = match session.disk().read(files.part, PART_BYTES_MAX as u64) {
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        _ => Some(read_part(files.part, opened, session.disk())?),
    };
    let input =
        BatchInput { unit, number, last, counts: &counts, seed: read_seed(files.seed, session.disk())?, earlier };
    let next = NextBatch::new(&opened.trust, known, input).map_err(|error| invalid_file(files.part, error))?;
    let draft = record_builder(opened).draft(scope, signers, &next.body).map_err(library_error)?;
    // If the node does not respond, its ledger may already have the batch, so fail. The command can safely be rerun.
    let preview = request_preview(opened, draft.record(), 1, None, language)?;
    next.check_resumed(preview.as_ref()).map_err(|error| invalid_file(files.part, error))?;
    table.save(session)?;
    save_part(&next.part, files.part, session.disk())?;
    if let Some(preview) = &preview {
        next.check_not_recorded(preview).map_err(draft_error)?;
    }
    Ok(draft)
}

/// Builds the record body that reveals a unit's machine count for its own constituency. Returns `None` if the
/// counts are withheld and contradict the hand count, so that the members must sign a notice of that instead.
pub(super) fn open_own_count(
    path: &Path,
    scope: Scope,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<Option<TotalOpening>, Failure> {
    let Scope::Unit(unit) = scope else {
        return Err(usage_error!("cli.opening_needs_unit", "an opening belongs to a unit: pass --station and --unit"));
    };
    let part = read_part(path, opened, session.disk())?;
    let path = path.display().to_string();
    // Check this before spending minutes on an audit.
    if (part.unit, part.basis) != (unit, Basis::Machine) {
        let problem = PartProblem::Incomplete(format!("{part:?}"));
        return Err(draft_error(DraftError::UnusablePart { path, problem }));
    }
    let (_, state) = require_audit(NAME, opened, Language::En, session)?;
    check_embargo_ended(&state, scope, SystemClock.now_ms()).map_err(draft_error)?;
    let opening = open_unit_count(&state, &part, &path).map_err(draft_error)?;
    let language = session.language();
    if state.must_report_scanner_difference(unit, &opening.counts) {
        let warning = language.say(
            "The scanner's counts must stay secret, but they contradict the hand count. This record says only that, \
             without the counts. Check the protocol against the ballots.",
        );
        print_warning(warning, session);
        return Ok(None);
    }
    warn_of_withheld_counts(&state, unit, &opening.counts, session);
    let has_hand_count = state.unit(unit).is_some_and(|recorded| recorded.protocol(Basis::Hand).is_some());
    if !has_hand_count && state.withholds_scanner_counts(unit, opening.counts.iter().sum()) {
        print_warning(language.say("Run this command again once the hand protocol is in the ledger."), session);
    }
    Ok(Some(opening))
}

/// Warns if the nodes would turn `counts` away because they may include a small mobile box, and returns whether it did.
pub(super) fn warn_of_small_box(state: &State, unit: UnitId, counts: &[u64], session: &Session) -> bool {
    let is_revealed =
        !counts.is_empty() && state.reveals_small_box(unit, counts.iter().copied().fold(0, u64::saturating_add));
    if is_revealed {
        let warning = session.language().say(
            "The nodes turn these counts away while they may include a small mobile box, because the room's protocol \
             would then reveal the votes in it.",
        );
        print_warning(warning, session);
    }
    is_revealed
}

/// Warns if the nodes would turn a scanner's `counts` away, because they may lack a few of the unit's ballots.
pub(super) fn warn_of_withheld_counts(state: &State, unit: UnitId, counts: &[u64], session: &Session) {
    if warn_of_small_box(state, unit, counts, session) {
        return;
    }
    if !counts.is_empty() && state.withholds_scanner_counts(unit, counts.iter().copied().fold(0, u64::saturating_add)) {
        print_warning(describe_admission_refusal(Refusal::SmallCell, session.language()), session);
    }
}
