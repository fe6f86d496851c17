//! Reads the short code of a paper protocol, for the site and the commands.

/// The start of the text of a QR code that carries a signed protocol.
pub const QR_PREFIX: &str = "TAMGA2:";
/// The number of characters in the short code printed on a protocol, excluding the hyphen.
const CODE_LEN: usize = 10;

/// Extracts a short code from typed, pasted or scanned text: the code itself, a URL that ends in it, or the text of a
/// QR code. Look-alike letters, including Cyrillic ones, are normalised.
#[must_use]
pub fn code_in(text: &str) -> Option<String> {
    let text = text.split_once(QR_PREFIX).and_then(|(_, rest)| rest.split(':').nth(1)).unwrap_or(text);
    let text = text.rsplit_once("/p/").map_or(text, |(_, code)| code);
    let text = if text.starts_with("TAMGA1:") { text.rsplit(':').next()? } else { text };
    let text = text.split(['?', '#', '/']).next()?;
    let mut code = String::with_capacity(CODE_LEN + 1);
    for sign in text.chars().filter(|sign| !sign.is_whitespace() && !"-–—.".contains(*sign)) {
        let sign = match sign.to_uppercase().next()? {
            'O' | 'О' => '0',
            'I' | 'L' | 'І' => '1',
            'А' => 'A',
            'В' => 'B',
            'С' => 'C',
            'Е' => 'E',
            'Н' => 'H',
            'К' => 'K',
            'М' => 'M',
            'Р' => 'P',
            'Т' => 'T',
            'Х' => 'X',
            'У' => 'Y',
            sign if sign.is_ascii_alphanumeric() && sign != 'U' => sign,
            _ => return None,
        };
        if code.len() == CODE_LEN / 2 {
            code.push('-');
        }
        code.push(sign);
    }
    (code.len() == CODE_LEN + 1).then_some(code)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_is_read_however_it_was_typed() {
        let code = Some("P2DJZ-JACR0".to_owned());
        for text in [
            "P2DJZ-JACR0",
            " p2djz jacro ",
            "Р2DJZ–JАСRО",
            "https://example.org/p/P2DJZ-JACR0",
            "https://example.org/ru/p/P2DJZ-JACR0?from=qr",
            "TAMGA1:FCE0:1/1:AB12:P2DJZ-JACR0",
            "https://example.org/ky/paper/14#TAMGA2:14:P2DJZ-JACR0:1:1:33369",
        ] {
            assert_eq!(code_in(text), code, "{text}");
        }
        for text in ["", "37", "Жумабаев", "P2DJZ-JACR", "P2DJZ-JACR00", "P2DJZ-JAC\u{0}0"] {
            assert_eq!(code_in(text), None, "{text}");
        }
    }
}
