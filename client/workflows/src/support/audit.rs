//! Audits a ledger before a command relies on it, and reports the findings if the audit fails.

use super::audit_cache::CommandAudit;
use super::checkpoint_view::CheckpointView;
use super::error::Failure;
use super::session::{Session, headline};
use crate::support::options::AuditCacheOptions;
use serde::Serialize;
use tamga_ledger::audit::{Check, Finding, Report};
use tamga_ledger::state::State;
use tamga_ledger::tree::TreeSize;
use tamga_verify::report::audit::{class_name, sentence};
use tamga_verify::verify::{FailedAudit, Refutation, SoundLedger, VerifiedSource};
use tamga_words::Language;

/// Returns the audit report's headline. A copy of the ledger with missing files is reported as unchecked, not as
/// refuted.
pub(crate) fn audit_headline(report: &Report, language: Language) -> &'static str {
    if report.ok || Refutation::from_report(report).is_some() {
        return headline(report.ok, language);
    }
    language.say("NOT EVERYTHING COULD BE CHECKED")
}

/// Formats the message that a command prints instead of its output when the ledger fails its audit.
fn format_failed_audit(report: &Report, language: Language, session: &Session) -> String {
    const LISTED: usize = 10;
    let what = language.say("nothing is shown: the audit found");
    let mut lines = vec![format!("{}  {what}", audit_headline(report, language))];
    lines.extend(finding_lines(report, LISTED, session));
    lines.join("\n  ")
}

/// Formats an audit's findings, starting with the index of the first invalid entry. Each finding takes two lines: a
/// plain-language summary and the technical detail.
pub(crate) fn finding_lines(report: &Report, listed: usize, session: &Session) -> Vec<String> {
    let language = session.language();
    let mut lines = Vec::new();
    // A finding about a checkpoint or a hash file does not point to a bad entry.
    let of_entry = |finding: &&Finding| {
        (finding.number < 200 && !finding.check.is_of_outcome()) || finding.check == Check::LeafDiffers
    };
    match Refutation::from_report(report) {
        Some(refutation) => lines.push(refutation.describe(language).to_owned()),
        None if report.is_ledger_sound() => {}
        None => lines.extend(session.suggest_other_source()),
    }
    if let Some(leaf) = report.findings.iter().find(of_entry).and_then(|finding| finding.leaf) {
        lines.push(format!("{}: {leaf}", language.say("first invalid entry")));
    }
    for finding in report.findings.iter().take(listed) {
        let class = class_name(finding.class, language);
        lines.push(format!("({}, {class}) {}", finding.number, sentence(finding, language)));
        lines.push(format!("  {}", finding.text));
    }
    let more = report.findings_total.saturating_sub(report.findings.len().min(listed) as u64);
    if more > 0 {
        lines.push(format!("… {} {more}", language.say("further findings:")));
    }
    lines
}

#[derive(Serialize)]
struct FailedAuditOutput<'a> {
    checkpoint: &'a CheckpointView,
    audit: &'a Report,
}

/// Audits the ledger and returns its state, or fails with the audit's findings. Fails with `VerifyError::Replaced` if a
/// correction has replaced the ledger.
pub fn require_audit(
    command: &str,
    opened: &VerifiedSource<'_>,
    language: Language,
    session: &Session,
) -> Result<(CheckpointView, State), Failure> {
    require_audit_with(&AuditCacheOptions::default(), command, opened, language, session)
}

/// Like [`require_audit`], but with the user's audit cache options.
pub fn require_audit_with(
    cache: &AuditCacheOptions,
    command: &str,
    opened: &VerifiedSource<'_>,
    language: Language,
    session: &Session,
) -> Result<(CheckpointView, State), Failure> {
    let (followed, checkpoint) = CommandAudit::new(opened, cache, None, session)?.follow()?;
    let ledger = report_audit(command, &checkpoint, followed, language, session)?;
    ledger.require_unreplaced()?;
    warn_of_stated_outcomes(&ledger, session);
    Ok((checkpoint, ledger.into_state()))
}

/// Like [`require_audit_with`], but the ledger also has its state at the size `earlier`, if one is given.
pub fn require_audit_with_earlier(
    cache: &AuditCacheOptions,
    earlier: Option<TreeSize>,
    command: &str,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<(CheckpointView, SoundLedger), Failure> {
    let (followed, checkpoint) = CommandAudit::new(opened, cache, earlier, session)?.follow()?;
    let ledger = report_audit(command, &checkpoint, followed, session.language(), session)?;
    ledger.require_unreplaced()?;
    warn_of_stated_outcomes(&ledger, session);
    Ok((checkpoint, ledger))
}

/// Audits a ledger that may have been replaced, for a command that takes no result from it.
pub fn require_any_audit(
    command: &str,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<SoundLedger, Failure> {
    require_any_audit_with_earlier(None, command, opened, session)
}

/// Like [`require_any_audit`], but the ledger also has its state at the size `earlier`, if one is given.
pub(crate) fn require_any_audit_with_earlier(
    earlier: Option<TreeSize>,
    command: &str,
    opened: &VerifiedSource<'_>,
    session: &Session,
) -> Result<SoundLedger, Failure> {
    let (followed, checkpoint) =
        CommandAudit::new(opened, &AuditCacheOptions::default(), earlier, session)?.follow()?;
    let ledger = report_audit(command, &checkpoint, followed, session.language(), session)?;
    warn_of_stated_outcomes(&ledger, session);
    Ok(ledger)
}

/// Prints why the cache was not used. If the audit has failed, prints its findings instead of the command's output.
pub(crate) fn report_audit(
    command: &str,
    checkpoint: &CheckpointView,
    followed: Result<SoundLedger, Box<FailedAudit>>,
    language: Language,
    session: &Session,
) -> Result<SoundLedger, Failure> {
    let ledger = followed.map_err(|failed| report_failed_audit(command, checkpoint, &failed, language, session))?;
    print_cache_notice(ledger.cache_notice(), session);
    Ok(ledger)
}

/// Prints an audit's findings instead of the command's output.
pub(crate) fn report_failed_audit(
    command: &str,
    checkpoint: &CheckpointView,
    failed: &FailedAudit,
    language: Language,
    session: &Session,
) -> Failure {
    print_cache_notice(failed.cache_notice.as_deref(), session);
    let text = format_failed_audit(&failed.report, language, session);
    let content = FailedAuditOutput { checkpoint, audit: &failed.report };
    session.report_failed_check(command, Refutation::from_report(&failed.report), &content, || text)
}

pub(crate) fn print_cache_notice(notice: Option<&str>, session: &Session) {
    if let Some(why) = notice {
        session.print_notice(&session.language().translate_error(why));
    }
}

fn warn_of_stated_outcomes(ledger: &SoundLedger, session: &Session) {
    for finding in ledger.warnings() {
        session.print_notice(&format!("tamga: {}", sentence(finding, session.language())));
    }
}

/// Converts an audit report to JSON.
pub fn report_to_value(report: &Report) -> serde_json::Value {
    serde_json::to_value(report).unwrap_or_default()
}
