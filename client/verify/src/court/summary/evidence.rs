//! The top of the first sheet: what the assessment says about the subject, and its accounts side by side.

use super::counts::POSITIONS_MAX;
use super::{Section, from_ledger};
use crate::court::facts::{AuditFinding, CountEntry, Facts};
use tamga_labels::assessment::table::AccountTable;
use tamga_labels::assessment::terms;
use tamga_labels::places::unit_title;
use tamga_ledger::court::Subject;
use tamga_words::Language;

/// Returns the sentences that must be read before anything else, if the evidence is against the figures.
pub(super) fn alarm(facts: &Facts<'_>, language: Language) -> Option<String> {
    let Some(ledger) = facts.ledger else {
        let is_contradicted = matches!(facts.subject, Subject::Station(_)) && has_differing_counts(facts);
        return is_contradicted.then(|| language.say("Other counts in this file differ from the protocol.").to_owned());
    };
    let wording = facts.format_evidence(language);
    let contest = ledger.assessment.as_ref();
    let sentences: Vec<String> = match facts.subject {
        Subject::Station(_) => {
            let own = ledger.units.iter().find(|unit| unit.needs_attention).and_then(|unit| wording.unit_heading(unit));
            let warning = contest.and_then(|contest| terms::warning(contest.standing, language));
            own.map(str::to_owned).into_iter().chain(warning.map(|warning| format!("{warning}."))).collect()
        }
        _ => contest.and_then(|contest| wording.heading(contest)).into_iter().collect(),
    };
    (!sentences.is_empty()).then(|| from_ledger(&sentences.join(" ")))
}

/// Returns whether a scanner, or an audit board that came after it, differs from a unit's latest hand protocol.
fn has_differing_counts(facts: &Facts<'_>) -> bool {
    facts.latest_counts().values().any(|counts| {
        let Some(hand) = counts.hand else { return false };
        let is_objection = |one: &CountEntry| {
            one.unit == hand.unit && one.leaf > hand.leaf && matches!(one.audit_finding(), Some(AuditFinding::Differs))
        };
        counts.comparable().is_some_and(|(machine, _)| machine.counts() != hand.counts())
            || facts.counts.iter().any(is_objection)
    })
}

/// Adds up the differences in the subject's constituency, and sets them against the margin.
pub(super) fn section(facts: &Facts<'_>, language: Language) -> Section {
    let wording = facts.format_evidence(language);
    let lines: Vec<String> = match facts.ledger.and_then(|ledger| ledger.assessment.as_ref()) {
        // The alarm takes the place of the first line.
        Some(contest) if contest.is_notable() => wording.describe_contest(contest).into_iter().skip(1).collect(),
        Some(contest) if !contest.differences.is_empty() => wording.describe_sums(contest),
        _ => Vec::new(),
    };
    // A station's sheet has little room, and is mainly about that station.
    let per_line = if matches!(facts.subject, Subject::Station(_)) { usize::MAX } else { 1 };
    with_lines(lines.chunks(per_line).map(|sentences| from_ledger(&sentences.join(" "))).collect(), language)
}

/// Returns the section with these lines, or omits it if there are none.
pub(super) fn with_lines(lines: Vec<String>, language: Language) -> Section {
    if lines.is_empty() {
        return Section::OMITTED;
    }
    Section { title: language.say("All differences added up"), lines, first_sheet_max: 8 }
}

/// Lays out the accounts of a station's most doubtful unit, or the largest sum of a constituency's differences.
pub(super) fn table<'a>(facts: &Facts<'a>, language: Language) -> Option<AccountTable<'a>> {
    let ledger = facts.ledger?;
    let wording = facts.format_evidence(language);
    let mut table = if let Subject::Station(_) = facts.subject {
        let unit = ledger.most_doubtful_unit()?;
        let mut table = AccountTable::from_unit(wording, unit);
        table.caption = Some(unit_title(facts.definition, unit.unit, language));
        table
    } else {
        let contest = ledger.assessment.as_ref().filter(|contest| contest.is_notable())?;
        AccountTable::from_sum(wording, contest.constituency, contest.differences.first()?)
    };
    table.caption = table.caption.as_deref().map(from_ledger);
    table.positions_max = POSITIONS_MAX;
    Some(table)
}
