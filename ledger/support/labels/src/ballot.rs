//! The kinds of ballot, and the words that depend on their choices.

use crate::counting::{EXPORT_COLUMNS, export_headings};
use crate::places::has_codes;
use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::counting::Rule;
use tamga_ledger::tally::{BaseKind, CertainResult, Revision};
use tamga_words::{Language, say};

/// The kind of choice on a constituency's ballot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BallotKind {
    /// People, who can be elected.
    Candidates,
    /// Party lists, which share the seats.
    Lists,
    /// The answers to a question.
    Referendum,
    /// Anything else: the rule is "totals only", or unknown.
    Other,
}

impl BallotKind {
    /// Returns the kind of a constituency's ballot.
    #[must_use]
    pub fn new(definition: &Definition, constituency: u32) -> Self {
        let Some(stated) = definition.counting_rule(constituency) else { return Self::Candidates };
        let parameters = stated.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        match Rule::parse(&stated.name, parameters) {
            Ok(rule) if rule.elects_candidates() => Self::Candidates,
            Ok(Rule::ClosedLists(_)) => Self::Lists,
            Ok(Rule::Referendum(_)) => Self::Referendum,
            _ => Self::Other,
        }
    }

    /// Returns the kind that all constituencies share, or else [`Self::Other`].
    #[must_use]
    pub fn for_election(definition: &Definition) -> Self {
        let mut kinds = definition.constituencies().iter().map(|one| Self::new(definition, one.number));
        let first = kinds.next().unwrap_or(Self::Candidates);
        if kinds.all(|kind| kind == first) { first } else { Self::Other }
    }

    /// Returns whether the ballot fills seats.
    #[must_use]
    pub const fn has_seats(self) -> bool {
        matches!(self, Self::Candidates | Self::Lists)
    }

    /// Returns the heading of a column of choices.
    #[must_use]
    pub const fn column(self, language: Language) -> &'static str {
        match self {
            Self::Candidates => language.say("Candidate"),
            Self::Lists => language.say("Party list"),
            Self::Referendum | Self::Other => language.say("Choice on the ballot"),
        }
    }

    /// Returns the heading of a list of all choices.
    #[must_use]
    pub const fn heading(self, language: Language) -> &'static str {
        if matches!(self, Self::Candidates) { language.say("Candidates") } else { language.say("On the ballot") }
    }
}

/// Returns whether the whole election is one office, question or set of lists. Texts then mention no constituency.
#[must_use]
pub fn is_single_contest(definition: &Definition) -> bool {
    let [only] = definition.constituencies() else { return false };
    only.seats == 1 || BallotKind::new(definition, only.number) != BallotKind::Candidates
}

/// Returns the keys and headings of the columns that this election's counting rules add to a table of votes.
#[must_use]
pub fn rule_columns(definition: &Definition, language: Language) -> Vec<(&'static str, &'static str)> {
    let mut kinds = definition.constituencies().iter().map(|one| BallotKind::new(definition, one.number));
    let has_columns = kinds.any(|kind| matches!(kind, BallotKind::Lists | BallotKind::Referendum));
    EXPORT_COLUMNS.into_iter().zip(export_headings(language)).filter(|_| has_columns).collect()
}

/// Returns whether tables leave out "against all". Ledgers without station codes keep its row even where it is always
/// 0, because programs read their tables by position.
#[must_use]
pub fn omits_against_all(definition: &Definition) -> bool {
    !definition.offers_against_all() && (has_codes(definition) || definition.is_protocols_only())
}

/// Returns whether tables have a row for the count at the zero-based `place`.
#[must_use]
pub fn is_listed(definition: &Definition, constituency: &Constituency, place: usize) -> bool {
    match place.checked_sub(constituency.candidates.len()) {
        Some(0) => !omits_against_all(definition),
        Some(1) => !definition.lacks_invalid_ballots(),
        _ => true,
    }
}

/// Returns the number of invalid ballots among `counts`, or `None` if the ledger's source does not report it.
#[must_use]
pub fn invalid_ballots(definition: &Definition, counts: &[u64]) -> Option<u64> {
    counts.last().copied().filter(|count| *count > 0 || !definition.lacks_invalid_ballots())
}

/// Returns whether any number on a ballot differs from its candidate's position.
#[must_use]
pub fn has_own_numbers(definition: &Definition, constituency: &Constituency) -> bool {
    constituency
        .candidates
        .iter()
        .any(|one| definition.ballot_number(constituency.number, one.position) != one.position)
}

/// Returns the number to print beside the count at the zero-based `place`. The counts after the candidates' have none
/// if it could be taken for a candidate's.
#[must_use]
pub fn number(definition: &Definition, constituency: &Constituency, place: usize) -> Option<u32> {
    let is_positional = || !has_codes(definition) && !has_own_numbers(definition, constituency);
    (place < constituency.candidates.len() || is_positional())
        .then(|| definition.ballot_number(constituency.number, place as u32 + 1))
}

/// Names the base of percentages, without mentioning what this election does not have.
#[must_use]
pub fn base(definition: &Definition, kind: BaseKind, language: Language) -> &'static str {
    match kind {
        BaseKind::ValidBallots if omits_against_all(definition) => language.say("valid votes"),
        BaseKind::Roll if !definition.has_roll() => language.say("registered voters"),
        _ => tamga_words::results::base(kind.slug(), language),
    }
}

/// Names the revision of the method that computed a result, unless it is the one that the rules version fixes.
#[must_use]
pub fn describe_revision(result: &CertainResult, language: Language) -> Option<String> {
    let revision = result.revision.number();
    (result.revision != Revision::FROZEN)
        .then(|| say!(language, "The result was computed with revision {revision} of the counting method.", revision))
}
