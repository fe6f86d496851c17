//! Draws a picture of a station's paper protocol, and builds the record that names it.

use super::{Desk, World};
use crate::error::{OutOfOrder, RunResult};
use crate::untidy::MOBILE_BOX;
use flate2::write::ZlibEncoder;
use flate2::{Compression, Crc};
use std::io::{self, Write as _};
use tamga_ledger::documents::{Document, NewPage, Secrecy};
use tamga_ledger::ids::Maybe;
use tamga_ledger::kinds::{Countersign, CountersignFinding, Protocol};
use tamga_ledger::record::Scope;
use tamga_ledger::submission::Submission;

/// The size of the page, in dots. A dot is a square of eight pixels, so one byte of a black and white row.
const COLUMNS: usize = 80;
const ROWS_MIN: usize = 113;
const PIXELS_PER_DOT: usize = 8;
const MARGIN: usize = 6;
const LINE_HEIGHT: usize = 7;

/// The characters that the page uses, and their glyphs of five rows with three dots each.
const CHARACTERS: &str = "0123456789DEMO";
const GLYPHS: [u16; 14] = [
    0o75557, 0o26227, 0o71747, 0o71717, 0o55711, 0o74717, 0o74757, 0o71122, 0o75757, 0o75717, 0o65556, 0o74647,
    0o57755, 0o25552,
];

/// The image of a station's protocol, the record that names it, and what the station knows about its secrecy.
pub struct Scan {
    pub record: Submission,
    pub document: Document,
    pub secrecy: Secrecy,
}

impl World {
    /// Scans the station's signed hand protocol. The remote ballots are on a separate sheet, which is not scanned.
    pub fn scan_protocol(&self, desk: &Desk) -> RunResult<Scan> {
        let (id, protocol) = desk.boxes().hand_protocol.clone().ok_or(OutOfOrder("a scan of no protocol"))?;
        // The glyphs have no letters for the district, so the page only has the code within it.
        let code = self.definition.station_label(desk.unit.station).map_or("", |label| &label.code);
        let number_row = |row| self.number_row(desk, row);
        let page = draw_protocol(code, &protocol, number_row, &self.random());
        let picture = encode_png(&page).map_err(|_| OutOfOrder("a picture that cannot be compressed"))?;
        let document = Document::from_pages(&[NewPage { is_own_sheet: true, ..NewPage::main(&picture) }])?;
        let body = Countersign {
            target: Maybe(Some(id)),
            finding: CountersignFinding::Assent.code(),
            lines: Vec::new(),
            counts: Vec::new(),
            photo: Maybe(Some(document.digest())),
        };
        let members = self.members(desk);
        let record = self.scribe.write(Scope::Unit(desk.unit), &members.iter().take(1).collect::<Vec<_>>(), &body)?;
        let mut secrecy = Secrecy::from_protocol(&protocol, desk.home.unwrap_or(0), false, false);
        // Nodes take no image from a station whose mobile box hides its counts, because the paper might include them.
        let mobile_box = self.find_desk(MOBILE_BOX).filter(|_| desk.unit.station == MOBILE_BOX.station);
        if let Secrecy::Unit(unit) = &mut secrecy {
            unit.hides_own_counts |= mobile_box.is_some_and(|mobile_box| mobile_box.admitted() > 0);
        }
        Ok(Scan { record, document, secrecy })
    }

    /// Returns the ballot number beside a row of votes. "Against all" and the invalid ballots have none.
    fn number_row(&self, desk: &Desk, row: usize) -> Option<u32> {
        let constituency = self.definition.constituency(desk.home?)?;
        Some(self.definition.ballot_number(constituency.number, constituency.candidates.get(row)?.position))
    }
}

/// Draws the form's lines on the left, the votes by ballot number on the right, and a signature below. Like a real
/// scan, the signature is unpredictable, so the image's digest does not reveal its figures.
fn draw_protocol(
    code: &str,
    protocol: &Protocol,
    number_row: impl Fn(usize) -> Option<u32>,
    signature: &[u8; COLUMNS - 2 * MARGIN],
) -> Vec<[bool; COLUMNS]> {
    let top = MARGIN + 2 * LINE_HEIGHT;
    let bottom = top + protocol.lines.len().max(protocol.counts.len()) * LINE_HEIGHT + 2;
    let mut page = vec![[false; COLUMNS]; ROWS_MIN.max(bottom + 4 + MARGIN)];
    draw_text(&mut page, MARGIN, MARGIN, &format!("DEMO {code}"));
    page[top - 5][MARGIN..COLUMNS - MARGIN].fill(true);
    for (row, line) in protocol.lines.iter().enumerate() {
        draw_text(&mut page, MARGIN, top + row * LINE_HEIGHT, &format!("{:>2} {:>4}", line.code, line.value));
    }
    for (row, votes) in protocol.counts.iter().enumerate() {
        let number = number_row(row).map_or_else(String::new, |number| number.to_string());
        draw_text(&mut page, COLUMNS / 2 + MARGIN, top + row * LINE_HEIGHT, &format!("{number:>2} {votes:>4}"));
    }
    for (column, stroke) in signature.iter().enumerate() {
        page[bottom + usize::from(stroke % 4)][MARGIN + column] = true;
    }
    page
}

fn draw_text(page: &mut [[bool; COLUMNS]], left: usize, top: usize, text: &str) {
    for (place, character) in text.chars().enumerate() {
        let glyph = CHARACTERS.find(character).map_or(0, |index| GLYPHS[index]);
        for dot in (0..15).filter(|dot| (glyph >> (14 - dot)) & 1 == 1) {
            if let Some(cell) = page[top + dot / 3].get_mut(left + 4 * place + dot % 3) {
                *cell = true;
            }
        }
    }
}

/// Encodes a page as a PNG file with one bit per pixel.
fn encode_png(page: &[[bool; COLUMNS]]) -> io::Result<Vec<u8>> {
    let mut rows = Vec::new();
    for dots in page.iter().flat_map(|dots| std::iter::repeat_n(dots, PIXELS_PER_DOT)) {
        // Each row starts with its filter type, and 0 means none.
        rows.push(0);
        rows.extend(dots.map(|is_black| if is_black { 0x00 } else { 0xff }));
    }
    let mut compressed = ZlibEncoder::new(Vec::new(), Compression::fast());
    compressed.write_all(&rows)?;
    let size = [COLUMNS, page.len()].map(|dots| ((dots * PIXELS_PER_DOT) as u32).to_be_bytes());
    // One bit of grey, and the only compression, filter and order that every reader supports.
    let header = [size.as_flattened(), &[1, 0, 0, 0, 0]].concat();
    let mut file = b"\x89PNG\r\n\x1a\n".to_vec();
    for (name, content) in [(b"IHDR", header), (b"IDAT", compressed.finish()?), (b"IEND", Vec::new())] {
        let mut checksum = Crc::new();
        checksum.update(name);
        checksum.update(&content);
        file.extend((content.len() as u32).to_be_bytes());
        file.extend(name);
        file.extend(content);
        file.extend(checksum.sum().to_be_bytes());
    }
    Ok(file)
}
