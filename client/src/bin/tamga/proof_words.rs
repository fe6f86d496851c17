//! Error messages for a file or checkpoint that fails verification or belongs to another election. Each gives the cause
//! and what to do.

use tamga_client::evidence::Language;
use tamga_client::verify::{Change, VerifyError};
use tamga_ledger::court::CourtError;
use tamga_ledger::evidence::EvidenceError;
use tamga_ledger::note::{CheckpointVerifyError, KeyName};
use tamga_ledger::receipt::ReceiptError;
use tamga_words::say;

/// Returns the message for `error`, if this module has one.
pub(crate) fn of(error: &VerifyError, language: Language) -> Option<String> {
    match error {
        VerifyError::OtherElection { pinned, found, title, rehearsal } => {
            let name = language.of(&title.ky, &title.ru, &title.en);
            let what = election_kind(*rehearsal, language);
            Some(say!(
                language,
                "this is of another election: “{name}”, {what}, election id {found}; you asked for {pinned}",
                name,
                what,
                found,
                pinned
            ))
        }
        VerifyError::NoReceipt(cause) => Some(language.fault(&cause.to_string())),
        other => of_checkpoint(checkpoint_error(other)?, language),
    }
}

const fn election_kind(rehearsal: bool, language: Language) -> &'static str {
    match rehearsal {
        true => language.say("a rehearsal"),
        false => language.say("a real election"),
    }
}

const fn checkpoint_error(error: &VerifyError) -> Option<&CheckpointVerifyError> {
    match error {
        VerifyError::Checkpoint(error)
        | VerifyError::Receipt(ReceiptError::Checkpoint(error))
        | VerifyError::Court(CourtError::Checkpoint { error, .. })
        | VerifyError::Evidence(EvidenceError::Checkpoint(error)) => Some(error),
        _ => None,
    }
}

fn of_checkpoint(error: &CheckpointVerifyError, language: Language) -> Option<String> {
    let hint = language.say(
        "if the organisations have changed who has to sign, their decisions are needed: give --history or --source",
    );
    Some(match error {
        CheckpointVerifyError::OtherOrigin { found, .. } => other_ledger(found, language),
        CheckpointVerifyError::NoQuorum { organisations } => {
            let names: Vec<String> = organisations.iter().map(ToString::to_string).collect();
            let names = if names.is_empty() { "–".to_owned() } else { names.join(", ") };
            say!(language, "too few organisations have signed the checkpoint ({names}); {hint}", names, hint)
        }
        CheckpointVerifyError::NoLogSignature { .. } => {
            let what = language.say("no node that is known here has signed the checkpoint");
            format!("{what}; {hint}")
        }
        _ => return None,
    })
}

/// Describes another ledger by its origin, which shows whether it is a rehearsal and the start of its election id.
fn other_ledger(origin: &KeyName, language: Language) -> String {
    let what = election_kind(origin.as_str().starts_with("rehearsal."), language);
    say!(language, "this is of another election: {origin}, {what}", origin, what)
}

/// Describes the changes made in transit that had to be undone before a file could be read.
pub(crate) fn put_right(changes: &[Change], language: Language) -> String {
    let what = |change: &Change| match change {
        Change::Mark => language.say("a mark in front"),
        Change::LineEnds => language.say("line ends"),
        Change::Base64 => language.say("base64 text"),
        _ => language.say("another change"),
    };
    let list: Vec<&str> = changes.iter().map(what).collect();
    let lead = language.say("the file had been changed on its way and was put right here");
    format!("{lead}: {}", list.join(", "))
}
