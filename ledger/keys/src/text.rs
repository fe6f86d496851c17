//! Text files as Windows saves them: Notepad adds a byte order mark and CR LF, and PowerShell's `>` writes UTF-16.

use zeroize::Zeroizing;

/// Decodes UTF-8, or UTF-16 with a byte order mark. The result has no mark, and its lines end in LF.
///
/// Returns `None` for anything else. The file may hold a secret, so no copy of it is left in memory.
#[must_use]
pub fn decode_text(bytes: &[u8]) -> Option<Zeroizing<String>> {
    // Large enough for any input: a string that grew would leave its old buffer behind.
    let mut text = Zeroizing::new(String::with_capacity(bytes.len() / 2 * 3 + 1));
    let mut push = |letter: char| {
        if letter == '\n' && text.ends_with('\r') {
            text.pop();
        }
        text.push(letter);
    };
    let (rest, unit): (_, fn([u8; 2]) -> u16) = match bytes {
        [0xff, 0xfe, rest @ ..] => (rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => (rest, u16::from_be_bytes),
        _ => {
            std::str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}').chars().for_each(push);
            return Some(text);
        }
    };
    let (pairs, []) = rest.as_chunks::<2>() else { return None };
    for letter in char::decode_utf16(pairs.iter().copied().map(unit)) {
        push(letter.ok()?);
    }
    Some(text)
}
