//! The first sheet of a court's report: the acts, the irregularities, the counts and the outcome.
//!
//! Every statement is either proven by the bundle or marked with [`MARK`] as computed from the audited ledger. Without
//! the ledger, the summary only says what "this file" contains, because a bundle cannot prove that it is complete.
//!
//! | file | contents |
//! |---|---|
//! | `evidence` | the assessment, and the accounts side by side |
//! | `legal` | the headline, and the acts with their status |
//! | `counts` | machine against hand, corrections and recounts |
//! | `irregularities` | cases, voters admitted twice, and flagged or rejected records |
//! | `outcome` | the result, and whether the station can change it |
//! | `parallel` | the whole summary for a parallel count |
//! | `render` | the summary as HTML and as plain text |

mod calculation;
mod counts;
mod evidence;
mod irregularities;
mod legal;
mod outcome;
mod parallel;
mod render;

use super::facts::Facts;
use super::ledger::LedgerFindings;
use crate::report::sheet::local_time;
use std::collections::BTreeSet;
use tamga_labels::abbreviate;
use tamga_labels::assessment::table::AccountTable;
use tamga_labels::places::unit_codes;
use tamga_labels::zone::Zone;
use tamga_ledger::court::{Subject, VerifiedCourt};
use tamga_ledger::results::ContestStage;
use tamga_words::{Language, say};

/// The dagger that is appended to any statement that cannot be proven from the court bundle alone.
const MARK: char = '†';
const ENTRIES_LISTED_MAX: usize = 8;

/// The summary of a bundle about a station or a constituency, in one language.
pub(super) struct Summary {
    /// The warning above the headline, if the evidence is against the figures.
    alarm: Option<String>,
    headline: Headline,
    evidence: Section,
    acts: Section,
    irregularities: Section,
    table: Option<RenderedTable>,
    comparison: Section,
    corrections: Section,
    recounts: Section,
    outcome: Section,
    /// The stage of the result, if the ledger was audited.
    stage: Option<ContestStage>,
    calculation: calculation::Calculation,
    sources: Section,
}

/// The table of accounts, for the sheet and for a terminal.
struct RenderedTable {
    html: maud::Html,
    text: Vec<String>,
}

impl RenderedTable {
    fn new(table: &AccountTable<'_>) -> Self {
        Self { html: table.render(), text: table.render_text() }
    }
}

/// A one-sentence summary of the legal status of the vote at the bundle's station or in its constituency.
struct Headline {
    text: String,
    /// Whether the headline reports an annulment.
    is_annulment: bool,
}

/// A section of the court summary: a heading, followed by statements in order of importance.
struct Section {
    title: &'static str,
    lines: Vec<String>,
    /// The number of this section's lines that fit on the report's first page. The remaining lines appear later in the
    /// full report.
    first_sheet_max: usize,
}

impl Section {
    /// A section that the summary leaves out.
    const OMITTED: Self = Self { title: "", lines: Vec::new(), first_sheet_max: 0 };
}

impl Summary {
    /// Summarises a court bundle. Returns `None` for a bundle of individual records, which has no station or
    /// constituency.
    pub(super) fn new(
        subject: &Subject,
        verified: &VerifiedCourt,
        ledger: Option<&LedgerFindings>,
        language: Language,
    ) -> Option<Self> {
        if matches!(subject, Subject::Records(_)) {
            return None;
        }
        let facts = Facts::new(subject, verified, ledger);
        if verified.trust.election().is_unofficial() {
            return Some(parallel::summarise(&facts, verified, language));
        }
        Some(Self {
            alarm: evidence::alarm(&facts, language),
            evidence: evidence::section(&facts, language),
            headline: legal::headline(&facts, language),
            acts: legal::acts(&facts, language),
            irregularities: irregularities::section(&facts, language),
            table: evidence::table(&facts, language)
                .or_else(|| counts::table(&facts, language))
                .map(|table| RenderedTable::new(&table)),
            comparison: counts::comparison(&facts, language),
            corrections: counts::corrections(&facts, language),
            recounts: counts::recounts(&facts, language),
            outcome: outcome::section(&facts, language),
            stage: ledger.and_then(|ledger| ledger.status.as_ref()).map(|status| status.stage),
            calculation: calculation::Calculation::new(&facts, language),
            sources: sources(&facts, verified, language),
        })
    }
}

/// Appends a dagger to a statement, to show that it comes from the audited ledger.
fn from_ledger(text: &str) -> String {
    format!("{text}\u{a0}{MARK}")
}

/// Returns `text`, with a dagger appended if any entry in `leaves` is missing from the court bundle. The dagger marks
/// statements that rely on the ledger rather than on the bundle alone.
fn from_entries(facts: &Facts<'_>, text: String, leaves: impl IntoIterator<Item = u64>) -> String {
    if leaves.into_iter().all(|leaf| facts.is_in_file(leaf)) { text } else { from_ledger(&text) }
}

/// Returns the text for an empty section: "None in the ledger" if the ledger was audited, otherwise "None in this
/// file".
fn absence(facts: &Facts<'_>, language: Language) -> String {
    match facts.ledger {
        Some(_) => from_ledger(language.say("None in the ledger.")),
        None => language.say("None in this file.").to_owned(),
    }
}

/// Says which of the ballots in a constituency's totals the file does not account for.
fn describe_coverage(facts: &Facts<'_>, verified: &VerifiedCourt, language: Language) -> Vec<String> {
    if !matches!(facts.subject, Subject::Constituency(_)) {
        return Vec::new();
    }
    let list = |units: &[_]| abbreviate(unit_codes(facts.definition, units), ENTRIES_LISTED_MAX, ", ");
    let Some(ledger) = facts.ledger else {
        let asked = verified.items.iter().filter(|item| item.asked);
        let present: BTreeSet<u32> = asked.filter_map(|item| item.record.as_ref()?.scope.station()).collect();
        let absent: Vec<_> = facts.units.iter().copied().filter(|unit| !present.contains(&unit.station)).collect();
        let text = say!(language, "This file has no entry about these units: {units}.", units = list(&absent));
        return Vec::from_iter((!absent.is_empty()).then_some(text));
    };
    let mut lines = Vec::new();
    if !ledger.omitted_units.is_empty() {
        let units = list(&ledger.omitted_units);
        lines.push(say!(language, "This file is incomplete: it lacks the figures in force for {units}.", units));
    }
    let has_remote = ledger.result.as_ref().is_some_and(|result| result.remote_counts.iter().any(|votes| *votes > 0));
    if has_remote && facts.units.len() < facts.definition.units().count() {
        lines.push(say!(language, "The totals include remote ballots from stations that are outside this subject."));
    }
    lines.iter().map(|line| from_ledger(line)).collect()
}

/// Explains which statements the bundle proves, and which rest on the audit of the ledger.
fn sources(facts: &Facts<'_>, verified: &VerifiedCourt, language: Language) -> Section {
    let size = verified.checkpoints.last().map_or(0, |last| last.checkpoint().size.get());
    let proven = say!(
        language,
        "Proven by this file: its entries are signed, and are unchanged in the published ledger (checkpoint of size \
         {size}). This does not prove that their figures match the paper ballots.",
        size
    );
    let scope = language.say("Rejected records appear only among the irregularities.");
    let zone = Zone::new(&verified.definition);
    let mut lines = vec![format!("{proven} {scope} {}", zone.describe(language))];
    lines.extend(tamga_labels::publication::notice(&verified.definition, language).map(str::to_owned));
    lines.extend(describe_coverage(facts, verified, language));
    match facts.ledger {
        None => lines.push(
            language
                .say(
                    "Not proven: that the ledger has no other entries on this subject, such as a later protocol or an \
                     act that cancels one above. To check that, add --ledger ADDRESS to tamga verify.",
                )
                .to_owned(),
        ),
        Some(ledger) => {
            let computed = say!(
                language,
                "Computed from an audit of the whole ledger (size {size}, last entry {time}). This file alone does \
                 not prove these statements.",
                size = ledger.size,
                time = local_time(zone, ledger.time_ms)
            );
            lines.push(format!("{MARK} {computed}"));
            if !ledger.omitted_entries.is_empty() {
                let entries = abbreviate(&ledger.omitted_entries, ENTRIES_LISTED_MAX, ", ");
                let text = say!(language, "This file leaves out entries on this subject: {entries}.", entries);
                lines.push(from_ledger(&text));
            }
            if !ledger.later_entries.is_empty() {
                let entries = abbreviate(&ledger.later_entries, ENTRIES_LISTED_MAX, ", ");
                let text = say!(language, "Entries on this subject that are newer than this file: {entries}.", entries);
                lines.push(from_ledger(&text));
            }
            if ledger.omitted_entries.is_empty() && ledger.later_entries.is_empty() && ledger.omitted_units.is_empty() {
                lines
                    .push(from_ledger(language.say(
                        "This file has every entry on this subject. Acts about other acts are never part of it.",
                    )));
            }
        }
    }
    Section { title: language.say("Basis of this summary"), lines, first_sheet_max: usize::MAX }
}
