//! A verdict that a node reports or predicts, and its wording.

use serde::{Serialize, Serializer};
use std::fmt;
use tamga_device::SubmitOutcome;
use tamga_ledger::verdict::{FlagCode, Refusal, RefusalKind, Verdict};
use tamga_verify::source::{DraftAnswer, Objection};
use tamga_words::{Language, say};

/// A node's verdict on a record. It holds flags and refusals as slugs, because a newer node may send unknown ones.
///
/// It displays and serialises as a ledger's [`Verdict`] displays. Scripts compare that text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReportedVerdict {
    /// The node has promised to record it, but has no verdict yet.
    Pending,
    /// The ledger accepts the record, with these flags.
    Accepted(Vec<String>),
    /// The ledger rejects the record for this reason.
    Refused(String),
    /// The node did not pass the record on to the ledger.
    NotTaken { code: String, text: String },
}

impl ReportedVerdict {
    /// Returns the rejection with this numeric code.
    pub(crate) fn from_refusal_code(code: u16) -> Self {
        Self::Refused(
            RefusalKind::from_number(code).map_or_else(|| code.to_string(), |refusal| refusal.slug().to_owned()),
        )
    }

    pub const fn is_refused(&self) -> bool {
        matches!(self, Self::Refused(_))
    }

    pub(crate) fn is_refused_as(&self, refusal: Refusal) -> bool {
        matches!(self, Self::Refused(code) if code == refusal.slug())
    }

    pub fn is_flagged(&self) -> bool {
        matches!(self, Self::Accepted(flags) if !flags.is_empty())
    }

    /// Translates the verdict and explains its codes. In English, this is the text that JSON output has.
    pub fn describe(&self, language: Language) -> String {
        match self {
            _ if language == Language::En => self.to_string(),
            Self::Accepted(flags) if flags.is_empty() => language.say("accepted").to_owned(),
            Self::Accepted(flags) => {
                let flags: Vec<String> = flags.iter().map(|code| describe_flag(code, language)).collect();
                say!(language, "accepted with flags: {flags}", flags = flags.join(" "))
            }
            Self::Refused(code) => match RefusalKind::ALL.iter().find(|refusal| refusal.slug() == code) {
                Some(known) => say!(language, "rejected: {why} ({code})", why = language.say(known.text()), code),
                None => self.to_string(),
            },
            Self::Pending | Self::NotTaken { .. } => language.translate_error(&self.to_string()),
        }
    }
}

fn describe_flag(code: &str, language: Language) -> String {
    match FlagCode::ALL.iter().find(|flag| flag.slug() == code) {
        Some(flag) => format!("{} ({code})", tamga_labels::flag_code(*flag, language)),
        None => code.to_owned(),
    }
}

/// Returns the slug of a predicted flag or rejection, or its number if the node sent no slug.
pub(super) fn objection_name(objection: &Objection) -> String {
    objection.name.clone().unwrap_or_else(|| objection.code.to_string())
}

impl From<&Verdict> for ReportedVerdict {
    fn from(verdict: &Verdict) -> Self {
        let slug = |code| FlagCode::from_number(code).map_or("unknown", FlagCode::slug).to_owned();
        match verdict {
            Verdict::Accepted(flags) => Self::Accepted(flags.iter().map(|flag| slug(flag.code)).collect()),
            Verdict::Refused(refusal) => Self::Refused(refusal.slug().to_owned()),
        }
    }
}

impl From<&SubmitOutcome> for ReportedVerdict {
    fn from(outcome: &SubmitOutcome) -> Self {
        match outcome {
            SubmitOutcome::Promised { .. } => outcome.verdict().map_or(Self::Pending, Self::from),
            SubmitOutcome::Refused { refusal, .. } => {
                Self::NotTaken { code: refusal.code.clone(), text: refusal.text.clone() }
            }
        }
    }
}

impl From<&DraftAnswer> for ReportedVerdict {
    fn from(answer: &DraftAnswer) -> Self {
        match &answer.refusal {
            Some(refusal) => Self::Refused(objection_name(refusal)),
            None => Self::Accepted(answer.flags.iter().map(objection_name).collect()),
        }
    }
}

impl fmt::Display for ReportedVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pending => Ok(()),
            Self::Accepted(flags) if flags.is_empty() => f.write_str("accepted"),
            Self::Accepted(flags) => write!(f, "accepted with flags {}", flags.join(" ")),
            Self::Refused(code) => write!(f, "refused: {code}"),
            Self::NotTaken { code, text } => write!(f, "not taken: {code}: {text}"),
        }
    }
}

impl Serialize for ReportedVerdict {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tamga_ledger::verdict::Flag;

    #[test]
    fn reported_verdict_serialises_as_the_ledgers_verdict_displays() {
        let flag = |code: FlagCode| Flag { code: code.number(), detail: 0 };
        let flagged = Verdict::Accepted(vec![flag(FlagCode::Correction), flag(FlagCode::BalanceBroken)]);
        for verdict in [Verdict::Accepted(Vec::new()), flagged, Verdict::Refused(Refusal::Expired)] {
            assert_eq!(serde_json::to_value(ReportedVerdict::from(&verdict)).unwrap(), verdict.to_string());
        }
    }

    #[test]
    fn wording_of_a_nodes_text_is_not_mistaken_for_a_verdict() {
        let text = "refused: a flag is content-invalid".to_owned();
        let verdict = ReportedVerdict::NotTaken { code: "other".to_owned(), text };
        assert!(!verdict.is_refused() && !verdict.is_flagged() && !verdict.is_refused_as(Refusal::ContentInvalid));
    }
}
