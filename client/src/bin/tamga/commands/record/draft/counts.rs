//! `tamga day seed`, and the records of a machine count: ballot batches, the opening of a unit's own count, and
//! national totals.
//!
//! Drafting an opening reveals the counts to the drafter. The ledger is therefore audited first, and the judge's own
//! rules are consulted, so that nothing is drafted that the ledger would refuse to show.

use crate::args::{BasisSide, SeedArguments};
use crate::drafting::{answer_of, listed, scribe};
use crate::failure::{Done, Failure, failed, no_constituency, said, said_in, together, unfit};
use crate::governance::{read, write};
use crate::output::Output;
use crate::report::audited;
use crate::second_signature::has_rules_4;
use crate::share_holder::require_parts;
use serde::Serialize;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tamga_client::author::{Draft, time_in_words};
use tamga_client::counting::{
    Aggregator, COUNTS_BYTES_MAX, CountingError, Opening, PART_BYTES_MAX, Part, UnitSeed, read_counts,
};
use tamga_client::evidence::Language;
use tamga_client::source::DraftAnswer;
use tamga_client::verify::Opened;
use tamga_ledger::commitment::{Commitment, verify_opening};
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{ElectionId, PublicKey};
use tamga_ledger::kinds::{Basis, TotalOpening};
use tamga_ledger::record::{Scope, UnitId};
use tamga_ledger::state::{Legal, State};
use tamga_ledger::verdict::{FlagCode, Refusal};
use tamga_platform::clock::{Clock as _, SystemClock};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_words::say;
use zeroize::{Zeroize as _, Zeroizing};

const NAME: &str = "day";

#[derive(Serialize)]
struct Written<'a> {
    file: &'a Path,
}

/// Creates a unit's seed in a file that only its owner can read. An existing file is never overwritten.
pub(crate) fn new_seed(arguments: &SeedArguments, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let path = &arguments.out;
    if !made_seed(path, disk)? {
        let path = path.display();
        return Err(said!(
            "{path} is there already: what was committed under a seed can be opened with this seed only",
            path
        ));
    }
    output.answer(NAME, &Written { file: path }, || format!("→ {}", path.display()));
    Ok(())
}

/// Creates a seed unless the file exists, and returns whether it did.
pub(crate) fn made_seed(path: &Path, disk: &Arc<dyn Disk>) -> Result<bool, Failure> {
    if !matches!(disk.read(path, 80), Err(error) if error.kind() == ErrorKind::NotFound) {
        return Ok(false);
    }
    let mut bytes: [u8; 32] = random_bytes(&OsEntropy);
    let text = Zeroizing::new(hex::encode(bytes) + "\n");
    bytes.zeroize();
    write(disk, path, text.as_bytes())?;
    Ok(true)
}

pub(crate) fn seed(path: &Path, disk: &Arc<dyn Disk>) -> Result<UnitSeed, Failure> {
    let text = Zeroizing::new(read(disk, path, 80)?);
    let mut bytes = Zeroizing::new([0; 32]);
    let decoded = hex::decode_to_slice(text.trim_ascii(), bytes.as_mut_slice());
    decoded.map_err(|_| {
        let path = path.display();
        said!("{path}: a seed has 64 hexadecimal digits", path)
    })?;
    Ok(UnitSeed::new(*bytes))
}

/// Reads a part file and checks that it belongs to this election.
fn part(path: &Path, opened: &Opened<'_>, disk: &Arc<dyn Disk>) -> Result<Part, Failure> {
    let bytes = Zeroizing::new(read(disk, path, PART_BYTES_MAX as u64)?);
    let part = Part::from_json(&bytes).map_err(|error| unfit(path, error))?;
    if part.election != *opened.trust.election_id() {
        let path = path.display();
        let election = part.election;
        return Err(said!("{path}: it is of another election, {election}", path, election));
    }
    Ok(part)
}

/// Saves the part that opens a unit's cells. Call this before writing the draft, which could never be opened without
/// it.
///
/// A part of another unit, or of this unit's other count, is never overwritten, because the national totals cannot be
/// opened without it.
pub(crate) fn keep(part: &Part, path: &Path, disk: &Arc<dyn Disk>) -> Done {
    let there = disk.read(path, PART_BYTES_MAX as u64).map(Zeroizing::new);
    let there = there.ok().and_then(|bytes| Part::from_json(&bytes).ok());
    let of = |part: &Part| (part.election, part.unit, part.basis);
    if let Some(there) = there.filter(|there| of(there) != of(part)) {
        let path = path.display();
        return Err(said!(
            "{path}: another count would be lost, {part}: name another file with --part",
            path,
            part = format_args!("{:?}", there)
        ));
    }
    write(disk, path, part.to_json().as_bytes())
}

/// The input files for a batch.
pub(crate) struct BatchFiles<'a> {
    pub(crate) seed: &'a Path,
    pub(crate) counts: &'a Path,
    pub(crate) part: &'a Path,
}

/// Drafts a unit's next batch and saves the updated part.
pub(crate) fn batch(
    files: &BatchFiles<'_>,
    (number, last): (u32, bool),
    (scope, signers): (Scope, &[PublicKey]),
    (opened, known): (&Opened<'_>, &Definition),
    disk: &Arc<dyn Disk>,
    language: Language,
) -> Result<Draft, Failure> {
    let Scope::Unit(unit) = scope else {
        return Err(said!("a batch is a unit's: give --station and --unit"));
    };
    let text = Zeroizing::new(read(disk, files.counts, COUNTS_BYTES_MAX as u64)?);
    let counts = read_counts(&text, known).map_err(|faults| {
        let path = files.counts.display();
        failed(faults.iter().map(|fault| format!("{path}: {fault}")).collect::<Vec<_>>().join("\n"))
    })?;
    if !counts.contains_key(&number) {
        eprintln!("tamga: WARNING: {}: batch {number} has no line, so no papers", files.counts.display());
    }
    if let Some(later) = counts.keys().next_back().filter(|later| last && **later > number) {
        let path = files.counts.display();
        return Err(said!("{path}: batch {later} is behind the last one, {number}", path, later, number));
    }
    // If there is no part file yet, start with batch 1.
    let mut earlier = match disk.read(files.part, PART_BYTES_MAX as u64) {
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        _ => Some(part(files.part, opened, disk)?),
    };
    let place = (*opened.trust.election_id(), unit);
    let rules = opened.trust.election().rules_version;
    // From rules version 2, a unit closed by mistake can resume voting, so its "last" batch may be followed by more.
    let mut goes_on = false;
    if let Some(part) = earlier.as_mut().filter(|part| rules > 1 && part.complete && number > part.batches) {
        (part.complete, goes_on) = (false, true);
    }
    // Programs that predate rules version 3 use the seed directly. Do the same, so that a unit that started with one
    // can continue.
    let as_it_is = rules < 3;
    let seed = seed(files.seed, disk)?;
    let seed = if as_it_is { seed } else { seed.of_unit(&place.0, unit) };
    let made = Part::with_batch(place, earlier.as_ref(), seed, known, &counts, (number, last));
    let (part, batch) = made.map_err(|error| unfit(files.part, error))?;
    if as_it_is {
        serves_one_unit(files.seed, place, earlier.is_none(), disk)?;
    }
    let draft = scribe(opened).draft(scope, signers, &batch).map_err(failed)?;
    // If the node does not respond, its ledger may already have the batch, so fail. The command can safely be rerun.
    let answer = answer_of(opened, draft.record(), 1, None, language)?;
    // Only the ledger knows whether the unit has really resumed.
    if goes_on && answer.as_ref().is_none_or(is_after_last) {
        return Err(unfit(files.part, CountingError::AfterLast));
    }
    keep(&part, files.part, disk)?;
    answer.and_then(|answer| recorded(&answer, number)).map_or(Ok(draft), Err)
}

/// Stops a unit from starting with a seed that another unit uses, as recorded in a file next to the seed.
///
/// Before rules version 3, two units with the same seed get the same blindings, and so do a rehearsal and the real
/// election.
fn serves_one_unit(seed: &Path, (election, unit): (ElectionId, UnitId), begins: bool, disk: &Arc<dyn Disk>) -> Done {
    let mut note = seed.as_os_str().to_owned();
    note.push(".unit");
    let note = PathBuf::from(note);
    let own = format!("{election} {unit}\n");
    match disk.read(&note, 200) {
        Ok(there) if there == own.as_bytes() => Ok(()),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            // A read-only medium must not stop a unit from counting.
            let _ = disk.replace(&note, own.as_bytes());
            Ok(())
        }
        // The unit has already committed batches with this seed and cannot switch to another.
        _ if !begins => Ok(()),
        _ => {
            let seed = seed.display();
            let note = note.display();
            Err(said!(
                "{seed} belongs to another unit, as {note} says. With one seed for both, the ledger would show how single \
                 papers were filled in: make another one (tamga record seed). If that unit was named by mistake, delete \
                 {note}",
                seed,
                note
            ))
        }
    }
}

fn is_after_last(answer: &DraftAnswer) -> bool {
    answer.refusal.as_ref().is_some_and(|refusal| refusal.code == Refusal::BatchAfterLast.number())
}

/// Returns an error if the ledger already has this batch. That happens if the connection dropped before the verdict, or
/// a lost part is being recreated.
///
/// A second record would count the ballots twice, and no part could open the unit's totals any more. If its counts
/// differed, the two commitments would also reveal the difference.
fn recorded(answer: &DraftAnswer, number: u32) -> Option<Failure> {
    if is_after_last(answer) {
        return Some(said!(
            "the unit's last batch is in the ledger already: nothing was drafted, only the part was made again"
        ));
    }
    let gap = answer.flags.iter().find(|flag| flag.code == FlagCode::BatchNumberGap.number())?;
    let last = gap.detail.filter(|last| *last >= u64::from(number))?;
    Some(said!(
        "batch {number} of this unit is in the ledger already, and its papers would count twice: nothing was drafted, only the part \
         was made again. Papers that were counted since are batch {next}",
        number,
        next = last.saturating_add(1)
    ))
}

fn no_cell(path: &Path, number: u32) -> Failure {
    let path = path.display();
    said!("{path}: no cell {number}", path, number)
}

/// Audits the ledger and returns its state. Fails if the embargo has not ended.
fn audit_after_embargo(opened: &Opened<'_>, scope: Scope, output: &Output) -> Result<State, Failure> {
    let (_, state) = audited(NAME, opened, Language::En, output)?;
    // If an act has extended voting, the embargo lasts until the extension ends.
    let embargo_ms = state.election().map_or(u64::MAX, |election| election.embargo_ms);
    let embargo_ms = match has_rules_4(opened) {
        true => state.embargo_end_ms(scope, SystemClock.now_ms()),
        false => state.legal().extended_until_ms.into_values().fold(embargo_ms, u64::max),
    };
    if SystemClock.now_ms() < embargo_ms { Err(embargoed(embargo_ms)) } else { Ok(state) }
}

/// Returns the error for counts that are still under embargo.
pub(crate) fn embargoed(embargo_ms: u64) -> Failure {
    let ends = time_in_words(embargo_ms);
    said!("counts are not shown before the embargo ends: {ends}", ends)
}

/// Opens a unit's own count.
pub(crate) fn own_opening(
    path: &Path,
    scope: Scope,
    opened: &Opened<'_>,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Result<TotalOpening, Failure> {
    let Scope::Unit(unit) = scope else {
        return Err(said!("an opening is a unit's: give --station and --unit"));
    };
    let part = part(path, opened, disk)?;
    let other = || {
        let path = path.display();
        said!(
            "{path}: it is not the part of this unit's batches with the last one: {part}",
            path,
            part = format_args!("{:?}", part)
        )
    };
    if (part.unit, part.basis) != (unit, Basis::Machine) {
        return Err(other());
    }
    let state = audit_after_embargo(opened, scope, output)?;
    if !part.is_whole(&state) {
        return Err(other());
    }
    let (papers, commitment) = state.own_cell_to_open(unit).map_err(|refusal| refused(refusal, None))?;
    let home = state.definition().shown_constituency(unit.station);
    let opening = part.opening(home).ok_or_else(|| no_cell(path, home))?;
    check(opening, papers, &commitment, path)?;
    Ok(opening.body())
}

/// Opens the national total of a constituency's cells that are not shown individually.
pub(crate) fn total(
    paths: &[PathBuf],
    side: BasisSide,
    scope: Scope,
    opened: &Opened<'_>,
    disk: &Arc<dyn Disk>,
    output: &Output,
) -> Result<TotalOpening, Failure> {
    require_parts(opened)?;
    let Scope::Constituency(number) = scope else {
        return Err(said!("a total has a --constituency"));
    };
    let basis = match side {
        BasisSide::Machine => Basis::Machine,
        BasisSide::Hand => Basis::Hand,
    };
    let state = audit_after_embargo(opened, scope, output)?;
    let legal = state.legal();
    let known = state.definition().constituency(number);
    known.ok_or_else(|| no_constituency(number))?;
    // The commission first needs to know which units have no cell yet.
    let covered = state
        .remote_cells_to_open(basis, number, &legal)
        .map_err(|refusal| refused(refusal, Some(waiting(&state, basis, number))))?;
    let (mut sum, mut added): (Aggregator, Vec<UnitId>) = (Aggregator::new(basis, number), Vec::new());
    // Collect every unusable part in one run, because each run has to audit the ledger.
    let mut unusable: Vec<(Option<UnitId>, Failure)> = Vec::new();
    for path in paths {
        let part = match part(path, opened, disk) {
            Ok(part) => part,
            Err(why) => {
                unusable.push((None, why));
                continue;
            }
        };
        if legal.is_annulled(part.unit) {
            eprintln!("tamga: unit {} is annulled and not in the sum", part.unit);
            continue;
        }
        // A unit may have encrypted its part twice. One valid copy is enough.
        if added.contains(&part.unit) {
            continue;
        }
        match hidden_count(&part, path, &state, (basis, number)) {
            Ok(opening) => {
                if let Some(opening) = opening {
                    sum.add(opening).map_err(|error| unfit(path, error))?;
                }
                added.push(part.unit);
            }
            Err(why) => unusable.push((Some(part.unit), why)),
        }
    }
    unusable.retain(|(unit, _)| unit.is_none_or(|unit| !added.contains(&unit)));
    // A unit that the commission closed before its first batch has committed nothing, so it has no part and needs none.
    let nothing = tamga_ledger::commitment::sum(&[]);
    let missing: Vec<String> = state
        .definition()
        .units()
        .filter(|unit| !legal.is_annulled(*unit) && !added.contains(unit))
        .filter(|unit| !unusable.iter().any(|(named, _)| *named == Some(*unit)))
        .filter(|unit| matches!(state.hidden_cell(basis, *unit, number), Some(Some((_, cell))) if cell != nothing))
        .map(|unit| unit.to_string())
        .collect();
    if !missing.is_empty() {
        let units = missing.join(", ");
        unusable.push((None, said!("the parts of these units are missing: {units}", units)));
    }
    if !unusable.is_empty() {
        return Err(together(unusable.into_iter().map(|(_, why)| why)));
    }
    let opening = sum.opening().ok_or_else(|| said!("no unit has a cell that is to be summed"))?;
    let all = tamga_ledger::commitment::sum(&covered.commitments);
    check(&opening, covered.papers, &all, Path::new("the sum of the parts"))?;
    let papers = apart(&state, number, &legal);
    if basis == Basis::Machine && papers > 0 && !state.may_show(papers) {
        eprintln!(
            "tamga: {}",
            say!(
                output.language(),
                "WARNING: constituency {number} has papers that are in one of its two totals only, by machine or by hand \
                 ({papers}): both totals together show how these were filled in. The one by machine is preliminary, and can \
                 stay closed",
                number,
                papers
            )
        );
    }
    Ok(opening.body())
}

/// Returns a part's contribution to the national total, or `None` if the unit's count is shown individually.
fn hidden_count<'a>(
    part: &'a Part,
    path: &Path,
    state: &State,
    (basis, number): (Basis, u32),
) -> Result<Option<&'a Opening>, Failure> {
    let file = path.display();
    if part.basis != basis {
        return Err(said!("{file}: it is of the other count: machine and hand are summed apart", file));
    }
    match state.hidden_cell(basis, part.unit, number) {
        None => Err(said!("{file}: unit {unit} has no cell in the ledger", file, unit = part.unit)),
        // A count that is shown individually must not be added, or the total would not match its commitment.
        Some(None) => Ok(None),
        Some(Some((papers, commitment))) => {
            let opening = part.opening(number).ok_or_else(|| no_cell(path, number))?;
            check(opening, papers, &commitment, path).map(|()| Some(opening))
        }
    }
}

/// Counts the ballots that are in only one of a constituency's two totals, among units with a hand protocol.
fn apart(state: &State, constituency: u32, legal: &Legal) -> u64 {
    let opened = state.remote_openings(Basis::Hand, constituency).last();
    let is_out = |basis: Basis, unit: UnitId| match opened.filter(|_| basis == Basis::Hand) {
        Some(opened) => opened.without.contains(&unit),
        None => legal.is_annulled(unit),
    };
    let papers = |basis: Basis, unit: UnitId| match state.hidden_cell(basis, unit, constituency) {
        Some(Some((papers, _))) if !is_out(basis, unit) => papers,
        _ => 0,
    };
    let units = state.definition().units();
    let by_hand = units.filter(|unit| state.hidden_cell(Basis::Hand, *unit, constituency).is_some());
    by_hand.map(|unit| papers(Basis::Machine, unit).abs_diff(papers(Basis::Hand, unit))).sum()
}

/// Units whose cell is not in the ledger yet.
fn waiting(state: &State, basis: Basis, constituency: u32) -> Vec<String> {
    let legal = state.legal();
    let lacking = state.definition().units().filter(|unit| !legal.is_annulled(*unit));
    let lacking =
        lacking.filter(|unit| state.is_due(*unit, basis) && state.hidden_cell(basis, *unit, constituency).is_none());
    lacking.map(|unit| unit.to_string()).collect()
}

fn refused(refusal: Refusal, waiting: Option<Vec<String>>) -> Failure {
    let units = waiting.filter(|units| refusal == Refusal::CoverageIncomplete && !units.is_empty());
    said_in(|language| {
        let code = refusal.slug();
        let text = language.say(refusal.text());
        let refused = say!(language, "the ledger would refuse it ({code}): {text}", code, text);
        match &units {
            Some(units) => refused + &say!(language, " Waiting for units {units}.", units = listed(units)),
            None => refused,
        }
    })
}

fn check(opening: &Opening, papers: u64, commitment: &Commitment, path: &Path) -> Done {
    let opens = verify_opening(commitment, &opening.counts, opening.blinding.reveal()).is_ok();
    if opens && opening.papers() == papers {
        return Ok(());
    }
    let path = path.display();
    let number = opening.constituency;
    let here = opening.papers();
    Err(said!(
        "{path}: it does not open what the ledger holds of constituency {number} ({papers} papers in the ledger, \
         {here} here)",
        path,
        number,
        papers,
        here
    ))
}
