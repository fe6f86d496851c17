//! `tamga audit`: verifies a whole ledger and prints the findings.

use crate::args::{Audit, Going};
use crate::bundle;
use crate::failure::{Done, Failure};
use crate::governance::write;
use crate::memory::judge;
use crate::output::{CheckpointView, Output, open_source, scratch, standing};
use serde::Serialize;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use tamga_client::evidence::Language;
use tamga_client::report::audit::{
    Page, class_name, not_proven, page_with_result, program_word, sentence, step_back_sentence,
};
use tamga_client::report::{Program, programs, summary_lines};
use tamga_client::verify::{CertainView, Opened, VerifyError, Weight};
use tamga_ledger::audit::{Check, Finding, Report};
use tamga_ledger::court::{COURT_BYTES_MAX, CourtBundle};
use tamga_ledger::tally::CertainResult;
use tamga_ledger::time::StepBack;
use tamga_platform::disk::Disk;

#[derive(Serialize)]
struct Content {
    checkpoint: CheckpointView,
    confidential: bool,
    /// A sentence that explains why the audit cache was not used or not saved.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_unused: Option<String>,
    /// The program that each node claims to run (rules version 2).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    programs: Vec<Program>,
    /// Every entry that is dated before the previous one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    steps_back: Vec<StepBack>,
    /// The certain result of each constituency. Empty unless the audit passed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    certain: Vec<CertainResult>,
    audit: Value,
}

pub(crate) fn run(arguments: &Audit, disk: &Arc<dyn Disk>, output: &Output) -> Done {
    let place = &arguments.place;
    if let Ok(bytes) = disk.read(Path::new(&place.source), COURT_BYTES_MAX as u64)
        && CourtBundle::is_one(&bytes)
    {
        // Auditing a court bundle is the same as verifying it, which re-derives everything that it can.
        let pinned = &place.pinned.genesis;
        let page = arguments.html.as_deref();
        let bundle = CourtBundle::from_bytes(&bytes).map_err(VerifyError::from)?;
        return bundle::verify("audit", &bundle, pinned, page, output.language(), disk, output);
    }
    let source = open_source(&place.source, disk)?;
    let opened = Opened::open(&*source, &place.pinned.genesis)?.with_scratch(scratch(disk));
    // An audit starts from the beginning unless it is given a cache. Later queries resume from its result.
    let going = Going { afresh: arguments.memory.is_none(), memory: arguments.memory.clone() };
    let (audited, checkpoint) = judge(&opened, &going, output)?;
    let report = &audited.report;
    let programs = programs(&audited.state);
    let certain = CertainView::new(&audited.state);
    if let Some(path) = &arguments.html {
        let election = checkpoint.election.to_string();
        let about = Page {
            title: &opened.trust.election().title,
            election: &election,
            rehearsal: checkpoint.rehearsal,
            source: source.name(),
            organisations: &checkpoint.organisations,
            organisations_of: checkpoint.organisations_of,
            policy_epoch: checkpoint.policy_epoch,
            version: env!("CARGO_PKG_VERSION"),
            report,
        };
        write(disk, path, page_with_result(&about, &audited.state, &certain).as_bytes())?;
    }
    let definition = audited.state.definition();
    let result = if report.ok { summary_lines(&certain, definition, output.language()) } else { Vec::new() };
    let content = Content {
        checkpoint,
        confidential: audited.confidential,
        memory_unused: audited.memory_unused,
        programs,
        steps_back: audited.state.steps_back().to_vec(),
        certain: if report.ok { certain.constituencies } else { Vec::new() },
        audit: told(report),
    };
    let text = || text(&content, report, &result, arguments.findings, output.language());
    let (outcome, weight) = outcome(report);
    output.print("audit", outcome, &content, text);
    weight.map_or(Ok(()), |weight| Err(Failure::Shown(weight)))
}

/// Returns the report's machine-readable outcome, and the severity that determines the exit code.
pub(crate) fn outcome(report: &Report) -> (&'static str, Option<Weight>) {
    match (report.ok, report.refutes()) {
        (true, _) => ("verified", None),
        (false, true) => ("refuted", Some(Weight::Refuted)),
        (false, false) => ("unchecked", Some(Weight::Unchecked)),
    }
}

/// Returns the report's headline. A copy with missing files is reported as unchecked, not as refuted.
fn lead(report: &Report, language: Language) -> &'static str {
    if report.ok || report.refutes() {
        return standing(report.ok, language);
    }
    language.say("NOT ALL COULD BE CHECKED")
}

/// Converts the report to JSON, adding human-readable sentences in all three languages.
fn told(report: &Report) -> Value {
    let sentences = |say: &dyn Fn(Language) -> String| json!({ "ky": say(Language::Ky), "ru": say(Language::Ru), "en": say(Language::En) });
    let mut value = serde_json::to_value(report).unwrap_or_default();
    if let Some(findings) = value.get_mut("findings").and_then(Value::as_array_mut) {
        for (shown, finding) in findings.iter_mut().zip(&report.findings) {
            shown["sentence"] = sentences(&|language| sentence(finding, language));
        }
    }
    let limits = report.not_proven.iter();
    let limit = |what: &tamga_ledger::audit::NotProven| json!({ "what": what, "sentence": sentences(&|language| not_proven(*what, language).to_owned()) });
    value["not_proven"] = limits.map(limit).collect();
    value
}

fn text(content: &Content, report: &Report, result: &[String], listed: usize, language: Language) -> String {
    let mut lines = vec![
        format!("{}  {}: {}", lead(report, language), language.say("entries"), report.entries),
        content.checkpoint.line_in(language),
    ];
    let fit = language.say("published checkpoints that fit");
    let looked_at = language.say("of the archive looked at");
    lines.push(match report.checkpoints_archived {
        0 => format!("{fit}: {}", report.checkpoints_confirmed),
        all => format!("{fit}: {}; {looked_at}: {all}", report.checkpoints_confirmed),
    });
    lines.extend(content.memory_unused.as_ref().map(|why| language.fault(why)));
    lines.extend(found(report, listed, language));
    lines.extend(content.steps_back.iter().map(|step| step_back_sentence(step, language)));
    if report.verdicts_not_rederived > 0 {
        let what = language.say(
            "verdicts on identifications that were taken as stated, because their confidential bodies are not public \
             (yet)",
        );
        lines.push(format!("{what}: {}", report.verdicts_not_rederived));
    }
    if report.stubs > 0 {
        let what = language.say("refused records whose content may not be shown");
        lines.push(format!("{what}: {}", report.stubs));
    }
    if !content.programs.is_empty() {
        let what = language.say("with what program the nodes judge (as they state it)");
        lines.push(format!("{what}:"));
        lines.extend(content.programs.iter().map(|program| {
            let said = program_word(program, language);
            let digest = program.sha256.as_deref().unwrap_or_default();
            format!("  - {} {}: {said} {digest}", program.node, program.organisation).trim_end().to_owned()
        }));
    }
    if !result.is_empty() {
        lines.push(format!("{}:", language.say("Result")));
        lines.extend(result.iter().map(|line| format!("  {line}")));
    }
    lines.push(format!("{}:", language.say("not proven by this")));
    lines.extend(report.not_proven.iter().map(|what| format!("  - {}", not_proven(*what, language))));
    lines.join("\n  ")
}

/// Explains that a command shows nothing because the ledger failed its audit.
pub(crate) fn nothing_shown(report: &Report, language: Language) -> String {
    const LISTED: usize = 10;
    let what = language.say("nothing is shown: the audit found");
    let mut lines = vec![format!("{}  {what}", lead(report, language))];
    lines.extend(found(report, LISTED, language));
    lines.join("\n  ")
}

/// Names the first bad entry, then lists the findings. Each has a plain sentence with the technical detail below it.
fn found(report: &Report, listed: usize, language: Language) -> Vec<String> {
    let mut lines = Vec::new();
    // A finding about a checkpoint or a hash file does not point to a bad entry.
    let of_entry = |finding: &&Finding| finding.number < 200 || finding.check == Check::LeafDiffers;
    if let Some(leaf) = report.findings.iter().find(of_entry).and_then(|finding| finding.leaf) {
        lines.push(format!("{}: {leaf}", language.say("first bad entry")));
    }
    for finding in report.findings.iter().take(listed) {
        let class = class_name(finding.class, language);
        lines.push(format!("({}, {class}) {}", finding.number, sentence(finding, language)));
        lines.push(format!("  {}", finding.text));
    }
    let more = report.findings_total.saturating_sub(report.findings.len().min(listed) as u64);
    if more > 0 {
        lines.push(format!("… {} {more}", language.say("and more findings:")));
    }
    lines
}
