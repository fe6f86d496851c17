//! The wording of a certain result, shared by the site and the programs.
//!
//! This crate does not know the ledger's types, so each function takes the name that a value has in JSON. An unknown
//! name is returned unchanged.

use crate::Language;

/// Describes a constituency's outcome.
#[must_use]
pub fn outcome(slug: &str, language: Language) -> &str {
    match slug {
        "voting" => language.say("No winner can be named until voting is sealed"),
        "undecided" => language.say("Not decided: uncounted ballots could change the outcome"),
        "tied" => language.say("Tied: to be decided by lot"),
        "elected" => language.say_as("outcome", "Elected"),
        "second-round" => language.say_as("outcome", "Second round"),
        "may-fail" => language.say("Not decided: uncounted ballots could make the election fail"),
        "failed-against-all" => language.say("The election has failed: \"against all\" has the most votes"),
        "failed-cancelled" => language.say("The election has failed: too many votes were cancelled"),
        "failed-no-majority" => language.say("The election has failed: nobody won a majority in the second round"),
        "annulled" => language.say("An act in force annuls the vote"),
        "no-vote" => language.say("No vote is held: all candidates are of one sex"),
        "allocated" => language.say("The seats are allocated"),
        "adopted" => language.say("An option wins"),
        "rejected" => language.say("No option wins"),
        "totals-only" => language.say("Totals only: this ledger names no winner"),
        "unknown-rule" => language.say("No outcome: this release cannot apply the election's counting rule"),
        other => other,
    }
}

/// Returns the translated reason why a unit's ballots make the result uncertain, such as a missing hand protocol.
#[must_use]
pub fn reason(slug: &str, language: Language) -> &str {
    match slug {
        "protocol-missing" => language.say("No hand protocol"),
        "protocol-blocked" => language.say("The hand protocol is blocked"),
        "recount-awaited" => language.say("A recount has been ordered"),
        "cell-unproven" => language.say("Hidden counts are not proven"),
        "not-released" => language.say("Hidden counts are waiting for their total to be opened"),
        "not-releasable" => language.say("Hidden counts cannot be opened without revealing votes"),
        "annulled-in-total" => language.say("Annulled after the total was opened"),
        "replaced-in-total" => language.say("Corrected after the total was opened"),
        "annulled-without-protocol" => language.say("Annulled without a usable protocol"),
        "protocol-unconfirmed" => language.say("The hand protocol needs a confirmation"),
        "surplus-ballots" => language.say("More ballots than admitted voters"),
        "line-unconfirmed" => language.say("The ledger does not confirm the number of voters in the protocol"),
        "counts-hidden" => language.say("The protocol hides counts that it should show"),
        "unusual-signers" => language.say("The protocol was not signed by the members who were first registered"),
        "above-ceiling" => language.say("The number of admitted voters is above the ceiling"),
        "remote-total-missing" => language.say("Waiting for the total of remote votes"),
        "copies-differ" => language.say("The organisations' copies disagree"),
        "too-few-ballots" => language.say("Too few ballots for their counts to be shown"),
        "remote-ballots" => language.say("Ballots cast at other stations are in no copy"),
        other => other,
    }
}

/// Returns the translated label for a category of uncertain ballots, such as "ballots that may be missing".
#[must_use]
pub fn effect(slug: &str, language: Language) -> &str {
    match slug {
        "missing" => language.say("ballots that may be missing"),
        "excess" => language.say("ballots that may be wrongly counted"),
        "cancelled" => language.say("ballots that may have been cancelled"),
        "base" => language.say("voters who may or may not count towards the majority"),
        other => other,
    }
}

/// Says who can remove a cause of uncertainty in a result, and how.
#[must_use]
pub fn remedy(slug: &str, language: Language) -> &str {
    match slug {
        "protocol" => language.say("The unit files its protocol, or two organisations transcribe it."),
        "correction" => language.say("The unit corrects its protocol, or the commission orders a recount."),
        "recount" => language.say("The unit files the protocol of the recount."),
        "cell-proof" => language.say("The unit files a new proof of its hidden counts."),
        "release" => language.say("The holders open the total."),
        "order" => language.say("A court can order the holders to open a further sum. A quorum records that order."),
        "act" => language.say("No count can resolve this. The commission or a court decides by an act."),
        "confirmation" => {
            language.say("The unit corrects its protocol, or two organisations check the paper and confirm it.")
        }
        "remote-total" => language.say("The commission publishes the total of remote votes."),
        "copy" => language.say("An organisation files its copy, or corrects it."),
        "official-result" => language.say("Only the official result can include these ballots."),
        other => other,
    }
}

/// Returns the translated name of the denominator of the candidates' vote shares.
#[must_use]
pub fn base(slug: &str, language: Language) -> &str {
    match slug {
        "valid-ballots" => language.say("valid votes, including those against all"),
        "all-ballots" => language.say("all ballots, including invalid ones"),
        "protocol-line" => language.say("voters who took part, according to the protocols"),
        "roll" => language.say("voters on the roll"),
        other => other,
    }
}
