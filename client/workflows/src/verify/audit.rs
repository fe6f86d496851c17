//! `tamga audit`: verifies a whole ledger and prints the findings.

use super::audit_chain::{ReplacedLedger, Succession};
use super::bundle::{load_documents, verify_bundle};
use crate::support::audit::{audit_headline, finding_lines, report_to_value};
use crate::support::audit_cache::CommandAudit;
use crate::support::checkpoint_view::CheckpointView;
use crate::support::corrections::{CORRECTION_FOLDER, CorrectionChain};
use crate::support::error::{CliResult, Failure, describe_failure};
use crate::support::options::{AuditCacheOptions, SourceOptions};
use crate::support::session::Session;
use crate::support::source::{open_source, scratch_space};
use crate::verify::options::AuditOptions;
use serde::Serialize;
use serde_json::{Value, json};
use std::path::Path;
use tamga_labels::assessment::{EvidenceSummary, terms};
use tamga_labels::status::result_heading;
use tamga_ledger::audit::{NotProven, Report};
use tamga_ledger::court::{COURT_BYTES_MAX, CourtBundle};
use tamga_ledger::results::ContestStatus;
use tamga_ledger::state::RecordedRelease;
use tamga_ledger::succession::Link;
use tamga_ledger::tally::CertainResult;
use tamga_ledger::time::StepBack;
use tamga_paper_audit::AuditStatus;
use tamga_verify::documents::{DocumentReport, check_documents};
use tamga_verify::report::audit::{
    AuditPage, paper_audit_summary, program_word, render_audit, sentence, step_back_sentence,
};
use tamga_verify::report::notes::LedgerNotes;
use tamga_verify::report::{Program, programs, summary_lines};
use tamga_verify::verify::{CertainView, Refutation, VerifyError, open_for_audit};
use tamga_words::{Language, say};

#[derive(Serialize)]
struct AuditOutput {
    checkpoint: CheckpointView,
    confidential: bool,
    /// A sentence that explains why the audit cache was not used or not saved.
    #[serde(skip_serializing_if = "Option::is_none")]
    memory_unused: Option<String>,
    /// The software that each node claims to run (from rules version 2).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    programs: Vec<Program>,
    /// The software releases that the organisations have approved, oldest first. Empty unless the audit passed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    releases: Vec<ApprovedRelease>,
    /// The entries whose timestamp is earlier than that of the preceding entry.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    steps_back: Vec<StepBack>,
    /// The certain result of each constituency. Empty unless the audit passed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    certain: Vec<CertainResult>,
    /// The assessment of those results. Empty unless the audit passed.
    assessment: EvidenceSummary,
    /// The stage, standing and outcome of each contest. Empty unless the audit passed.
    statuses: Vec<ContestStatus>,
    /// The paper audit's sample, discrepancies and risk, if one was planned and the ledger passed its audit.
    #[serde(skip_serializing_if = "Option::is_none")]
    paper_audit: Option<AuditStatus>,
    /// The notes about figures and keys that break no rule. Absent unless the audit passed.
    #[serde(skip_serializing_if = "Option::is_none")]
    notes: Option<LedgerNotes>,
    /// The missing and altered files. Absent unless the audit passed and the files could be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    documents: Option<DocumentReport>,
    #[serde(flatten)]
    succession: Succession,
    audit: Value,
}

/// An approved software release. `packaging/rebuild.py` compares rebuilt programs with its digests.
#[derive(Serialize)]
struct ApprovedRelease {
    leaf: u64,
    version: String,
    digests: Vec<String>,
}

impl From<&RecordedRelease> for ApprovedRelease {
    fn from(release: &RecordedRelease) -> Self {
        let digests = release.digests.iter().map(ToString::to_string).collect();
        Self { leaf: release.leaf, version: release.version.clone(), digests }
    }
}

/// Audits the ledger, and then each correction that replaces it. The report is that of the last one.
pub fn run(arguments: &AuditOptions, session: &Session) -> CliResult {
    let place = &arguments.place;
    if let Ok(bytes) = session.disk().read(Path::new(&place.source), COURT_BYTES_MAX as u64)
        && CourtBundle::is_one(&bytes)
    {
        // Auditing a court bundle is the same as verifying it, which re-derives everything that it can.
        let pinned = &place.pinned.genesis;
        let page = arguments.html.as_deref();
        let bundle = CourtBundle::from_bytes(&bytes).map_err(VerifyError::from)?;
        let documents = load_documents(Path::new(&place.source), bytes, session.disk())?;
        return verify_bundle("audit", &bundle, &documents, pinned, page, session);
    }
    let mut place = place.clone();
    let mut memory = arguments.memory.clone();
    let mut chain = CorrectionChain::default();
    let mut replaced = Vec::new();
    while let Some(link) = audit_ledger(arguments, (&place, memory.as_deref()), &mut replaced, session)? {
        place = chain.follow(&place, &link, session)?;
        memory = memory.map(|folder| folder.join(CORRECTION_FOLDER));
    }
    Ok(())
}

/// Audits one ledger with the given cache, and prints the report. A sound ledger that has been replaced is added to
/// `replaced` instead, and its link is returned.
#[allow(clippy::disallowed_fields, reason = "the report describes a ledger that fails its audit too")]
fn audit_ledger(
    arguments: &AuditOptions,
    (place, memory): (&SourceOptions, Option<&Path>),
    replaced: &mut Vec<ReplacedLedger>,
    session: &Session,
) -> Result<Option<Link>, Failure> {
    let source = open_source(&place.source, session)?;
    let opened = open_for_audit(&*source, &place.pinned.genesis)?.with_scratch(scratch_space(session.disk()));
    // An audit starts from the beginning unless it is given a cache. Later queries resume from its result.
    let cache =
        AuditCacheOptions { afresh: memory.is_none(), memory: memory.map(Path::to_owned), past: arguments.past };
    let (mut audited, checkpoint) = CommandAudit::new(&opened, &cache, None, session)?.run()?;
    if let Some(ledger) = ReplacedLedger::from_state(&audited.state).filter(|_| audited.report.is_ledger_sound()) {
        let link = ledger.link.clone();
        replaced.push(ledger);
        return Ok(Some(link));
    }
    let links = if audited.report.is_ledger_sound() { audited.state.links() } else { Vec::new() };
    let succession = Succession::gather(&opened.trust, links, std::mem::take(replaced), session)?;
    if audited.state.definition().is_protocols_only() {
        // Such a ledger has no devices, hidden counts or confidential bodies.
        audited
            .report
            .not_proven
            .retain(|what| !matches!(what, NotProven::Devices | NotProven::ClosedCells | NotProven::Withheld));
    }
    let report = &audited.report;
    let programs = programs(&audited.state);
    let certain = CertainView::new(&audited.state);
    let notes = report.ok.then(|| LedgerNotes::new(&audited.state, &opened));
    let documents = (report.ok && !arguments.no_documents).then(|| check_documents(&audited.state, &*source));
    let warn = |error| session.print_notice(&describe_failure(&Failure::from(error), session.language()));
    let documents = documents.and_then(|checked| checked.map_err(warn).ok());
    session.deliver_page(arguments.html.as_deref(), || {
        let election = checkpoint.election.to_string();
        let about = AuditPage {
            title: &tamga_labels::parallel::words::title(opened.trust.election()),
            election: &election,
            rehearsal: checkpoint.rehearsal,
            source: source.name(),
            organisations: &checkpoint.organisations,
            organisations_of: checkpoint.organisations_of,
            policy_epoch: checkpoint.policy_epoch,
            version: env!("CARGO_PKG_VERSION"),
            report,
        };
        let linked = |language| succession.describe(language);
        render_audit(&about, &audited.state, &certain, (notes.as_ref(), &linked), documents.as_ref())
    })?;
    let definition = audited.state.definition();
    let result = if report.ok { summary_lines(&certain, definition, session.language()) } else { Vec::new() };
    let paper_audit = tamga_paper_audit::status(&audited.state).filter(|_| report.ok);
    let paper = paper_audit.as_ref().map(|status| paper_audit_summary(status, definition, session.language()));
    let heading = result_heading(&certain.statuses, session.language());
    let sections = [
        (heading.as_str(), result),
        (session.language().say("Linked ledgers"), succession.describe(session.language())),
        (session.language().say("Paper audit"), paper.unwrap_or_default()),
        (
            session.language().say("Documents"),
            documents.as_ref().map(|report| report.lines(arguments.findings, session.language())).unwrap_or_default(),
        ),
        (
            session.language().say("Worth checking"),
            notes.as_ref().map(|notes| notes.lines(session.language())).unwrap_or_default(),
        ),
    ];
    let content = AuditOutput {
        checkpoint,
        confidential: audited.confidential,
        memory_unused: audited.memory_unused,
        programs,
        releases: if report.ok { audited.state.releases().iter().map(Into::into).collect() } else { Vec::new() },
        steps_back: audited.state.steps_back().to_vec(),
        certain: if report.ok { certain.constituencies } else { Vec::new() },
        assessment: if report.ok { certain.assessment } else { EvidenceSummary::default() },
        statuses: if report.ok { certain.statuses } else { Vec::new() },
        paper_audit,
        notes,
        documents,
        succession,
        audit: report_to_json(report),
    };
    let text = || format_audit(&content, report, &sections, arguments.findings, session);
    if !report.ok {
        return Err(session.report_failed_check("audit", Refutation::from_report(report), &content, text));
    }
    session.print_verified("audit", &content, text);
    Ok(None)
}

/// Converts the report to JSON, adding human-readable sentences in all three languages.
fn report_to_json(report: &Report) -> Value {
    let sentences = |say: &dyn Fn(Language) -> String| json!({ "ky": say(Language::Ky), "ru": say(Language::Ru), "en": say(Language::En) });
    let mut value = report_to_value(report);
    if let Some(findings) = value.get_mut("findings").and_then(Value::as_array_mut) {
        for (shown, finding) in findings.iter_mut().zip(&report.findings) {
            shown["sentence"] = sentences(&|language| sentence(finding, language));
        }
    }
    let limits = report.not_proven.iter();
    let limit = |what: &NotProven| {
        let sentence = sentences(&|language| language.say(what.text()).to_owned());
        json!({ "what": what, "sentence": sentence })
    };
    value["not_proven"] = limits.map(limit).collect();
    value
}

fn format_audit(
    content: &AuditOutput,
    report: &Report,
    sections: &[(&str, Vec<String>)],
    listed: usize,
    session: &Session,
) -> String {
    let language = session.language();
    let first = format!("{}  {}: {}", audit_headline(report, language), language.say("entries"), report.entries);
    let mut lines =
        vec![terms::qualify(&first, content.assessment.standing(), language), content.checkpoint.describe(language)];
    lines.extend(content.memory_unused.as_ref().map(|why| language.translate_error(why)));
    lines.extend(finding_lines(report, listed, session));
    lines.extend(content.steps_back.iter().map(|step| step_back_sentence(step, language)));
    for (title, section) in sections.iter().filter(|(_, section)| !section.is_empty()) {
        lines.push(format!("{title}:"));
        lines.extend(section.iter().map(|line| format!("  {line}")));
    }
    if report.verdicts_not_rederived > 0 {
        let what = language.say(
            "verdicts on identifications taken on trust, because their confidential bodies are not public yet, or no \
             longer",
        );
        lines.push(format!("{what}: {}", report.verdicts_not_rederived));
    }
    // Until a release is approved, no node can run one.
    let unapproved = content.programs.iter().filter(|one| one.sha256.is_some() && one.release.is_none());
    let nodes: Vec<String> = unapproved.map(|one| format!("{} ({})", one.node, one.organisation)).collect();
    if !nodes.is_empty() && !content.releases.is_empty() {
        lines.push(say!(language, "These nodes do not report an approved release: {nodes}.", nodes = nodes.join(", ")));
    }
    if session.is_verbose() {
        lines.extend(list_details(content, report, language));
    } else {
        let limit =
            language.say("An audit checks the records, not the paper ballots. Add --verbose for its other limits.");
        lines.push(limit.to_owned());
    }
    lines.join("\n  ")
}

/// Lists what was checked, the nodes' software, and what the audit does not prove.
fn list_details(content: &AuditOutput, report: &Report, language: Language) -> Vec<String> {
    let fit = language.say("published checkpoints that match");
    let looked_at = language.say("checked in the archive");
    let mut lines = vec![match report.checkpoints_archived {
        0 => format!("{fit}: {}", report.checkpoints_confirmed),
        all => format!("{fit}: {}; {looked_at}: {all}", report.checkpoints_confirmed),
    }];
    if report.stubs > 0 {
        let what = language.say("rejected records whose content must not be shown");
        lines.push(format!("{what}: {}", report.stubs));
    }
    if !content.programs.is_empty() {
        let what = language.say("software that the nodes run (as they report it)");
        lines.push(format!("{what}:"));
        lines.extend(content.programs.iter().map(|program| {
            let description = program_word(program, language);
            let digest = program.sha256.as_deref().unwrap_or_default();
            format!("  - {} {}: {description} {digest}", program.node, program.organisation).trim_end().to_owned()
        }));
    }
    lines.push(format!("{}:", language.say("this audit does not prove")));
    lines.extend(report.not_proven.iter().map(|what| format!("  - {}", language.say(what.text()))));
    lines
}
