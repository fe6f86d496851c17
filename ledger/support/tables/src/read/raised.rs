//! Keeps a cell's raised or lowered digits apart from its other digits.
//!
//! Flattened to text, `51` with the footnote mark `1` would be 511. Such digits are therefore written as superscripts:
//! `51¹` is read as 51, and `5¹1` is reported.

use super::appearance::attribute;
use quick_xml::events::Event;
use std::collections::{BTreeMap, BTreeSet};

const SUPERSCRIPTS: [char; 10] = ['⁰', '¹', '²', '³', '⁴', '⁵', '⁶', '⁷', '⁸', '⁹'];

/// Writes a digit as a superscript, and leaves any other character as it is.
pub(super) fn raise(letter: char) -> char {
    letter.to_digit(10).map_or(letter, |digit| SUPERSCRIPTS[digit as usize])
}

/// Returns the figure before a footnote mark, such as `51` for `51¹`.
pub(super) fn strip_footnote_mark(text: &str) -> Option<&str> {
    let figure = text.strip_suffix(SUPERSCRIPTS)?.trim_end_matches(SUPERSCRIPTS).trim_end();
    figure.ends_with(|letter: char| letter.is_ascii_digit()).then_some(figure)
}

/// The shared texts of a workbook that have raised digits, by their index.
pub(super) type RaisedTexts = BTreeMap<usize, RaisedDigits>;

/// Which digits of a text are raised or lowered. Only digits are counted, because parsers differ about white space.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct RaisedDigits {
    /// One bit for each digit. The last bit stands for all further digits.
    mask: u32,
    count: u32,
}

impl RaisedDigits {
    /// Reads the formatting runs of a UTF-16 text in a binary workbook. Each has a start and a font, in two bytes each.
    pub(super) fn from_runs(text: &[u16], runs: &[u8], raised_fonts: &[bool]) -> Option<Self> {
        let parse = |run: &[u8; 4]| [[run[0], run[1]], [run[2], run[3]]].map(u16::from_le_bytes).map(usize::from);
        let mut runs = runs.as_chunks().0.iter().map(parse).peekable();
        let mut digits = Self::default();
        let mut is_raised = false;
        for (index, unit) in text.iter().enumerate() {
            while let Some([_, font]) = runs.next_if(|[start, _]| *start <= index) {
                is_raised = raised_fonts.get(font) == Some(&true);
            }
            digits.add(char::from_u32((*unit).into()), is_raised);
        }
        digits.finish()
    }

    const fn bit(index: u32) -> u32 {
        1 << if index < 31 { index } else { 31 }
    }

    fn add(&mut self, text: impl IntoIterator<Item = char>, is_raised: bool) {
        for _ in text.into_iter().filter(char::is_ascii_digit) {
            self.mask |= if is_raised { Self::bit(self.count) } else { 0 };
            self.count = self.count.saturating_add(1);
        }
    }

    fn add_event(&mut self, event: &Event<'_>, is_raised: bool) {
        match event {
            Event::Text(text) => self.add(text.chars(), is_raised),
            Event::CData(text) => self.add(text.chars(), is_raised),
            Event::GeneralRef(reference) => self.add(reference.resolve_char_ref().ok().flatten(), is_raised),
            _ => {}
        }
    }

    /// Ends a text, and returns its digits if any is raised.
    fn finish(&mut self) -> Option<Self> {
        Some(std::mem::take(self)).filter(|digits| digits.mask != 0)
    }

    /// Writes the raised digits of `text` as superscripts. If it has other digits than were counted, all are raised.
    pub(super) fn apply(self, text: &str) -> String {
        let is_aligned = text.bytes().filter(u8::is_ascii_digit).count() == self.count as usize;
        let mut index = 0;
        let convert = |letter: char| {
            let is_raised = !is_aligned || self.mask & Self::bit(index) != 0;
            index += u32::from(letter.is_ascii_digit());
            if is_raised { raise(letter) } else { letter }
        };
        text.chars().map(convert).collect()
    }
}

/// Follows the runs of the shared or inline texts in an `.xlsx` file.
#[derive(Default)]
pub(super) struct XlsxRuns {
    digits: RaisedDigits,
    is_raised: bool,
    in_text: bool,
}

impl XlsxRuns {
    /// Returns the raised digits of a text at the event that ends it.
    pub(super) fn visit(&mut self, event: &Event<'_>) -> Option<RaisedDigits> {
        match event {
            Event::Start(element) => match element.local_name().as_ref() {
                "vertAlign" => self.is_raised = attribute(element, "val").is_some_and(|value| value != "baseline"),
                "t" => self.in_text = true,
                _ => {}
            },
            Event::End(element) => match element.local_name().as_ref() {
                "r" => self.is_raised = false,
                "t" => self.in_text = false,
                "si" | "is" => return self.digits.finish(),
                _ => {}
            },
            _ if self.in_text => self.digits.add_event(event, self.is_raised),
            _ => {}
        }
        None
    }
}

/// Follows the spans of the cells in an `.ods` file. Hidden text counts as raised.
#[derive(Default)]
pub(super) struct OdsSpans {
    digits: RaisedDigits,
    raised_styles: BTreeSet<String>,
    /// The number of open spans, counted from the outermost raised one.
    raised_depth: u64,
    in_comment: bool,
}

impl OdsSpans {
    /// Returns the raised digits of a cell at the event that ends it. `style` names the style that was defined last.
    pub(super) fn visit(&mut self, event: &Event<'_>, style: &str) -> Option<RaisedDigits> {
        match event {
            Event::Start(element) => match element.name().as_ref() {
                "style:text-properties"
                    if attribute(element, "text-position").is_some_and(|position| !position.starts_with('0'))
                        || attribute(element, "display").is_some_and(|display| display == "none") =>
                {
                    self.raised_styles.insert(style.to_owned());
                }
                "text:span" => {
                    let is_raised =
                        attribute(element, "style-name").is_some_and(|name| self.raised_styles.contains(&name));
                    self.raised_depth += u64::from(is_raised || self.raised_depth > 0);
                }
                "office:annotation" => self.in_comment = true,
                _ => {}
            },
            Event::End(element) => match element.name().as_ref() {
                "text:span" => self.raised_depth = self.raised_depth.saturating_sub(1),
                "office:annotation" => self.in_comment = false,
                "table:table-cell" | "table:covered-table-cell" => return self.digits.finish(),
                _ => {}
            },
            _ if !self.in_comment => self.digits.add_event(event, self.raised_depth > 0),
            _ => {}
        }
        None
    }
}
