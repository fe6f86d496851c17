//! The codes that people copy from paper, in Crockford's base 32.
//!
//! ```text
//! sheet's code = secret (8 bytes) ‖ hash of the service's TLS key (8) ‖ hash of the genesis digest (7) ‖ checksum (2)
//! ```
//!
//! The code lets the station authenticate the service and the election before it reveals anything. Both hashes are
//! salted with the secret, so only someone who has a station's sheet can start to search for a second preimage.

use data_encoding::{Encoding, Specification};
use std::fmt;
use std::ops::Range;
use std::sync::LazyLock;
use tamga_keys::grouped;
use tamga_ledger::ids::{Digest, ElectionId, PublicKey};

const ALPHABET: &str = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
static BASE_32: LazyLock<Encoding> = LazyLock::new(|| {
    Specification { symbols: ALPHABET.to_owned(), ..Specification::new() }.encoding().expect("32 distinct symbols")
});
/// The Cyrillic letters that look like a code's characters.
#[rustfmt::skip]
const CYRILLIC_LOOKALIKES: [(char, char); 13] = [
    ('А', 'A'), ('В', 'B'), ('Е', 'E'), ('З', '3'), ('К', 'K'), ('М', 'M'), ('Н', 'H'),
    ('О', '0'), ('Р', 'P'), ('С', 'C'), ('Т', 'T'), ('У', 'Y'), ('Х', 'X'),
];
const CODE_BYTES: usize = 25;
const SECRET: Range<usize> = 0..8;
const SERVICE: Range<usize> = 8..16;
const ELECTION: Range<usize> = 16..23;
const CHECKSUM: Range<usize> = 23..CODE_BYTES;
/// The number of characters in a form code. They encode 100 bits, so an attacker cannot feasibly generate keys that
/// match the code on any of the thousands of stations' key forms.
const FORM_CODE_DIGITS: usize = 20;
const GROUP_DIGITS: usize = 5;

/// The one-time code on a station's enrolment sheet. It only allows a computer to request enrolment, and does not by
/// itself register any keys.
#[derive(Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct EnrolmentCode([u8; CODE_BYTES]);

impl EnrolmentCode {
    /// Creates a station's enrolment code. `service` is the SHA-256 digest of the enrolment service's TLS key.
    #[must_use]
    pub fn new(secret: [u8; 8], station: u32, service: &Digest, election: &ElectionId) -> Self {
        let mut code = Self([0; CODE_BYTES]);
        code.0[SECRET].copy_from_slice(&secret);
        for (part, value) in
            [(SERVICE, &service.0[..]), (ELECTION, &election.0[..]), (CHECKSUM, &station.to_be_bytes())]
        {
            let hash = code.hash_for(&part, value);
            code.0[part.clone()].copy_from_slice(&hash[..part.len()]);
        }
        code
    }

    /// Parses a typed code. Returns `None` if it is mistyped or belongs to another station.
    #[must_use]
    pub fn parse(text: &str, station: u32) -> Option<Self> {
        let digits: [u8; CODE_BYTES * 8 / 5] = parse_digits(text)?;
        let code = Self(BASE_32.decode(&digits).ok()?.try_into().ok()?);
        code.has_part(CHECKSUM, &station.to_be_bytes()).then_some(code)
    }

    pub(crate) fn names_service(&self, spki_sha256: &Digest) -> bool {
        self.has_part(SERVICE, &spki_sha256.0)
    }

    /// Returns whether the code was issued for this election.
    pub fn names_election(&self, election: &ElectionId) -> bool {
        self.has_part(ELECTION, &election.0)
    }

    /// Returns a MAC of `message`, which only someone who knows the code can compute.
    #[must_use]
    pub fn prove(&self, message: &[u8]) -> Digest {
        let key = blake3::derive_key("tamga 2025 enrolment code proof v1", &self.0);
        Digest(blake3::keyed_hash(&key, message).into())
    }

    /// Checks the output of [`prove`](Self::prove) in constant time.
    #[must_use]
    pub fn verify(&self, message: &[u8], proof: &Digest) -> bool {
        blake3::Hash::from(self.prove(message).0) == proof.0
    }

    /// Computes the hash that fills the byte range `part` of the enrolment code. The hash input is the code's bytes
    /// before that range, followed by `value`.
    fn hash_for(&self, part: &Range<usize>, value: &[u8]) -> [u8; 32] {
        blake3::derive_key("tamga 2025 enrolment code v1", &[&self.0[..part.start], value].concat())
    }

    fn has_part(&self, part: Range<usize>, value: &[u8]) -> bool {
        self.hash_for(&part, value).starts_with(&self.0[part])
    }
}

impl fmt::Display for EnrolmentCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_digits(f, BASE_32.encode(&self.0).as_bytes())
    }
}

impl fmt::Debug for EnrolmentCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("EnrolmentCode(secret)")
    }
}

/// The code on a printed key form: a digest of all the names and keys that the members signed for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct FormCode([u8; FORM_CODE_DIGITS]);

impl FormCode {
    pub(crate) fn from_content(content: &[u8]) -> Self {
        let digits = BASE_32.encode(&blake3::derive_key("tamga 2025 enrolment form code v1", content)).into_bytes();
        Self(std::array::from_fn(|index| digits[index]))
    }

    /// Parses a typed form code, ignoring case, spaces and hyphens.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        parse_digits(text).map(Self)
    }
}

impl fmt::Display for FormCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_digits(f, &self.0)
    }
}

/// Returns a key's fingerprint as printed on the key form. The fingerprint is the first half of the key's id in the
/// ledger.
#[must_use]
pub fn fingerprint(key: &PublicKey) -> String {
    grouped(&hex::encode(&key.id().0[..8]))
}

fn write_digits(f: &mut fmt::Formatter<'_>, digits: &[u8]) -> fmt::Result {
    let groups: Vec<_> = digits.chunks(GROUP_DIGITS).map(String::from_utf8_lossy).collect();
    f.write_str(&groups.join("-"))
}

/// Normalises exactly `N` typed characters to those of the alphabet. Codes never contain O, I or L, so those letters
/// are read as the digits that they resemble.
fn parse_digits<const N: usize>(text: &str) -> Option<[u8; N]> {
    let digit = |letter: char| {
        let letter = letter.to_uppercase().next()?;
        let lookalike = CYRILLIC_LOOKALIKES.iter().find(|(cyrillic, _)| *cyrillic == letter);
        let letter = match lookalike.map_or(letter, |(_, latin)| *latin) {
            'O' => '0',
            'I' | 'L' => '1',
            other => other,
        };
        ALPHABET.contains(letter).then_some(letter as u8)
    };
    let letters = text.chars().filter(|letter| !letter.is_whitespace() && !matches!(letter, '-' | '–' | '—'));
    letters.take(N + 1).map(digit).collect::<Option<Vec<u8>>>()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sheets and key forms are on paper, so their codes must never change.
    #[test]
    fn printed_codes_are_those_of_earlier_releases() {
        let code = EnrolmentCode(std::array::from_fn(|index| (index * 37 % 256) as u8));
        assert_eq!(code.to_string(), "00JMM-VWMQ7-F06A2-DEABV-SR865-D87B6-NZWG4-JWMVR");
        assert_eq!(FormCode::from_content(b"form").to_string(), "2H15V-3S13Y-B2MCJ-7SAVX");
    }

    #[test]
    fn enrolment_code_survives_retyping_and_is_bound_to_one_station_service_and_election() {
        let service = Digest([2; 32]);
        let election = ElectionId([3; 32]);
        let code = EnrolmentCode::new([0; 8], 14, &service, &election);
        let printed = code.to_string();
        let retyped = printed.to_lowercase().replace('-', " ").replace('0', "o");
        assert_eq!(EnrolmentCode::parse(&retyped, 14), Some(code.clone()));
        assert_eq!(parse_digits::<13>("авезкмнорстух"), parse_digits("ABE3KMH0PCTYX"));
        assert_eq!(EnrolmentCode::parse(&printed, 15), None);
        assert!(code.names_service(&service) && !code.names_service(&Digest([4; 32])));
        assert!(code.names_election(&election) && !code.names_election(&ElectionId([4; 32])));
        for (index, letter) in printed.char_indices().filter(|(_, letter)| *letter != '-') {
            let mut mistyped = printed.clone();
            mistyped.replace_range(index..=index, if letter == 'X' { "Y" } else { "X" });
            assert_eq!(EnrolmentCode::parse(&mistyped, 14), None, "{mistyped}");
        }
        for text in ["", &printed[1..], &format!("{printed}0"), &"Ж".repeat(40)] {
            assert_eq!(EnrolmentCode::parse(text, 14), None, "{text}");
        }
    }
}
