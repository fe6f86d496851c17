//! Converts a scanner's TIFF file, which browsers cannot show, into one image for each page. Only the pixels are kept.

use crate::encode::{Encoding, encode};
use crate::memory::{MemoryLimit, count_pixels};
use crate::raster::JpegImage;
use crate::{DAMAGED, PictureError};
use image::metadata::Orientation;
use image::{DynamicImage, ImageBuffer};
use std::borrow::Cow;
use std::io::Cursor;
use std::ops::Range;
use tamga_ledger::documents::{DocumentError, PAGES_MAX};
use tiff::decoder::{ChunkType, Decoder, DecodingResult};
use tiff::tags::{CompressionMethod, Tag};
use tiff::{ColorType, TiffError};

type TiffFile<'a> = Decoder<Cursor<Cow<'a, [u8]>>>;

pub(crate) fn is_tiff(bytes: &[u8]) -> bool {
    matches!(bytes.get(..4), Some(b"II*\0" | b"MM\0*" | b"II+\0" | b"MM\0+"))
}

pub(crate) fn prepare(bytes: &[u8]) -> Result<Vec<Vec<u8>>, PictureError> {
    let mut file = Decoder::new(Cursor::new(Cow::Borrowed(bytes))).map_err(explain)?;
    let mut pages: Vec<Vec<u8>> = Vec::new();
    // Each page may be followed by its thumbnail.
    for _ in 0..2 * PAGES_MAX {
        let is_thumbnail = read_tag(&mut file, Tag::NewSubfileType).is_some_and(|flags| flags & 1 == 1);
        if !is_thumbnail {
            let page = convert_page(&mut file, pages.iter().map(Vec::len).sum())?;
            // A duplex scan has identical blank backs, and a document cannot repeat a page.
            if !pages.contains(&page) {
                pages.push(page);
            }
        }
        if pages.len() > PAGES_MAX {
            break;
        }
        if !file.more_images() {
            return if pages.is_empty() { Err(PictureError::UnsupportedTiff) } else { Ok(pages) };
        }
        file.next_image().map_err(explain)?;
    }
    Err(DocumentError::PageCount.into())
}

fn explain(error: TiffError) -> PictureError {
    match error {
        TiffError::UnsupportedError(_) | TiffError::LimitsExceeded => PictureError::UnsupportedTiff,
        _ => DAMAGED,
    }
}

fn read_tag(file: &mut TiffFile<'_>, tag: Tag) -> Option<u8> {
    file.find_tag_unsigned(tag).ok().flatten()
}

/// Converts the current page. The earlier ones take `earlier_bytes` of memory.
fn convert_page(file: &mut TiffFile<'_>, earlier_bytes: usize) -> Result<Vec<u8>, PictureError> {
    let pixels = count_pixels(file.dimensions().map_err(explain)?)?;
    let colours = file.colortype().map_err(explain)?;
    let encoding = if colours == ColorType::Gray(1) { Encoding::Lossless } else { Encoding::Lossy };
    let is_reversed = read_tag(file, Tag::FillOrder) == Some(2);
    let is_copied = is_reversed || matches!(file.inner().get_ref(), Cow::Owned(_));
    let held = earlier_bytes + file.inner().get_ref().len() * (1 + usize::from(is_copied));
    let image_bytes = pixels * if matches!(colours, ColorType::Gray(_)) { 1 } else { 3 };
    let decoding_bytes = measure_decoding(file, colours, image_bytes)?;
    let _memory = MemoryLimit::LOCAL
        .reserve(held as u64 + decoding_bytes.max(image_bytes + encoding.memory_bytes(image_bytes)))?;
    if is_reversed {
        reverse_bits(file).ok_or(PictureError::UnsupportedTiff)?;
    }
    let orientation = read_tag(file, Tag::Orientation).and_then(Orientation::from_exif);
    encode(decode_page(file, colours)?, orientation.unwrap_or(Orientation::NoTransforms), encoding)
}

/// Returns the most memory that [`decode_page`] takes to produce an image of `image_bytes`.
fn measure_decoding(file: &mut TiffFile<'_>, colours: ColorType, image_bytes: u64) -> Result<u64, PictureError> {
    let stored = file.image_buffer_layout().map_err(explain)?.len as u64;
    let converted = match colours {
        ColorType::Gray(8) | ColorType::RGB(8) => 0,
        _ => image_bytes.max(stored / 2),
    };
    let is_jpeg = read_tag(file, Tag::Compression).map(u16::from) == Some(CompressionMethod::ModernJPEG.to_u16());
    let chunk = if is_jpeg { check_jpeg_chunks(file)? } else { 0 };
    Ok(stored + converted.max(chunk))
}

/// Checks the JPEG images that make up the current page, and returns the memory for the largest. The TIFF decoder
/// tolerates damage in them, and unpacks each as a whole, whatever size it states.
fn check_jpeg_chunks(file: &mut TiffFile<'_>) -> Result<u64, PictureError> {
    let tables = file.get_tag_u8_vec(Tag::JPEGTables).unwrap_or_default();
    let chunks = list_chunks(file).ok_or(DAMAGED)?;
    let bytes = file.inner().get_ref();
    let mut largest = 0;
    for chunk in chunks {
        // The shared tables are a JPEG file of their own. Its end and the chunk's start are two bytes each.
        let jpeg = match tables.split_last_chunk::<2>() {
            Some((tables, _)) => Cow::Owned([tables, bytes[chunk].get(2..).ok_or(DAMAGED)?].concat()),
            None => Cow::Borrowed(&bytes[chunk]),
        };
        let image = JpegImage::open(&jpeg)?;
        largest = largest.max(jpeg.len() as u64 + image.memory_bytes());
        image.check(bytes.len(), MemoryLimit::LOCAL)?;
    }
    Ok(largest)
}

/// Returns where the current page's strips or tiles are, or `None` if they do not fit into the file.
fn list_chunks(file: &mut TiffFile<'_>) -> Option<Vec<Range<usize>>> {
    let (starts, lengths) = match file.get_chunk_type() {
        ChunkType::Strip => (Tag::StripOffsets, Tag::StripByteCounts),
        ChunkType::Tile => (Tag::TileOffsets, Tag::TileByteCounts),
    };
    let starts = file.find_tag_unsigned_vec::<usize>(starts).ok()??;
    let lengths = file.find_tag_unsigned_vec::<usize>(lengths).ok()??;
    let size = file.inner().get_ref().len();
    // Overlapping chunks must not multiply the work.
    let mut left = size;
    let locate = |(start, length): (usize, usize)| {
        left = left.checked_sub(length)?;
        Some(start..start.checked_add(length).filter(|end| *end <= size)?)
    };
    starts.into_iter().zip(lengths).map(locate).collect()
}

fn decode_page(file: &mut TiffFile<'_>, colours: ColorType) -> Result<DynamicImage, PictureError> {
    let (width, height) = file.dimensions().map_err(explain)?;
    let samples = match file.read_image().map_err(explain)? {
        DecodingResult::U8(samples) => samples,
        DecodingResult::U16(samples) => samples.iter().map(|sample| sample.to_be_bytes()[0]).collect(),
        _ => return Err(PictureError::UnsupportedTiff),
    };
    let grey = |samples: Vec<u8>| ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageLuma8);
    let rgb = |samples: Vec<u8>| ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageRgb8);
    let image = match colours {
        ColorType::Gray(bits @ (1 | 2 | 4)) => grey(unpack(&samples, width as usize, bits.into())),
        ColorType::Gray(8 | 16) => grey(samples),
        ColorType::RGB(8 | 16) => rgb(samples),
        ColorType::RGBA(8 | 16) => rgb(samples.as_chunks().0.iter().flat_map(blend_with_white).collect()),
        ColorType::CMYK(8 | 16) => rgb(samples.as_chunks().0.iter().flat_map(convert_cmyk).collect()),
        ColorType::YCbCr(8) => rgb(samples.as_chunks().0.iter().flat_map(convert_ycbcr).collect()),
        _ => None,
    };
    image.ok_or(PictureError::UnsupportedTiff)
}

/// Reverses the bits in each byte of the current page. Scanners that also fax store the lowest bit first, and the
/// decoder ignores the tag that says so.
fn reverse_bits(file: &mut TiffFile<'_>) -> Option<()> {
    for chunk in list_chunks(file)? {
        file.inner().get_mut().to_mut()[chunk].iter_mut().for_each(|byte| *byte = byte.reverse_bits());
    }
    Some(())
}

/// Widens samples of 1, 2 or 4 bits to bytes. Each row starts on a new byte.
fn unpack(packed: &[u8], width: usize, bits: usize) -> Vec<u8> {
    let white = (1_u8 << bits) - 1;
    let mut samples = Vec::new();
    for row in packed.chunks_exact((width * bits).div_ceil(8)) {
        let read = |at: usize| (row[at / 8] >> (8 - bits - at % 8)) & white;
        samples.extend((0..width).map(|column| read(column * bits) * (u8::MAX / white)));
    }
    samples
}

/// Multiplies two fractions of 255.
fn multiply(one: u8, other: u8) -> u8 {
    (u16::from(one) * u16::from(other) / 255) as u8
}

fn blend_with_white(&[red, green, blue, alpha]: &[u8; 4]) -> [u8; 3] {
    [red, green, blue].map(|light| !multiply(!light, alpha))
}

fn convert_cmyk(&[cyan, magenta, yellow, black]: &[u8; 4]) -> [u8; 3] {
    [cyan, magenta, yellow].map(|ink| multiply(!ink, !black))
}

/// Converts a pixel to RGB with the coefficients that JPEG uses.
fn convert_ycbcr(&[luma, blue, red]: &[u8; 3]) -> [u8; 3] {
    let blue = f32::from(blue) - 128.0;
    let red = f32::from(red) - 128.0;
    [1.402 * red, -0.344 * blue - 0.714 * red, 1.772 * blue].map(|offset| (f32::from(luma) + offset) as u8)
}
