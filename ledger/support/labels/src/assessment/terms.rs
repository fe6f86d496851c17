//! The names of an assessment's values. They describe evidence, and accuse nobody.

use tamga_ledger::assessment::{AccountStatus, ExplainedFlag, Obstacle, Source, Standing, Step};
use tamga_words::{Language, say};

/// Names a contest's standing, in lower case.
#[must_use]
pub const fn standing(standing: Standing, language: Language) -> &'static str {
    match standing {
        Standing::Settled => language.say("not contradicted"),
        Standing::Incomplete => language.say("not complete yet"),
        Standing::Disputed => language.say("disputed result"),
        Standing::Refuted => language.say("refuted by the paper audit"),
    }
}

/// Adds a disputed or refuted standing to a title, because titles are shared without the warning below them.
#[must_use]
pub fn mark(title: &str, current: Standing, language: Language) -> String {
    if current < Standing::Disputed {
        return title.to_owned();
    }
    // A counting rule's headline already says that it is disputed.
    let disputed = format!(" ({})", standing(Standing::Disputed, language));
    format!("{} ({})", title.strip_suffix(&disputed).unwrap_or(title), standing(current, language))
}

/// Returns the warning that belongs beside a disputed or refuted result.
#[must_use]
pub const fn warning(standing: Standing, language: Language) -> Option<&'static str> {
    match standing {
        Standing::Settled | Standing::Incomplete => None,
        Standing::Disputed => {
            Some(language.say("Warning: this outcome is doubtful, because disputed figures could change it"))
        }
        Standing::Refuted => Some(language.say("Warning: the paper audit refutes this outcome")),
    }
}

/// Says what "verified" means above a disputed or refuted result.
#[must_use]
pub const fn verification_limit(standing: Standing, language: Language) -> Option<&'static str> {
    match standing {
        Standing::Settled | Standing::Incomplete => None,
        Standing::Disputed => Some(language.say("The history is intact, but a result is disputed.")),
        Standing::Refuted => Some(language.say("The history is intact, but the paper audit refutes a result.")),
    }
}

/// Appends [`verification_limit`] to the first line of a command's output.
#[must_use]
pub fn qualify(line: &str, standing: Standing, language: Language) -> String {
    verification_limit(standing, language).map_or_else(|| line.to_owned(), |limit| format!("{line}. {limit}"))
}

/// Names the source of an account.
#[must_use]
pub const fn source(source: Source, language: Language) -> &'static str {
    match source {
        Source::Protocol => language.say("Protocol"),
        Source::Recount => language.say("Recount"),
        Source::Transcription => language.say("Typed protocol"),
        Source::Admissions => language.say("Admitted voters"),
        Source::StatedVoters => language.say("Voters according to the station"),
        Source::UnusedBox => language.say("Box declared unused"),
        Source::Batches => language.say("Scanned ballots"),
        Source::Scanner => language.say("Scanner"),
        Source::Copy => language.say("Observers' copy"),
        Source::Official => language.say("Official figures"),
        Source::Audit => language.say("Audit board"),
    }
}

/// Says how an account compares with the one in force.
#[must_use]
pub const fn account_status(status: AccountStatus, language: Language) -> &'static str {
    match status {
        AccountStatus::InForce => language.say("in force"),
        AccountStatus::Agrees => language.say("matches"),
        AccountStatus::Differs => language.say("differs"),
        AccountStatus::Answered => language.say("superseded"),
        AccountStatus::NotCompared => language.say("not compared"),
    }
}

/// Says why a comparison could not be made.
pub(super) const fn obstacle(obstacle: Obstacle, language: Language) -> &'static str {
    match obstacle {
        Obstacle::NotFiled => language.say("none in the ledger"),
        Obstacle::Incomplete => language.say("more records may arrive"),
        Obstacle::NoScanner => language.say("no working scanner"),
        Obstacle::CountsHidden => language.say("the counts are secret"),
    }
}

/// Says what ends a difference or a dispute.
#[must_use]
pub const fn step(step: Step, language: Language) -> &'static str {
    match step {
        Step::FileProtocol => language.say("Next step: the station files a usable protocol, or the ordered recount."),
        Step::Confirm => {
            language.say("Next step: two organisations check the paper, and confirm the protocol or a corrected one.")
        }
        Step::Recount => {
            language.say("Next step: an act orders a recount, and two organisations confirm its protocol.")
        }
        Step::CorrectRemoteTotal => language.say("Next step: the commission corrects its total of remote votes."),
        Step::ConfirmRemoteTotal => language
            .say("Next step: two organisations check the remote ballots, and confirm their total or a corrected one."),
        Step::ReopenRemoteTotal => language.say(
            "Next step: two organisations confirm the total of remote votes. To correct it first, an act must order a \
             recount at the station concerned.",
        ),
        Step::CountMore => language
            .say("Next step: the audit boards count more units, because the sample casts doubt on those not drawn."),
        Step::CheckCopies => language.say("Next step: the observers check their copies against the photographs."),
        Step::Court => language.say("Next step: the commission or a court decides."),
    }
}

/// Explains why a protocol is not in force, although it is newer than the one that is.
#[must_use]
pub const fn recount_set_aside(language: Language) -> &'static str {
    language.say("This recount is not in force, because its order has been cancelled or suspended.")
}

/// Cites the entries that have resolved a flag.
#[must_use]
pub fn resolution(flag: &ExplainedFlag, language: Language) -> String {
    cite_resolution(flag.first_leaf, flag.last_leaf, language)
}

/// Like [`resolution`], from the first and the last of those entries.
#[must_use]
pub fn cite_resolution(first: u64, last: u64, language: Language) -> String {
    match first == last {
        true => say!(language, "resolved by entry {leaf}", leaf = first),
        false => say!(language, "resolved by entries {first}–{last}", first, last),
    }
}

/// Formats a gain or a loss with its sign.
#[must_use]
pub fn signed(value: i128, language: Language) -> String {
    let size = crate::number(u64::try_from(value.unsigned_abs()).unwrap_or(u64::MAX), language);
    match value {
        ..0 => format!("−{size}"),
        0 => size,
        1.. => format!("+{size}"),
    }
}

/// Returns the cell of the column `doubtful`. Programs read a flag, and people also read that a result is refuted.
#[cfg(feature = "tables")]
#[must_use]
pub fn doubt_cell(current: Standing, language: Language) -> tamga_spreadsheets::Cell {
    match current {
        Standing::Refuted => tamga_spreadsheets::Cell::Code("1".to_owned(), standing(current, language).to_owned()),
        _ => (current == Standing::Disputed).into(),
    }
}
