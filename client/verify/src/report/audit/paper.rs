//! Describes the paper audit in lines of text.

use tamga_labels::assessment::{EvidenceFormatter, terms};
use tamga_labels::names::name_position;
use tamga_labels::places::unit_code;
use tamga_ledger::definition::Definition;
use tamga_paper_audit::{AuditStatus, ConstituencyAudit, SampledUnit, UnitCount, words};
use tamga_words::{Language, say};

/// Summarises the paper audit: the decision, what it covers, each constituency's risk, and every discrepancy.
#[must_use]
pub fn paper_audit_summary(status: &AuditStatus, definition: &Definition, language: Language) -> Vec<String> {
    let wording = EvidenceFormatter::new(definition, language);
    describe(status, definition, language, |audit| {
        let impossible = audit.sample.iter().filter(|unit| unit.needs_second_count);
        audit.discrepancies().chain(impossible).map(|unit| describe_unit(wording, audit.constituency, unit)).collect()
    })
}

/// Like [`paper_audit_summary`], but also reports the dice roll, the claim with the smallest margin, and every sampled
/// unit.
#[must_use]
pub fn paper_audit_details(status: &AuditStatus, definition: &Definition, language: Language) -> Vec<String> {
    let wording = EvidenceFormatter::new(definition, language);
    describe(status, definition, language, |audit| {
        let mut lines = vec![match &audit.seed {
            Some(dice) => say!(language, "Plan: entry {leaf}. Dice: {dice}", leaf = audit.plan_leaf, dice),
            None => say!(language, "Plan: entry {leaf}. The dice roll is not recorded yet", leaf = audit.plan_leaf),
        }];
        lines.push(words::method(language, audit.method));
        if let Some(closest) = audit.assertions.first() {
            let name = |position| name_position(definition, audit.constituency, position, language);
            let claim = words::claim(language, closest.claim, &name);
            lines.push(say!(language, "Smallest margin: {margin} ({claim})", margin = closest.margin, claim));
        }
        lines.extend(audit.sample.iter().map(|unit| describe_unit(wording, audit.constituency, unit)));
        lines
    })
}

fn describe(
    status: &AuditStatus,
    definition: &Definition,
    language: Language,
    details: impl Fn(&ConstituencyAudit) -> Vec<String>,
) -> Vec<String> {
    let mut lines = vec![format!("{}. {}", words::headline(language, status), words::summary(language, status))];
    lines.push(words::assumption(language, status.turnout_max_ppm()));
    for audit in &status.constituencies {
        let figures = say!(
            language,
            "Risk: {risk} (limit: {limit}). Draws: {draws}. Units counted: {counted} of {units}",
            risk = words::risk(language, audit.risk_ppm),
            limit = words::risk(language, audit.risk_limit_ppm),
            draws = audit.draws,
            counted = audit.units_counted,
            units = audit.units
        );
        lines.push(if definition.constituencies().len() == 1 {
            figures
        } else {
            let decision = words::constituency_headline(language, audit);
            format!("{} {}. {decision}. {figures}", language.say("Constituency"), audit.constituency)
        });
        lines.extend(details(audit).into_iter().map(|line| format!("  {line}")));
    }
    lines
}

fn describe_unit(wording: EvidenceFormatter<'_>, constituency: u32, sampled: &SampledUnit) -> String {
    let EvidenceFormatter { definition, language, .. } = wording;
    let list = |count: &UnitCount| describe_differences(wording, constituency, count);
    let differences = sampled.count.as_ref().map(list).unwrap_or_default();
    let unit = unit_code(definition, sampled.unit);
    let line = format!("- {unit}: {}{differences}", words::unit_finding(language, sampled));
    let Some(other) = &sampled.other_count else { return line };
    let finding = format!("{}{}", words::finding(language, Some(other.finding)), list(other));
    format!("{line}. {}: {finding}", language.say("The other board's count, which does not stand"))
}

/// Lists a count's differences in brackets, after a space. Returns an empty string if it has none. As in the
/// assessment, a plus sign means that the protocol has more.
fn describe_differences(wording: EvidenceFormatter<'_>, constituency: u32, count: &UnitCount) -> String {
    let language = wording.language;
    let votes = count.differences.iter().enumerate().map(|(place, one)| (wording.choice(constituency, place), *one));
    let all = votes.chain([(language.say("Voters who took part").to_owned(), count.line_difference)]);
    let gains: Vec<String> = all
        .filter(|(_, difference)| *difference != 0)
        .map(|(label, difference)| format!("{label} {}", terms::signed(-i128::from(difference), language)))
        .collect();
    if gains.is_empty() {
        return String::new();
    }
    format!(" ({})", say!(language, "in the protocol: {gains}", gains = gains.join("; ")))
}
