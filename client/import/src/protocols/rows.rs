//! Keeps the figures of a table's protocols in memory, for callers that analyse them.

use super::columns::Columns;
use super::finding::{CheckReport, FaultKind};
use std::collections::HashMap;
use tamga_words::spelling::plain;

/// The maximum number of protocols that [`read_corrected`](super::read_corrected) keeps.
pub const KEPT_ROWS_MAX: usize = 250_000;
/// The maximum total number of figures that [`read_corrected`](super::read_corrected) keeps across all protocols.
pub const KEPT_FIGURES_MAX: usize = 20_000_000;

/// The protocols that were read from a table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProtocolTable {
    /// The heading of each candidate's column. If the table has no header row, each heading is an empty string.
    pub candidates: Vec<String>,
    /// For each line of the form, whether the table has a column for it.
    pub has_line: Vec<bool>,
    /// Whether the mapping names a column of invalid ballots under `[votes]`.
    pub has_invalid: bool,
    /// Whether the table has a column of votes "against all".
    pub has_against_all: bool,
    /// Three flags that say whether the region, the constituency and the commission are needed to identify a station.
    pub is_identifying: [bool; 3],
    /// The distinct combinations of region, constituency and commission. A value is empty if no column is mapped to it.
    pub areas: Vec<[String; 3]>,
    /// The protocols, including blank, malformed and repeated ones.
    pub rows: Vec<ProtocolRow>,
    /// Counts of the rows and of the violated control relations. The report omits warnings about implausible figures.
    pub report: CheckReport,
    /// The number of rows whose empty region, constituency or commission was taken from the row above.
    pub filled_rows: u64,
}

/// A table row, which holds one protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProtocolRow {
    /// The index of the row's area in [`ProtocolTable::areas`].
    pub area: usize,
    /// The station's number or name. It is empty if the row names no station.
    pub station: String,
    /// The row's figures, or the first reason why they cannot be used. The figures remain usable if the row merely
    /// repeats an earlier station.
    ///
    /// The list holds the values of the form's lines, the candidates' votes, the votes "against all" and the invalid
    /// ballots. A figure that is not mapped to a column is 0.
    pub figures: Result<Vec<u64>, FaultKind>,
    /// Whether the figures break a hard control relation.
    pub breaks_hard_relation: bool,
}

/// Collects the protocols of a table.
#[derive(Debug, Default)]
pub(crate) struct RowCollector {
    pub(crate) table: ProtocolTable,
    known_areas: HashMap<[String; 3], usize>,
    figures: usize,
}

impl RowCollector {
    /// Adds a station's row. `area` has its region, constituency and commission.
    pub(crate) fn add(&mut self, area: [String; 3], station: &str, figures: Result<Vec<u64>, FaultKind>) {
        let area = *self.known_areas.entry(area).or_insert_with_key(|area| {
            self.table.areas.push(area.each_ref().map(|name| label(name)));
            self.table.areas.len() - 1
        });
        self.figures += figures.as_ref().map_or(0, Vec::len);
        self.table.rows.push(ProtocolRow { area, station: label(station), figures, breaks_hard_relation: false });
    }

    /// Records that the row that was added last breaks a hard relation.
    pub(crate) fn mark_broken(&mut self) {
        if let Some(row) = self.table.rows.last_mut() {
            row.breaks_hard_relation = true;
        }
    }

    pub(super) const fn is_over_limit(&self) -> bool {
        self.table.rows.len() > KEPT_ROWS_MAX || self.figures > KEPT_FIGURES_MAX
    }

    pub(super) fn finish(self, columns: &Columns, report: CheckReport) -> ProtocolTable {
        let heading = |column: &usize| columns.names.get(*column).map(|name| label(name)).unwrap_or_default();
        let [region, constituency, commission, _] = columns.unique;
        ProtocolTable {
            candidates: columns.candidates.iter().flatten().map(heading).collect(),
            has_line: columns.lines.iter().map(Option::is_some).collect(),
            has_invalid: columns.invalid.is_some(),
            has_against_all: columns.against_all.is_some(),
            is_identifying: [region, constituency, commission],
            report,
            ..self.table
        }
    }
}

/// Normalises the whitespace of an untrusted name, removes its control characters and limits its length.
pub(crate) fn label(text: &str) -> String {
    const LETTERS_MAX: usize = 200;
    if text.len() <= LETTERS_MAX && text.bytes().all(|byte| byte.is_ascii_digit()) {
        return text.to_owned();
    }
    plain(text).chars().filter(|letter| !letter.is_control()).take(LETTERS_MAX).collect()
}
