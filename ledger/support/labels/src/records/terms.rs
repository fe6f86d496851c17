//! The terms that descriptions of records share with forms and reports.

use tamga_ledger::kinds::{CaseState, Code, CommissionRole, HolderClass, RotationReason, Stage};
use tamga_words::Language;

/// Returns the display name of a member's role.
#[must_use]
pub fn role_word(role: Code<CommissionRole>, language: Language) -> &'static str {
    match role.known() {
        Some(CommissionRole::Chair) => language.say("chair"),
        Some(CommissionRole::Secretary) => language.say("secretary"),
        Some(CommissionRole::Member) => language.say("member"),
        None => "?",
    }
}

/// Returns the display name of the role that a key is registered for.
#[must_use]
pub const fn class_word(class: Option<HolderClass>, language: Language) -> &'static str {
    match class {
        Some(class) => crate::role(class, language),
        None => "?",
    }
}

/// Returns the display name of a case's state.
#[must_use]
pub fn case_state_word(state: u8, language: Language) -> &'static str {
    match CaseState::from_number(state) {
        Some(state) => crate::case_state(state, language),
        None => language.say("a state unknown to this program"),
    }
}

/// Returns the display name of a stage's seal.
#[must_use]
pub const fn stage_word(stage: Stage, language: Language) -> &'static str {
    match stage {
        Stage::Roll => language.say("Roll seal"),
        Stage::Voting => language.say("Voting seal"),
        Stage::Results => language.say("Results seal"),
        Stage::Archive => language.say("Archive seal"),
    }
}

/// Describes what is no longer possible once a stage is sealed.
#[must_use]
pub const fn sealed_in_words(stage: Stage, language: Language) -> &'static str {
    match stage {
        Stage::Roll => language.say("after this, no voter can be removed or moved"),
        Stage::Voting => language
            .say("after it nobody votes anywhere, and the pseudonyms of those who voted are published, but no names"),
        Stage::Results => language.say(
            "after this, no protocol is accepted without a recount order, but legal acts and sums of hidden ballots \
             can still change the result",
        ),
        Stage::Archive => language.say("after this, no legal acts or complaints are accepted"),
    }
}

/// Describes the reason for replacing or revoking keys.
#[must_use]
pub const fn rotation_word(reason: Option<RotationReason>, language: Language) -> &'static str {
    match reason {
        Some(RotationReason::Routine) => language.say("planned replacement"),
        Some(RotationReason::Lost) => language.say("a key or its last-signed state is lost"),
        Some(RotationReason::Compromised) => language.say("a key may be compromised"),
        None => language.say("for an unknown reason"),
    }
}
