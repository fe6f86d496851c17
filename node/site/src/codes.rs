//! Describes flags and refusals in the reader's language.

use maud::{Html, html};
use tamga_ledger::verdict::{Flag, FlagCode, Refusal};
use tamga_words::Language;

/// Returns the translated reason why a record was rejected.
pub fn refusal_text(lang: Language, refusal: Refusal) -> &'static str {
    lang.say(refusal.text())
}

/// Returns a translated hint that names the invalid field in a record's body.
pub fn field_hint(lang: Language, field: &str) -> String {
    tamga_words::say!(lang, "Check this field: {field}.", field)
}

/// Returns the translated message for a flag.
pub fn flag_text(lang: Language, code: FlagCode) -> &'static str {
    tamga_labels::flag_code(code, lang)
}

/// Returns the message for the flag with this code. For a flag added in a later software version, the message contains
/// only the code.
pub(super) fn describe_flag(lang: Language, code: u16) -> String {
    match FlagCode::from_number(code) {
        Some(known) => tamga_labels::flag_code(known, lang).to_owned(),
        None => tamga_words::say!(lang, "Unknown flag, code {code}.", code),
    }
}

/// Renders a flag's message and the number that accompanies the flag, if any.
pub(super) fn flag(lang: Language, flag: Flag) -> Html {
    html! { (tamga_labels::flag(flag, lang)) }
}

/// Renders the reason why a record was rejected.
pub(super) fn refusal(lang: Language, refusal: Refusal) -> Html {
    html! { (refusal_text(lang, refusal)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_flag_shows_its_code() {
        assert_eq!(flag(Language::En, Flag { code: 99, detail: 7 }).into_string(), "Unknown flag, code 99.");
    }

    #[test]
    fn site_names_a_broken_relation_as_the_form_does() {
        let render = |detail| flag(Language::En, Flag::with(FlagCode::HardRelationBroken, detail)).into_string();
        assert!(render(0).ends_with(" R1") && render(3).ends_with(" R4"), "{}", render(3));
    }
}
