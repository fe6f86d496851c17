//! Errors from the founding ceremony.

use crate::author::AuthorError;
use crate::election::Contradiction;
use tamga_keys::CardError;
use tamga_words::Language;

/// The reason a genesis draft cannot be assembled or must not be signed.
#[derive(Debug, thiserror::Error, tamga_message::ToMessage)]
#[error_code("ceremony")]
pub enum CeremonyError {
    /// An organisation's card is invalid.
    #[error("the card of {organisation}: {source}")]
    Card {
        /// The organisation that the card names.
        organisation: String,
        /// Why the card is invalid.
        source: CardError,
    },
    /// The definition or the genesis record breaks a rule or is too large.
    #[error(transparent)]
    Author(#[from] AuthorError),
    /// An organisation in the draft does not match its card.
    #[error(
        "DO NOT SIGN: the draft lists {organisation} with keys, nodes or titles that differ from your copy of its card"
    )]
    OtherKeys {
        /// The organisation's name.
        organisation: String,
    },
    /// The number of organisations in the draft differs from the number of cards.
    #[error("DO NOT SIGN: the draft lists {drafted} organisations, but you have {held} cards")]
    OtherCount {
        /// The number of organisations in the draft.
        drafted: usize,
        /// The number of organisation cards held by the draft's reviewer.
        held: usize,
    },
    /// The draft lists definition parts that differ from the reviewer's own copies.
    #[error(
        "DO NOT SIGN: the definition parts in the draft differ from yours (constituencies, candidates, stations, forms)"
    )]
    OtherParts,
    /// The trust policy is not the standard one for the listed organisations.
    #[error("DO NOT SIGN: the draft's trust policy is not \"any k of these organisations, each by any of its keys\"")]
    OtherPolicy,
    /// The embargo ends before the last station closes, so counts could be published during voting.
    #[error("DO NOT SIGN: counts may be published from {embargo}, but station {station} closes at {closes}")]
    CountsWhileVoting {
        /// When the embargo ends, in UTC.
        embargo: String,
        /// The station that closes last.
        station: String,
        /// The closing time of the station that closes last, in UTC.
        closes: String,
    },
    /// A value in the draft differs from the election's definition.
    #[error("DO NOT SIGN: {}", Contradiction::in_words(.0, tamga_words::Language::En))]
    Contradiction(Contradiction),
    /// The definition has a rules version under which no new election is founded.
    #[error(
        "the definition has rules version {0}, but a new election needs version 6: write version = 6 in its [rules]"
    )]
    OlderRules(u32),
    /// The definition has parts that this rules version does not support.
    #[error("DO NOT SIGN: the definition needs rules version 4, but the draft has version {0}")]
    NeedsRules4(u32),
    /// A real election has fewer than four organisations.
    #[error(
        "DO NOT SIGN: a real election needs at least 4 organisations, and this one has {0}. With fewer, a quorum needs \
         all of them, so any one organisation could stop publication and block the result"
    )]
    TooFewOrganisations(usize),
    /// The definition states stations' limits, which this rules version does not support.
    #[error("DO NOT SIGN: the definition needs rules version 5, but the draft has version {0}")]
    NeedsRules5(u32),
    /// The definition has labels, counting rules or a zone, which this rules version does not support.
    #[error("DO NOT SIGN: the definition needs rules version 6, but the draft has version {0}")]
    NeedsRules6(u32),
    /// The program runs in practice mode, and the election is real.
    #[error("DO NOT SIGN: a practice election's keys cannot found a real election")]
    Practice,
    /// One of a real election's several constituencies has kept the title of a presidential election's only one.
    #[error(
        "DO NOT SIGN: constituency {0} is one of several, but has the placeholder title “Kyrgyz Republic”: give it its \
         own title in the definition"
    )]
    PlaceholderTitle(u32),
    /// A real election would publish the counts of very few ballots.
    #[error(
        "cell_papers_min is {stated}, so published counts could show how single voters voted: a real election needs at \
         least {least} in its [rules]"
    )]
    SmallCounts {
        /// The definition's `cell_papers_min`.
        stated: u32,
        /// The lowest value that a real election may have.
        least: u32,
    },
    /// A station of a real election has no ceiling.
    #[error(
        "station {0} has no ceiling, so nothing would limit invented voters: a real election states voters_max in its \
         [rules]"
    )]
    NoCeiling(String),
    /// A minority of a real election's holders could open a total.
    #[error("in a real election, only a majority of the holders may open a total: at least {majority} of {holders}")]
    MinorityOfHolders {
        /// The smallest majority.
        majority: u8,
        /// The number of holders.
        holders: usize,
    },
}

impl CeremonyError {
    /// Returns the error message in `language`.
    #[must_use]
    pub fn in_words(&self, language: Language) -> String {
        language.translate_error(self)
    }
}
