//! Words a contest's certain winners, and what keeps the other seats open.

use tamga_ledger::definition::Definition;
use tamga_ledger::kinds::Constituency;
use tamga_ledger::tally::{CertainResult, ElectedCandidate, Obstacle, Outcome};
use tamga_words::{Language, say};

use super::{only_needs_confirmation, other_declaration_headline};
use crate::causes;
use crate::names::join_candidates;

/// The reason why an outcome is undecided.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OpenReason {
    /// Uncounted ballots could change it.
    Uncounted,
    /// Only figures that await a confirmation could change it.
    Unconfirmed,
    /// The commission has not recorded that its list of stations is complete.
    StationList,
    /// It depends on open acts, such as one that only the commission vouches for.
    OpenActs,
    /// A quorum has declared another outcome.
    OtherDeclaration,
    /// Rules versions 1 to 3 name nobody in this situation.
    Obstacle(Obstacle),
}

/// A contest's outcome and the candidates whom it names. The fields are those of [`CertainResult`].
#[derive(Debug, Clone)]
pub struct Winners {
    /// The outcome, as far as it is certain.
    pub outcome: Outcome,
    /// The candidates who are certainly elected or, if there is a second round, certainly advance.
    pub named: Vec<ElectedCandidate>,
    /// Whether there will certainly be a second round.
    pub second_round: bool,
    /// The reason, if the outcome is [`Outcome::Undecided`].
    pub open_reason: Option<OpenReason>,
    contenders: Vec<u32>,
}

impl Winners {
    /// Reads a result.
    #[must_use]
    pub fn from_certain(result: &CertainResult) -> Self {
        if result.is_list_open || result.has_rival_outcome() {
            let reason = match result.other_declaration {
                Some(_) => OpenReason::OtherDeclaration,
                None if result.is_list_open => OpenReason::StationList,
                None => OpenReason::OpenActs,
            };
            return Self {
                outcome: Outcome::Undecided,
                named: Vec::new(),
                second_round: false,
                open_reason: Some(reason),
                contenders: Vec::new(),
            };
        }
        let reason = match result.obstacle {
            Some(obstacle) => OpenReason::Obstacle(obstacle),
            None if only_needs_confirmation(result) => OpenReason::Unconfirmed,
            None => OpenReason::Uncounted,
        };
        Self {
            outcome: result.outcome,
            named: if result.second_round { &result.advancing } else { &result.elected }.clone(),
            second_round: result.second_round,
            open_reason: (result.outcome == Outcome::Undecided).then_some(reason),
            contenders: result.contenders.clone(),
        }
    }

    /// Returns whether the outcome no longer depends on ballots or on a lot.
    #[must_use]
    pub const fn is_decided(&self) -> bool {
        use Outcome::{MayFail, Tied, Undecided, UnknownRule, Voting};
        !matches!(self.outcome, Voting | Undecided | Tied | MayFail | UnknownRule)
    }

    /// States the outcome, without any names and without a full stop.
    #[must_use]
    pub fn state(&self, definition: &Definition, language: Language) -> String {
        let text = match (self.open_reason, self.outcome) {
            (Some(OpenReason::Obstacle(Obstacle::DisputedBallots(papers))), _) => {
                let papers = crate::number(papers, language);
                return say!(language, "Not decided: disputed ballots ({papers}) could change the outcome", papers);
            }
            (Some(OpenReason::StationList), _) => {
                language.say("Not decided until the commission records that its list of stations is complete")
            }
            (Some(OpenReason::OtherDeclaration), _) => other_declaration_headline(language),
            (Some(OpenReason::OpenActs), _) => {
                language.say("Not decided: the outcome depends on acts that are still open")
            }
            (Some(OpenReason::Obstacle(Obstacle::MissingCounts)), _) => {
                language.say("No winner can be named while counts are missing")
            }
            (Some(OpenReason::Obstacle(Obstacle::Recount)), _) => {
                language.say("No winner can be named while a recount is under way")
            }
            (Some(OpenReason::Unconfirmed), _) => {
                language.say("Not decided: unconfirmed figures could change the outcome")
            }
            (Some(OpenReason::Uncounted), _) if !self.second_round && !self.named.is_empty() => {
                language.say("Not all seats are decided: uncounted ballots could change who wins the rest")
            }
            (_, Outcome::Elected | Outcome::SecondRound) if self.named.is_empty() => {
                language.say("Nobody is elected: no candidate who can win has any votes")
            }
            (_, outcome) => causes::outcome(definition, outcome, language),
        };
        text.to_owned()
    }

    /// States the outcome, and names the winners and those who could still win.
    #[must_use]
    pub fn describe(&self, definition: &Definition, known: &Constituency, language: Language) -> Vec<String> {
        let names = join_candidates(definition, known, self.named.iter().map(|one| one.position), language);
        let mut lines = vec![self.state(definition, language)];
        if self.is_decided() {
            lines.extend((!self.named.is_empty()).then_some(names));
            return vec![lines.join(": ")];
        }
        lines.extend((!self.named.is_empty()).then(|| match self.second_round {
            true => say!(language, "Certain to be in the second round: {names}", names),
            false => say!(language, "Certain to be elected: {names}", names),
        }));
        lines.extend(self.describe_rest(definition, known, language));
        lines
    }

    /// Says what else is known of an open outcome: a second round, and who may still get a seat or a place in it.
    #[must_use]
    pub fn describe_rest(&self, definition: &Definition, known: &Constituency, language: Language) -> Vec<String> {
        let round = language.say("Nobody can reach a majority, so there will be a second round");
        // Early in the count everybody is a contender, and a list of all candidates says nothing.
        let says_something = self.outcome == Outcome::Tied || self.contenders.len() < known.candidates.len();
        let contenders = self.describe_contenders(definition, known, language).filter(|_| says_something);
        self.second_round.then(|| round.to_owned()).into_iter().chain(contenders).collect()
    }

    /// Names those who may still get a seat or a place in the second round, if there are any.
    #[must_use]
    pub fn describe_contenders(
        &self,
        definition: &Definition,
        known: &Constituency,
        language: Language,
    ) -> Option<String> {
        let names = join_candidates(definition, known, self.contenders.iter().copied(), language);
        (!self.contenders.is_empty()).then(|| match self.outcome {
            Outcome::Tied => say!(language, "Drawing lots: {names}", names),
            _ => say!(language, "Still in contention: {names}", names),
        })
    }
}
