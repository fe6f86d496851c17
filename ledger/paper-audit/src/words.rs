//! Describes a paper audit for people, so that the program, the site and the console use the same words.

use crate::assertion::Claim;
use crate::report::{Decision, Finding};
use tamga_words::{Language, say};

/// Returns a short name for a paper audit's current status.
#[must_use]
pub const fn decision(language: Language, decision: Decision) -> &'static str {
    match decision {
        Decision::Confirmed => language.say("Outcome confirmed"),
        Decision::Counting => language.say("Counting the sample"),
        Decision::AwaitingSeed => language.say("Waiting for the dice roll"),
        Decision::DrawMore => language.say("Draw more"),
        Decision::CountEverything => language.say("Count everything"),
        Decision::Restart => language.say("A new plan is needed"),
        Decision::NotConfirmed => language.say("Outcome not confirmed"),
    }
}

/// Returns a sentence that explains a paper audit's current status.
#[must_use]
pub const fn explanation(language: Language, decision: Decision) -> &'static str {
    match decision {
        Decision::Confirmed => language.say("The paper ballots confirm the audited outcome."),
        Decision::Counting => language.say("Audit boards are counting the ballots of the drawn units."),
        Decision::AwaitingSeed => language.say("The protocols are fixed. A public dice roll will select the units."),
        Decision::DrawMore => language.say("The sample was not enough, so more units have been drawn."),
        Decision::CountEverything => language
            .say("The margin is too small or the discrepancies too large for a sample. Every unit must be counted."),
        Decision::Restart => {
            language.say("The outcome changed after the audit was planned, so the audit starts again.")
        }
        Decision::NotConfirmed => language.say("Every unit was counted, and the ballots do not confirm the outcome."),
    }
}

/// Describes the result of an audit board's count of a unit's ballots. Pass `None` if they have not been counted.
#[must_use]
pub const fn finding(language: Language, finding: Option<Finding>) -> &'static str {
    match finding {
        None => language.say("Not counted yet"),
        Some(Finding::Matches) => language.say("Matches the protocol"),
        Some(Finding::Differs) => language.say("Differs from the protocol"),
        Some(Finding::HiddenMismatch) => language.say("Hidden counts do not match"),
        Some(Finding::BallotsMissing) => language.say("Ballots are missing"),
        Some(Finding::SealsBroken) => language.say("Seals are broken"),
    }
}

/// Describes a claim. `name` returns the name of the candidate at a ballot position.
#[must_use]
pub fn claim(language: Language, claim: Claim, name: &dyn Fn(u32) -> String) -> String {
    match claim {
        Claim::Outranks { winner, loser } => {
            say!(language, "{winner} is ahead of {loser}", winner = name(winner), loser = name(loser))
        }
        Claim::HasVotes { candidate } => say!(language, "{name} has at least one vote", name = name(candidate)),
        Claim::HasNoVotes { candidate } => say!(language, "{name} has no votes", name = name(candidate)),
        Claim::Majority { candidate } => say!(language, "{name} has a majority", name = name(candidate)),
        Claim::NoMajority { candidate } => say!(language, "{name} has no majority", name = name(candidate)),
        Claim::NotBehindAgainstAll { candidate } => {
            say!(language, "{name} is not behind “against all”", name = name(candidate))
        }
        Claim::BehindAgainstAll { candidate } => {
            say!(language, "{name} is behind “against all”", name = name(candidate))
        }
        Claim::FewCancelled => language.say("Cancelled votes are within the limit").to_owned(),
        Claim::TooManyCancelled => language.say("Cancelled votes exceed the limit").to_owned(),
    }
}

/// Formats a risk as a percentage, rounded up to two decimal places.
#[must_use]
pub fn risk(language: Language, ppm: u32) -> String {
    language.share(ppm.div_ceil(100))
}
