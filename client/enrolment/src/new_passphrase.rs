//! The two fields in which somebody chooses a new key's passphrase. Every page that creates a key checks it here.

use maud::{Html, html};
use tamga_keys::{PASSPHRASE_CHARACTERS_MIN, Passphrase, PassphraseError};
use tamga_web::{FormData, FormField};
use tamga_words::{Language, say};

/// Renders both fields.
#[must_use]
pub fn render(form: &FormData, language: Language, takes_focus: bool) -> Html {
    let hint = say!(
        language,
        "At least {length} characters, such as four unrelated words. Tell it to nobody: it is your signature.",
        length = PASSPHRASE_CHARACTERS_MIN
    );
    let first = FormField::password("passphrase", language.say("New passphrase")).hint(&hint).state(form);
    html! {
        (if takes_focus { first.autofocus() } else { first })
        (FormField::password("passphrase-again", language.say("Repeat the passphrase")).state(form))
    }
}

/// Checks the passphrase. Returns it only if no field of the form has been rejected, so read the other fields first.
pub fn read(form: &mut FormData, language: Language) -> Option<Passphrase> {
    check(form, "passphrase", language);
    (!form.has_errors()).then(|| Passphrase::new(form.get("passphrase").unwrap_or_default()))
}

/// Rejects the field `name` if its passphrase is too short, is easy to guess, or differs from the field `name-again`.
pub fn check(form: &mut FormData, name: &str, language: Language) {
    let passphrase = Passphrase::new(form.get(name).unwrap_or_default());
    let length = PASSPHRASE_CHARACTERS_MIN;
    let strength = passphrase.check_strength();
    if matches!(strength, Err(PassphraseError::Short)) {
        form.reject(name, say!(language, "The passphrase needs at least {length} characters.", length));
    } else if strength.is_err() {
        form.reject(name, language.say("This passphrase is easy to guess. Use four unrelated words."));
    } else if form.get(name) != form.get(&format!("{name}-again")) {
        form.reject(name, language.say("The two passphrases differ. Type both again."));
    }
}
