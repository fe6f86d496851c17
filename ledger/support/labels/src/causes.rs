//! Words a result's outcome and its causes of uncertainty for one ledger.
//!
//! The general sentences in `tamga_words::results` assume admitted voters, and stations that sign for themselves.

use tamga_ledger::definition::Definition;
use tamga_ledger::state::BlockReason;
use tamga_ledger::tally::{Outcome, Reason, Remedy};
use tamga_words::{Language, results, say};

use crate::ballot::is_single_contest;
use crate::number;

/// Describes an outcome.
#[must_use]
pub fn outcome(definition: &Definition, outcome: Outcome, language: Language) -> &'static str {
    match outcome {
        Outcome::Voting if !definition.has_roll() => language.say("There is no outcome until the polls have closed"),
        _ => results::outcome(outcome.slug(), language),
    }
}

/// Says why some ballots are uncertain.
#[must_use]
pub fn reason(definition: &Definition, reason: Reason, language: Language) -> &'static str {
    match reason {
        Reason::SurplusBallots if !definition.has_roll() => language.say("More ballots than voters who took part"),
        Reason::AboveCeiling if !definition.has_roll() => language.say("More ballots than the ceiling"),
        Reason::ProtocolBlocked if definition.is_parallel() => language.say("The copy's figures do not add up"),
        Reason::AccountsDiffer => language.say("The counts of the same ballots disagree"),
        Reason::StationClosed => language.say("Only the commission states that this station held no vote"),
        Reason::AboveElectorate => language.say("More ballots than registered voters"),
        Reason::BallotsMissing => language.say("Fewer ballots than voters"),
        Reason::BallotsUnfiled => language.say("The commission's export has ballots that are in no protocol"),
        // A board that found broken seals has counted nothing, so it does not contradict the protocol.
        Reason::PaperDiffers => language.say("The paper audit did not confirm the protocol"),
        _ => results::reason(reason.slug(), language),
    }
}

/// Says who can remove a cause of uncertainty, and how.
#[must_use]
pub fn remedy(definition: &Definition, remedy: Remedy, language: Language) -> &'static str {
    match remedy {
        _ if !definition.is_protocols_only() => results::remedy(remedy.slug(), language),
        Remedy::Protocol | Remedy::Recount => language.say("The commission publishes the protocol."),
        Remedy::Correction => language.say("The commission publishes a correction, or orders a recount."),
        Remedy::Confirmation => {
            language.say("The commission publishes a correction, or two organisations check the paper and confirm it.")
        }
        _ => results::remedy(remedy.slug(), language),
    }
}

/// Says why a blocked hand protocol is not counted.
#[must_use]
pub fn block(definition: &Definition, reason: BlockReason, language: Language) -> String {
    match reason {
        BlockReason::AboveCapacity { constituency, ballots, capacity } => {
            let text = say!(
                language,
                "This protocol is not counted: it has more ballots ({ballots}) than the voters admitted here allow \
                 ({capacity}).",
                ballots = number(ballots, language),
                capacity = number(capacity, language)
            );
            match is_single_contest(definition) {
                true => text,
                false => format!("{text} {}: {constituency}.", language.say("Constituency")),
            }
        }
        BlockReason::AboveCeiling { voters, ceiling } => say!(
            language,
            "This protocol is not counted: more voters were admitted here ({voters}) than the ceiling ({ceiling}).",
            voters = number(voters, language),
            ceiling = number(ceiling, language)
        ),
        BlockReason::ImposedKeys => language
            .say("This protocol is not counted: its majority depends on keys that organisations gave the station.")
            .to_owned(),
        _ => language.say("This protocol is not counted: a hard control relation does not hold.").to_owned(),
    }
}
