//! TOML tables and values with source locations.

use super::problem::{FileLocation, Problem, Problems};
use std::cell::RefCell;
use std::ops::{Range, RangeInclusive};
use tamga_ledger::kinds::Title;
use toml::Spanned;
use toml::de::{DeTable, DeValue};
use toml::value::{Date, Datetime, Offset, Time};

/// The message for curly quotes, which word processors substitute for plain ones.
const TYPOGRAPHIC: &str = "typographic quotation marks: use straight ones, like \"08:00\"";

/// The message for a Windows path in double quotes, where TOML reads each backslash as the start of an escape.
const BACKSLASH: &str = "a backslash in double quotation marks starts an escape: put the path in single quotation marks, \
                         or write it with forward slashes";

/// The maximum size of a TOML file, in bytes.
pub const DOCUMENT_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// A TOML file being read, and the problems found so far.
#[derive(Debug)]
pub struct Document<'t> {
    name: &'t str,
    text: &'t str,
    /// The byte offset at which each line starts.
    lines: Vec<usize>,
    problems: RefCell<Problems>,
}

/// A value with its source location.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WithSpan<T> {
    /// The value.
    pub value: T,
    /// The value's byte range in the file.
    pub span: Range<usize>,
}

/// Returns whether `text` ends with a backslash, or part-way through a hexadecimal escape such as `\u00e9`.
fn ends_inside_escape(text: &str) -> bool {
    let digits = text.bytes().rev().take(8).take_while(u8::is_ascii_hexdigit).count();
    let digits_needed = match text.as_bytes()[..text.len() - digits] {
        [.., b'\\'] => 1,
        [.., b'\\', b'x'] => 2,
        [.., b'\\', b'u'] => 4,
        [.., b'\\', b'U'] => 8,
        _ => 0,
    };
    digits < digits_needed
}

impl<'t> Document<'t> {
    /// Creates a TOML document. `name` is the file name shown in error messages.
    #[must_use]
    pub fn new(name: &'t str, text: &'t str) -> Self {
        let starts = text.bytes().enumerate().filter(|(_, byte)| *byte == b'\n').map(|(at, _)| at + 1);
        Self { name, text, lines: [0].into_iter().chain(starts).collect(), problems: RefCell::default() }
    }

    /// Runs `read` on the root table, and returns its result with the problems found.
    ///
    /// If the file is not valid TOML, only the syntax errors are reported. Other problems would be unreliable: a key
    /// may only seem to be missing because it comes after a syntax error.
    pub fn read<T>(self, read: impl FnOnce(&Section<'_, '_>) -> T) -> (T, Problems) {
        let (table, errors) = DeTable::parse_recoverable(self.text);
        let root = Section::new(&self, table.get_ref(), 0..0, String::new());
        let read = read(&root);
        root.finish();
        drop(root);
        if !errors.is_empty() {
            *self.problems.borrow_mut() = Problems::default();
            self.syntax_problems(&errors);
        }
        (read, self.into_problems())
    }

    /// Returns the file's TOML syntax errors.
    #[must_use]
    pub(crate) fn syntax(self) -> Problems {
        self.syntax_problems(&DeTable::parse_recoverable(self.text).1);
        self.into_problems()
    }

    fn syntax_problems(&self, errors: &[toml::de::Error]) {
        let mut path_line = 0;
        for error in errors {
            let span = error.span().unwrap_or_default();
            if self.text.get(..span.start).is_some_and(ends_inside_escape) {
                // One path gives an error for nearly every backslash.
                let line = self.lines.partition_point(|start| *start <= span.start);
                if std::mem::replace(&mut path_line, line) != line {
                    self.problem(&span, BACKSLASH);
                }
                continue;
            }
            let typographic =
                self.text.get(span.start..).is_some_and(|rest| rest.starts_with(['“', '”', '„', '«', '»', '‘', '’']));
            let what = if typographic { TYPOGRAPHIC } else { error.message() };
            self.problem(&span, what);
        }
    }

    /// Returns the one-based line and column of a byte offset.
    fn line_and_column(&self, byte: usize) -> (usize, usize) {
        let line = self.lines.partition_point(|start| *start <= byte).max(1);
        let start = self.lines.get(line - 1).copied().unwrap_or(0);
        let before = self.text.get(start..byte.max(start)).unwrap_or_default();
        (line, before.chars().count() + 1)
    }

    /// Returns the problems recorded so far.
    #[must_use]
    pub fn into_problems(self) -> Problems {
        self.problems.into_inner()
    }

    /// Records a problem at `span`.
    pub fn problem(&self, span: &Range<usize>, what: impl Into<String>) {
        let (line, column) = self.line_and_column(span.start);
        let file = self.name.to_owned();
        self.problems.borrow_mut().add(Problem { file, line, column, what: what.into() });
    }
}

/// A TOML table that is being read. It tracks which keys were read, so that the rest can be reported as unknown.
#[derive(Debug)]
pub struct Section<'d, 't> {
    document: &'d Document<'t>,
    table: &'d DeTable<'d>,
    span: Range<usize>,
    /// The TOML table's path, as shown in error messages. Empty for the root table.
    path: String,
    read_keys: RefCell<Vec<String>>,
}

/// A value that may be written as either a string or a number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TextOrNumber {
    /// A string.
    Text(String),
    /// A number.
    Number(u64),
}

impl<'d, 't> Section<'d, 't> {
    fn new(document: &'d Document<'t>, table: &'d DeTable<'d>, span: Range<usize>, path: String) -> Self {
        Self { document, table, span, path, read_keys: RefCell::default() }
    }

    /// Returns the section's byte range, for reporting a problem with the section as a whole.
    #[must_use]
    pub fn span(&self) -> Range<usize> {
        self.span.clone()
    }

    /// Records a problem at `span`.
    pub fn problem(&self, span: &Range<usize>, what: impl Into<String>) {
        self.document.problem(span, what);
    }

    /// Converts a byte range to a file name, line and column, so that a problem can be reported there later.
    #[must_use]
    pub fn at(&self, span: &Range<usize>) -> FileLocation {
        let (line, column) = self.document.line_and_column(span.start);
        FileLocation { file: self.document.name.to_owned(), line, column }
    }

    /// Records a problem inside a string value. `character` counts from 0, starting after the opening quote.
    pub(crate) fn problem_inside(&self, span: &Range<usize>, character: usize, what: impl Into<String>) {
        let inside = self.document.text.get(span.clone()).unwrap_or_default();
        // Character positions only map to the source for a single-line string without escapes.
        let plain = inside.starts_with(['"', '\'']) && !inside.starts_with("\"\"\"") && !inside.contains('\\');
        let skipped = inside.char_indices().nth(character + 1).map_or(0, |(at, _)| at);
        let at = span.start + if plain { skipped } else { 0 };
        self.problem(&(at..at), what);
    }

    fn key_path(&self, key: &str) -> String {
        if self.path.is_empty() { key.to_owned() } else { format!("{}.{key}", self.path) }
    }

    fn take(&self, key: &str) -> Option<&'d Spanned<DeValue<'d>>> {
        self.read_keys.borrow_mut().push(key.to_owned());
        self.table.iter().find(|(name, _)| name.get_ref() == key).map(|(_, value)| value)
    }

    fn require<T>(&self, key: &str, value: Option<T>) -> Option<T> {
        if value.is_none() && !self.has(key) {
            self.problem(&self.span, format!("{} is missing", self.key_path(key)));
        }
        value
    }

    fn report_wrong_type(&self, key: &str, value: &Spanned<DeValue<'_>>, expected: &str) {
        let found = value.get_ref().type_str();
        self.problem(&value.span(), format!("{} must be {expected}, not a value of type {found}", self.key_path(key)));
    }

    /// Returns whether the key is present.
    #[must_use]
    pub fn has(&self, key: &str) -> bool {
        self.table.iter().any(|(name, _)| name.get_ref() == key)
    }

    /// Returns all keys with their locations, in file order.
    #[must_use]
    pub fn keys(&self) -> Vec<WithSpan<String>> {
        let mut keys: Vec<WithSpan<String>> = self
            .table
            .iter()
            .map(|(name, _)| WithSpan { value: name.get_ref().to_string(), span: name.span() })
            .collect();
        keys.sort_by_key(|key| key.span.start);
        keys
    }

    /// Reads an optional string.
    #[must_use]
    pub fn text(&self, key: &str) -> Option<WithSpan<String>> {
        let value = self.take(key)?;
        match value.get_ref().as_str() {
            Some(text) => Some(WithSpan { value: text.to_owned(), span: value.span() }),
            None => {
                self.report_wrong_type(key, value, "a quoted string");
                None
            }
        }
    }

    /// Reads a required, non-empty string.
    #[must_use]
    pub(crate) fn text_due(&self, key: &str) -> Option<WithSpan<String>> {
        let text = self.require(key, self.text(key))?;
        if text.value.trim().is_empty() {
            self.problem(&text.span, format!("{} is empty", self.key_path(key)));
            return None;
        }
        Some(text)
    }

    /// Reads an optional integer that must be within `range`.
    #[must_use]
    pub fn number(&self, key: &str, range: RangeInclusive<u64>) -> Option<WithSpan<u64>> {
        let value = self.take(key)?;
        let Some(number) = value.get_ref().as_integer() else {
            self.report_wrong_type(key, value, "a whole number");
            return None;
        };
        match u64::from_str_radix(number.as_str(), number.radix()).ok().filter(|number| range.contains(number)) {
            Some(number) => Some(WithSpan { value: number, span: value.span() }),
            None => {
                let what =
                    format!("{} is {number}; it must be from {} to {}", self.key_path(key), range.start(), range.end());
                self.problem(&value.span(), what);
                None
            }
        }
    }

    /// Reads a required integer that must be within `range`.
    #[must_use]
    pub(crate) fn number_due(&self, key: &str, range: RangeInclusive<u64>) -> Option<WithSpan<u64>> {
        self.require(key, self.number(key, range))
    }

    /// Reads an optional boolean.
    #[must_use]
    pub fn flag(&self, key: &str) -> Option<WithSpan<bool>> {
        let value = self.take(key)?;
        match value.get_ref().as_bool() {
            Some(flag) => Some(WithSpan { value: flag, span: value.span() }),
            None => {
                self.report_wrong_type(key, value, "true or false");
                None
            }
        }
    }

    fn datetime(&self, key: &str, expected: &str) -> Option<WithSpan<Datetime>> {
        let value = self.take(key)?;
        match value.get_ref().as_datetime() {
            Some(datetime) => Some(WithSpan { value: *datetime, span: value.span() }),
            None => {
                self.report_wrong_type(key, value, expected);
                None
            }
        }
    }

    /// Reads an optional date such as `2025-11-30`.
    #[must_use]
    pub fn date(&self, key: &str) -> Option<WithSpan<Date>> {
        const EXPECTED: &str = "a date like 2025-11-30, without quotation marks";
        let found = self.datetime(key, EXPECTED)?;
        match found.value {
            Datetime { date: Some(date), time: None, offset: None } => Some(WithSpan { value: date, span: found.span }),
            _ => {
                self.problem(&found.span, format!("{} is {EXPECTED}", self.key_path(key)));
                None
            }
        }
    }

    /// Reads an optional timestamp such as `2025-12-01T10:00:00+06:00`, as its date, time and UTC offset in minutes.
    #[must_use]
    pub fn instant(&self, key: &str) -> Option<WithSpan<(Date, Time, i64)>> {
        const EXPECTED: &str = "a date and time like 2025-12-01T10:00:00+06:00, without quotation marks";
        let found = self.datetime(key, EXPECTED)?;
        let Datetime { date: Some(date), time: Some(time), offset: Some(offset) } = found.value else {
            self.problem(&found.span, format!("{} is {EXPECTED}", self.key_path(key)));
            return None;
        };
        let minutes = match offset {
            Offset::Z => 0,
            Offset::Custom { minutes } => i64::from(minutes),
        };
        Some(WithSpan { value: (date, time, minutes), span: found.span })
    }

    /// Reads an optional string that must be one of `words`, and returns the associated value.
    #[must_use]
    pub fn word<T: Copy>(&self, key: &str, words: &[(&str, T)]) -> Option<WithSpan<T>> {
        let text = self.text(key)?;
        match words.iter().find(|(word, _)| *word == text.value) {
            Some((_, value)) => Some(WithSpan { value: *value, span: text.span }),
            None => {
                let known = words.iter().map(|(word, _)| format!("{word:?}")).collect::<Vec<_>>().join(", ");
                self.problem(
                    &text.span,
                    format!("{} is {:?}; allowed values: {known}", self.key_path(key), text.value),
                );
                None
            }
        }
    }

    /// Reads a required string that must be one of `words`, and returns the associated value.
    #[must_use]
    pub(crate) fn word_due<T: Copy>(&self, key: &str, words: &[(&str, T)]) -> Option<WithSpan<T>> {
        self.require(key, self.word(key, words))
    }

    /// Reads an optional value that may be a string or an integer.
    #[must_use]
    pub fn item(&self, key: &str) -> Option<WithSpan<TextOrNumber>> {
        let value = self.take(key)?;
        let item = item_of(value);
        if item.is_none() {
            self.report_wrong_type(key, value, "a string or a whole number");
        }
        item
    }

    /// Whether the value of this key is a list.
    #[must_use]
    pub fn is_list(&self, key: &str) -> bool {
        self.table.iter().any(|(name, value)| name.get_ref() == key && value.get_ref().is_array())
    }

    /// Whether the value of this key is a table.
    #[must_use]
    pub fn is_table(&self, key: &str) -> bool {
        self.table.iter().any(|(name, value)| name.get_ref() == key && value.get_ref().is_table())
    }

    /// Reads a list of strings and integers. A missing key gives an empty list.
    #[must_use]
    pub fn items(&self, key: &str) -> Vec<WithSpan<TextOrNumber>> {
        let Some(value) = self.take(key) else { return Vec::new() };
        let Some(list) = value.get_ref().as_array() else {
            self.report_wrong_type(key, value, "a list in square brackets");
            return Vec::new();
        };
        let read = list.iter().map(|value| {
            item_of(value).or_else(|| {
                self.report_wrong_type(key, value, "a list of strings or whole numbers");
                None
            })
        });
        read.flatten().collect()
    }

    /// Reads a list of strings. A missing key gives an empty list.
    #[must_use]
    pub fn texts(&self, key: &str) -> Vec<WithSpan<String>> {
        let texts = self.items(key).into_iter().map(|item| match item.value {
            TextOrNumber::Text(value) => Some(WithSpan { value, span: item.span }),
            TextOrNumber::Number(number) => {
                self.problem(&item.span, format!("{}: write {number} in quotation marks", self.key_path(key)));
                None
            }
        });
        texts.flatten().collect()
    }

    /// Reads an optional table.
    #[must_use]
    pub fn section(&self, key: &str) -> Option<Self> {
        let value = self.take(key)?;
        match value.get_ref().as_table() {
            Some(table) => Some(Self::new(self.document, table, value.span(), self.key_path(key))),
            None => {
                self.report_wrong_type(key, value, "a table");
                None
            }
        }
    }

    /// Reads a required table.
    #[must_use]
    pub fn section_due(&self, key: &str) -> Option<Self> {
        self.require(key, self.section(key))
    }

    /// Reads the tables under `[[key]]`. A missing key gives an empty list.
    #[must_use]
    pub fn sections(&self, key: &str) -> Vec<Self> {
        let Some(value) = self.take(key) else { return Vec::new() };
        let Some(list) = value.get_ref().as_array() else {
            self.report_wrong_type(key, value, "a list of tables: write [[…]]");
            return Vec::new();
        };
        let mut sections = Vec::with_capacity(list.len());
        for (value, place) in list.iter().zip(1..) {
            match value.get_ref().as_table() {
                Some(table) => {
                    let path = format!("{}[{place}]", self.key_path(key));
                    sections.push(Self::new(self.document, table, value.span(), path));
                }
                None => self.report_wrong_type(key, value, "a list of tables: write [[…]]"),
            }
        }
        sections
    }

    /// Reads a required title in three languages, each at most `bytes_max` bytes long.
    #[must_use]
    pub(crate) fn title_due(&self, key: &str, bytes_max: usize) -> Option<Title> {
        let section = self.section_due(key)?;
        let text = |key: &str| {
            let text = section.text_due(key)?;
            if text.value.len() > bytes_max {
                section.problem(&text.span, format!("longer than {bytes_max} bytes"));
            }
            Some(text.value)
        };
        let ky = text("ky");
        let ru = text("ru");
        let en = text("en");
        section.finish();
        Some(Title { ky: ky?, ru: ru?, en: en? })
    }

    /// Reports every key in this section that was never read as an unknown key.
    pub fn finish(&self) {
        let read_keys = self.read_keys.borrow();
        for key in self.keys() {
            if !read_keys.contains(&key.value) {
                let mut known: Vec<&str> = read_keys.iter().map(String::as_str).collect();
                known.sort_unstable();
                known.dedup();
                let what = format!(
                    "{} is not recognised here; expected one of {}",
                    self.key_path(&key.value),
                    known.join(", ")
                );
                self.problem(&key.span, what);
            }
        }
    }
}

fn item_of(value: &Spanned<DeValue<'_>>) -> Option<WithSpan<TextOrNumber>> {
    let item = match value.get_ref() {
        DeValue::String(text) => TextOrNumber::Text(text.to_string()),
        DeValue::Integer(number) => TextOrNumber::Number(u64::from_str_radix(number.as_str(), number.radix()).ok()?),
        _ => return None,
    };
    Some(WithSpan { value: item, span: value.span() })
}
