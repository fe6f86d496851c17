//! The final report of an audit, and the progress that a later run resumes from.

use super::{Check, Class, FINDINGS_MAX, Finding, NotProven};
use crate::state::State;
use crate::tally::statements::StatementStatus::{Consistent, Revised, Unconfirmed};
use crate::tree::TreeHead;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The results of an audit so far. Save this value with the judging state so that a later run can resume the audit.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Progress {
    /// The number of entries that earlier runs had already audited when this run started. It is 0 for a new audit.
    pub resumed_from: u64,
    /// The size of the largest published checkpoint whose roots matched those computed from the audited entries.
    pub confirmed: u64,
    /// The number of published checkpoints whose roots matched those computed from the audited entries.
    pub checkpoints: u64,
    /// The number of archived checkpoints that were examined.
    pub archived: u64,
    /// The number of identifications whose confidential body is withheld. The audit had to take their verdicts on
    /// trust.
    pub withheld: u64,
    /// The number of rejected records of which only a stub is public.
    pub stubs: u64,
    /// The findings in order of discovery. At most [`FINDINGS_MAX`] are kept, except that the first finding of each
    /// check is always kept.
    pub findings: Vec<Finding>,
    /// The number of findings that each check has produced, keyed by the check's numeric code.
    pub counts: BTreeMap<u16, u64>,
}

impl Progress {
    pub(super) fn add(&mut self, finding: Finding) {
        // A resumed run sees the same tiles again, because they also cover the new entries.
        if finding.check == Check::TileDiffers && self.findings.contains(&finding) {
            return;
        }
        let count = self.counts.entry(finding.number).or_default();
        *count += 1;
        // The conclusion depends on which checks failed, so always keep the first finding of each check.
        if *count == 1 || self.findings.len() < FINDINGS_MAX {
            self.findings.push(finding);
        }
    }

    /// Returns the total number of findings, including those that were not kept.
    #[must_use]
    pub fn findings_total(&self) -> u64 {
        self.counts.values().sum()
    }

    /// Returns a copy of these results without the findings that are specific to the files being audited. Such findings
    /// say nothing about the ledger itself, and the next run may read the ledger from another source.
    #[must_use]
    pub fn of_ledger(&self) -> Self {
        let mut kept = self.clone();
        kept.findings.retain(|finding| !finding.check.is_of_copy());
        for check in Check::ALL.into_iter().filter(|check| check.is_of_copy()) {
            kept.counts.remove(&check.number());
        }
        kept
    }
}

/// One check and how often it failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct CheckCount {
    /// The numeric code that identifies the audit check.
    pub number: u16,
    /// The audit check whose failures are counted.
    pub check: Check,
    /// The guarantee that the check tests.
    pub class: Class,
    /// The number of times that the check failed.
    pub findings: u64,
}

/// The outcome of an audit.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// Whether the audit produced no findings. Entries that no checkpoint covers yet do not count as a finding.
    pub ok: bool,
    /// The number of entries audited, including those from earlier runs.
    pub entries: u64,
    /// The number of entries that were skipped because an earlier audit run had already read them.
    pub entries_before: u64,
    /// The tree size and root hashes that the audit computed from the entries.
    pub head: TreeHead,
    /// The number of checkpoints that were verified and matched the entries.
    pub checkpoints_confirmed: u64,
    /// The number of archived checkpoints that the audit examined, or 0 if the audited copy has no archive. Each was
    /// checked against the trust policy that applied to it.
    pub checkpoints_archived: u64,
    /// The number of entries after the last confirmed checkpoint. They were read but are not published yet.
    pub entries_unconfirmed: u64,
    /// The number of identifications whose verdicts the audit had to take on trust. Their confidential bodies are
    /// either not public yet or no longer public.
    pub verdicts_not_rederived: u64,
    /// The number of rejected records of which only a stub is public.
    pub stubs: u64,
    /// Every check that was performed, in ascending order of number.
    pub checks: Vec<CheckCount>,
    /// The findings in leaf order. At most [`FINDINGS_MAX`] are listed, except that the first finding of each check is
    /// always listed.
    pub findings: Vec<Finding>,
    /// The total number of findings, including those not listed.
    pub findings_total: u64,
    /// The claims that this audit cannot prove.
    pub not_proven: Vec<NotProven>,
}

impl Report {
    /// Returns whether the entries and their verdicts passed every check, whatever outcomes the signers stated.
    ///
    /// Tools that only need the state should ask this rather than [`ok`](Self::ok). Otherwise one false declaration
    /// would stop every holder, mirror and audit board.
    #[must_use]
    pub fn is_ledger_sound(&self) -> bool {
        self.ok || (!self.findings.is_empty() && self.findings.iter().all(|finding| finding.check.is_of_outcome()))
    }

    /// Returns whether any finding proves that the audited data is false.
    ///
    /// If entries are missing, findings from the first missing entry onwards are ignored, because the gap may have
    /// caused them. A split view always counts.
    #[must_use]
    pub fn refutes(&self) -> bool {
        let missing = self.findings.iter().filter(|finding| finding.check == Check::EntriesMissing);
        let end = missing.filter_map(|finding| finding.leaf).min().unwrap_or(u64::MAX);
        self.findings.iter().any(|finding| {
            let before = finding.leaf.is_none_or(|leaf| leaf < end);
            finding.check == Check::SplitView || (finding.check.refutes() && before)
        })
    }

    pub(super) fn new(mut progress: Progress, state: &State) -> Self {
        // A stable sort keeps the order of discovery within a leaf; findings without one come last.
        progress.findings.sort_by_key(|finding| finding.leaf.unwrap_or(u64::MAX));
        let entries = state.size().get();
        let total = progress.findings_total();
        let count = |check: &Check| CheckCount {
            number: check.number(),
            check: *check,
            class: check.class(),
            findings: progress.counts.get(&check.number()).copied().unwrap_or_default(),
        };
        Self {
            ok: total == 0,
            entries,
            entries_before: progress.resumed_from,
            head: state.head(),
            checkpoints_confirmed: progress.checkpoints,
            checkpoints_archived: progress.archived,
            entries_unconfirmed: entries.saturating_sub(progress.confirmed),
            verdicts_not_rederived: progress.withheld,
            stubs: progress.stubs,
            checks: Check::ALL
                .iter()
                .filter(|check| state.has_rules_6() || !check.is_of_outcome())
                .map(count)
                .collect(),
            not_proven: not_proven(&progress, state),
            findings: progress.findings,
            findings_total: total,
        }
    }
}

fn not_proven(progress: &Progress, state: &State) -> Vec<NotProven> {
    let always =
        [NotProven::Papers, NotProven::Devices, NotProven::ClosedCells, NotProven::Collusion, NotProven::Weightless];
    let sometimes = [
        (progress.withheld > 0, NotProven::Withheld),
        (progress.stubs > 0, NotProven::Stubs),
        (progress.archived == 0, NotProven::Archive),
        (progress.resumed_from > 0, NotProven::EarlierRun),
        (progress.confirmed < state.size().get(), NotProven::Unpublished),
        (!state.steps_back().is_empty(), NotProven::TimeSetBack),
        (
            state.stated_outcomes().iter().any(|one| matches!(one.status, Revised | Unconfirmed | Consistent)),
            NotProven::Outcomes,
        ),
    ];
    // From version 4 of the rules, a total only contains proven cells.
    let always = always.into_iter().filter(|what| *what != NotProven::ClosedCells || !state.has_rules_4());
    always.chain(sometimes.into_iter().filter_map(|(holds, what)| holds.then_some(what))).collect()
}
