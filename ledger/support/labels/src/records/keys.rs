//! Describes the records that register, delegate, replace and revoke keys, and the one that appoints the holders.

use super::{Describer, Description, class_word, join, rotation_word};
use tamga_ledger::kinds::{
    Code, DelegatedGrant, Delegation, Holders, KeyRegistration, KeyReplacement, KeyRevocation, Kind, RotationReason,
};
use tamga_words::{Language, say};

impl Describer<'_> {
    pub(super) fn describe_registration(&self, body: &KeyRegistration) -> Description {
        let language = self.language();
        Description::new(language.say("keys are registered")).with_facts(body.grants.iter().map(|grant| {
            let place = match grant.territory() {
                Some(territory) => say!(language, "territory {territory}", territory),
                None => self.name_place(grant.scope),
            };
            format!("{}, {place}: {}", class_word(grant.class.known(), language), grant.key)
        }))
    }

    pub(super) fn describe_delegation(&self, body: &Delegation) -> Description {
        let language = self.language();
        let organisation = body.organisation.escape_default().to_string();
        let is_for_audit = body.grants.iter().all(|grant| grant.kinds == [Kind::AuditCount as u16]);
        let title = match is_for_audit {
            true => say!(language, "{organisation} delegates keys for the paper audit's counts", organisation),
            false => say!(language, "{organisation} delegates keys that will sign in its name", organisation),
        };
        let name_kind = |number: &u16| match Kind::from_number(*number) {
            Some(kind) => crate::kind(kind, language).to_owned(),
            None => number.to_string(),
        };
        let describe = |grant: &DelegatedGrant| {
            let key = grant.key.id();
            let line = match grant.units.is_empty() {
                true => say!(language, "key {key} may sign for the whole election", key),
                false => say!(
                    language,
                    "key {key} may sign for units {units}",
                    key,
                    units = join(&self.name_units(&grant.units))
                ),
            };
            let kinds: Vec<String> = grant.kinds.iter().map(name_kind).collect();
            if is_for_audit { line } else { format!("{line}: {}", join(&kinds)) }
        };
        Description::new(title).with_facts(body.grants.iter().map(describe))
    }

    pub(super) fn describe_replacement(&self, body: &KeyReplacement) -> Description {
        let language = self.language();
        let title = format!("{} ({})", language.say("replacement of keys"), self.name_reason(body.reason));
        Description::new(title).with_facts(body.keys.iter().map(|new| {
            let change = say!(language, "key {old} is replaced by key {new}", old = new.old, new = new.key.id());
            format!("{}, {}: {change}", class_word(new.class.known(), language), self.name_place(new.scope))
        }))
    }

    pub(super) fn describe_revocation(&self, body: &KeyRevocation) -> Description {
        let what = self.language().say("these keys can no longer sign anything");
        Description::new(format!("{what} ({}): {}", self.name_reason(body.reason), join(&body.keys)))
    }

    pub(super) fn describe_holders(&self, body: &Holders) -> Description {
        let title = say!(
            self.language(),
            "appoints {count} holders; any {threshold} of them together can open totals, or read any hidden count",
            count = body.holders.len(),
            threshold = body.threshold
        );
        let holders = (1..).zip(&body.holders);
        Description::new(title).with_facts(
            holders.map(|(number, one)| format!("{number}. {}: {}", one.organisation, one.signing_key.id())),
        )
    }

    fn name_reason(&self, reason: Code<RotationReason>) -> &'static str {
        self.language().say(rotation_word(reason.known(), Language::En))
    }
}
