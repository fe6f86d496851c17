//! Opens JPEG and PNG images. An image keeps its compressed pixels, unless it is too large or must be turned upright.

use crate::{DAMAGED, PictureError, TOO_LARGE};
use image::codecs::jpeg::{JpegDecoder, JpegEncoder};
use image::codecs::png::{CompressionType, FilterType, PngDecoder, PngEncoder};
use image::metadata::Orientation;
use image::{DynamicImage, ImageDecoder, Limits};
use img_parts::Bytes;
use img_parts::jpeg::Jpeg;
use std::io::Cursor;
use std::sync::{Mutex, MutexGuard, PoisonError};
use tamga_ledger::documents::{DocumentError, FILE_BYTES_MAX, remove_metadata};

/// The limit that nodes enforce too.
const PIXELS_MAX: u64 = 64 << 20;
/// Larger images are decoded one at a time, so that simultaneous uploads cannot exhaust the memory.
const PARALLEL_PIXELS_MAX: u64 = 8 << 20;
/// The JPEG qualities that are tried until a page fits.
const QUALITIES: [u8; 3] = [80, 55, 30];

pub(crate) fn prepare_jpeg(bytes: &[u8]) -> Result<Vec<u8>, PictureError> {
    let clean = match remove_metadata(bytes) {
        // Some scanners leave stray bytes between the segments, which every viewer skips.
        Err(DocumentError::Damaged) => remove_metadata(&split_jpeg(bytes)?.encoder().bytes()),
        other => other,
    };
    let clean = discard_if_too_large(clean)?;
    let mut decoder = JpegDecoder::new(Cursor::new(clean.as_deref().unwrap_or(bytes))).map_err(|_| DAMAGED)?;
    let _memory = reserve_memory(decoder.dimensions())?;
    let orientation = decoder.orientation().map_err(|_| DAMAGED)?;
    let image = DynamicImage::from_decoder(decoder).map_err(|_| DAMAGED)?;
    clean.map_or_else(|| encode(image, orientation, Encoding::Lossy), Ok)
}

pub(crate) fn prepare_png(bytes: &[u8]) -> Result<Vec<u8>, PictureError> {
    let clean = discard_if_too_large(remove_metadata(bytes))?;
    let mut limits = Limits::default();
    // This bounds the metadata and one row. The pixels are bounded below.
    limits.max_alloc = Some(FILE_BYTES_MAX as u64);
    let mut decoder = PngDecoder::with_limits(Cursor::new(bytes), limits).map_err(|_| DAMAGED)?;
    let _memory = reserve_memory(decoder.dimensions())?;
    let orientation = decoder.orientation().map_err(|_| DAMAGED)?;
    let image = DynamicImage::from_decoder(decoder).map_err(|_| DAMAGED)?;
    // Browsers disagree about a PNG file's orientation tag, so the pixels are turned instead.
    let upright = clean.filter(|_| orientation == Orientation::NoTransforms);
    upright.map_or_else(|| encode(image, orientation, Encoding::Lossless), Ok)
}

/// Splits a JPEG file into its segments.
pub(crate) fn split_jpeg(bytes: &[u8]) -> Result<Jpeg, PictureError> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(TOO_LARGE);
    }
    Jpeg::from_bytes(Bytes::copy_from_slice(bytes)).map_err(|_| DAMAGED)
}

fn discard_if_too_large(clean: Result<Vec<u8>, DocumentError>) -> Result<Option<Vec<u8>>, DocumentError> {
    match clean {
        Err(DocumentError::TooLarge { .. }) => Ok(None),
        other => other.map(Some),
    }
}

/// Checks an image's size before it is decoded. Keep the result for as long as the pixels are in memory.
pub(crate) fn reserve_memory((width, height): (u32, u32)) -> Result<Option<MutexGuard<'static, ()>>, PictureError> {
    static LARGE_IMAGE: Mutex<()> = Mutex::new(());
    let pixels = u64::from(width) * u64::from(height);
    match pixels {
        0 => Err(DAMAGED),
        1..=PARALLEL_PIXELS_MAX => Ok(None),
        _ if pixels > PIXELS_MAX => Err(DocumentError::TooManyPixels.into()),
        _ => Ok(Some(LARGE_IMAGE.lock().unwrap_or_else(PoisonError::into_inner))),
    }
}

/// The preferred way to compress a page.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encoding {
    /// PNG, or JPEG if that is too large.
    Lossless,
    /// JPEG.
    Lossy,
}

/// Turns an image upright, and compresses it to fit on a page.
pub(crate) fn encode(
    mut image: DynamicImage,
    orientation: Orientation,
    encoding: Encoding,
) -> Result<Vec<u8>, PictureError> {
    image.apply_orientation(orientation);
    let mut file = Vec::new();
    if encoding == Encoding::Lossless {
        let encoder = PngEncoder::new_with_quality(&mut file, CompressionType::Default, FilterType::Up);
        image.write_with_encoder(encoder).map_err(|_| DAMAGED)?;
    }
    for quality in QUALITIES {
        if file.is_empty() || file.len() > FILE_BYTES_MAX {
            file.clear();
            image.write_with_encoder(JpegEncoder::new_with_quality(&mut file, quality)).map_err(|_| DAMAGED)?;
        }
    }
    Ok(remove_metadata(&file)?)
}
