//! Limits the memory that reading one workbook takes.
//!
//! A workbook's size says little about that: a repeated cell, a shared text or a style is stored once and copied many
//! times. So each format estimates what `calamine` will allocate, and spends it from a budget before `calamine` runs.
//! The sheet's cells must fit into the rest.

use super::appearance::for_each_event;
use super::error::{Measure, TableError};
use super::grid::too_large;
use super::workbook::parse_error;
use quick_xml::events::Event;
use std::io::Read;

/// The memory for one workbook, including its file. The program that reads it stays below 400 MiB.
pub(super) const MEMORY_BYTES_MAX: u64 = 320 << 20;
/// The longest text or tag. Excel's longest cell has 32,767 characters, of up to ten bytes each in XML.
pub(super) const TEXT_BYTES_MAX: usize = 512 << 10;
/// The memory that a string takes besides its text: its handle, and the allocator's header and padding.
pub(super) const STRING_BYTES: u64 = 56;
/// The memory that `calamine` takes for a font, a cell format or any other element that describes a workbook.
const ELEMENT_BYTES: u64 = 512;

/// The memory that has been set aside for a workbook so far.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct MemoryBudget {
    spent: u64,
}

impl MemoryBudget {
    pub(super) const fn remaining(self) -> u64 {
        MEMORY_BYTES_MAX - self.spent
    }

    /// Fails unless this many more bytes fit.
    pub(super) const fn check(self, bytes: u64) -> Result<(), TableError> {
        if bytes > self.remaining() { Err(out_of_memory()) } else { Ok(()) }
    }

    pub(super) fn spend(&mut self, bytes: u64) -> Result<(), TableError> {
        self.check(bytes)?;
        self.spent += bytes;
        Ok(())
    }

    /// Spends the memory for the shared texts of an `.xlsx` file.
    pub(super) fn spend_on_texts(&mut self, xml: impl Read) -> Result<(), TableError> {
        let mut length = 0;
        for_each_event(xml, |event| match event {
            Event::Start(element) if element.local_name().as_ref() == "si" => {
                length = 0;
                self.spend(STRING_BYTES)
            }
            _ => {
                length += text_length(event);
                check_text(length)?;
                self.spend(text_length(event) as u64)
            }
        })
    }

    /// Spends the memory for a part that describes a workbook, such as its styles or its list of sheets.
    pub(super) fn spend_on_description(&mut self, xml: impl Read) -> Result<(), TableError> {
        let mut longest_name = 0;
        for_each_event(xml, |event| {
            let Event::Start(element) = event else { return self.spend(4 * text_length(event) as u64) };
            let length = element.len() as u64;
            // Each cell format gets its own copy of a font's name and of a number format.
            match element.local_name().as_ref() {
                "xf" => self.spend(2 * longest_name)?,
                "name" | "rFont" | "numFmt" => longest_name = longest_name.max(length),
                _ => {}
            }
            self.spend(ELEMENT_BYTES + 2 * length)
        })
    }
}

pub(super) const fn out_of_memory() -> TableError {
    too_large(MEMORY_BYTES_MAX >> 20, Measure::Unpacked)
}

/// Fails if a text of this many bytes is longer than any that a spreadsheet program writes.
pub(super) fn check_text(length: usize) -> Result<(), TableError> {
    if length > TEXT_BYTES_MAX { Err(parse_error("a text is too long for a cell")) } else { Ok(()) }
}

/// Returns the most bytes that an event adds to a cell's text.
pub(super) fn text_length(event: &Event<'_>) -> usize {
    match event {
        Event::Text(text) => text.len(),
        Event::CData(text) => text.len(),
        Event::GeneralRef(_) => 4,
        _ => 0,
    }
}
