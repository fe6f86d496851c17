//! Describes the links between a ledger and its predecessor or successors.

use crate::abbreviate;
use crate::names::join_organisations;
use tamga_ledger::kinds::{Election, Organisation};
use tamga_ledger::succession::{Link, LinkKind, Predecessor};
use tamga_words::{Language, say};

/// The most stations that a sentence names.
const STATIONS_NAMED_MAX: usize = 50;

/// Says what a link means for the ledger that has it. Signers who are not among `organisations` keep their short names.
#[must_use]
pub fn describe_link(link: &Link, organisations: &[Organisation], language: Language) -> String {
    let digest = link.successor;
    let meaning = match link.kind {
        LinkKind::Correction if link.replaces => say!(
            language,
            "This ledger was corrected before the vote, and no ballot in it counts. The election continues in ledger \
             {digest}.",
            digest
        ),
        LinkKind::Correction => say!(
            language,
            "The correction {digest} has no effect, because it was not complete before the polls were due to open.",
            digest
        ),
        LinkKind::SecondRound => say!(language, "The second round is in ledger {digest}.", digest),
        LinkKind::RepeatElection => say!(language, "A repeat election is in ledger {digest}.", digest),
    };
    let signers = join_organisations(organisations, &link.organisations, language);
    say!(language, "{meaning} Stated by {signers} in entry {leaf}.", meaning, signers, leaf = link.leaf)
}

/// Says which ledger an origin claims to succeed.
#[must_use]
pub fn describe_predecessor(predecessor: &Predecessor, language: Language) -> String {
    let digits = &predecessor.id_prefix;
    match predecessor.kind {
        LinkKind::Correction => say!(language, "This ledger was founded as a correction of ledger {digits}….", digits),
        LinkKind::SecondRound => {
            say!(language, "This ledger was founded as the second round of ledger {digits}….", digits)
        }
        LinkKind::RepeatElection => {
            say!(language, "This ledger was founded to repeat the election of ledger {digits}….", digits)
        }
    }
}

/// Describes the predecessor that an origin names, if any, and then each link.
#[must_use]
pub fn describe_succession(election: &Election, links: &[Link], language: Language) -> Vec<String> {
    let predecessor = Predecessor::from_origin(&election.origin_prefix).map(|one| describe_predecessor(&one, language));
    predecessor
        .into_iter()
        .chain(links.iter().map(|link| describe_link(link, &election.organisations, language)))
        .collect()
}

/// Names the stations that have voted in a replaced ledger, given their codes.
#[must_use]
pub fn describe_opened_stations(codes: &[String], language: Language) -> String {
    say!(
        language,
        "These stations opened the replaced ballot: {stations}. Their ballots there do not count, and their voters \
         are not marked in the corrected ledger.",
        stations = abbreviate(codes, STATIONS_NAMED_MAX, ", ")
    )
}
