//! Renders the audit report as one HTML file in three languages, without scripts, images or external links.

use super::describe::{check_name, class_name, sentence, step_back_sentence};
use crate::documents::DocumentReport;
use crate::report::HtmlReport;
use crate::report::notes::LedgerNotes;
use crate::report::outcome::summarise;
use crate::report::programs::{Program, programs};
use crate::report::sheet::{details, facts, head, sheet, verify_command};
use crate::verify::CertainView;
use crate::verify::Refutation;
use maud::{Html, html};
use tamga_labels::assessment::terms;
use tamga_labels::names::join_organisations;
use tamga_labels::status::result_heading;
use tamga_ledger::audit::Report;
use tamga_ledger::kinds::{Organisation, Title};
use tamga_ledger::state::State;
use tamga_ledger::time::StepBack;
use tamga_words::Language;

/// An audit report, with the other details needed to render it as a web page.
#[derive(Debug, Clone, Copy)]
pub struct AuditPage<'a> {
    /// The election's name.
    pub title: &'a Title,
    /// The genesis digest that the audit started from.
    pub election: &'a str,
    /// Whether the election is a rehearsal.
    pub rehearsal: bool,
    /// Where the ledger was read from.
    pub source: &'a str,
    /// Organisations that cosigned the latest checkpoint.
    pub organisations: &'a [String],
    /// The number of organisations in the trust policy in force.
    pub organisations_of: usize,
    /// The epoch of the trust policy in force. The genesis record's policy is epoch 0.
    pub policy_epoch: usize,
    /// The version of the program that ran the audit.
    pub version: &'a str,
    /// The audit's findings.
    pub report: &'a Report,
}

/// Renders the audit's page, with the notes about the ledger and the state of its documents. The election's result is
/// included only if the audit passed. `linked` describes the ledgers before and after this one.
#[must_use]
pub fn render_audit(
    about: &AuditPage<'_>,
    state: &State,
    certain: &CertainView,
    (notes, linked): (Option<&LedgerNotes>, &dyn Fn(Language) -> Vec<String>),
    documents: Option<&DocumentReport>,
) -> HtmlReport {
    let programs = programs(state);
    let founders = state.election().map_or(&[][..], |election| &election.organisations[..]);
    let paper_audit = tamga_paper_audit::status(state).filter(|_| about.report.ok);
    sheet(&about.title.ky, |language| {
        let result = if about.report.ok { summarise(certain, state.definition(), language) } else { Vec::new() };
        let result: Vec<_> = result.into_iter().filter(|(_, lines)| !lines.is_empty()).collect();
        let paper = paper_audit.as_ref().map(|status| super::paper_audit_summary(status, state.definition(), language));
        let texts = [
            (language.say("Linked ledgers"), linked(language)),
            (language.say("Paper audit"), paper.unwrap_or_default()),
            (language.say("Documents"), documents.map(|report| report.lines(usize::MAX, language)).unwrap_or_default()),
            (language.say("Worth checking"), notes.map(|notes| notes.lines(language)).unwrap_or_default()),
        ];
        let texts = html! {
            @if !result.is_empty() { h2 { (result_heading(&certain.statuses, language)) } }
            @for (stage, lines) in &result { p.text data-stage=[stage.map(|stage| stage.slug())] { (lines.join("\n")) } }
            @for (title, lines) in texts.iter().filter(|(_, lines)| !lines.is_empty()) {
                h2 { (title) }
                p.text { (lines.join("\n")) }
            }
        };
        let limit = terms::verification_limit(certain.assessment.standing(), language);
        section(about, &programs, state.steps_back(), founders, &texts, limit, language)
    })
}

fn program_table(programs: &[Program], language: Language) -> Html {
    html! {
        p { strong { (language.say("Node software")) ". " } (language.say("The nodes report this themselves; it is not verified.")) }
        table.detail {
            @for program in programs {
                tr {
                    th { (program.node) " " (program.organisation) }
                    td { (program_word(program, language)) }
                    td { code { (program.sha256.as_deref().unwrap_or_default()) } }
                }
            }
        }
    }
}

/// Returns the software release that a node claims to run, or a phrase that explains why none is known.
#[must_use]
pub fn program_word(program: &Program, language: Language) -> String {
    match (&program.release, &program.sha256) {
        (Some(release), _) => release.clone(),
        (None, Some(_)) => language.say("not a release announced by the organisations").to_owned(),
        (None, None) => language.say("not stated").to_owned(),
    }
}

fn section(
    about: &AuditPage<'_>,
    programs: &[Program],
    steps_back: &[StepBack],
    founders: &[Organisation],
    texts: &Html,
    limit: Option<&str>,
    language: Language,
) -> Html {
    let report = about.report;
    html! {
        (head(language.say("Audit of the ledger"), about.title, about.rehearsal, language))
        @if let Some(limit) = limit.filter(|_| report.ok) {
            p.no { (limit) }
        } @else if report.ok {
            p.yes { (language.say("All checks passed: no discrepancies were found.")) }
        } @else if let Some(refutation) = Refutation::from_report(report) {
            p.no { (language.say("Discrepancies found: ")) (report.findings_total) }
            p { (refutation.describe(language)) }
        } @else if report.is_ledger_sound() {
            p.no { (language.say("Not everything could be checked: a stated outcome names an unknown method.")) }
        } @else {
            p.no { (language.say("Not everything could be checked: some files of the copy are missing or contain extra data. Nothing \
                 contradicts what was signed.")) }
        }
        h2 { (language.say("What was audited")) }
        (facts(&ledger(about, founders, language)))
        h2 { (language.say("What was found")) }
        (findings(report, language))
        @for step in steps_back { p { (step_back_sentence(step, language)) } }
        (texts)
        h2 { (language.say("What was checked")) }
        @let names = ["№", language.say("Class"), language.say("Check"), language.say("Findings")];
        table.rows {
            tr.names { @for name in names { th { (name) } } }
            @for check in &report.checks {
                tr.bad[check.findings > 0] {
                    td data-name=(names[0]) { (check.number) }
                    td data-name=(names[1]) { (class_name(check.class, language)) }
                    td data-name=(names[2]) { (check_name(check.check, language)) }
                    td data-name=(names[3]) { (check.findings) }
                }
            }
        }
        h2 { (language.say("What this does not prove")) }
        ul { @for what in &report.not_proven { li { (language.say(what.text())) } } }
        h2 { (language.say("Technical details")) }
        (details(&digests(about, language)))
        @if !programs.is_empty() { (program_table(programs, language)) }
        (verify_command("tamga audit URL --genesis DIGEST", language))
    }
}

fn ledger(about: &AuditPage<'_>, founders: &[Organisation], language: Language) -> Vec<(&'static str, String)> {
    let signers = join_organisations(founders, about.organisations, language);
    let report = about.report;
    let mut rows = vec![
        (language.say("Read from"), about.source.to_owned()),
        (language.say_as("number", "Entries"), report.entries.to_string()),
        (
            language.say("The latest state was signed by"),
            format!("{} / {}: {signers}", about.organisations.len(), about.organisations_of),
        ),
    ];
    if report.entries_before > 0 {
        let before = language.say("Of these, read by an earlier run");
        rows.push((before, report.entries_before.to_string()));
    }
    rows
}

fn digests(about: &AuditPage<'_>, language: Language) -> Vec<(&'static str, String)> {
    let report = about.report;
    let roots = about.report.head.roots;
    vec![
        (language.say("Genesis digest"), about.election.to_owned()),
        (language.say("Matching checkpoints"), report.checkpoints_confirmed.to_string()),
        (language.say("Checked in the archive"), report.checkpoints_archived.to_string()),
        (language.say("Trust policy number"), about.policy_epoch.to_string()),
        ("SHA-256", roots.sha256.to_base64()),
        ("BLAKE3", roots.blake3.to_base64()),
        (language.say("Program"), format!("tamga {}", about.version)),
    ]
}

fn findings(report: &Report, language: Language) -> Html {
    if report.findings.is_empty() {
        return html! { p { (language.say("Nothing.")) } };
    }
    html! {
        table.rows {
            tr.names { th { "№" } th { (language.say("Class")) } th { (language.say("Description")) } }
            @for finding in &report.findings {
                tr.bad {
                    td data-name="№" { (finding.number) }
                    td { (class_name(finding.class, language)) }
                    td { (sentence(finding, language)) br; small lang="en" { (finding.text) } }
                }
            }
        }
        @if report.findings_total > report.findings.len() as u64 {
            p { "… + " (report.findings_total - report.findings.len() as u64) }
        }
    }
}
