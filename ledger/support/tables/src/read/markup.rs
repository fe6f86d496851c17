//! Tables that web sites export under the name `.xls`: HTML, web archives (MHTML) and Excel 2003 XML.
//!
//! Such HTML is rarely well-formed, so this module builds no tree. It follows the tags that delimit tables, rows and
//! cells.

use super::cell_text::CellText;
use super::csv_rows::COLUMNS_MAX;
use super::encoding::Encoding;
use super::error::{Measure, TableError};
use super::figure::nearly_whole;
use super::grid::{Appearance, BOOK_CELLS_MAX, Grid, UNCOMPUTED, too_large};
use super::heading::listed;
use super::memory::{MemoryBudget, STRING_BYTES, TEXT_BYTES_MAX};
use super::table::{Format, Kind};
use super::workbook::parse_error;
use html5gum::emitters::callback::{Callback, CallbackEmitter, CallbackEvent};
use html5gum::{ForwardingEmitter, Span, State, Tokenizer};
use std::collections::BTreeSet;
use tamga_words::spelling::{plain, same};

/// The maximum number of tables in one document, including nested ones.
const TABLES_MAX: usize = 256;
/// The number of a tag's attributes that are kept.
const ATTRIBUTES_MAX: usize = 64;
/// The maximum number of rows that a merged cell may span.
const ROW_SPAN_MAX: u32 = 65_534;

/// Returns whether a file starts like a web page, a web archive or an XML document.
pub(super) fn is_markup(head: &[u8], encoding: Option<Encoding>) -> bool {
    let (text, _) = encoding.unwrap_or(Encoding::UTF_8).decode(&head[..head.len().min(512)]);
    let text = text.trim_start_matches(|letter: char| letter.is_whitespace() || letter == '\u{feff}');
    matches!(text.as_bytes(), [b'<', b'!' | b'?' | b'a'..=b'z' | b'A'..=b'Z', ..]) || is_web_archive(text.as_bytes())
}

fn is_web_archive(bytes: &[u8]) -> bool {
    [&b"MIME-Version:"[..], b"From: <Saved by"].iter().any(|start| bytes.starts_with(start))
}

fn decode(bytes: &[u8], format: &Format) -> Result<String, TableError> {
    let encoding = Encoding::choose(bytes, format.encoding.or_else(|| find_declared_encoding(bytes)))?;
    let (text, has_errors) = encoding.decode(bytes);
    if has_errors {
        let breaks = text.chars().take_while(|letter| *letter != '\u{fffd}').filter(|letter| *letter == '\n').count();
        return Err(TableError::WrongEncoding { line: breaks as u64 + 1, encoding: encoding.name() });
    }
    Ok(text.into_owned())
}

/// Returns the encoding in an XML declaration, in the headers of a web archive's page, or in a `meta` element.
fn find_declared_encoding(bytes: &[u8]) -> Option<Encoding> {
    let head = String::from_utf8_lossy(&bytes[..bytes.len().min(64 << 10)]).to_ascii_lowercase();
    let places = [("<?xml", "encoding"), ("\ncontent-type: text/html", "charset"), ("<meta", "charset")];
    places.into_iter().find_map(|(start, key)| {
        head.split(start).skip(1).find_map(|rest| {
            let (_, value) = rest.split(['<', '>']).next()?.split_once(key)?;
            let is_label = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_');
            Encoding::from_declaration(value.split(|letter| !is_label(letter)).find(|word| !word.is_empty())?)
        })
    })
}

/// Undoes the quoted-printable encoding of a web archive (RFC 2045, section 6.7).
fn unquote(mut bytes: &[u8]) -> Vec<u8> {
    let mut result = Vec::with_capacity(bytes.len());
    let digit = |byte: &u8| char::from(*byte).to_digit(16);
    loop {
        bytes = match bytes {
            [] => return result,
            [b'=', b'\r', b'\n', rest @ ..] | [b'=', b'\n', rest @ ..] => rest,
            [b'=', high, low, rest @ ..] if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() => {
                result.extend(digit(high).zip(digit(low)).map(|(high, low)| (high * 16 + low) as u8));
                rest
            }
            [byte, rest @ ..] => {
                result.push(*byte);
                rest
            }
        };
    }
}

/// Reads the table that `format` names as its sheet, or else the document's only table. In a web page, a table's name
/// is its number.
pub(super) fn read_markup(bytes: &[u8], format: &Format) -> Result<Grid, TableError> {
    let sheet = format.sheet.as_deref();
    let marker = b"quoted-printable";
    let is_quoted = is_web_archive(bytes) && bytes.windows(marker.len()).any(|part| part.eq_ignore_ascii_case(marker));
    let text = if is_quoted { decode(&unquote(bytes), format)? } else { decode(bytes, format)? };
    let mut parser = Parser::default();
    // The tokeniser copies a run of text, which can be the whole document.
    parser.budget.spend((bytes.len() + 2 * text.len()) as u64)?;
    parser.parse(&text)?;
    if parser.open.iter().any(|table| !table.grid.is_empty()) {
        return Err(parse_error("the file ends inside the table"));
    }
    let mut tables = parser.finished;
    // Pages use small tables for titles and layout.
    if sheet.is_none() && tables.iter().any(|(_, grid)| grid.is_tabular()) {
        tables.retain(|(_, grid)| grid.is_tabular());
    }
    let names = listed(&tables.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>());
    match sheet {
        _ if tables.is_empty() => Err(TableError::NoTable),
        None if tables.len() > 1 => Err(TableError::Sheets { names }),
        None => Ok(tables.swap_remove(0).1),
        Some(name) => {
            let found = tables.into_iter().find(|(other, _)| same(other) == same(name));
            found.map(|(_, grid)| grid).ok_or_else(|| TableError::NoSheet { name: name.to_owned(), names })
        }
    }
}

/// An opening or closing tag. Names are in lower case and without a namespace prefix.
#[derive(Default)]
pub(super) struct Tag {
    pub(super) name: String,
    pub(super) closes: bool,
    /// Whether the tag ends in `/>`.
    pub(super) is_empty: bool,
    attributes: Vec<(String, String)>,
}

impl Tag {
    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.attributes.iter().find(|(key, _)| key == name).map(|(_, value)| value.as_str())
    }

    fn number(&self, name: &str) -> Option<u32> {
        self.get(name)?.trim().parse().ok()
    }

    pub(super) fn has_style(&self, style: &str) -> bool {
        self.get("style").is_some_and(|text| text.to_ascii_lowercase().replace(' ', "").contains(style))
    }

    pub(super) fn is_hidden(&self) -> bool {
        self.get("hidden").is_some_and(|value| value != "0") || self.has_style("display:none")
    }
}

enum Token {
    Tag(Tag),
    Text(String),
}

/// Joins the tokeniser's events into tokens. The library's own tokens have no limit on a tag's attributes.
#[derive(Default)]
struct TokenBuilder {
    tag: Tag,
}

impl Callback<Token, ()> for TokenBuilder {
    fn handle_event(&mut self, event: CallbackEvent<'_>, _: Span<()>) -> Option<Token> {
        // A text that is cut here is still too long for a cell.
        let text = |bytes: &[u8]| String::from_utf8_lossy(&bytes[..bytes.len().min(TEXT_BYTES_MAX + 1)]).into_owned();
        let local = |name: &[u8]| text(name.rsplit(|byte| *byte == b':').next().unwrap_or_default());
        match event {
            CallbackEvent::OpenStartTag { name } => self.tag = Tag { name: local(name), ..Tag::default() },
            CallbackEvent::AttributeName { name } => {
                self.tag.attributes.truncate(ATTRIBUTES_MAX - 1);
                self.tag.attributes.push((local(name), String::new()));
            }
            CallbackEvent::AttributeValue { value } => self.tag.attributes.last_mut()?.1 = text(value),
            CallbackEvent::CloseStartTag { self_closing } => {
                return Some(Token::Tag(Tag { is_empty: self_closing, ..std::mem::take(&mut self.tag) }));
            }
            CallbackEvent::EndTag { name } => {
                return Some(Token::Tag(Tag { name: local(name), closes: true, ..Tag::default() }));
            }
            CallbackEvent::String { value } => return Some(Token::Text(text(value))),
            _ => {}
        }
        None
    }
}

/// Makes the tokeniser read CDATA sections as text, as XML does. In HTML they are comments.
struct WithCdata(CallbackEmitter<TokenBuilder, Token>);

impl ForwardingEmitter for WithCdata {
    type Token = Token;

    fn inner(&mut self) -> &mut impl html5gum::Emitter<Token = Token> {
        &mut self.0
    }

    fn adjusted_current_node_present_but_not_in_html_namespace(&mut self) -> bool {
        true
    }
}

struct OpenCell {
    column: u32,
    content: CellText,
    kind: Kind,
    has_formula: bool,
    has_data: bool,
    is_struck: bool,
    is_hidden: bool,
}

#[derive(Default)]
struct OpenTable {
    name: String,
    grid: Grid,
    /// The 1-based number of the current row.
    line: u32,
    next_column: u32,
    /// The number of columns that `col` or `Column` elements have described so far.
    declared_columns: u64,
    /// For each column, the last row covered by a merged cell that starts in an earlier row.
    covered_until: Vec<u32>,
    cell: Option<OpenCell>,
}

impl OpenTable {
    fn declare_columns(&mut self, tag: &Tag) {
        let first = tag.number("index").map_or(self.declared_columns, |index| index.saturating_sub(1).into());
        // In HTML a span counts all its columns. In Excel's XML it counts the additional ones.
        let count = tag.number("span").map_or(1, |span| u64::from(span) + u64::from(tag.name == "column"));
        self.declared_columns = first.saturating_add(count);
        if tag.is_hidden() || tag.has_style("visibility:collapse") {
            self.grid.appearance.hide_columns(first..self.declared_columns);
        }
    }

    fn start_row(&mut self, tag: &Tag) {
        self.line = tag.number("index").unwrap_or(0).max(self.line.saturating_add(1));
        self.next_column = 0;
        if tag.is_hidden() {
            self.grid.appearance.hidden_rows.insert(self.line - 1);
        }
        if tag.has_style("line-through") {
            self.grid.appearance.struck_rows.insert(self.line - 1);
        }
    }

    fn start_cell(&mut self, tag: &Tag, is_struck: bool) -> Result<(), TableError> {
        self.line = self.line.max(1);
        let mut column = tag.number("index").map_or(self.next_column, |index| index.saturating_sub(1));
        while self.covered_until.get(column as usize).is_some_and(|until| *until >= self.line) {
            column += 1;
        }
        let across = tag.number("colspan").or(tag.number("mergeacross").map(|more| more.saturating_add(1)));
        self.next_column = column.saturating_add(across.unwrap_or(1).max(1));
        if self.next_column as usize > COLUMNS_MAX {
            return Err(too_large(COLUMNS_MAX as u64, Measure::Columns));
        }
        if let Some(down) = tag.number("rowspan").filter(|down| *down > 1) {
            self.covered_until.resize(self.covered_until.len().max(self.next_column as usize), 0);
            let until = self.line.saturating_add(down.min(ROW_SPAN_MAX) - 1);
            self.covered_until[column as usize..self.next_column as usize].fill(until);
        }
        let has_formula = tag.get("formula").is_some();
        self.cell = Some(OpenCell {
            column,
            content: CellText::default(),
            kind: Kind::Text,
            has_formula,
            has_data: false,
            is_struck,
            is_hidden: tag.is_hidden(),
        });
        Ok(())
    }

    fn finish_cell(&mut self) -> Result<(), TableError> {
        let Some(cell) = self.cell.take() else { return Ok(()) };
        let mut text = plain(&cell.content.text);
        if cell.has_formula && !cell.has_data && text.is_empty() {
            return self.grid.push(self.line - 1, cell.column, UNCOMPUTED, Kind::Wrong);
        }
        if let Some(number) = text.parse::<f64>().ok().filter(|_| cell.kind == Kind::Number) {
            text = nearly_whole(number).unwrap_or(number).to_string();
        }
        // A web page hides a column by hiding each of its cells.
        if cell.is_hidden && !text.is_empty() {
            self.grid.appearance.hide_columns(cell.column.into()..u64::from(cell.column) + 1);
        }
        if cell.is_struck && !text.is_empty() {
            self.grid.appearance.struck_rows.insert(self.line - 1);
        }
        let text = if cell.kind == Kind::Date { text.trim_end_matches(".000") } else { &text };
        self.grid.push(self.line - 1, cell.column, text, cell.kind)
    }
}

#[derive(Default)]
struct Parser {
    /// Tables that have started and not ended, the innermost last.
    open: Vec<OpenTable>,
    finished: Vec<(String, Grid)>,
    tables: usize,
    budget: MemoryBudget,
    worksheet: Option<String>,
    /// The id of the XML style that is currently being defined.
    style: String,
    struck_styles: BTreeSet<String>,
    /// The name of the open element whose content is being skipped because it is not part of any cell.
    skipped: Option<String>,
}

impl Parser {
    fn parse(&mut self, text: &str) -> Result<(), TableError> {
        let mut tokens = Tokenizer::new_with_emitter(text, WithCdata(CallbackEmitter::default()));
        while let Some(Ok(token)) = tokens.next() {
            match token {
                Token::Text(text) => self.add_text(&text)?,
                Token::Tag(tag) => {
                    self.visit(&tag)?;
                    // Scripts and stylesheets may contain text that looks like tags.
                    if tag.name != "comment" && self.skipped.as_ref() == Some(&tag.name) {
                        tokens.set_state(State::RawText);
                    }
                }
            }
        }
        Ok(())
    }

    fn add_text(&mut self, text: &str) -> Result<(), TableError> {
        let is_skipped = self.skipped.is_some();
        self.find_open_cell().filter(|_| !is_skipped).map_or(Ok(()), |cell| cell.content.push(text))
    }

    fn find_open_cell(&mut self) -> Option<&mut OpenCell> {
        self.open.last_mut()?.cell.as_mut()
    }

    fn visit(&mut self, tag: &Tag) -> Result<(), TableError> {
        if let Some(skipped) = &self.skipped {
            if tag.closes && *skipped == tag.name {
                self.skipped = None;
            }
            return Ok(());
        }
        // The end tags of these elements never get here, or belong to a nested table.
        let is_inline = !matches!(tag.name.as_str(), "script" | "style" | "comment" | "table");
        self.find_open_cell().filter(|_| is_inline).map_or(Ok(()), |cell| cell.content.visit(tag))?;
        match (tag.name.as_str(), tag.closes) {
            ("style", false) if tag.get("id").is_some() => self.style = tag.get("id").unwrap_or_default().to_owned(),
            ("script" | "style" | "comment", false) if !tag.is_empty => self.skipped = Some(tag.name.clone()),
            ("font", false) if tag.get("strikethrough") == Some("1") => {
                self.budget.spend(self.style.len() as u64 + STRING_BYTES)?;
                self.struck_styles.insert(self.style.clone());
            }
            ("worksheet", false) => self.worksheet = tag.get("name").map(str::to_owned),
            ("table", false) if !tag.is_empty => {
                self.tables += 1;
                if self.tables > TABLES_MAX {
                    return Err(parse_error(format_args!("more than {TABLES_MAX} tables")));
                }
                let name = self.worksheet.take().unwrap_or_else(|| self.tables.to_string());
                self.open.push(OpenTable {
                    name,
                    grid: Grid::new(Appearance::default(), self.budget),
                    ..OpenTable::default()
                });
            }
            ("table", true) => {
                let Some(mut table) = self.open.pop() else { return Ok(()) };
                table.finish_cell()?;
                if !table.grid.is_empty() {
                    self.finished.push((table.name, table.grid));
                }
            }
            ("br" | "p" | "div" | "li", _) => self.add_text(" ")?,
            _ => return self.visit_within_table(tag),
        }
        Ok(())
    }

    fn visit_within_table(&mut self, tag: &Tag) -> Result<(), TableError> {
        if matches!(tag.name.as_str(), "tr" | "row") {
            let grids = self.open.iter().map(|table| &table.grid).chain(self.finished.iter().map(|(_, grid)| grid));
            if grids.clone().map(Grid::cell_count).sum::<u64>() > BOOK_CELLS_MAX {
                return Err(too_large(BOOK_CELLS_MAX, Measure::Cells));
            }
            self.budget.check(grids.map(Grid::memory_bytes).sum())?;
        }
        let Some(table) = self.open.last_mut() else { return Ok(()) };
        let is_struck = matches!(tag.name.as_str(), "s" | "strike" | "del")
            || tag.has_style("line-through")
            || tag.get("styleid").is_some_and(|style| self.struck_styles.contains(style));
        match (tag.name.as_str(), tag.closes) {
            ("tr" | "row" | "td" | "th" | "cell", true) => table.finish_cell()?,
            ("col" | "column", false) => table.declare_columns(tag),
            ("tr" | "row", false) => {
                table.finish_cell()?;
                table.start_row(tag);
            }
            ("td" | "th" | "cell", false) => {
                table.finish_cell()?;
                table.start_cell(tag, is_struck)?;
            }
            (name, false) => {
                let Some(cell) = &mut table.cell else { return Ok(()) };
                cell.is_struck |= is_struck;
                if name == "data" {
                    cell.has_data = true;
                    cell.kind = match tag.get("type") {
                        Some("Number") => Kind::Number,
                        Some("DateTime") => Kind::Date,
                        Some("Error") => Kind::Wrong,
                        _ => Kind::Text,
                    };
                }
            }
            _ => {}
        }
        Ok(())
    }
}
