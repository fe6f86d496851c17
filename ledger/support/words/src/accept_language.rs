//! Chooses a language for a browser.

use crate::Language;

impl Language {
    /// Returns the language that an `Accept-Language` header prefers (RFC 9110 §12.5.4), if it accepts any of ours.
    #[must_use]
    pub fn from_accept_language(header: &str) -> Option<Self> {
        let parse = |range: &str| {
            let (tag, weight) = range.split_once(';').unwrap_or((range, "q=1"));
            let weight = weight.trim().strip_prefix("q=")?.parse::<f32>().ok().filter(|weight| *weight > 0.0)?;
            let primary = tag.trim().split('-').next()?;
            let is_named = |language: &Self| primary.eq_ignore_ascii_case(language.code());
            Some((Self::ALL.into_iter().find(is_named)?, weight))
        };
        // Of equal weights, `min_by` returns the first.
        let best = header.split(',').filter_map(parse).min_by(|one, other| other.1.total_cmp(&one.1));
        best.map(|(language, _)| language)
    }
}
