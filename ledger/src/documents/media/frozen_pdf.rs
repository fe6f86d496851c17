//! The released search for metadata in a PDF file's bytes. Do not extend it.
//!
//! It only serves the released functions that call [`remove_metadata`](super::remove_metadata), and a node's check of
//! an upload. It misses wrapped and encrypted images, so Tamga's programs first parse each file with `tamga-pictures`.

use super::{EXIF, JPEG_MAGIC, walk_jpeg};

/// Blanks the metadata of the photographs in a PDF file. Lengths stay the same, because the file refers to its parts by
/// offset. A file without such data is unchanged, so its electronic signature stays valid.
pub(super) fn clean_pdf(bytes: &[u8]) -> Vec<u8> {
    let mut clean = bytes.to_vec();
    let mut at = 0;
    while let Some(start) = find(bytes, at, JPEG_MAGIC) {
        at = start + 1;
        if bytes[..start].ends_with(b"stream\n") || bytes[..start].ends_with(b"stream\r\n") {
            let _incomplete = walk_jpeg(bytes, start, |segment| {
                at = segment.range.end;
                // EXIF and XMP, Photoshop's resources, and comments.
                if matches!(segment.marker, EXIF | 0xed | 0xfe) {
                    clean[segment.range.start + 4..at].fill(0);
                }
            });
        }
    }
    let closing = b"</x:xmpmeta>";
    at = 0;
    while let Some(start) = find(&clean, at, b"<x:xmpmeta") {
        let Some(end) = find(&clean, start, closing) else { break };
        at = end + closing.len();
        let packet = &mut clean[start..at];
        if find(packet, 0, b"exif:").or_else(|| find(packet, 0, b"tiff:")).is_some() {
            packet.fill(b' ');
        }
    }
    clean
}

fn find(bytes: &[u8], from: usize, needle: &[u8]) -> Option<usize> {
    let is_match = |window: &[u8]| window.first() == needle.first() && window == needle;
    Some(from + bytes.get(from..)?.windows(needle.len()).position(is_match)?)
}
