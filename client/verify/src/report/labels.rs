//! The terms used in results, in Kyrgyz, Russian and English. Matches on enums are exhaustive, so a new variant does
//! not compile until it has a text.

use crate::evidence::Language;
use crate::verify::ActSubject;
use crate::words::name_place;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Issuer;
use tamga_ledger::record::Scope;
use tamga_ledger::tally::{ConstituencyResult, Seats, UnitWithheld};

/// Returns the display name of an act's issuer.
#[must_use]
pub const fn issuer_word(issuer: Issuer, language: Language) -> &'static str {
    tamga_labels::issuer(issuer, language)
}

/// Describes an act's effect, given its machine-readable name (docs/reference/RULES.md). Unknown names are returned
/// unchanged.
#[must_use]
pub fn effect_word(effect: &str, language: Language) -> &str {
    match effect {
        "annul" => language.say("annuls the vote"),
        "cancel" => language.say("cancels an act"),
        "suspend" => language.say("suspends an act"),
        "strike" => language.say("strikes out a candidate"),
        "withdraw" => language.say("a candidate withdraws"),
        "recount" => language.say("recount"),
        "lot" => language.say("lot"),
        "extend" => language.say("extends voting"),
        "elect" => language.say("declares who is elected"),
        "succeed" => language.say("transfers a seat"),
        "raise-capacity" => language.say("raises the limit on ballots"),
        "confirm" => language.say("confirms a protocol"),
        "open-sum" => language.say("orders a further sum of hidden ballots"),
        "confirm-admissions" => language.say("confirms late admissions"),
        other => other,
    }
}

/// Like [`about_word`], but describes the only constituency of a presidential election as the whole election.
#[must_use]
pub fn describe_act_subject(about: ActSubject, definition: &Definition, language: Language) -> String {
    match about {
        ActSubject::Place(scope) => name_place(definition, scope, language),
        ActSubject::Act(_) => about_word(about, language),
    }
}

/// Describes an act's subject.
#[must_use]
pub fn about_word(about: ActSubject, language: Language) -> String {
    match about {
        ActSubject::Act(act) => format!("{} {act}", language.say("act")),
        ActSubject::Place(Scope::Election) => language.say("the election").to_owned(),
        ActSubject::Place(Scope::Constituency(number)) => {
            format!("{} {number}", language.say("constituency"))
        }
        ActSubject::Place(Scope::Station(number)) => format!("{} {number}", language.say("station")),
        ActSubject::Place(Scope::Unit(unit)) => format!("{} {unit}", language.say("unit")),
    }
}

/// Explains why a unit's counts are withheld.
#[must_use]
pub const fn withheld_word(why: UnitWithheld, language: Language) -> &'static str {
    match why {
        UnitWithheld::NoOwnConstituency => {
            language.say("no constituency of its own: its ballots appear only in the nationwide total")
        }
        UnitWithheld::TooFewPapers => language.say("too few ballots: they are included in the nationwide total"),
        UnitWithheld::RelationBroken => language.say("a hard control relation does not hold"),
    }
}

/// Like [`withheld_word`], but worded for rules version 4, under which a protocol is also blocked if it exceeds a
/// capacity.
#[must_use]
pub const fn withheld_word_v4(why: UnitWithheld, language: Language) -> &'static str {
    match why {
        UnitWithheld::RelationBroken => language.say("The hand protocol is blocked"),
        _ => withheld_word(why, language),
    }
}

/// Returns a constituency's outcome as (machine-readable name, translated description).
pub(super) const fn outcome(row: &ConstituencyResult, language: Language) -> (&'static str, &'static str) {
    if row.standing.second_round.is_some() {
        return ("second-round", language.say("a second round is needed"));
    }
    match row.seats {
        Seats::Incomplete => ("incomplete", language.say("counts are missing")),
        Seats::Annulled => ("annulled", language.say("annulled")),
        Seats::Uncertain { .. } => ("uncertain", language.say("ballots of annulled units could change the outcome")),
        Seats::NeedsLot { .. } => ("needs-lot", language.say("decided by lot")),
        Seats::Filled { .. } => ("filled", language.say("the seats are allocated")),
    }
}

/// Says why a unit's counts are not shown, in the terms of its ledger.
#[doc(hidden)]
#[must_use]
pub const fn explain_withheld(
    definition: &Definition,
    is_official: bool,
    why: UnitWithheld,
    language: Language,
) -> &'static str {
    match why {
        UnitWithheld::TooFewPapers if !definition.has_roll() => tamga_labels::publication::explain_withheld(language),
        _ if is_official => withheld_word_v4(why, language),
        _ => withheld_word(why, language),
    }
}
