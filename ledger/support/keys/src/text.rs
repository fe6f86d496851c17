//! Text files as Windows saves them: Notepad adds a byte order mark and CR LF, and PowerShell's `>` writes UTF-16.

use encoding_rs::{Encoding, UTF_8};
use zeroize::Zeroizing;

/// Decodes UTF-8, or UTF-16 with a byte order mark. The result has no mark, and its lines end in LF.
///
/// Returns `None` for anything else. The file may hold a secret, so no copy of the text is left in memory.
#[must_use]
pub fn decode_text(bytes: &[u8]) -> Option<Zeroizing<String>> {
    let (encoding, _) = Encoding::for_bom(bytes).unwrap_or((UTF_8, 0));
    let decoded = Zeroizing::new(encoding.decode_without_bom_handling_and_without_replacement(bytes)?.into_owned());
    // A string that grew would leave its old buffer behind.
    let mut text = Zeroizing::new(String::with_capacity(decoded.len()));
    for line in decoded.trim_start_matches('\u{feff}').split_inclusive('\n') {
        text.extend(line.strip_suffix("\r\n").map_or([line, ""], |line| [line, "\n"]));
    }
    Some(text)
}
