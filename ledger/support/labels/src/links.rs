//! Encodes links, and the QR codes that carry a link or a signed protocol, for the site and the applications.

use crate::paper::QR_PREFIX;
use qrcode::QrCode;
use tamga_ledger::record::SignedRecord;
use tamga_ledger::summary::paper_code;

/// The most bytes in one code. A presidential protocol with 17 candidates and 11 signatures has about 1,300.
const PART_BYTES_MAX: usize = 1_500;

/// Percent-encodes text as one path segment (RFC 3986 §2.3).
#[must_use]
pub fn encoded(text: &str) -> String {
    use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Renders a QR code, including its quiet zone, as inline SVG. Returns `None` if the text is too long.
#[must_use]
pub fn qr_svg(text: &str) -> Option<String> {
    let code = QrCode::new(text.as_bytes()).ok()?;
    let svg = code.render::<qrcode::render::svg::Color<'_>>().min_dimensions(180, 180).build();
    Some(svg.split_once("?>").map_or(svg.as_str(), |(_, svg)| svg).to_owned())
}

/// Returns the texts of the QR codes that carry a station's signed protocol. `home` is the address of a site's home
/// page in some language, such as `https://results.example/ky`. Without it, the texts are not links.
#[must_use]
pub fn encode_protocol(signed: &SignedRecord, station: u32, home: Option<&str>) -> Vec<String> {
    let bytes = signed.to_bytes();
    let parts = bytes.len().div_ceil(PART_BYTES_MAX);
    let link = home.map(|home| format!("{home}/paper/{station}#")).unwrap_or_default();
    let code = paper_code(&signed.id());
    let encode = |(part, bytes)| format!("{link}{QR_PREFIX}{station}:{code}:{part}:{parts}:{}", encode_digits(bytes));
    (1..).zip(bytes.chunks(bytes.len().div_ceil(parts))).map(encode).collect()
}

/// Writes each two bytes as five digits, and a last single byte as three. A QR code packs digits almost without loss,
/// whereas base64 would waste a quarter of it.
fn encode_digits(bytes: &[u8]) -> String {
    let group = |group: &[u8]| {
        let value = group.iter().fold(0, |value, byte| (value << 8) | u32::from(*byte));
        format!("{value:0width$}", width = 2 * group.len() + 1)
    };
    bytes.chunks(2).map(group).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_become_groups_of_five_digits() {
        assert_eq!(encode_digits(&[0, 1, 255, 255, 7]), "0000165535007");
    }

    #[test]
    fn large_record_is_split_into_equal_parts() {
        let signed = SignedRecord { record: vec![1; 2 * PART_BYTES_MAX], signatures: Vec::new() };
        let texts = encode_protocol(&signed, 14, None);
        let start = |part| format!("TAMGA2:14:{}:{part}:3:", paper_code(&signed.id()));
        assert!(texts.len() == 3 && (1..).zip(&texts).all(|(part, text)| text.starts_with(&start(part))), "{texts:?}");
        assert!(texts[0].len().abs_diff(texts[2].len()) < 10);
    }
}
