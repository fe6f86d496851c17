//! Encodes requests and decodes responses for the C2SP tlog-witness `add-checkpoint` call. Performs no I/O and reads no
//! clock.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use tamga_ledger::note::{NoteSignature, SignedNote, VerifierKey};
use tamga_ledger::tree::TreeSize;

/// The C2SP tlog-witness specification's limit on the number of lines in a consistency proof.
const PROOF_LINES_MAX: usize = 63;
/// Maximum response size. A cosignature takes about 150 bytes.
pub(super) const ANSWER_BYTES_MAX: usize = 16 * 1024;
/// Maximum number of signature lines in a response.
const ANSWER_LINES_MAX: usize = 16;
/// How many characters of a witness's own reason are shown.
const REASON_CHARACTERS_MAX: usize = 200;

/// Builds the body of `POST <prefix>/add-checkpoint`. Returns `None` if the consistency proof has an impossible length.
pub(super) fn request(old: TreeSize, proof: &[[u8; 32]], note: &str) -> Option<String> {
    if proof.len() > PROOF_LINES_MAX || (old.is_empty() && !proof.is_empty()) {
        return None;
    }
    let mut body = format!("old {old}\n");
    for hash in proof {
        body.push_str(&BASE64.encode(hash));
        body.push('\n');
    }
    body.push('\n');
    body.push_str(note);
    Some(body)
}

/// A decoded response from a witness.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum WitnessReply {
    /// HTTP 200: the witness cosigned, and the signatures verify under its key.
    Cosigned(Vec<NoteSignature>),
    /// HTTP 409, with the tree size that the witness last cosigned. Retry with a proof from that size.
    Knows(TreeSize),
    /// A failure that an immediate retry would not fix.
    Refused(Refusal),
}

/// The reason a witness did not cosign.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum Refusal {
    #[error("the witness does not accept the request (400)")]
    BadRequest,
    #[error("the witness knows none of the log keys that signed (403): give it this log's keys")]
    UnknownKey,
    #[error("the witness does not know this log (404): ask its operator to add the origin")]
    UnknownLog,
    #[error(
        "the witness has cosigned another root for this size (409): one of you has been shown another history; keep its \
         answer and compare"
    )]
    OtherRoot,
    #[error(
        "the witness finds that the checkpoint does not extend what it cosigned before (422): one of you has been shown \
         another history; keep its answer and compare"
    )]
    NotConsistent,
    #[error("the witness answers with status {0}")]
    Status(u16),
    #[error("the witness answers 200 without a cosignature by its key over this checkpoint")]
    NoCosignature,
    #[error("the witness's answer is not as the specification says: {0}")]
    Malformed(&'static str),
}

impl Refusal {
    /// Returns whether the refusal indicates two conflicting histories.
    pub(super) const fn is_contradiction(&self) -> bool {
        matches!(self, Self::OtherRoot | Self::NotConsistent)
    }
}

/// Describes a refusal, and quotes the start of the response's `body`. The text comes from a stranger and goes to logs
/// and terminals, so control characters are escaped.
pub(super) fn with_reason(refusal: &Refusal, body: &[u8]) -> String {
    let reason: String = String::from_utf8_lossy(body).trim().chars().take(REASON_CHARACTERS_MAX).collect();
    if reason.is_empty() { refusal.to_string() } else { format!("{refusal}: {reason:?}") }
}

/// Decodes a witness's response. `size` is the size of the submitted checkpoint, and `old` is the size of the previous
/// checkpoint as stated in the request.
pub(super) fn read(
    status: u16,
    content_type: &str,
    body: &[u8],
    note: &SignedNote,
    (old, size): (TreeSize, TreeSize),
    keys: &[VerifierKey],
) -> WitnessReply {
    match status {
        200 => cosigned(body, note, keys),
        409 => conflict(content_type, body, old, size),
        400 => WitnessReply::Refused(Refusal::BadRequest),
        403 => WitnessReply::Refused(Refusal::UnknownKey),
        404 => WitnessReply::Refused(Refusal::UnknownLog),
        422 => WitnessReply::Refused(Refusal::NotConsistent),
        other => WitnessReply::Refused(Refusal::Status(other)),
    }
}

/// Extracts the witness's cosignatures. Lines from other keys are ignored, as the specification requires.
fn cosigned(body: &[u8], note: &SignedNote, keys: &[VerifierKey]) -> WitnessReply {
    let malformed = |what| WitnessReply::Refused(Refusal::Malformed(what));
    let Ok(text) = std::str::from_utf8(body) else { return malformed("it is not text") };
    let mut found: Vec<NoteSignature> = Vec::new();
    for (number, line) in text.lines().enumerate() {
        if number >= ANSWER_LINES_MAX {
            return malformed("it has too many lines");
        }
        let Ok(signature) = line.parse::<NoteSignature>() else { return malformed("a line is not a signature line") };
        let own = keys.iter().any(|key| signature.claims(key) && key.verify(note.text(), &signature).is_ok());
        if own && !found.contains(&signature) {
            found.push(signature);
        }
    }
    if found.is_empty() { WitnessReply::Refused(Refusal::NoCosignature) } else { WitnessReply::Cosigned(found) }
}

fn conflict(content_type: &str, body: &[u8], old: TreeSize, size: TreeSize) -> WitnessReply {
    let media_type = content_type.split(';').next().unwrap_or_default().trim();
    if media_type != "text/x.tlog.size" {
        return WitnessReply::Refused(if old == size {
            Refusal::OtherRoot
        } else {
            Refusal::Malformed("a 409 without size")
        });
    }
    let number = std::str::from_utf8(body).ok().and_then(|text| text.strip_suffix('\n'));
    let number = number.filter(|text| *text == "0" || !text.starts_with('0')).and_then(|text| text.parse().ok());
    match number.and_then(|number| TreeSize::new(number).ok()) {
        // The size was right, so the roots differ.
        Some(known) if known == old => WitnessReply::Refused(Refusal::OtherRoot),
        Some(known) => WitnessReply::Knows(known),
        None => WitnessReply::Refused(Refusal::Malformed("a 409 whose body is not a size")),
    }
}

#[cfg(test)]
mod tests {
    use ed25519_dalek::SigningKey;
    use tamga_ledger::note::{CosignerKey, KeyName};

    use super::*;

    const TEXT: &str = "example.com/behind-the-sofa\n20852163\nCsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=\n";

    fn size(number: u64) -> TreeSize {
        TreeSize::new(number).unwrap()
    }

    fn cosigner(seed: u8) -> CosignerKey {
        CosignerKey::new(KeyName::new("witness.example/w1").unwrap(), SigningKey::from_bytes(&[seed; 32])).unwrap()
    }

    fn note() -> SignedNote {
        SignedNote::new_unsigned(TEXT.to_owned()).unwrap()
    }

    fn answer(status: u16, content_type: &str, body: &str) -> WitnessReply {
        let keys = [cosigner(1).verifier_key().clone()];
        read(status, content_type, body.as_bytes(), &note(), (size(5), size(20_852_163)), &keys)
    }

    #[test]
    fn witness_requests_match_the_specification() {
        // The proof and checkpoint from the specification's example.
        let proof = [
            "PlRNCrwHpqhGrupue0L7gxbjbMiKA9temvuZZDDpkaw=",
            "jrJZDmY8Y7SyJE0MWLpLozkIVMSMZcD5kvuKxPC3swk=",
            "5+pKlUdi2LeF/BcMHBn+Ku6yhPGNCswZZD1X/6QgPd8=",
            "/6WVhPs2CwSsb5rYBH5cjHV/wSmA79abXAwhXw3Kj/0=",
        ];
        let hashes: Vec<[u8; 32]> = proof.iter().map(|line| BASE64.decode(line).unwrap().try_into().unwrap()).collect();
        let expected = format!("old 20852014\n{}\n\n{TEXT}", proof.join("\n"));
        assert_eq!(request(size(20_852_014), &hashes, TEXT), Some(expected));
        assert_eq!(request(size(0), &[], TEXT), Some(format!("old 0\n\n{TEXT}")));
        assert_eq!(request(size(0), &hashes, TEXT), None, "a proof from nothing is empty");
        assert_eq!(request(size(1), &[[0; 32]; 64], TEXT), None);
    }

    #[test]
    fn every_status_of_the_specification_is_understood() {
        assert_eq!(answer(400, "", ""), WitnessReply::Refused(Refusal::BadRequest));
        assert_eq!(answer(403, "", ""), WitnessReply::Refused(Refusal::UnknownKey));
        assert_eq!(answer(404, "", ""), WitnessReply::Refused(Refusal::UnknownLog));
        assert_eq!(answer(422, "", ""), WitnessReply::Refused(Refusal::NotConsistent));
        assert_eq!(answer(503, "", ""), WitnessReply::Refused(Refusal::Status(503)));
        assert_eq!(answer(409, "text/x.tlog.size", "20852014\n"), WitnessReply::Knows(size(20_852_014)));
        assert_eq!(answer(409, "text/x.tlog.size; charset=utf-8", "0\n"), WitnessReply::Knows(size(0)));
        assert_eq!(
            answer(409, "text/x.tlog.size", "5\n"),
            WitnessReply::Refused(Refusal::OtherRoot),
            "the size was right"
        );
        for (content_type, body) in [("text/plain", "7\n"), ("text/x.tlog.size", "7"), ("text/x.tlog.size", "07\n")] {
            assert!(
                matches!(answer(409, content_type, body), WitnessReply::Refused(Refusal::Malformed(_))),
                "{body:?}"
            );
        }
        assert!(Refusal::OtherRoot.is_contradiction() && !Refusal::UnknownLog.is_contradiction());
    }

    #[test]
    fn reason_of_a_witness_is_quoted_escaped_and_shortened() {
        let describe = |body: &[u8]| with_reason(&Refusal::BadRequest, body);
        assert_eq!(describe(b"\n"), Refusal::BadRequest.to_string());
        assert!(describe(b"no\x1b[2J\nextensions\n").ends_with(r#"(400): "no\u{1b}[2J\nextensions""#));
        assert!(describe(&[b'x'; ANSWER_BYTES_MAX]).len() < 2 * REASON_CHARACTERS_MAX);
    }

    #[test]
    fn only_verified_cosignatures_of_the_witness_are_accepted() {
        let own = cosigner(1).cosign(&note(), 7).unwrap();
        let other = cosigner(2).cosign(&note(), 7).unwrap();
        let elsewhere = SignedNote::new_unsigned(TEXT.replace("163", "164")).unwrap();
        let stale = cosigner(1).cosign(&elsewhere, 7).unwrap();
        assert_eq!(answer(200, "", &format!("{other}\n{own}\n{own}\n")), WitnessReply::Cosigned(vec![own]));
        for body in [format!("{other}\n"), format!("{stale}\n"), String::new()] {
            assert_eq!(answer(200, "", &body), WitnessReply::Refused(Refusal::NoCosignature), "{body:?}");
        }
        assert!(matches!(answer(200, "", "hello\n"), WitnessReply::Refused(Refusal::Malformed(_))));
        let many = format!("{other}\n").repeat(17);
        assert!(matches!(answer(200, "", &many), WitnessReply::Refused(Refusal::Malformed(_))));
    }
}
