//! Turns decoded pixels upright, and compresses them to fit on a page.

use crate::{DAMAGED, PictureError, TOO_LARGE};
use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::{CompressionType, FilterType, PngEncoder};
use image::metadata::Orientation;
use image::{DynamicImage, GenericImageView, ImageError, Luma, Pixel, Rgba};
use std::io::Cursor;
use tamga_ledger::documents::{FILE_BYTES_MAX, remove_metadata};

/// The JPEG qualities that are tried until a page fits.
const QUALITIES: [u8; 3] = [80, 55, 30];

/// The preferred way to compress a page.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Encoding {
    /// PNG, or JPEG if that is too large.
    Lossless,
    /// JPEG.
    Lossy,
}

impl Encoding {
    /// Returns the memory that [`encode`] takes, besides the image itself.
    pub(crate) const fn memory_bytes(self, image_bytes: u64) -> u64 {
        let page_and_clean_copy = 2 * FILE_BYTES_MAX as u64;
        match self {
            // First the turned copy, and then the compressed rows, which are as large if they do not compress.
            Self::Lossless => image_bytes + page_and_clean_copy,
            Self::Lossy => page_and_clean_copy,
        }
    }
}

pub(crate) fn encode(
    mut image: DynamicImage,
    mut orientation: Orientation,
    encoding: Encoding,
) -> Result<Vec<u8>, PictureError> {
    // An encoder stops with an I/O error when this is full.
    let mut page = vec![0; FILE_BYTES_MAX];
    let lossless = (encoding == Encoding::Lossless).then_some(None);
    for quality in lossless.into_iter().chain(QUALITIES.map(Some)) {
        let mut file = Cursor::new(&mut page[..]);
        let written = match quality {
            None => {
                image.apply_orientation(std::mem::replace(&mut orientation, Orientation::NoTransforms));
                image.write_with_encoder(PngEncoder::new_with_quality(
                    &mut file,
                    CompressionType::Default,
                    FilterType::Up,
                ))
            }
            Some(quality) => {
                let mut encoder = JpegEncoder::new_with_quality(&mut file, quality);
                if image.color().has_color() {
                    encoder.encode_image(&UprightView { image: &image, orientation, convert: |pixel| pixel.to_rgb() })
                } else {
                    encoder.encode_image(&UprightView { image: &image, orientation, convert: |pixel| Luma([pixel[0]]) })
                }
            }
        };
        let length = file.position() as usize;
        match written {
            // The PNG encoder writes its last chunk when it is dropped, and cannot report that it did not fit.
            Ok(()) if length < FILE_BYTES_MAX => return Ok(remove_metadata(&page[..length])?),
            Ok(()) | Err(ImageError::IoError(_)) => {}
            Err(_) => return Err(DAMAGED),
        }
    }
    Err(TOO_LARGE)
}

/// Shows an image upright and with 8 bits for each colour. A copy of a large photograph would not fit into memory.
struct UprightView<'a, P> {
    image: &'a DynamicImage,
    orientation: Orientation,
    convert: fn(Rgba<u8>) -> P,
}

impl<P: Pixel> GenericImageView for UprightView<'_, P> {
    type Pixel = P;

    fn dimensions(&self) -> (u32, u32) {
        let (width, height) = self.image.dimensions();
        // EXIF numbers the orientations that swap the sides from 5.
        if self.orientation.to_exif() >= 5 { (height, width) } else { (width, height) }
    }

    fn get_pixel(&self, x: u32, y: u32) -> P {
        let (width, height) = self.image.dimensions();
        let (x, y) = match self.orientation {
            Orientation::NoTransforms => (x, y),
            Orientation::FlipHorizontal => (width - 1 - x, y),
            Orientation::Rotate180 => (width - 1 - x, height - 1 - y),
            Orientation::FlipVertical => (x, height - 1 - y),
            Orientation::Rotate90FlipH => (y, x),
            Orientation::Rotate90 => (y, height - 1 - x),
            Orientation::Rotate270FlipH => (width - 1 - y, height - 1 - x),
            Orientation::Rotate270 => (width - 1 - y, x),
        };
        (self.convert)(self.image.get_pixel(x, y))
    }
}
