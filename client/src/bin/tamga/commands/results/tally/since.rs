//! `tamga results --since` shows what has changed since a given time, and the acts recorded since then.

use super::constituency::constituency_heading;
use crate::commands::results::args::ResultsArgs;
use crate::support::audit::require_audit_with_earlier;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, library_error, unknown_constituency};
use crate::support::session::Session;
use serde::Serialize;
use std::fmt::Write as _;
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::zone::Zone;
use tamga_ledger::definition::Definition;
use tamga_ledger::entry::Entry;
use tamga_ledger::tally::ContestFigures;
use tamga_ledger::tree::{TILE_WIDTH, TreeSize};
use tamga_verify::verify::{ActView, CertainView, VerifiedSource, results};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct ChangesOutput {
    checkpoint: CheckpointView,
    /// The number of entries that the ledger had at the requested time.
    since_size: u64,
    /// The timestamp of the last entry at or before the requested time, in milliseconds since the Unix epoch.
    since_ms: u64,
    /// The acts that were recorded after the requested time.
    acts: Vec<ActView>,
    /// The constituencies whose figures changed.
    constituencies: Vec<ConstituencyChange>,
    /// The constituencies whose present outcome needs a warning, whether or not their figures changed.
    doubtful: Vec<u32>,
}

#[derive(Serialize)]
struct ConstituencyChange {
    before: ContestFigures,
    after: ContestFigures,
}

/// Finds the ledger's size at `time_ms` by binary search. Entry times never decrease.
fn size_at(opened: &VerifiedSource<'_>, time_ms: u64) -> Result<TreeSize, Failure> {
    let size = opened.size();
    let times = |index: u64| -> Result<Vec<u64>, Failure> {
        let bundle = opened.files.entries(index, size).map_err(library_error)?;
        bundle.entries.iter().map(|entry| Ok(Entry::from_bytes(entry).map_err(library_error)?.time_ms)).collect()
    };
    let mut from = 0;
    let mut to = size.get().div_ceil(TILE_WIDTH);
    // Find the last bundle that starts at or before that time.
    while from + 1 < to {
        let middle = from.midpoint(to);
        if times(middle)?.first().is_some_and(|first| *first <= time_ms) { from = middle } else { to = middle }
    }
    let within = times(from)?.iter().take_while(|time| **time <= time_ms).count() as u64;
    TreeSize::new(from * TILE_WIDTH + within).map_err(library_error)
}

/// Audits the ledger, and shows what has changed in it since `time_ms`.
pub(crate) fn run(arguments: &ResultsArgs, time_ms: u64, opened: &VerifiedSource<'_>, session: &Session) -> CliResult {
    let since = size_at(opened, time_ms)?;
    let (checkpoint, audited) = require_audit_with_earlier(&arguments.cache, Some(since), "results", opened, session)?;
    let definition = audited.state().definition();
    let after = results(audited.state());
    let (before, since_ms) = audited
        .earlier_state()
        .map_or_else(Default::default, |state| (results(state).tally.constituencies, state.time_ms()));
    let is_selected = |row: &&ContestFigures| arguments.constituency.is_none_or(|number| row.constituency == number);
    if let Some(number) = arguments.constituency.filter(|number| definition.constituency(*number).is_none()) {
        return Err(unknown_constituency(number));
    }
    let changed = |after: &ContestFigures| {
        let same = before.iter().find(|one| one.constituency == after.constituency).cloned();
        let before = same.unwrap_or_else(|| ContestFigures::new(after.constituency));
        (before != *after).then(|| ConstituencyChange { before, after: after.clone() })
    };
    let mut evidence = CertainView::new(audited.state()).assessment;
    if let Some(number) = arguments.constituency {
        evidence.retain_constituency(number);
    }
    let changes = ChangesOutput {
        checkpoint,
        since_size: since.get(),
        since_ms,
        acts: after.acts.iter().filter(|act| act.leaf >= since.get()).cloned().collect(),
        constituencies: after.tally.constituencies.iter().filter(is_selected).filter_map(changed).collect(),
        doubtful: evidence.contests.iter().filter(|one| one.dispute.is_some()).map(|one| one.constituency).collect(),
    };
    let language = session.language();
    session.print_verified("results-since", &changes, || {
        let lines = EvidenceFormatter::new(definition, language).describe_all(&evidence, arguments.differences);
        format!("{}\n{}", format_changes(&changes, definition, language), lines.join("\n"))
    });
    Ok(())
}

fn format_changes(changes: &ChangesOutput, definition: &Definition, language: Language) -> String {
    let then = Zone::new(definition).format_time(changes.since_ms);
    let size = changes.since_size;
    let mut text = say!(language, "Changes since {then}, when the ledger had {size} entries\n", then, size);
    if changes.checkpoint.unofficial {
        let _ = writeln!(text, "{}", tamga_labels::parallel::words::notice(language));
    }
    for act in &changes.acts {
        let _ = writeln!(text, "{}", super::format_act(act, definition, language));
    }
    if changes.constituencies.is_empty() {
        let _ = writeln!(text, "{}", language.say("No figures have changed."));
    }
    for ConstituencyChange { before, after } in &changes.constituencies {
        let Some(constituency) = definition.constituency(after.constituency) else { continue };
        let _ = writeln!(text, "\n{}", constituency_heading(constituency, definition, language));
        for (word, before, after) in [
            (language.say("by hand"), &before.hand, &after.hand),
            (language.say("by machine"), &before.machine, &after.machine),
        ] {
            if before == after {
                continue;
            }
            let was = before.coverage;
            let is = after.coverage;
            let _ = writeln!(text, "  {word}: {} {} / {} → {} / {}", language.say("units"), was.n, was.of, is.n, is.of);
            for (place, name) in tamga_labels::positions(constituency, language).into_iter().enumerate() {
                let count = |counts: &[u64]| counts.get(place).copied().unwrap_or(0);
                let was = count(&before.counts);
                let is = count(&after.counts);
                if was != is {
                    let _ = writeln!(text, "    {name:<32} {was:>8} → {is:>8}");
                }
            }
        }
    }
    text
}
