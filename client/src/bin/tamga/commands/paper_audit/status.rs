//! `tamga paper-audit status`: the sample, the risk, and what is to be done next.

use super::args::StatusArgs;
use super::{NAME, with_audited_ledger};
use crate::support::checkpoint_view::CheckpointView;
use crate::support::error::{CliResult, Failure, usage_error};
use crate::support::session::Session;
use crate::support::spreadsheet::SpreadsheetFile;
use serde::Serialize;
use tamga_labels::assessment::EvidenceFormatter;
use tamga_labels::places::unit_code;
use tamga_ledger::definition::Definition;
use tamga_ledger::state::State;
use tamga_paper_audit::{AuditStatus, Decision, PendingCount, Recount, pending_counts, recounts_called_for, words};
use tamga_spreadsheets::Table;
use tamga_verify::report::audit::paper_audit_details;
use tamga_verify::report::{Stamp, all_result_tables};
use tamga_verify::verify::{CertainView, FailureKind, results};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct StatusOutput<'a> {
    checkpoint: CheckpointView,
    paper_audit: &'a AuditStatus,
    pending_counts: Vec<PendingCount>,
    recounts: Vec<Recount>,
    /// The constituencies whose outcome is doubtful, whatever the sample has found.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    doubtful: Vec<u32>,
}

pub(super) fn print_status(arguments: &StatusArgs, session: &Session) -> CliResult {
    let file = SpreadsheetFile::from_args(&arguments.sheet)?;
    let language = session.language();
    with_audited_ledger(&arguments.place, &arguments.cache, session, |_, checkpoint, state| {
        let certain = CertainView::new(state);
        let status = certain.paper_audit.as_ref().ok_or_else(|| {
            usage_error!("cli.no_paper_audit", "no paper audit has been planned: start with tamga paper-audit plan")
        })?;
        if let Some(file) = file {
            file.write(&build_tables(state, &certain, &checkpoint, language), session.disk())?;
        }
        let doubtful: Vec<_> = certain.constituencies.iter().filter(|result| !result.doubts.is_empty()).collect();
        let content = StatusOutput {
            checkpoint,
            paper_audit: status,
            pending_counts: pending_counts(state, status),
            recounts: recounts_called_for(state, status),
            doubtful: doubtful.iter().map(|result| result.constituency).collect(),
        };
        session.print(NAME, status.decision.slug(), &content, || {
            let mut lines = paper_audit_details(status, state.definition(), language);
            lines.extend(describe_next_steps(&content, state.definition(), language));
            let disputed = certain.assessment.contests.iter().filter(|contest| contest.dispute.is_some());
            lines.extend(
                disputed.flat_map(|one| EvidenceFormatter::new(state.definition(), language).describe_contest(one)),
            );
            lines.push(content.checkpoint.describe(language));
            lines.join("\n  ")
        });
        match status.decision {
            Decision::Confirmed => Ok(()),
            Decision::NotConfirmed => Err(Failure::Reported(FailureKind::Refuted)),
            _ => Err(Failure::Reported(FailureKind::Unchecked)),
        }
    })
}

/// Returns the audit's tables from the export. The sample comes first, because a CSV file gets only one table.
fn build_tables(state: &State, certain: &CertainView, checkpoint: &CheckpointView, language: Language) -> Vec<Table> {
    let stamp = Stamp {
        election: checkpoint.election.to_string(),
        size: checkpoint.size,
        sha256: checkpoint.sha256.clone(),
        rehearsal: checkpoint.rehearsal,
    };
    let tables = all_result_tables(&results(state), certain, state.definition(), &stamp, language);
    tables.into_iter().rev().filter(|(name, _)| name.starts_with(NAME)).map(|(_, table)| table).collect()
}

fn describe_next_steps(content: &StatusOutput<'_>, definition: &Definition, language: Language) -> Vec<String> {
    let mut lines = Vec::new();
    let second = content.pending_counts.iter().filter(|count| count.is_second);
    let units = second.map(|count| unit_code(definition, count.unit)).collect::<Vec<_>>().join(", ");
    if !units.is_empty() {
        lines.push(say!(language, "Units for another board to count again: {units}", units));
    }
    let count = content.pending_counts.iter().filter(|count| count.is_optional && !count.is_second).count();
    if count > 0 {
        lines.push(say!(language, "Further units that boards could count to confirm the outcome: {count}", count));
    }
    if !content.recounts.is_empty() {
        lines.push(language.say("Recounts that the audit calls for:").to_owned());
        let describe = |one: &Recount| {
            format!("  - {}: {}", unit_code(definition, one.unit), words::finding(language, Some(one.finding)))
        };
        lines.extend(content.recounts.iter().map(describe));
    }
    lines
}
