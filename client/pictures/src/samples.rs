//! Small files that open, for tests and simulations. Different texts give different files.

use image::ExtendedColorType;
use image::codecs::jpeg::JpegEncoder;
use tamga_ledger::documents::digest_file;

/// Returns a JPEG image of 32 grey squares, without metadata.
#[must_use]
pub fn jpeg(text: &str) -> Vec<u8> {
    let shades = digest_file(text.as_bytes()).0;
    let pixels: Vec<u8> = (0..64 * 32).map(|at| shades[at / 512 * 8 + at % 64 / 8]).collect();
    let mut file = Vec::new();
    JpegEncoder::new(&mut file).encode(&pixels, 64, 32, ExtendedColorType::L8).expect("the size matches the pixels");
    file
}

/// Returns a PDF file of one blank page, with a line of text as a comment.
#[must_use]
pub fn pdf(text: &str) -> String {
    let objects = ["/Catalog/Pages 2 0 R", "/Pages/Count 1/Kids[3 0 R]", "/Page/Parent 2 0 R/MediaBox[0 0 595 842]"];
    let mut body = format!("%PDF-1.4\n% {text}\n");
    let mut offsets = "0000000000 65535 f \n".to_owned();
    for (number, object) in (1..).zip(objects) {
        offsets += &format!("{:010} 00000 n \n", body.len());
        body += &format!("{number} 0 obj\n<</Type{object}>>\nendobj\n");
    }
    format!("{body}xref\n0 4\n{offsets}trailer\n<</Size 4/Root 1 0 R>>\nstartxref\n{}\n%%EOF\n", body.len())
}
