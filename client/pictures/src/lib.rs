//! Prepares scans and photographs for publication.
//!
//! Every file that a person supplies passes through here before its digest is signed. It is accepted only if it opens,
//! and it loses its location data. Preparing a prepared file changes nothing, so a page can preview the very bytes that
//! will be signed. Nodes and verifiers decode no pictures, and do not depend on this crate.
//!
//! | file | contents |
//! |---|---|
//! | `raster` | JPEG and PNG images |
//! | `tiff_pages` | turns each page of a TIFF file into such an image |
//! | `encode` | compresses decoded pixels |
//! | `memory` | the limits on memory |
//! | `pdf` | PDF files, and the images in them |
//! | `properties` | recognises a place among a PDF file's properties |
//! | `pictures.js` | shrinks and rotates a picture in the browser, for stations and phones |
//! | [`samples`] | small valid files for tests and simulations |

mod encode;
mod memory;
mod pdf;
mod properties;
mod raster;
pub mod samples;
#[cfg(test)]
mod tests;
mod tiff_pages;

use memory::MemoryLimit;
use std::panic::{UnwindSafe, catch_unwind};
use tamga_ledger::documents::{
    Document, DocumentError, FILE_BYTES_MAX, MediaType, NewPage, PAGES_MAX, remove_metadata,
};
use tamga_words::Language;

/// The script that defines `Pictures` in a browser. The page's policy must allow `img-src blob:`.
pub const SCRIPT: &str = include_str!("pictures.js");
/// The largest file that is opened. An uncompressed scan is many times larger than the page that is made from it.
pub const SOURCE_BYTES_MAX: usize = 128 << 20;

const DAMAGED: PictureError = PictureError::Document(DocumentError::Damaged);
const TOO_LARGE: PictureError = PictureError::Document(DocumentError::TooLarge { kib_max: FILE_BYTES_MAX / 1024 });

/// The reason why a file cannot be published.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error, tamga_message::ToMessage)]
#[error_code("picture")]
pub enum PictureError {
    /// The file is damaged, or nodes do not keep files of its type or size.
    #[error(transparent)]
    Document(#[from] DocumentError),
    /// The file is in the format that iPhones use by default.
    #[error(
        "HEIC pictures cannot be opened here; save this one as JPEG, or set the camera to JPEG (on an iPhone: Settings, \
         Camera, Formats, Most Compatible) and take it again"
    )]
    Heic,
    /// The TIFF file has a compression or colour model that cannot be decoded.
    #[error("this kind of TIFF file cannot be opened; set the scanner to PDF or JPEG, and scan again")]
    UnsupportedTiff,
    /// Nobody could read the published file.
    #[error("the PDF file needs a password; save it without one")]
    Password,
    /// A part of the PDF file cannot be decoded within the limits.
    #[error("the PDF file cannot be checked for location data; save its pages as JPEG or PNG images")]
    UncheckedPdf,
    /// Decoding the picture would exceed the limit on memory.
    #[error("the picture needs too much memory to open; save it as an ordinary JPEG file, or at a lower resolution")]
    TooMuchMemory,
    /// The PDF file cannot be published as it is, and cleaning it would break its signature. See [`rewrite_pdf`].
    #[error(
        "the signed PDF file has a location, camera data or attachments, and removing them would break its electronic \
         signature; have it signed again without them, or use an unsigned copy"
    )]
    Signed,
}

/// Returns the pages to publish for one file. Only a TIFF file can yield more than one.
///
/// # Errors
/// Fails if the file does not open, cannot be cleaned or exceeds a limit.
pub fn prepare_pages(bytes: &[u8]) -> Result<Vec<Vec<u8>>, PictureError> {
    match MediaType::detect(bytes) {
        Some(MediaType::Pdf) => Ok(vec![run_parser(bytes, pdf::prepare)?]),
        None if tiff_pages::is_tiff(bytes) => run_parser(bytes, tiff_pages::prepare),
        None | Some(MediaType::Jpeg | MediaType::Png) => Ok(vec![prepare_within(bytes, MemoryLimit::LOCAL)?]),
        Some(_) => Ok(vec![remove_metadata(bytes)?]),
    }
}

/// Returns the page to publish for a JPEG or PNG image that was sent to a server, which spares less memory for it.
///
/// # Errors
/// Fails like [`prepare_pages`], and for any other type of file.
pub fn prepare_image(bytes: &[u8]) -> Result<Vec<u8>, PictureError> {
    prepare_within(bytes, MemoryLimit::UPLOAD)
}

fn prepare_within(bytes: &[u8], limit: MemoryLimit) -> Result<Vec<u8>, PictureError> {
    match MediaType::from_start(bytes) {
        MediaType::Jpeg => run_parser(bytes, |bytes| raster::prepare_jpeg(bytes, limit)),
        MediaType::Png => run_parser(bytes, |bytes| raster::prepare_png(bytes, limit)),
        _ if is_heic(bytes) => Err(PictureError::Heic),
        _ => Err(DocumentError::Type.into()),
    }
}

/// Cleans a PDF file and writes it again, which breaks any signature. Publish the result of a signed file only if a
/// person has agreed to that.
///
/// # Errors
/// Fails like [`prepare_pages`], but never with [`PictureError::Signed`].
pub fn rewrite_pdf(bytes: &[u8]) -> Result<Vec<u8>, PictureError> {
    if MediaType::from_start(bytes) != MediaType::Pdf {
        return Err(DocumentError::Type.into());
    }
    run_parser(bytes, pdf::rewrite)
}

/// Creates a document from one file.
///
/// # Errors
/// Fails like [`prepare_document`].
pub fn prepare_file(bytes: &[u8]) -> Result<Document, PictureError> {
    prepare_document(&[NewPage::main(bytes)])
}

/// Creates a document from these files. Its pages together get the size limit of one file, so that it fits into a
/// courier file beside a whole day's records.
///
/// # Errors
/// Fails like [`prepare_pages`], or if the pages are too many, too large together or repeated.
pub fn prepare_document(files: &[NewPage<'_>]) -> Result<Document, PictureError> {
    // Only images are compressed to fit, so PDF files are measured before any is parsed.
    let pdfs = files.iter().filter(|file| MediaType::from_start(file.bytes) == MediaType::Pdf);
    if pdfs.map(|file| file.bytes.len()).sum::<usize>() > FILE_BYTES_MAX {
        return Err(TOO_LARGE);
    }
    let mut prepared = Vec::new();
    for file in files {
        prepared.extend(prepare_pages(file.bytes)?.into_iter().map(|bytes| (*file, bytes)));
        if prepared.len() > PAGES_MAX {
            return Err(DocumentError::PageCount.into());
        }
        if prepared.iter().map(|(_, bytes)| bytes.len()).sum::<usize>() > FILE_BYTES_MAX {
            return Err(TOO_LARGE);
        }
    }
    let pages: Vec<_> = prepared.iter().map(|(file, bytes)| NewPage { bytes, ..*file }).collect();
    Ok(Document::from_pages(&pages)?)
}

/// Returns the message for each error code of [`SCRIPT`], and the label of the button that rotates a picture.
#[must_use]
pub fn script_texts(language: Language) -> [(&'static str, String); 5] {
    let canvas = language.say(
        "This browser's privacy settings replace edited pictures with stripes. Allow this page to use canvas data, or \
         open it in another browser.",
    );
    [
        ("heic", language.translate_error(&PictureError::Heic)),
        ("unreadable", language.say("This file does not open as a picture. Choose a JPEG or PNG image.").to_owned()),
        ("large", language.say("The picture is too large. Take it again at a lower resolution.").to_owned()),
        ("canvas", canvas.to_owned()),
        ("rotate", language.say("Rotate").to_owned()),
    ]
}

/// Runs a parser on a file of acceptable size. A file that makes a decoder panic counts as damaged.
fn run_parser<T>(
    bytes: &[u8],
    parse: impl FnOnce(&[u8]) -> Result<T, PictureError> + UnwindSafe,
) -> Result<T, PictureError> {
    if bytes.len() > SOURCE_BYTES_MAX {
        return Err(TOO_LARGE);
    }
    catch_unwind(move || parse(bytes)).unwrap_or(Err(DAMAGED))
}

fn is_heic(bytes: &[u8]) -> bool {
    matches!(bytes.get(4..11), Some(b"ftyphei" | b"ftyphev" | b"ftypmif" | b"ftypmsf"))
}
