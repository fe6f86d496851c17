//! Detects web pages served in place of ledger files. Some servers answer requests for missing files with an HTML page
//! and status 200.

use super::Resource;

/// How many bytes at the start of a file are inspected, including any byte order mark and whitespace.
const SNIFF_BYTES: usize = 512;

/// Returns whether `bytes` looks like the start of an HTML page. The rest of the page need not be present.
#[must_use]
pub fn is_page(bytes: &[u8]) -> bool {
    let head = bytes.get(..bytes.len().min(SNIFF_BYTES)).unwrap_or_default();
    let head = head.strip_prefix(b"\xef\xbb\xbf").unwrap_or(head).trim_ascii_start();
    let begins = |with: &[u8]| head.get(..with.len()).is_some_and(|start| start.eq_ignore_ascii_case(with));
    [&b"<!doctype"[..], b"<html", b"<head", b"<!--"].into_iter().any(begins)
}

/// Returns whether `bytes` cannot be the requested file, because it is an HTML page, or text where binary data is
/// expected. The file then counts as absent, whatever the HTTP status.
pub(super) fn is_wrong_content(resource: &Resource, bytes: &[u8]) -> bool {
    is_page(bytes)
        || match resource {
            Resource::Checkpoint | Resource::Archived(_) | Resource::ArchiveIndex => bytes.starts_with(b"<"),
            _ => is_text(bytes),
        }
}

/// Returns whether `bytes` starts with printable ASCII, or with a longer text in any 8-bit encoding. A tile of hashes
/// does so with a probability of at most one in 10^13. The other binary files never do, because their length prefixes
/// and headers contain control characters.
fn is_text(bytes: &[u8]) -> bool {
    let head = bytes.get(..bytes.len().min(SNIFF_BYTES)).unwrap_or_default();
    let is_long = head.len() >= SNIFF_BYTES / 2;
    let is_letter = |byte: &u8| matches!(byte, b'\t' | b'\n' | b'\r' | b' '..=b'~') || (is_long && !byte.is_ascii());
    !head.is_empty() && head.iter().all(is_letter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn html_pages_are_distinguished_from_ledger_files() {
        for page in ["<!DOCTYPE html><html>", "\u{feff}\n <HTML lang=ky>", "<!-- app --><!doctype html>"] {
            assert!(is_page(page.as_bytes()), "{page}");
        }
        for file in ["rehearsal.tamga.test/0123456789abcdef\n5\n", "", "<", "5\n9\n", "<3 is no page"] {
            assert!(!is_page(file.as_bytes()), "{file}");
        }
    }
}
