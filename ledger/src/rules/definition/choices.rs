//! Definition part 6: the legal choices and limits of an election (docs/reference/legal-choices.md).
//!
//! Articles refer to constitutional law No. 68 of 2011 as secondary sources report it. None has been checked against
//! the current text, which is why each rule is a choice in the definition. Every default is what version 3 does.

use super::{CANDIDATES_MAX, Constituency, Definition};
use minicbor::{Decode, Encode};
use serde::{Deserialize, Serialize};

/// The maximum length of a legal time limit or grace period: 366 days.
pub const DURATION_MS_MAX: u64 = 366 * 86_400_000;

/// The maximum length, in bytes, of the article or source that is cited for a legal choice.
pub const SOURCE_BYTES_MAX: usize = 400;

/// Declares an enum with the possible values of one legal choice. Exactly one variant must be marked `#[default]`.
macro_rules! choice {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $number:literal,)+ }) => {
        tamga_proof::numbered! {
            $(#[$doc])*
            #[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
            #[serde(rename_all = "kebab-case")]
            pub enum $name: u8 {
                $($(#[$variant_doc])* $variant = $number,)+
            }
        }
    };
}

choice! {
    /// Which voters from other stations may vote at an ordinary station. Remote-voting stations and stations abroad
    /// admit everybody.
    Visitors {
        /// Only the voters on the station's own roll may vote there.
        Nobody = 1,
        /// A station also admits voters from other constituencies.
        #[default]
        OtherConstituencies = 2,
        /// Every voter may vote at any station.
        Everybody = 3,
    }
}

choice! {
    /// Whether stations that belong to no constituency, such as those abroad, publish their counts. Article 39 of the
    /// election law requires each station's result to be published.
    VisitorCounts {
        /// A station shows only the counts of its own constituency. All other ballots are in hidden cells.
        #[default]
        Hidden = 1,
        /// All voters get the same ballot. Every station, even one abroad, therefore publishes a single set of counts
        /// that covers all its ballots.
        Joined = 2,
    }
}

choice! {
    /// The rule for when a unit may publish its counts (article 39). Totals of hidden cells are never opened before the
    /// last station has closed.
    EmbargoRule {
        /// Counts may be shown once the embargo in the genesis record ends, after the last station has closed.
        #[default]
        LastStation = 1,
        /// Counts may be shown as soon as the unit's own station has closed.
        OwnStation = 2,
    }
}

choice! {
    /// Whether "against all" votes can make the election fail (article 37(3)).
    AgainstAllRule {
        /// Votes against all candidates cannot make the election fail.
        #[default]
        Ignored = 1,
        /// The election fails if the leading candidate has fewer votes than "against all".
        FailsIfAhead = 2,
    }
}

choice! {
    /// Whether the votes for a disqualified candidate count as cancelled votes. The election fails if too many votes
    /// are cancelled.
    StruckVotes {
        /// Votes for disqualified candidates do not count as cancelled votes. Only votes from annulled units do.
        #[default]
        Ignored = 1,
        /// Votes for disqualified candidates count as cancelled, in addition to the votes of annulled units.
        Counted = 2,
    }
}

choice! {
    /// How a tie is decided.
    TieRule {
        /// A tie is decided by drawing lots, and a legal act records the result.
        #[default]
        Lot = 1,
        /// A tie goes to the candidate who was registered first.
        EarlierRegistration = 2,
    }
}

choice! {
    /// The rule for a constituency whose candidates are all of the same sex, if the seat rule has a gender quota.
    OneSexRule {
        /// The vote is held even though all candidates are of the same sex. Seats that cannot be filled because of the
        /// gender quota stay vacant.
        #[default]
        Votes = 1,
        /// No vote is held in the constituency.
        DoesNotVote = 2,
    }
}

choice! {
    /// Which round of an election a definition describes.
    Round {
        /// The first or only round.
        #[default]
        First = 1,
        /// The second round, which is the last.
        Second = 2,
    }
}

choice! {
    /// The condition for winning the second round.
    WinningRule {
        /// The winner needs more votes than any other candidate.
        #[default]
        MostVotes = 1,
        /// The winner needs more than half of [`LegalChoices::majority_base`]. Otherwise the election fails.
        Majority = 2,
    }
}

choice! {
    /// Whether the second round's ballot offers "against all".
    AgainstAllOption {
        /// The ballot offers "against all".
        #[default]
        OnBallot = 1,
        /// The ballot has no "against all" option. Lists of counts still include a position for it, which is always
        /// zero.
        NotOnBallot = 2,
    }
}

choice! {
    /// Whether a lawyer has checked a choice against the law in force.
    Confirmation {
        /// No lawyer has checked the choice.
        #[default]
        Unconfirmed = 0,
        /// The election's founders state that a lawyer has checked this legal choice.
        Confirmed = 1,
    }
}

choice! {
    /// Identifies a legal choice, so that the definition can cite a source for it.
    Choice {
        /// Which voters from other stations may vote at an ordinary station ([`LegalChoices::visitors`]).
        #[default]
        Visitors = 1,
        /// Whether stations that belong to no constituency publish their counts ([`LegalChoices::visitor_counts`]).
        VisitorCounts = 2,
        /// The rule for when a unit may publish its counts ([`LegalChoices::embargo`]).
        Embargo = 3,
        /// The figure from which a majority is calculated ([`LegalChoices::majority_base`]).
        MajorityBase = 4,
        /// The figure from which vote shares are calculated ([`LegalChoices::share_base`]).
        ShareBase = 5,
        /// The figure from which the turnout is calculated ([`LegalChoices::turnout_base`]).
        TurnoutBase = 6,
        /// Whether "against all" votes can make the election fail ([`LegalChoices::against_all`]).
        AgainstAll = 7,
        /// How many votes may be cancelled before the election fails ([`LegalChoices::cancelled`]).
        CancelledVotes = 8,
        /// How a tie is decided ([`LegalChoices::ties`]).
        Ties = 9,
        /// Whether a constituency votes if all its candidates are of the same sex ([`LegalChoices::one_sex`]).
        OneSex = 10,
        /// The rules of the second round: the number of candidates, the ballot and the winning condition
        /// ([`LegalChoices::second_round`]).
        SecondRound = 11,
        /// The time limits for results and complaints ([`LegalChoices::deadlines`]).
        Deadlines = 12,
    }
}

/// The figure on which a majority, a vote share or the turnout is based (articles 37 and 55).
///
/// It is encoded as a number and a line code. The code is empty except for [`Base::Line`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Base {
    /// The base is the number of valid ballots: votes for candidates and votes against all.
    ValidBallots,
    /// The base is the total number of ballots counted, including invalid ones.
    AllBallots,
    /// The base is the value of the given form line, summed over all protocols. For example, the line may count the
    /// voters who signed for a ballot. Only an election with a single constituency can use this base.
    Line(String),
    /// The base is the number of voters on the roll. Turnout cannot use this base, because it would divide the roll by
    /// itself.
    Roll,
    /// The base is the number of voters whom the ledger admitted. This base may only be used to calculate turnout.
    IdentifiedVoters,
}

impl<C> Encode<C> for Base {
    fn encode<W: minicbor::encode::Write>(
        &self,
        encoder: &mut minicbor::Encoder<W>,
        context: &mut C,
    ) -> Result<(), minicbor::encode::Error<W::Error>> {
        let fields: (u8, &str) = match self {
            Self::ValidBallots => (1, ""),
            Self::AllBallots => (2, ""),
            Self::Line(code) => (3, code),
            Self::Roll => (4, ""),
            Self::IdentifiedVoters => (5, ""),
        };
        fields.encode(encoder, context)
    }
}

impl<'b, C> Decode<'b, C> for Base {
    fn decode(decoder: &mut minicbor::Decoder<'b>, context: &mut C) -> Result<Self, minicbor::decode::Error> {
        match <(u8, &str)>::decode(decoder, context)? {
            (1, "") => Ok(Self::ValidBallots),
            (2, "") => Ok(Self::AllBallots),
            (3, code) => Ok(Self::Line(code.to_owned())),
            (4, "") => Ok(Self::Roll),
            (5, "") => Ok(Self::IdentifiedVoters),
            _ => Err(minicbor::decode::Error::message("a base is a number from 1 to 5, with a line code only for 3")),
        }
    }
}

/// The maximum fraction of votes that may be cancelled, for example by annulling units. If more are cancelled, the
/// election fails. According to press reports, the legal limit is one third.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct CancelledLimit {
    /// The numerator of the limit on cancelled votes, or 0 if there is no limit. The election fails if a larger
    /// fraction of the votes is cancelled.
    #[n(0)]
    pub numerator: u32,
    /// The denominator of the limit on cancelled votes, or 0 if there is no limit. The election fails if a larger
    /// fraction of the votes is cancelled.
    #[n(1)]
    pub denominator: u32,
    /// Whether the votes for a disqualified candidate count as cancelled.
    #[n(2)]
    pub struck_votes: StruckVotes,
}

impl CancelledLimit {
    /// Creates a limit on cancelled votes. The limit is `numerator / denominator` of the number of people who voted.
    #[must_use]
    pub const fn new(numerator: u32, denominator: u32, struck_votes: StruckVotes) -> Self {
        Self { numerator, denominator, struck_votes }
    }
}

/// The rules of a second round. We have not identified the article of law that sets them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct SecondRoundRule {
    /// How many candidates advance to the second round. It is at least 2.
    #[n(0)]
    pub candidates: u32,
    /// The condition for winning the second round.
    #[n(1)]
    pub winning_rule: WinningRule,
    /// Whether the second round's ballot offers "against all".
    #[n(2)]
    pub against_all: AgainstAllOption,
}

impl Default for SecondRoundRule {
    fn default() -> Self {
        Self { candidates: 2, winning_rule: WinningRule::default(), against_all: AgainstAllOption::default() }
    }
}

/// Legal deadlines, as durations in milliseconds (articles 37, 39 and 55). Zero means that there is no deadline. A late
/// record is flagged, never rejected.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct Deadlines {
    /// The time allowed for recording the Results seal, counted from the scheduled closing time of the last station.
    #[n(0)]
    pub result_ms: u64,
    /// The time allowed between determining the result and officially publishing it. Publication happens outside the
    /// ledger, so this deadline is displayed but not enforced.
    #[n(1)]
    pub publication_ms: u64,
    /// The time allowed for filing a complaint, counted from the scheduled closing time of the last station.
    #[n(2)]
    pub complaint_filing_ms: u64,
    /// The time allowed for deciding a complaint, counted from when it was filed or appealed.
    #[n(3)]
    pub complaint_decision_ms: u64,
}

/// The legal basis that the election's founding organisations cite for one legal choice. No verdict depends on it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct ChoiceSource {
    /// The legal choice for which the law is cited.
    #[n(0)]
    pub choice: Choice,
    /// The article of law on which the choice is based, or empty if none is known.
    #[n(1)]
    pub article: String,
    /// The document that this legal choice was taken from.
    #[n(2)]
    pub source: String,
    /// Whether a lawyer has checked the choice.
    #[n(3)]
    pub confirmation: Confirmation,
}

/// The legal choices and limits of an election.
#[derive(Debug, Clone, PartialEq, Eq, Encode, Decode, Serialize, Deserialize)]
#[cbor(array)]
pub struct LegalChoices {
    /// The rule that determines which voters from other stations' rolls may vote at an ordinary station.
    #[n(0)]
    pub visitors: Visitors,
    /// Whether stations that belong to no constituency, such as those abroad, publish their counts.
    #[n(1)]
    pub visitor_counts: VisitorCounts,
    /// The rule that decides when a unit may publish its counts.
    #[n(2)]
    pub embargo: EmbargoRule,
    /// The vote total against which a majority is measured. If a majority is required, the winner needs more than half
    /// of it.
    #[n(3)]
    pub majority_base: Base,
    /// The figure by which each candidate's votes are divided to give their share of the vote.
    #[n(4)]
    pub share_base: Base,
    /// The figure that is divided by the number of voters on the roll to give the turnout.
    #[n(5)]
    pub turnout_base: Base,
    /// Whether "against all" votes can make the election fail.
    #[n(6)]
    pub against_all: AgainstAllRule,
    /// The maximum share of cancelled votes, above which the election fails. Read it with
    /// [`LegalChoices::cancelled_limit`].
    #[n(7)]
    pub cancelled: CancelledLimit,
    /// How a tie is decided.
    #[n(8)]
    pub ties: TieRule,
    /// For each constituency, the candidates' ballot positions in the order in which they were registered. Empty if
    /// ties are decided by lot.
    #[n(9)]
    pub registration_order: Vec<Vec<u32>>,
    /// The rule for a constituency whose candidates are all of the same sex.
    #[n(10)]
    pub one_sex: OneSexRule,
    /// Whether this election is the first or the second round.
    #[n(11)]
    pub round: Round,
    /// The rules of the second round. The definitions of both rounds include them.
    #[n(12)]
    pub second_round: SecondRoundRule,
    /// The deadlines that election law sets, such as for deciding complaints.
    #[n(13)]
    pub deadlines: Deadlines,
    /// The allowance for wrongly issued ballots. For each constituency other than its own, a unit may count up to this
    /// many more ballots than the number of voters it admitted from that constituency.
    #[n(14)]
    pub wrong_ballots_max: u32,
    /// The grace period after the last station's closing time. Once the period ends, a quorum of organisations may
    /// close units and seal stages without the commission. For the Results and Archive seals, any deadline for results
    /// must also have passed.
    #[n(15)]
    pub closing_grace_ms: u64,
    /// The legal basis of each legal choice, sorted by the choice's number. A choice that is not listed here is
    /// considered unconfirmed.
    #[n(16)]
    pub sources: Vec<ChoiceSource>,
}

impl Default for LegalChoices {
    fn default() -> Self {
        Self {
            visitors: Visitors::default(),
            visitor_counts: VisitorCounts::default(),
            embargo: EmbargoRule::default(),
            majority_base: Base::AllBallots,
            share_base: Base::ValidBallots,
            turnout_base: Base::IdentifiedVoters,
            against_all: AgainstAllRule::default(),
            cancelled: CancelledLimit::default(),
            ties: TieRule::default(),
            registration_order: Vec::new(),
            one_sex: OneSexRule::default(),
            round: Round::default(),
            second_round: SecondRoundRule::default(),
            deadlines: Deadlines::default(),
            wrong_ballots_max: 2,
            closing_grace_ms: 2 * 3_600_000,
            sources: Vec::new(),
        }
    }
}

impl LegalChoices {
    /// Returns the maximum fraction of votes that may be cancelled (for example by annulling units) before the election
    /// fails. Returns `None` if there is no limit.
    #[must_use]
    pub fn cancelled_limit(&self) -> Option<CancelledLimit> {
        (self.cancelled.denominator != 0).then_some(self.cancelled)
    }

    /// Returns the legal basis that the definition cites for a legal choice.
    #[must_use]
    pub fn source(&self, choice: Choice) -> Option<&ChoiceSource> {
        self.sources.iter().find(|source| source.choice == choice)
    }

    /// Runs the checks on the legal choices that do not need the rest of the definition.
    pub(super) fn check(&self) -> Result<(), String> {
        let CancelledLimit { numerator, denominator, .. } = self.cancelled;
        let Deadlines { result_ms, publication_ms, complaint_filing_ms, complaint_decision_ms } = self.deadlines;
        let durations = [result_ms, publication_ms, complaint_filing_ms, complaint_decision_ms, self.closing_grace_ms];
        let is_short = |source: &ChoiceSource| source.article.len().max(source.source.len()) <= SOURCE_BYTES_MAX;
        let checks = [
            (
                self.majority_base != Base::IdentifiedVoters && self.share_base != Base::IdentifiedVoters,
                "identified voters can only be the base of the turnout",
            ),
            (self.turnout_base != Base::Roll, "the roll cannot be the base of the turnout"),
            (
                self.cancelled == CancelledLimit::default() || (0 < numerator && numerator < denominator),
                "the limit on cancelled votes must be a fraction between 0 and 1",
            ),
            (
                (2..=CANDIDATES_MAX).contains(&(self.second_round.candidates as usize)),
                "a second round has 2 to 62 candidates",
            ),
            (durations.iter().all(|ms| *ms <= DURATION_MS_MAX), "a deadline or grace period exceeds 366 days"),
            (self.wrong_ballots_max <= u32::from(u16::MAX), "the tolerance exceeds 65535 ballots"),
            (
                self.sources.is_sorted_by(|a, b| a.choice < b.choice) && self.sources.iter().all(is_short),
                "the sources must be in order of choice, with texts of at most 400 bytes",
            ),
        ];
        first_failure(&checks)
    }

    /// Checks the choices against the complete definition.
    pub(super) fn check_against(&self, definition: &Definition) -> Result<(), String> {
        let constituencies = definition.constituencies();
        let is_single = constituencies.len() == 1;
        let base_fits = |base: &Base| match base {
            Base::Line(code) => is_single && definition.has_public_line(code),
            _ => true,
        };
        let order_fits = match self.ties {
            TieRule::Lot => self.registration_order.is_empty(),
            TieRule::EarlierRegistration => {
                self.registration_order.len() == constituencies.len()
                    && self.registration_order.iter().zip(constituencies).all(|(order, one)| is_order_of(order, one))
            }
        };
        let needs_majority = self.second_round.winning_rule == WinningRule::Majority;
        let checks = [
            (self.visitor_counts == VisitorCounts::Hidden || is_single, "joined counts need a single constituency"),
            (
                [&self.majority_base, &self.share_base, &self.turnout_base].into_iter().all(base_fits),
                "a line used as a base needs a single constituency, must be in every form and must not disclose votes",
            ),
            (order_fits, "the order of registration must list every candidate once, and only if it decides ties"),
            (
                self.round == Round::First || definition.needs_majority() == needs_majority,
                "a second round has a majority rule exactly if its winning rule needs a majority",
            ),
        ];
        first_failure(&checks)
    }
}

fn first_failure(checks: &[(bool, &str)]) -> Result<(), String> {
    checks.iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, what)| Err((*what).to_owned()))
}

/// Returns whether `order` lists each of the constituency's ballot positions exactly once.
fn is_order_of(order: &[u32], constituency: &Constituency) -> bool {
    order.len() == constituency.candidates.len()
        && constituency.candidates.iter().all(|candidate| order.contains(&candidate.position))
}
