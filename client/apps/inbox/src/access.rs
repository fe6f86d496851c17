//! How staff prove who they are.
//!
//! | credential | travels in | lasts |
//! |---|---|---|
//! | link | an address, so it ends up in histories, chats and logs | until it has signed in once, at most a week |
//! | session | a cookie | until its holder signs out, at most 36 hours |
//! | sign-in code | a password field | until it is replaced |
//!
//! The inbox stores each one's hash, and its holder's contact secret encrypted under it. Removing a credential removes
//! both, so a used link decrypts nothing, even together with a seized disk.

use crate::contacts::{decrypt, derive_key};
use crate::people::hash_token;
use crate::{Inbox, InboxError, Person, Role};
use serde::{Deserialize, Serialize};
use tamga_ledger::ids::Digest;
use tamga_platform::entropy::random_bytes;
use zeroize::Zeroizing;

const LINK_MS: u64 = 7 * 86_400_000;
pub(crate) const SESSION_MS: u64 = 36 * 3_600_000;
/// The most browsers in which one person is signed in. A further one ends the oldest session.
const SESSIONS_MAX: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CredentialKind {
    Link,
    Session,
    Code,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Credential {
    pub(crate) kind: CredentialKind,
    pub(crate) hash: Digest,
    expires_ms: Option<u64>,
    /// The holder's contact secret, encrypted, in hexadecimal.
    secret: String,
}

impl Credential {
    pub(crate) fn is_valid(&self, now_ms: u64) -> bool {
        self.expires_ms.is_none_or(|expires_ms| now_ms < expires_ms)
    }
}

impl Inbox {
    pub(crate) fn draw_token(&self) -> String {
        hex::encode(random_bytes::<16>(&*self.platform().entropy))
    }

    /// Makes a credential that opens `secret`, and returns it with its token.
    pub(crate) fn issue(&self, kind: CredentialKind, secret: &[u8]) -> Result<(String, Credential), InboxError> {
        let token = self.draw_token();
        let expires_ms = match kind {
            CredentialKind::Link => Some(self.now_ms().saturating_add(LINK_MS)),
            CredentialKind::Session => Some(self.now_ms().saturating_add(SESSION_MS)),
            CredentialKind::Code => None,
        };
        let secret = hex::encode(self.encrypt(derive_key(token.as_bytes()).public(), secret)?);
        let credential = Credential { kind, hash: hash_token(&token), expires_ms, secret };
        Ok((token, credential))
    }

    /// Returns the number of a token's holder, and the secret from which their contact key is derived.
    pub(crate) fn open_secret(&self, token: &str) -> Result<(u32, Zeroizing<Vec<u8>>), InboxError> {
        let person = self.find_link(token)?;
        let hash = hash_token(token);
        let secret = match person.credentials.iter().find(|one| one.hash == hash) {
            Some(one) => hex::decode(&one.secret).ok().and_then(|bytes| decrypt(&derive_key(token.as_bytes()), &bytes)),
            // A link from before there were credentials is its own secret.
            None => Some(Zeroizing::new(token.as_bytes().to_vec())),
        };
        Ok((person.id, secret.ok_or(InboxError::Link)?))
    }

    /// Exchanges a link or a sign-in code for a session's token.
    pub(crate) fn sign_in(&self, token: &str) -> Result<String, InboxError> {
        let (id, secret) = self.open_secret(token)?;
        let (session, credential) = self.issue(CredentialKind::Session, &secret)?;
        let hash = hash_token(token);
        let is_session = |one: &Credential| one.kind == CredentialKind::Session;
        self.change_holder(token, |person| {
            // A session must not prolong itself.
            if person.role == Role::Volunteer
                || person.credentials.iter().any(|one| one.hash == hash && is_session(one))
            {
                return Err(InboxError::Link);
            }
            person.token_hash = None;
            person.credentials.retain(|one| one.kind != CredentialKind::Link);
            let is_full = person.credentials.iter().filter(|one| is_session(one)).count() >= SESSIONS_MAX;
            if let Some(oldest) = person.credentials.iter().position(is_session).filter(|_| is_full) {
                person.credentials.remove(oldest);
            }
            person.credentials.push(credential);
            Ok(())
        })?;
        self.note_opened_link(id)?;
        Ok(session)
    }

    /// Makes a token useless at its holder's request. This also serves a volunteer who clears their phone.
    pub(crate) fn sign_out(&self, token: &str) -> Result<(), InboxError> {
        self.change_holder(token, |person| {
            person.token_hash = None;
            person.credentials.retain(|one| one.hash != hash_token(token));
            Ok(())
        })
    }

    /// Returns a new sign-in code for a token's holder, if [`Person::name_code`] still returns `earlier`.
    /// Returns `None` if that code has been replaced already, as when a page is reloaded.
    pub(crate) fn replace_code(&self, token: &str, earlier: &str) -> Result<Option<String>, InboxError> {
        let (code, credential) = self.issue(CredentialKind::Code, &self.open_secret(token)?.1)?;
        self.change_holder(token, |person| {
            if person.name_code() != earlier {
                return Ok(None);
            }
            person.credentials.retain(|one| one.kind != CredentialKind::Code);
            person.credentials.push(credential);
            Ok(Some(code))
        })
    }
}

impl Person {
    /// Returns a text that changes with this person's sign-in code, without revealing it. It is empty without one.
    pub(crate) fn name_code(&self) -> String {
        let code = self.credentials.iter().find(|one| one.kind == CredentialKind::Code);
        code.map(|code| code.hash.to_string().chars().take(8).collect()).unwrap_or_default()
    }
}
