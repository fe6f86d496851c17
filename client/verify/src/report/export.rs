//! Exports results as tables, for both spreadsheets and programs. Each row cites the checkpoint that it is based on.
//! The columns are documented in docs/reference/exports.md.

pub(super) mod assessment;
mod certain;
mod paper_audit;
mod remote;
mod streaming;
mod units;

use super::labels::{describe_act_subject, effect_word, issuer_word};
use super::outcome::is_single_office;
use crate::verify::{CertainView, ResultsView};
use streaming::LongRows;
use tamga_labels::ballot::{self, BallotKind};
use tamga_labels::names::{candidate_name, export_language};
use tamga_labels::parallel::{ParallelReport, tables as parallel};
use tamga_labels::places::{has_codes, station_cell};
use tamga_labels::zone::Zone;
use tamga_labels::{causes, counting, publication};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{BasisResult, CertainResult, ContestFigures, ElectedCandidate, Shares};
use tamga_spreadsheets::{Cell, Column, Form, Table as Sheet};
use tamga_words::Language;

/// The name of the workbook that has every table as a sheet.
pub const WORKBOOK_FILE: &str = "tables.xlsx";

/// The election and checkpoint that the figures come from. Every exported row includes them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stamp {
    /// The election id, in hexadecimal.
    pub election: String,
    /// The number of entries that the figures are based on.
    pub size: u64,
    /// The checkpoint's SHA-256 root hash, in base64.
    pub sha256: String,
    /// Whether the election is a rehearsal.
    pub rehearsal: bool,
}

/// One exported CSV file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CsvExport {
    /// The file's name.
    pub name: &'static str,
    /// The file's content.
    pub csv: Vec<u8>,
}

/// Exports the tables of [`result_tables`] as machine-readable CSV.
///
/// # Errors
/// Never fails in practice, because it writes to memory.
pub fn tables(results: &ResultsView, definition: &Definition, stamp: &Stamp) -> Result<Vec<CsvExport>, csv::Error> {
    let file = |(name, sheet): (&'static str, Sheet)| {
        let csv = sheet.write(Form::Plain).map_err(std::io::Error::other)?;
        Ok(CsvExport { name, csv })
    };
    result_tables(results, definition, stamp, Language::En).into_iter().map(file).collect()
}

/// Builds the result tables without serialising them, each with its CSV file name. Labels are in `language`.
///
/// These tables cannot warn of a doubtful outcome. Use [`all_result_tables`] for anything that is published.
#[must_use]
pub fn result_tables(
    results: &ResultsView,
    definition: &Definition,
    stamp: &Stamp,
    language: Language,
) -> Vec<(&'static str, Sheet)> {
    let builder = TableBuilder { results, certain: None, definition, stamp, language };
    builder.tables(LongRows::Included)
}

/// Like [`result_tables`], but appends the tables of the certain result and the paper audit. A parallel count has
/// tables of its own instead.
#[must_use]
pub fn all_result_tables(
    results: &ResultsView,
    certain: &CertainView,
    definition: &Definition,
    stamp: &Stamp,
    language: Language,
) -> Vec<(&'static str, Sheet)> {
    TableBuilder::new(results, certain, definition, stamp, language).all_tables(LongRows::Included)
}

/// Builds the tables of [`all_result_tables`] without holding the long ones in memory.
#[derive(Debug)]
pub struct TableBuilder<'a> {
    results: &'a ResultsView,
    certain: Option<&'a CertainView>,
    definition: &'a Definition,
    stamp: &'a Stamp,
    language: Language,
}

/// Builds a table cell that shows the value's JSON name in machine-readable output, and its label in human-readable
/// output.
fn code<T: serde::Serialize + Copy>(value: Option<T>, words: impl FnOnce(T) -> &'static str) -> Cell {
    let Some(value) = value else { return Cell::Empty };
    let name = serde_json::to_value(value).ok();
    let name = name.as_ref().and_then(serde_json::Value::as_str).unwrap_or_default().to_owned();
    Cell::Code(name, words(value).to_owned())
}

/// Builds a table cell that is blank in the human-readable table unless `is_known` is true. Machine-readable output
/// always has the value, for compatibility.
fn unless_open(is_known: bool, cell: impl Into<Cell>) -> Cell {
    match cell.into() {
        Cell::Flag(holds) if !is_known => Cell::Code(u8::from(holds).to_string(), String::new()),
        Cell::Number(number) if !is_known => Cell::Code(number.to_string(), String::new()),
        cell => cell,
    }
}

fn share_cell(shares: &Shares, place: usize) -> Cell {
    match shares {
        Shares::Shown { hundredths } => hundredths.get(place).copied().map(Cell::Share).into(),
        Shares::Withheld { .. } => Cell::Empty,
    }
}

/// Returns a candidate's "elected", "seated" and "second round" table cells.
fn standing_cells(result: &CertainResult, row: &ContestFigures, position: u32) -> [Cell; 3] {
    let is_named = |named: &[ElectedCandidate]| named.iter().any(|one| one.position == position);
    let is_elected = is_named(&result.elected);
    let is_seated = row.standing.seated.contains(&position);
    let advances = is_named(&result.advancing);
    let is_known = (result.is_decided() || is_elected || advances) && !result.has_rival_outcome();
    // Rules versions 1 to 3 keep their seat holders during a recount, and programs still get them.
    let values = match result.is_decided() {
        true => [is_elected, is_seated, advances],
        false => [is_elected || is_seated, is_elected || is_seated, advances],
    };
    values.map(|holds| unless_open(is_known, holds))
}

/// Hides a column from people unless it applies to this election. Programs always get the same columns.
fn shown_if(applies: bool, column: Column) -> Column {
    if applies { column } else { column.for_programs() }
}

impl TableBuilder<'_> {
    fn all_tables(&self, rows: LongRows) -> Vec<(&'static str, Sheet)> {
        let parallel = self.certain.and_then(|certain| certain.parallel.as_ref());
        let mut tables = parallel.map_or_else(|| self.tables(rows), |report| self.parallel_tables(report));
        tables.extend(self.certain.into_iter().flat_map(|certain| self.assessment_tables(&certain.assessment)));
        tables
    }

    fn tables(&self, rows: LongRows) -> Vec<(&'static str, Sheet)> {
        let mut tables = vec![
            ("candidates.csv", self.candidates()),
            ("constituencies.csv", self.constituencies()),
            (units::FILE, self.units(rows)),
            ("differences.csv", self.differences()),
            ("acts.csv", self.acts()),
            ("turnout.csv", self.turnout()),
        ];
        tables.extend(self.certain.into_iter().flat_map(|certain| self.certain_tables(certain, rows)));
        tables.extend(self.certain.into_iter().flat_map(|certain| self.paper_audit_tables(certain)));
        if let Some(balances) = self.certain.and_then(|certain| certain.balances.as_ref()) {
            let stamp: Vec<_> = self.stamp_columns().into_iter().zip(self.stamp_cells()).collect();
            tables.push((
                "balances.csv",
                publication::build_balance_table(self.definition, balances, &stamp, self.language),
            ));
        }
        tables
    }

    fn parallel_tables(&self, report: &ParallelReport) -> Vec<(&'static str, Sheet)> {
        let stamp = self.stamp_columns().into_iter().zip(self.stamp_cells()).collect();
        let builder = parallel::TableBuilder { report, definition: self.definition, stamp, language: self.language };
        let files = ["candidates.csv", "stations.csv", "official.csv", "differences.csv", "territories.csv"];
        files.into_iter().filter_map(|file| Some((file, builder.build(file.strip_suffix(".csv")?)?))).collect()
    }

    /// Builds a table in which each row starts with columns that identify the election and the checkpoint. The
    /// human-readable version moves those columns to the end.
    fn sheet(&self, title: &str, columns: Vec<Column>, rows: impl IntoIterator<Item = Vec<Cell>>) -> Sheet {
        let mut sheet = Sheet::new(title, self.language, self.stamp_columns().into_iter().chain(columns));
        for row in rows {
            sheet.push(self.stamp_cells().into_iter().chain(row));
        }
        sheet
    }

    fn stamp_columns(&self) -> [Column; 4] {
        let language = self.language;
        [
            Column::new("election", language.say("Election")).proof(),
            Column::new("checkpoint_size", language.say("Entries in the checkpoint")).proof(),
            Column::new("checkpoint_sha256", language.say("Checkpoint root")).proof(),
            Column::new("rehearsal", language.say("Rehearsal")).proof(),
        ]
    }

    fn stamp_cells(&self) -> [Cell; 4] {
        let stamp = self.stamp;
        [Cell::from(&stamp.election), stamp.size.into(), Cell::from(&stamp.sha256), stamp.rehearsal.into()]
    }

    /// Hides a column from human-readable output in a single-office election, where constituencies and seats are
    /// irrelevant. Machine-readable output always has the same columns.
    fn unless_single_office(&self, column: Column) -> Column {
        if is_single_office(self.definition) { column.for_programs() } else { column }
    }

    fn constituency_column(&self) -> Column {
        self.unless_single_office(Column::new("constituency", self.language.say("Constituency")))
    }

    /// Returns the cell that names the zero-based `place`: its position for programs, its ballot number for people.
    fn position(&self, constituency: u32, place: usize) -> Cell {
        let position = place as u32 + 1;
        match self.definition.constituency(constituency).map(|known| ballot::number(self.definition, known, place)) {
            Some(number) if number != Some(position) => {
                Cell::Code(position.to_string(), number.map(|number| number.to_string()).unwrap_or_default())
            }
            _ => position.into(),
        }
    }

    fn is_listed(&self, constituency: u32, place: usize) -> bool {
        self.definition.constituency(constituency).is_none_or(|known| ballot::is_listed(self.definition, known, place))
    }

    fn elects_candidates(&self, constituency: u32) -> bool {
        BallotKind::new(self.definition, constituency) == BallotKind::Candidates
    }

    fn constituency_name_column(&self) -> Column {
        self.unless_single_office(Column::from(self.language.say("Constituency name")).name().for_people())
    }

    fn constituency(&self, number: u32) -> Cell {
        let title = self.definition.constituency(number).map(|known| &known.title);
        title.map(|title| self.language.select(&title.ky, &title.ru, &title.en)).into()
    }

    fn station(&self, number: u32) -> Cell {
        self.definition.station(number).map(|station| &station.title).into()
    }

    /// Returns the label of a ballot position: a candidate, "against all" or "invalid".
    fn choice(&self, known: Option<&Constituency>, place: usize) -> Cell {
        let Some(Constituency { candidates, .. }) = known else { return Cell::Empty };
        let last = [self.language.say("against all"), self.language.say("invalid")];
        match candidates.get(place) {
            Some(one) => candidate_name(one, export_language(self.language)).into_owned().into(),
            None => last.get(place - candidates.len()).copied().into(),
        }
    }

    fn candidates(&self) -> Sheet {
        let language = self.language;
        // Rules versions 1 to 3 give shares of the valid votes even where all ballots decide.
        let has_two_shares = self.results.constituencies.iter().any(|view| view.shares != view.result.shares);
        let constituencies = self.definition.constituencies();
        let elects = constituencies.is_empty() || constituencies.iter().any(|one| self.elects_candidates(one.number));
        let has_numbers = has_codes(self.definition)
            || constituencies.iter().any(|one| ballot::has_own_numbers(self.definition, one));
        let share =
            if has_two_shares { language.say("Share of the valid votes") } else { language.say_as("votes", "Share") };
        let mut columns = vec![
            self.constituency_name_column(),
            self.constituency_column(),
            Column::new("position", language.say("Ballot position")),
            Column::new("name_ky", language.say("Name in Kyrgyz")).name(),
            Column::new("name_ru", language.say("Name in Russian")).name(),
            Column::new("hand", language.say("Votes counted by hand")),
            shown_if(
                self.definition.has_remote_votes(),
                Column::new("hand_elsewhere", language.say("Of which remote")),
            ),
            Column::new("machine", language.say("Votes counted by machine")),
            Column::new("share_hundredths", share),
            // Without coverage, readers would take partial counts for the result. Programs find it in the constituency
            // table.
            Column::from(language.say("Units counted by hand")).for_people(),
            Column::from(language.say("Units counted by machine")).for_people(),
            Column::from(language.say("Total units")).for_people(),
            Column::new("struck", language.say("Struck out")),
            shown_if(elects, Column::new("elected", language.say("Elected"))),
            self.unless_single_office(shown_if(elects, Column::new("seated", language.say("Holds the seat")))),
            shown_if(elects, Column::new("second_round", language.say("In the second round"))),
        ];
        let needs_majority = self.definition.needs_majority();
        if needs_majority {
            let title = language.say("Share of all ballots (decides the majority)");
            let column = Column::new("deciding_share_hundredths", title);
            columns.push(shown_if(has_two_shares, column));
        }
        columns.extend(self.doubt_column());
        columns.extend(has_numbers.then(|| Column::new("ballot_number", "").for_programs()));
        let rule_columns = ballot::rule_columns(self.definition, language);
        columns.extend(rule_columns.iter().map(|(key, title)| Column::new(key, *title)));
        let mut rows = Vec::new();
        for (row, view) in self.results.tally.constituencies.iter().zip(&self.results.constituencies) {
            let Some(known) = self.definition.constituency(row.constituency) else { continue };
            let votes = |basis: &BasisResult, place: usize| {
                unless_open(basis.counts.iter().any(|count| *count > 0), basis.counts.get(place).copied())
            };
            for (place, candidate) in known.candidates.iter().enumerate() {
                let position = candidate.position;
                let mut cells = vec![
                    self.constituency(row.constituency),
                    row.constituency.into(),
                    self.position(row.constituency, place),
                    Cell::from(&candidate.name_ky),
                    Cell::from(&candidate.name_ru),
                    votes(&row.hand, place),
                    row.hand.remote_counts.get(place).copied().into(),
                    votes(&row.machine, place),
                    share_cell(&view.shares, place),
                    row.hand.coverage.n.into(),
                    row.machine.coverage.n.into(),
                    row.hand.coverage.of.into(),
                    row.standing.struck.contains(&position).into(),
                ];
                cells.extend(match self.elects_candidates(row.constituency) {
                    true => standing_cells(&view.result, row, position),
                    false => [Cell::Empty, Cell::Empty, Cell::Empty],
                });
                cells.extend(needs_majority.then(|| share_cell(&view.result.shares, place)));
                cells.extend(self.doubt_cell(row.constituency));
                cells
                    .extend(has_numbers.then(|| Cell::from(self.definition.ballot_number(row.constituency, position))));
                let by_rule = counting::export_cells(&view.result, position);
                cells.extend(by_rule.into_iter().take(rule_columns.len()).map(Cell::from));
                rows.push(cells);
            }
        }
        self.sheet(language.say("Candidates"), columns, rows)
    }

    fn constituencies(&self) -> Sheet {
        let language = self.language;
        let mut columns = vec![
            self.constituency_name_column(),
            self.constituency_column(),
            Column::new("hand_units", language.say("Units counted by hand")),
            Column::new("machine_units", language.say("Units counted by machine")),
            Column::new("units", language.say("Total units")),
            shown_if(
                self.definition.has_remote_votes(),
                Column::new("hand_elsewhere_opened", language.say("Hand count includes remote votes")),
            ),
            shown_if(
                self.definition.has_remote_votes(),
                Column::new("machine_elsewhere_opened", language.say("Machine count includes remote votes")),
            ),
            Column::new("hand_elsewhere_uncertain", language.say("Ballots that may be wrongly counted")),
            shown_if(
                !ballot::omits_against_all(self.definition),
                Column::new("against_all", language.say("Against all")),
            ),
            Column::new("invalid", language.say("Invalid ballots")),
            Column::new("outcome", language.say("Outcome")),
            Column::new("annulled_units", language.say("Annulled units")),
            Column::new("took_part", language.say("Ballots counted by hand")),
        ];
        columns.extend(self.doubt_column());
        let rows = self.results.tally.constituencies.iter().zip(&self.results.constituencies).map(|(row, view)| {
            let invalid = ballot::invalid_ballots(self.definition, &row.hand.counts);
            let against_all =
                row.hand.counts.iter().nth_back(1).copied().filter(|_| !ballot::omits_against_all(self.definition));
            let words = causes::outcome(self.definition, view.result.outcome, language);
            let is_of_candidates = self.elects_candidates(row.constituency);
            let code = if is_of_candidates { row.outcome_code() } else { view.result.outcome.slug() };
            let mut cells = vec![
                self.constituency(row.constituency),
                row.constituency.into(),
                row.hand.coverage.n.into(),
                row.machine.coverage.n.into(),
                row.hand.coverage.of.into(),
                row.hand.remote_opened.into(),
                row.machine.remote_opened.into(),
                row.hand.remote_uncertain.into(),
                against_all.into(),
                invalid.into(),
                Cell::Code(code.to_owned(), words.to_owned()),
                row.standing.annulled_units.len().into(),
                row.took_part().into(),
            ];
            cells.extend(self.doubt_cell(row.constituency));
            cells
        });
        let title =
            if is_single_office(self.definition) { language.say("Results") } else { language.say("Constituencies") };
        self.sheet(title, columns, rows)
    }

    fn differences(&self) -> Sheet {
        let language = self.language;
        let columns = vec![
            Column::from(language.say("Station name")).name().for_people(),
            Column::new("station", language.say("Station")),
            shown_if(self.definition.has_roll(), Column::new("unit", language.say("Unit"))),
            self.constituency_column(),
            Column::new("votes", "").for_programs(),
            Column::from(language.say("Ballots counted differently")).for_people(),
            Column::new("swap", language.say("Same ballot total")),
        ];
        let rows = self.results.differences.iter().map(|one| {
            vec![
                self.station(one.unit.station),
                station_cell(self.definition, one.unit.station),
                one.unit.unit.into(),
                one.constituency.into(),
                one.votes.into(),
                one.ballots().into(),
                one.swap.into(),
            ]
        });
        self.sheet(language.say("Hand and machine differences"), columns, rows)
    }

    fn acts(&self) -> Sheet {
        let language = self.language;
        let columns = vec![
            Column::new("leaf", language.say("Entry")).proof(),
            Column::new("record", language.say("Record id")).proof(),
            Column::new("number", language.say("Number")).name(),
            Column::new("date", language.say("Date")).name(),
            Column::new("issuer", language.say("Issuer")).name(),
            Column::new("effect", language.say("Effect")),
            Column::new("about", language.say("About")),
            Column::new("effective_ms", "").for_programs(),
            Column::from(language.say("In force from")).for_people(),
            Column::new("final", language.say("Final")),
            Column::new("in_force", language.say("In force")),
            Column::new("document", language.say("Document digest")).proof(),
        ];
        let rows = self.results.acts.iter().map(|act| {
            vec![
                act.leaf.into(),
                Cell::from(&act.id),
                Cell::from(&act.number),
                Cell::from(&act.date),
                code(act.issuer, |issuer| issuer_word(issuer, language)),
                Cell::Code(act.effect.to_owned(), effect_word(act.effect, language).to_owned()),
                Cell::Code(
                    if has_codes(self.definition) {
                        describe_act_subject(act.about, self.definition, Language::En)
                    } else {
                        act.about.to_string()
                    },
                    describe_act_subject(act.about, self.definition, language),
                ),
                act.effective_ms.into(),
                // 0 means that the act took effect when it was recorded.
                Zone::new(self.definition).cell(if act.effective_ms == 0 { act.recorded_ms } else { act.effective_ms }),
                act.final_act.into(),
                act.in_force.into(),
                Cell::from(&act.document),
            ]
        });
        self.sheet(language.say("Legal acts"), columns, rows)
    }

    fn turnout(&self) -> Sheet {
        let language = self.language;
        let has_roll = self.definition.has_roll();
        let remote = if has_roll { language.say("Identified elsewhere") } else { publication::remote_label(language) };
        let share = if has_roll { language.say("Share of the voters on the roll") } else { language.say("Turnout") };
        let local = if is_single_office(self.definition) || !has_roll {
            language.say("Voted at their own polling station")
        } else {
            language.say("Identified in their own constituency")
        };
        let columns = vec![
            Column::new("hour", language.say("Hour")).name(),
            Column::new("local", local),
            shown_if(self.definition.has_remote_votes(), Column::new("remote", remote)),
            Column::new("permille_of_roll", "").for_programs(),
            Column::new("share_hundredths", share),
        ];
        let rows = self.results.turnout.iter().filter(|hour| !hour.to_come).map(|hour| {
            let label = if hour.label == "final" { language.say("total") } else { &hour.label };
            vec![
                Cell::Code(hour.label.clone(), label.to_owned()),
                hour.local.into(),
                hour.remote.into(),
                hour.permille.into(),
                hour.hundredths.map(Cell::Share).into(),
            ]
        });
        self.sheet(language.say("Turnout"), columns, rows)
    }
}
