//! Chooses between the wording for an election with constituencies and the wording for a presidential election.

use crate::ballot::is_single_contest;
use tamga_ledger::definition::Definition;
use tamga_ledger::record::Scope;
use tamga_words::Language;

/// The language in which records are described, and whether the descriptions name constituencies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TextOptions {
    /// The language of the descriptions.
    pub language: Language,
    /// Whether the election is for a single office, such as the presidency. If so, descriptions do not mention its only
    /// constituency.
    pub is_single_office: bool,
}

impl TextOptions {
    /// Creates wording options under which descriptions always name the constituency. Use this when the election's
    /// definition is not available.
    #[must_use]
    pub const fn new(language: Language) -> Self {
        Self { language, is_single_office: false }
    }

    /// Creates the wording options for an election. If the election is for a single office, descriptions omit the
    /// constituency.
    #[must_use]
    pub fn for_election(definition: &Definition, language: Language) -> Self {
        Self { language, is_single_office: is_single_contest(definition) }
    }

    /// Returns whether a constituency's number can be omitted from text. An invalid number is never omitted, so that a
    /// signer can see the mistake.
    #[must_use]
    pub const fn omits(self, constituency: u32) -> bool {
        self.is_single_office && constituency == 1
    }

    /// Describes the place that a record is about. An election's only constituency is described as the election.
    #[must_use]
    pub fn describe_place(self, scope: Scope) -> String {
        place_in_words(self.simplify_scope(scope), self.language)
    }

    /// Returns the whole election in place of its only constituency, and any other scope unchanged.
    pub const fn simplify_scope(self, scope: Scope) -> Scope {
        match scope {
            Scope::Constituency(number) if self.omits(number) => Scope::Election,
            scope => scope,
        }
    }

    /// Returns the label for the number of ballots in a hidden cell.
    pub(super) fn label_hidden_cell(self, constituency: u32) -> String {
        if self.omits(constituency) {
            self.language.say("hidden ballots").to_owned()
        } else {
            format!("{} {constituency}", self.language.say("hidden, constituency"))
        }
    }
}

/// Describes a place by its numbers in records, for a reader without the definition. Others need [`name_place`].
#[must_use]
pub fn place_in_words(scope: Scope, language: Language) -> String {
    match scope {
        Scope::Election => language.say("the election").to_owned(),
        Scope::Constituency(number) => format!("{} {number}", language.say("constituency")),
        Scope::Station(number) => format!("{} {number}", language.say("station")),
        Scope::Unit(unit) => format!("{} {}", language.say("unit"), unit.format_numbers()),
    }
}

/// Names a place as this election's readers know it: a station by its code, if it has one.
#[must_use]
pub fn name_place(definition: &Definition, scope: Scope, language: Language) -> String {
    crate::places::coded_place(definition, scope, language)
        .unwrap_or_else(|| TextOptions::for_election(definition, language).describe_place(scope))
}
