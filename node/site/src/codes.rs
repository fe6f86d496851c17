//! Describes flags and refusals in the reader's language.

use maud::{Markup, html};
use tamga_ledger::verdict::{Flag, FlagCode, FlagKind, Refusal};

use super::lang::Lang;

/// Returns the translated reason why a record was rejected.
pub fn refusal_text(lang: Lang, refusal: Refusal) -> &'static str {
    lang.language().say(refusal.text())
}

/// Returns a translated hint that names the invalid field in a record's body.
pub fn field_hint(lang: Lang, field: &str) -> String {
    tamga_words::say!(lang.language(), "Check this field: {field}.", field)
}

/// Returns the translated message for a flag.
pub fn flag_text(lang: Lang, code: FlagCode) -> &'static str {
    tamga_labels::flag_code(code.into(), lang.language())
}

/// Returns the message for the flag with this code. For a flag added in a later software version, the message contains
/// only the code.
pub(super) fn describe_flag(lang: Lang, code: u16) -> String {
    match FlagKind::from_number(code) {
        Some(known) => tamga_labels::flag_code(known, lang.language()).to_owned(),
        None => tamga_words::say!(lang.language(), "Unknown flag, code {code}.", code),
    }
}

/// Renders a flag's message and the number that accompanies the flag, if any.
pub(super) fn flag(lang: Lang, flag: Flag) -> Markup {
    html! { (tamga_labels::flag(flag, lang.language())) }
}

/// Renders the reason why a record was rejected.
pub(super) fn refusal(lang: Lang, refusal: Refusal) -> Markup {
    html! { (refusal_text(lang, refusal)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_flag_shows_its_code() {
        assert_eq!(flag(Lang::En, Flag { code: 99, detail: 7 }).into_string(), "Unknown flag, code 99.");
    }

    #[test]
    fn site_names_a_broken_relation_as_the_form_does() {
        let render = |detail| flag(Lang::En, Flag::with(FlagCode::HardRelationBroken, detail)).into_string();
        assert!(render(0).ends_with(" R1") && render(3).ends_with(" R4"), "{}", render(3));
    }
}
