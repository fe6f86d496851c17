//! Converts a scanner's TIFF file, which browsers cannot show, into one image for each page. Only the pixels are kept.

use crate::raster::{Encoding, encode, reserve_memory};
use crate::{DAMAGED, PictureError};
use image::metadata::Orientation;
use image::{DynamicImage, ImageBuffer};
use std::io::Cursor;
use tamga_ledger::documents::{DocumentError, PAGES_MAX};
use tiff::decoder::{Decoder, DecodingResult};
use tiff::tags::Tag;
use tiff::{ColorType, TiffError};

type TiffFile = Decoder<Cursor<Vec<u8>>>;

pub(crate) fn is_tiff(bytes: &[u8]) -> bool {
    matches!(bytes.get(..4), Some(b"II*\0" | b"MM\0*" | b"II+\0" | b"MM\0+"))
}

pub(crate) fn prepare(bytes: &[u8]) -> Result<Vec<Vec<u8>>, PictureError> {
    let mut file = Decoder::new(Cursor::new(bytes.to_vec())).map_err(explain)?;
    let mut pages = Vec::new();
    // Each page may be followed by its thumbnail.
    for _ in 0..2 * PAGES_MAX {
        let is_thumbnail = read_tag(&mut file, Tag::NewSubfileType).is_some_and(|flags| flags & 1 == 1);
        if !is_thumbnail {
            let page = convert_page(&mut file)?;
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

fn read_tag(file: &mut TiffFile, tag: Tag) -> Option<u8> {
    file.find_tag_unsigned(tag).ok().flatten()
}

fn convert_page(file: &mut TiffFile) -> Result<Vec<u8>, PictureError> {
    let (width, height) = file.dimensions().map_err(explain)?;
    let _memory = reserve_memory((width, height))?;
    let colours = file.colortype().map_err(explain)?;
    if read_tag(file, Tag::FillOrder) == Some(2) {
        reverse_bits(file).ok_or(PictureError::UnsupportedTiff)?;
    }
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
    let orientation = read_tag(file, Tag::Orientation).and_then(Orientation::from_exif);
    let encoding = if colours == ColorType::Gray(1) { Encoding::Lossless } else { Encoding::Lossy };
    encode(image.ok_or(PictureError::UnsupportedTiff)?, orientation.unwrap_or(Orientation::NoTransforms), encoding)
}

/// Reverses the bits in each byte of the current page. Scanners that also fax store the lowest bit first, and the
/// decoder ignores the tag that says so.
fn reverse_bits(file: &mut TiffFile) -> Option<()> {
    let starts = file.find_tag_unsigned_vec::<usize>(Tag::StripOffsets).ok()??;
    let lengths = file.find_tag_unsigned_vec::<usize>(Tag::StripByteCounts).ok()??;
    let bytes = file.inner().get_mut();
    // Overlapping strips must not multiply the work.
    let mut left = bytes.len();
    for (start, length) in starts.into_iter().zip(lengths) {
        left = left.checked_sub(length)?;
        bytes.get_mut(start..)?.get_mut(..length)?.iter_mut().for_each(|byte| *byte = byte.reverse_bits());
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
