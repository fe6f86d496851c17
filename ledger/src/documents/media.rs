//! Recognises the types of file that nodes keep, and removes the data that could identify a photographer.
//!
//! Images are not decoded. Only their containers are parsed, and every part that is not needed for display is dropped.
//! Cleaning a clean file changes nothing, which is how a node checks an upload.

mod frozen_pdf;

use super::access::{self, EncryptedFile};
use super::{DocumentError, FILE_BYTES_MAX, check_size, pages};
use frozen_pdf::clean_pdf;
use std::io::BufRead as _;
use std::ops::Range;

const JPEG_MAGIC: &[u8] = b"\xff\xd8\xff";
const PNG_MAGIC: &[u8] = b"\x89PNG\r\n\x1a\n";
const TEXT_BYTES_MAX: usize = 256 << 10;
const PIXELS_MAX: u64 = 64 << 20;

/// The PNG chunks that affect how an image looks. All others may hold text, times or EXIF data.
const PNG_CHUNKS: [&[u8]; 9] = [b"IHDR", b"PLTE", b"tRNS", b"gAMA", b"cHRM", b"sRGB", b"pHYs", b"IDAT", b"IEND"];

const START_OF_SCAN: u8 = 0xda;
const END_OF_IMAGE: u8 = 0xd9;
const EXIF: u8 = 0xe1;
const ORIENTATION_TAG: u16 = 0x0112;

/// The type of a file. Its number appears in page lists.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MediaType {
    /// A JPEG image.
    Jpeg = 1,
    /// A PNG image.
    Png = 2,
    /// A PDF file.
    Pdf = 3,
    /// Plain text in UTF-8.
    Text = 4,
    /// A list that names the pages of a document.
    PageList = 5,
    /// A whole document, encrypted to the parties of a case.
    Encrypted = 6,
}

impl MediaType {
    /// The types that a page list may name.
    pub(super) const PAGES: [Self; 4] = [Self::Jpeg, Self::Png, Self::Pdf, Self::Text];

    /// Returns the type of a whole file, or `None` if nodes do not keep such files.
    #[must_use]
    pub fn detect(bytes: &[u8]) -> Option<Self> {
        Some(Self::from_start(bytes)).filter(|media| *media != Self::Text || is_plain_text(bytes))
    }

    /// Returns the type of a file that has been checked before, given at least its first 8 bytes.
    #[must_use]
    pub fn from_start(start: &[u8]) -> Self {
        let known: [(&[u8], Self); 5] = [
            (JPEG_MAGIC, Self::Jpeg),
            (PNG_MAGIC, Self::Png),
            (b"%PDF-", Self::Pdf),
            (pages::LIST_MAGIC, Self::PageList),
            (access::MAGIC, Self::Encrypted),
        ];
        known.into_iter().find(|(magic, _)| start.starts_with(magic)).map_or(Self::Text, |(_, media)| media)
    }

    /// Returns the value for a `Content-Type` header.
    #[must_use]
    pub const fn mime(self) -> &'static str {
        match self {
            Self::Jpeg => "image/jpeg",
            Self::Png => "image/png",
            Self::Pdf => "application/pdf",
            Self::Text => "text/plain; charset=utf-8",
            Self::PageList | Self::Encrypted => "application/octet-stream",
        }
    }

    /// Returns the file name extension, without a dot.
    #[must_use]
    pub const fn extension(self) -> &'static str {
        match self {
            Self::Jpeg => "jpg",
            Self::Png => "png",
            Self::Pdf => "pdf",
            Self::Text => "txt",
            Self::PageList => "pages",
            Self::Encrypted => "encrypted",
        }
    }

    /// Returns whether a browser can show the file in an `img` element.
    #[must_use]
    pub const fn is_image(self) -> bool {
        matches!(self, Self::Jpeg | Self::Png)
    }
}

/// Returns whether the bytes are text that no browser would take for a web page, even from a mirror that sends no
/// content type.
fn is_plain_text(bytes: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(bytes) else { return false };
    let first = text.trim_start_matches('\u{feff}').trim_start().chars().next();
    first.is_some_and(|first| first != '<') && !text.chars().any(|c| c.is_control() && !c.is_ascii_whitespace())
}

/// Checks a file's type and size, and returns it without location and camera data. A photograph keeps its rotation.
///
/// # Errors
/// Fails if nodes do not keep files of this type or size, or if the file is damaged.
pub fn remove_metadata(bytes: &[u8]) -> Result<Vec<u8>, DocumentError> {
    let clean = match MediaType::detect(bytes).ok_or(DocumentError::Type)? {
        MediaType::Jpeg => clean_jpeg(bytes)?,
        MediaType::Png => clean_png(bytes)?,
        MediaType::Pdf => check_size(bytes.len(), FILE_BYTES_MAX).map(|()| clean_pdf(bytes))?,
        MediaType::Text => check_size(bytes.len(), TEXT_BYTES_MAX).map(|()| bytes.to_vec())?,
        MediaType::PageList => pages::read_list(bytes).map(|_| bytes.to_vec())?,
        MediaType::Encrypted => EncryptedFile::parse(bytes).map(|_| bytes.to_vec())?,
    };
    check_size(clean.len(), FILE_BYTES_MAX).map(|()| clean)
}

/// Checks that a file is valid, and that [`remove_metadata`] would not change it.
///
/// # Errors
/// [`DocumentError::Metadata`], or any error of [`remove_metadata`].
pub fn check_clean(bytes: &[u8]) -> Result<(), DocumentError> {
    if remove_metadata(bytes)? == bytes { Ok(()) } else { Err(DocumentError::Metadata) }
}

fn read_array<const N: usize>(bytes: &[u8], at: usize) -> Option<[u8; N]> {
    bytes.get(at..)?.first_chunk().copied()
}

const fn check_pixels(pixels: u64) -> Result<(), DocumentError> {
    match pixels {
        0 => Err(DocumentError::Damaged),
        1..=PIXELS_MAX => Ok(()),
        _ => Err(DocumentError::TooManyPixels),
    }
}

/// One segment of a JPEG file. A scan includes the compressed data that follows its header.
struct Segment<'a> {
    marker: u8,
    range: Range<usize>,
    payload: &'a [u8],
}

impl Segment<'_> {
    /// Returns whether the image needs this segment: it is image data, or a JFIF or Adobe header without extras.
    fn is_needed(&self) -> bool {
        match self.marker {
            0xc0..=0xdf => true,
            0xe0 => self.payload.len() == 14 && self.payload.starts_with(b"JFIF\0"),
            0xee => self.payload.len() == 12 && self.payload.starts_with(b"Adobe"),
            _ => false,
        }
    }

    /// Returns the image's number of pixels, if this is a frame header.
    fn pixels(&self) -> Option<u64> {
        let is_frame = matches!(self.marker, 0xc0..=0xcf) && !matches!(self.marker, 0xc4 | 0xc8 | 0xcc);
        let side = |at| read_array(self.payload, at).filter(|_| is_frame).map(u16::from_be_bytes).map(u64::from);
        Some(side(1)? * side(3)?)
    }
}

/// Visits the segments of the JPEG image that starts at `start`. Returns `None` if the image has no proper end.
fn walk_jpeg<'a>(bytes: &'a [u8], start: usize, mut visit: impl FnMut(Segment<'a>)) -> Option<()> {
    let mut at = start + 2;
    loop {
        let marker = match read_array(bytes, at)? {
            [0xff, 0xff] => {
                at += 1;
                continue;
            }
            [0xff, END_OF_IMAGE] => return Some(()),
            [0xff, marker @ (0xc0..=0xcf | 0xda..=0xfe)] => marker,
            _ => return None,
        };
        let mut end = at + 2 + usize::from(u16::from_be_bytes(read_array(bytes, at + 2)?));
        let payload = bytes.get(at + 4..end)?;
        if marker == START_OF_SCAN {
            end += find_end_of_scan(bytes.get(end..)?)?;
        }
        visit(Segment { marker, range: at..end, payload });
        at = end;
    }
}

/// Returns the offset of the marker that ends a scan's compressed data. Every byte of every image passes through here,
/// and `skip_until` searches a word at a time.
fn find_end_of_scan(data: &[u8]) -> Option<usize> {
    let mut rest = data;
    loop {
        rest.skip_until(0xff).ok()?;
        // A zero or a restart marker after 0xff is part of the data.
        if !matches!(rest.first()?, 0 | 0xd0..=0xd7) {
            return Some(data.len() - rest.len() - 1);
        }
    }
}

/// Drops a JPEG file's metadata, its thumbnails, and whatever a phone has appended to it, such as a video.
fn clean_jpeg(bytes: &[u8]) -> Result<Vec<u8>, DocumentError> {
    let mut clean = Vec::with_capacity(bytes.len());
    clean.extend_from_slice(&JPEG_MAGIC[..2]);
    let mut pixels = 0;
    let mut has_scan = false;
    let walked = walk_jpeg(bytes, 0, |segment| {
        pixels = pixels.max(segment.pixels().unwrap_or(0));
        has_scan |= segment.marker == START_OF_SCAN;
        if segment.is_needed() {
            clean.extend_from_slice(&bytes[segment.range]);
        } else if let Some(orientation) = read_orientation(segment.payload).filter(|_| segment.marker == EXIF) {
            clean.extend_from_slice(b"\xff\xe1\0\x22Exif\0\0MM\0\x2a\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0");
            clean.extend_from_slice(&[orientation, 0, 0, 0, 0, 0, 0]);
        }
    });
    walked.filter(|()| has_scan).ok_or(DocumentError::Damaged)?;
    clean.extend_from_slice(&[0xff, END_OF_IMAGE]);
    check_pixels(pixels).map(|()| clean)
}

/// Returns the orientation in an EXIF segment, unless the image is already upright.
fn read_orientation(payload: &[u8]) -> Option<u8> {
    let tiff = payload.strip_prefix(b"Exif\0\0")?;
    let is_big_endian = tiff.starts_with(b"MM");
    let short = |at| read_array(tiff, at).map(if is_big_endian { u16::from_be_bytes } else { u16::from_le_bytes });
    let directory = read_array(tiff, 4).map(if is_big_endian { u32::from_be_bytes } else { u32::from_le_bytes })?;
    let directory = usize::from(u16::try_from(directory).ok()?);
    let entries = (0..usize::from(short(directory)?)).map(|entry| directory + 2 + 12 * entry);
    let entry = entries.take_while(|at| *at < tiff.len()).find(|at| short(*at) == Some(ORIENTATION_TAG))?;
    u8::try_from(short(entry + 8)?).ok().filter(|orientation| (2..=8).contains(orientation))
}

fn clean_png(bytes: &[u8]) -> Result<Vec<u8>, DocumentError> {
    let number = |at| read_array(bytes, at).map(u32::from_be_bytes).ok_or(DocumentError::Damaged);
    if read_array(bytes, 12) != Some(*b"IHDR") {
        return Err(DocumentError::Damaged);
    }
    check_pixels(u64::from(number(16)?) * u64::from(number(20)?))?;
    let mut clean = Vec::with_capacity(bytes.len());
    clean.extend_from_slice(PNG_MAGIC);
    let mut at = PNG_MAGIC.len();
    let mut has_data = false;
    loop {
        // A chunk consists of its length, its name, its data and a checksum.
        let end = (number(at)? as usize).saturating_add(at + 12);
        let chunk = bytes.get(at..end).ok_or(DocumentError::Damaged)?;
        let name = &chunk[4..8];
        if PNG_CHUNKS.contains(&name) {
            clean.extend_from_slice(chunk);
        }
        has_data |= name == b"IDAT";
        if name == b"IEND" {
            return if has_data { Ok(clean) } else { Err(DocumentError::Damaged) };
        }
        at = end;
    }
}
