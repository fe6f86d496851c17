//! Plain-language descriptions of audit findings. docs/reference/audit.md and FORMAT.md §17 give their numbers and
//! meanings.

use tamga_ledger::audit::{Check, Class, Finding, NotProven};
use tamga_ledger::time::StepBack;
use tamga_platform::calendar::iso_utc;
use tamga_words::{Language, say};

/// Returns the display name of an audit finding's category, such as "completeness" or "authenticity".
#[must_use]
pub const fn class_name(class: Class, language: Language) -> &'static str {
    match class {
        Class::Completeness => language.say("completeness"),
        Class::Authenticity => language.say("authenticity"),
        Class::Consistency => language.say("consistency"),
        Class::Integrity => language.say("integrity"),
        Class::Evidence => language.say("evidence"),
    }
}

/// Returns a heading that states what a check verifies.
#[must_use]
pub const fn check_name(check: Check, language: Language) -> &'static str {
    match check {
        Check::EntryMalformed => language.say("each entry is in the prescribed format"),
        Check::RecordUnauthentic => language.say("each record is signed by the required signers"),
        Check::TimeReversed => language.say("time never goes backwards"),
        Check::Duplicate => language.say("no record appears twice"),
        Check::VerdictDiffers => language.say("each verdict follows from the rules"),
        Check::Backdated => language.say("no entry is dated before an earlier checkpoint"),
        Check::OutcomeFalse => language.say("each stated outcome follows from the protocols and acts"),
        Check::OutcomeUnchecked => language.say("each stated outcome names a known revision of the method"),
        Check::CheckpointInvalid => language.say("each checkpoint is signed by the required organisations"),
        Check::RootDiffers => language.say("the entries match the published checkpoints"),
        Check::SplitView => language.say("published checkpoints do not contradict each other"),
        Check::NoCheckpoint => language.say("there is a published checkpoint"),
        Check::EntriesMissing => language.say("all published entries are present"),
        Check::OtherElection => language.say("the ledger belongs to the requested election"),
        Check::PolicyDiffers => language.say("the trust policies are those that the ledger itself put in force"),
        Check::CheckpointMissing => language.say("the archive contains every published checkpoint"),
        Check::BodyMissing => language.say("no confidential body is left out"),
        Check::TileDiffers => language.say("the hashes used for proofs are correct"),
        Check::LeafDiffers => language.say("each entry has the hash that was published for it"),
        Check::BundleLong => language.say("the entry files contain no extra data"),
    }
}

/// Describes a finding and its location in one sentence.
#[must_use]
pub fn sentence(finding: &Finding, language: Language) -> String {
    format!("{}{}", describe_location(finding, language), describe_failure(finding.check, language))
}

fn describe_location(finding: &Finding, language: Language) -> String {
    let mut text = match finding.leaf {
        Some(leaf) => say!(language, "Entry {leaf}", leaf),
        None => language.say("The copy as a whole").to_owned(),
    };
    if let Some(number) = finding.station {
        let word = language.say("station");
        let code = finding.station_code.as_ref();
        text += &format!(", {word} {}", code.cloned().unwrap_or_else(|| number.to_string()));
        if let Some(unit) = finding.unit.filter(|unit| code.is_none() || *unit > 1) {
            text += &format!("/{unit}");
        }
    }
    text + ": "
}

const fn describe_failure(check: Check, language: Language) -> &'static str {
    match check {
        Check::EntryMalformed => language.say("the data here is damaged or is not an entry."),
        Check::RecordUnauthentic => {
            language.say("the record was not signed by the required signers, or was changed after signing.")
        }
        Check::TimeReversed => language.say("its time is earlier than that of the previous entry."),
        Check::Duplicate => language.say("the same record is already in the ledger."),
        Check::VerdictDiffers => language.say("the recorded verdict does not follow from the rules."),
        Check::Backdated => language.say("it is dated well before a checkpoint that was signed without it."),
        Check::CheckpointInvalid => language
            .say("the checkpoint lacks signatures from organisations required at the time, or a signature is invalid."),
        Check::OutcomeFalse => {
            language.say("its signers stated an outcome that does not follow from the protocols and acts.")
        }
        Check::OutcomeUnchecked => {
            language.say("this program does not know the method that it names, so its outcome was not checked.")
        }
        Check::RootDiffers => language.say("the entries up to here are not those that the organisations signed."),
        Check::SplitView => language.say("two signed checkpoints contradict each other: they cannot both be true."),
        Check::NoCheckpoint => {
            language.say("there is no published checkpoint, so nothing shows that the copy is complete.")
        }
        Check::EntriesMissing => language.say("from here on, published entries are missing."),
        Check::OtherElection => language.say("this is the ledger of another election."),
        Check::PolicyDiffers => language
            .say("the trust policies used to verify the checkpoints are not those that the ledger puts in force."),
        Check::CheckpointMissing => language.say("a published checkpoint is not in the archive."),
        Check::BodyMissing => language.say("its confidential body is missing, although the copy has others."),
        Check::TileDiffers => {
            language.say("a file of hashes used for proofs is damaged; this does not mean that any entry is wrong.")
        }
        Check::LeafDiffers => {
            language.say("this is not the entry that was published: it was changed or replaced afterwards.")
        }
        Check::BundleLong => {
            language.say("the file contains more than its name indicates; nobody has signed the extra data.")
        }
    }
}

/// Describes an entry that is dated before the previous entry.
#[must_use]
pub fn step_back_sentence(step: &StepBack, language: Language) -> String {
    let leaf = step.leaf;
    let from = iso_utc(step.from_ms);
    let to = iso_utc(step.to_ms);
    say!(language, "Entry {leaf} sets the ledger's time back from {from} to {to}.", leaf, from, to)
}

/// Describes something that an audit cannot prove.
#[must_use]
pub const fn not_proven(what: NotProven, language: Language) -> &'static str {
    language.say(what.text())
}
