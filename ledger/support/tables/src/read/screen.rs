//! Accounts for every row and column below a heading.
//!
//! [`Table::import`] and [`Table::stream`] pass each row to a [`Screen`]. The row is then data, or is left out and
//! listed in [`Omissions`], or has a [`Defect`]. Their importers therefore treat a damaged table alike.

use super::csv_rows::COLUMNS_MAX;
use super::error::{Defect, TableError};
use super::figure::{Marks, NotWhole};
use super::heading::{Heading, places_of};
use super::labels::{Noun, announces_removal, is_area, mentions_removal, mentions_station};
use super::names::is_total;
use super::table::{Row, Table};
use super::totals::{Position, Totals};
use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::io::Read;
use tamga_words::spelling::{is_one_of, plain, same, words};

/// The maximum number of line numbers in each list of skipped rows in [`Omissions`].
const LINES_LISTED_MAX: usize = 100_000;
/// The maximum number of cells to search for words such as "withdrawn", in an unread column of a streamed table.
const CELLS_SEARCHED_MAX: u32 = 10_000;
/// The maximum number of different values in a column that counts as having only a few.
const FEW_VALUES_MAX: usize = 4;
/// The ways to write "no" in a cell.
const NO: &[&str] = &["нет", "жок", "no", "ложь", "false"];
/// Headings of status columns, whose values may mark a person or a station as removed.
const STATUS_HEADINGS: &[&str] = &[
    "статус*",
    "состояни*",
    "абал*",
    "выбы*",
    "исключ*",
    "снят*",
    "смерт*",
    "умер*",
    "status",
    "withdr*",
    "removed",
    "deceased",
    "death",
];
/// Headings of columns of remarks.
const REMARK_HEADINGS: &[&str] = &["примечан*", "эскерт*", "note*", "remark*"];

fn is_remark_heading(name: &str) -> bool {
    words(name).iter().any(|word| is_one_of(word, REMARK_HEADINGS))
}

/// Describes how an importer uses the columns of a table. Columns are counted from 0.
#[derive(Debug, Clone, Default)]
pub struct Usage {
    /// The columns that must be filled in on every row. The first column in this list holds a number that identifies
    /// the row.
    pub required: Vec<usize>,
    /// The indices of the columns that are imported but not required.
    pub optional: Vec<usize>,
    /// The indices of the columns that a totals row is expected to sum. If the list is empty, a totals row is expected
    /// to give the number of data rows instead.
    pub summed: Vec<usize>,
}

/// A non-empty column that was not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnreadColumn {
    /// The column's number, starting at 1.
    pub number: usize,
    /// The column's heading, which may be empty.
    pub name: String,
    /// Whether any cell in the column contains a word such as "withdrawn" or "deceased".
    pub mentions_removal: bool,
    /// Whether the column has at most four different values, so that it may sort the rows into kinds.
    pub has_few_values: bool,
    /// Whether at most half of the rows have a value in the column, as is usual for notes.
    pub is_sparse: bool,
    /// Whether a cell of the column says "no", as under a heading such as "checked" or "confirmed".
    pub says_no: bool,
    /// Whether a cell of the column is a whole number, so that the column may hold counts.
    pub has_figures: bool,
}

impl UnreadColumn {
    /// Returns the column's heading, or its number if the heading is empty.
    #[must_use]
    pub fn label(&self) -> String {
        if self.name.is_empty() { self.number.to_string() } else { self.name.chars().take(80).collect() }
    }

    /// Returns whether the column seems to hold a status or notes, or its heading has one of the `significant` words
    /// (see [`is_one_of`]).
    #[must_use]
    pub fn looks_important(&self, significant: &[&str]) -> bool {
        self.may_change_list(significant) || is_remark_heading(&self.name)
    }

    /// Like [`looks_important`](Self::looks_important), but remarks only count if one of them mentions a removal. Long
    /// lists of voters and stations often have harmless ones.
    #[must_use]
    pub fn may_change_list(&self, significant: &[&str]) -> bool {
        let is_significant = |word: &String| is_one_of(word, significant) || is_one_of(word, STATUS_HEADINGS);
        self.mentions_removal || words(&self.name).iter().any(is_significant)
    }

    /// Returns whether `ignored` has the column's heading or number.
    #[must_use]
    pub fn is_among(&self, ignored: &[String]) -> bool {
        let patterns: Vec<&str> = ignored.iter().map(String::as_str).collect();
        ignored.contains(&self.number.to_string()) || !places_of(std::slice::from_ref(&self.name), &patterns).is_empty()
    }
}

/// Everything in a table that was not imported, or not imported as it stands.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Omissions {
    /// The line numbers of the title rows above the heading.
    pub titles: Vec<u64>,
    /// The line numbers of the totals rows.
    pub totals: Vec<u64>,
    /// The line numbers of subheadings, such as the name of a district.
    pub subheadings: Vec<u64>,
    /// The line numbers of the rows that repeat the heading.
    pub repeated_headings: Vec<u64>,
    /// The columns that were ignored even though they contain values.
    pub columns: Vec<UnreadColumn>,
    /// The line numbers of the rows in which an empty cell took the value above it. The user should review them,
    /// because a cell that was left empty by mistake looks the same as a merged one.
    pub filled_down: Vec<u64>,
    /// The heading of the column in which those cells are.
    pub filled_column: String,
    /// The same for columns of territories: each heading, with the rows that were filled.
    pub filled_places: Vec<(String, Vec<u64>)>,
}

impl Omissions {
    /// Checks that the user has confirmed every unread column that could change the result.
    ///
    /// A column could change the result if it seems to hold a status, or if its heading has one of the `significant`
    /// words (see [`is_one_of`]). `ignored` lists the headings or numbers of the columns that the user has agreed to
    /// ignore.
    ///
    /// # Errors
    /// [`TableError::Unconfirmed`], with all such columns.
    pub fn require_confirmation(&self, significant: &[&str], ignored: &[String]) -> Result<(), TableError> {
        self.require_confirmation_of(&|column| column.looks_important(significant), ignored)
    }

    pub(super) fn require_confirmation_of(
        &self,
        is_important: &dyn Fn(&UnreadColumn) -> bool,
        ignored: &[String],
    ) -> Result<(), TableError> {
        let open = self.columns.iter().filter(|column| is_important(column) && !column.is_among(ignored));
        let labels: Vec<String> = open.map(UnreadColumn::label).collect();
        if labels.is_empty() { Ok(()) } else { Err(TableError::Unconfirmed { columns: super::listed(&labels) }) }
    }
}

/// The role of a row in its table, such as data, total or subheading.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// A row to import.
    Data,
    /// A row without any value.
    Empty,
    /// A total or a subtotal.
    Total,
    /// A subheading, which names the group of rows below it.
    Subheading,
    /// A repetition of the heading, as on each page of a printed list.
    RepeatedHeading,
}

#[derive(Debug)]
struct StatedTotal {
    line: u64,
    position: Position,
    /// The column sums stated in a totals row. If the table has no columns to sum, this instead holds every number in
    /// the row that could be a row count.
    figures: Vec<Option<u64>>,
}

#[derive(Debug, Default)]
struct UnreadColumnScan {
    place: usize,
    cells_seen: u32,
    is_searched_in_full: bool,
    mentions_removal: bool,
    says_no: bool,
    has_figures: bool,
    /// Hashes of the first few different values. The values themselves may be personal data.
    values: BTreeSet<u64>,
}

/// Classifies a table's rows (as data, totals or subheadings, for example). It processes one row at a time, in bounded
/// memory.
#[derive(Debug)]
pub struct Screen {
    names: Vec<String>,
    usage: Usage,
    /// The number of cells that each data row must have.
    width: usize,
    /// The number of columns in use, counted up to the last column that has a heading or is imported. Any value to the
    /// right of that column is treated as misplaced.
    labelled: usize,
    /// Whether each column contains only numbers. In such a column, the figure in a totals row may be the column's sum
    /// rather than a count of the rows.
    numeric: Vec<bool>,
    unread: Vec<UnreadColumnScan>,
    cells_searched_max: u32,
    /// Whether a station's name alone is a subheading. It is only where rows need more than that, as in a roll.
    pub(super) has_station_subheadings: bool,
    totals: Totals,
    stated: Vec<StatedTotal>,
    /// The defects of titles and subheadings, each with its line number.
    heading_defects: Vec<(u64, Defect)>,
    /// The text of each subheading so far, with its line number.
    pub(super) subheadings: Vec<(u64, String)>,
    omitted: Omissions,
}

impl Screen {
    /// Prepares to classify and check the rows of `table`, whose `heading` has just been read.
    ///
    /// # Errors
    /// Returns [`TableError::Read`] if reading ahead fails.
    pub fn from_heading<R: Read>(table: &mut Table<R>, heading: &Heading, usage: Usage) -> Result<Self, TableError> {
        let key = usage.required.first().copied().unwrap_or_default();
        let mut widths: Vec<usize> = Vec::new();
        let mut numeric: Vec<bool> = Vec::new();
        table.peek_rows(|row| {
            if Marks::default().read_among_words(&row.text(key)).is_ok() && first_total_cell(&row).is_none() {
                widths.push(row.width());
                numeric.resize(numeric.len().max(row.width()), true);
                for (place, numeric) in numeric.iter_mut().enumerate() {
                    *numeric &= Marks::default().read(&row.text(place)) != Err(NotWhole::Other);
                }
            }
            widths.len() < 200
        })?;
        let names = heading.names.clone();
        let read = || usage.required.iter().chain(&usage.optional);
        let named = names.iter().rposition(|name| !name.is_empty()).map(|last| last + 1);
        let labelled = read().map(|place| place + 1).fold(named.or(widths.first().copied()).unwrap_or(0), usize::max);
        // Some programs end every data row with a separator, or only the heading.
        let width = match widths.first() {
            Some(first) if names.is_empty() => *first,
            Some(first) if *first >= labelled && widths.iter().all(|width| width == first) => *first,
            _ => names.len().max(labelled),
        };
        let unread = (0..labelled.min(COLUMNS_MAX)).filter(|place| !read().any(|used| used == place));
        let scan = |place: usize| {
            let is_searched_in_full = names.get(place).is_some_and(|name| is_remark_heading(name));
            UnreadColumnScan { place, is_searched_in_full, ..UnreadColumnScan::default() }
        };
        let unread = unread.map(scan).collect();
        let looks_like_data = |cells: &[String]| {
            let filled = cells.iter().filter(|cell| !cell.is_empty()).count();
            let has = |place: &usize| cells.get(*place).is_some_and(|cell| !cell.is_empty());
            filled >= labelled.clamp(2, 3)
                && usage.required.iter().all(has)
                && cells.get(key).is_some_and(|cell| Marks::default().read(cell).is_ok())
                && !cells.iter().any(|cell| is_total(cell))
        };
        let above_heading = table.titles.iter().find(|(_, cells)| looks_like_data(cells));
        let removals = table.titles.iter().filter(|(_, cells)| announces_removal(&cells.join(" ")));
        let heading_defects = match above_heading {
            Some((line, _)) => vec![(*line, Defect::AboveHeading)],
            None => removals.map(|(line, _)| (*line, Defect::RemovalHeading)).collect(),
        };
        let omitted =
            Omissions { titles: table.titles.iter().map(|(line, _)| *line).collect(), ..Omissions::default() };
        Ok(Self {
            names,
            has_station_subheadings: usage.required.len() > 1,
            usage,
            width,
            labelled,
            numeric,
            unread,
            cells_searched_max: CELLS_SEARCHED_MAX,
            totals: Totals::default(),
            stated: Vec::new(),
            heading_defects,
            subheadings: Vec::new(),
            omitted,
        })
    }

    /// Lifts the limit on the cells that are searched in each unread column, for a table that is small enough.
    pub const fn search_every_cell(&mut self) {
        self.cells_searched_max = u32::MAX;
    }

    /// Lifts that limit for the unread columns whose indexes pass `test`.
    pub(super) fn search_in_full(&mut self, test: impl Fn(usize) -> bool) {
        self.unread.iter_mut().for_each(|unread| unread.is_searched_in_full |= test(unread.place));
    }

    /// Returns the text of the subheading that the last row is under.
    #[must_use]
    pub fn subheading(&self) -> Option<&str> {
        self.subheadings.last().map(|(_, text)| text.as_str())
    }

    /// Classifies a row, for example as data or as a total. Totals, subheadings and repeated headings are recorded as
    /// skipped.
    ///
    /// # Errors
    /// Returns a [`Defect`] if the row holds data that cannot be trusted.
    pub fn inspect(&mut self, row: &Row<'_>) -> Result<Role, Defect> {
        let role = self.role(row);
        let lines = match role {
            Role::Empty => return Ok(role),
            Role::Data => {
                self.count(row);
                return self.check(row).map(|()| role);
            }
            Role::Total => {
                let position = self.totals.mark();
                if self.stated.len() * self.usage.summed.len().div_ceil(16).max(1) < LINES_LISTED_MAX {
                    self.stated.push(StatedTotal { line: row.line, position, figures: self.stated_figures(row) });
                }
                &mut self.omitted.totals
            }
            Role::Subheading => {
                self.totals.mark();
                if self.subheadings.len() < LINES_LISTED_MAX {
                    let text = (0..row.width()).map(|place| row.text(place)).collect::<String>();
                    self.subheadings.push((row.line, plain(&text).chars().take(200).collect()));
                }
                let is_removal = (0..row.width()).any(|place| announces_removal(&row.text(place)));
                if is_removal && self.heading_defects.len() < LINES_LISTED_MAX {
                    self.heading_defects.push((row.line, Defect::RemovalHeading));
                }
                &mut self.omitted.subheadings
            }
            Role::RepeatedHeading => &mut self.omitted.repeated_headings,
        };
        if lines.len() < LINES_LISTED_MAX {
            lines.push(row.line);
        }
        Ok(role)
    }

    /// Returns the skipped rows and columns, and the defects that can only be detected once the whole table has been
    /// read, such as wrong totals. Each defect comes with its line number.
    #[must_use]
    pub fn finish(mut self) -> (Omissions, Vec<(u64, Defect)>) {
        let mut defects = std::mem::take(&mut self.heading_defects);
        for StatedTotal { line, position, figures } in &self.stated {
            let disagrees = |figures: &[Option<u64>]| self.totals.agrees(*position, figures) == Some(false);
            if !self.usage.summed.is_empty() {
                defects.extend(disagrees(figures).then_some((*line, Defect::WrongTotal)));
            } else if let Some(Some(stated)) = figures.first()
                && figures.iter().all(|figure| disagrees(&[*figure]))
            {
                // A longer number may be a personal number, which messages must not repeat.
                let defect = match u32::try_from(*stated) {
                    Ok(stated) => Defect::WrongCount { stated, rows: self.totals.rows() },
                    Err(_) => Defect::WrongTotal,
                };
                defects.push((*line, defect));
            }
        }
        let column = |unread: &UnreadColumnScan| UnreadColumn {
            number: unread.place + 1,
            name: self.names.get(unread.place).cloned().unwrap_or_default(),
            mentions_removal: unread.mentions_removal,
            says_no: unread.says_no,
            has_figures: unread.has_figures,
            has_few_values: unread.values.len() <= FEW_VALUES_MAX,
            is_sparse: unread.cells_seen < self.cells_searched_max
                && u64::from(unread.cells_seen) * 2 <= self.totals.rows(),
        };
        self.omitted.columns = self.unread.iter().filter(|unread| unread.cells_seen > 0).map(column).collect();
        (self.omitted, defects)
    }

    fn role(&self, row: &Row<'_>) -> Role {
        let is_digits =
            |place: usize| row.cell(place).is_some_and(|cell| !cell.is_empty() && cell.iter().all(u8::is_ascii_digit));
        // Fast path, taken by nearly all rows of a large table.
        if row.too_long || (is_digits(0) && self.usage.required.iter().all(|place| is_digits(*place))) {
            return Role::Data;
        }
        let mut filled = (0..row.width()).map(|place| (place, row.text(place))).filter(|(_, text)| !text.is_empty());
        let Some((first_place, first)) = filled.next() else { return Role::Empty };
        let key = self.usage.required.first().map(|place| row.text(*place)).unwrap_or_default();
        // A personal number makes the row a voter's, whatever its other cells say.
        if key.chars().filter(char::is_ascii_digit).count() > 8 && !key.contains(char::is_alphabetic) {
            return Role::Data;
        }
        let has_key = Marks::default().read(&key).is_ok();
        let is_complete = has_key && self.usage.required.iter().all(|place| !row.text(*place).is_empty());
        if is_total(&first) || (!is_complete && first_total_cell(row).is_some()) {
            return Role::Total;
        }
        if is_complete {
            return Role::Data;
        }
        let repeats = |(place, name): (usize, &String)| plain(&row.text(place)) == *name;
        if !self.names.is_empty() && self.names.iter().enumerate().all(repeats) {
            return Role::RepeatedHeading;
        }
        let is_station = self.has_station_subheadings
            && mentions_station(&first)
            && Marks::default().read_as(Noun::Station, &first).is_ok();
        let stands_alone =
            (first_place == 0 || !key.is_empty() || self.usage.required.is_empty()) && filled.next().is_none();
        let has_long_number = first.chars().filter(char::is_ascii_digit).count() > 8;
        let names_a_group = is_area(&first) || is_station || announces_removal(&first);
        if stands_alone && !has_long_number && names_a_group { Role::Subheading } else { Role::Data }
    }

    fn count(&mut self, row: &Row<'_>) {
        if self.usage.summed.is_empty() {
            self.totals.add(&[Some(1)]);
        } else {
            let figure = |place: &usize| row.figure(*place).ok().or_else(|| row.is_blank(*place).then_some(0));
            self.totals.add(&self.usage.summed.iter().map(figure).collect::<Vec<_>>());
        }
        for unread in self
            .unread
            .iter_mut()
            .filter(|unread| unread.is_searched_in_full || unread.cells_seen < self.cells_searched_max)
        {
            let text = row.text(unread.place);
            if !text.is_empty() {
                unread.cells_seen = unread.cells_seen.saturating_add(1);
                unread.mentions_removal |= mentions_removal(&text);
                unread.says_no |= NO.contains(&text.to_lowercase().as_str());
                unread.has_figures = unread.has_figures || row.figure(unread.place).is_ok();
                if unread.values.len() <= FEW_VALUES_MAX {
                    unread.values.insert(BuildHasherDefault::<DefaultHasher>::new().hash_one(same(&text)));
                }
            }
        }
    }

    fn check(&self, row: &Row<'_>) -> Result<(), Defect> {
        if let Some(defect) = row.defect() {
            return Err(defect);
        }
        if row.too_long {
            return Ok(());
        }
        if row.width() != self.width {
            return Err(Defect::Width { cells: row.width(), expected: self.width });
        }
        if let Some(place) = (self.labelled..row.width()).find(|place| !row.text(*place).is_empty()) {
            return Err(Defect::NoHeading { column: place + 1 });
        }
        let mut read = self.usage.required.iter().chain(&self.usage.optional);
        read.find_map(|place| row.cell_defect(*place)).map_or(Ok(()), Err)
    }

    fn stated_figures(&self, row: &Row<'_>) -> Vec<Option<u64>> {
        if !self.usage.summed.is_empty() {
            return self.usage.summed.iter().map(|place| row.figure(*place).ok()).collect();
        }
        let label = first_total_cell(row).unwrap_or_default();
        let number = |place: usize| Some((place, row.figure(place).ok().or_else(|| count_in(&row.text(place)))?));
        let numbers: Vec<(usize, u64)> = (label..row.width()).filter_map(number).take(16).collect();
        let may_be_a_sum = |(place, _): &(usize, u64)| {
            *place != label && self.numeric.get(*place) == Some(&true) && !self.usage.required.contains(place)
        };
        if numbers.iter().all(may_be_a_sum) { Vec::new() } else { numbers.iter().map(|(_, n)| Some(*n)).collect() }
    }
}

fn first_total_cell(row: &Row<'_>) -> Option<usize> {
    (0..row.width()).find(|place| is_total(&row.text(*place)))
}

/// Finds the number of rows that a totals label states, as in `Всего: 5`, `Всего избирателей 1 200` or `2 участка`. The
/// number in `Итого по округу № 2` identifies a constituency, and is ignored.
fn count_in(text: &str) -> Option<u64> {
    let text = match text.rsplit_once([':', '—', '–', '=']) {
        Some((_, after)) => after,
        None => {
            let qualifies = words(text).iter().any(|word| is_one_of(word, &["по", "боюнча", "for", "in", "of", "no"]));
            let names_a_place = is_total(text) && (is_area(text) || text.to_lowercase().contains("уик"));
            if qualifies || names_a_place || text.contains('№') {
                return None;
            }
            text
        }
    };
    Marks::default().read(text.trim_matches(|letter: char| !letter.is_ascii_digit())).ok()
}
