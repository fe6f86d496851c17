//! Builds a protocol or a summary table from the numbers on the command line.

use super::counts::read_seed;
use crate::record::day_options::{FiguresOptions, ProtocolOptions};
use crate::support::documents::DocumentFile;
use crate::support::error::{CliResult, Failure, draft_error, library_error, usage_error};
use crate::support::files::hash_file;
use crate::support::ledger::require_definition;
use crate::support::signers::resolve_key_ids;
use std::sync::Arc;
use tamga_author::author::{AuthorError, BrokenRelation, lines_of, swapped_lines};
use tamga_author::counting::{Opening, UnitSeed, hide_cells};
use tamga_author::drafting::{collect_hidden_counts, counts_to_show, order_lines};
use tamga_import::protocols::Unlikely;
use tamga_ledger::definition::Definition;
use tamga_ledger::ids::{Maybe, RecordId};
use tamga_ledger::kinds::{Election, Form, Form as ProtocolForm, LineValue, Protocol, ProtocolBasis, SummaryTable};
use tamga_ledger::record::{Scope, UnitId};
use tamga_platform::disk::Disk;
use tamga_platform::entropy::{OsEntropy, random_bytes};
use tamga_verify::verify::VerifiedSource;
use tamga_words::{Language, say};

/// The reason that a transcription gives for replacing a protocol: a commission's decision.
pub const BY_DECISION: u32 = 4;

/// Returns the protocol form with this code and version. If there is none, the error message lists the election's
/// forms.
pub(super) fn find_form<'a>(definition: &'a Definition, code: &str, version: u32) -> Result<&'a Form, Failure> {
    let all = || {
        definition.forms().values().map(|form| format!("{} {}", form.code, form.version)).collect::<Vec<_>>().join(", ")
    };
    definition.form(code, version).ok_or_else(|| {
        let all = all();
        usage_error!(
            "cli.unknown_form",
            "the election has no form {code} {version}; available forms: {all}",
            code,
            version,
            all
        )
    })
}

/// Returns the form that the user named, or the election's only form.
fn requested_form<'a>(definition: &'a Definition, figures: &FiguresOptions) -> Result<&'a Form, Failure> {
    let mut forms = definition.forms().values();
    match (&figures.form, forms.next(), forms.next()) {
        (Some(code), ..) => find_form(definition, code, figures.form_version),
        (None, Some(only), None) => Ok(only),
        (None, ..) => find_form(definition, "", figures.form_version),
    }
}

/// Returns the figures in the form's line order. Fails if a line is missing, repeated or unknown.
fn lines_from_args(figures: &FiguresOptions, form: &Form) -> Result<Vec<LineValue>, Failure> {
    if !figures.in_order.is_empty() {
        let given = figures.in_order.len();
        let due = form.lines.len();
        if given != due {
            return Err(usage_error!(
                "cli.line_count",
                "lines in the form: {due}, but figures in --lines: {given}",
                due,
                given
            ));
        }
        let mut figures = figures.in_order.iter();
        return Ok(lines_of(form, |_| figures.next().copied().unwrap_or_default()));
    }
    order_lines(form, &figures.lines).map_err(draft_error)
}

/// Fails if the `hidden` counts include enough ballots of the unit's `own` constituency to be shown. No observer's copy
/// could be compared with such a protocol.
fn check_may_hide(election: &Election, own: u32, hidden: &[(u32, Vec<u64>)]) -> CliResult {
    let own_counts = hidden.iter().filter(|(number, _)| *number == own).flat_map(|(_, counts)| counts);
    let ballots = own_counts.copied().fold(0, u64::saturating_add);
    if ballots > 0 && ballots >= u64::from(election.cell_papers_min) {
        return Err(usage_error!(
            "cli.own_counts_hidden",
            "the unit has enough ballots of its own constituency ({ballots}) to show their counts: give them with \
             --counts, not --remote",
            ballots
        ));
    }
    Ok(())
}

/// Fails if too few members are named to sign a hand protocol.
pub(super) fn check_majority(election: &Election, definition: &Definition, unit: UnitId, signers: usize) -> CliResult {
    let quorum = definition.protocol_quorum(election, unit.station);
    if signers < quorum as usize {
        return Err(usage_error!(
            "cli.protocol_needs_majority",
            "a hand protocol needs a majority of the station's seats: name at least {quorum} members with --by",
            quorum
        ));
    }
    Ok(())
}

/// Builds a protocol's body. Also returns the counts and blinding factors of the cells that need a cell proof.
pub fn build_protocol(
    arguments: &ProtocolOptions,
    scope: Scope,
    opened: &VerifiedSource<'_>,
    definition: &Definition,
    disk: &Arc<dyn Disk>,
) -> Result<(Protocol, Vec<Opening>), Failure> {
    let figures = &arguments.figures;
    let Scope::Unit(unit) = scope else {
        return Err(usage_error!("cli.protocol_needs_unit", "a protocol belongs to a unit: pass --station and --unit"));
    };
    let own = Some(definition.shown_constituency(unit.station)).filter(|number| *number > 0);
    let own_counts = counts_to_show(opened.trust.election(), own.unwrap_or(0), &figures.counts).map_err(draft_error)?;
    let basis = arguments.basis;
    let shown = own.filter(|_| !own_counts.is_empty());
    if let Some(own) = own.filter(|_| shown.is_none()) {
        check_may_hide(opened.trust.election(), own, &arguments.remote)?;
    }
    let (cells, openings) = if basis == ProtocolBasis::Machine {
        (Vec::new(), Vec::new())
    } else {
        // Callers require a seed wherever cells with ballots must be opened later.
        let seed = arguments.seed.as_deref().map(|path| read_seed(path, disk)).transpose()?;
        let seed = seed.unwrap_or_else(|| UnitSeed::new(random_bytes(&OsEntropy)));
        let counts = collect_hidden_counts(&arguments.remote, shown).map_err(draft_error)?;
        hide_cells(&seed, opened.trust.election_id(), unit, definition, &counts, shown).map_err(library_error)?
    };
    let form = requested_form(definition, figures)?;
    let body = Protocol {
        form: form.code.clone(),
        form_version: form.version,
        basis: basis.code(),
        lines: lines_from_args(figures, form)?,
        counts: own_counts,
        cells,
        seals: arguments.seals.clone(),
        present: resolve_key_ids(&arguments.present, opened, disk)?,
        dissenting: resolve_key_ids(&figures.dissenting, opened, disk)?,
        explanation: arguments.explanation,
        scan: Maybe(figures.scan.as_deref().map(|path| DocumentFile::read_digest(disk, path)).transpose()?),
        closing_salt: Maybe(None),
    };
    Ok((body, openings))
}

/// Builds the body of a summary table, which adds up the given protocols or other summary tables.
pub(super) fn build_summary_table(
    figures: &FiguresOptions,
    sources: &[RecordId],
    opened: &VerifiedSource<'_>,
    disk: &Arc<dyn Disk>,
) -> Result<SummaryTable, Failure> {
    let definition = require_definition(opened)?;
    let form = requested_form(&definition, figures)?;
    Ok(SummaryTable {
        form: form.code.clone(),
        form_version: form.version,
        sources: sources.to_vec(),
        lines: lines_from_args(figures, form)?,
        counts: figures.counts.clone(),
        dissenting: resolve_key_ids(&figures.dissenting, opened, disk)?,
        scan: Maybe(figures.scan.as_deref().map(|path| hash_file(disk, path)).transpose()?),
    })
}

/// Describes how a protocol fails its form's checks. If swapping two lines would fix the protocol, also names those
/// lines.
pub fn explain_broken_protocol(
    error: &AuthorError,
    form: &ProtocolForm,
    protocol: &Protocol,
    language: Language,
) -> String {
    let mut what = language.translate_error(&error);
    if let AuthorError::RelationsBroken(relations) = error {
        // The error carries its relations as English text, which the catalogue cannot look up.
        for broken @ BrokenRelation { relation, left, right, .. } in relations {
            let number = broken.number.saturating_add(1);
            let translated = say!(
                language,
                "relation R{number} ({relation}) does not hold: {left} against {right}",
                number,
                relation,
                left,
                right
            );
            what = what.replace(&broken.to_string(), &translated);
        }
    }
    match swapped_lines(form, protocol).filter(|_| matches!(error, AuthorError::RelationsBroken(_))) {
        Some((one, other)) => format!("{what}\n{}", Unlikely::Exchanged { one, other }.in_words(language)),
        None => what,
    }
}
