//! The terms used in results, in Kyrgyz, Russian and English. Matches on enums are exhaustive, so a new variant does
//! not compile until it has a text.

use crate::verify::ActSubject;
use tamga_labels::records::{name_place, place_in_words};
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Issuer;
use tamga_ledger::tally::UnitWithheld;
use tamga_words::Language;

/// Returns the display name of an act's issuer.
#[must_use]
pub const fn issuer_word(issuer: Issuer, language: Language) -> &'static str {
    tamga_labels::issuer(issuer, language)
}

/// Describes an act's effect, given its machine-readable name (docs/reference/RULES.md). Unknown names are returned
/// unchanged.
#[must_use]
pub fn effect_word(effect: &str, language: Language) -> &str {
    tamga_labels::acts::effect(effect, language)
}

/// Like `about_word`, but describes the only constituency of a presidential election as the whole election.
#[must_use]
pub fn describe_act_subject(about: ActSubject, definition: &Definition, language: Language) -> String {
    match about {
        ActSubject::Place(scope) => name_place(definition, scope, language),
        ActSubject::Act(_) => about_word(about, language),
    }
}

/// Describes an act's subject.
#[must_use]
pub(crate) fn about_word(about: ActSubject, language: Language) -> String {
    match about {
        ActSubject::Act(act) => format!("{} {act}", language.say("act")),
        ActSubject::Place(scope) => place_in_words(scope, language),
    }
}

/// Says why a unit's counts are not shown, in the terms of its ledger.
#[must_use]
pub const fn explain_withheld(definition: &Definition, why: UnitWithheld, language: Language) -> &'static str {
    match why {
        UnitWithheld::NoOwnConstituency => {
            language.say("no constituency of its own: its ballots appear only in the nationwide total")
        }
        UnitWithheld::TooFewPapers if !definition.has_roll() => tamga_labels::publication::explain_withheld(language),
        UnitWithheld::TooFewPapers => language.say("too few ballots: they are included in the nationwide total"),
        UnitWithheld::RelationBroken => language.say("The hand protocol is blocked"),
    }
}
