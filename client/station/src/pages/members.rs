//! Signing by commission members. Each has their own key file and passphrase, and the passphrase is discarded
//! immediately.

use super::PageState;
use maud::{Markup, html};
use std::collections::HashMap;
use std::path::PathBuf;
use tamga_keys::{Key, KeyFile, Passphrases, Purpose};
use tamga_ledger::ids::{KeyId, PublicKey};
use tamga_words::{Language, say};

/// A member who can sign the unit's reports on this machine.
#[derive(Debug, Clone)]
pub struct SigningMember {
    /// The member's display name, such as "chair" or "secretary".
    pub name: String,
    /// The path of the member's `record.key`.
    pub key: PathBuf,
}

/// Renders a checkbox and passphrase field for each member. `form` distinguishes the forms on a page, and `sent` holds
/// the values of a failed submission.
pub(super) fn render_signature_fields(
    site: &PageState,
    language: Language,
    form: u8,
    sent: Option<&HashMap<String, String>>,
) -> Markup {
    let quorum = site.plan.quorum;
    html! {
        fieldset {
            legend { (say!(language, "At least {quorum} members must sign", quorum)) }
            @for (place, member) in site.plan.members.iter().enumerate() {
                @let passphrase = say!(language, "Passphrase for {name}", name = member.name);
                label {
                    input type="checkbox" name=(format!("signs{place}")) value="yes"
                        checked[is_ticked(sent, place, place < quorum)];
                    " " (member.name)
                }
                input type="password" id=(format!("passphrase{place}-{form}")) name=(format!("passphrase{place}"))
                    autocomplete="off" placeholder=(passphrase) aria-label=(passphrase);
            }
        }
    }
}

/// Returns whether a member's checkbox is ticked: as previously submitted, or else the default.
fn is_ticked(sent: Option<&HashMap<String, String>>, place: usize, default: bool) -> bool {
    sent.map_or(default, |sent| sent.contains_key(&format!("signs{place}")))
}

/// Renders a checkbox for each member, to select who will sign. `sent` holds the values of a failed form submission.
pub(super) fn render_signer_choice(
    site: &PageState,
    language: Language,
    sent: Option<&HashMap<String, String>>,
) -> Markup {
    let quorum = site.plan.quorum;
    html! {
        fieldset {
            legend { (say!(language, "At least {quorum} members must sign", quorum)) }
            @for (place, member) in site.plan.members.iter().enumerate() {
                label {
                    input type="checkbox" name=(format!("signs{place}")) value="yes"
                        checked[is_ticked(sent, place, true)];
                    " " (member.name)
                }
            }
        }
    }
}

/// Returns the index and key id of each member whose key file is readable.
pub(super) fn key_ids(site: &PageState) -> Vec<(usize, KeyId)> {
    let key = |member: &SigningMember| KeyFile::read_path(&*site.plan.disk, &member.key, Purpose::Record).ok();
    let keys = site.plan.members.iter().enumerate();
    keys.filter_map(|(place, member)| Some((place, key(member)?.public_key().id()))).collect()
}

/// Returns the public keys of the chosen signers, or an error message.
pub(super) fn chosen_keys(
    site: &PageState,
    form: &HashMap<String, String>,
    language: Language,
) -> Result<Vec<PublicKey>, String> {
    let mut keys = Vec::new();
    for (place, member) in site.plan.members.iter().enumerate() {
        if form.contains_key(&format!("signs{place}")) {
            let file = KeyFile::read_path(&*site.plan.disk, &member.key, Purpose::Record);
            keys.push(file.map_err(|error| signing_error(member, &error, language))?.public_key());
        }
    }
    require_quorum(site, keys, language)
}

fn require_quorum<T>(site: &PageState, keys: Vec<T>, language: Language) -> Result<Vec<T>, String> {
    let quorum = site.plan.quorum;
    if keys.len() < quorum { Err(say!(language, "At least {quorum} members must sign.", quorum)) } else { Ok(keys) }
}

fn signing_error(member: &SigningMember, error: &impl tamga_words::ToMessage, language: Language) -> String {
    let error = language.translate_error(error);
    say!(language, "{name} has not signed: {error}", name = member.name, error)
}

/// Unlocks one member's key.
pub(super) fn unlock_one(site: &PageState, place: usize, passphrase: &str, language: Language) -> Result<Key, String> {
    let member = &site.plan.members[place];
    let file = KeyFile::read_path(&*site.plan.disk, &member.key, Purpose::Record);
    let key = file.and_then(|file| file.unlock(&Passphrases::fixed(passphrase)));
    key.map_err(|error| signing_error(member, &error, language))
}

/// Unlocks the chosen signers' keys, in member order, or returns an error message.
pub(super) fn unlock(
    site: &PageState,
    form: &HashMap<String, String>,
    language: Language,
) -> Result<Vec<(usize, Key)>, String> {
    let mut keys = Vec::new();
    for place in 0..site.plan.members.len() {
        if form.contains_key(&format!("signs{place}")) {
            let passphrase = form.get(&format!("passphrase{place}")).map_or("", String::as_str);
            keys.push((place, unlock_one(site, place, passphrase, language)?));
        }
    }
    require_quorum(site, keys, language)
}
