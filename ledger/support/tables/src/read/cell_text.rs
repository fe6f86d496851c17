//! The text of a cell in a web page, as a browser shows it.

use super::error::TableError;
use super::markup::Tag;
use super::memory::check_text;
use super::raised::raise;
use super::workbook::parse_error;

/// The elements that have no end tag.
const VOID_ELEMENTS: [&str; 8] = ["br", "col", "hr", "img", "input", "link", "meta", "wbr"];
/// The maximum number of nested hidden or raised elements.
const DEPTH_MAX: usize = 64;

/// How an element shows its text. A nested element cannot undo a later variant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Look {
    Plain,
    Raised,
    Hidden,
}

impl Look {
    fn from_tag(tag: &Tag) -> Self {
        if tag.is_hidden() || tag.has_style("visibility:hidden") || tag.name == "template" {
            Self::Hidden
        } else if matches!(&*tag.name, "sup" | "sub") || tag.has_style("vertical-align:su") {
            Self::Raised
        } else {
            Self::Plain
        }
    }
}

/// Collects a cell's text without its hidden parts, and with its raised or lowered digits as superscripts.
#[derive(Default)]
pub(super) struct CellText {
    pub(super) text: String,
    /// The open elements that are hidden or raised, and those of the same name within them.
    open: Vec<(String, Look)>,
    /// Whether the cell has an element that a stylesheet could hide or raise.
    is_styled: bool,
    /// Whether a tag has come since the last text.
    follows_tag: bool,
}

impl CellText {
    fn look(&self) -> Look {
        self.open.last().map_or(Look::Plain, |(_, look)| *look)
    }

    /// Follows a tag within the cell.
    pub(super) fn visit(&mut self, tag: &Tag) -> Result<(), TableError> {
        self.follows_tag = true;
        self.is_styled |=
            tag.name == "small" || ["class", "href", "id", "style"].iter().any(|name| tag.get(name).is_some());
        let namesake = self.open.iter().rposition(|(name, _)| *name == tag.name);
        let look = Look::from_tag(tag);
        if tag.closes {
            self.open.truncate(namesake.unwrap_or(usize::MAX));
        } else if !tag.is_empty && !VOID_ELEMENTS.contains(&&*tag.name) && (look != Look::Plain || namesake.is_some()) {
            self.open.push((tag.name.clone(), look.max(self.look())));
        }
        if self.open.len() > DEPTH_MAX { Err(parse_error("a cell has too many nested elements")) } else { Ok(()) }
    }

    pub(super) fn push(&mut self, text: &str) -> Result<(), TableError> {
        let is_digit = |letter: char| letter.is_ascii_digit();
        match self.look() {
            Look::Hidden => return Ok(()),
            Look::Raised => self.text.extend(text.chars().map(raise)),
            Look::Plain => {
                // Stylesheets are not read, so digits that one could set apart must not join into a figure.
                if self.follows_tag && self.is_styled && self.text.ends_with(is_digit) && text.starts_with(is_digit) {
                    self.text.push('|');
                }
                self.text.push_str(text);
            }
        }
        self.follows_tag = false;
        check_text(self.text.len())
    }
}
