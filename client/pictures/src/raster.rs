//! Opens JPEG and PNG images. An image keeps its compressed pixels, unless it is too large or must be turned upright.
//! Only then is it decoded as a whole. Otherwise it is checked row by row, which takes little memory.

use crate::encode::{Encoding, encode};
use crate::memory::{MemoryLimit, count_pixels};
use crate::{DAMAGED, PictureError, TOO_LARGE};
use image::codecs::png::PngDecoder;
use image::metadata::Orientation;
use image::{DynamicImage, ImageBuffer, ImageDecoder, Limits};
use img_parts::Bytes;
use img_parts::jpeg::Jpeg;
use std::io::Cursor;
use tamga_ledger::documents::{DocumentError, FILE_BYTES_MAX, remove_metadata};
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;
use zune_jpeg::{JpegDecoder, RawImcuRowStatus};

/// The memory that the JPEG decoder's row buffers take for each column of pixels.
const JPEG_COLUMN_BYTES: u64 = 512;
/// The number of rows that the PNG decoder buffers.
const PNG_ROWS: u64 = 8;

pub(crate) fn prepare_jpeg(bytes: &[u8], limit: MemoryLimit) -> Result<Vec<u8>, PictureError> {
    let clean = match remove_metadata(bytes) {
        // Some scanners leave stray bytes between the segments, which every viewer skips.
        Err(DocumentError::Damaged) => remove_metadata(&split_jpeg(bytes)?.encoder().bytes()),
        other => other,
    };
    match discard_if_too_large(clean)? {
        Some(clean) => JpegImage::open(&clean)?.check(bytes.len(), limit).map(|()| clean),
        None => JpegImage::open(bytes)?.compress(bytes.len(), limit),
    }
}

/// A JPEG image whose header has been read.
///
/// The decoder is strict, because a lenient one paints missing data grey and shifts whatever follows damaged data.
pub(crate) struct JpegImage<'a> {
    decoder: JpegDecoder<ZCursor<&'a [u8]>>,
    pub(crate) dimensions: (u32, u32),
    /// The memory that the decoder takes, without its output.
    decoder_bytes: u64,
}

impl<'a> JpegImage<'a> {
    pub(crate) fn open(bytes: &'a [u8]) -> Result<Self, PictureError> {
        let options =
            DecoderOptions::default().set_strict_mode(true).set_max_width(usize::MAX).set_max_height(usize::MAX);
        let mut decoder = JpegDecoder::new_with_options(ZCursor::new(bytes), options);
        decoder.decode_headers().map_err(|_| DAMAGED)?;
        let info = decoder.info().ok_or(DAMAGED)?;
        let dimensions = (u32::from(info.width), u32::from(info.height));
        count_pixels(dimensions)?;
        let mut decoder_bytes = JPEG_COLUMN_BYTES * u64::from(info.width);
        if decoder.buffers_all_coefficients() != Some(false) {
            let planes = decoder.raw_output().layout().ok_or(DAMAGED)?;
            let blocks = planes.iter().map(|plane| plane.byte_size as u64).sum::<u64>() / 64;
            // A block has 64 coefficients: of 16 bits and with a mask in a progressive image, and otherwise of 32.
            decoder_bytes += blocks * if info.sof.is_progressive() { 136 } else { 256 };
        }
        Ok(Self { decoder, dimensions, decoder_bytes })
    }

    /// Returns the memory that decoding the whole image takes, in its own colour model.
    pub(crate) fn memory_bytes(&self) -> u64 {
        let samples = self.decoder.input_colorspace().map_or(4, |colours| colours.num_components() as u64);
        self.decoder_bytes + samples * u64::from(self.dimensions.0) * u64::from(self.dimensions.1)
    }

    /// Decodes every row, and discards it. `file_bytes` is the size of the file that the image came from.
    pub(crate) fn check(mut self, file_bytes: usize, limit: MemoryLimit) -> Result<(), PictureError> {
        let _memory = limit.reserve(2 * file_bytes as u64 + self.decoder_bytes)?;
        // The decoder's output in colour would keep a second copy of a progressive image's coefficients.
        let mut raw = self.decoder.raw_output();
        let (planes, count) = raw.layout().zip(raw.num_components()).ok_or(DAMAGED)?;
        let planes = planes.get(..count).ok_or(DAMAGED)?;
        let widths: Vec<_> = planes.iter().map(|plane| plane.width).collect();
        let mut rows: Vec<_> =
            planes.iter().map(|plane| vec![0; 8 * plane.vertical_sampling_factor * plane.width]).collect();
        let mut rows: Vec<_> = rows.iter_mut().map(Vec::as_mut_slice).collect();
        loop {
            match raw.decode_next_imcu_row(&mut rows, &widths) {
                Ok(RawImcuRowStatus::RowReady { .. }) => {}
                Ok(RawImcuRowStatus::Complete) => return Ok(()),
                _ => return Err(DAMAGED),
            }
        }
    }

    /// Compresses the image again, to fit on a page.
    fn compress(self, file_bytes: usize, limit: MemoryLimit) -> Result<Vec<u8>, PictureError> {
        let Self { mut decoder, dimensions: (width, height), decoder_bytes } = self;
        let is_grey = decoder.input_colorspace() == Some(ColorSpace::Luma);
        let colours = if is_grey { ColorSpace::Luma } else { ColorSpace::RGB };
        decoder.set_options(decoder.options().jpeg_set_out_colorspace(colours));
        let image_bytes = decoder.output_buffer_size().ok_or(DAMAGED)? as u64;
        let working_bytes = decoder_bytes.max(Encoding::Lossy.memory_bytes(image_bytes));
        let _memory = limit.reserve(file_bytes as u64 + image_bytes + working_bytes)?;
        let orientation = decoder.exif().and_then(|exif| Orientation::from_exif_chunk(exif));
        let samples = decoder.decode().map_err(|_| DAMAGED)?;
        drop(decoder);
        let image = if is_grey {
            ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageLuma8)
        } else {
            ImageBuffer::from_raw(width, height, samples).map(DynamicImage::ImageRgb8)
        };
        encode(image.ok_or(DAMAGED)?, orientation.unwrap_or(Orientation::NoTransforms), Encoding::Lossy)
    }
}

pub(crate) fn prepare_png(bytes: &[u8], limit: MemoryLimit) -> Result<Vec<u8>, PictureError> {
    let clean = discard_if_too_large(remove_metadata(bytes))?;
    let mut limits = Limits::default();
    // This bounds the metadata and one row. The pixels are bounded below.
    limits.max_alloc = Some(FILE_BYTES_MAX as u64);
    let mut decoder = PngDecoder::with_limits(Cursor::new(bytes), limits).map_err(|_| DAMAGED)?;
    count_pixels(decoder.dimensions())?;
    let orientation = decoder.orientation().map_err(|_| DAMAGED)?;
    let image_bytes = decoder.total_bytes();
    let files = bytes.len() + clean.as_ref().map_or(0, Vec::len);
    let held = files as u64 + PNG_ROWS * image_bytes / u64::from(decoder.dimensions().1);
    // Browsers disagree about a PNG file's orientation tag, so the pixels are turned instead.
    if let Some(upright) = clean.filter(|_| orientation == Orientation::NoTransforms) {
        let _memory = limit.reserve(held)?;
        return check_png(bytes).map(|()| upright).map_err(|_| DAMAGED);
    }
    let memory_for = |encoding: Encoding| held + image_bytes + encoding.memory_bytes(image_bytes);
    let encoding = if limit.allows(memory_for(Encoding::Lossless)) { Encoding::Lossless } else { Encoding::Lossy };
    let _memory = limit.reserve(memory_for(encoding))?;
    encode(DynamicImage::from_decoder(decoder).map_err(|_| DAMAGED)?, orientation, encoding)
}

/// Decodes every row of a PNG file, and discards it.
fn check_png(bytes: &[u8]) -> Result<(), png::DecodingError> {
    let mut decoder = png::Decoder::new_with_limits(Cursor::new(bytes), png::Limits { bytes: FILE_BYTES_MAX });
    // This fails if the palette is missing.
    decoder.set_transformations(png::Transformations::EXPAND);
    let mut reader = decoder.read_info()?;
    while reader.next_row()?.is_some() {}
    Ok(())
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
