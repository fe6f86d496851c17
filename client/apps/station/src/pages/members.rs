//! Signing by commission members. Each has their own key file and passphrase, and the passphrase is discarded
//! immediately.

use super::{PageState, lock};
use crate::storage::SharedMember;
use axum::Router;
use axum::extract::State;
use axum::routing::post;
use maud::{Html, html};
use std::path::PathBuf;
use std::sync::Arc;
use tamga_keys::{EncryptError, Key, KeyFile, KeyFileError, Passphrases, Purpose, read_text};
use tamga_ledger::ids::PublicKey;
use tamga_web::{FormData, FormField, PageLanguage, url};
use tamga_words::{Language, say};

/// The form field name that is used to report the "too few signers" error.
const QUORUM: &str = "quorum";

/// A member who can sign the unit's reports on this machine.
#[derive(Debug, Clone)]
pub struct SigningMember {
    /// The member's display name, such as "chair" or "secretary".
    pub name: String,
    /// The path of the member's `record.key`.
    pub key: PathBuf,
}

/// A member's office in the precinct commission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberRole {
    /// The chair of the commission.
    Chair,
    /// The chair's deputy.
    DeputyChair,
    /// The secretary of the commission.
    Secretary,
    /// An ordinary member.
    Member,
}

impl MemberRole {
    fn from_number(number: u8) -> Self {
        let offices = [Self::Chair, Self::DeputyChair, Self::Secretary];
        offices.into_iter().find(|role| *role as u8 == number).unwrap_or(Self::Member)
    }

    pub(super) const fn title(self, language: Language) -> &'static str {
        match self {
            Self::Chair => language.say_as("protocol", "Chair"),
            Self::DeputyChair => language.say_as("protocol", "Deputy chair"),
            Self::Secretary => language.say_as("protocol", "Secretary"),
            Self::Member => language.say_as("protocol", "Member"),
        }
    }
}

/// Returns the name that stands for a shared key's file, which is kept in the annex.
fn shared_key_name(member: &SharedMember) -> Option<PathBuf> {
    member.key.map(|key| PathBuf::from(key.to_string()))
}

impl PageState {
    /// Returns the members whom desk 1 has shared with this computer, or `None` at desk 1.
    fn shared_members(&self) -> Option<Vec<SharedMember>> {
        let context = self.desk().context();
        let mut spare = (context.number() > 1).then(|| context.spare())?;
        for member in &mut spare.members {
            member.key = member.key.filter(|key| !spare.revoked.contains(key));
        }
        Some(spare.members)
    }

    fn find_shared(&self, member: &SigningMember) -> Option<SharedMember> {
        self.shared_members()?.into_iter().find(|shared| shared_key_name(shared).as_ref() == Some(&member.key))
    }

    pub(super) fn members(&self) -> Vec<SigningMember> {
        let Some(shared) = self.shared_members() else { return lock(&self.members).clone() };
        shared
            .into_iter()
            .filter_map(|one| Some(SigningMember { key: shared_key_name(&one)?, name: one.name }))
            .collect()
    }

    /// Returns the appointed members who only sign the paper.
    pub(super) fn members_without_keys(&self) -> Vec<(String, MemberRole)> {
        let Some(shared) = self.shared_members() else { return lock(&self.members_without_keys).clone() };
        shared
            .into_iter()
            .filter(|one| one.key.is_none())
            .map(|one| (one.name, MemberRole::from_number(one.role)))
            .collect()
    }

    /// Reads desk 1's members and their key files, for a spare.
    pub(super) fn share_members(&self) -> Result<Vec<SharedMember>, KeyFileError> {
        let mut shared = Vec::new();
        for (index, member) in self.members().into_iter().enumerate() {
            shared.push(SharedMember {
                role: self.role(index, &member) as u8,
                key: Some(self.public_key(&member)?.id()),
                key_file: read_text(&*self.plan.disk, &member.key)?.as_str().to_owned(),
                name: member.name,
            });
        }
        for (name, role) in self.members_without_keys() {
            shared.push(SharedMember { name, role: role as u8, key: None, key_file: String::new() });
        }
        Ok(shared)
    }

    fn read_key_file(&self, member: &SigningMember) -> Result<KeyFile, KeyFileError> {
        match self.find_shared(member) {
            Some(shared) => KeyFile::from_text(&shared.key_file, &member.key, Purpose::Record),
            None => KeyFile::read_path(&*self.plan.disk, &member.key, Purpose::Record),
        }
    }

    /// Returns the role of the member at this index.
    pub(super) fn role(&self, index: usize, member: &SigningMember) -> MemberRole {
        if let Some(shared) = self.find_shared(member) {
            return MemberRole::from_number(shared.role);
        }
        let roles = lock(&self.roles);
        match (roles.iter().find(|(key, _)| *key == member.key), index) {
            (Some((_, role)), _) => *role,
            (None, 0) if roles.is_empty() => MemberRole::Chair,
            (None, 1) if roles.is_empty() => MemberRole::Secretary,
            (None, _) => MemberRole::Member,
        }
    }

    /// Reads a member's public key, which needs no passphrase.
    pub(super) fn public_key(&self, member: &SigningMember) -> Result<PublicKey, KeyFileError> {
        Ok(self.read_key_file(member)?.public_key())
    }

    /// Unlocks a member's key with the passphrase in the form's `field`, or rejects that field.
    pub(super) fn unlock_one(
        &self,
        member: &SigningMember,
        form: &mut FormData,
        field: &str,
        language: Language,
    ) -> Option<Key> {
        let passphrase = form.get(field).unwrap_or_default();
        let file = self.read_key_file(member);
        let error = match file.and_then(|file| file.unlock(&Passphrases::fixed(passphrase))) {
            Ok(key) => return Some(key),
            Err(KeyFileError::Encryption { .. } | KeyFileError::Passphrase { .. }) if passphrase.is_empty() => {
                language.say("Type your passphrase.").to_owned()
            }
            Err(KeyFileError::Encryption { source: EncryptError::Passphrase, .. }) => {
                language.say("Wrong passphrase. Check the keyboard's language and Caps Lock.").to_owned()
            }
            Err(error) => language.translate_error(&error),
        };
        form.reject(field, error);
        None
    }

    /// Returns the options of a drop-down list of members. Each value is the member's index.
    pub(super) fn member_options(&self) -> Vec<(String, String)> {
        self.members().into_iter().enumerate().map(|(index, member)| (index.to_string(), member.name)).collect()
    }

    /// Returns the member selected in a drop-down list that was built from [`member_options`](Self::member_options).
    pub(super) fn chosen_member(&self, form: &FormData, field: &str) -> Option<SigningMember> {
        self.members().into_iter().nth(form.text(field).parse().ok()?)
    }
}

pub(super) fn routes() -> Router<Arc<PageState>> {
    Router::new().route("/{language}/check-passphrase", post(check_passphrase))
}

/// Checks one member's passphrase. Returns an empty string if it is correct, and an error message otherwise. The page
/// calls this as soon as a passphrase is typed, because submitting the form with one wrong passphrase would make every
/// member retype theirs.
async fn check_passphrase(
    State(site): State<Arc<PageState>>,
    PageLanguage(language): PageLanguage,
    mut form: FormData,
) -> String {
    let check = move || {
        site.unlock_one(&site.chosen_member(&form, "member")?, &mut form, "passphrase", language);
        form.error("passphrase").map(str::to_owned)
    };
    tokio::task::spawn_blocking(check).await.ok().flatten().unwrap_or_default()
}

/// Renders a checkbox and a passphrase field for each member. `form_id` distinguishes the forms on a page.
pub(super) fn render_signature_fields(site: &PageState, language: Language, form_id: &str, sent: &FormData) -> Html {
    render_fields_for(site, site.plan.quorum, language, form_id, sent)
}

/// Like [`render_signature_fields`], for a record that `quorum` members must sign.
pub(super) fn render_fields_for(
    site: &PageState,
    quorum: usize,
    language: Language,
    form_id: &str,
    sent: &FormData,
) -> Html {
    let rows = html! {
        p.hint { (language.say("Each member who signs types their own passphrase beside their name.")) }
        @for (index, member) in site.members().iter().enumerate() {
            @let name = format!("passphrase{index}");
            @let label = say!(language, "Passphrase for {name}", name = member.name);
            div.signer data-member=(index) data-check=(url(language, "/check-passphrase")) {
                (checkbox(index, member, index < quorum, sent).id(&format!("signs{index}-{form_id}")))
                (FormField::password(&name, &label).id(&format!("{name}-{form_id}")).state(sent))
            }
        }
    };
    render_group(quorum, &rows, sent, language)
}

/// Renders a checkbox for each member, to choose who will sign the protocol.
pub(super) fn render_signer_choice(site: &PageState, language: Language, sent: &FormData) -> Html {
    let rows =
        html! { @for (index, member) in site.members().iter().enumerate() { (checkbox(index, member, true, sent)) } };
    render_group(site.protocol_quorum(), &rows, sent, language)
}

fn checkbox<'a>(index: usize, member: &SigningMember, is_ticked: bool, sent: &'a FormData) -> FormField<'a> {
    FormField::checkbox(&format!("signs{index}"), &member.name).value(if is_ticked { "yes" } else { "" }).state(sent)
}

fn render_group(quorum: usize, rows: &Html, sent: &FormData, language: Language) -> Html {
    html! {
        fieldset {
            legend { (say!(language, "At least {quorum} members must sign", quorum)) }
            @if let Some(error) = sent.error(QUORUM) { p.error tabindex="-1" autofocus { (error) } }
            (rows)
        }
    }
}

/// Whether the member at `index` is signing. One who has typed a passphrase means to sign, even without a tick.
fn signs(form: &FormData, index: usize) -> bool {
    form.has(&format!("signs{index}")) || !form.text(&format!("passphrase{index}")).is_empty()
}

/// Returns the names of the members who are signing, in member order.
pub(super) fn chosen_names(site: &PageState, form: &FormData) -> Vec<String> {
    let members = site.members().into_iter().enumerate();
    members.filter(|(index, _)| signs(form, *index)).map(|(_, member)| member.name).collect()
}

/// Returns the members who are signing, with their indexes. Rejects the form if they are fewer than `quorum`.
fn chosen_signers(
    site: &PageState,
    quorum: usize,
    form: &mut FormData,
    language: Language,
) -> Option<Vec<(usize, SigningMember)>> {
    let signers: Vec<_> = site.members().into_iter().enumerate().filter(|(index, _)| signs(form, *index)).collect();
    if signers.len() < quorum {
        form.reject(QUORUM, say!(language, "At least {quorum} members must sign.", quorum));
        return None;
    }
    Some(signers)
}

/// Returns the public keys of the protocol's signers. If that fails, adds errors to the form and returns `None`.
pub(super) fn chosen_keys(site: &PageState, form: &mut FormData, language: Language) -> Option<Vec<PublicKey>> {
    let signers = chosen_signers(site, site.protocol_quorum(), form, language)?;
    let read = |(index, member): (usize, SigningMember)| {
        let key = site.public_key(&member);
        key.map_err(|error| form.reject(&format!("signs{index}"), language.translate_error(&error))).ok()
    };
    signers.into_iter().map(read).collect()
}

/// Unlocks the chosen signers' keys, in member order. If that fails, adds errors to the form and returns `None`.
pub(super) fn unlock(site: &PageState, form: &mut FormData, language: Language) -> Option<Vec<(MemberRole, Key)>> {
    unlock_at_least(site, site.plan.quorum, form, language)
}

/// Like [`unlock`], for a record that `quorum` members must sign.
pub(super) fn unlock_at_least(
    site: &PageState,
    quorum: usize,
    form: &mut FormData,
    language: Language,
) -> Option<Vec<(MemberRole, Key)>> {
    let signers = chosen_signers(site, quorum, form, language)?;
    let unlock = |(index, member): (usize, SigningMember)| {
        Some((site.role(index, &member), site.unlock_one(&member, form, &format!("passphrase{index}"), language)?))
    };
    // Try every key, so that all wrong passphrases are reported at once.
    let keys: Vec<_> = signers.into_iter().map(unlock).collect();
    keys.into_iter().collect()
}
