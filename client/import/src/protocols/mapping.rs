//! Parses a mapping file, which assigns a table's columns to a form's lines. See docs/guides/check-protocols.md for the
//! format.

use crate::table::Role;
use std::ops::Range;
use tamga_author::document::{Document, Problems, Section, TextOrNumber, WithSpan};
use tamga_ledger::kinds::Form;
use tamga_tables::read::vocabulary::is_unit;
use tamga_tables::read::{Encoding, Format};

/// Maximum number of columns in a table.
pub const COLUMNS_MAX: usize = tamga_tables::read::COLUMNS_MAX;
/// Maximum number of header rows.
pub(crate) const HEADER_ROWS_MAX: u64 = 100;

/// A reference to a column, by number or by name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ColumnRef {
    /// The column number, starting at 1.
    Number(usize),
    /// The text of the column's header cell, in which `*` matches any text.
    Header(String),
}

/// A column reference and its byte range in the mapping file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct MappedColumn {
    pub(super) column: ColumnRef,
    pub(super) span: Range<usize>,
}

/// How to interpret an empty cell in a candidate's column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EmptyCells {
    /// The row is malformed.
    Malformed,
    /// An empty cell counts as zero. Use this for a table that covers many constituencies, some of which have fewer
    /// candidates than the table has columns.
    Zero,
}

/// The ways in which a mapping can specify the columns that hold the candidates' votes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Candidates {
    /// The mapping lists each candidate's column explicitly.
    Listed(Vec<MappedColumn>),
    /// An inclusive range of columns, which extends to the last column if `to` is omitted.
    Range { from: MappedColumn, to: Option<MappedColumn> },
    /// All columns whose header matches a pattern.
    Matching(MappedColumn),
}

/// The mapping file's key and the role of each column that identifies a row's polling station.
pub(super) const IDENTITY: [(&str, Role); 4] = [
    ("region", Role::Region),
    ("constituency", Role::Constituency),
    ("commission", Role::District),
    ("precinct", Role::Station),
];

/// A parsed mapping file, which says which column of a table holds each figure of a protocol.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mapping {
    /// The file's name and text, for reporting problems that only appear once a table is read.
    pub(super) file: (String, String),
    /// The table's format. Unspecified settings are detected.
    pub(super) format: Format,
    /// The number of header rows, or `None` to detect the number automatically.
    pub(super) header_rows: Option<u64>,
    pub(super) names_row: u64,
    pub(super) thousands: Vec<char>,
    pub(super) decimal: Option<char>,
    /// The column of each role, other than the candidates' votes.
    pub(super) columns: Vec<(Role, MappedColumn)>,
    /// For each of [`IDENTITY`], whether it is part of the key that uniquely identifies a station.
    pub(super) unique: [bool; 4],
    pub(super) candidates: Option<Candidates>,
    pub(super) empty: EmptyCells,
    /// The columns by which rows that are not protocols are skipped, each with patterns in which `*` matches any text.
    pub(super) skip: Vec<(MappedColumn, Vec<String>)>,
}

impl Mapping {
    /// Parses a column mapping for `form`. `name` is the file name shown in error messages.
    ///
    /// # Errors
    /// [`Problems`] lists every error with its line and column, including references to lines that the form does not
    /// have.
    pub fn parse(name: &str, text: &str, form: &Form) -> Result<Self, Problems> {
        let read = |file: &Section<'_, '_>| Self::read(name, text, file, form);
        let (mapping, problems) = Document::new(name, text).read(read);
        if problems.is_empty() { Ok(mapping) } else { Err(problems.sorted()) }
    }

    fn read(name: &str, text: &str, file: &Section<'_, '_>, form: &Form) -> Self {
        let mut mapping = Self {
            file: (name.to_owned(), text.to_owned()),
            format: Format::default(),
            header_rows: None,
            names_row: 1,
            thousands: Vec::new(),
            decimal: None,
            columns: Vec::new(),
            unique: [false; 4],
            candidates: None,
            empty: EmptyCells::Malformed,
            skip: Vec::new(),
        };
        if let Some(section) = file.section("file") {
            mapping.read_file(&section);
        }
        if let Some(section) = file.section_due("identify") {
            mapping.read_identity(&section);
        }
        if let Some(section) = file.section_due("lines") {
            mapping.read_lines(file, &section, form);
        }
        if let Some(section) = file.section("votes") {
            mapping.read_votes(&section);
        }
        for section in file.sections("skip") {
            mapping.read_skip(&section);
        }
        mapping
    }

    fn read_file(&mut self, file: &Section<'_, '_>) {
        self.format.encoding = file.text("encoding").and_then(|label| {
            label.value.parse::<Encoding>().map_err(|error| file.problem(&label.span, error.to_string())).ok()
        });
        let separators = [(",", b','), (";", b';'), ("|", b'|'), ("\t", b'\t'), ("tab", b'\t')];
        self.format.separator = file.word("separator", &separators).map(|separator| separator.value);
        let quotes = [("\"", Some(b'"')), ("'", Some(b'\'')), ("none", None)];
        self.format.quote = file.word("quote", &quotes).map(|quote| quote.value);
        self.header_rows = file.number("header_rows", 0..=HEADER_ROWS_MAX).map(|rows| rows.value);
        self.names_row = self.header_rows.unwrap_or(1);
        if let Some(row) = file.number("names_row", 1..=HEADER_ROWS_MAX) {
            self.names_row = row.value;
            // If only `names_row` is given, it is the last header row.
            let rows = *self.header_rows.get_or_insert(row.value);
            if row.value > rows {
                file.problem(&row.span, format!("names_row points past the header rows ({rows})"));
            }
        }
        if let Some(thousands) = file.text("thousands") {
            if thousands.value.chars().any(|letter| letter.is_ascii_alphanumeric() || letter == '-') {
                file.problem(
                    &thousands.span,
                    "thousands must list the characters that may appear inside a number, such as a space",
                );
            }
            self.thousands = thousands.value.chars().collect();
        }
        self.format.sheet = file.text("sheet").map(|name| name.value);
        self.decimal = file.word("decimal", &[(",", ','), (".", '.')]).map(|mark| mark.value);
        file.finish();
    }

    fn read_identity(&mut self, identify: &Section<'_, '_>) {
        let keys = IDENTITY.map(|(key, _)| key);
        let is_mapped = IDENTITY.map(|(key, role)| self.read_role(identify, key, role));
        if !identify.has("precinct") {
            identify
                .problem(&identify.span(), "precinct is missing: name the column that identifies the polling station");
        }
        self.unique = if identify.has("unique") { [false; 4] } else { is_mapped };
        for name in identify.texts("unique") {
            match keys.iter().position(|key| *key == name.value) {
                Some(index) if is_mapped[index] => self.unique[index] = true,
                Some(_) => identify.problem(&name.span, format!("{} is not mapped to a column above", name.value)),
                None => identify.problem(&name.span, format!("{:?} matches none of {}", name.value, keys.join(", "))),
            }
        }
        identify.finish();
    }

    fn read_lines(&mut self, file: &Section<'_, '_>, lines: &Section<'_, '_>, form: &Form) {
        let absent = file.texts("absent");
        for line in &form.lines {
            self.read_role(lines, &line.code, Role::Line(line.code.clone()));
            let is_absent = absent.iter().any(|code| code.value == line.code);
            if !lines.has(&line.code) && !is_absent {
                let what = format!(
                    "line {} of the form ({}) has no column: map it here, or list it in `absent` above if the table does \
                     not have it",
                    line.code, line.title.ru
                );
                lines.problem(&lines.span(), what);
            }
            if lines.has(&line.code) && is_absent {
                lines.problem(&lines.span(), format!("line {} is both mapped and listed in `absent`", line.code));
            }
        }
        let known = |code: &str| form.lines.iter().any(|line| line.code == code);
        let unknown = |code: &str| format!("form {} version {} does not have line {code}", form.code, form.version);
        for key in lines.keys().into_iter().chain(absent).filter(|key| !known(&key.value)) {
            lines.problem(&key.span, unknown(&key.value));
        }
    }

    fn read_votes(&mut self, votes: &Section<'_, '_>) {
        self.read_role(votes, "against_all", Role::AgainstAll);
        self.read_role(votes, "invalid", Role::Invalid);
        if let Some(empty) = votes.word("empty", &[("malformed", EmptyCells::Malformed), ("zero", EmptyCells::Zero)]) {
            self.empty = empty.value;
        }
        self.candidates = if votes.is_list("candidates") {
            let items = votes.items("candidates");
            Some(Candidates::Listed(items.into_iter().filter_map(|item| self.parse_column(votes, item)).collect()))
        } else if votes.is_table("candidates") {
            votes.section("candidates").and_then(|range| self.read_range(&range))
        } else {
            let text = votes.item("candidates");
            text.and_then(|item| self.parse_column(votes, item)).map(|column| Candidates::Listed(vec![column]))
        };
        votes.finish();
    }

    fn read_range(&self, range: &Section<'_, '_>) -> Option<Candidates> {
        let from = self.column(range, "from");
        let to = self.column(range, "to");
        let matching = self.column(range, "matching");
        range.finish();
        match (from, matching) {
            (Some(from), None) => Some(Candidates::Range { from, to }),
            (None, Some(matching)) if to.is_none() => Some(Candidates::Matching(matching)),
            _ => {
                range
                    .problem(&range.span(), "candidates must be { from = …, to = … }, { matching = \"…*\" } or a list");
                None
            }
        }
    }

    fn read_skip(&mut self, skip: &Section<'_, '_>) {
        let column = self.column(skip, "column");
        if column.is_none() && !skip.has("column") {
            skip.problem(&skip.span(), "column is missing");
        }
        let equals: Vec<String> = skip.texts("equals").into_iter().map(|text| text.value).collect();
        if equals.is_empty() {
            skip.problem(
                &skip.span(),
                "equals is missing: list the texts that identify such rows (\"*\" matches any characters)",
            );
        }
        skip.finish();
        self.skip.extend(column.map(|column| (column, equals)));
    }

    /// Returns the header patterns that the mapping uses to select individual columns.
    pub(super) fn named_columns(&self) -> Vec<&str> {
        let candidates = self.candidates.iter().flat_map(|candidates| match candidates {
            Candidates::Listed(list) => list.iter().collect(),
            Candidates::Range { from, to } => std::iter::once(from).chain(to).collect(),
            Candidates::Matching(_) => Vec::new(),
        });
        let single = self.columns.iter().map(|(_, column)| column);
        let all = single.chain(candidates).chain(self.skip.iter().map(|(column, _)| column));
        all.filter_map(|named| match &named.column {
            ColumnRef::Header(name) => Some(name.as_str()),
            ColumnRef::Number(_) => None,
        })
        .collect()
    }

    /// Returns whether the mapping refers to the names above headings such as "votes", and not to those headings.
    pub(super) fn needs_resolved_units(&self) -> bool {
        let names = self.named_columns();
        !names.is_empty()
            && !matches!(self.candidates, Some(Candidates::Matching(_)))
            && !names.iter().any(|name| name.contains('*') || is_unit(name))
    }

    /// Gives a role to the column under `key`, and returns whether there is one.
    fn read_role(&mut self, section: &Section<'_, '_>, key: &str, role: Role) -> bool {
        self.column(section, key).map(|column| self.columns.push((role, column))).is_some()
    }

    fn column(&self, section: &Section<'_, '_>, key: &str) -> Option<MappedColumn> {
        let item = section.item(key)?;
        self.parse_column(section, item)
    }

    fn parse_column(&self, section: &Section<'_, '_>, item: WithSpan<TextOrNumber>) -> Option<MappedColumn> {
        let span = item.span;
        let column = match item.value {
            TextOrNumber::Number(number) => match usize::try_from(number) {
                Ok(number @ 1..=COLUMNS_MAX) => ColumnRef::Number(number),
                _ => {
                    section.problem(&span, format!("columns are numbered 1 to {COLUMNS_MAX}"));
                    return None;
                }
            },
            TextOrNumber::Text(text) if text.trim().is_empty() => {
                section.problem(&span, "a column's name cannot be empty");
                return None;
            }
            TextOrNumber::Text(_) if self.header_rows == Some(0) => {
                section.problem(&span, "without header rows, refer to columns by number, not by name");
                return None;
            }
            TextOrNumber::Text(text) => ColumnRef::Header(text.trim().to_owned()),
        };
        Some(MappedColumn { column, span })
    }
}
